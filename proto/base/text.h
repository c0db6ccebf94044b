/* Reads text as editors and shells save it, and converts it to UTF-8 with LF line ends.
 *
 *     a byte-order mark          removed
 *     UTF-16 with its mark       converted, little and big endian ("Unicode" in some editors)
 *     CRLF, CR                   LF
 *     UTF-16 without a mark, UTF-32, RTF, an archive
 *                                refused, with a sentence that says what it is and what to do
 *     an 8-bit encoding          left as it is, since a comment or a folder's name can be in one;
 *                                a caller to which it matters reports TEXT_NOT_UTF8
 *
 * These functions open no files and keep no copies, because secrets pass through them too.
 */
#ifndef STAGGER_PROTO_TEXT_H
#define STAGGER_PROTO_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TEXT_MARK_MAX 3                      /* bytes of the longest byte-order mark */
#define TEXT_ROOM(size) ((size) / 2 * 3 + 4) /* for what text_clean() writes */
#define TEXT_NOT_UTF8                                                                              \
    "it is not in UTF-8 but in an older 8-bit encoding such as Windows-1252; save the file as UTF-8"

enum text_encoding { TEXT_UTF8, TEXT_UTF16_LITTLE, TEXT_UTF16_BIG };

/* Converts the text to UTF-8 with LF line ends and a terminating zero. `out` is a separate
 * buffer of TEXT_ROOM(size) bytes. Returns NULL, or the reason for a refusal: "it is UTF-32;
 * save the file as UTF-8". */
__attribute__((warn_unused_result)) const char *text_clean(const char *text, size_t size, char *out,
                                                           size_t *out_size);

/* Like text_clean(), for a generated file that someone has saved again: also removes trailing
 * spaces, and leaves one line break at the end. Returns false if the text is refused. */
bool text_written(const char *text, size_t size, char *out, size_t *out_size);

#define TEXT_SAVED_AGAIN                                                                           \
    "is damaged: an editor or a transfer has changed its line ends, blanks or encoding; copy it "  \
    "again as it is"

bool text_starts_with(const char *text, const char *start);
bool text_ends_with(const char *text, const char *end);

bool text_is_utf8(const char *text, size_t size);

/* Returns the number of the first line that is not valid UTF-8, or 0 if all are. */
uint32_t text_odd_line(const char *text, size_t size);

/* Removes whitespace and invisible characters of any kind from both ends; web pages and chats
 * leave them in copied text. Cuts the end in place and returns the new start. */
char *text_trim(char *text);

/* Replaces non-ASCII spaces with ' ' and removes invisible characters, in place. */
void text_plain(char *text);

/* Finds the first non-ASCII character and describes it: "character 11 of it is U+2013, which
 * only looks like a hyphen". With `false_only`, finds only lookalikes of ASCII outside of
 * quotes. Returns its position from 1, or 0 if there is none. */
#define TEXT_ODD_MAX 96
size_t text_odd(const char *text, bool false_only, char what[TEXT_ODD_MAX]);

/* --- for callers that read a text in chunks --- */

/* Detects the encoding from the first TEXT_MARK_MAX bytes (or all, if there are fewer), and sets
 * *mark to the length of the byte-order mark. */
enum text_encoding text_mark(const char *text, size_t size, size_t *mark);

/* Recognizes a file that is not plain text by its first bytes. Returns advice, such as "it is
 * packed with gzip; unpack it with gunzip", or NULL if no known type matches. */
const char *text_foreign(const char *text, size_t size);

/* Converts the complete UTF-16 characters to UTF-8 in `out`, which has TEXT_ROOM(size) bytes,
 * and returns the bytes written. The last *left bytes of `text`, at most 3, belong to the next
 * chunk. Unpaired surrogates become U+FFFD. */
size_t text_from_utf16(enum text_encoding encoding, const char *text, size_t size, char *out,
                       size_t *left);

/* Decodes the first UTF-8 character into *number. Returns its length, or 0 if it is not valid. */
size_t text_character(const char *text, size_t size, uint32_t *number);

/* Encodes a code point, which must not be a surrogate, as UTF-8. Returns the number of bytes, at
 * most 4. */
size_t text_character_write(uint32_t number, char *out);

size_t text_count_characters(const char *text);

/* Hashes a message without its numbers, so that messages that differ only in heights or times
 * match. */
uint32_t text_gist(const char *text);
/* Returns the text's FNV-1a hash, which is the same in every release. */
uint64_t text_hash(const char *text);

#endif
