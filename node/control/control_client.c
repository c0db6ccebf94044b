#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* struct ucred */
#endif
/* The side of the control socket that asks and waits. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/control/control.h"
#include "proto/base/process.h"
#include "node/base/rights.h"

#define LINE_MAX_BYTES ((size_t)64 << 20) /* no answer is as long */
#define LOOK_BYTES 65536
#define EXIT_MS 2000 /* from the end of its connections to that of the agent's process */

bool control_path(const struct settings *settings, char path[CONTROL_PATH_MAX], struct fault *fault)
{
    const char *given = settings_text(settings, SETTING_AGENT_CONTROL);
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    int length = given ? snprintf(path, CONTROL_PATH_MAX, "%s", given)
                       : snprintf(path, CONTROL_PATH_MAX, "%s/control", dir);
    if (length > 0 && length < CONTROL_PATH_MAX)
        return true;
    return fault_set(fault,
                     "%s: the control socket's path is longer than %d bytes; give agent.control a "
                     "shorter one",
                     given ? "agent.control" : "agent.dir", CONTROL_PATH_MAX - 1);
}

static bool nobody(const char *path, int why, struct fault *fault)
{
    switch (why) {
    case ENOENT:
    case ENOTDIR:
        return fault_set(fault, "no agent is running at %s", path);
    case ECONNREFUSED:
        return fault_set(fault, "the agent of %s is not running", path);
    case EACCES:
    case EPERM:
        return fault_set(fault, "%s: the agent answers only its own user and root", path);
    case EAGAIN:
        return fault_set(fault,
                         "the agent of %s accepts no commands: it is too busy, or hangs; "
                         "check its log",
                         path);
    default:
        return fault_set(fault, "%s: %s", path, strerror(why));
    }
}

static bool send_all(int descriptor, const char *text, size_t size)
{
    while (size > 0) {
        ssize_t n = send(descriptor, text, size, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EPIPE) { /* if it was turned away, the reason can be read */
            bool has_reason = recv(descriptor, &(char){0}, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
            errno = ECONNRESET;
            return has_reason;
        }
        if (n < 0)
            return false;
        text += n;
        size -= (size_t)n;
    }
    return true;
}

static int connect_to(const char *path, struct fault *fault)
{
    RIGHTS_FOR(path);
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    assert(strlen(path) < sizeof address.sun_path);
    memcpy(address.sun_path, path, strlen(path));
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0 ||
        connect(descriptor, (const struct sockaddr *)&address, sizeof address) != 0 ||
        fcntl(descriptor, F_SETFL, 0) != 0) {
        int why = errno;
        nobody(path, why, fault);
        if (descriptor >= 0)
            close(descriptor);
        errno = why;
        return -1;
    }
    return descriptor;
}

/* --- whose socket it is --- */

static bool is_owned_by(const char *path, uid_t user)
{
    struct stat about;
    return path && stat(path, &about) == 0 && about.st_uid == user;
}

/* In a folder such as /tmp, a stranger can create agent.dir first. Then its owner has to be the home's or the configuration's too. Only if
 * the operator has named the folder and no home, nothing else tells. */
static bool is_vouched_for(const struct settings *settings, const char *folder, uid_t user)
{
    bool unnamed;
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    bool is_named = !settings_is_default(settings, SETTING_AGENT_DIR) ||
                    settings_given(settings, SETTING_AGENT_CONTROL);
    return !settings_is_planted(folder) || is_owned_by(home, user) ||
           is_owned_by(settings_file(settings, &unnamed), user) || (is_named && !home);
}

static bool is_agents_user(const struct settings *settings, const char *path, uid_t user)
{
    char copy[CONTROL_PATH_MAX];
    const char *dir = settings_find_agent_dir(settings);
    struct stat about;
    if (user == 0 || user == geteuid())
        return true;
    if (is_owned_by(dir, user))
        return is_vouched_for(settings, dir, user);
    snprintf(copy, sizeof copy, "%s", path);
    const char *folder = dirname(copy);
    if (stat(folder, &about) != 0 || (!dir && !settings_given(settings, SETTING_AGENT_CONTROL)))
        return false;
    bool is_of_group = (about.st_mode & (S_IWGRP | S_IWOTH)) == S_IWGRP;
    return (about.st_uid == user || is_of_group) && is_vouched_for(settings, folder, user);
}

/* Nothing is sent to a stranger either. */
static int connect_to_agent(const struct settings *settings, const char *path, struct fault *fault)
{
    RIGHTS_AS(0); /* the node's user must not pass for the one who asks */
    struct ucred who = {.uid = (uid_t)-1};
    socklen_t size = sizeof who;
    int descriptor = connect_to(path, fault);
    if (descriptor < 0 || !settings ||
        (getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 &&
         is_agents_user(settings, path, who.uid)))
        return descriptor;
    close(descriptor);
    fault_set(fault,
              "%s: the user %u listens there, and is not known as the agent's user; pass --config "
              "or --dir to say which agent you mean",
              path, (unsigned)who.uid);
    errno = EPROTO;
    return -1;
}

/* --- asking --- */

int control_ask(const char *path, json_t *request, struct fault *fault)
{
    return control_ask_agent(NULL, path, request, fault);
}

int control_ask_agent(const struct settings *settings, const char *path, json_t *request,
                      struct fault *fault)
{
    char *line = json_dumps(request, JSON_COMPACT);
    size_t size = line ? strlen(line) : 0;
    int descriptor = -1;
    json_decref(request);
    errno = 0;
    if (!line || size > CONTROL_REQUEST_MAX)
        fault_set(fault, "the request cannot be sent: %s",
                  line ? "it is too long" : "out of memory");
    else
        descriptor = connect_to_agent(settings, path, fault);
    if (descriptor >= 0) {
        line[size] = '\n'; /* in place of its terminator */
        if (!send_all(descriptor, line, size + 1)) {
            int why = errno;
            nobody(path, why, fault);
            close(descriptor);
            errno = why;
            descriptor = -1;
        }
    }
    int why = errno;
    free(line);
    errno = why;
    return descriptor;
}

/* --- reading --- */

struct line {
    char *text; /* owned */
    size_t size, room;
    bool whole;
};

static bool line_add(struct line *line, const char *bytes, size_t size)
{
    if (line->size + size > line->room) {
        size_t room = 2 * line->room + size;
        char *text = room > LINE_MAX_BYTES ? NULL : realloc(line->text, room);
        if (!text)
            return false;
        line->text = text;
        line->room = room;
    }
    memcpy(line->text + line->size, bytes, size);
    line->size += size;
    return true;
}

/* Takes out of the socket what belongs to this line, and leaves the next one there. Returns what recv() does. */
static ssize_t line_read(int descriptor, struct line *line, bool *too_long)
{
    static const char newline = '\n';
    char bytes[LOOK_BYTES];
    ssize_t n = recv(descriptor, bytes, sizeof bytes, MSG_PEEK);
    if (n <= 0)
        return n;
    const char *end = memchr(bytes, newline, (size_t)n);
    size_t size = end ? (size_t)(end - bytes) + 1 : (size_t)n;
    n = recv(descriptor, bytes, size, 0);
    if (n <= 0)
        return n;
    *too_long = !line_add(line, bytes, (size_t)n);
    line->whole = bytes[n - 1] == newline;
    return n;
}

bool control_await(int descriptor, int64_t timeout_ms)
{
    struct pollfd item = {.fd = descriptor, .events = POLLIN};
    int64_t until_ms = zclock_mono() + timeout_ms, left_ms = timeout_ms;
    int rc;
    do {
        rc = poll(&item, 1, left_ms < 0 ? 0 : left_ms > INT32_MAX ? INT32_MAX : (int)left_ms);
        left_ms = until_ms - zclock_mono();
    } while ((rc == 0 && left_ms > 0) || (rc < 0 && errno == EINTR));
    return rc != 0;
}

/* Returns the process that listens at the other end, or 0 if it cannot be seen from here. */
static pid_t find_listener(int descriptor)
{
    struct ucred who = {.pid = 0};
    socklen_t size = sizeof who;
    return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 ? who.pid : 0;
}

/* The state 'D' is no sign of a disk: a process has it in many waits within the kernel. */
void control_explain_silence(int descriptor, struct fault *fault)
{
    char path[64];
    struct process_stat about;
    long pid = find_listener(descriptor);
    (void)snprintf(path, sizeof path, "/proc/%ld/stat", pid);
    if (process_stat(path, &about) && (about.state == 'T' || about.state == 't'))
        (void)fault_set(
            fault,
            "the agent does not answer: its process has been stopped; `kill -CONT %ld` lets it "
            "continue",
            pid);
    else
        (void)fault_set(fault,
                        "the agent does not answer: it hangs, or is too busy; check its log");
}

/* Says that the agent has exited only if that is seen. It also closes its connections to begin
 * again within its process, and drops a command that does not read. */
static void explain_end(int descriptor, struct fault *fault)
{
    pid_t pid = find_listener(descriptor);
    int OPENED process = pid > 0 ? pidfd_open(pid, 0) : -1;
    bool has_exited = process >= 0 ? control_await(process, EXIT_MS) : pid > 0 && errno == ESRCH;
    (void)fault_set(fault, "the agent %s before it answered; check its log",
                    has_exited ? "exited" : "closed the connection");
}

static enum control_heard line_parse(const struct line *line, json_t **object, struct fault *fault)
{
    json_error_t error;
    *object = json_loadb(line->text, line->size, 0, &error);
    if (json_is_object(*object))
        return CONTROL_HEARD;
    json_decref(*object);
    *object = NULL;
    fault_set(fault, "the agent's answer cannot be read; is it the same version as this command?");
    return CONTROL_ENDED;
}

enum control_heard control_read(int descriptor, int64_t timeout_ms, json_t **object,
                                struct fault *fault)
{
    struct line line = {NULL, 0, 0, false};
    int64_t until_ms = zclock_mono() + timeout_ms;
    enum control_heard heard = CONTROL_HEARD;
    bool too_long = false;
    *object = NULL;
    while (!line.whole && heard == CONTROL_HEARD) {
        if (!control_await(descriptor, until_ms - zclock_mono())) {
            control_explain_silence(descriptor, fault);
            heard = CONTROL_TIMEOUT;
            break;
        }
        ssize_t n = line_read(descriptor, &line, &too_long);
        if (n < 0 && errno == EINTR)
            continue;
        if (too_long) {
            fault_set(fault, "the agent's answer is too long");
            heard = CONTROL_ENDED;
        } else if (n <= 0) { /* the kernel resets a connection that is closed with unread bytes */
            heard = n < 0 && errno == ECONNRESET && line.size == 0 ? CONTROL_UNREAD : CONTROL_ENDED;
            explain_end(descriptor, fault);
        }
    }
    if (heard == CONTROL_HEARD)
        heard = line_parse(&line, object, fault);
    free(line.text);
    return heard;
}
