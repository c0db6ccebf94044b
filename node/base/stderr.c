#include "node/base/stderr.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-login.h>
#include <unistd.h>

#include "proto/base/shown.h"

#define SAY_MAX 3000 /* a description that is voted on */
#define SUFFIX ".service"

void stderr_say(const char *command, const char *format, ...)
{
    char text[SAY_MAX], shown[SAY_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    fprintf(stderr, "stagger %s: %s\n", command, text_shown(text, shown, sizeof shown));
}

bool stderr_is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat about;
    char text[64];
    if (!stream || fstat(STDERR_FILENO, &about) != 0)
        return false;
    snprintf(text, sizeof text, "%ju:%ju", (uintmax_t)about.st_dev, (uintmax_t)about.st_ino);
    return strcmp(text, stream) == 0;
}

void stderr_find_unit(char name[STDERR_UNIT_MAX])
{
    char *unit = NULL;
    size_t suffix = strlen(SUFFIX);
    bool known = sd_pid_get_unit(0, &unit) >= 0;
    size_t length = known ? strlen(unit) : 0;
    if (length > suffix && length < STDERR_UNIT_MAX && strcmp(unit + length - suffix, SUFFIX) == 0)
        snprintf(name, STDERR_UNIT_MAX, "%.*s", (int)(length - suffix), unit);
    else
        snprintf(name, STDERR_UNIT_MAX, "stagger");
    free(unit);
}
