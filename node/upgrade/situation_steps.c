/* Turns the advice of a halt's diagnosis into steps (situation_wording.h). */
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include "coord/upgrade_say.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/phrase.h"
#include "node/chain/unexported.h"
#include "node/guard/basis.h"
#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/situation_wording.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/old_version.h"

#define CHECK_PEERS "check its peers, and that its sentries have upgraded"

/* Returns a step with this command, or with the sentence `otherwise` if there is none. */
static struct advice offer_or_say(struct shell_line command, const char *sentence,
                                  const char *otherwise)
{
    return shell_has_command(&command) ? advice_offer(command, "%s", sentence)
                                       : advice_say("%s", otherwise);
}

/* Adds a step that no command of the agent does, so the one to type shows the node's log. */
static void advise_with_log(const struct wording *w, struct advice step, struct problem *problem)
{
    problem_advise(problem, step);
    problem_advise(problem, remedy_advise_log(w->agent->settings));
}

/* Returns the step that brings back data which this host's new version has not touched. */
static const char *name_way_to_good_data(const struct wording *w, enum halt_course course)
{
    if (!w->agent->runtime || runtime_makes_backups(w->agent->runtime))
        return "restore the backup from before the upgrade";
    return course == COURSE_UNSEEN ? "load a snapshot from before the upgrade"
                                   : "load a snapshot from after the upgrade";
}

/* Returns whether chain.others has a node. Without one, a node that is down leaves the agent blind
 * to the chain. */
static bool has_other_nodes(const struct agent *agent)
{
    return agent->chain && chain_comparison(agent->chain)->count > 1;
}

/* --- a skipped upgrade --- */

/* Returns the name of the version from before the upgrade, or "". Only a tree of versions has names
 * that the history knows; of its first one, the history has the number that it reports. */
static const char *find_previous_version(const struct wording *w, char name[RUNTIME_TARGET_MAX])
{
    const struct next_binary *program = &w->agent->upgrade->program;
    char path[COSMOVISOR_PATH_MAX];
    json_t *history = program->has_tree ? history_read(agent_dir(w->agent), NULL) : NULL;
    const char *version = "";
    for (size_t i = 0; i < json_array_size(history); i++)
        if (strcmp(in_text(json_array_get(history, i), "name"), w->report->name) == 0)
            version = in_text(json_array_get(history, i), "from");
    if (*version && !cosmovisor_binary(&program->tree, version, path, NULL))
        version = COSMOVISOR_GENESIS;
    text_fit(name, RUNTIME_TARGET_MAX, "%s", version);
    json_decref(history);
    return name;
}

/* Adds the steps that install the version from before the upgrade. Without reinit, the agent
 * switches a unit only in an upgrade, which the skip ends, so the operator has to set the link. */
static void advise_way_back(const struct wording *w, struct problem *problem)
{
    const struct next_binary *program = &w->agent->upgrade->program;
    char name[RUNTIME_TARGET_MAX], target[COSMOVISOR_PATH_MAX], link[COSMOVISOR_PATH_MAX];
    const char *version = find_previous_version(w, name);
    if (program->kind != VERSIONS_IN_TREE || !w->agent->upgrade->at_height.is_supervised) {
        problem_advise(problem,
                       advice_mention(SHELL_LINE("stagger", "reboot", "--to",
                                                 *version ? version : "PREVIOUS", "--force"),
                                      "then install the previous version"));
        return;
    }
    text_fit(link, sizeof link, "%s/cosmovisor/current", program->tree.home);
    bool is_known = *version && cosmovisor_link_text(&program->tree, version, target, NULL);
    problem_advise(problem,
                   advice_mention(SHELL_LINE("ln", "-sfn", is_known ? target : "PREVIOUS", link),
                                  "then make the previous version's folder current"));
    problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot"), "then restart it"));
}

/* The flag alone is enough if the old version is still installed. A version that has executed the
 * upgrade has left data that no one else has. */
static void advise_skip(const struct wording *w, struct problem *problem)
{
    const struct agent *agent = w->agent;
    problem_advise(problem,
                   advice_say("add `--unsafe-skip-upgrades %" PRIu64 "` to %s", w->report->height,
                              runtime_driver(agent->settings)->is_parent
                                  ? "process.args, restart the agent"
                                  : "the node's arguments"));
    if (!at_height_is_on_trial(agent))
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot"), "then restart it"));
    else if (vitals_get_application(&agent->vitals)->applied >= w->report->height)
        problem_advise(problem,
                       advice_say("then %s", name_way_to_good_data(w, w->facts->of.course)));
    else
        advise_way_back(w, problem);
}

/* --- the binary and the data --- */

/* Adds the steps that bring a different binary. `is_conditional` offers no command to type. */
static void advise_binary(const struct wording *w, const char *sentence, bool is_conditional,
                          struct problem *problem)
{
    const struct shell_line retry = SHELL_LINE("stagger", "upgrade", "retry");
    bool is_return = wording_is_in_attempt(w) && w->report->ladder.attempt > 0;
    if (is_return && old_version_can_be_replaced(w->agent, "")) {
        problem_advise(problem, advice_offer(old_version_make_command(w->agent),
                                             "bring a fixed build of the old version"));
        problem_advise(problem,
                       advice_mention(retry, "or, if you have fixed the cause, try again"));
    } else if (is_return) {
        problem_advise(problem, advice_offer(retry, "if you have fixed the cause, start it again"));
    } else {
        const struct shell_line bring = versions_advise(w->agent, w->report->name);
        problem_advise(problem, advice_withhold_if(is_conditional,
                                                   offer_or_say(bring, sentence, "install it")));
        if (wording_is_in_attempt(w) || !shell_has_command(&bring))
            problem_advise(problem, advice_mention(retry, "then try again"));
    }
}

/* An error that is not known blames nothing. So the command to type shows the log, and each way
 * out is only named with its condition. A node that stays frozen while the others continue is
 * restarted first, as it would be outside of an upgrade. */
static void advise_on_unknown_error(const struct wording *w, struct problem *problem)
{
    const struct shell_line bring = versions_advise(w->agent, w->report->name);
    bool is_return = wording_is_in_attempt(w) && w->report->ladder.attempt > 0;
    bool has_outlived_error =
        w->agent->vitals.run.answers && w->agent->vitals.exits.without_block == 0;
    if (w->diagnosis.situation == SITUATION_BEHIND &&
        (w->facts->of.is_frozen || has_outlived_error))
        problem_advise(problem, advice_offer(SHELL_LINE("stagger", "reboot"), "restart it"));
    problem_advise(problem, remedy_advise_log(w->agent->settings));
    if (vitals_find_settings_change(&w->agent->vitals) == VITALS_CHANGED)
        basis_advise_on_settings(w->agent, true, problem); /* the new version can need them */
    if (*w->facts->words.quote)
        problem_advise(problem,
                       situation_advise_on_setting(w->agent->settings,
                                                   "if the error is about a setting, correct it"));
    if (!is_return)
        problem_advise(
            problem, advice_mention(bring, "compare its checksum with the other operators, and "
                                           "only if theirs differs or they have the same failure, "
                                           "bring a different binary"));
    else if (old_version_can_be_replaced(w->agent, ""))
        problem_advise(problem, advice_mention(old_version_make_command(w->agent),
                                               "if the other operators have the same failure, "
                                               "bring a fixed build of the old version"));
    if (wording_is_in_attempt(w) || !shell_has_command(&bring))
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "upgrade", "retry"),
                                               "once you have fixed the cause, try again"));
    struct advice data = ADVICE_NONE;
    if (diagnosis_allows_snapshot(&w->facts->of))
        data = advice_say("if the others run the same binary and nothing else helps, load a "
                          "snapshot from after the upgrade");
    else if (w->facts->of.way_back == RETURN_NEVER && !has_other_nodes(w->agent))
        data = advice_say("only if the chain still makes blocks without this node, and the error "
                          "shows damaged data, %s",
                          name_way_to_good_data(w, COURSE_CONTINUES));
    data.is_last_resort = !phrase_is_in(w->facts->words.quote, PHRASE_DATABASE_BROKEN);
    if (*w->facts->words.quote || w->agent->vitals.exits.without_block > 0)
        problem_advise(problem, data);
}

/* Returns whether the upgrade's binary was put in place after the halt had begun. A copy can keep
 * its time of modification. */
static bool is_binary_brought_in_halt(const struct wording *w)
{
    const struct next_binary *program = &w->agent->upgrade->program;
    char path[COSMOVISOR_PATH_MAX];
    struct stat about;
    return program->has_tree && cosmovisor_binary(&program->tree, w->report->name, path, NULL) &&
           stat(path, &about) == 0 &&
           (int64_t)about.st_ctime * 1000 > agent_now().ms - w->facts->of.halted_ms;
}

/* Two steps are needed, and the node's error stays the same after the first. So the advice moves on
 * to the second once a binary has been brought. That one has no single command to type, since the
 * restore is refused while the node runs. */
static void advise_new_state(const struct wording *w, struct problem *problem)
{
    bool can_restore = w->facts->of.course == COURSE_CONTINUES && w->agent->runtime &&
                       runtime_makes_backups(w->agent->runtime);
    bool is_brought = can_restore && is_binary_brought_in_halt(w);
    advise_binary(w,
                  is_brought ? "unless it is in place now, bring the binary that the others run"
                             : "bring the binary that the others run",
                  is_brought, problem);
    if (!is_brought) {
        problem_advise(problem, advice_say("its data have the wrong state too, so then %s",
                                           name_way_to_good_data(w, w->facts->of.course)));
        return;
    }
    problem_advise(problem,
                   advice_mention(SHELL_LINE("stagger", "backup", "restore", "latest"),
                                  "its data have the wrong state, so stop the agent and then the "
                                  "node, and %s",
                                  name_way_to_good_data(w, w->facts->of.course)));
    problem_advise(problem, runtime_driver(w->agent->settings)->is_parent
                                ? advice_say("then start the agent")
                                : advice_mention(SHELL_LINE("stagger", "reboot"),
                                                 "then start the agent, and the node"));
}

static void advise_on_frozen_node(const struct wording *w, struct problem *problem)
{
    problem_advise(problem, advice_offer(SHELL_LINE("stagger", "reboot"), "restart it"));
    advise_with_log(w, advice_say("if that does not help, " CHECK_PEERS), problem);
}

static void advise_on_step(const struct wording *w, struct problem *problem)
{
    if (w->report->lacks_binary && !wording_is_in_attempt(w)) {
        problem_advise(problem,
                       offer_or_say(versions_advise(w->agent, w->report->name),
                                    "if your version has a different name, install it", ""));
        return;
    }
    problem_advise(problem, advice_offer(SHELL_LINE("stagger", "explain"), "see what was tried"));
    if (old_version_can_be_replaced(w->agent, ""))
        problem_advise(problem,
                       advice_mention(old_version_make_command(w->agent),
                                      "if the old version cannot export its state, bring a "
                                      "fixed build of it"));
}

/* --- a return that would lose state --- */

static const char *list_stake(const struct wording *w, char text[UNEXPORTED_TEXT_MAX])
{
    uint32_t stake = loss_find_at_stake(w->agent);
    return stake != 0 ? unexported_list(stake, text)
                      : "any bonds and custody, about which no node has answered at the halt";
}

static struct advice advise_accepting_loss(void)
{
    return advice_mention(SHELL_LINE("stagger", "upgrade", "go", "--accept-loss"),
                          "or accept the loss");
}

static void advise_fix_or_loss(const struct wording *w, struct problem *problem)
{
    char records[UNEXPORTED_TEXT_MAX];
    advise_binary(w,
                  w->facts->of.defect == DEFECT_UNKNOWN
                      ? "a return would lose state; if the other operators have the same failure "
                        "or a different checksum, provide a fixed binary"
                      : "a return would lose state, so provide a fixed binary",
                  false, problem);
    if (loss_awaits_consent(w->agent)) {
        problem_advise(problem, advise_accepting_loss());
        problem_warn(problem, "this agent does not give up by itself");
    } else {
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "upgrade", "give-up"),
                                               "or accept the loss"));
        problem_warn(problem, "otherwise this agent gives up at %s",
                     report_get_deadline(w->report));
    }
    problem_warn(problem, "at stake: %s", list_stake(w, records));
}

/* --- the others --- */

static void advise_call(const struct wording *w, struct problem *problem)
{
    const struct shell_line trust = SHELL_LINE("stagger", "upgrade", "trust");
    enum ladder_state state = w->report->ladder.state;
    bool waits_for_reports =
        wording_is_in_attempt(w) && (state == LADDER_HALTED || state == LADDER_AGREEING);
    struct advice call = advice_say("call the missing operators");
    struct advice last = ADVICE_NONE;
    if (w->diagnosis.advice == ADVISE_CHECK_PEERS_AND_CALL)
        call = advice_say(CHECK_PEERS "; then call the missing operators");
    else if (w->agent->upgrade->halt.policy.vouches && state == LADDER_AGREEING)
        last = advice_mention(trust, "if you know that this node's genesis is right, continue");
    else if (waits_for_reports && w->diagnosis.level == DIAGNOSIS_CRITICAL)
        last = advice_mention(trust, "if they have upgraded by hand, continue");
    else
        call = advice_say("call the missing operators, and leave this node as it is");
    problem_advise(problem, call);
    problem_advise(problem, (struct advice){.command = SHELL_LINE("stagger", "upgrade", "status")});
    problem_advise(problem, last);
}

/* --- the whole --- */

/* Returns the step for an advice that has only one, and otherwise an empty one. */
static struct advice find_single_step(const struct wording *w)
{
    const struct shell_line retry = SHELL_LINE("stagger", "upgrade", "retry");
    const char *home = place_home(w->agent->settings);
    switch (w->diagnosis.advice) {
    case ADVISE_BRING_BINARY:
        return offer_or_say(versions_advise(w->agent, w->report->name), "bring the binary",
                            "install it by your own means");
    case ADVISE_CONFIRM:
        return advice_offer(SHELL_LINE("stagger", "upgrade", "go"), "confirm it");
    case ADVISE_MAKE_ROOM:
        return advice_offer(home ? SHELL_LINE("df", "-h", home) : SHELL_LINE("df", "-h"),
                            "see where to make room");
    case ADVISE_CHOOSE_SIGNING_STATE:
        return advice_offer(SHELL_LINE("stagger", "signing-state", "restore"),
                            "put the highest back");
    case ADVISE_EARLIER_VERSION:
        return offer_or_say(versions_advise(w->agent, w->report->name), VERSIONS_EARLIER_STEP,
                            "install the previous version");
    case ADVISE_GIVE_UP:
        return advice_offer(SHELL_LINE("stagger", "upgrade", "give-up"),
                            "other agents report the same, so call for the old version, which "
                            "returns once more than two thirds do");
    case ADVISE_COMPARE:
        return w->facts->of.dispute == DISPUTE_GENESIS
                   ? advice_offer(retry, "keep the data, compare the exports and the versions with "
                                         "the other operators, and try again on each host "
                                         "that you have corrected")
                   : advice_say("keep the data, and compare versions and app hashes with the other "
                                "operators");
    case ADVISE_SEND_TRANSACTION:
        return advice_say("this validator is among them, and votes once its node has something for "
                          "a block, so send a transaction to it, and do not restart it");
    case ADVISE_CALL_OUTSIDERS:
        return advice_offer(SHELL_LINE("stagger", "upgrade", "status"),
                            "keep the data, and call the operators with a different release, whom "
                            "this lists");
    default:
        return ADVICE_NONE;
    }
}

static void add_next_steps(const struct wording *w, struct problem *problem)
{
    static const char *const by_hand[ADVISE_COUNT] = {
        [ADVISE_GIVE_RESOURCES] = "give the node what it lacks on this host",
        [ADVISE_START_SIGNER] = "its node lacks its signer, so start its remote signer",
        [ADVISE_CHECK_PEERS] = CHECK_PEERS,
        [ADVISE_FIND_OWN_VOTE] = "this validator is among them, although its node runs"};
    enum diagnosis_advice advice = w->diagnosis.advice;
    bool is_cut_off = w->facts->sees_no_others || w->facts->of.muteness >= MUTE_ALONE;
    if (by_hand[advice])
        advise_with_log(w, advice_say("%s", by_hand[advice]), problem);
    else if (advice == ADVISE_FIX_FLAG)
        advise_with_log(w, situation_advise_on_setting(w->agent->settings, "correct that flag"),
                        problem);
    else if (advice == ADVISE_LOOK)
        advise_with_log(w, is_cut_off ? advice_say(CHECK_PEERS) : ADVICE_NONE, problem);
    else if (advice == ADVISE_RESTART)
        advise_on_frozen_node(w, problem);
    else if (advice == ADVISE_SETTLE_SIGNING_STATE)
        situation_advise_on_signing_state(w->agent, problem);
    else if (advice == ADVISE_SKIP)
        advise_skip(w, problem);
    else if (advice == ADVISE_MEND_STEP)
        advise_on_step(w, problem);
    else if (advice == ADVISE_FIND_CAUSE)
        advise_on_unknown_error(w, problem);
    else if (advice == ADVISE_FIX_BINARY)
        advise_binary(w,
                      w->diagnosis.situation == SITUATION_BEHIND
                          ? "bring the binary that the others run"
                          : "bring a binary that works",
                      false, problem);
    else if (advice == ADVISE_TAKE_RELEASE)
        advise_binary(
            w, "this host has a different release, so keep the data, and bring that of the others",
            false, problem);
    else if (advice == ADVISE_REPLACE_STATE)
        advise_new_state(w, problem);
    else if (advice == ADVISE_FIX_OR_LOSE)
        advise_fix_or_loss(w, problem);
    else if (advice == ADVISE_AWAIT_OTHERS)
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "upgrade", "status"),
                                               "leave this node as it is, and watch them return"));
    else if (advice == ADVISE_CALL || advice == ADVISE_CHECK_PEERS_AND_CALL)
        advise_call(w, problem);
    else
        problem_advise(problem, find_single_step(w));
}

/* Adds what only KIRA's attempts have: the way of a sentry, the wait after `give-up` or for the
 * consent to a loss, and that it is too late to return. It adds nothing while nothing is wrong. */
static void add_attempt_limits(const struct wording *w, struct problem *problem)
{
    const struct halt_summary summary = halt_summarize(w->agent);
    char records[UNEXPORTED_TEXT_MAX], wait[PROBLEM_RISK_MAX];
    uint32_t line = summary.wait.line;
    bool is_stuck = w->diagnosis.level == DIAGNOSIS_CRITICAL && w->facts->is_started;
    bool is_late = summary.is_past_return && w->facts->of.course != COURSE_CONTINUES;
    if (w->facts->of.way_back == RETURN_OVERDUE && w->diagnosis.advice != ADVISE_FIX_OR_LOSE) {
        problem_warn(
            problem,
            "its time is over, but this agent calls for no return unless you accept the "
            "loss with `stagger upgrade go --accept-loss` or `stagger upgrade give-up`; at "
            "stake: %s",
            list_stake(w, records));
    } else if (is_stuck && is_late && summary.ladder->memory.blind) {
        problem_warn(problem,
                     "with a remote signer, this host has to return by hand if the others do");
    } else if (line == LINE_WAIT_GIVEN_UP ||
               (is_stuck && (is_late || line == LINE_WAIT_FOLLOWER))) {
        ladder_sentence(&summary.wait, wait, sizeof wait);
        problem_warn(problem, "%s", wait);
    }
}

/* Returns whether a host is sent to get a binary, although the network might have skipped the plan
 * without its knowledge. Only a voted plan can be skipped, and only chain.others shows that. */
static bool might_skip_be_unseen(const struct wording *w)
{
    const struct agent *agent = w->agent;
    enum diagnosis_advice advice = w->diagnosis.advice;
    bool is_voted = !agent->upgrade->timed && !agreed_is_plan(agreed_summarize(agent).record,
                                                              &agent->upgrade->at_height.plan);
    return is_voted && !has_other_nodes(agent) &&
           (advice == ADVISE_FIX_BINARY || advice == ADVISE_BRING_BINARY ||
            advice == ADVISE_FIND_CAUSE);
}

/* Returns whether the node was stopped on purpose, as for a maintenance. The switch starts only a
 * node that has exited. */
static bool is_node_left_stopped(const struct wording *w)
{
    const struct agent *agent = w->agent;
    return w->facts->is_started && agent->upgrade->at_height.is_supervised && agent->runtime &&
           agent->node.step == STEP_NONE && agent->vitals.process.state == VITALS_PROCESS_DOWN &&
           !agent->vitals.process.has_exited && !guard_signs_elsewhere(agent) &&
           !wording_is_in_attempt(w) && w->diagnosis.situation != SITUATION_SKIPPED;
}

static void advise_on_failed_rehearsal(const struct wording *w, struct problem *problem)
{
    if (rehearse_find_blocker(&w->agent->upgrade->halt) == REHEARSAL_NEW_VERSION)
        advise_binary(w, "bring a binary that works", false, problem);
    else if (old_version_can_be_replaced(w->agent, ""))
        problem_advise(problem, advice_offer(old_version_make_command(w->agent),
                                             "bring a fixed build of the old version"));
}

void situation_add_steps(const struct wording *w, struct problem *problem)
{
    if (problem->code == PROBLEM_UPGRADE_UNREADY)
        advise_on_failed_rehearsal(w, problem);
    add_next_steps(w, problem);
    if (wording_is_in_attempt(w))
        add_attempt_limits(w, problem);
    if (is_node_left_stopped(w))
        problem_advise(problem, advice_mention(SHELL_LINE("stagger", "reboot"),
                                               "its node is stopped, and this starts it as it is"));
    if (might_skip_be_unseen(w))
        problem_advise(problem, advice_say("without chain.others, ask the other operators whether "
                                           "they have skipped it"));
}

struct advice situation_advise_by_hand(const struct wording *w)
{
    if (w->report->asks)
        return advice_offer(SHELL_LINE("stagger", "upgrade", "go"), "confirm it");
    enum halt_defect defect = w->facts->of.defect;
    bool can_be_binary = defect == DEFECT_NONE || defect == DEFECT_BINARY ||
                         defect == DEFECT_TOO_EARLY || defect == DEFECT_STATE;
    if (w->report->lacks_binary && can_be_binary && runtime_driver(w->agent->settings)->starts)
        return offer_or_say(versions_advise(w->agent, w->report->name), "bring its binary", "");
    if (agent_is_in_maintenance(w->agent))
        return advice_offer(SHELL_LINE("stagger", "unpause"),
                            "when your work is done, end the maintenance");
    return remedy_advise_log(w->agent->settings);
}
