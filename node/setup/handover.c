/* Finds the node's old units, and builds the commands that bar them (handover.h). */
#include "node/setup/handover.h"

#include <string.h>

#include "node/base/shell.h"
#include "node/base/stderr.h"
#include "node/home/places.h"
#include "node/setup/dropin.h"
#include "node/setup/shell_words.h"
#include "proto/base/shown.h"

#define FOLDER "/etc/systemd/system/%s.d"
#define BAR_NAME "stagger.conf"
#define BAR_TEXT "[Unit]\\nRefuseManualStart=yes\\nConditionPathExists=!/\\n"

const char *handover_format_bar(const char *unit, char line[HANDOVER_LINE_MAX])
{
    char folder[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    text_fit(folder, sizeof folder, FOLDER, unit);
    /* It is one command, so that it also works after `sudo`. */
    return text_fit(line, HANDOVER_LINE_MAX,
                    "sh -c 'mkdir -p \"$0\" && printf \"" BAR_TEXT "\" >\"$0/" BAR_NAME "\"' %s",
                    shell_quote_word(folder, word));
}

const char *handover_format_unbar(const char *unit, char line[HANDOVER_LINE_MAX])
{
    char path[HOST_PATH_MAX], word[SHELL_TEXT_MAX];
    text_fit(path, sizeof path, FOLDER "/" BAR_NAME, unit);
    return text_fit(line, HANDOVER_LINE_MAX, "rm -f %s", shell_quote_word(path, word));
}

bool handover_is_barred(const struct host *host, const char *unit)
{
    char path[HOST_PATH_MAX];
    return host_has_path(host, text_fit(path, sizeof path, FOLDER "/" BAR_NAME, unit));
}

/* Returns whether the unit starts the node of these settings. A sidecar can have the same home, but
 * has a different binary. If the files do not tell, as with a script that this user cannot read,
 * it counts that `setup` has taken the node from this unit. */
static bool does_unit_start_node(const struct host *host, const struct settings *settings,
                                 const char *unit, bool was_taken_over)
{
    const char *name = settings_text(settings, SETTING_PROCESS_NAME);
    struct host_node node;
    if (!host_read_unit_node(host, unit, false, &node))
        return was_taken_over;
    bool starts = was_taken_over;
    if (*node.home)
        starts = host_is_same_folder(host, node.home, place_home(settings)) &&
                 (was_taken_over || node.cosmovisor || (name && strcmp(node.name, name) == 0));
    host_node_clear(&node);
    return starts;
}

json_t *handover_list_old_units(const struct host *host, const struct settings *settings)
{
    char taken[HOST_WORD_MAX];
    json_t *found = json_array();
    if (!runtime_driver(settings)->is_parent || !place_home(settings))
        return found;
    json_t *units = unit_list_services(host);
    dropin_find_old_unit(host, place_home(settings), taken);
    if (strchr(taken, '@')) /* an instance that is disabled has no file with its name */
        words_add_once(units, "%s", taken);
    for (size_t i = 0; i < json_array_size(units); i++) {
        const char *unit = in_list(units, i);
        if (does_unit_start_node(host, settings, unit, strcmp(unit, taken) == 0))
            words_add(found, unit);
    }
    json_decref(units);
    return found;
}

json_t *handover_list_for_agent(const struct settings *settings)
{
    const struct host here = {.root_fd = -1};
    char own[STDERR_UNIT_MAX];
    if (!host_has_systemd(&here))
        return json_array();
    json_t *units = handover_list_old_units(&here, settings);
    stderr_find_unit(own); /* the operator might have made the old unit start the agent */
    for (size_t i = json_array_size(units); i-- > 0;)
        if (unit_matches_name(own, in_list(units, i)))
            (void)json_array_remove(units, i);
    return units;
}
