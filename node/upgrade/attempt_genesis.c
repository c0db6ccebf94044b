/* The genesis of an attempt: from the state of the halt, or from a node that runs it. The agents' digests tell whether that is the right
 * one: it is written here as they all write it, so that the same genesis has the same digest. */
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
#include "node/chain/session.h"
#include "node/upgrade/attempt.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "node/runtime/home_owner.h"

#define EXPORT_MS (12 * 3600 * 1000)
#define SMALL 4096
#define CHUNKS_MAX 4096 /* of 16 MB */

/* --- the export --- */

/* The old program finds its home as it was at the halt, whatever stands in HOME now. */
static bool home_make(const struct attempt_work *work, const char *home)
{
    char config[COSMOVISOR_PATH_MAX], from[COSMOVISOR_PATH_MAX], to[COSMOVISOR_PATH_MAX];
    snprintf(config, sizeof config, "%.3000s/config", home);
    bool good = mkdir(home, S_IRWXU) == 0 && mkdir(config, S_IRWXU) == 0 &&
                attempt_give(work, work->scratch) && attempt_give(work, home) &&
                attempt_give(work, config);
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

/* An export names the block that its node has stored and not executed. Whose data end before that would make another genesis. */
static bool is_whole(const struct attempt_work *work, struct state *export)
{
    const struct attempt *attempt = work->attempt;
    const struct update_wishes wishes = {.chain_id = attempt->chain_id};
    struct update_chain chain;
    return update_chain(export, &wishes, &chain, work->fault) &&
           (chain.old_height == attempt->last.n ||
            fault_set(work->fault,
                      "this node's data ends at block %" PRIu64 ", the chain's at %" PRIu64,
                      chain.old_height, attempt->last.n));
}

/* --- the genesis --- */

/* A program that has run as root leaves a folder that the node's user cannot read or remove. */
static bool make_example(const struct attempt_work *work, char *const *program,
                         char path[PROGRAM_PATH_MAX])
{
    bool good = program_example(program, work->attempt->chain_id, work->scratch, path, work->fault);
    home_reclaim_folders(work->scratch, rights_find_present());
    return good;
}

/* The returned one of an export; or one that nodes show: they leave out what they do not know, and that are the times of the plans that
 * were given up. */
static bool save(const struct attempt_work *work, struct state *state, struct rollback *rollback,
                 const char *path, uint8_t genesis[HASH_SIZE])
{
    const struct genesis_plan_file plan = {.time = work->attempt->time};
    struct output *output = output_begin(path, work->fault);
    const struct state_sink sink = output_sink(output);
    bool good = !output    ? false
                : rollback ? rollback_write(state, rollback, &sink, work->fault)
                : work->attempt->rung.form == FORM_RETURNED
                    ? rollback_announce(state, &plan, &sink, work->fault)
                    : edit_write(state, NULL, 0, &sink, work->fault) && output_text(output, "\n");
    return output_end(&output, good, genesis, NULL, work->fault);
}

static bool save_updated(const struct attempt_work *work, struct state *export,
                         struct state *example, const char *path, uint8_t genesis[HASH_SIZE])
{
    const struct update_wishes wishes = {.chain_id = work->attempt->chain_id,
                                         .initial_height = work->attempt->rung.first.n};
    struct rules rules = {0};
    bool good = rules_load(&rules, NULL, work->fault) &&
                update_save(export, example, &rules, &wishes, path, NULL, genesis, work->fault);
    rules_clear(&rules);
    return good;
}

/* KIRA's programs refuse a state that names another version than theirs, and their exports do. */
static bool save_returned(const struct attempt_work *work, struct state *export,
                          struct state *example, const char *path, uint8_t genesis[HASH_SIZE])
{
    const struct state_part *modules = state_find(state_root(example), "app_state");
    const struct state_part *part = state_find(state_find(modules, "upgrade"), "version");
    struct genesis_plan_file plan;
    struct rollback rollback = {.plan = &plan, .height = work->attempt->rung.first.n};
    size_t size;
    char *version = part ? state_text(example, part, SMALL, &size, work->fault) : NULL;
    if (version && size > 2) { /* without its quotation marks */
        version[size - 1] = '\0';
        rollback.version = version + 1;
    }
    bool good = (version || !part) && update_plan(export, &plan, work->fault) &&
                save(work, export, &rollback, path, genesis);
    free(version);
    return good;
}

/* The program of the attempt says what a genesis of its own looks like. */
static bool convert(const struct attempt_work *work, struct state *export, const char *path,
                    uint8_t genesis[HASH_SIZE])
{
    const struct attempt *attempt = work->attempt;
    char *const *program = attempt->rung.new_program ? attempt->next : attempt->program;
    char example_path[PROGRAM_PATH_MAX];
    struct state *example = NULL;
    bool good = make_example(work, program, example_path) &&
                (example = state_open(example_path, work->fault)) &&
                (attempt->rung.form == FORM_UPDATED ? save_updated : save_returned)(
                    work, export, example, path, genesis);
    state_close(&example);
    return good;
}

/* --- that of others --- */

/* One part of the text, in base64. */
static bool chunk_take(const json_t *part, FILE *file, uint64_t *count, struct fault *fault)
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

/* What a node has for its genesis, into a file. */
static bool genesis_get(struct session *session, uint32_t node, const char *path,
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
        good = part && chunk_take(part, file, &count, fault);
        json_decref(part);
    }
    if (file && fclose(file) != 0 && good)
        good = fault_set(fault, "the disk is full");
    return good;
}

/* Whether it is one of this attempt. */
static bool is_wanted(const struct attempt_work *work, struct state *state)
{
    const struct attempt *attempt = work->attempt;
    const struct update_wishes wishes = {.chain_id = attempt->chain_id};
    struct update_chain chain;
    return update_chain(state, &wishes, &chain, work->fault) &&
           ((strcmp(chain.old_id, attempt->chain_id) == 0 &&
             chain.old_height == attempt->rung.first.n) ||
            fault_set(work->fault, "it is not on the new chain yet"));
}

static bool borrow_from(const struct attempt_work *work, struct session *session, uint32_t node,
                        const char *path, uint8_t genesis[HASH_SIZE])
{
    char theirs[COSMOVISOR_PATH_MAX];
    struct state *state = NULL;
    snprintf(theirs, sizeof theirs, "%.3000s/theirs.json", work->scratch);
    bool good = genesis_get(session, node, theirs, work->fault) &&
                (state = state_open(theirs, work->fault)) && is_wanted(work, state) &&
                save(work, state, NULL, path, genesis);
    state_close(&state);
    return good ||
           fault_within(work->fault, rpc_endpoint_url(chain_rpc(session_chain(session)), node));
}

/* A fault says why the others' is needed, and why it cannot be had. */
static bool borrow(const struct attempt_work *work, const char *path, uint8_t genesis[HASH_SIZE])
{
    const struct settings *settings = work->attempt->settings;
    const struct fault why = *work->fault;
    bool good = false;
    (void)fault_set(work->fault, "chain.others has no node that could provide the new genesis");
    struct session *session = settings_given(settings, SETTING_CHAIN_OTHERS)
                                  ? session_open_any("upgrade step", settings, work->fault)
                                  : NULL;
    uint32_t count = session ? rpc_endpoint_count(chain_rpc(session_chain(session))) : 0;
    for (uint32_t i = 0; !good && i < count; i++)
        good = borrow_from(work, session, i, path, genesis);
    session_close(&session);
    const struct fault other = *work->fault;
    return good ||
           fault_set(work->fault, "%.170s; the others' genesis: %.190s", why.text, other.text);
}

/* --- all of it --- */

bool attempt_genesis(const struct attempt_work *work, const char *folder,
                     uint8_t genesis[HASH_SIZE])
{
    const struct attempt *attempt = work->attempt;
    char home[COSMOVISOR_PATH_MAX], out[COSMOVISOR_PATH_MAX], path[COSMOVISOR_PATH_MAX];
    const char *const words[] = {"export", "--home", home, NULL};
    struct state *export = NULL;
    if (!attempt->program || (attempt->rung.new_program && !attempt->next))
        return fault_set(work->fault, "a genesis needs the programs");
    snprintf(home, sizeof home, "%.3000s/home", work->scratch);
    snprintf(out, sizeof out, "%.3000s/export", folder);
    snprintf(path, sizeof path, "%.3000s/genesis.json", folder);
    if (!home_make(work, home))
        return false;
    bool whole = program_run_with(attempt->program, words, home, out, EXPORT_MS, work->fault) &&
                 (export = state_open(out, work->fault)) && is_whole(work, export);
    bool good = (whole ? convert(work, export, path, genesis) : borrow(work, path, genesis)) &&
                attempt_give(work, path);
    state_close(&export);
    return good;
}
