#include "sim/devnet/chain/set.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* --- sets --- */

struct entry { /* member first: devnet_member_compare() */
    struct stored_member shown;
    uint32_t validator;
};

void chain_set_make(struct chain_set *set, const struct model_set *from, const struct app *app)
{
    uint32_t count = from->count;
    struct entry *entries = array_new(count, sizeof *entries);
    for (uint32_t i = 0; i < count; i++) {
        const struct model_member *m = &from->members[i];
        entries[i] =
            (struct entry){{app_member(app, m->validator, m->power), m->priority}, m->validator};
    }
    qsort(entries, count, sizeof *entries, devnet_member_compare);
    *set = (struct chain_set){
        .members = array_new(count, sizeof *set->members),
        .validators = array_new(count, sizeof *set->validators),
        .shown = array_new(count, sizeof *set->shown),
        .count = count,
    };
    for (uint32_t i = 0; i < count; i++) {
        set->members[i] = entries[i].shown.member;
        set->validators[i] = entries[i].validator;
        set->shown[i] = entries[i].shown;
        set->power += entries[i].shown.member.power;
    }
    free(entries);
}

void chain_set_clear(struct chain_set *set)
{
    free(set->members);
    free(set->validators);
    free(set->shown);
    *set = (struct chain_set){0};
}

uint32_t chain_set_find(const struct chain_set *set, uint32_t validator)
{
    for (uint32_t i = 0; i < set->count; i++)
        if (set->validators[i] == validator)
            return i;
    return UINT32_MAX;
}

bool chain_set_decides(const struct chain_set *set, int64_t power)
{
    return power * 3 > set->power * 2;
}

/* --- votes --- */

void chain_votes_begin(struct chain_votes *votes, const struct chain_set *set, int64_t height,
                       int32_t round, const struct block_id *id, const struct time_stamp *time)
{
    *votes = (struct chain_votes){
        .commit = {.height = height, .round = round, .block_id = *id, .count = set->count},
        .block_time = *time,
    };
    votes->commit.sigs = array_new(set->count, sizeof *votes->commit.sigs);
    for (uint32_t i = 0; i < set->count; i++)
        votes->commit.sigs[i] =
            (struct commit_sig){.flag = COMMIT_ABSENT, .time = {.seconds = TIME_STAMP_ZERO_S}};
}

void chain_votes_clear(struct chain_votes *votes)
{
    free(votes->commit.sigs);
    *votes = (struct chain_votes){0};
}

void chain_votes_add(struct chain_votes *votes, const struct chain_set *set, uint32_t place,
                     const struct devnet_vote *vote)
{
    struct commit_sig *sig = &votes->commit.sigs[place];
    *sig = (struct commit_sig){
        .flag = COMMIT_FOR_BLOCK, .time = vote->time, .signature_size = ED25519_SIGNATURE_SIZE};
    memcpy(sig->address, set->members[place].address, ADDRESS_SIZE);
    memcpy(sig->signature, vote->signature, ED25519_SIGNATURE_SIZE);
    votes->power += set->members[place].power;
}

enum chain_vote chain_votes_take(struct chain_votes *votes, const struct chain_set *set,
                                 const char *chain_id, uint32_t validator,
                                 const struct devnet_vote *vote)
{
    uint32_t place = chain_set_find(set, validator);
    assert(votes->commit.count == set->count);
    if (place == UINT32_MAX)
        return VOTE_STRANGER;
    if (votes->commit.sigs[place].flag != COMMIT_ABSENT)
        return VOTE_DOUBLE;
    if (devnet_time_compare(&vote->time, &votes->block_time) <= 0)
        return VOTE_TIME;
    struct devnet_ballot ballot = {chain_id, vote->height, vote->round, votes->commit.block_id,
                                   vote->time};
    if (!devnet_vote_check(&ballot, set->members[place].public_key, vote->signature))
        return VOTE_FORGED;
    chain_votes_add(votes, set, place, vote);
    return VOTE_TAKEN;
}
