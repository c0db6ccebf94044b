/* Decides whether the agent refuses an operator's command. A typed command and a suggested remedy
 * pass the same check. */
#include <string.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/precheck.h"
#include "node/agent/restart.h"
#include "node/agent/snapshot.h"
#include "node/agent/stop_gate.h"
#include "node/backup/backup.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/group/group.h"
#include "node/guard/guard.h"
#include "node/upgrade/old_version.h"
#include "node/upgrade/target.h"
#include "node/upgrade/upgrade.h"
#include "node/state/pace.h"

/* Returns the expected downtime of a request: the given or configured time, plus for a restart the
 * blocks that the node does not sign after it starts. */
int64_t agent_expected_ms(const struct agent *agent, const struct agent_request *request)
{
    int64_t ms = request->expected_ms != EXPECTED_UNSAID
                     ? request->expected_ms
                     : settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    bool starts =
        request->question == ASK_REBOOT && agent_is_ready(agent) && !agent_is_follower(agent);
    ms += group_get_paused_wait_ms(agent);
    return starts ? ms + guard_read_double_sign_check(agent) * pace_measure(agent).usual_ms : ms;
}

/* Returns whether the request can be carried out although no blocks can be read: it installs a
 * version on a node that its own settings, such as halt-height, have stopped. */
bool agent_needs_no_chain(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT && *request->target &&
           (agent->node.halted ||
            target_is_for_upgrade(agent, request->target, agent_request_accepts_version(request)));
}

bool agent_brings_mended_version(const struct agent *agent, const struct agent_request *request)
{
    return request->question == ASK_REBOOT && *request->target && !request->restore &&
           old_version_can_be_replaced(agent, request->target);
}

static json_t *refuse_unfit_group(const struct agent *agent, const struct agent_request *request)
{
    const struct agent_reason why = group_explain_misfit(agent, request->question == ASK_PAUSE);
    return why.code ? json_refusal(COMMAND_REFUSED, why.code, "%s", why.sentence) : NULL;
}

/* Applies the checks that all commands share: the target version, a running upgrade and the agent's
 * readiness. Returns the JSON refusal, or NULL. */
static json_t *find_general_refusal(const struct agent *agent, const struct agent_request *request)
{
    char boot[BOOT_ID_MAX], text[FAULT_MAX];
    const bool accepts_version = agent_request_accepts_version(request);
    if (request->question == ASK_REBOOT && *request->target && !accepts_version &&
        target_is_obsolete(agent, request->target, text, sizeof text))
        return json_refusal(COMMAND_REFUSED, "past", "%s", text);
    if (agent->instance.suspended)
        return upgrade_refusal(agent, "turn");
    if (!agent_hears_commands(agent) && !agent_needs_no_chain(agent, request)) {
        const struct validator_status status = status_compute(agent);
        return json_refusal(COMMAND_NO_NETWORK, "not-ready", "the agent is not ready: %s",
                            status.why.code ? status.why.sentence : status.sentence);
    }
    if (request->question == ASK_REBOOT && *request->target &&
        target_is_early(agent, request->target, accepts_version, text, sizeof text))
        return json_refusal(COMMAND_REFUSED, "scheduled", "%s", text);
    if (request->stop && !runtime_driver(agent->settings)->starts)
        return json_refusal(COMMAND_REFUSED, "no-runtime",
                            "--stop: runtime.driver is none, so this agent cannot stop the node; "
                            "leave that option out, and stop it by hand");
    boot_id_read(boot);
    if (request->until_boot && !boot[0])
        return json_refusal(COMMAND_REFUSED, "boot",
                            "until_boot: /proc/sys/kernel/random/boot_id cannot be read, so a "
                            "reboot would not be noticed; run `stagger unpause` after it");
    return NULL;
}

/* Returns a JSON refusal if the node is in maintenance and --end-maintenance is not given, or if
 * the driver cannot start it. Otherwise it returns NULL. */
static json_t *refuse_if_node_cannot_restart(const struct agent *agent,
                                             const struct agent_request *request)
{
    json_t *refusal = stop_gate_refuse(agent, request, STOP_IN_MAINTENANCE, STOP_IN_MAINTENANCE);
    if (refusal)
        return refusal;
    if (!agent->runtime || !runtime_traits(agent->runtime)->starts)
        return json_refusal(
            COMMAND_REFUSED, "no-runtime",
            "runtime.driver is none: this agent cannot stop and start the node; set a "
            "driver, or use `stagger pause` and do it by hand");
    return NULL;
}

/* Refuses a typed patch that would get no backup, although the settings want one. */
static json_t *refuse_patch_without_backup(const struct agent *agent,
                                           const struct agent_request *request)
{
    struct fault why;
    if (!agent->runtime || runtime_is_installed(agent->runtime, request->target) ||
        !precheck_can_patch_wait(agent, request) || backup_check_reach(agent->settings, &why))
        return NULL;
    return json_refusal(COMMAND_REFUSED, "target",
                        "nothing is installed without a backup of the data: %s. Or set "
                        "process.backups = 0 to do without; then restart the agent",
                        why.text);
}

/* Returns the JSON refusal of a request, or NULL if it can go to the core or to restart.c, which
 * might still refuse it. */
json_t *agent_refusal(const struct agent *agent, const struct agent_request *request)
{
    json_t *refusal;
    if (!stop_gate_is_for_request(agent, request)) {
        refusal = agent_refuse_while_key_is_held(agent, request);
        return refusal ? refusal : find_general_refusal(agent, request);
    }
    refusal = stop_gate_refuse(agent, request, STOP_KEY_IN_DOUBT, STOP_NO_BACKUP);
    if (!refusal && restart_takes_request(agent, request)) {
        refusal = refuse_if_node_cannot_restart(agent, request);
        if (!refusal)
            refusal = stop_gate_refuse(agent, request, STOP_IN_HALT, STOP_IN_FAILED_HALT);
        return refusal ? refusal : restart_find_refusal(agent, request);
    }
    if (!refusal)
        refusal = find_general_refusal(agent, request);
    if (!refusal && *request->snapshot) /* before the question whether the chain continues */
        refusal = refuse_if_node_cannot_restart(agent, request);
    if (!refusal)
        refusal = stop_gate_refuse(agent, request, STOP_IN_HALT, STOP_GETS_NO_TURN);
    if (!refusal)
        refusal = refuse_unfit_group(agent, request);
    if (!refusal)
        refusal = stop_gate_refuse(agent, request, STOP_GROUP_NEEDS, STOP_UNNOTICED);
    if (refusal || request->question != ASK_REBOOT)
        return refusal;
    bool is_busy = !agent_needs_no_chain(agent, request) &&
                   agent_rehearse(agent, COMMAND_REBOOT) != REASON_NONE;
    if (is_busy)
        return NULL;
    refusal = refuse_if_node_cannot_restart(agent, request);
    if (!refusal)
        refusal = snapshot_refuse_request(agent, request);
    return refusal ? refusal : refuse_patch_without_backup(agent, request);
}

/* Returns whether this stagger command line would be accepted now, without carrying it out. A line
 * that is not a request to the agent counts as accepted. */
bool agent_accepts(const struct agent *agent, const struct shell_line *command)
{
    struct agent_request request;
    json_t *refusal = NULL;
    if (!agent_request_from_words(command, &request) ||
        agent_brings_mended_version(agent, &request))
        return true;
    if (agent_is_key_release(agent, &request)) {
        refusal = agent_refuse_key_release(agent, &request);
        json_decref(refusal);
        if (refusal || agent_is_release_enough(agent))
            return refusal == NULL;
    }
    if (request.question == ASK_ROLLBACK &&
        (refusal = undo_resolve_request(agent, &request)) != NULL) {
        json_decref(refusal);
        return false;
    }
    if (agent_hears_commands(agent) && agent_cancels_version(agent, &request))
        request = agent_make_return(agent, &request);
    enum coord_command to_core = agent_request_command(&request);
    if (request.question == ASK_FORGET)
        refusal = agent_refuse_forget(agent);
    else if (request.question == ASK_UPGRADE)
        refusal = upgrade_refusal(agent, agent_upgrade_words[request.upgrade]);
    else if (request.question == ASK_SIGNING_STATE)
        refusal = agent_refuse_choice(agent, request.choice);
    else if (to_core != COMMAND_COUNT)
        refusal = agent_refusal(agent, &request);
    if (!refusal && request.question == ASK_REBOOT && !*request.target &&
        precheck_is_current(agent))
        refusal = stop_gate_refuse(agent, &request, STOP_NO_START_COMMAND, STOP_LOSES_DATA);
    json_decref(refusal);
    if (refusal || to_core == COMMAND_COUNT || agent_needs_no_chain(agent, &request) ||
        restart_takes_request(agent, &request))
        return refusal == NULL;
    return agent_rehearse(agent, to_core) == REASON_NONE;
}
