/* The runtime's steps, and its word for the journal. */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/group/group.h"
#include "node/runtime/services.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/target.h"
#include "node/upgrade/upgrade.h"
#include "node/guard/guard.h"
#include "node/state/permit.h"

#define LAST_SIGNATURE_MS 1000

#define SILENT_MS 5000 /* in which a node that has ended answers nobody any more */
#define SILENT_LOOK_MS 20
#define BY_HAND_MS 8000 /* from a permit to the node's end, where its operator waits for it */

static void on_wake(void *owner);

/* A disk that takes nothing fails steps as well: their notes, logs and backups. That says nothing of the node or a version, and
 * the step is asked for again when the journal can be written. */
static bool is_for_disk(struct agent *agent, const char *text)
{
    if (!agent->journal)
        return false;
    journal_append_note(agent->journal, agent_now(), NOTE_PLAIN, text);
    return !agent_sync(agent);
}

/* Ends the trial whose rollback was only a start, because of an upgrade. If that upgrade has ended
 * the trial already, the turn's failure is from before the height, and no longer matters. */
static void end_skipped_rollback(struct agent *agent)
{
    if (agent->guard.trial.record.stage == TRIAL_NONE)
        agent_runtime_replaced(agent);
    else
        guard_drop_trial(agent);
}

/* Returns whether the step in progress belongs to a restart without a turn, or makes way for one. */
static bool is_restarting(const struct agent *agent)
{
    return agent->node.restart.stage != RESTART_NONE;
}

static void ended(struct agent *agent, enum coord_step_kind step, bool ok, const char *text)
{
    enum coord_step_kind carried = agent->node.carried_step;
    bool withdrawn = step == STEP_STOP && !is_restarting(agent) && group_end_stop(agent);
    agent->node.step = agent->node.carried_step = STEP_NONE;
    agent->node.percent = -1;
    agent->node.facts.is_switch = false;
    agent->node.facts.backup = RUNTIME_BACKUP_NEW;
    guard_end_step(agent, carried, ok);
    agent->guard.signing.was_stopped |= ok && step == STEP_STOP;
    guard_poll_signing_state(agent, true);
    agent_say(agent, ok ? LEVEL_INFO : LEVEL_UNUSUAL, "%s", text);
    if (restart_take_step_end(agent, ok, text))
        return;
    bool late = !ok && is_for_disk(agent, text);
    if (!ok && !late && !withdrawn)
        text_fit(agent->node.failure, sizeof agent->node.failure, "%s", text);
    if (ok && step == STEP_RESTORE)
        memcpy(agent->node.failure, agent->node.cause, sizeof agent->node.failure);
    bool upgrades = agent->node.holder == HELD_BY_UPGRADE, rests = agent->life.suspended;
    struct fault ignored;
    if (upgrades && !rests && step == STEP_START) /* no turn of later leads back over it */
        (void)!runtime_aim(agent->runtime, "", &ignored);
    if (upgrades)
        upgrade_on_step_ended(agent, step, ok, late, text);
    if (rests)
        return;
    if (upgrades && ok && step == STEP_REINIT)
        agent_runtime_replaced(agent);
    bool runs = ok && (carried == STEP_START || carried == STEP_RESTORE);
    if (runs && agent->turn.started)
        agent_node_restarted(agent);
    if (upgrades || late) {
        agent_runtime_follow(agent);
        return;
    }
    enum coord_event_kind kind = withdrawn ? EVENT_WITHDRAWN : EVENT_RUNTIME;
    agent_event(agent, &(struct coord_event){.kind = kind, .runtime = {step, ok}});
    if (ok && step == STEP_RESTORE && carried == STEP_START)
        end_skipped_rollback(agent);
}

/* Ends the step, but only once the node's group has had the time to see a stop. */
static void end_when_seen(struct agent *agent, bool ok, const char *text)
{
    int64_t down_ms = ok && agent->node.step == STEP_STOP ? group_note_stopped(agent) : 0;
    if (down_ms == 0) {
        ended(agent, agent->node.step, ok, text);
        return;
    }
    if (text != agent->node.text)
        text_fit(agent->node.text, sizeof agent->node.text, "%s", text);
    wake_set(agent->node.wake, down_ms);
}

/* A unit may have left its node behind, and another one may be started beside it. Whoever still answers after a while was not
 * stopped. Without a driver that is its operator's to do. */
static void look_silent(struct agent *agent)
{
    static const char *const spoken[] = {
        "the node was stopped, but one still answers at chain.node: something else runs it (`ps "
        "aux | grep start`); end that, and let runtime.driver start the node",
        "this validator's turn has passed, and the node was not stopped; with runtime.driver = "
        "none do it at once: `stagger pause --reason TEXT --wait && systemctl stop NODE`"};
    const struct feed_own *own = agent_get_own_node(agent);
    int64_t since_ms = zclock_mono() - agent->node.stopped_ms;
    bool speaks = own->answers, none = !runtime_traits(agent->runtime)->starts;
    if (speaks && since_ms < (none ? BY_HAND_MS : SILENT_MS)) {
        feed_look(agent->feed);
        wake_set(agent->node.wake, SILENT_LOOK_MS);
        return;
    }
    speaks = speaks && own->seen_ms > agent->node.stopped_ms + SILENT_MS / 2;
    agent->node.stopped_ms = 0;
    end_when_seen(agent, !speaks, speaks ? spoken[none] : agent->node.text);
}

/* What commands of the operator's do to a node is for them to know. */
static void on_ended(void *owner, enum coord_step_kind step, bool ok, const char *text)
{
    struct agent *agent = owner;
    bool commands = runtime_traits(agent->runtime)->runs_commands;
    /* No permit lapses for a follower, so its operator can take any time to stop it. */
    bool is_by_hand = agent_is_follower(agent) && !runtime_traits(agent->runtime)->starts;
    bool doubted = ok && step == STEP_STOP && agent->node.holder != HELD_BY_UPGRADE && !commands &&
                   !is_by_hand && agent_get_own_node(agent)->answers;
    if (!doubted) {
        end_when_seen(agent, ok, text);
        return;
    }
    text_fit(agent->node.text, sizeof agent->node.text, "%s", text);
    agent->node.stopped_ms = zclock_mono();
    look_silent(agent);
}

static void on_progress(void *owner, int percent, const char *text)
{
    struct agent *agent = owner;
    agent->node.percent = percent;
    text_fit(agent->node.text, sizeof agent->node.text, "%s", text);
    agent_changed(agent);
}

static void on_changed(void *owner, enum runtime_health health, const char *text)
{
    struct agent *agent = owner;
    bool up = health == RUNTIME_UP, expected = agent->node.step != STEP_NONE;
    if (up || !expected)
        text_fit(agent->node.trouble, sizeof agent->node.trouble, "%s", up ? "" : text);
    const char *again = strstr(text, RUNTIME_AGAIN);
    if (!up && !expected && agent->core.memory.trial) /* it may be what the turn fails with */
        text_fit(agent->node.failure, sizeof agent->node.failure, "%.*s",
                 (int)(again ? (size_t)(again - text) : strlen(text)), text);
    agent_say(agent, expected ? LEVEL_DEBUG : (up ? LEVEL_INFO : LEVEL_UNUSUAL), "%s", text);
    if (!expected)
        agent->queries.node_since = HEIGHT_NONE; /* what it has shown was before */
    if (agent->feed && !expected)
        feed_look(agent->feed);
    if (!up && !expected) {
        guard_poll_signing_state(agent, true);
        upgrade_on_step_ended(agent, STEP_NONE, false, false, text);
    }
    agent_changed(agent);
}

/* Before there is a journal no turn is under way that would have to be kept, and an upgrade by height needs nothing. */
static bool on_keep(void *owner, const char *kept)
{
    struct agent *agent = owner;
    snprintf(agent->node.kept, sizeof agent->node.kept, "%s", kept);
    if (!agent->journal)
        return agent->node.holder == HELD_BY_UPGRADE;
    journal_append_note(agent->journal, agent_now(), NOTE_RUNTIME, kept);
    return agent_sync(agent);
}

static int64_t on_stop(void *owner)
{
    struct agent *agent = owner;
    if (is_restarting(agent))
        return 0;
    int64_t again_ms = group_check_stop(agent);
    agent->node.lapsed_ms = 0;
    if (again_ms != 0)
        return again_ms;
    return agent->node.lapsed_ms = permit_recheck_before_stop(agent);
}

static void add_start_facts(void *owner, struct start_facts *facts)
{
    guard_add_start_facts(owner, facts);
    agreed_add_start_facts(owner, facts);
}

static enum start_answer take_start_answer(void *owner, enum start_answer answer, struct fault *why)
{
    answer = guard_apply_start_answer(owner, answer, why);
    agreed_take_start_answer(owner, answer, why);
    return answer;
}

static void on_also(void *owner, const struct runtime_job *job, runtime_run_done *done,
                    void *driver)
{
    const struct agent *agent = owner;
    services_step(agent->node.services, job, done, driver);
}

static void on_note(void *owner, const char *text)
{
    agent_say(owner, LEVEL_UNUSUAL, "%s", text);
}

static void on_service(void *owner, bool well, const char *text)
{
    agent_say(owner, well ? LEVEL_INFO : LEVEL_UNUSUAL, "%s", text);
}

static bool open_services(struct agent *agent, struct fault *fault)
{
    const struct services_config config = {.loop = agent->loop,
                                           .settings = agent->settings,
                                           .facts = &agent->node.facts,
                                           .dir = agent_dir(agent),
                                           .owner = agent,
                                           .say = on_service};
    if (!agent->node.services)
        agent->node.services = services_create(&config, fault);
    return agent->node.services != NULL;
}

bool agent_runtime_start(struct agent *agent, struct fault *fault)
{
    struct runtime_config config = {
        .loop = agent->loop,
        .settings = agent->settings,
        .facts = &agent->node.facts,
        .dir = agent_dir(agent),
        .kept = agent->node.kept,
        .owner = agent,
        .ended = on_ended,
        .progress = on_progress,
        .changed = on_changed,
        .keep = on_keep,
        .also = on_also,

        .note = on_note,
        .add_start_facts = add_start_facts,
        .take_start_answer = take_start_answer,
        .note_start = guard_note_start,
        .stays_ms = on_stop,
    };
    if (!agent->node.wake && !wake_open(&agent->node.wake, agent->loop, on_wake, agent, fault))
        return false;
    agent->runtime = open_services(agent, fault) ? runtime_create(&config, fault) : NULL;
    if (!agent->runtime)
        return false;
    agent_runtime_follow(agent);
    return true;
}

void agent_runtime_follow(struct agent *agent)
{
    enum coord_step_kind waits = agent->node.waits;
    if (agent->guard.answer == START_NOT_IN_MAINTENANCE && agent->node.step != STEP_NONE &&
        agent_is_in_maintenance(agent))
        runtime_hurry(agent->runtime); /* the start that waits is no longer wanted */
    if (!agent->runtime || agent->node.step != STEP_NONE || agent->node.holder == HELD_BY_UPGRADE)
        return;
    if (waits != STEP_NONE) {
        agent->node.waits = STEP_NONE;
        agent_runtime_step(agent, waits);
        return;
    }

    if (agent_node_is_wanted(agent))
        runtime_supervise(agent->runtime);
    else
        runtime_rest(agent->runtime);
}

/* Block H+1 is the last that we sign, and a node shows it as soon as it is stored: our signature may not yet be on its way
 * then, and who stops at once is missed in a block as a member. The block behind tells that it is; where none comes,
 * a second is ten times what gossip of votes takes. */
static bool is_signing(const struct agent *agent)
{
    struct height pause = agent->core.memory.pause;
    return pause.n > 0 && !agent_is_follower(agent) &&
           view_head(agent_view(agent)).n < height_after(pause, 2).n;
}

static void step_now(struct agent *agent)
{
    wake_stop(agent->node.wake);
    agent->node.held = false;
    runtime_step(agent->runtime, agent->node.carried_step);
}

static void on_wake(void *owner)
{
    struct agent *agent = owner;
    if (agent->node.stopped_ms > 0)
        look_silent(agent);
    else if (group_keeps_node_down(agent))
        ended(agent, STEP_STOP, true, agent->node.text);
    else
        step_now(agent);
}

void agent_runtime_block(struct agent *agent)
{
    if (agent->node.held && !is_signing(agent))
        step_now(agent);
}

/* The plan of this version may have been scheduled since the turn was asked for: then it is a plain reboot. */
static void spare_plan(struct agent *agent)
{
    const char *target = runtime_target(agent->runtime);
    char text[FAULT_MAX];
    struct fault fault;
    if (!*target || strcmp(target, runtime_installed(agent->runtime)) == 0 ||
        !target_is_early(agent, target, text, sizeof text))
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s", text);
    if (!runtime_aim_instead(agent->runtime, "", &fault))
        agent_say(agent, LEVEL_BROKEN, "%s", fault.text);
}

void agent_runtime_step(struct agent *agent, enum coord_step_kind step)
{
    bool ours =
        agent->node.holder != HELD_BY_UPGRADE && agent->node.restart.stage != RESTART_STOPPING;
    if (agent->node.step == step && ours)
        return; /* under way: the core was started anew meanwhile, and will hear of its end */
    if (agent->node.step != STEP_NONE || !ours) {
        agent->node.waits = step;
        if (ours && agent->runtime) /* the operator has asked for something else */
            runtime_hurry(agent->runtime);
        return;
    }
    if (step == STEP_REINIT)
        spare_plan(agent);
    agent->node.step = step;
    agent->node.step_ms = zclock_mono();
    agent->node.facts.plain = false;
    agent->node.carried_step = guard_begin_step(agent, step);
    agent->node.facts.attempt = agent->core.memory.attempts + 1;
    agent->node.held = step == STEP_STOP && is_signing(agent);
    if (step == STEP_STOP) {
        agent->node.falls = runtime_falls(agent->runtime);
        group_begin_stop(agent, false);
    }
    if (step == STEP_STOP && agent->core.memory.attempts == 0)
        agent->node.failure[0] = '\0'; /* of a turn before */
    if (step == STEP_RESTORE && agent->core.memory.attempts == 0)
        memcpy(agent->node.cause, agent->node.failure, sizeof agent->node.cause);
    if (agent->node.held)
        wake_set(agent->node.wake, LAST_SIGNATURE_MS);
    else
        runtime_step(agent->runtime, agent->node.carried_step);
}

/* --- for an upgrade --- */

void agent_runtime_replaced(struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    guard_drop_trial(agent);
    if ((m->failed || m->trial) && m->step == STEP_NONE)
        agent_event(agent, &(struct coord_event){.kind = EVENT_RUNTIME,
                                                 .runtime = {.step = STEP_REINIT, .ok = true}});
}

bool agent_runtime_upgrade(struct agent *agent, const struct node_step *step, struct fault *fault)
{
    assert(agent->runtime && agent->node.step == STEP_NONE);
    guard_drop_trial(agent);
    bool whole = !agent->life.suspended; /* else the data are the upgrade's own matter */
    if (whole && step->kind == STEP_REINIT &&
        !(step->backup == RUNTIME_BACKUP_SAME ? runtime_aim_instead
                                              : runtime_aim)(agent->runtime, step->version, fault))
        return false;
    requests_follow_upgrade(&agent->requests, step->kind, step->version);
    agent->node.facts.is_switch = step->plan != NULL;
    snprintf(agent->node.facts.plan, sizeof agent->node.facts.plan, "%s",
             step->plan ? step->plan : "");
    agent->node.facts.backup = step->backup;
    agent->node.step = agent->node.carried_step = step->kind;
    agent->node.facts.health = BACKUP_UNKNOWN;
    if (step->kind == STEP_REINIT)
        guard_forget_failure_cause(agent);
    if (step->kind == STEP_REINIT && agent->node.facts.is_switch)
        guard_note_switch(agent);
    agent->node.facts.plain = step->plain;
    agent->node.facts.at_height = true;
    if (step->kind == STEP_STOP)
        group_begin_stop(agent, !step->obeys_group);
    if (whole)
        runtime_step(agent->runtime, step->kind);
    else
        runtime_upgrade(agent->runtime, step->kind, step->version, step->back);
    return true;
}
