/* Has the node look for a spare at each start after a maintenance, until it has done so
 * (coord/key_check.h).
 *
 *     a maintenance --> owed --ten blocks--> due --a verdict, or `unpause --force`--> over
 *
 * Only the debt is stored. The setting is in config.toml for as long as the check is due and the
 * node can be started, so that it also holds for the starts of systemd and Docker, and for a boot.
 * Each poll compares the file with that. */
#include <string.h>
#include <sys/stat.h>

#include "node/guard/key_internal.h"
#include "node/guard/key_scan.h"
#include "node/home/places.h"
#include "node/home/signer_check.h"
#include "node/state/pace.h"
#include "node/vitals/writer.h"
#include "proto/base/encoding.h"

/* A node says that it has caught up before it replays its WAL and makes its check. So without a
 * further block, that has to last. */
#define IN_SYNC_MS 30000
#define CHECK_TAKES_MS 3000 /* on any but a slow host */
/* A node votes on the block above its latest one, and the agent can have missed one more. */
#define UNSEEN_BLOCKS 2

/* --- the debt --- */

bool guard_owes_key_check(const struct agent *agent)
{
    return agent->guard.key.check.debt.due.ms != 0;
}

static bool is_state_known(const struct agent *agent, const struct key_reading *reading)
{
    return reading->has_file && !agent->guard.key.history.is_file_unused;
}

/* Returns when the node has stopped signing, which can be long before the maintenance. */
static struct instant find_exit_time(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    const struct instant now = agent_now(), down_since = guard_get_down_since(agent);
    struct instant exited_at = down_since.ms < now.ms ? down_since : now;
    struct stat about;
    if (key->state_path && !key->history.is_file_unused && stat(key->state_path, &about) == 0 &&
        about.st_mtime > 0 && about.st_mtime < exited_at.ms / 1000)
        exited_at.ms = (int64_t)about.st_mtime * 1000;
    return exited_at;
}

/* Notes from when the check is due, unless no spare can have the node's key. On a chain that can
 * idle, the blocks might come at the busy pace. */
static void incur_check(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_reading now = key_begin_reading(agent);
    if (!key->is_local || !runtime_driver(agent->settings)->starts ||
        (agent_is_follower(agent) && now.file.height == 0))
        return;
    uint64_t last =
        is_state_known(agent, &now) ? now.file.height : vitals_get_height(&agent->vitals);
    const struct instant exited_at = find_exit_time(agent);
    key->check.debt = (struct key_check_debt){
        .exited_at = exited_at,
        .due = instant_after(exited_at, KEY_CHECK_AFTER_BLOCKS * pace_measure(agent).busy_ms),
        .due_height = last > 0 ? last + KEY_CHECK_AFTER_BLOCKS : 0,
        .listens_first = key->check.debt.listens_first};
    key_save_record(agent);
}

/* Forgets what the node's starts have shown, and keeps the debt. */
static void forget_findings(struct key_check *check)
{
    *check = (struct key_check){.debt = check->debt, .is_removed = check->is_removed};
}

void guard_end_key_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    bool was_owed = guard_owes_key_check(agent);
    check->debt = (struct key_check_debt){.listens_first = check->debt.listens_first};
    forget_findings(check);
    if (was_owed)
        key_save_record(agent);
}

void key_restart_check(struct agent *agent)
{
    if (agent->guard.key.check.facts.has_hit)
        guard_forget_failure_cause(agent); /* or the next search of the log would meet it again */
    if (agent->guard.key.check.is_armed && agent->guard.key.evidence.is_open)
        guard_end_key_check(agent); /* the bar keeps its outcome for the previous key */
    forget_findings(&agent->guard.key.check);
}

bool key_is_check_due(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    if (!guard_owes_key_check(agent) || !agent->guard.key.is_local || agent->instance.suspended)
        return false;
    return check->is_armed || agent_now().ms >= check->debt.due.ms ||
           (check->debt.due_height > 0 &&
            vitals_find_head(&agent->vitals) >= check->debt.due_height);
}

/* Returns whether a boot ends the maintenance, and there has been no time to start a spare. */
static bool is_brief_reboot(const struct agent *agent)
{
    return *agent->turn.until_boot &&
           instant_since(agent_now(), find_exit_time(agent)) < KEY_CHECK_REBOOT_MS;
}

/* A debt too many costs nothing, so it needs no proof of the stop: a tool can hold the
 * databases. */
void guard_follow_maintenance(struct agent *agent)
{
    bool is_silent = agent->node.step == STEP_NONE && !agent->vitals.run.answers;
    forget_findings(&agent->guard.key.check);
    key_follow_power(agent);
    if (!guard_owes_key_check(agent) && (is_silent || !guard_is_node_seen_running(agent)) &&
        !is_brief_reboot(agent))
        incur_check(agent);
}

/* --- the setting --- */

/* Returns whether the node is kept down until the operator acts. Its settings are his then, and he
 * might copy them to the spare. */
static bool is_kept_down(const struct agent *agent)
{
    return (agent_is_in_maintenance(agent) && !*agent->turn.until_boot) ||
           (guard_signs_elsewhere(agent) && guard_is_node_proven_down(agent));
}

static void remove_setting(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    const char *home = place_home(agent->settings);
    if (!check->is_removed)
        check->is_removed = !home || signer_check_remove(home, NULL);
}

/* Sets the check for the starts from now on. If that fails, it stays owed. */
static void arm_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    check->is_removed = false;
    check->trouble.text[0] = '\0';
    if (!key_can_judge_check(agent) ||
        !signer_check_set(place_home(agent->settings), &check->trouble) || check->is_armed)
        return;
    check->is_armed = true;
    check->first_falls = check->judged_falls = runtime_falls(agent->runtime);
    if (check->debt.due.ms > agent_now().ms) { /* the next agent might see no heights */
        check->debt.due = agent_now();
        key_save_record(agent);
    }
}

void key_keep_check_setting(struct agent *agent)
{
    if (key_keep_listening_setting(agent, key_is_listening_due(agent) && !is_kept_down(agent),
                                   false))
        return;
    if (!guard_owes_key_check(agent) || is_kept_down(agent))
        remove_setting(agent);
    else if (key_is_check_due(agent))
        arm_check(agent);
}

/* --- what the node shows --- */

/* Discards the node's answers so far. A late one can be from before its check. */
static void await_new_answer(struct key_check *check)
{
    check->asks_since_ms = zclock_mono();
    check->facts.shown = (struct key_check_block){};
}

void guard_take_key_news(struct agent *agent, const struct node_line *line)
{
    struct key_check *check = &agent->guard.key.check;
    uint64_t height = 0;
    if (!check->is_armed)
        return;
    if (!reason_read_found_signature(line, &height)) {
        check->has_other_failure |= node_words_are_last(line);
        return;
    }
    if (!check->facts.has_hit)
        await_new_answer(check);
    check->facts.has_hit = true;
    if (height > check->facts.hit_height)
        check->facts.hit_height = height;
}

bool key_check_needs_answers(const struct agent *agent)
{
    const struct key_check_facts *facts = &agent->guard.key.check.facts;
    return facts->has_hit || facts->might_hide_hit;
}

void key_take_check_answer(struct agent *agent, const struct key_reading *reading)
{
    struct key_check *check = &agent->guard.key.check;
    if (!key_check_needs_answers(agent) || reading->height == 0 ||
        reading->at_ms <= check->asks_since_ms)
        return;
    if (check->facts.shown.height == 0)
        check->facts.shown = (struct key_check_block){reading->height, reading->block_time};
    if (check->facts.might_hide_hit)
        writer_ask_peers(agent);
}

/* Returns whether the node's latest answer is a status with its key. The block that stands in for a
 * status that has failed does not tell whether the node is catching up. */
static bool has_node_shown_key(const struct agent *agent)
{
    char address[sizeof agent->guard.key.address];
    hex_encode_upper(agent->vitals.run.answer.address, ADDRESS_SIZE, address);
    return agent->vitals.run.answers && strcmp(address, agent->guard.key.address) == 0 &&
           !key_is_answer_foreign(agent);
}

void key_follow_joining(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    const struct vitals_run *run = &agent->vitals.run;
    if (!guard_owes_key_check(agent) || !has_node_shown_key(agent) || key_is_node_listening(agent))
        return;
    if (run->answer.is_catching_up)
        check->in_sync = (struct key_check_sync){};
    else if (check->in_sync.run != run->number)
        check->in_sync =
            (struct key_check_sync){run->answered_ms, run->answer.block.height, run->number};
    else if (run->answer.block.height > check->in_sync.height ||
             run->answered_ms - check->in_sync.at_ms >= IN_SYNC_MS)
        check->facts.has_joined = true;
}

bool key_awaits_check_verdict(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    return check->is_armed && runtime_falls(agent->runtime) > check->judged_falls;
}

/* Returns whether a hit could have gone unseen. A wrapper in a unit or a container can send the
 * node's output anywhere, which shows only in exits that keep coming without a word. */
static bool might_log_hide_hit(const struct agent *agent)
{
    const struct key_check *check = &agent->guard.key.check;
    uint32_t least = node_log_is_available(&agent->guard.cause.log) ? KEY_CHECK_EXITS_MAX : 1;
    return !check->facts.has_hit && !check->has_other_failure && check->exits >= least &&
           !runtime_driver(agent->settings)->is_parent;
}

/* An exit within a start is none of the runtime's falls, and shows in the next start. */
static void gather_exits(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    uint64_t falls = runtime_falls(agent->runtime) - check->first_falls;
    uint32_t exits = check->starts > falls + 1 ? check->starts - 1 : (uint32_t)falls;
    if (exits > check->exits && !check->facts.has_hit) {
        await_new_answer(check);
        check->exits_before_hit = exits;
    }
    check->exits = exits;
    check->facts.hit_exits = exits - check->exits_before_hit;
    check->facts.might_hide_hit = might_log_hide_hit(agent);
}

static void gather_facts(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_check_facts *facts = &key->check.facts;
    const struct key_reading now = key_begin_reading(agent);
    const struct height_report *peers = &agent->vitals.course.reports[VITALS_PEERS];
    struct key_signature found = {};
    if (key->check.is_armed)
        gather_exits(agent);
    facts->is_state_known = is_state_known(agent, &now);
    facts->last_height =
        height_before(height_at(key->check.debt.due_height), KEY_CHECK_AFTER_BLOCKS).n;
    if (facts->is_state_known) {
        facts->last_height = now.file.height > now.copy.height ? now.file.height : now.copy.height;
        facts->last_height += !now.is_file_exact;
    }
    facts->exited_at = key->check.debt.exited_at;
    facts->is_key_quiet = key_scan_shows_no_signer(key->scan);
    facts->is_searched =
        key_scan_find_own_signature(key->scan, facts->last_height, facts->shown.height, &found);
    facts->found = (struct key_check_block){found.point.height, found.time};
    facts->peers_height = peers->heard_ms > key->check.asks_since_ms ? peers->height : 0;
}

/* --- the verdict --- */

/* Not every supervisor starts a node again, and the others take their time. */
static void restart_now(struct agent *agent)
{
    if (agent_node_is_wanted(agent) && !agent_upgrade_has_node(agent))
        agent->callbacks.ask(agent, CAUSE_RESTART, WANT_STOP);
}

/* Returns whether only a further start can show whose the hit is, or that there is one. A node that
 * was in sync for seconds before it went has more likely been stopped by its operator. */
static bool needs_further_start(const struct key_check *check, const struct vitals_run *run)
{
    const bool was_in_sync = check->in_sync.run == run->number &&
                             run->answered_ms - check->in_sync.at_ms >= CHECK_TAKES_MS;
    return check->facts.has_hit ||
           (!check->has_other_failure && !was_in_sync && check->exits <= KEY_CHECK_EXITS_MAX);
}

/* Notes how far the node had signed at its own hit, where no signing state leaves such notes. A
 * node whose first peer was stuck takes a spare's blocks later, and only that note shows that their
 * signatures are not its own. */
static void note_own_hit(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_check_facts *facts = &key->check.facts;
    if (facts->is_state_known || key->history.note_count > 0)
        return;
    uint64_t stored = facts->hit_height + (facts->last_height == 0 ? KEY_CHECK_BLOCKS : 0);
    if (stored < facts->last_height)
        stored = facts->last_height;
    if (stored < facts->shown.height)
        stored = facts->shown.height;
    const int64_t now_ms = zclock_mono(), hit_ms = key->check.asks_since_ms;
    const struct key_note note = {.highest = {stored + UNSEEN_BLOCKS, UINT32_MAX, UINT32_MAX},
                                  .since_ms = hit_ms,
                                  .until_ms = hit_ms,
                                  .clock_offset_ms = agent_now().ms - now_ms};
    key_restore_note(&key->history, note, now_ms);
}

static void say_no_spare_found(struct agent *agent)
{
    agent_say(agent, LEVEL_INFO,
              "the node has found no spare's signature, and starts again without that check");
}

/* Lets a node that listens vote again, once it has shown enough or nothing is owed any more. */
static void follow_listening_node(struct agent *agent)
{
    if (key_is_listening_due(agent)) {
        gather_facts(agent);
        const enum key_listen_verdict verdict = key_judge_listening_node(agent);
        if (verdict == KEY_LISTEN_OPEN)
            return;
        if (verdict == KEY_LISTEN_AWAITED) {
            say_no_spare_found(agent);
            guard_end_key_check(agent);
        } else {
            arm_check(agent); /* before the other setting goes */
            agent->guard.key.check.debt.listens_first = false;
            key_save_record(agent);
        }
    }
    key_keep_check_setting(agent);
    if (key_can_restart_listener(agent))
        restart_now(agent);
}

static void judge_check(struct agent *agent)
{
    struct key_check *check = &agent->guard.key.check;
    bool has_exited = key_awaits_check_verdict(agent);
    check->judged_falls = agent->vitals.exits.count;
    gather_facts(agent);
    switch (key_judge_check(&check->facts)) {
    case KEY_CHECK_OPEN:
        if (has_exited && needs_further_start(check, &agent->vitals.run) &&
            runtime_health(agent->runtime) == RUNTIME_DOWN)
            restart_now(agent);
        break;
    case KEY_CHECK_PASSED:
        guard_end_key_check(agent);
        break;
    case KEY_CHECK_FOREIGN:
        key_take_foreign_signature(
            agent,
            (struct key_signature){.point.height = check->facts.hit_height, .time = agent_now()});
        break;
    case KEY_CHECK_OWN:
        say_no_spare_found(agent);
        note_own_hit(agent);
        guard_end_key_check(agent);
        remove_setting(agent);
        restart_now(agent);
        break;
    }
}

/* A version on trial gets its exit excused before the verdict ends the check. */
static bool is_exit_explained(const struct agent *agent)
{
    const struct vitals_exits *exits = &agent->vitals.exits;
    const bool is_searched = (!agent->runtime || runtime_falls(agent->runtime) == exits->count) &&
                             agent->guard.cause.searched_run == exits->latest_run &&
                             !node_log_is_reading(&agent->guard.cause.log);
    return is_searched && (!guard_is_on_trial(agent) || agent->node.untold_exits == 0);
}

void key_poll_check(struct agent *agent)
{
    key_follow_power(agent);
    if (agent->instance.suspended)
        guard_end_key_check(agent);
    else if (agent_is_in_maintenance(agent))
        guard_follow_maintenance(agent);
    else if (key_is_node_listening(agent) && !guard_signs_elsewhere(agent))
        follow_listening_node(agent);
    else if (guard_owes_key_check(agent) && !guard_signs_elsewhere(agent) &&
             is_exit_explained(agent))
        judge_check(agent);
    key_keep_check_setting(agent);
}

void key_prepare_check(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_check *check = &key->check;
    if (check->facts.has_joined || key_scan_shows_no_signer(key->scan))
        guard_end_key_check(agent);
    check->in_sync = (struct key_check_sync){};
    if (key_keep_listening_setting(agent, key_is_listening_due(agent), true)) {
        agent_say(agent, LEVEL_INFO, "the node catches up without voting, to look for a spare");
        return;
    }
    if (!key_is_check_due(agent)) {
        check->is_removed = false; /* restored settings can have it */
        remove_setting(agent);
        return;
    }
    arm_check(agent);
    if (check->is_armed && check->starts++ == 0)
        agent_say(agent, LEVEL_INFO, "the node looks for a spare's signature before it signs");
}
