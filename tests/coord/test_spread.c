/* Tests when the reports of others withhold a rolling plan's turn (coord/spread.h). */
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
static const struct spread_turn listened = {.ability = SPREAD_ABLE, .first_ms = SPREAD_LISTEN_MS};

static enum spread_answer decide_by_reports(const struct spread_report *reports, size_t count)
{
    struct spread_tally tally = {.plan = PLAN};
    for (size_t i = 0; i < count; i++)
        (void)spread_count(&tally, &reports[i]);
    return spread_decide(&tally, &listened);
}

#define DECIDE(...)                                                                                \
    decide_by_reports((const struct spread_report[]){__VA_ARGS__},                                 \
                      sizeof(const struct spread_report[]){__VA_ARGS__} /                          \
                          sizeof(struct spread_report))

static void test_two_failures_hold(void **)
{
    assert_int_equal(DECIDE(undone), SPREAD_IS_FIRST);
    assert_int_equal(DECIDE(undone, undone), SPREAD_HOLDS);
    assert_int_equal(DECIDE(undone, undone, undone), SPREAD_HOLDS);
}

static void test_one_success_lifts(void **)
{
    const struct spread_report passed_and_left = {PLAN, SPREAD_PASSED, .presence = SPREAD_LEFT};
    assert_int_equal(DECIDE(undone, undone, undone, passed), SPREAD_WORKS_ELSEWHERE);
    assert_int_equal(DECIDE(passed_and_left, undone, undone), SPREAD_WORKS_ELSEWHERE);
}

static void test_other_reports_neither_hold_nor_lift(void **)
{
    const struct spread_report others[] = {
        {.plan = EARLIER_PLAN, .result = SPREAD_UNDONE},
        {.plan = EARLIER_PLAN, .result = SPREAD_PASSED},
        {.plan = EARLIER_PLAN, .result = SPREAD_TRYING, .validator = 1},
        {.plan = PLAN, .result = SPREAD_UNDONE, .presence = SPREAD_LEFT},
        {.plan = PLAN, .result = SPREAD_UNTRIED},
        {.plan = PLAN, .result = SPREAD_TRYING + 1},
        {}};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_int_equal(DECIDE(undone, others[i]), SPREAD_IS_FIRST);
        assert_int_equal(DECIDE(undone, undone, others[i]), SPREAD_HOLDS);
    }
    const struct spread_report of_no_plan = {.result = SPREAD_UNDONE};
    assert_false(spread_count(&(struct spread_tally){}, &of_no_plan));
}

/* This validator is number 0. */
static struct spread_report make_report(uint32_t validator, enum spread_result result, uint64_t lot)
{
    return (struct spread_report){
        .plan = PLAN, .result = result, .validator = validator, .lot = lot};
}

static void test_a_turn_comes_first_and_then_the_lowest_lot(void **)
{
    for (enum spread_result own = SPREAD_OFFERED; own <= SPREAD_QUEUED; own++)
        for (enum spread_result other = SPREAD_OFFERED; other <= SPREAD_TRYING; other++) {
            assert_int_equal(DECIDE(make_report(0, own, 5), make_report(1, other, 6)),
                             other > own ? SPREAD_AWAITS_FIRST : SPREAD_IS_FIRST);
            assert_int_equal(DECIDE(make_report(0, own, 5), make_report(1, other, 4)),
                             other >= own ? SPREAD_AWAITS_FIRST : SPREAD_IS_FIRST);
        }
    assert_int_equal(DECIDE(make_report(1, SPREAD_TRYING, 1), passed), SPREAD_WORKS_ELSEWHERE);
}

static void test_only_a_trial_outlasts_the_silence_of_its_agent(void **)
{
    for (enum spread_result result = SPREAD_OFFERED; result <= SPREAD_TRYING; result++) {
        struct spread_report silent = make_report(1, result, 1);
        silent.is_stale = true;
        assert_int_equal(DECIDE(silent),
                         result == SPREAD_TRYING ? SPREAD_AWAITS_FIRST : SPREAD_IS_FIRST);
    }
}

static void test_a_failure_that_has_put_its_validator_out_is_waited_for(void **)
{
    struct spread_report out = make_report(1, SPREAD_UNDONE, 1);
    out.presence = SPREAD_PUT_OUT;
    assert_int_equal(DECIDE(undone, out), SPREAD_AWAITS_FIRST);
    out.spent_ms = SPREAD_DELAY_MS;
    assert_int_equal(DECIDE(undone, out), SPREAD_IS_FIRST);
}

static void test_a_validator_that_has_spent_its_time_comes_last(void **)
{
    struct spread_report own = make_report(0, SPREAD_QUEUED, 1);
    own.spent_ms = SPREAD_DELAY_MS;
    assert_int_equal(DECIDE(own, make_report(1, SPREAD_OFFERED, 2)), SPREAD_AWAITS_FIRST);
    assert_int_equal(DECIDE(own), SPREAD_IS_FIRST);
}

static void test_an_agent_listens_again_after_each_wait(void **)
{
    const struct spread_tally alone = {.plan = PLAN};
    const struct spread_tally behind = {.plan = PLAN, .first = make_report(1, SPREAD_OFFERED, 1)};
    struct spread_turn turn = {.ability = SPREAD_ABLE};
    assert_int_equal(spread_pass_time(&alone, &turn, true, SPREAD_LISTEN_MS - 1), 0);
    assert_int_equal(spread_decide(&alone, &turn), SPREAD_LISTENS);
    assert_int_equal(spread_pass_time(&behind, &turn, true, 1), SPREAD_LISTEN_MS);
    assert_int_equal(spread_decide(&alone, &turn), SPREAD_LISTENS);
    (void)spread_pass_time(&alone, &turn, true, SPREAD_LISTEN_MS);
    assert_int_equal(spread_decide(&alone, &turn), SPREAD_IS_FIRST);
    turn.ability = SPREAD_HINDERED;
    assert_int_equal(spread_choose_report(&turn), SPREAD_UNTRIED);
    assert_int_equal(spread_decide(&alone, &turn), SPREAD_IS_FIRST);
    turn.ability = SPREAD_UNABLE;
    assert_int_equal(spread_decide(&alone, &turn), SPREAD_CANNOT_GO);
    const int64_t listened_ms = turn.first_ms;
    (void)spread_pass_time(&alone, &turn, true, 1);
    assert_int_equal(turn.first_ms, listened_ms - 1);
    (void)spread_pass_time(&alone, &turn, true, 2 * SPREAD_LISTEN_MS);
    assert_int_equal(turn.first_ms, 0);
}

static void test_time_counts_only_while_someone_is_delayed(void **)
{
    struct spread_tally tally = {.plan = PLAN, .first = make_report(1, SPREAD_QUEUED, 1)};
    struct spread_turn turn = {};
    assert_int_equal(spread_pass_time(&tally, &turn, true, 7), 7);
    assert_int_equal(spread_pass_time(&tally, &turn, false, 7), 0);
    tally.undone = SPREAD_UNDONE_MIN;
    assert_int_equal(spread_pass_time(&tally, &turn, true, 7), 0);
}

static void test_an_overdue_trial_is_estimated_by_the_limit(void **)
{
    struct spread_tally tally = {.plan = PLAN, .first = make_report(1, SPREAD_TRYING, 1)};
    tally.first.spent_ms = 10 * MINUTE_MS;
    assert_in_range(spread_estimate_wait_ms(&tally, -2 * MINUTE_MS), 3 * MINUTE_MS, 4 * MINUTE_MS);
    assert_int_equal(spread_estimate_wait_ms(&tally, -9 * MINUTE_MS), 20 * MINUTE_MS);
}

static struct spread_prospect judge_prospect(const struct member_world *w)
{
    return spread_judge_prospect(&w->core, w->view, &(struct spread_turn){}, MINUTE_MS);
}

static void test_only_a_validator_that_could_go_offers_itself(void **)
{
    static struct member_world world;
    struct member_world *w = world_begin(&world, nullptr);
    world_blocks(w, 6);
    assert_int_equal(judge_prospect(w).ability, SPREAD_ABLE);
    assert_true(judge_prospect(w).has_room);
    for (uint32_t other = 1; other <= 3; other++)
        w->silent[other] = true;
    world_blocks(w, 9);
    assert_int_equal(judge_prospect(w).ability, SPREAD_ABLE);
    assert_false(judge_prospect(w).has_room);
    world_plan(w, 60 * MINUTE_MS, false);
    assert_int_equal(judge_prospect(w).ability, SPREAD_UNABLE);
    assert_int_equal(judge_prospect(w).obstacle, REASON_NO_YES_VOTE);
    world_plan(w, 60 * MINUTE_MS, true);
    world_command(w, COMMAND_HOLD, 0);
    assert_int_equal(judge_prospect(w).obstacle, REASON_HOLD);
    world_command(w, COMMAND_UNHOLD, 0);
    world_command(w, COMMAND_PAUSE, MINUTE_MS);
    assert_int_equal(judge_prospect(w).obstacle, REASON_BUSY);
    world_close(w);
}

/* Otherwise all that share such a limit spend their time without a trial, and then go together. */
static void test_a_validator_whose_own_limit_leaves_no_place_does_not_offer(void **)
{
    static const struct {
        int64_t own_floor, max_offline;
        bool is_one_in_line;
        enum spread_ability ability;
    } cases[] = {{.own_floor = 9, .ability = SPREAD_UNABLE},
                 {.max_offline = 1, .ability = SPREAD_UNABLE},
                 {.own_floor = 8, .ability = SPREAD_ABLE},
                 {.max_offline = 2, .ability = SPREAD_ABLE},
                 {.max_offline = 2, .is_one_in_line = true, .ability = SPREAD_ABLE}};
    static struct member_world world;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world_setup setup = world_usual();
        setup.policy.own_floor = cases[i].own_floor;
        setup.policy.max_offline = cases[i].max_offline;
        struct member_world *w = world_begin(&world, &setup);
        w->silent[1] = true;
        world_blocks(w, 15);
        if (cases[i].is_one_in_line) {
            world_join(w, 2, 1);
            world_block(w);
            const struct height draw =
                charter_boundary(&w->charter, height_at(w->height + w->charter.epoch_blocks));
            world_to(w, draw.n);
            assert_int_equal(view_draw(w->view, draw)->candidates, 1);
            assert_int_equal(judge_prospect(w).obstacle, REASON_WOULD_WITHHOLD);
        }
        assert_int_equal(judge_prospect(w).ability, cases[i].ability);
        assert_true(judge_prospect(w).has_room);
        world_close(w);
    }
}

static void test_a_node_that_is_down_can_go_without_a_budget(void **)
{
    static struct member_world world;
    struct member_world *w = world_begin(&world, nullptr);
    w->silent[1] = w->silent[2] = true;
    w->node.up = false;
    world_tell_node(w);
    world_blocks(w, 9);
    assert_int_equal(judge_prospect(w).ability, SPREAD_ABLE);
    assert_true(judge_prospect(w).has_room);
    world_close(w);
}

static void test_a_node_that_has_missed_a_halt_is_not_held(void **)
{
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
    const struct coord core = {.memory = {.state = state, .errand = errand}};
    const struct spread_turn turn = spread_describe_turn(requests, &core, PLAN, VERSION);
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
    } cases[] = {
        {{REQUEST_DONE, .was_installed = true}, SPREAD_PASSED},
        {{REQUEST_FAILED, .is_given_up = true}, SPREAD_UNDONE},
        {{REQUEST_CANCELLED, .is_given_up = true}, SPREAD_UNDONE},
        {{REQUEST_REPLACED, .is_given_up = true}, SPREAD_UNDONE},
        {{REQUEST_REPLACED, .was_installed = true, .is_previous_back = true}, SPREAD_UNDONE},
        {{REQUEST_DONE, .was_installed = true, .is_previous_back = true}, SPREAD_UNDONE},
        {{REQUEST_CARRIED_OUT, .was_installed = true}, SPREAD_UNTRIED},
        {{REQUEST_REPLACED, .was_installed = true}, SPREAD_UNTRIED},
        {{REQUEST_DONE, .is_previous_back = true}, SPREAD_UNTRIED},
        {{REQUEST_DONE, .is_given_up = true}, SPREAD_UNTRIED},
        {{REQUEST_FAILED, .was_installed = true, .is_previous_back = true}, SPREAD_UNTRIED},
        {{REQUEST_CANCELLED, .is_previous_back = true}, SPREAD_UNTRIED}};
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
    assert_int_equal(spread_find_presence(w->view, STAYING), SPREAD_PRESENT);
    assert_int_equal(spread_find_presence(w->view, ON_TURN), SPREAD_PRESENT);
    assert_int_equal(spread_find_presence(w->view, BY_HAND), SPREAD_LEFT);
    assert_int_equal(spread_find_presence(w->view, PUT_OUT), SPREAD_PUT_OUT);
    assert_int_equal(spread_find_presence(w->view, VALIDATOR_NONE), SPREAD_LEFT);
    world_blocks(w, 10 * MINUTE_MS / WORLD_BLOCK_MS);
    assert_int_equal(spread_find_presence(w->view, ON_TURN), SPREAD_PUT_OUT);
    world_put(w, BY_HAND, true);
    world_blocks(w, 3);
    assert_int_equal(spread_find_presence(w->view, BY_HAND), SPREAD_PRESENT);
    world_close(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_two_failures_hold),
        cmocka_unit_test(test_one_success_lifts),
        cmocka_unit_test(test_other_reports_neither_hold_nor_lift),
        cmocka_unit_test(test_a_turn_comes_first_and_then_the_lowest_lot),
        cmocka_unit_test(test_only_a_trial_outlasts_the_silence_of_its_agent),
        cmocka_unit_test(test_a_failure_that_has_put_its_validator_out_is_waited_for),
        cmocka_unit_test(test_a_validator_that_has_spent_its_time_comes_last),
        cmocka_unit_test(test_an_agent_listens_again_after_each_wait),
        cmocka_unit_test(test_time_counts_only_while_someone_is_delayed),
        cmocka_unit_test(test_an_overdue_trial_is_estimated_by_the_limit),
        cmocka_unit_test(test_only_a_validator_that_could_go_offers_itself),
        cmocka_unit_test(test_a_validator_whose_own_limit_leaves_no_place_does_not_offer),
        cmocka_unit_test(test_a_node_that_is_down_can_go_without_a_budget),
        cmocka_unit_test(test_a_node_that_has_missed_a_halt_is_not_held),
        cmocka_unit_test(test_a_turn_finishes_once_its_pause_is_sent),
        cmocka_unit_test(test_only_a_typed_request_for_the_version_passes),
        cmocka_unit_test(test_a_host_reports_only_a_verdict),
        cmocka_unit_test(test_a_validator_has_left_unless_it_is_on_a_turn),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
