/* Imitates what a node of CometBFT 0.38 does with a remote signer. The devnet's node always signs
 * by itself; its signer counts as away while the file `signer-away` is in its home.
 *
 *     away at the start     the node exits with status 1 after 3 s, before it opens its RPC
 *     lost later            it takes no blocks, keeps answering, logs a timeout every 3 s, and does
 *                           not stop for SIGTERM, until the signer is back
 *     priv_validator_laddr = "unix://PATH"
 *                           it leaves that socket behind, and does not start while the socket is there */
#ifndef STAGGER_SIM_DEVNET_NODE_REMOTE_SIGNER_H
#define STAGGER_SIM_DEVNET_NODE_REMOTE_SIGNER_H

#include "proto/base/fault.h"

#define REMOTE_SIGNER_TIMEOUT_MS 3000

bool remote_signer_is_away(const char *home);

/* Listens for the signer, and waits for it. Returns false with the line that a real node logs. */
MUST_CHECK bool remote_signer_await(const char *home, struct fault *fault);

#endif
