/* Tells "this node is stuck" from "the chain has halted". When the node shows no new block, its peers and the nodes of chain.others are
 * asked for their heights.
 *
 * The peers' word is unsigned, and on a halted chain all of them seem one block ahead. So only the height that a majority has reached
 * counts, and the chain moves only if that keeps rising, at least AHEAD_BLOCKS above the node's own.
 */
#include <stdlib.h>
#include <string.h>

#include "node/base/node_options.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "proto/base/input.h"

#define AHEAD_BLOCKS 3
#define PEERS_MAX 512
#define LATE_BLOCKS 3 /* without a new one, and the others are asked; */
#define LATE_MS 2000
#define STILL_BLOCKS 5 /* and then it is no slow round any more */
#define STILL_MS 10000
#define ASK_ON_TRIAL_MS 1000
#define ASK_MS 5000
#define ANSWER_MS 2000 /* until the first answer of the peers can be expected */
#define FRESH_MS 15000
#define CONFIG_MS 60000
#define NS_PER_MS 1000000

static int64_t wait_for_blocks_ms(const struct agent *agent, int64_t blocks, int64_t least_ms)
{
    int64_t ms = blocks * agent_pace_ms(agent);
    return ms > least_ms ? ms : least_ms;
}

static int64_t still_ms(const struct agent *agent)
{
    return wait_for_blocks_ms(agent, STILL_BLOCKS, STILL_MS);
}

static int64_t late_ms(const struct agent *agent)
{
    return wait_for_blocks_ms(agent, LATE_BLOCKS, LATE_MS);
}

static bool is_within(int64_t at_ms, int64_t span_ms)
{
    return at_ms != 0 && zclock_mono() - at_ms < span_ms;
}

/* --- what others report --- */

static void take_report(struct height_report *report, uint64_t height)
{
    bool is_fresh = is_within(report->heard_ms, FRESH_MS);
    if (!is_fresh || height != report->height)
        *report = (struct height_report){.height = height,
                                         .since_ms = zclock_mono(),
                                         .has_risen = is_fresh && height > report->height};
    report->heard_ms = zclock_mono();
}

static bool is_rising(const struct agent *agent, const struct height_report *report)
{
    return is_within(report->heard_ms, FRESH_MS) && report->has_risen &&
           report->heard_ms - report->since_ms < still_ms(agent);
}

static bool is_ahead(const struct agent *agent, const struct height_report *report)
{
    return is_rising(agent, report) &&
           report->height >= agent->guard.progress.height + AHEAD_BLOCKS;
}

/* Someone who is behind the node proves nothing. */
static bool confirms_halt(const struct agent *agent, const struct height_report *report)
{
    return is_within(report->heard_ms, FRESH_MS) &&
           report->height + 1 >= agent->guard.progress.height &&
           report->heard_ms - report->since_ms >= still_ms(agent) / 2;
}

static int compare_heights(const void *one, const void *other)
{
    const uint64_t *a = one, *b = other;
    return (*a > *b) - (*a < *b);
}

/* Returns the height that more than half of the peers have reached; 0 if there are none. A peer that has told nothing yet has height 0. */
static uint64_t read_majority(const json_t *dump)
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

static void on_peers(void *owner, const struct rpc_answer *answer)
{
    struct guarded_progress *progress = &((struct agent *)owner)->guard.progress;
    uint64_t height = answer->outcome == RPC_OK ? read_majority(answer->result) : 0;
    progress->peers_ticket = 0;
    if (height > 0)
        take_report(&progress->peers, height);
}

static void take_others(struct agent *agent)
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
        take_report(&agent->guard.progress.others, best);
}

static void on_compared(void *owner)
{
    struct agent *agent = owner;
    agent->guard.progress.others_ticket = 0;
    take_others(agent);
}

/* The feed follows the other nodes by itself as long as they have blocks. */
static void ask_others(struct agent *agent)
{
    struct guarded_progress *progress = &agent->guard.progress;
    bool is_fed = agent->follow.ready && is_within(agent->follow.block_seen_ms, late_ms(agent));
    progress->asked_ms = zclock_mono();
    if (is_fed && feed_head(agent->feed).n > progress->height)
        take_report(&progress->others, feed_head(agent->feed).n);
    if (is_fed)
        return;
    if (progress->answers && progress->peers_ticket == 0)
        progress->peers_ticket =
            rpc_call(agent->rpc, "dump_consensus_state", NULL, 0, on_peers, agent);
    if (rpc_endpoint_count(agent->rpc) > 1 && progress->others_ticket == 0)
        progress->others_ticket = chain_compare(agent->chain, on_compared, agent);
}

/* --- the node itself --- */

/* Where no blocks are followed, the comparison of the endpoints tells. */
static void take_own_height(struct agent *agent)
{
    struct guarded_progress *progress = &agent->guard.progress;
    const struct chain_comparison *all = chain_comparison(agent->chain);
    const struct feed_own *own = agent_own(agent);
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

static int64_t read_idle_ms(const char *home)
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

void guard_look_at_progress(struct agent *agent)
{
    struct guarded_progress *progress = &agent->guard.progress;
    const char *home = place_home(agent->settings);
    bool is_on_trial = guard_is_on_trial(agent);
    take_own_height(agent);
    if (progress->answers && is_within(progress->height_ms, late_ms(agent)))
        return;
    if (home && !is_within(progress->config_ms, CONFIG_MS)) {
        progress->idle_ms = read_idle_ms(home);
        progress->config_ms = zclock_mono();
    }
    bool idles = progress->answers && guard_judge_chain(agent) == VERDICT_CHAIN_IDLES;
    if ((is_on_trial || !idles) &&
        !is_within(progress->asked_ms, is_on_trial ? ASK_ON_TRIAL_MS : ASK_MS))
        ask_others(agent);
}

/* --- what follows from that --- */

bool guard_is_node_still(const struct agent *agent)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    return progress->height_ms != 0 && !is_within(progress->height_ms, still_ms(agent));
}

bool guard_is_node_rising(const struct agent *agent)
{
    return is_within(agent->guard.progress.rose_ms, late_ms(agent));
}

static bool is_anyone_ahead(const struct agent *agent)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    return is_ahead(agent, &progress->peers) || is_ahead(agent, &progress->others);
}

bool guard_is_left_behind(const struct agent *agent)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    return progress->answers && !is_within(progress->height_ms, late_ms(agent)) &&
           is_anyone_ahead(agent);
}

uint64_t guard_chain_height(const struct agent *agent)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    uint64_t best = agent->feed ? feed_head(agent->feed).n : 0;
    if (progress->height > best)
        best = progress->height;
    if (is_within(progress->others.heard_ms, FRESH_MS) && progress->others.height > best)
        best = progress->others.height;
    if (is_ahead(agent, &progress->peers) && progress->peers.height - 1 > best)
        best = progress->peers.height - 1; /* they work on the next block */
    return best;
}

/* Peers that stay far ahead of the node might only be out of date. */
enum verdict_chain guard_judge_chain(const struct agent *agent)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    bool has_blocks = is_within(agent->follow.block_seen_ms, still_ms(agent)) ||
                      is_within(progress->rose_ms, still_ms(agent));
    if (has_blocks || is_anyone_ahead(agent))
        return VERDICT_CHAIN_MOVES;
    if (agent_may_idle(agent) && agent_silent_ms(agent, HALTED_MS) == 0)
        return VERDICT_CHAIN_IDLES;
    bool peers_confirm = confirms_halt(agent, &progress->peers) &&
                         progress->peers.height < progress->height + AHEAD_BLOCKS;
    return peers_confirm || confirms_halt(agent, &progress->others) ? VERDICT_CHAIN_HALTED
                                                                    : VERDICT_CHAIN_UNKNOWN;
}

uint64_t guard_count_unseen(const struct agent *agent, struct instant since)
{
    const struct guarded_progress *progress = &agent->guard.progress;
    bool follows = progress->answers && !progress->catches_up;
    bool is_fed = !progress->answers && is_within(agent->follow.block_seen_ms, late_ms(agent));
    bool is_level = is_within(progress->peers.heard_ms, ASK_MS) &&
                    progress->peers.height < progress->height + AHEAD_BLOCKS;
    enum verdict_chain chain = guard_judge_chain(agent);
    int64_t ms = instant_since(agent_now(), since);
    if (ms <= 0 || is_fed || chain == VERDICT_CHAIN_HALTED ||
        (follows && chain == VERDICT_CHAIN_IDLES))
        return 0;
    if (follows && (is_level || is_within(progress->rose_ms, late_ms(agent) + ANSWER_MS)))
        return 0;
    if (is_within(progress->others.heard_ms, ASK_MS) && agent->follow.ready)
        return height_before(height_at(progress->others.height), view_head(agent_view(agent)).n).n;
    return (uint64_t)(ms / agent_pace_ms(agent));
}
