/* The driver "command": whatever the operator's commands do. What they reboot may be the host that we run on. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/identity.h"
#include "node/base/packages.h"
#include "node/base/stall.h"
#include "node/base/wake.h"
#include "node/driver/binary_command.h"
#include "node/home/places.h"
#include "node/runtime/node_progress.h"
#include "proto/base/input.h"
#include "proto/base/shown.h"
#include "node/home/databases.h"

#define HEALTH_MS 30000      /* between two looks */
#define HEALTH_START_MS 1000 /* while a start is waited for */
#define GONE_MS 20000 /* without a process on the databases, after which a start has failed */
#define PACKAGES_MS 1000
#define HOLDER_MS 250
#define BOOT_PREFIX "boot:"

enum doing {
    DOING_NOTHING,
    DOING_LOOK, /* whether there is anything to start */
    DOING_COMMAND,
    DOING_HEALTH,
    DOING_PACKAGES, /* the reboot waits for them */
    DOING_REBOOT,
    DOING_HOLDER, /* it is not known yet which process has the databases */
};

struct command {
    struct runtime *runtime;
    const struct settings *settings;
    const struct runtime_facts *facts;
    const struct runtime_job *job;
    enum doing doing;
    int64_t packages_ms; /* for how long the reboot has waited for them */
    bool asking;         /* command.health is being run, */
    bool stale;          /* and what it will say is of the time before the step */
    enum runtime_health health;
    int64_t deadline_ms; /* by stall_read_awake_ms(), as held_ms */
    int outdated_pid; /* of the node that was to be stopped, or ran before a version was installed; 0: none, -1: not known */
    int first_pid;    /* of the first node that has locked the databases after the start; 0: none */
    struct node_progress progress; /* of that node, at an upgrade's height */
    bool expects_node; /* since an installation or a start, until command.health succeeds */
    bool was_running;  /* a process held the databases before this step's start */
    bool owes_start;   /* the latest command has changed the version, and can have started it */
    int64_t held_ms;   /* when the node was started, or last seen on its databases */
    bool hurried;      /* nobody waits for this step's end */
    bool stopped;      /* by the step before: there is nothing left to stop */
    void (*after_holder)(struct command *command);
    struct wake *wake;
};

static void forget_job(struct command *command)
{
    command->job = NULL;
    command->doing = DOING_NOTHING;
    if (settings_given(command->settings, SETTING_COMMAND_HEALTH))
        wake_set(command->wake, HEALTH_MS);
    else
        wake_stop(command->wake);
}

static void end(struct command *command, bool ok, const char *text)
{
    forget_job(command);
    runtime_ended(command->runtime, ok, "%s", text);
}

static int64_t timeout_ms(const struct command *command)
{
    return settings_ms(command->settings, SETTING_HOOKS_TIMEOUT);
}

static void health_set(struct command *command, enum runtime_health health, const char *text)
{
    command->health = health;
    runtime_changed(command->runtime, "%s", text);
}

/* --- health --- */

static void health_ask(struct command *command);
static void start(struct command *command);
static void start_unless_running(struct command *command);

/* Returns the pid of the node that holds the databases, or 0, or DATABASES_HOLDER_NOT_KNOWN. That takes none of the commands. */
static int find_node_pid(const struct command *command)
{
    const char *home = place_home(command->settings);
    return home ? databases_look_for_holder(home) : 0;
}

/* Returns true if it is not known yet which process has the databases, and then calls `again` in a
 * moment. What a command is to do, or must have done, depends on that process. */
static bool awaits_holder(struct command *command, void (*again)(struct command *command))
{
    if (find_node_pid(command) != DATABASES_HOLDER_NOT_KNOWN)
        return false;
    command->doing = DOING_HOLDER;
    command->after_holder = again;
    wake_set(command->wake, HOLDER_MS);
    return true;
}

/* While a node is expected or on trial, the process that holds the databases is that node: even if a
 * hook, a package or a supervisor has started it, and however slow it is to answer. Only an outdated one has
 * to leave. At other times it can be any program of the operator's. */
static bool holds_databases(void *driver)
{
    const struct command *command = driver;
    int pid = find_node_pid(command);
    return (command->expects_node || life_keeps_previous(command->facts->life)) && pid > 0 &&
           pid != command->outdated_pid && command->outdated_pid != DATABASES_HOLDER_NOT_KNOWN;
}

/* Returns whether the new version is busy and has not opened its RPC yet. In a turn its trial
 * knows that. At an upgrade's height the trial begins only after the start. */
static bool is_new_version_busy(struct command *command)
{
    if (!command->job->is_switch)
        return command->facts->is_migrating;
    return command->facts->is_silent &&
           node_progress_is_active(&command->progress, 0, place_home(command->settings));
}

/* Returns whether the node that was started is still migrating. One that crashes and is restarted
 * again and again looks busy too, but has a new pid. */
static bool is_still_migrating(struct command *command)
{
    int pid = find_node_pid(command);
    if (command->first_pid <= 0)
        command->first_pid = pid;
    return pid > 0 && pid == command->first_pid && is_new_version_busy(command);
}

/* Returns whether the node that was started has exited. One that was never seen can be slow to open
 * its databases, unless its log has a failure. At a halt no time is given for that. */
static bool has_started_node_exited(struct command *command)
{
    const char *home = place_home(command->settings);
    if (!home || find_node_pid(command) > 0 || databases_are_locked(home))
        command->held_ms = stall_read_awake_ms();
    return stall_read_awake_ms() - command->held_ms >= GONE_MS &&
           (command->first_pid > 0 || command->facts->has_logged_failure || command->job->upgrade);
}

static void on_health_start(struct command *command, bool ok, const char *text)
{
    if (is_still_migrating(command))
        command->deadline_ms = stall_read_awake_ms() + timeout_ms(command);
    if (ok) {
        health_set(command, RUNTIME_UP, "the node runs");
        end(command, true, "started, and command.health reports that it is running");
    } else if (command->hurried || stall_read_awake_ms() >= command->deadline_ms ||
               has_started_node_exited(command)) {
        health_set(command, RUNTIME_DOWN, text);
        end(command, false, text);
    } else if (command->was_running && find_node_pid(command) == 0) {
        command->health = RUNTIME_DOWN;
        start_unless_running(command);
    } else {
        wake_set(command->wake, HEALTH_START_MS);
    }
}

/* Returns whether the node neither answers nor holds its databases. That outweighs command.health,
 * which might only look at a supervisor or a proxy. Locks that cannot be seen prove nothing. */
static bool is_node_seen_down(const struct command *command)
{
    const char *home = place_home(command->settings);
    return home && command->facts->is_silent && databases_can_see_locks(home) &&
           !databases_are_locked(home) && find_node_pid(command) == 0;
}

static void on_health(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    bool stale = command->stale;
    command->asking = command->stale = false;
    command->expects_node &= !ok || stale;
    if ((command->doing == DOING_HEALTH || command->doing == DOING_LOOK) && stale) {
        health_ask(command);
    } else if (command->doing == DOING_LOOK && ok &&
               (command->owes_start || is_node_seen_down(command))) {
        command->was_running = true;
        start(command);
    } else if (command->doing == DOING_LOOK && ok) {
        end(command, true, "command.health reports that it is already running");
    } else if (command->doing == DOING_LOOK) {
        command->health = RUNTIME_DOWN;
        start_unless_running(command);
    } else if (command->doing == DOING_HEALTH) {
        on_health_start(command, ok, text);
    } else if (command->doing == DOING_NOTHING) {
        bool fell = !ok && command->health == RUNTIME_UP;
        command->health = ok ? RUNTIME_UP : RUNTIME_DOWN;
        (fell ? runtime_fell : runtime_changed)(command->runtime, "%s",
                                                ok ? "the node runs" : text);
        wake_set(command->wake, HEALTH_MS);
    }
}

static void health_ask(struct command *command)
{
    if (command->asking)
        return;
    command->asking = true;
    runtime_run(command->runtime, SETTING_COMMAND_HEALTH, NULL, on_health, command);
}

/* --- steps --- */

/* Returns whether a node that runs before this command must not outlast it. One that an earlier
 * attempt of the installation has started can stay. */
static bool outdates_node(const struct command *command, enum setting setting)
{
    if (setting != SETTING_COMMAND_REINIT)
        return setting != SETTING_COMMAND_START;
    return *command->job->target && settings_given(command->settings, setting) &&
           command->facts->attempt <= 1;
}

static void run(struct command *command, enum setting setting, runtime_run_done *done)
{
    command->doing = DOING_COMMAND;
    command->expects_node = setting != SETTING_COMMAND_STOP;
    command->owes_start = setting == SETTING_COMMAND_REINIT || setting == SETTING_COMMAND_RESTORE;
    if (outdates_node(command, setting))
        command->outdated_pid = find_node_pid(command);
    runtime_run(command->runtime, setting, command->job, done, command);
}

static void on_started(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    if (!ok && !command->was_running) { /* many commands refuse a node that runs */
        end(command, false, text);
        return;
    }
    if (!settings_given(command->settings, SETTING_COMMAND_HEALTH)) {
        health_set(command, RUNTIME_UNKNOWN, "the node was started");
        end(command, true, text);
        return;
    }
    command->doing = DOING_HEALTH;
    command->first_pid = 0;
    command->held_ms = stall_read_awake_ms();
    command->progress = (struct node_progress){.sampled_ms = 0};
    command->deadline_ms = stall_read_awake_ms() + timeout_ms(command);
    health_set(command, RUNTIME_STARTING, "the node was started; waiting for command.health");
    health_ask(command);
}

static void start(struct command *command)
{
    if (awaits_holder(command, start))
        return;
    if (runtime_confirm_start(command->runtime))
        run(command, SETTING_COMMAND_START, on_started);
    else
        forget_job(command);
}

/* Leaves out command.start if a node holds the databases, as someone might run that in a terminal. After an
 * installation or a reboot of the host it runs all the same, as it can have more to start than the node. */
static void start_unless_running(struct command *command)
{
    if (awaits_holder(command, start_unless_running))
        return;
    bool has_booted = command->health == RUNTIME_UNKNOWN &&
                      settings_bool(command->settings, SETTING_COMMAND_REBOOTS_HOST);
    bool runs =
        command->health == RUNTIME_DOWN ? holds_databases(command) : find_node_pid(command) > 0;
    command->was_running = runs;
    if (runs && !has_booted && !command->owes_start)
        on_started(command, true, "the node is already running: it holds its databases");
    else
        start(command);
}

/* A node that is started beside itself ends, and the operator's script may then take it for the one that runs. */
static void look(struct command *command)
{
    command->doing = DOING_LOOK;
    health_ask(command);
}

static void on_restored(void *driver, bool ok, const char *text);

/* What was given up may still run, or have exited by itself: then many a script fails that would stop it. */
static void on_given_up(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    if (ok || runtime_starts_anyway(command->runtime, text))
        run(command, SETTING_COMMAND_RESTORE, on_restored);
    else
        end(command, false, text);
}

static void on_restored(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    if (ok || runtime_starts_unrestored(command->runtime, text))
        start(command);
    else
        end(command, false, text);
}

static void on_stopped(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    command->stopped = ok;
    if (ok)
        health_set(command, RUNTIME_DOWN, "the node was stopped");
    end(command, ok, text);
}

/* The command is through, and the host goes down at any moment. */
static void on_reinstalled(void *driver, bool ok, const char *text)
{
    struct command *command = driver;
    if (!ok || !settings_bool(command->settings, SETTING_COMMAND_REBOOTS_HOST)) {
        end(command, ok, text);
        return;
    }
    command->doing = DOING_REBOOT;
    runtime_progress(command->runtime, -1, "waiting for the reboot of this host");
    wake_set(command->wake, timeout_ms(command));
}

/* True when the step is over or cannot be begun: it was ended. */
static bool rebooted(struct command *command)
{
    char boot[BOOT_ID_MAX], word[BOOT_ID_MAX + sizeof BOOT_PREFIX];
    const char *kept = runtime_kept(command->runtime);
    boot_id_read(boot);
    snprintf(word, sizeof word, BOOT_PREFIX "%s", boot);
    if (!*boot)
        end(command, false,
            "command.reboots_host: /proc/sys/kernel/random/boot_id cannot be read, so a "
            "reboot could not be noticed");
    else if (strncmp(kept, BOOT_PREFIX, strlen(BOOT_PREFIX)) == 0 && strcmp(kept, word) != 0)
        end(command, true, "this host has been rebooted");
    else if (!runtime_keep(command->runtime, word))
        end(command, false,
            "nothing was done: the boot cannot be noted, because the journal cannot be "
            "written");
    else
        return false;
    return true;
}

/* A host that is rebooted while its packages are being installed may not start again. */
static void reinit(struct command *command)
{
    bool boots = settings_bool(command->settings, SETTING_COMMAND_REBOOTS_HOST);
    if (boots && packages_locked() && command->packages_ms < timeout_ms(command)) {
        command->doing = DOING_PACKAGES;
        command->packages_ms += PACKAGES_MS;
        runtime_progress(command->runtime, -1, "packages are being installed: the reboot waits");
        wake_set(command->wake, PACKAGES_MS);
    } else if (boots && packages_locked())
        end(command, false, "packages are still being installed: this host is not rebooted");
    else
        run(command, SETTING_COMMAND_REINIT, on_reinstalled);
}

/* The stop for a second signer waits for nothing. */
static void begin_step(struct command *command)
{
    const struct runtime_job *job = command->job;
    if (!job->is_urgent && awaits_holder(command, begin_step))
        return;
    bool stopped = command->stopped;
    command->stopped = false;
    command->stale = command->asking;
    if (job->step == STEP_STOP)
        run(command, SETTING_COMMAND_STOP, on_stopped);
    else if (job->step == STEP_START && command->health == RUNTIME_UP)
        look(command);
    else if (job->step == STEP_START)
        start_unless_running(command);
    else if (job->only_starts)
        start(command);
    else if (job->step == STEP_RESTORE && !stopped)
        run(command, SETTING_COMMAND_STOP, on_given_up);
    else if (job->step == STEP_RESTORE)
        run(command, SETTING_COMMAND_RESTORE, on_restored);
    else if (job->back)
        run(command, SETTING_COMMAND_RESTORE, on_reinstalled);
    else if (!settings_bool(command->settings, SETTING_COMMAND_REBOOTS_HOST) || !rebooted(command))
        reinit(command);
}

static void step(void *driver, const struct runtime_job *job)
{
    struct command *command = driver;
    assert(!command->job && job->step != STEP_NONE);
    command->job = job;
    command->hurried = command->was_running = false;
    command->packages_ms = 0;
    wake_stop(command->wake);
    begin_step(command);
}

static void on_wake(void *owner)
{
    struct command *command = owner;
    char text[RUNTIME_TEXT_MAX], time[INPUT_DURATION_MAX];
    if (command->doing == DOING_HOLDER) {
        command->after_holder(command);
        return;
    }
    if (command->doing == DOING_PACKAGES) {
        reinit(command);
        return;
    }
    if (command->doing != DOING_REBOOT) {
        health_ask(command);
        return;
    }
    input_duration_text(timeout_ms(command), time);
    snprintf(text, sizeof text,
             "command.reinit has succeeded, but this host was not rebooted within %s; without a "
             "reboot set command.reboots_host = no",
             time);
    end(command, false, text);
}

static void hurry(void *driver)
{
    ((struct command *)driver)->hurried = true;
}

/* Nothing starts a node but a step. */
static void supervise(void *driver)
{
    struct command *command = driver;
    if (!command->job && command->health == RUNTIME_UNKNOWN &&
        settings_given(command->settings, SETTING_COMMAND_HEALTH))
        health_ask(command);
}

/* What keeps the node alive may have started it again before command.health is asked. */
static void closed(void *driver, const char *why)
{
    struct command *command = driver;
    if (command->job || command->health == RUNTIME_DOWN)
        return;
    if (settings_given(command->settings, SETTING_COMMAND_HEALTH)) {
        command->health = RUNTIME_DOWN;
        wake_set(command->wake, HEALTH_START_MS);
    }
    runtime_fell(command->runtime, "the node has exited: %s", why);
}

/* What a target means is known to the commands only. */
static void check(void *driver, const char *target)
{
    runtime_checked(((struct command *)driver)->runtime, true,
                    *target ? "what it means is for command.reinit to know" : "a plain reboot");
}

static enum runtime_health health(void *driver)
{
    return ((const struct command *)driver)->health;
}

/* --- upgrades --- */

/* Which program is meant the operator's commands are told; "" is the one of before. */
static bool beside(void *driver, const char *version, struct runtime_beside *beside,
                   struct fault *fault)
{
    static const enum setting needed[] = {SETTING_COMMAND_PROGRAM, SETTING_COMMAND_REINIT,
                                          SETTING_COMMAND_RESTORE};
    const struct settings *settings = ((const struct command *)driver)->settings;
    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        if (!settings_given(settings, needed[i]))
            return fault_set(fault, "command.%s is not set: an upgrade needs what %s",
                             setting_row(needed[i])->key, setting_row(needed[i])->help);
    if (settings_bool(settings, SETTING_COMMAND_REBOOTS_HOST))
        return fault_set(fault, "command.reboots_host is yes: an upgrade cannot reboot the host; "
                                "do it by hand (upgrade.mode = off)");
    return binary_command_run_program(beside, settings, version, fault);
}

/* --- life --- */

static bool settings_good(const struct settings *settings, struct fault *fault)
{
    static const enum setting needed[] = {SETTING_COMMAND_STOP, SETTING_COMMAND_START};
    for (size_t i = 0; i < sizeof needed / sizeof needed[0]; i++)
        if (!settings_given(settings, needed[i]))
            return fault_set(fault,
                             "command.%s: not set, but runtime.driver is command; expected the "
                             "command that %s",
                             setting_row(needed[i])->key, setting_row(needed[i])->help);
    if (settings_bool(settings, SETTING_COMMAND_REBOOTS_HOST) &&
        !settings_given(settings, SETTING_COMMAND_REINIT))
        return fault_set(fault,
                         "command.reinit: not set, but command.reboots_host is yes; expected "
                         "the command that reboots this host");
    for (enum setting i = SETTING_COMMAND_STOP; i <= SETTING_COMMAND_HEALTH; i++)
        if (!runtime_run_check(settings, i, fault))
            return false;
    return true;
}

static void destroy(void *driver, bool stop_node)
{
    struct command *command = driver;
    (void)stop_node;
    wake_destroy(&command->wake);
    free(command);
}

static void *create(struct runtime *runtime, const struct runtime_config *config,
                    struct fault *fault)
{
    if (!settings_good(config->settings, fault))
        return NULL;
    struct command *command = calloc(1, sizeof *command);
    assert(command);
    command->runtime = runtime;
    command->settings = config->settings;
    command->facts = config->facts;
    command->wake = wake_create(config->loop, on_wake, command);
    if (command->wake)
        return command;
    (void)fault_set(fault, "the commands cannot be watched: no more descriptors");
    free(command);
    return NULL;
}

const struct runtime_driver runtime_command = {
    .name = "command",
    .starts = true,
    .runs_commands = true,
    .keeper = KEEPER_COMMANDS,
    .settings = {{FOUND_STOP, SETTING_COMMAND_STOP, "the command that stops the node", NULL},
                 {FOUND_START, SETTING_COMMAND_START, "the command that starts the node", NULL},
                 {FOUND_HEALTH, SETTING_COMMAND_HEALTH, NULL, NULL},
                 {FOUND_HOME, SETTING_PROCESS_HOME, NULL, NULL},
                 {FOUND_NAME, SETTING_PROCESS_NAME, NULL, NULL},
                 {FOUND_LOG, SETTING_PROCESS_LOG, NULL, NULL}},
    .commands = {SETTING_COMMAND_STOP, SETTING_COMMAND_HEALTH},
    .reinit = SETTING_COMMAND_REINIT,
    .program = SETTING_COMMAND_PROGRAM,
    .to_start = {true, {NULL}, SETTING_COMMAND_START, NULL},
    .to_stop = {true, {NULL}, SETTING_COMMAND_STOP, NULL},
    .settings_good = settings_good,
    .create = create,
    .destroy = destroy,
    .supervise = supervise,
    .hurry = hurry,
    .closed = closed,
    .check = check,
    .step = step,
    .health = health,
    .holds_databases = holds_databases,
    .beside = beside,
};
