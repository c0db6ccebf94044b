/* Puts the validator's status together (status.h). */
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/feed/turns.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/rollcall/rollcall.h"
#include "node/status/concern.h"
#include "node/status/concern_stopped.h"
#include "node/status/follower.h"
#include "node/status/standing.h"
#include "node/status/status.h"
#include "node/state/permit.h"

/* Returns whether the validator is out of the set, in it and signing, or in it and not signing. */
static enum status_membership classify_membership(const struct agent *agent)
{
    if (!agent_is_ready(agent))
        return SET_UNKNOWN;
    if (!agent_in_set(agent))
        return SET_OUT;
    bool signs = view_live(agent_view(agent), agent->core.self) &&
                 vitals_measure_absence_ms(&agent->vitals) < 0;
    return signs ? SET_SIGNING : SET_SILENT;
}

/* --- the state in words --- */

/* Returns a sentence that says whether the validator is in the set, and notes that. */
static const char *tell_set(struct validator_status *status, const char *sentence)
{
    status->tells_set = true;
    return sentence;
}

/* Returns the sentence of a maintenance, and notes what it says without its command. */
static const char *tell_maintenance(struct validator_status *status, const char *plain,
                                    const char *sentence)
{
    status->plain = plain;
    return sentence;
}

static const char *tell_signing(struct validator_status *status)
{
    status->is_working = true;
    return tell_set(status, "in the set and signing");
}

/* Returns the status sentence for a validator whose signature is in the latest blocks. They can be
 * older than the node's exit, so its answer or a later signature has to confirm them. A node that
 * is stuck or far behind answers too, but with old blocks. */
static const char *describe_signing_state(const struct agent *agent,
                                          struct validator_status *status)
{
    struct problem outage;
    if (vitals_is_node_down(&agent->vitals) || status_explain_node_down(agent, false, &outage))
        return status_is_node_stray(agent)
                   ? tell_set(status, "in the set; its node runs, unseen by the driver")
                   : tell_set(status, "in the set, but its node is down");
    if (!agent->feed || vitals_signs_without_rpc(&agent->vitals))
        return tell_signing(status);
    if (agent->vitals.run.answers)
        return vitals_is_node_silent(&agent->vitals) || vitals_is_evidence_late(&agent->vitals)
                   ? tell_set(status, "in the set; no recent block shows its signature")
                   : tell_signing(status);
    return agent->node.step == STEP_START
               ? tell_set(status, "in the set; its node is being started")
               : tell_set(status, "in the set, but its node does not answer");
}

/* Returns whether the requested turn brings back the previous version. */
static bool is_rollback_queued(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return coord_between_turns(m->state) && m->errand == ERRAND_REBOOT &&
           (agent->owner.life.wants_return || guard_is_way_back_queued(agent));
}

/* Returns whether a chain that rests has made no block since the validator has entered the set, or
 * since its node was started on request. The latest blocks then say nothing about its signing. */
static bool has_had_no_block_to_sign(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    bool is_restarted = agent->vitals.run.began_ms > agent->follow.block_seen_ms &&
                        agent->turn.asked_ms > agent->vitals.signatures.evidence.made_ms;
    return agent_may_idle(agent) && agent->vitals.run.answers && !status_has_outage(agent) &&
           (is_restarted || turns_sign(view, agent->core.self, view_head(view)) == '.');
}

/* Returns the status sentence for a validator between turns. */
static const char *describe_idle_state(const struct agent *agent, struct validator_status *status)
{
    if (status->wanted)
        return "a turn is requested; the agent has not joined the queue yet";
    if (status->set == SET_OUT)
        return tell_set(status, "out of the set");
    if (status->still)
        return status_describe_stillness(agent);
    if (status->set == SET_SILENT)
        return tell_set(status, has_had_no_block_to_sign(agent)
                                    ? "in the set; no block has come since its return"
                                    : "in the set, but not signing");
    if (status->set == SET_SIGNING)
        return describe_signing_state(agent, status);
    bool is_kept_down = !start_is_allowed(agent->guard.answer) &&
                        !start_is_delayed(agent->guard.answer) && !agent->vitals.run.answers;
    return is_kept_down ? "the agent keeps its node down" : "no turn is in progress";
}

/* Returns the status sentence for the part of a turn in which the node is stopped and worked on. A
 * validator that the network did not need can still be in the set then. */
static const char *describe_offline_state(const struct agent *agent,
                                          struct validator_status *status)
{
    bool by_hand = agent->core.memory.errand == ERRAND_MAINTENANCE;
    bool agent_stops =
        settings_watches_only(agent->settings) || agent->group || agent->turn.kept.stops_node;
    if (agent_stops && agent->core.memory.step == STEP_STOP) {
        if (agent->node.lapsed_ms)
            return "a hook took too long: the node keeps running until the next turn";
        return agent_is_away(agent) ? "its turn: stop the node now"
                                    : "its turn: the node is being stopped";
    }
    bool is_down = agent->runtime && runtime_traits(agent->runtime)->is_parent &&
                   vitals_is_node_down(&agent->vitals);
    if ((agent_stops || (is_down && !agent->turn.until_boot[0])) && by_hand)
        return tell_maintenance(
            status, "the node is stopped for work by hand",
            "the node is stopped for work by hand; `stagger unpause` starts it");
    if (status->set == SET_SIGNING || status->set == SET_SILENT)
        return by_hand ? tell_maintenance(
                             status, "in a maintenance",
                             "you can stop the node now; `stagger unpause` ends the maintenance")
                       : "the node is being worked on";
    if (!by_hand)
        return tell_set(status, "out of the set; the node is being worked on");
    status->plain = "out of the set for a maintenance";
    return agent->turn.until_boot[0]
               ? tell_set(
                     status,
                     "out of the set until this host has rebooted, or `stagger unpause`; you can stop "
                     "the node now")
               : tell_set(status,
                          "out of the set; you can stop the node now, and `stagger unpause` later");
}

const char *status_deny_stop(const struct agent *agent)
{
    enum stopped_verdict verdict = stopped_get_verdict(agent);
    if (verdict == STOPPED_NOT_EXPECTED || verdict == STOPPED_SEEN)
        return NULL;
    if (verdict == STOPPED_EXITING)
        return "waiting for the node to exit";
    if (!runtime_driver(agent->settings)->starts)
        return "the node runs; `stagger unpause` ends the maintenance";
    return verdict == STOPPED_RUNS ? "its node runs, although it should be down"
                                   : "its node has been started, although it should be down";
}

/* Returns the sentence for the agent's present state, and notes in `status` what it says. */
static const char *describe_state(const struct agent *agent, struct validator_status *status)
{
    static const char *const moving[COORD_STATE_COUNT] = {
        [COORD_JOINING] = "joining the queue for a turn",
        [COORD_WAITING] = "in the queue for a turn",
        [COORD_PAUSING] = "pausing; the transaction is not in a block yet",
        [COORD_LEFT] = "out of the set; one last check before the node is stopped",
        [COORD_SYNCING] = "waiting for the node to catch up with the chain",
        [COORD_UNPAUSING] = "returning to the set",
    };
    enum coord_state state = agent->core.memory.state;
    bool out = status->set == SET_OUT;
    if (guard_signs_elsewhere(agent))
        return guard_does_second_signer_run(agent) || stopped_get_verdict(agent) == STOPPED_RUNS
                   ? "its node still runs, although its key has signed elsewhere"
                   : "its node is not started, since its key has signed elsewhere";
    if (status_deny_stop(agent))
        return status_deny_stop(agent);
    if (owner_is_restarting(&agent->owner))
        return "its node is being restarted, without a turn";
    if (owner_repeats_start(&agent->owner) && agent_node_is_wanted(agent))
        return "a start of its node is owed; `stagger pause --reason repair` ends its repetitions";
    if (agent->instance.suspended)
        return "taking the node through an upgrade";
    if (!agent->turn.started)
        return agent->follow.stage == AGENT_READING ? "starting: reading blocks"
                                                    : "starting: asking the chain";
    if (group_delays_stop(agent))
        return "its turn has begun; the node keeps running until its group allows the stop";
    status->is_rollback = is_rollback_queued(agent);
    if (status->is_rollback)
        return "a rollback is waiting for its turn";
    if (agent_is_follower(agent))
        return follower_describe_state(agent, status);
    if (state == COORD_PAUSED)
        return out ? tell_set(status, "paused; out of the set")
                   : tell_set(status,
                              "paused; the validator leaves the set two blocks after the pause");
    if (state == COORD_SETTLING && settings_watches_only(agent->settings))
        return out ? tell_set(status, "its node is running again; the validator is out of the set")
                   : "its node is running again; waiting for its signature";
    if (state == COORD_SETTLING)
        return out ? tell_set(status,
                              "unpaused; the validator is in the set again two blocks later")
                   : tell_set(status, "in the set again; waiting for its signature");
    if (state == COORD_LEFT || state == COORD_UNPAUSING)
        return tell_set(status, moving[state]);
    if (moving[state])
        return moving[state];
    return state == COORD_OFFLINE ? describe_offline_state(agent, status)
                                  : describe_idle_state(agent, status);
}

/* --- the queue and the target --- */

/* Sets status->place, the position in the queue, while the validator waits for its turn. It sets
 * status->permit only on a chain that can pause validators. */
static void find_queue_position(const struct agent *agent, struct validator_status *status)
{
    if (settings_watches_only(agent->settings)) {
        if (agent->core.memory.state == COORD_WAITING)
            status->place = permit_decide(agent, agent->core.memory.expected_ms).place;
        return;
    }
    const struct draw *d = agent_draw(agent);
    uint32_t rank;
    if (!d || agent->core.memory.state != COORD_WAITING)
        return;
    status->permit = view_reason(agent_view(agent), d, agent->core.self, &rank) == VIEW_PERMIT;
    status->place = rank == UINT32_MAX ? 0 : rank + 1;
}

const char *status_find_pending_target(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool open = agent->turn.started && (m->errand == ERRAND_REBOOT || m->later_ms > 0 ||
                                        m->step != STEP_NONE || agent_upgrade_has_node(agent));
    if (!agent->runtime || !open || m->step == STEP_RESTORE)
        return "";
    const char *target = runtime_target(agent->runtime);
    return strcmp(target, runtime_installed(agent->runtime)) == 0 ? "" : target;
}

/* --- the entry point --- */

const char *status_get_chain_id(const struct agent *agent)
{
    const char *shown = vitals_get_answer(&agent->vitals)->chain_id;
    return agent->instance.suspended && *shown ? shown : agent->self.chain_id;
}

struct validator_status status_compute(const struct agent *agent)
{
    struct validator_status status = {
        .set = classify_membership(agent),
        .wanted = agent->turn.started && agent->core.memory.errand != ERRAND_NONE,
        .target = status_find_pending_target(agent),
    };
    const bool lacks_blocks =
        agent_silent_ms(agent, HALTED_MS) > 0 || rollcall_is_counted(rollcall_get(agent->rollcall));
    status.still =
        agent_is_ready(agent) &&
        (agent->follow.halted || (lacks_blocks && !vitals_is_node_rising(&agent->vitals)));
    status.sentence = describe_state(agent, &status);
    find_queue_position(agent, &status);
    status.why = status_find_blocker(agent, &status);
    return status;
}

static bool is_unpause_advised(const struct concerns *all)
{
    const struct shell_line unpause = SHELL_LINE("stagger", "unpause");
    for (uint32_t i = 0; i < all->count; i++)
        if (problem_has_command(&all->list[i].problem, &unpause))
            return true;
    return false;
}

/* Returns whether this problem has the reason for the agent's state as its cause. */
static bool does_tell_reason(const struct agent *agent, const struct problem *problem,
                             const struct agent_reason *why)
{
    switch (problem->code) {
    case PROBLEM_OUT_OF_SET:
    case PROBLEM_INACTIVE:
    case PROBLEM_DISABLED:
    case PROBLEM_JAILED:
    case PROBLEM_TURN_OVERDUE:
        return true;
    case PROBLEM_AGENT_BLOCKED:
    case PROBLEM_AGENT_LACKS_NODE:
    case PROBLEM_AGENT_LACKS_BLOCKS:
        return strcmp(why->code, "agent") == 0 && !why->problem && !agent->log.progresses &&
               *agent->log.waiting_for;
    case PROBLEM_TURN_HELD:
        return strcmp(why->code, "cannot-start") == 0;
    case PROBLEM_TURN_HELD_BY_DRAW:
        return !settings_watches_only(agent->settings) || strcmp(why->code, "no-draw") == 0;
    case PROBLEM_STEP_FAILED:
        return strcmp(why->code, "step") == 0 && agent->core.again.ms != INSTANT_NEVER.ms;
    case PROBLEM_ARMING_LATE:
    case PROBLEM_ARMING_IN_DOUBT:
        return why->lasts;
    default:
        return strcmp(problem->why, why->sentence) == 0;
    }
}

struct validator_status status_compute_with_concerns(const struct agent *agent,
                                                     const struct concerns *all)
{
    struct validator_status status = status_compute(agent);
    if (status.plain && is_unpause_advised(all))
        status.sentence = status.plain;
    if (status.is_working && !agent_is_follower(agent) && concern_has_node_error(all)) {
        status.sentence = "in the set, but its node has a problem";
        status.is_working = false;
    }
    for (uint32_t i = 0; status.why.code && i < all->count; i++)
        if (does_tell_reason(agent, &all->list[i].problem, &status.why))
            status.why.problem = all->list[i].problem.code;
    return status;
}

/* --- in JSON --- */

json_t *agent_time_json(struct instant time)
{
    char text[TURNS_TIME_MAX];
    return json_string(turns_time(time, text));
}

json_t *agent_reason_json(const struct agent_reason *why)
{
    const char *problem = why->problem ? problem_get_row(why->problem)->code : NULL;
    return why->code ? json_pack("{s:s, s:o, s:s*}", "code", why->code, "sentence",
                                 json_text(why->sentence), "problem", problem)
                     : json_null();
}

static json_t *build_estimate_json(const struct status_estimate *e)
{
    if (!e->what)
        return json_null();
    return json_pack("{s:s, s:b, s:o, s:o?, s:o?}", "what", e->what, "known", e->known, "from",
                     json_text(e->from), "in_ms", e->known ? json_integer(e->in_ms) : NULL, "at",
                     e->known ? agent_time_json(instant_after(agent_now(), e->in_ms)) : NULL);
}

json_t *status_build_json(const struct agent *agent, const struct validator_status *status)
{
    const struct status_estimate estimate = status_estimate_wait(agent, status);
    return json_pack("{s:s, s:o, s:o}", "state_sentence", status->sentence, "why",
                     agent_reason_json(&status->why), "estimate", build_estimate_json(&estimate));
}
