/* Turns the ways out for a node that exits or hangs (coord/way_out.h) into steps. */
#include <sys/stat.h>

#include "coord/way_out.h"
#include "node/backup/fingerprint.h"
#include "node/backup/version_copy.h"
#include "node/base/phrase.h"
#include "node/guard/basis.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/home/places.h"
#include "node/status/status.h"
#include "node/upgrade/situation.h"
#include "node/upgrade/versions.h"
#include "proto/base/shown.h"

/* --- the version --- */

/* Returns the command that installs the version with which the node has last worked, or none. A
 * binary that was replaced in its folder comes back from the agent's copy. With `awaits_data` that
 * is only put in place, since its trial would fail on the present data, and bar their pause. */
static struct shell_line make_return_command(const struct agent *agent, bool awaits_data)
{
    const struct vitals_basis *worked = &agent->vitals.working.basis;
    struct cosmovisor tree;
    char folder[COSMOVISOR_PATH_MAX], binary[COSMOVISOR_PATH_MAX];
    if (!*worked->version || !basis_is_of_present_era(agent))
        return (struct shell_line){};
    const struct shell_line by_name = SHELL_LINE("stagger", "reboot", "--to", worked->version);
    if (!runtime_is_installed(agent->runtime, worked->version))
        return advice_is_safe(agent, &by_name) ? by_name : (struct shell_line){};
    if (!cosmovisor_find(&tree, agent->settings, nullptr) ||
        !version_copy_find(&tree, worked->version, folder))
        return (struct shell_line){};
    text_fit(binary, sizeof binary, "%s/bin/%s", folder, tree.name);
    if (fingerprint_read_version(binary) != worked->installed)
        return (struct shell_line){};
    if (awaits_data)
        return SHELL_LINE("stagger", "upgrade", "prepare", "--name", worked->version, "--file",
                          binary);
    return SHELL_LINE("stagger", "reboot", "--to", worked->version, "--file", binary);
}

/* Returns whether the agent has a different version on trial or is installing one, and so returns
 * to the previous one by itself. */
static bool is_version_judged_by_trial(const struct agent *agent)
{
    return life_is_changing(&agent->owner.life) && !guard_is_plain_restart(agent);
}

/* `has_failed` is false for a version that might only be slow, or has failed for a different
 * cause. */
static void advise_on_changed_version(const struct agent *agent, bool has_failed, bool awaits_data,
                                      struct problem *problem)
{
    const bool has_changed = vitals_find_version_change(&agent->vitals) == VITALS_CHANGED;
    const struct shell_line back =
        has_changed ? make_return_command(agent, awaits_data) : (struct shell_line){};
    const bool can_return = shell_has_command(&back);
    if (has_changed)
        problem_explain(problem, "its binary has changed since it last worked");
    if (can_return)
        problem_advise(problem,
                       advice_withhold_if(!has_failed,
                                          advice_offer(back,
                                                       "%sgo back to the version that "
                                                       "has worked",
                                                       has_failed ? "" : "if it keeps failing, ")));
    const char *sentence = "bring a build that fits this host and the node's data";
    if (can_return)
        sentence = "or bring a different build";
    else if (has_changed && basis_is_of_present_era(agent))
        sentence = "install the version that has worked, or a different build";
    problem_advise(problem,
                   advice_withhold_if(can_return || !has_failed,
                                      advice_offer(versions_advise_build(agent), "%s", sentence)));
}

static void advise_on_version(const struct agent *agent, enum way_out_fit fit,
                              const struct way_out_facts *facts, struct problem *problem)
{
    const bool has_failed = facts->has_failed || facts->cause != ERROR_UNKNOWN;
    const bool awaits_data =
        facts->cause == ERROR_WRONG_HASH && facts->chain != WAY_OUT_CHAIN_HALTED;
    const struct advice earlier = advise_earlier_version(agent);
    if (fit == WAY_OUT_NO || !agent->runtime)
        return;
    if (advice_exists(&earlier) && facts->version != VITALS_CHANGED)
        problem_advise(problem, earlier);
    else if (is_version_judged_by_trial(agent))
        problem_advise(problem, advice_withhold_if(true, advise_undo(agent)));
    else if (fit == WAY_OUT_YES || facts->version == VITALS_CHANGED)
        advise_on_changed_version(agent, has_failed && fit == WAY_OUT_YES, awaits_data, problem);
    else if (!awaits_data) /* advise_undoing_block() names the build in its place */
        problem_advise(problem,
                       advice_mention(versions_advise_build(agent),
                                      facts->cause == ERROR_WRONG_HASH
                                          ? "if the other operators run a different build, bring it"
                                          : "if its binary has changed, bring one that works"));
}

static struct advice advise_undoing_patch(const struct agent *agent, enum error_cause cause)
{
    const struct shell_line with_data = SHELL_LINE("stagger", "rollback", "--restore");
    if (cause != ERROR_WRONG_HASH)
        return advice_mention(SHELL_LINE("stagger", "rollback"),
                              "if its latest patch can be the cause, undo that");
    if (vitals_does_halt_stand(&agent->vitals) || !advice_is_safe(agent, &with_data))
        return ADVICE_NONE;
    return advice_mention(with_data, "if its latest patch has caused that, undo it with its data");
}

struct advice advise_fixed_release(const struct agent *agent)
{
    return advice_mention(runtime_driver(agent->settings)->uses_tree
                              ? SHELL_LINE("stagger", "reboot", "--to", "NAME", "--file", "FILE")
                              : versions_advise_build(agent),
                          "if the operators agree on a fixed release, install it");
}

/* --- the data --- */

/* Returns the `rollback` of the node's binary, as the owner of its home: root would leave files
 * that the node cannot open. */
static struct shell_line make_block_rollback_command(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    struct shell_line line = {};
    struct cosmovisor tree;
    struct stat about;
    char binary[COSMOVISOR_PATH_MAX], user[32], group[32];
    if (!cosmovisor_find(&tree, agent->settings, nullptr) ||
        !cosmovisor_binary(&tree, nullptr, binary, nullptr))
        text_fit(binary, sizeof binary, "BINARY");
    if (home && stat(home, &about) == 0 && about.st_uid != 0)
        line =
            SHELL_LINE("setpriv", text_fit(user, sizeof user, "--reuid=%u", about.st_uid),
                       text_fit(group, sizeof group, "--regid=%u", about.st_gid), "--keep-groups");
    const char *const words[] = {binary, "rollback", "--home", home ? home : "HOME"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        shell_add_word(&line, words[i]);
    return line;
}

/* Adds the steps of "If the switch came at the wrong block" in UPGRADE.md. A node that misses blocks
 * needs no turn. */
static void advise_undoing_block(const struct agent *agent, bool might_need_build,
                                 struct problem *problem)
{
    struct shell_line pause = SHELL_LINE("stagger", "pause", "--reason", "hash", "--wait");
    struct shell_line build = versions_advise_build(agent);
    if (runtime_driver(agent->settings)->starts)
        shell_add_word(&pause, "--stop");
    if (!advice_is_safe(agent, &pause))
        shell_add_word(&pause, "--force");
    problem_advise(problem, advice_mention(pause, "no restart corrects its state, so stop it"));
    problem_advise(problem, advice_mention(make_block_rollback_command(agent),
                                           "let its binary take the last block back"));
    if (might_need_build && shell_has_command(&build)) {
        shell_add_word(&build, "--end-maintenance");
        problem_advise(problem,
                       advice_mention(build, "if the others run a different build, bring it"));
    }
    problem_advise(problem, advice_mention(SHELL_LINE("stagger", "unpause", "--wait"), "start it"));
}

struct advice advise_new_data(const struct agent *agent, const char *condition)
{
    if (!runtime_driver(agent->settings)->starts || agent_node_or_chain_is_upgrading(agent))
        return advice_say("%sload a snapshot by hand (MAINTENANCE.md)", condition);
    struct shell_line load = SHELL_LINE("stagger", "reboot", "--snapshot", "URL", "--wait");
    if (agent_is_in_maintenance(agent))
        shell_add_word(&load, "--end-maintenance");
    return advice_mention(load, "%sload a snapshot", condition);
}

/* --- the whole --- */

static struct advice word_look_outside(enum way_out_outside outside, enum way_out_chain chain)
{
    if (outside == WAY_OUT_CHECK_PEERS)
        return advice_say("check that its sentries or other peers run, and have the latest block");
    if (outside == WAY_OUT_CHECK_SIGNER)
        return advice_say("check that its remote signer runs, and reaches it");
    if (outside != WAY_OUT_ASK_CHAIN)
        return ADVICE_NONE;
    return advice_say(chain == WAY_OUT_CHAIN_HALTED
                          ? "keep its data, since the chain has halted and might need their votes; "
                            "ask the other operators whether they have the same failure"
                          : "see first whether the chain still makes blocks without this node");
}

static void advise_on_proven_cause(enum error_cause cause, struct problem *problem)
{
    if (cause == ERROR_HOST_LACKS)
        problem_advise(problem,
                       advice_say("give it what the error says that it lacks on this host"));
    else if (cause == ERROR_KILLED)
        problem_explain(problem, "it might have run out of memory");
    else if (cause == ERROR_WRONG_STORES)
        problem_explain(problem, "its binary expects other stores than its data have");
    else if (cause == ERROR_OLDER_THAN_DATA)
        problem_explain(problem, "its binary is older than its data");
    else if (cause == ERROR_TOO_EARLY)
        problem_explain(problem, "its binary is newer than the chain allows");
    else if (cause == ERROR_CANNOT_LOAD)
        problem_explain(problem, "its binary cannot be loaded on this host");
}

static void advise_on_settings(const struct agent *agent, enum way_out_fit fit,
                               enum error_cause cause, struct problem *problem)
{
    if (fit == WAY_OUT_YES)
        basis_advise_on_settings(agent, false, problem);
    const struct working_difference *difference = &agent->guard.basis.difference;
    if (fit == WAY_OUT_YES && difference->have_arguments_changed)
        problem_advise(problem, situation_advise_on_arguments(agent));
    else if (fit == WAY_OUT_IF)
        problem_advise(
            problem, situation_advise_on_setting(agent->settings,
                                                 cause == ERROR_FLAG
                                                     ? "correct that flag"
                                                     : "if its settings have changed, undo that"));
}

/* Returns the step that starts the node once the cause is gone. A driver that repeats the start by
 * itself can pause for a minute. `reboot` ends that pause once it needs no turn. */
static struct advice advise_next_start(const struct agent *agent, struct advice restart)
{
    const struct shell_line reboot = SHELL_LINE("stagger", "reboot");
    const bool is_repeated =
        runtime_driver(agent->settings)->is_parent && !agent->vitals.run.answers &&
        agent->vitals.process.state != VITALS_PROCESS_UP && !is_version_judged_by_trial(agent) &&
        !guard_suspects_spare(agent) && vitals_is_node_silent(&agent->vitals);
    return is_repeated && advice_is_safe(agent, &reboot) ? advice_offer(reboot, "start it at once")
                                                         : restart;
}

/* The diagnosis of an upgrade has its own steps for the version and the data. */
static struct ways_out choose_ways(const struct agent *agent, const struct way_out_facts *facts)
{
    struct ways_out ways = way_out_choose(facts);
    const bool is_upgrading = agent_node_or_chain_is_upgrading(agent) || *agent->node.missed ||
                              facts->cause == ERROR_NO_HANDLER;
    if (ways.outside == WAY_OUT_ASK_CHAIN && (is_upgrading || is_version_judged_by_trial(agent)))
        ways.outside = WAY_OUT_NOTHING_OUTSIDE;
    if (is_upgrading)
        return (struct ways_out){.outside = ways.outside, .is_restart_first = true};
    if (is_version_judged_by_trial(agent)) { /* its rollback brings the data back */
        ways.data = WAY_OUT_NO;
        ways.awaits_release = false;
    }
    return ways;
}

/* Returns the error with which the node has stopped, or "". One that answers has outlived its
 * exits. */
static const char *find_error(const struct agent *agent)
{
    const struct failure_line *logged = &vitals_get_failure(&agent->vitals)->line;
    const struct node_words *words = last_words_get(agent);
    if (logged->kind != FAILURE_NONE)
        return logged->text;
    return !agent->vitals.run.answers && words->rank >= WORDS_ERROR ? words->quote : "";
}

static struct way_out_facts gather_facts(const struct agent *agent, enum error_cause cause)
{
    const struct vitals *vitals = &agent->vitals;
    const struct shell_line rollback = SHELL_LINE("stagger", "rollback");
    const char *home = place_home(agent->settings), *error = find_error(agent);
    const bool might_spare_sign = guard_suspects_spare(agent) || guard_signs_elsewhere(agent) ||
                                  phrase_is_in(error, PHRASE_OWN_SIGNATURE);
    return (struct way_out_facts){
        .cause = cause,
        .version = vitals_find_version_change(vitals),
        .settings = vitals_find_settings_change(vitals),
        .has_patch = agent->owner.life.way_back.stage == WAY_BACK_OPEN &&
                     !is_version_judged_by_trial(agent) && advice_is_safe(agent, &rollback),
        .was_restart_tried = vitals_was_restart_tried(vitals),
        .answers = vitals->run.answers,
        .has_failed = vitals_is_crashing(vitals) || *error,
        .has_signer = home && place_signs_remotely(home),
        .does_key_sign = vitals_signs_without_rpc(vitals) || might_spare_sign,
        .chain = way_out_judge_chain(vitals)};
}

struct advice advise_looking_outside(const struct agent *agent, enum error_cause cause)
{
    const struct way_out_facts facts = gather_facts(agent, cause);
    return word_look_outside(choose_ways(agent, &facts).outside, facts.chain);
}

void advise_ways_out(const struct agent *agent, enum error_cause cause, struct advice restart,
                     struct problem *problem)
{
    const struct vitals *vitals = &agent->vitals;
    const struct way_out_facts facts = gather_facts(agent, cause);
    const struct ways_out ways = choose_ways(agent, &facts);
    const bool is_undone =
        facts.version == VITALS_CHANGE_UNDONE || facts.settings == VITALS_CHANGE_UNDONE;
    const bool is_unchanged =
        facts.version == VITALS_UNCHANGED && facts.settings == VITALS_UNCHANGED;
    const bool is_restart_useless =
        cause == ERROR_UNKNOWN && is_unchanged && !ways.is_restart_first;
    if (problem->step_count == 0) /* otherwise the caller has put that before its own steps */
        problem_advise(problem, word_look_outside(ways.outside, facts.chain));
    if (ways.outside == WAY_OUT_CHECK_PEERS && ways.is_restart_first)
        restart = advice_add_condition("if they do, ", restart);
    if (!is_undone)
        advise_on_proven_cause(cause, problem);
    if (is_undone && ways.is_restart_first)
        problem_explain(problem, "the change that it has failed with is undone");
    else if (is_restart_useless)
        problem_explain(problem, "it has worked with this binary and these settings, and a restart "
                                 "has not helped");
    /* The rollback of a trial takes the place of the restart, and comes before all else. */
    if (ways.is_restart_first || is_version_judged_by_trial(agent))
        problem_advise(problem, is_undone ? advise_next_start(agent, restart) : restart);
    /* What has to be done comes before what has a condition. */
    const bool are_settings_first = ways.settings == WAY_OUT_YES && ways.version == WAY_OUT_IF;
    if (are_settings_first)
        advise_on_settings(agent, ways.settings, cause, problem);
    advise_on_version(agent, ways.version, &facts, problem);
    if (!are_settings_first)
        advise_on_settings(agent, ways.settings, cause, problem);
    const bool is_started_with_agent =
        ways.settings == WAY_OUT_YES && agent->guard.basis.difference.have_arguments_changed &&
        runtime_driver(agent->settings)->is_parent && vitals_has_run_ended(vitals);
    const bool needs_start =
        (ways.settings == WAY_OUT_YES || ways.version != WAY_OUT_YES) && !is_started_with_agent;
    const bool stays_down = vitals->process.state == VITALS_PROCESS_DOWN ||
                            vitals->process.state == VITALS_PROCESS_UNKNOWN;
    if (!ways.is_restart_first && !is_version_judged_by_trial(agent) && needs_start &&
        cause != ERROR_WRONG_HASH && (!is_restart_useless || stays_down))
        problem_advise(problem, advice_add_condition(problem->step_count > 0 ? "then " : "",
                                                     ways.settings == WAY_OUT_YES
                                                         ? advise_next_start(agent, restart)
                                                         : restart));
    if (ways.undoes_patch)
        problem_advise(problem, advise_undoing_patch(agent, cause));
    if (cause == ERROR_WRONG_HASH && ways.data != WAY_OUT_NO)
        advise_undoing_block(agent, ways.version == WAY_OUT_IF, problem);
    if (ways.settings != WAY_OUT_YES && ways.version != WAY_OUT_YES)
        problem_advise(problem, remedy_advise_log(agent->settings));
    if (ways.awaits_release)
        problem_advise(problem, advise_fixed_release(agent));
    if (ways.data != WAY_OUT_NO) {
        struct advice data = advise_new_data(
            agent, ways.data == WAY_OUT_IF ? "only if the chain continues, and nothing else helps, "
                                           : "if nothing else helps, ");
        data.is_last_resort =
            cause != ERROR_WRONG_HASH && !phrase_is_in(find_error(agent), PHRASE_DATABASE_BROKEN);
        problem_advise(problem, data);
    }
    if (problem_get_remedy(problem).count == 0)
        problem_advise(problem, remedy_advise_log(agent->settings));
}
