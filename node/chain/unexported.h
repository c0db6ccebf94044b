/* Finds the records of a KIRA chain that sekaid 0.4.13 leaves out of its export, or drops when it
 * imports that. A fork loses them, and so does each return that starts from a genesis.
 * tests/real/fork_losses.py compares this list with all stores of a real chain.
 *
 * Most of these modules have no query that lists their records. So the node is asked for the keys
 * with a prefix in the module's store, by the Cosmos SDK's path /store/MODULE/subspace. That path
 * has no pages, so the questions are asked one at a time, a module's first record ends its
 * questions, and an answer that is too large to be read shows that there are records.
 *
 * A set of modules is a number with one bit for each. Only their names are stored and shown. */
#ifndef STAGGER_NODE_CHAIN_UNEXPORTED_H
#define STAGGER_NODE_CHAIN_UNEXPORTED_H

#include <jansson.h>

#include "proto/genesis/state.h"

#define UNEXPORTED_TEXT_MAX 720

struct chain;
struct session;

struct unexported {
    uint32_t found;       /* the modules that have such records */
    bool is_complete;     /* every question was answered */
    int64_t open_until_s; /* when the last open proposal takes effect; 0: none is open */
};

/* Adds the open proposals to what was found, if one would still be open at a halt at this time. */
void unexported_note_halt(struct unexported *result, int64_t halt_s);

/* Returns whether the set has records on which someone's funds depend, such as bonds. */
bool unexported_holds_funds(uint32_t set);

/* Asks the chain's best node. It calls `done` once, and never from within this call. */
typedef void unexported_handler(void *owner, struct unexported result);
void unexported_ask(struct chain *chain, unexported_handler *done, void *owner);
/* Asks the same, and waits for the answers. */
struct unexported unexported_ask_now(struct session *session);

/* Returns the modules of which this export has such records, so that its version keeps them. */
uint32_t unexported_find_in_export(struct state *export);

/* Converts a set to a new JSON array of names, and back. */
json_t *unexported_to_json(uint32_t set);
uint32_t unexported_from_json(const json_t *names);
/* Returns the set that unexported_list() has written somewhere in this text. */
uint32_t unexported_parse(const char *text);

/* Writes a list such as "dApps and their bonds (layer2), polls (customgov)". Returns `text`. */
const char *unexported_list(uint32_t set, char text[UNEXPORTED_TEXT_MAX]);

/* Returns a new object with the keys modules, known and text, about what a fork would lose, or else
 * a return from a switch. Returns JSON null if that is known to be nothing. */
json_t *unexported_describe(struct unexported result, bool is_fork);

#endif
