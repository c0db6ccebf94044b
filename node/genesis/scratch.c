/* Forks a worker with a temporary folder, and cleans up after it however it ends. */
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
#include "node/base/scratch_path.h"
#include "node/base/thread.h"
#include "node/genesis/program_image.h"
#include "proto/base/shown.h"
#include "node/base/marked.h"

#define ORPHANED SIGUSR1 /* sent to the worker when its parent has exited */
#define ROUNDS 100       /* of killing, as children can start others in the meantime */
#define STACK ((size_t)256 << 10)

/* --- cleaning up --- */

/* Kills and reaps all descendants. This process is a subreaper, so orphans become its children and
 * die in the next round. */
static void kill_all_children(void)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/children", (int)getpid());
    for (int round = 0, count = 1; round < ROUNDS && count > 0; round++) {
        FILE *STREAMED file = fopen(path, "r");
        int pid;
        for (count = 0; file && fscanf(file, "%d", &pid) == 1; count++) {
            if (getpgid(pid) == pid) /* its group ends at once, however fast it starts others */
                (void)kill(-pid, SIGKILL);
            (void)kill(pid, SIGKILL);
            (void)waitpid(pid, NULL, 0);
        }
    }
}

/* Kills all descendants, and removes their container and the scratch folder. */
static void clean_up_scratch(const char *folder)
{
    kill_all_children();
    program_image_remove_container();
    (void)!marked_remove(AT_FDCWD, folder, NULL, &(struct mark_owner){.data = folder}, NULL);
}

/* --- the worker --- */

/* The thread that holds this lock exits the process. The cleanup kills the work's programs first,
 * and the work must not then exit before the cleanup is complete. */
static pthread_mutex_t exit_lock = PTHREAD_MUTEX_INITIALIZER;

/* Runs as a thread of the worker: waits until the parent has died, then cleans up and exits the
 * process. */
static void *clean_up_when_orphaned(void *folder)
{
    sigset_t orphaned;
    int signal;
    sigemptyset(&orphaned);
    sigaddset(&orphaned, ORPHANED);
    (void)sigwait(&orphaned, &signal);
    (void)pthread_mutex_lock(&exit_lock);
    clean_up_scratch(folder);
    _exit(EXIT_FAILURE);
}

/* Runs `work` in the forked child and exits with its result, while a thread watches for the death
 * of `parent`. `before` is the signal mask to restore. */
static void run_worker(int (*work)(void *owner, const char *folder), void *owner, char *folder,
                       const sigset_t *before, pid_t parent)
{
    pthread_t thread;
    sigset_t mask = *before;
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
    sigaddset(&mask, ORPHANED);
    (void)sigprocmask(SIG_SETMASK, &mask, NULL);
    if (!thread_start(&thread, STACK, clean_up_when_orphaned, folder) ||
        prctl(PR_SET_PDEATHSIG, ORPHANED, 0, 0, 0) != 0)
        exit(EXIT_FAILURE);
    if (getppid() != parent)
        (void)kill(getpid(), ORPHANED);
    int status = work(owner, folder);
    (void)pthread_mutex_lock(&exit_lock);
    exit(status);
}

/* --- the parent process --- */

/* Waits for the worker to exit, and kills it if one of the `held` signals arrives. Returns the
 * signal that ended it, or 0 with its exit status in *status. */
static int wait_for_worker(pid_t worker, const sigset_t *held, int *status)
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

/* Blocks SIGCHLD and the termination signals, except those that are ignored, as under nohup.
 * Returns the blocked set, and stores the previous mask in `before`. */
static sigset_t block_stop_signals(sigset_t *before)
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

bool scratch_run_worker(int (*work)(void *owner, const char *folder), void *owner, int *status,
                        struct fault *fault)
{
    const char *place = getenv("TMPDIR");
    char folder[SCRATCH_MAX];
    sigset_t before;
    snprintf(folder, sizeof folder, "%.200s" SCRATCH_PREFIX "XXXXXX",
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
    sigset_t held = block_stop_signals(&before);
    pid_t parent = getpid(), worker = fork();
    if (worker == 0)
        run_worker(work, owner, folder, &before, parent);
    if (worker < 0)
        (void)fault_set(fault, "no process can be started: %s", strerror(errno));
    int stopped = worker < 0 ? 0 : wait_for_worker(worker, &held, status);
    clean_up_scratch(folder);
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    if (stopped) {
        (void)signal(stopped, SIG_DFL);
        (void)raise(stopped);
    }
    return worker > 0;
}
