/* Merges what was found on the host, the old configuration and the options into the new
 * settings. */
#include "node/setup/answers.h"

#include <assert.h>
#include <string.h>

#include "node/setup/unit.h"
#include "node/setup/shell_words.h"
#include "proto/base/input.h"

#define ARGS_MAX 1024

/* Returns whether `settings`, which can be NULL, set this setting explicitly. */
static bool is_setting_set(const struct settings *settings, enum setting setting)
{
    return settings && !settings_is_default(settings, setting);
}

static bool is_set_by_operator(const struct answers *answers, enum setting setting)
{
    return is_setting_set(answers->given, setting);
}

/* --- the old configuration --- */

/* Returns the node's discovered property that `found` selects; NULL or "" if it is unknown. */
static const char *get_discovered_value(const struct host_node *node, enum runtime_found found)
{
    const char *const texts[] = {[FOUND_HOME] = node->home,
                                 [FOUND_NAME] = node->name,
                                 [FOUND_LOG] = node->log,
                                 [FOUND_UNIT] = node->unit,
                                 [FOUND_CONTAINER] = node->container,
                                 [FOUND_ENGINE] = node->engine,
                                 [FOUND_STOP] = node->stop,
                                 [FOUND_START] = node->start,
                                 [FOUND_HEALTH] = node->health};
    return texts[found];
}

bool answers_match_node(const struct settings *before, const struct host_node *node)
{
    if (!is_setting_set(before, SETTING_RUNTIME_DRIVER))
        return !node && is_setting_set(before, SETTING_CHAIN_NODE);
    const struct runtime_driver *driver = runtime_driver(before);
    const struct runtime_setting *first = &driver->settings[0];
    const char *text = driver->names_node ? settings_text(before, first->setting) : NULL;
    const char *found =
        driver->names_node && node ? get_discovered_value(node, first->found) : NULL;
    bool same =
        text && found &&
        (first->found == FOUND_UNIT ? unit_matches_name(text, found) : strcmp(text, found) == 0);
    return same || !driver->names_node;
}

/* Returns whether the setting identifies the node or says how it is run. */
static bool is_node_setting(enum setting setting)
{
    return setting == SETTING_CHAIN_KIND || setting == SETTING_CHAIN_ID ||
           setting == SETTING_CHAIN_NODE ||
           (setting >= SETTING_RUNTIME_DRIVER && setting < SETTING_HOOKS_PRE_STOP);
}

/* Returns whether the setting says something about the node that holds with every driver. */
static bool outlasts_driver(enum setting setting)
{
    return setting == SETTING_RUNTIME_SIGNS_ON || setting == SETTING_PROCESS_BACKUPS ||
           setting == SETTING_PROCESS_BACKUP_DIR || setting == SETTING_PROCESS_DOWNLOAD ||
           setting == SETTING_DOCKER_SOCKET || setting == SETTING_SYSTEMD_BUS ||
           setting == SETTING_UPGRADE_MODE || setting == SETTING_UPGRADE_RESOURCES ||
           setting == SETTING_UPGRADE_QUIET;
}

/* Returns whether the setting holds with the driver that the operator has chosen now. A build or a
 * checksum is for a binary or for an image. Only "yes" is kept for the switch at a height: "no" was
 * for a supervisor that did it, and would make the driver `process` miss upgrades. */
static bool fits_new_driver(const struct answers *answers, enum setting setting)
{
    if (!is_setting_set(answers->given, SETTING_RUNTIME_DRIVER))
        return false;
    const struct runtime_driver *driver = runtime_driver(answers->given);
    if (setting == SETTING_UPGRADE_AT_HEIGHT)
        return driver->is_parent && settings_bool(answers->before, setting);
    return (setting == SETTING_UPGRADE_BUILD || setting == SETTING_UPGRADE_CHECKSUM) &&
           driver->takes_image == runtime_driver(answers->before)->takes_image;
}

/* Returns whether the old configuration is for the node that was found, whatever has run it
 * then. */
static bool is_for_found_node(const struct answers *answers)
{
    const struct settings *before = answers->before;
    const char *home = settings_text(before, SETTING_PROCESS_HOME);
    if (home && answers->node && strcmp(home, answers->node->home) == 0)
        return true;
    return is_setting_set(before, SETTING_RUNTIME_DRIVER)
               ? answers_match_node(before, answers->node)
               : !home;
}

static bool is_account_setting(enum setting setting)
{
    return setting >= SETTING_ACCOUNT_KEY && setting <= SETTING_ACCOUNT_PASSPHRASE_FD;
}

static bool has_signing_account(const struct settings *settings)
{
    return is_setting_set(settings, SETTING_ACCOUNT_KEY) ||
           is_setting_set(settings, SETTING_ACCOUNT_KEY_FILE) ||
           is_setting_set(settings, SETTING_ACCOUNT_SIGNER);
}

/* Copies the old configuration, without the node's settings if the node or its driver is a
 * different one, and without the account's if the operator has specified one. */
static bool copy_old_settings(const struct answers *answers, bool same_node,
                              struct settings *settings, struct fault *fault)
{
    bool good = true;
    for (enum setting i = 0; answers->before && good && i < SETTING_COUNT; i++)
        if ((same_node || !is_node_setting(i) ||
             ((outlasts_driver(i) || fits_new_driver(answers, i)) && is_for_found_node(answers))) &&
            !(is_account_setting(i) && has_signing_account(answers->given)))
            good = settings_copy(settings, answers->before, i, fault);
    return good;
}

/* --- what was found --- */

/* Returns what is to stop and start the node: its container engine, supervisor or systemd unit, the
 * agent itself, or nothing. The agent replaces cosmovisor if it knows the binary and the home. */
static enum runtime_keeper choose_node_keeper(const struct host_node *node)
{
    bool can_start = *node->name && *node->home;
    if (node->keeper == KEEPER_CONTAINER)
        return KEEPER_CONTAINER;
    if (*node->stop)
        return KEEPER_COMMANDS;
    if (node->keeper == KEEPER_UNIT && (!node->cosmovisor || !can_start))
        return KEEPER_UNIT;
    return can_start ? KEEPER_PROCESS : KEEPER_NOBODY;
}

const struct runtime_driver *answers_choose_driver(const struct answers *answers)
{
    if (is_set_by_operator(answers, SETTING_RUNTIME_DRIVER))
        return runtime_driver(answers->given);
    if (answers_match_node(answers->before, answers->node))
        return runtime_driver(answers->before);
    return driver_find_for_supervisor(answers->node ? choose_node_keeper(answers->node)
                                                    : KEEPER_NOBODY);
}

const char *answers_choose_rpc_url(const struct answers *answers, bool *named)
{
    *named = is_set_by_operator(answers, SETTING_CHAIN_NODE);
    if (*named)
        return settings_text(answers->given, SETTING_CHAIN_NODE);
    if (answers_match_node(answers->before, answers->node) &&
        is_setting_set(answers->before, SETTING_CHAIN_NODE)) {
        *named = true;
        return settings_text(answers->before, SETTING_CHAIN_NODE);
    }
    return answers->node ? answers->node->rpc : "";
}

static bool set_if_not_empty(struct settings *settings, enum setting setting, const char *text,
                             struct fault *fault)
{
    return !text || !*text || settings_read_flag(settings, setting, text, fault);
}

/* Returns whether the agent must pass --home: the node was started by hand, or got its home from a
 * variable such as SIMD_HOME. Cosmovisor's DAEMON_HOME does not count. */
static bool needs_home_argument(const struct host_node *node)
{
    const char *name;
    json_t *value;
    bool needs = node->keeper == KEEPER_PROCESS && !node->cosmovisor;
    json_object_foreach(node->environment, name, value)
    {
        size_t length = strlen(name);
        needs = needs || (length > 5 && strcmp(name + length - 5, "_HOME") == 0 &&
                          strcmp(name, "DAEMON_HOME") != 0 &&
                          strcmp(json_string_value(value), node->home) == 0);
    }
    return needs;
}

/* Sets process.args to the node's arguments, with an absolute home: no shell expands "~", and the
 * agent has a different working directory. A flag whose value a script would have filled in is left
 * out. */
static bool set_process_args(const struct host_node *node, struct settings *settings,
                             struct fault *fault)
{
    char line[ARGS_MAX];
    json_t *args = json_array();
    size_t count = json_array_size(node->args);
    bool has_home = false;
    assert(args);
    for (size_t i = 0; i < count; i++) {
        const char *word = in_list(node->args, i), *before = i ? in_list(node->args, i - 1) : "";
        bool is_home = strcmp(before, "--home") == 0 && *word != '/';
        bool is_empty = !*word || (*word == '-' && i + 1 < count && !*in_list(node->args, i + 1));
        bool is_short = strncmp(word, "--home=", 7) == 0 && word[7] != '/';
        if (is_short)
            words_add(args, "--home");
        if (!is_empty)
            words_add(args, is_home || is_short ? node->home : word);
        has_home = has_home || strncmp(word, "--home", 6) == 0;
    }
    if (!has_home && *node->home && needs_home_argument(node)) {
        words_add(args, "--home");
        words_add(args, node->home);
    }
    bool good =
        words_join(args, line, sizeof line) ||
        fault_set(fault, "the node's arguments are too long for process.args; put them into "
                         "config.toml and app.toml");
    json_decref(args);
    if (good && !words_can_show(line))
        return fault_set(fault,
                         "an argument of the node has a line break or another character that "
                         "cannot be shown; start the node without it");
    return good && set_if_not_empty(settings, SETTING_PROCESS_ARGS, line, fault);
}

/* Sets process.grace to the time that the node's unit gave it to stop, as far as that setting goes,
 * unless cosmovisor's variable gives it longer. */
static bool set_stop_timeout(const struct host *host, const struct host_node *node,
                             struct settings *settings, struct fault *fault)
{
    int64_t most_ms = (int64_t)setting_row(SETTING_PROCESS_GRACE)->max, own_ms = 0;
    int64_t unit_ms = *node->unit ? unit_find_stop_timeout_ms(host, node->unit) : 0;
    int64_t grace_ms = unit_ms < most_ms ? unit_ms : most_ms;
    char text[INPUT_DURATION_MAX];
    if (grace_ms == 0 ||
        (input_duration(in_text(node->environment, "DAEMON_SHUTDOWN_GRACE"), &own_ms) &&
         own_ms >= grace_ms))
        return true;
    input_duration_text(grace_ms, text);
    return settings_read_flag(settings, SETTING_PROCESS_GRACE, text, fault);
}

/* Sets runtime.driver, and that driver's settings from the discovered node. */
static bool set_driver_settings(const struct answers *answers, struct settings *settings,
                                struct fault *fault)
{
    const struct host_node *node = answers->node;
    const struct runtime_driver *driver = answers_choose_driver(answers);
    const struct runtime_setting *one = driver->settings;
    bool good = set_if_not_empty(settings, SETTING_RUNTIME_DRIVER, driver->name, fault);
    for (; node && good && one->found != FOUND_NOTHING; one++)
        good = one->found == FOUND_ARGS
                   ? set_process_args(node, settings, fault)
                   : set_if_not_empty(settings, one->setting,
                                      get_discovered_value(node, one->found), fault);
    if (good && node && driver->is_parent)
        good = set_stop_timeout(answers->host, node, settings, fault);
    return good;
}

/* Sets process.name if it is needed and missing, as when the binary was installed after the
 * configuration was written. */
static bool set_missing_binary_name(const struct answers *answers, struct settings *settings,
                                    struct fault *fault)
{
    return !answers->node || is_setting_set(settings, SETTING_PROCESS_NAME) ||
           !runtime_driver(settings)->keeps_tree ||
           set_if_not_empty(settings, SETTING_PROCESS_NAME, answers->node->name, fault);
}

/* Returns whether the old configuration's chain settings can stay: it is for the same node, and the
 * RPC reports no different kind of chain or chain id. */
static bool is_old_chain_valid(const struct answers *answers, bool same_node)
{
    const struct network *network = answers->network;
    if (network->answers && *network->kind && answers->before &&
        strcmp(settings_chain(answers->before)->name, network->kind) != 0)
        return false;
    return same_node &&
           (!network->answers || !is_setting_set(answers->before, SETTING_CHAIN_ID) ||
            strcmp(settings_text(answers->before, SETTING_CHAIN_ID), network->chain_id) == 0);
}

/* Sets the chain's RPC, kind and id from the node's answer, or else its files or binary, unless the
 * old ones are still valid. */
static bool set_chain_settings(const struct answers *answers, bool same_node,
                               struct settings *settings, struct fault *fault)
{
    const struct network *network = answers->network;
    const struct host_node *node = answers->node;
    bool named;
    if (is_old_chain_valid(answers, same_node))
        return true;
    const char *id = node ? node->chain_id : "";
    if (network->answers)
        id = network->chain_id;
    const char *kind = network->kind;
    return set_if_not_empty(settings, SETTING_CHAIN_NODE, answers_choose_rpc_url(answers, &named),
                            fault) &&
           set_if_not_empty(settings, SETTING_CHAIN_KIND,
                            *kind ? kind : settings_chain(settings)->name,
                            fault) && /* even the default, so that the file shows it */
           set_if_not_empty(settings, SETTING_CHAIN_ID, id, fault);
}

/* --- the merged settings --- */

static bool set_default_folder(const struct answers *answers, struct settings *settings,
                               struct fault *fault)
{
    return is_setting_set(settings, SETTING_AGENT_DIR) ||
           set_if_not_empty(settings, SETTING_AGENT_DIR, answers->dir, fault);
}

/* Sets the key, its folder and its passphrase file where they are not set. */
static bool set_default_key(const struct answers *answers, struct settings *settings,
                            struct fault *fault)
{
    if (!has_signing_account(settings) &&
        !set_if_not_empty(settings, SETTING_ACCOUNT_KEY, answers->key, fault))
        return false;
    if (!is_setting_set(settings, SETTING_ACCOUNT_KEY))
        return true;
    return (is_setting_set(settings, SETTING_ACCOUNT_KEYS_DIR) ||
            set_if_not_empty(settings, SETTING_ACCOUNT_KEYS_DIR, answers->keys_dir, fault)) &&
           (is_setting_set(settings, SETTING_ACCOUNT_PASSPHRASE_FILE) ||
            is_setting_set(settings, SETTING_ACCOUNT_PASSPHRASE_FD) ||
            set_if_not_empty(settings, SETTING_ACCOUNT_PASSPHRASE_FILE, answers->passphrase_file,
                             fault));
}

/* Gives an agent that might sign the default key. If no key is expected and the settings would
 * need one, sets chain.validator = no instead. */
static bool choose_key_or_role(const struct answers *answers, struct settings *settings,
                               struct fault *fault)
{
    if (settings_watches_only(settings) || settings_role(settings) == ROLE_FOLLOWER)
        return true;
    /* chain.validator is left at auto where it can be, so that the agent keeps its own doubts. */
    if (answers->expects_no_key && settings_role(settings) == ROLE_AUTO &&
        !has_signing_account(settings))
        return !settings_need_account(settings) ||
               settings_read_flag(settings, SETTING_CHAIN_VALIDATOR, "no", fault);
    return set_default_key(answers, settings, fault);
}

struct settings *answers_build_settings(const struct answers *answers, struct fault *fault)
{
    bool same_node = answers_match_node(answers->before, answers->node);
    if (same_node && is_set_by_operator(answers, SETTING_RUNTIME_DRIVER))
        same_node = settings_same(answers->before, answers->given, SETTING_RUNTIME_DRIVER);
    struct settings *settings = settings_create();
    assert(settings);
    bool good = (same_node || set_driver_settings(answers, settings, fault)) &&
                copy_old_settings(answers, same_node, settings, fault) &&
                set_chain_settings(answers, same_node, settings, fault);
    for (enum setting i = 0; good && i < SETTING_COUNT; i++)
        good = settings_copy(settings, answers->given, i, fault);
    if (good && set_missing_binary_name(answers, settings, fault) &&
        set_default_folder(answers, settings, fault) &&
        choose_key_or_role(answers, settings, fault))
        return settings;
    settings_destroy(&settings);
    return NULL;
}
