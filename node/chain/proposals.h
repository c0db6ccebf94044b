/* The upgrades that a Cosmos SDK chain is voting on (the topic CHAIN_PROPOSALS), and how they are
 * described.
 *
 *     gov v1, page by page --unknown path--> gov v1beta1 --unknown path--> the chain has no x/gov
 *                      |                          |
 *                      +--------------------------+--> three older headers: how long a block takes
 *
 * Anyone can write a proposal, so they are kept apart from the plan and the ballots, by which the
 * agent acts:
 *
 *   P1 A proposal is only shown. Nothing of it is downloaded or run, and it holds up no turn.
 *   P2 The topic never fails, so no proposal can make an endpoint look broken. If they cannot be
 *      read, `trouble` says why, and the earlier list stays.
 *   P3 Of several plans for one height the scheduled one counts, and then the highest id.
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
    uint32_t left_out; /* older ones beyond PROPOSALS_MAX */
    /* The list is complete, and from a node that is not catching up: what it lacks is over. */
    bool is_current;
    char trouble[FAULT_MAX]; /* why the latest query has failed; "" if it has not */

    int64_t height, time_ms; /* of the latest block then */
    int64_t block_us;        /* how long a block takes; 0: not known */
};

/* Reads the proposals again if that is due, on a chain that has them. Call it often. A node goes
 * through all proposals of its history for the answer, so a slow one is asked less often. */
void proposals_refresh(struct chain *chain);

/* Returns the proposal with a higher id for the same height, or NULL if there is none (P3). */
const struct query_proposal *proposals_find_successor(const struct chain_proposals *proposals,
                                                      const struct query_proposal *proposal);

#define PROPOSALS_WHEN_MAX (UTC_TEXT_MAX + 60)
/* Writes when a future block is expected, as "about 2026-12-24T18:00:00Z, in 3 days", or "" if that is
 * not known. Returns `text`. */
const char *proposals_describe_time(const struct chain_proposals *proposals, int64_t height,
                                    char text[PROPOSALS_WHEN_MAX]);

/* Writes one sentence on what the proposal would do and when, how it relates to others, and until
 * when the vote lasts. Returns `text`. */
const char *proposals_describe(const struct chain_facts *facts,
                               const struct query_proposal *proposal,
                               char text[PROPOSALS_TEXT_MAX]);

/* Returns a new array of the proposals, newest first, as JSON.md describes it; null if they have not
 * been read. */
json_t *proposals_list_json(const struct chain_facts *facts);

#endif
