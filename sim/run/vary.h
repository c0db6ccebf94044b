/* `--vary KEY=A,B --vary OTHER=C,D` repeats the runs for each pair of values: a grid. All cells
 * play the same seeds, so their differences come from the values and less from chance. */
#ifndef STAGGER_SIM_VARY_H
#define STAGGER_SIM_VARY_H

#include "sim/run/job.h"

/* Plays the grid that the job's options describe, and writes its outputs. The arguments are those
 * from which the options were read. Returns the exit status. */
int vary_play_grid(struct job *job, int argc, char **argv);

#endif
