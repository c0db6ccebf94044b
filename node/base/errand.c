#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* environ and what spawn.h needs */
#endif

#include "node/base/errand.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/argv.h"
#include "node/base/disk.h"
#include "node/base/packages.h"
#include "node/base/spawn.h"
#include "node/base/reason.h"
#include "node/base/wake.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define BACKLOG_MAX                                                                                \
    65536 /* bytes of output that are read in one go; of more the beginning is passed over */
#define CUT_TRIES 8
#define SPARE_MS 1000
#define SPARED_MAX 3600 /* an hour */
#define REAP_MS 100     /* from SIGKILL to the end of any process that is not stuck in the kernel */

struct errand {
    struct errand_config config;
    struct rights_owner files_user; /* of the folder with its output and mark */
    struct wake *deadline;
    pid_t pid;
    int process, output, news; /* news: inotify, -1 without */
    int news_watch;
    bool is_in_memory; /* the output, since its file cannot be written */
    bool waiting; /* for the errand that was left behind */
    bool late;
    bool cancelled; /* it is late by errand_end(), not by its time */
    int spared;     /* how often its end was put off */
    off_t read_to;
    char line[ERRAND_LINE_MAX];
    size_t line_length;
    bool line_cut;
};

/* An inotify instance without a watch, or -1. Closing one blocks for 10 ms and more, during which
 * the next step would wait with the node down. */
static int spare_news = -1;

/* A hook can have started processes of other users. */
static void signal_group(const struct errand *errand, int number)
{
    RIGHTS_AS(0);
    (void)kill(-errand->pid, number);
}

/* --- lines --- */

static void line_end(struct errand *errand)
{
    errand->line[errand->line_length] = '\0';
    if (errand->line_cut)
        text_mark_cut(errand->line, sizeof errand->line);
    errand->line_cut = false;
    (void)text_shown(errand->line, errand->line, sizeof errand->line);
    if (errand->line_length > 0 && errand->config.line)
        errand->config.line(errand->config.owner, errand->line);
    if (errand->line_length > 0 && errand->config.last)
        reason_follow(errand->config.last, ERRAND_LINE_MAX, errand->line);
    errand->line_length = 0;
}

static void line_take(struct errand *errand, char c)
{
    if (c == '\n' || c == '\r')
        line_end(errand);
    else if (errand->line_length + 1 < sizeof errand->line)
        errand->line[errand->line_length++] = c ? c : '?';
    else
        errand->line_cut = true;
}

/* Cuts the file down to its last BACKLOG_MAX bytes, since a command says at its end why it has failed.
 * It is cut only once nothing has been added while they were moved, or else after a few tries. */
static void keep_end_of_output(struct errand *errand)
{
    RIGHTS_OF(errand->files_user);
    static char end[BACKLOG_MAX];
    if (errand->is_in_memory) { /* its only descriptor appends, so nothing can be moved */
        const off_t unwanted = lseek(errand->output, 0, SEEK_END) - BACKLOG_MAX;
        (void)!fallocate(errand->output, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, unwanted);
        return;
    }
    int OPENED fd = open(errand->config.output, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END), from = 0;
    for (int i = 0; i < CUT_TRIES && size > from + BACKLOG_MAX; i++) {
        from = size - BACKLOG_MAX;
        if (pread(fd, end, sizeof end, from) != BACKLOG_MAX ||
            pwrite(fd, end, sizeof end, 0) != BACKLOG_MAX)
            break;
        size = lseek(fd, 0, SEEK_END);
    }
    if (from == 0 || ftruncate(fd, BACKLOG_MAX) != 0)
        return;
    if (errand->read_to < from)
        errand->line_length = 0;
    errand->read_to = errand->read_to > from ? errand->read_to - from : 0;
}

/* A command that prints without end shall fill neither the disk nor our time. */
static void output_bound(struct errand *errand)
{
    struct stat about;
    if (fstat(errand->output, &about) == 0 && about.st_size > ERRAND_OUTPUT_MAX * 2)
        keep_end_of_output(errand);
    if (fstat(errand->output, &about) != 0)
        return;
    if (errand->read_to > about.st_size)
        errand->read_to = about.st_size;
    if (about.st_size - errand->read_to > BACKLOG_MAX) {
        errand->read_to = about.st_size - BACKLOG_MAX;
        errand->line_length = 0;
    }
}

static void output_take(struct errand *errand)
{
    char piece[4096];
    ssize_t got;
    output_bound(errand);
    for (size_t taken = 0; taken < BACKLOG_MAX; taken += (size_t)got) {
        got = pread(errand->output, piece, sizeof piece, errand->read_to);
        if (got <= 0)
            return;
        errand->read_to += got;
        for (ssize_t i = 0; i < got; i++)
            line_take(errand, piece[i]);
    }
}

static int on_news(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    char events[4096];
    (void)loop;
    while (read(item->fd, events, sizeof events) > 0)
        continue;
    output_take(argument);
    return 0;
}

static bool has_room(int file)
{
    struct statvfs disk;
    return fstatvfs(file, &disk) != 0 || disk.f_blocks == 0 ||
           (geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * disk.f_frsize >= BACKLOG_MAX;
}

/* Opens the output for us to read, and returns a descriptor for the command to write, or -1. */
static int open_output(struct errand *errand)
{
    RIGHTS_OF(errand->files_user);
    int file = spawn_output(errand->config.output, ERRAND_OUTPUT_MAX, nullptr);
    if (file >= 0 && has_room(file))
        errand->output = open(errand->config.output, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (errand->output >= 0)
        return file;
    disk_close(&file);
    errand->is_in_memory = true;
    errand->output = memfd_create("output", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    (void)fcntl(errand->output, F_SETFL, O_APPEND);
    return fcntl(errand->output, F_DUPFD_CLOEXEC, 0);
}

/* Opened before the command runs, so that nothing of it is missed. Without inotify (there are few for each user) the
 * lines come at the end. */
static void watch_output(struct errand *errand)
{
    RIGHTS_OF(errand->files_user);
    struct stat about;
    char own[32];
    const char *path = errand->is_in_memory
                           ? text_fit(own, sizeof own, "/proc/self/fd/%d", errand->output)
                           : errand->config.output;
    errand->read_to = fstat(errand->output, &about) == 0 ? about.st_size : 0;
    bool awaited = errand->config.line || errand->config.last || errand->is_in_memory;
    if (!awaited)
        return;
    errand->news = spare_news >= 0 ? spare_news : inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    spare_news = -1;
    errand->news_watch = inotify_add_watch(errand->news, path, IN_MODIFY);
    zmq_pollitem_t item = {.fd = errand->news, .events = ZMQ_POLLIN};
    if (errand->news >= 0 && (errand->news_watch < 0 ||
                              zloop_poller(errand->config.loop, &item, on_news, errand) != 0)) {
        (void)close(errand->news);
        errand->news = -1;
    }
}

/* --- the end --- */

static void watch_end(struct errand *errand, int *fd)
{
    zmq_pollitem_t item = {.fd = *fd};
    if (*fd < 0)
        return;
    zloop_poller_end(errand->config.loop, &item);
    (void)close(*fd);
    *fd = -1;
}

/* Stops watching the output, and keeps the inotify instance for the next errand if none is spare. */
static void release_news(struct errand *errand)
{
    zmq_pollitem_t item = {.fd = errand->news};
    if (errand->news < 0 || spare_news >= 0) {
        watch_end(errand, &errand->news);
        return;
    }
    zloop_poller_end(errand->config.loop, &item);
    (void)inotify_rm_watch(errand->news, errand->news_watch);
    spare_news = errand->news;
}

static void errand_free(struct errand *errand)
{
    watch_end(errand, &errand->process);
    release_news(errand);
    if (errand->is_in_memory) /* a node that it has left in the background must not fill the memory */
        (void)fcntl(errand->output, F_ADD_SEALS, F_SEAL_GROW);
    if (errand->output >= 0)
        (void)close(errand->output);
    wake_destroy(&errand->deadline);
    free((void *)(uintptr_t)errand->config.argv);
    free((void *)(uintptr_t)errand->config.environment);
    free((void *)(uintptr_t)errand->config.output);
    free((void *)(uintptr_t)errand->config.mark);
    free(errand);
}

static void finish(struct errand *errand, struct errand_result result, const char *text)
{
    struct errand_config config = errand->config;
    errand_free(errand);
    if (config.result)
        *config.result = result;
    config.done(config.owner, errand_has_exited_with(result, 0), text);
}

static void finish_late(struct errand *errand)
{
    char text[ERRAND_TEXT_MAX], time[INPUT_DURATION_MAX];
    input_duration_text(errand->config.timeout_ms, time);
    snprintf(text, sizeof text, "took longer than %s", time);
    if (errand->cancelled)
        finish(errand, (struct errand_result){.kind = ERRAND_CANCELLED}, "was cancelled");
    else
        finish(errand, (struct errand_result){.kind = ERRAND_TIMED_OUT}, text);
}

/* Converts what spawn_status() has returned. */
static struct errand_result classify_status(int status)
{
    if (status == INT_MIN)
        return (struct errand_result){.kind = ERRAND_NOT_RUN};
    return (struct errand_result){status < 0 ? ERRAND_KILLED : ERRAND_EXITED, abs(status)};
}

/* As long as it is not reaped its number is nobody else's, and neither is that of its group. */
static void on_ended(struct errand *errand)
{
    char text[ERRAND_TEXT_MAX];
    if (errand->late)
        signal_group(errand, SIGKILL); /* what is left of the group */
    int status = spawn_status(errand->pid);
    output_take(errand);
    line_end(errand);
    if (errand->late) {
        finish_late(errand);
        return;
    }
    spawn_status_text(status, text, sizeof text);
    finish(errand, classify_status(status), text);
}

/* --- the beginning --- */

static int on_process(zloop_t *loop, zmq_pollitem_t *item, void *argument);

static bool watch(struct errand *errand, int process)
{
    zmq_pollitem_t item = {.fd = process, .events = ZMQ_POLLIN};
    errand->process = process;
    return zloop_poller(errand->config.loop, &item, on_process, errand) == 0;
}

static bool mark_write(void *owner, const struct identity *identity)
{
    const struct errand *errand = owner;
    if (!errand->config.mark)
        return true;
    RIGHTS_OF(errand->files_user);
    int OPENED fd = open(errand->config.mark, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    return (fd >= 0 && identity_write(identity, fd)) || errand->config.is_mark_optional;
}

/* Starts the command itself. */
static bool begin(struct errand *errand, struct fault *fault)
{
    struct identity identity;
    int OPENED output = open_output(errand);
    if (output < 0)
        return fault_set(fault, "no more descriptors: %s", strerror(errno));
    watch_output(errand);
    const struct rights_owner root = {.uid = 0};
    RIGHTS_OF(errand->config.as_agent ? rights_find_runner(errand->config.argv, root)
                                      : rights_find_present());
    char **environment = spawn_environment(errand->config.environment);
    struct spawn spawn = {.argv = errand->config.argv,
                          .environment = environment,
                          .output = output,
                          .held = errand->config.held ? *errand->config.held : -1,
                          .tied = errand->config.tied,
                          .named = mark_write,
                          .owner = errand};
    int process = environment ? spawn_run(&spawn, &identity) : -1;
    int wrong = environment ? errno : ENOMEM;
    free(environment);
    if (process < 0)
        return fault_set(fault, "%.200s: cannot be run: %s", errand->config.argv[0],
                         strerror(wrong));
    errand->pid = identity.pid;
    wake_set_without_stalls(errand->deadline, errand->config.timeout_ms);
    return watch(errand, process) || fault_set(fault, "out of memory");
}

/* The one that was left behind has ended. */
static void begin_after(struct errand *errand)
{
    struct fault fault;
    bool late = errand->late;
    errand->waiting = errand->late = false;
    watch_end(errand, &errand->process);
    if (late)
        signal_group(errand, SIGKILL);
    if (!begin(errand, &fault))
        finish(errand, (struct errand_result){.kind = ERRAND_NOT_RUN}, fault.text);
}

static int on_process(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    struct errand *errand = argument;
    (void)loop, (void)item;
    if (errand->waiting)
        begin_after(errand);
    else
        on_ended(errand);
    return 0;
}

/* A package manager that is ended in its work leaves packages half installed, and maybe a host that does not boot. */
static bool is_spared(struct errand *errand)
{
    if (errand->late || errand->spared == SPARED_MAX || !packages_locked_by(errand->pid))
        return false;
    errand->spared++;
    wake_set(errand->deadline, SPARE_MS);
    return true;
}

static void on_deadline(void *owner)
{
    struct errand *errand = owner;
    if (is_spared(errand))
        return;
    signal_group(errand, errand->late ? SIGKILL : SIGTERM);
    if (!errand->late)
        wake_set_without_stalls(errand->deadline, ERRAND_GRACE_MS);
    errand->late = true;
}

/* True when there is one: then it is waited for. */
static bool left_behind(struct errand *errand)
{
    RIGHTS_OF(errand->files_user);
    struct identity identity;
    int OPENED fd = errand->config.mark
                        ? open(errand->config.mark, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
                        : -1;
    int process = fd >= 0 && identity_read(&identity, fd) ? identity_open(&identity) : -1;
    if (process < 0)
        return false;
    errand->pid = identity.pid;
    errand->waiting = true;
    wake_set_without_stalls(errand->deadline, errand->config.timeout_ms);
    if (watch(errand, process))
        return true;
    watch_end(errand, &errand->process);
    return false;
}

/* NULL for NULL; memory that is short is a bug of the host's that we do not survive elsewhere either. */
static char *path_make(const char *dir, const char *name)
{
    size_t size = (dir ? strlen(dir) + 1 : 0) + (name ? strlen(name) + 1 : 0);
    char *path = name ? malloc(size) : NULL;
    assert(path || !name);
    if (path)
        snprintf(path, size, "%s%s%s", dir ? dir : "", dir ? "/" : "", name);
    return path;
}

struct errand *errand_run(const struct errand_config *config, struct fault *fault)
{
    struct errand *errand = calloc(1, sizeof *errand);
    assert(errand && config->argv[0] && config->timeout_ms > 0 && config->done);
    *errand = (struct errand){.config = *config, .process = -1, .output = -1, .news = -1};
    errand->files_user =
        config->dir ? rights_find_agent(config->dir) : rights_find_controller(config->output);
    errand->config.argv = argv_copy(config->argv);
    errand->config.environment = argv_copy(config->environment);
    errand->config.output = path_make(config->dir, config->output);
    errand->config.mark = path_make(config->dir, config->mark);
    if (config->last)
        config->last[0] = '\0';
    errand->deadline = wake_create(config->loop, on_deadline, errand);
    if (errand->deadline ? left_behind(errand) || begin(errand, fault)
                         : fault_set(fault, "no more descriptors: %s", strerror(errno)))
        return errand;
    errand_free(errand);
    return NULL;
}

void errand_end(struct errand *errand)
{
    errand->cancelled = !errand->late;
    on_deadline(errand);
}

void errand_cancel(struct errand **errand)
{
    if (!*errand)
        return;
    struct pollfd item = {(*errand)->process, POLLIN, 0};
    signal_group(*errand, SIGKILL);
    if (!(*errand)->waiting && poll(&item, 1, REAP_MS) > 0)
        (void)spawn_status((*errand)->pid);
    errand_leave(errand);
}

void errand_leave(struct errand **errand)
{
    if (!*errand)
        return;
    errand_free(*errand);
    *errand = NULL;
}
