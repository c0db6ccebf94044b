/* Reviews an existing installation for rights that are wider than needed. */
#include "node/setup/tighten.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/shell.h"
#include "node/setup/dropin.h"
#include "node/setup/environment.h"
#include "node/setup/shell_words.h"

#define COMMAND_MAX (2 * SHELL_TEXT_MAX + 60)

struct review {
    struct service_plan plan;
    bool has_service;
    char setup[COMMAND_MAX]; /* the command that tightens */
};

static bool stat_host_file(const struct host *host, const char *path, struct stat *about)
{
    char whole[HOST_PATH_MAX];
    host_resolve_path(host, path, whole);
    return stat(whole, about) == 0;
}

/* Adds a note if a user other than root can change the configuration, or all can read its secrets.
 * A file in a user's own folder gets no note, unless a systemd service reads it. */
static void review_config(const struct review *review)
{
    const struct service_plan *plan = &review->plan;
    char folder[HOST_PATH_MAX];
    struct stat file, above;
    host_split_path(plan->config, folder);
    if (!stat_host_file(plan->host, plan->config, &file) ||
        !stat_host_file(plan->host, folder, &above) || !S_ISREG(file.st_mode))
        return;
    bool is_shared = above.st_mode & S_IWOTH;
    bool is_for_root = review->has_service || (above.st_uid == 0 && !is_shared);
    if (is_for_root &&
        (file.st_uid != 0 || above.st_uid != 0 || (file.st_mode & (S_IWGRP | S_IWOTH))))
        words_add_once(plan->notes,
                       "a user other than root can change %s: see that it has no command or path "
                       "that you did not write, then `%s` makes it root's",
                       plan->config, review->setup);
    else if (review->has_service && conf_has_secrets(plan->settings) && (file.st_mode & S_IROTH) &&
             (above.st_mode & S_IXOTH))
        words_add_once(
            plan->notes,
            "every user can read %s, which can hold a secret: `%s` leaves it to root and "
            "the agent",
            plan->config, review->setup);
}

/* Adds a note for each secret variable and each Exec line in the drop-in `name`, if setup has
 * written it. An earlier release copied variables verbatim, so a line break in one could add any
 * line. */
static void review_dropin(const struct review *review, const char *name)
{
    static const char *const commands[] = {"Exec*", NULL};
    const struct service_plan *plan = &review->plan;
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, SERVICE_DROPINS "/%s", plan->service, name);
    char *text = host_read_text(plan->host, path);
    json_t *lines = json_array();
    if (text && strstr(text, SERVICE_MARK))
        unit_add_service_lines(text, lines);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = in_list(lines, i);
        json_t *variables = environment_read_line(line);
        const char *secret = environment_find_secret(variables);
        if (secret)
            words_add_once(plan->notes,
                           "every user can read the variable %s in %s: `%s` moves it into a file "
                           "of root's. If it is a secret, change it",
                           secret, path, review->setup);
        if (words_match_pattern(line, commands))
            words_add_once(plan->notes,
                           "%s runs a command, which `stagger setup` never means to write: remove "
                           "the line %.*s= unless it is yours",
                           path, (int)strcspn(line, "="), line);
        json_decref(variables);
    }
    json_decref(lines);
    free(text);
}

/* Adds a note if the service's sandboxing lines are missing or outdated, or if it runs as root with
 * an EnvironmentFile= that a user can change. Without the unit, the drop-in alone gives the agent's
 * user. */
static void review_confinement(struct review *review)
{
    struct service_plan *plan = &review->plan;
    char name[HOST_WORD_MAX];
    struct unit unit;
    char *text = dropin_read_text(plan->host, plan->service);
    json_t *lines = dropin_list_first_part(text);
    const char *named = words_find_key(lines, "User=");
    snprintf(name, sizeof name, "%s.service", plan->service);
    bool has_unit = unit_read(plan->host, name, &unit);
    plan->user = named ? named + strlen("User=") : SERVICE_USER;
    if (has_unit)
        plan->user = *unit_value(&unit, "User") ? unit_value(&unit, "User") : "root";
    if (dropin_is_confined(text) && !dropin_is_current(plan, text))
        words_add_once(plan->notes,
                       "the confinement of %s no longer fits its settings, and can keep commands "
                       "from working: `%s` renews it",
                       name, review->setup);
    else if (!dropin_is_confined(text) && (has_unit || text) && strcmp(plan->user, "root") != 0)
        words_add_once(plan->notes,
                       "%s is less confined than that of a new installation: `%s` confines it from "
                       "its next start on, with its hooks",
                       name, review->setup);
    for (size_t i = 0; strcmp(plan->user, "root") == 0 && i < json_array_size(lines); i++)
        if (environment_find_writer(plan->host, in_list(lines, i)).uid != 0)
            words_add_once(plan->notes,
                           "%s runs as root, and another user can change its %s: move that file to "
                           "/etc, as root's, then `stagger check`",
                           name, in_list(lines, i));
    plan->user = NULL;
    unit_clear(&unit);
    json_decref(lines);
    free(text);
}

/* Adds a note if a .pkla file of an old polkit lets the agent's user manage all units. */
static void review_old_rules(const struct service_plan *plan)
{
    struct service_file rules;
    service_set_pkla_path(plan->service, &rules);
    char *text = host_read_text(plan->host, rules.path);
    if (text && strstr(text, "manage-units"))
        words_add_once(plan->notes,
                       "%s: polkit on this host cannot tell units apart, so the agent's user can "
                       "start and stop all of them, and new ones: that amounts to root. The driver "
                       "process needs no such rule",
                       rules.path);
    free(text);
}

void tighten_list_advice(const struct host *host, const char *config,
                         const struct settings *settings, json_t *notes)
{
    char service[SETTINGS_SERVICE_MAX], file[SHELL_TEXT_MAX], root[SHELL_TEXT_MAX];
    char whole[HOST_PATH_MAX];
    if (*config != '/' && realpath(config, whole))
        config = whole;
    struct review review = {.plan = {.host = host,
                                     .service = service,
                                     .config = config,
                                     .settings = settings,
                                     .notes = notes},
                            .has_service = settings_service(config, service) &&
                                           host_has_path(host, "/etc/systemd/system")};
    bool is_default = review.has_service && !strchr(service, '@');
    snprintf(review.setup, sizeof review.setup, "sudo stagger setup --tighten%s%s%s%s",
             is_default ? "" : " --config ", is_default ? "" : shell_quote_word(config, file),
             *host->root ? " --root " : "", *host->root ? shell_quote_word(host->root, root) : "");
    review_config(&review);
    if (!review.has_service)
        return;
    review_dropin(&review, "setup.conf");
    review_dropin(&review, "proxy.conf");
    review_confinement(&review);
    review_old_rules(&review.plan);
}
