/* The requests outlast the agent in owner.json, and a damaged file costs only what is damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/state/state.h"
#include "node/base/record_file.h"
#include "node/base/json_value.h"

#define FOLDER "/tmp/stagger-requests-XXXXXX"
#define NAME "owner.json"

static char folder[sizeof FOLDER];
static struct settings *settings;
static struct agent *agent;

static int create_agent(void **state)
{
    struct fault fault;
    (void)state;
    memcpy(folder, FOLDER, sizeof folder);
    assert_non_null(mkdtemp(folder));
    settings = settings_create();
    assert_true(settings_read_flag(settings, SETTING_AGENT_DIR, folder, &fault));
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings;
    return 0;
}

static int destroy_agent(void **state)
{
    (void)state;
    file_remove(folder, NAME);
    free(agent);
    settings_destroy(&settings);
    return rmdir(folder);
}

static void load_from(const char *text)
{
    struct fault fault;
    assert_true(file_save(folder, NAME, text, strlen(text), &fault));
    agent_load_record(agent);
}

static uint64_t accept_request(enum request_owner owner, enum request_kind kind,
                               const char *version, bool needs_turn)
{
    struct request wanted = {.owner = owner, .kind = kind, .needs_turn = needs_turn};
    snprintf(wanted.version, sizeof wanted.version, "%s", version);
    uint64_t id = requests_accept(&agent->owner.requests, &wanted);
    agent_save_record(agent);
    return id;
}

static int64_t read_part(enum record_part part)
{
    json_t *value = record_load_part(folder, part);
    int64_t height = in_number(value, "height");
    json_decref(value);
    return height;
}

static void save_part(enum record_part part, int height)
{
    assert_true(record_save_part(folder, part, json_pack("{s:i}", "height", height), NULL));
}

static void an_earlier_file_counts_until_its_part_is_saved(void **state)
{
    (void)state;
    save_part(RECORD_AGREED, 100);
    assert_true(json_save(folder, "agreed.json", json_pack("{s:i}", "height", 200), NULL));
    save_part(RECORD_HEIGHT, 300);
    assert_int_equal(read_part(RECORD_AGREED), 200);
    save_part(RECORD_AGREED, 400);
    assert_null(json_load(folder, "agreed.json"));
    assert_int_equal(read_part(RECORD_AGREED), 400);
    assert_int_equal(read_part(RECORD_HEIGHT), 300);
}

static void an_earlier_text_moves_into_the_record(void **state)
{
    char text[32];
    (void)state;
    assert_true(file_save(folder, "turn-backup", "first", 5, NULL));
    record_load_text(folder, RECORD_BACKUP, text, sizeof text);
    assert_string_equal(text, "first");
    assert_true(record_save_part(folder, RECORD_BACKUP, json_string("second"), NULL));
    record_load_text(folder, RECORD_BACKUP, text, sizeof text);
    assert_string_equal(text, "second");
    record_load_text(folder, RECORD_CONFIRMED, text, sizeof text);
    assert_string_equal(text, "");
}

static void a_lost_part_stays_damaged_until_it_is_saved(void **state)
{
    (void)state;
    load_from("{\"version\":1,\"agreed\":{");
    save_part(RECORD_TRIAL, 1);
    assert_true(record_load_part(folder, RECORD_AGREED) == json_false());
    assert_true(record_save_part(folder, RECORD_AGREED, NULL, NULL));
    assert_null(record_load_part(folder, RECORD_AGREED));
}

static void eras_outlast_the_agent(void **state)
{
    (void)state;
    era_note_version(&agent->owner.versions, UINT64_MAX, 0);
    agent->owner.requests.has_changed = era_note_version(&agent->owner.versions, 0, 500);
    agent->owner.versions.watch = (struct era_watch){1, 2, UINT64_MAX, 4, 5, true};
    agent_save_record(agent);
    agent->owner = (struct owner_record){.owes_start = false};
    agent_load_record(agent);
    assert_true(era_has_ended_for(&agent->owner.versions, UINT64_MAX));
    const struct era_watch *watch = &agent->owner.versions.watch;
    assert_true(watch->since == 1 && watch->height == 2 && watch->app_version == UINT64_MAX);
    assert_true(watch->early == 4 && watch->executed == 5);
}

static void owner_and_outcome_outlast_the_agent(void **state)
{
    (void)state;
    uint64_t first = accept_request(REQUEST_OF_PLAN, REQUEST_INSTALL, "v \"2\"", true);
    uint64_t second = accept_request(REQUEST_OF_AGREED_HEIGHT, REQUEST_INSTALL, "v3", true);
    agent_load_record(agent);
    assert_int_equal(requests_find_latest(&agent->owner.requests, "v \"2\"")->id, first);
    assert_int_equal(requests_find(&agent->owner.requests, first)->stage, REQUEST_REPLACED);
    assert_true(requests_withdraw(&agent->owner.requests, REQUEST_OF_AGREED_HEIGHT));
    assert_true(accept_request(REQUEST_OF_OPERATOR, REQUEST_RETURN, "v1", false) > second);
}

static void a_request_keeps_its_plan(void **state)
{
    (void)state;
    uint64_t id = accept_request(REQUEST_OF_PLAN, REQUEST_INSTALL, "v2", true);
    agent_load_record(agent);
    assert_int_equal(requests_find(&agent->owner.requests, id)->plan, 0);
    requests_assign_plan(&agent->owner.requests, "v2", UINT64_MAX);
    agent_save_record(agent);
    agent_load_record(agent);
    assert_int_equal(requests_find(&agent->owner.requests, id)->plan, UINT64_MAX);
}

static void a_failed_write_is_repeated(void **state)
{
    (void)state;
    assert_int_equal(rmdir(folder), 0);
    accept_request(REQUEST_OF_OPERATOR, REQUEST_INSTALL, "v2", true);
    assert_int_equal(mkdir(folder, 0700), 0);
    agent_save_record(agent);
    agent_load_record(agent);
    assert_non_null(requests_find_latest(&agent->owner.requests, "v2"));
}

static void what_cannot_be_read_is_left_out(void **state)
{
    (void)state;
    load_from("{\"version\":1,\"requests\":[{\"id\":");
    assert_int_equal(agent->owner.requests.count, 0);
    load_from(
        "{\"version\":1,\"owner\":{\"requests\":[7,"
        "{\"id\":2,\"owner\":\"plan\",\"kind\":\"install\",\"target\":\"v2\",\"stage\":\"failed\"},"
        "{\"id\":2,\"owner\":\"plan\",\"kind\":\"install\",\"target\":\"v2\",\"stage\":\"done\"},"
        "{\"id\":3,\"owner\":\"ladder\",\"kind\":\"install\",\"target\":\"v2\","
        "\"stage\":\"done\"}]}}");
    assert_int_equal(agent->owner.requests.count, 1);
    assert_int_equal(requests_find_latest(&agent->owner.requests, "v2")->stage, REQUEST_FAILED);
}

int main(void)
{
#define WITH_AGENT(name) cmocka_unit_test_setup_teardown(name, create_agent, destroy_agent)
    const struct CMUnitTest tests[] = {
        WITH_AGENT(owner_and_outcome_outlast_the_agent),
        WITH_AGENT(an_earlier_file_counts_until_its_part_is_saved),
        WITH_AGENT(a_lost_part_stays_damaged_until_it_is_saved),
        WITH_AGENT(an_earlier_text_moves_into_the_record),
        WITH_AGENT(eras_outlast_the_agent),
        WITH_AGENT(a_request_keeps_its_plan),
        WITH_AGENT(a_failed_write_is_repeated),
        WITH_AGENT(what_cannot_be_read_is_left_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
