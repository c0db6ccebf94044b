/* Reads a systemd service from its unit file, drop-ins and environment files. */
#include "node/setup/unit.h"

#include <assert.h>
#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/setup/shell_words.h"
#include "proto/base/text.h"

#define SUFFIX ".service"
#define TRANSIENT_FOLDER "/run/systemd/transient"
#define BLANKS " \t"
#define USUAL_STOP_MS 90000 /* systemd's own default of DefaultTimeoutStopSec= */
#define ROOT "/root"        /* whose home %h is */
#define MARKS "@-:+!|"      /* before the program of ExecStart */

static const char *const folders[] = {UNIT_FOLDERS};
#define FOLDER_COUNT (sizeof folders / sizeof folders[0])

/* --- names --- */

static bool is_service(const char *name)
{
    size_t length = strlen(name);
    return length > strlen(SUFFIX) && strcmp(name + length - strlen(SUFFIX), SUFFIX) == 0;
}

bool unit_is_name(const char *name)
{
    return is_service(name) && words_is_name(name, ":-_.@\\");
}

bool unit_matches_name(const char *text, const char *unit)
{
    size_t length = strlen(text);
    return strncmp(text, unit, length) == 0 &&
           (!unit[length] || strcmp(unit + length, ".service") == 0);
}

/* Writes the template of an instance, such as "node@.service" for "node@0.service". Any other name
 * is copied. */
static void get_template_name(const char *name, char out[HOST_WORD_MAX])
{
    const char *at = strchr(name, '@');
    if (at)
        snprintf(out, HOST_WORD_MAX, "%.*s" SUFFIX, (int)(at - name) + 1, name);
    else
        snprintf(out, HOST_WORD_MAX, "%s", name);
}

/* Writes where `systemd-run` would have put the service's file, and returns whether it has. */
static bool find_transient_file(const struct host *host, const char *name, char path[HOST_PATH_MAX])
{
    snprintf(path, HOST_PATH_MAX, TRANSIENT_FOLDER "/%.300s%s", name,
             is_service(name) ? "" : SUFFIX);
    return *name && host_has_path(host, path);
}

bool unit_is_transient(const struct host *host, const char *name)
{
    char path[HOST_PATH_MAX];
    return find_transient_file(host, name, path);
}

/* Writes the path of the unit's file. Returns false if there is none, or it is masked. */
static bool find_unit_file(const struct host *host, const char *name, char path[HOST_PATH_MAX])
{
    char from[HOST_WORD_MAX], seen[HOST_PATH_MAX], target[HOST_PATH_MAX];
    if (is_service(name) && find_transient_file(host, name, path))
        return true;
    get_template_name(name, from);
    for (size_t i = 0; i < FOLDER_COUNT; i++) {
        snprintf(path, HOST_PATH_MAX, "%s/%s", folders[i], from);
        snprintf(seen, sizeof seen, "%.2000s%.2000s", host->root, path);
        if (disk_link(AT_FDCWD, seen, target, sizeof target) && strcmp(target, "/dev/null") == 0)
            return false;
        if (host_has_path(host, path))
            return true;
    }
    return false;
}

/* Returns whether the file is a link to a service with a different name, and so only an alias of
 * it. */
static bool is_alias(const char *path, const char *name)
{
    char target[HOST_PATH_MAX];
    if (!disk_link(AT_FDCWD, path, target, sizeof target))
        return false;
    const char *other = launch_base_name(target);
    return is_service(other) && strcmp(other, name) != 0 && !strchr(other, '@');
}

/* Adds the services in a folder to the object `names`, with those in its .wants and .requires
 * folders, where instances of templates are found. */
static void collect_service_names(const char *path, bool inside, json_t *names)
{
    DIR *LISTED list = opendir(path);
    for (const char *name; (name = disk_next(list)) != NULL;) {
        char whole[HOST_PATH_MAX];
        const char *dot = strrchr(name, '.');
        snprintf(whole, sizeof whole, "%.3000s/%s", path, name);
        if (!inside && dot && (strcmp(dot, ".wants") == 0 || strcmp(dot, ".requires") == 0))
            collect_service_names(whole, true, names);
        else if (unit_is_name(name) && !strstr(name, "@.") && !is_alias(whole, name))
            (void)json_object_set_new_nocheck(names, name, json_null());
    }
}

json_t *unit_list_services(const struct host *host)
{
    json_t *names = json_object();
    char path[HOST_PATH_MAX];
    assert(names);
    for (size_t i = 0; i < FOLDER_COUNT; i++) {
        host_resolve_path(host, folders[i], path);
        collect_service_names(path, false, names);
    }
    json_t *sorted = words_list_sorted_keys(names);
    json_decref(names);
    return sorted;
}

/* --- specifiers --- */

/* Returns what the systemd specifier %c stands for in the unit `name`, or NULL if it is left as it
 * is. The result can be in `out`. */
static const char *expand_specifier(const char *name, const char *home, char c,
                                    char out[HOST_WORD_MAX])
{
    static const char *const usual[128] = {
        ['%'] = "%",    ['u'] = "root", ['U'] = "0",        ['S'] = "/var/lib",
        ['E'] = "/etc", ['t'] = "/run", ['L'] = "/var/log", ['C'] = "/var/cache",
    };
    const char *at = strchr(name, '@');
    size_t stem = strlen(name) - strlen(SUFFIX), begin = at ? (size_t)(at + 1 - name) : stem;
    switch (c) {
    case 'h':
        return home;
    case 'n':
        return name;
    case 'N':
        snprintf(out, HOST_WORD_MAX, "%.*s", (int)stem, name);
        return out;
    case 'p':
        snprintf(out, HOST_WORD_MAX, "%.*s", (int)(begin - (at != NULL)), name);
        return out;
    case 'i':
    case 'I':
        snprintf(out, HOST_WORD_MAX, "%.*s", (int)(stem - begin), name + begin);
        return out;
    case 'H':
        return gethostname(out, HOST_WORD_MAX) == 0 ? out : NULL;
    default:
        return c > 0 ? usual[(int)c] : NULL;
    }
}

/* Returns a copy of the text with systemd's % specifiers replaced, to be freed. */
static char *expand_specifiers(const char *name, const char *home, const char *text)
{
    char *whole = NULL, memory[HOST_WORD_MAX];
    size_t size = 0;
    FILE *out = open_memstream(&whole, &size);
    assert(out);
    for (; *text; text++) {
        const char *value = *text == '%' ? expand_specifier(name, home, text[1], memory) : NULL;
        if (value) {
            fputs(value, out);
            text++;
        } else {
            fputc(*text, out);
        }
    }
    (void)fclose(out);
    return whole;
}

/* --- its lines --- */

/* Rewrites "Key = value" as "Key=value" in place. Returns the value, or NULL if the line is not an
 * assignment. */
static char *trim_assignment(char *line)
{
    char *equals = strchr(line, '=');
    if (!equals)
        return NULL;
    *equals = '\0';
    const char *value = text_trim(equals + 1);
    char *end = line + strlen(text_trim(line));
    *end++ = '=';
    memmove(end, value, strlen(value) + 1);
    return end;
}

/* Returns the value of a line "Key=value", or NULL if it has a different key. */
static const char *get_value_for_key(const char *line, const char *key)
{
    size_t length = strlen(key);
    return strncmp(line, key, length) == 0 && line[length] == '=' ? line + length + 1 : NULL;
}

/* Appends a "Key=value" line to `lines`. Without `has_value` it removes the key's earlier lines
 * instead, as systemd does. An empty CapabilityBoundingSet= is also appended, since it means no
 * capabilities. */
static void apply_assignment(json_t *lines, const char *line, bool has_value)
{
    for (size_t i = has_value ? 0 : json_array_size(lines); i-- > 0;)
        if (strncmp(in_list(lines, i), line, strlen(line)) == 0)
            (void)json_array_remove(lines, i);
    if (has_value || get_value_for_key(line, "CapabilityBoundingSet"))
        words_add(lines, line);
}

/* Adds a section's assignments to `lines`: the effective ones, or with `keeps_all` all as
 * written. */
static void add_section_lines(const char *text, const char *section, bool keeps_all, json_t *lines)
{
    char *line = malloc(strlen(text) + 1);
    bool inside = false;
    assert(line);
    while (words_read_line(&text, line)) {
        char *first = line + strspn(line, BLANKS);
        if (*first == '[') {
            inside = strncmp(first, section, strlen(section)) == 0;
            continue;
        }
        const char *value = inside ? trim_assignment(first) : NULL;
        if (value)
            apply_assignment(lines, first, keeps_all || *value);
    }
    free(line);
}

void unit_add_service_lines(const char *text, json_t *lines)
{
    add_section_lines(text, "[Service]", true, lines);
}

/* Applies the assignments in one section of a unit file to `lines`. */
static void add_file_section(const struct host *host, const char *path, const char *section,
                             json_t *lines)
{
    char *text = host_read_text(host, path);
    if (text)
        add_section_lines(text, section, false, lines);
    free(text);
}

/* --- drop-ins --- */

/* Adds each .conf file in NAME.d of all unit folders to the object `found`, with the first path
 * that has that file name. */
static void collect_dropin_paths(const struct host *host, const char *name, json_t *found)
{
    char folder[HOST_PATH_MAX], path[HOST_PATH_MAX];
    for (size_t i = 0; i < FOLDER_COUNT; i++) {
        snprintf(folder, sizeof folder, "%s/%s.d", folders[i], name);
        host_resolve_path(host, folder, path);
        DIR *LISTED list = opendir(path);
        for (const char *file; (file = disk_next(list)) != NULL;) {
            const char *dot = strrchr(file, '.');
            if (!dot || strcmp(dot, ".conf") != 0 || json_object_get(found, file))
                continue;
            snprintf(path, sizeof path, "%.3000s/%s", folder, file);
            (void)json_object_set_new_nocheck(found, file, json_string_nocheck(path));
        }
    }
}

/* Returns a new object with the paths of the drop-ins of a unit and of its template. */
static json_t *find_dropins(const struct host *host, const char *name)
{
    char from[HOST_WORD_MAX];
    json_t *found = json_object();
    assert(found);
    get_template_name(name, from);
    collect_dropin_paths(host, name, found);
    if (strcmp(from, name) != 0)
        collect_dropin_paths(host, from, found);
    return found;
}

/* Applies one section of these drop-ins to `lines`, in the order of their names. */
static void apply_dropins(const struct host *host, json_t *found, const char *section,
                          json_t *lines)
{
    json_auto_t *names = words_list_sorted_keys(found);
    for (size_t i = 0; i < json_array_size(names); i++)
        add_file_section(host, in_text(found, in_list(names, i)), section, lines);
}

static void add_dropin_sections(const struct host *host, const char *name, const char *section,
                                json_t *lines)
{
    json_auto_t *found = find_dropins(host, name);
    apply_dropins(host, found, section, lines);
}

/* Returns a new list of systemd's own settings, which have the defaults of all units. */
static json_t *read_manager_lines(const struct host *host)
{
    json_t *lines = json_array();
    assert(lines);
    add_file_section(host, "/etc/systemd/system.conf", "[Manager]", lines);
    /* .d, beside the folders of units */
    add_dropin_sections(host, "../system.conf", "[Manager]", lines);
    return lines;
}

/* --- variables --- */

/* Adds the variables that the lines with this key assign, such as Environment=, to
 * `environment`. */
static void add_assigned_variables(const json_t *lines, const char *key, json_t *environment)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *value = get_value_for_key(in_list(lines, i), key);
        json_t *words = value ? words_split(value) : NULL;
        words_assign_all(environment, words);
        json_decref(words);
    }
}

/* Returns a new object with systemd's DefaultEnvironment, which every service has. */
static json_t *read_default_environment(const struct host *host)
{
    json_t *lines = read_manager_lines(host), *environment = json_object();
    assert(environment);
    add_assigned_variables(lines, "DefaultEnvironment", environment);
    json_decref(lines);
    return environment;
}

/* Adds the NAME=value lines of an EnvironmentFile='s text to `environment`, without their
 * quotes. */
static void parse_environment_file(const char *text, json_t *environment)
{
    char *line = malloc(strlen(text) + 1);
    assert(line);
    while (words_read_line(&text, line)) {
        char *first = line + strspn(line, BLANKS);
        char *value = trim_assignment(first);
        if (value && strpbrk(value, "\"'\\")) { /* else blanks may stand in it */
            json_t *words = words_split(value);
            const char *whole = in_list(words, 0); /* which is no longer */
            memcpy(value, whole, strlen(whole) + 1);
            json_decref(words);
        }
        (void)words_assign(environment, first);
    }
    free(line);
}

/* Adds the variables of each EnvironmentFile= to the unit. A path can have wildcards, and a leading
 * '-' if it is optional. */
static void read_environment_files(const struct host *host, struct unit *unit)
{
    for (size_t i = 0; i < json_array_size(unit->lines); i++) {
        const char *pattern = get_value_for_key(in_list(unit->lines, i), "EnvironmentFile"), *path;
        json_t *texts =
                   pattern ? host_read_matching_files(host, pattern + (*pattern == '-')) : NULL,
               *text;
        json_object_foreach(texts, path, text)
            parse_environment_file(json_string_value(text), unit->environment);
        json_decref(texts);
    }
}

json_t *unit_build_environment(const struct host *host, const struct unit *unit)
{
    json_t *environment = json_copy(unit->environment);
    const char *name = unit_value(unit, "User");
    struct host_user user;
    if (!*in_text(environment, "HOME") && host_user(host, *name ? name : "root", &user))
        (void)json_object_set_new_nocheck(environment, "HOME", json_string_nocheck(user.home));
    return environment;
}

bool unit_is_default_variable(const struct host *host, const char *variable)
{
    json_t *environment = read_default_environment(host);
    bool all = *in_text(environment, variable);
    json_decref(environment);
    return all;
}

/* --- the whole unit --- */

/* Returns a new list of the program and arguments in an ExecStart value, up to a lone ';'. Words
 * are split before specifiers are replaced, so that a blank in one stays. */
static json_t *split_exec_start(const char *name, const char *home, const char *exec)
{
    const char *text = exec + strspn(exec, MARKS);
    bool renamed = memchr(exec, '@', (size_t)(text - exec)) != NULL;
    json_t *words = words_split(text + strspn(text, BLANKS)), *replaced = json_array();
    assert(replaced);
    for (size_t i = 0; i < json_array_size(words) && strcmp(in_list(words, i), ";") != 0; i++) {
        char *whole = expand_specifiers(name, home, in_list(words, i));
        if (!renamed || i != 1) /* the second word is what it is called */
            words_add(replaced, whole);
        free(whole);
    }
    json_decref(words);
    return replaced;
}

/* Returns whether a unit's line specifies a file that systemd opens itself, before it switches to
 * the user. */
static bool is_opened_as_root(const char *line)
{
    return get_value_for_key(line, "EnvironmentFile") || strncmp(line, "Standard", 8) == 0;
}

/* Replaces the % specifiers in all the unit's lines. %h becomes `home`, but /root in the paths that
 * systemd opens itself. */
static void expand_unit_specifiers(struct unit *unit, const char *home)
{
    for (size_t i = 0; i < json_array_size(unit->lines); i++) {
        const char *line = in_list(unit->lines, i);
        char *whole = expand_specifiers(unit->name, is_opened_as_root(line) ? ROOT : home, line);
        (void)json_array_set_new(unit->lines, i, json_string_nocheck(whole));
        free(whole);
    }
}

/* Returns whether a path of the unit such as "%h/.gaia" exists under this home. */
static bool has_unit_paths_in_home(const struct host *host, const struct unit *unit,
                                   const char *home)
{
    char path[HOST_PATH_MAX];
    bool found = false;
    for (size_t i = 0; !found && i < json_array_size(unit->lines); i++) {
        const char *line = in_list(unit->lines, i);
        char *whole = expand_specifiers(unit->name, "%h", is_opened_as_root(line) ? "" : line);
        for (const char *at = whole; !found && (at = strstr(at, "%h/")); at++) {
            snprintf(path, sizeof path, "%.2000s%.*s", home, (int)strcspn(at + 2, BLANKS "\"';:"),
                     at + 2);
            found = host_has_path(host, path);
        }
        free(whole);
    }
    return found;
}

/* Writes what %h stands for: root's home, as in systemd, or that of User= (which can be "%i") if
 * the unit's paths are only there. */
static void choose_home_for_specifier(const struct host *host, const struct unit *unit,
                                      char home[HOST_PATH_MAX])
{
    struct host_user user;
    char *name = expand_specifiers(unit->name, ROOT, unit_value(unit, "User"));
    bool other = *name && host_user(host, name, &user) &&
                 !has_unit_paths_in_home(host, unit, ROOT) &&
                 (has_unit_paths_in_home(host, unit, user.home) ||
                  strcmp(unit_value(unit, "WorkingDirectory"), "%h") == 0);
    snprintf(home, HOST_PATH_MAX, "%s", other ? user.home : ROOT);
    free(name);
}

const char *unit_value(const struct unit *unit, const char *key)
{
    for (size_t i = json_array_size(unit->lines); i-- > 0;) {
        const char *value = get_value_for_key(in_list(unit->lines, i), key);
        if (value)
            return value;
    }
    return "";
}

/* Parses a span of systemd.time(7), such as "90", "5min" or "1m 30sec". Returns -1 if it is
 * none. */
static int64_t parse_time_span_ms(const char *text)
{
    static const struct {
        const char *start;
        double ms;
    } units[] = {{"ms", 1},      {"us", 0.001},   {"s", 1000},      {"m", 60000},
                 {"h", 3600000}, {"d", 86400000}, {"w", 604800000}, {"", 1000}};
    double sum_ms = 0;
    for (char *end = NULL; *text; text += strspn(text, "abcdefghijklmnopqrstuvwxyz" BLANKS)) {
        if (!isdigit((unsigned char)*text))
            return -1;
        double number = strtod(text, &end);
        if (number > INT32_MAX)
            return -1;
        text = end + strspn(end, BLANKS);
        size_t unit = 0;
        while (strncmp(text, units[unit].start, strlen(units[unit].start)) != 0)
            unit++;
        sum_ms += number * units[unit].ms;
    }
    return sum_ms < (double)INT64_MAX ? (int64_t)sum_ms : -1;
}

/* Returns the last valid timeout that either key sets: INT64_MAX for ever, or 0 if there is none. */
static int64_t find_timeout_ms(const json_t *lines, const char *key, const char *other_key)
{
    for (size_t i = json_array_size(lines); i-- > 0;) {
        const char *value = get_value_for_key(in_list(lines, i), key);
        value = value ? value : get_value_for_key(in_list(lines, i), other_key);
        if (!value)
            continue;
        int64_t ms = strcmp(value, "infinity") == 0 ? 0 : parse_time_span_ms(value);
        if (ms >= 0)
            return ms > 0 ? ms : INT64_MAX;
    }
    return 0;
}

int64_t unit_find_stop_timeout_ms(const struct host *host, const char *name)
{
    json_auto_t *own = json_array(), *defaults = read_manager_lines(host);
    json_auto_t *dropins = find_dropins(host, name);
    char path[HOST_PATH_MAX];
    collect_dropin_paths(host, "service", dropins); /* those of all services */
    if (find_unit_file(host, name, path))
        add_file_section(host, path, "[Service]", own);
    apply_dropins(host, dropins, "[Service]", own);
    int64_t ms = find_timeout_ms(own, "TimeoutStopSec", "TimeoutSec");
    if (ms == 0)
        ms = find_timeout_ms(defaults, "DefaultTimeoutStopSec", "DefaultTimeoutStopSec");
    return ms > 0 ? ms : USUAL_STOP_MS;
}

json_t *unit_read_section(const struct host *host, const char *name, const char *section)
{
    char path[HOST_PATH_MAX];
    struct unit unit = {.lines = json_array()};
    assert(unit.lines);
    snprintf(unit.name, sizeof unit.name, "%s", name);
    if (!find_unit_file(host, name, path))
        return unit.lines;
    add_file_section(host, path, section, unit.lines);
    add_dropin_sections(host, name, section, unit.lines);
    if (is_service(name))
        expand_unit_specifiers(&unit, ROOT);
    return unit.lines;
}

void unit_clear(struct unit *unit)
{
    json_decref(unit->lines);
    json_decref(unit->words);
    json_decref(unit->environment);
    *unit = (struct unit){.name = ""};
}

bool unit_read(const struct host *host, const char *name, struct unit *unit)
{
    char path[HOST_PATH_MAX], home[HOST_PATH_MAX];
    const char *exec = NULL;
    *unit = (struct unit){.name = ""};
    if (!find_unit_file(host, name, path))
        return false;
    snprintf(unit->name, sizeof unit->name, "%s", name);
    unit->lines = json_array();
    assert(unit->lines);
    add_file_section(host, path, "[Service]", unit->lines);
    add_dropin_sections(host, name, "[Service]", unit->lines);
    for (size_t i = 0; !exec && i < json_array_size(unit->lines); i++)
        /* of a oneshot the first counts */
        exec = get_value_for_key(in_list(unit->lines, i), "ExecStart");
    if (!exec) {
        unit_clear(unit);
        return false;
    }
    choose_home_for_specifier(host, unit, home);
    json_t *command = split_exec_start(name, home, exec);
    expand_unit_specifiers(unit, home);
    unit->environment = read_default_environment(host);
    add_assigned_variables(unit->lines, "Environment", unit->environment);
    read_environment_files(host, unit);
    json_t *environment = unit_build_environment(host, unit);
    unit->words = words_expand(command, environment, true);
    json_decref(environment);
    json_decref(command);
    return true;
}
