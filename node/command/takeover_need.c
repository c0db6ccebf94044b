/* Asks stop_decide() whether `setup` can stop the node, with the facts from the node's own latest
 * commits (takeover.h). No agent runs yet that could ask for a turn. */
#include <string.h>

#include "coord/need.h"
#include "node/base/disk.h"
#include "node/base/prompt.h"
#include "node/base/share.h"
#include "node/command/commands.h"
#include "node/command/setup.h"
#include "node/command/takeover.h"
#include "node/home/places.h"
#include "proto/base/shown.h"

static constexpr int64_t NS_PER_MS = 1'000'000;
static constexpr int64_t NEXT_BLOCK_MS = 20'000; /* a chain that moves makes one in this time */
static constexpr int NEXT_LOOK_MS = 250;

static const char brief_halt[] = "the chain cannot do without this validator at any time, so it "
                                 "halts briefly while the node restarts";

/* Returns whether the node makes a block above this one, or ceases to answer. That needs no clock to
 * be right. */
static bool might_node_move(const struct takeover *takeover, const struct reply_status *first)
{
    struct reply_status status = *first;
    const int64_t end_ms = zclock_mono() + NEXT_BLOCK_MS;
    while (status.latest_height <= first->latest_height && zclock_mono() < end_ms) {
        zclock_sleep(NEXT_LOOK_MS);
        if (!takeover_ask_node(takeover, &status))
            return true;
    }
    return status.latest_height > first->latest_height;
}

/* Watches the signing state until it rises, or has not been written for the time of a block. */
static enum need_state watch_signing_state(const char *home)
{
    if (!home || place_signs_remotely(home))
        return NEED_STATE_UNSEEN;
    char path[PLACE_MAX];
    place_signed(home, path);
    const uint64_t first = place_signed_height(home);
    const int64_t age_ms = zclock_time() - (disk_read_mtime_ns(path) / NS_PER_MS);
    const int64_t end_ms = zclock_mono() + NEXT_BLOCK_MS - (age_ms > 0 ? age_ms : 0);
    while (first > 0 && place_signed_height(home) <= first && zclock_mono() < end_ms)
        zclock_sleep(NEXT_LOOK_MS);
    return place_signed_height(home) > first ? NEED_STATE_RISES : NEED_STATE_STANDS;
}

/* Returns whether a node whose blocks cannot be read in time might sign. One with a blank state has
 * never done so, even on a chain that rests. */
static bool might_node_sign_unseen(const struct takeover *takeover)
{
    const char *home = place_home(takeover->settings);
    const bool runs = takeover->facts.runs_by_agent || takeover->facts.runs_otherwise;
    const bool has_signed = home && place_signed_height(home) > 0;
    const struct need_facts facts = {
        .has_exited = !runs,
        .state = runs ? watch_signing_state(home) : NEED_STATE_UNSEEN,
        .can_chain_rest = has_signed && !settings_chain(takeover->settings)->empty_blocks};
    return need_is_unknown(need_judge(&facts));
}

/* Returns the voting powers by the latest commits. The node's own is 0 if it signs none of them, and
 * the total if they are not known. */
static struct stop_powers read_powers(const struct takeover *takeover,
                                      const struct reply_status *own)
{
    struct stop_powers powers = {};
    struct liveness liveness;
    struct fault unused;
    if (!session_ask(takeover->session, CHAIN_STATUS | CHAIN_SET, nullptr, &unused) ||
        !session_liveness(takeover->session, &liveness, &unused))
        return powers;
    const struct chain_facts *facts = session_facts(takeover->session);
    for (uint32_t i = 0; i < facts->set_count; i++) {
        const int64_t live = liveness.signed_any[i] ? facts->set[i].power : 0;
        powers.total += facts->set[i].power;
        if (memcmp(facts->set[i].address, own->address, ADDRESS_SIZE) == 0)
            powers.own = live;
        else
            powers.live_others += live;
    }
    liveness_destroy(&liveness);
    return powers;
}

/* Returns what the chain has against the stop. A node that does not sign, and a chain that has
 * stopped, have nothing. The latest block of a chain that rests is present, or else the node is
 * behind and needs no protection. */
static struct stop_facts find_need(const struct takeover *takeover, struct stop_powers *powers)
{
    if (settings_bool(takeover->settings, SETTING_RUNTIME_SIGNS_ON))
        return (struct stop_facts){};
    struct reply_status own;
    const int64_t asked_ms = zclock_mono();
    const bool answers = takeover_ask_node(takeover, &own);
    if (answers && (own.catching_up || own.voting_power == 0))
        return (struct stop_facts){};
    if (answers && zclock_mono() - asked_ms < NEED_ANSWER_MS)
        *powers = read_powers(takeover, &own);
    if (powers->total == 0)
        return (struct stop_facts){.has[STOP_NEEDED_NOW] = might_node_sign_unseen(takeover)};
    const struct stop_facts facts = stop_weigh_powers(*powers);
    const bool is_needed = facts.has[STOP_ALWAYS_NEEDED] || facts.has[STOP_NEEDED_NOW];
    const bool can_rest = !settings_chain(takeover->settings)->empty_blocks;
    return is_needed && (can_rest || might_node_move(takeover, &own)) ? facts
                                                                      : (struct stop_facts){};
}

/* Returns whether the operator accepts the halt. --yes answers only for one that no wait could
 * avoid, and a dry run assumes the same of a person who could be asked. */
static bool ask_to_accept(struct setup *setup, enum stop_obstacle obstacle, const char *cost)
{
    const bool can_ask = !setup->yes && prompt_has_terminal();
    if (obstacle == STOP_ALWAYS_NEEDED && (setup->yes || (can_ask && setup->dry_run)))
        return true;
    if (!can_ask || setup->dry_run)
        return false;
    print_line(stdout, "warning: %s", cost);
    (void)fflush(stdout);
    return prompt_ask_to_continue();
}

bool takeover_check_stop(const struct takeover *takeover, struct setup *setup, struct fault *fault)
{
    struct stop_powers powers = {};
    const struct stop_wish wish = {STOP_FOR_SETUP, setup->accepts_halt};
    const struct stop_facts facts =
        stop_heeds(wish, STOP_NEEDED_NOW) ? find_need(takeover, &powers) : (struct stop_facts){};
    const struct stop_verdict verdict = stop_decide(wish, &facts);
    if (verdict.answer == STOP_GO)
        return true;
    char shortage[FAULT_MAX];
    text_fit(shortage, sizeof shortage,
             "others are down, so the chain would halt while this node restarts: without it "
             "%.1f %% of the voting power signs, and over two thirds have to",
             share_compute_percent(powers.live_others, powers.total));
    if (powers.total == 0)
        text_fit(shortage, sizeof shortage,
                 "it might be signing, and its RPC does not show in time whether the chain can "
                 "spare it");
    const bool is_lasting = verdict.obstacle == STOP_ALWAYS_NEEDED;
    setup->accepts_halt =
        ask_to_accept(setup, verdict.obstacle, is_lasting ? brief_halt : shortage);
    if (setup->accepts_halt && is_lasting)
        setup_add_line(setup->notes, "warning: %s", brief_halt);
    if (is_lasting)
        return setup->accepts_halt ||
               fault_set(fault, "the node keeps running: %s. Pass --yes to accept that",
                         brief_halt);
    return setup->accepts_halt ||
           fault_set(fault, "the node keeps running: %s. Repeat this when %s", shortage,
                     powers.total == 0 ? "it answers, or in a terminal" : "they are back");
}
