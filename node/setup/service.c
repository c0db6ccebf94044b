/* Builds the files of the agent's service: drop-ins, polkit rules and proxy variables. */
#include "node/setup/service.h"

#include <assert.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/runtime/runtime.h"
#include "node/setup/dropin.h"
#include "node/setup/environment.h"
#include "node/setup/journal_socket.h"
#include "node/setup/shell_words.h"

#define MANAGE_UNITS "org.freedesktop.systemd1.manage-units"

void service_add_variable(const struct service_plan *plan, const char *name, const char *value,
                          json_t *lines, json_t *secrets)
{
    if (!environment_add(name, value, lines, secrets))
        words_add_once(plan->notes,
                       "the variable %s is lost: its value has a line break or another character "
                       "that cannot be shown",
                       name);
}

/* --- the Engine --- */

/* Writes the path of the container engine's socket. Returns false if the driver uses none. */
static bool find_engine_socket(const struct host *host, const struct settings *settings,
                               char path[HOST_PATH_MAX])
{
    enum setting socket = runtime_setting(runtime_driver(settings), FOUND_ENGINE);
    if (socket != SETTING_COUNT)
        host_resolve_path(host, settings_text(settings, socket), path);
    return socket != SETTING_COUNT;
}

bool service_needs_root(const struct host *host, const struct settings *settings)
{
    char path[HOST_PATH_MAX];
    struct stat about;
    return host->root_fd < 0 && find_engine_socket(host, settings, path) &&
           stat(path, &about) == 0 && about.st_gid == 0;
}

void service_find_engine_group(const struct host *host, const struct settings *settings,
                               char group[65])
{
    char path[HOST_PATH_MAX];
    struct stat about;
    gid_t gid;
    *group = '\0';
    if (!find_engine_socket(host, settings, path))
        return;
    const struct group *entry =
        host->root_fd < 0 && stat(path, &about) == 0 ? getgrgid(about.st_gid) : NULL;
    if (entry && entry->gr_gid)
        snprintf(group, 65, "%s", entry->gr_name);
    else if (host_find_group(host, "docker", &gid))
        snprintf(group, 65, "docker");
}

/* --- polkit --- */

/* Returns whether the user can stop and start the node's unit without a new polkit rule: root can,
 * and so can the default service's user through the packaged rule. That reads the configuration as
 * a separate user, so it fails if the file has secrets. */
static bool can_already_manage_unit(const struct host *host, const char *service,
                                    const struct settings *settings, const char *user)
{
    static const char *const installed[] = {SERVICE_INSTALLED_RULES};
    return strcmp(user, "root") == 0 ||
           (strcmp(user, SERVICE_USER) == 0 && !strchr(service, '@') &&
            !conf_has_secrets(settings) &&
            (host_has_path(host, installed[0]) || host_has_path(host, installed[1])));
}

/* Prints a polkit rule that lets the user who matches the condition `user` manage only the node's
 * unit. */
static void print_polkit_rule(const struct host_node *node, const char *user, FILE *out)
{
    char unit[2 * HOST_WORD_MAX], *to = unit;
    for (const char *from = node->unit; *from; *to++ = *from++)
        if (*from == '\\') /* the only character of a unit's name that JavaScript would read */
            *to++ = '\\';
    *to = '\0';
    fprintf(out,
            "// " SERVICE_MARK ": the agent may stop and start its node, and nothing else.\n"
            "polkit.addRule(function (action, subject) {\n"
            "    if (action.id == \"org.freedesktop.systemd1.manage-units\" && %s &&\n"
            "        action.lookup(\"unit\") == \"%s\")\n"
            "        return polkit.Result.YES;\n"
            "});\n",
            user, unit);
}

/* Returns whether polkit predates JavaScript rules: Debian 11, and Ubuntu up to 22.04. */
static bool polkit_is_old(const struct host *host)
{
    return host_has_path(host, "/etc/polkit-1/localauthority") &&
           !host_has_path(host, "/usr/share/polkit-1/rules.d/50-default.rules") &&
           !host_has_path(host, "/etc/polkit-1/rules.d/50-default.rules");
}

/* Prints the .pkla entry for an old polkit that lets the user manage units, reboot the host, or
 * both. Prints nothing if neither is needed. */
static void print_pkla_rule(const struct settings *settings, bool manages, const char *user,
                            FILE *out)
{
    bool boots = settings_given(settings, SETTING_AGENT_REBOOT_REQUIRED);
    if (!manages && !boots)
        return;
    fprintf(out,
            "# " SERVICE_MARK ": this polkit cannot tell one unit from another.\n"
            "[stagger]\n"
            "%s\n"
            "Action=%s%s\n"
            "ResultAny=yes\n",
            user, manages ? MANAGE_UNITS ";" : "", boots ? "org.freedesktop.login1.reboot*" : "");
}

void service_set_pkla_path(const char *service, struct service_file *file)
{
    const char *at = strchr(service, '@');
    snprintf(file->path, sizeof file->path,
             "/etc/polkit-1/localauthority/50-local.d/50-stagger%s%s.pkla", at ? "-" : "",
             at ? at + 1 : "");
}

/* Returns a new list of a file's lines, without comments and blank ones. `text` can be NULL. */
static json_t *list_lines(const char *text)
{
    json_t *lines = json_array();
    char *line = text ? strdup(text) : NULL;
    while (line && words_read_line(&text, line))
        words_add(lines, line);
    free(line);
    return lines;
}

bool service_replaces_operators_file(const struct service_plan *plan,
                                     const struct service_file *file)
{
    char *there = file->text ? host_read_text(plan->host, file->path) : NULL;
    /* --tighten is asked to move secrets out of the lines that stay. */
    bool is_exempt = (there && strstr(there, SERVICE_MARK)) || (plan->tightens && plan->continues);
    json_auto_t *before = list_lines(is_exempt ? NULL : there);
    json_auto_t *after = list_lines(file->text);
    free(there);
    for (size_t i = 0; i < json_array_size(before); i++) {
        const char *line = in_list(before, i);
        bool is_overruled = plan->names_user && strncmp(line, "User=", strlen("User=")) == 0;
        if (!is_overruled && words_find_word(after, line) == json_array_size(after))
            return true;
    }
    return false;
}

bool service_newly_grants_all_units(const struct host *host, const struct service_file *file)
{
    if (!file->text || !strstr(file->text, MANAGE_UNITS))
        return false;
    char *there = host_read_text(host, file->path);
    json_auto_t *before = list_lines(there && strstr(there, MANAGE_UNITS) ? there : NULL);
    json_auto_t *after = list_lines(file->text);
    free(there);
    const char *user = words_find_key(after, "Identity=");
    return user && words_find_word(before, user) == json_array_size(before);
}

/* Replaces the planned text of a file by the existing one if the node and driver stay the same and
 * --user is not given, so that the operator's edits survive. A file that setup has written and that
 * lacks `user` is outdated, and is not kept. */
static void keep_operators_text(const struct service_plan *plan, const char *user,
                                struct service_file *file)
{
    char *there = file->text ? host_read_text(plan->host, file->path) : NULL;
    bool is_outdated = there && strstr(there, SERVICE_MARK) && !strstr(there, user);
    bool stays = there && plan->continues && !plan->names_user && !is_outdated;
    free(stays ? file->text : there);
    if (stays)
        file->text = there;
}

/* Builds the polkit file that lets the agent stop and start the node's unit, if one is needed. */
static void build_polkit_file(const struct service_plan *plan,
                              struct service_file files[SERVICE_FILES])
{
    const struct host_node *node = plan->node;
    bool manages = runtime_driver(plan->settings)->keeper == KEEPER_UNIT && node && *node->unit;
    bool is_old = polkit_is_old(plan->host) && strcmp(plan->user, "root") != 0;
    struct service_file *file = &files[is_old ? SERVICE_POLKIT_PKLA : SERVICE_POLKIT_RULES];
    char user[100];
    size_t size = 0;
    FILE *out = open_memstream(&file->text, &size);
    assert(out);
    snprintf(user, sizeof user, is_old ? "Identity=unix-user:%s" : "subject.user == \"%s\"",
             plan->user);
    if (is_old)
        print_pkla_rule(plan->settings, manages, user, out);
    else if (manages &&
             !can_already_manage_unit(plan->host, plan->service, plan->settings, plan->user))
        print_polkit_rule(node, user, out);
    (void)fclose(out);
    if (size == 0) {
        free(file->text);
        file->text = NULL;
    }
    keep_operators_text(plan, user, file);
}

/* --- proxies --- */

/* Returns a new object with the host's proxy variables, from our environment or /etc/environment.
 * PAM reads that file for logins, and nothing does for services. */
static json_t *find_proxies(const struct host *host)
{
    static const char *const names[] = {"http_proxy", "https_proxy", "all_proxy", "no_proxy",
                                        "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"};
    char *text = host_read_text(host, "/etc/environment"), *line = text ? strdup(text) : NULL;
    json_t *known = json_object(), *proxies = json_object();
    for (const char *rest = text; line && words_read_line(&rest, line);) {
        json_t *words = words_split(line);
        words_assign_all(known, words);
        json_decref(words);
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const char *own = host->root_fd < 0 ? getenv(names[i]) : NULL;
        const char *value = own ? own : in_text(known, names[i]);
        if (*value)
            (void)json_object_set_new_nocheck(proxies, names[i], json_string_nocheck(value));
    }
    json_decref(known);
    free(line);
    free(text);
    return proxies;
}

/* Builds the drop-in and the secret file that give the host's proxy variables to the service. */
static void build_proxy_files(const struct service_plan *plan, struct service_file *dropin,
                              struct service_file *variables)
{
    json_t *proxies = find_proxies(plan->host), *secrets = json_object(), *value;
    char *there = host_read_text(plan->host, dropin->path);
    bool keeps = there && (!strstr(there, SERVICE_MARK) ||
                           (plan->continues && !plan->names_user && json_object_size(proxies) > 0));
    char *hidden = keeps ? host_read_text(plan->host, variables->path) : NULL;
    json_t *lines = dropin_list_first_part(keeps ? there : NULL);
    const char *name;
    if (keeps && plan->tightens)
        dropin_hide_secrets(plan, lines, secrets);
    if (!keeps && json_object_size(proxies) > 0) {
        words_add(lines, "# " SERVICE_MARK ": how this host reaches the web.");
        words_add(lines, "[Service]");
        json_object_foreach(proxies, name, value)
            service_add_variable(plan, name, json_string_value(value), lines, secrets);
    }
    if (json_object_size(secrets) > 0)
        words_add_once(lines, "EnvironmentFile=%s", variables->path);
    dropin->text = json_array_size(lines) > 0 ? words_join_lines(lines) : NULL;
    variables->text = environment_write_file(hidden, secrets);
    json_decref(lines);
    json_decref(secrets);
    json_decref(proxies);
    free(hidden);
    free(there);
}

void service_build_files(const struct service_plan *plan, struct service_file files[SERVICE_FILES])
{
    static const char *const dropins[SERVICE_FILES] = {[SERVICE_VARIABLES] = "setup.env",
                                                       [SERVICE_UNIT] = "setup.conf",
                                                       [SERVICE_PROXY_VARIABLES] = "proxy.env",
                                                       [SERVICE_PROXY] = "proxy.conf"};
    const char *at = strchr(plan->service, '@');
    for (int i = 0; i < SERVICE_FILES; i++) {
        bool is_secret = i == SERVICE_VARIABLES || i == SERVICE_PROXY_VARIABLES;
        files[i] = (struct service_file){.mode = is_secret ? 0600 : 0644};
        if (dropins[i])
            snprintf(files[i].path, sizeof files->path, SERVICE_DROPINS "/%s", plan->service,
                     dropins[i]);
    }
    snprintf(files[SERVICE_POLKIT_RULES].path, sizeof files->path,
             "/etc/polkit-1/rules.d/50-stagger%s%s.rules", at ? "-" : "", at ? at + 1 : "");
    service_set_pkla_path(plan->service, &files[SERVICE_POLKIT_PKLA]);
    dropin_write_texts(plan, &files[SERVICE_UNIT], &files[SERVICE_VARIABLES]);
    build_polkit_file(plan, files);
    journal_socket_build_files(plan, files);
    build_proxy_files(plan, &files[SERVICE_PROXY], &files[SERVICE_PROXY_VARIABLES]);
}
