/* Many seeds of one configuration: rows, summary, and of what fails the command that repeats it. */
#ifndef STAGGER_SIM_SWEEP_H
#define STAGGER_SIM_SWEEP_H

#include "sim/report/summary.h"
#include "sim/run/mpi_run.h"

struct row_files { /* where rows go; NULL: nowhere */
    FILE *json, *csv;
    bool begun;
};

struct sweep {
    const struct sim_config *config;
    const struct genesis *genesis;
    const struct mpi_group *group;
    struct basis *basis; /* the sweep sets its commands */
    struct row_files *rows;
    struct summary *summaries; /* out: one for each strategy, which the caller clears */
    char label[32];            /* of the progress; "": the strategy */
    bool asks; /* what becomes of the network is the answer: only broken invariants are failures */
    FILE *shrunk; /* for the scenario of the first run that fails; NULL: none was asked for */

    /* out */
    uint32_t summary_count;
    int status; /* the worst of all runs */
    uint64_t failed_count;
    struct result first_failed;
    bool told; /* something was written to `shrunk` */
    char error[CONFIG_ERROR_MAX];
};

/* Returns false with sweep->error when the configuration does not fit or memory is short. */
bool sweep_run(struct sweep *sweep);

/* Strategy number i of those that a configuration asks for; false behind the last. */
bool sweep_strategy(const struct sim_config *config, size_t i, enum strategy *strategy);

/* Notes a row: its exit status with the expectations, the row in the results. Returns the status. */
int sweep_judge(const struct sim_config *config, const struct result *row, struct row_files *files);

#endif
