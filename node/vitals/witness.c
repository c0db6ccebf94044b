/* Collects the heights that others report, and who of them is a stranger (witness.h). */
#include "node/vitals/witness.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "coord/source.h"
#include "node/base/json_value.h"
#include "node/base/node_options.h"
#include "node/base/recent.h"
#include "node/rpc/reply_peers.h"
#include "node/vitals/writer.h"
#include "proto/base/compare.h"
#include "proto/base/fnv.h"
#include "proto/base/text.h"

#define HEIGHTS_MAX 512
#define FRESH_MS 15000 /* for so long the height of a peer counts */

static void take_report(struct agent *agent, enum vitals_source source, uint64_t height,
                        uint32_t count, bool is_under_way)
{
    writer_take_event(agent,
                      (struct vitals_event){.kind = VITALS_REPORT,
                                            .report = {source, height, count, is_under_way}});
}

void witness_take_height(struct agent *agent, enum vitals_source source, uint64_t height)
{
    take_report(agent, source, height, 1, false);
}

/* --- the operator's own nodes --- */

/* Returns a hash of the node id at the start of "ID", "ID@HOST:PORT" or "ID,ID", however it is
 * spelled. */
static uint64_t hash_node_id(const char *text)
{
    const struct peer_id id = reply_parse_peer_id(text);
    return text_hash(id.text);
}

static bool is_own_node(const struct writer_witnesses *all, uint64_t id)
{
    for (uint32_t i = 0; i < all->own_id_count; i++)
        if (all->own_ids[i] == id)
            return true;
    return false;
}

bool witness_is_own_node(const struct agent *agent, const char *node_id)
{
    return is_own_node(&agent->writer.witnesses, hash_node_id(node_id));
}

void witness_note_own_node(struct agent *agent, const char *node_id)
{
    struct writer_witnesses *all = &agent->writer.witnesses;
    uint64_t id = hash_node_id(node_id);
    if (id != FNV_BASIS && !is_own_node(all, id) && all->own_id_count < WITNESS_OWN_IDS_MAX)
        all->own_ids[all->own_id_count++] = id;
}

/* Returns whether "ID@HOST:PORT" has an address of a private network. Loopback does not count: the
 * nodes of a test network meet there. */
static bool has_private_address(const char *peer)
{
    char host[INET6_ADDRSTRLEN];
    uint8_t bytes[sizeof(struct in6_addr)];
    const char *at = strchr(peer, '@');
    if (!at)
        return false;
    if (sscanf(at, "@[%45[^]]", host) == 1)
        return inet_pton(AF_INET6, host, bytes) == 1 && (bytes[0] & 0xfe) == 0xfc;
    return sscanf(at, "@%45[^:]", host) == 1 && inet_pton(AF_INET, host, bytes) == 1 &&
           (bytes[0] == 10 || (bytes[0] == 172 && (bytes[1] & 0xf0) == 16) ||
            (bytes[0] == 192 && bytes[1] == 168));
}

/* Takes note of the node's sentries. Many validators without pex list strangers too, so only the
 * peers in a private network count. */
static void read_private_sentries(struct agent *agent, const char *home)
{
    char value[NODE_CONFIG_VALUE_MAX], *rest = NULL;
    if (!node_options_has_pex_off(home) ||
        !node_options_find_value(home, "persistent_peers", value))
        return;
    for (char *peer = strtok_r(value, ", ", &rest); peer; peer = strtok_r(NULL, ", ", &rest))
        if (has_private_address(peer))
            witness_note_own_node(agent, peer);
}

void witness_read_own_nodes(struct agent *agent, const char *home)
{
    static const char *const keys[] = {"private_peer_ids", "unconditional_peer_ids"};
    char value[NODE_CONFIG_VALUE_MAX], *rest = NULL;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (!node_options_find_value(home, keys[i], value))
            continue;
        for (char *id = strtok_r(value, ", ", &rest); id; id = strtok_r(NULL, ", ", &rest))
            witness_note_own_node(agent, id);
    }
    read_private_sentries(agent, home);
}

/* --- chain.others --- */

/* Returns the sources with which this endpoint is compared. `shown` receives their times. */
static struct sources list_sources(const struct agent *agent, uint32_t endpoint,
                                   struct instant shown[RPC_ENDPOINTS_MAX])
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    shown[0] = vitals_get_answer(&agent->vitals)->block.time;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        bool counts = one->answered && one->status.latest_height > 0 &&
                      (i == endpoint || one->verdict == CHAIN_WELL);
        if (counts && one->status.latest_time_ms > shown[i].ms)
            shown[i].ms = one->status.latest_time_ms;
    }
    return (struct sources){shown, all->count, agent_now(), agent_pace_ms(agent)};
}

bool witness_is_other_behind(const struct agent *agent, uint32_t endpoint)
{
    struct instant shown[RPC_ENDPOINTS_MAX] = {{0}};
    const struct sources sources = list_sources(agent, endpoint, shown);
    /* That block is from any source, so it can show that this one is behind, but confirms nothing. */
    if (agent->vitals.course.head.time.ms > shown[0].ms)
        shown[0] = agent->vitals.course.head.time;
    return source_is_behind(&sources, endpoint);
}

bool witness_is_other_current(const struct agent *agent, uint32_t endpoint)
{
    struct instant shown[RPC_ENDPOINTS_MAX] = {{0}};
    const struct sources sources = list_sources(agent, endpoint, shown);
    return source_is_witness(&sources, endpoint) && !witness_is_other_behind(agent, endpoint);
}

void witness_take_others(struct agent *agent)
{
    const struct chain_comparison *all = chain_comparison(agent->chain);
    uint64_t best = 0, best_stranger = 0;
    for (uint32_t i = 1; i < all->count; i++) {
        const struct chain_witness *one = &all->witnesses[i];
        uint64_t height = (uint64_t)one->status.latest_height;
        if (one->verdict != CHAIN_WELL || !witness_is_other_current(agent, i))
            continue;
        if (height > best)
            best = height;
        if (height > best_stranger &&
            !is_own_node(&agent->writer.witnesses, hash_node_id(one->status.node_id)))
            best_stranger = height;
    }
    if (best > 0)
        witness_take_height(agent, VITALS_OTHERS, best);
    if (best_stranger > 0)
        witness_take_height(agent, VITALS_STRANGERS, best_stranger);
}

/* --- peers --- */

/* Sorts the heights, and passes on the one that more than half of them have reached. */
static void take_majority_height(struct agent *agent, enum vitals_source source, uint64_t *heights,
                                 uint32_t count, bool is_under_way)
{
    qsort(heights, count, sizeof *heights, compare_uint64);
    take_report(agent, source, count > 0 ? heights[(count - 1) / 2] : 0, count, is_under_way);
}

/* Returns whether the node's consensus has failed in its present run. It reads no more messages of
 * its peers then, and keeps showing their heights of that moment. The binary that has stopped for
 * an upgrade does not answer again, so a node that has been away since runs a different one.
 * Without the node's log, a failure shows in that the node cannot deliver its own blocks. */
static bool are_own_peers_frozen(const struct agent *agent)
{
    const struct vitals_failure *failure = vitals_get_failure(&agent->vitals);
    bool is_reading = agent->follow.stage == AGENT_READING && !agent->instance.suspended;
    if (is_reading && *agent->log.waiting_for && !agent->log.progresses)
        return true;
    if (failure->line.kind == FAILURE_NEEDS_UPGRADE)
        return failure->found_ms == 0 || agent->vitals.run.height_ms <= failure->found_ms;
    return failure->line.kind != FAILURE_NONE;
}

/* Stores an outside peer, in place of its earlier report or else of the oldest one. */
static void store_outside_peer(struct writer_witnesses *all, struct outside_peer peer)
{
    struct outside_peer *place = all->peers;
    for (struct outside_peer *one = all->peers; one < all->peers + WITNESS_PEERS_MAX; one++) {
        if (one->id == peer.id) {
            place = one;
            break;
        }
        if (one->heard_ms < place->heard_ms)
            place = one;
    }
    *place = peer;
}

/* Judges the outside peers that were heard lately by their majority. */
static void sum_up_outside_peers(struct agent *agent)
{
    struct writer_witnesses *all = &agent->writer.witnesses;
    uint64_t heights[WITNESS_PEERS_MAX];
    bool is_frozen = are_own_peers_frozen(agent);
    uint32_t count = 0, under_way = 0;
    for (const struct outside_peer *one = all->peers; one < all->peers + WITNESS_PEERS_MAX; one++)
        if (is_recent(one->heard_ms, FRESH_MS) && (one->is_by_member || !is_frozen) &&
            !is_own_node(all, one->id)) {
            heights[count++] = one->height;
            under_way += one->is_in_timed_step;
        }
    take_majority_height(agent, VITALS_OUTSIDE, heights, count, 2 * under_way > count);
}

static void store_outside_peers(struct agent *agent, const json_t *dump, bool is_by_member)
{
    const json_t *peer;
    size_t index;
    json_array_foreach(json_object_get(dump, "peers"), index, peer)
    {
        const char *address = in_text(peer, "node_address");
        const struct outside_peer heard = {.id = *address ? hash_node_id(address) : index + 1,
                                           .height = reply_read_peer_height(peer),
                                           .heard_ms = zclock_mono(),
                                           .is_by_member = is_by_member,
                                           .is_in_timed_step = reply_is_peer_in_timed_step(peer)};
        /* Sei leaves the address of some inbound peers empty, and those can be the operator's
         * own. */
        bool is_nameless = !*address && json_object_get(peer, "node_address");
        if (heard.height > 0 && index < HEIGHTS_MAX && !is_nameless)
            store_outside_peer(&agent->writer.witnesses, heard);
    }
}

void witness_take_own_peers(struct agent *agent, const json_t *dump)
{
    uint64_t heights[HEIGHTS_MAX];
    uint32_t count = 0;
    size_t index;
    const json_t *peer;
    json_array_foreach(json_object_get(dump, "peers"), index, peer)
    {
        if (count < HEIGHTS_MAX && reply_read_peer_height(peer) > 0)
            heights[count++] = reply_read_peer_height(peer);
    }
    take_majority_height(agent, VITALS_PEERS, heights, count, false);
    if (!are_own_peers_frozen(agent))
        store_outside_peers(agent, dump, false);
    sum_up_outside_peers(agent);
}

void witness_take_member_peers(struct agent *agent, const json_t *dump)
{
    store_outside_peers(agent, dump, true);
    sum_up_outside_peers(agent);
}
