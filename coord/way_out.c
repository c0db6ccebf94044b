/* Chooses the ways out for a node that exits or hangs (way_out.h). */
#include "coord/way_out.h"

#include "coord/vitals_read.h"

constexpr uint64_t LAST_VOTES = 2; /* so many blocks can still come with the node's last votes */

static bool blames_binary(enum error_cause cause)
{
    return cause >= ERROR_NO_HANDLER && cause <= ERROR_TOO_EARLY;
}

/* A kill is not among these, since a version can need more memory than the previous one. */
static bool is_of_host(enum error_cause cause)
{
    return cause == ERROR_HOST_LACKS || cause == ERROR_SIGNER_AWAY;
}

/* Returns whether the cause would stop the previous version too. */
static bool is_apart_from_version(const struct way_out_facts *facts)
{
    const bool has_new_flag = facts->cause == ERROR_FLAG && facts->settings == VITALS_CHANGED;
    return is_of_host(facts->cause) || facts->cause == ERROR_KILLED || has_new_flag;
}

static enum way_out_fit fit_data(enum way_out_chain chain)
{
    if (chain == WAY_OUT_CHAIN_HALTED)
        return WAY_OUT_NO;
    return chain == WAY_OUT_CHAIN_CONTINUES ? WAY_OUT_YES : WAY_OUT_IF;
}

static enum way_out_outside look_outside(const struct way_out_facts *facts, bool might_be_shared)
{
    if (facts->cause == ERROR_SIGNER_AWAY)
        return WAY_OUT_CHECK_SIGNER;
    if (might_be_shared)
        return WAY_OUT_ASK_CHAIN;
    if (facts->has_failed || facts->cause != ERROR_UNKNOWN)
        return WAY_OUT_NOTHING_OUTSIDE;
    if (facts->answers)
        return WAY_OUT_CHECK_PEERS;
    return facts->has_signer ? WAY_OUT_CHECK_SIGNER : WAY_OUT_NOTHING_OUTSIDE;
}

struct ways_out way_out_choose(const struct way_out_facts *facts)
{
    const bool has_changed = facts->version == VITALS_CHANGED || facts->settings == VITALS_CHANGED;
    const bool is_undone =
        facts->version == VITALS_CHANGE_UNDONE || facts->settings == VITALS_CHANGE_UNDONE;
    const bool is_open = facts->cause == ERROR_UNKNOWN && !has_changed && !is_undone;
    const bool has_wrong_state = facts->cause == ERROR_WRONG_HASH;
    const bool lacks_binary = blames_binary(facts->cause) && facts->version != VITALS_CHANGE_UNDONE;
    struct ways_out ways = {};
    if (facts->version == VITALS_CHANGED || lacks_binary)
        ways.version = is_apart_from_version(facts) ? WAY_OUT_IF : WAY_OUT_YES;
    else if ((is_open && facts->version == VITALS_CHANGE_UNKNOWN) ||
             (has_wrong_state && facts->version != VITALS_CHANGE_UNDONE))
        ways.version = WAY_OUT_IF;
    if (facts->settings == VITALS_CHANGED)
        ways.settings = WAY_OUT_YES;
    else if ((is_open && facts->settings == VITALS_CHANGE_UNKNOWN) ||
             (facts->cause == ERROR_FLAG && !is_undone))
        ways.settings = WAY_OUT_IF;
    const bool is_unexplained = has_wrong_state || (is_open && facts->has_failed);
    const bool might_be_shared = is_unexplained && facts->chain != WAY_OUT_CHAIN_CONTINUES;
    ways.outside = look_outside(facts, might_be_shared);
    ways.undoes_patch = facts->has_patch && !has_changed && !is_undone && !is_of_host(facts->cause);
    ways.awaits_release = might_be_shared && ways.version == WAY_OUT_NO;
    if (has_wrong_state || (is_unexplained && !facts->does_key_sign))
        ways.data = fit_data(facts->chain);
    const bool might_be_sound = ways.outside == WAY_OUT_CHECK_PEERS || facts->does_key_sign;
    const bool needs_repair = has_changed || lacks_binary || has_wrong_state;
    const bool is_restart_spent = facts->was_restart_tried && !might_be_sound;
    const bool can_be_over = (is_open || facts->cause == ERROR_KILLED) && !is_restart_spent;
    ways.is_restart_first = !needs_repair && (is_undone || can_be_over);
    return ways;
}

enum way_out_chain way_out_judge_chain(const struct vitals *vitals)
{
    const enum verdict_chain course = vitals_judge_chain(vitals);
    if (course == VERDICT_CHAIN_HALTED || vitals_does_halt_stand(vitals))
        return WAY_OUT_CHAIN_HALTED;
    const uint64_t known_before = vitals->outage.height > vitals_get_height(vitals)
                                      ? vitals->outage.height
                                      : vitals_get_height(vitals);
    const bool is_beyond = vitals_find_head(vitals) > known_before + LAST_VOTES;
    return course == VERDICT_CHAIN_MOVES && is_beyond ? WAY_OUT_CHAIN_CONTINUES
                                                      : WAY_OUT_CHAIN_UNKNOWN;
}
