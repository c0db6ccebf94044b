/* Decides each step in the placing of a file (placing.h). */
#include "coord/placing.h"

#include <assert.h>

/* A request without an answer might have been accepted, so its file stays. */
static const enum placing_step next_steps[PLACING_KEPT][PLACING_ANSWER_COUNT] = {
    [PLACING_TRY] = {PLACING_ASK, PLACING_UNCHANGED, PLACING_UNCHANGED},
    [PLACING_ASK] = {PLACING_RENAME, PLACING_UNCHANGED, PLACING_UNCHANGED},
    [PLACING_RENAME] = {PLACING_REQUEST, PLACING_UNCHANGED, PLACING_IN_DOUBT},
    [PLACING_REQUEST] = {PLACING_KEPT, PLACING_TAKE_BACK, PLACING_KEPT},
    [PLACING_TAKE_BACK] = {PLACING_UNCHANGED, PLACING_IN_DOUBT, PLACING_IN_DOUBT},
};

enum placing_step placing_choose_next(enum placing_step step, enum placing_answer answer)
{
    assert(!placing_has_ended(step) && answer < PLACING_ANSWER_COUNT);
    return next_steps[step][answer];
}

bool placing_can_fail_at(enum placing_step step)
{
    return placing_choose_next(step, PLACING_NO_ANSWER) == PLACING_UNCHANGED;
}
