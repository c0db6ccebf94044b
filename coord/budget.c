/* Decides what a used-up budget does to a version; budget.h has the terms. */
#include "coord/budget.h"

/* clang-format off */
static const enum budget_answer table[BUDGET_FACT_COUNT + 1] = {
    [BUDGET_IS_LEFT] =      BUDGET_KEEP,
    [BUDGET_OUT_OF_SET] =   BUDGET_KEEP, /* it misses no blocks there */
    [BUDGET_CHAIN_HALTED] = BUDGET_KEEP, /* there are none to miss */
    [BUDGET_SIGNS_AGAIN] =  BUDGET_KEEP, /* a rollback would only add an outage */
    [BUDGET_HAS_BACKUP] =   BUDGET_UNDO, /* the previous version gets its own data */
    [BUDGET_FACT_COUNT] =   BUDGET_PAGE, /* it would get data that might be converted */
};
/* clang-format on */

struct budget_verdict budget_decide(const struct budget_facts *facts)
{
    enum budget_fact reason = 0;
    while (reason < BUDGET_FACT_COUNT && !facts->has[reason])
        reason++;
    return (struct budget_verdict){table[reason], reason};
}
