/* The past of a Cosmos devnet that is made for trying stagger.
 *
 * Turns are drawn only once a chain has 256 blocks from a multiple of 256 (coord/OPEN.md), and among
 * seven equal validators each is first in the queue once in four minutes. So such a devnet begins
 * with those blocks, at a height shortly before that happens to validator 0:
 *
 *     initial height        + 256          + 384      + 512      + 640
 *          |--- the past ---|--------------|----------|----------|------------>
 *          made without rest, the devnet    validator 0 has a permit, and at the
 *          and dated back     is up         draws in between
 *
 * Later turns come as on any chain. Nothing is stored for this: the first chain of a devnet has a
 * past if it is a Cosmos chain and does not begin at height 1.
 */
#ifndef STAGGER_SIM_DEVNET_PAST_H
#define STAGGER_SIM_DEVNET_PAST_H

#include "sim/devnet/dir.h"

struct devnet_plan;

/* Gives the plan of a genesis its initial height, and dates it back by the blocks of the past. */
void devnet_past_plan(struct devnet_plan *plan, int64_t block_ms);

/* Returns the last height of this chain's past, or 0 if it has none. */
int64_t devnet_past_get_end(const struct devnet_dir *dir);

#endif
