#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "node/command/tx.h"
#include "node/binary/resource.h"

#define CHAINS_TEXT_MAX 200

/* "disable-node" */
static const char *word_of(const struct tx_wish *wish)
{
    return strchr(wish->command, ' ') + 1;
}

static bool is_word_of(const struct chain_driver *chain, const struct tx_wish *wish)
{
    const char *word = chain->words[wish->request.action];
    return word && strcmp(word, word_of(wish)) == 0;
}

/* A word that some chain has for itself exists on that chain only. */
static bool verb_exists(const struct tx_wish *wish, const struct chain_driver *chain)
{
    bool special = false;
    for (const struct chain_driver *const *each = chain_drivers; *each; each++)
        special = special || is_word_of(*each, wish);
    return chain->actions[wish->request.action] && (!special || is_word_of(chain, wish));
}

bool tx_chain_choose(const struct tx_wish *wish, struct settings *settings, struct fault *fault)
{
    const struct chain_driver *chain = settings_chain(settings), *first = NULL;
    char names[CHAINS_TEXT_MAX]; /* of all that have it: "KIRA and DCL" */
    size_t used = 0;
    if (verb_exists(wish, chain))
        return true;
    for (const struct chain_driver *const *each = chain_drivers; *each; each++) {
        if (!verb_exists(wish, *each) || used >= sizeof names)
            continue;
        used += (size_t)snprintf(names + used, sizeof names - used, "%s%s", first ? " and " : "",
                                 (*each)->title);
        first = first ? first : *each;
    }
    assert(first);
    if (!settings_is_default(settings, SETTING_CHAIN_KIND))
        return fault_set(fault, "%s exists on %s only, and the chain is %s", word_of(wish), names,
                         chain->title);
    return settings_read_flag(settings, SETTING_CHAIN_KIND, first->name, fault);
}

/* --- the request --- */

static bool fee_take(struct tx_wish *wish, const struct settings *settings, struct fault *fault)
{
    struct tx_request *request = &wish->request;
    const char *denom = settings_text(settings, SETTING_CHAIN_DENOM);
    request->fee_denom = denom ? denom : wish->chain->denom;
    if (!settings_given(settings, SETTING_TX_FEE))
        return true;
    if (!wish->chain->denom)
        return fault_set(fault, "fee: %s has none; leave it out", wish->chain->title);
    request->fee_amount = settings_coin(settings, SETTING_TX_FEE, &denom);
    if (request->fee_amount == 0)
        return fault_set(
            fault,
            "fee: 0 is refused, since no %s network accepts a transaction without a fee; pass at "
            "least the network's min_tx_fee",
            wish->chain->title);
    request->fee_denom = denom;
    return true;
}

/* Offline, --memo in the place of --class gives the carrier alone, with whatever its memo says. */
static bool join_take(struct tx_wish *wish, struct fault *fault)
{
    struct tx_request *request = &wish->request;
    bool has_memo = request->memo && *request->memo;
    bool carrier = wish->offline && has_memo && !wish->class_minutes && !wish->charter;
    request->class_minutes = (uint32_t)wish->class_minutes;
    if (has_memo && !carrier)
        return fault_set(fault, "--memo: a join writes its own memo; leave it out");
    if (!request->class_minutes && !carrier)
        return fault_set(fault, "--class is missing: the expected time out of the set in minutes");
    if (!wish->chain->join_repeats_key && (wish->consensus_key.given || request->moniker))
        return fault_set(fault, "--consensus-key and --moniker belong to a join on DCL");
    request->charter = wish->charter ? (uint32_t)strtoul(wish->charter, NULL, 16) : 0;
    request->consensus_key = wish->consensus_key.given ? wish->consensus_key.bytes : NULL;
    return true;
}

static bool vote_take(struct tx_wish *wish, struct fault *fault)
{
    if (!wish->proposal.given)
        return fault_set(fault,
                         "--proposal is missing: its number, as `stagger chain plan` shows it");
    wish->request.proposal = wish->proposal.value;
    return wish->request.option ||
           fault_set(fault, "--option is missing: yes, abstain, no or veto");
}

/* KIP_65's proposals have none: the version that they name for the node's program; NULL where that is no name of a folder. */
static const char *name_find(const struct tx_wish *wish, const struct settings *settings)
{
    for (uint32_t i = 0; i < wish->resource_count; i++) {
        const struct tx_resource *r = &wish->resources[i];
        if (r->id && r->version && *r->version && !strchr(r->version, '/') &&
            resource_use(settings, r->id) == RESOURCE_PROGRAM)
            return r->version;
    }
    return NULL;
}

/* A plan with a time has a memo of its own, which the chain keeps; that is what --memo means there. */
static bool plan_take(struct tx_wish *wish, const struct settings *settings, struct fault *fault)
{
    struct tx_request *request = &wish->request;
    bool submits = request->action == TX_DO_SUBMIT_UPGRADE;
    if (!wish->plan.name && submits)
        wish->plan.name = name_find(wish, settings);
    if (!wish->plan.name)
        return fault_set(fault, "--name is missing: the name of the plan");
    if (wish->chain->plans_have_time && submits) {
        if (!wish->upgrade_time.given && !wish->back)
            return fault_set(fault, "--upgrade-time is missing: such as 2026-12-24T18:00:00Z");
        if (!wish->plan.instate && !wish->plan.new_chain_id && !wish->back)
            return fault_set(
                fault,
                "--new-chain-id is missing: the id of the chain that begins then; it can be the "
                "same");
        wish->plan.memo = request->memo;
        request->memo = NULL;
    }
    wish->plan.upgrade_time = (int64_t)wish->upgrade_time.value;
    wish->plan.resources = wish->resources;
    wish->plan.resource_count = wish->resource_count;
    request->plan = &wish->plan;
    request->title = request->title ? request->title : wish->plan.name;
    if (request->action == TX_DO_APPROVE_UPGRADE || request->action == TX_DO_REJECT_UPGRADE)
        request->description = wish->plan.info;
    request->time_s = (int64_t)time(NULL);
    return true;
}

bool tx_plan_complete(struct tx_wish *wish)
{
    const char *id = wish->request.chain_id;
    struct tx_plan *plan = &wish->plan;
    if (wish->request.action != TX_DO_SUBMIT_UPGRADE || !wish->chain->plans_have_time)
        return false;
    plan->old_chain_id = plan->old_chain_id ? plan->old_chain_id : id;
    plan->new_chain_id = plan->new_chain_id ? plan->new_chain_id : id;
    return true;
}

static bool action_take(struct tx_wish *wish, const struct settings *settings, struct fault *fault)
{
    switch (wish->request.action) {
    case TX_DO_JOIN:
        return join_take(wish, fault);
    case TX_DO_VOTE:
        return vote_take(wish, fault);
    case TX_DO_SUBMIT_UPGRADE:
    case TX_DO_CANCEL_UPGRADE:
    case TX_DO_APPROVE_UPGRADE:
    case TX_DO_REJECT_UPGRADE:
        return plan_take(wish, settings, fault);
    case TX_DO_PAUSE:
    case TX_DO_UNPAUSE:
    case TX_DO_ACTIVATE:
    case TX_DO_CLAIM_SEAT: /* no verb of ours */
        break;
    }
    return true;
}

bool tx_request_make(struct tx_wish *wish, const struct settings *settings,
                     const struct signer *signer, struct fault *fault)
{
    const char *prefix = settings_text(settings, SETTING_CHAIN_PREFIX);
    const struct chain_driver *chain = wish->chain = settings_chain(settings);
    struct tx_request *request = &wish->request;
    request->chain = chain->kind;
    request->type_url = chain->messages[request->action];
    request->prefix = prefix ? prefix : chain->prefix;
    request->chain_id = settings_text(settings, SETTING_CHAIN_ID);
    request->account_number = wish->account_number.value;
    request->sequence = wish->sequence.value;
    request->gas = settings_whole(settings, SETTING_TX_GAS);
    request->timeout_height = wish->timeout_height.value;
    signer_public_key(signer, request->public_key);
    return fee_take(wish, settings, fault) && action_take(wish, settings, fault);
}

void tx_request_address(const struct tx_request *request, char text[BECH32_TEXT_MAX])
{
    uint8_t address[ACCOUNT_ADDRESS_SIZE];
    account_address(request->public_key, address);
    if (!bech32_encode(request->prefix, address, sizeof address, text))
        text[0] = '\0';
}

bool tx_make(const struct tx_request *request, struct signer *signer, struct tx_made *made,
             struct fault *fault)
{
    struct tx_draft draft;
    uint8_t signature[ACCOUNT_SIGNATURE_SIZE] = {0};
    *made = (struct tx_made){0};
    if (!tx_draft(request, &draft, fault))
        return false;
    bool good =
        !signer || signer_sign(signer, draft.sign_doc, draft.sign_doc_size, signature, fault);
    if (good && !tx_assemble(&draft, signature, &made->bytes, &made->size))
        good = fault_set(fault, "out of memory");
    tx_draft_destroy(&draft);
    if (good)
        tx_hash(made->bytes, made->size, made->hash);
    return good;
}

void tx_made_destroy(struct tx_made *made)
{
    free(made->bytes);
    *made = (struct tx_made){0};
}
