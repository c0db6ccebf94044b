/* Carries out what the owner of the node decides (coord/owner.h). No other file stops, starts,
 * installs or restores the node: tests/lint/architecture.py checks that. */
#include <assert.h>
#include <string.h>

#include "node/agent/halt_wal.h"
#include "node/agent/internal.h"
#include "node/agent/recorder.h"
#include "node/agent/restart.h"
#include "node/agent/stop_gate.h"
#include "node/group/group.h"
#include "node/guard/boot_bar.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/notify/open_alerts.h"
#include "node/notify/queue.h"
#include "node/runtime/start_obstacle.h"
#include "node/status/planned.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/steps.h"
#include "node/upgrade/target.h"
#include "node/vitals/writer.h"

#define LAST_SIGNATURE_MS 1000
#define KILL_AGAIN_MS 5000 /* if a kill has had no effect */

/* Tells the driver whether it has to stop a node that it could not start again. */
static void pass_gate_to_driver(struct agent *agent)
{
    runtime_waive_start_obstacle(
        agent->runtime, !stop_heeds(last_look_classify_step(agent), STOP_NO_START_COMMAND));
}

static void run_step(struct agent *agent, enum coord_step_kind step)
{
    pass_gate_to_driver(agent);
    runtime_step(agent->runtime, step);
}

/* --- a turn's step --- */

/* Returns whether the validator's last signature might not have left the node yet. A node shows
 * block H + 1 as soon as it has stored it, and only the next block proves that its vote has
 * arrived. If none comes, a second is ten times what the gossip of votes takes. */
static bool is_last_signature_due(const struct agent *agent)
{
    struct height pause = agent->core.memory.pause;
    return pause.n > 0 && !agent_is_follower(agent) &&
           view_head(agent_view(agent)).n < height_after(pause, 2).n;
}

void agent_begin_held_stop(struct agent *agent)
{
    wake_stop(agent->node.wake);
    agent->node.held = false;
    run_step(agent, agent->node.step);
}

void agent_runtime_block(struct agent *agent)
{
    if (agent->node.held && !is_last_signature_due(agent))
        agent_begin_held_stop(agent);
}

/* Makes the turn a plain restart if a plan has reserved its version since it was requested. */
static void leave_version_to_plan(struct agent *agent)
{
    const char *target = runtime_target(agent->runtime);
    char text[FAULT_MAX];
    struct fault fault;
    if (!*target || strcmp(target, runtime_installed(agent->runtime)) == 0 ||
        !target_is_early(agent, target, requests_is_forced(&agent->owner.requests, target), text,
                         sizeof text))
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s", text);
    if (!runtime_aim(agent->runtime, "", &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

/* Records what the step means for the version, and begins it. */
static void begin_turn_step(struct agent *agent, enum coord_step_kind step)
{
    struct agent_node *node = &agent->node;
    const struct owner_change doing = agent->owner.doing;
    uint32_t attempts = agent->core.memory.attempts;
    const struct life_sight sight = guard_gather_life_sight(agent);
    guard_take_event(agent, &sight, doing.event);
    if (step == STEP_REINIT || step == STEP_RESTORE)
        guard_forget_failure_cause(agent);
    node->facts.at_height = guard_has_reached_upgrade(agent);
    node->facts.health = agent->guard.trial.record.health;
    node->facts.plain = false;
    node->facts.keeps_wal = halt_wal_might_be_needed(agent);
    node->facts.attempt = attempts + 1;
    node->held = step == STEP_STOP && is_last_signature_due(agent);
    if (step == STEP_STOP) {
        node->untold_exits = 0;
        group_begin_stop(agent, false);
    }
    if (step == STEP_STOP && attempts == 0)
        node->failure[0] = '\0'; /* of an earlier turn */
    if (doing.goal == WANT_RESTORE && attempts == 0) {
        memcpy(node->cause, node->failure, sizeof node->cause);
        agent->guard.last_words.of_cause = agent->guard.last_words.of_failure;
    }
    if (node->held)
        wake_set(node->wake, LAST_SIGNATURE_MS);
    else
        run_step(agent, step);
}

/* --- a step that changes no version --- */

static void begin_restart_step(struct agent *agent, enum coord_step_kind step)
{
    agent->node.facts.is_restart = true;
    if (agent->owner.doing.cause == CAUSE_SETTING) {
        agent->node.restart.is_for_setting = true;
        planned_follow_turn(agent); /* while the node still works */
        group_begin_stop(agent, false);
    }
    run_step(agent, step);
}

/* --- an upgrade's step --- */

static bool begin_upgrade_step(struct agent *agent, enum coord_step_kind kind, struct fault *fault)
{
    struct runtime_facts *facts = &agent->node.facts;
    struct node_step step = {.kind = kind};
    bool is_at_height = agent->owner.doing.cause == CAUSE_HEIGHT;
    if (!upgrade_prepare_step(agent, &step, fault) ||
        (is_at_height && kind == STEP_REINIT && !runtime_aim(agent->runtime, step.version, fault)))
        return false;
    if (!is_at_height && kind == STEP_STOP) { /* the turns are suspended for an attempt */
        agent_event(agent, &(struct coord_event){.kind = EVENT_UPGRADED});
        agent->callbacks.rest(agent);
    }
    if (!guard_note_upgrade(agent, agent->owner.doing.event, &step.upgrade,
                            is_at_height ? fault : NULL))
        return false;
    requests_follow_upgrade(&agent->owner.requests, kind, step.version);
    if (kind == STEP_REINIT) { /* this ends the turn's trial, and its failure */
        agent_event(agent, &(struct coord_event){.kind = EVENT_UPGRADED});
        guard_forget_failure_cause(agent);
    }
    if (kind == STEP_STOP)
        group_begin_stop(agent, true);
    facts->is_switch = is_at_height;
    facts->health = BACKUP_UNKNOWN;
    facts->at_height = true;
    pass_gate_to_driver(agent);
    if (is_at_height)
        runtime_step(agent->runtime, kind);
    else
        runtime_upgrade(agent->runtime, kind, step.version, step.back);
    return true;
}

/* --- the actions --- */

/* NOLINTNEXTLINE(misc-no-recursion): a step that cannot begin ends its change, so that goes no deeper. */
static void begin_step(struct agent *agent)
{
    const struct owner_change doing = agent->owner.doing;
    enum coord_step_kind step = owner_get_driver_step(doing.step);
    struct fault fault;
    agent->node.step = step;
    agent->node.text[0] = '\0'; /* it was the progress of the step before */
    agent->node.step_ms = zclock_mono();
    agent->node.is_stop_withdrawn = false;
    agent->node.facts.must_not_sign = guard_signs_elsewhere(agent);
    if ((step == STEP_START || step == STEP_RESTORE) && agent->owner.owes_start &&
        !owner_repeats_start(&agent->owner))
        restart_note_start(agent);
    recorder_begin_step(agent);
    if (step == STEP_NONE)
        upgrade_begin_work(agent);
    else if ((step == STEP_STOP || step == STEP_RESTORE) && !last_look_check_step(agent, &fault))
        agent_end_step(agent, false, fault.text);
    else if (doing.cause == CAUSE_TURN)
        begin_turn_step(agent, step);
    else if (doing.cause == CAUSE_RESTART || doing.cause == CAUSE_SETTING)
        begin_restart_step(agent, step);
    else if (!begin_upgrade_step(agent, step, &fault))
        agent_end_step(agent, false, fault.text);
}

static void interrupt_step(struct agent *agent)
{
    upgrade_interrupt_work(agent);
    runtime_hurry(agent->runtime);
}

static void kill_second_signer(struct agent *agent)
{
    agent->node.killed_ms = zclock_mono();
    agent->node.restart.failure[0] = '\0';
    runtime_kill(agent->runtime);
    agent_say(agent, LEVEL_UNUSUAL,
              "the node is stopped at once, so that its key does not sign twice");
    if (agent->node.held)
        agent_begin_held_stop(agent);
}

/* Returns whether systemd or Docker is about to restart a node whose key signs elsewhere. Such a
 * start would not pass the gate. */
static bool will_supervisor_start_second_signer(const struct agent *agent)
{
    return guard_signs_elsewhere(agent) && !runtime_traits(agent->runtime)->is_parent &&
           agent->node.step == STEP_NONE && runtime_health(agent->runtime) == RUNTIME_STARTING;
}

/* Returns whether the node has to be killed now. One that was seen down since its last kill has
 * been started again. */
static bool is_kill_due(struct agent *agent)
{
    int64_t *killed_ms = &agent->node.killed_ms;
    if (!guard_does_second_signer_run(agent) && !will_supervisor_start_second_signer(agent)) {
        *killed_ms = 0;
        return false;
    }
    struct stop_facts facts = stop_gate_weigh_validator(agent);
    facts.has[STOP_MIGRATES] = guard_is_node_migrating(agent);
    return runtime_traits(agent->runtime)->starts &&
           stop_decide((struct stop_wish){.cause = STOP_FOR_KEY}, &facts).answer == STOP_GO &&
           (*killed_ms == 0 || zclock_mono() - *killed_ms >= KILL_AGAIN_MS);
}

/* Returns whether `cancel` would remove the queued restart, and touch nothing else. */
static bool can_cancel_queued_turn(const struct coord_memory *m)
{
    if (m->errand == ERRAND_REBOOT)
        return m->state != COORD_OFFLINE;
    return m->later_ms > 0 && m->state != COORD_PAUSING && m->state != COORD_PAUSED;
}

void agent_say_outdated(struct agent *agent, const struct request *request)
{
    const bool loads = request->kind == REQUEST_LOAD;
    const char *unnamed = loads ? "the snapshot" : "the previous version";
    struct problem problem = problem_make_about(PROBLEM_REQUEST_OUTDATED,
                                                *request->version ? request->version : unnamed);
    problem_advise(
        &problem, loads
                      ? advice_mention(SHELL_LINE("stagger", "reboot", "--snapshot", "URL"),
                                       "load one from after the upgrade")
                      : advice_mention(SHELL_LINE("stagger", "reboot", "--to",
                                                  *request->version ? request->version : "VERSION"),
                                       "if it fits the upgraded chain, request it again"));
    agent_say(agent, LEVEL_UNUSUAL, "%s", problem_describe(problem).text);
    if (agent->messages && request->owner == REQUEST_OF_OPERATOR)
        message_queue_report_event(agent->messages, agent->open_alerts->origin.moniker,
                                   agent->open_alerts->origin.chain_id, &problem);
}

/* Ends the queued installs of an earlier era. Their turn is cancelled, or else only restarts the
 * node. */
static bool end_outdated_requests(struct agent *agent)
{
    struct coord_event cancel = {.kind = EVENT_OPERATOR};
    const struct request *late = requests_find_outdated(&agent->owner.requests);
    if (!runtime_aim(agent->runtime, "", NULL))
        return false;
    agent_say_outdated(agent, late);
    agent->owner.life.wants_return = false;
    cancel.operator.command = COMMAND_CANCEL;
    if (requests_end_outdated(&agent->owner.requests) &&
        can_cancel_queued_turn(&agent->core.memory))
        agent_event(agent, &cancel);
    return true;
}

/* Adds the versions for a turn that asks for a step. If its installation can begin, this first
 * brings the request's target and way back up to date. */
static void add_versions(struct agent *agent, struct owner_sight *sight)
{
    if (sight->turn_step == STEP_REINIT && agent->owner.doing.cause == CAUSE_NONE &&
        agent->owner.life.stage != LIFE_FINAL) {
        leave_version_to_plan(agent);
        guard_recall_way_back(agent);
    }
    sight->versions = guard_gather_life_sight(agent);
}

static struct owner_sight gather_sight(struct agent *agent)
{
    const struct coord_memory *turn =
        agent->instance.suspended ? NULL : agent_find_turn_memory(agent);
    struct owner_sight sight = {.is_starting = runtime_is_starting(agent->runtime),
                                .waits_at_gate = runtime_waits_at_gate(agent->runtime),
                                .is_turn_running = agent->turn.started,
                                .is_in_maintenance = agent_is_in_maintenance(agent),
                                .is_turn_away = !agent_node_is_wanted(agent),
                                .is_installing =
                                    turn && turn->step == STEP_REINIT && turn->attempts > 0,
                                .turn_step = turn ? turn->step : STEP_NONE,
                                .signs_elsewhere = guard_signs_elsewhere(agent),
                                .is_second_signer = is_kill_due(agent)};
    upgrade_add_sight(agent, &sight);
    restart_add_sight(agent, &sight);
    sight.runs = (sight.is_in_maintenance || sight.is_stuck) && guard_is_node_seen_running(agent);
    if (agent->owner.wanted[CAUSE_TURN] != WANT_NOTHING)
        add_versions(agent, &sight);
    return sight;
}

/* Asks the owner, and carries out the actions that come before its other rules. Requests that
 * cannot be ended, as on a full disk, wait for the next decision, and keep no later rule from
 * applying. */
static struct owner_action find_next_action(struct agent *agent)
{
    bool can_end_requests = true;
    for (;;) {
        struct owner_sight sight = gather_sight(agent);
        sight.is_turn_running &= can_end_requests;
        const struct owner_action action = owner_decide(&agent->owner, &sight);
        if (action.verb == OWNER_KILL)
            kill_second_signer(agent);
        else if (action.verb == OWNER_END_REQUESTS)
            can_end_requests = end_outdated_requests(agent);
        else
            return action;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): see begin_step(). */
void agent_decide_now(void *owner)
{
    struct agent *agent = owner;
    if (!agent->runtime)
        return;
    const struct owner_action action = find_next_action(agent);
    agent_save_record(agent);
    if (action.verb == OWNER_BEGIN || action.verb == OWNER_INTERRUPT)
        agent_say(agent, action.reason == BECAUSE_NODE_IS_STUCK ? LEVEL_INFO : LEVEL_DEBUG,
                  "%s the step \"%s\", because %s",
                  action.verb == OWNER_BEGIN ? "beginning" : "interrupting",
                  owner_name_step(agent->owner.doing.step), owner_explain(action.reason));
    if (action.verb == OWNER_BEGIN)
        begin_step(agent);
    else if (action.verb == OWNER_INTERRUPT)
        interrupt_step(agent);
    else if (action.verb == OWNER_KEEP_UP)
        runtime_supervise(agent->runtime);
    else if (action.verb == OWNER_LEAVE_ALONE)
        runtime_rest(agent->runtime);
    writer_follow_driver(agent);
    (void)boot_bar_update(agent);
}

void agent_decide(struct agent *agent)
{
    /* An attempt's first step stops the feed of blocks, which the caller might be using. */
    if (agent->owner.wanted[CAUSE_LADDER] != WANT_NOTHING && agent->runtime)
        wake_set(agent->node.decision, 0);
    else
        agent_decide_now(agent);
}

void agent_ask_owner(struct agent *agent, enum owner_cause cause, enum owner_goal goal)
{
    owner_ask(&agent->owner, cause, goal);
    agent_decide(agent);
}

/* --- the end of a step --- */

/* Returns whether the journal cannot be written. Such a disk fails steps too, which says nothing
 * about the node or its version. They are asked for again when it has room. */
static bool is_disk_at_fault(struct agent *agent, const char *text)
{
    if (!agent->journal)
        return false;
    journal_append_note(agent->journal, agent_now(), NOTE_PLAIN, text);
    return !agent_sync(agent);
}

/* Tells the guard, the log and the status what the driver's step has done. */
static void note_driver_step(struct agent *agent, bool ok, const char *text)
{
    struct agent_node *node = &agent->node;
    enum coord_step_kind step = node->step;
    node->step = STEP_NONE;
    node->percent = -1;
    node->lapsed_ms = 0;
    node->facts.is_switch = node->facts.is_restart = false;
    writer_take_step(agent, step, ok, node->step_ms);
    guard_end_step(agent, step, ok);
    agent->guard.signing.was_stopped |= ok && step == STEP_STOP;
    guard_poll_signing_state(agent, true);
    if (ok && step == STEP_STOP)
        agreed_note_stop(agent);
    bool is_as_wanted = ok || agent->owner.doing.is_interrupted;
    agent_say(agent, is_as_wanted ? LEVEL_INFO : LEVEL_UNUSUAL, "%s", text);
    if (ok && agent->owner.doing.goal == WANT_RESTORE)
        last_words_set_failure(agent, node->cause, &agent->guard.last_words.of_cause);
    if (ok && (step == STEP_START || step == STEP_RESTORE) && agent->turn.started)
        agent_node_restarted(agent);
}

/* Tells the turn how the step that it has asked for has ended. If a rollback was only a start,
 * because of an upgrade, the trial ends. Once that upgrade has ended it, the turn's failure no
 * longer matters either. */
static void tell_turn(struct agent *agent, const struct owner_change *done, bool ok,
                      bool is_withdrawn)
{
    struct coord_event event = {.kind = is_withdrawn ? EVENT_WITHDRAWN : EVENT_RUNTIME,
                                .runtime = {owner_get_asked_step(done->goal), ok}};
    bool was_barred = ok && done->goal == WANT_RESTORE && done->step == OWNER_START;
    if (!ok && done->goal == WANT_START && done->step == OWNER_START &&
        agent->guard.cause.signer.has_caused_exit) {
        event.runtime.step = STEP_NONE; /* the start is repeated, and not counted */
        event.runtime.ok = true;
    }
    agent_event(agent, &event);
    if (was_barred && !life_is_changing(&agent->owner.life))
        agent_event(agent, &(struct coord_event){.kind = EVENT_UPGRADED});
    else if (was_barred)
        guard_take_event(agent, &(struct life_sight){.installed = ""}, LIFE_OVERTAKEN);
}

/* NOLINTNEXTLINE(misc-no-recursion): see begin_step(). */
void agent_end_step(struct agent *agent, bool ok, const char *text)
{
    const struct owner_change done = agent->owner.doing;
    enum coord_step_kind step = agent->node.step;
    bool is_withdrawn = step == STEP_STOP && done.cause != CAUSE_RESTART && group_end_stop(agent);
    is_withdrawn |= step == STEP_STOP && !ok && last_look_gives_turn_back(agent);
    bool is_upgrade = owner_is_upgrade(&done);
    bool was_restarting = agent->owner.owes_start;
    uint32_t failed_starts = agent->owner.failed_starts;
    struct guard_last_words *last = &agent->guard.last_words;
    bool has_exited = !ok && last->is_of_step;
    const struct runtime_text told = runtime_describe_failure(
        text, has_exited ? &last->words : &(struct node_words){.rank = WORDS_NONE});
    last->is_of_step = false;
    recorder_end_step(agent, ok, told.text);
    if (step != STEP_NONE)
        note_driver_step(agent, ok, told.text);
    bool is_late = !ok && step != STEP_NONE && is_disk_at_fault(agent, told.text);
    if (done.cause == CAUSE_HEIGHT && step == STEP_START) /* no later turn leads back over it */
        (void)!runtime_aim(agent->runtime, "", NULL);
    if (is_upgrade && ok)
        ok = upgrade_note_step(agent);
    bool is_over = owner_end_step(&agent->owner, ok);
    bool has_failed = !ok && is_over && !is_late && !is_withdrawn;
    if (has_failed && has_exited)
        last_words_blame_exit(agent, text);
    else if (has_failed)
        last_words_set_failure(agent, text, NULL);
    if (was_restarting)
        restart_note_step_end(agent, ok || !is_over || is_withdrawn, failed_starts, told.text);
    if (is_over && is_upgrade)
        upgrade_end_change(agent, &done, ok, is_late, text);
    if (is_over && done.cause == CAUSE_TURN && !is_late)
        tell_turn(agent, &done, ok, is_withdrawn);
    agent_decide_now(agent);
    agent_changed(agent);
}
