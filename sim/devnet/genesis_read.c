/* Reads a genesis for the devnet's application: the devnet's own, or one that was exported from it
 * and updated. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/bech32.h"
#include "proto/base/encoding.h"
#include "proto/genesis/genesis.h"
#include "sim/devnet/internal.h"

static void free_validator_lists(struct app_genesis *genesis)
{
    free(genesis->validators);
    free((void *)(uintptr_t)genesis->records);
    genesis->validators = NULL;
    genesis->records = NULL;
}

/* Copies the chain's parameters and each validator's name, power and balance from the general
 * reader's result to the application's genesis. */
static void copy_parsed_genesis(const struct genesis *found, struct app_genesis *genesis)
{
    genesis->kind = found->kind;
    genesis->time_ms = found->genesis_time_ms;
    genesis->initial_height = height_at(found->initial_height);
    genesis->properties = found->properties;
    genesis->count = found->record_count;
    (void)snprintf(genesis->chain_id, sizeof genesis->chain_id, "%s", found->chain_id);
    genesis->validators = array_new(found->record_count, sizeof *genesis->validators);
    for (uint32_t i = 0; i < found->record_count; i++) {
        struct app_validator *validator = &genesis->validators[i];
        memcpy(validator->moniker, found->records[i].moniker, sizeof validator->moniker);
        validator->power = found->records[i].power;
        validator->balance = found->records[i].balance;
        validator->waits = found->records[i].status == STATUS_NONE;
    }
}

/* Reads a validator's account address and consensus key from the JSON fields with these names. The
 * general reader keeps only the addresses of keys. */
static bool read_validator_keys(json_t *from, const char *account, const char *key,
                                struct app_validator *validator)
{
    uint8_t bytes[BASE64_BYTES(BASE64_TEXT(ED25519_KEY_SIZE))];
    struct bech32 decoded;
    size_t size = 0;
    json_t *text = json_object_get(json_object_get(from, key), "key"),
           *owner = json_object_get(from, account);
    if (!json_is_string(text) || !json_is_string(owner) ||
        !base64_decode(json_string_value(text), json_string_length(text), bytes, sizeof bytes,
                       &size) ||
        size != ED25519_KEY_SIZE ||
        bech32_decode(json_string_value(owner), json_string_length(owner), &decoded) ||
        decoded.size != ACCOUNT_ADDRESS_SIZE)
        return false;
    memcpy(validator->consensus_key, bytes, ED25519_KEY_SIZE);
    memcpy(validator->account, decoded.bytes, ACCOUNT_ADDRESS_SIZE);
    return true;
}

/* Reads the account and the consensus key of each validator of a KIRA genesis. */
static bool read_kira_validators(json_t *root, struct app_genesis *genesis)
{
    json_t *list =
        devnet_json_at(json_object_get(root, "app_state"), "customstaking", "validators");
    bool good = json_array_size(list) == genesis->count;
    for (uint32_t i = 0; good && i < genesis->count; i++)
        good = read_validator_keys(json_array_get(list, i), "val_key", "pub_key",
                                   &genesis->validators[i]);
    return good;
}

/* Replaces the validators with those of DCL's validator module, because CometBFT's own list lacks
 * the disabled ones. */
static bool read_dcl_validators(json_t *root, struct app_genesis *genesis)
{
    json_t *list = devnet_json_at(json_object_get(root, "app_state"), "validator", "validatorList");
    uint32_t count = (uint32_t)json_array_size(list);
    struct genesis_record *records = array_new(count, sizeof *records);
    struct app_validator *validators = array_new(count, sizeof *validators);
    bool good = count > 0;
    for (uint32_t i = 0; good && i < count; i++) {
        json_t *from = json_array_get(list, i);
        const char *moniker = json_string_value(devnet_json_at(from, "description", "moniker"));
        struct genesis_record *record = &records[i];
        good = read_validator_keys(from, "owner", "pubKey", &validators[i]);
        *record = (struct genesis_record){
            .status = json_integer_value(json_object_get(from, "power")) > 0 ? STATUS_ACTIVE
                                                                             : STATUS_PAUSED,
            .power = DEVNET_DCL_POWER,
            .balance = GENESIS_BALANCE_DEFAULT,
        };
        member_address(validators[i].consensus_key, record->address);
        (void)snprintf(record->moniker, sizeof record->moniker, "%s", moniker ? moniker : "");
        memcpy(validators[i].moniker, record->moniker, sizeof record->moniker);
        validators[i].power = record->power;
        validators[i].balance = record->balance;
    }
    free_validator_lists(genesis);
    genesis->records = records;
    genesis->validators = validators;
    genesis->count = count;
    return good;
}

/* Parses the string properties[name] as a number. Fails unless it is a whole number above 0. */
static bool read_positive_number(json_t *properties, const char *name, int64_t *number)
{
    json_t *value = json_object_get(properties, name);
    char *end;
    *number = json_is_string(value) ? strtoll(json_string_value(value), &end, 10) : 0;
    return *number > 0 && *end == '\0';
}

/* Copies a JSON string to `text`. Fails if it is missing, empty or too long. */
static bool copy_json_string(json_t *value, char *text, size_t size)
{
    const char *given = json_string_value(value);
    if (!given || !*given || strlen(given) >= size)
        return false;
    memcpy(text, given, strlen(given) + 1);
    return true;
}

/* Reads the signing window and the jail time of x/slashing, and fails if they are out of range. A
 * genesis without these parameters jails no one. */
static bool read_jail_rule(json_t *root, struct app_genesis *genesis)
{
    json_t *params = devnet_json_at(json_object_get(root, "app_state"), DEVNET_PLAIN, "params");
    const char *duration = json_string_value(json_object_get(params, "downtime_jail_duration"));
    if (!params)
        return true;
    genesis->jail_s = duration ? strtoll(duration, NULL, 10) : 0;
    return genesis->jail_s > 0 && genesis->jail_s <= INT32_MAX &&
           read_positive_number(params, "signed_blocks_window", &genesis->signed_blocks_window) &&
           genesis->signed_blocks_window <= APP_WINDOW_MAX;
}

/* Reads what depends on the kind of chain: the validators' keys, the address prefix, and the rules
 * for proposals or jailing. After a failure, *place names the fields at fault. */
static bool read_chain_specifics(json_t *root, struct app_genesis *genesis, const char **place)
{
    json_t *governance = devnet_json_at(root, "app_state", "customgov");
    json_t *properties = json_object_get(governance, "network_properties");
    *place = "validators' accounts or public keys";
    if (devnet_json_at(root, "app_state", DEVNET_PLAIN) && genesis->kind == CHAIN_DCL)
        genesis->kind = CHAIN_OPEN;
    if (!(genesis->kind == CHAIN_KIRA ? read_kira_validators : read_dcl_validators)(root, genesis))
        return false;
    if (genesis->kind != CHAIN_KIRA) {
        strcpy(genesis->prefix, "cosmos");
        *place = "signed_blocks_window or downtime_jail_duration";
        return read_jail_rule(root, genesis);
    }
    *place = "bech32_prefix, default_denom, minimum_proposal_end_time or proposal_enactment_time";
    return copy_json_string(json_object_get(governance, "bech32_prefix"), genesis->prefix,
                            sizeof genesis->prefix) &&
           copy_json_string(json_object_get(governance, "default_denom"), genesis->denom,
                            sizeof genesis->denom) &&
           read_positive_number(properties, "minimum_proposal_end_time",
                                &genesis->proposal_end_s) &&
           read_positive_number(properties, "proposal_enactment_time",
                                &genesis->proposal_enactment_s);
}

/* Frees what devnet_genesis_read() has allocated, and zeroes the struct. */
void devnet_genesis_clear(struct app_genesis *genesis)
{
    free_validator_lists(genesis);
    json_decref((json_t *)(uintptr_t)genesis->state);
    *genesis = (struct app_genesis){0};
}

/* Reads a genesis file. With `whole` it also keeps the validators' records and the app_state, as a
 * chain that continues an earlier one needs. Call devnet_genesis_clear() in either case. */
bool devnet_genesis_read(const char *path, bool whole, struct app_genesis *genesis,
                         struct fault *fault)
{
    const char *place;
    struct genesis found;
    if (!genesis_read(state_open(path, fault), &found, fault))
        return false;
    copy_parsed_genesis(&found, genesis);
    genesis->records = found.records;
    found.records = NULL;
    genesis_clear(&found);
    json_t *root = devnet_read_json(path, fault);
    if (!root)
        return false;
    bool good = read_chain_specifics(root, genesis, &place);
    if (whole) {
        genesis->state = json_incref(json_object_get(root, "app_state"));
    } else {
        free((void *)(uintptr_t)genesis->records);
        genesis->records = NULL;
    }
    json_decref(root);
    return good || fault_set(fault, "%s: %s: not a devnet's file; restore it", path, place);
}
