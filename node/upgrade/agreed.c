/* Keeps the node's app.toml, its supervisor and its turn in line with the record of an upgrade at
 * an agreed height (agreed.h). */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/guard/boot_bar.h"
#include "node/guard/guard.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/versions.h"
#include "node/state/pace.h"

#define REFUSED_AGAIN_MS 5000
#define TURN_AGAIN_MS 60000 /* after a turn that has failed, or that the operator has cancelled */
#define TURN_TRIES 8        /* that should still fit before the height */
#define WANTED_MS 30000     /* for which the node is watched before a plan is taken */
#define CRASHED_MS 10000 /* of silence, by which the node's output has been searched for a halt */
#define BEYOND_BLOCKS 3  /* that a node with its halt height does not reach, even if restarted */

/* --- the record --- */

/* Returns why the plan is not needed any more, or NULL. */
static const char *find_reason_to_drop(const struct agent *agent,
                                       const struct agreed_record *record,
                                       const struct agreed_sight *sight)
{
    const struct query_plan *voted = plan_find_scheduled(agent, METHOD_AT_HEIGHT);
    bool is_open = record->stage == AGREED_PLANNED || record->stage == AGREED_MISSED;
    /* After a missed height, only the turn's signature shows that the data fit the version. */
    bool can_fail = record->stage == AGREED_MISSED && guard_has_previous_version(agent) &&
                    (!agent->turn.started || !coord_between_turns(agent->core.memory.state));
    if (is_open && !can_fail && versions_is_current(agent, &record->plan))
        return "its version has been installed in a different way";
    if (record->stage == AGREED_PLANNED && voted && (uint64_t)voted->height == record->plan.height)
        return "the chain has scheduled a plan for that height, which halts the node by itself";
    if (record->stage == AGREED_HALTED && !versions_is_current(agent, &record->plan) &&
        !life_owes_install(&agent->owner.life) && sight->answers &&
        sight->applied > record->plan.height + BEYOND_BLOCKS)
        return "someone else has taken the node beyond that height";
    if (record->stage == AGREED_INSTALLED && !versions_is_current(agent, &record->plan) &&
        era_is_running_version_earlier(agent))
        return "a version from before it has been put back; if the chain has upgraded, "
               "`stagger reboot --to` installs the new one again";
    return NULL;
}

/* Returns whether the node has crashed while its supervisor's restarts are off for the plan, so
 * that the agent has to do what that would. If it has stopped while no agent ran, only its exit
 * status tells a crash from the operator's stop. */
static bool has_crashed_unattended(const struct agent *agent, const struct agreed_sight *sight)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const struct vitals_exits *exits = &agent->vitals.exits;
    bool has_exited = sight->silent_ms >= CRASHED_MS && agent->vitals.process.has_exited;
    if (agent->vitals.process.state != VITALS_PROCESS_DOWN)
        return false;
    bool has_crashed = keeper_get_facts(boot_bar_get_keeper(agent))->has_crashed;
    if (!boot_bar_owes_policy(agent) || !agent->node.agreed.fears_restarts)
        return has_exited && (exits->count > 0 || has_crashed) && agreed_is_unit_unattended(agent);
    return exits->latest_run > agreed->exited_run || (has_exited && has_crashed);
}

/* Says that the agent cannot tell whether the node has halted, and what to type in either case. */
static struct agent_reason explain_unseen_halt(void)
{
    struct agent_reason why =
        reason_format(AGREED_TROUBLE, true,
                      "the node is down, and nothing shows whether it has halted at that height");
    why = reason_advise(why, advice_mention(SHELL_LINE("stagger", "upgrade", "go"),
                                            "if it has, install the new version"));
    return reason_advise(
        why, advice_mention(SHELL_LINE("stagger", "reboot"), "otherwise start the old one"));
}

static struct agent_reason explain_overruled_height(const struct agreed_record *record)
{
    return reason_advise(
        reason_format(AGREED_TROUBLE, true,
                      "the node was restarted with halt-height = %" PRIu64
                      " in app.toml, and reports %" PRIu64,
                      record->written, record->loaded),
        advice_mention(SHELL_LINE("stagger", "reboot"),
                       "remove the flag or variable that overrules that file, or correct "
                       "process.home, and then restart it"));
}

/* Advances the stage by what has happened to the node and its version. */
static void follow_node(struct agent *agent, bool ours, bool is_starting)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_record next = agreed->record;
    const struct agreed_sight sight = agreed_node_get_sight(agent, ours, is_starting);
    const char *reason = find_reason_to_drop(agent, &next, &sight);
    if (reason) {
        agent_say(agent, LEVEL_UNUSUAL, "upgrade %s at height %" PRIu64 " is dropped: %s",
                  name_shorten(next.plan.name).text, next.plan.height, reason);
        if (next.stage == AGREED_INSTALLED && life_is_about(&agent->owner.life, &next.plan))
            at_height_note(agent, LIFE_UPGRADE_IS_OVER, &next.plan);
        agreed_cancel_plan(&next);
    }
    agreed_judge_node(&next, &sight);
    if (versions_is_current(agent, &next.plan))
        agreed_take_event(&next, AGREED_VERSION_IS_INSTALLED);
    if (ours && next.stage != AGREED_HALTED && next.stage != AGREED_INSTALLED &&
        has_crashed_unattended(agent, &sight))
        agreed_take_event(&next, AGREED_START_IS_WANTED);
    agreed_follow_evidence(agent, &next, ours, is_starting);
    agreed->exited_run = agent->vitals.exits.latest_run;
    (void)agreed_commit(agent, &next);
}

/* --- the supervisor --- */

/* Returns whether the supervisor must not restart the node, since that might halt and then execute
 * a further block. The boot bar switches a container's restarts off for so long. */
static bool could_restart_do_harm(const struct agent *agent)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    bool might_halt = agreed_find_wanted_height(record) > 0 || record->written > 0 ||
                      agreed_owes_restart(record, agreed_node_get_pid(agent));
    return might_halt && record->sdk != SDK_STAYS;
}

/* Returns whether nothing is known to restart a node that must not be. */
static bool are_restarts_harmless(const struct agent *agent)
{
    const struct keeper_facts *keeper = keeper_get_facts(boot_bar_get_keeper(agent));
    return keeper->is_known && !(could_restart_do_harm(agent) &&
                                 agreed_fears_restarts(&agent->upgrade->agreed->record, keeper));
}

/* Hands the restart policy that an earlier release has kept in the record to the boot bar. */
static void hand_policy_over(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    if (!*next.policy || !boot_bar_save_policy(agent, next.policy))
        return;
    next.policy[0] = '\0';
    (void)agreed_commit(agent, &next);
}

/* --- app.toml --- */

/* Makes app.toml have the height that the record wants (A2). The record comes first, so that the
 * next agent knows whose height that is. A height of the operator's stays once the plan is over. */
static bool write_wanted_height(struct agent *agent, struct fault *fault)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_record next = agreed->record;
    const char *home = place_home(agent->settings);
    uint64_t wanted = agreed_find_wanted_height(&next), found;
    if (!home)
        return fault_set(fault, "process.home is not set");
    if (!halt_settings_read_file(home, &found, fault))
        return false;
    bool is_ours = found == next.written || found == next.loaded || found == next.plan.height;
    bool needs_edit = found != wanted && (wanted > 0 || is_ours);
    if (!needs_edit && next.written == wanted)
        return true;
    if (needs_edit && next.written == wanted && agreed->is_file_set)
        agent_say(agent, LEVEL_UNUSUAL,
                  "halt-height in the node's app.toml was changed to %" PRIu64 ": setting it to "
                  "%" PRIu64 " again, for upgrade %s",
                  found, wanted, name_shorten(next.plan.name).text);
    agreed_note_edit(&next, wanted, agreed_node_get_pid(agent));
    if (!agreed_commit(agent, &next) && wanted > 0)
        return fault_set(fault, "%s", agreed->trouble.sentence);
    agreed->edited_ms = zclock_mono();
    agreed->turn_ms = 0;
    return !needs_edit || halt_settings_write_file(home, wanted, fault);
}

/* Arms or disarms the node's next start, and sets agreed->trouble to what stands against that. A
 * node is not armed at all while it is not known to be safe. */
static void keep_setting(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    struct agent_reason trouble = {.code = NULL};
    struct fault failure = {""};
    if (record->stage == AGREED_PLANNED)
        trouble = agreed_find_host_trouble(agent, record);
    bool is_safe = !trouble.code;
    bool is_held = is_safe && are_restarts_harmless(agent);
    bool may_write = record->stage != AGREED_PLANNED || record->written > 0 || is_held;
    agreed->is_file_set = may_write && write_wanted_height(agent, &failure);
    if (is_safe && *failure.text)
        trouble = reason_format(AGREED_TROUBLE, true, "%s", failure.text);
    else if (is_safe && record->setting == SETTING_IS_OVERRULED)
        trouble = explain_overruled_height(record);
    else if (is_safe && agreed_needs_operator(agent))
        trouble = explain_unseen_halt();
    if (trouble.code && strcmp(trouble.sentence, agreed->trouble.sentence) != 0)
        agent_say_of_upgrade(agent, LEVEL_UNUSUAL, record->plan.name, "%s", trouble.sentence);
    if (!agreed->is_unsaved)
        agreed->trouble = trouble;
}

/* --- the turn --- */

/* Returns the height before which the node has to be restarted, or 0 if it need not be. */
static uint64_t find_restart_height(const struct agent *agent)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    uint64_t wanted = agreed_find_wanted_height(record);
    bool is_owed =
        record->written != wanted || agreed_owes_restart(record, agreed_node_get_pid(agent));
    if (!is_owed || record->run == RUN_STUCK || record->stage == AGREED_HALTED ||
        record->stage == AGREED_INSTALLED)
        return 0;
    if (record->loaded > 0 && (wanted == 0 || record->loaded < wanted))
        return record->loaded;
    return record->plan.height;
}

/* Returns how long to wait before a turn is requested again, which is less as the height comes
 * near. */
static int64_t choose_turn_pause_ms(const struct agent *agent)
{
    uint64_t head = node_height_estimate_head(agent), height = agent->node.agreed.restart_by;
    uint64_t blocks = height > head ? (height - head) / TURN_TRIES : 0;
    int64_t pace_ms = pace_measure(agent).busy_ms;
    return blocks < (uint64_t)(TURN_AGAIN_MS / pace_ms) ? (int64_t)blocks * pace_ms : TURN_AGAIN_MS;
}

static bool has_open_request(const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].owner == REQUEST_OF_AGREED_HEIGHT &&
            requests->list[i].stage <= REQUEST_CARRIED_OUT)
            return true;
    return false;
}

/* Requests the turn in which the node reads its settings again. Whatever the operator has requested
 * restarts it too, and comes first. A node that does not answer might have been stopped on purpose,
 * and reads them when it is started. */
static void keep_turn(struct agent *agent, bool ours)
{
    struct agreed *agreed = agent->upgrade->agreed;
    const struct coord_memory *m = &agent->core.memory;
    bool is_needed = agent->node.agreed.restart_by > 0;
    if (!agent->runtime || !agent_is_ready(agent))
        return;
    if (!is_needed) {
        agent->callbacks.withdraw(agent, REQUEST_OF_AGREED_HEIGHT);
        agreed->refusal.text[0] = '\0';
    } else if (m->errand != ERRAND_NONE || m->later_ms > 0) {
        agreed->refusal.text[0] = '\0';
        if (has_open_request(&agent->owner.requests))
            agreed->turn_ms = zclock_mono() + choose_turn_pause_ms(agent);
    } else if (ours && agreed->is_file_set && !*agreed->trouble.sentence &&
               agent->vitals.run.answers && agreed->watch.heard_ms >= agreed->edited_ms &&
               zclock_mono() >= agreed->turn_ms) {
        struct fault refusal = {""};
        agreed->turn_ms = zclock_mono() + REFUSED_AGAIN_MS;
        /* An earlier refusal stands until the turn is in the queue. */
        if (!agent->callbacks.turn(agent, REQUEST_OF_AGREED_HEIGHT, 0, "", &refusal))
            agreed->refusal = refusal;
    }
}

bool agreed_can_restart_arm(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    const bool runs = agent->vitals.run.answers || guard_is_node_seen_running(agent);
    return runs && agreed->record.stage == AGREED_PLANNED && agreed->is_file_set &&
           !*agreed->trouble.sentence && agreed->watch.heard_ms >= agreed->edited_ms;
}

void agreed_note_turn_refusal(struct agent *agent, const char *text)
{
    if (agent->node.agreed.restart_by > 0)
        (void)fault_set(&agent->upgrade->agreed->refusal, "%s", text);
}

/* --- the end --- */

/* Returns whether the validator has signed with the installed version. One that someone else has
 * installed is judged from now on. */
static bool has_trial_succeeded(struct agent *agent)
{
    const struct height_plan *plan = &agent->upgrade->agreed->record.plan;
    const struct life *life = &agent->owner.life;
    if (life->upgrade.height < plan->height && !at_height_is_switching(agent))
        at_height_note(agent, LIFE_UPGRADE_IS_FOUND, plan);
    return !at_height_is_switching(agent) && life->stage != LIFE_FINAL;
}

/* Ends the note of a restore, so that no later start repeats its upgrade. */
static void forget_restore(const struct agent *agent)
{
    json_auto_t *history = history_read(agent_dir(agent), NULL);
    const json_t *upgrade = history_find_restored(history);
    struct fault unused;
    if (upgrade)
        (void)!history_note_restored(agent_dir(agent), upgrade, NULL, &unused);
}

/* Removes the record once the node runs as it would have without the plan. */
static void finish_if_over(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    const struct agreed_record *record = &agreed->record;
    bool has_succeeded = record->stage == AGREED_INSTALLED && has_trial_succeeded(agent);
    bool is_disarmed = record->stage == AGREED_CANCELLED && record->run != RUN_STUCK &&
                       !agreed_owes_restart(record, agreed_node_get_pid(agent));
    bool is_clean =
        agreed->is_file_set || (record->written == 0 && !agreed_is_setting_unread(record));
    if ((!has_succeeded && !is_disarmed) || !is_clean || *record->policy)
        return;
    agreed_update_history(agent, has_succeeded);
    forget_restore(agent);
    if (agreed_is_unit_unattended(agent))
        agent_say(agent, LEVEL_UNUSUAL,
                  "upgrade %s is over, and nothing restarts the node after a panic: undo "
                  "Restart=%s in its unit",
                  name_shorten(record->plan.name).text,
                  keeper_get_facts(boot_bar_get_keeper(agent))->policy);
    agreed->trouble = (struct agent_reason){.code = NULL};
    agreed->refusal.text[0] = '\0';
    (void)agreed_commit(agent, &(struct agreed_record){.stage = AGREED_NONE});
}

/* Tells the other parts of the agent at which height the node halts, and by which it needs a
 * turn. */
static void publish_heights(struct agent *agent)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    agent->node.agreed.height = agreed_find_wanted_height(record);
    agent->node.agreed.written = record->written;
    agent->node.agreed.restart_by = find_restart_height(agent);
    agent->node.agreed.is_start_unsafe = agreed_lacks_evidence(agent);
    agent->node.agreed.has_halted = record->stage == AGREED_HALTED;
    agent->node.agreed.fears_restarts = could_restart_do_harm(agent);
}

void agreed_poll(struct agent *agent, bool ours)
{
    struct agreed *agreed = agent->upgrade->agreed;
    if (agreed->wanted_ms > 0 && zclock_mono() - agreed->wanted_ms >= WANTED_MS)
        agreed->wanted_ms = 0;
    if (agreed->record.stage == AGREED_NONE) {
        if (agreed->wanted_ms > 0)
            agreed_node_look(agent);
        if (agreed->is_unsaved)
            (void)agreed_commit(agent, &agreed->record);
        return;
    }
    hand_policy_over(agent);
    follow_node(agent, ours, false);
    keep_setting(agent);
    publish_heights(agent);
    keep_turn(agent, ours);
    agreed_node_look(agent);
    finish_if_over(agent);
    publish_heights(agent);
}

/* --- starts of the node --- */

/* Plans a past upgrade again if `stagger backup restore` has brought back the installed version
 * with data from before its height. */
static void repeat_after_restore(struct agent *agent)
{
    json_auto_t *history = history_read(agent_dir(agent), NULL);
    const json_t *upgrade = history_find_restored(history);
    struct agreed_record next = {.plan.height = (uint64_t)in_number(upgrade, "height"),
                                 .is_repeated = true};
    struct cosmovisor tree;
    if (!upgrade || !cosmovisor_find(&tree, agent->settings, NULL) ||
        !cosmovisor_is_current(&tree, in_text(upgrade, "restored")))
        return;
    snprintf(next.plan.name, sizeof next.plan.name, "%s", in_text(upgrade, "name"));
    agreed_take_event(&next, AGREED_IS_PLANNED);
    agreed_node_forget(agent);
    keeper_look(boot_bar_get_keeper(agent));
    (void)agreed_commit(agent, &next);
}

void agreed_add_start_facts(struct agent *agent, struct start_facts *facts)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct fault ignored;
    if (agreed->record.stage == AGREED_NONE)
        repeat_after_restore(agent);
    if (agreed->record.stage == AGREED_NONE)
        return;
    agreed->is_starting = true;
    follow_node(agent, agent_node_is_free(agent), true);
    keep_setting(agent);
    publish_heights(agent);
    const enum announced_answer answer = agreed_judge_start(agent).answer;
    facts->awaits_height = answer == ANNOUNCED_WAIT;
    facts->might_have_halted = answer == ANNOUNCED_PAGE;
    if (agreed_owns_setting(agent))
        facts->is_at_halt_height = answer == ANNOUNCED_SWITCH;
    else if (facts->is_at_halt_height) /* that was before the height was removed */
        facts->is_at_halt_height =
            halt_settings_block_start(agent->settings, agent->node.facts.shown, &ignored);
}

void agreed_take_start_answer(struct agent *agent, enum start_answer answer, struct fault *why)
{
    struct agreed *agreed = agent->upgrade->agreed;
    struct agreed_record next = agreed->record;
    bool is_starting = agreed->is_starting;
    agreed->is_starting = false;
    if (answer == START_NOT_AT_HALT_HEIGHT && next.stage == AGREED_HALTED)
        (void)fault_set(why,
                        "the node has halted at height %" PRIu64 " for upgrade %s, and starts "
                        "again with that version",
                        next.plan.height, name_shorten(next.plan.name).text);
    if (!is_starting || next.stage == AGREED_NONE)
        return;
    if (answer == START_NOT_IF_HALTED_UNSEEN || answer == START_NOT_BEFORE_HEIGHT_IS_KNOWN)
        agreed_take_event(&next, AGREED_START_IS_WANTED);
    if (start_is_allowed(answer)) {
        agreed_node_forget(agent);
        /* The gate asks again after the hooks, when this start has armed the node already. */
        agreed_clear_node(agent, &next, AGREED_START_IS_ALLOWED);
        if (agreed->is_file_set)
            agreed_note_start(&next);
    }
    (void)agreed_commit(agent, &next);
    publish_heights(agent);
}

void agreed_note_launch(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    agent->upgrade->agreed->watch.absence = (struct agreed_absence){};
    agreed_take_event(&next, AGREED_NODE_RUNS);
    (void)agreed_commit(agent, &next);
}

void agreed_note_stop(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    if (next.stage != AGREED_PLANNED)
        return;
    agreed_follow_evidence(agent, &next, false, false);
    (void)agreed_commit(agent, &next);
    publish_heights(agent);
}

void agreed_deny_halt(struct agent *agent)
{
    struct agreed_record next = agent->upgrade->agreed->record;
    agreed_clear_node(agent, &next, AGREED_START_IS_ALLOWED);
    (void)agreed_commit(agent, &next);
    publish_heights(agent);
}

/* --- for at_height.c --- */

struct height_plan agreed_get_due_plan(const struct agent *agent)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    bool is_due = record->stage == AGREED_HALTED && !versions_is_current(agent, &record->plan);
    return is_due ? record->plan : (struct height_plan){.height = 0};
}

struct height_plan agreed_choose_next_plan(const struct agent *agent, struct height_plan scheduled)
{
    const struct agreed_record *record = &agent->upgrade->agreed->record;
    uint64_t height = agreed_find_wanted_height(record);
    bool is_first = height > 0 && (scheduled.height == 0 || height < scheduled.height);
    return is_first ? record->plan : scheduled;
}

bool agreed_owns_setting(const struct agent *agent)
{
    return agent->upgrade->agreed->record.written > 0;
}

bool agreed_needs_restart(const struct agent *agent)
{
    const struct agreed *agreed = agent->upgrade->agreed;
    return agreed->record.run == RUN_STUCK && agreed->record.stage != AGREED_HALTED &&
           agreed->is_file_set && zclock_mono() - agent->node.step_ms >= REFUSED_AGAIN_MS &&
           agreed->record.written == agreed_find_wanted_height(&agreed->record);
}

/* --- opening and closing --- */

void agreed_open(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed = calloc(1, sizeof *agreed);
    struct fault fault;
    assert(agreed);
    agreed_node_open(agent);
    if (!agreed_record_load(agent_dir(agent), &agreed->record, &fault))
        agreed->damage = fault;
    else if (agreed->record.stage != AGREED_NONE)
        agreed_update_history(agent, false); /* a command might have changed it without an agent */
    if (agreed->record.is_repeated)
        agreed_node_forget(agent); /* the node's output still has its first halt */
    publish_heights(agent);
}

void agreed_close(struct agent *agent)
{
    struct agreed *agreed = agent->upgrade->agreed;
    if (!agreed)
        return;
    agreed_node_close(agent);
    free(agreed);
    agent->upgrade->agreed = NULL;
}
