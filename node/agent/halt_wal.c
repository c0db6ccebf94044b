/* Gives the node its WAL back after a rollback in a halt (halt_wal.h). */
#include "node/agent/halt_wal.h"

#include "node/agent/restart.h"
#include "node/backup/kept_wal.h"
#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/guard/snapshot.h"
#include "node/home/places.h"
#include "node/home/signing_state.h"
#include "node/upgrade/situation.h"

/* A node that can vote does so within this time of its start, or of its latest block. */
static constexpr int64_t STANDS_MS = 10000;

bool halt_wal_might_be_needed(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (!home || agent_is_follower(agent))
        return false;
    if (agent->owner.life.subject == LIFE_OF_DATA && !guard_has_signed_on_snapshot(agent))
        return false; /* its votes return with the replaced data */
    const uint64_t voted_at =
        place_signs_remotely(home) ? agent->node.facts.shown + 1 : place_signed_height(home);
    return vitals_find_head(&agent->vitals) <= voted_at;
}

/* Opens the home, and returns the WAL that is kept there. The disk is not asked again until a step
 * has ended. */
static struct kept_wal find_kept_wal(struct agent *agent, struct backup *backup)
{
    struct kept_wal kept = {.stage = WAL_NONE};
    if (agent->guard.has_no_kept_wal)
        return kept;
    if (place_home(agent->settings) && backup_open_home(backup, agent->settings, nullptr))
        kept = kept_wal_read(backup);
    agent->guard.has_no_kept_wal = kept.stage == WAL_NONE;
    return kept;
}

/* Returns the facts about the signing state and the chain. A remote signer shows its state only by
 * refusing the node's vote, which it has done if the WAL is due. */
static struct wal_facts compare_with_rollback(const struct agent *agent, struct kept_wal kept)
{
    const char *home = place_home(agent->settings);
    struct wal_facts facts = {};
    facts.has[WAL_CHAIN_HAS_PASSED] =
        agent->instance.suspended || vitals_find_head(&agent->vitals) >= kept.signed_last.height;
    if (place_signs_remotely(home)) {
        facts.has[WAL_STATE_UNKNOWN] = kept.stage != WAL_DUE && !situation_has_lost_own_vote(agent);
        return facts;
    }
    char path[PLACE_MAX];
    struct signing_state state;
    place_signed(home, path);
    if (signing_state_read(path, &state) && state.content)
        facts.has[WAL_STATE_DIFFERS] = signing_is_lower(state.point, kept.signed_last) ||
                                       signing_is_lower(kept.signed_last, state.point);
    else
        facts.has[WAL_STATE_UNKNOWN] = true;
    signing_state_clear(&state);
    return facts;
}

static bool is_node_taken(const struct agent *agent)
{
    if (!agent_node_is_free(agent) || owner_is_restarting(&agent->owner))
        return true;
    return agent->owner.life.stage == LIFE_RETURNING || guard_bars_restart(agent) ||
           guard_suspects_spare(agent);
}

static bool does_node_stand_before(const struct agent *agent, uint64_t height)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (!run->answers || run->answer.is_catching_up)
        return false;
    return vitals_get_height(&agent->vitals) + 1 == height &&
           !is_recent(run->height_ms, STANDS_MS) && !is_recent(agent->node.step_ms, STANDS_MS);
}

static void say_failure(struct agent *agent, const struct fault *fault)
{
    agent_say(agent, LEVEL_UNUSUAL, "the WAL from before the rollback cannot be put back: %s",
              fault->text);
}

void halt_wal_poll(struct agent *agent)
{
    struct backup backup;
    struct fault fault;
    if (!agent->runtime || agent->node.step != STEP_NONE)
        return; /* a rollback might be writing the folder */
    const struct kept_wal kept = find_kept_wal(agent, &backup);
    if (kept.stage == WAL_NONE)
        return;
    struct wal_facts facts = compare_with_rollback(agent, kept);
    facts.has[WAL_NODE_IS_TAKEN] = is_node_taken(agent);
    facts.has[WAL_NODE_STANDS] = does_node_stand_before(agent, kept.signed_last.height);
    const enum wal_answer answer = wal_decide(kept.stage, &facts).answer;
    if (answer == WAL_FORGET)
        kept_wal_forget(&backup);
    if (answer != WAL_RESTART)
        return;
    if (kept.stage != WAL_DUE && !kept_wal_make_due(&backup, &fault)) {
        say_failure(agent, &fault);
        agent->guard.has_no_kept_wal = true;
        return;
    }
    agent_say(agent, LEVEL_INFO,
              "the node has caught up with the halted chain, and lacks its own votes: it is "
              "restarted with the WAL from before the rollback");
    restart_node(agent);
}

void halt_wal_prepare_start(struct agent *agent)
{
    struct backup backup;
    struct fault fault;
    const struct kept_wal kept = find_kept_wal(agent, &backup);
    if (kept.stage == WAL_NONE)
        return;
    struct wal_facts facts = compare_with_rollback(agent, kept);
    facts.has[WAL_NODE_STARTS] = !backup_is_in_use(&backup);
    if (wal_decide(kept.stage, &facts).answer != WAL_PUT_BACK)
        return;
    if (kept_wal_put_back(&backup, &fault))
        agent_say(agent, LEVEL_INFO, "the WAL from before the rollback is back");
    else
        say_failure(agent, &fault);
    kept_wal_forget(&backup);
}
