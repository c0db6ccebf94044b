/* `stagger genesis rollback EXPORT` */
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

struct wishes {
    const char *plan_path, *announce, *out;
    uint64_t attempt; /* 0: not given */
    struct rollback rollback;
    struct genesis_plan_file plan;
};

static bool write_one(struct wishes *wishes, const char *from, const char *path,
                      char hash_text[HEX_TEXT(HASH_SIZE)], struct fault *fault)
{
    uint8_t hash[HASH_SIZE];
    struct state *state = genesis_open_named(from, fault);
    struct output *output = state ? output_begin(path, fault) : NULL;
    const struct state_sink sink = output_sink(output);
    bool good = output && rollback_write(state, &wishes->rollback, &sink, fault);
    good = output_end(&output, good, hash, NULL, fault);
    state_close(&state);
    if (good)
        hex_encode(hash, HASH_SIZE, hash_text);
    return good;
}

static int run(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    const char *export = call->words[0], *out = wishes->out;
    char hash[HEX_TEXT(HASH_SIZE)];
    if (!wishes->plan_path && !(wishes->announce && wishes->plan.time))
        return command_fail(call, COMMAND_USAGE,
                            "name the plan that is abandoned with --plan FILE");
    if (!wishes->announce == !export)
        return command_fail(
            call, COMMAND_USAGE,
            "pass either the exported state, or --announce with the chain's present genesis");
    wishes->rollback.plan = &wishes->plan;
    wishes->rollback.attempt = (uint32_t)wishes->attempt;
    RIGHTS_OF(out ? rights_find_writer(out) : rights_find_controller(wishes->announce));
    if ((wishes->plan_path &&
         !genesis_read_named_plan(wishes->plan_path, &wishes->plan, &call->fault)) ||
        !(export ? write_one(wishes, export, out ? out : "-", hash, &call->fault)
                 : rollback_checksum(wishes->announce, &wishes->plan, out, hash, &call->fault)))
        return COMMAND_USAGE;
    if (export)
        fprintf(out ? stdout : stderr, "first height %" PRIu64 "\n  sha256 0x%s\n",
                wishes->rollback.height, hash);
    else
        puts(hash);
    return COMMAND_DONE;
}

/* --- the command line --- */

static bool take_version(void *at, const char *value, struct fault *fault)
{
    *(const char **)at = value;
    return update_id_good(value, fault);
}

static bool take_time(void *at, const char *value, struct fault *fault)
{
    int64_t seconds;
    bool good = utc_seconds(value, &seconds) && seconds > 0;
    *(uint64_t *)at = good ? (uint64_t)seconds : 0;
    return good ||
           fault_set(fault, "expected Unix seconds, or a time such as 2026-12-24T18:00:00Z");
}

static const struct command_option options[] = {
    {"plan", "FILE", "the plan that is abandoned, as a query prints it",
     .at = offsetof(struct wishes, plan_path)},
    {"attempt", "N", "which attempt this is since the halt; default the first that has a genesis",
     offsetof(struct wishes, attempt), .rule = {VALUE_WHOLE, 1, ATTEMPT_MAX, NULL}},
    {"initial-height", "N", "the first height; default that of the attempt",
     offsetof(struct wishes, rollback.height), .rule = {VALUE_WHOLE, 1, INT64_MAX, NULL}},
    {"version", "V",
     "of the old version, such as v0.4.10; default v0.4.13 if KIRA's export has none",
     offsetof(struct wishes, rollback.version), .take = take_version},
    {"announce", "GENESIS",
     "print the rollback_checksum for a proposal, from the chain's present genesis",
     .at = offsetof(struct wishes, announce)},
    {"upgrade-time", "TIME",
     "the plan's time, which is all that --announce needs; instead of --plan",
     offsetof(struct wishes, plan.time), .take = take_time},
    {"out", "FILE", "where to write the genesis; default standard output",
     .at = offsetof(struct wishes, out)},
    {0}};
static const struct command_input input = {
    .options = options, .wishes = sizeof(struct wishes), .bare = true, .rights = COMMAND_AS_CALLER};

const struct command genesis_rollback = {
    "genesis rollback",
    "Makes the genesis with which the old version continues after an upgrade has been abandoned: "
    "the\nexported state without the plan, with the old chain id, from a height that no validator "
    "has\nsigned.\n\nstagger genesis rollback --plan FILE --announce GENESIS prints the "
    "rollback_checksum for the\nproposal.",
    .run = run,
    .input = &input,
    .operand = "EXPORT",
    .most = 1};
