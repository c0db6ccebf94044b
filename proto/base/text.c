/* Detects text encodings, converts to UTF-8, and normalizes whitespace and line ends. */
#include "proto/base/text.h"

#include <assert.h>
#include <endian.h>
#include <stdio.h>
#include <string.h>

#include <unictype.h>
#include <unistr.h>

#include "proto/base/fnv.h"

#define SAVE_AS_UTF8 "save the file as UTF-8"
#define UTF8_CHARACTER_MAX 4 /* bytes */
#define INCOMPLETE (-2)      /* libunistring's result if a text ends within a character */

/* --- detecting the file type and encoding --- */

#define BEGINS(bytes, what) {bytes, sizeof bytes - 1, what}

#define TAR_AT 257 /* offset of tar's magic string */

static const struct {
    const char *bytes;
    size_t size;
    const char *what;
} file_signatures[] = {
    BEGINS("\xff\xfe\0\0", "it is UTF-32; " SAVE_AS_UTF8),
    BEGINS("\0\0\xfe\xff", "it is UTF-32; " SAVE_AS_UTF8),
    BEGINS("\x1f\x8b", "it is packed with gzip; unpack it with gunzip"),
    BEGINS("\x28\xb5\x2f\xfd", "it is packed with zstd; unpack it with unzstd"),
    BEGINS("\xfd"
           "7zXZ",
           "it is packed with xz; unpack it with unxz"),
    BEGINS("PK\x03\x04",
           "it is a ZIP archive or an office document; name the plain text file in it"),
    BEGINS("{\\rtf", "it is RTF; save the file as plain text"),
    BEGINS("%PDF-", "it is a PDF; save the file as plain text"),
};

const char *text_foreign(const char *text, size_t size)
{
    if (size >= TAR_AT + 5 && memcmp(text + TAR_AT, "ustar", 5) == 0)
        return "it is a tar archive; unpack it with tar -xf, and name the file that was in it";
    if (size >= 10 && memcmp(text, "BZh", 3) == 0 && memcmp(text + 4, "1AY&SY", 6) == 0)
        /* checked at length, as a passphrase can start with BZh */
        return "it is packed with bzip2; unpack it with bunzip2";
    for (size_t i = 0; i < sizeof file_signatures / sizeof file_signatures[0]; i++)
        if (size >= file_signatures[i].size &&
            memcmp(text, file_signatures[i].bytes, file_signatures[i].size) == 0)
            return file_signatures[i].what;
    return NULL;
}

enum text_encoding text_mark(const char *text, size_t size, size_t *mark)
{
    *mark = 0;
    if (size >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0) {
        *mark = 3;
    } else if (size >= 2 && memcmp(text, "\xff\xfe", 2) == 0) {
        *mark = 2;
        return TEXT_UTF16_LITTLE;
    } else if (size >= 2 && memcmp(text, "\xfe\xff", 2) == 0) {
        *mark = 2;
        return TEXT_UTF16_BIG;
    }
    return TEXT_UTF8;
}

/* --- decoding and encoding characters --- */

size_t text_character(const char *text, size_t size, uint32_t *number)
{
    ucs4_t decoded;
    int length = size > 0 ? u8_mbtoucr(&decoded, (const uint8_t *)text, size) : INCOMPLETE;
    if (length < 0)
        return 0;
    *number = decoded;
    return (size_t)length;
}

size_t text_character_write(uint32_t number, char *out)
{
    int length = u8_uctomb((uint8_t *)out, number, UTF8_CHARACTER_MAX);
    assert(length > 0);
    return (size_t)length;
}

size_t text_count_characters(const char *text)
{
    return u8_mbsnlen((const uint8_t *)text, strlen(text));
}

size_t text_from_utf16(enum text_encoding encoding, const char *text, size_t size, char *out,
                       size_t *left)
{
    size_t used = 0, at = 0;
    while (size - at >= sizeof(uint16_t)) {
        uint16_t units[2];
        size_t count = size - at >= sizeof units ? 2 : 1;
        memcpy(units, text + at, count * sizeof *units);
        for (size_t i = 0; i < count; i++)
            units[i] = encoding == TEXT_UTF16_BIG ? be16toh(units[i]) : le16toh(units[i]);
        ucs4_t number; /* It is U+FFFD for an unpaired surrogate. */
        int taken = u16_mbtoucr(&number, units, count);
        if (taken == INCOMPLETE)
            break;
        at += (taken > 0 ? (size_t)taken : 1) * sizeof *units;
        used += text_character_write(number, out + used);
    }
    *left = size - at;
    return used;
}

/* --- checking and normalizing whole texts --- */

/* Replaces CRLF and CR with LF, in place. Returns the new size. */
static size_t normalize_line_ends(char *text, size_t size)
{
    size_t used = 0;
    for (size_t i = 0; i < size; i++) {
        if (text[i] != '\r')
            text[used++] = text[i];
        else if (i + 1 == size || text[i + 1] != '\n')
            text[used++] = '\n';
    }
    return used;
}

/* Returns whether every second one of the first four bytes is zero, as in UTF-16 that starts
 * with two ASCII characters. */
static bool looks_like_utf16(const char *text, size_t size)
{
    return size >= 4 && !text[0] != !text[1] && !text[0] == !text[2] && !text[1] == !text[3];
}

bool text_is_utf8(const char *text, size_t size)
{
    return u8_check((const uint8_t *)text, size) == NULL;
}

uint32_t text_odd_line(const char *text, size_t size)
{
    uint32_t line = 0;
    for (const char *end = text + size; text < end;) {
        const char *newline = memchr(text, '\n', (size_t)(end - text));
        const char *next = newline ? newline + 1 : end;
        line++;
        if (!text_is_utf8(text, (size_t)(next - text)))
            return line;
        text = next;
    }
    return 0;
}

static bool is_unicode_space(uint32_t c)
{
    return c == '\t' || c == '\n' || c == '\r' ||
           uc_is_general_category_withtable(c, UC_CATEGORY_MASK_Zs);
}

/* Returns whether a web page or a chat can leave this code point unseen in copied text. The list
 * is fixed, since it decides which passphrase opens a stored key. */
static bool is_invisible(uint32_t c)
{
    return c == 0xad || (c >= 0x200b && c <= 0x200f) || (c >= 0x202a && c <= 0x202e) ||
           (c >= 0x2060 && c <= 0x206f) || c == 0xfeff;
}

char *text_trim(char *text)
{
    uint32_t c;
    size_t length, end = 0;
    while ((length = text_character(text, strnlen(text, 4), &c)) > 0 && *text &&
           (is_unicode_space(c) || is_invisible(c)))
        text += length;
    for (size_t at = 0; text[at]; at += length ? length : 1) {
        length = text_character(text + at, strnlen(text + at, 4), &c);
        if (length == 0 || (!is_unicode_space(c) && !is_invisible(c)))
            end = at + (length ? length : 1);
    }
    text[end] = '\0';
    return text;
}

void text_plain(char *text)
{
    char *out = text;
    uint32_t c;
    while (*text) {
        size_t length = text_character(text, strnlen(text, 4), &c);
        bool blank = length > 1 && is_unicode_space(c), unseen = length > 1 && is_invisible(c);
        size_t kept = length;
        if (blank || length == 0)
            kept = 1;
        else if (unseen)
            kept = 0;
        memmove(out, blank ? " " : text, kept);
        out += kept;
        text += length ? length : 1;
    }
    *out = '\0';
}

/* Returns a phrase for an error message if the code point is one that word processors and web
 * pages substitute for ASCII, and otherwise NULL. */
static const char *describe_lookalike(uint32_t c)
{
    if ((c >= 0x2018 && c <= 0x201f) || c == 0xab || c == 0xbb)
        return ", which only looks like a quotation mark";
    if ((c >= 0x2010 && c <= 0x2015) || c == 0x2212)
        return ", which only looks like a hyphen";
    if (c > ' ' && is_unicode_space(c))
        return ", which only looks like a blank";
    return is_invisible(c) ? ", which cannot be seen" : NULL;
}

size_t text_odd(const char *text, bool false_only, char what[TEXT_ODD_MAX])
{
    size_t length;
    uint32_t c;
    char quote = '\0';
    for (size_t place = 1; (length = text_character(text, strnlen(text, 4), &c)) > 0 && c;
         place++) {
        if (quote)
            quote = *text == quote ? '\0' : quote;
        else if (*text == '"' || *text == '\'')
            quote = *text;
        const char *like = describe_lookalike(c);
        if (c > '~' && (!false_only || (!quote && like))) {
            (void)snprintf(what, TEXT_ODD_MAX, "character %zu of it is U+%04X%s", place, c,
                           like ? like : ", which is not ASCII");
            return place;
        }
        text += length;
    }
    return 0;
}

const char *text_clean(const char *text, size_t size, char *out, size_t *out_size)
{
    size_t mark, left = 0;
    const char *what = text_foreign(text, size);
    if (what)
        return what;
    enum text_encoding encoding = text_mark(text, size, &mark);
    if (encoding == TEXT_UTF8) {
        memcpy(out, text + mark, size - mark);
        *out_size = size - mark;
    } else {
        *out_size = text_from_utf16(encoding, text + mark, size - mark, out, &left);
    }
    if (left > 0)
        return "it is UTF-16 and ends within a character; " SAVE_AS_UTF8;
    if (looks_like_utf16(out, *out_size))
        return "it is UTF-16 without a byte-order mark; " SAVE_AS_UTF8;
    *out_size = normalize_line_ends(out, *out_size);
    out[*out_size] = '\0';
    return NULL;
}

bool text_written(const char *text, size_t size, char *out, size_t *out_size)
{
    size_t used = 0, line = 0;
    if (text_clean(text, size, out, &size))
        return false;
    for (size_t i = 0; i < size; i++) {
        if (out[i] == '\n')
            while (used > line && (out[used - 1] == ' ' || out[used - 1] == '\t'))
                used--;
        out[used++] = out[i];
        line = out[i] == '\n' ? used : line;
    }
    while (used > 0 && strchr(" \t\n", out[used - 1]))
        used--;
    out[used++] = '\n'; /* TEXT_ROOM() leaves space for this */
    out[used] = '\0';
    *out_size = used;
    return true;
}

/* Returns whether the word has a digit and no slash, like a height, hash or time but unlike a
 * URL. */
static bool is_numeric_word(const char *word, size_t length)
{
    return strcspn(word, "0123456789") < length && strcspn(word, "/") >= length;
}

uint32_t text_gist(const char *text)
{
    uint32_t hash = FNV32_BASIS;
    while (*text) {
        size_t length = strcspn(text, " "), counts = is_numeric_word(text, length) ? 0 : length;
        hash = fnv32_add(hash, text, counts);
        text += length + strspn(text + length, " ");
    }
    return hash;
}

uint64_t text_hash(const char *text)
{
    return fnv_add(FNV_BASIS, text, strlen(text));
}

bool text_starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

bool text_ends_with(const char *text, const char *end)
{
    size_t size = strlen(text), length = strlen(end);
    return size >= length && strcmp(text + size - length, end) == 0;
}
