/* Runs the parts of a rehearsal (rehearsal.h). */
#include <czmq.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/json_value.h"
#include "node/genesis/edit.h"
#include "node/genesis/output.h"
#include "node/genesis/rollback.h"
#include "node/genesis/throwaway.h"
#include "node/genesis/update.h"
#include "node/home/places.h"
#include "node/upgrade/rehearsal.h"
#include "proto/base/shown.h"

#define EXPORT_MS (6 * 3600 * 1000)
#define INIT_MS 300000
#define BLOCKS 2 /* the second is the first with a previous proposer and a last commit */
#define PLAN_AHEAD_S 3
#define PLAN_BLOCKS 30 /* the old version has not halted for the plan if it makes so many */
#define PLAN_TEXT_MAX ((size_t)1 << 20)
#define GENESIS_COPIES 3 /* in a folder at once, counting the node's data as one */
#define MB 1000000

/* What the tries of one part share. */
struct part_work {
    const struct rehearsal_setup *setup;
    struct state *state; /* the export, or else the chain's first genesis */
};

static uint64_t get_file_size(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? (uint64_t)about.st_size : 0;
}

static const struct state_part *find_in_upgrade_module(struct state *state, const char *name)
{
    return state_find(state_find(state_find(state_root(state), "app_state"), "upgrade"), name);
}

/* Returns a member of the upgrade module as a new value, or NULL. */
static json_t *read_from_upgrade_module(struct state *state, const char *name)
{
    const struct state_part *part = find_in_upgrade_module(state, name);
    struct fault unused;
    size_t size;
    char *text = part ? state_text(state, part, PLAN_TEXT_MAX, &size, &unused) : NULL;
    json_t *value = text ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
    free(text);
    return value;
}

/* --- the export --- */

/* Checks that the file is an exported state. A binary can fail without saying so. */
static bool check_export(const char *path, struct fault *fault)
{
    struct update_chain chain;
    struct state *export = state_open(path, fault);
    bool is_good = export && update_choose_chain(export, &(struct update_options){.chain_id = "-"},
                                                 &chain, fault);
    state_close(&export);
    return is_good;
}

static struct rehearsal_result try_export(void *owner, const char *folder)
{
    const struct rehearsal_setup *setup = ((const struct part_work *)owner)->setup;
    char home[PATH_MAX], out[PATH_MAX];
    text_fit(home, sizeof home, "%s/home", folder);
    text_fit(out, sizeof out, "%s/" REHEARSAL_EXPORT_FILE, setup->scratch);
    const char *const argv[] = {setup->before, "export", "--home", home, NULL};
    struct fault fault = {""};
    (void)unlink(out);
    if (!rehearsal_copy_home(setup->home, home, &fault))
        return rehearsal_skip(REHEARSAL_BAD_COPY, "the node's data cannot be copied: %s",
                              fault.text);
    const struct rehearsal_result result =
        throwaway_run_command(argv, folder, out, EXPORT_MS, true);
    if (result.state != REHEARSAL_PASSED)
        return result;
    if (!check_export(out, &fault))
        return rehearsal_fail("the export is not a state: %s", fault.text);
    return rehearsal_pass("the running version exports today's state, %" PRIu64 " MB",
                          get_file_size(out) / MB + 1);
}

/* --- a genesis for a binary --- */

/* Has the binary write its default genesis, which shows its format and its version. Sets *example
 * if the result has passed. */
static struct rehearsal_result open_example(const struct part_work *work, const char *program,
                                            const char *folder, struct state **example)
{
    char home[PATH_MAX], log[PATH_MAX];
    text_fit(home, sizeof home, "%s/example", folder);
    text_fit(log, sizeof log, "%s/init.log", folder);
    const char *const argv[] = {program,       "init",   "example", "--chain-id",
                                "rehearsal-1", "--home", home,      NULL};
    struct fault fault = {""};
    int OPENED disk = disk_folder(folder, &fault);
    uint64_t size = work->state ? state_root(work->state)->size : 0;
    if (disk >= 0 && !disk_has_room(disk, GENESIS_COPIES * size, &fault))
        return rehearsal_skip(REHEARSAL_NO_ROOM, "%s", fault.text);
    const struct rehearsal_result result = throwaway_run_command(argv, folder, log, INIT_MS, false);
    if (result.state != REHEARSAL_PASSED)
        return result;
    char genesis[PATH_MAX];
    text_fit(genesis, sizeof genesis, "%s/config/genesis.json", home);
    *example = state_open(genesis, &fault);
    return *example ? result : rehearsal_fail("its command init has written no genesis");
}

struct release_work {
    struct part_work work;
    json_t *release;
};

static struct rehearsal_result try_release(void *owner, const char *folder)
{
    struct release_work *asked = owner;
    struct state *example = NULL;
    const struct rehearsal_result result =
        open_example(&asked->work, asked->work.setup->after, folder, &example);
    if (example)
        asked->release = read_from_upgrade_module(example, "version");
    state_close(&example);
    return result;
}

json_t *rehearsal_ask_release(const struct rehearsal_setup *setup)
{
    struct release_work asked = {.work.setup = setup};
    struct fault unused;
    if (setup->is_confined && !program_can_be_confined(setup->after, setup->home, false, &unused))
        return NULL;
    if (setup->is_confined)
        program_confine_binary(setup->after);
    (void)throwaway_try(setup->scratch, try_release, &asked);
    if (json_is_string(asked.release))
        return asked.release;
    json_decref(asked.release);
    return NULL;
}

/* Judges a conversion that has failed. It would fail at the halt too, unless this host is short of
 * something now. Clear errno before the conversion. */
static struct rehearsal_result judge_conversion(const char *folder, const struct fault *fault)
{
    bool is_short = errno == ENOMEM || errno == ENOSPC || errno == EDQUOT || errno == EMFILE;
    const struct rehearsal_result host = throwaway_blame_host(folder, fault);
    if (is_short || host.obstacle == REHEARSAL_NO_ROOM)
        return host;
    return rehearsal_fail("the state cannot be turned into a genesis: %s", fault->text);
}

static bool write_fork_genesis(struct state *export, struct state *example, const char *path,
                               struct fault *fault)
{
    struct rules rules = {0};
    uint8_t hash[HASH_SIZE];
    bool is_written = rules_load(&rules, NULL, fault) &&
                      update_save_genesis(export, example, &rules, &(struct update_options){0},
                                          path, NULL, hash, fault);
    rules_clear(&rules);
    return is_written;
}

/* Writes the genesis of the return. It begins at the state's next height, since the throwaway
 * validator has signed nothing. */
static bool write_return_genesis(struct state *export, struct state *example, const char *path,
                                 struct fault *fault)
{
    json_t *version = read_from_upgrade_module(example, "version");
    struct genesis_plan_file plan;
    struct update_chain chain;
    struct output *output = NULL;
    uint8_t hash[HASH_SIZE];
    if (update_read_pending_plan(export, &plan, fault) &&
        update_choose_chain(export, &(struct update_options){.chain_id = "-"}, &chain, fault))
        output = output_begin(path, fault);
    struct rollback rollback = {.plan = &plan,
                                .height = output ? chain.old_height + 1 : 0,
                                .version = json_string_value(version)};
    const struct state_sink sink = output_get_sink(output);
    bool is_written = output && rollback_write_genesis(export, &rollback, &sink, fault);
    json_decref(version);
    return output_end(&output, is_written, hash, NULL, fault);
}

typedef bool genesis_writer(struct state *export, struct state *example, const char *path,
                            struct fault *fault);

/* Converts the state for this binary, as the agent will at the halt. Sets *genesis if the result
 * has passed. */
static struct rehearsal_result build_genesis(const struct part_work *work, const char *program,
                                             genesis_writer *write_genesis, const char *folder,
                                             struct state **genesis)
{
    char path[PATH_MAX];
    text_fit(path, sizeof path, "%s/genesis.json", folder);
    struct state *example = NULL;
    struct fault fault = {""};
    struct rehearsal_result result = open_example(work, program, folder, &example);
    errno = 0;
    if (example && !(write_genesis(work->state, example, path, &fault) &&
                     (*genesis = state_open(path, &fault))))
        result = judge_conversion(folder, &fault);
    state_close(&example);
    return result;
}

/* Lets the binary make blocks from the genesis that `write_genesis` builds for it. */
static struct rehearsal_result try_genesis(const struct part_work *work, const char *program,
                                           genesis_writer *write_genesis, const char *folder)
{
    struct state *genesis = NULL;
    struct throwaway chain;
    struct rehearsal_result result = build_genesis(work, program, write_genesis, folder, &genesis);
    if (genesis)
        result = throwaway_begin_chain(&chain, folder, genesis, program, BLOCKS);
    state_close(&genesis);
    return result;
}

static struct rehearsal_result try_fork(void *owner, const char *folder)
{
    const struct part_work *work = owner;
    const struct rehearsal_result result =
        try_genesis(work, work->setup->after, write_fork_genesis, folder);
    return result.state == REHEARSAL_PASSED
               ? rehearsal_pass("the new version %s with today's state", result.text)
               : result;
}

static struct rehearsal_result try_return(void *owner, const char *folder)
{
    const struct part_work *work = owner;
    const struct rehearsal_result result =
        try_genesis(work, work->setup->before, write_return_genesis, folder);
    return result.state == REHEARSAL_PASSED
               ? rehearsal_pass("the old version %s after a return", result.text)
               : result;
}

/* --- a switch --- */

/* Returns the plan as the throwaway chain gets it, which the caller frees. It is due in a moment.
 * Its votes count as processed, since sekaid would otherwise pause the throwaway validator unless
 * the one that it replaces has voted YES. */
static char *format_imminent_plan(const struct part_work *work)
{
    json_t *plan = read_from_upgrade_module(work->state, "next_plan");
    if (strcmp(in_text(plan, "name"), work->setup->name) != 0) {
        json_decref(plan);
        plan = json_pack("{s:o, s:b}", "name", json_text(work->setup->name), "instate_upgrade", 1);
    }
    json_set(plan, "upgrade_time", json_sprintf("%" PRId64, zclock_time() / 1000 + PLAN_AHEAD_S));
    json_set(plan, "processed_no_vote_validators", json_true());
    char *text = json_dumps(plan, JSON_COMPACT | JSON_SORT_KEYS);
    json_decref(plan);
    assert(text);
    return text;
}

/* Returns a copy of the genesis with that plan, or NULL with a fault. */
static struct state *add_imminent_plan(const struct part_work *work, struct state *genesis,
                                       const char *folder, struct fault *fault)
{
    char path[PATH_MAX];
    text_fit(path, sizeof path, "%s/planned.json", folder);
    char *plan = format_imminent_plan(work);
    const struct edit edit = {"app_state.upgrade.next_plan", plan};
    uint8_t hash[HASH_SIZE];
    struct output *output = output_begin(path, fault);
    const struct state_sink sink = output_get_sink(output);
    bool is_written = output && edit_write_state(genesis, &edit, 1, &sink, fault);
    free(plan);
    return output_end(&output, is_written, hash, NULL, fault) ? state_open(path, fault) : NULL;
}

/* Lets the old version run a throwaway chain until it halts for the plan. Only that passes. Nothing
 * fails here, as nothing is learnt about the new version. */
static struct rehearsal_result run_up_to_plan(const struct part_work *work, const char *folder,
                                              struct throwaway *chain)
{
    const char *before = work->setup->before;
    struct state *genesis = NULL;
    struct fault fault = {""};
    struct rehearsal_result result =
        build_genesis(work, before, write_return_genesis, folder, &genesis);
    struct state *planned = genesis ? add_imminent_plan(work, genesis, folder, &fault) : NULL;
    if (planned)
        result = throwaway_begin_chain(chain, folder, planned, before, PLAN_BLOCKS);
    else if (genesis)
        result = throwaway_blame_host(folder, &fault);
    state_close(&planned);
    state_close(&genesis);
    if (chain->has_halted)
        return rehearsal_pass("halts");
    if (result.state == REHEARSAL_PASSED)
        return rehearsal_skip(REHEARSAL_NO_CHAIN, "the running version does not halt for the plan");
    if (result.state == REHEARSAL_FAILED)
        return rehearsal_skip(REHEARSAL_NO_CHAIN, "the old version runs no throwaway chain: %s",
                              result.text);
    return result;
}

/* The block at which the old version has halted makes the plan the current one. */
static struct rehearsal_result try_switch(void *owner, const char *folder)
{
    const struct part_work *work = owner;
    struct throwaway chain = {.has_halted = false};
    const struct rehearsal_result result = run_up_to_plan(work, folder, &chain);
    return result.state == REHEARSAL_PASSED
               ? throwaway_continue_chain(&chain, work->setup->after, BLOCKS)
               : result;
}

/* A switch needs no export, so without one its handler is tried on the chain's first genesis. */
static struct rehearsal_result rehearse_switch(const struct part_work *with_export)
{
    struct part_work work = *with_export;
    struct state *first = NULL;
    char path[PLACE_MAX];
    struct fault fault = {""};
    place_find_genesis_file(work.setup->home, path);
    if (!work.state && !(work.state = first = state_open(path, &fault)))
        return rehearsal_skip(REHEARSAL_NO_CHAIN, "%s", fault.text);
    const struct rehearsal_result result = throwaway_try(work.setup->scratch, try_switch, &work);
    state_close(&first);
    if (result.state != REHEARSAL_PASSED)
        return result;
    return rehearsal_pass("the new version executes the plan, and makes blocks with %s",
                          with_export->state ? "an import of today's state, not the node's data"
                                             : "the chain's first state");
}

/* --- the parts --- */

static struct rehearsal_result skip_without_export(const struct rehearsal *rehearsal)
{
    const struct rehearsal_result *export = &rehearsal->parts[REHEARSAL_EXPORT];
    if (export->state == REHEARSAL_NOT_TRIED)
        return *export;
    return rehearsal_skip(REHEARSAL_NO_CHAIN, "there is no export");
}

static struct rehearsal_result rehearse_new_version(struct part_work *work,
                                                    const struct rehearsal *rehearsal)
{
    const struct rehearsal_setup *setup = work->setup;
    struct fault why;
    if (setup->is_confined && !program_can_be_confined(setup->after, setup->home, true, &why))
        return rehearsal_skip(REHEARSAL_UNACCEPTED, "the binary is not accepted yet, and %s",
                              why.text);
    if (!rehearsal->is_switch && !work->state)
        return skip_without_export(rehearsal);
    if (setup->is_confined)
        program_confine_binary(setup->after);
    const struct rehearsal_result result = rehearsal->is_switch
                                               ? rehearse_switch(work)
                                               : throwaway_try(setup->scratch, try_fork, work);
    if (setup->is_confined && result.state == REHEARSAL_FAILED) /* the sandbox can be the cause */
        return rehearsal_skip(REHEARSAL_UNACCEPTED,
                              "the binary is not accepted yet; in the sandbox: %s", result.text);
    return result;
}

void rehearsal_run_part(const struct rehearsal_setup *setup, enum rehearsal_part part,
                        struct rehearsal *rehearsal)
{
    char export[PATH_MAX];
    text_fit(export, sizeof export, "%s/" REHEARSAL_EXPORT_FILE, setup->scratch);
    struct rehearsal_result *result = &rehearsal->parts[part];
    struct part_work work = {.setup = setup};
    struct genesis_plan_file plan;
    struct fault unused;
    int64_t began_ms = zclock_mono();
    if (part == REHEARSAL_EXPORT)
        *result = throwaway_try(setup->scratch, try_export, &work);
    if (rehearsal->parts[REHEARSAL_EXPORT].state == REHEARSAL_PASSED)
        work.state = state_open(export, &unused);
    if (work.state && setup->name && update_read_pending_plan(work.state, &plan, &unused) &&
        strcmp(plan.name, setup->name) == 0) {
        rehearsal->is_rolling = plan.is_rolling;
        rehearsal->is_switch = plan.same_chain && !plan.is_rolling;
    }
    if (part == REHEARSAL_NEW_VERSION)
        *result = rehearse_new_version(&work, rehearsal);
    if (part == REHEARSAL_RETURN)
        *result = work.state ? throwaway_try(setup->scratch, try_return, &work)
                             : skip_without_export(rehearsal);
    state_close(&work.state);
    result->took_ms = zclock_mono() - began_ms;
    rehearsal->disk_bytes = throwaway_get_peak_bytes();
}
