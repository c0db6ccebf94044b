/* Builds and reads small JSON texts in canonical form (proto/genesis/canon.h). Names are sorted and
 * there are no blanks, so two texts can be read side by side. */
#ifndef STAGGER_NODE_GENESIS_TEXT_H
#define STAGGER_NODE_GENESIS_TEXT_H

#include <stdint.h>

#include "proto/base/fault.h"

#include <stddef.h>

/* A growing string. `failed` is set for good once memory has run out. */
struct text {
    char *bytes; /* zero-terminated; NULL while empty */
    size_t size, room;
    bool failed;
};

/* Appends bytes to the string. Sets text->failed if memory runs out. */
void text_append_bytes(struct text *text, const char *bytes, size_t size);
/* Appends formatted text to the string. Sets text->failed if memory runs out. */
__attribute__((format(printf, 2, 3))) void text_append_format(struct text *text, const char *format,
                                                              ...);

/* Calls text_append_bytes() for the struct text at `owner`. Always returns true, so that it can serve
 * as a state_sink. */
bool text_append_piece(void *owner, const char *bytes, size_t size);
/* Returns the bytes of a string that is not empty, which the caller frees. If its making has failed
 * (not `ok`), or memory has run out, it frees them and returns NULL; the latter sets the fault. */
char *text_take_result(struct text *text, bool ok, struct fault *fault);

/* Returns the JSON in canonical form, which the caller frees. Returns NULL if it is not valid, or
 * memory runs out. */
char *text_make_canonical(const char *text, size_t size);

/* Returns the content of a file of at most `max` bytes as UTF-8, which the caller frees. Returns
 * NULL with a fault. */
char *text_read_file(const char *path, size_t max, struct fault *fault);

/* Returns a pointer just past the JSON value that starts at `value`. */
const char *text_skip_value(const char *value);

/* A member of an object. */
struct text_member {
    const char *name; /* without quotes */
    size_t name_size;
    const char *value;
    size_t size;
};

/* Reads the next member of an object and advances *at, which starts at the '{'. Returns false if
 * there are no more. */
bool text_next_member(const char **at, struct text_member *member);

/* Iterates over two objects side by side, in the order of their names. Initialize only `a` and
 * `b`. */
struct text_pair_cursor {
    const char *a, *b;
    const struct text_member *left, *right; /* each object's member of the current name, or NULL */
    struct text_member one, other;
    bool more[2], begun;
};

/* Advances to the next name that either object has, and sets `left` and `right`. Returns false at
 * the end of both. */
bool text_next_member_pair(struct text_pair_cursor *both);

/* Finds the member `name` of an object. Returns false if there is none. */
bool text_find_member(const char *object, const char *name, struct text_member *member);

/* Copies the string value of the member `name` into `out`, with its escapes unchanged. Returns
 * false if there is none, or it does not fit. */
bool text_copy_string(const char *object, const char *name, char *out, size_t room);

/* Returns the number of elements of a JSON array, or 0 for any other value. */
uint64_t text_count_elements(const char *list);

#endif
