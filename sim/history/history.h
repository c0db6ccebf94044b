/* `stagger sim --replay`: shows a range of a real chain's blocks like a simulated run,
 * next to a simulation of the same restarts with agents.
 *
 *     history_reader --> block_history --> analyse.c   finds who was down when, and any halt
 *                                      --> simulate.c  simulates the same network with agents
 *                                      --> report.c    writes the trace and the list of absences
 *                                      --> run.c       runs these, and writes table, rows and page
 *
 * The terms:
 *
 *     halted     the summed time beyond three block times without a block, as in a simulated run.
 *                The time of slow blocks counts here, because some chains produce none without a
 *                transaction
 *     the halt   the longest such gap, if rounds that waited for a proposer do not explain it
 *     down       missing from two or more blocks in a row, or from the first one after a halt. A
 *                vote for nil counts as a signature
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
    const char *command;                       /* the command that repeats it */
    FILE *people, *save, *json, *trace, *html; /* NULL: not wanted; people: the text report */
};

/* Runs the whole replay and writes its outputs. Returns false with one line in `error`. */
bool history_run_replay(const struct replay *replay, char error[CONFIG_ERROR_MAX]);

#endif
