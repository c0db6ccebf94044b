#include "proto/message/internal.h"

#include <stdbool.h>
#include <string.h>

#include "proto/message/wire.h"

enum { VARINT = 0, FIXED_64 = 1, BYTES = 2, FIXED_32 = 5 };
#define FIELD_MAX ((1u << 29) - 1)

static bool read_number(const uint8_t **at, const uint8_t *end, uint64_t *value)
{
    *value = 0;
    for (uint32_t shift = 0; shift < 70 && *at < end; shift += 7) {
        uint8_t byte = *(*at)++;
        if (shift < 64)
            *value |= (uint64_t)(byte & 0x7f) << shift;
        if (!(byte & 0x80))
            return shift < 63 || byte <= 1;
    }
    return false;
}

/* The message in a field of bytes, shortened too; what is none stays as it is. NULL: it is broken. */
static const uint8_t *shorten_inner(struct arena *arena,
                                    const ProtobufCMessageDescriptor *descriptor, uint32_t field,
                                    const uint8_t *bytes, size_t *size, bool only_known)
{
    const ProtobufCFieldDescriptor *known =
        protobuf_c_message_descriptor_get_field(descriptor, field);
    return known && known->type == PROTOBUF_C_TYPE_MESSAGE
               ? shorten(arena, known->descriptor, bytes, *size, size, only_known)
               : bytes;
}

uint8_t *shorten(struct arena *arena, const ProtobufCMessageDescriptor *descriptor,
                 const uint8_t *bytes, size_t size, size_t *shorter, bool only_known)
{
    static const uint8_t fixed[8] = {[FIXED_64] = 8, [FIXED_32] = 4};
    const uint8_t *at = bytes, *end = bytes + size;
    /* no field grows, and a byte more, so that empty messages have an address */
    uint8_t *out = arena_alloc(arena, size + 1), *to = out;
    while (out && at < end) {
        uint64_t tag, number = 0;
        if (!read_number(&at, end, &tag) || tag >> 3 == 0 || tag >> 3 > FIELD_MAX)
            return NULL;
        bool counted = (tag & 7) == VARINT || (tag & 7) == BYTES;
        if (counted ? !read_number(&at, end, &number) : !fixed[tag & 7])
            return NULL;
        size_t length = (tag & 7) == BYTES ? number : fixed[tag & 7], left = length;
        if (length > (size_t)(end - at))
            return NULL;
        const uint8_t *value = at;
        if (only_known &&
            !protobuf_c_message_descriptor_get_field(descriptor, (unsigned)(tag >> 3))) {
            at += length;
            continue;
        }
        if ((tag & 7) == BYTES)
            value = shorten_inner(arena, descriptor, (uint32_t)(tag >> 3), at, &left, only_known);
        if (!value)
            return NULL;
        to += wire_varint(to, tag);
        if (counted)
            to += wire_varint(to, (tag & 7) == BYTES ? left : number);
        memcpy(to, value, left);
        to += left;
        at += length;
    }
    *shorter = (size_t)(to - out);
    return out;
}
