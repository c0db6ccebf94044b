#include "node/driver/node_output.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/log_writer.h"
#include "node/base/secret.h"
#include "node/base/spawn.h"
#include "node/base/stderr.h"
#include "node/base/wake.h"
#include "node/base/rights.h"

#define MIB ((int64_t)1 << 20)
#define START_MAX (16 * MIB) /* a longer file is moved to node.log.1 when the node starts */
#define LONGEST (80 * MIB)   /* leaves room for what is written until the next check */
#define KEPT (48 * MIB)
#define KEPT_BY_COPY (4 * MIB)
#define CHECK_MS 1000
#define AFTER_WRITE_MS 5    /* so that many lines share one check */
#define CLOSE_WATCH_MS 3000 /* after a start or a flood, writes are followed for so long */
#define FLOOD_BYTES MIB     /* between two checks */
#define BACKLOG_MS 20
#define PIECE_BYTES 65536
#define PIECES_AT_ONCE 8
#define BACKLOG_MAX (16 * MIB) /* older lines are only in the file */

struct node_output {
    char path[PATH_MAX];
    zloop_t *loop;
    struct wake *check;
    int writes;               /* inotify; -1 without, and then only the timer checks */
    struct rights_owner user; /* of the agent's folder */
    bool forwards;
    bool is_dropped; /* the output of the latest start, so the file has only older lines */
    int64_t sent;    /* the offset up to which lines are forwarded */
    int64_t begun;   /* where the output of the latest start begins */
    int64_t size;    /* at the latest check */
    int64_t watched_until_ms;
};

/* --- forwarding lines to the journal --- */

/* Opens node.log.sent, which records how much of the log is forwarded to the journal. */
static int open_offset_file(const struct node_output *output, int flags)
{
    RIGHTS_OF(output->user);
    char path[PATH_MAX + 8];
    snprintf(path, sizeof path, "%s.sent", output->path);
    return open(path, flags | O_NOFOLLOW | O_CLOEXEC, S_IRUSR | S_IWUSR);
}

/* Records how much of the log is forwarded. This need not be durable: at worst some lines are in
 * the journal twice. */
static void save_sent_offset(struct node_output *output, int64_t sent)
{
    int OPENED file = output->forwards ? open_offset_file(output, O_WRONLY | O_CREAT) : -1;
    output->sent = sent > 0 ? sent : 0;
    if (file >= 0)
        (void)dprintf(file, "%20" PRId64 "\n", output->sent);
}

/* Reads how much of the log is forwarded. Without a record, the log is from a time without
 * forwarding, and is skipped. */
static void load_sent_offset(struct node_output *output)
{
    RIGHTS_OF(output->user);
    char text[24] = "";
    struct stat about;
    int OPENED file = open_offset_file(output, O_RDONLY);
    if (file >= 0 && read(file, text, sizeof text - 1) > 0)
        output->sent = strtoll(text, NULL, 10);
    else
        save_sent_offset(output, stat(output->path, &about) == 0 ? about.st_size : 0);
}

/* Copies new whole lines of node.log to standard error, a limited amount at a time. Returns whether
 * more can follow at once. Lines for which the journal has no room wait in the file. */
static bool forward_lines(struct node_output *output, int file, int64_t size)
{
    char piece[PIECE_BYTES];
    int64_t at = output->sent <= size ? output->sent : 0;
    int pieces = 0;
    if (size - at > BACKLOG_MAX)
        at = size - BACKLOG_MAX;
    for (; at < size && pieces < PIECES_AT_ONCE && log_writer_has_room(); pieces++) {
        ssize_t got = pread(file, piece, sizeof piece, at);
        const char *last = got > 0 ? memrchr(piece, '\n', (size_t)got) : NULL;
        if (!last && got != sizeof piece)
            break;
        size_t length = last ? (size_t)(last + 1 - piece) : sizeof piece;
        (void)!secret_show(STDERR_FILENO, piece, length);
        at += (int64_t)length;
    }
    if (at != output->sent)
        save_sent_offset(output, at);
    return pieces == PIECES_AT_ONCE;
}

/* --- limiting the file's size --- */

/* Copies the last few MiB of the log to node.log.1, and truncates the log. It is the fallback for
 * file systems that cannot cut off a file's beginning. */
static bool copy_and_empty(const struct node_output *output, int file, int64_t size)
{
    char path[PATH_MAX + 8], piece[PIECE_BYTES];
    snprintf(path, sizeof path, "%s.1", output->path);
    int OPENED older = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    for (int64_t at = size - KEPT_BY_COPY; older >= 0 && at < size + KEPT_BY_COPY;) {
        ssize_t got = pread(file, piece, sizeof piece, at);
        if (got <= 0 || !secret_show(older, piece, (size_t)got))
            break;
        at += got;
    }
    return ftruncate(file, 0) == 0;
}

/* Drops the beginning of the log, and adjusts the offsets into it. */
static void trim_log(struct node_output *output, int file, int64_t size)
{
    int64_t dropped = (size - KEPT) / MIB * MIB;
    if (fallocate(file, FALLOC_FL_COLLAPSE_RANGE, 0, dropped) != 0)
        dropped = copy_and_empty(output, file, size) ? size : 0;
    output->begun = output->begun > dropped ? output->begun - dropped : 0;
    save_sent_offset(output, output->sent - dropped);
}

/* Forwards new lines to the journal, trims a log that is too long, and schedules the next check.
 * That comes with the agent's beat, unless the node has just started or floods its log. */
static void forward_and_trim_log(void *owner)
{
    struct node_output *output = owner;
    RIGHTS_OF(output->user);
    struct stat about;
    if (zclock_mono() < output->watched_until_ms) /* first, so that no write goes unnoticed */
        (void)inotify_add_watch(output->writes, output->path,
                                IN_MODIFY | IN_ONESHOT | IN_DONT_FOLLOW);
    bool is_there = lstat(output->path, &about) == 0 && S_ISREG(about.st_mode);
    bool has_work = is_there && (about.st_size > LONGEST ||
                                 (output->forwards && about.st_size != output->sent));
    int OPENED file =
        has_work ? open(output->path, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
    bool is_open = file >= 0 && fstat(file, &about) == 0 && S_ISREG(about.st_mode);
    bool has_backlog = is_open && output->forwards && forward_lines(output, file, about.st_size);
    if (is_open && about.st_size > LONGEST)
        trim_log(output, file, about.st_size);
    bool floods = is_there && about.st_size - output->size >= FLOOD_BYTES;
    output->size = is_there ? about.st_size : 0;
    if (floods)
        output->watched_until_ms = zclock_mono() + CLOSE_WATCH_MS;
    if (floods || has_backlog)
        wake_set(output->check, floods ? AFTER_WRITE_MS : BACKLOG_MS);
    else
        wake_set_with_beat(output->check, CHECK_MS);
}

/* Schedules a check of the log after inotify has reported a write. */
static int on_write(zloop_t *loop, zmq_pollitem_t *item, void *argument)
{
    const struct node_output *output = argument;
    char events[1024];
    (void)loop;
    if (read(item->fd, events, sizeof events) > 0)
        wake_set(output->check, AFTER_WRITE_MS);
    return 0;
}

static void watch_writes(struct node_output *output)
{
    output->writes = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    zmq_pollitem_t item = {.fd = output->writes, .events = ZMQ_POLLIN};
    if (output->writes >= 0 && zloop_poller(output->loop, &item, on_write, output) != 0)
        loop_close(output->loop, &output->writes);
}

/* --- for the driver --- */

int node_output_open(struct node_output *output, struct fault *fault)
{
    RIGHTS_OF(output->user);
    forward_and_trim_log(output);
    int file = spawn_output(output->path, START_MAX, fault);
    output->is_dropped = file < 0;
    output->begun = file < 0 ? 0 : lseek(file, 0, SEEK_END);
    if (file >= 0 && output->begun < output->sent)
        save_sent_offset(output, 0);
    output->watched_until_ms = zclock_mono() + CLOSE_WATCH_MS;
    wake_set(output->check, 0); /* it can be a new file, which is not watched yet */
    return file >= 0 ? file : open("/dev/null", O_WRONLY | O_CLOEXEC);
}

static struct node_words find_last_words(const struct node_output *output)
{
    RIGHTS_OF(output->user);
    int OPENED file = open(output->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return node_words_find_in_file(file, output->begun);
}

struct node_words node_output_find_last_words(struct node_output *output)
{
    forward_and_trim_log(output); /* the node's last lines come before the agent's about its exit */
    return output->is_dropped ? (struct node_words){} : find_last_words(output);
}

static void locate_log(struct node_output *output, const char *dir)
{
    snprintf(output->path, sizeof output->path, "%s/node.log", dir);
    output->user = rights_find_agent(dir);
}

int64_t node_output_measure(const char *dir)
{
    struct node_output output = {0};
    struct stat about;
    locate_log(&output, dir);
    RIGHTS_OF(output.user);
    return stat(output.path, &about) == 0 ? about.st_size : 0;
}

struct node_words node_output_read_last_words(const char *dir, int64_t since)
{
    struct node_output output = {.begun = since};
    locate_log(&output, dir);
    return find_last_words(&output);
}

struct node_output *node_output_create(zloop_t *loop, const char *dir)
{
    struct node_output *output = calloc(1, sizeof *output);
    assert(output);
    locate_log(output, dir);
    output->forwards = stderr_is_journal();
    output->check = wake_create(loop, forward_and_trim_log, output);
    if (!output->check) {
        free(output);
        return NULL;
    }
    output->loop = loop;
    watch_writes(output);
    if (output->forwards)
        load_sent_offset(output);
    wake_set(output->check, 0);
    return output;
}

void node_output_destroy(struct node_output **output)
{
    if (!*output)
        return;
    forward_and_trim_log(*output);
    loop_close((*output)->loop, &(*output)->writes);
    wake_destroy(&(*output)->check);
    free(*output);
    *output = NULL;
}
