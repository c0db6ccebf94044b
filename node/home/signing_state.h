/* Reads and writes the file in which a node records what its validator has signed last
 * (priv_validator_state.json). */
#ifndef STAGGER_NODE_HOME_SIGNING_STATE_H
#define STAGGER_NODE_HOME_SIGNING_STATE_H

#include <jansson.h>

#include "coord/charter.h"
#include "coord/start.h"
#include "proto/base/fault.h"

struct signing_state {
    struct signing_point point;
    json_t *content; /* owned; NULL: the file is missing or damaged */
};

/* The validator key and the network to which a signing state belongs. A text is "" if its file does
 * not have it. */
struct signing_owner {
    char key[48];              /* the address in the key file */
    char network[200];         /* the genesis' time, chain id and first height */
    bool is_key_of_other_kind; /* not ed25519 */
};

/* Parses the height, round and step of a signing state. Takes the reference to `content`, which can
 * be NULL. */
struct signing_state signing_state_from_json(json_t *content);

/* Reads a signing state; a missing or damaged file gives an empty one. Returns false only if
 * permission to read it is denied. */
MUST_CHECK bool signing_state_read(const char *path, struct signing_state *state);

/* Replaces the signing state file, or its link's target, durably. NULL writes the state of a
 * validator that has signed nothing. */
MUST_CHECK bool signing_state_write(const char *path, const json_t *content, struct fault *fault);

void signing_state_clear(struct signing_state *state);

/* Returns the validator's address and the network's identity for this home. It reads no private
 * key, and only both ends of the genesis. */
struct signing_owner signing_owner_read(const char *home);

/* Writes the chain id of the owner's network; "" if it is not known. */
void signing_owner_get_chain_id(const struct signing_owner *owner, char chain_id[CHAIN_ID_MAX]);

/* Returns the time of the owner's genesis; 0 if it is not known. */
struct instant signing_owner_get_genesis_time(const struct signing_owner *owner);

enum signing_owner_change {
    OWNER_SAME,        /* or it is not known to differ */
    OWNER_OTHER,       /* the key or the chain id differs, so their signing states are unrelated */
    OWNER_NEW_GENESIS, /* of the same chain id, with a different time or first height */
};

/* Compares two owners by their values, however the genesis spells them. */
enum signing_owner_change signing_compare_owners(const struct signing_owner *one,
                                                 const struct signing_owner *other);

#endif
