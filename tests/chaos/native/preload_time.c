/* Replaces the C library's clocks and waits with the clock of a story (clock.h). Outside of a story
 * it changes nothing. */
#undef _FORTIFY_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>
#include <zmq.h>

#include "tests/chaos/native/clock.h"

#define TIMERS_MAX 256
/* on any real clock */
#define FAR_FUTURE ((struct timespec){.tv_sec = 2 * CLOCK_EPOCH_NS / NS_PER_S})

struct clock_shared *story_clock;
static int64_t slowness = 1;

/* A timerfd is an eventfd here. The thread that has set it writes to it, when it waits and the time
 * has come. */
struct timer {
    bool is_wall_clock;
    pid_t thread;
    int64_t due_ns, interval_ns; /* due 0: it is not set */
};
static struct timer timers[TIMERS_MAX]; /* by descriptor */
static int timer_count;                 /* the highest of them, plus one */

static _Thread_local bool inside_zmq_poll, zmq_poll_timed_out;

/* The real time at which this thread's wait for a condition ends. No signal interrupts that wait,
 * but the C library reads the time again after each. */
static _Thread_local struct timespec condition_limit;

static void end_wait(int number)
{
    (void)number;
    condition_limit.tv_sec = 0;
}

__attribute__((constructor)) static void map_clock(int count, char **words)
{
    int file = (int)syscall(SYS_openat, AT_FDCWD, CLOCK_FILE, O_RDWR | O_CLOEXEC);
    if (file < 0)
        return;
    void *memory = mmap(NULL, sizeof *story_clock, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    (void)syscall(SYS_close, file);
    story_clock = memory == MAP_FAILED ? NULL : memory;
    if (story_clock && count > 1 && strcmp(words[1], "devnet") == 0)
        slowness = story_clock->devnet_slowness;
    (void)await_baton();
}

static int64_t to_ns(const struct timespec *time)
{
    return time->tv_sec > INT64_MAX / NS_PER_S / 2 ? INT64_MAX / 2
                                                   : time->tv_sec * NS_PER_S + time->tv_nsec;
}

static struct timespec from_ns(int64_t ns)
{
    return (struct timespec){ns / NS_PER_S, ns % NS_PER_S};
}

/* --- clocks --- */

static bool is_wall_clock(clockid_t which)
{
    return which == CLOCK_REALTIME || which == CLOCK_REALTIME_COARSE;
}

int clock_gettime(clockid_t which, struct timespec *now)
{
    FIND_REAL(clock_gettime);
    if (!story_clock || which < 0 || which == CLOCK_PROCESS_CPUTIME_ID ||
        which == CLOCK_THREAD_CPUTIME_ID)
        return real(which, now);
    *now = from_ns(is_wall_clock(which) ? story_clock->now_ns + CLOCK_EPOCH_NS
                                        : story_clock->now_ns / slowness);
    return 0;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone)
{
    struct timespec exact;
    (void)zone;
    (void)clock_gettime(CLOCK_REALTIME, &exact);
    *now = (struct timeval){exact.tv_sec, exact.tv_nsec / 1000};
    return 0;
}

time_t time(time_t *now)
{
    struct timespec exact;
    (void)clock_gettime(CLOCK_REALTIME, &exact);
    if (now)
        *now = exact.tv_sec;
    return exact.tv_sec;
}

/* --- timerfd --- */

int timerfd_create(clockid_t which, int flags)
{
    FIND_REAL(timerfd_create);
    if (!story_clock)
        return real(which, flags);
    int file = eventfd(0, flags);
    if (file >= TIMERS_MAX)
        __builtin_trap();
    if (file >= timer_count)
        timer_count = file + 1;
    if (file >= 0)
        timers[file] = (struct timer){.is_wall_clock = is_wall_clock(which)};
    return file;
}

int timerfd_settime(int file, int flags, const struct itimerspec *when, struct itimerspec *before)
{
    FIND_REAL(timerfd_settime);
    eventfd_t expirations;
    if (!story_clock)
        return real(file, flags, when, before);
    if (syscall(SYS_ppoll, &(struct pollfd){.fd = file, .events = POLLIN}, 1, &(struct timespec){0},
                NULL, 0) > 0)
        (void)eventfd_read(file, &expirations);
    struct timer *timer = &timers[file];
    int64_t due_ns = to_ns(&when->it_value);
    if (due_ns != 0 && !(flags & TFD_TIMER_ABSTIME))
        due_ns = story_clock->now_ns + (due_ns > 1 ? due_ns : 0);
    else if (due_ns != 0 && timer->is_wall_clock)
        due_ns -= CLOCK_EPOCH_NS;
    *timer =
        (struct timer){timer->is_wall_clock, get_own_thread(), due_ns, to_ns(&when->it_interval)};
    return 0;
}

int close(int file)
{
    FIND_REAL(close);
    if (file >= 0 && file < TIMERS_MAX)
        timers[file].due_ns = 0;
    return real(file);
}

/* Returns when the next timer of this thread is due. */
static int64_t fire_due_timers(pid_t thread)
{
    int64_t next_ns = CLOCK_NEVER;
    for (int file = 0; file < timer_count; file++) {
        struct timer *timer = &timers[file];
        if (timer->due_ns == 0 || timer->thread != thread)
            continue;
        if (timer->due_ns <= story_clock->now_ns) {
            (void)eventfd_write(file, 1);
            timer->due_ns = timer->interval_ns ? story_clock->now_ns + timer->interval_ns : 0;
        }
        if (timer->due_ns != 0 && timer->due_ns < next_ns)
            next_ns = timer->due_ns;
    }
    return next_ns;
}

/* --- waits --- */

/* Calls the real function, which blocks with this mask of signals and without a timeout, or not at
 * all if the mask is NULL. */
typedef int blocking_call(void *arguments, const sigset_t *mask);

static bool is_exact(int64_t deadline_ns)
{
    int64_t grid_ns = story_clock->grid_ns < NS_PER_S ? story_clock->grid_ns : NS_PER_S;
    return deadline_ns - story_clock->now_ns < grid_ns / CLOCK_EXACT_PARTS;
}

static int64_t round_up_deadline(int64_t deadline_ns)
{
    int64_t grid_ns = story_clock->grid_ns;
    if (is_exact(deadline_ns))
        return deadline_ns;
    return (deadline_ns + grid_ns - 1) / grid_ns * grid_ns;
}

/* timeout_ns below 0: none. The handler is set each time, because programs reset all handlers in
 * their children. */
static int wait_on_clock(blocking_call *call, void *arguments, int64_t timeout_ns,
                         const sigset_t *given_mask)
{
    if (timeout_ns == 0 && timer_count == 0)
        return call(arguments, NULL);
    pid_t thread = get_own_thread();
    int64_t end_ns = timeout_ns < 0 ? CLOCK_NEVER : story_clock->now_ns + timeout_ns * slowness;
    for (;;) {
        sigset_t mask;
        int64_t timer_ns = fire_due_timers(thread);
        int64_t next_ns = timer_ns < end_ns ? timer_ns : end_ns;
        if (story_clock->now_ns >= end_ns)
            return call(arguments, NULL);
        if (given_mask)
            mask = *given_mask;
        else
            (void)pthread_sigmask(SIG_BLOCK, NULL, &mask);
        if (next_ns == CLOCK_NEVER) {
            int result = call(arguments, &mask);
            (void)await_baton();
            return result;
        }
        (void)sigdelset(&mask, CLOCK_WAKE_SIGNAL);
        (void)sigaction(CLOCK_WAKE_SIGNAL,
                        &(struct sigaction){.sa_handler = end_wait, .sa_flags = SA_RESTART}, NULL);
        story_clock->deadline_ns[thread] = round_up_deadline(next_ns);
        /* a devnet that is slowed down keeps its times, so that no block comes later */
        story_clock->can_doze[thread] = slowness == 1 && !is_exact(next_ns);
        int result = call(arguments, &mask);
        (void)await_baton();
        bool woken = story_clock->deadline_ns[thread] == 0;
        story_clock->deadline_ns[thread] = 0;
        if (result >= 0 || errno != EINTR || !woken)
            return result;
    }
}

struct poll_arguments {
    struct pollfd *files;
    nfds_t count;
};

/* Ends a wait for descriptors. While the thread waited for the baton, more of them can have become
 * ready, so it looks again. */
static int look_with_baton(int result, blocking_call *call, void *arguments)
{
    if (!await_baton() || result <= 0 || (result = call(arguments, NULL)) != 0)
        return result;
    errno = EINTR;
    return -1;
}

static int call_poll(void *arguments, const sigset_t *mask)
{
    FIND_REAL(ppoll);
    const struct poll_arguments *given = arguments;
    if (!mask)
        return real(given->files, given->count, &(struct timespec){0}, NULL);
    struct clock_bell *bell = hang_bell_on_files(given->files, given->count);
    announce_rest();
    int result = real(given->files, given->count, NULL, mask);
    bell->is_waiting = 0;
    return look_with_baton(result, call_poll, arguments);
}

int ppoll(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *mask)
{
    FIND_REAL(ppoll);
    if (!story_clock)
        return real(files, count, timeout, mask);
    return wait_on_clock(call_poll, &(struct poll_arguments){files, count},
                         timeout ? to_ns(timeout) : -1, mask);
}

int poll(struct pollfd *files, nfds_t count, int timeout_ms)
{
    struct timespec timeout = from_ns(timeout_ms * NS_PER_MS);
    int result = ppoll(files, count, timeout_ms < 0 ? NULL : &timeout, NULL);
    if (result != 0 || timeout_ms <= 0 || !inside_zmq_poll)
        return result;
    zmq_poll_timed_out = true;
    errno = EINTR;
    return -1;
}

int __poll_chk(struct pollfd *files, nfds_t count, int timeout_ms, size_t room);
int __poll_chk(struct pollfd *files, nfds_t count, int timeout_ms, size_t room)
{
    (void)room;
    return poll(files, count, timeout_ms);
}

/* ZeroMQ reads the clock only if the processor's own counter has moved far enough, and would
 * otherwise wait a second time. So poll() leaves it with an error when the time is over. */
int zmq_poll(zmq_pollitem_t *items, int count, long timeout_ms)
{
    FIND_REAL(zmq_poll);
    inside_zmq_poll = story_clock != NULL;
    zmq_poll_timed_out = false;
    int result = real(items, count, timeout_ms);
    inside_zmq_poll = false;
    return zmq_poll_timed_out ? 0 : result;
}

struct epoll_arguments {
    int file;
    struct epoll_event *events;
    int room;
};

static int call_epoll(void *arguments, const sigset_t *mask)
{
    const struct epoll_arguments *given = arguments;
    if (!mask)
        return epoll_pwait(given->file, given->events, given->room, 0, NULL);
    struct clock_bell *bell = hang_bell_on_epoll(given->file);
    announce_rest();
    int result = epoll_pwait(given->file, given->events, given->room, -1, mask);
    bell->is_waiting = 0;
    return look_with_baton(result, call_epoll, arguments);
}

int epoll_wait(int file, struct epoll_event *events, int room, int timeout_ms)
{
    if (!story_clock)
        return epoll_pwait(file, events, room, timeout_ms, NULL);
    return wait_on_clock(call_epoll, &(struct epoll_arguments){file, events, room},
                         timeout_ms * NS_PER_MS, NULL);
}

struct select_arguments {
    int count;
    fd_set *reads, *writes, *errors;
};

static int call_select(void *arguments, const sigset_t *mask)
{
    const struct select_arguments *given = arguments;
    return pselect(given->count, given->reads, given->writes, given->errors,
                   mask ? NULL : &(struct timespec){0}, mask);
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout)
{
    FIND_REAL(select);
    if (!story_clock)
        return real(count, reads, writes, errors, timeout);
    return wait_on_clock(call_select, &(struct select_arguments){count, reads, writes, errors},
                         timeout ? timeout->tv_sec * NS_PER_S + timeout->tv_usec * 1000 : -1, NULL);
}

int nanosleep(const struct timespec *length, struct timespec *left)
{
    FIND_REAL(nanosleep);
    if (!story_clock)
        return real(length, left);
    int64_t end_ns = story_clock->now_ns + to_ns(length);
    int result = ppoll(NULL, 0, length, NULL);
    if (result < 0 && left)
        *left = from_ns(end_ns > story_clock->now_ns ? end_ns - story_clock->now_ns : 0);
    return result;
}

static int64_t measure_time_left(clockid_t which, const struct timespec *until)
{
    struct timespec now;
    (void)clock_gettime(which, &now);
    return to_ns(until) > to_ns(&now) ? to_ns(until) - to_ns(&now) : 0;
}

int clock_nanosleep(clockid_t which, int flags, const struct timespec *when, struct timespec *left)
{
    struct timespec length =
        flags & TIMER_ABSTIME ? from_ns(measure_time_left(which, when)) : *when;
    return nanosleep(&length, left) == 0 ? 0 : errno;
}

int usleep(useconds_t microseconds)
{
    struct timespec length = from_ns(microseconds * INT64_C(1000));
    return nanosleep(&length, NULL);
}

unsigned sleep(unsigned seconds)
{
    struct timespec left = {0};
    (void)nanosleep(&(struct timespec){.tv_sec = seconds}, &left);
    return (unsigned)left.tv_sec;
}

struct signal_arguments {
    const sigset_t *wanted;
    siginfo_t *about;
};

static int call_signal(void *arguments, const sigset_t *mask)
{
    FIND_REAL(sigtimedwait);
    const struct signal_arguments *given = arguments;
    sigset_t before;
    (void)pthread_sigmask(SIG_SETMASK, mask, &before);
    int result = real(given->wanted, given->about, mask ? NULL : &(struct timespec){0});
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return result;
}

int sigtimedwait(const sigset_t *restrict wanted, siginfo_t *restrict about,
                 const struct timespec *restrict timeout)
{
    FIND_REAL(sigtimedwait);
    if (!story_clock)
        return real(wanted, about, timeout);
    return wait_on_clock(call_signal, &(struct signal_arguments){wanted, about},
                         timeout ? to_ns(timeout) : -1, NULL);
}

/* --- waits of one thread for another, as in Python's locks --- */

static int call_semaphore(void *semaphore, const sigset_t *mask)
{
    FIND_REAL(sem_clockwait);
    sigset_t before;
    (void)pthread_sigmask(SIG_SETMASK, mask, &before);
    int result = real(semaphore, CLOCK_MONOTONIC, mask ? &FAR_FUTURE : &(struct timespec){0});
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return result;
}

int sem_clockwait(sem_t *restrict semaphore, clockid_t which, const struct timespec *restrict until)
{
    FIND_REAL(sem_clockwait);
    if (!story_clock)
        return real(semaphore, which, until);
    return wait_on_clock(call_semaphore, semaphore, measure_time_left(which, until), NULL);
}

int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict until)
{
    return sem_clockwait(semaphore, CLOCK_REALTIME, until);
}

struct condition_arguments {
    pthread_cond_t *condition;
    pthread_mutex_t *mutex;
};

/* Always succeeds, as a wait for a condition may end early. A second wait could miss the signal of
 * another thread. */
static int call_condition(void *arguments, const sigset_t *mask)
{
    FIND_REAL(pthread_cond_timedwait);
    const struct condition_arguments *given = arguments;
    sigset_t before;
    if (!mask)
        return 0;
    condition_limit = FAR_FUTURE;
    (void)pthread_sigmask(SIG_SETMASK, mask, &before);
    begin_condition_wait();
    (void)real(given->condition, given->mutex, &condition_limit);
    end_condition_wait(given->mutex);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return 0;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                           const struct timespec *until)
{
    FIND_REAL(pthread_cond_timedwait);
    if (!story_clock)
        return real(condition, mutex, until);
    clockid_t which = to_ns(until) >= CLOCK_EPOCH_NS ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    (void)wait_on_clock(call_condition, &(struct condition_arguments){condition, mutex},
                        measure_time_left(which, until), NULL);
    return measure_time_left(which, until) == 0 ? ETIMEDOUT : 0;
}
