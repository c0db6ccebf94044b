/* `stagger upgrade step`: what the agent has done by a process of its own while it carries its node through an upgrade. No
 * command for people, who have `stagger upgrade`; it only does what the agent has decided. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/command/upgrade.h"
#include "node/upgrade/attempt.h"
#include "proto/base/encoding.h"
#include "node/genesis/program.h"

#define HOME_MAX 200         /* scratch.h */
#define GENESIS_TIMEOUT "5m" /* for 16 MB of it, which another node sends */
#define NUMBER                                                                                     \
    {                                                                                              \
        VALUE_WHOLE, 0, UINT64_MAX, NULL                                                           \
    }

struct wishes {
    const char *plan, *chain_id, *before; /* for the attempt */
    struct attempt attempt;
    uint64_t kind, last, number;
};

static int make(struct command_call *call, const char *scratch)
{
    const struct wishes *wishes = call->wishes;
    uint8_t genesis[HASH_SIZE];
    char text[HEX_TEXT(HASH_SIZE)];
    if (!attempt_make(&wishes->attempt, scratch, genesis, &call->fault))
        return COMMAND_FAILED;
    hex_encode(genesis, HASH_SIZE, text);
    printf("genesis %s\n", text);
    return COMMAND_DONE;
}

/* Takes a word that is there and fits. */
static bool word_take(const char *word, char *out, size_t room)
{
    return word && (size_t)snprintf(out, room, "%s", word) < room;
}

static int run(struct command_call *call)
{
    struct wishes *wishes = call->wishes;
    struct attempt *attempt = &wishes->attempt;
    const char *home = settings_text(call->settings, SETTING_PROCESS_HOME);
    const char *others[SETTINGS_LIST_MAX];
    bool install = strcmp(call->words[0], "install") == 0;
    if (!install && strcmp(call->words[0], "make") != 0)
        return command_fail(call, COMMAND_USAGE, "expected make or install");
    if (!word_take(home, attempt->home, sizeof attempt->home) ||
        !word_take(wishes->plan, attempt->plan, sizeof attempt->plan) || !*attempt->plan ||
        !word_take(wishes->chain_id, attempt->chain_id, sizeof attempt->chain_id) ||
        !*attempt->chain_id ||
        (wishes->before && !word_take(wishes->before, attempt->before, sizeof attempt->before)) ||
        wishes->kind >= LADDER_KIND_COUNT || wishes->number >= ROLL_ATTEMPTS_MAX)
        return command_fail(call, COMMAND_USAGE,
                            "this command is for the agent; see `stagger upgrade --help`");
    /* only others can be asked, since our own node is down */
    bool alone = settings_list(call->settings, SETTING_CHAIN_OTHERS, others) == 0;
    if (!settings_read_flag(call->settings, SETTING_CHAIN_TIMEOUT, GENESIS_TIMEOUT, &call->fault) ||
        !(alone || settings_read_flag(call->settings, SETTING_CHAIN_NODE, others[0], &call->fault)))
        return COMMAND_USAGE;
    attempt->last = height_at(wishes->last);
    attempt->rung = ladder_rung((enum ladder_kind)wishes->kind, attempt->last, LADDER_TRIAL,
                                (uint32_t)wishes->number);
    attempt->settings = call->settings;
    if (strlen(home) < HOME_MAX)
        (void)setenv("TMPDIR", home, 1); /* programs in containers see nothing else */
    if (attempt->programs_need_root)
        program_keep_root();
    if (!install)
        return command_scratch(call, make, COMMAND_FAILED);
    return attempt_install(attempt, &call->fault) ? COMMAND_DONE : COMMAND_FAILED;
}

/* --- the command line --- */

static bool take_words(void *at, const char *value, struct fault *fault)
{
    char ***words = at;
    free(*words);
    return (*words = settings_words(value, fault)) != NULL;
}

static bool take_signed(void *at, const char *value, struct fault *fault)
{
    struct ladder_signed *own = at;
    char rest;
    return sscanf(value, "%" SCNu64 "/%" SCNu32 "/%" SCNu32 "%c", &own->height.n, &own->round,
                  &own->step, &rest) == 3 ||
           fault_set(fault, "expected HEIGHT/ROUND/STEP");
}

static const struct command_option options[] = {
    {"plan", "HEX", "which upgrade it is", .at = offsetof(struct wishes, plan)},
    {"chain", "ID", "that the attempt makes", .at = offsetof(struct wishes, chain_id)},
    {"before", "VERSION", "of the old program", .at = offsetof(struct wishes, before)},
    {"program", "WORDS", "how it is run beside the node", offsetof(struct wishes, attempt.program),
     .take = take_words},
    {"next", "WORDS", "how the new one is run", offsetof(struct wishes, attempt.next),
     .take = take_words},
    {"programs-need-root", NULL, "both are commands of a driver",
     .at = offsetof(struct wishes, attempt.programs_need_root)},
    {"kind", "N", "as coord/upgrade.h numbers them", offsetof(struct wishes, kind), .rule = NUMBER},
    {"last", "N", "the last block before the halt", offsetof(struct wishes, last), .rule = NUMBER},
    {"attempt", "N", "which one it is", offsetof(struct wishes, number), .rule = NUMBER},
    {"time", "N", "of the plan, Unix", offsetof(struct wishes, attempt.time), .rule = NUMBER},
    {"signed", "H/R/S", "what the validator has signed last there",
     offsetof(struct wishes, attempt.own), .take = take_signed},
    {0}};
static struct command_needs list_needs(const struct command_call *call)
{
    return (struct command_needs){
        .root = ((const struct wishes *)call->wishes)->attempt.programs_need_root};
}

static const struct command_input input = {
    .options = options,
    .settings = (const enum setting[]){SETTING_PROCESS_HOME, SETTING_CHAIN_OTHERS,
                                       SETTING_CHAIN_CA_FILE, SETTING_COUNT},
    .wishes = sizeof(struct wishes),
    .rights = COMMAND_AS_HOME_OWNER,
    .list_needs = list_needs};

const struct command upgrade_step = {"upgrade step",
                                     "A step of the agent's work during an upgrade.",
                                     .run = run,
                                     .input = &input,
                                     .operand = "make or install",
                                     .least = 1,
                                     .most = 1};
