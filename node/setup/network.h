/* What a node's RPC says of its chain. It is asked when it listens on this host alone (127.0.0.1, ::1, localhost), or when the
 * operator has named it: nobody else hears of `stagger setup`. */
#ifndef STAGGER_NODE_SETUP_NETWORK_H
#define STAGGER_NODE_SETUP_NETWORK_H

#include "node/settings/settings.h"
#include "node/setup/host.h"

struct network {
    bool answers, catching_up, in_set;
    char chain_id[64];   /* "" when it did not answer */
    char kind[16];       /* a choice of chain.kind; "": not known */
    char why[FAULT_MAX]; /* it did not answer, or was not asked */
};

/* Queries the node at `url` ("": none) for its chain. `named` means that the operator has specified
 * the URL. */
void network_ask(const char *url, bool named, struct network *network);

/* Returns whether the URLs are equal, or are loopback URLs with the same port. */
bool network_same_url(const char *one, const char *other);

/* Whether the account that signs owns the validator that this node signs for; nothing is asked for that needs a passphrase. A
 * chain that has not heard of either yet gives a note, and so does one that could not be asked. */
enum network_account { ACCOUNT_FITS, ACCOUNT_UNSURE, ACCOUNT_WRONG };
enum network_account network_account(const struct settings *settings, struct fault *fault);

/* Guesses the kind of chain from the node's genesis or binary, for a node that does not answer. */
void network_guess(const struct host *host, const struct host_node *node, struct network *network);

#endif
