/* Rewrites a genesis so that the local test nodes are its validators. Their keys replace those of
 * as many active validators, and all others leave the set. A replaced key or its address is also
 * replaced everywhere else in the state. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/edit.h"
#include "node/genesis/text.h"
#include "node/genesis/trial_home.h"
#include "proto/base/bech32.h"
#include "proto/base/encoding.h"

#include <openssl/evp.h>

#define ADDRESS 20
#define WORD_MAX 96 /* characters of an address or a key */
#define OPERATOR "valoper"

/* Where a kind of chain keeps its validators, and what their records contain in canonical JSON. */
struct validator_format {
    const char *module, *list, *operator, * key;
    const char *signs;    /* a record with this text is in the set */
    const char *in, *out; /* replacing `in` by `out` removes it from the set */
    const char *powers;   /* the list of powers by operator; NULL if the state has none */
};

static const struct validator_format formats[] = {
    {"customstaking", "validators", "val_key", "pub_key", "\"status\":\"ACTIVE\"",
     "\"status\":\"ACTIVE\"", "\"status\":\"INACTIVE\"", NULL},
    {"staking", "validators", "operator_address", "consensus_pubkey",
     "\"status\":\"BOND_STATUS_BONDED\"", "\"jailed\":false", "\"jailed\":true",
     "last_validator_powers"},
    /* In DCL, each validator has the power 10 or none. */
    {"validator", "validatorList", "owner", "pubKey", "\"power\":10,", "\"power\":10,",
     "\"power\":0,", "lastValidatorPowerList"},
};

struct swap {
    char old[WORD_MAX], new[WORD_MAX]; /* of one length */
};

struct swaps {
    const struct validator_format *format;
    const struct trial *trial;
    struct swap list[2 * TRIAL_NODES_MAX];
    char operators[TRIAL_NODES_MAX][WORD_MAX];
    size_t count;
    unsigned taken; /* validators that have been given a local node's key */
    struct text validators, powers;
    const struct state_sink *sink;
};

/* --- the validators --- */

/* Writes the bech32 address of a base64 public key, with this prefix, into `text`. */
static bool encode_consensus_address(const char *key, const char *prefix,
                                     char text[BECH32_TEXT_MAX])
{
    uint8_t bytes[64], hash[EVP_MAX_MD_SIZE];
    size_t size;
    return base64_decode(key, strlen(key), bytes, sizeof bytes, &size) &&
           EVP_Digest(bytes, size, hash, NULL, EVP_sha256(), NULL) == 1 &&
           bech32_encode(prefix, hash, ADDRESS, text);
}

/* Registers that `old` is replaced by `new` throughout the state. Returns false unless they have
 * the same length and fit. */
static bool add_replacement(struct swaps *swaps, const char *old, const char *new)
{
    struct swap *swap = &swaps->list[swaps->count];
    if (strlen(old) != strlen(new) || strlen(old) >= sizeof swap->old)
        return false;
    snprintf(swap->old, sizeof swap->old, "%s", old);
    snprintf(swap->new, sizeof swap->new, "%s", new);
    swaps->count++;
    return true;
}

/* Registers the replacement of this validator's consensus key and address by those of the next
 * local node. Returns false if the record is not as expected. */
static bool take_over_validator(struct swaps *swaps, const char *record)
{
    struct text_member key;
    char old[WORD_MAX], prefix[WORD_MAX], was[BECH32_TEXT_MAX], is[BECH32_TEXT_MAX];
    char *operator= swaps->operators[swaps->taken];
    const char *new = swaps->trial->nodes[swaps->taken].key;
    if (!text_copy_string(record, swaps->format->operator, operator, WORD_MAX) ||
        !text_find_member(record, swaps->format->key, &key) ||
        !text_copy_string(key.value, "key", old, sizeof old) || !strstr(operator, OPERATOR))
        return false;
    snprintf(prefix, sizeof prefix, "%.*svalcons",
             (int)(strstr(operator, OPERATOR) - operator), operator);
    return encode_consensus_address(old, prefix, was) &&
           encode_consensus_address(new, prefix, is) && add_replacement(swaps, old, new) &&
           add_replacement(swaps, was, is);
}

/* Appends a validator's record to swaps->validators. An active one gets the key of the next local
 * test node, while any is left; every other record is edited to take it out of the set. */
static bool on_validator_record(void *owner, uint64_t index, const char *text, size_t size)
{
    struct swaps *swaps = owner;
    const struct validator_format *format = swaps->format;
    const char *in = strstr(text, format->in);
    text_append_bytes(&swaps->validators, index ? "," : "[", 1);
    if (strstr(text, format->signs) && in && swaps->taken < swaps->trial->count &&
        take_over_validator(swaps, text)) {
        swaps->taken++;
        in = NULL;
    }
    text_append_bytes(&swaps->validators, text, in ? (size_t)(in - text) : size);
    if (in)
        text_append_format(&swaps->validators, "%s%s", format->out, in + strlen(format->in));
    return true;
}

/* Appends a record of the state's list of voting powers to swaps->powers, if its validator has got
 * the key of a local test node. */
static bool on_power_record(void *owner, uint64_t index, const char *text, size_t size)
{
    struct swaps *swaps = owner;
    (void)index;
    for (unsigned i = 0; i < swaps->taken; i++)
        if (strstr(text, swaps->operators[i])) {
            text_append_bytes(&swaps->powers, swaps->powers.size ? "," : "[", 1);
            text_append_bytes(&swaps->powers, text, size);
        }
    return true;
}

/* --- the rest of the state --- */

/* Forwards a piece of the state to the real sink with keys and addresses replaced. Each piece holds
 * whole values, so no key is split. */
static bool write_with_replacements(void *owner, const char *text, size_t size)
{
    struct swaps *swaps = owner;
    char *copy = NULL;
    for (size_t i = 0; i < swaps->count; i++) {
        const struct swap *swap = &swaps->list[i];
        size_t length = strlen(swap->old);
        for (size_t at = 0;; at += length) {
            const char *from = copy ? copy : text,
                       *found = memmem(from + at, size - at, swap->old, length);
            if (!found)
                break;
            at = (size_t)(found - from);
            if (!copy && !(copy = malloc(size)))
                return false;
            if (from == text)
                memcpy(copy, text, size);
            memcpy(copy + at, swap->new, length);
        }
    }
    bool ok = swaps->sink->write(swaps->sink->owner, copy ? copy : text, size);
    free(copy);
    return ok;
}

/* Returns app_state.`module`.`name` if that is a list with records, or else NULL. */
static const struct state_part *find_nonempty_list(struct state *genesis, const char *module,
                                                   const char *name)
{
    const struct state_part *modules = state_find(state_root(genesis), "app_state");
    const struct state_part *list = state_find(state_find(modules, module), name);
    return list && list->kind == '[' && list->size > strlen("[]") ? list : NULL;
}

/* Writes the genesis with the local nodes as its only active validators, and lowers trial->count to
 * their number. Fails if it has no active validator. */
static bool write_with_local_validators(struct trial *trial, struct state *genesis,
                                        struct swaps *swaps, struct fault *fault)
{
    const struct validator_format *format = swaps->format;
    const struct state_records validators = {on_validator_record, swaps},
                               powers = {on_power_record, swaps};
    const struct state_part *set =
        format->powers ? find_nonempty_list(genesis, format->module, format->powers) : NULL;
    const struct state_sink sink = {write_with_replacements, swaps};
    char place[2][WORD_MAX];
    if (!state_records(genesis, find_nonempty_list(genesis, format->module, format->list),
                       &validators, fault) ||
        (set && !state_records(genesis, set, &powers, fault)))
        return false;
    if (swaps->taken == 0)
        return fault_set(
            fault, "module %s, field %s: none of them is active, so the chain could make no blocks",
            format->module, format->list);
    trial->count = swaps->taken;
    text_append_bytes(&swaps->validators, "]", 1);
    text_append_bytes(&swaps->powers, swaps->powers.size ? "]" : "[]", swaps->powers.size ? 1 : 2);
    snprintf(place[0], WORD_MAX, "app_state.%s.%s", format->module, format->list);
    snprintf(place[1], WORD_MAX, "app_state.%s.%s", format->module, set ? format->powers : "");
    /* CometBFT's own list of validators is optional, so it is removed. */
    const struct edit edits[] = {{"validators", NULL},
                                 {"consensus.validators", NULL},
                                 {place[0], swaps->validators.bytes},
                                 {place[1], swaps->powers.bytes}};
    if (swaps->validators.failed || swaps->powers.failed)
        return fault_set(fault, "out of memory");
    return edit_write_state(genesis, edits, set ? 4 : 3, &sink, fault);
}

bool trial_write_state(struct trial *trial, struct state *genesis, const struct state_sink *sink,
                       struct fault *fault)
{
    struct swaps swaps = {.trial = trial, .sink = sink};
    for (size_t i = 0; i < sizeof formats / sizeof *formats && !swaps.format; i++)
        if (find_nonempty_list(genesis, formats[i].module, formats[i].list))
            swaps.format = &formats[i];
    trial->blocks = swaps.format != NULL;
    bool ok = trial->blocks ? write_with_local_validators(trial, genesis, &swaps, fault)
                            : state_write(genesis, state_root(genesis), sink, fault);
    free(swaps.validators.bytes);
    free(swaps.powers.bytes);
    return ok;
}
