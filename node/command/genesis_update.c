/* `stagger genesis update EXPORT` */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/genesis.h"
#include "node/genesis/output.h"
#include "node/genesis/program.h"
#include "node/genesis/update.h"
#include "proto/base/encoding.h"
#include "node/base/rights.h"

struct wishes {
    const char *program, *example, *plan_path, *rules, *out, *report_path;
    bool json;
    bool sandbox;
    struct update_wishes update;
    struct genesis_plan_file plan;
};

/* --- the work --- */

static struct state *example_open(const struct wishes *wishes, const char *chain_id,
                                  const char *scratch, struct fault *fault)
{
    char program[PROGRAM_PATH_MAX], path[PROGRAM_PATH_MAX], *words[] = {program, NULL};
    if (wishes->example)
        return genesis_open_named(wishes->example, fault);
    if (wishes->sandbox)
        program_confine_binary(wishes->program);
    return program_find(wishes->program, program, fault) &&
                   program_example(words, chain_id, scratch, path, fault)
               ? state_open(path, fault)
               : NULL;
}

/* To a file, whole or not at all. */
static bool report_save(const struct wishes *wishes, const struct changes *report,
                        struct fault *fault)
{
    RIGHTS_OF(rights_find_writer(wishes->report_path));
    char *text = NULL;
    size_t size = 0;
    uint8_t hash[HASH_SIZE];
    FILE *memory = open_memstream(&text, &size);
    if (memory && wishes->json)
        changes_json(report, memory);
    else if (memory)
        changes_print(report, true, memory);
    struct output *output =
        memory && fclose(memory) == 0 && text ? output_begin(wishes->report_path, fault) : NULL;
    bool good = output && output_text(output, text);
    free(text);
    return output_end(&output, good, hash, NULL, fault);
}

static bool report_write(const struct wishes *wishes, const struct changes *report,
                         struct fault *fault)
{
    if (wishes->report_path && !report_save(wishes, report, fault))
        return *fault->text ? false : fault_set(fault, "out of memory");
    if (wishes->json && !wishes->report_path)
        changes_json(report, stdout);
    else
        changes_print(report, false, wishes->out ? stdout : stderr);
    return true;
}

/* A rule that no module asks for may be a slip of the pen. */
static void rules_unused(const struct rules *rules, const struct state *example)
{
    const struct state_part *modules = state_find(state_root(example), "app_state");
    for (size_t i = 0; i < rules->count; i++)
        if (rules->list[i].own && !state_find(modules, rules->list[i].module))
            stderr_say(genesis_update.name,
                       "note: rule %s is not used: the new version has no module %s",
                       rules->list[i].name, rules->list[i].module);
}

static bool genesis_make(const struct wishes *wishes, struct state *export, struct state *example,
                         const struct rules *rules, struct fault *fault)
{
    RIGHTS_OF(rights_find_writer(wishes->out));
    struct changes report = {0};
    uint8_t hash[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    rules_unused(rules, example);
    bool good = update_save(export, example, rules, &wishes->update,
                            wishes->out ? wishes->out : "-", &report, hash, fault);
    if (good) {
        hex_encode(hash, HASH_SIZE, text);
        snprintf(report.sha256, sizeof report.sha256, "%s", text);
        good = report_write(wishes, &report, fault);
    }
    changes_clear(&report);
    return good;
}

/* `scratch` is where a program writes its example. */
static int update(struct command_call *call, const char *scratch)
{
    struct wishes *wishes = call->wishes;
    struct rules rules = {0};
    struct update_chain chain;
    struct state *example = NULL, *export = NULL;
    if (wishes->plan_path &&
        !genesis_read_named_plan(wishes->plan_path, &wishes->plan, &call->fault))
        return COMMAND_USAGE;
    wishes->update.plan = wishes->plan_path ? &wishes->plan : NULL;
    bool good = genesis_load_named_rules(&rules, wishes->rules, &call->fault) &&
                (export = genesis_open_named(call->words[0], &call->fault)) &&
                update_chain(export, &wishes->update, &chain, &call->fault) &&
                (example = example_open(wishes, chain.id, scratch, &call->fault)) &&
                genesis_make(wishes, export, example, &rules, &call->fault);
    state_close(&example);
    state_close(&export);
    rules_clear(&rules);
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

static int run(struct command_call *call)
{
    const struct wishes *wishes = call->wishes;
    if (!wishes->program == !wishes->example)
        return command_fail(call, COMMAND_USAGE,
                            "pass --program PROGRAM, or --example FILE with its default genesis");
    if (wishes->json && !wishes->out && !wishes->report_path)
        return command_fail(
            call, COMMAND_USAGE,
            "--json needs --out FILE, since the genesis goes to standard output otherwise");
    if (wishes->report_path && wishes->out && strcmp(wishes->report_path, wishes->out) == 0)
        return command_fail(call, COMMAND_USAGE, "--report and --out name the same file");
    return wishes->example ? update(call, NULL) : command_scratch(call, update, COMMAND_USAGE);
}

/* --- the command line --- */

bool genesis_take_drop(void *at, const char *value, struct fault *fault)
{
    return update_drop_add(at, value, fault);
}

static const struct command_option options[] = {
    {"program", "PROGRAM", "the new version's binary; its default genesis is the model",
     .at = offsetof(struct wishes, program)},
    {"sandbox", NULL, "run the binary where it cannot read keys",
     .at = offsetof(struct wishes, sandbox)},
    {"example", "FILE", "that default genesis, if the binary cannot run here",
     .at = offsetof(struct wishes, example)},
    {"plan", "FILE", "the plan of the upgrade, as a query prints it",
     .at = offsetof(struct wishes, plan_path)},
    {"chain-id", "ID", "of the new chain; default the plan's, or the old one",
     .at = offsetof(struct wishes, update.chain_id)},
    {"initial-height", "N",
     "default 1, or with the old chain id the height after the last stored block",
     offsetof(struct wishes, update.initial_height), .rule = {VALUE_WHOLE, 1, INT64_MAX, NULL}},
    {"rules", "FOLDER", "more rules, MODULE.jq; a file named like a built-in rule replaces it",
     .at = offsetof(struct wishes, rules)},
    {"drop", "PLACE", "drop this although it holds accounts or money, such as claims.records",
     offsetof(struct wishes, update), genesis_take_drop, .many = true},
    {"out", "FILE", "where to write the genesis; default standard output",
     .at = offsetof(struct wishes, out)},
    {"report", "FILE", "write to FILE what was carried over, filled in and dropped",
     .at = offsetof(struct wishes, report_path)},
    {"json", NULL, "print the report as JSON; needs --out", .at = offsetof(struct wishes, json)},
    {0}};
static struct command_needs list_needs(const struct command_call *call)
{
    return (struct command_needs){.program = ((const struct wishes *)call->wishes)->program};
}

static const struct command_input input = {.options = options,
                                           .wishes = sizeof(struct wishes),
                                           .bare = true,
                                           .rights = COMMAND_AS_PROGRAM_OWNER,
                                           .list_needs = list_needs};

const struct command genesis_update = {
    "genesis update",
    "Makes the genesis of the next version from an exported state. The new version's default "
    "genesis\nis the model for each module: fields that both have are carried over, fields that "
    "only the model\nhas get its defaults, and fields that only the export has are dropped. Rules "
    "in jq handle the\nrest; those for KIRA are built in. The same state gives the same bytes on "
    "every machine.\n\nPass --program or --example. `stagger genesis check FILE --program PROGRAM` "
    "tries the result.",
    .run = run,
    .input = &input,
    .operand = "EXPORT",
    .least = 1,
    .most = 1};
