/* Tests the answer before a halt (coord/outlook.h), and the ladder's wait for a fix. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "coord/outlook.h"
#include "coord/upgrade.h"

#define MINUTE_MS INT64_C(60000)
#define DAY_MS (1440 * MINUTE_MS)
#define CANCEL_MS (10 * MINUTE_MS)

/* Decides for validators of equal power, one letter each. In the set, with a YES: s silent,
 * u unconfirmed, b no binary, f a failed rehearsal, r ready. Ready, without a YES: N in
 * the set, P paused, I inactive. Y is ready and paused, with a YES. d is ready, but does not
 * sign. */
static struct outlook decide_for(const char *letters)
{
    static const char hosts[] = "sdubfr";
    struct outlook_tally tally = {.are_votes_unknown = false};
    for (; *letters; letters++) {
        const char *host = strchr(hosts, *letters);
        const struct outlook_validator validator = {
            .is_in_set = host || *letters == 'N',
            .is_inactive = *letters == 'I',
            .is_not_signing = *letters == 'd',
            .lacks_yes = !host && *letters != 'Y',
            .host = host && *host != 'd' ? (enum outlook_part)(host - hosts) : OUTLOOK_READY};
        outlook_count(&tally, outlook_classify(&validator), validator.is_in_set);
    }
    return outlook_decide(&tally);
}

static void expect_answer(enum outlook_answer answer, const char *const *networks)
{
    for (; *networks; networks++)
        if (decide_for(*networks).answer != answer)
            fail_msg("%s: answer %d, expected %d", *networks, decide_for(*networks).answer, answer);
}

static void answer_counts_the_set_after_the_halt(void **state)
{
    (void)state;
    expect_answer(OUTLOOK_WILL_CONTINUE, (const char *[]){"r", "rrru", "rrrs", "rrrf", "rrNN",
                                                          "rrrI", "rrrY", "rrrd", NULL});
    expect_answer(OUTLOOK_WILL_NOT, (const char *[]){"u", "rru", "rrub", "rrff", "rruN", "rruY",
                                                     "rsuu", "rrrP", "sssP", "NNN", NULL});
    expect_answer(OUTLOOK_NOT_KNOWN,
                  (const char *[]){"", "ssss", "rrs", "rrss", "rrusN", "rrdu", NULL});
    assert_true(decide_for("rrrP").is_fatal && decide_for("NNN").is_fatal);
    assert_false(decide_for("uuu").is_fatal);
}

static void answer_weighs_power_and_needs_the_votes(void **state)
{
    (void)state;
    struct outlook_tally tally = {.are_votes_unknown = true};
    outlook_count(&tally, OUTLOOK_READY, 67);
    outlook_count(&tally, OUTLOOK_UNPREPARED, 33);
    assert_int_equal(outlook_decide(&tally).answer, OUTLOOK_NOT_KNOWN);
    tally.are_votes_unknown = false;
    assert_int_equal(outlook_decide(&tally).answer, OUTLOOK_WILL_CONTINUE);
    outlook_count(&tally, OUTLOOK_UNPREPARED, 1);
    assert_int_equal(outlook_decide(&tally).answer, OUTLOOK_WILL_NOT);
}

static enum outlook_alert choose_alert(const char *letters, int64_t left_ms, bool is_vote_open)
{
    const struct outlook outlook = decide_for(letters);
    return outlook_choose_alert(&outlook,
                                &(struct outlook_timing){left_ms, CANCEL_MS, is_vote_open, true});
}

static void page_leaves_time_to_cancel(void **state)
{
    (void)state;
    assert_int_equal(choose_alert("rrrP", CANCEL_MS, true), OUTLOOK_QUIET);
    assert_int_equal(choose_alert("uuuu", 9 * DAY_MS, false), OUTLOOK_WARN);
    assert_int_equal(choose_alert("ruuu", 2 * CANCEL_MS + 1, false), OUTLOOK_WARN);
    assert_int_equal(choose_alert("ruuu", 2 * CANCEL_MS, false), OUTLOOK_PAGE);
    assert_int_equal(choose_alert("rrrP", 2 * CANCEL_MS, false), OUTLOOK_PAGE);
    assert_int_equal(choose_alert("rrru", 1, false), OUTLOOK_QUIET);
}

static void missing_agents_page_no_one(void **state)
{
    (void)state;
    assert_int_equal(choose_alert("rsss", DAY_MS, false), OUTLOOK_QUIET);
    assert_int_equal(choose_alert("rsss", 1, false), OUTLOOK_WARN);
    assert_int_equal(choose_alert("rrus", DAY_MS, false), OUTLOOK_WARN);
}

/* Counts so many validators of power 1 that are ready, lack something, or try their binary. */
static struct outlook_tally count_hosts(int ready, int lacking, int trying)
{
    struct outlook_tally tally = {.are_votes_unknown = false};
    for (int i = 0; i < ready + lacking + trying; i++) {
        enum outlook_part other = i < ready + lacking ? OUTLOOK_UNPREPARED : OUTLOOK_TRYING;
        outlook_count(&tally, i < ready ? OUTLOOK_READY : other, 1);
    }
    return tally;
}

static void missing_votes_below_the_minimum_are_never_enough(void **)
{
    const struct outlook_timing timing = {.left_ms = 1000, .cancel_ms = 1000};
    struct outlook_tally tally = count_hosts(3, 0, 0);
    tally.min_validators = 4;
    assert_int_equal(outlook_decide(&tally).answer, OUTLOOK_WILL_CONTINUE);
    outlook_count(&tally, OUTLOOK_LEAVING, 1);
    const struct outlook outlook = outlook_decide(&tally);
    assert_int_equal(outlook.answer, OUTLOOK_NOT_KNOWN);
    assert_int_equal(outlook_choose_alert(&outlook, &timing), OUTLOOK_WARN);
    tally.min_validators = 3;
    assert_int_equal(outlook_decide(&tally).answer, OUTLOOK_WILL_CONTINUE);
}

static void first_tries_alert_no_one(void **state)
{
    (void)state;
    const struct outlook_timing soon = {1, CANCEL_MS, false, true};
    struct outlook_tally tally = count_hosts(0, 1, 3);
    struct outlook outlook = outlook_decide(&tally);
    assert_int_equal(outlook.answer, OUTLOOK_NOT_KNOWN);
    assert_int_equal(outlook_choose_alert(&outlook, &soon), OUTLOOK_QUIET);
    tally = count_hosts(0, 2, 2);
    outlook = outlook_decide(&tally);
    assert_int_equal(outlook_choose_alert(&outlook, &soon), OUTLOOK_PAGE);
}

static void expect_count(struct outlook_tally tally, const char *expected)
{
    char text[OUTLOOK_TEXT_MAX];
    assert_string_equal(outlook_describe_count(&tally, text), expected);
}

static void count_has_its_margin(void **state)
{
    (void)state;
    expect_count(count_hosts(4, 1, 0),
                 "4 of 5 validators are ready, and 4 are needed: none to spare");
    expect_count(count_hosts(7, 0, 0), "7 of 7 validators are ready, and 5 are needed: 2 to spare");
    expect_count(count_hosts(1, 1, 2), "1 of 4 validators is ready, and 3 are needed: 2 too few");
    expect_count(count_hosts(1, 0, 0), "1 of 1 validator is ready, and 1 is needed: none to spare");
    struct outlook_tally tally = count_hosts(1, 1, 0);
    outlook_count(&tally, OUTLOOK_OUTSIDE, 0);
    expect_count(tally, "1 of 2 validators is ready, and 2 are needed: 1 too few");
    outlook_count(&tally, OUTLOOK_READY, 10);
    expect_count(tally, "2 of 3 validators are ready, with 91.6 % of the voting power, and 75.0 % "
                        "is needed: 16.6 % to spare");
    outlook_count(&tally, OUTLOOK_READY, INT64_C(100000000000000000));
    expect_count(tally, "3 of 4 validators are ready, with 100.0 % of the voting power, and 66.7 % "
                        "is needed: 33.3 % to spare");
}

static void a_share_is_rounded_to_the_side_of_its_answer(void **state)
{
    (void)state;
    struct outlook_tally enough = {}, too_little = {};
    outlook_count(&enough, OUTLOOK_READY, 66680);
    outlook_count(&enough, OUTLOOK_UNPREPARED, 33320);
    expect_count(enough, "1 of 2 validators is ready, with 66.7 % of the voting power, and 66.7 % "
                         "is needed: <0.1 % to spare");
    outlook_count(&too_little, OUTLOOK_READY, 66660);
    outlook_count(&too_little, OUTLOOK_UNPREPARED, 33340);
    expect_count(too_little, "1 of 2 validators is ready, with 66.6 % of the voting power, and "
                             "66.7 % is needed: <0.1 % too little");
}

static uint32_t choose_release(struct outlook_tally tally, struct outlook_release first,
                               struct outlook_release second)
{
    return outlook_choose_release(&tally, (struct outlook_release[]){first, second}, 2);
}

static void release_that_gets_through_counts_and_else_the_plans(void **state)
{
    (void)state;
    const struct outlook_release one = {1, 1, false}, two = {2, 2, false}, three = {3, 3, false};
    const struct outlook_release planned = {1, 1, true};
    assert_int_equal(choose_release(count_hosts(4, 0, 0), planned, three), 1);
    assert_int_equal(choose_release(count_hosts(3, 0, 0), two, planned), 1);
    assert_int_equal(choose_release(count_hosts(3, 0, 0), one, two), 1);
    assert_int_equal(choose_release(count_hosts(4, 0, 0), two, two), 0);
    /* With the host that is still trying, or whose release is not known, two can be enough. */
    assert_int_equal(choose_release(count_hosts(3, 0, 1), planned, two), 1);
    assert_int_equal(choose_release(count_hosts(4, 0, 0), planned, two), 1);
}

static bool is_needed(struct outlook_tally others, struct outlook_tally staying)
{
    return outlook_needs_validator(&others, &staying, 1);
}

static void validator_is_needed_only_if_it_decides(void **state)
{
    (void)state;
    assert_true(is_needed(count_hosts(2, 1, 0), count_hosts(2, 1, 0)));
    assert_false(is_needed(count_hosts(3, 0, 0), count_hosts(3, 0, 0)));
    assert_false(is_needed(count_hosts(1, 2, 0), count_hosts(1, 2, 0)));
    /* Its pause makes the set smaller, and three of four are enough. */
    assert_false(is_needed(count_hosts(3, 1, 0), count_hosts(3, 1, 0)));
    /* One or two others hold a permit. */
    assert_true(is_needed(count_hosts(3, 1, 0), count_hosts(2, 1, 0)));
    assert_true(is_needed(count_hosts(3, 1, 0), count_hosts(1, 1, 0)));
}

/* --- the wait for a fix --- */

static struct roll_voice voices[4];
static struct roll roll;
static struct ladder_policy policy;
static struct ladder ladder;

static void tell_after(int64_t ms, struct ladder_event event)
{
    struct ladder_effects effects;
    event.now = instant_after(ladder.now, ms);
    event.roll = &roll;
    ladder_step(&ladder, &event, &effects);
}

enum stake { NOTHING, RECORDS, FUNDS };

/* Launches a version with ten minutes for its enrolment, and lets it exit three times. */
static void launch_exiting_version(enum ladder_kind kind, enum stake stake)
{
    const struct ladder_memory launched = {.state = LADDER_LAUNCHED,
                                           .plan = {.kind = kind, .enrolment_ms = 10 * MINUTE_MS},
                                           .last = {100},
                                           .begun = true,
                                           .launched = true};
    for (uint32_t i = 0; i < 4; i++)
        voices[i] = (struct roll_voice){.power = 1};
    assert_true(roll_init(&roll, voices, 4));
    policy = ladder_policy_default();
    policy.has_unexported_records = stake >= RECORDS;
    policy.guards_funds = stake == FUNDS;
    ladder_init(&ladder, &policy);
    tell_after(0, (struct ladder_event){.kind = LADDER_START, .start = {true, launched}});
    for (int i = 0; i < 3; i++)
        tell_after(MINUTE_MS, (struct ladder_event){.kind = LADDER_ENDED});
}

static void exits_end_an_attempt_that_saves_nothing(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, NOTHING);
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_FORK, FUNDS);
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_SWITCH_SKIP, FUNDS);
    assert_true(ladder.memory.stalled);
}

static void restarts_do_not_renew_the_wait(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, RECORDS);
    tell_after(MINUTE_MS, (struct ladder_event){.kind = LADDER_ANSWERED});
    tell_after(6 * MINUTE_MS - 1, (struct ladder_event){.kind = LADDER_ENDED});
    assert_false(ladder.memory.stalled);
    tell_after(1, (struct ladder_event){.kind = LADDER_TIME});
    assert_true(ladder.memory.stalled);
}

static void operator_and_others_end_the_wait(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, FUNDS);
    tell_after(1, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_SWITCH, FUNDS);
    for (uint32_t i = 1; i < 4; i++)
        roll_claim(&roll, i, 1, 0);
    tell_after(1, (struct ladder_event){.kind = LADDER_HEARD});
    assert_int_equal(ladder.memory.state, LADDER_STOPPING);
}

static void funds_outlast_the_enrolment_time_until_their_loss_is_accepted(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, FUNDS);
    assert_int_equal(ladder_patience(&ladder).ms, INSTANT_NEVER.ms);
    assert_int_equal(ladder_held_patience(&ladder).ms, 10 * MINUTE_MS);
    tell_after(600 * MINUTE_MS, (struct ladder_event){.kind = LADDER_TIME});
    assert_int_equal(ladder_record(&ladder).word, ROLL_LAUNCHED);
    policy.guards_funds = false;
    tell_after(1, (struct ladder_event){.kind = LADDER_HEARD});
    assert_int_equal(ladder_record(&ladder).word, ROLL_STALLED);
}

/* Continues in this state of the attempt, and returns what the agent reports a day later. */
static enum roll_word report_after_a_day(enum ladder_state state, uint32_t attempt,
                                         uint64_t signed_at)
{
    const struct ladder_memory memory = {.state = state,
                                         .last = {100},
                                         .attempt = attempt,
                                         .left = attempt,
                                         .own = {{.height = {signed_at}}},
                                         .begun = true,
                                         .launched = state == LADDER_LAUNCHED};
    launch_exiting_version(LADDER_SWITCH, FUNDS);
    ladder_init(&ladder, &policy);
    tell_after(0, (struct ladder_event){.kind = LADDER_START, .start = {true, memory}});
    tell_after(1440 * MINUTE_MS, (struct ladder_event){.kind = LADDER_TIME});
    return ladder_record(&ladder).word;
}

static void funds_hold_only_an_attempt_that_still_has_them(void **state)
{
    (void)state;
    assert_int_equal(report_after_a_day(LADDER_BUILDING, 0, 100), ROLL_BUILDING);
    assert_int_equal(report_after_a_day(LADDER_BARRED, 0, 101), ROLL_BARRED);
    assert_int_equal(report_after_a_day(LADDER_LAUNCHED, 1, 100), ROLL_STALLED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answer_counts_the_set_after_the_halt),
        cmocka_unit_test(answer_weighs_power_and_needs_the_votes),
        cmocka_unit_test(page_leaves_time_to_cancel),
        cmocka_unit_test(missing_agents_page_no_one),
        cmocka_unit_test(missing_votes_below_the_minimum_are_never_enough),
        cmocka_unit_test(first_tries_alert_no_one),
        cmocka_unit_test(count_has_its_margin),
        cmocka_unit_test(a_share_is_rounded_to_the_side_of_its_answer),
        cmocka_unit_test(release_that_gets_through_counts_and_else_the_plans),
        cmocka_unit_test(validator_is_needed_only_if_it_decides),
        cmocka_unit_test(exits_end_an_attempt_that_saves_nothing),
        cmocka_unit_test(restarts_do_not_renew_the_wait),
        cmocka_unit_test(funds_outlast_the_enrolment_time_until_their_loss_is_accepted),
        cmocka_unit_test(funds_hold_only_an_attempt_that_still_has_them),
        cmocka_unit_test(operator_and_others_end_the_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
