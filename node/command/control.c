#include "node/command/control.h"

#include <czmq.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/rights.h"
#include "node/command/no_agent.h"
#include "node/keys/account_open.h"
#include "proto/base/bech32.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define WHO_MAX 200
#define SENDS_MAX 5
#define READING_MS 60000
#define READING_STEP_MS 15000 /* an agent that reports no progress for so long is not waited for */
#define READING_AGAIN_MS 200
#define RESTART_MS 15000
#define REFRESH_MS 3000
#define REFRESH_AGAIN_MS 50

const enum setting control_settings[] = {SETTING_AGENT_DIR, SETTING_AGENT_CONTROL, SETTING_COUNT};

/* --- telling --- */

const char *about_ms(int64_t ms, char text[ABOUT_MAX])
{
    int64_t s = (ms + 500) / 1000;
    if (s < 1)
        snprintf(text, ABOUT_MAX, "a moment");
    else if (s < 90)
        snprintf(text, ABOUT_MAX, "about %" PRId64 "s", s);
    else if (s < 5400)
        snprintf(text, ABOUT_MAX, "about %" PRId64 "m", (s + 30) / 60);
    else if (s < 129600)
        snprintf(text, ABOUT_MAX, "about %" PRId64 "h", (s + 1800) / 3600);
    else
        snprintf(text, ABOUT_MAX, "about %" PRId64 " days", (s + 43200) / 86400);
    return text;
}

void print_estimate(FILE *out, const char *label, const json_t *object)
{
    char about[ABOUT_MAX];
    const json_t *estimate = json_object_get(object, "estimate");
    const char *from = in_text(estimate, "from"), *at = in_text(estimate, "at");
    if (!json_is_object(estimate))
        return;
    bool turn = strcmp(in_text(estimate, "what"), "turn") == 0;
    if (in_bool(estimate, "known"))
        print_line(out, "%s%s in %s, at %.5s UTC (%s)", label, turn ? "turn" : "back",
                   about_ms(in_number(estimate, "in_ms"), about), strlen(at) > 16 ? at + 11 : "?",
                   from);
    else if (json_is_object(json_object_get(object, "why")) && !in_bool(object, "dry_run"))
        print_line(out, "%s%s: no estimate until that changes", label, turn ? "turn" : "return");
    else
        print_line(out, "%s%s: no estimate yet (%s)", label, turn ? "turn" : "return", from);
}

/* --- the talk --- */

static enum command_status status_of(const json_t *answer)
{
    int64_t status = in_number(answer, "status");
    if (in_bool(answer, "ok"))
        return COMMAND_DONE;
    return status >= COMMAND_USAGE && status <= COMMAND_FAILED ? (enum command_status)status
                                                               : COMMAND_FAILED;
}

static void hear(const struct control_talk *talk, json_t *object, bool last)
{
    if (talk->kept && last && in_bool(object, "ok"))
        *talk->kept = json_incref(object);
    else if (talk->json)
        json_print(json_incref(object));
    else if (!last)
        talk->more(talk->owner, object);
    else if (in_bool(object, "ok"))
        talk->answer(talk->owner, object);
    else if (talk->failure)
        talk->failure(talk->owner, object);
    fflush(stdout); /* so that a failure is the last line, also in a pipe */
    if (last && !in_bool(object, "ok"))
        stderr_say(talk->command, "%s", in_text(object, "text"));
}

/* --- whose agent it is --- */

/* False with a line for the operator: it is the agent of another validator than the settings name. */
static bool is_ours(const struct control_talk *talk, const char *path, const json_t *status)
{
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    const char *theirs = in_text(status, "account");
    struct bech32 decoded;
    if (!*theirs || bech32_decode(theirs, strlen(theirs), &decoded) ||
        decoded.size != sizeof account || !account_of_settings(talk->settings, account) ||
        memcmp(decoded.bytes, account, sizeof account) == 0)
        return true;
    stderr_say(talk->command,
               "the agent at %s belongs to %s (account %s), and the configuration has a different "
               "account: set agent.dir to that account's agent, or run the command without the "
               "configuration",
               path,
               *in_text(status, "moniker") ? in_text(status, "moniker") : "a different validator",
               theirs);
    return false;
}

/* Asks for the status. An agent that systemd is restarting, as after an update of its package, is
 * waited for. If no agent can be reached, the fault says what to type for `command`. */
static enum control_heard ask_status(struct control_wait *wait, const char *command,
                                     json_t **status, struct fault *fault)
{
    const int64_t until_ms = zclock_mono() + RESTART_MS;
    enum control_heard heard;
    int why;
    for (;; zclock_sleep(READING_AGAIN_MS)) {
        heard = control_wait_ask(wait, json_pack("{s:s}", "command", "status"), status, fault);
        why = errno;
        const bool is_gone = heard == CONTROL_ENDED ||
                             (heard == CONTROL_UNREAD && (why == ENOENT || why == ECONNREFUSED));
        if (!is_gone || zclock_mono() >= until_ms || !no_agent_is_service_changing(wait->settings))
            break;
    }
    if (heard != CONTROL_UNREAD)
        return heard;
    no_agent_explain_error(wait->settings, command, why, fault);
    return why == EAGAIN ? CONTROL_TIMEOUT : CONTROL_ENDED;
}

static enum control_heard ask_status_once(struct control_wait wait, const char *command,
                                          json_t **status, struct fault *fault)
{
    char path[CONTROL_PATH_MAX];
    *status = NULL;
    wait.path = path;
    return control_path(wait.settings, path, fault) ? ask_status(&wait, command, status, fault)
                                                    : CONTROL_ENDED;
}

/* A person reads the note, and can interrupt the wait. A monitor or a script has to get its
 * failure. */
int64_t control_choose_question_patience_ms(void)
{
    return isatty(STDERR_FILENO) ? CONTROL_SILENCE_MS : CONTROL_ANSWER_MS;
}

enum control_heard control_status(const struct settings *settings, const char *command,
                                  json_t **status, struct fault *fault)
{
    const struct control_wait wait = {.settings = settings,
                                      .command = command,
                                      .limit_ms = control_choose_question_patience_ms()};
    return ask_status_once(wait, command, status, fault);
}

enum control_heard control_check_status(const struct settings *settings, const char *command,
                                        json_t **status, struct fault *fault)
{
    const struct control_wait wait = {.settings = settings, .limit_ms = CONTROL_ANSWER_MS};
    return ask_status_once(wait, command, status, fault);
}

void control_refresh_upgrade(const struct settings *settings)
{
    char path[CONTROL_PATH_MAX];
    struct fault unused;
    const int64_t until_ms = zclock_mono() + REFRESH_MS;
    for (; control_path(settings, path, &unused); zclock_sleep(REFRESH_AGAIN_MS)) {
        json_auto_t *answer = NULL;
        int OPENED agent = control_ask_agent(
            settings, path, json_pack("{s:s, s:b}", "command", "status", "check", 1), &unused);
        if (agent < 0 || control_read(agent, REFRESH_MS, &answer, &unused) != CONTROL_HEARD ||
            !in_bool(answer, "asking") || zclock_mono() >= until_ms)
            return;
    }
}

/* Returns whether the agent takes no commands only because it is still reading blocks. */
static bool is_only_reading(const struct control_talk *talk, const json_t *status)
{
    if (talk->only_restarts && in_bool(json_object_get(status, "evidence"), "silent"))
        return false;
    return !*in_text(status, "state") && strcmp(in_text(status, "stage"), "reading") == 0 &&
           in_bool(status, "progresses");
}

/* Returns whether the agent will soon take a request that it would refuse now. One that has replaced
 * a slow agent gets its time to start. */
static bool is_getting_ready(const struct control_talk *talk, const struct control_wait *wait,
                             const json_t *status)
{
    return (talk->awaits_reading && is_only_reading(talk, status)) ||
           (wait->lost_ms != 0 && status && !*in_text(status, "state"));
}

/* Replaces *status by newer ones for as long as the agent is getting ready, within limits. */
static enum control_heard await_reading(const struct control_talk *talk, struct control_wait *wait,
                                        json_t **status, struct fault *fault)
{
    bool is_hurried = talk->timeout_ms > 0 && talk->timeout_ms < READING_MS;
    int64_t moved_ms = zclock_mono();
    int64_t until_ms = moved_ms + (is_hurried ? talk->timeout_ms : READING_MS);
    enum control_heard heard = CONTROL_HEARD;
    stderr_say(talk->command, "note: waiting, since the agent is still %s",
               is_only_reading(talk, *status) ? CONTROL_READING : "starting");
    while (is_getting_ready(talk, wait, *status) && zclock_mono() < until_ms &&
           zclock_mono() - moved_ms < READING_STEP_MS) {
        json_t *earlier = *status;
        zclock_sleep(READING_AGAIN_MS);
        heard = ask_status(wait, talk->command, status, fault);
        if (strcmp(in_text(earlier, "waiting_for"), in_text(*status, "waiting_for")) != 0)
            moved_ms = zclock_mono();
        json_decref(earlier);
    }
    return heard;
}

/* Returns the status of the agent that is to get the request. Nothing is requested yet, so Ctrl-C
 * must not claim that. */
static enum control_heard await_agent(const struct control_talk *talk, struct control_wait *wait,
                                      json_t **status, struct fault *fault)
{
    struct sigaction before;
    (void)sigaction(SIGINT, NULL, &before);
    if (before.sa_handler != SIG_IGN)
        (void)sigaction(SIGINT, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    enum control_heard heard = ask_status(wait, talk->command, status, fault);
    if (heard == CONTROL_HEARD && is_getting_ready(talk, wait, *status))
        heard = await_reading(talk, wait, status, fault);
    (void)sigaction(SIGINT, &before, NULL);
    return heard;
}

void control_add_sudo_user(json_t *request)
{
    const char *user = getenv("SUDO_USER");
    char shown[CONTROL_USER_MAX];
    if (user && *user)
        json_set(request, "sudo_user", json_text(text_shown(user, shown, sizeof shown)));
}

void control_add_root(json_t *request, const char *path)
{
    if (rights_find_caller() == 0 &&
        (rights_are_reduced() || rights_find_controller(path).uid != 0))
        json_set(request, "was_root", json_true());
}

/* Asks who is there first, so that no command is obeyed by the wrong agent, or days later by one that hangs now. */
static enum command_status meet(const struct control_talk *talk, struct control_wait *wait,
                                json_t *request, char who[WHO_MAX])
{
    const bool is_question = control_is_question(request);
    json_t *status;
    struct fault fault;
    enum control_heard heard = await_agent(talk, wait, &status, &fault);
    if (heard != CONTROL_HEARD) {
        bool hangs = heard == CONTROL_TIMEOUT && !is_question;
        stderr_say(talk->command, "%s%s", fault.text, hangs ? "; nothing was started" : "");
        return COMMAND_NO_NETWORK;
    }
    bool good = is_ours(talk, wait->path, status);
    control_add_root(request, wait->path);
    *who = '\0';
    if (good && *in_text(status, "address") && !*in_text(status, "moniker"))
        snprintf(who, WHO_MAX, "%.8s on %s", in_text(status, "address"),
                 in_text(status, "chain_id"));
    else if (good && *in_text(status, "address"))
        snprintf(who, WHO_MAX, "%s (%.8s) on %s", in_text(status, "moniker"),
                 in_text(status, "address"), in_text(status, "chain_id"));
    if (talk->before && !*talk->before)
        *talk->before = json_incref(status);
    json_decref(status);
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

/* --- the answer --- */

/* Says why no more comes, and what has become of the request. `is_taken` is whether the agent has
 * answered it at all. Returns the exit status. */
static enum command_status report_end(const struct control_talk *talk, const struct fault *why,
                                      bool is_timed_out, bool is_question, bool is_taken)
{
    const char *fate = is_taken || is_question
                           ? ", but the request is still active"
                           : "; `stagger status` shows later whether it was started";
    if (talk->is_provisional)
        fate = CONTROL_WITHDRAWN;
    if (is_timed_out) {
        stderr_say(talk->command, "not within --timeout%s", fate);
        return COMMAND_FAILED;
    }
    stderr_say(talk->command, "%s%s", why->text, is_question ? "" : fate);
    return COMMAND_NO_NETWORK;
}

/* A request that is on its way. */
struct sent_request {
    int descriptor;
    bool is_question;
    int64_t until_ms; /* when --timeout ends */
    bool is_unread;   /* the agent has dropped it unread, and nothing was printed about that */
};

static enum command_status hear_all(const struct control_talk *talk, struct control_wait *wait,
                                    struct sent_request *sent, const char *who)
{
    struct fault fault;
    json_t *object;
    for (bool taken = false;; taken = true) {
        enum control_heard heard =
            control_wait_read(wait, sent->descriptor, sent->until_ms, &object, &fault);
        sent->is_unread = heard == CONTROL_UNREAD && !taken;
        if (sent->is_unread)
            return COMMAND_NO_NETWORK;
        if (!taken && talk->taken && (heard != CONTROL_HEARD || in_bool(object, "ok")))
            talk->taken();
        if (heard == CONTROL_HEARD && talk->is_asking && in_bool(object, "asking")) {
            *talk->is_asking = true;
            json_decref(object);
            return COMMAND_REFUSED;
        }
        if (heard != CONTROL_HEARD)
            return report_end(talk, &fault,
                              heard == CONTROL_TIMEOUT && zclock_mono() >= sent->until_ms,
                              sent->is_question, taken);
        bool last = !in_bool(object, "more");
        enum command_status status = status_of(object);
        bool names = talk->names && *who;
        if (names && !last) /* before the steps, and not among them */
            print_line(stdout, "answered by %s", who);
        hear(talk, object, last);
        json_decref(object);
        if (names && last && status == COMMAND_DONE)
            print_line(stdout, "answered by %s", who);
        who = "";
        if (ferror(stdout) && !talk->is_provisional)
            return COMMAND_USAGE;
        if (ferror(stdout)) /* that withdraws the request, unless its success is on its way */
            (void)shutdown(sent->descriptor, SHUT_RDWR);
        if (last)
            return status;
    }
}

/* Returns when --timeout ends, for a request that is sent now. The wait for a slow agent since
 * `began_ms` counts too, but the agent gets a moment to answer. */
static int64_t find_deadline_ms(const struct control_talk *talk, const struct control_wait *wait,
                                int64_t began_ms)
{
    int64_t now_ms = zclock_mono(), left_ms = talk->timeout_ms;
    if (talk->timeout_ms == 0)
        return INT64_MAX;
    if (wait->said_ms != 0)
        left_ms -= now_ms - began_ms;
    return now_ms +
           (left_ms < talk->timeout_ms && left_ms < CONTROL_SLOW_MS ? CONTROL_SLOW_MS : left_ms);
}

/* Meets the agent, sends the request and prints the answer. It begins again if the agent drops the
 * request unread, since a different agent can be there by then. */
static enum command_status send_until_read(const struct control_talk *talk,
                                           struct control_wait *wait, json_t *request)
{
    struct sent_request sent = {.is_question = control_is_question(request)};
    const int64_t began_ms = zclock_mono();
    char who[WHO_MAX];
    struct fault fault;
    for (int i = 0; i < SENDS_MAX; i++) {
        enum command_status status = meet(talk, wait, request, who);
        if (status != COMMAND_DONE)
            return status;
        int OPENED descriptor = control_wait_send(wait, request, &fault);
        if (descriptor < 0) {
            no_agent_explain_error(talk->settings, talk->command, errno, &fault);
            stderr_say(talk->command, "%s", fault.text);
            return COMMAND_NO_NETWORK;
        }
        sent.descriptor = descriptor;
        sent.until_ms = find_deadline_ms(talk, wait, began_ms);
        status = hear_all(talk, wait, &sent, who);
        if (!sent.is_unread)
            return status;
    }
    stderr_say(talk->command, "the agent keeps dropping the request unread; check its log");
    return COMMAND_NO_NETWORK;
}

/* Returns how long this talk waits for a silent agent. `stagger wait` begins nothing, but is meant
 * to last, as a request is. */
static int64_t choose_patience_ms(const struct control_talk *talk, const json_t *request)
{
    int64_t given_ms = talk->silence_ms > 0 ? talk->silence_ms : talk->timeout_ms;
    if (given_ms > 0)
        return given_ms > CONTROL_ANSWER_MS ? given_ms : CONTROL_ANSWER_MS;
    return control_is_question(request) && strcmp(in_text(request, "command"), "wait") != 0
               ? control_choose_question_patience_ms()
               : CONTROL_SILENCE_MS;
}

enum command_status control_talk(const struct control_talk *talk, json_t *request)
{
    char path[CONTROL_PATH_MAX];
    struct fault fault;
    struct control_wait wait = {.settings = talk->settings,
                                .path = path,
                                .command = talk->command,
                                .limit_ms = choose_patience_ms(talk, request)};
    enum command_status status = COMMAND_USAGE;
    if (!control_is_question(request) || in_bool(request, "preliminary"))
        control_add_sudo_user(request);
    if (control_path(talk->settings, path, &fault))
        status = send_until_read(talk, &wait, request);
    else
        stderr_say(talk->command, "%s", fault.text);
    json_decref(request);
    return status;
}
