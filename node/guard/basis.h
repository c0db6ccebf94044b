/* Tells the vitals with which version and settings each run begins, and with which the node has last
 * worked (coord/VITALS.md). The settings are kept by backup/working_copy.h, and the version next to
 * them in run.json:
 *
 *     {"version":1,"name":"v2","installed":"123...","program":"456...","path":"/usr/bin/simd",
 *      "era":3,"pid":812,"start":4711}
 *
 * The two fingerprints are decimal texts, and "0" means that one is not known. */
#ifndef STAGGER_NODE_GUARD_BASIS_H
#define STAGGER_NODE_GUARD_BASIS_H

#include "node/state/state.h"

/* Notes what the node will load, just before the agent starts it. */
void basis_note_start(struct agent *agent);

/* Keeps what a run that works has begun with, and compares the disk with that while the node does
 * not work. Call it each second. */
void basis_poll(struct agent *agent);

/* Makes the copy follow the settings that the agent has adapted to a new genesis. */
void basis_adapt_to_genesis(struct agent *agent, const char *chain_id);

/* Says which settings differ from those that have worked, and adds the steps that undo that. With
 * `is_conditional` none of them is the command to type. */
void basis_advise_on_settings(const struct agent *agent, bool is_conditional,
                              struct problem *problem);

/* Returns the step that names a changed line of the signer, or none. */
struct advice basis_advise_on_signer_line(const struct agent *agent);

/* Returns whether no upgrade has come since the node has last worked. */
bool basis_is_of_present_era(const struct agent *agent);

#endif
