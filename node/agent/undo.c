/* Turns the operator's wish for the previous version into the request that coord/life.c allows, and
 * says what that costs.
 *
 *     during its trial   cancel --restore
 *     later              reboot --to PREVIOUS; with --restore, on the data of its backup */
#include <inttypes.h>
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/state/permit.h"
#include "node/status/concern.h"
#include "node/upgrade/target.h"
#include "node/upgrade/upgrade.h"
#include "node/home/places.h"

static const char *get_patch_command(const struct agent *agent)
{
    if (runtime_traits(agent->runtime)->keeps_tree)
        return "stagger reboot --to NAME --file FILE";
    return runtime_traits(agent->runtime)->takes_image ? "stagger reboot --to IMAGE"
                                                       : "stagger reboot --to NAME";
}

/* --- refusals --- */

static json_t *refuse_across_upgrade(const struct agent *agent)
{
    static const char rule[] = "a rollback never crosses an upgrade";
    bool is_in_progress = guard_is_at_upgrade(agent);
    if (settings_chain(agent->settings)->plans_have_time)
        return json_refusal(
            COMMAND_REFUSED, "upgrade", "%s, as the network has to return together: %s", rule,
            is_in_progress
                ? "`stagger upgrade give-up` reports that the new version makes no blocks"
                : "`stagger tx submit-upgrade --back` proposes the previous version");
    bool prepares = is_in_progress && !target_is_awaited(agent);
    return json_refusal(
        COMMAND_REFUSED, "upgrade",
        "%s, as the previous version cannot follow the chain: `%s` installs a fixed one. If all "
        "validators skip the upgrade, %s",
        rule,
        prepares ? "stagger upgrade prepare --name NAME --file FILE" : get_patch_command(agent),
        runtime_makes_backups(agent->runtime)
            ? "`stagger backup restore` puts back the data from before it"
            : "you need a snapshot from before it, since the agent makes no backups");
}

static json_t *refuse_rollback(const struct agent *agent, enum life_undo answer, bool can_restore)
{
    const struct way_back *way = &agent->owner.life.way_back;
    const char *patch =
        *way->patch || !way->is_by_hand ? way->patch : "the version that you have installed";
    char quoted[SHELL_TEXT_MAX];
    (void)shell_quote_word(patch, quoted);
    if (answer == UNDO_NOT_BEFORE_REQUEST)
        return json_refusal(COMMAND_REFUSED, "busy",
                            "%.200s is not installed yet: `stagger cancel` cancels that request",
                            status_find_pending_target(agent));
    if (answer == UNDO_NOT_TWICE)
        return json_refusal(
            COMMAND_REFUSED, "nothing",
            "the latest patch, %.200s, is undone already: `stagger reboot --to NAME` installs any "
            "version, and `stagger backup restore NAME` older data",
            quoted);
    if (answer == UNDO_NOT_WITHOUT_PATCH)
        return json_refusal(COMMAND_REFUSED, "nothing",
                            "there is no patch to undo: the agent knows no version from before the "
                            "present one; `%s` installs one",
                            get_patch_command(agent));
    if (answer == UNDO_NOT_IN_PLACE)
        return json_refusal(
            COMMAND_REFUSED, "target",
            "the patch has replaced the files of %.100s: `%s` installs the earlier ones", patch,
            get_patch_command(agent));
    if (answer == UNDO_NOT_TO_OTHER_FILES)
        return json_refusal(COMMAND_REFUSED, "target",
                            "the files of %.100s are no longer those that have run here: "
                            "`stagger reboot --to %s` installs them as they are%s",
                            way->previous, shell_quote_word(way->previous, quoted),
                            can_restore
                                ? "; `stagger rollback --restore` brings back the earlier ones, "
                                  "with their older data"
                                : "");
    if (answer == UNDO_NOT_WITHOUT_NAME)
        return json_refusal(
            COMMAND_REFUSED, "target",
            "only your commands know what ran before %.100s: "
            "`stagger reboot --to NAME` installs it%s",
            patch,
            can_restore ? "; `stagger rollback --restore` has them restore it, with its older data"
                        : "");
    return json_refusal(COMMAND_REFUSED, "backup",
                        "there is no backup from before %.100s: `stagger rollback` installs the "
                        "previous version on the present data",
                        patch);
}

/* --- the request --- */

static bool is_previous_version(const struct agent *agent, const char *target)
{
    return life_keeps_previous(&agent->owner.life) && *target &&
           strcmp(target, runtime_previous(agent->runtime)) == 0;
}

bool agent_names_previous_version(const struct agent *agent, const struct agent_request *request)
{
    return is_previous_version(agent, request->target) &&
           !runtime_is_installed(agent->runtime, request->target);
}

bool agent_undoes_own_turn(const struct agent *agent, const struct agent_request *request)
{
    const struct coord_memory *m = &agent->core.memory;
    return m->trial && !coord_between_turns(m->state) && !coord_in_maintenance(m) &&
           is_previous_version(agent, request->target);
}

/* A script might cancel whatever is left when it ends, so a version that signs stays unless the
 * request asks for the rollback. */
bool agent_cancels_version(const struct agent *agent, const struct agent_request *request)
{
    if (request->question != ASK_CANCEL || !guard_has_previous_version(agent))
        return false;
    if (request->restore && coord_between_turns(agent->core.memory.state))
        return true;
    return agent_rehearse(agent, COMMAND_CANCEL) == REASON_NOTHING &&
           (request->restore || (guard_can_roll_back(agent) && !status_is_version_working(agent)));
}

/* The expected downtime is shortened if a turn of that length would be refused. */
struct agent_request agent_make_return(const struct agent *agent,
                                       const struct agent_request *cancel)
{
    const char *previous = runtime_previous(agent->runtime);
    struct agent_request back = *cancel;
    back.question = ASK_REBOOT;
    back.restore = true;
    back.expected_ms =
        permit_limit_duration_ms(agent, settings_ms(agent->settings, SETTING_AGENT_EXPECTED));
    snprintf(back.target, sizeof back.target, "%s",
             runtime_is_installed(agent->runtime, previous) ? "" : previous);
    return back;
}

/* Within a turn `cancel` takes the latest request first, and in a maintenance it would end that. */
static json_t *resolve_during_trial(const struct agent *agent, struct agent_request *request)
{
    const struct coord_memory *memory = &agent->core.memory;
    bool is_requested =
        (memory->errand != ERRAND_NONE && memory->step != STEP_REINIT) || memory->later_ms > 0;
    request->question = ASK_CANCEL;
    request->restore = true;
    if (agent_hears_commands(agent) && agent_is_in_maintenance(agent))
        *request = agent_make_return(agent, request);
    else if (is_requested && !coord_between_turns(memory->state))
        return json_refusal(
            COMMAND_REFUSED, "busy",
            "a different request is in progress: wait for it, or end it with `stagger cancel`");
    return NULL;
}

void undo_join_queued_rollback(const struct agent *agent, struct agent_request *request)
{
    const struct life *life = &agent->owner.life;
    if (request->question != ASK_REBOOT || !*request->target || !agent->runtime ||
        !guard_is_way_back_queued(agent) || strcmp(request->target, life->way_back.previous) != 0)
        return;
    request->takes_way_back = true;
    request->restore = life->wants_return;
}

/* Makes the request the rollback that is waiting for its turn. */
static void repeat_queued_rollback(const struct agent *agent, struct agent_request *request)
{
    request->question = ASK_REBOOT;
    request->takes_way_back = guard_is_way_back_queued(agent);
    request->restore = agent->owner.life.wants_return;
    snprintf(request->target, sizeof request->target, "%s", runtime_target(agent->runtime));
}

json_t *undo_resolve_request(const struct agent *agent, struct agent_request *request)
{
    const struct way_back *way = &agent->owner.life.way_back;
    struct backup_node node;
    char text[FAULT_MAX];
    if (!agent->runtime || !runtime_traits(agent->runtime)->starts)
        return json_refusal(COMMAND_REFUSED, "no-runtime",
                            "runtime.driver is none, so this agent has installed nothing: use "
                            "`stagger pause`, and go back by hand");
    const struct life_sight sight = guard_gather_life_sight(agent);
    bool has_backup = guard_read_backup(agent, way->backup, &node);
    const struct life_wish wish = {
        .wants_data = request->restore,
        .is_at_upgrade = guard_is_at_upgrade(agent),
        .is_in_turn = !coord_between_turns(agent->core.memory.state),
        .is_other_queued = *status_find_pending_target(agent) && !guard_is_way_back_queued(agent),
        .is_obsolete =
            *way->previous && target_is_obsolete(agent, way->previous, text, sizeof text),
        .content = *way->previous ? guard_fingerprint_folder(agent, way->previous) : 0,
        .has_files = runtime_changes_version(agent->runtime, ""),
        .has_backup = has_backup,
        .can_restore = has_backup && (!sight.runs_commands || sight.has_restore_command)};
    enum life_undo answer = life_judge_undo(&agent->owner.life, &sight, &wish);
    if (answer == UNDO_NOT_ACROSS_UPGRADE)
        return refuse_across_upgrade(agent);
    if (guard_awaits_key_release(agent) || guard_suspects_spare(agent))
        return agent_refuse_while_key_is_held(agent,
                                              &(struct agent_request){.question = ASK_REBOOT});
    if (answer == UNDO_IS_UNDER_WAY && agent_request_skips_turn(request) && !wish.is_in_turn &&
        agent->core.memory.errand == ERRAND_REBOOT) {
        repeat_queued_rollback(agent, request);
        return NULL;
    }
    if (answer == UNDO_IS_UNDER_WAY)
        return json_pack("{s:b, s:s}", "ok", 1, "text",
                         "the previous version is returning already: `stagger status` shows when");
    if (answer == UNDO_TRIAL)
        return resolve_during_trial(agent, request);
    if (answer != UNDO_PATCH && answer != UNDO_FILES)
        return refuse_rollback(agent, answer, wish.can_restore);
    request->question = ASK_REBOOT;
    request->takes_way_back = true;
    request->restore |= answer == UNDO_FILES;
    memcpy(request->target, way->previous, sizeof request->target);
    return NULL;
}

/* --- what it costs --- */

static json_t *describe_jail(const struct agent *agent)
{
    char time[INPUT_DURATION_MAX];
    int64_t left = agent_misses_left(agent);
    if (agent_is_follower(agent))
        return json_string("there is no risk of jail: this node is not a validator");
    if (!settings_watches_only(agent->settings) && vitals_does_halt_stand(&agent->vitals))
        return json_string(
            "the validator stays in the set, and misses no blocks while the halt lasts");
    if (!settings_watches_only(agent->settings))
        return json_string("there is no risk of jail while the validator is paused for its turn");
    if (left < 0)
        return json_string("the distance to jail is not known yet");
    if (left == INT64_MAX)
        return json_string("there is no risk of jail: this chain has no limit of missed blocks");
    return json_sprintf("the validator misses blocks until then; jail is %" PRId64
                        " missed blocks away, about %s",
                        left, concern_format_duration(left * agent_pace_ms(agent), time));
}

static void list_data_losses(const struct agent *agent, const char *name, uint64_t height,
                             json_t *losses)
{
    uint64_t head = vitals_find_head(&agent->vitals);
    json_array_append_new(
        losses, json_sprintf("the present data are lost to the node: %s replaces them", name));
    if (height > 0 && head >= height)
        json_array_append_new(losses, json_sprintf("the node has %" PRIu64
                                                   " blocks to catch up, from block %" PRIu64,
                                                   head - height, height));
    else
        json_array_append_new(losses, json_string("the node has to catch up from there"));
    json_array_append_new(losses, describe_jail(agent));
    if (vitals_does_halt_stand(&agent->vitals))
        json_array_append_new(losses,
                              json_string("if the halt lasts, the agent then restarts the "
                                          "node with its present WAL, so that it can vote"));
}

const char *undo_get_backup_name(const struct agent *agent, const struct agent_request *request)
{
    struct backup_node node;
    const char *name = request->takes_way_back ? agent->owner.life.way_back.backup
                                               : runtime_get_backup_name(agent->runtime);
    struct life_sight sight = guard_gather_life_sight(agent);
    sight.target = request->target;
    bool restores = request->restore || (request->question == ASK_REBOOT &&
                                         life_restores_before(&agent->owner.life, &sight));
    return restores && guard_read_backup(agent, name, &node) ? name : "";
}

json_t *undo_list_losses(const struct agent *agent, const struct agent_request *request)
{
    const struct life *life = &agent->owner.life;
    bool is_later = request->takes_way_back;
    const char *patch = is_later ? life->way_back.patch : life->version;
    const char *previous = is_later ? life->way_back.previous : runtime_previous(agent->runtime);
    const char *name = undo_get_backup_name(agent, request);
    struct backup_node node;
    if (life->subject == LIFE_OF_DATA)
        return json_pack("[s, o]", "the previous data return, and the snapshot is deleted",
                         describe_jail(agent));
    json_t *losses = json_array();
    if (is_later && life_returns_in_place(life))
        patch = "the files that you have copied over it";
    json_array_append_new(losses, json_sprintf("%s returns in place of %s",
                                               *previous ? previous : "the previous version",
                                               *patch ? patch : "the patch"));
    if (guard_read_backup(agent, name, &node))
        list_data_losses(agent, name, node.height, losses);
    else if (is_later && life->way_back.is_by_hand)
        json_array_append_new(losses,
                              json_string("no data are lost: it starts on the present ones"));
    else if (is_later)
        json_array_append_new(
            losses,
            json_string(
                "no data are lost: it starts on the present ones, on trial. If it fails there, "
                "`stagger rollback --restore` takes those from before the patch"));
    else
        json_array_append_new(
            losses, json_string("there is no backup, so the agent leaves the data as they are"));
    if (!is_later && place_home(agent->settings))
        json_array_append_new(losses,
                              json_string("changes to config/*.toml since the patch are lost"));
    return losses;
}
