/* Tests what the switch at a height has in addition for the drivers docker, systemd and command:
 * the plan's image, the record, and the decisions that follow from it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/binary/plan_image.h"
#include "node/upgrade/height.h"
#include "node/upgrade/switch_record.h"

#define DIGEST "@sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
#define OURS "ghcr.io/cosmos/gaia:v2" DIGEST
#define OTHER "localhost:5000/gaia-arm" DIGEST

static const struct height_plan plan = {"v2", 50};

static void test_forms_of_a_plans_image(void **state)
{
    static const char *const rows[][2] = {
        {"{\"image\": \"" OURS "\"}", OURS},
        {"{\"images\": {\"any\": \"" OTHER "\", \"linux/amd64\": \"" OURS "\"}}", OURS},
        {"{\"binaries\": {\"linux/amd64\": \"https://a.org/gaiad\", \"docker\": \"" OURS "\"}}",
         OURS},
        {"{\"binaries\": {\"any\": \"Docker://" OURS "\"}}", OURS},
        {" docker://" OURS "\r\n", OURS},
        {"{\"images\": {\"linux/arm64\": \"" OTHER "\"}}", ""},
        {"{\"image\": \"ghcr.io/cosmos/gaia:v2\"}", ""},
        {"{\"image\": \"gaia@sha256:e3b0\"}", ""},
        {"{\"image\": \"--privileged" DIGEST "\"}", ""},
        {"{\"image\": \"../containers/node" DIGEST "\"}", ""},
        {"{\"image\": 7, \"images\": [], \"binaries\": null}", ""},
        {"update the price feeder to " OURS, ""},
        {OURS " is the price feeder", ""},
        {"https://a.org/gaia" DIGEST, ""},
        {"", ""}};
    char image[RUNTIME_TARGET_MAX];
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(plan_image_find(rows[i][0], "linux/amd64", image), *rows[i][1] != '\0');
        assert_string_equal(image, rows[i][1]);
    }
}

static void test_record_is_read_as_it_was_saved(void **state)
{
    char dir[] = "/tmp/stagger-switch-XXXXXX";
    const struct switch_record saved = {.plan = {"V2 \"beta\"", 50},
                                        .stage = SWITCH_INSTALLING,
                                        .owes_start = true,
                                        .replaces = true,
                                        .target = OURS,
                                        .fingerprint = UINT64_MAX};
    (void)state;
    assert_non_null(mkdtemp(dir));
    assert_int_equal(switch_record_load(dir).stage, SWITCH_NONE);
    assert_true(switch_record_save(dir, &saved, NULL));
    const struct switch_record read = switch_record_load(dir);
    assert_true(switch_record_is_about(&read, &saved.plan) && switch_record_is_unfinished(&read));
    assert_true(read.owes_start && read.replaces && !read.is_requested);
    assert_string_equal(read.target, OURS);
    assert_true(read.fingerprint == UINT64_MAX);
    file_remove(dir, "owner.json");
    assert_int_equal(rmdir(dir), 0);
}

/* The stage and `replaces` decide about the backup. */
static void test_record_tells_a_retry_from_a_replacement(void **state)
{
    struct switch_record record = {.stage = SWITCH_NONE};
    (void)state;
    switch_record_begin(&record, &plan);
    switch_record_begin_install(&record, 1);
    switch_record_begin(&record, &plan);
    assert_true(record.stage == SWITCH_INSTALLING && !record.replaces);
    record.stage = SWITCH_INSTALLED;
    switch_record_begin(&record, &plan);
    assert_true(record.stage == SWITCH_STOPPING && record.replaces);
    switch_record_begin(&record, &(struct height_plan){"v2", 90});
    assert_true(record.stage == SWITCH_STOPPING && !record.replaces);
}

static void test_the_operators_latest_choice_counts(void **state)
{
    struct switch_record record = {.plan = plan, .target = "v2.1", .is_requested = true};
    (void)state;
    switch_record_begin_install(&record, 1);
    switch_record_begin_install(&record, 0); /* the Engine does not answer */
    switch_record_begin_install(&record, 1);
    assert_string_equal(record.target, "v2.1");
    switch_record_begin_install(&record, 2);
    assert_string_equal(record.target, "");
}

/* A node that is down stays so, unless it has exited by itself or the agent has stopped it. */
static void test_only_the_agents_own_stop_is_continued(void **state)
{
    struct height_machine machine = {.pause_ms = 0};
    struct height_facts facts = {.asked = plan, .there = true, .was_polled = true};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.unfinished = plan;
    facts.start_plan = &height_restart_only;
    facts.there = false; /* and the old version is not started in its place */
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.there = true;
    facts.was_polled = false;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.was_polled = true;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
}

static void test_starts_and_restarts_install_nothing(void **state)
{
    struct height_machine machine = {.pause_ms = 0};
    struct height_facts facts = {.start_plan = &plan};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_START);
    facts = (struct height_facts){.restart_plan = &plan, .keeps_version = true};
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_RESTART);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms_of_a_plans_image),
        cmocka_unit_test(test_record_is_read_as_it_was_saved),
        cmocka_unit_test(test_record_tells_a_retry_from_a_replacement),
        cmocka_unit_test(test_the_operators_latest_choice_counts),
        cmocka_unit_test(test_only_the_agents_own_stop_is_continued),
        cmocka_unit_test(test_starts_and_restarts_install_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
