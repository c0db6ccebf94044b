/* Removes old backups and replaced data (invariant `nothing-lost`). Only folders with this node's
 * mark are ever considered. */
#include "node/backup/backup.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/marked.h"
#include "node/backup/facts.h"
#include "node/backup/folder.h"
#include "node/home/places.h"
#include "node/backup/swap.h"
#include "node/backup/tree.h"
#include "node/backup/version_copy.h"

#define FULL_PART 200 /* a disk with less than this part of it free is full */

/* The copies in one folder, oldest first. */
struct copies {
    const struct backup *backup;
    const char *path;
    int folder;
    char (*names)[BACKUP_NAME_MAX];
    size_t count;
    /* These are backups among them, or NULL. The node worked before the good one, and was not known
     * to be stuck before the usable one. */
    const char *latest, *latest_usable, *latest_good;
};

bool backup_is_full(const char *folder)
{
    struct statvfs about;
    return statvfs(folder, &about) == 0 && about.f_bavail * FULL_PART < about.f_blocks;
}

/* Records `name` as the latest backup; also as the latest usable one unless the node was stuck when
 * it was made, and as the latest good one if the node was signing or in sync. */
static void update_latest_backups(struct copies *copies, const char *name)
{
    char path[PATH_MAX + BACKUP_NAME_MAX];
    snprintf(path, sizeof path, "%s/%s", copies->path, name);
    enum backup_health health = backup_facts_read(path).health;
    copies->latest = name;
    if (health != BACKUP_STUCK)
        copies->latest_usable = name;
    if (health == BACKUP_SIGNING || health == BACKUP_IN_SYNC)
        copies->latest_good = name;
}

/* Drops from the list the copies that stagger has not made for this node, which do not count
 * towards process.backups. Records the latest backups among the rest. */
static void filter_own_copies(struct copies *copies)
{
    const struct mark_owner owner = backup_owner(copies->backup, copies->path);
    size_t kept = 0;
    for (size_t i = 0; i < copies->count; i++) {
        if (!marked_is_removable(copies->folder, copies->names[i], &owner))
            continue;
        const char *name = memmove(copies->names[kept++], copies->names[i], BACKUP_NAME_MAX);
        if (backup_is_own_name(name))
            update_latest_backups(copies, name);
    }
    copies->count = kept;
}

/* Returns whether a backup must be kept regardless of process.backups: it is the latest one, the
 * latest usable or good one, or the one that a rollback might need. */
static bool must_keep_backup(const struct copies *copies, const char *name)
{
    return name == copies->latest || name == copies->latest_usable || name == copies->latest_good ||
           (copies->backup->spared && strcmp(name, copies->backup->spared) == 0);
}

/* Returns whether the folder holds the data of a failed version, which a rollback has replaced. */
static bool is_given_up(const struct copies *copies, const char *name)
{
    struct mark mark;
    return backup_is_replaced_name(name) && marked_read(copies->folder, name, &mark) &&
           strcmp(mark.label, BACKUP_GIVEN_UP) == 0;
}

/* Returns the copy to remove from a full disk, or NULL: the data of a failed version, else the
 * oldest backup, the last good one last, as far as backup->sacrifice allows. Data that a person has
 * replaced are never chosen, since they can be the only copy of the newest state. */
static const char *choose_copy_to_remove(const struct copies *copies)
{
    for (size_t i = 0; i < copies->count; i++)
        if (is_given_up(copies, copies->names[i]))
            return copies->names[i];
    if (copies->backup->sacrifice == BACKUP_SACRIFICE_FAILED)
        return NULL;
    for (size_t i = 0; i < copies->count; i++)
        if (backup_is_own_name(copies->names[i]) && !must_keep_backup(copies, copies->names[i]))
            return copies->names[i];
    if (copies->backup->sacrifice == BACKUP_SACRIFICE_OLDER)
        return NULL;
    if (copies->latest != copies->latest_usable)
        return copies->latest;
    return copies->latest_usable;
}

/* Returns whether `path` is on a full disk that the node uses too. */
static bool is_disk_full_at(const struct backup *backup, const char *path)
{
    struct stat data, folder;
    bool is_nodes_disk = strcmp(path, backup->folder) != 0 ||
                         (stat(backup->data, &data) == 0 && stat(path, &folder) == 0 &&
                          data.st_dev == folder.st_dev);
    return is_nodes_disk && backup_is_full(path);
}

/* Removes this node's unfinished copies from the folder `path`, and its backups and replaced data
 * except for the latest `count` and those of must_keep_backup(). If none is due and the disk is
 * full, it removes one all the same. */
static bool tidy_folder(const struct backup *backup, const char *path, uint32_t count,
                        struct fault *fault)
{
    if (access(path, F_OK) != 0)
        return true;
    backup_remove_parts(backup, path, false);
    int OPENED folder = disk_folder(path, fault);
    struct copies copies = {.backup = backup, .path = path, .folder = folder};
    bool good = folder >= 0 && backup_names_find(backup, path, backup_is_copy_name, &copies.names,
                                                 &copies.count, fault);
    bool has_removed = false;
    filter_own_copies(&copies);
    for (size_t i = 0; i + count < copies.count; i++) {
        if (must_keep_backup(&copies, copies.names[i]))
            continue;
        good = backup_remove_copy(backup, path, copies.names[i], fault) && good;
        has_removed |= faccessat(folder, copies.names[i], F_OK, AT_SYMLINK_NOFOLLOW) != 0;
    }
    const char *chosen =
        !has_removed && is_disk_full_at(backup, path) ? choose_copy_to_remove(&copies) : NULL;
    good = (!chosen || backup_remove_copy(backup, path, chosen, fault)) && good;
    free(copies.names);
    return good;
}

bool backup_has_surplus(const struct backup *backup, uint32_t count)
{
    int OPENED folder = disk_folder(backup->folder, NULL);
    struct copies copies = {.backup = backup, .path = backup->folder, .folder = folder};
    bool has_surplus = false;
    if (folder < 0 || swap_has_record(backup->tree.home))
        return false;
    (void)!backup_names_find(backup, backup->folder, backup_is_copy_name, &copies.names,
                             &copies.count, NULL);
    filter_own_copies(&copies);
    for (size_t i = 0; i + count < copies.count; i++)
        has_surplus |= !must_keep_backup(&copies, copies.names[i]);
    free(copies.names);
    return has_surplus;
}

struct tidying {
    const struct backup *backup;
    uint32_t count;
    struct fault *fault;
};

/* Runs tidy_folder() on FOLDER/.stagger-backups, where restores keep the files that they have
 * replaced in a folder other than data/. */
static bool tidy_replaced_files(void *owner, const char *folder)
{
    const struct tidying *tidying = owner;
    char path[PLACE_MAX + sizeof TREE_STORE];
    snprintf(path, sizeof path, "%s/" TREE_STORE, folder);
    return tidy_folder(tidying->backup, path, tidying->count, tidying->fault);
}

bool backup_tidy(const struct backup *backup, uint32_t count, struct fault *fault)
{
    char above[COSMOVISOR_PATH_MAX];
    if (count == 0 || swap_has_record(backup->tree.home))
        return true; /* none is made any more, or an unfinished restore can need any of them */
    backup_find_above(backup, above);
    version_copy_tidy(&backup->tree);
    bool good =
        backup_visit_places(backup, tidy_replaced_files, &(struct tidying){backup, count, fault});
    if (strcmp(above, backup->folder) != 0)
        good = tidy_folder(backup, above, count, fault) && good;
    return backup_remove_early_copies(backup, fault) &&
           tidy_folder(backup, backup->folder, count, fault) && good;
}
