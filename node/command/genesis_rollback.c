/* `stagger genesis rollback EXPORT`: builds the genesis with which the old version continues after
 * an abandoned upgrade. */
#include <inttypes.h>
#include <stdio.h>

#include "node/command/genesis.h"
#include "node/genesis/output.h"
#include "node/genesis/rollback.h"
#include "node/genesis/update.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"
#include "node/base/rights.h"

#define ATTEMPT_MAX 1000

struct arguments {
    const char *plan_path, *announce, *out;
    uint64_t attempt; /* 0: not given */
    struct rollback rollback;
    struct genesis_plan_file plan;
};

/* Converts the exported state `from` into the genesis with which the old version continues. Writes
 * it to `path`, and its SHA-256 to `hash_text`. */
static bool write_rollback_genesis(struct arguments *args, const char *from, const char *path,
                                   char hash_text[HEX_TEXT(HASH_SIZE)], struct fault *fault)
{
    uint8_t hash[HASH_SIZE];
    struct state *state = genesis_open_named(from, fault);
    struct output *output = state ? output_begin(path, fault) : NULL;
    const struct state_sink sink = output_get_sink(output);
    bool good = output && rollback_write_genesis(state, &args->rollback, &sink, fault);
    good = output_end(&output, good, hash, NULL, fault);
    state_close(&state);
    if (good)
        hex_encode(hash, HASH_SIZE, hash_text);
    return good;
}

/* Writes the genesis with which the old version continues, or with --announce prints the
 * rollback_checksum for a proposal. Returns the exit status. */
static int run_genesis_rollback(struct command_call *call)
{
    struct arguments *args = call->wishes;
    const char *export = call->words[0], *out = args->out;
    const char *target = out ? out : "-";
    char hash[HEX_TEXT(HASH_SIZE)];
    if (!args->plan_path && !(args->announce && args->plan.time))
        return command_fail(call, COMMAND_USAGE,
                            "name the plan that is abandoned with --plan FILE");
    if (!args->announce == !export)
        return command_fail(
            call, COMMAND_USAGE,
            "pass either the exported state, or --announce with the chain's present genesis");
    args->rollback.plan = &args->plan;
    args->rollback.attempt = (uint32_t)args->attempt;
    RIGHTS_OF(out ? rights_find_writer(out) : rights_find_controller(args->announce));
    if ((args->plan_path && !genesis_read_named_plan(args->plan_path, &args->plan, &call->fault)) ||
        !(export ? write_rollback_genesis(args, export, target, hash, &call->fault)
                 : rollback_compute_checksum(args->announce, &args->plan, out, hash, &call->fault)))
        return COMMAND_USAGE;
    if (export)
        fprintf(out ? stdout : stderr, "first height %" PRIu64 "\n  sha256 0x%s\n",
                args->rollback.height, hash);
    else
        puts(hash);
    return COMMAND_DONE;
}

/* --- the command line --- */

/* Stores --version in the string pointer at `at`, and checks it by the rules for a chain id. */
static bool parse_version_option(void *at, const char *value, struct fault *fault)
{
    *(const char **)at = value;
    return update_check_chain_id(value, NULL) ||
           fault_set(fault, "a version has 1 to 50 letters, digits and signs, but no \" and \\");
}

/* Parses Unix seconds or a UTC time into the uint64_t at `at`. */
static bool parse_time_option(void *at, const char *value, struct fault *fault)
{
    int64_t seconds;
    bool good = utc_seconds(value, &seconds) && seconds > 0;
    *(uint64_t *)at = good ? (uint64_t)seconds : 0;
    return good ||
           fault_set(fault, "expected Unix seconds, or a time such as 2026-12-24T18:00:00Z");
}

static const struct command_option options[] = {
    {"plan", "FILE", "the plan that is abandoned, as a query prints it",
     .at = offsetof(struct arguments, plan_path)},
    {"attempt", "N", "which attempt this is since the halt; default the first that has a genesis",
     offsetof(struct arguments, attempt), .rule = {VALUE_WHOLE, 1, ATTEMPT_MAX, NULL}},
    {"initial-height", "N", "the first height; default that of the attempt",
     offsetof(struct arguments, rollback.height), .rule = {VALUE_WHOLE, 1, INT64_MAX, NULL}},
    {"version", "V", "the old version, such as v0.4.10; default v0.4.13 if KIRA's export has none",
     offsetof(struct arguments, rollback.version), .take = parse_version_option},
    {"announce", "GENESIS",
     "print the rollback_checksum for a proposal, from the chain's present genesis",
     .at = offsetof(struct arguments, announce)},
    {"upgrade-time", "TIME",
     "the plan's time, which is all that --announce needs; instead of --plan",
     offsetof(struct arguments, plan.time), .take = parse_time_option},
    {"out", "FILE", "where to write the genesis; default standard output",
     .at = offsetof(struct arguments, out)},
    {0}};
static const struct command_input input = {.options = options,
                                           .wishes = sizeof(struct arguments),
                                           .bare = true,
                                           .rights = COMMAND_AS_CALLER};

const struct command genesis_rollback = {
    "genesis rollback",
    "Makes the genesis with which the old version continues after an upgrade has been abandoned: "
    "the\nexported state without the plan, with the old chain id, from a height that no validator "
    "has\nsigned.\n\nstagger genesis rollback --plan FILE --announce GENESIS prints the "
    "rollback_checksum for the\nproposal.",
    .run = run_genesis_rollback,
    .input = &input,
    .operand = "EXPORT",
    .most = 1};
