/* Sanitizes and truncates untrusted text for display. */
#include "proto/base/shown.h"

#include <assert.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/stranger.h"
#include "proto/base/text.h"
#include "proto/base/url_secret.h"

#define REPLACEMENT "\xef\xbf\xbd"

struct range {
    uint32_t from, to;
};

static bool is_in_ranges(const struct range *ranges, size_t count, uint32_t c)
{
    for (size_t i = 0; i < count; i++)
        if (c >= ranges[i].from && c <= ranges[i].to)
            return true;
    return false;
}

#define IS_IN_RANGES(ranges, c) is_in_ranges(ranges, sizeof(ranges) / sizeof(ranges)[0], c)

/* Returns whether the code point controls a terminal, changes the writing direction or is
 * invisible. */
static bool is_unsafe_to_display(uint32_t c)
{
    static const struct range harmful[] = {
        {0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},       {0x34f, 0x34f},
        {0x61c, 0x61c},   {0x115f, 0x1160}, {0x17b4, 0x17b5},   {0x180b, 0x180f},
        {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x206f},   {0x3164, 0x3164},
        {0xe000, 0xf8ff}, {0xfe00, 0xfe0f}, {0xfeff, 0xfeff},   {0xffa0, 0xffa0},
        {0xfff0, 0xfffb}, {0xfffe, 0xffff}, {0x1d173, 0x1d17a}, {0xe0000, 0x10ffff},
    };
    return IS_IN_RANGES(harmful, c);
}

/* Returns how many columns a code point takes on a terminal: 0, 1 or 2. */
static uint32_t terminal_width(uint32_t c)
{
    static const struct range combining[] = {
        {0x300, 0x36f},   {0x483, 0x489},   {0x591, 0x5bd},   {0x610, 0x61a},   {0x64b, 0x65f},
        {0x1ab0, 0x1aff}, {0x1dc0, 0x1dff}, {0x20d0, 0x20ff}, {0xfe20, 0xfe2f},
    };
    static const struct range wide[] = {
        {0x1100, 0x115e},   {0x2e80, 0x303e},   {0x3041, 0xa4cf},   {0xac00, 0xd7a3},
        {0xf900, 0xfaff},   {0xfe30, 0xfe6f},   {0xff00, 0xff60},   {0xffe0, 0xffe6},
        {0x1f300, 0x1f64f}, {0x1f680, 0x1f6ff}, {0x1f900, 0x1f9ff}, {0x20000, 0x3fffd},
    };
    if (IS_IN_RANGES(combining, c))
        return 0;
    return IS_IN_RANGES(wide, c) ? 2 : 1;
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
        uint32_t wide = good ? terminal_width(c) : 1;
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
    size_t at = strnlen(text, size - sizeof mark);
    while (at > 0 && ((uint8_t)text[at] & 0xc0) == 0x80)
        at--;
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
    while (from > 0 && ((uint8_t)path[from] & 0xc0) == 0x80)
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
