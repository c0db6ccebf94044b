/* Moves the clock of a story (clock.h). The harness calls it through ctypes, as process 1 of the story's namespace.
 *
 * All processes of a story share one processor. If the driver finds every thread asleep and was not interrupted while it checked,
 * nothing is in flight between them. */
#define _GNU_SOURCE

#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "tests/chaos/native/clock.h"

#define LIVE_THREADS_MAX 2000
#define YIELDS_BEFORE_SLEEP 20
#define NAP_NS (NS_PER_MS / 2)

struct thread {
    int id, stat_file, wchan_file;
};

static struct clock_shared *shared;
static struct thread threads[LIVE_THREADS_MAX];
static int thread_count, last_id = 1, settled_id = 1, loadavg_file;
static int64_t patience_ns, lag_ns;

int driver_open(int64_t now_ns, int64_t real_patience_ns, int64_t grid_ns, int devnet_slowness);
int64_t driver_run(int events, int64_t until_ns);
int64_t driver_lag(void);
void driver_set_busy(int process, int64_t from_ns, int64_t until_ns);
void driver_set_kill_countdown(int64_t changes);
int64_t driver_read_kill_countdown(void);

static int64_t read_real_clock(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

static void move_clock(int64_t to_ns)
{
    shared->now_ns = to_ns;
    if (shared->step_count == CLOCK_STEPS_MAX)
        return;
    shared->steps[shared->step_count] = (struct clock_step){read_real_clock(), to_ns};
    shared->step_count++;
}

/* Returns 0, or -1 with errno. If a thread keeps running for real_patience_ns, the clock moves without it, which counts as lag. */
int driver_open(int64_t now_ns, int64_t real_patience_ns, int64_t grid_ns, int devnet_slowness)
{
    int file = open(CLOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (file < 0 || ftruncate(file, sizeof *shared) != 0)
        return -1;
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    (void)close(file);
    loadavg_file = open("/proc/loadavg", O_RDONLY | O_CLOEXEC);
    if (shared == MAP_FAILED || loadavg_file < 0)
        return -1;
    patience_ns = real_patience_ns;
    shared->grid_ns = grid_ns;
    shared->devnet_slowness = devnet_slowness;
    move_clock(now_ns);
    return 0;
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

/* Adds the threads that have begun since all were last seen waiting. The last field of /proc/loadavg is the latest id that the namespace
 * has given out. A thread gets its id before /proc shows it, so an id that is missing there is tried again. */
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
            threads[thread_count++] = (struct thread){id, file, open_thread_file(id, "wchan")};
    }
}

/* Returns the letter that /proc shows, or 0 if the thread is gone. Most threads wait in poll() or for a lock, which wchan tells in half
 * the time. */
static char read_state(const struct thread *thread)
{
    char text[64] = "";
    if (pread(thread->wchan_file, text, sizeof text - 1, 0) > 0 &&
        (strstr(text, "poll") || strstr(text, "futex")))
        return 'S';
    memset(text, 0, sizeof text);
    const char *name_end =
        pread(thread->stat_file, text, sizeof text - 1, 0) > 0 ? strrchr(text, ')') : NULL;
    return name_end ? name_end[2] : '\0';
}

static long count_interruptions(void)
{
    struct rusage usage;
    (void)getrusage(RUSAGE_THREAD, &usage);
    return usage.ru_nivcsw + usage.ru_nvcsw;
}

static bool all_threads_wait(void)
{
    long interruptions = count_interruptions();
    find_new_threads();
    for (int i = 0; i < thread_count; i++) {
        char state = read_state(&threads[i]);
        if (state == '\0') {
            (void)close(threads[i].stat_file);
            (void)close(threads[i].wchan_file);
            threads[i--] = threads[--thread_count];
        } else if (state == 'R' || state == 'D' || state == 'X') {
            struct thread running = threads[i]; /* the next check begins with it */
            threads[i] = threads[0];
            threads[0] = running;
            return false;
        }
    }
    if (count_interruptions() != interruptions)
        return false;
    settled_id = last_id;
    return true;
}

/* Returns false if the patience has run out. It counts the naps and not the time, which also passes while a busy machine keeps the whole
 * story waiting. */
static bool wait_until_idle(void)
{
    for (int tries = 0;; tries++) {
        if (tries < YIELDS_BEFORE_SLEEP)
            (void)sched_yield();
        else
            (void)nanosleep(&(struct timespec){.tv_nsec = NAP_NS}, NULL);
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

static void wake_due_threads(void)
{
    for (int i = 0; i < thread_count; i++) {
        int64_t deadline_ns = shared->deadline_ns[threads[i].id];
        if (deadline_ns == 0 || deadline_ns > shared->now_ns)
            continue;
        shared->deadline_ns[threads[i].id] = 0;
        (void)syscall(SYS_tkill, threads[i].id, CLOCK_WAKE_SIGNAL);
    }
}

/* Lets the story run until the descriptor `events` is readable or the time has come. Returns the time; all threads wait then. */
int64_t driver_run(int events, int64_t until_ns)
{
    for (;;) {
        bool idle = wait_until_idle();
        if (poll(&(struct pollfd){.fd = events, .events = POLLIN}, 1, 0) != 0 ||
            shared->now_ns >= until_ns)
            return shared->now_ns;
        int64_t next_ns = find_next_deadline(until_ns);
        if (!idle)
            lag_ns += next_ns - shared->now_ns;
        if (next_ns > shared->now_ns)
            move_clock(next_ns);
        wake_due_threads();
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
