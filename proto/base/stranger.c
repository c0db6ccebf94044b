#include "proto/base/stranger.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/shown.h"
#include "proto/base/text.h"

#define FOR_SHELLS "`$;|<>\\"

size_t stranger_measure_character(const char *text, size_t left)
{
    uint32_t c = 0;
    size_t size = text_character(text, left, &c);
    bool control = c < 0x20 || (c >= 0x7f && c < 0xa0);
    bool invisible = c == 0x61c || (c >= 0x200b && c <= 0x200f) || (c >= 0x2028 && c <= 0x202e) ||
                     (c >= 0x2060 && c <= 0x206f) || c == 0xfeff;
    return control || invisible ? 0 : size;
}

void stranger_disarm_text(char *text)
{
    while (*text) {
        size_t size = stranger_measure_character(text, strnlen(text, 4));
        if (size == 0 || *text == '`')
            *text = size == 0 ? '?' : '\'';
        text += size > 0 ? size : 1;
    }
}

/* Returns where the text continues; NULL if it had to be cut. */
static char *escape_byte(char *text, size_t size, char *at)
{
    char escaped[4];
    if (strlen(text) + 2 >= size) {
        *at = '\0';
        text_mark_cut(text, size);
        return NULL;
    }
    snprintf(escaped, sizeof escaped, "%%%02X", (unsigned char)*at);
    memmove(at + 3, at + 1, strlen(at));
    memcpy(at, escaped, 3);
    return at + 3;
}

static bool leads_elsewhere(const char *text, const char *at)
{
    bool begins_word = at == text || at[-1] == ' ';
    size_t dots = strspn(at, ".");
    if (dots > 0)
        return (begins_word || at[-1] == '/') && dots <= 2 && strchr("/ ", at[dots]);
    return begins_word && strchr("-/~", *at) && (at == text || !strchr(" ", at[1]));
}

void stranger_escape_name(char *text, size_t size)
{
    for (char *at = text; at && *at;)
        at = strchr(FOR_SHELLS "&", *at) || leads_elsewhere(text, at) ? escape_byte(text, size, at)
                                                                      : at + 1;
}

void stranger_escape_url(char *text, size_t size)
{
    for (char *at = text; at && *at;)
        at = strchr(FOR_SHELLS "\" ", *at) || (at == text && *at == '-')
                 ? escape_byte(text, size, at)
                 : at + 1;
}
