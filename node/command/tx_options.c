/* The options of `stagger tx`: one table, from which each verb takes those that are for it. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "node/command/chain.h"
#include "node/command/tx.h"
#include "proto/base/encoding.h"
#include "proto/base/value.h"

/* Which verbs an option is for, by action. */
#define JOIN TX_ACTION(TX_DO_JOIN)
#define VOTE TX_ACTION(TX_DO_VOTE)
#define SUBMIT TX_ACTION(TX_DO_SUBMIT_UPGRADE)
#define CANCEL TX_ACTION(TX_DO_CANCEL_UPGRADE)
#define OPINION (TX_ACTION(TX_DO_APPROVE_UPGRADE) | TX_ACTION(TX_DO_REJECT_UPGRADE))
#define PLAN (SUBMIT | TX_IN_FILE)
#define GUARDED                                                                                    \
    (JOIN | TX_ACTION(TX_DO_PAUSE) | TX_ACTION(TX_DO_UNPAUSE) | TX_ACTION(TX_DO_ACTIVATE))

/* --- values --- */

static bool take_number(void *at, const char *value, struct fault *fault)
{
    char quoted[INPUT_QUOTE_MAX];
    struct tx_number *number = at;
    number->given = true;
    return input_whole(value, &number->value) ||
           fault_set(fault, "\"%s\" is not accepted; expected a whole number",
                     input_quote(value, quoted));
}

/* Its text is not repeated: it could be a private key. */
static bool take_key(void *at, const char *value, struct fault *fault)
{
    struct tx_key *key = at;
    size_t length = strlen(value), size = 0;
    uint8_t bytes[BASE64_BYTES(64)];
    key->given = true;
    if (hex_decode(value, length, key->bytes, sizeof key->bytes))
        return true;
    if (length > 64 || !base64_decode(value, length, bytes, sizeof bytes, &size) ||
        size != sizeof key->bytes)
        return fault_set(fault,
                         "expected an ed25519 public key, 32 bytes in base64 or 64 hex digits");
    memcpy(key->bytes, bytes, size);
    return true;
}

/* In our words, or in those of the chain's own program: its numbers, and NO_WITH_VETO. */
static bool take_vote(void *at, const char *value, struct fault *fault)
{
    static const char *const words[] = {"yes", "abstain", "no", "veto", NULL};
    static const char *const theirs[] = {"1", "2", "3", "4", NULL};
    const char *word = strcasecmp(value, "no_with_veto") == 0 ? "veto" : value;
    char error[INPUT_ERROR_MAX];
    uint64_t number[2];
    if (value_read(&(struct value_rule){.kind = VALUE_CHOICE, .words = words}, word, number) ||
        value_read(&(struct value_rule){.kind = VALUE_CHOICE, .words = theirs}, word, number)) {
        *(uint32_t *)at = (uint32_t)number[0] + 1;
        return true;
    }
    value_refuse(value, "yes, abstain, no or veto", words, NULL, error);
    return fault_set(fault, "%s", error);
}

static bool take_time(void *at, const char *value, struct fault *fault)
{
    struct tx_number *time = at;
    int64_t seconds;
    if (!tx_time_read(value, &seconds, fault))
        return false;
    *time = (struct tx_number){true, (uint64_t)seconds};
    return true;
}

static bool take_enrolment(void *at, const char *value, struct fault *fault)
{
    return tx_span_read(value, at) ||
           fault_set(fault, "expected whole seconds, such as 600 or 10m");
}

static bool take_resource(void *at, const char *value, struct fault *fault)
{
    return tx_resource_take(at, value, fault);
}

/* --- options; what texts the chains take proto/tx/tx.h knows --- */

static const struct command_option options[] = {
    {"dry-run", NULL, "show what would be sent, and send nothing",
     .at = offsetof(struct tx_wish, dry_run)},
    {"wait", NULL,
     "wait until the transaction is in a block or has expired; exit status 0 only if it took "
     "effect",
     .at = offsetof(struct tx_wish, wait)},
    {"offline", NULL,
     "sign and print without asking a node or reading a configuration; needs --chain-id, "
     "--account-number, --sequence, --timeout-height and, on KIRA, --fee",
     .at = offsetof(struct tx_wish, offline)},
    {"force", NULL, "send it although a guard refuses, if that guard allows it",
     offsetof(struct tx_wish, force), .only = GUARDED},
    {"accept-loss", NULL,
     "KIRA: accept that a fork loses the records which sekaid does not export. Otherwise a "
     "terminal asks, and without one the proposal is refused",
     offsetof(struct tx_wish, accepts_loss), .only = SUBMIT | VOTE},
    {"json", NULL, "print one JSON object", .at = offsetof(struct tx_wish, json)},
    {"account-number", "N", "the signer's account number; by default the node is asked",
     offsetof(struct tx_wish, account_number), .take = take_number},
    {"sequence", "N", "the signer's sequence number; by default the node is asked",
     offsetof(struct tx_wish, sequence), .take = take_number},
    {"timeout-height", "H", "the last block that can include it; offline 0 means no limit",
     offsetof(struct tx_wish, timeout_height), .take = take_number},
    {"memo", "TEXT", "up to 256 bytes; a join writes its own, a KIRA upgrade puts it into its plan",
     offsetof(struct tx_wish, request.memo), .only = UINT32_MAX},
    {"class", "MINUTES", "expected time out of the set, 1 to 240",
     offsetof(struct tx_wish, class_minutes), .only = JOIN,
     .rule = {VALUE_WHOLE, CLASS_MIN, CLASS_MAX, NULL}},
    {"charter", "HEX",
     "first 8 hex digits of the charter's hash, in lower case; default that of [charter] "
     "in the settings; needed with --offline",
     offsetof(struct tx_wish, charter), charter_take, .only = JOIN},
    {"consensus-key", "KEY",
     "DCL: ed25519 key of the validator in base64 or 64 hex digits; default the node's; "
     "needed with --offline",
     offsetof(struct tx_wish, consensus_key), take_key, .only = JOIN},
    {"moniker", "NAME",
     "DCL: the validator's name in the transaction; default that of its record; needed "
     "with --offline",
     offsetof(struct tx_wish, request.moniker), .only = JOIN},
    {"proposal", "N", "the proposal to vote on", offsetof(struct tx_wish, proposal), take_number,
     .only = VOTE},
    {"option", "VOTE", "yes, abstain, no or veto", offsetof(struct tx_wish, request.option),
     take_vote, .only = VOTE},
    {"file", "FILE",
     "a JSON object with this command's options as keys ('-' is written '_'). "
     "`resources` is a list of objects with id, url, version and checksum. An option on "
     "the command line overrules the file",
     offsetof(struct tx_wish, plan_file), .only = SUBMIT},
    {"back", NULL,
     "KIRA: return to the previous version, as soon as the vote allows; this "
     "host's agent knows its plan",
     offsetof(struct tx_wish, back), .only = SUBMIT},
    {"name", "TEXT",
     "the plan's name; on KIRA a new plan is named like its version, unless you pass a "
     "name",
     offsetof(struct tx_wish, plan.name), .only = PLAN | CANCEL | OPINION},
    {"upgrade-time", "TIME",
     "KIRA: the time of the upgrade, in Unix seconds or such as 2026-12-24T18:00:00Z",
     offsetof(struct tx_wish, upgrade_time), take_time, .only = PLAN},
    {"resource", "ID,URL,VERSION,CHECKSUM",
     "KIRA: a file that the upgrade needs; can be passed up to 32 times", 0, take_resource, SUBMIT,
     .many = true},
    {"old-chain-id", "ID", "KIRA: chain id before the upgrade; by default this chain's",
     offsetof(struct tx_wish, plan.old_chain_id), .only = PLAN},
    {"new-chain-id", "ID",
     "KIRA: chain id after the upgrade; with --instate it stays the same by default",
     offsetof(struct tx_wish, plan.new_chain_id), .only = PLAN},
    {"rollback-checksum", "TEXT",
     "KIRA: checksum of the genesis to roll back to; by default that "
     "of this host's node",
     offsetof(struct tx_wish, plan.rollback_checksum), .only = PLAN},
    {"max-enrolment-duration", "SECONDS",
     "KIRA: how long the new chain has to make its first blocks",
     offsetof(struct tx_wish, plan.max_enrolment_s), take_enrolment, .only = PLAN},
    {"instate", NULL,
     "KIRA: the chain keeps its state and needs no new genesis; with --skip-handler it does not halt either",
     offsetof(struct tx_wish, plan.instate), .only = PLAN},
    {"reboot-required", NULL, "KIRA: the hosts have to be rebooted",
     offsetof(struct tx_wish, plan.reboot_required), .only = PLAN},
    {"skip-handler", NULL,
     "KIRA: run no upgrade handler; without this, a soft upgrade stops a chain whose software "
     "has no handler with the plan's name",
     offsetof(struct tx_wish, plan.skip_handler), .only = PLAN},
    {"title", "TEXT", "KIRA: the proposal's title, up to 128 characters",
     offsetof(struct tx_wish, request.title), .only = PLAN | CANCEL},
    {"description", "TEXT", "KIRA: the proposal's description",
     offsetof(struct tx_wish, request.description), .only = PLAN | CANCEL},
    {"height", "H", "DCL: height of the upgrade", offsetof(struct tx_wish, plan.height),
     .only = PLAN, .rule = {VALUE_WHOLE, 0, INT64_MAX, NULL}},
    {"info", "TEXT", "DCL: information for the plan or the vote",
     offsetof(struct tx_wish, plan.info), .only = PLAN | OPINION},
    {0}};

static void wish_clear(void *wishes)
{
    struct tx_wish *wish = wishes;
    for (uint32_t i = 0; i < wish->text_count; i++)
        free(wish->texts[i]);
    json_decref(wish->file);
}

static const enum setting settings_used[] = {
    SETTING_CHAIN_KIND,  UP_TO, SETTING_CHAIN_TIMEOUT,
    SETTING_ACCOUNT_KEY, UP_TO, SETTING_ACCOUNT_PASSPHRASE_FD,
    SETTING_TX_GAS,      UP_TO, SETTING_TX_WAIT_MAX,
    SETTING_COUNT};

struct command_input tx_input = {
    options,         settings_used, sizeof(struct tx_wish),   wish_clear,
    .for_all = true, .signs = true, .rights = COMMAND_LOWERED};
