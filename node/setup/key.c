/* Imports the account's key into the key store, encrypted with a generated passphrase. */
#include "node/setup/key.h"

#include <openssl/rand.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/base/disk.h"
#include "node/base/prompt.h"
#include "node/keys/passphrase.h"
#include "node/setup/install.h"
#include "node/setup/access.h"
#include "proto/base/encoding.h"

#define KEY_NAME "validator"
#define PASSPHRASE_SIZE 32 /* random bytes */

void key_choose_name(const struct host *host, const char *directory, char out[65])
{
    char (*names)[KEYS_NAME_MAX + 1] = NULL;
    size_t count = 0;
    ACCESS_ENTER(resolved, host, directory);
    bool good = keys_names(resolved.path, &names, &count, NULL);
    snprintf(out, 65, "%s", good && count == 1 ? names[0] : KEY_NAME);
    free(names);
}

bool key_is_in_store(const struct key_place *place)
{
    char path[HOST_PATH_MAX];
    snprintf(path, sizeof path, "%.3000s/%.64s.key", place->directory, place->name);
    return host_has_path(&place->directory_host, path);
}

bool key_read(const char *option, const char *from, const struct hd_path *path,
              struct secret_key *key, enum keys_text *kind, struct fault *fault)
{
    struct secret text SECRET_WIPED = SECRET_NONE;
    bool good;
    if (strcmp(from, KEY_STDIN) == 0)
        good = secret_read_stream("standard input", STDIN_FILENO, SECRET_TEXT_MAX, SECRET_TEXT,
                                  &text, fault);
    else if (strcmp(from, KEY_TERMINAL) == 0)
        good = prompt_line("Mnemonic or private key (not shown): ", false, &text, fault);
    else
        good = secret_read_file(option, from, SECRET_TEXT_MAX, SECRET_TEXT, &text, fault);
    return good && keys_from_text(text.bytes, text.size, path, key, kind, fault);
}

/* Writes a random passphrase to its file, unless that exists. */
static bool create_passphrase_file(const struct key_place *place, struct fault *fault)
{
    uint8_t bytes[PASSPHRASE_SIZE];
    char text[HEX_TEXT(PASSPHRASE_SIZE) + 1];
    if (host_has_path(&place->passphrase_host, place->passphrase_file))
        return true;
    if (RAND_bytes(bytes, sizeof bytes) != 1)
        return fault_set(fault, "the system provides no random numbers");
    hex_encode(bytes, sizeof bytes, text);
    memcpy(text + sizeof text - 2, "\n", 2);
    bool good = conf_replace_file(&place->passphrase_host, place->passphrase_file, text,
                                  &place->owner, NULL, fault);
    OPENSSL_cleanse(bytes, sizeof bytes);
    OPENSSL_cleanse(text, sizeof text);
    return good;
}

/* Fails unless the key that the store has under this name is the same as `key`. */
static bool check_stored_key_matches(const struct key_place *place, const struct secret_key *key,
                                     struct fault *fault)
{
    uint8_t public_key[ACCOUNT_PUBLIC_SIZE];
    struct sealed_key sealed;
    ACCESS_ENTER(resolved, &place->directory_host, place->directory);
    return (disk_allows(resolved.path, R_OK) || disk_fault(place->directory, fault)) &&
           keys_load(resolved.path, place->name, &sealed, fault) &&
           ((account_public(key->bytes, public_key) &&
             memcmp(public_key, sealed.public_key, sizeof public_key) == 0) ||
            fault_set(fault,
                      "--import: a different key is already called %s; choose a name for this one "
                      "with --key",
                      place->name));
}

/* Reads the key for --import from a file, standard input or the terminal. A mnemonic uses the
 * default HD path. */
static bool read_imported_key(const char *from, struct secret_key *key, struct fault *fault)
{
    struct hd_path path;
    enum keys_text kind;
    if (!hd_path_read(HD_PATH, &path, fault))
        return false;
    if (strcmp(from, KEY_STDIN) == 0 || strcmp(from, KEY_TERMINAL) == 0)
        return key_read("--import", from, &path, key, &kind, fault);
    ACCESS_ENTER(resolved, NULL, from);
    return key_read("--import", resolved.path, &path, key, &kind, fault);
}

static bool read_passphrase(const struct key_place *place, struct secret *passphrase,
                            struct fault *fault)
{
    ACCESS_ENTER(resolved, &place->passphrase_host, place->passphrase_file);
    struct passphrase_source source = {.file = resolved.path, .fd = -1};
    return (disk_allows(resolved.path, R_OK) || disk_fault(place->passphrase_file, fault)) &&
           passphrase_read(&source, PASSPHRASE_SEALS, place->name, passphrase, fault);
}

/* Writes the encrypted key to the store. The folder becomes the agent's first, and then its user
 * writes the key. */
static bool save_key(const struct key_place *place, const struct sealed_key *sealed,
                     struct fault *fault)
{
    struct conf_owner owner = place->owner;
    owner.mode = 0700;
    if (!install_folder(&place->directory_host, place->directory, &owner, fault))
        return false;
    (void)install_set_rights(&place->directory_host, place->directory, &owner);
    ACCESS_ENTER(resolved, &place->directory_host, place->directory);
    return (disk_allows(resolved.path, W_OK) || disk_fault(place->directory, fault)) &&
           keys_save(resolved.path, sealed, fault);
}

/* Reads the key to import. Fails if a different one has its name in the store. */
static bool read_key_for_place(const struct key_place *place, const char *from,
                               struct secret_key *key, struct fault *fault)
{
    secret_guard();
    return keys_name_check(place->name, fault) && read_imported_key(from, key, fault) &&
           (!key_is_in_store(place) || check_stored_key_matches(place, key, fault));
}

bool key_check_import(const struct key_place *place, const char *from, struct fault *fault)
{
    struct secret_key key SECRET_KEY_WIPED = {{0}};
    return read_key_for_place(place, from, &key, fault);
}

bool key_import_into_store(const struct key_place *place, const char *from, bool *changed,
                           struct fault *fault)
{
    struct secret passphrase SECRET_WIPED = SECRET_NONE;
    struct secret_key key SECRET_KEY_WIPED = {{0}};
    struct sealed_key sealed;
    if (!read_key_for_place(place, from, &key, fault))
        return false;
    if (key_is_in_store(place))
        return true;
    *changed = true;
    return create_passphrase_file(place, fault) && read_passphrase(place, &passphrase, fault) &&
           keys_seal(place->name, &key, passphrase.bytes, KEYS_COST, &sealed, fault) &&
           save_key(place, &sealed, fault);
}
