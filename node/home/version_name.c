#include "node/home/version_name.h"

#include <jansson.h>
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
