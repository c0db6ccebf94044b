/* Follows scheduled commands into their scripts, to see what they do to the node (jobs.h). */
#include "node/setup/jobs.h"

#include <assert.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/launch.h"
#include "node/base/shell.h"
#include "node/setup/access.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit.h"
#include "proto/base/shown.h"

#define DEPTH_MAX 3    /* scripts that run scripts */
#define SCRIPTS_MAX 50 /* that are read for one line */
#define RESTARTS "reboots this host or restarts its node, even when it is not this validator's turn"

/* What the jobs are searched for. */
struct target {
    const struct host_node *node;
    const char *unit; /* if set, only a stop or start of this unit counts, even within a turn */
};

/* The reading of one crontab, script or service. */
struct reading {
    struct target target;
    json_t *environment;
    bool has_turn;    /* the job has asked the agent for one, so what follows is in order */
    unsigned scripts; /* that were read for the present line */
    char script[HOST_PATH_MAX]; /* in which the command was found; "": in the line itself */
};

/* --- one command --- */

static bool is_name_of_node(const char *name, const struct host_node *node)
{
    return node && *name &&
           (strcmp(name, node->container) == 0 || strcmp(name, node->service) == 0 ||
            strcmp(name, node->name) == 0 || unit_matches_name(name, node->unit));
}

/* Returns whether these words reboot the host, or stop or start the node. "@reboot" is a time, and
 * `stagger reboot` waits for its turn. In a script the word "reboot" counts only where a command
 * stands, as it is common in messages. */
static bool does_command_restart(const json_t *words, const struct host_node *node, bool is_script)
{
    static const char *const verbs[] = {"restart", "try-restart", "reload-or-restart",
                                        "start",   "stop",        "kill",
                                        "pkill",   "killall",     NULL};
    static const char *const openers[] = {"",     "then", "else",      "do", "{",
                                          "sudo", "exec", "systemctl", NULL};
    static const char *const messages[] = {"echo", "printf", "logger", NULL};
    bool reboots = false, shuts = false, again = false, acts = false, is_named = false;
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *name = launch_base_name(in_list(words, i));
        bool is_command = launch_is_one_of(i > 0 ? in_list(words, i - 1) : "", openers);
        if (strcmp(name, "stagger") == 0 || (is_command && launch_is_one_of(name, messages)))
            break;
        reboots |= strcmp(name, "reboot") == 0 && (is_command || !is_script);
        shuts |= strcmp(name, "shutdown") == 0;
        again |= strcmp(name, "-r") == 0;
        acts |= launch_is_one_of(name, verbs);
        is_named |= is_name_of_node(name, node);
    }
    return reboots || (shuts && again) || (acts && is_named);
}

/* Returns whether a word is the unit's name, or a pattern for it. */
static bool is_name_of_unit(const char *word, const char *unit)
{
    return *word &&
           (unit_matches_name(word, unit) || (*word != '*' && fnmatch(word, unit, 0) == 0));
}

/* Returns whether these words stop or start the unit. The program need not be known as systemctl,
 * since a script can have that in a variable. */
static bool does_command_use_unit(const json_t *words, const char *unit)
{
    static const char *const verbs[] = {"start",
                                        "stop",
                                        "restart",
                                        "try-restart",
                                        "reload-or-restart",
                                        "try-reload-or-restart",
                                        "condrestart",
                                        "force-reload",
                                        "kill",
                                        "--now",
                                        nullptr};
    static const char *const unit_first[] = {"service", "invoke-rc.d", "systemctl", nullptr};
    static const char *const others[] = {"echo",           "printf", "logger",        "docker",
                                         "docker-compose", "podman", "supervisorctl", "pm2",
                                         nullptr};
    bool acts = false, is_named = false, takes_any_order = false;
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = in_list(words, i), *name = launch_base_name(word);
        if (!acts && !takes_any_order && launch_is_one_of(name, others))
            return false;
        is_named |= (acts || takes_any_order) && is_name_of_unit(word, unit);
        acts |= launch_is_one_of(word, verbs);
        takes_any_order |= launch_is_one_of(name, unit_first);
    }
    return acts && is_named;
}

static bool does_command_await_turn(const json_t *words)
{
    static const char *const commands[] = {"pause", "host", "wait", "ok-to-stop", NULL};
    for (size_t i = 1; i < json_array_size(words); i++)
        if (strcmp(launch_base_name(in_list(words, i - 1)), "stagger") == 0 &&
            launch_is_one_of(in_list(words, i), commands))
            return true;
    return false;
}

/* Returns the words of the `length` bytes of a command, without quotes and with its variables
 * replaced. It notes assignments, and `for NAME in WORDS` as one. */
static json_t *read_words(const char *command, size_t length, json_t *environment)
{
    char *bare = calloc(length + 1, 1);
    assert(bare);
    for (size_t i = 0, used = 0; i < length; i++)
        if (!strchr("\"'\\", command[i]))
            bare[used++] = command[i];
    json_t *plain = json_array();
    words_add(plain, bare);
    json_t *expanded = words_expand(plain, environment, false);
    json_t *words = words_split(in_list(expanded, 0));
    words_assign_all(environment, words);
    char list[HOST_PATH_MAX];
    if (strcmp(in_list(words, 0), "for") == 0 && words_join(words, list, sizeof list) &&
        strstr(list, " in "))
        (void)json_object_set_new_nocheck(environment, in_list(words, 1),
                                          json_string_nocheck(strstr(list, " in ") + 4));
    json_decref(plain);
    json_decref(expanded);
    free(bare);
    return words;
}

/* --- scripts --- */

/* Writes the path of a command's bare name: in the job's PATH, or in /usr/local. The system's own
 * folders have no script of the operator's. */
static void find_command(const struct host *host, const char *name, const json_t *environment,
                         char path[HOST_PATH_MAX])
{
    static const char *const of_system[] = {"", "/bin", "/sbin", "/usr/bin", "/usr/sbin", nullptr};
    char folders[HOST_PATH_MAX], *rest = folders;
    text_fit(folders, sizeof folders, "%s:/usr/local/sbin:/usr/local/bin",
             in_text(environment, "PATH"));
    for (const char *folder; (folder = strsep(&rest, ":")) != nullptr;)
        if (!launch_is_one_of(folder, of_system) &&
            host_has_path(host, text_fit(path, HOST_PATH_MAX, "%s/%s", folder, name)))
            return;
}

/* Writes the path that a word stands for. A bare name is a command, unless it `is_in_folder`, the
 * working one. */
static void resolve_word(const struct host *host, const char *word, bool is_in_folder,
                         const json_t *environment, char path[HOST_PATH_MAX])
{
    const char *home = in_text(environment, "HOME"), *folder = in_text(environment, "PWD");
    if (*word == '/')
        text_fit(path, HOST_PATH_MAX, "%s", word);
    else if (*word == '~')
        text_fit(path, HOST_PATH_MAX, "%s%s", home, word + 1);
    else if (is_in_folder || strchr(word, '/'))
        text_fit(path, HOST_PATH_MAX, "%s/%s", *folder ? folder : home,
                 word + (strncmp(word, "./", 2) == 0 ? 2 : 0));
    else
        find_command(host, word, environment, path);
}

static bool is_executable(const struct host *host, const char *file)
{
    char path[HOST_PATH_MAX];
    struct stat about;
    host_resolve_path(host, file, path);
    return stat(path, &about) == 0 && (about.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH));
}

static bool does_line_restart(const struct host *host, const char *line, struct reading *reading,
                              int depth);

/* Returns whether the file is a script that restarts the node. One that `is_for_shell` or is
 * executable needs no "#!". The files that it names are read with the rights of the user who can write it. */
static bool does_script_restart(const struct host *host, const char *path, bool is_for_shell,
                                struct reading *reading, int depth)
{
    char *text = reading->scripts < SCRIPTS_MAX ? host_read_text(host, path) : NULL;
    bool restarts = false;
    if (text && (is_for_shell || strncmp(text, "#!", 2) == 0 || is_executable(host, path))) {
        struct host named = *host;
        char *line = malloc(strlen(text) + 1);
        assert(line);
        if (named.reader.uid == 0)
            named.reader = access_find_controller(host, path);
        reading->scripts++;
        for (const char *rest = text; !restarts && words_read_line(&rest, line);)
            restarts = does_line_restart(&named, line, reading, depth + 1);
        free(line);
    }
    if (restarts && !*reading->script)
        text_fit(reading->script, sizeof reading->script, "%s", path);
    free(text);
    return restarts;
}

/* Returns whether any of the words is a script that restarts the node, and notes a `cd`. */
static bool do_scripts_restart(const struct host *host, const json_t *words,
                               struct reading *reading, int depth)
{
    static const char *const sources[] = {".", "source", NULL};
    char path[HOST_PATH_MAX];
    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *before = i > 0 ? in_list(words, i - 1) : "";
        bool is_folder = strcmp(before, "cd") == 0;
        bool is_for_shell = launch_is_shell(before) || launch_is_one_of(before, sources);
        resolve_word(host, in_list(words, i), is_folder || is_for_shell, reading->environment,
                     path);
        if (is_folder)
            (void)json_object_set_new_nocheck(reading->environment, "PWD",
                                              json_string_nocheck(path));
        else if (does_script_restart(host, path, is_for_shell, reading, depth))
            return true;
    }
    return false;
}

/* Returns whether a command of this line, up to its line break, restarts the node. `depth` counts
 * the scripts that have led to it. */
static bool does_line_restart(const struct host *host, const char *line, struct reading *reading,
                              int depth)
{
    bool restarts = false;
    if (depth == 0) {
        reading->scripts = 0;
        *reading->script = '\0';
    }
    while (!restarts && !reading->has_turn && !strchr("#\n", line[strspn(line, " \t")])) {
        size_t length = strcspn(line, "`;&|()\n");
        json_t *words = read_words(line, length, reading->environment);
        const struct target *target = &reading->target;
        restarts = target->unit ? does_command_use_unit(words, target->unit)
                                : does_command_restart(words, target->node, depth > 0);
        restarts =
            restarts || (depth < DEPTH_MAX && do_scripts_restart(host, words, reading, depth));
        reading->has_turn |= !target->unit && does_command_await_turn(words);
        json_decref(words);
        line += length + !strchr("\n", line[length]);
    }
    return restarts;
}

/* Makes the user's home that of the commands that follow, and their working folder. Returns false
 * if there is no such user. */
static bool enter_home(const struct host *host, const char *name, struct reading *reading)
{
    struct host_user user;
    if (!host_user(host, name, &user))
        return false;
    (void)json_object_set_new_nocheck(reading->environment, "HOME", json_string_nocheck(user.home));
    (void)json_object_del(reading->environment, "PWD");
    return true;
}

/* Adds the note about a job. `who` starts it, and `remedy` turns it off. */
static void note_job(const char *who, const struct reading *reading, const char *remedy,
                     json_t *notes)
{
    char text[3 * HOST_PATH_MAX];
    const char *through = *reading->script ? ", through " : "";
    if (reading->target.unit)
        text_fit(text, sizeof text,
                 "%s stops or starts %s%s%s. After the take-over that unit refuses both, and the "
                 "rest of the job might move the data of a running node: `%s` turns the job off",
                 who, reading->target.unit, through, reading->script, remedy);
    else
        text_fit(text, sizeof text, "%s " RESTARTS "%s%s: `%s` prevents that", who, through,
                 reading->script, remedy);
    words_add_once(notes, "%s", text_shown(text, text, sizeof text));
}

/* --- cron --- */

/* Enters the home of the user that a line of a system's crontab names after its time. */
static void enter_home_of_line(const struct host *host, const char *line, struct reading *reading)
{
    char user[65];
    const char *format = line[strspn(line, " \t")] == '@' ? "%*s %64s" : "%*s %*s %*s %*s %*s %64s";
    if (sscanf(line, format, user) == 1)
        (void)enter_home(host, user, reading);
}

/* Returns whether cron runs this file as a script, as in /etc/cron.daily, and reads no times in
 * it. */
static bool is_periodic_script(const char *file)
{
    return strncmp(file, "/etc/cron.", strlen("/etc/cron.")) == 0 &&
           strncmp(file, "/etc/cron.d/", strlen("/etc/cron.d/")) != 0;
}

/* A script is turned off as a whole: without only its stop, the rest would work on a running
 * node. */
static void note_cron_file(const struct host *host, struct target target, const char *file,
                           const char *text, json_t *notes)
{
    struct reading reading = {.target = target, .environment = json_pack("{s:s}", "HOME", "/root")};
    char remedy[HOST_PATH_MAX], who[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    const char *quote = text_is_word(file) ? "'" : "";
    bool is_script = is_periodic_script(file);
    bool is_users = strncmp(file, "/var/", strlen("/var/")) == 0 &&
                    enter_home(host, launch_base_name(file), &reading);
    struct host named = *host;
    named.reader = access_find_controller(host, file);
    shell_quote_word(file, word);
    for (unsigned number = 1; *text; number++, text += strcspn(text, "\n"), text += *text == '\n') {
        reading.has_turn &= is_script;
        if (!is_script && !is_users)
            enter_home_of_line(host, text, &reading);
        if (!does_line_restart(&named, text, &reading, 0))
            continue;
        if (is_script)
            text_fit(remedy, sizeof remedy, "sudo chmod -x %s%s%s", quote, word, quote);
        else
            text_fit(remedy, sizeof remedy, "sudo sed -i '%us/^/# /' %s%s%s", number, quote, word,
                     quote);
        note_job(target.unit ? text_fit(who, sizeof who, "cron, in %s,", file) : "cron", &reading,
                 remedy, notes);
    }
    json_decref(reading.environment);
}

static void note_cron_jobs(const struct host *host, struct target target, json_t *notes)
{
    static const char *const places[] = {"/etc/crontab", "/etc/anacrontab", "/etc/cron.*/*",
                                         "/var/spool/cron/*", "/var/spool/cron/crontabs/*"};
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        json_t *files = host_read_matching_files(host, places[i]), *text;
        const char *path;
        json_object_foreach(files, path, text)
        {
            const char *file = path + strlen(host->root);
            if (!is_periodic_script(file) || is_executable(host, file))
                note_cron_file(host, target, file, json_string_value(text), notes);
        }
        json_decref(files);
    }
}

/* --- systemd --- */

/* Writes the service that a timer starts: its Unit=, or the service with the timer's name. */
static void find_timer_service(const struct host *host, const char *timer,
                               char service[HOST_WORD_MAX])
{
    json_t *lines = unit_read_section(host, timer, "[Timer]");
    const char *named = words_find_key(lines, "Unit=");
    if (named)
        text_fit(service, HOST_WORD_MAX, "%s", named + strlen("Unit="));
    else
        text_fit(service, HOST_WORD_MAX, "%.*s.service", (int)(strlen(timer) - strlen(".timer")),
                 timer);
    json_decref(lines);
}

/* Returns whether the service is the unit itself, or stops it by Conflicts=. */
static bool does_service_displace_unit(const struct host *host, const char *service,
                                       const char *unit)
{
    static constexpr char KEY[] = "Conflicts=";
    json_auto_t *lines = unit_read_section(host, service, "[Unit]");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        if (strncmp(in_list(lines, i), KEY, strlen(KEY)) != 0)
            continue;
        json_auto_t *names = words_split(in_list(lines, i) + strlen(KEY));
        if (words_find_word(names, unit) < json_array_size(names))
            return true;
    }
    return strcmp(service, unit) == 0;
}

static void note_timer(const struct host *host, struct target target, const char *timer,
                       json_t *notes)
{
    char service[HOST_WORD_MAX], remedy[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    struct unit unit;
    find_timer_service(host, timer, service);
    if (!unit_read(host, service, &unit))
        return;
    struct reading reading = {.target = target, .environment = unit_build_environment(host, &unit)};
    text_fit(remedy, sizeof remedy, "sudo systemctl disable --now %s",
             shell_quote_word(timer, word));
    bool is_found = target.unit && does_service_displace_unit(host, service, target.unit);
    for (size_t i = 0; !is_found && i < json_array_size(unit.lines); i++) {
        const char *line = in_list(unit.lines, i), *command = line + strcspn(line, "=");
        is_found = strncmp(line, "Exec", strlen("Exec")) == 0 &&
                   does_line_restart(host, command + strspn(command, "=-+!@:"), &reading, 0);
    }
    if (is_found)
        note_job(timer, &reading, remedy, notes);
    json_decref(reading.environment);
    unit_clear(&unit);
}

static void note_jobs(const struct host *host, struct target target, json_t *notes)
{
    static const char *const places[] = {
        "/etc/systemd/system/*.wants/*.timer", "/run/systemd/system/*.wants/*.timer",
        "/usr/lib/systemd/system/*.wants/*.timer", "/run/systemd/transient/*.timer"};
    char pattern[HOST_PATH_MAX];
    note_cron_jobs(host, target, notes);
    for (size_t place = 0; place < sizeof places / sizeof *places; place++) {
        glob_t found;
        text_fit(pattern, sizeof pattern, "%s%s", host->root, places[place]);
        size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
        for (size_t i = 0; i < count; i++)
            note_timer(host, target, launch_base_name(found.gl_pathv[i]), notes);
        globfree(&found);
    }
}

void jobs_note_restarts(const struct host *host, const struct host_node *node, json_t *notes)
{
    note_jobs(host, (struct target){.node = node}, notes);
}

void jobs_note_users_of_unit(const struct host *host, const char *unit, json_t *notes)
{
    note_jobs(host, (struct target){.unit = unit}, notes);
}
