/* Keeps the operator's own nodes from going down together. coord/GROUP.md has the rule.
 *
 *     list.c    the settings
 *     watch.c   looks at each member every second  --> struct group_watch (coord/group.h)
 *     gate.c    asks the rule: before a turn, after the hook before the stop, and after the stop
 *     report.c  sentences and JSON
 *
 * The core begins no turn while group_withholds_turn(). That only saves needless hooks and pauses:
 * the promise rests on group_check_stop(), which every step STOP has to pass. Each function here
 * can be called for a node that is in no group, and then allows everything. */
#ifndef STAGGER_NODE_GROUP_GROUP_H
#define STAGGER_NODE_GROUP_GROUP_H

#include <jansson.h>

#include "node/state/reason.h"
#include "node/state/state.h"

#define GROUP_STOP_WITHDRAWN (-1)

/* --- watch.c --- */

/* Begins to watch the group of the settings, if there is one. looked() is called whenever the
 * rule's answer might have changed. */
MUST_CHECK bool group_open(struct agent *agent, void (*looked)(struct agent *agent),
                           struct fault *fault);
void group_close(struct agent *agent);

/* Returns the highest block of a different member that is not catching up, or 0. */
uint64_t group_find_head(const struct agent *agent);

/* --- gate.c --- */

/* Takes note of whether a turn is requested, and returns whether the core must not begin one
 * now. */
bool group_withholds_turn(struct agent *agent);

/* Takes note that the operator's reboot was accepted, which forgives the losses up to now. */
void group_note_reboot(struct agent *agent);

enum group_telling { GROUP_TELLS_VERSIONS, GROUP_CANNOT_TELL, GROUP_ASKS_VERSION };
/* Returns whether the members can tell this target from the present version by what nodes report.
 * Only then do they see every rollback. While the target's binary is being asked, call it again. */
enum group_telling group_judge_telling(struct agent *agent, const char *target);

/* Takes note that an upgrade wants a restart without a halt, at a moment that the chain has chosen.
 * Returns whether it can begin now. */
bool group_allows_restart(struct agent *agent);

/* Records that a step STOP begins. `overrules`: it is for an upgrade's halt. */
void group_begin_stop(struct agent *agent, bool overrules);

/* Decides after the hook before the stop. Returns 0 if the node can be stopped in this moment, the
 * time after which to ask again, or GROUP_STOP_WITHDRAWN. */
int64_t group_check_stop(struct agent *agent);

/* Records that the node has stopped. Returns for how long it has to stay down so that the others
 * see it, before the step can end. */
int64_t group_note_stopped(struct agent *agent);

/* Returns whether group_note_stopped() has asked for that time. */
bool group_keeps_node_down(const struct agent *agent);

/* Ends the step STOP. Returns whether the turn is withdrawn: the node was not stopped, or it has to
 * start again as it was. The log says why. */
bool group_end_stop(struct agent *agent);

/* Returns whether the turn has begun, and the node keeps running until its slot. */
bool group_delays_stop(const struct agent *agent);

/* Returns whether the latest look at the own node has found its port closed. The group lets such a
 * node go at once, which can be before any other part of the agent has missed it. */
bool group_sees_node_closed(const struct agent *agent);

/* Returns for how much longer than its work a validator might be paused, as it waits for its
 * slot. */
int64_t group_get_paused_wait_ms(const struct agent *agent);

/* --- report.c: the code of a reason is NULL if there is none --- */

/* Returns why the node cannot be stopped in this moment. */
struct agent_reason group_explain_no_stop(const struct agent *agent);

/* Returns why the requested turn waits for the group. `lasts` is false if it waits for its slot
 * only. */
struct agent_reason group_explain_wait(const struct agent *agent);

/* Returns why the requested turn waits for something that a person has to put right. */
struct agent_reason group_explain_trouble(const struct agent *agent);

enum group_demand {
    GROUP_DEMAND_RESTART,
    GROUP_DEMAND_PAUSE,
    GROUP_DEMAND_UNDO, /* a rollback within the turn, which stops the node at once */
};

/* Returns why the group cannot spare the node for this work now. */
struct agent_reason group_explain_need(const struct agent *agent, enum group_demand demand);

/* Returns why the group's settings allow no such work at any time. */
struct agent_reason group_explain_misfit(const struct agent *agent, bool is_maintenance);

/* Returns the key `group` of the status (JSON.md); JSON null without a group. */
json_t *group_build_json(const struct agent *agent);

#endif
