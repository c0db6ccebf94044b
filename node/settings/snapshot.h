/* Carries the settings of a running agent to a command, which might have read a file that has
 * changed since, and knows nothing of the agent's flags and variables.
 *
 *     {"web.listen": {"text": "127.0.0.1:8080", "source": 1, "where": "/etc/stagger/agent.conf:7"}, ...}
 *
 * A node or a hook can run as the agent's user, and so reach its socket. So a token, a URL with a
 * password or key, and the arguments of a hook or of notify.command are replaced by a stand-in,
 * next to a "digest" of the value. A command that has read the same value puts it back. */
#ifndef STAGGER_NODE_SETTINGS_SNAPSHOT_H
#define STAGGER_NODE_SETTINGS_SNAPSHOT_H

#include <jansson.h>

#include "node/settings/settings.h"

/* Returns a new snapshot of all settings that have a value, or NULL if one is not UTF-8. */
json_t *settings_make_snapshot(const struct settings *settings);

/* Replaces each stand-in for which `own` has the real value. */
void settings_complete_snapshot(json_t *snapshot, const struct settings *own);

/* Returns whether a setting of this section whose key begins with `key` is still a stand-in. */
bool settings_snapshot_has_stand_in(const json_t *snapshot, const char *section, const char *key);

/* Takes over the values whose source is `least` or overrides that. Ignores settings that this
 * release does not know. */
MUST_CHECK bool settings_apply_snapshot(struct settings *settings, const json_t *snapshot,
                                        enum setting_source least, struct fault *fault);

/* Returns whether a running agent takes a new value at SIGHUP. The others need a restart. */
bool setting_is_live(enum setting setting);

#endif
