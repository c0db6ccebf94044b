/* `stagger run`: the agent as a process. What it does stands in agent.h; here are its settings, its log, the signals and
 * the service manager. */
#include <assert.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/aside.h"
#include "node/base/log_writer.h"
#include "node/base/wake.h"
#include "node/chain/session.h"
#include "node/command/no_agent.h"
#include "node/command/run.h"
#include "node/command/check.h"
#include "node/control/control.h"
#include "node/base/json_value.h"
#include "node/base/lean.h"
#include "node/base/stderr.h"
#include "node/driver/remedy.h"
#include "node/home/node_user.h"
#include "node/keys/account_open.h"
#include "node/notify/notify.h"
#include "node/settings/snapshot.h"
#include "node/setup/handover.h"
#include "node/base/signals.h"
#include "proto/base/utc.h"
#include "node/base/rights.h"
#include "node/settings/print.h"

#define LOG_AGAIN_MS 200
#define COMMAND "run"
#define LEAN_FIRST_MS 5000 /* when the start is over, as a rule */
#define LEAN_MS 60000
#define NODE_USER_MS 5000
#define VERSIONS_MAX 1000 /* of the settings, by SIGHUP */

struct run {
    const struct run_way *way;
    const struct command_call *call;
    /* Parts of the agent hold on to the settings that they began with, so none goes before the end. */
    struct settings *settings[VERSIONS_MAX];
    uint32_t version;
    bool journal; /* standard error is systemd's journal */
    zloop_t *loop;
    struct signals *signals;
    struct agent *agent;
    struct control_socket socket;
    bool is_log_due; /* a timer is set for lines that standard error has not taken */
    bool anew;       /* it is to begin once more */
};

/* --- the log --- */

static int on_log_due(zloop_t *loop, int timer, void *owner)
{
    struct run *run = owner;
    (void)timer;
    run->is_log_due = !log_writer_flush(false);
    if (run->is_log_due)
        zloop_timer(loop, LOG_AGAIN_MS, 1, on_log_due, run);
    return 0;
}

static void on_say(void *owner, enum coord_level level, const char *text)
{
    static const int syslog[] = {
        [LEVEL_DEBUG] = 7, [LEVEL_INFO] = 6, [LEVEL_UNUSUAL] = 4, [LEVEL_BROKEN] = 3};
    struct run *run = owner;
    char now[UTC_TEXT_MAX], line[PIPE_BUF];
    if (run->journal)
        snprintf(line, sizeof line, "<%d>%s", syslog[level], text);
    else
        snprintf(line, sizeof line, "%s %s: %s", utc_text(zclock_time(), now),
                 setting_row(SETTING_AGENT_LOG)->choices[level], text);
    log_writer_put(line);
    if (run->loop && !run->is_log_due)
        (void)on_log_due(run->loop, 0, run);
}

/* Ends the loop; serve() begins another one. */
static void on_anew(void *owner)
{
    struct run *run = owner;
    run->anew = true;
    zloop_timer(run->loop, 0, 1, loop_end, run);
}

static void on_notify(void *owner, const char *state)
{
    (void)owner;
    notify_tell(state);
}

/* --- signals --- */

static void say_the_rest(struct run *run, const struct settings *fresh)
{
    char line[200];
    for (enum setting i = 0; i < SETTING_COUNT; i++) {
        bool is_learnt = i == SETTING_CHAIN_KIND && settings_is_default(fresh, i);
        if (setting_is_live(i) || is_learnt || settings_same(run->settings[0], fresh, i))
            continue;
        snprintf(line, sizeof line,
                 "%s.%s has changed: it takes effect when the agent is restarted",
                 setting_row(i)->section, setting_row(i)->key);
        on_say(run, LEVEL_UNUSUAL, line);
    }
}

static bool is_settled(const struct run *run, struct settings *settings, struct fault *fault)
{
    return !run->way->settle || run->way->settle(run->call->wishes, settings, fault);
}

/* NULL: what is wrong has been said. */
static struct settings *settings_again(const struct run *run)
{
    struct command_call again = *run->call;
    if (command_read(&again) && is_settled(run, again.settings, &again.fault))
        return again.settings;
    stderr_say(again.command->name, "%s", again.fault.text);
    settings_destroy(&again.settings);
    return NULL;
}

static void reload(struct run *run)
{
    struct fault fault;
    char line[FAULT_MAX + 40];
    if (run->version + 1 == VERSIONS_MAX) {
        on_say(run, LEVEL_UNUSUAL, "the settings were read too often; restart the agent");
        return;
    }
    struct settings *fresh = settings_again(run);
    if (!fresh) {
        on_say(run, LEVEL_UNUSUAL, "the settings are unchanged");
        return;
    }
    struct settings *merged = settings_merge(run->settings[0], fresh, setting_is_live, &fault);
    if (merged && agent_reload(run->agent, merged, &fault)) {
        run->settings[++run->version] = merged;
        say_the_rest(run, fresh);
    } else {
        snprintf(line, sizeof line, "%s; the settings are unchanged", fault.text);
        on_say(run, LEVEL_UNUSUAL, line);
        settings_destroy(&merged);
    }
    settings_destroy(&fresh);
}

static bool on_signal(void *owner, int number)
{
    struct run *run = owner;
    if (number != SIGHUP) {
        notify_tell("STOPPING=1");
        return false;
    }
    notify_tell("RELOADING=1");
    reload(run);
    notify_tell("READY=1");
    return true;
}

/* --- memory --- */

static int on_lean(zloop_t *loop, int timer, void *owner)
{
    (void)timer;
    lean_now();
    zloop_timer(loop, LEAN_MS, 1, on_lean, owner);
    return 0;
}

/* --- the node's user --- */

/* Remembers as whom the node runs. An agent that was started as root becomes root again if the node does run so, since no other user
 * could back up its data. */
static int on_node_user_due(zloop_t *loop, int timer, void *owner)
{
    const struct run *run = owner;
    struct fault fault;
    (void)loop, (void)timer;
    if (home_record_node_user(run->settings[0]) &&
        !rights_lower((struct rights_owner){.uid = 0}, &fault))
        on_say(owner, LEVEL_UNUSUAL, fault.text);
    return 0;
}

/* --- life --- */

static bool open_all(struct run *run, struct fault *fault)
{
    const struct run_way *way = run->way;
    struct agent_config config = {.settings = run->settings[run->version],
                                  .notify = on_notify,
                                  .say = on_say,
                                  .anew = on_anew,
                                  .socket = &run->socket,
                                  .list_old_units = handover_list_for_agent,
                                  .owner = run};
    zsys_handler_set(NULL); /* signals are ours */
    run->loop = zloop_new();
    if (!run->loop)
        return fault_set(fault, "out of memory");
    notify_watch(run->loop);
    run->signals = signals_create(run->loop, on_signal, run);
    if (!run->signals)
        return fault_set(fault, "out of memory, or of file descriptors (ulimit -n)");
    config.loop = run->loop;
    if (way->begin)
        way->begin(run->call->wishes, &config);
    run->agent = agent_create(&config, fault);
    if (run->agent && way->begun)
        way->begun(run->call->wishes, run->agent);
    return run->agent != NULL;
}

static void close_all(struct run *run)
{
    agent_destroy(&run->agent);
    signals_destroy(&run->signals);
    zloop_destroy(&run->loop);
    run->is_log_due = false;
}

/* No file, and nobody who signs: it was typed before anything was set up. */
static bool is_set_up(const struct settings *settings, struct fault *fault)
{
    bool unnamed;
    enum setting way;
    return settings_file(settings, &unnamed) || settings_watches_only(settings) ||
           settings_role(settings) == ROLE_FOLLOWER || account_way(settings, &way, fault) ||
           fault_set(
               fault,
               "no configuration was found: `stagger setup` finds the node on this host and writes "
               "one; or name one with --config");
}

/* `systemctl stop` itself prints nothing; `systemctl status` shows the last lines. */
static void say_what_is_left(struct run *run)
{
    const struct advice_text left =
        advice_describe(remedy_warn_node_outlives_agent(run->settings[run->version]));
    if (*left.text)
        on_say(run, LEVEL_INFO, left.text);
}

static enum command_status serve(struct run *run, struct fault *fault)
{
    bool anew, good;
    run->journal = stderr_is_journal();
    do {
        run->anew = false;
        good = open_all(run, fault);
        if (good) {
            zloop_timer(run->loop, LEAN_FIRST_MS, 1, on_lean, run);
            (void)on_node_user_due(run->loop, 0, run);
            if (rights_can_be_root())
                zloop_timer(run->loop, NODE_USER_MS, 0, on_node_user_due, run);
            aside_mark_loop(true);
            (void)zloop_start(run->loop);
            aside_mark_loop(false);
        }
        /* closing may run the loop once more: what it asks for then comes too late */
        anew = run->way->goes_on ? run->way->goes_on(run->call->wishes) : run->anew;
        close_all(run);
    } while (good && anew);
    control_close_socket(&run->socket);
    (void)log_writer_flush(true);
    if (!good)
        return COMMAND_USAGE;
    *fault->text = '\0'; /* what the agent has tried as it began */
    say_what_is_left(run);
    (void)log_writer_flush(true);
    return run->way->ended ? run->way->ended(run->call->wishes) : COMMAND_DONE;
}

/* Asks the node for the kind of its chain, unless that is set. A configuration with an account is
 * for a chain with a pause, whatever the node's application is called. */
static void learn_chain_kind(struct settings *settings)
{
    static const enum setting asked_with[] = {SETTING_CHAIN_NODE, SETTING_CHAIN_OTHERS,
                                              SETTING_CHAIN_CA_FILE, SETTING_COUNT};
    struct fault unused;
    if (!settings_is_default(settings, SETTING_CHAIN_KIND))
        return;
    struct settings *learnt = settings_part(settings, asked_with, &unused);
    if (!learnt)
        return;
    zsys_handler_set(NULL); /* signals are ours */
    session_learn_kind(learnt);
    session_recall_kind(learnt, settings); /* after a boot, no node might answer */
    if (!settings_watches_only(learnt) || !settings_name_account(settings))
        (void)!settings_copy(settings, learnt, SETTING_CHAIN_KIND, &unused);
    settings_destroy(&learnt);
}

int run_agent(struct command_call *call, const struct run_way *way)
{
    struct run *run = calloc(1, sizeof *run);
    enum command_status status = COMMAND_USAGE;
    assert(run);
    run->way = way;
    run->call = call;
    run->settings[0] = call->settings;
    if (is_settled(run, call->settings, &call->fault) &&
        no_agent_check_user_may_run(call->settings, call->command->name, &call->fault) &&
        is_set_up(call->settings, &call->fault)) {
        learn_chain_kind(call->settings);
        status = serve(run, &call->fault);
    }
    for (uint32_t i = 1; i <= run->version; i++)
        settings_destroy(&run->settings[i]);
    free(run);
    return (int)status;
}

/* --- --check-config --- */

static void on_checked(void *owner, enum check_topic topic, enum check_remark remark,
                       const char *line, [[maybe_unused]] bool has_command)
{
    (void)owner, (void)topic;
    stderr_say(COMMAND, "%s%s", remark_is_fault(remark) ? "" : "note: ", line);
}

struct wishes {
    bool check, print;
};

static int obey(struct command_call *call)
{
    static const struct run_way service = {.settle = NULL};
    const struct wishes *wishes = call->wishes;
    if (!wishes->print && !wishes->check)
        return run_agent(call, &service);
    if (wishes->print)
        settings_print_for_driver(call->settings, runtime_driver(call->settings)->keeps_tree,
                                  stdout);
    if (!wishes->check)
        return COMMAND_DONE;
    if (check_config_as_agent(call->settings, on_checked, NULL) > 0)
        return COMMAND_USAGE;
    if (!wishes->print)
        puts("ok");
    return COMMAND_DONE;
}

static const struct command_option options[] = {
    {"check-config", NULL, "check everything that can be checked without the network, and exit",
     .at = offsetof(struct wishes, check)},
    {"print-config", NULL, "print each setting and where it comes from, without secrets, and exit",
     .at = offsetof(struct wishes, print)},
    {0}};
static struct command_needs list_needs(const struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    return (struct command_needs){.only_asks = wishes->check || wishes->print,
                                  .backups = true,
                                  .binaries = !wishes->check && !wishes->print};
}

static const struct command_input input = {
    .options = options,
    .settings = (const enum setting[]){0, UP_TO, SETTING_COUNT - 1, SETTING_COUNT},
    .wishes = sizeof(struct wishes),
    .rights = COMMAND_AS_AGENT,
    .list_needs = list_needs};

static const struct command command = {
    COMMAND,
    "Runs the agent: it stays next to one node and takes its turns. `stagger reboot`, `pause`,\n"
    "`hold` and others tell it what to do, and `stagger status` shows what it is doing.\n\n"
    "SIGHUP reads [limits], chain.others, agent.log and agent.expected again; other settings need\n"
    "a restart of the agent. SIGTERM and SIGINT stop the agent, at any moment: the next start\n"
    "finishes what it was doing.",
    obey, .input = &input};

int command_run(int argc, char **argv)
{
    lean_begin();
    return command_do(&command, argc, argv);
}
