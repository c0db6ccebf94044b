/* The file `pace` in a node's home, with which a test makes the node take time to catch up. Without
 * it, a node has all blocks at once.
 *
 *     HEIGHT BLOCKS     its data reach to this height; it executes so many further blocks in a second
 *
 * It is read at the node's start. The pace also holds when a running node has fallen behind. */
#ifndef STAGGER_SIM_DEVNET_NODE_PACE_H
#define STAGGER_SIM_DEVNET_NODE_PACE_H

#include <stdint.h>

struct node_pace {
    int64_t blocks_per_s; /* 0: any number */
    int64_t last_block;   /* that the node can have by now */
};

struct node_pace node_pace_read(const char *home);

/* Allows the blocks of the next period to a node that has this head. No time is saved up. */
void node_pace_allow(struct node_pace *pace, int64_t head, int64_t period_ms);

#endif
