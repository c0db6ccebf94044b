/* Fuzzes what a node says about its peers, who choose their own ids. The input is one address, and
 * also the JSON of an answer to `net_info` or `dump_consensus_state`. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/rpc/reply.h"
#include "node/rpc/reply_peers.h"
#include "tests/node/hostile_input.h"

/* An id must not add an address or an entry to a list of peers. */
static void check_peer_id(const char *id)
{
    assert(id && strlen(id) < sizeof(struct peer_id) && !strpbrk(id, "@, "));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = hostile_copy_text(data, size);
    const struct peer_id id = reply_parse_peer_id(text);
    json_t *result = json_loads(text, 0, NULL), *ids = reply_list_peer_ids(result);
    const json_t *peers = json_object_get(result, "peers");
    check_peer_id(id.text);
    for (size_t i = 0; i < json_array_size(ids); i++)
        check_peer_id(json_string_value(json_array_get(ids, i)));
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        assert(reply_read_peer_height(peer) == 0 || json_object_get(peer, "peer_state"));
    }
    json_decref(ids);
    json_decref(result);
    free(text);
    return 0;
}
