/* Clears away the look for a spare that releases up to 0.9.0 had the node make itself
 * (node/home/left_lines.h). Its debt becomes a wait for evidence (coord/witness.h).
 *
 *     INHERITED --the node is stopped--> the operator's lines return --> HELD
 *
 * The stop comes first: a supervisor would start the node without those lines, and it would vote. */
#include "node/base/recent.h"
#include "node/guard/key_internal.h"
#include "node/home/left_lines.h"
#include "node/home/places.h"

constexpr int64_t STOP_AGAIN_MS = 30'000;

void key_inherit_look(struct agent *agent, enum key_old_debt debt)
{
    const char *home = place_home(agent->settings);
    const struct left_lines left = home ? left_lines_find(home) : (struct left_lines){};
    const bool might_owe = debt == KEY_DEBT_NOT_KNOWN && (left.has_check || left.has_state);
    if (debt == KEY_DEBT_STORED || might_owe || left.has_listening) {
        key_enter_stage(agent, WITNESS_INHERITED);
        agent->guard.key.is_unsaved = true; /* key.json loses that debt */
    }
    key_restore_left_lines(agent);
}

void key_restore_left_lines(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    if (home && agent->guard.key.wait.stage != WITNESS_INHERITED)
        (void)!left_lines_restore(home, nullptr);
}

/* Returns whether the node has passed its look while no agent ran, so that it is left running. */
static bool does_node_vote(const struct agent *agent, const char *home)
{
    const struct key_reading *latest = &agent->guard.key.history.latest;
    const struct left_lines left = home ? left_lines_find(home) : (struct left_lines){};
    if (left.has_listening || left.has_state || latest->node != KEY_NODE_VOTING)
        return false;
    return latest->has_file && latest->file.height >= latest->height;
}

/* Returns whether the node is down, and no supervisor is about to start it. */
static bool does_node_stay_down(const struct agent *agent)
{
    const bool is_left_down = runtime_driver(agent->settings)->is_parent ||
                              agent->guard.signing.was_stopped || agent_is_in_maintenance(agent);
    return is_left_down && guard_is_node_proven_down(agent);
}

static void stop_node(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const bool is_free = agent->node.step == STEP_NONE || runtime_waits_at_gate(agent->runtime);
    const bool is_answer_due = is_recent(key->opened_ms, KEY_WAIT_MS);
    if (!is_free || is_answer_due || is_recent(key->wait.stop_asked_ms, STOP_AGAIN_MS))
        return;
    key->wait.stop_asked_ms = zclock_mono();
    agent_say(agent, LEVEL_INFO,
              "the node is stopped, since an earlier release has left it looking for a spare");
    agent->callbacks.ask(agent, CAUSE_RESTART, WANT_STOP);
}

void key_clear_leftovers(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const char *home = place_home(agent->settings);
    const bool can_stop =
        key->is_local && runtime_driver(agent->settings)->starts && !agent->instance.suspended;
    key->wait.trouble.text[0] = '\0';
    if (can_stop && !does_node_stay_down(agent) && !does_node_vote(agent, home)) {
        stop_node(agent);
        return;
    }
    /* A check that cannot be taken out does not keep the node from voting. */
    if (!home || left_lines_restore(home, &key->wait.trouble) ||
        !left_lines_find(home).has_listening)
        key_enter_stage(agent, WITNESS_HELD);
}
