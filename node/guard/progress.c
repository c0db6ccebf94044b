/* Tells "this node is stuck" from "the chain has halted". When the node shows no new block, its
 * peers and the nodes of chain.others are asked for their heights.
 *
 * The peers' word is unsigned, and on a halted chain all of them seem one block ahead. So only
 * the height that a majority has reached counts, and the chain moves only if that keeps rising,
 * at least AHEAD_BLOCKS above the node's own. witness.h says who can prove a halt. */
#include <string.h>

#include "node/base/node_options.h"
#include "node/base/recent.h"
#include "node/driver/daemon.h"
#include "node/guard/evidence.h"
#include "node/guard/guard.h"
#include "node/guard/health.h"
#include "node/guard/witness.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/state/pace.h"
#include "node/rpc/spare.h"
#include "proto/base/input.h"

#define AHEAD_BLOCKS 3
#define FAR_BLOCKS 10
#define LATE_BLOCKS 3 /* after so long without a block, the others are asked */
#define LATE_MS 2000
#define STILL_BLOCKS 5 /* after so long without a block, it is not just a slow round */
#define STILL_MS 10000
#define ASK_ON_TRIAL_MS 1000
#define ASK_MS 5000
#define ASK_WHILE_IDLE_MS 60000
#define ANSWER_MS 2000   /* until the first answer of the peers can be expected */
#define IN_SYNC_MS 30000 /* since its latest block, a node counts as in sync */
#define SOURCES_MS 10000 /* for the sources to answer, before the clock is believed */
#define LOST_MS 30000    /* a longer silence is more than a lost answer */
#define CONFIG_MS 60000
#define NS_PER_MS 1000000

/* Returns how long this many blocks take while the chain is busy, but at least `least_ms`. */
static int64_t compute_blocks_duration_ms(const struct agent *agent, int64_t blocks,
                                          int64_t least_ms)
{
    int64_t ms = blocks * pace_measure(agent).busy_ms;
    return ms > least_ms ? ms : least_ms;
}

/* Returns after how long without a new block a node counts as stalled, and no longer as being in a
 * slow round. */
static int64_t compute_stall_threshold_ms(const struct agent *agent)
{
    return compute_blocks_duration_ms(agent, STILL_BLOCKS, STILL_MS);
}

/* Returns after how long without a new block the next one counts as late, so that other nodes are
 * asked for their heights. */
static int64_t compute_late_threshold_ms(const struct agent *agent)
{
    return compute_blocks_duration_ms(agent, LATE_BLOCKS, LATE_MS);
}

/* --- what others report --- */

bool guard_is_report_rising(const struct agent *agent, const struct height_report *report)
{
    return witness_is_fresh(report) && report->has_risen &&
           report->heard_ms - report->since_ms < compute_stall_threshold_ms(agent);
}

/* Returns whether the reported height keeps rising, at least AHEAD_BLOCKS above the node's own. */
static bool is_report_ahead(const struct agent *agent, const struct height_report *report)
{
    return guard_is_report_rising(agent, report) &&
           report->height >= agent->guard.progress.height + AHEAD_BLOCKS;
}

/* Returns whether the node's peers, the nodes of chain.others, the members of its group or their
 * peers continue beyond the node's height. */
static bool is_anyone_ahead(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return is_report_ahead(agent, &progress->peers) || is_report_ahead(agent, &progress->others) ||
           is_report_ahead(agent, &agent->witnesses.members) ||
           is_report_ahead(agent, &agent->witnesses.outside);
}

static void on_peer_heights(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    agent->guard.progress.peers_ticket = 0;
    if (!rpc_failure_is_timeout(answer->failure))
        agent->guard.progress.unanswered_ms = 0;
    if (answer->outcome == RPC_OK)
        witness_take_own_peers(agent, answer->result);
}

void guard_ask_peers_for_heights(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    if (progress->peers_ticket == 0)
        progress->peers_ticket =
            rpc_call(agent->rpc, "dump_consensus_state", NULL, 0, on_peer_heights, agent);
}

/* Records the other nodes' height once the comparison of endpoints has ended. */
static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    agent->guard.progress.others_ticket = 0;
    witness_take_others(agent);
}

/* Returns whether the node takes blocks that are long past, although it does not say that it is
 * catching up. Only others can tell whether it is behind or the host's clock is wrong. That matters
 * for a follower, and for a validator that misses blocks with a version on trial: it shows those
 * misses only at its own pace. */
static bool takes_old_blocks(const struct agent *agent)
{
    bool misses_on_trial = guard_is_on_trial(agent) && !agent->guard.trial.evidence.has_signed_last;
    if (!(agent_is_follower(agent) || misses_on_trial) || !agent_is_ready(agent) ||
        agent->guard.progress.catches_up)
        return false;
    const struct view *view = agent_view(agent);
    return guard_is_node_rising(agent) &&
           instant_since(agent_now(), view_pulse(view, view_head(view))->time) >
               FAR_BLOCKS * agent_pace_ms(agent);
}

/* Asks the node's peers and the nodes of chain.others for their heights. That is not needed while
 * the feed gets blocks, because it follows the other nodes by itself. */
static void request_other_heights(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    /* Without the node, the feed reads a few blocks at a time. */
    int64_t batch_ms = progress->answers ? 0 : rpc_choose_head_age_ms(agent_pace_ms(agent));
    bool is_fed = agent->follow.ready && is_recent(agent->follow.block_seen_ms,
                                                   compute_late_threshold_ms(agent) + batch_ms);
    progress->asked_ms = zclock_mono();
    if (is_fed && feed_head(agent->feed).n > progress->height)
        witness_record_height(&progress->others, feed_head(agent->feed).n);
    bool might_have_left = guard_was_genesis_replaced(agent); /* only a comparison shows that */
    if (is_fed && !takes_old_blocks(agent) && !might_have_left)
        return;
    if (progress->answers && progress->peers_ticket == 0) {
        guard_ask_peers_for_heights(agent);
        if (progress->peers_ticket != 0 && progress->unanswered_ms < progress->height_ms)
            progress->unanswered_ms = progress->asked_ms;
    }
    if ((rpc_endpoint_count(agent->rpc) > 1 || might_have_left) && progress->others_ticket == 0)
        progress->others_ticket = chain_compare(agent->chain, on_endpoints_compared, agent);
}

/* --- the node itself --- */

/* Returns whether the node, which answers again in a halt, has only lost an answer. That is no
 * progress. After a start, or with blocks to fetch, its time at its height begins again. */
static bool has_only_lost_answer(const struct agent *agent)
{
    int64_t shown_ms = agent->guard.progress.shown_ms;
    return is_recent(shown_ms, LOST_MS) && agent->alarm.node_started_ms < shown_ms &&
           agent->alarm.exits.latest_ms < shown_ms && !agent->guard.progress.was_closed &&
           agent_node_or_chain_is_upgrading(agent) && !is_anyone_ahead(agent);
}

/* Records whether the node answers, its height, and when that last rose. It comes from the feed or,
 * while no blocks are followed, from the comparison of endpoints. Nothing renews that while blocks
 * are read or an upgrade has the node, so the alarm's requests serve then. */
static void record_own_height(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct feed_own *own = agent_get_own_node(agent);
    const struct alarm_sight *sight = &agent->alarm.sight;
    bool is_fed = agent->follow.ready, answered = progress->answers;
    bool is_outdated = !is_fed && !agent->follow.blind &&
                       (agent->follow.stage == AGENT_READING || agent->instance.suspended);
    bool is_by_alarm = is_outdated && sight->has_asked;
    const struct reply_status *status = is_by_alarm ? &sight->status : &all->witnesses[0].status;
    uint64_t height = is_fed ? own->latest.n : (uint64_t)status->latest_height;
    if (is_fed)
        progress->answers = own->answers && own->ours;
    else
        progress->answers =
            is_by_alarm ? sight->answers : all->count > 0 && all->witnesses[0].answered;
    progress->catches_up = is_fed ? own->catching_up : status->catching_up;
    if (!progress->answers) {
        progress->was_closed |=
            !(is_fed || is_by_alarm) ||
            rpc_failure_shows_closed_port(is_fed ? own->failure : sight->failure);
        return;
    }
    bool is_back = !answered && !has_only_lost_answer(agent);
    progress->was_closed = false;
    if (is_outdated && !is_by_alarm && progress->height > 0)
        height = progress->height; /* or the next true one would look like a rise */
    if (height > progress->height && progress->height > 0)
        progress->rose_ms = zclock_mono();
    if (height != progress->height || is_back || (is_outdated && !is_by_alarm))
        progress->height_ms = zclock_mono();
    progress->height = height;
    progress->shown_ms = is_fed ? own->seen_ms : zclock_mono();
}

/* Returns how long the node's config.toml lets the chain wait for a transaction before it makes an
 * empty block: 0 for not at all, or INT64_MAX for ever. */
static int64_t read_empty_block_interval_ms(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t ns = 0;
    if (node_options_find_value(home, "create_empty_blocks_interval", value) &&
        input_nanoseconds(value, &ns) && ns >= NS_PER_MS)
        return (int64_t)(ns / NS_PER_MS);
    return node_options_find_value(home, "create_empty_blocks", value) &&
                   strcmp(value, "false") == 0
               ? INT64_MAX
               : 0;
}

/* Returns how often others are asked for their heights while the node shows no new block. That is
 * seldom on a chain that idles, but a node that is stuck there looks just the same. So the first
 * question about each height does not wait. */
static int64_t choose_asking_interval_ms(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    if (guard_is_on_trial(agent))
        return ASK_ON_TRIAL_MS;
    bool idles = progress->answers && guard_judge_chain(agent) == VERDICT_CHAIN_IDLES &&
                 progress->peers.height < progress->height + AHEAD_BLOCKS;
    if (idles && progress->asked_ms <= progress->height_ms)
        return 0;
    return idles ? ASK_WHILE_IDLE_MS : ASK_MS;
}

bool guard_awaits_sources(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return look_is_pending(&agent->look) || is_recent(progress->awake_ms, SOURCES_MS);
}

void guard_poll_progress(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    const char *home = place_home(agent->settings);
    if (progress->awake_ms == 0)
        progress->awake_ms = zclock_mono();
    record_own_height(agent);
    witness_poll_peer_count(agent);
    if (progress->answers && is_recent(progress->height_ms, compute_late_threshold_ms(agent)) &&
        !takes_old_blocks(agent))
        return;
    if (home && !is_recent(progress->config_ms, CONFIG_MS)) {
        progress->idle_ms = read_empty_block_interval_ms(home);
        progress->config_ms = zclock_mono();
        witness_read_own_nodes(agent, home);
    }
    if (!is_recent(progress->asked_ms, choose_asking_interval_ms(agent)))
        request_other_heights(agent);
}

void guard_ask_for_heights(struct agent *agent)
{
    if (!is_recent(agent->guard.progress.asked_ms, ASK_MS))
        request_other_heights(agent);
}

bool guard_wants_peer_heights(const struct agent *agent)
{
    return is_recent(agent->guard.progress.asked_ms, ASK_MS) &&
           !is_recent(agent->follow.block_seen_ms, compute_late_threshold_ms(agent));
}

/* --- conclusions about the node and the chain --- */

bool guard_is_node_stalled(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return progress->height_ms != 0 &&
           !is_recent(progress->height_ms, compute_stall_threshold_ms(agent));
}

bool guard_is_node_executing(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return progress->answers && progress->unanswered_ms != 0 &&
           progress->unanswered_ms >= progress->height_ms &&
           !is_recent(progress->unanswered_ms, ASK_MS);
}

bool guard_is_node_rising(const struct agent *agent)
{
    return is_recent(agent->guard.progress.rose_ms, compute_late_threshold_ms(agent));
}

/* A chain that waits for transactions for ever has to show a block within the upkeep's minute. */
bool guard_is_node_in_sync(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    int64_t idle_ms = progress->idle_ms < INT64_MAX ? progress->idle_ms : IN_SYNC_MS;
    return progress->answers && !progress->catches_up &&
           is_recent(progress->rose_ms, IN_SYNC_MS + idle_ms);
}

bool guard_is_left_behind(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return progress->answers && !is_recent(progress->height_ms, compute_late_threshold_ms(agent)) &&
           is_anyone_ahead(agent);
}

bool guard_is_node_stuck(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return guard_is_left_behind(agent) &&
           progress->shown_ms - progress->height_ms >= compute_stall_threshold_ms(agent);
}

bool guard_is_far_behind(const struct agent *agent)
{
    return guard_chain_height(agent) > agent->guard.progress.height + FAR_BLOCKS;
}

uint64_t guard_chain_height_without_group(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    uint64_t best = agent->feed ? feed_head(agent->feed).n : 0;
    if (progress->height > best)
        best = progress->height;
    if (witness_is_fresh(&progress->others) && progress->others.height > best)
        best = progress->others.height;
    if (is_report_ahead(agent, &progress->peers) && progress->peers.height - 1 > best)
        best = progress->peers.height - 1; /* they work on the next block */
    return best;
}

uint64_t guard_chain_height(const struct agent *agent)
{
    const struct agent_witnesses *all = &agent->witnesses;
    uint64_t best = guard_chain_height_without_group(agent);
    if (is_report_ahead(agent, &all->members) && all->members.height > best)
        best = all->members.height;
    if (is_report_ahead(agent, &all->outside) && all->outside.height - 1 > best)
        best = all->outside.height - 1;
    return best;
}

static bool is_chain_moving(const struct agent *agent)
{
    return is_recent(agent->follow.block_seen_ms, compute_stall_threshold_ms(agent)) ||
           is_recent(agent->guard.progress.rose_ms, compute_stall_threshold_ms(agent)) ||
           is_anyone_ahead(agent);
}

bool guard_is_halt_proven(const struct agent *agent)
{
    return !is_chain_moving(agent) &&
           witness_proves_halt(agent, compute_stall_threshold_ms(agent) / 2);
}

enum verdict_chain guard_judge_chain(const struct agent *agent)
{
    if (is_chain_moving(agent))
        return VERDICT_CHAIN_MOVES;
    if (agent_may_idle(agent) && agent_silent_ms(agent, HALTED_MS) == 0)
        return VERDICT_CHAIN_IDLES;
    return guard_is_halt_proven(agent) ? VERDICT_CHAIN_HALTED : VERDICT_CHAIN_UNKNOWN;
}

bool guard_is_node_resting(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    uint64_t ahead = progress->height + AHEAD_BLOCKS;
    bool were_others_asked =
        progress->asked_ms > progress->height_ms &&
        !is_recent(progress->height_ms, compute_late_threshold_ms(agent) + ANSWER_MS);
    return progress->answers && guard_judge_chain(agent) == VERDICT_CHAIN_IDLES &&
           were_others_asked && progress->peers.height < ahead && guard_chain_height(agent) < ahead;
}

bool guard_trial_awaits_chain(const struct agent *agent)
{
    const struct height_report *const reports[] = {&agent->guard.progress.peers,
                                                   &agent->witnesses.outside};
    uint64_t halt = agent->witnesses.patched_at;
    for (size_t i = 0; i < sizeof reports / sizeof reports[0]; i++)
        if (witness_is_fresh(reports[i]) && reports[i]->height >= halt + AHEAD_BLOCKS)
            return false;
    return halt > 0 && life_is_changing(&agent->owner.life) &&
           guard_chain_height(agent) <= halt + 1 && agent->guard.cause.line.kind == FAILURE_NONE;
}

/* Returns how many blocks the last `ms` have had beyond those that the agent has seen. A report of
 * chain.others from that time gives their number. The clock adds only what can have come since
 * that report, and only once they have stopped answering. */
static uint64_t estimate_blocks_within(const struct agent *agent, int64_t ms)
{
    const struct height_report *others = &agent->guard.progress.others;
    struct height seen =
        agent->follow.ready ? view_head(agent_view(agent)) : agent->guard.trial.record.counted;
    if (seen.n == 0 || !is_recent(others->heard_ms, ms + ASK_MS))
        return (uint64_t)(ms / agent_pace_ms(agent));
    uint64_t reported = height_before(height_at(others->height), seen.n).n;
    if (!agent->follow.ready && agent->guard.trial.record.counts_from.ms != 0) {
        uint64_t most = (uint64_t)(ms / agent_pace_ms(agent)); /* a maintenance's do not count */
        reported = reported < most ? reported : most;
    }
    if (is_recent(others->heard_ms, SOURCES_MS))
        return reported;
    return reported + (uint64_t)((zclock_mono() - others->heard_ms) / agent_pace_ms(agent));
}

bool guard_sees_halt_continue(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    bool has_source = progress->answers || witness_is_fresh(&progress->others) ||
                      witness_is_fresh(&agent->witnesses.members);
    return has_source && guard_trial_awaits_chain(agent);
}

uint64_t guard_count_unseen_blocks(const struct agent *agent, struct instant since)
{
    const struct guard_progress *progress = &agent->guard.progress;
    bool follows = progress->answers && !progress->catches_up;
    bool is_fed = !progress->answers &&
                  is_recent(agent->follow.block_seen_ms, compute_late_threshold_ms(agent));
    bool is_level = is_recent(progress->peers.heard_ms, ASK_MS) &&
                    progress->peers.height < progress->height + AHEAD_BLOCKS;
    enum verdict_chain chain = guard_judge_chain(agent);
    int64_t ms = instant_since(agent_now(), since);
    if (ms <= 0 || is_fed || chain == VERDICT_CHAIN_HALTED || guard_sees_halt_continue(agent) ||
        (follows && chain == VERDICT_CHAIN_IDLES))
        return 0;
    bool keeps_up = follows && ms <= FAR_BLOCKS * agent_pace_ms(agent) &&
                    is_recent(progress->rose_ms, compute_late_threshold_ms(agent) + ANSWER_MS);
    if ((progress->answers && is_level) || keeps_up)
        return 0;
    return estimate_blocks_within(agent, ms);
}

bool guard_is_node_down(const struct agent *agent, enum down_evidence evidence)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    if (evidence == DOWN_LIKELY)
        return health == RUNTIME_DOWN && !health_does_node_answer(agent);
    if (runtime_driver(agent->settings)->is_parent)
        return (agent->runtime ? runtime_pid(agent->runtime)
                               : daemon_find(place_home(agent->settings))) == 0 &&
               databases_recall_holder(place_home(agent->settings)) == 0;
    bool has_ended =
        health == RUNTIME_DOWN || (health != RUNTIME_UP && agent->guard.signing.was_stopped);
    return has_ended && databases_recall_holder(place_home(agent->settings)) == 0;
}

bool guard_is_node_seen_running(const struct agent *agent)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_UNKNOWN;
    if (guard_is_node_down(agent, DOWN_PROVEN))
        return false;
    return runtime_driver(agent->settings)->is_parent || health == RUNTIME_UP ||
           agent->guard.progress.answers ||
           databases_recall_holder(place_home(agent->settings)) != 0;
}
