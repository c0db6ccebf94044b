/* Tests a genesis by running local nodes of the real binary. Their new keys replace those of as
 * many active validators.
 *
 *     state --> validator keys replaced, all others out --> 1 to 4 nodes on 127.0.0.1 --> blocks, or the binary's error
 *
 * The nodes connect only to each other. Validators are recognized in the formats of KIRA, DCL and
 * the Cosmos SDK's `staking`. Any other genesis is started unchanged, which shows whether the
 * binary accepts the state, but produces no blocks. */
#ifndef STAGGER_NODE_GENESIS_TRIAL_H
#define STAGGER_NODE_GENESIS_TRIAL_H

#include "node/genesis/program.h"
#include "node/genesis/scratch.h"
#include "proto/genesis/state.h"

#define TRIAL_NODES_MAX 4

struct trial_node {
    pid_t pid;
    uint16_t rpc, p2p;
    char home[SCRATCH_MAX + 16], log[SCRATCH_MAX + 32];
    char key[48]; /* public consensus key, base64 */
    char id[48];  /* of the node */
};

struct trial {
    const char *scratch;
    char program[PROGRAM_PATH_MAX];
    struct trial_node nodes[TRIAL_NODES_MAX];
    unsigned count;
    bool blocks;     /* the local nodes are the validators, so they can produce blocks */
    uint64_t height; /* of the last block that was seen */
};

/* Creates the homes of `nodes` nodes and starts them with the genesis. `scratch` is the folder of a
 * worker (scratch.h), so files and processes end with it. */
MUST_CHECK bool trial_start_nodes(struct trial *trial, const char *scratch, struct state *genesis,
                                  const char *program, unsigned nodes, struct fault *fault);

/* Starts the first node again, which has ended, with this binary and a new log. */
MUST_CHECK bool trial_restart_node(struct trial *trial, const char *program, struct fault *fault);

/* Reads the latest block height from a node's RPC on this local port. Returns false if the node
 * does not answer yet. */
bool trial_query_height(uint16_t port, uint64_t *height);

/* Waits about `ms` for a new block, or for the first RPC answer if the nodes cannot produce blocks.
 * A fault gives the module and field if the binary's error does. */
MUST_CHECK bool trial_wait_for_block(struct trial *trial, int64_t ms, struct fault *fault);

#endif
