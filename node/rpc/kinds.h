/* The limit for each kind of reply of a node: how much memory it can take, and which of its parts
 * nobody reads (sieve.h). */
#ifndef STAGGER_NODE_RPC_KINDS_H
#define STAGGER_NODE_RPC_KINDS_H

#include "node/rpc/sieve.h"

struct rpc_kind {
    const char *name;   /* as rpc_call() is given it */
    const char *method; /* that the node is asked */
    struct sieve_limit limit;
};

/* Returns the kind with this name. A method without an entry is asked as it is, and gets
 * RPC_MEMORY_USUAL; `name` is borrowed then. */
struct rpc_kind rpc_kind_find(const char *name);

#endif
