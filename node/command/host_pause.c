/* Pauses all agents of a host, or none. */
#include "node/command/host_pause.h"

#include <signal.h>
#include <stdarg.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/packages.h"
#include "node/base/shell.h"
#include "node/command/host_agent.h"
#include "node/command/host_group.h"
#include "node/control/control_wait.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"

#define ROUND_MS 1000
#define USUAL_PATIENCE_MS 600000
#define UNPAUSE_MS 60000 /* an agent that restarts or is in a step takes commands again by then */
#define REBOOT_PREFIX "host reboot: "
#define PAUSE_PREFIX "host pause: "

/* --- signals --- */

static sigset_t list_held_signals(void)
{
    sigset_t held;
    sigemptyset(&held);
    sigaddset(&held, SIGINT);
    sigaddset(&held, SIGTERM);
    sigaddset(&held, SIGHUP);
    return held;
}

void host_pause_hold_signals(void)
{
    const sigset_t held = list_held_signals();
    (void)sigprocmask(SIG_BLOCK, &held, NULL);
    (void)signal(SIGPIPE, SIG_IGN); /* a lost terminal must not keep the pauses from ending */
}

int host_pause_await_signal(int64_t ms)
{
    const sigset_t held = list_held_signals();
    const struct timespec wait = {ms / 1000, ms % 1000 * 1000000};
    int number = sigtimedwait(&held, NULL, &wait);
    return number > 0 ? number : 0;
}

/* --- one agent --- */

static void begin_timeout(struct host_pause *pause)
{
    for (struct host_member *one = pause->members; one < pause->members + pause->count; one++)
        one->until_ms = pause->timeout_ms > 0 ? zclock_mono() + pause->timeout_ms : 0;
}

static bool is_timed_out(const struct host_member *member)
{
    return member->until_ms != 0 && zclock_mono() >= member->until_ms;
}

/* From now on other members can be out, so a long --timeout must not let a silent agent keep them
 * waiting. */
static void limit_silences(struct host_pause *pause)
{
    for (struct host_member *one = pause->members; one < pause->members + pause->count; one++)
        one->holds_up_others = pause->count > 1;
}

/* Sends the member a request, which it takes, and waits for a silent agent up to --timeout. */
static json_t *send_to_member(const struct host_member *member, json_t *request, int64_t extra_ms)
{
    int64_t left_ms = member->until_ms != 0 ? member->until_ms - zclock_mono() : CONTROL_SILENCE_MS;
    if (member->holds_up_others && left_ms > CONTROL_SILENCE_MS)
        left_ms = CONTROL_SILENCE_MS;
    return host_agent_ask(member->config, request, extra_ms, left_ms > 0 ? left_ms : 1);
}

static bool is_unheard(const json_t *answer)
{
    return strcmp(in_text(answer, "code"), "no-agent") == 0;
}

static json_t *ask_member(const struct host_member *member, const char *command)
{
    return send_to_member(member, json_pack("{s:s}", "command", command), 0);
}

/* Asks whether the member is "out" or "back" now. An answer with `more` means not yet. */
static json_t *ask_for_state(const struct host_member *member, const char *state)
{
    return send_to_member(member, json_pack("{s:s, s:s}", "command", "wait", "for", state), 0);
}

/* Prints a line about the member, unless it is the same as its previous one. */
__attribute__((format(printf, 2, 3))) static void tell_news(struct host_member *member,
                                                            const char *format, ...)
{
    char text[sizeof member->told];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (strcmp(text, member->told) != 0)
        print_line(stdout, "%s: %s", member->name, text);
    memcpy(member->told, text, sizeof text);
    (void)fflush(stdout);
}

/* Returns what the agent waits for, by its answer. */
static const char *find_obstacle(const json_t *answer)
{
    const char *why = in_text(json_object_get(answer, "why"), "sentence");
    if (*in_text(answer, "text"))
        return in_text(answer, "text");
    if (*in_text(answer, "step") && !in_bool(answer, "hindered"))
        return in_text(answer, "step");
    return *why ? why : in_text(answer, "state_sentence");
}

static bool is_in_maintenance(const json_t *status)
{
    return strcmp(in_text(status, "errand"), "maintenance") == 0;
}

static const char *get_reason_prefix(const struct host_pause *pause)
{
    return pause->until_boot ? REBOOT_PREFIX : PAUSE_PREFIX;
}

static bool is_paused_by(const struct host_pause *pause, const json_t *status)
{
    const char *prefix = get_reason_prefix(pause);
    return is_in_maintenance(status) &&
           strncmp(in_text(status, "operator_reason"), prefix, strlen(prefix)) == 0;
}

/* Returns the member's status or a refusal, and names the member after its validator and chain. */
static json_t *greet_member(struct host_member *member)
{
    json_t *status = ask_member(member, "status");
    const char *moniker = in_text(status, "moniker"), *chain = in_text(status, "chain_id");
    if (*chain)
        text_fit(member->name, sizeof member->name, "%s%s%s", moniker, *moniker ? " on " : "",
                 chain);
    else if (!*member->name)
        text_fit(member->name, sizeof member->name, "%s", member->config);
    return status;
}

/* --- ending pauses --- */

/* Tries once to end the member's maintenance; with `only_ours`, only this command's (H3). Returns
 * NULL if there is none any more, and else the refusal. */
static json_t *try_to_unpause(const struct host_pause *pause, struct host_member *member,
                              bool only_ours)
{
    json_t *status = greet_member(member);
    if (!in_bool(status, "ok"))
        return status;
    /* An agent that is still starting shows no errand, and refuses the unpause for now. */
    bool is_starting = !*in_text(status, "errand");
    bool is_meant = only_ours ? is_paused_by(pause, status) : is_in_maintenance(status);
    json_decref(status);
    if (is_starting)
        return json_refusal(COMMAND_NO_NETWORK, "not-ready", "its agent has not reached the chain");
    if (!is_meant)
        return NULL;
    json_t *answer =
        send_to_member(member, json_pack("{s:s, s:b}", "command", "unpause", "keeps_key", 1), 0);
    if (!in_bool(answer, "ok"))
        return answer;
    json_decref(answer);
    tell_news(member, "its pause is over");
    return NULL;
}

/* Ends the maintenance of the members with is_asked, and clears that. It retries for a while,
 * unless each refusal is one that a person has to look at, and then says what to type for those
 * that are left. Returns whether none is. */
static bool unpause_members(struct host_pause *pause, bool only_ours)
{
    int64_t until_ms = zclock_mono() + UNPAUSE_MS;
    char word[SHELL_TEXT_MAX];
    for (bool is_last = false;;) {
        uint32_t left = 0, lasting = 0;
        for (struct host_member *one = pause->members; one < pause->members + pause->count; one++) {
            const int64_t asked_ms = zclock_mono();
            json_t *refusal = one->is_asked ? try_to_unpause(pause, one, only_ours) : NULL;
            bool hangs = is_unheard(refusal) && zclock_mono() - asked_ms >= CONTROL_SLOW_MS;
            one->is_asked = refusal != NULL;
            left += one->is_asked;
            lasting += strcmp(in_text(refusal, "code"), "signs-elsewhere") == 0 ||
                       (hangs && is_timed_out(one));
            if (refusal && is_last)
                stderr_say(pause->command,
                           "%s might still be paused: %s; then run `stagger unpause --config %s`",
                           one->name, in_text(refusal, "text"),
                           shell_quote_word(one->config, word));
            else if (refusal)
                tell_news(one, "its pause cannot end yet: %s", in_text(refusal, "text"));
            json_decref(refusal);
        }
        if (left == 0 || is_last)
            return left == 0;
        is_last = lasting == left || host_pause_await_signal(ROUND_MS) == SIGINT ||
                  zclock_mono() >= until_ms;
    }
}

void host_pause_undo(struct host_pause *pause)
{
    (void)unpause_members(pause, true);
}

/* Checks once whether the member is back. Returns whether there is no more to wait for, and sets
 * *result if it cannot return. */
static bool check_return(const struct host_pause *pause, struct host_member *member,
                         enum command_status *result)
{
    json_t *answer = ask_for_state(member, "back");
    bool has_failed = strcmp(in_text(answer, "code"), "barred") == 0;
    bool is_back = in_bool(answer, "ok") && !in_bool(answer, "more");
    if (has_failed) {
        stderr_say(pause->command, "%s: %s", member->name, in_text(answer, "text"));
        *result = COMMAND_FAILED;
    } else {
        tell_news(member, "%s%s", is_back ? "" : "not yet: ", find_obstacle(answer));
    }
    json_decref(answer);
    return is_back || has_failed;
}

enum command_status host_pause_return_all(struct host_pause *pause, bool waits)
{
    struct host_member *const end = pause->members + pause->count;
    begin_timeout(pause);
    limit_silences(pause);
    for (struct host_member *one = pause->members; one < end; one++)
        one->is_asked = true;
    enum command_status result = unpause_members(pause, false) ? COMMAND_DONE : COMMAND_FAILED;
    for (struct host_member *one = pause->members; one < end; one++) {
        one->is_out = !one->is_asked; /* one whose pause could not be ended is not waited for */
        if (!waits && one->is_out && !*one->told)
            tell_news(one, "it is not paused");
    }
    while (waits) {
        waits = false;
        for (struct host_member *one = pause->members; one < end; one++) {
            one->is_out = one->is_out && !check_return(pause, one, &result);
            waits = waits || one->is_out;
        }
        if (waits && (is_timed_out(pause->members) || host_pause_await_signal(ROUND_MS))) {
            stderr_say(pause->command, "no longer waiting; the agents continue by themselves");
            return COMMAND_FAILED;
        }
    }
    return result;
}

/* --- taking all out --- */

/* Returns the member's wave, by its answers to `status` and `ok-to-stop`. */
static enum host_wave choose_wave(const json_t *status, const json_t *outlook)
{
    if (!in_bool(outlook, "ok_to_stop"))
        return HOST_WAVE_HINDERED;
    return json_is_false(json_object_get(status, "validator")) ? HOST_WAVE_FOLLOWER
                                                               : HOST_WAVE_VALIDATOR;
}

/* Learns from each agent whether it is in a maintenance, and whether its turn would come at once.
 * The pauses of a `host reboot` that was killed are taken over. Each status is appended to
 * `statuses`. Returns false if an agent does not answer (H1). */
static bool meet_members(struct host_pause *pause, json_t *statuses)
{
    bool all_answer = true;
    for (struct host_member *one = pause->members; one < pause->members + pause->count; one++) {
        json_t *status = greet_member(one);
        json_t *outlook = in_bool(status, "ok") ? ask_member(one, "ok-to-stop") : NULL;
        one->is_asked = pause->until_boot && is_paused_by(pause, status);
        one->is_foreign = is_in_maintenance(status) && !one->is_asked;
        one->wave = choose_wave(status, outlook);
        if (!outlook)
            stderr_say(pause->command, "%s: %s", one->name, in_text(status, "text"));
        else if (one->is_foreign)
            tell_news(one, "in a maintenance already (%s), which this command leaves as it is",
                      in_text(status, "operator_reason"));
        all_answer = all_answer && outlook;
        json_decref(outlook);
        json_array_append_new(statuses, status);
    }
    return all_answer;
}

/* Sets the patience, unless the operator has, so that it covers the slowest group. Returns false,
 * and says why, if a group would never let all nodes be down within it (H1). */
static bool allow_for_groups(struct host_pause *pause, const json_t *statuses)
{
    char most[INPUT_DURATION_MAX];
    int64_t longest_ms = 0;
    for (uint32_t i = 0; i < pause->count; i++) {
        const char *name = pause->members[i].name;
        const struct host_group_needs needs =
            host_group_judge(json_array_get(statuses, i), statuses);
        if (needs.keeps_too_few) {
            stderr_say(pause->command,
                       "nothing was paused: the group of %s has fewer than group.keep members on "
                       "other hosts that can take its place; move one, or lower that",
                       name);
            return false;
        }
        if (pause->patience_ms > 0 && pause->patience_ms <= needs.least_ms) {
            input_duration_text(needs.most_ms, most);
            stderr_say(pause->command,
                       "nothing was paused: the group of %s has several nodes here, and can take "
                       "%s to let all of them go; raise --patience, or leave it out",
                       name, most);
            return false;
        }
        if (needs.most_ms > longest_ms)
            longest_ms = needs.most_ms;
    }
    if (pause->patience_ms == 0)
        pause->patience_ms = USUAL_PATIENCE_MS + longest_ms;
    return true;
}

static uint32_t count_members_in(const struct host_pause *pause)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < pause->count; i++)
        count += !pause->members[i].is_out;
    return count;
}

/* Sends the member its pause. Unless it is the last to go out, it also expects the time that it
 * might wait for the others (H2). Returns the exit status. */
static enum command_status request_pause(const struct host_pause *pause, struct host_member *member)
{
    int64_t extra_ms = count_members_in(pause) > 1 ? pause->patience_ms : 0;
    json_t *request =
        json_pack("{s:s, s:s+, s:b}", "command", "pause", "reason", get_reason_prefix(pause),
                  pause->reason, "until_boot", pause->until_boot);
    if (pause->expected_ms > 0)
        json_set(request, "expected_ms", json_integer(pause->expected_ms));
    json_t *answer = send_to_member(member, request, extra_ms);
    const char *code = in_text(answer, "code");
    bool is_accepted = in_bool(answer, "ok");
    bool is_too_long = strcmp(code, "jail") == 0 || strcmp(code, "too-long") == 0;
    enum command_status refusal =
        in_number(answer, "status") == COMMAND_NO_NETWORK ? COMMAND_NO_NETWORK : COMMAND_REFUSED;
    member->is_asked = is_accepted || is_unheard(answer); /* then the request might have arrived */
    if (is_accepted)
        tell_news(member, "its turn is requested");
    else
        stderr_say(pause->command, "%s: %s%s", member->name, in_text(answer, "text"),
                   is_too_long && extra_ms > 0
                       ? "; that includes --patience, the wait for the other chains"
                       : "");
    json_decref(answer);
    return is_accepted ? COMMAND_DONE : refusal;
}

/* Sends the pauses of the first wave that is not out, so that the later ones are not down while it
 * waits. Returns the exit status. */
static enum command_status request_due_pauses(struct host_pause *pause)
{
    struct host_member *const end = pause->members + pause->count;
    enum host_wave wave = HOST_WAVE_FOLLOWER;
    for (const struct host_member *one = pause->members; one < end; one++)
        if (!one->is_out && one->wave < wave)
            wave = one->wave;
    for (struct host_member *one = pause->members; one < end; one++) {
        bool is_due = !one->is_asked && !one->is_foreign && one->wave <= wave;
        enum command_status status = is_due ? request_pause(pause, one) : COMMAND_DONE;
        if (status != COMMAND_DONE)
            return status;
    }
    return COMMAND_DONE;
}

/* Updates whether the member is out, with a permit that is still valid (H4). An agent that does
 * not answer might be restarting, and is waited for. Returns false if its pause has been ended. */
static bool check_member(const struct host_pause *pause, struct host_member *member)
{
    json_t *answer = ask_for_state(member, "out");
    bool is_away = in_bool(answer, "ok") && !in_bool(answer, "more");
    json_t *permit = is_away ? ask_member(member, "ok-to-stop") : NULL;
    json_t *status = is_unheard(answer) ? NULL : ask_member(member, "status");
    bool is_ended = *in_text(status, "errand") && !is_in_maintenance(status);
    member->is_out = in_bool(permit, "ok_to_stop") && is_in_maintenance(status);
    if (is_ended)
        stderr_say(pause->command, "%s: its pause was ended by someone else", member->name);
    else if (member->is_out)
        tell_news(member, "it can go down now");
    else
        tell_news(member, "not yet: %s", find_obstacle(permit ? permit : answer));
    json_decref(status);
    json_decref(permit);
    json_decref(answer);
    return !is_ended;
}

/* Says which limit has run out, and for which member. */
static void report_delay(const struct host_pause *pause, const char *option, int64_t limit_ms,
                         const char *lock)
{
    const struct host_member *late = NULL;
    char limit[INPUT_DURATION_MAX];
    for (const struct host_member *one = pause->members; one < pause->members + pause->count; one++)
        if (!late && !one->is_out && (one->is_asked || one->is_foreign))
            late = one;
    input_duration_text(limit_ms, limit);
    if (late)
        stderr_say(pause->command, "%s has no turn within %s (%s): %s", late->name, limit, option,
                   late->told);
    else
        stderr_say(pause->command, "not all can go down within %s (%s)%s", limit, option,
                   lock ? ": packages are being installed" : "");
}

/* Runs rounds of requests and checks until all are out. Returns the exit status. */
static enum command_status await_all_out(struct host_pause *pause)
{
    struct host_member *const end = pause->members + pause->count;
    int64_t first_out_ms = 0;
    for (const char *told_lock = NULL;;) {
        for (struct host_member *one = pause->members; one < end; one++) {
            if ((one->is_asked || one->is_foreign) && !check_member(pause, one))
                return COMMAND_FAILED;
            if (one->is_asked && one->is_out && first_out_ms == 0)
                first_out_ms = zclock_mono();
        }
        /* A reboot now would leave a kernel half installed. */
        const char *lock = pause->until_boot ? packages_locked() : NULL;
        if (lock && !told_lock)
            print_line(stdout, "waiting, since packages are being installed (%s)", lock);
        told_lock = lock;
        if (host_pause_await_signal(0))
            break;
        if (count_members_in(pause) == 0 && !lock)
            return COMMAND_DONE;
        if (first_out_ms > 0 && zclock_mono() - first_out_ms >= pause->patience_ms) {
            report_delay(pause, "--patience", pause->patience_ms, lock);
            return COMMAND_FAILED;
        }
        if (is_timed_out(pause->members)) {
            report_delay(pause, "--timeout", pause->timeout_ms, lock);
            return COMMAND_FAILED;
        }
        enum command_status status = lock ? COMMAND_DONE : request_due_pauses(pause);
        if (status != COMMAND_DONE)
            return first_out_ms > 0 ? COMMAND_FAILED : status;
        if (host_pause_await_signal(ROUND_MS))
            break;
    }
    stderr_say(pause->command, "interrupted");
    return COMMAND_FAILED;
}

enum command_status host_pause_take_all_out(struct host_pause *pause)
{
    json_t *statuses = json_array();
    begin_timeout(pause);
    bool all_answer = meet_members(pause, statuses);
    bool is_possible = all_answer && allow_for_groups(pause, statuses);
    json_decref(statuses);
    if (!all_answer) {
        stderr_say(pause->command,
                   "nothing was paused, since not every agent answers; to leave one out, name the "
                   "configurations of the others after the command");
        return COMMAND_NO_NETWORK;
    }
    if (!is_possible)
        return COMMAND_REFUSED;
    limit_silences(pause);
    enum command_status status = await_all_out(pause);
    if (status != COMMAND_DONE)
        host_pause_undo(pause);
    return status;
}
