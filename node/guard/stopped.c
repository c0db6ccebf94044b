/* Collects the signs that a stopped node runs, and watches its old units (stopped.h). */
#include "node/guard/stopped.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/driver/unit_watch.h"
#include "node/guard/key_internal.h"
#include "node/home/data_watch.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/vitals/writer.h"

#define EXIT_MS 10000    /* a command that stops the node can return before it has exited */
#define ALERT_MS 5000    /* from a verdict until its alert is queued */
#define RISING_MS 20000  /* two rises of the signing state within this time are a node's */
#define UNITS_MS 3000    /* between two questions to systemd */
#define SEARCH_MS 600000 /* between two searches of the unit files */

/* What was seen since the node's stop. Times are from zclock_mono(), and 0 for never. */
struct stopped_signs {
    int64_t since_ms;
    bool answers, has_process;
    struct signing_point highest;
    int64_t rose_ms, rose_before_ms;
    enum stopped_verdict verdict;
    int64_t verdict_ms;
    struct holder holder;
};

struct stopped_watch {
    struct stopped_signs signs;
    struct data_watch data;
    struct unit_watch *units;
    json_t *old_units;
    int64_t units_due_ms, search_due_ms;
};

/* --- when the node should be stopped --- */

static bool is_down_for_driver(const struct agent *agent)
{
    if (runtime_traits(agent->runtime)->is_parent)
        return runtime_pid(agent->runtime) == 0;
    return agent->vitals.process.state == VITALS_PROCESS_DOWN;
}

/* Returns whether the host has booted since `pause --until-boot`, which ends that maintenance. */
static bool has_awaited_boot_come(const struct agent *agent)
{
    char boot[BOOT_ID_MAX] = "";
    if (*agent->turn.until_boot)
        boot_id_read(boot);
    return *boot && strcmp(boot, agent->turn.until_boot) != 0;
}

/* Returns whether a maintenance has stopped the node. On a chain with a pause, the operator usually
 * stops and starts it, and only the driver `process` keeps it down in between. */
static bool has_maintenance_stopped_node(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    if (!agent_is_in_maintenance(agent) || agent_find_turn_memory(agent)->step != STEP_NONE ||
        agent->node.step != STEP_NONE || agent->instance.suspended || has_awaited_boot_come(agent))
        return false;
    if (driver->is_parent && is_down_for_driver(agent))
        return true;
    if (agent_is_follower(agent))
        return driver->starts;
    return settings_watches_only(agent->settings) || agent->group || agent->turn.kept.stops_node;
}

static bool is_stop_expected(const struct agent *agent)
{
    return agent->guard.stopped && agent->runtime &&
           (has_maintenance_stopped_node(agent) ||
            (guard_signs_elsewhere(agent) && is_down_for_driver(agent)));
}

/* --- the signs --- */

/* Notes whether this very node answers. While a spare signs, chain.node can lead to that. */
static void follow_answers(struct agent *agent, struct stopped_signs *signs)
{
    const struct vitals_run *run = &agent->vitals.run;
    bool answers = run->answers && strcmp(run->answer.chain_id, agent->self.chain_id) == 0 &&
                   agent_is_own_validator(agent, run->status.address) &&
                   !(guard_signs_elsewhere(agent) && key_is_answer_foreign(agent));
    if (signs->answers && !answers) /* the rises so far were from before its exit */
        signs->rose_ms = signs->rose_before_ms = 0;
    signs->answers = answers;
    writer_ask_status(agent);
}

/* Returns whether the node has answered up to its stop, and no question has ended since. */
static bool might_still_answer(const struct vitals_run *run)
{
    return run->answers || (run->heard_ms != 0 && run->silence == VITALS_SILENCE_NONE);
}

static void follow_signing_state(struct stopped_signs *signs, const char *path, int64_t now_ms)
{
    struct signing_state file;
    if (signing_state_read(path, &file) && signing_is_lower(signs->highest, file.point)) {
        signs->highest = file.point;
        signs->rose_before_ms = signs->rose_ms;
        signs->rose_ms = now_ms > signs->since_ms ? now_ms : 0;
    }
    signing_state_clear(&file);
}

static bool shows_running_node(const struct stopped_signs *signs, int64_t now_ms)
{
    return signs->answers ||
           (signs->rose_before_ms != 0 && now_ms - signs->rose_before_ms < RISING_MS);
}

static int find_process(const struct agent *agent, bool runs)
{
    const char *home = place_home(agent->settings);
    int pid = databases_recall_holder(home);
    if (pid == 0 && runtime_sees_node(agent->runtime))
        pid = runtime_pid(agent->runtime);
    return pid == 0 && runs && home ? holder_find_by_command(home) : pid;
}

static enum stopped_verdict judge_signs(const struct stopped_signs *signs, int64_t now_ms)
{
    bool runs = shows_running_node(signs, now_ms);
    if (!runs && !signs->has_process)
        return STOPPED_SEEN;
    if (signs->verdict == STOPPED_EXITING && now_ms - signs->since_ms < EXIT_MS)
        return STOPPED_EXITING;
    /* A process that has shown itself to be a running node stays one when its answers are late. */
    return runs || signs->verdict == STOPPED_RUNS ? STOPPED_RUNS : STOPPED_HAS_PROCESS;
}

static void look_at_node(struct agent *agent, int64_t now_ms)
{
    struct stopped_watch *watch = agent->guard.stopped;
    struct stopped_signs *signs = &watch->signs;
    if (signs->since_ms == 0)
        *signs = (struct stopped_signs){.since_ms = now_ms, .verdict = STOPPED_EXITING};
    follow_answers(agent, signs);
    if (!agent->vitals.run.answers && might_still_answer(&agent->vitals.run) &&
        now_ms - signs->since_ms < EXIT_MS)
        return;
    if (agent->guard.key.state_path)
        follow_signing_state(signs, agent->guard.key.state_path, now_ms);
    int pid = find_process(agent, shows_running_node(signs, now_ms));
    if (pid == DATABASES_HOLDER_NOT_KNOWN && !shows_running_node(signs, now_ms))
        return; /* neither a stop nor a node is seen */
    signs->holder = holder_describe(pid);
    signs->has_process = signs->holder.is_node || runtime_sees_node(agent->runtime);
    enum stopped_verdict verdict = judge_signs(signs, now_ms);
    if (verdict == signs->verdict)
        return;
    signs->verdict = verdict;
    signs->verdict_ms = now_ms;
    agent->log.urgent += verdict == STOPPED_RUNS;
}

/* --- the old units --- */

static void look_at_old_units(struct agent *agent, int64_t now_ms)
{
    struct stopped_watch *watch = agent->guard.stopped;
    if (!agent->config.list_old_units || now_ms < watch->units_due_ms)
        return;
    watch->units_due_ms = now_ms + UNITS_MS;
    if (now_ms >= watch->search_due_ms) {
        watch->search_due_ms = now_ms + SEARCH_MS;
        json_decref(watch->old_units);
        watch->old_units = agent->config.list_old_units(agent->settings);
    }
    unit_watch_ask(watch->units, watch->old_units);
}

/* --- for the agent --- */

void stopped_poll(struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (home && agent->runtime)
        data_watch_poll(&agent->guard.stopped->data, home, runtime_pid(agent->runtime),
                        agent->vitals.run.answers);
    look_at_old_units(agent, zclock_mono());
    if (is_stop_expected(agent))
        look_at_node(agent, zclock_mono());
    else
        agent->guard.stopped->signs = (struct stopped_signs){.since_ms = 0};
}

enum stopped_verdict stopped_get_verdict(const struct agent *agent)
{
    if (!is_stop_expected(agent))
        return STOPPED_NOT_EXPECTED;
    if (agent->guard.stopped->signs.since_ms == 0) /* the stop has ended since the latest poll */
        return might_still_answer(&agent->vitals.run) ? STOPPED_EXITING : STOPPED_SEEN;
    return agent->guard.stopped->signs.verdict;
}

struct holder stopped_get_holder(const struct agent *agent)
{
    return is_stop_expected(agent) ? agent->guard.stopped->signs.holder : holder_describe(0);
}

const char *stopped_get_old_unit(const struct agent *agent)
{
    return agent->guard.stopped ? unit_watch_get_active(agent->guard.stopped->units) : "";
}

bool stopped_has_lost_data(const struct agent *agent)
{
    return agent->guard.stopped && agent->guard.stopped->data.have_vanished;
}

bool stopped_keeps_maintenance(const struct agent *agent)
{
    if (!is_stop_expected(agent) || !agent_is_in_maintenance(agent) ||
        !runtime_traits(agent->runtime)->starts)
        return false;
    const struct stopped_signs *signs = &agent->guard.stopped->signs;
    bool can_driver_tell = !runtime_traits(agent->runtime)->runs_commands ||
                           settings_given(agent->settings, SETTING_COMMAND_HEALTH);
    return (can_driver_tell && is_down_for_driver(agent)) || signs->verdict != STOPPED_RUNS ||
           zclock_mono() - signs->verdict_ms < ALERT_MS;
}

void stopped_open(struct agent *agent)
{
    struct stopped_watch *watch = calloc(1, sizeof *watch);
    assert(watch);
    watch->units =
        unit_watch_create(agent->loop, settings_text(agent->settings, SETTING_SYSTEMD_BUS));
    agent->guard.stopped = watch;
}

void stopped_close(struct agent *agent)
{
    struct stopped_watch *watch = agent->guard.stopped;
    if (!watch)
        return;
    unit_watch_destroy(&watch->units);
    json_decref(watch->old_units);
    free(watch);
    agent->guard.stopped = NULL;
}
