#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "node/rpc/reply_parts.h"
#include "node/rpc/url.h"

#define HEAD_OLD_S 900

/* {"type":"tendermint/PubKeyEd25519","value":"<base64>"} at `pub_key`, and the address beside it, which has to be
 * that of the key. Of a key of another kind the address alone is read. */
static bool read_key(const struct field *object, struct member *out)
{
    struct field key, type, address;
    uint8_t computed[ADDRESS_SIZE];
    if (!field_in(object, "pub_key", &key) || !field_in(&key, "type", &type) ||
        !field_hex(object, "address", out->address, ADDRESS_SIZE) ||
        !field_in(object, "address", &address))
        return false;
    out->other_key =
        json_is_string(type.value) && strcmp(json_string_value(type.value), REPLY_KEY_TYPE) != 0;
    if (out->other_key)
        return true;
    if (!field_is_text(&key, "type", REPLY_KEY_TYPE) ||
        !field_base64(&key, "value", out->public_key, ED25519_KEY_SIZE))
        return false;
    member_address(out->public_key, computed);
    return memcmp(computed, out->address, ADDRESS_SIZE) == 0 ||
           field_wrong(&address, "is not the address of the key next to it");
}

/* --- status --- */

static bool read_node(const struct field *top, struct reply_status *out)
{
    struct field at, other, index;
    if (!field_in(top, "node_info", &at) ||
        !field_text(&at, "id", out->node_id, sizeof out->node_id) ||
        !field_text(&at, "network", out->chain_id, sizeof out->chain_id) ||
        !field_text_cut(&at, "version", out->version, sizeof out->version) ||
        !field_text_cut(&at, "moniker", out->moniker, sizeof out->moniker) ||
        !field_in(&at, "other", &other) || !field_in(&other, "tx_index", &index))
        return false;
    const char *address = json_string_value(json_object_get(other.value, "rpc_address"));
    out->rpc_port = address ? rpc_url_read_port(address) : 0;
    out->tx_index =
        json_is_string(index.value) && strcmp(json_string_value(index.value), "on") == 0;
    return out->tx_index || field_is_text(&other, "tx_index", "off");
}

/* Some nodes leave it out, or have none yet. */
static int64_t earliest_time(const struct field *sync)
{
    struct fault ignored;
    const struct field at = {.value = sync->value, .name = "sync_info", .fault = &ignored};
    struct time_stamp time;
    return field_has(&at, "earliest_block_time") && field_time(&at, "earliest_block_time", &time) &&
                   time.seconds > 0
               ? time_stamp_ms(&time)
               : 0;
}

static bool read_sync(const struct field *top, struct reply_status *out)
{
    struct field at;
    struct hash hash;
    struct time_stamp time;
    if (!field_in(top, "sync_info", &at) || !field_hash(&at, "latest_block_hash", &hash) ||
        !field_int64(&at, "latest_block_height", 0, INT64_MAX, &out->latest_height) ||
        !field_time(&at, "latest_block_time", &time) ||
        !field_int64(&at, "earliest_block_height", 0, INT64_MAX, &out->earliest_height) ||
        !field_bool(&at, "catching_up", &out->catching_up))
        return false;
    memcpy(out->latest_hash, hash.bytes, sizeof out->latest_hash);
    out->latest_time_ms = time_stamp_ms(&time);
    out->earliest_time_ms = earliest_time(&at);
    return true;
}

static bool read_self(const struct field *top, struct reply_status *out)
{
    struct field at;
    struct member self = {.power = 0};
    if (!field_in(top, "validator_info", &at) || !read_key(&at, &self))
        return false;
    memcpy(out->address, self.address, sizeof out->address);
    memcpy(out->public_key, self.public_key, sizeof out->public_key);
    return field_int64(&at, "voting_power", 0, REPLY_POWER_MAX, &out->voting_power);
}

/* Whether it catches up it does not say: its latest block is too old even for a chain that rests (ten minutes on DCL). */
static bool head_take(const struct header *header, const struct block_id *id,
                      struct reply_status *out)
{
    snprintf(out->chain_id, sizeof out->chain_id, "%s", header->chain_id);
    out->latest_height = header->height;
    out->latest_time_ms = time_stamp_ms(&header->time);
    memcpy(out->latest_hash, id->hash.bytes, sizeof out->latest_hash);
    out->catching_up = time(NULL) - header->time.seconds > HEAD_OLD_S;
    out->head_only = true;
    return true;
}

bool reply_status(const json_t *result, struct reply_status *out, struct fault *fault)
{
    struct field top = field_top(result, "status", fault);
    struct header header;
    struct block_id id;
    *out = (struct reply_status){0};
    if (json_object_get(result, "signed_header") || json_object_get(result, "block"))
        return reply_header(result, &header, &id, NULL, fault) && head_take(&header, &id, out);
    if (read_node(&top, out) && read_sync(&top, out) && read_self(&top, out))
        return true;
    *out = (struct reply_status){0};
    return false;
}

/* --- validators --- */

static bool read_member(const struct field *at, struct member *out)
{
    return read_key(at, out) && field_int64(at, "voting_power", 1, REPLY_POWER_MAX, &out->power);
}

static bool read_members(const struct field *list, uint32_t count, struct reply_validators *out)
{
    int64_t power = 0;
    out->members = reply_allocate(count, sizeof *out->members);
    for (; out->count < count; out->count++) {
        struct field at = field_entry(list, out->count);
        struct member *member = &out->members[out->count];
        if (!read_member(&at, member))
            return false;
        if (member->power > REPLY_POWER_MAX - power)
            return field_wrong(list, "have more voting power together than can be");
        power += member->power;
    }
    return true;
}

static bool read_page(const struct field *top, struct reply_validators *out)
{
    struct field list, at;
    uint32_t entries;
    int64_t count, total;
    if (!field_int64(top, "block_height", 1, INT64_MAX, &out->height) ||
        !field_list(top, "validators", REPLY_MEMBERS_MAX, &list, &entries) ||
        !field_int64(top, "total", 1, REPLY_MEMBERS_MAX, &total) ||
        !field_int64(top, "count", 1, total, &count) || !field_in(top, "count", &at))
        return false;
    if (count != entries)
        return field_wrong(&at, "is %" PRId64 ", but there are %" PRIu32 " validators", count,
                           entries);
    out->total = (uint32_t)total;
    return read_members(&list, entries, out);
}

bool reply_validators(const json_t *result, struct reply_validators *out, struct fault *fault)
{
    struct field top = field_top(result, "validators", fault);
    *out = (struct reply_validators){0};
    if (read_page(&top, out))
        return true;
    reply_validators_destroy(out);
    return false;
}

void reply_validators_destroy(struct reply_validators *reply)
{
    free(reply->members);
    *reply = (struct reply_validators){0};
}

bool reply_set_take(struct reply_set *set, int64_t height, uint32_t page,
                    const struct reply_validators *reply, struct fault *fault)
{
    uint32_t first = (page - 1) * REPLY_PAGE;
    uint32_t left = reply->total > first ? reply->total - first : 0;
    uint32_t expected = left < REPLY_PAGE ? left : REPLY_PAGE;
    if (reply->height != height)
        return fault_set(fault, "block_height: %" PRId64 ", asked for %" PRId64, reply->height,
                         height);
    assert(set->members || page == 1);
    if (set->members && reply->total != set->total)
        return fault_set(fault, "total: %" PRIu32 " on page %" PRIu32 ", %" PRIu32 " on page 1",
                         reply->total, page, set->total);
    if (reply->count != expected)
        return fault_set(fault,
                         "validators: %" PRIu32 " on page %" PRIu32 " of %" PRIu32
                         " in all, expected %" PRIu32,
                         reply->count, page, reply->total, expected);
    if (!set->members) {
        set->total = reply->total;
        set->members = reply_allocate(set->total, sizeof *set->members);
    }
    memcpy(set->members + first, reply->members, reply->count * sizeof *reply->members);
    set->here += reply->count;
    return true;
}
