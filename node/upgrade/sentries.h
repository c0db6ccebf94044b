/* Finds out before an upgrade whether a validator's node reaches the network only through sentries.
 * One that lacks the new version relays no vote from the halt on. Neither its RPC nor gossip shows
 * what it has prepared, so the agent names that as not checked.
 *
 * A node depends on no sentry if its peers are all validators, or enough for a block. Otherwise it
 * does if all peers are its operator's own (vitals/witness.h). On KIRA and DCL, whose validators
 * know each other, it also does if it has only a few peers, or looks for no more; but not if it has
 * as many as there are other validators, and those are three or more. */
#ifndef STAGGER_NODE_UPGRADE_SENTRIES_H
#define STAGGER_NODE_UPGRADE_SENTRIES_H

#include <stdbool.h>
#include <stdint.h>

struct agent;

struct sentry_facts {
    uint32_t peers, own_peers;
    uint32_t members;      /* of the set, with this validator */
    bool has_validator;    /* such peers have the names of different validators */
    bool knows_validators; /* their names are known at all */
    bool seeks_peers;      /* pex is on */
};

bool sentries_hide_node(const struct sentry_facts *facts);

struct sentry_watch {
    uint64_t ticket;
    int64_t asked_ms;
    uint32_t count; /* of the sentries on which the node depends; 0: it depends on none */
};

/* Asks the node for its peers now and then. Call it each second while an upgrade is ahead. */
void sentries_poll(struct agent *agent, struct sentry_watch *watch);
void sentries_close(struct agent *agent, struct sentry_watch *watch);

#endif
