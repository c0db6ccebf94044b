/* Runs of a network: one, with its trace, or many seeds on all cores. */
#ifndef STAGGER_SIM_RUN_H
#define STAGGER_SIM_RUN_H

#include <pthread.h>
#include <signal.h>

#include "sim/report/progress.h"
#include "sim/upgrade/upgrade.h"
#include "sim/world/world.h"

enum {
    RUN_WELL = 0,
    RUN_INPUT = 1,    /* a usage or input error */
    RUN_VIOLATED = 3, /* an invariant was violated */
    RUN_UNDONE = 4,   /* agents are undone that could have been done */
    RUN_STOPPED = 5,  /* the chain stopped for good */
    RUN_INTERRUPTED = 130,
};

struct run {
    const struct sim_config *config;
    const struct genesis *genesis;
    uint64_t seed;
    FILE *trace;                    /* NULL: none */
    struct progress *progress;      /* NULL: none; of 1000 */
    struct report_history *history; /* out: for the page; NULL: not asked for */
    uint32_t *missed; /* out: blocks without the signature of each record; NULL: not asked for */
    struct jail_watch *jail;      /* run_one() has one while it runs, if the chain jails */
    struct result result;         /* out */
    char error[CONFIG_ERROR_MAX]; /* out: empty if all went well */
};

/* Returns false with run->error when the configuration does not fit the network or the trace could not be
 * written. */
bool run_one(struct run *run);

/* What run_one() plays on a chain that can pause nobody: fills run->result, run->missed and run->history. trace: NULL for none. */
void open_run(struct run *run, struct trace *trace);

/* What may follow an upgrade: on the chain that came of it, all who have an agent reboot in turns. sim/world/ plays that and
 * its checks judge it, as without an upgrade; the figures go into the upgrade's row. Nothing happens where the network did not
 * come up again, or has too few members left for anybody to go. */
void reboots_run(struct run *run, const struct network *network, struct trace *trace);

struct run_seeds { /* first, first + step, ... */
    uint64_t first, step, count;
};

/* The seeds that a configuration asks for: all of --seeds, or those of its shard. */
struct run_seeds run_seeds(const struct sim_config *config);

/* Runs these seeds on `jobs` threads; results are in the order of the seeds. */
struct run_batch {
    const struct sim_config *config;
    const struct genesis *genesis;
    struct run_seeds seeds;
    uint32_t jobs;
    struct result *results;
    uint32_t *missed;          /* [seeds][records]; NULL: not asked for */
    struct progress *progress; /* NULL: nobody looks; of all batches */
    uint64_t before;           /* runs of earlier ones */
    uint64_t done;             /* out: as many as there are seeds, unless run_interrupted */
    char *error;               /* CONFIG_ERROR_MAX; of any of them */
    uint64_t next;             /* that nobody has taken; this and what is out are under the lock */
    pthread_mutex_t lock;
};
bool run_many(struct run_batch *batch);

/* Set by Ctrl-C: no more runs begin. */
extern volatile sig_atomic_t run_interrupted;

/* The exit status that a run deserves; strategies other than the draw are only there to be compared. */
int run_status(const struct result *result);
int run_worse(int a, int b);

/* Tells on standard error which of the scenario's expectations the run did not meet; returns how many. */
uint32_t run_judge(const struct sim_config *config, const struct result *result, int status);

#endif
