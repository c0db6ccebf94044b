/* Runs the simulated agents: passes events to the upgrade core and carries out its effects on the
 * host. All decisions are the core's. */
#include <string.h>

#include "sim/upgrade/upgrade.h"

/* Returns the present time on the host's clock, which can be skewed. */
static struct instant read_host_clock(const struct network *net, const struct network_host *host)
{
    return (struct instant){net->now_ms + host->skew_ms};
}

/* Saves the core's memory in the host's journal. With `keep`, the statements of others that the
 * agent's decision rests on are made permanent too. */
static void write_journal(struct network *net, struct network_host *host, bool keep)
{
    if (keep)
        network_keep_statements(net, (uint32_t)(host - net->hosts));
    host->journal = host->ladder.memory;
    host->has_journal = true;
}

/* Writes the core's explanation of a decision to the trace, if there is one. */
static void trace_explanation(struct network *net, uint32_t host_id, const struct ladder_say *say)
{
    char text[200];
    if (net->trace)
        trace_say(net->trace, net->now_ms, net->hosts[host_id].validator,
                  ladder_sentence(say, text, sizeof text));
}

/* Carries out one effect that the upgrade core has requested on this host. */
static void apply_effect(struct network *net, uint32_t host_id, const struct ladder_effect *effect)
{
    struct network_host *host = &net->hosts[host_id];
    switch (effect->kind) {
    case LADDER_PERSIST:
        write_journal(net, host, effect->keep);
        break;
    case LADDER_PREPARE:
        network_prepare_host(net, host_id);
        break;
    case LADDER_ANNOUNCE:
        net->listeners[host_id].has_news = true;
        network_schedule_gossip(net);
        break;
    case LADDER_SAY:
        trace_explanation(net, host_id, &effect->say);
        break;
    default:
        network_start_task(net, host_id, effect);
    }
}

static network_event on_deadline_reached;

/* Schedules a wake-up for the core's next deadline, unless an earlier one is pending. Wake-ups that
 * it supersedes stay in the queue and do no harm. */
static void schedule_deadline(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    int64_t at_ms = ladder_deadline(&host->ladder).ms;
    if (at_ms == INSTANT_NEVER.ms || at_ms - host->skew_ms >= host->wake_ms)
        return;
    host->wake_ms = at_ms - host->skew_ms;
    network_schedule(net, host->wake_ms - net->now_ms, on_deadline_reached, host_id, 0);
}

void network_step_agent(struct network *net, uint32_t host_id, struct ladder_event *event)
{
    struct network_host *host = &net->hosts[host_id];
    struct ladder_effects effects;
    if (!host->agent_up)
        return;
    event->now = read_host_clock(net, host);
    event->roll = &net->groups[host->group].roll;
    event->self = host->position;
    ladder_step(&host->ladder, event, &effects);
    net->result->steps++;
    check_effects(net, host_id, &effects);
    for (uint32_t i = 0; i < effects.count; i++)
        apply_effect(net, host_id, &effects.list[i]);
    if (host->has_backup && ladder_may_drop(&host->ladder)) {
        host->has_backup = false;
        check_drop(net, host_id);
        network_finish_host(net, host_id);
    }
    schedule_deadline(net, host_id);
    network_update_listener(net, host_id);
}

void network_expect_agent(const struct network *net, uint32_t host_id, size_t size)
{
    if (host_id >= net->host_count)
        return;
    const struct network_listener *listener = &net->listeners[host_id];
    if (listener->interest != INTEREST_NO_AGENT && listener->position != VALIDATOR_NONE)
        queue_ahead(&net->groups[listener->group].voices[listener->position],
                    sizeof(struct roll_voice));
    network_expect_host(net, host_id, size);
}

uint32_t network_visit_agent(const struct network *net, const uint32_t *list, uint32_t count,
                             uint32_t index, size_t size)
{
    if (index + QUEUE_AHEAD < count)
        network_expect_agent(net, list[index + QUEUE_AHEAD], size);
    return list[index];
}

/* Tells the agent that its deadline has come. A superseded wake-up is ignored. */
static void on_deadline_reached(struct network *net, const struct happening *happening)
{
    uint32_t host_id = happening->who;
    if (net->hosts[host_id].wake_ms > net->now_ms)
        return;
    net->hosts[host_id].wake_ms = NEVER_MS;
    network_step_agent(net, host_id, &(struct ladder_event){.kind = LADDER_TIME});
}

void network_start_agent(struct network *net, uint32_t host_id)
{
    struct network_host *host = &net->hosts[host_id];
    if (host->role != HOST_AGENT || host->agent_up || host->lost || host->host_down)
        return;
    host->agent_up = true;
    if (host->reopening)
        network_schedule(net, host->start_ms, network_on_node_reopened, host_id, 0);
    host->wake_ms = NEVER_MS;
    ladder_init(&host->ladder, &net->policy);
    network_step_agent(
        net, host_id,
        &(struct ladder_event){.kind = LADDER_START, .start = {host->has_journal, host->journal}});
    network_step_agent(
        net, host_id,
        &(struct ladder_event){.kind = LADDER_PLAN,
                               .plan = {net->proven < 0 || !host->node_up, net->plan}});
    network_report_node_state(net, host_id);
    if (net->proven >= 0 && host->node_up && host->data_attempt != OLD_CHAIN &&
        host->ladder.memory.state == LADDER_NONE)
        network_finish_host(net, host_id); /* it finds a running chain, and its validator paused */
}

void network_stop_agent(struct network *net, uint32_t host_id, bool lose_journal)
{
    struct network_host *host = &net->hosts[host_id];
    if (!host->agent_up)
        return;
    host->agent_up = false;
    network_update_listener(net, host_id);
    host->task_serial++; /* cancels the task in progress */
    host->busy = false;
    host->has_journal &= !lose_journal;
    network_forget_gossip(net, host_id, !lose_journal);
}
