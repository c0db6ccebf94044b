/* `stagger setup --start` and `--give-back`: runs the steps towards a goal, waits for the result,
 * and undoes what has failed (takeover.h). */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/version_env.h"
#include "node/command/commands.h"
#include "node/command/setup.h"
#include "node/command/takeover.h"
#include "node/driver/bus_unit.h"
#include "node/driver/remedy.h"
#include "node/events/events.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/runtime/start_gate.h"
#include "node/setup/dropin.h"
#include "node/setup/node_binary.h"
#include "node/setup/node_unit.h"
#include "node/setup/shell_words.h"
#include "node/setup/systemctl.h"
#include "proto/base/shown.h"

#define STEPS_MAX 64
#define PAST_S 3600 /* after which a killed command's view of the node is out of date */

/* One of the two commands while it runs. */
struct handing {
    struct setup *setup;
    struct takeover takeover;
    struct settings *read;        /* owned; the configuration with its further files */
    char old_unit[HOST_WORD_MAX]; /* that has run the node before a take-over; "": none */
    bool has_begun;               /* a step towards the present goal was made */
};

static const char *format_command(const struct handing *handing, const char *option,
                                  char line[SHELL_TEXT_MAX])
{
    const struct shell_line command = remedy_make_setup_command(handing->setup->config, option);
    return shell_write_line(&command, line);
}

/* --- what the node did before --- */

static const char *name_past_file(const char *service, char path[HOST_PATH_MAX])
{
    return text_fit(path, HOST_PATH_MAX, "/run/%s.takeover", service);
}

static bool is_past_current(const struct stat *about)
{
    return about->st_size > 0 && time(NULL) - about->st_mtime < PAST_S;
}

/* Waits until no other such command runs for this agent, as one might after a lost terminal. Then
 * reads what one that was killed has seen. A boot removes that file. */
static bool open_past(struct handing *handing, struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    char path[HOST_PATH_MAX];
    struct stat about;
    name_past_file(takeover->service, path);
    takeover->past_file = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (takeover->past_file < 0)
        return disk_fault(path, fault);
    if (flock(takeover->past_file, LOCK_EX | LOCK_NB) != 0) {
        takeover_say(takeover, "waiting for an earlier `stagger setup` to end");
        if (flock(takeover->past_file, LOCK_EX) != 0)
            return disk_fault(path, fault);
    }
    json_t *kept = json_loadfd(takeover->past_file, 0, NULL);
    takeover->has_past = kept && fstat(takeover->past_file, &about) == 0 && is_past_current(&about);
    if (takeover->has_past) {
        takeover->past = (struct takeover_past){in_bool(kept, "ran"), in_bool(kept, "answered"),
                                                in_bool(kept, "signed"), in_bool(kept, "steady")};
        text_fit(handing->old_unit, sizeof handing->old_unit, "%s", in_text(kept, "unit"));
    }
    json_decref(kept);
    return true;
}

/* Notes how the node is doing before the first step, if the steps are going to stop or start it. */
static void note_past(struct handing *handing, enum takeover_goal goal)
{
    struct takeover *takeover = &handing->takeover;
    const struct takeover_facts *facts = &takeover->facts;
    bool is_there = goal == TAKEOVER_TO_AGENT ? facts->runs_by_agent
                                              : facts->units[0].is_active && !facts->runs_by_agent;
    if (takeover->has_past || is_there || !*takeover->node.home)
        return;
    struct reply_status status;
    takeover->has_past = true;
    takeover->past = takeover_read_past(takeover);
    takeover->began_ms = zclock_mono();
    if (takeover->past.has_answered && takeover_ask_node(takeover, &status))
        takeover->first_height = status.latest_height;
    for (uint32_t i = 0; goal == TAKEOVER_TO_AGENT && i < facts->unit_count; i++)
        if (facts->units[i].is_active && !facts->units[i].is_transient &&
            (!*handing->old_unit || strcmp(in_list(takeover->units, i), takeover->node.unit) == 0))
            text_fit(handing->old_unit, sizeof handing->old_unit, "%s",
                     in_list(takeover->units, i));
    const struct takeover_past *past = &takeover->past;
    json_t *kept = json_pack("{s:b, s:b, s:b, s:b, s:s}", "ran", past->has_run, "answered",
                             past->has_answered, "signed", past->has_signed, "steady",
                             past->had_steady_blocks, "unit", handing->old_unit);
    if (ftruncate(takeover->past_file, 0) == 0 && lseek(takeover->past_file, 0, SEEK_SET) == 0)
        (void)json_dumpfd(kept, takeover->past_file, 0);
    json_decref(kept);
}

/* --- the steps --- */

static enum command_status refuse_step(const struct handing *handing, struct takeover_step step,
                                       struct fault *fault)
{
    static const char *const works[] = {
        [RECORDS_QUEUED] = "a request waits for its turn",
        [RECORDS_TURN] = "a turn is in progress",
        [RECORDS_TRIAL] = "a version is on trial, and nothing would undo it if it fails",
        [RECORDS_MAINTENANCE] = "a maintenance is in progress",
        [RECORDS_HALT] = "the node has halted for an upgrade"};
    const struct takeover *takeover = &handing->takeover;
    char line[SHELL_TEXT_MAX], config[SHELL_TEXT_MAX];
    bool is_further = strchr(takeover->service, '@') != NULL;
    if (step.kind == TAKEOVER_REFUSE_FOR_WORK && takeover->is_restart_on_trial) {
        (void)fault_set(fault, "the node is not given back: the agent still watches it after a "
                               "restart; repeat this command when it has worked for five minutes");
        return COMMAND_REFUSED;
    }
    if (takeover->facts.is_agent_active)
        text_fit(line, sizeof line, "stagger status%s%s", is_further ? " --config " : "",
                 is_further ? shell_quote_word(takeover->config, config) : "");
    else
        format_command(handing, "--start", line);
    (void)fault_set(fault, "the node is not given back: %s; `%s` %s",
                    step.kind == TAKEOVER_REFUSE_FOR_WORK ? works[takeover->work]
                                                          : start_gate_explain(takeover->answer),
                    line,
                    takeover->facts.is_agent_active ? "shows how that ends"
                                                    : "starts the agent, which takes care of that");
    return COMMAND_REFUSED;
}

static void list_step(const struct takeover *takeover, struct takeover_step step)
{
    char text[TAKEOVER_TEXT_MAX], line[TAKEOVER_TEXT_MAX];
    words_add(takeover->steps, takeover_describe_step(takeover, step, text));
    if (takeover->is_dry)
        takeover_say(takeover, "    %s    # %s", takeover_format_step(takeover, step, line), text);
    else
        takeover_say(takeover, "%s", text);
}

/* Checks that the chain can spare the node, if the steps begin to move it. Once a command has noted
 * the node's past, it is under way: the steps finish what a killed one has left, or undo a failure. */
static bool check_first_stop(struct handing *handing, enum takeover_goal goal, struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    const size_t told = json_array_size(handing->setup->notes);
    if (takeover->has_past || !takeover_begins_stop(goal, &takeover->facts))
        return true;
    bool can_stop = takeover_check_stop(takeover, handing->setup, fault);
    if (json_array_size(handing->setup->notes) > told)
        takeover_say(takeover, "%s", in_list(handing->setup->notes, told));
    return can_stop;
}

/* Lists the steps of a dry run. A trial or a queued request refuses the way back, but its steps are
 * still listed: the removal of the package prints them, and no agent will finish that work. */
static enum command_status list_steps(struct handing *handing, enum takeover_goal goal,
                                      struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    struct takeover_facts *facts = &takeover->facts;
    facts->is_agent_outdated |= json_array_size(handing->setup->differences) > 0;
    struct takeover_step step = takeover_choose_step(goal, facts);
    bool is_refused = takeover_is_end(step) && step.kind != TAKEOVER_FINISH;
    enum command_status status = is_refused ? refuse_step(handing, step, fault) : COMMAND_DONE;
    if (!is_refused && !check_first_stop(handing, goal, fault))
        status = COMMAND_REFUSED;
    facts->has_work &= takeover->work != RECORDS_TRIAL && takeover->work != RECORDS_QUEUED;
    for (step = takeover_choose_step(goal, facts); !takeover_is_end(step);
         step = takeover_choose_step(goal, facts)) {
        if (json_array_size(takeover->steps) == 0 && !takeover->is_quiet)
            puts("\nThe steps would be:");
        list_step(takeover, step);
        takeover_foresee_step(facts, step);
    }
    if (json_array_size(takeover->steps) == 0 && !is_refused)
        takeover_say(takeover, "No step is needed.");
    return status;
}

static enum command_status run_steps(struct handing *handing, enum takeover_goal goal,
                                     struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    struct takeover_step previous = {TAKEOVER_FINISH, 0};
    char text[TAKEOVER_TEXT_MAX];
    for (int count = 0;; count++) {
        if (!takeover_look(takeover, goal, fault))
            return handing->has_begun ? COMMAND_FAILED : COMMAND_REFUSED;
        if (takeover->is_dry)
            return list_steps(handing, goal, fault);
        const struct takeover_step step = takeover_choose_step(goal, &takeover->facts);
        if (takeover_is_end(step))
            return step.kind == TAKEOVER_FINISH ? COMMAND_DONE : refuse_step(handing, step, fault);
        if ((step.kind == previous.kind && step.unit == previous.unit) || count == STEPS_MAX) {
            (void)fault_set(fault, "%s has had no lasting effect",
                            takeover_describe_step(takeover, step, text));
            return COMMAND_FAILED;
        }
        if (count == 0 && !check_first_stop(handing, goal, fault))
            return COMMAND_REFUSED;
        note_past(handing, goal);
        list_step(takeover, step);
        handing->has_begun = true;
        if (!takeover_run_step(takeover, step, fault))
            return COMMAND_FAILED;
        previous = step;
    }
}

/* Ctrl-C has to wait for the end of the steps, since the node is down in the middle of them. */
static enum command_status reach_goal(struct handing *handing, enum takeover_goal goal,
                                      struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    handing->has_begun = false;
    takeover->signs_elsewhere = goal == TAKEOVER_TO_UNIT && takeover->host->root_fd < 0 &&
                                takeover_see_second_signer(takeover);
    void (*const before)(int) = signal(SIGINT, SIG_IGN);
    enum command_status status = run_steps(handing, goal, fault);
    (void)signal(SIGINT, before);
    return status;
}

/* --- the goals --- */

/* Makes the units of a take-over those that would start the node. */
static void aim_at_agent(struct handing *handing)
{
    struct takeover *takeover = &handing->takeover;
    json_t *units = handover_list_old_units(takeover->host, takeover->settings);
    if (*takeover->node.home && *takeover->node.unit)
        words_add_once(units, "%s", takeover->node.unit);
    json_decref(takeover->units);
    takeover->units = units;
}

static void aim_at_unit(struct handing *handing, const char *unit)
{
    json_t *units = json_pack("[s]", unit);
    json_decref(handing->takeover.units);
    handing->takeover.units = units;
}

/* Returns whether the node has somewhere to go back to after the steps towards this goal have
 * failed, or it has failed there. The agent's service is always safe, as it has the start gate. */
static bool can_undo(const struct handing *handing, enum takeover_goal goal, bool has_finished,
                     enum takeover_outcome outcome)
{
    const struct takeover *takeover = &handing->takeover;
    if (!*takeover->node.home || (goal == TAKEOVER_TO_AGENT && !*handing->old_unit))
        return false;
    if (has_finished)
        return takeover_is_undone(&takeover->past, outcome);
    if (goal == TAKEOVER_TO_UNIT)
        return handing->has_begun;
    return takeover->past.has_answered || takeover->facts.runs_otherwise;
}

/* Prints why the goal was missed, and brings the node back. The fault then says where it is. */
static void undo_handing(struct handing *handing, enum takeover_goal missed, struct fault *fault)
{
    enum takeover_goal goal = missed == TAKEOVER_TO_AGENT ? TAKEOVER_TO_UNIT : TAKEOVER_TO_AGENT;
    struct fault why;
    (void)fflush(stdout);
    stderr_say(SETUP, "%s", fault->text);
    setup_add_line(handing->setup->notes, "fault: %s", fault->text);
    if (goal == TAKEOVER_TO_UNIT)
        aim_at_unit(handing, handing->old_unit);
    else
        aim_at_agent(handing);
    if (reach_goal(handing, goal, &why) != COMMAND_DONE) {
        *fault = why;
        return;
    }
    (void)takeover_wait(&handing->takeover, goal, &why);
    (void)fault_set(fault, "the %s was undone: %.340s",
                    goal == TAKEOVER_TO_UNIT ? "take-over" : "way back", why.text);
}

/* Puts first in `fault` that this command has left the node down. One that was started by hand has
 * no unit to go back to. */
static void warn_if_node_is_down(struct takeover *takeover, struct fault *fault)
{
    const struct fault why = *fault;
    takeover_find_other_node(takeover);
    if (*takeover->node.home && takeover->past.has_run && takeover->other_pid == 0 &&
        !takeover_runs_agents_node(takeover))
        (void)fault_set(fault,
                        "the node is down, and has no unit to go back to: start it as you did "
                        "before, or remove the cause and repeat this. %.330s",
                        why.text);
}

/* Adds the move of a running node to the agent's history, if that has begun. No agent has counted
 * its blocks, so they are all "not seen". */
static void record_handing(const struct takeover *takeover, enum takeover_goal goal, bool is_done)
{
    const char *dir = settings_text(takeover->settings, SETTING_AGENT_DIR);
    char path[HOST_PATH_MAX];
    struct fault unused;
    if (takeover->is_dry || takeover->began_ms == 0 || !takeover->past.has_run ||
        access(text_fit(path, sizeof path, "%s/" EVENTS_FILE, dir), F_OK) != 0)
        return;
    const int64_t lasted_ms = zclock_mono() - takeover->began_ms;
    const int64_t down_ms =
        takeover->answered_ms != 0 ? takeover->answered_ms - takeover->began_ms : lasted_ms;
    const bool has_heights =
        takeover->first_height > 0 && takeover->last_height > takeover->first_height;
    json_auto_t *result = events_create("result", zclock_time(), 0);
    json_object_update_new(
        result,
        json_pack("{s:I, s:s, s:s, s:s, s:o, s:I, s:I, s:i, s:i, s:I}", "work",
                  (json_int_t)(zclock_time() - lasted_ms), "kind",
                  goal == TAKEOVER_TO_AGENT ? "take-over" : "give-back", "asked_by", "operator",
                  "outcome", is_done ? "done" : "failed", "began",
                  events_build_time_json(zclock_time() - lasted_ms), "lasted_ms",
                  (json_int_t)lasted_ms, "down_ms", (json_int_t)down_ms, "missed", 0, "out_ms", 0,
                  "unseen_blocks",
                  (json_int_t)(has_heights ? takeover->last_height - takeover->first_height : 0)));
    (void)!events_append(dir, result, &unused);
}

/* Runs the steps, waits for the node, and undoes a failure. */
static enum command_status move_node(struct handing *handing, enum takeover_goal goal,
                                     struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    enum takeover_outcome outcome = TAKEOVER_WORKS;
    enum command_status status = reach_goal(handing, goal, fault);
    bool has_finished = status == COMMAND_DONE;
    if (takeover->is_dry)
        return status;
    if (has_finished && goal == TAKEOVER_TO_UNIT && takeover->facts.unit_count == 0)
        (void)fault_set(fault, "the agent is stopped and disabled, and the node stays as it is");
    else if (has_finished)
        outcome = takeover_wait(takeover, goal, fault);
    bool is_paused = outcome == TAKEOVER_HELD_DOWN && takeover->answer == START_NOT_IN_MAINTENANCE;
    if (has_finished && (outcome == TAKEOVER_WORKS || outcome == TAKEOVER_RESTS || is_paused)) {
        takeover_say(takeover, "%s", fault->text);
        return COMMAND_DONE;
    }
    if (status == COMMAND_REFUSED && !handing->has_begun && !takeover->has_past)
        return status;
    if (can_undo(handing, goal, has_finished, outcome))
        undo_handing(handing, goal, fault);
    else if (outcome == TAKEOVER_SERVICE_FAILS || (!has_finished && handing->has_begun))
        warn_if_node_is_down(takeover, fault);
    if (!has_finished)
        return status;
    return outcome == TAKEOVER_HELD_DOWN ? COMMAND_REFUSED : COMMAND_FAILED;
}

static enum command_status hand_node_over(struct handing *handing, enum takeover_goal goal,
                                          struct fault *fault)
{
    const enum command_status status = move_node(handing, goal, fault);
    record_handing(&handing->takeover, goal, status == COMMAND_DONE);
    return status;
}

/* --- beginning and end --- */

/* Reads the settings as the agent does, with conf.d. Those of a tree or a draft are taken as they
 * are. */
static const struct settings *read_agents_settings(struct handing *handing,
                                                   const struct settings *known)
{
    struct fault unused;
    const struct setup *setup = handing->setup;
    if (setup->host.root_fd >= 0 || (setup->dry_run && json_array_size(setup->differences) > 0))
        return known;
    handing->read = settings_create();
    bool is_read = handing->read && settings_read_file(handing->read, setup->config, &unused) &&
                   settings_place_agent(handing->read, setup->config, &unused);
    return is_read ? handing->read : known;
}

/* Fills in the node that moves, by the settings: the one that `setup` has found can be down. */
static void name_moving_node(struct handing *handing)
{
    struct takeover *takeover = &handing->takeover;
    const struct host_node *found = handing->setup->node;
    const char *home = place_home(takeover->settings);
    const char *name = settings_text(takeover->settings, SETTING_PROCESS_NAME);
    if (found)
        takeover->node = *found; /* Its arguments and variables stay borrowed. */
    takeover->has_transient_unit = unit_is_transient(takeover->host, takeover->node.unit);
    if (home)
        text_fit(takeover->node.home, sizeof takeover->node.home, "%s", home);
    if (name)
        text_fit(takeover->node.name, sizeof takeover->node.name, "%s", name);
}

static bool open_session(struct takeover *takeover, struct fault *fault)
{
    static const enum setting asked_with[] = {SETTING_CHAIN_KIND, SETTING_CHAIN_NODE,
                                              SETTING_CHAIN_OTHERS, SETTING_CHAIN_CA_FILE,
                                              SETTING_COUNT};
    takeover->asked = settings_part(takeover->settings, asked_with, fault);
    if (takeover->asked && settings_read_flag(takeover->asked, SETTING_CHAIN_TIMEOUT, "3s", fault))
        takeover->session = session_open_any(SETUP, takeover->asked, fault);
    return takeover->session != NULL;
}

static bool open_handing(struct handing *handing, struct setup *setup, const struct settings *known,
                         struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    *handing = (struct handing){.setup = setup,
                                .takeover = {.host = &setup->host,
                                             .config = setup->config,
                                             .units = json_array(),
                                             .is_dry = setup->dry_run,
                                             .is_quiet = setup->json,
                                             .steps = setup->steps,
                                             .started_s = time(NULL),
                                             .past_file = -1}};
    takeover->settings = read_agents_settings(handing, known);
    memcpy(takeover->service, setup->service_name, sizeof takeover->service);
    text_fit(takeover->agent_unit, sizeof takeover->agent_unit, "%s.service", takeover->service);
    if (runtime_driver(takeover->settings)->is_parent)
        name_moving_node(handing);
    if (setup->host.root_fd >= 0)
        return true;
    return open_session(takeover, fault) && (setup->dry_run || open_past(handing, fault));
}

static enum command_status close_handing(struct handing *handing, enum command_status status)
{
    struct takeover *takeover = &handing->takeover;
    if (takeover->past_file >= 0)
        (void)!ftruncate(takeover->past_file, 0);
    disk_close(&takeover->past_file);
    session_close(&takeover->session);
    settings_destroy(&takeover->asked);
    settings_destroy(&handing->read);
    json_decref(takeover->units);
    return status;
}

bool setup_check_can_hand_over(const struct setup *setup, struct fault *fault)
{
    const char *option = setup->starts ? "--start" : "--give-back";
    if (setup->starts && setup->gives_back)
        return fault_set(fault, "--start and --give-back are opposites: pass one of them");
    if (!setup->dry_run && setup->root)
        return fault_set(fault, "%s: no service runs in --root; run it on that host", option);
    if (!setup->root && geteuid() != 0)
        return fault_set(fault, "%s: only root can do that; run this with sudo", option);
    if (!setup->dry_run && !host_has_systemd(&setup->host))
        return fault_set(fault,
                         "%s: systemd does not run here; `stagger setup` shows how to start the "
                         "agent by hand",
                         option);
    char service[SETTINGS_SERVICE_MAX];
    if (!settings_service(setup->config, service))
        return fault_set(fault,
                         "%s: no service reads %.200s; leave out --config, or start the agent by "
                         "hand as `stagger setup` shows",
                         option, setup->config);
    /* A lost terminal must not end the command between the node's stop and its start. */
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    return true;
}

/* --- --start --- */

/* Checks that nothing but systemd would start the node again, and that the agent has a service. */
static bool check_can_start(const struct handing *handing, struct fault *fault)
{
    const struct takeover *takeover = &handing->takeover;
    const struct host_node *node = &takeover->node;
    struct unit unit;
    if (*node->home && node->runs && (node->keeper == KEEPER_CONTAINER || *node->stop))
        return fault_set(fault,
                         "%s would start the node again, next to the agent's: stop the node there "
                         "for good, and repeat this",
                         *node->stop ? "its supervisor" : "its container");
    if (takeover->host->root_fd >= 0)
        return true;
    if (!unit_read(takeover->host, takeover->agent_unit, &unit))
        return fault_set(fault, "%s is not installed, or is masked; nothing was started",
                         takeover->agent_unit);
    unit_clear(&unit);
    return true;
}

bool setup_check_driver_can_change(const struct setup *setup, struct fault *fault)
{
    if (!setup->before || !setup->same_node || setup->host.root_fd >= 0)
        return true;
    const struct takeover old = {.host = &setup->host, .settings = setup->before};
    const struct runtime_driver *wanted = runtime_driver(setup->after);
    json_t *status = takeover_ask_agent(&old);
    const char *driver = in_text(json_object_get(status, "runtime"), "driver");
    /* A running node is better evidence than the agent, which can have read new settings since. */
    bool runs = setup->node && setup->node->runs, is_agents = runs && setup->node->by_agent;
    bool leaves_agent =
        !wanted->is_parent && (runs ? is_agents : runtime_driver(setup->before)->is_parent);
    bool changes_driver = leaves_agent || (wanted->is_parent && !is_agents && *driver &&
                                           strcmp(driver, wanted->name) != 0);
    json_decref(status);
    return !changes_driver || records_read(setup->before).work == RECORDS_NO_WORK ||
           fault_set(fault, "nothing was changed, since the agent is working on the node with its "
                            "present driver: repeat this when `stagger status` shows no request, "
                            "turn, trial, maintenance or halt");
}

/* Returns whether an earlier command has begun to move the node, and has not ended. */
static bool was_interrupted(const struct setup *setup)
{
    char path[HOST_PATH_MAX];
    struct stat about;
    if (stat(name_past_file(setup->service_name, path), &about) == 0 && is_past_current(&about))
        return true;
    return !setup->node->by_agent && *setup->node->unit &&
           handover_read_bar(&setup->host, setup->node->unit) != TAKEOVER_UNBARRED;
}

/* The steps look again, since a person can take any time to answer the questions in between. */
bool setup_check_chain_can_spare(struct setup *setup, struct fault *fault)
{
    const struct host_node *node = setup->node;
    struct takeover takeover = {.settings = setup->after};
    struct fault unused;
    if (setup->host.root_fd >= 0 || !node || (!node->runs && !*node->unit) ||
        node->by_agent == runtime_driver(setup->after)->is_parent || was_interrupted(setup))
        return true;
    takeover.facts.runs_otherwise = node->runs;
    (void)open_session(&takeover, &unused); /* without one, the chain is not known */
    bool can_stop = takeover_check_stop(&takeover, setup, fault);
    session_close(&takeover.session);
    settings_destroy(&takeover.asked);
    return can_stop;
}

/* Lets a barred unit run the node again, if the driver has changed back to `systemd`. */
static enum command_status return_to_drivers_unit(struct handing *handing, struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    const char *named = settings_text(takeover->settings, SETTING_SYSTEMD_UNIT);
    char unit[BUS_UNIT_NAME_MAX];
    if (runtime_driver(takeover->settings)->keeper != KEEPER_UNIT || !named ||
        !bus_unit_name(named, unit) || handover_read_bar(takeover->host, unit) == TAKEOVER_UNBARRED)
        return COMMAND_DONE;
    name_moving_node(handing);
    aim_at_unit(handing, unit);
    enum command_status status = reach_goal(handing, TAKEOVER_TO_UNIT, fault);
    if (status == COMMAND_DONE && !takeover->is_dry &&
        takeover_wait(takeover, TAKEOVER_TO_UNIT, fault) > TAKEOVER_RESTS)
        stderr_say(SETUP, "note: %s", fault->text);
    takeover->node = (struct host_node){.home = ""};
    return status;
}

enum command_status setup_start(struct setup *setup, struct fault *fault)
{
    struct handing handing;
    if (!open_handing(&handing, setup, setup->after, fault))
        return close_handing(&handing, COMMAND_USAGE);
    if (!check_can_start(&handing, fault))
        return close_handing(&handing, COMMAND_REFUSED);
    if (!setup->dry_run && !setup->json)
        putchar('\n');
    enum command_status status = return_to_drivers_unit(&handing, fault);
    if (status != COMMAND_DONE)
        return close_handing(&handing, status);
    aim_at_agent(&handing);
    return close_handing(&handing, hand_node_over(&handing, TAKEOVER_TO_AGENT, fault));
}

/* --- --give-back --- */

/* Checks that the unit can be started, and would not start a different home. After a move that
 * could be a stale copy with the validator's key. */
static bool check_old_unit(const struct takeover *takeover, const char *name, struct fault *fault)
{
    struct host_node node;
    struct unit unit;
    if (node_unit_runs_agent(takeover->host, name))
        return fault_set(fault, "%.100s runs an agent: name the node's unit with --systemd-unit",
                         name);
    if (unit_is_transient(takeover->host, name))
        return fault_set(fault,
                         "%.100s is transient, and is gone after its next stop: write a unit "
                         "that starts the node, and name it with --systemd-unit NAME",
                         name);
    if (!unit_read(takeover->host, name, &unit))
        return fault_set(
            fault,
            "the file of %.100s is missing or masked; if it was a link, run `systemctl "
            "link FILE` with its path, and repeat this",
            name);
    unit_clear(&unit);
    if (!host_read_unit_node(takeover->host, name, false, &node))
        return true;
    host_node_clear(&node);
    return !*node.home || host_is_same_folder(takeover->host, node.home, takeover->node.home) ||
           fault_set(fault, "%.60s starts a node in %.120s: change that to %.120s, and repeat this",
                     name, node.home, takeover->node.home);
}

/* Chooses the unit that gets the node: the one that is named, the one from which the node was
 * taken, or the only one that would start it. */
static bool choose_old_unit(struct handing *handing, struct fault *fault)
{
    struct takeover *takeover = &handing->takeover;
    const char *named = settings_text(handing->setup->given, SETTING_SYSTEMD_UNIT);
    char unit[BUS_UNIT_NAME_MAX];
    json_t *units = handover_list_old_units(takeover->host, takeover->settings);
    size_t count = json_array_size(units);
    dropin_find_old_unit(takeover->host, takeover->node.home, unit);
    if (count > 0 && words_find_word(units, unit) == count)
        text_fit(unit, sizeof unit, "%s", count == 1 ? in_list(units, 0) : "");
    json_decref(units);
    if (named && !bus_unit_name(named, unit))
        return fault_set(fault, "--systemd-unit: %.100s is not the name of a unit", named);
    if (!*unit)
        return fault_set(
            fault, "%s the node in %.150s: %s one that does, and name it with --systemd-unit NAME",
            count > 1 ? "several units start" : "no unit starts", takeover->node.home,
            count > 1 ? "choose" : "write");
    aim_at_unit(handing, unit);
    return check_old_unit(takeover, unit, fault);
}

/* Says beforehand what the agent does for the node, and its old unit will not. */
static void note_what_is_lost(struct handing *handing)
{
    const struct takeover *takeover = &handing->takeover;
    json_t *notes = handing->setup->notes;
    char current[HOST_PATH_MAX];
    if (takeover->host->root_fd >= 0 || !place_home(takeover->settings))
        return;
    RIGHTS_FOR(place_home(takeover->settings));
    uint64_t height = halt_settings_read_height(takeover->settings);
    node_binary_name_current(&takeover->node, current);
    if (*takeover->node.home && version_env_has_libraries(current))
        setup_add_line(notes,
                       "the present version has libraries in %s/cosmovisor/current: the unit needs "
                       "their folder in its LD_LIBRARY_PATH",
                       takeover->node.home);
    if (height > 0)
        setup_add_line(notes,
                       "the node's settings keep halt-height %llu, and no agent will install a "
                       "version there",
                       (unsigned long long)height);
}

/* Names the services that stop with the agent's. */
static void note_dependants_of_agent(struct handing *handing)
{
    const struct takeover *takeover = &handing->takeover;
    if (!host_has_systemd(takeover->host))
        return;
    json_t *agent = json_pack("[s]", takeover->agent_unit);
    json_t *names = systemctl_list_dependants(agent);
    for (size_t i = 0; i < json_array_size(names); i++)
        setup_add_line(handing->setup->notes,
                       "%s stops with %s: remove that tie before you start it again",
                       in_list(names, i), takeover->agent_unit);
    json_decref(names);
    json_decref(agent);
}

enum command_status setup_give_back(struct setup *setup, struct fault *fault)
{
    struct handing handing;
    if (!open_handing(&handing, setup, setup->before, fault))
        return close_handing(&handing, COMMAND_USAGE);
    if (*handing.takeover.node.home && !choose_old_unit(&handing, fault))
        return close_handing(&handing, COMMAND_REFUSED);
    note_what_is_lost(&handing);
    note_dependants_of_agent(&handing);
    for (size_t i = 0; i < json_array_size(setup->notes); i++)
        takeover_say(&handing.takeover, "note: %s", in_list(setup->notes, i));
    return close_handing(&handing, hand_node_over(&handing, TAKEOVER_TO_UNIT, fault));
}
