/* Performs the steps on the node in an upgrade with a halt, one at a time. Each step can be
 * requested again.
 *
 *     HALT_GOAL_STOPPED            the node: STOP
 *     HALT_GOAL_DATA_BUILT         `stagger upgrade step make` builds data and genesis next to
 *                                  the node's, between hooks.pre_export and hooks.post_export
 *     HALT_GOAL_DATA_INSTALLED     `stagger upgrade step install` makes them the node's
 *     HALT_GOAL_BINARY_INSTALLED   the node: REINIT; the journal records it, to do it only once
 *     HALT_GOAL_STARTED            the node: START
 *
 * Data are touched only after the agent itself has stopped the node, since with some drivers a
 * boot of the host starts it as well. Until the agent's START it has no signing state. */
#include <inttypes.h>
#include <string.h>

#include "node/base/argv.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

#define STEP_MS (INT64_C(13) * 3600 * 1000) /* longer than the program's export may take */

void halt_steps_set_goal(struct halt *halt, enum halt_goal want, const struct ladder_effect *wish)
{
    struct halt_steps *work = &halt->work;
    work->want = want;
    work->wish = *wish;
    work->stale = work->errand || work->hooked;
    if (work->errand && want == HALT_GOAL_STOPPED)
        errand_end(work->errand);
    if (halt->agent->runtime && want == HALT_GOAL_STOPPED)
        runtime_hurry(halt->agent->runtime);
    wake_set(work->soon, 0);
}

/* --- how a step ends --- */

/* Tells the state machine whether the attempt was built, with the genesis digest from the
 * child's last line. */
static void report_build_result(struct halt *halt, bool ok)
{
    static const char mark[] = "genesis ";
    const struct halt_steps *work = &halt->work;
    struct ladder_event event = {.kind = LADDER_BUILT};
    const char *digits = work->line + sizeof mark - 1;
    event.built.attempt = work->wish.node.rung.attempt;
    event.built.ok = ok && strncmp(work->line, mark, sizeof mark - 1) == 0 &&
                     hex_decode(digits, strlen(digits), event.built.genesis, HASH_SIZE);
    halt->event(halt, event);
}

/* Drops the present goal, and tells the state machine that the stop, the build or the launch has
 * failed. That decides whether to ask again. */
static void report_step_failure(struct halt *halt)
{
    struct halt_steps *work = &halt->work;
    enum halt_goal want = work->want;
    work->want = HALT_GOAL_NONE;
    if (want == HALT_GOAL_DATA_BUILT)
        report_build_result(halt, false);
    else
        halt->event(halt, (struct ladder_event){.kind = want == HALT_GOAL_STOPPED ? LADDER_STOPPED
                                                                                  : LADDER_ENDED,
                                                .ok = false});
}

/* Returns whether the journal says that the binary for the requested attempt is installed. */
static bool is_binary_installed(const struct halt *halt)
{
    return halt->kept.placed == halt->work.wish.node.rung.attempt + 1;
}

/* --- data and genesis --- */

/* Returns true if a hook or child process has succeeded (`ok`) and its goal is still wanted. If the
 * goal has changed, it schedules work on the new one; otherwise it logs `text` and reports the
 * failure. */
static bool check_step_result(struct halt *halt, bool ok, const char *text)
{
    const struct halt_steps *work = &halt->work;
    if (work->stale) {
        wake_set(work->soon, 0);
    } else if (!ok) {
        agent_say(halt->agent, LEVEL_BROKEN, "upgrade %.60s: %.250s", halt->kept.name, text);
        text_fit(halt->agent->node.failure, sizeof halt->agent->node.failure, "%s", text);
        report_step_failure(halt);
    }
    return !work->stale && ok;
}

/* Reports the attempt as built once hooks.post_export has succeeded. */
static void on_post_export_hook_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    halt->work.hooked = false;
    if (!check_step_result(halt, ok, text))
        return;
    halt->work.want = HALT_GOAL_NONE;
    report_build_result(halt, true);
}

/* Continues after `stagger upgrade step` has exited: with hooks.post_export after a build, or else
 * with installing the binary or starting the node. */
static void on_data_command_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    struct halt_steps *work = &halt->work;
    work->errand = NULL;
    if (!check_step_result(halt, ok, *work->line ? work->line : text))
        return;
    if (work->want == HALT_GOAL_DATA_BUILT) {
        work->hooked = true;
        runtime_export_hook(halt->agent->runtime, true, halt->kept.name, on_post_export_hook_ended,
                            halt);
    } else {
        work->want = is_binary_installed(halt) ? HALT_GOAL_STARTED : HALT_GOAL_BINARY_INSTALLED;
        wake_set(work->soon, 0);
    }
}

/* Writes the version that ran before the upgrade to `before`. */
static void get_previous_version(const struct halt *halt, char before[RUNTIME_TARGET_MAX])
{
    char plan[HEX_TEXT(HASH_SIZE)];
    hex_encode(halt->core.memory.plan.id, HASH_SIZE, plan);
    if (!attempt_read_previous_version(halt->home, plan, before))
        snprintf(before, RUNTIME_TARGET_MAX, "%s", runtime_version(halt->agent->runtime));
}

/* Finds how to run the new binary. Fails if it is not here yet: nothing begins then, and that
 * does not count against the version. */
static bool find_new_binary(const struct halt *halt, struct runtime_beside *program,
                            struct fault *fault)
{
    enum ready_state state = ready_get_state(halt->program->ready);
    if (state == READY_ABSENT || state == READY_FETCHING)
        return fault_set(fault, "%s", ready_get_text(halt->program->ready));
    return runtime_beside(halt->agent->runtime, halt->kept.name, program, fault);
}

/* Adds the commands of the old and the new binary, as the driver runs them, if they are needed
 * to make a genesis. */
static bool add_binary_arguments(const struct halt *halt, const char *before, struct argv *words,
                                 struct fault *fault)
{
    const struct halt_steps *work = &halt->work;
    const struct ladder_rung *attempt = &work->wish.node.rung;
    struct runtime_beside old, new;
    if (work->want != HALT_GOAL_DATA_BUILT)
        return true;
    if (attempt->new_program && !find_new_binary(halt, &new, fault))
        return false;
    if (attempt->form == FORM_DATA)
        return true;
    if (!runtime_beside(halt->agent->runtime, before, &old, fault))
        return false;
    if (old.needs_root)
        argv_add(words, "--programs-need-root");
    argv_add(words, "--program=%s", old.command);
    if (attempt->new_program)
        argv_add(words, "--next=%s", new.command);
    return true;
}

/* Builds the command line of `stagger upgrade step`. */
static bool build_step_arguments(const struct halt *halt, struct argv *words, struct fault *fault)
{
    const struct ladder_memory *m = &halt->core.memory;
    const struct ladder_rung *attempt = &halt->work.wish.node.rung;
    const struct ladder_signed *own = &halt->work.wish.node.own;
    const char *ca_file = settings_text(halt->agent->settings, SETTING_CHAIN_CA_FILE);
    char plan[HEX_TEXT(HASH_SIZE)], before[RUNTIME_TARGET_MAX];
    hex_encode(m->plan.id, HASH_SIZE, plan);
    get_previous_version(halt, before);
    argv_add_own_command(words, "upgrade", "step");
    argv_add(words, halt->work.want == HALT_GOAL_DATA_BUILT ? "make" : "install");
    argv_add(words, "--process-home=%s", halt->home);
    argv_add(words, "--plan=%s", plan);
    argv_add(words, "--chain=%s",
             attempt->new_id ? halt->kept.chain_id : halt->agent->self.chain_id);
    argv_add(words, "--kind=%d", (int)m->plan.kind);
    argv_add(words, "--last=%" PRIu64, m->last.n);
    argv_add(words, "--attempt=%" PRIu32, attempt->attempt);
    argv_add(words, "--time=%" PRId64, m->plan.time.ms / 1000);
    if (ca_file)
        argv_add(words, "--ca-file=%s", ca_file);
    argv_add(words, "--signed=%" PRIu64 "/%" PRIu32 "/%" PRIu32, own->height.n, own->round,
             own->step);
    argv_add(words, "--before=%s", before);
    return add_binary_arguments(halt, before, words, fault);
}

/* Writes STAGGER_CHAIN_OTHERS: the nodes that can provide the genesis if this node's data end
 * too early. It is not an argument, because everybody can read a command line and URLs can hold
 * passwords. Returns false if there are none. */
static bool format_others_variable(const struct halt *halt, char *text, size_t room)
{
    const char *urls[SETTINGS_LIST_MAX];
    uint32_t count = settings_list(halt->agent->settings, SETTING_CHAIN_OTHERS, urls);
    size_t used = (size_t)snprintf(text, room, "STAGGER_CHAIN_OTHERS=");
    for (uint32_t i = 0; i < count && used + strlen(urls[i]) + 2 < room; i++)
        used += (size_t)snprintf(text + used, room - used, "%s%s", i ? "," : "", urls[i]);
    return count > 0;
}

/* Starts `stagger upgrade step`, which builds or installs the attempt's data. */
static void start_data_command(struct halt *halt)
{
    struct halt_steps *work = &halt->work;
    char others[8000], *environment[] = {others, NULL};
    struct argv words = {.count = 0};
    struct fault fault;
    bool known = format_others_variable(halt, others, sizeof others);
    const struct errand_config config = {.argv = words.list,
                                         .environment = known ? environment : NULL,
                                         .timeout_ms = STEP_MS,
                                         .mark = "upgrade.pid",
                                         .last = work->line,
                                         .owner = halt,
                                         .done = on_data_command_ended};
    work->errand = build_step_arguments(halt, &words, &fault)
                       ? agent_start_child(halt->agent, config, "upgrade-step.log", &fault)
                       : NULL;
    if (!work->errand)
        (void)check_step_result(halt, false, fault.text);
}

/* Starts building the attempt's data once hooks.pre_export has succeeded. */
static void on_pre_export_hook_ended(void *owner, bool ok, const char *text)
{
    struct halt *halt = owner;
    halt->work.hooked = false;
    if (check_step_result(halt, ok, text))
        start_data_command(halt);
}

/* Builds or installs the attempt's data. A build begins with hooks.pre_export. */
static void begin_data_step(struct halt *halt)
{
    halt->work.stale = false;
    halt->work.hooked = halt->work.want == HALT_GOAL_DATA_BUILT;
    if (halt->work.hooked)
        runtime_export_hook(halt->agent->runtime, false, halt->kept.name, on_pre_export_hook_ended,
                            halt);
    else
        start_data_command(halt);
}

/* --- the node itself --- */

/* Starts stopping the node, installing its binary or starting it, as `step` says: with the
 * upgrade's version or, in a rollback, the previous one. Reports a failure if the step cannot
 * begin. */
static void start_node_step(struct halt *halt, enum coord_step_kind step)
{
    char before[RUNTIME_TARGET_MAX];
    struct fault fault;
    struct node_step next = {.kind = step,
                             .version = halt->kept.name,
                             .back = halt->work.want >= HALT_GOAL_DATA_BUILT &&
                                     !halt->work.wish.node.rung.new_program};
    if (next.back) {
        get_previous_version(halt, before);
        next.version = before;
    }
    halt->work.served.want = halt->work.want;
    halt->work.served.attempt = halt->work.wish.node.rung;
    if (!halt->agent->callbacks.node(halt->agent, &next, &fault))
        report_step_failure(halt);
}

/* Logs the fault unless `good`, and returns `good`. */
static bool log_if_failed(struct halt *halt, bool good, const struct fault *fault)
{
    if (!good)
        agent_say(halt->agent, LEVEL_BROKEN, "%s", fault->text);
    return good;
}

/* Restores the name of the signing state, which is renamed while the node is down, and starts
 * the node. */
static void start_node(struct halt *halt)
{
    struct fault fault;
    if (!log_if_failed(halt, attempt_unhide_signing_state(halt->home, &fault), &fault)) {
        report_step_failure(halt);
        return;
    }
    start_node_step(halt, STEP_START);
    node_height_schedule_poll(halt->agent);
}

/* Gives the upgrade sole control of the node, and stops taking turns and reading blocks until the
 * agent restarts. */
static void reserve_node(struct halt *halt)
{
    node_height_forget(halt->agent);
    node_height_reserve_node(halt->agent);
    halt->agent->callbacks.rest(halt->agent);
}

/* Starts the next step towards the goal, unless one is running. It has its own timer because it can
 * stop the feed of blocks, which a caller might be using. For a rollback the old binary is restored
 * first, as it creates its own genesis. */
static void on_work_due(void *owner)
{
    struct halt *halt = owner;
    const struct halt_steps *work = &halt->work;
    enum halt_goal want = work->want;
    if (work->errand || work->hooked || halt->agent->node.step != STEP_NONE ||
        !halt->agent->runtime || want == HALT_GOAL_NONE)
        return;
    if (want == HALT_GOAL_STOPPED)
        reserve_node(halt);
    bool runs_on = want == HALT_GOAL_DATA_INSTALLED && is_binary_installed(halt);
    bool back = want == HALT_GOAL_DATA_BUILT && !work->wish.node.rung.new_program &&
                !is_binary_installed(halt);
    if (want == HALT_GOAL_STARTED)
        start_node(halt);
    else if (want == HALT_GOAL_STOPPED || (!work->down && !runs_on))
        start_node_step(halt, STEP_STOP);
    else if (want == HALT_GOAL_BINARY_INSTALLED || back)
        start_node_step(halt, STEP_REINIT);
    else
        begin_data_step(halt);
}

/* Records in the journal that the attempt's binary is installed. If the journal fails, the binary
 * is only installed once more. */
static void record_binary_installed(struct halt *halt)
{
    halt->kept.placed = halt->work.served.attempt.attempt + 1;
    halt->kept.memory = halt->core.memory;
    journal_append_upgrade(halt->agent->journal, &halt->kept);
    if (!agent_sync(halt->agent))
        halt->kept.placed = 0;
}

void halt_steps_on_ended(struct halt *halt, enum coord_step_kind step, bool ok, bool late)
{
    struct halt_steps *work = &halt->work;
    struct fault fault;
    if (late) {
        work->down = false;
        halt->broken = true;
        return;
    }
    if (ok && step == STEP_STOP)
        ok = log_if_failed(halt, attempt_hide_signing_state(halt->home, &fault), &fault);
    work->down = ok && step != STEP_START;
    if (ok && step == STEP_REINIT) {
        reopen_set_mempool_for_launch(
            halt, &work->served.attempt); /* once: then it is the operator's again */
        record_binary_installed(halt);
    }
    if (work->want != work->served.want) { /* the goal has changed since */
        wake_set(work->soon, 0);
    } else if (!ok) {
        report_step_failure(halt);
    } else if (work->want == HALT_GOAL_STOPPED) {
        work->want = HALT_GOAL_NONE;
        halt->event(halt, (struct ladder_event){.kind = LADDER_STOPPED, .ok = true});
    } else if (work->want == HALT_GOAL_STARTED) {
        work->want = HALT_GOAL_NONE;
    } else {
        work->want = work->want == HALT_GOAL_BINARY_INSTALLED && step == STEP_REINIT
                         ? HALT_GOAL_STARTED
                         : work->want;
        wake_set(work->soon, 0);
    }
}

/* --- opening and closing --- */

bool halt_steps_open(struct halt *halt, struct fault *fault)
{
    return wake_open(&halt->work.soon, halt->agent->loop, on_work_due, halt, fault);
}

void halt_steps_close(struct halt *halt)
{
    struct halt_steps *work = &halt->work;
    errand_leave(&work->errand);
    wake_destroy(&work->soon);
}
