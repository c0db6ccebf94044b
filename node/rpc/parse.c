#include <inttypes.h>
#include <string.h>

#include "node/base/field.h"
#include "node/rpc/rpc.h"
#include "node/rpc/sieve.h"

/* --- limits, before a tree is built --- */

/* Behind the string that begins here; the end of the text when it does not end. */
static const char *behind_string(const char *at, const char *end)
{
    for (at++; at < end; at++) {
        const char *quote = memchr(at, '"', (size_t)(end - at));
        if (quote == NULL)
            return end;
        size_t escapes = 0;
        while (quote - escapes > at && quote[-1 - (ptrdiff_t)escapes] == '\\')
            escapes++;
        at = quote;
        if (escapes % 2 == 0)
            return quote + 1;
    }
    return end;
}

/* jansson takes it for 0. */
static bool is_minus_zero(const char *at, const char *end)
{
    bool fraction = end - at >= 3 && at[2] != '\0' && strchr(".eE", at[2]) != NULL;
    return end - at >= 2 && at[1] == '0' && !fraction;
}

static bool within_limits(const char *text, size_t size, struct fault *fault)
{
    const char *end = text + size;
    uint32_t depth = 0;
    for (const char *at = text; at < end; at++) {
        if (*at == '"') {
            at = behind_string(at, end) - 1;
        } else if (*at == '[' || *at == '{') {
            if (++depth > RPC_DEPTH_MAX)
                return fault_set(fault, "reply: nests deeper than %d", RPC_DEPTH_MAX);
        } else if (*at == ']' || *at == '}') {
            depth -= depth > 0 ? 1 : 0; /* what does not match is for the parser */
        } else if (*at == '-' && is_minus_zero(at, end)) {
            return fault_set(fault, "reply: has the number -0");
        }
    }
    return true;
}

json_t *rpc_parse(const char *text, size_t size, struct fault *fault)
{
    struct sieve sieve = {.limit.memory_max = RPC_MEMORY_USUAL};
    (void)sieve_pass(&sieve, text, size, NULL);
    return sieve_check_limit(&sieve, fault) ? rpc_parse_measured(text, size, fault) : NULL;
}

json_t *rpc_parse_measured(const char *text, size_t size, struct fault *fault)
{
    json_error_t error;
    if (size == 0) {
        (void)fault_set(fault, "reply: is empty");
        return NULL;
    }
    if (!within_limits(text, size, fault))
        return NULL;
    /* NUL is allowed in texts, since applications may put it into logs; every reader minds lengths. */
    json_t *tree = json_loadb(text, size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (tree == NULL)
        (void)fault_set(fault, "reply: is not JSON at byte %d: %.120s", error.position, error.text);
    return tree;
}

/* --- the envelope --- */

static bool is_our_id(const json_t *id, uint64_t ours)
{
    return json_is_integer(id) && json_integer_value(id) >= 0 &&
           (uint64_t)json_integer_value(id) == ours;
}

/* A node that could not read the request or failed inside does not know its id. */
static bool is_no_id(const json_t *id)
{
    return id == NULL || json_is_null(id) || (json_is_integer(id) && json_integer_value(id) == -1);
}

static bool read_error(const struct field *top, struct rpc_envelope *out)
{
    static const char *const known[] = {"code", "message", "data", NULL};
    struct field at, code, message, data;
    bool has_data;
    if (!field_in(top, "error", &at) || !field_in(&at, "code", &code) ||
        !field_in(&at, "message", &message) || !field_optional(&at, "data", known, &has_data))
        return false;
    if (!json_is_integer(code.value))
        return field_wrong(&code, "is not a whole number");
    if (!json_is_string(message.value))
        return field_wrong(&message, "is not text");
    if (has_data && (!field_in(&at, "data", &data) || !json_is_string(data.value)))
        return field_wrong(&data, "is not text");
    out->error_code = json_integer_value(code.value);
    out->error_message = json_string_value(message.value);
    out->error_data = has_data ? json_string_value(data.value) : "";
    return true;
}

bool rpc_envelope(const json_t *reply, uint64_t id, struct rpc_envelope *out, struct fault *fault)
{
    struct field top = field_top(reply, "reply", fault);
    const json_t *their_id = json_object_get(reply, "id");
    *out = (struct rpc_envelope){.error_message = "", .error_data = ""};
    if (!field_is_text(&top, "jsonrpc", "2.0"))
        return false;
    if (field_has(&top, "result") == field_has(&top, "error"))
        return field_wrong(&top, "has %s",
                           field_has(&top, "result") ? "both result and error"
                                                     : "neither result nor error");
    if (!is_our_id(their_id, id) && !(field_has(&top, "error") && is_no_id(their_id)))
        return field_wrong(&top, "its id is not %" PRIu64 ", the request's", id);
    if (field_has(&top, "error"))
        return read_error(&top, out);
    out->result = json_object_get(reply, "result");
    return true;
}
