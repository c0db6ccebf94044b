/* Tests how blocks become time on a chain that can idle, and the verdict on a version there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/verdict.h"
#include "node/state/pace.h"

#define BLOCK_MS 5000
#define EMPTY_MS 600000

static struct pace_facts make_even_blocks(int64_t gap_ms)
{
    struct pace_facts facts = {
        .median_ms = gap_ms, .default_ms = BLOCK_MS, .may_idle = true, .is_idle_kind = true};
    while (facts.gap_count < 40)
        facts.gaps_ms[facts.gap_count++] = gap_ms;
    return facts;
}

static void a_burst_does_not_set_the_idle_pace(void **state)
{
    (void)state;
    struct pace_facts facts = make_even_blocks(BLOCK_MS);
    assert_int_equal(pace_derive(&facts).idle_ms, BLOCK_MS);
    facts.silent_ms = 30000;
    assert_int_equal(pace_derive(&facts).idle_ms, EMPTY_MS);
    facts.silent_ms = 0;
    facts.interval_ms = EMPTY_MS / 2;
    assert_int_equal(pace_derive(&facts).idle_ms, EMPTY_MS / 2);
    assert_int_equal(pace_expect_block_ms(pace_derive(&facts), 10), BLOCK_MS);
    facts.may_idle = false;
    assert_false(pace_is_uneven(pace_derive(&facts)));
}

static void a_rest_does_not_set_the_busy_pace(void **state)
{
    (void)state;
    struct pace_facts facts = make_even_blocks(EMPTY_MS);
    assert_int_equal(pace_derive(&facts).busy_ms, BLOCK_MS);
    facts.gaps_ms[7] = 2000;
    assert_int_equal(pace_derive(&facts).busy_ms, 2000);
    assert_int_equal(pace_derive(&facts).idle_ms, EMPTY_MS);
}

static void unseen_blocks_do_not_depend_on_the_median(void **state)
{
    (void)state;
    const int64_t hour_ms = 3600000;
    struct pace_facts burst = make_even_blocks(BLOCK_MS), rest = make_even_blocks(EMPTY_MS);
    burst.gaps_ms[3] = EMPTY_MS / 2; /* an outage shows no rest */
    assert_int_equal(pace_estimate_blocks(pace_derive(&burst), hour_ms), 720);
    burst.gaps_ms[3] = EMPTY_MS + BLOCK_MS;
    assert_int_equal(pace_estimate_blocks(pace_derive(&burst), hour_ms), 26);
    assert_int_equal(pace_estimate_blocks(pace_derive(&rest), hour_ms), 26);
    assert_int_equal(pace_estimate_blocks(pace_derive(&rest), 10000), 2);
}

/* Returns the verdict on a node that answers and shows this for so many seconds. */
static enum verdict judge_for(struct verdict_sight sight, int64_t seconds)
{
    const struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    struct verdict_evidence evidence = {.has_opened = false};
    enum verdict verdict = VERDICT_OPEN;
    sight.answers = true;
    sight.limit_ms = EMPTY_MS;
    for (sight.now.ms = 1000; sight.now.ms <= 1000 * seconds; sight.now.ms += 1000)
        verdict = verdict_judge(&account, &evidence, &sight);
    return verdict;
}

static void a_failure_counts_only_if_others_continue(void **state)
{
    (void)state;
    struct verdict_sight sight = {.chain = VERDICT_CHAIN_IDLES, .has_logged_failure = true};
    assert_int_equal(judge_for(sight, 60), VERDICT_OPEN);
    sight.has_failed_alone = true;
    assert_int_equal(judge_for(sight, 10), VERDICT_OPEN);
    assert_int_equal(judge_for(sight, 60), VERDICT_CONSENSUS_FAILURE);
}

static void a_version_passes_only_after_a_block(void **state)
{
    (void)state;
    struct verdict_sight sight = {.chain = VERDICT_CHAIN_IDLES, .is_in_sync = true};
    assert_int_equal(judge_for(sight, 900), VERDICT_PASSED);
    sight.is_untried = true;
    assert_int_equal(judge_for(sight, 900), VERDICT_OPEN);
}

static void the_mean_has_slow_rounds_and_no_halts(void **state)
{
    (void)state;
    struct pace_facts facts = make_even_blocks(BLOCK_MS);
    for (size_t i = 0; i < facts.gap_count; i += 10)
        facts.gaps_ms[i] += 3000;
    assert_int_equal(pace_derive_mean_ms(&facts), BLOCK_MS + 300);
    facts.gaps_ms[1] = 60000;
    assert_in_range(pace_derive_mean_ms(&facts), BLOCK_MS + 300, BLOCK_MS + 310);
    facts.gap_count = 0;
    assert_int_equal(pace_derive_mean_ms(&facts), 0);
}

static void only_a_lasting_change_sets_a_new_pace(void **state)
{
    (void)state;
    static const int64_t paces_ms[] = {BLOCK_MS / 2, 2 * BLOCK_MS};
    for (size_t i = 0; i < 2; i++) {
        struct pace_facts facts = make_even_blocks(BLOCK_MS);
        facts.gaps_ms[0] = facts.gaps_ms[1] = facts.gaps_ms[2] = paces_ms[i];
        assert_in_range(pace_derive_mean_ms(&facts), BLOCK_MS - 400, BLOCK_MS + 400);
        facts.gaps_ms[3] = paces_ms[i];
        assert_int_equal(pace_derive_mean_ms(&facts), paces_ms[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_burst_does_not_set_the_idle_pace),
        cmocka_unit_test(a_rest_does_not_set_the_busy_pace),
        cmocka_unit_test(unseen_blocks_do_not_depend_on_the_median),
        cmocka_unit_test(a_failure_counts_only_if_others_continue),
        cmocka_unit_test(a_version_passes_only_after_a_block),
        cmocka_unit_test(the_mean_has_slow_rounds_and_no_halts),
        cmocka_unit_test(only_a_lasting_change_sets_a_new_pace),
    };
    return cmocka_run_group_tests_name("pace", tests, NULL, NULL);
}
