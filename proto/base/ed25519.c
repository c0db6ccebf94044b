/* Verifies ed25519 signatures with libsodium, by RFC 8032 first and then by ZIP-215. */
#include "proto/base/ed25519.h"

#include <sodium.h>
#include <string.h>

#define POINT crypto_core_ed25519_BYTES
#define SCALAR crypto_core_ed25519_SCALARBYTES

static const uint8_t identity[POINT] = {1};

/* Computes 8P, which has a unique encoding and lies in the group of the base point. Returns
 * false if the bytes are not a point. */
static bool multiply_by_cofactor(uint8_t out[POINT], const uint8_t point[POINT])
{
    memcpy(out, point, POINT);
    for (int i = 0; i < 3; i++)
        if (crypto_core_ed25519_add(out, out, out) != 0)
            return false;
    return true;
}

/* Multiplies a point by a scalar. Handles the identity itself, because libsodium refuses it as
 * input and as result. */
static bool multiply_point(uint8_t out[POINT], const uint8_t scalar[SCALAR],
                           const uint8_t point[POINT])
{
    memcpy(out, identity, POINT);
    return sodium_is_zero(scalar, SCALAR) || memcmp(point, identity, POINT) == 0 ||
           crypto_scalarmult_ed25519_noclamp(out, scalar, point) == 0;
}

static bool multiply_base_point(uint8_t out[POINT], const uint8_t scalar[SCALAR])
{
    memcpy(out, identity, POINT);
    return sodium_is_zero(scalar, SCALAR) ||
           crypto_scalarmult_ed25519_base_noclamp(out, scalar) == 0;
}

/* Returns whether the scalar is below the order of the group. */
static bool is_scalar_reduced(const uint8_t scalar[SCALAR])
{
    uint8_t wide[crypto_core_ed25519_NONREDUCEDSCALARBYTES] = {0}, reduced[SCALAR];
    memcpy(wide, scalar, SCALAR);
    crypto_core_ed25519_scalar_reduce(reduced, wide);
    return memcmp(reduced, scalar, SCALAR) == 0;
}

/* Computes k = SHA-512(R, A, message) modulo the order of the group. */
static void compute_challenge(uint8_t k[SCALAR], const uint8_t *key, const uint8_t *signature,
                              const uint8_t *message, size_t size)
{
    crypto_hash_sha512_state state;
    uint8_t hash[crypto_hash_sha512_BYTES];
    crypto_hash_sha512_init(&state);
    crypto_hash_sha512_update(&state, signature, POINT);
    crypto_hash_sha512_update(&state, key, ED25519_KEY_SIZE);
    crypto_hash_sha512_update(&state, message, size);
    crypto_hash_sha512_final(&state, hash);
    crypto_core_ed25519_scalar_reduce(k, hash);
}

/* Verifies a signature by the rule of ZIP-215: 8sB = 8R + 8kA. */
static bool verify_zip215(const uint8_t *key, const uint8_t *signature, const uint8_t *message,
                          size_t size)
{
    const uint8_t *r = signature, *s = signature + POINT;
    uint8_t k[SCALAR], left[POINT], right[POINT], signer[POINT], part[POINT], sum[POINT];
    compute_challenge(k, key, signature, message, size);
    return is_scalar_reduced(s) && multiply_base_point(left, s) &&
           multiply_by_cofactor(left, left) && multiply_by_cofactor(right, r) &&
           multiply_by_cofactor(signer, key) && multiply_point(part, k, signer) &&
           crypto_core_ed25519_add(sum, right, part) == 0 && memcmp(sum, left, POINT) == 0;
}

bool ed25519_verify(const uint8_t key[ED25519_KEY_SIZE],
                    const uint8_t signature[ED25519_SIGNATURE_SIZE], const uint8_t *message,
                    size_t size)
{
    /* RFC 8032 is tried first: it accepts what honest signers make, and is ten times as fast. */
    return crypto_sign_verify_detached(signature, message, size, key) == 0 ||
           verify_zip215(key, signature, message, size);
}
