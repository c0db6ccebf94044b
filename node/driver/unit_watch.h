/* Asks systemd whether one of some units is active or retrying. It loads none of them, changes
 * nothing, and needs no rights. */
#ifndef STAGGER_NODE_DRIVER_UNIT_WATCH_H
#define STAGGER_NODE_DRIVER_UNIT_WATCH_H

#include <czmq.h>
#include <jansson.h>

struct unit_watch;

/* `address` is that of the bus, or NULL for the system's. */
struct unit_watch *unit_watch_create(zloop_t *loop, const char *address);
void unit_watch_destroy(struct unit_watch **pointer);

/* Asks about the units in this list of names, unless a question is still open. */
void unit_watch_ask(struct unit_watch *watch, const json_t *names);

/* Returns the name of a unit that was active or retrying in the latest answer, or "". */
const char *unit_watch_get_active(const struct unit_watch *watch);

#endif
