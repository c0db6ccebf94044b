/* Asks a node's RPC about its chain. It does so only for a loopback address (127.0.0.1, ::1,
 * localhost) or one that the operator has specified, so that no other host hears of `stagger
 * setup`. */
#ifndef STAGGER_NODE_SETUP_NETWORK_H
#define STAGGER_NODE_SETUP_NETWORK_H

#include "node/settings/settings.h"
#include "node/setup/host.h"

struct network {
    bool answers, catching_up, in_set;
    char chain_id[64];        /* "" when it did not answer */
    char node_id[64];         /* its peer id; "": not told */
    char validator[41];       /* the address of its key, in hex; "": not told */
    char kind[16];            /* a choice of chain.kind; "": not known */
    char why[FAULT_MAX];      /* it did not answer, or was not asked */
    char obstacle[FAULT_MAX]; /* why its chain cannot be followed; "": nothing shows that */
};

/* Fills `network` with the chain and validator status that the node at `url` reports, or with why
 * it does not answer. `url` can be "". One that is not loopback is queried only if `named`, that
 * is, specified by the operator. */
void network_query_chain(const char *url, bool named, struct network *network);

/* Returns whether the URLs are equal, or are loopback URLs with the same port. */
bool network_is_same_url(const char *one, const char *other);

enum network_account { ACCOUNT_FITS, ACCOUNT_UNSURE, ACCOUNT_WRONG };

/* Checks that the signing account, if there is one, owns the validator for which this node signs.
 * It needs no passphrase. Returns ACCOUNT_UNSURE with a note in `fault` if the chain knows neither
 * yet, or cannot be asked. */
enum network_account network_check_account(const struct settings *settings, struct fault *fault);

/* Guesses the kind of chain from the node's genesis or binary, for a node that does not answer. */
void network_guess_chain_kind(const struct host *host, const struct host_node *node,
                              struct network *network);

#endif
