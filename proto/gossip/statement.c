/* Encodes and decodes the upgrade statement in a gossip record. */
#include "proto/gossip/statement.h"

#include <assert.h>
#include <string.h>

#include "proto/gossip/record_internal.h"

/* 108 */
#define SIZE (STATEMENT_PLAN_SIZE + 4 + 8 + 8 + HASH_SIZE + HASH_SIZE + STATEMENT_PROGRAM_SIZE)

_Static_assert(SIZE <= RECORD_VERDICT_MAX, "a record has room for a statement");

struct statement statement_of(const struct ladder *ladder)
{
    const struct ladder_memory *memory = ladder_memory(ladder);
    struct statement s = {.words = ladder_record(ladder), .left = memory->left};
    memcpy(s.plan, memory->plan.id, sizeof s.plan);
    return s;
}

void statement_write(const struct statement *s, struct record *record)
{
    uint8_t *at = record->verdict;
    record->verdict_size = 0;
    if (record->digest_count > 0 &&
        record->digests[record->digest_count - 1].kind == RECORD_DIGEST_STATE)
        record->digest_count--; /* of the statement that this one replaces */
    if (s->words.word == ROLL_SILENT)
        return;
    assert(s->words.attempt < ROLL_ATTEMPTS_MAX && s->left <= ROLL_ATTEMPTS_MAX);
    put_piece(&at, s->plan, sizeof s->plan);
    put_number(&at, (uint64_t)s->words.word, 1);
    put_number(&at, s->words.attempt, 1);
    put_number(&at, s->left, 1);
    put_number(&at, s->missing, 1);
    put_number(&at, s->words.seen.n, 8);
    put_number(&at, s->words.last.n, 8);
    put_piece(&at, s->words.last_hash, HASH_SIZE);
    put_piece(&at, s->words.genesis, HASH_SIZE);
    put_piece(&at, s->program, sizeof s->program);
    record->verdict_size = (uint32_t)(at - record->verdict);
    assert(record->verdict_size == SIZE);
    if (!roll_hash_set(s->state))
        return;
    assert(record->digest_count < RECORD_DIGESTS_MAX);
    struct record_digest *digest = &record->digests[record->digest_count++];
    digest->kind = RECORD_DIGEST_STATE;
    memcpy(digest->hash, s->state, HASH_SIZE);
}

/* Checks the ranges of a decoded statement, and that it is consistent: a validator in an attempt
 * has left all earlier ones, and one that has given it up has left that one too. */
static bool is_valid_statement(const struct statement *s)
{
    return s->words.word > ROLL_SILENT && s->words.word < ROLL_WORD_COUNT &&
           s->words.attempt < ROLL_ATTEMPTS_MAX && s->left <= ROLL_ATTEMPTS_MAX &&
           s->left >= s->words.attempt + (s->words.word == ROLL_GIVEN_UP);
}

bool statement_read(const struct record *record, struct statement *s)
{
    const uint8_t *at = record->verdict;
    memset(s, 0, sizeof *s);
    if (record->verdict_size != SIZE)
        return false;
    take_piece(&at, s->plan, sizeof s->plan);
    s->words.word = (enum roll_word)take_number(&at, 1);
    s->words.attempt = (uint32_t)take_number(&at, 1);
    s->left = (uint32_t)take_number(&at, 1);
    s->missing = (uint8_t)take_number(&at, 1);
    s->words.seen.n = take_number(&at, 8);
    s->words.last.n = take_number(&at, 8);
    take_piece(&at, s->words.last_hash, HASH_SIZE);
    take_piece(&at, s->words.genesis, HASH_SIZE);
    take_piece(&at, s->program, sizeof s->program);
    for (uint32_t i = 0; i < record->digest_count; i++)
        if (record->digests[i].kind == RECORD_DIGEST_STATE)
            memcpy(s->state, record->digests[i].hash, HASH_SIZE);
    if (is_valid_statement(s))
        return true;
    memset(s, 0, sizeof *s);
    return false;
}

struct roll_record statement_count_words(const struct statement *s, const struct statement *own)
{
    struct roll_record words = s->words;
    if (words.attempt == own->words.attempt && roll_hash_set(words.genesis) &&
        roll_hash_set(s->state) && memcmp(s->state, own->state, HASH_SIZE) == 0)
        memcpy(words.genesis, own->words.genesis, HASH_SIZE);
    return words;
}

uint32_t statement_left(const struct statement *s)
{
    return 2 * s->left;
}

uint32_t statement_most(const struct statement *s)
{
    bool stalled = s->words.word == ROLL_STALLED || s->words.word == ROLL_BARRED;
    uint32_t against = stalled ? 2 * s->words.attempt + 1 : 0;
    return against > statement_left(s) ? against : statement_left(s);
}

void statement_claim(struct roll *roll, uint32_t who, uint32_t standing)
{
    roll_claim(roll, who, standing / 2, standing % 2 ? standing / 2 + 1 : 0);
}
