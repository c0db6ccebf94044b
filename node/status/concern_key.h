/* What concern_key.c adds to the concerns of others. */
#ifndef STAGGER_NODE_STATUS_CONCERN_KEY_H
#define STAGGER_NODE_STATUS_CONCERN_KEY_H

#include "node/status/concern.h"

/* Adds to the first concern about the validator's absence that its node is kept from voting, and
 * how that ends. The list has to be sorted. */
void concerns_explain_listening(const struct agent *agent, struct concerns *all);

#endif
