/* Turns `stagger rollback` into the request that undoes the latest patch, and says what that costs.
 *
 *     during its trial   cancel --restore
 *     later              reboot --to PREVIOUS; with --restore, on the data of its backup */
#include <inttypes.h>
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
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
        "validators skip the upgrade, `stagger backup restore` puts back the data from before it",
        rule,
        prepares ? "stagger upgrade prepare --name NAME --file FILE" : get_patch_command(agent));
}

static json_t *refuse_second_rollback(const struct agent *agent)
{
    char patch[SHELL_TEXT_MAX];
    (void)shell_quote_word(agent->owner.life.way_back.patch, patch);
    return json_refusal(
        COMMAND_REFUSED, "nothing",
        "the latest patch, %.200s, is undone already: `stagger reboot --to NAME` installs any "
        "version, and `stagger backup restore NAME` older data",
        patch);
}

/* Returns a JSON refusal if the way back does not lead from what runs to a version of this era. */
static json_t *refuse_closed_way(const struct agent *agent, const struct way_back *way)
{
    const char *installed = runtime_installed(agent->runtime);
    char text[FAULT_MAX];
    if (way->stage == WAY_BACK_CLOSED || way->era != agent->owner.requests.era ||
        agent->owner.life.has_switched ||
        (*way->previous && target_is_obsolete(agent, way->previous, text, sizeof text)))
        return refuse_across_upgrade(agent);
    if (way->stage == WAY_BACK_USED)
        return refuse_second_rollback(agent);
    if (way->stage == WAY_BACK_NONE || (*installed && strcmp(installed, way->patch) != 0))
        return json_refusal(COMMAND_REFUSED, "nothing",
                            "there is no patch to undo: the agent knows no version from before the "
                            "present one; `%s` installs one",
                            get_patch_command(agent));
    if (strcmp(way->previous, way->patch) == 0)
        return json_refusal(
            COMMAND_REFUSED, "target",
            "the patch has replaced the files of %.100s: `%s` installs the earlier ones",
            way->patch, get_patch_command(agent));
    return NULL;
}

/* Returns a JSON refusal if the previous version has no name, or its data are wanted and missing. */
static json_t *refuse_incomplete_way(const struct agent *agent, const struct way_back *way,
                                     bool wants_data)
{
    struct backup_node node;
    bool has_backup = guard_read_backup(agent, way->backup, &node);
    bool can_restore = has_backup && (!runtime_traits(agent->runtime)->runs_commands ||
                                      settings_given(agent->settings, SETTING_COMMAND_RESTORE));
    if (!*way->previous && !(wants_data && can_restore))
        return json_refusal(
            COMMAND_REFUSED, "target",
            "only your commands know what ran before %.100s: `stagger reboot --to NAME` installs it%s",
            way->patch,
            can_restore ? "; `stagger rollback --restore` has them restore it, with its older data"
                        : "");
    if (wants_data && !has_backup)
        return json_refusal(
            COMMAND_REFUSED, "backup",
            "there is no backup from before %.100s: `stagger rollback` installs the "
            "previous version on the present data",
            way->patch);
    return NULL;
}

/* --- the request --- */

static json_t *resolve_after_trial(const struct agent *agent, struct agent_request *request)
{
    const struct way_back *way = &agent->owner.life.way_back;
    const char *queued = status_compute(agent).target;
    if (*queued && !guard_is_way_back_queued(agent))
        return json_refusal(COMMAND_REFUSED, "busy",
                            "%.200s is not installed yet: `stagger cancel` cancels that request",
                            queued);
    json_t *refusal = refuse_closed_way(agent, way);
    request->question = ASK_REBOOT;
    request->takes_way_back = true;
    memcpy(request->target, way->previous, sizeof request->target);
    return refusal ? refusal : refuse_incomplete_way(agent, way, request->restore);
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

json_t *undo_resolve_request(const struct agent *agent, struct agent_request *request)
{
    const struct life *life = &agent->owner.life;
    if (!agent->runtime || !runtime_traits(agent->runtime)->starts)
        return json_refusal(COMMAND_REFUSED, "no-runtime",
                            "runtime.driver is none, so this agent has installed nothing: use "
                            "`stagger pause`, and go back by hand");
    if (guard_is_at_upgrade(agent) ||
        (guard_has_previous_version(agent) && !guard_can_roll_back(agent)))
        return refuse_across_upgrade(agent);
    if (guard_awaits_key_release(agent))
        return agent_refuse_while_key_is_held(agent,
                                              &(struct agent_request){.question = ASK_REBOOT});
    if (life->stage == LIFE_RETURNING ||
        (life->wants_return && !coord_between_turns(agent->core.memory.state)))
        return json_pack("{s:b, s:s}", "ok", 1, "text",
                         "the previous version is returning already: `stagger status` shows when");
    if (life_is_way_back_on_trial(life))
        return refuse_second_rollback(agent);
    return guard_is_patch_on_trial(agent) ? resolve_during_trial(agent, request)
                                          : resolve_after_trial(agent, request);
}

/* --- what it costs --- */

static json_t *describe_jail(const struct agent *agent)
{
    char time[INPUT_DURATION_MAX];
    int64_t left = agent_misses_left(agent);
    if (agent_is_follower(agent))
        return json_string("there is no risk of jail: this node is not a validator");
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
    uint64_t head = guard_chain_height(agent);
    json_array_append_new(
        losses, json_sprintf("the present data are lost to the node: %s replaces them", name));
    if (height > 0 && head >= height)
        json_array_append_new(losses, json_sprintf("the node has %" PRIu64
                                                   " blocks to catch up, from block %" PRIu64,
                                                   head - height, height));
    else
        json_array_append_new(losses, json_string("the node has to catch up from there"));
    json_array_append_new(losses, describe_jail(agent));
    if (guard_judge_chain(agent) == VERDICT_CHAIN_HALTED)
        json_array_append_new(losses, json_string("the node's WAL is lost too, so the validator "
                                                  "cannot sign the rounds of this halt again"));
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
    json_t *losses = json_array();
    json_array_append_new(losses, json_sprintf("%s returns in place of %s",
                                               *previous ? previous : "the previous version",
                                               *patch ? patch : "the patch"));
    if (guard_read_backup(agent, name, &node))
        list_data_losses(agent, name, node.height, losses);
    else if (is_later)
        json_array_append_new(
            losses,
            json_string(
                "no data are lost: it starts on the present ones, on trial. If it fails there, `stagger rollback --restore` takes those from before the patch"));
    else
        json_array_append_new(
            losses, json_string("there is no backup, so the agent leaves the data as they are"));
    if (!is_later && place_home(agent->settings))
        json_array_append_new(losses,
                              json_string("changes to config/*.toml since the patch are lost"));
    return losses;
}
