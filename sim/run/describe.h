/* Writes the basis of a run (sim/report/basis.h) from its configuration, once the network is
 * chosen: how that was read, every option that has an effect, and notes on those that have none. */
#ifndef STAGGER_SIM_RUN_DESCRIBE_H
#define STAGGER_SIM_RUN_DESCRIBE_H

#include "sim/config/config.h"
#include "sim/genesis/network_file.h"

/* Adds the sentences and notes about a network that was read. Does nothing for an invented one. */
void describe_network(const struct sim_config *config, const struct genesis *genesis,
                      const struct network_reading *reading, struct basis *basis);

/* Adds each option that can have an effect, with its value and where that came from. */
void describe_assumptions(const struct sim_config *config, const struct genesis *genesis,
                          const struct network_reading *reading, struct basis *basis);

/* Sets the commands that repeat one run, and the first `runs` runs. */
void describe_commands(const struct sim_config *config, uint64_t runs, struct basis *basis);

/* Sets reasons[i] to why the given option i has no effect, and all others to NULL. */
void describe_find_idle_options(const struct sim_config *config, const char *reasons[KEYS_MAX]);

/* Adds a note for each of these reasons, with the options that it applies to. */
void describe_idle_options(const char *const reasons[KEYS_MAX], struct basis *basis);

#endif
