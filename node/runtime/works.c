#include "node/runtime/works.h"

#include <ctype.h>
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/lock.h"
#include "proto/base/process.h"

#define LOOK_MS 5000
#define SHARE 20 /* a node that merely waits uses less than this part of a processor */
#define PATH_ROOM 4096

/* Of all processes in the node's session: it may be a child of a script, or of cosmovisor. */
static uint64_t ticks_of(int pid)
{
    long session = pid > 0 ? getsid(pid) : -1;
    DIR *LISTED processes = session > 0 ? opendir("/proc") : NULL;
    char path[300];
    uint64_t all = 0;
    for (const char *name; (name = disk_next(processes)) != NULL;) {
        struct process_stat about;
        snprintf(path, sizeof path, "/proc/%s/stat", name);
        if (isdigit((unsigned char)*name) && process_stat(path, &about) && about.session == session)
            all += about.ticks;
    }
    return all;
}

static int64_t changed_ns(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0
               ? (int64_t)about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec
               : 0;
}

/* The latest change of what has this ending in a folder; 0: there is nothing. */
static int64_t latest_of(const char *folder, const char *ending, int64_t (*changed)(const char *))
{
    char path[PATH_ROOM];
    int64_t latest = 0, at;
    DIR *LISTED all = opendir(folder);
    for (const char *name; (name = disk_next(all)) != NULL;) {
        const char *end = strrchr(name, '.');
        if (!end || strcmp(end, ending) != 0 ||
            snprintf(path, sizeof path, "%s/%s", folder, name) >= (int)sizeof path)
            continue;
        at = changed(path);
        latest = at > latest ? at : latest;
    }
    return latest;
}

/* A database gets new files, and writes to its log. */
static int64_t database_changed(const char *path)
{
    int64_t folder = changed_ns(path), log = latest_of(path, ".log", changed_ns);
    return folder > log ? folder : log;
}

static int64_t databases_changed(const char *home)
{
    char data[PATH_ROOM];
    return home && snprintf(data, sizeof data, "%s/data", home) < (int)sizeof data
               ? latest_of(data, ".db", database_changed)
               : 0;
}

/* Finds the node by the lock of one of its databases, which /proc/locks shows to every user. Returns 0 if none is held. */
static int find_pid_by_lock(const char *home)
{
    char path[PATH_ROOM];
    struct stat about;
    int pid = 0;
    snprintf(path, sizeof path, "%s/data", home);
    DIR *LISTED all = opendir(path);
    for (const char *name; pid <= 0 && (name = disk_next(all)) != NULL;) {
        snprintf(path, sizeof path, "%s/LOCK", name);
        if (fstatat(dirfd(all), path, &about, 0) == 0)
            pid = lock_find_holder(&about, false);
    }
    return pid;
}

bool works_holds_databases(const char *home)
{
    return find_pid_by_lock(home) > 0;
}

/* Such a process might share its session with anything, so it counts alone. */
static uint64_t ticks_by_lock(const char *home)
{
    char path[64];
    struct process_stat about;
    snprintf(path, sizeof path, "/proc/%d/stat", home ? find_pid_by_lock(home) : 0);
    return process_stat(path, &about) ? about.ticks : 0;
}

bool works_look(struct works *works, int pid, const char *home)
{
    int64_t now_ms = zclock_mono(), passed_ms = now_ms - works->looked_ms;
    bool first = works->looked_ms == 0;
    if (!first && passed_ms < LOOK_MS)
        return works->works;
    uint64_t ticks = pid > 0 ? ticks_of(pid) : ticks_by_lock(home);
    int64_t written = databases_changed(home);
    int64_t used_ms = (int64_t)(ticks - works->ticks) * 1000 / sysconf(_SC_CLK_TCK);
    works->works =
        first || written != works->written || (ticks > works->ticks && used_ms * SHARE > passed_ms);
    works->looked_ms = now_ms;
    works->ticks = ticks;
    works->written = written;
    return works->works;
}
