/* Polls /concerns of one operator's agents, on any chains, and lists them, the worst first.
 *
 *     agent A --GET /concerns--> watch_agents --> watch_agents_to_json() --> the page
 *     agent B -------- ... ----/             \--> watch_agents_print() --> a terminal
 */
#ifndef STAGGER_NODE_COMMAND_WATCH_AGENTS_H
#define STAGGER_NODE_COMMAND_WATCH_AGENTS_H

#include <czmq.h>
#include <jansson.h>

#include "proto/base/fault.h"

#define WATCH_AGENTS_MAX 100

struct watch_agents;

/* Returns an empty list, to be filled before watch_agents_start_polling(); NULL if out of
 * memory. */
struct watch_agents *watch_agents_create(void);
void watch_agents_destroy(struct watch_agents **agents);
/* Adds the agent at "http://x:TOKEN@host:26680", or just "host:26680". */
MUST_CHECK bool watch_agents_add(struct watch_agents *agents, const char *url, struct fault *fault);

/* Starts polling all agents on the loop, every few seconds. */
MUST_CHECK bool watch_agents_start_polling(struct watch_agents *agents, zloop_t *loop,
                                           const char *ca_file, struct fault *fault);
/* Returns whether the first request to every agent has been answered or has failed. */
bool watch_agents_are_all_polled(const struct watch_agents *agents);

/* Returns a new array with an object for each agent, as JSON.md describes. */
json_t *watch_agents_to_json(struct watch_agents *agents);
/* Prints a line for each agent, and returns the worst level as the exit status of `status
 * --check`. */
int watch_agents_print(struct watch_agents *agents, FILE *out);

#endif
