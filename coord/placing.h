/* The order in which a command puts a version's file in place, together with the request that needs
 * it (invariant `placed-whole`). The file has been staged, which changes nothing that runs or is
 * prepared.
 *
 *     TRY --> ASK --> RENAME --> REQUEST --> KEPT
 *      |       |        |           |
 *      +-------+--------+-------- TAKE_BACK --> UNCHANGED
 *
 * Two processes share the work, and either can be killed. The other one then has no answer.
 *
 * Nothing here reads a clock or a file. */
#ifndef STAGGER_COORD_PLACING_H
#define STAGGER_COORD_PLACING_H

#include <stdbool.h>

enum placing_step {
    PLACING_TRY,
    PLACING_ASK, /* whether the agent would accept the request */
    PLACING_RENAME,
    PLACING_REQUEST,
    PLACING_TAKE_BACK,
    /* These are its ends. */
    PLACING_KEPT,      /* the file is in place, and its request has not been refused */
    PLACING_UNCHANGED, /* all is as it was */
    PLACING_IN_DOUBT,  /* the file can be in place without its request */
};

enum placing_answer { PLACING_YES, PLACING_NO, PLACING_NO_ANSWER, PLACING_ANSWER_COUNT };

static inline bool placing_has_ended(enum placing_step step)
{
    return step >= PLACING_KEPT;
}

/* Returns what follows a step, given whether it has succeeded. */
enum placing_step placing_choose_next(enum placing_step step, enum placing_answer answer);

/* Returns whether a command can still say that it has failed, if the process with the file is
 * killed in this step. Otherwise its outcome is unknown, and it has to end as a killed command
 * does. */
bool placing_can_fail_at(enum placing_step step);

#endif
