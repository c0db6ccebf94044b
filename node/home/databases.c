/* Finds the node's databases, and who has locked them (databases.h). */
#include "node/home/databases.h"

#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/lock.h"
#include "node/base/recent.h"
#include "node/home/places.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define RECENT_MS 1500   /* a caller that asks again gets a late list within this time */
#define SAME_LOOK_MS 250 /* no node gets from its locks to a signature in this time */

/* Patterns for the node's databases, below HOME/data or db_dir. */
static const char *const databases[] = {
    "application.db",  "blockstore.db",  "state.db",
    "tx_index.db",     "evidence.db",    "blockstore", /* Badger's have no ending */
    "tendermint/*.db", "state_commit/*", "state_store/*/*",
};

/* Every node holds its blocks, however it arranges the rest. This is not for db_dir, which can have
 * other nodes' folders in it. */
static const char nested_blocks[] = "*/blockstore.db";

struct lock_probe {
    /* Examines a file or folder that a database might lock. Returns a positive number to end the
     * search. */
    int (*examine)(const char *path, void *context);
    void *context;
};

static int probe_database(const char *database, const struct lock_probe *probe)
{
    static const char *const endings[] = {"/LOCK", "/.", ""};
    char path[PLACE_MAX + 8];
    int found = 0;
    for (size_t i = 0; found <= 0 && i < sizeof endings / sizeof *endings; i++) {
        snprintf(path, sizeof path, "%s%s", database, endings[i]);
        found = probe->examine(path, probe->context);
    }
    return found;
}

static int probe_matches(const char *folder, const char *pattern, const struct lock_probe *probe);

/* Probes an entry of `folder`: as a database, or for the `rest` of a pattern if that is not
 * NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): it is as deep as a pattern has parts. */
static int probe_entry(const char *folder, const char *name, const char *rest,
                       const struct lock_probe *probe)
{
    char path[PLACE_MAX];
    struct stat unused;
    if (snprintf(path, sizeof path, "%s/%s", folder, name) >= (int)sizeof path ||
        stat(path, &unused) != 0)
        return 0;
    return rest ? probe_matches(path, rest + 1, probe) : probe_database(path, probe);
}

/* Probes the databases below `folder` that match the pattern, and returns the first positive
 * answer. Hidden entries never match. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static int probe_matches(const char *folder, const char *pattern, const struct lock_probe *probe)
{
    char first[NAME_MAX];
    const char *rest = strchr(pattern, '/');
    int found = 0;
    snprintf(first, sizeof first, "%.*s", (int)strcspn(pattern, "/"), pattern);
    if (!strchr(first, '*'))
        return probe_entry(folder, first, rest, probe);
    DIR *LISTED list = opendir(folder);
    for (const char *name; found <= 0 && (name = disk_next(list)) != NULL;)
        if (fnmatch(first, name, FNM_PERIOD) == 0)
            found = probe_entry(folder, name, rest, probe);
    return found;
}

static int probe_folder(const char *folder, const struct lock_probe *probe)
{
    int found = 0;
    for (size_t i = 0; found <= 0 && i < sizeof databases / sizeof *databases; i++)
        found = probe_matches(folder, databases[i], probe);
    return found;
}

/* Probes all of the node's databases. Returns the first positive answer, or 0. */
static int probe_home(const char *home, const struct lock_probe *probe)
{
    char folder[PLACE_MAX];
    snprintf(folder, sizeof folder, "%s/data", home);
    int found = probe_folder(folder, probe);
    if (found <= 0)
        found = probe_matches(folder, nested_blocks, probe);
    if (found <= 0 && place_find_db_dir(home, folder))
        found = probe_folder(folder, probe);
    return found > 0 ? found : 0;
}

/* Sets the bool at `is_any_closed` if a file is there and cannot be tried. */
static int try_lock(const char *path, void *is_any_closed)
{
    int OPENED fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0 && errno != ENOENT && errno != ENOTDIR)
        *(bool *)is_any_closed = true;
    return fd >= 0 && lock_is_held(fd);
}

bool databases_is_of_node(const char *name)
{
    for (size_t i = 0; i < sizeof databases / sizeof *databases; i++)
        if (strcmp(databases[i], name) == 0)
            return true;
    return false;
}

bool databases_are_locked(const char *home)
{
    bool unused;
    return probe_home(home, &(struct lock_probe){try_lock, &unused}) > 0;
}

/* Returns whether this user can open the lock file of one of the node's databases in `folder`. */
static bool has_readable_lock(const char *folder)
{
    static const char *const names[] = {"application.db", "blockstore.db", "state.db"};
    char path[PLACE_MAX + sizeof "/application.db/LOCK"];
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (disk_allows(text_fit(path, sizeof path, "%s/%s/LOCK", folder, names[i]), R_OK))
            return true;
    return false;
}

bool databases_can_see_locks(const char *home)
{
    char folder[PLACE_MAX];
    return has_readable_lock(text_fit(folder, sizeof folder, "%s/data", home)) ||
           (place_find_db_dir(home, folder) && has_readable_lock(folder));
}

/* --- the holder --- */

/* A process with the file that it has locked. */
struct database_holder {
    struct identity process; /* pid 0: none */
    int descriptor;          /* by which it has the lock; -1: that cannot be seen */
    struct stat file;
    char path[PATH_MAX];
};

struct holder_search {
    bool has_summary;
    struct lock_summary summary;
    struct database_holder *found;
};

/* What this thread has last learnt. Each thread of the agent has room for it, so it is small. */
static _Thread_local struct {
    uint64_t home; /* the hash of its path */
    struct database_holder holder;
    int64_t unnamed_ms; /* since when the databases might be locked, by no one known; 0: not so */
    int64_t free_ms;    /* when the latest look began, if it has found them free; 0: not so */
} known;

static int look_up_holder(const char *path, void *context)
{
    struct holder_search *search = context;
    struct database_holder *found = search->found;
    if (stat(path, &found->file) != 0)
        return 0;
    if (!search->has_summary)
        lock_read_summary(&search->summary);
    search->has_summary = true;
    int pid = lock_summary_may_have(&search->summary, &found->file)
                  ? lock_find_holder(&found->file, false)
                  : 0;
    if (pid <= 0)
        return 0;
    (void)identity_of(pid, &found->process);
    found->process.pid = pid;
    found->descriptor = lock_find_descriptor(pid, &found->file);
    snprintf(found->path, sizeof found->path, "%s", path);
    return pid;
}

static void search_holder(const void *home, void *answer)
{
    struct holder_search search = {.found = answer};
    (void)probe_home(home, &(struct lock_probe){look_up_holder, &search});
}

/* Returns whether a holder that was found earlier still has its lock. If its descriptors cannot be
 * seen, it returns whether the process still runs. */
static bool does_still_hold(const struct database_holder *holder)
{
    struct stat now;
    if (holder->process.pid <= 0 || stat(holder->path, &now) != 0 ||
        now.st_dev != holder->file.st_dev || now.st_ino != holder->file.st_ino)
        return false;
    if (holder->descriptor >= 0)
        return lock_is_on_descriptor(holder->process.pid, holder->descriptor, &now);
    int OPENED process = identity_open(&holder->process);
    return process >= 0;
}

/* Returns the holder's pid, or 0 together with the age of that answer. A running node is found
 * again by its descriptor, so that /proc/locks is read only once for each start. */
static int recall_or_search_holder(const char *home, struct aside_reply *reply)
{
    struct database_holder *holder = &known.holder;
    if (known.home != text_hash(home)) {
        memset(&known, 0, sizeof known);
        known.home = text_hash(home);
    }
    if (holder->descriptor < 0 || !does_still_hold(holder)) {
        *reply = aside_ask((struct aside_job){search_holder, home, strlen(home) + 1, holder,
                                              sizeof *holder, false});
        if (holder->process.pid <= 0 || (!reply->is_fresh && !does_still_hold(holder)))
            return 0;
    }
    known.unnamed_ms = known.free_ms = 0;
    return holder->process.pid;
}

int databases_find_holder(const char *home)
{
    struct aside_reply unused;
    return home ? recall_or_search_holder(home, &unused) : 0;
}

int databases_look_for_holder(const char *home)
{
    struct aside_reply reply = {.is_known = false};
    bool is_any_closed = false;
    if (!home)
        return 0;
    const int64_t began_ms = zclock_mono();
    known.free_ms = 0;
    int pid = recall_or_search_holder(home, &reply);
    if (pid > 0)
        return pid;
    if (reply.is_fresh ||
        (probe_home(home, &(struct lock_probe){try_lock, &is_any_closed}) == 0 && !is_any_closed)) {
        known.unnamed_ms = 0;
        known.free_ms = began_ms;
        return 0;
    }
    /* The list never shows some holders, such as those of other containers. So one that was begun
     * after this doubt, and has just ended, settles it as a fresh one would. */
    if (known.unnamed_ms == 0)
        known.unnamed_ms = zclock_mono();
    bool is_settled = reply.is_known && known.holder.process.pid == 0 &&
                      reply.began_ms >= known.unnamed_ms &&
                      zclock_mono() - reply.ended_ms < RECENT_MS;
    return is_settled ? 0 : DATABASES_HOLDER_NOT_KNOWN;
}

int databases_recall_holder(const char *home)
{
    bool is_free = home && aside_is_in_loop() && known.home == text_hash(home) &&
                   is_recent(known.free_ms, SAME_LOOK_MS);
    return is_free ? 0 : databases_look_for_holder(home);
}
