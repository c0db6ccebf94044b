/* Decides what happens to the WAL that a rollback has kept; wal.h has the terms. */
#include "coord/wal.h"

#include <assert.h>

/* clang-format off */
static const struct {
    enum wal_answer if_kept, if_due;
} table[WAL_FACT_COUNT + 1] = {
    [WAL_STATE_DIFFERS] =    {WAL_FORGET,  WAL_FORGET},
    [WAL_CHAIN_HAS_PASSED] = {WAL_FORGET,  WAL_FORGET},
    [WAL_STATE_UNKNOWN] =    {WAL_WAIT,    WAL_WAIT},
    [WAL_NODE_STARTS] =      {WAL_WAIT,    WAL_PUT_BACK},
    [WAL_NODE_IS_TAKEN] =    {WAL_WAIT,    WAL_WAIT},
    [WAL_NODE_STANDS] =      {WAL_RESTART, WAL_RESTART}, /* a kill can have lost the first restart */
    [WAL_FACT_COUNT] =       {WAL_WAIT,    WAL_WAIT},    /* the node catches up */
};
/* clang-format on */

struct wal_verdict wal_decide(enum wal_stage stage, const struct wal_facts *facts)
{
    assert(stage == WAL_KEPT || stage == WAL_DUE);
    enum wal_fact reason = 0;
    while (reason < WAL_FACT_COUNT && !facts->has[reason])
        reason++;
    return (struct wal_verdict){stage == WAL_DUE ? table[reason].if_due : table[reason].if_kept,
                                reason};
}
