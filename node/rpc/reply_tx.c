#include <assert.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/reply_parts.h"

/* What may be left out, where all names are `known`: then `out` stays as it is. */
static bool optional_text(const struct field *at, const char *name, const char *const known[],
                          char *out, size_t room)
{
    bool has;
    return field_optional(at, name, known, &has) && (!has || field_text_cut(at, name, out, room));
}

bool reply_optional_number(const struct field *at, const char *name, const char *const known[],
                           uint64_t *out)
{
    bool has;
    return field_optional(at, name, known, &has) && (!has || field_uint64(at, name, out));
}

/* codespace and log, which only explain and may be left out. */
static bool read_explanation(const struct field *at, const char *const known[],
                             char codespace[REPLY_CODESPACE_MAX], char log[REPLY_LOG_MAX])
{
    return optional_text(at, "codespace", known, codespace, REPLY_CODESPACE_MAX) &&
           optional_text(at, "log", known, log, REPLY_LOG_MAX);
}

/* Without its data. */
static bool read_tx_result(const struct field *at, struct reply_result *out)
{
    static const char *const known[] = {"code",     "data",   "log",       "info", "gas_wanted",
                                        "gas_used", "events", "codespace", NULL};
    return field_uint32(at, "code", &out->bound.code) &&
           field_int64(at, "gas_wanted", INT64_MIN, INT64_MAX, &out->bound.gas_wanted) &&
           field_int64(at, "gas_used", INT64_MIN, INT64_MAX, &out->bound.gas_used) &&
           read_explanation(at, known, out->codespace, out->log);
}

/* --- block_results --- */

/* Room for the data and the logs of all results. */
static bool measure_data(const struct field *list, uint32_t count, size_t *room)
{
    *room = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct field at = field_entry(list, i), data;
        if (!field_in(&at, "data", &data))
            return false;
        size_t log = json_string_length(json_object_get(at.value, "log"));
        *room += field_base64_room(&data) + (log < REPLY_LOG_MAX ? log + 1 : REPLY_LOG_MAX);
    }
    return true;
}

static bool read_results(const struct field *top, struct reply_results *out)
{
    struct field list;
    uint32_t count;
    size_t room, used = 0, size;
    if (!field_list(top, "txs_results", REPLY_TXS_MAX, &list, &count) ||
        !measure_data(&list, count, &room))
        return false;
    uint8_t *bytes = out->memory = reply_allocate(room, 1);
    out->results = reply_allocate(count, sizeof *out->results);
    for (; out->count < count; out->count++) {
        struct field at = field_entry(&list, out->count), data;
        struct reply_result result = {.log = ""};
        struct reply_entry *entry = &out->results[out->count];
        if (!read_tx_result(&at, &result) || !field_in(&at, "data", &data) ||
            !field_base64_any(&data, bytes + used, room - used, &size))
            return false;
        entry->bound = result.bound;
        entry->bound.data = size == 0 ? NULL : bytes + used;
        entry->bound.data_size = size;
        memcpy(entry->codespace, result.codespace, sizeof entry->codespace);
        size_t log_size = strlen(result.log) + 1;
        assert(size + log_size <= room - used);
        entry->log = memcpy(bytes + used + size, result.log, log_size);
        used += size + log_size;
    }
    return true;
}

bool reply_results(const json_t *result, struct reply_results *out, struct fault *fault)
{
    struct field top = field_top(result, "block_results", fault);
    *out = (struct reply_results){0};
    if (field_int64(&top, "height", 1, INT64_MAX, &out->height) && read_results(&top, out))
        return true;
    reply_results_destroy(out);
    return false;
}

struct reply_result reply_results_copy_one(const struct reply_results *reply, uint32_t index)
{
    assert(index < reply->count);
    const struct reply_entry *entry = &reply->results[index];
    struct reply_result result = {.bound = entry->bound};
    memcpy(result.codespace, entry->codespace, sizeof result.codespace);
    snprintf(result.log, sizeof result.log, "%s", entry->log);
    return result;
}

void reply_results_free_bytes(struct reply_results *reply)
{
    for (uint32_t i = 0; i < reply->count; i++) {
        reply->results[i].bound.data = NULL;
        reply->results[i].bound.data_size = 0;
        reply->results[i].log = "";
    }
    free(reply->memory);
    reply->memory = NULL;
}

void reply_results_destroy(struct reply_results *reply)
{
    free(reply->results);
    free(reply->memory);
    *reply = (struct reply_results){0};
}

/* --- broadcast_tx_sync --- */

bool reply_broadcast(const json_t *result, struct reply_broadcast *out, struct fault *fault)
{
    static const char *const known[] = {"code", "data", "log", "codespace", "hash", NULL};
    struct field top = field_top(result, "broadcast_tx_sync", fault);
    *out = (struct reply_broadcast){0};
    if (field_uint32(&top, "code", &out->code) &&
        field_hex(&top, "hash", out->hash, sizeof out->hash) &&
        read_explanation(&top, known, out->codespace, out->log))
        return true;
    *out = (struct reply_broadcast){0};
    return false;
}

/* --- tx --- */

/* Base64 as memory of its own; NULL for none. */
static bool read_bytes(const struct field *at, uint8_t **bytes, size_t *size)
{
    size_t room = field_base64_room(at);
    *bytes = reply_allocate(room, 1);
    if (!field_base64_any(at, *bytes, room, size))
        return false;
    if (*size == 0) {
        free(*bytes);
        *bytes = NULL;
    }
    return true;
}

static bool read_tx_bytes(const struct field *top, struct reply_tx *out)
{
    struct field at, hash_at;
    uint8_t hash[HASH_SIZE];
    if (!field_in(top, "tx", &at) || !field_in(top, "hash", &hash_at) ||
        !read_bytes(&at, &out->bytes, &out->size))
        return false;
    if (out->size == 0)
        return field_wrong(&at, "is empty");
    SHA256(out->bytes, out->size, hash);
    return memcmp(hash, out->hash, sizeof hash) == 0 ||
           field_wrong(&hash_at, "is not the SHA-256 of tx");
}

static bool read_tx(const struct field *top, struct reply_tx *out)
{
    struct field result;
    return field_hex(top, "hash", out->hash, sizeof out->hash) &&
           field_int64(top, "height", 1, INT64_MAX, &out->height) &&
           field_uint32(top, "index", &out->index) && field_in(top, "tx_result", &result) &&
           read_tx_result(&result, &out->result) && read_tx_bytes(top, out);
}

bool reply_tx(const json_t *result, struct reply_tx *out, struct fault *fault)
{
    struct field top = field_top(result, "tx", fault);
    *out = (struct reply_tx){0};
    if (read_tx(&top, out))
        return true;
    reply_tx_destroy(out);
    return false;
}

void reply_tx_destroy(struct reply_tx *reply)
{
    free(reply->bytes);
    *reply = (struct reply_tx){0};
}

/* --- abci_query --- */

static bool read_query(const struct field *top, struct reply_query *out)
{
    static const char *const known[] = {"code",  "log",      "info",   "index",     "key",
                                        "value", "proofOps", "height", "codespace", NULL};
    struct field at, value;
    bool has_value;
    return field_in(top, "response", &at) && field_uint32(&at, "code", &out->code) &&
           field_int64(&at, "height", 0, INT64_MAX, &out->height) &&
           read_explanation(&at, known, out->codespace, out->log) &&
           field_optional(&at, "value", known, &has_value) &&
           (!has_value ||
            (field_in(&at, "value", &value) && read_bytes(&value, &out->value, &out->value_size)));
}

bool reply_query(const json_t *result, struct reply_query *out, struct fault *fault)
{
    struct field top = field_top(result, "abci_query", fault);
    *out = (struct reply_query){0};
    if (read_query(&top, out))
        return true;
    reply_query_destroy(out);
    return false;
}

void reply_query_destroy(struct reply_query *reply)
{
    free(reply->value);
    *reply = (struct reply_query){0};
}

/* --- abci_info --- */

static const char *const info_names[] = {
    "data", "version", "app_version", "last_block_height", "last_block_app_hash", NULL};

/* Returns whether the two differ in at most two neighbouring characters, as after one damaged byte. */
static bool is_nearly_same(const char *one, const char *other)
{
    size_t lengths[] = {strlen(one), strlen(other)}, head = 0, tail = 0;
    size_t shorter = lengths[0] < lengths[1] ? lengths[0] : lengths[1];
    size_t longer = lengths[0] + lengths[1] - shorter;
    while (head < shorter && one[head] == other[head])
        head++;
    while (head + tail < shorter && one[lengths[0] - 1 - tail] == other[lengths[1] - 1 - tail])
        tail++;
    return head + tail + 2 >= longer;
}

/* Returns a copy of the response without the members that a fork has added, such as Sei's minimum_gas_prices. A name that looks
 * like a damaged one of info_names stays, so that it is refused. */
static json_t *drop_added_members(const json_t *response)
{
    json_t *kept = json_object(), *value;
    const char *name;
    json_object_foreach((json_t *)(uintptr_t)response, name, value)
    {
        for (const char *const *known = info_names; *known; known++)
            if (is_nearly_same(name, *known))
                (void)json_object_set_nocheck(kept, name, value);
    }
    return kept;
}

static bool read_info(const struct field *at, struct reply_abci_info *out)
{
    const char *const *known = info_names;
    bool has_height;
    return field_optional(at, "last_block_height", known, &has_height) &&
           optional_text(at, "data", known, out->data, sizeof out->data) &&
           optional_text(at, "version", known, out->version, sizeof out->version) &&
           reply_optional_number(at, "app_version", known, &out->app_version) &&
           (!has_height || field_int64(at, "last_block_height", 0, INT64_MAX, &out->last_height));
}

bool reply_abci_info(const json_t *result, struct reply_abci_info *out, struct fault *fault)
{
    struct field top = field_top(result, "abci_info", fault), at;
    *out = (struct reply_abci_info){0};
    if (!field_in(&top, "response", &at))
        return false;
    bool has_name = json_object_get(at.value, "data") != NULL; /* abci_query has none */
    json_t *usual = has_name ? drop_added_members(at.value) : NULL;
    if (usual)
        at.value = usual;
    bool good = read_info(&at, out);
    json_decref(usual);
    if (!good)
        *out = (struct reply_abci_info){0};
    return good;
}
