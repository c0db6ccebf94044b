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

/* What a store's key is called: its only one's name, else "validator". */
void key_name(const struct host *host, const char *directory, char out[65]);

bool key_is_there(const struct key_place *place);

/* The mnemonic or raw key in a file, which `option` has named, or from KEY_STDIN or KEY_TERMINAL. */
MUST_CHECK bool key_read(const char *option, const char *from, const struct hd_path *path,
                         struct secret_key *key, enum keys_text *kind, struct fault *fault);

/* *changed stays as it is when the store has this key already. A fault when it has another one of that name. */
MUST_CHECK bool key_import(const struct key_place *place, const char *from, bool *changed,
                           struct fault *fault);

#endif
