/* Who waits for what, and what they are told meanwhile. */
#include <assert.h>
#include <string.h>

#include "node/agent/boot_pause.h"
#include "node/agent/desk.h"
#include "node/agent/recorder.h"
#include "node/agent/restart.h"
#include "node/agent/snapshot.h"
#include "node/agent/wait_step.h"
#include "node/base/json_value.h"
#include "node/guard/evidence.h"
#include "node/rollcall/rollcall.h"
#include "node/status/concern_key.h"
#include "node/status/concern_stopped.h"
#include "node/status/follower.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/guard/last_words.h"

#define MOVED_MS 60000
#define FAILED_STARTS 2 /* one can be a kill */

/* --- judging: the answer, or NULL while there is none --- */

static json_t *reached(const char *code, const char *text)
{
    return json_pack("{s:b, s:s, s:s}", "ok", 1, "code", code, "text", text);
}

static json_t *failed(const char *code, const char *text)
{
    return json_refusal(COMMAND_FAILED, code, "%s", text);
}

/* Out of the set, and nothing that the agent could do about it. */
static json_t *barred(const struct agent *agent)
{
    enum coord_reason told = agent->core.told;
    enum coord_state state = agent->core.memory.state;
    bool stuck = told == REASON_JAILED || told == REASON_TRUSTEES ||
                 ((told == REASON_BY_HAND || told == REASON_BY_UPGRADE) && state == COORD_IDLE);
    return stuck ? failed("barred", problem_describe(status_explain_reason(agent, told)).text)
                 : NULL;
}

/* Answers for a validator that is out of the set, with its node stopped. A spare signs only once it
 * is back in the set, and `unpause` would start a second signer for that. */
static json_t *answer_stop_outside_set(const struct agent *agent)
{
    const char *word = settings_chain(agent->settings)->words[TX_DO_UNPAUSE];
    char text[FAULT_MAX];
    snprintf(text, sizeof text,
             "the node is stopped; `stagger unpause` starts it. If a spare takes over, run "
             "`stagger tx %s --node URL` with the spare's RPC instead",
             word ? word : "unpause");
    return reached("out", text);
}

static json_t *judge_out(const struct agent *agent, const struct agent_waiter *waiter)
{
    const struct coord_memory *m = &agent->core.memory;
    enum coord_reason why = agent->core.told;
    bool by_hand = m->errand == ERRAND_MAINTENANCE;
    if (by_hand && agent->owner.doing.cause == CAUSE_HEIGHT)
        return NULL; /* the switch is still copying or changing the files that he would work on */
    if (by_hand && stopped_get_verdict(agent) == STOPPED_EXITING)
        return NULL;
    if (by_hand && status_deny_stop(agent))
        return failed("node", problem_describe(status_explain_running_node(agent)).text);
    if (agent_is_away(agent) && agent_is_follower(agent) && (by_hand || !waiter->commanded))
        return reached("out", status_compute(agent).sentence);
    if (agent_is_away(agent) && by_hand && agent->turn.kept.stops_node &&
        !settings_watches_only(agent->settings))
        return answer_stop_outside_set(agent);
    if (agent_is_away(agent) && by_hand)
        return reached(
            "out",
            !settings_watches_only(agent->settings) && !agent->group && !agent->turn.kept.stops_node
                ? advise_stop_by_hand(agent).text
            : m->step == STEP_NONE
                ? "the node is stopped; `stagger unpause` starts it"
                : "its turn: stop the node now; `stagger unpause` when it is running again");
    if (waiter->commanded && !by_hand && waiter->own == COMMAND_FORCE && why != REASON_NONE)
        return failed(coord_reason_code(why),
                      problem_describe(status_explain_reason(agent, why)).text);
    if (waiter->commanded && !by_hand)
        return failed("called-off", "the pause was cancelled");
    return agent_is_away(agent) ? reached("out", "out of the set: the agent is working on the node")
                                : NULL;
}

/* Returns whether an `unpause` has done all that it can, and the validator stays out of the set. On
 * a chain without a pause, the agent sends nothing that would bring it back. */
static bool stays_outside(const struct agent *agent, const struct agent_waiter *waiter)
{
    return waiter->commanded && settings_watches_only(agent->settings) &&
           coord_between_turns(agent->core.memory.state);
}

static json_t *judge_back(const struct agent *agent, const struct agent_waiter *waiter)
{
    bool between = coord_between_turns(agent->core.memory.state);
    if (agent_is_follower(agent))
        return between && follower_is_in_sync(agent) ? reached("back", "in sync") : NULL;
    if (!agent_is_ready(agent))
        return NULL;
    if (between && agent_in_set(agent))
        return reached("back", "done: the validator is in the set");
    json_t *stuck = barred(agent);
    if (!stuck && stays_outside(agent, waiter))
        return failed("barred",
                      problem_describe(status_explain_reason(agent, REASON_NOT_MEMBER)).text);
    return stuck;
}

/* It has signed a few blocks, and has exited before or after them: the previous version may return. */
static bool is_doubtful(const struct agent *agent)
{
    return agent->core.memory.trial && agent->core.memory.attempts > 0;
}

/* Answers for a restart that has succeeded although the validator is not in the set, as when others
 * have more stake. */
static json_t *answer_restart_outside_set(const struct agent *agent)
{
    char text[PROBLEM_TEXT_MAX + 20];
    snprintf(text, sizeof text, "restarted; %s",
             problem_describe(status_explain_reason(agent, REASON_NOT_MEMBER)).text);
    return reached("done", text);
}

/* Returns the answer for work that has not succeeded, or NULL. A waiter without a request
 * is told how the latest turn has ended. */
static json_t *find_failure(const struct agent *agent, const struct request *request)
{
    bool has_failed = request->id ? request->stage == REQUEST_FAILED
                                  : agent->core.memory.failed && guard_has_open_failure(agent);
    if ((has_failed || request->id) && agent->guard.trial.record.is_unrestored)
        return failed(
            "gave-up",
            "the restore command has failed, and the node was started anyway: check which version runs; `stagger explain` shows why");
    if (has_failed && (!status_is_version_working(agent) || guard_shows_failure(agent)))
        return failed(
            "gave-up",
            "the work failed, and the node does not work yet; `stagger status` shows why");
    if (has_failed)
        return failed(
            "gave-up",
            "the work failed, and the node is back in its previous state; `stagger explain` shows why");
    if (!request->id || request_has_succeeded(request))
        return NULL;
    if (request->kind == REQUEST_LOAD)
        return json_refusal(COMMAND_FAILED, "called-off",
                            "the snapshot is removed, and the node has its previous data: %s",
                            request->stage == REQUEST_OUTDATED
                                ? "an upgrade has come before its turn"
                                : "its request was cancelled or replaced");
    if (request->stage == REQUEST_OUTDATED)
        return failed("called-off",
                      "this version was not installed: an upgrade has come before its turn");
    if (request->stage == REQUEST_REPLACED)
        return failed(
            "called-off",
            "this version was not installed: its request was replaced; `stagger explain` shows by what");
    return failed("called-off", "the restart was cancelled");
}

#define IN_SYNC "restarted, and in sync again"
#define IN_SET "restarted, and in the set again"
#define ON_TRIAL "; the version is still on trial, as `stagger status` shows"

/* Returns whether the node has failed again and again since the request, with a version from which
 * the agent has no way back. One that only lacks its remote signer starts once that returns. */
static bool does_start_keep_failing(const struct agent *agent, const struct agent_waiter *waiter)
{
    const struct coord_memory *m = &agent->core.memory;
    bool is_last_version = guard_is_plain_restart(agent) || !life_is_changing(&agent->owner.life) ||
                           m->step == STEP_RESTORE;
    const bool awaits_turn = waiter->goal == GOAL_DONE && waiter->request.stage == REQUEST_WAITING;
    if (agent->vitals.run.answers || agent_node_or_chain_is_upgrading(agent) ||
        awaits_turn || vitals_is_signer_away(&agent->vitals) ||
        !is_last_version || agent->vitals.run.number <= waiter->run)
        return false;
    if (m->step == STEP_RESTORE && !guard_is_plain_restart(agent))
        return m->attempts >= FAILED_STARTS;
    return vitals_has_run_ended(&agent->vitals) &&
           agent->vitals.run.number >= waiter->run + FAILED_STARTS &&
           (vitals_is_crashing(&agent->vitals) || agent_turn_cannot_start(agent));
}

static json_t *fail_for_starts(const struct agent *agent)
{
    return json_refusal(COMMAND_FAILED, "node",
                        "the node keeps failing to start, and `stagger status` shows the way "
                        "out; the agent keeps trying: %s",
                        *agent->node.failure ? last_words_describe_failure(agent).text
                                             : last_words_describe_exit(agent).text);
}

/* Returns the answer for an `unpause` whose node will not come back by itself, or NULL. */
static json_t *find_failed_return(const struct agent *agent, const struct agent_waiter *waiter)
{
    const struct vitals *vitals = &agent->vitals;
    const struct failure_line *logged = &vitals->run.failure.line;
    if (does_start_keep_failing(agent, waiter))
        return fail_for_starts(agent);
    if (guard_awaits_signing_choice(agent))
        return failed("node", "the node is not started, since its signing state is lower than "
                              "before; `stagger status` shows the way out");
    const bool is_own_failure = logged->kind != FAILURE_NONE && vitals_is_left_behind(vitals);
    if (!is_own_failure || agent_node_or_chain_is_upgrading(agent) || guard_is_on_trial(agent))
        return NULL;
    return json_refusal(COMMAND_FAILED, "node",
                        "the node takes no blocks, and `stagger status` shows the way out: %s",
                        logged->text);
}

static json_t *judge_done(const struct agent *agent, const struct agent_waiter *waiter)
{
    bool rebooted = waiter->commanded; /* by `reboot` or `rollback` */
    if (rebooted && does_start_keep_failing(agent, waiter))
        return fail_for_starts(agent);
    if (!agent_is_idle(agent) ||
        (rebooted && (agent_node_or_chain_is_upgrading(agent) || is_doubtful(agent))))
        return NULL;
    const bool loads = waiter->request.kind == REQUEST_LOAD;
    if (loads && snapshot_is_unfinished(agent))
        return NULL;
    json_t *failure = find_failure(agent, &waiter->request);
    if (failure)
        return failure;
    if (loads)
        return snapshot_answer_success(agent);
    bool is_on_trial = rebooted && guard_is_patch_on_trial(agent);
    if (rebooted && agent_is_follower(agent))
        return reached("done", is_on_trial ? IN_SYNC ON_TRIAL : IN_SYNC);
    bool is_outside = agent_is_ready(agent) && !agent_in_set(agent);
    json_t *stuck = is_outside ? barred(agent) : NULL;
    if (stuck)
        return stuck;
    if (rebooted && is_outside)
        return answer_restart_outside_set(agent);
    if (!rebooted)
        return reached("done", "nothing is in progress");
    return reached("done", is_on_trial ? IN_SET ON_TRIAL : IN_SET);
}

/* Returns whether the end of a maintenance was given up, and the core knows that if it can. */
static bool has_request_lacked_evidence(const struct agent *agent)
{
    const enum witness_stage stage = guard_get_witness_stage(agent);
    return stage == WITNESS_PAGED || (stage == WITNESS_ENDED && !agent_hears_commands(agent));
}

/* Returns whether the chain has answered an unpause with the validator's place in the set. On a
 * chain without a pause, the same state only means that the node is in sync: it can be in jail. */
static bool has_chain_reported_return(const struct agent *agent)
{
    return !settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
           agent->core.memory.state == COORD_SETTLING;
}

static json_t *judge_goal(const struct agent *agent, const struct agent_waiter *waiter)
{
    if (waiter->releases_since.ms != 0)
        return NULL; /* agent_resume_key_releases() answers it */
    if (waiter->commanded && waiter->goal == GOAL_BACK && guard_signs_elsewhere(agent))
        return json_refusal(COMMAND_FAILED, "signs-elsewhere", "the node is kept down: %s",
                            problem_describe(status_explain_present_key(agent)).text);
    if (waiter->commanded && waiter->goal != GOAL_OUT && has_request_lacked_evidence(agent))
        return failed(problem_get_row(PROBLEM_SPARE_NOT_RULED_OUT)->code,
                      problem_describe(status_explain_ended_request(agent)).text);
    if (waiter->awaits_restart)
        return restart_judge_outcome(agent);
    json_t *failure =
        waiter->commanded && waiter->goal == GOAL_BACK ? find_failed_return(agent, waiter) : NULL;
    if (failure)
        return failure;
    if (waiter->goal == GOAL_BACK && agent->follow.blind && has_chain_reported_return(agent))
        return reached("back", "in the set again, as the chain reports; blocks cannot be read");
    if (waiter->goal == GOAL_OUT && agent->follow.blind && agent_is_away(agent))
        return judge_out(agent, waiter); /* no block comes while its only source is stopped */
    if (!agent->turn.started || (agent->core.recovering && !agent_is_follower(agent)))
        return NULL; /* what the chain will say of us is not known yet */
    switch (waiter->goal) {
    case GOAL_OUT:
        return judge_out(agent, waiter);
    case GOAL_BACK:
        return judge_back(agent, waiter);
    case GOAL_DONE:
        return judge_done(agent, waiter);
    case GOAL_IDLE:
        return agent_is_idle(agent) && agent->core.memory.flight.kind == TX_OTHER
                   ? reached("idle", "nothing is in progress")
                   : NULL;
    default:
        return NULL;
    }
}

/* A validator that has stayed in the set is back only once it signs with the key that was released. */
static json_t *judge(const struct agent *agent, const struct agent_waiter *waiter)
{
    json_t *answer = judge_goal(agent, waiter);
    if (waiter->goal != GOAL_BACK || !in_bool(answer, "ok") || !restart_awaits_released_node(agent))
        return answer;
    json_decref(answer);
    return restart_judge_released_node(agent);
}

/* Judges a `pause --until-boot`, whose success changes the maintenance, and with that its text. */
static json_t *judge_boot_pause(struct agent *agent, const struct agent_waiter *waiter)
{
    json_t *answer = judge(agent, waiter);
    if (!in_bool(answer, "ok"))
        return answer;
    json_decref(answer);
    return boot_pause_confirm(agent, waiter->client) ? judge(agent, waiter) : NULL;
}

/* Returns whether the restart of an `unpause` has succeeded, and leaves its goal open: the
 * validator is out of the set, or the agent has yet to read whether it is. */
static bool is_return_still_open(const struct agent *agent, const struct agent_waiter *waiter)
{
    if (waiter->goal != GOAL_BACK || agent_is_follower(agent) || agent->instance.suspended)
        return false;
    json_t *outcome = restart_judge_outcome(agent);
    bool has_restarted = in_bool(outcome, "ok");
    json_decref(outcome);
    bool is_unread = !agent_hears_commands(agent) && agent->excuses.answer != ALARM_RECENT;
    return has_restarted && (is_unread || status_is_known_out_of_set(agent) ||
                             agent->excuses.answer == ALARM_OUT_OF_SET ||
                             !coord_between_turns(agent->core.memory.state));
}

/* --- telling --- */

static struct agent_shown shown_now(const struct agent *agent)
{
    const struct view *view = agent->follow.ready ? agent_view(agent) : NULL;
    const struct coord_memory *m = &agent->core.memory;
    const struct validator_status stand = status_compute(agent);
    struct agent_shown now = {.said_count = agent->log.line_count,
                              .event_count = recorder_count_events(agent),
                              .head = view ? view_head(view).n : 0,
                              .rollcall_changes = rollcall_count_changes(agent->rollcall)};
    snprintf(now.line, sizeof now.line, "%d %d %d %d %d %s", (int)agent->follow.stage,
             (int)m->state, (int)m->step, (int)agent->node.step, agent->node.percent,
             stand.why.code ? stand.why.sentence : "");
    const struct status_estimate estimate = status_estimate_wait(agent, &stand);
    now.due_ms = estimate.known ? agent_now().ms + estimate.in_ms : 0;
    return now;
}

/* By more than whoever waits would mind. */
static bool has_moved(int64_t then_ms, int64_t now_ms)
{
    int64_t apart_ms = now_ms > then_ms ? now_ms - then_ms : then_ms - now_ms;
    int64_t left_ms = now_ms - agent_now().ms;
    return now_ms > 0 && apart_ms > MOVED_MS && apart_ms > left_ms / 5;
}

static bool is_news(const struct agent_waiter *waiter, const struct agent_shown *now)
{
    const struct agent_shown *then = &waiter->shown;
    return then->said_count != now->said_count || then->event_count != now->event_count ||
           strcmp(then->line, now->line) != 0 || has_moved(then->due_ms, now->due_ms) ||
           (waiter->watch &&
            (then->head != now->head || then->rollcall_changes != now->rollcall_changes));
}

static json_t *news_of(const struct agent *agent, const struct agent_waiter *waiter)
{
    if (waiter->watch)
        return agent_status(agent);
    const struct validator_status stand = status_compute(agent);
    json_t *object = status_build_json(agent, &stand);
    json_object_set_new(object, "ok", json_true());
    wait_step_add_json(agent, waiter, &stand, object);
    return object;
}

/* Its answer, when there is one, or news that has come. */
static void look(struct agent *agent, struct agent_waiter *waiter, const struct agent_shown *now)
{
    const struct request *request = requests_find(&agent->owner.requests, waiter->request.id);
    if (request)
        waiter->request = *request;
    if (waiter->awaits_restart && is_return_still_open(agent, waiter))
        waiter->awaits_restart = false;
    json_t *answer = waiter->until_boot ? judge_boot_pause(agent, waiter) : judge(agent, waiter);
    json_t *object = answer ? answer : is_news(waiter, now) ? news_of(agent, waiter) : NULL;
    if (!object)
        return;
    json_object_set_new(
        object, "said",
        agent_said_since(agent, waiter->shown.said_count, LEVEL_INFO, 0, UINT64_MAX));
    json_set(object, "events", recorder_list_events_since(agent, waiter->shown.event_count));
    struct control_client *client = waiter->client;
    waiter->shown = *now;
    if (answer) {
        waiter->client = NULL;
        control_answer(client, answer);
        return;
    }
    json_object_set_new(object, "more", json_true());
    control_more(client, object);
}

/* --- the waiters --- */

void agent_control_changed(struct agent *agent)
{
    struct agent_shown now;
    bool known = false;
    recorder_poll(agent);
    for (int i = 0; agent->desk && i < CONTROL_CLIENTS_MAX; i++) {
        struct agent_waiter *waiter = &agent->desk->waiters[i];
        if (!waiter->client)
            continue;
        if (!known)
            now = shown_now(agent);
        known = true;
        look(agent, waiter, &now);
    }
}

/* Returns why a further command cannot wait, or NULL. Those that only watch leave places for those
 * that have brought a request, those leave some for an `unpause` that waits, and all leave
 * some for the commands that are answered at once. */
static json_t *refuse_if_crowded(const struct agent *agent, const struct agent_waiter *waiter)
{
    int others = -1;
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++)
        others += agent->desk->waiters[i].client != NULL;
    bool has_request = waiter->commanded || waiter->releases_since.ms != 0;
    bool unpauses =
        waiter->releases_since.ms != 0 || (waiter->commanded && waiter->own == COMMAND_UNPAUSE);
    int places = has_request ? CONTROL_CLIENTS_MAX * 3 / 4 : CONTROL_CLIENTS_MAX / 2;
    if (others < places + (unpauses ? CONTROL_CLIENTS_MAX / 8 : 0))
        return NULL;
    if (!has_request)
        return json_refusal(COMMAND_USAGE, "too-many",
                            "%d commands are already waiting for the agent; end some of them",
                            others);
    return json_refusal(COMMAND_FAILED, "too-many",
                        "%d other commands are waiting, so this one cannot; `stagger status` shows "
                        "whether its request is still active",
                        others);
}

void agent_wait(struct agent *agent, struct agent_waiter waiter)
{
    struct agent_waiter *place = agent->desk->waiters;
    while (place->client)
        place++;
    assert(place < agent->desk->waiters + CONTROL_CLIENTS_MAX);
    const struct agent_shown now = shown_now(agent);
    *place = waiter;
    place->run = agent->vitals.run.number;
    place->shown.said_count = now.said_count; /* and no line: so the first look is news */
    place->shown.event_count = now.event_count;
    look(agent, place, &now);
    json_t *refusal = place->client ? refuse_if_crowded(agent, place) : NULL;
    if (refusal) {
        place->client = NULL;
        control_answer(waiter.client, refusal);
    }
}

static const char *explain_shutdown(const struct agent_desk *desk,
                                    const struct agent_waiter *waiter)
{
    if (waiter->releases_since.ms != 0)
        return "the agent is shutting down, and has not released the key";
    if (waiter->until_boot && desk->is_pause_provisional)
        return "the agent is shutting down, and ends this pause when it starts again; repeat the "
               "command then";
    return "the agent is shutting down; your request is saved and continues when the agent starts "
           "again";
}

void agent_wait_end(struct agent *agent)
{
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        struct control_client *client = agent->desk->waiters[i].client;
        if (!client)
            continue;
        agent->desk->waiters[i].client = NULL;
        json_t *answer =
            failed("stopping", explain_shutdown(agent->desk, &agent->desk->waiters[i]));
        json_object_set_new(answer, "said", json_array());
        control_answer(client, answer);
    }
}
