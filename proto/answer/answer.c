#include "proto/answer/answer.h"

#include <string.h>

#include "kira.pb-c.h"
#include "proto/message/bounded.h"

#define REQUEST_BUDGET ((size_t)1 << 20)

static void text_take(const ProtobufCBinaryData *from, struct answer_request *to, size_t at)
{
    if (at == 0 && from->len == ACCOUNT_ADDRESS_SIZE) {
        to->has_address = true;
        memcpy(to->address, from->data, ACCOUNT_ADDRESS_SIZE);
    }
    if (from->len >= ANSWER_TEXT_MAX || (from->len > 0 && memchr(from->data, '\0', from->len))) {
        strcpy(to->text[at], "?");
        return;
    }
    if (from->len > 0)
        memcpy(to->text[at], from->data, from->len);
    to->text[at][from->len] = '\0';
}

static bool page_take(const Cosmos__PageRequest *from, struct answer_request *to,
                      struct fault *fault)
{
    if (!from)
        return true;
    if (from->key.len > ANSWER_KEY_MAX)
        return fault_set(fault, "pagination.key: at most %d bytes were expected", ANSWER_KEY_MAX);
    to->page.key_size = from->key.len;
    if (from->key.len > 0)
        memcpy(to->page.key, from->key.data, from->key.len);
    to->page.offset = from->offset;
    to->page.limit = from->limit;
    to->page.count_total = from->count_total;
    to->page.reverse = from->reverse;
    return true;
}

/* Texts, a number, a flag and a page are all that requests have. */
static bool request_take(const ProtobufCMessage *from, struct answer_request *to,
                         struct fault *fault)
{
    size_t texts = 0;
    bool good = true;
    for (unsigned i = 0; good && i < from->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &from->descriptor->fields[i];
        const void *value = (const char *)from + field->offset;
        if (field->type == PROTOBUF_C_TYPE_BYTES)
            text_take(value, to, texts++);
        else if (field->type == PROTOBUF_C_TYPE_UINT64)
            to->number = *(const uint64_t *)value;
        else if (field->type == PROTOBUF_C_TYPE_BOOL)
            to->flag = *(const protobuf_c_boolean *)value;
        else
            good = page_take(*(Cosmos__PageRequest *const *)value, to, fault);
    }
    return good;
}

bool answer_request_read(enum answer_shape shape, const uint8_t *bytes, size_t size,
                         struct answer_request *request, struct fault *fault)
{
    static const ProtobufCMessageDescriptor *const types[] = {
        [ANSWER_NOTHING] = &cosmos__query_balance_request__descriptor,
        [ANSWER_TEXT] = &cosmos__query_balance_request__descriptor,
        [ANSWER_SIGNING] = &kira__query_signing_info_request__descriptor,
        [ANSWER_NUMBER] = &kira__query_proposal_request__descriptor,
        [ANSWER_PAGE] = &kira__query_signing_infos_request__descriptor,
        [ANSWER_VALIDATORS] = &kira__query_validators_request__descriptor,
        [ANSWER_PROPOSALS] = &kira__query_proposals_request__descriptor,
        [ANSWER_GOV] = &cosmos__query_gov_proposals_request__descriptor,
    };
    *request = (struct answer_request){0};
    if (shape == ANSWER_NOTHING)
        return true;
    struct arena arena;
    arena_begin(&arena, REQUEST_BUDGET);
    const ProtobufCMessage *from =
        bounded_unpack(&arena, types[shape], bytes, size, "request", fault);
    bool good = from && request_take(from, request, fault);
    arena_end(&arena);
    return good;
}
