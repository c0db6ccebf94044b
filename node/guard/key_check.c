/* Has the node look for a second signer at its first start after a maintenance (coord/key_check.h).
 *
 *     a maintenance --> owed --a start, ten blocks later--> armed --a verdict, or `unpause --force`--> over
 *
 * Only the debt is stored. The setting is in config.toml while a start might need it, and each new
 * agent takes it out unless that is still so. */
#include <sys/stat.h>

#include "node/guard/key_internal.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"
#include "node/state/pace.h"

/* A node says that it has caught up just before its check, so that has to last. */
#define IN_SYNC_MS 3000

/* --- the debt --- */

/* Returns whether the agent starts a validator's node that signs by its own files, and sees that
 * node's exits. Otherwise it could not take the check out after a hit on the node's own signature. */
static bool can_node_check(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    return key->is_local && key->history.latest.has_file && !key->history.is_file_unused &&
           runtime_driver(agent->settings)->starts && !agent->instance.suspended &&
           (node_log_is_available(&agent->guard.cause.log) ||
            settings_given(agent->settings, SETTING_COMMAND_HEALTH));
}

/* Returns whether the validator is in the set, so that a spare would sign in its blocks. */
static bool has_stayed_in_set(const struct agent *agent)
{
    if (agent_is_ready(agent))
        return !agent_is_follower(agent) && agent_in_set(agent);
    return agent->guard.key.check.due.ms != 0 ||
           (settings_chain(agent->settings)->kind == CHAIN_OPEN &&
            agent->guard.key.history.latest.file.height > 0);
}

/* Notes from when the check is due. The node has stopped when it last wrote its signing state,
 * which can be long before the maintenance. */
static void incur_check(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct instant stopped = agent_now();
    struct stat about;
    if (key->state_path && stat(key->state_path, &about) == 0 && about.st_mtime < stopped.ms / 1000)
        stopped.ms = (int64_t)about.st_mtime * 1000;
    key->check.due = instant_after(stopped, KEY_CHECK_AFTER_BLOCKS * pace_measure(agent).usual_ms);
    key->check.due_height = key->history.latest.file.height + KEY_CHECK_AFTER_BLOCKS;
    key_save_record(agent);
}

void key_end_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    bool was_owed = check->due.ms != 0;
    *check = (struct key_check){.is_removed = check->is_removed};
    if (was_owed)
        key_save_record(agent);
}

bool guard_will_node_check_key(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    uint64_t head = agent->feed ? feed_head(agent->feed).n : 0;
    if (check->due.ms == 0 || !can_node_check(agent))
        return false;
    if (head > 0 && guard_get_key_sight(agent).has_answer)
        return head >= check->due_height;
    return head >= check->due_height || agent_now().ms >= check->due.ms;
}

/* --- the setting --- */

void key_remove_check_setting(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    const char *home = place_home(agent->settings);
    if (!check->is_removed)
        check->is_removed = !home || signer_check_remove(home, NULL);
}

/* Returns whether a start could come that does not pass the gate, or the node that was started
 * might not have read its settings yet. A late answer can be from the run before an exit. A new
 * agent leaves what the previous one has set, since the supervisor does not wait for it. */
static bool is_setting_needed(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    if (check->due.ms == 0 || agent_is_in_maintenance(agent) ||
        (guard_signs_elsewhere(agent) && guard_is_node_down(agent, DOWN_PROVEN)))
        return false;
    return !runtime_driver(agent->settings)->is_parent ||
           (check->is_armed && (check->starts > 1 || check->facts.shown_height == 0));
}

/* Sets the check for the starts from now on, or ends the debt if it is not due or cannot be set. */
static void arm_check(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_check *check = &key->check;
    struct fault fault;
    if (!check->is_armed && !guard_will_node_check_key(agent)) {
        key_end_check(agent);
        return;
    }
    check->is_removed = false;
    if (!signer_check_set(place_home(agent->settings), &fault)) {
        agent_say(agent, LEVEL_UNUSUAL, "the node cannot look for a spare before it signs: %s",
                  fault.text);
        key_end_check(agent);
        return;
    }
    check->state = key->history.latest.file;
    if (check->is_armed)
        return;
    agent_say(agent, LEVEL_INFO, "the node looks for a spare's signature before it signs");
    check->is_armed = true;
    check->armed_ms = zclock_mono();
    check->first_falls = check->judged_falls = runtime_falls(agent->runtime);
}

void key_prepare_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    if (check->is_armed && signing_is_lower(check->state, agent->guard.key.history.latest.file))
        key_end_check(agent); /* the node has voted since the latest poll */
    if (check->due.ms != 0 && place_home(agent->settings))
        arm_check(agent);
    if (check->is_armed) {
        check->starts++;
        return;
    }
    check->is_removed = false; /* restored settings can have it */
    key_remove_check_setting(agent);
}

/* --- the verdict --- */

void guard_take_key_news(struct agent *agent, const struct node_line *line)
{
    struct key_check *check = &agent->guard.key.check;
    uint64_t height = 0;
    if (!check->is_armed)
        return;
    if (!reason_read_found_signature(line, &height)) {
        check->facts.has_other_failure |= node_words_are_last(line);
        return;
    }
    check->facts.has_hit = true;
    if (height > check->facts.hit_height)
        check->facts.hit_height = height;
}

bool key_awaits_check_verdict(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    return check->is_armed && runtime_falls(agent->runtime) > check->judged_falls;
}

/* Adds what the node has signed and shown, and how often it has exited. */
static void gather_check_facts(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    struct key_check_facts *facts = &check->facts;
    const struct guard_progress *progress = &agent->guard.progress;
    const struct key_reading now = key_begin_reading(agent);
    uint64_t falls = runtime_falls(agent->runtime) - check->first_falls;
    uint64_t exits = check->starts > falls + 1 ? check->starts - 1 : falls;
    bool answers = progress->answers && progress->shown_ms > check->armed_ms;
    if (exits > facts->exits)
        check->exited_ms = now.at_ms;
    facts->exits = (uint32_t)exits;
    facts->signed_height = now.file.height > now.copy.height ? now.file.height : now.copy.height;
    facts->signed_height += !now.is_file_exact;
    if (answers && progress->height > facts->shown_height)
        facts->shown_height = progress->height;
    facts->has_shown_on_retry |=
        answers && exits > 0 && progress->shown_ms > check->exited_ms + IN_SYNC_MS / 3;
    if (!answers || progress->catches_up)
        check->in_sync_ms = 0;
    else if (check->in_sync_ms == 0)
        check->in_sync_ms = now.at_ms;
    facts->has_passed =
        signing_is_lower(check->state, now.file) ||
        (check->in_sync_ms != 0 && progress->shown_ms - check->in_sync_ms >= IN_SYNC_MS);
}

/* Not every supervisor starts a node again, and the others take their time. */
static void restart_now(struct agent *agent)
{
    if (agent_node_is_wanted(agent) && !agent_upgrade_has_node(agent))
        agent->callbacks.ask(agent, CAUSE_RESTART, WANT_STOP);
}

static void judge_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    const struct key_check_facts *facts = &check->facts;
    gather_check_facts(agent);
    bool has_exited = check->judged_falls < agent->guard.cause.falls;
    bool might_be_hit = !facts->has_other_failure && facts->exits < KEY_CHECK_EXITS_MAX;
    check->judged_falls = agent->guard.cause.falls;
    switch (key_judge_check(facts)) {
    case KEY_CHECK_OPEN:
        if (has_exited && might_be_hit && runtime_health(agent->runtime) == RUNTIME_DOWN)
            restart_now(agent);
        break;
    case KEY_CHECK_PASSED:
        key_end_check(agent);
        break;
    case KEY_CHECK_FOREIGN:
        key_take_foreign_signature(
            agent, (struct key_signature){.point.height = facts->hit_height, .time = agent_now()});
        break;
    case KEY_CHECK_DROPPED:
        agent_say(agent, LEVEL_INFO,
                  "the node has found no spare's signature, and starts again without that check");
        key_end_check(agent);
        key_remove_check_setting(agent);
        restart_now(agent);
        break;
    }
}

/* Keeps the debt in line with a maintenance. One that a boot ends is no time for a spare. */
static void follow_maintenance(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    *check = (struct key_check){
        .due = check->due, .due_height = check->due_height, .is_removed = check->is_removed};
    if (!has_stayed_in_set(agent) || (*agent->turn.until_boot && check->due.ms == 0))
        key_end_check(agent);
    else if (check->due.ms == 0 && can_node_check(agent) && !guard_is_node_seen_running(agent))
        incur_check(agent);
}

/* A version on trial gets its exit excused before the verdict ends the check. */
void key_poll_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    if (agent->instance.suspended)
        key_end_check(agent);
    else if (agent_is_in_maintenance(agent))
        follow_maintenance(agent);
    else if (check->is_armed && !guard_signs_elsewhere(agent) &&
             !node_log_is_reading(&agent->guard.cause.log) &&
             (!guard_is_on_trial(agent) || agent->node.falls >= runtime_falls(agent->runtime)))
        judge_check(agent);
    else if (check->due.ms != 0 && !check->is_armed && !guard_is_node_down(agent, DOWN_PROVEN) &&
             agent->guard.key.history.latest.at_ms != 0)
        arm_check(agent); /* the previous agent, or someone else, has started the node */
    if (!is_setting_needed(agent))
        key_remove_check_setting(agent);
}
