/* Says whether the node answers, starts and signs, and whether a spare signs (symptoms.h). */
#include "node/status/symptoms.h"

#include "node/base/recent.h"
#include "node/feed/turns.h"
#include "node/guard/guard.h"
#include "node/guard/health.h"
#include "node/guard/witness.h"
#include "node/status/status.h"

#define AROUND_MS 3000
#define SYNC_PAUSE_MS 45000 /* in which a block sync replaces a peer that sends nothing */
#define LEAST_BLOCKS 3 /* the first blocks of a chain, and of a return, lack signatures of many */
/* A spare counts as silent after so long and so many blocks. */
#define SILENT_MS 60000
#define SILENT_BLOCKS 3

/* --- the node --- */

bool status_is_meant_to_run(const struct agent *agent)
{
    if (agent->instance.suspended || agent->follow.halted)
        return false;
    return agent_node_is_wanted(agent) || agent_turn_cannot_start(agent);
}

bool status_node_answers(const struct agent *agent)
{
    return health_does_node_answer(agent);
}

int64_t status_measure_unsigned_ms(const struct agent *agent)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : NULL;
    if (!view || agent_silent_ms(agent, HALTED_MS) > 0)
        return view ? agent_silent_ms(agent, HALTED_MS) : 0;
    if (!agent_in_set(agent) || view_live(view, agent->core.self))
        return 0;
    struct instant since = {0};
    if (agent->feed && !agent->follow.blind)
        since = feed_validator(agent->feed, agent->core.self).silence.time;
    return since.ms > 0 && since.ms < agent_now().ms ? agent_now().ms - since.ms : SYMPTOM_GONE_MS;
}

void status_track_node_downtime(struct agent *agent)
{
    /* A node that answers between two crashes and signs nothing does not count as back. */
    int64_t *gone_ms = &agent->node.gone_ms;
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    bool asked = agent->turn.started || (all && all->count > 0);
    if (!asked || !status_is_meant_to_run(agent) ||
        (status_node_answers(agent) && status_measure_unsigned_ms(agent) == 0))
        *gone_ms = 0;
    else if (*gone_ms == 0 && !status_node_answers(agent))
        *gone_ms = zclock_mono();
}

int64_t status_measure_unanswered_ms(const struct agent *agent)
{
    return agent->node.gone_ms > 0 && !status_node_answers(agent)
               ? zclock_mono() - agent->node.gone_ms
               : 0;
}

int64_t status_measure_start_ms(const struct agent *agent)
{
    int64_t started_ms = agent->alarm.node_started_ms;
    return started_ms != 0 ? zclock_mono() - started_ms : INT64_MAX;
}

/* At a boot, systemd or Docker starts the node together with the agent. */
bool status_is_node_starting(const struct agent *agent)
{
    const struct agent_alarm *alarm = &agent->alarm;
    if (!agent->runtime || !status_is_meant_to_run(agent) || status_node_answers(agent) ||
        (*agent->node.trouble && !start_is_delayed(agent->guard.answer)) ||
        guard_is_crashing(agent) || agent_turn_cannot_start(agent) ||
        owner_repeats_start(&agent->owner))
        return false;
    enum runtime_health health = runtime_health(agent->runtime);
    int64_t started_ms = agent->alarm.node_started_ms;
    if (started_ms == 0 && health != RUNTIME_UNKNOWN)
        started_ms = agent->guard.key.opened_ms;
    bool has_just_opened = !agent->feed && agent->guard.progress.answers; /* and is asked again */
    bool is_coming = health != RUNTIME_DOWN || start_is_delayed(agent->guard.answer);
    return is_recent(started_ms, WORK_START_MS) && is_coming &&
           (agent->guard.progress.shown_ms < started_ms || has_just_opened) &&
           alarm->exits.latest_ms <= started_ms + AROUND_MS && !status_signs_without_rpc(agent);
}

/* On a chain that idles, even a new block can bring a signature from long before the node fell
 * silent. Its header has the time of those votes. */
bool status_signs_without_rpc(const struct agent *agent)
{
    int64_t vote_age_ms = instant_since(agent_now(), agent->alarm.evidence.time);
    if (agent_may_idle(agent) && vote_age_ms > status_measure_unanswered_ms(agent))
        return false;
    return !status_node_answers(agent) && health_can_see_signatures(agent) &&
           status_measure_unanswered_ms(agent) >= SYMPTOM_GONE_MS &&
           status_measure_unsigned_ms(agent) == 0;
}

bool status_is_sync_stalled(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    int64_t limit_ms = progress->height > 0 ? SYNC_PAUSE_MS : ALARM_STATE_SYNC_MS;
    return progress->answers && progress->catches_up && guard_is_node_stalled(agent) &&
           !guard_is_node_executing(agent) && progress->shown_ms - progress->height_ms >= limit_ms;
}

bool status_has_node_just_signed(const struct agent *agent)
{
    return health_has_node_just_signed(agent);
}

bool status_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since)
{
    /* The node need not be down for that. */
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

/* --- a spare --- */

int64_t status_measure_spare_silence_ms(const struct agent *agent)
{
    const struct key_signature *latest = &agent->guard.key.evidence.signature;
    if (!guard_signs_elsewhere(agent) || latest->point.height == 0)
        return INT64_MAX;
    int64_t age_ms = instant_since(agent_now(), latest->time);
    return age_ms > 0 ? age_ms : 0;
}

bool status_is_spare_silent(const struct agent *agent)
{
    const struct key_sight sight = guard_get_key_sight(agent);
    const struct agent_alarm *alarm = &agent->alarm;
    uint64_t signed_at = agent->guard.key.evidence.signature.point.height;
    if (signed_at == 0 || status_measure_spare_silence_ms(agent) < SILENT_MS)
        return false;
    if (sight.quiet >= SILENT_BLOCKS || (alarm->evidence.height > 0 && alarm->is_silent &&
                                         alarm->latest.height > signed_at + SILENT_BLOCKS))
        return true;
    return !sight.sees_new_blocks && !sight.is_unasked && alarm->is_silent &&
           zclock_mono() - alarm->started_ms >= SILENT_MS &&
           !agent_node_or_chain_is_upgrading(agent);
}

bool status_is_known_out_of_set(const struct agent *agent)
{
    return agent_is_ready(agent) && !agent_in_set(agent);
}

bool status_does_spare_sign(const struct agent *agent)
{
    int64_t silent_ms = status_measure_spare_silence_ms(agent);
    bool is_watched = agent_is_ready(agent) && !agent->alarm.is_silent; /* as on an idle chain */
    return silent_ms < INT64_MAX && (silent_ms < SILENT_MS || is_watched) &&
           !status_is_spare_silent(agent) && !status_is_known_out_of_set(agent);
}
