/* Finds the node's old units, and bars them (handover.h). */
#include "node/setup/handover.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/shell.h"
#include "node/base/stderr.h"
#include "node/home/places.h"
#include "node/setup/dropin.h"
#include "node/setup/install.h"
#include "node/setup/node_unit.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

#define FOLDER "/etc/systemd/system/%s.d"
#define BAR_NAME "stagger.conf"
#define START_LINE "RefuseManualStart=yes"
#define CONDITION_LINE "ConditionPathExists=!/"
#define STOP_LINE "RefuseManualStop=yes"
#define SECTION "[Unit]"
#define DELETE_BAR_LINES "sed -i -E '\\,^(" START_LINE "|" CONDITION_LINE "|" STOP_LINE ")$,d'"

const char *handover_name_bar(const char *unit, char path[HOST_PATH_MAX])
{
    return text_fit(path, HOST_PATH_MAX, FOLDER "/" BAR_NAME, unit);
}

bool handover_is_bar_line(const char *line)
{
    static const char *const lines[] = {START_LINE, CONDITION_LINE, STOP_LINE, NULL};
    return words_match_pattern(line, lines);
}

/* What the file of a unit's bar holds. */
struct bar_file {
    enum takeover_bar bar;
    json_t *others; /* owned; the operator's lines, with their comments and sections */
};

static bool has_line(const json_t *lines, const char *line)
{
    return words_find_word(lines, line) < json_array_size(lines);
}

static struct bar_file read_bar_file(const struct host *host, const char *unit)
{
    char path[HOST_PATH_MAX];
    struct bar_file file = {TAKEOVER_UNBARRED, json_array()};
    json_auto_t *own = json_array();
    char *text = host_read_text(host, handover_name_bar(unit, path)), *rest = text;
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
        words_add(handover_is_bar_line(line) ? own : file.others, line);
    for (size_t i = json_array_size(file.others); i-- > 0;) {
        if (*in_list(file.others, i) && strcmp(in_list(file.others, i), SECTION) != 0)
            break;
        (void)json_array_remove(file.others, i);
    }
    /* Among other lines, a refusal without the condition is the operator's. A file that root's
     * umask has hidden from this user counts as a bar. An empty one is a failed write. */
    bool is_bar = has_line(own, START_LINE) &&
                  (has_line(own, CONDITION_LINE) || json_array_size(file.others) == 0);
    if (text ? is_bar : host_has_path(host, path))
        file.bar = has_line(own, STOP_LINE) ? TAKEOVER_WHOLLY_BARRED : TAKEOVER_START_BARRED;
    free(text);
    return file;
}

enum takeover_bar handover_read_bar(const struct host *host, const char *unit)
{
    const struct bar_file file = read_bar_file(host, unit);
    json_decref(file.others);
    return file.bar;
}

bool handover_has_operators_lines(const struct host *host, const char *unit)
{
    json_auto_t *others = read_bar_file(host, unit).others;
    return json_array_size(others) > 0;
}

bool handover_write_bar(const struct host *host, const char *unit, enum takeover_bar bar,
                        struct fault *fault)
{
    struct conf_owner of_file = {.mode = 0644};
    const struct conf_owner of_folder = {.mode = 0755};
    char path[HOST_PATH_MAX], folder[HOST_PATH_MAX], seen[HOST_PATH_MAX];
    struct stat about;
    json_auto_t *lines = read_bar_file(host, unit).others;
    host_split_path(handover_name_bar(unit, path), folder);
    host_resolve_path(host, path, seen);
    if (json_array_size(lines) > 0 && stat(seen, &about) == 0) /* they can hold a secret */
        of_file = (struct conf_owner){about.st_uid, about.st_gid, about.st_mode & 0777, 0};
    if (bar != TAKEOVER_UNBARRED)
        words_add(lines, SECTION "\n" START_LINE "\n" CONDITION_LINE);
    if (bar == TAKEOVER_WHOLLY_BARRED)
        words_add(lines, STOP_LINE);
    if (json_array_size(lines) > 0) {
        char *text = words_join_lines(lines);
        bool is_written = install_folder(host, folder, &of_folder, fault) &&
                          conf_replace_file(host, path, text, &of_file, NULL, fault);
        free(text);
        return is_written;
    }
    if (unlink(seen) != 0 && errno != ENOENT)
        return disk_fault(path, fault);
    host_resolve_path(host, folder, seen);
    (void)rmdir(seen); /* It stays if it has other drop-ins. */
    return true;
}

const char *handover_format_bar(const struct host *host, const char *unit, enum takeover_bar bar,
                                char line[HANDOVER_LINE_MAX])
{
    char path[HOST_PATH_MAX], folder[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    bool is_shared = handover_has_operators_lines(host, unit);
    host_split_path(handover_name_bar(unit, path), folder);
    if (bar == TAKEOVER_UNBARRED)
        return text_fit(line, HANDOVER_LINE_MAX, "%s %s", is_shared ? DELETE_BAR_LINES : "rm -f",
                        shell_quote_word(path, word));
    /* It is one command, so that it also works after `sudo`. */
    return text_fit(line, HANDOVER_LINE_MAX,
                    "sh -c 'mkdir -p \"$0\" && printf \"%s%s%s\" %s\"$0/" BAR_NAME "\"' %s",
                    is_shared ? "\\n" : "", SECTION "\\n" START_LINE "\\n" CONDITION_LINE "\\n",
                    bar == TAKEOVER_WHOLLY_BARRED ? STOP_LINE "\\n" : "", is_shared ? ">>" : ">",
                    shell_quote_word(folder, word));
}

/* Returns whether the unit starts the node of these settings. A sidecar can have the same home and
 * variables, but has a different binary. If the files do not tell, as with a script that this user
 * cannot read, it counts that `setup` has taken the node from this unit. */
static bool does_unit_start_node(const struct host *host, const struct settings *settings,
                                 const char *unit, bool was_taken_over)
{
    const char *name = settings_text(settings, SETTING_PROCESS_NAME);
    struct host_node node;
    if (!host_read_unit_node(host, unit, false, &node))
        return was_taken_over;
    bool has_command =
        !node.is_known_by_variables && (node.cosmovisor || (name && strcmp(node.name, name) == 0));
    bool starts = was_taken_over;
    if (*node.home)
        starts = host_is_same_folder(host, node.home, place_home(settings)) &&
                 (was_taken_over || has_command);
    host_node_clear(&node);
    return starts;
}

json_t *handover_list_old_units(const struct host *host, const struct settings *settings)
{
    char taken[HOST_WORD_MAX];
    json_t *found = json_array();
    if (!runtime_driver(settings)->is_parent || !place_home(settings))
        return found;
    json_t *units = unit_list_services(host);
    dropin_find_old_unit(host, place_home(settings), taken);
    if (strchr(taken, '@')) /* an instance that is disabled has no file with its name */
        words_add_once(units, "%s", taken);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const char *unit = in_list(units, i);
        if (does_unit_start_node(host, settings, unit, strcmp(unit, taken) == 0) &&
            !node_unit_runs_agent(host, unit))
            words_add(found, unit);
    }
    json_decref(units);
    return found;
}

json_t *handover_list_for_agent(const struct settings *settings)
{
    const struct host here = {.root_fd = -1};
    char own[STDERR_UNIT_MAX];
    if (!host_has_systemd(&here))
        return json_array();
    json_t *units = handover_list_old_units(&here, settings);
    stderr_find_unit(own); /* the old unit might start the agent through a compiled wrapper */
    for (size_t i = json_array_size(units); i-- > 0;)
        if (unit_matches_name(own, in_list(units, i)))
            (void)json_array_remove(units, i);
    return units;
}
