/* Builds the advice that several concerns have in common, and checks each remedy before it is
 * shown (invariant `safe-advice`). */
#include <inttypes.h>
#include <string.h>

#include "node/base/recent.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/state/need.h"
#include "node/status/concern.h"
#include "node/status/status.h"
#include "node/backup/swap.h"
#include "node/upgrade/versions.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

/* A node that works can need this long, and so many blocks, for its first signature. */
#define FIRST_SIGNATURE_MS 30000
#define FIRST_SIGNATURE_BLOCKS 3
#define FINDING_MS 6000 /* the checks before a stop are repeated sooner while they matter */

bool advice_is_safe(const struct agent *agent, const struct shell_line *remedy)
{
    if (!shell_has_command(remedy))
        return false;
    if (strcmp(shell_word_at(remedy, 0), "stagger") != 0)
        return true;
    for (uint32_t i = 1; i < remedy->count; i++)
        if (strcmp(shell_word_at(remedy, i), "--to") == 0 &&
            guard_has_version_failed(agent, shell_word_at(remedy, i + 1)))
            return false;
    return agent->callbacks.accepts(agent, remedy);
}

/* Returns the step, or none if its command is not safe. */
static struct advice advise_if_safe(const struct agent *agent, struct shell_line command,
                                    const char *sentence)
{
    return advice_is_safe(agent, &command) ? advice_offer(command, "%s", sentence) : ADVICE_NONE;
}

struct advice advise_earlier_version(const struct agent *agent)
{
    const struct failure_line *cause = &vitals_get_failure(&agent->vitals)->line;
    const char *const texts[] = {
        last_words_get(agent)->quote, cause->kind != FAILURE_NONE ? cause->text : "",
        agent_turn_cannot_start(agent) ? agent->guard.last_words.of_failure.quote : ""};
    for (size_t i = 0; i < sizeof texts / sizeof *texts && !guard_is_patch_on_trial(agent); i++) {
        const struct shell_line line = versions_advise_earlier(agent, texts[i]);
        if (shell_has_command(&line))
            return advise_if_safe(agent, line, VERSIONS_EARLIER_STEP);
    }
    return ADVICE_NONE;
}

struct advice advise_on_absence(const struct agent *agent)
{
    const struct shell_line unpause = SHELL_LINE("stagger", "unpause");
    if (!agent_is_in_maintenance(agent))
        return remedy_advise_log(agent->settings);
    if (guard_signs_elsewhere(agent) || status_does_spare_sign(agent))
        return advice_say("leave this node down while a spare signs");
    return guard_suspects_spare(agent)
               ? advice_mention(unpause,
                                "once no other host signs with its key, end the maintenance")
               : advice_offer(unpause, "end the maintenance");
}

static struct advice advise_wait_for_restore(const struct agent *agent)
{
    if (agent->owner.life.subject == LIFE_OF_DATA)
        return advice_say("wait, since the previous data are being restored");
    return guard_is_plain_restart(agent)
               ? advice_say("wait, since it is being started again")
               : advice_say("wait, since the previous version is being restored");
}

struct advice advise_before_restart(const struct agent *agent)
{
    const struct start_findings *found = &agent->node.findings;
    const char *cause = *found->of_host ? found->host_cause : found->of_binary.text;
    const bool is_proof =
        *cause && !found->can_be_repaired && is_recent(found->checked_ms, FINDING_MS);
    if (!is_proof || vitals_has_run_ended(&agent->vitals) || vitals_is_node_down(&agent->vitals))
        return ADVICE_NONE;
    return advice_offer(SHELL_LINE("stagger", "check"),
                        "keep it running, since it could not start again; mend what this finds");
}

struct advice advise_restart(const struct agent *agent)
{
    const struct advice check = advise_before_restart(agent);
    const struct advice earlier = advise_earlier_version(agent);
    const struct shell_line reboot = SHELL_LINE("stagger", "reboot");
    const struct shell_line reboot_now = SHELL_LINE("stagger", "reboot", "--now");
    if (advice_exists(&earlier))
        return earlier;
    if (vitals_is_signer_away(&agent->vitals))
        return advice_mention(reboot, "if its remote signer runs and still signs nothing, restart "
                                      "the node");
    if (guard_suspects_spare(agent))
        return advice_mention(SHELL_LINE("stagger", "unpause"),
                              "once no other host signs with its key, allow it to sign before you "
                              "restart it");
    if (agent->core.memory.step == STEP_RESTORE && agent->core.memory.attempts == 0)
        return advise_wait_for_restore(agent);
    if (advice_exists(&check))
        return check;
    if (agent_is_need_unknown(agent) && advice_is_safe(agent, &reboot_now))
        return advice_withhold_if(
            guard_might_migrate_unseen(agent),
            advice_offer(reboot_now, "restart it, although the chain might need it"));
    if (!advice_is_safe(agent, &reboot))
        return runtime_driver(agent->settings)->starts
                   ? advice_say("wait for the agent to finish its work on it")
                   : advice_say("restart it");
    return guard_might_migrate_unseen(agent)
               ? advice_mention(reboot, "unless its log shows a migration, restart it")
               : advice_offer(reboot, "restart it");
}

/* Writes the command that stops the node in this maintenance. It replaces the request, so it
 * repeats that one's options. Returns `line`. */
static const char *write_stop_command(const struct agent *agent, char line[SHELL_TEXT_MAX])
{
    const struct shell_line reason = SHELL_LINE(agent->turn.reason);
    bool can_repeat = *agent->turn.reason && *shell_write_line(&reason, line);
    struct shell_line stop = SHELL_LINE("stagger", "pause", "--stop", "--reason",
                                        can_repeat ? agent->turn.reason : "work");
    int64_t expected_ms = agent->core.memory.expected_ms;
    char expected[INPUT_DURATION_MAX];
    input_duration_text(expected_ms, expected);
    if (expected_ms > 0 && expected_ms != settings_ms(agent->settings, SETTING_AGENT_EXPECTED)) {
        shell_add_word(&stop, "--expected");
        shell_add_word(&stop, expected);
    }
    if (*agent->turn.until_boot)
        shell_add_word(&stop, "--until-boot");
    return shell_write_line(&stop, line);
}

struct advice_text advise_stop_by_hand(const struct agent *agent)
{
    int pid = agent->runtime && runtime_traits(agent->runtime)->is_parent
                  ? runtime_pid(agent->runtime)
                  : 0;
    /* Work on a node that does not sign begins without a pause. */
    const char *cost = agent_is_ready(agent) && !agent_is_follower(agent) && agent_in_set(agent)
                           ? "the validator stays in the set; "
                           : "";
    struct advice_text said;
    char line[SHELL_TEXT_MAX];
    if (pid == 0) {
        text_fit(said.text, sizeof said.text,
                 "%syou can stop the node now; run `stagger unpause` when it is running again",
                 cost);
        return said;
    }
    /* In a maintenance, the agent stops only a node that answers. */
    text_fit(said.text, sizeof said.text,
             "%syou can stop the node now, by `%s`; `stagger unpause` starts it again", cost,
             agent->core.node.reachable ? write_stop_command(agent, line)
                                        : text_fit(line, sizeof line, "kill %d", pid));
    return said;
}

bool status_is_version_working(const struct agent *agent)
{
    struct instant since;
    if (!agent->vitals.run.answers)
        return vitals_has_just_signed(&agent->vitals);
    return !vitals_is_left_behind(&agent->vitals) && !status_signs_nothing(agent, 0, &since);
}

bool status_is_version_opening(const struct agent *agent)
{
    return agent->core.memory.state != COORD_OFFLINE && guard_is_on_trial(agent) &&
           !agent->guard.trial.evidence.has_opened && agent->vitals.exits.without_block == 0;
}

bool status_is_version_young(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct vitals *vitals = &agent->vitals;
    if (vitals->exits.without_block > 0)
        return false;
    if (m->state == COORD_OFFLINE)
        return agent->node.step != STEP_NONE && agent->node.step_ms != 0 &&
               zclock_mono() - agent->node.step_ms < m->expected_ms / 2;
    return vitals_measure_start_ms(vitals) < m->expected_ms / 2 ||
           vitals_measure_chance_ms(vitals) < FIRST_SIGNATURE_MS;
}

static const char *describe_undo(const struct agent *agent)
{
    if (agent->owner.life.subject == LIFE_OF_DATA)
        return "restore the previous data";
    return guard_is_on_trial(agent) && agent->runtime && !runtime_has_backup(agent->runtime)
               ? "restore the previous version, which would start on the present data, as there "
                 "is no backup"
               : "restore the previous version";
}

struct advice advise_undo(const struct agent *agent)
{
    /* A node that was only restarted has nothing to return to, but a step that hangs can be
     * ended. */
    const struct coord_memory *m = &agent->core.memory;
    bool installs =
        m->state == COORD_OFFLINE && m->errand == ERRAND_REBOOT && !agent->node.facts.at_height;
    bool is_queued = coord_between_turns(m->state) && m->errand != ERRAND_NONE;
    if (m->step == STEP_RESTORE || agent->owner.life.wants_return ||
        vitals_is_signer_away(&agent->vitals) || !(installs || guard_can_roll_back(agent)))
        return ADVICE_NONE;
    const char *sentence = describe_undo(agent);
    struct advice undo = advise_if_safe(agent, SHELL_LINE("stagger", "cancel"), sentence);
    if (!advice_exists(&undo) || is_queued)
        undo = advise_if_safe(agent, SHELL_LINE("stagger", "cancel", "--restore"), sentence);
    return advice_withhold_if(guard_migrates_without_backup(agent), undo);
}

/* While a request waits in a turn, `rollback` is refused, and `cancel` ends only that request. An
 * installation in progress is ended by `cancel` alone. */
void advise_on_used_budget(const struct agent *agent, struct problem *problem)
{
    const struct coord_memory *m = &agent->core.memory;
    const struct shell_line cancel = SHELL_LINE("stagger", "cancel");
    struct shell_line undo = SHELL_LINE("stagger", "rollback");
    const bool is_in_turn = m->state > COORD_OFFLINE && !coord_between_turns(m->state);
    const bool is_queued = is_in_turn && (m->errand != ERRAND_NONE || m->later_ms > 0);
    if (is_queued)
        problem_advise(problem,
                       advice_mention(cancel, "to undo it, first end the request that waits"));
    else if (!advice_is_safe(agent, &undo))
        undo = cancel;
    /* A node that has just finished the work on its data is about to sign on them. */
    const bool might_sign_soon =
        guard_might_migrate(agent) || is_recent(agent->vitals.run.busy_ms, FIRST_SIGNATURE_MS);
    problem_advise(problem, advice_withhold_if(is_queued || might_sign_soon,
                                               advice_offer(undo, "%s", describe_undo(agent))));
}

struct advice advise_undo_or_restart(const struct agent *agent)
{
    const struct advice undo = advise_undo(agent);
    return advice_exists(&undo) ? undo : advise_restart(agent);
}

/* Returns whether the node was started, or a version on trial has got in sync, too recently to be
 * judged by its signatures. A restart or a return would only cost more blocks then. */
static bool is_just_started(const struct agent *agent)
{
    int64_t in_sync_ms = guard_is_on_trial(agent) ? agent->guard.trial.evidence.counting.ms : 0;
    return (in_sync_ms > 0 && stall_read_awake_ms() - in_sync_ms < FIRST_SIGNATURE_MS) ||
           vitals_measure_chance_ms(&agent->vitals) < FIRST_SIGNATURE_MS;
}

struct advice advise_on_no_signature(const struct agent *agent)
{
    if (agent->core.memory.step == STEP_RESTORE)
        return advise_wait_for_restore(agent);
    if (is_just_started(agent))
        return advice_say("it has only just come back; wait for its first signature");
    const struct verdict_evidence *evidence = &agent->guard.trial.evidence;
    if (guard_is_on_trial(agent) && evidence->counting.ms != 0 &&
        evidence->run < FIRST_SIGNATURE_BLOCKS)
        return advice_say("it has had too few blocks to sign; wait for its first signature");
    return advise_undo_or_restart(agent);
}

struct advice advise_start(const struct agent *agent)
{
    const struct advice earlier = advise_earlier_version(agent);
    if (advice_exists(&earlier))
        return earlier;
    const char *home = place_home(agent->settings);
    bool needs_check = agent->guard.signing.is_file_lower || (home && swap_is_pending(home)) ||
                       agent->owner.life.stage == LIFE_RETURNING || agent->node.step != STEP_NONE;
    if (!needs_check || runtime_driver(agent->settings)->is_parent)
        return remedy_advise_start(agent->settings);
    const struct advice reboot =
        advise_if_safe(agent, SHELL_LINE("stagger", "reboot"), "start it safely");
    return advice_exists(&reboot) && agent->node.step == STEP_NONE
               ? reboot
               : remedy_advise_log(agent->settings);
}

struct candidates {
    const struct agent *agent;
    uint32_t count;
    char name[RUNTIME_TARGET_MAX];
};

/* Counts an installed version that the node has not run yet and keeps its name, unless it has
 * failed a trial. */
static void on_unused_version_found(void *owner, const char *name)
{
    struct candidates *all = owner;
    if (guard_has_version_failed(all->agent, name))
        return;
    all->count++;
    snprintf(all->name, sizeof all->name, "%s", name);
}

/* Advises handing a halt over to the agent, which can take one only from app.toml. `name` is NULL
 * if the next version is not known. */
static struct advice advise_handing_halt_over(const struct agent *agent, const char *name)
{
    const char *home = place_home(agent->settings);
    uint64_t height = 0;
    char number[24];
    if (!home || !versions_are_switched(agent->settings, NULL) ||
        agent->owner.life.stage == LIFE_FINAL || halt_settings_read_time(agent->settings) > 0 ||
        !halt_settings_read_file(home, &height, NULL) || height == 0 ||
        height != halt_settings_read_height(agent->settings))
        return ADVICE_NONE;
    snprintf(number, sizeof number, "%" PRIu64, height);
    struct shell_line line = SHELL_LINE("stagger", "upgrade", "prepare", "--name",
                                        name ? name : "NAME", "--height", number);
    if (!name) {
        bool takes_image = runtime_driver(agent->settings)->takes_image;
        shell_add_word(&line, takes_image ? "--image" : "--file");
        shell_add_word(&line, takes_image ? "IMAGE" : "FILE");
    }
    return advice_offer(line, "let the agent install the new version, and remove that setting");
}

struct advice advise_next_version(const struct agent *agent)
{
    struct candidates all = {.agent = agent};
    if (runtime_driver(agent->settings)->keeps_tree)
        halt_settings_list_unused_versions(agent->settings, vitals_get_height(&agent->vitals),
                                           on_unused_version_found, &all);
    const struct advice whole = advise_handing_halt_over(agent, all.count == 1 ? all.name : NULL);
    if (advice_exists(&whole) || all.count != 1)
        return whole;
    return advise_if_safe(agent, SHELL_LINE("stagger", "reboot", "--to", all.name),
                          "install the only new version in cosmovisor/upgrades");
}
