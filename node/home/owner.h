/* Decides as which user root works in a node's home (node/base/rights.h). */
#ifndef STAGGER_NODE_HOME_OWNER_H
#define STAGGER_NODE_HOME_OWNER_H

#include "node/base/rights.h"

/* Returns the user as whom root works in this home: its owner. If that is root, it is the owner of
 * data/ or config/ if that user can write to the home, or else the owner of cosmovisor/. Returns
 * root for NULL. */
struct rights_owner home_find_owner(const char *home);

/* Gives the user the folders below `folder` that root has made there, with their contents, such as
 * what a container has written. It follows no link and enters no mount. A file of root's in one of
 * the user's own folders stays root's, since the user can have moved it there. */
void home_reclaim_folders(const char *folder, struct rights_owner owner);

/* Does the same in cosmovisor's tree, for versions that were installed with sudo. The user can
 * rename a folder of root's into the tree, so what is hidden from that user stays so, unless it is
 * a program or lies in a folder of root's that has a bin/. */
void home_reclaim_versions(const char *tree, struct rights_owner owner);

/* Gives the user HOME/stagger.pid, if an agent or command of root's has left it. Any other file
 * under that name stays root's. */
void home_reclaim_lock(const char *home, struct rights_owner owner);

#endif
