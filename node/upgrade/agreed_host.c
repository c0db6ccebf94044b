/* Finds what on this host keeps the agent from arming the node for an agreed height. */
#include "node/base/node_options.h"
#include "node/guard/boot_bar.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/versions.h"

#define ONE_MORE                                                                                   \
    "a node of Cosmos SDK 0.47 executes one more block each time it is started at its halt height"

bool agreed_fears_restarts(const struct agreed_record *record, const struct keeper_facts *keeper)
{
    bool is_vouched_for = record->stays_down && !*keeper->policy;
    return record->sdk != SDK_STAYS && keeper->restarts && !is_vouched_for;
}

bool agreed_is_unit_unattended(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct keeper_facts *keeper = keeper_get_facts(boot_bar_get_keeper(agent));
    return runtime_driver(agent->settings)->keeper == KEEPER_UNIT && keeper->is_known &&
           !keeper->restarts && agreed->record.sdk != SDK_STAYS;
}

bool agreed_is_halt_unlogged(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home && agent->upgrade->agreed->record.sdk != SDK_STAYS &&
           halt_settings_hide_log_line(home);
}

/* Says who would restart the node after its halt, and how to prevent that. */
static bool refuse_restarts(const struct agent *agent, const struct agreed_record *record,
                            struct fault *fault, struct advice *step)
{
    const struct keeper_facts *keeper = keeper_get_facts(boot_bar_get_keeper(agent));
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    const char *doubt = record->sdk == SDK_EXITS ? "" : " (this one does not tell its SDK)";
    if (*keeper->trouble.text)
        return fault_set(fault, "%s%s, and its restarts cannot be switched off: %.200s", ONE_MORE,
                         doubt, keeper->trouble.text);
    if (driver->keeper == KEEPER_UNIT && *keeper->policy) {
        *step = advice_mention(SHELL_LINE("sudo", "systemctl", "edit",
                                          settings_text(agent->settings, SETTING_SYSTEMD_UNIT)),
                               "set Restart=on-abnormal under [Service] until the upgrade is over; "
                               "the agent restarts it in that time");
        return fault_set(fault, "%s%s, and its unit has Restart=%s", ONE_MORE, doubt,
                         keeper->policy);
    }
    return fault_set(fault,
                     "%s%s, and the agent cannot see what restarts it: switch that off until the "
                     "upgrade is over, and pass --stays-down",
                     ONE_MORE, doubt);
}

static bool check_host(const struct agent *agent, const struct agreed_record *record,
                       struct fault *fault, struct advice *step)
{
    const struct keeper_facts *keeper = keeper_get_facts(boot_bar_get_keeper(agent));
    const char *home = place_home(agent->settings);
    char value[NODE_CONFIG_VALUE_MAX];
    struct fault why;
    uint64_t found;
    if (!versions_are_switched(agent->settings, &why))
        return fault_set(fault, "this agent does not install a version at a height: %.300s",
                         why.text);
    if (!halt_settings_read_file(home, &found, &why))
        return fault_set(fault, "the agent cannot set the node's halt-height: %.300s", why.text);
    if (keeper->sets_halt_height || node_options_find_override(home, "halt-height", value))
        return fault_set(fault,
                         "the node's flag --halt-height or its variable ending in _HALT_HEIGHT "
                         "overrules app.toml, and the agent can neither set nor remove it: take it "
                         "out of what starts the node, and restart that");
    if (halt_settings_read_time(agent->settings) > 0)
        return fault_set(
            fault,
            "the node has a halt-time, and a halt at that time could be taken for the agreed "
            "height: set halt-time = 0 in app.toml, or remove its flag or variable");
    if (record->stage == AGREED_HALTED) /* the sooner it is switched, the less a restart can do */
        return true;
    if (!keeper->is_known || keeper->can_change || !agreed_fears_restarts(record, keeper))
        return true;
    if (record->sdk == SDK_NOT_ASKED)
        return agent->upgrade->agreed->watch.heard_ms == 0 ||
               fault_set(fault, "the node does not answer, so it is not known what it does at its "
                                "halt height: start it");
    return refuse_restarts(agent, record, fault, step);
}

struct agent_reason agreed_find_host_trouble(const struct agent *agent,
                                             const struct agreed_record *record)
{
    struct fault fault;
    struct advice step = ADVICE_NONE;
    if (check_host(agent, record, &fault, &step))
        return (struct agent_reason){.code = NULL};
    const struct agent_reason why = reason_format(AGREED_TROUBLE, true, "%s", fault.text);
    return advice_exists(&step) ? reason_advise(why, step) : why;
}
