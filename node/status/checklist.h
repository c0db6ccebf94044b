/* Builds the checklist of this agent's upgrade (node/upgrade/checklist.h). */
#ifndef STAGGER_NODE_STATUS_CHECKLIST_H
#define STAGGER_NODE_STATUS_CHECKLIST_H

#include <jansson.h>
#include <stdbool.h>

struct agent;
struct concerns;
struct upgrade_report;

/* Returns the key checklist as a new value, which is null without an upgrade. */
json_t *status_build_checklist(const struct agent *agent, const struct concerns *all,
                               const struct upgrade_report *upgrade);

/* Adds the keys outlook, loss, lost and checklist to a status or a page's state. */
void status_add_upgrade(const struct agent *agent, const struct concerns *all,
                        const struct upgrade_report *upgrade, json_t *status);

/* Returns a new array with the versions that wait in cosmovisor's folders for a plan of their
 * name. */
json_t *status_list_prepared_versions(const struct agent *agent);

/* Returns whether the upgrade would succeed here if it came now (concern_upgrade.c). */
bool concerns_is_node_ready(const struct agent *agent, const struct upgrade_report *plan);

#endif
