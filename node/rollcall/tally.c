/* Counts the votes of a round by voting power (tally.h). */
#include "node/rollcall/tally.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Returns whether the list, which can be NULL, has a vote of validator `i`. */
static bool has_vote(const struct reply_vote *votes, uint32_t i)
{
    return votes && votes[i].is_seen;
}

static bool has_voted_in(const struct reply_round *round, uint32_t i)
{
    return has_vote(round->prevotes, i) || has_vote(round->precommits, i);
}

/* Returns whether validator `i` has a vote in the list under a different address than its own. */
static bool is_foreign_vote(const struct reply_vote *votes, const struct member *members,
                            uint32_t i)
{
    return has_vote(votes, i) &&
           memcmp(votes[i].voter, members[i].address, REPLY_FINGERPRINT_SIZE) != 0;
}

/* Checks that the votes belong to this set, and that its power can be added up. */
static bool check_voters(const struct reply_consensus *votes, const struct member *members,
                         uint32_t count, struct fault *fault)
{
    const struct reply_round *rounds[] = {&votes->previous, &votes->current, &votes->next};
    int64_t total = 0;
    if (votes->count != count)
        return fault_set(fault,
                         "consensus_state lists %" PRIu32 " validators, and the set of block "
                         "%" PRId64 " has %" PRIu32,
                         votes->count, votes->height, count);
    for (uint32_t i = 0; i < count; i++) {
        if (members[i].power > REPLY_POWER_MAX - total)
            return fault_set(fault, "validators: they have more voting power than can be");
        total += members[i].power;
        for (size_t r = 0; r < sizeof rounds / sizeof rounds[0]; r++)
            if (is_foreign_vote(rounds[r]->prevotes, members, i) ||
                is_foreign_vote(rounds[r]->precommits, members, i))
                return fault_set(fault,
                                 "consensus_state: vote %" PRIu32 " is not of validator %" PRIu32
                                 " in the set of block %" PRId64,
                                 i, i, votes->height);
    }
    return true;
}

static int64_t sum_voted_power(const struct reply_vote *votes, const struct member *members,
                               uint32_t count)
{
    int64_t power = 0;
    for (uint32_t i = 0; i < count; i++)
        power += has_vote(votes, i) ? members[i].power : 0;
    return power;
}

/* Returns whether the node's round has enough prevotes, and too few precommits. */
static bool waits_for_precommits(const struct reply_consensus *votes, const struct member *members,
                                 int64_t needed)
{
    return votes->step >= CONSENSUS_PRECOMMIT &&
           sum_voted_power(votes->current.prevotes, members, votes->count) >= needed &&
           sum_voted_power(votes->current.precommits, members, votes->count) < needed;
}

static int compare_heaviest_first(const void *one, const void *other)
{
    const struct tally_entry *a = one, *b = other;
    if (a->power != b->power)
        return a->power > b->power ? -1 : 1;
    return memcmp(a->address, b->address, ADDRESS_SIZE);
}

bool tally_count_votes(const struct reply_consensus *votes, const struct member *members,
                       uint32_t count, struct tally *tally, struct fault *fault)
{
    *tally = (struct tally){0};
    if (!check_voters(votes, members, count, fault))
        return false;
    for (uint32_t i = 0; i < count; i++)
        tally->total += members[i].power;
    tally->needed = 2 * tally->total / 3 + 1;
    tally->count = count;
    tally->entries = calloc(count + (size_t)1, sizeof *tally->entries);
    assert(tally->entries);

    bool is_too_early = votes->step < CONSENSUS_PREVOTE && votes->previous.prevotes;
    bool needs_precommit = waits_for_precommits(votes, members, tally->needed);
    const struct reply_round *counted = is_too_early ? &votes->previous : &votes->current;
    tally->round = is_too_early ? votes->round - 1 : votes->round;
    tally->awaits_own_prevote =
        votes->step == CONSENSUS_PREVOTE &&
        sum_voted_power(votes->current.prevotes, members, count) >= tally->needed;
    for (uint32_t i = 0; i < count; i++) {
        struct tally_entry *entry = &tally->entries[i];
        bool has_voted = needs_precommit
                             ? has_vote(counted->precommits, i)
                             : has_voted_in(counted, i) || has_voted_in(&votes->current, i);
        memcpy(entry->address, members[i].address, ADDRESS_SIZE);
        entry->power = members[i].power;
        entry->prevote = counted->prevotes[i];
        entry->is_back = has_voted || has_voted_in(&votes->next, i);
        tally->back += entry->is_back ? entry->power : 0;
    }
    qsort(tally->entries, count, sizeof *tally->entries, compare_heaviest_first);
    return true;
}

void tally_destroy(struct tally *tally)
{
    free(tally->entries);
    *tally = (struct tally){0};
}
