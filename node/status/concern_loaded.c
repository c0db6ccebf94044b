/* Finds the concerns about what is on the disk, and not in the running node (state/loaded.h). */
#include <inttypes.h>
#include <string.h>

#include "node/guard/guard.h"
#include "node/home/places.h"
#include "node/state/pace.h"
#include "node/status/concern_keep.h"
#include "node/status/status.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/report.h"
#include "node/upgrade/versions.h"

#define SOON_MS 3600000
#define NAMES_MAX 120
#define NEVER_MS INT64_MAX

/* --- a halt --- */

/* Returns the time until the node reaches a halt: 0 if it has, and NEVER_MS if there is none, or
 * the node's height is not known. */
static int64_t measure_time_to_halt_ms(const struct agent *agent, enum loaded_halt halt,
                                       uint64_t value)
{
    uint64_t own = vitals_get_height(&agent->vitals), head = vitals_find_head(&agent->vitals);
    uint64_t now = halt == LOADED_HALT_TIME ? (uint64_t)agent_now().ms / 1000 : own;
    if (value == 0 || now == 0 || (value > now && value - now > INT32_MAX))
        return NEVER_MS;
    if (value <= now)
        return 0;
    if (halt == LOADED_HALT_TIME)
        return (int64_t)(value - now) * 1000;
    head = head > own ? head : own;
    int64_t blocks = value > head ? (int64_t)(value - head) : 1;
    return blocks * pace_expect_block_ms(pace_measure(agent), blocks);
}

/* Advises how the node gets its settings within `left_ms`. A turn can come too late for that. */
static struct advice advise_restart_before_halt(const struct agent *agent, int64_t left_ms)
{
    const struct coord_memory *memory = &agent->core.memory;
    if (memory->errand != ERRAND_REBOOT)
        return advice_offer(SHELL_LINE("stagger", "reboot"),
                            "restart the node with its settings, which a restart of the agent does "
                            "not do%s",
                            left_ms < SOON_MS ? ", and add --now if no turn comes in time" : "");
    const struct validator_status status = status_compute(agent);
    const struct status_estimate estimate = status_estimate_wait(agent, &status);
    bool is_in_time = estimate.known ? estimate.in_ms < left_ms : left_ms >= SOON_MS;
    if (is_in_time || !coord_between_turns(memory->state))
        return advice_say("its restart is requested");
    return advice_offer(
        SHELL_LINE("stagger", "reboot", "--now"),
        "its restart waits for a turn, which %s too late; at your own risk, restart "
        "the node without one",
        estimate.known ? "is expected" : "can come");
}

/* Explains a halt that is in the settings, and not in the node. */
static struct problem explain_unloaded_halt(const struct agent *agent, const char *name,
                                            uint64_t value, bool is_certain, int64_t left_ms)
{
    char left[INPUT_DURATION_MAX], when[INPUT_DURATION_MAX + 20] = "";
    struct problem problem = problem_make_about(
        is_certain ? PROBLEM_HALT_NOT_LOADED : PROBLEM_HALT_MAYBE_NOT_LOADED, name);
    if (left_ms == 0) {
        problem.code = PROBLEM_HALT_PASSED;
        problem_explain(&problem, "it had not loaded %s %" PRIu64, name, value);
        problem_advise(&problem,
                       advice_say("take that out of its settings, or it cannot start again"));
        problem_advise(&problem,
                       advice_mention(SHELL_LINE("stagger", "reboot", "--to", "VERSION"),
                                      "if the network has upgraded there, then install the new "
                                      "version"));
        return problem;
    }
    if (left_ms != NEVER_MS)
        text_fit(when, sizeof when, " in about %s", concern_format_duration(left_ms, left));
    problem_explain(&problem, "it %s run past %s %" PRIu64 "%s", is_certain ? "will" : "could",
                    name, value, when);
    problem_advise(&problem, advise_restart_before_halt(agent, left_ms));
    return problem;
}

static struct problem explain_withdrawn_halt(const struct agent *agent, const char *name,
                                             uint64_t value, int64_t left_ms)
{
    struct problem problem = problem_make_about(PROBLEM_HALT_WITHDRAWN, name);
    problem_explain(&problem, "it still halts at %s %" PRIu64, name, value);
    problem_advise(&problem, advise_restart_before_halt(agent, left_ms));
    return problem;
}

/* Says how the agent gets the version that the node needs after a halt which it has loaded. */
static struct advice advise_on_unprepared_halt(const struct agent *agent, enum loaded_halt halt,
                                               uint64_t value)
{
    bool takes_image = runtime_driver(agent->settings)->takes_image;
    char height[24];
    struct fault unused;
    if (halt != LOADED_HALT_HEIGHT || !versions_are_switched(agent->settings, &unused))
        return advice_say("install that yourself once the node has halted");
    text_fit(height, sizeof height, "%" PRIu64, value);
    return advice_offer(SHELL_LINE("stagger", "upgrade", "prepare", "--name", "NAME", "--height",
                                   height, takes_image ? "--image" : "--file",
                                   takes_image ? "IMAGE" : "FILE"),
                        "let the agent install it");
}

/* Returns whether the agent knows of an upgrade at this height, which has concerns of its own. */
static bool is_upgrade_known_at(const struct agent *agent, uint64_t height)
{
    struct upgrade_report upgrade;
    report_collect(agent, &upgrade);
    bool is_known = upgrade.height == height;
    report_release(&upgrade);
    return is_known;
}

/* Reports a halt that the node has loaded, and after which the agent has no version to start. Once
 * the node has halted, its own concern says so, and this alert only stays open. */
static void check_loaded_halt(const struct agent *agent, enum loaded_halt halt, uint64_t value,
                              struct concerns *all)
{
    const char *name = loaded_name_halt(halt);
    int64_t left_ms = measure_time_to_halt_ms(agent, halt, value);
    char left[INPUT_DURATION_MAX], when[INPUT_DURATION_MAX + 20] = "";
    if (halt == LOADED_HALT_HEIGHT && is_upgrade_known_at(agent, value))
        return;
    if (left_ms == 0 || agent->node.halted) {
        if (!vitals_is_node_rising(&agent->vitals))
            concern_keep_open(agent, all, PROBLEM_HALT_UNPREPARED, name);
        return;
    }
    if (left_ms != NEVER_MS)
        text_fit(when, sizeof when, " in about %s", concern_format_duration(left_ms, left));
    struct problem problem = problem_make_about(PROBLEM_HALT_UNPREPARED, name);
    problem_explain(&problem, "it halts at %s %" PRIu64 "%s", name, value, when);
    problem_advise(&problem, advise_on_unprepared_halt(agent, halt, value));
    problem_advise(&problem,
                   advice_say("if no upgrade comes there, take that out of its settings"));
    concern_add(agent, all, left_ms < SOON_MS ? MESSAGE_CRITICAL : MESSAGE_WARNING, problem);
}

/* Reports that the node will not halt where its settings say. The earlier of the two halts decides
 * how urgent that is. The concern stays when it is too late, since its end would be good news. */
static void check_halt_setting(const struct agent *agent, enum loaded_halt halt,
                               struct concerns *all)
{
    const struct loaded *loaded = &agent->guard.loaded;
    const char *name = loaded_name_halt(halt);
    uint64_t running = loaded->running.halts[halt], wanted = loaded->on_disk.halts[halt];
    bool is_certain = running != LOADED_UNKNOWN;
    bool halts_early = is_certain && running != 0 && (wanted == 0 || running < wanted);
    if (loaded->process.pid == 0) /* a node that restarts shows nothing */
        concern_keep_open(agent, all, PROBLEM_HALT_UNPREPARED, name);
    if (running == wanted && wanted != 0)
        check_loaded_halt(agent, halt, wanted, all);
    if (running == wanted || (wanted == 0 && !halts_early))
        return;
    int64_t left_ms = measure_time_to_halt_ms(agent, halt, halts_early ? running : wanted);
    if (halts_early && (left_ms == 0 || agent->node.halted))
        return; /* it has halted, and a restart might take the old version past that */
    bool is_urgent = left_ms < SOON_MS && (is_certain || left_ms > 0);
    concern_add(agent, all, is_urgent ? MESSAGE_CRITICAL : MESSAGE_WARNING,
                halts_early ? explain_withdrawn_halt(agent, name, running, left_ms)
                            : explain_unloaded_halt(agent, name, wanted, is_certain, left_ms));
}

/* --- all else --- */

static void append_name(char names[NAMES_MAX], const char *name)
{
    size_t used = strlen(names);
    text_fit(names + used, NAMES_MAX - used, "%s%s", used > 0 ? " and " : "", name);
}

static void check_changed_files(const struct agent *agent, struct concerns *all)
{
    const struct loaded *loaded = &agent->guard.loaded;
    char names[NAMES_MAX] = "";
    if (loaded_has_changed(loaded, LOADED_CONFIG))
        append_name(names, "config.toml");
    if (loaded_has_changed(loaded, LOADED_APP))
        append_name(names, "app.toml");
    if (loaded_has_changed(loaded, LOADED_ARGUMENTS))
        append_name(names, "process.args");
    if (loaded_has_changed(loaded, LOADED_VERSION) || loaded_has_changed(loaded, LOADED_PROGRAM))
        append_name(names, "its binary");
    if (!*names)
        return;
    struct problem problem = problem_make(PROBLEM_FILES_CHANGED);
    problem_explain(&problem, "it was started before the latest change of %s", names);
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "reboot"),
                                          "restart the node in its turn, which a restart of the "
                                          "agent does not do"));
    concern_add(agent, all, MESSAGE_INFO, problem);
}

/* The halt-height of an agreed upgrade has concerns of its own. A turn or an upgrade is about to
 * load whatever has changed, but a turn can come too late for a halt. */
void concerns_check_loaded(const struct agent *agent, struct concerns *all)
{
    const struct agreed_record *agreed = agreed_summarize(agent).record;
    if (agent_upgrade_has_node(agent))
        return;
    if (agreed->stage != AGREED_PLANNED && agreed->written == 0 && agreed->loaded == 0)
        check_halt_setting(agent, LOADED_HALT_HEIGHT, all);
    check_halt_setting(agent, LOADED_HALT_TIME, all);
    if (agent->turn.started && agent_is_idle(agent) && !agent_node_or_chain_is_upgrading(agent))
        check_changed_files(agent, all);
}
