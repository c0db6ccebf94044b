/* Syncs the files of other programs (durable.h). */
#include "node/base/durable.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/disk.h"

#define DEPTH_MAX 8

static int open_for_sync(const char *path)
{
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
}

/* Checks the result of a sync. Some file systems have none, and say so with EINVAL. */
static bool check_synced(int result, const char *path, struct fault *fault)
{
    return result == 0 || errno == EINVAL || errno == EROFS ||
           fault_set(fault, "%.250s cannot be made durable: %s", path, strerror(errno));
}

static bool sync_entry(const char *path, struct fault *fault)
{
    int OPENED fd = open_for_sync(path);
    return fd < 0 || check_synced(fsync(fd), path, fault);
}

/* Syncs the folders above a resolved path, since any of them might be new. */
static bool sync_folders_above(const char *real, struct fault *fault)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s", real);
    uint64_t mount = disk_mount_id(AT_FDCWD, real);
    for (char *slash; (slash = strrchr(path, '/')) != NULL;) {
        *slash = '\0';
        const char *folder = *path ? path : "/";
        if (disk_mount_id(AT_FDCWD, folder) != mount)
            break;
        if (!sync_entry(folder, fault))
            return false;
    }
    return true;
}

/* Syncs a file, the file to which a link points, or a folder with its entries. */
static bool sync_tree(const char *path, int depth, struct fault *fault)
{
    char inner[PATH_MAX];
    struct stat about;
    if (lstat(path, &about) != 0)
        return true;
    if (S_ISLNK(about.st_mode))
        return stat(path, &about) != 0 || !S_ISREG(about.st_mode) || !realpath(path, inner) ||
               (sync_entry(inner, fault) && sync_folders_above(inner, fault));
    if (!S_ISDIR(about.st_mode))
        return !S_ISREG(about.st_mode) || sync_entry(path, fault);
    DIR *LISTED list = depth < DEPTH_MAX ? opendir(path) : NULL;
    for (const char *name; (name = disk_next(list)) != NULL;)
        if (snprintf(inner, sizeof inner, "%s/%s", path, name) < (int)sizeof inner &&
            !sync_tree(inner, depth + 1, fault))
            return false;
    return sync_entry(path, fault);
}

bool durable_sync_path(const char *path, struct fault *fault)
{
    char real[PATH_MAX];
    return !realpath(path, real) || (sync_tree(real, 0, fault) && sync_folders_above(real, fault));
}

bool durable_sync_disk(const char *path, struct fault *fault)
{
    int OPENED fd = open_for_sync(path);
    return fd < 0 || check_synced(syncfs(fd), path, fault);
}

/* --- next to the loop --- */

struct home_sync {
    uint64_t ticket;
    bool is_whole;
    char path[PATH_MAX];
};

uint64_t durable_take_ticket(void)
{
    static uint64_t count;
    return ++count;
}

static void sync_home(const void *question, void *fault)
{
    const struct home_sync *sync = question;
    if (!sync->is_whole)
        (void)!durable_sync_path(sync->path, fault);
    else if (durable_sync_disk(sync->path, fault))
        (void)!durable_sync_disk("/usr/local/bin", fault);
}

bool durable_sync_home(const char *home, bool is_whole, uint64_t ticket, struct fault *fault)
{
    struct home_sync sync;
    memset(&sync, 0, sizeof sync);
    sync.ticket = ticket;
    sync.is_whole = is_whole;
    snprintf(sync.path, sizeof sync.path, "%s%s", home, is_whole ? "" : "/config");
    return aside_ask((struct aside_job){sync_home, &sync, sizeof sync, fault, sizeof *fault, true})
        .is_known;
}
