/* Switches the node to the next binary at an upgrade's height, where the old one cannot continue
 * (height.h decides when). The driver `process` works like cosmovisor and in cosmovisor's tree, so
 * either can continue where the other has stopped. The other drivers switch only with
 * upgrade.at_height; otherwise operators are told to change the binary themselves. */
#include <inttypes.h>
#include <string.h>

#include "node/base/durable.h"
#include "node/base/name_text.h"
#include "node/base/node_options.h"
#include "node/base/phrase.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "node/guard/last_words.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/vitals/writer.h"
#include "proto/base/input.h"
#include "proto/base/stranger.h"

#define NEAR_BLOCKS 10
#define TX_NOTICED_MS 900000 /* by then, a plan or a proposal has been read */
#define WRITTEN_MS 1500      /* a file unchanged for this long counts as complete */
#define RESTS_MS 5000        /* without a new block: its own settings may have stopped it */

/* --- the node --- */

/* Discards the node's last reported heights and runs at_height_poll() when upgrade-info.json
 * changes. It does not wait for the timer, because the whole chain has halted and waits. */
static void on_upgrade_info_changed(void *owner)
{
    writer_outdate_heights(owner);
    at_height_poll(owner);
}

/* --- the life of the version --- */

static struct life_upgrade describe_upgrade(const struct agent *agent,
                                            const struct height_plan *plan)
{
    return (struct life_upgrade){*plan, versions_fingerprint(agent, plan->name),
                                 versions_read_asked_ns(agent), NULL};
}

void at_height_note(struct agent *agent, enum life_event event, const struct height_plan *plan)
{
    const struct life_upgrade upgrade = describe_upgrade(agent, plan);
    (void)guard_note_upgrade(agent, event, &upgrade, NULL);
}

bool at_height_name_version(struct agent *agent, const char *target, struct fault *fault)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct life_upgrade upgrade = describe_upgrade(agent, &at_height->plan);
    upgrade.named = target;
    if (!guard_note_upgrade(agent, LIFE_VERSION_IS_BROUGHT, &upgrade, fault))
        return false;
    at_height->machine.again.ms = at_height->machine.pause_ms = 0;
    if (at_height_is_switching(agent))
        agent->callbacks.ask(agent, CAUSE_HEIGHT, WANT_SWITCH);
    wake_set(at_height->soon, 0);
    return true;
}

/* Returns whether the node's data still ask for the switch that has begun. upgrade-info.json is
 * whole before the node is stopped (H3), so data without it have been put there since. */
static bool do_data_need_switch(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    if (life_is_about(life, &facts->asked))
        return !facts->skipped;
    /* On a supervised node, a switch stays once it might be half installed, and so does one for
     * which the operator has named the version or the height. */
    bool is_committed = life->owed == STEP_REINIT || *life->version ||
                        agreed_is_plan(agreed_summarize(agent).record, &life->upgrade);
    return life_is_about(life, &facts->agreed) ||
           (agent->upgrade->at_height.is_supervised && is_committed);
}

/* Returns what has become of a switch that is unfinished. With the driver `process`, the link
 * `current` and the node's data tell. Otherwise the node is past it if someone else has upgraded
 * it; one that halt-height stops can execute that block with the old version. */
static enum life_event judge_unfinished_switch(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    bool is_supervised = agent->upgrade->at_height.is_supervised,
         is_asked = life_is_about(life, &facts->asked);
    if (!is_supervised && versions_is_current(agent, &life->upgrade))
        return LIFE_UPGRADE_IS_FOUND;
    bool is_past = is_supervised && facts->node == HEIGHT_NODE_ANSWERS &&
                   facts->applied >= life->upgrade.height + (!is_asked || facts->halted);
    if (!do_data_need_switch(agent) && (is_asked || !is_past))
        return LIFE_SWITCH_IS_DROPPED;
    if (!is_past)
        return LIFE_NO_EVENT;
    return life->owed == STEP_REINIT ? LIFE_UPGRADE_IS_FOUND : LIFE_UPGRADE_IS_OVER;
}

/* Returns whether an earlier version that the operator has forced has halted for the upgrade again.
 * Only a version that lacks the upgrade writes upgrade-info.json. */
static bool has_halted_again(const struct agent *agent)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    uint64_t height = agent->owner.life.upgrade.height;
    bool stands =
        facts->node == HEIGHT_NODE_ANSWERS && facts->stored >= height && facts->applied < height;
    return at_height_is_overruled(agent) &&
           (stands || facts->says_so || facts->node == HEIGHT_NODE_ENDS) &&
           versions_read_asked_ns(agent) > agent->owner.life.past_ns;
}

/* Has the upgrade's own version installed again, if it was replaced by a whole one, or an earlier
 * one has halted for it. An earlier one that works is left alone until then. So is a migration,
 * since a stop can ruin the data, unless the operator has restarted the node for the hotfix. */
static void renew_version(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct life *life = &agent->owner.life;
    struct life_upgrade upgrade = describe_upgrade(agent, &life->upgrade);
    if (upgrade.fingerprint != at_height->seen_file)
        at_height->seen_ms = zclock_mono();
    at_height->seen_file = upgrade.fingerprint;
    bool is_replaced = upgrade.fingerprint > 0 && upgrade.fingerprint != life->fingerprint &&
                       zclock_mono() - at_height->seen_ms >= WRITTEN_MS;
    bool is_wanted = at_height_is_overruled(agent) ? at_height_has_failed(at_height)
                                                   : versions_is_current(agent, &life->upgrade);
    bool must_wait =
        guard_is_node_migrating(agent) && agent->vitals.run.began_ms <= at_height->seen_ms;
    upgrade.named = "";
    if ((is_replaced && is_wanted && !must_wait) || has_halted_again(agent))
        (void)guard_note_upgrade(agent, LIFE_VERSION_IS_BROUGHT, &upgrade, NULL);
}

bool at_height_has_hotfix(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    uint64_t file = agent->upgrade->at_height.seen_file;
    return life_awaits_upgrade(life) && file > 0 && file != life->fingerprint &&
           !at_height_is_overruled(agent) && versions_is_current(agent, &life->upgrade);
}

void at_height_install_hotfix(struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    if (!at_height_is_on_trial(agent) || !at_height_has_hotfix(agent) || !at_height->facts.there ||
        zclock_mono() - at_height->seen_ms < WRITTEN_MS || guard_signs_elsewhere(agent))
        return;
    struct life_upgrade upgrade = describe_upgrade(agent, &agent->owner.life.upgrade);
    upgrade.named = "";
    if (upgrade.fingerprint == at_height->seen_file &&
        guard_note_upgrade(agent, LIFE_VERSION_IS_BROUGHT, &upgrade, NULL))
        owner_ask(&agent->owner, CAUSE_HEIGHT, WANT_SWITCH);
}

static void log_end_of_upgrade(struct agent *agent, bool is_skipped)
{
    const char *name = agent->owner.life.upgrade.name,
               *proof = "this validator signs with the new version";
    if (agent_is_follower(agent))
        proof = "the node is in sync with the new version";
    else if (agent_is_ready(agent) && !agent_in_set(agent))
        proof = "this validator is out of the set, and its node is in sync with the new version";
    else if (place_signed_height(place_home(agent->settings)) < agent->guard.trial.proof_height &&
             vitals_judge_chain(&agent->vitals) == VERDICT_CHAIN_IDLES)
        proof = "the new version has executed the chain's latest block";
    if (is_skipped)
        agent_say(agent, LEVEL_UNUSUAL,
                  "upgrade %s is installed, and the node is set to skip it: `stagger reboot --to` "
                  "can install the previous version",
                  name_shorten(name).text);
    else
        agent_say_of_upgrade(agent, LEVEL_INFO, NULL, "upgrade %s has succeeded: %s",
                             name_shorten(name).text, proof);
}

/* Ends the stage LIFE_FINAL once its version works. Until then it keeps at_height->failure current,
 * and watches the version's file. The previous binary can run past an agreed height, but not past a
 * voted one. */
static void follow_new_version(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct life *life = &agent->owner.life;
    const char *name = life->upgrade.name, *failure = NULL;
    enum vitals_process_state process = agent->vitals.process.state;
    bool runs =
        process == VITALS_PROCESS_UP || (process == VITALS_PROCESS_UNKNOWN && agent->runtime &&
                                         runtime_traits(agent->runtime)->runs_commands);
    enum verdict verdict = guard_judge_upgrade(
        agent, runs && at_height->facts.node != HEIGHT_NODE_ENDS && !agent->node.halted &&
                   !vitals_is_signer_away(&agent->vitals));
    if (verdict == VERDICT_PASSED)
        node_options_forget(); /* the flags of this very process count */
    if (agent->runtime && agreed_is_plan(agreed_summarize(agent).record, &life->upgrade))
        failure = guard_find_ignored_install(agent, *life->version ? life->version : name);
    bool is_skipped = halt_settings_skip_height(agent->settings, life->upgrade.height);
    if (is_skipped || (verdict == VERDICT_PASSED && !failure && !at_height_has_hotfix(agent))) {
        log_end_of_upgrade(agent, is_skipped);
        at_height->failure.text[0] = '\0';
        at_height_note(agent, LIFE_UPGRADE_IS_OVER, &life->upgrade);
        return;
    }
    renew_version(agent);
    if (!agent->vitals.run.answers)
        at_height->answers_ms = zclock_mono();
    failure = failure ? failure : at_height_explain_verdict(agent, verdict);
    if (failure && !*failure)
        return;
    (void)fault_set(&at_height->failure, "%.300s", failure ? failure : "");
    at_height->is_failure_exit = at_height->facts.node == HEIGHT_NODE_ENDS;
}

/* Brings the record up to date with the node. One that was stopped for a switch that is dropped is
 * started as it is. */
static void follow_life(struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    if (life->stage == LIFE_FINAL && !life->is_upgraded) {
        enum life_event event = judge_unfinished_switch(agent);
        agent->owner.owes_start |=
            event == LIFE_SWITCH_IS_DROPPED && agent->upgrade->at_height.is_supervised;
        at_height_note(agent, event, &life->upgrade);
    }
    if (life_awaits_upgrade(life))
        follow_new_version(agent);
}

/* --- facts about the plan and the node --- */

/* Returns the plan with a height that the chain has scheduled; its height is 0 if there is none. */
static struct height_plan get_scheduled_plan(const struct agent *agent)
{
    const struct query_plan *next = plan_find_scheduled(agent, METHOD_AT_HEIGHT);
    struct height_plan plan = {.height = 0};
    if (!next || !*next->name)
        return plan;
    snprintf(plan.name, sizeof plan.name, "%s", next->name);
    plan.height = (uint64_t)next->height;
    return plan;
}

/* Returns whether the validator set is known, and has exactly one member. */
static bool is_only_validator(const struct agent *agent)
{
    const struct view *view = agent_view(agent);
    uint32_t members = 0;
    for (uint32_t i = 0; view && members < 2 && i < view_count(view); i++)
        members += view_in_set(view, i, view_head(view));
    return members == 1;
}

/* Returns whether the node answers or keeps exiting. `ours` means that no turn is using the
 * node; otherwise its state is unknown. */
static enum height_node classify_node(struct agent *agent, bool ours)
{
    if (ours && agent->upgrade->at_height.is_supervised)
        return supervised_classify_node(agent);
    bool up = agent->vitals.process.state == VITALS_PROCESS_UP &&
              vitals_has_fresh_heights(&agent->vitals);
    if (ours && agent_node_is_between_starts(agent))
        return HEIGHT_NODE_ENDS;
    return ours && up ? HEIGHT_NODE_ANSWERS : HEIGHT_NODE_UNKNOWN;
}

/* Remembers the scheduled plan `next` in at_height->named. If the chain drops that plan before its
 * height, copies it to at_height->gone. The history has it too, once the agent knows its
 * validator. */
static void track_withdrawn_plan(const struct agent *agent, const struct height_plan *next)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct chain_facts *facts = agent_facts(agent);
    const struct height_plan *named = &at_height->named;
    uint64_t told = (uint64_t)facts->plan_at.height, head = node_height_estimate_head(agent);
    if (told == 0) /* not every node says of which height its answer is */
        told = head > 0 ? head : vitals_get_height(&agent->vitals);
    if (next->height > 0)
        at_height->named = *next;
    else if (facts->plan_at.known && told > 0 && told < named->height)
        at_height->gone = *named;
}

/* Returns whether the chain was seen to drop or move that plan, and not to schedule it again. */
static bool was_plan_cancelled(const struct agent *agent, const struct height_plan *plan)
{
    const struct height_plan *gone = &agent->upgrade->at_height.gone,
                             next = get_scheduled_plan(agent);
    if (next.height == plan->height && strcmp(next.name, plan->name) == 0)
        return false;
    return (gone->height == plan->height && strcmp(gone->name, plan->name) == 0) ||
           history_was_cancelled(agent_dir(agent), plan->name, plan->height);
}

/* Returns whether the chain has cancelled or postponed the upgrade in upgrade-info.json. A file
 * that was written before the height outlives its plan. */
static bool is_upgrade_info_withdrawn(const struct agent *agent)
{
    const struct height_plan *asked = &agent->upgrade->at_height.facts.asked;
    const struct height_plan next = get_scheduled_plan(agent);
    track_withdrawn_plan(agent, &next);
    if (asked->height == 0 || strcmp(next.name, asked->name) == 0)
        return next.height != asked->height;
    return was_plan_cancelled(agent, asked);
}

/* Remembers that upgrade-info.json exists before its height, and whether it was written by hand.
 * Such a file was not written by a halted node, so it does not prove that the upgrade is due. */
static void remember_early_upgrade_info(struct upgrade_at_height *at_height)
{
    struct height_facts *facts = &at_height->facts;
    uint64_t asked = facts->off ? 0 : facts->asked.height;
    bool before = asked > 0 && facts->node == HEIGHT_NODE_ANSWERS && facts->stored < asked;
    if (before)
        at_height->noted = asked;
    else if (at_height->noted != asked)
        at_height->noted = 0;
    facts->noted = at_height->noted > 0;
    if (before && height_is_by_hand(facts))
        at_height->by_hand = asked;
    else if (at_height->by_hand != asked)
        at_height->by_hand = 0;
    facts->by_hand = at_height->by_hand > 0;
}

/* Sets facts->halted and node.halted if the operator's halt-height or halt-time has stopped the
 * node. Sets at_height->is_stuck if a new binary hangs, or if those settings or its signing state
 * were reset while it answers: it reads them only at its start, and no turn comes in an upgrade. */
static void check_halt_settings(struct agent *agent, bool ours)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct height_facts *facts = &at_height->facts;
    char text[FAULT_MAX];
    if (vitals_get_height(&agent->vitals) != at_height->shown) {
        at_height->shown = vitals_get_height(&agent->vitals);
        at_height->shown_ms = zclock_mono();
    }
    facts->shown = agent->node.facts.shown = at_height->shown;
    facts->rests_ms = zclock_mono() - at_height->shown_ms;
    bool lives = ours && agent->vitals.run.answers && facts->rests_ms >= RESTS_MS;
    bool ends = facts->node == HEIGHT_NODE_ENDS;
    facts->halted =
        (lives || ends) && !agreed_owns_setting(agent) &&
        halt_settings_have_stopped_node(agent->settings, at_height->shown, text, sizeof text);
    bool is_freed = agent->node.halted && lives && !ends && !facts->halted;
    bool hangs = life_awaits_upgrade(&agent->owner.life) &&
                 agent->guard.trial.verdict == VERDICT_NO_PROGRESS;
    agent->node.halted = facts->halted || is_freed;
    if (at_height->manages && !at_height->is_stuck && is_freed)
        agent_say(
            agent, LEVEL_INFO,
            "the node has stopped, and no halt-height keeps it down any more: starting it again");
    else if (!at_height->is_stuck && hangs)
        agent_say_of_upgrade(agent, LEVEL_INFO, agent->owner.life.upgrade.name,
                             "its binary hangs, and the node is started again");
    bool has_stale_state = agent->guard.signing.needs_restart && agent->node.awaits_upgrade;
    at_height->is_stuck = at_height->manages && (is_freed || hangs || has_stale_state);
}

/* Notes an upgrade as needed if the node's log says that its data are from after it, as
 * with a snapshot or a new binary that was started by hand. The old binary exits on such data
 * and writes nothing. The data might still hold an older request, which is past. */
static void find_upgrade_in_log(struct agent *agent)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    const char *at = phrase_find_end(last_words_quote_driver(agent), PHRASE_BEFORE_MISSING_PLAN);
    const char *end = at ? phrase_find(at, PHRASE_AFTER_MISSING_PLAN) : NULL;
    if (!end || agent->owner.life.subject == LIFE_OF_DATA) /* a stranger's data prove no upgrade */
        return;
    struct height_plan plan = {.height = place_signed_height(tree->home)};
    plan.height = plan.height > 0 ? plan.height : 1;
    if (end - at >= HEIGHT_NAME_MAX || facts->node != HEIGHT_NODE_ENDS ||
        life_owes_install(&agent->owner.life) || facts->asked.height >= plan.height ||
        agent->upgrade->program.kind != VERSIONS_IN_TREE)
        return;
    snprintf(plan.name, sizeof plan.name, "%.*s", (int)(end - at), at);
    stranger_disarm_text(plan.name);
    /* Strangers can write into a node's log, and such a line must not replace `stagger upgrade
     * go`. */
    if (!*plan.name || cosmovisor_is_current(tree, plan.name) ||
        (agent->upgrade->timed && fetch_is_from_plan(tree, plan.name)))
        return;
    at_height_note(agent, LIFE_UPGRADE_IS_NEEDED, &plan);
    agent_say(agent, LEVEL_INFO, "the node's data are of after upgrade %s, and need its program",
              name_shorten(plan.name).text);
}

/* Returns the next upgrade: of the chain, of a file written by hand, or an agreed one. */
static struct height_plan find_next_plan(const struct agent *agent)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    return agreed_choose_next_plan(agent, facts->by_hand ? facts->asked : facts->planned);
}

/* Sets at_height->plan to the upgrade that is due, on trial, has failed or comes next. The chain's
 * plan stays for a node that is stopped before it, since upgraded nodes no longer show it. */
static void choose_plan(struct agent *agent, const struct height_plan *due)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    bool is_of_chain = at_height->plan.height == at_height->named.height;
    if (due->height > 0)
        at_height->plan = *due;
    else if (agent->owner.life.stage == LIFE_FINAL)
        at_height->plan = agent->owner.life.upgrade;
    else if (!is_of_chain || !at_height_is_near_in_maintenance(agent))
        at_height->plan = find_next_plan(agent);
}

/* Returns whether a decision can depend on the node's heights, or on whether it answers. */
static bool needs_node_heights(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_facts *facts = &at_height->facts;
    return facts->asked.height > 0 || agent->owner.life.stage == LIFE_FINAL || agent->node.halted ||
           (facts->planned.height > 0 && facts->head + 1 >= facts->planned.height) ||
           (at_height->is_supervised && !agent->vitals.run.answers);
}

/* Collects the facts for height_decide(), and sets at_height->plan to the upgrade that is due or
 * comes next. On the way it keeps the record up to date, judges a newly installed binary, and asks
 * the node for its heights. `ours` means that no turn is using the node. */
static void gather_facts(struct agent *agent, bool ours)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    struct height_facts *facts = &at_height->facts;
    bool is_in_tree = agent->upgrade->program.kind == VERSIONS_IN_TREE;
    bool says_so = agent->guard.needed.height > 0 ||
                   vitals_get_failure_kind(&agent->vitals) == FAILURE_NEEDS_UPGRADE ||
                   phrase_is_in(last_words_quote_driver(agent), PHRASE_UPGRADE_NEEDED_AT_HEIGHT);
    if (vitals_has_fresh_heights(&agent->vitals) || at_height->heard_ms == 0)
        at_height->heard_ms = zclock_mono();
    if (ours && vitals_has_any_answer(&agent->vitals) && is_in_tree)
        upgrade_info_advance_batch(tree, vitals_get_height(&agent->vitals));
    *facts = (struct height_facts){.now = {zclock_mono()},
                                   .asked = versions_read_pending(agent, says_so),
                                   .says_so = says_so,
                                   .planned = get_scheduled_plan(agent),
                                   .agreed = agreed_get_due_plan(agent),
                                   .elsewhere =
                                       !at_height->is_supervised && upgrade_info_is_elsewhere(tree),
                                   .node = classify_node(agent, ours),
                                   .head = node_height_estimate_head(agent),
                                   .alone = is_only_validator(agent),
                                   .silent_ms = stall_measure_awake_ms(at_height->heard_ms),
                                   .was_polled = agent->vitals.run.is_application_silent ||
                                                 vitals_has_fresh_heights(&agent->vitals),
                                   .stored = vitals_get_application(&agent->vitals)->stored,
                                   .applied = vitals_get_application(&agent->vitals)->applied};
    if (guard_is_behind_replaced_data(agent, facts->asked.height))
        facts->asked.height = 0;
    if (guard_is_behind_replaced_data(agent, facts->planned.height))
        facts->planned.height = 0;
    bool current = facts->planned.height > 0 && versions_is_current(agent, &facts->planned);
    at_height->early =
        is_in_tree && current && facts->head > 0 && facts->head + 1 < facts->planned.height;
    if (current && !at_height->early)
        facts->planned.height = 0;
    facts->skipped =
        facts->asked.height > 0 && halt_settings_skip_height(agent->settings, facts->asked.height);
    facts->off = is_upgrade_info_withdrawn(agent);
    facts->there = facts->asked.height > 0 && versions_is_present(agent, facts->asked.name);
    remember_early_upgrade_info(at_height);
    check_halt_settings(agent, ours);
    find_upgrade_in_log(agent);
    if (facts->node == HEIGHT_NODE_ENDS && facts->asked.height > 0)
        facts->signed_to = place_signed_height(tree->home);
    if (!at_height_is_switching(agent))
        follow_life(agent);
    if (life_owes_install(&agent->owner.life))
        facts->unfinished = agent->owner.life.upgrade;
    if (at_height->is_supervised)
        supervised_add_facts(agent);
    struct height_plan due = height_find_due_plan(facts);
    if (agent->owner.life.stage != LIFE_FINAL && due.height == 0)
        at_height->failure.text[0] = '\0';
    if (!at_height_is_switching(agent))
        choose_plan(agent, &due);
    facts->there = at_height->plan.height > 0 && versions_can_install(agent, at_height->plan.name);
    if (needs_node_heights(agent))
        writer_ask_heights(agent);
}

/* Advances the download and test of the binary, and checks the host and the space for the
 * backup. An obstacle in the last two goes to at_height->hindrance, and is logged once. */
static void check_upgrade_readiness(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_plan *plan = &at_height->plan;
    struct fault now = {""};
    next_binary_prepare(agent, plan->height > 0 ? plan->name : "",
                        plan_read_info(agent, plan->name));
    if (plan->height > 0)
        space_check_poll(&agent->upgrade->room, agent->loop, agent->settings);
    if (plan->height > 0 && versions_check_host(agent, &now) &&
        versions_check_image_matters(agent, &now))
        (void)fault_set(&now, "%s", agent->upgrade->room.text);
    if (*now.text && strcmp(now.text, at_height->hindrance.text) != 0)
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %s at height %" PRIu64 ": %.280s",
                  name_shorten(plan->name).text, plan->height, now.text);
    at_height->hindrance = now;
}

/* --- actions --- */

/* Notes that the node needs the scheduled plan, where it has written no upgrade-info.json. */
static void note_needed_upgrade(struct agent *agent)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    if (life_is_about(&agent->owner.life, &facts->planned) ||
        (facts->elsewhere && agent->owner.life.stage == LIFE_FINAL))
        return;
    at_height_note(agent, LIFE_UPGRADE_IS_NEEDED, &facts->planned);
    if (facts->elsewhere)
        agent_say_of_upgrade(agent, LEVEL_INFO, NULL,
                             "upgrade %s is noted, since the node keeps no data in process.home",
                             name_shorten(facts->planned.name).text);
    else
        agent_say(agent, LEVEL_UNUSUAL,
                  "the node has halted at height %" PRIu64 " and has written no upgrade-info.json: "
                  "the agent goes by the chain's plan %s",
                  facts->planned.height, name_shorten(facts->planned.name).text);
}

/* Makes sure that upgrade-info.json names the plan, and is synced: the new version and cosmovisor
 * read it at each of their starts (H3). An agreed plan has none. */
static bool provide_upgrade_info(const struct agent *agent, const struct height_plan *plan,
                                 struct fault *fault)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/data/" UPGRADE_INFO_FILE, tree->home);
    if (agreed_is_plan(agreed_summarize(agent).record, plan) ||
        upgrade_info_read_plan(tree->home).height >= plan->height)
        return durable_sync_path(path, fault);
    return upgrade_info_write_plan(tree, plan, plan_read_info(agent, plan->name), fault);
}

/* Marks the plan that the node has asked for as handled, because the node has passed its height
 * without that upgrade, or someone else has installed it. */
static void record_passed_upgrade(struct agent *agent)
{
    const struct height_plan *asked = &agent->upgrade->at_height.facts.asked;
    struct fault fault;
    bool is_in_tree = agent->upgrade->program.kind == VERSIONS_IN_TREE;
    if (life_is_about(&agent->owner.life, asked) ||
        (!is_in_tree && agent->owner.life.stage != LIFE_FINAL))
        at_height_note(agent, LIFE_UPGRADE_IS_OVER, asked);
    if (!is_in_tree)
        return;
    if (upgrade_info_mark_handled(&agent->upgrade->program.tree, &fault))
        agent_say(agent, LEVEL_INFO, "the node is beyond height %" PRIu64 " without upgrade %s",
                  asked->height, name_shorten(asked->name).text);
    else
        agent_say(agent, LEVEL_UNUSUAL, "%s", fault.text);
}

static void log_stop_reason(struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const struct height_plan *plan = &agent->upgrade->at_height.plan;
    if (life_owes_install(life) && *life->version)
        agent_say_of_upgrade(agent, LEVEL_INFO, plan->name,
                             "stopping the node, to install %s for it", life->version);
    else if (life_awaits_upgrade(life) && life_is_about(life, plan))
        agent_say_of_upgrade(agent, LEVEL_INFO, plan->name, "%s, and the node is started again",
                             versions_read_asked_ns(agent) > life->past_ns
                                 ? "the node has halted for it again"
                                 : "its binary was replaced");
    else
        agent_say(agent, LEVEL_INFO,
                  "height %" PRIu64 " has come, and upgrade %s with it: stopping the node, "
                  "%s, and continuing with the new version",
                  plan->height, name_shorten(plan->name).text,
                  runtime_makes_backups(agent->runtime) ? "backing up its data" : "with no backup");
}

bool at_height_prepare_step(struct agent *agent, struct node_step *step, struct fault *fault)
{
    const struct life *life = &agent->owner.life;
    const struct height_plan *plan = &agent->upgrade->at_height.plan;
    if (step->kind == STEP_STOP)
        log_stop_reason(agent);
    if (step->kind == STEP_START)
        at_height_note_start(agent);
    snprintf(agent->node.facts.plan, sizeof agent->node.facts.plan, "%s", plan->name);
    snprintf(step->version, sizeof step->version, "%s",
             *life->version ? life->version : versions_get_target(agent, plan->name));
    step->upgrade = describe_upgrade(agent, plan);
    agent->node.facts.plain = ready_lacks_preupgrade(agent->upgrade->program.ready);
    return step->kind == STEP_START || provide_upgrade_info(agent, plan, fault);
}

void at_height_note_start(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    at_height->answers_ms = zclock_mono();
    at_height->is_stuck = agent->node.halted = false;
}

/* Carries out what height.c has decided: notes an upgrade, or asks the owner of the node for a
 * change. */
static void perform_effect(struct agent *agent, enum height_effect effect)
{
    if (effect == HEIGHT_NOTE)
        note_needed_upgrade(agent);
    else if (effect == HEIGHT_PASS)
        record_passed_upgrade(agent);
    else if (effect != HEIGHT_NOTHING)
        agent->callbacks.ask(agent, CAUSE_HEIGHT,
                             effect == HEIGHT_SWITCH ? WANT_SWITCH : WANT_START);
}

/* Updates node.awaits_upgrade, node.fails and follow.halted. The node awaits its upgrade between
 * retries and while the binary is missing too, so that the core does not start it. */
static void publish_state(struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    bool is_unseen = agent->node.step != STEP_NONE && !at_height_is_switching(agent);
    agent->node.awaits_upgrade = at_height_has_failed(at_height) ||
                                 life_awaits_upgrade(&agent->owner.life) ||
                                 height_find_due_plan(&at_height->facts).height > 0 ||
                                 (is_unseen && agent->node.awaits_upgrade);
    agent->node.fails = at_height_get_failing_name(agent) != NULL;
    upgrade_update_halted(agent);
}

/* Has the runtime prepare the installation next to the running node, in the last NEAR_BLOCKS before
 * the upgrade's height, because the whole chain will wait during the switch. */
static void prepare_near_height(struct agent *agent, bool ours)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    const struct height_plan next = find_next_plan(agent);
    uint64_t head = agent->feed ? feed_head(agent->feed).n : 0;
    if (ours && facts->there && head < next.height && head + NEAR_BLOCKS >= next.height &&
        !halt_settings_skip_height(agent->settings, next.height))
        runtime_ahead(agent->runtime, versions_get_target(agent, next.name));
}

/* Returns whether the node cannot be about to ask for an upgrade: none is planned or proposed, and
 * no transaction can have changed that unnoticed. Its data then need no watch, which each of its
 * votes would trigger. Each beat still reads upgrade-info.json. */
static bool is_halt_ruled_out(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    return agent_is_ready(agent) && vitals_is_node_in_sync(&agent->vitals) &&
           facts->plan_at.known && !facts->next.present && !agent_is_upgrade_in_vote(agent) &&
           agent->upgrade->at_height.plan.height == 0 && agent->node.agreed.height == 0 &&
           !feed_has_shown_txs(agent->feed, TX_NOTICED_MS);
}

void at_height_poll(void *owner)
{
    struct agent *agent = owner;
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    if (look_is_pending(&agent->look)) /* the node's last answer is old, and proves no exit */
        return;
    bool ours = agent_node_is_free(agent);
    agreed_poll(agent, ours);
    if (!at_height->manages) {
        at_height->plan = get_scheduled_plan(agent);
        at_height->facts.head = node_height_estimate_head(agent);
        check_halt_settings(agent, ours);
        upgrade_update_halted(agent);
        return;
    }
    if (is_halt_ruled_out(agent))
        watch_pause(at_height->asked);
    else
        upgrade_info_renew_watch(&agent->upgrade->program.tree, at_height->asked);
    gather_facts(agent, ours);
    if (ours)
        perform_effect(agent, height_decide(&at_height->machine, &at_height->facts));
    publish_state(agent);
    int64_t again_ms = instant_since(at_height->machine.again, at_height->facts.now);
    if (again_ms > 0)
        wake_set(at_height->soon, again_ms);
    if (!at_height_is_switching(agent)) { /* nothing else is to be run beside the switch */
        if (!agent->upgrade->timed || at_height->plan.height > 0)
            check_upgrade_readiness(agent);
        prepare_near_height(agent, ours);
    }
    name_check_poll(agent); /* last, or a new plan would be tried with the previous one's binary */
}

void at_height_end_change(struct agent *agent, bool ok, const char *text)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct instant now = {zclock_mono()};
    const char *name = at_height->plan.name;
    char pause[INPUT_DURATION_MAX];
    height_end_change(&at_height->machine, now, ok);
    writer_outdate_heights(agent);
    if (!ok) {
        (void)fault_set(&at_height->failure, "%s", text);
        at_height->is_failure_exit = agent->guard.last_words.is_of_failure;
        input_duration_text(instant_since(at_height->machine.again, now), pause);
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %s is tried again in %s", name_shorten(name).text,
                  pause);
    } else {
        at_height->failure.text[0] = '\0';
        agent_say_of_upgrade(agent, LEVEL_INFO, name,
                             "the new version is installed; it counts as good when %s with it",
                             agent_is_follower(agent) ? "the node is in sync"
                                                      : "this validator signs");
    }
    publish_state(agent);
}

/* --- opening and closing --- */

/* Notes an upgrade that cosmovisor or an earlier release has installed, if the validator has not
 * signed with it. With a remote signer the signing state shows nothing. */
static void find_upgrade_in_tree(struct agent *agent)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct height_plan plan = upgrade_info_read_installed(tree);
    uint64_t signed_to = place_signed_height(tree->home);
    if (signed_to > 0 && signed_to <= plan.height + 1 && plan.height > 0)
        at_height_note(agent, LIFE_UPGRADE_IS_FOUND, &plan);
}

bool at_height_open(struct agent *agent, struct fault *fault)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    agent->guard.needed.is_cancelled = was_plan_cancelled;
    at_height->manages = versions_are_switched(agent->settings, NULL);
    at_height->is_supervised = at_height->manages && !runtime_driver(agent->settings)->is_parent;
    at_height->answers_ms = zclock_mono();
    if (at_height->manages)
        at_height->asked =
            watch_create(agent->loop, UPGRADE_INFO_FILE, on_upgrade_info_changed, agent);
    if (at_height->manages && !at_height->is_supervised)
        find_upgrade_in_tree(agent);
    if (!at_height->manages && agent->owner.life.stage == LIFE_FINAL) /* by a new setting */
        at_height_note(agent, LIFE_SWITCH_IS_DROPPED, &agent->owner.life.upgrade);
    return wake_open(&at_height->soon, agent->loop, at_height_poll, agent, fault);
}

void at_height_close(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    agent->guard.needed.is_cancelled = NULL;
    name_check_close(&at_height->name_check);
    watch_destroy(&at_height->asked);
    wake_destroy(&at_height->soon);
}
