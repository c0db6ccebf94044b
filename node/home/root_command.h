/* Builds commands that root is advised to type for a path in the node's home. Until root types
 * one, the node's user can replace any folder of that path by a link to a folder of root's. So such
 * a path is reached with `find`, which follows no link:
 *
 *     chown -hR node /srv/node/data         the user cannot replace /srv/node
 *     find /srv/node -path /srv/node/data/x.db/LOCK '!' -type l -prune -execdir chown -hR node '{}' +
 */
#ifndef STAGGER_NODE_HOME_ROOT_COMMAND_H
#define STAGGER_NODE_HOME_ROOT_COMMAND_H

#include <sys/types.h>

#include "node/base/shell.h"

/* Returns a command that applies `action` to the path. The action must not follow a link that it is
 * given, as `chown -hR` and `rm -r` do not. */
struct shell_line root_command_make(struct shell_line action, const char *path);

/* Returns the start of a `find` for this path, to which any actions can be added. */
struct shell_line root_command_begin_find(const char *path);
void root_command_add_action(struct shell_line *find, struct shell_line action);

/* Returns the words with which root runs a command as this user, or "" for root itself. `name` is
 * NULL if the system does not list the user. */
const char *root_command_format_user(uid_t uid, gid_t gid, const char *name,
                                     char text[SHELL_TEXT_MAX]);

#endif
