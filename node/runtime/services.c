#include "node/runtime/services.h"

#include <assert.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/argv.h"
#include "node/base/file.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/base/packages.h"
#include "node/base/spawn.h"
#include "node/base/wake.h"
#include "node/docker/compose.h"
#include "node/base/errand.h"
#include "node/runtime/hook_variables.h"
#include "node/runtime/services_record.h"
#include "node/base/rights.h"
#include "node/settings/print.h"

#define KEPT "services"
#define KEPT_MAX 262144
#define BOOT_MS 60000  /* for the command that boots the host, */
#define DOWN_MS 600000 /* and from there to the end of this boot */
#define PACKAGES_MS 1000
#define LOOK_MS 60000
#define FETCH_MS 3600000 /* for an image, before it is needed */
#define HALT_MS 120000   /* for all of them, while the whole chain waits */
#define PATH_ROOM 4096

struct services {
    struct services_config config;
    json_t *kept;
    struct errand *errand; /* of the step, or of a look */
    struct wake *wake;
    char line[ERRAND_LINE_MAX];

    const struct runtime_job *job; /* NULL: no step */
    runtime_run_done *done;
    void *driver;
    bool back;
    size_t at; /* whose command runs, or is looked at next */
    bool booting;
    int64_t installs_ms; /* zclock_mono() since when the boot waits for packages, 0: it does not */
    bool looked;         /* at each, since the plan is known */
    int64_t look_ms, end_ms; /* end: of a step for which the chain waits */
};

/* --- the saved state --- */

/* Writes the record of the plan's services and their progress (services_record.h) to the file
 * "services" in the agent's folder. */
static bool save_state(struct services *services, struct fault *fault)
{
    char *text = json_dumps(services->kept, JSON_COMPACT);
    bool good = text && file_save(services->config.dir, KEPT, text, strlen(text), fault);
    free(text);
    return good;
}

/* Reads the record that save_state() has written; an empty one if it is missing or damaged. */
static void load_state(struct services *services)
{
    char *text = calloc(1, KEPT_MAX);
    bool missing;
    size_t size = 0;
    assert(text);
    if (file_load(services->config.dir, KEPT, text, KEPT_MAX, &size, &missing, NULL))
        services->kept = json_loadb(text, size, 0, NULL);
    if (!json_is_object(services->kept) ||
        !json_is_array(services_record_get_list(services->kept))) {
        json_decref(services->kept);
        services->kept = json_pack("{s:[]}", "services");
    }
    free(text);
}

/* --- the plan --- */

void services_plan(struct services *services, const struct services_plan *plan)
{
    struct fault fault;
    if (services->job)
        return;
    json_t *kept =
        plan ? services_record_build(services->kept, plan) : json_deep_copy(services->kept);
    if (!plan && *in_text(kept, "plan")) {
        json_object_set_new(kept, "over", json_true());
        json_object_set_new(kept, "target", json_null());
    }
    bool has_changed = !json_equal(kept, services->kept);
    if (has_changed) {
        errand_cancel(&services->errand); /* a look */
        services->look_ms = 0;
        services->looked = false;
        services->at = 0;
    }
    json_decref(services->kept);
    services->kept = kept;
    if (has_changed && !save_state(services, &fault))
        services->config.say(services->config.owner, false, fault.text);
}

/* --- one command --- */

bool services_check_install_method(const char *way, struct fault *fault)
{
    RIGHTS_AS(0);
    char path[PATH_ROOM];
    if (compose_is_install_method(way))
        return spawn_find("docker", path) ||
               fault_set(fault, "%.200s: there is no command docker here: apt install docker.io",
                         way);
    return access(way, X_OK) == 0 || fault_set(fault, "%.200s is not an executable file", way);
}

/* Returns the Docker Compose parameters for a service's saved record. */
static struct compose describe_container(const struct services *services, const json_t *service)
{
    return (struct compose){in_text(service, "way"), in_text(service, "image"),
                            in_text(json_object_get(service, "new"), "version"),
                            services->config.dir, NULL};
}

/* Appends the `stagger upgrade prepare` command that builds a service's image; the script adds the
 * image's name. It uses our real path, as no child can read /proc/PID/exe (secret.c). */
static void add_build_command(const struct settings *settings, const json_t *service,
                              struct argv *words)
{
    const json_t *from = json_object_get(service, "new");
    const char *commit = in_text(service, "commit");
    char program[PATH_ROOM] = "", *replaced;
    (void)!readlink("/proc/self/exe", program, sizeof program - 1);
    if ((replaced = strstr(program, " (deleted)")))
        *replaced = '\0';
    argv_add(words, "%s", program);
    argv_add(words, "upgrade");
    argv_add(words, "prepare");
    argv_add(words, "--runtime=docker");
    argv_add(words, "--docker-socket=%s", settings_text(settings, SETTING_DOCKER_SOCKET));
    argv_add(words, "--upgrade-build=%s", settings_text(settings, SETTING_UPGRADE_BUILD));
    argv_add(words, "--url=%s", in_text(from, "url"));
    argv_add(words, "--version=%s", in_text(from, "version"));
    argv_add(words, "--checksum=%s", *commit ? commit : "none");
}

/* Returns the timeout of a service's next command: an hour for a check, which pulls images, and
 * otherwise hooks.timeout. While the chain is halted, it is at most what is left of config.halt_ms,
 * which can be 0 or less. */
static int64_t get_timeout_ms(const struct services *services)
{
    int64_t ms = settings_ms(services->config.settings, SETTING_HOOKS_TIMEOUT);
    if (!services->job)
        return FETCH_MS;
    int64_t left_ms = services->end_ms - zclock_mono();
    return !services->job->upgrade || left_ms > ms ? ms : left_ms;
}

/* Starts the child process that checks, installs or restores one service, with its
 * STAGGER_RESOURCE_ variables. Returns NULL with a fault. */
static struct errand *start_service_command(struct services *services, const json_t *service,
                                            const char *step,
                                            void (*done)(void *owner, bool ok, const char *text),
                                            struct fault *fault)
{
    const struct runtime_job *job = services->job;
    const json_t *to = json_object_get(service, services->back ? "old" : "new");
    const json_t *from = json_object_get(service, services->back ? "new" : "old");
    const char *way = in_text(service, "way");
    struct compose container = describe_container(services, service);
    struct hook_variables variables = {.count = 0};
    struct argv build = {.count = 0}, words = {.count = 0};
    hook_variables_add_turn(&variables, services->config.facts, step, "", job ? job->target : "",
                            job ? job->previous : "");
    hook_variables_add(&variables, "STAGGER_RESOURCE_ID=%s", in_text(service, "id"));
    hook_variables_add(&variables, "STAGGER_RESOURCE_URL=%s", in_text(to, "url"));
    hook_variables_add(&variables, "STAGGER_RESOURCE_VERSION=%s", in_text(to, "version"));
    hook_variables_add(&variables, "STAGGER_RESOURCE_CHECKSUM=%s", in_text(to, "checksum"));
    hook_variables_add(&variables, "STAGGER_RESOURCE_PREVIOUS=%s", in_text(from, "version"));
    if (compose_is_install_method(way)) {
        hook_variables_add(&variables, "DOCKER_HOST=unix://%s",
                           settings_text(services->config.settings, SETTING_DOCKER_SOCKET));
        if (!services->back && settings_given(services->config.settings, SETTING_UPGRADE_BUILD) &&
            json_is_string(json_object_get(service, "commit"))) {
            add_build_command(services->config.settings, service, &build);
            container.build = build.list;
        }
        compose_add_command(&container, step, &words);
    } else {
        argv_add(&words, "%s", way);
    }
    int64_t timeout_ms = get_timeout_ms(services);
    if (timeout_ms <= 0) { /* saving the state can have used up the rest */
        (void)fault_set(fault, "no time is left: the network waits for this node");
        return NULL;
    }
    const struct errand_config config = {.loop = services->config.loop,
                                         .argv = words.list,
                                         .environment = variables.list,
                                         .timeout_ms = timeout_ms,
                                         .dir = services->config.dir,
                                         .output = "commands.log",
                                         .mark = "service.pid",
                                         .as_agent = true,
                                         .owner = services,
                                         .last = services->line,
                                         .done = done};
    return services_check_install_method(way, fault) ? errand_run(&config, fault) : NULL;
}

/* --- a step --- */

/* Ends the work that services_step() has begun: clears the job and any wait for a reboot, and
 * passes `ok` and `text` to the caller's done(). */
static void finish_services_step(struct services *services, bool ok, const char *text)
{
    services->job = NULL;
    services->booting = false;
    services->installs_ms = 0;
    wake_stop(services->wake);
    services->done(services->driver, ok, text);
}

/* Passes a formatted message to the owner's say(). `well` is false for a problem. */
__attribute__((format(printf, 3, 4))) static void report_message(const struct services *services,
                                                                 bool well, const char *format, ...)
{
    char text[RUNTIME_TEXT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    services->config.say(services->config.owner, well, text);
}

static void continue_step(struct services *services);

/* Saves a service's state and error `text` ("" for success), and returns whether the step
 * continues. An error ends the step as failed, except in a rollback or while the chain is
 * halted. */
static bool record_result(struct services *services, json_t *service, const char *state,
                          const char *text)
{
    const char *id = in_text(service, "id");
    char why[RUNTIME_TEXT_MAX];
    struct fault fault;
    bool good = !*text;
    json_object_set_new(service, "state", json_string(state));
    json_object_set_new(service, "text", json_text(text));
    if (!save_state(services, &fault))
        report_message(services, false, "%s", fault.text);
    if (good || services->back || services->job->upgrade)
        return true;
    snprintf(why, sizeof why, "%.60s: %.500s", id, text);
    finish_services_step(services, false, why);
    return false;
}

/* Reports and saves the result of a service's install or restore command, then continues with the
 * next service unless the step has failed. */
static void on_installed(void *owner, bool ok, const char *text)
{
    struct services *services = owner;
    json_t *service = json_array_get(services_record_get_list(services->kept), services->at++);
    const char *id = in_text(service, "id");
    char why[RUNTIME_TEXT_MAX] = "";
    services->errand = NULL;
    if (!ok)
        snprintf(why, sizeof why, "%.160s %.100s%s%.300s", in_text(service, "way"), text,
                 *services->line ? ": " : "", services->line);
    if (ok)
        report_message(services, true,
                       services->back ? "%.60s is as it was before" : "%.60s is installed", id);
    else
        report_message(services, false, "%.60s could not be %s: %s", id,
                       services->back ? "put back" : "installed", why);
    const char *state = SERVICE_BEGUN;
    if (ok)
        state = services->back ? SERVICE_WAITS : SERVICE_INSTALLED;
    if (record_result(services, service, state, why))
        continue_step(services);
}

/* Starts the command that installs or restores a service. Before an installation it saves the
 * service as begun. */
static bool start_install(struct services *services, json_t *service, struct fault *fault)
{
    const struct compose container = describe_container(services, service);
    if (!services->back) {
        if (services_record_has_state(service, SERVICE_WAITS) &&
            compose_is_install_method(container.way))
            compose_forget_previous_image(&container);
        json_object_set_new(service, "state", json_string(SERVICE_BEGUN));
        json_object_set_new(service, "turn", json_boolean(!services->job->upgrade));
        if (!save_state(services, fault))
            return false;
    }
    services->errand = start_service_command(
        services, service, services->back ? "restore" : "reinit", on_installed, fault);
    return services->errand != NULL;
}

/* Returns whether the present step still has to install this service, or in a rollback, to restore
 * it because this turn or upgrade has changed it. */
static bool needs_command(const struct services *services, const json_t *service)
{
    bool touched = !services_record_has_state(service, SERVICE_WAITS);
    return services->back ? touched && (services->job->upgrade || in_bool(service, "turn"))
                          : !services_record_has_state(service, SERVICE_INSTALLED);
}

/* --- rebooting the host --- */

bool services_may_reboot_host(const struct settings *settings)
{
    return settings_given(settings, SETTING_AGENT_REBOOT_REQUIRED);
}

/* Reports why the host was not rebooted, and ends the step as successful so that the node starts
 * again. */
static void give_up_reboot(struct services *services, const char *why)
{
    report_message(services, false,
                   "upgrade %.60s requires a reboot of this host, which has not happened: %.300s",
                   in_text(services->kept, "plan"), why);
    finish_services_step(services, true, "");
}

/* Waits for the host to go down if the reboot command has succeeded, and otherwise gives up the
 * reboot. */
static void on_reboot_command_exited(void *owner, bool ok, const char *text)
{
    struct services *services = owner;
    char why[RUNTIME_TEXT_MAX];
    services->errand = NULL;
    snprintf(why, sizeof why, "agent.reboot_command %.100s%s%.300s", text,
             *services->line ? ": " : "", services->line);
    if (ok)
        wake_set(services->wake, DOWN_MS);
    else
        give_up_reboot(services, why);
}

/* Returns true if a package manager is running, since a host rebooted then might not start. It then
 * schedules a retry, or after ten minutes gives up the reboot and ends the step. */
static bool defer_reboot_for_packages(struct services *services)
{
    if (!packages_locked())
        return false;
    if (services->installs_ms == 0)
        services->installs_ms = zclock_mono();
    if (zclock_mono() - services->installs_ms < DOWN_MS)
        wake_set(services->wake, PACKAGES_MS);
    else
        give_up_reboot(services, "packages are being installed for more than ten minutes");
    return true;
}

/* Runs agent.reboot_command, as soon as no packages are being installed. */
static void reboot_host(struct services *services)
{
    if (defer_reboot_for_packages(services))
        return;
    const struct settings *settings = services->config.settings;
    struct fault fault;
    char **words = settings_words(settings_text(settings, SETTING_AGENT_REBOOT_COMMAND), &fault);
    const struct errand_config config = {.loop = services->config.loop,
                                         .argv = words,
                                         .timeout_ms = BOOT_MS,
                                         .dir = services->config.dir,
                                         .output = "commands.log",
                                         .as_agent = true,
                                         .owner = services,
                                         .last = services->line,
                                         .done = on_reboot_command_exited};
    services->booting = true;
    report_message(services, true, "rebooting this host now, as upgrade %.60s requires",
                   in_text(services->kept, "plan"));
    services->errand = words ? errand_run(&config, &fault) : NULL;
    free(words);
    if (!services->errand)
        give_up_reboot(services, fault.text);
}

/* Runs after the last service. Reboots the host if the plan still requires that, the operator
 * allows it and the chain is not halted; otherwise ends the step as successful. It saves the
 * present boot id first, since only a reboot after the installation counts. */
static void reboot_or_finish(struct services *services)
{
    const struct settings *settings = services->config.settings;
    char boot[BOOT_ID_MAX];
    const char *before = in_text(services->kept, "boot");
    struct fault fault = {""};
    boot_id_read(boot);
    if (services->back && strcmp(before, boot) == 0)
        json_object_set_new(services->kept, "boot", json_string("")); /* the next turn's */
    bool wanted = in_bool(services->kept, "boots") && !services->back &&
                  (!*before || strcmp(before, boot) == 0);
    if (wanted)
        json_object_set_new(services->kept, "boot", json_string(boot));
    if ((wanted || services->back) && !save_state(services, &fault))
        report_message(services, false, "%s", fault.text);
    if (!wanted || *fault.text || services->job->upgrade || !services_may_reboot_host(settings))
        finish_services_step(services, true, "");
    else
        reboot_host(services);
}

/* --- a step: one service after another --- */

/* Starts the command of the next service that needs one, and skips services when a halted chain has
 * waited too long. After the last one it calls reboot_or_finish(). */
static void continue_step(struct services *services)
{
    json_t *service;
    struct fault fault;
    while ((service = json_array_get(services_record_get_list(services->kept), services->at))) {
        if (!needs_command(services, service)) {
            services->at++;
            continue;
        }
        if (get_timeout_ms(services) <= 0) {
            report_message(services, false, "%.60s stays as it is: the network waits for this node",
                           in_text(service, "id"));
            services->at++;
            continue;
        }
        services->line[0] = '\0';
        if (!start_install(services, service, &fault))
            on_installed(services, false, fault.text);
        return;
    }
    reboot_or_finish(services);
}

/* Clears and saves each service's `turn` flag when a new turn begins, so that its rollback does not
 * undo what earlier turns have installed. It is not called for a turn that replaces a version on
 * trial. */
static void forget_services_of_last_turn(struct services *services)
{
    json_t *service;
    struct fault fault;
    size_t i;
    bool has_changed = false;
    json_array_foreach(services_record_get_list(services->kept), i, service)
    {
        has_changed |= in_bool(service, "turn");
        json_object_set_new(service, "turn", json_false());
    }
    if (has_changed && !save_state(services, &fault))
        report_message(services, false, "%s", fault.text);
}

void services_step(struct services *services, const struct runtime_job *job, runtime_run_done *done,
                   void *driver)
{
    const json_t *target = json_object_get(services->kept, job->upgrade ? "plan" : "target");
    bool reinit = job->step == STEP_REINIT;
    bool back = job->step == STEP_RESTORE || (reinit && job->back);
    bool meant = json_is_string(target) && strcmp(json_string_value(target), job->target) == 0;
    if (job->step == STEP_STOP && !job->upgrade &&
        !life_keeps_previous(services->config.facts->life))
        forget_services_of_last_turn(services);
    if (!back && !(reinit && meant)) {
        done(driver, true, "");
        return;
    }
    errand_cancel(&services->errand); /* a look */
    services->job = job;
    services->done = done;
    services->driver = driver;
    services->back = back;
    services->at = 0;
    services->end_ms = zclock_mono() + services->config.halt_ms;
    continue_step(services);
}

/* --- checks before the turn --- */

/* Stores why a service's image could not be prepared, if so, and continues with the next
 * service. */
static void on_service_checked(void *owner, bool ok, const char *text)
{
    struct services *services = owner;
    json_t *service = json_array_get(services_record_get_list(services->kept), services->at++);
    services->errand = NULL;
    const char *why = *services->line ? services->line : text;
    if (service && services_record_has_state(service, SERVICE_WAITS))
        json_object_set_new(service, "text", json_text(ok ? "" : why));
    services_check_installable(services);
}

void services_check_installable(struct services *services)
{
    json_t *service;
    struct fault fault;
    if (services->job || services->errand || zclock_mono() < services->look_ms)
        return;
    services->back = false;
    while ((service = json_array_get(services_record_get_list(services->kept), services->at))) {
        const char *way = in_text(service, "way");
        bool good = services_check_install_method(way, &fault);
        if (services_record_has_state(service, SERVICE_WAITS) && good &&
            compose_is_install_method(way)) {
            services->errand =
                start_service_command(services, service, "look", on_service_checked, &fault);
            good = services->errand != NULL;
        }
        if (services->errand)
            return;
        if (services_record_has_state(service, SERVICE_WAITS))
            json_object_set_new(service, "text", json_text(good ? "" : fault.text));
        services->at++;
    }
    services->at = 0;
    services->looked = true;
    services->look_ms = zclock_mono() + LOOK_MS;
}

/* --- status --- */

/* Returns whether the plan requires a reboot, everything is installed, and the host has not
 * rebooted since. */
static bool is_reboot_pending(const struct services *services)
{
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    return in_bool(services->kept, "boots") && *boot &&
           strcmp(in_text(services->kept, "boot"), boot) == 0;
}

bool services_need_turn(const struct services *services)
{
    const json_t *service;
    size_t i;
    bool due = is_reboot_pending(services) && services_may_reboot_host(services->config.settings);
    json_array_foreach(services_record_get_list(services->kept), i, service)
    {
        due |= !services_record_has_state(service, SERVICE_INSTALLED);
    }
    return due && !in_bool(services->kept, "asked");
}

static void save_turn_request(struct services *services, bool is_requested)
{
    struct fault fault;
    json_object_set_new(services->kept, "asked", json_boolean(is_requested));
    if (!save_state(services, &fault))
        report_message(services, false, "%s", fault.text);
}

void services_mark_turn_requested(struct services *services)
{
    save_turn_request(services, true);
}

void services_forget_turn_request(struct services *services)
{
    save_turn_request(services, false);
}

bool services_are_pulling_images(const struct services *services)
{
    const json_t *service;
    size_t i;
    bool some = false;
    json_array_foreach(services_record_get_list(services->kept), i, service)
    {
        some |= services_record_has_state(service, SERVICE_WAITS) &&
                compose_is_install_method(in_text(service, "way"));
    }
    return some && !services->looked;
}

const char *services_find_obstacle(const struct services *services)
{
    const json_t *service;
    size_t i;
    json_array_foreach(services_record_get_list(services->kept), i, service)
    {
        if (!services_record_has_state(service, SERVICE_INSTALLED) && *in_text(service, "text"))
            return in_text(service, "text");
    }
    return services_are_pulling_images(services) ? "downloading images for other parts of the plan"
                                                 : "";
}

bool services_describe_pending_reboot(const struct services *services, char text[FAULT_MAX],
                                      bool *now)
{
    const json_t *kept = services->kept;
    const struct settings *settings = services->config.settings;
    bool wanted = is_reboot_pending(services), may = services_may_reboot_host(settings);
    bool open = in_bool(kept, "boots") && !*in_text(kept, "boot") && !in_bool(kept, "over");
    *now =
        wanted && !services->booting && (!may || in_bool(kept, "asked") || in_bool(kept, "over"));
    const char *command = settings_text(settings, SETTING_AGENT_REBOOT_COMMAND);
    char program[SETTINGS_COMMAND_SHOWN_MAX];
    if (may && !*now)
        snprintf(text, FAULT_MAX, "this host is booted in a turn");
    else
        snprintf(text, FAULT_MAX,
                 "upgrade %.60s requires a reboot of this host%s: `stagger pause --until-boot "
                 "--reason upgrade --wait && %.100s`%s",
                 in_text(kept, "plan"), *now ? "" : " once all is installed",
                 settings_is_command_plain(command) ? command
                                                    : settings_hide_arguments(command, program),
                 may ? "" : "; the agent does it where agent.reboot_required is set");
    return wanted || open;
}

const char *services_get_reboot_plan(const struct services *services)
{
    return in_text(services->kept, "plan");
}

json_t *services_json(const struct services *services)
{
    const json_t *service;
    json_t *list = json_array();
    size_t i;
    json_array_foreach(services_record_get_list(services->kept), i, service)
    {
        json_array_append_new(
            list, json_pack("{s:s, s:s, s:s, s:s, s:o}", "id", in_text(service, "id"), "version",
                            in_text(json_object_get(service, "new"), "version"), "way",
                            in_text(service, "way"), "state", in_text(service, "state"), "text",
                            json_some(in_text(service, "text"))));
    }
    return list;
}

/* --- creation and destruction --- */

/* Gives up a reboot that has not happened in time, or retries one that was deferred for
 * packages. */
static void on_reboot_timer(void *owner)
{
    struct services *services = owner;
    if (services->booting)
        give_up_reboot(services, "it still runs, ten minutes after agent.reboot_command");
    else
        reboot_host(services);
}

struct services *services_create(const struct services_config *config, struct fault *fault)
{
    struct services *services = calloc(1, sizeof *services);
    assert(services);
    services->config = *config;
    if (config->halt_ms == 0)
        services->config.halt_ms = HALT_MS;
    load_state(services);
    if (!wake_open(&services->wake, config->loop, on_reboot_timer, services, fault))
        services_destroy(&services);
    return services;
}

void services_destroy(struct services **pointer)
{
    struct services *services = *pointer;
    if (!services)
        return;
    errand_leave(&services->errand);
    wake_destroy(&services->wake);
    json_decref(services->kept);
    free(services);
    *pointer = NULL;
}
