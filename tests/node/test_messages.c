/* Tests the messages to operators: escaping for each receiver, the quiet hours, and the file that
 * records what was sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>
#include <jansson.h>

#include "node/notify/queue_file.h"

#define MINUTE INT64_C(60000)
#define LISTED(array) (sizeof(array) / sizeof *(array))

/* Returns a sanitized message about a failed turn, with this sender and text. */
static struct message make_message(const char *who, const char *text)
{
    struct message message = {.kind = MESSAGE_FAILED, .level = MESSAGE_ERROR, .time_ms = 1};
    snprintf(message.id, sizeof message.id, "a-1");
    snprintf(message.began, sizeof message.began, "a-1");
    snprintf(message.moniker, sizeof message.moniker, "%s", who);
    snprintf(message.text, sizeof message.text, "%s", text);
    message_sanitize(&message);
    return message;
}

/* Formats the message for this kind of receiver, and asserts the string at `key` of the JSON
 * body. */
static void assert_body_field(const struct message *message, enum receiver_type shape,
                              const char *key, const char *expected)
{
    char *body = message_format_body(message, shape, "to");
    json_t *object = json_loads(body, 0, NULL);
    assert_non_null(object);
    assert_string_equal(json_string_value(json_object_get(object, key)), expected);
    json_decref(object);
    free(body);
}

static void markup_and_control_characters_are_neutralized(void **state)
{
    (void)state;
    const struct message message =
        make_message("a\x1b[2J\xff<b>", "x\ny & `z` \xe2\x80\xae \xd0\x96 <!channel>");
    assert_body_field(&message, RECEIVER_MATRIX, "body",
                      "a?[2J?<b>: x?y & `z` ? \xd0\x96 <!channel>");
    assert_body_field(&message, RECEIVER_SLACK, "text",
                      "a?[2J?&lt;b&gt;: x?y &amp; `z` ? \xd0\x96 &lt;!channel&gt;");
    assert_body_field(&message, RECEIVER_DISCORD, "content",
                      "```\na?[2J?<b>: x?y & 'z' ? \xd0\x96 <!channel>\n```");
}

/* Telegram finds @names in any text, so they are broken up. An image or an email address is not a
 * mention, and stays as it can be typed. */
static void nobody_is_mentioned(void **state)
{
    (void)state;
    const struct message message = make_message("@all", "(@bob) a/b@sha256:ab x@y.org");
    assert_body_field(&message, RECEIVER_TELEGRAM, "text",
                      "@\xe2\x81\xa0"
                      "all: (@\xe2\x81\xa0"
                      "bob) a/b@sha256:ab x@y.org");
}

/* The delay doubles with each retry, unless the receiver asks for a longer one. */
static void retry_delay_doubles_up_to_limit(void **state)
{
    int64_t pause_ms = 0;
    (void)state;
    assert_int_equal(message_queue_next_backoff_ms(&pause_ms, 0), MESSAGE_RETRY_MS);
    assert_int_equal(message_queue_next_backoff_ms(&pause_ms, 60 * MINUTE), 60 * MINUTE);
    assert_int_equal(message_queue_next_backoff_ms(&pause_ms, 1), 4 * MESSAGE_RETRY_MS);
    for (int i = 0; i < 10; i++)
        (void)message_queue_next_backoff_ms(&pause_ms, 0);
    assert_int_equal(message_queue_next_backoff_ms(&pause_ms, 0), MESSAGE_RETRY_MAX_MS);
}

/* A text of the maximum length, cut inside a character, still gives valid JSON within each
 * receiver's limit. */
static void long_text_fits(void **state)
{
    char text[2 * MESSAGE_TEXT_MAX + 2] = "x";
    (void)state;
    for (size_t i = 1; i + 2 < sizeof text; i += 2)
        memcpy(text + i, "\xd0\x96", 3);
    const struct message message = make_message(text, text);
    for (enum receiver_type shape = 0; shape < RECEIVER_COMMAND; shape++) {
        char *body = message_format_body(&message, shape, "to");
        json_t *object = json_loads(body, 0, NULL);
        assert_non_null(object);
        if (shape == RECEIVER_DISCORD)
            assert_true(json_string_length(json_object_get(object, "content")) <= 2000);
        if (shape == RECEIVER_PAGERDUTY)
            assert_true(json_string_length(json_object_get(json_object_get(object, "payload"),
                                                           "summary")) <= 1024);
        json_decref(object);
        free(body);
    }
}

static void quiet_hours_delay_only_non_urgent_messages(void **state)
{
    static const struct {
        int32_t from, to;
        int64_t minute, left;
    } cases[] = {
        {1320, 420, 1319, 0},  {1320, 420, 1320, 540}, {1320, 420, 0, 420}, {1320, 420, 419, 1},
        {1320, 420, 420, 0},   {60, 120, 60, 60},      {60, 120, 59, 0},    {60, 120, 120, 0},
        {1320, 1440, 1439, 1}, {0, 1440, 0, 1440},     {0, 0, 5, 0},
    };
    (void)state;
    for (size_t i = 0; i < LISTED(cases); i++) {
        const struct receivers receivers = {.quiet_from_min = cases[i].from,
                                            .quiet_to_min = cases[i].to,
                                            .urgent = 1u << MESSAGE_AWAY};
        int64_t now_ms = cases[i].minute * MINUTE + 30 * 1440 * MINUTE;
        const struct message vote = {.kind = MESSAGE_VOTE, .level = MESSAGE_ERROR},
                             away = {.kind = MESSAGE_AWAY};
        assert_int_equal(receivers_get_quiet_delay_ms(&receivers, &vote, now_ms),
                         cases[i].left * MINUTE);
        assert_int_equal(receivers_get_quiet_delay_ms(&receivers, &away, now_ms), 0);
        struct receivers by_level = receivers;
        by_level.by_level = true;
        assert_int_equal(receivers_get_quiet_delay_ms(&by_level, &vote, now_ms), 0);
        assert_int_equal(receivers_get_quiet_delay_ms(&by_level, &away, now_ms), 0);
    }
}

static void errors_are_urgent_by_default(void **state)
{
    (void)state;
    const struct message error = {.kind = MESSAGE_VOTE, .level = MESSAGE_ERROR};
    struct settings *settings = settings_create();
    struct receivers receivers;
    struct fault fault;
    assert_true(settings_read_flag(settings, SETTING_NOTIFY_QUIET, "00:00-23:00", &fault));
    (void)receivers_read(&receivers, settings);
    assert_int_equal(receivers_get_quiet_delay_ms(&receivers, &error, 0), 0);
    assert_true(settings_read_flag(settings, SETTING_NOTIFY_URGENT, "away", &fault));
    (void)receivers_read(&receivers, settings);
    assert_int_equal(receivers_get_quiet_delay_ms(&receivers, &error, 0), 23 * 60 * MINUTE);
    settings_destroy(&settings);
}

/* --- the file --- */

static char folder[] = "/tmp/stagger-messages-XXXXXX";

static void write_messages_file(const char *text)
{
    char path[sizeof folder + 16];
    snprintf(path, sizeof path, "%s/messages", folder);
    (void)unlink(path);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(chmod(path, 0600), 0);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static void file_survives_write_and_read(void **state)
{
    struct queue_file file, again;
    struct fault fault;
    (void)state;
    assert_true(queue_file_read(&file, folder, &fault)); /* there is none */
    file.next = 7;
    file.told.entries[file.told.count++] = (struct reported_concern){.kind = MESSAGE_FROZEN,
                                                                     .id = "a-3",
                                                                     .about = "x \"y\"",
                                                                     .code = PROBLEM_TURNS_FROZEN,
                                                                     .stage = 2,
                                                                     .subject = "z"};
    file.queue[file.count++] = malloc(sizeof **file.queue);
    *file.queue[0] = (struct queued_message){.message = make_message("<m>", "text"),
                                             .due = 1u << RECEIVER_SLACK | 1u << RECEIVER_MATRIX,
                                             .begun = 1u << RECEIVER_SLACK};
    assert_true(queue_file_write(&file, folder, &fault));
    assert_true(queue_file_read(&again, folder, &fault));
    assert_string_equal(again.name, file.name);
    assert_int_equal(again.next, 7);
    assert_memory_equal(again.told.entries, file.told.entries, sizeof file.told.entries);
    assert_int_equal(again.count, 1);
    assert_string_equal(json_string_value(json_object_get(again.queue[0]->message.problem, "code")),
                        "step-failed"); /* none was stored, so it is the first of its kind */
    json_decref(again.queue[0]->message.problem);
    again.queue[0]->message.problem = NULL;
    assert_memory_equal(again.queue[0], file.queue[0], sizeof **file.queue);
    queue_file_clear(&file);
    queue_file_clear(&again);
}

/* A file of version 1 is read as it was released, and with what a later release might add. */
static void file_with_unknown_fields_is_read(void **state)
{
    struct queue_file file;
    struct fault fault;
    (void)state;
    write_messages_file(
        "{\"version\":1,\"name\":\"n\",\"next\":5,\"new\":{},\"told\":[{\"kind\":\"halted\","
        "\"id\":\"n-2\",\"about\":\"v2\","
        "\"once\":false},{\"kind\":\"flood\"}],\"queue\":[{\"kind\":\"halted\",\"id\":\"n-2\","
        "\"began\":\"n-2\",\"level\":"
        "\"warning\",\"over\":false,\"time_ms\":5,\"who\":\"a\",\"chain_id\":\"c\",\"text\":\"t\","
        "\"due\":[\"pigeon\",\"slack\"],"
        "\"begun\":[]},{\"kind\":\"halted\",\"due\":[\"pigeon\"]},7]}");
    assert_true(queue_file_read(&file, folder, &fault));
    assert_int_equal(file.told.count, 1);
    assert_int_equal(file.told.entries[0].kind, MESSAGE_HALTED);
    assert_string_equal(file.told.entries[0].about, "v2");
    assert_int_equal(file.count, 1);
    assert_int_equal(file.queue[0]->due, 1u << RECEIVER_SLACK);
    assert_int_equal(file.queue[0]->message.level, MESSAGE_WARNING);
    queue_file_clear(&file);
}

static void damaged_file_is_replaced_by_empty_state(void **state)
{
    static const char *const texts[] = {
        "",
        "{",
        "[]",
        "{\"version\":2,\"name\":\"n\",\"next\":5,\"told\":[],\"queue\":[]}",
        "{\"version\":1,\"name\":\"\",\"next\":5,\"told\":[],\"queue\":[]}",
        "{\"version\":1,\"name\":\"n\",\"next\":0,\"told\":[],\"queue\":[]}",
        "{\"version\":1,\"name\":\"n\",\"next\":5,\"told\":7,\"queue\":[]}",
    };
    (void)state;
    for (size_t i = 0; i < LISTED(texts); i++) {
        struct queue_file file;
        struct fault fault;
        write_messages_file(texts[i]);
        assert_false(queue_file_read(&file, folder, &fault));
        assert_int_equal(file.next, 1); /* a new one */
        assert_int_equal(file.count, 0);
        assert_int_equal(strlen(file.name), 12);
    }
}

static int make_folder(void **state)
{
    (void)state;
    return mkdtemp(folder) ? 0 : -1;
}

static int remove_folder(void **state)
{
    char path[sizeof folder + 16];
    (void)state;
    snprintf(path, sizeof path, "%s/messages", folder);
    (void)unlink(path);
    return rmdir(folder);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(markup_and_control_characters_are_neutralized),
        cmocka_unit_test(long_text_fits),
        cmocka_unit_test(nobody_is_mentioned),
        cmocka_unit_test(retry_delay_doubles_up_to_limit),
        cmocka_unit_test(quiet_hours_delay_only_non_urgent_messages),
        cmocka_unit_test(errors_are_urgent_by_default),
        cmocka_unit_test(file_survives_write_and_read),
        cmocka_unit_test(file_with_unknown_fields_is_read),
        cmocka_unit_test(damaged_file_is_replaced_by_empty_state),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
