/* Lets a node with a third of the power catch up without voting before its look for a spare
 * (C5 in coord/key_check.h).
 *
 *     the look is due --> the node listens --it is level with its peers--> a start that can vote
 *
 * A node reads its settings only when it starts. So the line in config.toml stays for as long as a
 * process listens, and tells the next agent that this process needs a restart. */
#include "node/guard/key_internal.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"
#include "node/vitals/writer.h"

constexpr int64_t HEAVY_SHARE = 3; /* as in CometBFT's block sync, which rounds that down */

bool key_must_listen_first(const struct agent *agent)
{
    if (!agent_is_ready(agent) || agent_is_follower(agent) || !agent_in_set(agent))
        return false;
    const struct view *view = agent_view(agent);
    const int64_t own = view_validator(view, agent->core.self)->power;
    const int64_t total = view_pulse(view, view_head(view))->members_weight;
    return own >= total / HEAVY_SHARE && own < total;
}

/* --- the setting --- */

static bool has_setting(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home && !agent->guard.key.listening.is_removed && signer_check_is_listening(home);
}

bool key_is_node_listening(const struct agent *agent)
{
    return has_setting(agent) && guard_is_node_seen_running(agent) &&
           agent->vitals.run.number != agent->guard.key.listening.voting_run;
}

/* A process that has not answered yet might still read the setting. */
static bool add_setting(struct agent *agent, const char *home)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (signer_check_is_listening(home))
        return true;
    agent->guard.key.listening.voting_run = run->answers ? run->number : 0;
    return signer_check_set_listening(home, nullptr);
}

bool key_keep_listening_setting(struct agent *agent, bool is_wanted, bool is_start)
{
    struct key_listening *listening = &agent->guard.key.listening;
    const char *home = place_home(agent->settings);
    if (!home)
        return false;
    if (is_wanted) {
        listening->is_removed = false;
        return add_setting(agent, home);
    }
    if (is_start || (!listening->is_removed && !key_is_node_listening(agent)))
        listening->is_removed = signer_check_remove_listening(home, nullptr);
    return false;
}

/* --- what the node shows --- */

/* Returns for how long the node has had no new block, and has not been known to lack peers. */
static int64_t measure_still_ms(struct key_check_sync *since, const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    if (since->run != run->number || since->height != run->answer.block.height ||
        vitals_count_peers(vitals) == 0)
        *since = (struct key_check_sync){run->answered_ms, run->answer.block.height, run->number};
    return run->answered_ms - since->at_ms;
}

enum key_listen_verdict key_judge_listening_node(struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const struct height_report *peers = &vitals->course.reports[VITALS_PEERS];
    struct key_check_sync *since = &agent->guard.key.listening.still;
    if (!vitals->run.answers)
        return KEY_LISTEN_OPEN;
    writer_ask_peers(agent);
    const int64_t still_ms = measure_still_ms(since, vitals);
    const struct key_listen_facts facts = {
        .height = vitals->run.answer.block.height,
        .peers_height = peers->heard_ms > vitals->run.began_ms ? peers->height : 0,
        .still_ms = still_ms};
    return key_judge_listening(&agent->guard.key.check.facts, &facts);
}
