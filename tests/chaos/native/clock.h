/* The clock of a story: one virtual time for all its processes, which moves only while all of them
 * wait.
 *
 *     preload_time.c, in every process                     driver.c, in the harness
 *     clock_gettime()  reads `now_ns`                      waits until no thread can run
 *     poll(), sleep()  write a deadline, and block  <----  moves `now_ns` to the next deadline, and wakes those threads
 *
 * So work takes no time, an hour of waiting takes a second or two, and a busy machine changes
 * nothing in a story. Deadlines are rounded up to a grid, because a thread that polls every 50 ms
 * would otherwise cost more than all the rest. While nothing happens in a story, the driver can
 * put them off to a wider grid: the story dozes.
 *
 * A seed fixes the order of all events. One thread at a time has the baton. Any other that the
 * kernel wakes only reports that it is ready, and waits again (preload_order.c). When all is quiet,
 * the driver draws who is next among those that are ready or due. Random bytes come from the seed
 * too (preload_random.c).
 *
 * Both sides map CLOCK_FILE. A story has a pid namespace of its own, so the ids of its threads are
 * small enough to be indices.
 */
#ifndef STAGGER_TESTS_CHAOS_NATIVE_CLOCK_H
#define STAGGER_TESTS_CHAOS_NATIVE_CLOCK_H

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#define CLOCK_FILE "/run/chaos/clock"
#define CLOCK_WAKE_SIGNAL SIGURG
#define CLOCK_THREADS_MAX 65536
#define CLOCK_STEPS_MAX 1048576

#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)
#define CLOCK_NEVER INT64_MAX
/* a wait that is shorter than such a part of the grid is not rounded */
#define CLOCK_EXACT_PARTS 40

/* The wall clock at virtual time 0: 2050-01-01. Any earlier time of a file was written by the
 * kernel, from the real clock. */
#define CLOCK_EPOCH_NS (INT64_C(2524608000) * NS_PER_S)

struct clock_step {
    int64_t real_ns, virtual_ns;
};

struct clock_busy { /* a process that seems to use half of a processor for some time */
    int64_t from_ns, until_ns;
};

/* An epoll descriptor that has an event whenever one of those has for which a thread waits
 * (preload_bells.c). The driver keeps a copy. While that is silent and no one has sent a signal,
 * the thread sleeps, which saves a look into /proc. */
struct clock_bell {
    int32_t process, file;       /* file -1: the thread waits for no descriptor */
    int32_t serial;              /* rises with each new descriptor */
    volatile int32_t is_waiting; /* for those descriptors, now */
    volatile bool awaits_nudge;  /* it waits for a condition instead */
};

struct clock_shared {
    volatile int64_t now_ns;
    int64_t grid_ns;
    uint64_t seed; /* 0: nothing is seeded, as for commands that only borrow the clock */
    /* `stagger devnet` measures lengths of time so many times more slowly, and sends as many times
     * fewer heartbeats, which would be half of the cost of a story. Its wall clock, and so the time
     * in its blocks, is everyone's. */
    int64_t devnet_slowness;
    /* The program under test is killed before so many more changes of a folder; 0: it is not. */
    volatile int64_t changes_until_kill;
    volatile int64_t backup_s; /* for which the program under test works on each backup */
    volatile int64_t sync_ms;  /* for which it waits in each sync of a file or a folder */
    volatile int64_t step_count;
    volatile uint32_t rests;                         /* rises when a thread is about to block */
    volatile bool is_driver_asleep;                  /* until that happens */
    volatile uint32_t nudges;                        /* rises when a condition is signalled */
    volatile int32_t holder;                         /* of the baton; 0: the harness */
    volatile int32_t is_ready[CLOCK_THREADS_MAX];    /* by thread: it waits here for the baton */
    volatile int64_t deadline_ns[CLOCK_THREADS_MAX]; /* by thread; 0: none, or it has been woken */
    volatile bool can_doze[CLOCK_THREADS_MAX];       /* by thread: that deadline can be put off */
    struct clock_bell bells[CLOCK_THREADS_MAX];      /* by thread */
    struct clock_busy busy[CLOCK_THREADS_MAX];       /* by process */
    struct clock_step steps[CLOCK_STEPS_MAX];
};

/* In a preloaded process: NULL outside of a story. */
extern struct clock_shared *story_clock;

/* Returns what gettid() does, without a call of the kernel. */
pid_t get_own_thread(void);

/* Returns once this thread has the baton, and whether it had to wait for that. Call it after
 * anything that can block. */
bool await_baton(void);
/* These surround a wait for a condition. The second awaits the baton, and lets go of the mutex
 * meanwhile. */
void begin_condition_wait(void);
void end_condition_wait(pthread_mutex_t *mutex);

/* Tells the driver that this thread is about to block. */
void announce_rest(void);

/* Each tells the driver for what this thread is about to wait. The thread clears `is_waiting` of
 * the result when it wakes up. */
struct clock_bell *hang_bell_on_files(const struct pollfd *files, nfds_t count);
struct clock_bell *hang_bell_on_epoll(int file);
/* Closes the descriptor of a thread that ends. */
void remove_own_bell(void);

/* Returns a number that depends on all bits of both arguments (the finalizer of SplitMix64). */
static inline uint64_t mix_bits(uint64_t state, uint64_t more)
{
    uint64_t bits = (state ^ more) + UINT64_C(0x9e3779b97f4a7c15);
    bits = (bits ^ bits >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    bits = (bits ^ bits >> 27) * UINT64_C(0x94d049bb133111eb);
    return bits ^ bits >> 31;
}

/* Declares `real`, the function that a preloaded one of this name replaces. */
#define FIND_REAL(name)                                                                            \
    static __typeof__(name) *real;                                                                 \
    if (!real)                                                                                     \
    *(void **)&real = dlsym(RTLD_NEXT, #name)

#endif
