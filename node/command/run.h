/* Runs the agent as a process: as a service (`stagger run`), or in the foreground for one upgrade
 * (`stagger upgrade run`). Both are the same agent with the same settings, signals and files; a
 * struct run_way holds what differs. */
#ifndef STAGGER_NODE_COMMAND_RUN_H
#define STAGGER_NODE_COMMAND_RUN_H

#include "node/agent/agent.h"
#include "node/command/commands.h"

/* Callbacks that adapt the agent to a command. Their `owner` is the call's `wishes`. */
struct run_way {
    /* Overrides or rejects settings, each time they are read. */
    bool (*settle)(void *owner, struct settings *settings, struct fault *fault);
    /* Can replace the agent's callbacks. To replace their owner, it must replace them all. */
    void (*begin)(void *owner, struct agent_config *config);
    void (*begun)(void *owner, struct agent *agent);
    /* Returns whether a new agent takes over, after the loop has ended. */
    bool (*goes_on)(void *owner);
    enum command_status (*ended)(void *owner);
};

/* Runs the agent until it ends, and returns the exit status. `way` is NULL for `stagger run`. */
int run_agent(struct command_call *call, const struct run_way *way);

#endif
