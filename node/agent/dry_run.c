/* Answers a request with what the agent would do for it, and changes nothing.
 *
 *     the refusals of the request itself --> the driver checks the version --> room for the backup --> the answer
 *
 * The steps are the owner's (coord/preview.h), and their hooks and commands the runtime's. */
#include <inttypes.h>
#include <string.h>

#include "coord/preview.h"
#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/restart.h"
#include "node/backup/backup_run.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/runtime/describe.h"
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

static bool is_new_version(const struct dry_run *run)
{
    const struct agent_request *request = &run->request;
    return !request->restore &&
           (request->brings_file || runtime_changes_version(run->agent->runtime, request->target));
}

static bool makes_backup(const struct dry_run *run, enum owner_cause cause)
{
    if (cause == CAUSE_LADDER || !runtime_makes_backups(run->agent->runtime))
        return false;
    const char *target = run->request.target;
    bool has_one =
        guard_keeps_backup(run->agent, target) && !guard_restores_before(run->agent, target);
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
        if (next->step == OWNER_INSTALL && request->restore)
            step.job.step = guard_choose_return_step(request->target);
        step.backs_up = next->step == OWNER_INSTALL && makes_backup(run, next->cause);
        run->backs_up |= step.backs_up;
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
    bool leaves_set = !settings_watches_only(agent->settings) && !agent_is_follower(agent) &&
                      (waits || (is_pause && run->request.force));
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
    if (request->restore || request->takes_way_back)
        return "`stagger reboot --to` with the patch's name installs it again";
    if (!is_new_version(run))
        return "the version stays; until the turn, `stagger cancel` cancels the restart";
    if (runtime_traits(agent->runtime)->runs_commands &&
        !settings_given(agent->settings, SETTING_COMMAND_RESTORE))
        return "none by itself, as command.restore is not set: `stagger reboot --to` with the previous version's name";
    return runtime_makes_backups(agent->runtime)
               ? "if the trial fails, the previous version returns with its data; by hand: `stagger rollback`"
               : "if the trial fails, the previous version returns, but there is no backup of its data; by hand: `stagger rollback`";
}

static void describe_trial(struct dry_run *run)
{
    char time[INPUT_DURATION_MAX];
    describe_action(run->steps, "trial", "the version has to %s for %s",
                    agent_is_follower(run->agent) ? "stay in sync" : "sign",
                    concern_format_duration(VERDICT_PERIOD_MS, time));
}

/* Returns whether the command has to wait for a turn. */
static bool describe_command(struct dry_run *run)
{
    const struct agent *agent = run->agent;
    const struct coord_event event = {.kind = EVENT_OPERATOR,
                                      .now = agent_clock(agent),
                                      .view = agent_view(agent),
                                      .operator= {agent_request_command(&run->request),
                                                  agent_expected_ms(agent, &run->request)} };
    bool waits = preview_add_command(&run->preview, &agent->core, &event);
    describe_turn(run, waits);
    if (run->request.question == ASK_REBOOT && is_new_version(run))
        describe_trial(run);
    run->way_back = describe_way_back(run);
    return waits;
}

/* --- upgrades --- */

static void describe_switch(struct dry_run *run)
{
    preview_add_goal(&run->preview, CAUSE_HEIGHT, WANT_SWITCH);
    describe_preview(run);
    run->way_back =
        "none after the height, as the previous version cannot follow the chain; `stagger upgrade prepare` takes a fixed one";
}

static void describe_arming(struct dry_run *run)
{
    struct dry_run restart = *run;
    restart.request = (struct agent_request){.question = ASK_REBOOT};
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
    run->room =
        "the data of the halt stay next to the new ones; `stagger upgrade status` shows what the rehearsal has needed";
    run->way_back =
        "if the new version makes no blocks, the whole network returns; `stagger upgrade give-up` reports that early";
}

/* --- the answer --- */

/* Adds when the turn would come, or what keeps it from coming. */
static void add_turn_estimate(const struct agent *agent, json_t *answer)
{
    struct validator_status status = status_compute(agent);
    status.wanted = true;
    status.why = status_find_blocker(agent, &status);
    const struct agent_reason of_group = group_explain_no_stop(agent);
    if (!status.why.lasts && of_group.code) {
        status.why = of_group;
        status.why.lasts = true;
    }
    json_object_update_new(answer, status_build_json(agent, &status));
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
    if (is_upgrade && settings_chain(agent->settings)->plans_have_time && request->height == 0) {
        describe_timed_upgrade(&run);
    } else if (is_upgrade) {
        describe_upgrade_at_height(&run);
    } else if (restart_takes_request(agent, request)) {
        preview_add_goal(&run.preview, CAUSE_RESTART, WANT_STOP);
        describe_preview(&run);
        json_set(answer, "losses", request->now ? restart_list_costs(agent) : json_array());
    } else if (agent_needs_no_chain(agent, request)) {
        describe_switch(&run);
    } else if (describe_command(&run)) {
        add_turn_estimate(agent, answer);
    }
    json_set(answer, "room", json_some(run.room));
    if (run.request.restore || request->takes_way_back)
        json_set(answer, "losses", undo_list_losses(agent, &run.request));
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
}

/* Returns the answer of a request that would be refused or change nothing, or NULL. */
static json_t *find_early_answer(const struct agent *agent, const struct agent_request *request)
{
    if (request->question == ASK_PREPARE)
        return NULL;
    json_t *refusal =
        agent_is_key_release(agent, request) ? agent_refuse_key_release(agent, request) : NULL;
    if (!refusal)
        refusal = agent_refusal(agent, request);
    if (refusal || restart_takes_request(agent, request) || agent_needs_no_chain(agent, request))
        return refusal;
    enum coord_reason reason = agent_rehearse(agent, agent_request_command(request));
    if (reason != REASON_NONE)
        return json_refusal(COMMAND_REFUSED, coord_reason_code(reason), "%s",
                            advise_on_core_reason(agent, reason).text);
    return agent_answer_if_covered(agent, request);
}

/* The refusals come first each time, since the agent can have moved on during a check. */
static json_t *answer_request(const struct agent *agent)
{
    json_t *early = find_early_answer(agent, &agent->desk->reboot);
    return early ? early : build_answer(agent, &agent->desk->reboot);
}

static void on_room_measured(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    const struct agent_request *request = &agent->desk->reboot;
    bool is_refused = !ok && request->question == ASK_REBOOT &&
                      !runtime_is_installed(agent->runtime, request->target);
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
    struct agent *agent = owner;
    const struct agent_request *request = &agent->desk->reboot;
    struct fault fault;
    if (!ok)
        send_answer(agent, json_refusal(COMMAND_REFUSED, "target", "%s", text));
    else if (*request->target && !request->force && !request->brings_file &&
             !target_check_fits(agent, request->target, &fault))
        send_answer(agent, json_refusal(COMMAND_REFUSED, "past", "%s", fault.text));
    else
        measure_room_and_answer(agent);
}

json_t *agent_begin_dry_run(struct agent *agent, struct control_client *client,
                            const struct agent_request *typed)
{
    struct agent_request request = *typed;
    if (!agent->runtime)
        return json_refusal(COMMAND_NO_NETWORK, "not-ready",
                            "the agent is still starting; try again");
    if (agent_hears_commands(agent) && agent_cancels_version(agent, typed))
        request = agent_make_return(agent, typed);
    json_t *early = find_early_answer(agent, &request);
    if (!early)
        early = agent_open_check(agent, client, &request);
    if (early)
        return early;
    bool is_binary_to_come = request.brings_file && runtime_traits(agent->runtime)->keeps_tree;
    if (request.question == ASK_REBOOT && !restart_takes_request(agent, &request) &&
        !is_binary_to_come)
        runtime_check(agent->runtime, request.target, request.restore, on_version_checked);
    else
        measure_room_and_answer(agent);
    return NULL;
}
