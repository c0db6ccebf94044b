/* Tests what the agent asks of its group's rule, and what it does with the answer. The group is
 * made by hand: this node is the first of three, and no time of the test's own matters. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/group/internal.h"
#include "node/runtime/internal.h"
#include "tests/node/desk_world.h"
#include "node/home/version_name.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)
#define OTHER 1

static char address[] = "http://10.0.0.2:26657";
static struct agent_group group;
static struct instant began;
static struct runtime runtime = {.target = "v9"};

/* The monotonic clock might be young, so the past is measured in milliseconds. */
static struct instant get_ms_ago(int64_t ms)
{
    return (struct instant){began.ms - ms};
}

/* Puts the agent into a steady group, with its window open and a restart requested. */
static void join_group(void)
{
    desk_blocks(8);
    began = group_now();
    group = (struct agent_group){.agent = desk_agent};
    struct group_terms terms = group_make_terms(3, 1, 3 * MINUTE_MS, 5);
    terms.lost_ms = 13;
    terms.gap_ms = 2 * DAY_MS;
    terms.window_ms = terms.count * terms.slot_ms;
    terms.skew_ms = 2 * DAY_MS;
    group_init(&group.rule, &terms, get_ms_ago(100));
    group.rule.self = 0;
    for (uint32_t i = 0; i <= GROUP_OWN; i++) {
        struct instant later = instant_after(group_now(), DAY_MS);
        group.list.urls[i].shown = address;
        group.rule.members[i].health = GROUP_IN_SYNC;
        group.rule.members[i].look =
            (struct group_look){.asked = later, .answered = later, .date = desk_world.now};
    }
    desk_agent->group = &group;
    desk_agent->core.memory.errand = ERRAND_REBOOT;
    desk_agent->core.memory.state = COORD_WAITING;
}

/* Makes the request one for a new version, and lets a member be lost since 30 ms ago. */
static void lose_member_to_version(void)
{
    desk_agent->runtime = &runtime;
    group.rule.members[OTHER].health = GROUP_CLOSED;
    group.rule.members[OTHER].doubted = get_ms_ago(30);
}

static void expect_wait(enum group_reason reason)
{
    assert_int_equal(group_withholds_turn(desk_agent), !group_allows(reason));
    assert_int_equal(group_ask_rule(desk_agent).reason, reason);
}

static void only_an_accepted_reboot_forgives_a_loss(void **state)
{
    (void)state;
    join_group();
    lose_member_to_version();
    group.wanted = get_ms_ago(40);
    desk_agent->turn.asked_ms = zclock_mono(); /* a command that was refused */
    expect_wait(GROUP_WAIT_SUSPECT);
    const struct agent_reason why = group_explain_wait(desk_agent);
    assert_non_null(strstr(why.sentence, "if not, repair that node"));
    group_note_reboot(desk_agent);
    expect_wait(GROUP_WAIT_SENTRY); /* only the order is left */
}

static void a_suspended_core_forgives_no_loss(void **state)
{
    (void)state;
    join_group();
    lose_member_to_version();
    group.wanted = get_ms_ago(40);
    desk_agent->turn.started = false;
    assert_true(group_withholds_turn(desk_agent));
    assert_null(group_explain_wait(desk_agent).code);
    desk_agent->turn.started = true;
    expect_wait(GROUP_WAIT_SUSPECT);
}

static void a_request_from_the_journal_is_as_old_as_the_agent(void **state)
{
    (void)state;
    join_group();
    lose_member_to_version();
    group.opened = get_ms_ago(30);
    expect_wait(GROUP_WAIT_SUSPECT);
    desk_agent->core.memory.errand = ERRAND_NONE;
    assert_true(group_withholds_turn(desk_agent));
    desk_agent->core.memory.errand = ERRAND_REBOOT;
    expect_wait(GROUP_WAIT_SENTRY); /* only the order is left */
}

static void a_rollback_elsewhere_is_reported_with_the_command(void **state)
{
    (void)state;
    join_group();
    desk_agent->runtime = &runtime;
    group.wanted = get_ms_ago(40);
    group.rule.members[OTHER].relapse = (struct group_relapse){get_ms_ago(30), get_ms_ago(30)};
    expect_wait(GROUP_WAIT_RELAPSE);
    const struct agent_reason why = group_explain_trouble(desk_agent);
    assert_string_equal(why.code, "group-version");
    assert_non_null(strstr(why.sentence, "`stagger reboot --to v9`"));
    group_note_reboot(desk_agent);
    expect_wait(GROUP_WAIT_SENTRY); /* only the order is left */
}

static void a_refused_command_in_a_halt_overrules_no_group(void **state)
{
    (void)state;
    join_group();
    group.wanted = get_ms_ago(40);
    desk_agent->follow.halted = true;
    desk_agent->follow.block_seen_ms = zclock_mono();
    desk_agent->turn.asked_ms = desk_agent->follow.block_seen_ms + 1;
    assert_true(group_withholds_turn(desk_agent));
    desk_agent->turn.obeyed_ms = desk_agent->turn.asked_ms;
    expect_wait(GROUP_GO_UPGRADE);
}

static void a_failing_rollback_holds_back_no_turn(void **state)
{
    (void)state;
    join_group();
    desk_agent->core.memory.step = desk_agent->node.step = STEP_RESTORE;
    assert_true(group_withholds_turn(desk_agent));
    desk_agent->node.step = STEP_NONE; /* between two tries */
    expect_wait(GROUP_GO);
}

/* The node has given its turn back, and is slow to start again. */
static void a_stalled_return_installs_no_version_from_before_it(void **state)
{
    (void)state;
    join_group();
    desk_agent->runtime = &runtime;
    desk_agent->core.memory.state = COORD_SYNCING;
    group.wanted = get_ms_ago(40);
    group.rule.terms.gap_ms = 5;
    group.rule.members[0].health = group.rule.members[GROUP_OWN].health = GROUP_CLOSED;
    group.rule.members[GROUP_OWN].since = get_ms_ago(30);
    assert_true(group_withholds_turn(desk_agent));
    assert_null(group_explain_trouble(desk_agent).code);
    desk_agent->core.node.known = desk_agent->core.node.halted = true;
    expect_wait(GROUP_WAIT_HEALTH);
    assert_non_null(strstr(group_explain_trouble(desk_agent).sentence, "`stagger reboot --to v9`"));
    group_note_reboot(desk_agent);
    expect_wait(GROUP_GO_UNHEALTHY);
}

static void a_validator_in_the_set_does_not_wait_for_its_slot_in_a_stop(void **state)
{
    (void)state;
    join_group();
    group.rule.terms.window_ms = 0;
    group.stop.hooks_ended = group_now();
    desk_agent->core.memory.state = COORD_OFFLINE;
    assert_int_equal(group_check_stop(desk_agent), GROUP_STOP_WITHDRAWN);
    desk_agent->core.node.known = desk_agent->core.node.halted = true;
    assert_true(group_check_stop(desk_agent) > 0);
}

static void force_needs_the_slot_on_a_chain_without_a_pause(void **state)
{
    struct fault fault;
    (void)state;
    assert_true(settings_read_flag((struct settings *)desk_agent->settings, SETTING_RUNTIME_DRIVER,
                                   "process", &fault));
    join_group();
    assert_null(group_explain_need(desk_agent, GROUP_DEMAND_PAUSE).code);
    group.rule.terms.window_ms = 0;
    const struct agent_reason why = group_explain_need(desk_agent, GROUP_DEMAND_PAUSE);
    assert_non_null(why.code);
    assert_string_equal(why.code, "group-slot");
}

static void an_urgent_patch_is_refused_only_for_a_member(void **state)
{
    (void)state;
    join_group();
    group.rule.terms.window_ms = 0;
    assert_null(group_explain_need(desk_agent, GROUP_DEMAND_RESTART).code);
    group.rule.members[OTHER].health = GROUP_CLOSED;
    group.rule.members[OTHER].doubted = get_ms_ago(1);
    group.rule.terms.lost_ms = DAY_MS;
    const struct agent_reason why = group_explain_need(desk_agent, GROUP_DEMAND_RESTART);
    assert_non_null(why.code);
    assert_null(strstr(why.sentence, "--force"));
}

static void an_urgent_patch_waits_for_its_slot(void **state)
{
    (void)state;
    join_group();
    const int64_t window_ms = group.rule.terms.window_ms;
    group.rule.terms.window_ms = 0;
    group.stop.hooks_ended = group_now();
    desk_agent->core.memory.state = COORD_OFFLINE;
    desk_agent->core.memory.forced = true;
    assert_true(group_check_stop(desk_agent) > 0);
    group.rule.terms.window_ms = window_ms;
    assert_int_equal(group_check_stop(desk_agent), 0);
}

static int leave_group(void **state)
{
    desk_agent->group = NULL;
    desk_agent->runtime = NULL;
    return desk_end(state);
}

static void only_version_numbers_tell_versions_apart(void **state)
{
    (void)state;
    assert_true(version_name_differs("simd v1.2.4", "1.2.3"));
    assert_true(version_name_differs("v1.2.3-fix", "v1.2.3"));
    assert_false(version_name_differs("ghcr.io/org2/simd:v1.2.3", "1.2.3"));
    assert_false(version_name_differs("latest", "1.2.3"));
    assert_false(version_name_differs("1.2.3", ""));
}

static void a_binary_for_a_later_app_version_can_report_the_present_one(void **state)
{
    (void)state;
    struct runtime_driver driver = {.runs_commands = true};
    struct runtime installing = {.driver = &driver, .target = "v9.0.4"};
    struct group_member *member = &group.rule.members[OTHER];
    join_group();
    desk_agent->runtime = &installing;
    group.wanted = get_ms_ago(40);
    group.facts[OTHER] = (struct member_facts){.version = "8.0.8", .is_version_current = true};
    member->went_down = get_ms_ago(30);
    member->version = member->version_before = 1;
    group_compare_versions(desk_agent);
    assert_true(member->lacks_target);
    group.facts[OTHER].app_version = 8;
    group_compare_versions(desk_agent);
    assert_true(!member->lacks_target && group_is_blind_to_versions(desk_agent));
    assert_false(version_name_is_ahead("8.0.9", "8.0.8", 8));
    assert_false(version_name_is_ahead("9.0.4", "8.0.8", 1));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, desk_begin, leave_group)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_version_numbers_tell_versions_apart),
        TEST(a_binary_for_a_later_app_version_can_report_the_present_one),
        TEST(only_an_accepted_reboot_forgives_a_loss),
        TEST(a_suspended_core_forgives_no_loss),
        TEST(a_request_from_the_journal_is_as_old_as_the_agent),
        TEST(a_rollback_elsewhere_is_reported_with_the_command),
        TEST(a_refused_command_in_a_halt_overrules_no_group),
        TEST(a_failing_rollback_holds_back_no_turn),
        TEST(a_stalled_return_installs_no_version_from_before_it),
        TEST(a_validator_in_the_set_does_not_wait_for_its_slot_in_a_stop),
        cmocka_unit_test_setup_teardown(force_needs_the_slot_on_a_chain_without_a_pause,
                                        desk_begin_open, leave_group),
        cmocka_unit_test_setup_teardown(an_urgent_patch_is_refused_only_for_a_member,
                                        desk_begin_open, leave_group),
        cmocka_unit_test_setup_teardown(an_urgent_patch_waits_for_its_slot, desk_begin_open,
                                        leave_group),
    };
#undef TEST
    return cmocka_run_group_tests_name("group_gate", tests, NULL, NULL);
}
