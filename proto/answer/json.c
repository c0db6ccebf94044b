/* Converts protobuf messages to JSON and back by walking their descriptors. */
#include "proto/answer/json.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "dcl.pb-c.h"
#include "kira.pb-c.h"
#include "proto/answer/act.h"
#include "proto/base/encoding.h"
#include "proto/base/utc.h"
#include "proto/message/bounded.h"
#include "proto/tx/internal.h"

#define BUDGET ((size_t)4 << 20)
#define REPLY_BUDGET ((size_t)256 << 20)
#define KEY_MAX 64
#define NUMBER_TEXT 24

/* Returns the descriptor of the proposal content with this type URL, or NULL if the type is
 * unknown. */
static const ProtobufCMessageDescriptor *find_content_descriptor(const char *type_url, size_t size)
{
    static const struct {
        const char *type_url;
        const ProtobufCMessageDescriptor *descriptor;
    } kinds[] = {{TX_URL_KIRA_UPGRADE, &kira__proposal_software_upgrade__descriptor},
                 {TX_URL_KIRA_CANCEL, &kira__proposal_cancel_software_upgrade__descriptor},
                 {ANSWER_URL_PROPERTY, &kira__set_network_property_proposal__descriptor},
                 {ANSWER_URL_MESSAGES, &kira__query_poor_network_messages_response__descriptor}};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strlen(kinds[i].type_url) == size && memcmp(kinds[i].type_url, type_url, size) == 0)
            return kinds[i].descriptor;
    return NULL;
}

/* Returns the size in memory of one element of a repeated field. */
static size_t element_size(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_INT32:
        return sizeof(int32_t);
    case PROTOBUF_C_TYPE_UINT64:
        return sizeof(uint64_t);
    default:
        return sizeof(ProtobufCMessage *);
    }
}

/* --- protobuf to JSON: strings, enums, 64-bit numbers, booleans, messages and lists --- */

static json_t *message_to_json(const ProtobufCMessage *message);

/* Converts one value of a protobuf field to JSON. 64-bit numbers become strings. */
static json_t *field_value_to_json(const ProtobufCFieldDescriptor *field, const void *value)
{
    char text[NUMBER_TEXT];
    const ProtobufCBinaryData *bytes = value;
    const ProtobufCEnumValue *name;
    switch (field->type) {
    case PROTOBUF_C_TYPE_ENUM:
        name = protobuf_c_enum_descriptor_get_value(field->descriptor, *(const int *)value);
        return name ? json_string(name->name) : json_integer(*(const int *)value);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean(*(const protobuf_c_boolean *)value);
    case PROTOBUF_C_TYPE_INT64:
        (void)snprintf(text, sizeof text, "%" PRId64, *(const int64_t *)value);
        return json_string(text);
    case PROTOBUF_C_TYPE_UINT64:
        (void)snprintf(text, sizeof text, "%" PRIu64, *(const uint64_t *)value);
        return json_string(text);
    case PROTOBUF_C_TYPE_MESSAGE:
        return *(ProtobufCMessage *const *)value
                   ? message_to_json(*(ProtobufCMessage *const *)value)
                   : json_null();
    default:
        return json_stringn_nocheck(bytes->len ? (const char *)bytes->data : "", bytes->len);
    }
}

static json_t *message_to_json(const ProtobufCMessage *message)
{
    json_t *json = json_object();
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const char *at = (const char *)message + field->offset;
        if (field->label != PROTOBUF_C_LABEL_REPEATED) {
            (void)json_object_set_new(json, field->name, field_value_to_json(field, at));
            continue;
        }
        json_t *list = json_array();
        size_t count = *(const size_t *)((const char *)message + field->quantifier_offset);
        for (size_t one = 0; one < count; one++)
            (void)json_array_append_new(
                list,
                field_value_to_json(field, *(const char *const *)at + one * element_size(field)));
        (void)json_object_set_new(json, field->name, list);
    }
    return json;
}

json_t *answer_content_json(struct tx_bytes type_url, struct tx_bytes content)
{
    struct arena arena;
    const ProtobufCMessageDescriptor *descriptor =
        find_content_descriptor((const char *)type_url.bytes, type_url.size);
    if (!descriptor)
        return NULL;
    arena_begin(&arena, BUDGET);
    const ProtobufCMessage *message =
        bounded_unpack(&arena, descriptor, content.bytes, content.size, "proposal", NULL);
    json_t *json = message ? message_to_json(message) : NULL;
    arena_end(&arena);
    if (json)
        (void)json_object_set_new(json, "@type",
                                  json_stringn((const char *)type_url.bytes, type_url.size));
    return json;
}

/* --- JSON to protobuf: a field that the JSON lacks keeps its default --- */

static bool fill_message(struct arena *arena, const json_t *json, ProtobufCMessage *message);

/* Allocates a message of this type in the arena and sets its fields from JSON. */
static bool create_message_from_json(struct arena *arena,
                                     const ProtobufCMessageDescriptor *descriptor,
                                     const json_t *json, ProtobufCMessage **inner)
{
    *inner = arena_alloc(arena, descriptor->sizeof_message);
    if (!*inner)
        return false;
    protobuf_c_message_init(descriptor, *inner);
    return fill_message(arena, json, *inner);
}

/* Parses a JSON string with a UTC time into a protobuf timestamp. */
static bool fill_timestamp(const json_t *json, Cosmos__Timestamp *time)
{
    struct utc_time read;
    if (!utc_read(json_string_value(json), json_string_length(json), &read))
        return false;
    time->seconds = read.seconds;
    time->nanos = read.nanos;
    return true;
}

/* Packs JSON into a protobuf Any. The JSON is either a public key, {"@type":
 * "/cosmos.crypto.ed25519.PubKey", "key": BASE64}, or an account. */
static bool fill_any(struct arena *arena, const json_t *json, Cosmos__Any *any)
{
    const json_t *text = json_object_get(json, "key");
    uint8_t bytes[KEY_MAX];
    Cosmos__PubKey key = COSMOS__PUB_KEY__INIT;
    ProtobufCMessage *inner = &key.base;
    any->type_url = bounded_text(json_string_value(json_object_get(json, "@type")));
    bool good =
        text ? base64_decode(json_string_value(text), json_string_length(text), bytes, sizeof bytes,
                             &key.key.len)
             : create_message_from_json(arena, &cosmos__base_account__descriptor, json, &inner);
    key.key.data = bytes;
    any->value = good ? bounded_pack(arena, inner) : any->value;
    return any->value.len > 0;
}

/* Returns the number of an enum value that JSON gives by name or by number. */
static int parse_enum_value(const ProtobufCEnumDescriptor *descriptor, const json_t *json)
{
    const char *text = json_string_value(json);
    const ProtobufCEnumValue *found =
        text ? protobuf_c_enum_descriptor_get_value_by_name(descriptor, text) : NULL;
    return found ? found->value : (int)json_integer_value(json);
}

/* Stores one JSON value at `value`, as the type of the protobuf field requires. */
static bool fill_field_value(struct arena *arena, const ProtobufCFieldDescriptor *field,
                             const json_t *json, void *value)
{
    const char *text = json_string_value(json);
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return create_message_from_json(arena, field->descriptor, json, value);
    if (field->type == PROTOBUF_C_TYPE_ENUM)
        *(int *)value = parse_enum_value(field->descriptor, json);
    if (field->type == PROTOBUF_C_TYPE_BOOL)
        *(protobuf_c_boolean *)value = json_is_true(json);
    else if (field->type == PROTOBUF_C_TYPE_INT32)
        *(int32_t *)value = (int32_t)json_integer_value(json);
    else if (field->type == PROTOBUF_C_TYPE_INT64)
        *(int64_t *)value = text ? strtoll(text, NULL, 10) : json_integer_value(json);
    else if (field->type == PROTOBUF_C_TYPE_UINT64)
        *(uint64_t *)value = text ? strtoull(text, NULL, 10) : (uint64_t)json_integer_value(json);
    else if (field->type == PROTOBUF_C_TYPE_BYTES)
        *(ProtobufCBinaryData *)value =
            bounded_bytes((const uint8_t *)text, json_string_length(json));
    return json_is_string(json) || json_is_boolean(json) || json_is_integer(json);
}

/* Sets a repeated field of the message from a JSON array. */
static bool fill_repeated_field(struct arena *arena, const ProtobufCFieldDescriptor *field,
                                const json_t *json, ProtobufCMessage *message)
{
    size_t count = json_array_size(json), size = element_size(field);
    char *list = arena_alloc(arena, (count + 1) * size);
    for (size_t i = 0; list && i < count; i++) {
        if (!fill_field_value(arena, field, json_array_get(json, i), list + i * size))
            return false;
    }
    *(char **)((char *)message + field->offset) = list;
    *(size_t *)((char *)message + field->quantifier_offset) = count;
    return list != NULL;
}

/* Sets the fields of an initialized message from JSON. Returns false if the JSON does not fit
 * it. */
static bool fill_message(struct arena *arena, const json_t *json, ProtobufCMessage *message)
{
    if (message->descriptor == &cosmos__timestamp__descriptor && json_is_string(json))
        return fill_timestamp(json, (Cosmos__Timestamp *)message);
    if (message->descriptor == &cosmos__any__descriptor && json_object_get(json, "@type"))
        return fill_any(arena, json, (Cosmos__Any *)message);
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const json_t *value = json_object_get(json, field->name);
        bool good = !value || json_is_null(value) ||
                    (field->label == PROTOBUF_C_LABEL_REPEATED
                         ? fill_repeated_field(arena, field, value, message)
                         : fill_field_value(arena, field, value, (char *)message + field->offset));
        if (!good)
            return false;
    }
    return json_is_object(json);
}

/* Returns the protobuf encoding of the JSON, which the caller frees, or NULL on failure.
 * `budget` limits the memory for the conversion. */
static uint8_t *encode_json_as_protobuf(const ProtobufCMessageDescriptor *descriptor, size_t budget,
                                        const json_t *json, size_t *size)
{
    struct arena arena;
    ProtobufCMessage *message;
    uint8_t *bytes = NULL;
    arena_begin(&arena, budget);
    if (create_message_from_json(&arena, descriptor, json, &message))
        bytes = bounded_pack_owned(message, size);
    arena_end(&arena);
    return bytes;
}

uint8_t *answer_content_bytes(const json_t *json, size_t *size)
{
    const json_t *type = json_object_get(json, "@type");
    const ProtobufCMessageDescriptor *descriptor =
        type ? find_content_descriptor(json_string_value(type), json_string_length(type)) : NULL;
    return descriptor ? encode_json_as_protobuf(descriptor, BUDGET, json, size) : NULL;
}

uint8_t *answer_bytes(const char *type, const json_t *json, size_t *size)
{
    static const ProtobufCMessageDescriptor *const types[] = {
        &cosmos__node_config_response__descriptor,
        &cosmos__msg_software_upgrade__descriptor,
        &cosmos__query_account_response__descriptor,
        &cosmos__query_applied_plan_response__descriptor,
        &cosmos__query_balance_response__descriptor,
        &cosmos__query_current_plan_response__descriptor,
        &cosmos__query_gov_proposals_response__descriptor,
        &cosmos__query_signing_info_response__descriptor,
        &cosmos__query_signing_infos_response__descriptor,
        &cosmos__query_slashing_params_response__descriptor,
        &cosmos__query_staking_validators_response__descriptor,
        &cosmos__tx_msg_data__descriptor,
        &dcl__query_all_account_response__descriptor,
        &dcl__query_all_disabled_validator_response__descriptor,
        &dcl__query_all_last_validator_power_response__descriptor,
        &dcl__query_all_proposed_disable_validator_response__descriptor,
        &dcl__query_all_upgrade_response__descriptor,
        &dcl__query_all_validator_response__descriptor,
        &kira__msg_submit_proposal_response__descriptor,
        &kira__query_all_execution_fees_response__descriptor,
        &kira__query_network_properties_response__descriptor,
        &kira__query_plan_response__descriptor,
        &kira__query_poor_network_messages_response__descriptor,
        &kira__query_proposal_response__descriptor,
        &kira__query_proposals_response__descriptor,
        &kira__query_signing_info_response__descriptor,
        &kira__query_signing_infos_response__descriptor,
        &kira__query_validator_response__descriptor,
        &kira__query_validators_response__descriptor,
        &kira__query_votes_response__descriptor,
        &kira__query_whitelisted_proposal_voters_response__descriptor,
    };
    size_t i = 0, count = sizeof types / sizeof *types;
    while (i < count && strcmp(types[i]->name, type) != 0)
        i++;
    assert(i < count);
    uint8_t *bytes = encode_json_as_protobuf(types[i], REPLY_BUDGET, json, size);
    assert(bytes);
    return bytes;
}
