/* Decides which command may be repeated to start a node in its container. What has started a node
 * once can have done more than that, such as overwriting its home.
 *
 *     /sekaid start --home /sekai                    itself
 *     env GOGC=50 /scaller start                     itself
 *     sh -c 'cd /srv && exec sekaid start >log'      itself
 *     /scaller join --rpc-node HOST                  /scaller start, with which `join` ends
 *     cosmovisor run rollback                        none
 *     /run.sh start                                  none: a script can do anything
 *     sh -c 'sekaid init x && sekaid start'          none
 */
#ifndef STAGGER_NODE_DOCKER_START_COMMAND_H
#define STAGGER_NODE_DOCKER_START_COMMAND_H

#include <jansson.h>
#include <stdbool.h>

/* sekin's `scaller start` runs this file under its bare name, and "/" is not on the PATH. */
#define SCALLER_NODE_BINARY "/sekaid"

/* Returns whether a path, or the program of a command line, is sekin's `scaller`. */
bool start_command_is_scaller(const char *line);

/* Returns a new list of words that only starts the node which `words` has started, or NULL if none
 * is known. `node` is the node's own command line or binary, or "" if that is not known. */
json_t *start_command_choose(const json_t *words, const char *node);

/* Returns the word whose program has to exist for these words to start a node. It is the one after
 * `env` and the like if that has a full path, since those can change the PATH. */
const char *start_command_find_program(const json_t *words);

/* Returns whether the words run scaller or the node's binary without a command that starts it. */
bool start_command_lacks_start(const json_t *words, const char *node);

#endif
