/* Collects the headers, commits and validator sets of a range of blocks, and works out who
 * signed each block. */
#include "proto/block/history.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/account.h"
#include "proto/base/array.h"
#include "proto/base/compare.h"

#define HALT_BLOCKS 3
/* A proposer that is down costs about so much. Even on a fast chain a shorter gap is not a halt. */
#define ROUND_MS 5000
#define OPEN_ROUNDS 2 /* allowed for after the latest block, and for clocks that differ */

/* --- memory --- */

static void free_block_arrays(struct history_block *block)
{
    free(block->votes);
    free(block->marks);
}

void history_destroy(struct block_history *history)
{
    for (uint32_t i = 0; i < history->block_count; i++)
        free_block_arrays(&history->blocks[i]);
    for (uint32_t i = 0; i < history->set_count; i++) {
        free(history->sets[i].members);
        free(history->sets[i].numbers);
    }
    free(history->blocks);
    free(history->sets);
    free(history->validators);
    free(history->names);
    *history = (struct block_history){.block_count = 0};
}

/* --- adding headers, commits, names and sets --- */

/* Returns the block of this height if it is one of the last two unsettled ones, and otherwise
 * appends one. Returns NULL with a fault if there are too many. */
static struct history_block *find_or_add_block(struct block_history *history, int64_t height,
                                               struct fault *fault)
{
    for (uint32_t i = history->block_count; i > history->settled && i + 2 > history->block_count;
         i--)
        if (history->blocks[i - 1].height == height)
            return &history->blocks[i - 1];
    if (history->block_count >= 2 * BLOCK_HISTORY_MAX) {
        (void)fault_set(fault, "more than %d blocks; give a shorter range with --from and --to",
                        BLOCK_HISTORY_MAX);
        return NULL;
    }
    history->blocks = array_grow_if_full(history->blocks, history->block_count,
                                         &history->block_room, sizeof *history->blocks);
    history->blocks[history->block_count] = (struct history_block){.height = height};
    return &history->blocks[history->block_count++];
}

bool history_add_header(struct block_history *history, const struct header *header,
                        struct fault *fault)
{
    if (!history->chain_id[0])
        memcpy(history->chain_id, header->chain_id, sizeof history->chain_id);
    if (strcmp(history->chain_id, header->chain_id) != 0)
        return fault_set(fault,
                         "block %" PRId64 " is of %s, others are of %s; use blocks of one chain",
                         header->height, header->chain_id, history->chain_id);
    struct history_block *block = find_or_add_block(history, header->height, fault);
    if (!block)
        return false;
    block->has_header = true;
    block->header_ms = time_stamp_ms(&header->time);
    header_hash(header, block->hash);
    memcpy(block->set_hash, header->validators_hash.bytes, HASH_SIZE);
    return true;
}

bool history_add_commit(struct block_history *history, const struct commit *commit, bool canonical,
                        struct fault *fault)
{
    if (commit->height == 0) /* the first block carries no commit */
        return true;
    struct history_block *block = find_or_add_block(history, commit->height, fault);
    if (!block)
        return false;
    if (block->has_commit && !canonical)
        return true;
    free(block->votes);
    block->has_commit = true;
    block->provisional = !canonical;
    block->round = commit->round;
    block->members = commit->count;
    block->vote_count = 0;
    block->votes = calloc(commit->count + (size_t)1, sizeof *block->votes);
    assert(block->votes);
    for (uint32_t i = 0; i < commit->count; i++) {
        const struct commit_sig *sig = &commit->sigs[i];
        struct history_vote *vote = &block->votes[block->vote_count];
        if (sig->flag == COMMIT_ABSENT)
            continue;
        memcpy(vote->address, sig->address, ADDRESS_SIZE);
        vote->nil = sig->flag == COMMIT_NIL;
        vote->time_ms = time_stamp_ms(&sig->time);
        block->vote_count++;
    }
    return true;
}

struct history_validator *history_add_name(struct block_history *history,
                                           const uint8_t address[ADDRESS_SIZE], const char *name)
{
    history->names = array_grow_if_full(history->names, history->name_count, &history->name_room,
                                        sizeof *history->names);
    struct history_validator *one = &history->names[history->name_count++];
    *one = (struct history_validator){.power = 0};
    memcpy(one->address, address, ADDRESS_SIZE);
    (void)snprintf(one->name, sizeof one->name, "%s", name);
    return one;
}

/* Returns the member's index in history->validators, and appends the member if it is new. */
static uint32_t find_or_add_validator(struct block_history *history, const struct member *member)
{
    uint32_t i = 0;
    while (i < history->validator_count &&
           memcmp(history->validators[i].address, member->address, ADDRESS_SIZE) != 0)
        i++;
    if (i == history->validator_count) {
        history->validators = array_grow_if_full(history->validators, i, &history->validator_room,
                                                 sizeof *history->validators);
        history->validators[i] = (struct history_validator){.power = 0};
        memcpy(history->validators[i].address, member->address, ADDRESS_SIZE);
        history->validator_count++;
    }
    return i;
}

bool history_add_set(struct block_history *history, int64_t height, const struct member *members,
                     uint32_t count, struct fault *fault)
{
    struct history_set set = {.height = height, .count = count};
    if (history->validator_count + count > BLOCK_HISTORY_VALIDATORS_MAX)
        return fault_set(fault, "more than %d validators", BLOCK_HISTORY_VALIDATORS_MAX);
    set.members = calloc(count + (size_t)1, sizeof *set.members);
    set.numbers = calloc(count + (size_t)1, sizeof *set.numbers);
    assert(set.members && set.numbers);
    for (uint32_t i = 0; i < count; i++) /* numbered in the chain's order, by power */
        (void)find_or_add_validator(history, &members[i]);
    memcpy(set.members, members, count * sizeof *members);
    (void)addresses_sort(set.members, count, sizeof *members);
    for (uint32_t i = 0; i < count; i++)
        set.numbers[i] = find_or_add_validator(history, &set.members[i]);
    history->sets = array_grow_if_full(history->sets, history->set_count, &history->set_room,
                                       sizeof *history->sets);
    history->sets[history->set_count++] = set;
    return true;
}

/* --- settling: matching the votes of each block against its validator set --- */

/* Moves the header and commit of `other` into the entry of the same height. They can arrive
 * apart, or twice. */
static void merge_blocks(struct history_block *into, struct history_block *other)
{
    if (other->has_header) {
        into->has_header = true;
        into->header_ms = other->header_ms;
        memcpy(into->hash, other->hash, HASH_SIZE);
        memcpy(into->set_hash, other->set_hash, HASH_SIZE);
    }
    if (into->has_commit && other->provisional) {
        free(other->votes);
    } else if (other->has_commit) {
        free(into->votes);
        into->has_commit = true;
        into->provisional = other->provisional;
        into->votes = other->votes;
        into->vote_count = other->vote_count;
        into->members = other->members;
        into->round = other->round;
    }
}

static bool has_header_and_commit(const struct history_block *block)
{
    return block->has_header && block->has_commit;
}

/* Sorts the unsettled blocks by height, merges duplicates, and drops incomplete blocks at the
 * ends of the range. */
static void sort_unsettled_blocks(struct block_history *history)
{
    struct history_block *new = history->blocks + history->settled;
    uint32_t count = history->block_count - history->settled, kept = 0, from = 0;
    if (count > 0)
        qsort(new, count, sizeof *new, compare_int64);
    for (uint32_t i = 0; i < count; i++) {
        if (kept > 0 && new[kept - 1].height == new[i].height)
            merge_blocks(&new[kept - 1], &new[i]);
        else
            new[kept++] = new[i];
    }
    while (kept > 0 && !has_header_and_commit(&new[kept - 1]))
        free_block_arrays(&new[--kept]);
    while (history->settled == 0 && from < kept && !has_header_and_commit(&new[from]))
        free_block_arrays(&new[from++]);
    memmove(new, new + from, (kept - from) * sizeof *new);
    history->block_count = history->settled + kept - from;
}

static const struct member *find_set_member(const struct history_set *set,
                                            const uint8_t address[ADDRESS_SIZE])
{
    return address_find(address, set->members, set->count, sizeof *set->members);
}

/* Returns whether the set has the size of the block's commit and contains all of its voters. */
static bool set_matches_commit(const struct history_set *set, const struct history_block *block)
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
static const struct history_set *find_set_for_block(struct block_history *history,
                                                    const struct history_block *block)
{
    while (history->set_now < history->set_count &&
           history->sets[history->set_now].height <= block->height)
        history->set_now++;
    for (uint32_t i = history->set_now; i > 0; i--)
        if (set_matches_commit(&history->sets[i - 1], block))
            return &history->sets[i - 1];
    for (uint32_t i = history->set_now; i < history->set_count; i++)
        if (set_matches_commit(&history->sets[i], block))
            return &history->sets[i];
    return NULL;
}

struct weighted_vote {
    int64_t time_ms, power;
};

/* Returns when the block was made: the median of its vote times weighted by power, as the next
 * header has it, but never before the block's own time. Sorts `votes`. */
static int64_t median_vote_time_ms(const struct history_block *block, struct weighted_vote *votes,
                                   uint32_t count)
{
    int64_t total = 0, sum = 0, made_ms = block->header_ms;
    qsort(votes, count, sizeof *votes, compare_int64);
    for (uint32_t i = 0; i < count; i++)
        total += votes[i].power;
    for (uint32_t i = 0; i < count && sum <= total / 2; i++) {
        sum += votes[i].power;
        made_ms = votes[i].time_ms;
    }
    return made_ms > block->header_ms ? made_ms : block->header_ms;
}

/* Marks the votes that a provisional commit lacks as not known. */
static void forget_missing_votes(struct history_block *block)
{
    for (uint32_t v = 0; v < block->mark_count; v++)
        if (block->marks[v] == HISTORY_MISSED)
            block->marks[v] = HISTORY_NOT_KNOWN;
    block->missed = 0;
    block->missed_power = 0;
}

/* Records for each validator whether it signed the block, voted nil or missed it, and frees the
 * votes. */
static void mark_block_signers(struct block_history *history, struct history_block *block,
                               const struct history_set *set)
{
    struct weighted_vote *votes = calloc(set->count + (size_t)1, sizeof *votes);
    block->mark_count = history->validator_count;
    block->marks = calloc(history->validator_count + (size_t)1, 1);
    assert(votes && block->marks);
    for (uint32_t i = 0; i < set->count; i++) {
        block->marks[set->numbers[i]] = HISTORY_MISSED;
        history->validators[set->numbers[i]].power = set->members[i].power;
        block->power += set->members[i].power;
    }
    block->missed = set->count;
    block->missed_power = block->power;
    for (uint32_t i = 0; i < block->vote_count; i++) {
        const struct history_vote *vote = &block->votes[i];
        const struct member *member = find_set_member(set, vote->address);
        uint8_t *mark = &block->marks[set->numbers[member - set->members]];
        votes[i] = (struct weighted_vote){vote->time_ms, member->power};
        if (*mark != HISTORY_MISSED) /* a second vote in one commit */
            continue;
        *mark = vote->nil ? HISTORY_NIL : HISTORY_SIGNED;
        block->missed--;
        block->missed_power -= member->power;
    }
    if (block->provisional)
        forget_missing_votes(block);
    block->made_ms = median_vote_time_ms(block, votes, block->vote_count);
    free(votes);
    free(block->votes);
    block->votes = NULL;
}

static void assign_validator_names(struct block_history *history)
{
    (void)addresses_sort(history->names, history->name_count, sizeof *history->names);
    for (uint32_t i = 0; i < history->validator_count; i++) {
        const struct history_validator *found = address_find(
            history->validators[i].address, history->names, history->name_count, sizeof *found);
        if (found)
            memcpy(history->validators[i].name, found->name, BLOCK_HISTORY_NAME_MAX);
    }
}

bool history_resolve_signers(struct block_history *history, int64_t *lacks, struct fault *fault)
{
    *lacks = 0;
    sort_unsettled_blocks(history);
    assign_validator_names(history);
    if (history->set_count > 0)
        qsort(history->sets, history->set_count, sizeof *history->sets, compare_int64);
    history->set_now = 0;
    for (; history->settled < history->block_count; history->settled++) {
        struct history_block *block = &history->blocks[history->settled];
        int64_t due = history->settled > 0 ? block[-1].height + 1 : block->height;
        if (!has_header_and_commit(block) || block->height != due) {
            history->missing = due;
            return fault_set(fault, "block %" PRId64 " is missing", due);
        }
        const struct history_set *set = find_set_for_block(history, block);
        if (!set) {
            *lacks = block->height;
            return false;
        }
        mark_block_signers(history, block, set);
        /* keep the times from going backwards */
        if (history->settled > 0 && block->made_ms < block[-1].made_ms)
            block->made_ms = block[-1].made_ms;
    }
    return true;
}

void history_drop_unresolved(struct block_history *history)
{
    while (history->block_count > history->settled)
        free_block_arrays(&history->blocks[--history->block_count]);
}

enum history_participation history_get_participation(const struct history_block *block,
                                                     uint32_t validator)
{
    return validator < block->mark_count ? (enum history_participation)block->marks[validator]
                                         : HISTORY_NOT_IN_SET;
}

/* --- times between blocks --- */

static int64_t get_gap_ms(const struct block_history *history, uint32_t i)
{
    return history->blocks[i].made_ms - history->blocks[i - 1].made_ms;
}

struct block_times history_measure_block_times(const struct block_history *history)
{
    int64_t *gaps = calloc(history->block_count, sizeof *gaps);
    uint32_t count = 0;
    assert(gaps);
    for (uint32_t i = 1; i < history->block_count; i++)
        if (history->blocks[i].round == 0) /* the others waited for a proposer */
            gaps[count++] = get_gap_ms(history, i);
    for (bool none = count == 0; none && count + 1 < history->block_count; count++)
        gaps[count] = get_gap_ms(history, count + 1);
    qsort(gaps, count, sizeof *gaps, compare_int64);
    uint32_t tenth = count / 10 ? count / 10 : 1;
    uint32_t middle = count > 2 ? count / 2 : 0; /* of two gaps, the longer one can be a halt */
    struct block_times times = {.usual_ms = gaps[middle] > 0 ? gaps[middle] : 1};
    times.slow_ms = count > tenth ? gaps[count - tenth - 1] : 0;
    times.slow_ms = times.slow_ms > times.usual_ms ? times.slow_ms : times.usual_ms;
    free(gaps);
    return times;
}

bool history_follows_halt(const struct block_history *history, uint32_t i, struct block_times times)
{
    int64_t rounds = 1 + (int64_t)history->blocks[i].round;
    return i > 0 && get_gap_ms(history, i) > HALT_BLOCKS * times.slow_ms + ROUND_MS * rounds;
}

int64_t history_measure_lasting_halt_ms(const struct block_history *history,
                                        struct block_times times)
{
    const struct history_block *last = &history->blocks[history->block_count - 1];
    int64_t since_ms = history->seen_height == last->height ? history->seen_ms - last->made_ms : 0;
    return since_ms > HALT_BLOCKS * times.slow_ms + ROUND_MS * (1 + OPEN_ROUNDS) ? since_ms : 0;
}
