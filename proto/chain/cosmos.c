/* The driver for any Cosmos SDK chain, which only reads blocks, the validator set, the upgrade plan
 * and proposals for one. Validators there cannot pause, so no transaction is sent and no key is
 * needed. */
#include "proto/chain/chain.h"

static const struct chain_advice codes[] = {
    {"sdk", 18, NULL, CHAIN_MEANS_FINAL, "invalid request", "look at the log"},
};

const struct chain_driver chain_cosmos = {
    .name = "cosmos",
    .title = "cosmos",
    .program = "", /* matches any name */
    .application = "SimApp",
    .prefix = "cosmos",
    .query = &query_cosmos,
    .kind = CHAIN_OPEN,
    .signal_path = "/celestia.signal.v1.Query/GetUpgrade",
    .empty_blocks = true,
    .watches_only = true,
    .other_keys = true,
    .modules_vary = true,
    .topics = CHAIN_STATUS | CHAIN_SET | CHAIN_PLAN | CHAIN_SELF | CHAIN_PROPOSALS,
    .advice = codes,
    .advice_count = sizeof codes / sizeof codes[0],
};
