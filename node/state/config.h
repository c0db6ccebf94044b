/* What an agent gets from the program that runs it: the service (`stagger run`), or a command for a
 * single upgrade. */
#ifndef STAGGER_NODE_STATE_CONFIG_H
#define STAGGER_NODE_STATE_CONFIG_H

#include <czmq.h>
#include <jansson.h>

#include "coord/coord.h"
#include "node/settings/settings.h"

struct control_socket;

struct agent_config {
    zloop_t *loop;                   /* borrowed */
    const struct settings *settings; /* borrowed */
    /* Sends a state to the service manager: "READY=1", "STATUS=...". It can be NULL. */
    void (*notify)(void *owner, const char *state);
    /* Logs a line of at least the level that agent.log asks for. It can be NULL. */
    void (*say)(void *owner, enum coord_level level, const char *text);
    /* Takes the lines about an upgrade in its place, with the name apart. It can be NULL. */
    void (*say_of_upgrade)(void *owner, enum coord_level level, const char *name, const char *text);
    /* Asks for the agent to be destroyed and created again once its handlers have returned, as
     * after an upgrade. */
    void (*anew)(void *owner);
    /* Keeps the control socket open meanwhile, so that commands wait for the next agent. Whoever
     * sets it closes it in the end. It can be NULL. */
    struct control_socket *socket;
    /* Returns a new list of systemd's units that would also start the node. It can be NULL. */
    json_t *(*list_old_units)(const struct settings *settings);
    /* If too few others can compare this node's genesis, it is started only after the operator
     * confirms it with "trust". */
    bool vouches;
    void *owner;
};

#endif
