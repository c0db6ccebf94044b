/* Reads an upgrade plan from JSON as operators have it: the output of `query upgrade next-plan`, of
 * INTERX or of a proposal, however it is wrapped. Only the fields that a genesis depends on are
 * read. */
#ifndef STAGGER_NODE_GENESIS_PLAN_H
#define STAGGER_NODE_GENESIS_PLAN_H

#include <stdint.h>

#include "proto/base/fault.h"

#define GENESIS_PLAN_TEXT_MAX 128
#define GENESIS_PLAN_TRIAL_BLOCKS 60 /* blocks: T of the protocol */

struct genesis_plan_file {
    char name[GENESIS_PLAN_TEXT_MAX];
    char old_chain_id[GENESIS_PLAN_TEXT_MAX], new_chain_id[GENESIS_PLAN_TEXT_MAX];
    char rollback_checksum[GENESIS_PLAN_TEXT_MAX];
    uint64_t time;         /* Unix; 0: it has none */
    bool has_invalid_time; /* it has one that cannot be read */
    bool same_chain;       /* the chain keeps its data and continues with the new binary */
    bool is_rolling;       /* it does so without a halt, and needs no handler */
    bool known;
};

/* Parses the plan in a canonical JSON text. plan->known is false if the text has none. */
void genesis_plan_parse(const char *text, struct genesis_plan_file *plan);

/* Reads the plan from a JSON file. Returns false with a fault if the file has no plan, or its time
 * is not valid. */
MUST_CHECK bool genesis_plan_read_file(const char *path, struct genesis_plan_file *plan,
                                       struct fault *fault);

/* Returns the initial height of the rollback genesis for `attempt`, where 1 is the first rollback
 * (coord/UPGRADE.md, "The ladder"). `stored` is the last block that the old chain, `old_id`, has
 * stored. Returns 0 if the attempt has no genesis, because the chain continues with its data. */
uint64_t genesis_plan_compute_initial_height(const struct genesis_plan_file *plan,
                                             const char *old_id, uint64_t stored, uint32_t attempt);

#endif
