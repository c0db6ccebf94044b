/* Expands the placeholders of a log message. */
#include "coord/sentence.h"

#include <assert.h>
#include <string.h>

const char *sentence_write(const char *line, sentence_fill *fill, const void *say, char *text,
                           size_t size)
{
    char number[SENTENCE_NUMBER];
    size_t used = 0;
    assert(size > 0);
    for (const char *p = line; *p && used + 1 < size; p++) {
        if (*p != '$') {
            text[used++] = *p;
            continue;
        }
        const char *with = fill(say, *++p, number);
        size_t length = strlen(with), room = size - 1 - used;
        length = length < room ? length : room;
        memcpy(text + used, with, length);
        used += length;
    }
    text[used] = '\0';
    return text;
}
