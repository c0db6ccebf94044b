/* Decides what a restart, a patch, a rollback or a maintenance explains (invariant
 * `work-hides-nothing`). The answer changes what is shown and sent, and never what is done.
 *
 *                   the node works at its stop
 *     no work ----------------------------------> planned: it explains the node's silence,
 *        |                                           |     for its expected time from that stop
 *        | it does not, or a command                 | a command meets an outage
 *        | meets an outage                           v
 *        +--------------------------------------> a repair: it explains nothing
 *
 *   W1 a repair ends only on evidence: the node works again, or a spare signs.
 *   W2 a repeated request never changes the start of the work. It changes the expected time only
 *      of a maintenance that is not overdue, and only to a longer one.
 *   W3 within one outage, each kind of task gets a time of its own at most once, and only while
 *      the work is planned and on time: a patch that ends a maintenance, a further stop of a node
 *      that works, and the return from a spare.
 *
 * Example: a node dies at 12:00, and `stagger reboot` is typed at 12:02 and at 12:04. Both belong
 * to one repair, so the status stays critical until the validator signs. */
#ifndef STAGGER_COORD_WORK_H
#define STAGGER_COORD_WORK_H

#include <stdbool.h>
#include <stdint.h>

#define WORK_START_MS 60000 /* the time of one start of a node */

/* What a turn is doing. The numbers are stored. */
enum work_task {
    WORK_NONE,
    WORK_LEAVING, /* the validator leaves the set, and its node still runs */
    WORK_PATCH,   /* or a plain restart */
    WORK_MAINTENANCE,
    WORK_ROLLBACK,
    WORK_RETURN, /* the node starts and catches up */
    WORK_TASK_COUNT,
};

/* It starts as zero. */
struct work {
    enum work_task task; /* at the latest call */
    bool is_repair;
    int64_t began_ms, expected_ms;
    uint32_t renewed; /* a bit for each task that has had its own time (W3) */
    bool is_extended; /* a repeated request has replaced its expected time (W2) */
};

struct work_facts {
    int64_t now_ms;
    enum work_task task;
    int64_t expected_ms; /* of the latest request */
    int64_t around_ms;   /* that leaving and returning take in addition */
    bool does_node_work; /* it answers, nothing is known against it, and it is not silent */
    bool is_in_sync;     /* the same, but it might not have signed since its start */
    bool has_outage;     /* the status shows that the node or the validator does not work */
    bool is_stop_ahead;  /* the stop has been asked for, and the node has just given evidence */
    bool has_returned;   /* the node has given evidence since the work has started it */
    bool is_restarting;  /* without a turn, which explains nothing */
    bool does_spare_sign;
};

/* Brings the work up to date. Call it often, and before each stop of the node. */
void work_advance(struct work *work, const struct work_facts *facts);

/* Takes note of an operator's command, before that has any effect. */
void work_take_command(struct work *work, const struct work_facts *facts);

/* Gives a maintenance a longer expected time, which still counts from its stop. Returns false, and
 * changes nothing, if the work is no maintenance, is overdue, or has as much time already. */
bool work_extend(struct work *work, int64_t expected_ms, int64_t now_ms, int64_t around_ms);

/* Takes note that the operator wants the key back from a spare. Unless the spare's silence is an
 * outage already, he gets the quiet blocks, which fit into `around_ms`, and one start. */
void work_begin_return_from_spare(struct work *work, const struct work_facts *facts);

/* Returns whether that return has begun, and neither the node nor the spare has signed since. */
bool work_returns_from_spare(const struct work *work);

/* Returns whether work is in progress, and has lasted longer than it is meant to. */
bool work_is_overdue(const struct work *work, int64_t now_ms, int64_t around_ms);

/* Returns whether work is in progress that is no repair, and is not overdue. */
bool work_is_on_time(const struct work *work, int64_t now_ms, int64_t around_ms);

#endif
