/* Stores what each validator says about an upgrade, and sums the voting power that says it. */
#include "coord/roll.h"

#include <assert.h>
#include <string.h>

#define CHANGES_PART 16 /* the cache is dropped if more than 1/16 of the voices change */

bool roll_init(struct roll *roll, struct roll_voice *voices, uint32_t count)
{
    int64_t total = 0;
    for (uint32_t i = 0; i < count; i++) {
        int64_t power = voices[i].power;
        if (power <= 0 || power > ROLL_POWER_MAX - total)
            return false;
        total += power;
        voices[i] = (struct roll_voice){.power = power};
    }
    *roll = (struct roll){.voices = voices, .count = count, .total = total};
    return count > 0;
}

/* Returns whether the validator's current record says STALLED or BARRED for this attempt. */
static bool says_stalled(const struct roll_voice *voice, uint32_t attempt)
{
    return voice->record.attempt == attempt &&
           (voice->record.word == ROLL_STALLED || voice->record.word == ROLL_BARRED);
}

/* Returns whether a reported hash is the wanted one. If `wanted` is NULL, any hash that is set
 * matches. */
static bool hash_matches(const uint8_t named[HASH_SIZE], const uint8_t *wanted)
{
    return wanted ? memcmp(named, wanted, HASH_SIZE) == 0 : roll_hash_set(named);
}

/* Returns whether what one validator has said answers the question with yes. */
static bool voice_matches(const struct roll_voice *voice, const struct roll_question *q)
{
    const struct roll_record *record = &voice->record;
    bool left = voice->left > q->attempt, here = record->attempt == q->attempt;
    switch (q->ask) {
    case ROLL_HEARD:
        return record->word != ROLL_SILENT;
    case ROLL_LEFT:
        return left;
    case ROLL_STOPPED:
        return left || says_stalled(voice, q->attempt);
    case ROLL_AGAINST:
        return left || voice->against == q->attempt + 1;
    case ROLL_HINDERED:
        return here && record->word == ROLL_BARRED;
    case ROLL_SEEN:
        return here && record->seen.n >= q->height.n &&
               (!q->hash || hash_matches(record->genesis, q->hash));
    case ROLL_LAST:
        return hash_matches(record->last_hash, q->hash);
    case ROLL_GENESIS:
        return here && hash_matches(record->genesis, q->hash);
    }
    return false;
}

/* Returns whether the record is past HALTED and reports the last block. */
static bool has_begun_attempt(const struct roll_record *record)
{
    return record->word > ROLL_HALTED && roll_hash_set(record->last_hash);
}

/* --- the cache of sums --- */

/* Adjusts the cached sums for a voice that changes to `next`. Drops the cache if so many have
 * changed since the last question that counting again is cheaper. */
static void update_cached_sums(struct roll *roll, const struct roll_voice *voice,
                               const struct roll_voice *next)
{
    struct roll_sums *sums = roll->sums;
    if (++sums->changes > roll->count / CHANGES_PART) {
        *sums = (struct roll_sums){.count = 0};
        return;
    }
    for (uint32_t i = 0; i < sums->count && i < ROLL_SUMS; i++) {
        const struct roll_question *question = &sums->sum[i].question;
        sums->sum[i].power += voice_matches(next, question) ? voice->power : 0;
        sums->sum[i].power -= voice_matches(voice, question) ? voice->power : 0;
        assert(sums->sum[i].power >= 0 && sums->sum[i].power <= roll->total);
    }
    if (has_begun_attempt(&voice->record) != has_begun_attempt(&next->record) ||
        memcmp(voice->record.last_hash, next->record.last_hash, HASH_SIZE) != 0)
        sums->last_known = false;
}

/* Stores the new voice of validator `who`, and keeps the cached sums up to date. */
static void replace_voice(struct roll *roll, uint32_t who, const struct roll_voice *next)
{
    if (roll->sums && roll->sums->asked)
        update_cached_sums(roll, &roll->voices[who], next);
    roll->voices[who] = *next;
}

/* --- records, statements and questions --- */

void roll_hear(struct roll *roll, uint32_t who, const struct roll_record *record)
{
    assert(who < roll->count);
    struct roll_voice next = roll->voices[who];
    if (record->attempt < next.record.attempt)
        return;
    next.record = *record;
    replace_voice(roll, who, &next);
}

void roll_claim(struct roll *roll, uint32_t who, uint32_t left, uint32_t against)
{
    assert(who < roll->count);
    struct roll_voice next = roll->voices[who];
    if (left <= next.left && against <= next.against)
        return;
    next.left = left > next.left ? left : next.left;
    next.against = against > next.against ? against : next.against;
    replace_voice(roll, who, &next);
}

void roll_keep(struct roll *roll, uint32_t attempt, uint32_t self)
{
    for (uint32_t i = 0; i < roll->count; i++)
        if (i == self || says_stalled(&roll->voices[i], attempt))
            roll_claim(roll, i, 0, attempt + 1);
}

bool roll_says(const struct roll *roll, uint32_t who, const struct roll_question *question)
{
    assert(who < roll->count);
    return voice_matches(&roll->voices[who], question);
}

/* Sums the power of all voices that match the question, without the cache. */
static int64_t count_matching_power(const struct roll *roll, const struct roll_question *question)
{
    int64_t power = 0;
    for (uint32_t i = 0; i < roll->count; i++)
        if (voice_matches(&roll->voices[i], question))
            power += roll->voices[i].power;
    return power;
}

static bool is_same_question(const struct roll_question *a, const struct roll_question *b)
{
    return a->ask == b->ask && a->attempt == b->attempt && a->height.n == b->height.n &&
           !a->hash == !b->hash && (!a->hash || memcmp(a->hash, b->hash, HASH_SIZE) == 0);
}

/* Returns the power of all voices that match the question, ignoring its `except`. Uses and fills
 * the cache, if the roll has one. */
static int64_t cached_matching_power(const struct roll *roll, const struct roll_question *question)
{
    struct roll_sums *sums = roll->sums;
    if (!sums)
        return count_matching_power(roll, question);
    sums->asked = true;
    sums->changes = 0;
    for (uint32_t i = 0; i < sums->count && i < ROLL_SUMS; i++)
        if (is_same_question(&sums->sum[i].question, question))
            return sums->sum[i].power;
    uint32_t at = sums->count++ % ROLL_SUMS;
    sums->sum[at].question = *question;
    if (question->hash) {
        memcpy(sums->sum[at].hash, question->hash, HASH_SIZE);
        sums->sum[at].question.hash = sums->sum[at].hash;
    }
    return sums->sum[at].power = count_matching_power(roll, question);
}

int64_t roll_power(const struct roll *roll, struct roll_question question)
{
    int64_t power = cached_matching_power(roll, &question);
    if (question.except == VALIDATOR_NONE ||
        !voice_matches(&roll->voices[question.except], &question))
        return power;
    return power - roll->voices[question.except].power;
}

int64_t roll_rival(const struct roll *roll, struct roll_question question)
{
    const uint8_t *mine = question.hash;
    int64_t most = 0, with_mine = roll_power(roll, question);
    question.hash = NULL;
    if (roll_power(roll, question) == with_mine && roll_hash_set(mine))
        return 0; /* all agree, as they nearly always do */
    for (uint32_t i = 0; i < roll->count; i++) {
        const struct roll_record *record = &roll->voices[i].record;
        question.hash = question.ask == ROLL_LAST ? record->last_hash : record->genesis;
        if (i == question.except || !roll_hash_set(question.hash) ||
            memcmp(question.hash, mine, HASH_SIZE) == 0 ||
            !voice_matches(&roll->voices[i], &question))
            continue;
        int64_t power = roll_power(roll, question);
        most = power > most ? power : most;
    }
    return most;
}

/* Implements roll_last() as a majority vote weighted by power, in one pass. A hash with more
 * than half of the power outlasts all that are set against it. Among the validators that have
 * begun, the honest ones have more than half, or there is nothing to find. */
static const struct roll_record *find_agreed_last_block(const struct roll *roll)
{
    const struct roll_record *best = NULL;
    int64_t ahead = 0, power = 0;
    for (uint32_t i = 0; i < roll->count; i++) {
        const struct roll_voice *voice = &roll->voices[i];
        if (!has_begun_attempt(&voice->record))
            continue;
        if (best && hash_matches(best->last_hash, voice->record.last_hash)) {
            ahead += voice->power;
        } else if (voice->power > ahead) {
            ahead = voice->power - ahead;
            best = &voice->record;
        } else {
            ahead -= voice->power;
        }
    }
    for (uint32_t i = 0; best && i < roll->count; i++)
        if (has_begun_attempt(&roll->voices[i].record) &&
            hash_matches(best->last_hash, roll->voices[i].record.last_hash))
            power += roll->voices[i].power;
    return roll_third(roll, power) ? best : NULL;
}

const struct roll_record *roll_last(const struct roll *roll)
{
    struct roll_sums *sums = roll->sums;
    if (!sums)
        return find_agreed_last_block(roll);
    sums->asked = true;
    if (!sums->last_known) {
        sums->last = find_agreed_last_block(roll);
        sums->last_known = true;
    }
    return sums->last;
}
