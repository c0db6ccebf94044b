/* Watches the binary that was installed at an upgrade's height, until the validator signs with
 * it. The chain follows its rules now, so there is no rollback: it is restarted as often as
 * needed, and a replacement is used at once. A node that migrates its stores for an hour neither
 * answers nor exits, and is left alone. */
#include <sys/stat.h>

#include "node/home/upgrade_info.h"
#include "node/home/places.h"
#include "node/upgrade/internal.h"

#define PROOF_BLOCKS                                                                               \
    2 /* what the program has made of the upgrade's own block is signed in the one after it */
#define WELL_MS 60000    /* a node that answers this long counts as stable */
#define WRITTEN_MS 1500  /* a file unchanged for this long counts as complete */
#define IN_SYNC_BLOCKS 2 /* behind the others */

/* Returns a number that changes when the current binary's file does, or 0 if there is no file. */
static uint64_t fingerprint_binary(const struct cosmovisor *tree)
{
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    if (!cosmovisor_binary(tree, NULL, path, NULL) || stat(path, &about) != 0)
        return 0;
    uint64_t time = (uint64_t)about.st_mtim.tv_sec * 1000000000 + (uint64_t)about.st_mtim.tv_nsec;
    return (uint64_t)about.st_ino * 31 + time + (uint64_t)about.st_size;
}

void fresh_begin_trial(struct agent *agent, const struct height_plan *plan)
{
    struct upgrade_fresh *fresh = &agent->upgrade->alone.fresh;
    uint64_t signed_to = place_signed_height(agent->upgrade->program.tree.home);
    fresh->plan = *plan;
    fresh->from = (signed_to > plan->height ? signed_to : plan->height) + PROOF_BLOCKS;
}

void fresh_start(struct agent *agent)
{
    struct upgrade_fresh *fresh = &agent->upgrade->alone.fresh;
    fresh->began = fresh->seen = fingerprint_binary(&agent->upgrade->program.tree);
    fresh->hangs = false;
    fresh->life = (struct fresh_life){.shown = 0};
}

/* With a remote signer the node's own signing state shows nothing, so the trial is not resumed. */
void fresh_resume_trial(struct agent *agent)
{
    const struct cosmovisor *tree = &agent->upgrade->program.tree;
    const struct height_plan plan = upgrade_info_read_installed(tree);
    uint64_t signed_to = place_signed_height(tree->home);
    if (plan.height == 0 || signed_to == 0 || signed_to >= plan.height + PROOF_BLOCKS)
        return;
    fresh_begin_trial(agent, &plan);
    fresh_start(agent);
}

/* Returns whether the validator signs with the new binary. Out of the set there is no signature,
 * so being in sync is enough. */
static bool has_upgrade_succeeded(const struct agent *agent)
{
    const struct upgrade_fresh *fresh = &agent->upgrade->alone.fresh;
    const struct view *view = agent_view(agent);
    const struct feed_own *own = agent_get_own_node(agent);
    if (place_signed_height(agent->upgrade->program.tree.home) >= fresh->from)
        return true;
    if (!agent_is_ready(agent) || !own->answers || own->catching_up || own->latest.n < fresh->from)
        return false;
    return agent_in_set(agent) ? view_signed(view, agent->core.self, view_head(view))
                               : own->latest.n + IN_SYNC_BLOCKS >= view_head(view).n;
}

/* Work of its processes counts as progress until the node has taken a block after the upgrade, and only its height after that. */
static bool is_stalled(struct agent *agent, bool in_sync)
{
    struct fresh_life *life = &agent->upgrade->alone.fresh.life;
    const struct feed_own *own = agent_get_own_node(agent);
    bool has_migrated = own->answers && own->latest.n > agent->upgrade->alone.fresh.plan.height;
    bool rises = own->latest.n > life->shown;
    life->shown = own->latest.n;

    bool works = !has_migrated && node_progress_is_active(&life->works, runtime_pid(agent->runtime),
                                                          place_home(agent->settings));
    const struct trial_facts known = {
        .now = {zclock_mono()},
        .in_step = in_sync,
        .expected =
            agent_is_ready(agent) && agent_in_set(agent) && agent_silent_ms(agent, HALTED_MS) == 0,
        .progresses = rises || works,
        .limit_ms = settings_ms(agent->settings, SETTING_LIMITS_TRIAL),
        .patience_ms = INT64_MAX,
    };
    return trial_is_stalled(&life->trial, &known);
}

/* Returns why the new binary fails here, NULL if it works, or "" if that is not known yet. */
static const char *diagnose_failure(struct agent *agent)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    struct upgrade_fresh *fresh = &alone->fresh;
    const struct feed_own *own = agent_get_own_node(agent);
    bool in_sync = own->answers && !own->catching_up &&
                   own->latest.n + IN_SYNC_BLOCKS >= feed_head(agent->feed).n;
    if (agent->node.halted)
        return NULL;
    if (alone->facts.node == HEIGHT_NODE_ENDS)
        return agent->node.trouble;
    if (agent->runtime && runtime_health(agent->runtime) == RUNTIME_UP &&
        is_stalled(agent, in_sync)) {
        fresh->hangs = !in_sync;
        return in_sync ? "it is running, but this validator signs nothing with it"
                       : "it hung, without an answer and without any work";
    }
    return fresh->life.well_ms > 0 && zclock_mono() - fresh->life.well_ms >= WELL_MS ? NULL : "";
}

void fresh_check_trial(struct agent *agent)
{
    struct upgrade_alone *alone = &agent->upgrade->alone;
    struct upgrade_fresh *fresh = &alone->fresh;
    if (fresh->plan.height == 0)
        return;
    if (has_upgrade_succeeded(agent)) {
        agent_say(agent, LEVEL_INFO, "upgrade %.60s has succeeded: this validator %s",
                  fresh->plan.name,
                  agent_is_ready(agent) && !agent_in_set(agent)
                      ? "is out of the set, and its node is in sync with the new version"
                      : "signs with the new version");
        alone->failure.text[0] = '\0';
        fresh->plan.height = 0;
        return;
    }
    uint64_t now = fingerprint_binary(&agent->upgrade->program.tree);
    if (now != fresh->seen)
        fresh->seen_ms = zclock_mono();
    fresh->seen = now;
    bool answers = agent_get_own_node(agent)->answers;
    if (!answers)
        fresh->life.well_ms = 0;
    else if (fresh->life.well_ms <= 0)
        fresh->life.well_ms = zclock_mono();
    const char *failure = diagnose_failure(agent);
    if (!failure)
        alone->failure.text[0] = '\0';
    else if (*failure)
        (void)fault_set(&alone->failure, "%.300s", failure);
}

bool fresh_needs_restart(const struct agent *agent)
{
    const struct upgrade_fresh *fresh = &agent->upgrade->alone.fresh;
    bool replaced = fresh->seen != fresh->began && fresh->seen > 0 &&
                    zclock_mono() - fresh->seen_ms >= WRITTEN_MS; /* by a file that is whole */
    return fresh->plan.height > 0 && (fresh->hangs || replaced);
}
