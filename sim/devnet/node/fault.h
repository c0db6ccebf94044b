/* Versions that are broken on purpose, to test what follows an upgrade to one. The end of the
 * version's name selects the fault:
 *
 *     v2-no-start         it exits with status 2 at each start
 *     v2-no-blocks        it starts and answers, but signs nothing
 *     v2-stops-after-20   it executes only 20 blocks, from the chain's start or from the upgrade
 *     v2-other-hash       its state has a hash that no other node has, so the first block that it
 *                         executes is its last. Its data stay corrupt for every version. It keeps
 *                         answering, and shows that hash in /abci_info
 *     v2-signs-a-third    it stays in sync, but signs only heights that are a multiple of three
 *     v2-half-pace        it executes one block while the chain makes two, and signs each, too late
 *     v2-no-export        its export panics, as sekaid's does with an entry in the data registry
 *     v2-no-handler       it has the handler of no upgrade, and works well until it needs one
 */
#ifndef STAGGER_SIM_DEVNET_NODE_FAULT_H
#define STAGGER_SIM_DEVNET_NODE_FAULT_H

#include <stdint.h>

enum node_fault_kind {
    FAULT_NONE,
    FAULT_NO_START,
    FAULT_NO_BLOCKS,
    FAULT_STOPS,
    FAULT_OTHER_HASH,
    FAULT_SIGNS_A_THIRD,
    FAULT_NO_EXPORT,
    FAULT_NO_HANDLER,
    FAULT_HALF_PACE,
    NODE_FAULT_COUNT
};

struct node_fault {
    enum node_fault_kind kind;
    int64_t blocks;    /* for FAULT_STOPS: how many it executes */
    const char *words; /* the message that the node logs */
};

/* Returns the deliberate fault that the version's name selects. FAULT_NONE if it selects none or is
 * NULL. */
struct node_fault node_fault_of(const char *version);

#endif
