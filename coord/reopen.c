/* Computes which group of validators can restart its nodes at a given height. */
#include "coord/reopen.h"

#include <assert.h>
#include <string.h>

#define GROUPS 10  /* or a few more */
#define RESERVE 25 /* the reserve is 1/25 of the power, as in charter.h */

/* Returns whether `power` is more than two thirds of the total, plus the reserve. */
static bool has_quorum_with_reserve(int64_t total, int64_t power)
{
    return 3 * power > 2 * total + 3 * (total / RESERVE);
}

bool reopen_spares(int64_t total, int64_t power)
{
    return has_quorum_with_reserve(total, total - power);
}

struct height reopen_slot(struct height proof, struct height head)
{
    uint64_t slots = head.n > proof.n ? (head.n - proof.n) / REOPEN_SLOT : 0;
    return slots > 0 ? height_after(proof, slots * REOPEN_SLOT) : HEIGHT_NONE;
}

/* Returns the group that starts with member `first`: as many members as fit into a tenth of the
 * power, and at least one. */
static struct reopen_turn group_starting_at(const struct reopen_member *members, uint32_t count,
                                            int64_t total, uint32_t first)
{
    assert(first < count);
    struct reopen_turn group = {first, first + 1};
    int64_t power = members[first].power;
    while (group.end < count && power + members[group.end].power <= total / GROUPS)
        power += members[group.end++].power;
    return group;
}

/* Returns the total power, and asserts that the members are sorted by address. */
static int64_t sum_member_powers(const struct reopen_member *members, uint32_t count)
{
    int64_t total = 0;
    for (uint32_t i = 0; i < count; i++) {
        assert(i == 0 || memcmp(members[i - 1].address, members[i].address, ADDRESS_SIZE) < 0);
        total += members[i].power;
    }
    return total;
}

struct reopen_turn reopen_turn(const struct reopen_member *members, uint32_t count,
                               struct height proof, struct height head)
{
    const struct reopen_turn nobody = {0, 0};
    struct height slot = reopen_slot(proof, head);
    int64_t total = sum_member_powers(members, count), leaving = 0, signing = 0;
    uint32_t groups = 0;
    /* The second half of a slot is for returning, so that the next group sees who has not. */
    if (slot.n == 0 || head.n - slot.n >= REOPEN_SLOT / 2 || count == 0)
        return nobody;
    for (uint32_t i = 0; i < count; i = group_starting_at(members, count, total, i).end)
        groups++;
    struct reopen_turn turn = group_starting_at(members, count, total, 0);
    for (uint64_t n = ((slot.n - proof.n) / REOPEN_SLOT - 1) % groups; n > 0; n--)
        turn = group_starting_at(members, count, total, turn.end);
    for (uint32_t i = 0; i < count; i++) {
        bool leaves = i >= turn.first && i < turn.end;
        leaving += leaves ? members[i].power : 0;
        signing += !leaves && members[i].signs ? members[i].power : 0;
    }
    return has_quorum_with_reserve(total, signing) || !reopen_spares(total, leaving) ? turn
                                                                                     : nobody;
}
