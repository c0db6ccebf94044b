/* Verifies the signatures of validators by the same rules as the chain.
 *
 * CometBFT 0.34 and 0.37 require sB = R + kA in the encoding of RFC 8032. From 0.38 the rule is
 * ZIP-215: 8sB = 8R + 8kA, with points in any encoding, so that single and batch verification
 * agree. ZIP-215 accepts everything that the first rule accepts, so it serves for all versions. An
 * honest signer never makes a signature on which the two differ.
 *
 * Both rules require s to be below the group's order, so that a second signature cannot be derived
 * from a first.
 */
#ifndef STAGGER_PROTO_ED25519_H
#define STAGGER_PROTO_ED25519_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define ED25519_KEY_SIZE 32
#define ED25519_SIGNATURE_SIZE 64

MUST_CHECK bool ed25519_verify(const uint8_t key[ED25519_KEY_SIZE],
                               const uint8_t signature[ED25519_SIGNATURE_SIZE],
                               const uint8_t *message, size_t size);

#endif
