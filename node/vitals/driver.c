/* Tells the vitals of the node's starts, stops and exits. The drivers `command` and `none` see none
 * of those, so they are inferred from the node's port and from the locks of its databases. */
#include "node/base/identity.h"
#include "node/base/recent.h"
#include "node/home/databases.h"
#include "node/home/places.h"
#include "node/vitals/internal.h"

constexpr int LOOKS = 2;           /* the kernel's list of locks can skip one while it changes */
constexpr int64_t FRESH_MS = 3000; /* for so long, an answer shows that the node runs */

static bool does_driver_see_runs(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    return driver->starts && !driver->runs_commands;
}

static void take_exit(struct agent *agent, enum vitals_exit_kind kind)
{
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_EXIT, .exit = kind});
}

/* --- what a driver sees --- */

static void take_health(struct agent *agent, enum runtime_health health)
{
    static const enum vitals_process_state states[] = {[RUNTIME_UNKNOWN] = VITALS_PROCESS_UNKNOWN,
                                                       [RUNTIME_DOWN] = VITALS_PROCESS_DOWN,
                                                       [RUNTIME_STARTING] = VITALS_PROCESS_STARTING,
                                                       [RUNTIME_UP] = VITALS_PROCESS_UP};
    const struct vitals_process *known = &agent->vitals.process;
    const struct vitals_process process = {.state = states[health],
                                           .has_exited = runtime_has_exited(agent->runtime),
                                           .sees_runs = does_driver_see_runs(agent)};
    if (process.state != known->state || process.has_exited != known->has_exited ||
        process.sees_runs != known->sees_runs)
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_PROCESS, .process = process});
}

void writer_follow_driver(struct agent *agent)
{
    if (agent->runtime)
        take_health(agent, runtime_health(agent->runtime));
}

bool writer_take_report(struct agent *agent, enum runtime_health health)
{
    const bool has_exited = runtime_falls(agent->runtime) > agent->vitals.exits.count;
    while (runtime_falls(agent->runtime) > agent->vitals.exits.count)
        take_exit(agent, VITALS_EXIT_REPORTED);
    take_health(agent, health);
    return has_exited;
}

void writer_take_start(struct agent *agent)
{
    writer_follow_driver(agent);
    writer_take_event(agent, (struct vitals_event){.kind = VITALS_START});
}

/* A driver that has started nothing can have found the node running, as a frozen one, and then its
 * run continues. A new agent has had no answer of that, and goes by its process. Otherwise, where
 * the driver sees no runs, what has answered during the step can be the node before it. */
static void take_successful_start(struct agent *agent, enum coord_step_kind step, int64_t began_ms)
{
    const struct vitals *vitals = &agent->vitals;
    const bool is_seen =
        vitals->run.answered_ms != 0 || (step == STEP_START && runtime_sees_node(agent->runtime));
    const bool was_running = is_seen && !vitals_has_run_ended(vitals);
    const bool has_started_nothing =
        runtime_traits(agent->runtime)->starts && vitals->run.began_ms < began_ms;
    if (has_started_nothing ? !was_running : !does_driver_see_runs(agent))
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_START});
}

void writer_take_step(struct agent *agent, enum coord_step_kind step, bool ok, int64_t began_ms)
{
    const bool is_start = step == STEP_START || step == STEP_RESTORE;
    const bool can_act = runtime_traits(agent->runtime)->starts;
    if (is_start && !ok && can_act && !agent->vitals.run.answers &&
        !runtime_sees_node(agent->runtime))
        take_exit(agent, VITALS_EXIT_EXPECTED);
    writer_follow_driver(agent);
    /* The driver `none` only asks the operator, who has no reason to be there outside of work. */
    if (ok && is_start && (can_act || !agent->writer.is_left_alone))
        take_successful_start(agent, step, began_ms);
    else if (ok && step == STEP_STOP && can_act)
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_STOP});
    writer_refresh_facts(agent);
    writer_ask_status(agent);
}

/* --- what no driver sees --- */

/* Returns the process that holds the node's databases, or 0 if none is seen. */
static int find_node_process(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    return home ? databases_find_holder(home) : 0;
}

/* The driver's process can be a supervisor, which is older than its node. */
void writer_date_found_process(struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    const bool is_undated = run->began_ms == 0 && run->process_ms == 0 && run->answered_ms == 0;
    if (!agent->runtime || !is_undated || agent->vitals.process.state < VITALS_PROCESS_STARTING)
        return;
    const int holder = find_node_process(agent);
    struct identity process;
    if (identity_of(holder > 0 ? holder : runtime_pid(agent->runtime), &process))
        writer_take_event(agent, (struct vitals_event){.kind = VITALS_PROCESS_AGE,
                                                       .age_ms = zclock_time() -
                                                                 identity_find_start_ms(&process)});
}

bool writer_sees_process(const struct agent *agent)
{
    return agent->writer.pid_run == agent->vitals.run.number && agent->writer.pid > 0 &&
           !vitals_has_run_ended(&agent->vitals);
}

/* Returns whether a node that has answered has exited since. If its process was seen, that alone
 * decides. Otherwise its port has to be closed, and a timeout is no exit. */
static bool has_node_gone(const struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (!writer_sees_process(agent))
        return run->silence == VITALS_SILENCE_CLOSED;
    /* A proxy's 503 keeps the next request waiting, so the latest answer can be an old one. */
    if (run->answers && is_recent(run->answered_ms, FRESH_MS))
        return false;
    for (int i = 0; i < LOOKS; i++)
        if (find_node_process(agent) == agent->writer.pid)
            return false;
    return true;
}

void writer_infer_exit(struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    const bool runs_commands = runtime_driver(agent->settings)->runs_commands;
    if (does_driver_see_runs(agent) || run->answered_ms == 0 ||
        vitals_has_run_ended(&agent->vitals))
        return;
    if (runs_commands && run->answers && agent->writer.pid_run != run->number) {
        agent->writer.pid_run = run->number;
        agent->writer.pid = find_node_process(agent);
    } else if (has_node_gone(agent)) {
        take_exit(agent, runs_commands ? VITALS_EXIT_INFERRED : VITALS_EXIT_EXPECTED);
    }
}
