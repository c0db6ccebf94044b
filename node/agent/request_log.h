/* Logs what the operator or a plan has asked for. */
#ifndef STAGGER_NODE_AGENT_REQUEST_LOG_H
#define STAGGER_NODE_AGENT_REQUEST_LOG_H

#include <stdbool.h>

struct agent;
struct agent_request;

/* Logs an accepted request in the operator's words. `stagger explain` tells its story from there.
 * `is_return` means that it brings the previous version back. */
void agent_log_request(struct agent *agent, const struct agent_request *request, bool is_return);

#endif
