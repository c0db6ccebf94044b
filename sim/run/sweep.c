#include "sim/run/sweep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sim/config/scenario_write.h"
#include "sim/run/describe.h"
#include "sim/run/shrink.h"

#define RUNS_PER_JOB 16 /* seeds between two writes of rows */
#define THREADS_MAX 64
#define COMMANDS_SHOWN 20 /* of runs that failed */
#define COMMAND_ROOM (CONFIG_COMMAND_MAX + 100)
#define MISSED_MAX ((uint64_t)64 << 20) /* numbers that are kept of who missed how many blocks */

static const enum strategy compared[] = {
    STRATEGY_DRAW,     STRATEGY_CENTRAL,      STRATEGY_OMNISCIENT,
    STRATEGY_ONE_LOCK, STRATEGY_RANDOM_DELAY, STRATEGY_ALL_AT_ONCE,
};

static const enum strategy compared_upgrade[] = {STRATEGY_DRAW, STRATEGY_OMNISCIENT,
                                                 STRATEGY_COSMOVISOR, STRATEGY_CHAT};

bool sweep_strategy(const struct sim_config *config, size_t i, enum strategy *strategy)
{
    bool upgrade = config->upgrade.kind != UPGRADE_NONE;
    size_t count = upgrade ? sizeof compared_upgrade / sizeof *compared_upgrade
                           : sizeof compared / sizeof *compared;
    if (i >= (config->compare ? count : 1))
        return false;
    const enum strategy *list = upgrade ? compared_upgrade : compared;
    *strategy = config->compare ? list[i] : config->strategy;
    return true;
}

int sweep_judge(const struct sim_config *config, const struct result *row, struct row_files *files)
{
    int status = run_status(row);
    if (run_judge(config, row, status) > 0)
        status = run_worse(status, RUN_VIOLATED);
    if (files->json)
        report_json(files->json, row);
    if (files->csv)
        report_csv(files->csv, row, !files->begun);
    files->begun = true;
    return status;
}

/* --- batches --- */

static uint32_t thread_count(const struct sweep *sweep)
{
    long cores = sweep->config->mpi ? 1 : sysconf(_SC_NPROCESSORS_ONLN); /* a rank has its core */
    uint32_t jobs = sweep->config->jobs;
    uint32_t count = jobs ? jobs : cores > 0 ? (uint32_t)cores : 1;
    return count < THREADS_MAX ? count : THREADS_MAX;
}

static void note_failed(struct sweep *sweep, const struct result *row, int status)
{
    if (shrink_wants(row) && !shrink_wants(&sweep->first_failed))
        sweep->first_failed = *row;
    if (++sweep->failed_count <= COMMANDS_SHOWN)
        fprintf(stderr, "seed %" PRIu64 ": exit status %d; repeat it with: %s --seed %" PRIu64 "\n",
                row->seed, status, sweep->basis->run_command, row->seed);
}

/* Rows of one batch of seeds: written, judged, and reduced to what the summary needs. */
static void take_rows(struct sweep *sweep, struct result *rows, uint64_t count, struct tally *tally)
{
    for (uint64_t i = 0; i < count; i++) {
        rows[i].basis = sweep->basis;
        rows[i].summarised = true;
        int status = sweep_judge(sweep->config, &rows[i], sweep->rows);
        status = sweep->asks && status != RUN_VIOLATED ? RUN_WELL : status;
        sweep->status = run_worse(sweep->status, status);
        tally_add(tally, &rows[i]);
        if (status != RUN_WELL)
            note_failed(sweep, &rows[i], status);
    }
    /* whole lines are there whenever the run is ended */
    if (sweep->rows->json)
        (void)fflush(sweep->rows->json);
    if (sweep->rows->csv)
        (void)fflush(sweep->rows->csv);
}

struct batch {
    struct sim_config config; /* of one strategy; borrows what the sweep's owns */
    struct run_seeds seeds;
    uint32_t threads, room; /* rows of one rank */
    struct result *own, *all;
    uint32_t *missed; /* [runs_known][records]; NULL: not known */
    uint64_t runs_known, done;
    struct progress *progress;
};

/* Runs this rank's part of `count` seeds from number `done` on and brings all to rank 0; *count: as many as were done. */
static bool run_part(struct sweep *sweep, struct batch *b, uint64_t *count)
{
    uint64_t rank = (uint64_t)sweep->group->rank, size = (uint64_t)sweep->group->size;
    uint64_t most = (*count + size - 1) / size; /* of any rank */
    struct run_batch part = {
        .config = &b->config,
        .genesis = sweep->genesis,
        .seeds = {b->seeds.first + (b->done + rank) * b->seeds.step, b->seeds.step * size,
                  rank < *count ? (*count - rank - 1) / size + 1 : 0},
        .jobs = b->threads,
        .results = b->own,
        .missed = b->missed && b->done + *count <= b->runs_known
                      ? b->missed + b->done * sweep->genesis->record_count
                      : NULL,
        .progress = b->progress,
        .before = b->done,
        .error = sweep->error,
    };
    memset(b->own, 0, b->room * sizeof *b->own);
    bool ok = run_many(&part);
    if (!sweep->group->begun) {
        *count = part.done;
        return ok; /* its rows are all rows */
    }
    ok = mpi_group_agree(sweep->group, ok, sweep->error) &&
         mpi_group_gather(sweep->group, b->own, (uint32_t)most, b->all, sweep->error);
    for (uint64_t i = 0; ok && sweep->group->rank == 0 && i < *count; i++)
        b->all[i].strategy = strategy_name(b->config.strategy);
    return ok;
}

static bool run_batches(struct sweep *sweep, struct batch *b, struct tally *tally)
{
    bool quiet = sweep->config->quiet, ok = true;
    const char *name = sweep->label[0]          ? sweep->label
                       : sweep->config->compare ? words_strategy(strategy_name(b->config.strategy))
                                                : "seeds";
    uint64_t room = (uint64_t)b->room * (uint64_t)sweep->group->size;
    b->progress = quiet ? NULL : progress_create(name, b->seeds.count);
    while (ok && b->done < b->seeds.count && !run_interrupted) {
        uint64_t count = b->seeds.count - b->done < room ? b->seeds.count - b->done : room;
        uint64_t to_step = RUNS_STEP - b->done % RUNS_STEP;
        bool as_needed = sweep->config->runs_as_needed;
        count = as_needed && to_step < count ? to_step : count;
        ok = run_part(sweep, b, &count);
        if (ok && sweep->group->rank == 0)
            take_rows(sweep, b->all, count, tally);
        b->done += count;
        if (as_needed && b->done % RUNS_STEP == 0 &&
            tally_is_precise(tally, (double)sweep->config->long_ms / 1000))
            break;
    }
    progress_end(&b->progress);
    return ok;
}

/* Who misses how many blocks, of as many runs as there is room for. */
static void missed_begin(const struct sweep *sweep, struct batch *b)
{
    uint64_t fit = MISSED_MAX / sweep->genesis->record_count;
    b->runs_known = b->seeds.count < fit ? b->seeds.count : fit / b->room * b->room;
    if (sweep->config->runs && !sweep->group->begun && b->runs_known)
        b->missed = calloc(b->runs_known * sweep->genesis->record_count, sizeof *b->missed);
}

static void missed_end(struct sweep *sweep, const struct batch *b, struct summary *summary)
{
    uint64_t runs = b->done < b->runs_known ? b->done : b->runs_known;
    if (b->missed)
        summary_add_missed(summary, b->missed, runs, sweep->genesis->record_count);
    summary->records = sweep->genesis->records;
}

static bool run_strategy(struct sweep *sweep, enum strategy strategy, struct summary *summary)
{
    bool first = sweep->group->rank == 0;
    struct batch b = {.config = *sweep->config, .seeds = run_seeds(sweep->config)};
    b.config.strategy = strategy;
    b.threads = thread_count(sweep);
    b.room = b.threads * RUNS_PER_JOB;
    b.own = calloc(b.room, sizeof *b.own);
    b.all = b.own;
    if (sweep->group->begun)
        b.all = calloc(first ? (size_t)b.room * (size_t)sweep->group->size : 1, sizeof *b.all);
    struct tally tally = {.room = 0};
    bool ok = b.own && b.all;
    if (!ok)
        snprintf(sweep->error, sizeof sweep->error,
                 "--seeds: not enough memory for %" PRIu64 " rows; give a shorter range, or a part "
                 "of it with --shard",
                 b.seeds.count);
    missed_begin(sweep, &b);
    ok = mpi_group_agree(sweep->group, ok, sweep->error) && run_batches(sweep, &b, &tally);
    *summary = tally_summarise(&tally, (double)sweep->config->long_ms / 1000);
    summary->strategy = strategy_name(strategy);
    summary->basis = sweep->basis;
    missed_end(sweep, &b, summary);
    memcpy(summary->vary, sweep->config->varied, sizeof summary->vary);
    summary->enrolment = sweep->config->upgrade.enrolment_ms == ENROLMENT_ADVISE;
    free(b.missed);
    if (b.all != b.own)
        free(b.all);
    free(b.own);
    return ok;
}

/* --- the end --- */

static void mark_shard(const struct sweep *sweep, struct summary *summary)
{
    const struct sim_config *c = sweep->config;
    if (!c->shards)
        return;
    summary->part =
        (struct summary_shard){c->shard, c->shards, c->seed_first, c->seed_last, sweep->status, ""};
    scenario_world_name(c, summary->part.world);
}

/* A scenario that says how it is to end is no news when it does. */
static bool expects_exit(const struct sim_config *config)
{
    for (uint32_t i = 0; i < config->expectation_count; i++)
        if (strcmp(config->expectations[i].key, "exit") == 0)
            return true;
    return false;
}

static void tell_failed(struct sweep *sweep)
{
    const struct sim_config *c = sweep->config;
    const struct result *failed = &sweep->first_failed;
    char command[COMMAND_ROOM];
    if (sweep->failed_count > COMMANDS_SHOWN)
        fprintf(stderr, "... and %" PRIu64 " more seeds; %" PRIu64 " have failed in all\n",
                sweep->failed_count - COMMANDS_SHOWN, sweep->failed_count);
    if (!shrink_wants(failed))
        return;
    snprintf(command, sizeof command, "%s --seed %" PRIu64, sweep->basis->run_command,
             failed->seed);
    sweep->told = sweep->shrunk != NULL;
    if (sweep->told)
        shrink_run(c, sweep->genesis, failed, command, sweep->shrunk);
    else if (!c->quiet && !expects_exit(c))
        shrink_run(c, sweep->genesis, failed, command, stderr);
}

/* The last object of the results is the first strategy's summary: ours, where more are compared. */
bool sweep_run(struct sweep *sweep)
{
    struct summary *summaries = sweep->summaries;
    enum strategy strategy;
    sweep->first_failed.strategy = "";
    describe_commands(sweep->config, run_seeds(sweep->config).count, sweep->basis);
    do {
        if (!sweep_strategy(sweep->config, sweep->summary_count, &strategy))
            break;
        if (!run_strategy(sweep, strategy, &summaries[sweep->summary_count++]))
            return false;
    } while (!run_interrupted);
    if (sweep->group->rank > 0)
        return true;
    mark_shard(sweep, &summaries[0]);
    describe_commands(sweep->config, summaries[0].runs, sweep->basis);
    if (sweep->rows->json)
        report_json_summary(sweep->rows->json, &summaries[0]);
    if (!sweep->asks || sweep->status != RUN_WELL)
        tell_failed(sweep);
    return true;
}
