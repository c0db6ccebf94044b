#include "sim/run/sim.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/input.h"
#include "proto/base/versions.h"
#include "sim/base/output.h"
#include "sim/report/words.h"
#include "sim/run/merge.h"
#include "sim/run/network.h"
#include "sim/run/options.h"
#include "sim/run/shrink.h"
#include "sim/run/sweep.h"
#include "sim/run/vary.h"
#include "sim/history/history.h"

enum output_kind {
    OUTPUT_JSON,
    OUTPUT_CSV,
    OUTPUT_TRACE,
    OUTPUT_HTML,
    OUTPUT_SHRINK,
    OUTPUT_SAVE,
    OUTPUT_COUNT
};

/* One invocation. */
struct job {
    struct sim_config config;
    struct genesis genesis;
    struct mpi_group group; /* alone, or one of many processes: then rank 0 speaks */
    struct output outputs[OUTPUT_COUNT];
    struct report_history history; /* of the run that the page shows */
    struct row_files files;
    struct result rows[STRATEGY_COUNT];
    uint32_t row_count;
    int status;
    bool within;          /* it plays a version of another scenario */
    history_reader *read; /* of a real chain's blocks */
    struct job *among;    /* it is one cell of this one's grid; NULL: none */
    struct summary summary;
    char varied[2][80], label[32]; /* label: "3 of 8" */
    char error[CONFIG_ERROR_MAX];
};

/* One line, whatever names of files it quotes. */
static int fail(const struct job *job)
{
    const char *error = job->error;
    if (job->group.rank > 0)
        return RUN_WELL;
    fputs("stagger sim: ", stderr);
    for (; *error; error++)
        putc((unsigned char)*error < ' ' || *error == 0x7f ? '?' : *error, stderr);
    putc('\n', stderr);
    return RUN_INPUT;
}

/* Where the table goes: beside files that go to standard output. */
static FILE *people_stream(const struct job *job)
{
    for (size_t i = 0; i < OUTPUT_COUNT; i++)
        if (strcmp(job->outputs[i].path, "-") == 0)
            return stderr;
    return stdout;
}

/* --- one seed --- */

static bool run_row(struct job *job, enum strategy strategy)
{
    struct sim_config config = job->config; /* borrows what the job's owns */
    bool first = job->row_count == 0;
    config.strategy = strategy;
    struct run run = {.config = &config, .genesis = &job->genesis};
    run.seed = run_seeds(&config).first;
    run.trace = first ? job->outputs[OUTPUT_TRACE].file : NULL;
    run.history = first && job->outputs[OUTPUT_HTML].file ? &job->history : NULL;
    run.progress = config.quiet ? NULL : progress_create(strategy_name(strategy), 1000);
    bool ok = run_one(&run);
    progress_end(&run.progress);
    if (!ok) {
        memcpy(job->error, run.error, sizeof job->error);
        return false;
    }
    job->rows[job->row_count++] = run.result;
    job->status = run_worse(job->status, sweep_judge(&config, &run.result, &job->files));
    return true;
}

static bool run_rows(struct job *job)
{
    enum strategy strategy;
    job->config.compare |= job->config.upgrade.kind && job->outputs[OUTPUT_HTML].file;
    for (size_t i = 0; sweep_strategy(&job->config, i, &strategy); i++)
        if (!run_row(job, strategy))
            return false;
    return true;
}

/* A scenario is written when it was asked for and the run failed. */
static bool run_single(struct job *job)
{
    struct output *shrunk = &job->outputs[OUTPUT_SHRINK];
    if (!run_rows(job))
        return false;
    shrunk->unused = !shrink_wants(&job->rows[0]);
    if (shrunk->file && !shrunk->unused)
        shrink_run(&job->config, &job->genesis, &job->rows[0], job->config.command, shrunk->file);
    return true;
}

/* --- many seeds --- */

/* The page shows the first seed's run, which is run once more for it. */
static bool draw_first(struct job *job)
{
    struct row_files files = job->files;
    size_t used = strlen(job->config.command);
    snprintf(job->config.command + used, CONFIG_COMMAND_MAX - used, " --seed %" PRIu64,
             run_seeds(&job->config).first);
    job->files = (struct row_files){NULL, NULL, true}; /* its row is there already */
    bool ok = run_rows(job);
    job->files = files;
    return ok;
}

static bool run_seeds_of(struct job *job)
{
    struct output *outputs = job->outputs;
    struct sweep sweep = {.config = &job->config,
                          .genesis = &job->genesis,
                          .group = &job->group,
                          .command = job->config.command,
                          .rows = job->among ? &job->among->files : &job->files,
                          .first = &job->summary,
                          .people = job->among ? NULL : people_stream(job),
                          .asks = job->among || job->config.runs,
                          .shrunk = outputs[OUTPUT_SHRINK].file};
    memcpy(sweep.label, job->label, sizeof sweep.label);
    bool ok = sweep_run(&sweep);
    outputs[OUTPUT_SHRINK].unused = !sweep.told;
    job->status = sweep.status;
    if (!ok)
        memcpy(job->error, sweep.error, sizeof job->error);
    return ok && (!outputs[OUTPUT_HTML].file || draw_first(job));
}

/* --- the files --- */

/* What was read is not written over. */
static bool refuse_input(struct job *job, const struct output *output)
{
    const struct sim_config *c = &job->config;
    const char *const inputs[] = {c->genesis, c->scenario, c->replay};
    for (uint32_t i = 0; strcmp(output->path, "-") != 0 && i < c->merge_count + 3; i++)
        if (output_same(output->path, i < 3 ? inputs[i] : c->merge[i - 3]))
            return input_fail(job->error,
                              "--%s: %.200s is an input of this run; pass a different file",
                              output->option, output->path);
    return true;
}

/* Its files are those of the grid, or of rank 0. */
static void leave_files(struct sim_config *config)
{
    char *const paths[] = {config->json, config->csv,    config->trace,
                           config->html, config->shrink, config->save};
    for (size_t i = 0; i < OUTPUT_COUNT; i++)
        paths[i][0] = '\0';
}

static bool open_outputs(struct job *job)
{
    const struct sim_config *c = &job->config;
    struct output *o = job->outputs;
    if (job->among || job->group.rank > 0)
        leave_files(&job->config);
    o[OUTPUT_JSON] = (struct output){.option = "json", .path = c->json};
    o[OUTPUT_CSV] = (struct output){.option = "csv", .path = c->csv};
    o[OUTPUT_TRACE] = (struct output){.option = "trace", .path = c->trace};
    o[OUTPUT_HTML] = (struct output){.option = "html", .path = c->html};
    o[OUTPUT_SHRINK] = (struct output){.option = "shrink", .path = c->shrink};
    o[OUTPUT_SAVE] = (struct output){.option = "save", .path = c->save};
    for (size_t i = 0; i < OUTPUT_COUNT; i++)
        if (!refuse_input(job, &o[i]))
            return false;
    return outputs_open(o, OUTPUT_COUNT, job->error);
}

/* --- what people see --- */

static void write_page(struct job *job)
{
    const struct sim_config *c = &job->config;
    struct charter rules;
    char charter[CHARTER_TEXT_MAX] = "", source[600];
    if (!c->upgrade.kind &&
        c->chain != CHAIN_OPEN && /* only turns on a chain with pauses have one */
        world_charter(c, &job->genesis, &rules, job->error))
        (void)charter_text(&rules, charter);
    if (c->genesis[0] || c->node[0])
        snprintf(source, sizeof source, "%s", c->genesis[0] ? c->genesis : c->node);
    else
        snprintf(source, sizeof source, "a synthetic network");
    const struct report report = {
        .chain_id = job->genesis.chain_id,
        .source = source,
        .command = job->config.command,
        .charter = charter,
        .records = job->genesis.records,
        .record_count = job->genesis.record_count,
        .rows = job->rows,
        .row_count = job->row_count,
        .history = job->history,
        .summary = c->many_seeds ? &job->summary : NULL,
    };
    report_html(job->outputs[OUTPUT_HTML].file, &report);
}

static const char *idle_why(const struct sim_config *c)
{
    return c->upgrade.kind ? "in an upgrade, unless --then-reboot is given" : "without --upgrade";
}

/* Scripts may give the same options to every run, so this is no error. */
static void tell_idle(const struct job *job)
{
    const struct config_key *key;
    const char *between = "";
    if (job->config.quiet || job->among || job->group.rank > 0 || job->within)
        return;
    for (uint32_t i = 0; (key = config_key(i)); i++)
        if (config_given(&job->config, key->name) && config_is_idle(&job->config, key->name)) {
            fprintf(stderr, "%s--%s", *between ? between : "stagger sim: note: ", key->name);
            between = ", ";
        }
    if (*between)
        fprintf(stderr, ": without effect %s\n", idle_why(&job->config));
}

/* By which rules a network is played that somebody brought. */
static void tell_network(const struct job *job)
{
    static const char *const rules[] = {
        [CHAIN_KIRA] = "KIRA's rules",
        [CHAIN_DCL] = "DCL's rules",
        [CHAIN_OPEN] = "the open draw, as on Cosmos chains, which cannot pause validators"};
    const struct sim_config *c = &job->config;
    const struct genesis *g = &job->genesis;
    FILE *out = people_stream(job);
    if (c->quiet || job->among || job->group.rank > 0 || (!c->genesis[0] && !c->node[0]))
        return;
    words_plain(out, g->chain_id);
    uint32_t down = 0, first = 0;
    char lost[40] = "";
    double power = 0;
    for (uint32_t v = 0; v < g->record_count; v++) {
        down += g->records[v].down;
        power += (double)g->records[v].power;
        first = g->records[v].power > g->records[first].power ? v : first;
    }
    if (down)
        snprintf(lost, sizeof lost, ", %" PRIu32 " of them down", down);
    fprintf(out, ": %" PRIu32 " validators%s", g->record_count, lost);
    if (c->chain == CHAIN_OPEN && g->record_count > 0) {
        fputs(", the heaviest ", out);
        words_plain(out, g->records[first].moniker);
        fprintf(out, " with %.1f %%", 100 * (double)g->records[first].power / power);
    }
    fprintf(out, ", by %s%s\n\n", rules[c->chain],
            g->told || config_given(c, "chain") ? ""
            : c->chain == CHAIN_OPEN
                ? ", since their powers differ (otherwise pass --chain)"
                : ", since all have the power it gives (otherwise pass --chain)");
}

static void tell(const struct job *job)
{
    FILE *out = people_stream(job);
    if (job->config.quiet)
        return;
    if (!job->config.many_seeds)
        report_table(out, job->rows, job->row_count);
    const struct result *row = &job->rows[0];
    bool nobody = row->agents > 0 && row->permits == 0 && row->done == 0 && !row->undone &&
                  !row->upgrade.kind[0];
    if (nobody && job->config.chain == CHAIN_OPEN)
        fputs("Nobody can take a turn. Seven validators of equal power are enough for the rule.\n",
              out);
    else if (nobody)
        fprintf(out,
                "Nobody can take a turn: the floor leaves no room among %" PRIu32
                " members. The rule needs 4 or more; lower the floor or add validators.\n",
                row->members);
    if (job->config.html[0] && strcmp(job->config.html, "-") != 0)
        fprintf(out, "The page with the picture%s: %s\n",
                job->config.many_seeds ? " of the first seed" : "", job->config.html);
}

static bool run_job(struct job *job)
{
    bool ready =
        network_choose(&job->config, job->read, &job->genesis, job->error) && open_outputs(job);
    if (!mpi_group_agree(&job->group, ready, job->error))
        return false;
    job->files =
        (struct row_files){job->outputs[OUTPUT_JSON].file, job->outputs[OUTPUT_CSV].file, false};
    tell_network(job);
    tell_idle(job);
    bool ok = job->config.many_seeds || job->among ? run_seeds_of(job) : run_single(job);
    if (ok && job->outputs[OUTPUT_HTML].file)
        write_page(job);
    return ok;
}

static bool merge_job(struct job *job)
{
    return open_outputs(job) &&
           merge_run(&job->config, job->outputs[OUTPUT_JSON].file,
                     job->config.quiet ? NULL : people_stream(job), &job->status, job->error);
}

static bool replay_job(struct job *job)
{
    const struct output *o = job->outputs;
    const struct replay replay = {.config = &job->config,
                                  .read = job->read,
                                  .command = job->config.command,
                                  .people = job->config.quiet ? NULL : people_stream(job),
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

static int sim_run(struct job *job)
{
    struct sigaction action = {.sa_handler = interrupt, .sa_flags = (int)SA_RESETHAND};
    if (job->config.many_seeds)
        (void)sigaction(SIGINT, &action, NULL);
    bool ran = job->config.merge_count ? merge_job(job)
               : job->config.replay[0] ? open_outputs(job) && replay_job(job)
                                       : run_job(job);
    bool closed = outputs_close(job->outputs, OUTPUT_COUNT, ran, job->error);
    if (!ran || !closed)
        return fail(job);
    tell(job);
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
    return fail(job);
}

static void clear_job(struct job *job)
{
    history_clear(&job->history);
    free((void *)(uintptr_t)job->summary.missed);
    genesis_clear(&job->genesis);
    config_clear(&job->config);
    free(job);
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

/* The same command once more, with other words behind its own. */
static int sim_again(struct job *job, int argc, char **argv, char *const *more, int count)
{
    char **words = array_new((size_t)(argc + count), sizeof *words);
    memcpy(words, argv, (size_t)argc * sizeof *words);
    memcpy(words + argc, more, (size_t)count * sizeof *words);
    job->group = MPI_GROUP_ALONE;
    int status = sim_act(job, argc + count, words);
    free(words);
    return status;
}

/* One of them, by the scenario that its line names; *passed: the network runs it. */
static int version_play(const struct job *of, const struct config_version *version, int argc,
                        char **argv, bool *passed)
{
    char option[] = "--scenario", quiet[] = "--quiet", name[sizeof version->scenario];
    struct job *job = array_new(1, sizeof *job);
    memcpy(name, version->scenario, sizeof name);
    job->within = true;
    job->read = of->read;
    int status = sim_again(job, argc, argv, (char *const[]){option, name, quiet}, 3);
    *passed = job->row_count > 0 && job->rows[0].upgrade.attempt == 0 &&
              !job->rows[0].chain_stopped_for_good;
    clear_job(job);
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
            job->status = fail(job);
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
    bool written = c->json[0] || c->trace[0] || c->html[0] || c->shrink[0];
    if (job->within || c->many_seeds || written) {
        (void)input_fail(job->error,
                         "%s leads through several versions: %s one of its scenarios, such as %s",
                         c->scenario, job->within ? "a version needs" : "files and seeds are for",
                         c->versions[0].scenario);
        return fail(job);
    }
    for (uint32_t i = 0; i < c->version_count && job->status != RUN_INPUT;)
        i = network_play(job, i, argc, argv);
    return job->status;
}

/* --- a grid --- */

/* The runs with these values; files, people and what they see are the grid's. */
static int cell_play(struct job *grid, const struct vary_axis *const axes[2], const uint32_t at[2],
                     int argc, char **argv, struct summary *summary)
{
    char options[2][360], *more[2];
    int count = 0;
    struct job *job = array_new(1, sizeof *job);
    job->among = grid;
    job->read = grid->read;
    snprintf(job->label, sizeof job->label, "%u of %u", at[0] * axes[1]->count + at[1] + 1,
             axes[0]->count * axes[1]->count);
    for (int i = 0; i < 2; i++) {
        if (!axes[i]->key[0])
            continue;
        snprintf(options[i], sizeof options[i], "--%s=%s", axes[i]->key, axes[i]->values[at[i]]);
        snprintf(job->varied[i], sizeof job->varied[i], "%.70s", options[i] + 2);
        more[count++] = options[i];
    }
    int status = sim_again(job, argc, argv, more, count);
    *summary = job->summary;
    clear_job(job);
    return status;
}

static bool vary_matters(const struct sim_config *c, char error[CONFIG_ERROR_MAX])
{
    if (strcmp(c->vary[0].key, c->vary[1].key) == 0)
        return input_fail(error, "--vary: %s is there twice; write all of its values in one list",
                          c->vary[0].key);
    for (int i = 0; i < 2; i++)
        if (config_is_idle(c, c->vary[i].key) && strcmp(c->vary[!i].key, "upgrade") != 0)
            return input_fail(error, "--vary: %s changes nothing %s", c->vary[i].key, idle_why(c));
    bool one = c->html[0] || c->trace[0] || c->shrink[0] || c->shards || c->compare || c->mpi;
    return !one || input_fail(error, "--vary: files of one run, --shard, --mpi and --compare do "
                                     "not work with it; leave them out");
}

static int vary_act(struct job *job, int argc, char **argv)
{
    const struct sim_config *c = &job->config;
    struct vary_axis a, b;
    const struct vary_axis *const axes[2] = {&a, &b};
    if (!vary_matters(c, job->error) || !vary_read(&c->vary[0], &a, job->error) ||
        !vary_read(&c->vary[1], &b, job->error) || !open_outputs(job))
        return fail(job);
    struct summary *cells = array_new((size_t)a.count * b.count, sizeof *cells);
    job->files =
        (struct row_files){job->outputs[OUTPUT_JSON].file, job->outputs[OUTPUT_CSV].file, false};
    for (uint32_t i = 0; i < a.count * b.count && job->status != RUN_INPUT && !run_interrupted; i++)
        job->status =
            run_worse(job->status, cell_play(job, axes, (uint32_t[]){i / b.count, i % b.count},
                                             argc, argv, &cells[i]));
    bool ran = job->status != RUN_INPUT;
    if (ran && !c->quiet)
        vary_tell(people_stream(job), &a, &b, cells);
    free(cells);
    if (!outputs_close(job->outputs, OUTPUT_COUNT, ran, job->error))
        return fail(job);
    return run_interrupted ? RUN_INTERRUPTED : job->status;
}

static int sim_act(struct job *job, int argc, char **argv)
{
    enum options_action action;
    bool good = options_read(&job->config, argc, argv, &action, job->error) && check_mpi(job);
    if (!mpi_group_agree(&job->group, good, job->error))
        return fail(job);
    memcpy(job->config.varied, job->varied, sizeof job->varied);
    if (action == OPTIONS_RUN && job->config.vary[0].key[0] && !job->among)
        return vary_act(job, argc, argv);
    if (action == OPTIONS_RUN && job->config.version_count > 0)
        return versions_act(job, argc, argv);
    if (action == OPTIONS_RUN)
        return sim_run(job);
    if (job->group.rank > 0)
        return RUN_WELL;
    if (action == OPTIONS_HELP)
        options_usage(stdout);
    else if (action == OPTIONS_LIST_FAULTS)
        options_list_faults(stdout);
    else
        options_list_scenarios(stdout);
    return RUN_WELL;
}

int sim_main(int argc, char **argv, history_reader *read)
{
    struct job *job = array_new(1, sizeof *job);
    job->read = read;
    hold_descriptors();
    job->group = wants_mpi(argc, argv) ? mpi_group_begin() : MPI_GROUP_ALONE;
    int status = stdout_end(job, sim_act(job, argc, argv));
    mpi_group_end(&job->group);
    clear_job(job);
    return status;
}
