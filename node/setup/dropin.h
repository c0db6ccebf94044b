/* Builds the drop-in setup.conf of the agent's service. It has two parts:
 *
 *     user, groups, and what the node's old unit had     written once for a node; afterwards the operator's, and only added to
 *     DROPIN_CONFINED, and the lines of confine.h        follow the settings at each `setup`; missing where an earlier release began
 */
#ifndef STAGGER_NODE_SETUP_DROPIN_H
#define STAGGER_NODE_SETUP_DROPIN_H

#include "node/setup/service.h"

#define DROPIN_CONFINED "# Confinement."

/* Returns the text of the service's drop-in, setup.conf, as it is on the host, or NULL. The caller
 * frees it. */
char *dropin_read_text(const struct host *host, const char *service);

/* Returns whether a drop-in's text, which can be NULL, has the section with systemd's sandboxing
 * lines. */
bool dropin_is_confined(const char *text);

/* Returns a new list of the drop-in's lines before its sandboxing section. `text` can be NULL. */
json_t *dropin_list_first_part(const char *text);

/* Returns whether the drop-in's confinement section is exactly what `setup` would write now. */
bool dropin_is_current(const struct service_plan *plan, const char *text);

/* Moves secret variables from the lines of a drop-in to `secrets`: an earlier release wrote every
 * variable there. */
void dropin_hide_secrets(const struct service_plan *plan, json_t *lines, json_t *secrets);

/* Returns whether the service's drop-in has a line of a bar, so that it never starts. */
bool dropin_has_bar(const struct host *host, const char *service);

/* Sets the texts of the service's drop-in, setup.conf, and of its file of secret variables; NULL
 * for one that is not needed. It writes no file. The caller frees them. */
void dropin_write_texts(const struct service_plan *plan, struct service_file *dropin,
                        struct service_file *variables);

/* Writes the name of the unit from which an agent has taken over the node of this home, or "". */
void dropin_find_old_unit(const struct host *host, const char *home, char name[HOST_WORD_MAX]);

#endif
