/* Creates the runtime, and passes on what it reports. A stop counts only once it is confirmed. */
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/halt_wal.h"
#include "node/agent/internal.h"
#include "node/agent/recorder.h"
#include "node/agent/stop_gate.h"
#include "node/group/group.h"
#include "node/guard/basis.h"
#include "node/guard/boot_bar.h"
#include "node/home/databases.h"
#include "node/home/holder.h"
#include "node/home/places.h"
#include "node/runtime/services.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/steps.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/vitals/writer.h"

#define SILENT_MS 5000 /* in which a node that has ended answers nobody any more */
#define SILENT_LOOK_MS 20
#define EXPLAIN_LOOK_MS 200
#define BY_HAND_MS 8000 /* from a permit to the node's end, where its operator waits for it */

/* Returns the feed's latest look at the node. For the vitals, a stop that its driver has reported
 * has ended the run, so they cannot show that it was in vain. */
static const struct feed_own *get_latest_look(const struct agent *agent)
{
    static const struct feed_own none = {.answers = false};
    return agent->feed ? feed_own(agent->feed) : &none;
}

/* Ends the step, but only once the node's group has had the time to see a stop. */
static void end_when_seen(struct agent *agent, bool ok, const char *text)
{
    int64_t down_ms = ok && agent->node.step == STEP_STOP ? group_note_stopped(agent) : 0;
    if (down_ms == 0) {
        agent_end_step(agent, ok, text);
        return;
    }
    if (text != agent->node.text)
        text_fit(agent->node.text, sizeof agent->node.text, "%s", text);
    wake_set(agent->node.wake, down_ms);
}

/* Explains that a node still answers after the stop, and names its process if that can be seen. */
static const char *explain_vain_stop(const struct agent *agent, char text[RUNTIME_TEXT_MAX])
{
    if (!runtime_traits(agent->runtime)->starts)
        return "this validator's turn has passed, and the node was not stopped; with "
               "runtime.driver = none do it at once: `stagger pause --reason TEXT --wait && "
               "systemctl stop NODE`";
    const char *home = place_home(agent->settings);
    const struct holder holder = holder_describe(home ? databases_find_holder(home) : 0);
    return text_fit(text, RUNTIME_TEXT_MAX,
                    "the node was stopped, but one still answers at chain.node: something else "
                    "runs it%s%s; end that, and let runtime.driver start the node",
                    holder.pid ? ", as " : " (`ps aux | grep start`)", holder.text);
}

/* A unit may have left its node behind, and another one may be started beside it. Whoever still answers after a while was not
 * stopped. Without a driver that is its operator's to do. */
static void look_silent(struct agent *agent)
{
    char why[RUNTIME_TEXT_MAX];
    const struct feed_own *own = get_latest_look(agent);
    int64_t since_ms = zclock_mono() - agent->node.stopped_ms;
    bool speaks = own->answers, none = !runtime_traits(agent->runtime)->starts;
    if (look_is_pending(&agent->look)) {
        wake_set(agent->node.wake, LOOK_POLL_MS);
        return;
    }
    if (speaks && since_ms < (none ? BY_HAND_MS : SILENT_MS)) {
        feed_look(agent->feed);
        wake_set(agent->node.wake, SILENT_LOOK_MS);
        return;
    }
    speaks = speaks && own->seen_ms > agent->node.stopped_ms + SILENT_MS / 2;
    agent->node.stopped_ms = 0;
    end_when_seen(agent, !speaks, speaks ? explain_vain_stop(agent, why) : agent->node.text);
}

/* Ends a start that has failed, once the node's log has shown whether its remote signer is to blame. */
static void end_failed_start(struct agent *agent)
{
    if (guard_explain_exit(agent))
        agent_end_step(agent, false, agent->node.text);
    else
        wake_set(agent->node.wake, EXPLAIN_LOOK_MS);
}

static void on_wake(void *owner)
{
    struct agent *agent = owner;
    if (agent->node.stopped_ms > 0)
        look_silent(agent);
    else if (agent->node.step == STEP_START)
        end_failed_start(agent);
    else if (group_keeps_node_down(agent))
        agent_end_step(agent, true, agent->node.text);
    else
        agent_begin_held_stop(agent);
}

/* What commands of the operator's do to a node is for them to know. */
static void on_ended(void *owner, enum coord_step_kind step, bool ok, const char *text)
{
    struct agent *agent = owner;
    bool commands = runtime_traits(agent->runtime)->runs_commands;
    /* No permit lapses for a follower, so its operator can take any time to stop it. */
    bool is_by_hand = agent_is_follower(agent) && !runtime_traits(agent->runtime)->starts;
    bool doubted = ok && step == STEP_STOP && !agent_upgrade_has_node(agent) && !commands &&
                   !is_by_hand && get_latest_look(agent)->answers;
    const struct runtime_exit exit = runtime_take_exit(agent->runtime);
    agent->guard.last_words.is_of_step = !ok && (exit.has_words || step == STEP_START);
    if (agent->guard.last_words.is_of_step)
        last_words_note_exit(agent, text, &exit);
    if (!ok && agent->node.step == STEP_START && !guard_explain_exit(agent)) {
        text_fit(agent->node.text, sizeof agent->node.text, "%s", text);
        wake_set(agent->node.wake, EXPLAIN_LOOK_MS);
        return;
    }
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
    struct runtime_exit exit =
        expected ? (struct runtime_exit){.has_words = false} : runtime_take_exit(agent->runtime);
    struct guard_last_words *last = &agent->guard.last_words;
    bool has_fallen = writer_take_report(agent, health);
    agent->node.untold_exits += has_fallen;
    last->is_down &= !up;
    if (up || !expected)
        text_fit(agent->node.trouble, sizeof agent->node.trouble, "%s",
                 up ? "" : runtime_describe_exit(text, &exit, false).text);
    if (!up && (has_fallen || exit.has_words))
        last_words_note_exit(agent, text, &exit);
    if (!up && exit.has_words)
        exit.words = last->words; /* the driver's can be a line that the node has outlived */
    /* It may be what the turn, or the attempt of an upgrade, fails with. */
    bool is_failure = !up && !expected && (agent->core.memory.trial || agent->instance.suspended);
    if (is_failure && last->is_down)
        last_words_blame_exit(agent, text);
    else if (is_failure)
        last_words_set_failure(agent, text, NULL);
    agent_say(agent, expected ? LEVEL_DEBUG : (up ? LEVEL_INFO : LEVEL_UNUSUAL), "%s",
              runtime_describe_exit(text, &exit, true).text);
    if (agent->feed && !expected)
        feed_look(agent->feed);
    if (!up && !expected) {
        guard_poll_signing_state(agent, true);
        recorder_take_exit(agent, runtime_describe_failure(text, &exit.words).text);
        upgrade_note_exit(agent);
    }
    agent_changed(agent);
}

/* Before there is a journal no turn is under way that would have to be kept, and an upgrade by height needs nothing. */
static bool on_keep(void *owner, const char *kept)
{
    struct agent *agent = owner;
    snprintf(agent->node.kept, sizeof agent->node.kept, "%s", kept);
    if (!agent->journal)
        return agent_upgrade_has_node(agent);
    journal_append_note(agent->journal, agent_now(), NOTE_RUNTIME, kept);
    return agent_sync(agent);
}

static int64_t on_stop(void *owner)
{
    return last_look_decide(owner);
}

static void note_start(void *owner)
{
    writer_take_start(owner);
    guard_note_start(owner);
    basis_note_start(owner);
    agreed_note_launch(owner);
    boot_bar_lift(owner);
}

static void add_start_facts(void *owner, struct start_facts *facts)
{
    guard_add_start_facts(owner, facts);
    agreed_add_start_facts(owner, facts);
}

static enum start_answer take_start_answer(void *owner, enum start_answer answer, struct fault *why)
{
    answer = guard_apply_start_answer(owner, answer, why);
    if (start_is_allowed(answer))
        halt_wal_prepare_start(owner);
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
        .note_start = note_start,
        .stays_ms = on_stop,
    };
    agent->node.facts.life = &agent->owner.life;
    if (!agent->node.wake &&
        (!wake_open(&agent->node.wake, agent->loop, on_wake, agent, fault) ||
         !wake_open(&agent->node.decision, agent->loop, agent_decide_now, agent, fault)))
        return false;
    agent->runtime = open_services(agent, fault) ? runtime_create(&config, fault) : NULL;
    if (!agent->runtime)
        return false;
    agent_decide(agent);
    return true;
}
