/* Decides which lines of the node's old unit move to the agent's service, and explains that. */
#include "node/setup/old_unit.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "node/setup/confine.h"
#include "node/setup/environment.h"
#include "node/setup/shell_words.h"
#include "node/settings/print.h"
#include "proto/base/shown.h"

#define COLUMN 58
#define BOTH "applies to the agent and its node"
#define WITH_HOOKS "applies to the agent, its hooks and its node"
#define GRACE "becomes process.grace, which is 10m at most"
#define DIRECTORY "WorkingDirectory="
#define OWN "not needed: stagger.service has its own"

enum fate {
    FATE_STAYS,    /* continues in the agent's own service */
    FATE_CONFINES, /* likewise, if the agent can work under it */
    FATE_REPLACED, /* by a setting, by the agent, or by nothing since it has no effect */
    FATE_LOST,
};

struct rule {
    const char *pattern; /* of a line, or of a variable */
    enum fate fate;
    const char *text;
};

static const struct rule variable_rules[] = {
    {"DAEMON_HOME", FATE_STAYS, "still works; agent.conf has the same: process.home"},
    {"DAEMON_NAME", FATE_STAYS, "still works; agent.conf has the same: process.name"},
    {"DAEMON_RESTART_AFTER_UPGRADE", FATE_REPLACED, "no effect: the agent always starts the node"},
    {"DAEMON_POLL_INTERVAL", FATE_REPLACED, "no effect: the agent sees the plan in the blocks"},
    {"DAEMON_GRPC_ADDRESS", FATE_REPLACED, "no effect"},
    {"COSMOVISOR_DISABLE_LOGS", FATE_REPLACED, "no effect: agent.log"},
    {"COSMOVISOR_COLOR_LOGS", FATE_REPLACED, "no effect"},
    {"COSMOVISOR_TIMEFORMAT_LOGS", FATE_REPLACED, "no effect"},
    {"*", FATE_STAYS, "still works"},
};

static const struct rule line_rules[] = {
    {"ExecStart=*", FATE_REPLACED, "the agent starts the node: process.args"},
    {"ExecStartPre=*", FATE_REPLACED, "set hooks.pre_start, if it is still needed"},
    {"ExecStartPost=*", FATE_REPLACED, "set hooks.post_start, if it is still needed"},
    {"ExecStop=*", FATE_REPLACED, "the agent stops the node"},
    {"ExecStopPost=*", FATE_REPLACED, "set hooks.post_stop, if it is still needed"},
    {"Restart*", FATE_REPLACED, "the agent starts it again: process.restart"},
    {"StartLimit*", FATE_REPLACED, "the agent never stops trying"},
    {"TimeoutStopSec=*", FATE_REPLACED, GRACE},
    {"TimeoutSec=*", FATE_REPLACED, GRACE},
    {"KillSignal=*", FATE_REPLACED, "the agent sends SIGTERM, and SIGKILL after process.grace"},
    {"KillMode=*", FATE_REPLACED, "the agent ends the processes that the node leaves"},
    {"Type=*", FATE_REPLACED, OWN},
    {"ExecReload=*", FATE_REPLACED, OWN},
    {"PIDFile=*", FATE_REPLACED, OWN},
    {"Standard*", FATE_REPLACED, OWN},
    {"Syslog*", FATE_REPLACED, OWN},
    {"TimeoutStartSec=*", FATE_REPLACED, OWN},
    {"UMask=*", FATE_REPLACED, "the agent's service has the strictest one"},

    {"User=*", FATE_STAYS, "the agent runs as this user"},
    {"Group=*", FATE_STAYS, "likewise"},
    {"SupplementaryGroups=*", FATE_STAYS, "likewise"},
    {"EnvironmentFile=*", FATE_STAYS, "still works, read when the agent starts"},
    {"Environment=*", FATE_STAYS, "still works"},
    {DIRECTORY "*", FATE_STAYS, WITH_HOOKS},
    {"AmbientCapabilities=*", FATE_STAYS, BOTH},
    {"Limit*", FATE_STAYS, BOTH},
    {"Nice=*", FATE_STAYS, BOTH},
    {"OOMScoreAdjust=*", FATE_STAYS, BOTH},
    {"CPU*", FATE_STAYS, BOTH},
    {"IO*", FATE_STAYS, BOTH},
    {"MemoryDenyWriteExecute=*", FATE_CONFINES, WITH_HOOKS},
    {"Memory*", FATE_STAYS, BOTH},
    {"Tasks*", FATE_STAYS, BOTH},

    {"PrivateTmp=*", FATE_LOST, "lost: that folder would end with the agent, while the node runs"},
    {"ProcSubset=*", FATE_LOST, "lost: the agent reads the boot's id and the locks in /proc"},
    {"PrivateDevices=*", FATE_CONFINES, WITH_HOOKS},
    {"PrivateIPC=*", FATE_CONFINES, WITH_HOOKS},
    {"PrivateMounts=*", FATE_CONFINES, WITH_HOOKS},
    {"Protect*", FATE_CONFINES, WITH_HOOKS},
    {"RestrictAddressFamilies=*", FATE_CONFINES,
     "applies, but the agent's own sockets are allowed"},
    {"Restrict*", FATE_CONFINES, WITH_HOOKS},
    {"SystemCallFilter=*", FATE_CONFINES, "applies, but @system-service is allowed for the agent"},
    {"SystemCallErrorNumber=*", FATE_REPLACED, "a refused call fails with EPERM"},
    {"SystemCall*", FATE_CONFINES, WITH_HOOKS},
    {"IPAddress*", FATE_CONFINES, "applies to the agent too: to its RPC nodes, peers and messages"},
    {"SocketBind*", FATE_CONFINES, WITH_HOOKS},
    {"Device*", FATE_CONFINES, WITH_HOOKS},
    {"CapabilityBoundingSet=*", FATE_CONFINES, WITH_HOOKS},
    {"NoNewPrivileges=*", FATE_CONFINES, WITH_HOOKS},
    {"SecureBits=*", FATE_CONFINES, WITH_HOOKS},
    {"LockPersonality=*", FATE_CONFINES, WITH_HOOKS},
    {"KeyringMode=*", FATE_CONFINES, WITH_HOOKS},
    {"ReadOnly*", FATE_CONFINES, WITH_HOOKS},
    {"ReadWrite*", FATE_CONFINES, WITH_HOOKS},
    {"Inaccessible*", FATE_CONFINES, WITH_HOOKS},
    {"BindPaths=*", FATE_CONFINES, WITH_HOOKS},
    {"BindReadOnlyPaths=*", FATE_CONFINES, WITH_HOOKS},
    {"*", FATE_LOST, "lost: add it with `systemctl edit`, if the agent can work with it"},
};

/* Returns the first rule whose pattern matches the text. The last rule matches everything. */
static struct rule find_rule(const struct rule *rules, const char *text)
{
    while (fnmatch(rules->pattern, text, 0) != 0)
        rules++;
    return *rules;
}

/* --- what the agent cannot work under --- */

static bool is_path_under(const char *path, const char *folder)
{
    size_t length = strlen(folder);
    while (length > 0 && folder[length - 1] == '/')
        length--;
    return path && strncmp(path, folder, length) == 0 && strchr("/ ", path[length]);
}

/* Returns whether the agent's configuration, or a path or command in it, is under this folder. With
 * `has_home` the node's home does not count: the old unit has made it reachable in some other
 * way. */
static bool needs_folder(const struct service_plan *plan, const char *folder, bool has_home)
{
    bool needs = is_path_under(plan->config, folder);
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        enum setting_kind kind = setting_row(i)->kind;
        if ((kind == SETTING_IS_PATH || kind == SETTING_IS_COMMAND || kind == SETTING_IS_SECRET) &&
            !settings_is_default(plan->settings, i) && i != SETTING_PROCESS_LOG &&
            !(has_home && i == SETTING_PROCESS_HOME))
            needs = needs || is_path_under(settings_text(plan->settings, i), folder);
    }
    return needs;
}

/* Returns whether a unit's ProtectHome= or Inaccessible line would hide a file that the agent
 * needs. */
static bool hides_needed_files(const struct service_plan *plan, const char *line)
{
    const char *value = strchr(line, '=') + 1;
    bool hides = false;
    if (strncmp(line, "ProtectHome=", strlen("ProtectHome=")) == 0) {
        bool has_home = strcmp(value, "tmpfs") == 0;
        return strcmp(value, "read-only") != 0 &&
               (needs_folder(plan, "/home", has_home) || needs_folder(plan, "/root", has_home));
    }
    if (strncmp(line, "Inaccessible", strlen("Inaccessible")) != 0)
        return false;
    json_t *paths = words_split(value);
    for (size_t i = 0; i < json_array_size(paths); i++)
        hides =
            hides || needs_folder(plan, in_list(paths, i) + strspn(in_list(paths, i), "-+"), false);
    json_decref(paths);
    return hides;
}

/* Returns why a sandboxing line of the node's old unit cannot be copied to the agent's service, or
 * NULL if it can. */
static const char *find_obstacle(const struct service_plan *plan, const char *line)
{
    static const char *const against_builds[] = {"RestrictNamespaces=*", "SystemCallFilter=*",
                                                 NULL};
    const struct settings *settings = plan->settings;
    if (!plan->confines)
        return "lost: `stagger setup --tighten` brings it back";
    if (strcmp(plan->user, "root") == 0 && confine_runs_commands(settings))
        return "lost: root's hooks may have to install packages";
    if (hides_needed_files(plan, line))
        return "lost: it would hide a file that agent.conf names";
    if (confine_needs_namespaces(settings) && words_match_pattern(line, against_builds))
        return "lost: upgrade.build needs namespaces";
    if (strncmp(line, "SocketBind", strlen("SocketBind")) == 0 &&
        (settings_given(settings, SETTING_WEB_LISTEN) ||
         settings_given(settings, SETTING_GOSSIP_LISTEN)))
        return "lost: the agent listens on ports of its own";
    return NULL;
}

bool old_unit_is_below_agent(const struct service_plan *plan)
{
    const char *user = plan->node->user;
    return strcmp(plan->user, "root") == 0 && *user && strcmp(user, "root") != 0;
}

bool old_unit_would_steer_root(const struct service_plan *plan, const char *line)
{
    return old_unit_is_below_agent(plan) && environment_find_writer(plan->host, line).uid != 0;
}

static bool sets_directory(const char *line)
{
    return strncmp(line, DIRECTORY, strlen(DIRECTORY)) == 0;
}

/* Returns whether a line of the node's old unit is kept, replaced or lost in the agent's service,
 * and why. */
static struct rule classify_unit_line(const struct service_plan *plan, const char *line)
{
    static const char *const switched_off[] = {"*=no", "*=false", "*=off", "*=0", NULL};
    struct rule rule = find_rule(line_rules, line);
    bool continues = rule.fate == FATE_STAYS || rule.fate == FATE_CONFINES;
    if (continues && (!words_can_show(line) || line[strlen(line) - 1] == '\\'))
        return (struct rule){NULL, FATE_LOST, "lost: it has characters that cannot be copied"};
    if (old_unit_would_steer_root(plan, line))
        return (struct rule){NULL, FATE_LOST, "lost: another user could steer root with that file"};
    if (sets_directory(line) && old_unit_is_below_agent(plan))
        return (struct rule){NULL, FATE_LOST, "lost: root's hooks must not run in a user's folder"};
    if (rule.fate != FATE_CONFINES && rule.fate != FATE_LOST)
        return rule;
    if (words_match_pattern(line, switched_off))
        return (struct rule){NULL, FATE_REPLACED, "no effect"};
    const char *obstacle = continues ? find_obstacle(plan, line) : NULL;
    return obstacle ? (struct rule){NULL, FATE_LOST, obstacle} : rule;
}

/* --- what continues --- */

/* Appends a line to `lines`, escaped for a systemd unit. */
static void copy_line(const char *line, json_t *lines)
{
    char *escaped = words_escape_for_unit(line, "");
    words_add(lines, escaped);
    free(escaped);
}

void old_unit_set_directory(const char *path, json_t *lines)
{
    char *escaped = words_escape_for_unit(path + (*path == '-'), "");
    words_add_once(lines, DIRECTORY "-%s", escaped);
    free(escaped);
}

void old_unit_copy_settings(const struct service_plan *plan, const struct unit *unit, json_t *lines,
                            json_t *secrets)
{
    for (size_t i = 0; i < json_array_size(unit->lines); i++) {
        const char *line = in_list(unit->lines, i), *name;
        if (classify_unit_line(plan, line).fate != FATE_STAYS)
            continue;
        json_t *variables = environment_read_line(line), *value;
        bool has_secret = environment_find_secret(variables) != NULL;
        if (sets_directory(line))
            old_unit_set_directory(line + strlen(DIRECTORY), lines);
        else if (!has_secret)
            copy_line(line, lines);
        json_object_foreach(has_secret ? variables : NULL, name, value)
            service_add_variable(plan, name, json_string_value(value), lines, secrets);
        json_decref(variables);
    }
}

void old_unit_allow_writing(const char *path, json_t *lines)
{
    if (!path || *path != '/' || !words_can_show(path))
        return;
    char *escaped = words_escape_for_unit(path, "\"\\");
    const char *quote = text_is_word(path) ? "" : "\"";
    words_add_once(lines, "ReadWritePaths=%s-%s%s", quote, escaped, quote);
    free(escaped);
}

/* Adds ReadWritePaths= for the agent's folders, /tmp, /var/tmp, and the real parent of the node's
 * data, where backups are made, and which can be on another disk. The node has had a /tmp of its
 * own, or none. */
static void allow_agent_writing(const struct service_plan *plan, json_t *lines)
{
    char path[HOST_PATH_MAX], whole[HOST_PATH_MAX], data[HOST_PATH_MAX];
    old_unit_allow_writing("/tmp", lines);
    old_unit_allow_writing("/var/tmp", lines);
    old_unit_allow_writing(settings_text(plan->settings, SETTING_AGENT_DIR), lines);
    old_unit_allow_writing(settings_text(plan->settings, SETTING_PROCESS_BACKUP_DIR), lines);
    snprintf(path, sizeof path, "%.4000s/data", plan->node->home);
    host_resolve_path(plan->host, path, whole);
    char *inside = realpath(whole, data) ? data + strlen(plan->host->root) : NULL;
    if (!inside || !is_path_under(data, plan->host->root) || !strchr(inside, '/'))
        return;
    *strrchr(inside, '/') = '\0';
    old_unit_allow_writing(inside, lines);
}

/* Appends lines that relax the sandboxing copied from the node's old unit, so that the agent gets
 * its folders, sockets and system calls. Later lines widen earlier ones, in allow lists and deny
 * lists alike. */
static void widen_for_agent(const struct service_plan *plan, json_t *copied)
{
    static const char *const read_only[] = {"ProtectSystem=strict", "ProtectHome=read-only",
                                            "ReadOnly*", NULL};
    bool is_read_only = false;
    for (size_t i = 0; i < json_array_size(copied); i++)
        is_read_only = is_read_only || words_match_pattern(in_list(copied, i), read_only);
    if (is_read_only)
        allow_agent_writing(plan, copied);
    if (words_find_key(copied, "RestrictAddressFamilies="))
        words_add(copied, "RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK");
    if (!words_find_key(copied, "SystemCallFilter="))
        return;
    words_add(copied, "SystemCallFilter=@system-service seccomp landlock_create_ruleset "
                      "landlock_add_rule landlock_restrict_self");
    words_add(copied, "SystemCallErrorNumber=EPERM");
}

void old_unit_copy_confinement(const struct service_plan *plan, const struct unit *unit,
                               json_t *lines)
{
    static const char *const weaker[] = {"ProtectSystem=yes", "ProtectSystem=true", NULL};
    json_t *copied = json_array(), *lost = json_array();
    char keys[HOST_PATH_MAX];
    for (size_t i = 0; i < json_array_size(unit->lines); i++) {
        const char *line = in_list(unit->lines, i);
        enum fate fate = classify_unit_line(plan, line).fate;
        if (fate == FATE_CONFINES)
            copy_line(words_match_pattern(line, weaker) ? "ProtectSystem=full" : line, copied);
        else if (fate == FATE_LOST)
            words_add_once(lost, "%.*s=", (int)strcspn(line, "="), line);
    }
    widen_for_agent(plan, copied);
    for (size_t i = 0; i < json_array_size(copied); i++)
        words_add_once(lines, "%s", in_list(copied, i));
    if (json_array_size(lost) > 0 && words_join(lost, keys, sizeof keys))
        words_add_once(
            plan->notes,
            "these settings of %s are lost, as the agent's service does not get them: %s",
            unit->name, text_shown(keys, keys, sizeof keys));
    json_decref(copied);
    json_decref(lost);
}

/* --- what the operator is told --- */

/* Prints a line of the old unit with a mark and an explanation of whether it is kept, replaced or
 * lost. */
static void print_verdict(struct rule rule, const char *line, FILE *out)
{
    static const char marks[] = {
        [FATE_STAYS] = '=', [FATE_CONFINES] = '=', [FATE_REPLACED] = '#', [FATE_LOST] = '!'};
    char shown[HOST_PATH_MAX];
    int used = fprintf(out, "  %c %s", marks[rule.fate], text_shown(line, shown, sizeof shown));
    fprintf(out, "%*s  %s\n", used < COLUMN ? COLUMN - used : 0, "", rule.text);
}

/* Prints what becomes of one line of the old unit. Secrets are hidden, since the output ends up in
 * logs. */
static void explain_line(const struct service_plan *plan, const char *line, bool shows_args,
                         FILE *out)
{
    char text[HOST_PATH_MAX], program[SETTINGS_COMMAND_SHOWN_MAX];
    bool is_node = strncmp(line, "ExecStart=", strlen("ExecStart=")) == 0;
    const struct rule rule = classify_unit_line(plan, line);
    json_t *variables = environment_read_line(line), *value;
    const char *name;
    json_object_foreach(variables, name, value)
    {
        const char *shown = json_string_value(value);
        snprintf(text, sizeof text, "Environment=%s=%s", name,
                 environment_is_public(name, shown) ? shown : "***");
        print_verdict(rule.fate == FATE_LOST ? rule : find_rule(variable_rules, name), text, out);
    }
    if (strncmp(line, "SetCredential", strlen("SetCredential")) == 0)
        print_verdict(rule, "SetCredential=***", out);
    else if (strncmp(line, "Exec", strlen("Exec")) == 0 && !(is_node && shows_args))
        print_verdict(rule, settings_hide_arguments(line, program), out);
    else if (json_object_size(variables) == 0)
        print_verdict(rule, line, out);
    json_decref(variables);
}

void old_unit_explain_switch(const struct service_plan *plan, bool shows_args, FILE *out)
{
    struct unit unit;
    if (!*plan->node->unit || !unit_read(plan->host, plan->node->unit, &unit))
        return;
    fprintf(out,
            "\n%s, line by line (#: comment it out, or leave the unit disabled; !: lost; =: "
            "continues in\n" SERVICE_DROPINS "/setup.conf):\n\n",
            unit.name, plan->service);
    for (size_t i = 0; i < json_array_size(unit.lines); i++)
        explain_line(plan, in_list(unit.lines, i), shows_args, out);
    unit_clear(&unit);
}
