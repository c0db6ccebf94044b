/* Puts the diagnosis of a halt into one sentence: the situation, its cause, and the next step
 * (situation.h). */
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "coord/upgrade_say.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/phrase.h"
#include "node/chain/unexported.h"
#include "node/guard/guard.h"
#include "node/guard/witness.h"
#include "node/home/places.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/agreed_internal.h"
#include "node/upgrade/history.h"
#include "node/upgrade/internal.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/missed_fork.h"
#include "node/upgrade/old_version.h"

#define CALLED_MAX 5
#define PART_MAX 700
#define CHECK_PEERS "check its peers, and that its sentries have upgraded; "

/* All that a sentence is made from. */
struct wording {
    const struct agent *agent;
    const struct upgrade_report *report;
    const struct situation_facts *facts;
    struct diagnosis diagnosis;
};

static bool is_in_attempt(const struct wording *w)
{
    return w->report->subject == REPORT_LADDER;
}

/* Returns whether the version is at work again, after it has exited more than once. */
static bool is_start_repeated(const struct wording *w)
{
    return w->diagnosis.situation == SITUATION_WORKING && w->facts->is_started &&
           guard_is_crashing(w->agent);
}

/* Returns advice that names the command between two phrases. Without a command it has `fallback`
 * in place of all three. */
static struct advice advise_command(const char *before, struct shell_line command,
                                    const char *after, const char *fallback)
{
    struct advice advice = {.remedy = command};
    char line[SHELL_TEXT_MAX];
    if (*shell_write_line(&command, line))
        text_fit(advice.text, sizeof advice.text, "%s`%s`%s", before, line, after);
    else
        text_fit(advice.text, sizeof advice.text, "%s", fallback);
    return advice;
}

/* Returns advice whose command is that for the node's log, between two phrases. */
static struct advice advise_log(const struct wording *w, const char *before, const char *after)
{
    const struct advice log = remedy_advise_log(w->agent->settings);
    struct advice advice = {.remedy = log.remedy};
    text_fit(advice.text, sizeof advice.text, "%s%s%s", before, log.text, after);
    return advice;
}

/* --- the cause --- */

/* Writes the other validators that KIRA's upgrade waits for, as in "anna, 7A3F and 12 more". */
static void list_awaited_validators(const struct wording *w, char text[PART_MAX])
{
    char own[HEX_TEXT(ADDRESS_SIZE)];
    const json_t *who;
    size_t i, count = 0, used = 0;
    text_fit(text, PART_MAX, "the other operators");
    hex_encode(w->agent->self.validator, ADDRESS_SIZE, own);
    json_array_foreach(w->report->ladder.missing, i, who)
    {
        const char *name = in_text(who, "moniker"), *address = in_text(who, "address");
        if (strcasecmp(address, own) == 0 || count++ >= CALLED_MAX)
            continue;
        used += (size_t)snprintf(text + used, PART_MAX - used, "%s%.*s", used ? ", " : "",
                                 *name ? 40 : 8, *name ? name_cut(name, 40).text : address);
    }
    if (count > CALLED_MAX)
        snprintf(text + used, PART_MAX - used, " and %zu more", count - CALLED_MAX);
}

static void describe_votes(const struct wording *w, char text[PART_MAX])
{
    const struct report_power *power = &w->report->ladder.power;
    char sums[ROLLCALL_SUMMARY_MAX];
    if (w->facts->is_counted)
        text_fit(text, PART_MAX, "%s", rollcall_summarize(rollcall_get(w->agent->rollcall), sums));
    else
        text_fit(text, PART_MAX,
                 "%s; only %" PRId64 " of %" PRId64 " validators have come that far, and %" PRId64
                 " are needed",
                 w->facts->step, w->facts->back, power->total, power->needed);
}

static void describe_unknown(const struct wording *w, char text[PART_MAX])
{
    const char *sight = "its node does not answer, and shows no work";
    if (w->facts->of.activity == ACTIVITY_UNSEEN)
        sight = "the agent cannot see whether that makes progress";
    else if (!w->facts->is_started)
        sight = "the next step has not begun";
    else if (w->facts->sees_no_others)
        sight = "its node sees no other validator's vote, and nothing proves that the chain is "
                "still halted";
    else if (w->facts->is_counted)
        sight = "enough validators vote, but they have not agreed on a block";
    else if (witness_count_peers(w->agent) == 0)
        sight = "its node has no peers yet, so the others' votes cannot be seen";
    else if (w->agent->guard.progress.answers)
        sight = "its node answers, and shows no votes";
    text_fit(text, PART_MAX, "%s; %s", w->facts->step, sight);
}

static void describe_dispute(const struct wording *w, char text[PART_MAX])
{
    if (w->facts->of.dispute == DISPUTE_HASH)
        text_fit(text, PART_MAX, "its node rejects the proposed blocks: \"%s\"", w->facts->cause);
    else
        text_fit(text, PART_MAX,
                 "a different genesis was built by %" PRId64 " of %" PRId64
                 " validators, and this node's by %" PRId64,
                 w->facts->other_genesis, w->report->ladder.power.total, w->facts->same_genesis);
}

static void describe_defect(const struct wording *w, char text[PART_MAX])
{
    const char *cause = w->facts->cause;
    bool lacks_handler = phrase_is_in(cause, PHRASE_UPGRADE_NEEDED) ||
                         phrase_is_in(cause, PHRASE_BEFORE_MISSING_PLAN);
    const char *meaning = lacks_handler ? "its binary has no handler for this upgrade: " : "";
    if (phrase_is_in(cause, PHRASE_KILLED))
        meaning = "it might have run out of memory: ";
    text_fit(text, PART_MAX, "%s%.300s", meaning, cause);
}

static void describe_lag(const struct wording *w, char text[PART_MAX])
{
    const struct diagnosis_facts *of = &w->facts->of;
    if (of->defect != DEFECT_NONE)
        describe_defect(w, text);
    else if (of->dispute != DISPUTE_NONE)
        describe_dispute(w, text);
    else
        text_fit(text, PART_MAX, "the others are at block %" PRIu64 ", and %s",
                 w->facts->others_height,
                 of->muteness >= MUTE_ALONE ? "its node has no peers"
                                            : "its node takes none of their blocks");
}

static void describe_need(const struct wording *w, char text[PART_MAX])
{
    enum halt_need need = w->facts->of.need;
    if (need == NEEDS_CONFIRMATION)
        text_fit(text, PART_MAX, "the chain has halted for it, and it needs your confirmation");
    else if (need == NEEDS_SIGNING_CHOICE)
        text_fit(text, PART_MAX, "its signing state is lower than before");
    else if (need == NEEDS_STEP)
        text_fit(text, PART_MAX, "%s, and the agent keeps trying: %.300s",
                 w->report->ladder.state == LADDER_BUILDING ? "its data cannot be built"
                                                            : "a step has failed",
                 w->facts->cause);
    else
        text_fit(text, PART_MAX, "%s", w->facts->cause);
}

/* Writes the clauses between the headline and the next step. It writes "" if that step has them. */
static void describe_cause(const struct wording *w, char text[PART_MAX])
{
    static void (*const describers[SITUATION_COUNT])(const struct wording *, char *) = {
        [SITUATION_LACKING] = describe_need,         [SITUATION_BEHIND] = describe_lag,
        [SITUATION_DISAGREEMENT] = describe_dispute, [SITUATION_VERSION_FAILS] = describe_defect,
        [SITUATION_TOO_FEW] = describe_votes,        [SITUATION_UNKNOWN] = describe_unknown};
    enum situation situation = w->diagnosis.situation;
    *text = '\0';
    if (describers[situation])
        describers[situation](w, text);
    else if (situation == SITUATION_SKIPPED)
        text_fit(text, PART_MAX, "the chain has passed height %" PRIu64 " without it",
                 w->report->height);
    else if (is_start_repeated(w))
        text_fit(text, PART_MAX, "%s; it has exited %" PRIu32 " times: %.300s", w->facts->step,
                 w->agent->guard.cause.exits, w->agent->guard.cause.last_exit);
    else if (situation != SITUATION_CANNOT_VOTE)
        text_fit(text, PART_MAX, "%s", w->facts->step);
}

/* --- the next step --- */

/* Returns the step that brings back data which the new version has not touched. */
static const char *name_way_to_good_data(const struct wording *w)
{
    if (!w->agent->runtime || runtime_makes_backups(w->agent->runtime))
        return "restore the backup from before the upgrade";
    return w->facts->of.course == COURSE_UNSEEN ? "load a snapshot from before the upgrade"
                                                : "load a snapshot from after the upgrade";
}

/* Writes the commands that make this version of the tree current, and returns true, if the agent
 * cannot do that. Without reinit it switches a unit only in an upgrade, which the skip ends. */
static bool write_way_by_link(const struct wording *w, const char *version, char text[PART_MAX])
{
    const struct next_binary *program = &w->agent->upgrade->program;
    char target[COSMOVISOR_PATH_MAX], link[COSMOVISOR_PATH_MAX], line[SHELL_TEXT_MAX];
    if (program->kind != VERSIONS_IN_TREE || !w->agent->upgrade->at_height.is_supervised)
        return false;
    text_fit(link, sizeof link, "%s/cosmovisor/current", program->tree.home);
    bool is_known = *version && cosmovisor_link_text(&program->tree, version, target, NULL);
    const struct shell_line command =
        SHELL_LINE("ln", "-sfn", is_known ? target : "PREVIOUS", link);
    text_fit(text, PART_MAX, "`%s`%s and `stagger reboot`", shell_write_line(&command, line),
             is_known ? "" : " with the previous version's folder,");
    return true;
}

/* Writes the command that installs the version from before the upgrade. Only a tree of versions has
 * names that the history knows; of its first one, the history has the number that it reports. */
static void write_way_back(const struct wording *w, char text[PART_MAX])
{
    const struct next_binary *program = &w->agent->upgrade->program;
    char path[COSMOVISOR_PATH_MAX], line[SHELL_TEXT_MAX];
    json_t *history = program->has_tree ? history_read(agent_dir(w->agent), NULL) : NULL;
    const char *version = "";
    for (size_t i = 0; i < json_array_size(history); i++)
        if (strcmp(in_text(json_array_get(history, i), "name"), w->report->name) == 0)
            version = in_text(json_array_get(history, i), "from");
    if (*version && !cosmovisor_binary(&program->tree, version, path, NULL))
        version = COSMOVISOR_GENESIS;
    const struct shell_line command =
        SHELL_LINE("stagger", "reboot", "--to", *version ? version : "PREVIOUS", "--force");
    if (!write_way_by_link(w, version, text))
        text_fit(text, PART_MAX, "`%s`%s", shell_write_line(&command, line),
                 *version ? "" : " with the previous version");
    json_decref(history);
}

/* The flag alone is enough if the old version is still installed. A version that has executed the
 * upgrade has left data that no one else has. */
static struct advice advise_skip(const struct wording *w)
{
    const struct agent *agent = w->agent;
    char rest[PART_MAX] = "`stagger reboot`";
    struct advice advice = {.text = ""};
    if (at_height_is_on_trial(agent))
        write_way_back(w, rest);
    bool has_executed = at_height_is_on_trial(agent) && agent->sight.applied >= w->report->height;
    text_fit(advice.text, sizeof advice.text,
             "add `--unsafe-skip-upgrades %" PRIu64 "` to %s, and then %s%s%s", w->report->height,
             runtime_driver(agent->settings)->is_parent ? "process.args, restart the agent"
                                                        : "the node's arguments",
             has_executed ? name_way_to_good_data(w) : "run ", has_executed ? "" : rest,
             SEE_ENTRY("The network has skipped the upgrade"));
    return advice;
}

static struct advice advise_binary(const struct wording *w, const char *before)
{
    bool is_return = is_in_attempt(w) && w->report->ladder.attempt > 0;
    if (is_return && old_version_can_be_replaced(w->agent, ""))
        return advise_command(
            "bring a fixed build of the old version: ", old_version_make_command(w->agent),
            ", or run `stagger upgrade retry` if you have mended the cause", "");
    if (is_return)
        return advise_command("if you have mended the cause, ",
                              SHELL_LINE("stagger", "upgrade", "retry"), " starts it again", "");
    return advise_command(before, versions_advise(w->agent, w->report->name),
                          is_in_attempt(w) ? ", and then `stagger upgrade retry`" : "",
                          "install it, and then run `stagger upgrade retry`");
}

/* Only a voted plan can be skipped, and only chain.others could show that it was. */
static struct advice advise_fixed_binary(const struct wording *w)
{
    bool is_behind = w->diagnosis.situation == SITUATION_BEHIND;
    struct advice advice = advise_binary(w, is_behind ? "bring the binary that the others run: "
                                                      : "bring a binary that works: ");
    size_t used = strlen(advice.text);
    text_fit(advice.text + used, sizeof advice.text - used, "%s",
             is_behind ? SEE_ENTRY("Only this host is behind")
                       : SEE_ENTRY("The new version fails"));
    return advice;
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
static struct advice advise_new_state(const struct wording *w)
{
    bool can_restore = w->facts->of.course == COURSE_CONTINUES && w->agent->runtime &&
                       runtime_makes_backups(w->agent->runtime);
    bool is_brought = can_restore && is_binary_brought_in_halt(w);
    struct advice advice = advise_binary(
        w, is_brought ? "unless it is in place now, bring the binary that the others run: "
                      : "bring the binary that the others run: ");
    const char *last_steps = runtime_driver(w->agent->settings)->is_parent
                                 ? "and start the agent"
                                 : "start the agent, and run `stagger reboot`";
    size_t used = strlen(advice.text);
    text_fit(advice.text + used, sizeof advice.text - used,
             "; its data have the wrong state%s %s%s%s" SEE_ENTRY("The data are ruined"),
             is_brought ? ", so" : " too, so then", name_way_to_good_data(w),
             is_brought ? ": stop the agent and then the node, run `stagger backup restore "
                          "latest`, "
                        : "",
             is_brought ? last_steps : "");
    if (is_brought)
        advice.remedy = (struct shell_line){0};
    return advice;
}

static struct advice advise_restore(const struct wording *w)
{
    char text[FAULT_MAX];
    text_fit(text, sizeof text, "unless the binary is at fault, its data are damaged, so %s%s; ",
             name_way_to_good_data(w), SEE_ENTRY("The new version fails"));
    return advise_log(w, text, "");
}

/* Names the command that brings the binary, unless the cause does so already. */
static struct advice advise_missing_binary(const struct wording *w)
{
    struct advice advice = advise_command("", versions_advise(w->agent, w->report->name),
                                          " brings it", "install it by your own means");
    if (strchr(w->facts->cause, '`'))
        *advice.text = '\0';
    return advice;
}

static struct advice advise_on_step(const struct wording *w)
{
    char mend[FAULT_MAX];
    if (w->report->lacks_binary && !is_in_attempt(w))
        return advise_command("if your version has a different name, ",
                              versions_advise(w->agent, w->report->name), " installs it", "");
    return advise_command("", SHELL_LINE("stagger", "explain"),
                          *old_version_advise(w->agent, mend) ? mend : " shows what was tried", "");
}

#define ACCEPT_LOSS                                                                                \
    "accept the loss with `stagger upgrade go --accept-loss` or `stagger upgrade give-up`"

static const char *list_stake(const struct wording *w, char text[UNEXPORTED_TEXT_MAX])
{
    uint32_t stake = loss_find_at_stake(w->agent);
    return stake != 0 ? unexported_list(stake, text)
                      : "any bonds and custody, about which no node has answered at the halt";
}

static struct advice advise_fix_or_loss(const struct wording *w)
{
    char records[UNEXPORTED_TEXT_MAX];
    struct advice advice =
        advise_binary(w, "a return would lose state, so provide a fixed binary: ");
    size_t used = strlen(advice.text);
    if (loss_awaits_consent(w->agent))
        text_fit(advice.text + used, sizeof advice.text - used,
                 "; or " ACCEPT_LOSS "; this agent does not give up by itself; at stake: %s",
                 list_stake(w, records));
    else
        text_fit(advice.text + used, sizeof advice.text - used,
                 "; or accept the loss with `stagger upgrade give-up`; otherwise this agent gives "
                 "up at %s; at stake: %s",
                 report_get_deadline(w->report), list_stake(w, records));
    return advice;
}

static struct advice advise_comparison(const struct wording *w)
{
    if (w->facts->of.dispute == DISPUTE_GENESIS)
        return advise_command("keep the data, compare the exports and the versions with the other "
                              "operators, and let whoever has mended a difference run ",
                              SHELL_LINE("stagger", "upgrade", "retry"),
                              SEE_ENTRY("The validators disagree"), "");
    return (struct advice){.text = "keep the data, and compare versions and app hashes with the "
                                   "other operators" SEE_ENTRY("The validators disagree")};
}

static struct advice advise_call(const struct wording *w)
{
    const struct halt *halt = &w->agent->upgrade->halt;
    struct advice advice = {.remedy = SHELL_LINE("stagger", "upgrade", "status")};
    char names[PART_MAX] = "their operators";
    bool can_vouch = halt->policy.vouches && w->report->ladder.state == LADDER_AGREEING;
    bool waits_for_reports = is_in_attempt(w) && (w->report->ladder.state == LADDER_HALTED ||
                                                  w->report->ladder.state == LADDER_AGREEING);
    const char *rest = ", and leave this node as it is";
    if (can_vouch)
        rest = "; if you know that this node's genesis is right, run `stagger upgrade trust`";
    else if (waits_for_reports && w->diagnosis.level == DIAGNOSIS_CRITICAL)
        rest = "; if they have upgraded by hand, run `stagger upgrade trust`";
    if (!w->facts->is_counted)
        list_awaited_validators(w, names);
    if (w->diagnosis.advice == ADVISE_CHECK_PEERS_AND_CALL)
        text_fit(advice.text, sizeof advice.text, CHECK_PEERS "then call %s", names);
    else
        text_fit(advice.text, sizeof advice.text, "call %s%s", names, rest);
    return advice;
}

static struct advice advise_room(const struct wording *w)
{
    const char *home = place_home(w->agent->settings);
    return remedy_advise(home ? SHELL_LINE("df", "-h", home) : SHELL_LINE("df", "-h"),
                         " shows where to make room");
}

static struct advice advise_by_command(const struct wording *w)
{
    const struct shell_line retry = SHELL_LINE("stagger", "upgrade", "retry");
    switch (w->diagnosis.advice) {
    case ADVISE_SKIP:
        return advise_skip(w);
    case ADVISE_BRING_BINARY:
        return advise_missing_binary(w);
    case ADVISE_CONFIRM:
        return remedy_advise(SHELL_LINE("stagger", "upgrade", "go"), "");
    case ADVISE_MAKE_ROOM:
        return advise_room(w);
    case ADVISE_MEND_STEP:
        return advise_on_step(w);
    case ADVISE_CHOOSE_SIGNING_STATE:
        return remedy_advise(
            SHELL_LINE("stagger", "signing-state", "restore"),
            " puts the highest back" SEE_ENTRY("The signing state is lower than before"));
    case ADVISE_FIX_BINARY:
        return advise_fixed_binary(w);
    case ADVISE_EARLIER_VERSION:
        return advise_command("", versions_advise(w->agent, w->report->name),
                              VERSIONS_EARLIER_EFFECT, "install the previous version");
    case ADVISE_REBUILD_DATA:
        return advise_command("its data are unusable, and ", retry, " starts it on fresh ones", "");
    case ADVISE_RESTORE_BACKUP:
        return advise_restore(w);
    case ADVISE_REPLACE_STATE:
        return advise_new_state(w);
    case ADVISE_GIVE_UP:
        return advise_command("other agents report the same, and ",
                              SHELL_LINE("stagger", "upgrade", "give-up"),
                              " restores the old version once more than two thirds do", "");
    case ADVISE_FIX_OR_LOSE:
        return advise_fix_or_loss(w);
    case ADVISE_SETTLE_SIGNING_STATE:
        return situation_advise_on_signing_state(w->agent);
    case ADVISE_TAKE_RELEASE:
        return advise_binary(w, "this host has a different release, so keep the data, and bring "
                                "that of the others: ");
    case ADVISE_COMPARE:
        return advise_comparison(w);
    case ADVISE_CALL:
    case ADVISE_CHECK_PEERS_AND_CALL:
        return advise_call(w);
    default:
        return (struct advice){.text = ""};
    }
}

static struct advice advise_next_step(const struct wording *w)
{
    /* No command of the agent does these, so the one to type shows the node's log. */
    static const char *const by_hand[ADVISE_COUNT] = {
        [ADVISE_FIX_SETTING] = "correct that setting in the node's configuration or arguments; ",
        [ADVISE_GIVE_RESOURCES] = "give the node what it lacks on this host; ",
        [ADVISE_LOAD_SNAPSHOT] =
            "if the others run the same binary, its data are damaged, so load "
            "a snapshot from after the upgrade" SEE_ENTRY("Only this host is behind") "; ",
        [ADVISE_START_SIGNER] = "its node lacks its signer, so start its remote signer; ",
        [ADVISE_CHECK_PEERS] = CHECK_PEERS,
        [ADVISE_FIND_OWN_VOTE] = "this validator is among them, although its node runs; ",
        [ADVISE_LOOK] = ""};
    enum diagnosis_advice advice = w->diagnosis.advice;
    if (advice == ADVISE_LOOK && w->facts->sees_no_others)
        return advise_log(w, CHECK_PEERS, SEE_ENTRY("The agent cannot tell"));
    if (by_hand[advice])
        return advise_log(w, by_hand[advice],
                          advice == ADVISE_LOOK ? SEE_ENTRY("The agent cannot tell") : "");
    if (advice == ADVISE_SEND_TRANSACTION)
        return (struct advice){.text = "this validator is among them, and votes once its node has "
                                       "something for a block, so send a transaction to it, and do "
                                       "not restart it" SEE_ENTRY("Too few are back")};
    if (advice == ADVISE_CALL_OUTSIDERS)
        return advise_command("keep the data, and call the operators with a different release, "
                              "whom ",
                              SHELL_LINE("stagger", "upgrade", "status"), " lists", "");
    return advise_by_command(w);
}

/* --- the sentence --- */

/* Writes what only KIRA's attempts have: the way of a sentry, the wait after `give-up` or for the
 * consent to a loss, and that it is too late to return. It writes "" while nothing is wrong yet. */
static void describe_attempt_limits(const struct wording *w, char text[PART_MAX])
{
    const struct halt_summary summary = halt_summarize(w->agent);
    char records[UNEXPORTED_TEXT_MAX];
    uint32_t line = summary.wait.line;
    bool is_stuck = w->diagnosis.level == DIAGNOSIS_CRITICAL && w->facts->is_started;
    bool is_late = summary.is_past_return && w->facts->of.course != COURSE_CONTINUES;
    *text = '\0';
    if (!is_in_attempt(w))
        return;
    if (w->facts->of.way_back == RETURN_OVERDUE && w->diagnosis.advice != ADVISE_FIX_OR_LOSE)
        text_fit(text, PART_MAX,
                 "its time is over, but this agent calls for no return unless you " ACCEPT_LOSS
                 "; at stake: %s",
                 list_stake(w, records));
    else if (is_stuck && is_late && summary.ladder->memory.blind)
        text_fit(text, PART_MAX,
                 "with a remote signer, this host has to return by hand if the others do");
    else if (line == LINE_WAIT_GIVEN_UP || (is_stuck && (is_late || line == LINE_WAIT_FOLLOWER)))
        ladder_sentence(&summary.wait, text, PART_MAX);
}

static const char *choose_headline(const struct wording *w, const char **end)
{
    static const char *const headlines[SITUATION_COUNT][2] = {
        [SITUATION_SKIPPED] = {"the network has skipped upgrade ", ""},
        [SITUATION_RETURNING] = {"upgrade ",
                                 " has failed, and the network returns to the old version"},
        [SITUATION_LACKING] = {"its node is stuck in upgrade ", ""},
        [SITUATION_BEHIND] = {"the chain continues without this node after upgrade ", ""},
        [SITUATION_DISAGREEMENT] = {"the validators disagree after upgrade ", ""},
        [SITUATION_VERSION_FAILS] = {"upgrade ", " does not work here"},
        [SITUATION_CANNOT_VOTE] = {"this validator cannot vote after upgrade ", ""},
        [SITUATION_WORKING] = {"upgrade ", " goes as planned"},
        [SITUATION_TOO_FEW] = {"upgrade ", " waits for more validators"},
        [SITUATION_UNKNOWN] = {"the agent cannot tell why upgrade ", " has no new block"}};
    enum situation situation = w->diagnosis.situation;
    *end = headlines[situation][1];
    if (is_start_repeated(w))
        *end = " is tried again";
    else if (situation == SITUATION_WORKING && w->diagnosis.level > DIAGNOSIS_INFO)
        *end = " takes long";
    else if (situation == SITUATION_WORKING && w->facts->of.course == COURSE_CONTINUES)
        *end = " is over for the others, and this host is still working";
    else if (situation == SITUATION_VERSION_FAILS && w->facts->of.is_return)
        *end = " has failed, and the old version does not work here";
    if (situation == SITUATION_CANNOT_VOTE && agent_is_follower(w->agent))
        return "this node is cut off after upgrade ";
    return headlines[situation][0];
}

/* Returns a clause for a host that is sent to get a binary, although the network might have skipped
 * the plan without its knowledge; otherwise "". */
static const char *mention_unseen_skip(const struct wording *w)
{
    const struct agent *agent = w->agent;
    enum diagnosis_advice advice = w->diagnosis.advice;
    bool is_voted = !agent->upgrade->timed && !agreed_is_plan(agreed_summarize(agent).record,
                                                              &agent->upgrade->at_height.plan);
    bool has_others = agent->chain && chain_comparison(agent->chain)->count > 1;
    return is_voted && !has_others && (advice == ADVISE_FIX_BINARY || advice == ADVISE_BRING_BINARY)
               ? "; without chain.others, ask the other operators whether they have skipped it"
               : "";
}

/* Returns a clause for a node that was stopped on purpose, as for a maintenance; otherwise "". The
 * switch starts only a node that has exited. */
static const char *mention_stopped_node(const struct wording *w)
{
    const struct agent *agent = w->agent;
    bool is_stopped = w->facts->is_started && agent->upgrade->at_height.is_supervised &&
                      agent->runtime && agent->node.step == STEP_NONE &&
                      runtime_health(agent->runtime) == RUNTIME_DOWN &&
                      !runtime_has_exited(agent->runtime) && !guard_signs_elsewhere(agent);
    return is_stopped && !is_in_attempt(w) && w->diagnosis.situation != SITUATION_SKIPPED
               ? "; its node is stopped, and `stagger reboot` starts it as it is"
               : "";
}

static void write_sentence(const struct wording *w, struct upgrade_report *report)
{
    char cause[PART_MAX], limits[PART_MAX], text[REPORT_TEXT_MAX];
    const struct advice next = advise_next_step(w);
    const char *end, *begin = choose_headline(w, &end);
    const char *jail = w->facts->of.risks_jail && w->diagnosis.situation >= SITUATION_WORKING
                           ? "; without chain.others the agent cannot tell whether the chain "
                             "continues, and this validator would be jailed then"
                           : "";
    describe_cause(w, cause);
    describe_attempt_limits(w, limits);
    text_fit(text, sizeof text, "%s%s%s: %s%s%s%s%s%s%s%s", begin, name_shorten(report->name).text,
             end, cause, jail, *cause && *next.text ? "; " : "", next.text, *limits ? "; " : "",
             limits, mention_stopped_node(w), mention_unseen_skip(w));
    report_set_sentence(report, text);
    report->remedy = next.remedy;
}

/* Whoever else upgrades the host gets the report's own sentence, and the command that it needs. */
static struct shell_line advise_by_hand(const struct wording *w)
{
    if (w->report->asks)
        return SHELL_LINE("stagger", "upgrade", "go");
    enum halt_defect defect = w->facts->of.defect;
    bool is_binary_good =
        defect == DEFECT_DATA || defect == DEFECT_SETTING || defect == DEFECT_RESOURCES;
    if (w->report->lacks_binary && !is_binary_good && runtime_driver(w->agent->settings)->starts)
        return versions_advise(w->agent, w->report->name);
    if (agent_is_in_maintenance(w->agent))
        return SHELL_LINE("stagger", "unpause");
    return remedy_advise_log(w->agent->settings).remedy;
}

/* KIRA's own sentence is still that from before the halt, so a host in a maintenance is told what
 * it lacks, as any other is. */
static void write_sentence_in_maintenance(const struct wording *w, struct upgrade_report *report)
{
    struct diagnosis_facts managed = w->facts->of;
    managed.is_unmanaged = false;
    const struct wording lacking = {w->agent, report, w->facts, diagnosis_decide(&managed)};
    if (lacking.diagnosis.situation == SITUATION_LACKING)
        write_sentence(&lacking, report);
}

void situation_add_to_report(const struct agent *agent, struct upgrade_report *report)
{
    struct situation_facts facts;
    if (!situation_gather_facts(agent, report, &facts))
        return;
    const struct wording w = {agent, report, &facts, diagnosis_decide(&facts.of)};
    bool is_unmanaged = w.diagnosis.situation == SITUATION_UNMANAGED;
    report->diagnosis = w.diagnosis;
    report->facts = facts.of;
    report->others_height = facts.others_height;
    report->tells_halt = (report->subject == REPORT_HEIGHT || is_in_attempt(&w)) &&
                         !halt_has_network_left(agent) &&
                         (!is_unmanaged || agent->follow.halted ||
                          (at_height_is_stopped_before(agent) && facts.of.course == COURSE_UNSEEN));
    if (is_unmanaged && report->tells_halt && is_in_attempt(&w))
        write_sentence_in_maintenance(&w, report);
    if (is_unmanaged)
        report->remedy = advise_by_hand(&w);
    else if (report->tells_halt)
        write_sentence(&w, report);
}
