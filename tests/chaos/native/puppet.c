/* A process that does what the harness tells it (puppets.py). Copies of it are the node's binaries,
 * and commands such as systemctl.
 *
 *     it is told      and
 *     say TEXT        prints a line
 *     lock PATH       opens the file and locks it as goleveldb does; answers "!locked", or "!failed REASON"
 *     hold PATH       opens a file or folder; answers "!held DESCRIPTOR", or "!failed REASON"
 *     export PAIR     sets a variable, NAME=VALUE, for its later children
 *     run WORDS       starts a child that dies with it and prints to the harness; tabs separate the words
 *     become WORDS    replaces itself with that program
 *     exit STATUS     exits
 *
 * It reports "!term" for SIGTERM and SIGINT, and "!ended STATUS" when the child has exited. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define HARNESS_SOCKET "/run/chaos/puppets"
#define WORDS_MAX 16

static int harness;

static void lock_file(const char *path)
{
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (file < 0 || flock(file, LOCK_EX | LOCK_NB) != 0)
        (void)dprintf(harness, "!failed %s\n", strerror(errno));
    else
        (void)dprintf(harness, "!locked\n");
}

static void hold_file(const char *path)
{
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        (void)dprintf(harness, "!failed %s\n", strerror(errno));
    else
        (void)dprintf(harness, "!held %d\n", file);
}

static void run_program(char *line)
{
    char *words[WORDS_MAX + 1] = {line};
    for (int i = 0; i < WORDS_MAX && line; i++)
        words[i] = strsep(&line, "\t");
    (void)execv(words[0], words);
    _exit(127);
}

static void become_program(char *line)
{
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    run_program(line);
}

static void start_child(char *line)
{
    pid_t parent = getpid();
    if (fork() != 0)
        return;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(1);
    (void)dup2(harness, STDOUT_FILENO);
    (void)dup2(harness, STDERR_FILENO);
    closefrom(STDERR_FILENO + 1);
    run_program(line);
}

static void set_variable(char *pair)
{
    const char *name = strsep(&pair, "=");
    (void)setenv(name, pair ? pair : "", 1);
}

static void obey(char *line)
{
    const char *order = strsep(&line, " ");
    if (!line)
        return;
    if (strcmp(order, "say") == 0)
        (void)dprintf(STDOUT_FILENO, "%s\n", line);
    else if (strcmp(order, "lock") == 0)
        lock_file(line);
    else if (strcmp(order, "hold") == 0)
        hold_file(line);
    else if (strcmp(order, "export") == 0)
        set_variable(line);
    else if (strcmp(order, "run") == 0)
        start_child(line);
    else if (strcmp(order, "become") == 0)
        become_program(line);
    else
        _exit(atoi(line));
}

static void read_orders(void)
{
    static char buffer[65536];
    static size_t size;
    ssize_t more = read(harness, buffer + size, sizeof buffer - size);
    if (more <= 0)
        _exit(1);
    size += (size_t)more;
    for (char *end; (end = memchr(buffer, '\n', size)) != NULL;) {
        *end++ = '\0';
        obey(buffer);
        size -= (size_t)(end - buffer);
        memmove(buffer, end, size);
    }
}

static void report_signal(int signals)
{
    struct signalfd_siginfo signal;
    int status;
    if (read(signals, &signal, sizeof signal) != sizeof signal)
        return;
    if (signal.ssi_signo == SIGTERM || signal.ssi_signo == SIGINT)
        (void)dprintf(harness, "!term\n");
    else if (signal.ssi_signo == SIGCHLD && waitpid(-1, &status, WNOHANG) > 0)
        (void)dprintf(harness, "!ended %d\n", WIFEXITED(status) ? WEXITSTATUS(status) : 1);
}

int main(void)
{
    struct sockaddr_un address = {AF_UNIX, HARNESS_SOCKET};
    sigset_t caught;
    (void)sigemptyset(&caught);
    (void)sigaddset(&caught, SIGTERM);
    (void)sigaddset(&caught, SIGINT);
    (void)sigaddset(&caught, SIGCHLD);
    (void)sigprocmask(SIG_SETMASK, &caught, NULL);
    harness = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (connect(harness, (struct sockaddr *)&address, sizeof address) != 0) {
        perror(HARNESS_SOCKET);
        return 1;
    }
    struct pollfd files[] = {{.fd = harness, .events = POLLIN},
                             {.fd = signalfd(-1, &caught, SFD_CLOEXEC), .events = POLLIN}};
    while (poll(files, 2, -1) >= 0 || errno == EINTR) {
        if (files[1].revents)
            report_signal(files[1].fd);
        if (files[0].revents)
            read_orders();
    }
    return 1;
}
