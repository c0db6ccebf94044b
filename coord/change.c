/* Decides the next step of a version change, and whether a version on trial has stalled. */
#include "coord/change.h"

#include <assert.h>

/* Counts a failure, and decides between a retry and, after `attempts` failures, a rollback. */
static enum change_next count_failure(struct change *change, uint32_t attempts)
{
    change->attempts++;
    return change->attempts < attempts ? CHANGE_REPEATS : CHANGE_RETURNS;
}

enum change_next change_ended(struct change *change, bool ok, uint32_t attempts)
{
    static const enum coord_step_kind following[] = {
        [STEP_STOP] = STEP_REINIT,
        [STEP_REINIT] = STEP_START,
        [STEP_START] = STEP_NONE,
        [STEP_RESTORE] = STEP_NONE,
    };
    enum coord_step_kind step = change->step;
    assert(step != STEP_NONE);
    if (!ok) {
        enum change_next next =
            count_failure(change, step == STEP_RESTORE ? CHANGE_NO_WAY_BACK : attempts);
        return next == CHANGE_RETURNS && step == STEP_STOP ? CHANGE_LEAVES : next;
    }
    if (step != STEP_START || !change->trial) /* a start on trial keeps the count of exits */
        change->attempts = 0;
    change->trial |= step == STEP_REINIT;
    change->step = following[step];
    return change->step == STEP_NONE ? CHANGE_RESTS : CHANGE_STEPS;
}

enum change_next change_exited(struct change *change, uint32_t attempts)
{
    assert(change->trial);
    return count_failure(change, attempts);
}

static int64_t min_int64(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

bool trial_is_stalled(struct trial *trial, const struct trial_facts *facts)
{
    bool mute = facts->in_step && facts->expected && !facts->signs;
    bool alive = facts->signs || (facts->in_step && !facts->expected) ||
                 (!facts->in_step && facts->progresses);
    if (alive || trial->since.ms == 0) {
        trial->since = facts->now;
        return false;
    }
    int64_t limit_ms = mute ? min_int64(facts->limit_ms, TRIAL_MUTE_MS) : facts->limit_ms;
    return instant_since(facts->now, trial->since) >= min_int64(limit_ms, facts->patience_ms / 2);
}
