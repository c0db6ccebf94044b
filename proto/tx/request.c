/* Whether a request can become a transaction: its fields, one by one. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/text.h"
#include "proto/tx/internal.h"

#define CHAIN_ID_LENGTH 50 /* CometBFT takes no longer ones */
#define MONIKER_LENGTH 70
#define TITLE_LENGTH 128
#define DESCRIPTION_LENGTH 1024
#define DCL_INFO_LENGTH 4096
#define OPTION_LAST 4

enum text_kind {
    TEXT_LINE,  /* without control characters */
    TEXT_FREE,  /* may hold line breaks and the like */
    TEXT_EXACT, /* programs compare it: has no character that only looks like one of ASCII */
};

/* Limits of one text field. */
struct limit {
    const char *name;
    size_t least, most; /* bytes */
    enum text_kind kind;
};

#define PLAN_MEMO_CHARACTERS 1024 /* KIP_65 */

static bool text_check(const char *text, struct limit limit, struct fault *fault)
{
    size_t size = text ? strlen(text) : 0, step;
    char odd[TEXT_ODD_MAX];
    if (limit.kind == TEXT_EXACT && text && text_odd(text, true, odd))
        return fault_set(fault, "%s: %s", limit.name, odd);
    if (size < limit.least || size > limit.most)
        return fault_set(fault, "%s: %zu bytes; expected %zu to %zu", limit.name, size, limit.least,
                         limit.most);
    for (size_t at = 0; at < size; at += step) {
        uint32_t c = 0;
        step = text_character(text + at, size - at, &c);
        bool control = c < 0x20 || (c >= 0x7f && c < 0xa0);
        if (step == 0 || (control && limit.kind != TEXT_FREE))
            return fault_set(fault, "%s: byte %zu is not text; expected UTF-8%s", limit.name,
                             at + 1, limit.kind == TEXT_FREE ? "" : " without control characters");
    }
    return true;
}

/* As the SDK takes them. */
bool tx_denom_check(const char *denom, struct fault *fault)
{
    static const char marks[] = "0123456789/:._-", all[] = "0123456789/:._-"
                                                           "abcdefghijklmnopqrstuvwxyz"
                                                           "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    size_t size = strlen(denom);
    return (size >= 3 && size <= TX_DENOM_MAX && strspn(denom, all) == size &&
            strspn(denom, marks) == 0) ||
           fault_set(
               fault,
               "fee denom: \"%.130s\" is not valid; expected 3 to %d letters, digits and /:._-, a "
               "letter first",
               denom, TX_DENOM_MAX);
}

static bool seat_check(const struct tx_request *request, struct fault *fault)
{
    if (!request->consensus_key)
        return fault_set(fault, "consensus key: missing; %s names one",
                         request->chain == CHAIN_DCL ? "a DCL join" : "a claim");
    return text_check(request->moniker, (struct limit){"moniker", 1, MONIKER_LENGTH, TEXT_LINE},
                      fault);
}

static bool join_check(const struct tx_request *request, struct fault *fault)
{
    bool has_memo = request->memo && request->memo[0];
    if (request->class_minutes > CLASS_MAX)
        return fault_set(fault, "class: %" PRIu32 " minutes; expected %d to %d",
                         request->class_minutes, CLASS_MIN, CLASS_MAX);
    if (has_memo == (request->class_minutes > 0))
        return fault_set(fault,
                         "memo: a join writes its own; give either class and charter, or a memo");
    if (request->chain == CHAIN_KIRA)
        return request->fee_denom ||
               fault_set(fault, "fee denom: missing; a join sends 1 of it to this account itself");
    return seat_check(request, fault);
}

static bool vote_check(const struct tx_request *request, struct fault *fault)
{
    if (request->proposal == 0)
        return fault_set(fault, "proposal: 0; proposals are numbered from 1");
    if (request->option < 1 || request->option > OPTION_LAST)
        return fault_set(
            fault, "option: %" PRIu32 "; expected 1 (yes), 2 (abstain), 3 (no) or 4 (no with veto)",
            request->option);
    return true;
}

static bool resource_check(const struct tx_resource *resource, struct fault *fault)
{
    return text_check(resource->id, (struct limit){"resource id", 1, 63, TEXT_EXACT}, fault) &&
           text_check(resource->url, (struct limit){"resource url", 0, 511, TEXT_EXACT}, fault) &&
           text_check(resource->version, (struct limit){"resource version", 0, 63, TEXT_EXACT},
                      fault) &&
           text_check(resource->checksum, (struct limit){"resource checksum", 0, 128, TEXT_EXACT},
                      fault);
}

/* Checks the memo of a plan, which is limited in characters and not in bytes. */
static bool check_plan_memo(const char *memo, struct fault *fault)
{
    size_t count = memo ? text_count_characters(memo) : 0;
    if (count > PLAN_MEMO_CHARACTERS)
        return fault_set(fault, "plan's memo: %zu characters; expected 0 to %d", count,
                         PLAN_MEMO_CHARACTERS);
    return text_check(memo, (struct limit){"plan's memo", 0, 4 * PLAN_MEMO_CHARACTERS, TEXT_FREE},
                      fault);
}

static bool kira_plan_check(const struct tx_plan *plan, struct fault *fault)
{
    const struct limit old_id = {"plan's old chain id", 1, CHAIN_ID_LENGTH, TEXT_EXACT};
    const struct limit new_id = {"plan's new chain id", 1, CHAIN_ID_LENGTH, TEXT_EXACT};
    const struct limit checksum = {"plan's rollback checksum", 0, 128, TEXT_LINE};
    if (plan->resource_count > TX_RESOURCES_MAX)
        return fault_set(fault, "plan: %" PRIu32 " resources; at most %d", plan->resource_count,
                         TX_RESOURCES_MAX);
    for (uint32_t i = 0; i < plan->resource_count; i++)
        if (!resource_check(&plan->resources[i], fault))
            return fault_within(fault, "plan");
    if (plan->upgrade_time < 1)
        return fault_set(fault, "plan's upgrade time: %" PRId64 "; expected Unix seconds",
                         plan->upgrade_time);
    if (plan->max_enrolment_s < 0)
        return fault_set(fault, "plan's max_enrolment_duration: %" PRId64 " s; expected 0 or more",
                         plan->max_enrolment_s);
    return text_check(plan->old_chain_id, old_id, fault) &&
           text_check(plan->new_chain_id, new_id, fault) &&
           text_check(plan->rollback_checksum, checksum, fault) &&
           check_plan_memo(plan->memo, fault);
}

static bool dcl_plan_check(const struct tx_plan *plan, struct fault *fault)
{
    if (plan->height < 1)
        return fault_set(fault, "plan's height: %" PRId64 "; expected 1 or more", plan->height);
    return text_check(plan->info, (struct limit){"plan's info", 0, 2047, TEXT_FREE}, fault);
}

/* Proposals, and DCL's votes on them. */
static bool upgrade_check(const struct tx_request *request, struct fault *fault)
{
    const struct tx_plan *plan = request->plan;
    const struct limit title = {"title", 1, TITLE_LENGTH, TEXT_LINE};
    const struct limit kira = {"description", 0, DESCRIPTION_LENGTH, TEXT_FREE},
                       dcl = {"info", 0, DCL_INFO_LENGTH, TEXT_FREE};
    bool submits = request->action == TX_DO_SUBMIT_UPGRADE;
    if (!plan)
        return fault_set(fault, "plan: missing; an upgrade has a name at least");
    if (!text_check(plan->name, (struct limit){"plan's name", 1, 127, TEXT_LINE}, fault))
        return false;
    if (request->chain == CHAIN_DCL)
        return text_check(request->description, dcl, fault) &&
               (!submits || dcl_plan_check(plan, fault));
    return text_check(request->title, title, fault) &&
           text_check(request->description, kira, fault) &&
           (!submits || kira_plan_check(plan, fault));
}

#define EVERYWHERE UINT32_MAX
#define ON(chain) (UINT32_C(1) << (chain))

/* Which chains know an action, and what it needs beside its signer. */
static const struct {
    uint32_t chains;
    bool (*check)(const struct tx_request *request, struct fault *fault); /* NULL: nothing */
} actions[] = {
    [TX_DO_JOIN] = {EVERYWHERE, join_check},
    [TX_DO_PAUSE] = {EVERYWHERE, NULL},
    [TX_DO_UNPAUSE] = {EVERYWHERE, NULL},
    [TX_DO_ACTIVATE] = {ON(CHAIN_KIRA), NULL},
    [TX_DO_VOTE] = {ON(CHAIN_KIRA), vote_check},
    [TX_DO_SUBMIT_UPGRADE] = {EVERYWHERE, upgrade_check},
    [TX_DO_CANCEL_UPGRADE] = {ON(CHAIN_KIRA), upgrade_check},
    [TX_DO_APPROVE_UPGRADE] = {ON(CHAIN_DCL), upgrade_check},
    [TX_DO_REJECT_UPGRADE] = {ON(CHAIN_DCL), upgrade_check},
    [TX_DO_CLAIM_SEAT] = {ON(CHAIN_KIRA), seat_check},
};

static bool action_check(const struct tx_request *request, struct fault *fault)
{
    if (request->action >= sizeof actions / sizeof *actions ||
        !(actions[request->action].chains & ON(request->chain)))
        return fault_set(fault, "action: %s has none like it",
                         request->chain == CHAIN_DCL ? "DCL" : "KIRA");
    return !actions[request->action].check || actions[request->action].check(request, fault);
}

bool tx_prefix_check(const char *prefix, struct fault *fault)
{
    static const uint8_t zero[ACCOUNT_ADDRESS_SIZE];
    char text[BECH32_TEXT_MAX], valoper[BECH32_TEXT_MAX];
    int size = snprintf(valoper, sizeof valoper, "%svaloper", prefix ? prefix : "");
    if (!prefix || !*prefix || (size_t)size >= sizeof valoper ||
        !bech32_encode(valoper, zero, sizeof zero, text))
        return fault_set(fault,
                         "prefix: \"%.100s\" cannot begin an address; expected something like "
                         "\"kira\" or \"cosmos\"",
                         prefix ? prefix : "");
    if (text_ends_with(prefix, "valoper") || text_ends_with(prefix, "valcons"))
        return fault_set(fault, "prefix: \"%.100s\" is for validators; expected that of accounts",
                         prefix);
    return true;
}

bool tx_request_check(const struct tx_request *request, struct fault *fault)
{
    if (request->gas < 1 || request->gas > INT64_MAX)
        return fault_set(fault, "gas: %" PRIu64 "; expected 1 to %" PRId64, request->gas,
                         INT64_MAX);
    if (!account_public_check(request->public_key))
        return fault_set(fault, "public key: the 33 bytes are not a point of secp256k1");
    return tx_prefix_check(request->prefix, fault) &&
           text_check(request->chain_id, (struct limit){"chain id", 1, CHAIN_ID_LENGTH, TEXT_LINE},
                      fault) &&
           text_check(request->memo, (struct limit){"memo", 0, TX_MEMO_MAX, TEXT_FREE}, fault) &&
           (!request->fee_denom || tx_denom_check(request->fee_denom, fault)) &&
           action_check(request, fault);
}
