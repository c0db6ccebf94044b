/* Makes a node obey `halt-height`, as the versions of Cosmos SDK do. The flag --halt-height
 * overrules the variable (DCLD_HALT_HEIGHT), which overrules config/app.toml; all are read at the
 * start.
 *
 *     version's name has   at halt-height = H                     each further start
 *     -sdk-0.47            executes H and exits with status 130   executes one more block, and exits
 *     -sdk-0.50.9          executes H, stores H + 1, and lives on exits with status 1
 *     -sdk-0.50.10         stores H without executing it, lives on    the same
 *
 * Without such a name, sekaid and dcld behave like 0.47 and simd like 0.50.10. Only the two later
 * ones report the height in the query Config.
 *
 * A node replays the shared log at each start, so data/halted stands in for the height of its
 * database: it has the last block that the node executed before a halt. */
#ifndef STAGGER_SIM_DEVNET_NODE_HALT_H
#define STAGGER_SIM_DEVNET_NODE_HALT_H

#include "sim/devnet/dir.h"

#define NODE_HALT_CONFIG_QUERY "/cosmos.base.node.v1beta1.Service/Config"

enum node_halt_kind { HALT_EXITS_AFTER, HALT_STAYS_AFTER, HALT_STAYS_BEFORE };

struct node_halt {
    enum node_halt_kind kind;
    int64_t height;     /* the setting; 0: none */
    int64_t last_block; /* that this run executes; INT64_MAX: there is no such end */
};

/* Reads the node's halt height. `signed_height` is the last block that its validator has signed. */
struct node_halt node_halt_read(const struct devnet_node *node, int64_t signed_height);

/* Writes `executed` to data/halted. */
MUST_CHECK bool node_halt_record(const char *home, int64_t executed, struct fault *fault);

/* Returns the encoded answer to the query Config, to be freed. */
uint8_t *node_halt_encode_config(const struct node_halt *halt, size_t *size);

#endif
