/* Follows what an upgrade would lose, because sekaid does not export it (chain/unexported.h), and
 * what one has lost (coord/UPGRADE.md, "What an export loses").
 *
 *     the node's stores --> "records" --+--> at stake --> a warning; the ladder waits for a fix
 *     an export ----------> "export" ---+        +------> "lost", once a genesis is final
 *     the operator -------> "accepted" ---------> without it, no return that can lose funds
 *
 * Those four are notes (notes.h), since no node can be asked during an attempt. */
#ifndef STAGGER_NODE_UPGRADE_LOSS_H
#define STAGGER_NODE_UPGRADE_LOSS_H

#include "node/problem/advice.h"
#include "node/chain/unexported.h"
#include "node/upgrade/notes.h"

/* The agent sets this for `stagger upgrade rehearse`, which then asks no node, and prints values.
 * It is "fork" or "switch". With "export", the command only exports, and prints the modules whose
 * records the export has. */
#define REHEARSAL_VARIABLE "REHEARSAL_FOR_AGENT"
/* The agent reads that command's results from this file, so nothing else may write to it. */
#define REHEARSAL_LOG "rehearsal.log"

struct agent;

/* Returns the modules that a node which reports this version was seen to export. */
uint32_t loss_read_exported(const struct plan_notes *notes, const char *version);

/* Returns the modules whose records the coming or present upgrade can lose. */
uint32_t loss_find_at_stake(const struct agent *agent);

/* Returns unexported_describe() with the upgrade's name, or JSON null. */
json_t *loss_describe_stake(const struct agent *agent);
/* Advises how to accept that loss, if a return waits for that. */
struct advice loss_advise(const struct agent *agent);
/* Returns both as the key `loss` of the status. */
json_t *loss_describe_coming(const struct agent *agent);

/* Returns whether the time of that upgrade is still to come. An agent knows this from its start on,
 * before it has seen whether the chain has halted. */
bool loss_is_halt_ahead(const struct agent *agent);

/* Returns whether an export is about to show if this version keeps those records after all. */
bool loss_awaits_export(const struct agent *agent);

/* Returns the key `lost` of the status: the losses whose data of the halt are still there. */
json_t *loss_list_past(const struct agent *agent);

/* Returns a sentence on what the upgrade that has just become final has lost, or "". */
const char *loss_describe_present(const struct agent *agent);

/* Returns whether the new version keeps exiting, and only the loss keeps this agent from giving it
 * up. */
bool loss_is_return_held(const struct agent *agent);

/* Returns whether this agent would call for a return only after its operator has accepted the
 * loss. It is false for a host that cannot return by itself in any case. */
bool loss_awaits_consent(const struct agent *agent);

/* Returns whether a return could lose funds, and the operator has accepted that. */
bool loss_has_consent(const struct agent *agent);

/* Returns whether the attempt has had all its time, and nothing but that consent is lacking. */
bool loss_is_return_overdue(const struct agent *agent);

#endif
