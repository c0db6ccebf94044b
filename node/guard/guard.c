/* Opens, closes and polls the parts of the guard (guard.h). */
#include "node/guard/guard.h"

#include "node/guard/boot_bar.h"
#include "node/guard/evidence.h"

#include "node/guard/stopped.h"

bool guard_open(struct agent *agent, struct fault *fault)
{
    guard_load_trial(agent);
    if (life_awaits_upgrade(&agent->owner.life))
        agent->guard.trial.proof_height = guard_find_proof_height(agent);
    guard_load_failure_cause(agent);
    guard_load_signing_copy(agent);
    stopped_open(agent);
    boot_bar_open(agent);
    return guard_open_key(agent, fault);
}

void guard_close(struct agent *agent)
{
    if (agent->guard.trial.is_unsaved)
        guard_save_trial(agent);
    guard_close_signing(agent);
    guard_close_key(agent);
    stopped_close(agent);
    boot_bar_close(agent);
    guard_forget_version_name(agent);
    node_log_close(&agent->guard.cause.log);
    node_log_close(&agent->guard.last_words.log);
    node_log_close(&agent->guard.signing_errors.log);
}

/* A maintenance makes a failed turn history. */
static void poll_failure(struct agent *agent)
{
    if (agent->turn.started && coord_in_maintenance(&agent->core.memory) &&
        guard_has_open_failure(agent))
        guard_set_failure_past(agent, true);
}

/* Returns whether the node's files work well enough to replace the copy for a rollback. They do not
 * if the validator is in the set and has ceased to sign, unless its signer is to blame. */
static bool do_running_files_work(const struct agent *agent)
{
    bool is_mute = agent_is_ready(agent) && !agent_is_follower(agent) && agent_in_set(agent) &&
                   !coord_is_missed(&agent->core, agent_view(agent));
    return guard_is_node_in_sync(agent) && (!is_mute || guard_is_signer_away(agent));
}

void guard_poll(struct agent *agent)
{
    struct runtime_facts *facts = &agent->node.facts;
    facts->is_in_sync = facts->is_silent = false;
    if (!agent->runtime)
        return;
    stopped_poll(agent);
    if (agent->instance.suspended) { /* coord/UPGRADE.md decides on all but the key */
        guard_poll_signing_state(agent, false);
        guard_poll_key(agent);
        return;
    }
    guard_poll_progress(agent);
    guard_find_failure_cause(agent);
    guard_poll_needed_upgrade(agent);
    guard_poll_signing_errors(agent);
    facts->is_in_sync = do_running_files_work(agent);
    if (guard_is_node_in_sync(agent))
        facts->followed_ms = agent->guard.progress.rose_ms;
    facts->has_logged_failure =
        agent->guard.cause.line.kind != FAILURE_NONE || guard_is_signer_away(agent);
    facts->is_silent = !agent->guard.progress.answers && !facts->has_logged_failure;
    guard_poll_signing_state(agent, false);
    guard_follow_signing_state(agent);
    guard_poll_key(agent);
    guard_poll_budget(agent);
    guard_poll_trial(agent);
    poll_failure(agent);
    guard_note_running_binary(agent, false);
}
