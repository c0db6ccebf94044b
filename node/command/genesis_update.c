/* `stagger genesis update EXPORT`: converts an exported state into the next version's genesis. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/genesis.h"
#include "node/genesis/output.h"
#include "node/genesis/program.h"
#include "node/genesis/update.h"
#include "proto/base/encoding.h"
#include "node/base/rights.h"

struct arguments {
    const char *program, *example, *plan_path, *rules, *out, *report_path;
    bool json;
    bool sandbox;
    struct update_options update;
    struct genesis_plan_file plan;
};

/* --- the conversion and its report --- */

/* Opens the new version's default genesis: the file of --example, or one that --program generates
 * in the folder `scratch`. Returns NULL on an error. */
static struct state *open_default_genesis(const struct arguments *args, const char *chain_id,
                                          const char *scratch, struct fault *fault)
{
    char program[PROGRAM_PATH_MAX], path[PROGRAM_PATH_MAX], *words[] = {program, NULL};
    if (args->example)
        return genesis_open_named(args->example, fault);
    if (args->sandbox)
        program_confine_binary(args->program);
    return program_find(args->program, program, fault) &&
                   program_generate_default_genesis(words, chain_id, scratch, path, fault)
               ? state_open(path, fault)
               : NULL;
}

/* Writes the report of changes to the file of --report, atomically. */
static bool save_report(const struct arguments *args, const struct changes *report,
                        struct fault *fault)
{
    RIGHTS_OF(rights_find_writer(args->report_path));
    char *text = NULL;
    size_t size = 0;
    uint8_t hash[HASH_SIZE];
    FILE *memory = open_memstream(&text, &size);
    if (memory && args->json)
        changes_print_json(report, memory);
    else if (memory)
        changes_print(report, true, memory);
    struct output *output =
        memory && fclose(memory) == 0 && text ? output_begin(args->report_path, fault) : NULL;
    bool good = output && output_write_text(output, text);
    free(text);
    return output_end(&output, good, hash, NULL, fault);
}

/* Saves the report of changes if --report is given, and prints it as JSON or as a summary. */
static bool output_report(const struct arguments *args, const struct changes *report,
                          struct fault *fault)
{
    if (args->report_path && !save_report(args, report, fault))
        return *fault->text ? false : fault_set(fault, "out of memory");
    if (args->json && !args->report_path)
        changes_print_json(report, stdout);
    else
        changes_print(report, false, args->out ? stdout : stderr);
    return true;
}

/* Prints a note for each of the operator's rules whose module the new version does not have, since
 * that might be a typo. */
static void warn_of_unused_rules(const struct rules *rules, const struct state *example)
{
    const struct state_part *modules = state_find(state_root(example), "app_state");
    for (size_t i = 0; i < rules->count; i++)
        if (rules->list[i].own && !state_find(modules, rules->list[i].module))
            stderr_say(genesis_update.name,
                       "note: rule %s is not used: the new version has no module %s",
                       rules->list[i].name, rules->list[i].module);
}

/* Converts the export, writes the genesis to --out or standard output, and reports what has
 * changed. */
static bool write_genesis_and_report(const struct arguments *args, struct state *export,
                                     struct state *example, const struct rules *rules,
                                     struct fault *fault)
{
    RIGHTS_OF(rights_find_writer(args->out));
    struct changes report = {0};
    uint8_t hash[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    warn_of_unused_rules(rules, example);
    bool good = update_save_genesis(export, example, rules, &args->update,
                                    args->out ? args->out : "-", &report, hash, fault);
    if (good) {
        hex_encode(hash, HASH_SIZE, text);
        snprintf(report.sha256, sizeof report.sha256, "%s", text);
        good = output_report(args, &report, fault);
    }
    changes_clear(&report);
    return good;
}

/* Opens the plan, the rules, the export and the default genesis, and writes the new genesis.
 * Returns the exit status. `scratch` is the folder in which --program writes its default
 * genesis. */
static int convert_export(struct command_call *call, const char *scratch)
{
    struct arguments *args = call->wishes;
    struct rules rules = {0};
    struct update_chain chain;
    struct state *example = NULL, *export = NULL;
    if (args->plan_path && !genesis_read_named_plan(args->plan_path, &args->plan, &call->fault))
        return COMMAND_USAGE;
    args->update.plan = args->plan_path ? &args->plan : NULL;
    bool good = genesis_load_named_rules(&rules, args->rules, &call->fault) &&
                (export = genesis_open_named(call->words[0], &call->fault)) &&
                update_choose_chain(export, &args->update, &chain, &call->fault) &&
                (example = open_default_genesis(args, chain.id, scratch, &call->fault)) &&
                write_genesis_and_report(args, export, example, &rules, &call->fault);
    state_close(&example);
    state_close(&export);
    rules_clear(&rules);
    return good ? COMMAND_DONE : COMMAND_USAGE;
}

static int run_genesis_update(struct command_call *call)
{
    const struct arguments *args = call->wishes;
    if (!args->program == !args->example)
        return command_fail(call, COMMAND_USAGE,
                            "pass --program PROGRAM, or --example FILE with its default genesis");
    if (args->json && !args->out && !args->report_path)
        return command_fail(
            call, COMMAND_USAGE,
            "--json needs --out FILE, since the genesis goes to standard output otherwise");
    if (args->report_path && args->out && strcmp(args->report_path, args->out) == 0)
        return command_fail(call, COMMAND_USAGE, "--report and --out name the same file");
    return args->example ? convert_export(call, NULL)
                         : command_scratch(call, convert_export, COMMAND_USAGE);
}

/* --- the command line --- */

bool genesis_parse_drop_option(void *at, const char *value, struct fault *fault)
{
    return update_allow_drop(at, value, fault);
}

static const struct command_option options[] = {
    {"program", "PROGRAM", "the new version's binary; its default genesis is the model",
     .at = offsetof(struct arguments, program)},
    {"sandbox", NULL, "run the binary where it cannot read keys",
     .at = offsetof(struct arguments, sandbox)},
    {"example", "FILE", "the new version's default genesis, if its binary cannot run on this host",
     .at = offsetof(struct arguments, example)},
    {"plan", "FILE", "the plan of the upgrade, as a query prints it",
     .at = offsetof(struct arguments, plan_path)},
    {"chain-id", "ID", "the id of the new chain; by default the plan's, or the old one",
     .at = offsetof(struct arguments, update.chain_id)},
    {"initial-height", "N",
     "the first height of the new chain; default 1, or with the old chain id the height "
     "after the last stored block",
     offsetof(struct arguments, update.initial_height), .rule = {VALUE_WHOLE, 1, INT64_MAX, NULL}},
    {"rules", "FOLDER", "more rules, MODULE.jq; a file named like a built-in rule replaces it",
     .at = offsetof(struct arguments, rules)},
    {"drop", "PLACE", "drop this although it holds accounts or money, such as claims.records",
     offsetof(struct arguments, update), genesis_parse_drop_option, .many = true},
    {"out", "FILE", "where to write the genesis; default standard output",
     .at = offsetof(struct arguments, out)},
    {"report", "FILE", "write to FILE what was carried over, filled in and dropped",
     .at = offsetof(struct arguments, report_path)},
    {"json", NULL, "print the report as JSON; needs --out", .at = offsetof(struct arguments, json)},
    {0}};
/* Returns the binary of --program, so that root runs the command as the user who controls it. */
static struct command_needs list_needs(const struct command_call *call)
{
    return (struct command_needs){.program = ((const struct arguments *)call->wishes)->program};
}

static const struct command_input input = {.options = options,
                                           .wishes = sizeof(struct arguments),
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
    .run = run_genesis_update,
    .input = &input,
    .operand = "EXPORT",
    .least = 1,
    .most = 1};
