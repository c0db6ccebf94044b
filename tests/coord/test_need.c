/* Checks each kind of evidence about the chain's need of a node, and the case in which it must not
 * count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/need.h"

static void expect_evidence(struct need_facts facts, enum need_evidence evidence)
{
    assert_int_equal(need_judge(&facts), evidence);
    assert_int_equal(need_is_unknown(evidence), evidence >= NEED_UNKNOWN_SIGNS);
}

static void a_node_is_needed_without_evidence(void **)
{
    expect_evidence((struct need_facts){}, NEED_UNKNOWN_MIGHT_SIGN);
    expect_evidence((struct need_facts){.state = NEED_STATE_RISES}, NEED_UNKNOWN_SIGNS);
    expect_evidence((struct need_facts){.state = NEED_STATE_RISES, .are_blocks_present = true},
                    NEED_SHOWN_BY_BLOCKS);
}

static void a_state_that_stands_shows_nothing_on_a_chain_that_rests(void **)
{
    expect_evidence((struct need_facts){.state = NEED_STATE_STANDS}, NEED_NONE_NO_VOTES);
    expect_evidence((struct need_facts){.state = NEED_STATE_STANDS, .can_chain_rest = true},
                    NEED_UNKNOWN_MIGHT_SIGN);
}

static void the_last_rise_outlasts_a_node_that_has_exited(void **)
{
    expect_evidence((struct need_facts){.state = NEED_STATE_RISES, .has_exited = true},
                    NEED_NONE_NOT_RUNNING);
}

static void a_node_that_others_replace_is_never_needed(void **)
{
    expect_evidence((struct need_facts){.state = NEED_STATE_RISES, .is_dispensable = true},
                    NEED_NONE_DISPENSABLE);
}

static void a_rising_state_outweighs_all_other_evidence(void **)
{
    static const struct {
        struct need_facts facts;
        enum need_evidence evidence;
    } cases[] = {
        {{.is_upgrading = true}, NEED_LEFT_TO_UPGRADE},
        {{.is_out_of_set = true}, NEED_NONE_OUT_OF_SET},
        {{.is_closed = true}, NEED_NONE_NOT_RUNNING},
        {{.has_failed = true}, NEED_NONE_NO_VOTES},
        {{.shows_no_votes = true}, NEED_NONE_NO_VOTES},
        {{.is_halt_proven = true}, NEED_NONE_HALTED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct need_facts facts = cases[i].facts;
        expect_evidence(facts, cases[i].evidence);
        facts.state = NEED_STATE_RISES;
        expect_evidence(facts, NEED_UNKNOWN_SIGNS);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_is_needed_without_evidence),
        cmocka_unit_test(a_state_that_stands_shows_nothing_on_a_chain_that_rests),
        cmocka_unit_test(the_last_rise_outlasts_a_node_that_has_exited),
        cmocka_unit_test(a_node_that_others_replace_is_never_needed),
        cmocka_unit_test(a_rising_state_outweighs_all_other_evidence)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
