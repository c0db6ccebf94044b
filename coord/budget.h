/* What happens when a version on trial has used up its budget of missed blocks? One table answers
 * that, for a version that runs and for one that is still being installed or started. verdict.h
 * says what the budget is, and has the other reasons for which a version fails.
 *
 * Without a backup, time undoes nothing (invariant `nothing-lost`). The agent cannot know whether
 * the version has converted the data, and the previous one would start on them. Only the operator
 * can take that risk, so he is paged.
 *
 * Example: the budget is 50 blocks, and a patch has not opened its RPC after 50. With a backup it
 * is undone. Without one it keeps running, and the page names `stagger rollback`. */
#ifndef STAGGER_COORD_BUDGET_H
#define STAGGER_COORD_BUDGET_H

/* The first fact that holds decides. */
enum budget_fact {
    BUDGET_IS_LEFT,
    BUDGET_OUT_OF_SET,
    BUDGET_CHAIN_HALTED,
    BUDGET_SIGNS_AGAIN, /* the latest block has the validator's signature */
    BUDGET_HAS_BACKUP,  /* of the data from before this version */
    BUDGET_FACT_COUNT,
};

struct budget_facts {
    bool has[BUDGET_FACT_COUNT];
};

enum budget_answer { BUDGET_KEEP, BUDGET_PAGE, BUDGET_UNDO };

struct budget_verdict {
    enum budget_answer answer;
    enum budget_fact reason; /* BUDGET_FACT_COUNT if no fact holds */
};

struct budget_verdict budget_decide(const struct budget_facts *facts);

#endif
