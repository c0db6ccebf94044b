/* Reads the answer to `net_info` (reply.h). CometBFT lists its links as `peers`. Sei lists addresses
 * that it knows there, and has its links in `peer_connections`, each with a state such as "dialing" or "ready,connected". */
#include <string.h>

#include "node/base/json_value.h"
#include "node/rpc/reply.h"

static bool is_connected(const json_t *peer)
{
    const char *state = json_string_value(json_object_get(peer, "state"));
    return !state || (strstr(state, "connected") && !strstr(state, "disconnected"));
}

json_t *reply_list_peer_ids(const json_t *result)
{
    const json_t *peers = json_object_get(result, "peer_connections"), *peer;
    size_t index;
    if (!peers)
        peers = json_object_get(result, "peers");
    if (!json_is_array(peers) && !json_is_null(peers))
        return NULL;
    json_t *ids = json_array();
    json_array_foreach(peers, index, peer)
    {
        const char *id = in_text(json_object_get(peer, "node_info"), "id");
        if (is_connected(peer))
            (void)json_array_append_new(ids, json_string(*id ? id : in_text(peer, "node_id")));
    }
    return ids;
}
