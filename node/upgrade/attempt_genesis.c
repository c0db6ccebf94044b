/* Makes the genesis of an attempt from the state at the halt, or downloads it from a node that
 * runs it. The agents compare digests to check it, so all of them must write the same genesis as
 * the same bytes, but for the version in a returned one, or that of a fixed binary. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/genesis/edit.h"
#include "node/genesis/output.h"
#include "node/genesis/program.h"
#include "node/genesis/rollback.h"
#include "node/genesis/update.h"
#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/chain/session.h"
#include "node/chain/unexported.h"
#include "node/upgrade/attempt.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "node/home/owner.h"

#define EXPORT_MS (12 * 3600 * 1000)
#define SMALL 4096
#define CHUNKS_MAX 4096 /* of 16 MB */

/* --- the export --- */

/* Builds from links a home that looks as it did at the halt, for the old binary's export,
 * whatever HOME holds now. */
static bool create_export_home(const struct attempt_work *work, const char *home)
{
    char config[COSMOVISOR_PATH_MAX], from[COSMOVISOR_PATH_MAX], to[COSMOVISOR_PATH_MAX];
    snprintf(config, sizeof config, "%.3000s/config", home);
    bool good = mkdir(home, S_IRWXU) == 0 && mkdir(config, S_IRWXU) == 0 &&
                attempt_set_owner(work, work->scratch) && attempt_set_owner(work, home) &&
                attempt_set_owner(work, config);
    snprintf(from, sizeof from, "%s/config", work->attempt->home);
    DIR *LISTED folder = good ? opendir(from) : NULL;
    good = folder != NULL;
    for (const char *name; good && (name = disk_next(folder)) != NULL;) {
        if (*name == '.' || strcmp(name, "genesis.json") == 0)
            continue;
        snprintf(from, sizeof from, "%s/config/%s", work->attempt->home, name);
        snprintf(to, sizeof to, "%.3800s/%s", config, name);
        good = symlink(from, to) == 0;
    }
    snprintf(from, sizeof from, "%s/genesis.json", work->store);
    snprintf(to, sizeof to, "%.3800s/genesis.json", config);
    good = good && symlink(from, to) == 0;
    snprintf(to, sizeof to, "%.3000s/data", home);
    return (good && symlink(work->halt, to) == 0) || disk_fault(home, work->fault);
}

/* Notes whether the old version has exported a state. Only one that has not can be replaced. */
static void note_export(const struct attempt_work *work, bool has_worked)
{
    char line[ATTEMPT_PLAN_MAX + 2];
    struct fault ignored;
    int OPENED store = disk_folder(work->store, &ignored);
    snprintf(line, sizeof line, "%s \n", work->attempt->plan);
    if (store >= 0 && has_worked)
        (void)unlinkat(store, ATTEMPT_EXPORT_FAILED, 0);
    else if (store >= 0)
        (void)!file_put(store, ATTEMPT_EXPORT_FAILED, line, strlen(line), true, &ignored);
}

/* Returns the block after the last one that the export's state has executed, or 0 with a fault. */
static uint64_t read_export_height(const struct attempt_work *work, struct state *export)
{
    const struct update_options wishes = {.chain_id = work->attempt->chain_id};
    struct update_chain chain;
    return update_choose_chain(export, &wishes, &chain, work->fault) ? chain.old_height : 0;
}

/* Runs the old binary's export with these arguments into the file `out`, which it replaces. Returns
 * the state, or NULL with a fault. */
static struct state *run_export(const struct attempt_work *work, const char *const *words,
                                const char *home, const char *out)
{
    (void)unlink(out);
    return program_run_with_arguments(work->attempt->program, words, home, out, EXPORT_MS,
                                      work->fault)
               ? state_open(out, work->fault)
               : NULL;
}

/* Exports the state of the halt, or returns NULL with a fault. A node whose version has come early
 * has executed further blocks, so it exports the earlier state that the others have. */
static struct state *export_state_of_halt(const struct attempt_work *work, const char *home,
                                          const char *out)
{
    char height[24];
    snprintf(height, sizeof height, "%" PRIu64, work->attempt->last.n - 1);
    const char *const latest[] = {"export", "--home", home, NULL};
    const char *const earlier[] = {"export", "--home", home, "--height", height, NULL};
    struct state *export = run_export(work, latest, home, out);
    if (!export || read_export_height(work, export) <= work->attempt->last.n)
        return export;
    state_close(&export);
    return run_export(work, earlier, home, out);
}

/* Checks that the export is of the chain's last block, which its node has stored and not
 * executed. Data that end earlier would give a different genesis. */
static bool check_export_height(const struct attempt_work *work, struct state *export)
{
    uint64_t height = read_export_height(work, export), last = work->attempt->last.n;
    return height > 0 && (height == last || fault_set(work->fault,
                                                      "this node's data ends at block %" PRIu64
                                                      ", the chain's at %" PRIu64,
                                                      height, last));
}

/* --- the genesis --- */

/* Runs the binary's `init`, and returns the default genesis that it writes (the "example"), or
 * NULL. If it ran as root, it leaves a folder that the node's user cannot read or remove, so that
 * is reclaimed. */
static struct state *open_default_genesis(const struct attempt_work *work, char *const *program)
{
    char path[PROGRAM_PATH_MAX];
    bool good = program_generate_default_genesis(program, work->attempt->chain_id, work->scratch,
                                                 path, work->fault);
    home_reclaim_folders(work->scratch, rights_find_present());
    return good ? state_open(path, work->fault) : NULL;
}

static const struct state_part *find_version(struct state *genesis)
{
    return state_find(state_find(state_find(state_root(genesis), "app_state"), "upgrade"),
                      "version");
}

/* Writes the version that the genesis names, as JSON has it between the quotation marks. Returns
 * false if there is no genesis, or it names none. */
static bool read_version(struct state *genesis, char version[ATTEMPT_VERSION_MAX])
{
    struct fault ignored;
    size_t size = 0;
    const struct state_part *part = genesis ? find_version(genesis) : NULL;
    char *text = part ? state_text(genesis, part, SMALL, &size, &ignored) : NULL;
    bool is_named = text && *text == '"' && size >= 2 && size - 2 < ATTEMPT_VERSION_MAX;
    if (is_named)
        snprintf(version, ATTEMPT_VERSION_MAX, "%.*s", (int)(size - 2), text + 1);
    free(text);
    return is_named;
}

/* Writes the version that this binary demands of a genesis. Returns false if it does not tell. */
static bool ask_version(const struct attempt_work *work, char *const *program,
                        char version[ATTEMPT_VERSION_MAX])
{
    struct state *example = open_default_genesis(work, program);
    bool tells = read_version(example, version);
    state_close(&example);
    return tells;
}

/* Hashes the genesis at `from` with this version, or with none, and writes it to `to` unless that
 * is NULL. */
static bool write_with_version(const char *from, const char *version, const char *to,
                               uint8_t hash[HASH_SIZE], struct fault *fault)
{
    char text[ATTEMPT_VERSION_MAX + 2];
    snprintf(text, sizeof text, "\"%s\"", version ? version : "");
    const struct edit edit = {"app_state.upgrade.version", version ? text : NULL};
    struct state *genesis = state_open(from, fault);
    struct output *output = genesis ? output_begin(to, fault) : NULL;
    const struct state_sink sink = output_get_sink(output);
    bool good = output &&
                edit_write_state(genesis, &edit, find_version(genesis) ? 1 : 0, &sink, fault) &&
                output_write_text(output, "\n");
    good = output_end(&output, good, hash, NULL, fault);
    state_close(&genesis);
    return good;
}

bool attempt_hash_state(const struct attempt_work *work, const char *folder, const char *version,
                        uint8_t state[HASH_SIZE])
{
    char path[COSMOVISOR_PATH_MAX];
    snprintf(path, sizeof path, "%.3000s/genesis.json", folder);
    return write_with_version(path, version, NULL, state, work->fault);
}

bool attempt_needs_other_version(const struct attempt_work *work, const char *folder,
                                 char version[ATTEMPT_VERSION_MAX])
{
    char path[COSMOVISOR_PATH_MAX], named[ATTEMPT_VERSION_MAX];
    if (!work->attempt->next || !attempt_set_owner(work, work->scratch) ||
        !ask_version(work, work->attempt->next, version))
        return false;
    snprintf(path, sizeof path, "%.3000s/genesis.json", folder);
    struct state *genesis = state_open(path, work->fault);
    bool differs = read_version(genesis, named) && strcmp(named, version) != 0;
    state_close(&genesis);
    return differs;
}

bool attempt_replace_version(const struct attempt_work *work, const char *folder,
                             const char *version)
{
    char path[COSMOVISOR_PATH_MAX];
    uint8_t unused[HASH_SIZE];
    snprintf(path, sizeof path, "%.3000s/genesis.json", folder);
    return write_with_version(path, version, path, unused, work->fault) &&
           attempt_set_owner(work, path);
}

/* Writes a genesis to `path`, and its SHA-256 to `genesis`. With `rollback`, it converts the export
 * `state` for the old binary. With NULL, it copies the downloaded genesis `state` in canonical
 * form; for a rollback it adds the plan's time to rollback_times, a field that nodes leave out. */
static bool write_rollback_or_downloaded_genesis(const struct attempt_work *work,
                                                 struct state *state, struct rollback *rollback,
                                                 const char *path, uint8_t genesis[HASH_SIZE])
{
    const struct genesis_plan_file plan = {.time = work->attempt->time};
    struct output *output = output_begin(path, work->fault);
    const struct state_sink sink = output_get_sink(output);
    bool good;

    if (!output)
        good = false;
    else if (rollback)
        good = rollback_write_genesis(state, rollback, &sink, work->fault);
    else if (work->attempt->rung.form == FORM_RETURNED)
        good = rollback_write_checksum_input(state, &plan, &sink, work->fault);
    else
        good =
            edit_write_state(state, NULL, 0, &sink, work->fault) && output_write_text(output, "\n");
    return output_end(&output, good, genesis, NULL, work->fault);
}

/* Converts the export into a genesis for the new binary, whose format `example` shows. */
static bool write_updated_genesis(const struct attempt_work *work, struct state *export,
                                  struct state *example, const char *path,
                                  uint8_t genesis[HASH_SIZE])
{
    const struct update_options wishes = {.chain_id = work->attempt->chain_id,
                                          .initial_height = work->attempt->rung.first.n};
    struct rules rules = {0};
    bool good =
        rules_load(&rules, NULL, work->fault) &&
        update_save_genesis(export, example, &rules, &wishes, path, NULL, genesis, work->fault);
    rules_clear(&rules);
    return good;
}

/* Converts the export into a genesis for the old binary, without the plan, and with the
 * app_state.upgrade.version of `example`, that binary's default genesis. KIRA's binaries refuse a
 * state that specifies a different version, as their exports do. */
static bool write_rollback_genesis(const struct attempt_work *work, struct state *export,
                                   struct state *example, const char *path,
                                   uint8_t genesis[HASH_SIZE])
{
    const struct state_part *part = find_version(example);
    struct genesis_plan_file plan;
    struct rollback rollback = {.plan = &plan, .height = work->attempt->rung.first.n};
    size_t size;
    char *version = part ? state_text(example, part, SMALL, &size, work->fault) : NULL;
    if (version && size > 2) { /* without its quotation marks */
        version[size - 1] = '\0';
        rollback.version = version + 1;
    }
    bool good = (version || !part) && update_read_pending_plan(export, &plan, work->fault) &&
                write_rollback_or_downloaded_genesis(work, export, &rollback, path, genesis);
    free(version);
    return good;
}

/* Converts the export into the genesis at `path`: for the new binary or, in a rollback, for the old
 * one. It runs that binary's `init` to learn the format. `genesis` receives the file's SHA-256. */
static bool convert_export(const struct attempt_work *work, struct state *export, const char *path,
                           uint8_t genesis[HASH_SIZE])
{
    const struct attempt *attempt = work->attempt;
    char *const *program = attempt->rung.new_program ? attempt->next : attempt->program;
    struct state *example = open_default_genesis(work, program);
    bool good = example && (attempt->rung.form == FORM_UPDATED
                                ? write_updated_genesis
                                : write_rollback_genesis)(work, export, example, path, genesis);
    state_close(&example);
    return good;
}

/* --- downloading the genesis from other nodes --- */

/* Decodes one answer of genesis_chunked into `file`. `count` receives the number of chunks. */
static bool append_genesis_chunk(const json_t *part, FILE *file, uint64_t *count,
                                 struct fault *fault)
{
    const char *total = json_string_value(json_object_get(part, "total"));
    const char *data = json_string_value(json_object_get(part, "data"));
    size_t length = data ? strlen(data) : 0, size = 0;
    uint8_t *bytes = malloc(BASE64_BYTES(length));
    bool good = total && data && bytes && input_whole(total, count) && *count > 0 &&
                *count <= CHUNKS_MAX &&
                base64_decode(data, length, bytes, BASE64_BYTES(length), &size);
    if (!good)
        (void)fault_set(fault, "it shows its genesis in no form that is known");
    else if (fwrite(bytes, 1, size, file) != size)
        good = fault_set(fault, "the disk is full");
    free(bytes);
    return good;
}

/* Downloads the genesis of endpoint `node` to `path`. */
static bool download_genesis(struct session *session, uint32_t node, const char *path,
                             struct fault *fault)
{
    FILE *file = fopen(path, "we");
    uint64_t count = 1;
    bool good = file || fault_set(fault, "%.200s cannot be written", path);
    for (uint64_t i = 0; good && i < count; i++) {
        char number[24];
        snprintf(number, sizeof number, "%" PRIu64, i);
        json_t *part = session_call(session, "genesis_chunked", json_pack("{s:s}", "chunk", number),
                                    node, NULL, fault);
        good = part && append_genesis_chunk(part, file, &count, fault);
        json_decref(part);
    }
    if (file && fclose(file) != 0 && good)
        good = fault_set(fault, "the disk is full");
    return good;
}

/* Checks that the genesis has this attempt's chain id and first height. */
static bool check_genesis_matches(const struct attempt_work *work, struct state *state)
{
    const struct attempt *attempt = work->attempt;
    const struct update_options wishes = {.chain_id = attempt->chain_id};
    struct update_chain chain;
    return update_choose_chain(state, &wishes, &chain, work->fault) &&
           ((strcmp(chain.old_id, attempt->chain_id) == 0 &&
             chain.old_height == attempt->rung.first.n) ||
            fault_set(work->fault, "it is not on the new chain yet"));
}

/* Downloads one node's genesis, checks it, and writes it to `path` as all agents write it. */
static bool fetch_genesis_from_node(const struct attempt_work *work, struct session *session,
                                    uint32_t node, const char *path, uint8_t genesis[HASH_SIZE])
{
    char theirs[COSMOVISOR_PATH_MAX];
    struct state *state = NULL;
    snprintf(theirs, sizeof theirs, "%.3000s/theirs.json", work->scratch);
    bool good = download_genesis(session, node, theirs, work->fault) &&
                (state = state_open(theirs, work->fault)) && check_genesis_matches(work, state) &&
                write_rollback_or_downloaded_genesis(work, state, NULL, path, genesis);
    state_close(&state);
    return good ||
           fault_within(work->fault, rpc_endpoint_url(chain_rpc(session_chain(session)), node));
}

/* Makes a returned genesis that was downloaded name the version of this host's binary, which
 * refuses any other. It stays as it is if that binary does not tell. */
static bool adopt_returned_genesis(const struct attempt_work *work, const char *path,
                                   uint8_t genesis[HASH_SIZE])
{
    char version[ATTEMPT_VERSION_MAX];
    return !ask_version(work, work->attempt->program, version) ||
           write_with_version(path, version, path, genesis, work->fault);
}

/* Tries each node until one provides the attempt's genesis. The fault says both why it was
 * needed and why it is not available. */
static bool fetch_genesis_from_others(const struct attempt_work *work, const char *path,
                                      uint8_t genesis[HASH_SIZE])
{
    const struct settings *settings = work->attempt->settings;
    const struct fault why = *work->fault;
    bool good = false;
    (void)fault_set(work->fault, "chain.others has no node that could provide the new genesis: "
                                 "add one, and restart the agent");
    const char *others[SETTINGS_LIST_MAX];
    struct session *session = settings_list(settings, SETTING_CHAIN_OTHERS, others) > 0
                                  ? session_open_any("upgrade step", settings, work->fault)
                                  : NULL;
    uint32_t count = session ? rpc_endpoint_count(chain_rpc(session_chain(session))) : 0;
    for (uint32_t i = 0; !good && i < count; i++)
        good = fetch_genesis_from_node(work, session, i, path, genesis);
    session_close(&session);
    if (good && work->attempt->rung.form == FORM_RETURNED)
        return adopt_returned_genesis(work, path, genesis);
    const struct fault other = *work->fault;
    return good ||
           fault_set(work->fault, "%.170s; the others' genesis: %.190s", why.text, other.text);
}

/* --- the entry point --- */

bool attempt_write_genesis(const struct attempt_work *work, const char *folder,
                           uint8_t genesis[HASH_SIZE], uint32_t *exported)
{
    const struct attempt *attempt = work->attempt;
    char home[COSMOVISOR_PATH_MAX], out[COSMOVISOR_PATH_MAX], path[COSMOVISOR_PATH_MAX];
    if (!attempt->program || (attempt->rung.new_program && !attempt->next))
        return fault_set(work->fault, "a genesis needs the programs");
    snprintf(home, sizeof home, "%.3000s/home", work->scratch);
    snprintf(out, sizeof out, "%.3000s/export", folder);
    snprintf(path, sizeof path, "%.3000s/genesis.json", folder);
    if (!create_export_home(work, home))
        return false;
    struct state *export = export_state_of_halt(work, home, out);
    note_export(work, export != NULL);
    bool whole = export && check_export_height(work, export);
    bool good = (whole ? convert_export(work, export, path, genesis)
                       : fetch_genesis_from_others(work, path, genesis)) &&
                attempt_set_owner(work, path);
    *exported = export ? unexported_find_in_export(export) : 0;
    state_close(&export);
    return good;
}
