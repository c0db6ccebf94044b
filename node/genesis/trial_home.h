/* The internals of a genesis test (trial.h): the modified state, and the home of each node. */
#ifndef STAGGER_NODE_GENESIS_TRIAL_HOME_H
#define STAGGER_NODE_GENESIS_TRIAL_HOME_H

#include "node/genesis/trial.h"

/* Creates the home of node `number` with the binary's `init`, chooses its ports and reads its new
 * keys. */
MUST_CHECK bool trial_home_create(struct trial *trial, unsigned number, const char *chain_id,
                                  struct fault *fault);

/* Configures node `number` to listen on loopback only, with the other local nodes as its only
 * peers. All homes must exist. */
MUST_CHECK bool trial_home_configure(const struct trial *trial, unsigned number,
                                     struct fault *fault);

/* Writes the genesis with the local test nodes' keys as validator keys, lowers trial->count to the
 * nodes that became validators, and sets trial->blocks. If it finds no validators in a known
 * format, it writes the genesis unchanged and clears trial->blocks. */
MUST_CHECK bool trial_write_state(struct trial *trial, struct state *genesis,
                                  const struct state_sink *sink, struct fault *fault);

/* Sets the fault to the error in a node's log, with the module and field that it mentions, or to
 * `otherwise` if there is none. Always returns false. */
bool trial_report_failure(const char *log, const char *otherwise, struct fault *fault);

#endif
