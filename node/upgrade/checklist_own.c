/* Collects the checklist's facts that only the agent knows (checklist.h). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/prepared_image.h"
#include "node/upgrade/releases.h"
#include "node/upgrade/rolling_hold.h"

#define TEXT_SET(to, ...) text_fit(to, sizeof(to), __VA_ARGS__)

/* --- the binary, and the host --- */

static void describe_tracked_binary(const struct agent *agent, struct checklist_facts *facts)
{
    const struct next_binary *program = &agent->upgrade->program;
    const char *version = ready_get_version(program->ready);
    facts->binary_state = ready_get_state(program->ready);
    if (ready_get_change(program->ready) == FETCH_REPLACED_DESPITE_CHECKSUM) {
        facts->binary_state = READY_UNFIT;
        TEXT_SET(facts->binary.reason, "the binary was replaced after it had been prepared");
    } else if (facts->binary_state == READY_ABSENT && *program->trouble) {
        TEXT_SET(facts->binary.reason, "%s%s",
                 resource_explain_lack(&program->source, agent->settings),
                 program->undecided ? "; if one of its resources is the node's, set "
                                      "upgrade.resources"
                                    : "");
    } else if (facts->binary_state == READY_OK && !ready_has_caveat(program->ready)) {
        TEXT_SET(facts->binary.reason, "it is in place, and runs here%s%s", *version ? ": " : "",
                 version);
    } else {
        TEXT_SET(facts->binary.reason, "%s", ready_get_reason(program->ready));
    }
}

static void describe_proposed_binary(const struct agent *agent, const struct query_plan *plan,
                                     struct checklist_facts *facts)
{
    struct resource source;
    struct fault ignored;
    facts->needs_no_binary = plan_leaves_node_unchanged(agent, plan);
    facts->binary_state = READY_NOTHING;
    if (next_binary_is_in_place(agent, plan->name)) {
        facts->binary_state = READY_UNTRIED;
        TEXT_SET(facts->binary.reason, "it is in place, and is tried once the plan is scheduled");
    } else if (resource_find_binary(plan, agent->settings, &source, &ignored)) {
        TEXT_SET(facts->binary.reason, "the agent looks for it once the plan is scheduled");
    } else {
        facts->binary_state = READY_ABSENT;
        TEXT_SET(facts->binary.reason, "%s", resource_explain_lack(&source, agent->settings));
    }
}

static void describe_proposal(const struct agent *agent, const struct query_plan *plan,
                              struct checklist_facts *facts)
{
    describe_proposed_binary(agent, plan, facts);
    facts->needs_confirmation = upgrade_mode(agent) == UPGRADE_ASK && !facts->needs_no_binary;
    facts->can_confirm_early =
        facts->needs_confirmation && !confirmed_has_proposal(&agent->upgrade->notes, plan);
}

/* Describes the image that a rolling upgrade's turn installs. */
static void describe_turn_image(const struct agent *agent, struct checklist_facts *facts)
{
    const struct next_binary *program = &agent->upgrade->program;
    const char *text;
    facts->binary_state = prepared_image_get_state(agent, &text);
    bool has_no_source = facts->binary_state == READY_ABSENT && *program->trouble;
    TEXT_SET(facts->binary.reason, "%s",
             has_no_source ? resource_explain_lack(&program->source, agent->settings) : text);
}

static void describe_rolling(const struct agent *agent, struct checklist_facts *facts)
{
    const char *needs = "", *binary;
    bool is_pending = rolling_is_pending(agent) && agent->runtime;
    bool has_image = rolling_needs_image(agent);
    if (is_pending && rolling_is_ready(agent, &needs) && rolling_is_allowed(agent))
        needs = rolling_get_lasting_refusal(agent);
    facts->needs_no_binary = (!has_image && !rolling_needs_binary(agent)) ||
                             (rolling_hold_is_on(agent) && facts->upgrade->binary != READY_OK);
    facts->needs_confirmation = is_pending && upgrade_mode(agent) == UPGRADE_ASK;
    if (has_image)
        describe_turn_image(agent, facts);
    else
        describe_tracked_binary(agent, facts);
    if (rolling_get_binary_state(agent, &binary) == READY_NOTHING || needs != binary)
        TEXT_SET(facts->obstacle, "%s", needs);
    if (*agent->node.missed)
        facts->kind = NULL; /* it is installed in a turn, but it was a halt */
}

/* Adds what the node and its peers mean for a halt that is ahead. A lack of peers is among the
 * report's hindrances already. */
static void describe_node(const struct agent *agent, struct checklist_facts *facts)
{
    const struct node_health health = guard_judge_health(agent);
    if (facts->is_follower || !agent_is_ready(agent) || facts->upgrade->has_halted ||
        agent_node_or_chain_is_upgrading(agent))
        return;
    facts->sentries = agent->upgrade->readiness.sentries.count;
    if (!*facts->obstacle && !health_is_ready(health) && !health.is_alone) {
        TEXT_SET(facts->obstacle, "its node does not work, so its vote would be missing");
        facts->is_ready = false;
    }
}

static void describe_halt(const struct agent *agent, struct checklist_facts *facts)
{
    const struct halt *halt = &agent->upgrade->halt;
    facts->kind = halt->core.memory.plan.kind >= LADDER_FORK ? "fork" : "switch";
    facts->needs_confirmation = upgrade_mode(agent) == UPGRADE_ASK;
    facts->is_left_behind = halt_has_network_left(agent);
    facts->is_return = halt->core.memory.attempt > 0 && !halt_get_attempt(halt).new_program;
    facts->takes_transfers = agent->send.opens.n == 0;
    facts->node_answers = agent->vitals.run.answers;
    if (agent->gossip) {
        const struct gossip_stats gossip = gossip_stats(agent->gossip);
        facts->is_hidden = gossip.is_hidden;
        facts->seeds = gossip.seeds_bound;
    }
    if (agent->follow.halted && facts->phase == CHECKLIST_AHEAD)
        facts->phase = CHECKLIST_RUNNING;
    describe_tracked_binary(agent, facts);
    if (releases_explain_own(agent, facts->binary.reason))
        facts->binary_state = READY_UNFIT;
    TEXT_SET(facts->obstacle, "%s", halt_describe_hindrance(halt));
    describe_node(agent, facts);
}

static void describe_at_height(const struct agent *agent, struct checklist_facts *facts)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct next_binary *program = &agent->upgrade->program;
    const char *text;
    struct fault why = {""};
    enum ready_state state = versions_get_readiness(agent, &text);
    if (!facts->kind)
        facts->kind = "height";
    if (life_awaits_upgrade(&agent->owner.life) &&
        life_is_about(&agent->owner.life, &at_height->plan))
        facts->phase = CHECKLIST_RUNNING;
    if (text == ready_get_text(program->ready)) {
        describe_tracked_binary(agent, facts);
    } else {
        const struct upgrade_image *image =
            program->images ? image_watch_get(program->images) : NULL;
        facts->binary_state = state;
        TEXT_SET(facts->binary.reason, "%s", image && text == image->text ? image->reason : text);
    }
    facts->waits_for_binary = at_height->manages && !at_height->early &&
                              !at_height_has_failed(at_height) &&
                              !life_awaits_upgrade(&agent->owner.life);
    TEXT_SET(facts->obstacle, "%s", at_height->hindrance.text);
    describe_node(agent, facts);
    if (!at_height->manages && !versions_are_switched(agent->settings, &why))
        TEXT_SET(facts->by_hand,
                 "this agent does not install it (%.150s): do it by hand, or let cosmovisor do it",
                 why.text);
    if (at_height->facts.by_hand)
        TEXT_SET(facts->unvoted, "HOME/data/upgrade-info.json asks for it, and no plan of the "
                                 "chain; remove that file to keep the present version");
}

/* --- votes, and the network --- */

static void describe_vote(const struct agent *agent, const struct query_plan *plan,
                          struct checklist_facts *facts)
{
    const struct chain_ballot *ballot = plan_find_ballot(agent_facts(agent), plan);
    /* That function takes a proposal without any vote for one whose votes are not known. */
    const struct chain_ballot *unvoted =
        plan ? chain_unvoted(agent->chain, agent->self.account) : NULL;
    if (!ballot && unvoted && &unvoted->plan == plan)
        ballot = unvoted;
    if (!ballot || facts->is_follower || facts->phase > CHECKLIST_AHEAD ||
        !chain_may_vote(ballot, agent->self.account))
        return;
    if (!chain_vote_missing(ballot, agent->self.account))
        facts->vote = CHECKLIST_VOTED_YES;
    else if (ballot->scheduled || ballot->plan.vote_over)
        facts->vote = CHECKLIST_VOTE_MISSED;
    else
        facts->vote = CHECKLIST_VOTE_OPEN;
    facts->proposal = &ballot->plan;
}

static void describe_network(const struct agent *agent, struct checklist_facts *facts)
{
    struct prospect prospect = prospect_collect(agent, facts->upgrade);
    if (prospect.name) {
        prospect_explain_answer(&prospect, facts->network.reason);
        facts->has_outlook = true;
        facts->outlook = prospect_get_answer(&prospect);
        if (facts->outlook == OUTLOOK_WILL_NOT || prospect.is_needed_back)
            facts->network.command = prospect_advise_on_plan(&prospect);
        facts->is_below_minimum =
            prospect.outlook.is_below_minimum && !prospect.timing.is_vote_open;
        facts->awaits_tries = prospect_awaits_tries(&prospect);
        facts->causes = prospect_list_causes(&prospect);
    }
    prospect_free(&prospect);
}

/* Returns KIRA's scheduled or proposed plan that the report is about, or NULL. */
static const struct query_plan *find_named_plan(const struct agent *agent,
                                                const struct upgrade_report *upgrade)
{
    const char *name = upgrade->name;
    const struct chain_facts *facts = agent_facts(agent);
    if (!agent->upgrade->timed)
        return NULL;
    if (facts->next.present && !upgrade->is_proposed && strcmp(facts->next.name, name) == 0)
        return &facts->next;
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        if (strcmp(facts->ballots[i].plan.name, name) == 0 &&
            !(upgrade->is_proposed && facts->ballots[i].scheduled))
            return &facts->ballots[i].plan;
    return NULL;
}

void checklist_add_host_facts(const struct agent *agent, struct checklist_facts *facts)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    const char *name = upgrade->name;
    const struct query_plan *plan = find_named_plan(agent, upgrade);
    *facts->obstacle = '\0';
    if (plan && facts->phase == CHECKLIST_PROPOSED)
        facts->kind = chain_upgrade_kind(plan);
    if (report_is_at_height(upgrade))
        describe_at_height(agent, facts);
    else if (report_explain_unmanaged(agent))
        TEXT_SET(facts->by_hand, "this agent does not install it, since %s",
                 report_explain_unmanaged(agent));
    else if (upgrade->subject == REPORT_LADDER)
        describe_halt(agent, facts);
    else if (upgrade->turn != REPORT_TURN_ABSENT)
        describe_rolling(agent, facts);
    else if (plan && facts->phase == CHECKLIST_PROPOSED)
        describe_proposal(agent, plan, facts);

    /* A binary that is untried for lack of a confirmation, or of a plan, needs nothing else. */
    bool is_unaccepted = facts->binary_state == READY_UNTRIED && !agent->upgrade->timed;
    bool is_lacking =
        (facts->binary_state == READY_ABSENT || facts->binary_state == READY_UNFIT) &&
        (agent->upgrade->timed || upgrade->lacks_binary || at_height_lacks_version(agent));
    if (runtime_driver(agent->settings)->starts)
        facts->replacement = versions_advise(agent, name);
    if (upgrade->turn == REPORT_TURN_FAILED && agent->runtime)
        facts->remedy = SHELL_LINE(
            "stagger", "reboot", "--to",
            runtime_traits(agent->runtime)->takes_image ? agent->upgrade->program.image : name);
    if (upgrade->turn == REPORT_TURN_HELD)
        facts->remedy = rolling_hold_build_override(agent);
    if (is_lacking || is_unaccepted)
        facts->binary.command = facts->replacement;
    if (upgrade->announced.is_shown)
        agreed_report_explain_arming(agent, facts->arming.reason, sizeof facts->arming.reason);
}

void checklist_add_own_facts(const struct agent *agent, struct checklist_facts *facts)
{
    json_t *loss = loss_describe_stake(agent);
    TEXT_SET(facts->loss, "%s", in_text(loss, "text"));
    facts->is_loss_known = in_bool(loss, "known");
    facts->loss_step = loss_advise(agent);
    json_decref(loss);
    checklist_add_host_facts(agent, facts);
    describe_vote(agent, find_named_plan(agent, facts->upgrade), facts);
    describe_network(agent, facts);
}
