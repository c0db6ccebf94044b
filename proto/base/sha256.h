/* Computes the SHA-256 hash of bytes in memory. */
#ifndef STAGGER_PROTO_BASE_SHA256_H
#define STAGGER_PROTO_BASE_SHA256_H

#include <assert.h>

#include <openssl/evp.h>

#include "coord/units.h"

static inline void sha256_compute(const void *bytes, size_t size, uint8_t hash[HASH_SIZE])
{
    int is_done = EVP_Digest(bytes, size, hash, NULL, EVP_sha256(), NULL);
    assert(is_done == 1);
}

#endif
