/* Measures and thins out JSON text, piece by piece (sieve.h). */
#include "node/rpc/sieve.h"

#include <string.h>

#include "proto/base/utf8.h"

/* What jansson and malloc take, rounded up. */
#define OBJECT_BYTES 232
#define LIST_BYTES 136
#define ENTRY_BYTES 56 /* a place in a list or an object, and a number in it */
#define STRING_BYTES 80
#define NAME_BYTES 24 /* more for a member of an object */
#define KEPT_BYTES 2  /* for each byte: in the text, and in the tree */
/* for each digit: in the text, and in the parser's buffer while that grows */
#define NUMBER_BYTES 3
#define MAPPED_BYTES 16000 /* a string of this length gets whole pages (node/base/lean.c) */
#define PAGE_BYTES 4096

static bool is_listed(const struct sieve *sieve, const char *const *names)
{
    for (; names && *names; names++)
        if (sieve->length == strlen(*names) && sieve->length <= SIEVE_NAME_MAX &&
            memcmp(sieve->name, *names, sieve->length) == 0)
            return true;
    return false;
}

/* --- within a string --- */

/* Returns whether a string can end before this byte: it is no part of an escape, and begins a
 * character. A backslash could begin the second half of a surrogate pair. */
static bool can_cut_before(const struct sieve *sieve, char byte)
{
    return !sieve->is_after_backslash && sieve->digits_left == 0 && byte != '\\' &&
           !utf8_is_continuation(byte);
}

static void follow_escapes(struct sieve *sieve, char byte)
{
    if (sieve->is_after_backslash)
        sieve->digits_left = byte == 'u' ? 4 : 0;
    else if (sieve->digits_left > 0)
        sieve->digits_left--;
    sieve->is_after_backslash = !sieve->is_after_backslash && byte == '\\';
}

static void count_string_bytes(struct sieve *sieve, const char *bytes, size_t size)
{
    if (sieve->length + size <= SIEVE_NAME_MAX)
        memcpy(sieve->name + sieve->length, bytes, size);
    sieve->length += size;
    sieve->memory += KEPT_BYTES * size;
    if (sieve->length > sieve->longest)
        sieve->longest = sieve->length;
}

/* Takes one byte of a string, or its closing quote. Returns whether it is kept. */
static bool take_string_byte(struct sieve *sieve, char byte)
{
    if (byte == '"' && !sieve->is_after_backslash) {
        sieve->is_in_string = sieve->is_past_cut = false;
        sieve->digits_left = 0;
        sieve->fate = SIEVE_KEEP;
        if (sieve->emptied_depth == 0 && sieve->length >= MAPPED_BYTES)
            sieve->memory += PAGE_BYTES;
        return sieve->emptied_depth == 0;
    }
    if (sieve->fate == SIEVE_CUT && sieve->length >= SIEVE_CUT_BYTES && can_cut_before(sieve, byte))
        sieve->is_past_cut = true;
    follow_escapes(sieve, byte);
    if (sieve->emptied_depth > 0 || sieve->is_past_cut)
        return false;
    count_string_bytes(sieve, &byte, 1);
    return true;
}

/* Returns how many of the next bytes are the plain inside of a string that is kept whole. Most of a
 * large reply is that. */
static size_t measure_plain_run(const struct sieve *sieve, const char *bytes, size_t size)
{
    if (!sieve->is_in_string || sieve->is_after_backslash || sieve->fate == SIEVE_CUT ||
        sieve->emptied_depth > 0)
        return 0;
    size_t run = 0;
    while (run < size && bytes[run] != '"' && bytes[run] != '\\')
        run++;
    return run;
}

/* --- between strings --- */

/* Takes one byte of a list or object that is emptied. Returns whether it is kept, as only its last
 * one is. */
static bool take_emptied_byte(struct sieve *sieve, char byte)
{
    if (byte == '"')
        sieve->is_in_string = true;
    else if (byte == '[' || byte == '{')
        sieve->emptied_depth++;
    else if (byte == ']' || byte == '}')
        sieve->emptied_depth--;
    return sieve->emptied_depth == 0;
}

/* Decides by the name that was just read what becomes of its value. */
static void take_name(struct sieve *sieve)
{
    sieve->memory += NAME_BYTES + sieve->length; /* the parser copies a name once more */
    if (is_listed(sieve, sieve->limit.emptied))
        sieve->fate = SIEVE_EMPTY;
    else if (is_listed(sieve, sieve->limit.cut))
        sieve->fate = SIEVE_CUT;
    sieve->length = 0;
}

static void take_kept_byte(struct sieve *sieve, char byte)
{
    switch (byte) {
    case '"':
        sieve->memory += STRING_BYTES;
        sieve->is_in_string = true;
        sieve->length = 0;
        break;
    case '[':
    case '{':
        sieve->memory += byte == '[' ? LIST_BYTES : OBJECT_BYTES;
        sieve->emptied_depth = sieve->fate == SIEVE_EMPTY ? 1 : 0;
        sieve->fate = SIEVE_KEEP;
        break;
    case ',':
        sieve->memory += ENTRY_BYTES;
        sieve->fate = SIEVE_KEEP;
        break;
    case ':':
        take_name(sieve);
        break;
    case ' ':
    case '\t':
    case '\n':
        sieve->memory += KEPT_BYTES;
        break;
    default:
        sieve->memory += NUMBER_BYTES;
    }
}

/* Returns whether the byte is kept. */
static bool take_byte(struct sieve *sieve, char byte)
{
    if (sieve->is_in_string)
        return take_string_byte(sieve, byte);
    if (sieve->emptied_depth > 0)
        return take_emptied_byte(sieve, byte);
    take_kept_byte(sieve, byte);
    return true;
}

size_t sieve_pass(struct sieve *sieve, const char *bytes, size_t size, char *out)
{
    size_t kept = 0;
    for (size_t at = 0, run; at < size; at += run) {
        run = measure_plain_run(sieve, bytes + at, size - at);
        if (run > 0) {
            count_string_bytes(sieve, bytes + at, run);
        } else {
            run = 1;
            if (!take_byte(sieve, bytes[at]))
                continue;
        }
        if (out)
            memcpy(out + kept, bytes + at, run);
        kept += run;
    }
    return kept;
}

bool sieve_check_limit(const struct sieve *sieve, struct fault *fault)
{
    return sieve->memory + sieve->longest <= sieve->limit.memory_max ||
           fault_set(fault, "the reply would take more than %zu MB of memory",
                     sieve->limit.memory_max >> 20);
}
