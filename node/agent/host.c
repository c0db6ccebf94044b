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
#include "node/base/json_value.h"
#include "node/base/packages.h"
#include "node/runtime/errand.h"
#include "node/runtime/orders.h"
#include "node/surface/web.h"
#include "proto/base/input.h"

#define KEPT "host-boot"
#define KEPT_MAX 200
#define AGAIN_MS 60000 /* a turn that was refused */
#define COMMAND_MS 60000
#define HELD_MS 8000   /* more than the listener lets pass between two calls for a held request */
#define DOWN_MS 600000 /* from the command to the end of this boot */
#define INSTALL_MS 600000
#define HUNG_UP                                                                                    \
    "the program that asks to reboot this host does not wait for its turn: a proxy between them "  \
    "needs a timeout of 30 minutes"
#define DAY_MS INT64_C(86400000)
#define REASON_BYTES 200 /* as the agent keeps them */
#define ASKS "the host needs a reboot: "

#define CLIENT "FleetLock client " /* how `who` begins for one that has to ask again */
#define ID_MAX 100
#define WHO_MAX (sizeof CLIENT + ID_MAX)
#define LEASE_MS 1200000
/* zincati waits for 30 minutes, and asks again five minutes after a refusal, for which the validator would be out for nothing. */
#define HOLD_MS 1500000
/* Who hangs up sooner, as a proxy does, would not learn that the host may be booted, and the validator would be out for nothing. */
#define LISTENS_MS 5000
#define LOOKS_MS 3000 /* of clients that may not wait for longer than some seconds */
#define LOCAL "local" /* of web.fleet_lock */

struct agent_host {
    /* of the latest state of the file that a boot was asked for; in KEPT */
    int64_t file_ns; /* when it was written, 0: never */
    int64_t asked_ms;
    char boot[BOOT_ID_MAX]; /* in which the host was then */
    int failed;             /* 1: no boot came of it, so it is asked for again */

    int64_t again_ms;    /* zclock_mono() */
    int64_t pause_ms;    /* before the next try; it doubles */
    int64_t installs_ms; /* zclock_mono() since when packages are installed, 0: they are not */
    struct errand *errand;
    char line[ERRAND_LINE_MAX];
    int64_t ordered_ms; /* of the command that boots it, 0: not yet */
    int64_t heard_ms;   /* of who asks by FleetLock */
    bool held, gone;    /* it has no answer yet, and has hung up */
};

/* --- whose pause it is --- */

/* A pause for work on this host has begun, or is wanted. */
static bool is_paused(const struct agent *agent)
{
    return agent->turn.started && agent->core.memory.errand == ERRAND_MAINTENANCE;
}

static bool is_out(const struct agent *agent)
{
    return is_paused(agent) && agent_is_away(agent);
}

/* A pause interrupts the trial of a version, and one that does not work would stay for so long. Outside of the set a trial may last for long. After a good
 * first minute a boot need not wait for the rest. */
static bool is_on_trial(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    int64_t well_ms = agent->guard.trial.evidence.period.ms;
    bool young = m->attempts > 0 || well_ms == 0 || zclock_mono() - well_ms < TRIAL_YOUNG_MS;
    bool returns = m->state >= COORD_OFFLINE && m->state <= COORD_SETTLING;
    return agent->turn.started && m->trial && young &&
           (returns || (agent_is_ready(agent) && agent_in_set(agent)));
}

/* The reason of the pause tells, as the journal keeps it over restarts. */
static bool is_paused_by(const struct agent *agent, const char *who)
{
    char reason[REASON_BYTES];
    snprintf(reason, sizeof reason, ASKS "%.150s", who);
    return is_paused(agent) && strcmp(agent->turn.reason, reason) == 0;
}

/* --- asking --- */

/* What an order was answered with; its code is one of those that FleetLock's clients may hear. */
static struct agent_reason reason_in(const json_t *answer)
{
    static const char *const codes[] = {"not-ready", "no-turns", "boot", "busy"};
    const char *code = in_text(answer, "code"), *text = in_text(answer, "text");
    const char *known = "refused";
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(code, codes[i]) == 0)
            known = codes[i];
    return agent_because(known, true, "%s", *text ? text : "the agent refuses");
}

enum answer {
    MAY,   /* out of the set: boot it now */
    WAITS, /* a turn is asked for */
    REFUSED,
};

/* For a turn to boot this host, or again for the one that is in progress: `who` names who wants it, in a few words. */
static enum answer ask(struct agent *agent, const char *who, struct agent_reason *why)
{
    struct agent_request request = {
        .question = ASK_PAUSE, .until_boot = true, .expected_ms = EXPECTED_UNSAID};
    bool ours = is_paused_by(agent, who);
    snprintf(request.reason, sizeof request.reason, ASKS "%.150s", who);
    agent->host->heard_ms = zclock_mono();
    if (!ours && !*agent->turn.until_boot && is_paused(agent)) {
        *why = agent_because("busy", true,
                             "someone works on this host by hand (%.150s): `stagger unpause` first",
                             agent->turn.reason);
        return REFUSED;
    }
    if (!ours && is_on_trial(agent)) {
        *why = agent_because("busy", false,
                             "the node's version is on trial, usually for a minute: ask again");
        return REFUSED;
    }
    if (!ours && !is_out(agent)) {
        json_t *answer = agent_order(agent, NULL, &request);
        bool good = in_bool(answer, "ok");
        *why = reason_in(answer);
        json_decref(answer);
        if (!good)
            return REFUSED;
    }
    if (is_out(agent))
        return MAY;
    const struct agent_stand stand = agent_stand(agent);
    *why = stand.why.code ? stand.why : agent_because("turn", false, "%s", stand.sentence);
    return WAITS;
}

/* Calls the pause off, or ends it. */
static void take_back(struct agent *agent)
{
    const struct agent_request request = {.question = ASK_UNPAUSE, .expected_ms = EXPECTED_UNSAID};
    json_decref(agent_order(agent, NULL, &request));
}

/* --- the file --- */

static bool keep(struct agent *agent, struct fault *fault)
{
    const struct agent_host *host = agent->host;
    char text[KEPT_MAX];
    int size = snprintf(text, sizeof text, "1 %" PRId64 " %" PRId64 " %s %d\n", host->file_ns,
                        host->asked_ms, host->boot, host->failed);
    return file_save(agent_dir(agent), KEPT, text, (size_t)size, fault);
}

static void recall(struct agent *agent)
{
    struct agent_host *host = agent->host;
    char text[KEPT_MAX] = "";
    struct fault fault;
    bool missing;
    size_t size = 0;
    if (file_load(agent_dir(agent), KEPT, text, sizeof text - 1, &size, &missing, &fault) &&
        sscanf(text, "1 %" SCNd64 " %" SCNd64 " %39s %d", &host->file_ns, &host->asked_ms,
               host->boot, &host->failed) < 3)
        host->file_ns = 0;
}

/* Why this host is not booted; said when it changes. */
__attribute__((format(printf, 2, 3))) static void trouble(struct agent *agent, const char *format,
                                                          ...)
{
    char text[FAULT_MAX];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (strcmp(agent->voice.host_trouble, text) != 0)
        agent_say(agent, LEVEL_UNUSUAL, "%s", text);
    memcpy(agent->voice.host_trouble, text, sizeof text);
}

/* Whether this state of the file is worth a boot; says why not. */
static bool is_wanted(struct agent *agent, const char *path, int64_t file_ns)
{
    const struct agent_host *host = agent->host;
    int64_t since_ms = agent_now().ms - host->asked_ms;
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    bool booted = strcmp(boot, host->boot) != 0;
    if (file_ns == host->file_ns && booted)
        trouble(agent,
                "%.200s still exists although this host has rebooted for it: remove it; it "
                "requests no other reboot until it is written again",
                path);
    if (file_ns == host->file_ns)
        return !booted && host->failed;
    if (host->file_ns == 0 || since_ms < 0 || since_ms >= DAY_MS || !booted)
        return true;
    trouble(agent,
            "%.200s requests a second reboot within a day: it has to wait for that, or `stagger "
            "pause --until-boot --reason TEXT --wait && reboot`",
            path);
    return false;
}

static void begin(struct agent *agent, const char *path, int64_t file_ns)
{
    struct agent_host *host = agent->host;
    const struct agent_host before = *host;
    struct agent_reason why;
    struct fault fault;
    if (host->file_ns != file_ns)
        host->pause_ms = 0;
    host->file_ns = file_ns;
    host->failed = 0;
    host->asked_ms = agent_now().ms;
    boot_id_read(host->boot);
    bool good =
        order_good(agent->settings, SETTING_AGENT_REBOOT_COMMAND, &fault) && keep(agent, &fault);
    if (good && ask(agent, path, &why) != REFUSED) {
        agent_say(agent, LEVEL_INFO, "%s exists: requesting a turn to reboot this host", path);
        agent->voice.host_trouble[0] = '\0';
        return;
    }
    trouble(agent, "%s", good ? why.sentence : fault.text);
    *host = before;
    host->again_ms = zclock_mono() + AGAIN_MS;
    (void)keep(agent, &fault);
}

/* --- the boot --- */

static void give_up(struct agent *agent, const char *why)
{
    struct agent_host *host = agent->host;
    struct fault fault;
    char pause[INPUT_DURATION_MAX];
    host->pause_ms = host->pause_ms > 0 ? 2 * host->pause_ms
                                        : 2 * settings_ms(agent->settings, SETTING_LIMITS_RETRY);
    if (host->pause_ms > DAY_MS)
        host->pause_ms = DAY_MS;
    input_duration_text(host->pause_ms, pause);
    trouble(
        agent,
        "this host did not reboot: %.250s; the validator returns to the set, and the reboot is tried again in %s",
        why, pause);
    host->again_ms = zclock_mono() + host->pause_ms;
    host->ordered_ms = 0;
    host->failed = 1;
    (void)keep(agent, &fault);
    take_back(agent);
}

/* Whether a boot has to wait for packages; told when that takes long. */
static bool is_installing(struct agent *agent, const char *path, bool out)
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
        give_up(agent, why);
    else
        trouble(agent, "%.200s requests a reboot: %s", path, why);
    return true;
}

static void on_done(void *owner, bool ok, const char *text)
{
    struct agent *agent = owner;
    struct agent_host *host = agent->host;
    char why[FAULT_MAX];
    host->errand = NULL;
    snprintf(why, sizeof why, "agent.reboot_command %.100s%s%.130s", text, *host->line ? ": " : "",
             host->line);
    if (!ok)
        give_up(agent, why);
}

static void boot_host(struct agent *agent, const char *path)
{
    struct agent_host *host = agent->host;
    struct fault fault;
    char **words =
        settings_words(settings_text(agent->settings, SETTING_AGENT_REBOOT_COMMAND), &fault);
    const struct errand_config config = {.argv = words,
                                         .timeout_ms = COMMAND_MS,
                                         .last = host->line,
                                         .owner = agent,
                                         .done = on_done};
    host->ordered_ms = zclock_mono();
    host->errand = words ? agent_errand(agent, config, "commands.log", &fault) : NULL;
    free(words);
    if (host->errand)
        agent_say(agent, LEVEL_UNUSUAL, "out of the set: rebooting this host now, as %s requests",
                  path);
    else
        give_up(agent, fault.text);
}

static void look_at_file(struct agent *agent, const char *path)
{
    struct agent_host *host = agent->host;
    struct stat about;
    bool there = stat(path, &about) == 0, ours = is_paused_by(agent, path);
    int64_t file_ns =
        there ? (int64_t)about.st_mtim.tv_sec * 1000000000 + about.st_mtim.tv_nsec : 0;
    if (there && ours && is_out(agent) && host->ordered_ms == 0 && *agent->turn.until_boot) {
        if (!is_installing(agent, path, true))
            boot_host(agent, path);
    } else if (ours && host->ordered_ms > 0 && !host->errand &&
               zclock_mono() - host->ordered_ms > DOWN_MS)
        give_up(agent, "it is still running, ten minutes after agent.reboot_command");
    else if (ours && !there && host->ordered_ms == 0)
        take_back(agent); /* somebody else has booted it, or wants it no more */
    else if (!there)
        agent->voice.host_trouble[0] = '\0';
    else if (!ours && agent->core.memory.errand == ERRAND_NONE && zclock_mono() >= host->again_ms &&
             !is_on_trial(agent) && is_wanted(agent, path, file_ns) &&
             !is_installing(agent, path, false))
        begin(agent, path, file_ns);
}

/* --- who asks from outside: FleetLock, as zincati and others speak it ---
 *
 *     POST /v1/pre-reboot     200: the validator is out of the set, boot now. A turn is asked for, and zincati's answer waits for it;
 *                             after HOLD_MS, and others after LOOKS_MS, it is 409, and the client asks again
 *     POST /v1/steady-state   the validator returns; it does so too when nobody says this
 *
 * There is one host: when the validator is out for one client, another one may boot it as well. Work by hand refuses both. */

static void refuse(struct web_exchange *exchange, unsigned status, const char *kind,
                   const char *value)
{
    json_t *object = json_pack("{s:s, s:o}", "kind", kind, "value", json_text(value));
    web_answer(exchange, status, "application/json", json_dumps(object, JSON_COMPACT));
    json_decref(object);
}

static bool is_label(const char *text)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-";
    return text && *text && text[strspn(text, letters)] == '\0';
}

/* One line of printable ASCII, which becomes the reason of a pause. */
static bool is_id(const char *text)
{
    uint64_t unused[2];
    return text && value_read(&(struct value_rule){VALUE_TEXT, 1, ID_MAX - 1, NULL}, text, unused);
}

/* From this host, or the client that the operator has named: whoever else has the token may look, and boots nothing. */
static bool is_welcome(const struct agent *agent, const struct web_exchange *exchange,
                       const char *id)
{
    const char *allowed = settings_text(agent->settings, SETTING_WEB_FLEET_LOCK);
    return strcmp(allowed, LOCAL) == 0 ? web_is_local(exchange) : strcmp(allowed, id) == 0;
}

/* False: it was answered. */
static bool read_client(const struct agent *agent, struct web_exchange *exchange, char who[WHO_MAX])
{
    const char *header = web_header(exchange, "fleet-lock-protocol"), *id = NULL, *group = NULL;
    size_t size;
    const char *text = web_body(exchange, &size);
    json_t *body = json_loadb(text, size, JSON_REJECT_DUPLICATES, NULL);
    bool good =
        json_unpack(body, "{s:{s:s, s:s}}", "client_params", "id", &id, "group", &group) == 0 &&
        is_id(id) && is_label(group);
    bool spoken = header && strcmp(header, "true") == 0;
    bool welcome = spoken && good && is_welcome(agent, exchange, id);
    if (!spoken)
        refuse(exchange, 400, "bad_request", "the header fleet-lock-protocol: true is missing");
    else if (!good)
        refuse(exchange, 400, "bad_request",
               "expected {\"client_params\":{\"id\":\"...\",\"group\":\"...\"}}, the group of "
               "letters, digits, '.' and '-'");
    else if (!welcome)
        refuse(exchange, 403, "forbidden",
               "web.fleet_lock allows only a different client: the one with that id, or with local "
               "one on this host that uses no proxy");
    else
        snprintf(who, WHO_MAX, CLIENT "%s", id);
    json_decref(body);
    return welcome;
}

/* zincati does not say who it is; others do, by the library that they use. */
static bool is_patient(const struct web_exchange *exchange)
{
    const char *client = web_header(exchange, "user-agent");
    return !client || !*client || strncasecmp(client, "zincati", 7) == 0 ||
           strncasecmp(client, "reqwest", 7) == 0;
}

static void on_pre_reboot(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    struct agent_host *host = agent->host;
    char who[WHO_MAX];
    struct agent_reason why;
    if (!read_client(agent, exchange, who))
        return;
    if (web_gone(exchange)) {
        host->gone = host->held;
        if (!host->held)
            agent_say(agent, LEVEL_UNUSUAL, HUNG_UP);
        refuse(exchange, 409, "gone", "no one waits for this any more");
        return;
    }
    int64_t held_ms = web_held_ms(exchange);
    bool asked = is_paused_by(agent, who), patient = is_patient(exchange);
    if (!is_paused(agent) && held_ms > 0 && host->held) {
        host->held = host->gone = false;
        refuse(exchange, 409, "called-off", "the turn for this was cancelled");
        return;
    }
    if (!asked && held_ms < (patient ? LISTENS_MS : LOOKS_MS) && web_hold(exchange))
        return;
    enum answer answer = ask(agent, who, &why);
    host->held = answer == WAITS && patient && held_ms < HOLD_MS && web_hold(exchange);
    host->gone = false;
    if (host->held)
        return;
    if (answer == MAY)
        web_answer(exchange, 200, "application/json", strdup("{}"));
    else
        refuse(exchange, answer == WAITS ? 409 : 503, why.code, why.sentence);
}

static void on_steady_state(void *owner, struct web_exchange *exchange)
{
    struct agent *agent = owner;
    char who[WHO_MAX];
    if (!read_client(agent, exchange, who))
        return;
    if (!agent->turn.started || !(agent->follow.ready || agent->follow.blind)) {
        refuse(exchange, 503, "not-ready",
               "the agent has not reached the chain yet; later it returns the validator by itself");
        return;
    }
    if (is_paused_by(agent, who))
        take_back(agent);
    web_answer(exchange, 200, "application/json", strdup("{}"));
}

void agent_host_web(struct agent *agent)
{
    if (!settings_given(agent->settings, SETTING_WEB_FLEET_LOCK))
        return;
    web_add(agent->web, &(struct web_route){"/v1/pre-reboot", WEB_POST, on_pre_reboot, agent});
    web_add(agent->web, &(struct web_route){"/v1/steady-state", WEB_POST, on_steady_state, agent});
}

/* A client that was let go and never booted, or has changed its mind. */
static void look_at_lease(struct agent *agent)
{
    struct agent_host *host = agent->host;
    size_t length = strlen(ASKS CLIENT);
    if (agent->core.memory.errand != ERRAND_MAINTENANCE ||
        strncmp(agent->turn.reason, ASKS CLIENT, length) != 0)
        return;
    if (host->heard_ms == 0)
        host->heard_ms = zclock_mono(); /* since our start */
    int64_t silent_ms = zclock_mono() - host->heard_ms;
    bool gone = host->gone || (host->held && silent_ms >= HELD_MS);
    if (!gone && silent_ms < LEASE_MS)
        return;
    agent_say(agent, LEVEL_UNUSUAL, "%s; its turn is cancelled",
              gone ? HUNG_UP : "who asked to reboot this host has been silent for 20 minutes");
    host->held = host->gone = false;
    take_back(agent);
    host->heard_ms = 0;
}

/* --- life --- */

void agent_host_beat(struct agent *agent)
{
    const char *path = settings_text(agent->settings, SETTING_AGENT_REBOOT_REQUIRED);
    if (!agent->turn.started || agent->follow.blind || !agent->follow.ready || agent->life.rests)
        return;
    if (path)
        look_at_file(agent, path);
    look_at_lease(agent);
}

void agent_host_start(struct agent *agent)
{
    agent->host = calloc(1, sizeof *agent->host);
    assert(agent->host);
    recall(agent);
}

void agent_host_end(struct agent *agent)
{
    if (!agent->host)
        return;
    errand_leave(&agent->host->errand);
    free(agent->host);
    agent->host = NULL;
}
