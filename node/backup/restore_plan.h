/* Holds the plan of a restore while it is built. restore.c and restore_places.c say which folders
 * are replaced, and restore_folder.c how each one is. */
#ifndef STAGGER_NODE_BACKUP_RESTORE_PLAN_H
#define STAGGER_NODE_BACKUP_RESTORE_PLAN_H

#include <limits.h>
#include <sys/types.h>

#include "node/home/places.h"
#include "node/backup/restore.h"
#include "node/backup/swap.h"

#define PLAN_KEPT_MAX (24 + PLACES_OUTSIDE)
#define PLAN_DISKS_MAX 16

/* What removing and copying will do to the free room of one disk. */
struct plan_disk {
    dev_t device;
    uint64_t freed, needed;
    char path[PATH_MAX];
};

struct restore_plan {
    const struct backup *backup;
    const struct restore_request *request;
    struct restore_result *result;
    struct swap swap;
    char source[PATH_MAX];      /* the backup */
    bool is_marked, is_foreign; /* stagger has made it; for a different node */
    char settings[PLACE_MAX];   /* the folder with the settings that return; "": they stay */
    struct place_outside places[PLACES_OUTSIDE]; /* where its parts go */
    size_t place_count;
    char replaced[BACKUP_NAME_MAX];     /* how the names of the folders for replaced files begin */
    unsigned sites;                     /* so far */
    char kept[PLAN_KEPT_MAX][PATH_MAX]; /* files that never move */
    size_t kept_count;
    struct plan_disk disks[PLAN_DISKS_MAX];
    size_t disk_count;
    bool only_renames; /* plan_rename_folder() has the plan */
};

/* Two folders on the disk of what is replaced: one for the replacement, one for what it
 * replaces. */
struct plan_site {
    char staged[PATH_MAX];
    char aside[PATH_MAX];      /* its final name */
    char aside_part[PATH_MAX]; /* its name until the change is committed */
};

/* A folder of the node whose entries are replaced by those of `source`. */
struct plan_folder {
    const char *live, *source;
    const char *const *without, *const *only; /* tree_takes() */
    const char *store; /* the folder for its site; NULL: TREE_STORE within `live` */
    bool is_data;      /* HOME/data itself */
    bool is_version;
    bool has_contracts; /* as in struct place_outside */
};

/* Records in `plan` the files that the restore must leave where they are: the signing state and the
 * validator's key, and their targets if they are links. */
void plan_find_fixed_files(struct restore_plan *plan);

/* Records that the restore must leave the file or folder at `path` where it is. */
void plan_keep_entry(struct restore_plan *plan, const char *path);

/* Returns whether the entry `name` of the data was a symbolic link at the time of the backup, and
 * is now restored as the files themselves. Writes where the backup has them. */
bool plan_replaces_link_by_files(const struct restore_plan *plan, const char *name,
                                 char source[PATH_MAX]);

/* Fills in plan->places with the folder to which each saved part of the state outside of data/
 * (wasm, db_dir, ...) is restored, and creates the folders that are missing. */
MUST_CHECK bool plan_find_places(struct restore_plan *plan, struct fault *fault);

/* Calls plan_replace_folder() for each part of the state outside of data/ that plan_find_places()
 * has found. */
MUST_CHECK bool plan_replace_places(struct restore_plan *plan, struct fault *fault);

/* Writes the folder to which the restore will move the present consensus WAL, or in which it stays.
 * The path has a "*" if the folder's number is not known yet. */
void plan_find_replaced_wal(const struct restore_plan *plan, char path[PLACE_MAX]);

/* Creates two working folders in the folder `store`, one for the replacement and one for the
 * replaced files, and adds the step that gives the latter its final name. With `is_first` that is
 * data-replaced-TIME, which users are shown; otherwise a number is added. */
MUST_CHECK bool plan_open_site(struct restore_plan *plan, const char *store, bool is_first,
                               struct plan_site *site, struct fault *fault);

/* Writes the path FOLDER/.stagger-backups to `store`, and creates that folder if it is missing. */
MUST_CHECK bool plan_open_store(const char *folder, char store[PATH_MAX], struct fault *fault);

/* Prepares the saved files of one folder, and adds the steps that put them in place of the present
 * ones. If `aside` is not NULL, it writes where the replaced entries will be, except when data/ is
 * exchanged as a whole. */
MUST_CHECK bool plan_replace_folder(struct restore_plan *plan, const struct plan_folder *folder,
                                    char aside[PATH_MAX], struct fault *fault);

/* Adds the steps that rename the entries of folder->source into place, and the present ones into
 * `aside`, whose name is that of the source without its last ending. It copies nothing, so it leaves
 * a disk that is mounted in the folder to the caller. */
MUST_CHECK bool plan_rename_folder(struct restore_plan *plan, const struct plan_folder *folder,
                                   const char *aside, struct fault *fault);

/* Checks that each disk on which the present data are deleted before the backup is copied will have
 * enough space. Call it when all other copies are made. */
MUST_CHECK bool plan_check_room(const struct restore_plan *plan, struct fault *fault);

#endif
