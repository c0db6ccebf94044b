/* Knows when the agent has stalled: its loop has had no time for STALL_MS or more, because the host
 * was overloaded or suspended, or a call has blocked. This is the one place that says how old an
 * observation is (coord/HOST.md, "Evidence has an age").
 *
 *     zclock_mono()          0   1   2 . . . . . . 47  48  49      budgets and expected times
 *     stall_read_awake_ms()  0   1   2             3   4   5       timeouts, and lack of progress
 *                                    |--- stall ---|
 *
 * Each function here first compares the clock with its previous call. So a stall is known to
 * whichever handler runs first after it, even in the middle of that handler. Without a watch, as in
 * a command, a child process or a different thread, there are no stalls. */
#ifndef STAGGER_NODE_BASE_STALL_H
#define STAGGER_NODE_BASE_STALL_H

#include <stdbool.h>
#include <stdint.h>

#define STALL_BEAT_MS 1000 /* at least so often, a thread that watches must call a function here */
#define STALL_MS 4000

/* Begins to watch this thread for stalls, or continues to. */
void stall_watch(void);
void stall_end_watch(void);

/* Returns whether a stall has ended after this time of zclock_mono(). A question that was asked
 * then, and its answer or timeout, say nothing about the present. */
bool stall_has_come_since(int64_t at_ms);

/* Returns the time since this time of zclock_mono(), without the stalls in it. */
int64_t stall_measure_awake_ms(int64_t since_ms);

/* Returns zclock_mono() minus all stalls. Each stall still counts as one beat, so this clock moves
 * even on a host that stalls all the time. */
int64_t stall_read_awake_ms(void);

#endif
