#include "node/home/halt_settings.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/node_options.h"
#include "node/base/phrase.h"
#include "node/home/config_edit.h"
#include "node/home/places.h"
#include "node/driver/driver.h"
#include "proto/base/input.h"
#include "node/home/cosmovisor.h"
#include "node/home/upgrade_info.h"
#include "proto/base/text.h"
#include "proto/base/shown.h"

#define SKIP "--unsafe-skip-upgrades"

#define PATH_ROOM 4096

/* Returns the node's numeric setting `name` from its flags, variables or app.toml; 0 if it is not
 * set. `args` is NULL if the agent does not start the node itself. */
static uint64_t read_number_setting(const char *home, const char *program, char *const *args,
                                    const char *name)
{
    char value[NODE_CONFIG_VALUE_MAX];
    uint64_t number = 0;
    bool given = (args ? node_options_find_in_command(program, args, NULL, name, value)
                       : node_options_find_value(home, name, value)) ||
                 node_config_app_value(home, name, value);
    return given && input_whole(value, &number) ? number : 0;
}

/* Returns when a version's binary was put in its place, in seconds; 0 if it has none. */
static time_t find_install_time(const struct cosmovisor *tree, const char *version)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    return cosmovisor_binary(tree, version, path, NULL) && stat(path, &about) == 0 ? about.st_ctime
                                                                                   : 0;
}

void halt_settings_list_unused_versions(const struct settings *settings, uint64_t height,
                                        void (*take)(void *owner, const char *name), void *owner)
{
    struct cosmovisor tree;
    char path[PATH_ROOM];
    if (!cosmovisor_find(&tree, settings, NULL) ||
        (upgrade_info_read_installed(&tree).height > 0 &&
         upgrade_info_read_installed(&tree).height + 1 >= height))
        return;
    time_t current = find_install_time(&tree, NULL);
    snprintf(path, sizeof path, "%s/cosmovisor/upgrades", tree.home);
    DIR *LISTED list = opendir(path);
    for (const char *one; (one = disk_next(list)) != NULL;) {
        snprintf(path, sizeof path, "%s/cosmovisor/upgrades/%s/upgrade-info.json", tree.home, one);
        if (*one != '.' && !strchr(one, '%') && access(path, F_OK) != 0 &&
            !cosmovisor_is_current(&tree, one) &&
            find_install_time(&tree, one) >= (current > 0 ? current : 1))
            take(owner, one);
    }
}

/* Returns whether block `last` has reached halt-height, or the clock halt-time. If so, writes
 * that to `text`. */
static bool describe_reached_halt(const char *home, const char *program, char *const *args,
                                  uint64_t last, char *text, size_t size)
{
    uint64_t height = read_number_setting(home, program, args, "halt-height"),
             now = (uint64_t)time(NULL);
    uint64_t moment = read_number_setting(home, program, args, "halt-time");
    bool is_at_height = height > 0 && last >= height, is_at_time = moment > 0 && now >= moment;
    if (!is_at_height && !is_at_time)
        return false;
    snprintf(text, size, "%s %" PRIu64 " has stopped the node, as it was told to",
             is_at_height ? "halt-height" : "halt-time", is_at_height ? height : moment);
    return true;
}

/* Returns the higher of the last signed height and `shown`, the latest block that the node has
 * reported. The former is not enough: a validator out of the set signs nothing, and a remote signer
 * has its file elsewhere. */
static uint64_t find_latest_height(const char *home, uint64_t shown)
{
    uint64_t signed_to = place_signed_height(home);
    return signed_to > shown ? signed_to : shown;
}

/* Returns the words of process.args, to be freed; NULL if the driver does not start the node with
 * them. */
static char **split_node_args(const struct settings *settings)
{
    return runtime_driver(settings)->is_parent
               ? settings_words(settings_text(settings, SETTING_PROCESS_ARGS), NULL)
               : NULL;
}

static const char *get_binary_name(const struct settings *settings)
{
    const char *name = settings_text(settings, SETTING_PROCESS_NAME);
    if (!name)
        name = getenv("DAEMON_NAME");
    return name ? name : "";
}

/* Returns whether the node's latest height plus `ahead` has reached its halt-height, or the clock
 * its halt-time. If so, writes that to `text`. `shown` is as in find_latest_height(). */
static bool is_halt_reached(const struct settings *settings, uint64_t shown, uint64_t ahead,
                            char *text, size_t size)
{
    const char *home = place_home(settings);
    char **words = split_node_args(settings);
    bool halted =
        home && describe_reached_halt(home, get_binary_name(settings), words,
                                      find_latest_height(home, shown) + ahead, text, size);
    free(words);
    return halted;
}

static uint64_t read_halt_setting(const struct settings *settings, const char *key)
{
    const char *home = place_home(settings);
    char **words = split_node_args(settings);
    uint64_t number = home ? read_number_setting(home, get_binary_name(settings), words, key) : 0;
    free(words);
    return number;
}

uint64_t halt_settings_read_height(const struct settings *settings)
{
    return read_halt_setting(settings, "halt-height");
}

uint64_t halt_settings_read_time(const struct settings *settings)
{
    return read_halt_setting(settings, "halt-time");
}

const char *halt_settings_advise(const struct settings *settings, char text[FAULT_MAX])
{
    const char *home = place_home(settings);
    return text_fit(text, FAULT_MAX,
                    "install the new version first, if there is one; then take that out of "
                    "%.100s/config/app.toml (or process.args), and whatever is installed starts at "
                    "once",
                    home ? home : "HOME");
}

bool halt_settings_block_start(const struct settings *settings, uint64_t shown, struct fault *why)
{
    char cause[FAULT_MAX], advice[FAULT_MAX];
    if (!is_halt_reached(settings, shown, 0, cause, sizeof cause))
        return false;
    (void)fault_set(why, "%s; %s", cause, halt_settings_advise(settings, advice));
    return true;
}

/* A running node refuses the block at its halt height, so it stays one block short of it. */
bool halt_settings_have_stopped_node(const struct settings *settings, uint64_t shown, char *text,
                                     size_t size)
{
    return is_halt_reached(settings, shown, 1, text, size);
}

/* --- app.toml --- */

/* Returns the offset of the file's first line: a mark of UTF-8 has to stay before it. */
static size_t skip_encoding_mark(const struct config_file *file)
{
    size_t mark;
    return text_mark(file->text, strlen(file->text), &mark) == TEXT_UTF8 ? mark : 0;
}

/* Finds the value of halt-height, with its quotes, as a range of the file's text. The node reads it
 * only before the first table, and only in that spelling, which node_config_find() does not insist
 * on. */
static bool find_height_value(const struct config_file *file, size_t *from, size_t *to)
{
    static const char key[] = "halt-height";
    for (const char *at = file->text + skip_encoding_mark(file); at; at = strchr(at, '\n')) {
        at += strspn(at, " \t\r\n\"'");
        if (*at == '[')
            return false;
        if (strncasecmp(at, key, strlen(key)) != 0)
            continue;
        at += strlen(key) + strspn(at + strlen(key), " \t\"'");
        if (*at != '=')
            continue;
        *from = (size_t)(at + 1 - file->text) + strspn(at + 1, " \t");
        *to = *from + strcspn(file->text + *from, " \t\r\n#");
        return true;
    }
    return false;
}

bool halt_settings_read_file(const char *home, uint64_t *height, struct fault *fault)
{
    struct config_file file;
    size_t from, to;
    bool good = config_file_read(home, "app.toml", &file, fault);
    *height = 0;
    if (good && find_height_value(&file, &from, &to))
        for (const char *at = file.text + from; at < file.text + to; at++)
            if (isdigit((unsigned char)*at))
                *height = *height * 10 + (uint64_t)(*at - '0');
    good = good && config_file_check_writable(&file, fault);
    free(file.text);
    return good;
}

bool halt_settings_write_file(const char *home, uint64_t height, struct fault *fault)
{
    struct config_file file;
    char text[64];
    size_t from, to;
    bool good = config_file_read(home, "app.toml", &file, fault);
    if (good && find_height_value(&file, &from, &to)) {
        snprintf(text, sizeof text, "%" PRIu64, height);
    } else if (good) {
        from = to = skip_encoding_mark(&file);
        snprintf(text, sizeof text, "halt-height = %" PRIu64 "%s", height,
                 strstr(file.text, "\r\n") ? "\r\n" : "\n");
    }
    good = good && config_file_replace(&file, from, to, text, fault);
    free(file.text);
    return good;
}

/* --- the node's output --- */

uint64_t halt_settings_parse_log_line(const char *line)
{
    /* Up to SDK 0.47: "halting node per configuration height=30", or as JSON, where the keys come
     * before the message. Later: "halt per configuration height 30 time 0". */
    const char *at = phrase_find(line, PHRASE_HALT_HEIGHT);
    if (!at && phrase_is_in(line, PHRASE_HALTING))
        at = phrase_find(line, PHRASE_HEIGHT_FIELD);
    for (; at && *at && !isdigit((unsigned char)*at); at++)
        if (*at == '\x1b') /* a colour, such as ESC[0m */
            at += strspn(at + 1, "[0123456789;");
    return at ? strtoull(at, NULL, 10) : 0;
}

/* --- skipped upgrades --- */

/* Returns whether a list such as "100,200" contains the height. */
static bool list_has_height(const char *list, uint64_t height)
{
    bool has = false;
    for (; *list && !has; list += strcspn(list, ","), list += *list == ',')
        has = strtoull(list, NULL, 10) == height;
    return has;
}

bool halt_settings_hide_log_line(const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX];
    if (!node_options_find_value(home, "log_level", value))
        return false;
    const char *others = strstr(value, "*:"); /* as in "state:info,*:error" */
    const char *level = others ? others + 2 : value;
    return strncasecmp(level, "info", 4) != 0 && strncasecmp(level, "debug", 5) != 0 &&
           strncasecmp(level, "trace", 5) != 0;
}

bool halt_settings_skip_height(const struct settings *settings, uint64_t height)
{
    const char *home = place_home(settings);
    char **words = split_node_args(settings), value[NODE_CONFIG_VALUE_MAX];
    bool is_after_flag = false;
    bool skipped = !words && home && node_options_find_value(home, &SKIP[2], value) &&
                   list_has_height(value, height);
    for (size_t i = 0; words && words[i] && !skipped; i++) {
        const char *at = words[i];
        if (strncmp(at, SKIP, strlen(SKIP)) == 0 && strchr("=", at[strlen(SKIP)])) {
            at += strlen(SKIP) + (at[strlen(SKIP)] == '=');
            is_after_flag = true;
        } else if (*at == '-') {
            is_after_flag = false;
        }
        skipped = is_after_flag && list_has_height(at, height);
    }
    free(words);
    return skipped;
}
