/* A node that its own settings have stopped, for an upgrade that people have agreed upon: `halt-height` or `halt-time` in
 * config/app.toml, the flags of the same names, or variables such as DCLD_HALT_HEIGHT. Up to Cosmos SDK 0.47 the process exits there, and
 * each start again would take it further than it was told to go. Later ones refuse the next block, and keep answering. */
#ifndef STAGGER_NODE_HALTED_H
#define STAGGER_NODE_HALTED_H

#include <stddef.h>

#include "node/settings/settings.h"

/* Whether it has come to where it was told to stop, by what its key has signed and by the latest block that it has shown (0: not known);
 * says where, and what makes it go on. */
bool halted_at_start(const struct settings *settings, uint64_t shown, struct fault *why);

/* Returns the height at which the node's settings will stop it; 0 for none. */
uint64_t halted_height(const struct settings *settings);

/* Calls take() for each version in cosmovisor's tree that could be the release for a halt at this height: it has never been installed for an
 * upgrade, and its binary came after the current one. There is none if the current version was installed for that halt. */
void halted_list_unused(const struct settings *settings, uint64_t height,
                        void (*take)(void *owner, const char *name), void *owner);

/* The same of a node that answers and has not moved for a while: the file may have been written since it
 * was started. */
bool halted_now(const struct settings *settings, uint64_t shown, char *text, size_t size);

/* Whether process.args let it pass by an upgrade of this height, as the node itself reads them: "51 52", "51,52". */
bool halted_is_skipped(const struct settings *settings, uint64_t height);

#endif
