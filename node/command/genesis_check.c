/* `stagger genesis check` and `stagger genesis rehearse`: start local nodes on a genesis to see
 * whether it produces blocks. */
#include <inttypes.h>
#include <stdio.h>

#include "node/command/genesis.h"
#include "node/genesis/trial.h"
#include "node/genesis/update.h"

#define REHEARSAL_ID "rehearsal-1"
#define WAIT_MS (INT64_C(1800) * 1000)

enum { CHECK = 1, REHEARSE = 2 };

struct arguments {
    const char *program, *rules;
    bool sandbox;
    uint64_t validators; /* 0: not given */
    struct update_options update;
};

/* Converts the exported state to the format of the `example` genesis, and writes it to `path` with
 * a chain id that no network has. */
static bool write_updated_genesis(const char *path, const struct arguments *args,
                                  struct state *export, struct state *example, struct fault *fault)
{
    struct rules rules = {0};
    uint8_t hash[HASH_SIZE];
    bool good =
        genesis_load_named_rules(&rules, args->rules, fault) &&
        update_save_genesis(export, example, &rules, &args->update, path, NULL, hash, fault);
    rules_clear(&rules);
    return good;
}

/* Converts the exported state on the command line into a genesis for --program, in the folder
 * `scratch`, and opens it. A file that is such a genesis already keeps its contents. Returns NULL
 * with the call's fault on an error. */
static struct state *convert_export_to_genesis(struct command_call *call, const char *scratch)
{
    const struct arguments *args = call->wishes;
    char program[PROGRAM_PATH_MAX], file[PROGRAM_PATH_MAX], *words[] = {program, NULL};
    struct state *export = genesis_open_named(call->words[0], &call->fault), *example = NULL,
                 *genesis = NULL;
    if (export && program_find(args->program, program, &call->fault) &&
        program_generate_default_genesis(words, REHEARSAL_ID, scratch, file, &call->fault))
        example = state_open(file, &call->fault);
    if (example && write_updated_genesis(file, args, export, example, &call->fault))
        genesis = state_open(file, &call->fault);
    state_close(&example);
    state_close(&export);
    return genesis;
}

/* Prints the local test network's address, and then each new block until a signal ends the process.
 * It returns only on an error, with false: when no blocks come. */
static bool print_blocks_until_signal(struct trial *trial, struct fault *fault)
{
    if (!trial->blocks)
        return fault_set(
            fault,
            "stagger cannot replace this chain's validator keys; `genesis check` tries its state");
    printf("%u validators make blocks; inspect the network at http://127.0.0.1:%u, end it with "
           "Ctrl-C\n",
           trial->count, trial->nodes[0].rpc);
    do {
        printf("block %" PRIu64 "\n", trial->height);
        (void)fflush(stdout);
    } while (trial_wait_for_block(trial, WAIT_MS, fault));
    return false;
}

/* Starts local nodes on the genesis in the folder `scratch`, and waits for the first block; a
 * rehearsal keeps running. Returns the exit status. */
static int run_local_nodes(struct command_call *call, const char *scratch)
{
    const struct arguments *args = call->wishes;
    struct trial trial;
    bool rehearse = call->command->bit == REHEARSE;
    unsigned validators = rehearse ? TRIAL_NODES_MAX : 1;
    if (args->validators)
        validators = (unsigned)args->validators;
    struct state *genesis = rehearse ? convert_export_to_genesis(call, scratch)
                                     : genesis_open_named(call->words[0], &call->fault);
    bool good =
        genesis &&
        trial_start_nodes(&trial, scratch, genesis, args->program, validators, &call->fault) &&
        trial_wait_for_block(&trial, WAIT_MS, &call->fault);
    state_close(&genesis);
    if (!good || (rehearse && !print_blocks_until_signal(&trial, &call->fault)))
        return COMMAND_FAILED;
    if (trial.blocks)
        printf("ok: block %" PRIu64 " was made\n", trial.height);
    else
        puts("ok: the binary accepted the state. It makes no blocks here, since stagger cannot "
             "replace this chain's validator keys");
    return COMMAND_DONE;
}

/* Runs `genesis check` or `genesis rehearse` in a temporary folder, and returns the exit status. */
static int run_check_or_rehearse(struct command_call *call)
{
    struct arguments *args = call->wishes;
    args->update.chain_id = REHEARSAL_ID;
    if (args->sandbox && args->program)
        program_confine_binary(args->program);
    return args->program ? command_scratch(call, run_local_nodes, COMMAND_FAILED)
                         : command_fail(call, COMMAND_FAILED,
                                        "name the node's binary with --program PROGRAM");
}

static const struct command_option options[] = {
    {"program", "PROGRAM", "the node's binary that will run it",
     .at = offsetof(struct arguments, program)},
    {"sandbox", NULL, "run the binary where it cannot read keys",
     offsetof(struct arguments, sandbox), .only = CHECK},
    {"validators", "N",
     "how many local nodes, 1 to 4; default one for each active validator, at most 4",
     offsetof(struct arguments, validators), .only = REHEARSE,
     .rule = {VALUE_WHOLE, 1, TRIAL_NODES_MAX, NULL}},
    {"rules", "FOLDER", "as for `genesis update`", offsetof(struct arguments, rules),
     .only = REHEARSE},
    {"drop", "PLACE", "as for `genesis update`", offsetof(struct arguments, update),
     genesis_parse_drop_option, REHEARSE, .many = true},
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

const struct command genesis_check = {
    "genesis check",
    "Starts the binary with a genesis file once, alone and offline, with a new key in place of a\n"
    "validator's. Prints ok when a block has been made, and otherwise the module, the field and\n"
    "the binary's own message. If stagger cannot replace the chain's validator keys, "
    "ok means only\n"
    "that the binary has accepted the state. It finds more than `validate-genesis`, "
    "which does not\n"
    "start a chain. It leaves nothing on the disk.",
    .run = run_check_or_rehearse,
    .input = &input,
    .bit = CHECK,
    .operand = "FILE",
    .least = 1,
    .most = 1};

const struct command genesis_rehearse = {
    "genesis rehearse",
    "Updates an exported state as `genesis update` does and runs it on local nodes, "
    "with new keys in\n"
    "place of the active validators' and all others out of the set. "
    "Prints when blocks are made, and\n"
    "the address where you can inspect the network. Ctrl-C ends it. It leaves nothing on the disk.",
    .run = run_check_or_rehearse,
    .input = &input,
    .bit = REHEARSE,
    .operand = "EXPORT",
    .least = 1,
    .most = 1};
