#include "node/base/argv.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void argv_add(struct argv *words, const char *format, ...)
{
    size_t room = sizeof words->text - words->used;
    va_list list;
    assert(words->count + 1 < ARGV_MAX);
    words->list[words->count++] = words->text + words->used;
    va_start(list, format);
    int size = vsnprintf(words->text + words->used, room, format, list);
    va_end(list);
    assert(size >= 0 && (size_t)size < room);
    words->used += (size_t)size + 1;
}

void argv_add_own_command(struct argv *words, const char *command, const char *part)
{
    argv_add(words, "/proc/self/exe");
    argv_add(words, "%s", command);
    argv_add(words, "%s", part);
}

char **argv_copy(char *const *words)
{
    if (!words)
        return nullptr;
    size_t count = 0, size = 0;
    for (; words[count]; count++)
        size += strlen(words[count]) + 1;
    size_t array = (count + 2) * sizeof *words;
    char **copy = calloc(1, array + size);
    assert(copy);
    char *at = (char *)copy + array;
    for (size_t i = 0; i < count; i++) {
        copy[i] = at;
        at = stpcpy(at, words[i]) + 1;
    }
    return copy;
}

char **argv_join(char *program, char *const *words)
{
    size_t count = 0;
    while (words[count])
        count++;
    char **argv = calloc(count + 2, sizeof *argv);
    assert(argv);
    argv[0] = program;
    memcpy(argv + 1, words, count * sizeof *argv);
    return argv;
}
