#include "node/runtime/journal_note.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* A blank would end the word, so it is percent-encoded, as is the percent sign. */
size_t kept_size(char c)
{
    return c == ' ' || c == '%' ? 3 : 1;
}

bool runtime_target_is_valid(const char *target)
{
    size_t length = 0;
    json_t *text = json_string(target);
    bool good = text != NULL; /* it is UTF-8 */
    json_decref(text);
    for (const char *at = target; *at; at++) {
        good = good && (unsigned char)*at >= ' ' && *at != '\x7f';
        length += kept_size(*at);
    }
    return good && length < RUNTIME_TARGET_MAX && strcmp(target, KEPT_NOTHING) != 0;
}

const char *kept_write(const char *word, char out[RUNTIME_TARGET_MAX])
{
    size_t at = 0;
    for (const char *c = *word ? word : KEPT_NOTHING; *c; c++) {
        at += (size_t)snprintf(out + at, RUNTIME_TARGET_MAX - at,
                               kept_size(*c) > 1 ? "%%%02X" : "%c", (unsigned char)*c);
        assert(at < RUNTIME_TARGET_MAX);
    }
    return out;
}

const char *kept_word(const char *line, char *out, size_t room)
{
    size_t length = strcspn(line, " "), size = 0;
    bool some = length < room &&
                !(length == strlen(KEPT_NOTHING) && strncmp(line, KEPT_NOTHING, length) == 0);
    for (size_t i = 0; some && i < length; i++) {
        bool blank = strncmp(line + i, "%20", 3) == 0, percent = strncmp(line + i, "%25", 3) == 0;
        out[size++] = blank ? ' ' : line[i];
        i += blank || percent ? 2 : 0;
    }
    out[size] = '\0';
    return line + length + (line[length] == ' ');
}
