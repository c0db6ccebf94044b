/* An upgrade with a halt: all nodes go over it together, and back. What is done next is for ladder_step() to say (coord/upgrade.h); this
 * is its shell, as agent/step.c is that of coord_step().
 *
 *     plan, set ------- chain facts, view --+                       +--> journal, durable first
 *     records --------- gossip -------------+--> halt.c ------------+--> our record
 *     halt, blocks ---- our node's RPC -----+    ladder_step()      +--> work.c: the node stops, gets data and a program, starts
 *     commands -------- the operator -------+                       +--> halt_told.c: what is so
 *
 *     voices.c     whose word counts, and what they say
 *     node.c       the node looked at: does it stand, what does it show of an attempt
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

#include "node/program/ready.h"
#include "node/runtime/errand.h"
#include "node/upgrade/attempt.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/upgrade.h"

#define HALT_HOMELESS "process.home is not set: expected where this host has the node's home"

/* What the node is to become. */
enum work_want {
    WANT_NOTHING,
    WANT_STOPPED,
    WANT_MADE,      /* the attempt's data are to be there */
    WANT_INSTALLED, /* and to be the node's */
    WANT_PLACED,    /* and so is the program */
    WANT_STARTED,
};

struct halt_voices {
    struct journal_voter *voters;
    struct roll_voice *voices;
    uint32_t *standings; /* that the journal has of each */
    struct roll_sums sums;
    struct roll roll;
    uint32_t self;
    bool noted; /* the journal has them */
};

struct halt_rehearsal {
    struct errand *errand;
    bool interrupted;
    bool awaits_go;             /* it has not passed in the sandbox, and is repeated outside */
    uint8_t program[HASH_SIZE]; /* that it was tried with */
    char text[ERRAND_LINE_MAX]; /* what came of it, "" before */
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
    bool down; /* the node is, by our doing */
    struct {
        enum work_want want;
        struct ladder_rung attempt;
    } served;                   /* what the node's latest step was for */
    bool hooked;                /* a hook of the export runs */
    bool stale;                 /* something else is wished for since it began */
    char line[ERRAND_LINE_MAX]; /* the last one that it printed */
    struct wake *soon;
};

struct halt_reopen {
    struct change change;            /* the restart that opens it, in progress */
    char target[RUNTIME_TARGET_MAX]; /* of a reboot that waits meanwhile */
    bool told;                       /* that the file cannot be changed */
};

struct halt {
    struct agent *agent;             /* whose node it is, and whose log, journal and gossip */
    struct upgrade_program *program; /* that the next one needs */
    bool on;                         /* this chain, driver and operator want it */
    struct ladder_policy policy;
    struct ladder core;
    struct journal_upgrade kept; /* what the journal has, or is to have */
    bool begun;                  /* the machine runs */
    bool broken;                 /* the journal cannot be written */
    bool asks;                   /* the operator's word is missing */
    int64_t through_ms;          /* since when our node has the block that proves the upgrade */
    struct wake *time;           /* at ladder_deadline() */
    char home[2048];             /* of the node; "": nobody says */
    bool remote;                 /* another program signs, and knows what was signed last */
    int64_t home_at_ms;          /* when it is looked at again */
    char hindrance[FAULT_MAX];   /* what it lacks, and the remedy; "" for nothing */
    void (*event)(struct halt *halt, struct ladder_event event); /* the way back up to halt.c */
    struct halt_voices voices;
    struct halt_rehearsal rehearsal;
    struct halt_announced announced;
    struct halt_work work;
    struct halt_reopen reopen;
};

/* Whether one is before its halt, and prepared for. */
static inline bool halt_is_planned(const struct halt *halt)
{
    return halt->core.memory.state == LADDER_PREPARING || halt->core.memory.state == LADDER_READY;
}

/* One is to come or in progress. */
static inline bool halt_is_open(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && state != LADDER_NONE &&
           (state != LADDER_PROVEN || halt->agent->life.rests);
}

/* The chain has halted for it, and our node has not slept through that. */
static inline bool halt_stands(const struct halt *halt)
{
    enum ladder_state state = halt->core.memory.state;
    return halt->begun && !*halt->agent->node.missed && state != LADDER_NONE &&
           state != LADDER_PROVEN && (halt->core.behind.n > 0 || state >= LADDER_HALTED);
}

/* The attempt that we are in. */
static inline struct ladder_rung halt_attempt(const struct halt *halt)
{
    const struct ladder_memory *m = &halt->core.memory;
    return ladder_rung(m->plan.kind, m->last, halt->policy.trial, m->attempt);
}

/* --- halt.c --- */

MUST_CHECK bool halt_open(struct halt *halt, struct fault *fault);
void halt_close(struct halt *halt);
void halt_found(struct halt *halt);
void halt_look(struct halt *halt);
void halt_heard(struct halt *halt, bool first); /* first: gossip has just begun */
/* The operator lets it begin. */
MUST_CHECK bool halt_go(struct halt *halt, struct fault *fault);

/* --- work.c --- */

MUST_CHECK bool work_open(struct halt *halt, struct fault *fault);
void work_close(struct halt *halt);
void work_want(struct halt *halt, enum work_want want, const struct ladder_effect *wish);
void work_ended(struct halt *halt, enum coord_step_kind step, bool ok, bool late);

/* --- voices.c --- */

/* The set behind the chain's head, while no halt has fixed it. */
void voices_follow(struct halt *halt);
MUST_CHECK bool voices_set(struct halt *halt, struct journal_voter *voters, uint32_t count);
void voices_hear(struct halt *halt);
void voices_save(struct halt *halt); /* into the journal, unless it has them; */
void voices_note(struct halt *halt); /* and what is final */
void voices_recall(struct halt *halt);
void voices_close(struct halt_voices *voices);

/* --- rehearse.c, reopen.c --- */

void rehearse_look(struct halt *halt);
void announced_look(struct halt *halt); /* while a plan is to come */

void reopen_found(struct halt *halt);
void reopen_prepare(struct halt *halt, const struct ladder_rung *attempt); /* before its launch */
void reopen_pass(struct halt *halt); /* what is known of it, to the agent behind the trial */
void reopen_look(struct halt *halt);
void reopen_ended(struct halt *halt, bool ok);
/* What becomes of transactions now; false: nothing out of the ordinary. */
MUST_CHECK bool reopen_sentence(const struct halt *halt, char *text, size_t size);

/* --- halt_told.c --- */

struct halt_count {
    int64_t total, needed, heard, ready;
    /* in the present attempt; the genesis that we name */
    int64_t halted, genesis, launched, enrolled;
};

struct halt_count halt_count(const struct halt *halt);
bool halt_is_ready(const struct halt *halt); /* before its time: nothing is missing here */
void halt_sentence(const struct halt *halt, char *text, size_t size);
json_t *halt_json(const struct halt *halt); /* NULL: there is none */

/* What is told of every upgrade; height: null where it comes at a time. Takes it. */
json_t *told_brief(const char *name, json_t *height, enum ready_state program, bool stands,
                   const char *text);
json_t *told_with(json_t *object, json_t *more); /* takes both */

#endif
