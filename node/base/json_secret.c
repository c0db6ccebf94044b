/* Masks the secrets in all texts of a JSON value (json_secret.h). */
#include "node/base/json_secret.h"

#include "node/base/json_value.h"

/* NOLINTNEXTLINE(misc-no-recursion): the program builds these values, a few levels deep. */
json_t *json_copy_masked(const json_t *value)
{
    const char *key;
    json_t *part;
    size_t index;
    if (json_is_string(value))
        return json_hide_secrets(json_string_value(value));
    if (!json_is_object(value) && !json_is_array(value))
        return json_incref((json_t *)value);
    json_t *copy = json_is_array(value) ? json_array() : json_object();
    json_array_foreach(value, index, part) json_array_append_new(copy, json_copy_masked(part));
    json_object_foreach((json_t *)value, key, part) json_set(copy, key, json_copy_masked(part));
    return copy;
}

char *json_dump_masked(const json_t *value)
{
    json_auto_t *masked = json_copy_masked(value);
    return json_dumps(masked, JSON_COMPACT);
}
