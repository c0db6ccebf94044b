/* The alerts that are open for a receiver which gets every kind and never fails. The metric
 * stagger_problem shows them, so Prometheus sees what a webhook would, even if none is configured.
 *
 *     concerns --> reported.h --+--> queue.h         the receivers of [notify]
 *                               +--> open_alerts.h   DIR/open-alerts --> /metrics
 *
 * The file keeps each alert under the same labels while the agent restarts. */
#ifndef STAGGER_NODE_NOTIFY_OPEN_ALERTS_H
#define STAGGER_NODE_NOTIFY_OPEN_ALERTS_H

#include "node/notify/reported.h"

#define OPEN_ALERTS_AGENT_DIGITS 12

/* The labels that say whose an alert is. */
struct alert_origin {
    char chain_id[MESSAGE_MONIKER_MAX], moniker[MESSAGE_MONIKER_MAX]; /* "": never known */
    /* A hash of the host's name and the agent's folder, since nodes can share a moniker. */
    char agent[OPEN_ALERTS_AGENT_DIGITS + 1];
};

struct open_alerts {
    struct alert_origin origin;
    struct reported_list list;
    bool is_unsaved;
};

/* Loads the alerts from the agent's folder. A file that cannot be read counts as empty. */
void open_alerts_load(struct open_alerts *alerts, const char *dir);

/* Opens and closes alerts by the agent's current problems, and saves any change. An empty `moniker`
 * or `chain_id` is not known yet, so the stored one stays. */
void open_alerts_update(struct open_alerts *alerts, const char *dir, const char *moniker,
                        const char *chain_id, const struct concerns *all);

#endif
