/* Gathers the facts for an arming without a turn, and asks for its restart (arming.h). */
#include "node/agent/arming.h"

#include <inttypes.h>
#include <string.h>

#include "node/agent/precheck.h"
#include "node/agent/stop_gate.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/runtime/start_obstacle.h"
#include "node/state/pace.h"
#include "node/state/permit.h"
#include "node/upgrade/agreed.h"

static constexpr int64_t AGAIN_MS = 5000; /* after a restart that has not armed the node */
static constexpr int64_t LATE_BLOCK_MS = 3000;

/* --- the moment --- */

/* Returns whether the open draw can grant this validator no turn before the height. */
static bool gets_no_turn(const struct agent *agent, uint64_t height)
{
    struct boundary latest;
    if (!agent->follow.boundaries || agent_is_follower(agent) || !agent_is_ready(agent) ||
        settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON))
        return false;
    if (!boundaries_latest(agent->follow.boundaries, &latest))
        return boundaries_first(agent->follow.boundaries).n >= height;
    const uint32_t member = boundary_member(&latest, agent->self.validator);
    return open_answer(latest.draw, latest.at, member, true).reason == OPEN_TOO_HEAVY;
}

static bool comes_before(const struct view_validator *one, const struct view_validator *other)
{
    if (one->power != other->power)
        return one->power > other->power;
    return memcmp(one->address, other->address, ADDRESS_SIZE) < 0;
}

/* Finds the node's place among the validators, the heaviest first. A node that is not in the set
 * shares that of a validator, so that an operator's sentries seldom go together. */
static void find_place(const struct agent *agent, struct arming_facts *facts)
{
    if (!agent_is_ready(agent))
        return;
    const struct view *view = agent_view(agent);
    const struct height next = height_after(view_head(view), 1);
    const bool is_member = !agent_is_follower(agent) && agent_in_set(agent);
    for (uint32_t i = 0; i < view_count(view); i++) {
        if (!view_in_set(view, i, next))
            continue;
        facts->count++;
        facts->place += is_member && comes_before(view_validator(view, i),
                                                  view_validator(view, agent->core.self));
    }
    if (!is_member)
        facts->place = vitals_get_status(&agent->vitals)->address[0];
}

static bool is_held_by_operator(const struct agent *agent)
{
    return agent->core.memory.held ||
           coord_are_hours_closed(&agent->turn.policy, agent_chain_time(agent));
}

/* Returns how far the chain has come. The last moment can halt it, so an estimate by the clock
 * counts only if neither the node nor its signing state tells: the chain might have stood still. */
static uint64_t find_head(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    const uint64_t shown = vitals_find_head(&agent->vitals);
    if (agent->vitals.run.answers)
        return shown;
    const uint64_t signed_to = home ? place_signed_height(home) : 0;
    if (signed_to > 0 && signed_to >= shown)
        return signed_to;
    const uint64_t estimated = agreed_summarize(agent).head;
    return estimated > shown ? estimated : shown;
}

static enum arming_moment judge_moment(const struct agent *agent, uint64_t height)
{
    const uint64_t head = find_head(agent);
    const uint64_t blocks = height > head ? height - head : 0;
    const struct pace pace = pace_measure(agent);
    const bool has_hook = settings_given(agent->settings, SETTING_HOOKS_PRE_STOP);
    struct arming_facts facts = {
        .blocks_left = blocks,
        .block_ms = pace_expect_block_ms(pace, blocks < INT32_MAX ? (int64_t)blocks : INT32_MAX),
        .waited_ms = zclock_mono() - agent->node.arming.since_ms,
        .hook_ms = has_hook ? settings_ms(agent->settings, SETTING_HOOKS_TIMEOUT) : 0,
        .gets_no_turn = gets_no_turn(agent, height),
        .is_held = is_held_by_operator(agent),
        .is_in_turn = !coord_between_turns(agent->core.memory.state),
        .resting_clock_ms = pace.usual_ms >= PACE_REST_MS ? agent_now().ms : 0};
    find_place(agent, &facts);
    return arming_judge_moment(&facts);
}

/* --- the obstacles --- */

/* Returns the facts about the chain by its latest commit alone, since another validator can have
 * stopped a few blocks ago. A chain that is late with a block might be missing one already. */
static struct stop_facts weigh_latest_commit(const struct agent *agent)
{
    const struct stop_facts lately = stop_gate_weigh_validator(agent);
    if (!agent_is_ready(agent) || agent_is_follower(agent) || !agent_in_set(agent) ||
        lately.has[STOP_ALWAYS_NEEDED] || lately.has[STOP_NEEDED_NOW])
        return lately;
    const struct view *view = agent_view(agent);
    const struct height head = view_head(view);
    struct stop_powers powers = {.total = view_pulse(view, head)->members_weight};
    for (uint32_t i = 0; i < view_count(view); i++) {
        if (!view_in_set(view, i, height_after(head, 1)))
            continue;
        if (i == agent->core.self)
            powers.own = view_live(view, i) ? view_validator(view, i)->power : 0;
        else if (view_signed(view, i, head))
            powers.live_others += view_validator(view, i)->power;
    }
    if (agent_silent_ms(agent, LATE_BLOCK_MS) > 0)
        powers.live_others = 0;
    return stop_weigh_powers(powers);
}

/* Returns the obstacles apart from the group, whose rule takes note of being asked. */
static struct stop_facts gather_obstacles(const struct agent *agent)
{
    struct stop_facts facts = weigh_latest_commit(agent);
    facts.has[STOP_KEY_IN_DOUBT] = guard_awaits_key_release(agent) || guard_suspects_spare(agent);
    facts.has[STOP_MIGRATES] = guard_is_node_migrating(agent);
    facts.has[STOP_IN_HALT] = agent->follow.halted || agent->node.awaits_upgrade;
    facts.has[STOP_IN_MAINTENANCE] = agent_is_in_maintenance(agent);
    facts.has[STOP_NO_START_COMMAND] = *runtime_get_start_obstacle(agent->runtime) != '\0';
    facts.has[STOP_CANNOT_START] = precheck_has_proof(&agent->node.findings);
    facts.has[STOP_LOSES_DATA] = !runtime_check_keeps_data(agent->runtime, nullptr);
    return facts;
}

static struct stop_wish make_wish(const struct node_arming *arming)
{
    return (struct stop_wish){STOP_FOR_ARMING, arming->moment == ARMING_LAST_MOMENT};
}

/* --- the restart --- */

/* Returns whether the chain's own plan restarts the node before that height. */
static bool does_voted_upgrade_come_first(const struct agent *agent, uint64_t height)
{
    const struct query_plan *voted = &agent_facts(agent)->next;
    return voted->present && voted->height > 0 && (uint64_t)voted->height < height;
}

static bool can_restart_begin(const struct agent *agent)
{
    const struct node_arming *arming = &agent->node.arming;
    return arming->moment >= ARMING_IN_SLOT && arming->verdict.answer == STOP_GO &&
           agent_node_is_free(agent) && !owner_is_restarting(&agent->owner) &&
           agreed_can_restart_arm(agent) && zclock_mono() - agent->node.step_ms >= AGAIN_MS &&
           !does_voted_upgrade_come_first(agent, arming->height);
}

void arming_poll(struct agent *agent)
{
    struct node_arming *arming = &agent->node.arming;
    const uint64_t height = agent->node.agreed.height;
    if (!agent->runtime || height == 0 || agent->node.agreed.restart_by != height) {
        *arming = (struct node_arming){};
        return;
    }
    if (arming->height != height)
        *arming = (struct node_arming){.height = height, .since_ms = zclock_mono()};
    arming->moment = judge_moment(agent, height);
    struct stop_facts facts = gather_obstacles(agent);
    facts.has[STOP_GROUP_NEEDS] = arming->moment != ARMING_AWAITS_TURN &&
                                  agent_node_is_free(agent) && !group_allows_restart(agent);
    arming->verdict = stop_decide(make_wish(arming), &facts);
    if (!can_restart_begin(agent))
        return;
    precheck_repeat_checks(agent);
    facts.has[STOP_CANNOT_START] = precheck_has_proof(&agent->node.findings);
    arming->verdict = stop_decide(make_wish(arming), &facts);
    if (arming->verdict.answer != STOP_GO)
        return;
    agent_say(agent, LEVEL_INFO,
              "no turn comes before height %" PRIu64 ", so the node is restarted without one, %s",
              height,
              arming->moment == ARMING_LAST_MOMENT ? "since time has run out"
                                                   : "while the chain can spare it");
    agent->callbacks.withdraw(agent, REQUEST_OF_AGREED_HEIGHT);
    agent->callbacks.ask(agent, CAUSE_SETTING, WANT_STOP);
}

bool arming_withdraws_stop(struct agent *agent)
{
    const struct owner_change *doing = &agent->owner.doing;
    if (doing->cause != CAUSE_SETTING || doing->goal != WANT_STOP)
        return false;
    if (agent->node.arming.height == 0)
        return true; /* the plan has been cancelled */
    if (!precheck_is_fresh(agent))
        precheck_repeat_checks(agent);
    const struct stop_facts facts = gather_obstacles(agent);
    return stop_decide(make_wish(&agent->node.arming), &facts).answer != STOP_GO;
}
