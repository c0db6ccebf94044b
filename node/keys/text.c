#include "node/keys/keys.h"

#include <ctype.h>
#include <openssl/crypto.h>
#include <string.h>

#include "node/keys/hd.h"
#include "node/keys/mnemonic.h"
#include "proto/base/encoding.h"
#include "proto/base/text.h"

#define ARMOUR "-----BEGIN"

/* What people have at hand that looks like a key. */
static bool foreign_refuse(const char *text, struct fault *fault)
{
    if (!*text)
        return fault_set(fault, "the key: is empty; expected a mnemonic or 64 hex digits");
    if (text_starts_with(text, ARMOUR))
        return fault_set(
            fault,
            "the key: is an armoured export in an encrypted format; export it with `sekaid keys "
            "export NAME --unarmored-hex --unsafe` (on DCL with dcld) and import what that prints");
    if (text_starts_with(text, "{"))
        return fault_set(fault,
                         "the key: is JSON; expected a mnemonic or 64 hex digits of an account key "
                         "(a node's priv_validator_key.json holds a different kind of key)");
    return true;
}

static bool raw_read(const char *text, struct secret_key *key, struct fault *fault)
{
    uint8_t public_key[ACCOUNT_PUBLIC_SIZE];
    bool marked = text_starts_with(text, "0x") || text_starts_with(text, "0X");
    const char *digits = text + (marked ? 2 : 0);
    size_t count = strlen(digits);
    for (size_t i = 0; i < count; i++)
        if (!isxdigit((unsigned char)digits[i]))
            return fault_set(
                fault,
                "the key: character %zu is not a hex digit; expected 64 hex digits, or a mnemonic "
                "with blanks between its words",
                i + 1 + (marked ? 2 : 0));
    if (count != 2 * sizeof key->bytes)
        return fault_set(fault, "the key: has %zu hex digits; expected 64", count);
    bool good = hex_decode(digits, count, key->bytes, sizeof key->bytes) &&
                account_public(key->bytes, public_key);
    if (!good)
        return fault_set(fault, "the key: is not valid: zero, or not below the order of secp256k1");
    return true;
}

static bool mnemonic_take(const char *text, const struct hd_path *path, struct secret_key *key,
                          struct fault *fault)
{
    struct mnemonic mnemonic MNEMONIC_WIPED;
    uint8_t seed[MNEMONIC_SEED_SIZE];
    if (!path)
        return fault_set(
            fault,
            "the key: is not 64 hex digits; to import a mnemonic, run `stagger keys import`");
    if (!mnemonic_read(text, strlen(text), &mnemonic, fault))
        return false;
    mnemonic_seed(&mnemonic, "", seed);
    bool good = hd_derive(seed, sizeof seed, path, key, fault);
    OPENSSL_cleanse(seed, sizeof seed);
    return good;
}

bool keys_from_text(const char *text, size_t size, const struct hd_path *path,
                    struct secret_key *key, enum keys_text *kind, struct fault *fault)
{
    struct secret clean SECRET_WIPED = SECRET_NONE;
    secret_create(&clean, size);
    memcpy(clean.bytes, text, size);
    clean.size = size;
    if (!secret_tidy("the key", SECRET_TEXT, &clean, fault))
        return false;
    if (!foreign_refuse(clean.bytes, fault))
        return false;
    *kind = strpbrk(clean.bytes, " \t\n\v\f\r") ? KEYS_TEXT_MNEMONIC : KEYS_TEXT_RAW;
    bool good = *kind == KEYS_TEXT_MNEMONIC ? mnemonic_take(clean.bytes, path, key, fault)
                                            : raw_read(clean.bytes, key, fault);
    if (!good)
        secret_key_wipe(key);
    return good;
}
