#include "node/agent/precheck.h"

#include <string.h>

#include "node/agent/check_start.h"
#include "node/agent/restart.h"
#include "node/agent/stop_gate.h"
#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/driver/compose_risk.h"
#include "node/guard/guard.h"
#include "node/home/binary_check.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "node/runtime/hook_check.h"
#include "node/runtime/start_obstacle.h"
#include "node/state/need.h"
#include "node/upgrade/report.h"
#include "node/upgrade/upgrade.h"

#define FRESH_MS 500
#define UPGRADE_AGAIN_MS 3000
#define FINDING_AGAIN_MS 3000
#define MINUTE_MS 60000
#define ALL_AGAIN_MS 600000 /* a database can have 200,000 files */
#define HELP_MS 2000        /* the loop waits for the binary, so one that takes longer passes */

/* --- the checks --- */

static struct finding check_home(const struct agent *agent, bool is_full)
{
    const struct settings *settings = agent->settings;
    struct finding worst = {.result = RESULT_NONE};
    bool needs_key = !agent_is_follower(agent) &&
                     !settings_bool(settings, SETTING_RUNTIME_SIGNS_ON) &&
                     (runtime_driver(settings)->is_parent || agent->guard.key.is_local);
    check_node_syntax(&worst, settings);
    check_room_for_start(&worst, settings);
    check_node_files(
        &worst, settings,
        (struct file_check){.validator = needs_key ? agent->node.facts.validator : "",
                            .is_quick = !is_full,
                            .is_by_agent = true,
                            .has_signing_copy = agent->guard.signing.copy.content != NULL});
    return worst;
}

static void check_host(struct agent *agent, bool is_full)
{
    const struct settings *settings = agent->settings;
    struct start_findings *findings = &agent->node.findings;
    const struct finding worst = check_home(agent, is_full);
    struct fault fault;
    findings->can_be_repaired = check_has_repairing_script(settings);
    text_fit(findings->of_host, sizeof findings->of_host, "%s",
             worst.result == RESULT_FAILED ? worst.text : "");
    bool is_of_files = worst.result == RESULT_FAILED;
    (void)fault_set(&fault, "%s", runtime_get_start_obstacle(agent->runtime));
    /* No hook repairs the first, and the second allows for what a hook can bring. */
    if (*fault.text || !hook_check_all_commands(settings, &fault)) {
        text_fit(findings->of_host, sizeof findings->of_host, "%s", fault.text);
        findings->can_be_repaired = false;
        is_of_files = false;
    }
    findings->host_repair = is_of_files ? worst.repair : (struct shell_line){.count = 0};
    text_fit(findings->host_cause, sizeof findings->host_cause, "%s",
             is_of_files && *worst.cause ? worst.cause : findings->of_host);
    findings->checked_ms = zclock_mono();
    if (is_full)
        findings->all_checked_ms = findings->checked_ms;
}

/* Returns a number that changes with this binary, and with the node's settings. */
static uint64_t fingerprint_start(const struct settings *settings, const char *binary)
{
    static const char *const names[] = {"config.toml", "app.toml", "client.toml"};
    const char *home = place_home(settings);
    char path[PATH_MAX];
    uint64_t sum = disk_fingerprint_file(binary);
    for (size_t i = 0; home && i < sizeof names / sizeof *names; i++)
        sum = 31 * sum +
              disk_fingerprint_file(text_fit(path, sizeof path, "%s/config/%s", home, names[i]));
    return sum;
}

/* Checks that the installed binary, which the agent starts itself, runs with process.args. */
static bool check_own_binary(const struct agent *agent, const char *path, const char *home,
                             struct fault *why)
{
    const char *args = settings_text(agent->settings, SETTING_PROCESS_ARGS);
    /* The driver makes a binary executable when it starts it. A new file is always tried. */
    bool is_tried = disk_allows(path, X_OK) &&
                    (!check_ignores_arguments(path) || runtime_changes_version(agent->runtime, ""));
    return binary_check_format(path, why) &&
           (!is_tried || binary_check_runs(path, home, args, HELP_MS, why));
}

/* Tries the binary with which the node would start in the version `target`. That of a patch has
 * passed its own test, so it gets only the node's settings. A quick check does nothing unless the
 * binary or the settings have changed. */
static void check_binary(struct agent *agent, const char *target, bool is_full)
{
    const struct settings *settings = agent->settings;
    struct start_findings *findings = &agent->node.findings;
    struct cosmovisor tree;
    struct fault *why = &findings->of_binary;
    char own[COSMOVISOR_PATH_MAX] = "", asked[PATH_MAX];
    bool is_installed = runtime_is_installed(agent->runtime, target);
    bool is_own = is_installed && runtime_driver(settings)->is_parent;
    if (is_own &&
        (!cosmovisor_find(&tree, settings, why) || !cosmovisor_binary(&tree, NULL, own, why))) {
        findings->binary = 0; /* a file that is put back counts as changed */
        *findings->binary_error = '\0';
        return;
    }
    bool can_ask = check_find_binary(settings, is_installed ? NULL : target, asked);
    uint64_t files = fingerprint_start(settings, can_ask ? asked : own);
    if (!is_full && files == findings->binary)
        return;
    findings->binary = files;
    *findings->binary_error = '\0';
    if ((!is_own || check_own_binary(agent, own, tree.home, why)) &&
        (!can_ask || check_node_values(settings, asked, findings->binary_error, why)))
        *why->text = '\0';
}

/* --- what they apply to --- */

/* No node is stopped that its driver does not see. */
bool precheck_would_stop_working_node(const struct agent *agent)
{
    return guard_judge_health(agent).state == HEALTH_WORKS &&
           agent->vitals.process.state != VITALS_PROCESS_DOWN;
}

/* An agent that has just started has seen no block yet, which shows no halt. */
static bool might_chain_have_halted(const struct agent *agent)
{
    const enum verdict_chain chain = vitals_judge_chain(&agent->vitals);
    return chain == VERDICT_CHAIN_HALTED ||
           (chain == VERDICT_CHAIN_UNKNOWN && vitals_is_node_stalled(&agent->vitals));
}

/* Returns whether the node counts as working although no block can show that: it might sign unseen,
 * or it answers in a halt, whose end needs its vote. */
static bool does_node_work_unseen(const struct agent *agent)
{
    const bool is_in_halt = might_chain_have_halted(agent) || agent->follow.halted;
    return agent_is_need_unknown(agent) || (is_in_halt && agent->vitals.run.answers &&
                                            agent->vitals.process.state != VITALS_PROCESS_DOWN);
}

static bool do_checks_apply(const struct agent *agent)
{
    return precheck_would_stop_working_node(agent) || does_node_work_unseen(agent);
}

static const char *choose_finding(const struct start_findings *findings, bool has_binary)
{
    return *findings->of_host || !has_binary ? findings->of_host : findings->of_binary.text;
}

static bool is_request_checked(const struct agent *agent, const struct agent_request *request)
{
    const struct stop_wish unforced = {.cause = stop_gate_classify_request(agent, request).cause};
    return request->question == ASK_REBOOT && request->owner == REQUEST_OF_OPERATOR &&
           stop_heeds(unforced, STOP_CANNOT_START) && do_checks_apply(agent);
}

bool precheck_can_patch_wait(const struct agent *agent, const struct agent_request *request)
{
    const bool might_mend_chain =
        might_chain_have_halted(agent) || agent_node_or_chain_is_upgrading(agent);
    return *request->target && is_request_checked(agent, request) && !might_mend_chain;
}

bool precheck_protects_data(const struct agent *agent, const struct agent_request *request)
{
    return request->owner != REQUEST_OF_OPERATOR ||
           (is_request_checked(agent, request) && !agent_node_or_chain_is_upgrading(agent));
}

/* Returns whether a turn is yet to stop the node for a restart or a patch, and heeds this. */
static bool does_turn_heed(const struct agent *agent, enum stop_obstacle obstacle)
{
    const struct coord_memory *turn = &agent->core.memory;
    bool is_before_stop = turn->state != COORD_OFFLINE || turn->step == STEP_STOP;
    return turn->errand == ERRAND_REBOOT && is_before_stop &&
           stop_heeds(stop_gate_classify_turn(agent), obstacle);
}

/* Returns whether a turn that only the agent has requested would lose the node's data, and makes
 * that the finding. The operator's own was judged when he typed it. */
static bool note_loss_of_data(struct agent *agent)
{
    struct start_findings *findings = &agent->node.findings;
    const struct requests *requests = &agent->owner.requests;
    struct fault why;
    bool is_own = false;
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].stage == REQUEST_WAITING)
            is_own = requests->list[i].owner != REQUEST_OF_OPERATOR;
    if (!is_own || !does_turn_heed(agent, STOP_LOSES_DATA) ||
        runtime_check_keeps_data(agent->runtime, &why))
        return false;
    text_fit(findings->of_host, sizeof findings->of_host, "%s", why.text);
    text_fit(findings->host_cause, sizeof findings->host_cause, "%s", why.text);
    return true;
}

static bool is_upgrade_ahead(const struct agent *agent)
{
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    bool is_ahead = upgrade.subject != REPORT_NOTHING && !agent_node_or_chain_is_upgrading(agent);
    report_release(&upgrade);
    return is_ahead;
}

/* --- when they are made --- */

const char *precheck_get_finding(const struct agent *agent, const struct agent_request *request)
{
    return is_request_checked(agent, request)
               ? choose_finding(&agent->node.findings, !request->brings_file)
               : "";
}

/* Returns whether the latest blocks show that a validator's node signs nothing. */
static bool is_validator_mute(const struct agent *agent)
{
    return !agent_is_follower(agent) && agent_is_ready(agent) && !does_node_work_unseen(agent) &&
           !view_live(agent_view(agent), agent->core.self);
}

/* A restart without a turn is the way to repair a node, so it is held only while that signs. */
const char *precheck_get_proof(const struct agent *agent, const struct agent_request *request)
{
    bool is_repair = restart_takes_request(agent, request) && is_validator_mute(agent);
    return is_repair || agent->node.findings.can_be_repaired ? ""
                                                             : precheck_get_finding(agent, request);
}

bool precheck_has_proof(const struct start_findings *findings)
{
    return !findings->can_be_repaired && *choose_finding(findings, true);
}

bool precheck_is_fresh(const struct agent *agent)
{
    return zclock_mono() - agent->node.findings.checked_ms < FRESH_MS;
}

bool precheck_is_current(const struct agent *agent)
{
    return zclock_mono() - agent->node.findings.checked_ms < 2 * FINDING_AGAIN_MS;
}

void precheck_repeat_checks(struct agent *agent)
{
    check_binary(agent, "", true);
    check_host(agent, true);
}

json_t *precheck_find_doubt(const struct agent *agent, const struct agent_request *request)
{
    if (!is_request_checked(agent, request))
        return NULL;
    struct finding worst = check_home(agent, false);
    check_node_rpc_port(&worst, agent->settings, agent->vitals.run.status.rpc_port);
    return worst.result == RESULT_WARNING ? json_text(worst.text) : NULL;
}

json_t *precheck_judge_request(struct agent *agent, const struct agent_request *request)
{
    struct start_findings *findings = &agent->node.findings;
    if (is_request_checked(agent, request)) {
        if (!request->brings_file) /* a dry run has put no file in place */
            check_binary(agent, request->target, true);
        check_host(agent, true);
    } else if (request->owner != REQUEST_OF_OPERATOR) {
        /* The agent's own request is never refused. Its stop has to be judged, even one that comes
         * at once, so no earlier check can count as fresh. */
        findings->checked_ms = 0;
    }
    json_t *refusal = stop_gate_refuse(agent, request, STOP_NO_START_COMMAND, STOP_LOSES_DATA);
    if (refusal)
        return refusal;
    struct fault why;
    if (!agent_request_accepts_version(request) && precheck_can_patch_wait(agent, request) &&
        !compose_check_patch(agent->settings, request->target, &why))
        return json_refusal(COMMAND_REFUSED, "compose", "%s", why.text);
    findings->holds_turn &= request->dry_run;
    return NULL;
}

/* Returns whether status has a reason to advise the restart of a node that runs: it has not loaded
 * its latest files, or signs nothing. */
static bool might_restart_be_advised(const struct agent *agent)
{
    const struct vitals *vitals = &agent->vitals;
    const bool runs = vitals->run.answers || vitals->run.stage == VITALS_UNANSWERED;
    if (!runs || !agent_node_is_free(agent) || !coord_between_turns(agent->core.memory.state))
        return false;
    for (enum loaded_part part = 0; part < LOADED_PART_COUNT; part++)
        if (loaded_has_changed(&agent->guard.loaded, part))
            return true;
    return vitals_is_node_silent(vitals) || vitals_is_node_stuck(vitals);
}

void precheck_poll(struct agent *agent)
{
    struct start_findings *findings = &agent->node.findings;
    if (!agent->runtime || !runtime_traits(agent->runtime)->starts)
        return;
    bool has_turn = does_turn_heed(agent, STOP_CANNOT_START) && do_checks_apply(agent);
    bool is_for_advice = !has_turn && might_restart_be_advised(agent);
    bool has_stop = has_turn || (agent->node.arming.height > 0 && agent_node_is_free(agent)) ||
                    (is_for_advice && !agent_node_or_chain_is_upgrading(agent));
    bool has_finding = *choose_finding(findings, has_stop) != '\0';
    int64_t age_ms = zclock_mono() - findings->checked_ms;
    int64_t again_ms = has_finding ? FINDING_AGAIN_MS : FRESH_MS;
    bool is_due = age_ms >= (has_turn ? again_ms : UPGRADE_AGAIN_MS);
    bool is_for_work = is_due && (has_turn || is_upgrade_ahead(agent));
    if (is_for_work || (is_due && is_for_advice)) {
        bool had_host_finding = *findings->of_host != '\0';
        bool is_full = is_for_work && (findings->all_checked_ms == 0 ||
                                       zclock_mono() - findings->all_checked_ms >= ALL_AGAIN_MS);
        /* The loop waits for the binary, so an unchanged one is tried only once a minute. */
        bool is_new_minute = zclock_mono() / MINUTE_MS != findings->checked_ms / MINUTE_MS;
        if (has_stop && !had_host_finding)
            check_binary(agent, has_turn ? runtime_target(agent->runtime) : "",
                         is_full || (has_finding && is_new_minute));
        check_host(agent, is_full);
        /* A quick check can confirm a finding, but only a full one can show that it is over. */
        if (had_host_finding && !is_full && !*findings->of_host)
            check_host(agent, true);
    }
    findings->holds_turn = (has_turn && precheck_has_proof(findings)) || note_loss_of_data(agent);
}

/* A typed request whose turn begins at once has just been judged. */
bool precheck_withdraws_stop(struct agent *agent)
{
    if (agent->owner.doing.cause != CAUSE_TURN)
        return false;
    if (agent->node.findings.holds_turn || !precheck_is_fresh(agent))
        precheck_poll(agent);
    return agent->node.findings.holds_turn;
}
