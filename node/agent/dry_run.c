/* Answers a request with what the agent would do for it, and changes nothing.
 *
 *     the refusals of agent_order() --> the driver checks the version --> room for the backup --> the answer
 *
 * A dry run takes the request's own way through operator.c, and leaves it where that would act.
 * The steps are the owner's (coord/preview.h), and their hooks and commands the runtime's. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "coord/preview.h"
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/agent/snapshot.h"
#include "node/agent/stop_gate.h"
#include "node/agent/warnings.h"
#include "node/backup/backup_run.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/home/cosmovisor.h"
#include "node/runtime/describe.h"
#include "node/runtime/hook_check.h"
#include "node/status/concern.h"
#include "node/upgrade/target.h"
#include "node/upgrade/versions.h"
#include "node/upgrade/upgrade.h"
#include "node/group/group.h"

struct dry_run {
    const struct agent *agent;
    struct agent_request request;
    struct preview preview;
    json_t *steps;
    bool backs_up;
    const char *room, *way_back;
};

/* --- the owner's steps --- */

/* Has the preview see the versions as they would be once the request is accepted. */
static void aim_preview(struct dry_run *run)
{
    const struct agent_request *request = &run->request;
    struct life_sight *sight = &run->preview.versions;
    *sight = guard_gather_life_sight(run->agent);
    sight->target = request->target;
    if (request->takes_way_back && request->restore)
        sight->previous = run->agent->owner.life.way_back.previous;
    sight->loads_snapshot = *request->snapshot != '\0';
    sight->is_reboot = request->question != ASK_PAUSE;
    if (request->question == ASK_REBOOT)
        (void)life_note_request(&run->preview.record.life, request->takes_way_back,
                                *request->target != '\0', request->restore);
}

static bool is_new_version(const struct dry_run *run)
{
    const struct agent_request *request = &run->request;
    return !request->restore && !*request->snapshot &&
           (request->brings_file || runtime_changes_version(run->agent->runtime, request->target));
}

static bool makes_backup(const struct dry_run *run, enum owner_cause cause)
{
    if (cause == CAUSE_LADDER || !runtime_makes_backups(run->agent->runtime))
        return false;
    const struct life *life = &run->agent->owner.life;
    const struct life_sight *sight = &run->preview.versions;
    bool has_one = life_keeps_backup(life, sight) && !life_restores_before(life, sight);
    return cause == CAUSE_HEIGHT || (is_new_version(run) && !has_one);
}

/* Puts the preview's steps into words, and empties it. */
static void describe_preview(struct dry_run *run)
{
    const struct runtime *runtime = run->agent->runtime;
    const struct agent_request *request = &run->request;
    for (uint32_t i = 0; i < run->preview.count; i++) {
        const struct preview_step *next = &run->preview.steps[i];
        struct described_step step = {.job = {.step = owner_get_driver_step(next->step),
                                              .target = request->target,
                                              .previous = runtime_previous(runtime),
                                              .upgrade = next->cause == CAUSE_LADDER,
                                              .is_switch = next->cause == CAUSE_HEIGHT},
                                      .restores = undo_get_backup_name(run->agent, request)};
        step.backs_up = next->step == OWNER_INSTALL && makes_backup(run, next->cause);
        run->backs_up |= step.backs_up;
        step.swaps_data = *request->snapshot || run->agent->owner.life.subject == LIFE_OF_DATA;
        if (next->step == OWNER_PUT_DATA)
            describe_action(run->steps, "data",
                            "put the new data and genesis in place, once two thirds agree");
        else
            describe_step(runtime, &step, run->steps);
        if (step.job.step == STEP_RESTORE)
            break; /* it has started the node */
    }
    run->preview.count = 0;
}

/* --- turns --- */

static void describe_turn(struct dry_run *run, bool waits)
{
    const struct agent *agent = run->agent;
    bool is_pause = run->request.question == ASK_PAUSE;
    bool leaves_set =
        !settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
        (waits || (agent_request_skips_turn(&run->request) && !agent_is_in_maintenance(agent)));
    if (waits && (agent->group || !agent_is_follower(agent)))
        describe_action(run->steps, "wait", "for a turn%s",
                        agent->group ? ", and for the node's group" : "");
    if (leaves_set)
        describe_action(run->steps, "pause", "take the validator out of the set, by a transaction");
    const char *work = run->preview.count > 0 ? "do your work" : "stop the node, and do your work";
    describe_preview(run);
    if (is_pause)
        describe_action(run->steps, "you", "%s", work);
    else if (leaves_set)
        describe_action(run->steps, "unpause",
                        "return the validator to the set, once its node is in sync");
}

static const char *describe_way_back(const struct dry_run *run)
{
    const struct agent_request *request = &run->request;
    const struct agent *agent = run->agent;
    if (request->question == ASK_PAUSE)
        return request->until_boot
                   ? "the host's next boot ends the maintenance, or `stagger unpause`"
                   : "`stagger unpause` ends the maintenance";
    if (*request->snapshot)
        return "if the trial fails, the previous data return; until it has passed: `stagger rollback`";
    if (request->restore && agent->owner.life.subject == LIFE_OF_DATA)
        return "`stagger reboot --snapshot` fetches a snapshot again";
    if (request->restore || request->takes_way_back)
        return "`stagger reboot --to` with the patch's name installs it again";
    if (!is_new_version(run))
        return "the version stays; until the turn, `stagger cancel` cancels the restart";
    if (runtime_traits(agent->runtime)->runs_commands &&
        !settings_given(agent->settings, SETTING_COMMAND_RESTORE))
        return "none by itself, as command.restore is not set: "
               "`stagger reboot --to` with the previous version's name";
    return runtime_makes_backups(agent->runtime)
               ? "if the trial fails, the previous version returns with its data; by hand: "
                 "`stagger rollback`"
               : "if the trial fails, the previous version returns, "
                 "but there is no backup of its data; by hand: `stagger rollback`";
}

static void describe_trial(struct dry_run *run)
{
    char time[INPUT_DURATION_MAX];
    describe_action(run->steps, "trial", "the %s has to %s for %s",
                    *run->request.snapshot ? "node" : "version",
                    agent_is_follower(run->agent) ? "stay in sync" : "sign",
                    concern_format_duration(VERDICT_PERIOD_MS, time));
}

static struct coord_event make_command_event(const struct agent *agent,
                                             const struct agent_request *request)
{
    return (struct coord_event){
        .kind = EVENT_OPERATOR,
        .now = agent_clock(agent),
        .view = agent_view(agent),
        .operator= {agent_request_command(request), agent_expected_ms(agent, request)} };
}

/* Returns whether the command has to wait for a turn. */
static bool describe_command(struct dry_run *run)
{
    const struct agent *agent = run->agent;
    const struct coord_event event = make_command_event(agent, &run->request);
    struct coord core = agent->core;
    struct coord_policy policy = *core.policy;
    policy.in_group = agent->group || run->request.stop;
    core.policy = &policy;
    bool waits = preview_add_command(&run->preview, &core, &event);
    describe_turn(run, waits);
    if (run->request.question == ASK_REBOOT && (is_new_version(run) || *run->request.snapshot))
        describe_trial(run);
    if (*run->request.snapshot) {
        describe_action(run->steps, "delete", "the replaced data, once the trial has passed");
        run->room = "the unpacked snapshot has to fit next to the present data; no backup is made";
    }
    run->way_back = describe_way_back(run);
    return waits;
}

/* --- upgrades --- */

static void describe_switch(struct dry_run *run)
{
    preview_add_goal(&run->preview, CAUSE_HEIGHT, WANT_SWITCH);
    describe_preview(run);
    run->way_back = "none after the height, as the previous version cannot follow the chain; "
                    "`stagger upgrade prepare` takes a fixed one";
}

static void describe_arming(struct dry_run *run)
{
    struct dry_run restart = *run;
    restart.request = (struct agent_request){.question = ASK_REBOOT};
    aim_preview(&restart);
    describe_action(run->steps, "setting", "write halt-height = %" PRId64 " into app.toml",
                    run->request.height);
    preview_add_turn(&restart.preview, STEP_STOP);
    describe_turn(&restart, true);
}

static void describe_upgrade_at_height(struct dry_run *run)
{
    const struct agent *agent = run->agent;
    uint64_t agreed = (uint64_t)run->request.height;
    struct fault why;
    if (!versions_are_switched(agent->settings, &why)) {
        describe_action(run->steps, "you", "install it at the height, as %s", why.text);
        return;
    }
    if (agreed > 0 && agreed != agent->node.agreed.height && !agent->node.halted)
        describe_arming(run);
    describe_action(run->steps, "wait", "until the node has halted at the height of %s",
                    run->request.target);
    describe_switch(run);
    if (agreed > 0)
        run->way_back = "`stagger upgrade cancel` until the height; none after it";
}

static void describe_timed_upgrade(struct dry_run *run)
{
    const struct agent *agent = run->agent;
    unsigned mode = settings_choice(agent->settings, SETTING_UPGRADE_MODE);
    if (mode == UPGRADE_OFF || !runtime_traits(agent->runtime)->starts) {
        describe_action(run->steps, "you",
                        "upgrade the node, as upgrade.mode is off or runtime.driver is none");
        return;
    }
    if (mode != UPGRADE_AUTO)
        describe_action(run->steps, "you", "confirm its plan with `stagger upgrade go`");
    if (target_is_rolling(agent, run->request.target)) {
        preview_add_turn(&run->preview, STEP_STOP);
        describe_turn(run, true);
        describe_trial(run);
        run->way_back = describe_way_back(run);
        return;
    }
    describe_action(run->steps, "wait", "until the chain halts for %s", run->request.target);
    preview_add_goal(&run->preview, CAUSE_LADDER, WANT_BUILD);
    preview_add_goal(&run->preview, CAUSE_LADDER, WANT_LAUNCH);
    describe_preview(run);
    run->room = "the data of the halt stay next to the new ones; "
                "`stagger upgrade status` shows what the rehearsal has needed";
    run->way_back = "if the new version makes no blocks, the whole network returns; "
                    "`stagger upgrade give-up` reports that early";
}

/* --- the answer --- */

/* Adds when the turn would come, or what keeps it from coming. That is what `stagger status` would
 * show after the request, so it is asked of a copy of the agent whose core has taken the
 * request. */
static void add_turn_estimate(const struct dry_run *run, json_t *answer)
{
    const struct coord_event event = make_command_event(run->agent, &run->request);
    struct coord_effects effects;
    struct agent *after = malloc(sizeof *after);
    assert(after);
    *after = *run->agent;
    coord_step(&after->core, &event, &effects);
    struct validator_status status = status_compute(after);
    const struct agent_reason of_group = group_explain_no_stop(run->agent);
    if (!status.why.lasts && of_group.code) {
        status.why = of_group;
        status.why.lasts = true;
    }
    status.sentence = status_compute(run->agent).sentence;
    json_object_update_new(answer, status_build_json(after, &status));
    free(after);
}

/* Returns what the request would cost, as a JSON array of sentences. `answer` has its estimate. */
static json_t *list_losses(const struct dry_run *run, const json_t *answer)
{
    const struct agent *agent = run->agent;
    const struct agent_request *request = &run->request;
    if (request->restore || request->takes_way_back)
        return undo_list_losses(agent, request);
    if (stop_gate_classify_request(agent, request).cause == STOP_FOR_RESTART_NOW)
        return restart_list_costs(agent);
    bool is_forced = agent_request_skips_turn(request) && agent_is_ready(agent);
    json_t *risks = is_forced ? agent_list_force_risks(agent, request) : NULL;
    json_t *losses = risks ? risks : json_array();
    if (request->question != ASK_REBOOT || restart_takes_request(agent, request))
        return losses;
    const char *backup = undo_get_backup_name(agent, request);
    if (*request->snapshot)
        snapshot_list_losses(agent, losses);
    if (*backup)
        json_array_append_new(
            losses,
            json_sprintf("the present data are lost to the node: %s replaces them", backup));
    if (agent_is_in_maintenance(agent))
        json_array_append_new(losses, json_string("the maintenance ends"));
    if (is_new_version(run) && !runtime_makes_backups(agent->runtime))
        json_array_append_new(losses, json_string(WARNING_NO_BACKUP));
    if ((is_new_version(run) || *request->snapshot) && settings_watches_only(agent->settings) &&
        strcmp(in_text(json_object_get(answer, "why"), "code"), "window") == 0)
        json_array_append_new(
            losses,
            json_string("an upgrade comes before the turn, and this request is dropped then"));
    return losses;
}

/* Returns what only the work itself can show, as a JSON array of sentences. */
static json_t *list_unchecked(const struct dry_run *run)
{
    json_t *list = json_array(), *step;
    bool has_command = false;
    size_t index;
    json_array_foreach(run->steps, index, step) has_command |=
        json_object_get(step, "command") != NULL;
    if (has_command)
        json_array_append_new(
            list, json_string("whether your hooks and commands succeed: a dry run runs none"));
    if (run->request.question != ASK_PAUSE)
        json_array_append_new(
            list, json_string("whether the node works afterwards: a dry run does not start it"));
    return list;
}

/* Adds the names of the installed version and of the one that would replace it, as far as they are
 * known, and what the node calls itself. */
static void add_versions(const struct dry_run *run, json_t *answer)
{
    const struct runtime *runtime = run->agent->runtime;
    const struct agent_request *request = &run->request;
    const char *old = runtime_installed(runtime), *next = *request->target ? request->target : old;
    if (!*request->target && (request->restore || request->takes_way_back))
        next = *runtime_previous(runtime) ? runtime_previous(runtime) : "the previous version";
    json_set(answer, "old_version", json_some(old));
    json_set(answer, "new_version", json_some(next));
    json_set(answer, "reported_version", json_some(vitals_get_version(&run->agent->vitals)));
}

static json_t *build_answer(const struct agent *agent, const struct agent_request *request)
{
    struct dry_run run = {.agent = agent,
                          .request = *request,
                          .preview = preview_begin(&agent->owner),
                          .steps = json_array(),
                          .way_back = "the agent changes no version, so it has nothing to undo"};
    json_t *answer = json_pack("{s:b, s:b, s:o}", "ok", 1, "dry_run", 1, "steps", run.steps);
    bool is_upgrade = request->question == ASK_PREPARE;
    run.request.brings_file |= is_upgrade;
    run.request.restore |= !is_upgrade && agent_names_previous_version(agent, request);
    if (!is_upgrade && agent_undoes_own_turn(agent, request))
        run.request.question = ASK_CANCEL;
    aim_preview(&run);
    if (is_upgrade && settings_chain(agent->settings)->plans_have_time && request->height == 0) {
        describe_timed_upgrade(&run);
    } else if (is_upgrade) {
        describe_upgrade_at_height(&run);
    } else if (restart_takes_request(agent, request)) {
        preview_add_goal(&run.preview, CAUSE_RESTART, WANT_STOP);
        describe_preview(&run);
    } else if (agent_needs_no_chain(agent, request)) {
        describe_switch(&run);
    } else if (describe_command(&run)) {
        add_turn_estimate(&run, answer);
    }
    json_set(answer, "room", json_some(run.room));
    json_set(answer, "losses", list_losses(&run, answer));
    warnings_add_to_answer(answer, "losses", warnings_list_for_request(agent, request));
    json_set(answer, "unchecked", list_unchecked(&run));
    add_versions(&run, answer);
    json_object_update_new(
        answer, json_pack("{s:b, s:b, s:I, s:s}", "backup", run.backs_up, "restore",
                          *undo_get_backup_name(agent, &run.request) != '\0', "expected_ms",
                          (json_int_t)agent_expected_ms(agent, request), "way_back", run.way_back));
    return answer;
}

/* --- the checks before it --- */

static void send_answer(struct agent *agent, json_t *answer)
{
    struct control_client *client = agent->desk->checking;
    agent->desk->check_open = false;
    agent->desk->checking = NULL;
    if (client)
        control_answer(client, answer);
    else
        json_decref(answer);
    agent_resume_check(agent);
}

/* The refusals of a reboot come first each time, since the agent can have moved on during a
 * check. */
static json_t *answer_request(struct agent *agent)
{
    const struct agent_request *request = &agent->desk->reboot;
    json_t *early =
        request->question == ASK_REBOOT ? agent_judge_checked_reboot(agent, request) : NULL;
    return early ? early : build_answer(agent, request);
}

/* The driver's check has looked for room already, unless the binary is yet to come. */
static void on_room_measured(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    const struct agent_request *request = &agent->desk->reboot;
    bool is_refused =
        !ok && request->brings_file && !runtime_is_installed(agent->runtime, request->target);
    json_t *answer = is_refused ? json_refusal(COMMAND_REFUSED, "target", RUNTIME_NO_BACKUP, text)
                                : answer_request(agent);
    json_set(answer, "room", json_text(text));
    send_answer(agent, answer);
}

static void measure_room_and_answer(struct agent *agent)
{
    const struct backup_run_config config = {
        .loop = agent->loop, .settings = agent->settings, .owner = agent, .done = on_room_measured};
    struct fault fault;
    json_t *answer = answer_request(agent);
    if (!in_bool(answer, "backup")) {
        send_answer(agent, answer);
        return;
    }
    json_decref(answer);
    if (!backup_run(&agent->desk->measuring, &config, BACKUP_MEASURE, NULL, &fault))
        on_room_measured(agent, false, fault.text);
}

static void on_version_checked(void *owner, bool ok, const char *text)
{
    if (ok)
        measure_room_and_answer(owner);
    else
        send_answer(owner, json_refusal(COMMAND_REFUSED, "target", "%s", text));
}

/* Makes the checks of runtime_check() that need no binary, for a driver that keeps them in the
 * tree. */
static void check_without_binary(struct agent *agent)
{
    struct cosmovisor tree;
    struct fault fault = {.text = ""};
    bool ok = hook_check_all_commands(agent->settings, &fault) &&
              cosmovisor_find(&tree, agent->settings, &fault) && cosmovisor_is_ours(&tree, &fault);
    on_version_checked(agent, ok, fault.text);
}

json_t *agent_begin_dry_run(struct agent *agent, struct control_client *client,
                            const struct agent_request *request)
{
    char text[FAULT_MAX];
    json_t *busy;
    if (!agent->runtime)
        return json_refusal(COMMAND_NO_NETWORK, "not-ready",
                            "the agent is still starting; try again");
    if (request->question != ASK_PREPARE &&
        (request->question != ASK_REBOOT || restart_takes_request(agent, request)))
        return build_answer(agent, request);
    if (request->brings_file && target_is_file_blocked(agent, request->target, text, sizeof text))
        return json_refusal(COMMAND_REFUSED, "scheduled", "%s", text);
    if (!agent_open_check(agent, client, request, &busy))
        return busy;
    if (request->question == ASK_PREPARE)
        measure_room_and_answer(agent);
    else if (request->brings_file && runtime_traits(agent->runtime)->keeps_tree)
        check_without_binary(agent);
    else
        agent_check_target(agent, request, on_version_checked);
    return NULL;
}
