#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* pidfd_send_signal */
#endif

#include "node/driver/daemon.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/lock.h"
#include "node/base/spawn.h"
#include "node/base/wake.h"
#include "node/driver/node_output.h"

#define PATH_ROOM 4096
#define UNSEEN_MS 500 /* the lock is held by somebody whom we cannot see */
#define KILLED_MS 5000

struct daemon {
    struct daemon_config config;
    char lock_path[PATH_ROOM];
    bool runs;
    struct identity identity; /* of the one that is watched; pid 0: not seen */
    int process;              /* its pidfd, or -1 */
    bool leftover;            /* the process itself is gone, this is a child of its */
    bool stopping, killed;
    bool must_die;    /* whoever holds the lock gets no grace */
    struct wake *due; /* SIGKILL, or another look for who holds the lock */
    struct node_output *output;
    struct fault log_fault; /* of the latest start */
    char text[DAEMON_TEXT_MAX]; /* how it has ended */
    int end_signal;             /* that has ended it, or 0 */
};

/* --- the lock --- */

/* A descriptor of the file, or -1 with errno; *locked when we hold the lock with it. */
static int lock_open(const struct daemon *daemon, bool *locked)
{
    int fd = open(daemon->lock_path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    *locked = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
    if (*locked || errno == EWOULDBLOCK)
        return fd;
    disk_close(&fd);
    return -1;
}

/* Finds the oldest process that holds the lock of the file with these numbers of device and inode.
 * It reads the descriptors of all processes. */
static void scan_for_holder(const void *numbers, void *answer)
{
    const uint64_t *number = numbers;
    const struct stat locked = {.st_dev = number[0], .st_ino = number[1]};
    struct identity one, *oldest = answer;
    DIR *LISTED folder = opendir("/proc");
    for (const char *name; (name = disk_next(folder)) != NULL;) {
        pid_t pid = (pid_t)strtol(name, NULL, 10);
        if (pid > 0 && pid != getpid() && lock_find_descriptor(pid, &locked) >= 0 &&
            identity_of(pid, &one) && (oldest->pid == 0 || one.start < oldest->start))
            *oldest = one;
    }
}

/* The oldest process that holds the lock of this open file; false: none that we can see. Unless it `waits`, that can be
 * for now. */
static bool holder_find(int fd, bool waits, struct identity *oldest)
{
    struct stat locked;
    *oldest = (struct identity){0};
    if (fstat(fd, &locked) != 0)
        return false;
    const uint64_t numbers[] = {locked.st_dev, locked.st_ino};
    if (waits)
        scan_for_holder(numbers, oldest);
    else if (!aside_ask((struct aside_job){scan_for_holder, numbers, sizeof numbers, oldest,
                                           sizeof *oldest, false})
                  .is_fresh &&
             lock_find_descriptor(oldest->pid, &locked) < 0)
        return false;
    return oldest->pid != 0;
}

/* --- watching --- */

static void look(struct daemon *daemon);

static void unwatch(struct daemon *daemon)
{
    zmq_pollitem_t item = {.fd = daemon->process};
    if (daemon->process < 0)
        return;
    zloop_poller_end(daemon->config.loop, &item);
    (void)close(daemon->process);
    daemon->process = -1;
}

static int on_process(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    struct daemon *daemon = argument;
    int status = spawn_status(daemon->identity.pid);
    (void)loop, (void)item;
    unwatch(daemon);
    if (!daemon->leftover) {
        spawn_status_text(status, daemon->text, sizeof daemon->text);
        daemon->end_signal = status < 0 && status != INT_MIN ? -status : 0;
    }
    daemon->leftover = true;
    daemon->identity.pid = 0;
    look(daemon);
    return 0;
}

static void watch(struct daemon *daemon, const struct identity *identity, int process)
{
    zmq_pollitem_t item = {.fd = process, .events = ZMQ_POLLIN};
    daemon->identity = *identity;
    daemon->process = process;
    daemon->runs = true;
    int failed = zloop_poller(daemon->config.loop, &item, on_process, daemon);
    assert(failed == 0);
}

/* One that was stopped like a job of a shell hears of nothing but KILL before it goes on. */
static void signal_send(struct daemon *daemon, int number)
{
    if (daemon->process >= 0 && pidfd_send_signal(daemon->process, number, NULL, 0) == 0 &&
        number == SIGTERM)
        (void)pidfd_send_signal(daemon->process, SIGCONT, NULL, 0);
}

/* TERM and the time of the KILL, to whom is watched now. */
static void stop_begin(struct daemon *daemon)
{
    daemon->stopping = true;
    daemon->killed = daemon->must_die || daemon->config.grace_ms == 0;
    signal_send(daemon, daemon->killed ? SIGKILL : SIGTERM);
    if (!daemon->killed)
        wake_set_without_stalls(daemon->due, daemon->config.grace_ms);
}

static void gone(struct daemon *daemon)
{
    char text[DAEMON_TEXT_MAX];
    memcpy(text, daemon->text, sizeof text);
    daemon->runs = daemon->stopping = daemon->killed = daemon->leftover = false;
    daemon->must_die = false;
    wake_stop(daemon->due);
    daemon->config.ended(daemon->config.owner, text);
}

/* The one that was watched is gone. Is the lock free, or who holds it? */
static void look(struct daemon *daemon)
{
    bool locked;
    struct identity identity;
    int fd = lock_open(daemon, &locked), process = -1;
    if (fd < 0 || (!locked && (!holder_find(fd, false, &identity) ||
                               (process = identity_open(&identity)) < 0)))
        wake_set(daemon->due, UNSEEN_MS);
    disk_close(&fd); /* whoever hears of the end may start the next one at once */
    if (locked) {
        gone(daemon);
    } else if (process >= 0) {
        watch(daemon, &identity, process);
        stop_begin(daemon);
    }
}

static void on_due(void *owner)
{
    struct daemon *daemon = owner;
    if (daemon->process < 0) {
        look(daemon);
        return;
    }
    daemon->killed = true;
    signal_send(daemon, SIGKILL);
}

/* --- the log --- */

struct node_words daemon_find_last_words(const struct daemon *daemon)
{
    const struct node_words words = node_output_find_last_words(daemon->output);
    if (daemon->end_signal == 0)
        return words;
    return (struct node_words){.cause =
                                   daemon->end_signal == SIGKILL ? ERROR_KILLED : ERROR_UNKNOWN};
}

const char *daemon_explain_lost_output(const struct daemon *daemon)
{
    return daemon->log_fault.text;
}

/* --- life --- */

/* Takes over whoever runs. */
static bool adopt(struct daemon *daemon, struct fault *fault)
{
    struct identity identity;
    bool locked;
    int OPENED fd = lock_open(daemon, &locked);
    if (fd < 0)
        return fault_set(fault, "%.250s: cannot be locked: %s", daemon->lock_path, strerror(errno));
    int process = identity_read(&identity, fd) ? identity_open(&identity) : -1;
    if (process < 0 && !locked && holder_find(fd, true, &identity))
        process = identity_open(&identity);
    if (process >= 0) {
        watch(daemon, &identity, process);
    } else if (!locked) {
        daemon->runs = true;
        wake_set(daemon->due, UNSEEN_MS);
    }
    return true;
}

struct daemon *daemon_create(const struct daemon_config *config, struct fault *fault)
{
    struct daemon *daemon = calloc(1, sizeof *daemon);
    assert(daemon);
    daemon->config = *config;
    daemon->process = -1;
    bool fits = snprintf(daemon->lock_path, PATH_ROOM, "%s/stagger.pid", config->home) < PATH_ROOM;
    daemon->due = wake_create(config->loop, on_due, daemon);
    daemon->output = node_output_create(config->loop, config->dir);
    if (!fits)
        (void)fault_set(fault, "the path of the node's home is too long");
    else if (!daemon->due || !daemon->output)
        (void)fault_set(fault, "the node cannot be watched: no more descriptors");
    if (!fits || !daemon->due || !daemon->output || !adopt(daemon, fault))
        daemon_destroy(&daemon);
    return daemon;
}

void daemon_destroy(struct daemon **daemon)
{
    if (!*daemon)
        return;
    unwatch(*daemon);
    wake_destroy(&(*daemon)->due);
    node_output_destroy(&(*daemon)->output);
    free(*daemon);
    *daemon = NULL;
}

bool daemon_runs(const struct daemon *daemon)
{
    return daemon->runs;
}

int daemon_pid(const struct daemon *daemon)
{
    return daemon->process >= 0 ? (int)daemon->identity.pid : 0;
}

/* --- start and stop --- */

static bool name_write(void *owner, const struct identity *identity)
{
    return identity_write(identity, *(const int *)owner);
}

static bool start_locked(struct daemon *daemon, char *const *argv, char *const *extra, int lock,
                         struct fault *fault)
{
    struct identity identity;
    *daemon->log_fault.text = '\0';
    int OPENED output = node_output_open(daemon->output, &daemon->log_fault);
    if (output < 0)
        return fault_set(fault, "%s", daemon->log_fault.text);

    char **environment = spawn_environment(extra);
    struct spawn spawn = {.argv = argv,
                          .environment = environment,
                          .output = output,
                          .held = lock,
                          .session = true,
                          .named = name_write,
                          .owner = &lock};
    int process = environment ? spawn_run(&spawn, &identity) : -1;
    int wrong = environment ? errno : ENOMEM;
    free(environment);
    if (process < 0)
        return fault_set(fault, "%.250s: cannot be run: %s", argv[0], strerror(wrong));
    watch(daemon, &identity, process);
    return true;
}

bool daemon_start(struct daemon *daemon, char *const *argv, char *const *environment,
                  struct fault *fault)
{
    bool locked;
    assert(!daemon->runs);
    int OPENED fd = lock_open(daemon, &locked);
    if (fd < 0)
        return fault_set(fault, "%.250s: cannot be locked: %s", daemon->lock_path, strerror(errno));
    if (locked) /* and remains so with the child */
        return start_locked(daemon, argv, environment, fd, fault);
    /* another agent has started it meanwhile */
    return adopt(daemon, fault) &&
           (daemon->runs || fault_set(fault, "the process that had locked %.250s has just exited",
                                      daemon->lock_path));
}

void daemon_stop(struct daemon *daemon)
{
    if (!daemon->runs || daemon->stopping)
        return;
    daemon->stopping = true;
    if (daemon->process >= 0)
        stop_begin(daemon);
}

void daemon_kill(struct daemon *daemon)
{
    if (!daemon->runs)
        return;
    daemon->must_die = daemon->stopping = true;
    if (daemon->process < 0)
        return;
    /* A script can have the node as its child. While the process is there, its number is no one else's. */
    if (pidfd_send_signal(daemon->process, 0, NULL, 0) == 0 &&
        getsid(daemon->identity.pid) == daemon->identity.pid)
        (void)kill(-daemon->identity.pid, SIGKILL);
    stop_begin(daemon);
}

static bool wait_for(int process, int64_t ms)
{
    struct pollfd item = {process, POLLIN, 0};
    int ready;
    do
        ready = poll(&item, 1, (int)ms);
    while (ready < 0 && errno == EINTR);
    return ready > 0;
}

void daemon_stop_waiting(struct daemon *daemon)
{
    if (daemon->process < 0)
        return;
    signal_send(daemon, SIGTERM);
    if (wait_for(daemon->process, daemon->config.grace_ms))
        return;
    signal_send(daemon, SIGKILL);
    (void)wait_for(daemon->process, KILLED_MS);
}

int daemon_find(const char *home)
{
    struct identity identity;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%.4000s/stagger.pid", home ? home : "");
    int OPENED fd = home ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK) : -1;
    int OPENED process = fd >= 0 && identity_read(&identity, fd) ? identity_open(&identity) : -1;
    return process < 0 ? 0 : (int)identity.pid;
}
