#include "node/setup/answers.h"

#include <assert.h>
#include <string.h>

#include "node/setup/unit.h"
#include "node/setup/words.h"

#define ARGS_MAX 1024

static bool is_named(const struct settings *settings, enum setting setting)
{
    return settings && !settings_is_default(settings, setting);
}

static bool is_given(const struct answers *answers, enum setting setting)
{
    return is_named(answers->given, setting);
}

/* --- the old configuration --- */

/* What setup has found out; NULL or "" for nothing. */
static const char *found_text(const struct host_node *node, enum runtime_found found)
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

bool answers_are_of(const struct settings *before, const struct host_node *node)
{
    if (!is_named(before, SETTING_RUNTIME_DRIVER))
        return false;
    const struct runtime_driver *driver = runtime_driver(before);
    const struct runtime_setting *first = &driver->settings[0];
    const char *text = driver->names_node ? settings_text(before, first->setting) : NULL;
    const char *found = driver->names_node && node ? found_text(node, first->found) : NULL;
    bool same = text && found &&
                (first->found == FOUND_UNIT ? unit_is(text, found) : strcmp(text, found) == 0);
    return same || !driver->names_node;
}

/* What says which node it is, and how it is run. */
static bool is_of_node(enum setting setting)
{
    return setting == SETTING_CHAIN_KIND || setting == SETTING_CHAIN_ID ||
           setting == SETTING_CHAIN_NODE ||
           (setting >= SETTING_RUNTIME_DRIVER && setting < SETTING_HOOKS_PRE_STOP);
}

static bool is_of_account(enum setting setting)
{
    return setting >= SETTING_ACCOUNT_KEY && setting <= SETTING_ACCOUNT_PASSPHRASE_FD;
}

static bool names_account(const struct settings *settings)
{
    return is_named(settings, SETTING_ACCOUNT_KEY) ||
           is_named(settings, SETTING_ACCOUNT_KEY_FILE) ||
           is_named(settings, SETTING_ACCOUNT_SIGNER);
}

static bool former_copy(const struct answers *answers, bool same_node, struct settings *settings,
                        struct fault *fault)
{
    bool good = true;
    for (enum setting i = 0; answers->before && good && i < SETTING_COUNT; i++)
        if ((same_node || !is_of_node(i)) && !(is_of_account(i) && names_account(answers->given)))
            good = settings_copy(settings, answers->before, i, fault);
    return good;
}

/* --- what was found --- */

/* What cosmovisor runs the agent can start itself, in its place. */
static enum runtime_keeper keeper_of(const struct host_node *node)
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

const struct runtime_driver *answers_runtime(const struct answers *answers)
{
    if (is_given(answers, SETTING_RUNTIME_DRIVER))
        return runtime_driver(answers->given);
    if (answers_are_of(answers->before, answers->node))
        return runtime_driver(answers->before);
    return runtime_keeping(answers->node ? keeper_of(answers->node) : KEEPER_NOBODY);
}

const char *answers_url(const struct answers *answers, bool *named)
{
    *named = is_given(answers, SETTING_CHAIN_NODE);
    if (*named)
        return settings_text(answers->given, SETTING_CHAIN_NODE);
    if (answers_are_of(answers->before, answers->node) &&
        is_named(answers->before, SETTING_CHAIN_NODE)) {
        *named = true;
        return settings_text(answers->before, SETTING_CHAIN_NODE);
    }
    return answers->node ? answers->node->rpc : "";
}

static bool put(struct settings *settings, enum setting setting, const char *text,
                struct fault *fault)
{
    return !text || !*text || settings_read_flag(settings, setting, text, fault);
}

/* Whether it knows its home by the agent's arguments alone: it was started by hand, or told by a variable such as SIMD_HOME. What
 * cosmovisor has, DAEMON_HOME, it is not told. */
static bool needs_home(const struct host_node *node)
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

/* The node's arguments, its home in full: no shell is there to read "~", and the agent has a folder of its own. A flag whose
 * value a script would have filled in is left out. */
static bool args_put(const struct host_node *node, struct settings *settings, struct fault *fault)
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
    if (!has_home && *node->home && needs_home(node)) {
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
    return good && put(settings, SETTING_PROCESS_ARGS, line, fault);
}

static bool runtime_put(const struct answers *answers, struct settings *settings,
                        struct fault *fault)
{
    const struct host_node *node = answers->node;
    const struct runtime_driver *driver = answers_runtime(answers);
    const struct runtime_setting *one = driver->settings;
    bool good = put(settings, SETTING_RUNTIME_DRIVER, driver->name, fault);
    for (; node && good && one->found != FOUND_NOTHING; one++)
        good = one->found == FOUND_ARGS
                   ? args_put(node, settings, fault)
                   : put(settings, one->setting, found_text(node, one->found), fault);
    return good;
}

/* The node's program was not there yet when the configuration was written. */
static bool name_put(const struct answers *answers, struct settings *settings, struct fault *fault)
{
    return !answers->node || is_named(settings, SETTING_PROCESS_NAME) ||
           !runtime_driver(settings)->keeps_tree ||
           put(settings, SETTING_PROCESS_NAME, answers->node->name, fault);
}

/* Whether the old configuration names the chain that the node is of, as far as anybody knows. */
static bool chain_is_known(const struct answers *answers, bool same_node)
{
    const struct network *network = answers->network;
    if (network->answers && *network->kind && answers->before &&
        strcmp(settings_chain(answers->before)->name, network->kind) != 0)
        return false;
    return same_node &&
           (!network->answers || !is_named(answers->before, SETTING_CHAIN_ID) ||
            strcmp(settings_text(answers->before, SETTING_CHAIN_ID), network->chain_id) == 0);
}

/* The chain by its own word, by the node's files, by the program's name. */
static bool chain_put(const struct answers *answers, bool same_node, struct settings *settings,
                      struct fault *fault)
{
    const struct network *network = answers->network;
    const struct host_node *node = answers->node;
    bool named;
    if (chain_is_known(answers, same_node))
        return true;
    const char *id = network->answers ? network->chain_id : node ? node->chain_id : "";
    const char *kind = network->kind;
    return put(settings, SETTING_CHAIN_NODE, answers_url(answers, &named), fault) &&
           put(settings, SETTING_CHAIN_KIND, *kind ? kind : settings_chain(settings)->name,
               fault) && /* so it is seen */
           put(settings, SETTING_CHAIN_ID, id, fault);
}

/* --- all of it --- */

/* The agent's own files, where nobody has named them. */
static bool places_put(const struct answers *answers, struct settings *settings,
                       struct fault *fault)
{
    if (!is_named(settings, SETTING_AGENT_DIR) &&
        !put(settings, SETTING_AGENT_DIR, answers->dir, fault))
        return false;
    if (settings_watches_only(settings))
        return true;
    if (!names_account(settings) && !put(settings, SETTING_ACCOUNT_KEY, answers->key, fault))
        return false;
    if (!is_named(settings, SETTING_ACCOUNT_KEY))
        return true;
    return (is_named(settings, SETTING_ACCOUNT_KEYS_DIR) ||
            put(settings, SETTING_ACCOUNT_KEYS_DIR, answers->keys_dir, fault)) &&
           (is_named(settings, SETTING_ACCOUNT_PASSPHRASE_FILE) ||
            is_named(settings, SETTING_ACCOUNT_PASSPHRASE_FD) ||
            put(settings, SETTING_ACCOUNT_PASSPHRASE_FILE, answers->passphrase_file, fault));
}

struct settings *answers_settings(const struct answers *answers, struct fault *fault)
{
    bool same_node = answers_are_of(answers->before, answers->node);
    if (same_node && is_given(answers, SETTING_RUNTIME_DRIVER))
        same_node = settings_same(answers->before, answers->given, SETTING_RUNTIME_DRIVER);
    struct settings *settings = settings_create();
    assert(settings);
    bool good = (same_node || runtime_put(answers, settings, fault)) &&
                former_copy(answers, same_node, settings, fault) &&
                chain_put(answers, same_node, settings, fault);
    for (enum setting i = 0; good && i < SETTING_COUNT; i++)
        good = settings_copy(settings, answers->given, i, fault);
    if (good && name_put(answers, settings, fault) && places_put(answers, settings, fault))
        return settings;
    settings_destroy(&settings);
    return NULL;
}
