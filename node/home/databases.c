/* Finds the node's databases, and who has locked them (databases.h). */
#include "node/home/databases.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/lock.h"
#include "node/home/places.h"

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
    int (*examine)(const char *path, const struct lock_summary *summary);
    const struct lock_summary *summary;
};

static int probe_database(const char *database, const struct lock_probe *probe)
{
    static const char *const endings[] = {"/LOCK", "/.", ""};
    char path[PLACE_MAX + 8];
    int found = 0;
    for (size_t i = 0; found <= 0 && i < sizeof endings / sizeof *endings; i++) {
        snprintf(path, sizeof path, "%s%s", database, endings[i]);
        found = probe->examine(path, probe->summary);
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
    if (snprintf(path, sizeof path, "%s/%s", folder, name) >= (int)sizeof path ||
        !disk_allows(path, F_OK))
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

static int try_lock(const char *path, const struct lock_summary *summary)
{
    (void)summary; /* it lacks the locks of other containers */
    int OPENED fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
    return fd >= 0 && lock_is_held(fd);
}

static int look_up_holder(const char *path, const struct lock_summary *summary)
{
    struct stat about;
    bool may_be_locked = stat(path, &about) == 0 && lock_summary_may_have(summary, &about);
    return may_be_locked ? lock_find_holder(&about, false) : 0;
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
    return probe_home(home, &(struct lock_probe){try_lock, NULL}) > 0;
}

int databases_find_holder(const char *home)
{
    struct lock_summary summary;
    lock_read_summary(&summary);
    return probe_home(home, &(struct lock_probe){look_up_holder, &summary});
}
