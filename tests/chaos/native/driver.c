/* Moves the clock of a story (clock.h). The harness calls it through ctypes, as process 1 of the
 * story's namespace.
 *
 * All processes of a story share one processor. If the driver finds every thread asleep and was not
 * interrupted while it checked, nothing is in flight between them. Most threads have a bell that
 * tells it so (clock.h); for the others it looks into /proc. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <linux/futex.h>

#include "tests/chaos/native/clock.h"

#define LIVE_THREADS_MAX 2000
#define TERMINALS_MAX 32
#define YIELDS_BEFORE_SLEEP 20
#define REPEATS_OF_YIELD_MAX 50
#define REPORTS_AWAITED_MAX 4 /* before /proc has to tell whether a bell rings in vain */
#define TURNS_MAX 1000000 /* at one instant; threads that need more keep each other busy for ever */
#define NAP_NS (NS_PER_MS / 2)
#define LONGEST_NAP_NS (4 * NS_PER_MS)
#define SLICE_NS (NS_PER_MS / 10) /* the shortest that Linux allows */

struct thread {
    int id, stat_file, wchan_file, syscall_file;
    int bell_file, bell_serial; /* a copy of that in its struct clock_bell; -1: none */
    bool has_rung_in_vain;      /* since its latest turn */
};

static struct clock_shared *shared;
static struct thread threads[LIVE_THREADS_MAX];
static int thread_count, last_id = 1, settled_id = 1, loadavg_file, stamp_file;
static int bells_file; /* an epoll descriptor with all bells */
static uint64_t checks, rung_in_check[CLOCK_THREADS_MAX];
static struct pollfd terminals[TERMINALS_MAX];
static nfds_t terminal_count;
static uint64_t draws;
static long interruptions;      /* of the driver, before the latest check */
static bool is_one_runnable;    /* a thread was woken or seen to run since then */
static uint32_t rests_seen;     /* before the latest check */
static uint32_t settled_nudges; /* their count when all threads last waited */
static int64_t patience_ns, lag_ns, doze_from_ns = CLOCK_NEVER, doze_grid_ns;

int driver_open(int64_t now_ns, int64_t real_patience_ns, int64_t grid_ns, int devnet_slowness);
void driver_set_seed(uint64_t seed);
void driver_doze(int64_t from_ns, int64_t grid_ns);
void driver_add_terminal(int reader);
void driver_settle(void);
int64_t driver_run(int events, int64_t until_ns);
int64_t driver_lag(void);
void driver_set_busy(int process, int64_t from_ns, int64_t until_ns);
void driver_set_kill_countdown(int64_t changes);
int64_t driver_read_kill_countdown(void);
void driver_set_backup_time(int64_t seconds);
void driver_set_sync_time(int64_t ms);

/* Returns the real time as files get it, which lags behind the clock. Linux gives a file whose time
 * has been read the exact time, and since 6.13 no later change of any file gets an earlier one. */
static int64_t read_file_clock(void)
{
    struct stat about;
    if (futimens(stamp_file, NULL) != 0 || fstat(stamp_file, &about) != 0)
        abort();
    return about.st_mtim.tv_sec * NS_PER_S + about.st_mtim.tv_nsec;
}

static void move_clock(int64_t to_ns)
{
    shared->now_ns = to_ns;
    if (shared->step_count == CLOCK_STEPS_MAX)
        return;
    shared->steps[shared->step_count] = (struct clock_step){read_file_clock(), to_ns};
    shared->step_count++;
}

/* Gives this process, and all that it starts, slices of the processor of this length; 0: the usual
 * one. With SCHED_BATCH a thread that is woken does not interrupt the holder of the baton, which it
 * could only wait for. */
static void set_slices(uint64_t slice_ns)
{
    struct {
        uint32_t size, policy;
        uint64_t flags;
        int32_t nice;
        uint32_t priority;
        uint64_t slice_ns, deadline_ns, period_ns;
    } attributes = {.size = sizeof attributes,
                    .policy = SCHED_BATCH,
                    .nice = getpriority(PRIO_PROCESS, 0),
                    .slice_ns = slice_ns};
    (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}

/* Returns 0, or -1 with errno. If a thread keeps running for real_patience_ns, the clock moves
 * without it, which counts as lag. */
int driver_open(int64_t now_ns, int64_t real_patience_ns, int64_t grid_ns, int devnet_slowness)
{
    int file = open(CLOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (file < 0 || ftruncate(file, sizeof *shared) != 0)
        return -1;
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    (void)close(file);
    loadavg_file = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
    stamp_file = open(CLOCK_FILE ".stamp", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    bells_file = epoll_create1(EPOLL_CLOEXEC);
    if (shared == MAP_FAILED || loadavg_file < 0 || stamp_file < 0 || bells_file < 0)
        return -1;
    /* Without a seed the driver yields at each step of each thread, and on new kernels a yield can
     * cost the rest of the slice. With the usual one, a command next to other work takes up to 40
     * times as long. */
    set_slices(SLICE_NS);
    patience_ns = real_patience_ns;
    shared->grid_ns = grid_ns;
    shared->devnet_slowness = devnet_slowness;
    move_clock(now_ns);
    return 0;
}

/* Lets the seed decide the order of all threads that start from now on. */
void driver_set_seed(uint64_t seed)
{
    shared->seed = seed;
    set_slices(0);
}

/* Puts off the deadlines after this time to a wider grid, until it is called again. */
void driver_doze(int64_t from_ns, int64_t grid_ns)
{
    doze_from_ns = from_ns;
    doze_grid_ns = grid_ns;
}

static int open_thread_file(int id, const char *name)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/task/%d/%s", id, id, name);
    return open(path, O_RDONLY | O_CLOEXEC);
}

static bool is_thread_known(int id)
{
    for (int i = 0; i < thread_count; i++)
        if (threads[i].id == id)
            return true;
    return false;
}

/* Adds the threads that have begun since all were last seen waiting. The last field of
 * /proc/loadavg is the latest id that the namespace has given out. A thread gets its id before
 * /proc shows it, so an id that is missing there is tried again. */
static void find_new_threads(void)
{
    char text[128] = "";
    if (pread(loadavg_file, text, sizeof text - 1, 0) <= 0)
        abort();
    last_id = atoi(strrchr(text, ' '));
    for (int id = settled_id + 1; id <= last_id; id++) {
        if (thread_count == LIVE_THREADS_MAX || id >= CLOCK_THREADS_MAX)
            abort();
        int file = is_thread_known(id) ? -1 : open_thread_file(id, "stat");
        if (file >= 0)
            threads[thread_count++] =
                (struct thread){.id = id,
                                .stat_file = file,
                                .wchan_file = open_thread_file(id, "wchan"),
                                .syscall_file = open_thread_file(id, "syscall"),
                                .bell_file = -1};
    }
}

/* Returns whether a thread in the processor's queue is still to run. It can also be one that has
 * just gone to sleep, or that was preempted on its way there. Reading this file waits until the
 * thread has left the queue, or has woken up. */
static bool is_still_running(const struct thread *thread)
{
    char text[16] = "";
    return pread(thread->syscall_file, text, sizeof text - 1, 0) > 0 && *text == 'r';
}

/* Returns the letter that /proc shows, or 0 if the thread is gone. Most threads wait in poll() or
 * for a lock, which wchan tells in half the time. It is "0" for as long as the thread is in the
 * processor's queue. */
static char read_state(const struct thread *thread)
{
    char place[64] = "", text[64] = "";
    if (pread(thread->wchan_file, place, sizeof place - 1, 0) > 0 &&
        (strstr(place, "poll") || strstr(place, "futex") || strstr(place, "sigtimedwait")))
        return 'S';
    if (*place == '0' && is_still_running(thread))
        return 'R';
    const char *name_end =
        pread(thread->stat_file, text, sizeof text - 1, 0) > 0 ? strrchr(text, ')') : NULL;
    return name_end ? name_end[2] : '\0';
}

/* Lets the next check begin with this thread. */
static void move_to_front(int place)
{
    const struct thread thread = threads[place];
    threads[place] = threads[0];
    threads[0] = thread;
}

static long count_interruptions(void)
{
    struct rusage usage;
    (void)getrusage(RUSAGE_THREAD, &usage);
    return usage.ru_nivcsw + usage.ru_nvcsw;
}

/* Returns when the thread is to be woken, or CLOCK_NEVER. */
static int64_t find_deadline(int id)
{
    int64_t deadline_ns = shared->deadline_ns[id];
    if (deadline_ns == 0)
        return CLOCK_NEVER;
    if (deadline_ns <= doze_from_ns || !shared->can_doze[id])
        return deadline_ns;
    return (deadline_ns + doze_grid_ns - 1) / doze_grid_ns * doze_grid_ns;
}

static bool is_due(int id)
{
    return find_deadline(id) <= shared->now_ns;
}

/* Returns the thread's place in the next draw. The lowest of those that are ready or due comes
 * first. */
static uint64_t draw_lot(int id)
{
    return mix_bits(mix_bits(shared->seed, draws), (uint64_t)id);
}

/* Returns the place in `threads` of the one that would come next, or -1 if none is ready or due. */
static int find_next_thread(void)
{
    int first = -1;
    for (int i = 0; i < thread_count; i++) {
        int id = threads[i].id;
        if ((shared->is_ready[id] || is_due(id)) &&
            (first < 0 || draw_lot(id) < draw_lot(threads[first].id)))
            first = i;
    }
    return first;
}

static void drop_bell(struct thread *thread)
{
    if (thread->bell_file >= 0) {
        (void)epoll_ctl(bells_file, EPOLL_CTL_DEL, thread->bell_file, NULL);
        (void)close(thread->bell_file);
    }
    thread->bell_file = -1;
}

/* Gets a copy of the thread's bell, if that is new. */
static void copy_bell(struct thread *thread)
{
    const struct clock_bell *bell = &shared->bells[thread->id];
    if (!bell->is_waiting || bell->file < 0 || bell->serial == thread->bell_serial)
        return;
    drop_bell(thread);
    int process = pidfd_open(bell->process, 0);
    thread->bell_file = pidfd_getfd(process, bell->file, 0);
    thread->bell_serial = bell->serial;
    (void)close(process);
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = (uint32_t)thread->id};
    if (epoll_ctl(bells_file, EPOLL_CTL_ADD, thread->bell_file, &event) != 0)
        drop_bell(thread);
}

/* Notes which bells ring now. */
static void listen_to_bells(void)
{
    static struct epoll_event events[LIVE_THREADS_MAX];
    for (int i = 0; i < thread_count; i++)
        copy_bell(&threads[i]);
    int count = epoll_wait(bells_file, events, LIVE_THREADS_MAX, 0); /* no signal ends it */
    if (count < 0)
        abort();
    checks++;
    for (int i = 0; i < count; i++)
        rung_in_check[events[i].data.u32] = checks;
}

static bool is_ringing(const struct thread *thread)
{
    const struct clock_bell *bell = &shared->bells[thread->id];
    return bell->is_waiting && bell->file >= 0 && rung_in_check[thread->id] == checks;
}

/* Returns whether the thread waits for the baton, for descriptors that have no event, or for a
 * condition that no one can have signalled. */
static bool is_resting(const struct thread *thread)
{
    const struct clock_bell *bell = &shared->bells[thread->id];
    if (bell->awaits_nudge)
        return shared->nudges == settled_nudges;
    bool can_be_heard = bell->is_waiting && (bell->file < 0 || thread->bell_file >= 0);
    return shared->is_ready[thread->id] || (can_be_heard && !is_ringing(thread));
}

/* Returns whether a descriptor has woken a thread that has yet to report that. */
static bool is_report_to_come(void)
{
    for (int i = 0; i < thread_count; i++)
        if (is_ringing(&threads[i]) && !threads[i].has_rung_in_vain)
            return true;
    return false;
}

static void forget_thread(int place)
{
    (void)close(threads[place].stat_file);
    (void)close(threads[place].wchan_file);
    (void)close(threads[place].syscall_file);
    drop_bell(&threads[place]);
    threads[place] = threads[--thread_count];
}

/* Returns the state of the thread that was woken last, as read_state() does. */
static char read_holder_state(void)
{
    for (int i = 0; i < thread_count; i++) {
        if (threads[i].id != shared->holder)
            continue;
        if (shared->bells[threads[i].id].is_waiting)
            return is_still_running(&threads[i]) ? 'R' : 'S';
        return read_state(&threads[i]);
    }
    return '\0';
}

/* Looks into /proc for each thread, or only for those of which no bell tells. */
static bool are_threads_asleep(bool trusts_bells)
{
    for (int i = 0; i < thread_count; i++) {
        if (trusts_bells && is_resting(&threads[i]))
            continue;
        char state = read_state(&threads[i]);
        if (state == '\0') {
            forget_thread(i--);
        } else if (!strchr("STtZ", state)) {
            move_to_front(i);
            is_one_runnable = true;
            return false;
        } else {
            threads[i].has_rung_in_vain |= trusts_bells && is_ringing(&threads[i]);
        }
    }
    return true;
}

/* Returns whether all threads wait. No bell tells of a signal. But a thread that sends one passes
 * the baton on, or has exited, and the harness calls driver_settle(). So none was sent if the
 * holder simply waits. */
static bool all_threads_wait(bool can_trust_bells, int tries)
{
    bool trusts_bells = can_trust_bells && !shared->is_ready[shared->holder];
    if (trusts_bells) {
        listen_to_bells();
        is_one_runnable = tries < REPORTS_AWAITED_MAX && is_report_to_come();
    }
    if (trusts_bells && shared->holder != 0 && !is_one_runnable) {
        char state = read_holder_state();
        is_one_runnable = state == 'R';
        trusts_bells = state == 'S';
    }
    if (is_one_runnable)
        return false;
    find_new_threads();
    if (!are_threads_asleep(trusts_bells) || count_interruptions() != interruptions)
        return false;
    settled_id = last_id;
    settled_nudges = shared->nudges;
    return true;
}

/* A yield gives up only one short slice, so it can take many until a thread runs that has had a
 * long turn before. A look in /proc is of no use until then, and costs ten times as much. */
static void yield_to_others(void)
{
    long before = count_interruptions();
    for (int i = 0; i < REPEATS_OF_YIELD_MAX && count_interruptions() == before; i++)
        (void)sched_yield();
}

/* Sleeps until a thread announces a rest. Returns false if none has for so long: a thread can also
 * exit, or block in a call that is not replaced. */
static bool await_rest(int64_t patience)
{
    shared->is_driver_asleep = true;
    long result = syscall(SYS_futex, &shared->rests, FUTEX_WAIT, rests_seen,
                          &(struct timespec){.tv_nsec = patience});
    shared->is_driver_asleep = false;
    return result == 0 || errno != ETIMEDOUT;
}

/* Leaves the processor to the threads, and returns for how long it has napped. Without a seed, many
 * of them run at once, and the rest of one says little. */
static int64_t let_threads_run(int tries, int64_t napped_ns)
{
    if (shared->seed != 0) {
        int64_t nap_ns = MIN(NAP_NS + napped_ns / 2, LONGEST_NAP_NS);
        return await_rest(nap_ns) ? 0 : nap_ns;
    }
    if (tries < YIELDS_BEFORE_SLEEP) {
        yield_to_others();
        return 0;
    }
    (void)nanosleep(&(struct timespec){.tv_nsec = NAP_NS}, NULL);
    return NAP_NS;
}

/* Returns false if the patience has run out. It counts the naps and not the time, which also passes
 * while a busy machine keeps the whole story waiting. */
static bool wait_until_idle(bool can_trust_bells)
{
    int64_t napped_ns = 0;
    for (int tries = 0; napped_ns <= patience_ns; tries++) {
        if (is_one_runnable)
            napped_ns += let_threads_run(tries, napped_ns);
        rests_seen = shared->rests;
        is_one_runnable = false;
        interruptions = count_interruptions();
        if (all_threads_wait(can_trust_bells, tries))
            return true;
    }
    return false;
}

static int64_t find_next_deadline(int64_t next_ns)
{
    for (int i = 0; i < thread_count; i++)
        next_ns = MIN(next_ns, find_deadline(threads[i].id));
    return next_ns;
}

static void wake_thread(int id)
{
    shared->holder = id;
    rests_seen = shared->rests;
    is_one_runnable = true;
    if (shared->is_ready[id]) {
        shared->is_ready[id] = 0;
        (void)syscall(SYS_futex, &shared->is_ready[id], FUTEX_WAKE, 1);
    } else {
        shared->deadline_ns[id] = 0;
        shared->bells[id].is_waiting = shared->bells[id].awaits_nudge = false;
        (void)syscall(SYS_tkill, id, CLOCK_WAKE_SIGNAL);
    }
}

/* Wakes the thread that the seed puts first among those that are ready or due; without a seed, all
 * of them. Returns whether there was one. */
static bool wake_next_thread(void)
{
    int first = find_next_thread();
    if (shared->seed == 0) {
        for (int i = 0; i < thread_count; i++)
            if (is_due(threads[i].id))
                wake_thread(threads[i].id);
    } else if (first >= 0) {
        draws++;
        threads[first].has_rung_in_vain = false;
        wake_thread(threads[first].id);
    }
    return first >= 0;
}

/* Notes the harness's end of a terminal, which stays open for the whole story. */
void driver_add_terminal(int reader)
{
    if (terminal_count == TERMINALS_MAX)
        abort();
    terminals[terminal_count++] = (struct pollfd){.fd = reader, .events = POLLIN};
}

/* Waits until all that was printed to a terminal can be read. A worker of the kernel passes that
 * on, late if the machine is busy. A poll() of the terminal itself waits for that worker, and one
 * through epoll does not. */
static void flush_terminals(void)
{
    if (terminal_count > 0)
        (void)poll(terminals, terminal_count, 0);
}

/* Lets the threads run until none is ready or due. Returns false if the patience has run out. */
static bool run_threads(void)
{
    for (int turns = 0; turns < TURNS_MAX; turns++) {
        if (!wait_until_idle(shared->seed != 0))
            return false;
        flush_terminals();
        if (!wake_next_thread())
            return true;
    }
    return false;
}

/* Waits until the kernel has finished what the harness has set off, such as the end of a process.
 * No thread gets the baton. */
void driver_settle(void)
{
    (void)wait_until_idle(false);
}

/* Lets the story run until the descriptor `events` is readable or the time has come. Returns the
 * time; all threads wait then. */
int64_t driver_run(int events, int64_t until_ns)
{
    for (;;) {
        bool idle = run_threads();
        shared->holder = 0;
        if (poll(&(struct pollfd){.fd = events, .events = POLLIN}, 1, 0) != 0 ||
            shared->now_ns >= until_ns)
            return shared->now_ns;
        int64_t next_ns = find_next_deadline(until_ns);
        if (!idle)
            lag_ns += next_ns - shared->now_ns;
        if (next_ns > shared->now_ns)
            move_clock(next_ns);
        (void)wake_next_thread();
    }
}

/* Returns how far the clock has moved while a thread was still running. */
int64_t driver_lag(void)
{
    return lag_ns;
}

void driver_set_busy(int process, int64_t from_ns, int64_t until_ns)
{
    shared->busy[process] = (struct clock_busy){from_ns, until_ns};
}

void driver_set_kill_countdown(int64_t changes)
{
    shared->changes_until_kill = changes;
}

int64_t driver_read_kill_countdown(void)
{
    return shared->changes_until_kill;
}

void driver_set_backup_time(int64_t seconds)
{
    shared->backup_s = seconds;
}

void driver_set_sync_time(int64_t ms)
{
    shared->sync_ms = ms;
}
