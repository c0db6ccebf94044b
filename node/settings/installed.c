/* Finds the configuration that belongs to this installation, for commands that are given none. */
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/settings/internal.h"
#include "proto/base/embedded.h"
#include "proto/base/input.h"

#define CONFIG "/stagger/agent.conf"
#define EXAMPLE_FOLDER "/etc/stagger"
#define HERE "./stagger"
#define SUFFIX ".conf"

static const char *const example = EMBEDDED_TEXT{
#embed "../agent.conf" suffix(, 0)
};

/* Returns whether the path `folder` + `name` exists. `name` starts with a slash. */
static bool file_exists_in(const char *folder, const char *name)
{
    char path[PATH_MAX + 40];
    (void)snprintf(path, sizeof path, "%s%s", folder, name);
    return access(path, F_OK) == 0;
}

/* Sets `path` to this installation's configuration file, as node/package/service.cmake places it; a
 * binary that was moved from its prefix uses /etc. Returns false if it runs from a build folder. */
bool settings_installed(char path[SETTINGS_PATH_MAX])
{
    char folder[PATH_MAX];
    ssize_t size = readlink("/proc/self/exe", folder, sizeof folder - 1);
    (void)snprintf(path, SETTINGS_PATH_MAX, "/etc" CONFIG);
    if (size <= 0)
        return true;
    folder[size] = '\0';
    *strrchr(folder, '/') = '\0';
    if (file_exists_in(folder, "/CMakeCache.txt"))
        return false;
    char *last = strrchr(folder, '/');
    if (!last || strcmp(last, "/bin") != 0)
        return true;
    *last = '\0';
    if (strcmp(folder, "/usr") != 0 && strcmp(folder, "/usr/local") != 0 &&
        file_exists_in(folder, "/etc/stagger"))
        (void)snprintf(path, SETTINGS_PATH_MAX, "%.4000s/etc" CONFIG, folder);
    return true;
}

/* Writes the name of the systemd service that reads `config`: "stagger", or "stagger@NAME" for
 * NAME.conf next to the installed file. Returns false if none does. */
bool settings_service(const char *config, char service[SETTINGS_SERVICE_MAX])
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    char installed[SETTINGS_PATH_MAX];
    (void)settings_installed(installed);
    (void)snprintf(service, SETTINGS_SERVICE_MAX, "stagger");
    if (strcmp(config, installed) == 0)
        return true;
    size_t folder = (size_t)(strrchr(installed, '/') + 1 - installed), length = strlen(config);
    if (strncmp(config, installed, folder) != 0 || length <= folder + strlen(SUFFIX) ||
        strcmp(config + length - strlen(SUFFIX), SUFFIX) != 0)
        return false;
    size_t name = length - folder - strlen(SUFFIX);
    (void)snprintf(service, SETTINGS_SERVICE_MAX, "stagger@%.*s", (int)name, config + folder);
    return strlen(service) == strlen("stagger@") + name &&
           strspn(config + folder, letters) == length - folder;
}

/* Sets `path` to the .conf file with this index in the folder of the installed configuration, not
 * counting that one. Returns false if there are no more; `path` can then be overwritten. */
bool settings_beside(size_t index, char path[SETTINGS_PATH_MAX])
{
    char installed[SETTINGS_PATH_MAX];
    glob_t found;
    if (!settings_installed(installed))
        return false;
    (void)snprintf(path, SETTINGS_PATH_MAX, "%.*s/*" SUFFIX,
                   (int)(strrchr(installed, '/') - installed), installed);
    if (glob(path, 0, NULL, &found) != 0)
        return false;
    for (size_t i = 0; i < found.gl_pathc && i <= index; i++)
        index += strcmp(found.gl_pathv[i], installed) == 0;
    bool there = index < found.gl_pathc;
    if (there)
        (void)snprintf(path, SETTINGS_PATH_MAX, "%s", found.gl_pathv[index]);
    globfree(&found);
    return there;
}

/* Returns whether `text` is the unchanged example configuration. The installed example has the
 * folder of its path, `name`, in place of EXAMPLE_FOLDER. */
static bool example_matches(const char *text, const char *name)
{
    const char *slash = strrchr(name, '/');
    size_t folder = slash ? (size_t)(slash - name) : 0;
    for (const char *c = example; *c;) {
        bool place = strncmp(c, EXAMPLE_FOLDER, strlen(EXAMPLE_FOLDER)) == 0;
        size_t length = place ? folder : 1;
        if (strncmp(text, place ? name : c, length) != 0)
            return false;
        text += length;
        c += place ? strlen(EXAMPLE_FOLDER) : 1;
    }
    return !*text;
}

/* Returns whether the file at `path` is still the unchanged example configuration. `name` is its
 * path as its own host sees it, which differs under --root. */
bool settings_is_example(const char *path, const char *name)
{
    char error[INPUT_ERROR_MAX], *text;
    size_t size;
    if (!input_file(path, SETTINGS_FILE_MAX, true, &text, &size, error))
        return false;
    bool matches = example_matches(text, name);
    free(text);
    return matches;
}

/* Returns whether a stranger might have created this path: others can write to its folder, and its
 * owner is not this user, root or the folder's owner. */
bool settings_is_planted(const char *path)
{
    char above[PATH_MAX];
    struct stat about, folder;
    snprintf(above, sizeof above, "%s", path);
    if (lstat(path, &about) != 0 || stat(dirname(above), &folder) != 0)
        return false;
    return (folder.st_mode & (S_IWGRP | S_IWOTH)) && about.st_uid != 0 &&
           about.st_uid != geteuid() && about.st_uid != folder.st_uid;
}

/* Returns agent.dir. Returns NULL if that is the default, ./stagger, and a stranger might have
 * created it (settings_is_planted()). */
const char *settings_find_agent_dir(const struct settings *settings)
{
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    return settings_is_default(settings, SETTING_AGENT_DIR) && strcmp(dir, HERE) == 0 &&
                   settings_is_planted(dir)
               ? NULL
               : dir;
}

/* Returns whether this configuration's agent.dir is the same folder as ./stagger. That is so for
 * the installed agent if the working directory is /var/lib. */
static bool config_uses_local_dir(const char *config)
{
    struct settings *settings = settings_create();
    struct fault unused;
    bool same = settings && settings_read_file(settings, config, &unused) &&
                !settings_is_default(settings, SETTING_AGENT_DIR) &&
                disk_same(settings_text(settings, SETTING_AGENT_DIR), HERE);
    settings_destroy(&settings);
    return same;
}

/* Reads the installed configuration and its fragments into `settings`. It reads nothing, and
 * succeeds, if the file is missing or still the example, the binary is not installed, or ./stagger
 * holds a different agent. */
bool settings_read_installed(struct settings *settings, struct fault *fault)
{
    char path[SETTINGS_PATH_MAX];
    bool agent_is_here = !settings_is_planted(HERE) &&
                         (file_exists_in(HERE, "/agent.json") || file_exists_in(HERE, "/control"));
    if (!settings_installed(path) || (access(path, F_OK) != 0 && errno != EACCES) ||
        settings_is_example(path, path) || (agent_is_here && !config_uses_local_dir(path)))
        return true;
    settings->unnamed = true;
    return settings_read_file(settings, path, fault) && settings_place_agent(settings, path, fault);
}

/* Returns whether a configuration file could not be read for lack of permission. */
bool settings_denied(const struct settings *settings)
{
    return settings->denied;
}

/* Returns the path of the configuration file that was read, or NULL. Sets *unnamed if it is the
 * installed one, read because none was specified. */
const char *settings_file(const struct settings *settings, bool *unnamed)
{
    *unnamed = settings->unnamed;
    return settings->file;
}
