/* One simulated network: the chain, the hosts, the agents, the network between them, people and enemies.
 *
 *     queue ──> blocks.c   rounds, proposals, commits, mempool ──> model.h
 *           ──> agents.c   events to coord_step(), its effects back
 *           ──> hosts.c    nodes that stop, start, crash and catch up
 *           ──> talk.c     gossip: the daemon's own, on links of mesh.h
 *           ──> faults.c   what the scenario or the seed's fault set does
 *           ──> hostile.c  validators that break the rules
 *           ──> plain.c    the other strategies, for comparison
 *           <── checks.c   the invariants, after every step and every block
 *
 * Agents under the same charter that have seen the same blocks share one view; test_view_trace
 * shows that views of their own answer the same. Time is in milliseconds on the chain's clock. Nothing here reads a clock.
 */
#ifndef STAGGER_SIM_WORLD_H
#define STAGGER_SIM_WORLD_H

#include "coord/coord.h"
#include "coord/change.h"
#include "sim/base/common.h"
#include "sim/base/queue.h"
#include "sim/base/random.h"
#include "sim/config/config.h"
#include "proto/genesis/genesis.h"
#include "sim/report/progress.h"
#include "sim/report/report.h"
#include "sim/report/trace.h"
#include "coord/owner.h"
#include "coord/verdict.h"

#define VIEWS_MAX 12
#define INBOX_MAX 4
#define RPC_MS 5

/* Labels of the random streams. */
enum stream {
    STREAM_BLOCKS = 2,
    STREAM_LATENCY,
    STREAM_REBOOT,
    STREAM_FORECAST,
    STREAM_ROLES,
    STREAM_FAIL,
    STREAM_GOSSIP,
    STREAM_FAULTS,
    STREAM_WHO,
    STREAM_HOSTILE,
    STREAM_PLAIN,
    STREAM_MEMPOOL,
    STREAM_VOTES,
    STREAM_VERSION,
    STREAM_PEOPLE,
    STREAM_LOST,
};

/* of a reinitialisation; AGAIN: it has to be tried once more */
enum host_end { HOST_WELL, HOST_AGAIN, HOST_LOST, HOST_HANGS };

enum host_version { VERSION_GOOD, VERSION_EXITS, VERSION_HANGS, VERSION_MUTE };

struct host {
    bool up, synced, lost, hung;
    bool fault;     /* it is down by accident, not by choice */
    bool chosen;    /* it went down by choice */
    bool rebooted;  /* was down by choice and came up again */
    bool returned;  /* seen signing after that */
    bool up_before; /* at the latest commit, if it has changed since */
    enum host_version version;
    uint32_t cut, deaf, mute, slow; /* how many faults say so at the moment */
    uint32_t generation;            /* one more each time it goes down */
    int64_t changed_ms;             /* when it last went up or down */
    uint64_t down_height;           /* head when it went down */
    uint64_t lag;                   /* blocks its RPC shows late */
    uint32_t tries;                 /* reinitialisations begun */
    uint64_t synced_height;         /* head when it got in step */
    int64_t busy_ms;                /* until when its reinitialisation takes */
    int64_t slow_ms, skew_ms, catch_up_ms;
    int64_t latency_ms;               /* one way, to anybody */
    int64_t reboot_ms;                /* how long its reboot takes */
    bool forgotten;                   /* that it was installed: the journal is lost */
    struct verdict_evidence evidence; /* about its version, */
    uint64_t counted_height;          /* up to this block */
    struct owner_change doing; /* what the owner of its node has to remember, next to world.lives */
};

/* What each block asks of every host. Those of a large network stay in the processor's cache, which
 * the hosts do not. host_update_summary() derives it. */
struct host_summary {
    int64_t changed_ms;
    bool up, up_before;
    bool signs;      /* it is up, in sync and heard by the rest */
    bool is_cut;     /* off by a partition */
    bool is_awaited; /* it is up after its restart, and has not been seen signing yet */
};

struct inbox {
    enum tx_kind tx;
    uint64_t height;
    uint32_t code;
    bool happened;
};

/* Of an agent what every block looks at. */
struct sleep {
    uint64_t wake_block, shown; /* it sleeps until its node shows this block */
};

struct agent { /* what every event looks at comes first */
    bool exists, wants, alive;
    bool show_due;
    uint32_t generation;
    uint32_t view; /* under which charter */
    uint32_t inbox_count;
    int64_t timer_ms;
    int32_t crash_after; /* effects until it dies; -1: it does not */
    struct coord core;
    struct coord_memory journal;
    enum coord_journal journal_state;
    int64_t dead_ms; /* for how long, when it dies */
    int64_t expected_ms;
    struct inbox inbox[INBOX_MAX];
};

struct hit { /* whom a fault has hit */
    uint32_t *who, count;
};

struct pending {
    struct model_tx tx;
    uint32_t origin;
    int64_t arrive_ms;
};

struct tx_note {
    uint64_t timeout_height;
    enum model_author by;
};

struct talk;   /* talk.c */
struct plain;  /* plain.c */
struct checks; /* checks.c */
struct hostile;

struct world;
typedef void world_event(struct world *w, const struct happening *h);

struct world {
    struct life *lives;        /* of each host's version */
    struct owner_record owner; /* of whichever host is deciding: a record for each would be large */
    struct memory memory;      /* of all arrays that do not grow */
    const struct sim_config *config;
    const struct genesis *genesis;
    uint64_t seed;
    struct charter charter;
    struct coord_policy *policies; /* [count] */
    int64_t now_ms, start_ms;
    struct queue queue;
    struct model *chain;
    uint32_t count; /* records */
    struct host *hosts;
    struct host_summary *summaries; /* of the hosts */
    struct agent *agents;
    struct sleep *sleeps; /* of the agents */
    uint8_t *roles;
    struct view *views[VIEWS_MAX];
    uint32_t view_count;
    struct trace *trace;
    struct result *result;
    struct progress *progress; /* of 1000; NULL: nobody looks */
    uint32_t *missed; /* blocks without the signature of each record; NULL: not asked for */

    /* blocks.c */
    struct pending *mempool;
    uint32_t mempool_count, mempool_room;
    uint64_t tx_ids;
    uint32_t round;
    uint64_t propose_token;
    int64_t proposed_ms, header_ms, committed_ms, first_block_ms;
    bool stalled; /* no quorum */
    bool resumed; /* it was so since the latest block */
    bool moved;   /* a block is due at the usual pace, though the chain may make no empty ones */
    uint32_t *missing, missing_count, *missing_next, missing_next_count; /* [count] */
    struct view_tx *block_txs;
    struct tx_note *block_notes; /* on each of them */
    uint32_t block_tx_count, block_tx_room, block_note_room;
    uint8_t hash[HASH_SIZE];
    struct digest *digest;
    struct random blocks_random, mempool_random;

    struct talk *talk;
    struct plain *plain;
    struct checks *checks;
    struct hostile *hostile;
    struct sim_fault *faults; /* the scenario's and the seed's */
    uint32_t fault_count;
    struct hit *hits;      /* [fault_count] */
    uint32_t *fault_views; /* [fault_count] the view of the charter that a vote brings */
    uint32_t faults_left;
    bool plan_told;
    double loss, bad_image;
    uint32_t other_view;  /* of the other charter, if there is one */
    uint32_t charter_now; /* view of the common charter */

    uint32_t undone;       /* agents that have neither returned nor been lost */
    uint32_t places;       /* most that can be out at once */
    int64_t longest_ms;    /* the longest turn */
    uint64_t quiet_blocks; /* blocks since anything moved */
    int64_t power;         /* of all members, where powers differ; 0: they are counted */
    int64_t plans_ms; /* until then something is still to happen: a fault ends, the window opens */
    bool over, opened;

    struct report_history *history; /* for the page; NULL: nobody wants it */
    uint32_t *open_bars;            /* [2 * count] their numbers: out of the set, down */
};

/* --- world.c --- */

/* Builds a world; NULL with a sentence when the configuration does not fit the network. */
struct world *world_create(const struct sim_config *config, const struct genesis *genesis,
                           uint64_t seed, struct trace *trace, struct result *result,
                           char error[CONFIG_ERROR_MAX]);
void world_run(struct world *world);
void world_destroy(struct world **world);

/* The charter of this configuration over this network, or a sentence why there is none. */
bool world_charter(const struct sim_config *config, const struct genesis *genesis,
                   struct charter *charter, char error[CONFIG_ERROR_MAX]);

/* Whoever has a seat, or has still to claim it. */
uint32_t world_members(const struct genesis *genesis);

/* One of these for each record, zeroed. */
static inline void *world_array(struct world *w, size_t size)
{
    return memory_take(&w->memory, w->count, size);
}

static inline struct view *world_view(const struct world *w)
{
    return w->views[w->charter_now];
}

/* `event` is called then, and finds `who` and `what` in the happening. */
static inline void world_later(struct world *w, int64_t in_ms, world_event *event, uint32_t who,
                               uint64_t what)
{
    queue_put(&w->queue, w->now_ms + (in_ms > 0 ? in_ms : 0), (queue_event *)event, who, what);
}

static inline bool world_draws(const struct world *w)
{
    return w->config->strategy == STRATEGY_DRAW;
}

/* A view under the common charter of an agent that lacks all blocks so far; its number. */
uint32_t world_late_view(struct world *w);

/* As it is shown: members, or where powers differ thousandths of their power. */
static inline uint64_t world_share(const struct world *w, int64_t weight)
{
    double share = w->power ? (double)weight * 1000 / (double)w->power : (double)weight;
    return (uint64_t)share + ((double)(uint64_t)share < share);
}

/* --- blocks.c --- */
void blocks_start(struct world *w);
void blocks_poke(struct world *w); /* somebody came back: a stalled chain may go on */

/* Hands a transaction to `origin`'s node, and fills in its sequence. 0, or the code with which CheckTx refuses it. */
uint32_t blocks_submit(struct world *w, uint32_t origin, struct model_tx *tx, int64_t delay_ms);

/* A transaction of one message by `signer`, fee and gas set. */
struct model_tx blocks_tx(struct world *w, uint32_t signer, enum msg_kind kind,
                          enum model_author by);
void blocks_join_memo(struct model_tx *tx, uint32_t class_minutes, uint32_t charter);
enum msg_kind blocks_carrier(const struct world *w); /* the message whose memo is a join */

/* Puts a forged transaction into the block that is being made. */
void blocks_forge(struct world *w, uint32_t victim, enum msg_kind kind);

/* --- hosts.c --- */
void hosts_start(struct world *w);
/* Must follow each change of a host's state, its version or its links. */
void host_update_summary(struct world *w, uint32_t v);
void host_down(struct world *w, uint32_t v, bool fault);
/* versions.c: whether the version that a reboot installs works. */
void versions_install(struct world *w, uint32_t v, bool previous);
void versions_started(struct world *w, uint32_t v);

void host_up(struct world *w, uint32_t v);
void host_boots(struct world *w, const struct happening *h); /* what: its generation */
void host_synced(struct world *w, uint32_t v);
void host_heard_again(struct world *w, uint32_t v); /* a partition healed */
bool host_sees(const struct world *w, uint32_t v);  /* blocks reach it */
void host_forced(struct world *w, uint32_t v);
void host_lose(struct world *w, uint32_t v);
enum host_end host_ends(struct world *w, uint32_t v);
/* Passes a turn's step to the owner of the node (coord/owner.h), and carries out what that decides. */
void host_ask_owner(struct world *w, uint32_t v, enum coord_step_kind step);
/* Tells the owner that this step has ended, unless it has begun a different one since. Returns the step that the turn has asked for. */
enum coord_step_kind host_end_owners_step(struct world *w, uint32_t v, enum coord_step_kind step,
                                          bool ok);
void hosts_seen_signing(struct world *w, int64_t time_ms); /* after a block: who is back */

/* --- agents.c --- */
void agents_start(struct world *w);
void agents_block(struct world *w);                           /* a block was committed */
void agents_step(struct world *w, const struct happening *h); /* of its runtime; see hosts.c */
void agents_event(struct world *w, uint32_t v, struct coord_event *event);
void agents_die(struct world *w, uint32_t v, int64_t for_ms);
struct height agent_head(const struct world *w, uint32_t v); /* that its node has shown it */
void agents_tell_node(struct world *w, uint32_t v, bool stalled);
void agents_tell_plan(struct world *w, uint32_t v);
void agents_included(struct world *w, uint32_t v, enum tx_kind tx, uint32_t code, bool happened);
void agents_command(struct world *w, uint32_t v, enum coord_command command, int64_t expected_ms);
void agents_under(struct world *w, uint32_t v, uint32_t view); /* changes its charter */

/* --- talk.c --- */
void talk_create(struct world *w);
void talk_destroy(struct world *w);
void talk_start(struct world *w); /* before the agents */
void talk_block(struct world *w);
void talk_up(struct world *w, uint32_t v); /* its agent starts */
void talk_down(struct world *w, uint32_t v);
void talk_news(struct world *w, uint32_t v); /* its agent has something to say */
bool talk_expect(const struct world *w, const struct happening *h); /* see queue_ahead() */
void talk_harm(struct world *w, uint32_t v);

/* What others tell this agent; false when it hears nobody. */
bool talk_opinion(const struct world *w, uint32_t v, struct coord_peers *peers);

/* False when `holder` has a record of the honest `about` that this one has never signed. */
bool talk_sound(const struct world *w, uint32_t *holder, uint32_t *about);

/* --- faults.c --- */
void faults_create(struct world *w);
void faults_plan_done(struct world *w, const struct model_change *changes, uint32_t count);

/* --- hostile.c --- */
void hostile_create(struct world *w);
bool hostile_to_gossip(const struct world *w, uint32_t v); /* by its habit */
void hostile_block(struct world *w, const struct draw *draw);
void hostile_propose(struct world *w, uint32_t proposer);

/* --- plain.c --- */
void plain_create(struct world *w);
void plain_block(struct world *w);

/* --- checks.c --- */
void checks_create(struct world *w);
void checks_step(struct world *w, uint32_t v, enum coord_state before,
                 const struct coord_effects *effects);
void checks_tx(struct world *w, const struct view_tx *tx, uint64_t timeout_height,
               enum model_author by);
void checks_block(struct world *w, const struct draw *draw);
void checks_dead(struct world *w);
void checks_end(struct world *w);
void checks_violate(struct world *w, const char *invariant, uint32_t validator, const char *format,
                    ...) __attribute__((format(printf, 4, 5)));

#endif
