/* Settles which unit is the node's, where its files and processes do not show that
 * (node_unit.h). */
#include <string.h>

#include "node/command/setup.h"
#include "node/driver/bus_unit.h"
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

bool setup_settle_unit(struct setup *setup, struct fault *fault)
{
    char unit[BUS_UNIT_NAME_MAX];
    if (!setup->node || !*setup->node->seen_unit || setup->node->by_agent || !needs_unit(setup))
        return true;
    struct host_node *node = &setup->nodes.list[setup->node - setup->nodes.list];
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
