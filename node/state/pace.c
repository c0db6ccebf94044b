/* Measures the busy and the idle pace of a chain (pace.h). */
#include "node/state/pace.h"

#include <stdlib.h>
#include <string.h>

#include "node/state/state.h"

#define USUAL_INTERVAL_MS 600000 /* between DCL's empty blocks */
#define STEADY_GAPS_MIN 16
#define SLOW_SHARE 4  /* one in so many blocks can be slow, as with one of four proposers down */
#define SLACK_MS 1500 /* by which a block can be made or seen late */
#define BURST_BLOCKS 20
#define LATEST_GAPS 7 /* their median shows a change of pace, if it differs by a quarter */
#define HALT_BLOCKS 5 /* a gap that is longer than so many blocks and a slow round is a halt */
#define SLOW_ROUND_MS 5000

/* Returns the median if that is no rest, and otherwise the mean of the gaps that are none. */
static int64_t find_busy_pace_ms(const struct pace_facts *facts)
{
    int64_t sum_ms = 0, count = 0;
    if (facts->median_ms < PACE_REST_MS)
        return facts->median_ms;
    for (size_t i = 0; i < facts->gap_count; i++) {
        if (facts->gaps_ms[i] > 0 && facts->gaps_ms[i] < PACE_REST_MS) {
            sum_ms += facts->gaps_ms[i];
            count++;
        }
    }
    return count > 0 ? sum_ms / count : facts->default_ms;
}

/* Returns whether blocks have kept coming at one pace up to now. If both the kind of chain and the
 * node's settings say that it rests, such blocks are only a long burst. */
static bool is_chain_steady(const struct pace_facts *facts)
{
    int64_t slow_ms = 2 * facts->median_ms + SLACK_MS;
    size_t slow = 0, rests = 0;
    if (facts->is_idle_kind && facts->interval_ms >= PACE_REST_MS)
        return false;
    for (size_t i = 0; i < facts->gap_count; i++) {
        slow += facts->gaps_ms[i] > slow_ms;
        rests += facts->gaps_ms[i] >= PACE_REST_MS;
    }
    if (facts->is_idle_kind && slow > 0)
        return false; /* as between the transactions of a turn */
    return facts->gap_count >= STEADY_GAPS_MIN && rests == 0 &&
           slow * SLOW_SHARE <= facts->gap_count && facts->silent_ms <= slow_ms + facts->median_ms;
}

/* Returns whether the node's settings or an empty block show that the chain rests for so long. A
 * gap of any other length can be an outage. */
static bool is_rest_shown(const struct pace_facts *facts, int64_t idle_ms)
{
    for (size_t i = 0; i < facts->gap_count; i++)
        if (facts->gaps_ms[i] >= idle_ms - SLACK_MS && facts->gaps_ms[i] <= idle_ms + idle_ms / 20)
            return true;
    return facts->is_idle_kind && facts->interval_ms > 0;
}

struct pace pace_derive(const struct pace_facts *facts)
{
    if (!facts->may_idle || is_chain_steady(facts))
        return (struct pace){facts->median_ms, facts->median_ms, facts->median_ms};
    struct pace pace = {find_busy_pace_ms(facts), USUAL_INTERVAL_MS, facts->median_ms};
    if (facts->median_ms >= PACE_REST_MS)
        pace.idle_ms = facts->median_ms;
    else if (facts->interval_ms > 0)
        pace.idle_ms = facts->interval_ms;
    if (pace.idle_ms < pace.busy_ms)
        pace.idle_ms = pace.busy_ms;
    if (is_rest_shown(facts, pace.idle_ms))
        pace.usual_ms = pace.idle_ms;
    return pace;
}

static int compare_gaps(const void *one, const void *other)
{
    int64_t one_ms = *(const int64_t *)one, other_ms = *(const int64_t *)other;
    return (one_ms > other_ms) - (one_ms < other_ms);
}

/* Returns the mean of the first `count` gaps, without halts. */
static int64_t average_gaps_ms(const int64_t *gaps_ms, size_t count, int64_t median_ms)
{
    int64_t sum_ms = 0, taken = 0;
    for (size_t i = 0; i < count; i++) {
        if (gaps_ms[i] <= HALT_BLOCKS * median_ms || gaps_ms[i] <= SLOW_ROUND_MS) {
            sum_ms += gaps_ms[i];
            taken++;
        }
    }
    return sum_ms > 0 ? sum_ms / taken : 0;
}

/* Returns the median of the LATEST_GAPS that begin here. */
static int64_t find_short_median_ms(const int64_t *gaps_ms)
{
    int64_t sorted_ms[LATEST_GAPS];
    memcpy(sorted_ms, gaps_ms, sizeof sorted_ms);
    qsort(sorted_ms, LATEST_GAPS, sizeof *sorted_ms, compare_gaps);
    return sorted_ms[LATEST_GAPS / 2];
}

int64_t pace_derive_mean_ms(const struct pace_facts *facts)
{
    if (facts->gap_count >= LATEST_GAPS) {
        int64_t latest_ms = find_short_median_ms(facts->gaps_ms);
        int64_t oldest_ms = find_short_median_ms(facts->gaps_ms + facts->gap_count - LATEST_GAPS);
        if (latest_ms > 0 && 4 * llabs(latest_ms - oldest_ms) > oldest_ms)
            return latest_ms;
    }
    return average_gaps_ms(facts->gaps_ms, facts->gap_count, facts->median_ms);
}

/* Adds the gaps between the view's blocks, and the time since the latest. That time counts only
 * while the node answers, as it can be the only source of blocks. */
static void add_block_times(const struct agent *agent, const struct view *view,
                            struct pace_facts *facts)
{
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    int64_t seen_ms = agent->follow.block_seen_ms;
    if (pulse && agent->vitals.run.answers)
        facts->silent_ms =
            seen_ms > 0 ? zclock_mono() - seen_ms : instant_since(agent_now(), pulse->time);
    while (pulse && pulse->height.n > 1 && facts->gap_count < VIEW_BLOCKS_KEPT) {
        const struct view_pulse *before = view_pulse(view, height_before(pulse->height, 1));
        if (before)
            facts->gaps_ms[facts->gap_count++] = instant_since(pulse->time, before->time);
        pulse = before;
    }
}

struct pace pace_measure(const struct agent *agent)
{
    int64_t interval_ms = agent->writer.empty_block_ms;
    struct pace_facts facts = {.median_ms = agent_pace_ms(agent),
                               .default_ms =
                                   settings_ms(agent->settings, SETTING_CHARTER_BLOCK_TIME),
                               .interval_ms = interval_ms < INT32_MAX ? interval_ms : 0,
                               .may_idle = agent_may_idle(agent),
                               .is_idle_kind = !settings_chain(agent->settings)->empty_blocks};
    if (facts.may_idle)
        add_block_times(agent, agent_view(agent), &facts);
    return pace_derive(&facts);
}

int64_t pace_measure_mean_ms(const struct agent *agent)
{
    struct pace_facts facts = {.median_ms = agent_pace_ms(agent)};
    if (!agent->follow.blind && agent_view(agent))
        add_block_times(agent, agent_view(agent), &facts);
    return pace_derive_mean_ms(&facts);
}

int64_t pace_find_mean_ms(const struct agent *agent)
{
    int64_t ms = pace_measure_mean_ms(agent);
    return ms > 0 ? ms : agent_pace_ms(agent);
}

int64_t pace_estimate_far_block_ms(const struct agent *agent)
{
    const struct pace pace = pace_measure(agent);
    return pace_is_uneven(pace) ? pace.idle_ms : pace_find_mean_ms(agent);
}

uint64_t pace_estimate_blocks(struct pace pace, int64_t ms)
{
    if (ms <= 0)
        return 0;
    int64_t most = ms / pace.busy_ms, with_burst = ms / pace.usual_ms + BURST_BLOCKS;
    return (uint64_t)(with_burst < most ? with_burst : most);
}

bool pace_is_within_burst(struct pace pace, int64_t blocks)
{
    return pace_is_uneven(pace) && blocks <= BURST_BLOCKS;
}
