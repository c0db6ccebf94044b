/* Queries and replies of Cosmos SDK: how many blocks a validator can miss, how many it has
 * missed, and who its operator is. */
#include <openssl/evp.h>
#include <string.h>

#include "proto/base/bech32.h"
#include "proto/query/internal.h"

#define MILLIONTH_DIGITS 12 /* decimals, of the SDK's 18, below a millionth */
#define MILLION 1000000
#define WINDOW_MAX (INT64_C(1) << 40)
#define DIGITS_MAX 40
/* in which an address is looked for: those from a chain's early days have none */
#define INFOS_MAX 200

void query_slashing(struct query *query)
{
    query->path = "/cosmos.slashing.v1beta1.Query/Params";
    query->size = 0;
}

/* Parses an SDK decimal between 0 and 1 into millionths, rounded up. */
static bool parse_share_as_millionths(const ProtobufCBinaryData *text, uint64_t *millionths)
{
    char digits[DIGITS_MAX];
    *millionths = 0;
    if (text->len == 0)
        return true;
    if (!query_digits(text, digits, sizeof digits))
        return false;
    size_t whole = text->len > MILLIONTH_DIGITS ? text->len - MILLIONTH_DIGITS : 0;
    for (size_t i = 0; i < whole && *millionths <= MILLION; i++)
        *millionths = 10 * *millionths + (uint64_t)(digits[i] - '0');
    *millionths += strspn(digits + whole, "0") < text->len - whole;
    return *millionths <= MILLION;
}

bool query_slashing_read(const uint8_t *bytes, size_t size, struct query_slashing *out,
                         struct fault *fault)
{
    struct arena arena;
    uint64_t share;
    Cosmos__QuerySlashingParamsResponse *reply =
        query_unpack(&arena, &cosmos__query_slashing_params_response__descriptor, bytes, size,
                     "slashing", fault);
    const Cosmos__SlashingParams *params = reply ? reply->params : NULL;
    *out = (struct query_slashing){0};
    bool good = params != NULL;
    if (reply && !params)
        fault_set(fault, "slashing: its params are missing");
    if (good && (params->signed_blocks_window < 1 || params->signed_blocks_window > WINDOW_MAX))
        good = fault_set(fault, "slashing.signed_blocks_window: the value is impossible");
    if (good && !parse_share_as_millionths(&params->min_signed_per_window, &share))
        good = fault_set(fault, "slashing.min_signed_per_window: a share up to 1 was expected");
    if (good) {
        out->window = (uint64_t)params->signed_blocks_window;
        out->must = (out->window * share + MILLION - 1) / MILLION;
    }
    arena_end(&arena);
    return good;
}

void query_missed(const char *valcons, struct query *query)
{
    query_by_text(query, "/cosmos.slashing.v1beta1.Query/SigningInfo", valcons);
}

/* Converts whole seconds of a timestamp to milliseconds. Returns 0 if it is unset or out of
 * range. */
static int64_t timestamp_to_unix_ms(const Cosmos__Timestamp *time)
{
    bool later = time && time->seconds > 0 && time->seconds < INT64_MAX / 1000;
    return later ? time->seconds * 1000 : 0;
}

bool query_missed_read(const uint8_t *bytes, size_t size, struct query_missed *out,
                       struct fault *fault)
{
    struct arena arena;
    Cosmos__QuerySigningInfoResponse *reply = query_unpack(
        &arena, &cosmos__query_signing_info_response__descriptor, bytes, size, "missed", fault);
    const Cosmos__SigningInfo *info = reply ? reply->val_signing_info : NULL;
    *out = (struct query_missed){0};
    if (reply && !info)
        fault_set(fault, "missed: the signing info is missing");
    bool good =
        info && query_not_negative(info->start_height, "missed.start_height", fault) &&
        query_not_negative(info->missed_blocks_counter, "missed.missed_blocks_counter", fault);
    if (good) {
        out->missed = (uint64_t)info->missed_blocks_counter;
        out->since = (uint64_t)info->start_height;
        out->jailed_until_ms = timestamp_to_unix_ms(info->jailed_until);
        out->for_good = info->tombstoned;
    }
    arena_end(&arena);
    return good;
}

void query_missed_any(struct query *query)
{
    Cosmos__QuerySigningInfosRequest request = COSMOS__QUERY_SIGNING_INFOS_REQUEST__INIT;
    Cosmos__PageRequest page = COSMOS__PAGE_REQUEST__INIT;
    page.limit = INFOS_MAX;
    request.pagination = &page;
    query_pack(query, "/cosmos.slashing.v1beta1.Query/SigningInfos", &request.base);
}

bool query_missed_prefix(const uint8_t *bytes, size_t size, char prefix[BECH32_TEXT_MAX],
                         struct fault *fault)
{
    struct arena arena;
    struct bech32 address;
    Cosmos__QuerySigningInfosResponse *reply =
        query_unpack(&arena, &cosmos__query_signing_infos_response__descriptor, bytes, size,
                     "signing infos", fault);
    bool good = false;
    for (size_t i = 0; reply && !good && i < reply->n_info; i++) {
        const ProtobufCBinaryData *text = &reply->info[i]->address;
        good = text->len > 0 && !bech32_decode((const char *)text->data, text->len, &address);
    }
    if (good)
        memcpy(prefix, address.prefix, sizeof address.prefix);
    else if (reply)
        fault_set(fault, "signing infos: none has an address");
    arena_end(&arena);
    return good;
}

void query_operators(const uint8_t *key, size_t key_size, struct query *query)
{
    Cosmos__QueryStakingValidatorsRequest request = COSMOS__QUERY_STAKING_VALIDATORS_REQUEST__INIT;
    Cosmos__PageRequest page;
    query_page_request(&page, key, key_size);
    request.pagination = &page;
    query_pack(query, "/cosmos.staking.v1beta1.Query/Validators", &request.base);
}

/* Computes the addresses that the validator's consensus key can have, and returns how many (0 to
 * 2). All key types use SHA-256, except secp256k1, whose address is derived like an account's. */
static int derive_consensus_addresses(const Cosmos__StakingValidator *validator,
                                      struct arena *arena, uint8_t addresses[2][EVP_MAX_MD_SIZE])
{
    const Cosmos__Any *any = validator->consensus_pubkey;
    Cosmos__PubKey *key = any ? bounded_unpack(arena, &cosmos__pub_key__descriptor, any->value.data,
                                               any->value.len, "consensus_pubkey", NULL)
                              : NULL;
    if (!key || key->key.len == 0 ||
        !EVP_Digest(key->key.data, key->key.len, addresses[0], NULL, EVP_sha256(), NULL))
        return 0;
    if (key->key.len != ACCOUNT_PUBLIC_SIZE)
        return 1;
    account_address(key->key.data, addresses[1]);
    return 2;
}

#define BOND_STATUS_BONDED 3

static void copy_operator_info(const Cosmos__StakingValidator *one, struct query_operators *out)
{
    out->found = true;
    out->jailed = one->jailed;
    out->is_bonded = one->status == BOND_STATUS_BONDED;
    QUERY_SAY(one->operator_address, out->address);
    if (one->description)
        QUERY_SAY(one->description->moniker, out->moniker);
}

bool query_operators_read(const uint8_t *bytes, size_t size, const uint8_t *wanted,
                          query_named *named, void *owner, struct query_operators *out,
                          struct fault *fault)
{
    struct arena arena;
    uint8_t addresses[2][EVP_MAX_MD_SIZE];
    Cosmos__QueryStakingValidatorsResponse *reply =
        query_unpack(&arena, &cosmos__query_staking_validators_response__descriptor, bytes, size,
                     "validators", fault);
    *out = (struct query_operators){0};
    bool good = reply && query_next_key(reply->pagination, out->next_key, &out->next_key_size,
                                        "validators", fault);
    for (size_t i = 0; good && i < reply->n_validators; i++) {
        struct query_operators one = {0};
        int count = derive_consensus_addresses(reply->validators[i], &arena, addresses);
        copy_operator_info(reply->validators[i], &one);
        for (int a = 0; a < count; a++) {
            if (named)
                named(owner, addresses[a], one.moniker);
            if (wanted && !out->found && memcmp(addresses[a], wanted, ADDRESS_SIZE) == 0)
                copy_operator_info(reply->validators[i], out);
        }
    }
    arena_end(&arena);
    return good;
}

void query_program(struct query *query)
{
    *query = (struct query){.path = "/cosmos.base.tendermint.v1beta1.Service/GetNodeInfo"};
}

bool query_program_read(const uint8_t *bytes, size_t size, char program[QUERY_PROGRAM_MAX],
                        struct fault *fault)
{
    static const char usual[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    struct arena arena;
    Cosmos__GetNodeInfoResponse *reply = query_unpack(
        &arena, &cosmos__get_node_info_response__descriptor, bytes, size, "node info", fault);
    *program = '\0';
    if (reply && reply->application_version &&
        reply->application_version->app_name.len < QUERY_PROGRAM_MAX)
        query_name(&reply->application_version->app_name, program, QUERY_PROGRAM_MAX);
    if (program[strspn(program, usual)] != '\0' || *program == '-')
        *program = '\0';
    arena_end(&arena);
    return reply != NULL;
}
