/* The upgrades that DCL's trustees have approved or rejected, and how many approvals one needs. The
 * chain keeps both lists for ever. It schedules one upgrade at a time: approving another one
 * replaces it. */
#ifndef STAGGER_NODE_COMMAND_CHAIN_DECIDED_H
#define STAGGER_NODE_COMMAND_CHAIN_DECIDED_H

#include "node/command/chain.h"

struct chain_decided {
    uint32_t trustees;                       /* their number; 0: unknown */
    struct query_ballots approved, rejected; /* the list points into them */
    struct {
        const struct query_plan *plan;
        bool rejected;
        int64_t applied; /* the height at which it was applied; 0: it was not */
    } list[2 * QUERY_BALLOTS_MAX];
    uint32_t count;
};

/* Queries the chain for the number of trustees and for the decided upgrades. All is zero on a chain
 * without trustees. Free the result with chain_decided_end(). */
void chain_decided_ask(struct session *session, struct chain_decided *decided);
void chain_decided_end(struct chain_decided *decided);

/* Returns how many approvals an upgrade needs: two thirds of the trustees, or 0 if their number is
 * unknown. */
uint32_t chain_decided_needed(const struct chain_decided *decided);

/* Returns a new array with an object for each decided upgrade: name, height, state (scheduled,
 * applied, replaced or rejected), applied and info. */
json_t *chain_decided_json(const struct chain_look *look, const struct chain_decided *decided);
/* Prints the decided upgrades as a table on standard output, if there are any. */
void chain_decided_lines(const struct chain_look *look, const struct chain_decided *decided);

#endif
