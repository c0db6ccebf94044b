/* Sums up the status in one word and one sentence. The terminal, the live page and the fleet all
 * show this value. */
#ifndef STAGGER_NODE_STATUS_VERDICT_H
#define STAGGER_NODE_STATUS_VERDICT_H

#include "node/status/concern.h"

/* Writes the key `headline`: the worst concern's, or else the validator's status. */
void verdict_write_headline(const struct agent *agent, const struct concerns *all, char *text,
                            size_t size);

/* Returns the key `verdict` (JSON.md) as a new object. */
json_t *verdict_build_json(const struct agent *agent, const struct concerns *all);

#endif
