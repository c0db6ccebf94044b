/* Asks stop_decide() about the owner's step, when it begins and right before the node is stopped
 * (stop_gate.h). A hook can take minutes, so the facts of the request are old by then. */
#include "node/agent/arming.h"
#include "node/agent/check_finding.h"
#include "node/agent/internal.h"
#include "node/agent/precheck.h"
#include "node/agent/restart.h"
#include "node/agent/snapshot.h"
#include "node/agent/stop_gate.h"
#include "node/base/json_value.h"
#include "node/group/group.h"
#include "node/guard/boot_bar.h"
#include "node/guard/guard.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/state/need.h"
#include "node/state/permit.h"

static struct stop_wish classify_restart(const struct agent *agent)
{
    if (guard_signs_elsewhere(agent))
        return (struct stop_wish){.cause = STOP_FOR_KEY};
    const struct agent_request *typed = restart_get_typed_request(agent);
    return typed ? stop_gate_classify_request(agent, typed)
                 : (struct stop_wish){.cause = STOP_FOR_REPAIR};
}

/* Any stop arms the node, so at the last moment a turn waits for nothing that an arming would
 * not. */
struct stop_wish last_look_classify_step(const struct agent *agent)
{
    const struct owner_change *doing = &agent->owner.doing;
    const bool is_last_moment = agent->node.arming.moment == ARMING_LAST_MOMENT;
    if (owner_is_upgrade(doing))
        return (struct stop_wish){.cause = STOP_FOR_SWITCH};
    if (doing->cause == CAUSE_RESTART)
        return classify_restart(agent);
    if (doing->step == OWNER_RESTORE)
        return (struct stop_wish){.cause = STOP_FOR_REPAIR};
    if (doing->cause == CAUSE_SETTING)
        return (struct stop_wish){STOP_FOR_ARMING, is_last_moment};
    const struct stop_wish of_turn = stop_gate_classify_turn(agent);
    const bool is_overtaken = is_last_moment && stop_heeds(of_turn, STOP_NOT_ITS_TURN) &&
                              agent->node.arming.verdict.answer != STOP_REFUSE;
    return is_overtaken ? (struct stop_wish){STOP_FOR_ARMING, true} : of_turn;
}

/* Only an upgrade's stop can lose data here: a turn has had that check, and a restart keeps its
 * container. */
bool last_look_check_step(const struct agent *agent, struct fault *fault)
{
    struct stop_facts facts = {};
    facts.has[STOP_LOSES_DATA] =
        owner_is_upgrade(&agent->owner.doing) && !runtime_check_keeps_data(agent->runtime, fault);
    return stop_decide(last_look_classify_step(agent), &facts).answer == STOP_GO;
}

/* Returns whether the driver would have to wait for the databases' holder before its stop. That
 * wait has to come before the last checks, or they would be old by the time of the stop. */
static bool awaits_holder(const struct agent *agent)
{
    return runtime_traits(agent->runtime)->runs_commands && !guard_signs_elsewhere(agent) &&
           databases_look_for_holder(place_home(agent->settings)) == DATABASES_HOLDER_NOT_KNOWN;
}

static int64_t withdraw_stop(struct agent *agent)
{
    agent->node.is_stop_withdrawn = true;
    return GROUP_STOP_WITHDRAWN;
}

static int64_t decide_for_restart(struct agent *agent, struct stop_wish wish)
{
    const struct agent_request *typed = restart_get_typed_request(agent);
    if (typed && stop_heeds(wish, STOP_CANNOT_START) && !precheck_is_fresh(agent)) {
        json_auto_t *refusal = precheck_judge_request(agent, typed);
        if (refusal) {
            agent_say(agent, LEVEL_UNUSUAL, "%s", in_text(refusal, "text"));
            return GROUP_STOP_WITHDRAWN;
        }
    }
    return stop_heeds(wish, STOP_NOT_ITS_TURN) ? restart_check_stop(agent) : 0;
}

static bool has_turn_lost_proof(const struct agent *agent)
{
    return stop_heeds(last_look_classify_step(agent), STOP_NOT_ITS_TURN) &&
           agent_has_stop_lost_proof(agent);
}

/* Returns whether the chain has come to need a validator that skips its turn. One with a pause has
 * left the set by now, and a permit covers any other. */
static bool does_chain_hold_stop(const struct agent *agent, struct stop_wish wish)
{
    if (agent->owner.doing.cause != CAUSE_TURN || !settings_watches_only(agent->settings) ||
        stop_heeds(wish, STOP_NOT_ITS_TURN))
        return false;
    if (!precheck_would_stop_working_node(agent) && !agent_is_need_unknown(agent))
        return false;
    const struct stop_facts facts = stop_gate_weigh_validator(agent);
    return stop_decide(wish, &facts).answer != STOP_GO;
}

int64_t last_look_decide(struct agent *agent)
{
    const struct stop_wish wish = last_look_classify_step(agent);
    if (awaits_holder(agent))
        return LOOK_POLL_MS;
    if (agent->owner.doing.cause == CAUSE_RESTART)
        return decide_for_restart(agent, wish);
    if (look_is_pending(&agent->look))
        return LOOK_POLL_MS;
    if (precheck_withdraws_stop(agent) || has_turn_lost_proof(agent) ||
        arming_withdraws_stop(agent))
        return withdraw_stop(agent);
    if (agent->owner.doing.cause == CAUSE_TURN && snapshot_holds_turn(agent))
        return withdraw_stop(agent);
    if (check_awaits_databases())
        return CHECK_AWAITED_MS / 4;
    const int64_t again_ms = stop_heeds(wish, STOP_GROUP_NEEDS) ? group_check_stop(agent) : 0;
    agent->node.lapsed_ms = 0;
    if (again_ms != 0)
        return again_ms;
    if (does_chain_hold_stop(agent, wish)) {
        agent_say(agent, LEVEL_UNUSUAL,
                  "the chain might halt without this validator now, so the request waits for an "
                  "ordinary turn");
        return withdraw_stop(agent);
    }
    if (stop_heeds(wish, STOP_NOT_ITS_TURN))
        agent->node.lapsed_ms = permit_recheck_before_stop(agent);
    /* The bar comes first, as the host can be booted as soon as the node is down. */
    const bool is_bar_ready = boot_bar_update(agent) || guard_signs_elsewhere(agent);
    return is_bar_ready ? agent->node.lapsed_ms : LOOK_POLL_MS;
}

bool last_look_gives_turn_back(const struct agent *agent)
{
    return agent->node.is_stop_withdrawn ||
           (agent->owner.doing.cause == CAUSE_TURN &&
            (agent->node.findings.holds_turn || has_turn_lost_proof(agent)));
}
