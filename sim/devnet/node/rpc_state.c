#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/embedded.h"
#include "proto/base/encoding.h"
#include "sim/devnet/block.h"
#include "sim/devnet/followers.h"
#include "sim/devnet/heights.h"
#include "sim/devnet/node/unexported.h"
#include "sim/devnet/node/rpc_internal.h"

/* The connection_status of /net_info, in which nothing flows. */
static const char *const rpc_peer_json = EMBEDDED_TEXT{
#embed "peer.json" suffix(, 0)
};

#define NODE_VERSION "0.37.2"
#define NODE_CHANNELS "40202122233038606100"
#define URL_MAX 64
#define CHUNK_MAX ((size_t)16 << 20)

json_t *rpc_health(struct rpc_call *call)
{
    (void)call;
    return json_object();
}

/* --- /status --- */

static json_t *json_node(const struct devnet_rpc *rpc, uint32_t node)
{
    const struct devnet_dir *dir = rpc->dir;
    char url[URL_MAX];
    snprintf(url, sizeof url, "tcp://127.0.0.1:%u",
             node == rpc->node && rpc->port != 0 ? rpc->port : devnet_node_port(dir, node));
    return json_pack("{s:{s:s,s:s,s:s},s:s,s:s,s:s,s:s,s:s,s:o,s:{s:s,s:s}}", "protocol_version",
                     "p2p", "8", "block", "11", "app", "0", "id", dir->node_ids[node],
                     "listen_addr", "tcp://127.0.0.1:0", "network", dir->genesis.chain_id,
                     "version", NODE_VERSION, "channels", NODE_CHANNELS, "moniker",
                     node < dir->genesis.count
                         ? app_json_text(dir->genesis.validators[node].moniker)
                         : json_sprintf("sentry-%u", node),
                     "other", "tx_index", "on", "rpc_address", url);
}

static json_t *json_sync(const struct devnet_rpc *rpc)
{
    const struct devnet_ledger_mark *end = &rpc->ledger->end, *begin = &rpc->ledger->begin;
    return json_pack(
        "{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:b}", "latest_block_hash",
        rpc_json_hex(end->id.hash.bytes, end->id.hash.none ? 0 : HASH_SIZE), "latest_app_hash",
        rpc_json_hex(end->header.app_hash, end->header.app_hash_size), "latest_block_height",
        rpc_json_number(end->header.height), "latest_block_time", rpc_json_time(&end->header.time),
        "earliest_block_hash",
        rpc_json_hex(begin->id.hash.bytes, begin->id.hash.none ? 0 : HASH_SIZE),
        "earliest_app_hash", rpc_json_hex(begin->header.app_hash, begin->header.app_hash_size),
        "earliest_block_height", rpc_json_number(begin->header.height), "earliest_block_time",
        rpc_json_time(&begin->header.time), "catching_up", rpc->catching_up);
}

json_t *rpc_status(struct rpc_call *call)
{
    const struct devnet_rpc *rpc = call->rpc;
    uint8_t address[ADDRESS_SIZE];
    struct member self;
    member_address(rpc->key.public_key, address);
    if (!devnet_ledger_member(rpc->ledger, rpc_latest_uncommitted(rpc), address, &self))
        self.power = 0;
    return json_pack(
        "{s:o,s:o,s:{s:o,s:o,s:o}}", "node_info", json_node(rpc, rpc->node), "sync_info",
        json_sync(rpc), "validator_info", "address", rpc_json_hex(address, ADDRESS_SIZE), "pub_key",
        rpc_json_public_key(rpc->key.public_key), "voting_power", rpc_json_number(self.power));
}

/* --- /net_info: the node's peers; nothing flows between them --- */

static bool is_peer(const struct devnet_rpc *rpc, uint32_t node, uint32_t speaker)
{
    return rpc->peers.is_given ? rpc->peers.is_peer[node]
                               : node != rpc->node && devnet_lock_is_held(rpc->dir, speaker);
}

static json_t *json_peer(const struct devnet_rpc *rpc, uint32_t node)
{
    return json_pack("{s:o,s:b,s:o,s:s}", "node_info", json_node(rpc, node), "is_outbound",
                     node > rpc->node, "connection_status", app_json_template(rpc_peer_json),
                     "remote_ip", "127.0.0.1");
}

json_t *rpc_net_info(struct rpc_call *call)
{
    const struct devnet_rpc *rpc = call->rpc;
    const struct devnet_followers followers = devnet_followers_read(rpc->dir);
    json_t *peers = json_array();
    for (uint32_t node = 0; node < devnet_count_nodes(rpc->dir) && peers; node++)
        if (is_peer(rpc, node, devnet_followers_find_speaker(&followers, node)))
            json_array_append_new(peers, json_peer(rpc, node));
    return json_pack("{s:b,s:[s],s:o,s:o}", "listening", 1, "listeners", "Listener(@)", "n_peers",
                     rpc_json_number((int64_t)json_array_size(peers)), "peers", peers);
}

/* --- /genesis --- */

static json_t *load_genesis(struct rpc_call *call)
{
    char path[DEVNET_PATH_MAX];
    json_error_t error;
    json_t *genesis =
        json_load_file(devnet_chain_file(call->rpc->dir, "genesis.json", path), 0, &error);
    return genesis ? genesis : rpc_fail(call, "genesis.json cannot be read: %s", error.text);
}

json_t *rpc_genesis(struct rpc_call *call)
{
    json_t *genesis = load_genesis(call);
    return genesis ? json_pack("{s:o}", "genesis", genesis) : NULL;
}

json_t *rpc_genesis_chunked(struct rpc_call *call)
{
    json_t *genesis = load_genesis(call);
    char *text = genesis ? json_dumps(genesis, JSON_COMPACT) : NULL;
    json_decref(genesis);
    if (!text)
        return NULL;
    size_t size = strlen(text), total = size / CHUNK_MAX + 1, chunk = (size_t)call->args[0].number;
    json_t *result;
    if (call->args[0].number < 0 || chunk >= total)
        result = rpc_fail(call, "there are %zu chunks, %" PRId64 " is invalid", total - 1,
                          call->args[0].number);
    else
        result =
            json_pack("{s:o,s:o,s:o}", "chunk", rpc_json_number((int64_t)chunk), "total",
                      rpc_json_number((int64_t)total), "data",
                      rpc_json_base64(text + chunk * CHUNK_MAX,
                                      chunk + 1 < total ? CHUNK_MAX : size - chunk * CHUNK_MAX));
    free(text);
    return result;
}

/* --- /validators --- */

static json_t *json_validator(const struct stored_member *member)
{
    return json_pack("{s:o,s:o,s:o,s:o}", "address",
                     rpc_json_hex(member->member.address, ADDRESS_SIZE), "pub_key",
                     rpc_json_public_key(member->member.public_key), "voting_power",
                     rpc_json_number(member->member.power), "proposer_priority",
                     rpc_json_number(member->priority));
}

json_t *rpc_validators(struct rpc_call *call)
{
    struct stored_member *members;
    int64_t height, latest = rpc_latest_uncommitted(call->rpc);
    uint32_t total, from, count;
    if (!rpc_height(call, &call->args[0], latest, &height))
        return NULL;
    if (!devnet_ledger_members(call->rpc->ledger, height, &members, &total))
        return rpc_fail(call, "could not find validator set for height #%" PRId64, height);
    json_t *list = NULL;
    if (rpc_page(call, &call->args[1], rpc_per_page(&call->args[2]), total, &from, &count)) {
        list = json_array();
        for (uint32_t i = from; i < from + count && list; i++)
            json_array_append_new(list, json_validator(&members[i]));
    }
    free(members);
    if (!list)
        return NULL;
    return json_pack("{s:o,s:o,s:o,s:o}", "block_height", rpc_json_number(height), "validators",
                     list, "count", rpc_json_number((int64_t)json_array_size(list)), "total",
                     rpc_json_number(total));
}

json_t *rpc_consensus_params(struct rpc_call *call)
{
    int64_t height;
    if (!rpc_height(call, &call->args[0], rpc_latest_uncommitted(call->rpc), &height))
        return NULL;
    json_t *params = rpc_json_params();
    if (params)
        json_object_set_new(json_object_get(params, "version"), "app", json_string("0"));
    return json_pack("{s:o,s:o}", "block_height", rpc_json_number(height), "consensus_params",
                     params);
}

/* --- /abci_info, /abci_query --- */

json_t *rpc_abci_info(struct rpc_call *call)
{
    struct app *app = call->rpc->ledger->app;
    const struct chain_driver *driver = call->rpc->dir->driver;
    bool kira = driver->kind == CHAIN_KIRA;
    int64_t height = (int64_t)model_height(app_model(app)).n;
    const char *software = call->rpc->software ? call->rpc->software : kira ? "v0.4.13" : "1.5.2";
    uint8_t hash[HASH_SIZE];
    json_t *info = json_pack("{s:s,s:s}", "data", driver->application, "version", software);
    if (info && call->rpc->ledger->head > 0) {
        app_hash(app, hash);
        for (size_t i = 0; call->rpc->other_hash && i < HASH_SIZE; i++)
            hash[i] ^= 0xff;
        json_object_set_new(info, "last_block_height", rpc_json_number(height));
        json_object_set_new(info, "last_block_app_hash", rpc_json_base64(hash, HASH_SIZE));
    }
    return json_pack("{s:o}", "response", info);
}

static json_t *json_value(const struct app_result *answer)
{
    if (answer->data_size > 0)
        return rpc_json_base64(answer->data, answer->data_size);
    return answer->code == 0 ? json_string("") : json_null();
}

json_t *rpc_abci_query(struct rpc_call *call)
{
    const struct rpc_arg *path = &call->args[0], *data = &call->args[1];
    struct app_result answer;
    memset(&answer, 0, sizeof answer);
    const char *name = path->given ? (const char *)path->bytes : "";
    if (strcmp(name, NODE_HALT_CONFIG_QUERY) == 0) {
        answer.data = node_halt_encode_config(&call->rpc->halt, &answer.data_size);
        answer.height = (int64_t)model_height(app_model(call->rpc->ledger->app)).n;
    } else if (node_unexported_answer(call->rpc->dir, name, data->bytes, data->size, &answer)) {
        answer.height = (int64_t)model_height(app_model(call->rpc->ledger->app)).n;
    } else {
        app_query(call->rpc->ledger->app, name, data->bytes, data->size, call->args[2].number,
                  &answer);
    }
    json_t *response =
        json_pack("{s:I,s:o,s:s,s:s,s:n,s:o,s:n,s:o,s:o}", "code", (json_int_t)answer.code, "log",
                  app_json_text(answer.log), "info", "", "index", "0", "key", "value",
                  json_value(&answer), "proofOps", "height", rpc_json_number(answer.height),
                  "codespace", app_json_text(answer.codespace));
    app_result_clear(&answer);
    return json_pack("{s:o}", "response", response);
}

/* --- /dump_consensus_state: on which heights this node and its peers work --- */

/* A node that lacks a block waits for prevotes. The steps before that are not simulated. */
static json_t *json_round_state(int64_t height, int32_t round)
{
    enum { PREVOTE = 4 };
    return json_pack("{s:o,s:i,s:i}", "height", rpc_json_number(height), "round", (int)round,
                     "step", PREVOTE);
}

static json_t *json_peer_state(const struct devnet_dir *dir, uint32_t node, int64_t height)
{
    return json_pack("{s:o,s:{s:o,s:{s:s,s:s}}}", "node_address",
                     json_sprintf("%s@127.0.0.1:0", dir->node_ids[node]), "peer_state",
                     "round_state", json_round_state(height, 0),
                     "stats", "votes", "0", "block_parts", "0");
}

json_t *rpc_dump_consensus_state(struct rpc_call *call)
{
    const struct devnet_rpc *rpc = call->rpc;
    int64_t height = (int64_t)model_height(app_model(rpc->ledger->app)).n + 1;
    const struct devnet_followers followers = devnet_followers_read(rpc->dir);
    json_t *peers = json_array();
    for (uint32_t node = 0; node < devnet_count_nodes(rpc->dir) && peers; node++) {
        const uint32_t speaker = devnet_followers_find_speaker(&followers, node);
        if (!is_peer(rpc, node, speaker))
            continue;
        pid_t process =
            rpc->peers.is_given ? HEIGHTS_ANY_PROCESS : devnet_lock_last(rpc->dir, speaker);
        if (process != 0)
            json_array_append_new(
                peers,
                json_peer_state(rpc->dir, node, devnet_height_read(rpc->dir, speaker, process)));
    }
    return json_pack("{s:o,s:o}", "round_state", json_round_state(height, rpc->round), "peers",
                     peers);
}
