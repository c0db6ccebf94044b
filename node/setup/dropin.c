/* Builds the text of setup.conf, the drop-in of the agent's service. */
#include "node/setup/dropin.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/setup/confine.h"
#include "node/setup/old_unit.h"
#include "node/setup/environment.h"
#include "node/setup/handover.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit_links.h"
#include "proto/base/shown.h"

#define SECTION "[Service]"
#define FROM_UNIT "# " SERVICE_MARK ": the agent starts the node, with what this had of "
#define FROM_NO_UNIT "# " SERVICE_MARK ": the agent starts the node, as its user."

char *dropin_read_text(const struct host *host, const char *service)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, SERVICE_DROPINS "/setup.conf", service);
    return host_read_text(host, path);
}

/* Returns where the section with systemd's sandboxing lines starts in the drop-in's text, or
 * NULL. */
static const char *find_confinement_part(const char *text)
{
    if (!text || strncmp(text, DROPIN_CONFINED, strlen(DROPIN_CONFINED)) == 0)
        return text;
    const char *line_end = strstr(text, "\n" DROPIN_CONFINED);
    return line_end ? line_end + 1 : NULL;
}

bool dropin_is_confined(const char *text)
{
    return find_confinement_part(text) != NULL;
}

json_t *dropin_list_first_part(const char *text)
{
    const char *end = find_confinement_part(text);
    json_t *lines = json_array();
    assert(lines);
    while (text && *text && text != end) {
        size_t length = strcspn(text, "\n");
        words_add_part(lines, text, length);
        text += length + (text[length] == '\n');
    }
    return lines;
}

/* Writes the old unit that the first of a drop-in's lines names. Returns false if it names none. */
static bool read_old_unit_name(const json_t *lines, char name[HOST_WORD_MAX])
{
    const char *first = in_list(lines, 0);
    if (strncmp(first, FROM_UNIT, strlen(FROM_UNIT)) != 0)
        return false;
    snprintf(name, HOST_WORD_MAX, "%.*s", (int)(strlen(first) - strlen(FROM_UNIT)) - 1,
             first + strlen(FROM_UNIT));
    return unit_is_name(name);
}

void dropin_find_old_unit(const struct host *host, const char *home, char name[HOST_WORD_MAX])
{
    char pattern[HOST_PATH_MAX];
    snprintf(pattern, sizeof pattern, SERVICE_DROPINS "/setup.conf", "stagger*");
    json_t *texts = host_read_matching_files(host, pattern), *of_home = json_array(), *text;
    const char *path;
    bool is_found = false;
    old_unit_allow_writing(home, of_home);
    json_object_foreach(texts, path, text)
    {
        json_t *lines = dropin_list_first_part(json_string_value(text));
        if (!is_found && words_find_word(lines, in_list(of_home, 0)) < json_array_size(lines))
            is_found = read_old_unit_name(lines, name);
        json_decref(lines);
    }
    if (!is_found)
        *name = '\0';
    json_decref(of_home);
    json_decref(texts);
}

/* --- the first part, for a new node --- */

/* Returns whether a variable of the node goes into the agent's service: those for cosmovisor, for
 * its binary, and for the libraries that it runs with. */
static bool is_variable_copied(const struct service_plan *plan, const char *name)
{
    static const char *const of_cosmovisor[] = {"DAEMON_*", "COSMOVISOR_*", "UNSAFE_SKIP_BACKUP",
                                                NULL};
    static const char *const of_runtime[] = {"GOGC",    "GOMEMLIMIT",      "GOMAXPROCS",
                                             "GODEBUG", "GOTRACEBACK",     "MALLOC_*",
                                             "RUST_*",  "LD_LIBRARY_PATH", NULL};
    return environment_is_of_binary(plan->node, name) || words_match_pattern(name, of_cosmovisor) ||
           (words_match_pattern(name, of_runtime) && !old_unit_is_below_agent(plan));
}

/* Adds the node's variables to the drop-in's lines or secrets, unless the unit has the same in
 * `known`. They can come from cosmovisor's own file, a script or a shell. Others that a unit's
 * script sets are named in a note: they might be meant for the script alone. */
static void copy_node_variables(const struct service_plan *plan, const json_t *known, json_t *lines,
                                json_t *secrets)
{
    static const char *const of_shell[] = {"HOME", "PWD", NULL};
    json_t *left = json_array(), *value;
    char names[HOST_PATH_MAX];
    const char *name;
    json_object_foreach(plan->node->environment, name, value)
    {
        if (json_equal(json_object_get(known, name), value))
            continue;
        if (is_variable_copied(plan, name))
            service_add_variable(plan, name, json_string_value(value), lines, secrets);
        else if (plan->node->keeper == KEEPER_UNIT && !words_match_pattern(name, of_shell))
            words_add(left, name);
    }
    if (json_array_size(left) > 0 && words_join(left, names, sizeof names))
        words_add_once(plan->notes,
                       "the command of %s also sets these variables; add those that the node needs "
                       "with `systemctl edit %s`: %s",
                       plan->node->unit, plan->service, text_shown(names, names, sizeof names));
    json_decref(left);
}

/* Sets the working directory to the folder from which a script or a shell has started the node, if
 * one of its arguments is a file there. */
static void copy_shell_directory(const struct service_plan *plan, json_t *lines)
{
    const char *folder = in_text(plan->node->environment, "PWD");
    char path[HOST_PATH_MAX];
    if (*folder != '/' || !words_can_show(folder) || strchr(folder, '\\') ||
        old_unit_is_below_agent(plan))
        return;
    for (size_t i = 1; i < json_array_size(plan->node->args); i++) {
        const char *word = in_list(plan->node->args, i), *equals = strchr(word, '=');
        const char *file = equals ? equals + 1 : word;
        snprintf(path, sizeof path, "%.2000s/%.2000s", folder, file);
        if (*file && *file != '/' && host_has_path(plan->host, path) &&
            !host_is_same_folder(plan->host, path, plan->node->home))
            old_unit_set_directory(folder, lines);
    }
}

/* Adds the drop-in's lines for an agent that starts the node itself: the old unit's settings and
 * the node's variables. */
static void add_process_lines(const struct service_plan *plan, json_t *lines, json_t *secrets)
{
    struct unit unit = {.name = ""};
    if (*plan->node->unit && unit_read(plan->host, plan->node->unit, &unit)) {
        if (unit_is_transient(plan->host, unit.name))
            words_add(lines, FROM_NO_UNIT); /* There will be none to go back to. */
        else
            words_add_once(lines, FROM_UNIT "%s.", unit.name);
        unit_links_copy(plan, unit.name, lines);
        unit_links_note_dependants(plan, unit.name);
        words_add(lines, SECTION);
        old_unit_copy_settings(plan, &unit, lines, secrets);
        old_unit_copy_confinement(plan, &unit, lines);
    } else {
        words_add(lines, FROM_NO_UNIT);
        words_add(lines, SECTION);
    }
    bool has_all = true;
    for (size_t i = 0; i < json_array_size(unit.lines); i++)
        has_all = has_all && !old_unit_would_steer_root(plan, in_list(unit.lines, i));
    copy_node_variables(plan, has_all ? unit.environment : NULL, lines, secrets);
    copy_shell_directory(plan, lines);
    unit_clear(&unit);
    if (!words_find_key(lines, "ProtectHome="))
        words_add(lines, "ProtectHome=no");
    old_unit_allow_writing(plan->node->home, lines);
}

/* Starts the drop-in for an agent that does not start the node itself, with the Docker Engine's
 * group if it needs that: the installed unit's SERVICE_USER lacks it. Adds nothing if that unit
 * needs no change. */
static void add_driver_lines(const struct service_plan *plan, json_t *lines)
{
    char group[65];
    service_find_engine_group(plan->host, plan->settings, group);
    if (!*group && !confine_runs_commands(plan->settings) && strcmp(plan->user, SERVICE_USER) == 0)
        return;
    words_add(lines, "# " SERVICE_MARK
                     ": the agent's user, and its permission to talk to the Docker Engine");
    words_add(lines, "# and to run commands that install software.");
    words_add(lines, SECTION);
    if (*group)
        words_add_once(lines, "SupplementaryGroups=%s", group);
}

/* --- additions to the first part --- */

/* Appends User= for the agent's user, unless the last User= line has that user. Without such a
 * line, SERVICE_USER needs none either, unless the agent starts the node itself. */
static void add_user_line(const struct service_plan *plan, json_t *lines)
{
    const char *user = words_find_key(lines, "User=");
    if (strcmp(user ? user + strlen("User=") : SERVICE_USER, plan->user) == 0 &&
        (user || !runtime_driver(plan->settings)->is_parent))
        return;
    char line[100];
    snprintf(line, sizeof line, "User=%s", plan->user);
    words_add(lines, line);
}

/* Adds lines that lift the write protection of system folders if hooks run: package scripts write
 * to /usr and /proc/sys, and load AppArmor profiles through /sys. Unless the agent is root, a key
 * that is set already stays. */
static void allow_installs(const struct service_plan *plan, json_t *lines)
{
    static const char *const openings[] = {"ProtectSystem=no", "ProtectKernelTunables=no"};
    bool is_root = strcmp(plan->user, "root") == 0;
    for (size_t i = 0; i < 2 && confine_runs_commands(plan->settings); i++)
        if (is_root || !words_find_key(lines, openings[i]))
            words_add_once(lines, "%s", openings[i]);
}

void dropin_hide_secrets(const struct service_plan *plan, json_t *lines, json_t *secrets)
{
    json_t *before = json_copy(lines), *value;
    const char *name;
    (void)json_array_clear(lines);
    for (size_t i = 0; i < json_array_size(before); i++) {
        char *line = words_unescape_from_unit(in_list(before, i));
        json_t *variables = environment_read_line(line ? line : "");
        bool has_secret = environment_find_secret(variables) != NULL;
        if (!has_secret)
            words_add(lines, in_list(before, i));
        json_object_foreach(has_secret ? variables : NULL, name, value)
            service_add_variable(plan, name, json_string_value(value), lines, secrets);
        json_decref(variables);
        free(line);
    }
    json_decref(before);
}

/* Adds the sandboxing lines of the node's old unit, which an earlier release dropped. The drop-in's
 * first line names that unit. */
static void restore_old_confinement(const struct service_plan *plan, json_t *lines)
{
    char name[HOST_WORD_MAX];
    struct unit unit;
    if (!plan->node || !read_old_unit_name(lines, name) || !unit_read(plan->host, name, &unit))
        return;
    old_unit_copy_confinement(plan, &unit, lines);
    unit_clear(&unit);
}

/* Inserts EnvironmentFile= for the secret variables. It comes first, since the old unit's files
 * override its variables. */
static void add_secrets_file_line(const char *path, json_t *lines)
{
    char line[HOST_PATH_MAX];
    size_t section = words_find_word(lines, SECTION);
    snprintf(line, sizeof line, "EnvironmentFile=%s", path);
    if (words_find_word(lines, line) == json_array_size(lines))
        (void)json_array_insert_new(lines, section + 1, json_string_nocheck(line));
}

/* --- the second part --- */

/* Appends the [Service] lines of the operator's own drop-ins to `lines`, so that the caller can
 * leave their keys out. systemd reads override.conf before setup.conf, so they win only then. */
static void collect_operator_lines(const struct service_plan *plan, json_t *lines)
{
    const char *const services[] = {plan->service, strchr(plan->service, '@') ? "stagger@" : NULL};
    char pattern[HOST_PATH_MAX];
    for (size_t i = 0; i < 2 && services[i]; i++) {
        snprintf(pattern, sizeof pattern, SERVICE_DROPINS "/*.conf", services[i]);
        json_t *texts = host_read_matching_files(plan->host, pattern), *text;
        const char *path;
        json_object_foreach(texts, path, text)
        {
            if (strcmp(strrchr(path, '/'), "/setup.conf") != 0)
                unit_add_service_lines(json_string_value(text), lines);
        }
        json_decref(texts);
    }
}

/* Returns the drop-in's sandboxing section as a new list, without keys that the earlier lines
 * `first` or the operator's drop-ins set. For root it has only its heading. */
static json_t *list_confinement_lines(const struct service_plan *plan, const json_t *first)
{
    json_t *lines = json_array(), *others = json_copy((json_t *)first);
    assert(lines && others);
    words_add(lines, DROPIN_CONFINED " " SERVICE_MARK ", which renews the lines below. To change "
                                     "one, set its key");
    words_add(lines, "# with `systemctl edit`, and run `stagger setup` again.");
    words_add(lines, SECTION);
    collect_operator_lines(plan, others);
    if (strcmp(plan->user, "root") != 0)
        confine_add_lines(plan->settings, others, lines);
    json_decref(others);
    return lines;
}

bool dropin_is_current(const struct service_plan *plan, const char *text)
{
    json_t *first = dropin_list_first_part(text), *second = list_confinement_lines(plan, first);
    char *expected = words_join_lines(second);
    bool is_current =
        dropin_is_confined(text) && strcmp(find_confinement_part(text), expected) == 0;
    free(expected);
    json_decref(first);
    json_decref(second);
    return is_current;
}

/* --- the whole --- */

/* Returns whether the drop-in's existing lines before the sandboxing section, `first`, stay: if the
 * node and driver are the same, and --user is not given. They stay even then if the agent runs the
 * node and nothing else records what the old unit had. */
static bool keeps_first_part(const struct service_plan *plan, const json_t *first)
{
    bool is_only_source =
        runtime_driver(plan->settings)->is_parent && !(plan->node && *plan->node->unit);
    return json_array_size(first) > 0 && plan->continues && (!plan->names_user || is_only_source);
}

/* Removes the old unit's bar, which release 0.6.0 could copy. Returns whether it was there. */
static bool remove_bar_lines(json_t *lines)
{
    const size_t count = json_array_size(lines);
    for (size_t i = count; i-- > 0;)
        if (handover_is_bar_line(in_list(lines, i)))
            (void)json_array_remove(lines, i);
    return json_array_size(lines) < count;
}

bool dropin_has_bar(const struct host *host, const char *service)
{
    char *text = dropin_read_text(host, service);
    json_t *lines = dropin_list_first_part(text);
    bool has = remove_bar_lines(lines);
    json_decref(lines);
    free(text);
    return has;
}

void dropin_write_texts(const struct service_plan *plan, struct service_file *dropin,
                        struct service_file *variables)
{
    char *there = dropin_read_text(plan->host, plan->service);
    json_t *lines = dropin_list_first_part(there), *secrets = json_object();
    bool keeps = keeps_first_part(plan, lines), is_ours = there && strstr(there, SERVICE_MARK);
    char *hidden = keeps ? host_read_text(plan->host, variables->path) : NULL;
    (void)remove_bar_lines(lines);
    if (!keeps) {
        (void)json_array_clear(lines);
        if (!runtime_driver(plan->settings)->is_parent)
            add_driver_lines(plan, lines);
        else if (plan->node)
            add_process_lines(plan, lines, secrets);
    } else if (plan->tightens) {
        dropin_hide_secrets(plan, lines, secrets);
        if (!dropin_is_confined(there))
            restore_old_confinement(plan, lines);
    }
    if (json_array_size(lines) > 0 && (!keeps || plan->names_user))
        add_user_line(plan, lines);
    if (json_array_size(lines) > 0 && (!keeps || is_ours))
        allow_installs(plan, lines);
    if (json_object_size(secrets) > 0)
        add_secrets_file_line(variables->path, lines);
    json_t *second = plan->confines ? list_confinement_lines(plan, lines) : NULL;
    (void)json_array_extend(lines, second);
    dropin->text = json_array_size(lines) > 0 ? words_join_lines(lines) : NULL;
    variables->text = environment_write_file(hidden, secrets);
    json_decref(second);
    json_decref(secrets);
    json_decref(lines);
    free(hidden);
    free(there);
}
