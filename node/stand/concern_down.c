/* Our node is meant to run and does not: an emergency, whoever was at work on it. It is over when the node answers again. */
#include "node/feed/turns.h"
#include "node/runtime/remedy.h"
#include "node/stand/concern.h"
#include "node/stand/stand.h"
#include "node/guard/guard.h"

/* So long may a node be silent that is in the set: people hear of it within a minute. */
#define GONE_MS 15000
/* Of limits.retry: likewise out of the set, where it has just been started; and one that replays what it missed. */
#define GONE_RETRIES 4
#define SILENT_RETRIES 120
#define UNHEARD_BLOCKS 2
#define AROUND_MS 3000
#define LEAST_BLOCKS 3 /* the first blocks of a chain, and of a return, lack signatures of many */

/* A turn may have it down, and people behind a pause; but not when it cannot be started again. */
static bool is_meant_to_run(const struct agent *agent)
{
    if (agent->life.rests || agent->follow.halted)
        return false;
    return agent_node_is_wanted(agent) || agent_turn_cannot_start(agent);
}

bool agent_node_answers(const struct agent *agent)
{
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    return agent->follow.blind || !agent->feed ? all && all->count > 0 && all->witnesses[0].answered
                                               : feed_own(agent->feed)->answers;
}

/* How long its signatures have been missing, or blocks where nobody else could tell; 0: they are not. */
static int64_t missed_ms(const struct agent *agent)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    if (!view || agent_silent_ms(agent, HALTED_MS) > 0)
        return view ? agent_silent_ms(agent, HALTED_MS) : 0;
    if (!agent_in_set(agent) || view_live(view, agent->core.self))
        return 0;
    struct instant since = {0};
    if (agent->feed && !agent->follow.blind)
        since = feed_validator(agent->feed, agent->core.self).silence.time;
    return since.ms > 0 && since.ms < agent_now().ms ? agent_now().ms - since.ms : GONE_MS;
}

/* Who answers between two falls and signs nothing is not back. */
void agent_down_beat(struct agent *agent)
{
    int64_t *gone_ms = &agent->node.gone_ms;
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    bool asked = agent->turn.started || (all && all->count > 0);
    if (!asked || !is_meant_to_run(agent) || (agent_node_answers(agent) && missed_ms(agent) == 0))
        *gone_ms = 0;
    else if (*gone_ms == 0 && !agent_node_answers(agent))
        *gone_ms = zclock_mono();
}

static int64_t gone_for(const struct agent *agent)
{
    return agent->node.gone_ms > 0 && !agent_node_answers(agent)
               ? zclock_mono() - agent->node.gone_ms
               : 0;
}

static bool is_silent_for_long(const struct agent *agent)
{
    return gone_for(agent) >= SILENT_RETRIES * agent->turn.policy.retry_ms;
}

static bool is_seen(const struct agent *agent)
{
    return agent->runtime && runtime_sees_node(agent->runtime);
}

bool agent_signs_unheard(const struct agent *agent)
{
    return !agent_node_answers(agent) && agent->feed && agent_is_ready(agent) &&
           agent_in_set(agent) && gone_for(agent) >= GONE_MS && missed_ms(agent) == 0 &&
           zclock_mono() - agent->follow.block_seen_ms <
               UNHEARD_BLOCKS * agent_pace_ms(agent) + AROUND_MS;
}

/* Whoever replays blocks says nothing for a while: where a process of it is seen and nobody misses it, it has its time. */
static bool is_gone(const struct agent *agent)
{
    int64_t retries_ms = GONE_RETRIES * agent->turn.policy.retry_ms, missed = missed_ms(agent);
    /* an agent that has just been started does not know, and must not wait to find out */
    bool awaited = !agent->turn.started || (agent_is_ready(agent) && agent_in_set(agent));
    if (agent_node_answers(agent) || agent->node.gone_ms == 0)
        return false;
    if (missed == 0 && (is_seen(agent) || agent_signs_unheard(agent)))
        return is_silent_for_long(agent);
    return missed >= GONE_MS ||
           gone_for(agent) >= (awaited && GONE_MS < retries_ms ? GONE_MS : retries_ms);
}

/* The node need not be down for that. */
bool agent_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    uint32_t self = agent->core.self, blocks = 0;
    if (!view || !agent_in_set(agent) || view_live(view, self))
        return false;
    struct height entered = agent->core.memory.entered, h = view_head(view);
    for (; blocks + 2 < VIEW_BLOCKS_KEPT && h.n > entered.n && view_pulse(view, h); h.n--) {
        if (turns_sign(view, self, h) != '0')
            break;
        *since = view_pulse(view, h)->time;
        blocks++;
    }
    return blocks >= LEAST_BLOCKS &&
           (agent_now().ms - since->ms >= least_ms || blocks + 2 == VIEW_BLOCKS_KEPT);
}

/* A node that fails to start again and again still has the old version. */
bool agent_is_worked_on(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->errand != ERRAND_NONE || (m->step != STEP_NONE && m->attempts == 0);
}

static struct advice say_it_hangs(const struct agent *agent)
{
    const struct advice mend = advise_undo_or_restart(agent), log = remedy_log(agent->settings);
    struct advice advice = {.remedy = shell_has_command(&mend.remedy) ? mend.remedy : log.remedy};
    text_fit(advice.text, sizeof advice.text,
             "its node is running, but neither answers nor signs: if it hangs, %s; it may still be "
             "loading its data: %s",
             mend.text, log.text);
    return advice;
}

/* One that its own settings have stopped says what to do. */
static struct advice say_why_down(const struct agent *agent, const char *trouble)
{
    const struct advice next = agent->node.halted ? advise_release(agent) : advise_start(agent);
    struct advice advice = {.remedy = next.remedy};
    text_fit(advice.text, sizeof advice.text, "its node is down: %.*s%s%s",
             agent->node.halted ? FAULT_MAX : 250, trouble, *next.text ? "; " : "", next.text);
    return advice;
}

static struct advice say_it_is_silent(const struct agent *agent, bool out)
{
    const struct advice start = advise_start(agent), restart = advise_restart(agent);
    struct advice advice = {.remedy =
                                shell_has_command(&start.remedy) ? start.remedy : restart.remedy};
    bool can_leave_it = out && is_silent_for_long(agent) &&
                        !settings_watches_only(agent->settings) &&
                        agent->core.own.status == COORD_IS_PAUSED;
    text_fit(
        advice.text, sizeof advice.text, "its node does not answer: %s; if it runs, %s%s",
        start.text, runtime_driver(agent->settings)->starts ? restart.text : "correct chain.node",
        can_leave_it ? ", or `stagger tx unpause --force` to return to the set without it" : "");
    return advice;
}

/* Why it has exited stays the cause while it is started again and again. */
bool agent_down_sentence(const struct agent *agent, bool lasts, struct advice *advice)
{
    enum coord_state state = agent->core.memory.state;
    const char *trouble = agent->runtime ? agent->node.trouble : "";
    bool out = agent->turn.started && state >= COORD_PAUSED && state <= COORD_UNPAUSING;
    if (!*trouble && guard_is_crashing(agent))
        trouble = agent->guard.cause.last_exit;
    if (!is_meant_to_run(agent) || ((lasts || !*trouble) && !is_gone(agent)))
        return false;
    if (*trouble)
        *advice = say_why_down(agent, trouble);
    else if (is_seen(agent) && !out && !is_silent_for_long(agent))
        *advice = say_it_hangs(agent);
    else
        *advice = say_it_is_silent(agent, out);
    return true;
}
