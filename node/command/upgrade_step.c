/* `stagger upgrade step`: the parts of an upgrade that the agent runs in a child process. It is not
 * for people, and only does what the agent has decided. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/upgrade.h"
#include "node/upgrade/attempt.h"
#include "proto/base/encoding.h"
#include "node/genesis/program.h"

#define HOME_MAX 200         /* the length of TMPDIR that scratch.c keeps */
#define GENESIS_TIMEOUT "5m" /* a different node sends up to 16 MB of genesis */
#define NUMBER {VALUE_WHOLE, 0, UINT64_MAX, NULL}

struct arguments {
    const char *plan, *chain_id, *before; /* for the attempt */
    struct attempt attempt;
    uint64_t kind, last, number;
};

/* Builds the data and genesis for one attempt to restart the halted chain, with the new version or
 * as a rollback, and prints the genesis's SHA-256. Returns the exit status. */
static int build_attempt(struct command_call *call, const char *scratch)
{
    const struct arguments *args = call->wishes;
    uint8_t genesis[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    if (!attempt_make(&args->attempt, scratch, genesis, &call->fault))
        return COMMAND_FAILED;
    hex_encode(genesis, HASH_SIZE, text);
    printf("genesis %s\n", text);
    return COMMAND_DONE;
}

/* Makes what was built for the attempt the node's own. Returns the exit status. */
static int install_attempt(struct command_call *call, const char *scratch)
{
    const struct arguments *args = call->wishes;
    return attempt_install(&args->attempt, scratch, &call->fault) ? COMMAND_DONE : COMMAND_FAILED;
}

/* Copies the string to `out`. Returns false if it is NULL or too long. */
static bool copy_if_fits(const char *word, char *out, size_t room)
{
    return word && (size_t)snprintf(out, room, "%s", word) < room;
}

/* Builds (`make`) the data and genesis for one attempt to restart the halted chain, or makes them
 * the node's own (`install`). Returns the exit status. */
static int run_upgrade_step(struct command_call *call)
{
    struct arguments *args = call->wishes;
    struct attempt *attempt = &args->attempt;
    const char *home = settings_text(call->settings, SETTING_PROCESS_HOME);
    const char *others[SETTINGS_LIST_MAX];
    bool install = strcmp(call->words[0], "install") == 0;
    if (!install && strcmp(call->words[0], "make") != 0)
        return command_fail(call, COMMAND_USAGE, "expected make or install");
    if (!copy_if_fits(home, attempt->home, sizeof attempt->home) ||
        !copy_if_fits(args->plan, attempt->plan, sizeof attempt->plan) || !*attempt->plan ||
        !copy_if_fits(args->chain_id, attempt->chain_id, sizeof attempt->chain_id) ||
        !*attempt->chain_id ||
        (args->before && !copy_if_fits(args->before, attempt->before, sizeof attempt->before)) ||
        args->kind >= LADDER_KIND_COUNT || args->number >= ROLL_ATTEMPTS_MAX)
        return command_fail(call, COMMAND_USAGE,
                            "this command is for the agent; see `stagger upgrade --help`");
    /* Only other nodes can be asked, since this one is down. */
    bool alone = settings_list(call->settings, SETTING_CHAIN_OTHERS, others) == 0;
    if (!settings_read_flag(call->settings, SETTING_CHAIN_TIMEOUT, GENESIS_TIMEOUT, &call->fault) ||
        !(alone || settings_read_flag(call->settings, SETTING_CHAIN_NODE, others[0], &call->fault)))
        return COMMAND_USAGE;
    attempt->last = height_at(args->last);
    attempt->rung = ladder_rung((enum ladder_kind)args->kind, attempt->last, LADDER_TRIAL,
                                (uint32_t)args->number);
    attempt->settings = call->settings;
    if (strlen(home) < HOME_MAX)
        (void)setenv("TMPDIR", home, 1); /* programs in containers see nothing else */
    if (attempt->programs_need_root)
        program_keep_root();
    if (!install)
        return command_scratch(call, build_attempt, COMMAND_FAILED);
    return roll_hash_set(attempt->agreed) ? command_scratch(call, install_attempt, COMMAND_FAILED)
                                          : install_attempt(call, NULL);
}

/* --- the command line --- */

/* Splits a command line into words, and stores the allocated array at `at`. */
static bool parse_command_option(void *at, const char *value, struct fault *fault)
{
    char ***words = at;
    free(*words);
    return (*words = settings_words(value, fault)) != NULL;
}

/* Parses HEIGHT/ROUND/STEP, the last thing that the validator has signed, into the struct
 * ladder_signed at `at`. */
static bool parse_signed_option(void *at, const char *value, struct fault *fault)
{
    struct ladder_signed *own = at;
    char rest;
    return sscanf(value, "%" SCNu64 "/%" SCNu32 "/%" SCNu32 "%c", &own->height.n, &own->round,
                  &own->step, &rest) == 3 ||
           fault_set(fault, "expected HEIGHT/ROUND/STEP");
}

static bool parse_hash_option(void *at, const char *value, struct fault *fault)
{
    return hex_decode(value, strlen(value), at, HASH_SIZE) ||
           fault_set(fault, "expected a SHA-256");
}

static const struct command_option options[] = {
    {"plan", "HEX", "which upgrade it is", .at = offsetof(struct arguments, plan)},
    {"chain", "ID", "that the attempt makes", .at = offsetof(struct arguments, chain_id)},
    {"before", "VERSION", "of the old program", .at = offsetof(struct arguments, before)},
    {"program", "WORDS", "how it is run beside the node",
     offsetof(struct arguments, attempt.program), .take = parse_command_option},
    {"next", "WORDS", "how the new one is run", offsetof(struct arguments, attempt.next),
     .take = parse_command_option},
    {"programs-need-root", NULL, "both are commands of a driver",
     .at = offsetof(struct arguments, attempt.programs_need_root)},
    {"fresh", NULL, "replace the attempt's data, even if the node has them",
     .at = offsetof(struct arguments, attempt.is_fresh)},
    {"adapt", "HEX", "give the agreed genesis with this SHA-256 the version of the new program",
     offsetof(struct arguments, attempt.agreed), .take = parse_hash_option},
    {"kind", "N", "as coord/upgrade.h numbers them", offsetof(struct arguments, kind),
     .rule = NUMBER},
    {"last", "N", "the last block before the halt", offsetof(struct arguments, last),
     .rule = NUMBER},
    {"attempt", "N", "which one it is", offsetof(struct arguments, number), .rule = NUMBER},
    {"time", "N", "of the plan, Unix", offsetof(struct arguments, attempt.time), .rule = NUMBER},
    {"signed", "H/R/S", "what the validator has signed last there",
     offsetof(struct arguments, attempt.own), .take = parse_signed_option},
    {0}};
/* Declares that the command needs root later if --programs-need-root is given. */
static struct command_needs list_needs(const struct command_call *call)
{
    return (struct command_needs){
        .root = ((const struct arguments *)call->wishes)->attempt.programs_need_root};
}

static void free_arguments(void *wishes)
{
    struct arguments *args = wishes;
    free(args->attempt.program);
    free(args->attempt.next);
}

static const struct command_input input = {
    .options = options,
    .settings = (const enum setting[]){SETTING_PROCESS_HOME, SETTING_CHAIN_OTHERS,
                                       SETTING_CHAIN_CA_FILE, SETTING_COUNT},
    .wishes = sizeof(struct arguments),
    .clear = free_arguments,
    .rights = COMMAND_AS_HOME_OWNER,
    .list_needs = list_needs};

const struct command upgrade_step = {"upgrade step",
                                     "A step of the agent's work during an upgrade.",
                                     .run = run_upgrade_step,
                                     .input = &input,
                                     .operand = "make or install",
                                     .least = 1,
                                     .most = 1};
