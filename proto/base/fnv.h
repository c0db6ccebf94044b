/* Computes FNV-1a hashes. Their values are stored in files, so they must never change. */
#ifndef STAGGER_PROTO_BASE_FNV_H
#define STAGGER_PROTO_BASE_FNV_H

#include <stddef.h>
#include <stdint.h>

#define FNV_BASIS UINT64_C(0xcbf29ce484222325) /* the hash of nothing */
#define FNV32_BASIS UINT32_C(0x811c9dc5)

static inline uint64_t fnv_add_with_prime(uint64_t hash, const uint8_t *bytes, size_t size,
                                          uint64_t prime)
{
    for (size_t i = 0; i < size; i++)
        hash = (hash ^ bytes[i]) * prime;
    return hash;
}

/* Returns the hash of what `hash` stands for, followed by these bytes. */
static inline uint64_t fnv_add(uint64_t hash, const void *bytes, size_t size)
{
    return fnv_add_with_prime(hash, bytes, size, UINT64_C(0x100000001b3));
}

/* Does the same with 32 bits. */
static inline uint32_t fnv32_add(uint32_t hash, const void *bytes, size_t size)
{
    return (uint32_t)fnv_add_with_prime(hash, bytes, size, 0x1000193);
}

#endif
