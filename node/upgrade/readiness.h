/* Who is ready for an upgrade at a height, before it comes, on a chain where agents gossip (DCL).
 *
 * An agent's record says READY or PREPARING, with its binary's digest, in the statement that KIRA's
 * halts use (proto/GOSSIP.md, section 5). Each validator of the set is in one of three sums:
 *
 *     ready       its agent has the new version, and would install it
 *     not ready   its agent knows the plan, and lacks something, such as a node that works
 *     unknown     no recent word about this plan: it has no agent, an older one, or one that cannot
 *                 see the node's versions, or still fetches or tries the binary; or its validator
 *                 has stopped signing
 *
 * It only informs: the chain halts at the height whoever is ready. These functions do nothing
 * unless the report is about such an upgrade. */
#ifndef STAGGER_NODE_UPGRADE_READINESS_H
#define STAGGER_NODE_UPGRADE_READINESS_H

#include <jansson.h>

#include "coord/outlook.h"
#include "node/state/state.h"
#include "node/upgrade/report.h"
#include "proto/gossip/statement.h"

/* Writes whether this node is ready into its gossip record. */
void readiness_write_record(const struct agent *agent, const struct upgrade_report *upgrade,
                            struct record *record);

/* Returns whether the node would not bring its validator's vote to a height that is ahead. */
bool readiness_is_node_out_of_order(const struct agent *agent,
                                    const struct upgrade_report *upgrade);

/* Adds the sums and the binaries to the report, unless the chain has halted for it. */
void readiness_add_sums(const struct agent *agent, struct upgrade_report *upgrade);

/* Calls `visit` for each validator of the set, which takes ownership of `who`. Returns false if no
 * such upgrade is ahead. Without gossip only this host is known. */
bool readiness_visit_validators(const struct agent *agent, const struct upgrade_report *upgrade,
                                void (*visit)(void *owner, enum outlook_part part, json_t *who),
                                void *owner);

/* Returns what a validator of the set means for a halt of any kind, by its agent's statement and
 * its latest signatures. */
enum outlook_part readiness_classify(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                                     const struct statement *statement, bool lacks_yes);

/* Reads what a validator's agent says now about the plan with this id, of any kind of upgrade.
 * Returns false, with the word ROLL_SILENT, if it says nothing about it, or has been silent for
 * long (coord/source.h). */
bool readiness_read_statement(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                              const uint8_t plan[STATEMENT_PLAN_SIZE], struct statement *statement);

#endif
