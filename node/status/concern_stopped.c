/* Reports what contradicts "the node is stopped", or soon would (concern_stopped.h). */
#include "node/status/concern_stopped.h"

#include <assert.h>

#include "node/guard/boot_bar.h"
#include "node/runtime/boot_bar_files.h"
#include "node/status/concern.h"

#define AT_ONCE_MS 1

/* Advises how to stop the old unit for good. A barred unit refuses `systemctl stop`, and `setup`
 * lifts that bar first. It needs the agent's service, without which no unit gets that bar. */
static struct advice advise_on_old_unit(const struct agent *agent, const char *unit)
{
    char service[SETTINGS_SERVICE_MAX];
    const char *config = remedy_find_service(agent->settings, service);
    if (config)
        return remedy_advise(remedy_make_setup_command(config, "--start"), " stops it for good");
    return remedy_advise(SHELL_LINE("systemctl", "disable", "--now", unit), " stops it");
}

/* Advises how to stop the process. Its unit is stopped only if that is known to be the node's: a
 * node can also run in the unit of cron or of sshd. */
static struct advice advise_on_stop(const struct agent *agent, const struct holder *holder)
{
    const char *old_unit = stopped_get_old_unit(agent);
    enum runtime_keeper keeper = runtime_driver(agent->settings)->keeper;
    bool is_drivers = runtime_sees_node(agent->runtime);
    char pid[16];
    if (*old_unit)
        return advise_on_old_unit(agent, old_unit);
    if (is_drivers && keeper == KEEPER_UNIT)
        return remedy_advise(
            SHELL_LINE("systemctl", "stop", settings_text(agent->settings, SETTING_SYSTEMD_UNIT)),
            " stops it");
    if (is_drivers && keeper == KEEPER_CONTAINER)
        return remedy_advise(
            SHELL_LINE("docker", "stop", settings_text(agent->settings, SETTING_DOCKER_CONTAINER)),
            " stops it");
    if (holder->pid == 0)
        return remedy_advise(SHELL_LINE("ps", "-ef"), " shows the process to stop");
    snprintf(pid, sizeof pid, "%d", holder->pid);
    return remedy_advise(SHELL_LINE("kill", pid), " stops it, unless something starts it again");
}

struct advice status_explain_running_node(const struct agent *agent)
{
    const char *denial = status_deny_stop(agent);
    assert(denial);
    const struct holder holder = stopped_get_holder(agent);
    const struct advice stop = advise_on_stop(agent, &holder);
    struct advice advice = {.remedy = stop.remedy};
    text_fit(advice.text, sizeof advice.text, "%s: %s%s%s%s. Until then, %sleave its data alone",
             denial, holder.pid ? "it is " : "", holder.text, holder.pid ? "; " : "", stop.text,
             agent_is_follower(agent) ? "" : "let no spare sign, and ");
    return advice;
}

struct advice status_explain_old_unit(const struct agent *agent)
{
    const char *unit = stopped_get_old_unit(agent);
    if (!*unit)
        return (struct advice){.text = ""};
    const struct advice stop = advise_on_old_unit(agent, unit);
    struct advice advice = {.remedy = stop.remedy};
    text_fit(advice.text, sizeof advice.text,
             "the node's old unit %s is active or retrying: it starts the node whenever the agent "
             "stops it; %s",
             unit, stop.text);
    return advice;
}

static void report_running_node(const struct agent *agent, struct concerns *all)
{
    const struct advice advice = status_explain_running_node(agent);
    bool runs = stopped_get_verdict(agent) == STOPPED_RUNS;
    struct concern *concern = concern_add(
        all, MESSAGE_NODE, runs && !agent_is_follower(agent) ? MESSAGE_CRITICAL : MESSAGE_WARNING,
        runs ? CONCERN_RUNS : "started", 0, "%s", advice.text);
    if (concern_set_remedy(agent, concern, advice.remedy) && runs)
        concern->settle_ms = AT_ONCE_MS;
}

/* Reports a node that works on files which are gone. It writes into whatever has replaced them, so
 * that has to be replaced again once the node has exited. The advised pause is forced, since a turn
 * can take longer than such a node lasts. It is still refused if the chain would stop. */
static void report_lost_data(const struct agent *agent, struct concerns *all)
{
    bool is_stopping = agent->turn.started && agent->core.memory.errand == ERRAND_MAINTENANCE;
    struct advice stop = {.text = "wait until `stagger status` shows that it is stopped"};
    if (!runtime_driver(agent->settings)->starts)
        stop =
            remedy_advise(SHELL_LINE("stagger", "pause", "--force", "--reason", "data", "--wait"),
                          " waits until you can stop it");
    else if (!is_stopping)
        stop = remedy_advise(
            SHELL_LINE("stagger", "pause", "--force", "--stop", "--reason", "data", "--wait"),
            " stops it");
    struct concern *concern = concern_add(
        all, MESSAGE_NODE, MESSAGE_CRITICAL, "data", 0,
        "its data were removed or replaced while the node runs, so it can fail at any moment: %s. "
        "Then empty its folder data except for priv_validator_state.json, unpack a snapshot there, "
        "and run `stagger unpause`",
        stop.text);
    if (concern_set_remedy(agent, concern, stop.remedy))
        concern->settle_ms = AT_ONCE_MS;
}

/* `setup` writes only the units of the host's own systemd. */
struct advice status_advise_on_boot_bar(const struct agent *agent)
{
    bool is_unnamed;
    const char *config = settings_file(agent->settings, &is_unnamed);
    struct advice advice = {.text = ""};
    char path[PATH_MAX];
    if (config && !settings_given(agent->settings, SETTING_SYSTEMD_BUS))
        return remedy_advise(remedy_make_setup_command(config, "--yes"),
                             " prevents that, if root runs it");
    text_fit(advice.text, sizeof advice.text,
             "add the line " BOOT_BAR_CONDITION "%s under [Unit] in the node's unit, and reload "
             "its systemd",
             boot_bar_name_file(agent_dir(agent), path));
    return advice;
}

static void check_boot_bar(const struct agent *agent, struct concerns *all)
{
    if (*boot_bar_get_trouble(agent)) {
        concern_add(all, MESSAGE_CARE, MESSAGE_ERROR, "boot", 0, "%s", boot_bar_get_trouble(agent));
    } else if (boot_bar_is_up(agent) && boot_bar_is_unheeded(agent)) {
        const struct advice advice = status_advise_on_boot_bar(agent);
        concern_set_remedy(agent,
                           concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "boot", 0,
                                       "a boot would start the node, which has to stay down: %s",
                                       advice.text),
                           advice.remedy);
    }
}

void concerns_check_stopped(const struct agent *agent, struct concerns *all)
{
    enum stopped_verdict verdict = stopped_get_verdict(agent);
    const struct advice old_unit = status_explain_old_unit(agent);
    /* This ends the alert, so that a further start sends a new one. A repair's outage goes on. */
    concern_mark_known(all, MESSAGE_NODE,
                       verdict == STOPPED_SEEN && agent->turn.started &&
                           agent_is_in_maintenance(agent) && !agent->alarm.work.is_repair &&
                           !concerns_have_outage(agent));
    /* With the driver none, the operator is told to start the node before `unpause`. */
    if (verdict >= STOPPED_HAS_PROCESS && runtime_driver(agent->settings)->starts)
        report_running_node(agent, all);
    else if (stopped_has_lost_data(agent))
        report_lost_data(agent, all);
    if (*old_unit.text)
        concern_set_remedy(
            agent,
            concern_add(all, MESSAGE_CARE, MESSAGE_WARNING, "old-unit", 0, "%s", old_unit.text),
            old_unit.remedy);
    check_boot_bar(agent, all);
    const struct holder tool = stopped_get_holder(agent);
    if (verdict == STOPPED_SEEN && tool.pid != 0)
        concern_add(all, MESSAGE_CARE, MESSAGE_INFO, "databases", 0,
                    "%s is using the node's databases: let it finish before the node starts",
                    tool.text);
}
