/* Says how far the upgrade at a height is, and what it lacks. */
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "node/base/name_text.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/home/places.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/internal.h"
#include "node/vitals/witness.h"

#define WELL_MS 60000     /* a node that answers this long counts as stable */
#define OPENS_MS 120000   /* a node that has nothing to convert answers by then */
#define UNHEARD_MS 300000 /* half of the ten minutes that the SDK's default forgives */

bool at_height_is_on_trial(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    return life_awaits_upgrade(life) && life_is_about(life, &agent->upgrade->at_height.plan);
}

const char *at_height_explain_verdict(const struct agent *agent, enum verdict verdict)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    if (agent->node.halted || vitals_is_signer_away(&agent->vitals))
        return NULL;
    if (guard_is_node_migrating(agent) && agent->vitals.exits.without_block > 0)
        return NULL; /* its migration has begun again */
    if (at_height->facts.node == HEIGHT_NODE_ENDS &&
        (*agent->node.trouble || !at_height->is_supervised))
        return agent->node.trouble;
    if (at_height->facts.node == HEIGHT_NODE_ENDS)
        return "it has exited";
    if (verdict == VERDICT_NO_PROGRESS)
        return agent->vitals.run.answers ? "it hung, and took no further block"
                                         : "it hung, without an answer and without any work";
    if (verdict_has_failed(verdict))
        return "it is running, but this validator signs nothing with it";
    return zclock_mono() - at_height->answers_ms >= WELL_MS ? NULL : "";
}

/* At a halt-height, SDK 0.50 up to 0.50.9 refuses only the block after it. */
uint64_t at_height_find_last_old_block(const struct agent *agent)
{
    const struct life *life = &agent->owner.life;
    const struct height_plan *plan =
        life_awaits_upgrade(life) ? &life->upgrade : &agent->upgrade->at_height.plan;
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    return plan->height + (agreed_is_plan(record, plan) && record->sdk != SDK_EXITS);
}

bool at_height_is_near_in_maintenance(const struct agent *agent)
{
    const struct height_plan *plan = &agent->upgrade->at_height.plan;
    return vitals_get_height(&agent->vitals) + 1 < plan->height && agent_is_in_maintenance(agent) &&
           vitals_find_head(&agent->vitals) + 1 >= plan->height;
}

/* A chain that can idle rests before the height as it does before any other. */
bool at_height_is_stopped_before(const struct agent *agent)
{
    return at_height_is_near_in_maintenance(agent) &&
           (!agent_may_idle(agent) ||
            vitals_find_head(&agent->vitals) >= agent->upgrade->at_height.plan.height);
}

/* Only blocks that were seen count. The clock adds blocks while the chain is halted. */
bool at_height_has_halted(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_plan *plan = &at_height->plan;
    uint64_t head = node_height_find_seen_head(agent);
    if (!at_height->manages)
        return plan->height > 0 && head == plan->height;
    /* the others do not run it yet either */
    bool first = life_awaits_upgrade(&agent->owner.life) &&
                 head <= at_height_find_last_old_block(agent) && !agent->node.halted;
    return at_height->early || at_height_is_switching(agent) || at_height_has_failed(at_height) ||
           first || height_find_due_plan(&at_height->facts).height > 0 ||
           at_height->machine.stands.ms > 0;
}

const char *at_height_get_failing_name(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    return at_height_has_failed(at_height) && at_height->plan.height > 0 ? at_height->plan.name
                                                                         : NULL;
}

enum ready_state at_height_get_readiness(const struct agent *agent, const char **text)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    enum ready_state state = versions_get_readiness(agent, text);
    if (at_height_is_on_trial(agent) && at_height_is_overruled(agent)) {
        *text = "the version that you have forced is installed; "
                "if the node halts at that height with it, the upgrade is repeated";
        return READY_OK;
    }
    if (at_height_is_on_trial(agent)) {
        *text = agent_is_follower(agent)
                    ? "it is installed, and the node is not in sync with it yet"
                    : "it is installed, and this validator has not signed with it yet";
        return READY_OK;
    }
    if (!*at_height->hindrance.text || (state != READY_OK && !versions_are_unseen(agent)))
        return state;
    *text = at_height->hindrance.text;
    return READY_UNFIT;
}

bool at_height_lacks_version(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct next_binary *program = &agent->upgrade->program;
    const char *text;
    enum ready_state state = versions_get_readiness(agent, &text);
    if (at_height->early || (at_height_get_failing_name(agent) && at_height_is_on_trial(agent)))
        return true;
    if (versions_are_unseen(agent)) /* only reinit can find that out */
        return *at_height->failure.text && runtime_has_reinit_failed(agent->runtime);
    if (program->images && !image_watch_get(program->images)->is_container_fit)
        return false;
    return state == READY_ABSENT || state == READY_UNFIT;
}

/* Returns whether a node of chain.others can show if the chain continues. */
static bool does_other_node_answer(const struct agent *agent)
{
    const struct chain_comparison *all = agent->chain ? chain_comparison(agent->chain) : NULL;
    for (uint32_t i = 1; all && i < all->count; i++)
        if (all->witnesses[i].verdict == CHAIN_WELL && witness_is_other_current(agent, i))
            return true;
    return false;
}

/* Returns how long the node has not answered. The time of its last signature covers what an agent
 * that has restarted since did not see. */
static int64_t measure_silence_ms(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const char *home = agent->upgrade->program.tree.home;
    char path[PLACE_MAX];
    struct stat about;
    place_signed(home, path);
    if (at_height->facts.silent_ms < OPENS_MS || agent->feed ||
        place_signed_height(home) + 1 < at_height->plan.height || stat(path, &about) != 0)
        return at_height->facts.silent_ms;
    return agent_now().ms - (int64_t)about.st_mtime * 1000;
}

bool at_height_risks_jail(const struct agent *agent)
{
    int64_t tolerated_ms = agent_tolerated_downtime_ms(agent);
    if (!at_height_is_on_trial(agent) || !settings_watches_only(agent->settings) ||
        agent_is_follower(agent) || agent->node.halted || does_other_node_answer(agent))
        return false;
    int64_t silence_ms = measure_silence_ms(agent);
    /* The last alarm pages for the time since the latest signature. That is the same alert. */
    int64_t unsigned_ms = vitals_measure_evidence_ms(&agent->vitals);
    if (tolerated_ms > 0 && unsigned_ms != VITALS_NEVER && unsigned_ms >= tolerated_ms / 2 &&
        silence_ms >= unsigned_ms / 2)
        return true;
    return silence_ms >= (tolerated_ms > 0 ? tolerated_ms / 2 : UNHEARD_MS);
}

/* --- the sentence --- */

/* Describes an upgrade that the operator or cosmovisor has to install. */
static void describe_reminder(const struct agent *agent, char *text, size_t size)
{
    const struct height_plan *plan = &agent->upgrade->at_height.plan;
    struct fault why = {""};
    const char *readiness;
    (void)versions_are_switched(agent->settings, &why);
    if (runtime_driver(agent->settings)->takes_image &&
        versions_get_readiness(agent, &readiness) != READY_NOTHING)
        snprintf(text, size, "upgrade %s at height %" PRIu64 ": %s", name_shorten(plan->name).text,
                 plan->height, readiness);
    else if (at_height_has_halted(agent))
        snprintf(text, size,
                 "the chain has halted at height %" PRIu64 " for upgrade %s, and this agent "
                 "does not install the new version (%.150s): install it and start the node, unless "
                 "cosmovisor does",
                 plan->height, name_shorten(plan->name).text, why.text);
    else
        snprintf(text, size,
                 "upgrade %s comes at height %" PRIu64 ", and this agent does not install it "
                 "then (%.150s): do it by hand, or let cosmovisor do it",
                 name_shorten(plan->name).text, plan->height, why.text);
}

const char *at_height_describe_step(const struct agent *agent)
{
    static const char *const steps[] = {
        [STEP_NONE] = "the node has halted, and cannot continue without the new version",
        [STEP_STOP] = "the node is being stopped",
        [STEP_REINIT] = "its data is backed up, and the new version is installed",
        [STEP_START] = "the new version is starting"};
    enum coord_step_kind step = at_height_is_switching(agent) ? agent->node.step : STEP_NONE;
    if (guard_migrates_without_backup(agent) && at_height_has_hotfix(agent))
        return "the new version migrates the data, and its hotfix follows when that has ended; "
               "`stagger reboot --now --force` would interrupt it, and there is no backup";
    if (guard_is_node_migrating(agent) && at_height_has_hotfix(agent))
        return "the new version migrates the data, and its hotfix follows when that has ended; "
               "`stagger reboot --now` would interrupt it";
    if (step == STEP_NONE && at_height_is_on_trial(agent))
        return agent->vitals.run.answers ? "its version runs" : steps[STEP_START];
    if (step == STEP_REINIT && !runtime_makes_backups(agent->runtime))
        return "the new version is installed, without a backup";
    return steps[step];
}

static struct runtime_text describe_failure(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct node_words none = {.rank = WORDS_NONE};
    return runtime_describe_failure(at_height->failure.text,
                                    at_height->is_failure_exit ? last_words_get(agent) : &none);
}

/* In a halt the diagnosis replaces this sentence, unless someone else upgrades the host. */
bool at_height_describe(const struct agent *agent, char *text, size_t size)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_plan *plan = &at_height->plan;
    const char *readiness;
    (void)at_height_get_readiness(agent, &readiness);
    if (plan->height == 0)
        return false;
    if (!at_height->manages)
        describe_reminder(agent, text, size);
    else if (at_height_has_failed(at_height))
        snprintf(text, size, "upgrade %s at height %" PRIu64 " does not work here: %.400s",
                 name_shorten(plan->name).text, plan->height, describe_failure(agent).text);
    else if (at_height_is_on_trial(agent) && !at_height_is_switching(agent))
        snprintf(text, size, "upgrade %s at height %" PRIu64 ": %s", name_shorten(plan->name).text,
                 plan->height, readiness);
    else if (at_height_is_stopped_before(agent))
        snprintf(text, size,
                 "the chain has come to upgrade %s at height %" PRIu64
                 " while this node is in a maintenance: %s",
                 name_shorten(plan->name).text, plan->height, readiness);
    else if (at_height_has_halted(agent))
        snprintf(text, size, "the node has halted at height %" PRIu64 " for upgrade %s: %s",
                 plan->height, name_shorten(plan->name).text, readiness);
    else
        snprintf(text, size, "upgrade %s comes at height %" PRIu64 "%s: %s",
                 name_shorten(plan->name).text, plan->height,
                 at_height->facts.by_hand
                     ? ", as HOME/data/upgrade-info.json says and no plan of the "
                       "chain (remove that file to keep the present program)"
                     : "",
                 readiness);
    return true;
}
