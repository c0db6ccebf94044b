/* Talks to systemd through its own command, so that a dry run prints what a real one does. */
#include "node/setup/systemctl.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/spawn.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit.h"
#include "proto/base/text.h"

#define FOLDER "/etc/systemd/system"
#define WORDS_MAX 32
#define OUTPUT_MAX (256L * 1024)

/* Runs the command with its output in this file, and returns its status as spawn_status() does. */
static int run_to_end(const struct shell_line *command, int output)
{
    char *argv[WORDS_MAX + 1] = {NULL}, **environment = spawn_environment(NULL);
    struct identity started;
    for (uint32_t i = 0; i < command->count && i < WORDS_MAX; i++)
        argv[i] = (char *)shell_word_at(command, i);
    const struct spawn spawn = {
        .argv = argv, .environment = environment, .output = output, .held = -1, .session = true};
    int OPENED process = environment ? spawn_run(&spawn, &started) : -1;
    free(environment);
    if (process < 0) {
        dprintf(output, "%s\n", strerror(errno));
        return INT_MIN;
    }
    struct pollfd end = {.fd = process, .events = POLLIN};
    while (poll(&end, 1, -1) < 0 && errno == EINTR)
        continue;
    return spawn_status(started.pid);
}

char *systemctl_read_output(const struct shell_line *command, struct fault *fault)
{
    char line[SHELL_TEXT_MAX];
    int OPENED file = memfd_create("output", MFD_CLOEXEC);
    if (file < 0) {
        (void)disk_fault("no file for a command's output", fault);
        return NULL;
    }
    if (!shell_has_command(command)) {
        (void)fault_set(fault, "a name or a path is too long for a command");
        return NULL;
    }
    int status = run_to_end(command, file);
    off_t size = lseek(file, 0, SEEK_END);
    char *output = calloc(1, OUTPUT_MAX + 1);
    assert(output);
    (void)!pread(file, output, OUTPUT_MAX, size > OUTPUT_MAX ? size - OUTPUT_MAX : 0);
    if (status == 0)
        return output;
    const char *said = text_trim(output), *last = strrchr(said, '\n');
    (void)fault_set(fault, "\"%.150s\" has failed: %.200s", shell_write_line(command, line),
                    last ? last + 1 : said);
    free(output);
    return NULL;
}

bool systemctl_run_command(const struct shell_line *command, struct fault *fault)
{
    char *output = systemctl_read_output(command, fault);
    bool has_worked = output != NULL;
    free(output);
    return has_worked;
}

/* Returns a new object with the properties that the option names, or NULL with a fault. */
static json_t *show_properties(const char *unit, const char *option, struct fault *fault)
{
    const struct shell_line show = SHELL_LINE("systemctl", "show", option, unit);
    char *output = systemctl_read_output(&show, fault), *rest = NULL;
    if (!output)
        return NULL;
    json_t *told = json_object();
    for (char *line = strtok_r(output, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest))
        (void)words_assign(told, line);
    free(output);
    return told;
}

static bool has_value(const json_t *properties, const char *name, const char *value)
{
    return strcmp(in_text(properties, name), value) == 0;
}

static bool is_active(const json_t *properties)
{
    bool is_down = has_value(properties, "ActiveState", "inactive") ||
                   has_value(properties, "ActiveState", "failed");
    return !is_down || strtoul(in_text(properties, "Job"), NULL, 10) > 0;
}

bool systemctl_read_state(const char *unit, struct systemctl_state *state, struct fault *fault)
{
    json_t *told =
        show_properties(unit,
                        "--property=LoadState,ActiveState,Job,MainPID,NRestarts,NeedDaemonReload,"
                        "RefuseManualStart,RefuseManualStop",
                        fault);
    if (!told)
        return false;
    bool is_told = *in_text(told, "ActiveState");
    *state = (struct systemctl_state){
        .is_loaded = has_value(told, "LoadState", "loaded"),
        .is_active = is_active(told),
        .refuses_start = has_value(told, "RefuseManualStart", "yes"),
        .refuses_stop = has_value(told, "RefuseManualStop", "yes"),
        .needs_reload = has_value(told, "NeedDaemonReload", "yes"),
        .restarts = (uint32_t)strtoul(in_text(told, "NRestarts"), NULL, 10),
        .main_pid = (pid_t)strtol(in_text(told, "MainPID"), NULL, 10)};
    json_decref(told);
    return is_told || fault_set(fault, "systemctl does not show the state of %.200s", unit);
}

/* Adds the units to which systemd passes on the stop of the one with these properties. systemctl
 * puts a name with a backslash in quotes. */
static void add_tied_units(const json_t *properties, json_t *units)
{
    static const char *const ties[] = {"RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf",
                                       "PropagatesStopTo"};
    for (size_t i = 0; i < sizeof ties / sizeof *ties; i++) {
        json_t *names = words_split(in_text(properties, ties[i]));
        for (size_t k = 0; k < json_array_size(names); k++)
            if (words_is_name(in_list(names, k), ":-_.@\\"))
                words_add_once(units, "%s", in_list(names, k));
        json_decref(names);
    }
}

json_t *systemctl_list_dependants(const json_t *stopped)
{
    static const char *const without_process[] = {"*.target", NULL};
    json_t *units = json_deep_copy(stopped), *running = json_array();
    for (size_t i = 0; i < json_array_size(units); i++) {
        const char *name = in_list(units, i);
        bool is_stopped = i < json_array_size(stopped);
        json_t *told = show_properties(name,
                                       "--property=ActiveState,Job,RequiredBy,RequisiteOf,"
                                       "BoundBy,ConsistsOf,PropagatesStopTo",
                                       NULL);
        bool runs = *in_text(told, "ActiveState") && is_active(told);
        if (runs)
            add_tied_units(told, units);
        if (runs && !is_stopped && !words_match_pattern(name, without_process))
            words_add(running, name);
        json_decref(told);
    }
    json_decref(units);
    return running;
}

static bool is_link(const struct host *host, const char *path)
{
    char seen[HOST_PATH_MAX];
    struct stat about;
    snprintf(seen, sizeof seen, "%.2000s%.2000s", host->root, path);
    return lstat(seen, &about) == 0 && S_ISLNK(about.st_mode);
}

json_t *systemctl_list_boot_links(const struct host *host, const char *unit)
{
    char path[HOST_PATH_MAX];
    json_t *links = json_array();
    glob_t folders;
    snprintf(path, sizeof path, "%.2000s" FOLDER "/*.{wants,requires,upholds}", host->root);
    size_t count = glob(path, GLOB_BRACE, NULL, &folders) == 0 ? folders.gl_pathc : 0;
    for (size_t i = 0; i < count; i++) {
        snprintf(path, sizeof path, "%.2000s/%.300s", folders.gl_pathv[i] + strlen(host->root),
                 unit);
        if (is_link(host, path))
            words_add(links, path);
    }
    globfree(&folders);
    return links;
}

bool systemctl_is_linked(const struct host *host, const char *unit)
{
    char path[HOST_PATH_MAX], template[HOST_PATH_MAX];
    snprintf(path, sizeof path, FOLDER "/%.300s", unit);
    snprintf(template, sizeof template, FOLDER "/%.*s@.service", (int)strcspn(unit, "@"), unit);
    return is_link(host, path) || (strchr(unit, '@') && is_link(host, template));
}

bool systemctl_is_static(const struct host *host, const char *unit)
{
    json_t *lines = unit_read_section(host, unit, "[Install]");
    bool is_static = !words_find_key(lines, "WantedBy=") && !words_find_key(lines, "RequiredBy=") &&
                     !words_find_key(lines, "UpheldBy=");
    json_decref(lines);
    return is_static;
}
