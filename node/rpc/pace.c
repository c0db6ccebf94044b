/* Adjusts the gap between calls to an endpoint from its answers and refusals. */
#include "node/rpc/pace.h"

#include <stddef.h>

#define SECOND_US INT64_C(1000000)
#define HOLD_FIRST_US 250000
#define GAP_MAX_US PACE_HOLD_MAX_US
#define GAP_MIN_US 500
#define RELIABLE_COUNT 8 /* answers in one second that are enough to estimate the limit */
#define REFUSED_MAX 3

static int64_t at_most(int64_t value, int64_t most)
{
    return value < most ? value : most;
}

static int64_t at_least(int64_t value, int64_t least)
{
    return value > least ? value : least;
}

/* --- refusals by kind of call --- */

bool pace_is_method_throttled(const struct pace *pace, uint32_t kind)
{
    bool doubts = false;
    for (uint32_t i = 0; i < PACE_KINDS; i++)
        doubts |= pace->kinds[i].refused > 0 && pace->kinds[i].kind == (kind & PACE_METHOD);
    return doubts;
}

/* Returns the entry of a kind of call whose latest calls were refused, or NULL. */
static struct pace_kind *find_refused_kind(struct pace *pace, uint32_t kind)
{
    for (uint32_t i = 0; i < PACE_KINDS; i++)
        if (pace->kinds[i].kind == kind && pace->kinds[i].refused > 0)
            return &pace->kinds[i];
    return NULL;
}

/* Counts one more refusal of this kind of call, and returns how many there were in a row. */
static uint32_t count_refusal(struct pace *pace, uint32_t kind)
{
    struct pace_kind *found = find_refused_kind(pace, kind);
    if (!found) {
        found = &pace->kinds[pace->kind_next++ % PACE_KINDS];
        *found = (struct pace_kind){.kind = kind};
    }
    return ++found->refused;
}

/* Counts a rate-limit refusal, and returns whether the endpoint never serves this kind of call
 * (method and query path). That is so if the kind or its method was refused more than REFUSED_MAX
 * times in a row, while other calls were answered. */
static bool count_and_check_unserved(struct pace *pace, uint32_t kind)
{
    uint32_t method = count_refusal(pace, kind & PACE_METHOD), all = count_refusal(pace, kind);
    return (method > REFUSED_MAX || all > REFUSED_MAX) && !pace->silent;
}

/* Resets the refusal counts of this kind of call and of its method. */
static void forget_refusals(struct pace *pace, uint32_t kind)
{
    for (uint32_t i = 0; i < PACE_KINDS; i++)
        if (pace->kinds[i].kind == kind || pace->kinds[i].kind == (kind & PACE_METHOD))
            pace->kinds[i].refused = 0;
}

/* --- sending --- */

void pace_record_sent(struct pace *pace, int64_t now_us)
{
    if (pace->gap_us > 0) /* one call may make up for a timer that was late */
        pace->next_us = at_least(pace->next_us, now_us - pace->gap_us) + pace->gap_us;
}

/* --- speeding up --- */

/* Shortens the gap between calls; it runs at most once a second. Without a known limit it halves
 * the gap. Otherwise it goes halfway to just below the rate that was refused, and from there
 * slowly, but faster the longer nothing is refused. */
static void raise_rate(struct pace *pace, int64_t now_us)
{
    int64_t near_us = pace->refused_gap_us + pace->refused_gap_us / 25;
    int64_t calm_s = (now_us - pace->refused_us) / SECOND_US;
    pace->grown_us = now_us;
    if (pace->refused_gap_us == 0)
        pace->gap_us /= 2;
    else if (pace->gap_us > near_us + near_us / 50)
        pace->gap_us = (pace->gap_us + near_us) / 2;
    else
        pace->gap_us -= pace->gap_us * at_most(calm_s, 1000) / 8000;
    if (pace->gap_us < pace->refused_gap_us * 4 / 5)
        pace->refused_gap_us = 0; /* that limit is gone */
    if (pace->gap_us < GAP_MIN_US)
        pace->gap_us = 0;
}

void pace_record_answer(struct pace *pace, uint32_t kind, int64_t now_us)
{
    forget_refusals(pace, kind);
    pace->silent = false;
    pace->taken++;
    if (pace->gap_us > 0 && now_us - pace->grown_us >= SECOND_US)
        raise_rate(pace, now_us);
    if (pace->gap_us == 0 && now_us - pace->since_us >= SECOND_US) {
        pace->taken_before = now_us - pace->since_us < 2 * SECOND_US ? pace->taken : 0;
        pace->taken = 0;
        pace->since_us = now_us;
    }
}

/* --- slowing down --- */

/* Sets the gap between calls after a first rate-limit refusal, from the number of answers in the
 * last second. That counts as the endpoint's limit only if there were RELIABLE_COUNT or more. */
static void estimate_first_gap(struct pace *pace)
{
    uint32_t count = pace->taken > pace->taken_before ? pace->taken : pace->taken_before;
    pace->gap_us = SECOND_US / (count > 0 ? count : 1);
    pace->refused_gap_us = count >= RELIABLE_COUNT ? pace->gap_us : 0;
}

/* Widens the gap between calls after a further refusal, to the mean time per answer since the
 * previous one. Half of the wait after that refusal counts, since an endpoint might count all of it
 * or none. */
static void estimate_next_gap(struct pace *pace, int64_t now_us)
{
    int64_t spent_us = now_us - pace->since_us - pace->hold_us / 2;
    int64_t measured_us = spent_us / pace->taken;
    pace->refused_gap_us = pace->gap_us;
    pace->gap_us = at_least(measured_us, pace->gap_us);
}

bool pace_record_refusal(struct pace *pace, uint32_t kind, int64_t sent_us, int64_t after_s,
                         int64_t now_us)
{
    if (pace->refused_us > 0 && sent_us <= pace->refused_us)
        return true; /* calls that are throttled together count once */
    if (count_and_check_unserved(pace, kind))
        return false;
    if (pace->gap_us == 0)
        estimate_first_gap(pace);
    else if (!pace->silent) /* otherwise only the pause was too short */
        estimate_next_gap(pace, now_us);
    if (!pace->silent)
        pace->gap_us = at_most(pace->gap_us + pace->gap_us / 20, GAP_MAX_US);
    pace->hold_us = pace->silent ? 2 * pace->hold_us : HOLD_FIRST_US;
    if (after_s > 0)
        pace->hold_us = at_most(after_s, PACE_HOLD_MAX_US / SECOND_US) * SECOND_US;
    pace->hold_us = at_most(pace->hold_us, PACE_HOLD_MAX_US);
    pace->next_us = now_us + pace->hold_us;
    pace->refused_us = pace->since_us = pace->grown_us = now_us;
    pace->taken = pace->taken_before = 0;
    pace->silent = true;
    return true;
}
