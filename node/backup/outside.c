#include "node/backup/outside.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/marked.h"
#include "node/backup/facts.h"
#include "node/backup/config_copy.h"
#include "node/home/places.h"
#include "node/backup/tree.h"
#include "node/backup/version_copy.h"

/* Opens a folder, and creates it for the owner of the one above if it is missing. */
static int open_or_create(int above, const char *name, struct fault *fault)
{
    bool made = mkdirat(above, name, S_IRWXU) == 0;
    if (!made && errno != EEXIST) {
        (void)fault_set(fault, "%s: cannot be made: %s", name, strerror(errno));
        return -1;
    }
    int folder = disk_folder_at(above, name, fault);
    if (made && folder >= 0)
        (void)file_give(folder, above);
    return folder;
}

/* Returns the arguments of tree_copy() for a part of the state that is outside of the data
 * folder. */
static struct tree_copy describe_copy(const struct backup *backup,
                                      const struct place_outside *place, int from, int to)
{
    return (struct tree_copy){.from = from,
                              .to = to,
                              .only = place->only[0] ? place->only : NULL,
                              .progress = backup->progress,
                              .owner = backup->owner};
}

/* Copies one part of the state into its subfolder of `outside`, the backup's open folder
 * BACKUP_OUTSIDE. */
static bool copy_place(const struct backup *backup, const struct place_outside *place, int outside,
                       struct fault *fault)
{
    int OPENED from = disk_folder(place->path, fault);
    int OPENED to = from < 0 ? -1 : open_or_create(outside, place->name, fault);
    const struct tree_copy copy = describe_copy(backup, place, from, to);
    return (to >= 0 && tree_copy(&copy, fault)) || fault_within(fault, place->path);
}

/* Copies the binary and other files of `version` into the backup, from the agent's copy of them
 * (version_copy.h). They are left out if that fails, or if the version's folder has changed and so
 * might have run since, unless the agent itself is about to install that patch. */
static bool copy_version(const struct backup *backup, const char *version, int outside,
                         struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    if (!version_copy_find(&backup->tree, version, path) ||
        (!backup->precedes_patch && version_is_patched(&backup->tree, version)))
        return marked_remove(outside, "version", NULL, &marked_duplicate, fault);
    int OPENED from = disk_folder(path, fault);
    int OPENED to = from < 0 ? -1 : open_or_create(outside, "version", fault);
    const struct tree_copy copy = {.from = from,
                                   .to = to,
                                   .progress = backup->progress,
                                   .owner = backup->owner,
                                   .is_exact = true,
                                   .shares_all = true};
    if (to >= 0 && tree_copy(&copy, NULL))
        return true;
    /* The version's name still leads to it, so this is no reason to have no backup. */
    return marked_remove(outside, "version", NULL, &marked_duplicate, fault);
}

bool outside_copy_parts(const struct backup *backup, const char *version, int to,
                        struct fault *fault)
{
    struct place_outside place;
    int OPENED outside = open_or_create(to, BACKUP_OUTSIDE, fault);
    bool good = outside >= 0;
    for (unsigned i = 0; i < PLACES_OUTSIDE && good; i++)
        good = place_outside(backup->tree.home, backup->data, i, &place)
                   ? copy_place(backup, &place, outside, fault)
                   : marked_remove(outside, place_name(i), NULL, &marked_duplicate, fault);
    return good && copy_version(backup, version, outside, fault);
}

bool outside_complete(const struct backup *backup, int to, struct fault *fault)
{
    int OPENED outside = disk_folder_at(to, BACKUP_OUTSIDE, fault);
    int OPENED settings = outside < 0 ? -1 : open_or_create(outside, "settings", fault);
    return settings >= 0 && config_save(backup->tree.home, settings, fault) &&
           backup_facts_write(backup, outside, fault) &&
           (fsync(to) == 0 || disk_fault(BACKUP_OUTSIDE, fault));
}

/* Checks that one part of the state can be copied to the folder `beside`, and is writable for a
 * restore. */
static bool check_place(const struct backup *backup, const struct place_outside *place, int beside,
                        struct fault *fault)
{
    int OPENED folder = disk_folder(place->path, fault);
    const struct tree_copy copy = describe_copy(backup, place, folder, beside);
    return folder >= 0 && tree_look(&copy, fault) &&
           (faccessat(folder, ".", W_OK | X_OK, AT_EACCESS) == 0 ||
            fault_set(fault, "cannot be written to, so a backup could not be restored: %s",
                      strerror(errno)));
}

bool outside_check_parts(const struct backup *backup, int beside, struct fault *fault)
{
    struct place_outside place;
    for (unsigned i = 0; i < PLACES_OUTSIDE; i++)
        if (place_outside(backup->tree.home, backup->data, i, &place) &&
            !check_place(backup, &place, beside, fault))
            return fault_within(fault, place.path);
    return true;
}
