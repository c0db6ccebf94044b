/* The upgrade from within. Calls go down this list.
 *
 *     upgrade.c    life; each file's turn; the operator's words
 *     told.c       what is so, in a sentence and as JSON
 *     confirmed.c  which plan the operator has confirmed
 *     alone.c      at a height, as cosmovisor does it: height.h decides, runtime/asked.h reads what the node asks for
 *     fresh.c      its program, until the validator signs with it
 *     rolling.c    while the chain goes on
 *     halt.c       with a halt: halt_internal.h has the files below it
 *     node.c       the node looked at: does it stand, what does it show of an attempt
 *     verdict.c    what has become of each, kept for good: history.h
 *     next.c       the program that it needs
 *     beside.c     what else it names
 *     plan.c       which plan it is, and who acts
 */
#ifndef STAGGER_NODE_UPGRADE_INTERNAL_H
#define STAGGER_NODE_UPGRADE_INTERNAL_H

#include "node/base/watch.h"
#include "node/program/resource.h"
#include "node/runtime/room.h"
#include "node/runtime/services.h"
#include "node/upgrade/halt_internal.h"
#include "node/upgrade/height.h"
#include "node/upgrade/upgrade.h"

#define UPGRADE_TEXT_MAX 1600 /* a plan, its program, the network and whom it waits for */

/* --- plan.c --- */

enum upgrade_way { WAY_NONE, WAY_ALONE, WAY_TURNS, WAY_TOGETHER };

/* Who acts for this plan. */
enum upgrade_way plan_way(const struct query_plan *plan);
enum ladder_kind plan_kind(const struct agent *agent, const struct query_plan *plan);
/* It names others alone, such as infra: the node stays as it is. */
bool plan_spares_node(const struct agent *agent, const struct query_plan *plan);
/* What all agents call it by (proto/GOSSIP.md, section 5). */
void plan_id(const struct query_plan *plan, uint8_t id[HASH_SIZE]);
/* The chain has halted for it and gone on: blocks of the new program follow on the two at which every node halts. What a node tells of
 * its plan may be older. */
bool plan_is_past(const struct agent *agent, const struct query_plan *plan);
/* The one that is scheduled, if it is of this way; NULL: none, or nobody has told yet. */
const struct query_plan *plan_next(const struct agent *agent, enum upgrade_way way);

/* --- next.c --- */

struct upgrade_program {
    struct cosmovisor tree;
    struct ready *ready;    /* NULL: the driver installs what it will, and nothing is known */
    struct resource source; /* where the plan says that it is; */
    char image[RUNTIME_TARGET_MAX]; /* that is built from that, with the driver docker; */
    char trouble[FAULT_MAX];        /* why it cannot be had there, "" when it can */
    bool undecided;                 /* the plan names what no setting explains */
    bool unneeded;                  /* plan_spares_node() */
    char services[FAULT_MAX];       /* what else it names, for the operator to change */
    const char *name;               /* of the upgrade that it is looked at for */
};

MUST_CHECK bool next_open(struct agent *agent, struct fault *fault);
/* What a plan with a time says of it. */
void next_read(struct agent *agent, const struct query_plan *plan);
/* name: of the upgrade, "" for none; info: as a plan by height says it, or NULL. Not while a turn has the node down. */
void next_look(struct agent *agent, const char *name, const char *info);

/* --- node.c --- */

#define NODE_FRESH_MS 5000 /* as long an answer of the node's is good for */

struct upgrade_node {
    struct wake *look;
    int64_t looked_ms; /* zclock_mono() of the latest look or answer */
    uint64_t ticket;
    uint64_t applied, stored; /* as it has said last, */
    int64_t stored_ms;        /* header time, */
    char version[64];         /* of its program, "": not told */
    int64_t answered_ms;      /* then */
    uint32_t falls;           /* ends by itself since then, with a plan due */
};

MUST_CHECK bool node_open(struct agent *agent, struct fault *fault);
void node_close(struct agent *agent);
void node_ask(struct agent *agent); /* alone_look() and the core hear of it */
void node_look_soon(struct agent *agent);
void node_forget(struct agent *agent); /* what it has said, and what it was asked, is of before */
/* From here on the agent does nothing else, until another one follows. */
void node_take(struct agent *agent);
void node_fell(struct agent *agent); /* by itself */
/* Stands at a plan of that time, as its latest answer has it; or has ended at each start since then. */
bool node_stands(const struct agent *agent, struct instant time);
bool node_is_fallen(const struct agent *agent);

/* --- verdict.c --- */

/* The upgrade that the history has without a verdict. */
struct upgrade_open {
    char name[128];         /* "": there is none */
    int64_t time_s, height; /* one of the two */
    bool late;              /* its time has come, and our node does not run it */
    uint64_t failed;        /* the latest upgrade's proposal, if the network came back from it */
    bool unnamed;           /* the version before it is not known yet */
};

void verdict_found(struct agent *agent); /* what the agent before us has left open */
void verdict_look(struct agent *agent);  /* by what the chain has scheduled */
void verdict_name(struct agent *agent); /* the node has told its version: that before the upgrade */
/* To be called before the journal has the new memory: what is repeated after a crash changes nothing. */
void verdict_note(struct halt *halt, const struct ladder_memory *before);

/* --- fresh.c --- */

/* What one run of an upgrade's program has shown. */
struct fresh_life {
    struct trial trial;
    struct works works;
    uint64_t shown;  /* its latest block */
    int64_t well_ms; /* since when it answers; 0: it does not */
};

/* A program that a height has installed. */
struct upgrade_fresh {
    struct height_plan plan; /* height 0: there is none */
    uint64_t from;           /* a signature for this block or a later one proves it */
    uint64_t began, seen;    /* marks of its file: as it was started, and as it is */
    int64_t seen_ms;         /* zclock_mono() since when it is so */
    bool hangs;              /* it is to be started again */
    struct fresh_life life;  /* since its start; well_ms: since when the node answers */
};

void fresh_find(struct agent *agent); /* what an agent before us has left */
void fresh_begin(struct agent *agent, const struct height_plan *plan); /* it is current now, */
void fresh_start(struct agent *agent);                                 /* and is started */
/* By the facts of alone.c. */
void fresh_look(struct agent *agent);
/* Whether it is to be started again at once: another file is in its place, or it hangs. */
bool fresh_is_due(const struct agent *agent);

/* --- alone.c --- */

struct upgrade_alone {
    bool
        manages; /* the driver is `process`; the operators of the others change the program themselves */
    struct height_machine machine;
    struct height_plan plan; /* that comes or is due */
    struct height_facts facts;
    struct height_plan named,
        gone;         /* by the chain: the latest plan, and one that it has taken back */
    uint64_t noted;   /* the height of one that the node's file had before */
    uint64_t by_hand; /* the height of one that nobody voted for, 0: none */
    int64_t heard_ms; /* when the node answered last; in the beginning, when it was looked at */
    uint64_t shown;   /* its latest block, */
    int64_t shown_ms; /* since then */
    struct upgrade_fresh fresh;
    bool early;             /* its program is current before its height */
    struct fault failure;   /* of the latest try, "" once it is through or not asked for */
    struct fault hindrance; /* what has to come before the new program, and cannot; or "" */
    struct watch *asked;    /* upgrade-info.json */
    struct wake *soon;      /* the next look, once the node has confirmed it */
};

MUST_CHECK bool alone_open(struct agent *agent, struct fault *fault);
void alone_close(struct agent *agent);
void alone_look(void *agent); /* each second, and when `soon` is due */
void alone_ended(struct agent *agent, enum coord_step_kind step, bool ok, const char *text);
bool alone_stands(const struct agent *agent);
/* Whose program does not work here, and is tried again; NULL: none is. */
const char *alone_fails(const struct agent *agent);
/* Of its program, and of what has to run before it. */
enum ready_state alone_ready(const struct agent *agent, const char **text);
MUST_CHECK bool alone_sentence(const struct agent *agent, char *text, size_t size);

/* --- rolling.c --- */

/* As the journal has them. OFF: the operator has called the turn off, and has to let it begin again. */
enum rolling_stage { ROLLING_SEEN, ROLLING_GO, ROLLING_ASKED, ROLLING_OFF };

struct upgrade_rolling {
    char name[RUNTIME_TARGET_MAX]; /* "": there is no such plan */
    int64_t time_s;
    enum rolling_stage stage;
    /* Of one that halted the chain, and that the others have gone over without our node (node.missed): */
    bool fallen; /* it exits at each start, perhaps for another reason */
    bool go;     /* the operator had let it begin by then */
    int64_t again_ms;
};

void rolling_found(struct agent *agent);
void rolling_wake(struct agent *agent);        /* whether our node has slept through a halt; */
void rolling_prepare(struct agent *agent);     /* the plan, and what it needs; */
void rolling_look(struct agent *agent);        /* then its turn */
bool rolling_open(const struct agent *agent);  /* one is still to be installed, */
bool rolling_looks(const struct agent *agent); /* and what it needs is looked at by next.c */
/* Whether it can be installed now; needs: what is missing for that, "" for nothing. */
bool rolling_ready(const struct agent *agent, const char **needs);
bool rolling_allowed(const struct agent *agent);
const char *rolling_target(const struct agent *agent); /* of its turn */
MUST_CHECK bool rolling_go(struct agent *agent, struct fault *fault);
void rolling_withdraw_go(struct agent *agent);

/* --- confirmed.c --- */

/* Writes down the resources of the plan that the operator confirms now. */
MUST_CHECK bool confirmed_save_plan(const struct agent *agent, struct fault *fault);
/* Ends the confirmation if the plan of that name has other resources by now. */
void confirmed_check_plan(struct agent *agent);

/* --- beside.c --- */

struct upgrade_beside {
    int64_t again_ms;
    bool ordered; /* the turn that is asked for is of our own */
};

void beside_look(struct agent *agent);
/* Whether the agent has something to install or to boot for this plan, beside the node. */
bool beside_has_work(const struct agent *agent, const struct query_plan *plan);
/* plan: one that is voted upon, or NULL for what is scheduled. A list, as services_json() has it. */
json_t *beside_json(const struct agent *agent, const struct query_plan *plan);

/* --- told.c --- */

/* A halt keeps all turns from beginning: the refusal, with what can be typed instead. NULL: it does not. */
json_t *told_barred(const struct agent *agent);

struct upgrade {
    bool timed; /* the chain's plans name a time */
    struct upgrade_program program;
    struct room room; /* for the backup before it is installed */
    struct upgrade_open open;
    struct upgrade_node node;
    struct upgrade_alone alone;
    struct upgrade_rolling rolling;
    struct upgrade_beside beside;
    struct halt halt; /* halt_internal.h */
};

/* To be called by whoever may have changed what halt_stands() or alone_stands() says. */
static inline void upgrade_tell_halt(struct agent *agent)
{
    agent->follow.halted = halt_stands(&agent->upgrade->halt) ||
                           (agent->upgrade->alone.plan.height > 0 && alone_stands(agent));
}

/* By our clock or the chain's, whichever is ahead: a halt is not missed because ours is behind. */
static inline struct instant upgrade_now(const struct agent *agent)
{
    struct instant ours = agent_now(), chain = agent_chain_time(agent);
    return chain.ms > ours.ms ? chain : ours;
}

static inline enum upgrade_mode upgrade_mode(const struct agent *agent)
{
    return (enum upgrade_mode)settings_choice(agent->settings, SETTING_UPGRADE_MODE);
}

#endif
