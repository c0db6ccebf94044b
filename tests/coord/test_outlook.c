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

/* Decides for validators of equal power, one letter each. In the set, with a YES: s silent, o an
 * old agent, u unconfirmed, b no binary, f a failed rehearsal, r ready. Ready, without a YES: N in
 * the set, P paused, I inactive. Y is ready and paused, with a YES. d is ready, but does not
 * sign. */
static struct outlook decide_for(const char *letters)
{
    static const char hosts[] = "sodubfr";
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
                  (const char *[]){"", "ssss", "rrs", "rroo", "rrusN", "rrdu", NULL});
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

/* Launches a version with ten minutes for its enrolment, and lets it exit three times. */
static void launch_exiting_version(enum ladder_kind kind, bool has_records)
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
    policy.has_unexported_records = has_records;
    ladder_init(&ladder, &policy);
    tell_after(0, (struct ladder_event){.kind = LADDER_START, .start = {true, launched}});
    for (int i = 0; i < 3; i++)
        tell_after(MINUTE_MS, (struct ladder_event){.kind = LADDER_ENDED});
}

static void exits_end_an_attempt_that_saves_nothing(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, false);
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_FORK, true);
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_SWITCH_SKIP, true);
    assert_true(ladder.memory.stalled);
}

static void restarts_do_not_renew_the_wait(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, true);
    tell_after(MINUTE_MS, (struct ladder_event){.kind = LADDER_ANSWERED});
    tell_after(6 * MINUTE_MS - 1, (struct ladder_event){.kind = LADDER_ENDED});
    assert_false(ladder.memory.stalled);
    tell_after(1, (struct ladder_event){.kind = LADDER_TIME});
    assert_true(ladder.memory.stalled);
}

static void operator_and_others_end_the_wait(void **state)
{
    (void)state;
    launch_exiting_version(LADDER_SWITCH, true);
    tell_after(1, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
    assert_true(ladder.memory.stalled);
    launch_exiting_version(LADDER_SWITCH, true);
    for (uint32_t i = 1; i < 4; i++)
        roll_claim(&roll, i, 1, 0);
    tell_after(1, (struct ladder_event){.kind = LADDER_HEARD});
    assert_int_equal(ladder.memory.state, LADDER_STOPPING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(answer_counts_the_set_after_the_halt),
                                       cmocka_unit_test(answer_weighs_power_and_needs_the_votes),
                                       cmocka_unit_test(page_leaves_time_to_cancel),
                                       cmocka_unit_test(missing_agents_page_no_one),
                                       cmocka_unit_test(exits_end_an_attempt_that_saves_nothing),
                                       cmocka_unit_test(restarts_do_not_renew_the_wait),
                                       cmocka_unit_test(operator_and_others_end_the_wait)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
