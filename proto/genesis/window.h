/* A window is a sliding part of a file in memory. It can also skip JSON values quickly.
 *
 *     file    |--------------[ window ]----------------------|
 *                            ^ at: what the caller reads next; everything before may be forgotten
 *
 * Positions are byte offsets in the file. The file is read rather than mapped, because it might be
 * truncated in the meantime.
 */
#ifndef STAGGER_PROTO_WINDOW_H
#define STAGGER_PROTO_WINDOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WINDOW_MIN ((size_t)1 << 20)
#define WINDOW_MAX ((size_t)8 << 20) /* the largest value that can be held in memory whole */

struct window {
    int fd;
    uint64_t end; /* of the file, or of its relevant part */
    uint64_t base;
    size_t size, room;
    char *bytes; /* CANON_PAD more than `room` */
    int error;   /* errno of a failure; 0: the file has shrunk */
};

/* Opens a window on the first `end` bytes of the file. Returns false without memory. */
bool window_begin(struct window *window, int fd, uint64_t end);
void window_end(struct window *window);

/* Returns the bytes from offset `at`: at least `need` (up to WINDOW_MAX), or all up to the end.
 * *size is how many. Returns NULL if they cannot be read. */
const char *window_get(struct window *window, uint64_t at, size_t need, size_t *size);

/* Moves *at past whitespace, at most to `end`. Returns false if a read fails. */
bool window_blanks(struct window *window, uint64_t *at);

/* Moves *at past the value that starts there, checking only brackets and strings. An
 * unterminated value leaves *at == end. Returns false if a read fails. */
bool window_skip(struct window *window, uint64_t *at);

#endif
