/* Gives a configuration the new home of its node, and names what still has the old one
 * (node/setup/move.h). */
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/shell.h"
#include "node/command/setup.h"
#include "node/setup/dropin.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

const char *setup_advise_move(const struct setup *setup, const char *config, const char *from,
                              const char *to, char text[SETUP_ADVICE_MAX])
{
    char old_key[HOST_PATH_MAX], new_key[HOST_PATH_MAX], first[SHELL_TEXT_MAX],
        line[SHELL_TEXT_MAX];
    const struct shell_line follow =
        SHELL_LINE("stagger", "setup", "--config", config, "--node-home", to);
    const struct shell_line move = SHELL_LINE("mv", move_name_node_key(&setup->host, from, old_key),
                                              move_name_node_key(&setup->host, to, new_key));
    if (!host_has_path(&setup->host, old_key) || strcmp(old_key, new_key) == 0)
        return text_fit(text, SETUP_ADVICE_MAX, "set process.home in %s, and run `%s`", config,
                        shell_write_line(&follow, line));
    return text_fit(text, SETUP_ADVICE_MAX, "stop the node, and run `%s && %s`",
                    shell_write_line(&move, first), shell_write_line(&follow, line));
}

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

/* Fills in `setup->move` if the chosen node's home has a different path than the configured one, or
 * process.home was changed by hand and the arguments still have a home that is gone. */
static void find_move(struct setup *setup)
{
    const char *old = settings_text(setup->before, SETTING_PROCESS_HOME);
    char argument[NODE_CONFIG_VALUE_MAX];
    if (!old || !setup->node || !*setup->node->home)
        return;
    read_home_argument(setup->before, argument);
    set_home_path(setup->move.to, setup->node->home);
    if (strcmp(old, setup->node->home) != 0)
        set_home_path(setup->move.from, old);
    else if (*argument && move_is_home_gone(&setup->host, argument) &&
             !move_is_home_gone(&setup->host, old))
        set_home_path(setup->move.from, argument);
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

bool setup_follow_home(struct setup *setup, struct fault *fault)
{
    find_move(setup);
    if (!*setup->move.from)
        return true;
    note_leftovers(setup);
    setup->before_move = setup->before;
    setup->before = move_update_settings(&setup->host, &setup->move, setup->before_move, fault);
    return setup->before != nullptr;
}
