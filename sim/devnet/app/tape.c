/* Reads and writes the fields of a struct on a tape of bytes. */
#include "sim/devnet/app/tape.h"

#include <string.h>

void tape_wrong(struct tape *t, const char *field)
{
    t->wrong = t->wrong ? t->wrong : field;
}

void tape_bytes(struct tape *t, void *bytes, size_t size, const char *field)
{
    if (t->in && t->size - t->at < size)
        tape_wrong(t, field);
    if (t->wrong) {
        memset(bytes, 0, size);
        return;
    }
    if (t->in && size)
        memcpy(bytes, t->in + t->at, size);
    else if (t->out && size)
        memcpy(t->out + t->at, bytes, size);
    t->at += size;
}

void tape_number(struct tape *t, uint64_t *value, int bytes, uint64_t max, const char *field)
{
    uint8_t digits[8];
    for (int i = 0; i < bytes; i++)
        digits[i] = (uint8_t)(*value >> (8 * (bytes - 1 - i)));
    tape_bytes(t, digits, (size_t)bytes, field);
    if (!t->in)
        return;
    *value = 0;
    for (int i = 0; i < bytes; i++)
        *value = *value << 8 | digits[i];
    if (*value > max) {
        tape_wrong(t, field);
        *value = 0;
    }
}

void tape_small(struct tape *t, uint32_t *value, int bytes, uint32_t max, const char *field)
{
    uint64_t wide = *value;
    tape_number(t, &wide, bytes, max, field);
    *value = (uint32_t)wide;
}

void tape_signed(struct tape *t, int64_t *value, uint64_t max, const char *field)
{
    uint64_t bits = (uint64_t)*value;
    tape_number(t, &bits, 8, max, field);
    *value = (int64_t)bits;
}

void tape_flag(struct tape *t, bool *value, const char *field)
{
    uint32_t byte = *value;
    tape_small(t, &byte, 1, 1, field);
    *value = byte == 1;
}
