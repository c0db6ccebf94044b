/* Chooses the "previous proposer" of a new genesis. Every validator must write the same one, so it
 * is the ACTIVE validator of KIRA with the lowest consensus address. */
#include <jansson.h>
#include <openssl/evp.h>
#include <string.h>

#include "node/genesis/update.h"
#include "proto/base/bech32.h"
#include "proto/base/encoding.h"

#define ADDRESS 20
#define OPERATOR "valoper"

struct lowest {
    uint8_t address[ADDRESS];
    char prefix[BECH32_TEXT_MAX];
    bool any;
};

/* Stores the validator's consensus address and bech32 prefix in `lowest` if it is ACTIVE and its
 * address is the lowest so far. Malformed records are skipped. */
static void keep_if_lowest(struct lowest *lowest, json_t *validator)
{
    const char *status = "", *key = "", *operator= "";
    uint8_t bytes[64], hash[EVP_MAX_MD_SIZE];
    size_t size;
    struct bech32 decoded;
    if (json_unpack(validator, "{s:s, s:s, s:{s:s}}", "status", &status, "val_key", &operator,
                    "pub_key", "key", &key) != 0 ||
        strcmp(status, "ACTIVE") != 0 ||
        !base64_decode(key, strlen(key), bytes, sizeof bytes, &size) ||
        bech32_decode(operator, strlen(operator), &decoded) ||
        !bech32_prefix_ends(&decoded, OPERATOR) ||
        EVP_Digest(bytes, size, hash, NULL, EVP_sha256(), NULL) != 1)
        return;
    if (lowest->any && memcmp(hash, lowest->address, ADDRESS) >= 0)
        return;
    lowest->any = true;
    memcpy(lowest->address, hash, ADDRESS);
    decoded.prefix[strlen(decoded.prefix) - strlen(OPERATOR)] = '\0';
    memcpy(lowest->prefix, decoded.prefix, sizeof lowest->prefix);
}

static bool on_validator_record(void *owner, uint64_t index, const char *text, size_t size)
{
    (void)index;
    json_t *validator = json_loadb(text, size, 0, NULL);
    if (validator)
        keep_if_lowest(owner, validator);
    json_decref(validator);
    return true;
}

bool update_choose_proposer(struct state *export, char address[128], struct fault *fault)
{
    struct lowest lowest = {.any = false};
    const struct state_records records = {on_validator_record, &lowest};
    const struct state_part *modules = state_find(state_root(export), "app_state");
    const struct state_part *list = state_find(state_find(modules, "customstaking"), "validators");
    char text[BECH32_TEXT_MAX];
    address[0] = '\0';
    if (!list || list->kind != '[')
        return true;
    if (!state_records(export, list, &records, fault))
        return false;
    if (lowest.any && strlen(lowest.prefix) < 60) {
        size_t length = strlen(lowest.prefix);
        snprintf(lowest.prefix + length, sizeof lowest.prefix - length, "valcons");
        if (bech32_encode(lowest.prefix, lowest.address, ADDRESS, text))
            memcpy(address, text, sizeof text);
    }
    return true;
}
