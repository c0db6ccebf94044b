/* Command lines of processes, as ps has them: the one sign of a node at work that does not need its answer.
 *
 *     sekaid start --home /sekai       a node, also with options before its command
 *     story run                        a node too
 *     /scaller start --restart 5       who starts one, and stays beside it: the node is a process of its own
 *     /scaller wait                    neither
 */
#ifndef STAGGER_NODE_LAUNCH_H
#define STAGGER_NODE_LAUNCH_H

#include <stdbool.h>

/* Returns whether the command line is that of a node itself, and not of a program that starts one. */
bool launch_is_node(const char *line);

/* Whether it is a node, or starts one. */
bool launch_starts_node(const char *line);

/* Returns the last component of a path. */
const char *launch_name(const char *path);

/* Returns whether the line's program, in any folder, is one of `names`, which ends with NULL. */
bool launch_is(const char *line, const char *const names[]);
bool launch_is_shell(const char *line);

#endif
