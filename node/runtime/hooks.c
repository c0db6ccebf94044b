/* Runs the hooks and commands that the settings hold (runtime_run()). */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/wake.h"
#include "node/runtime/internal.h"
#include "node/runtime/hook_variables.h"
#include "proto/base/shown.h"

#define BRIEF_HOOK_MS 30000 /* for a hook that must not keep the node down */

const struct hooks runtime_step_hooks[] = {
    [STEP_NONE] = {"health", SETTING_COUNT, SETTING_COUNT},
    [STEP_STOP] = {"stop", SETTING_HOOKS_PRE_STOP, SETTING_HOOKS_POST_STOP},
    [STEP_REINIT] = {"reinit", SETTING_HOOKS_PRE_REINIT, SETTING_HOOKS_POST_REINIT},
    [STEP_START] = {"start", SETTING_HOOKS_PRE_START, SETTING_HOOKS_POST_START},
    [STEP_RESTORE] = {"restore", SETTING_HOOKS_PRE_START, SETTING_HOOKS_POST_START},
};
const struct hooks runtime_export_hooks = {"export", SETTING_HOOKS_PRE_EXPORT,
                                           SETTING_HOOKS_POST_EXPORT};

/* Reports a line of the command's output as progress, and remembers it as the likely reason for a
 * failure. */
static void on_run_line(void *owner, const char *text)
{
    struct run *run = owner;
    const struct setting_row *row = setting_row(run->setting);
    if (*text)
        text_fit(run->line, sizeof run->line, "%s", text);
    runtime_progress(run->runtime, -1, "%s.%s: %s", row->section, row->key, text);
}

/* Stores how a hook or command has ended: `ok`, and a message with its setting's name and, after a
 * failure, its last line. */
static void record_run_result(struct run *run, bool ok, const char *text)
{
    const struct setting_row *row = setting_row(run->setting);
    run->errand = NULL;
    run->ok = ok;
    if (run->runtime->driver->reinit && run->setting == run->runtime->driver->reinit)
        run->runtime->has_reinit_failed = !ok;
    bool why = !ok && run->line[0];
    snprintf(run->text, sizeof run->text, "%s.%s: %s%s%s", row->section, row->key, text,
             why ? ": " : "", why ? run->line : "");
}

/* The result is copied first, because done() can start the next command in the same struct. */
void runtime_tell_run(struct run *run)
{
    char text[RUNTIME_TEXT_MAX];
    runtime_run_done *done = run->done;
    memcpy(text, run->text, sizeof text);
    run->due = false;
    run->done = NULL;
    done(run->driver, run->ok, text);
}

/* Records the result of a hook or command that has exited, and passes it to the driver. */
static void on_run_done(void *owner, bool ok, const char *text)
{
    record_run_result(owner, ok, text);
    runtime_tell_run(owner);
}

/* Returns the value of STAGGER_TURN_TARGET. At an upgrade's height that is the plan's name; only
 * the command that installs gets the version that the operator has named in its place. The hooks
 * around a rollback's start get none, since they would install the failed version again. */
static const char *choose_target(const struct runtime *runtime, const struct runtime_job *job,
                                 bool is_hook)
{
    if (!job)
        return runtime->target;
    if (is_hook && job->step == STEP_RESTORE)
        return "";
    bool installs = job->step == STEP_REINIT && !is_hook;
    bool restores = job->step == STEP_RESTORE || (installs && job->back);
    if (restores && !*job->target) /* or a script would take it for a restart */
        return job->back ? runtime->config.facts->plan : runtime->config.facts->life->version;
    return job->is_switch && !installs ? runtime->config.facts->plan : job->target;
}

/* Adds the STAGGER_TURN_ variables for a hook or command, and escapes the version names that can
 * come from the chain. `job` is NULL for a health check. */
static void build_run_environment(const struct runtime *runtime, const struct run *run,
                                  const struct runtime_job *job, struct hook_variables *variables)
{
    bool exports =
        run->setting == runtime_export_hooks.pre || run->setting == runtime_export_hooks.post;
    const struct hooks *step = &runtime_export_hooks;
    if (!exports)
        step = &runtime_step_hooks[job ? job->step : STEP_NONE];
    const char *hook = "";
    if (run->setting == step->pre)
        hook = "pre";
    else if (run->setting == step->post)
        hook = "post";
    bool back = job && job->back && job->step == STEP_REINIT && !*hook;
    hook_variables_add_turn(variables, runtime->config.facts,
                            back ? runtime_step_hooks[STEP_RESTORE].name : step->name, hook,
                            choose_target(runtime, job, *hook), runtime->previous);
    /* a plan with a height keeps its name, which is its folder's */
    if (job && (job->upgrade || job->is_switch))
        hook_variables_escape(variables, "STAGGER_TURN_TARGET");
    if (runtime_traits(runtime)->keeps_tree)
        hook_variables_escape(variables, "STAGGER_TURN_PREVIOUS");
    const struct settings *settings = runtime->config.settings;
    if (runtime->driver->keeper == KEEPER_CONTAINER &&
        !settings_is_default(settings, SETTING_DOCKER_SOCKET))
        hook_variables_add(variables, "DOCKER_HOST=unix://%s",
                           settings_text(settings, SETTING_DOCKER_SOCKET));
}

/* Returns how long a hook or command can run. A rollback and a start between steps do not wait long
 * for their hooks. */
static int64_t choose_timeout_ms(const struct run *run)
{
    const struct runtime *runtime = run->runtime;
    int64_t timeout_ms = settings_ms(runtime->config.settings, SETTING_HOOKS_TIMEOUT);
    bool is_brief =
        (run->setting == SETTING_HOOKS_PRE_START || run->setting == SETTING_HOOKS_POST_START) &&
        (runtime->has_own_hook || runtime->job.step == STEP_RESTORE);
    return is_brief && timeout_ms > BRIEF_HOOK_MS ? BRIEF_HOOK_MS : timeout_ms;
}

/* Starts a hook or command as a child process. Returns NULL with a fault. */
static struct errand *start_run(struct run *run, char **words, const struct runtime_job *job,
                                struct fault *fault)
{
    const struct runtime *runtime = run->runtime;
    struct hook_variables variables = {.count = 0};
    build_run_environment(runtime, run, job, &variables);
    const struct errand_config config = {
        .loop = runtime->config.loop,
        .argv = words,
        .environment = variables.list,
        .timeout_ms = choose_timeout_ms(run),
        .dir = runtime->dir,
        .output = "commands.log",
        .mark = run == runtime->runs ? "command.pid" : NULL,
        .is_mark_optional = true, /* a node must also start while agent.dir is read-only */
        .as_agent = true,
        .owner = run,
        .line = job ? on_run_line : NULL,
        .done = on_run_done,
    };
    return errand_run(&config, fault);
}

static void begin_run(struct runtime *runtime, struct run *run, enum setting setting,
                      const struct runtime_job *job, runtime_run_done *done, void *driver)
{
    struct fault fault = {""};
    const char *text = settings_text(runtime->config.settings, setting);
    assert(!run->done);
    *run = (struct run){.runtime = runtime, .setting = setting, .done = done, .driver = driver};
    char **words = text ? settings_words(text, &fault) : NULL;
    run->errand = words ? start_run(run, words, job, &fault) : NULL;
    free(words);
    if (run->errand)
        return;
    record_run_result(run, !text, text ? fault.text : "nothing to do");
    run->due = true;
    wake_set(runtime->wake, 0);
}

void runtime_run(struct runtime *runtime, enum setting setting, const struct runtime_job *job,
                 runtime_run_done *done, void *driver)
{
    begin_run(runtime, &runtime->runs[job ? 0 : 1], setting, job, done, driver);
}

bool runtime_has_reinit_failed(const struct runtime *runtime)
{
    return runtime->has_reinit_failed;
}

static void report_stop_during_step(void *runtime, bool ok, const char *text)
{
    (void)ok; /* the owner asks again for as long as the node runs */
    runtime_changed(runtime, "%s", text);
}

void runtime_run_stop_during_step(struct runtime *runtime)
{
    const struct runtime_job job = {.step = STEP_STOP, .target = ""};
    if (!runtime->runs[2].done)
        begin_run(runtime, &runtime->runs[2], SETTING_COMMAND_STOP, &job, report_stop_during_step,
                  runtime);
}
