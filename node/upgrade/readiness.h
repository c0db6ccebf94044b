/* Who is ready for an upgrade at a height, before it comes, on a chain where agents gossip (DCL).
 *
 * An agent's record says READY or PREPARING, with its binary's digest, in the statement that KIRA's
 * halts use (proto/GOSSIP.md, section 5). Each validator of the set is in one of three sums:
 *
 *     ready       its agent has the new version, and would install it
 *     not ready   its agent knows the plan, and lacks something, such as a node that works
 *     unknown     no recent word about this plan: it has no agent, or one that cannot
 *                 see the node's versions, or still fetches or tries the binary; or its validator
 *                 has stopped signing
 *
 * The chain halts at the height whoever is ready. So the count only informs, except that a turn
 * waits shortly before the height if it needs this validator. The functions that take a report do
 * nothing unless it is about such an upgrade. The others serve KIRA's halts too. */
#ifndef STAGGER_NODE_UPGRADE_READINESS_H
#define STAGGER_NODE_UPGRADE_READINESS_H

#include <jansson.h>

#include "coord/outlook.h"
#include "node/state/state.h"
#include "node/upgrade/report.h"
#include "proto/gossip/host_note.h"
#include "proto/gossip/statement.h"

/* Writes whether this node is ready into its gossip record. */
void readiness_write_record(const struct agent *agent, const struct upgrade_report *upgrade,
                            struct record *record);

/* Writes this agent's note about KIRA's halt into a record that has its statement. */
void readiness_write_note(const struct agent *agent, struct record *record);

/* Returns whether this host's binary is still on its way, and needs no person so far. */
bool readiness_is_trying(const struct agent *agent);

/* Returns the note of a validator's agent about KIRA's halt. It can be this one's. */
struct host_note readiness_read_note(const struct agent *agent,
                                     const uint8_t address[ADDRESS_SIZE]);

/* Returns whether a fork's release is known, and is not the one that counts (releases.h). */
bool readiness_is_outvoted(const struct agent *agent, const char *release);

/* Returns whether transactions can bring the height at any time, and enough are ready for it with
 * this validator, but not without it. In a maintenance, it counts as it would after that. */
bool readiness_is_needed(const struct agent *agent, const struct upgrade_report *upgrade);

/* Adds the sums and the binaries to the report, unless the chain has halted for it. */
void readiness_add_sums(const struct agent *agent, struct upgrade_report *upgrade);

typedef void readiness_visitor(void *owner, enum outlook_part part, const struct host_note *note,
                               json_t *who);

/* Calls `visit` for each validator of the set, which takes ownership of `who`. Returns false if no
 * such upgrade is ahead. Without gossip only this host is known. */
bool readiness_visit_validators(const struct agent *agent, const struct upgrade_report *upgrade,
                                readiness_visitor *visit, void *owner);

/* Returns what a validator of the set means for KIRA's halt, by its agent's statement and note,
 * and its latest signatures. */
enum outlook_part readiness_classify(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                                     const struct statement *statement, bool lacks_yes);

/* Reads what a validator's agent says now about the plan with this id, of any kind of upgrade.
 * Returns false, with the word ROLL_SILENT, if it says nothing about it, or has been silent for
 * long (coord/source.h). */
bool readiness_read_statement(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                              const uint8_t plan[STATEMENT_PLAN_SIZE], struct statement *statement);

/* Returns that statement about the report's upgrade. */
struct statement readiness_read_about(const struct agent *agent,
                                      const struct upgrade_report *upgrade,
                                      const uint8_t address[ADDRESS_SIZE]);

/* Returns whether the validator has a record that is recent enough to be shown. */
bool readiness_is_record_recent(const struct agent *agent, const uint8_t address[ADDRESS_SIZE]);

#endif
