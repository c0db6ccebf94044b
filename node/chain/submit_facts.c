/* Fills in a transaction's account number, sequence, fee and timeout. These usually come from
 * queries. The return to the validator set must not depend on one kind of answer, so it can go
 * "unaided", with the last known values or none. A node that refuses a transaction says what is
 * wrong with it (SDK 0.45 to 0.50, and KIRA's messages about fees):
 *
 *     "account sequence mismatch, expected 8, got 7"                        the sequence; submit.c reads it
 *     "please verify account number (3), sequence (8) and chain-id (x)"     the account's number; 0: the node has just started
 *     "fee 1ukex(1) is out of range [100, 1000000]ukex"                     the fee
 *     "fee 100ukex(100) is less than max execution fee 1000ukex"            likewise
 *     "block height: 262, timeout height: 240"                              where the chain is
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/chain/submit_internal.h"

#define DEFAULT_FEE 100       /* KIRA's min_tx_fee, as networks begin with it */
#define LEARNED_FEE_MAX 10000 /* the highest fee that is accepted from a refusal */

/* --- learning from refusals --- */

/* Parses the decimal number that directly follows `words` in `log`. Returns false if there is none,
 * or it has more than 18 digits. */
static bool parse_number_after(const char *log, const char *words, uint64_t *number)
{
    const char *at = strstr(log, words);
    size_t digits = at ? strspn(at + strlen(words), "0123456789") : 0;
    if (digits == 0 || digits > 18)
        return false;
    *number = strtoull(at + strlen(words), NULL, 10);
    return true;
}

/* Stores a corrected account number, height or fee from the node's error message for a transaction
 * that was sent "unaided", without answers about its account. Returns true if it found one, so that
 * a new transaction might pass. */
bool submit_learns(struct submit *submit)
{
    const char *log = submit->refusal.log;
    uint64_t number, fee;
    if (!submit->unaided || submit->refusal.code == 0)
        return false;
    if (parse_number_after(log, "verify account number (", &number) && number > 0 &&
        number != submit->sent.account_number) {
        submit->told_number = number;
        return true;
    }
    if (parse_number_after(log, "block height: ", &number) &&
        number >= submit->sent.timeout_height && submit->order.request->timeout_height == 0) {
        submit->told_head = (int64_t)number;
        return true;
    }
    if ((parse_number_after(log, "out of range [", &fee) ||
         parse_number_after(log, "max execution fee ", &fee)) &&
        fee > submit->sent.fee && fee <= LEARNED_FEE_MAX) {
        submit->told_fee = fee;
        return true;
    }
    return false;
}

/* Returns whether the transaction is sent even if no node answers the queries for its account
 * ("unaided"). Only a return to the validator set is that urgent. It needs a known chain id, and a
 * sequence that the caller has not fixed. */
bool submit_goes_unaided(const struct submit *submit)
{
    enum tx_action action = submit->order.request->action;
    bool back = action == TX_DO_UNPAUSE || action == TX_DO_ACTIVATE;
    return back && !submit->order.sequence_given && submit->job.chain->chain_id[0];
}

/* Advances the cached sequence of the account after the transaction was included in a block. */
void submit_remember(const struct submit *submit)
{
    struct chain_facts *facts = &submit->job.chain->facts;
    if (memcmp(facts->account_address, submit->account, ACCOUNT_ADDRESS_SIZE) == 0 &&
        facts->account.sequence <= submit->sent.sequence)
        facts->account.sequence = submit->sent.sequence + 1;
}

/* --- filling in the transaction --- */

/* Returns the highest block height known from the node's status or error message and, if the
 * account's queries went unanswered, from the other nodes of this chain. The timeout height is
 * counted from it. */
int64_t submit_head(const struct submit *submit)
{
    const struct chain *chain = submit->job.chain;
    int64_t head = chain->facts.status.latest_height;
    if (submit->told_head > head)
        head = submit->told_head;
    for (uint32_t i = 0; submit->unaided && i < chain->comparison.count; i++) {
        const struct chain_witness *w = &chain->comparison.witnesses[i];
        if (w->verdict != CHAIN_FOREIGN && w->answered && w->status.latest_height > head)
            head = w->status.latest_height;
    }
    return head;
}

/* Sets the request's account number and sequence from the cached account, or to 0 without one.
 * Values from a node's error message for an earlier try correct them. */
static void fill_account_fields(const struct submit *submit, struct tx_request *request)
{
    const struct chain_facts *facts = &submit->job.chain->facts;
    bool known = memcmp(facts->account_address, submit->account, ACCOUNT_ADDRESS_SIZE) == 0;
    uint64_t sequence = known ? facts->account.sequence : 0;
    request->account_number = known ? facts->account.number : 0;
    if (submit->told_number)
        request->account_number = submit->told_number;
    request->sequence = sequence > submit->expected ? sequence : submit->expected;
}

/* Sets the request's fee by the chain's rules, unless it has one. If the rules are unknown and the
 * transaction is sent without answers to its queries, it gets a default. */
static bool fill_fee(const struct submit *submit, struct tx_request *request, struct fault *fault)
{
    const struct chain *chain = submit->job.chain;
    const struct chain_facts *facts = &chain->facts;
    if (request->fee_amount > 0)
        return true;
    if (!submit->unaided || facts->properties_at.known)
        return chain_fee(chain->driver, request->action, &facts->properties, &facts->fees,
                         &request->fee_amount, fault);
    request->fee_amount = chain->driver->denom ? DEFAULT_FEE : 0;
    return true;
}

/* Builds the complete request to sign from the caller's order and the chain's facts. Fails if the
 * timeout height has passed, the node is on a different chain, or no fee can be set. */
bool submit_fill(struct submit *submit, struct tx_request *request, struct fault *fault)
{
    struct chain *chain = submit->job.chain;
    const struct chain_facts *facts = &chain->facts;
    const char *chain_id = submit->unaided ? chain->chain_id : facts->status.chain_id;
    int64_t head = submit->unaided ? submit_head(submit) : facts->status.latest_height;
    *request = *submit->order.request;
    request->chain = chain->driver->kind;
    request->type_url = chain->driver->messages[request->action];
    request->prefix = chain->prefix;
    request->chain_id = chain_id;
    if (!submit->order.sequence_given)
        fill_account_fields(submit, request);
    request->fee_denom = chain_denom(chain);
    request->gas = request->gas ? request->gas : CHAIN_GAS_DEFAULT;
    memcpy(request->public_key, submit->public_key, sizeof request->public_key);
    if (request->timeout_height == 0)
        request->timeout_height = (uint64_t)head + CHAIN_TIMEOUT_BLOCKS;
    if (request->timeout_height <= (uint64_t)head)
        return fault_set(fault,
                         "timeout_height %" PRIu64 " has passed: the chain is at %" PRId64
                         "; submit it again",
                         request->timeout_height, head);
    if (chain->chain_id[0] && strcmp(chain->chain_id, chain_id) != 0)
        return fault_set(fault, "the node belongs to the chain \"%s\", not to \"%s\"", chain_id,
                         chain->chain_id);
    if (!fill_fee(submit, request, fault))
        return false;
    if (submit->told_fee > request->fee_amount)
        request->fee_amount = submit->told_fee;
    return true;
}

/* Checks that the account exists on the chain and can pay the request's fee. */
bool submit_can_pay(const struct submit *submit, const struct tx_request *request,
                    struct fault *fault)
{
    const struct chain_facts *facts = &submit->job.chain->facts;
    char address[BECH32_TEXT_MAX];
    chain_address(submit->job.chain, submit->account, "", address);
    if (!facts->account.exists)
        return fault_set(fault,
                         "account %s is not known to chain \"%s\": check the key, and fund or "
                         "register the account",
                         address, facts->status.chain_id);
    if (request->fee_denom && facts->balance < request->fee_amount)
        return fault_set(fault,
                         "account %s holds %" PRIu64 "%s and the fee is %" PRIu64 ": send it coins",
                         address, facts->balance, request->fee_denom, request->fee_amount);
    return true;
}
