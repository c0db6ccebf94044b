/* What an operator says to the core, and what the core says to it. */
#include <inttypes.h>
#include <string.h>

#include "node/agent/boot_pause.h"
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/precheck.h"
#include "node/agent/recorder.h"
#include "node/agent/restart.h"
#include "node/agent/stop_gate.h"
#include "node/agent/wait_step.h"
#include "node/agent/warnings.h"
#include "node/backup/backup.h"
#include "node/group/group.h"
#include "node/base/json_value.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/target.h"
#include "node/upgrade/turn_refusal.h"
#include "node/runtime/start_obstacle.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "node/guard/witness.h"
#include "node/state/permit.h"
#include "node/status/extension.h"
#include "node/status/planned.h"

#define NAME_WAIT_MS 5000 /* for the target's binary to print its version */
#define NAME_AGAIN_MS 10
#define CANNOT_HOLD_BACK                                                                           \
    "the group cannot tell this patch from the present version, since it has no version number of its own: if it fails at its start, the next node installs it too. Ask one host at a time, sentries first"

static struct coord_event event_of(enum coord_command command, int64_t expected_ms)
{
    struct coord_event event = {.kind = EVENT_OPERATOR};
    event.operator.command = command;
    event.operator.expected_ms = expected_ms;
    return event;
}

/* --- saying it --- */

static void keep_reason(struct agent *agent, const char *reason)
{
    text_fit(agent->turn.reason, sizeof agent->turn.reason, "%s", reason);
    if (agent->journal)
        journal_append_note(agent->journal, agent_now(), NOTE_REASON, reason);
}

/* Records whether the agent is to stop the node for the maintenance, and tells the core. A repeated
 * `pause` takes no --stop back. In a maintenance the core stops only a node that answers. */
static void keep_wish_to_stop(struct agent *agent, bool is_wished)
{
    const struct coord_memory *m = &agent->core.memory;
    bool *stops = &agent->turn.kept.stops_node;
    bool is_too_late = coord_in_maintenance(m) && !agent->core.node.reachable;
    bool is_repeated = m->errand == ERRAND_MAINTENANCE || m->step == STEP_STOP;
    *stops = (is_wished && !is_too_late) || (*stops && is_repeated);
    if (agent->turn.policy.in_group == (agent->group || *stops))
        return;
    agent->turn.policy.in_group = *stops;
    agent_save_record(agent);
    if (agent->follow.ready)
        journal_append_core(agent->journal, &agent->core);
}

void agent_tell_migration(struct agent *agent, bool migrates)
{
    if (migrates == agent->turn.policy.node_migrates)
        return;
    agent->turn.policy.node_migrates = migrates;
    if (agent->turn.started && agent->follow.ready)
        journal_append_core(agent->journal, &agent->core);
    if (!migrates && agent->core.memory.errand == ERRAND_MAINTENANCE)
        agent_event(agent, &(struct coord_event){.kind = EVENT_TIME});
}

/* Returns whether an earlier request covers this one, which a timer might have made. */
static bool is_covered(const struct agent *agent, enum owner_routine routine)
{
    const struct owner_sight sight = {
        .runs = agent->vitals.run.answers,
        .is_in_maintenance = agent_is_in_maintenance(agent),
        .ends_with_boot = *agent->turn.until_boot != '\0',
        .is_return_queued =
            guard_is_way_back_queued(agent) ||
            (agent->owner.life.wants_return && agent->core.memory.errand == ERRAND_REBOOT)};
    return owner_covers_routine(&sight, routine);
}

static bool ends_with_boot(const struct agent *agent, const struct agent_request *request)
{
    return request->until_boot && !is_covered(agent, ROUTINE_PAUSE_UNTIL_BOOT);
}

/* What the operator should know of a command that is obeyed; NULL: nothing. */
static const char *note_of(const struct agent *agent, const struct agent_request *request,
                           char text[FAULT_MAX])
{
    bool reboot = agent->core.memory.errand == ERRAND_REBOOT;
    uint32_t blocks = reboot && !agent_is_follower(agent) ? guard_read_double_sign_check(agent) : 0;
    const char *target = reboot && agent->runtime ? runtime_target(agent->runtime) : "";
    if (agent->core.store_broken)
        return coord_reason_sentence(REASON_STORE);
    const char *lack = guard_awaits_witness(agent) ? guard_explain_missing_evidence(agent) : NULL;
    if (lack && !agent_request_vouches_for_key(request))
        return text_fit(text, FAULT_MAX,
                        "the start waits up to two minutes for evidence that no spare signs: %s. "
                        "Only if none runs, `stagger unpause --force` starts the node",
                        lack);
    if (request->until_boot && is_covered(agent, ROUTINE_PAUSE_UNTIL_BOOT))
        return "the node is stopped for an earlier maintenance, which the boot does not end: `stagger unpause` does";
    if (*target && runtime_traits(agent->runtime)->runs_commands &&
        !settings_given(agent->settings, SETTING_COMMAND_REINIT))
        return "command.reinit is not set: only a hook or command.start can install the new version";
    if (*target && guard_cannot_judge_image(agent))
        return "the container starts its binary from a volume, so a new image does not change the node's version: replace the binary there";
    if (blocks == 0)
        return NULL;
    snprintf(text, FAULT_MAX,
             "double_sign_check_height is %" PRIu32 " in the node's config.toml: the node stays "
             "down for so many blocks after its last signature, or it would exit",
             blocks);
    return text;
}

json_t *agent_list_force_risks(const struct agent *agent, const struct agent_request *request)
{
    if (settings_watches_only(agent->settings) || agent_is_follower(agent)) {
        const struct agent_permit permit = permit_decide(agent, agent_expected_ms(agent, request));
        if (stop_gate_weigh_validator(agent).has[STOP_ALWAYS_NEEDED])
            return json_pack("[s]", WARNING_CHAIN_HALTS);
        return permit.why.code
                   ? json_pack("[s+]", "it is not this node's turn: ", permit.why.sentence)
                   : NULL;
    }
    const struct view *view = agent_view(agent);
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    const struct draw *d = agent_draw(agent);
    int64_t live = d && d->by_power ? pulse->live_weight : pulse->live;
    int64_t ours = d && d->by_power ? view_validator(view, agent->core.self)->power : 1;
    json_t *room = NULL;
    if (d && live - ours < d->floor)
        room =
            json_sprintf("%" PRId64 " validators are live and the floor is %" PRId64 ": without "
                         "this one the network is below it, and a few more failures stop the chain",
                         live, d->floor);
    else if (d && d->budget <= (int64_t)d->permits)
        room = json_sprintf("the budget of epoch %" PRIu64 " is %" PRId64 " and used up: what is "
                            "left is the reserve for failures",
                            d->epoch.n, d->budget);
    const char *vote =
        agent->core.plan.pending && !agent->core.plan.voted_yes
            ? "an upgrade is pending and this validator has not voted YES: if it is "
              "still paused at upgrade_time, the chain stops for good; the agent "
              "unpauses it in time only while it runs and reaches a node, so vote YES or return long before"
            : NULL;
    return vote || room ? json_pack("[s*, o*]", vote, room) : NULL;
}

static json_t *refuse_for_core(const struct agent *agent, enum coord_reason reason)
{
    return json_refusal(COMMAND_REFUSED, coord_reason_code(reason), "%s",
                        problem_describe(status_explain_reason(agent, reason)).text);
}

/* Returns how to stop the node if a `pause` leaves that to the operator, and it is time; or NULL. */
static json_t *advise_after_pause(const struct agent *agent, const struct agent_request *request)
{
    bool is_by_hand = !settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
                      !agent->group && !agent->turn.kept.stops_node;
    bool is_agents_child = agent->runtime && runtime_traits(agent->runtime)->is_parent &&
                           runtime_pid(agent->runtime) > 0;
    return request->question == ASK_PAUSE && agent_is_in_maintenance(agent) && is_by_hand &&
                   is_agents_child
               ? json_string(advise_stop_by_hand(agent).text)
               : NULL;
}

/* Returns whether the request installs a new version without a backup of the data. A home that is
 * out of reach has its own warning. */
static bool lacks_backup(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT && agent->runtime && !request->restore &&
           !request->takes_way_back && runtime_changes_version(agent->runtime, request->target) &&
           !runtime_makes_backups(agent->runtime) && !backup_is_out_of_reach(agent->settings);
}

/* Passes on the time of a repeated `pause`. Returns `warning` if that was not taken, or NULL. */
static const char *extend_maintenance(struct agent *agent, const struct agent_request *request,
                                      char warning[FAULT_MAX])
{
    if (request->question != ASK_PAUSE || request->expected_ms == EXPECTED_UNSAID)
        return NULL;
    bool heeds_limits = stop_heeds(stop_gate_classify_request(agent, request), STOP_GETS_NO_TURN);
    return extension_take_time(agent, agent_expected_ms(agent, request), heeds_limits, warning);
}

/* To the core; returns its answer. */
static json_t *obey(struct agent *agent, const struct agent_request *request,
                    enum coord_reason refusal)
{
    enum coord_command command = agent_request_command(request);
    uint64_t before = agent->log.line_count;
    bool reasoned = request->question == ASK_PAUSE || request->question == ASK_REBOOT;
    bool obeyed = refusal == REASON_NONE, forced = agent_request_skips_turn(request);
    json_t *risks = forced && agent_is_ready(agent) ? agent_list_force_risks(agent, request) : NULL;
    char note_text[FAULT_MAX], warning_text[FAULT_MAX];
    const char *warning = obeyed ? extend_maintenance(agent, request, warning_text) : NULL;
    if (obeyed)
        recorder_take_request(agent, request);
    bool has_no_backup = obeyed && lacks_backup(agent, request);
    if (has_no_backup) /* also in the log, for the agent's own requests */
        agent_say(agent, LEVEL_UNUSUAL, WARNING_NO_BACKUP);
    if (obeyed && reasoned) {
        keep_reason(agent, request->question == ASK_PAUSE ? request->reason : "");
        agent->turn.obeyed_ms = agent->turn.asked_ms;
    }
    if (obeyed && (request->question == ASK_PAUSE || command == COMMAND_UNPAUSE))
        boot_pause_take_request(agent, ends_with_boot(agent, request), request->wait);
    if (obeyed && request->question == ASK_PAUSE)
        keep_wish_to_stop(agent, request->stop);
    if (obeyed && reasoned && agent->chain)
        agent_tell_plan_for_request(agent, stop_gate_classify_request(agent, request));
    if (reasoned)
        agent_ask_plan(agent); /* an upgrade may have been proposed a moment ago */
    struct coord_event event = event_of(command, agent_expected_ms(agent, request));
    agent_event(agent, &event);
    const struct validator_status stand = status_compute(agent);
    const char *note = obeyed ? note_of(agent, request, note_text) : NULL;
    json_t *object = obeyed ? json_pack("{s:b, s:s*, s:o*}", "ok", 1, "note", note ? note : warning,
                                        "advice", advise_after_pause(agent, request))
                            : refuse_for_core(agent, refusal);
    json_object_update_new(object, status_build_json(agent, &stand));
    json_object_update_new(
        object,
        json_pack("{s:s, s:o, s:o*}", "state", coord_state_name(agent->core.memory.state), "said",
                  agent_said_since(agent, before, LEVEL_DEBUG, 0, UINT64_MAX), "risks", risks));
    return warnings_add_to_answer(object, "losses",
                                  has_no_backup ? json_pack("[s]", WARNING_NO_BACKUP) : NULL);
}

/* The client is told first, so that what it waits for comes behind the answer to its command. */
static void answer(struct agent *agent, struct control_client *client,
                   const struct agent_request *request, json_t *object)
{
    bool restarts =
        request->question != ASK_PAUSE && !*request->target && !*request->snapshot &&
        owner_is_restarting(&agent->owner);
    if (request->question == ASK_PAUSE)
        warnings_add_to_answer(object, "risks", warnings_list_for_request(agent, request));
    if (!request->wait || request->dry_run || !in_bool(object, "ok")) {
        control_answer(client, object);
        return;
    }
    json_object_set_new(object, "more", json_true());
    json_set(object, "step", json_string("")); /* the waiter's first news names it */
    control_more(client, object);
    agent_wait(agent, (struct agent_waiter){.client = client,
                                            .goal = request->goal,
                                            .commanded = true,
                                            .awaits_restart = restarts,
                                            .until_boot = ends_with_boot(agent, request),
                                            .own = request->question == ASK_REBOOT
                                                       ? COMMAND_REBOOT
                                                       : agent_request_command(request),
                                            .request = {.id = request->id}});
}

/* --- a reboot to something new: what, is looked at first --- */

/* The record has to know these before the core begins the turn. */
static json_t *obey_reboot(struct agent *agent, const struct agent_request *request, bool is_return)
{
    struct trial_record *record = &agent->guard.trial.record;
    bool has_changed = life_note_request(&agent->owner.life, request->takes_way_back,
                                         *request->target != '\0', is_return);
    if (has_changed || record->is_waived != request->no_budget) {
        record->is_waived = request->no_budget;
        guard_save_trial(agent);
    }
    return obey(agent, request, REASON_NONE);
}

/* Returns the answer to a reboot that a rollback covers, or NULL. */
static json_t *answer_if_covered(const struct agent *agent, const struct agent_request *request)
{
    if (request->question != ASK_REBOOT || *request->snapshot)
        return NULL;
    if (life_keeps_previous(&agent->owner.life) && agent->core.memory.step == STEP_RESTORE &&
        (!*request->target || strcmp(request->target, runtime_previous(agent->runtime)) == 0))
        return json_pack("{s:b, s:s}", "ok", 1, "text",
                         "the previous version is being restored, which restarts the node");
    if (is_covered(agent, ROUTINE_RESTART) && !*request->target && !request->restore)
        return json_pack("{s:b, s:s}", "ok", 1, "text",
                         "the previous version returns in the next turn, which restarts the node");
    return NULL;
}

static json_t *refuse_unfit_target(const struct agent *agent, const struct agent_request *request)
{
    struct fault fault;
    bool is_judged =
        *request->target && !agent_request_accepts_version(request) && !request->brings_file;
    return is_judged && !target_check_fits(agent, request->target, &fault)
               ? json_refusal(COMMAND_REFUSED, "past", "%s", fault.text)
               : NULL;
}

/* Returns the answer to a reboot that gets no turn of its own, because it is refused or covered; or NULL. */
static json_t *answer_without_turn(struct agent *agent, const struct agent_request *request)
{
    if (!agent_hears_commands(agent))
        return json_refusal(COMMAND_REFUSED, "not-ready",
                            "the agent has lost the connection to the chain; try again");
    enum coord_reason refusal = agent_rehearse(agent, agent_request_command(request));
    if (refusal != REASON_NONE)
        return request->dry_run ? refuse_for_core(agent, refusal) : obey(agent, request, refusal);
    json_t *late = agent_refusal(agent, request); /* a maintenance might have begun since */
    return late ? late : answer_if_covered(agent, request);
}

/* Returns the refusal of a version that is installed as an upgrade's, or NULL. A dry run also gets
 * the one that install_without_turn() would give because it cannot save the request. */
static json_t *judge_switch(const struct agent *agent, const struct agent_request *request)
{
    struct fault fault;
    if (stop_heeds((struct stop_wish){.cause = STOP_FOR_SWITCH}, STOP_LOSES_DATA) &&
        !runtime_check_keeps_data(agent->runtime, &fault))
        return json_refusal(COMMAND_REFUSED, "cannot-start", "%s", fault.text);
    bool is_saved =
        request->dry_run &&
        target_is_for_upgrade(agent, request->target, agent_request_accepts_version(request));
    return is_saved && !guard_check_room_for_upgrade(agent, &fault)
               ? json_refusal(COMMAND_FAILED, "store", "%s", fault.text)
               : NULL;
}

json_t *agent_judge_checked_reboot(struct agent *agent, const struct agent_request *request)
{
    const char *target = request->target;
    json_t *early = refuse_unfit_target(agent, request);
    if (early)
        return early;
    if (target_needs_no_turn(agent, target, agent_request_accepts_version(request)))
        return judge_switch(agent, request);
    early = answer_without_turn(agent, request);
    if (!early)
        early = precheck_judge_request(agent, request);
    if (early || !request->dry_run || !agent_undoes_own_turn(agent, request))
        return early; /* aim_reboot() has the core answer the real request */
    enum coord_reason refusal = agent_rehearse(agent, COMMAND_CANCEL);
    return refusal != REASON_NONE ? refuse_for_core(agent, refusal) : NULL;
}

/* Such a request has passed a maintenance only with --end-maintenance. */
static json_t *install_without_turn(struct agent *agent, const struct agent_request *request)
{
    struct coord_event unpause = event_of(COMMAND_UNPAUSE, 0);
    struct fault fault;
    const char *note =
        "the node has stopped for this: the new version is installed now, and starts when halt-height is removed from its settings";
    const bool accepts_version = agent_request_accepts_version(request);
    if (accepts_version && target_overrules(agent, request->target, true))
        note =
            "it is installed now, without a turn; if the node halts for the upgrade again, that is repeated. An earlier version does not halt at a height that was only announced";
    else if (target_is_for_upgrade(agent, request->target, false))
        note =
            "the upgrade waits for this: it is installed now, without a turn; `stagger upgrade status` shows how it goes";
    if (!target_install(agent, request->target, accepts_version, &fault))
        return json_refusal(COMMAND_FAILED, "store", "%s", fault.text);
    if (agent_is_in_maintenance(agent) && life_owes_install(&agent->owner.life))
        agent_event(agent, &unpause);
    return json_pack("{s:b, s:s}", "ok", 1, "note", note);
}

/* Gives the core a plain restart, and leaves a patch that waits its version, its time and its budget. */
static json_t *join_waiting_patch(struct agent *agent, const struct agent_request *request)
{
    const struct coord_memory *turn = &agent->core.memory;
    const int64_t patch_ms = turn->errand == ERRAND_REBOOT ? turn->expected_ms : turn->later_ms - 1;
    struct agent_request joined = *request;
    if (agent_expected_ms(agent, request) <= patch_ms) /* that adds the waits of any start */
        joined.expected_ms = patch_ms - agent_expected_ms(agent, &(struct agent_request){.question = ASK_REBOOT});
    joined.no_budget |= agent->guard.trial.record.is_waived;
    return obey_reboot(agent, &joined, agent->owner.life.wants_return);
}

/* The turn installs it, unless something now prevents that. The predecessor of a version on trial returns with its data: at
 * once while the turn lasts, afterwards in one of its own. */
static json_t *aim_reboot(struct agent *agent, const struct agent_request *request)
{
    struct agent_request back = *request;
    struct fault fault;
    json_t *early = agent_judge_checked_reboot(agent, request);
    if (early)
        return early;
    if (target_needs_no_turn(agent, request->target, agent_request_accepts_version(request)))
        return install_without_turn(agent, request);
    back.question = ASK_CANCEL;
    if (agent_undoes_own_turn(agent, request))
        return obey(agent, &back, agent_rehearse(agent, COMMAND_CANCEL));
    bool is_return = life_keeps_previous(&agent->owner.life)
                         ? request->restore || agent_names_previous_version(agent, request)
                         : request->restore && request->takes_way_back;
    json_t *warnings = warnings_list_for_request(agent, request);
    agent->desk->is_taking_reboot = true;
    bool is_change_waiting =
        *requests_get_waiting_patch(&agent->owner.requests) || guard_wants_snapshot(agent);
    agent->node.snapshot.is_being_requested = *request->snapshot != '\0';
    if (agent_request_only_restarts(request) && is_change_waiting)
        return warnings_add_to_answer(join_waiting_patch(agent, request), "risks", warnings);
    json_t *object = runtime_aim(agent->runtime, request->target, &fault)
                         ? obey_reboot(agent, request, is_return)
                         : json_refusal(COMMAND_REFUSED, "target", "%s", fault.text);
    return warnings_add_to_answer(object, "risks", warnings);
}

/* Nobody waits for what the agent has asked itself for: the log has it, and so does an upgrade
 * that needs the restart. */
static void say_refusal(struct agent *agent, json_t *answer)
{
    const char *target = agent->desk->reboot.target, *text = in_text(answer, "text");
    if (!in_bool(answer, "ok") && agent->desk->reboot.owner == REQUEST_OF_PLAN) {
        rolling_note_refusal(agent, text);
    } else if (!in_bool(answer, "ok")) {
        if (!*target)
            agreed_note_turn_refusal(agent, text);
        agent_say(agent, LEVEL_UNUSUAL, "no turn is requested to install %.80s: %.250s", target,
                  text);
    }
    json_decref(answer);
}

/* Adds a reboot that was not refused to the requests, and returns its id. It needs no turn if the
 * core has none for it, because a rollback or an upgrade does the work. */
static uint64_t accept_reboot(struct agent *agent, const struct agent_request *request)
{
    const char *aimed = runtime_target(agent->runtime);
    bool needs_turn = agent->core.memory.errand == ERRAND_REBOOT &&
                      (!*request->target || strcmp(request->target, aimed) == 0);
    enum request_kind kind = *request->target ? REQUEST_INSTALL : REQUEST_RESTART;
    if (*request->snapshot) {
        kind = REQUEST_LOAD;
        agent->node.snapshot.stage = SNAPSHOT_READY;
    }
    struct request wanted = {.owner = request->owner,
                             .plan = request->plan,
                             .kind = request->restore ? REQUEST_RETURN : kind,
                             .needs_turn = needs_turn,
                             .is_forced = stop_gate_classify_request(agent, request).is_forced};
    text_fit(wanted.version, sizeof wanted.version, "%s",
             needs_turn && wanted.kind != REQUEST_RESTART ? aimed : request->target);
    uint64_t id = requests_accept(&agent->owner.requests, &wanted);
    agent_save_record(agent);
    recorder_take_request_id(agent, id);
    return id;
}

static void answer_check(struct agent *agent, bool ok, const char *text)
{
    struct agent_desk *desk = agent->desk;
    struct control_client *client = desk->checking;
    bool own = desk->check_own;
    desk->check_open = desk->check_own = false;
    desk->checking = NULL;
    if (!client && !own)
        return;                       /* nobody waits for it any more */
    if (!agent->instance.suspended) { /* an era that has just begun must not end this request */
        guard_poll_trial(agent);
        agent_decide(agent);
    }
    json_t *object =
        ok ? aim_reboot(agent, &desk->reboot) : json_refusal(COMMAND_REFUSED, "target", "%s", text);
    if (in_bool(object, "ok"))
        desk->reboot.id = accept_reboot(agent, &desk->reboot);
    desk->is_taking_reboot = agent->node.snapshot.is_being_requested = false;
    if (!own && in_bool(object, "ok"))
        group_note_reboot(agent);
    if (in_bool(object, "ok") && desk->telling == GROUP_CANNOT_TELL && !desk->reboot.restore &&
        !desk->reboot.takes_way_back)
        warnings_add_to_answer(object, "risks", json_pack("[s]", CANNOT_HOLD_BACK));
    if (own)
        say_refusal(agent, object);
    else
        answer(agent, client, &desk->reboot, object);
}

static void end_check(struct agent *agent, bool ok, const char *text)
{
    answer_check(agent, ok, text);
    agent_resume_check(agent);
}

bool agent_open_check(struct agent *agent, struct control_client *client,
                      const struct agent_request *request, json_t **busy)
{
    struct agent_desk *desk = agent->desk;
    *busy = NULL;
    if (!desk->check_open) {
        desk->check_open = true;
        desk->check_own = client == NULL;
        desk->checking = client;
        desk->reboot = *request;
        return true;
    }
    if (client && !desk->next_client && (request->dry_run || desk->reboot.dry_run)) {
        desk->next_client = client;
        desk->next = *request;
    } else {
        *busy = json_refusal(COMMAND_REFUSED, "busy",
                             "the target of a different restart is being checked; try again");
    }
    return false;
}

void agent_resume_check(struct agent *agent)
{
    struct control_client *client = agent->desk->next_client;
    const struct agent_request request = agent->desk->next;
    agent->desk->next_client = NULL;
    json_t *object = client ? agent_order(agent, client, &request) : NULL;
    if (object)
        answer(agent, client, &request, object);
}

/* Ends the check once the group knows what the target calls itself, or has waited long enough for that. */
void agent_await_version_name(void *owner)
{
    struct agent *agent = owner;
    struct agent_desk *desk = agent->desk;
    bool is_late = zclock_mono() - agent->turn.asked_ms >= NAME_WAIT_MS;
    desk->telling =
        desk->checking ? group_judge_telling(agent, desk->reboot.target) : GROUP_TELLS_VERSIONS;
    if (desk->telling == GROUP_ASKS_VERSION && !is_late)
        wake_set(desk->naming, NAME_AGAIN_MS);
    else
        end_check(agent, true, "");
}

static void on_checked(void *owner, bool ok, const char *text)
{
    if (ok)
        agent_await_version_name(owner);
    else
        end_check(owner, false, text);
}

void agent_check_target(struct agent *agent, const struct agent_request *request,
                        void (*done)(void *agent, bool ok, const char *text))
{
    const struct stop_wish wish = stop_gate_classify_request(agent, request);
    runtime_waive_start_obstacle(agent->runtime, !stop_heeds(wish, STOP_NO_START_COMMAND));
    runtime_check(agent->runtime, request->target, request->restore, done);
}

/* NULL: on_checked() follows, and answers. */
static json_t *check_reboot(struct agent *agent, struct control_client *client,
                            const struct agent_request *request)
{
    json_t *busy;
    if (!agent_open_check(agent, client, request, &busy))
        return busy;
    guard_forget_version_name(agent);
    agent_check_target(agent, request, on_checked);
    return NULL;
}

/* --- all of them --- */

static json_t *restart_at_once(struct agent *agent, const struct agent_request *request)
{
    uint64_t before = agent->log.line_count;
    json_t *warnings = warnings_list_for_request(agent, request);
    recorder_take_restart(agent, request);
    json_t *object = warnings_add_to_answer(restart_begin(agent, request), "risks", warnings);
    const struct validator_status stand = status_compute(agent);
    json_object_update_new(object, status_build_json(agent, &stand));
    json_set(object, "state", json_string(coord_state_name(agent->core.memory.state)));
    json_set(object, "said", agent_said_since(agent, before, LEVEL_DEBUG, 0, UINT64_MAX));
    return object;
}

/* Returns whether `pause --force` has to do without the chain: its upgrade has failed, and no block would take its transaction, or the
 * others would lack this validator, which signs nothing anyway. */
static bool pauses_alone(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_PAUSE && target_has_upgrade_failed(agent) &&
           !stop_heeds(stop_gate_classify_request(agent, request), STOP_IN_FAILED_HALT) &&
           coord_between_turns(agent->core.memory.state) &&
           (agent_rehearse(agent, COMMAND_FORCE) != REASON_NONE ||
            (!settings_watches_only(agent->settings) &&
             vitals_judge_chain(&agent->vitals) != VERDICT_CHAIN_MOVES));
}

/* Begins that maintenance as on a halted chain, which needs no turn. */
static json_t *pause_alone(struct agent *agent, struct control_client *client,
                           const struct agent_request *request)
{
    struct agent_request plain = *request;
    struct coord_event halted = {
        .kind = EVENT_NODE,
        .node = {.known = true, .halted = true, .is_upgrading = !agent->follow.blind}};
    plain.force = false;
    if (request->dry_run)
        return agent_begin_dry_run(agent, client, &plain);
    agent_event(agent, &halted);
    /* The core gets a plain `pause`, which must not wait for the migration that force overrules. */
    const bool migrates = agent->turn.policy.node_migrates;
    agent_tell_migration(agent, false);
    json_t *object = obey(agent, &plain, agent_rehearse(agent, COMMAND_PAUSE));
    agent_tell_migration(agent, migrates);
    return object;
}

json_t *agent_order(struct agent *agent, struct control_client *client,
                    const struct agent_request *request)
{
    if (request->question == ASK_PREPARE)
        return agent_begin_dry_run(agent, client, request);
    json_t *object = agent_refusal(agent, request);
    if (!object && restart_takes_request(agent, request))
        object = precheck_judge_request(agent, request);
    if (object)
        return object;
    if (restart_takes_request(agent, request))
        return request->dry_run ? agent_begin_dry_run(agent, client, request)
                                : restart_at_once(agent, request);
    if (pauses_alone(agent, request))
        return pause_alone(agent, client, request);
    if (agent_cancels_version(agent, request)) {
        const struct agent_request back = agent_make_return(agent, request);
        return agent_order(agent, client, &back);
    }
    enum coord_reason refusal = agent_needs_no_chain(agent, request)
                                    ? REASON_NONE
                                    : agent_rehearse(agent, agent_request_command(request));
    if (request->is_preliminary && *request->snapshot && refusal == REASON_BUSY)
        return json_pack("{s:b, s:b}", "ok", 1, "asking", 1); /* a download must not be lost to it */
    if (request->dry_run)
        return refusal == REASON_NONE ? agent_begin_dry_run(agent, client, request)
                                      : refuse_for_core(agent, refusal);
    if (request->question == ASK_REBOOT && refusal == REASON_NONE)
        return check_reboot(agent, client, request);
    if (request->question == ASK_CANCEL && guard_has_open_failure(agent) &&
        agent->core.memory.step == STEP_NONE && !guard_has_previous_version(agent)) {
        guard_set_failure_past(agent, true);
        if (refusal == REASON_NOTHING)
            return json_pack(
                "{s:b, s:s}", "ok", 1, "text",
                "no turn is requested, and the one that has failed no longer counts as a problem");
    }
    object = obey(agent, request, refusal);
    if (request->question == ASK_HOLD && agent->core.store_broken)
        json_object_update_new(
            object, json_refusal(COMMAND_FAILED, "store",
                                 "the hold cannot be saved, so it would end with the agent's next "
                                 "restart: make room in agent.dir, and run `stagger hold` again"));
    if (refusal == REASON_NOTHING && agent->owner.life.subject == LIFE_OF_DATA)
        json_set(object, "text",
                 json_string("there is nothing to cancel, since the turn is over; `stagger cancel "
                             "--restore` brings back the data from before the snapshot"));
    else if (refusal == REASON_NOTHING && guard_has_previous_version(agent))
        json_set(
            object, "text",
            json_sprintf(
                "there is nothing to cancel, since the turn is over; `stagger cancel --restore` "
                "brings back the previous version, %s",
                runtime_has_backup(agent->runtime) ? "with its data from before the turn"
                                                   : "but there is no backup of its data"));
    return object;
}

/* Carries out a typed `unpause` after the node's key has signed elsewhere. A command that is refused for any reason releases nothing. */
static json_t *release_key(struct agent *agent, struct control_client *client,
                           const struct agent_request *request)
{
    bool is_enough = agent_is_release_enough(agent);
    json_t *refusal = agent_refuse_key_release(agent, request);
    if (!refusal && !is_enough)
        refusal = agent_refusal(agent, request);
    if (refusal)
        return refusal;
    const bool only_awaits_witness = guard_awaits_witness(agent) && !guard_awaits_key_release(agent) &&
                                     !agent_request_vouches_for_key(request);
    agent_release_key(agent);
    if (!is_enough)
        return agent_order(agent, client, request);
    return json_pack("{s:b, s:s}", "ok", 1, "text",
                     only_awaits_witness ? "the node starts once a witness shows that no spare signs"
                                         : "the node can sign here again");
}

/* Keeps the client of an `unpause --wait` until the key has been quiet. If it goes away before that, nothing is released. */
static void await_quiet_key(struct agent *agent, struct control_client *client,
                            const struct agent_request *request)
{
    control_more(client,
                 json_pack("{s:b, s:b, s:s}", "ok", 1, "more", 1, "text", WAIT_FOR_QUIET_KEY));
    agent_wait(agent, (struct agent_waiter){.client = client,
                                            .releases_since = agent_now(),
                                            .is_forced = agent_request_vouches_for_key(request)});
}

static json_t *carry_out(struct agent *agent, struct control_client *client,
                         const struct agent_request *request)
{
    json_t *object = agent_is_key_release(agent, request) ? release_key(agent, client, request)
                                                          : agent_order(agent, client, request);
    if (in_bool(object, "ok"))
        agent_tell_witness_wait(agent, request);
    return object;
}

/* Looks at the concerns before a command can remove their symptoms. */
static void note_command(struct agent *agent, const struct agent_request *request)
{
    agent->log.notified_ms = 0;
    agent_notifications_poll(agent);
    planned_take_command(agent,
                         agent_is_key_release(agent, request) && guard_signs_elsewhere(agent));
}

/* Returns whether the command asks for work on the node, which in a halt needs no turn. */
static bool asks_for_work(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT || request->question == ASK_PAUSE ||
           request->question == ASK_ROLLBACK ||
           (agent_hears_commands(agent) && agent_cancels_version(agent, request));
}

void agent_operator(struct agent *agent, struct control_client *client,
                    const struct agent_request *request)
{
    struct agent_request resolved = *request;
    if (!request->dry_run)
        note_command(agent, request);
    if (!request->dry_run && asks_for_work(agent, request))
        agent->turn.asked_ms = zclock_mono();
    if (agent_is_key_release(agent, request) && request->wait &&
        agent_waits_for_quiet_key(agent, agent_request_vouches_for_key(request), agent_now())) {
        await_quiet_key(agent, client, request);
        return;
    }
    guard_look_at_version(agent);
    agent_tell_migration(agent, guard_migrates_without_backup(agent));
    undo_join_queued_rollback(agent, &resolved);
    json_t *object =
        request->question == ASK_ROLLBACK ? undo_resolve_request(agent, &resolved) : NULL;
    if (!object)
        object = request->dry_run ? agent_order(agent, client, &resolved)
                                  : carry_out(agent, client, &resolved);
    if (object)
        answer(agent, client, &resolved, object);
}

void agent_resume_key_releases(struct agent *agent)
{
    for (int i = 0; agent->desk && i < CONTROL_CLIENTS_MAX; i++) {
        const struct agent_waiter waiter = agent->desk->waiters[i];
        if (!waiter.client || waiter.releases_since.ms == 0 ||
            agent_waits_for_quiet_key(agent, waiter.is_forced, waiter.releases_since))
            continue;
        const struct agent_request request = {.question = ASK_UNPAUSE,
                                              .wait = true,
                                              .force = waiter.is_forced,
                                              .expected_ms = EXPECTED_UNSAID,
                                              .goal = GOAL_BACK};
        agent->desk->waiters[i].client = NULL;
        if (agent_is_ready(agent))
            agent_show_head(agent);
        answer(agent, waiter.client, &request, carry_out(agent, waiter.client, &request));
    }
}
