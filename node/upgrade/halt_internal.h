/* Carries out an upgrade with a halt, in which all nodes switch together, and roll back
 * together. ladder_step() decides what is done next (coord/upgrade.h). These files are its
 * shell, as agent/step.c is that of coord_step().
 *
 *     plan, set ----- chain facts, view --+                  +--> journal, durable first
 *     records ------- gossip -------------+--> halt.c -------+--> this agent's gossip record
 *     halt, blocks -- the node's RPC -----+    ladder_step() +--> halt_steps.c: stop, install, start
 *     commands ------ the operator -------+                  +--> halt_report.c: the status
 *
 *     voters.c       tracks the validators that count, and their records
 *     node_height.c  polls the node, to detect the halt and an attempt's progress
 *     halt_follow.c  finds the attempt that the validators are in, for a node that is not one
 *     halt_exit.c    finds out why the node exits in an attempt
 *     halt_next_plan.c
 *                    ends the trial of a chain that halts for a further plan
 *     linger.c       finds the agents that still need this one after the upgrade is final
 *     rehearse.c     has the upgrade and its return tried days before
 *     reopen.c       keeps the mempool closed during a trial, and opens it afterwards
 *
 * While the node belongs to an attempt the agent does nothing else: the core that takes turns is
 * suspended, and no chain is read. When it is over the agent restarts, on whichever chain
 * continues.
 *
 *   C1 no effect after a PERSIST is carried out before the journal holds it. While it cannot be
 *      written none is; then the machine starts again, as after a crash, and requests them all. */
#ifndef STAGGER_NODE_UPGRADE_HALT_INTERNAL_H
#define STAGGER_NODE_UPGRADE_HALT_INTERNAL_H

#include "coord/outlook.h"
#include "node/binary/ready.h"
#include "node/base/errand.h"
#include "node/driver/node_log.h"
#include "node/upgrade/attempt.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/rehearsal.h"
#include "node/upgrade/report.h"
#include "node/upgrade/steps.h"
#include "node/upgrade/upgrade.h"

#define HALT_NO_HOME_TEXT "process.home is not set: expected where this host has the node's home"

struct halt_voters {
    struct journal_voter *voters;
    struct roll_voice *voices;
    uint32_t *standings; /* of each voter's final record in the journal */
    struct roll_sums sums;
    struct roll roll;
    uint32_t self;
    bool noted; /* the voters are saved in the journal */
};

/* What a rehearsal tries. */
struct rehearsal_subject {
    char plan[2 * HASH_SIZE + 1];    /* its id in hex */
    char before[RUNTIME_TARGET_MAX]; /* the running version */
    char after[RUNTIME_TARGET_MAX];  /* the digest of the new binary or image; "" if unknown */
    bool is_accepted;                /* that can run outside the sandbox */
    /* A name can get a different file, and a file different libraries. 0: it is not a file. */
    uint64_t before_content, after_content;
};

/* The latest run of the rehearsal. Its results are among the notes (notes.h). */
struct halt_rehearsal {
    struct errand *errand;
    struct errand_result end;
    struct rehearsal_subject subject;
    bool interrupted;
    bool has_reported[REHEARSAL_PART_COUNT];
    int64_t began_ms, again_ms; /* by zclock_mono(); it is repeated at the latter */
    char line[ERRAND_LINE_MAX]; /* the last one that it has printed */
};

/* The rollback_checksum that the plan should name. */
struct halt_checksum {
    struct errand *errand;
    int64_t time_s;   /* of the plan that it is for */
    int64_t again_ms; /* zclock_mono() of the retry: the genesis or the rights might be fixed */
    char text[ERRAND_LINE_MAX]; /* the digits, or why there are none; "" before */
};

struct halt_steps {
    struct ladder_effect wish; /* the latest effect that has asked the owner of the node for work */
    struct ladder_rung served; /* the attempt for which the driver's latest step has begun */
    struct errand *errand;
    char line[ERRAND_LINE_MAX]; /* the last one that it printed */
};

/* The search for the validators' attempt (halt_follow.c). */
struct halt_follow {
    uint64_t ticket;
    uint32_t questions; /* so far; each goes to the next node */
    int64_t asked_ms;
};

/* A further plan with a halt on the attempt's chain (halt_next_plan.c). */
struct halt_next_plan {
    uint64_t ticket;
    int64_t asked_ms;
    struct instant time; /* 0: there is none */
};

struct halt {
    struct agent *agent;         /* whose node it is, and whose log, journal and gossip */
    struct next_binary *program; /* the binary that the next upgrade needs */
    bool on;                     /* chain, driver and settings allow such upgrades */
    struct ladder_policy policy;
    struct ladder core;
    struct journal_upgrade kept; /* the state as saved in the journal, or about to be */
    bool begun;                  /* the state machine has been started */
    bool broken;                 /* the journal cannot be written */
    bool asks;                   /* the operator has not confirmed the upgrade */
    bool has_told_of_mempool;    /* the failure to change config.toml was logged */
    int64_t through_ms;        /* since when the node has the block that makes the upgrade final */
    struct wake *time;         /* at ladder_deadline() */
    char home[2048];           /* the node's home; "" if it is not set */
    bool remote;               /* another program signs, and knows what was signed last */
    bool is_host_unfit;        /* hindrance.h; the ladder does not read it */
    int64_t home_at_ms;        /* when the home is checked again */
    char hindrance[FAULT_MAX]; /* what the home lacks, with the remedy; or "" */
    void (*event)(struct halt *halt, struct ladder_event event); /* passes an event to halt.c */
    struct halt_voters voters;
    struct statement built;        /* attempt, genesis and state of the latest build */
    char fix[ATTEMPT_VERSION_MAX]; /* the version that a fixed binary has given it, or "" */
    uint8_t fixed[HASH_SIZE];      /* the SHA-256 of the file with that version, or zeros */
    struct halt_rehearsal rehearsal;
    struct halt_checksum announced;
    struct halt_steps work;
    struct halt_follow follow;
    struct halt_next_plan next_plan;
};

/* Returns whether the agent's checks have proven that no version would start on this host. */
static inline bool upgrade_is_host_unfit(const struct start_findings *findings)
{
    return *findings->of_host && !findings->can_be_repaired;
}

/* Returns whether an upgrade is scheduled and the chain has not halted for it yet. */
static inline bool halt_is_planned(const struct halt *halt)
{
    return halt->core.memory.state == LADDER_PREPARING || halt->core.memory.state == LADDER_READY;
}

/* Returns whether an upgrade with a halt is scheduled or in progress. */
static inline bool halt_is_active(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && state != LADDER_NONE &&
           (state != LADDER_PROVEN || halt->agent->instance.suspended);
}

/* Returns whether the chain has halted for the upgrade, and this node has not missed the halt. */
static inline bool halt_has_begun(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && !*halt->agent->node.missed && state != LADDER_NONE &&
           state != LADDER_PROVEN && (halt->core.behind.n > 0 || state >= LADDER_HALTED);
}

/* Returns the upgrade's current attempt: its number, binary, form of data and first height. */
static inline struct ladder_rung halt_get_attempt(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return ladder_rung(m->plan.kind, m->last, halt->policy.trial, m->attempt);
}

/* --- halt.c --- */

/* Sets up the state machine for upgrades with a halt, if the chain, the driver and upgrade.mode
 * allow them. With upgrade.mode = off it only gives a hidden signing state its name back, so that
 * the operator can start the node. */
MUST_CHECK bool halt_open(struct halt *halt, struct fault *fault);
/* Ends or detaches the child processes of an upgrade with a halt, and frees its timers and
 * voters. */
void halt_close(struct halt *halt);
/* Reloads the plan, the voters and the progress of an upgrade with a halt from the journal, when
 * the agent starts. If the node was already stopped for it, the upgrade takes the node again and
 * continues. */
void halt_restore_from_journal(struct halt *halt);
/* Does the periodic work: follows the plan and the validator set, checks readiness, and finishes
 * an upgrade that is final. */
void halt_poll(struct halt *halt);
/* Passes the other agents' records to the state machine; `first` means that gossip has just
 * begun. */
void halt_on_gossip(struct halt *halt, bool first);
/* Saves the operator's confirmation of the upgrade durably. */
MUST_CHECK bool halt_confirm(struct halt *halt, struct fault *fault);

/* Sets whether the upgrade must wait for the operator, who confirms each plan once unless
 * upgrade.mode does. An unfit home also makes it wait: once stopped, the node could not be started
 * again. */
void halt_update_confirmation_need(struct halt *halt);

/* Lets the ladder start a node that is stopped for a maintenance, once. Call it when the operator
 * asks for that. */
void halt_lend_node(struct halt *halt);

/* --- linger.c --- */

#define LINGER_MS 300000 /* for which the agent stays at most after an upgrade is final */

/* Returns whether every other agent that was heard has seen the block that makes it final. */
bool linger_have_all_seen_final_block(const struct halt *halt);
/* Describes for whom and how long this agent stays after an upgrade that is final, in a clause that
 * begins with "; ". Writes "" if it waits for no one. */
void linger_describe(const struct halt *halt, char *text, size_t size);

/* --- halt_exit.c, halt_next_plan.c --- */

/* Writes why the attempt has last failed on this host: the error of its build, or that of its node.
 * Writes "" if it has not failed since its latest block. Returns `text`. */
const char *halt_describe_failure(const struct halt *halt, char text[HALT_FAILURE_MAX]);

/* Makes the attempt final if its chain halts for a further plan. Call it each second. */
void halt_watch_next_plan(struct halt *halt);

/* --- halt_follow.c --- */

/* Lets a node that is not a validator join the attempt that the validators are in. Call it
 * each second. */
void halt_follow_validators(struct halt *halt);

/* --- halt_steps.c --- */

/* Asks the owner of the node for this goal; `wish` is the state machine's effect that needs it. */
void halt_steps_ask(struct halt *halt, enum owner_goal goal, const struct ladder_effect *wish);
/* Returns whether the node has been launched for an attempt, or is being started for it. */
bool halt_is_launched(const struct halt *halt);

/* Returns the later one of `own` and the agent's copy of the signing state under this chain id. The
 * node's file can have been reset during an attempt. */
struct ladder_signed halt_raise_to_copy(const struct halt *halt, const char *chain_id,
                                        struct ladder_signed own);
/* Returns whether this validator might have voted in the present attempt. */
bool halt_might_have_voted(const struct halt *halt);
/* Returns a sentence on why `retry` cannot give the genesis of a fork without a block the version
 * of a fixed binary, or "" if it can or need not. */
const char *halt_explain_kept_genesis(const struct halt *halt);

/* These do for an attempt what the functions of steps.h say. */
void halt_steps_add_sight(const struct halt *halt, struct owner_sight *sight);
MUST_CHECK bool halt_steps_prepare(struct halt *halt, struct node_step *step, struct fault *fault);
void halt_steps_begin_data(struct halt *halt);
MUST_CHECK bool halt_steps_note(struct halt *halt, enum owner_step step);
void halt_steps_end_change(struct halt *halt, enum owner_goal goal, bool ok);

/* --- voters.c --- */

/* Updates the voters to the validator set after the latest block, until a halt fixes the set. */
void voters_follow_set(struct halt *halt);
/* Replaces the validators that count in the upgrade. Takes ownership of the list, even on
 * failure. */
MUST_CHECK bool voters_replace(struct halt *halt, struct journal_voter *voters, uint32_t count);
/* Copies each validator's latest gossip record into halt->voters.roll, the table from which the
 * state machine sums voting power. */
void voters_read_gossip(struct halt *halt);
/* Does the same after this node has built or adapted that genesis, which can make those of others
 * the same. */
void voters_note_genesis(struct halt *halt, uint32_t attempt, const uint8_t genesis[HASH_SIZE]);
/* Appends the validators that count in the upgrade to the journal, unless it has this list
 * already. */
void voters_save(struct halt *halt);
/* Appends to the journal the validators' gossip records that have become irrevocable ("final")
 * since the last call, so that they survive a restart of the agent. */
void voters_save_final_records(struct halt *halt);
/* Loads the irrevocable ("final") records that voters_save_final_records() has saved back into
 * gossip. */
void voters_restore_final_records(struct halt *halt);
void voters_free(struct halt_voters *voices);

/* --- rehearse.c, reopen.c --- */

/* Starts `stagger upgrade rehearse` for each plan and pair of binaries, and again from time to
 * time. Stops it once the plan is due, or the upgrade is no longer READY. */
void rehearse_if_due(struct halt *halt);
/* Returns what is known about the present plan and binaries. A part that is about to begin counts
 * as running. */
struct rehearsal rehearse_get_results(const struct halt *halt);
/* Returns the release that the new binary names in a fork's genesis. It is "" if that cannot be
 * found out here, and NULL while the rehearsal is yet to ask for it. */
const char *rehearse_get_release(const struct halt *halt);
/* Returns rehearsal_find_blocker() of the results. */
enum rehearsal_part rehearse_find_blocker(const struct halt *halt);
/* Starts a child process that computes from this node's genesis the rollback_checksum that the
 * scheduled plan should have, into halt->announced.text. Does nothing if that is running or done,
 * or failed recently. */
void rehearse_compute_checksum(struct halt *halt);

/* Reads from config.toml whether the mempool is closed, and until which block. */
void reopen_restore_state(struct halt *halt);
/* Sets the mempool's size in config.toml to 0 if the attempt runs the new binary and
 * upgrade.quiet is set; otherwise restores the size. Sets send.opens to the block that
 * makes the new chain final, or to none if it is not closed. */
void reopen_set_mempool_for_launch(struct halt *halt, const struct ladder_rung *attempt);
/* Notes in config.toml again until which block the mempool is closed, if someone has edited that
 * line. The agent that starts after the upgrade must know that the node needs a restart. */
void reopen_save_closed_mempool(struct halt *halt);
/* Stops the node, to start it again with an open mempool, if the new chain is final and this
 * validator's group is next to restart (coord/reopen.h). */
void reopen_restart_if_due(struct halt *halt);
/* Restores the mempool's size in config.toml while the node is down, and ends the owner's step. */
void reopen_write_setting(struct halt *halt);
/* Describes whether the node accepts transactions. Returns false if there is nothing unusual to
 * report. */
MUST_CHECK bool reopen_describe_mempool(const struct halt *halt, char *text, size_t size);

/* --- halt_report.c --- */

/* Returns what a voter means for the coming halt, by its vote and by what its agent reports. */
enum outlook_part halt_classify_voter(const struct halt *halt, uint32_t who);
/* Sums the voting power that has reached each stage of the upgrade. Before the halt, it counts the
 * validators that will be in the set after it. */
struct report_power halt_sum_power(const struct halt *halt);
/* Returns what keeps this host from following a halt, apart from the new binary, or "". */
const char *halt_describe_hindrance(const struct halt *halt);
/* Returns whether an upgrade with a halt is scheduled, and this node lacks nothing for it. */
bool halt_is_ready(const struct halt *halt);
/* Describes the upgrade's state, and what it waits for, in one sentence. */
void halt_describe(const struct halt *halt, char *text, size_t size);
/* Fills an empty report with the upgrade with a halt. Returns false if there is none. */
bool halt_fill_report(const struct halt *halt, struct upgrade_report *report);

#endif
