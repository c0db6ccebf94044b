/* Queries x/gov of a Cosmos SDK chain for the proposals that are being voted on, and finds those
 * that would schedule or cancel an upgrade. The plan lies at a different depth in each generation:
 *
 *     gov v1        messages[] -- MsgSoftwareUpgrade ------------------------------- plan
 *                              -- MsgExecLegacyContent -- SoftwareUpgradeProposal -- plan
 *     gov v1beta1   content ----------------------------- SoftwareUpgradeProposal -- plan
 *
 * Anyone can write a proposal, so all its texts are a stranger's, and one that makes no sense is
 * passed over: it must not hide the others. */
#ifndef STAGGER_PROTO_QUERY_PROPOSALS_H
#define STAGGER_PROTO_QUERY_PROPOSALS_H

#include "proto/query/query.h"

enum query_gov { QUERY_GOV_V1, QUERY_GOV_V1BETA1 };

struct query_proposal {
    uint64_t id;
    bool cancels;         /* it would cancel the scheduled plan, and has none of its own */
    int64_t voting_end_s; /* Unix time; 0: the chain does not tell */
    char title[200], summary[600];
    /* The plan. */
    char name[128];
    int64_t height;
    char info[QUERY_INFO_MAX];
};

struct query_proposals_page {
    enum query_gov gov;
    uint32_t limit; /* how many proposals, of any kind, it can have */
    uint8_t key[QUERY_KEY_MAX];
    size_t key_size; /* 0: the first page; after query_proposals_read(), that there is no more */
    /* What the pages have shown so far, of proposals of any kind. */
    bool is_descending;      /* the node lists the newest first, as it does since SDK 0.43 */
    uint64_t newest, last;   /* ids: the highest, and the one that was read last */
    uint64_t oldest_open;    /* the lowest id in its deposit or voting period; 0: none */
    uint32_t finished_count; /* since the last open one */
    int64_t finished_s;      /* when the vote on the last of those has ended; 0: not known */
};

/* An upgrade whose height x/signal has fixed. The new binary also runs the blocks before it. */
struct query_signal {
    uint64_t version;
    int64_t height; /* of the old version's last block; 0: there is none */
};

MUST_CHECK bool query_signal_read(const uint8_t *bytes, size_t size, struct query_signal *out,
                                  struct fault *fault);

/* Builds the query for a page of all proposals, newest first. x/gov has no index by status, so a
 * filter would make the node decode its whole history, while it holds the lock that consensus
 * needs. */
void query_proposals(const struct query_proposals_page *page, struct query *query);

typedef void query_proposal_handler(void *owner, const struct query_proposal *proposal);

/* Calls `found` for each proposal of the reply that is about an upgrade, and sets the page's key to
 * that of the next one. With a fault it does neither. */
MUST_CHECK bool query_proposals_read(const uint8_t *bytes, size_t size,
                                     struct query_proposals_page *page,
                                     query_proposal_handler *found, void *owner,
                                     struct fault *fault);

#endif
