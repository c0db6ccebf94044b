/* Lets `stagger setup` follow a home that has moved, so that its node keeps its agent
 * (node/setup/move.h). */
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/shell.h"
#include "node/command/setup.h"
#include "node/setup/dropin.h"
#include "node/setup/instances.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

static enum move_verdict judge_move(const struct setup *setup, const struct settings *settings,
                                    const struct host_node *node)
{
    return move_judge_home(&setup->host, &setup->nodes, settings, node);
}

/* --- before a node is chosen --- */

struct found_node {
    const struct setup *setup;
    const struct host_node *node;
};

/* Returns whether what was found is only what the node of these settings has left behind: a copy
 * of its home, or its old unit with a home that is gone. */
static bool is_left_behind(const struct settings *settings, const void *context)
{
    const struct found_node *found = context;
    const struct host *host = &found->setup->host;
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    char unit[HOST_WORD_MAX];
    if (!home || !runtime_driver(settings)->is_parent || move_is_home_gone(host, home) ||
        host_is_same_folder(host, home, found->node->home))
        return false;
    if (!move_is_home_gone(host, found->node->home))
        return move_is_earlier_copy(host, settings, found->node->home);
    dropin_find_old_unit(host, home, unit);
    return *unit && strcmp(unit, found->node->unit) == 0;
}

/* Removes what moved nodes have left behind from the list, so that a later setup neither returns to
 * an old home nor offers it an agent. */
static void drop_old_homes(struct setup *setup)
{
    struct host_nodes *nodes = &setup->nodes;
    char config[HOST_PATH_MAX];
    for (uint32_t i = nodes->count; i-- > 0;) {
        struct host_node *node = &nodes->list[i];
        const struct found_node found = {setup, node};
        if (node->runs || !*node->home ||
            (setup->node_home && host_is_same_folder(&setup->host, setup->node_home, node->home)) ||
            !instances_search(&setup->host, setup->config, is_left_behind, &found, config) ||
            instances_find_config(&setup->host, setup->config, node, config))
            continue;
        host_node_clear(node);
        memmove(node, node + 1, (--nodes->count - i) * sizeof *node);
    }
}

/* Returns whether the configured node has moved to this one, which has no agent of its own. */
static bool has_moved_to(const struct setup *setup, const struct host_node *node)
{
    char config[HOST_PATH_MAX];
    return judge_move(setup, setup->before, node) == MOVE_SAME_NODE &&
           !instances_find_config(&setup->host, setup->config, node, config);
}

/* Returns the new home of an agent that starts its node itself: the one in --process-home, or that
 * of a node which was found after the old home has gone. Returns NULL if there is none. */
static const char *find_new_home(const struct setup *setup)
{
    const char *old = settings_text(setup->before, SETTING_PROCESS_HOME);
    const char *given = settings_text(setup->given, SETTING_PROCESS_HOME);
    char path[HOST_PATH_MAX];
    if (given) {
        text_fit(path, sizeof path, "%s/config/config.toml", given);
        return strcmp(given, old) != 0 && host_has_path(&setup->host, path) ? given : NULL;
    }
    for (uint32_t i = 0; i < setup->nodes.count && move_is_home_gone(&setup->host, old); i++)
        if (has_moved_to(setup, &setup->nodes.list[i]))
            return setup->nodes.list[i].home;
    return NULL;
}

void setup_look_for_move(struct setup *setup)
{
    const struct settings *before = setup->before;
    drop_old_homes(setup);
    if (!setup->node_home && before && runtime_driver(before)->is_parent &&
        settings_given(before, SETTING_PROCESS_HOME))
        setup->node_home = find_new_home(setup);
}

const char *setup_find_configured_home(const struct setup *setup)
{
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (setup->nodes.list[i].runs && has_moved_to(setup, &setup->nodes.list[i]))
            return setup->nodes.list[i].home;
    return settings_text(setup->before, SETTING_PROCESS_HOME);
}

/* --- choosing the configuration --- */

static bool has_moved_here(const struct settings *settings, const void *context)
{
    const struct found_node *found = context;
    return judge_move(found->setup, settings, found->node) == MOVE_SAME_NODE;
}

static bool runs_in_old_home(const struct settings *settings, const void *context)
{
    const struct found_node *found = context;
    return judge_move(found->setup, settings, found->node) == MOVE_STILL_RUNS;
}

static bool has_lost_home(const struct settings *settings, const void *context)
{
    const struct found_node *found = context;
    const char *home = settings_text(settings, SETTING_PROCESS_HOME);
    return home && move_is_home_gone(&found->setup->host, home);
}

bool setup_find_config_of_moved_node(struct setup *setup)
{
    const struct found_node found = {setup, setup->node};
    if (instances_search(&setup->host, setup->config, has_moved_here, &found, setup->chosen))
        return true;
    /* With --process-home, the operator sets the home of the installed agent. */
    text_fit(setup->chosen, sizeof setup->chosen, "%s", setup->config);
    return setup->node == &setup->named && settings_given(setup->given, SETTING_PROCESS_HOME);
}

void setup_note_second_agent(struct setup *setup)
{
    const struct found_node found = {setup, setup->node};
    char first[HOST_PATH_MAX], line[SHELL_TEXT_MAX];
    bool is_copy = instances_search(&setup->host, setup->config, runs_in_old_home, &found, first);
    if (!is_copy && !instances_search(&setup->host, setup->config, has_lost_home, &found, first))
        return;
    struct shell_line move = SHELL_LINE("rm", "-f", setup->chosen);
    shell_add_and(&move);
    const char *const words[] = {"stagger", "setup",          "--config",
                                 first,     "--process-home", setup->node->home};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        shell_add_word(&move, words[i]);
    setup_add_line(setup->notes,
                   "this is a second agent, since the node of %s %s. If that node is "
                   "moving here, %srun `%s`",
                   first,
                   is_copy ? "has the same node key and still runs"
                           : "has a different key or chain, although its home is gone",
                   is_copy ? "stop it, copy its home again, and " : "",
                   shell_write_line(&move, line));
}

bool setup_is_config_taken(const struct setup *setup)
{
    const char *home = settings_text(setup->before, SETTING_PROCESS_HOME);
    const enum runtime_keeper keeper = runtime_driver(setup->before)->keeper;
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (instances_config_matches_node(setup->before, &setup->nodes.list[i]))
            return true;
    /* Without a unit or a container, only its home shows a node that is stopped. */
    return home && (keeper == KEEPER_PROCESS || keeper == KEEPER_COMMANDS) && *setup->node->home &&
           !move_is_home_gone(&setup->host, home) &&
           !host_is_same_folder(&setup->host, home, setup->node->home);
}

/* --- updating the configuration --- */

/* Writes the absolute --home in process.args of an agent that starts its node; or "". */
static void read_home_argument(const struct settings *settings, char home[NODE_CONFIG_VALUE_MAX])
{
    char **words = runtime_driver(settings)->is_parent
                       ? settings_words(settings_text(settings, SETTING_PROCESS_ARGS), NULL)
                       : NULL;
    if (!words || !node_options_find_in_command(NULL, words, NULL, "home", home) || *home != '/')
        *home = '\0';
    free(words);
}

static void set_home_path(char path[HOST_PATH_MAX], const char *home)
{
    size_t length = strlen(home);
    while (length > 1 && home[length - 1] == '/')
        length--;
    text_fit(path, HOST_PATH_MAX, "%.*s", (int)length, home);
}

/* Fills in `setup->move` if the configured node has moved: by the evidence, by --process-home, or
 * because process.home was changed by hand and the arguments still have a home that is gone, or is
 * a copy. */
static void find_move(struct setup *setup)
{
    const char *old = settings_text(setup->before, SETTING_PROCESS_HOME);
    const char *given = settings_text(setup->given, SETTING_PROCESS_HOME);
    char argument[NODE_CONFIG_VALUE_MAX];
    if (!old)
        return;
    read_home_argument(setup->before, argument);
    set_home_path(setup->move.to, given ? given : old);
    if (given && !host_is_same_folder(&setup->host, old, given)) {
        set_home_path(setup->move.from, old);
    } else if (setup->node && judge_move(setup, setup->before, setup->node) == MOVE_SAME_NODE) {
        set_home_path(setup->move.from, old);
        set_home_path(setup->move.to, setup->node->home);
    } else if (*argument && !host_is_same_folder(&setup->host, argument, old) &&
               (move_is_home_gone(&setup->host, argument) ||
                move_is_earlier_copy(&setup->host, setup->before, argument))) {
        set_home_path(setup->move.from, argument);
    }
}

/* Adds a warning for each unit and container that would start the node in its old home. A disabled
 * instance of a template is not among the nodes that were found. */
static void note_supervisors_of_old_home(struct setup *setup)
{
    const char *old = setup->move.from;
    char taken[HOST_WORD_MAX];
    struct host_node of_unit;
    json_t *names = json_array();
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        const struct host_node *node = &setup->nodes.list[i];
        if ((*node->unit || *node->container) && strcmp(node->home, old) == 0)
            words_add_once(names, "%s", *node->container ? node->container : node->unit);
    }
    dropin_find_old_unit(&setup->host, old, taken);
    bool is_read = *taken && host_read_unit_node(&setup->host, taken, false, &of_unit);
    if (*taken && !(is_read && host_is_same_folder(&setup->host, of_unit.home, setup->move.to)))
        words_add_once(names, "%s", taken);
    if (is_read)
        host_node_clear(&of_unit);
    for (size_t i = 0; i < json_array_size(names); i++)
        setup_add_line(setup->notes,
                       "warning: %s still has the old home: correct that before it starts the "
                       "node again",
                       in_list(names, i));
    json_decref(names);
}

/* Adds a note for each file of the operator's that still has the old home, and for a key there. */
static void note_leftovers(struct setup *setup)
{
    static const char *const files[] = {"config/config.toml", "config/app.toml"};
    static const char *const of_key[] = {
        [MOVE_OLD_KEY_COPIED] = "is a second copy of the key: remove it once the node works",
        [MOVE_OLD_KEY_IN_USE] = "is the very file that the new home uses as its key: keep it",
        [MOVE_OLD_KEY_DIFFERS] = "has a key that the new home lacks: keep it"};
    const struct home_move *move = &setup->move;
    char path[HOST_PATH_MAX];
    setup_add_line(setup->notes, "the node's home has moved from %s to %s", move->from, move->to);
    if (host_is_same_folder(&setup->host, move->from, move->to))
        return;
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        text_fit(path, sizeof path, "%s/%s", move->to, files[i]);
        char *text = host_read_text(&setup->host, path);
        if (move_is_old_home_in(move, text))
            setup_add_line(setup->notes,
                           "warning: %s still has a path in the old home: correct it before the "
                           "node starts",
                           path);
        free(text);
    }
    note_supervisors_of_old_home(setup);
    const enum move_old_key key = move_compare_old_key(&setup->host, move, path);
    if (key != MOVE_OLD_KEY_NONE)
        setup_add_line(setup->notes, "%s%s %s", key == MOVE_OLD_KEY_COPIED ? "" : "warning: ", path,
                       of_key[key]);
}

/* Gives a node that was found by its new home alone the unit or container that it has had. */
static void keep_supervisor(struct setup *setup)
{
    struct host_node *node = &setup->named;
    const enum runtime_keeper keeper = runtime_driver(setup->before)->keeper;
    const char *unit = settings_text(setup->before, SETTING_SYSTEMD_UNIT);
    const char *container = settings_text(setup->before, SETTING_DOCKER_CONTAINER);
    if (keeper == KEEPER_UNIT && unit)
        text_fit(node->unit, sizeof node->unit, "%s%s", unit,
                 strstr(unit, ".service") ? "" : ".service");
    if (keeper == KEEPER_CONTAINER && container)
        text_fit(node->container, sizeof node->container, "%s", container);
    if (*node->unit || *node->container)
        node->keeper = keeper;
}

bool setup_check_home_is_there(const struct setup *setup, struct fault *fault)
{
    const char *home = settings_text(setup->before, SETTING_PROCESS_HOME);
    char config[SHELL_TEXT_MAX];
    return !home || !move_is_home_gone(&setup->host, home) ||
           (!settings_is_default(setup->given, SETTING_RUNTIME_DRIVER) &&
            !runtime_driver(setup->given)->is_parent) ||
           fault_set(fault,
                     "the node's home %.200s is gone: mount its disk, or name its new place with "
                     "`stagger setup%s%.200s --node-home DIR`",
                     home, setup->config_is_named ? " --config " : "",
                     setup->config_is_named ? shell_quote_word(setup->config, config) : "");
}

bool setup_follow_move(struct setup *setup, struct fault *fault)
{
    if (!setup->before)
        return true;
    find_move(setup);
    const char *home = settings_text(setup->before, SETTING_PROCESS_HOME);
    if (*setup->move.from) {
        note_leftovers(setup);
        keep_supervisor(setup);
        setup->before_move = setup->before;
        setup->before = move_update_settings(&setup->host, &setup->move, setup->before_move, fault);
        return setup->before != NULL;
    }
    return !home || !runtime_driver(setup->before)->is_parent || !setup->node ||
           strcmp(setup->node->home, home) != 0 || setup_check_home_is_there(setup, fault);
}
