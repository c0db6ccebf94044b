/* Synthetic networks for the simulator and for tests. */
#ifndef STAGGER_SIM_SYNTHETIC_H
#define STAGGER_SIM_SYNTHETIC_H

#include "proto/genesis/genesis.h"

/* Creates a network with `active` + `inactive` + `paused` + `jailed` shuffled records (1 to
 * VIEW_VALIDATORS_MAX) and this chain id (1 to 63 characters). The same arguments give the same
 * network on every machine. min_validators 0 means two thirds of the active ones, plus one. */
void genesis_synthetic(struct genesis *genesis, const char *chain_id, uint32_t active,
                       uint32_t inactive, uint32_t paused, uint32_t jailed,
                       uint64_t min_validators);

/* Leaves a seat to only the first `seats` ACTIVE validators; the others still have to claim one.
 * With 0, all keep theirs. */
void genesis_seat(struct genesis *genesis, uint64_t seats);

#endif
