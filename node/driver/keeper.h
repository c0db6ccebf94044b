/* Asks whatever keeps the node running, other than the agent, whether it would start the node again
 * after an exit. At its halt height, a node of Cosmos SDK 0.47 executes one more block with each
 * start.
 *
 *     Docker      the container's restart policy, which the agent can change
 *     systemd     the unit's Restart=, which only root can change
 *     commands    unknown
 *
 * Nothing here waits: keeper_look() begins a look, and keeper_get_facts() has the latest result. */
#ifndef STAGGER_NODE_DRIVER_KEEPER_H
#define STAGGER_NODE_DRIVER_KEEPER_H

#include <czmq.h>

#include "node/settings/settings.h"

#define KEEPER_POLICY_MAX 40
#define KEEPER_POLICY_OFF "no"

struct keeper_facts {
    bool is_known;                  /* a look has ended since keeper_forget() */
    bool restarts;                  /* or nothing proves that it does not */
    bool can_change;                /* keeper_set_policy() is expected to work */
    bool sets_halt_height;          /* the container has a flag or variable for it */
    bool has_crashed;               /* it has failed; status 0 or a signal can be a stop */
    char policy[KEEPER_POLICY_MAX]; /* "always"; "" if unknown */
    struct fault trouble;           /* of the latest look or change; "" if there is none */
};

struct keeper;

/* The loop and the settings' texts are borrowed. */
struct keeper *keeper_create(zloop_t *loop, const struct settings *settings);
void keeper_destroy(struct keeper **keeper);

/* Begins a look, unless one or a change is in progress. */
void keeper_look(struct keeper *keeper);
/* Discards the facts, and the memory that a change has failed. */
void keeper_forget(struct keeper *keeper);
const struct keeper_facts *keeper_get_facts(const struct keeper *keeper);

/* Begins to change the container's restart policy, unless the facts are not known, as during a
 * change. It replaces a look that is in progress, and a new one follows. */
void keeper_set_policy(struct keeper *keeper, const char *policy);

#endif
