/* Starting one process of a devnet, and what it said when it ended. */
#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/base/utc.h"
#include "sim/devnet/internal.h"

#define TAIL_MAX 2048
#define SAID_MAX 4352

int devnet_log_open(const char *path, struct fault *fault)
{
    int log = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (log < 0)
        (void)fault_set(fault, "%s: %s; a file that can be written expected", path,
                        strerror(errno));
    return log;
}

void devnet_say(const char *who, const char *format, va_list arguments)
{
    char line[SAID_MAX], time[UTC_TEXT_MAX];
    (void)vsnprintf(line, sizeof line, format, arguments);
    fprintf(stderr, "%s %s: %s\n", utc_text(zclock_time(), time), who, line);
}

int devnet_signals(const int *signals)
{
    sigset_t set;
    sigemptyset(&set);
    for (; *signals; signals++)
        sigaddset(&set, *signals);
    (void)signal(SIGPIPE, SIG_IGN); /* who reads our words may go */
    (void)sigprocmask(SIG_BLOCK, &set, NULL);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

bool devnet_self(char path[DEVNET_PATH_MAX], struct fault *fault)
{
    ssize_t size = readlink("/proc/self/exe", path, DEVNET_PATH_MAX - 1);
    path[size > 0 ? size : 0] = '\0';
    return size > 0 || fault_set(fault, "/proc/self/exe: %s; mount /proc", strerror(errno));
}

/* Behind fork(): calls nothing that may not be called there, and does not return. */
static void become(char *const *words, int log, pid_t parent)
{
    sigset_t none;
    sigemptyset(&none);
    int nothing = open("/dev/null", O_RDONLY);
    bool good = setsid() > 0 && nothing >= 0 && dup2(nothing, STDIN_FILENO) >= 0 &&
                dup2(log, STDOUT_FILENO) >= 0 && dup2(log, STDERR_FILENO) >= 0 &&
                signal(SIGPIPE, SIG_DFL) != SIG_ERR && sigprocmask(SIG_SETMASK, &none, NULL) == 0;
    if (parent > 0)
        good = good && prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() == parent;
    if (good)
        (void)execv("/proc/self/exe", words);
    _exit(127);
}

pid_t devnet_start(char *const *words, const char *log_path, bool dies_with_us, struct fault *fault)
{
    pid_t parent = dies_with_us ? getpid() : 0;
    int log = devnet_log_open(log_path, fault);
    if (log < 0)
        return 0;
    fflush(NULL);
    pid_t pid = fork();
    if (pid == 0)
        become(words, log, parent);
    int reason = errno;
    close(log);
    if (pid > 0)
        return pid;
    (void)fault_set(fault, "`stagger %s` cannot be started: %s; free memory or processes", words[1],
                    strerror(reason));
    return 0;
}

pid_t devnet_spawn(const struct devnet_dir *dir, uint32_t process, struct fault *fault)
{
    char number[16], log[DEVNET_PATH_MAX];
    char *node_words[] = {"stagger", "devnet", "node", "run", number, "--dir", dir->path, NULL};
    char *chain_words[] = {"stagger", "devnet", "chain", "run", "--dir", dir->path, NULL};
    (void)snprintf(number, sizeof number, "%u", process);
    return devnet_start(process == DEVNET_CHAIN ? chain_words : node_words,
                        devnet_process_file(dir, process, "log", log), false, fault);
}

/* Returns the last line of the text. If that is the end of a stack, it returns the line of its panic. */
static const char *find_last_words(const char *text)
{
    const char *last = strrchr(text, '\n');
    const char *words = last ? last + 1 : text;
    if (*words != '\t')
        return words;
    for (const char *panic = text; (panic = strstr(panic, "panic: ")) != nullptr; panic++)
        if (panic == text || panic[-1] == '\n')
            words = panic;
    return words;
}

void devnet_log_tail(const char *path, char line[DEVNET_LINE_MAX])
{
    char text[TAIL_MAX + 1];
    struct stat state;
    ssize_t size = 0;
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor >= 0 && fstat(descriptor, &state) == 0)
        size = pread(descriptor, text, TAIL_MAX,
                     state.st_size > TAIL_MAX ? state.st_size - TAIL_MAX : 0);
    if (descriptor >= 0)
        close(descriptor);
    while (size > 0 && (text[size - 1] == '\n' || text[size - 1] == ' '))
        size--;
    text[size > 0 ? size : 0] = '\0';
    const char *told = find_last_words(text);
    (void)snprintf(line, DEVNET_LINE_MAX, "%.*s", (int)strcspn(told, "\n"), told);
}

void devnet_ended_text(const char *name, const char *log, int status, struct fault *fault)
{
    char line[DEVNET_LINE_MAX];
    bool killed = WIFSIGNALED(status);
    devnet_log_tail(log, line);
    (void)fault_set(fault, "%s %s %d%s%s", name,
                    killed ? "was killed by signal" : "has exited with status",
                    killed ? WTERMSIG(status) : WEXITSTATUS(status), line[0] ? ": " : "", line);
}
