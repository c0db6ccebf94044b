/* Stages, tries and places the binary of `stagger upgrade prepare` (invariant `placed-whole`). */
#include "node/binary/unchanged.h"
#include "node/command/patch.h"
#include "node/command/prepare.h"
#include "node/upgrade/upgrade.h"

/* Warns if the binary at `path` is prepared as an upgrade, and is the one that runs. */
static void warn_if_unchanged(const struct command_call *call, const char *path)
{
    const struct fetch *fetch = ((const struct prepare_wishes *)call->wishes)->binary;
    if (call->command != &patch_placing && !cosmovisor_is_current(fetch->tree, fetch->name) &&
        unchanged_matches_binary(fetch->tree, path))
        puts("warning: " UNCHANGED_WARNING);
}

/* Tries the binary at `path`, unless it is for a container, whose libraries it can need. One that is
 * from a plan runs in a sandbox until it is accepted. Returns whether the command can continue. */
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
    if (args->is_for_container)
        return true;
    *result = prepare_try_binary(path, is_confined ? fetch->tree->home : NULL);
    if (args->force || result->outcome < PREPARE_FAILS)
        return true;
    if (result->outcome == PREPARE_CANNOT_TRY)
        return fault_set(&call->fault, "%s", result->said.text);
    if (!is_staged)
        return fault_set(&call->fault, "it is in place, but does not run here: %s",
                         result->said.text);
    return fault_set(
        &call->fault,
        "it does not run here, so nothing was replaced: %.290s; --force places it anyway",
        result->said.text);
}

static void print_binary(const struct command_call *call, const struct prepare_try *result)
{
    const struct prepare_wishes *args = call->wishes;
    if (args->is_for_container)
        print_line(stdout, "%s is in place for the container's cosmovisor, and was not tried",
                   args->path);
    else
        printf("%s is in place\n", args->path);
    warn_if_unchanged(call, args->path);
    if (!args->is_for_container)
        prepare_print_try(result);
}

/* Tries and prints the binary that was there already. Returns the exit status. */
static int report_kept_binary(struct command_call *call)
{
    struct prepare_try result;
    if (!try_binary(call, ((const struct prepare_wishes *)call->wishes)->path, false, &result))
        return COMMAND_FAILED;
    print_binary(call, &result);
    return COMMAND_DONE;
}

/* Tries the draft and places it, and takes it back if the request that it belongs to is refused. Returns
 * the exit status. */
static int place_draft(struct command_call *call, struct fetch_draft *draft)
{
    const struct fetch *fetch = draft->fetch;
    struct prepare_try result;
    if (!try_binary(call, draft->binary, true, &result))
        return COMMAND_FAILED;
    if (!patch_await_placing())
        return COMMAND_REFUSED;
    if (!fetch_place_draft(draft, &call->fault))
        return COMMAND_FAILED;
    if (draft->way == FETCH_NOT_PLACED)
        return report_kept_binary(call);
    if (draft->replaces_current)
        puts(
            "warning: this has replaced the binary of the current version. A node that has failed gets it at its next start. "
            "For a node that works, run `stagger reboot`: that installs it in a turn, with a trial, and a crash would start it without one");
    print_binary(call, &result);
    if (patch_await_acceptance())
        return COMMAND_DONE;
    struct fault why;
    if (!fetch_take_back(draft, &why))
        return command_fail(call, COMMAND_FAILED, "the new file stays in place: %s", why.text);
    print_line(stdout, "the new file is taken back, so %s is as it was", fetch->name);
    return COMMAND_DONE;
}

int prepare_place_binary(struct command_call *call)
{
    struct prepare_wishes *args = call->wishes;
    struct fetch_draft draft;
    int status = COMMAND_DONE;
    if (!fetch_stage_version(args->binary, &draft, args->path, &call->fault))
        status = prepare_advise_own_file(call, args->binary->name);
    else if (args->binary->scratch)
        warn_if_unchanged(call, fetch_keeps_binary(args->binary) ? args->path : draft.binary);
    else
        status = *draft.binary ? place_draft(call, &draft) : report_kept_binary(call);
    fetch_discard_draft(&draft);
    return status;
}
