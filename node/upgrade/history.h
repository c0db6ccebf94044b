/* Keeps the outcome of each upgrade that this agent has seen, in `upgrades.json` in its folder,
 * oldest first.
 *
 *     {"version":1,"upgrades":[
 *       {"name":"v2","kind":"fork","chain_id":"net-1","next_chain_id":"net-2","time":"2026-12-24T18:00:00Z","height":500,
 *        "version":"v0.4.14","from":"v1","before":null,"verdict":"pass","reason":null,"attempts":1,"runs":"v2","ended":"2026-12-24T18:04:10Z"}]}
 *
 * It is no part of the journal, which belongs to one chain: this outlives every chain that an upgrade ends. It is written as a whole
 * when a plan is seen and when its verdict falls. A verdict may be given again after a crash: the same words change nothing.
 *
 *   Y1 what a newer stagger has put into an entry stays in it.
 *   Y2 a file that cannot be read is put aside, never written over.
 */
#ifndef STAGGER_NODE_UPGRADE_HISTORY_H
#define STAGGER_NODE_UPGRADE_HISTORY_H

#include <jansson.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define HISTORY_NAME "upgrades.json"
#define HISTORY_MAX 500 /* entries; the oldest ones go */

/* Returns a new reference to the list of upgrades, which is empty if there is no file. Returns
 * NULL with a fault. */
json_t *history_read(const char *dir, struct fault *fault);

/* Whether the chain has cancelled or postponed this one before its height. */
bool history_is_off(const char *dir, const char *name, uint64_t height);

/* Whether the chain has left this version behind in an upgrade, whose name goes to `since`. */
bool history_is_past(const char *dir, const char *version, char *since, size_t size);

/* Merges `entry` into the upgrade with the same name and time (or height, if it has no time), or
 * appends it. Takes ownership of `entry`. */
MUST_CHECK bool history_put(const char *dir, json_t *entry, struct fault *fault);

#endif
