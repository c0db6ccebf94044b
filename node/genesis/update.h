/* Converts an exported state into the genesis of the next version.
 *
 *     export ----+                     module without a rule: streamed, record by record
 *     example ---+--> module by module                                               \
 *     rules -----+                     module with one: through jq or past it, merged +--> output, and a report
 *
 * The result depends on the export's content and not on its formatting, as the names of every
 * object are sorted by their bytes. So everyone who converts the same state gets the same bytes.
 *
 * The chain id is the one requested, else the plan's, else the old one. The initial height is the
 * one requested, else 1 under a new id, and one above the last stored block under the old id. The
 * genesis time is the export's. */
#ifndef STAGGER_NODE_GENESIS_UPDATE_H
#define STAGGER_NODE_GENESIS_UPDATE_H

#include "coord/units.h"
#include "node/genesis/plan.h"
#include "node/genesis/changes.h"
#include "node/genesis/rules.h"
#include "proto/genesis/state.h"

#define UPDATE_DROPS_MAX 64
#define UPDATE_ID_MAX 50 /* CometBFT's limit */
#define UPDATE_TIME_MAX 64

/* What the operator requests for the new genesis. */
struct update_options {
    const char *chain_id;                 /* NULL: see above */
    uint64_t initial_height;              /* 0: see above */
    const struct genesis_plan_file *plan; /* NULL: the one in the state, if any */
    const char *drops[UPDATE_DROPS_MAX];  /* paths that can be dropped even if they hold funds */
    size_t drop_count;
};

/* The chain id and initial height of the new genesis and of the export, and the genesis time. */
struct update_chain {
    char id[UPDATE_ID_MAX + 1], old_id[UPDATE_ID_MAX + 1];
    uint64_t height, old_height;
    char time[UPDATE_TIME_MAX]; /* with its quotes */
};

/* Adds a path to those that can be dropped with their data (--drop). Fails if it is empty, or there
 * are too many. */
MUST_CHECK bool update_allow_drop(struct update_options *options, const char *place,
                                  struct fault *fault);

/* Checks that `id` is a valid chain id. Otherwise the fault gives the reason. */
MUST_CHECK bool update_check_chain_id(const char *id, struct fault *fault);

/* Reads the pending upgrade plan (next_plan) from the state. plan->known is false if there is
 * none. */
MUST_CHECK bool update_read_pending_plan(struct state *state, struct genesis_plan_file *plan,
                                         struct fault *fault);

/* Checks that the state's chain, `id`, can have halted for the plan. A plan for a different old
 * chain id passes if it is pending in the state, because the chain halts whatever id the plan
 * gives. */
MUST_CHECK bool update_check_plan_chain(struct state *state, const struct genesis_plan_file *plan,
                                        const char *id, struct fault *fault);

/* Reads the export's chain id, height and time into `chain`, and chooses the new id (the requested
 * one, else the plan's, else the old) and height (the requested one, else 1 under a new id, or the
 * export's plus 1). Fails if `export` is not an exported state. */
MUST_CHECK bool update_choose_chain(struct state *export, const struct update_options *options,
                                    struct update_chain *chain, struct fault *fault);

/* Converts `export` into the new binary's genesis, writes that to `sink`, and lists the changes in
 * `report`. `example` is that binary's default genesis. After a fault the output must be
 * discarded. */
MUST_CHECK bool update_write_genesis(struct state *export, struct state *example,
                                     const struct rules *rules,
                                     const struct update_options *options,
                                     const struct state_sink *sink, struct changes *report,
                                     struct fault *fault);

/* Writes the new genesis like update_write_genesis(), to a `path` as output_begin() takes it, and
 * sets its SHA-256. `report` can be NULL. */
MUST_CHECK bool update_save_genesis(struct state *export, struct state *example,
                                    const struct rules *rules, const struct update_options *options,
                                    const char *path, struct changes *report,
                                    uint8_t hash[HASH_SIZE], struct fault *fault);

/* Sets `address` to the lowest consensus address among KIRA's ACTIVE validators, in bech32, or to
 * "" if there is none. */
MUST_CHECK bool update_choose_proposer(struct state *export, char address[128],
                                       struct fault *fault);

#endif
