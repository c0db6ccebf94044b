#include "sim/run/run.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/chain/chain.h"
#include "sim/base/common.h"

#define THREADS_MAX 64

static void run_world(struct run *run, struct trace *trace)
{
    struct world *world =
        world_create(run->config, run->genesis, run->seed, trace, &run->result, run->error);
    if (!world)
        return;
    world->history = run->history;
    world->progress = run->progress;
    world->missed = run->missed;
    world_run(world);
    world_destroy(&world);
}

static void run_upgrade(struct run *run, struct trace *trace)
{
    struct network *network =
        network_create(run->config, run->genesis, run->seed, trace, &run->result);
    network->history = run->history;
    network->missed = run->missed;
    network->progress = run->progress;
    network->jail = run->jail;
    network_run(network);
    network_measure_unattended(network);
    if (run->config->upgrade.then_reboot && run->config->strategy == STRATEGY_DRAW)
        reboots_run(run, network, trace);
    network_destroy(&network);
}

/* What every kind of run says alike. */
static void note_kind(struct run *run)
{
    struct result *r = &run->result;
    snprintf(r->chain, sizeof r->chain, "%s", chain_driver_ruled(run->config->chain)->name);
    memcpy(r->vary, run->config->varied, sizeof r->vary);
    report_drop_open_durations(r);
}

/* Adds to the result who would be jailed, and frees the watch. */
static void note_jailed(struct run *run)
{
    const struct config_operator *operators = run->config->operators;
    if (!run->jail)
        return;
    bool *singled_out = array_new(run->genesis->record_count, sizeof *singled_out);
    for (uint32_t v = 0; operators && v < run->genesis->record_count; v++)
        singled_out[v] = operators[v].singled_out;
    jail_fill_result(run->jail, run->genesis->records, singled_out, &run->result.jail);
    free(singled_out);
    jail_destroy(&run->jail);
}

bool run_one(struct run *run)
{
    bool traced = run->trace || run->config->digest;
    char hash[65] = "";
    struct trace *trace = traced ? trace_create(run->trace) : NULL;
    run->error[0] = '\0';
    int64_t begin_ns = clock_ns();
    if (run->config->chain == CHAIN_OPEN)
        run->jail = jail_create(run->config->slashing.window, run->config->slashing.must,
                                run->genesis->record_count);
    if (run->config->upgrade.kind)
        run_upgrade(run, trace);
    else if (run->config->chain == CHAIN_OPEN)
        open_run(run, trace);
    else
        run_world(run, trace);
    run->result.wall_s = (double)(clock_ns() - begin_ns - trace_spent_ns(trace)) / 1e9;
    note_kind(run);
    note_jailed(run);
    bool written = trace_destroy(&trace, hash);
    memcpy(run->result.trace_sha256, hash, sizeof hash);
    if (run->error[0] == '\0' && !written)
        snprintf(run->error, sizeof run->error,
                 "--trace: %.300s: cannot be written: %s; free some space or pass a different file",
                 run->config->trace, strerror(errno));
    return run->error[0] == '\0';
}

/* --- many seeds --- */

volatile sig_atomic_t run_interrupted;

static bool take(struct run_batch *b, uint64_t *number)
{
    pthread_mutex_lock(&b->lock);
    bool more = !run_interrupted && b->next < b->seeds.count;
    *number = more ? b->next++ : 0;
    pthread_mutex_unlock(&b->lock);
    return more;
}

static void end(struct run_batch *b, const struct run *run, bool ok)
{
    pthread_mutex_lock(&b->lock);
    b->done++;
    progress_step(b->progress, b->before + b->done, NULL);
    if (!ok)
        memcpy(b->error, run->error, CONFIG_ERROR_MAX);
    pthread_mutex_unlock(&b->lock);
}

static void *work(void *batch)
{
    struct run_batch *b = batch;
    struct run run = {.config = b->config, .genesis = b->genesis};
    for (uint64_t i; take(b, &i);) {
        run.seed = b->seeds.first + i * b->seeds.step;
        run.missed = b->missed ? b->missed + i * b->genesis->record_count : NULL;
        bool ok = run_one(&run);
        b->results[i] = run.result;
        end(b, &run, ok);
    }
    return NULL;
}

struct run_seeds run_seeds(const struct sim_config *c)
{
    uint64_t total = c->many_seeds ? c->seed_last - c->seed_first + 1 : 1;
    if (!c->shards)
        return (struct run_seeds){c->seed_first, 1, total};
    return (struct run_seeds){c->seed_first + c->shard - 1, c->shards,
                              (total - c->shard) / c->shards + 1};
}

bool run_many(struct run_batch *batch)
{
    pthread_t threads[THREADS_MAX];
    uint32_t started = 0;
    batch->error[0] = '\0';
    pthread_mutex_init(&batch->lock, NULL);
    while (started + 1 < batch->jobs && started < THREADS_MAX &&
           pthread_create(&threads[started], NULL, work, batch) == 0)
        started++;
    work(batch);
    while (started > 0)
        pthread_join(threads[--started], NULL);
    return batch->error[0] == '\0';
}

/* --- judgement --- */

int run_status(const struct result *r)
{
    if (strcmp(r->strategy, strategy_name(STRATEGY_DRAW)) != 0)
        return RUN_WELL;
    if (r->violation_count)
        return RUN_VIOLATED;
    if (r->chain_stopped_for_good)
        return RUN_STOPPED;
    return r->undone ? RUN_UNDONE : RUN_WELL;
}

int run_worse(int a, int b)
{
    static const int worst_first[] = {RUN_INPUT, RUN_VIOLATED, RUN_STOPPED, RUN_UNDONE};
    for (size_t i = 0; i < sizeof worst_first / sizeof *worst_first; i++)
        if (a == worst_first[i] || b == worst_first[i])
            return worst_first[i];
    return RUN_WELL;
}

uint32_t run_judge(const struct sim_config *config, const struct result *r, int status)
{
    static const char *const operators[] = {"=", "<=", ">="};
    uint32_t failed = 0;
    for (uint32_t i = 0; i < config->expectation_count; i++) {
        const struct expectation *e = &config->expectations[i];
        if (strcmp(strategy_name(e->strategy), r->strategy) != 0)
            continue;
        double is = strcmp(e->key, "exit") == 0 ? status : report_value(r, e->key);
        double want = e->all ? r->agents : e->value;
        bool met = e->op == EXPECT_EQ ? is == want : e->op == EXPECT_LE ? is <= want : is >= want;
        if (met)
            continue;
        failed++;
        bool ours = e->strategy == STRATEGY_DRAW;
        char found[WORDS_MAX] = "never";
        if (is < REPORT_NEVER)
            snprintf(found, sizeof found, "%g", is);
        fprintf(stderr,
                "stagger sim: %s:%" PRIu32 ": expected %s%s%s %s %g, it is %s (seed %" PRIu64 ")\n",
                config->scenario, e->line, ours ? "" : r->strategy, ours ? "" : " ", e->key,
                operators[e->op], want, found, r->seed);
    }
    return failed;
}
