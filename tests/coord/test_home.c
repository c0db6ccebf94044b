/* Gives home_decide() the facts of operators' cases, and checks its promises for all facts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/home.h"

enum : unsigned {
    CONFIGURED = 1U << HOME_IS_CONFIGURED,
    MISSED = 1U << HOME_IS_MISSED,
    OLD_KEY = 1U << HOME_STILL_HAS_KEY,
    OLD_RUNS = 1U << HOME_STILL_RUNS,
    NAMED = 1U << HOME_OTHER_IS_NAMED,
    BY_HOME = 1U << HOME_OTHER_BY_HOME,
    NEW_KEY = 1U << HOME_OTHER_HAS_KEY,
    UNIT = 1U << HOME_OTHER_HAS_UNIT,
    NAMED_FILE = 1U << HOME_FILE_IS_NAMED,
    STRANGER = 1U << HOME_STRANGER_AT_URL,
    OTHER_HOME = CONFIGURED | NAMED | BY_HOME,
};

static enum home_answer decide(unsigned set)
{
    struct home_facts facts = {};
    for (unsigned fact = 0; fact < HOME_FACT_COUNT; fact++)
        facts.is[fact] = (set >> fact & 1U) != 0;
    return home_decide(&facts);
}

static void each_case_has_its_answer(void **)
{
    static const struct {
        const char *name;
        unsigned facts;
        enum home_answer answer;
    } cases[] = {
        {"the first setup", 0, HOME_FILL},
        {"a repeated setup", CONFIGURED, HOME_KEEP},
        {"a repeated setup of a named file", CONFIGURED | NAMED_FILE, HOME_KEEP},
        {"a disk that is not mounted", CONFIGURED | MISSED, HOME_REFUSE_MISSED},
        {"a sentry's address", CONFIGURED | STRANGER, HOME_REFUSE_STRANGER},
        {"a moved home", OTHER_HOME | MISSED | NEW_KEY, HOME_FOLLOW},
        {"a moved home and unit", OTHER_HOME | NEW_KEY | UNIT | NAMED_FILE, HOME_FOLLOW},
        {"a moved home with a wrong address", OTHER_HOME | NEW_KEY | STRANGER,
         HOME_REFUSE_STRANGER},
        {"a moved key whose node runs", OTHER_HOME | NEW_KEY | OLD_RUNS, HOME_REFUSE_RUNNING},
        {"a moved home by its unit", CONFIGURED | NAMED | NEW_KEY, HOME_REFUSE_UNNAMED},
        {"a copy", OTHER_HOME | NEW_KEY | OLD_KEY, HOME_ADD_AGENT},
        {"a copy for a named file", OTHER_HOME | NEW_KEY | OLD_KEY | NAMED_FILE, HOME_REFUSE_FILE},
        {"a copy in the same unit", OTHER_HOME | NEW_KEY | OLD_KEY | UNIT, HOME_REFUSE_UNIT},
        {"a second node", OTHER_HOME | OLD_KEY | OLD_RUNS, HOME_ADD_AGENT},
        {"a second node while a disk is missing", OTHER_HOME | MISSED, HOME_ADD_AGENT},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (decide(cases[i].facts) != cases[i].answer)
            fail_msg("%s: the answer is %d", cases[i].name, (int)decide(cases[i].facts));
}

static void no_facts_give_an_agent_a_different_node(void **)
{
    constexpr unsigned MOVED = OTHER_HOME | NEW_KEY;
    for (unsigned set = 0; set < 1U << HOME_FACT_COUNT; set++) {
        const enum home_answer answer = decide(set);
        assert_int_equal(answer == HOME_FILL, !(set & CONFIGURED));
        assert_int_equal(answer == HOME_FOLLOW,
                         (set & (MOVED | OLD_KEY | OLD_RUNS | STRANGER)) == MOVED);
        if (answer == HOME_KEEP)
            assert_int_equal(set & (NAMED | STRANGER), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_case_has_its_answer),
                                       cmocka_unit_test(no_facts_give_an_agent_a_different_node)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
