/* Tells the nodes of a devnet which votes exist for the next block, as real nodes learn from their
 * peers. The chain process writes the file `round` of each chain, and nodes read it for
 * /consensus_state. It is one line:
 *
 *     HEIGHT ROUND STEP BLOCK VOTES          42 0 4 000000000000 v-v-
 *
 * BLOCK is the start of the proposed block's hash. VOTES has a letter for each node. */
#ifndef STAGGER_SIM_DEVNET_ROUND_FILE_H
#define STAGGER_SIM_DEVNET_ROUND_FILE_H

#include "sim/devnet/dir.h"

#define DEVNET_ROUND_FILE "round"
#define DEVNET_ROUND_NO_BLOCK "000000000000"

/* The steps that a devnet shows, with CometBFT's numbers. */
enum devnet_step {
    DEVNET_STEP_NEW_HEIGHT = 1,
    DEVNET_STEP_IDLE = 2,
    DEVNET_STEP_PROPOSE = 3,
    DEVNET_STEP_PREVOTE = 4,
    DEVNET_STEP_PRECOMMIT = 6,
    DEVNET_STEP_COMMIT = 8,
};

enum { DEVNET_NO_VOTE = '-', DEVNET_PREVOTED = 'v', DEVNET_PRECOMMITTED = 'c' };

struct devnet_round {
    int64_t height;
    int32_t round;
    enum devnet_step step;
    char block[sizeof DEVNET_ROUND_NO_BLOCK];
    char votes[DEVNET_NODES_MAX + 1]; /* by node */
};

/* Returns a round without a proposal and without votes. */
struct devnet_round devnet_round_make(int64_t height, int32_t round, enum devnet_step step);

/* Writes the file. If that fails, nodes show older votes or none. */
void devnet_round_write(const struct devnet_dir *dir, const struct devnet_round *round);
/* Reads the file. Returns false if it is missing or damaged. */
MUST_CHECK bool devnet_round_read(const struct devnet_dir *dir, struct devnet_round *round);

#endif
