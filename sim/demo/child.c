/* The processes of a demo. None may outlive it: a child dies with us (PR_SET_PDEATHSIG), and what a child leaves behind
 * becomes ours (PR_SET_CHILD_SUBREAPER, set by demo.c), so that in the end there is nobody whom waitpid() does not see. */
#define _GNU_SOURCE /* prctl()'s friends: kill(), setsid() */

#include <czmq.h>
#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/base/process.h"
#include "sim/demo/internal.h"

#define AGENT_GRACE_MS 8000 /* an agent ends its node first */
#define GRACE_MS 5000
#define AGAIN_MS 50
#define SETTINGS_PREFIX "STAGGER_" /* variables that would change the agents' settings */

extern char **environ;

/* --- start --- */

void demo_environment_clean(void)
{
    char **kept = environ;
    for (char **entry = environ; *entry; entry++)
        if (strncmp(*entry, SETTINGS_PREFIX, strlen(SETTINGS_PREFIX)) != 0)
            *kept++ = *entry;
    *kept = NULL;
}

bool demo_child_start(struct demo_child *child, char *const *words, const char *log,
                      struct fault *fault)
{
    *child = (struct demo_child){0};
    (void)snprintf(child->log, sizeof child->log, "%s", log);
    child->pid = devnet_start(words, log, true, fault);
    child->runs = child->pid > 0;
    return child->runs;
}

/* --- ends --- */

static void child_note(struct demo_child *child, pid_t pid, int status)
{
    if (!child->runs || child->pid != pid)
        return;
    child->runs = false;
    child->status = status;
}

static void children_reap(struct demo *demo)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        child_note(&demo->devnet, pid, status);
        child_note(&demo->crash.status, pid, status);
        for (uint32_t i = 0; i < demo->count; i++) {
            child_note(&demo->nodes[i].agent, pid, status);
            child_note(&demo->nodes[i].key, pid, status);
            child_note(&demo->nodes[i].ask, pid, status);
        }
    }
}

void demo_wait(struct demo *demo, int64_t timeout_ms)
{
    struct signalfd_siginfo info;
    struct pollfd wait = {.fd = demo->signals, .events = POLLIN};
    (void)poll(&wait, 1, timeout_ms > 0 ? (int)timeout_ms : 0);
    while (read(demo->signals, &info, sizeof info) == (ssize_t)sizeof info)
        if (info.ssi_signo != SIGCHLD && demo->signal == 0)
            demo->signal = (int)info.ssi_signo;
    children_reap(demo);
}

static void child_signal(const struct demo_child *child, int signal)
{
    if (child->runs)
        (void)kill(child->pid, signal);
}

/* Everybody whose parent we are, also those that lost theirs. */
static void all_signal(int signal)
{
    DIR *folder = opendir("/proc");
    if (!folder)
        return;
    for (struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        char path[300];
        struct process_stat about;
        (void)snprintf(path, sizeof path, "/proc/%s/stat", entry->d_name);
        if (entry->d_name[0] >= '1' && entry->d_name[0] <= '9' && process_stat(path, &about) &&
            about.parent == getpid())
            (void)kill((pid_t)strtol(entry->d_name, NULL, 10), signal);
    }
    closedir(folder);
}

static bool agents_run(const struct demo *demo)
{
    bool any = false;
    for (uint32_t i = 0; i < demo->count; i++)
        any = any || demo->nodes[i].agent.runs || demo->nodes[i].ask.runs;
    return any;
}

static void agents_end(struct demo *demo)
{
    int64_t until = zclock_mono() + AGENT_GRACE_MS;
    for (uint32_t i = 0; i < demo->count; i++) {
        child_signal(&demo->nodes[i].ask, SIGTERM);
        child_signal(&demo->nodes[i].agent, SIGTERM);
    }
    while (agents_run(demo) && zclock_mono() < until)
        demo_wait(demo, until - zclock_mono());
}

/* Whether nobody is left. */
static bool wait_none(struct demo *demo, int64_t grace_ms)
{
    int64_t until = zclock_mono() + grace_ms;
    while (waitpid(-1, NULL, WNOHANG) >= 0 || errno != ECHILD) {
        if (zclock_mono() >= until)
            return false;
        demo_wait(demo, until - zclock_mono());
    }
    return true;
}

void demo_children_end(struct demo *demo)
{
    agents_end(demo);
    all_signal(SIGTERM);
    for (bool none = wait_none(demo, GRACE_MS); !none; none = wait_none(demo, AGAIN_MS))
        all_signal(SIGKILL);
}
