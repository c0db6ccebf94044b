/* The output of `stagger setup`: what it has found, what it writes, and what to run next. */
#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/shell.h"
#include "node/command/commands.h"
#include "node/command/setup.h"
#include "node/setup/old_unit.h"
#include "node/setup/environment.h"
#include "node/setup/handover.h"
#include "node/setup/node_unit.h"
#include "node/setup/shell_words.h"
#include "node/control/control.h"
#include "node/driver/bus_unit.h"
#include "node/driver/remedy.h"
#include "node/settings/print.h"
#include "proto/base/shown.h"

#define LINE_MAX_SHOWN 4096

void setup_add_line(json_t *list, const char *format, ...)
{
    char text[LINE_MAX_SHOWN];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    words_add(list, text_shown(text, text, sizeof text));
}

/* Prints a title and the array's strings, indented; nothing if the array is empty. */
static void print_titled_list(const char *title, const json_t *list, const char *indent)
{
    char shown[LINE_MAX_SHOWN];
    if (json_array_size(list) > 0)
        printf("\n%s\n", title);
    for (size_t i = 0; i < json_array_size(list); i++)
        printf("%s%s\n", indent, text_shown(in_list(list, i), shown, sizeof shown));
}

/* --- what was found --- */

void setup_print_node(const struct host_node *node, FILE *out)
{
    const char *middle = node->cosmovisor ? ", run by cosmovisor" : "";
    fputs(*node->name ? node->name : "a node", out);
    if (node->keeper == KEEPER_CONTAINER)
        fprintf(out, " in the container %s", node->container);
    if (*node->service)
        fprintf(out, " of Docker Compose");
    if (node->keeper == KEEPER_UNIT)
        fprintf(out, " of the unit %s%s", node->unit, middle);
    if (node->keeper == KEEPER_PROCESS && node->by_agent)
        fprintf(out, ", a process (%ld) that its agent has started", (long)node->pid);
    else if (node->keeper == KEEPER_PROCESS && *node->stop)
        fprintf(out, ", a process (%ld) that `%s` stops", (long)node->pid, node->stop);
    else if (node->keeper == KEEPER_PROCESS)
        fprintf(out, ", a process (%ld) that was not started by a unit%s", (long)node->pid,
                node->cosmovisor ? ", but cosmovisor" : "");
    if (node->keeper == KEEPER_NOBODY)
        fputs(" for which no process, unit or container was found", out);
    if (*node->home)
        fprintf(out, "; home %s", node->home);
    if (*node->chain_id)
        fprintf(out, "; chain %s", node->chain_id);
    fputc('\n', out);
}

void setup_print_detected_node(const struct setup *setup)
{
    const struct network *network = &setup->network;
    if (*setup->nodes.docker)
        stderr_say(SETUP, "note: containers were not checked: %s", setup->nodes.docker);
    if (setup->json)
        return;
    if (setup->node) {
        fputs("Found: ", stdout);
        setup_print_node(setup->node, stdout);
    }
    if (network->answers)
        printf("Its RPC answers: %s (%s)%s%s\n", network->chain_id, network->kind,
               network->in_set ? ", a validator in the set" : ", not in the validator set",
               network->catching_up ? ", still catching up" : "");
    else
        printf("Its RPC does not answer for the chain: %s\n", network->why);
}

void setup_print_search_notes(const struct setup *setup)
{
    if (setup->nodes.count > 0) {
        for (uint32_t i = 0; setup->yes && i < setup->nodes.count; i++) {
            fputs("stagger setup: note: ", stderr);
            setup_print_node(&setup->nodes.list[i], stderr);
        }
        return;
    }
    stderr_say(SETUP, "note: looked for units that start a node or cosmovisor (in /etc, /run and "
                      "/lib/systemd/system), for such processes, and for homes with "
                      "config/config.toml in /root, /home, /var/lib, /opt, /srv and /data");
    stderr_say(SETUP, "note: containers: %s",
               *setup->nodes.docker ? setup->nodes.docker
                                    : "none has a node, or there is no Docker Engine at "
                                      "docker.socket");
}

/* --- what is to be written --- */

void setup_print_config(const struct setup *setup)
{
    if (setup->json)
        return;
    if (setup->before && json_array_size(setup->differences) == 0) {
        printf("\n%s needs no change.\n", setup->config);
        return;
    }
    printf("\n%s:\n", setup->config);
    if (setup->dry_run)
        settings_preview(setup->after, stdout);
    else
        settings_save(setup->after, false, stdout);
    if (!setup->missing)
        print_titled_list("What changes:", setup->differences, "  ");
}

/* --- what comes next --- */

/* Returns whether the agent will start a node that a different supervisor has run so far, which
 * must then release it. */
static bool agent_takes_over(const struct setup *setup)
{
    return runtime_driver(setup->after)->is_parent && setup->node && !setup->node->by_agent;
}

/* Writes the node's own variables as a prefix for a shell command, "env SIMD_DB_DIR='/fast' ", or
 * "" unless the agent takes over starting the node. Every user can read a command line, so a secret
 * is only named in a note. */
static void format_env_prefix(const struct setup *setup, char out[LINE_MAX_SHOWN / 2])
{
    char word[SHELL_TEXT_MAX];
    const char *name;
    size_t used = 0;
    json_t *value;
    *out = '\0';
    if (!setup->node || !agent_takes_over(setup))
        return;
    json_object_foreach(setup->node->environment, name, value)
    {
        const char *text = json_string_value(value);
        const struct shell_line line = SHELL_LINE(text);
        if (!environment_is_of_binary(setup->node, name) ||
            strcmp(name + strlen(setup->node->name), "_HOME") == 0)
            continue;
        if (environment_is_public(name, text) && *shell_write_line(&line, word) &&
            used + strlen(name) + strlen(word) + 8 < LINE_MAX_SHOWN / 2)
            used += (size_t)snprintf(out + used, LINE_MAX_SHOWN / 2 - used, "%s%s=%s ",
                                     used ? "" : "env ", name, word);
        else
            setup_add_line(
                setup->notes,
                "the node has the variable %s: export it before you start the agent by hand", name);
    }
}

/* Adds the command that starts the agent, through systemd or by hand, to the next steps. */
static void add_start_commands(struct setup *setup, bool does_agent_run)
{
    const char *other = setup->service ? "    # instead, if systemd is not running" : "";
    char user[SHELL_TEXT_MAX + 20] = "", variables[LINE_MAX_SHOWN / 2], word[SHELL_TEXT_MAX];
    if (does_agent_run && !setup->service)
        other = "    # restart the agent, which has its earlier settings: stop it first";
    if (setup->service && setup->before)
        setup_add_line(setup->next, "systemctl enable %s && systemctl restart %s",
                       setup->service_name, setup->service_name);
    else if (setup->service)
        setup_add_line(setup->next, "systemctl enable --now %s", setup->service_name);
    if (setup->service && (setup->host.root_fd >= 0 || host_has_systemd(&setup->host)))
        return;
    if (setup->user.uid != geteuid())
        snprintf(user, sizeof user, "runuser -u %s -- ", shell_quote_word(setup->user.name, word));
    format_env_prefix(setup, variables);
    setup_add_line(setup->next, "%s%sstagger run --config %s%s", user, variables,
                   shell_quote_word(setup->config, word), other);
}

/* Returns whether an agent accepts a request on the new configuration's control socket. */
static bool is_agent_running(const struct setup *setup)
{
    char path[CONTROL_PATH_MAX];
    struct fault fault;
    int agent =
        control_path(setup->after, path, &fault)
            ? control_ask_agent(setup->after, path, json_pack("{s:s}", "command", "status"), &fault)
            : -1;
    return agent >= 0 && close(agent) == 0;
}

/* Adds the commands that stop the node's unit for good. */
static void add_handover_commands(struct setup *setup, const char *unit)
{
    char bar[HANDOVER_LINE_MAX], word[SHELL_TEXT_MAX];
    if (!unit_is_transient(&setup->host, unit))
        setup_add_line(setup->next, "%s    # keeps the old unit from starting",
                       handover_format_bar(&setup->host, unit, TAKEOVER_START_BARRED, bar));
    setup_add_line(setup->next,
                   "systemctl disable --now %s    # the agent starts the node from now on",
                   shell_quote_word(unit, word));
}

/* Returns whether `setup --start` can do the next steps: on this host, or on the one that boots
 * from the tree. */
static bool can_use_start(const struct setup *setup)
{
    return setup->service && (setup->host.root_fd >= 0 || host_has_systemd(&setup->host));
}

static const char *format_setup_command(const struct setup *setup, const char *option,
                                        char line[SHELL_TEXT_MAX])
{
    const struct shell_line command = remedy_make_setup_command(setup->config, option);
    return shell_write_line(&command, line);
}

/* Adds a note for each old unit that lacks a part of its bar, apart from one that the next steps
 * hand over. Release 0.4.0 had it disabled, and 0.5.0 barred only its start. */
static void note_unbarred_units(struct setup *setup, const char *handed_over)
{
    char bar[HANDOVER_LINE_MAX], word[SHELL_TEXT_MAX];
    json_t *units = handover_list_old_units(&setup->host, setup->after);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const char *name = in_list(units, i);
        enum takeover_bar found = handover_read_bar(&setup->host, name);
        struct unit unit;
        if (strcmp(name, handed_over) == 0 || found == TAKEOVER_WHOLLY_BARRED ||
            !unit_read(&setup->host, name, &unit))
            continue;
        unit_clear(&unit);
        if (can_use_start(setup))
            setup_add_line(setup->notes, "%s %s: `%s` prevents that", name,
                           found == TAKEOVER_UNBARRED
                               ? "can still start the node, even in a maintenance"
                               : "still accepts a stop, which leaves the node running",
                           format_setup_command(setup, "--start", word));
        else if (found == TAKEOVER_UNBARRED)
            setup_add_line(
                setup->notes,
                "%s can still start the node, even in a maintenance. To prevent that, run "
                "`%s`, and then `systemctl disable --now %s`",
                name, handover_format_bar(&setup->host, name, TAKEOVER_START_BARRED, bar),
                shell_quote_word(name, word));
    }
    json_decref(units);
}

/* Adds the commands that remove the bar of a unit which is to run the node again. */
static void add_unbar_commands(struct setup *setup)
{
    char line[HANDOVER_LINE_MAX], unit[BUS_UNIT_NAME_MAX];
    const char *given = settings_text(setup->after, SETTING_SYSTEMD_UNIT);
    if (runtime_driver(setup->after)->keeper != KEEPER_UNIT || !given ||
        !bus_unit_name(given, unit) || handover_read_bar(&setup->host, unit) == TAKEOVER_UNBARRED)
        return;
    setup_add_line(setup->next, "%s    # lets the unit start again",
                   handover_format_bar(&setup->host, unit, TAKEOVER_UNBARRED, line));
    setup_add_line(setup->next, "systemctl daemon-reload");
}

/* Adds the commands that the operator has to run before the agent can start. */
static void add_preparing_commands(struct setup *setup)
{
    char config[SHELL_TEXT_MAX];
    bool installed = setup->service && !strchr(setup->service_name, '@');
    const char *flag = installed ? "" : " --config ",
               *file = installed ? "" : shell_quote_word(setup->config, config);
    if (json_array_size(setup->differences) > 0 && json_array_size(setup->changes) == 0)
        setup_add_line(setup->next, "stagger setup%s%s    # writes the configuration first", flag,
                       file);
    if (setup->key_missing)
        setup_add_line(setup->next,
                       "stagger setup --import FILE%s%s    # the mnemonic or private key of "
                       "the validator's account",
                       flag, file);
    if (setup->faults > 0)
        setup_add_line(setup->next,
                       "stagger run --check-config%s%s    # prints ok once the problems are fixed",
                       flag, file);
}

/* Adds the commands with which a script hands the node over and starts the agent. */
static void add_service_commands(struct setup *setup)
{
    const struct host_node *node = setup->node;
    const bool is_in_force =
        setup->is_in_force ||
        (setup->before && json_array_size(setup->changes) == 0 && is_agent_running(setup));
    note_unbarred_units(setup, !is_in_force && agent_takes_over(setup) ? node->unit : "");
    add_unbar_commands(setup);
    if (is_in_force)
        return;
    if (agent_takes_over(setup) && *node->unit)
        add_handover_commands(setup, node->unit);
    else if (agent_takes_over(setup) && node->pid) {
        long script = node_unit_find_script(&setup->host, node->pid).pid;
        char first[24] = "";
        if (script)
            snprintf(first, sizeof first, "%ld ", script);
        setup_add_line(
            setup->next,
            "kill %s%ld    # the agent starts the node from now on, and nothing else must%s", first,
            (long)node->pid, script ? ", such as the script that did" : "");
    }
    add_start_commands(setup, setup->before && is_agent_running(setup));
}

bool setup_is_ready(const struct setup *setup)
{
    bool is_written = setup->dry_run || json_array_size(setup->differences) == 0 ||
                      json_array_size(setup->changes) > 0;
    return is_written && setup->faults == 0 && !setup->key_missing;
}

/* Fills `setup->next` with the commands that the operator still has to run. A person gets one
 * command for all services. The JSON keeps the single lines, on which released scripts rely. */
static void list_next_steps(struct setup *setup)
{
    char line[SHELL_TEXT_MAX];
    if (setup->starts && setup_is_ready(setup))
        return;
    add_preparing_commands(setup);
    if (setup->is_start_harmful)
        return;
    size_t count = json_array_size(setup->next);
    add_service_commands(setup);
    if (setup->json || !can_use_start(setup) || json_array_size(setup->next) == count)
        return;
    while (json_array_size(setup->next) > count)
        (void)json_array_remove(setup->next, count);
    setup_add_line(setup->next, "%s    # %s", format_setup_command(setup, "--start", line),
                   agent_takes_over(setup) ? "starts the agent, which restarts the node once"
                                           : "starts the agent");
}

/* Returns the node as a new JSON object, or JSON null without a node. */
static json_t *describe_node(const struct host_node *node)
{
    static const char *const keepers[] = {[KEEPER_NOBODY] = "none",
                                          [KEEPER_PROCESS] = "process",
                                          [KEEPER_UNIT] = "unit",
                                          [KEEPER_CONTAINER] = "container"};
    return node ? json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:b}", "kind", keepers[node->keeper], "name",
                            node->name, "home", node->home, "unit", node->unit, "container",
                            node->container, "user", node->user, "cosmovisor", node->cosmovisor)
                : json_null();
}

/* Returns the word for the value of a setting that is one of several choices. */
static const char *get_choice_name(const struct settings *settings, enum setting setting)
{
    return setting_row(setting)->choices[settings_choice(settings, setting)];
}

static void print_json_result(const struct setup *setup)
{
    const struct settings *after = setup->after;
    const char *id = settings_text(after, SETTING_CHAIN_ID);
    json_t *object =
        json_pack("{s:b,s:b,s:s,s:s,s:s?,s:s,s:o,s:O,s:O,s:O,s:O}", "changed",
                  json_array_size(setup->changes) > 0 ||
                      (!setup->dry_run && json_array_size(setup->steps) > 0),
                  "ready", setup->faults == 0 && !setup->key_missing, "config", setup->config,
                  "chain", get_choice_name(after, SETTING_CHAIN_KIND), "chain_id", id, "runtime",
                  get_choice_name(after, SETTING_RUNTIME_DRIVER), "node",
                  describe_node(setup->node), "differences", setup->differences, "changes",
                  setup->changes, "notes", setup->notes, "next", setup->next);
    if (setup->role.kind != FOUND_ROLE_UNKNOWN && setup->role.kind != FOUND_IN_DOUBT)
        json_set(object, "validator", json_boolean(setup->role.kind == FOUND_VALIDATOR));
    if (*setup->obstacle.text)
        json_set(object, "obstacle", json_text(setup->obstacle.text));
    if (setup->starts)
        json_set(object, "steps", json_incref(setup->steps));
    json_line(object, stdout);
}

void setup_print_result(struct setup *setup)
{
    list_next_steps(setup);
    if (setup->json) {
        print_json_result(setup);
        return;
    }
    print_titled_list("Done:", setup->changes, "  ");
    print_titled_list("Please note:", setup->notes, "  ");
    bool news = setup->dry_run || json_array_size(setup->changes) > 0;
    const struct service_plan plan = setup_plan_service(setup);
    char line[SHELL_TEXT_MAX];
    if (news && agent_takes_over(setup) && *setup->node->unit) {
        old_unit_explain_switch(&plan, !setup->dry_run, stdout);
        if (can_use_start(setup) && !unit_is_transient(&setup->host, setup->node->unit))
            printf("\nTo return to the old unit later: %s\n",
                   format_setup_command(setup, "--give-back", line));
    }
    if (setup->dry_run)
        puts("\nNothing was written.");
    else if (json_array_size(setup->changes) == 0 && !setup->starts)
        puts("\nNothing has changed.");
    else if (news && setup->faults == 0 && !setup->key_missing)
        puts("\nThe configuration is good.");
    print_titled_list("Next:", setup->next, "    ");
}
