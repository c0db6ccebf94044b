/* Computes the validator's status once, for all outputs (status.c). What its operator should
 * know about it is in concern.h.
 *
 *     core, view, feed, runtime --> status_compute() --> struct validator_status
 *                                   --> JSON (agent/status*.c) --> node/command/status_page.c
 *
 * Every answer to an operator is taken from this value, so that no two lines contradict each
 * other:
 *
 *   S1 the sentence agrees with `set` about the validator set, and with `still` about the chain.
 *   S2 a place is shown only while the validator is in the queue with work to do, and place - 1
 *      are ahead of it.
 *   S3 an estimate is known only while blocks come and nothing else has to change first.
 *   S4 a target is what is still to be installed. */
#ifndef STAGGER_NODE_STATUS_STATUS_H
#define STAGGER_NODE_STATUS_STATUS_H

#include <jansson.h>

#include "node/state/reason.h"
#include "node/state/state.h"
#include "node/driver/remedy.h"
#include "node/problem/problem.h"

enum status_membership {
    SET_UNKNOWN, /* the chain cannot be read */
    SET_OUT,
    SET_SILENT, /* a member that the latest commits lack */
    SET_SIGNING,
};

struct validator_status {
    enum status_membership set;
    bool wanted;          /* a turn is requested, for a restart or a maintenance */
    bool still;           /* no block comes */
    const char *sentence; /* the core's state; static */
    const char *plain;    /* the same without `stagger unpause`; NULL: it has no command */
    bool tells_set;       /* the sentence says whether the validator is in the set */
    bool is_working;      /* it says that the node signs, or is in sync */
    bool is_rollback;     /* it says that a rollback waits for its turn */
    uint32_t place;       /* in the present draw's queue, from 1; 0: not in it */
    bool permit;          /* this validator has a permit */
    const char *target;   /* of the runtime, "" for none; borrowed */
    struct agent_reason why;
};

/* Returns the validator's present status. */
struct validator_status status_compute(const struct agent *agent);

/* Returns the id of the chain that the node runs. In a fork that is the new one as soon as the node
 * shows it. Alerts keep the old one as their label until the fork is final. */
const char *status_get_chain_id(const struct agent *agent);

/* Returns the phrase for a time without new blocks. It blames the chain only if that is proven. */
const char *status_describe_stillness(const struct agent *agent);
/* Returns whether the chain is seen to continue after an upgrade that this node has not
 * finished. */
bool status_does_upgrade_fail_alone(const struct agent *agent);

/* Adds to the problem how many peers the node has, if that is known. */
void status_explain_peers(const struct agent *agent, struct problem *problem);

/* A rough time until this validator's turn or return, with its basis. */
struct status_estimate {
    bool known;
    const char *what; /* "turn", "return"; NULL: nothing to be estimated */
    int64_t in_ms;
    char from[FAULT_MAX];
};

/* Estimates the time until the turn or the return (estimate.c). It is separate from
 * status_compute(), which runs at every event, because it goes through the whole set. */
struct status_estimate status_estimate_wait(const struct agent *agent,
                                            const struct validator_status *status);
/* Returns how long the chain still keeps the validator INACTIVE, by the chain's clock; 0 if it
 * does not, or that is unknown. */
int64_t status_get_inactive_ms(const struct agent *agent);
/* Returns a validator's membership and last pause, from the feed or, without one, from the view. */
struct feed_validator status_get_validator(const struct agent *agent, uint32_t validator);

/* Returns the one reason why the agent or its turn makes no progress; the code is NULL if there is
 * none. The other fields of `status` must be filled already (blocker.c). */
struct agent_reason status_find_blocker(const struct agent *agent,
                                        const struct validator_status *status);
/* Explains why the draw gave this validator no permit, with its position in the queue. */
struct agent_reason status_explain_no_permit(const struct draw *draw, enum view_reason reason,
                                             uint32_t rank);

/* --- as JSON: new references; null where there is none --- */

/* Returns the reason's code and sentence as a JSON object, or JSON null if it has no code. */
json_t *agent_reason_json(const struct agent_reason *why);
/* Returns the keys state_sentence, why and estimate, which belong together. */
json_t *status_build_json(const struct agent *agent, const struct validator_status *status);
/* Returns the time as a JSON string in UTC. */
json_t *agent_time_json(struct instant time);

/* --- problems, each with the command that fixes it --- */

/* These fill `problem` and return true if the account is known to lack the fees for a turn, or for
 * the return to the set. */
MUST_CHECK bool status_explain_funds_for_turn(const struct agent *agent, struct problem *problem);
MUST_CHECK bool status_explain_funds_for_return(const struct agent *agent, struct problem *problem);
/* Fills `problem` with why the node is down although it should run (concern_down.c). Returns false
 * if it runs or is down on purpose. A known exit counts at once, or with `lasts` only after the
 * node has not answered for a while. */
MUST_CHECK bool status_explain_node_down(const struct agent *agent, bool lasts,
                                         struct problem *problem);
/* Returns the version that is still to be installed, or "" if the work is done or being undone. */
const char *status_find_pending_target(const struct agent *agent);
/* Returns whether an outage is critical: the node's own, a penalty, most blocks missed, or a chain
 * that has stopped. */
bool status_has_outage(const struct agent *agent);
/* Returns whether the chain has halted, and the node has voted for the missing block outside of a
 * maintenance. No signature can show then that an outage is over, but this does. */
bool status_is_back_in_halt(const struct agent *agent);
/* Returns whether a node answers and has the databases, although the driver does not see it. */
bool status_is_node_stray(const struct agent *agent);
/* Explains a node that should run and has given no answer for a while, however little that costs
 * now. Returns false if that is not so, or if it is still starting. */
bool status_explain_silent_node(const struct agent *agent, struct problem *problem);
/* Says that the node is starting, and where to watch that. */
struct problem status_explain_start(const struct agent *agent);
/* Returns whether the node's own halt-height or halt-time has stopped it at the block `shown`. Only
 * then is `problem` set. */
bool status_explain_own_halt(const struct agent *agent, uint64_t shown, struct problem *problem);
bool status_is_known_out_of_set(const struct agent *agent);
/* Returns whether the validator is in the set and all blocks of at least `least_ms` lack its
 * signature. `since` receives the first such block's time, as far as the view remembers. */
bool status_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since);
/* Explains an upgrade that lacks this validator's YES vote. Returns false if there is none. */
MUST_CHECK bool status_explain_vote(const struct agent *agent, struct problem *problem);

/* Returns the command line that votes YES on the plan's proposal. */
struct shell_line advice_build_vote_command(const struct query_plan *plan);

/* --- advice.c: a step is empty where there is nothing to advise --- */

/* Returns whether the agent would accept the command, and it installs no version that has
 * failed. */
bool advice_is_safe(const struct agent *agent, const struct shell_line *remedy);
/* Advises how to start a node that is down. If its signing state or an unfinished restore must be
 * checked first, only the agent may start it. */
struct advice advise_start(const struct agent *agent);
/* Advises `unpause` in a maintenance, and otherwise a look at the node's log. */
struct advice advise_on_absence(const struct agent *agent);
/* Advises the version that the node's data need, if it has said that the present one has come too
 * early. A patch on trial is rolled back instead. */
struct advice advise_earlier_version(const struct agent *agent);
/* Adds all steps that lead out for a node that exits or hangs (advice_way_out.c). `cause` is what its
 * error proves, and `restart` the step that gets it running if nothing else is wrong. */
void advise_ways_out(const struct agent *agent, enum error_cause cause, struct advice restart,
                     struct problem *problem);
/* Returns the first of those steps, for a caller that puts its own after it. */
struct advice advise_looking_outside(const struct agent *agent, enum error_cause cause);
/* Advises a snapshot, after these words of a condition. It has the command where that can load one. */
struct advice advise_new_data(const struct agent *agent, const char *condition);
/* Names the command with which a halt ends that only a new version can end. */
struct advice advise_fixed_release(const struct agent *agent);
/* Advises how to restart a node that runs and does not work. */
struct advice advise_restart(const struct agent *agent);
/* Returns what has to come before a restart, if the node runs and could not start again. */
struct advice advise_before_restart(const struct agent *agent);
/* Says how a maintenance continues in which the operator stops the node. */
struct advice_text advise_stop_by_hand(const struct agent *agent);
/* Advises how to roll back the change that is in progress or on trial. */
struct advice advise_undo(const struct agent *agent);
/* Adds the steps that undo a version without a backup, whose budget is used up. */
void advise_on_used_budget(const struct agent *agent, struct problem *problem);
/* Advises a rollback if there is a change to undo, and otherwise a restart. */
struct advice advise_undo_or_restart(const struct agent *agent);
/* Advises on a validator that signs nothing: wait, undo the change, or restart. */
struct advice advise_on_no_signature(const struct agent *agent);
/* Advises installing the only unused version, for a node that has stopped at its halt-height. */
struct advice advise_next_version(const struct agent *agent);
/* Advises what the installation of an upgrade still needs, which KIRA has passed without this node.
 * It asks for a confirmation only if that is missing. */
struct advice advise_on_passed_upgrade(const struct agent *agent);

/* Returns whether the node follows the chain, and the validator signs with it if it is in the
 * set. If its RPC does not answer, only its signatures show that. */
bool status_is_version_working(const struct agent *agent);
/* Returns whether the version on trial might only start slowly. The trial has its own limit for
 * that, so a rollback is mentioned, but is not the command to type. */
bool status_is_version_opening(const struct agent *agent);
/* Returns whether the version, or the step that brings it, has begun only lately, or has just ended a
 * slow start. If the turn is late all the same, a rollback would not help. */
bool status_is_version_young(const struct agent *agent);

/* --- jail.c: jail, and a validator outside of the set, on a chain without a pause --- */

/* Returns how many missed blocks the chain's rule forgives, or 0 for no limit or none that is known. */
int64_t status_count_forgiven_blocks(const struct agent *agent);
/* Returns the distance to jail by the chain's limit and measured pace, or else as last seen. */
struct jail_distance status_find_jail_distance(const struct agent *agent);
/* Returns the time until the chain jails or deactivates the validator if it signs nothing:
 * INT64_MAX for never, and -1 if no agent on this host has seen the limit and the pace. */
int64_t status_get_time_to_jail_ms(const struct agent *agent);
/* Returns the same in blocks, or -1 if it is not known, has no limit, or the validator is out of the
 * set. Blocks that no node shows are estimated by the clock while its signatures are missing. */
int64_t status_count_missable_blocks(const struct agent *agent);

/* Returns the penalty that keeps the validator out of the set, or PROBLEM_OUT_OF_SET. Each penalty is
 * a case of its own, so that the alert about the outage before it does not cover it. */
enum problem_code status_find_penalty(const struct agent *agent);

/* Explains a jail, and how it ends: by the unjail command, which needs the operator's key and so is
 * never run by the agent. If a maintenance keeps the node down, that has to end first. */
struct problem status_explain_jail(const struct agent *agent);
/* Explains that DCL's trustees have disabled the validator, and how it returns once they agree. */
struct problem status_explain_trustees(const struct agent *agent);

/* Returns whether the node has reported for which validator it signs. While it starts, it might
 * show only its latest block. */
bool status_has_node_reported_key(const struct agent *agent);

/* Returns whether the starting agent has found that its validator is not in the set of an ordinary
 * Cosmos SDK chain. It is false once the agent reads blocks. */
bool status_is_outside_at_start(const struct agent *agent);
/* Explains why the validator is not in the set (from CHAIN_SELF), and what to do. */
struct problem status_explain_outside_set(const struct agent *agent);
/* Explains a reason of the core, as it is true for this node on this chain. Use it
 * for any reason that can be jail or absence from the set, for which the core has only KIRA's
 * words. */
struct problem status_explain_reason(const struct agent *agent, enum coord_reason reason);

/* Returns whether the validator is out of the set for a maintenance whose pause is not on this
 * chain, as after a fork. */
bool status_is_maintenance_inherited(const struct agent *agent);
/* Returns when the turn or maintenance in progress began, by this host's clock. */
struct instant status_get_turn_start(const struct agent *agent);

/* --- a different host that signs with the key --- */

/* Returns how old the latest signature of a different host is, or INT64_MAX if the key is not
 * known to sign elsewhere. */
int64_t status_measure_spare_silence_ms(const struct agent *agent);
/* Returns whether blocks lack the spare's signature, or no blocks can show it any more. */
bool status_is_spare_silent(const struct agent *agent);
/* Returns whether a different host has signed with the key, and has not fallen silent. */
bool status_does_spare_sign(const struct agent *agent);

/* Explains that the node's key signs elsewhere, and what the operator can do after this answer of
 * key_judge_release(). It needs guard_awaits_key_release(). */
struct problem status_explain_key(const struct agent *agent, enum key_release release);
/* Does the same for the answer that `stagger unpause` would get now. */
struct problem status_explain_present_key(const struct agent *agent);

#endif
