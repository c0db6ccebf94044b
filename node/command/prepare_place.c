/* Stages, tries and places the binary of `stagger upgrade prepare` (invariant `placed-whole`). */
#include <fcntl.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/base/file.h"
#include "node/binary/unchanged.h"
#include "node/command/patch.h"
#include "node/command/prepare.h"
#include "node/home/upgrade_info.h"
#include "node/upgrade/upgrade.h"

/* Warns if the binary at `path` is prepared as an upgrade, and is the one that runs. */
static void warn_if_unchanged(const struct command_call *call, const char *path)
{
    const struct fetch *fetch = ((const struct prepare_wishes *)call->wishes)->binary;
    if (call->command != &patch_placing && !cosmovisor_is_current(fetch->tree, fetch->name) &&
        unchanged_matches_binary(fetch->tree, path))
        puts("warning: " UNCHANGED_WARNING);
}

/* Returns the node's present binary, in `path`, if a typed file has to be the same program; or
 * NULL. In a halt it need not: a refusal could then keep the chain down. */
static const char *find_model(const struct prepare_wishes *args, char path[COSMOVISOR_PATH_MAX])
{
    const struct cosmovisor *tree = args->binary->tree;
    bool is_in_halt =
        args->is_agent_heard ? args->is_in_halt : upgrade_info_read_pending(tree).height > 0;
    return args->file && !is_in_halt && cosmovisor_binary(tree, NULL, path, NULL) ? path : NULL;
}

/* Tries the binary at `path`, unless it is for a container, whose libraries it can need. One that
 * is from a plan runs in a sandbox until it is accepted. Returns whether the command can
 * continue. */
static bool try_binary(struct command_call *call, const char *path, bool is_staged,
                       struct prepare_try *result)
{
    const struct prepare_wishes *args = call->wishes;
    const struct fetch *fetch = args->binary;
    bool is_from_plan =
        is_staged ? !fetch->replace_existing && !cosmovisor_is_current(fetch->tree, fetch->name)
                  : fetch_is_from_plan(fetch->tree, fetch->name);
    bool is_confined =
        is_from_plan && settings_choice(call->settings, SETTING_UPGRADE_MODE) != UPGRADE_AUTO;
    char model[COSMOVISOR_PATH_MAX];
    if (args->is_for_container)
        return true;
    *result = is_confined ? prepare_try_binary(path, fetch->tree->home, NULL)
                          : prepare_try_binary(path, NULL, find_model(args, model));
    if (args->force || result->outcome < PREPARE_FAILS)
        return true;
    if (result->outcome == PREPARE_CANNOT_TRY)
        return fault_set(&call->fault, "%s", result->said.text);
    if (result->outcome == PREPARE_IS_OTHER)
        return fault_set(&call->fault,
                         "it seems to be a different program, so nothing was replaced: %.250s; "
                         "--force accepts it",
                         result->said.text);
    if (!is_staged)
        return fault_set(&call->fault, "it is in place, but " READY_DOES_NOT_RUN ": %s",
                         result->said.text);
    return fault_set(
        &call->fault,
        "it does not run here, so nothing was replaced: %.290s; --force places it anyway",
        result->said.text);
}

/* Writes the SHA-256 of a file, or "" if it cannot be read. */
static void hash_binary(const char *path, char hex[HEX_TEXT(HASH_SIZE)])
{
    uint8_t digest[HASH_SIZE];
    int OPENED fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    *hex = '\0';
    if (fd >= 0 && file_hash(fd, digest, NULL))
        hex_encode(digest, HASH_SIZE, hex);
}

/* Notes the binary that is in place now. The result has the checksum of the previous one. */
static void note_binary(const struct prepare_wishes *args, const struct prepare_try *tried)
{
    struct prepare_result *result = args->result;
    char sha256[HEX_TEXT(HASH_SIZE)];
    hash_binary(args->path, sha256);
    result->is_changed = strcmp(sha256, result->sha256) != 0;
    result->runs = !args->is_for_container && tried->outcome == PREPARE_RUNS;
    memcpy(result->sha256, sha256, sizeof sha256);
    text_fit(result->path, sizeof result->path, "%s", args->path);
    text_fit(result->version, sizeof result->version, "%s", result->runs ? tried->said.text : "");
}

static void print_binary(const struct command_call *call, const struct prepare_try *result)
{
    const struct prepare_wishes *args = call->wishes;
    if (args->json)
        note_binary(args, result);
    if (args->is_for_container)
        print_line(stdout, "%s is in place for the container's cosmovisor, and was not tried",
                   args->path);
    else
        printf("%s is in place\n", args->path);
    warn_if_unchanged(call, args->path);
    if (!args->is_for_container)
        prepare_print_try(result);
}

/* Accepts a binary that was replaced by hand, unless this is the agent's own call, which always has
 * --info or --url. */
static void accept_replaced_binary(const struct prepare_wishes *args)
{
    if (!args->info && !args->url && fetch_find_change(args->binary) != FETCH_AS_PREPARED &&
        fetch_accept_change(args->binary))
        puts("warning: this is not the file that was prepared before, and no checksum confirms "
             "it. It is accepted now; --file replaces it");
}

/* Tries and prints the binary that was there already. Returns the exit status. */
static int report_kept_binary(struct command_call *call)
{
    struct prepare_try result;
    if (!try_binary(call, ((const struct prepare_wishes *)call->wishes)->path, false, &result))
        return COMMAND_FAILED;
    print_binary(call, &result);
    accept_replaced_binary(call->wishes);
    return COMMAND_DONE;
}

/* --- the steps of coord/placing.h --- */

struct placing {
    struct command_call *call;
    struct fetch_draft *draft;
    struct prepare_try result;
    int status; /* of the command, if the latest step is its last */
};

static enum placing_answer fail_step(struct placing *placing, int status)
{
    placing->status = status;
    return PLACING_NO;
}

static enum placing_answer try_draft(struct placing *placing)
{
    return try_binary(placing->call, placing->draft->binary, true, &placing->result)
               ? PLACING_YES
               : fail_step(placing, COMMAND_FAILED);
}

static enum placing_answer ask_command(struct placing *placing)
{
    enum placing_answer answer = patch_await_placing();
    placing->status = answer == PLACING_YES ? COMMAND_DONE : COMMAND_REFUSED;
    return answer;
}

static enum placing_answer rename_draft(struct placing *placing)
{
    if (!fetch_place_draft(placing->draft, &placing->call->fault))
        return fail_step(placing, COMMAND_FAILED);
    if (placing->draft->way == FETCH_NOT_PLACED)
        return fail_step(placing, report_kept_binary(placing->call));
    const struct prepare_wishes *wishes = placing->call->wishes;
    const bool is_for_reboot = patch_is_child() && wishes->height == 0;
    if (placing->draft->replaces_current && !is_for_reboot && !wishes->is_rescue)
        puts("warning: this has replaced the binary of the current version. A node that has "
             "failed gets it at its next start. For a node that works, run `stagger reboot`: that "
             "installs it in a turn, with a trial, and a crash would start it without one");
    print_binary(placing->call, &placing->result);
    return PLACING_YES;
}

static enum placing_answer await_request(struct placing *placing)
{
    (void)placing;
    return patch_await_acceptance();
}

static enum placing_answer take_draft_back(struct placing *placing)
{
    struct fault why;
    if (!fetch_take_back(placing->draft, &why))
        return fail_step(placing, command_fail(placing->call, COMMAND_FAILED,
                                               "the new file stays in place: %s", why.text));
    print_line(stdout, "the new file is taken back, so %s is as it was",
               placing->draft->fetch->name);
    return PLACING_YES;
}

typedef enum placing_answer step_runner(struct placing *placing);

/* Tries the draft and places it, and takes it back if the request that it belongs to is refused.
 * Returns the exit status. */
static int place_draft(struct command_call *call, struct fetch_draft *draft)
{
    static step_runner *const steps[] = {[PLACING_TRY] = try_draft,
                                         [PLACING_ASK] = ask_command,
                                         [PLACING_RENAME] = rename_draft,
                                         [PLACING_REQUEST] = await_request,
                                         [PLACING_TAKE_BACK] = take_draft_back};
    struct placing placing = {.call = call, .draft = draft, .status = COMMAND_DONE};
    for (enum placing_step step = PLACING_TRY; !placing_has_ended(step);)
        step = placing_choose_next(step, steps[step](&placing));
    if (placing.status == COMMAND_DONE)
        patch_report_settled();
    return placing.status;
}

int prepare_place_binary(struct command_call *call)
{
    struct prepare_wishes *args = call->wishes;
    struct fetch_draft draft;
    int status = COMMAND_DONE;
    if (args->json && cosmovisor_binary(args->binary->tree, args->binary->name, args->path, NULL))
        hash_binary(args->path, args->result->sha256);
    if (!fetch_stage_version(args->binary, &draft, args->path, &call->fault))
        status = prepare_advise_own_file(call, args->binary->name);
    else if (args->binary->scratch)
        warn_if_unchanged(call, fetch_keeps_binary(args->binary) ? args->path : draft.binary);
    else
        status = *draft.binary ? place_draft(call, &draft) : report_kept_binary(call);
    fetch_discard_draft(&draft);
    return status;
}
