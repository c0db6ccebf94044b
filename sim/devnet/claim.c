/* Lets a validator without a seat claim one, as `sekaid tx customstaking claim-validator-seat`
 * does. Also signs and sends the devnet's other transactions, which jail.c uses. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

#include "proto/base/encoding.h"
#include "proto/base/input.h"
#include "proto/query/query.h"
#include "proto/tx/tx.h"
#include "sim/devnet/internal.h"

#define ASK_MS 5000
#define POLL_MS 100
#define POLLS_MAX 600
#define FEE 100
#define GAS 200000

/* Reads the private key of a node's account from its file account.key. */
static bool read_account_key(const struct devnet_dir *dir, uint32_t node,
                             uint8_t key[ACCOUNT_KEY_SIZE], struct fault *fault)
{
    char path[DEVNET_PATH_MAX], error[INPUT_ERROR_MAX], *text;
    size_t size;
    if (!input_file(devnet_node_file(dir, node, "account.key", path), 256, true, &text, &size,
                    error))
        return fault_set(fault, "%s", error);
    bool good = hex_decode(text, strcspn(text, "\n"), key, ACCOUNT_KEY_SIZE) ||
                fault_set(fault, "%s: 64 hex digits expected; restore the file", path);
    OPENSSL_cleanse(text, size);
    free(text);
    return good;
}

/* Asks the node `through` for the account number and sequence of the account of `node`. */
static bool fetch_account(const struct devnet_dir *dir, uint32_t node, uint32_t through,
                          struct query_account *account)
{
    const struct query_chain *chain = dir->genesis.kind == CHAIN_KIRA ? &query_kira : &query_dcl;
    char address[BECH32_TEXT_MAX], data[HEX_TEXT(QUERY_REQUEST_MAX)], call[DEVNET_CALL_MAX];
    uint8_t value[4096];
    struct query query;
    struct fault unused;
    const char *text = NULL;
    size_t length = 0, size = 0;
    devnet_account_text(&dir->genesis, node, address);
    query_account(chain, address, &query);
    hex_encode(query.request, query.size, data);
    (void)snprintf(call, sizeof call, "abci_query?path=%%22%s%%22&data=0x%s", query.path, data);
    json_t *json = devnet_ask_json(dir, through, ASK_MS, call);
    bool good = json_unpack(json, "{s:{s:s%}}", "response", "value", &text, &length) == 0 &&
                base64_decode(text, length, value, sizeof value, &size) &&
                query_account_read(chain, value, size, account, &unused);
    json_decref(json);
    return good;
}

/* Builds and signs the transaction for `action` from the node's account. Returns it in hex, to be
 * freed, or NULL with a fault. */
static char *make_transaction(const struct devnet_dir *dir, uint32_t node, enum tx_action action,
                              const uint8_t key[ACCOUNT_KEY_SIZE],
                              const struct query_account *account, struct fault *fault)
{
    const struct app_validator *validator = &dir->genesis.validators[node];
    bool kira = dir->genesis.kind == CHAIN_KIRA;
    struct tx_request request = {
        .chain = kira ? CHAIN_KIRA : CHAIN_DCL,
        .action = action,
        .prefix = dir->genesis.prefix,
        .chain_id = dir->genesis.chain_id,
        .account_number = account->number,
        .sequence = account->sequence,
        .fee_denom = kira ? dir->genesis.denom : NULL,
        .fee_amount = kira ? FEE : 0,
        .gas = GAS,
        .consensus_key = validator->consensus_key,
        .moniker = validator->moniker,
    };
    struct tx_draft draft;
    uint8_t signature[ACCOUNT_SIGNATURE_SIZE], *bytes = NULL;
    size_t size = 0;
    memcpy(request.public_key, validator->account_key, ACCOUNT_PUBLIC_SIZE);
    if (!tx_draft(&request, &draft, fault))
        return NULL;
    bool good = account_sign(key, draft.sign_doc, draft.sign_doc_size, signature) &&
                tx_assemble(&draft, signature, &bytes, &size);
    char *hex = good ? malloc(2 * size + 1) : NULL;
    if (hex)
        hex_encode(bytes, size, hex);
    else
        (void)fault_set(fault, "memory is short");
    free(bytes);
    tx_draft_destroy(&draft);
    return hex;
}

/* Broadcasts a transaction in hex via the node `through`, and returns whether that accepts it. It
 * retries while the answer is "unauthorized", because a node that has just started refuses
 * everything until its first new block. */
static bool broadcast_transaction(const struct devnet_dir *dir, uint32_t node, uint32_t through,
                                  const char *tx, struct fault *fault)
{
    char call[DEVNET_CALL_MAX];
    int code = -1;
    bool too_fresh = true;
    (void)snprintf(call, sizeof call, "broadcast_tx_sync?tx=0x%s", tx);
    for (int polls = 0; too_fresh && polls < POLLS_MAX; polls++) {
        const char *log = "the node does not answer", *codespace = "";
        code = -1;
        json_t *json = devnet_ask_json(dir, through, ASK_MS, call);
        (void)json_unpack(json, "{s:i,s:s,s:s}", "code", &code, "log", &log, "codespace",
                          &codespace);
        too_fresh = code == SDK_UNAUTHORIZED && strcmp(codespace, "sdk") == 0;
        (void)fault_set(fault, "validator %" PRIu32 ": %s", node, log);
        json_decref(json);
        if (too_fresh)
            (void)poll(NULL, 0, POLL_MS);
    }
    return code == 0;
}

/* Returns whether the node answers and reports a voting power above 0. */
static bool is_in_set(const struct devnet_dir *dir, uint32_t node)
{
    struct devnet_state state;
    return devnet_ask(dir, node, ASK_MS, &state) && state.power > 0;
}

/* Signs a transaction for `action` with the account of `node`, and sends it via the node `through`.
 * Returns when that has accepted it. */
bool devnet_send(const struct devnet_dir *dir, uint32_t node, uint32_t through,
                 enum tx_action action, struct fault *fault)
{
    uint8_t key[ACCOUNT_KEY_SIZE];
    struct query_account account;
    if (!read_account_key(dir, node, key, fault))
        return false;
    char *tx = fetch_account(dir, node, through, &account)
                   ? make_transaction(dir, node, action, key, &account, fault)
                   : NULL;
    bool good = tx ? broadcast_transaction(dir, node, through, tx, fault)
                   : fault_set(fault, "node %" PRIu32 " does not answer; start it first", through);
    OPENSSL_cleanse(key, sizeof key);
    free(tx);
    return good;
}

/* Sends the claim for a waiting KIRA validator's seat, and waits until it is in the validator
 * set. */
bool devnet_claim(const struct devnet_dir *dir, uint32_t node, struct fault *fault)
{
    if (dir->genesis.kind != CHAIN_KIRA || !dir->genesis.validators[node].waits ||
        is_in_set(dir, node))
        return fault_set(fault, "validator %" PRIu32 " has its seat; see --seats", node);
    bool good = devnet_send(dir, node, node, TX_DO_CLAIM_SEAT, fault);
    for (int polls = 0; good && !is_in_set(dir, node); polls++) {
        if (polls == POLLS_MAX)
            return fault_set(fault,
                             "validator %" PRIu32 " has claimed its seat and is not in the set yet",
                             node);
        (void)poll(NULL, 0, POLL_MS);
    }
    if (good)
        printf("validator %" PRIu32 " has its seat\n", node);
    return good;
}
