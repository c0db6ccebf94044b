/* Says whether the agent's own node works (health.h). */
#include "node/guard/health.h"

#include "node/feed/turns.h"
#include "node/guard/absence.h"
#include "node/guard/guard.h"
#include "node/guard/stopped.h"
#include "node/guard/witness.h"

#define DOWN_MS 10000  /* without an answer */
#define ALONE_MS 60000 /* without peers, which is longer than a restart takes to find them */
#define UNHEARD_BLOCKS 2
#define AROUND_MS 3000
#define SIGNED_BLOCKS 3 /* one of so many has to have the signature */

/* --- the decision --- */

static enum health_state decide_state(const struct health_facts *facts)
{
    /* An old signature outlasts the node by a moment, and so does an answer. */
    if (facts->has_exited || (!facts->answers && !facts->signs))
        return facts->unanswered_ms < DOWN_MS ? HEALTH_UNHEARD : HEALTH_BROKEN;
    if (facts->cannot_sign)
        return HEALTH_BROKEN;
    if (facts->has_halted) /* which the node logs as a failure */
        return HEALTH_HALTED;
    if (facts->has_failed)
        return HEALTH_BROKEN;
    return facts->is_silent ? HEALTH_SILENT : HEALTH_WORKS;
}

struct node_health health_decide(const struct health_facts *facts)
{
    return (struct node_health){.state = decide_state(facts),
                                .is_alone =
                                    facts->alone_ms >= ALONE_MS && facts->new_block_ms >= ALONE_MS,
                                .is_unsteady = facts->is_unsteady,
                                .is_proven = facts->answers && facts->keeps_up};
}

/* --- the facts --- */

bool health_does_node_answer(const struct agent *agent)
{
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    return agent->follow.blind || !agent->feed ? all && all->count > 0 && all->witnesses[0].answered
                                               : feed_own(agent->feed)->answers;
}

bool health_can_see_signatures(const struct agent *agent)
{
    return agent->feed && agent_is_ready(agent) && agent_in_set(agent) &&
           zclock_mono() - agent->follow.block_seen_ms <
               UNHEARD_BLOCKS * agent_pace_ms(agent) + AROUND_MS;
}

bool health_has_node_just_signed(const struct agent *agent)
{
    if (!health_can_see_signatures(agent) ||
        settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) ||
        (agent->runtime && runtime_health(agent->runtime) == RUNTIME_DOWN))
        return false;
    const struct view *view = agent_view(agent);
    int64_t started_ms = agent->queries.node_started_ms;
    int64_t since_ms = started_ms > 0 ? agent_now().ms - (zclock_mono() - started_ms) : 0;
    struct height h = view_head(view);
    for (uint32_t i = 0; i < SIGNED_BLOCKS && h.n > 1; i++, h.n--) {
        /* A block carries the signatures for the previous block. */
        const struct view_pulse *before = view_pulse(view, height_before(h, 1));
        if (before && before->time.ms >= since_ms && turns_sign(view, agent->core.self, h) == '1')
            return true;
    }
    return false;
}

/* On a chain that idles, the latest block can be from long before the node fell silent. */
static bool does_node_sign(const struct agent *agent, int64_t unanswered_ms)
{
    int64_t vote_age_ms = instant_since(agent_now(), agent->alarm.evidence.time);
    return health_has_node_just_signed(agent) &&
           (!agent_may_idle(agent) || unanswered_ms < DOWN_MS || vote_age_ms <= unanswered_ms);
}

/* A driver can know of an exit while it starts the node again. */
static bool has_node_exited(const struct agent *agent)
{
    return (agent->runtime && runtime_has_exited(agent->runtime)) ||
           guard_is_node_down(agent, DOWN_LIKELY);
}

/* A node logs that it needs an upgrade a moment before the agent sees the halt. */
static bool has_node_halted(const struct agent *agent)
{
    return agent->follow.halted || (agent->guard.cause.line.kind == FAILURE_NEEDS_UPGRADE &&
                                    !*agent->node.missed && !guard_is_node_stuck(agent));
}

static bool has_node_failed(const struct agent *agent)
{
    return agent->guard.cause.line.kind != FAILURE_NONE || agent_get_own_node(agent)->conflict ||
           guard_is_node_stuck(agent) || agent->node.halted || *agent->node.missed;
}

static bool does_node_keep_up(const struct agent *agent)
{
    bool has_no_blocks = agent->follow.halted || agent->instance.suspended ||
                         guard_judge_chain(agent) == VERDICT_CHAIN_HALTED ||
                         guard_is_node_resting(agent);
    return stopped_get_verdict(agent) != STOPPED_EXITING &&
           (guard_is_node_rising(agent) || health_has_node_just_signed(agent) || has_no_blocks);
}

/* Both are needed, since the signature can be that of another node of this validator. */
static int64_t measure_new_block_ms(const struct agent *agent)
{
    int64_t rose_ms = agent->guard.progress.rose_ms, worked_ms = agent->alarm.evidence.made_ms;
    if (rose_ms == 0 || agent->alarm.evidence.height == 0)
        return INT64_MAX;
    return zclock_mono() - (rose_ms < worked_ms ? rose_ms : worked_ms);
}

struct node_health health_judge_node(const struct agent *agent)
{
    const struct feed_own *own = agent_get_own_node(agent);
    bool answers = health_does_node_answer(agent);
    int64_t unanswered_ms = answers ? 0 : zclock_mono() - own->seen_ms;
    return health_decide(&(struct health_facts){
        .answers = answers,
        .signs = does_node_sign(agent, unanswered_ms),
        .unanswered_ms = unanswered_ms,
        .has_exited = has_node_exited(agent),
        .has_halted = has_node_halted(agent),
        .has_failed = has_node_failed(agent),
        .cannot_sign = !agent_is_own_validator(agent, own->address) ||
                       guard_is_signer_away(agent) || agent->guard.signing.needs_restart,
        .is_silent = agent->alarm.is_silent,
        .is_unsteady = answers && (guard_is_crashing(agent) || absence_is_node_mute(agent)),
        .alone_ms = witness_measure_alone_ms(agent),
        .new_block_ms = measure_new_block_ms(agent),
        .keeps_up = does_node_keep_up(agent)});
}
