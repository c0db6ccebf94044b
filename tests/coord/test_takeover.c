/* Tests coord/takeover.h from every state of a host with one old unit. A kill leaves one of these
 * states, so this covers a kill at each step too. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/takeover.h"

#define FLAGS 12
#define STATES (3U << FLAGS)
#define STEPS_MAX 12

static struct takeover_facts make_state(uint32_t number)
{
    bool flags[FLAGS];
    for (uint32_t i = 0; i < FLAGS; i++)
        flags[i] = (number >> i) & 1U;
    return (struct takeover_facts){
        .units = {{(enum takeover_bar)(number >> FLAGS), flags[0], flags[1], flags[2], false}},
        .unit_count = 1,
        .is_agent_active = flags[3],
        .is_agent_enabled = flags[4],
        .is_agent_outdated = flags[5],
        .runs_by_agent = flags[6],
        .runs_otherwise = flags[7] && !flags[6],
        .needs_reload = flags[8],
        .needs_link = flags[9],
        .has_work = flags[10],
        .can_start = flags[11]};
}

static void check_step(const struct takeover_facts *facts, enum takeover_step_kind kind)
{
    const struct takeover_unit *unit = &facts->units[0];
    if (kind == TAKEOVER_START_AGENT) /* T1 */
        assert_true(!unit->is_active && !facts->runs_otherwise && !facts->needs_reload);
    if (kind == TAKEOVER_START_UNIT) { /* T1 and T3 */
        assert_false(facts->runs_by_agent || facts->runs_otherwise || facts->is_agent_active);
        assert_true(facts->can_start && !facts->has_work && !facts->needs_link);
        assert_true(unit->bar == TAKEOVER_UNBARRED && !facts->needs_reload);
    }
    if (kind == TAKEOVER_ENABLE_AGENT) /* T2 */
        assert_int_not_equal(unit->bar, TAKEOVER_UNBARRED);
    if (kind == TAKEOVER_LIFT_BAR)
        assert_false(facts->is_agent_enabled || facts->is_agent_active || facts->runs_by_agent);
    if (kind == TAKEOVER_BAR_WHOLLY) /* T4 */
        assert_false(unit->is_active);
    if (kind == TAKEOVER_STOP_UNIT)
        assert_true(unit->bar != TAKEOVER_WHOLLY_BARRED && !facts->needs_reload);
}

/* Follows the steps to their end, and returns that. */
static enum takeover_step_kind follow_steps(enum takeover_goal goal, struct takeover_facts *facts,
                                            uint32_t *kinds)
{
    *kinds = 0;
    for (int count = 0;; count++) {
        const struct takeover_step step = takeover_choose_step(goal, facts);
        if (takeover_is_end(step))
            return step.kind;
        assert_true(count < STEPS_MAX);
        check_step(facts, step.kind);
        takeover_foresee_step(facts, step);
        *kinds |= 1U << step.kind;
    }
}

static void test_each_take_over_leaves_only_the_agent(void **state)
{
    (void)state;
    for (uint32_t number = 0, kinds; number < STATES; number++) {
        struct takeover_facts facts = make_state(number);
        assert_int_equal(follow_steps(TAKEOVER_TO_AGENT, &facts, &kinds), TAKEOVER_FINISH);
        assert_true(facts.is_agent_active && facts.is_agent_enabled && !facts.is_agent_outdated);
        assert_false(facts.units[0].is_active || facts.runs_otherwise || facts.needs_reload);
        assert_int_equal(facts.units[0].bar, TAKEOVER_WHOLLY_BARRED);
        assert_false(kinds & 1U << TAKEOVER_STOP_AGENTS_NODE);
    }
}

static void test_each_way_back_leaves_only_the_unit_or_changes_nothing(void **state)
{
    (void)state;
    for (uint32_t number = 0, kinds; number < STATES; number++) {
        struct takeover_facts facts = make_state(number);
        if (follow_steps(TAKEOVER_TO_UNIT, &facts, &kinds) != TAKEOVER_FINISH) {
            assert_int_equal(kinds, 0);
            continue;
        }
        assert_false(facts.is_agent_active || facts.is_agent_enabled || facts.runs_by_agent);
        assert_true(facts.units[0].is_active && facts.units[0].bar == TAKEOVER_UNBARRED);
        assert_true(facts.units[0].is_enabled || facts.units[0].is_static);
    }
}

static void test_the_node_is_down_for_one_step_only(void **state)
{
    struct takeover_facts facts = {.units = {{.is_active = true, .is_enabled = true}},
                                   .unit_count = 1,
                                   .runs_otherwise = true};
    (void)state;
    while (facts.runs_otherwise)
        takeover_foresee_step(&facts, takeover_choose_step(TAKEOVER_TO_AGENT, &facts));
    assert_int_equal(takeover_choose_step(TAKEOVER_TO_AGENT, &facts).kind, TAKEOVER_START_AGENT);
}

static void test_a_transient_unit_is_stopped_and_gets_no_bar(void **state)
{
    struct takeover_facts facts = {
        .units = {{.is_active = true, .is_transient = true}, {.is_enabled = true}},
        .unit_count = 2,
        .runs_otherwise = true};
    struct takeover_step step;
    (void)state;
    while (!takeover_is_end(step = takeover_choose_step(TAKEOVER_TO_AGENT, &facts)))
        takeover_foresee_step(&facts, step);
    assert_true(facts.is_agent_active && !facts.units[0].is_active);
    assert_int_equal(facts.units[0].bar, TAKEOVER_UNBARRED);
    assert_int_equal(facts.units[1].bar, TAKEOVER_WHOLLY_BARRED);
}

static void test_outcomes(void **state)
{
    const struct takeover_past signer = {true, true, true, true};
    const struct takeover_past resting = {true, true, true, false}, mute = {.has_run = true};
    const struct takeover_past stopped = {.has_run = false};
    const int64_t day_ms = 86400000;
    const struct {
        const struct takeover_past *past;
        struct takeover_progress progress;
        enum takeover_outcome outcome;
        bool is_undone;
    } cases[] = {
        {&signer, {.silent_ms = TAKEOVER_SILENT_MS - 1}, TAKEOVER_WAITS, false},
        {&signer, {.silent_ms = TAKEOVER_SILENT_MS}, TAKEOVER_STUCK, false},
        {&stopped, {.silent_ms = day_ms}, TAKEOVER_STUCK, false},
        {&mute, {.silent_ms = TAKEOVER_STUCK_MS}, TAKEOVER_STUCK, false},
        {&stopped,
         {.is_in_sync = true, .has_taken_block = true, .awaits_agent = true},
         TAKEOVER_WAITS,
         false},
        {&stopped,
         {.is_in_sync = true,
          .has_taken_block = true,
          .awaits_agent = true,
          .agent_silent_ms = day_ms},
         TAKEOVER_STUCK,
         false},
        {&signer, {.is_in_sync = true, .has_taken_block = true}, TAKEOVER_WAITS, false},
        {&signer, {.is_in_sync = true, .in_sync_ms = day_ms}, TAKEOVER_STUCK, false},
        {&signer, {.is_in_sync = true, .still_ms = TAKEOVER_RESTING_MS}, TAKEOVER_WAITS, false},
        {&resting, {.is_in_sync = true, .still_ms = TAKEOVER_RESTING_MS}, TAKEOVER_RESTS, false},
        {&signer,
         {.is_in_sync = true, .has_taken_block = true, .has_signed = true},
         TAKEOVER_WORKS,
         false},
        {&signer, {.node_exits = 2}, TAKEOVER_WAITS, false},
        {&signer, {.node_exits = 3}, TAKEOVER_NODE_EXITS, true},
        {&mute, {.node_exits = 3}, TAKEOVER_NODE_EXITS, false},
        {&signer, {.has_service_failed = true}, TAKEOVER_SERVICE_FAILS, true},
        {&signer, {.down_ms = day_ms}, TAKEOVER_NODE_STAYS_DOWN, true},
        {&signer, {.down_ms = day_ms, .is_held_down = true}, TAKEOVER_HELD_DOWN, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct takeover_progress progress = cases[i].progress;
        progress.awaits_node = true;
        assert_int_equal(takeover_judge_progress(cases[i].past, &progress), cases[i].outcome);
        assert_int_equal(takeover_is_undone(cases[i].past, cases[i].outcome), cases[i].is_undone);
    }
}

static void test_the_chain_is_asked_before_each_first_stop(void **state)
{
    (void)state;
    for (uint32_t number = 0; number < STATES; number++) {
        struct takeover_facts facts = make_state(number);
        if (facts.units[0].bar != TAKEOVER_UNBARRED)
            continue;
        const bool is_asked = takeover_begins_stop(TAKEOVER_TO_AGENT, &facts);
        bool stops_node = false;
        struct takeover_step step;
        while (!takeover_is_end(step = takeover_choose_step(TAKEOVER_TO_AGENT, &facts))) {
            stops_node |= step.kind == TAKEOVER_STOP_OTHER_NODE ||
                          (step.kind == TAKEOVER_STOP_UNIT && !facts.runs_by_agent);
            takeover_foresee_step(&facts, step);
        }
        assert_int_equal(is_asked, stops_node);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_take_over_leaves_only_the_agent),
        cmocka_unit_test(test_each_way_back_leaves_only_the_unit_or_changes_nothing),
        cmocka_unit_test(test_the_node_is_down_for_one_step_only),
        cmocka_unit_test(test_a_transient_unit_is_stopped_and_gets_no_bar),
        cmocka_unit_test(test_the_chain_is_asked_before_each_first_stop),
        cmocka_unit_test(test_outcomes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
