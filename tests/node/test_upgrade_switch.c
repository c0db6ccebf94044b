/* Tests what the switch at a height has in addition for the drivers docker, systemd and command:
 * the plan's image, and the decisions that follow from the record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/binary/plan_image.h"
#include "node/upgrade/height.h"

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

/* A node that is down stays so, unless it has exited by itself or the agent has stopped it. */
static void test_only_the_agents_own_stop_is_continued(void **state)
{
    struct height_machine machine = {.pause_ms = 0};
    struct height_facts facts = {.asked = plan, .there = true, .was_polled = true};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.unfinished = plan;
    facts.needs_start = true;
    facts.there = false; /* and the old version is not started in its place */
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.there = true;
    facts.was_polled = false;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.was_polled = true;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
    facts.was_polled = false;
    facts.node = HEIGHT_NODE_ENDS;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
}

static void test_an_owed_start_installs_nothing(void **state)
{
    struct height_machine machine = {.pause_ms = 0};
    struct height_facts facts = {.needs_start = true};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_START);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_forms_of_a_plans_image),
        cmocka_unit_test(test_only_the_agents_own_stop_is_continued),
        cmocka_unit_test(test_an_owed_start_installs_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
