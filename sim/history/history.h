/* `stagger sim --replay`: shows a range of a real chain's blocks like a simulated run,
 * next to a simulation of the same restarts with agents.
 *
 *     history_reader --> block_history --> analyse.c   finds who was down when, and the halts
 *                                      --> simulate.c  simulates the same network with agents
 *                                      --> report.c    writes the trace and the list of absences
 *                                      --> run.c       runs these, and writes table, rows and page
 *
 * The terms:
 *
 *     a halt     a time without a block that slow blocks and the rounds of absent proposers do not
 *                explain. It lasts if the node still had no later block when it was asked
 *     halted     the sum of what the halts exceed three block times by, as in a simulated run. The
 *                time of slow blocks counts here, because some chains produce none without a
 *                transaction
 *     down       missing from more blocks in a row than late votes explain, or from the first one
 *                after a halt. A vote for nil counts as a signature
 *     restart    how long a validator was down. At a halt it lasts at most until the chain
 *                continued, because an operator who came later had to be called
 */
#ifndef STAGGER_SIM_HISTORY_HISTORY_H
#define STAGGER_SIM_HISTORY_HISTORY_H

#include "proto/block/history.h"
#include "sim/config/config.h"

struct replay {
    const struct sim_config *config;
    history_reader *read;
    FILE *people, *save, *json, *trace, *html; /* NULL: not wanted; people: the text report */
};

/* Runs the whole replay and writes its outputs. Returns false with one line in `error`. */
bool history_run_replay(const struct replay *replay, char error[CONFIG_ERROR_MAX]);

#endif
