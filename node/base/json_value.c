#include "node/base/json_value.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "proto/base/shown.h"
#include "proto/base/encoding.h"
#include "proto/base/url_secret.h"

#define LOADED_MAX 49152

#define HEX_BYTES_MAX 64
#define REFUSAL_MAX 800

json_t *json_text(const char *text)
{
    size_t room = 3 * strlen(text) + 1; /* U+FFFD takes three bytes */
    char *valid = malloc(room);
    assert(valid);
    json_t *value = json_string(text_utf8(text, valid, room));
    free(valid);
    return value;
}

json_t *json_hide_secrets(const char *text)
{
    size_t room = 2 * strlen(text) + 8; /* *** can be longer than what it hides */
    char *copy = malloc(room);
    assert(copy);
    snprintf(copy, room, "%s", text);
    json_t *value = json_text(url_hide_secrets(copy, room));
    free(copy);
    return value;
}

json_t *json_some(const char *text)
{
    return text && *text ? json_text(text) : json_null();
}

json_t *json_hex(const uint8_t *bytes, size_t size)
{
    char text[HEX_TEXT(HEX_BYTES_MAX)];
    assert(size <= HEX_BYTES_MAX);
    hex_encode_upper(bytes, size, text);
    return json_string(text);
}

json_t *json_number(uint64_t number)
{
    char text[24];
    if (number <= INT64_MAX)
        return json_integer((json_int_t)number);
    (void)snprintf(text, sizeof text, "%" PRIu64, number);
    return json_string(text);
}

json_t *json_refusal(enum command_status status, const char *code, const char *format, ...)
{
    char text[REFUSAL_MAX];
    va_list list;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    return json_pack("{s:b, s:i, s:s, s:o}", "ok", 0, "status", (int)status, "code", code, "text",
                     json_text(text));
}

void json_set(json_t *object, const char *key, json_t *value)
{
    int failed = json_object_set_new(object, key, value);
    assert(!failed);
}

const char *in_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? text : "";
}

int64_t in_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

bool in_bool(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

const char *in_list(const json_t *list, size_t index)
{
    const char *text = json_string_value(json_array_get(list, index));
    return text ? text : "";
}

json_t *json_fingerprint(uint64_t fingerprint)
{
    return json_sprintf("%" PRIx64, fingerprint);
}

uint64_t in_fingerprint(const json_t *object, const char *key)
{
    return strtoull(in_text(object, key), NULL, 16);
}

bool json_save(const char *folder, const char *name, json_t *object, struct fault *fault)
{
    return json_save_with(file_save, folder, name, object, fault);
}

bool json_save_with(bool save(const char *folder, const char *name, const char *text, size_t size,
                              struct fault *fault),
                    const char *folder, const char *name, json_t *object, struct fault *fault)
{
    char *text = json_dumps(object, JSON_COMPACT);
    bool good = text ? save(folder, name, text, strlen(text), fault)
                     : fault_set(fault, "%s cannot be written as JSON", name);
    free(text);
    json_decref(object);
    return good;
}

void json_print(json_t *object)
{
    assert(object);
    json_dumpf(object, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    putchar('\n');
    json_decref(object);
}

json_t *json_load(const char *folder, const char *name)
{
    char text[LOADED_MAX];
    size_t size;
    bool missing;
    json_t *value = file_load(folder, name, text, sizeof text, &size, &missing, NULL)
                        ? json_loadb(text, size, 0, NULL)
                        : NULL;
    if (json_is_object(value))
        return value;
    json_decref(value);
    return NULL;
}
