/* Lets the validator vote again after the agent's own rollback in a halt: it gathers the facts for
 * wal_decide(), and carries out the answer (coord/wal.h). */
#ifndef STAGGER_NODE_AGENT_HALT_WAL_H
#define STAGGER_NODE_AGENT_HALT_WAL_H

#include "node/state/state.h"

/* Returns whether a rollback that begins now has to keep the WAL. A halt can be too young to be
 * known, so only a later block than the validator's last vote rules it out. */
bool halt_wal_might_be_needed(const struct agent *agent);

/* Asks for the node's restart once it stands at the halt, or forgets a WAL that is of no use. Call
 * it each second. */
void halt_wal_poll(struct agent *agent);

/* Puts the WAL back if that is due. Call it when the gate has allowed a start. A failure is only
 * logged: the node starts, and status then advises the steps by hand. */
void halt_wal_prepare_start(struct agent *agent);

#endif
