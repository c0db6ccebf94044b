/* Reads peers' ids and heights (reply_peers.h), and the answer to `net_info` (reply.h). CometBFT
 * lists its links as `peers`. Sei lists addresses that it knows there, and has its links in
 * `peer_connections`, each with a state such as "dialing" or "ready,connected". */
#include "node/rpc/reply_peers.h"

#include <stdio.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/rpc/reply.h"
#include "proto/base/encoding.h"
#include "proto/base/input.h"

/* Decodes base 58 into exactly `size` bytes, with zeros in front. Returns false for other
 * characters, or a larger number. */
static bool decode_base58(const char *text, uint8_t *bytes, size_t size)
{
    static const char digits[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
    memset(bytes, 0, size);
    for (; *text; text++) {
        const char *digit = strchr(digits, *text);
        if (!digit)
            return false;
        unsigned carry = (unsigned)(digit - digits);
        for (size_t i = size; i-- > 0; carry >>= 8) {
            carry += 58U * bytes[i];
            bytes[i] = (uint8_t)carry;
        }
        if (carry != 0)
            return false;
    }
    return true;
}

/* Replaces libp2p's id of an ed25519 key with CometBFT's id of that key. Any other text stays. */
static void convert_libp2p_id(struct peer_id *id)
{
    /* An identity multihash of 36 bytes, which hold the protobuf of a key of type 1 with 32
     * bytes. */
    static const uint8_t header[] = {0x00, 0x24, 0x08, 0x01, 0x12, 0x20};
    uint8_t bytes[sizeof header + ED25519_KEY_SIZE], address[ADDRESS_SIZE];
    if (!decode_base58(id->text, bytes, sizeof bytes) || memcmp(bytes, header, sizeof header) != 0)
        return;
    member_address(bytes + sizeof header, address);
    hex_encode(address, sizeof address, id->text);
}

struct peer_id reply_parse_peer_id(const char *address)
{
    struct peer_id id;
    const char *scheme_end = strstr(address, "://");
    if (scheme_end && scheme_end < address + strcspn(address, "@, "))
        address = scheme_end + strlen("://");
    snprintf(id.text, sizeof id.text, "%.*s", (int)strcspn(address, "@, "), address);
    convert_libp2p_id(&id);
    return id;
}

/* Sei prints its structs with Go's own names, and the height as a number. */
uint64_t reply_read_peer_height(const json_t *peer)
{
    const json_t *state = json_object_get(peer, "peer_state");
    json_int_t number =
        json_integer_value(json_object_get(json_object_get(state, "PRS"), "Height"));
    uint64_t height = 0;
    if (number > 0)
        return (uint64_t)number;
    return input_whole(in_text(json_object_get(state, "round_state"), "height"), &height) ? height
                                                                                          : 0;
}

bool reply_is_peer_in_timed_step(const json_t *peer)
{
    enum { NEW_HEIGHT = 1, PROPOSE = 3 };
    const json_t *round = json_object_get(json_object_get(peer, "peer_state"), "round_state");
    const json_int_t step = json_integer_value(json_object_get(round, "step"));
    const bool is_first_round = json_integer_value(json_object_get(round, "round")) == 0;
    return step == NEW_HEIGHT || (step == PROPOSE && is_first_round);
}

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
        const struct peer_id parsed = reply_parse_peer_id(*id ? id : in_text(peer, "node_id"));
        if (is_connected(peer))
            (void)json_array_append_new(ids, json_string_nocheck(parsed.text));
    }
    return ids;
}
