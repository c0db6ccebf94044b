/* Adds to each start what is known of the key, and makes it wait for the nodes that could know more
 * (coord/key.h). */
#include "node/guard/key_internal.h"
#include "node/guard/key_scan.h"

#define GATE_GAP_MS 1500 /* a start that waits asks more often than this */
#define SAME_START_MS 30000
#define AFTER_START_MS 120000 /* for so long the node is read in haste, unless it answers */

/* Returns for how long the agent has been unable to tell whose the key's latest signatures are, or
 * -1 if it can tell. In an upgrade the other nodes are down too, and nothing is gained by waiting
 * for them. */
static int64_t measure_doubt_ms(const struct agent *agent, const struct key_sight *sight)
{
    const struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    bool has_run = key->has_seen_node_run || key->history.voting_at > 0;
    if (agent_node_is_upgrading(agent))
        return -1;
    if (!has_run && now_ms - key->opened_ms < KEY_FIRST_WAIT_MS)
        return now_ms - key->opened_ms;
    return key_knows_state(&key->history) ? -1
                                          : key_measure_doubt_ms(sight, key->gate_since_ms, now_ms);
}

void key_hasten(struct agent *agent)
{
    const int64_t until_ms = zclock_mono() + GATE_GAP_MS;
    if (agent->guard.key.hastes_until_ms < until_ms)
        agent->guard.key.hastes_until_ms = until_ms;
}

/* Asks the sources, and returns whether the start has to wait for them. Bars it if the key keeps
 * signing in that time. */
static bool await_evidence(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    key_hasten(agent);
    key_ask_sources(agent);
    const struct key_sight sight = guard_get_key_sight(agent);
    int64_t doubt_ms = measure_doubt_ms(agent, &sight);
    const int64_t waited_ms = now_ms - key->gate_since_ms;
    const bool needs_blocks = !agent_node_is_upgrading(agent) && !key_knows_state(&key->history);
    if ((doubt_ms >= 0 && key_keeps_signing(&sight, key->gate_since_ms)) ||
        (needs_blocks && key->is_gate_interrupted &&
         key_has_signed_through_stall(&sight, key->gate_began)))
        key_bar_starts(agent);
    return key_delays_start(&sight, waited_ms, doubt_ms) ||
           (needs_blocks && key_awaits_answer_after_stall(&sight, waited_ms));
}

/* Returns the latest time that the node's own signature can bear, by this host's clock or the
 * chain's. */
static struct instant date_wait(const struct guard_key *key)
{
    const int64_t at_ms =
        key->current_ms > key->gate_since_ms ? key->current_ms : key->gate_since_ms;
    const struct instant here = {agent_now().ms - (zclock_mono() - at_ms)};
    const struct instant there = key_date_moment(&key->history, at_ms);
    return here.ms > there.ms ? here : there;
}

/* Notes that a start asks, and returns whether it has asked before. One start asks several times,
 * before and after its hooks, and waits only once. A spare can have begun during a stall, so the
 * wait begins again after one. A node that has shown the chain's head can have signed by itself. */
static bool follow_wait(struct guard_key *key, enum start_answer before)
{
    const int64_t now_ms = zclock_mono();
    const bool has_just_asked =
        key->gate_since_ms != 0 && stall_measure_awake_ms(key->gate_asked_ms) < SAME_START_MS;
    const bool has_stalled = stall_has_come_since(key->gate_asked_ms);
    const bool is_same_start =
        has_just_asked && !has_stalled && (start_is_allowed(before) || start_is_delayed(before));
    const bool is_resumed = has_just_asked && has_stalled && before == START_NOT_BEFORE_EVIDENCE;
    key->is_gate_interrupted = (is_resumed || (is_same_start && key->is_gate_interrupted)) &&
                               key->current_ms <= key->gate_asked_ms;
    if (!is_same_start)
        key->gate_since_ms = now_ms;
    key->gate_asked_ms = now_ms;
    if (!key->is_gate_interrupted)
        key->gate_began = date_wait(key);
    return is_same_start;
}

void guard_add_key_facts(struct agent *agent, struct start_facts *facts)
{
    struct guard_key *key = &agent->guard.key;
    key_identify(agent);
    const bool is_same_start = follow_wait(key, agent->guard.answer);
    if (key->is_local && !guard_awaits_key_release(agent) && !key_is_node_current(agent)) {
        if (!is_same_start)
            key_scan_retry_sources(key->scan);
        facts->awaits_evidence = await_evidence(agent);
    }
    facts->awaits_evidence |= !key_follow_wait(agent);
    facts->signs_elsewhere = guard_signs_elsewhere(agent);
    facts->has_left_its_state = key->is_local && key->is_in_doubt;
}

void guard_note_key_start(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_reading reading = key_begin_reading(agent);
    reading.node = key_judge_unheard_node(agent);
    reading.is_running = guard_is_node_seen_running(agent);
    key_end_reading(agent, &reading);
    key_note_start(&key->history);
    key_note_witnessed_start(agent);
    key_restore_left_lines(agent);
    key->gate_since_ms = key->current_ms = 0;
    key->has_seen_node_run = true;
    key->hastes_until_ms = reading.at_ms + AFTER_START_MS;
    wake_set(key->wake, 0);
}

struct instant guard_get_down_since(const struct agent *agent)
{
    const struct key_history *history = &agent->guard.key.history;
    return history->idle_since_ms != 0 ? key_find_idle_since(history) : agent_now();
}
