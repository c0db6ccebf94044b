/* Gets the settings of the running agent for `stagger check`, and compares them with its file
 * (check_finding.h). */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/agent/check_answer.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/shell.h"
#include "node/command/check_finding.h"
#include "node/control/control.h"
#include "node/settings/snapshot.h"
#include "proto/base/shown.h"

#define NAMED_MAX 3 /* settings in a line */

void running_ask_agent(struct running_agent *running, const struct settings *settings)
{
    char path[CONTROL_PATH_MAX];
    struct fault unused;
    struct ucred listener;
    socklen_t size = sizeof listener;
    if (!control_path(settings, path, &unused))
        return;
    int OPENED agent =
        control_ask_agent(settings, path, json_pack("{s:s}", "command", "check"), &unused);
    if (agent < 0 || getsockopt(agent, SOL_SOCKET, SO_PEERCRED, &listener, &size) != 0 ||
        control_read(agent, CONTROL_ANSWER_MS, &running->answer, &unused) != CONTROL_HEARD)
        return;
    if (!in_bool(running->answer, "ok")) {
        running_clear(running);
        return;
    }
    json_t *snapshot = json_object_get(running->answer, "settings");
    settings_complete_snapshot(snapshot, settings);
    running->user = listener.uid;
    running->pid = listener.pid;
    running->settings = settings_create();
    if (!snapshot ||
        !settings_apply_snapshot(running->settings, snapshot, SETTING_FROM_DEFAULT, &unused))
        settings_destroy(&running->settings);
}

bool running_withholds_setting(const struct running_agent *running, const char *section,
                               const char *key)
{
    return running->settings && settings_snapshot_has_stand_in(
                                    json_object_get(running->answer, "settings"), section, key);
}

void running_clear(struct running_agent *running)
{
    json_decref(running->answer);
    running->answer = NULL;
    settings_destroy(&running->settings);
}

static void adopt_environment(const json_t *environment)
{
    for (const char *const *name = check_variables; environment && *name; name++) {
        const char *value = in_text(environment, *name);
        (void)(*value ? setenv(*name, value, 1) : unsetenv(*name));
    }
}

bool running_adopt_settings(struct running_agent *running)
{
    if (running->user != 0 && running->user != getuid())
        settings_destroy(&running->settings);
    if (running->settings) {
        adopt_environment(json_object_get(running->answer, "environment"));
        RIGHTS_AS(0);
        (void)!chdir(in_text(running->answer, "folder")); /* it matters only for relative paths */
    }
    return running->settings != NULL;
}

const char *running_advise_restart(const struct running_agent *running, char text[FAULT_MAX])
{
    char word[SHELL_TEXT_MAX];
    const char *unit = in_text(running->answer, "unit");
    if (*unit)
        return text_fit(text, FAULT_MAX, "restart the agent with `systemctl restart %s`",
                        shell_quote_word(unit, word));
    return text_fit(text, FAULT_MAX, "restart the agent, then `stagger check`");
}

static const char *advise_reload(const struct running_agent *running, char text[FAULT_MAX])
{
    char word[SHELL_TEXT_MAX];
    const char *unit = in_text(running->answer, "unit");
    if (*unit)
        return text_fit(text, FAULT_MAX, "reload it with `systemctl reload %s`",
                        shell_quote_word(unit, word));
    if (running->pid <= 0) /* it is in a different container */
        return running_advise_restart(running, text);
    return text_fit(text, FAULT_MAX, "reload it with `kill -HUP %ld`", (long)running->pid);
}

/* Returns whether the file has a different value than the agent. A flag or variable of this command
 * hides the file's. */
static bool has_file_changed(const struct settings *in_force, const struct settings *next,
                             enum setting setting)
{
    if (settings_is_default(in_force, setting) && settings_is_default(next, setting))
        return false;
    if (settings_given(next, setting) && settings_source(next, setting) > SETTING_FROM_FILE)
        return false;
    return !settings_same(in_force, next, setting);
}

bool running_compare_settings(struct finding *finding, const struct running_agent *running,
                              struct settings *next)
{
    char names[FAULT_MAX] = "", text[SHELL_TEXT_MAX];
    const char *agents_file = in_text(running->answer, "file");
    struct fault fault;
    uint32_t count = 0;
    bool is_unnamed, are_live = true;
    if (*agents_file && !settings_file(next, &is_unnamed)) {
        finding_add_with_command(
            finding, RESULT_UNKNOWN,
            "not checked whether the agent's file has changed: `stagger check --config %s`",
            shell_quote_word(agents_file, text));
        return false;
    }
    if (!settings_apply_snapshot(next, json_object_get(running->answer, "settings"),
                                 SETTING_FROM_ENVIRONMENT, &fault)) {
        finding_add(finding, RESULT_UNKNOWN, "not checked whether the agent's file has changed: %s",
                    fault.text);
        return false;
    }
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        size_t used = strlen(names);
        if (!has_file_changed(running->settings, next, i))
            continue;
        are_live &= setting_is_live(i);
        if (count++ < NAMED_MAX)
            snprintf(names + used, sizeof names - used, "%s%s.%s", used ? ", " : "",
                     setting_row(i)->section, setting_row(i)->key);
    }
    if (count > 0)
        finding_add_with_command(
            finding, RESULT_WARNING, "the agent has not loaded the change of %s%s: %s", names,
            count > NAMED_MAX ? " and more" : "",
            are_live ? advise_reload(running, text) : running_advise_restart(running, text));
    return count > 0;
}
