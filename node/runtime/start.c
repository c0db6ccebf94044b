/* Takes every start of the node through the start gate, hooks.pre_start, and the gate again. A
 * START has run that hook when its driver is asked. A RESTORE, and a driver that starts the node
 * between steps, get it here. */
#include <assert.h>

#include "node/base/wake.h"
#include "node/home/places.h"
#include "node/runtime/internal.h"
#include "node/runtime/start_gate.h"

#define LEAVING_MS 10000 /* in which a stopped node's processes release its databases */

static enum start_answer ask_start_gate(struct runtime *runtime, struct fault *why)
{
    const struct start_facts known = {.is_held_by_other = !host_lock_is_free(&runtime->hold)};
    return start_gate_ask(runtime, &runtime->config, known, why);
}

static void announce_start(struct runtime *runtime)
{
    runtime->has_started = true;
    if (runtime->config.note_start)
        runtime->config.note_start(runtime->config.owner);
}

/* Returns whether pre_start has to run before this refusal counts. Operators have it put back the
 * signing state that post_stop has moved aside. */
static bool can_hook_lift(const struct runtime *runtime, enum start_answer answer)
{
    return (answer == START_NOT_BELOW_COPY || answer == START_NOT_BELOW_HALT) &&
           runtime_has_hook(runtime, SETTING_HOOKS_POST_STOP) &&
           runtime_has_hook(runtime, SETTING_HOOKS_PRE_START);
}

/* Returns whether pre_start has yet to run for a start that no START makes: a RESTORE's, or the
 * driver's own. */
static bool is_pre_start_due(const struct runtime *runtime)
{
    bool is_due = runtime->pre_start == PRE_START_DUE || runtime->pre_start == PRE_START_USED;
    return is_due && runtime_has_hook(runtime, SETTING_HOOKS_PRE_START) &&
           (runtime->phase == PHASE_IDLE || runtime->job.step == STEP_RESTORE);
}

static void remember_signing_state(struct runtime *runtime)
{
    const char *home = place_home(runtime->config.settings);
    char path[PLACE_MAX];
    signing_state_clear(&runtime->signing.state);
    if (!home)
        return;
    place_signed(home, path);
    (void)!signing_state_read(path, &runtime->signing.state);
    runtime->signing.owner = signing_owner_read(home);
}

/* Puts the remembered signing state back if pre_start has lowered it. After a crash or a boot, and
 * in a rollback, no post_stop has run, so a hook that copies back what post_stop has saved brings
 * an old state. The start gate judges the result as it does any file. */
static void undo_lowered_signing_state(struct runtime *runtime)
{
    struct signing_state *before = &runtime->signing.state, now;
    const char *home = place_home(runtime->config.settings);
    char path[PLACE_MAX];
    if (!before->content)
        return;
    const struct signing_owner owner = signing_owner_read(home);
    place_signed(home, path);
    if (signing_state_read(path, &now) && signing_is_lower(now.point, before->point) &&
        signing_compare_owners(&owner, &runtime->signing.owner) == OWNER_SAME &&
        signing_state_write(path, before->content, NULL))
        runtime_note(runtime, "hooks.pre_start has lowered the signing state: the one from "
                              "before that hook is back");
    signing_state_clear(&now);
    signing_state_clear(before);
}

/* Notes the hook's result, and lets a step continue that has waited for it. */
static void on_own_hook_ended(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = owner;
    runtime->has_own_hook = false;
    undo_lowered_signing_state(runtime);
    if (!ok)
        runtime_note(runtime, "%s", text);
    else if (runtime->pre_start == PRE_START_TRIED)
        runtime->pre_start = PRE_START_DONE;
    runtime_ask_gate_again(runtime);
}

/* Runs hooks.pre_start or hooks.post_start for a start that the driver makes between steps. A
 * failure is only reported. */
static void run_own_hook(struct runtime *runtime, enum setting hook)
{
    const struct runtime_job job = {.step = STEP_START, .target = ""};
    runtime->has_own_hook = true;
    runtime_run(runtime, hook, &job, on_own_hook_ended, runtime);
}

enum start_answer runtime_may_start(struct runtime *runtime, struct fault *why)
{
    bool is_own = runtime->phase == PHASE_IDLE;
    /* The driver's pause after a crash can end while a step waits for pre_start, or runs it. */
    bool is_before_steps_start = (runtime->phase == PHASE_EARLY || runtime->phase == PHASE_PRE) &&
                                 runtime_step_starts(runtime->job.step) &&
                                 runtime_has_hook(runtime, SETTING_HOOKS_PRE_START);
    if (runtime->has_own_hook || is_before_steps_start)
        return START_NOT_YET;
    enum start_answer answer = ask_start_gate(runtime, why);
    if (is_pre_start_due(runtime) && (start_is_allowed(answer) || can_hook_lift(runtime, answer))) {
        if (is_own) {
            runtime->pre_start = PRE_START_TRIED;
            remember_signing_state(runtime);
            run_own_hook(runtime, SETTING_HOOKS_PRE_START);
        }
        return START_NOT_YET;
    }
    if (start_is_allowed(answer) && is_own)
        runtime->pre_start = PRE_START_USED;
    if (start_is_allowed(answer))
        announce_start(runtime);
    return answer;
}

void runtime_end_own_start(struct runtime *runtime)
{
    if (runtime->phase != PHASE_IDLE || runtime->pre_start != PRE_START_USED)
        return;
    runtime->pre_start = PRE_START_DUE;
    runtime->begun = true;
    if (runtime_has_hook(runtime, SETTING_HOOKS_POST_START))
        run_own_hook(runtime, SETTING_HOOKS_POST_START);
}

bool runtime_pass_gate(struct runtime *runtime, enum phase waiting, bool asks)
{
    struct fault why;
    enum start_answer answer = host_lock_take(&runtime->hold) ? START_NOW : START_NOT_WHILE_HELD;
    if (answer != START_NOW)
        (void)fault_set(&why, "%s", runtime->hold.text);
    else if (asks && !runtime_sees_node(runtime))
        answer = ask_start_gate(runtime, &why);
    bool is_halted = answer == START_NOT_AT_HALT_HEIGHT;
    if (start_is_allowed(answer) || (is_halted && runtime->driver->is_parent)) /* it says that */
        return true;
    if ((waiting == PHASE_EARLY || is_pre_start_due(runtime)) && can_hook_lift(runtime, answer))
        return true;
    if (is_halted) { /* whoever has asked for the start has done what there is to do */
        runtime_end_step(runtime, true, why.text);
        return false;
    }
    if (answer != START_NOT_ON_DATA_IN_USE || runtime->refused_ms == 0)
        runtime->refused_ms = answer == START_NOT_ON_DATA_IN_USE ? zclock_mono() : 0;
    if (!start_is_delayed(answer))
        host_lock_release(&runtime->hold);
    runtime->phase = waiting;
    wake_set(runtime->wake, START_GATE_AGAIN_MS);
    if (runtime->refused_ms > 0 && zclock_mono() - runtime->refused_ms >= LEAVING_MS)
        runtime_end_step(runtime, false, why.text);
    else if (!start_is_delayed(answer))
        runtime_progress(runtime, -1, "%s%s",
                         answer == START_NOT_WHILE_HELD ? "" : RUNTIME_NOT_STARTED, why.text);
    return false;
}

void runtime_drive(struct runtime *runtime)
{
    if (runtime_step_starts(runtime->job.step) && !runtime_pass_gate(runtime, PHASE_GATE, true))
        return;
    runtime->phase = PHASE_DRIVER;
    runtime->driver->step(runtime->state, &runtime->job);
}

/* Continues the rollback even after a failure, since that is the way out when hooks fail. */
static void on_pre_of_restore(void *owner, bool ok, const char *text)
{
    struct runtime *runtime = owner;
    undo_lowered_signing_state(runtime);
    if (!ok && runtime->is_hurried) {
        runtime_end_step(runtime, false, text);
        return;
    }
    if (!ok)
        runtime_note(runtime, "%s", text);
    runtime_drive(runtime);
}

bool runtime_confirm_start(struct runtime *runtime)
{
    assert(runtime->phase == PHASE_DRIVER && runtime_step_starts(runtime->job.step));
    bool is_allowed = runtime_pass_gate(runtime, PHASE_GATE, true);
    if (is_allowed && !is_pre_start_due(runtime)) {
        announce_start(runtime);
        return true;
    }
    runtime->job.only_starts = true;
    if (is_allowed) {
        runtime->phase = PHASE_PRE;
        runtime->pre_start = PRE_START_TRIED;
        remember_signing_state(runtime);
        runtime_run(runtime, SETTING_HOOKS_PRE_START, &runtime->job, on_pre_of_restore, runtime);
    }
    return false;
}
