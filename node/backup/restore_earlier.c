#include "node/backup/restore_earlier.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/backup/folder.h"
#include "node/home/places.h"
#include "node/backup/tree.h"

#define DATA PLACES_OUTSIDE /* as an index among the parts */
#define LONG_PATH (PLACE_MAX + 2 * NAME_MAX)

/* The data, or a part outside of them. */
struct restored_folder {
    struct place_outside place;
    struct tree_part live;
    char store[PLACE_MAX + sizeof TREE_STORE];
    char number[16]; /* ends NAME */
};

/* Fills in the folder with this index, DATA or a part outside of the data. Returns false if the
 * node has none. */
static bool find_folder(const struct backup *backup, unsigned index, struct restored_folder *folder)
{
    struct place_outside *place = &folder->place;
    if (index == DATA) {
        folder->live = (struct tree_part){backup->data, backup_left_out, NULL};
        folder->number[0] = '\0';
    } else if (place_outside(backup->tree.home, backup->data, index, place)) {
        folder->live = (struct tree_part){place->path, NULL, place->only[0] ? place->only : NULL};
        snprintf(folder->number, sizeof folder->number, "-%u", index);
    } else {
        return false;
    }
    snprintf(folder->store, sizeof folder->store, "%s/" TREE_STORE, folder->live.path);
    return *folder->live.path != '\0';
}

/* Returns whether `entry` is the name of replaced data followed by the folder's index and `ending`.
 * Writes that name without both. */
static bool strip_ending(const struct restored_folder *folder, const char *entry,
                         const char *ending, char name[NAME_MAX + 1])
{
    char end[32];
    size_t length = strlen(entry),
           rest = (size_t)snprintf(end, sizeof end, "%s%s", folder->number, ending);
    if (length <= rest || strcmp(entry + length - rest, end) != 0)
        return false;
    snprintf(name, NAME_MAX + 1, "%.*s", (int)(length - rest), entry);
    return backup_is_replaced_name(name);
}

/* Writes the name, data-replaced-TIME, of an earlier release's restore that was interrupted while
 * it moved this folder's entries. Returns false if there is none, or if the node has written to the
 * folder since, as its data are newer then. */
static bool find_moving_name(const struct restored_folder *folder, char name[NAME_MAX + 1])
{
    struct stat about;
    DIR *LISTED list = opendir(folder->store);
    for (const char *entry; (entry = disk_next(list)) != NULL;)
        if ((strip_ending(folder, entry, ".out", name) ||
             strip_ending(folder, entry, ".in", name)) &&
            fstatat(dirfd(list), entry, &about, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(about.st_mode))
            return !tree_has_changed_since(&folder->live, about.st_ctim, NULL);
    return false;
}

/* Runs find_moving_name() on data/ and on each part of the state outside of it, and returns whether
 * one has an interrupted restore. */
static bool find_unfinished_name(const struct backup *backup, char name[NAME_MAX + 1])
{
    struct restored_folder folder;
    for (unsigned i = 0; i <= DATA; i++)
        if (find_folder(backup, i, &folder) && find_moving_name(&folder, name))
            return true;
    return false;
}

bool restore_earlier_is_unfinished(const struct backup *backup)
{
    char name[NAME_MAX + 1];
    return find_unfinished_name(backup, name);
}

static bool has_entries(const char *path)
{
    DIR *LISTED list = opendir(path);
    return disk_next(list) != NULL;
}

/* Adds the remaining steps for the staged folder with this `ending`, if it exists: the node's
 * entries move aside, and the staged ones in. With ".in" or an empty staged folder, the node's
 * entries have moved aside already, and must not do so again. */
static bool add_moves(const struct restored_folder *folder, const char *name, const char *ending,
                      struct swap *swap, struct fault *fault)
{
    char aside[LONG_PATH], staged[LONG_PATH + 8];
    snprintf(aside, sizeof aside, "%s/%s%s", folder->store, name, folder->number);
    snprintf(staged, sizeof staged, "%s%s", aside, ending);
    if (access(staged, F_OK) != 0)
        return true;
    swap_add(swap, SWAP_DROP, staged, "");
    if (strcmp(ending, ".in") != 0 && has_entries(staged) &&
        !(folder_make(aside, fault) &&
          swap_add_entries(swap, SWAP_OUT, &folder->live, aside, fault)))
        return false;
    return swap_add_entries(swap, SWAP_IN, &(struct tree_part){staged, folder->live.without, NULL},
                            folder->live.path, fault);
}

bool restore_earlier_finish(const struct backup *backup, struct swap *swap, struct fault *fault)
{
    static const char *const endings[] = {".in", ".out", BACKUP_PART};
    struct restored_folder folder;
    char name[NAME_MAX + 1];
    bool good = true;
    if (!find_unfinished_name(backup, name))
        return true;
    for (unsigned i = 0; i <= DATA; i++)
        for (size_t k = 0;
             k < sizeof endings / sizeof *endings && good && find_folder(backup, i, &folder); k++)
            good = add_moves(&folder, name, endings[k], swap, fault);
    swap->is_resumed = true;
    good = good && swap_commit(swap, fault);
    swap_cancel(swap);
    return good;
}
