/* Tells status about a node that catches up without voting (key_listen.c). */
#ifndef STAGGER_NODE_GUARD_KEY_LISTEN_H
#define STAGGER_NODE_GUARD_KEY_LISTEN_H

struct agent;

/* Returns whether a process of the node runs that can sign nothing. */
bool key_is_node_listening(const struct agent *agent);
/* Returns whether the node has yet to catch up in that way. */
bool key_is_listening_due(const struct agent *agent);
/* Returns whether that is over, and the agent has failed to take its line out of config.toml. */
bool key_is_listening_stuck(const struct agent *agent);

#endif
