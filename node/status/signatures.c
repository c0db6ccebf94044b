/* Says what the latest blocks show of the validator's signatures, and of a spare's (status.h). */
#include "node/feed/turns.h"
#include "node/guard/guard.h"
#include "node/status/status.h"

/* The first blocks of a chain, and of a return, lack the signatures of many. */
constexpr uint32_t LEAST_BLOCKS = 3;
/* A spare counts as silent after so long and so many blocks. */
constexpr int64_t SILENT_MS = 60000;
constexpr uint64_t SILENT_BLOCKS = 3;

/* --- this validator --- */

bool status_signs_nothing(const struct agent *agent, int64_t least_ms, struct instant *since)
{
    const struct view *view = agent_is_ready(agent) ? agent_view(agent) : nullptr;
    const uint32_t self = agent->core.self;
    uint32_t blocks = 0;
    if (!view || !agent_in_set(agent) || view_live(view, self))
        return false;
    const struct height entered = agent->core.memory.entered;
    for (struct height h = view_head(view);
         blocks + 2 < VIEW_BLOCKS_KEPT && h.n > entered.n && view_pulse(view, h); h.n--) {
        if (turns_sign(view, self, h) != '0')
            break;
        *since = view_pulse(view, h)->time;
        blocks++;
    }
    return blocks >= LEAST_BLOCKS &&
           (agent_now().ms - since->ms >= least_ms || blocks + 2 == VIEW_BLOCKS_KEPT);
}

bool status_is_known_out_of_set(const struct agent *agent)
{
    return agent_is_ready(agent) && !agent_in_set(agent);
}

/* --- a spare --- */

int64_t status_measure_spare_silence_ms(const struct agent *agent)
{
    const struct key_signature *latest = &agent->guard.key.evidence.signature;
    if (!guard_signs_elsewhere(agent) || latest->point.height == 0)
        return INT64_MAX;
    const int64_t age_ms = instant_since(agent_now(), latest->time);
    return age_ms > 0 ? age_ms : 0;
}

bool status_is_spare_silent(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct key_sight sight = guard_get_key_sight(agent);
    const uint64_t signed_at = agent->guard.key.evidence.signature.point.height;
    if (signed_at == 0 || status_measure_spare_silence_ms(agent) < SILENT_MS)
        return false;
    if (sight.quiet >= SILENT_BLOCKS)
        return true;
    const bool do_blocks_lack_it = vitals->signatures.evidence.height > 0 &&
                                   vitals->course.head.height > signed_at + SILENT_BLOCKS;
    const bool are_blocks_unseen = !sight.sees_new_blocks && !sight.is_unasked &&
                                   vitals->now_ms - vitals->opened_ms >= SILENT_MS;
    return vitals_is_node_silent(vitals) &&
           (do_blocks_lack_it || (are_blocks_unseen && !agent_node_or_chain_is_upgrading(agent)));
}

bool status_does_spare_sign(const struct agent *agent)
{
    const int64_t silent_ms = status_measure_spare_silence_ms(agent);
    if (silent_ms == INT64_MAX || status_is_known_out_of_set(agent))
        return false;
    /* On a chain that rests, the latest signature can be old. */
    const bool is_watched = agent_is_ready(agent) && !vitals_is_node_silent(&agent->vitals);
    return (silent_ms < SILENT_MS || is_watched) && !status_is_spare_silent(agent);
}
