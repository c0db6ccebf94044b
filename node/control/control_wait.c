/* Waits for a slow agent, and says so (control_wait.h). */
#include "node/control/control_wait.h"

#include <errno.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/stderr.h"
#include "proto/base/input.h"

#define LOOK_MS 1000
#define QUIET_MS 2000 /* after which an agent that sends no news is asked for its status */
#define SAY_AGAIN_MS 60000
#define RESTART_MS 60000
#define CONNECT_AGAIN_MS 200

bool control_is_question(const json_t *request)
{
    static const char questions[] = " status ok-to-stop turns explain wait prepare ";
    char word[INPUT_WORD_MAX];
    (void)snprintf(word, sizeof word, " %.36s ", in_text(request, "command"));
    return strstr(questions, word) != NULL || in_bool(request, "dry_run");
}

static void begin_silence(struct control_wait *wait)
{
    if (wait->silent_ms == 0)
        wait->silent_ms = zclock_mono();
}

/* Returns whether the present silence is still within its limit. Once it is long, it prints that
 * the command waits, and why. */
static bool endure_silence(struct control_wait *wait, const struct fault *why)
{
    int64_t now_ms = zclock_mono(), silence_ms = now_ms - wait->silent_ms;
    if (silence_ms >= wait->limit_ms)
        return false;
    if (silence_ms < CONTROL_SLOW_MS ||
        (wait->said_ms != 0 && now_ms - wait->said_ms < SAY_AGAIN_MS))
        return true;
    wait->said_ms = now_ms;
    if (wait->command)
        stderr_say(wait->command, "note: waiting, since %s", why->text);
    return true;
}

/* Returns whether this errno of a connection can pass. A missing agent is awaited only in place of
 * a slow one, which systemd's watchdog replaces. */
static bool can_error_pass(const struct control_wait *wait, int why)
{
    bool expects_restart = wait->lost_ms != 0 && zclock_mono() - wait->lost_ms < RESTART_MS;
    return why == EAGAIN || why == ECONNRESET ||
           (expects_restart && (why == ENOENT || why == ECONNREFUSED));
}

int control_wait_send(struct control_wait *wait, json_t *request, struct fault *fault)
{
    begin_silence(wait);
    for (;; zclock_sleep(CONNECT_AGAIN_MS)) {
        int descriptor = control_ask_agent(wait->settings, wait->path, json_incref(request), fault);
        int why = errno;
        if (why == ECONNREFUSED && descriptor < 0 && wait->said_ms != 0 && wait->lost_ms == 0)
            wait->lost_ms = zclock_mono(); /* it has exited while its queue was full */
        if (descriptor >= 0 || !can_error_pass(wait, why) || !endure_silence(wait, fault)) {
            errno = why;
            return descriptor;
        }
    }
}

/* Reads an object that has begun to arrive, or the end of the connection. */
static enum control_heard read_object(struct control_wait *wait, int descriptor, json_t **object,
                                      struct fault *fault)
{
    enum control_heard heard = control_read(descriptor, wait->limit_ms, object, fault);
    if (heard == CONTROL_HEARD)
        wait->silent_ms = 0;
    else if (wait->said_ms != 0)
        wait->lost_ms = zclock_mono();
    return heard;
}

/* Keeps one question about the status open on *probe, and ends the silence if that is answered. */
static void probe_agent(struct control_wait *wait, int *probe)
{
    struct fault unused;
    if (*probe >= 0 && control_await(*probe, 0)) {
        disk_close(probe);
        *probe = -1;
        wait->silent_ms = zclock_mono();
    } else if (*probe < 0 && zclock_mono() - wait->silent_ms >= QUIET_MS) {
        *probe = control_ask_agent(wait->settings, wait->path,
                                   json_pack("{s:s}", "command", "status"), &unused);
    }
}

/* Returns false with a fault if nothing arrives in time. `probe` is NULL if the answer is due at
 * once. */
static bool await_object(struct control_wait *wait, int descriptor, int64_t until_ms, int *probe,
                         struct fault *fault)
{
    begin_silence(wait);
    for (;;) {
        int64_t left_ms = until_ms - zclock_mono();
        if (control_await(descriptor, left_ms < LOOK_MS ? left_ms : LOOK_MS))
            return true;
        if (probe)
            probe_agent(wait, probe);
        control_explain_silence(descriptor, fault);
        if (left_ms <= LOOK_MS || !endure_silence(wait, fault))
            return false;
    }
}

enum control_heard control_wait_read(struct control_wait *wait, int descriptor, int64_t until_ms,
                                     json_t **object, struct fault *fault)
{
    int OPENED probe = -1;
    *object = NULL;
    return await_object(wait, descriptor, until_ms, &probe, fault)
               ? read_object(wait, descriptor, object, fault)
               : CONTROL_TIMEOUT;
}

enum control_heard control_wait_ask(struct control_wait *wait, json_t *request, json_t **answer,
                                    struct fault *fault)
{
    enum control_heard heard = CONTROL_UNREAD;
    int why = 0;
    *answer = NULL;
    for (bool repeats = true; repeats;) {
        int OPENED descriptor = control_wait_send(wait, request, fault);
        if (descriptor < 0) {
            why = errno;
            heard = CONTROL_UNREAD;
            break;
        }
        heard = await_object(wait, descriptor, INT64_MAX, NULL, fault)
                    ? read_object(wait, descriptor, answer, fault)
                    : CONTROL_TIMEOUT;
        bool is_lost_question =
            heard == CONTROL_ENDED && wait->lost_ms != 0 && control_is_question(request);
        repeats = (heard == CONTROL_UNREAD || is_lost_question) && endure_silence(wait, fault);
        if (repeats)
            zclock_sleep(CONNECT_AGAIN_MS);
    }
    json_decref(request);
    errno = why;
    return heard;
}
