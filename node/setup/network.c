/* Queries the node for its chain, and checks that the account owns its validator. */
#include "node/setup/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/disk.h"
#include "node/chain/obstacle.h"
#include "node/chain/session.h"
#include "node/keys/account_open.h"
#include "node/rpc/reply.h"
#include "node/setup/program.h"
#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"

#define PATIENCE "3s"
#define GENESIS_PART ((size_t)1 << 20)
#define GENESIS_MOST ((size_t)256 << 20)

static bool is_loopback_url(const char *url)
{
    const char *host = strstr(url, "://");
    host = host ? host + 3 : url;
    return strncmp(host, "127.", 4) == 0 || strncmp(host, "localhost:", 10) == 0 ||
           strncmp(host, "[::1]:", 6) == 0;
}

/* Returns the rest of the URL from the port's colon, or "". */
static const char *find_url_port(const char *url)
{
    const char *host = strstr(url, "://");
    const char *end = host ? strrchr(host + 3, ':') : NULL;
    return end ? end : "";
}

bool network_is_same_url(const char *one, const char *other)
{
    size_t length = strcspn(find_url_port(one), "/");
    return strcmp(one, other) == 0 ||
           (is_loopback_url(one) && is_loopback_url(other) && length > 0 &&
            strcspn(find_url_port(other), "/") == length &&
            strncmp(find_url_port(one), find_url_port(other), length) == 0);
}

static bool query_node_status(struct session *session, struct network *network, struct fault *fault)
{
    struct reply_status status;
    json_t *result = session_call(session, "status", NULL, 0, NULL, fault);
    bool good = result && reply_status(result, &status, fault);
    if (good) {
        snprintf(network->chain_id, sizeof network->chain_id, "%s", status.chain_id);
        snprintf(network->node_id, sizeof network->node_id, "%s", status.node_id);
        if (memcmp(status.address, (uint8_t[ADDRESS_SIZE]){}, ADDRESS_SIZE) != 0)
            hex_encode(status.address, ADDRESS_SIZE, network->validator);
        network->catching_up = status.catching_up;
        network->in_set = status.voting_power > 0;
    }
    json_decref(result);
    return good;
}

/* Sets the kind of chain from the application's name in abci_info: "SekaiApp", "dcl", "SimApp". */
static bool query_chain_kind(struct session *session, struct network *network, struct fault *fault)
{
    struct reply_abci_info info;
    json_t *result = session_call(session, "abci_info", NULL, 0, NULL, fault);
    bool good = result && reply_abci_info(result, &info, fault);
    if (good && *info.data)
        snprintf(network->kind, sizeof network->kind, "%s",
                 chain_driver_of_program(info.data)->name);
    json_decref(result);
    return good;
}

void network_query_chain(const char *url, bool named, struct network *network)
{
    struct fault fault;
    struct settings *settings = settings_create();
    *network = (struct network){.answers = false};
    if (!settings)
        return;
    if (!*url)
        (void)fault_set(&fault, "it has no RPC that this host can reach");
    else if (!named && !is_loopback_url(url))
        (void)fault_set(&fault,
                        "%.200s was not asked, since it is not an address of this host; --node URL "
                        "allows it",
                        url);
    else if (settings_read_flag(settings, SETTING_CHAIN_NODE, url, &fault) &&
             settings_read_flag(settings, SETTING_CHAIN_TIMEOUT, PATIENCE, &fault)) {
        struct session *session = session_open("setup", settings, &fault);
        network->answers = session && query_node_status(session, network, &fault) &&
                           query_chain_kind(session, network, &fault);
        if (network->answers &&
            (!*network->kind || chain_driver_named(network->kind)->watches_only))
            snprintf(network->obstacle, sizeof network->obstacle, "%s",
                     session_find_obstacle(session));
        session_close(&session);
    }
    if (!network->answers)
        text_fit(network->why, sizeof network->why, "%s", fault.text);
    settings_destroy(&settings);
}

/* --- whose validator it is --- */

/* Returns whether the account owns the validator that the node signs for. The fault explains a
 * mismatch. */
static enum network_account match_account_to_node(const struct chain *chain,
                                                  const uint8_t account[ACCOUNT_ADDRESS_SIZE],
                                                  struct fault *fault)
{
    static const uint8_t untold[ADDRESS_SIZE];
    const struct chain_facts *facts = chain_facts(chain);
    const struct query_record *ours = chain_record_of(facts, account);
    const struct query_record *node = chain_record_at(facts, facts->status.address);
    char who[BECH32_TEXT_MAX] = "", owner[BECH32_TEXT_MAX] = "";
    (void)!bech32_encode(chain_prefix(chain), account, ACCOUNT_ADDRESS_SIZE, who);
    if (ours && (ours == node || memcmp(facts->status.address, untold, sizeof untold) == 0))
        return ACCOUNT_FITS;
    if (node) {
        (void)!bech32_encode(chain_prefix(chain), node->account, ACCOUNT_ADDRESS_SIZE, owner);
        (void)fault_set(
            fault,
            "the key is that of account %s, but this node's validator belongs to %s: import that "
            "account's key, and name it with --key",
            who, owner);
        return ACCOUNT_WRONG;
    }
    (void)fault_set(fault,
                    ours
                        ? "account %s has a validator on %s, but this node signs for none that the "
                          "chain knows%s: name the node that belongs to it"
                        : "account %s has no validator on %s yet%s",
                    who, facts->status.chain_id,
                    facts->status.catching_up ? " by the block that the node has reached" : "");
    return ours && !facts->status.catching_up ? ACCOUNT_WRONG : ACCOUNT_UNSURE;
}

enum network_account network_check_account(const struct settings *settings, struct fault *fault)
{
    static const enum setting kept[] = {SETTING_CHAIN_KIND, SETTING_CHAIN_NODE,
                                        SETTING_CHAIN_CA_FILE, SETTING_CHAIN_PREFIX, SETTING_COUNT};
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    if (!settings_need_account(settings) || !account_of_settings(settings, account))
        return ACCOUNT_FITS;
    struct settings *asked = settings_part(settings, kept, fault);
    bool good = asked && settings_read_flag(asked, SETTING_CHAIN_TIMEOUT, PATIENCE, fault);
    struct session *session = good ? session_open_any("setup", asked, fault) : NULL;
    enum network_account found = ACCOUNT_UNSURE;
    if (session && session_ask(session, CHAIN_STATUS | CHAIN_RECORDS, NULL, fault))
        found = match_account_to_node(session_chain(session), account, fault);
    session_close(&session);
    settings_destroy(&asked);
    return found;
}

/* Returns the chain whose module the genesis mentions, the generic one for any other complete
 * genesis, or NULL. It stops at that module or at GENESIS_MOST, since a state can have gigabytes.
 * `text` is a buffer of GENESIS_PART bytes. */
static const struct chain_driver *detect_chain_from_genesis(FILE *file, char *text)
{
    const struct chain_driver *const *driver;
    size_t kept = 0, size = 1;
    bool state = false;
    char word[40];
    for (size_t looked = 0; size > 0 && looked < GENESIS_MOST; looked += size) {
        size = fread(text + kept, 1, GENESIS_PART - kept, file);
        size_t whole = kept + size;
        for (driver = chain_drivers; driver[1]; driver++) {
            snprintf(word, sizeof word, "\"%s\"", (*driver)->module);
            if (memmem(text, whole, word, strlen(word)))
                return *driver;
        }
        state = state || memmem(text, whole, "\"app_state\"", strlen("\"app_state\""));
        kept = whole < sizeof word ? whole : sizeof word;
        memmove(text, text + whole - kept, kept);
    }
    return state && size == 0 ? *driver : NULL;
}

void network_guess_chain_kind(const struct host *host, const struct host_node *node,
                              struct network *network)
{
    FILE *STREAMED file = node_open_genesis(host, node);
    char *text = file ? malloc(GENESIS_PART) : NULL;
    const struct chain_driver *chain = text ? detect_chain_from_genesis(file, text) : NULL;
    free(text);
    if (*node->name && !(chain && chain->module)) /* a genesis tells most where it names a module */
        chain = chain_driver_of_program(node->name);
    snprintf(network->kind, sizeof network->kind, "%s", chain ? chain->name : "");
}
