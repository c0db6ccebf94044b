/* The edges of coord/GROUP.md that the search of small groups (tests/model/group_search.c) does not
 * reach. This node is member 0 of three, and all clocks agree. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "coord/group.h"

#define SECOND_MS 1000
#define SLOT_S 180
#define TRIAL_S 300
#define ROTATION_S (3 * SLOT_S)

struct scene {
    struct group_watch group;
    struct instant now;
    uint64_t height;
    bool has_halted;
    enum group_health claims[3];
    uint64_t lags[3];
    bool has_no_date;
};

static void pass_seconds(struct scene *scene, int seconds)
{
    for (int second = 0; second < seconds; second++) {
        scene->now.ms += SECOND_MS;
        scene->height += !scene->has_halted;
        group_see_chain(&scene->group, height_at(scene->height), scene->now);
        for (uint32_t i = 0; i < 3; i++) {
            const struct group_look look = {.asked = scene->now,
                                            .answered = scene->now,
                                            .claim = scene->claims[i],
                                            .height = {scene->height - scene->lags[i]},
                                            .date = {scene->has_no_date ? 0 : scene->now.ms}};
            group_see_member(&scene->group, i, &look);
            if (i == 0)
                group_see_member(&scene->group, GROUP_OWN, &look);
        }
    }
}

/* Returns a group that has been steady for a while, at the start of this node's slot. */
static struct scene make_steady_scene(void)
{
    const struct group_terms terms =
        group_make_terms(3, 1, SLOT_S * SECOND_MS, TRIAL_S * SECOND_MS);
    struct scene scene = {.now = {ROTATION_S * SECOND_MS},
                          .height = 1000,
                          .claims = {GROUP_IN_SYNC, GROUP_IN_SYNC, GROUP_IN_SYNC}};
    group_init(&scene.group, &terms, scene.now);
    scene.group.self = 0;
    pass_seconds(&scene, ROTATION_S);
    return scene;
}

static struct group_answer decide_now(const struct scene *scene, struct group_request request)
{
    request.now = request.clock = request.since = request.repeated = scene->now;
    return group_decide(&scene->group, &request);
}

static enum group_reason decide_restart(const struct scene *scene)
{
    return decide_now(scene, (struct group_request){.installs = false}).reason;
}

static void test_the_default_slot_is_as_the_page_says(void **state)
{
    const struct group_terms terms = make_steady_scene().group.terms;
    (void)state;
    assert_int_equal(terms.window_ms, 60000);
    assert_int_equal(terms.stop_ms, 110000);
    assert_int_equal(terms.skew_ms, 5000);
}

static void test_a_closed_window_says_when_the_next_one_opens(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    pass_seconds(&scene, 59);
    assert_int_equal(decide_restart(&scene), GROUP_GO);
    pass_seconds(&scene, 1);
    const struct group_answer answer = decide_now(&scene, (struct group_request){.installs = true});
    assert_int_equal(answer.reason, GROUP_WAIT_SLOT);
    assert_int_equal(answer.wait_ms, (ROTATION_S - 60) * SECOND_MS);
}

static void test_only_the_halt_of_an_upgrade_overrules_the_group(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    scene.has_halted = true;
    scene.claims[1] = scene.claims[2] = GROUP_CLOSED;
    pass_seconds(&scene, 2 * ROTATION_S);
    assert_int_equal(decide_restart(&scene), GROUP_WAIT_KEEP);
    assert_int_equal(decide_now(&scene, (struct group_request){.is_for_halt = true}).reason,
                     GROUP_GO_UPGRADE);
}

static void test_two_blocks_are_a_lag_once_no_more_come(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    scene.lags[1] = 2;
    scene.lags[2] = 1;
    pass_seconds(&scene, 30);
    assert_true(group_is_steady(&scene.group, 1, scene.now));
    scene.has_halted = true;
    pass_seconds(&scene, 15);
    assert_false(group_is_steady(&scene.group, 1, scene.now));
    assert_true(group_is_steady(&scene.group, 2, scene.now));
}

static void test_a_node_that_does_not_answer_is_not_proven_unhealthy_at_once(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    scene.claims[0] = GROUP_SILENT;
    scene.claims[1] = scene.claims[2] = GROUP_CLOSED;
    pass_seconds(&scene, 15);
    assert_int_equal(decide_restart(&scene), GROUP_WAIT_KEEP);
    pass_seconds(&scene, 1);
    assert_int_equal(decide_restart(&scene), GROUP_GO_UNHEALTHY);
}

static void test_a_clock_that_is_not_known_is_waited_for(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    scene.has_no_date = true;
    pass_seconds(&scene, 1);
    assert_int_equal(decide_restart(&scene), GROUP_WAIT_CLOCK);
}

static void test_a_request_after_a_loss_does_not_wait_for_that_member(void **state)
{
    struct scene scene = make_steady_scene();
    struct group_request request = {.installs = true, .repeated = scene.now};
    (void)state;
    scene.claims[1] = GROUP_CLOSED;
    pass_seconds(&scene, 2 * ROTATION_S);
    request.now = request.clock = scene.now;
    assert_int_equal(group_decide(&scene.group, &request).reason, GROUP_WAIT_SUSPECT);
    assert_int_equal(decide_now(&scene, request).reason, GROUP_GO);
}

/* Lets member 1 be down for a minute in this way, and then in sync for `up_s`. */
static void restart_member(struct scene *scene, enum group_health down, int up_s)
{
    scene->claims[1] = down;
    pass_seconds(scene, 60);
    scene->claims[1] = GROUP_IN_SYNC;
    pass_seconds(scene, up_s);
}

static bool suspects_rollback(const struct scene *scene, struct instant asked, bool installs)
{
    const struct group_request request = {
        .now = scene->now, .clock = scene->now, .repeated = asked, .installs = installs};
    return group_decide(&scene->group, &request).reason == GROUP_WAIT_RELAPSE;
}

static void test_a_rollback_holds_a_version_back_until_it_is_requested_again(void **state)
{
    struct scene scene = make_steady_scene();
    const struct instant asked = scene.now;
    (void)state;
    restart_member(&scene, GROUP_CLOSED, 30);
    restart_member(&scene, GROUP_CLOSED, 2 * ROTATION_S);
    assert_true(suspects_rollback(&scene, asked, true));
    assert_false(suspects_rollback(&scene, asked, false));
    assert_false(suspects_rollback(&scene, scene.now, true));
}

static void test_other_restarts_are_not_taken_for_a_rollback(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    restart_member(&scene, GROUP_CLOSED, 30); /* before the request */
    struct instant asked = scene.now;
    restart_member(&scene, GROUP_CLOSED, 30);
    restart_member(&scene, GROUP_SILENT, TRIAL_S + 1); /* it is slow to answer */
    restart_member(&scene, GROUP_CLOSED, 30);          /* it was steady in between */
    assert_false(suspects_rollback(&scene, asked, true));
    for (int crash = 0; crash < 20; crash++) { /* it has kept crashing since long before */
        asked = crash == 15 ? scene.now : asked;
        restart_member(&scene, GROUP_CLOSED, 5);
    }
    assert_false(suspects_rollback(&scene, asked, true));
}

static void test_a_lost_validator_holds_only_the_sentry_that_it_might_use(void **state)
{
    struct scene scene = make_steady_scene();
    struct group_member *own = &scene.group.members[0], *validator = &scene.group.members[2];
    (void)state;
    validator->is_validator = validator->is_identified = true;
    scene.claims[2] = GROUP_SILENT;
    pass_seconds(&scene, 2 * ROTATION_S);
    assert_int_equal(decide_restart(&scene), GROUP_WAIT_PEERS);
    own->peers_asked = scene.now;
    own->peers = 1u << 2;
    assert_int_equal(decide_restart(&scene), GROUP_WAIT_PEERS);
    own->peers = 0;
    assert_int_equal(decide_restart(&scene), GROUP_GO);
}

static void test_settings_that_cannot_work_are_named(void **state)
{
    struct scene scene = make_steady_scene();
    (void)state;
    scene.group.members[1].is_validator = scene.group.members[2].is_validator = true;
    assert_int_equal(decide_restart(&scene), GROUP_TOO_SMALL);
    scene.group.self = GROUP_NOBODY;
    assert_int_equal(decide_restart(&scene), GROUP_NOT_LISTED);
    scene.group.twin = 1;
    assert_int_equal(decide_restart(&scene), GROUP_LISTED_TWICE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_default_slot_is_as_the_page_says),
        cmocka_unit_test(test_a_closed_window_says_when_the_next_one_opens),
        cmocka_unit_test(test_only_the_halt_of_an_upgrade_overrules_the_group),
        cmocka_unit_test(test_two_blocks_are_a_lag_once_no_more_come),
        cmocka_unit_test(test_a_node_that_does_not_answer_is_not_proven_unhealthy_at_once),
        cmocka_unit_test(test_a_clock_that_is_not_known_is_waited_for),
        cmocka_unit_test(test_a_request_after_a_loss_does_not_wait_for_that_member),
        cmocka_unit_test(test_a_rollback_holds_a_version_back_until_it_is_requested_again),
        cmocka_unit_test(test_other_restarts_are_not_taken_for_a_rollback),
        cmocka_unit_test(test_a_lost_validator_holds_only_the_sentry_that_it_might_use),
        cmocka_unit_test(test_settings_that_cannot_work_are_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
