/* Settles which unit is the node's, where its files and processes do not show that
 * (node_unit.h). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/setup.h"
#include "node/driver/bus_unit.h"
#include "node/home/places.h"
#include "node/setup/handover.h"
#include "node/setup/instances.h"
#include "node/setup/node_unit.h"
#include "proto/base/shown.h"

static void give_unit_to_node(struct host_node *node, const char *unit)
{
    text_fit(node->unit, sizeof node->unit, "%s", unit);
    node->keeper = KEEPER_UNIT;
    node->is_unit_in_doubt = false;
    *node->seen_unit = '\0';
}

static bool names_unit(const struct settings *settings, const void *unit)
{
    const char *named = settings_text(settings, SETTING_SYSTEMD_UNIT);
    return named && unit_matches_name(named, unit);
}

void setup_recall_units(struct setup *setup)
{
    char config[HOST_PATH_MAX], unit[HOST_WORD_MAX];
    for (uint32_t i = 0; i < setup->nodes.count; i++) {
        struct host_node *node = &setup->nodes.list[i];
        memcpy(unit, node->seen_unit, sizeof unit);
        if (*unit && (names_unit(setup->given, unit) ||
                      instances_search(&setup->host, setup->config, names_unit, unit, config)))
            give_unit_to_node(node, unit);
    }
}

/* Returns whether the agent is to stop this node, by its unit or in place of it. */
static bool needs_unit(const struct setup *setup)
{
    const struct answers answers = {
        .node = setup->node, .before = setup->before, .given = setup->given};
    enum runtime_keeper keeper = answers_choose_driver(&answers)->keeper;
    return keeper == KEEPER_UNIT || keeper == KEEPER_PROCESS;
}

/* Gives the agent's node the unit to which it is to return, if the operator has chosen the driver
 * `systemd` now or in an earlier call. The node's process does not show that unit. */
static void recall_unit_to_return_to(const struct setup *setup, struct host_node *node)
{
    char unit[BUS_UNIT_NAME_MAX] = "";
    const char *home = place_home(setup->before);
    bool is_chosen = !settings_is_default(setup->given, SETTING_RUNTIME_DRIVER);
    const struct runtime_driver *driver = runtime_driver(is_chosen ? setup->given : setup->before);
    if (driver->keeper != KEEPER_UNIT || !home ||
        !host_is_same_folder(&setup->host, home, node->home))
        return;
    json_t *units = handover_list_old_units(&setup->host, setup->before);
    const char *named = settings_text(setup->given, SETTING_SYSTEMD_UNIT);
    if (!named)
        named = json_array_size(units) == 1 ? in_list(units, 0)
                                            : settings_text(setup->before, SETTING_SYSTEMD_UNIT);
    if (named && bus_unit_name(named, unit) &&
        handover_read_bar(&setup->host, unit) != TAKEOVER_UNBARRED) {
        give_unit_to_node(node, unit);
        *node->log = '\0'; /* That is the agent's file, which the unit does not write. */
    }
    json_decref(units);
}

void setup_note_sidecar(struct setup *setup)
{
    char program[HOST_WORD_MAX];
    const struct host_node *node = setup->node;
    if (!node || !node->runs || !*node->unit || !runtime_driver(setup->after)->is_parent)
        return;
    long pid = node_unit_find_sidecar(&setup->host, node, program);
    if (pid > 0)
        setup_add_line(setup->notes,
                       "warning: %s also runs %s (pid %ld). That ends with the unit, and the agent "
                       "does not start it: give it a unit of its own if you need it",
                       node->unit, program, pid);
}

bool setup_settle_unit(struct setup *setup, struct fault *fault)
{
    char unit[BUS_UNIT_NAME_MAX];
    if (!setup->node || (!setup->node->by_agent && !*setup->node->seen_unit))
        return true;
    struct host_node *node = &setup->nodes.list[setup->node - setup->nodes.list];
    if (node->by_agent && setup->before)
        recall_unit_to_return_to(setup, node);
    if (node->by_agent || !needs_unit(setup))
        return true;
    bool is_named = settings_given(setup->given, SETTING_SYSTEMD_UNIT);
    if (node->is_unit_in_doubt && !is_named && !setup_ask_unit(setup, fault))
        return false;
    const char *named = settings_text(setup->given, SETTING_SYSTEMD_UNIT);
    if (!named) {
        setup_add_line(
            setup->notes,
            "the node (pid %ld) runs inside %s, but that does not start it, so it counts "
            "as started by hand. If a unit does run it, name that with --systemd-unit",
            (long)node->pid, node->seen_unit);
        return true;
    }
    if (!bus_unit_name(named, unit) || node_unit_runs_agent(&setup->host, unit))
        return fault_set(fault, "--systemd-unit: %.100s is not a unit that can run the node",
                         named);
    give_unit_to_node(node, unit);
    return true;
}
