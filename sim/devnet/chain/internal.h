/* The chain process of a devnet: the one that makes blocks. What CometBFT's nodes settle among each other stands
 * here in one place; the signatures are the nodes' own.
 *
 *     REST ----------> PROPOSER ----------------> VOTES ------------> block h is run, stored, synced,
 *     until the next   whose turn the round is:   of V(h): more than  and told of; next height
 *     block is due     is it there?               two thirds?
 *                        ^  no: timeout_propose,    |
 *                        |  next round              |  no: timeout_propose, next round
 *                        +--------------------------+
 *
 *     REST ends a block time after the last proposal when there are transactions, and also behind a block with
 *     transactions and behind the first ("proof block"); otherwise after the interval of empty blocks.
 *     PROPOSER waits for as long as no more than two thirds of the power are there.
 *
 * A block's votes are taken until the next proposal, so that the next block's last commit shows also who was slow. Who
 * is there, was asked and has not voted yet is waited for a moment longer than the block time: all nodes share one machine.
 * Its time is the weighted median of that commit's times; jumps of the clock cannot bring it behind an earlier one.
 *
 * P1  A node hears COMMITTED only of what lies synced in the block log.
 * P2  For one height and round nodes are asked for one block only, restarts included (devnet/chain/mark.h).
 * P3  Nothing that comes through the socket ends the process.
 *
 * A block that stops the chain is stored unapplied; the process says CONSENSUS FAILURE!!! and the chain's words,
 * and makes no more blocks of it, started again neither. It goes on for other chains: each has a genesis, a
 * log and nodes of its own, and nothing in common with another but this process.
 *
 * What its files share; nobody else includes this.
 *
 *     devnet/chain/chain.c   process: sockets, signals, the timer, frames of nodes
 *     devnet/chain/round.c   heights and rounds: when to propose what to whom, and when it is a block
 *     devnet/chain/peers.c   who is there
 *     devnet/chain/follow.c  validators that have no process of their own
 *     devnet/chain/publish.c the votes for the next block, for the nodes to show
 */
#ifndef STAGGER_SIM_DEVNET_CHAIN_INTERNAL_H
#define STAGGER_SIM_DEVNET_CHAIN_INTERNAL_H

#include "sim/devnet/chain/pool.h"
#include "sim/devnet/chain/state.h"
#include "sim/devnet/dir.h"
#include "sim/devnet/followers.h"
#include "sim/devnet/round_file.h"

#define CHAIN_NEVER INT64_MAX

/* --- who is there --- */

struct chain_peer {
    struct devnet_peer peer;      /* size 0: none */
    struct devnet_peer displaced; /* who spoke for this node before */
    int64_t heard_ms;
    int64_t height;    /* of the last block that it had then */
    int64_t barred;    /* it has signed so high elsewhere, and signs nothing up to there */
    bool ready, asked; /* asked: for its vote on the block that is proposed now */
    bool follows;      /* all else is a copy of its leader's place */
};

struct chain_peers {
    struct chain_peer *list; /* by validator */
    uint32_t count;
};

uint32_t chain_peers_find(const struct chain_peers *peers, const struct devnet_peer *peer);
/* Returns whether the sender has to leave the place to the one that has displaced it, because only that one would sign. */
bool chain_peers_must_yield(const struct chain_peers *peers, const struct devnet_peer *peer,
                            const struct devnet_hello *hello, int64_t now_ms);
/* Whoever spoke for this node before has lost its place; returns whether that is so. asked: the last height for which this
 * chain wanted signatures; one above it is of another chain. */
bool chain_peers_hello(struct chain_peers *peers, const struct devnet_peer *peer,
                       const struct devnet_hello *hello, int64_t asked, int64_t now_ms);
/* Whether it is there and would sign a block of this height. */
bool chain_peers_present(const struct chain_peers *peers, uint32_t validator, int64_t height,
                         int64_t now_ms);

/* --- the process, and the chains that it makes --- */

enum chain_stage { STAGE_REST, STAGE_PROPOSER, STAGE_VOTES, STAGE_END };

struct chain_process {
    const struct devnet_dir *dir;
    zloop_t *loop;
    zsock_t *socket;
    int timer;   /* of the loop; -1: none */
    int signals; /* a descriptor */
    struct chain *own, *chains;
    int status; /* -1: goes on */
    struct devnet_followers followers;
    struct devnet_key keys[DEVNET_NODES_MAX]; /* of followers, once they have signed */
    bool has_key[DEVNET_NODES_MAX];
};

struct chain {
    struct chain_process *process;
    struct chain *next;
    struct devnet_dir view;       /* of another than the devnet's own */
    const struct devnet_dir *dir; /* as this chain sees it */
    struct chain_state state;
    struct chain_pool *pool;
    struct chain_peers peers;
    enum chain_stage stage;
    int64_t asked;       /* the last height for which nodes were asked to sign */
    int32_t first_round; /* of this height: 0, or behind the mark's */
    int32_t round;
    int64_t round_due_ms;              /* 0: the round's time does not run */
    int64_t proposed_ms, committed_ms; /* of the last block, on the monotonic clock */
    struct stored_block block;         /* proposed, in STAGE_VOTES; owns nothing */
    struct chain_votes votes;
    struct devnet_round published;
    uint8_t noted_set[HASH_SIZE]; /* the hash of the set that was last written to chain/sets */
    int64_t lines_second;         /* for chain_say_some() */
    uint32_t lines;
};

/* A line in the log. The second kind is for what others can cause: no more than some in a second. */
__attribute__((format(printf, 1, 2))) void chain_say(const char *format, ...);
__attribute__((format(printf, 2, 3))) void chain_say_some(struct chain *chain, const char *format,
                                                          ...);

/* Sends; a node that is gone loses its place. */
bool chain_tell(struct chain *chain, uint32_t validator, const struct devnet_frame *frame);

/* --- rounds --- */

/* Does all that is due; returns when it wants to be called again, on the monotonic clock. Call it also after
 * every frame. */
int64_t chain_step(struct chain *chain);

/* Returns whether more than two thirds of the power are there and would sign the next block. A past
 * (devnet/past.h) begins only when all are. */
bool chain_has_enough_nodes(const struct chain *chain, int64_t now);
/* Writes the votes for the next block where the nodes read them, if they have changed. */
void chain_publish_round(struct chain *chain);

/* A node is there: asks it for its vote if there is something to vote on. */
void chain_poll(struct chain *chain, uint32_t validator);
void chain_vote(struct chain *chain, uint32_t validator, const struct devnet_vote *vote);

/* --- followers --- */

/* Reads who follows now, and lets those be there as far as their leader is. */
void chain_update_followers(struct chain_process *process);
/* Adds the followers' votes, once their leader has voted for the proposed block. */
void chain_vote_for_followers(struct chain *chain);

#endif
