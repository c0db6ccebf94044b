#include "node/home/version_name.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

size_t version_name_char_size(char c)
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
        length += version_name_char_size(*at);
    }
    return good && length < RUNTIME_TARGET_MAX && strcmp(target, VERSION_NAME_NONE) != 0;
}

/* Returns the first word that begins like 1.2, without what stands before its first digit. */
static const char *find_version_number(const char *text, size_t *length)
{
    static const char digits[] = "0123456789";
    for (const char *at = strpbrk(text, digits); at; at = strpbrk(at + 1, digits)) {
        const char *end = at + strspn(at, digits);
        *length = strcspn(at, " \t\r\n,;\"')@");
        if (*end == '.' && strspn(end + 1, digits) > 0)
            return at;
    }
    return NULL;
}

bool version_name_differs(const char *name, const char *reported)
{
    size_t length = 0, reported_length = 0;
    const char *number = find_version_number(name, &length);
    const char *reported_number = find_version_number(reported, &reported_length);
    return number && reported_number &&
           (length != reported_length || strncmp(number, reported_number, length) != 0);
}

/* Returns the first part of the text's version number, or 0 if it has none. */
static uint64_t read_major_number(const char *text)
{
    size_t length = 0;
    const char *number = find_version_number(text, &length);
    return number ? strtoull(number, NULL, 10) : 0;
}

bool version_name_is_ahead(const char *name, const char *reported, uint64_t app_version)
{
    return app_version > 0 && read_major_number(reported) == app_version &&
           read_major_number(name) > app_version;
}
