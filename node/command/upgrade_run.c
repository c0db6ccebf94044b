/* `stagger upgrade run`: runs the agent in the foreground for one upgrade. It does what the service
 * does, explains each step, and exits when the upgrade is final or abandoned, and the node accepts
 * transactions. An interrupt or a crash at any moment leaves what the service would leave: the next
 * start continues from the journal. */
#include <inttypes.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "node/base/name_text.h"
#include "node/base/wake.h"
#include "node/base/json_value.h"
#include "node/base/lean.h"
#include "node/command/run.h"
#include "node/home/mempool.h"
#include "node/home/places.h"
#include "node/runtime/runtime.h"
#include "node/upgrade/history.h"
#include "node/upgrade/report.h"
#include "node/upgrade/upgrade.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "node/base/rights.h"

#define POLL_MS 200
#define SHOWN_MAX 900

struct foreground_run {
    const struct settings *settings;
    zloop_t *loop;
    struct agent *agent;
    char digest[HEX_TEXT(HASH_SIZE)]; /* of --digest, in upper case; "": not given */
    char name[200];                   /* of the upgrade; "": none was seen */
    char last_explanation[SHOWN_MAX]; /* the latest explanation */
    bool asked, reads_stdin, has_told_of_reopening;
    bool over;        /* the upgrade has ended, or there is none */
    bool is_final;    /* the node only has to be restarted, so that it accepts transactions */
    bool needs_agent; /* the present agent has ended, and a new one does that */
};

/* --- options --- */

/* Parses a SHA-256, with or without "sha256:" or "0x", and stores it at `at` as upper-case hex. */
static bool parse_digest_option(void *at, const char *value, struct fault *fault)
{
    uint8_t digest[HASH_SIZE];
    if (strncmp(value, "sha256:", 7) == 0)
        value += 7;
    else if (strncmp(value, "0x", 2) == 0)
        value += 2;
    if (!hex_decode(value, strlen(value), digest, sizeof digest))
        return fault_set(fault, "expected 64 hex digits, as `stagger genesis digest` prints them");
    hex_encode_upper(digest, sizeof digest, at);
    return true;
}

/* Fails if agent.dir exists and belongs to a different user than this process, because the service
 * could not read what root writes there. */
static bool check_agent_dir_owner(const struct settings *settings, struct fault *fault)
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

/* Forces upgrade.mode to auto, and checks that this user owns agent.dir and that a driver can start
 * the node. */
static bool on_settings_read(void *owner, struct settings *settings, struct fault *fault)
{
    struct foreground_run *foreground = owner;
    foreground->settings = settings;
    return settings_read_flag(settings, SETTING_UPGRADE_MODE, "auto", fault) &&
           check_agent_dir_owner(settings, fault) &&
           (runtime_driver(settings)->starts ||
            fault_set(fault,
                      "runtime.driver is none: set what runs the node (`stagger setup` finds it)"));
}

/* --- progress output --- */

/* Prints a formatted line after the local time of day, and flushes it. */
__attribute__((format(printf, 1, 2))) static void print_with_time(const char *format, ...)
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

/* Prints the agent's log lines that are not about an upgrade, if they are warnings. */
static void on_agent_logged(void *owner, enum coord_level level, const char *text)
{
    (void)owner;
    if (level >= LEVEL_UNUSUAL)
        print_with_time("%s", text);
}

/* Prints the agent's log lines about an upgrade. The one that is being run needs no name. */
static void on_upgrade_logged(void *owner, enum coord_level level, const char *name,
                              const char *text)
{
    const struct foreground_run *foreground = owner;
    if (level < LEVEL_INFO)
        return;
    if (!name || strcmp(name, foreground->name) == 0)
        print_with_time("%s", text);
    else
        print_with_time("upgrade %s: %s", name_shorten(name).text, text);
}

/* Returns the sentence that tells the operator what happens in the upgrade's present state, and
 * why. */
static const char *explain_upgrade_state(const struct upgrade_report *upgrade)
{
    static const struct {
        /* for the first attempt, and for later ones ("": the same) */
        enum ladder_state state;
        const char *first, *later;
    } steps[] = {
        {LADDER_PREPARING,
         "The new version has to be in place, verified and tried, before the chain halts.", ""},
        {LADDER_READY,
         "This host is ready. The node keeps running until the chain halts for the upgrade; "
         "leave this command running.",
         ""},
        {LADDER_HALTED,
         "The chain has halted. All validators have to continue after the same block, "
         "so the last one is compared.",
         ""},
        {LADDER_STOPPING,
         "The node is stopped, and its signing state is moved to where no node finds it: "
         "nothing can be signed twice.",
         "The node is stopped, and its signing state is read: "
         "that decides whether it can abandon this attempt."},
        {LADDER_BUILDING,
         "The data of the halt is kept. The new version gets a copy of it, "
         "or a new genesis made from it.",
         "The network returns to the old version, with the data of the halt."},
        {LADDER_AGREEING, "All validators have to start with the same genesis.", ""},
        {LADDER_LAUNCHED,
         "The node is starting. Blocks come when more than two thirds of the "
         "voting power are back.",
         "The node is starting with the old version. "
         "Blocks come when more than two thirds of the power are back."},
        {LADDER_ENROLLED,
         "The chain makes blocks. The first 60 are a trial: if they stop, "
         "all return to the old version together.",
         "The chain makes blocks, and can still be rolled back."},
        {LADDER_FAILED,
         "This attempt makes no blocks. The next begins when more than two thirds report it.", ""},
        {LADDER_PROVEN, "It is final. This is reported to the others, until they have seen it too.",
         ""},
    };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        if (upgrade->ladder.state == steps[i].state)
            return upgrade->ladder.attempt > 0 && *steps[i].later ? steps[i].later : steps[i].first;
    return upgrade->text;
}

/* Prints the explanation of the upgrade's state, unless it was the last one printed. */
static void print_step_if_new(struct foreground_run *foreground,
                              const struct upgrade_report *upgrade)
{
    const char *why = explain_upgrade_state(upgrade);
    if (strcmp(why, foreground->last_explanation) == 0)
        return;
    text_fit(foreground->last_explanation, sizeof foreground->last_explanation, "%s", why);
    print_with_time("%s", why);
    if (upgrade->ladder.state == LADDER_PREPARING && *upgrade->needs)
        print_with_time("%s", upgrade->needs);
}

/* --- confirming the genesis --- */

/* Reads the operator's answer. "yes" tells the agent to start with this node's genesis. */
static int on_terminal_input(zloop_t *loop, zmq_pollitem_t *item, void *owner)
{
    struct foreground_run *foreground = owner;
    char line[100] = "";
    ssize_t size = read(item->fd, line, sizeof line - 1);
    line[strcspn(line, "\r\n")] = '\0';
    if (size <= 0) {
        zloop_poller_end(loop, item);
        foreground->reads_stdin = false;
    } else if (strcmp(line, "yes") == 0) {
        json_decref(upgrade_command(foreground->agent, "trust"));
    } else {
        puts("It starts when you type yes.");
        (void)fflush(stdout);
    }
    return 0;
}

/* Prints the SHA-256 of this node's genesis, and asks the operator to confirm it, on the terminal
 * if there is one. */
static void ask_to_confirm_genesis(struct foreground_run *foreground, const char *genesis)
{
    zmq_pollitem_t terminal = {.fd = STDIN_FILENO, .events = ZMQ_POLLIN};
    print_with_time("The SHA-256 of this node's genesis is %s. Compare it with that of the others.",
                    genesis);
    if (isatty(STDIN_FILENO) && !foreground->reads_stdin)
        foreground->reads_stdin =
            zloop_poller(foreground->loop, &terminal, on_terminal_input, foreground) == 0;
    print_with_time(
        "%s",
        foreground->reads_stdin
            ? "Is it the same? Type yes to start with it."
            : "If it is the same, run `stagger upgrade trust` in a second terminal, or start this "
              "command with --digest.");
}

/* Gets the new genesis confirmed if too few other agents are there to compare it with. If it
 * matches --digest, the agent is told to start with it; otherwise the operator is asked, once. */
static void confirm_genesis_if_needed(struct foreground_run *foreground,
                                      const struct upgrade_report *upgrade)
{
    const struct report_power *power = &upgrade->ladder.power;
    const char *genesis = upgrade->ladder.genesis;
    bool waits =
        upgrade->ladder.state == LADDER_AGREEING && *genesis && power->heard < power->needed;
    bool first = upgrade->ladder.attempt == 0;
    if (!waits || foreground->asked) {
        foreground->asked = foreground->asked && waits;
        return;
    }
    foreground->asked = true;
    if (first && strcmp(foreground->digest, genesis) == 0) {
        print_with_time("This node's genesis is the one in --digest.");
        json_decref(upgrade_command(foreground->agent, "trust"));
        return;
    }
    if (first && *foreground->digest)
        print_with_time("This node's genesis is NOT the one in --digest. It is not started.");
    ask_to_confirm_genesis(foreground, genesis);
}

/* --- the end of the upgrade --- */

/* Notes that the upgrade has ended, and stops the event loop. */
static void on_upgrade_ended(void *owner)
{
    struct foreground_run *foreground = owner;
    foreground->over = true;
    zloop_timer(foreground->loop, 0, 1, loop_end, foreground);
}

/* Returns the block until which the node's config.toml refuses transactions, or HEIGHT_NONE. */
static struct height find_closed_mempool(const struct foreground_run *foreground)
{
    const char *home = place_home(foreground->settings);
    return home ? mempool_read_closed_until(home) : HEIGHT_NONE;
}

/* Ends the agent that has made the upgrade final. Only a new one follows the new chain, which it
 * needs in order to reopen the node. */
static void on_agent_finished(void *owner)
{
    struct foreground_run *foreground = owner;
    foreground->needs_agent = find_closed_mempool(foreground).n > 0;
    foreground->is_final = foreground->needs_agent;
    on_upgrade_ended(foreground);
}

static bool needs_new_agent(void *owner)
{
    return ((const struct foreground_run *)owner)->needs_agent;
}

/* Returns a new reference to the history's entry for this upgrade, or for the latest if none was
 * seen. Returns NULL if there is none. */
static json_t *read_history_entry(const struct foreground_run *foreground)
{
    json_t *list = history_read(settings_text(foreground->settings, SETTING_AGENT_DIR), NULL);
    json_t *found = NULL;
    for (size_t i = json_array_size(list); i-- > 0 && !found;)
        if (!*foreground->name ||
            strcmp(in_text(json_array_get(list, i), "name"), foreground->name) == 0)
            found = json_incref(json_array_get(list, i));
    json_decref(list);
    return found;
}

/* Explains the wait for the reopening, once. If an interrupted command has left that, the upgrade's
 * name comes from the history. */
static void print_reopening_if_new(struct foreground_run *foreground)
{
    if (foreground->has_told_of_reopening)
        return;
    json_t *entry = read_history_entry(foreground);
    if (!*foreground->name)
        text_fit(foreground->name, sizeof foreground->name, "%s", in_text(entry, "name"));
    json_decref(entry);
    foreground->has_told_of_reopening = true;
    print_with_time("In its turn the node is restarted once more, so that it accepts transactions "
                    "again; leave this command running.");
}

/* Checks the upgrade's state: prints a new step, asks about the genesis, or ends the loop when the
 * upgrade is over and the node accepts transactions. It also ends for a further upgrade, which this
 * command must not install unasked. */
static int on_poll_timer(zloop_t *loop, int timer, void *owner)
{
    struct foreground_run *foreground = owner;
    struct upgrade_report upgrade;
    (void)loop, (void)timer;
    report_collect(foreground->agent, &upgrade);
    bool is_over = foreground->is_final || upgrade.subject == REPORT_MEMPOOL ||
                   upgrade_is_idle(foreground->agent);
    bool has_further_upgrade =
        (upgrade.subject == REPORT_LADDER || upgrade.subject == REPORT_ROLLING) &&
        strcmp(upgrade.name, foreground->name) != 0;
    if (is_over && !has_further_upgrade && upgrade_is_reopening(foreground->agent)) {
        print_reopening_if_new(foreground);
    } else if (is_over) {
        on_upgrade_ended(foreground);
    } else if (upgrade.subject != REPORT_NOTHING) {
        text_fit(foreground->name, sizeof foreground->name, "%s", upgrade.name);
        print_step_if_new(foreground, &upgrade);
        confirm_genesis_if_needed(foreground, &upgrade);
    }
    report_release(&upgrade);
    return 0;
}

/* Prints how the upgrade has ended according to its history entry, and returns the exit status. */
static enum command_status print_upgrade_result(const struct foreground_run *foreground,
                                                const json_t *entry)
{
    const char *verdict = in_text(entry, "verdict"), *runs = in_text(entry, "runs");
    bool passed = strcmp(verdict, "pass") == 0;
    if (!*foreground->name) {
        print_with_time("No upgrade is scheduled.%s%s%s%s", *verdict ? " The latest was " : "",
                        in_text(entry, "name"), *verdict ? ": " : "", verdict);
        return COMMAND_REFUSED;
    }
    if (passed)
        print_with_time("%s is running, and is final.", foreground->name);
    else
        print_with_time("%s has failed: %s. The network continues with %s.", foreground->name,
                        in_text(entry, "reason"), *runs ? runs : "the previous version");
    print_with_time(
        "The node keeps running. No agent takes care of it until you start one: `stagger run`, "
        "or the service.");
    return passed ? COMMAND_DONE : COMMAND_FAILED;
}

/* Prints the upgrade's result, or that the command was interrupted. Returns the exit status. */
static enum command_status on_agent_stopped(void *owner)
{
    const struct foreground_run *foreground = owner;
    json_t *entry = foreground->over ? read_history_entry(foreground) : NULL;
    enum command_status status = COMMAND_FAILED;
    if (foreground->over)
        status = print_upgrade_result(foreground, entry);
    else
        print_with_time("Interrupted. Start this or the agent again: it continues where it was. "
                        "Until then the node stays as it is.");
    struct height closed_until = find_closed_mempool(foreground);
    if (closed_until.n > 0)
        print_with_time("The node accepts no transactions until `stagger upgrade run` or the agent "
                        "reopens it. To do that by hand after block %" PRIu64 ", set [mempool] "
                        "size in config.toml to the value in its comment, and restart the node.",
                        closed_until.n);
    json_decref(entry);
    return status;
}

/* --- starting the agent --- */

/* Routes the agent's log and the end of its upgrade to this command, before the agent is
 * created. */
static void on_agent_configured(void *owner, struct agent_config *config)
{
    struct foreground_run *foreground = owner;
    foreground->loop = config->loop;
    config->notify = NULL;
    config->say = on_agent_logged;
    config->say_of_upgrade = on_upgrade_logged;
    config->anew = on_agent_finished;
    config->vouches = true;
    config->owner = foreground;
}

/* Starts the timer that follows the upgrade's progress. */
static void on_agent_started(void *owner, struct agent *agent)
{
    struct foreground_run *foreground = owner;
    foreground->agent = agent;
    foreground->over = foreground->needs_agent = false;
    zloop_timer(foreground->loop, POLL_MS, 0, on_poll_timer, foreground);
}

static int run_upgrade_in_foreground(struct command_call *call)
{
    static const struct run_way callbacks = {on_settings_read, on_agent_configured,
                                             on_agent_started, needs_new_agent, on_agent_stopped};
    lean_begin();
    return run_agent(call, &callbacks);
}

static const struct command_option options[] = {
    {"digest", "HEX",
     "SHA-256 of the next chain's genesis, as others have it; without it you are asked, "
     "if too few agents can compare it",
     offsetof(struct foreground_run, digest), .take = parse_digest_option},
    {0}};
/* Declares that the command writes backups and installs binaries, for dropping privileges. */
static struct command_needs list_needs(const struct command_call *call)
{
    (void)call;
    return (struct command_needs){.backups = true, .binaries = true};
}

static const struct command_input input = {
    .options = options,
    .wishes = sizeof(struct foreground_run),
    .settings = (const enum setting[]){0, UP_TO, SETTING_COUNT - 1, SETTING_COUNT},
    .rights = COMMAND_AS_AGENT,
    .list_needs = list_needs};

const struct command upgrade_run = {
    "upgrade run",
    "Takes this host through the next upgrade, in the foreground, and prints each step: it waits\n"
    "until the chain halts, and starts the new version. On KIRA it also makes and compares the\n"
    "next genesis if the upgrade needs one, and returns to the old version with the others if the\n"
    "new one makes no blocks. It ends when the node accepts transactions again. It does the work\n"
    "of `stagger run` with upgrade.mode = auto, and replaces it: only one of the two can run.\n\n"
    "Exit status 0: the new version is final; 4: it was abandoned, or this command was\n"
    "interrupted; 2: no upgrade is scheduled. Ctrl-C is safe at any moment: "
    "start it again, and it\n"
    "continues.",
    run_upgrade_in_foreground, .input = &input};
