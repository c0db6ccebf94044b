/* Looks at the hooks, unit and binary that take part in the node's start (check_start.h). */
#include "node/agent/check_start.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/launch.h"
#include "node/driver/driver.h"
#include "node/home/cosmovisor.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/setup/shell_words.h"
#include "node/setup/unit.h"
#include "proto/base/shown.h"

#define SCRIPT_MAX 8192
#define PROC_PATH_MAX 40

/* --- the binary --- */

/* Reads the start of a file. Returns false unless it is a script. */
static bool read_script(const char *path, char text[SCRIPT_MAX])
{
    RIGHTS_FOR(path);
    int OPENED file = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    ssize_t size = read(file, text, SCRIPT_MAX - 1);
    text[size > 0 ? size : 0] = '\0';
    return strncmp(text, "#!", 2) == 0;
}

bool check_ignores_arguments(const char *path)
{
    char text[SCRIPT_MAX];
    return read_script(path, text) && !strstr(text, "$@") && !strstr(text, "$*");
}

/* Writes the link to the binary of the process that has the node's databases. Returns false if none
 * is seen. */
static bool find_running_binary(const struct settings *settings, char link[PROC_PATH_MAX])
{
    const char *home = place_home(settings);
    const int pid = home ? databases_find_holder(home) : 0;
    text_fit(link, PROC_PATH_MAX, "/proc/%d/exe", pid);
    return pid > 0;
}

/* Writes the binary of a version in cosmovisor's folders. Returns false if there is none. */
static bool find_binary_in_tree(const struct settings *settings, const char *version,
                                char path[PATH_MAX])
{
    struct cosmovisor tree;
    char binary[COSMOVISOR_PATH_MAX];
    if (!cosmovisor_find(&tree, settings, NULL) || !cosmovisor_binary(&tree, version, binary, NULL))
        return false;
    text_fit(path, PATH_MAX, "%s", binary);
    return true;
}

/* A unit can start a binary outside of cosmovisor's folders, so there the running node decides. One
 * whose file was replaced leaves " (deleted)" after its path. */
bool check_find_binary(const struct settings *settings, const char *version, char path[PATH_MAX])
{
    const struct runtime_driver *driver = runtime_driver(settings);
    char link[PROC_PATH_MAX];
    bool is_found;
    if (!driver->is_parent && driver->keeper != KEEPER_UNIT)
        return false;
    if (!driver->is_parent && !version && find_running_binary(settings, link)) {
        is_found = disk_link(AT_FDCWD, link, path, PATH_MAX);
        char *note = is_found ? strstr(path, " (deleted)") : NULL;
        if (note)
            *note = '\0';
    } else {
        is_found = find_binary_in_tree(settings, version, path);
    }
    return is_found && disk_allows(path, X_OK) && !check_ignores_arguments(path);
}

/* Returns whether the current version in cosmovisor's folders only starts the node's real binary.
 * A devnet's script does nothing but call this program, so it stands for a real one. */
static bool is_version_wrapper(const struct settings *settings)
{
    char binary[PATH_MAX], link[PROC_PATH_MAX], text[SCRIPT_MAX];
    if (!find_binary_in_tree(settings, NULL, binary))
        return false;
    if (read_script(binary, text))
        return fnmatch("#!/bin/sh\n# * of a devnet\nexec * devnet program-main *", text, 0) != 0;
    return find_running_binary(settings, link) && disk_allows(link, F_OK) &&
           !disk_same(link, binary);
}

/* --- the unit and the hooks --- */

/* Returns whether the unit has mounts or credentials of its own, or starts its node through a
 * different program. */
static bool does_unit_bring_files(const char *name)
{
    static const char *const own_files[] = {"Bind*Paths=?*", "Root*=?*", "*Credential*=?*",
                                            "TemporaryFileSystem=?*", NULL};
    RIGHTS_AS(0);
    const struct host here = {.root_fd = -1};
    struct host_node node;
    struct unit unit;
    if (!name || !unit_read(&here, name, &unit))
        return false;
    bool brings = !host_read_unit_node(&here, name, false, &node);
    if (!brings) {
        brings = strcmp(launch_base_name(in_list(unit.words, 0)),
                        node.cosmovisor ? "cosmovisor" : node.name) != 0;
        host_node_clear(&node);
    }
    for (size_t i = 0; i < json_array_size(unit.lines); i++)
        brings = brings || words_match_pattern(in_list(unit.lines, i), own_files);
    unit_clear(&unit);
    return brings;
}

static bool does_unit_run_script(const char *name)
{
    RIGHTS_AS(0);
    const struct host here = {.root_fd = -1};
    struct unit unit;
    char program[PATH_MAX], first[sizeof "#!/bin"] = "";
    if (!name || !unit_read(&here, name, &unit))
        return false;
    const char *start = unit_value(&unit, "ExecStart");
    snprintf(program, sizeof program, "%.*s", (int)strcspn(start, " "), start);
    bool has_step_before = *unit_value(&unit, "ExecStartPre") != '\0';
    unit_clear(&unit);
    RIGHTS_FOR(program);
    disk_read_first_line(program, first, sizeof first);
    return has_step_before || fnmatch("*sh", program, 0) == 0 || strncmp(first, "#!", 2) == 0;
}

bool check_has_repairing_script(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    for (enum setting hook = SETTING_HOOKS_PRE_STOP; hook <= SETTING_HOOKS_PRE_START; hook++)
        if (settings_given(settings, hook) && hook != SETTING_HOOKS_PRE_EXPORT &&
            hook != SETTING_HOOKS_POST_EXPORT)
            return true;
    return driver->runs_commands || (driver->reinit && settings_given(settings, driver->reinit)) ||
           (driver->keeper == KEEPER_UNIT &&
            does_unit_run_script(settings_text(settings, SETTING_SYSTEMD_UNIT)));
}

bool check_might_bring_files(const struct settings *settings)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    return driver->keeper == KEEPER_CONTAINER || check_has_repairing_script(settings) ||
           is_version_wrapper(settings) ||
           (driver->keeper == KEEPER_UNIT &&
            does_unit_bring_files(settings_text(settings, SETTING_SYSTEMD_UNIT)));
}
