/* What the chain is asked now and then: our own state, our node, the plan. */
#include <inttypes.h>
#include <string.h>

#include "node/agent/internal.h"
#include "node/agent/stop_gate.h"
#include "node/base/recent.h"
#include "node/chain/proposals.h"
#include "node/guard/evidence.h"
#include "node/state/pace.h"
#include "node/upgrade/prospect.h"
#include "node/upgrade/upgrade.h"
#include "node/guard/guard.h"

#define PLAN_MS 30000
#define PLAN_HASTE_MS 5000
#define PLAN_NEW_MS (3 * PLAN_MS) /* in which every agent that works has read a plan */
#define SELF_MS 60000
#define AMPLE_DOWNTIME_MS 14400000
#define SELF_LATE_MS 10000 /* a limited node may put the question off for a minute */
#define NODE_ANSWER_MS 900 /* in which a look at our node has ended, or it does not answer */

/* --- our own state --- */

static bool same_self(const struct coord_self *a, const struct coord_self *b)
{
    return a->known == b->known && a->status == b->status && a->by_trustees == b->by_trustees &&
           a->funded == b->funded && a->inactive_until.ms == b->inactive_until.ms &&
           a->by_upgrade == b->by_upgrade && a->upgraded == b->upgraded;
}

static void tell_self(struct agent *agent, const struct coord_self *own)
{
    struct coord_event event = {.kind = EVENT_SELF, .own = *own};
    upgrade_explain_pause(agent, &event.own);
    if (!agent->queries.self_wanted && same_self(&agent->core.own, &event.own))
        return;
    agent->queries.self_wanted = false;
    agent_event(agent, &event);
}

/* Tells the core what a node has answered from its state at this height. */
static void tell_answer(struct agent *agent, struct coord_self said, int64_t height)
{
    const struct coord_self own =
        coord_weigh_self(&agent->core.memory, said, height_at(height > 0 ? (uint64_t)height : 0));
    tell_self(agent, &own);
}

/* Nobody tells. In a turn of ours we know as much: the pause has happened, and perhaps the unpause. */
static bool is_known_by_turn(const struct agent *agent, struct coord_self *own)
{
    const struct coord_memory *m = &agent->core.memory;
    bool back = m->entered.n > m->pause.n;
    *own = (struct coord_self){
        .known = true, .status = back ? COORD_ACTIVE : COORD_IS_PAUSED, .funded = true};
    return m->pause.n > 0 && m->state >= COORD_PAUSED && m->state <= COORD_UNPAUSING;
}

/* Our record alone says whether we are paused: sets, fees and balance may be among what nobody tells. */
static void on_record(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    const struct query_record *record =
        chain_record_of(chain_facts(agent->chain), agent->self.account);
    struct coord_self own = {.known = true, .funded = true};
    if (!agent->turn.started || !agent->queries.self_wanted)
        return;
    if (!trouble && record) {
        own.status = record->status;
        own.by_trustees = record->by_trustees;
        tell_answer(agent, own, chain_facts(agent->chain)->records_at.height);
    } else if (is_known_by_turn(agent, &own)) {
        tell_self(agent, &own);
    }
}

static void on_self(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    agent->queries.self_ticket = 0;
    if (trouble) {
        agent_say(agent, LEVEL_DEBUG, "this validator's state: %s", trouble->text);
        agent->queries.self_again = true; /* with the next beat */
        if (agent->queries.self_wanted)
            chain_ask(agent->chain, CHAIN_RECORDS, NULL, on_record, agent);
        return;
    }
    const struct chain_facts *facts = chain_facts(agent->chain);
    if (facts->patience.who.found && !*agent->self.moniker) /* where no record has told it */
        memcpy(agent->self.moniker, facts->patience.who.moniker, sizeof agent->self.moniker);
    tell_answer(agent, facts->self, facts->self_at.height);
}

static void look_at_self(struct agent *agent)
{
    agent->queries.self_again = agent->queries.self_ticket != 0;
    agent->queries.self_asked_ms = zclock_mono();
    if (agent->queries.self_ticket == 0)
        agent->queries.self_ticket =
            chain_ask(agent->chain, CHAIN_SELF, agent->self.account, on_self, agent);
}

void agent_ask_self(struct agent *agent)
{
    if (agent_is_follower(agent))
        return; /* the chain has no record of it */
    if (!agent->queries.self_wanted)
        agent->queries.self_wanted_ms = zclock_mono();
    agent->queries.self_wanted = true;
    look_at_self(agent);
}

/* Returns whether an answer from this time is older than the latest block of a chain on which
 * blocks are rare, and usually mean that something has changed. */
static bool is_outdated_by_block(const struct agent *agent, int64_t asked_ms)
{
    return !settings_chain(agent->settings)->empty_blocks && agent->follow.block_seen_ms > asked_ms;
}

static void self_beat(struct agent *agent, int64_t now_ms)
{
    struct coord_self own = agent->core.own;
    /* who cannot pay is asked more often whether coins have come, and who has left the set by no pause why that is */
    const bool is_outdated =
        is_outdated_by_block(agent, agent->queries.self_asked_ms) ||
        (own.status == COORD_ACTIVE && coord_between_turns(agent->core.memory.state));
    bool lost = settings_watches_only(agent->settings)
                    ? !agent_in_set(agent) || own.status == COORD_JAILED
                    : is_outdated && !agent_in_set(agent);
    /* The budget of a turn is taken from the chain's count of missed blocks, so that count has to
     * be recent, unless a minute hardly changes the time until jail. */
    bool awaits_turn = settings_watches_only(agent->settings) &&
                       agent->core.memory.errand == ERRAND_REBOOT &&
                       agent->core.memory.state < COORD_OFFLINE &&
                       agent_tolerated_downtime_ms(agent) < AMPLE_DOWNTIME_MS;
    int64_t pause_ms = own.known && (lost || awaits_turn || !own.funded) ? PLAN_HASTE_MS : SELF_MS;
    if (agent->queries.self_wanted ? now_ms - agent->queries.self_wanted_ms >= SELF_LATE_MS &&
                                         is_known_by_turn(agent, &own)
                                   : own.known) /* an upgrade may have been installed since */
        tell_self(agent, &own);
    if (agent->queries.self_again || now_ms - agent->queries.self_asked_ms >= pause_ms)
        look_at_self(agent);
}

/* --- our node --- */

/* What makes no difference to the core need not be told, and journalled, again. */
static bool same_node(const struct coord_node *a, const struct coord_node *b)
{
    if (a->is_upgrading || b->is_upgrading)
        return a->known == b->known && a->is_upgrading == b->is_upgrading;
    return a->known == b->known && a->reachable == b->reachable &&
           a->catching_up == b->catching_up && a->key_matches == b->key_matches &&
           (a->lag <= 2) == (b->lag <= 2) && (a->new_blocks > 0) == (b->new_blocks > 0) &&
           a->stalled == b->stalled && a->halted == b->halted && a->young == b->young &&
           a->overdue == b->overdue && a->unproven == b->unproven && a->final == b->final &&
           a->might_be_repaired == b->might_be_repaired && a->is_need_unknown == b->is_need_unknown;
}

/* Reports the exit of a version on trial to a driver that does not see it. A step or anyone who
 * works on the node by hand can stop it too, so only a node that has answered since its latest
 * start counts. */
static void report_inferred_exit(struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    const struct coord_memory *memory = &agent->core.memory;
    bool is_unreported =
        run->stage == VITALS_EXITED && !run->is_exit_counted && run->answered_ms != 0;
    bool is_on_trial = memory->trial && !coord_in_maintenance(memory);
    if (is_unreported && is_on_trial && agent->node.step == STEP_NONE &&
        !agent->vitals.process.sees_runs)
        runtime_closed(agent->runtime, run->why_silent);
}

/* Returns whether the core has to hear again that the node is down. After a maintenance in which the validator has stayed in the set,
 * it starts the node only at its next event, and no block comes without that node. */
static bool has_core_missed_down_node(const struct coord *core)
{
    return core->memory.state == COORD_SETTLING && core->memory.step == STEP_NONE &&
           core->again.ms == INSTANT_NEVER.ms && !core->node.reachable && !core->node.is_upgrading;
}

void agent_tell_node(struct agent *agent)
{
    if (!agent->turn.started || agent->follow.blind || look_is_pending(&agent->look))
        return;
    report_inferred_exit(agent); /* first, as the core might start the node, which would hide its exit */
    struct coord_event event = {.kind = EVENT_NODE, .node = agent_derive_node_state(agent)};
    if (same_node(&agent->core.node, &event.node) && !has_core_missed_down_node(&agent->core))
        return;
    agent->queries.node_asked_ms = 0;
    if (event.node.reachable && (!agent->core.node.reachable ||
                                 agent->core.node.is_upgrading)) /* the comparison is outdated */
        chain_compare(agent->chain, NULL, NULL);
    agent_event(agent, &event);
}

/* The answer must be younger than the question: the feed tells of what changes, the beat of what has not. */
void agent_ask_node(struct agent *agent)
{
    if (agent->follow.blind) {
        agent->follow.blind_asked_ms = 0;
        return;
    }
    agent->queries.node_asked_ms = zclock_mono();
    feed_look(agent->feed);
}

void agent_node_restarted(struct agent *agent)
{
    *agent->node.trouble = '\0'; /* not every driver tells that it is up */
    agent_ask_node(agent);
}

/* --- the plan; properties come with it, for the charter --- */

/* Returns whether the turn is one that no count holds back: it undoes a version that has failed, or
 * lets the node load its signing state or an announced height. */
static bool is_turn_indispensable(const struct agent *agent)
{
    const struct requests *requests = &agent->owner.requests;
    if (agent->core.memory.errand != ERRAND_REBOOT)
        return false;
    for (const struct request *one = requests->list; one < requests->list + requests->count; one++)
        if (one->stage == REQUEST_WAITING &&
            (one->owner == REQUEST_OF_AGREED_HEIGHT || one->owner == REQUEST_OF_SIGNING_STATE))
            return true;
    return agent->owner.life.wants_return && guard_is_on_trial(agent);
}

/* A chain that has rested for a while shows no blocks at the pace that transactions cause. */
static int64_t estimate_busy_block_ms(const struct agent *agent)
{
    int64_t measured_ms = pace_measure(agent).busy_ms;
    int64_t usual_ms = settings_ms(agent->settings, SETTING_CHARTER_BLOCK_TIME);
    return measured_ms > 0 && measured_ms < usual_ms ? measured_ms : usual_ms;
}

/* A turn that skips the draw still gets the height, by which the core ends its wait for an
 * upgrade. */
struct coord_plan agent_derive_plan(const struct agent *agent, struct stop_wish wish)
{
    wish.cause = STOP_FOR_TURN;
    const bool ignores_height = !stop_heeds(wish, STOP_HEIGHT_NEAR);
    struct coord_plan plan = chain_plan(agent->chain, agent->self.account);
    plan.voted_yes |= agent_is_follower(agent); /* no vote is expected of it */
    const struct height needed_at =
        ignores_height || is_turn_indispensable(agent) ? HEIGHT_NONE : prospect_find_need(agent);
    if (ignores_height)
        plan.height = HEIGHT_NONE;
    if (needed_at.n > 0) {
        plan.height = needed_at;
        plan.busy_ms = estimate_busy_block_ms(agent);
    }
    if (plan.height.n > 0)
        plan.idle_ms = pace_measure(agent).idle_ms;
    return plan;
}

void agent_tell_plan_for_request(struct agent *agent, struct stop_wish wish)
{
    struct coord_event event = {.kind = EVENT_PLAN, .plan = agent_derive_plan(agent, wish)};
    const struct coord_plan *known = &agent->core.plan;
    bool has_pace_changed = imaxabs(known->idle_ms - event.plan.idle_ms) > known->idle_ms / 4 ||
                            imaxabs(known->busy_ms - event.plan.busy_ms) > known->busy_ms / 4;
    if (known->pending != event.plan.pending || known->voted_yes != event.plan.voted_yes ||
        known->upgrade_time.ms != event.plan.upgrade_time.ms ||
        known->height.n != event.plan.height.n || has_pace_changed)
        agent_event(agent, &event);
}

void agent_tell_plan(struct agent *agent)
{
    agent_tell_plan_for_request(agent, stop_gate_classify_turn(agent));
}

static void note_plan_change(struct agent *agent)
{
    const struct query_plan *next = &agent_facts(agent)->next;
    const char *name = next->present ? next->name : "";
    struct agent_queries *queries = &agent->queries;
    if (queries->has_read_plan && strcmp(name, queries->plan_name) != 0)
        queries->plan_changed_ms = zclock_mono();
    text_fit(queries->plan_name, sizeof queries->plan_name, "%s", name);
    queries->has_read_plan = true;
}

bool agent_is_plan_new(const struct agent *agent)
{
    return is_recent(agent->queries.plan_changed_ms, PLAN_NEW_MS);
}

static void on_plan(void *owner, const struct fault *trouble)
{
    struct agent *agent = owner;
    agent->queries.plan_ticket = 0;
    if (trouble) {
        agent_say(agent, LEVEL_DEBUG, "the plan: %s", trouble->text);
        return;
    }
    note_plan_change(agent);
    agent_tell_plan(agent);
    upgrade_poll(agent);
    if (agent->core.own.status == COORD_IS_PAUSED) /* the plan may tell why */
        look_at_self(agent);
}

void agent_ask_plan(struct agent *agent)
{
    if (agent->queries.plan_ticket != 0)
        return;
    agent->queries.plan_asked_ms = zclock_mono();
    agent->queries.plan_ticket =
        chain_ask(agent->chain, CHAIN_PLAN | CHAIN_VOTES | CHAIN_PROPERTIES, agent->self.account,
                  on_plan, agent);
}

/* From here, and not from within the driver that has told it: what the core decides on may be the driver's next step. */
static void tell_exits(struct agent *agent)
{
    if (agent->node.untold_exits == 0 || (!guard_is_at_upgrade(agent) && !guard_explain_exit(agent)))
        return;
    bool is_excused = agent->guard.cause.signer.has_caused_exit;
    uint32_t exits = agent->node.untold_exits;
    agent->node.untold_exits = 0;
    guard_note_exit(agent);
    for (; exits > 0; exits--)
        if (!guard_is_at_upgrade(agent) && !(is_excused && agent->node.step != STEP_NONE))
            agent_event(agent, &(struct coord_event){.kind = EVENT_RUNTIME,
                                                     .runtime = {STEP_NONE, is_excused}});
}

/* Returns whether a plan's time comes or has come, or the chain has passed its height. What becomes
 * of the plan is then known soon. */
static bool is_due(const struct agent *agent)
{
    const struct coord_plan *plan = &agent->core.plan;
    const struct query_plan *next = &agent_facts(agent)->next;
    if (next->present && next->height > 0 && agent->core.head.n > (uint64_t)next->height)
        return true;
    return plan->pending && instant_since(plan->upgrade_time, agent_now()) < PLAN_MS;
}

/* Returns whether the vote on an upgrade has just ended, or is about to. */
static bool is_vote_ending(const struct agent *agent)
{
    const struct chain_proposals *proposals = agent_facts(agent)->proposals;
    for (uint32_t i = 0; proposals && i < proposals->count; i++)
        if (imaxabs(proposals->list[i].voting_end_s * 1000 - agent_now().ms) < PLAN_MS)
            return true;
    return false;
}

static bool is_own_vote_awaited(const struct agent *agent)
{
    const struct chain_ballot *ballot = chain_unvoted(agent->chain, agent->self.account);
    return ballot && !ballot->scheduled && !ballot->plan.vote_over &&
           settings_chain(agent->settings)->plans_have_time && !agent_is_follower(agent);
}

/* Returns whether a restart waits for a node whose start has failed. The core forgets the node's state with each try, and asks again
 * only after one that succeeds, so it would never hear that the restart needs no turn. */
static bool is_restart_waiting_for_start(const struct agent *agent)
{
    return agent->core.memory.errand == ERRAND_REBOOT &&
           agent->core.memory.state == COORD_SYNCING && agent_turn_cannot_start(agent) &&
           !agent->vitals.run.answers;
}

void agent_chain_beat(struct agent *agent)
{
    int64_t now_ms = zclock_mono();
    /* Without its node a Cosmos SDK validator decides nothing, and a provider would be asked. */
    bool can_act = !settings_watches_only(agent->settings) || agent->core.node.reachable;
    /* who is told to vote is heard soon after the vote */
    bool hurries = (agent->turn.hasty && can_act) || agent->core.told == REASON_NO_YES_VOTE ||
                   is_own_vote_awaited(agent) || agent->core.told == REASON_BY_UPGRADE ||
                   is_due(agent) || is_vote_ending(agent) ||
                   is_outdated_by_block(agent, agent->queries.plan_asked_ms);
    if (!agent->turn.started)
        return;
    report_inferred_exit(agent);
    tell_exits(agent);
    if (!agent_is_follower(agent))
        self_beat(agent, now_ms);
    /* A node that stands shows nothing new while the others go on. On a full disk the core's step
     * does not end and its questions are not asked, and it still has to hear of a failed patch. */
    if (agent->queries.node_asked_ms > 0 ? now_ms - agent->queries.node_asked_ms >= NODE_ANSWER_MS
                                         : agent->core.node.known || agent->core.store_broken ||
                                               is_restart_waiting_for_start(agent))
        agent_tell_node(agent);
    if (agent->core.plan.height.n > 0 || agent->node.agreed.height > 0)
        agent_tell_plan(agent); /* who is ready changes without a block */
    const bool might_have_voted =
        is_own_vote_awaited(agent) && agent->follow.block_seen_ms > agent->queries.plan_asked_ms;
    if (might_have_voted ||
        now_ms - agent->queries.plan_asked_ms >= (hurries ? PLAN_HASTE_MS : PLAN_MS))
        agent_ask_plan(agent);
    if (!agent->follow.halted) /* no vote goes on, and the upgrade needs the node */
        proposals_refresh(agent->chain, !can_act);
}
