/* Tells how the nodes treat a transaction that chain_submit() or chain_resume() still sends. */
#ifndef STAGGER_NODE_CHAIN_SUBMIT_H
#define STAGGER_NODE_CHAIN_SUBMIT_H

#include <stdint.h>

struct chain;

/* Returns the zclock_mono() at which a node has last refused it while none has taken it, or 0. A
 * node that has restarted does so until its next block. `ticket` can be 0. */
int64_t submit_get_refused_ms(const struct chain *chain, uint64_t ticket);

#endif
