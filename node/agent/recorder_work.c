/* Follows each piece of work from its request to its result (recorder.h).
 *
 *     request --> waits --> current: steps, failures --> over: its last blocks --> result
 *                   +--> cancelled, replaced, outdated ------------------------------^
 *
 * One piece is current at a time, and bears the costs that no incident does. An upgrade ends the piece before it, and
 * whatever is done to the node during an upgrade is a part of that. */
#include <string.h>

#include "node/agent/recorder_internal.h"
#include "node/agent/restart.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/upgrade/halt.h"
#include "node/upgrade/history.h"
#include "node/upgrade/report.h"
#include "proto/base/text.h"

#define STEPS_MAX 60         /* of one piece; a start can be repeated for days */
#define LAST_BLOCKS_MS 60000 /* a validator that signs nothing for so long is no cost of the work */

static const char *const step_codes[OWNER_STEP_COUNT] = {[OWNER_NO_STEP] = "",
                                                         [OWNER_STOP] = "stop",
                                                         [OWNER_PUT_DATA] = "put-data",
                                                         [OWNER_INSTALL] = "install",
                                                         [OWNER_BUILD] = "build",
                                                         [OWNER_RESTORE] = "restore",
                                                         [OWNER_WRITE_SETTING] = "write-setting",
                                                         [OWNER_START] = "start"};

static struct piece *get_current(const struct agent *agent)
{
    return &agent->recorder->works[WORK_CURRENT];
}

static bool is_of_kind(const struct piece *work, const char *kind)
{
    return events_has_text(work->result, "kind", kind);
}

static void forget_work(struct agent *agent, struct piece *work)
{
    agent->recorder->has_changed |= work->result != NULL;
    json_decref(work->result);
    *work = (struct piece){0};
}

json_t *recorder_find_costly_work(const struct recorder *recorder)
{
    const struct piece *work = &recorder->works[WORK_CURRENT];
    return work->has_touched_node ? work->result : NULL;
}

/* --- the result --- */

static const struct request *find_request(const struct agent *agent, const struct piece *work)
{
    return requests_find(&agent->owner.requests, work->request_id);
}

/* Returns the outcome that the list of requests has for the work, or NULL. */
static const char *find_request_outcome(const struct agent *agent, const struct piece *work)
{
    static const char *const outcomes[REQUEST_STAGE_COUNT] = {
        [REQUEST_CARRIED_OUT] = "done",  [REQUEST_DONE] = "done",
        [REQUEST_FAILED] = "failed",     [REQUEST_CANCELLED] = "cancelled",
        [REQUEST_REPLACED] = "replaced", [REQUEST_OUTDATED] = "outdated"};
    const struct request *request = find_request(agent, work);
    return request ? outcomes[request->stage] : NULL;
}

/* Returns a new reference to the upgrade's entry in upgrades.json, or NULL. */
static json_t *find_upgrade(const struct agent *agent, const struct piece *work)
{
    json_auto_t *upgrades = history_read(agent_dir(agent), NULL);
    for (size_t i = json_array_size(upgrades); i-- > 0;) {
        json_t *upgrade = json_array_get(upgrades, i);
        if (events_has_text(upgrade, "name", in_text(work->result, "target")))
            return json_incref(upgrade);
    }
    return NULL;
}

static bool has_upgrade_failed(const struct agent *agent, const struct piece *work)
{
    json_auto_t *upgrade = find_upgrade(agent, work);
    return events_has_text(upgrade, "verdict", "fail");
}

/* Returns whether the node has given evidence since the work's latest step. A new agent does not
 * know at once that an upgrade has only stopped the node, so that needs a start or a verdict. */
static bool has_node_worked(const struct agent *agent, const struct piece *work)
{
    const struct vitals *vitals = &agent->vitals;
    const int64_t since_ms = work->step_ms != 0 ? work->step_ms : vitals->opened_ms;
    const bool is_up =
        agent->node.step == STEP_NONE && vitals->run.answers && vitals->outage.since_ms == 0;
    if (!is_up ||
        (vitals->worked_ms <= since_ms && vitals->signatures.evidence.made_ms <= since_ms))
        return false;
    if (!is_of_kind(work, "upgrade") || work->has_started_node)
        return true;
    json_auto_t *entry = find_upgrade(agent, work);
    return *in_text(entry, "verdict") != '\0';
}

/* Returns the outcome by what the agent has done, whether or not the node has worked since. */
static const char *judge_steps(const struct agent *agent, const struct piece *work)
{
    const char *outcome = find_request_outcome(agent, work);
    if (is_of_kind(work, "upgrade"))
        return has_upgrade_failed(agent, work) ? "failed" : "done";
    if (is_of_kind(work, "maintenance"))
        return work->has_touched_node ? "done" : "cancelled";
    /* A maintenance can end the repetitions of a failing start, and with them its error. */
    if (is_of_kind(work, "restart") && work->failure_gist != 0 &&
        agent->recorder->node.down_ms != 0 && agent->core.memory.errand == ERRAND_MAINTENANCE)
        return "failed";
    if (outcome)
        return outcome;
    if (work->request_id != 0 && find_request(agent, work))
        return "replaced";
    json_auto_t *restart = work->is_plain_restart ? restart_judge_outcome(agent) : NULL;
    bool is_undone = work->has_restored && !is_of_kind(work, "rollback");
    return is_undone || (restart && !in_bool(restart, "ok")) ? "failed" : "done";
}

/* Work is done only if its version has worked. `is_replaced` means that later work ends it. */
static const char *judge_outcome(const struct agent *agent, const struct piece *work,
                                 bool is_replaced)
{
    const char *outcome = judge_steps(agent, work);
    const bool needs_evidence = work->has_touched_node && !is_of_kind(work, "maintenance");
    if (strcmp(outcome, "done") != 0 || !needs_evidence || work->has_worked)
        return outcome;
    if (work->failure_gist != 0)
        return "failed";
    return is_replaced ? "replaced" : "unproven";
}

static void write_result(struct agent *agent, struct piece *work, const char *outcome)
{
    json_set(work->result, "outcome", json_string(outcome));
    recorder_write_event(agent, "result", json_incref(work->result));
    forget_work(agent, work);
}

static bool is_same_version(const json_t *one, const json_t *other)
{
    return events_has_text(one, "name", in_text(other, "name")) &&
           events_has_text(one, "sha256", in_text(other, "sha256"));
}

static void end_current_work(struct agent *agent, bool is_replaced)
{
    struct piece *work = get_current(agent), *trial = &agent->recorder->works[WORK_ON_TRIAL];
    if (!work->result)
        return;
    const char *outcome = judge_outcome(agent, work, is_replaced);
    if (work->has_touched_node)
        recorder_note_unread_work(agent, work);
    recorder_look_at_version(agent);
    recorder_add_downtime(agent->recorder);
    json_set(work->result, "lasted_ms",
             json_integer(recorder_now_ms(agent->recorder) - work->began_ms));
    json_t *version = recorder_build_version_json(agent->recorder);
    json_set(work->result, "to", version);
    const bool has_trial = is_of_kind(work, "patch") || is_of_kind(work, "snapshot");
    if (has_trial && strcmp(judge_steps(agent, work), "done") == 0) {
        forget_work(agent, trial);
        *trial = (struct piece){.result = json_copy(work->result), .request_id = work->request_id};
        json_set(trial->result, "tried", json_incref(version));
    }
    if (is_same_version(json_object_get(work->result, "tried"), version) || !work->has_restored)
        json_object_del(work->result, "tried");
    write_result(agent, work, outcome);
    recorder_write_signed(agent, true);
}

/* --- the beginning --- */

static void give_id(struct recorder *recorder, json_t *facts)
{
    json_set(facts, "work", json_integer(recorder_make_id(recorder)));
}

/* Ends the current work, and makes this one current. It leaves `next` empty. */
static void begin_work(struct agent *agent, struct piece *next)
{
    const struct piece taken = *next;
    *next = (struct piece){0};
    end_current_work(agent, true);
    recorder_look_at_version(agent);
    json_t *result = taken.result;
    *get_current(agent) = taken;
    get_current(agent)->began_ms = recorder_now_ms(agent->recorder);
    if (!json_object_get(result, "work"))
        give_id(agent->recorder, result);
    if (!json_object_get(result, "from"))
        json_set(result, "from", recorder_build_version_json(agent->recorder));
    json_object_update_new(result, json_pack("{s:o, s:i, s:i, s:i}", "began",
                                             events_build_time_json(agent_now().ms), "down_ms", 0,
                                             "missed", 0, "out_ms", 0));
    json_object_del(result, "unseen_blocks");
    agent->recorder->has_changed = true;
}

static void begin_unrequested_work(struct agent *agent, const char *kind, const char *target)
{
    bool is_for_plan = strcmp(kind, "upgrade") == 0 || agent->owner.doing.cause == CAUSE_SETTING;
    const char *owner = is_for_plan ? "plan" : "agent";
    struct piece work = {.result = json_pack("{s:s, s:s, s:o*}", "asked_by", owner, "kind", kind,
                                             "target", *target ? json_text(target) : NULL)};
    begin_work(agent, &work);
}

static void join_work(json_t *facts, const struct piece *work)
{
    json_set(facts, "work", json_integer(in_number(work->result, "work")));
}

void recorder_queue_work(struct agent *agent, enum work_place place, json_t *facts)
{
    struct piece *next = &agent->recorder->works[place], *current = get_current(agent);
    if (place == WORK_NEXT_MAINTENANCE && is_of_kind(current, "maintenance") &&
        agent->core.memory.errand == ERRAND_MAINTENANCE) {
        join_work(facts, current);
    } else if (is_of_kind(next, "snapshot") && events_has_text(facts, "kind", "restart")) {
        join_work(facts, next); /* the snapshot keeps its turn */
    } else if (is_of_kind(next, in_text(facts, "kind")) &&
               events_has_text(next->result, "target", in_text(facts, "target"))) {
        join_work(facts, next);
    } else {
        if (next->result)
            write_result(agent, next, "replaced");
        give_id(agent->recorder, facts);
        next->result = json_copy(facts);
    }
}

void recorder_join_or_begin_work(struct agent *agent, json_t *facts)
{
    struct piece *current = get_current(agent);
    if (!current->has_touched_node || current->over_ms != 0)
        begin_work(agent, &(struct piece){.result = json_copy(facts)});
    join_work(facts, current);
}

void recorder_take_request_id(struct agent *agent, uint64_t id)
{
    if (!agent->recorder)
        return;
    struct piece *next = &agent->recorder->works[WORK_NEXT_RESTART];
    /* The work of a request that skips its turn has begun before the request has an id. */
    struct piece *work = next->result ? next : get_current(agent);
    if (work->result && (work == next || work->request_id == 0) && !is_of_kind(work, "upgrade"))
        work->request_id = id;
    agent->recorder->has_changed = true;
    recorder_save(agent);
}

/* Begins the work of a turn that restarts the node: the one that was asked for, or else the
 * rollback of a patch that has failed after its turn. */
static void begin_restart_turn(struct agent *agent)
{
    struct piece *works = agent->recorder->works;
    const char *target = agent->runtime ? runtime_target(agent->runtime) : "";
    const struct piece *next = &works[WORK_NEXT_RESTART];
    bool is_given_up = works[WORK_ON_TRIAL].result && agent->core.memory.step == STEP_RESTORE &&
                       !is_of_kind(next, "rollback");
    if (next->result && !is_given_up)
        begin_work(agent, &works[WORK_NEXT_RESTART]);
    else if (works[WORK_ON_TRIAL].result)
        begin_work(agent, &works[WORK_ON_TRIAL]);
    else
        begin_unrequested_work(agent, *target ? "patch" : "restart", target);
}

static void begin_maintenance(struct agent *agent)
{
    struct piece *next = &agent->recorder->works[WORK_NEXT_MAINTENANCE];
    if (!next->result)
        next->result = json_pack("{s:s, s:s, s:o}", "asked_by", "operator", "kind", "maintenance",
                                 "reason", json_text(agent->turn.reason));
    begin_work(agent, next);
}

static bool is_upgrading(const struct agent *agent)
{
    enum owner_cause cause = agent->owner.doing.cause;
    return cause == CAUSE_LADDER || cause == CAUSE_HEIGHT || agent->instance.suspended ||
           agent->owner.life.stage == LIFE_FINAL;
}

static void begin_upgrade(struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    struct upgrade_report report;
    report_collect(agent, &report);
    begin_unrequested_work(agent, "upgrade",
                           life->stage == LIFE_FINAL ? life->upgrade.name : report.name);
    report_release(&report);
    get_current(agent)->has_touched_node = true;
}

/* An upgrade that had no name yet gets the one that its steps have. */
static void follow_upgrade(struct agent *agent)
{
    struct piece *current = get_current(agent);
    if (!is_of_kind(current, "upgrade"))
        begin_upgrade(agent);
    else if (*agent->node.facts.plan && !*in_text(current->result, "target"))
        json_set(current->result, "target", json_text(agent->node.facts.plan));
}

/* Returns whether the turn now works for the request that has waited, and no longer for `current`.
 * That happens without a new turn if the validator is not signing. */
static bool has_next_request_taken_over(const struct agent *agent, const struct piece *current)
{
    const struct piece *next = &agent->recorder->works[WORK_NEXT_RESTART];
    enum owner_goal goal = agent->owner.doing.goal;
    if (!next->result)
        return false;
    if (!current->has_touched_node)
        return next->request_id != current->request_id;
    if (is_of_kind(next, "rollback") && goal == WANT_RESTORE)
        return true;
    return agent->owner.doing.cause == CAUSE_TURN && (goal == WANT_STOP || goal == WANT_INSTALL) &&
           next->request_id != current->request_id && find_request_outcome(agent, current);
}

/* Makes the work current that the agent is doing now. */
static void choose_current_work(struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    const struct piece *current = get_current(agent);
    bool is_in_turn = agent->turn.started && !coord_between_turns(turn->state);
    if (is_upgrading(agent)) {
        follow_upgrade(agent);
    } else if (is_of_kind(current, "upgrade") && agent_node_is_upgrading(agent)) {
        return;
    } else if (is_in_turn && turn->errand == ERRAND_MAINTENANCE) {
        if (!is_of_kind(current, "maintenance") || current->over_ms != 0)
            begin_maintenance(agent);
    } else if (agent->owner.doing.goal == WANT_RESTORE ||
               (is_in_turn && turn->state <= COORD_OFFLINE && turn->errand == ERRAND_REBOOT)) {
        if (!current->result || current->over_ms != 0 || is_of_kind(current, "maintenance") ||
            has_next_request_taken_over(agent, current))
            begin_restart_turn(agent);
    }
}

/* --- steps --- */

static void write_step(struct agent *agent, json_t *fields)
{
    struct piece *work = get_current(agent);
    if (!work->result || work->step_count >= STEPS_MAX) {
        json_decref(fields);
        return;
    }
    work->step_count++;
    json_object_update_new(fields, json_pack("{s:O*, s:O*, s:O*, s:O*}", "work",
                                             json_object_get(work->result, "work"), "kind",
                                             json_object_get(work->result, "kind"), "target",
                                             json_object_get(work->result, "target"), "asked_by",
                                             json_object_get(work->result, "asked_by")));
    recorder_write_event(agent, "step", fields);
}

void recorder_note_failure(struct agent *agent, const char *step, const char *text)
{
    struct piece *work = get_current(agent);
    if (!work->result || !*text || text_gist(text) == work->failure_gist)
        return;
    json_t *quote = recorder_build_quote_json(text);
    work->failure_gist = text_gist(text);
    if (!work->has_restored || !json_object_get(work->result, "quote"))
        json_object_set(work->result, "quote", quote);
    write_step(agent, json_pack("{s:s, s:b, s:o}", "step", step, "failed", 1, "quote", quote));
}

static const char *find_step_version(const struct agent *agent, enum owner_step step)
{
    const struct piece *work = get_current(agent);
    if (step == OWNER_RESTORE)
        return runtime_previous(agent->runtime);
    if (step != OWNER_INSTALL)
        return runtime_installed(agent->runtime);
    if (!is_of_kind(work, "upgrade"))
        return runtime_target(agent->runtime);
    const struct halt_summary halt = halt_summarize(agent);
    if (halt.ladder && !halt.attempt.new_program) /* the network returns */
        return in_text(json_object_get(work->result, "from"), "name");
    return in_text(work->result, "target");
}

/* Notes why a version is given up, and which one that is. */
static void note_restore(struct agent *agent, struct piece *work)
{
    bool is_restart = guard_is_plain_restart(agent);
    if (work->has_restored)
        return;
    if (agent->core.memory.failed || !is_of_kind(work, "rollback"))
        recorder_note_failure(agent, is_restart ? "run" : "trial",
                              last_words_describe_failure(agent).text);
    work->has_restored = true;
    if (is_restart || is_of_kind(work, "rollback"))
        return;
    recorder_look_at_version(agent);
    json_set(work->result, "tried", recorder_build_version_json(agent->recorder));
}

void recorder_begin_step(struct agent *agent)
{
    const struct owner_change *doing = &agent->owner.doing;
    if (!agent->recorder)
        return;
    struct piece *work = get_current(agent);
    if (is_upgrading(agent))
        recorder_follow_upgrades(agent, true); /* the halt comes before its steps */
    bool is_plain = doing->cause == CAUSE_RESTART || doing->cause == CAUSE_SETTING;
    choose_current_work(agent);
    if (!work->result && doing->step == OWNER_STOP)
        begin_unrequested_work(agent, "restart", "");
    if (!work->result)
        return;
    recorder_write_misses(agent, true);
    work->has_touched_node = true;
    work->has_started_node |= doing->step == OWNER_START;
    work->has_worked = false;
    work->step_ms = zclock_mono();
    if (doing->step != OWNER_STOP && agent->recorder->node.unwatched_stop_ms != 0)
        recorder_note_node_down(agent, "work", ""); /* the stop has ended without an agent */
    work->is_plain_restart = is_plain;
    work->over_ms = 0;
    if (doing->step == OWNER_RESTORE)
        note_restore(agent, work);
    bool restores = doing->step == OWNER_RESTORE && !guard_is_plain_restart(agent);
    enum owner_step step = doing->step == OWNER_RESTORE && !restores ? OWNER_START : doing->step;
    write_step(agent,
               json_pack("{s:s, s:o, s:o*}", "step", step_codes[step], "node_version",
                         json_some(find_step_version(agent, step)), "with_data",
                         restores && runtime_has_backup(agent->runtime) ? json_true() : NULL));
    if (doing->step == OWNER_STOP && agent->recorder->node.down_ms == 0 &&
        runtime_traits(agent->runtime)->starts) {
        agent->recorder->node.stop_ms = recorder_now_ms(agent->recorder);
        agent->recorder->has_changed = true;
    }
    if (doing->step == OWNER_RESTORE) /* it stops the node too */
        recorder_note_node_down(agent, "work", "");
    recorder_save(agent);
}

void recorder_end_step(struct agent *agent, bool ok, const char *text)
{
    const struct owner_change *doing = &agent->owner.doing;
    if (!agent->recorder)
        return;
    agent->recorder->node.stop_ms = 0;
    if (!ok && !doing->is_interrupted)
        recorder_note_failure(agent, step_codes[doing->step], text);
    if (ok && doing->step == OWNER_INSTALL && get_current(agent)->result &&
        runtime_has_backup(agent->runtime))
        json_set(get_current(agent)->result, "backup",
                 json_some(runtime_get_backup_name(agent->runtime)));
    if (ok && doing->step == OWNER_STOP && runtime_traits(agent->runtime)->starts)
        recorder_note_node_down(agent, "work", "");
    recorder_save(agent);
}

/* Records the steps of a turn in which the driver has no part. */
static void follow_turn_state(struct agent *agent, struct piece *work)
{
    const struct coord_memory *turn = &agent->core.memory;
    const char *step = NULL;
    if (!agent->turn.started || turn->state == work->state)
        return;
    work->state = turn->state;
    agent->recorder->has_changed = true;
    if (turn->state == COORD_PAUSING)
        step = "leave";
    else if (coord_in_maintenance(turn) && turn->step == STEP_NONE)
        step = "by-hand";
    else if (turn->state == COORD_SYNCING)
        step = "sync";
    else if (turn->state == COORD_UNPAUSING)
        step = "return";
    work->has_touched_node |= turn->state == COORD_OFFLINE;
    if (step)
        write_step(agent, json_pack("{s:s, s:n}", "step", step, "node_version"));
}

/* --- the end --- */

/* Returns whether the agent has nothing left to do for the current work. A turn that was given
 * back leaves its request waiting for another one. */
static bool is_work_over(const struct agent *agent, const struct piece *work)
{
    const struct coord_memory *turn = &agent->core.memory;
    const struct request *request = find_request(agent, work);
    if (!agent->turn.started || is_upgrading(agent) || agent->owner.doing.cause != CAUSE_NONE ||
        owner_is_restarting(&agent->owner))
        return false;
    if (is_of_kind(work, "upgrade"))
        return !agent_node_is_upgrading(agent);
    bool waits = is_of_kind(work, "maintenance")
                     ? turn->errand == ERRAND_MAINTENANCE && !work->has_touched_node
                     : request && request->stage == REQUEST_WAITING;
    return coord_between_turns(turn->state) && turn->step == STEP_NONE && !waits;
}

/* Returns whether the node is back, and no block is still to come that the work has cost. */
static bool are_costs_known(const struct agent *agent, const struct piece *work)
{
    if (!work->has_touched_node)
        return true;
    json_auto_t *restart = work->is_plain_restart ? restart_judge_outcome(agent) : NULL;
    if (work->is_plain_restart && !in_bool(restart, "ok"))
        return false;
    return agent->recorder->node.down_ms == 0 && recorder_is_count_complete(agent) &&
           (work->has_worked || is_of_kind(work, "maintenance"));
}

/* Returns whether the last blocks are worth a longer wait: they are being read, or the node is
 * catching up. */
static bool are_last_blocks_coming(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_behind = vitals->run.answer.is_catching_up || vitals_is_far_behind(vitals);
    return recorder_is_reading_gap(agent->recorder) || (is_behind && vitals_is_node_rising(vitals));
}

void recorder_follow_work(struct agent *agent)
{
    struct piece *work = get_current(agent);
    choose_current_work(agent);
    if (!work->result)
        return;
    follow_turn_state(agent, work);
    if (!work->has_worked && has_node_worked(agent, work))
        work->has_worked = agent->recorder->has_changed = true;
    if (!is_work_over(agent, work)) {
        work->over_ms = 0;
        return;
    }
    if (work->over_ms == 0)
        work->over_ms = zclock_mono();
    if (are_costs_known(agent, work) ||
        (zclock_mono() - work->over_ms >= LAST_BLOCKS_MS && !are_last_blocks_coming(agent)))
        end_current_work(agent, false);
}

void recorder_drop_waiting_work(struct agent *agent)
{
    const struct coord_memory *turn = &agent->core.memory;
    struct piece *works = agent->recorder->works, *restart = &works[WORK_NEXT_RESTART];
    if (!agent->turn.started)
        return;
    const char *outcome = find_request_outcome(agent, restart);
    if (restart->result && (outcome || agent_is_idle(agent)))
        write_result(agent, restart, outcome ? outcome : "cancelled");
    if (works[WORK_NEXT_MAINTENANCE].result && turn->errand != ERRAND_MAINTENANCE)
        write_result(agent, &works[WORK_NEXT_MAINTENANCE],
                     is_of_kind(get_current(agent), "upgrade") ? "done" : "cancelled");
    if (agent->owner.life.stage == LIFE_PROVEN && !turn->trial && agent_is_idle(agent))
        forget_work(agent, &works[WORK_ON_TRIAL]);
}
