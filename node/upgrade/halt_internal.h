/* An upgrade with a halt: all nodes go over it together, and back. What is done next is for ladder_step() to say (coord/upgrade.h); this
 * is its shell, as agent/step.c is that of coord_step().
 *
 *     plan, set ------- chain facts, view --+                       +--> journal, durable first
 *     records --------- gossip -------------+--> halt.c ------------+--> our record
 *     halt, blocks ---- our node's RPC -----+    ladder_step()      +--> halt_steps.c: the node stops, gets data and a program, starts
 *     commands -------- the operator -------+                       +--> halt_report.c: what is so
 *
 *     voters.c     whose word counts, and what they say
 *     node_height.c       the node looked at: does it stand, what does it show of an attempt
 *     rehearse.c   the next genesis tried days before
 *     reopen.c     the node takes no transactions during a trial, and again behind it
 *
 * While the node belongs to an attempt the agent is nothing but this: the core that takes turns rests, and no chain is read. When it
 * is over the agent begins anew, on whichever chain goes on.
 *
 *   C1 no effect behind a PERSIST is carried out before the journal holds it. While it cannot be written none is; then the
 *      machine starts again, as after a crash, and asks for all of them.
 */
#ifndef STAGGER_NODE_UPGRADE_HALT_INTERNAL_H
#define STAGGER_NODE_UPGRADE_HALT_INTERNAL_H

#include "node/binary/ready.h"
#include "node/base/errand.h"
#include "node/upgrade/attempt.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/upgrade.h"

#define HALT_HOMELESS "process.home is not set: expected where this host has the node's home"

/* The next goal of the work on the node. */
enum work_want {
    WANT_NOTHING,
    WANT_STOPPED,
    WANT_MADE,      /* the attempt's data and genesis are built */
    WANT_INSTALLED, /* they have replaced the node's */
    WANT_PLACED,    /* the attempt's binary is installed too */
    WANT_STARTED,
};

struct halt_voices {
    struct journal_voter *voters;
    struct roll_voice *voices;
    uint32_t *standings; /* that the journal has of each */
    struct roll_sums sums;
    struct roll roll;
    uint32_t self;
    bool noted; /* the voters are saved in the journal */
};

struct halt_rehearsal {
    struct errand *errand;
    bool interrupted;
    bool awaits_go;             /* it has not passed in the sandbox, and is repeated outside */
    uint8_t program[HASH_SIZE]; /* that it was tried with */
    char text[ERRAND_LINE_MAX]; /* its result, "" until there is one */
};

/* The rollback_checksum that the plan should name. */
struct halt_announced {
    struct errand *errand;
    int64_t time_s;   /* of the plan that it is for */
    int64_t again_ms; /* zclock_mono(): somebody may put the genesis there, or give us rights */
    char text[ERRAND_LINE_MAX]; /* the digits, or why there are none; "" before */
};

struct halt_work {
    enum work_want want;
    struct ladder_effect wish; /* BUILD or LAUNCH: what for */
    struct errand *errand;
    bool down; /* the agent has stopped the node */
    struct {
        enum work_want want;
        struct ladder_rung attempt;
    } served;                   /* what the node's latest step was for */
    bool hooked;                /* a hook of the export runs */
    bool stale;                 /* the goal has changed since the step began */
    char line[ERRAND_LINE_MAX]; /* the last one that it printed */
    struct wake *soon;
};

struct halt_reopen {
    struct change change;            /* the restart that opens it, in progress */
    char target[RUNTIME_TARGET_MAX]; /* of a reboot that waits meanwhile */
    bool told;                       /* the failure to change config.toml was logged */
};

struct halt {
    struct agent *agent;             /* whose node it is, and whose log, journal and gossip */
    struct upgrade_program *program; /* the binary that the next upgrade needs */
    bool on;                         /* chain, driver and settings allow such upgrades */
    struct ladder_policy policy;
    struct ladder core;
    struct journal_upgrade kept; /* the state as saved in the journal, or about to be */
    bool begun;                  /* the state machine has been started */
    bool broken;                 /* the journal cannot be written */
    bool asks;                   /* the operator has not confirmed the upgrade */
    int64_t through_ms;          /* since when our node has the block that proves the upgrade */
    struct wake *time;           /* at ladder_deadline() */
    char home[2048];             /* the node's home; "" if it is not set */
    bool remote;                 /* another program signs, and knows what was signed last */
    int64_t home_at_ms;          /* when the home is checked again */
    char hindrance[FAULT_MAX];   /* what the home lacks, with the remedy; or "" */
    void (*event)(struct halt *halt, struct ladder_event event); /* the way back up to halt.c */
    struct halt_voices voices;
    struct halt_rehearsal rehearsal;
    struct halt_announced announced;
    struct halt_work work;
    struct halt_reopen reopen;
};

/* Returns whether an upgrade is scheduled and the chain has not halted for it yet. */
static inline bool halt_is_planned(const struct halt *halt)
{
    return halt->core.memory.state == LADDER_PREPARING || halt->core.memory.state == LADDER_READY;
}

/* Returns whether an upgrade with a halt is scheduled or in progress. */
static inline bool halt_is_open(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && state != LADDER_NONE &&
           (state != LADDER_PROVEN || halt->agent->life.suspended);
}

/* Returns whether the chain has halted for the upgrade, and this node has not missed the halt. */
static inline bool halt_stands(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && !*halt->agent->node.missed && state != LADDER_NONE &&
           state != LADDER_PROVEN && (halt->core.behind.n > 0 || state >= LADDER_HALTED);
}

/* Returns the current attempt. */
static inline struct ladder_rung halt_attempt(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return ladder_rung(m->plan.kind, m->last, halt->policy.trial, m->attempt);
}

/* --- halt.c --- */

MUST_CHECK bool halt_open(struct halt *halt, struct fault *fault);
void halt_close(struct halt *halt);
/* Restores from the journal the upgrade that an earlier run of the agent has left. */
void halt_restore_state(struct halt *halt);
/* Does the periodic work: follows the plan and the validator set, checks readiness, and finishes
 * an upgrade that is final. */
void halt_look(struct halt *halt);
/* Passes the other agents' records to the state machine; `first` means that gossip has just
 * begun. */
void halt_heard(struct halt *halt, bool first);
/* Saves the operator's confirmation of the upgrade durably. */
MUST_CHECK bool halt_go(struct halt *halt, struct fault *fault);

/* --- halt_steps.c --- */

MUST_CHECK bool work_open(struct halt *halt, struct fault *fault);
void work_close(struct halt *halt);
/* Sets the next goal for the node. The work begins from a timer, after any step in progress. */
void work_want(struct halt *halt, enum work_want want, const struct ladder_effect *wish);
/* Handles the end of a step of the node. `late` means that the journal could not be written for
 * it. */
void work_ended(struct halt *halt, enum coord_step_kind step, bool ok, bool late);

/* --- voters.c --- */

/* Updates the voters to the validator set after the latest block, until a halt fixes the set. */
void voices_follow_set(struct halt *halt);
MUST_CHECK bool voices_set(struct halt *halt, struct journal_voter *voters, uint32_t count);
/* Copies what gossip has received from the voters into the roll. */
void voices_read_gossip(struct halt *halt);
void voices_save(struct halt *halt); /* appends the voters to the journal, unless it has them */
void voices_save_final_records(
    struct halt *halt); /* appends the voters' new final records to the journal */
/* Gives the final records of the journal back to gossip. */
void voices_restore_final_records(struct halt *halt);
void voices_close(struct halt_voices *voices);

/* --- rehearse.c, reopen.c --- */

/* Starts a rehearsal of a fork once for each binary, and stops it at the halt. */
void rehearse_if_due(struct halt *halt);
/* Computes the rollback_checksum that the scheduled plan should have. */
void rehearse_compute_checksum(struct halt *halt);

/* Reads from config.toml whether the mempool is closed, and until which block. */
void reopen_restore_state(struct halt *halt);
/* Closes the mempool before a new binary's launch, or else opens it. */
void reopen_prepare(struct halt *halt, const struct ladder_rung *attempt);
/* Writes the closed mempool to config.toml again, for the agent that runs after the trial. */
void reopen_pass(struct halt *halt);
/* Begins the restart that opens the mempool, if it is this validator's turn. */
void reopen_restart_if_due(struct halt *halt);
/* Continues that restart after one of its steps has ended. */
void reopen_ended(struct halt *halt, bool ok);
/* Describes whether the node accepts transactions. Returns false if there is nothing unusual to
 * report. */
MUST_CHECK bool reopen_sentence(const struct halt *halt, char *text, size_t size);

/* --- halt_report.c --- */

struct halt_count {
    int64_t total, needed, heard, ready;
    /* in the present attempt; the genesis that we name */
    int64_t halted, genesis, launched, enrolled;
};

/* Sums the voting power that has reached each stage of the upgrade. */
struct halt_count halt_count(const struct halt *halt);
bool halt_is_ready(const struct halt *halt); /* it is scheduled, and this node lacks nothing */
/* Describes the upgrade's state, and what it waits for, in one sentence. */
void halt_sentence(const struct halt *halt, char *text, size_t size);
json_t *halt_json(const struct halt *halt); /* NULL: there is none */

/* Builds the JSON fields that all kinds of upgrade have. Takes ownership of `height`, which is
 * null for a plan with a time. */
json_t *told_build_common_json(const char *name, json_t *height, enum ready_state program,
                               bool stands, const char *text);
/* Adds the keys of `more` to `object` and returns it; takes ownership of both. */
json_t *told_merge_json(json_t *object, json_t *more);

#endif
