/* Shares the advice after a missed height with the concerns about the node, so that all agree. */
#ifndef STAGGER_NODE_STATUS_CONCERN_AGREED_H
#define STAGGER_NODE_STATUS_CONCERN_AGREED_H

#include "node/status/status.h"

/* Returns the next step if the node has run past an agreed height: the new version, and a snapshot
 * if that version has rejected the data. Otherwise the text is empty. */
struct advice advise_after_missed_height(const struct agent *agent);

#endif
