#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* close_range, memfd_create, pidfd_open */
#endif

#include "node/base/spawn.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/secret.h"
#include "node/base/rights.h"
#include "node/base/disk.h"

#define PATH_USUAL "/usr/local/bin:/usr/bin:/bin"
#define HELD_FD 3
#define WAY_FD 4     /* to us, closed by exec */
#define OWN_MASK 077 /* of stagger.service: for what we write, and nothing that others install */
#define FIRST_FREE_FD 5
#define EXECUTE_MS 1000

extern char **environ;

/* --- in the child: nothing here but what may be called between fork and exec --- */

static void signals_default(void)
{
    struct sigaction action = {.sa_handler = SIG_DFL};
    sigset_t none;
    for (int i = 1; i < NSIG; i++)
        (void)sigaction(i, &action, NULL); /* refused for KILL and STOP */
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

/* The descriptors are above the numbers that they get. */
static bool descriptors_place(const struct spawn *spawn, int input, int output, int held, int way)
{
    bool good = dup2(input, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
                (spawn->own_errors || dup2(output, STDERR_FILENO) >= 0) && dup2(way, WAY_FD) >= 0 &&
                fcntl(WAY_FD, F_SETFD, FD_CLOEXEC) == 0;
    if (spawn->held >= 0)
        good = good && dup2(held, HELD_FD) >= 0;
    else
        (void)close(HELD_FD);
    (void)close_range(FIRST_FREE_FD, ~0U, 0);
    return good;
}

static int raised(int fd)
{
    return fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, FIRST_FREE_FD);
}

/* All of the text, in a file without a name: nobody has to write while it reads. */
static int text_open(const char *text)
{
    int fd = memfd_create("input", MFD_CLOEXEC);
    return secret_show(fd, text, strlen(text)) && lseek(fd, 0, SEEK_SET) == 0 ? fd : -1;
}

__attribute__((noreturn)) static void child(const struct spawn *spawn, const char *path, int way)
{
    char go;
    int wrong = 0;
    int input = raised(spawn->input ? text_open(spawn->input) : open("/dev/null", O_RDONLY));
    int output = raised(spawn->output);
    int held = raised(spawn->held);
    way = raised(way);
    if (spawn->session)
        (void)setsid();
    else
        (void)setpgid(0, 0);
    bool sealed =
        rights_seal_child(); /* before the next line, whose signal a change of user clears */
    if (spawn->tied)
        (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (!descriptors_place(spawn, input, output, held, way))
        _exit(127);
    if (read(WAY_FD, &go, 1) != 1)
        _exit(127); /* nobody is left who wants it */
    signals_default();
    mode_t own = umask(022);
    if (own != OWN_MASK)
        (void)umask(own);
    errno = EPERM;
    if (sealed && (!spawn->dir || chdir(spawn->dir) == 0) &&
        (!spawn->sandbox || sandbox_enter(spawn->sandbox)))
        (void)execve(path, spawn->argv, spawn->environment);
    wrong = errno;
    (void)send(WAY_FD, &wrong, sizeof wrong, MSG_NOSIGNAL);
    _exit(127);
}

/* --- in the parent --- */

/* Lets the child execute its program, and returns the errno of that, or 0. A slow disk can hold up
 * execve(), so the agent's loop waits only for EXECUTE_MS. A later failure is an exit with 127. */
static int child_release(int way)
{
    int wrong = 0;
    ssize_t got;
    if (send(way, "g", 1, MSG_NOSIGNAL) != 1)
        return 0; /* it has ended already: whoever watches it will see */
    if (aside_is_in_loop() &&
        poll(&(struct pollfd){.fd = way, .events = POLLIN}, 1, EXECUTE_MS) == 0)
        return 0;
    do
        got = read(way, &wrong, sizeof wrong);
    while (got < 0 && errno == EINTR);
    return got == (ssize_t)sizeof wrong ? wrong : 0;
}

static int child_begin(const struct spawn *spawn, pid_t pid, int way, struct identity *identity)
{
    if (!spawn->session)
        (void)setpgid(pid, pid); /* whichever of the two is first */
    if (!identity_of(pid, identity) && spawn->named)
        return ESRCH;
    errno = EIO;
    if (spawn->named && !spawn->named(spawn->owner, identity))
        return errno;
    return child_release(way);
}

/* No shell is asked, here or when it turns out to be none of the kernel's formats. */
bool spawn_find(const char *name, char path[PATH_MAX])
{
    const char *folders = getenv("PATH");
    struct stat about;
    if (strchr(name, '/'))
        return snprintf(path, PATH_MAX, "%s", name) < PATH_MAX;
    for (folders = folders ? folders : PATH_USUAL; *folders; folders += *folders == ':') {
        size_t length = strcspn(folders, ":");
        int needed = snprintf(path, PATH_MAX, "%.*s/%s", length ? (int)length : 1,
                              length ? folders : ".", name);
        if (needed < PATH_MAX && stat(path, &about) == 0 && S_ISREG(about.st_mode) &&
            disk_allows(path, X_OK))
            return true;
        folders += length;
    }
    errno = ENOENT;
    return false;
}

/* No handler of ours may run in the child. */
static pid_t fork_quietly(const struct spawn *spawn, const char *path, int ways[2])
{
    sigset_t all, before;
    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = fork();
    if (pid == 0) {
        (void)close(ways[0]);
        child(spawn, path, ways[1]);
    }
    int wrong = errno;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = wrong;
    return pid;
}

int spawn_run(const struct spawn *spawn, struct identity *identity)
{
    int ways[2], process = -1;
    char path[PATH_MAX];
    assert(spawn->argv[0] && spawn->output >= 0);
    if (!spawn_find(spawn->argv[0], path) ||
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ways) != 0)
        return -1;
    pid_t pid = fork_quietly(spawn, path, ways);
    int wrong = pid < 0 ? errno : 0;
    (void)close(ways[1]);
    if (pid > 0) {
        process = pidfd_open(pid, 0);
        wrong = process < 0 ? errno : child_begin(spawn, pid, ways[0], identity);
    }
    (void)close(ways[0]);
    if (wrong && pid > 0) {
        (void)kill(pid, SIGKILL); /* at most it was about to end */
        (void)waitpid(pid, NULL, 0);
        if (process >= 0)
            (void)close(process);
    }
    errno = wrong;
    return wrong ? -1 : process;
}

/* --- what goes with it --- */

static bool same_name(const char *a, const char *b)
{
    size_t length = strcspn(a, "=");
    return length == strcspn(b, "=") && strncmp(a, b, length) == 0;
}

static bool among(const char *variable, char *const *list)
{
    for (; list && *list; list++)
        if (same_name(variable, *list))
            return true;
    return false;
}

/* The variables of [notify] can hold tokens, which neither the node nor a hook needs. */
static bool is_of_receivers(const char *variable)
{
    static const char prefix[] = "STAGGER_NOTIFY_";
    return strncmp(variable, prefix, strlen(prefix)) == 0;
}

char **spawn_environment(char *const *extra)
{
    static char *const ours_alone[] = {"NOTIFY_SOCKET=",
                                       "WATCHDOG_PID=",
                                       "WATCHDOG_USEC=",
                                       "LISTEN_PID=",
                                       "LISTEN_FDS=",
                                       "LISTEN_FDNAMES=",
                                       NULL};
    char *const *of_user = rights_list_variables();
    size_t count = 1, used = 0;
    for (char *const *at = of_user; *at; at++)
        count++;
    for (char **at = environ; at && *at; at++)
        count++;
    for (char *const *at = extra; at && *at; at++)
        count++;
    char **all = calloc(count, sizeof *all);
    if (!all)
        return NULL;
    for (char **at = environ; at && *at; at++)
        if (!among(*at, ours_alone) && !is_of_receivers(*at) && !among(*at, of_user) &&
            !among(*at, extra))
            all[used++] = *at;
    for (char *const *at = of_user; *at; at++)
        if (!among(*at, extra))
            all[used++] = *at;
    for (char *const *at = extra; at && *at; at++)
        all[used++] = *at;
    return all;
}

int spawn_output(const char *path, int64_t max_bytes, struct fault *fault)
{
    struct stat about;
    char old[PATH_MAX];
    if (stat(path, &about) == 0 && S_ISREG(about.st_mode) && about.st_size > max_bytes &&
        snprintf(old, sizeof old, "%s.1", path) < (int)sizeof old)
        (void)rename(path, old); /* if it cannot be moved it grows */
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK, 0640);
    if (fd < 0) {
        (void)fault_set(fault, "%.200s: cannot be written: %s", path, strerror(errno));
        return -1;
    }
    (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK);
    return fd;
}

int spawn_status(pid_t pid)
{
    int status;
    if (waitpid(pid, &status, WNOHANG) != pid)
        return INT_MIN;
    return WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
}

void spawn_status_text(int status, char *out, size_t size)
{
    if (status == INT_MIN)
        snprintf(out, size, "ended");
    else if (status < 0)
        snprintf(out, size, "was killed by signal %d (%s)", -status, strsignal(-status));
    else
        snprintf(out, size, "ended with status %d", status);
}
