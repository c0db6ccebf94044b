/* Requests the URL of notify.heartbeat_file once a minute, so that a monitor on a different machine
 * notices an agent, a host or a network that has failed.
 *
 *     agent -- GET, each minute --> Healthchecks, Uptime Kuma --> pages if the requests stop
 *
 * The requests come from the agent's event loop, so an agent that hangs sends none. The first one
 * waits for a few seconds, so neither does an agent that exits after each start. A request that
 * fails is not repeated before the next one is due. */
#ifndef STAGGER_NODE_NOTIFY_HEARTBEAT_H
#define STAGGER_NODE_NOTIFY_HEARTBEAT_H

#include "node/notify/queue.h"

#define HEARTBEAT_MS 60000

struct heartbeat;

/* Starts the heartbeat, or returns NULL if `receivers` has no URL for it. It is withheld while
 * message_queue_has_unheard_alert() is true of `queue`. Both are borrowed. */
struct heartbeat *heartbeat_create(const struct message_queue_config *config,
                                   const struct receivers *receivers,
                                   const struct message_queue *queue);
void heartbeat_destroy(struct heartbeat **heartbeat);

/* Writes into `text` why the monitor has accepted none of the latest requests. Returns false if it
 * has accepted one, or `heartbeat` is NULL. */
MUST_CHECK bool heartbeat_explain_failure(const struct heartbeat *heartbeat, char *text,
                                          size_t size);

#endif
