/* Adds to a configuration what is known about the operators of its network: who is late or down, as
 * faults; who is on a list of names; who is paused or jailed; and their time zones. */
#ifndef STAGGER_SIM_RUN_OPERATORS_H
#define STAGGER_SIM_RUN_OPERATORS_H

#include "sim/config/config.h"
#include "sim/genesis/network_file.h"

/* Also replaces names and ranks of validators with their numbers. Returns false with one line in
 * `error` if one is unknown. */
bool operators_settle(struct sim_config *config, const struct genesis *genesis,
                      const struct network_reading *reading, char error[CONFIG_ERROR_MAX]);

#endif
