/* Schedules the restarts with which the nodes of a new chain accept transactions again, once the
 * chain is final (UPGRADE.md, "Nothing moves during the trial").
 *
 * A node reads only at startup whether to refuse transactions, so each must be restarted.
 * Transactions cannot arrange the order, since all are refused. It follows from the blocks, and
 * every agent computes the same one.
 *
 *     proof            +10               +20               +30
 *       |  agents come   | leave |  back   | leave |  back   | ...      and from the first group again
 *                        |    group 0      |    group 1      |
 *
 * The members of the set at a slot's first block, sorted by address, form groups of at most a tenth
 * of the power. A member with more is a group by itself. A group restarts if more than two thirds
 * and a reserve sign without it, and otherwise waits for its next slot.
 *
 * Worked example: 100 validators of power 1 are ten groups. With 90 others in the latest commit a
 * group goes; with 70 it does not, since 3 * 70 < 2 * 100 + 3 * 4.
 *
 * If the others can never make blocks without a node, as in a set of three, waiting does not help:
 * it restarts, and the chain stops until it is back. That does less harm than transactions
 * that a return would lose.
 *
 * Memory: the members belong to the caller.
 */
#ifndef STAGGER_COORD_REOPEN_H
#define STAGGER_COORD_REOPEN_H

#include "coord/units.h"

#define REOPEN_SLOT 10 /* blocks */

struct reopen_member {
    uint8_t address[ADDRESS_SIZE];
    int64_t power;
    bool signs; /* its signature is in the latest commit */
};

/* A range of member indices. It is empty if it is no one's turn. */
struct reopen_turn {
    uint32_t first, end;
};

/* Returns whether the chain makes blocks without this much power, and could also lose the
 * reserve. */
bool reopen_spares(int64_t total, int64_t power);

/* Returns the first block of the slot that contains `head`, or HEIGHT_NONE before the first
 * slot. */
struct height reopen_slot(struct height proof, struct height head);

/* Returns the members that can restart now. `members` is the set at the slot's first block,
 * sorted by address. */
struct reopen_turn reopen_turn(const struct reopen_member *members, uint32_t count,
                               struct height proof, struct height head);

#endif
