/* Chooses the network that a run simulates, and adds what is known about its operators and
 * hosts. */
#ifndef STAGGER_SIM_RUN_NETWORK_H
#define STAGGER_SIM_RUN_NETWORK_H

#include "sim/config/config.h"
#include "sim/genesis/network_file.h"

/* A network as it was read. The cells of a grid share it, since a pipe can be read only once and a
 * node's answers change. It starts as zeros, apart from the reader. */
struct network_source {
    history_reader *reader; /* serves --node */
    char name[1200];        /* what was read, and how; empty: nothing yet */
    struct genesis genesis;
    struct network_reading reading;
};

/* Reads or creates the network of this configuration, and completes the configuration with what
 * follows from it. Returns false with one line in `error`. Call genesis_clear() in either case. */
bool network_choose(struct sim_config *config, struct network_source *source,
                    struct genesis *genesis, char error[CONFIG_ERROR_MAX]);

/* Returns whether the configuration's validators exist, and are not invented. */
bool network_is_real(const struct sim_config *config);

void network_clear_source(struct network_source *source);

#endif
