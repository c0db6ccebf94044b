/* Copies what a backup holds in addition to HOME/data, for backup.c:
 *
 *     data-backup-.../.stagger-outside/wasm, /db_dir, ...      the parts of the node's state that lie elsewhere (places.h)
 *                                     /settings                config_copy.h
 *                                     /version                 version_copy.h
 *                                     /facts.json              facts.h
 */
#ifndef STAGGER_NODE_BACKUP_OUTSIDE_H
#define STAGGER_NODE_BACKUP_OUTSIDE_H

#include "node/backup/backup.h"

#define BACKUP_OUTSIDE ".stagger-outside"
#define BACKUP_SETTINGS BACKUP_OUTSIDE "/settings"
#define BACKUP_VERSION BACKUP_OUTSIDE "/version"

/* Copies the node's state outside of data/ (wasm, db_dir, ...) and the files of `version` into
 * `to`, the open folder of a backup. An earlier copy is brought up to date. */
MUST_CHECK bool outside_copy_parts(const struct backup *backup, const char *version, int to,
                                   struct fault *fault);

/* Adds the node's settings and facts.json to the backup in the open folder `to`. Call it when the
 * node is down and everything else is copied. */
MUST_CHECK bool outside_complete(const struct backup *backup, int to, struct fault *fault);

/* Checks that the parts of the state outside of the data can be copied and restored. `beside` is
 * the open folder of the backups. */
MUST_CHECK bool outside_check_parts(const struct backup *backup, int beside, struct fault *fault);

#endif
