/* Compares a running node's data with those that it had (data_watch.h). */
#include "node/home/data_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "node/base/disk.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "proto/base/shown.h"

#define SEARCH_S 5 /* between two searches, each of which reads all locks of the host */
#define UNREADABLE UINT64_MAX

static const struct {
    bool is_in_db_dir;
    const char *name;
} paths[DATA_WATCH_PATHS] = {{false, "."},
                             {false, "application.db"},
                             {false, "application.db/LOCK"},
                             {true, "blockstore.db"},
                             {true, "blockstore.db/LOCK"},
                             {true, "state.db"},
                             {true, "state.db/LOCK"}};

/* Returns a number that only this file or folder has; 0 if it is missing. The time of its creation
 * counts, since a new folder often gets the inode of the one that was just removed. */
static uint64_t read_mark(const struct data_watch *watch, const char *home, size_t index)
{
    char path[PATH_MAX];
    struct statx about;
    if (paths[index].is_in_db_dir && *watch->databases)
        text_fit(path, sizeof path, "%s/%s", watch->databases, paths[index].name);
    else
        text_fit(path, sizeof path, "%s/data/%s", home, paths[index].name);
    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &about) != 0)
        return errno == ENOENT || errno == ENOTDIR ? 0 : UNREADABLE;
    uint64_t born = (uint64_t)about.stx_btime.tv_sec << 30 | about.stx_btime.tv_nsec;
    return about.stx_ino + (about.stx_mask & STATX_BTIME ? born : 0);
}

static bool has_changed_mark(const struct data_watch *watch, const char *home)
{
    for (size_t i = 0; i < DATA_WATCH_PATHS; i++) {
        if (watch->marks[i] == 0 || watch->marks[i] == UNREADABLE)
            continue;
        uint64_t mark = read_mark(watch, home, i);
        if (mark != UNREADABLE && mark != watch->marks[i])
            return true;
    }
    return false;
}

/* Returns whether the process has the lock of a database open that no longer exists. */
static bool holds_deleted_lock(int pid)
{
    char path[PATH_MAX];
    DIR *LISTED list = opendir(text_fit(path, sizeof path, "/proc/%d/fd", pid));
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (disk_link(dirfd(list), name, path, sizeof path) &&
            (strstr(path, "/blockstore.db/LOCK (deleted)") ||
             strstr(path, "/application.db/LOCK (deleted)")))
            return true;
    return false;
}

static void begin_watch(struct data_watch *watch, const char *home, int first_pid)
{
    const int holder = databases_look_for_holder(home), pid = holder > 0 ? holder : first_pid;
    if (holder == DATABASES_HOLDER_NOT_KNOWN) { /* a later poll begins it */
        *watch = (struct data_watch){.have_vanished = false};
        return;
    }
    *watch = (struct data_watch){.is_lock_holder = holder > 0, .searched_s = time(NULL)};
    if (pid <= 0 || !identity_of(pid, &watch->process)) {
        watch->process.pid = 0;
        return;
    }
    watch->was_seen_late = holds_deleted_lock(pid);
    if (!place_find_db_dir(home, watch->databases))
        *watch->databases = '\0';
    for (size_t i = 0; i < DATA_WATCH_PATHS; i++)
        watch->marks[i] = read_mark(watch, home, i);
}

static bool does_process_run(const struct identity *process)
{
    int OPENED handle = process->pid > 0 ? identity_open(process) : -1;
    return handle >= 0;
}

/* Returns whether nothing suggests a change. That spares the costly proof that the pid is still
 * the same process. */
static bool is_all_as_before(const struct data_watch *watch, const char *home, bool answers)
{
    return answers && watch->process.pid > 0 && !watch->was_seen_late && !watch->have_vanished &&
           (kill(watch->process.pid, 0) == 0 || errno == EPERM) && !has_changed_mark(watch, home);
}

void data_watch_poll(struct data_watch *watch, const char *home, int first_pid, bool answers)
{
    if (is_all_as_before(watch, home, answers))
        return;
    /* A supervisor outlives its node, and can give the next one new data. */
    bool is_known_node = watch->is_lock_holder || watch->was_seen_late;
    if (watch->process.pid > 0 &&
        (!does_process_run(&watch->process) || (!is_known_node && !answers)))
        *watch = (struct data_watch){.have_vanished = false};
    if (watch->process.pid == 0 && answers && time(NULL) / SEARCH_S != watch->searched_s / SEARCH_S)
        begin_watch(watch, home, first_pid);
    watch->have_vanished =
        watch->process.pid > 0 && (watch->was_seen_late || has_changed_mark(watch, home));
    if (watch->have_vanished && !watch->is_lock_holder && !watch->was_seen_late &&
        databases_look_for_holder(home) != 0)
        begin_watch(watch, home, first_pid);
}
