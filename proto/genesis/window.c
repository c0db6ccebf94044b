/* Buffers a sliding part of a file, and skips JSON values without parsing them. */
#include "proto/genesis/window.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/genesis/canon.h"
#include "proto/genesis/wide.h"

#define STEP ((size_t)256 << 10) /* requested when any amount will do */

bool window_begin(struct window *w, int fd, uint64_t end)
{
    *w = (struct window){.fd = fd, .end = end, .room = end < WINDOW_MIN ? (size_t)end : WINDOW_MIN};
    w->bytes = calloc(1, w->room + CANON_PAD);
    return w->bytes != NULL;
}

void window_end(struct window *w)
{
    free(w->bytes);
    *w = (struct window){.fd = -1};
}

/* Reads until the buffer is full or the window's end is reached. Returns false if a read fails
 * or the file has shrunk. */
static bool fill_window(struct window *w)
{
    while (w->size < w->room && w->base + w->size < w->end) {
        size_t wanted = w->room - w->size;
        if (wanted > w->end - w->base - w->size)
            wanted = (size_t)(w->end - w->base - w->size);
        ssize_t got = pread(w->fd, w->bytes + w->size, wanted, (off_t)(w->base + w->size));
        if (got < 0 && errno == EINTR)
            continue;
        w->error = got < 0 ? errno : 0;
        if (got <= 0)
            return false;
        w->size += (size_t)got;
    }
    return true;
}

const char *window_get(struct window *w, uint64_t at, size_t need, size_t *size)
{
    uint64_t known = w->base + w->size;
    if (at < w->base || at > known || (known - at < need && known < w->end)) {
        if (need > w->room) {
            char *more = realloc(w->bytes, need + CANON_PAD);
            if (!more) {
                w->error = ENOMEM;
                return NULL;
            }
            w->bytes = more;
            w->room = need;
        }
        bool kept = at >= w->base && at < known;
        size_t left = kept ? (size_t)(known - at) : 0;
        if (kept)
            memmove(w->bytes, w->bytes + (at - w->base), left);
        w->base = at;
        w->size = left;
        if (!fill_window(w))
            return NULL;
    }
    /* The caller can have lowered `end` since the buffer was filled. */
    known = w->base + w->size < w->end ? w->base + w->size : w->end;
    *size = at < known ? (size_t)(known - at) : 0;
    return w->bytes + (at - w->base);
}

bool window_blanks(struct window *w, uint64_t *at)
{
    while (*at < w->end) {
        size_t size, i = 0;
        const char *text = window_get(w, *at, 1, &size);
        if (!text)
            return false;
        while (i < size &&
               (text[i] == ' ' || text[i] == '\n' || text[i] == '\r' || text[i] == '\t'))
            i++;
        *at += i;
        if (i < size)
            break;
    }
    return true;
}

/* --- skipping a value --- */

struct skip {
    uint64_t depth;
    uint64_t in_string; /* all ones if the previous block ended inside a string */
    uint64_t escaped;   /* 1 if the first byte of the next block is escaped */
};

/* Returns the mask of the bytes of a block that are escaped, given the mask of its backslashes. */
static uint64_t find_escaped_bytes(struct skip *skip, uint64_t backs)
{
    const uint64_t even = 0x5555555555555555;
    if (!backs) {
        uint64_t first = skip->escaped;
        skip->escaped = 0;
        return first;
    }
    backs &= ~skip->escaped;
    uint64_t follows = backs << 1 | skip->escaped;
    uint64_t odd_starts = backs & ~even & ~follows, ends;
    skip->escaped = __builtin_add_overflow(odd_starts, backs, &ends);
    return (even ^ ends << 1) & follows;
}

/* Returns the mask of the bytes of a block that are inside strings, given its unescaped quotes. */
static uint64_t find_string_bytes(struct skip *skip, uint64_t quotes)
{
    for (unsigned shift = 1; shift < 64; shift *= 2)
        quotes ^= quotes << shift;
    quotes ^= skip->in_string;
    skip->in_string = (uint64_t)((int64_t)quotes >> 63);
    return quotes;
}

/* Tracks the nesting depth through one block. Returns the offset after the bracket that closes
 * the value, or WIDE_BLOCK + 1 if the value continues. */
static unsigned find_value_end_in_block(struct skip *skip, const char *text, unsigned size)
{
    struct wide_block block;
    wide_block(text, &block);
    uint64_t all = size < WIDE_BLOCK ? ((uint64_t)1 << size) - 1 : UINT64_MAX;
    uint64_t quotes = block.quotes & ~find_escaped_bytes(skip, block.backslashes);
    uint64_t outside = ~find_string_bytes(skip, quotes) & all;
    uint64_t opens = block.opens & outside, closes = block.closes & outside;
    uint64_t ends = (uint64_t)__builtin_popcountll(closes);
    if (skip->depth > ends) {
        skip->depth += (uint64_t)__builtin_popcountll(opens) - ends;
        return WIDE_BLOCK + 1;
    }
    for (uint64_t both = opens | closes; both; both &= both - 1) {
        bool open = opens & both & -both;
        skip->depth += open ? 1 : UINT64_MAX;
        if (skip->depth == 0)
            return (unsigned)__builtin_ctzll(both) + 1;
    }
    return WIDE_BLOCK + 1;
}

/* Moves *at past the object or array that starts there. Returns false if a read fails. */
static bool skip_object_or_array(struct window *w, uint64_t *at)
{
    struct skip skip = {0};
    while (*at < w->end) {
        size_t size;
        const char *text = window_get(w, *at, STEP, &size);
        if (!text)
            return false;
        bool last = *at + size == w->end;
        size_t whole = last ? size : size / WIDE_BLOCK * WIDE_BLOCK;
        for (size_t i = 0; i < whole; i += WIDE_BLOCK) {
            size_t left = whole - i;
            unsigned end = find_value_end_in_block(&skip, text + i,
                                                   left < WIDE_BLOCK ? (unsigned)left : WIDE_BLOCK);
            if (end <= WIDE_BLOCK) {
                *at += i + end;
                return true;
            }
        }
        *at += whole;
    }
    return true;
}

/* Moves *at past the string that starts there. Returns false if a read fails. */
static bool skip_string(struct window *w, uint64_t *at)
{
    for (++*at; *at < w->end;) {
        size_t size, i = 0;
        const char *text = window_get(w, *at, 1, &size);
        if (!text)
            return false;
        while (i < size && text[i] != '"')
            i += text[i] == '\\' ? 2 : 1;
        *at += i;
        if (i < size) {
            ++*at;
            return true;
        }
    }
    *at = w->end;
    return true;
}

bool window_skip(struct window *w, uint64_t *at)
{
    size_t size, i = 0;
    const char *text = window_get(w, *at, 1, &size);
    if (!text || size == 0)
        return text != NULL;
    if (*text == '{' || *text == '[')
        return skip_object_or_array(w, at);
    if (*text == '"')
        return skip_string(w, at);
    text = window_get(w, *at, 4096, &size);
    while (text && i < size && !strchr(",]} \r\n\t", text[i]))
        i++;
    *at += i;
    return text != NULL;
}
