/* `stagger host reboot`, `pause` and `unpause`: one command for all agents of this host. */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/spawn.h"
#include "node/command/host_pause.h"

#define USUAL_REBOOT_COMMAND "systemctl reboot"
#define DAY_MS INT64_C(86400000)
#define PROGRAM_MS 60000
#define SHUTDOWN_MS 3000 /* a host that is going down ends this command by then */

enum { REBOOT = 1, PAUSE = 2, UNPAUSE = 4 };

struct wishes {
    struct host_pause pause;
    const char *reboot_command;
    bool wait;
};

/* --- the host's agents --- */

static bool add_member(struct host_pause *pause, const char *config, struct fault *fault)
{
    if (pause->count == HOST_AGENTS_MAX)
        return fault_set(fault, "more than %d configurations", HOST_AGENTS_MAX);
    snprintf(pause->members[pause->count++].config, SETTINGS_PATH_MAX, "%s", config);
    return true;
}

/* Adds each NAME.conf in the folder of `config`, except the example that the package installs. */
static bool add_folder(struct host_pause *pause, const char *config, struct fault *fault)
{
    char pattern[2 * SETTINGS_PATH_MAX + 8];
    const char *slash = strrchr(config, '/');
    size_t length = 0;
    glob_t found;
    for (const char *c = config; slash && c <= slash && c < config + SETTINGS_PATH_MAX; c++) {
        if (strchr("*?[\\", *c))
            pattern[length++] = '\\';
        pattern[length++] = *c;
    }
    snprintf(pattern + length, sizeof pattern - length, "*.conf");
    int result = glob(pattern, GLOB_ERR, NULL, &found);
    bool is_denied = result == GLOB_ABORTED && errno == EACCES, good = true;
    for (size_t i = 0; result == 0 && good && i < found.gl_pathc; i++)
        good = settings_is_example(found.gl_pathv[i], found.gl_pathv[i]) ||
               add_member(pause, found.gl_pathv[i], fault);
    globfree(&found);
    if (is_denied)
        return fault_set(fault, "%.200s: this user cannot read it; run the command with sudo",
                         pattern);
    return good && (pause->count > 0 ||
                    fault_set(fault, "%.200s: no agent is set up here: `stagger setup`", pattern));
}

/* Lists the configurations that the command line names, or else those next to the usual one. */
static bool list_members(struct command_call *call)
{
    struct host_pause *pause = &((struct wishes *)call->wishes)->pause;
    char installed[SETTINGS_PATH_MAX];
    pause->command = call->command->name;
    for (int i = 0; i < call->word_count; i++)
        if (!add_member(pause, call->words[i], &call->fault))
            return false;
    if (pause->count > 0)
        return true;
    if (!call->config && !settings_installed(installed))
        return fault_set(&call->fault, "this stagger is not installed: name the configurations");
    if (!call->config || disk_allows(call->config, F_OK))
        return add_folder(pause, call->config ? call->config : installed, &call->fault);
    return disk_fault(call->config, &call->fault);
}

/* --- programs --- */

/* Runs a program as the caller, and returns its status as spawn_status() does: INT_MIN if it has
 * not ended in time. One that cannot be started has status 127, as in a shell. */
static int run_program(char *const *words, int output)
{
    char **environment = spawn_environment((char *const[]){NULL});
    const struct spawn spawn = {
        .argv = words, .environment = environment, .output = output, .held = -1};
    struct identity child;
    int OPENED process = environment ? spawn_run(&spawn, &child) : -1;
    free(environment);
    if (process < 0)
        return 127;
    (void)poll(&(struct pollfd){process, POLLIN, 0}, 1, PROGRAM_MS);
    return spawn_status(child.pid);
}

/* Returns whether `systemctl QUESTION SERVICE` says yes. */
static bool ask_systemd(const char *question, char *service)
{
    char program[] = "systemctl", verb[16];
    int OPENED nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    snprintf(verb, sizeof verb, "%s", question);
    return run_program((char *const[]){program, verb, service, NULL}, nowhere) == 0;
}

/* Fails if an agent runs as a service that the boot would not start, since only the agent returns
 * its validator. */
static bool check_services_enabled(const struct host_pause *pause, struct fault *fault)
{
    char service[SETTINGS_SERVICE_MAX];
    for (uint32_t i = 0; i < pause->count; i++)
        if (settings_service(pause->members[i].config, service) &&
            ask_systemd("is-active", service) && !ask_systemd("is-enabled", service))
            return fault_set(fault,
                             "%s would not start after the reboot, and its node would not return: "
                             "`systemctl enable %s`",
                             service, service);
    return true;
}

/* --- the commands --- */

static enum command_status take_all_out(struct wishes *wishes)
{
    host_pause_hold_signals();
    return host_pause_take_all_out(&wishes->pause);
}

/* Runs the command that reboots. The pauses end only if it has surely failed: a node that returns
 * while the host goes down would be missed without a turn. */
static int reboot_host(struct command_call *call, char *const *words)
{
    struct host_pause *pause = &((struct wishes *)call->wishes)->pause;
    char how[80];
    puts("rebooting this host; afterwards the agents end these pauses by themselves");
    (void)fflush(stdout);
    int status = run_program(words, STDERR_FILENO);
    if (status == 0)
        return COMMAND_DONE;
    int signal_number = status > 0 ? host_pause_await_signal(SHUTDOWN_MS) : 0;
    if (status < 0 || signal_number == SIGTERM || signal_number == SIGHUP)
        return command_fail(call, COMMAND_FAILED,
                            "%.100s has not reported success, and all stay paused; if this host "
                            "does not reboot, run `stagger host unpause`",
                            words[0]);
    spawn_status_text(status, how, sizeof how);
    stderr_say(pause->command, "this host does not reboot: %.100s %s", words[0], how);
    host_pause_undo(pause);
    return COMMAND_FAILED;
}

static int run_host_reboot(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    const char *line = wishes->reboot_command ? wishes->reboot_command : USUAL_REBOOT_COMMAND;
    char path[PATH_MAX];
    wishes->pause.until_boot = true;
    if (!wishes->pause.reason)
        wishes->pause.reason = "no reason given";
    if (!list_members(call))
        return COMMAND_USAGE;
    if (!check_services_enabled(&wishes->pause, &call->fault))
        return COMMAND_REFUSED;
    char **words = settings_words(line, &call->fault);
    if (!words)
        return COMMAND_USAGE;
    int status = words[0] && spawn_find(words[0], path)
                     ? (int)take_all_out(wishes)
                     : command_fail(call, COMMAND_USAGE,
                                    "there is no program \"%.100s\": pass the command that reboots "
                                    "this host with --reboot-command",
                                    words[0] ? words[0] : "");
    if (status == COMMAND_DONE)
        status = reboot_host(call, words);
    free(words);
    return status;
}

static int run_host_pause(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    if (!wishes->pause.reason)
        return command_fail(call, COMMAND_USAGE,
                            "--reason is missing; say in a few words why you take the nodes down");
    if (!list_members(call))
        return COMMAND_USAGE;
    enum command_status status = take_all_out(wishes);
    if (status == COMMAND_DONE)
        puts("all nodes of this host can go down now; `stagger host unpause` ends that");
    return (int)status;
}

static int run_host_unpause(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    if (wishes->pause.timeout_ms > 0 && !wishes->wait)
        return command_fail(call, COMMAND_USAGE, "--timeout needs --wait");
    if (!list_members(call))
        return COMMAND_USAGE;
    host_pause_hold_signals();
    return (int)host_pause_return_all(&wishes->pause, wishes->wait);
}

/* --- the command line --- */

static bool take_reason(void *at, const char *value, struct fault *fault)
{
    json_t *text = json_string(value); /* NULL if it is not UTF-8 */
    bool good = text && *value && strlen(value) <= HOST_REASON_MAX;
    for (const char *c = value; *c; c++)
        good = good && !iscntrl((unsigned char)*c);
    json_decref(text);
    *(const char **)at = value;
    return good || fault_set(fault, "expected one line of 1 to %d bytes of text", HOST_REASON_MAX);
}

static const struct command_option options[] = {
    {"reason", "TEXT", "why you take the nodes down; kept in the journals",
     offsetof(struct wishes, pause.reason), take_reason, .only = REBOOT | PAUSE},
    {"expected", "TIME", "how long the host will be down; default agent.expected of each agent",
     offsetof(struct wishes, pause.expected_ms), .only = REBOOT | PAUSE,
     .rule = {VALUE_DURATION, 1, 29 * DAY_MS, NULL}},
    {"patience", "TIME",
     "how long a node that is out waits for the other chains, before all return; default 10m, "
     "and longer if a node is in a group",
     offsetof(struct wishes, pause.patience_ms), .only = REBOOT | PAUSE,
     .rule = {VALUE_DURATION, 1, DAY_MS, NULL}},
    {"reboot-command", "COMMAND", "the command that reboots; default " USUAL_REBOOT_COMMAND,
     offsetof(struct wishes, reboot_command), take_filled, .only = REBOOT},
    {"wait", NULL, "wait until all are back, and show progress", offsetof(struct wishes, wait),
     .only = UNPAUSE},
    {"timeout", "TIME", "give up after this time, and exit with status 4",
     offsetof(struct wishes, pause.timeout_ms), .rule = {VALUE_DURATION, 1, 365 * DAY_MS, NULL}},
    {0}};

/* The configuration is only named here, and not read: host_agent.h. */
static const struct command_input input = {.options = options,
                                           .wishes = sizeof(struct wishes),
                                           .writes_config = true,
                                           .rights = COMMAND_AS_CALLER};

#define WHICH_AGENTS                                                                               \
    "\n\nThe agents are those of the configurations that you name, by default of all *.conf in "   \
    "/etc/stagger,\nor in the folder of --config."
#define ALL_OR_NONE                                                                                \
    " Chains that have to wait are asked first. After a\nrefusal, --patience, --timeout or "       \
    "Ctrl-C, the pauses that it has asked for are ended."

static const struct command commands[] = {
    {"host reboot",
     "Pauses all agents of this host, each in its turn, and then reboots the host. They return by\n"
     "themselves afterwards." ALL_OR_NONE WHICH_AGENTS,
     run_host_reboot, &input, .bit = REBOOT, .operand = "[CONFIG...]", .most = HOST_AGENTS_MAX},
    {"host pause",
     "Pauses all agents of this host, each in its turn, and returns when all nodes can go down.\n"
     "They stay out until `stagger host unpause`." ALL_OR_NONE WHICH_AGENTS,
     run_host_pause, &input, .bit = PAUSE, .operand = "[CONFIG...]", .most = HOST_AGENTS_MAX},
    {"host unpause", "Ends the maintenance of every agent of this host." WHICH_AGENTS,
     run_host_unpause, &input, .bit = UNPAUSE, .operand = "[CONFIG...]", .most = HOST_AGENTS_MAX}};

static const struct command_family family = {
    .begin = "usage: stagger host COMMAND [OPTIONS]\n\nAll agents of this host at once, for a host "
             "with several chains.\n",
    .end = "\n`stagger host COMMAND --help` lists the options of a command.",
    .columns = 8,
    .expected = "expected reboot, pause or unpause",
    .list = {{commands, "pause all, reboot the host, and let them return"},
             {commands + 1, "pause all for a maintenance"},
             {commands + 2, "end every maintenance"}}};

const struct command command_host = {"host", .family = &family};
