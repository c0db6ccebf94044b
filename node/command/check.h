/* `stagger check` goes through the host once, and has one line for each topic.
 *
 *     the node's RPC and files, the agent's status and settings --> the worst finding of each topic --> lines, count, report
 *
 * It tries with the settings that the running agent has, and compares those with the file.
 * check_finding.h says when a line is ok. */
#ifndef STAGGER_NODE_COMMAND_CHECK_H
#define STAGGER_NODE_COMMAND_CHECK_H

#include <jansson.h>

#include "node/agent/settings_check.h"

/* Makes root the user of the agent's service for good, and tells what in the rights of its files
 * could be tighter. */
void check_become_agent(const struct settings *settings, settings_check_tell *tell, void *owner);

/* Runs settings_check() as the user of the agent's service, whom root becomes for good. Returns the
 * number of faults. */
uint32_t check_config_as_agent(const struct settings *settings, settings_check_tell *tell,
                               void *owner);

/* Returns what a bug report needs, without secrets. It takes the reference of `facts`. */
json_t *check_build_report(const struct settings *settings, json_t *facts);

#endif
