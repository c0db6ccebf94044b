/* Takes the fresh look after a stall, and then lets the core act on it (node/state/look.h). */
#include "coord/source.h"
#include "node/agent/internal.h"
#include "node/alarm/excuses.h"
#include "node/guard/evidence.h"
#include "node/status/alarm.h"
#include "node/vitals/writer.h"

static void on_endpoints_compared(void *owner)
{
    struct agent *agent = owner;
    agent->look.ticket = 0;
}

/* Has each part that watches the node ask it again. The node of an attempt is asked only for its
 * blocks, since its application answers nothing while it migrates. */
static void ask_node_again(struct agent *agent)
{
    struct look *look = &agent->look;
    look->asked_ms = zclock_mono();
    if (look->ticket == 0)
        look->ticket = chain_compare(agent->chain, on_endpoints_compared, agent);
    if (agent->feed)
        feed_look(agent->feed);
    writer_ask_status(agent);
    if (agent->turn.started && !agent->instance.suspended && !agent->follow.blind)
        agent_ask_plan(agent);
    if (agent->instance.suspended)
        writer_ask_stored_height(agent);
    else
        writer_ask_heights(agent);
}

static bool has_node_shown_its_head(const struct agent *agent)
{
    return agent->vitals.run.answers && agent->vitals.run.answered_ms >= agent->look.asked_ms;
}

/* A node that has stood still too first shows the block that it was working on. */
static bool has_node_shown_new_block(const struct agent *agent)
{
    if (!agent->follow.ready || !has_node_shown_its_head(agent) ||
        stall_has_come_since(agent->follow.block_seen_ms))
        return false;
    return agent_may_idle(agent) || source_is_block_recent(agent->vitals.course.head.time,
                                                           agent_now(), agent_pace_ms(agent));
}

/* Returns whether the sources have said all that they can about a node without a new block. A
 * version on trial gets the whole timeout for that block: its node might have stood still too. */
static bool is_stillness_confirmed(const struct agent *agent)
{
    if (agent->look.ticket != 0 || writer_awaits_others(agent))
        return false;
    if (!agent->follow.ready)
        return true;
    if (!agent->vitals.run.answers)
        return true;
    return has_node_shown_its_head(agent) && !life_is_changing(&agent->owner.life);
}

static bool has_unread_blocks(const struct agent *agent)
{
    return agent->follow.ready && agent_has_unread_blocks(agent);
}

/* Returns whether a block that was read after the latest stall shows that the version on trial has
 * to be undone. Once its node has had the timeout, further stalls do not put that verdict off: the
 * chain keeps counting the missed blocks. */
static bool is_trial_seen_to_fail(const struct agent *agent)
{
    if (look_is_awaited(&agent->look) || !agent_is_ready(agent) || has_unread_blocks(agent) ||
        stall_has_come_since(agent->follow.block_seen_ms) || !guard_do_blocks_exceed_budget(agent))
        return false;
    const struct view *view = agent_view(agent);
    return source_is_block_recent(view_pulse(view, view_head(view))->time, agent_now(),
                                  agent_pace_ms(agent));
}

/* Returns whether each question has its answer or has failed, and all known blocks are read. */
static bool is_look_complete(const struct agent *agent)
{
    bool are_heights_due =
        writer_awaits_heights(agent) && agent->vitals.run.paired_ms < agent->look.asked_ms;
    if (are_heights_due || writer_awaits_node(agent) || has_unread_blocks(agent) ||
        agent->queries.plan_ticket != 0)
        return false;
    return has_node_shown_new_block(agent) || is_stillness_confirmed(agent);
}

/* Ends the look, and gives the core what it has not heard. The excuses come first, since the
 * node's state depends on them. */
static void end_look(struct agent *agent)
{
    agent->look = (struct look){.done_ms = zclock_mono(), .ticket = agent->look.ticket};
    excuses_poll(agent);
    alarm_poll(agent);
    if (agent_is_ready(agent))
        agent_show_head(agent);
    agent_tell_node(agent);
    agent_blind_tell_node(agent);
    agent_time(agent);
    agent_offer_permit(agent);
}

void agent_look_poll(struct agent *agent)
{
    struct look *look = &agent->look;
    int64_t timeout_ms = settings_ms(agent->settings, SETTING_CHAIN_TIMEOUT);
    if (!look_is_pending(look))
        return;
    if (look->due_ms == 0) {
        look->due_ms = zclock_mono() + timeout_ms;
        look->awake_due_ms = stall_read_awake_ms() + timeout_ms;
    }
    if (stall_has_come_since(look->asked_ms))
        ask_node_again(agent);
    else if (is_look_complete(agent) || is_trial_seen_to_fail(agent) ||
             stall_read_awake_ms() >= look->awake_due_ms)
        end_look(agent);
}

bool agent_look_holds_event(const struct agent *agent, enum coord_event_kind kind)
{
    bool is_repeated = kind == EVENT_TIME || kind == EVENT_BLOCK || kind == EVENT_PERMIT;
    return is_repeated && look_is_pending(&agent->look);
}
