/* Manages a folder of backups: the names of backups and of replaced data, their order, their owners
 * and their removal. */
#ifndef STAGGER_NODE_BACKUP_FOLDER_H
#define STAGGER_NODE_BACKUP_FOLDER_H

#include <time.h>

#include "node/backup/backup.h"
#include "node/base/marked.h"

#define BACKUP_BEGIN "data-backup-"
#define BACKUP_REPLACED "data-replaced-"
#define BACKUP_PART ".part"
#define BACKUP_AHEAD_PART ".ahead" BACKUP_PART
#define BACKUP_STAMP "2026-12-18T150402Z"
/* The labels in the marks of replaced data: a rollback has replaced them, or a person. */
#define BACKUP_GIVEN_UP "given up"
#define BACKUP_BY_HAND "by hand"

/* The names at the top of the data that are in no backup. */
extern const char *const backup_left_out[];

/* Writes the path of the folder in which a restore keeps the data that it replaces: the parent of
 * data/, or data/.stagger-backups if data/ cannot be renamed. */
void backup_find_above(const struct backup *backup, char above[COSMOVISOR_PATH_MAX]);

/* Calls visit() for each folder, other than data/, in which a restore can keep replaced files:
 * disks mounted in the data, state outside of it (wasm, db_dir, ...), config/ and cosmovisor/. It
 * continues after a failure, and returns whether all visits have succeeded. */
bool backup_visit_places(const struct backup *backup,
                         bool (*visit)(void *owner, const char *folder), void *owner);

/* Opens a backup, or one that is being made, and keeps it from being removed until it is closed.
 * Returns -1 with a fault. */
int backup_open_in_use(int above, const char *name, struct fault *fault);

/* Returns what marked_is_ours() needs to recognise this node's backups in the folder `path`: the
 * node's data folder, and whether other nodes might use `path` too. */
struct mark_owner backup_owner(const struct backup *backup, const char *path);

/* Returns whether a backup belongs to a different node that exists, or to a different user. */
bool backup_belongs_to_other_node(const struct backup *backup, int folder, const char *name);

/* Returns whether the backup at `path` is in a process.backup_dir that others can share, and was
 * made for a different data folder. If that does not exist here, the backup is from a different
 * host or container, or from before this home was moved: only a person can tell. */
bool backup_might_be_of_other_node(const struct backup *backup, const char *path);

/* Writes a name that consists of the prefix `begin` and the time in UTC. */
void backup_format_dated_name(const char *begin, time_t now, char name[BACKUP_NAME_MAX]);

/* Returns whether the name has the form that stagger gives its backups: data-backup-TIME. */
bool backup_is_own_name(const char *name);

/* Returns whether the name is that of data which a restore has replaced: data-replaced-TIME. */
bool backup_is_replaced_name(const char *name);

/* Returns whether the name is that of one of stagger's backups, or of replaced data. */
bool backup_is_copy_name(const char *name);

/* Returns whether the name is that of an early backup, begun while the node still ran. */
bool backup_is_early_name(const char *name);
/* Checks that a name which a user has given can be that of a complete backup. */
MUST_CHECK bool backup_name_check(const char *name, struct fault *fault);

/* Lists this node's entries in the folder `path` that wanted() accepts: those of unknown age, then
 * the others from the oldest. The caller frees *names, even after a fault. */
MUST_CHECK bool backup_names_find(const struct backup *backup, const char *path,
                                  bool (*wanted)(const char *name), char (**names)[BACKUP_NAME_MAX],
                                  size_t *count, struct fault *fault);

/* Writes an unused name for the folder that keeps the present data when the backup `name` is
 * restored. */
void backup_name_replaced(const struct backup *backup, const char *name,
                          char replaced[BACKUP_NAME_MAX]);

/* Removes the backup or replaced data `name` from the folder `path`. It succeeds without removing
 * one that is in use, or that stagger has not made for this node. */
MUST_CHECK bool backup_remove_copy(const struct backup *backup, const char *path, const char *name,
                                   struct fault *fault);

/* Removes the unfinished copies, NAME.part, that a killed process has left in the folder `path`.
 * Unless the caller has the node's lock, it removes nothing while a restore is unfinished. */
void backup_remove_parts(const struct backup *backup, const char *path, bool has_lock);

/* Removes this node's early backups, the incomplete copies that were begun while the node still
 * ran. Those in use stay. */
MUST_CHECK bool backup_remove_early_copies(const struct backup *backup, struct fault *fault);

#endif
