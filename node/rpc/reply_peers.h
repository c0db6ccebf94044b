/* Reads what nodes say about their peers. One node has up to three spellings:
 *
 *     46a8fe9b...@10.0.0.2:26656            CometBFT; `/status` always has these 40 hex digits
 *     mconn://46a8fe9b...@10.0.0.2:26656    Sei
 *     12D3KooW...@10.0.0.2:26656            CometBFT with libp2p: the node's public key, in base 58 */
#ifndef STAGGER_NODE_RPC_REPLY_PEERS_H
#define STAGGER_NODE_RPC_REPLY_PEERS_H

#include <jansson.h>
#include <stdint.h>

struct peer_id {
    char text[64];
};

/* Returns the node id in a peer's address or id, as `/status` spells it. It is "" if the text has
 * no id. */
struct peer_id reply_parse_peer_id(const char *address);

/* Returns the height on which a peer in an answer to `dump_consensus_state` works, or 0 if it has
 * reported none. */
uint64_t reply_read_peer_height(const json_t *peer);

/* Returns whether that peer's last word was a step that ends by a timer: the pause after a block, or
 * the wait for the first proposal. In a halt a peer then waits for votes, or goes through further
 * rounds, and says so. */
bool reply_is_peer_in_timed_step(const json_t *peer);

#endif
