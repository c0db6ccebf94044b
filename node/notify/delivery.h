/* Keeps how the last delivery to each receiver has ended, for `stagger check`. The agent and
 * `stagger notify --test` both write it, each receiver's to a file of its own in agent.dir:
 *
 *     delivery-slack    {"version":1,"receiver":"5f3c...","time_ms":1800000000000,"taken":false,"text":"HTTP 404, no_service"}
 *
 * `receiver` is a fingerprint of the address and its secrets, so a delivery to an earlier address
 * proves nothing. */
#ifndef STAGGER_NODE_NOTIFY_DELIVERY_H
#define STAGGER_NODE_NOTIFY_DELIVERY_H

#include <jansson.h>

#include "node/notify/sender.h"

struct delivery {
    int64_t time_ms; /* Unix time */
    bool is_taken;
    char text[SENDER_TEXT_MAX];
};

/* Returns a new object with the fingerprint of each configured receiver, by its name. */
json_t *delivery_list_receivers(const struct receivers *receivers);

/* Records the answer of a receiver. If that fails, the earlier record is removed, as it is no
 * longer the last one. */
void delivery_save(const char *dir, const struct receivers *receivers, enum receiver_type type,
                   const struct sender_result *answer);

/* Reads the last delivery to the receiver with this fingerprint. Returns false if none is known. */
bool delivery_load(const char *dir, enum receiver_type type, const char *fingerprint,
                   struct delivery *delivery);

#endif
