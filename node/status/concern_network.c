/* Finds the concerns about the chain and the other validators, for which this validator might
 * have to wait. */
#include <inttypes.h>

#include "node/base/name_text.h"
#include "node/feed/observer.h"
#include "node/driver/remedy.h"
#include "node/rollcall/rollcall.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/concern_keep.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "node/guard/guard.h"
#include "node/vitals/witness.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/situation.h"

#define ALONE_MS 60000
#define CHECK_PEERS "check this host's network, and that its sentries or other peers run"

/* --- no new blocks, on the chain or on this node --- */

/* Returns the others' height if it is more than one block ahead of `ours`, or else 0. */
static uint64_t find_height_ahead(const struct agent *agent, uint64_t ours)
{
    const struct coord_peers *peers = &agent->core.peers;
    uint64_t seen = vitals_find_head(&agent->vitals);
    if (peers->known && peers->head.n > seen)
        seen = peers->head.n;
    return seen > ours + 1 ? seen : 0;
}

/* Returns whether anyone else is heard: an agent, a node of chain.others, or the node's peers. */
static bool can_hear_others(const struct agent *agent)
{
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    for (uint32_t i = 1; all && i < all->count; i++)
        if (witness_is_other_current(agent, i))
            return true;
    return vitals_is_halt_proven(&agent->vitals) ||
           (agent->core.peers.known && agent->gossip && gossip_stats(agent->gossip).bound > 0);
}

static bool has_witnesses(const struct agent *agent)
{
    return can_hear_others(agent) || vitals_count_peers(&agent->vitals) > 0;
}

/* Returns the validator's moniker, or else the start of its address, written to `text`. */
static const char *get_validator_name(const struct agent *agent, uint32_t validator, char text[80])
{
    const struct query_record *record = status_get_validator(agent, validator).record;
    const uint8_t *address = view_validator(agent_view(agent), validator)->address;
    snprintf(text, 80, "%02X%02X%02X%02X", address[0], address[1], address[2], address[3]);
    return record && *record->moniker ? record->moniker : text;
}

/* Names the other validators that are down, whose operators are the ones to call. */
static void add_down_validators(const struct agent *agent, struct problem *problem)
{
    const struct view *view = agent_view(agent);
    const struct height next = height_after(view_head(view), 1);
    char name[80];
    for (uint32_t v = 0; v < view_count(view); v++)
        if (v != agent->core.self && view_in_set(view, v, next) && !view_live(view, v))
            problem_add_name(problem, "down", get_validator_name(agent, v, name));
}

/* Adds what this host has to do in a halt, as the diagnosis of an upgrade would: put a lost WAL
 * back, or undo a patch with which the node does not vote. */
static void add_own_part_in_halt(const struct agent *agent, struct problem *problem)
{
    const bool has_lost_vote = situation_has_lost_own_vote(agent);
    const bool lacks_vote =
        json_is_false(json_object_get(rollcall_get(agent->rollcall), "own_vote"));
    if (has_lost_vote) {
        problem_explain(problem, "this validator cannot vote");
        problem_quote(problem, QUOTE_NODE, agent->guard.cause.refused_vote);
    }
    if (has_lost_vote || situation_is_signing_state_ahead(agent))
        situation_advise_on_signing_state(agent, problem);
    else if (lacks_vote && guard_is_patch_on_trial(agent))
        problem_advise(problem,
                       advice_withhold_if(true, advice_add_condition("if its patch does not vote, ",
                                                                     advise_undo(agent))));
}

/* Adds that no one confirms the halt any more. A node that is cut off would not see its end. */
static void add_lack_of_witnesses(const struct agent *agent, struct problem *problem)
{
    problem_explain(problem, "others have confirmed that, but too few of them answer now");
    status_explain_peers(agent, problem);
    problem_advise(problem, advice_say("if the chain makes blocks again, " CHECK_PEERS));
}

/* Explains that the whole chain has stopped, and whom to call. The last commits show only who was
 * down before, so the votes for the next block are preferred. */
static struct problem explain_stopped_chain(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_CHAIN_STOPPED);
    problem_explain(&problem, "no block has come after block %" PRIu64,
                    view_head(agent_view(agent)).n);
    if (!vitals_is_halt_proven(&agent->vitals))
        add_lack_of_witnesses(agent, &problem);
    add_own_part_in_halt(agent, &problem);
    problem_advise(&problem, advice_say("%s%s, and contact the other operators",
                                        problem.step_count > 0 ? "otherwise " : "",
                                        agent->vitals.run.answers ? "keep this node running"
                                                                  : "bring this node back"));
    problem_advise(&problem, advise_fixed_release(agent));
    if (!rollcall_add_to_problem(rollcall_get(agent->rollcall), &problem))
        add_down_validators(agent, &problem);
    return problem;
}

/* Explains a node that seems to work on one block, as all nodes can at the end of an epoch. */
static struct problem explain_busy_node(const struct agent *agent)
{
    struct problem problem = problem_make(PROBLEM_NODE_BUSY);
    problem_explain(&problem, "no one is seen ahead of block %" PRIu64,
                    view_head(agent_view(agent)).n);
    problem_advise(&problem, advice_say("wait, since a restart would begin that block again"));
    problem_advise(&problem, remedy_advise_log(agent->settings));
    return problem;
}

/* Returns the node's latest block. The agent might not have read so far. */
static uint64_t find_node_height(const struct agent *agent)
{
    uint64_t read = view_head(agent_view(agent)).n, shown = vitals_get_height(&agent->vitals);
    return shown > read ? shown : read;
}

/* Advises a restart of a node that gets no blocks, unless one has already found no peers. The
 * network might then have forked without it, which only a different node can show. No reset of the
 * signing state is named, since nothing proves a halt. */
static struct advice advise_on_lone_node(const struct agent *agent)
{
    bool was_restarted =
        vitals_measure_start_ms(&agent->vitals) < vitals_measure_evidence_ms(&agent->vitals);
    if (vitals_count_peers(&agent->vitals) != 0)
        return advice_add_condition("check this host's network, and its node; ",
                                    advise_restart(agent));
    if (!was_restarted || rpc_endpoint_count(agent->rpc) > 1)
        return advice_add_condition(CHECK_PEERS "; if they do, ", advise_restart(agent));
    return advice_say(CHECK_PEERS "; if they do, set chain.others and restart the agent, since the "
                                  "network might have upgraded without this node");
}

static struct problem explain_node_left_behind(const struct agent *agent, uint64_t head,
                                               uint64_t theirs)
{
    struct problem problem = problem_make(PROBLEM_NODE_LEFT_BEHIND);
    problem_explain(&problem, "it is at block %" PRIu64 ", and the others are at %" PRIu64, head,
                    theirs);
    status_explain_peers(agent, &problem);
    advise_ways_out(agent, ERROR_UNKNOWN, advise_undo_or_restart(agent), &problem);
    return problem;
}

static struct problem explain_unclear_silence(const struct agent *agent, uint64_t head)
{
    struct problem problem = problem_make(PROBLEM_NO_BLOCKS);
    problem_explain(&problem, "none has come after block %" PRIu64 "%s", head,
                    has_witnesses(agent) ? "" : ", and no other node answers");
    problem_explain(&problem,
                    "the agent cannot tell whether this node is stuck or the chain has halted");
    status_explain_peers(agent, &problem);
    if (situation_has_lost_own_vote(agent))
        add_own_part_in_halt(agent, &problem);
    else if (vitals_find_settings_change(&agent->vitals) == VITALS_CHANGED)
        advise_ways_out(agent, ERROR_UNKNOWN, advise_restart(agent), &problem);
    else
        problem_advise(&problem, advise_on_lone_node(agent));
    problem_advise(&problem, advice_say("if that does not help, the chain has stopped: keep this "
                                        "node running, and contact the other operators"));
    problem_advise(&problem,
                   advice_say(rpc_endpoint_count(agent->rpc) > 1
                                  ? "check why no stranger's node of chain.others shows it"
                                  : "other people's nodes in chain.others would show "
                                    "which it is"));
    (void)rollcall_add_to_problem(rollcall_get(agent->rollcall), &problem);
    return problem;
}

/* Explains that no blocks come, and whether this node or the whole chain has stopped, if that can
 * be told. */
static struct problem explain_no_blocks(const struct agent *agent)
{
    uint64_t head = find_node_height(agent), theirs = find_height_ahead(agent, head);
    if (theirs > 0)
        return explain_node_left_behind(agent, head, theirs);
    if (vitals_is_node_executing(&agent->vitals))
        return explain_busy_node(agent);
    const bool has_halted =
        vitals_is_halt_proven(&agent->vitals) || vitals_does_halt_stand(&agent->vitals);
    return has_halted ? explain_stopped_chain(agent) : explain_unclear_silence(agent, head);
}

/* Returns for how long no block has come, if that is too long, or else 0. On a chain that can idle
 * that takes minutes to tell, unless the node's peers continue without it, or the validators are
 * seen waiting for each other's votes. */
static int64_t measure_silence_ms(const struct agent *agent)
{
    int64_t silent_ms = agent_silent_ms(agent, HALTED_MS);
    int64_t halt_ms = rollcall_get_halt_ms(agent->rollcall);
    int64_t still_ms = zclock_mono() - agent->vitals.run.height_ms;
    bool is_fed = zclock_mono() - agent->follow.block_seen_ms < HALTED_MS; /* by chain.others */
    if (silent_ms > 0 || !agent_may_idle(agent))
        return silent_ms;
    if (!is_fed && still_ms > HALTED_MS && vitals_is_left_behind(&agent->vitals))
        return still_ms;
    if (halt_ms <= HALTED_MS)
        return 0;
    return rollcall_is_counted(rollcall_get(agent->rollcall)) && can_hear_others(agent) ? halt_ms
                                                                                        : 0;
}

/* Returns whether the agent or the node has just started, so that strangers have had no time to
 * confirm a halt. */
static bool awaits_witnesses(const struct agent *agent)
{
    return has_witnesses(agent) && !vitals_is_halt_proven(&agent->vitals) &&
           !vitals_is_node_stalled(&agent->vitals) &&
           find_height_ahead(agent, view_head(agent_view(agent)).n) == 0;
}

/* Returns whether no new blocks are seen only because the node is on its way back from planned
 * work. */
static bool is_node_returning(const struct agent *agent)
{
    bool is_behind = agent->vitals.run.answer.is_catching_up ||
                     !vitals_is_node_stalled(&agent->vitals) ||
                     find_height_ahead(agent, view_head(agent_view(agent)).n) > 0;
    return is_behind && planned_explains_absence(agent) && !vitals_is_halt_proven(&agent->vitals);
}

/* Returns whether others show that the chain has halted, and no upgrade is the reason. That can be
 * seen through a node that does not work. */
static bool is_halt_unplanned(const struct agent *agent)
{
    if (agent_node_or_chain_is_upgrading(agent) || agent->node.halted ||
        halt_has_network_left(agent))
        return false;
    return vitals_does_halt_stand(&agent->vitals) &&
           find_height_ahead(agent, find_node_height(agent)) == 0;
}

/* Adds a concern if no new blocks come, unless a planned halt or planned work explains that. A
 * failure of the node explains all but a halt that others confirm. */
static void check_block_production(const struct agent *agent, struct concerns *all)
{
    const struct vitals *vitals = &agent->vitals;
    const int64_t silent_ms = agent->follow.ready ? measure_silence_ms(agent) : 0;
    if (situation_is_chain_halted(agent, HALT_LIKELY))
        return;
    const bool sees_chain =
        agent->follow.ready &&
        (vitals->run.answers || vitals_judge_chain(vitals) == VERDICT_CHAIN_MOVES);
    concern_mark_known(all, MESSAGE_HALTED,
                       sees_chain && silent_ms == 0 && !vitals_does_halt_stand(vitals));
    if (silent_ms == 0)
        return;
    if (concern_has_node_error(all) && !status_is_hash_disputed(agent)) {
        if (is_halt_unplanned(agent))
            concern_add(agent, all, MESSAGE_CRITICAL, explain_stopped_chain(agent))->since_ms =
                agent_now().ms - silent_ms;
        return;
    }
    const bool is_reading_behind =
        !vitals_is_node_stalled(vitals) && find_node_height(agent) > view_head(agent_view(agent)).n;
    const bool is_transient =
        is_reading_behind || awaits_witnesses(agent) || is_node_returning(agent);
    if (vitals->run.answers && !is_transient)
        concern_add(agent, all, MESSAGE_CRITICAL, explain_no_blocks(agent))->since_ms =
            agent_now().ms - silent_ms;
}

/* --- too few validators --- */

/* Reports, as information, the other validator that has been overdue from its turn the longest.
 * Only its own operator can fix that. */
static void report_overdue_validator(const struct agent *agent, const struct draw *draw,
                                     struct concerns *all)
{
    const struct view *view = agent_view(agent);
    char name[80];
    for (uint32_t v = 0; v < view_count(view); v++) {
        const struct view_validator *one = view_validator(view, v);
        if (v == agent->core.self || !one->paused_after_join ||
            one->pause.n != draw->overdue_since.n)
            continue;
        struct problem problem = problem_make_because(
            PROBLEM_OTHER_OVERDUE, "its operator has to fix that, and turns continue");
        problem_add_name(&problem, "overdue", get_validator_name(agent, v, name));
        for (uint32_t more = 1; more < draw->overdue; more++)
            problem_add_name(&problem, "overdue", NULL);
        concern_add(agent, all, MESSAGE_INFO, problem)->since_ms =
            status_get_validator(agent, v).pause_ms.ms;
        return;
    }
}

/* Reports the first that applies: the network has fewer validators than min_validators, fewer are
 * live than must be, turns are frozen because too many are overdue, or a validator is overdue from
 * its turn. */
static void check_validator_count(const struct agent *agent, const struct draw *draw,
                                  struct concerns *all)
{
    const struct view *view = agent_view(agent);
    int64_t live = observer_count_live(view);
    struct problem problem = problem_make(PROBLEM_NONE);
    if (draw->reference_count < agent->charter.min_validators) {
        problem.code = PROBLEM_FEW_VALIDATORS;
        problem_explain(&problem,
                        "the network has %u validators and needs %" PRIu64 ", which is "
                        "KIP_54's low-validator state: none can pause until others join",
                        draw->reference_count, agent->charter.min_validators);
        concern_add(agent, all, MESSAGE_WARNING, problem);
    } else if (live < draw->floor && !concern_has_error(all, MESSAGE_HALTED)) {
        problem.code = PROBLEM_BELOW_FLOOR; /* unless a halt is what it came to */
        int64_t members = observer_count_members(view);
        if (view_by_power(view))
            problem_explain(&problem,
                            "only %s of the voting power is live, and %s must be; no turn starts",
                            rollcall_format_share(live, members).text,
                            rollcall_format_share(draw->floor, members).text);
        else
            problem_explain(&problem,
                            "only %" PRId64 " of %" PRId64 " validators are live, and %" PRId64
                            " must be; no turn starts",
                            live, members, draw->floor);
        problem_advise(&problem, advice_say("keep this node running"));
        add_down_validators(agent, &problem);
        concern_add(agent, all, MESSAGE_CRITICAL, problem);
    } else if (agent->core.memory.frozen) {
        problem.code = PROBLEM_TURNS_FROZEN;
        problem_explain(&problem, "too many validators are overdue from their turns");
        problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "unfreeze"),
                                              "help them return, or continue without them"));
        concern_add(agent, all, MESSAGE_WARNING, problem);
    } else if (draw->overdue > 0) {
        report_overdue_validator(agent, draw, all);
    }
}

/* --- gossip --- */

/* Reports agents with a different charter, and that no other agent answers. */
static void check_gossip(const struct agent *agent, struct concerns *all)
{
    const char *seeds[SETTINGS_LIST_MAX];
    const struct gossip_stats stats = gossip_stats(agent->gossip);
    struct record record;
    uint32_t count = 0, theirs = 0;
    for (uint32_t m = 0; m < gossip_count(agent->gossip); m++)
        if (gossip_record(agent->gossip, m, &record) && record.charter != agent->charter.id &&
            count++ == 0)
            theirs = record.charter;
    if (count > 0) {
        struct problem problem = problem_make(PROBLEM_CHARTERS_DIFFER);
        problem_explain(&problem,
                        "charter %08" PRIx32
                        " of %u other validators is not this agent's, which is "
                        "%08" PRIx32 ": they ignore each other's joins",
                        theirs, count, agent->charter.id);
        problem_advise(&problem, advice_say("agree on the settings in [charter]"));
        concern_add(agent, all, MESSAGE_WARNING, problem);
    }
    if (stats.bound == 0 && (stats.silent_ms <= ALONE_MS || concern_has_node_error(all))) {
        concern_keep_open(agent, all, PROBLEM_CHARTERS_DIFFER, "");
        concern_keep_open(agent, all, PROBLEM_GOSSIP_ALONE, "");
    }
    if (stats.bound == 0 && stats.silent_ms > ALONE_MS && agent->vitals.run.answers &&
        !concern_has_node_error(all) &&
        settings_list(agent->settings, SETTING_GOSSIP_SEEDS, seeds) > 0) {
        struct problem problem =
            problem_make_because(PROBLEM_GOSSIP_ALONE, "turns still work, from the chain alone");
        problem_advise(&problem, advice_say("check keys and addresses in gossip.seeds, and whether "
                                            "gossip.listen can be reached"));
        concern_add(agent, all, MESSAGE_WARNING, problem);
    }
}

/* --- the entry point --- */

void concerns_check_network(const struct agent *agent, struct concerns *all)
{
    const struct draw *draw = agent_draw(agent);
    bool ready = agent_is_ready(agent);
    concern_mark_known(all, MESSAGE_FROZEN, agent->turn.started);
    if (agent->turn.started)
        check_block_production(agent, all);
    concern_mark_known(all, MESSAGE_NETWORK, ready && !concern_has_error(all, MESSAGE_HALTED));
    if (draw && !agent_is_follower(agent)) /* which can do nothing about it */
        check_validator_count(agent, draw, all);
    if (agent->turn.started && agent->gossip)
        check_gossip(agent, all);
}
