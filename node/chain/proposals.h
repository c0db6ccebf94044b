/* The upgrades that a Cosmos SDK chain is voting on (the topic CHAIN_PROPOSALS), and how they are
 * described.
 *
 *     x/signal --> gov v1, or else v1beta1, page by page --> three older headers, for the pace
 *
 * Anyone can write a proposal, so they are kept apart from the plan and the ballots, by which the
 * agent acts:
 *
 *   P1 A proposal is only shown. Nothing of it is downloaded or run, and it holds up no turn.
 *   P2 The topic never fails, so no proposal can make an endpoint look broken. If they cannot be
 *      read, `trouble` says why, and those that were not reached stay in the list.
 *   P3 Of several plans for one height the scheduled one counts, and then the last vote to end.
 *   P4 They are read from the newest back to the oldest that was open the last time. The first
 *      reading ends at a vote that has been over for 60 days, or after 100 finished ones in a row.
 */
#ifndef STAGGER_NODE_CHAIN_PROPOSALS_H
#define STAGGER_NODE_CHAIN_PROPOSALS_H

#include "node/chain/chain.h"
#include "proto/base/utc.h"
#include "proto/query/proposals.h"

#define PROPOSALS_MAX 32
#define PROPOSALS_TEXT_MAX 700

struct chain_proposals {
    struct query_proposal *list; /* owned; ascending by id */
    uint32_t count;
    uint32_t left_out;            /* older ones beyond PROPOSALS_MAX */
    bool is_current;              /* it is from a node that is not catching up */
    uint64_t finished_to, newest; /* ids: up to the first all votes are over */
    struct query_signal signal;
    char trouble[FAULT_MAX]; /* why the latest query has failed; "" if it has not */

    int64_t height, time_ms; /* of the latest block then */
    int64_t block_us;        /* how long a block takes; 0: not known */
};

/* Reads the proposals again if that is due, on a chain that has them. Call it often. A slow node is
 * asked less often, and so is a provider that answers for an absent node. */
void proposals_refresh(struct chain *chain, bool spares_provider);

/* Returns the proposal for the same height whose vote ends last, or NULL if that is this one
 * (P3). */
const struct query_proposal *proposals_find_successor(const struct chain_proposals *proposals,
                                                      const struct query_proposal *proposal);

#define PROPOSALS_WHEN_MAX (UTC_TEXT_MAX + 60)
/* Writes when a future block is expected, as "about 2026-12-24T18:00:00Z, in 3 days", or "" if that
 * is not known. Returns `text`. */
const char *proposals_describe_time(const struct chain_proposals *proposals, int64_t height,
                                    char text[PROPOSALS_WHEN_MAX]);

/* Writes one sentence on what the proposal would do and when, how it relates to others, and until
 * when the vote lasts. Returns `text`. */
const char *proposals_describe(const struct chain_facts *facts,
                               const struct query_proposal *proposal,
                               char text[PROPOSALS_TEXT_MAX]);

/* Writes one sentence on the signalled upgrade, with what to do. Returns NULL if there is none. */
const char *proposals_describe_signal(const struct chain_proposals *proposals,
                                      char text[PROPOSALS_TEXT_MAX]);

/* Returns whether the time for the proposal's vote is over. The list can be minutes older than
 * that, since a slow node is asked seldom. */
bool proposals_is_vote_over(const struct query_proposal *proposal);

/* Returns the name and height of an upgrade that is being voted on, on any kind of chain, as a new
 * object; null if no such vote is open. */
json_t *proposals_summarize(const struct chain_facts *facts);

/* Adds the signalled upgrade to `object`, and why the proposals cannot be read. `proposals` can be
 * NULL. */
void proposals_add_json(const struct chain_proposals *proposals, json_t *object);

/* Returns a new array of the proposals, newest first, as JSON.md describes it; null if they have
 * not been read. It leaves out those whose vote has ended since. */
json_t *proposals_list_json(const struct chain_facts *facts);
/* Does the same for a list that has just been read, and leaves out none. */
json_t *proposals_list_fresh_json(const struct chain_facts *facts);

#endif
