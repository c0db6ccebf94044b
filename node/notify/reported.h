/* Decides when a reported problem is over, and when its end can be sent (N6 and N8 in queue.h).
 *
 *     listed --> gone for long enough --> is_over --+--> its end is sent
 *        ^                                          |
 *        +----- a new alert, if it returns <--------+--- withheld: the outage continues */
#ifndef STAGGER_NODE_NOTIFY_REPORTED_H
#define STAGGER_NODE_NOTIFY_REPORTED_H

#include "node/notify/queue_file.h"

/* Compares a reported problem with the present concerns, and sets its `is_over`. Returns whether a
 * stored field has changed. */
bool reported_track(struct reported_concern *reported, const struct concerns *all);

/* Returns whether an all-clear would be true and final: no concern says that the validator is out
 * of work, and each alert about an outage is over. Track all problems first. */
bool reported_is_outage_over(const struct queue_file *file, const struct concerns *all);

/* Returns whether the end of this problem reads as an all-clear, whatever its text. */
bool reported_ends_with_outage(const struct reported_concern *reported);

/* Notes that the end of a problem has to wait, so that its return counts as news. That of an outage
 * does not, since its alert still stands. Returns whether a stored field has changed. */
bool reported_withhold_end(struct reported_concern *reported);

/* Returns a bit for each receiver at which an alert about an outage is open. */
uint32_t reported_list_paged_receivers(const struct queue_file *file);

/* Keeps in *since_ms since when `is_so` has held without a break, and returns for how long, or -1
 * if it does not hold. */
int64_t reported_track_duration_ms(int64_t *since_ms, bool is_so);

#endif
