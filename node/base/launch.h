/* Recognises nodes by their command lines, as ps shows them. That is the only sign of a running
 * node that does not need its answer.
 *
 *     sekaid start --home /sekai       a node, also with options before its command
 *     story run                        a node too
 *     /scaller start --restart 5       starts a node as a separate process, and keeps running
 *     /scaller wait                    neither
 */
#ifndef STAGGER_NODE_LAUNCH_H
#define STAGGER_NODE_LAUNCH_H

#include <stdbool.h>

/* Returns whether the command line is that of a node itself, and not of a program that starts
 * one. */
bool launch_is_node(const char *line);

/* Returns whether the command line runs a node, or a program that starts one. */
bool launch_starts_node(const char *line);

/* Returns the last component of a path. */
const char *launch_base_name(const char *path);

/* Returns whether the line's program, in any folder, is one of `names`, which ends with NULL. */
bool launch_is_one_of(const char *line, const char *const names[]);

/* Returns whether the command line's program is a shell, such as sh or bash. */
bool launch_is_shell(const char *line);

#endif
