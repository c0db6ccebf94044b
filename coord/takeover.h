/* Moves a node between its old systemd unit and the agent's service (`stagger setup --start` and
 * `--give-back`). It holds the invariant `handed-whole`.
 *
 * There is no script with a position in it. The caller looks at the host, asks for the next step,
 * carries that out, and looks again. So the same command finishes the work after a kill, and a
 * take-over that has failed is undone by asking for the opposite goal.
 *
 *     to the agent    bar the unit's start, disable it, enable the agent, stop the unit,
 *                     start the agent, bar the unit's stop
 *     to the unit     stop and disable the agent, stop its node, link its version,
 *                     lift the bar, enable the unit, start it
 *
 *   T1 a service is started only while no node of the other one runs.
 *   T2 the agent's service is enabled only while the unit is barred, and the bar is lifted only
 *      while that service is disabled. So a boot at any moment starts one node at most.
 *      A transient unit gets no bar: no boot starts it, and its name can go to any other command.
 *   T3 the unit knows no start gate, so it is started only if the gate (start.h) has allowed it.
 *   T4 the unit's stop is barred only while it is inactive, and never when it has to be stopped.
 */
#ifndef STAGGER_COORD_TAKEOVER_H
#define STAGGER_COORD_TAKEOVER_H

#include <stdbool.h>
#include <stdint.h>

#define TAKEOVER_UNITS_MAX 8
#define TAKEOVER_EXITS_MAX 3       /* after so many, a node or a service "keeps exiting" */
#define TAKEOVER_DOWN_MS 90000     /* longer than any wait of the start gate, or after an exit */
#define TAKEOVER_STUCK_MS 300000   /* for a node that answers, and makes no progress */
#define TAKEOVER_SILENT_MS 1800000 /* for a node that loads its data */
#define TAKEOVER_RESTING_MS 10000  /* for the next block of a chain that rests */
#define TAKEOVER_READY_MS 60000    /* for an agent that answers, and has not read the chain yet */

enum takeover_goal { TAKEOVER_TO_AGENT, TAKEOVER_TO_UNIT };

enum takeover_bar {
    TAKEOVER_UNBARRED,
    TAKEOVER_START_BARRED, /* as release 0.5.0 has left a unit */
    TAKEOVER_WHOLLY_BARRED,
};

struct takeover_unit {
    enum takeover_bar bar;
    bool is_active; /* or it is about to start, or waits for a retry */
    bool is_enabled;
    bool is_static;    /* its file does not say how to enable it */
    bool is_transient; /* `systemd-run` has created it, and it is gone after its stop */
};

struct takeover_facts {
    /* The units that would start the node. The way back has only the one that is to run it. A
     * driver that leaves the node where it is has none. */
    struct takeover_unit units[TAKEOVER_UNITS_MAX];
    uint32_t unit_count;
    bool is_agent_active, is_agent_enabled;
    bool is_agent_outdated; /* it runs with earlier settings */
    bool runs_by_agent;     /* the node runs, and an agent has started it */
    bool runs_otherwise;    /* the node runs, and a unit or a person has started it */
    bool needs_reload;      /* systemd has not read a changed file yet */
    bool needs_link;        /* the unit would start a different version from the agent */
    bool has_work;          /* a turn, a trial, a maintenance or a halt is in progress */
    bool can_start;         /* the start gate allows a start */
};

enum takeover_step_kind {
    TAKEOVER_FINISH,
    TAKEOVER_REFUSE_FOR_WORK,
    TAKEOVER_REFUSE_START,
    TAKEOVER_BAR_START,
    TAKEOVER_BAR_WHOLLY,
    TAKEOVER_LIFT_BAR,
    TAKEOVER_RELOAD,
    TAKEOVER_ENABLE_UNIT,
    TAKEOVER_DISABLE_UNIT,
    TAKEOVER_START_UNIT,
    TAKEOVER_STOP_UNIT,
    TAKEOVER_ENABLE_AGENT,
    TAKEOVER_DISABLE_AGENT,
    TAKEOVER_START_AGENT,
    TAKEOVER_STOP_AGENT,
    TAKEOVER_RETIRE_AGENT, /* stops and disables it */
    TAKEOVER_STOP_AGENTS_NODE,
    TAKEOVER_STOP_OTHER_NODE,
    TAKEOVER_LINK_VERSION,
};

struct takeover_step {
    enum takeover_step_kind kind;
    uint32_t unit; /* the index of the unit that the step is about, if it is about one */
};

/* Returns whether the step ends the work instead of changing the host. */
static inline bool takeover_is_end(struct takeover_step step)
{
    return step.kind <= TAKEOVER_REFUSE_START;
}

struct takeover_step takeover_choose_step(enum takeover_goal goal,
                                          const struct takeover_facts *facts);

/* Changes the facts as this step does if it succeeds. A dry run lists its steps that way. */
void takeover_foresee_step(struct takeover_facts *facts, struct takeover_step step);

/* Returns whether the steps towards this goal stop a node that runs, and no earlier command has
 * begun them. Only then can the chain's need refuse them: a half-done move has to be finished. */
bool takeover_begins_stop(enum takeover_goal goal, const struct takeover_facts *facts);

/* --- after the steps --- */

/* What the node did before the first step that could stop it. */
struct takeover_past {
    bool has_run, has_answered, has_signed;
    bool had_steady_blocks; /* false on a chain that rests or has stopped */
};

/* What has been seen since the last step. Each time says for how long something has lasted. */
struct takeover_progress {
    bool has_service_failed; /* systemd has given up on it */
    uint32_t service_exits, node_exits;
    bool is_held_down; /* by the agent, on purpose */
    bool awaits_agent; /* one is to run, and has not read the chain yet */
    int64_t agent_answering_ms;
    bool awaits_node;  /* it was started, or has not answered before */
    int64_t down_ms;   /* no node has run */
    int64_t silent_ms; /* a node has run without a new height, and does not answer now */
    bool is_in_sync;   /* it answers, and does not catch up */
    int64_t in_sync_ms;
    int64_t still_ms; /* it has answered with the same height */
    bool has_taken_block, has_signed;
    int64_t agent_silent_ms; /* its service is active, and it has not answered */
};

enum takeover_outcome {
    TAKEOVER_WAITS,
    TAKEOVER_WORKS,
    TAKEOVER_RESTS, /* the node is in sync, and no block has come that could show more */
    TAKEOVER_HELD_DOWN,
    TAKEOVER_STUCK, /* the node runs, and is left to its new service */
    /* After the following, the node returns to where it was, if it worked there. */
    TAKEOVER_SERVICE_FAILS,
    TAKEOVER_NODE_EXITS,
    TAKEOVER_NODE_STAYS_DOWN,
};

enum takeover_outcome takeover_judge_progress(const struct takeover_past *past,
                                              const struct takeover_progress *progress);

/* Returns whether the node goes back to where it was. The start gate is asked in addition. */
bool takeover_is_undone(const struct takeover_past *past, enum takeover_outcome outcome);

#endif
