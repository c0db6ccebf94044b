/* A timer in a zloop that can be set and stopped at any moment, its own callback included.
 *
 * zloop's own timers cannot serve for that: one that is ended is still called when it is due in the same round, and all
 * of them start anew with each zloop_start(). A timerfd does neither. Wakes are called in the order in which they are due. Only
 * the thread that has created a wake can use it.
 */
#ifndef STAGGER_NODE_WAKE_H
#define STAGGER_NODE_WAKE_H

#include <czmq.h>

#include "proto/base/fault.h"

struct wake;

/* NULL when the system has no descriptor or memory left. */
struct wake *wake_create(zloop_t *loop, void (*due)(void *owner), void *owner);
/* The same with a fault. */
MUST_CHECK bool wake_open(struct wake **wake, zloop_t *loop, void (*due)(void *owner), void *owner,
                          struct fault *fault);
void wake_destroy(struct wake **wake);

/* Calls due() once, after this time, never from within the call; replaces what was set before. */
void wake_set(struct wake *wake, int64_t after_ms);
/* Does the same for a timeout: the time in which the agent stalls does not count (stall.h). */
void wake_set_without_stalls(struct wake *wake, int64_t after_ms);
/* Does the same as wake_set() for the one wake that the loop has at regular times anyway. */
void wake_set_as_beat(struct wake *wake, int64_t after_ms);
/* Calls due() right after that beat, so that the process wakes only once; but after `most_ms` at
 * the latest. */
void wake_set_with_beat(struct wake *wake, int64_t most_ms);
/* Moves the next beat this much earlier, together with this wake. It does nothing unless the wake
 * is set to come with that beat. */
void wake_advance_beat(struct wake *wake, int64_t ms);
void wake_stop(struct wake *wake);

/* Returns a number that identifies the wake or the answer that is being handled, or else 0. What
 * was read from files under this number is as good as reading them again. */
uint64_t loop_identify_event(void);
void loop_begin_event(void);
void loop_end_event(void);

/* A timer of zloop whose loop ends. */
int loop_end(zloop_t *loop, int timer, void *owner);

/* Ends what zloop_poller() has begun for a descriptor, and closes it. It is -1 then; if it was, nothing happens. */
void loop_close(zloop_t *loop, int *fd);

#endif
