/* The account's key on its way into the store: a mnemonic or raw key is sealed with a passphrase that nobody has to think of.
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
void key_name(const struct host *host, const char *directory, char out[65]);

bool key_is_there(const struct key_place *place);

/* Reads a mnemonic or raw key from the file that `option` specifies, or from KEY_STDIN or
 * KEY_TERMINAL. */
MUST_CHECK bool key_read(const char *option, const char *from, const struct hd_path *path,
                         struct secret_key *key, enum keys_text *kind, struct fault *fault);

/* Encrypts the key in `from` into the store and sets `changed`, unless it is there already. Fails
 * if a different key has that name. */
MUST_CHECK bool key_import(const struct key_place *place, const char *from, bool *changed,
                           struct fault *fault);

#endif
