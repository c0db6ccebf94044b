/* What becomes of an operator's commands, who waits, and what ends it, over a real socket. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/agent/internal.h"
#include "tests/node/desk_world.h"
#include "node/guard/guard.h"
#include "tests/node/told_node.h"

/* --- commands --- */

static void wrong_requests(void **state)
{
    (void)state;
    desk_expect_refusal("{\"command\":\"dance\"}\n", 1, "bad-request", "dance");
    desk_expect_refusal("{\"command\":\"pause\"}\n", 1, "bad-request", "reason: it is missing");
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"\"}\n", 1, "bad-request",
                        "1 to 199 bytes");
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"a\\nb\"}\n", 1, "bad-request",
                        "one line");
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"a\",\"wait\":1}\n", 1, "bad-request",
                        "wait: expected true or false");
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"a\",\"expected_ms\":-1}\n", 1,
                        "bad-request", "expected_ms: expected a whole number");
    desk_expect_refusal("{\"command\":\"hold\",\"wait\":true}\n", 1, "bad-request", "no such key");
    desk_expect_refusal("{\"command\":\"reboot\",\"to\":\"a\\nb\"}\n", 1, "bad-request",
                        "one line");
    desk_expect_refusal("{\"command\":\"wait\",\"for\":\"rain\"}\n", 1, "bad-request", "out, back");
    desk_expect_refusal("{\"command\":\"explain\",\"epoch\":0}\n", 1, "bad-request", "epoch");
    assert_int_equal(desk_agent->log.line_count, 0);
}

static void what_the_core_refuses(void **state)
{
    (void)state;
    desk_expect_refusal("{\"command\":\"unpause\"}\n", 2, "not-paused", "nothing to unpause");
    json_t *s = desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n");
    assert_true(json_is_true(json_object_get(s, "ok")));
    assert_true(desk_was_said(s, "the operator's command: pause"));
    json_decref(s);
    desk_until(COORD_OFFLINE);
    desk_expect_refusal("{\"command\":\"cancel\"}\n", 2, "at-work", "`stagger unpause`");
    assert_string_equal(desk_agent->turn.reason, "disk");
}

/* A command that is taken and cannot be acted on yet is no refusal. */
static void taken_and_withheld(void **state)
{
    (void)state;
    json_decref(desk_ask("{\"command\":\"hold\"}\n"));
    json_t *s = desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n");
    assert_true(json_is_true(json_object_get(s, "ok")));
    assert_true(desk_was_said(s, "not now: turns are on hold"));
    assert_string_equal(json_string_value(desk_at(s, "why", "code")), "hold");
    json_decref(s);
    s = desk_ask("{\"command\":\"status\"}\n");
    assert_string_equal(desk_text_in(s, "errand"), "maintenance");
    json_decref(s);
}

/* A chain that has halted needs no turns. Blocks that were read slowly end long ago as well. This host may have booted a
 * minute ago: the times are of its own clock. */
static void halted_or_just_read(void **state)
{
    (void)state;
    int64_t now_ms = zclock_mono(), long_ago_ms = now_ms - 60000;
    desk_blocks(6);
    desk_agent->turn.asked_ms = now_ms;
    desk_agent->follow.block_seen_ms = desk_agent->follow.ready_ms = long_ago_ms;
    assert_false(agent_derive_node_state(desk_agent).halted); /* its node might sign unseen */
    tell_height(desk_agent, view_head(desk_world.view).n);
    assert_true(agent_derive_node_state(desk_agent).halted);
    desk_agent->follow.ready_ms = now_ms;
    assert_false(agent_derive_node_state(desk_agent).halted);
    desk_agent->follow.block_seen_ms = 0;
    assert_false(agent_derive_node_state(desk_agent).halted);
}

static void by_force(void **state)
{
    (void)state;
    desk_blocks(6);
    world_plan(&desk_world, 7200000, false);
    desk_changed();
    json_t *s = desk_ask("{\"command\":\"pause\",\"reason\":\"fire\",\"force\":true}\n");
    assert_true(json_is_true(json_object_get(s, "ok")));
    const char *risk = json_string_value(json_array_get(json_object_get(s, "risks"), 0));
    assert_non_null(strstr(risk, "has not voted YES"));
    assert_string_equal(desk_text_in(s, "state"), "PAUSING");
    json_decref(s);
}

/* What would stop the chain for good is refused to force as well, and says so. */
static void by_force_and_fatal(void **state)
{
    (void)state;
    desk_blocks(6);
    world_plan(&desk_world, 60000, false);
    desk_changed();
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"fire\",\"force\":true}\n", 2,
                        "no-yes-vote", "vote first");
    world_plan(&desk_world, 60000, true);
    for (uint32_t v = 1; v < 10; v++)
        desk_world.silent[v] = true;
    desk_blocks(6);
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"fire\",\"force\":true}\n", 2,
                        "last-member", "would stop the chain");
    assert_int_equal(world_sent(&desk_world, TX_PAUSE), 0);
}

static void what_waits_is_called_off(void **state)
{
    (void)state;
    desk_expect_refusal("{\"command\":\"cancel\"}\n", 2, "nothing", "nothing to cancel");
    json_decref(desk_ask("{\"command\":\"hold\"}\n"));
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    json_t *s = desk_ask("{\"command\":\"cancel\"}\n");
    assert_true(json_is_true(json_object_get(s, "ok")));
    json_decref(s);
    assert_int_equal(desk_agent->core.memory.errand, ERRAND_NONE);
}

/* --- until the host has booted --- */

static void put_file(const char *path, const char *text)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void a_pause_until_the_boot(void **state)
{
    (void)state;
    char path[] = "/tmp/stagger-boot-XXXXXX";
    close(mkstemp(path));
    put_file(path, "1a\n");
    assert_int_equal(setenv("STAGGER_BOOT_ID_FILE", path, 1), 0);
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"kernel\",\"until_boot\":true}\n"));
    assert_string_equal(desk_agent->turn.until_boot, "1a");
    desk_until(COORD_OFFLINE);
    json_t *s = desk_ask("{\"command\":\"status\"}\n");
    assert_non_null(strstr(desk_text_in(s, "state_sentence"), "until this host has rebooted"));
    json_decref(s);
    json_decref(desk_ask("{\"command\":\"unpause\"}\n"));
    assert_string_equal(desk_agent->turn.until_boot, "");
    put_file(path, "");
    desk_until(COORD_DONE);
    desk_expect_refusal("{\"command\":\"pause\",\"reason\":\"kernel\",\"until_boot\":true}\n", 2,
                        "boot", "cannot be read");
    unsetenv("STAGGER_BOOT_ID_FILE");
    unlink(path);
}

static void a_boot_does_not_end_the_maintenance_of_a_stopped_node(void **state)
{
    (void)state;
    static const char until_boot[] =
        "{\"command\":\"pause\",\"reason\":\"kernel\",\"until_boot\":true}\n";
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"snapshot\"}\n"));
    desk_until(COORD_OFFLINE);
    json_t *answer = desk_ask(until_boot);
    assert_non_null(strstr(desk_text_in(answer, "note"), "the boot does not end"));
    assert_string_equal(desk_agent->turn.until_boot, "");
    json_decref(answer);

    tell_height(desk_agent, 1); /* no one is working on a node that runs */
    json_decref(desk_ask(until_boot));
    assert_string_not_equal(desk_agent->turn.until_boot, "");
}

/* --- a node that looks for its own signatures --- */

static bool is_start_delayed(void)
{
    struct start_facts facts = {.is_too_early = false};
    desk_agent->node.step = STEP_START;
    guard_add_start_facts(desk_agent, &facts);
    desk_agent->node.step = STEP_NONE;
    return facts.is_too_early;
}

static void let_node_take_block(int64_t ago_ms)
{
    for (int i = 0; i < 2; i++)
        tell_answer(desk_agent, ago_ms,
                    (struct vitals_answer){.block.height = vitals_get_height(&desk_agent->vitals) + 1});
}

/* One start asks several times, and without chain.others no block is seen in between. */
static void assert_delay_runs_out_once(void)
{
    assert_true(is_start_delayed());
    desk_agent->node.early_wait.since_ms -= 3600000;
    let_node_take_block(3700000);
    assert_false(is_start_delayed());
    assert_false(is_start_delayed());
    let_node_take_block(0);
    assert_true(is_start_delayed());
    guard_close_signing(desk_agent);
}

static void a_node_that_must_stay_away(void **unused)
{
    (void)unused;
    struct settings *settings = (struct settings *)desk_agent->settings;
    char home[] = "/tmp/stagger-home-XXXXXX", config[64], path[80], data[64], state[96];
    int64_t ms;
    struct fault fault;
    assert_non_null(mkdtemp(home));
    snprintf(config, sizeof config, "%s/config", home);
    snprintf(path, sizeof path, "%s/config.toml", config);
    snprintf(data, sizeof data, "%s/data", home);
    snprintf(state, sizeof state, "%s/priv_validator_state.json", data);
    assert_int_equal(mkdir(config, 0700), 0);
    assert_int_equal(mkdir(data, 0700), 0);
    assert_true(settings_read_flag(settings, SETTING_RUNTIME_DRIVER, "process", &fault));
    assert_true(settings_read_flag(settings, SETTING_PROCESS_HOME, home, &fault));
    assert_int_equal(guard_read_double_sign_check(desk_agent), 0);
    put_file(path, "[consensus]\n  double_sign_check_height = 7\n");
    assert_int_equal(guard_read_double_sign_check(desk_agent), 7);
    desk_blocks(6);
    assert_int_equal(guard_count_early_blocks(desk_agent, &ms), 7);
    assert_delay_runs_out_once();
    put_file(state, "{\"height\": \"1\", \"round\": 0, \"step\": 3}");
    /* nobody tells the head: no time has passed */
    assert_int_equal(guard_count_early_blocks(desk_agent, &ms), 7);
    assert_int_equal(ms, 7 * agent_block_ms(desk_agent));
    assert_int_equal(utimes(state, (struct timeval[2]){{0}, {0}}), 0);
    assert_int_equal(guard_count_early_blocks(desk_agent, &ms), 0);
    put_file(path, "\xef\xbb\xbf\"Double_Sign_Check_Height\"=1_0# blocks\r\n");
    assert_int_equal(guard_read_double_sign_check(desk_agent), 10);
    put_file(path, "#double_sign_check_height = 3\nx = \"double_sign_check_height = 4\"\n"
                   "consensus.double_sign_check_height = 5");
    assert_int_equal(guard_read_double_sign_check(desk_agent), 5);
    put_file(path, "[consensus]\ndouble_sign_check_height = 0\n");
    unlink(state);
    assert_int_equal(guard_count_early_blocks(desk_agent, &ms), 0);
    unlink(path);
    rmdir(data);
    rmdir(config);
    rmdir(home);
}

/* --- waiting --- */

static void pause_and_wait(void **state)
{
    (void)state;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"pause\",\"reason\":\"disk\",\"wait\":true}\n");
    json_t *first = probe_hear(&probe);
    assert_true(json_is_true(json_object_get(first, "more")));
    assert_true(desk_was_said(first, "the operator's command: pause"));
    json_decref(first);
    desk_until(COORD_PAUSED);
    desk_expect_waiting(&probe);
    desk_until(COORD_OFFLINE);
    desk_expect_answer(&probe, true, "out");
}

static void a_pause_that_is_called_off(void **state)
{
    (void)state;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"pause\",\"reason\":\"disk\",\"wait\":true}\n");
    json_decref(probe_hear(&probe));
    json_decref(desk_ask("{\"command\":\"unpause\"}\n"));
    desk_expect_answer(&probe, false, "called-off");
}

static void a_refusal_is_not_waited_for(void **state)
{
    (void)state;
    desk_expect_refusal("{\"command\":\"unpause\",\"wait\":true}\n", 2, "not-paused", "nothing");
}

static void unpause_and_wait(void **state)
{
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    desk_until(COORD_OFFLINE);
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"unpause\",\"wait\":true}\n");
    json_decref(probe_hear(&probe));
    desk_until(COORD_SETTLING);
    desk_expect_waiting(&probe);
    desk_until(COORD_DONE);
    desk_expect_answer(&probe, true, "back");
}

static void everybody_who_waits(void **state)
{
    (void)state;
    struct probe out = desk_probe(), back = desk_probe(), done = desk_probe(), idle = desk_probe();
    probe_say(&idle, "{\"command\":\"wait\",\"for\":\"idle\"}\n");
    desk_expect_answer(&idle, true, "idle");
    probe_say(&back, "{\"command\":\"wait\",\"for\":\"back\"}\n");
    desk_expect_answer(&back, true, "back");
    probe_say(&out, "{\"command\":\"wait\",\"for\":\"out\"}\n");
    json_decref(probe_hear(&out)); /* where it stands */
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    probe_say(&done, "{\"command\":\"wait\"}\n");
    json_decref(probe_hear(&done));
    desk_until(COORD_OFFLINE);
    desk_expect_answer(&out, true, "out");
    back = desk_probe();
    probe_say(&back, "{\"command\":\"wait\",\"for\":\"back\"}\n");
    json_decref(probe_hear(&back));
    json_decref(desk_ask("{\"command\":\"unpause\"}\n"));
    desk_until(COORD_DONE);
    desk_expect_answer(&back, true, "back");
    desk_expect_answer(&done, true, "done");
}

/* The core's reboot with the desk_world's runtime, as if the desk had been able to ask for it. */
static void reboot(void)
{
    struct coord_event event = {.kind = EVENT_OPERATOR};
    event.operator.command = COMMAND_REBOOT;
    event.operator.expected_ms = WORLD_WORK_MS;
    agent_event(desk_agent, &event);
}

static void work_that_was_given_up(void **state)
{
    (void)state;
    world_fail_step(&desk_world, STEP_REINIT, 100);
    reboot();
    struct probe done = desk_probe(), idle = desk_probe();
    probe_say(&done, "{\"command\":\"wait\"}\n");
    probe_say(&idle, "{\"command\":\"wait\",\"for\":\"idle\"}\n");
    json_decref(probe_hear(&done));
    json_decref(probe_hear(&idle));
    for (int i = 0; i < 100 && world_state(&desk_world) != COORD_DONE; i++) {
        world_wait(&desk_world, 6000);
        desk_blocks(1);
    }
    desk_expect_answer(&done, false, "gave-up");
    desk_expect_answer(&idle, true, "idle");
    json_t *s = desk_ask("{\"command\":\"status\"}\n");
    assert_true(json_is_true(json_object_get(s, "gave_up")));
    json_decref(s);
}

static void barred_from_coming_back(void **state)
{
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    desk_until(COORD_OFFLINE);
    desk_world.self.status = COORD_JAILED;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"unpause\",\"wait\":true}\n");
    json_decref(probe_hear(&probe));
    desk_blocks(6);
    desk_expect_answer(&probe, false, "barred");
}

static void the_agent_stops(void **state)
{
    (void)state;
    struct probe probe = desk_probe(), watch = desk_probe();
    probe_say(&probe, "{\"command\":\"wait\",\"for\":\"out\"}\n");
    probe_say(&watch, "{\"command\":\"status\",\"watch\":true}\n");
    json_decref(probe_hear(&probe));
    json_decref(probe_hear(&watch));
    agent_control_stop(desk_agent);
    desk_expect_answer(&probe, false, "stopping");
    desk_expect_answer(&watch, false, "stopping");
}

static void who_waits_and_goes(void **state)
{
    (void)state;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"wait\",\"for\":\"out\"}\n");
    json_decref(probe_hear(&probe));
    probe_close(&probe);
    json_decref(desk_ask("{\"command\":\"turns\"}\n"));
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++)
        assert_null(desk_agent->desk->waiters[i].client);
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    desk_until(COORD_OFFLINE);
}

static void waiting_commands_leave_places_for_others(void **state)
{
    struct probe probes[CONTROL_CLIENTS_MAX];
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    desk_until(COORD_OFFLINE);
    for (int i = 0; i < CONTROL_CLIENTS_MAX; i++) {
        probes[i] = desk_probe();
        probe_say(&probes[i], "{\"command\":\"wait\",\"for\":\"back\"}\n");
        json_decref(probe_hear(&probes[i]));
    }
    json_t *answer = desk_hear_answer(&probes[CONTROL_CLIENTS_MAX - 1]);
    assert_string_equal(desk_text_in(answer, "code"), "too-many");
    json_decref(answer);
    for (int i = CONTROL_CLIENTS_MAX / 2; i < CONTROL_CLIENTS_MAX; i++)
        probe_close(&probes[i]);
    const char *const requests[] = {"{\"command\":\"status\"}\n",
                                    "{\"command\":\"wait\",\"for\":\"out\"}\n",
                                    "{\"command\":\"unpause\"}\n"};
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        answer = desk_ask(requests[i]);
        assert_true(json_is_true(json_object_get(answer, "ok")));
        json_decref(answer);
    }
    for (int i = 0; i < CONTROL_CLIENTS_MAX / 2; i++)
        probe_close(&probes[i]);
}

/* Copies of one waiter simulate the requests, since the agent takes only one of each kind. */
static void waiting_requests_leave_a_place_for_unpause(void **state)
{
    struct agent_waiter *waiters = desk_agent->desk->waiters;
    const int count = CONTROL_CLIENTS_MAX * 3 / 4;
    (void)state;
    json_decref(desk_ask("{\"command\":\"pause\",\"reason\":\"disk\"}\n"));
    desk_until(COORD_OFFLINE);
    struct probe other = desk_probe(), unpause = desk_probe();
    probe_say(&other, "{\"command\":\"wait\",\"for\":\"back\"}\n");
    desk_expect_waiting(&other);
    for (int i = 1; i < count; i++)
        waiters[i] = waiters[0];
    probe_say(&unpause, "{\"command\":\"unpause\",\"wait\":true}\n");
    json_decref(probe_hear(&unpause));
    const bool waits = waiters[count].client != NULL;
    memset(&waiters[1], 0, (size_t)(count - 1) * sizeof *waiters);
    assert_true(waits);
    probe_close(&other);
    probe_close(&unpause);
}

/* --- watching --- */

static void watching(void **state)
{
    (void)state;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"status\",\"watch\":true}\n");
    json_t *s = probe_hear(&probe);
    assert_int_equal(desk_number(s, "head", NULL), 4);
    assert_int_equal(json_array_size(json_object_get(s, "said")), 0);
    json_decref(s);
    agent_control_changed(desk_agent); /* nothing new: nothing is told */
    desk_blocks(1);
    s = probe_hear(&probe);
    assert_int_equal(desk_number(s, "head", NULL), 5);
    json_decref(s);
    json_decref(desk_ask("{\"command\":\"hold\"}\n"));
    s = probe_hear(&probe);
    assert_true(desk_was_said(s, "the operator's command: hold"));
    assert_true(json_is_true(json_object_get(s, "held")));
    assert_true(json_is_true(json_object_get(s, "more")));
    json_decref(s);
    desk_agent->node.percent = 40;
    agent_control_changed(desk_agent);
    json_decref(probe_hear(&probe));
    probe_close(&probe);
}

/* More sentences than the ring holds, and more than a watcher has read. */
static void a_ring_that_has_turned(void **state)
{
    (void)state;
    struct probe probe = desk_probe();
    probe_say(&probe, "{\"command\":\"status\",\"watch\":true}\n");
    json_decref(probe_hear(&probe));
    for (uint32_t i = 0; i < 2 * AGENT_LOG_LINES_MAX + 3; i++) {
        struct agent_log_line *said =
            &desk_agent->log.lines[desk_agent->log.line_count++ % AGENT_LOG_LINES_MAX];
        said->level = LEVEL_INFO;
        snprintf(said->text, sizeof said->text, "sentence %u", i);
    }
    agent_control_changed(desk_agent);
    json_t *s = probe_hear(&probe);
    assert_int_equal(json_array_size(json_object_get(s, "said")), AGENT_LOG_LINES_MAX);
    assert_true(desk_was_said(s, "sentence 514"));
    assert_false(desk_was_said(s, "sentence 258"));
    json_decref(s);
    probe_close(&probe);
}

#define TEST(function) cmocka_unit_test_setup_teardown(function, desk_begin, desk_end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(wrong_requests),
        TEST(what_the_core_refuses),
        TEST(taken_and_withheld),
        TEST(halted_or_just_read),
        TEST(by_force),
        TEST(by_force_and_fatal),
        TEST(what_waits_is_called_off),
        TEST(a_pause_until_the_boot),
        TEST(a_boot_does_not_end_the_maintenance_of_a_stopped_node),
        TEST(a_node_that_must_stay_away),
        TEST(pause_and_wait),
        TEST(a_pause_that_is_called_off),
        TEST(a_refusal_is_not_waited_for),
        TEST(unpause_and_wait),
        TEST(everybody_who_waits),
        TEST(work_that_was_given_up),
        TEST(barred_from_coming_back),
        TEST(the_agent_stops),
        TEST(who_waits_and_goes),
        TEST(waiting_commands_leave_places_for_others),
        TEST(waiting_requests_leave_a_place_for_unpause),
        TEST(watching),
        TEST(a_ring_that_has_turned),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
