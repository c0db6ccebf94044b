/* Collects the headers, commits and validator sets of a range of blocks, and works out who
 * signed each block. */
#include "proto/block/history.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/account.h"

/* --- memory --- */

/* Returns the array, reallocated if needed so that it holds one more element. *room is its
 * capacity. */
static void *grow_array_if_full(void *list, uint32_t count, uint32_t *room, size_t size)
{
    if (count < *room)
        return list;
    *room = *room ? 2 * *room : 64;
    list = realloc(list, *room * size);
    assert(list);
    return list;
}

static void free_block_arrays(struct stretch_block *block)
{
    free(block->votes);
    free(block->marks);
}

void stretch_destroy(struct stretch *stretch)
{
    for (uint32_t i = 0; i < stretch->block_count; i++)
        free_block_arrays(&stretch->blocks[i]);
    for (uint32_t i = 0; i < stretch->set_count; i++) {
        free(stretch->sets[i].members);
        free(stretch->sets[i].numbers);
    }
    free(stretch->blocks);
    free(stretch->sets);
    free(stretch->validators);
    free(stretch->names);
    *stretch = (struct stretch){.block_count = 0};
}

/* --- adding headers, commits, names and sets --- */

/* Returns the block of this height if it is one of the last two unsettled ones, and otherwise
 * appends one. Returns NULL with a fault if there are too many. */
static struct stretch_block *find_or_add_block(struct stretch *stretch, int64_t height,
                                               struct fault *fault)
{
    for (uint32_t i = stretch->block_count; i > stretch->settled && i + 2 > stretch->block_count;
         i--)
        if (stretch->blocks[i - 1].height == height)
            return &stretch->blocks[i - 1];
    if (stretch->block_count >= 2 * STRETCH_BLOCKS_MAX) {
        (void)fault_set(fault, "more than %d blocks; give a shorter range with --from and --to",
                        STRETCH_BLOCKS_MAX);
        return NULL;
    }
    stretch->blocks = grow_array_if_full(stretch->blocks, stretch->block_count,
                                         &stretch->block_room, sizeof *stretch->blocks);
    stretch->blocks[stretch->block_count] = (struct stretch_block){.height = height};
    return &stretch->blocks[stretch->block_count++];
}

bool stretch_take_header(struct stretch *stretch, const struct header *header, struct fault *fault)
{
    if (!stretch->chain_id[0])
        memcpy(stretch->chain_id, header->chain_id, sizeof stretch->chain_id);
    if (strcmp(stretch->chain_id, header->chain_id) != 0)
        return fault_set(fault,
                         "block %" PRId64 " is of %s, others are of %s; use blocks of one chain",
                         header->height, header->chain_id, stretch->chain_id);
    struct stretch_block *block = find_or_add_block(stretch, header->height, fault);
    if (!block)
        return false;
    block->has_header = true;
    block->header_ms = time_stamp_ms(&header->time);
    header_hash(header, block->hash);
    memcpy(block->set_hash, header->validators_hash.bytes, HASH_SIZE);
    return true;
}

bool stretch_take_commit(struct stretch *stretch, const struct commit *commit, struct fault *fault)
{
    if (commit->height == 0) /* the first block carries no commit */
        return true;
    struct stretch_block *block = find_or_add_block(stretch, commit->height, fault);
    if (!block)
        return false;
    free(block->votes);
    block->has_commit = true;
    block->round = commit->round;
    block->members = commit->count;
    block->vote_count = 0;
    block->votes = calloc(commit->count + (size_t)1, sizeof *block->votes);
    assert(block->votes);
    for (uint32_t i = 0; i < commit->count; i++) {
        const struct commit_sig *sig = &commit->sigs[i];
        struct stretch_vote *vote = &block->votes[block->vote_count];
        if (sig->flag == COMMIT_ABSENT)
            continue;
        memcpy(vote->address, sig->address, ADDRESS_SIZE);
        vote->nil = sig->flag == COMMIT_NIL;
        vote->time_ms = time_stamp_ms(&sig->time);
        block->vote_count++;
    }
    return true;
}

/* Compares two structs for qsort() by their first field: the height of sets and blocks, or the
 * time of votes. */
static int compare_leading_int64(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;
    return (*x > *y) - (*x < *y);
}

void stretch_take_name(struct stretch *stretch, const uint8_t address[ADDRESS_SIZE],
                       const char *name)
{
    stretch->names = grow_array_if_full(stretch->names, stretch->name_count, &stretch->name_room,
                                        sizeof *stretch->names);
    struct stretch_validator *one = &stretch->names[stretch->name_count++];
    *one = (struct stretch_validator){.power = 0};
    memcpy(one->address, address, ADDRESS_SIZE);
    (void)snprintf(one->name, sizeof one->name, "%s", name);
}

/* Returns the member's index in stretch->validators, and appends the member if it is new. */
static uint32_t find_or_add_validator(struct stretch *stretch, const struct member *member)
{
    uint32_t i = 0;
    while (i < stretch->validator_count &&
           memcmp(stretch->validators[i].address, member->address, ADDRESS_SIZE) != 0)
        i++;
    if (i == stretch->validator_count) {
        stretch->validators = grow_array_if_full(stretch->validators, i, &stretch->validator_room,
                                                 sizeof *stretch->validators);
        stretch->validators[i] = (struct stretch_validator){.power = 0};
        memcpy(stretch->validators[i].address, member->address, ADDRESS_SIZE);
        stretch->validator_count++;
    }
    return i;
}

bool stretch_take_set(struct stretch *stretch, int64_t height, const struct member *members,
                      uint32_t count, struct fault *fault)
{
    struct stretch_set set = {.height = height, .count = count};
    if (stretch->validator_count + count > STRETCH_VALIDATORS_MAX)
        return fault_set(fault, "more than %d validators", STRETCH_VALIDATORS_MAX);
    set.members = calloc(count + (size_t)1, sizeof *set.members);
    set.numbers = calloc(count + (size_t)1, sizeof *set.numbers);
    assert(set.members && set.numbers);
    for (uint32_t i = 0; i < count; i++) /* numbered in the chain's order, by power */
        (void)find_or_add_validator(stretch, &members[i]);
    memcpy(set.members, members, count * sizeof *members);
    (void)addresses_sort(set.members, count, sizeof *members);
    for (uint32_t i = 0; i < count; i++)
        set.numbers[i] = find_or_add_validator(stretch, &set.members[i]);
    stretch->sets = grow_array_if_full(stretch->sets, stretch->set_count, &stretch->set_room,
                                       sizeof *stretch->sets);
    stretch->sets[stretch->set_count++] = set;
    return true;
}

/* --- settling: matching the votes of each block against its validator set --- */

/* Moves the header and commit of `other` into the entry of the same height. They can arrive
 * apart, or twice. */
static void merge_blocks(struct stretch_block *into, struct stretch_block *other)
{
    if (other->has_header) {
        into->has_header = true;
        into->header_ms = other->header_ms;
        memcpy(into->hash, other->hash, HASH_SIZE);
        memcpy(into->set_hash, other->set_hash, HASH_SIZE);
    }
    if (other->has_commit) {
        free(into->votes);
        into->has_commit = true;
        into->votes = other->votes;
        into->vote_count = other->vote_count;
        into->members = other->members;
        into->round = other->round;
    }
}

static bool has_header_and_commit(const struct stretch_block *block)
{
    return block->has_header && block->has_commit;
}

/* Sorts the unsettled blocks by height, merges duplicates, and drops incomplete blocks at the
 * ends of the range. */
static void sort_unsettled_blocks(struct stretch *stretch)
{
    struct stretch_block *new = stretch->blocks + stretch->settled;
    uint32_t count = stretch->block_count - stretch->settled, kept = 0, from = 0;
    if (count > 0)
        qsort(new, count, sizeof *new, compare_leading_int64);
    for (uint32_t i = 0; i < count; i++) {
        if (kept > 0 && new[kept - 1].height == new[i].height)
            merge_blocks(&new[kept - 1], &new[i]);
        else
            new[kept++] = new[i];
    }
    while (kept > 0 && !has_header_and_commit(&new[kept - 1]))
        free_block_arrays(&new[--kept]);
    while (stretch->settled == 0 && from < kept && !has_header_and_commit(&new[from]))
        free_block_arrays(&new[from++]);
    memmove(new, new + from, (kept - from) * sizeof *new);
    stretch->block_count = stretch->settled + kept - from;
}

static const struct member *find_set_member(const struct stretch_set *set,
                                            const uint8_t address[ADDRESS_SIZE])
{
    return address_find(address, set->members, set->count, sizeof *set->members);
}

/* Returns whether the set has the size of the block's commit and contains all of its voters. */
static bool set_matches_commit(const struct stretch_set *set, const struct stretch_block *block)
{
    if (set->count != block->members)
        return false;
    for (uint32_t i = 0; i < block->vote_count; i++)
        if (!find_set_member(set, block->votes[i].address))
            return false;
    return true;
}

/* Returns the latest set up to the block's height that matches its commit, or else the first
 * later one that does, or NULL. */
static const struct stretch_set *find_set_for_block(struct stretch *stretch,
                                                    const struct stretch_block *block)
{
    while (stretch->set_now < stretch->set_count &&
           stretch->sets[stretch->set_now].height <= block->height)
        stretch->set_now++;
    for (uint32_t i = stretch->set_now; i > 0; i--)
        if (set_matches_commit(&stretch->sets[i - 1], block))
            return &stretch->sets[i - 1];
    for (uint32_t i = stretch->set_now; i < stretch->set_count; i++)
        if (set_matches_commit(&stretch->sets[i], block))
            return &stretch->sets[i];
    return NULL;
}

struct weighted_vote {
    int64_t time_ms, power;
};

/* Returns when the block was made: the median of its vote times weighted by power, as the next
 * header has it, but never before the block's own time. Sorts `votes`. */
static int64_t median_vote_time_ms(const struct stretch_block *block, struct weighted_vote *votes,
                                   uint32_t count)
{
    int64_t total = 0, sum = 0, made_ms = block->header_ms;
    qsort(votes, count, sizeof *votes, compare_leading_int64);
    for (uint32_t i = 0; i < count; i++)
        total += votes[i].power;
    for (uint32_t i = 0; i < count && sum <= total / 2; i++) {
        sum += votes[i].power;
        made_ms = votes[i].time_ms;
    }
    return made_ms > block->header_ms ? made_ms : block->header_ms;
}

/* Records for each validator whether it signed the block, voted nil or missed it, and frees the
 * votes. */
static void mark_block_signers(struct stretch *stretch, struct stretch_block *block,
                               const struct stretch_set *set)
{
    struct weighted_vote *votes = calloc(set->count + (size_t)1, sizeof *votes);
    block->mark_count = stretch->validator_count;
    block->marks = calloc(stretch->validator_count + (size_t)1, 1);
    assert(votes && block->marks);
    for (uint32_t i = 0; i < set->count; i++) {
        block->marks[set->numbers[i]] = STRETCH_MISSED;
        stretch->validators[set->numbers[i]].power = set->members[i].power;
        block->power += set->members[i].power;
    }
    block->missed = set->count;
    block->missed_power = block->power;
    for (uint32_t i = 0; i < block->vote_count; i++) {
        const struct stretch_vote *vote = &block->votes[i];
        const struct member *member = find_set_member(set, vote->address);
        uint8_t *mark = &block->marks[set->numbers[member - set->members]];
        votes[i] = (struct weighted_vote){vote->time_ms, member->power};
        if (*mark != STRETCH_MISSED) /* a second vote in one commit */
            continue;
        *mark = vote->nil ? STRETCH_NIL : STRETCH_SIGNED;
        block->missed--;
        block->missed_power -= member->power;
    }
    block->made_ms = median_vote_time_ms(block, votes, block->vote_count);
    free(votes);
    free(block->votes);
    block->votes = NULL;
}

static void assign_validator_names(struct stretch *stretch)
{
    (void)addresses_sort(stretch->names, stretch->name_count, sizeof *stretch->names);
    for (uint32_t i = 0; i < stretch->validator_count; i++) {
        const struct stretch_validator *found = address_find(
            stretch->validators[i].address, stretch->names, stretch->name_count, sizeof *found);
        if (found)
            memcpy(stretch->validators[i].name, found->name, STRETCH_NAME_MAX);
    }
}

bool stretch_settle(struct stretch *stretch, int64_t *lacks, struct fault *fault)
{
    *lacks = 0;
    sort_unsettled_blocks(stretch);
    assign_validator_names(stretch);
    if (stretch->set_count > 0)
        qsort(stretch->sets, stretch->set_count, sizeof *stretch->sets, compare_leading_int64);
    stretch->set_now = 0;
    for (; stretch->settled < stretch->block_count; stretch->settled++) {
        struct stretch_block *block = &stretch->blocks[stretch->settled];
        int64_t due = stretch->settled > 0 ? block[-1].height + 1 : block->height;
        if (!has_header_and_commit(block) || block->height != due) {
            stretch->missing = due;
            return fault_set(fault, "block %" PRId64 " is missing", due);
        }
        const struct stretch_set *set = find_set_for_block(stretch, block);
        if (!set) {
            *lacks = block->height;
            return false;
        }
        mark_block_signers(stretch, block, set);
        /* keep the times from going backwards */
        if (stretch->settled > 0 && block->made_ms < block[-1].made_ms)
            block->made_ms = block[-1].made_ms;
    }
    return true;
}

void stretch_cut(struct stretch *stretch)
{
    while (stretch->block_count > stretch->settled)
        free_block_arrays(&stretch->blocks[--stretch->block_count]);
}

enum stretch_mark stretch_mark(const struct stretch_block *block, uint32_t validator)
{
    return validator < block->mark_count ? (enum stretch_mark)block->marks[validator] : STRETCH_OUT;
}
