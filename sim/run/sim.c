#include "sim/run/sim.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/input.h"
#include "proto/base/versions.h"
#include "sim/history/history.h"
#include "sim/run/describe.h"
#include "sim/run/job.h"
#include "sim/run/merge.h"
#include "proto/base/option.h"
#include "sim/run/options.h"
#include "sim/run/shrink.h"
#include "sim/run/vary.h"

/* --- one seed --- */

/* The first row's run is the one that the trace and the page show. */
static bool run_row(struct job *job, enum strategy strategy, uint64_t seed)
{
    struct sim_config config = job->config; /* borrows what the job's owns */
    bool first = job->row_count == 0;
    config.strategy = strategy;
    struct run run = {.config = &config, .genesis = &job->genesis, .seed = seed};
    run.trace = first ? job->outputs[OUTPUT_TRACE].file : NULL;
    run.history = first && job->outputs[OUTPUT_HTML].file ? &job->history : NULL;
    run.progress =
        config.quiet ? NULL : progress_create(words_strategy(strategy_name(strategy)), 1000);
    bool ok = run_one(&run);
    progress_end(&run.progress);
    if (!ok) {
        memcpy(job->error, run.error, sizeof job->error);
        return false;
    }
    run.result.basis = &job->basis;
    job->rows[job->row_count++] = run.result;
    return true;
}

/* A scenario is written when it was asked for and the run failed. */
static bool run_single(struct job *job)
{
    struct output *shrunk = &job->outputs[OUTPUT_SHRINK];
    enum strategy strategy;
    describe_commands(&job->config, 1, &job->basis);
    for (size_t i = 0; sweep_strategy(&job->config, i, &strategy); i++) {
        if (!run_row(job, strategy, job->config.seed_first))
            return false;
        job->status = run_worse(job->status, sweep_judge(&job->config, &job->rows[i], &job->files));
    }
    shrunk->unused = !shrink_wants(&job->rows[0]);
    if (shrunk->file && !shrunk->unused)
        shrink_run(&job->config, &job->genesis, &job->rows[0], job->basis.command, shrunk->file);
    return true;
}

/* --- many seeds --- */

/* The page and the trace show a typical run, which is played once more for them. */
static bool run_seeds_of(struct job *job)
{
    struct output *outputs = job->outputs;
    enum strategy strategy;
    struct sweep sweep = {.config = &job->config,
                          .genesis = &job->genesis,
                          .group = &job->group,
                          .basis = &job->basis,
                          .rows = &job->files,
                          .summaries = job->summaries,
                          .asks = job->config.runs,
                          .shrunk = outputs[OUTPUT_SHRINK].file};
    bool ok = sweep_run(&sweep);
    outputs[OUTPUT_SHRINK].unused = !sweep.told;
    job->status = sweep.status;
    job->summary_count = sweep.summary_count;
    if (!ok) {
        memcpy(job->error, sweep.error, sizeof job->error);
        return false;
    }
    const struct summary *ours = &job->summaries[0];
    answer_describe_runs(&job->answer, job->summaries, job->summary_count);
    if ((!outputs[OUTPUT_HTML].file && !outputs[OUTPUT_TRACE].file) || ours->runs == 0)
        return true;
    (void)sweep_strategy(&job->config, 0, &strategy);
    return run_row(job, strategy,
                   ours->spreads[summary_get_main_figure(ours)].count
                       ? ours->typical_seed
                       : run_seeds(&job->config).first);
}

/* --- the kinds of job --- */

static bool run_job(struct job *job)
{
    struct sim_config *c = &job->config;
    const char *idle[KEYS_MAX];
    bool ready =
        network_choose(c, &job->source, &job->genesis, job->error) && sim_job_open_outputs(job);
    if (!mpi_group_agree(&job->group, ready, job->error))
        return false;
    describe_network(c, &job->genesis, &job->source.reading, &job->basis);
    describe_assumptions(c, &job->genesis, &job->source.reading, &job->basis);
    describe_find_idle_options(c, idle);
    describe_idle_options(idle, &job->basis);
    network_clear_source(&job->source);
    sim_job_print_opening(job);
    if (!(c->many_seeds ? run_seeds_of(job) : run_single(job)))
        return false;
    if (job->outputs[OUTPUT_SHRINK].file && job->outputs[OUTPUT_SHRINK].unused)
        fputs("stagger sim: note: --shrink: without effect, since no run has failed\n", stderr);
    sim_job_write_page(job);
    return true;
}

static bool merge_job(struct job *job)
{
    return sim_job_open_outputs(job) && merge_run(job);
}

static bool replay_job(struct job *job)
{
    const struct output *o = job->outputs;
    const struct replay replay = {.config = &job->config,
                                  .read = job->source.reader,
                                  .people =
                                      job->config.quiet ? NULL : sim_job_get_people_stream(job),
                                  .save = o[OUTPUT_SAVE].file,
                                  .json = o[OUTPUT_JSON].file,
                                  .trace = o[OUTPUT_TRACE].file,
                                  .html = o[OUTPUT_HTML].file};
    return history_run_replay(&replay, job->error);
}

/* A descriptor that is closed would be given to the next file that is opened, and what is meant for
 * people would end up in there. Writing to what stands in for it fails as it should. */
static void hold_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDONLY) < 0)
            return;
}

/* Ctrl-C ends after the runs that have begun; the second one at once. */
static void interrupt(int signal)
{
    (void)signal;
    run_interrupted = 1;
}

static void catch_interrupt(void)
{
    struct sigaction action = {.sa_handler = interrupt, .sa_flags = (int)SA_RESETHAND};
    (void)sigaction(SIGINT, &action, NULL);
}

static int sim_run(struct job *job)
{
    bool ran = job->config.merge_count ? merge_job(job)
               : job->config.replay[0] ? sim_job_open_outputs(job) && replay_job(job)
                                       : run_job(job);
    bool closed = outputs_close(job->outputs, OUTPUT_COUNT, ran, job->error);
    if (!ran || !closed)
        return sim_job_fail(job);
    if (!job->config.replay[0])
        sim_job_print_result(job);
    if (run_interrupted)
        fputs("stagger sim: interrupted; the rows of all runs that had begun are written\n",
              stderr);
    return run_interrupted ? RUN_INTERRUPTED : job->status;
}

/* Standard output may be a full disk or a closed pipe: known only after the last byte. */
static int stdout_end(struct job *job, int status)
{
    bool good = fflush(stdout) == 0 && !ferror(stdout);
    if (good || status == RUN_INPUT)
        return status;
    snprintf(job->error, sizeof job->error,
             "standard output: could not be written in full; " OUTPUT_REMEDY);
    return sim_job_fail(job);
}

/* --- processes that mpirun starts --- */

static bool wants_mpi(int argc, char **argv)
{
    for (int i = 0; i < argc; i++)
        if (strcmp(argv[i], "--mpi") == 0)
            return true;
    return false;
}

static bool check_mpi(struct job *job)
{
#ifndef STAGGER_MPI
    if (job->config.mpi)
        return input_fail(job->error,
                          "--mpi: this stagger was built without MPI; install libopenmpi-dev and "
                          "openmpi-bin and build it with -DSTAGGER_MPI=ON, or divide the seeds "
                          "with --shard");
#endif
    if (job->config.mpi && !job->group.begun)
        return input_fail(job->error, "--mpi: it must be written in full");
    job->config.quiet |= job->group.rank > 0; /* the others run seeds */
    return true;
}

/* --- several versions --- */

static int sim_act(struct job *job, int argc, char **argv);

/* One of them, by the scenario that its line names; *passed: the network runs it. */
static int version_play(const struct job *of, const struct config_version *version, int argc,
                        char **argv, bool *passed)
{
    char option[] = "--scenario", quiet[] = "--quiet", name[sizeof version->scenario];
    struct job *job = sim_job_create(of->source.reader);
    memcpy(name, version->scenario, sizeof name);
    job->within = true;
    char **words = sim_job_extend_arguments(argc, argv, (char *const[]){option, name, quiet}, 3);
    int status = sim_act(job, argc + 3, words);
    free(words);
    *passed = job->row_count > 0 && job->rows[0].upgrade.attempt == 0 &&
              !job->rows[0].chain_stopped_for_good;
    sim_job_destroy(job);
    return status;
}

/* All of one network, from number `first` on. Returns the number behind them; a line that does not follow from the one before it is an
 * error. */
static uint32_t network_play(struct job *job, uint32_t first, int argc, char **argv)
{
    const struct config_version *list = job->config.versions, *v = &list[first];
    struct version_try tries[VERSION_LINES_MAX];
    const char *runs = v->from;
    uint32_t count = 0;
    for (;
         first + count < job->config.version_count && strcmp(v->network, list[first].network) == 0;
         v++) {
        struct version_try *one = &tries[count++];
        if (strcmp(runs, v->from) != 0) {
            (void)input_fail(job->error, "%s: %s runs %s when %s is tried, not %s",
                             job->config.scenario, v->network, runs, v->to, v->from);
            job->status = sim_job_fail(job);
            return job->config.version_count;
        }
        one->to = v->to;
        job->status = run_worse(job->status, version_play(job, v, argc, argv, &one->passed));
        runs = one->passed ? v->to : runs;
    }
    if (!job->config.quiet && job->status != RUN_INPUT)
        versions_draw(stdout, list[first].network, list[first].from, tries, count);
    return first + count;
}

static int versions_act(struct job *job, int argc, char **argv)
{
    const struct sim_config *c = &job->config;
    const char *seed = config_given(c, "seed");
    bool written = c->json[0] || c->trace[0] || c->html[0] || c->shrink[0];
    if (job->within || c->many_seeds || written) {
        (void)input_fail(job->error,
                         "%s leads through several versions: %s one of its scenarios, such as %s",
                         c->scenario, job->within ? "a version needs" : "files and seeds are for",
                         c->versions[0].scenario);
        return sim_job_fail(job);
    }
    for (uint32_t i = 0; i < c->version_count && job->status != RUN_INPUT;)
        i = network_play(job, i, argc, argv);
    if (!c->quiet && job->status != RUN_INPUT)
        fprintf(
            stderr,
            "Each version is one run, with the assumptions of its scenario.\nRepeat this: %s%s%s\n",
            c->command, seed ? " --seed " : "", seed ? seed : "");
    return job->status;
}

/* --- the command --- */

static int sim_act(struct job *job, int argc, char **argv)
{
    enum options_action action;
    bool good = options_read(&job->config, argc, argv, &action, job->error) && check_mpi(job);
    if (!mpi_group_agree(&job->group, good, job->error))
        return sim_job_fail(job);
    if (action == OPTIONS_RUN && job->config.version_count > 0)
        return versions_act(job, argc, argv);
    if (job->config.many_seeds)
        catch_interrupt();
    if (action == OPTIONS_RUN && job->config.vary[0].key[0])
        return vary_play_grid(job, argc, argv);
    if (action == OPTIONS_RUN)
        return sim_run(job);
    if (job->group.rank > 0)
        return RUN_WELL;
    if (action == OPTIONS_HELP)
        options_usage(stdout, option_wants_full_help(argc, argv));
    else if (action == OPTIONS_LIST_FAULTS)
        options_list_faults(stdout);
    else
        options_list_scenarios(stdout);
    return RUN_WELL;
}

int sim_main(int argc, char **argv, history_reader *read)
{
    struct job *job = sim_job_create(read);
    hold_descriptors();
    job->group = wants_mpi(argc, argv) ? mpi_group_begin() : MPI_GROUP_ALONE;
    int status = stdout_end(job, sim_act(job, argc, argv));
    mpi_group_end(&job->group);
    sim_job_destroy(job);
    return status;
}
