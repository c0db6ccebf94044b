/* Sanitizes and truncates untrusted text for display. */
#include "proto/base/shown.h"

#include <assert.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <unictype.h>
#include <uniwidth.h>

#include "proto/base/stranger.h"
#include "proto/base/text.h"
#include "proto/base/url_secret.h"
#include "proto/base/utf8.h"

#define REPLACEMENT "\xef\xbf\xbd"

/* Returns whether the code point controls a terminal, changes the writing direction, is invisible
 * or has no agreed shape. */
static bool is_unsafe_to_display(uint32_t c)
{
    const uint32_t categories = UC_CATEGORY_MASK_Cc | UC_CATEGORY_MASK_Cf | UC_CATEGORY_MASK_Co |
                                UC_CATEGORY_MASK_Zl | UC_CATEGORY_MASK_Zp;
    return uc_is_general_category_withtable(c, categories) ||
           uc_is_property_default_ignorable_code_point(c) || uc_is_property_not_a_character(c);
}

uint32_t text_columns(const char *text, uint32_t columns, char *out, size_t size)
{
    uint32_t width = 0;
    size_t used = 0;
    while (*text) {
        uint32_t c = '?';
        size_t length = text_character(text, strnlen(text, 4), &c);
        bool good = length && !is_unsafe_to_display(c);
        size_t bytes = good ? length : 1;
        uint32_t wide = good ? (uint32_t)uc_width(c, "UTF-8") : 1;
        if (width + wide > columns || used + bytes >= size)
            break;
        if (good)
            memmove(out + used, text, bytes);
        else
            out[used] = '?';
        used += bytes;
        width += wide;
        text += length ? length : 1;
    }
    out[used] = '\0';
    return width;
}

void text_mark_cut(char *text, size_t size)
{
    static const char mark[] = "...";
    assert(size >= sizeof mark);
    size_t at = utf8_find_character_start(text, strnlen(text, size - sizeof mark));
    memcpy(text + at, mark, sizeof mark);
}

bool text_is_cut(const char *text, size_t size)
{
    static const size_t spare = 8; /* a character that did not fit, and the terminator */
    size_t length = strlen(text);
    return length + spare >= size && length > 3 && strcmp(text + length - 3, "...") == 0;
}

const char *text_shown(const char *text, char *out, size_t size)
{
    bool fits = strnlen(text, size) < size;
    text_columns(text, UINT32_MAX / 2, out, size);
    if (!fits)
        text_mark_cut(out, size);
    return url_hide_secrets(out, size);
}

struct text_brief text_brief(const char *path)
{
    struct text_brief brief;
    size_t length = strlen(path), room = sizeof brief.text - sizeof "...";
    size_t from = length < sizeof brief.text ? 0 : length - room;
    while (from > 0 && utf8_is_continuation(path[from]))
        from++;
    (void)snprintf(brief.text, sizeof brief.text, "%s%s", from ? "..." : "", path + from);
    stranger_disarm_text(brief.text);
    return brief;
}

const char *text_fit(char *out, size_t size, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int length = vsnprintf(out, size, format, arguments);
    va_end(arguments);
    if (length < 0 || (size_t)length >= size)
        text_mark_cut(out, size);
    return out;
}

void text_ascii(char *out, size_t size, const char *text)
{
    size_t i = 0;
    for (; text[i] && i + 1 < size; i++)
        out[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '?');
    out[i] = '\0';
}

bool text_is_word(const char *text)
{
    return *text && !text[strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                       "0123456789-_./:,=%+@")];
}

const char *text_utf8(const char *text, char *out, size_t size)
{
    size_t used = 0;
    assert(size > 0);
    while (*text) {
        uint32_t c;
        size_t length = text_character(text, strnlen(text, 4), &c);
        const char *from = length ? text : REPLACEMENT;
        size_t bytes = length ? length : sizeof REPLACEMENT - 1;
        if (used + bytes >= size)
            break;
        memcpy(out + used, from, bytes);
        used += bytes;
        text += length ? length : 1;
    }
    out[used] = '\0';
    return out;
}
