#include "proto/query/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/bech32.h"
#include "proto/base/text.h"
#include "proto/base/stranger.h"

#define UNPACKED_MAX ((size_t)32 << 20) /* whatever the reply's size */

void *query_unpack(struct arena *arena, const ProtobufCMessageDescriptor *type,
                   const uint8_t *bytes, size_t size, const char *what, struct fault *fault)
{
    size_t budget = size > QUERY_SIZE_MAX ? 0 : ARENA_BUDGET(size);
    arena_begin(arena, budget < UNPACKED_MAX ? budget : UNPACKED_MAX);
    if (size > QUERY_SIZE_MAX) {
        fault_set(fault, "%s: a reply of %zu bytes is longer than any that can be true", what,
                  size);
        return NULL;
    }
    void *message = bounded_unpack(arena, type, bytes, size, what, fault);
    if (!message)
        arena_end(arena);
    return message;
}

void query_pack(struct query *query, const char *path, const ProtobufCMessage *request)
{
    query->path = path;
    query->size = protobuf_c_message_get_packed_size(request);
    assert(query->size <= sizeof query->request);
    protobuf_c_message_pack(request, query->request);
}

/* QueryAccountRequest stands for every request that is one text. */
void query_by_text(struct query *query, const char *path, const char *text)
{
    Cosmos__QueryAccountRequest request = COSMOS__QUERY_ACCOUNT_REQUEST__INIT;
    request.address = bounded_text(text);
    query_pack(query, path, &request.base);
}

void query_page_request(Cosmos__PageRequest *page, const uint8_t *key, size_t key_size)
{
    assert(key_size <= QUERY_KEY_MAX);
    cosmos__page_request__init(page);
    page->limit = QUERY_PAGE_MAX;
    page->count_total = key_size == 0;
    page->key = bounded_bytes(key, key_size);
}

void query_say(const ProtobufCBinaryData *text, char *out, size_t room)
{
    size_t at = 0, used = 0, fits = 0; /* fits: where "..." may stand */
    assert(room > 4);
    while (at < text->len) {
        size_t size = stranger_measure_character((const char *)text->data + at, text->len - at);
        size_t step = size ? size : 1;
        if (used + step > room - 1)
            break;
        const char *instead = memchr("\t\n\r", text->data[at], 3) ? " " : "?";
        memcpy(out + used, size ? (const char *)text->data + at : instead, step);
        at += step;
        used += step;
        fits = used <= room - 4 ? used : fits;
    }
    out[used] = '\0';
    if (at < text->len)
        memcpy(out + fits, "...", 4);
    stranger_disarm_text(out);
}

void query_name(const ProtobufCBinaryData *text, char *out, size_t room)
{
    query_say(text, out, room);
    stranger_escape_name(out, room);
}

bool query_is(const ProtobufCBinaryData *text, const char *word)
{
    return text->len == strlen(word) && memcmp(text->data, word, text->len) == 0;
}

bool query_digits(const ProtobufCBinaryData *text, char *out, size_t room)
{
    if (text->len == 0 || text->len >= room)
        return false;
    for (size_t i = 0; i < text->len; i++) {
        if (text->data[i] < '0' || text->data[i] > '9')
            return false;
        out[i] = (char)text->data[i];
    }
    out[text->len] = '\0';
    return true;
}

/* An account's prefix is any that is not one of the other kinds: networks choose their own. */
static bool prefix_fits(const struct bech32 *decoded, const char *tail)
{
    if (*tail)
        return bech32_prefix_ends(decoded, tail);
    return !bech32_prefix_ends(decoded, "valoper") && !bech32_prefix_ends(decoded, "valcons") &&
           !bech32_prefix_ends(decoded, "pub");
}

bool query_address(const ProtobufCBinaryData *text, const char *tail, const char *what,
                   uint8_t address[ACCOUNT_ADDRESS_SIZE], struct fault *fault)
{
    struct bech32 decoded;
    const char *wrong = bech32_decode((const char *)text->data, text->len, &decoded);
    if (!wrong && decoded.size != ACCOUNT_ADDRESS_SIZE)
        wrong = "it does not hold 20 bytes";
    if (!wrong && !prefix_fits(&decoded, tail))
        wrong = "its prefix is that of a different kind of address";
    if (wrong)
        return fault_set(fault, "%s: no address: %s", what, wrong);
    memcpy(address, decoded.bytes, ACCOUNT_ADDRESS_SIZE);
    return true;
}

bool query_raw_address(const ProtobufCBinaryData *bytes, const char *what,
                       uint8_t address[ACCOUNT_ADDRESS_SIZE], struct fault *fault)
{
    if (bytes->len != ACCOUNT_ADDRESS_SIZE)
        return fault_set(fault, "%s: an address of 20 bytes was expected, here are %zu", what,
                         bytes->len);
    memcpy(address, bytes->data, ACCOUNT_ADDRESS_SIZE);
    return true;
}

bool query_not_negative(int64_t value, const char *what, struct fault *fault)
{
    return value >= 0 || fault_set(fault, "%s: it is negative, which cannot be", what);
}

bool query_next_key(const Cosmos__PageResponse *page, uint8_t *next_key, size_t *next_key_size,
                    const char *what, struct fault *fault)
{
    *next_key_size = page ? page->next_key.len : 0;
    if (*next_key_size > QUERY_KEY_MAX)
        return fault_set(fault, "%s.pagination.next_key: at most %d bytes were expected", what,
                         QUERY_KEY_MAX);
    if (*next_key_size)
        memcpy(next_key, page->next_key.data, *next_key_size);
    return true;
}
