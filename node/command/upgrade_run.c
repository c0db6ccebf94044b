/* `stagger upgrade run`: the agent in the foreground, for one upgrade. It does what the service does, tells why, and ends when the
 * upgrade is proven or given up.
 *
 * A person who ends it at any moment, or a host that dies, leaves what the service would: the next start goes on from the journal. */
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/wake.h"
#include "node/base/json_value.h"
#include "node/base/lean.h"
#include "node/command/run.h"
#include "node/runtime/runtime.h"
#include "node/upgrade/history.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define BEAT_MS 200
#define SHOWN_MAX 900

struct lead {
    const struct settings *settings;
    zloop_t *loop;
    struct agent *agent;
    char digest[HEX_TEXT(HASH_SIZE)]; /* upper case; "": none was named */
    char name[200];                   /* of the upgrade that is led; "": none was seen */
    char told[SHOWN_MAX];             /* the latest explanation */
    bool asked, listens;
    bool over; /* there is nothing left to lead */
};

/* --- options --- */

static bool take_digest(void *at, const char *value, struct fault *fault)
{
    uint8_t digest[HASH_SIZE];
    value += strncmp(value, "sha256:", 7) == 0 ? 7 : strncmp(value, "0x", 2) == 0 ? 2 : 0;
    if (!hex_decode(value, strlen(value), digest, sizeof digest))
        return fault_set(fault, "expected 64 hex digits, as `stagger genesis digest` prints them");
    hex_encode_upper(digest, sizeof digest, at);
    return true;
}

/* What root writes there the service could not read any more. */
static bool is_our_folder(const struct settings *settings, struct fault *fault)
{
    RIGHTS_AS(0);
    const char *dir = settings_text(settings, SETTING_AGENT_DIR);
    struct stat about;
    if (stat(dir, &about) != 0 || about.st_uid == geteuid())
        return true;
    const struct passwd *user = getpwuid(about.st_uid);
    return fault_set(
        fault, "agent.dir, %.200s, belongs to %s: run this as that user, `sudo -u %s stagger ...`",
        dir, user ? user->pw_name : "a different user", user ? user->pw_name : "NAME");
}

static bool settle(void *owner, struct settings *settings, struct fault *fault)
{
    struct lead *lead = owner;
    lead->settings = settings;
    return settings_read_flag(settings, SETTING_UPGRADE_MODE, "auto", fault) &&
           is_our_folder(settings, fault) &&
           (runtime_driver(settings)->starts ||
            fault_set(fault,
                      "runtime.driver is none: set what runs the node (`stagger setup` finds it)"));
}

/* --- telling --- */

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
    char text[SHOWN_MAX], clock[16] = "";
    time_t now = time(NULL);
    struct tm parts;
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    if (localtime_r(&now, &parts))
        (void)strftime(clock, sizeof clock, "%H:%M:%S", &parts);
    print_line(stdout, "%s  %s", clock, text);
    (void)fflush(stdout);
}

/* The agent's own sentences: all about the upgrade, and of others what is unusual. */
static void on_say(void *owner, enum coord_level level, const char *text)
{
    const struct lead *lead = owner;
    char ours[SHOWN_MAX];
    size_t length = (size_t)snprintf(ours, sizeof ours, "upgrade %s: ", lead->name);
    if (level >= LEVEL_UNUSUAL || (strncmp(text, "upgrade ", 8) == 0 && level >= LEVEL_INFO))
        say("%s", strncmp(text, ours, length) == 0 ? text + length : text);
}

/* Why it does what it does next. */
static const char *explain(const json_t *upgrade)
{
    static const struct {
        const char *state, *first, *later; /* the first attempt; those behind it, "": the same */
    } steps[] = {
        {"PREPARING",
         "The new version has to be in place, verified and tried, before the chain halts.", ""},
        {"READY",
         "This host is ready. The node keeps running until the chain halts for the upgrade; leave this command running.",
         ""},
        {"HALTED",
         "The chain has halted. All validators have to continue after the same block, so the last one is compared.",
         ""},
        {"STOPPING",
         "The node is stopped, and its signing state is moved to where no node finds it: nothing can be signed twice.",
         "The node is stopped, and its signing state is read: that decides whether it can abandon this attempt."},
        {"BUILDING",
         "The data of the halt is kept. The new version gets a copy of it, or a new genesis made from it.",
         "The network returns to the old version, with the data of the halt."},
        {"AGREEING", "All validators have to start with the same genesis.", ""},
        {"LAUNCHED",
         "The node is starting. Blocks come when more than two thirds of the voting power are back.",
         "The node is starting with the old version. Blocks come when more than two thirds of the power are back."},
        {"ENROLLED",
         "The chain makes blocks. The first 60 are a trial: if they stop, all return to the old version together.",
         "The chain makes blocks, and can still be rolled back."},
        {"FAILED",
         "This attempt makes no blocks. The next begins when more than two thirds report it.", ""},
        {"PROVEN", "It is final. This is reported to the others, until they have seen it too.", ""},
    };
    const char *state = in_text(upgrade, "state");
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        if (strcmp(state, steps[i].state) == 0)
            return in_number(upgrade, "attempt") > 0 && *steps[i].later ? steps[i].later
                                                                        : steps[i].first;
    return in_text(upgrade, "text");
}

static void tell_step(struct lead *lead, const json_t *upgrade)
{
    const char *why = explain(upgrade);
    if (strcmp(why, lead->told) == 0)
        return;
    text_fit(lead->told, sizeof lead->told, "%s", why);
    say("%s", why);
    if (strcmp(in_text(upgrade, "state"), "PREPARING") == 0 && *in_text(upgrade, "needs"))
        say("%s", in_text(upgrade, "needs"));
}

/* --- the genesis --- */

static int on_answer(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    struct lead *lead = owner;
    char line[100] = "";
    ssize_t size = read(item->fd, line, sizeof line - 1);
    line[strcspn(line, "\r\n")] = '\0';
    if (size <= 0) {
        zloop_poller_end(loop, item);
        lead->listens = false;
    } else if (strcmp(line, "yes") == 0) {
        json_decref(upgrade_command(lead->agent, "trust"));
    } else {
        puts("It starts when you type yes.");
        (void)fflush(stdout);
    }
    return 0;
}

static void ask(struct lead *lead, const char *genesis)
{
    zmq_pollitem_t terminal = {.fd = STDIN_FILENO, .events = ZMQ_POLLIN};
    say("The SHA-256 of this node's genesis is %s. Compare it with that of the others.", genesis);
    if (isatty(STDIN_FILENO) && !lead->listens)
        lead->listens = zloop_poller(lead->loop, &terminal, on_answer, lead) == 0;
    say("%s",
        lead->listens
            ? "Is it the same? Type yes to start with it."
            : "If it is the same, run `stagger upgrade trust` in a second terminal, or start this "
              "command with --digest.");
}

/* Who has no others to compare with compares by himself. */
static void look_genesis(struct lead *lead, const json_t *upgrade)
{
    const json_t *power = json_object_get(upgrade, "power");
    const char *genesis = in_text(upgrade, "genesis");
    bool waits = strcmp(in_text(upgrade, "state"), "AGREEING") == 0 && *genesis &&
                 in_number(power, "agents") < in_number(power, "needed");
    bool first = in_number(upgrade, "attempt") == 0;
    if (!waits || lead->asked) {
        lead->asked = lead->asked && waits;
        return;
    }
    lead->asked = true;
    if (first && strcmp(lead->digest, genesis) == 0) {
        say("This node's genesis is the one in --digest.");
        json_decref(upgrade_command(lead->agent, "trust"));
        return;
    }
    if (first && *lead->digest)
        say("This node's genesis is NOT the one in --digest. It is not started.");
    ask(lead, genesis);
}

/* --- how it ends --- */

static void on_over(void *owner)
{
    struct lead *lead = owner;
    lead->over = true;
    zloop_timer(lead->loop, 0, 1, loop_end, lead);
}

/* A new reference to what the history has of this upgrade, or of the latest one; NULL: nothing. */
static json_t *entry_of(const struct lead *lead)
{
    json_t *list = history_read(settings_text(lead->settings, SETTING_AGENT_DIR), NULL);
    json_t *found = NULL;
    for (size_t i = json_array_size(list); i-- > 0 && !found;)
        if (!*lead->name || strcmp(in_text(json_array_get(list, i), "name"), lead->name) == 0)
            found = json_incref(json_array_get(list, i));
    json_decref(list);
    return found;
}

static int on_beat(zloop_t *loop, int timer, void *owner)
{
    struct lead *lead = owner;
    (void)loop, (void)timer;
    if (upgrade_is_idle(lead->agent)) {
        on_over(lead);
        return 0;
    }
    json_t *upgrade = upgrade_json(lead->agent);
    if (json_is_object(upgrade)) {
        snprintf(lead->name, sizeof lead->name, "%s", in_text(upgrade, "name"));
        tell_step(lead, upgrade);
        look_genesis(lead, upgrade);
    }
    json_decref(upgrade);
    return 0;
}

static enum command_status tell_verdict(const struct lead *lead, const json_t *entry)
{
    const char *verdict = in_text(entry, "verdict"), *runs = in_text(entry, "runs");
    bool passed = strcmp(verdict, "pass") == 0;
    if (!*lead->name) {
        say("No upgrade is scheduled.%s%s%s%s", *verdict ? " The latest was " : "",
            in_text(entry, "name"), *verdict ? ": " : "", verdict);
        return COMMAND_REFUSED;
    }
    if (passed)
        say("%s is running, and is final.", lead->name);
    else
        say("%s has failed: %s. The network continues with %s.", lead->name,
            in_text(entry, "reason"), *runs ? runs : "the previous version");
    say("The node keeps running. No agent takes care of it until you start one: `stagger run`, or the service.");
    return passed ? COMMAND_DONE : COMMAND_FAILED;
}

static enum command_status ended(void *owner)
{
    const struct lead *lead = owner;
    json_t *entry = lead->over ? entry_of(lead) : NULL;
    enum command_status status = COMMAND_FAILED;
    if (lead->over)
        status = tell_verdict(lead, entry);
    else
        say("Interrupted. Start this or the agent again: it continues where it was. Until then the node stays as it is.");
    json_decref(entry);
    return status;
}

/* --- life --- */

static void begin(void *owner, struct agent_config *config)
{
    struct lead *lead = owner;
    lead->loop = config->loop;
    config->notify = NULL;
    config->say = on_say;
    config->anew = on_over;
    config->vouches = true;
    config->owner = lead;
}

static void begun(void *owner, struct agent *agent)
{
    struct lead *lead = owner;
    lead->agent = agent;
    zloop_timer(lead->loop, BEAT_MS, 0, on_beat, lead);
}

static int run(struct command_call *call)
{
    static const struct run_way way = {settle, begin, begun, ended};
    lean_begin();
    return run_agent(call, &way);
}

static const struct command_option options[] = {
    {"digest", "HEX",
     "SHA-256 of the next chain's genesis, as others have it; without it you are asked, if too few agents can compare it",
     offsetof(struct lead, digest), .take = take_digest},
    {0}};
static struct command_needs list_needs(const struct command_call *call)
{
    (void)call;
    return (struct command_needs){.backups = true, .binaries = true};
}

static const struct command_input input = {
    .options = options,
    .wishes = sizeof(struct lead),
    .settings = (const enum setting[]){0, UP_TO, SETTING_COUNT - 1, SETTING_COUNT},
    .rights = COMMAND_AS_AGENT,
    .list_needs = list_needs};

const struct command upgrade_run = {
    "upgrade run",
    "Takes this host through the next upgrade, in the foreground, and prints each step: it "
    "waits\nuntil the chain halts, makes the next genesis, compares it, starts the new version, and "
    "returns\nto the old one with the others if the new one makes no blocks. It does the work of "
    "`stagger run`\nwith upgrade.mode = auto, and replaces it: only one of the two can run.\n\nExit "
    "status 0: the new version is final; 4: it was abandoned, or this command was interrupted;\n2: "
    "no upgrade is scheduled. Ctrl-C is safe at any moment: start it again, and it continues.",
    run, .input = &input};
