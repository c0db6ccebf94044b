/* Tests that a roll with a cache of sums answers like one without, under random updates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/roll.h"

#define COUNT 50 /* enough that the cache is updated and not dropped */
#define STEPS 20000

static uint64_t state = 88172645463325252u;

static uint32_t random_below(uint32_t bound)
{
    state ^= state << 13;
    state ^= state >> 7;
    state ^= state << 17;
    return (uint32_t)((state >> 11) % bound);
}

static struct roll_record random_record(void)
{
    struct roll_record record = {.word = (enum roll_word)random_below(ROLL_WORD_COUNT),
                                 .attempt = random_below(3),
                                 .seen = height_at(random_below(4))};
    record.last_hash[0] = (uint8_t)random_below(3);
    record.genesis[HASH_SIZE - 1] = (uint8_t)random_below(3);
    return record;
}

/* Applies the same random record or statement to both rolls. */
static void apply_random_update(struct roll *uncached, struct roll *cached)
{
    struct roll_record record = random_record();
    uint32_t who = random_below(COUNT), left = random_below(3), against = random_below(3),
             act = random_below(4);
    struct roll *both[] = {uncached, cached};
    for (int i = 0; i < 2; i++)
        if (act == 0)
            roll_claim(both[i], who, left, against);
        else if (act == 1)
            roll_keep(both[i], left, who);
        else
            roll_hear(both[i], who, &record);
}

static void the_sums_are_right(void **unused)
{
    (void)unused;
    struct roll_voice voices[2][COUNT];
    struct roll_sums sums = {.count = 0};
    struct roll uncached, cached;
    for (uint32_t i = 0; i < COUNT; i++)
        voices[0][i].power = voices[1][i].power = 1 + i;
    assert_true(roll_init(&uncached, voices[0], COUNT) && roll_init(&cached, voices[1], COUNT));
    cached.sums = &sums;
    for (int step = 0; step < STEPS; step++) {
        uint8_t hash[HASH_SIZE] = {0}; /* out of scope by the next question */
        enum roll_ask ask = (enum roll_ask)random_below(ROLL_GENESIS + 1);
        hash[ask == ROLL_LAST ? 0 : HASH_SIZE - 1] = (uint8_t)(1 + random_below(2));
        struct roll_question question = {.ask = ask,
                                         .attempt = random_below(3),
                                         .height = height_at(random_below(4)),
                                         .hash = ask >= ROLL_LAST && random_below(2) ? hash : NULL,
                                         .except = random_below(2) ? random_below(COUNT)
                                                                   : VALIDATOR_NONE};
        assert_int_equal(roll_power(&uncached, question), roll_power(&cached, question));
        if (question.hash)
            assert_int_equal(roll_rival(&uncached, question), roll_rival(&cached, question));
        const struct roll_record *a = roll_last(&uncached), *b = roll_last(&cached);
        assert_true(a ? b && memcmp(a->last_hash, b->last_hash, HASH_SIZE) == 0 : !b);
        if (random_below(3) == 0)
            apply_random_update(&uncached, &cached);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_sums_are_right)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
