/* Simulates one upgrade: a network moves from one binary to the next, or rolls back.
 *
 * The chain halts at a planned height and restarts through what the hosts do, each at its own
 * speed. The agents run the real upgrade core (coord/upgrade.h), the same object file as in the
 * daemon:
 *
 *     queue ──> agents.c   passes events to ladder_step() and carries out its effects
 *           ──> hosts.c    backups, genesis files and node starts, and how they fail
 *           ──> blocks.c   who signs what, and which blocks result
 *           ──> shortcuts.c  visits to hosts that would change nothing
 *           ──> reopen.c   restarts after the trial, during which nodes refuse transactions
 *           ──> talk.c     gossip, and the false records of liars
 *           ──> people.c   operators who upgrade by hand
 *           ──> faults.c   the faults of the scenario and of the seed
 *           ──> votes.c    KIRA's missing votes, which can stop the chain at the halt
 *           <── checks.c   the invariants, after every step, vote and block
 *               end.c      the result: who is missing and why
 *
 *     plan appears ──── prepare ──── halt ──── backup, export ──── start ──── blocks ── trial of 60 ── proven
 *     0                              halt_ms   |<------------ standstill ----------->|
 *
 * An attempt is one try to restart the chain: attempt 0 is the upgrade, and later ones roll it
 * back. An attempt is proven, and so final, when it has produced all the blocks of its trial. The
 * members are the validators that are in the set at the halt (U in coord/UPGRADE.md).
 *
 * A node is on a chain, which is identified by an attempt and a branch. Nodes that compute a
 * different state are on a different branch. A different genesis only shows in the state after the
 * first block, so that block is still shared. A chain produces a block when more than two thirds of
 * the members' power sign it. A signature is first written to the signing state, and a node only
 * signs what comes after that state.
 *
 * Agents that always hear the same gossip form a gossip group and share one roll (the table of what
 * each validator has announced), which keeps 10,000 agents cheap. Groups exchange news at once, but
 * at most every two seconds, unless a fault separates them. In a small network each agent is a
 * group by itself.
 *
 * Times are milliseconds since the plan appeared. A host_id is an index into network.hosts.
 */
#ifndef STAGGER_SIM_UPGRADE_H
#define STAGGER_SIM_UPGRADE_H

#include "coord/upgrade.h"
#include "proto/genesis/genesis.h"
#include "sim/base/common.h"
#include "sim/base/queue.h"
#include "sim/base/random.h"
#include "sim/config/people.h"
#include "sim/report/jail.h"
#include "sim/report/progress.h"
#include "sim/report/report.h"
#include "sim/report/trace.h"

#define NEVER_MS INT64_MAX
#define CHAINS_MAX 256
#define OLD_CHAIN UINT32_MAX /* in place of an attempt: the node still has the data of the halt */

#define STOP_MS 3000 /* how long a node takes to stop */

/* The labels of the independent random streams. */
enum network_stream {
    NETWORK_ROLES = 100,
    NETWORK_KIND,
    NETWORK_PACE,
    NETWORK_REACTION,
    NETWORK_ROUNDS,
    NETWORK_GOSSIP,
    NETWORK_LIES,
    NETWORK_FAULTS,
    NETWORK_WHO,
    NETWORK_LOST,
    NETWORK_ABSENT,
    NETWORK_BAD_VERSION,
};

/* The problems that a host can have. The order matches the faults from FAULT_NO_DOWNLOAD and the
 * reasons from WHY_DOWNLOAD. */
enum trouble {
    TROUBLE_DOWNLOAD,
    TROUBLE_CHECKSUM,
    TROUBLE_DISK,
    TROUBLE_GENESIS,
    TROUBLE_START,
    TROUBLE_BLOCKS,
    TROUBLE_SPLIT,
    TROUBLE_ASLEEP,
    TROUBLE_COUNT,
};

enum network_role { HOST_AGENT, HOST_BY_HAND, HOST_LIAR };

/* One validator's machine, with its agent and its node. What every block looks at comes first, as
 * little of a large network stays in the processor's cache. */
struct network_host {
    uint32_t validator; /* the index of its record in the genesis */
    /* Its position among the members. VALIDATOR_NONE if it was paused for not voting. */
    uint32_t position;
    int64_t power;
    enum network_role role;
    uint32_t group;   /* its gossip group */
    bool wants_agent; /* it has an agent, or would have one under the strategy `draw` */
    bool agent_up, has_journal;
    bool is_settled; /* see network_choose_shortcuts() */
    bool has_joined; /* it is settled, and its chain counts it */
    uint8_t stage;   /* the bits of enum stage_mark with which network.stage counts it */
    bool prepared, has_backup, exported; /* prepared: the new binary is downloaded */

    /* The machine and the node. */
    bool lost, host_down; /* lost: down for good */
    bool node_up, starts_at_boot;
    bool has_last_block;         /* it has stored the last block before the halt */
    bool rejoined;               /* it was paused and has returned to the set */
    bool odd_genesis;            /* its genesis differs from the majority's */
    bool refuses_txs, reopening; /* reopening: it is restarting to accept transactions again */
    uint32_t data_attempt;       /* the attempt that its data were built for, or OLD_CHAIN */
    uint32_t branch;             /* bits of enum branch */
    uint32_t signed_on;          /* the index of the chain on which it signed last */

    /* The agent. */
    int64_t skew_ms, wake_ms;
    struct ladder ladder;

    /* What a block needs besides. */
    struct height head;
    struct ladder_rung rung;            /* the binary, chain id and first height of its attempt */
    struct ladder_signed sign_state[2]; /* under the old chain id and the new one */
    int64_t trouble_until_ms[TROUBLE_COUNT];
    struct ladder_memory journal;

    /* The task in progress. Only the host's own events look at the fields from here on. */
    struct ladder_effect task;
    uint32_t task_serial; /* incrementing it cancels the task in progress */
    bool busy;
    bool is_operator_waiting;                           /* for the host to boot */
    uint32_t trouble_after_blocks[TROUBLE_COUNT];       /* blocks until the trouble shows */
    int64_t prepare_ms, backup_ms, export_ms, start_ms; /* how long each step takes here */
    int64_t lag_until_ms;
    int64_t reaction_ms; /* how long its operator took to react to the halt; 0: not needed */
    uint64_t away_since; /* if it is settled: how many blocks there were when it left the chain */
};

/* When routine news can change what an agent does. */
enum interest : uint8_t {
    INTEREST_NO_AGENT, /* none runs */
    INTEREST_NEVER,
    INTEREST_AFTER_HALT,
    INTEREST_AFTER_PROOF,
    INTEREST_AT_AGREEMENT, /* on the genesis, and after the proof */
    INTEREST_ALWAYS,
};

/* What a round of gossip has to know of a host, so that it visits only those that it concerns. */
struct network_listener {
    int64_t power;
    int64_t agreed_ms; /* when its agent has waited for long enough to agree on the genesis */
    uint32_t group, position;
    uint32_t edition; /* counts the records that its agent has announced */
    uint8_t attempt;
    enum interest interest;
    bool has_news; /* its agent has a record to announce */
};

/* What an agent with news will announce in the next round. Its step leaves it here, so that the
 * round need not fetch the host again. */
struct network_announcement {
    struct roll_record record;
    uint32_t left;
};

/* The faults of a gossip group's links. The order matches the faults from FAULT_PARTITION. */
enum { LINK_CUT, LINK_DEAF, LINK_MUTE, LINK_SLOW, LINK_FAULTS };

/* When one member's entry in a roll last changed. The marks form a list, the newest first. */
struct change_mark {
    uint32_t version;      /* the group's version at the change */
    uint32_t edition;      /* the edition of the member's record */
    uint32_t newer, older; /* the neighbours in the list */
};

/* Agents that always hear the same gossip, and so share one roll. */
struct gossip_group {
    struct roll roll;
    struct roll_sums sums;
    struct roll_voice *voices;
    uint32_t *merged_version;      /* [group_count] the version of each group at the last merge */
    uint32_t version, members;     /* members: how many agents it has */
    struct change_mark *marks;     /* [network.members + 1] the last one is the head of the list */
    uint32_t kept, kept_version;   /* the attempt and the version at the last roll_keep() */
    int64_t until_ms[LINK_FAULTS]; /* when each fault ends */
    int64_t slow_by_ms, next_ms;   /* the delay of a slow link, and its next exchange */
    int64_t heard_power;           /* the power that it had heard of at its last round */
    int64_t genesis_power;         /* ... and how much of it had named a genesis */
    int64_t stalled_power;         /* ... and how much had stalled */
    bool changed, heard;
    bool has_statements; /* some member has left an attempt, or is against one */
    bool is_routine;     /* see network_classify_news() */
};

/* The reasons why a node's state can differ from the majority's. */
enum branch { BRANCH_GENESIS = 1, BRANCH_SPLIT = 2 };

/* One branch of one attempt, with the consensus state of its next block. */
struct network_chain {
    uint32_t attempt, branch;
    struct ladder_rung rung;
    struct height head; /* its latest block */
    struct height from; /* the first block that it does not share with the chain that it left */
    uint32_t round;
    uint32_t liars;             /* how many liars have signed the next block */
    int64_t power;              /* the power that has signed the next block in this round */
    int64_t other_power;        /* the power that has signed a different block in this round */
    int64_t joined;             /* the power of the settled hosts on this chain */
    uint32_t joined_agents;     /* ... and how many of them have an agent */
    int64_t locked;             /* the power that is locked on a block of this height */
    uint64_t timer_serial;      /* incrementing it cancels the pending end of the round */
    int64_t first_ms, block_ms; /* when its first and its latest block came */
    int64_t gaps_ms;            /* how long it was stalled between them */
};

enum stage_mark { STAGE_READY = 1, STAGE_HALTED = 2, STAGE_LAUNCHED = 4 };

/* How far the hosts are, for the page and the progress bar. */
struct network_stage {
    int64_t ready, halted, launched; /* voting power */
    int32_t launched_hosts;
};

struct network;
typedef void network_event(struct network *net, const struct happening *happening);

/* The whole state of one simulated upgrade. */
struct network {
    struct memory memory; /* owns all its arrays */
    const struct sim_config *config;
    const struct genesis *genesis;
    uint64_t seed;
    struct trace *trace; /* NULL: none */
    struct result *result;
    struct ladder_policy policy;
    struct ladder_plan plan;
    struct height last;     /* the last block before the halt (s in coord/UPGRADE.md) */
    int64_t now_ms, end_ms; /* end_ms: the time limit of the run */
    int64_t faults_end_ms;  /* when the last harmful fault ends */
    int64_t proven_ms;
    int64_t finished_ms;         /* when a host last finished its upgrade */
    int64_t gossip_ms, block_ms; /* the times of the latest gossip round and the latest block */
    int64_t open_ms;             /* when a node last began to accept transactions again; 0: never */
    int64_t last_fault_ms;       /* when the last fault begins */
    int32_t refusing_nodes;      /* those that accept no transactions yet */
    bool halted, over, gossip_scheduled;
    bool steady;             /* see shortcuts.c below */
    uint32_t awaited_host;   /* the host that last kept the run from ending */
    int32_t proven;          /* the attempt that has completed its trial; -1: none */
    uint32_t latest_attempt; /* the latest that any host has built */
    uint32_t viable_attempt; /* the first attempt that could succeed, as judged at the halt */

    struct network_host *hosts;
    struct network_listener *listeners;         /* [host_count] */
    struct network_announcement *announcements; /* [host_count] */
    uint32_t *concerned;                        /* [host_count] for what a round of gossip visits */
    uint32_t *unsettled, unsettled_count; /* the host_ids that blocks visit, in ascending order */
    uint32_t *announced_in; /* [members] within a round: 1 + the group that has its new record */
    struct network_stage stage;
    uint32_t host_count, members;
    uint32_t *member_hosts; /* [members] the host_id at each position */
    int64_t power;          /* the members' total; each has 1 if all powers are equal */
    int64_t *power_through; /* [members] the total up to and including each position */
    uint32_t liars;         /* how many members lie; they hold less than a third of the power */
    int64_t liars_power;
    bool liars_sign;
    struct gossip_group *groups;
    uint32_t group_count;
    struct network_chain chains[CHAINS_MAX];
    uint32_t chain_count;

    /* The latest request to the operators who work by hand, and its serial number. */
    struct {
        uint32_t attempt, number;
    } call;

    struct sim_fault *faults; /* those of the scenario and those drawn from the seed */
    uint32_t fault_count;
    struct network_checks *checks;
    /* The loss rate of gossip and consensus until loss_ms. Then the configured one applies. */
    double loss;
    int64_t loss_ms;
    struct queue queue;
    struct random rounds, gossip, lies, reaction;

    struct report_history *history; /* collects the stages for the page; NULL: not wanted */
    struct progress *progress;      /* in thousandths; NULL: not shown */
    struct jail_watch *jail;        /* NULL: the chain's rule is not known */
    uint32_t *missed;               /* [records] each validator's missed blocks; NULL: not wanted */
};

/* Sets up the simulation of one upgrade. The network borrows everything that it is given. */
struct network *network_create(const struct sim_config *config, const struct genesis *genesis,
                               uint64_t seed, struct trace *trace, struct result *result);

/* Runs the simulation until the upgrade is over or the time is up, and fills in the result. */
void network_run(struct network *net);

/* Describes the network after the upgrade, so that a further simulation can continue with it: the
 * validators on the proven chain are its members. `next` owns only its records. `roles` receives an
 * enum role for each record. Returns false if no proven chain is running. */
bool network_export_successor(const struct network *net, struct genesis *next, uint8_t *roles);

/* Frees the network and sets the pointer to NULL. It can be NULL already. */
void network_destroy(struct network **network);

/* Schedules `event` to be called in_ms from now. It finds `who` and `what` in its happening. */
static inline void network_schedule(struct network *net, int64_t in_ms, network_event *event,
                                    uint32_t who, uint64_t what)
{
    queue_put(&net->queue, net->now_ms + in_ms, (queue_event *)event, who, what);
}

/* Returns the header time of the block at `height` on the chain before the halt. */
static inline struct instant network_old_block_time(const struct network *net, struct height height)
{
    int64_t before = (int64_t)(net->last.n - height.n);
    return (struct instant){net->config->upgrade.halt_ms - before * net->config->block_time_ms};
}

/* Returns whether `power` is more than two thirds of the members' voting power. */
static inline bool network_has_quorum(const struct network *net, int64_t power)
{
    return 3 * power > 2 * net->power;
}

/* Returns whether the host's node is running on this chain's attempt and branch. False if `chain`
 * is NULL. */
static inline bool network_is_on_chain(const struct network_host *host,
                                       const struct network_chain *chain)
{
    return chain && host->node_up && host->data_attempt == chain->attempt &&
           host->branch == chain->branch;
}

/* Converts voting power to the unit of reports: a number of members if all powers are equal,
 * otherwise thousandths of the total. */
static inline uint32_t network_power_for_report(const struct network *net, int64_t power)
{
    return net->power == (int64_t)net->members ? (uint32_t)power : report_share(power, net->power);
}

/* Returns whether the network must not return to the old version. On DCL that is the work of its
 * operators, which only a scenario's faults or an enrolment time ask for. */
static inline bool network_bars_return(const struct sim_config *config)
{
    bool is_asked = (config_given(config, "scenario") && config->fault_count > 0) ||
                    config_given(config, "enrolment");
    return config->chain == CHAIN_DCL && !is_asked;
}

/* Returns whether the agents only switch the binary at the height, and never return to the old one,
 * as on a Cosmos chain. So do DCL's, whose runs without faults keep KIRA's first attempt for the
 * sake of saved results. */
static inline bool network_only_switches(const struct network *net)
{
    const struct sim_config *config = net->config;
    bool has_faults = config->fault_set != 0 || config->fault_count > 0;
    return config->chain == CHAIN_OPEN ||
           (config->chain == CHAIN_DCL &&
            (config_has_bad_upgrade(config) || (has_faults && network_bars_return(config))));
}

/* Returns the probability that a message is lost at the present time. */
static inline double network_current_loss(const struct network *net)
{
    return net->now_ms < net->loss_ms ? net->loss : net->config->loss;
}

/* --- agents.c --- */

/* Starts the host's agent, if it has one and the host is up. The agent reads its journal, finds the
 * plan on the chain unless the upgrade is over, and checks its node. */
void network_start_agent(struct network *net, uint32_t host_id);

/* Crashes the host's agent and cancels its task. With `lose_journal`, its journal is lost too. */
void network_stop_agent(struct network *net, uint32_t host_id, bool lose_journal);

/* Passes an event to the host's agent, if that is running, and carries out the effects. It fills in
 * the event's fields that depend on the agent, so one event can be reused for many. */
void network_step_agent(struct network *net, uint32_t host_id, struct ladder_event *event);

/* Asks for the memory of a host that is visited soon; see queue_ahead(). One that does not exist is
 * ignored. */
static inline void network_expect_host(const struct network *net, uint32_t host_id, size_t size)
{
    if (host_id < net->host_count)
        queue_ahead(&net->hosts[host_id], size);
}

/* Asks for the memory that a step of the host's agent will need: the first `size` bytes of the
 * host, and its entry in the roll. */
void network_expect_agent(const struct network *net, uint32_t host_id, size_t size);

/* Returns list[index], which is a host_id, and calls network_expect_agent() for a later one. */
uint32_t network_visit_agent(const struct network *net, const uint32_t *list, uint32_t count,
                             uint32_t index, size_t size);

/* --- hosts.c --- */

/* Draws for each host how long it takes to prepare, back up, export and start. */
void network_draw_host_speeds(struct network *net);

/* Returns whether the host has this problem at the present time. */
bool network_has_trouble(const struct network *net, uint32_t host_id, enum trouble trouble);

/* Starts downloading the new binary and checking the disk space on this host. The outcome follows
 * as an event. */
void network_prepare_host(struct network *net, uint32_t host_id);

/* Starts a STOP, READ, BUILD or LAUNCH task on the host, in place of any task in progress, and
 * schedules its end. A launch that is done or in progress is not repeated. */
void network_start_task(struct network *net, uint32_t host_id, const struct ladder_effect *task);

/* Tells the host's agent how far its running node is after the halt: the stored and the executed
 * height on the old chain, or the latest block on a new one. */
void network_report_node_state(struct network *net, uint32_t host_id);

/* Marks the host's node as running or stopped, and traces the change. */
void network_set_node_running(struct network *net, uint32_t host_id, bool up);

/* Returns how long the host takes to build the data for an attempt. The backup and the export are
 * made only once, and every attempt is built from them. */
int64_t network_build_ms(const struct network_host *host, const struct ladder_rung *rung);

/* Takes the host down, with its agent, its node and its task in progress. */
void network_crash_host(struct network *net, uint32_t host_id);

/* Brings the crashed host `who` up again, with its agent, and with its node if that starts at boot.
 * An operator who works by hand continues where the crash interrupted. */
network_event network_on_host_booted;

/* --- shortcuts.c --- */

/* Lists all hosts as unsettled, and decides whether the run is steady from its start. A run is
 * steady once no further fault comes and there can be only one chain; one with a trace never is. In
 * a steady run a host is settled if blocks change nothing for it, and its node signs every round
 * while it is on the chain. Blocks do not visit such a host, so its head and signing state stay as
 * they were when it joined. */
void network_choose_shortcuts(struct network *net);

/* Makes the run steady and settles its hosts, as far as that is possible after this block of a
 * proven attempt. */
void network_settle_hosts(struct network *net, struct network_chain *chain);

/* Count the node of a settled host as on the chain from now on, or as away from it. */
void network_note_joining(struct network *net, struct network_chain *chain, uint32_t host_id);
void network_note_leaving(struct network *net, struct network_chain *chain, uint32_t host_id);

/* Records the blocks that a settled host has missed while it was away. */
void network_note_absence(struct network *net, uint32_t host_id);

/* Sets group->is_routine if this round's news can only matter to agents that wait for the others:
 * the group has heard of no one new, and no one is barred from the latest attempt or has given it
 * up. */
void network_classify_news(const struct network *net, struct gossip_group *group);

/* Updates the host's listener and announcement after its agent has stopped or taken a step. */
void network_update_listener(struct network *net, uint32_t host_id);

/* Returns whether its group's news can change what this listener's agent does. */
bool network_needs_news(const struct network *net, const struct network_listener *listener);

/* --- blocks.c --- */

/* Puts a node that has just started on the chain of its data: it catches up, and signs the pending
 * block if it can. */
void network_join_chain(struct network *net, uint32_t host_id);

/* Returns how long the chain has been halted since since_ms: by how much that exceeds three block
 * times, or 0 if a few failed rounds explain it. */
int64_t network_measure_stall_ms(const struct network *net, const struct network_chain *chain,
                                 int64_t since_ms);

/* Collects signatures again on each chain that is overdue for a block and lacks a quorum, because
 * more validators might be able to sign by now. */
void network_recount_votes(struct network *net);

/* --- reopen.c --- */

/* Decides whether a node that starts in a new attempt refuses transactions. It does if an agent
 * runs it on the new binary and the chain can spare it for a later restart. */
void network_decide_tx_refusal(struct network *net, uint32_t host_id);

/* Restarts the nodes whose turn it is to accept transactions again. Called after each block of the
 * proven chain. */
void network_reopen_due_nodes(struct network *net, struct network_chain *chain);

/* Completes the restart after which the node of host `who` accepts transactions again. */
network_event network_on_node_reopened;

/* Returns whether all nodes on the chain accept transactions again, or too much power is away for
 * the others to restart. */
bool network_is_reopening_done(const struct network *net, const struct network_chain *chain);

/* --- talk.c --- */

/* Divides the hosts into gossip groups. The faults must have been scheduled before. */
void network_create_groups(struct network *net);

/* Records in the group's roll that this agent leaves its attempt, and makes permanent the
 * statements of others that justify it. An agent that leaves right after another of its group only
 * adds its own statement, because the rest is already kept. */
void network_keep_statements(struct network *net, uint32_t host_id);

/* Schedules the next gossip round, unless one is pending. Call it when there is news. */
void network_schedule_gossip(struct network *net);

/* Brings the next gossip round forward at the halt. Large networks gossip rarely before it, but
 * what was announced then matters at once. */
void network_hasten_gossip(struct network *net);

/* Lets one liar or all of them send a false record to one random group, draws whether liars sign
 * blocks from now on, and schedules the next lie. */
network_event network_on_lie_due;

/* Erases what a crashed agent had heard, except the statements in its journal if `has_journal`.
 * Nothing is erased if other agents share its group, because they tell it the rest at once. */
void network_forget_gossip(struct network *net, uint32_t host_id, bool has_journal);

/* --- people.c --- */

/* Asks all operators who work by hand to move their nodes to this attempt. Each reacts after a
 * separate delay. */
void network_call_operators(struct network *net, uint32_t attempt);

/* Lets the operator of host `who` take the next step towards the requested attempt: build its data,
 * or launch the node. `what` is the request's number; an outdated request is ignored. */
network_event network_on_operator_ready;

/* Continues after a task on a host without an agent: launches the node after a build, finishes
 * after a launch, or retries later after a failure. */
void network_continue_by_hand(struct network *net, uint32_t host_id, bool ok);

/* Calls the operators who work by hand to a later attempt once the agents have moved to it. */
void network_follow_agents(struct network *net);

/* Returns the first attempt that can succeed with the present faults: 0 if the new version works
 * for more than two thirds of the power, otherwise 1, the rollback. */
uint32_t network_find_viable_attempt(const struct network *net);

/* Returns a lower bound for the time from the halt to the first new block, under any strategy: the
 * time until the fastest members with a quorum can be running. */
int64_t network_shortest_halt_ms(const struct network *net);

/* --- faults.c --- */

/* Builds the list of random and scripted faults, schedules each, and notes when the last one
 * ends. */
void network_schedule_faults(struct network *net);

/* Returns whether this kind of fault affects the links between hosts, and not a host itself. */
bool network_is_link_fault(enum fault_kind kind);

/* Returns whether the host is among the targets of faults[fault_index]. */
bool network_fault_affects_host(const struct network *net, uint32_t fault_index, uint32_t host_id);

/* --- votes.c --- */

/* Returns how many validators in the set have not voted YES. Only KIRA pauses them. */
uint32_t network_count_non_voters(const struct network *net);

/* Returns whether the missing votes stop the chain for good at the halt. If so, it writes the
 * reason to the result. */
bool network_check_fatal_votes(struct network *net);

/* --- checks.c --- */

/* Allocates the state of the invariant checks. */
void checks_open(struct network *net);

/* Checks the effects of one step: PERSIST comes first, and the memory that it saves is valid. */
void check_effects(struct network *net, uint32_t host_id, const struct ladder_effects *effects);

/* Checks that an agent's host still has the data of the halt when it builds an attempt. */
void check_data(struct network *net, uint32_t host_id, const struct ladder_effect *build);

/* Checks that the agent's journal has recorded the launch before the node starts. */
void check_start(struct network *net, uint32_t host_id, const struct ladder_rung *rung);

/* Checks that an attempt is proven when a host deletes its backup of the halt. */
void check_drop(struct network *net, uint32_t host_id);

/* Checks that the host is not signing a height and round at or before one that it has signed. Every
 * double signature is counted, but only an agent's is a violation. */
void check_vote(struct network *net, uint32_t host_id, const struct network_chain *chain);

/* Checks that no other chain with this id has a block at the new height. If the block ends the
 * trial, it marks the attempt as proven and checks that it is the first. */
void check_block(struct network *net, const struct network_chain *chain);

/* Checks the `leaving` members that restart together to accept transactions again: they are a
 * single one or hold at most a tenth of the power, and the others still have a quorum. */
void check_leaving(struct network *net, const struct network_chain *chain, uint32_t leaving,
                   int64_t going, int64_t signing);

/* --- end.c --- */

/* Records that a host has finished its upgrade. If its validator was paused, it returns to the set
 * two blocks later, which is how long an unpause takes. */
void network_finish_host(struct network *net, uint32_t host_id);

/* Updates net->stage after a change of the host's binary, data, last block or node. */
void network_update_stage(struct network *net, uint32_t host_id);

/* Runs every few seconds: lets operators react, recounts votes, records the progress and decides
 * whether the run is over. */
network_event network_on_progress_timer;

/* Completes the result after the run: the outcome, the durations, and why the chain has stopped if
 * it has. */
void network_finish_result(struct network *net);

/* Adds to the finished result how much power has upgraded unattended, and how much had to. */
void network_measure_unattended(const struct network *net);

/* What a proposer that is down costs in an upgrade. */
#define NETWORK_ROUND_MS 3000

#endif
