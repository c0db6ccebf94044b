/* Checks the configuration with the rights that the agent's service has (check.h). */
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "node/base/json_value.h"
#include "node/base/rights.h"
#include "node/command/check.h"
#include "node/setup/install.h"
#include "node/setup/tighten.h"
#include "node/setup/unit.h"
#include "proto/base/shown.h"

/* `sudo` works in a shell, and not in a service that may gain no privileges. */
static bool forbids_new_privileges(const struct host *host, const struct settings *settings)
{
    struct unit unit;
    char service[SETTINGS_SERVICE_MAX], name[SETTINGS_SERVICE_MAX + 8];
    bool unnamed;
    const char *file = settings_file(settings, &unnamed);
    (void)settings_service(file ? file : "", service);
    snprintf(name, sizeof name, "%s.service", service);
    if (!unit_read(host, name, &unit))
        return false;
    bool forbids = strcmp(unit_value(&unit, "NoNewPrivileges"), "yes") == 0;
    unit_clear(&unit);
    return forbids;
}

/* The service runs as the user whose folder it is, and that one may be allowed less than root. */
static void become_agents_user(const struct settings *settings, settings_check_tell *tell,
                               void *owner)
{
    RIGHTS_AS(0);
    struct host host;
    struct host_user user;
    char line[FAULT_MAX];
    if (geteuid() != 0 || !host_open(&host, NULL, NULL) ||
        !host_owner(&host, settings_text(settings, SETTING_AGENT_DIR), &user) || user.uid == 0)
        return;
    bool bound = forbids_new_privileges(&host, settings);
    if (!install_become(&host, &user, settings))
        return;
    if (bound)
        (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    text_fit(line, sizeof line, "checked as the user %s, who owns agent.dir", user.name);
    tell(owner, TOPIC_RIGHTS, REMARK_PASSED, line, false);
}

static void advise_tightening(const struct settings *settings, settings_check_tell *tell,
                              void *owner)
{
    const struct host here = {.root_fd = -1};
    bool unnamed;
    const char *file = settings_file(settings, &unnamed);
    json_t *notes = json_array();
    if (file)
        tighten_list_advice(&here, file, settings, notes);
    for (size_t i = 0; i < json_array_size(notes); i++)
        tell(owner, TOPIC_RIGHTS, REMARK_NOTE, in_list(notes, i), true);
    json_decref(notes);
}

void check_become_agent(const struct settings *settings, settings_check_tell *tell, void *owner)
{
    advise_tightening(settings, tell, owner);
    become_agents_user(settings, tell, owner);
}

uint32_t check_config_as_agent(const struct settings *settings, settings_check_tell *tell,
                               void *owner)
{
    check_become_agent(settings, tell, owner);
    return settings_check(settings, tell, owner);
}
