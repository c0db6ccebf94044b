/* Declares what the files of this folder share. Each file calls only those below it in this
 * list.
 *
 *     upgrade.c    life; each file's turn; the operator's words
 *     report.c       what is so, in a sentence and as JSON
 *     confirmed.c  which plan the operator has confirmed
 *     at_height.c      at a height, as cosmovisor does it: height.h decides, home/upgrade_info.h reads what the node asks for
 *     trial.c      its program, until the validator signs with it
 *     rolling.c    while the chain goes on
 *     halt.c       with a halt: halt_internal.h has the files below it
 *     node_height.c       the node looked at: does it stand, what does it show of an attempt
 *     verdict.c    what has become of each, kept for good: history.h
 *     next_binary.c       the program that it needs
 *     services.c     what else it names
 *     plan.c       which plan it is, and who acts
 */
#ifndef STAGGER_NODE_UPGRADE_INTERNAL_H
#define STAGGER_NODE_UPGRADE_INTERNAL_H

#include "node/base/watch.h"
#include "node/binary/resource.h"
#include "node/backup/space_check.h"
#include "node/runtime/services.h"
#include "node/upgrade/halt_internal.h"
#include "node/upgrade/height.h"
#include "node/upgrade/upgrade.h"

#define UPGRADE_TEXT_MAX 1600 /* a plan, its program, the network and whom it waits for */

/* --- plan.c --- */

enum upgrade_way { WAY_NONE, WAY_ALONE, WAY_TURNS, WAY_TOGETHER };

/* Returns how the plan is carried out: by each node at a height, in turns, or by all nodes
 * together at a halt. */
enum upgrade_way plan_way(const struct query_plan *plan);
enum ladder_kind plan_kind(const struct agent *agent, const struct query_plan *plan);
/* Returns whether the plan lists only other components, such as infra, so that the node does not
 * change. */
bool plan_spares_node(const struct agent *agent, const struct query_plan *plan);
/* Computes the id by which all agents refer to the plan (proto/GOSSIP.md, section 5). */
void plan_id(const struct query_plan *plan, uint8_t id[HASH_SIZE]);
/* Returns whether the chain has halted for the plan and continued: blocks of the new binary
 * follow the two at which every node halts. The plan that a node reports might be older than
 * that. */
bool plan_is_past(const struct agent *agent, const struct query_plan *plan);
/* Returns the scheduled plan if it is carried out in this way. Returns NULL otherwise, or if the
 * plan is not known yet. */
const struct query_plan *plan_next(const struct agent *agent, enum upgrade_way way);

/* --- next_binary.c --- */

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
/* Reads from a plan with a time where its binary comes from and what else it lists. */
void next_read_plan(struct agent *agent, const struct query_plan *plan);
/* Finds, downloads and tests the binary of upgrade `name` ("" for none). `info` is the text of a
 * plan with a height, or NULL. Does nothing while a turn has the node down. */
void next_prepare_binary(struct agent *agent, const char *name, const char *info);

/* --- node_height.c --- */

#define NODE_FRESH_MS 5000 /* how long an answer of the node counts as current */

struct upgrade_node {
    struct wake *look;
    int64_t looked_ms; /* zclock_mono() of the latest look or answer */
    uint64_t ticket;
    uint64_t applied, stored; /* heights of its application and its block store */
    int64_t stored_ms;        /* header time of the latest stored block */
    char version[64];         /* of its binary; "" if not reported */
    int64_t answered_ms;      /* when it answered last */
    uint32_t falls;           /* exits since then, while a plan was due */
};

MUST_CHECK bool node_open(struct agent *agent, struct fault *fault);
void node_close(struct agent *agent);
/* Requests the node's heights; the answer goes to alone_look() or to the state machine. */
void node_request_heights(struct agent *agent);
/* Sets the timer for the next poll of the node. */
void node_schedule_poll(struct agent *agent);
void node_forget(struct agent *agent); /* discards its last answer and any open request */
/* Reserves the node for the upgrade. The agent does nothing else until it restarts. */
void node_take(struct agent *agent);
void node_record_exit(struct agent *agent); /* records that the node has exited by itself */
/* Returns whether the node's latest answer shows that it has halted for a plan with this time. */
bool node_stands(const struct agent *agent, struct instant time);
/* Returns whether the node has exited repeatedly since the plan became due. */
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

/* Restores the upgrade that the history has without a verdict. */
void verdict_restore_open(struct agent *agent);
/* Updates the history when the chain schedules a plan or drops one. */
void verdict_follow_plans(struct agent *agent);
/* Records the version that the node reports as the one before the upgrade. */
void verdict_name(struct agent *agent);
/* Records in the history that an attempt has failed or become final. Call it before the journal
 * gets the new memory: repeating it after a crash changes nothing. */
void verdict_record_attempt(struct halt *halt, const struct ladder_memory *before);

/* --- trial.c --- */

/* What one run of an upgrade's program has shown. */
struct fresh_life {
    struct trial trial;
    struct node_progress works;
    uint64_t shown;  /* its latest block */
    int64_t well_ms; /* since when it answers; 0: it does not */
};

/* The binary that was installed at an upgrade's height, while it is on trial. */
struct upgrade_fresh {
    struct height_plan plan; /* height 0: there is none */
    uint64_t from;           /* a signature for this block or a later one proves it */
    uint64_t began, seen;    /* fingerprints of its file at the start, and now */
    int64_t seen_ms;         /* zclock_mono() since when it is so */
    bool hangs;              /* it is to be started again */
    struct fresh_life life;  /* since its start; well_ms: since when the node answers */
};

void fresh_resume_trial(struct agent *agent); /* resumes a trial that an earlier run has left */
/* Begins the trial of the binary that has just become current. */
void fresh_begin_trial(struct agent *agent, const struct height_plan *plan);
/* Resets the trial's observations when the node is started. */
void fresh_start(struct agent *agent);
/* Checks whether the binary on trial has succeeded, fails or was replaced, from the facts of
 * at_height.c. */
void fresh_check_trial(struct agent *agent);
/* Returns whether the node must be restarted at once, because its binary was replaced or hangs. */
bool fresh_needs_restart(const struct agent *agent);

/* --- at_height.c --- */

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
/* Checks whether an upgrade at a height is due, and acts; runs each second and when `soon`
 * fires. */
void alone_look(void *agent);
/* Handles the end of a step of the switch: begins the next one, or schedules a retry. */
void alone_ended(struct agent *agent, enum coord_step_kind step, bool ok, const char *text);
/* Returns whether the node has halted for an upgrade at a height. */
bool alone_stands(const struct agent *agent);
/* Returns the name of the upgrade that has failed here and is being retried, or NULL. */
const char *alone_fails(const struct agent *agent);
/* Returns whether the upgrade's binary, and what must run before it, are ready. `text` receives
 * the explanation. */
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

/* Restores the rolling upgrade and its stage from the journal. */
void rolling_found(struct agent *agent);
/* Updates node.missed: the upgrade whose halt this node has missed. */
void rolling_detect_missed_halt(struct agent *agent);
/* Follows the plan, and checks the space for the backup. */
void rolling_prepare(struct agent *agent);
/* Requests the turn once it is confirmed and ready. */
void rolling_request_if_due(struct agent *agent);
bool rolling_is_pending(const struct agent *agent); /* a rolling upgrade is still to be installed */
bool rolling_needs_binary(const struct agent *agent); /* next_binary.c has to prepare its binary */
/* Returns whether the upgrade can be installed now. `needs` receives what is missing, or "". */
bool rolling_ready(const struct agent *agent, const char **needs);
/* Returns whether the operator or upgrade.mode allows the turn to be requested. */
bool rolling_allowed(const struct agent *agent);
/* Returns the version or image that the turn installs; "" only restarts the node. */
const char *rolling_target(const struct agent *agent);
MUST_CHECK bool rolling_go(struct agent *agent, struct fault *fault);
void rolling_withdraw_go(struct agent *agent);

/* --- confirmed.c --- */

/* Writes down the resources of the plan that the operator confirms now. */
MUST_CHECK bool confirmed_save_plan(const struct agent *agent, struct fault *fault);
/* Ends the confirmation if the plan of that name has other resources by now. */
void confirmed_check_plan(struct agent *agent);

/* --- services.c --- */

struct upgrade_beside {
    int64_t again_ms;
    bool ordered; /* the turn that is asked for is of our own */
};

/* Passes the plan's other services to the runtime, and requests a turn for them before a halt. */
void beside_look(struct agent *agent);
/* Returns whether the plan makes the agent install other services or reboot the host. */
bool beside_has_work(const struct agent *agent, const struct query_plan *plan);
/* Lists the other services of a proposed plan, or of the scheduled one if `plan` is NULL, in the
 * form of services_json(). */
json_t *beside_json(const struct agent *agent, const struct query_plan *plan);

/* --- report.c --- */

/* Returns the refusal for a turn while a halt prevents all turns, with a command to run instead.
 * Returns NULL if none does. */
json_t *told_refuse_turn(const struct agent *agent);

struct upgrade {
    bool timed; /* the chain's plans name a time */
    struct upgrade_program program;
    struct space_check room; /* for the backup before it is installed */
    struct upgrade_open open;
    struct upgrade_node node;
    struct upgrade_alone alone;
    struct upgrade_rolling rolling;
    struct upgrade_beside beside;
    struct halt halt; /* halt_internal.h */
};

/* Updates follow.halted. Call it after anything that might change halt_stands() or
 * alone_stands(). */
static inline void upgrade_tell_halt(struct agent *agent)
{
    agent->follow.halted = halt_stands(&agent->upgrade->halt) ||
                           (agent->upgrade->alone.plan.height > 0 && alone_stands(agent));
}

/* Returns the later of the local time and the chain's, so that a slow clock does not miss a
 * halt. */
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
