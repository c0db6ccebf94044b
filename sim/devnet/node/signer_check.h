/* CometBFT's double_sign_check_height. With N in config.toml, a node that has caught up reads the
 * commits of its latest N - 1 blocks once, the newest first, before it votes. If one has a signature
 * of its key, it logs that height at the level "info", and panics. */
#ifndef STAGGER_SIM_DEVNET_NODE_SIGNER_CHECK_H
#define STAGGER_SIM_DEVNET_NODE_SIGNER_CHECK_H

#include "sim/devnet/node/ledger.h"

#define NODE_SIGNATURE_FOUND "found signature from the same key"

struct node_signer_check {
    uint64_t blocks;
    bool is_quiet; /* log_level hides the line with the height */
    /* The height in the file that priv_validator_state_file names. The node signs nothing below it,
     * although it keeps its own state at the usual path. */
    int64_t lowest_vote;
};

struct node_signer_check node_signer_check_read(const char *home);

/* Returns the height of the block in which the check finds this key, or 0. */
int64_t node_signer_check_find(const struct node_signer_check *check,
                               const struct devnet_ledger *ledger,
                               const uint8_t address[ADDRESS_SIZE]);

#endif
