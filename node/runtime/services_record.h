/* Builds the JSON record in which services.c saves what a plan installs, and how far that has got:
 *
 *     {plan, over, target, asked, boots, boot,
 *      services: [{id, way, image, commit, new, old, state, turn, text}]}
 *
 * `boot` is the host's boot id when everything was installed. `new` and `old` have url, version and
 * checksum. `turn` means that the present turn has touched the service.
 */
#ifndef STAGGER_NODE_RUNTIME_SERVICES_RECORD_H
#define STAGGER_NODE_RUNTIME_SERVICES_RECORD_H

#include <jansson.h>
#include <stdbool.h>

#include "node/runtime/services.h"

/* The states of a service. */
#define SERVICE_WAITS "waits"
#define SERVICE_BEGUN "begun"
#define SERVICE_INSTALLED "installed"

/* Returns whether one service of the record is in this state. */
bool services_record_has_state(const json_t *service, const char *state);

/* Returns the record's array of services, which is borrowed. */
json_t *services_record_get_list(const json_t *kept);

/* Returns a new record for a plan, with the progress that the saved record `kept` has for it. If
 * the plan requires a reboot, but has no service and no version for a turn, it records the present
 * boot id at once, so that any reboot from now on counts. */
json_t *services_record_build(const json_t *kept, const struct services_plan *plan);

#endif
