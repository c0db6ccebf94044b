/* Keeps turns from starting while monitoring alerts fire. The settings are [limits] prometheus,
 * alertmanager, alerts and prometheus_away.
 *
 *     Prometheus   <-- every 15 s, or 2 s: which alerts fire? -- alerts.c --> agent: REASON_ALERT, or not
 *     Alertmanager                         and are not silenced?
 *
 * Prometheus does not know about silences, so if Alertmanager is set, only that is asked. An alert
 * counts if it is firing, not pending, and its name matches the pattern, or with a leading '!' does
 * not match. A partial answer of Thanos or VictoriaMetrics can prove that something fires, but not
 * that nothing does. After ALERTS_UNREACHABLE_MS without an answer the operator's choice applies:
 * `wait`, since an alert might be firing, or `go`.
 *
 * An alert of the shipped rules (monitoring/alerts.yml) does not count for its own node, whose turn
 * might be the cure. One that is a warning, or reports a held turn, counts for none. A node with
 * such an alert of its own waits only for problems of a higher level, so no two nodes can hold each
 * other. The query of Alertmanager's URL, such as ?filter=chain_id="x", is passed on.
 *
 * Alerts only delay new turns: a turn in progress continues, and a paused validator returns. */
#ifndef STAGGER_NODE_NOTIFY_ALERTS_H
#define STAGGER_NODE_NOTIFY_ALERTS_H

#include <czmq.h>

#include "node/notify/open_alerts.h"
#include "node/settings/settings.h"

#define ALERTS_UNREACHABLE_MS 60000

struct alerts;

struct alerts_config {
    zloop_t *loop;                   /* borrowed */
    const struct settings *settings; /* read now, not kept */
    void *owner;
    void (*changed)(void *owner); /* the result of alerts_block() has changed */
};

/* Returns a warning about alert settings that are probably a mistake, or NULL. */
const char *alerts_find_settings_mistake(const struct settings *settings);

/* Creates the poller of alerts; *alerts is NULL if neither service is set. Returns false with a
 * fault if the pattern or the URL is not valid. */
MUST_CHECK bool alerts_create(const struct alerts_config *config, struct alerts **alerts,
                              struct fault *fault);
void alerts_destroy(struct alerts **alerts); /* not from within changed() */

/* Polls for alerts when that is due; call it every second. `alerts` can be NULL. The interval is
 * shorter with `wants_turn`, while this validator waits to go down. `own` names this node. */
void alerts_poll_if_due(struct alerts *alerts, const struct alert_origin *own, bool wants_turn);

/* Returns whether planned downtime must not start, because an alert is firing, or the service does
 * not answer and limits.prometheus_away is not "go". It is false for NULL. */
bool alerts_block(const struct alerts *alerts);
/* Writes why alerts block planned downtime into `text`. Returns false, and writes nothing, if they
 * do not. */
MUST_CHECK bool alerts_explain_block(const struct alerts *alerts, char *text, size_t size);

#endif
