/* Tells "this node is stuck" from "the chain has halted". When the node shows no new block, its
 * peers and the nodes of chain.others are asked for their heights.
 *
 * The peers' word is unsigned, and on a halted chain all of them seem one block ahead. So only
 * the height that a majority has reached counts, and the chain moves only if that keeps rising,
 * at least AHEAD_BLOCKS above the node's own. */
#include <stdlib.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "proto/base/input.h"

#define AHEAD_BLOCKS 3
#define FAR_BLOCKS 10
#define PEERS_MAX 512
#define LATE_BLOCKS 3 /* after so long without a block, the others are asked */
#define LATE_MS 2000
#define STILL_BLOCKS 5 /* after so long without a block, it is not just a slow round */
#define STILL_MS 10000
#define ASK_ON_TRIAL_MS 1000
#define ASK_MS 5000
#define ASK_WHILE_IDLE_MS 60000
#define ANSWER_MS 2000 /* until the first answer of the peers can be expected */
#define FRESH_MS 15000
#define IN_SYNC_MS 30000 /* since its latest block, a node counts as in sync */
#define CONFIG_MS 60000
#define NS_PER_MS 1000000

/* Returns how long this many blocks take on the chain, but at least `least_ms`. */
static int64_t compute_blocks_duration_ms(const struct agent *agent, int64_t blocks,
                                          int64_t least_ms)
{
    int64_t ms = blocks * agent_pace_ms(agent);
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

/* Returns whether the monotonic time `at_ms` is set and less than `span_ms` ago. */
static bool is_recent(int64_t at_ms, int64_t span_ms)
{
    return at_ms != 0 && zclock_mono() - at_ms < span_ms;
}

/* --- what others report --- */

/* Updates `report` with a height that was just heard, and notes whether it has risen. */
static void record_reported_height(struct height_report *report, uint64_t height)
{
    bool is_fresh = is_recent(report->heard_ms, FRESH_MS);
    if (!is_fresh || height != report->height)
        *report = (struct height_report){.height = height,
                                         .since_ms = zclock_mono(),
                                         .has_risen = is_fresh && height > report->height};
    report->heard_ms = zclock_mono();
}

/* Returns whether the report is recent and its height has risen lately. */
static bool is_report_rising(const struct agent *agent, const struct height_report *report)
{
    return is_recent(report->heard_ms, FRESH_MS) && report->has_risen &&
           report->heard_ms - report->since_ms < compute_stall_threshold_ms(agent);
}

/* Returns whether the reported height keeps rising, at least AHEAD_BLOCKS above the node's own. */
static bool is_report_ahead(const struct agent *agent, const struct height_report *report)
{
    return is_report_rising(agent, report) &&
           report->height >= agent->guard.progress.height + AHEAD_BLOCKS;
}

/* Returns whether the reported height has stayed the same for long enough to show that the chain
 * has halted. A node that lags behind this one proves nothing. */
static bool confirms_halt(const struct agent *agent, const struct height_report *report)
{
    return is_recent(report->heard_ms, FRESH_MS) &&
           report->height + 1 >= agent->guard.progress.height &&
           report->heard_ms - report->since_ms >= compute_stall_threshold_ms(agent) / 2;
}

static int compare_heights(const void *one, const void *other)
{
    const uint64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

/* Returns the height that more than half of the peers in a consensus dump have reached, or 0 if
 * there are none. A peer that has reported nothing yet has height 0. */
static uint64_t read_majority_height(const json_t *dump)
{
    uint64_t heights[PEERS_MAX];
    size_t count = 0, index;
    const json_t *peer;
    json_array_foreach(json_object_get(dump, "peers"), index, peer)
    {
        const json_t *state = json_object_get(json_object_get(peer, "peer_state"), "round_state");
        const char *text = json_string_value(json_object_get(state, "height"));
        if (count < PEERS_MAX && text && input_whole(text, &heights[count]) && heights[count] > 0)
            count++;
    }
    qsort(heights, count, sizeof *heights, compare_heights);
    return count > 0 ? heights[(count - 1) / 2] : 0;
}

/* Records the height of the majority of the node's peers, from its answer to
 * dump_consensus_state. */
static void on_peer_heights(void *owner, const struct rpc_answer *answer)
{
    struct guard_progress *progress = &((struct agent *)owner)->guard.progress;
    uint64_t height = answer->outcome == RPC_OK ? read_majority_height(answer->result) : 0;
    progress->peers_ticket = 0;
    if (height > 0)
        record_reported_height(&progress->peers, height);
}

/* Records the greatest height among the healthy nodes of chain.others. */
static void record_others_height(struct agent *agent)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    uint64_t best = 0;
    for (uint32_t i = 1; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        if (one->answered && one->verdict == CHAIN_WELL &&
            (uint64_t)one->status.latest_height > best)
            best = (uint64_t)one->status.latest_height;
    }
    if (best > 0)
        record_reported_height(&agent->guard.progress.others, best);
}

/* Records the other nodes' height once the comparison of endpoints has ended. */
static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    agent->guard.progress.others_ticket = 0;
    record_others_height(agent);
}

/* Returns whether a follower takes blocks that are long past, although it does not say that it is
 * catching up. A validator would miss blocks then; here only others can tell whether it is behind or
 * the host's clock is wrong. */
static bool takes_old_blocks(const struct agent *agent)
{
    if (!agent_is_follower(agent) || !agent_is_ready(agent) || agent->guard.progress.catches_up)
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
    bool is_fed = agent->follow.ready &&
                  is_recent(agent->follow.block_seen_ms, compute_late_threshold_ms(agent));
    progress->asked_ms = zclock_mono();
    if (is_fed && feed_head(agent->feed).n > progress->height)
        record_reported_height(&progress->others, feed_head(agent->feed).n);
    if (is_fed && !takes_old_blocks(agent))
        return;
    if (progress->answers && progress->peers_ticket == 0)
        progress->peers_ticket =
            rpc_call(agent->rpc, "dump_consensus_state", NULL, 0, on_peer_heights, agent);
    if (rpc_endpoint_count(agent->rpc) > 1 && progress->others_ticket == 0)
        progress->others_ticket = chain_compare(agent->chain, on_endpoints_compared, agent);
}

/* --- the node itself --- */

/* Records whether the node answers, its height, and when that last rose. It comes from the feed or,
 * while no blocks are followed, from the comparison of endpoints. */
static void record_own_height(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct feed_own *own = agent_get_own_node(agent);
    bool is_fed = agent->follow.ready;
    uint64_t height = is_fed ? own->latest.n : (uint64_t)all->witnesses[0].status.latest_height;
    bool answered = progress->answers;
    bool is_outdated = !is_fed && !agent->follow.blind && agent->follow.stage == AGENT_READING;
    progress->answers =
        is_fed ? own->answers && own->ours : all->count > 0 && all->witnesses[0].answered;
    progress->catches_up = is_fed ? own->catching_up : all->witnesses[0].status.catching_up;
    if (!progress->answers)
        return;
    if (height > progress->height && progress->height > 0)
        progress->rose_ms = zclock_mono();
    if (height != progress->height || !answered || is_outdated)
        progress->height_ms = zclock_mono();
    progress->height = height;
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
 * seldom on a chain that idles, but a node that is stuck there looks just the same. */
static int64_t choose_asking_interval_ms(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    if (guard_is_on_trial(agent))
        return ASK_ON_TRIAL_MS;
    bool idles = progress->answers && guard_judge_chain(agent) == VERDICT_CHAIN_IDLES &&
                 progress->peers.height < progress->height + AHEAD_BLOCKS;
    return idles ? ASK_WHILE_IDLE_MS : ASK_MS;
}

void guard_poll_progress(struct agent *agent)
{
    struct guard_progress *progress = &agent->guard.progress;
    const char *home = place_home(agent->settings);
    record_own_height(agent);
    if (progress->answers && is_recent(progress->height_ms, compute_late_threshold_ms(agent)) &&
        !takes_old_blocks(agent))
        return;
    if (home && !is_recent(progress->config_ms, CONFIG_MS)) {
        progress->idle_ms = read_empty_block_interval_ms(home);
        progress->config_ms = zclock_mono();
    }
    if (!is_recent(progress->asked_ms, choose_asking_interval_ms(agent)))
        request_other_heights(agent);
}

/* --- conclusions about the node and the chain --- */

bool guard_is_node_stalled(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return progress->height_ms != 0 &&
           !is_recent(progress->height_ms, compute_stall_threshold_ms(agent));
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

/* Returns whether the node's peers or the nodes of chain.others continue beyond the node's
 * height. */
static bool is_anyone_ahead(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return is_report_ahead(agent, &progress->peers) || is_report_ahead(agent, &progress->others);
}

bool guard_is_left_behind(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return progress->answers && !is_recent(progress->height_ms, compute_late_threshold_ms(agent)) &&
           is_anyone_ahead(agent);
}

bool guard_is_far_behind(const struct agent *agent)
{
    return guard_chain_height(agent) > agent->guard.progress.height + FAR_BLOCKS;
}

uint64_t guard_chain_height(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    uint64_t best = agent->feed ? feed_head(agent->feed).n : 0;
    if (progress->height > best)
        best = progress->height;
    if (is_recent(progress->others.heard_ms, FRESH_MS) && progress->others.height > best)
        best = progress->others.height;
    if (is_report_ahead(agent, &progress->peers) && progress->peers.height - 1 > best)
        best = progress->peers.height - 1; /* they work on the next block */
    return best;
}

enum verdict_chain guard_judge_chain(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    bool has_blocks = is_recent(agent->follow.block_seen_ms, compute_stall_threshold_ms(agent)) ||
                      is_recent(progress->rose_ms, compute_stall_threshold_ms(agent));
    if (has_blocks || is_anyone_ahead(agent))
        return VERDICT_CHAIN_MOVES;
    if (agent_may_idle(agent) && agent_silent_ms(agent, HALTED_MS) == 0)
        return VERDICT_CHAIN_IDLES;
    /* Peers that stay far ahead of the node might only be out of date. */
    bool peers_confirm = confirms_halt(agent, &progress->peers) &&
                         progress->peers.height < progress->height + AHEAD_BLOCKS;
    return peers_confirm || confirms_halt(agent, &progress->others) ? VERDICT_CHAIN_HALTED
                                                                    : VERDICT_CHAIN_UNKNOWN;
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
    if (ms <= 0 || is_fed || chain == VERDICT_CHAIN_HALTED ||
        (follows && chain == VERDICT_CHAIN_IDLES))
        return 0;
    if (follows &&
        (is_level || is_recent(progress->rose_ms, compute_late_threshold_ms(agent) + ANSWER_MS)))
        return 0;
    if (is_recent(progress->others.heard_ms, ASK_MS) && agent->follow.ready)
        return height_before(height_at(progress->others.height), view_head(agent_view(agent)).n).n;
    return (uint64_t)(ms / agent_pace_ms(agent));
}
