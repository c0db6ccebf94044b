/* Works out why no agent answers a command, and adds to the error what the operator should run. */
#include "node/command/no_agent.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-bus.h>
#include <unistd.h>

#include "node/base/stderr.h"
#include "node/driver/remedy.h"
#include "node/base/rights.h"
#include "node/setup/dropin.h"
#include "node/setup/handover.h"
#include "proto/base/shown.h"

#define SYSTEMD "org.freedesktop.systemd1"
#define ANSWER_US UINT64_C(2000000)
#define WORD_MAX 32
#define SHOWN_MAX 200 /* of a path */

/* --- the state of the agent's systemd service --- */

struct service {
    char name[SETTINGS_SERVICE_MAX]; /* "stagger@gaia" */
    char load[WORD_MAX], active[WORD_MAX], sub[WORD_MAX];
    char config[SHOWN_MAX]; /* the --config of its ExecStart; "": not known */
};

/* Reads a string property of the systemd unit at the D-Bus path. Returns false, with "" in `out`,
 * if that fails. */
static bool read_unit_property(sd_bus *bus, const char *path, const char *name, char out[WORD_MAX])
{
    char *word = NULL;
    bool good =
        sd_bus_get_property_string(bus, SYSTEMD, path, SYSTEMD ".Unit", name, NULL, &word) >= 0;
    (void)snprintf(out, WORD_MAX, "%s", good ? word : "");
    free(word);
    return good;
}

/* Copies the value of --config from systemd's ExecStart property to `out`. Leaves `out` as it is if
 * there is no such option. */
static void find_config_argument(sd_bus_message *answer, char out[SHOWN_MAX])
{
    const char *word = NULL, *option = "--config";
    size_t length = strlen(option);
    bool follows = false;
    if (sd_bus_message_enter_container(answer, 'a', "(sasbttttuii)") <= 0 ||
        sd_bus_message_enter_container(answer, 'r', "sasbttttuii") <= 0 ||
        sd_bus_message_read(answer, "s", &word) <= 0 ||
        sd_bus_message_enter_container(answer, 'a', "s") <= 0)
        return;
    while (sd_bus_message_read(answer, "s", &word) > 0) {
        bool same = strncmp(word, option, length) == 0;
        if (follows || (same && word[length] == '='))
            (void)snprintf(out, SHOWN_MAX, "%s", follows ? word : word + length + 1);
        follows = same && !word[length];
    }
}

/* Fills in the state and the configuration file of the service `service->name` from systemd.
 * Returns false if there is no systemd or no such service. */
static bool query_service(struct service *service)
{
    char unit[SETTINGS_SERVICE_MAX + 8];
    sd_bus *bus = NULL;
    sd_bus_message *answer = NULL, *words = NULL;
    const char *path = NULL;
    (void)snprintf(unit, sizeof unit, "%s.service", service->name);
    bool good = sd_bus_open_system(&bus) >= 0 &&
                sd_bus_set_method_call_timeout(bus, ANSWER_US) >= 0 &&
                sd_bus_call_method(bus, SYSTEMD, "/org/freedesktop/systemd1", SYSTEMD ".Manager",
                                   "LoadUnit", NULL, &answer, "s", unit) >= 0 &&
                sd_bus_message_read(answer, "o", &path) > 0 &&
                read_unit_property(bus, path, "LoadState", service->load) &&
                read_unit_property(bus, path, "ActiveState", service->active) &&
                read_unit_property(bus, path, "SubState", service->sub) &&
                strcmp(service->load, "loaded") == 0;
    if (good && sd_bus_get_property(bus, SYSTEMD, path, SYSTEMD ".Service", "ExecStart", NULL,
                                    &words, "a(sasbttttuii)") >= 0)
        find_config_argument(words, service->config);
    sd_bus_message_unref(words);
    sd_bus_message_unref(answer);
    sd_bus_flush_close_unref(bus);
    return good;
}

/* --- advice for the operator --- */

/* Returns whether the command is meant for the agent's systemd service: no option or variable sets
 * the agent's folder or socket, and either the service's configuration `file` was read or ./stagger
 * has no agent. If so, `installed` and `service` are set. `why` is the errno of the failed
 * connection. */
static bool targets_service(const struct settings *settings, const char *file,
                            char installed[SETTINGS_PATH_MAX], int why,
                            char service[SETTINGS_SERVICE_MAX])
{
    RIGHTS_AS(0);
    char known[SETTINGS_PATH_MAX];
    (void)snprintf(known, sizeof known, "%.4000s/agent.json",
                   settings_text(settings, SETTING_AGENT_DIR));
    if (!settings_installed(installed) || !settings_service(file ? file : installed, service) ||
        settings_source(settings, SETTING_AGENT_DIR) >= SETTING_FROM_ENVIRONMENT ||
        (settings_given(settings, SETTING_AGENT_CONTROL) &&
         settings_source(settings, SETTING_AGENT_CONTROL) >= SETTING_FROM_ENVIRONMENT))
        return false;
    return file || (why != ECONNREFUSED && access(known, F_OK) != 0);
}

static bool equals_either(const char *word, const char *one, const char *other)
{
    return strcmp(word, one) == 0 || strcmp(word, other) == 0;
}

bool no_agent_is_service_changing(const struct settings *settings)
{
    bool is_unnamed;
    char installed[SETTINGS_PATH_MAX];
    struct service service = {.name = ""};
    if (!targets_service(settings, settings_file(settings, &is_unnamed), installed, ENOENT,
                         service.name) ||
        !query_service(&service))
        return false;
    return equals_either(service.active, "activating", "deactivating") &&
           strcmp(service.sub, "auto-restart") != 0;
}

/* Writes advice to `fault` if the service is stopped, keeps exiting, or uses a configuration other
 * than `file`. Returns false if systemd shows nothing wrong. */
static bool explain_service_state(const struct service *service, const char *command,
                                  const char *file, bool runs_node, struct fault *fault)
{
    const char *sudo = rights_find_caller() == 0 ? "" : "sudo ";
    bool is_stopped = equals_either(service->active, "inactive", "deactivating");
    if (is_stopped && runs_node) {
        char line[SHELL_TEXT_MAX];
        const struct shell_line start = remedy_make_setup_command(file, "--start");
        (void)fault_set(fault,
                        "the service %s is not running: `%s%s` starts it, and takes the node from "
                        "its old unit",
                        service->name, sudo, shell_write_line(&start, line));
    } else if (is_stopped)
        (void)fault_set(fault,
                        "the service %s is not running: start it with `%ssystemctl start %s`",
                        service->name, sudo, service->name);
    else if (equals_either(service->sub, "failed", "auto-restart"))
        (void)fault_set(fault, "the service %s keeps exiting: `%sjournalctl -u %s -n 20` shows why",
                        service->name, sudo, service->name);
    else if (*service->config && (!file || strcmp(service->config, file) != 0))
        (void)fault_set(
            fault, "the service %s runs with a different configuration: `%sstagger %s --config %s`",
            service->name, sudo, command, service->config);
    else
        return false;
    return true;
}

/* Writes the name of the user who owns agent.dir. Writes "" if that is the caller, if the owner has
 * no name on this host, or if the folder is missing. */
static void find_agent_dir_owner(const struct settings *settings, char out[WORD_MAX])
{
    RIGHTS_AS(0);
    struct stat about;
    *out = '\0';
    if (stat(settings_text(settings, SETTING_AGENT_DIR), &about) != 0 ||
        about.st_uid == rights_find_caller())
        return;
    const struct passwd *user = getpwuid(about.st_uid);
    (void)snprintf(out, WORD_MAX, "%s", user ? user->pw_name : "");
}

/* Writes the shell line that runs `command` with these settings as the owner of agent.dir, such as
 * "runuser -u stagger -- stagger run --config FILE". */
static void format_run_command(const struct settings *settings, const char *command,
                               char out[FAULT_MAX])
{
    bool unnamed;
    const char *file = settings_file(settings, &unnamed);
    char owner[WORD_MAX];
    find_agent_dir_owner(settings, owner);
    bool other = *owner && rights_find_caller() == 0, names = file && !unnamed;
    (void)snprintf(out, FAULT_MAX, "%s%s%sstagger %s%s%s", other ? "runuser -u " : "",
                   other ? owner : "", other ? " -- " : "", command, names ? " --config " : "",
                   names ? file : "");
}

bool no_agent_explain_bar(const struct settings *settings, struct fault *fault)
{
    const struct host here = {.root_fd = -1};
    char service[SETTINGS_SERVICE_MAX], unit[HOST_WORD_MAX], path[HOST_PATH_MAX];
    char line[SHELL_TEXT_MAX];
    const char *config = remedy_find_service(settings, service);
    if (!config)
        return false;
    text_fit(unit, sizeof unit, "%s.service", service);
    bool has_own_bar = handover_read_bar(&here, unit) != TAKEOVER_UNBARRED;
    if (has_own_bar)
        (void)handover_name_bar(unit, path);
    else if (dropin_has_bar(&here, service))
        text_fit(path, sizeof path, SERVICE_DROPINS "/setup.conf", service);
    else
        return false;
    const struct shell_line start = remedy_make_setup_command(config, "--start");
    (void)fault_set(fault, "%s keeps the agent's own service from starting: `%s%s` %s that file",
                    path, rights_find_caller() == 0 ? "" : "sudo ", shell_write_line(&start, line),
                    has_own_bar ? "removes" : "corrects");
    return true;
}

/* Returns whether a unit can start the node that the agent is to run. Starting the agent's service
 * alone would then leave two services for one node. */
static bool has_open_old_unit(const struct settings *settings)
{
    RIGHTS_AS(0);
    const struct host here = {.root_fd = -1};
    json_t *units = handover_list_old_units(&here, settings);
    bool has = false;
    for (size_t i = 0; i < json_array_size(units); i++)
        has = has || handover_read_bar(&here, json_string_value(json_array_get(units, i))) ==
                         TAKEOVER_UNBARRED;
    json_decref(units);
    return has;
}

/* Returns whether nothing names an agent's folder, and the usual one does not exist. */
static bool is_unconfigured(const struct settings *settings, const char *file)
{
    RIGHTS_AS(0);
    return !file && settings_is_default(settings, SETTING_AGENT_DIR) &&
           settings_is_default(settings, SETTING_AGENT_CONTROL) &&
           access(settings_text(settings, SETTING_AGENT_DIR), F_OK) != 0;
}

/* Rewrites `fault` with the advice that fits the errno `why` of a failed connection to the agent.
 * no_agent.h has the table of cases. */
static void explain_connect_error(const struct settings *settings, const char *command, int why,
                                  struct fault *fault)
{
    bool unnamed;
    const char *file = settings_file(settings, &unnamed);
    const struct fault fact = *fault;
    char run[FAULT_MAX], installed[SETTINGS_PATH_MAX];
    struct service service = {.name = ""};
    if (why != ENOENT && why != ENOTDIR && why != ECONNREFUSED && why != EACCES && why != EPERM)
        return;
    bool meant = targets_service(settings, file, installed, why, service.name);
    bool known = meant && query_service(&service);
    if (meant && !file && settings_is_example(installed, installed) &&
        (!known || strcmp(service.config, installed) == 0)) {
        const char *sudo = rights_find_caller() == 0 ? "" : "sudo ";
        if (settings_beside(0, installed))
            (void)fault_set(
                fault, "several agents run on this host: name one, with `%sstagger %s --config %s`",
                sudo, command, installed);
        else
            (void)fault_set(fault, "no agent has been set up on this host yet: `%sstagger setup`",
                            sudo);
        return;
    }
    if (meant && why != EACCES && why != EPERM && no_agent_explain_bar(settings, fault))
        return;
    if (known &&
        explain_service_state(&service, command, file, file && has_open_old_unit(settings), fault))
        return;
    format_run_command(settings, "run", run);
    if (why == EACCES || why == EPERM)
        (void)fault_set(fault, "%s: `sudo stagger %s`", fact.text, command);
    else if (known)
        (void)fault_set(
            fault,
            "%s, and the service %s is running: `%ssystemctl restart %s` makes it read its "
            "configuration again",
            fact.text, service.name, rights_find_caller() == 0 ? "" : "sudo ", service.name);
    else if (is_unconfigured(settings, file))
        (void)fault_set(fault,
                        "%s, and no configuration is known: on a new host, begin with `stagger "
                        "setup`; otherwise pass --dir, --control or --config to say where it is",
                        fact.text);
    else
        (void)fault_set(
            fault, "%s: start it with `%s`%s", fact.text, run,
            why == ECONNREFUSED ? "" : ", or pass --dir, --control or --config to say where it is");
}

void no_agent_explain_error(const struct settings *settings, const char *command, int why,
                            struct fault *fault)
{
    struct advice_text left = {""};
    explain_connect_error(settings, command, why, fault);
    if (strcmp(command, "status") == 0 && (why == ENOENT || why == ECONNREFUSED))
        left = advice_describe(remedy_warn_node_outlives_agent(settings));
    if (*left.text && strlen(fault->text) + strlen(left.text) + 3 < sizeof fault->text)
        snprintf(fault->text + strlen(fault->text), sizeof fault->text - strlen(fault->text),
                 "; %.380s", left.text);
    else if (*left.text) /* long paths leave no room for it */
        stderr_say(command, "note: %s", left.text);
}

bool no_agent_check_user_may_run(const struct settings *settings, const char *command,
                                 struct fault *fault)
{
    bool unnamed;
    const char *file = settings_file(settings, &unnamed);
    char owner[WORD_MAX], run[FAULT_MAX];
    if (!settings_find_agent_dir(settings))
        return fault_set(
            fault,
            "./stagger belongs to a different user: set agent.dir to a folder of your own (%s)",
            strerror(EPERM));
    find_agent_dir_owner(settings, owner);
    if (!unnamed || rights_find_caller() != 0 || !*owner)
        return true;
    format_run_command(settings, command, run);
    return fault_set(
        fault,
        "the agent of %.100s runs as %s: `systemctl start stagger`, or without systemd `%.150s`",
        file, owner, run);
}
