/* Decides which locks show that a node runs in a home. Starts, backups and restores all go by this
 * rule.
 *
 * A lock is the node's if it is on a database of CometBFT or of the application, in HOME/data or in
 * db_dir:
 *
 *     data/blockstore.db/LOCK               the node's, like state.db and application.db
 *     data/tendermint/blockstore.db/LOCK    the node's: Sei keeps its databases deeper
 *     data/oracle/LOCK, data/indexer.db     a sidecar's, which has no key and keeps no node from starting
 *
 * goleveldb, LevelDB, RocksDB and Pebble lock NAME/LOCK, Badger the folder NAME, and bbolt the file
 * NAME. lock.h says whose lock counts.
 */
#ifndef STAGGER_NODE_HOME_DATABASES_H
#define STAGGER_NODE_HOME_DATABASES_H

#include <stdbool.h>

/* Returns whether this entry of HOME/data or db_dir is one of the node's databases. */
bool databases_is_of_node(const char *name);

/* Returns whether one of the node's databases is locked, even by a process that cannot be seen from
 * here, as in a container. */
bool databases_are_locked(const char *home);
/* Returns whether this user can open one of their lock files. Otherwise they always seem free. */
bool databases_can_see_locks(const char *home);

/* Returns the pid of a process that has locked one of the node's databases, or 0 if /proc/locks
 * shows none. It opens no database, so it needs no right to read them. The agent's loop also gets 0
 * while it waits for that list, so this only names a process, and never shows that none runs. */
int databases_find_holder(const char *home);

#define DATABASES_HOLDER_NOT_KNOWN (-1)

/* Does the same for a decision. While the list is late, it tries the locks themselves, and returns
 * DATABASES_HOLDER_NOT_KNOWN unless they are free. The caller then asks again. */
int databases_look_for_holder(const char *home);

/* Does the same for the parts of an agent that keep watching the node. In one beat they share the
 * answer that the databases are free. Whatever starts the node or changes its data looks itself. */
int databases_recall_holder(const char *home);

#endif
