/* Decides whether a turn may install a version, given the plans of the chain (target.h). */
#include "node/upgrade/target.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "node/base/name_text.h"
#include "node/guard/guard.h"
#include "node/home/upgrade_info.h"
#include "node/home/places.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/home/halt_settings.h"
#include "node/chain/proposals.h"
#include "node/driver/binary_command.h"

#define OVERRULE                                                                                   \
    "pass --force if the network has skipped that upgrade, or the data are from before it"

/* Returns whether `target` is the plan's name in any case, or the image that is installed for
 * it. */
static bool is_version_of_plan(const struct agent *agent, const char *name, const char *target)
{
    char image[RUNTIME_TARGET_MAX];
    if (strcasecmp(name, target) == 0 || strcmp(versions_get_target(agent, name), target) == 0)
        return true;
    binary_command_name_upgrade_image(agent->settings, name, image, sizeof image);
    return runtime_driver(agent->settings)->takes_image && strcmp(image, target) == 0;
}

/* Returns the name of the upgrade with a halt that is being voted on for `target`, or NULL. */
static const char *find_vote(const struct agent *agent, const char *target)
{
    const struct chain_facts *facts = agent_facts(agent);
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        const struct query_plan *plan = &facts->ballots[i].plan;
        if (!facts->ballots[i].scheduled && plan_get_method(plan) != METHOD_ROLLING &&
            is_version_of_plan(agent, plan->name, target))
            return plan->name;
    }
    for (uint32_t i = 0; facts->proposals && i < facts->proposals->count; i++)
        if (is_version_of_plan(agent, facts->proposals->list[i].name, target))
            return facts->proposals->list[i].name;
    return NULL;
}

static const char *skip_letter_v(const char *name)
{
    return name + (*name == 'v' || *name == 'V');
}

/* Returns whether the node runs the version of an upgrade that is ahead, by the name under which it
 * is installed, or by what it reports. The chain takes no name twice. */
static bool runs_version_of(const struct agent *agent, const char *name, int64_t height)
{
    const char *installed = agent->runtime ? runtime_installed(agent->runtime) : "";
    const char *reported = vitals_get_version(&agent->vitals);
    if (!*name || height <= (int64_t)view_head(agent_view(agent)).n ||
        strcasecmp(name, agent->owner.life.upgrade.name) == 0)
        return false;
    return (*installed && is_version_of_plan(agent, name, installed)) ||
           (*reported && strcasecmp(skip_letter_v(name), skip_letter_v(reported)) == 0);
}

const char *target_find_vote_on_running_version(const struct agent *agent)
{
    const struct chain_facts *facts = agent_facts(agent);
    if (!agent->upgrade || !agent_is_ready(agent))
        return NULL;
    for (uint32_t i = 0; i < facts->ballot_count; i++) {
        const struct query_plan *plan = &facts->ballots[i].plan;
        if (!facts->ballots[i].scheduled && runs_version_of(agent, plan->name, plan->height))
            return plan->name;
    }
    for (uint32_t i = 0; facts->proposals && i < facts->proposals->count; i++) {
        const struct query_proposal *proposal = &facts->proposals->list[i];
        if (runs_version_of(agent, proposal->name, proposal->height))
            return proposal->name;
    }
    return NULL;
}

/* Returns whether a failed upgrade must be finished first, and writes the command that offers the
 * binary `file` for it. The node finds the upgrade in its data under the plan's name, so the binary
 * must have that name. */
static bool is_blocked_by_failed_upgrade(const struct agent *agent, const char *target,
                                         const char *file, char *text, size_t size)
{
    const char *failing = at_height_get_failing_name(agent);
    char line[SHELL_TEXT_MAX];
    if (!failing || strcasecmp(target, failing) == 0)
        return false;
    const struct shell_line prepare =
        SHELL_LINE("stagger", "upgrade", "prepare", "--name", failing, "--file", file);
    snprintf(text, size, "upgrade %s has to be finished first; if this is the binary for it: `%s`",
             name_shorten(failing).text, shell_write_line(&prepare, line));
    return true;
}

static bool is_binary_blocked(const struct agent *agent, const char *target, char *text,
                              size_t size)
{
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    return at_height_get_failing_name(agent) && cosmovisor_find(&tree, agent->settings, NULL) &&
           cosmovisor_binary(&tree, target, path, NULL) &&
           is_blocked_by_failed_upgrade(agent, target, path, text, size);
}

bool target_is_file_blocked(const struct agent *agent, const char *target, char *text, size_t size)
{
    return !target_is_awaited(agent) &&
           is_blocked_by_failed_upgrade(agent, target, "FILE", text, size);
}

/* Returns whether `target` is the version that all nodes install at the scheduled halt. */
static bool is_reserved_for_halt(const struct agent *agent, const char *target)
{
    const struct query_plan *plan = plan_find_scheduled(agent, METHOD_HALT);
    return plan && is_version_of_plan(agent, plan->name, target) &&
           strcasecmp(agent->node.missed, plan->name) != 0 &&
           !(upgrade_mode(agent) == UPGRADE_OFF &&
             agent_chain_time(agent).ms >= chain_upgrade_time(plan).ms);
}

/* Returns whether `target` is the version for an agreed height that is still to come, and writes
 * why it has to wait. */
static bool is_reserved_for_agreed_height(const struct agent *agent, const char *target, char *text,
                                          size_t size)
{
    const struct agreed_record *record = agreed_summarize(agent).record;
    if (record->stage != AGREED_PLANNED || !is_version_of_plan(agent, record->plan.name, target))
        return false;
    snprintf(
        text, size,
        "upgrade %s is installed at the agreed height %" PRIu64
        ", and you need to do nothing; to install it before, run `stagger upgrade cancel` first",
        name_shorten(record->plan.name).text, record->plan.height);
    return true;
}

bool target_is_early(const struct agent *agent, const char *target, bool is_forced, char *text,
                     size_t size)
{
    const struct chain_facts *facts = agent_facts(agent);
    if (target_is_for_upgrade(agent, target, is_forced))
        return false;
    if (is_binary_blocked(agent, target, text, size) ||
        is_reserved_for_agreed_height(agent, target, text, size))
        return true;
    if (is_reserved_for_halt(agent, target)) {
        snprintf(text, size,
                 "the chain halts for upgrade %s, and all nodes install it then: `stagger "
                 "upgrade go` confirms it for this node",
                 name_shorten(facts->next.name).text);
        return true;
    }
    const char *voted = is_forced ? NULL : find_vote(agent, target);
    if (voted) {
        snprintf(text, size,
                 "upgrade %s is being voted on, and its version must not run before the chain "
                 "halts for it: wait for the end of the vote, or pass --force if it can",
                 name_shorten(voted).text);
        return true;
    }
    /* what is missing for it is said by the upgrade */
    if (!plan_find_scheduled(agent, METHOD_AT_HEIGHT) ||
        !is_version_of_plan(agent, facts->next.name, target) || agent->follow.halted)
        return false;
    snprintf(text, size,
             "upgrade %s is scheduled for height %" PRId64 ", and its version refuses to run "
             "before: you need to do nothing, it is installed then without a turn",
             name_shorten(facts->next.name).text, facts->next.height);
    return true;
}

bool target_is_obsolete(const struct agent *agent, const char *target, char *text, size_t size)
{
    const char *dir = agent_dir(agent);
    struct cosmovisor tree;
    struct height_plan since = {.name = ""};
    bool same = !agent->runtime || strcmp(target, runtime_installed(agent->runtime)) == 0;
    bool in_tree = !same && !runtime_traits(agent->runtime)->takes_image &&
                   cosmovisor_find(&tree, agent->settings, NULL);
    if (same ||
        !(history_is_version_obsolete(dir, target, &since) ||
          (in_tree && upgrade_info_is_version_outdated(&tree, target, &since))) ||
        halt_settings_skip_height(agent->settings, since.height))
        return false;
    snprintf(text, size,
             "%s is from before upgrade %s, and the chain cannot run with it any more: "
             "`stagger reboot` restarts the present version, and `stagger reboot --to` "
             "installs a newer one; " OVERRULE,
             name_shorten(target).text, name_shorten(since.name).text);
    return true;
}

bool target_check_fits(const struct agent *agent, const char *target, struct fault *fault)
{
    if (!runtime_is_installed(agent->runtime, target) &&
        era_rules_out_version(agent, runtime_checked_version(agent->runtime, target)))
        return fault_set(fault,
                         "%.80s has run here before the chain's latest upgrade, and cannot follow "
                         "it any more: install a newer version; " OVERRULE,
                         target);
    return !target_is_awaited(agent) || versions_check_image_matters(agent, fault);
}

bool target_is_rolling(const struct agent *agent, const char *target)
{
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_plan *plan = plan_find_latest(agent);
    for (uint32_t i = 0; i < facts->ballot_count; i++)
        if (is_version_of_plan(agent, facts->ballots[i].plan.name, target))
            plan = &facts->ballots[i].plan;
    return plan && plan_get_method(plan) == METHOD_ROLLING &&
           is_version_of_plan(agent, plan->name, target);
}

/* An endless loop looks like a migration, so only the operator's --force calls that a failure. */
static bool has_upgrade_failed(const struct agent *agent, bool is_forced)
{
    if (at_height_get_failing_name(agent))
        return true;
    return life_awaits_upgrade(&agent->owner.life) && !agent->vitals.run.answers &&
           vitals_measure_watched_run_ms(&agent->vitals) >= OPENING_MS &&
           (is_forced || !guard_might_migrate(agent));
}

bool target_has_upgrade_failed(const struct agent *agent)
{
    return has_upgrade_failed(agent, true);
}

bool target_is_awaited(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    bool is_starting = at_height_is_switching(agent) && agent->node.step == STEP_START;
    if (!at_height->is_supervised || agent->upgrade->program.kind == VERSIONS_IN_TREE ||
        !*at_height->plan.name || agent_is_in_maintenance(agent) || guard_is_node_migrating(agent))
        return false;
    return is_starting || has_upgrade_failed(agent, false) ||
           height_find_due_plan(&at_height->facts).height > 0;
}

/* Only cosmovisor's folders show which versions are earlier ones. */
bool target_overrules(const struct agent *agent, const char *target, bool is_forced)
{
    char text[FAULT_MAX];
    if (!*target || !has_upgrade_failed(agent, is_forced))
        return false;
    if (at_height_is_overruled(agent) && strcmp(target, agent->owner.life.upgrade.name) == 0)
        return true;
    return is_forced && (agent->upgrade->program.kind != VERSIONS_IN_TREE ||
                         strcmp(target, COSMOVISOR_GENESIS) == 0 ||
                         target_is_obsolete(agent, target, text, sizeof text) ||
                         era_is_version_earlier(agent, target));
}

/* Returns the last block of a node that halt-height or halt-time has stopped, if `target` can be
 * installed there; otherwise 0. */
static uint64_t find_halt_for(const struct agent *agent, const char *target,
                              struct cosmovisor *tree)
{
    if (!agent->node.halted || strcmp(target, runtime_installed(agent->runtime)) == 0 ||
        agent->upgrade->program.kind == VERSIONS_AS_IMAGES ||
        (runtime_traits(agent->runtime)->is_parent && !agent->upgrade->at_height.manages) ||
        !cosmovisor_find(tree, agent->settings, NULL))
        return 0;
    uint64_t signed_to = place_signed_height(tree->home), shown = vitals_get_height(&agent->vitals);
    return signed_to > shown ? signed_to : shown;
}

bool target_is_for_upgrade(const struct agent *agent, const char *target, bool is_forced)
{
    return target_is_awaited(agent) || target_overrules(agent, target, is_forced);
}

bool target_needs_no_turn(const struct agent *agent, const char *target, bool is_forced)
{
    struct cosmovisor tree;
    return *target && (target_is_for_upgrade(agent, target, is_forced) ||
                       find_halt_for(agent, target, &tree) > 0);
}

bool target_install(struct agent *agent, const char *target, bool is_forced, struct fault *fault)
{
    struct cosmovisor tree;
    if (target_is_for_upgrade(agent, target, is_forced))
        return at_height_name_version(agent, target, fault);
    struct height_plan plan = {.height = find_halt_for(agent, target, &tree)};
    snprintf(plan.name, sizeof plan.name, "%s", target);
    if (!agent->upgrade->at_height.manages) /* cosmovisor runs the node, and acts on this file */
        return upgrade_info_write_plan(&tree, &plan, "", fault);
    at_height_note(agent, LIFE_UPGRADE_IS_NEEDED, &plan);
    upgrade_poll(agent);
    return true;
}
