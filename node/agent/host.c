/* Takes a turn to reboot this host, for the reboot-required file or for a FleetLock client. */
#include "node/agent/host.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "coord/change.h"
#include "node/agent/desk.h"
#include "node/base/file.h"
#include "node/base/json_secret.h"
#include "node/base/json_value.h"
#include "node/base/packages.h"
#include "node/base/errand.h"
#include "node/runtime/hook_check.h"
#include "node/web/web.h"
#include "proto/base/input.h"

#define STATE_FILE "host-boot"
#define STATE_MAX 200
#define RETRY_MS 60000 /* after a turn was refused */
#define COMMAND_MS 60000
#define HELD_MS 8000   /* more than the listener lets pass between two calls for a held request */
#define DOWN_MS 600000 /* from the command to the end of this boot */
#define INSTALL_MS 600000
#define HUNG_UP                                                                                    \
    "the program that asks to reboot this host does not wait for its turn: a proxy between them "  \
    "needs a timeout of 30 minutes"
#define DAY_MS INT64_C(86400000)
#define REASON_BYTES 200 /* as the agent keeps them */
#define REASON_PREFIX "the host needs a reboot: "

#define CLIENT "FleetLock client " /* how `who` begins for one that has to ask again */
#define ID_MAX 100
#define WHO_MAX (sizeof CLIENT + ID_MAX)
#define LEASE_MS 1200000
/* zincati waits for 30 minutes, and asks again five minutes after a refusal, for which the
 * validator would be out for nothing. */
#define HOLD_MS 1500000
/* A client must hold on this long first. One that hangs up sooner, as a proxy does, would not learn
 * that it can reboot, and the validator would be out for nothing. */
#define LISTENS_MS 5000
#define LOOKS_MS 3000 /* the same for clients that wait only a few seconds */
#define LOCAL "local" /* of web.fleet_lock */

struct agent_host {
    /* The version of the file for which a reboot was last requested. It is stored in STATE_FILE. */
    int64_t file_ns; /* when it was written, 0: never */
    int64_t asked_ms;
    char boot[BOOT_ID_MAX]; /* the host's boot id at that time */
    int failed;             /* 1: no turn or no reboot followed, so it is requested again */

    int64_t again_ms;    /* zclock_mono() */
    int64_t pause_ms;    /* before the next try; it doubles */
    int64_t installs_ms; /* zclock_mono() since when packages are installed, 0: they are not */
    struct errand *errand;
    char line[ERRAND_LINE_MAX];
    int64_t ordered_ms; /* when the reboot command was started; 0: not yet */
    int64_t heard_ms;   /* when a reboot was last asked for */
    bool held, gone;    /* the FleetLock request is held; its client has hung up */
};

/* --- the state of the pause --- */

/* Returns whether a pause for work on this host is wanted or has begun. */
static bool is_maintenance_requested(const struct agent *agent)
{
    return agent->turn.started && agent->core.memory.errand == ERRAND_MAINTENANCE;
}

/* Returns whether a pause for work on this host has taken effect, so that the host can reboot. */
static bool is_out_for_maintenance(const struct agent *agent)
{
    return is_maintenance_requested(agent) && agent_is_away(agent);
}

/* Returns whether a host reboot must wait because a newly installed node version is still being
 * judged (its trial). A pause would interrupt that, and keep a broken version for that long. It
 * does not wait after a good first minute, nor outside the set, where a trial can last long, nor
 * once the operator has paused the trial. */
static bool must_wait_for_trial(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    int64_t well_ms = agent->guard.trial.evidence.period.ms;
    bool young =
        m->attempts > 0 || well_ms == 0 || stall_read_awake_ms() - well_ms < TRIAL_YOUNG_MS;
    bool returns = m->state >= COORD_OFFLINE && m->state <= COORD_SETTLING;
    return agent->turn.started && m->trial && young && !agent->guard.trial.was_paused &&
           (returns || agent_is_follower(agent) || (agent_is_ready(agent) && agent_in_set(agent)));
}

/* Returns whether the pause was requested for a reboot by `who`. The pause's reason shows that, and
 * the journal keeps it across restarts. */
static bool is_paused_by(const struct agent *agent, const char *who)
{
    char reason[REASON_BYTES];
    snprintf(reason, sizeof reason, REASON_PREFIX "%.150s", who);
    return is_maintenance_requested(agent) && strcmp(agent->turn.reason, reason) == 0;
}

/* --- requesting a turn --- */

/* Converts the JSON answer to a pause request into a reason, with one of the codes that FleetLock
 * clients can be given. */
static struct agent_reason make_refusal_reason(const json_t *answer)
{
    static const char *const codes[] = {"not-ready", "no-turns", "boot", "busy"};
    const char *code = in_text(answer, "code"), *text = in_text(answer, "text");
    const char *known = "refused";
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(code, codes[i]) == 0)
            known = codes[i];
    return reason_format(known, true, "%s", *text ? text : "the agent refuses");
}

enum reboot_answer {
    REBOOT_NOW,   /* out of the set: boot it now */
    REBOOT_WAITS, /* a turn is asked for */
    REBOOT_REFUSED,
};

/* Requests a turn to reboot this host for `who`, or checks on the one in progress. Sets *why unless
 * the answer is REBOOT_NOW. */
static enum reboot_answer request_reboot_turn(struct agent *agent, const char *who,
                                              struct agent_reason *why)
{
    struct agent_request request = {
        .question = ASK_PAUSE, .until_boot = true, .expected_ms = EXPECTED_UNSAID};
    bool ours = is_paused_by(agent, who);
    snprintf(request.reason, sizeof request.reason, REASON_PREFIX "%.150s", who);
    agent->host->heard_ms = zclock_mono();
    if (!ours && !*agent->turn.until_boot && is_maintenance_requested(agent)) {
        *why = reason_format("busy", true,
                             "someone works on this host by hand (%.150s): `stagger unpause` first",
                             agent->turn.reason);
        return REBOOT_REFUSED;
    }
    if (!ours && must_wait_for_trial(agent)) {
        *why = reason_format("busy", false,
                             "the node's version is on trial, usually for a minute: ask again");
        return REBOOT_REFUSED;
    }
    if (!ours && !is_out_for_maintenance(agent)) {
        json_t *answer = agent_order(agent, NULL, &request);
        bool ok = in_bool(answer, "ok");
        *why = make_refusal_reason(answer);
        json_decref(answer);
        if (!ok)
            return REBOOT_REFUSED;
    }
    if (is_out_for_maintenance(agent))
        return REBOOT_NOW;
    const struct validator_status status = status_compute(agent);
    *why = status.why.code ? status.why : reason_format("turn", false, "%s", status.sentence);
    return REBOOT_WAITS;
}

/* Cancels the pause for the reboot, or ends it if it has begun. */
static void cancel_pause(struct agent *agent)
{
    const struct agent_request request = {.question = ASK_UNPAUSE, .expected_ms = EXPECTED_UNSAID};
    json_decref(agent_order(agent, NULL, &request));
}

/* --- the reboot-required file --- */

/* Stores the last reboot request durably: the modification time of the reboot-required file, the
 * time and boot id of the request, and whether the reboot failed. */
static bool save_reboot_state(struct agent *agent, struct fault *fault)
{
    const struct agent_host *host = agent->host;
    char text[STATE_MAX];
    int size = snprintf(text, sizeof text, "1 %" PRId64 " %" PRId64 " %s %d\n", host->file_ns,
                        host->asked_ms, host->boot, host->failed);
    return file_save(agent_dir(agent), STATE_FILE, text, (size_t)size, fault);
}

/* Loads what save_reboot_state() stored. A missing or damaged file counts as no earlier request. */
static void load_reboot_state(struct agent *agent)
{
    struct agent_host *host = agent->host;
    char text[STATE_MAX] = "";
    struct fault fault;
    bool missing;
    size_t size = 0;
    if (file_load(agent_dir(agent), STATE_FILE, text, sizeof text - 1, &size, &missing, &fault) &&
        sscanf(text, "1 %" SCNd64 " %" SCNd64 " %39s %d", &host->file_ns, &host->asked_ms,
               host->boot, &host->failed) < 3)
        host->file_ns = 0;
}

/* Keeps the reason why this host is not rebooted for `status`, and logs it when it changes. */
__attribute__((format(printf, 2, 3))) static void report_reboot_trouble(struct agent *agent,
                                                                        const char *format, ...)
{
    char text[FAULT_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (strcmp(agent->log.host_trouble, text) != 0)
        agent_say(agent, LEVEL_UNUSUAL, "%s", text);
    memcpy(agent->log.host_trouble, text, sizeof text);
}

/* Returns whether the reboot-required file, modified at `file_ns`, justifies a reboot: it is new,
 * or its reboot failed. It warns and returns false if the file has survived its reboot, or asks for
 * a second one within a day. */
static bool check_reboot_file(struct agent *agent, const char *path, int64_t file_ns)
{
    const struct agent_host *host = agent->host;
    int64_t since_ms = agent_now().ms - host->asked_ms;
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    bool booted = strcmp(boot, host->boot) != 0;
    if (file_ns == host->file_ns && booted)
        report_reboot_trouble(
            agent,
            "%.200s still exists although this host has rebooted for it: remove it; it "
            "requests no other reboot until it is written again",
            path);
    if (file_ns == host->file_ns)
        return !booted && host->failed;
    if (host->file_ns == 0 || since_ms < 0 || since_ms >= DAY_MS || !booted)
        return true;
    report_reboot_trouble(
        agent,
        "%.200s requests a second reboot within a day: it has to wait for that, unless you "
        "reboot the host",
        path);
    return false;
}

/* Records the request durably, then asks for a turn to reboot. If either fails, it restores the
 * previous state and retries after RETRY_MS. The request counts as failed until the journal has the
 * pause, since the next agent would take a missing pause for one that the operator has
 * cancelled. */
static void request_reboot_for_file(struct agent *agent, const char *path, int64_t file_ns)
{
    struct agent_host *host = agent->host;
    const struct agent_host before = *host;
    struct agent_reason why;
    struct fault fault;
    if (host->file_ns != file_ns)
        host->pause_ms = 0;
    host->file_ns = file_ns;
    host->failed = 1;
    host->asked_ms = agent_now().ms;
    boot_id_read(host->boot);
    bool ok = hook_check_command(agent->settings, SETTING_AGENT_REBOOT_COMMAND, &fault) &&
              save_reboot_state(agent, &fault);
    if (ok && request_reboot_turn(agent, path, &why) != REBOOT_REFUSED) {
        agent_say(agent, LEVEL_INFO, "%s exists: requesting a turn to reboot this host", path);
        agent->log.host_trouble[0] = '\0';
        host->failed = 0;
        (void)save_reboot_state(agent, &fault);
        return;
    }
    report_reboot_trouble(agent, "%s", ok ? why.sentence : fault.text);
    *host = before;
    host->again_ms = zclock_mono() + RETRY_MS;
    (void)save_reboot_state(agent, &fault);
}

/* --- the reboot --- */

/* Ends the pause after a reboot that did not happen, and schedules a retry after a delay that
 * doubles, up to a day. */
static void abandon_reboot(struct agent *agent, const char *why)
{
    struct agent_host *host = agent->host;
    struct fault fault;
    char pause[INPUT_DURATION_MAX];
    host->pause_ms = host->pause_ms > 0 ? 2 * host->pause_ms
                                        : 2 * settings_ms(agent->settings, SETTING_LIMITS_RETRY);
    if (host->pause_ms > DAY_MS)
        host->pause_ms = DAY_MS;
    input_duration_text(host->pause_ms, pause);
    report_reboot_trouble(
        agent, "this host did not reboot: %.250s; %s, and the reboot is tried again in %s", why,
        agent_is_follower(agent) ? "the node starts again" : "the validator returns to the set",
        pause);
    host->again_ms = zclock_mono() + host->pause_ms;
    host->ordered_ms = 0;
    host->failed = 1;
    (void)save_reboot_state(agent, &fault);
    cancel_pause(agent);
}

/* Returns whether a reboot must wait because packages are being installed. After INSTALL_MS it
 * reports that, and abandons the reboot if the validator is already `out`. */
static bool defer_reboot_for_packages(struct agent *agent, const char *path, bool out)
{
    struct agent_host *host = agent->host;
    const char *lock = packages_locked();
    if (!lock || host->installs_ms == 0)
        host->installs_ms = lock ? zclock_mono() : 0;
    if (!lock || zclock_mono() - host->installs_ms < INSTALL_MS)
        return lock;
    char why[FAULT_MAX];
    snprintf(why, sizeof why,
             "packages have been installing for more than ten minutes (%.80s is locked)", lock);
    if (out)
        abandon_reboot(agent, why);
    else
        report_reboot_trouble(agent, "%.200s requests a reboot: %s", path, why);
    return true;
}

/* Abandons the reboot if agent.reboot_command has failed. */
static void on_reboot_command_exited(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct agent_host *host = agent->host;
    char why[FAULT_MAX];
    host->errand = NULL;
    snprintf(why, sizeof why, "agent.reboot_command %.100s%s%.130s", text, *host->line ? ": " : "",
             host->line);
    if (!ok)
        abandon_reboot(agent, why);
}

/* Starts agent.reboot_command for the file at `path`, or abandons the reboot if it cannot be
 * started. */
static void run_reboot_command(struct agent *agent, const char *path)
{
    struct agent_host *host = agent->host;
    struct fault fault;
    char **words =
        settings_words(settings_text(agent->settings, SETTING_AGENT_REBOOT_COMMAND), &fault);
    const struct errand_config config = {.argv = words,
                                         .timeout_ms = COMMAND_MS,
                                         .last = host->line,
                                         .owner = agent,
                                         .done = on_reboot_command_exited};
    host->ordered_ms = zclock_mono();
    host->errand = words ? agent_start_child(agent, config, "commands.log", &fault) : NULL;
    free(words);
    if (host->errand)
        agent_say(agent, LEVEL_UNUSUAL, "%s: rebooting this host now, as %s requests",
                  agent_is_follower(agent) ? "its turn has come" : "out of the set", path);
    else
        abandon_reboot(agent, fault.text);
}

/* Takes the next step for the reboot-required file: requests a turn, reboots once the validator is
 * out, gives up if the host stays up, or cancels if the file is gone. */
static void poll_reboot_file(struct agent *agent, const char *path)
{
    struct agent_host *host = agent->host;
    struct stat about;
    bool there = stat(path, &about) == 0, ours = is_paused_by(agent, path);
    int64_t file_ns =
        there ? (int64_t)about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec : 0;
    if (there && ours && is_out_for_maintenance(agent) && host->ordered_ms == 0 &&
        *agent->turn.until_boot) {
        if (!defer_reboot_for_packages(agent, path, true))
            run_reboot_command(agent, path);
    } else if (ours && host->ordered_ms > 0 && !host->errand &&
               zclock_mono() - host->ordered_ms > DOWN_MS)
        abandon_reboot(agent, "it is still running, ten minutes after agent.reboot_command");
    else if (ours && !there && host->ordered_ms == 0)
        cancel_pause(agent); /* already rebooted, or no longer wanted */
    else if (!there)
        agent->log.host_trouble[0] = '\0';
    else if (!ours && agent->core.memory.errand == ERRAND_NONE && zclock_mono() >= host->again_ms &&
             !must_wait_for_trial(agent) && check_reboot_file(agent, path, file_ns) &&
             !defer_reboot_for_packages(agent, path, false))
        request_reboot_for_file(agent, path, file_ns);
}

/* --- the FleetLock protocol, which zincati and others use ---
 *
 *     POST /v1/pre-reboot     200: the validator is out of the set, reboot now. It requests a turn,
 *                             and the answer to zincati waits for that. After HOLD_MS, or LOOKS_MS
 *                             for other clients, the answer is 409 and the client asks again
 *     POST /v1/steady-state   the validator returns, as it also does without this call
 *
 * There is only one host: once the validator is out for one client, a different one can reboot it
 * too. Manual maintenance refuses both. */

/* Answers with an HTTP error status and FleetLock's JSON body, {"kind", "value"}. */
static void answer_fleet_lock_error(struct web_exchange *exchange, unsigned status,
                                    const char *kind, const char *value)
{
    json_t *object = json_pack("{s:s, s:o}", "kind", kind, "value", json_text(value));
    web_answer(exchange, status, "application/json", json_dump_masked(object));
    json_decref(object);
}

/* Returns whether the text is a FleetLock group: letters, digits, '.' and '-', and not empty. */
static bool is_valid_group(const char *text)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
    return text && *text && text[strspn(text, letters)] == '\0';
}

/* Returns whether a client id is one short line of printable ASCII, as it becomes the reason of a
 * pause. */
static bool is_valid_client_id(const char *text)
{
    uint64_t unused[2];
    return text && value_read(&(struct value_rule){VALUE_TEXT, 1, ID_MAX - 1, NULL}, text, unused);
}

/* Returns whether web.fleet_lock allows this client: by its id, or with "local" by coming from this
 * host. The web token alone gives no right to reboot. */
static bool is_client_allowed(const struct agent *agent, const struct web_exchange *exchange,
                              const char *id)
{
    const char *allowed = settings_text(agent->settings, SETTING_WEB_FLEET_LOCK);
    return strcmp(allowed, LOCAL) == 0 ? web_is_local(exchange) : strcmp(allowed, id) == 0;
}

/* Validates and authorizes a FleetLock request, and writes the client's name into `who`. Otherwise
 * it answers with an error and returns false. */
static bool parse_fleet_lock_request(const struct agent *agent, struct web_exchange *exchange,
                                     char who[WHO_MAX])
{
    const char *header = web_get_header(exchange, "fleet-lock-protocol"), *id = NULL, *group = NULL;
    size_t size;
    const char *text = web_get_body(exchange, &size);
    json_t *body = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    bool ok =
        json_unpack(body, "{s:{s:s, s:s}}", "client_params", "id", &id, "group", &group) == 0 &&
        is_valid_client_id(id) && is_valid_group(group);
    bool spoken = header && strcmp(header, "true") == 0;
    bool welcome = spoken && ok && is_client_allowed(agent, exchange, id);
    if (!spoken)
        answer_fleet_lock_error(exchange, 400, "bad_request",
                                "the header fleet-lock-protocol: true is missing");
    else if (!ok)
        answer_fleet_lock_error(
            exchange, 400, "bad_request",
            "expected {\"client_params\":{\"id\":\"...\",\"group\":\"...\"}}, the group of "
            "letters, digits, '.' and '-'");
    else if (!welcome)
        answer_fleet_lock_error(
            exchange, 403, "forbidden",
            "web.fleet_lock allows only a different client: the one with that id, or with local "
            "one on this host that uses no proxy");
    else
        snprintf(who, WHO_MAX, CLIENT "%s", id);
    json_decref(body);
    return welcome;
}

/* Returns whether the client is zincati, which waits long for an answer. It gives no name of its
 * own, while others name their HTTP library. */
static bool is_long_polling_client(const struct web_exchange *exchange)
{
    const char *client = web_get_header(exchange, "user-agent");
    return !client || !*client || strncasecmp(client, "zincati", 7) == 0 ||
           strncasecmp(client, "reqwest", 7) == 0;
}

/* Handles POST /v1/pre-reboot: requests a turn and answers 200 once the validator is out. Until
 * then it holds the request, or answers 409 so that the client asks again. */
static void on_pre_reboot(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    struct agent_host *host = agent->host;
    char who[WHO_MAX];
    struct agent_reason why;
    if (!parse_fleet_lock_request(agent, exchange, who))
        return;
    if (web_has_client_hung_up(exchange)) {
        host->gone = host->held;
        if (!host->held)
            agent_say(agent, LEVEL_UNUSUAL, HUNG_UP);
        answer_fleet_lock_error(exchange, 409, "gone", "no one waits for this any more");
        return;
    }
    int64_t held_ms = web_get_held_ms(exchange);
    bool asked = is_paused_by(agent, who), patient = is_long_polling_client(exchange);
    if (!is_maintenance_requested(agent) && held_ms > 0 && host->held) {
        host->held = host->gone = false;
        answer_fleet_lock_error(exchange, 409, "called-off", "the turn for this was cancelled");
        return;
    }
    bool is_early = !asked && held_ms < (patient ? LISTENS_MS : LOOKS_MS);
    if ((is_early || look_is_awaited(&agent->look)) && web_hold_request(exchange))
        return;
    enum reboot_answer answer = request_reboot_turn(agent, who, &why);
    host->held =
        answer == REBOOT_WAITS && patient && held_ms < HOLD_MS && web_hold_request(exchange);
    host->gone = false;
    if (host->held)
        return;
    if (answer == REBOOT_NOW)
        web_answer(exchange, 200, "application/json", strdup("{}"));
    else
        answer_fleet_lock_error(exchange, answer == REBOOT_WAITS ? 409 : 503, why.code,
                                why.sentence);
}

/* Handles POST /v1/steady-state: ends the pause that this client requested, if there is one. */
static void on_steady_state(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    char who[WHO_MAX];
    if (!parse_fleet_lock_request(agent, exchange, who))
        return;
    if (!agent->turn.started || !(agent->follow.ready || agent->follow.blind)) {
        answer_fleet_lock_error(
            exchange, 503, "not-ready",
            "the agent has not reached the chain yet; later it returns the validator by itself");
        return;
    }
    if (is_paused_by(agent, who))
        cancel_pause(agent);
    web_answer(exchange, 200, "application/json", strdup("{}"));
}

void agent_host_add_routes(struct agent *agent)
{
    if (!settings_given(agent->settings, SETTING_WEB_FLEET_LOCK))
        return;
    web_add_route(agent->web,
                  &(struct web_route){"/v1/pre-reboot", WEB_POST, on_pre_reboot, agent});
    web_add_route(agent->web,
                  &(struct web_route){"/v1/steady-state", WEB_POST, on_steady_state, agent});
}

/* Cancels the pause of a FleetLock client that has hung up, or has been silent for LEASE_MS without
 * rebooting. */
static void expire_fleet_lock_lease(struct agent *agent)
{
    struct agent_host *host = agent->host;
    size_t length = strlen(REASON_PREFIX CLIENT);
    if (agent->core.memory.errand != ERRAND_MAINTENANCE ||
        strncmp(agent->turn.reason, REASON_PREFIX CLIENT, length) != 0)
        return;
    if (host->heard_ms == 0 || stall_has_come_since(host->heard_ms))
        host->heard_ms = zclock_mono(); /* counted from the agent's start, or its last stall */
    int64_t silent_ms = zclock_mono() - host->heard_ms;
    bool gone = host->gone || (host->held && silent_ms >= HELD_MS);
    if (!gone && silent_ms < LEASE_MS)
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s; its turn is cancelled",
              gone ? HUNG_UP : "who asked to reboot this host has been silent for 20 minutes");
    host->held = host->gone = false;
    cancel_pause(agent);
    host->heard_ms = 0;
}

/* --- the interface --- */

void agent_host_beat(struct agent *agent)
{
    const char *path = settings_text(agent->settings, SETTING_AGENT_REBOOT_REQUIRED);
    if (!agent->turn.started || agent->follow.blind || !agent->follow.ready ||
        agent->instance.suspended)
        return;
    if (path)
        poll_reboot_file(agent, path);
    expire_fleet_lock_lease(agent);
}

void agent_host_start(struct agent *agent)
{
    agent->host = calloc(1, sizeof *agent->host);
    assert(agent->host);
    load_reboot_state(agent);
}

void agent_host_end(struct agent *agent)
{
    if (!agent->host)
        return;
    errand_leave(&agent->host->errand);
    free(agent->host);
    agent->host = NULL;
}
