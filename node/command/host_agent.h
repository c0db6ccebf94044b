/* Sends one request to one of this host's agents, for `stagger host`.
 *
 * Each agent's configuration can belong to a different user, and a command gives up root for good
 * when it obeys one (command_settle_rights()). So each request is a child process that is a whole
 * command for that one configuration, and the caller reads none of them. */
#ifndef STAGGER_NODE_COMMAND_HOST_AGENT_H
#define STAGGER_NODE_COMMAND_HOST_AGENT_H

#include <jansson.h>
#include <stdint.h>

/* Takes the request, and returns the first object of the answer: for one that waits, its first
 * news. If no agent answers, it returns a refusal with the code "no-agent" and what to do. A pause
 * without expected_ms expects agent.expected, and `extra_ms` is added to either. An agent that is
 * silent gets `silence_ms`, and at least the time for one answer. */
json_t *host_agent_ask(const char *config, json_t *request, int64_t extra_ms, int64_t silence_ms);

#endif
