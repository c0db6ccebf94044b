/* Polls one operator's agents, on any chains, and keeps a row for each (watch_row.h).
 *
 *     agent A --GET /concerns--> watch_agents --> watch_agents_list_rows() --> the page, JSON,
 *     agent B -------- ... ----/                                               watch_print.h
 *
 *   W1 each agent has its own request and its own patience, so none delays another. If requests
 *      that hang have used up the open files, the oldest make way after a second, and are
 *      repeated when there is room.
 *   W2 an answer is read up to a fixed size and for a fixed time, so an endless one costs no more.
 *   W3 an agent that does not answer, or is too old, is critical, and not known to be ready for
 *      its upgrade.
 *   W4 an agent has one row, however often and under whichever addresses it is listed. Only rows
 *      with the same level are merged, so none can hide a worse one. */
#ifndef STAGGER_NODE_COMMAND_WATCH_AGENTS_H
#define STAGGER_NODE_COMMAND_WATCH_AGENTS_H

#include <czmq.h>
#include <jansson.h>

#include "proto/base/fault.h"

#define WATCH_AGENTS_MAX 1000
#define WATCH_LATE_MS 8000 /* an answer is taken this long, even after the patience has run out */
#define WATCH_PATIENCE_MS 4000 /* so that a view with agents that hang is whole within 5 s */

struct watch_agents;

/* Returns an empty list, to be filled before watch_agents_start_polling(); NULL if out of
 * memory. */
struct watch_agents *watch_agents_create(void);
void watch_agents_destroy(struct watch_agents **agents);
/* Adds the agent at "http://x:TOKEN@host:26680", or just "host:26680". */
MUST_CHECK bool watch_agents_add(struct watch_agents *agents, const char *url, struct fault *fault);
uint32_t watch_agents_count(const struct watch_agents *agents);

struct watch_polling {
    const char *ca_file; /* NULL: the system's; borrowed */
    int64_t patience_ms; /* an agent that takes longer counts as not answering until it does */
    bool repeats;        /* every few seconds; otherwise each agent is asked once */
};

MUST_CHECK bool watch_agents_start_polling(struct watch_agents *agents, zloop_t *loop,
                                           struct watch_polling polling, struct fault *fault);
/* Returns whether every agent has answered once, or failed to. */
bool watch_agents_are_all_polled(const struct watch_agents *agents);

/* Returns a new array with a row for each agent, in the order of watch_row_sort(). For the
 * page, the addresses keep a key in their path, and an agent that has fallen silent has the time of
 * its last answer in `answered_at`. */
json_t *watch_agents_list_rows(const struct watch_agents *agents, bool is_for_page);

#endif
