/* Follows the node's signing state, to tell a node that only answers late from one that has ceased
 * to sign. */
#include <stdlib.h>

#include "coord/vitals_internal.h"

constexpr uint64_t PACE_BLOCKS = 10; /* fewer show no pace */
constexpr int64_t CLOCKS_DIFFER_MS =
    100;                           /* between two readings of the wall and the monotonic clock */
constexpr int64_t LATE_BLOCKS = 3; /* after so long without a block, or LATE_MS, the feed is old */
constexpr int64_t LATE_MS = 10000;
constexpr int64_t RECOVERY_MS = 120000; /* after a stall, in which the node can lose any time */
constexpr int64_t LOSS_SHARE = 4;       /* later it can lose one in so many parts of the time */

/* --- readings --- */

/* Measures the time between two heights of a signing state that has just risen. */
static void measure_block_time(struct vitals_signing *signing)
{
    const struct signing_pace *pace = &signing->pace;
    if (signing->first_ms == 0 || pace->height < signing->first_height) {
        signing->first_ms = pace->rose_ms;
        signing->first_height = pace->height;
    } else if (pace->height - signing->first_height >= PACE_BLOCKS) {
        signing->block_ms =
            (pace->rose_ms - signing->first_ms) / (int64_t)(pace->height - signing->first_height);
    }
}

/* Measures the signing state against the highest block that a source shows, if that is at least
 * `least`. A source that does not rise can be stuck, and says nothing about the chain's pace. */
static void align_with_sources(struct vitals *vitals, uint64_t least)
{
    for (enum vitals_source source = VITALS_OTHERS; source <= VITALS_OUTSIDE; source++) {
        const struct height_report *report = &vitals->course.reports[source];
        const uint64_t height = report->height - (source == VITALS_OUTSIDE);
        if (!vitals_is_report_rising(vitals, source) || height < least)
            continue;
        signing_pace_align(&vitals->signing.pace, height, report->since_ms,
                           vitals->facts.pace.mean_ms);
        least = height;
    }
}

void vitals_take_signing_state(struct vitals *vitals, const struct vitals_event *event)
{
    struct vitals_signing *signing = &vitals->signing;
    const struct signing_pace before = signing->pace;
    const uint64_t counted = event->signing.counted;
    const int64_t counted_ms = event->signing.counted_ms, block_ms = vitals->facts.pace.mean_ms;
    signing_pace_read(&signing->pace, event->signing.reading, block_ms);
    if (before.read_ms != 0 && event->signing.reading.height > before.height)
        measure_block_time(signing);
    const bool is_new =
        counted != signing->counted || llabs(counted_ms - signing->counted_ms) > CLOCKS_DIFFER_MS;
    if (is_new && counted > 0) {
        signing_pace_align(&signing->pace, counted, counted_ms, block_ms);
        signing_pace_restart_count(&signing->pace, counted_ms);
        signing->counted = counted;
        signing->counted_ms = counted_ms;
    }
    align_with_sources(vitals, counted + 1);
}

/* --- conclusions --- */

static bool has_risen_lately(const struct vitals *vitals)
{
    return vitals->facts.is_signing_watched &&
           signing_pace_has_risen(&vitals->signing.pace, vitals->now_ms,
                                  vitals->facts.pace.usual_ms);
}

bool vitals_is_signing_state_rising(const struct vitals *vitals)
{
    const struct vitals_facts *facts = &vitals->facts;
    if (!facts->must_keep_pace)
        return has_risen_lately(vitals);
    return facts->is_signing_watched &&
           signing_pace_is_kept(&vitals->signing.pace, vitals->now_ms, facts->pace.mean_ms);
}

bool vitals_is_signing_state_gaining(const struct vitals *vitals)
{
    return vitals->facts.is_signing_watched &&
           signing_pace_gains(&vitals->signing.pace, vitals->now_ms, vitals->facts.pace.mean_ms);
}

bool vitals_has_signing_state_risen(const struct vitals *vitals)
{
    return vitals->facts.is_signing_watched && vitals->signing.first_ms != 0 &&
           vitals->signing.pace.rose_ms > vitals->run.began_ms;
}

/* Returns whether the stalls since the state was last level can account for its lag. What the node
 * loses once, as when it looks for its peers, weighs less and less. */
static bool do_stalls_explain_lag(const struct vitals *vitals)
{
    const struct signing_pace *pace = &vitals->signing.pace;
    const int64_t stalled_ms = vitals->facts.signing_stalled_ms;
    const int64_t awake_ms = vitals->now_ms - pace->level_ms - stalled_ms;
    return vitals_is_recent(vitals, vitals->stall_ms, RECOVERY_MS) ||
           pace->rose_ms - pace->due_ms <= stalled_ms + (awake_ms / LOSS_SHARE);
}

/* Returns whether the state rises, and has fallen behind the clock in a stall. A chain that needs
 * this node has waited for it, so that time is never made up. */
static bool is_rising_since_stall(const struct vitals *vitals)
{
    const struct signing_pace *pace = &vitals->signing.pace;
    const bool has_stall_come_between =
        vitals->stall_ms > pace->level_ms && vitals->stall_ms <= pace->rose_ms;
    return has_stall_come_between && !pace->has_skipped && has_risen_lately(vitals) &&
           do_stalls_explain_lag(vitals);
}

bool vitals_is_node_voting(const struct vitals *vitals)
{
    return !vitals_is_follower(vitals) && vitals->run.silence != VITALS_SILENCE_CLOSED &&
           (vitals_is_signing_state_rising(vitals) || is_rising_since_stall(vitals));
}

/* Returns whether the signatures of a new block were read lately. */
static bool has_read_signatures(const struct vitals *vitals)
{
    const int64_t seen_ms = vitals->facts.feed.seen_ms;
    if (vitals_is_recent(vitals, seen_ms, LATE_MS) ||
        vitals_is_recent(vitals, seen_ms, LATE_BLOCKS * vitals->facts.pace.usual_ms))
        return true;
    return vitals->run.answers && vitals_is_recent(vitals, vitals->run.answered_ms, LATE_MS) &&
           vitals->signatures.checked_height + LATE_BLOCKS >= vitals->run.answer.block.height;
}

bool vitals_is_signing_unseen(const struct vitals *vitals)
{
    return vitals_is_node_voting(vitals) && !has_read_signatures(vitals);
}
