/* Lets a node with a third of the power catch up without voting before its look for a spare
 * (C5 in coord/key_check.h).
 *
 *     the look is due --> the node listens --it is level with its peers--> a start that can vote
 *
 * A node reads its settings only when it starts, and anyone can rewrite config.toml after that. So
 * key.json says that a process might listen, until that process is known to be gone. */
#include "node/guard/key_listen.h"

#include "coord/source.h"
#include "node/guard/key_internal.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"
#include "node/state/pace.h"
#include "node/vitals/writer.h"

constexpr int64_t HEAVY_SHARE = 3; /* as in CometBFT's block sync, which rounds that down */
/* A node dials its peers within three seconds, and the first to answer can be a stuck one. */
constexpr int64_t SETTLE_MS = 5000;
constexpr int64_t STOP_AGAIN_MS = 30000;

/* --- which node listens --- */

static bool has_third_of_power(const struct agent *agent)
{
    if (agent_is_follower(agent) || !agent_in_set(agent))
        return false;
    const struct view *view = agent_view(agent);
    const int64_t own = view_validator(view, agent->core.self)->power;
    const int64_t total = view_pulse(view, view_head(view))->members_weight;
    return own >= total / HEAVY_SHARE && own < total;
}

/* A node goes by the power in its own last block, so none that it loses while it is down counts. */
void key_follow_power(struct agent *agent)
{
    struct key_check_debt *debt = &agent->guard.key.check.debt;
    const char *home = place_home(agent->settings);
    const bool is_settled =
        guard_owes_key_check(agent) && (debt->listens_first || !agent_is_in_maintenance(agent));
    if (is_settled || !home || !agent_is_ready(agent))
        return;
    const bool must_listen = has_third_of_power(agent) && !signer_check_is_of_sei(home);
    if (must_listen == debt->listens_first)
        return;
    debt->listens_first = must_listen;
    key_save_record(agent);
}

bool key_is_listening_due(const struct agent *agent)
{
    return agent->guard.key.check.debt.listens_first && key_is_check_due(agent);
}

bool key_is_node_listening(const struct agent *agent)
{
    const struct key_listening *listening = &agent->guard.key.listening;
    return !listening->is_removed && agent->vitals.run.number != listening->voting_run &&
           guard_is_node_seen_running(agent);
}

/* --- the setting --- */

static bool has_setting(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home && signer_check_is_listening(home);
}

void key_load_listening(struct agent *agent, bool might_listen)
{
    agent->guard.key.listening.is_removed = !might_listen && !has_setting(agent);
}

static void note_listener(struct agent *agent, bool might_listen)
{
    if (agent->guard.key.listening.is_removed != might_listen)
        return;
    agent->guard.key.listening.is_removed = !might_listen;
    key_save_record(agent);
}

/* A process that has not answered yet might still read the setting. */
static bool add_setting(struct agent *agent, const char *home)
{
    struct key_listening *listening = &agent->guard.key.listening;
    const struct vitals_run *run = &agent->vitals.run;
    if (!signer_check_set_listening(home, nullptr))
        return false;
    if (listening->is_removed)
        listening->voting_run = run->answers ? run->number : 0;
    note_listener(agent, true);
    return true;
}

/* Returns whether no process is left that has read the setting. A supervisor takes the start of a
 * node that runs for done. */
static bool is_listener_gone(const struct agent *agent, bool is_start)
{
    const struct vitals_run *run = &agent->vitals.run;
    return run->number == agent->guard.key.listening.voting_run || (is_start && !run->answers) ||
           guard_is_node_proven_down(agent);
}

static void remove_setting(struct agent *agent, const char *home, bool is_start)
{
    if (!signer_check_remove_listening(home, nullptr)) {
        note_listener(agent, true);
    } else if (is_listener_gone(agent, is_start)) {
        signer_check_delete_listening_state(home);
        note_listener(agent, false);
    }
}

bool key_keep_listening_setting(struct agent *agent, bool is_wanted, bool is_start)
{
    const char *home = place_home(agent->settings);
    if (!home) {
        note_listener(agent, false);
        return false;
    }
    if (is_wanted && add_setting(agent, home))
        return true;
    if (is_start || !agent->guard.key.listening.is_removed)
        remove_setting(agent, home, is_start);
    return false;
}

bool key_is_listening_stuck(const struct agent *agent)
{
    return !key_is_listening_due(agent) && has_setting(agent);
}

bool key_can_restart_listener(const struct agent *agent)
{
    const bool has_just_failed =
        *agent->node.restart.failure && zclock_mono() - agent->node.step_ms < STOP_AGAIN_MS;
    return agent->node.step == STEP_NONE && !owner_is_restarting(&agent->owner) &&
           !has_just_failed && !has_setting(agent);
}

/* --- what the node shows --- */

/* Returns for how long neither the node nor its peers have had a new block. The time does not run
 * while it is known to lack peers that are in consensus. */
static int64_t measure_still_ms(struct key_check_sync *since, const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool has_moved = since->run != run->number || since->height != run->answer.block.height;
    if (has_moved || vitals_count_peers(vitals) == 0)
        *since = (struct key_check_sync){run->answered_ms, run->answer.block.height, run->number};
    if (since->at_ms < vitals->course.reports[VITALS_PEERS].since_ms)
        since->at_ms = vitals->course.reports[VITALS_PEERS].since_ms;
    return run->answered_ms - since->at_ms;
}

static bool takes_new_blocks(const struct agent *agent)
{
    return vitals_is_node_rising(&agent->vitals) &&
           source_is_block_recent(agent->vitals.run.answer.block.time, agent_now(),
                                  agent_pace_ms(agent));
}

/* Returns the height on which the chain votes, or 0 if that is not known. Peers that are behind the
 * node do not know it, and a single one that is ahead needs a moment to send a block. */
static uint64_t find_voting_height(const struct agent *agent, int64_t still_ms)
{
    const struct height_report *peers = &agent->vitals.course.reports[VITALS_PEERS];
    const bool is_told = peers->count > 0 && peers->heard_ms > agent->vitals.run.began_ms;
    const uint64_t own = agent->vitals.run.answer.block.height, told = is_told ? peers->height : 0;
    if (told > own + 1)
        return told;
    if (takes_new_blocks(agent))
        return own + 1;
    return told >= own && still_ms >= SETTLE_MS ? told : 0;
}

enum key_listen_verdict key_judge_listening_node(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    if (!vitals->run.answers)
        return KEY_LISTEN_OPEN;
    writer_ask_peers(agent);
    const int64_t still_ms = measure_still_ms(&agent->guard.key.listening.still, vitals);
    const struct key_listen_facts facts = {.height = vitals->run.answer.block.height,
                                           .peers_height = find_voting_height(agent, still_ms),
                                           .still_ms = still_ms};
    return key_judge_listening(&agent->guard.key.check.facts, &facts);
}
