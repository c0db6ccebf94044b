/* Reports what contradicts "the node is stopped", or soon would (concern_stopped.h). */
#include "node/status/concern_stopped.h"

#include <assert.h>

#include "node/guard/boot_bar.h"
#include "node/runtime/boot_bar_files.h"
#include "node/status/concern.h"
#include "node/status/status.h"

/* Advises how to stop the old unit for good. A barred unit refuses `systemctl stop`, and `setup`
 * lifts that bar first. It needs the agent's service, without which no unit gets that bar. */
static struct advice advise_on_old_unit(const struct agent *agent, const char *unit)
{
    char service[SETTINGS_SERVICE_MAX];
    const char *config = remedy_find_service(agent->settings, service);
    if (config)
        return advice_offer(remedy_make_setup_command(config, "--start"), "stop it for good");
    return advice_offer(SHELL_LINE("systemctl", "disable", "--now", unit), "stop it");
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
        return advice_offer(
            SHELL_LINE("systemctl", "stop", settings_text(agent->settings, SETTING_SYSTEMD_UNIT)),
            "stop it");
    if (is_drivers && keeper == KEEPER_CONTAINER)
        return advice_offer(
            SHELL_LINE("docker", "stop", settings_text(agent->settings, SETTING_DOCKER_CONTAINER)),
            "stop it");
    if (holder->pid == 0)
        return advice_offer(SHELL_LINE("ps", "-ef"), "find the process, and stop it");
    snprintf(pid, sizeof pid, "%d", holder->pid);
    return advice_offer(SHELL_LINE("kill", pid), "stop it, and whatever starts it again");
}

struct problem status_explain_running_node(const struct agent *agent)
{
    enum stopped_verdict verdict = stopped_get_verdict(agent);
    const struct holder holder = stopped_get_holder(agent);
    struct problem problem =
        problem_make(verdict == STOPPED_RUNS ? PROBLEM_NODE_RUNS : PROBLEM_NODE_STARTED);
    assert(status_deny_stop(agent));
    if (verdict == STOPPED_EXITING || !runtime_driver(agent->settings)->starts) {
        problem = problem_make(PROBLEM_NONE);
        problem_explain(&problem, "%s", status_deny_stop(agent));
    }
    if (holder.pid)
        problem_explain(&problem, "it is %s", holder.text);
    problem_advise(&problem, advise_on_stop(agent, &holder));
    problem_advise(&problem, advice_say("until then, %sleave its data alone",
                                        agent_is_follower(agent) ? "" : "let no spare sign, and "));
    return problem;
}

struct problem status_explain_old_unit(const struct agent *agent)
{
    const char *unit = stopped_get_old_unit(agent);
    if (!*unit)
        return problem_make(PROBLEM_NONE);
    struct problem problem = problem_make_about(PROBLEM_OLD_UNIT_ACTIVE, unit);
    problem_explain(&problem, "it starts the node whenever the agent stops it");
    problem_advise(&problem, advise_on_old_unit(agent, unit));
    return problem;
}

static void report_running_node(const struct agent *agent, struct concerns *all)
{
    bool is_urgent = stopped_get_verdict(agent) == STOPPED_RUNS && !agent_is_follower(agent);
    concern_add(agent, all, is_urgent ? MESSAGE_CRITICAL : MESSAGE_WARNING,
                status_explain_running_node(agent));
}

/* Reports a node that works on files which are gone. It writes into whatever has replaced them, so
 * that has to be replaced again once the node has exited. The advised pause is forced, since a turn
 * can take longer than such a node lasts. It is still refused if the chain would stop. */
static void report_lost_data(const struct agent *agent, struct concerns *all)
{
    bool is_stopping = agent->turn.started && agent->core.memory.errand == ERRAND_MAINTENANCE;
    struct problem problem = problem_make(PROBLEM_DATA_REPLACED);
    struct advice stop = advice_say("wait until status shows that it is stopped");
    if (!runtime_driver(agent->settings)->starts)
        stop = advice_offer(SHELL_LINE("stagger", "pause", "--force", "--reason", "data", "--wait"),
                            "wait until you can stop it, and stop it");
    else if (!is_stopping)
        stop = advice_offer(
            SHELL_LINE("stagger", "pause", "--force", "--stop", "--reason", "data", "--wait"),
            "stop it");
    problem_explain(&problem, "it can fail at any moment");
    problem_advise(&problem, stop);
    struct advice load = advise_new_data(agent, "then ");
    if (shell_has_command(&load.command) && !agent_is_in_maintenance(agent))
        shell_add_word(&load.command, "--end-maintenance");
    problem_advise(&problem, load);
    concern_add(agent, all, MESSAGE_CRITICAL, problem);
}

/* `setup` writes only the units of the host's own systemd. */
struct advice status_advise_on_boot_bar(const struct agent *agent)
{
    bool is_unnamed;
    const char *config = settings_file(agent->settings, &is_unnamed);
    char path[PATH_MAX];
    if (config && !settings_given(agent->settings, SETTING_SYSTEMD_BUS))
        return advice_offer(remedy_make_setup_command(config, "--yes"), "prevent that as root");
    return advice_say("add the line " BOOT_BAR_CONDITION "%s under [Unit] in the node's unit, and "
                      "reload its systemd",
                      boot_bar_name_file(agent_dir(agent), path));
}

static void check_boot_bar(const struct agent *agent, struct concerns *all)
{
    if (*boot_bar_get_trouble(agent)) {
        concern_add(agent, all, MESSAGE_ERROR,
                    problem_make_because(PROBLEM_BOOT_BAR_BROKEN, boot_bar_get_trouble(agent)));
    } else if (boot_bar_is_up(agent) && boot_bar_is_unheeded(agent)) {
        struct problem problem = problem_make(PROBLEM_BOOT_BAR_UNHEEDED);
        problem_advise(&problem, status_advise_on_boot_bar(agent));
        concern_add(agent, all, MESSAGE_WARNING, problem);
    }
}

void concerns_check_stopped(const struct agent *agent, struct concerns *all)
{
    enum stopped_verdict verdict = stopped_get_verdict(agent);
    /* This ends the alert, so that a further start sends a new one. A repair's outage goes on. */
    concern_mark_known(all, MESSAGE_NODE,
                       verdict == STOPPED_SEEN && agent->turn.started &&
                           agent_is_in_maintenance(agent) && !agent->alarm.work.is_repair &&
                           !status_has_outage(agent));
    /* With the driver none, the operator is told to start the node before `unpause`. */
    if (verdict >= STOPPED_HAS_PROCESS && runtime_driver(agent->settings)->starts)
        report_running_node(agent, all);
    else if (stopped_has_lost_data(agent))
        report_lost_data(agent, all);
    if (*stopped_get_old_unit(agent))
        concern_add(agent, all, MESSAGE_WARNING, status_explain_old_unit(agent));
    check_boot_bar(agent, all);
    const struct holder tool = stopped_get_holder(agent);
    if (verdict != STOPPED_SEEN || tool.pid == 0)
        return;
    struct problem problem = problem_make(PROBLEM_DATABASES_IN_USE);
    problem_explain(&problem, "it is %s", tool.text);
    problem_advise(&problem, advice_say("let it finish before the node starts"));
    concern_add(agent, all, MESSAGE_INFO, problem);
}
