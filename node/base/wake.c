#include "node/base/wake.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "node/base/stall.h"

#define NS_PER_S INT64_C(1000000000)
#define NS_PER_MS INT64_C(1000000)
#define NEVER INT64_MAX

/* All wakes of a loop share one descriptor, because the loop polls each of its descriptors twice in every round. */
struct timer {
    zloop_t *loop;
    int fd;
    int64_t armed_ns;     /* when the descriptor becomes readable, or NEVER */
    uint32_t wake_count;  /* whether they are set or not */
    struct wake *waiting; /* those that are set, the earliest first */
    struct wake *beat;    /* or NULL */
    struct timer *next;   /* of a different loop of this thread */
};

struct wake {
    struct timer *timer;
    int64_t due_ns;
    bool follows_beat;    /* it is due right after the beat */
    int64_t awake_due_ms; /* by stall_read_awake_ms(); 0: stalls count */
    struct wake *next;
    void (*due)(void *owner);
    void *owner;
};

static _Thread_local struct timer *timers;
static _Thread_local uint64_t event_count, present_event;

/* --- the timer of a loop --- */

static int64_t read_clock_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* Makes the descriptor readable when the earliest wake is due. */
static void arm_timer(struct timer *timer)
{
    int64_t due_ns = timer->waiting ? timer->waiting->due_ns : NEVER;
    struct itimerspec when = {0};
    if (due_ns == timer->armed_ns)
        return;
    timer->armed_ns = due_ns;
    if (timer->waiting) {
        int64_t after_ns = due_ns - read_clock_ns();
        if (after_ns < 1) /* 0 would stop it */
            after_ns = 1;
        when.it_value = (struct timespec){after_ns / NS_PER_S, after_ns % NS_PER_S};
    }
    int failed = timerfd_settime(timer->fd, 0, &when, NULL);
    assert(failed == 0);
}

static bool is_follower_due(const struct timer *timer, int64_t beat_ns)
{
    return timer->waiting && timer->waiting->follows_beat && timer->waiting->due_ns == beat_ns;
}

static void call_earliest_wake(struct timer *timer)
{
    struct wake *wake = timer->waiting;
    timer->waiting = wake->next;
    if (!is_follower_due(timer, wake->due_ns)) {
        timer->armed_ns = NEVER;
        arm_timer(timer);
    }
    int64_t left_ms = wake->awake_due_ms != 0 ? wake->awake_due_ms - stall_read_awake_ms() : 0;
    loop_begin_event();
    if (left_ms > 0)
        wake_set_without_stalls(wake, left_ms);
    else
        wake->due(wake->owner);
    loop_end_event();
}

static void release_timer(struct timer *timer)
{
    struct timer **place = &timers;
    if (--timer->wake_count > 0)
        return;
    while (*place != timer)
        place = &(*place)->next;
    *place = timer->next;
    loop_close(timer->loop, &timer->fd);
    free(timer);
}

/* Calls the earliest wake, and those that come with it as the beat. Any other waits for the loop's
 * next round, so that an answer which has arrived is read before its timeout. */
static int on_time(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    struct timer *timer = argument;
    uint64_t times;
    (void)loop;
    if (read(item->fd, &times, sizeof times) != (ssize_t)sizeof times)
        return 0; /* it was set again in this very round of the loop */
    const int64_t due_ns = timer->waiting->due_ns;
    timer->wake_count++; /* a wake can destroy all others, and itself */
    do
        call_earliest_wake(timer);
    while (is_follower_due(timer, due_ns));
    if (timer->armed_ns == due_ns) { /* that time has been used up */
        timer->armed_ns = 0;
        arm_timer(timer);
    }
    release_timer(timer);
    return 0;
}

/* Returns the loop's timer, which is made for its first wake, or NULL if that fails. */
static struct timer *open_timer(zloop_t *loop)
{
    for (struct timer *known = timers; known; known = known->next)
        if (known->loop == loop)
            return known;
    struct timer *timer = calloc(1, sizeof *timer);
    int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    zmq_pollitem_t item = {.fd = fd, .events = ZMQ_POLLIN};
    if (!timer || fd < 0 || zloop_poller(loop, &item, on_time, timer) != 0) {
        if (fd >= 0)
            (void)close(fd);
        free(timer);
        return NULL;
    }
    *timer = (struct timer){.loop = loop, .fd = fd, .armed_ns = NEVER, .next = timers};
    timers = timer;
    return timer;
}

/* --- wakes --- */

struct wake *wake_create(zloop_t *loop, void (*due)(void *owner), void *owner)
{
    struct wake *wake = calloc(1, sizeof *wake);
    struct timer *timer = wake ? open_timer(loop) : NULL;
    if (!timer) {
        free(wake);
        return NULL;
    }
    timer->wake_count++;
    *wake = (struct wake){.timer = timer, .due = due, .owner = owner};
    return wake;
}

bool wake_open(struct wake **wake, zloop_t *loop, void (*due)(void *owner), void *owner,
               struct fault *fault)
{
    *wake = wake_create(loop, due, owner);
    return *wake || fault_set(fault, "no timer: the process has too many files open");
}

void wake_destroy(struct wake **wake)
{
    if (!*wake)
        return;
    struct timer *timer = (*wake)->timer;
    wake_stop(*wake);
    if (timer->beat == *wake)
        timer->beat = NULL;
    release_timer(timer);
    free(*wake);
    *wake = NULL;
}

static void unlist_wake(struct wake *wake)
{
    struct wake **place = &wake->timer->waiting;
    while (*place && *place != wake)
        place = &(*place)->next;
    if (*place)
        *place = wake->next;
}

static int64_t compute_due_ns(int64_t after_ms)
{
    assert(after_ms >= 0);
    int64_t now_ns = read_clock_ns();
    bool is_in_range = after_ms < (NEVER - now_ns) / NS_PER_MS;
    return is_in_range ? now_ns + after_ms * NS_PER_MS : NEVER;
}

static void list_wake(struct wake *wake, int64_t due_ns)
{
    unlist_wake(wake);
    wake->follows_beat = false;
    wake->awake_due_ms = 0;
    wake->due_ns = due_ns;
    struct wake **place = &wake->timer->waiting;
    while (*place && (*place)->due_ns <= wake->due_ns)
        place = &(*place)->next;
    wake->next = *place;
    *place = wake;
    arm_timer(wake->timer);
}

void wake_set(struct wake *wake, int64_t after_ms)
{
    list_wake(wake, compute_due_ns(after_ms));
}

void wake_set_as_beat(struct wake *wake, int64_t after_ms)
{
    wake->timer->beat = wake;
    wake_set(wake, after_ms);
}

void wake_set_with_beat(struct wake *wake, int64_t most_ms)
{
    const struct wake *beat = wake->timer->beat;
    int64_t due_ns = compute_due_ns(most_ms);
    bool can_join = beat && beat->due_ns > read_clock_ns() && beat->due_ns <= due_ns;
    list_wake(wake, can_join ? beat->due_ns : due_ns);
    wake->follows_beat = can_join;
}

void wake_advance_beat(struct wake *wake, int64_t ms)
{
    struct wake *beat = wake->timer->beat;
    if (!wake->follows_beat || !beat || beat->due_ns != wake->due_ns)
        return;
    list_wake(beat, beat->due_ns - ms * NS_PER_MS);
    list_wake(wake, beat->due_ns);
    wake->follows_beat = true;
}

void wake_set_without_stalls(struct wake *wake, int64_t after_ms)
{
    int64_t awake_ms = stall_read_awake_ms();
    wake_set(wake, after_ms);
    if (wake->due_ns != NEVER)
        wake->awake_due_ms = awake_ms + after_ms;
}

void wake_stop(struct wake *wake)
{
    unlist_wake(wake);
    wake->follows_beat = false;
    arm_timer(wake->timer);
}

/* --- the loop --- */

void loop_begin_event(void)
{
    present_event = ++event_count;
}

void loop_end_event(void)
{
    present_event = 0;
}

uint64_t loop_identify_event(void)
{
    return present_event;
}

int loop_end(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    return -1;
}

void loop_close(zloop_t *loop, int *fd)
{
    zmq_pollitem_t item = {.fd = *fd};
    if (*fd < 0)
        return;
    zloop_poller_end(loop, &item);
    (void)close(*fd);
    *fd = -1;
}
