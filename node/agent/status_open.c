/* Status, metrics and `ok-to-stop` on a chain without a pause: the queue at the latest boundary,
 * and whether this node can stop. */

#include "node/agent/internal.h"
#include "node/feed/turns.h"
#include "node/state/permit.h"
#include "node/status/concern_stopped.h"

json_t *agent_open_draw_turns_json(const struct agent *agent)
{
    const struct agent_permit permit = permit_decide(agent, permit_get_requested_ms(agent));
    bool may = permit.why.code == NULL;
    struct boundary latest;
    json_t *object = boundaries_latest(agent->follow.boundaries, &latest)
                         ? turns_open_json(&latest, agent->self.chain_id, agent->self.validator)
                         : json_object();
    json_object_update_new(
        object, json_pack("{s:b, s:s, s:s, s:o?}", "permit", may, "reason",
                          may ? open_reason_code(OPEN_PERMIT) : permit.why.code, "sentence",
                          may ? open_reason_sentence(OPEN_PERMIT) : permit.why.sentence, "place",
                          permit.place ? json_integer(permit.place) : NULL));
    return object;
}

json_t *agent_boundary_json(const struct agent *agent)
{
    struct boundary latest;
    if (!agent->follow.boundaries)
        return NULL;
    if (!boundaries_latest(agent->follow.boundaries, &latest))
        return json_pack("{s:n}", "open_draw");
    json_t *draw = turns_open_json(&latest, agent->self.chain_id, NULL);
    json_object_del(draw, "order");
    return json_pack("{s:o}", "open_draw", draw);
}

/* --- the live page, and the metrics --- */

json_t *agent_open_draw_page_json(const struct agent *agent)
{
    struct boundary latest;
    if (!agent->follow.boundaries || !agent_is_ready(agent))
        return NULL;
    const struct agent_permit permit = permit_decide(agent, permit_get_requested_ms(agent));
    int64_t left = status_count_missable_blocks(agent);
    json_t *page = boundaries_latest(agent->follow.boundaries, &latest)
                       ? turns_open_page(&latest, agent_view(agent))
                       : json_pack("{s:{}}", "open");
    json_object_update_new(json_object_get(page, "open"),
                           json_pack("{s:b, s:o*, s:o*}", "permit", !permit.why.code, "place",
                                     permit.place ? json_integer(permit.place) : NULL, "left",
                                     left >= 0 ? json_integer(left) : NULL));
    return page;
}

void agent_open_draw_write_metrics(const struct agent *agent, struct metrics *metrics)
{
    const struct agent_permit permit = permit_decide(agent, permit_get_requested_ms(agent));
    int64_t left = status_count_missable_blocks(agent);
    struct boundary latest;
    if (!agent->follow.boundaries)
        return;
    metrics_write_gauge(metrics, "stagger_turn_place", "Position in the queue, from 1; 0: in none.",
                        permit.place);
    metrics_write_gauge(metrics, "stagger_turn_permit", "1: this node can stop for a turn now.",
                        !permit.why.code);
    if (left >= 0)
        metrics_write_gauge(metrics, "stagger_missable_blocks",
                            "Blocks that it can still miss before the chain jails it.", left);
    if (!boundaries_latest(agent->follow.boundaries, &latest))
        return;
    metrics_write_gauge(metrics, "stagger_permitted_validators",
                        "The first in the queue: how many can stop after the latest boundary.",
                        latest.draw->permits);
    metrics_write_gauge(metrics, "stagger_power", "Voting power of the set.", latest.draw->total);
    metrics_write_gauge(metrics, "stagger_away_power",
                        "Voting power that is down, but not for longer than a turn can take.",
                        latest.draw->away);
    metrics_write_gauge(metrics, "stagger_cap_power",
                        "Voting power that can be down for turns at once.", latest.draw->cap);
}

/* --- ok to stop? --- */

/* Returns whether more than two thirds of the voting power stay live without this validator. It
 * serves before there is a draw. */
static bool others_keep_quorum(const struct view *view, uint32_t self)
{
    const struct view_pulse *pulse = view_pulse(view, view_head(view));
    int64_t ours = view_live(view, self) ? view_validator(view, self)->power : 0;
    return 3 * (pulse->live_weight - ours) > 2 * pulse->members_weight;
}

const char *agent_open_draw_judge_stop(const struct agent *agent, int64_t expected_ms,
                                       json_t *reasons)
{
    struct boundary latest;
    const struct view *view = agent_view(agent);
    enum coord_reason against = coord_may_stop(&agent->core, view);
    struct agent_permit permit = permit_decide(agent, expected_ms);
    if (agent_is_away(agent) && agent->core.memory.step != STEP_STOP)
        return status_deny_stop(agent) ? status_deny_stop(agent)
                                       : "the node is stopped, in this validator's turn";
    if (agent_is_away(agent) && !permit.why.code)
        return "it is this validator's turn: stop the node now";
    if (agent_is_away(agent))
        agent_add_reason(reasons, permit.why);
    else if (!coord_between_turns(agent->core.memory.state))
        agent_add_reason(reasons, reason_format(coord_reason_code(REASON_BUSY), true, "%s",
                                                status_compute(agent).sentence));
    else if (!agent_in_set(agent))
        return "not in the set: the network does not need this node now";
    else if (against != REASON_NONE)
        agent_add_core(agent, reasons, against);
    else if (!boundaries_latest(agent->follow.boundaries, &latest) &&
             others_keep_quorum(view, agent->core.self))
        return "the others continue without this node, which misses blocks then; no turns are "
               "drawn yet that would keep others from stopping at the same time";
    else if (!permit.fits)
        agent_add_reason(reasons, permit.why);
    return json_array_size(reasons) > 0
               ? NULL
               : "a turn would come soon; this waits for it, stops the node and reboots the host: "
                 "`stagger pause --until-boot --reason TEXT --wait && reboot`";
}
