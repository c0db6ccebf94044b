#include "node/runtime/node_progress.h"

#include <ctype.h>
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "proto/base/process.h"

#define LOOK_MS 5000
#define SHARE 20 /* a node that merely waits uses less than this part of a processor */
#define PATH_ROOM 4096

/* Returns the CPU ticks of all processes in the session of `pid`, since the node can be a child of
 * a script or of cosmovisor. */
static uint64_t sum_session_ticks(int pid)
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

/* Returns the latest time that changed() gives for the folder's entries with this extension; 0 if
 * there are none. */
static int64_t find_latest_change(const char *folder, const char *ending,
                                  int64_t (*changed)(const char *))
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

/* Returns when a database last got a new file or wrote to its log, in nanoseconds. */
static int64_t find_database_mtime(const char *path)
{
    int64_t folder = disk_read_mtime_ns(path),
            log = find_latest_change(path, ".log", disk_read_mtime_ns);
    return folder > log ? folder : log;
}

int64_t node_progress_find_last_write_ns(const char *home)
{
    char path[PLACE_MAX];
    if (!home)
        return 0;
    snprintf(path, sizeof path, "%s/data", home);
    int64_t in_data = find_latest_change(path, ".db", find_database_mtime);
    if (!place_find_db_dir(home, path))
        return in_data;
    int64_t in_db_dir = find_latest_change(path, ".db", find_database_mtime);
    return in_data > in_db_dir ? in_data : in_db_dir;
}

int node_progress_find_lock_holder(const char *home)
{
    return databases_find_holder(home);
}

/* What is not known yet counts as locked. */
bool node_progress_has_locked_databases(const char *home)
{
    return databases_look_for_holder(home) != 0;
}

/* Which node is sampled. */
struct node_place {
    int pid;
    char home[PLACE_MAX]; /* "": not known */
};

/* Returns the CPU ticks of the process that has locked the databases. It counts alone, since it
 * might share its session with anything. */
static uint64_t read_lock_holder_ticks(const char *home)
{
    char path[64];
    struct process_stat about;
    snprintf(path, sizeof path, "/proc/%d/stat", home ? node_progress_find_lock_holder(home) : 0);
    return process_stat(path, &about) ? about.ticks : 0;
}

/* Reads all of /proc, and lists each database, so it runs next to the loop. */
static void take_sample(const void *question, void *answer)
{
    const struct node_place *node = question;
    struct node_progress *sample = answer;
    const char *home = *node->home ? node->home : NULL;
    sample->ticks = node->pid > 0 ? sum_session_ticks(node->pid) : read_lock_holder_ticks(home);
    sample->written_ns = node_progress_find_last_write_ns(home);
    sample->sampled_ms = zclock_mono();
}

bool node_progress_is_active(struct node_progress *progress, int pid, const char *home)
{
    struct node_place node = {.pid = pid};
    struct node_progress sample = {.sampled_ms = 0};
    bool first = progress->sampled_ms == 0;
    if (!first && zclock_mono() - progress->sampled_ms < LOOK_MS)
        return progress->is_active;
    snprintf(node.home, sizeof node.home, "%s", home ? home : "");
    const struct aside_reply reply = aside_ask(
        (struct aside_job){take_sample, &node, sizeof node, &sample, sizeof sample, false});
    int64_t passed_ms = sample.sampled_ms - progress->sampled_ms;
    if (!reply.is_known || (!first && passed_ms < LOOK_MS)) /* a late sample shows no standstill */
        return first || progress->is_active;
    int64_t used_ms = (int64_t)(sample.ticks - progress->ticks) * 1000 / sysconf(_SC_CLK_TCK);
    sample.is_active = first || sample.written_ns != progress->written_ns ||
                       (sample.ticks > progress->ticks && used_ms * SHARE > passed_ms);
    *progress = sample;
    return progress->is_active;
}
