#include "node/runtime/journal_note.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

const char *journal_note_encode_word(const char *word, char out[RUNTIME_TARGET_MAX])
{
    size_t at = 0;
    for (const char *c = *word ? word : VERSION_NAME_NONE; *c; c++) {
        at += (size_t)snprintf(out + at, RUNTIME_TARGET_MAX - at,
                               version_name_char_size(*c) > 1 ? "%%%02X" : "%c", (unsigned char)*c);
        assert(at < RUNTIME_TARGET_MAX);
    }
    return out;
}

const char *journal_note_decode_word(const char *line, char *out, size_t room)
{
    size_t length = strcspn(line, " "), size = 0;
    bool some = length < room && !(length == strlen(VERSION_NAME_NONE) &&
                                   strncmp(line, VERSION_NAME_NONE, length) == 0);
    for (size_t i = 0; some && i < length; i++) {
        bool blank = strncmp(line + i, "%20", 3) == 0, percent = strncmp(line + i, "%25", 3) == 0;
        out[size++] = blank ? ' ' : line[i];
        i += blank || percent ? 2 : 0;
    }
    out[size] = '\0';
    return line + length + (line[length] == ' ');
}
