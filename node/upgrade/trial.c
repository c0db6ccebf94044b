/* Watches the binary that was installed at an upgrade's height, until the validator signs with
 * it. The chain follows its rules now, so there is no rollback: it is restarted as often as
 * needed, and a replacement is used at once. A node that migrates its stores for an hour neither
 * answers nor exits, and is left alone. */
#include "node/home/upgrade_info.h"
#include "node/home/places.h"
#include "node/upgrade/internal.h"
#include "node/guard/guard.h"
#include "node/home/halt_settings.h"
#include "node/upgrade/agreed.h"
#include "node/base/node_options.h"

#define PROOF_BLOCKS                                                                               \
    2 /* what the program has made of the upgrade's own block is signed in the one after it */
#define WELL_MS 60000    /* a node that answers this long counts as stable */
#define WRITTEN_MS 1500  /* a file unchanged for this long counts as complete */
#define IN_SYNC_BLOCKS 2 /* behind the others */

void upgrade_trial_begin(struct agent *agent, const struct height_plan *plan)
{
    struct upgrade_trial *trial = &agent->upgrade->at_height.trial;
    uint64_t signed_to = place_signed_height(agent->upgrade->program.tree.home);
    trial->plan = *plan;
    trial->from = (signed_to > plan->height ? signed_to : plan->height) + PROOF_BLOCKS;
}

void upgrade_trial_reset(struct agent *agent)
{
    struct upgrade_trial *trial = &agent->upgrade->at_height.trial;
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    /* A start alone installs nothing where others keep the node running. */
    trial->began = trial->seen = at_height->is_supervised
                                     ? at_height->record.fingerprint
                                     : versions_fingerprint(agent, trial->plan.name);
    trial->hangs = false;
    trial->run = (struct upgrade_trial_run){.well_ms = 0};
}

/* Returns the upgrade that is installed and has not succeeded yet; its height is 0 if there is
 * none. With a remote signer the node's own signing state shows nothing. */
static struct height_plan find_unproven_upgrade(const struct agent *agent)
{
    static const struct height_plan nothing = {.height = 0};
    const struct switch_record *record = &agent->upgrade->at_height.record;
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    if (agent->upgrade->at_height.is_supervised)
        return record->stage == SWITCH_INSTALLED || record->replaces ? record->plan : nothing;
    const struct height_plan plan = upgrade_info_read_installed(tree);
    uint64_t signed_to = place_signed_height(tree->home);
    return signed_to > 0 && signed_to < plan.height + PROOF_BLOCKS ? plan : nothing;
}

void upgrade_trial_resume(struct agent *agent)
{
    const struct height_plan plan = find_unproven_upgrade(agent);
    if (plan.height == 0)
        return;
    upgrade_trial_begin(agent, &plan);
    upgrade_trial_reset(agent);
}

/* Returns whether the validator signs with the new binary. Out of the set there is no signature,
 * so being in sync is enough. */
static bool has_upgrade_succeeded(const struct agent *agent)
{
    const struct upgrade_trial *trial = &agent->upgrade->at_height.trial;
    const struct view *view = agent_view(agent);
    const struct feed_own *own = agent_get_own_node(agent);
    if (place_signed_height(agent->upgrade->program.tree.home) >= trial->from)
        return true;
    if (!agent_is_ready(agent) || !own->answers || own->catching_up || own->latest.n < trial->from)
        return false;
    return agent_in_set(agent) ? view_signed(view, agent->core.self, view_head(view))
                               : own->latest.n + IN_SYNC_BLOCKS >= view_head(view).n;
}

/* Returns whether the new binary hangs or signs nothing, by the judge of every version. It has no
 * budget, as nothing can return, and can migrate until it has taken a block after the upgrade. */
static bool is_new_binary_stalled(struct agent *agent, bool in_sync)
{
    struct upgrade_trial_run *run = &agent->upgrade->at_height.trial.run;
    struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    const struct feed_own *own = agent_get_own_node(agent);
    bool has_migrated = own->answers && own->latest.n > agent->upgrade->at_height.trial.plan.height;
    bool is_chain_moving = agent_silent_ms(agent, HALTED_MS) == 0 || guard_is_left_behind(agent);
    const struct verdict_sight sight = {
        .now = {zclock_mono()},
        .limit_ms = settings_ms(agent->settings, SETTING_LIMITS_TRIAL),
        .chain = is_chain_moving ? VERDICT_CHAIN_MOVES : VERDICT_CHAIN_HALTED,
        .answers = has_migrated,
        .is_in_sync = in_sync,
        .height = own->latest.n,
        .works = !has_migrated && node_progress_is_active(&run->works, runtime_pid(agent->runtime),
                                                          place_home(agent->settings)),
        .is_in_set = agent_is_ready(agent) && agent_in_set(agent)};
    if (sight.is_in_set &&
        own->latest.n > run->counted.n) /* a signature would have ended the trial */
        verdict_count_block(&account, &run->evidence, false);
    run->counted = own->latest;
    return verdict_has_failed(verdict_judge(&account, &run->evidence, &sight));
}

/* Returns whether the node's process exists. The operator's commands need not be able to tell. */
static bool is_node_running(const struct agent *agent)
{
    enum runtime_health health = agent->runtime ? runtime_health(agent->runtime) : RUNTIME_DOWN;
    return health == RUNTIME_UP ||
           (health == RUNTIME_UNKNOWN && runtime_traits(agent->runtime)->runs_commands);
}

/* Returns why the node has exited: what the driver has reported, or else its output. */
static const char *explain_exit(const struct agent *agent)
{
    const struct failure_line *line = &agent->guard.cause.line;
    if (*agent->node.trouble || !agent->upgrade->at_height.is_supervised)
        return agent->node.trouble;
    return line->kind != FAILURE_NONE ? line->text : "it has exited";
}

/* Returns why the new binary fails here, NULL if it works, lacks its signer or halt-height has stopped it, or "" if
 * that is not known yet. Sets trial->hangs, which causes a restart, if it has stalled and is not in
 * sync. */
static const char *diagnose_failure(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct upgrade_trial *trial = &at_height->trial;
    const struct feed_own *own = agent_get_own_node(agent);
    bool in_sync = own->answers && !own->catching_up && !guard_is_left_behind(agent) &&
                   own->latest.n + IN_SYNC_BLOCKS >= feed_head(agent->feed).n;
    if (agent->node.halted || guard_is_signer_away(agent))
        return NULL;
    if (at_height->facts.node == HEIGHT_NODE_ENDS)
        return explain_exit(agent);
    if (is_node_running(agent) && is_new_binary_stalled(agent, in_sync)) {
        trial->hangs = !in_sync;
        if (in_sync)
            return "it is running, but this validator signs nothing with it";
        return own->answers ? "it hung, and took no further block"
                            : "it hung, without an answer and without any work";
    }
    return trial->run.well_ms > 0 && zclock_mono() - trial->run.well_ms >= WELL_MS ? NULL : "";
}

static const char *describe_success(const struct agent *agent)
{
    if (agent_is_follower(agent))
        return "the node is in sync with the new version";
    if (agent_is_ready(agent) && !agent_in_set(agent))
        return "this validator is out of the set, and its node is in sync with the new version";
    return "this validator signs with the new version";
}

void upgrade_trial_end(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    at_height->failure.text[0] = '\0';
    if (switch_record_is_about(&at_height->record, &at_height->trial.plan))
        supervised_finish_upgrade(agent, &at_height->trial.plan);
    at_height->trial.plan.height = 0;
}

/* Returns a sentence if the previous binary has run past an agreed height, or NULL. At a voted one it
 * cannot, unless it has the upgrade too. */
static const char *find_ignored_install(struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    if (!agent->runtime || !agreed_is_plan(agreed_summarize(agent).record, &at_height->trial.plan))
        return NULL;
    return guard_find_ignored_install(
        agent, *at_height->record.target ? at_height->record.target : at_height->trial.plan.name);
}

void upgrade_trial_check(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct upgrade_trial *trial = &at_height->trial;
    if (trial->plan.height == 0)
        return;
    bool has_succeeded = has_upgrade_succeeded(agent);
    if (has_succeeded)
        node_options_forget(); /* the flags of this very process count */
    if (halt_settings_skip_height(agent->settings, trial->plan.height)) {
        agent_say(
            agent, LEVEL_UNUSUAL,
            "upgrade %.60s is installed, and the node is set to skip it: `stagger reboot --to` "
            "can install the previous version",
            trial->plan.name);
        upgrade_trial_end(agent);
        return;
    }
    const char *ignored = find_ignored_install(agent);
    if (!ignored && has_succeeded) {
        agent_say(agent, LEVEL_INFO, "upgrade %.60s has succeeded: %s", trial->plan.name,
                  describe_success(agent));
        upgrade_trial_end(agent);
        return;
    }
    uint64_t now = versions_fingerprint(agent, trial->plan.name);
    if (now != trial->seen)
        trial->seen_ms = zclock_mono();
    trial->seen = now;
    bool answers = agent_get_own_node(agent)->answers;
    if (!answers)
        trial->run.well_ms = 0;
    else if (trial->run.well_ms <= 0)
        trial->run.well_ms = zclock_mono();
    const char *failure = ignored ? ignored : diagnose_failure(agent);
    if (!failure)
        at_height->failure.text[0] = '\0';
    else if (*failure)
        (void)fault_set(&at_height->failure, "%.300s", failure);
}

bool upgrade_trial_is_replaced(const struct agent *agent)
{
    const struct upgrade_trial *trial = &agent->upgrade->at_height.trial;
    return trial->plan.height > 0 && trial->seen != trial->began && trial->seen > 0 &&
           zclock_mono() - trial->seen_ms >= WRITTEN_MS;
}

bool upgrade_trial_needs_restart(const struct agent *agent)
{
    const struct upgrade_trial *trial = &agent->upgrade->at_height.trial;
    /* The restart installs the plan's version, so it would undo a patch that has a folder of its own. */
    return trial->plan.height > 0 && (trial->hangs || upgrade_trial_is_replaced(agent)) &&
           versions_is_current(agent, &trial->plan);
}
