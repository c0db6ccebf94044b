/* Decides whether a node runs as root in the home of a different user, as in many containers. Root
 * then stays root in that home, so only what its owner cannot forge counts:
 *
 *     process.user = root             the configuration
 *     a process of root's             it holds the lock of this home's node, or of one of its databases
 *     AGENT_DIR/node-runs-as-root     root's agent has seen such a process; it counts only below folders of root's
 *
 * A file of root's in the home proves nothing, because the owner can rename any that root has left
 * there. The rights step adds the node's unit to this list (node/command/rights.c).
 */
#ifndef STAGGER_NODE_HOME_NODE_USER_H
#define STAGGER_NODE_HOME_NODE_USER_H

#include "node/base/shell.h"
#include "node/settings/settings.h"

enum node_user { NODE_USER_AUTO, NODE_USER_OWNER, NODE_USER_ROOT }; /* process.user */

/* Returns whether a process of root's is the node of this home right now, though a different user
 * owns the home. */
bool home_has_root_node(const char *home);
/* Returns whether it runs as the home's owner right now. That overrules a unit without User=, which
 * then is not what has started it. */
bool home_has_owners_node(const char *home);

/* Returns whether the node is known to run as root, by the list above. */
bool home_runs_node_as_root(const struct settings *settings);

/* Records that the node runs as root now, or drops that record if it runs as the home's owner or
 * process.user says so. Returns whether it runs as root now and process.user leaves that open. Does
 * nothing unless the process was started as root. */
bool home_record_node_user(const struct settings *settings);

/* Returns whether the node's data or keys have a file of root's that this thread's user cannot use.
 * `why` then says what to set, and `remedy` gives the files to that user, if a command can. */
bool home_explain_roots_data(const struct settings *settings, struct fault *why,
                             struct shell_line *remedy);

#endif
