/* Detects a node that its own settings have halted for an agreed upgrade: `halt-height` or
 * `halt-time` in config/app.toml, the flags of the same names, or variables such as
 * DCLD_HALT_HEIGHT. Up to Cosmos SDK 0.47 the process exits there, and each restart would take it
 * past the halt. Later versions refuse the next block, and keep answering. */
#ifndef STAGGER_NODE_HOME_HALT_SETTINGS_H
#define STAGGER_NODE_HOME_HALT_SETTINGS_H

#include <stddef.h>

#include "node/settings/settings.h"

/* Returns whether the node must not start because it has reached its halt-height or halt-time. It
 * judges by the signing state and by `shown`, the node's latest reported block (0 if unknown). If
 * so, `why` says how to continue. */
bool halt_settings_block_start(const struct settings *settings, uint64_t shown, struct fault *why);

/* Writes how to continue after such a halt, and returns `text`. */
const char *halt_settings_advise(const struct settings *settings, char text[FAULT_MAX]);

/* Returns the height at which the node's settings will stop it; 0 for none. */
uint64_t halt_settings_read_height(const struct settings *settings);

/* Returns the Unix time at which they will stop it; 0 for none. */
uint64_t halt_settings_read_time(const struct settings *settings);

/* Reads halt-height from config/app.toml alone; 0 if it has none. Fails if the file cannot be read,
 * or this user could not change it. */
MUST_CHECK bool halt_settings_read_file(const char *home, uint64_t *height, struct fault *fault);

/* Makes config/app.toml have this halt-height, durably; 0 is none. Changes nothing else in it. */
MUST_CHECK bool halt_settings_write_file(const char *home, uint64_t height, struct fault *fault);

/* Returns the height that a line of the node's output names if it says that halt-height has stopped
 * the node, and otherwise 0. */
uint64_t halt_settings_parse_log_line(const char *line);

/* Returns whether the node's log_level leaves that line out, which up to Cosmos SDK 0.47 has the
 * level info. */
bool halt_settings_hide_log_line(const char *home);

/* Calls take() for each version in cosmovisor's tree that could be the release for a halt at this
 * height: it has never been installed for an upgrade, and its binary came after the current one.
 * There is none if the current version was installed for that halt. */
void halt_settings_list_unused_versions(const struct settings *settings, uint64_t height,
                                        void (*take)(void *owner, const char *name), void *owner);

/* Returns whether a running node that is stuck at block `shown` is one block short of its
 * halt-height, or past that or its halt-time. If so, writes that to `text`. Its settings might
 * have been written after it started. */
bool halt_settings_have_stopped_node(const struct settings *settings, uint64_t shown, char *text,
                                     size_t size);

/* Returns whether the node's --unsafe-skip-upgrades lists this height, in either form that the node
 * reads: "51 52" or "51,52". */
bool halt_settings_skip_height(const struct settings *settings, uint64_t height);

#endif
