/* The owner of the node: the one function that decides what happens to the node next, and says why.
 * HOST.md has its rules, in their order.
 *
 *     turn, ladder, height,                           +--> KILL; BEGIN a step, or INTERRUPT it
 *     restart, setting --- owner_ask() --> record     +--> END_REQUESTS of an earlier era
 *                                            |        |
 *     the node, the turn, the ladder --> sight --> owner_decide() --> KEEP_UP, LEAVE_ALONE, WAIT
 *
 * The other parts only say which goal they have. The owner turns a goal into a change, which is a
 * list of steps, and runs one change at a time. The caller stores the record, carries out the
 * action, reports the end of a step with owner_end_step(), and asks again. The step that a turn
 * gets comes from the table of a version's life (life.h).
 *
 * Example: `reboot --now` comes while a turn waits for the node that it has started. The owner
 * interrupts that START, begins a STOP for the restart, and then the turn's START again. The turn
 * hears only the result of the second one.
 *
 * Nothing here reads a clock or a file. */
#ifndef STAGGER_COORD_OWNER_H
#define STAGGER_COORD_OWNER_H

#include "coord/request.h"
#include "coord/era.h"
#include "coord/life.h"

/* Who wants something of the node. */
enum owner_cause {
    CAUSE_NONE,
    CAUSE_LADDER,  /* an attempt after KIRA's halt (upgrade.h) */
    CAUSE_HEIGHT,  /* an upgrade at a height */
    CAUSE_RESTART, /* a restart without a turn */
    CAUSE_TURN,
    CAUSE_SETTING, /* the node has to load a setting */
    CAUSE_COUNT,
};

enum owner_goal {
    WANT_NOTHING,
    /* A turn asks for these one by one, since the chain has to grant its stop. */
    WANT_STOP, /* a restart without a turn too: its start is owed from then on */
    WANT_INSTALL,
    WANT_RESTORE,
    WANT_START,
    WANT_RESTART, /* a stop and a start; the agent asks for WANT_STOP instead */
    WANT_SWITCH,  /* to the version of an upgrade at a height */
    WANT_RELOAD,  /* the setting is written while the node is down */
    WANT_BUILD,   /* the attempt's data and genesis, next to the node's */
    WANT_LAUNCH,  /* the node runs the attempt's version on them */
    WANT_COUNT,
};

/* The steps of a change run in this order. */
enum owner_step {
    OWNER_NO_STEP,
    OWNER_STOP,
    OWNER_PUT_DATA, /* the attempt's data and genesis replace the node's */
    OWNER_INSTALL,  /* with the backup that comes before it */
    OWNER_BUILD,
    OWNER_RESTORE, /* the previous version returns with its data, and is started */
    OWNER_WRITE_SETTING,
    OWNER_START,
    OWNER_STEP_COUNT,
};

/* The change in progress. All zero between two changes. */
struct owner_change {
    enum owner_cause cause;
    enum owner_goal goal;
    enum owner_step step; /* OWNER_NO_STEP between two of them */
    uint32_t steps_left;  /* a bit for each step that has not begun */
    bool is_interrupted;
    /* What the step means for the version. The caller passes it to life_take_event(). */
    enum life_event event;
};

struct owner_record {
    /* These outlast the agent. */
    struct requests requests;
    struct era_versions versions;
    bool owes_start; /* a restart has begun to stop the node, and nothing has started it since */
    bool is_lent;    /* the node is in maintenance, and the ladder can start it once */
    /* These do not: after a kill, each part asks again. */
    enum owner_goal wanted[CAUSE_COUNT];
    struct owner_change doing;
    bool is_stopped; /* by this agent, for the ladder; a boot of the host could have started it */
    uint32_t failed_starts; /* since the start became owed; 0 if none is owed */
    /* This outlasts the agent too. The owner only reads it. */
    struct life life;
};

enum owner_ladder {
    OWNER_LADDER_AWAY,     /* no attempt has the node */
    OWNER_LADDER_HOLDS,    /* one has, and keeps it down */
    OWNER_LADDER_LAUNCHED, /* one has launched it */
};

struct owner_sight {
    /* the node */
    bool runs;
    bool is_stuck;      /* it has halted, hangs or has crashed, and nothing else restarts it */
    bool is_starting;   /* the step in progress has changed all that it will, and starts the node */
    bool waits_at_gate; /* it waits for start_decide(), or for another agent of this host */
    /* the turn */
    bool is_turn_running; /* it takes events, and its requests can be ended */
    bool is_in_maintenance;
    bool ends_with_boot;            /* that maintenance */
    bool is_return_queued;          /* to the previous version */
    bool is_turn_away;              /* it has taken the node down, and decides when that starts */
    bool is_installing;             /* a part of its version might be installed */
    enum coord_step_kind turn_step; /* whose result it waits for */
    /* the ladder */
    enum owner_ladder ladder;
    bool is_return;            /* the attempt runs the previous version */
    bool has_attempts_version; /* that is installed */
    /* the node, after an owed start has failed */
    bool is_back;      /* it has come up anyway, no matter who has started it */
    bool is_retry_due; /* it is down, the pause is over, and no driver keeps it up */
    /* the key */
    bool signs_elsewhere;  /* it has, and the operator has not released it */
    bool is_second_signer; /* and the node runs, and was not killed a moment ago */
    /* the versions, if a turn has asked for a step */
    struct life_sight versions;
};

enum owner_verb {
    OWNER_WAIT,
    OWNER_BEGIN,        /* record.doing.step */
    OWNER_INTERRUPT,    /* the step in progress ends as soon as it safely can */
    OWNER_END_REQUESTS, /* those of an earlier era, with requests_end_outdated() */
    OWNER_KEEP_UP,      /* a driver that is the node's parent starts it whenever it is down */
    OWNER_LEAVE_ALONE,  /* nothing starts it */
    OWNER_KILL,         /* it ends now, whatever step is in progress; then ask again */
};

enum owner_reason {
    BECAUSE_STEP_IN_PROGRESS,
    BECAUSE_START_YIELDS,
    BECAUSE_TURN_HAS_CHANGED,
    BECAUSE_MAINTENANCE,
    BECAUSE_LADDER,
    BECAUSE_ERA_HAS_ENDED,
    BECAUSE_HEIGHT,
    BECAUSE_RESTART,
    BECAUSE_TURN,
    BECAUSE_SETTING,
    BECAUSE_NODE_IS_STUCK,
    BECAUSE_START_IS_OWED,
    BECAUSE_NOTHING_IS_ASKED,
    BECAUSE_KEY_SIGNS_ELSEWHERE,
    BECAUSE_COUNT,
};

struct owner_action {
    enum owner_verb verb;
    enum owner_reason reason;
};

/* Returns the goal with which a turn asks for this step. */
enum owner_goal owner_goal_for_step(enum coord_step_kind step);
/* Returns the step that a turn has asked for with this goal. */
enum coord_step_kind owner_get_asked_step(enum owner_goal goal);
/* Returns the driver's step that carries this one out, or STEP_NONE if the driver has no part in
 * it. */
enum coord_step_kind owner_get_driver_step(enum owner_step step);

/* Notes a part's goal, in place of its earlier one. The goal of a height or a setting rests on what
 * was just seen of the node, so it counts for the next decision only. */
void owner_ask(struct owner_record *record, enum owner_cause cause, enum owner_goal goal);

/* Returns what happens to the node next, and changes the record accordingly. */
struct owner_action owner_decide(struct owner_record *record, const struct owner_sight *sight);

/* Takes the result of the step in progress. Returns whether that ends its change, and the part that
 * has asked for it is to be told the result. It is not if its goal has changed or is tried
 * again. */
bool owner_end_step(struct owner_record *record, bool ok);

/* Returns whether the change takes the node across an upgrade, which ends a trial and its way
 * back. */
bool owner_is_upgrade(const struct owner_change *change);

/* What timers and scripts ask for, without knowing what a person has asked for before. */
enum owner_routine { ROUTINE_RESTART, ROUTINE_PAUSE_UNTIL_BOOT };

/* Returns whether an earlier request covers this one, which must then leave it as it is. */
bool owner_covers_routine(const struct owner_sight *sight, enum owner_routine routine);

/* Returns whether a restart without a turn is asked for, or has not tried to start the node yet. */
bool owner_is_restarting(const struct owner_record *record);

/* Returns whether an owed start has failed, and is being repeated. That keeps no other request
 * waiting. */
bool owner_repeats_start(const struct owner_record *record);

const char *owner_name_step(enum owner_step step);

/* Returns the reason as a clause, such as "the node is stopped for maintenance". */
const char *owner_explain(enum owner_reason reason);

#endif
