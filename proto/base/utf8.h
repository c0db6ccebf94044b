/* Finds the places at which a text in UTF-8 can be cut, even if it is not valid. */
#ifndef STAGGER_PROTO_BASE_UTF8_H
#define STAGGER_PROTO_BASE_UTF8_H

#include <stdbool.h>
#include <stddef.h>

/* Returns whether a byte continues a character, so that a text must not be cut before it. */
static inline bool utf8_is_continuation(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

/* Returns the offset of the character to which the byte at this offset belongs. */
static inline size_t utf8_find_character_start(const char *text, size_t offset)
{
    while (offset > 0 && utf8_is_continuation(text[offset]))
        offset--;
    return offset;
}

#endif
