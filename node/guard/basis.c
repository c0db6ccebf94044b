/* Finds what each run of the node begins with, and keeps that of one that works (basis.h). */
#include "node/guard/basis.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/backup/fingerprint.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/base/node_options.h"
#include "node/home/halt_settings.h"
#include "node/home/places.h"
#include "node/vitals/writer.h"
#include "proto/base/text.h"

#define RECORD "run.json"

constexpr size_t ARGUMENTS_MAX = 8192;
constexpr int64_t STARTING_MS = 2000; /* some nodes rewrite their settings when they start */

/* --- what a start would load now --- */

static const char *find_agent_file(const struct settings *settings)
{
    bool is_unnamed = false;
    const char *path = settings_file(settings, &is_unnamed);
    const bool has_arguments = runtime_driver(settings)->is_parent &&
                               settings_source(settings, SETTING_PROCESS_ARGS) == SETTING_FROM_FILE;
    return has_arguments && path && *path == '/' ? path : nullptr;
}

static struct working_source describe_source(const struct agent *agent)
{
    return (struct working_source){.dir = agent_dir(agent),
                                   .home = place_home(agent->settings),
                                   .agent_file = find_agent_file(agent->settings),
                                   .agents_halt = agent->node.agreed.written};
}

/* Returns the same with the node's arguments, which it writes to `text`. */
static struct working_source read_source(const struct agent *agent, char text[ARGUMENTS_MAX])
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    struct working_source source = describe_source(agent);
    if (driver->is_parent)
        source.arguments = text_fit(text, ARGUMENTS_MAX, "%s\n",
                                    settings_text(agent->settings, SETTING_PROCESS_ARGS));
    else if ((driver->keeper == KEEPER_UNIT && node_options_read_unit(text, ARGUMENTS_MAX)) ||
             (driver->keeper == KEEPER_CONTAINER &&
              node_options_read_container(text, ARGUMENTS_MAX)))
        source.arguments = text;
    return source;
}

static void read_version(const struct agent *agent, struct vitals_basis *basis)
{
    const struct runtime_driver *driver = runtime_traits(agent->runtime);
    const char *name = runtime_installed(agent->runtime), *program = agent->guard.basis.program;
    struct cosmovisor tree;
    char path[COSMOVISOR_PATH_MAX];
    text_fit(basis->version, sizeof basis->version, "%s", name);
    basis->program = *program ? fingerprint_read_file(program) : 0;
    basis->installed = 0;
    if (driver->takes_image && *name)
        basis->installed = text_hash(name);
    else if (driver->uses_tree && cosmovisor_find(&tree, agent->settings, nullptr) &&
             cosmovisor_binary(&tree, nullptr, path, nullptr))
        basis->installed = fingerprint_read_version(path);
}

static void tell_basis(struct agent *agent, enum vitals_event_kind kind,
                       const struct vitals_basis *basis)
{
    writer_take_event(agent, (struct vitals_event){.kind = kind, .basis = basis});
}

/* Reads what the next start would load, and how that differs from what has worked. The files are
 * read again only after a change. */
static void follow_disk(struct agent *agent)
{
    struct guard_basis *state = &agent->guard.basis;
    struct vitals_basis next = agent->vitals.next_basis;
    char arguments[ARGUMENTS_MAX];
    const struct working_source source = read_source(agent, arguments);
    const uint64_t stamp = source.home ? working_copy_stamp_source(&source) + 1 : 0;
    read_version(agent, &next);
    if (stamp != state->stamp) {
        working_copy_read_source(&source, &next);
        state->difference = working_copy_compare(&source);
        state->stamp = stamp;
    }
    tell_basis(agent, VITALS_NEXT_BASIS, &next);
}

/* --- what a run has begun with --- */

static bool is_file_as_loaded(const struct agent *agent, const char *name)
{
    const struct loaded *loaded = &agent->guard.loaded;
    char path[PATH_MAX];
    struct stat about;
    if (strcmp(name, "config.toml") == 0)
        return !loaded_has_changed(loaded, LOADED_CONFIG);
    if (strcmp(name, "app.toml") == 0)
        return !loaded_has_changed(loaded, LOADED_APP) &&
               memcmp(loaded->running.halts, loaded->on_disk.halts, sizeof loaded->on_disk.halts) ==
                   0;
    text_fit(path, sizeof path, "%s/config/%s", place_home(agent->settings), name);
    return stat(path, &about) == 0 && about.st_ctim.tv_sec * INT64_C(1000) <=
                                          identity_find_start_ms(&loaded->process) + STARTING_MS;
}

/* Returns what a process has loaded whose start the agent has not seen, without the parts that have
 * changed since. */
static struct vitals_basis infer_basis(const struct agent *agent)
{
    const struct loaded *loaded = &agent->guard.loaded;
    struct vitals_basis basis = agent->vitals.next_basis;
    for (uint32_t i = 0; i < basis.file_count; i++)
        basis.has_files &= is_file_as_loaded(agent, basis.files[i].name);
    if (!basis.has_files)
        basis.file_count = 0;
    if (loaded_has_changed(loaded, LOADED_ARGUMENTS))
        basis.arguments = 0;
    if (loaded_has_changed(loaded, LOADED_VERSION))
        basis.installed = 0;
    if (loaded_has_changed(loaded, LOADED_PROGRAM))
        basis.program = 0;
    return basis;
}

static bool is_kept_process(const struct agent *agent)
{
    const struct identity *process = &agent->guard.loaded.process;
    return process->pid != 0 && process->pid == agent->guard.basis.pid &&
           process->start == agent->guard.basis.start;
}

/* Returns what a node has loaded whose process the agent cannot see. Only what is still as in the
 * last run that has worked counts as known. */
static struct vitals_basis assume_basis(const struct agent *agent)
{
    const struct vitals_basis *worked = &agent->vitals.working.basis;
    struct vitals_basis basis = agent->vitals.next_basis;
    if (vitals_compare_settings(worked, &basis) != VITALS_UNCHANGED) {
        basis.has_files = false;
        basis.file_count = 0;
        basis.arguments = 0;
    }
    if (!runtime_traits(agent->runtime)->takes_image &&
        vitals_compare_versions(worked, &basis) != VITALS_UNCHANGED)
        basis.installed = basis.program = 0;
    return basis;
}

static bool was_start_seen(const struct vitals_run *run)
{
    return run->origin == VITALS_BY_AGENT || run->origin == VITALS_BY_SUPERVISOR;
}

/* Returns whether the basis of the present run can be found now, and has not been. A driver that
 * sees no starts can miss one, which only the new process shows. */
static bool is_run_to_be_noted(const struct agent *agent)
{
    const struct guard_basis *state = &agent->guard.basis;
    const struct loaded *loaded = &agent->guard.loaded;
    const bool is_new = state->noted_run != agent->vitals.run.number;
    if (was_start_seen(&agent->vitals.run))
        return is_new;
    if (loaded->process.pid != 0)
        return is_new || loaded->process.pid != state->noted_pid;
    return is_new && (loaded->searched_ms != 0 || !place_home(agent->settings)) &&
           vitals_does_run_work(&agent->vitals);
}

static void note_run(struct agent *agent)
{
    struct guard_basis *state = &agent->guard.basis;
    follow_disk(agent);
    struct vitals_basis basis = agent->vitals.next_basis;
    state->noted_run = agent->vitals.run.number;
    state->noted_pid = agent->guard.loaded.process.pid;
    if (!was_start_seen(&agent->vitals.run) && state->noted_pid == 0)
        basis = assume_basis(agent);
    else if (!was_start_seen(&agent->vitals.run))
        basis = is_kept_process(agent) ? agent->vitals.working.basis : infer_basis(agent);
    tell_basis(agent, VITALS_RUN_BASIS, &basis);
}

/* --- what has worked --- */

static const char *find_folder(const struct agent *agent, char path[PATH_MAX])
{
    return text_fit(path, PATH_MAX, "%s/" WORKING_COPY_FOLDER, agent_dir(agent));
}

static void load_record(struct agent *agent)
{
    struct guard_basis *state = &agent->guard.basis;
    char folder[PATH_MAX];
    json_t *record = json_load(find_folder(agent, folder), RECORD);
    struct vitals_basis basis = {.installed = strtoull(in_text(record, "installed"), nullptr, 10),
                                 .program = strtoull(in_text(record, "program"), nullptr, 10)};
    text_fit(basis.version, sizeof basis.version, "%s", in_text(record, "name"));
    text_fit(state->program, sizeof state->program, "%s", in_text(record, "path"));
    state->era = (uint64_t)in_number(record, "era");
    state->pid = (pid_t)in_number(record, "pid");
    state->start = (uint64_t)in_number(record, "start");
    state->is_loaded = true;
    json_decref(record);
    working_copy_read_kept(agent_dir(agent), &basis);
    tell_basis(agent, VITALS_KEPT_BASIS, &basis);
}

static void save_record(const struct agent *agent, const struct vitals_basis *basis)
{
    const struct guard_basis *state = &agent->guard.basis;
    char folder[PATH_MAX];
    if (!folder_make_for_agent(find_folder(agent, folder), nullptr))
        return;
    (void)!light_save_json(folder, RECORD,
                           json_pack("{s:i, s:o, s:o, s:o, s:o, s:I, s:i, s:I}", "version", 1,
                                     "name", json_text(basis->version), "installed",
                                     json_sprintf("%" PRIu64, basis->installed), "program",
                                     json_sprintf("%" PRIu64, basis->program), "path",
                                     json_text(state->program), "era", (json_int_t)state->era,
                                     "pid", (int)state->pid, "start", (json_int_t)state->start),
                           nullptr);
}

/* Keeps what the present run has begun with. Only its process shows from which file a supervisor
 * starts the node. */
static void keep_run(struct agent *agent)
{
    struct guard_basis *state = &agent->guard.basis;
    const struct loaded *loaded = &agent->guard.loaded;
    struct vitals_basis basis = agent->vitals.run.basis;
    char arguments[ARGUMENTS_MAX];
    const struct working_source source = read_source(agent, arguments);
    const uint64_t program = loaded->running.parts[LOADED_PROGRAM];
    if (loaded_find_program(loaded, agent->settings, state->program))
        basis.program = program != LOADED_UNKNOWN ? program : 0;
    /* A container never changes its arguments, and can be seen only after its start. */
    if (runtime_driver(agent->settings)->keeper == KEEPER_CONTAINER) {
        follow_disk(agent);
        basis.arguments = agent->vitals.next_basis.arguments;
    }
    tell_basis(agent, VITALS_RUN_BASIS, &basis);
    state->era = agent->owner.requests.era;
    state->pid = loaded->process.pid;
    state->start = loaded->process.start;
    state->stamp = 0;
    state->difference = (struct working_difference){};
    if (source.home)
        working_copy_keep(&source, &basis);
    working_copy_remove_merged(agent_dir(agent));
    working_copy_read_kept(agent_dir(agent), &basis);
    save_record(agent, &basis);
    tell_basis(agent, VITALS_WORKING_BASIS, &basis);
}

/* --- the interface --- */

void basis_note_start(struct agent *agent)
{
    if (!agent->guard.basis.is_loaded)
        load_record(agent);
    note_run(agent);
}

void basis_poll(struct agent *agent)
{
    struct guard_basis *state = &agent->guard.basis;
    const struct vitals *vitals = &agent->vitals;
    if (!state->is_loaded)
        load_record(agent);
    if (is_run_to_be_noted(agent))
        note_run(agent);
    else if (vitals->outage.since_ms != 0 || state->stamp != 0) /* a merged file can exist */
        follow_disk(agent);
    const bool is_kept = state->stamp == 0 && vitals->working.run == vitals->run.number &&
                         state->pid == agent->guard.loaded.process.pid;
    if (!is_kept && state->noted_run == vitals->run.number && vitals_does_run_work(vitals))
        keep_run(agent);
}

void basis_adapt_to_genesis(struct agent *agent, const char *chain_id)
{
    working_copy_adapt_to_genesis(agent_dir(agent), chain_id);
    agent->guard.basis.stamp = 0;
    load_record(agent);
}

void basis_advise_on_settings(const struct agent *agent, bool is_conditional,
                              struct problem *problem)
{
    const struct working_source source = describe_source(agent);
    working_copy_advise(&source, &agent->guard.basis.difference, is_conditional, problem);
}

struct advice basis_advise_on_signer_line(const struct agent *agent)
{
    const struct working_difference *difference = &agent->guard.basis.difference;
    return difference->staying.has_signer ? working_copy_advise_by_hand(difference) : ADVICE_NONE;
}

/* Returns whether the node can have reached a halt-height that its operator had set. He has then
 * made an upgrade by hand, which begins no era. The copy has the layout of a node's home. */
static bool might_have_reached_own_halt(const struct agent *agent)
{
    char folder[PATH_MAX];
    uint64_t halt = 0;
    const uint64_t head = vitals_find_head(&agent->vitals);
    (void)!halt_settings_read_file(find_folder(agent, folder), &halt, nullptr);
    return halt > 0 && (head == 0 || head + 1 >= halt);
}

bool basis_is_of_present_era(const struct agent *agent)
{
    return agent->guard.basis.era == agent->owner.requests.era &&
           !might_have_reached_own_halt(agent);
}
