/* Rewrites JSON in canonical form: no whitespace, object members sorted by the bytes of their
 * names, and strings with as few escapes as possible. `jq -cS .` writes the same, except for large
 * numbers, which stay unchanged here.
 *
 *     { "b" : [1, 2],            {"a":"é","b":[1,2]}
 *       "a" : "\u00e9" }
 *
 * Input and output are the caller's buffers, and the output is never longer than the input. The
 * caller must split a value that does not fit (state.h).
 *
 * These are refused, with their position: invalid JSON or UTF-8, two members with one name, and
 * more than CANON_DEPTH levels.
 */
#ifndef STAGGER_PROTO_CANON_H
#define STAGGER_PROTO_CANON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CANON_DEPTH 200
#define CANON_PAD 64 /* bytes after `end`, and after the output buffer, that can be accessed */

enum canon_outcome {
    CANON_DONE,
    CANON_SHORT, /* the text ends within the value */
    CANON_WRONG, /* `wrong` has the reason, and `at` the position */
};

struct canon_member;

struct canon {
    const char *at, *end; /* the input; `at` advances */
    bool last;            /* nothing follows `end` */
    char *out;            /* the output; advances */
    const char *wrong;    /* a phrase with what was expected */
    /* Working memory, which starts as zeros and is freed by canon_clear(). */
    struct canon_member *members;
    size_t member_count, member_room;
    char *spare;
    size_t spare_room;
};

/* Copies the next JSON value to `out` in canonical form. `out` must be as large as the input. */
enum canon_outcome canon_value(struct canon *canon);

/* Skips whitespace. Returns false if the input ends. */
bool canon_blanks(struct canon *canon);

void canon_clear(struct canon *canon);

#endif
