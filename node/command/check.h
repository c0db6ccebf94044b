/* `stagger check` goes through the host once, and has one line for each topic.
 *
 *     the node's RPC, the agent's status, the settings --> the worst finding of each topic --> lines, report */
#ifndef STAGGER_NODE_COMMAND_CHECK_H
#define STAGGER_NODE_COMMAND_CHECK_H

#include <jansson.h>

#include "node/agent/settings_check.h"

#define CHECKED_AS "checked as the user"

/* Runs settings_check() as the user of the agent's service, whom root becomes for good. Returns the
 * number of faults. */
uint32_t check_config_as_agent(const struct settings *settings, settings_check_tell *tell,
                               void *owner);

/* Returns what a bug report needs, without secrets. It takes the reference of `facts`. */
json_t *check_build_report(const struct settings *settings, json_t *facts);

#endif
