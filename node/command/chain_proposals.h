/* The part of `stagger chain plan` about upgrades that a Cosmos SDK chain is voting on. */
#ifndef STAGGER_NODE_COMMAND_CHAIN_PROPOSALS_H
#define STAGGER_NODE_COMMAND_CHAIN_PROPOSALS_H

#include "node/command/chain.h"

/* Adds the keys proposals, proposals_left_out and proposals_trouble to `object`, on a chain that
 * has such proposals. */
void chain_proposals_add_json(const struct chain_look *look, json_t *object);

/* Prints each proposal with its texts and files, newest first, or why they cannot be read. */
void chain_proposals_print(const struct chain_look *look);

#endif
