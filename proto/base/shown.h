/* Makes untrusted text, in any script, safe to show on a terminal. Control characters, invisible
 * characters, direction marks and bytes that are not UTF-8 become '?'. Text that does not fit is
 * cut between characters and ends in "...". Passwords and tokens in URLs are hidden
 * (url_secret.h). */
#ifndef STAGGER_PROTO_BASE_SHOWN_H
#define STAGGER_PROTO_BASE_SHOWN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Writes the sanitized text to `out`, which can be the same buffer as `text`. Returns out. */
const char *text_shown(const char *text, char *out, size_t size);

/* Like text_shown(), but cuts at `columns` terminal columns and adds no "...". Returns the
 * width. */
uint32_t text_columns(const char *text, uint32_t columns, char *out, size_t size);

/* A path that is shortened for a message. A long one keeps its end, which says most. It is
 * returned by value: text_brief(path).text */
struct text_brief {
    char text[160];
};
struct text_brief text_brief(const char *path);

/* Like snprintf(), but a truncated result ends in "...". Returns out. */
__attribute__((format(printf, 3, 4))) const char *text_fit(char *out, size_t size,
                                                           const char *format, ...);

/* Copies text for a gossip record: bytes other than printable ASCII become '?', and what does
 * not fit is dropped. */
void text_ascii(char *out, size_t size, const char *text);

/* Returns whether a shell reads the text as one word without quoting. */
bool text_is_word(const char *text);

/* Ends the text in a buffer of this size with "...", to show that it was truncated. */
void text_mark_cut(char *text, size_t size);

/* Returns whether text_shown() or text_fit() has truncated the text in a buffer of this size. */
bool text_is_cut(const char *text, size_t size);

/* Copies text as valid UTF-8, for JSON: each invalid byte becomes U+FFFD. Truncates to `size`
 * bytes. Returns out. */
const char *text_utf8(const char *text, char *out, size_t size);

#endif
