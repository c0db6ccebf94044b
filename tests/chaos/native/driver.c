/* Moves the clock of a story (clock.h). The harness calls it through ctypes, as process 1 of the
 * story's namespace.
 *
 * All processes of a story share one processor. If the driver finds every thread asleep and was not
 * interrupted while it checked, nothing is in flight between them. */
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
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
#define TURNS_MAX 1000000 /* at one instant; threads that need more keep each other busy for ever */
#define NAP_NS (NS_PER_MS / 2)
#define SLICE_NS (NS_PER_MS / 10) /* the shortest that Linux allows */

struct thread {
    int id, stat_file, wchan_file, syscall_file;
    int epoll_file; /* a copy of that in its struct clock_epoll; -1: none */
    bool was_epoll_copied, can_be_skipped;
};

static struct clock_shared *shared;
static struct thread threads[LIVE_THREADS_MAX];
static int thread_count, last_id = 1, settled_id = 1, loadavg_file, stamp_file;
static struct pollfd terminals[TERMINALS_MAX];
static nfds_t terminal_count;
static uint64_t draws;
static long interruptions;   /* of the driver, after its latest yield or nap */
static bool is_one_runnable; /* a thread was woken or seen to run since then */
static int64_t patience_ns, lag_ns;

int driver_open(int64_t now_ns, int64_t real_patience_ns, int64_t grid_ns, int devnet_slowness);
void driver_set_seed(uint64_t seed);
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

/* Gives this process, and all that it starts, short slices of the processor. On new kernels a
 * yield can cost the rest of the slice, and the driver yields at each step of each thread. With
 * the usual slice, a story next to other work takes up to 40 times as long. With SCHED_BATCH a
 * thread that is woken does not interrupt the holder of the baton, which it could only wait for. */
static void shorten_slices(void)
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
                    .slice_ns = SLICE_NS};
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
    if (shared == MAP_FAILED || loadavg_file < 0 || stamp_file < 0)
        return -1;
    shorten_slices();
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
                                .epoll_file = -1};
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

static bool is_due(int id)
{
    return shared->deadline_ns[id] != 0 && shared->deadline_ns[id] <= shared->now_ns;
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

/* Returns the descriptor on which a thread of ZeroMQ waits now, or a negative number. */
static int find_epoll_file(struct thread *thread)
{
    const struct clock_epoll *epoll = &shared->epoll[thread->id];
    if (!epoll->is_waiting)
        return -1;
    if (!thread->was_epoll_copied) {
        int process = pidfd_open(epoll->process, 0);
        thread->epoll_file = pidfd_getfd(process, epoll->file, 0);
        thread->was_epoll_copied = true;
        (void)close(process);
    }
    return thread->epoll_file;
}

/* Marks the threads that cannot change the next draw, provided that none was killed. Looking at
 * each in /proc would be a fifth of the cost of a story.
 *
 * - One that waits for the baton does nothing.
 * - One of ZeroMQ sleeps as long as its descriptor has no event, and one poll() tells that for all
 *   of them.
 * - One in poll() takes nothing from its descriptors before it has the baton. So it can report
 *   late, if it would lose this draw anyway. */
static void mark_threads_to_skip(void)
{
    static struct pollfd files[LIVE_THREADS_MAX];
    for (int i = 0; i < thread_count; i++)
        files[i] = (struct pollfd){.fd = find_epoll_file(&threads[i]), .events = POLLIN};
    bool has_answered = poll(files, (nfds_t)thread_count, 0) >= 0;
    int next = find_next_thread();
    uint64_t lot_to_beat = next < 0 ? UINT64_MAX : draw_lot(threads[next].id);
    for (int i = 0; i < thread_count; i++) {
        int id = threads[i].id;
        bool has_no_event = has_answered && files[i].fd >= 0 && files[i].revents == 0;
        bool would_lose = shared->is_polling[id] && draw_lot(id) > lot_to_beat;
        threads[i].can_be_skipped = shared->is_ready[id] || has_no_event || would_lose;
    }
}

static void forget_thread(int place)
{
    (void)close(threads[place].stat_file);
    (void)close(threads[place].wchan_file);
    (void)close(threads[place].syscall_file);
    (void)close(threads[place].epoll_file);
    threads[place] = threads[--thread_count];
}

/* Returns whether the next thread can be drawn. If none is ready or due, that means that all wait.
 * A thread that kills another passes the baton on, or has exited itself, so none was killed if the
 * holder simply waits. */
static bool all_threads_wait(void)
{
    bool is_holder_waiting = false;
    find_new_threads();
    for (int i = 0; i < thread_count; i++) {
        int id = threads[i].id;
        if (is_holder_waiting && threads[i].can_be_skipped)
            continue;
        char state = read_state(&threads[i]);
        if (state == '\0') {
            forget_thread(i--);
        } else if (!strchr("STtZ", state)) {
            move_to_front(i);
            is_one_runnable = state == 'R';
            return false;
        } else if (shared->seed && id == shared->holder && state == 'S' && !shared->is_ready[id]) {
            is_holder_waiting = true;
            mark_threads_to_skip();
        }
    }
    if (count_interruptions() != interruptions)
        return false;
    settled_id = last_id;
    return true;
}

/* A yield gives up only one short slice, so it can take many until a thread runs that has had a
 * long turn before. A look in /proc is of no use until then, and costs ten times as much. */
static void yield_to_others(void)
{
    long before = interruptions;
    int repeats = is_one_runnable ? REPEATS_OF_YIELD_MAX : 0;
    do {
        (void)sched_yield();
        interruptions = count_interruptions();
    } while (interruptions == before && repeats-- > 0);
}

static void take_nap(void)
{
    (void)nanosleep(&(struct timespec){.tv_nsec = NAP_NS}, NULL);
    interruptions = count_interruptions();
}

/* Returns false if the patience has run out. It counts the naps and not the time, which also passes
 * while a busy machine keeps the whole story waiting. */
static bool wait_until_idle(void)
{
    for (int tries = 0;; tries++) {
        if (tries < YIELDS_BEFORE_SLEEP)
            yield_to_others();
        else
            take_nap();
        is_one_runnable = false;
        if (all_threads_wait())
            return true;
        if (tries * NAP_NS > patience_ns)
            return false;
    }
}

static int64_t find_next_deadline(int64_t next_ns)
{
    for (int i = 0; i < thread_count; i++) {
        int64_t deadline_ns = shared->deadline_ns[threads[i].id];
        if (deadline_ns != 0 && deadline_ns < next_ns)
            next_ns = deadline_ns;
    }
    return next_ns;
}

static void wake_thread(int id)
{
    shared->holder = id;
    is_one_runnable = true;
    if (shared->is_ready[id]) {
        shared->is_ready[id] = 0;
        (void)syscall(SYS_futex, &shared->is_ready[id], FUTEX_WAKE, 1);
    } else {
        shared->deadline_ns[id] = 0;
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
        move_to_front(first);
        wake_thread(threads[0].id);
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
        if (!wait_until_idle())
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
    (void)wait_until_idle();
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
