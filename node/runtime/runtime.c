#include "node/runtime/runtime.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/backup/version_copy.h"
#include "node/base/durable.h"
#include "node/base/record_file.h"
#include "node/base/wake.h"
#include "node/runtime/hook_check.h"
#include "node/home/places.h"
#include "node/runtime/rollback.h"
#include "proto/base/shown.h"
#include "node/home/cosmovisor.h"
#include "node/runtime/internal.h"
#include "node/base/recent.h"

#define HOME_LOOK_MS 10000
#define SYNC_AGAIN_MS 100

/* --- steps --- */

void runtime_end_step(struct runtime *runtime, bool ok, const char *text)
{
    runtime->sync_ticket = durable_take_ticket();
    runtime->phase = PHASE_ENDED;
    runtime->ended_ok = ok;
    if (text != runtime->ended_text)
        text_fit(runtime->ended_text, sizeof runtime->ended_text, "%s", text);
    wake_set(runtime->wake, 0);
}

static void on_post(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = owner;
    assert(runtime->phase == PHASE_POST);
    if (!ok && runtime->job.step == STEP_RESTORE) { /* the previous version runs already */
        runtime_note(runtime, "%s", text);
        ok = true;
    }
    runtime_end_step(runtime, ok, ok ? runtime->ended_text : text);
}

bool runtime_has_hook(const struct runtime *runtime, enum setting setting)
{
    return setting != SETTING_COUNT && !runtime->again &&
           settings_given(runtime->config.settings, setting);
}

static void on_also(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = owner;
    enum setting post = runtime_step_hooks[runtime->job.step].post;
    assert(runtime->phase == PHASE_ALSO);
    if (!ok || !runtime_has_hook(runtime, post)) {
        runtime_end_step(runtime, ok, ok ? runtime->ended_text : text);
        return;
    }
    runtime->phase = PHASE_POST;
    runtime_run(runtime, post, &runtime->job, on_post, runtime);
}

void runtime_ended(struct runtime *runtime, bool ok, const char *format, ...)
{
    va_list arguments;
    char text[RUNTIME_TEXT_MAX];
    assert(runtime->phase == PHASE_DRIVER);
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (runtime->rollback && rollback_ended(runtime->rollback, ok, text, sizeof text))
        return;
    if (!ok) {
        runtime_end_step(runtime, false, text);
        return;
    }
    memcpy(runtime->ended_text, text, sizeof text);
    runtime->phase = PHASE_ALSO;
    if (runtime->config.also)
        runtime->config.also(runtime->config.owner, &runtime->job, on_also, runtime);
    else
        on_also(runtime, true, "");
}

/* Before anything is touched, by a hook or the driver, it is noted what there is. */
static bool step_note(struct runtime *runtime)
{
    const struct life *life = runtime->config.facts->life;
    bool keeps_word =
        runtime->driver->keeps_tree ? life_keeps_copies(life) : life_keeps_previous(life);
    if (runtime->config.facts->is_restart)
        return true;
    if (runtime->job.step == STEP_STOP && !keeps_word && (*runtime->previous || *runtime->word))
        return runtime_save_note(runtime, runtime->target, "", "");
    const char *installed = runtime_installed(runtime);
    if (runtime->job.step == STEP_REINIT && !*runtime->previous && *installed)
        return runtime_save_note(runtime, runtime->target, installed, runtime->word);
    return true;
}

static void step_drive(struct runtime *runtime)
{
    bool asks = runtime->job.step == STEP_STOP && !runtime->job.upgrade &&
                !runtime->job.is_urgent && runtime->config.stays_ms;
    int64_t stays_ms = asks ? runtime->config.stays_ms(runtime->config.owner) : 0;
    runtime->phase = stays_ms > 0 ? PHASE_STAYS : PHASE_DRIVER;
    if (stays_ms < 0)
        runtime_end_step(runtime, false, "the node was not stopped");
    else if (stays_ms > 0)
        wake_set(runtime->wake, stays_ms);
    else if (runtime->rollback)
        rollback_step(runtime->rollback, &runtime->job);
    else
        runtime_drive(runtime);
}

static void on_pre(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = owner;
    assert(runtime->phase == PHASE_PRE);
    if (ok || runtime->job.is_urgent)
        step_drive(runtime);
    else
        runtime_end_step(runtime, false, text);
}

/* A RESTORE runs its hook later, before its start. A START does not repeat one that the driver's own start has had. */
static void step_begin(struct runtime *runtime)
{
    enum coord_step_kind step = runtime->job.step;
    enum setting pre = runtime_step_hooks[step].pre;
    bool is_done = runtime->pre_start == PRE_START_DONE ||
                   (runtime->pre_start == PRE_START_USED && runtime_sees_node(runtime));
    if (!runtime_has_hook(runtime, pre) || runtime->job.is_urgent || step == STEP_RESTORE ||
        is_done) {
        step_drive(runtime);
        return;
    }
    runtime->phase = PHASE_PRE;
    runtime_run(runtime, pre, &runtime->job, on_pre, runtime);
}

/* The hook before a start runs when the node may start; after it the question is asked again. */
static void step_when_due(struct runtime *runtime)
{
    if (runtime->has_own_hook)
        runtime->phase = PHASE_EARLY;
    else if (runtime_pass_gate(runtime, PHASE_EARLY, runtime->job.step == STEP_START))
        step_begin(runtime);
}

static void job_begin(struct runtime *runtime, const struct runtime_job *job)
{
    enum runtime_health health = runtime_health(runtime);
    enum coord_step_kind step = job->step;
    assert(runtime->phase == PHASE_IDLE);
    runtime->job = *job;
    (void)runtime_take_exit(runtime);
    runtime->job.is_urgent = step == STEP_STOP && runtime->config.facts->must_not_sign &&
                             runtime->config.facts->is_restart;
    runtime->again =
        runtime->begun && step == STEP_START && (health == RUNTIME_UP || health == RUNTIME_UNKNOWN);
    runtime->begun = runtime->is_unrestored = runtime->has_started = runtime->is_hurried = false;
    runtime->refused_ms = 0;
    runtime->is_step_waived = runtime->is_next_waived;
    runtime->is_next_waived = false;
    if (step != STEP_START)
        runtime->pre_start = PRE_START_DUE;
    if (step != STEP_START && runtime->has_own_hook && runtime->runs[0].errand)
        errand_end(runtime->runs[0].errand);
    if (step_note(runtime))
        step_when_due(runtime);
    else
        runtime_end_step(
            runtime, false,
            "nothing was done: what is installed now cannot be noted, because the journal "
            "cannot be written");
}

void runtime_step(struct runtime *runtime, enum coord_step_kind step)
{
    const struct runtime_job job = {.step = step,
                                    .target =
                                        runtime->config.facts->is_restart ? "" : runtime->target,
                                    .previous = runtime->previous,
                                    .is_switch = runtime->config.facts->is_switch};
    if (step != STEP_NONE)
        job_begin(runtime, &job);
}

void runtime_kill(struct runtime *runtime)
{
    if (runtime->driver->kill)
        runtime->driver->kill(runtime->state);
    else if (runtime->driver->runs_commands && runtime->phase != PHASE_IDLE &&
             runtime->job.step != STEP_STOP && !runtime_is_starting(runtime))
        runtime_run_stop_during_step(runtime);
    if (runtime->phase == PHASE_IDLE || runtime->job.step != STEP_STOP)
        return;
    runtime->job.is_urgent = true;
    if (runtime->phase == PHASE_PRE && runtime->runs[0].errand)
        errand_end(runtime->runs[0].errand);
    else if (runtime->phase == PHASE_STAYS)
        wake_set(runtime->wake, 0);
}

bool runtime_is_starting(const struct runtime *runtime)
{
    bool has_restored =
        runtime->has_started || runtime->job.only_starts || runtime->phase == PHASE_GATE;
    return runtime->phase != PHASE_IDLE && runtime_step_starts(runtime->job.step) &&
           (runtime->job.step == STEP_START || has_restored);
}

bool runtime_waits_at_gate(const struct runtime *runtime)
{
    return runtime->phase == PHASE_EARLY || runtime->phase == PHASE_GATE;
}

void runtime_ask_gate_again(struct runtime *runtime)
{
    if (runtime_waits_at_gate(runtime))
        wake_set(runtime->wake, 0);
}

void runtime_upgrade(struct runtime *runtime, enum coord_step_kind step, const char *version,
                     bool back)
{
    const struct runtime_job job = {.step = step,
                                    .target = runtime->version,
                                    .previous = runtime->previous,
                                    .upgrade = true,
                                    .back = back};
    assert(step == STEP_STOP || step == STEP_REINIT || step == STEP_START);
    snprintf(runtime->version, sizeof runtime->version, "%s", version);
    job_begin(runtime, &job);
}

void runtime_export_hook(struct runtime *runtime, bool post, const char *version,
                         runtime_run_done *done, void *owner)
{
    assert(runtime->phase == PHASE_IDLE);
    snprintf(runtime->version, sizeof runtime->version, "%s", version);
    runtime->job = (struct runtime_job){
        .target = runtime->version, .previous = runtime->previous, .upgrade = true};
    runtime_run(runtime, post ? runtime_export_hooks.post : runtime_export_hooks.pre, &runtime->job,
                done, owner);
}

/* --- checks --- */

void runtime_check(struct runtime *runtime, const char *target, bool returns,
                   void (*checked)(void *owner, bool ok, const char *text))
{
    runtime->checked = checked;
    text_fit(runtime->checked_target, sizeof runtime->checked_target, "%s", target);
    runtime->checked_due = false;
    runtime->is_check_waived = runtime->is_next_waived;
    runtime->is_next_waived = false;
    struct fault fault;
    if (!runtime_target_is_valid(target))
        runtime_checked(runtime, false, "\"%.40s\" is not a target", target);
    else if (!hook_check_all_commands(runtime->config.settings, &fault))
        runtime_checked(runtime, false, "%s", fault.text);
    else if (returns && *target && runtime->driver->keeps_tree &&
             runtime_is_installed(runtime, target))
        runtime_checked(runtime, true, "its earlier files return");
    else if (runtime->rollback && !returns)
        rollback_check(runtime->rollback);
    else
        runtime->driver->check(runtime->state, target);
}

void runtime_checked(struct runtime *runtime, bool ok, const char *format, ...)
{
    va_list arguments;
    assert(runtime->checked);
    va_start(arguments, format);
    (void)vsnprintf(runtime->checked_text, sizeof runtime->checked_text, format, arguments);
    va_end(arguments);
    runtime->checked_due = true;
    runtime->checked_ok = ok;
    wake_set(runtime->wake, 0);
}

/* --- what is told --- */

void runtime_progress(struct runtime *runtime, int percent, const char *format, ...)
{
    va_list arguments;
    char text[RUNTIME_TEXT_MAX];
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    runtime->config.progress(runtime->config.owner, percent, text);
}

void runtime_note(struct runtime *runtime, const char *format, ...)
{
    va_list arguments;
    char text[RUNTIME_TEXT_MAX];
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    runtime->config.note(runtime->config.owner, text);
}

static void tell_changed(struct runtime *runtime, enum runtime_health health, const char *text)
{
    runtime->told = health;
    text_fit(runtime->told_text, sizeof runtime->told_text, "%s", text);
    runtime->config.changed(runtime->config.owner, health, text);
}

void runtime_changed(struct runtime *runtime, const char *format, ...)
{
    va_list arguments;
    char text[RUNTIME_TEXT_MAX];
    enum runtime_health health = runtime_health(runtime);
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (health != runtime->told || strcmp(text, runtime->told_text) != 0)
        tell_changed(runtime, health, text);
    if (runtime->phase == PHASE_IDLE)
        (void)runtime_take_exit(runtime); /* a repetition is not told */
}

void runtime_fell(struct runtime *runtime, const char *format, ...)
{
    va_list arguments;
    char text[RUNTIME_TEXT_MAX];
    enum runtime_health health = runtime_health(runtime);
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    runtime->falls++;
    tell_changed(runtime, health == RUNTIME_UP ? RUNTIME_STARTING : health, text);
}

void runtime_note_exit(struct runtime *runtime, const struct runtime_exit *exit)
{
    runtime->exit = *exit;
}

struct runtime_exit runtime_take_exit(struct runtime *runtime)
{
    const struct runtime_exit exit = runtime->exit;
    runtime->exit = (struct runtime_exit){.has_words = false};
    return exit;
}

uint64_t runtime_falls(const struct runtime *runtime)
{
    return runtime->falls;
}

bool runtime_starts_anyway(struct runtime *runtime, const char *text)
{
    bool again = runtime->job.step == STEP_RESTORE && runtime->config.facts->attempt > 1;
    if (again)
        runtime_progress(runtime, -1, "%s; the node is started all the same", text);
    return again;
}

bool runtime_starts_unrestored(struct runtime *runtime, const char *text)
{
    runtime->is_unrestored = runtime_starts_anyway(runtime, text);
    return runtime->is_unrestored;
}

bool runtime_is_unrestored(const struct runtime *runtime)
{
    return runtime->is_unrestored;
}

/* Tells the owner of the step's end, once what the step has written is durable. */
static void tell_ended(struct runtime *runtime)
{
    char text[RUNTIME_TEXT_MAX];
    enum coord_step_kind step = runtime->job.step;
    if (runtime->ended_ok && runtime->rollback &&
        !rollback_sync_step(runtime->rollback, step, runtime->sync_ticket)) {
        wake_set(runtime->wake, SYNC_AGAIN_MS);
        return;
    }
    memcpy(text, runtime->ended_text, sizeof text);
    runtime->phase = PHASE_IDLE;
    runtime->pre_start = PRE_START_DUE;
    runtime->again = false;
    runtime->begun = runtime->ended_ok && runtime_step_starts(step);
    runtime->config.ended(runtime->config.owner, step, runtime->ended_ok, text);
}

static void tell_checked(struct runtime *runtime)
{
    char text[RUNTIME_TEXT_MAX];
    void (*checked)(void *owner, bool ok, const char *text) = runtime->checked;
    memcpy(text, runtime->checked_text, sizeof text);
    runtime->checked_due = false;
    runtime->checked = NULL;
    checked(runtime->config.owner, runtime->checked_ok, text);
}

/* What ended within a call that came from the owner. */
static void on_wake(void *owner)
{
    struct runtime *runtime = owner;
    bool ended = runtime->phase == PHASE_ENDED, checked = runtime->checked_due;
    for (size_t i = 0; i < sizeof runtime->runs / sizeof *runtime->runs; i++)
        if (runtime->runs[i].due)
            runtime_tell_run(&runtime->runs[i]);
    if (checked)
        tell_checked(runtime);
    if (ended)
        tell_ended(runtime);
    else if (runtime->phase == PHASE_EARLY)
        step_when_due(runtime);
    else if (runtime->phase == PHASE_STAYS)
        step_drive(runtime);
    else if (runtime->phase == PHASE_GATE)
        runtime_drive(runtime);
}

/* --- life --- */

bool runtime_settings_good(const struct settings *settings, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(settings);
    return hook_check_syntax(settings, fault) &&
           (!driver->settings_good || driver->settings_good(settings, fault));
}

struct runtime *runtime_create(const struct runtime_config *config, struct fault *fault)
{
    const struct runtime_driver *driver = runtime_driver(config->settings);
    if (!hook_check_syntax(config->settings, fault))
        return NULL;
    struct runtime *runtime = calloc(1, sizeof *runtime);
    assert(runtime);
    runtime->config = *config;
    runtime->driver = driver;
    runtime->hold = host_lock_prepare(place_home(config->settings), config->dir);
    runtime->dir = strdup(config->dir);
    runtime->wake = wake_create(config->loop, on_wake, runtime);
    assert(runtime->dir);
    runtime->config.dir = runtime->dir;
    runtime_read_note(runtime, config->kept);
    runtime->rollback = rollback_create(runtime);
    if (!runtime->wake)
        (void)fault_set(fault, "the runtime cannot be begun: no more descriptors");
    else
        runtime->state =
            driver->create ? driver->create(runtime, &runtime->config, fault) : runtime;
    if (!runtime->state)
        runtime_destroy(&runtime, false);
    return runtime;
}

void runtime_destroy(struct runtime **pointer, bool stop_node)
{
    struct runtime *runtime = *pointer;
    if (!runtime)
        return;
    if (runtime->state && runtime->driver->destroy)
        runtime->driver->destroy(runtime->state, stop_node);
    rollback_destroy(&runtime->rollback);
    errand_leave(&runtime->runs[0].errand);
    errand_cancel(&runtime->runs[1].errand);
    errand_leave(&runtime->runs[2].errand);
    wake_destroy(&runtime->wake);
    host_lock_release(&runtime->hold);
    signing_state_clear(&runtime->signing.state);
    free(runtime->dir);
    free(runtime);
    *pointer = NULL;
}

const struct runtime_driver *runtime_traits(const struct runtime *runtime)
{
    return runtime->driver;
}

const char *runtime_name(const struct runtime *runtime)
{
    return runtime->driver->name;
}

/* Releases the home's lock, and returns whether it is free. Each try writes to the home, so it is
 * repeated only now and then while nothing can be started: the node runs, or the driver does not
 * supervise it. */
static bool yield_home(struct runtime *runtime)
{
    if (runtime->hold.lock.folder < 0 && is_recent(runtime->home_free_ms, HOME_LOOK_MS) &&
        (!runtime->driver->supervise || runtime_health(runtime) == RUNTIME_UP))
        return true;
    runtime->home_free_ms = host_lock_yield(&runtime->hold) ? zclock_mono() : 0;
    return runtime->home_free_ms != 0;
}

void runtime_supervise(struct runtime *runtime)
{
    if (!yield_home(runtime))
        return;
    if (runtime->rollback)
        rollback_idle(runtime->rollback, true);
    if (runtime->driver->supervise)
        runtime->driver->supervise(runtime->state);
}

void runtime_rest(struct runtime *runtime)
{
    (void)host_lock_share(&runtime->hold);
    runtime->pre_start = PRE_START_DUE;
    if (runtime->rollback)
        rollback_idle(runtime->rollback, false);
    if (runtime->driver->rest)
        runtime->driver->rest(runtime->state);
}

void runtime_closed(struct runtime *runtime, const char *why)
{
    if (runtime->driver->closed)
        runtime->driver->closed(runtime->state, why);
}

void runtime_hurry(struct runtime *runtime)
{
    runtime->is_hurried = true;
    if (runtime_waits_at_gate(runtime))
        runtime_end_step(runtime, false, "the waiting step gives way to a newer request");
    if (runtime->rollback)
        rollback_hurry(runtime->rollback);
    if (runtime->runs[0].errand)
        errand_end(runtime->runs[0].errand);
    if (runtime->driver->hurry)
        runtime->driver->hurry(runtime->state);
}

enum runtime_health runtime_health(const struct runtime *runtime)
{
    return runtime->driver->health ? runtime->driver->health(runtime->state) : RUNTIME_UNKNOWN;
}

bool runtime_has_exited(const struct runtime *runtime)
{
    return runtime->driver->has_exited && runtime->driver->has_exited(runtime->state);
}

bool runtime_can_switch(const struct runtime *runtime, struct fault *fault)
{
    return !runtime->driver->can_switch || runtime->driver->can_switch(runtime->state, fault);
}

bool runtime_check_keeps_data(const struct runtime *runtime, struct fault *fault)
{
    return !runtime->driver->keeps_data || runtime->driver->keeps_data(runtime->state, fault);
}

bool runtime_holds_databases(const struct runtime *runtime)
{
    return runtime->driver->holds_databases && runtime->driver->holds_databases(runtime->state);
}

bool runtime_sees_node(const struct runtime *runtime)
{
    return runtime_health(runtime) == RUNTIME_UP &&
           (!runtime->driver->sees_node || runtime->driver->sees_node(runtime->state));
}

const char *runtime_get_bar_file(const struct runtime *runtime)
{
    return runtime->driver->bar_file ? runtime->driver->bar_file(runtime->state) : "";
}

int runtime_pid(const struct runtime *runtime)
{
    return runtime->driver->pid ? runtime->driver->pid(runtime->state) : 0;
}

const char *runtime_installed(const struct runtime *runtime)
{
    return runtime->driver->installed ? runtime->driver->installed(runtime->state) : "";
}

bool runtime_is_installed(const struct runtime *runtime, const char *target)
{
    struct cosmovisor tree;
    return !*target || strcmp(target, runtime_installed(runtime)) == 0 ||
           (runtime->driver->keeps_tree && cosmovisor_find(&tree, runtime->config.settings, NULL) &&
            cosmovisor_is_current(&tree, target));
}

const char *runtime_version(const struct runtime *runtime)
{
    return runtime->driver->version ? runtime->driver->version(runtime->state) : "";
}

const char *runtime_checked_version(const struct runtime *runtime, const char *target)
{
    bool is_checked = strcmp(target, runtime->checked_target) == 0;
    return is_checked && runtime->driver->checked_version
               ? runtime->driver->checked_version(runtime->state)
               : target;
}

struct volume_binary runtime_find_volume_binary(const struct runtime *runtime)
{
    return runtime->driver->volume_binary ? runtime->driver->volume_binary(runtime->state)
                                          : (struct volume_binary){.fingerprint = 0};
}

bool runtime_beside(const struct runtime *runtime, const char *version,
                    struct runtime_beside *beside, struct fault *fault)
{
    *beside = (struct runtime_beside){.bad = false};
    if (!runtime->driver->beside)
        return fault_set(fault, "runtime.driver is %s: upgrade this node by hand",
                         runtime->driver->name);
    return runtime->driver->beside(runtime->state, version, beside, fault);
}

bool runtime_find_tree(const struct runtime *runtime, struct cosmovisor *tree)
{
    return runtime->driver->keeps_tree && cosmovisor_find(tree, runtime->config.settings, NULL);
}

void runtime_forget_replaced_files(struct runtime *runtime)
{
    struct cosmovisor tree;
    if (runtime_find_tree(runtime, &tree) && version_has_run(&tree))
        version_copy_remove_outdated(&tree, runtime_installed(runtime));
}

void runtime_load_files_back(struct runtime *runtime)
{
    json_t *part = record_load_part(runtime->config.dir, RECORD_FILES_BACK);
    runtime->are_files_back = json_is_true(part);
    json_decref(part);
}

void runtime_save_files_back(struct runtime *runtime, bool are_back)
{
    if (!runtime->driver->keeps_tree || runtime->are_files_back == are_back)
        return;
    runtime->are_files_back = are_back;
    (void)!record_save_part(runtime->config.dir, RECORD_FILES_BACK, are_back ? json_true() : NULL,
                            NULL);
}
