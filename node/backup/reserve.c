#include "node/backup/reserve.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/backup/folder.h"
#include "node/home/places.h"
#include "node/backup/tree.h"

#define RESERVE ".stagger-reserve"
#define LEAST_BYTES ((off_t)256 << 10)
#define ENTRY_BYTES 96 /* for two steps in the record and a name in a folder, with room to grow */
#define DISKS_MAX 16

struct reserving {
    off_t bytes;
    dev_t disks[DISKS_MAX]; /* that have theirs */
    size_t disk_count;
};

/* Adds ENTRY_BYTES for each entry of the folder to the size that the reserve files will have. */
static bool add_room_for_entries(void *owner, const char *folder)
{
    struct reserving *reserving = owner;
    DIR *LISTED list = opendir(folder);
    while (disk_next(list))
        reserving->bytes += ENTRY_BYTES;
    return true;
}

/* Records the disk that holds this folder. Returns true if it was not recorded before. */
static bool record_disk_if_new(struct reserving *reserving, const char *folder)
{
    struct stat about;
    if (stat(folder, &about) != 0 || reserving->disk_count == DISKS_MAX)
        return false;
    for (size_t i = 0; i < reserving->disk_count; i++)
        if (reserving->disks[i] == about.st_dev)
            return false;
    reserving->disks[reserving->disk_count++] = about.st_dev;
    return true;
}

/* Allocates a file of `bytes` in an open folder, which a restore deletes to get free space. Does
 * nothing if the disk is nearly full: its last bytes are for the node. */
static void fill_reserve(int folder, off_t bytes)
{
    struct statvfs disk;
    if (fstatvfs(folder, &disk) != 0 ||
        (uint64_t)disk.f_bavail * disk.f_frsize < 2 * (uint64_t)bytes)
        return;
    int OPENED file =
        openat(folder, RESERVE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    struct stat about;
    if (file < 0 || fstat(file, &about) != 0 || about.st_nlink != 1 || about.st_size >= bytes)
        return;
    if (!file_give(file, folder) || posix_fallocate(file, 0, bytes) != 0)
        (void)unlinkat(folder, RESERVE, 0);
}

/* Creates the reserve file in FOLDER/.stagger-backups, unless this run has handled the folder's
 * disk already. Always returns true. */
static bool reserve_in_store(void *owner, const char *folder)
{
    struct reserving *reserving = owner;
    int OPENED above = record_disk_if_new(reserving, folder) ? disk_folder(folder, NULL) : -1;
    int OPENED store = above < 0 ? -1 : tree_open_store(above, NULL);
    fill_reserve(store, reserving->bytes);
    return true;
}

/* The home gets its reserve last, since backup_has_reserve() takes that one for all. */
void backup_reserve_room(const struct backup *backup)
{
    struct reserving reserving = {.bytes = LEAST_BYTES};
    char above[COSMOVISOR_PATH_MAX];
    backup_find_above(backup, above);
    (void)backup_visit_places(backup, add_room_for_entries, &reserving);
    (void)record_disk_if_new(&reserving, backup->tree.home);
    if (backup->apart) {
        (void)reserve_in_store(&reserving, backup->data);
    } else if (record_disk_if_new(&reserving, above)) {
        int OPENED folder = disk_folder(above, NULL);
        fill_reserve(folder, reserving.bytes);
    }
    (void)backup_visit_places(backup, reserve_in_store, &reserving);
    int OPENED home = disk_folder(backup->tree.home, NULL);
    fill_reserve(home, reserving.bytes);
}

bool backup_has_reserve(const struct backup *backup)
{
    struct stat about;
    int OPENED home = disk_folder(backup->tree.home, NULL);
    return fstatat(home, RESERVE, &about, 0) == 0 && about.st_size >= LEAST_BYTES;
}

static void remove_reserve(const char *folder, const char *path)
{
    int OPENED opened = disk_folder(folder, NULL);
    if (faccessat(opened, path, F_OK, 0) == 0)
        (void)unlinkat(opened, path, 0);
}

void backup_release_room_in(const char *folder)
{
    remove_reserve(folder, TREE_STORE "/" RESERVE);
}

/* Releases the reserve of a place, for backup_visit_places(). Always returns true. */
static bool release_in_store(void *owner, const char *folder)
{
    (void)owner;
    backup_release_room_in(folder);
    return true;
}

void backup_release_room(const struct backup *backup)
{
    char above[COSMOVISOR_PATH_MAX];
    backup_find_above(backup, above);
    remove_reserve(backup->tree.home, RESERVE);
    remove_reserve(above, RESERVE);
    (void)backup_visit_places(backup, release_in_store, NULL);
}
