/* Tests the agent's answers to commands on a chain that cannot pause a validator: before the first
 * draw, in the queue, and while the node is stopped. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "node/command/status_page.h"
#include "tests/node/desk_world.h"
#include "node/state/permit.h"

#define FIRST_DRAW 512
#define HOUR_MS 3600000

/* Asks `ok-to-stop`, and asserts the answer `yes`, the reason `code` unless that is NULL, and a
 * text that contains `part`. */
static void expect_ok_to_stop_answer(bool yes, const char *code, const char *part)
{
    json_t *object = desk_ask("{\"command\":\"ok-to-stop\"}\n");
    assert_int_equal(json_is_true(json_object_get(object, "ok_to_stop")), yes);
    assert_true(!code || desk_holds_code(json_object_get(object, "reasons"), code));
    if (!strstr(desk_text_in(object, "text"), part))
        fail_msg("it says: %s\n  expected: %s", desk_text_in(object, "text"), part);
    json_decref(object);
}

/* Asks `status`, and asserts that it knows no time for the turn, for this reason. */
static void expect_no_estimate(const char *reason)
{
    json_t *status = desk_ask("{\"command\":\"status\"}\n");
    assert_true(json_is_false(desk_at(status, "estimate", "known")));
    assert_string_equal(desk_text_in(desk_at(status, "estimate", NULL), "from"), reason);
    json_decref(status);
}

static void a_young_chain_has_no_turns_yet(void **state)
{
    (void)state;
    desk_blocks(4);
    expect_ok_to_stop_answer(true, NULL, "the others continue without this node");
    json_t *object = desk_ask("{\"command\":\"turns\"}\n");
    assert_string_equal(desk_text_in(object, "reason"), "no-draw");
    assert_non_null(strstr(desk_text_in(object, "sentence"), "512"));
    assert_int_equal(desk_number(object, "floor", NULL), 7);
    json_decref(object);
    for (uint32_t v = 1; v < 4; v++)
        desk_world.silent[v] = true;
    desk_blocks(4);
    expect_ok_to_stop_answer(false, "no-draw", "the first turns are drawn at block 512");
    object = desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\"}\n");
    assert_string_equal(desk_text_in(object, "state"), "WAITING");
    assert_string_equal(desk_text_in(desk_at(object, "why", NULL), "code"), "no-draw");
    json_decref(object);
    expect_no_estimate("the first turns have not been drawn yet");
}

static void a_pause_is_over_when_the_node_is_started(void **state)
{
    (void)state;
    desk_blocks(FIRST_DRAW + 4);
    expect_ok_to_stop_answer(true, NULL, "a turn would come soon");
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"pause\",\"reason\":\"a disk\",\"wait\":true}\n");
    desk_expect_waiting(&probe);
    for (int i = 0; desk_world.node.up; i++) {
        assert_true(i < 100);
        desk_blocks(1);
    }
    desk_changed();
    desk_expect_answer(&probe, true, "out");
    expect_ok_to_stop_answer(true, NULL, "the node is stopped");
    desk_world.now.ms += HOUR_MS; /* without chain.others, the agent sees no more blocks */
    assert_true(agent_silent_ms(desk_agent, 0) > 0);
    expect_ok_to_stop_answer(true, NULL, "the node is stopped");
    desk_world.now.ms -= HOUR_MS;
    json_t *object = desk_ask("{\"command\":\"unpause\"}\n");
    assert_true(json_is_true(json_object_get(object, "ok")));
    json_decref(object);
    desk_until(COORD_DONE);
    assert_true(desk_world.node.up);
    assert_int_equal(desk_world.send_count, 0);
}

/* An agent that has followed for less than two hours is left out of every second draw. */
static void a_skipped_validator_hears_when_its_turn_can_come(void **state)
{
    (void)state;
    struct agent_reason why = {.code = NULL};
    desk_blocks(FIRST_DRAW);
    for (int i = 0; !why.code || strcmp(why.code, "unknown") != 0; i++) {
        assert_true(i < 300);
        desk_blocks(1);
        why = permit_decide(desk_agent, 0).why;
    }
    assert_non_null(strstr(why.sentence, "its turn can come in about "));
}

/* Only one of ten validators can be down, even at boundaries where the queue has others first. */
static void no_stop_while_another_is_down(void **state)
{
    (void)state;
    desk_world.silent[7] = true;
    desk_blocks(FIRST_DRAW + 4);
    for (int boundary = 0; boundary < 4; boundary++) {
        expect_ok_to_stop_answer(false, "others-away", "is down");
        desk_blocks(4);
    }
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\"}\n"));
    expect_no_estimate("too much voting power is down");
}

static void a_stop_without_a_permit_waits(void **state)
{
    (void)state;
    desk_blocks(40);
    assert_true(permit_recheck_before_stop(desk_agent) > 0);
}

static void too_heavy_validator_is_refused_a_turn(void **state)
{
    (void)state;
    for (uint32_t v = 4; v < 10; v++)
        world_put(&desk_world, v, false);
    desk_blocks(FIRST_DRAW + 4);
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"a disk\"}\n", COMMAND_REFUSED,
                        "too-heavy", "--force");
}

static void turns_reports_power_and_queue(void **state)
{
    (void)state;
    desk_blocks(FIRST_DRAW + 4);
    json_t *object = desk_ask("{\"command\":\"turns\"}\n");
    assert_int_equal(desk_number(object, "power", NULL), 10);
    assert_int_equal(desk_number(object, "members", NULL), 10);
    assert_int_equal(json_array_size(json_object_get(object, "order")), 10);
    const json_t *first = json_array_get(json_object_get(object, "order"), 0);
    assert_int_equal(desk_number(first, "place", NULL), 1);
    assert_true(json_is_true(json_object_get(first, "permit")));
    json_decref(object);
}

static void page_shows_queue_of_latest_boundary(void **state)
{
    (void)state;
    desk_blocks(1);
    json_t *page = agent_open_draw_page_json(desk_agent);
    assert_true(json_is_false(desk_at(page, "open", "permit")));
    assert_null(desk_at(page, "open", "boundary"));
    json_decref(page);
    desk_blocks(FIRST_DRAW + 3);
    page = agent_open_draw_page_json(desk_agent);
    const json_t *permits = desk_at(page, "line", "permits"), *next = desk_at(page, "line", "next");
    assert_int_equal(desk_number(page, "open", "next") - desk_number(page, "open", "boundary"), 4);
    assert_int_equal(desk_number(page, "open", "power"), 10);
    assert_int_equal(desk_number(page, "open", "cap"), 1);
    assert_null(desk_at(page, "open", "away")); /* the latest block tells what is down now */
    assert_int_equal(json_array_size(permits), 1);
    assert_int_equal(json_array_size(next), 9);
    assert_int_equal(desk_number(page, "line", "waiting"), 9);
    size_t place = (size_t)desk_number(page, "open", "place");
    const json_t *us = place == 1 ? json_array_get(permits, 0) : json_array_get(next, place - 2);
    assert_int_equal(json_integer_value(us), US);
    json_decref(page);
}

static void status_shows_position_in_open_draw(void **state)
{
    char *text = NULL;
    size_t size;
    (void)state;
    desk_blocks(FIRST_DRAW + 4);
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"a disk\"}\n"));
    json_t *status = desk_ask("{\"command\":\"status\"}\n");
    assert_true(desk_number(status, "place", NULL) > 0);
    FILE *out = open_memstream(&text, &size);
    assert_non_null(out);
    status_page(out, status);
    assert_int_equal(fclose(out), 0);
    assert_null(strstr(text, "of 0 in the queue"));
    free(text);
    json_decref(status);
}

/* Programs that know only the draw of chains with pauses still find it next to the open draw. */
static void answers_include_both_draws(void **state)
{
    (void)state;
    desk_blocks(FIRST_DRAW + 4);
    for (int i = 0; i < 3; i++) {
        static const char *const asked[] = {"status", "ok-to-stop", "explain"};
        char line[40];
        snprintf(line, sizeof line, "{\"command\":\"%s\"}\n", asked[i]);
        json_t *object = desk_ask(line);
        assert_int_equal(desk_number(object, "draw", "floor"), 7);
        assert_int_equal(desk_number(object, "open_draw", "power"), 10);
        json_decref(object);
    }
    json_t *object = desk_ask("{\"command\":\"turns\"}\n");
    assert_int_equal(desk_number(object, "budget", NULL), 3);
    assert_int_equal(desk_number(object, "live", NULL), 10);
    json_decref(object);
}

static void metrics_have_the_open_draw(void **state)
{
    (void)state;
    desk_blocks(FIRST_DRAW + 4);
    struct metrics *metrics = metrics_begin(NULL);
    agent_open_draw_write_metrics(desk_agent, metrics);
    char *text = metrics_end(&metrics);
    assert_non_null(strstr(text, "\nstagger_permitted_validators 1\n"));
    assert_non_null(strstr(text, "\nstagger_power 10\n"));
    assert_non_null(strstr(text, "\nstagger_cap_power 1\n"));
    assert_null(strstr(text, "stagger_missable_blocks")); /* this chain jails nobody */
    free(text);
}

/* A pause is refused if it would last longer than the other validators wait for a turn. */
static void work_that_takes_too_long_is_refused(void **state)
{
    (void)state;
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"a disk\",\"expected_ms\":10800000}\n",
                        COMMAND_REFUSED, "too-long", "3h");
    desk_blocks(FIRST_DRAW + 4);
    expect_ok_to_stop_answer(true, NULL, "a turn would come soon");
    json_t *object = desk_ask("{\"command\":\"ok-to-stop\",\"expected_ms\":10800000}\n");
    assert_true(desk_holds_code(json_object_get(object, "reasons"), "too-long"));
    json_decref(object);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, desk_begin_open, desk_end)
    const struct CMUnitTest tests[] = {
        TEST(a_young_chain_has_no_turns_yet),
        TEST(a_pause_is_over_when_the_node_is_started),
        TEST(no_stop_while_another_is_down),
        TEST(a_skipped_validator_hears_when_its_turn_can_come),
        TEST(a_stop_without_a_permit_waits),
        TEST(too_heavy_validator_is_refused_a_turn),
        TEST(turns_reports_power_and_queue),
        TEST(page_shows_queue_of_latest_boundary),
        TEST(answers_include_both_draws),
        TEST(metrics_have_the_open_draw),
        TEST(status_shows_position_in_open_draw),
        TEST(work_that_takes_too_long_is_refused),
    };
#undef TEST
    return cmocka_run_group_tests_name("agent_open", tests, NULL, NULL);
}
