/* Writes and reads what a backup records about the node, next to the copies of what lies outside of
 * the data:
 *
 *     data-backup-.../.stagger-outside/facts.json
 *     {"version":1,"height":4711,"node":"signing","fingerprint":"9f0c...","places":{"wasm":"/var/lib/dcl/wasm"}}
 *
 * "network" identifies the genesis. "installed" is added where the node has no cosmovisor tree, but
 * its driver knows the version. Backups of cosmovisor and of earlier releases have no such file,
 * and nothing is known of them.
 */
#ifndef STAGGER_NODE_BACKUP_FACTS_H
#define STAGGER_NODE_BACKUP_FACTS_H

#include "node/backup/backup.h"
#include "node/home/places.h"

/* Writes facts.json, with the node's height, health, fingerprint and outside paths, into a backup's
 * open folder BACKUP_OUTSIDE. */
MUST_CHECK bool backup_facts_write(const struct backup *backup, int outside, struct fault *fault);

/* Returns the node's height and health that the backup at `path` has recorded; zeros if it has
 * none. */
struct backup_node backup_facts_read(const char *path);

/* Returns whether no file of the node's state has changed since the backup at `path` was made. */
bool backup_facts_are_current(const struct backup *backup, const char *path);

/* Returns whether the node's state is where it was at the backup, and has its bytes. */
bool backup_is_in_place(const struct backup *backup, const char *path);

/* Returns whether the backup at `path` is known to be of a different genesis from the node's. */
bool backup_facts_are_of_other_genesis(const struct backup *backup, const char *path);

/* Returns whether the backup at `path` is known to be of the chain with this id. */
bool backup_facts_are_of_chain(const char *path, const char *chain_id);

/* Sets the path in `place` to where that part of the node's state, such as db_dir, was when the
 * backup at `path` was made. Returns false if the backup has not recorded that. */
bool backup_facts_find_place(const char *path, struct place_outside *place);

/* Returns "signing", "in sync", "stuck", or "" if it is not known. */
const char *backup_health_name(enum backup_health health);

#endif
