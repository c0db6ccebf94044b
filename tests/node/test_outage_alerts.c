/* Tests that an outage is one alert and one end to each receiver, whatever its symptoms, and that
 * missed blocks are sent even if their cause is not (node/notify/queue.h, concern_misses.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/agent/internal.h"
#include "node/base/file.h"
#include "node/notify/queue.h"
#include "node/notify/queue_file.h"
#include "node/status/alarm.h"
#include "node/status/concern.h"
#include "node/status/concern_misses.h"
#include "node/upgrade/internal.h"
#include "tests/node/incidents.h"

#define LISTED(array) (sizeof(array) / sizeof *(array))
#define TICK_MS 3000
#define SETTLED_MS (13 * MINUTE_MS) /* after which no outage is remembered */

int __wrap_runtime_pid(const struct runtime *runtime);

int __wrap_runtime_pid(const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

static void pass_time(int64_t ms)
{
    for (; ms > 0; ms -= TICK_MS) {
        night_advance(TICK_MS);
        writer_take_block(night.agent, night.chain.view, true);
        night_poll_alarm();
    }
}

static int begin_test(void **state)
{
    (void)state;
    night_begin();
    writer_take_block(night.agent, night.chain.view, true);
    night_poll_alarm();
    return 0;
}

static int end_test(void **state)
{
    (void)state;
    night_end();
    return 0;
}

static void change_setting(enum setting setting, const char *value)
{
    struct fault fault;
    assert_true(
        settings_read_flag((struct settings *)night.agent->settings, setting, value, &fault));
}

static void restart_agent(void)
{
    night_restart_agent();
    night_poll_alarm();
}

/* Adds PagerDuty to the webhook. Without a `key`, its file is missing. */
static void add_pagerduty(const char *key, const char *rules)
{
    char path[FILE_PATH_MAX];
    struct fault fault;
    text_fit(path, sizeof path, "%s/pagerduty", agent_dir(night.agent));
    assert_true(!key || file_save(agent_dir(night.agent), "pagerduty", key, strlen(key), &fault));
    change_setting(SETTING_NOTIFY_PAGERDUTY, path);
    change_setting(SETTING_NOTIFY_PAGERDUTY_URL, "http://127.0.0.1:9/");
    change_setting(SETTING_NOTIFY_RULES, rules);
    restart_agent();
}

enum symptom { FROZEN, EXITED, STUCK, MUTE, SYMPTOM_COUNT };

static void set_symptom(enum symptom symptom, bool is_on)
{
    night.process_runs = symptom == FROZEN;
    night.chain.node.up = !is_on || symptom == STUCK || symptom == MUTE;
    night.chain.node.stuck = is_on && symptom == STUCK;
    night.chain.silent[US] = is_on;
    snprintf(night.agent->node.trouble, sizeof night.agent->node.trouble, "%s",
             is_on && symptom == EXITED ? "it has exited" : "");
}

static void fail_once(enum symptom symptom, int64_t down_ms, int64_t up_ms)
{
    set_symptom(symptom, true);
    pass_time(down_ms);
    set_symptom(symptom, false);
    pass_time(up_ms);
}

static void print_messages(const struct message *messages, uint32_t count)
{
    char line[MESSAGE_TEXT_MAX];
    for (uint32_t i = 0; i < count; i++)
        print_message("%s: %s\n", message_level_name(messages[i].level),
                      message_format_line(&messages[i], line, sizeof line));
}

/* Asserts that there is one critical alert, and its end if it `is_over`. Only a warning that it
 * makes worse can come before it. */
static void assert_one_outage(const struct message *messages, uint32_t count, bool is_over)
{
    bool was_warned = count > 0 && messages[0].level == MESSAGE_WARNING;
    const struct message *alert = &messages[was_warned];
    bool is_own_case = was_warned && count > 1 && strcmp(alert->began, messages[0].began) != 0;
    uint32_t due = was_warned + 1u + is_over * (1u + is_own_case);
    if (count != due)
        print_messages(messages, count);
    assert_int_equal(count, due);
    assert_int_equal(alert->level, MESSAGE_CRITICAL);
    assert_true(!is_over || messages[count - 1].over);
}

static uint32_t count_critical(const struct message *messages, uint32_t count)
{
    uint32_t pages = 0;
    for (uint32_t i = 0; i < count; i++)
        pages += messages[i].level == MESSAGE_CRITICAL;
    return pages;
}

static uint32_t count_pages(void)
{
    return count_critical(night.sent, night.sent_count);
}

/* Returns how many of the pages have got no end. */
static uint32_t count_open_pages(const struct message *messages, uint32_t count)
{
    uint32_t open = 0;
    for (uint32_t i = 0; i < count; i++) {
        bool is_open = messages[i].level == MESSAGE_CRITICAL;
        for (uint32_t later = i + 1; later < count; later++)
            is_open &= strcmp(messages[later].began, messages[i].began) != 0;
        open += is_open;
    }
    return open;
}

static void assert_pages(const struct message *messages, uint32_t count, uint32_t pages,
                         uint32_t open)
{
    if (count_critical(messages, count) != pages || count_open_pages(messages, count) != open)
        print_messages(messages, count);
    assert_int_equal(count_critical(messages, count), pages);
    assert_int_equal(count_open_pages(messages, count), open);
}

/* No single failure lasts long enough for an alert of its own. */
static void a_trouble_that_comes_and_goes_pages_once(void **state)
{
    static const int64_t downs_ms[] = {18000, 24000, 30000};
    for (enum symptom symptom = 0; symptom <= SYMPTOM_COUNT; symptom++)
        for (size_t i = 0; i < LISTED(downs_ms); i++) {
            for (int64_t round = 0; round * downs_ms[i] < 6 * MINUTE_MS; round++) {
                enum symptom now =
                    symptom < SYMPTOM_COUNT ? symptom : (enum symptom)(round % SYMPTOM_COUNT);
                fail_once(now, downs_ms[i], downs_ms[i] < 30000 ? 6000 : 12000);
                if (round * downs_ms[i] >= 2 * MINUTE_MS)
                    assert_one_outage(night.sent, night.sent_count, false);
            }
            pass_time(5 * MINUTE_MS);
            assert_one_outage(night.sent, night.sent_count, true);
            (void)end_test(state);
            (void)begin_test(state);
        }
}

static void a_restart_of_the_agent_neither_ends_nor_repeats_it(void **state)
{
    (void)state;
    for (int round = 0; round < 8; round++) {
        fail_once(FROZEN, 36000, 6000);
        if (round >= 3)
            restart_agent();
        pass_time(6000);
    }
    assert_one_outage(night.sent, night.sent_count, false);
    pass_time(5 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, true);
}

static void a_crash_of_forty_seconds_pages_no_one(void **state)
{
    (void)state;
    fail_once(EXITED, 42000, 5 * MINUTE_MS);
    fail_once(FROZEN, 42000, 5 * MINUTE_MS);
    print_messages(night.sent, night.sent_count);
    assert_int_equal(night.sent_count, 0);
}

static void a_tenth_at_random_pages_no_one_and_a_quarter_warns(void **state)
{
    uint32_t chance = 1;
    (void)state;
    for (int block = 0; block < 600; block++) {
        chance = chance * 1103515245 + 12345;
        night.chain.silent[US] = (chance >> 16) % 10 == 0;
        pass_time(WORLD_BLOCK_MS);
    }
    night.chain.silent[US] = false;
    print_messages(night.sent, night.sent_count);
    assert_int_equal(night.sent_count, 0);
    night.miss_every = 4;
    pass_time(20 * MINUTE_MS);
    assert_int_equal(night.sent_count, 1);
    assert_int_equal(night.sent[0].level, MESSAGE_WARNING);
}

static void a_page_begins_with_what_is_wrong(void **state)
{
    char line[MESSAGE_TEXT_MAX];
    (void)state;
    fail_once(EXITED, MINUTE_MS, 0);
    assert_one_outage(night.sent, night.sent_count, false);
    assert_ptr_equal(strstr(message_format_line(&night.sent[0], line, sizeof line),
                            "v0 (night-1): its node is down"),
                     line);
    const struct problem down = problem_make(PROBLEM_NODE_DOWN);
    night.sent[0].problem = problem_build_json(&down);
    char *body = message_format_body(&night.sent[0], RECEIVER_WEBHOOK, "");
    assert_non_null(strstr(body, "\"headline\":\"its node is down\""));
    json_decref(night.sent[0].problem);
    free(body);
}

static void an_alert_stands_for_others_only_where_it_was_sent(void **state)
{
    (void)state;
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: all, node: webhook");
    fail_once(EXITED, 3 * MINUTE_MS, 0);
    restart_agent();
    fail_once(MUTE, 2 * MINUTE_MS, 5 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, true);
    assert_int_equal(night.sent[0].kind, MESSAGE_NODE);
    assert_one_outage(night.paged, night.paged_count, true);
    assert_int_equal(night.paged[0].kind, MESSAGE_SIGNING);
    assert_non_null(strstr(night.paged[0].text, "it has exited"));
}

static void a_warning_that_outlasts_an_outage_hides_no_later_one(void **state)
{
    (void)state;
    night.miss_every = 5;
    fail_once(MUTE, 2 * MINUTE_MS, SETTLED_MS);
    for (enum symptom symptom = EXITED; symptom <= MUTE; symptom += MUTE - EXITED) {
        uint32_t before = night.sent_count;
        fail_once(symptom, 2 * MINUTE_MS, SETTLED_MS);
        assert_true(night.sent_count > before);
        assert_int_equal(night.sent[before].level, MESSAGE_CRITICAL);
    }
}

static void a_receivers_failure_is_sent_only_through_the_others(void **state)
{
    (void)state;
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: all");
    night.receiver_refuses = true;
    fail_once(EXITED, 3 * MINUTE_MS, 0);
    assert_int_equal(night.paged_count, 2);
    assert_non_null(strstr(night.paged[1].text, "notify.webhook"));
    night.receiver_refuses = false;
    pass_time(15 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, true);
    assert_int_equal(night.paged_count, 4);
}

static bool is_alert_unheard(void)
{
    return message_queue_has_unheard_alert(night.agent->messages);
}

static void an_alert_is_unheard_after_five_minutes_at_no_receiver(void **state)
{
    (void)state;
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: webhook, care: all");
    night.receiver_refuses = true;
    set_symptom(MUTE, true);
    pass_time(5 * MINUTE_MS);
    assert_false(is_alert_unheard());
    pass_time(MINUTE_MS);
    assert_true(is_alert_unheard());
    restart_agent();
    assert_true(is_alert_unheard());
    night.receiver_refuses = false;
    pass_time(MINUTE_MS);
    assert_false(is_alert_unheard());
}

static void one_receiver_is_enough_to_hear_an_alert(void **state)
{
    (void)state;
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: all");
    night.receiver_refuses = true;
    set_symptom(MUTE, true);
    pass_time(10 * MINUTE_MS);
    restart_agent();
    assert_false(is_alert_unheard());
}

static void an_alert_for_a_misconfigured_receiver_is_unheard(void **state)
{
    (void)state;
    change_setting(SETTING_NOTIFY_WEBHOOK, "/nowhere/webhook");
    restart_agent();
    pass_time(10 * MINUTE_MS);
    assert_false(is_alert_unheard());
    set_symptom(MUTE, true);
    pass_time(6 * MINUTE_MS);
    assert_true(is_alert_unheard());
}

static void an_alert_that_is_meant_for_no_one_is_not_unheard(void **state)
{
    (void)state;
    add_pagerduty(NULL, "all: none");
    set_symptom(MUTE, true);
    pass_time(10 * MINUTE_MS);
    assert_false(is_alert_unheard());
}

/* --- the last word --- */

static bool is_all_clear(const struct message *message)
{
    char line[MESSAGE_TEXT_MAX];
    message_format_line(message, line, sizeof line);
    return message->over && (message->kind == MESSAGE_FAILED || strstr(line, "signs again") ||
                             strstr(line, "work again") || strstr(line, "and signing"));
}

static void assert_last_word(const struct message *messages, uint32_t count, bool is_clear)
{
    if (count == 0 || is_all_clear(&messages[count - 1]) != is_clear)
        print_messages(messages, count);
    assert_true(count > 0);
    assert_int_equal(is_all_clear(&messages[count - 1]), is_clear);
}

/* A full journal is a problem of the kind `node` that is no outage. */
static void set_second_problem(enum message_kind kind, bool is_on)
{
    if (kind == MESSAGE_NODE)
        night.journal_error = is_on ? "the journal cannot be written" : "";
    else if (kind == MESSAGE_FAILED)
        night.chain.core.memory.failed = is_on;
    else
        text_fit(night.agent->log.host_trouble, sizeof night.agent->log.host_trouble, "%s",
                 is_on ? "the host has not rebooted" : "");
}

static uint32_t count_sent(enum message_kind kind, bool over)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < night.sent_count; i++)
        count += night.sent[i].kind == kind && night.sent[i].over == over;
    return count;
}

static void the_end_of_a_second_problem_hides_no_further_outage(void **state)
{
    static const enum message_kind kinds[] = {MESSAGE_NODE, MESSAGE_FAILED, MESSAGE_CARE};
    for (size_t i = 0; i < 2 * LISTED(kinds); i++) {
        set_second_problem(kinds[i / 2], true);
        pass_time(MINUTE_MS);
        assert_int_equal(count_sent(kinds[i / 2], false), 1);
        fail_once(MUTE, 3 * MINUTE_MS, 6000);
        set_second_problem(kinds[i / 2], false);
        pass_time(45000);
        if (i % 2 == 1)
            restart_agent();
        set_symptom(FROZEN, true);
        pass_time(2 * MINUTE_MS);
        assert_last_word(night.sent, night.sent_count, false);
        assert_int_equal(count_sent(MESSAGE_CARE, true), kinds[i / 2] == MESSAGE_CARE);
        set_symptom(FROZEN, false);
        pass_time(SETTLED_MS);
        assert_last_word(night.sent, night.sent_count, true);
        for (enum message_kind kind = 0; kind < MESSAGE_TEST; kind++)
            assert_int_equal(count_sent(kind, true), count_sent(kind, false));
        (void)end_test(state);
        (void)begin_test(state);
    }
}

static void a_problem_whose_end_was_withheld_is_news_when_it_returns(void **state)
{
    (void)state;
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    for (uint32_t round = 1; round <= 2; round++) {
        set_second_problem(MESSAGE_FAILED, true);
        pass_time(MINUTE_MS);
        set_second_problem(MESSAGE_FAILED, false);
        pass_time(MINUTE_MS);
        assert_int_equal(count_sent(MESSAGE_FAILED, false), round);
        assert_int_equal(count_sent(MESSAGE_FAILED, true), 0);
    }
}

static void a_further_outage_reaches_a_receiver_that_a_different_alert_has_covered(void **state)
{
    (void)state;
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: all, node: webhook");
    for (int64_t up_ms = 30000; up_ms <= 4 * MINUTE_MS; up_ms += 30000) {
        fail_once(EXITED, 2 * MINUTE_MS, up_ms);
        set_symptom(MUTE, true);
        pass_time(2 * MINUTE_MS);
        assert_last_word(night.sent, night.sent_count, false);
        assert_last_word(night.paged, night.paged_count, false);
        set_symptom(MUTE, false);
        pass_time(SETTLED_MS);
        assert_last_word(night.sent, night.sent_count, true);
        assert_last_word(night.paged, night.paged_count, true);
        night.sent_count = night.paged_count = 0;
    }
}

static void a_new_receiver_learns_of_the_outage(void **state)
{
    (void)state;
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    add_pagerduty("0123456789abcdef0123456789abcdef", "all: all");
    pass_time(2 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, false);
    assert_one_outage(night.paged, night.paged_count, false);
}

static void the_alert_of_a_halt_hides_no_node_that_misses_the_blocks_after_it(void **state)
{
    (void)state;
    night.chain_stopped = true;
    pass_time(5 * MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_HALTED, false), 1);
    night.agent->alarm.work.is_repair = true;
    set_symptom(EXITED, true);
    pass_time(MINUTE_MS);
    night.chain_stopped = false;
    pass_time(3 * MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_NODE, false) + count_sent(MESSAGE_SIGNING, false), 1);
    assert_last_word(night.sent, night.sent_count, false);
}

/* Lets quiet hours begin now, or after `from_min` minutes, and end after `to_min`. */
static void set_quiet_hours(int from_min, int to_min, const char *urgent)
{
    char hours[32];
    int now = (int)(zclock_time() / MINUTE_MS % (24 * 60));
    int from = (now + from_min) % (24 * 60), to = (now + to_min) % (24 * 60);
    text_fit(hours, sizeof hours, "%02d:%02d-%02d:%02d", from / 60, from % 60, to / 60, to % 60);
    change_setting(SETTING_NOTIFY_QUIET, hours);
    change_setting(SETTING_NOTIFY_URGENT, urgent);
    restart_agent();
}

static void an_alert_that_waits_for_the_morning_stands_for_no_urgent_one(void **state)
{
    (void)state;
    set_quiet_hours(0, 30, "signing");
    fail_once(EXITED, 2 * MINUTE_MS, 0);
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, false);
    assert_int_equal(night.sent[0].kind, MESSAGE_SIGNING);
}

static void an_alert_that_was_sent_before_the_quiet_hours_stands(void **state)
{
    (void)state;
    set_quiet_hours(3, 30, "signing");
    fail_once(EXITED, 4 * MINUTE_MS, 0);
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, false);
}

static void an_all_clear_from_the_night_waits_for_the_end_of_a_later_outage(void **state)
{
    (void)state;
    set_quiet_hours(0, 10, "signing");
    set_second_problem(MESSAGE_CARE, true);
    pass_time(MINUTE_MS);
    set_second_problem(MESSAGE_CARE, false);
    pass_time(MINUTE_MS);
    set_symptom(MUTE, true);
    pass_time(5 * MINUTE_MS);
    restart_agent();
    pass_time(10 * MINUTE_MS);
    set_second_problem(MESSAGE_CARE, true); /* no timer runs here, so this wakes the queue */
    pass_time(MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_CARE, false), 2);
    assert_int_equal(count_sent(MESSAGE_CARE, true), 0);
    assert_last_word(night.sent, night.sent_count, false);
    set_symptom(MUTE, false);
    pass_time(6 * MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_CARE, true), 1);
}

/* --- each outage pages --- */

struct shown {
    bool is_ok;
    bool has_page; /* in the metrics */
};

static struct shown read_shown(void)
{
    struct night_outputs outputs;
    night_read_outputs(&outputs);
    const struct shown shown = {.is_ok = outputs.level == 0,
                                .has_page = strstr(outputs.metrics, "level=\"critical\"") != NULL};
    night_free_outputs(&outputs);
    return shown;
}

/* Returns how long it takes until status says OK. No page is open then. */
static int64_t wait_for_ok(void)
{
    int64_t waited_ms = 0;
    for (; !read_shown().is_ok; waited_ms += TICK_MS) {
        assert_true(waited_ms < SETTLED_MS);
        pass_time(TICK_MS);
    }
    assert_false(read_shown().has_page);
    return waited_ms;
}

/* After the shorter pauses, status still shows that most blocks were missed. */
static void three_outages_are_three_pages_and_three_ends(void **state)
{
    static const int64_t pauses_ms[] = {0, 48000, 78000};
    for (enum symptom symptom = 0; symptom < SYMPTOM_COUNT; symptom++)
        for (size_t i = 0; i < LISTED(pauses_ms); i++) {
            add_pagerduty("key", "all: all, node: webhook");
            for (uint32_t outages = 1; outages <= 3; outages++) {
                fail_once(symptom, 90000, 0);
                assert_pages(night.sent, night.sent_count, outages, 1);
                assert_pages(night.paged, night.paged_count, outages, 1);
                assert_true(read_shown().has_page);
                pass_time(18000);
                assert_pages(night.sent, night.sent_count, outages, 0);
                assert_pages(night.paged, night.paged_count, outages, 0);
                assert_false(read_shown().has_page);
                assert_last_word(night.sent, night.sent_count, true);
                pass_time(pauses_ms[i]);
            }
            pass_time(3 * MINUTE_MS);
            assert_int_equal(night.sent_count, 6);
            assert_int_equal(night.paged_count, 6);
            (void)end_test(state);
            (void)begin_test(state);
        }
}

static void stall_often(void)
{
    for (int round = 0; round < 5; round++)
        fail_once(FROZEN, 30000, 12000);
}

static void each_outage_pages_under_an_open_alert_about_missed_blocks(void **state)
{
    for (int i = 0; i < 2 * SYMPTOM_COUNT; i++) {
        add_pagerduty("key", "all: all, node: webhook");
        stall_often();
        assert_pages(night.sent, night.sent_count, 1, 1);
        if (i % 2 == 1)
            restart_agent();
        for (uint32_t pages = 2; pages <= 3; pages++) {
            fail_once((enum symptom)(i / 2), 2 * MINUTE_MS, 0);
            assert_pages(night.sent, night.sent_count, pages, 2);
            assert_pages(night.paged, night.paged_count, pages, 2);
            pass_time(18000);
            assert_pages(night.sent, night.sent_count, pages, 1);
            assert_last_word(night.sent, night.sent_count, false);
        }
        pass_time(4 * MINUTE_MS);
        assert_pages(night.sent, night.sent_count, 3, 0);
        assert_pages(night.paged, night.paged_count, 3, 0);
        (void)end_test(state);
        (void)begin_test(state);
    }
}

static void an_outage_that_has_paged_covers_no_later_missed_blocks(void **)
{
    fail_once(EXITED, 90000, 18000);
    assert_pages(night.sent, night.sent_count, 1, 0);
    stall_often();
    assert_pages(night.sent, night.sent_count, 2, 1);
}

/* Each failure pages as `node`, and is too short for a page of the kind `signing`. */
static void outages_cover_their_blocks_only_where_they_have_paged(void **state)
{
    add_pagerduty("key", "all: all, node: webhook");
    for (int is_night = 0; is_night <= 1; is_night++) {
        for (int round = 0; round < 4; round++)
            fail_once(EXITED, 48000, 12000);
        assert_true(is_night ? count_sent(MESSAGE_SIGNING, false) > 0 : night.paged_count > 0);
        (void)end_test(state);
        (void)begin_test(state);
        set_quiet_hours(0, 30, "signing");
    }
}

static void the_approach_of_jail_pages_in_each_outage(void **)
{
    night.facts->properties.max_mischance = 60;
    for (uint32_t outages = 1; outages <= 3; outages++) {
        fail_once(EXITED, 6 * MINUTE_MS, 2 * MINUTE_MS);
        assert_true(count_pages() >= outages);
        assert_int_equal(count_sent(MESSAGE_NODE, true), outages);
        assert_int_equal(count_open_pages(night.sent, night.sent_count), 0);
    }
}

static void status_waits_for_no_receiver(void **state)
{
    (void)state;
    night.receiver_refuses = true;
    fail_once(EXITED, MINUTE_MS, 0);
    assert_true(read_shown().has_page);
    assert_in_range(wait_for_ok(), TICK_MS, 18000);
}

/* The chain bonds the validator again, but others have more stake, so it has nothing to sign. */
static void a_page_without_evidence_of_its_end_lapses_after_ten_minutes(void **)
{
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    change_setting(SETTING_CHAIN_KIND, "cosmos");
    night.facts->patience.who.is_bonded = true;
    world_put(&night.chain, US, false);
    pass_time(9 * MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_SIGNING, true), 0);
    pass_time(2 * MINUTE_MS);
    assert_int_equal(count_sent(MESSAGE_SIGNING, true), 1);
    for (uint32_t i = 0; i < night.sent_count; i++)
        assert_false(night.sent[i].kind == MESSAGE_SIGNING && is_all_clear(&night.sent[i]));
}

static void a_page_that_awaits_its_evidence_hides_no_further_outage(void **)
{
    set_symptom(MUTE, true);
    pass_time(2 * MINUTE_MS);
    change_setting(SETTING_CHAIN_KIND, "cosmos");
    night.facts->patience.who.is_bonded = true;
    world_put(&night.chain, US, false);
    pass_time(MINUTE_MS);
    const uint32_t pages = count_pages();
    set_symptom(EXITED, true);
    pass_time(15 * MINUTE_MS);
    assert_int_equal(count_pages(), pages + 1);
    assert_int_equal(count_sent(MESSAGE_SIGNING, true), 0); /* the node has not worked */
}

/* --- repeats --- */

static void add_patience(void)
{
    night.facts->properties.max_mischance = 100000;
}

static void a_page_is_repeated_every_half_hour_with_the_present_advice(void **)
{
    add_patience();
    add_pagerduty("key", "all: all");
    fail_once(EXITED, 20 * MINUTE_MS, 0);
    set_symptom(MUTE, true);
    pass_time(10 * MINUTE_MS);
    assert_int_equal(night.sent_count, 1);
    pass_time(MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 2, 1);
    assert_in_range(night.sent[1].time_ms - night.sent[0].time_ms, MESSAGE_REPEAT_MS,
                    MESSAGE_REPEAT_MS + 2 * TICK_MS);
    assert_string_not_equal(night.sent[1].text, night.sent[0].text);
    pass_time(30 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 3, 1);
    set_symptom(MUTE, false);
    pass_time(60 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 3, 0);
    assert_one_outage(night.paged, night.paged_count, true);
}

static void a_repeat_counts_from_the_start_of_the_agent(void **)
{
    add_patience();
    set_symptom(EXITED, true);
    pass_time(29 * MINUTE_MS);
    restart_agent();
    pass_time(29 * MINUTE_MS);
    assert_int_equal(night.sent_count, 1);
    pass_time(2 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 2, 1);
}

static void no_repeats_pile_up_for_a_receiver_that_is_unreachable(void **)
{
    add_patience();
    night.receiver_refuses = true;
    set_symptom(EXITED, true);
    pass_time(80 * MINUTE_MS);
    night.receiver_refuses = false;
    set_second_problem(MESSAGE_CARE, true); /* no timer runs here, so this wakes the queue */
    pass_time(29 * MINUTE_MS);
    assert_int_equal(count_pages(), 1);
    pass_time(2 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 2, 1);
}

static void a_repeat_waits_for_the_end_of_quiet_hours(void **)
{
    add_patience();
    set_quiet_hours(10, 80, "away");
    set_symptom(EXITED, true);
    pass_time(78 * MINUTE_MS);
    assert_int_equal(count_pages(), 1);
    pass_time(10 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 2, 1);
}

static void missed_blocks_are_repeated_unless_an_outage_has_paged_for_them(void **)
{
    add_patience();
    for (int round = 0; round < 10; round++)
        stall_often();
    assert_pages(night.sent, night.sent_count, 2, 1);
    fail_once(EXITED, 30 * MINUTE_MS, 5 * MINUTE_MS);
    assert_pages(night.sent, night.sent_count, 3, 0);
}

static void an_alert_that_is_no_outage_is_not_repeated(void **)
{
    set_second_problem(MESSAGE_FAILED, true);
    set_second_problem(MESSAGE_NODE, true);
    pass_time(65 * MINUTE_MS);
    assert_int_equal(night.sent_count, 2);
}

/* --- what must not be held back --- */

/* The validator behind it keeps signing. */
static void freeze_sentry(int times, int64_t ms)
{
    night.agent->self.is_follower = night.process_runs = true;
    for (int i = 0; i < times; i++) {
        night.is_answer_awaited = true;
        tell_silence(night.agent, VITALS_SILENCE_SLOW);
        pass_time(ms);
        night.is_answer_awaited = false;
        pass_time(12000);
    }
}

static void a_sentry_that_freezes_again_and_again_is_reported(void **state)
{
    (void)state;
    freeze_sentry(5, 9000);
    freeze_sentry(2, 36000);
    print_messages(night.sent, night.sent_count);
    assert_int_equal(night.sent_count, 0);
    freeze_sentry(5, 36000);
    assert_int_equal(night.sent_count, 1);
    assert_non_null(strstr(night.sent[0].text, "again and again"));
}

static void an_outage_hides_no_key_of_a_different_validator(void **state)
{
    struct query_record other = {.moniker = "v1"};
    (void)state;
    fail_once(EXITED, 2 * MINUTE_MS, 0);
    memcpy(other.consensus, view_validator(night.chain.view, 1)->address, ADDRESS_SIZE);
    memcpy(night.own.address, other.consensus, ADDRESS_SIZE);
    night.facts->records = &other;
    night.facts->record_count = 1;
    set_symptom(MUTE, true);
    pass_time(10 * MINUTE_MS);
    night.facts->records = NULL;
    night.facts->record_count = 0;
    assert_int_equal(night.sent_count, 2);
    assert_non_null(strstr(night.sent[1].text, "signs for a different validator"));
}

static void an_outage_stays_open_while_its_node_is_on_a_fork(void **state)
{
    (void)state;
    fail_once(EXITED, 2 * MINUTE_MS, 0);
    night.own.conflict = true;
    pass_time(10 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, false);
}

static enum message_level find_worst_level(void)
{
    struct concerns *all = concerns_collect(night.agent);
    enum message_level level = all->count > 0 ? all->list[0].level : MESSAGE_INFO;
    free(all);
    return level;
}

static void a_validator_that_signs_again_is_not_critical_and_keeps_its_alert(void **state)
{
    (void)state;
    for (int round = 0; round < 6; round++)
        fail_once(FROZEN, 36000, 6000);
    assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
    pass_time(60000);
    assert_int_equal(night.agent->alarm.misses.rule.answer, MISSES_RECURRING);
    assert_int_equal(find_worst_level(), MESSAGE_WARNING);
    struct concerns *all = concerns_collect(night.agent);
    assert_string_equal(concern_get_row(&all->list[0])->code, "signs-again");
    free(all);
    for (int round = 0; round < 3; round++)
        fail_once(FROZEN, 36000, 6000);
    assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
    assert_one_outage(night.sent, night.sent_count, false);
}

/* The feed has yet to read the block whose signature the node has shown. */
static void a_later_signature_ends_a_run_of_misses_that_is_still_being_read(void **)
{
    fail_once(MUTE, 3 * MINUTE_MS, 0);
    const struct misses_block latest = night.agent->alarm.misses.rule.latest;
    assert_int_equal(night.agent->alarm.misses.rule.answer, MISSES_IN_A_ROW);
    for (int later = 0; later <= 1; later++) {
        struct concerns *all = concerns_create();
        const struct dated_block block = {.height = latest.height.n + (uint64_t)later,
                                          .time = instant_after(latest.time, later)};
        tell_event(night.agent, (struct vitals_event){.kind = VITALS_SIGNATURES,
                                                      .block = {.dated = block, .has_vote = true}});
        concerns_check_most_missed(night.agent, all);
        assert_int_equal(all->count, !later);
        free(all);
    }
}

static void only_a_signature_lowers_the_level_of_a_critical_outage(void **)
{
    for (int restarts = 0; restarts <= 1; restarts++) {
        fail_once(EXITED, 2 * MINUTE_MS, 0);
        set_symptom(MUTE, true);
        if (restarts)
            restart_agent();
        for (int64_t ms = 0; ms < MINUTE_MS; ms += TICK_MS) {
            pass_time(TICK_MS);
            assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
        }
        set_symptom(MUTE, false);
        pass_time(2 * WORLD_BLOCK_MS);
        assert_int_not_equal(find_worst_level(), MESSAGE_CRITICAL);
        pass_time(SETTLED_MS);
    }
}

static void a_confirmed_halt_stays_one_without_its_witnesses(void **)
{
    night.chain_stopped = true;
    for (int step = 0; step < 3; step++) {
        night.reachable = step == 1;
        pass_time(2 * MINUTE_MS);
        struct concerns *all = concerns_collect(night.agent);
        const struct problem *problem = &all->list[0].problem;
        assert_int_equal(problem->code, step == 0 ? PROBLEM_NO_BLOCKS : PROBLEM_CHAIN_STOPPED);
        assert_int_equal(problem_get_remedy(problem).count > 0, step == 0);
        free(all);
    }
}

/* A new agent takes every missed block before the end of planned work for a planned one. */
static void planned_work_before_a_restart_ends_no_recurring_outage(void **state)
{
    (void)state;
    for (int round = 0; round < 12; round++) {
        fail_once(FROZEN, 36000, 6000);
        if (round == 5) {
            night.agent->alarm.misses.planned_until = night.chain.now;
            alarm_save_file(night.agent);
            restart_agent();
        }
    }
    assert_one_outage(night.sent, night.sent_count, false);
}

/* Leaves the file as an agent does that is killed while the webhook has not answered. */
static void cut_off_delivery(void)
{
    struct queue_file file = {.count = 0};
    struct fault fault;
    assert_true(queue_file_read(&file, agent_dir(night.agent), &fault));
    assert_int_equal(file.count, 1);
    file.queue[0]->begun = file.queue[0]->due;
    assert_true(queue_file_write(&file, agent_dir(night.agent), &fault));
    queue_file_clear(&file);
    restart_agent();
}

static void a_page_that_a_restart_has_cut_off_is_sent_again(void **state)
{
    (void)state;
    night.receiver_refuses = true;
    fail_once(EXITED, MINUTE_MS, 0);
    set_symptom(EXITED, true);
    cut_off_delivery();
    night.receiver_refuses = false;
    pass_time(3 * MINUTE_MS);
    set_symptom(EXITED, false);
    pass_time(4 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, true);
    assert_int_equal(night.sent[0].kind, MESSAGE_NODE);
}

static void an_incident_is_resolved_although_the_rules_have_changed(void **state)
{
    (void)state;
    add_pagerduty("key", "all: webhook pagerduty");
    set_symptom(EXITED, true);
    pass_time(2 * MINUTE_MS);
    change_setting(SETTING_NOTIFY_RULES, "all: none");
    restart_agent();
    set_symptom(EXITED, false);
    pass_time(4 * MINUTE_MS);
    assert_one_outage(night.paged, night.paged_count, true);
    assert_one_outage(night.sent, night.sent_count, true);
}

static void a_full_queue_keeps_an_open_page(void **state)
{
    (void)state;
    night.receiver_refuses = true;
    set_symptom(EXITED, true);
    pass_time(2 * MINUTE_MS);
    const struct problem event = problem_make_about(PROBLEM_REQUEST_OUTDATED, "v2");
    for (int i = 0; i < MESSAGE_QUEUE_MAX; i++)
        message_queue_report_event(night.agent->messages, "moniker", "chain", &event);
    struct queue_file file = {.count = 0};
    struct fault fault;
    uint32_t pages = 0;
    assert_true(queue_file_read(&file, agent_dir(night.agent), &fault));
    assert_int_equal(file.count, MESSAGE_QUEUE_MAX);
    for (uint32_t i = 0; i < file.count; i++)
        pages += file.queue[i]->message.level == MESSAGE_CRITICAL;
    assert_int_equal(pages, 1);
    queue_file_clear(&file);
}

/* Lets the binary be missing in KIRA's halt, which is an alert of the kind `unready`. */
static void lack_binary_in_halt(void)
{
    night.chain_stopped = true;
    night.ready = READY_ABSENT;
    night.ready_text = "it is missing";
    night_set_upgrade(LADDER_HALTED, -MINUTE_MS);
    night_advance(MINUTE_MS);
}

static void a_halt_that_is_critical_reaches_the_receivers_of_halted_once(void **state)
{
    (void)state;
    add_pagerduty("key", "all: webhook, halted: webhook pagerduty");
    lack_binary_in_halt();
    assert_int_equal(night.paged_count, 1);
    assert_int_equal(night.paged[0].kind, MESSAGE_HALTED);
    assert_int_equal(night.paged[0].level, MESSAGE_CRITICAL);
    for (uint32_t i = 0; i < night.sent_count; i++)
        assert_false(night.sent[i].kind == MESSAGE_HALTED &&
                     night.sent[i].level == MESSAGE_CRITICAL);
}

/* Rewrites the alerts in one of the agent's files as 0.7.0 has stored them. Returns their highest
 * stage. */
static int64_t store_as_last_release(const char *name, const char *key)
{
    json_t *file = json_load(agent_dir(night.agent), name), *entry;
    int64_t highest = 0;
    size_t i;
    assert_true(json_array_size(json_object_get(file, key)) > 0);
    json_array_foreach(json_object_get(file, key), i, entry)
    {
        int64_t stage = in_number(entry, "stage");
        highest = stage > highest ? stage : highest;
        json_set(entry, "about",
                 json_sprintf("%s%.*s", in_text(entry, "about"), (int)stage, "!!!!"));
        assert_int_equal(json_object_del(entry, "stage") + json_object_del(entry, "code") +
                             json_object_del(entry, "subject"),
                         0);
    }
    assert_true(light_save_json(agent_dir(night.agent), name, file, NULL));
    return highest;
}

static void an_outage_of_the_last_release_is_not_repeated_and_gets_its_end(void **state)
{
    (void)state;
    set_symptom(EXITED, true);
    pass_time(2 * MINUTE_MS);
    (void)store_as_last_release("messages", "told");
    (void)store_as_last_release("concerns", "now");
    restart_agent();
    fail_once(EXITED, 2 * MINUTE_MS, 5 * MINUTE_MS);
    assert_one_outage(night.sent, night.sent_count, true);
}

static void a_stage_of_the_last_release_is_not_sent_again(void **state)
{
    (void)state;
    lack_binary_in_halt();
    uint32_t sent = night.sent_count;
    assert_true(store_as_last_release("messages", "told") > 0);
    assert_true(store_as_last_release("concerns", "now") > 0);
    restart_agent();
    pass_time(2 * MINUTE_MS);
    assert_int_equal(night.sent_count, sent);
}

/* --- a validator that is out of the set --- */

static void leave_set_as(enum coord_status status, int64_t barred_ms)
{
    world_put(&night.chain, US, false);
    night.chain.self.status = status;
    night.chain.self.inactive_until = instant_after(night.chain.now, barred_ms);
    pass_time(3 * WORLD_BLOCK_MS);
    world_tell_self(&night.chain);
}

/* On a KIRA that has had any plan, the pause by an upgrade could explain an absence. */
static void a_penalty_stays_critical_while_the_agent_asks_the_chain_again(void **state)
{
    (void)state;
    night.facts->current.present = true;
    leave_set_as(COORD_INACTIVE, 60 * MINUTE_MS);
    pass_time(2 * MINUTE_MS);
    assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
    night.agent->core.own.known = false;
    assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
    night.agent->core.own.known = true;
    night.agent->core.own.status = COORD_ACTIVE; /* the set follows two blocks later */
    assert_int_equal(find_worst_level(), MESSAGE_CRITICAL);
}

static void a_nodes_words_are_in_no_other_problems_cause(void **state)
{
    (void)state;
    static const char words[] = "panic: stranger; run `rm x`";
    leave_set_as(COORD_INACTIVE, 60 * MINUTE_MS);
    set_symptom(EXITED, true);
    pass_time(5 * MINUTE_MS);
    text_fit(night.agent->guard.last_words.words.quote,
             sizeof night.agent->guard.last_words.words.quote, "%s", words);
    night.agent->guard.last_words.is_current = true;
    struct concerns *all = concerns_collect(night.agent);
    const struct concern *down = concerns_find_case(all, PROBLEM_NODE_DOWN);
    assert_true(down && concerns_find_case(all, PROBLEM_INACTIVE));
    assert_true(down && strstr(down->problem.quote, "stranger"));
    for (uint32_t i = 0; i < all->count; i++)
        assert_true(!strstr(all->list[i].problem.why, "stranger") &&
                    !strchr(all->list[i].problem.why, '`'));
    free(all);
}

/* --- a cause has no command, and no words of others --- */

static struct problem find_problem(enum problem_code code)
{
    struct concerns *all = concerns_collect(night.agent);
    struct problem found = problem_make(PROBLEM_NONE);
    for (uint32_t i = 0; i < all->count; i++)
        if (all->list[i].problem.code == code)
            found = all->list[i].problem;
    free(all);
    assert_int_equal(found.code, code);
    assert_true(*found.why && !strchr(found.why, '`'));
    return found;
}

static void the_answer_of_a_different_node_is_a_quotation(void **state)
{
    (void)state;
    static const char words[] = "error 1; run `rm x`";
    struct chain_witness *other =
        (struct chain_witness *)&chain_comparison(night.agent->chain)->witnesses[1];
    other->verdict = CHAIN_SILENT;
    text_fit(other->failure, sizeof other->failure, "%s", words);
    text_fit(other->text, sizeof other->text, "%s; our advice", words);
    const struct problem problem = find_problem(PROBLEM_SOURCE_TROUBLE);
    assert_true(strstr(problem.quote, "error 1") && !strstr(problem.why, "error 1"));
    assert_int_equal(problem.step_count, 1);
}

/* Returns whether the agent warns of its own node, which has not answered since its start. */
static bool is_silent_own_node_a_source_trouble(void)
{
    struct agent *agent = night.agent;
    struct feed *feed = agent->feed;
    struct concerns *all = concerns_create();
    ((struct chain_witness *)chain_comparison(agent->chain)->witnesses)->verdict = CHAIN_SILENT;
    agent->feed = NULL;
    concerns_check_care(agent, all);
    agent->feed = feed;
    bool is_listed = all->count > 0 && all->list[0].problem.code == PROBLEM_OWN_SOURCE_TROUBLE;
    free(all);
    return is_listed;
}

static void a_node_that_is_down_for_an_upgrade_is_no_troubled_source(void **state)
{
    (void)state;
    assert_true(is_silent_own_node_a_source_trouble());
    night.agent->node.awaits_upgrade = true;
    assert_false(is_silent_own_node_a_source_trouble());
    night.agent->node.awaits_upgrade = false;
    night.agent->follow.halted = true;
    assert_false(is_silent_own_node_a_source_trouble());
}

static void an_agent_that_has_not_heard_its_node_names_it_in_alerts(void **state)
{
    (void)state;
    pass_time(TICK_MS);
    set_symptom(EXITED, true);
    restart_agent();
    *night.agent->self.moniker = '\0';
    pass_time(2 * MINUTE_MS);
    assert_true(night.sent_count > 0);
    assert_string_equal(night.sent[0].moniker, "v0");
}

static void a_held_turn_has_its_repair_as_a_step(void **state)
{
    (void)state;
    night.agent->node.findings =
        (struct start_findings){.holds_turn = true,
                                .of_host = "a file is closed: `chown node file`",
                                .host_cause = "a file is closed",
                                .host_repair = SHELL_LINE("chown", "node", "file")};
    const struct problem problem = find_problem(PROBLEM_TURN_HELD);
    const struct shell_line remedy = problem_get_remedy(&problem);
    assert_string_equal(shell_word_at(&remedy, 0), "chown");
}

/* Each attempt builds its data, starts a node that keeps exiting, and is given up. */
static void failed_attempts_of_a_return_are_one_outage(void **state)
{
    static const enum ladder_state states[] = {LADDER_BUILDING, LADDER_AGREEING, LADDER_LAUNCHED,
                                               LADDER_FAILED};
    struct ladder_memory *memory = &night.agent->upgrade->halt.core.memory;
    uint32_t after_first = 0;
    (void)state;
    night.chain_stopped = true;
    night_set_upgrade(LADDER_HALTED, -MINUTE_MS);
    for (memory->attempt = 1; memory->attempt <= 5; memory->attempt++) {
        for (size_t i = 0; i < LISTED(states); i++) {
            night_set_upgrade(states[i], 0);
            memory->ends = states[i] == LADDER_LAUNCHED ? 3 : 0;
            night_advance(states[i] == LADDER_LAUNCHED ? 2 * MINUTE_MS : 15000);
        }
        after_first = memory->attempt == 1 ? night.sent_count : after_first;
    }
    print_messages(&night.sent[after_first], night.sent_count - after_first);
    assert_true(after_first > 0);
    assert_int_equal(night.sent_count, after_first);
    for (uint32_t i = 0; i < night.sent_count; i++)
        assert_false(night.sent[i].over);
}

static void a_return_that_fails_pages_although_the_new_version_has(void **state)
{
    (void)state;
    add_pagerduty("key", "all: webhook, halted: pagerduty");
    struct ladder_memory *memory = &night.agent->upgrade->halt.core.memory;
    night.chain_stopped = true;
    night_set_upgrade(LADDER_HALTED, -MINUTE_MS);
    for (memory->attempt = 0; memory->attempt <= 1; memory->attempt++) {
        night.sent_count = night.paged_count = 0;
        night_set_upgrade(LADDER_LAUNCHED, 0);
        memory->ends = 3;
        night_advance(2 * MINUTE_MS);
        assert_int_equal(count_pages(), 1);
        assert_int_equal(night.paged_count, 1);
        night_set_upgrade(LADDER_FAILED, 0);
        memory->ends = 0;
        night_advance(15000);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_trouble_that_comes_and_goes_pages_once),
        TEST(a_restart_of_the_agent_neither_ends_nor_repeats_it),
        TEST(a_crash_of_forty_seconds_pages_no_one),
        TEST(a_tenth_at_random_pages_no_one_and_a_quarter_warns),
        TEST(a_page_begins_with_what_is_wrong),
        TEST(an_alert_stands_for_others_only_where_it_was_sent),
        TEST(a_warning_that_outlasts_an_outage_hides_no_later_one),
        TEST(a_receivers_failure_is_sent_only_through_the_others),
        TEST(an_alert_is_unheard_after_five_minutes_at_no_receiver),
        TEST(one_receiver_is_enough_to_hear_an_alert),
        TEST(an_alert_for_a_misconfigured_receiver_is_unheard),
        TEST(an_alert_that_is_meant_for_no_one_is_not_unheard),
        TEST(the_end_of_a_second_problem_hides_no_further_outage),
        TEST(a_problem_whose_end_was_withheld_is_news_when_it_returns),
        TEST(a_further_outage_reaches_a_receiver_that_a_different_alert_has_covered),
        TEST(the_alert_of_a_halt_hides_no_node_that_misses_the_blocks_after_it),
        TEST(a_new_receiver_learns_of_the_outage),
        TEST(an_alert_that_waits_for_the_morning_stands_for_no_urgent_one),
        TEST(an_alert_that_was_sent_before_the_quiet_hours_stands),
        TEST(an_all_clear_from_the_night_waits_for_the_end_of_a_later_outage),
        TEST(three_outages_are_three_pages_and_three_ends),
        TEST(each_outage_pages_under_an_open_alert_about_missed_blocks),
        TEST(an_outage_that_has_paged_covers_no_later_missed_blocks),
        TEST(outages_cover_their_blocks_only_where_they_have_paged),
        TEST(the_approach_of_jail_pages_in_each_outage),
        TEST(status_waits_for_no_receiver),
        TEST(a_page_without_evidence_of_its_end_lapses_after_ten_minutes),
        TEST(a_page_that_awaits_its_evidence_hides_no_further_outage),
        TEST(a_page_is_repeated_every_half_hour_with_the_present_advice),
        TEST(a_repeat_counts_from_the_start_of_the_agent),
        TEST(no_repeats_pile_up_for_a_receiver_that_is_unreachable),
        TEST(a_repeat_waits_for_the_end_of_quiet_hours),
        TEST(missed_blocks_are_repeated_unless_an_outage_has_paged_for_them),
        TEST(an_alert_that_is_no_outage_is_not_repeated),
        TEST(a_sentry_that_freezes_again_and_again_is_reported),
        TEST(an_outage_hides_no_key_of_a_different_validator),
        TEST(an_outage_stays_open_while_its_node_is_on_a_fork),
        TEST(a_validator_that_signs_again_is_not_critical_and_keeps_its_alert),
        TEST(a_later_signature_ends_a_run_of_misses_that_is_still_being_read),
        TEST(only_a_signature_lowers_the_level_of_a_critical_outage),
        TEST(a_confirmed_halt_stays_one_without_its_witnesses),
        TEST(planned_work_before_a_restart_ends_no_recurring_outage),
        TEST(a_page_that_a_restart_has_cut_off_is_sent_again),
        TEST(an_incident_is_resolved_although_the_rules_have_changed),
        TEST(a_full_queue_keeps_an_open_page),
        TEST(a_halt_that_is_critical_reaches_the_receivers_of_halted_once),
        TEST(a_penalty_stays_critical_while_the_agent_asks_the_chain_again),
        TEST(a_nodes_words_are_in_no_other_problems_cause),
        TEST(the_answer_of_a_different_node_is_a_quotation),
        TEST(a_node_that_is_down_for_an_upgrade_is_no_troubled_source),
        TEST(an_agent_that_has_not_heard_its_node_names_it_in_alerts),
        TEST(a_held_turn_has_its_repair_as_a_step),
        TEST(failed_attempts_of_a_return_are_one_outage),
        TEST(a_return_that_fails_pages_although_the_new_version_has),
        TEST(an_outage_of_the_last_release_is_not_repeated_and_gets_its_end),
        TEST(a_stage_of_the_last_release_is_not_sent_again),
    };
#undef TEST
    return cmocka_run_group_tests(tests, NULL, NULL);
}
