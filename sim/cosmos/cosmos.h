/* Simulates many validators that restart their nodes on a chain that cannot pause a validator.
 *
 * Each run follows one strategy: the open draw (coord/open.h, the same object file as in the
 * agent), or one of the ways in which people do it today. All strategies get the same network,
 * restarts and random numbers:
 *
 *     habits.c    decides by the strategy who stops a node now
 *     nodes.c     who is down, and who is back
 *     world.c     how long the block takes, and when the run is over
 *     checks.c    checks the guarantees of OPEN.md after every block
 *     networks.c  synthetic powers and block times, modelled on real chains
 *
 * A proposer that is down costs the chain a round: its timeouts pass, and then the next validator
 * proposes. While a third of the power is down, there are no blocks.
 *
 * Gossip, clocks, lagging nodes and liars are left out; tests/coord/open_search.c covers them. The
 * validator set does not change.
 */
#ifndef STAGGER_SIM_COSMOS_H
#define STAGGER_SIM_COSMOS_H

#include "coord/boundary.h"
#include "proto/genesis/genesis.h"
#include "sim/base/queue.h"
#include "sim/base/random.h"
#include "sim/config/config.h"
#include "sim/report/jail.h"

#define COSMOS_VALIDATORS_MAX OPEN_MEMBERS_MAX
#define COSMOS_WHOLE 1000        /* powers are shown as thousandths */
#define COSMOS_ROUND_MS 4000     /* what a proposer that is down costs, with CometBFT's defaults */
#define COSMOS_RESTART_SIGMA 0.4 /* of restart times, if only one time is given */
#define COSMOS_RESTART_FACTOR "1.9" /* exp(1.645 * sigma), within which 9 in 10 restarts lie */
#define COSMOS_FOREVER_MS (INT64_MAX / 4) /* a restart that loses the host */

struct cosmos_network { /* a synthetic network */
    const char *name;
    uint32_t validators;
    int64_t block_ms;
    double offset, slope;  /* power of validator i: 1 / (i + offset) ^ slope */
    uint64_t window, must; /* its published rule for jailing; 0: it has none */
};
extern const struct cosmos_network cosmos_networks[];

/* Writes the voting power of each of the network's validators to `powers`, the heaviest first. */
void cosmos_powers(const struct cosmos_network *network, int64_t *powers);

/* Adds a sentence that names the validators whose power rules out a turn, if there are any. */
void cosmos_describe_too_heavy(const struct genesis_record *records, uint32_t count,
                               struct sheet *sentences);

/* What one validator will do and suffer. Times are milliseconds since the run began. */
struct cosmos_plan {
    int64_t power;
    int64_t reboot;   /* how long its restart takes; 0: it wants none; below 0: it is lost */
    int64_t by_hand;  /* when its operator restarts it by hand; -1: it has an agent */
    int64_t from;     /* it begins no turn before this time */
    int64_t down, up; /* its node is down between these times; both 0: never */
    int32_t hours[2]; /* minutes of the UTC day in which turns may begin; both the same: always */
};

struct cosmos_world;
struct cosmos_config {
    const char *name; /* the chain's id */
    uint32_t validators;
    int64_t block_ms;
    int64_t round_ms; /* what a proposer that is down costs; 1 s more for each further one */
    enum strategy strategy;
    const struct genesis_record *records; /* for their addresses; NULL: random addresses */
    const struct cosmos_plan *plans;
    int64_t until;    /* the run's end; 0: five days after the last plan */
    bool together;    /* STRATEGY_ALL_AT_ONCE: at one block, as at an upgrade's height */
    bool shows_draws; /* `watch` needs them even when no agent does */
    uint32_t missing; /* of 1,000 signatures, those that commits leave out */
    uint64_t seed;
    struct jail_watch *jail; /* NULL: none */
    uint32_t *missed; /* [validators] gets each one's missed blocks added; NULL: not wanted */
    /* Called with `owner` after each block. */
    void (*watch)(void *owner, const struct cosmos_world *world);
    void *owner;
};

struct cosmos_validator {
    const struct cosmos_plan *plan;
    uint8_t address[ADDRESS_SIZE];
    int64_t power;
    bool wants, lost, signs, by_permit;
    int64_t stop;          /* when its node stops; INT64_MAX: not decided */
    int64_t back;          /* when it signs again; 0: it is not away */
    int64_t waited;        /* from the beginning to the stop; -1: not yet */
    uint64_t missed_since; /* the first of the blocks that it is missing in a row; 0: it signs */
    bool is_gone;          /* cosmos_is_lost() at the latest update of the nodes */
    bool has_changed;      /* it is in world.changed */
};

struct cosmos_world {
    const struct cosmos_config *config;
    uint32_t count, waiting, away; /* waiting for a restart; down for one */
    struct cosmos_validator v[COSMOS_VALIDATORS_MAX];
    int64_t total, begin, time, halted, last; /* last: the run ends then */
    uint64_t first, height;
    uint32_t missing[COSMOS_VALIDATORS_MAX], missing_count; /* in the next block's last commit */
    struct random rounds, commits, reactions;
    int64_t power_through[COSMOS_VALIDATORS_MAX]; /* the total up to and including each validator */
    /* The nodes at their latest update. */
    int64_t signing, gone;        /* the power of those with `signs`, and with `is_gone` */
    uint32_t first_waiting;       /* no validator before this one still restarts */
    struct queue visits, returns; /* for stops and outages; for the ends of restarts */
    /* The validators whose nodes might have changed since the previous block. `watch` gets them in
     * ascending order. */
    uint32_t changed[COSMOS_VALIDATORS_MAX], changed_count;
    /* The state of the open draw. */
    struct view *view;
    struct boundaries *boundaries;
    struct boundary latest; /* its terms are NULL before the first */
    /* The halt before the latest block, if there was one: its start, and the least signing
     * power. */
    int64_t halt_from, halt_to, halt_signing;
    /* The statistics so far. */
    int64_t most_silent; /* the most power that was down at once */
    uint64_t missed;
    uint32_t done, failed;
    const char *violated; /* the name of a violated invariant; NULL: none */
};

/* Simulates one run and adds its statistics to the result. The caller fills in who takes part and
 * the lower bound. */
void cosmos_simulate(const struct cosmos_config *config, struct result *result);

/* Adds the halt before the latest block to the history, if there was one, with a point for the
 * least power that signed in it. */
void cosmos_record_halt(const struct cosmos_world *world, struct report_history *history);

/* Returns whether an agent restarts this validator. Only those count as done or failed. */
static inline bool cosmos_has_agent(const struct cosmos_validator *v)
{
    return v->plan->by_hand < 0;
}

/* Returns whether the validator's node is down and never returns. */
bool cosmos_is_lost(const struct cosmos_world *world, const struct cosmos_validator *v);

/* Schedules what the validators' plans have in store for their nodes, apart from restarts. */
void cosmos_start_nodes(struct cosmos_world *world);

/* Lets the node of validator i stop at this time for its restart. */
void cosmos_schedule_stop(struct cosmos_world *world, uint32_t i, int64_t time);

/* Sets the world's time, applies the stops, returns and outages that are due by then, and updates
 * who is signing. A node that stops here returns in a later call, even if its restart is over. So
 * the time of that call can be an earlier one. */
void cosmos_update_nodes(struct cosmos_world *world, int64_t time);

/* Shows the latest block to `watch`, and notes who has begun or ceased to miss blocks. */
void cosmos_report_block(struct cosmos_world *world);

/* Records the missed blocks of those that are still down, and frees the queues. */
void cosmos_finish_nodes(struct cosmos_world *world);

/* Decides by the configured strategy which validators stop their nodes. Called after each block. */
void cosmos_schedule_stops(struct cosmos_world *world);

/* Checks after a block of the open draw that the power away with a permit is within the cap, and
 * leaves a reserve below one third. Sets `violated` if not. */
void cosmos_check_guarantees(struct cosmos_world *world);

#endif
