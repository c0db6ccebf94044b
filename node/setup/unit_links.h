/* Deals with what ties the node's old unit to other units, when the agent takes its place.
 *
 *     the node's unit has   After=tmkms.service, RequiresMountsFor=/data    continues in the agent's service
 *     a different one has   Requires=noded.service                          only its operator can change it
 */
#ifndef STAGGER_NODE_SETUP_UNIT_LINKS_H
#define STAGGER_NODE_SETUP_UNIT_LINKS_H

#include "node/setup/service.h"

/* Appends a [Unit] section with what the old unit waits for to the drop-in's `lines`, if it waits
 * for more than the network. Its other ties are named in a note, and its bar is left out. */
void unit_links_copy(const struct service_plan *plan, const char *unit, json_t *lines);

/* Adds a note for each unit that needs the old one, starts it, or is started with it. */
void unit_links_note_dependants(const struct service_plan *plan, const char *unit);

#endif
