/* Keeps the outcome of each upgrade that this agent has seen, in `upgrades.json` in its folder,
 * oldest first.
 *
 *     {"version":1,"upgrades":[
 *       {"name":"v2","kind":"fork","chain_id":"net-1","next_chain_id":"net-2","time":"2026-12-24T18:00:00Z","height":500,
 *        "version":"v0.4.14","from":"v1","before":null,"verdict":"pass","reason":null,"attempts":1,"runs":"v2","ended":"2026-12-24T18:04:10Z"}]}
 *
 * It is not part of the journal, which belongs to one chain: the history outlives every chain
 * that an upgrade ends. It is written as a whole when a plan is seen and when its verdict is
 * known. A verdict can be repeated after a crash, which changes nothing.
 *
 *   Y1 what a newer stagger has put into an entry stays in it.
 *   Y2 a file that cannot be read is put aside, never written over.
 */
#ifndef STAGGER_NODE_UPGRADE_HISTORY_H
#define STAGGER_NODE_UPGRADE_HISTORY_H

#include <jansson.h>
#include <stdint.h>

#include "proto/base/fault.h"
#include "proto/query/query.h"
#include "node/home/upgrade_info.h"

#define HISTORY_NAME "upgrades.json"
#define HISTORY_MAX 500 /* entries; the oldest ones go */

/* Returns a new reference to the list of upgrades, which is empty if there is no file. Returns
 * NULL with a fault. */
json_t *history_read(const char *dir, struct fault *fault);

/* Returns whether the entry is of an upgrade at an agreed height, and not of a plan on the
 * chain. */
bool history_is_agreed(const json_t *entry);

/* Returns whether the chain has cancelled or postponed this upgrade before its height. */
bool history_was_cancelled(const char *dir, const char *name, uint64_t height);

/* Returns whether an upgrade has replaced this version for good. `since` receives that upgrade's
 * name. */
bool history_is_version_obsolete(const char *dir, const char *version, struct height_plan *since);

/* Returns whether an upgrade has begun from this version, or has installed it and come to an
 * end. */
bool history_has_version_run(const char *dir, const char *version);

/* How the version that a node reports compares with those that a plan names. */
enum history_match {
    HISTORY_SAME_VERSION,
    HISTORY_OTHER_VERSION,
    HISTORY_NO_VERSION, /* the node reports none, or the plan has no version number */
};

/* Compares `reported` with the plan's name, and with the versions of its resources. */
enum history_match history_match_version(const struct query_plan *plan, const char *reported);

/* Merges `entry` into the upgrade with the same name and time (or height, if it has no time), or
 * appends it, and saves the file. A damaged file is renamed and begun again. Takes ownership of
 * `entry`. */
MUST_CHECK bool history_put(const char *dir, json_t *entry, struct fault *fault);

/* Notes in an upgrade's entry that `version` returns with data from before its height, so that the
 * upgrade has to be repeated. NULL ends that note. */
MUST_CHECK bool history_note_restored(const char *dir, const json_t *upgrade, const char *version,
                                      struct fault *fault);

/* Returns the entry of `list` that has such a note, under the key `restored`; or NULL. */
const json_t *history_find_restored(const json_t *list);

#endif
