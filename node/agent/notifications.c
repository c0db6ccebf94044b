/* Reports the agent's concerns (concern.h) to the log, to the metrics (notify/open_alerts.h), and
 * to the notifier (notify/queue.h), which knows what has been sent before. */
#include "node/agent/internal.h"
#include "node/agent/recorder.h"
#include "node/status/concern_halt.h"
#include "node/status/concern_misses.h"
#include "node/notify/open_alerts.h"
#include "node/notify/queue.h"
#include "proto/base/text.h"

#define CHECK_MS 3000
#define WARN_MS 10000

/* Returns whether a warning with this text_gist() is among those that were logged lately. */
static bool was_warned(const struct agent_log *log, uint32_t gist)
{
    for (uint32_t i = 0; i < AGENT_WARNED_MAX; i++)
        if (log->warned[i] == gist)
            return true;
    return false;
}

/* Logs each concern above the level info that has not been logged lately. */
static void log_new_warnings(struct agent *agent, const struct concerns *all)
{
    struct agent_log *log = &agent->log;
    log->warned_ms = zclock_mono();
    for (uint32_t i = 0; i < all->count; i++) {
        const struct concern *concern = &all->list[i];
        if (concern->level <= MESSAGE_INFO)
            continue;
        const struct problem_text said = problem_describe(concern->problem);
        uint32_t gist = text_gist(said.text);
        if (was_warned(log, gist))
            continue;
        log->warned[log->warned_count++ % AGENT_WARNED_MAX] = gist;
        agent_say(agent, LEVEL_UNUSUAL, "%s", said.text);
    }
}

void agent_notifications_poll(struct agent *agent)
{
    struct agent_log *log = &agent->log;
    bool urgent = log->urgent != log->urgent_seen;
    if (!agent->concerns || look_is_awaited(&agent->look) ||
        (!urgent && zclock_mono() - log->notified_ms < CHECK_MS))
        return;
    log->notified_ms = zclock_mono();
    log->urgent_seen = log->urgent;
    if (!agent->messages || !message_queue_explain_failure(agent->messages, log->notify_trouble,
                                                           sizeof log->notify_trouble))
        log->notify_trouble[0] = '\0';
    struct concerns *all = concerns_collect_for_alerts(agent);
    if (agent->follow.stage != AGENT_CONNECTING &&
        (urgent || zclock_mono() - log->warned_ms >= WARN_MS))
        log_new_warnings(agent, all);
    concerns_remember(agent, all);
    concerns_add_pages_for_misses(agent, all);
    concerns_add_page_before_jail(agent, all);
    concerns_add_page_for_halt(agent, all);
    concerns_add_nodes_error(agent, all);
    recorder_take_concerns(agent, all);
    all->proven = concerns_list_proven_kinds(agent, all);
    all->does_node_work = concerns_show_working_node(agent, all);
    open_alerts_update(agent->open_alerts, agent_dir(agent), agent->self.moniker,
                       agent->self.chain_id, all);
    /* Those names outlast a restart, after which a node that is down cannot tell them again. */
    const struct alert_origin *origin = &agent->open_alerts->origin;
    if (agent->messages) {
        message_queue_report_changes(agent->messages, origin->moniker, origin->chain_id, all);
        concerns_show_standing_outage(agent, all);
        message_queue_repeat_pages(agent->messages, all);
    }
    free(all);
}

/* Returns whether a critical alert is open for the metrics, or by notify.rules for a receiver. */
static bool is_page_open(const struct agent *agent)
{
    return (agent->open_alerts && reported_find_page(&agent->open_alerts->list)) ||
           (agent->messages && reported_find_page(message_queue_get_reported(agent->messages)));
}

void agent_notifications_end_pages(struct agent *agent)
{
    if (!is_page_open(agent))
        return;
    agent->log.notified_ms = zclock_mono() - CHECK_MS;
    agent_notifications_poll(agent);
}

/* Passes a line from the notifier to the agent's log. */
static void on_notifier_log(void *owner, enum coord_level level, const char *text)
{
    agent_say(owner, level, "%s", text);
}

void agent_notifications_start(struct agent *agent)
{
    const struct message_queue_config config = {.loop = agent->loop,
                                                .settings = agent->settings,
                                                .owner = agent,
                                                .say = on_notifier_log,
                                                .ended = concerns_describe_end};
    concerns_load_memory(agent);
    agent->open_alerts = malloc(sizeof *agent->open_alerts);
    assert(agent->open_alerts);
    open_alerts_load(agent->open_alerts, agent_dir(agent));
    agent->messages = message_queue_create(&config);
}
