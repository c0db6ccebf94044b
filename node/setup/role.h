/* Finds out whether a node is a validator, so that `stagger setup` asks for a key only if one is
 * needed. A key that no validator has is not enough to say no: a node whose key file is missing
 * invents one. The running agent applies the same doubts (node/state/role.h). */
#ifndef STAGGER_NODE_SETUP_ROLE_H
#define STAGGER_NODE_SETUP_ROLE_H

#include "node/setup/network.h"

enum found_role_kind {
    FOUND_ROLE_UNKNOWN, /* the node does not answer, or is still catching up */
    FOUND_VALIDATOR,    /* in the set or out of it */
    FOUND_FOLLOWER,
    FOUND_IN_DOUBT, /* its key is no validator's, but it should probably be */
};

struct found_role {
    enum found_role_kind kind;
    const char *doubt; /* static; the reason for FOUND_IN_DOUBT, as in "it has a remote signer" */
};

struct role_search {
    const struct host *host;
    const struct host_node *node; /* NULL: only its RPC is known */
    const struct network *network;
    const char *url;       /* that `network` was asked at */
    const char *agent_dir; /* in which an earlier agent has its files */
};

/* Asks the node for its key and the chain's validators, and reads its files and the agent's. */
struct found_role role_find(const struct role_search *search);

/* Writes the value of a key in the config.toml of this home, or `usual` if it has none. */
void role_read_node_setting(const struct host *host, const char *home, const char *key,
                            const char *usual, char out[HOST_PATH_MAX]);

#endif
