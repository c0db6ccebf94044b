/* Adapts the node's settings to a start from a genesis (launch_settings.h). */
#include "node/home/launch_settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/base/node_options.h"
#include "node/home/config_edit.h"

#define VALUE_MAX 160

/* The node reads both of its files into one set of options. */
static const struct launch_setting {
    const char *file, *key, *meaning;
    bool is_chain_id; /* otherwise it is a switch that has to be off */
} launch_settings[] = {
    {"config.toml", "statesync.enable", "state sync", false},
    {"config.toml", "chain-id", "the chain id", true},
    {"app.toml", "chain-id", "the chain id", true},
};
#define SETTING_TOTAL (sizeof launch_settings / sizeof *launch_settings)

/* A value that has to be replaced, as a range of its file's text. The caller frees file.text. */
struct wrong_value {
    struct config_file file;
    size_t from, to;
};

static bool is_value_wrong(const struct launch_setting *setting, const char *value,
                           const char *chain_id)
{
    if (setting->is_chain_id)
        return *value && strcmp(value, chain_id) != 0;
    return strcasecmp(value, "true") == 0 || strcasecmp(value, "t") == 0 || strcmp(value, "1") == 0;
}

/* Returns whether the setting's file has a value with which the node would exit. A file that cannot
 * be read shows none. */
static bool find_wrong_value(const char *home, const struct launch_setting *setting,
                             const char *chain_id, struct wrong_value *wrong)
{
    char value[VALUE_MAX];
    const char *at = config_file_read(home, setting->file, &wrong->file, NULL)
                         ? node_config_find(wrong->file.text, setting->key)
                         : NULL;
    if (!at)
        return false;
    size_t length = strcspn(at, " \t\r\n#"), quotes = strspn(at, "\"'");
    wrong->from = (size_t)(at - wrong->file.text);
    wrong->to = wrong->from + length;
    snprintf(value, sizeof value, "%.*s", (int)strcspn(at + quotes, " \t\r\n#\"'"), at + quotes);
    return is_value_wrong(setting, value, chain_id);
}

static bool adapt_setting(const char *home, const struct launch_setting *setting,
                          const char *chain_id, char changes[FAULT_MAX], struct fault *fault)
{
    struct wrong_value wrong;
    char right[VALUE_MAX] = "false";
    bool is_wrong = find_wrong_value(home, setting, chain_id, &wrong);
    if (setting->is_chain_id)
        snprintf(right, sizeof right, "\"%.100s\"", chain_id);
    bool good = !is_wrong || config_file_replace(&wrong.file, wrong.from, wrong.to, right, fault);
    size_t used = strlen(changes);
    if (is_wrong && good)
        snprintf(changes + used, FAULT_MAX - used, "%s%s = %s in %s", used > 0 ? ", " : "",
                 setting->key, right, setting->file);
    free(wrong.file.text);
    return good || fault_within(fault, setting->meaning);
}

bool launch_settings_adapt(const char *home, const char *chain_id, char changes[FAULT_MAX],
                           struct fault *fault)
{
    bool good = true;
    *changes = '\0';
    for (size_t i = 0; i < SETTING_TOTAL; i++)
        good &= adapt_setting(home, &launch_settings[i], chain_id, changes, fault);
    return good;
}

static bool check_setting(const char *home, const struct launch_setting *setting,
                          const char *chain_id, struct fault *fault)
{
    char value[NODE_CONFIG_VALUE_MAX];
    struct wrong_value wrong;
    struct fault why;
    if (node_options_find_override(home, setting->key, value) &&
        is_value_wrong(setting, value, chain_id))
        return fault_set(fault,
                         "a variable or flag of the node sets %s (%s = %.60s), so the node would "
                         "exit on a new genesis: remove it where the node is started, and restart "
                         "the node and its agent",
                         setting->meaning, setting->key, value);
    bool good = !find_wrong_value(home, setting, chain_id, &wrong) ||
                config_file_check_writable(&wrong.file, &why);
    free(wrong.file.text);
    return good || fault_set(fault,
                             "the node would exit on a new genesis unless you remove %s (%s) from "
                             "its settings, as %.200s",
                             setting->meaning, setting->key, why.text);
}

bool launch_settings_check(const char *home, const char *chain_id, struct fault *fault)
{
    for (size_t i = 0; i < SETTING_TOTAL; i++)
        if (!check_setting(home, &launch_settings[i], chain_id, fault))
            return false;
    return true;
}
