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
};

/* Builds the query for a page of the proposals in their voting period. */
void query_proposals(const struct query_proposals_page *page, struct query *query);

typedef void query_proposal_handler(void *owner, const struct query_proposal *proposal);

/* Calls `found` for each proposal of the reply that is about an upgrade, and sets the page's key to
 * that of the next one. With a fault it does neither. */
MUST_CHECK bool query_proposals_read(const uint8_t *bytes, size_t size,
                                     struct query_proposals_page *page,
                                     query_proposal_handler *found, void *owner,
                                     struct fault *fault);

#endif
