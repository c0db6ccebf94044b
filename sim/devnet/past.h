/* The past of a Cosmos devnet that is made for trying stagger.
 *
 * Turns are drawn only once a chain has 256 blocks from a multiple of 256 (coord/OPEN.md), and
 * among seven equal validators each is first in the queue once in four minutes. So such a devnet
 * begins with those blocks, and with keys for which that soon happens to validator 0:
 *
 *         512               768            896        1024       1152
 *          |--- the past ---|--------------|----------|----------|------------>
 *          made without rest, the devnet    validator 0 has a permit, and at the
 *          and dated back     is up         draws in between
 *
 * Later turns come as on any chain. Nothing is stored for this: the first chain of a devnet has a
 * past if it is a Cosmos chain and begins at height 512.
 */
#ifndef STAGGER_SIM_DEVNET_PAST_H
#define STAGGER_SIM_DEVNET_PAST_H

#include "sim/devnet/dir.h"

struct devnet_plan;
struct devnet_seat;

/* Replaces the validators' random keys until validator 0 has those permits. */
MUST_CHECK bool devnet_past_choose_keys(const struct devnet_dir *dir, const char *chain_id,
                                        struct devnet_seat *seats, struct fault *fault);

/* Gives the plan of a genesis its initial height, and dates it back by the blocks of the past. */
void devnet_past_plan(struct devnet_plan *plan, int64_t block_ms);

/* Returns the last height of this chain's past, or 0 if it has none. */
int64_t devnet_past_get_end(const struct devnet_dir *dir);

#endif
