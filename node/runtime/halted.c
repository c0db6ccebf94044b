#include "node/runtime/halted.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/said.h"
#include "node/runtime/places.h"
#include "node/runtime/runtime.h"
#include "proto/base/input.h"
#include "node/runtime/cosmovisor.h"
#include "node/runtime/asked.h"

#define SKIP "--unsafe-skip-upgrades"

#define PATH_ROOM 4096

/* 0: nothing says it. args: NULL for a node that others start. */
static uint64_t setting(const char *home, const char *program, char *const *args, const char *name)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t number = 0;
    bool given =
        (args ? said_by_words(program, args, NULL, name, value) : said_value(home, name, value)) ||
        node_config_app_value(home, name, value);
    return given && input_whole(value, &number) ? number : 0;
}

/* Returns when a version's binary was put in its place, in seconds; 0 if it has none. */
static time_t find_arrival(const struct cosmovisor *tree, const char *version)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    return cosmovisor_binary(tree, version, path, NULL) && stat(path, &about) == 0 ? about.st_ctime
                                                                                   : 0;
}

void halted_list_unused(const struct settings *settings, uint64_t height,
                        void (*take)(void *owner, const char *name), void *owner)
{
    struct cosmovisor tree;
    char path[PATH_ROOM];
    if (!cosmovisor_find(&tree, settings, NULL) ||
        (asked_installed(&tree).height > 0 && asked_installed(&tree).height + 1 >= height))
        return;
    time_t current = find_arrival(&tree, NULL);
    snprintf(path, sizeof path, "%s/cosmovisor/upgrades", tree.home);
    DIR *LISTED list = opendir(path);
    for (const char *one; (one = disk_next(list)) != NULL;) {
        snprintf(path, sizeof path, "%s/cosmovisor/upgrades/%s/upgrade-info.json", tree.home, one);
        if (*one != '.' && !strchr(one, '%') && access(path, F_OK) != 0 &&
            !cosmovisor_is_current(&tree, one) &&
            find_arrival(&tree, one) >= (current > 0 ? current : 1))
            take(owner, one);
    }
}

static bool look(const char *home, const char *program, char *const *args, uint64_t last,
                 char *text, size_t size)
{
    uint64_t height = setting(home, program, args, "halt-height"), now = (uint64_t)time(NULL);
    uint64_t moment = setting(home, program, args, "halt-time");
    bool high = height > 0 && last >= height, late = moment > 0 && now >= moment;
    if (!high && !late)
        return false;
    snprintf(text, size,
             "%s %" PRIu64
             " has stopped the node, as it was told to. Install the new version first, if "
             "there is one; then take that out of %.100s/config/app.toml (or process.args), and "
             "whatever is installed starts at once",
             high ? "halt-height" : "halt-time", high ? height : moment, home);
    return true;
}

/* Out of the set nothing is signed, and where another program signs its file is elsewhere. */
static uint64_t last_of(const char *home, uint64_t shown)
{
    uint64_t signed_to = place_signed_height(home);
    return signed_to > shown ? signed_to : shown;
}

/* process.args; NULL: the driver starts no node by them. */
static char **args_of(const struct settings *settings)
{
    return runtime_driver(settings)->is_parent
               ? settings_words(settings_text(settings, SETTING_PROCESS_ARGS), NULL)
               : NULL;
}

static const char *program_of(const struct settings *settings)
{
    const char *name = settings_text(settings, SETTING_PROCESS_NAME);
    if (!name)
        name = getenv("DAEMON_NAME");
    return name ? name : "";
}

static bool look_by_settings(const struct settings *settings, uint64_t shown, uint64_t ahead,
                             char *text, size_t size)
{
    const char *home = place_home(settings);
    char **words = args_of(settings);
    bool halted =
        home && look(home, program_of(settings), words, last_of(home, shown) + ahead, text, size);
    free(words);
    return halted;
}

uint64_t halted_height(const struct settings *settings)
{
    const char *home = place_home(settings);
    char **words = args_of(settings);
    uint64_t height = home ? setting(home, program_of(settings), words, "halt-height") : 0;
    free(words);
    return height;
}

bool halted_at_start(const struct settings *settings, uint64_t shown, struct fault *why)
{
    return look_by_settings(settings, shown, 0, why->text, sizeof why->text);
}

/* It refuses the block at which it was told to stop. */
bool halted_now(const struct settings *settings, uint64_t shown, char *text, size_t size)
{
    return look_by_settings(settings, shown, 1, text, size);
}

/* "100,200" */
static bool list_has(const char *list, uint64_t height)
{
    bool has = false;
    for (; *list && !has; list += strcspn(list, ","), list += *list == ',')
        has = strtoull(list, NULL, 10) == height;
    return has;
}

bool halted_is_skipped(const struct settings *settings, uint64_t height)
{
    const char *home = place_home(settings);
    char **words = args_of(settings), value[NODE_CONFIG_VALUE_MAX];
    bool behind = false;
    bool skipped = !words && home && said_value(home, &SKIP[2], value) && list_has(value, height);
    for (size_t i = 0; words && words[i] && !skipped; i++) {
        const char *at = words[i];
        if (strncmp(at, SKIP, strlen(SKIP)) == 0 && strchr("=", at[strlen(SKIP)])) {
            at += strlen(SKIP) + (at[strlen(SKIP)] == '=');
            behind = true;
        } else if (*at == '-') {
            behind = false;
        }
        skipped = behind && list_has(at, height);
    }
    free(words);
    return skipped;
}
