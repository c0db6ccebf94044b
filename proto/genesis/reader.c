#include "proto/genesis/reader.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/bech32.h"
#include "proto/base/shown.h"
#include "proto/genesis/value.h"

#define SECTION_MAX ((size_t)16 << 20) /* of what is read as a whole */
#define SHOWN_MAX 64                   /* bytes of a value in a fault */

/* --- faults --- */

bool genesis_fail(const struct genesis_reader *r, const char *field, const char *format, ...)
{
    char place[STATE_PLACE_MAX], text[FAULT_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    state_place(r->part, r->index, place);
    return fault_set(r->fault, "%s: %s%s%s: %s", text_brief(state_name(r->state)).text, place,
                     *place && *field ? "." : "", field, text);
}

bool genesis_is_of_kira(const struct genesis_reader *r)
{
    const struct state_part *app = state_find(state_root(r->state), "app_state");
    return state_find(app, "customstaking") || state_find(app, "customgov");
}

const char *genesis_remedy(const struct genesis_reader *r)
{
    return genesis_is_of_kira(r) ? "export the file again with `sekaid export`"
                                 : "export the file again with the chain's binary";
}

bool genesis_refuse(const struct genesis_reader *r, const char *field, const json_t *value,
                    const char *expected)
{
    char shown[SHOWN_MAX], *text = json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
    text_shown(text ? text : "", shown, sizeof shown);
    free(text);
    return genesis_fail(r, field, "%s%s; %s expected; %s", shown, value ? " is given" : "missing",
                        expected, genesis_remedy(r));
}

/* --- parts --- */

static bool value_take(struct genesis_reader *r, const char *text, size_t size)
{
    char kind = r->section->kind;
    json_error_t wrong;
    json_t *value = json_loadb(text, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, &wrong);
    bool good = false;
    if (!value)
        (void)genesis_fail(r, "", "%s; numbers of 64 bits expected; %s", wrong.text,
                           genesis_remedy(r));
    else if (kind == '[' && r->index < 0)
        (void)genesis_refuse(r, "", value, "a list");
    else if (kind && !json_is_object(value))
        (void)genesis_refuse(r, "", value, "an object");
    else
        good = r->section->take(r, value);
    json_decref(value);
    return good;
}

/* Finds the validator to which a record belongs, NULL if there is none. False: the address cannot be read. */
static bool owner_find(struct genesis_reader *r, const char *text)
{
    char name[32];
    const char *tail = r->section->tail;
    snprintf(name, sizeof name, "\"%s\":\"", r->section->owner);
    const char *at = strstr(text, name), *address = at ? at + strlen(name) : "";
    struct bech32 decoded;
    const char *wrong = bech32_decode(address, strcspn(address, "\""), &decoded);
    r->record = NULL;
    if (!wrong && tail && !bech32_prefix_ends(&decoded, tail))
        wrong = "its prefix is a different one";
    if (!wrong && decoded.size == ADDRESS_SIZE)
        r->record = genesis_find(r, tail && *tail, decoded.bytes);
    return !wrong || !tail || !at ||
           genesis_fail(r, r->section->owner, "%s; an address in bech32 expected; %s", wrong,
                        genesis_remedy(r));
}

static bool record_take(void *owner, uint64_t index, const char *text, size_t size)
{
    struct genesis_reader *r = owner;
    r->index = (int64_t)index;
    if (r->section->owner && !owner_find(r, text))
        return false;
    bool foreign = r->section->owner && !r->record;
    return foreign || value_take(r, text, size);
}

bool genesis_part(struct genesis_reader *r, const struct state_part *part,
                  const struct genesis_section *section)
{
    size_t size;
    if (!part || part->kind == 'n')
        return true;
    r->part = part;
    r->index = -1;
    r->section = section;
    if (section->kind == '[' && part->kind == '[')
        return state_records(r->state, part, &(struct state_records){record_take, r}, r->fault);
    char *text = state_text(r->state, part, SECTION_MAX, &size, r->fault);
    bool good = text && value_take(r, text, size);
    free(text);
    return good;
}

bool genesis_sections(struct genesis_reader *r, const struct genesis_section *sections)
{
    const struct state_part *root = state_root(r->state), *modules = state_find(root, "app_state");
    for (; sections->name; sections++) {
        const struct state_part *owner =
            sections->module ? state_find(modules, sections->module) : root;
        if (!genesis_part(r, state_find(owner, sections->name), sections))
            return false;
    }
    return true;
}

/* --- values --- */

struct genesis_text genesis_text(const json_t *value)
{
    struct genesis_text text = {""};
    if (json_is_string(value))
        snprintf(text.text, sizeof text.text, "%s", json_string_value(value));
    else if (json_is_number(value)) /* 1.0 keeps its point */
        (void)json_dumpb(value, text.text, sizeof text.text - 1,
                         JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
    return text;
}

static bool value_read(const json_t *value, enum genesis_kind kind, void *into)
{
    const struct genesis_text text = genesis_text(value);
    size_t length = strlen(text.text);
    switch (kind) {
    case KIND_NUMBER:
        return genesis_number(text.text, length, into);
    case KIND_PERCENT:
        return genesis_percent(text.text, length, into);
    case KIND_SECONDS:
        return genesis_seconds(text.text, length, into);
    case KIND_TIME:
        return genesis_time(text.text, length, into);
    default:
        *(bool *)into = json_is_true(value);
        return json_is_boolean(value);
    }
}

bool genesis_value(const struct genesis_reader *r, const json_t *from, const char *name,
                   enum genesis_kind kind, void *into)
{
    static const char *const expected[] = {
        [KIND_NUMBER] = "a whole number from 0 to 2^62",
        [KIND_PERCENT] = "0 to 100, or 0.0 to 1.0 with a point,",
        [KIND_SECONDS] = "seconds such as \"600\" or \"600s\"",
        [KIND_TIME] = "a time such as \"2025-11-05T14:04:27.6Z\"",
        [KIND_BOOLEAN] = "true or false",
    };
    const json_t *value = *name ? json_object_get(from, name) : from;
    return !value || json_is_null(value) || value_read(value, kind, into) ||
           genesis_refuse(r, name, value, expected[kind]);
}
