#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* mkdtemp */
#endif

#include "node/genesis/scratch.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <fcntl.h>

#include "node/base/disk.h"
#include "node/base/thread.h"
#include "proto/base/shown.h"
#include "node/base/marked.h"

#define ORPHANED SIGUSR1 /* what a worker gets when the called process is gone */
#define ROUNDS 100       /* of programs that start others while they are killed */
#define STACK ((size_t)256 << 10)

/* --- cleaning --- */

/* What loses its parent becomes our child, so in the end there is none left. */
static void children_end(void)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/children", (int)getpid());
    for (int round = 0, count = 1; round < ROUNDS && count > 0; round++) {
        FILE *STREAMED file = fopen(path, "r");
        int pid;
        for (count = 0; file && fscanf(file, "%d", &pid) == 1; count++) {
            (void)kill(pid, SIGKILL);
            (void)waitpid(pid, NULL, 0);
        }
    }
}

static void clean(const char *folder)
{
    children_end();
    (void)!marked_remove(AT_FDCWD, folder, NULL, &(struct mark_owner){.data = folder}, NULL);
}

/* --- the worker --- */

/* Whoever has it ends this process: the work, whose programs are killed first, must not do so before all is clean. */
static pthread_mutex_t ending = PTHREAD_MUTEX_INITIALIZER;

static void *orphan_await(void *folder)
{
    sigset_t orphaned;
    int signal;
    sigemptyset(&orphaned);
    sigaddset(&orphaned, ORPHANED);
    (void)sigwait(&orphaned, &signal);
    (void)pthread_mutex_lock(&ending);
    clean(folder);
    _exit(EXIT_FAILURE);
}

static void worker_run(int (*work)(void *owner, const char *folder), void *owner, char *folder,
                       const sigset_t *before, pid_t parent)
{
    pthread_t thread;
    sigset_t mask = *before;
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
    sigaddset(&mask, ORPHANED);
    (void)sigprocmask(SIG_SETMASK, &mask, NULL);
    if (!thread_start(&thread, STACK, orphan_await, folder) ||
        prctl(PR_SET_PDEATHSIG, ORPHANED, 0, 0, 0) != 0)
        exit(EXIT_FAILURE);
    if (getppid() != parent)
        (void)kill(getpid(), ORPHANED);
    int status = work(owner, folder);
    (void)pthread_mutex_lock(&ending);
    exit(status);
}

/* --- the called process --- */

/* Waits for the worker, which a signal to us ends. Returns the signal, or 0 with its status. */
static int worker_await(pid_t worker, const sigset_t *held, int *status)
{
    int end = 0, stopped = 0;
    while (waitpid(worker, &end, WNOHANG) == 0) {
        int signal = sigwaitinfo(held, NULL);
        if (signal <= 0 || signal == SIGCHLD)
            continue;
        stopped = signal;
        (void)kill(worker, SIGKILL);
    }
    if (!stopped && WIFSIGNALED(end))
        stopped = WTERMSIG(end);
    *status = WEXITSTATUS(end);
    return stopped;
}

/* The signals that end us, but those that whoever called us has turned off, as nohup does. */
static sigset_t signals_hold(sigset_t *before)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
    struct sigaction now;
    sigset_t held;
    (void)signal(SIGCHLD, SIG_DFL);
    sigemptyset(&held);
    sigaddset(&held, SIGCHLD);
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        if (sigaction(signals[i], NULL, &now) == 0 && now.sa_handler != SIG_IGN)
            sigaddset(&held, signals[i]);
    (void)sigprocmask(SIG_BLOCK, &held, before);
    return held;
}

bool scratch_work(int (*work)(void *owner, const char *folder), void *owner, int *status,
                  struct fault *fault)
{
    const char *place = getenv("TMPDIR");
    char folder[SCRATCH_MAX];
    sigset_t before;
    snprintf(folder, sizeof folder, "%.200s/stagger-genesis-XXXXXX",
             place && *place ? place : "/tmp");
    if (!mkdtemp(folder))
        return fault_set(fault, "%s: %s; set TMPDIR to a folder for temporary files",
                         text_brief(folder).text, strerror(errno));
    int OPENED made = disk_folder(folder, fault);
    if (made < 0 || !marked_write(made, "scratch", folder, fault)) {
        (void)rmdir(folder);
        return fault_within(fault, text_brief(folder).text);
    }
    (void)fflush(NULL);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
    sigset_t held = signals_hold(&before);
    pid_t parent = getpid(), worker = fork();
    if (worker == 0)
        worker_run(work, owner, folder, &before, parent);
    if (worker < 0)
        (void)fault_set(fault, "no process can be started: %s", strerror(errno));
    int stopped = worker < 0 ? 0 : worker_await(worker, &held, status);
    clean(folder);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    if (stopped) {
        (void)signal(stopped, SIG_DFL);
        (void)raise(stopped);
    }
    return worker > 0;
}
