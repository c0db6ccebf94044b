/* Builds the parameters of CometBFT's RPC calls. Each function returns a new JSON object. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "node/rpc/rpc.h"
#include "proto/base/encoding.h"
#include "proto/query/query.h"

/* Returns the parameters of a call that takes only a height. */
json_t *params_height(int64_t height)
{
    return json_pack("{s:o}", "height", json_sprintf("%" PRId64, height));
}

/* Returns the parameters of abci_query, at `height`, or at the latest block if that is 0. */
json_t *params_query(const struct query *query, int64_t height)
{
    char data[HEX_TEXT(QUERY_REQUEST_MAX)];
    hex_encode(query->request, query->size, data);
    json_t *params = height > 0 ? params_height(height) : json_object();
    json_object_set_new(params, "path", json_string(query->path));
    json_object_set_new(params, "data", json_string(data));
    return params;
}

/* Returns the parameters for one page of 100 validators at `height`. Pages count from 1. */
json_t *params_page(int64_t height, uint32_t page)
{
    json_t *params = params_height(height);
    json_object_set_new(params, "page", json_sprintf("%" PRIu32, page));
    json_object_set_new(params, "per_page", json_string("100"));
    return params;
}

/* Returns parameters with one member, `name`, that holds the bytes in base64. */
json_t *params_bytes(const char *name, const uint8_t *bytes, size_t size)
{
    char *text = malloc(BASE64_TEXT(size));
    assert(text);
    base64_encode(bytes, size, text);
    json_t *params = json_pack("{s:s}", name, text);
    free(text);
    return params;
}
