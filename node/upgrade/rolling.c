/* Installs an upgrade for which the chain does not halt. That happens in turns (PROTOCOL.md), as
 * soon as the plan is scheduled.
 *
 *     plan --> SEEN --(upgrade.mode = auto, or `stagger upgrade go`)--> turn requested --> ASKED
 *
 * The turn is requested once for each plan, when the other validators allow it (rolling_hold.h).
 * The core decides how it goes, and a version that was
 * given up is not requested again. A plan that changes in any way is a new one, and starts at
 * SEEN. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/backup/backup.h"
#include "node/base/name_text.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/prepared_image.h"
#include "node/upgrade/rolling_hold.h"
#include "node/upgrade/turn_refusal.h"
#include "proto/base/text.h"

#define AGAIN_MS 10000
#define REFUSALS_LASTING 2 /* one can be an accident, as when another request is being checked */
#define STUCK_MS 3000
#define OTHER_CONTENT 1 /* which no plan has */

static const char *const stages[] = {[ROLLING_SEEN] = "seen",       [ROLLING_GO] = "go",
                                     [ROLLING_ASKED] = "asked",     [ROLLING_OFF] = "off",
                                     [ROLLING_CHANGED] = "changed", [ROLLING_GONE] = "gone"};

/* --- the state in the journal --- */

/* Appends the rolling upgrade's stage, content, time and name to the journal, as in
 * "go/9c41e0 1700000000 v2". */
static void save_rolling_state(struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *name = rolling->stage == ROLLING_GONE ? rolling->withdrawn : rolling->name;
    char text[JOURNAL_NOTE_MAX] = "", content[20] = "";
    if (rolling->content != 0)
        snprintf(content, sizeof content, "/%" PRIx64, rolling->content);
    if (*name)
        snprintf(text, sizeof text, "%s%s %" PRId64 " %s", stages[rolling->stage], content,
                 rolling->time_s, name);
    if (agent->journal)
        journal_append_note(agent->journal, agent_now(), NOTE_PLAN, text);
}

void rolling_restore_state(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *text = agent->found.notes[NOTE_PLAN];
    char word[32];
    int size = 0;
    if (sscanf(text, "%31s %" SCNd64 " %n", word, &rolling->time_s, &size) != 2 || size == 0 ||
        strlen(text + size) >= sizeof rolling->name)
        return;
    char *slash = strchr(word, '/');
    if (slash) {
        *slash = '\0';
        rolling->content = strtoull(slash + 1, NULL, 16);
    }
    for (enum rolling_stage stage = ROLLING_SEEN; stage <= ROLLING_GONE; stage++)
        if (strcmp(word, stages[stage]) == 0) {
            rolling->stage = stage;
            snprintf(stage == ROLLING_GONE ? rolling->withdrawn : rolling->name,
                     sizeof rolling->name, "%s", text + size);
        }
}

/* --- the plan --- */

/* Returns whether the plan has the name and time of the rolling upgrade, even of a withdrawn
 * one. */
static bool has_name_and_time(const struct upgrade_rolling *rolling, const struct query_plan *plan)
{
    const char *name = rolling->stage == ROLLING_GONE ? rolling->withdrawn : rolling->name;
    return plan->present && rolling->time_s == plan->upgrade_time_s &&
           strcmp(name, plan->name) == 0;
}

/* Forgets a plan that the node has left behind: one from before the present era, whose version
 * would be a downgrade, or a halt that it only seemed to have missed. */
static void forget_passed_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct query_plan *passed = plan_find_passed_switch(agent);
    bool has_era_ended = agent->owner.requests.era > (uint64_t)rolling->time_s &&
                         !has_name_and_time(rolling, &agent->upgrade->missed);
    bool is_halt_passed = passed && era_has_node_entered(agent) &&
                          rolling->stage != ROLLING_ASKED &&
                          strcmp(rolling->name, passed->name) == 0;
    if (*rolling->name && (has_era_ended || is_halt_passed)) {
        rolling->name[0] = '\0';
        save_rolling_state(agent);
    }
}

void rolling_detect_missed_halt(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct journal_upgrade *kept = &agent->upgrade->halt.kept;
    const struct query_plan *passed = plan_find_passed_switch(agent);
    bool has_missed = missed_switch_poll(agent, &rolling->fallen);
    snprintf(agent->node.missed, sizeof agent->node.missed, "%s",
             has_missed ? agent->upgrade->missed.name : "");
    /* The ladder forgets the operator's confirmation when it follows the next plan. */
    if (kept->go && (strcmp(kept->name, agent->node.missed) == 0 ||
                     (passed && strcmp(kept->name, passed->name) == 0)))
        rolling->confirmed = text_hash(kept->name);
    forget_passed_plan(agent);
    upgrade_update_halted(agent);
}

bool rolling_is_overtaken(const struct agent *agent)
{
    return halt_is_active(&agent->upgrade->halt) && !*agent->node.missed;
}

/* Adds the content to a state that an earlier release has saved, if its plan still stands. */
static void complete_earlier_state(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct chain_facts *facts = agent_facts(agent);
    const struct query_plan *plan =
        has_name_and_time(rolling, &facts->next) ? &facts->next : &facts->current;
    if (rolling->content != 0 || !has_name_and_time(rolling, plan))
        return;
    rolling->content = plan_compute_content(plan);
    save_rolling_state(agent);
}

void rolling_check_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (!*rolling->name)
        return;
    complete_earlier_state(agent);
    uint64_t fingerprint = rolling_compute_fingerprint(rolling);
    requests_assign_plan(&agent->owner.requests, next_binary_get_target(agent), fingerprint);
    if (request_plans_include(&agent->upgrade->standing.plans, fingerprint))
        return;
    if (agent_chain_time(agent).ms < rolling->time_s * 1000)
        agent_say_of_upgrade(
            agent, LEVEL_INFO, NULL, "upgrade %s was %s", name_shorten(rolling->name).text,
            agent_facts(agent)->next.present ? "replaced by another plan" : "cancelled");
    /* the binary in place might be of a still earlier plan */
    if (rolling->stage == ROLLING_CHANGED)
        rolling->content = OTHER_CONTENT;
    memcpy(rolling->withdrawn, rolling->name, sizeof rolling->name);
    rolling->name[0] = '\0';
    rolling->stage = ROLLING_GONE;
    save_rolling_state(agent);
}

/* Returns the plan that this node installs in a turn, or NULL: one whose halt it has missed, or
 * else a rolling one. One that has taken effect counts if it is known, or keeps this validator out
 * of the set. */
static const struct query_plan *find_plan_for_turn(const struct agent *agent)
{
    const struct query_plan *current = &agent_facts(agent)->current;
    const struct query_plan *scheduled = plan_find_scheduled(agent, METHOD_ROLLING);
    if (*agent->node.missed)
        return &agent->upgrade->missed;
    if (agent->upgrade->missed.present && agent->upgrade->rolling.stage == ROLLING_ASKED &&
        !agent->core.memory.failed)
        return NULL; /* the node has not caught up after that halt yet */
    if (!agent_facts(agent)->plan_at.known || plan_requests_is_answer_stale(agent))
        return NULL;
    if (scheduled || plan_get_method(current) != METHOD_ROLLING)
        return scheduled;
    bool is_known = has_name_and_time(&agent->upgrade->rolling, current);
    bool has_paused = agent->core.told == REASON_BY_UPGRADE || agent->core.own.by_upgrade;
    return is_known || has_paused ? current : NULL;
}

static bool has_turn_failed(const struct requests *requests, uint64_t plan)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].plan == plan && requests->list[i].stage == REQUEST_FAILED)
            return true;
    return false;
}

/* Returns whether the plan takes the place of one with the same name and other resources. */
static bool changes_withdrawn_plan(const struct upgrade_rolling *rolling,
                                   const struct query_plan *plan)
{
    return rolling->stage == ROLLING_GONE && strcmp(rolling->withdrawn, plan->name) == 0 &&
           rolling->content != plan_compute_content(plan);
}

/* Returns the stage at which a new plan starts. One can come again, after a rollback across two
 * missed halts. */
static enum rolling_stage choose_first_stage(const struct agent *agent,
                                             const struct query_plan *plan)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (has_turn_failed(&agent->owner.requests, plan_compute_fingerprint(plan)))
        return ROLLING_OFF;
    if (*agent->node.missed)
        return rolling->confirmed == text_hash(plan->name) ? ROLLING_GO : ROLLING_SEEN;
    if (confirmed_has_proposal(&agent->upgrade->notes, plan))
        return ROLLING_GO;
    return changes_withdrawn_plan(rolling, plan) ? ROLLING_CHANGED : ROLLING_SEEN;
}

/* Reads the plan that this node installs in a turn, and saves it if it is new. */
static void follow_rolling_plan(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct query_plan *plan = find_plan_for_turn(agent);
    if (!plan)
        return;
    if (!rolling_is_overtaken(agent))
        next_binary_read_plan(agent, plan);
    if (agent->upgrade->program.unneeded && !upgrade_services_have_work(agent, plan))
        return; /* it is all the operator's to change */
    if (rolling_compute_fingerprint(rolling) == plan_compute_fingerprint(plan) ||
        !runtime_target_is_valid(plan->name) || chain_upgrade_time(plan).ms == INSTANT_NEVER.ms)
        return;
    bool is_changed = changes_withdrawn_plan(rolling, plan) && !*agent->node.missed;
    rolling->stage = choose_first_stage(agent, plan);
    snprintf(rolling->name, sizeof rolling->name, "%s", plan->name);
    rolling->time_s = plan->upgrade_time_s;
    rolling->content = plan_compute_content(plan);
    rolling->confirmed = 0; /* it was said for this plan alone */
    rolling_forget_refusal(agent);
    agent_say(agent, *agent->node.missed ? LEVEL_UNUSUAL : LEVEL_INFO,
              *agent->node.missed
                  ? "the others continued after the halt for upgrade %s without this node"
                  : "upgrade %s is planned, and the chain does not halt for it",
              name_shorten(plan->name).text);
    if (is_changed)
        agent_say(agent, LEVEL_UNUSUAL,
                  "upgrade %s has other resources than the earlier plan of this name: check a "
                  "binary that you have provided for that one",
                  name_shorten(plan->name).text);
    save_rolling_state(agent);
}

/* --- what is to be installed --- */

bool rolling_needs_binary(const struct agent *agent)
{
    return rolling_is_pending(agent) && agent->runtime && !agent->upgrade->program.unneeded &&
           (runtime_traits(agent->runtime)->keeps_tree || next_binary_is_image_built_here(agent));
}

bool rolling_needs_image(const struct agent *agent)
{
    const struct next_binary *program = &agent->upgrade->program;
    return program->images && agent->runtime && rolling_is_pending(agent) && !program->unneeded &&
           !rolling_is_overtaken(agent) && !next_binary_is_image_built_here(agent);
}

enum ready_state rolling_get_binary_state(const struct agent *agent, const char **text)
{
    if (rolling_needs_image(agent))
        return prepared_image_get_state(agent, text);
    const struct ready *ready = rolling_needs_binary(agent) ? agent->upgrade->program.ready : NULL;
    *text = ready_get_text(ready);
    return ready_get_state(ready);
}

bool rolling_has_withdrawn_binary(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return *rolling->name && agent->upgrade->program.plan == rolling_compute_fingerprint(rolling) &&
           next_binary_is_outdated(agent, rolling->name);
}

/* Returns whether the version that would be installed might be that of an earlier plan of the same
 * name. An image that the plan names is not, and neither is a file that is known to be the
 * plan's. */
static bool might_install_earlier_binary(const struct agent *agent)
{
    const struct upgrade *upgrade = agent->upgrade;
    if (upgrade->rolling.stage != ROLLING_CHANGED || upgrade->program.unneeded || !agent->runtime)
        return false;
    if (prepared_image_has_tag(agent, upgrade->rolling.name))
        return true;
    if (!rolling_needs_binary(agent))
        return !runtime_traits(agent->runtime)->takes_image;
    return ready_get_state(upgrade->program.ready) == READY_OK &&
           !next_binary_is_from_plan(agent, upgrade->rolling.name);
}

/* Returns whether the node's unit is seen to start a different version, and no turn could change
 * that. */
static bool lacks_installer(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *version = runtime_version(agent->runtime);
    return driver->keeper == KEEPER_UNIT && !settings_given(agent->settings, driver->reinit) &&
           *version && strcmp(version, agent->upgrade->rolling.name) != 0;
}

/* Returns whether the version of a missed switch would change the only copy of the halt's data,
 * while the network can still return to them (invariant `nothing-lost`). */
static bool would_lose_data_of_halt(const struct agent *agent)
{
    uint32_t backups = 0;
    if (!*agent->node.missed || !agent_is_ready(agent) || vitals_get_height(&agent->vitals) == 0 ||
        !backup_count(agent->settings, &backups, NULL) || backups > 0)
        return false;
    uint64_t final_height =
        vitals_get_height(&agent->vitals) + 1 + agent->upgrade->halt.policy.trial;
    return view_head(agent_view(agent)).n < final_height;
}

bool rolling_is_ready(const struct agent *agent, const char **needs)
{
    const struct next_binary *program = &agent->upgrade->program;
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *beside = services_find_obstacle(agent->node.services),
               *room = agent->upgrade->room.text;
    const char *binary;
    bool there = rolling_get_binary_state(agent, &binary) == READY_OK ||
                 (!rolling_needs_binary(agent) && !rolling_needs_image(agent));
    if (driver->takes_image && rolling_is_overtaken(agent)) {
        *needs = "a later upgrade is planned: install this one's image with `stagger reboot --to`";
        return false;
    }
    if (!program->unneeded && lacks_installer(agent)) {
        *needs = "nothing installs it in a turn: set systemd.reinit, or install it by hand and "
                 "point cosmovisor/current to it";
        return false;
    }
    if (there && rolling_has_withdrawn_binary(agent)) {
        *needs = "its binary was downloaded for a different plan of this name: `stagger upgrade "
                 "prepare` downloads the one that is scheduled";
        return false;
    }
    if (there && would_lose_data_of_halt(agent)) {
        *needs = "this host makes no backups, so it waits until the upgrade cannot be rolled back";
        return false;
    }
    if (*beside)
        *needs = beside;
    else if (!there)
        *needs = binary;
    else if (*room)
        *needs = room;
    else if (driver->starts)
        *needs = "";
    else if (*program->trouble)
        *needs = program->trouble;
    else
        *needs = "runtime.driver is none: install it by hand, after `stagger pause`";
    return !*beside && there && !*room && driver->starts;
}

/* --- the turn --- */

/* Returns whether the turn that was requested for the rolling upgrade is no longer pending,
 * although it has neither installed the version nor failed. The version that is installed shows
 * that if the driver knows it by the plan's name, and otherwise the request's outcome does. */
static bool was_turn_cancelled(const struct agent *agent)
{
    if (!agent->turn.started || !agent->runtime || agent->upgrade->rolling.stage != ROLLING_ASKED ||
        !agent_is_idle(agent) || agent->upgrade->program.unneeded || rolling_is_patched(agent) ||
        rolling_outcome_is_undone(agent))
        return false;
    const char *version = runtime_version(agent->runtime);
    const struct request *request = next_binary_find_request(agent);
    bool was_withdrawn = request && request_can_be_repeated(request);
    if (!*version || runtime_traits(agent->runtime)->takes_image)
        return was_withdrawn;
    /* The core's failure can be that of an earlier turn. */
    return (was_withdrawn || !agent->core.memory.failed) &&
           strcmp(version, agent->upgrade->rolling.name) != 0;
}

bool rolling_is_pending(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return *rolling->name && (rolling->stage != ROLLING_ASKED || was_turn_cancelled(agent));
}

bool rolling_is_allowed(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    bool asks =
        rolling->stage == ROLLING_OFF || rolling->fallen || might_install_earlier_binary(agent);
    return (upgrade_mode(agent) == UPGRADE_AUTO && !asks) || rolling->stage == ROLLING_GO;
}

void rolling_note_refusal(struct agent *agent, const char *text)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct fault before = rolling->refusal;
    (void)fault_set(&rolling->refusal, "its turn is refused: %s", text);
    if (rolling->refusals < REFUSALS_LASTING)
        rolling->refusals++;
    if (strcmp(before.text, rolling->refusal.text) != 0)
        agent_say_of_upgrade(agent, LEVEL_UNUSUAL, rolling->name,
                             "no turn is requested, trying again: %.250s", text);
    agent_changed(agent);
}

void rolling_forget_refusal(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    rolling->refusal.text[0] = '\0';
    rolling->refusals = 0;
    rolling->again_ms = 0;
}

const char *rolling_get_lasting_refusal(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return rolling->refusals >= REFUSALS_LASTING ? rolling->refusal.text : "";
}

/* Requests the turn that installs the rolling upgrade's version. After a refusal, the request is
 * repeated in AGAIN_MS. Call it only if the operator has requested nothing, which comes first. */
static void request_upgrade_turn(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    struct fault fault;
    rolling->again_ms = zclock_mono() + AGAIN_MS;
    if (!agent->callbacks.turn(agent, REQUEST_OF_PLAN, rolling_compute_fingerprint(rolling),
                               next_binary_get_target(agent), &fault))
        rolling_note_refusal(agent, fault.text);
}

void rolling_repeat_request(struct agent *agent, uint64_t plan)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (rolling->stage != ROLLING_ASKED || rolling_compute_fingerprint(rolling) != plan)
        return;
    rolling->stage = ROLLING_GO;
    save_rolling_state(agent);
}

/* Returns whether a turn that installs the rolling upgrade's version is requested. That of an
 * earlier plan of the same name installs a different binary. */
static bool is_upgrade_turn_requested(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct request_plans own = {.scheduled =
                                          rolling_compute_fingerprint(&agent->upgrade->rolling)};
    return (m->errand == ERRAND_REBOOT || m->later_ms > 0) &&
           strcmp(runtime_target(agent->runtime), next_binary_get_target(agent)) == 0 &&
           !requests_find_withdrawn(&agent->owner.requests, &own) &&
           !rolling_has_withdrawn_binary(agent);
}

/* Returns whether the core runs, blocks can be read, and there is a runtime for the node. */
static bool knows_chain_and_node(const struct agent *agent)
{
    return agent->turn.started && !agent->follow.blind && agent->runtime;
}

void rolling_prepare(struct agent *agent)
{
    if (knows_chain_and_node(agent))
        follow_rolling_plan(agent);
    prepared_image_poll(agent, rolling_needs_image(agent));
    if (!knows_chain_and_node(agent))
        return;
    rolling_follow_installation(agent);
    rolling_outcome_note_binary(agent);
    if (rolling_is_pending(agent) && !agent->upgrade->program.unneeded)
        space_check_poll(&agent->upgrade->room, agent->loop, agent->settings);
}

/* Repeats the request of a node that has missed a halt, if the core has queued it after a return to
 * the set. It does that while it knows nothing of the node, and that return would never end. */
static void repeat_stuck_request(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct coord_memory *m = &agent->core.memory;
    bool returns = m->state > COORD_OFFLINE && !coord_between_turns(m->state);
    if (!*agent->node.missed || rolling->stage != ROLLING_ASKED || m->errand != ERRAND_REBOOT ||
        !returns || !is_upgrade_turn_requested(agent) || zclock_mono() < rolling->again_ms)
        return;
    request_upgrade_turn(agent);
    rolling->again_ms = zclock_mono() + STUCK_MS;
}

bool rolling_note_request(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (!rolling_is_pending(agent) || !is_upgrade_turn_requested(agent))
        return false;
    rolling->stage = ROLLING_ASKED;
    rolling_forget_refusal(agent);
    rolling->again_ms = zclock_mono() + STUCK_MS;
    save_rolling_state(agent);
    return true;
}

void rolling_request_if_due(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const char *needs;
    if (!knows_chain_and_node(agent) || agent->turn.stepping)
        return;
    repeat_stuck_request(agent);
    if (*rolling->name && was_turn_cancelled(agent)) {
        rolling->stage = ROLLING_OFF;
        save_rolling_state(agent);
    }
    if (!rolling_is_pending(agent) || rolling_note_request(agent))
        return;
    if (agent->core.memory.errand != ERRAND_NONE) {
        rolling_forget_refusal(agent); /* ours follows at once, even if this one fails */
        return;
    }
    if (rolling_is_allowed(agent) && !rolling_hold_withholds_turn(agent) &&
        rolling_is_ready(agent, &needs) && zclock_mono() >= rolling->again_ms)
        request_upgrade_turn(agent);
}

bool rolling_confirm(struct agent *agent, struct fault *fault)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const enum rolling_stage before = rolling->stage;
    rolling->stage = ROLLING_GO;
    save_rolling_state(agent);
    if (journal_sync(agent->journal, fault))
        return true;
    rolling->stage = before; /* nor is it to begin once the disk has room */
    save_rolling_state(agent);
    return false;
}

void rolling_withdraw_confirmation(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    rolling->confirmed = 0;
    if (rolling->stage != ROLLING_GO)
        return;
    rolling->stage = ROLLING_SEEN;
    save_rolling_state(agent);
}
