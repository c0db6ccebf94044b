/* Lots give the validators an order that anyone can compute and no one can choose.
 *
 * A lot is the SHA-256 of a prefix that all lots of a draw share, followed by the validator's
 * address:
 *
 *     tag || chain id || number, 8 bytes big-endian || what the draw adds || address
 *
 * The lowest lot comes first, and the address breaks a tie. Both draws use lots: PROTOCOL.md draws
 * new ones for each boundary, and OPEN.md for every sixteen boundaries.
 */
#ifndef STAGGER_COORD_LOTS_H
#define STAGGER_COORD_LOTS_H

#include "coord/charter.h"
#include "coord/digest.h"

struct lot {
    uint64_t place; /* sorts before the hash does; lower comes first */
    uint64_t front; /* the key's first bytes, which nearly always decide */
    uint32_t validator;
    uint8_t key[HASH_SIZE];
    const uint8_t *address; /* borrowed: ADDRESS_SIZE bytes */
};

/* The prefix that all lots of a draw share. */
struct lots {
    struct digest *digest; /* borrowed */
    uint8_t text[CHAIN_ID_MAX + HASH_SIZE + 32];
    size_t size;
};

/* Builds the prefix of a draw. `tag` has at most 24 bytes. `more` has at most HASH_SIZE, and can
 * be empty. */
struct lots lots_begin(struct digest *digest, const char *tag, const char *chain_id,
                       uint64_t number, const void *more, size_t more_size);

/* Computes the lot of a validator. The lot borrows `address`. */
struct lot lots_draw(const struct lots *lots, uint64_t place, uint32_t validator,
                     const uint8_t address[ADDRESS_SIZE]);

/* Sorts lots in place. Unlike qsort(), it never allocates memory. */
void lots_sort(struct lot *lots, uint32_t count);

#endif
