/* `stagger upgrade prepare --height`: records an upgrade at a height that the validators have
 * agreed on (node/upgrade/agreed.h).
 *
 *     would the agent take the plan? --> stage and try the version --> place it --> the agent takes the plan
 *
 * So a version that cannot be installed arms nothing. If the plan is refused after all, the version
 * is taken back (patch.h). */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/name_text.h"
#include "node/chain/session.h"
#include "node/command/control.h"
#include "node/command/patch.h"
#include "node/command/upgrade.h"
#include "node/feed/turns.h"
#include "node/home/places.h"
#include "node/notify/message.h"
#include "node/upgrade/agreed_record.h"
#include "node/upgrade/checklist.h"
#include "node/upgrade/versions.h"
#include "proto/base/stranger.h"

#define COMMAND "upgrade prepare"
#define LOOK_MS 100
#define ASKING_MS 25000 /* for the agent to look at the node and its supervisor */
#define OUTLOOK_MS 4000 /* for it to request the turn */

/* --- with an agent --- */

/* Sends the plan to the agent. Returns its answer, or NULL with a fault; *is_absent then says
 * whether no agent runs. */
static json_t *send_plan(struct command_call *call, const struct upgrade_agreement *wish,
                         bool only_checks, bool *is_absent)
{
    char path[CONTROL_PATH_MAX];
    json_t *answer = NULL;
    *is_absent = false;
    if (!control_path(call->settings, path, &call->fault))
        return NULL;
    struct control_wait wait = {.settings = call->settings,
                                .path = path,
                                .command = COMMAND,
                                .limit_ms = wish->is_dry_run ? control_choose_question_patience_ms()
                                                             : CONTROL_SILENCE_MS};
    json_t *request = json_pack("{s:s, s:o, s:I, s:b, s:b}", "command", "agree", "name",
                                json_text(wish->name), "height", (json_int_t)wish->height,
                                "stays_down", wish->stays_down, "check", only_checks);
    if (!only_checks) {
        control_add_sudo_user(request);
        control_add_root(request, path);
    }
    enum control_heard heard = control_wait_ask(&wait, request, &answer, &call->fault);
    *is_absent =
        heard == CONTROL_UNREAD && wait.lost_ms == 0 && (errno == ENOENT || errno == ECONNREFUSED);
    if (heard != CONTROL_HEARD && heard != CONTROL_UNREAD && !only_checks)
        (void)patch_settle(true); /* the agent might have taken the plan */
    return answer;
}

/* Has the agent check or take the plan. Returns the exit status, or -1 if no agent runs. */
static int ask_agent(struct command_call *call, const struct upgrade_agreement *wish,
                     bool only_checks)
{
    int64_t until_ms = zclock_mono() + ASKING_MS;
    bool is_absent;
    json_t *answer = send_plan(call, wish, only_checks, &is_absent);
    while (strcmp(in_text(answer, "code"), "asking") == 0 && zclock_mono() < until_ms) {
        json_decref(answer);
        zclock_sleep(LOOK_MS);
        answer = send_plan(call, wish, only_checks, &is_absent);
    }
    if (!answer)
        return is_absent ? -1 : COMMAND_NO_NETWORK;
    int status = COMMAND_DONE;
    if (!in_bool(answer, "ok")) {
        int64_t told = in_number(answer, "status");
        status = told > COMMAND_DONE && told <= COMMAND_FAILED ? (int)told : COMMAND_FAILED;
        stderr_say(COMMAND, "%s", in_text(answer, "text"));
        json_decref(*wish->refusal);
        *wish->refusal = json_incref(answer);
    }
    json_decref(answer);
    *call->fault.text = '\0';
    return status;
}

/* Prints the status's concerns about this node's readiness for an upgrade on standard error. */
static void print_warnings(const json_t *status)
{
    const json_t *concerns = json_object_get(status, "concerns"), *concern;
    size_t i;
    json_array_foreach(concerns, i, concern)
    {
        if (strcmp(in_text(concern, "kind"), message_kind_name(MESSAGE_UNREADY)) == 0)
            stderr_say(COMMAND, "warning: %s", in_text(concern, "text"));
    }
}

/* Prints when the height is expected, by which an operator notices a wrong digit. */
static void print_halt_time(const json_t *status)
{
    const json_t *checklist = json_object_get(status, CHECKLIST_KEY);
    const int64_t left_ms = in_number(checklist, "blocks_left") * in_number(status, "block_ms");
    char about[ABOUT_MAX], time[TURNS_TIME_MAX];
    if (left_ms > 0 && strcmp(in_text(checklist, "kind"), "agreed") == 0)
        print_line(stdout, "that height is expected in %s, at %.16s UTC", about_ms(left_ms, about),
                   turns_time((struct instant){zclock_time() + left_ms}, time));
}

/* Prints the plan's state once the agent has requested its turn, and the alarm if that turn cannot
 * come in time: the operator is still there to act on it. */
static void print_outlook(struct command_call *call)
{
    json_t *status = NULL;
    const json_t *plan = NULL;
    struct fault ignored;
    for (int64_t until_ms = zclock_mono() + OUTLOOK_MS; zclock_mono() < until_ms;
         zclock_sleep(LOOK_MS)) {
        json_decref(status);
        if (control_status(call->settings, COMMAND, &status, &ignored) != CONTROL_HEARD)
            return;
        plan = json_object_get(json_object_get(status, "upgrade"), "agreed");
        const char *state = in_text(plan, "state");
        bool needs_turn = strcmp(state, "arming") == 0 || strcmp(state, "moving") == 0;
        if (!needs_turn || json_is_object(json_object_get(status, "estimate")))
            break;
    }
    if (plan)
        print_line(stdout, "%s", in_text(plan, "text"));
    print_halt_time(status);
    print_estimate(stdout, "", status);
    (void)fflush(stdout);
    print_warnings(status);
    json_decref(status);
}

/* --- without an agent --- */

/* Returns the chain's latest block as a node reports it, or else the last that this one has
 * signed. */
static uint64_t find_latest_block(const struct settings *settings)
{
    struct fault ignored;
    struct session *session = session_open(COMMAND, settings, &ignored);
    uint64_t height = 0;
    if (session && session_ask(session, CHAIN_STATUS, NULL, &ignored))
        height = (uint64_t)session_facts(session)->status.latest_height;
    else if (place_home(settings))
        height = place_signed_height(place_home(settings));
    session_close(&session);
    return height;
}

/* Checks the plan, and unless `only_checks` writes it where the next agent finds it. Returns the
 * exit status. */
static int record_without_agent(struct command_call *call, const struct upgrade_agreement *wish,
                                bool only_checks)
{
    const char *dir = settings_text(call->settings, SETTING_AGENT_DIR);
    struct height_plan plan = {.height = wish->height};
    struct agreed_record record;
    struct fault why;
    snprintf(plan.name, sizeof plan.name, "%s", wish->name);
    if (!versions_are_switched(call->settings, &why))
        return command_fail(call, COMMAND_REFUSED,
                            "no agent is running, and one with these settings does not install a "
                            "version at a height: %.250s",
                            why.text);
    (void)!agreed_record_load(dir, &record, &why); /* a damaged one is replaced */
    bool is_known = agreed_is_plan(&record, &plan) && record.stage != AGREED_MISSED;
    uint64_t head = is_known ? 0 : find_latest_block(call->settings);
    if (head >= plan.height)
        return command_fail(call, COMMAND_REFUSED,
                            "height %" PRIu64 " has passed: the chain is at block %" PRIu64,
                            plan.height, head);
    if (!is_known && (record.stage == AGREED_HALTED || record.stage == AGREED_INSTALLED))
        return command_fail(call, COMMAND_NO_NETWORK,
                            "upgrade %s is in progress, and no agent is running: start it first",
                            name_shorten(record.plan.name).text);
    *call->fault.text = '\0';
    if (only_checks)
        return COMMAND_DONE;
    agreed_set_plan(&record, &plan, wish->stays_down);
    if (!folder_make_for_agent(dir, &call->fault) ||
        !agreed_record_save(dir, &record, &call->fault))
        return COMMAND_FAILED;
    print_line(stdout, "upgrade %s is recorded for height %" PRIu64, plan.name, plan.height);
    (void)fflush(stdout);
    stderr_say(COMMAND,
               "warning: no agent is running, so nothing arms the node or installs the version: "
               "start it, and then see `stagger upgrade status`");
    return COMMAND_DONE;
}

/* --- the command --- */

static bool is_name_usable(const char *name)
{
    char harmless[HEIGHT_NAME_MAX];
    snprintf(harmless, sizeof harmless, "%s", name);
    stranger_disarm_text(harmless);
    return runtime_target_is_valid(name) && strcmp(harmless, name) == 0;
}

int upgrade_check_agreement(struct command_call *call, const struct upgrade_agreement *wish)
{
    if (!wish->name)
        return command_fail(call, COMMAND_USAGE,
                            "--height needs --name: what the new version is called");
    if (!is_name_usable(wish->name))
        return command_fail(call, COMMAND_USAGE,
                            "--name: expected one line of plain text, at most %d bytes",
                            HEIGHT_NAME_MAX - 1);
    int status = ask_agent(call, wish, true);
    return status < 0 ? record_without_agent(call, wish, true) : status;
}

/* Has the agent take the plan, or records it for the next agent. Returns the exit status. */
static int record_plan(struct command_call *call, const struct upgrade_agreement *wish,
                       bool *has_agent)
{
    int status = ask_agent(call, wish, false);
    *has_agent = status >= 0;
    if (*has_agent)
        return status;
    status = record_without_agent(call, wish, false);
    if (status != COMMAND_DONE)
        return status;
    /* An agent that has started in the meantime might have read the folder before. */
    *has_agent = ask_agent(call, wish, false) == COMMAND_DONE;
    *call->fault.text = '\0';
    return status;
}

int upgrade_agree(struct command_call *call, const struct upgrade_agreement *wish)
{
    bool has_agent = false;
    int status = wish->install ? patch_stage(call, wish->install) : COMMAND_DONE;
    if (status == COMMAND_DONE && wish->install)
        status = upgrade_check_agreement(call, wish);
    if (status == COMMAND_DONE)
        status = patch_place();
    if (status == COMMAND_DONE)
        status = record_plan(call, wish, &has_agent);
    int settled = patch_settle(status == COMMAND_DONE);
    if (status == COMMAND_DONE && has_agent)
        print_outlook(call);
    return status == COMMAND_DONE ? settled : status;
}
