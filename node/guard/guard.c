/* Opens, closes and polls the parts of the guard (guard.h). */
#include "node/guard/guard.h"

#include "node/base/recent.h"
#include "node/guard/basis.h"
#include "node/guard/boot_bar.h"
#include "node/guard/evidence.h"
#include "node/guard/stopped.h"
#include "node/home/places.h"

#define LOADED_MS 2900 /* between two looks at the files that the node has loaded */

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
    return vitals_is_node_in_sync(&agent->vitals) &&
           (!is_mute || vitals_is_signer_away(&agent->vitals));
}

/* Finds out which of the node's files its process has loaded. */
static void poll_loaded_files(struct agent *agent)
{
    struct loaded *loaded = &agent->guard.loaded;
    if (!place_home(agent->settings) || is_recent(loaded->polled_ms, LOADED_MS))
        return;
    loaded->polled_ms = zclock_mono();
    loaded_poll(loaded, agent->settings, agent_dir(agent),
                runtime_sees_node(agent->runtime) ? runtime_pid(agent->runtime) : 0,
                agent->vitals.run.answers);
}

void guard_poll(struct agent *agent)
{
    struct runtime_facts *facts = &agent->node.facts;
    facts->is_in_sync = facts->is_silent = false;
    if (!agent->runtime)
        return;
    stopped_poll(agent);
    poll_loaded_files(agent);
    basis_poll(agent);
    guard_find_failure_cause(agent);
    guard_poll_migration(agent);
    if (agent->instance.suspended) { /* coord/UPGRADE.md decides on all but the key */
        guard_poll_signing_state(agent, false);
        guard_poll_key(agent);
        return;
    }
    guard_poll_needed_upgrade(agent);
    guard_poll_signing_errors(agent);
    facts->is_in_sync = do_running_files_work(agent);
    if (vitals_is_node_in_sync(&agent->vitals))
        facts->followed_ms = agent->vitals.run.rose_ms;
    facts->has_logged_failure = vitals_get_failure_kind(&agent->vitals) != FAILURE_NONE ||
                                vitals_is_signer_away(&agent->vitals);
    facts->is_silent = !agent->vitals.run.answers && !facts->has_logged_failure;
    guard_poll_signing_state(agent, false);
    guard_report_signing_state(agent);
    guard_poll_key(agent);
    guard_poll_budget(agent);
    guard_poll_trial(agent);
    poll_failure(agent);
    guard_note_running_binary(agent, false);
}
