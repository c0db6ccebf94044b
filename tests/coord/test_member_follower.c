/* Tests the turns of a node that is not a validator, on every kind of chain: it is stopped only by
 * a permit or by force, sends nothing, and is done when it is in sync. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "tests/coord/member_world.h"

#define LONG_BLOCKS 80 /* after which a validator that signs nothing would need no permit */

static struct member_world world;

static int close_world(void **state)
{
    (void)state;
    world_close(&world);
    return 0;
}

/* Starts a world whose own node has been outside of the set for long. */
static struct member_world *begin_follower(enum chain_kind chain)
{
    struct world_setup setup = world_usual();
    setup.chain = chain;
    setup.policy.is_follower = true;
    struct member_world *w = world_begin(&world, &setup);
    world_put(w, US, false);
    world_blocks(w, LONG_BLOCKS);
    return w;
}

static void grant_permit(struct member_world *w)
{
    world_event(w, (struct coord_event){.kind = EVENT_PERMIT});
}

static void a_restart_waits_for_its_permit_and_sends_nothing(void **state)
{
    (void)state;
    for (enum chain_kind chain = CHAIN_KIRA; chain <= CHAIN_OPEN; chain++) {
        struct member_world *w = begin_follower(chain);
        world_command(w, COMMAND_REBOOT, WORLD_WORK_MS);
        world_blocks(w, LONG_BLOCKS);
        assert_int_equal(world_state(w), COORD_WAITING);
        assert_int_equal(w->reinits, 0);
        grant_permit(w);
        world_until(w, COORD_DONE);
        assert_int_equal(w->reinits, 1);
        assert_int_equal(w->send_count, 0);
        assert_true(w->node.up);
    }
}

static void a_maintenance_keeps_the_node_down_until_it_is_ended(void **state)
{
    (void)state;
    for (enum chain_kind chain = CHAIN_KIRA; chain <= CHAIN_OPEN; chain++) {
        struct member_world *w = begin_follower(chain);
        world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
        assert_true(w->node.up);
        grant_permit(w);
        world_kill(w);
        world_start(w, JOURNAL_KEPT);
        world_blocks(w, LONG_BLOCKS);
        assert_false(w->node.up);
        world_command(w, COMMAND_UNPAUSE, 0);
        world_until(w, COORD_DONE);
        assert_true(w->node.up);
        assert_int_equal(w->send_count, 0);
    }
}

static void a_hold_overrules_a_permit_and_force_overrules_both(void **state)
{
    (void)state;
    struct member_world *w = begin_follower(CHAIN_KIRA);
    world_command(w, COMMAND_HOLD, 0);
    world_command(w, COMMAND_PAUSE, WORLD_WORK_MS);
    grant_permit(w);
    assert_true(w->node.up);
    world_command(w, COMMAND_FORCE, WORLD_WORK_MS);
    assert_false(w->node.up);
    assert_int_equal(w->send_count, 0);
}

static void an_alert_protects_only_a_node_that_works(void **state)
{
    (void)state;
    struct member_world *w = begin_follower(CHAIN_DCL);
    w->setup.policy.hours_from_min = w->setup.policy.hours_to_min = COORD_HOURS_NONE;
    assert_int_equal(coord_may_stop(&w->core, w->view), REASON_ALERT);
    w->core.node.reachable = false;
    assert_int_equal(coord_may_stop(&w->core, w->view), REASON_NONE);
}

/* The view is shared, and continues while a member sleeps. Its host can ask at any time. */
static void a_member_that_lags_behind_the_view_may_not_stop(void **state)
{
    (void)state;
    struct member_world *w = begin_follower(CHAIN_OPEN);
    struct coord_policy policy = w->setup.policy;
    struct coord validator = w->core;
    policy.is_follower = false;
    validator.policy = &policy;
    world_put(w, US, true);
    world_blocks(w, VIEW_BLOCKS_KEPT);
    assert_int_equal(coord_may_stop(&validator, w->view), REASON_CATCHING_UP);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_restart_waits_for_its_permit_and_sends_nothing, close_world),
        cmocka_unit_test_teardown(a_maintenance_keeps_the_node_down_until_it_is_ended, close_world),
        cmocka_unit_test_teardown(a_hold_overrules_a_permit_and_force_overrules_both, close_world),
        cmocka_unit_test_teardown(an_alert_protects_only_a_node_that_works, close_world),
        cmocka_unit_test_teardown(a_member_that_lags_behind_the_view_may_not_stop, close_world),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
