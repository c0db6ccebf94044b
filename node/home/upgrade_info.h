/* Reads and writes data/upgrade-info.json, by which a node asks for an upgrade: x/upgrade of the
 * Cosmos SDK writes it when the node reaches the height of a plan that it cannot execute.
 *
 *     HOME/data/upgrade-info.json                  {"name":"v1.6.0","time":"0001-01-01T00:00:00Z","height":51}
 *     HOME/cosmovisor/current/upgrade-info.json    the one that the current version was installed for, or has passed by
 *     HOME/data/upgrade-info.json.batch            a list of such plans, which `cosmovisor add-batch-upgrade` writes
 *
 * As in cosmovisor, no upgrade is pending if the first two files name the same plan. The node
 * writes its file in place, so one that cannot be parsed is incomplete, and will be whole a moment
 * later. */
#ifndef STAGGER_NODE_HOME_UPGRADE_INFO_H
#define STAGGER_NODE_HOME_UPGRADE_INFO_H

#include "coord/era.h"
#include "node/base/watch.h"
#include "node/home/cosmovisor.h"

#define UPGRADE_INFO_FILE "upgrade-info.json"
#define UPGRADE_INFO_BATCH_FILE "upgrade-info.json.batch" /* of cosmovisor 1.7 */

/* Returns the plan in data/upgrade-info.json. Its height is 0 if there is none. */
struct height_plan upgrade_info_read_plan(const char *home);

/* Returns the plan in data/upgrade-info.json if it is still pending: the current version was not
 * installed for it and has not skipped it. Otherwise its height is 0. */
struct height_plan upgrade_info_read_pending(const struct cosmovisor *tree);
/* Returns the plan for which the current version was installed. Its height is 0 if there is none,
 * or if a turn has installed a later version. */
struct height_plan upgrade_info_read_installed(const struct cosmovisor *tree);

/* Checks that data/upgrade-info.json and the batch file can be read, if they exist. People write
 * them by hand too, and then a mistake must not look as if there were no plan. */
MUST_CHECK bool upgrade_info_check_readable(const struct cosmovisor *tree, struct fault *fault);

/* If no plan is pending, moves the next plan of the batch file to data/upgrade-info.json, as
 * cosmovisor does. `stored` is the node's latest block. */
void upgrade_info_advance_batch(const struct cosmovisor *tree, uint64_t stored);

/* Watches the folder in which the node will write upgrade-info.json. Call it periodically, since
 * data/ can be replaced. */
void upgrade_info_renew_watch(const struct cosmovisor *tree, struct watch *watch);

/* Returns whether the home has neither config/ nor data/application.db. It then holds only
 * cosmovisor's tree, and the node writes its upgrade-info.json elsewhere. */
bool upgrade_info_is_elsewhere(const struct cosmovisor *tree);

/* Returns whether `version` predates an upgrade that this tree has carried out, so that the chain
 * cannot run with it. Writes that upgrade to `since`. */
bool upgrade_info_is_version_outdated(const struct cosmovisor *tree, const char *version,
                                      struct height_plan *since);

/* Copies the `info` field of data/upgrade-info.json; "" if it has none or it does not fit. */
void upgrade_info_read_info_field(const struct cosmovisor *tree, char *info, size_t room);

/* Copies data/upgrade-info.json, if there is one, to cosmovisor/current, so that its plan is no
 * longer pending, even for cosmovisor. */
MUST_CHECK bool upgrade_info_mark_handled(const struct cosmovisor *tree, struct fault *fault);

/* Writes data/upgrade-info.json on the node's behalf, for the next binary to read. `info` can be
 * "". */
MUST_CHECK bool upgrade_info_write_plan(const struct cosmovisor *tree,
                                        const struct height_plan *plan, const char *info,
                                        struct fault *fault);

#endif
