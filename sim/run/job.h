/* One invocation of `stagger sim`, or one cell of a grid. Only sim/run/ includes this. */
#ifndef STAGGER_SIM_RUN_JOB_H
#define STAGGER_SIM_RUN_JOB_H

#include "sim/base/output.h"
#include "sim/report/answer.h"
#include "sim/run/network.h"
#include "sim/run/sweep.h"

enum output_kind {
    OUTPUT_JSON,
    OUTPUT_CSV,
    OUTPUT_TRACE,
    OUTPUT_HTML,
    OUTPUT_SHRINK,
    OUTPUT_SAVE,
    OUTPUT_COUNT
};

struct job {
    struct sim_config config;
    struct network_source source;
    struct genesis genesis;
    struct basis basis;
    struct mpi_group group; /* alone, or one of many processes: then rank 0 speaks */
    struct output outputs[OUTPUT_COUNT];
    struct report_history history; /* of the run that the page shows */
    struct row_files files;
    struct result rows[STRATEGY_COUNT];
    uint32_t row_count;
    struct summary summaries[STRATEGY_COUNT];
    uint32_t summary_count;
    struct answer answer; /* if there are many runs */
    int status;
    bool within; /* it plays a version of another scenario */
    char error[CONFIG_ERROR_MAX];
};

/* Returns a new job, whose networks come from files or through `reader`. */
struct job *sim_job_create(history_reader *reader);
void sim_job_destroy(struct job *job);

/* Prints the job's error in one line, and returns the exit status. */
int sim_job_fail(const struct job *job);

/* Opens the files that the options name, unless one of them is an input. */
bool sim_job_open_outputs(struct job *job);

/* Returns the stream for people: standard error if a file goes to standard output. */
FILE *sim_job_get_people_stream(const struct job *job);

/* Prints what comes before the runs: the notes, and how the network was read. */
void sim_job_print_opening(const struct job *job);

/* Prints what comes after them: the answer or the rows, and the basis. */
void sim_job_print_result(const struct job *job);

/* Writes the page, if one is wanted. */
void sim_job_write_page(struct job *job);

/* Returns the arguments with `more` after them. The caller frees the array. */
char **sim_job_extend_arguments(int argc, char **argv, char *const *more, int count);

#endif
