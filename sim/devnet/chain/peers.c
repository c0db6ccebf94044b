#include <assert.h>
#include <string.h>

#include "sim/devnet/chain/internal.h"

static bool is_same_peer(const struct devnet_peer *known, const struct devnet_peer *peer)
{
    return known->size > 0 && known->size == peer->size &&
           memcmp(known->bytes, peer->bytes, peer->size) == 0;
}

uint32_t chain_peers_find(const struct chain_peers *peers, const struct devnet_peer *peer)
{
    for (uint32_t i = 0; i < peers->count; i++)
        if (!peers->list[i].follows && is_same_peer(&peers->list[i].peer, peer))
            return i;
    return UINT32_MAX;
}

bool chain_peers_must_yield(const struct chain_peers *peers, const struct devnet_peer *peer,
                            const struct devnet_hello *hello, int64_t now_ms)
{
    assert(hello->node < peers->count);
    return !hello->ready && is_same_peer(&peers->list[hello->node].displaced, peer) &&
           chain_peers_present(peers, hello->node, INT64_MAX, now_ms);
}

bool chain_peers_hello(struct chain_peers *peers, const struct devnet_peer *peer,
                       const struct devnet_hello *hello, int64_t asked, int64_t now_ms)
{
    assert(hello->node < peers->count);
    struct chain_peer *place = &peers->list[hello->node];
    uint32_t before = chain_peers_find(peers, peer);
    bool another = before != hello->node;
    if (before != UINT32_MAX && another)
        peers->list[before] = (struct chain_peer){0}; /* one connection is one node */
    if (another)
        *place = (struct chain_peer){.peer = *peer, .displaced = place->peer};
    place->heard_ms = now_ms;
    place->height = hello->height;
    place->ready = hello->ready;
    if (hello->signed_height > asked)
        place->barred = hello->signed_height;
    return another;
}

bool chain_peers_present(const struct chain_peers *peers, uint32_t validator, int64_t height,
                         int64_t now_ms)
{
    const struct chain_peer *place = &peers->list[validator];
    return place->peer.size > 0 && place->ready && place->barred < height &&
           now_ms - place->heard_ms < DEVNET_SILENT_MS;
}
