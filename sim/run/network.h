/* Chooses the network that a run simulates, and adds what is known about its operators and
 * hosts. */
#ifndef STAGGER_SIM_RUN_NETWORK_H
#define STAGGER_SIM_RUN_NETWORK_H

#include "proto/block/history.h"
#include "proto/genesis/genesis.h"
#include "sim/config/config.h"

/* Reads or creates the network of this configuration, and adds the kind of chain and the faults of
 * --late to the configuration. `reader` serves --node. Returns false with one line in `error`. Call
 * genesis_clear() in either case. */
bool network_choose(struct sim_config *config, history_reader *reader, struct genesis *genesis,
                    char error[CONFIG_ERROR_MAX]);

#endif
