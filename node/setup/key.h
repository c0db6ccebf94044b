/* Imports the account's key into the key store. A mnemonic or raw key is encrypted with a
 * generated passphrase.
 *
 *     FILE, standard input, terminal --> sealed with PASSPHRASE_FILE, which is made when it is not there --> KEYS_DIR/NAME.key
 */
#ifndef STAGGER_NODE_SETUP_KEY_H
#define STAGGER_NODE_SETUP_KEY_H

#include "node/keys/hd.h"
#include "node/keys/keys.h"
#include "node/setup/conf.h"

#define KEY_STDIN "-"
#define KEY_TERMINAL "" /* it is asked for there */

struct key_place {
    const char *directory, *passphrase_file;
    struct host directory_host, passphrase_host; /* with the user who has named each */
    const char *name;
    struct conf_owner owner; /* of all that is made */
};

/* Writes the name of the store's only key, or else "validator". */
void key_choose_name(const struct host *host, const char *directory, char out[65]);

/* Returns whether the key store has a key with the name in `place`. */
bool key_is_in_store(const struct key_place *place);

/* Reads a mnemonic or raw key from `from`: a file, KEY_STDIN or KEY_TERMINAL. A mnemonic is derived
 * along `path`. `option` names the source in messages. */
MUST_CHECK bool key_read(const char *option, const char *from, const struct hd_path *path,
                         struct secret_key *key, enum keys_text *kind, struct fault *fault);

/* Makes the checks of key_import_into_store(), and writes nothing. */
MUST_CHECK bool key_check_import(const struct key_place *place, const char *from,
                                 struct fault *fault);

/* Reads a mnemonic or private key from `from` (a file's path, KEY_STDIN or KEY_TERMINAL), and saves
 * it encrypted in the key store, creating the passphrase file if needed. Sets *changed unless the
 * store has that key already. Fails if a different key has its name. */
MUST_CHECK bool key_import_into_store(const struct key_place *place, const char *from,
                                      bool *changed, struct fault *fault);

#endif
