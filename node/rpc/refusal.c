/* Matches CometBFT's error messages, and parses its rejection of a transaction. */
#include "node/rpc/refusal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"

/* The messages are those of state/errors.go, rpc/core/env.go, rpc/core/tx.go and mempool/errors.go
 * of CometBFT 0.34.29, 0.37.18, 0.38.26, 0.40.0 and 1.0.1. From 0.39, mempool/app_mempool.go has
 * those for a mempool that the application keeps. Sei's are in rpc/coretypes/responses.go of
 * sei-tendermint. */
static const struct {
    const char *words;
    enum rpc_refusal means;
} known_errors[] = {
    {"is not available, lowest height is", RPC_SAYS_PRUNED},
    {"must be less than or equal to the current blockchain height", RPC_SAYS_AHEAD},
    {"height is not available (requested height", RPC_SAYS_PRUNED},
    {"must be less than or equal to the head of the node's blockchain", RPC_SAYS_AHEAD},
    {"could not find ", RPC_SAYS_MISSING}, /* block, results, validator set */
    {"node is not persisting ", RPC_SAYS_KEEPS_NO_RESULTS},
    {"transaction indexing is disabled", RPC_SAYS_KEEPS_NO_INDEX},
    {"tx already exists in cache", RPC_SAYS_HAS_TX},
    {"transaction already in mempool", RPC_SAYS_HAS_TX},
    {"tx already seen", RPC_SAYS_HAS_TX},
    {"mempool is full", RPC_SAYS_NOT_TAKEN},
    {"mempool is still rechecking", RPC_SAYS_NOT_TAKEN},
    {"Tx too large", RPC_SAYS_NOT_TAKEN},
    {"endpoint is closed while node is catching up", RPC_SAYS_NOT_TAKEN},
};

enum rpc_refusal rpc_refusal(const struct rpc_answer *answer)
{
    const char *data = answer->error_data;
    assert(answer->outcome == RPC_REFUSED);
    for (size_t i = 0; i < sizeof known_errors / sizeof known_errors[0]; i++)
        if (strstr(data, known_errors[i].words))
            return known_errors[i].means;
    size_t size = strlen(data);
    bool absent =
        strncmp(data, "tx (", 4) == 0 && size > 11 && strcmp(data + size - 11, ") not found") == 0;
    return absent ? RPC_SAYS_NO_SUCH_TX : RPC_SAYS_NOTHING;
}

/* Copies the text between `from` and `to` into `out` as a string, cut to fit. */
static void copy_range(char *out, size_t room, const char *from, const char *to)
{
    assert(from <= to);
    size_t size = (size_t)(to - from) < room ? (size_t)(to - from) : room - 1;
    memcpy(out, from, size);
    out[size] = '\0';
}

/* Returns the last occurrence of `words` in `text`, or NULL. An earlier one can be part of the log,
 * which can hold anything. */
static const char *find_last(const char *text, const char *words)
{
    const char *last = NULL;
    for (const char *at = text; (at = strstr(at, words)) != NULL; at++)
        last = at;
    return last;
}

/* Parses CometBFT 1.x's error "... tx HASH is invalid: code=13, data=, log='...', codespace='sdk'"
 * into `out`. Returns false for any other text. */
static bool parse_invalid_tx_error(const char *text, struct reply_broadcast *out)
{
    static const char before[] = " is invalid: code=", opening[] = ", log='",
                      space[] = "', codespace='";
    const char *code = strstr(text, before), *log = code ? strstr(code, opening) : NULL;
    const char *codespace = log ? find_last(log + strlen(opening), space) : NULL;
    char *end;
    if (!codespace || code - text < 2 * HASH_SIZE ||
        !hex_decode(code - 2 * HASH_SIZE, 2 * HASH_SIZE, out->hash, HASH_SIZE))
        return false;
    unsigned long number = strtoul(code + sizeof before - 1, &end, 10);
    const char *tail = codespace + sizeof space - 1, *quote = strchr(tail, '\'');
    if (*end != ',' || number == 0 || number > UINT32_MAX || !quote)
        return false;
    out->code = (uint32_t)number;
    copy_range(out->log, sizeof out->log, log + strlen(opening), codespace);
    copy_range(out->codespace, sizeof out->codespace, tail, quote);
    return true;
}

bool rpc_broadcast(const struct rpc_answer *answer, struct reply_broadcast *out,
                   struct fault *fault)
{
    *out = (struct reply_broadcast){0};
    if (answer->outcome == RPC_OK)
        return reply_broadcast(answer->result, out, fault);
    if (answer->outcome == RPC_REFUSED && parse_invalid_tx_error(answer->error_data, out))
        return true;
    *out = (struct reply_broadcast){0};
    return fault_set(fault, "%s", answer->text);
}
