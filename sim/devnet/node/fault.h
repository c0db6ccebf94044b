/* Programs that are broken on purpose, for what comes after an upgrade to one. The end of the version's name says how:
 *
 *     v2-no-start         it ends at each start, with status 2
 *     v2-no-blocks        it starts and answers, and signs nothing
 *     v2-stops-after-20   it executes 20 blocks, of the chain or behind the upgrade, and no more
 *     v2-other-hash       its state has a hash that no other node has, so the first block that it executes is its last; data that
 *                         it had stay spoilt for every program. It keeps answering, and shows that hash in /abci_info
 *     v2-signs-a-third    it stays in sync, and signs only the blocks whose height is a multiple of three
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
    FAULT_SIGNS_A_THIRD
};

struct node_fault {
    enum node_fault_kind kind;
    int64_t blocks;    /* of FAULT_STOPS */
    const char *words; /* that the program says */
};

struct node_fault node_fault_of(const char *version); /* NULL: none */

#endif
