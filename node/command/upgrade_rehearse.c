/* `stagger upgrade rehearse`: tries an upgrade and its return on the present state, while the node
 * keeps running (upgrade/rehearsal.h). */
#include <czmq.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/base/marked.h"
#include "node/binary/fetch.h"
#include "node/binary/unchanged.h"
#include "node/chain/session.h"
#include "node/command/control.h"
#include "node/command/upgrade.h"
#include "node/driver/binary_command.h"
#include "node/driver/container.h"
#include "node/genesis/plan_name.h"
#include "node/genesis/program.h"
#include "node/genesis/program_image.h"
#include "node/genesis/scratch.h"
#include "node/home/cosmovisor.h"
#include "node/home/places.h"
#include "node/upgrade/loss.h"
#include "node/upgrade/rehearsal.h"
#include "node/upgrade/upgrade.h"
#include "proto/gossip/host_note.h"

#define MB 1000000
#define LOCK_TRIES 10
#define LOCK_TYPED_MS (6 * 3600 * 1000)
#define LOCK_AGENT_MS 10000
#define LOCK_QUIET_MS 1000
#define LOCK_POLL_MS 50

struct arguments {
    const char *name;        /* borrowed from the command line */
    const char *for_agent;   /* the value of REHEARSAL_VARIABLE, or NULL if a person has typed it */
    struct rehearsal agents; /* what the agent knew of this upgrade before; all zero if nothing */
    bool is_kind_known;      /* the agent has said whether the plan is a fork or a switch */
    struct rehearsal_setup setup;

    /* These hold the strings of `setup`, and of the images. */
    struct cosmovisor tree;
    char before[COSMOVISOR_PATH_MAX], after[COSMOVISOR_PATH_MAX];
    struct unchanged_image images;
    char container[DOCKER_NAME_MAX + 32];
};

static bool only_tries_name(const struct arguments *args)
{
    return args->for_agent && strcmp(args->for_agent, "name") == 0;
}

static bool only_exports(const struct arguments *args)
{
    return args->for_agent && strcmp(args->for_agent, "export") == 0;
}

/* Gives this process the lowest CPU priority and makes it the OOM killer's first choice, so that
 * the node comes first. */
static void lower_own_priority(void)
{
    FILE *file = fopen("/proc/self/oom_score_adj", "we");
    if (file) {
        (void)fputs("1000", file);
        (void)fclose(file);
    }
    (void)setpriority(PRIO_PROCESS, 0, 19);
}

/* --- the binaries --- */

static bool find_files(struct command_call *call)
{
    struct arguments *args = call->wishes;
    struct cosmovisor *tree = &args->tree;
    if (!cosmovisor_find(tree, call->settings, &call->fault) ||
        !cosmovisor_executable(tree, NULL, args->before, &call->fault) ||
        !cosmovisor_executable(tree, args->name, args->after, &call->fault))
        return false;
    args->setup.home = tree->home;
    args->setup.is_confined =
        args->name && settings_choice(call->settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO &&
        fetch_is_from_plan(tree, args->name);
    return true;
}

static bool uses_images(const struct command_call *call)
{
    return runtime_driver(call->settings)->takes_image && !only_exports(call->wishes);
}

/* Finds the image of the node's container, and that of the upgrade. */
static bool find_images(struct command_call *call)
{
    struct arguments *args = call->wishes;
    const struct settings *settings = call->settings;
    struct unchanged_image *images = &args->images;
    char image[DOCKER_IMAGE_MAX];
    container_name_image(settings, args->name, image);
    *images = unchanged_ask_engine(settings, image);
    if (!images->is_known)
        return fault_set(&call->fault, "the Docker Engine does not show the node's container");
    if (!*images->id)
        return fault_set(&call->fault,
                         "the image %.200s is not here: `stagger upgrade prepare` provides it",
                         image);
    if (!(args->setup.home = place_home(settings)))
        return fault_set(&call->fault, "process.home is not set: expected where this host has the "
                                       "node's home");
    if (!container_check_can_rehearse(settings, &call->fault) ||
        !container_find_program(settings, images->program, sizeof images->program, &call->fault))
        return false;
    snprintf(args->container, sizeof args->container, "%.100s.stagger-rehearsal",
             settings_text(settings, SETTING_DOCKER_CONTAINER));
    program_image_use_engine(
        &(struct program_engine){.client = binary_command_find_engine(),
                                 .host_option = binary_command_find_host_option(),
                                 .socket = settings_text(settings, SETTING_DOCKER_SOCKET),
                                 .entrypoint = images->program,
                                 .container = args->container});
    snprintf(args->before, sizeof args->before, "the old image's");
    snprintf(args->after, sizeof args->after, "the new image's");
    program_image_add(args->before, images->running_id);
    program_image_add(args->after, images->id);
    program_keep_root();
    return true;
}

/* A container can start its binaries from cosmovisor's folders, which a person can rehearse too. */
static bool find_binaries(struct command_call *call)
{
    struct arguments *args = call->wishes;
    args->setup =
        (struct rehearsal_setup){.name = args->name, .before = args->before, .after = args->after};
    if (!uses_images(call))
        return find_files(call);
    if (find_images(call))
        return true;
    const struct fault about_images = call->fault;
    bool has_files = !args->for_agent && find_files(call);
    call->fault = has_files ? (struct fault){""} : about_images;
    return has_files;
}

/* --- the parts --- */

/* Returns which of the records that sekaid 0.4.13 leaves out are in the export at `path`. */
static uint32_t read_exported_modules(const char *path)
{
    struct fault unused;
    struct state *export = state_open(path, &unused);
    uint32_t modules = export ? unexported_find_in_export(export) : 0;
    state_close(&export);
    return modules;
}

/* Returns whether the settings are those of a host with a node. Otherwise, whatever answers at the
 * default addresses might not belong to this home, and is not asked. */
static bool has_chain_settings(const struct settings *settings)
{
    return !settings_is_default(settings, SETTING_CHAIN_NODE) ||
           !settings_is_default(settings, SETTING_CHAIN_KIND);
}

static bool is_chain(const struct settings *settings, const char *kind)
{
    return !settings_is_default(settings, SETTING_CHAIN_KIND) &&
           strcmp(settings_chain(settings)->name, kind) == 0;
}

/* Prints which records the node has, and the export lacks. */
static void print_loss(const struct command_call *call, const char *export, bool is_fork)
{
    struct fault unused;
    struct session *session = has_chain_settings(call->settings)
                                  ? session_open_any("upgrade rehearse", call->settings, &unused)
                                  : NULL;
    struct unexported result = session ? unexported_ask_now(session) : (struct unexported){0};
    session_close(&session);
    if (result.found != 0)
        result.found &= ~read_exported_modules(export);
    json_t *loss = unexported_describe(result, is_fork);
    if (json_is_object(loss))
        print_line(stdout, "%s", in_text(loss, "text"));
    (void)fflush(stdout);
    json_decref(loss);
}

/* Prints a line on a part: for the agent its values, and for a person a row of a table. */
static void print_part(const struct arguments *args, enum rehearsal_part part,
                       const struct rehearsal_result *result)
{
    const char *name = rehearsal_name_part(part), *state = rehearsal_name_state(result->state);
    char line[REHEARSAL_LINE_MAX];
    if (args->for_agent)
        printf("%s %s\n", rehearsal_get_key(part), rehearsal_format_line(result, line));
    else if (result->state == REHEARSAL_RUNNING)
        printf("%-12s %s\n", name, state);
    else
        print_line(stdout, "%-12s %-9s %6.1f s  %s", name, state, (double)result->took_ms / 1000,
                   rehearsal_explain_result(result).text);
    (void)fflush(stdout);
}

/* Has this host's agent repeat its own rehearsal if a part has had a different result there. The
 * state or the host has changed since then, and only the agent's result says whether the host is
 * ready. */
static void update_agent_result(const struct command_call *call, const struct rehearsal *typed)
{
    const struct arguments *args = call->wishes;
    json_t *answer = NULL;
    bool differs = false;
    for (int part = 0; part < REHEARSAL_PART_COUNT; part++) {
        const struct rehearsal_result *known = &args->agents.parts[part];
        const struct rehearsal_result merged = rehearsal_merge_results(known, &typed->parts[part]);
        differs |=
            *known->text && known->state != REHEARSAL_RUNNING && merged.state != known->state;
    }
    const struct control_talk talk = {.command = "upgrade rehearse",
                                      .settings = call->settings,
                                      .timeout_ms = CONTROL_ANSWER_MS,
                                      .kept = &answer};
    if (differs && control_talk(&talk, json_pack("{s:s, s:s}", "command", "upgrade", "do",
                                                 "repeat-rehearsal")) == COMMAND_DONE)
        stderr_say("upgrade rehearse", "note: the agent had a different result, and rehearses "
                                       "again: see `stagger upgrade status`");
    json_decref(answer);
}

/* Returns the exit status for a person. A missing fallback only warns. */
static int conclude_typed_rehearsal(struct command_call *call, const struct rehearsal *rehearsal)
{
    const struct rehearsal_result *export = &rehearsal->parts[REHEARSAL_EXPORT];
    const struct rehearsal_text fallback = rehearsal_qualify_fallback(rehearsal);
    update_agent_result(call, rehearsal);
    if (rehearsal->parts[REHEARSAL_NEW_VERSION].state != REHEARSAL_PASSED)
        return command_fail(call, COMMAND_FAILED, "%s", rehearsal_summarize(rehearsal).text);
    if (export->state != REHEARSAL_PASSED)
        return command_fail(call, COMMAND_FAILED, "%s", fallback.text);
    if (*fallback.text)
        stderr_say("upgrade rehearse", "warning: %s", fallback.text);
    if (!rehearsal->is_switch && !rehearsal->is_rolling &&
        !((const struct arguments *)call->wishes)->is_kind_known)
        stderr_say("upgrade rehearse", "note: this has tried a fork with a new genesis, and not "
                                       "whether the binary has a handler for the upgrade");
    return COMMAND_DONE;
}

/* Exports the state, and prints which of the records at stake the export has (loss.h). */
static int list_exported_modules(struct command_call *call, const char *export)
{
    const struct arguments *args = call->wishes;
    struct rehearsal rehearsal = {.is_switch = false};
    const struct rehearsal_result *result = &rehearsal.parts[REHEARSAL_EXPORT];
    char list[UNEXPORTED_TEXT_MAX];
    rehearsal_run_part(&args->setup, REHEARSAL_EXPORT, &rehearsal);
    if (result->state != REHEARSAL_PASSED)
        return command_fail(call, COMMAND_FAILED, "%s", result->text);
    printf("the export has: %s\n", unexported_list(read_exported_modules(export), list));
    return COMMAND_DONE;
}

/* Prints whether DCL's new binary knows the plan's name (upgrade/name_check.h). */
static int try_plan_name(struct command_call *call)
{
    const struct arguments *args = call->wishes;
    const struct rehearsal_setup *setup = &args->setup;
    char line[REHEARSAL_LINE_MAX];
    struct rehearsal_result result;
    struct fault why;
    if (setup->is_confined && !program_can_be_confined(setup->after, setup->home, true, &why)) {
        result = rehearsal_skip(REHEARSAL_UNACCEPTED, "the binary is a download, and %s", why.text);
    } else {
        if (setup->is_confined)
            program_confine_binary(setup->after);
        result = plan_name_try(setup->scratch, setup->after, setup->name, setup->is_confined);
    }
    if (args->for_agent) {
        puts(rehearsal_format_line(&result, line));
        return COMMAND_DONE;
    }
    if (result.state != REHEARSAL_PASSED)
        return command_fail(call, COMMAND_FAILED, "%s: %s", rehearsal_name_state(result.state),
                            rehearsal_explain_result(&result).text);
    print_line(stdout, "passed: %s", rehearsal_explain_result(&result).text);
    return COMMAND_DONE;
}

/* Tells the agent which release the fork's genesis would name, before an export that can take
 * long. */
static void print_release(const struct rehearsal_setup *setup)
{
    json_t *release = rehearsal_ask_release(setup);
    struct host_note note;
    host_note_set_release(&note, release ? json_string_value(release) : "");
    json_decref(release);
    printf(REHEARSAL_RELEASE "%s\n", note.release);
    (void)fflush(stdout);
}

/* Runs all parts in `folder`, and prints each when it begins and when it has ended. Returns the
 * exit status. */
static int run_parts(struct command_call *call, const char *folder)
{
    struct arguments *args = call->wishes;
    struct rehearsal rehearsal = {.is_switch = args->for_agent
                                                   ? strcmp(args->for_agent, "switch") == 0
                                                   : args->agents.is_switch,
                                  .is_rolling = args->agents.is_rolling};
    char export[SCRATCH_MAX + sizeof REHEARSAL_EXPORT_FILE];
    snprintf(export, sizeof export, "%.255s/" REHEARSAL_EXPORT_FILE, folder);
    args->setup.scratch = folder;
    if (only_tries_name(args) || (!args->for_agent && is_chain(call->settings, "dcl")))
        return try_plan_name(call);
    if (only_exports(args))
        return list_exported_modules(call, export);
    if (args->for_agent && !rehearsal.is_switch)
        print_release(&args->setup);
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++) {
        print_part(args, part, &(struct rehearsal_result){.state = REHEARSAL_RUNNING});
        rehearsal_run_part(&args->setup, part, &rehearsal);
        print_part(args, part, &rehearsal.parts[part]);
    }
    if (args->for_agent)
        return COMMAND_DONE;
    if (rehearsal.parts[REHEARSAL_EXPORT].state == REHEARSAL_PASSED) {
        if (!rehearsal.is_rolling)
            print_loss(call, export, !rehearsal.is_switch);
        printf("it needed %" PRIu64 " MB of disk\n", rehearsal.disk_bytes / MB + 1);
    }
    (void)fflush(stdout);
    return conclude_typed_rehearsal(call, &rehearsal);
}

/* --- the folder --- */

/* Locks the open folder. If another rehearsal has it, such as the agent's, waits until that ends.
 * The agent's own waits only briefly, or it could begin just before the halt. */
static bool wait_for_lock(int place)
{
    int64_t limit_ms = getenv(REHEARSAL_VARIABLE) ? LOCK_AGENT_MS : LOCK_TYPED_MS;
    for (int64_t waited_ms = 0; flock(place, LOCK_EX | LOCK_NB) != 0; waited_ms += LOCK_POLL_MS) {
        if (errno != EWOULDBLOCK || waited_ms > limit_ms)
            return false;
        if (waited_ms == LOCK_QUIET_MS)
            stderr_say("upgrade rehearse", "note: waiting for a rehearsal that is already running");
        zclock_sleep(LOCK_POLL_MS);
    }
    return true;
}

/* Creates and locks the rehearsal's folder, so that only one runs at a time. A rehearsal that ends
 * removes the folder, so this can take several tries. Returns the locked descriptor, or -1 with a
 * fault. */
static int lock_work_folder(const char *path, struct fault *fault)
{
    struct stat ours, there;
    for (int i = 0; i < LOCK_TRIES; i++) {
        if (mkdir(path, 0700) != 0 && errno != EEXIST) {
            (void)disk_fault(path, fault);
            return -1;
        }
        int place = disk_folder(path, fault);
        if (place < 0)
            continue;
        bool is_locked = wait_for_lock(place);
        if (is_locked && fstat(place, &ours) == 0 && stat(path, &there) == 0 &&
            ours.st_ino == there.st_ino) {
            *fault = (struct fault){""};
            return place;
        }
        disk_close(&place);
        (void)fault_set(fault, "a rehearsal is already running");
        if (!is_locked)
            break;
    }
    return -1;
}

/* Marks the locked folder `path`, open as `place`, as a rehearsal's so that it can be removed
 * later. Then it removes what a killed rehearsal has left in it, and makes it TMPDIR. */
static bool reset_work_folder(int place, const char *path, const struct mark_owner *owner,
                              struct fault *fault)
{
    DIR *LISTED folder = opendir(path);
    bool good = true;
    if (!folder)
        return disk_fault(path, fault);
    if (!marked_write(place, "rehearsal", owner->data, fault))
        return fault_within(fault, path);
    for (const char *name; good && (name = disk_next(folder)) != NULL;)
        good = *name == '.' || marked_remove(AT_FDCWD, path, name, owner, fault);
    return good && setenv("TMPDIR", path, 1) == 0;
}

/* Runs the rehearsal in a folder next to the node's data, so that database tables can be
 * hard-linked instead of copied. Returns the exit status. */
static int rehearse_next_to_data(struct command_call *call, const char *home)
{
    char data[2100], path[2200];
    int status = COMMAND_FAILED;
    if (!place_data(home, data, sizeof data, &call->fault))
        return status;
    const struct mark_owner owner = {.data = data};
    place_next_to_data(data, "-rehearsal", path, sizeof path);
    int OPENED place = lock_work_folder(path, &call->fault);
    if (place >= 0 && reset_work_folder(place, path, &owner, &call->fault)) {
        program_image_remove_container();
        status = command_scratch(call, run_parts, COMMAND_FAILED);
        (void)!marked_remove(AT_FDCWD, path, NULL, &owner, NULL);
    }
    return status;
}

/* --- the command --- */

/* Reads what this host's agent knows about the rehearsal of the same upgrade. */
static void read_agent_result(struct command_call *call)
{
    struct arguments *args = call->wishes;
    json_t *status = NULL;
    struct fault unused;
    (void)control_status(call->settings, "upgrade rehearse", &status, &unused);
    const json_t *upgrade = json_object_get(status, "upgrade");
    if (strcmp(in_text(upgrade, "name"), args->name) == 0)
        args->agents = rehearsal_from_json(json_object_get(upgrade, "rehearsed"));
    /* During the vote, the agent has not rehearsed, and the export has no plan. */
    const json_t *checklist = json_object_get(status, "checklist");
    if (strcmp(in_text(checklist, "name"), args->name) == 0) {
        args->agents.is_switch |= strcmp(in_text(checklist, "kind"), "switch") == 0;
        args->agents.is_rolling = strcmp(in_text(checklist, "kind"), "rolling") == 0;
        args->is_kind_known =
            args->agents.is_switch || strcmp(in_text(checklist, "kind"), "fork") == 0;
    }
    json_decref(status);
}

static int run_upgrade_rehearse(struct command_call *call)
{
    struct arguments *args = call->wishes;
    args->for_agent = getenv(REHEARSAL_VARIABLE);
    if (is_chain(call->settings, "cosmos")) /* KIRA's genesis would crash each good binary */
        return command_fail(call, COMMAND_USAGE,
                            "only the upgrades of KIRA and DCL can be rehearsed; on this chain, "
                            "`stagger upgrade status` shows whether the new binary is ready");
    if (!only_tries_name(args)) /* that takes seconds, and its answer is waited for */
        lower_own_priority();
    if (!args->name && !only_exports(args))
        return command_fail(
            call, COMMAND_FAILED,
            "--name is missing: the upgrade's name, as in `stagger upgrade status`");
    if (!find_binaries(call))
        return COMMAND_FAILED;
    if (!args->for_agent && has_chain_settings(call->settings))
        read_agent_result(call);
    return rehearse_next_to_data(call, args->setup.home);
}

/* Declares that the command does not change the node's data, so it need not stay root for that. The
 * Engine needs root, and a container's data are often root's. */
static struct command_needs list_needs(const struct command_call *call)
{
    bool has_engine = runtime_driver(call->settings)->takes_image;
    return (struct command_needs){.no_data = !has_engine, .root = has_engine};
}

static const struct command_input input = {
    .options =
        (const struct command_option[]){{"name", "NAME",
                                         "the name of the upgrade, as in `stagger upgrade "
                                         "status`",
                                         offsetof(struct arguments, name), .take = take_filled},
                                        {0}},
    .settings = (const enum setting[]){SETTING_PROCESS_HOME, SETTING_PROCESS_NAME,
                                       SETTING_UPGRADE_MODE, SETTING_COUNT},
    .wishes = sizeof(struct arguments),
    .rights = COMMAND_AS_HOME_OWNER,
    .list_needs = list_needs};

const struct command upgrade_rehearse = {
    "upgrade rehearse",
    "For KIRA's forks and switches. Exports the state that the node has now, and tries the new\n"
    "version and the return to the old one on it, alone and offline, with new keys. Prints the\n"
    "result and the time of each part, and how much disk it needed. The node keeps running: its\n"
    "state is copied first, and the rehearsal runs at low priority. It leaves nothing on the\n"
    "disk. A downloaded binary runs in a sandbox, unless upgrade.mode is auto.\n"
    "On DCL, it only tries whether the new binary knows the upgrade's name.",
    run_upgrade_rehearse, .input = &input};
