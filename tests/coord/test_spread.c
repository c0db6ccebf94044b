/* Tests when the failures of others hold a rolling plan's turn (coord/spread.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/spread.h"
#include "tests/coord/member_world.h"

constexpr uint64_t PLAN = 0x1234;
constexpr uint64_t EARLIER_PLAN = 0x99;
static const char VERSION[] = "v2";

static const struct spread_report undone = {.plan = PLAN, .result = SPREAD_UNDONE};
static const struct spread_report passed = {.plan = PLAN, .result = SPREAD_PASSED};
static const struct spread_tally two_undone = {.plan = PLAN, .undone = 2};

static enum spread_answer decide_by_reports(const struct spread_report *reports, size_t count)
{
    struct spread_tally tally = {.plan = PLAN};
    for (size_t i = 0; i < count; i++)
        (void)spread_count(&tally, &reports[i]);
    return spread_decide(&tally, &(struct spread_turn){});
}

#define DECIDE(...)                                                                                \
    decide_by_reports((const struct spread_report[]){__VA_ARGS__},                                 \
                      sizeof(const struct spread_report[]){__VA_ARGS__} /                          \
                          sizeof(struct spread_report))

static void test_two_failures_hold(void **)
{
    assert_int_equal(DECIDE(undone), SPREAD_TOO_FEW_FAILED);
    assert_int_equal(DECIDE(undone, undone), SPREAD_HOLDS);
    assert_int_equal(DECIDE(undone, undone, undone), SPREAD_HOLDS);
}

static void test_one_success_lifts(void **)
{
    const struct spread_report passed_and_left = {PLAN, SPREAD_PASSED, .has_left = true};
    assert_int_equal(DECIDE(undone, undone, undone, passed), SPREAD_WORKS_ELSEWHERE);
    assert_int_equal(DECIDE(passed_and_left, undone, undone), SPREAD_WORKS_ELSEWHERE);
}

static void test_other_reports_neither_hold_nor_lift(void **)
{
    const struct spread_report others[] = {
        {.plan = EARLIER_PLAN, .result = SPREAD_UNDONE},
        {.plan = EARLIER_PLAN, .result = SPREAD_PASSED},
        {.plan = PLAN, .result = SPREAD_UNDONE, .has_left = true},
        {.plan = PLAN, .result = SPREAD_UNTRIED},
        {.plan = PLAN, .result = SPREAD_PASSED + 1},
        {}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(DECIDE(undone, others[i]), SPREAD_TOO_FEW_FAILED);
        assert_int_equal(DECIDE(undone, undone, others[i]), SPREAD_HOLDS);
    }
    const struct spread_report of_no_plan = {.result = SPREAD_UNDONE};
    assert_false(spread_count(&(struct spread_tally){}, &of_no_plan));
}

static void test_a_validator_that_needs_the_version_is_not_held(void **)
{
    assert_int_equal(spread_decide(&two_undone, &(struct spread_turn){.is_paused_for_plan = true}),
                     SPREAD_IS_NEEDED);
    assert_int_equal(spread_decide(&two_undone, &(struct spread_turn){.has_missed_halt = true}),
                     SPREAD_IS_NEEDED);
}

static void add_request(struct requests *requests, enum request_owner owner, const char *version)
{
    struct request request = {.owner = owner,
                              .kind = *version ? REQUEST_INSTALL : REQUEST_RESTART,
                              .needs_turn = true,
                              .plan = owner == REQUEST_OF_PLAN ? PLAN : 0};
    memcpy(request.version, version, strlen(version) + 1);
    (void)requests_accept(requests, &request);
}

static enum spread_answer decide_by_requests(const struct requests *requests,
                                             enum coord_state state, enum coord_errand errand)
{
    const struct coord_memory memory = {.state = state, .errand = errand};
    const struct spread_turn turn = spread_describe_turn(requests, &memory, PLAN, VERSION);
    return spread_decide(&two_undone, &turn);
}

static void test_a_turn_finishes_once_its_pause_is_sent(void **)
{
    struct requests requests = {};
    add_request(&requests, REQUEST_OF_PLAN, VERSION);
    for (enum coord_state state = COORD_IDLE; state < COORD_STATE_COUNT; state++) {
        const bool has_begun = state >= COORD_PAUSING && state <= COORD_OFFLINE;
        assert_int_equal(decide_by_requests(&requests, state, ERRAND_REBOOT),
                         has_begun ? SPREAD_HAS_BEGUN : SPREAD_HOLDS);
        assert_int_equal(decide_by_requests(&requests, state, ERRAND_MAINTENANCE), SPREAD_HOLDS);
    }
}

static void test_only_a_typed_request_for_the_version_passes(void **)
{
    struct requests requests = {};
    add_request(&requests, REQUEST_OF_OPERATOR, "");
    assert_int_equal(decide_by_requests(&requests, COORD_OFFLINE, ERRAND_REBOOT), SPREAD_HOLDS);
    add_request(&requests, REQUEST_OF_OPERATOR, "v1");
    assert_int_equal(decide_by_requests(&requests, COORD_WAITING, ERRAND_REBOOT), SPREAD_HOLDS);
    add_request(&requests, REQUEST_OF_PLAN, VERSION);
    add_request(&requests, REQUEST_OF_OPERATOR, VERSION);
    assert_int_equal(decide_by_requests(&requests, COORD_WAITING, ERRAND_REBOOT), SPREAD_IS_TYPED);
    (void)requests_withdraw(&requests, REQUEST_OF_OPERATOR);
    assert_int_equal(decide_by_requests(&requests, COORD_WAITING, ERRAND_REBOOT), SPREAD_HOLDS);
}

static void test_a_host_reports_only_a_verdict(void **)
{
    static const struct {
        struct spread_trial trial;
        enum spread_result result;
    } cases[] = {{{REQUEST_DONE, .is_in_place = true}, SPREAD_PASSED},
                 {{REQUEST_FAILED, .is_given_up = true}, SPREAD_UNDONE},
                 {{REQUEST_CANCELLED, .is_given_up = true}, SPREAD_UNDONE},
                 {{REQUEST_CARRIED_OUT, .is_in_place = true}, SPREAD_UNTRIED},
                 {{REQUEST_REPLACED, .is_in_place = true}, SPREAD_UNTRIED},
                 {{.stage = REQUEST_DONE}, SPREAD_UNTRIED},
                 {{REQUEST_DONE, .is_given_up = true, .is_in_place = true}, SPREAD_UNTRIED},
                 {{.stage = REQUEST_FAILED}, SPREAD_UNTRIED},
                 {{.stage = REQUEST_CANCELLED}, SPREAD_UNTRIED}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(spread_judge_trial(&cases[i].trial), cases[i].result);
}

static void test_a_validator_has_left_unless_it_is_on_a_turn(void **)
{
    enum { STAYING = 1, ON_TURN, BY_HAND, PUT_OUT };
    static struct member_world world;
    struct member_world *w = world_begin(&world, nullptr);
    world_join(w, ON_TURN, 1);
    world_blocks(w, 3);
    world_tx(w, ON_TURN, TX_PAUSE, 0);
    world_tx(w, BY_HAND, TX_PAUSE, 0);
    world_put(w, PUT_OUT, false);
    world_blocks(w, 6);
    assert_false(world_in_set(w, ON_TURN));
    assert_false(spread_has_validator_left(w->view, STAYING));
    assert_false(spread_has_validator_left(w->view, ON_TURN));
    assert_true(spread_has_validator_left(w->view, BY_HAND));
    assert_true(spread_has_validator_left(w->view, PUT_OUT));
    assert_true(spread_has_validator_left(w->view, VALIDATOR_NONE));
    world_blocks(w, 10 * MINUTE_MS / WORLD_BLOCK_MS);
    assert_true(spread_has_validator_left(w->view, ON_TURN));
    world_put(w, BY_HAND, true);
    world_blocks(w, 3);
    assert_false(spread_has_validator_left(w->view, BY_HAND));
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_failures_hold),
        cmocka_unit_test(test_one_success_lifts),
        cmocka_unit_test(test_other_reports_neither_hold_nor_lift),
        cmocka_unit_test(test_a_validator_that_needs_the_version_is_not_held),
        cmocka_unit_test(test_a_turn_finishes_once_its_pause_is_sent),
        cmocka_unit_test(test_only_a_typed_request_for_the_version_passes),
        cmocka_unit_test(test_a_host_reports_only_a_verdict),
        cmocka_unit_test(test_a_validator_has_left_unless_it_is_on_a_turn),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
