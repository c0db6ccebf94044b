/* What the agent says and does near jail and after it, on a chain that jails after 120 missed
 * blocks of 240. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/guard/guard.h"
#include "node/runtime/internal.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/planned.h"
#include "node/status/status.h"
#include "tests/node/desk_world.h"
#include "node/state/permit.h"
#include "tests/node/told_node.h"

#define FIRST_DRAW 512

static struct chain_facts *facts;
static struct runtime_driver driver;
static struct runtime runtime;

static void set_missed(uint64_t missed)
{
    facts->patience.own.missed = missed;
    facts->self_at.read_ms = zclock_mono();
    facts->self_at.height = (int64_t)view_head(agent_view(desk_agent)).n;
}

/* The endpoint is never asked: the tests write what the chain has told. */
static int begin_test(void **state)
{
    const char *const urls[] = {"http://127.0.0.1:26657"};
    struct fault fault;
    desk_begin_open(state);
    desk_agent->rpc =
        rpc_create(desk_agent->loop, &(struct rpc_config){.urls = urls, .url_count = 1}, &fault);
    desk_agent->chain =
        chain_create(&(struct chain_config){.loop = desk_agent->loop,
                                            .rpc = desk_agent->rpc,
                                            .driver = settings_chain(desk_agent->settings),
                                            .compare_off = true},
                     &fault);
    assert_non_null(desk_agent->chain);
    facts = (struct chain_facts *)chain_facts(desk_agent->chain);
    facts->patience = (struct chain_patience){.known = true, .limit = {.window = 240, .must = 120}};
    desk_blocks(FIRST_DRAW + 4);
    set_missed(0);
    return 0;
}

static int end_test(void **state)
{
    desk_agent->runtime = NULL;
    chain_destroy(&desk_agent->chain);
    rpc_destroy(&desk_agent->rpc);
    return desk_end(state);
}

static struct trial_record *begin_trial(void)
{
    struct trial_record *record = &desk_agent->guard.trial.record;
    guard_begin_budget(desk_agent);
    desk_agent->owner.life.stage = LIFE_ON_TRIAL;
    driver = *runtime_driver(desk_agent->settings);
    driver.starts = true;
    runtime = (struct runtime){.driver = &driver, .previous = "v1"};
    desk_agent->runtime = &runtime;
    return record;
}

/* Returns the validator's concern of this kind; without one, its text is "". */
static struct concern find_concern(enum message_kind kind)
{
    struct concerns *all = calloc(1, sizeof *all);
    struct concern found = {.level = MESSAGE_INFO};
    writer_refresh_facts(desk_agent);
    writer_take_block(desk_agent, agent_view(desk_agent), true);
    concerns_check_validator(desk_agent, all);
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].kind == kind)
            found = all->list[i];
    free(all);
    return found;
}

static void jail_renews_the_budget(void **state)
{
    (void)state;
    set_missed(4);
    struct trial_record *record = begin_trial();
    record->account.missed = 119;
    guard_poll_budget(desk_agent);
    assert_int_equal(record->account.budget, 58);
    assert_int_equal(record->account.missed, 119);

    set_missed(0);
    facts->patience.own.jailed_until_ms = desk_world.now.ms + MINUTE_MS;
    guard_poll_budget(desk_agent);
    assert_int_equal(record->account.budget, 60);
    assert_int_equal(record->account.missed, 0);

    record->account.missed = 7;
    guard_poll_budget(desk_agent);
    assert_int_equal(record->account.missed, 7);
}

static void an_earlier_jail_renews_nothing(void **state)
{
    (void)state;
    facts->patience.own.jailed_until_ms = MINUTE_MS;
    struct trial_record *record = begin_trial();
    record->account.missed = 30;
    guard_save_trial(desk_agent);
    guard_load_trial(desk_agent);
    assert_true(file_remove(agent_dir(desk_agent), "owner.json"));
    guard_poll_budget(desk_agent);
    assert_int_equal(record->account.missed, 30);
}

static void jail_leaves_a_waived_budget_waived(void **state)
{
    (void)state;
    struct trial_record *record = begin_trial();
    record->account.budget = VERDICT_NO_BUDGET;
    facts->patience.own.jailed_until_ms = desk_world.now.ms + MINUTE_MS;
    guard_poll_budget(desk_agent);
    assert_int_equal(record->account.budget, VERDICT_NO_BUDGET);
}

static void a_further_version_inherits_unseen_blocks_only_before_jail(void **state)
{
    (void)state;
    struct trial_record *record = begin_trial();
    for (uint64_t unseen = 120; unseen <= 121; unseen++) {
        record->account.budget = VERDICT_NO_BUDGET;
        desk_agent->guard.trial.unseen = unseen;
        guard_reinstate_budget(desk_agent);
        assert_int_equal(record->account.budget, 60);
        assert_int_equal(desk_agent->guard.trial.unseen, unseen == 120 ? 120 : 0);
    }
}

static void a_version_on_a_slow_chain_gets_blocks_to_sign(void **state)
{
    (void)state;
    struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    struct verdict_evidence evidence = {.run = 0};
    struct verdict_sight sight = {.now = {1},
                                  .limit_ms = 10 * MINUTE_MS,
                                  .chain = VERDICT_CHAIN_IDLES,
                                  .answers = true,
                                  .is_in_sync = true,
                                  .height = 60,
                                  .is_in_set = true};
    assert_int_equal(verdict_judge(&account, &evidence, &sight), VERDICT_OPEN);
    for (; sight.height <= 63; sight.height++, sight.now.ms += 5 * MINUTE_MS) {
        verdict_count_block(&account, &evidence, false);
        assert_int_equal(verdict_judge(&account, &evidence, &sight),
                         sight.height < 63 ? VERDICT_OPEN : VERDICT_SIGNS_NOTHING);
    }
}

static void a_patch_in_a_halt_waits_while_no_one_is_ahead(void **state)
{
    (void)state;
    struct verdict_account account = {.budget = VERDICT_NO_BUDGET};
    struct verdict_evidence evidence = {.run = 0};
    struct verdict_sight sight = {.now = {1},
                                  .limit_ms = 10 * MINUTE_MS,
                                  .chain = VERDICT_CHAIN_UNKNOWN,
                                  .answers = true,
                                  .height = 60,
                                  .is_in_set = true,
                                  .awaits_chain = true};
    for (; sight.now.ms < 60 * MINUTE_MS; sight.now.ms += MINUTE_MS)
        assert_int_equal(verdict_judge(&account, &evidence, &sight), VERDICT_OPEN);
    sight.awaits_chain = false;
    sight.now.ms += sight.limit_ms;
    assert_int_equal(verdict_judge(&account, &evidence, &sight), VERDICT_NO_PROGRESS);
}

static void a_maintenance_close_to_jail_is_critical(void **state)
{
    (void)state;
    char line[SHELL_TEXT_MAX];
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\"}\n"));
    desk_until(COORD_OFFLINE);
    desk_blocks(3);
    set_missed(60);
    assert_string_equal(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "");

    set_missed(91);
    const struct concern concern = find_concern(MESSAGE_SIGNING);
    assert_int_equal(concern.level, MESSAGE_CRITICAL);
    assert_non_null(strstr(problem_describe(concern.problem).text, "close to jail"));
    assert_string_equal(shell_write_line(&concern.problem.steps[0].command, line),
                        "stagger unpause");
}

static void a_validator_that_signs_close_to_jail_is_calm(void **state)
{
    (void)state;
    set_missed(110);
    assert_string_equal(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "");
}

static void miss_every_other_block(uint32_t times)
{
    for (uint32_t i = 0; i < 2 * times; i++) {
        desk_world.silent[US] = i % 2 == 0;
        desk_blocks(1);
    }
}

static void only_its_own_misses_advise_against_a_version(void **state)
{
    (void)state;
    miss_every_other_block(10);
    begin_trial();
    assert_non_null(strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text,
                           "it has missed 10 of the last"));
    assert_null(
        strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "stagger cancel"));

    desk_agent->guard.trial.evidence.misses = 10;
    assert_non_null(
        strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "stagger cancel"));
}

static void a_used_budget_without_a_backup_is_critical(void **state)
{
    (void)state;
    begin_trial();
    assert_int_not_equal(find_concern(MESSAGE_AWAY).problem.code, PROBLEM_BUDGET_USED_UP);
    desk_agent->guard.trial.verdict = VERDICT_IN_DANGER;
    assert_int_equal(find_concern(MESSAGE_AWAY).problem.code, PROBLEM_BUDGET_USED_UP);
    assert_int_equal(find_concern(MESSAGE_AWAY).level, MESSAGE_CRITICAL);
}

static void miss_blocks_and_sign(uint32_t missed, uint32_t signs)
{
    desk_world.silent[US] = true;
    desk_blocks(missed);
    desk_world.silent[US] = false;
    desk_blocks(signs);
}

static int64_t get_misses_left_on_page(void)
{
    json_t *page = agent_open_draw_page_json(desk_agent);
    int64_t left = json_integer_value(desk_at(page, "open", "left"));
    json_decref(page);
    return left;
}

static void the_page_counts_misses_since_the_chain_was_asked(void **state)
{
    (void)state;
    miss_blocks_and_sign(3, 2);
    set_missed(3);
    facts->self_at.height = (int64_t)view_head(agent_view(desk_agent)).n + 1;
    assert_int_equal(get_misses_left_on_page(), 117);

    miss_blocks_and_sign(10, 2);
    assert_int_equal(get_misses_left_on_page(), 107);

    set_missed(0);
    facts->self_at.height = 1; /* older than the view */
    assert_int_equal(get_misses_left_on_page(), 107);

    set_missed(115);
    facts->self_at.height = 1;
    assert_int_equal(get_misses_left_on_page(), 0);
}

/* Two turns, of which the second misses three more blocks after its node is in sync. */
static void miss_blocks_in_two_turns(void)
{
    miss_blocks_and_sign(12, 5);
    miss_blocks_and_sign(15, 2);
    desk_agent->core.memory.entered = height_before(view_head(agent_view(desk_agent)), 5);
    begin_trial();
    desk_agent->guard.trial.evidence.misses = 3;
}

static void the_missed_blocks_of_turns_are_not_blamed(void **state)
{
    (void)state;
    miss_blocks_in_two_turns();
    assert_string_equal(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "");

    const struct height entered = desk_agent->core.memory.entered;
    desk_agent->runtime = NULL;
    miss_every_other_block(10);
    desk_agent->core.memory.entered = entered; /* each block replaces the agent's core */
    assert_non_null(strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text,
                           "it has missed 10 of the last"));
}

static void turns_that_come_close_to_jail_page_without_blame(void **state)
{
    (void)state;
    miss_blocks_in_two_turns();
    set_missed(100);
    assert_non_null(
        strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "close to jail"));
    assert_null(strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "restores"));
}

static void jail_nears_unseen_while_the_node_starts(void **state)
{
    (void)state;
    desk_agent->core.memory.state = COORD_SYNCING;
    set_missed(100);
    assert_non_null(
        strstr(problem_describe(find_concern(MESSAGE_SIGNING).problem).text, "close to jail"));
}

static void a_return_fits_into_the_time_until_jail(void **state)
{
    (void)state;
    const struct agent_request cancel = {
        .question = ASK_CANCEL, .restore = true, .expected_ms = EXPECTED_UNSAID};
    begin_trial();
    assert_int_equal(agent_make_return(desk_agent, &cancel).expected_ms, 5 * MINUTE_MS);

    set_missed(40);
    assert_string_equal(permit_check_duration(desk_agent, 5 * MINUTE_MS).code, "jail");
    assert_int_equal(agent_make_return(desk_agent, &cancel).expected_ms, 2 * MINUTE_MS);
    assert_null(permit_check_duration(desk_agent, 2 * MINUTE_MS).code);

    set_missed(118); /* the restart itself would get it jailed */
    assert_string_equal(
        permit_check_duration(desk_agent, agent_make_return(desk_agent, &cancel).expected_ms).code,
        "jail");
}

/* Asserts the answer's outcome and a part of its text, and closes the connection. */
static void expect_answer_text(struct probe *probe, bool ok, const char *part)
{
    json_t *answer = desk_hear_answer(probe);
    assert_int_equal(json_is_true(json_object_get(answer, "ok")), ok);
    if (!strstr(desk_text_in(answer, "text"), part))
        fail_msg("it says: %s\n  expected: %s", desk_text_in(answer, "text"), part);
    json_decref(answer);
    probe_close(probe);
}

static void remove_us_from_set(enum coord_status status)
{
    world_put(&desk_world, US, false);
    desk_world.self.status = status;
    desk_blocks(3);
    world_tell_self(&desk_world);
    desk_changed();
}

static void an_outranked_validator_is_not_in_the_set_after_a_restart(void **state)
{
    (void)state;
    facts->patience.who.found = true;
    remove_us_from_set(COORD_ACTIVE);
    desk_agent->core.memory.later_ms = 1; /* the agent is busy until desk_changed() */
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"wait\",\"for\":\"done\"}\n");
    desk_expect_waiting(&probe);
    struct agent_waiter *waiter = &desk_agent->desk->waiters[0];
    waiter->commanded = true;
    waiter->own = COMMAND_REBOOT;
    desk_changed();
    expect_answer_text(&probe, true, "restarted; it is not in the set: it is not");
}

static void a_jailed_validator_is_told_to_unjail(void **state)
{
    (void)state;
    remove_us_from_set(COORD_JAILED);
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"wait\",\"for\":\"back\"}\n");
    expect_answer_text(&probe, false, "tx slashing unjail");

    json_t *reasons = json_array();
    agent_add_core(desk_agent, reasons, REASON_JAILED);
    assert_non_null(strstr(desk_text_in(json_array_get(reasons, 0), "sentence"), "unjail"));
    json_decref(reasons);
}

static void a_jailed_validator_is_not_threatened_with_jail(void **state)
{
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\",\"expected_ms\":60000}\n"));
    desk_until(COORD_OFFLINE);
    planned_follow_turn(desk_agent);
    desk_blocks(40);
    desk_agent->alarm.work.began_ms -= 4 * MINUTE_MS; /* these blocks take no real time */
    assert_non_null(strstr(problem_describe(find_concern(MESSAGE_AWAY).problem).text,
                           "jails the validator in"));

    desk_agent->core.own.status = COORD_JAILED; /* no block has shown that yet */
    assert_non_null(strstr(problem_describe(find_concern(MESSAGE_AWAY).problem).text,
                           "longer than the planned"));
    assert_null(strstr(problem_describe(find_concern(MESSAGE_AWAY).problem).text,
                       "jails the validator in"));
}

static void a_refused_cancel_names_its_flag(void **state)
{
    (void)state;
    tell_height(desk_agent, desk_world.height);
    begin_trial();
    desk_expect_refusal("{\"command\":\"cancel\"}\n", COMMAND_REFUSED,
                        coord_reason_code(REASON_NOTHING), "`stagger cancel --restore`");
}

static void a_refused_restart_in_a_maintenance_names_its_flag(void **state)
{
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\"}\n"));
    desk_until(COORD_OFFLINE);
    desk_blocks(3);
    desk_expect_refusal("{\"command\":\"reboot\"}\n", COMMAND_REFUSED, "busy", "--end-maintenance");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(jail_renews_the_budget),
        TEST(an_earlier_jail_renews_nothing),
        TEST(jail_leaves_a_waived_budget_waived),
        TEST(a_version_on_a_slow_chain_gets_blocks_to_sign),
        TEST(a_patch_in_a_halt_waits_while_no_one_is_ahead),
        TEST(a_further_version_inherits_unseen_blocks_only_before_jail),
        TEST(a_maintenance_close_to_jail_is_critical),
        TEST(a_validator_that_signs_close_to_jail_is_calm),
        TEST(only_its_own_misses_advise_against_a_version),
        TEST(a_used_budget_without_a_backup_is_critical),
        TEST(the_missed_blocks_of_turns_are_not_blamed),
        TEST(the_page_counts_misses_since_the_chain_was_asked),
        TEST(turns_that_come_close_to_jail_page_without_blame),
        TEST(jail_nears_unseen_while_the_node_starts),
        TEST(a_return_fits_into_the_time_until_jail),
        TEST(an_outranked_validator_is_not_in_the_set_after_a_restart),
        TEST(a_jailed_validator_is_told_to_unjail),
        TEST(a_jailed_validator_is_not_threatened_with_jail),
        TEST(a_refused_cancel_names_its_flag),
        TEST(a_refused_restart_in_a_maintenance_names_its_flag),
    };
#undef TEST
    return cmocka_run_group_tests_name("agent_jail", tests, NULL, NULL);
}
