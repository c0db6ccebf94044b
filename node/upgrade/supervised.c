/* Adds what the switch at a height needs if systemd, Docker or the operator's commands keep the
 * node running, and not the agent. Such a node can be down because its operator has stopped it,
 * and then stays so. One that the agent has stopped is started by no one else, so each step is
 * recorded first (switch_record.h). */
#include <string.h>

#include "node/guard/guard.h"
#include "node/backup/backup.h"
#include "node/base/durable.h"
#include "node/upgrade/internal.h"

#define EXIT_COUNTS_MS 10000 /* a node that was restarted after an exit might exit again */
#define OPENING_MS 15000     /* after its start, most nodes have locked their databases by then */

/* --- the node --- */

static bool are_databases_in_use(const struct agent *agent)
{
    struct backup backup;
    return backup_open_home(&backup, agent->settings, NULL) && backup_is_in_use(&backup);
}

/* Returns whether a node that only the operator's commands know is gone: its RPC is closed, and no
 * process holds its databases. command.health is asked seldom, so it counts only for a node that
 * has not answered since its start. */
static bool has_unseen_node_exited(const struct agent *agent)
{
    const struct supervised_node *node = &agent->upgrade->at_height.supervised;
    bool might_be_starting = !node->has_answered && (runtime_health(agent->runtime) == RUNTIME_UP ||
                                                     zclock_mono() - node->started_ms < OPENING_MS);
    return agent->sight.is_silent && !might_be_starting && !are_databases_in_use(agent);
}

/* Returns whether the driver has seen the node exit by itself, and it has not run for long since. */
static bool has_seen_node_exited(const struct agent *agent)
{
    int64_t exited_ms = agent->upgrade->at_height.supervised.exited_ms;
    if (runtime_has_exited(agent->runtime))
        return true;
    if (exited_ms == 0 || runtime_health(agent->runtime) == RUNTIME_DOWN)
        return false;
    return zclock_mono() - exited_ms < EXIT_COUNTS_MS || !runtime_sees_node(agent->runtime);
}

enum height_node supervised_classify_node(struct agent *agent, bool answers)
{
    struct supervised_node *node = &agent->upgrade->at_height.supervised;
    bool is_unseen = runtime_traits(agent->runtime)->runs_commands;
    bool is_down = runtime_health(agent->runtime) == RUNTIME_DOWN;
    bool has_new_exit = runtime_falls(agent->runtime) > node->falls;
    node->falls = runtime_falls(agent->runtime);
    if (has_new_exit) {
        node->exited_ms = zclock_mono();
        sight_forget(agent);
    } else if (answers && !agent->sight.is_silent && (is_unseen || !is_down)) {
        node->has_answered = true;
        node->exited_ms = 0;
        return HEIGHT_NODE_ANSWERS;
    }
    if (is_down && agent_turn_cannot_start(agent))
        return HEIGHT_NODE_ENDS;
    bool has_exited = is_unseen ? has_unseen_node_exited(agent) : has_seen_node_exited(agent);
    return has_exited ? HEIGHT_NODE_ENDS : HEIGHT_NODE_UNKNOWN;
}

/* --- the record --- */

/* Saves the record and makes it the present one. If it cannot be saved, nothing changes. */
static bool save_record(struct agent *agent, const struct switch_record *record,
                        struct fault *fault)
{
    if (!switch_record_save(agent_dir(agent), record, fault))
        return false;
    agent->upgrade->at_height.record = *record;
    return true;
}

/* Records something that has happened already. If it cannot be saved, the next agent repeats a
 * step, which does no harm. */
static void note_outcome(struct agent *agent, const struct switch_record *record)
{
    struct fault fault;
    if (!save_record(agent, record, &fault))
        agent_say(agent, LEVEL_UNUSUAL, "%s", fault.text);
    agent->upgrade->at_height.record = *record;
}

void supervised_finish_upgrade(struct agent *agent, const struct height_plan *plan)
{
    int64_t past_ns = switch_record_read_request_ns(agent->upgrade->program.tree.home);
    note_outcome(agent,
                 &(struct switch_record){.plan = *plan, .stage = SWITCH_DONE, .past_ns = past_ns});
}

/* Returns whether the node has executed the block at which an unfinished switch was to take place:
 * someone else has upgraded it, or it skips the upgrade. A node that halt-height stops can execute
 * that block with the old version. */
static bool has_node_passed(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    uint64_t height = at_height->record.plan.height;
    bool is_voted = upgrade_info_read_plan(agent->upgrade->program.tree.home).height == height;
    return !at_height->record.replaces && !at_height->record.is_requested &&
           at_height->facts.node == HEIGHT_NODE_ANSWERS &&
           at_height->facts.applied >= height + !is_voted;
}

/* Gives up the unfinished switch of a node that has passed its height. If the installation had
 * begun, it might have succeeded unnoticed, and the validator still has to sign with it. */
static void abandon_switch(struct agent *agent)
{
    struct switch_record record = agent->upgrade->at_height.record;
    bool is_on_trial =
        record.stage == SWITCH_INSTALLING && !agent->upgrade->at_height.facts.skipped;
    record.stage = is_on_trial ? SWITCH_INSTALLED : SWITCH_DONE;
    record.past_ns = switch_record_read_request_ns(agent->upgrade->program.tree.home);
    record.owes_start = false;
    note_outcome(agent, &record);
    upgrade_trial_resume(agent);
}

/* Returns whether only upgrade-info.json suggests that the node has not passed its height long
 * ago. That file stays for good, and this agent has no record of upgrades that others have
 * installed. */
static bool might_be_past(const struct agent *agent)
{
    const struct height_facts *facts = &agent->upgrade->at_height.facts;
    uint64_t height = facts->asked.height;
    bool is_expected = facts->planned.height == height ||
                       (uint64_t)agent->upgrade->open.height == height || facts->by_hand;
    return !is_expected && !facts->says_so && facts->signed_to + 1 < height;
}

bool supervised_is_upgrade_repeated(struct agent *agent, bool says_needed)
{
    struct switch_record record = agent->upgrade->at_height.record;
    const struct feed_own *own = agent_get_own_node(agent);
    if (record.stage != SWITCH_DONE)
        return false;
    const struct era_sight sight = {
        .is_past = own->answers && own->latest.n > record.plan.height,
        .says_needed = says_needed,
        .written_ns = switch_record_read_request_ns(agent->upgrade->program.tree.home)};
    bool is_repeated = era_is_upgrade_repeated(&record.past_ns, &sight);
    if (record.past_ns != agent->upgrade->at_height.record.past_ns)
        note_outcome(agent, &record);
    return is_repeated;
}

void supervised_add_facts(struct agent *agent)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct switch_record *record = &at_height->record;
    struct height_facts *facts = &at_height->facts;
    if (switch_record_is_unfinished(record) && !at_height_is_switching(agent) &&
        has_node_passed(agent))
        abandon_switch(agent);
    bool has_exited =
        runtime_traits(agent->runtime)->runs_commands
            ? guard_is_signer_away(agent) /* only the log shows that it was not stopped */
            : runtime_health(agent->runtime) == RUNTIME_DOWN && runtime_has_exited(agent->runtime);
    bool has_given_up =
        at_height->trial.plan.height > 0 && facts->node == HEIGHT_NODE_ENDS && has_exited;
    if (switch_record_is_unfinished(record))
        facts->unfinished = record->plan;
    if (record->owes_start || has_given_up)
        facts->start_plan =
            at_height->trial.plan.height > 0 ? &at_height->trial.plan : &height_restart_only;
    facts->was_polled = agent->sight.is_silent || sight_is_fresh(agent);
    facts->might_be_past = might_be_past(agent);
    /* Without a tree nothing shows that an old plan was installed, so a halt-height long after it
     * must not make it due. */
    uint64_t last = facts->shown > facts->signed_to ? facts->shown : facts->signed_to;
    if (agent->upgrade->program.kind != VERSIONS_IN_TREE && facts->asked.height + 1 < last)
        facts->halted = false;
}

/* --- steps --- */

/* Returns which backup the installation that the record describes needs (R2). */
static enum runtime_backup choose_backup(const struct switch_record *record)
{
    if (record->replaces)
        return RUNTIME_BACKUP_NONE;
    return record->stage == SWITCH_INSTALLING ? RUNTIME_BACKUP_SAME : RUNTIME_BACKUP_NEW;
}

/* Syncs the node's upgrade-info.json, which the new version reads at each of its starts. */
static bool sync_request(const struct agent *agent, struct fault *fault)
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%s/data/" UPGRADE_INFO_FILE, agent->upgrade->program.tree.home);
    return durable_sync_path(path, fault);
}

bool supervised_begin_step(struct agent *agent, struct node_step *step, struct fault *fault)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    const struct height_plan *plan = &at_height->machine.plan;
    struct switch_record record = at_height->record;
    if (step->kind == STEP_START) {
        at_height->supervised = (struct supervised_node){.falls = runtime_falls(agent->runtime),
                                                         .started_ms = zclock_mono()};
        return true;
    }
    if (step->kind == STEP_STOP && agent->owner.doing.goal == WANT_SWITCH)
        switch_record_begin(&record, plan);
    record.owes_start = true;
    step->backup = choose_backup(&record);
    if (step->kind == STEP_REINIT)
        switch_record_begin_install(&record, versions_fingerprint(agent, plan->name));
    if (!sync_request(agent, fault) || !save_record(agent, &record, fault))
        return false;
    snprintf(step->version, sizeof step->version, "%s",
             *record.target ? record.target : versions_get_target(agent, plan->name));
    return true;
}

void supervised_end_step(struct agent *agent, enum coord_step_kind kind)
{
    struct switch_record record = agent->upgrade->at_height.record;
    if (kind == STEP_REINIT)
        record.stage = SWITCH_INSTALLED;
    if (kind == STEP_START)
        record.owes_start = false;
    if (kind != STEP_STOP)
        note_outcome(agent, &record);
}

/* --- a version that the operator names --- */

bool supervised_awaits_target(const struct agent *agent)
{
    const struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    bool is_starting = at_height_is_switching(agent) && agent->node.step == STEP_START &&
                       *at_height->machine.plan.name;
    if (!at_height->is_supervised || agent->upgrade->program.kind == VERSIONS_IN_TREE ||
        !*at_height->plan.name || agent_is_in_maintenance(agent))
        return false;
    bool does_nothing = at_height->trial.plan.height > 0 && !agent->guard.progress.answers &&
                        zclock_mono() - at_height->supervised.started_ms >= OPENING_MS &&
                        !agent->alarm.is_migrating && !agent->alarm.might_migrate_unseen;
    return is_starting || does_nothing || at_height_get_failing_name(agent) ||
           height_find_due_plan(&at_height->facts).height > 0;
}

bool supervised_request_target(struct agent *agent, const char *target, struct fault *fault)
{
    struct upgrade_at_height *at_height = &agent->upgrade->at_height;
    struct switch_record record = at_height->record;
    if (!switch_record_is_about(&record, &at_height->plan) || record.stage == SWITCH_DONE)
        switch_record_begin(&record, &at_height->plan);
    snprintf(record.target, sizeof record.target, "%s", target);
    record.is_requested = true;
    if (!save_record(agent, &record, fault))
        return false;
    at_height->machine.again.ms = at_height->machine.pause_ms = 0;
    if (at_height_is_switching(agent))
        agent->callbacks.ask(agent, CAUSE_HEIGHT, WANT_SWITCH);
    wake_set(at_height->soon, 0);
    return true;
}
