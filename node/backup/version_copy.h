/* Keeps a copy of the running version's folder, in cosmovisor's tree.
 *
 *     HOME/cosmovisor/.stagger-backups/running/.stagger     the version's name
 *                                             /folder/      its binary, libraries and whatever else is there
 *
 * Chains' guides install a patch in the folder of the running version, so by the time of the
 * restart its name no longer leads to what ran. The copy is made while the node runs and no version
 * is on trial, and a rollback restores the folder from it.
 *
 * During a trial `running` is the previous version. The new one is copied to `on-trial`, which
 * becomes `running` when it has passed: its folder can be patched before that.
 */
#ifndef STAGGER_NODE_BACKUP_VERSION_COPY_H
#define STAGGER_NODE_BACKUP_VERSION_COPY_H

#include "node/backup/backup.h"

/* The names in a version's folder that are not part of the version. */
extern const char *const version_left_out[];

/* Writes the path of a version's folder. Returns false if the name cannot be a version. */
bool version_find_folder(const struct cosmovisor *tree, const char *version,
                         char path[COSMOVISOR_PATH_MAX]);

/* Writes the version whose binary has the same bytes as the file `binary`. Writes "" if that is the
 * current one, or none. */
void version_find_by_binary(const struct cosmovisor *tree, const char *binary,
                            char version[RUNTIME_TARGET_MAX]);

/* Writes the path of the agent's saved copy of a version's folder. Returns false if there is no
 * copy, or it is of a different version. */
bool version_copy_find(const struct cosmovisor *tree, const char *version,
                       char path[COSMOVISOR_PATH_MAX]);

/* Returns whether a version's folder differs from the agent's saved copy of it, as after its binary
 * was replaced in place; false without a copy. It compares only names, sizes and times. */
bool version_is_patched(const struct cosmovisor *tree, const char *version);

/* Returns the Unix time in milliseconds at which the node was last started, or 0. */
int64_t version_read_start_ms(const struct cosmovisor *tree);

/* Returns whether the node has been started, and no file in cosmovisor/current has changed since. */
bool version_has_run(const struct cosmovisor *tree);

/* Saves a copy of cosmovisor's current version for a rollback, and replaces the previous copy. A
 * version's first copy is the one from its trial, if that exists. */
MUST_CHECK bool version_copy_make(const struct backup *backup, struct fault *fault);

/* Returns whether the folder of the version on trial holds what the node runs, and no copy does. */
bool version_needs_trial_copy(const struct cosmovisor *tree, const char *version);

/* Saves a copy of the current version while it is on trial, and keeps that of the previous
 * version. */
MUST_CHECK bool version_copy_make_for_trial(const struct backup *backup, struct fault *fault);

/* Saves a copy of the current version if the node has run it and the agent has not made one yet,
 * before its files are replaced. It is built in the open folder `draft` of the tree, since the
 * agent might be making its own. A copy of a different version stays: it can be the way back. */
MUST_CHECK bool version_copy_make_if_missing(const struct cosmovisor *tree, int draft,
                                             struct fault *fault);

/* Removes the copy that a failed trial has left. */
void version_copy_remove_for_trial(const struct cosmovisor *tree);

/* Removes each copy of this version that differs from its folder. */
void version_copy_remove_outdated(const struct cosmovisor *tree, const char *version);

/* Removes running.old, the previous copy, if a process was killed in version_copy_make(). */
void version_copy_tidy(const struct cosmovisor *tree);

#endif
