/* Queries and replies that all Cosmos SDK chains share: upgrade plans, accounts and balances. */
#include "proto/base/input.h"
#include "proto/query/internal.h"

/* Copies an upgrade plan of x/upgrade from its protobuf form. */
void query_plan_sdk(const Cosmos__UpgradePlan *from, struct query_plan *to)
{
    to->present = true;
    to->height = from->height;
    QUERY_SAY(from->name, to->name);
    QUERY_SAY(from->info, to->info);
}

/* Copies the plan, if there is one, from a QueryCurrentPlanResponse. */
void query_plan_sdk_reply(const void *message, struct query_plan *to)
{
    const Cosmos__QueryCurrentPlanResponse *reply = message;
    if (reply->plan)
        query_plan_sdk(reply->plan, to);
}

/* Copies the address, number and sequence of a BaseAccount. Returns false with a fault for a bad
 * address. */
bool query_base_account(const Cosmos__BaseAccount *from, struct query_account *out,
                        struct fault *fault)
{
    if (!query_address(&from->address, "", "account.address", out->address, fault))
        return false;
    out->exists = true;
    out->number = from->account_number;
    out->sequence = from->sequence;
    return true;
}

void query_balance(const char *address, const char *denom, struct query *query)
{
    Cosmos__QueryBalanceRequest request = COSMOS__QUERY_BALANCE_REQUEST__INIT;
    request.address = bounded_text(address);
    request.denom = bounded_text(denom);
    query_pack(query, "/cosmos.bank.v1beta1.Query/Balance", &request.base);
}

bool query_balance_read(const uint8_t *bytes, size_t size, const char *denom, uint64_t *amount,
                        struct fault *fault)
{
    char digits[80];
    *amount = 0;
    struct arena arena;
    Cosmos__QueryBalanceResponse *reply = query_unpack(
        &arena, &cosmos__query_balance_response__descriptor, bytes, size, "balance", fault);
    bool good =
        reply && (reply->balance || fault_set(fault, "balance: it is missing from the reply"));
    if (good && !query_is(&reply->balance->denom, denom))
        good = fault_set(fault, "balance.denom: \"%s\" was asked for", denom);
    if (good && !query_digits(&reply->balance->amount, digits, sizeof digits))
        good = fault_set(fault, "balance.amount: a whole number was expected");
    if (good && !input_whole(digits, amount))
        *amount = UINT64_MAX;
    arena_end(&arena);
    return good;
}

void query_applied(const char *name, struct query *query)
{
    query_by_text(query, "/cosmos.upgrade.v1beta1.Query/AppliedPlan", name);
}

bool query_applied_read(const uint8_t *bytes, size_t size, int64_t *height, struct fault *fault)
{
    struct arena arena;
    Cosmos__QueryAppliedPlanResponse *reply = query_unpack(
        &arena, &cosmos__query_applied_plan_response__descriptor, bytes, size, "applied", fault);
    *height = reply ? reply->height : 0;
    bool good = reply && query_not_negative(reply->height, "applied.height", fault);
    arena_end(&arena);
    return good;
}

const struct query_chain query_cosmos = {
    .plan_path = QUERY_PLAN_SDK,
    .plan_type = &cosmos__query_current_plan_response__descriptor,
    .plan_take = query_plan_sdk_reply,
};
