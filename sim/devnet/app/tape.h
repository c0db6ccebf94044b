/* Serializes structs to bytes and back. One function goes through the fields of a struct, and the
 * tape's mode decides whether they are written or read. Numbers are big-endian.
 *
 *     static void put_vote(struct tape *t, struct vote *vote)
 *     {
 *         tape_bytes(t, vote->signature, sizeof vote->signature, "signature");
 *     }
 *
 * After an invalid value, reading continues with zeros, and `wrong` names the field.
 */
#ifndef STAGGER_SIM_DEVNET_APP_TAPE_H
#define STAGGER_SIM_DEVNET_APP_TAPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tape {
    uint8_t *out;      /* the buffer to write to; NULL: only count the bytes */
    const uint8_t *in; /* the buffer to read from; NULL: writing */
    size_t at, size;   /* size: of `in` */
    const char *wrong; /* the first field with a wrong value; NULL: none */
};

/* Marks the tape as failed at this field, unless an earlier field has failed. */
void tape_wrong(struct tape *t, const char *field);

/* Reads or writes `size` raw bytes. If the input is too short or the tape has failed, `bytes` is
 * zeroed. */
void tape_bytes(struct tape *t, void *bytes, size_t size, const char *field);

/* Reads or writes an unsigned number of `bytes` bytes. Reading a value above `max` fails the
 * tape. */
void tape_number(struct tape *t, uint64_t *value, int bytes, uint64_t max, const char *field);

/* Reads or writes a 32-bit variable like tape_number(). */
void tape_small(struct tape *t, uint32_t *value, int bytes, uint32_t max, const char *field);

/* Reads or writes an int64_t as 8 bytes. Reading fails if its bits, as an unsigned number, exceed
 * `max`. */
void tape_signed(struct tape *t, int64_t *value, uint64_t max, const char *field);

/* Reads or writes a bool as one byte, which must be 0 or 1. */
void tape_flag(struct tape *t, bool *value, const char *field);

#endif
