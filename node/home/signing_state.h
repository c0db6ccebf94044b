/* The file in which a node notes what its validator has signed last (priv_validator_state.json). */
#ifndef STAGGER_NODE_HOME_SIGNING_STATE_H
#define STAGGER_NODE_HOME_SIGNING_STATE_H

#include <jansson.h>

#include "coord/start.h"
#include "proto/base/fault.h"

struct signing_state {
    struct signing_point point;
    json_t *content; /* owned; NULL: the file is missing or damaged */
};

/* Whose state it is. A text is "" where its file does not tell. */
struct signing_owner {
    char key[48];      /* the address in the key file */
    char network[200]; /* the genesis' time, chain id and first height */
};

/* Takes the reference to `content`, which can be NULL. */
struct signing_state signing_state_take(json_t *content);

/* Returns false if the file cannot be read for want of rights. */
MUST_CHECK bool signing_state_read(const char *path, struct signing_state *state);

/* Replaces the file, or the one that its link leads to, durably. NULL writes the state of a validator that has signed nothing. */
MUST_CHECK bool signing_state_write(const char *path, const json_t *content, struct fault *fault);

void signing_state_clear(struct signing_state *state);

/* Reads no private key, and only both ends of the genesis. */
struct signing_owner signing_owner_read(const char *home);

/* Returns whether both are known to differ. */
bool signing_owners_differ(const struct signing_owner *one, const struct signing_owner *other);

#endif
