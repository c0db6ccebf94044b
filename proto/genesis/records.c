#define _GNU_SOURCE /* strcasestr */
#include "proto/genesis/reader.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/genesis/value.h"

#define KEY_EXPECTED "an ed25519 public key, 32 bytes in base64,"

const char *const genesis_status_names[] = {"UNDEFINED", "ACTIVE", "INACTIVE", "PAUSED", "JAILED"};

/* --- finding records --- */

static int key_compare(const void *left, const void *right)
{
    const struct genesis_key *a = left, *b = right;
    int order = memcmp(a->address, b->address, ADDRESS_SIZE);
    return order ? order : a->consensus - b->consensus;
}

struct genesis_record *genesis_find(const struct genesis_reader *r, bool consensus,
                                    const uint8_t address[ADDRESS_SIZE])
{
    struct genesis_key key = {.consensus = consensus};
    memcpy(key.address, address, ADDRESS_SIZE);
    const struct genesis_key *found = bsearch(&key, r->keys, r->key_count, sizeof key, key_compare);
    return found ? &r->genesis->records[found->record] : NULL;
}

static void key_add(struct genesis_reader *r, bool consensus, const uint8_t address[ADDRESS_SIZE])
{
    struct genesis_key *key = &r->keys[r->key_count++];
    *key = (struct genesis_key){.consensus = consensus, .record = r->genesis->record_count};
    memcpy(key->address, address, ADDRESS_SIZE);
}

/* Sorts the keys. No two records can have the same. */
static bool keys_sort(struct genesis_reader *r)
{
    qsort(r->keys, r->key_count, sizeof *r->keys, key_compare);
    for (size_t i = 1; i < r->key_count; i++) {
        const struct genesis_key *a = &r->keys[i - 1], *b = &r->keys[i];
        if (key_compare(a, b) != 0)
            continue;
        char other[STATE_PLACE_MAX];
        state_place(r->part, a->record < b->record ? a->record : b->record, other);
        r->index = a->record > b->record ? a->record : b->record;
        return genesis_fail(r, "",
                            "its %s is the same as that of %s; one record for each validator "
                            "expected; drop one of the two",
                            b->consensus ? "key" : "account", other);
    }
    return true;
}

/* --- records --- */

/* `account` NULL: nothing elsewhere in the file belongs to it. */
static bool record_add(struct genesis_reader *r, const struct genesis_record *record,
                       const uint8_t *account)
{
    struct genesis *genesis = r->genesis;
    if (genesis->record_count == VIEW_VALIDATORS_MAX)
        return genesis_fail(r, "",
                            "there are more than %d records; at most as many expected; cut the "
                            "list",
                            VIEW_VALIDATORS_MAX);
    if (record->power > GENESIS_POWER_MAX - r->power)
        return genesis_fail(r, "power",
                            "the powers up to here exceed CometBFT's bound; a total below 2^60 "
                            "expected; scale the powers down");
    r->power += record->power;
    key_add(r, true, record->address);
    if (account)
        key_add(r, false, account);
    genesis->records[genesis->record_count++] = *record;
    return true;
}

static void moniker_take(const json_t *object, const char *name, struct genesis_record *record)
{
    const json_t *moniker = json_object_get(object, name);
    if (json_is_string(moniker))
        genesis_moniker(json_string_value(moniker), json_string_length(moniker), record->moniker,
                        sizeof record->moniker);
}

/* The first of these members that there is. */
static const json_t *any_of(const json_t *object, const char *const *names)
{
    const json_t *found = NULL;
    for (; !found && *names; names++)
        found = json_object_get(object, *names);
    return found;
}

struct public_key {
    const char *text; /* NULL: there is none */
    bool foreign;     /* of another type than ed25519 */
};

/* A key is a string, or in an object with its type. */
static struct public_key key_of(const json_t *key)
{
    const json_t *text = any_of(key, (const char *const[]){"key", "value", "ed25519", NULL});
    const char *type =
        json_string_value(any_of(key, (const char *const[]){"@type", "type", "type_url", NULL}));
    return (struct public_key){json_string_value(json_is_string(key) ? key : text),
                               type && !strcasestr(type, "ed25519")};
}

/* Any text that only this validator has makes an address: of a key that we cannot compute the chain's own from. */
static bool seal_take(const char *text, uint8_t address[ADDRESS_SIZE])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    SHA256((const uint8_t *)text, strlen(text), hash);
    memcpy(address, hash, ADDRESS_SIZE);
    return true;
}

/* As a name or its number; -1: neither. */
static int status_of(const json_t *value)
{
    const struct genesis_text text = genesis_text(value);
    int status = STATUS_JAILED;
    while (status >= STATUS_NONE && strcmp(text.text, genesis_status_names[status]) != 0 &&
           (status == STATUS_NONE || text.text[0] != '0' + status || text.text[1]))
        status--;
    return status;
}

static bool kira_take(struct genesis_reader *r, const json_t *from)
{
    struct genesis_record record = {.power = 1, .balance = GENESIS_BALANCE_DEFAULT};
    const json_t *pub_key = json_object_get(from, "pub_key"),
                 *status = json_object_get(from, "status");
    const struct genesis_text account = genesis_text(json_object_get(from, "val_key"));
    const struct public_key key = key_of(pub_key);
    struct bech32 address;
    const char *wrong = bech32_decode(account.text, strlen(account.text), &address);
    if (wrong || !bech32_prefix_ends(&address, "valoper") || address.size != ADDRESS_SIZE)
        return genesis_fail(
            r, "val_key",
            "%s; a ...valoper1... address of 20 bytes expected; export the file again with `sekaid export`",
            !*account.text ? "missing"
            : wrong        ? wrong
                           : "it is an address of another kind");
    if (!key.text || key.foreign ||
        !genesis_key_address(key.text, strlen(key.text), record.address))
        return genesis_refuse(r, "pub_key", pub_key, KEY_EXPECTED);
    if (status_of(status) < 0)
        return genesis_refuse(r, "status", status, "ACTIVE, INACTIVE, PAUSED or JAILED");
    record.status = (enum genesis_status)status_of(status);
    moniker_take(from, "moniker", &record);
    return genesis_value(r, from, "rank", KIND_NUMBER, &record.rank) &&
           genesis_value(r, from, "streak", KIND_NUMBER, &record.streak) &&
           record_add(r, &record, address.bytes);
}

/* CometBFT's: the address is that of the key, and one of them is enough. */
static bool plain_take(struct genesis_reader *r, const json_t *from)
{
    struct genesis_record record = {.status = STATUS_ACTIVE, .balance = GENESIS_BALANCE_DEFAULT};
    const json_t *pub_key = json_object_get(from, "pub_key"),
                 *address = json_object_get(from, "address");
    const struct genesis_text hex = genesis_text(address);
    const struct public_key key = key_of(pub_key);
    uint8_t of_key[ADDRESS_SIZE] = {0};
    bool keyed =
        key.text && (key.foreign ? seal_take(key.text, of_key)
                                 : genesis_key_address(key.text, strlen(key.text), of_key));
    if (!keyed && (!*hex.text || (pub_key && !json_is_null(pub_key))))
        return genesis_refuse(r, "pub_key", pub_key, KEY_EXPECTED);
    memcpy(record.address, of_key, ADDRESS_SIZE);
    if (*hex.text && !hex_decode(hex.text, strlen(hex.text), record.address, ADDRESS_SIZE))
        return genesis_refuse(r, "address", address, "40 hexadecimal digits");
    if (keyed && !key.foreign && memcmp(record.address, of_key, ADDRESS_SIZE) != 0)
        return genesis_refuse(r, "address", address,
                              "the first 20 bytes of the SHA-256 of pub_key");
    moniker_take(from, "name", &record);
    if (!genesis_value(r, from, "power", KIND_NUMBER, &record.power))
        return false;
    if (record.power < 1)
        return genesis_refuse(r, "power", json_object_get(from, "power"), "1 to 2^60 - 1");
    return record_add(r, &record, NULL);
}

/* --- a new chain's validators, as they asked for their place --- */

/* The power is the stake in whole coins, which have 6 or 18 digits behind the point. */
static bool asked_take(struct genesis_reader *r, const json_t *message)
{
    static const char *const descriptions[] = {"description", "Description", NULL};
    struct genesis_record record = {.status = STATUS_ACTIVE, .balance = GENESIS_BALANCE_DEFAULT};
    const struct public_key key = key_of(json_object_get(message, "pubkey"));
    const char *amount =
        json_string_value(json_object_get(json_object_get(message, "value"), "amount"));
    size_t length = amount ? strlen(amount) : 0, cut = length > 18 ? 18 : 6;
    uint64_t stake = 0;
    if (!key.text || length <= cut || !genesis_amount(amount, length - cut, &stake) || stake == 0)
        return true; /* of another message, or too little for a place */
    (void)seal_take(key.text, record.address);
    moniker_take(any_of(message, descriptions), "moniker", &record);
    record.power = (int64_t)stake;
    return record_add(r, &record, NULL);
}

/* With its messages in the body, or in amino's "msg". */
static bool gentx_take(struct genesis_reader *r, const json_t *tx)
{
    const json_t *messages = json_object_get(json_object_get(tx, "body"), "messages"),
                 *amino = json_object_get(json_object_get(tx, "value"), "msg"), *message;
    size_t i;
    json_array_foreach(messages ? messages : amino, i, message)
    {
        if (!asked_take(r, messages ? message : json_object_get(message, "value")))
            return false;
    }
    return true;
}

/* --- the list --- */

/* Reads one that can hold the validators, unless an earlier one does. */
static bool list_read(struct genesis_reader *r, const struct state_part *part,
                      bool (*take)(struct genesis_reader *, const json_t *))
{
    struct genesis *genesis = r->genesis;
    if (genesis->record_count > 0 || !part)
        return true;
    /* no record is shorter than "{}," */
    size_t most = (size_t)(part->size / 3) + 1;
    most = most < VIEW_VALIDATORS_MAX ? most : VIEW_VALIDATORS_MAX;
    free(genesis->records);
    free(r->keys);
    genesis->records = calloc(most, sizeof *genesis->records);
    r->keys = calloc(2 * most, sizeof *r->keys);
    if (!genesis->records || !r->keys)
        return fault_set(r->fault, "out of memory");
    return genesis_part(r, part, &(struct genesis_section){.kind = '[', .take = take}) &&
           keys_sort(r);
}

static bool is_list(const struct state_part *part)
{
    return part && part->kind == '[';
}

static bool any_active(struct genesis_reader *r)
{
    const struct genesis *genesis = r->genesis;
    for (uint32_t i = 0; i < genesis->record_count; i++)
        if (genesis->records[i].status == STATUS_ACTIVE)
            return true;
    r->index = -1;
    return genesis_fail(r, "",
                        "none of %u validators is ACTIVE; at least one expected; export a running "
                        "network (`sekaid export`)",
                        genesis->record_count);
}

bool genesis_records(struct genesis_reader *r)
{
    struct genesis *genesis = r->genesis;
    const struct state_part *root = state_root(r->state), *app = state_find(root, "app_state"),
                            *kira = state_find(state_find(app, "customstaking"), "validators"),
                            *asked = state_find(state_find(app, "genutil"), "gen_txs"),
                            *old = state_find(root, "validators"),
                            *new = state_find(state_find(root, "consensus"), "validators");
    bool dcl = state_find(app, "dclauth") || state_find(app, "dclgenutil"),
         cosmos = state_find(app, "staking") || state_find(app, "slashing");
    if (is_list(old) && is_list(new))
        return fault_set(r->fault,
                         "%s: it has validators and consensus.validators; one of them expected; "
                         "drop the other one",
                         text_brief(state_name(r->state)).text);
    if (!list_read(r, kira, kira_take))
        return false;
    genesis->plain = genesis->record_count == 0;
    genesis->told = true;
    if (!genesis->plain)
        return any_active(r);
    if (!list_read(r, old, plain_take) || !list_read(r, new, plain_take))
        return false;
    cosmos |= genesis->record_count == 0;
    genesis->told = cosmos || dcl;
    genesis->kind = cosmos ? CHAIN_OPEN : dcl ? CHAIN_DCL : CHAIN_KIRA;
    const char *command = genesis_is_of_kira(r) ? "`sekaid export`" : "`export` of its binary";
    return list_read(r, asked, gentx_take) && list_read(r, state_find(app, "gentxs"), gentx_take) &&
           (genesis->record_count > 0 ||
            fault_set(r->fault,
                      "%s: no validators: app_state.customstaking.validators is %s, validators is "
                      "%s; one of them expected; export a running network (%s)",
                      text_brief(state_name(r->state)).text, is_list(kira) ? "empty" : "missing",
                      is_list(old) || is_list(new) ? "empty" : "missing",
                      dcl ? "`dcld export`" : command));
}
