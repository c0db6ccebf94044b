/* Gives budget_decide() facts, and expects its answer with the reason. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/budget.h"

static void expect(struct budget_facts facts, enum budget_answer answer, enum budget_fact reason)
{
    const struct budget_verdict verdict = budget_decide(&facts);
    assert_int_equal(verdict.answer, answer);
    assert_int_equal(verdict.reason, reason);
}

static void only_a_version_with_a_backup_is_undone(void **state)
{
    (void)state;
    expect((struct budget_facts){.has[BUDGET_HAS_BACKUP] = true}, BUDGET_UNDO, BUDGET_HAS_BACKUP);
    expect((struct budget_facts){}, BUDGET_PAGE, BUDGET_FACT_COUNT);
}

static void a_version_stays_without_a_page_if_a_rollback_would_save_nothing(void **state)
{
    (void)state;
    static const enum budget_fact reasons[] = {BUDGET_IS_LEFT, BUDGET_OUT_OF_SET,
                                               BUDGET_CHAIN_HALTED, BUDGET_SIGNS_AGAIN};
    for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++) {
        struct budget_facts facts = {};
        facts.has[reasons[i]] = true;
        expect(facts, BUDGET_KEEP, reasons[i]);
        facts.has[BUDGET_HAS_BACKUP] = true;
        expect(facts, BUDGET_KEEP, reasons[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_version_with_a_backup_is_undone),
        cmocka_unit_test(a_version_stays_without_a_page_if_a_rollback_would_save_nothing)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
