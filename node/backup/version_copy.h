/* Keeps a copy of the running version's folder, in cosmovisor's tree.
 *
 *     HOME/cosmovisor/.stagger-backups/running/.stagger     the version's name
 *                                             /folder/      its binary, libraries and whatever else is there
 *
 * Chains' guides install a patch in the folder of the running version, so by the time of the restart its name no longer leads to what ran.
 * The copy is made while the node runs and no version is on trial, and a rollback restores the folder from it.
 */
#ifndef STAGGER_NODE_BACKUP_VERSION_COPY_H
#define STAGGER_NODE_BACKUP_VERSION_COPY_H

#include "node/backup/backup.h"

/* The names in a version's folder that are not part of the version. */
extern const char *const version_left_out[];

/* Writes the path of a version's folder. Returns false if the name cannot be a version. */
bool version_find_folder(const struct cosmovisor *tree, const char *version,
                         char path[COSMOVISOR_PATH_MAX]);

/* Writes the path of the copy's files. Returns false unless there is a copy of this version. */
bool version_copy_find(const struct cosmovisor *tree, const char *version,
                       char path[COSMOVISOR_PATH_MAX]);

/* Returns whether there is a copy of this version, and its folder has changed since. Reads no file. */
bool version_is_patched(const struct cosmovisor *tree, const char *version);

/* Returns whether the node was started, at least `least_ms` ago, with the current folder as it is now. */
bool version_has_run(const struct cosmovisor *tree, int64_t least_ms);

/* Copies the current version's folder, in place of the copy that there is. */
MUST_CHECK bool version_copy_make(const struct backup *backup, struct fault *fault);

/* Removes the earlier copy, if a killed process has left it. */
void version_copy_tidy(const struct cosmovisor *tree);

#endif
