/* Tests that what is not known is neither stated nor sent as over, and that old facts do not stay
 * (node/status/concern_keep.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/agent/page.h"
#include "node/chain/proposals.h"
#include "node/rollcall/rollcall.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/concern_outlook.h"
#include "node/status/concern_keep.h"
#include "node/status/status.h"
#include "node/upgrade/report.h"
#include "tests/node/incident_world.h"

#define STAND_IN(type, name, ...)                                                                  \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

#define TICK_MS 3000
#define HOUR_MS (60 * MINUTE_MS)

static json_t *roll_call;

STAND_IN(json_t *, rollcall_get, const struct rollcall *rollcall)
{
    (void)rollcall;
    return roll_call;
}

STAND_IN(int, runtime_pid, const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

static int begin_test(void **state)
{
    (void)state;
    night_begin();
    return 0;
}

static int end_test(void **state)
{
    (void)state;
    json_decref(roll_call);
    roll_call = NULL;
    night_end();
    return 0;
}

static bool is_shown(const char *part)
{
    struct night_outputs outputs;
    night_read_outputs(&outputs);
    char *status = json_dumps(outputs.status, 0);
    bool is_there = strstr(outputs.text, part) || strstr(status, part);
    free(status);
    night_free_outputs(&outputs);
    return is_there;
}

static int read_check_level(void)
{
    struct night_outputs outputs;
    night_read_outputs(&outputs);
    int level = outputs.level;
    night_free_outputs(&outputs);
    return level;
}

static bool was_sent(enum message_kind kind, bool over)
{
    for (uint32_t i = 0; i < night.sent_count; i++)
        if (night.sent[i].kind == kind && night.sent[i].over == over)
            return true;
    return false;
}

/* --- a new agent --- */

static void restart_agent_on_latest_block(void)
{
    night_restart_agent();
    tell_answer(
        night.agent, 0,
        (struct vitals_answer){.block = {.height = night.chain.height, .time = night.chain.time}});
    writer_take_block(night.agent, night.chain.view, false);
    night_poll_alarm();
}

static void a_new_agent_is_not_ok_with_old_blocks(void **state)
{
    (void)state;
    restart_agent_on_latest_block();
    assert_int_equal(read_check_level(), 0);
    assert_true(is_shown("in the set and signing"));

    night.chain.now.ms += 30 * WORLD_BLOCK_MS;
    restart_agent_on_latest_block();
    assert_int_not_equal(read_check_level(), 0);
    assert_false(is_shown("in the set and signing"));
}

static void a_new_agent_without_evidence_warns_and_sends_nothing(void **state)
{
    (void)state;
    night_restart_agent();
    night.are_signatures_unread = true;
    night_poll_alarm();
    assert_int_equal(read_check_level(), 0);
    night_advance(15 * TICK_MS);
    night_poll_alarm();
    assert_int_equal(read_check_level(), 1);
    assert_true(is_shown("the agent has just started"));

    night_advance(2 * TICK_MS);
    writer_take_block(night.agent, night.chain.view, true);
    night_poll_alarm();
    night_advance(2 * TICK_MS);
    assert_int_equal(read_check_level(), 0);
    assert_int_equal(night.sent_count, 0);
}

/* --- a remembered alarm in a halt --- */

static void set_own_vote(bool counts)
{
    json_decref(roll_call);
    roll_call = json_pack("{s:b, s:i}", "own_vote", counts, "height", (int)night.chain.height + 1);
}

static void a_vote_in_a_halt_ends_a_remembered_outage(void **state)
{
    (void)state;
    night.chain.silent[US] = true;
    night_advance(3 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_SIGNING, false));
    night.chain_stopped = true;
    night_set_upgrade(LADDER_HALTED, 0);
    set_own_vote(false);
    night_advance(2 * MINUTE_MS);
    assert_true(is_shown("nothing shows yet that this is over"));

    night.chain.node.up = false; /* the vote is older than the node's exit */
    set_own_vote(true);
    night_advance(2 * MINUTE_MS);
    assert_true(is_shown("nothing shows yet that this is over"));

    night.chain.node.up = true;
    night_advance(TICK_MS);
    assert_false(is_shown("nothing shows yet that this is over"));
}

static void a_vote_without_a_proven_halt_ends_nothing(void **state)
{
    (void)state;
    night.chain.silent[US] = true;
    night_advance(3 * MINUTE_MS);
    night.chain_stopped = true; /* for all that this node can see */
    night.reachable = false;
    set_own_vote(true);
    night_advance(TICK_MS);
    assert_false(status_is_back_in_halt(night.agent));
    night_advance(2 * MINUTE_MS);
    assert_false(status_is_back_in_halt(night.agent));

    night.reachable = true;
    night_advance(MINUTE_MS);
    assert_true(status_is_back_in_halt(night.agent));
}

/* --- before a halt --- */

static void announce(enum roll_word word)
{
    struct halt_voters *voters = &night.agent->upgrade->halt.voters;
    for (uint32_t i = 0; i < voters->roll.count; i++)
        voters->voices[i].record.word = word;
}

static void hosts_that_fall_silent_are_not_ready(void **state)
{
    (void)state;
    announce(ROLL_PREPARING);
    night_set_upgrade(LADDER_READY, 72 * HOUR_MS);
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_FEW_READY, false));
    announce(ROLL_SILENT);
    night_advance(5 * MINUTE_MS);
    assert_false(was_sent(MESSAGE_FEW_READY, true));
    announce(ROLL_READY);
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_FEW_READY, true));
}

/* The chain is at the height, and this node, which is down, has not halted there. */
static void reaching_the_height_ends_no_alert(void **state)
{
    (void)state;
    announce(ROLL_PREPARING);
    night_set_upgrade(LADDER_READY, 72 * HOUR_MS);
    night_advance(5 * MINUTE_MS);
    struct upgrade_report report = {.name = "v2", .height = night.chain.height};
    struct concerns all = {.count = 0};
    night.agent->upgrade->timed = false;
    concerns_check_outlook(night.agent, &report, 0, &all);
    assert_false(all.known >> MESSAGE_FEW_READY & 1);
    report.height--;
    concerns_check_outlook(night.agent, &report, 0, &all);
    assert_true(all.known >> MESSAGE_FEW_READY & 1);
}

static void a_running_rehearsal_ends_no_alert(void **state)
{
    (void)state;
    night.agent->upgrade->halt.asks = true;
    night_set_upgrade(LADDER_READY, 72 * HOUR_MS);
    night_advance(5 * MINUTE_MS);
    struct upgrade_report report = {.name = "v2", .binary = READY_OK, .ladder.has_rehearsal = true};
    struct concerns all = {.known = 1u << MESSAGE_UNREADY};
    concerns_check_outlook(night.agent, &report, 0, &all);
    assert_true(all.known >> MESSAGE_UNREADY & 1);
    report.ladder.rehearsal.parts[REHEARSAL_NEW_VERSION].state = REHEARSAL_RUNNING;
    concerns_check_outlook(night.agent, &report, 0, &all);
    assert_false(all.known >> MESSAGE_UNREADY & 1);
}

static void a_binary_that_is_being_tried_ends_no_alert(void **state)
{
    (void)state;
    announce(ROLL_READY);
    night.ready = READY_ABSENT;
    night.ready_text = "there is no such file";
    night_set_upgrade(LADDER_PREPARING, 72 * HOUR_MS);
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_UNREADY, false));
    night.ready = READY_TESTING;
    night_advance(5 * MINUTE_MS);
    assert_false(was_sent(MESSAGE_UNREADY, true));
    night.ready = READY_OK;
    night.ready_text = "";
    night_set_upgrade(LADDER_READY, 0);
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_UNREADY, true));
}

static void a_vote_is_not_shown_after_its_end(void **state)
{
    (void)state;
    struct query_proposal proposal = {
        .id = 4, .name = "v9", .height = 9000, .voting_end_s = night.chain.now.ms / 1000 + 60};
    struct chain_proposals proposals = {
        .list = &proposal, .count = 1, .is_current = true, .height = 100};
    night.facts->proposals = &proposals;
    bool was_open = is_shown("proposal 4 is being voted on");
    night_advance(MINUTE_MS);
    bool is_open = is_shown("being voted on") || is_shown("\"v9\"");
    night.facts->proposals = NULL;
    assert_true(was_open);
    assert_false(is_open);
}

/* --- the host's clock --- */

/* Shows the agent the latest block when this host's clock is so far ahead of that block's time. */
static void show_block_of_age(int64_t age_ms)
{
    const struct height head = view_head(night.chain.view);
    night.chain.now.ms = view_pulse(night.chain.view, head)->time.ms + age_ms;
    night.agent->follow.block_seen_ms = night.chain.now.ms - 1000;
    agent_compare_clocks(night.agent, head);
}

static void old_blocks_say_nothing_about_the_clock(void **state)
{
    (void)state;
    for (int64_t age_ms = 20 * MINUTE_MS; age_ms > 0; age_ms -= MINUTE_MS) {
        show_block_of_age(age_ms);
        assert_int_equal(night.agent->follow.clock_off_ms, 0);
    }
    tell_answer(night.agent, 0,
                (struct vitals_answer){.is_catching_up = true}); /* no faster than the chain */
    for (int i = 0; i < 3; i++)
        show_block_of_age(6 * MINUTE_MS);
    assert_int_equal(night.agent->follow.clock_off_ms, 0);
    tell_height(night.agent, night.chain.height);
    show_block_of_age(6 * MINUTE_MS);
    assert_true(is_shown("this host's clock is 6m ahead"));
}

static void a_new_agent_does_not_know_that_the_clock_is_right(void **state)
{
    (void)state;
    night.agent->follow.clock_off_ms = HOUR_MS;
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_CARE, false));
    night.agent->follow.clock_off_ms = 0;
    night_restart_agent();
    night_advance(5 * MINUTE_MS);
    assert_false(was_sent(MESSAGE_CARE, true));
    show_block_of_age(WORLD_BLOCK_MS);
    night_advance(5 * MINUTE_MS);
    assert_true(was_sent(MESSAGE_CARE, true));
}

/* --- the page --- */

/* A block has the signatures of the set before it, which is unknown for the first that is read. */
static void the_page_shows_no_block_whose_set_was_not_read(void **state)
{
    (void)state;
    const struct height before = height_before(view_head(night.chain.view), 2);
    ((struct view_pulse *)view_pulse(night.chain.view, before))->height = HEIGHT_NONE;
    night_restart_agent();
    agent_page_record_block(night.agent);
    assert_string_equal(night.agent->page->signs, "1");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_new_agent_is_not_ok_with_old_blocks),
        TEST(a_new_agent_without_evidence_warns_and_sends_nothing),
        TEST(a_vote_in_a_halt_ends_a_remembered_outage),
        TEST(a_vote_without_a_proven_halt_ends_nothing),
        TEST(hosts_that_fall_silent_are_not_ready),
        TEST(reaching_the_height_ends_no_alert),
        TEST(a_running_rehearsal_ends_no_alert),
        TEST(a_binary_that_is_being_tried_ends_no_alert),
        TEST(a_vote_is_not_shown_after_its_end),
        TEST(old_blocks_say_nothing_about_the_clock),
        TEST(a_new_agent_does_not_know_that_the_clock_is_right),
        TEST(the_page_shows_no_block_whose_set_was_not_read),
    };
#undef TEST
    return cmocka_run_group_tests_name("unknown_facts", tests, NULL, NULL);
}
