/* Gives wal_decide() facts, and expects its answer with the reason. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/wal.h"

static void expect(enum wal_stage stage, struct wal_facts facts, enum wal_answer answer,
                   enum wal_fact reason)
{
    const struct wal_verdict verdict = wal_decide(stage, &facts);
    assert_int_equal(verdict.answer, answer);
    assert_int_equal(verdict.reason, reason);
}

static void the_wal_returns_at_the_start_after_the_node_has_caught_up(void **state)
{
    (void)state;
    const struct wal_facts starts = {.has[WAL_NODE_STARTS] = true};
    const struct wal_facts stands = {.has[WAL_NODE_STANDS] = true};
    expect(WAL_KEPT, starts, WAL_WAIT, WAL_NODE_STARTS);
    expect(WAL_KEPT, (struct wal_facts){}, WAL_WAIT, WAL_FACT_COUNT);
    expect(WAL_KEPT, stands, WAL_RESTART, WAL_NODE_STANDS);
    expect(WAL_DUE, stands, WAL_RESTART, WAL_NODE_STANDS);
    expect(WAL_DUE, starts, WAL_PUT_BACK, WAL_NODE_STARTS);
}

static void a_node_that_other_work_has_is_not_restarted(void **state)
{
    (void)state;
    const struct wal_facts facts = {.has = {[WAL_NODE_IS_TAKEN] = true, [WAL_NODE_STANDS] = true}};
    expect(WAL_KEPT, facts, WAL_WAIT, WAL_NODE_IS_TAKEN);
    expect(WAL_DUE, facts, WAL_WAIT, WAL_NODE_IS_TAKEN);
}

static void it_returns_only_to_the_same_signing_state_in_the_same_halt(void **state)
{
    (void)state;
    static const struct {
        enum wal_fact fact;
        enum wal_answer answer;
    } cases[] = {{WAL_STATE_DIFFERS, WAL_FORGET},
                 {WAL_CHAIN_HAS_PASSED, WAL_FORGET},
                 {WAL_STATE_UNKNOWN, WAL_WAIT}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct wal_facts facts = {.has[WAL_NODE_STANDS] = true};
        facts.has[cases[i].fact] = true;
        expect(WAL_KEPT, facts, cases[i].answer, cases[i].fact);
        facts.has[WAL_NODE_STARTS] = true;
        expect(WAL_DUE, facts, cases[i].answer, cases[i].fact);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_wal_returns_at_the_start_after_the_node_has_caught_up),
        cmocka_unit_test(a_node_that_other_work_has_is_not_restarted),
        cmocka_unit_test(it_returns_only_to_the_same_signing_state_in_the_same_halt)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
