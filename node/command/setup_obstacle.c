/* Finds what would make a set-up or a start do harm. One text is both the warning of `stagger
 * setup` and the refusal of --start, so the two cannot disagree. */
#include <string.h>

#include "node/base/stderr.h"
#include "node/command/setup.h"
#include "node/home/places.h"
#include "node/setup/handover.h"
#include "node/setup/instances.h"
#include "node/setup/node_binary.h"
#include "node/setup/shell_words.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"

#define NAMES_MAX 130 /* of services, in one sentence */

/* --- the binary --- */

static bool is_enabled(const struct host *host, const char *unit)
{
    json_t *links = systemctl_list_boot_links(host, unit);
    bool has_link = json_array_size(links) > 0;
    json_decref(links);
    return has_link;
}

/* Returns whether the node is its old unit's again. The unit can have been stopped or disabled in
 * order to prepare the next take-over, or the agent's service enabled. */
static bool is_given_back(const struct setup *setup)
{
    const struct host_node *node = setup->node;
    char agent[HOST_WORD_MAX];
    if (!node || !*node->unit || handover_read_bar(&setup->host, node->unit) != TAKEOVER_UNBARRED)
        return false;
    bool is_unit_enabled = is_enabled(&setup->host, node->unit);
    if (is_enabled(&setup->host, text_fit(agent, sizeof agent, "%s.service", setup->service_name)))
        return node->runs && is_unit_enabled;
    return node->runs || is_unit_enabled;
}

/* An agent that was set up to run this node before can have installed newer versions since, unless
 * it has given the node back. */
bool setup_check_binary(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    bool was_agents = setup->same_node && runtime_driver(setup->before)->keeps_tree &&
                      !(setup->starts && is_given_back(setup));
    return !node || node->by_agent || was_agents || !runtime_driver(setup->after)->keeps_tree ||
           node_binary_check_takeover(&setup->host, node, setup->notes, fault);
}

/* --- a key that runs in a different node --- */

struct key_search {
    const struct setup *setup;
    const char *home;
    struct fault *found;
};

/* Returns whether a different node runs in `other` with the same key, and then describes that.
 * Sentries from one template can have the same key file, which the chain knows to be no
 * validator's. */
static bool does_key_run_in(const struct key_search *search, const char *other)
{
    const struct setup *setup = search->setup;
    if (!other || !*other || host_is_same_folder(&setup->host, search->home, other))
        return false;
    enum move_shared_key key = move_find_shared_key(&setup->host, search->home, other);
    if (key == MOVE_SHARES_NO_KEY ||
        (key == MOVE_SHARES_VALIDATOR_KEY && setup->role.kind == FOUND_FOLLOWER) ||
        !move_does_node_run_in(&setup->host, &setup->nodes, other))
        return false;
    (void)fault_set(search->found,
                    "the key of %.100s is in use by the node in %.100s: stop that node first, and "
                    "if it is moving here, copy its home again",
                    search->home, other);
    return true;
}

static bool does_key_run_for_agent(const struct settings *settings, const void *search)
{
    return does_key_run_in(search, settings_text(settings, SETTING_PROCESS_HOME));
}

/* Searches the nodes that were found, and those of all agents. */
static bool find_key_in_use(struct setup *setup)
{
    char config[HOST_PATH_MAX];
    const char *home = setup->node ? setup->node->home : NULL;
    if (runtime_driver(setup->after)->is_parent)
        home = place_home(setup->after);
    if (!home || !*home)
        return false;
    const struct key_search search = {setup, home, &setup->obstacle};
    for (uint32_t i = 0; i < setup->nodes.count; i++)
        if (setup->nodes.list[i].runs && does_key_run_in(&search, setup->nodes.list[i].home))
            return true;
    return instances_search(&setup->host, setup->config, does_key_run_for_agent, &search, config);
}

/* --- services that would stop --- */

/* Looks for running services that systemd would stop with the node's old units. The agent's own is
 * started afterwards. */
static void find_dependants(struct setup *setup)
{
    char names[HOST_PATH_MAX], agent[HOST_WORD_MAX];
    if (!host_has_systemd(&setup->host) || !runtime_driver(setup->after)->is_parent)
        return;
    json_t *units = handover_list_old_units(&setup->host, setup->after);
    if (setup->node && *setup->node->unit)
        words_add_once(units, "%s", setup->node->unit);
    json_t *running = systemctl_list_dependants(units);
    text_fit(agent, sizeof agent, "%s.service", setup->service_name);
    (void)json_array_remove(running, words_find_word(running, agent));
    for (size_t i = 0; i < json_array_size(running); i++)
        setup_add_line(setup->notes, "%s runs, and would stop with the node's old unit",
                       in_list(running, i));
    if (json_array_size(running) > 0 && words_join(running, names, sizeof names) &&
        strlen(names) <= NAMES_MAX)
        (void)fault_set(&setup->obstacle,
                        "other services would stop with the node's old unit: run `systemctl stop "
                        "%.130s`, and start them again after the take-over; one with BindsTo= for "
                        "that unit has to lose that line",
                        names);
    else if (json_array_size(running) > 0)
        (void)fault_set(&setup->obstacle,
                        "%zu other services would stop with the node's old unit: stop them for the "
                        "time of the take-over",
                        json_array_size(running));
    json_decref(running);
    json_decref(units);
}

/* --- all of them --- */

static bool check_unit_lasts(struct setup *setup, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(setup->after);
    const char *unit = settings_text(setup->after, SETTING_SYSTEMD_UNIT);
    if (driver->is_parent && setup->node && unit_is_transient(&setup->host, setup->node->unit))
        setup_add_line(setup->notes,
                       "%s is transient, and is gone after its stop, so the node has no unit to go "
                       "back to",
                       setup->node->unit);
    return driver->keeper != KEEPER_UNIT || !unit || !unit_is_transient(&setup->host, unit) ||
           fault_set(
               fault,
               "%.100s is transient, so the agent could stop the node and never start it "
               "again: give the node a unit file, or let the agent run it with `stagger setup "
               "--runtime process`",
               unit);
}

bool setup_check_obstacles(struct setup *setup, struct fault *fault)
{
    if (!check_unit_lasts(setup, fault))
        return false;
    const size_t first_note = json_array_size(setup->notes);
    setup->is_key_in_use = find_key_in_use(setup);
    if (!setup->is_key_in_use)
        find_dependants(setup);
    if (!*setup->obstacle.text)
        return true;
    if (!setup->starts) {
        setup_add_line(setup->notes, "warning: do not start this agent yet, since %s",
                       setup->obstacle.text);
        return true;
    }
    (void)fflush(stdout);
    for (size_t i = first_note; i < json_array_size(setup->notes); i++)
        stderr_say(SETUP, "note: %s", in_list(setup->notes, i));
    return fault_set(fault, "nothing was changed, since %.350s", setup->obstacle.text);
}
