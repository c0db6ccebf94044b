#include "node/driver/node_log.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/docker/exit_reason.h"
#include "node/base/node_journal.h"
#include "node/base/errand.h"
#include "node/runtime/runtime.h"
#include "node/base/rights.h"
#include "node/base/file.h"
#include "proto/base/shown.h"

#define TAIL_BYTES ((int64_t)256 << 10)
#define TAIL_LINES "1000"
#define CRASH_BYTES ((int64_t)16 << 20) /* a fatal error prints the stack of every goroutine */
#define CRASH_LINES "100000"
#define PATIENCE_MS 5000
/* The errors of journalctl are dropped, because they would be read as the node's lines. */
#define JOURNAL_SCRIPT                                                                             \
    "journalctl \"--unit=$2\" \"--since=$3\" " NODE_JOURNAL_OPTIONS " 2>/dev/null | head -n \"$1\""
#define SOCKET_SCRIPT "echo \"$3\" >&3 && exec head -n \"$1\" <&3 2>/dev/null"
#define JOURNAL_OUTPUT "journalctl.log"

/* Writes the path of the node's log. Returns false if its output goes to no file. */
static bool find_log_file(const struct node_log *log, char path[PATH_MAX])
{
    const char *given = settings_text(log->settings, SETTING_PROCESS_LOG);
    if (runtime_driver(log->settings)->is_parent)
        snprintf(path, PATH_MAX, "%s/node.log", log->dir);
    else
        snprintf(path, PATH_MAX, "%s", given ? given : "");
    return *path != '\0';
}

bool node_log_is_available(const struct node_log *log)
{
    enum runtime_keeper keeper = runtime_driver(log->settings)->keeper;
    char path[PATH_MAX];
    return find_log_file(log, path) || keeper == KEEPER_UNIT || keeper == KEEPER_CONTAINER;
}

struct log_position node_log_find_end(const struct node_log *log)
{
    char path[PATH_MAX];
    struct stat about;
    bool is_file = find_log_file(log, path);
    RIGHTS_FOR(path);
    bool exists = is_file && stat(path, &about) == 0;
    return (struct log_position){exists ? about.st_size : 0, zclock_time()};
}

static int open_log(const char *path)
{
    RIGHTS_FOR(path);
    return open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/* Checks one line of the node's output for a known failure, and passes it on. */
static void on_line(void *owner, const struct node_line *line)
{
    struct node_log *log = owner;
    failure_update_from_line(&log->found, line);
    if (log->seeks_crash)
        node_words_follow(&log->words, line);
    if (log->line)
        log->line(log->owner, line);
}

/* Looks for failures in the log's tail after offset `since`, and calls done() if there was anything
 * to read. */
static void scan_log_file(struct node_log *log, const char *path, int64_t since)
{
    int OPENED file = open_log(path);
    if (!node_line_pass_file(file, since, TAIL_BYTES, on_line, log))
        return;
    if (log->seeks_crash)
        log->words = node_words_find_in_file(file, since);
    log->done(log->owner, &log->found);
}

static const char *name_journal_output(const struct node_log *log)
{
    return log->journal_output ? log->journal_output : JOURNAL_OUTPUT;
}

/* Reads what journalctl has printed, newest line first, in the order in which the node wrote it. */
static void scan_journal_output(struct node_log *log)
{
    size_t size = (size_t)(log->is_far_back ? CRASH_BYTES : TAIL_BYTES);
    char path[PATH_MAX], *text = calloc(1, size + 1);
    assert(text);
    snprintf(path, sizeof path, "%s/%s", log->dir, name_journal_output(log));
    RIGHTS_OF_AGENT(log->dir);
    int OPENED file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    const ssize_t length = file < 0 ? 0 : read(file, text, size);
    for (ssize_t at = length; at-- > 0;) {
        if (text[at] == '\n')
            text[at] = '\0';
        else if (at == 0 || text[at - 1] == '\n')
            node_line_pass(text + at, on_line, log);
    }
    free(text);
}

static void start_journal_scan(struct node_log *log, int64_t since_ms);

/* Passes the failure found in the journal, if any, to the owner once `journalctl` has exited. */
static void on_journal_read(void *owner, bool ok, const char *text)
{
    struct node_log *log = owner;
    (void)ok, (void)text;
    log->errand = NULL;
    scan_journal_output(log);
    if (node_words_lack_crash(&log->words) && !log->is_far_back) {
        log->is_far_back = true;
        log->words = (struct node_words){.rank = WORDS_NONE};
        start_journal_scan(log, log->since_ms);
        return;
    }
    log->done(log->owner, &log->found);
}

/* Returns a connection to the socket with this unit's journal, or -1. It never waits for that. */
static int connect_to_journal(const char *unit)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!unit || snprintf(address.sun_path, sizeof address.sun_path, NODE_JOURNAL_SOCKET "%s",
                          unit) >= (int)sizeof address.sun_path)
        return -1;
    int link = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (link < 0 || (connect(link, (struct sockaddr *)&address, sizeof address) == 0 &&
                     fcntl(link, F_SETFL, 0) == 0))
        return link;
    close(link);
    return -1;
}

/* Starts `journalctl` for the unit's lines since that Unix time. It goes backwards, and `head` ends
 * it. Its own option --lines keeps the oldest lines before systemd 254, and together with --reverse
 * it skips the newest ones before systemd 245. */
static void start_journal_scan(struct node_log *log, int64_t since_ms)
{
    const char *unit = settings_text(log->settings, SETTING_SYSTEMD_UNIT);
    const char *lines = log->is_far_back ? CRASH_LINES : TAIL_LINES;
    char since[40];
    snprintf(since, sizeof since, "@%" PRId64 ".%03d", since_ms / 1000, (int)(since_ms % 1000));
    int OPENED link = connect_to_journal(unit);
    const char *script = link >= 0 ? SOCKET_SCRIPT : JOURNAL_SCRIPT;
    const char *argv[] = {"sh", "-c", script, "sh", lines, unit ? unit : "", since, NULL};
    const struct errand_config config = {.loop = log->loop,
                                         .argv = (char *const *)argv,
                                         .timeout_ms = PATIENCE_MS,
                                         .dir = log->dir,
                                         .output = name_journal_output(log),
                                         .held = link >= 0 ? &link : NULL,
                                         .tied = true,
                                         .as_agent = true,
                                         .owner = log,
                                         .done = on_journal_read};
    struct fault unused;
    char path[PATH_MAX];
    (void)!file_remove(log->dir, name_journal_output(log));
    text_fit(path, sizeof path, "%s/%s", log->dir, name_journal_output(log));
    /* A file that cannot be removed has the lines of an earlier search. */
    log->errand = disk_allows(path, F_OK) ? nullptr : errand_run(&config, &unused);
}

/* Passes the failure found in the container's log, if any, to the owner once the log has ended. */
static void on_container_read(void *owner, bool ok, const char *text)
{
    struct node_log *log = owner;
    (void)ok, (void)text;
    log->done(log->owner, &log->found);
}

/* Requests the container's log since that Unix time from the Docker Engine. */
static void start_container_scan(struct node_log *log, int64_t since_ms)
{
    struct fault unused;
    if (!log->docker)
        log->docker = docker_create(log->loop, settings_text(log->settings, SETTING_DOCKER_SOCKET),
                                    PATIENCE_MS, &unused);
    if (!log->docker)
        return;
    if (!log->container)
        log->container = calloc(1, sizeof *log->container);
    assert(log->container);
    *log->container = (struct exit_reason){.docker = log->docker,
                                           .owner = log,
                                           .line_read = on_line,
                                           .since_s = since_ms / 1000,
                                           .done = on_container_read};
    exit_reason_read(log->container, settings_text(log->settings, SETTING_DOCKER_CONTAINER), "");
}

bool node_log_is_reading(const struct node_log *log)
{
    return log->errand || (log->container && log->container->call);
}

void node_log_read(struct node_log *log, struct log_position since)
{
    enum runtime_keeper keeper = runtime_driver(log->settings)->keeper;
    char path[PATH_MAX];
    if (node_log_is_reading(log))
        return;
    log->found = (struct failure_line){.kind = FAILURE_NONE};
    log->words = (struct node_words){.rank = WORDS_NONE};
    log->since_ms = since.unix_ms;
    log->is_far_back = false;
    if (find_log_file(log, path))
        scan_log_file(log, path, since.offset);
    else if (keeper == KEEPER_UNIT)
        start_journal_scan(log, since.unix_ms);
    else if (keeper == KEEPER_CONTAINER)
        start_container_scan(log, since.unix_ms);
}

void node_log_close(struct node_log *log)
{
    errand_cancel(&log->errand);
    docker_destroy(&log->docker);
    free(log->container);
    log->container = NULL;
}
