/* Tests the state machine for an upgrade at a height in a small simulated world: a chain that
 * reaches the plan's height, a node, its cosmovisor folders, and an agent that crashes after any
 * one or two of its effects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "coord/owner.h"
#include "node/home/upgrade_info.h"
#include "node/upgrade/height.h"

#define PLAN 50
#define TICK_MS 1000
#define TICKS_MAX 600
#define POINTS_MAX 24

struct world {
    /* The node. */
    bool up, new_runs, exited; /* new_runs: with the new binary; exited: by itself */
    uint64_t stored, applied;
    /* The disk. */
    bool has_info_file, current_new, has_backup, has_binary;
    bool writes_no_info; /* the node cannot write upgrade-info.json */
    /* It writes no such file here, and its chain continues without it and forgets the plan. */
    bool elsewhere;
    bool skips;      /* it is configured to skip the upgrade */
    uint32_t killed; /* ticks for which it is down before the height, while the chain continues */
    int64_t answered_ms;
    uint32_t binary_tick; /* the tick at which the new binary appears */
    uint32_t refusals;    /* how many installations fail first */
    /* The agent. */
    struct height_machine machine;
    struct owner_record owner;
    int64_t now_ms;
    uint32_t points, crash_at[2]; /* the crash points passed; those at which it crashes, 0: none */
    uint32_t crashes, switches;
};

/* Counts a point at which the agent can crash, and returns whether it crashes here. A crash resets
 * its machine; the disk stays, and the next agent starts the node if it is down. */
static bool pass_crash_point(struct world *w)
{
    w->points++;
    if (w->points != w->crash_at[0] && w->points != w->crash_at[1])
        return false;
    w->machine = (struct height_machine){.pause_ms = 0};
    w->owner = (struct owner_record){.owes_start = false};
    w->crashes++;
    return true;
}

/* --- the node and the chain --- */

/* Starts the current binary. The old one panics at once if the upgrade's block is waiting. */
static void start_node(struct world *w)
{
    w->up = true;
    w->new_runs = w->current_new;
    w->exited = false;
    if (!w->new_runs && w->stored == PLAN && w->applied == PLAN - 1) {
        w->up = false; /* panic: UPGRADE NEEDED */
        w->exited = true;
        w->has_info_file = w->has_info_file || !w->writes_no_info;
    }
}

/* Lets a running node store or execute one block. The old binary halts at the upgrade, and writes
 * upgrade-info.json if it can. */
static void advance_node(struct world *w)
{
    if (!w->up || (!w->new_runs && w->stored == PLAN && w->applied == PLAN - 1))
        return;
    assert_false(w->new_runs && w->applied + 1 < PLAN); /* BINARY UPDATED BEFORE TRIGGER */
    if (w->applied < w->stored) {
        w->applied++;
        return;
    }
    w->stored++;
    if (w->stored != PLAN || w->new_runs || w->skips)
        w->applied++;
    else
        w->has_info_file = w->has_info_file || !w->writes_no_info;
}

/* --- the agent's effects, with a crash point after each part --- */

/* Carries out the owner's current step (stop, install or start) in the world. Returns whether it
 * succeeds. */
static bool perform_step(struct world *w)
{
    enum coord_step_kind kind = owner_get_driver_step(w->owner.doing.step);
    if (w->refusals > 0 && kind == STEP_REINIT)
        return w->refusals--, false;
    switch (kind) {
    case STEP_STOP:
        w->up = w->exited = false;
        return true;
    case STEP_REINIT:
        assert_false(w->up);
        assert_true(w->has_binary && w->applied == PLAN - 1 && !w->current_new);
        w->has_backup = true;
        if (pass_crash_point(w))
            return true;
        w->current_new = true;
        w->switches++;
        return true;
    default:
        assert_int_equal(kind, STEP_START);
        assert_true(w->current_new && w->has_backup);
        start_node(w);
        return true;
    }
}

/* Carries out an effect and those that follow from it, until none is left or the agent crashes. */
static void perform_effects(struct world *w, enum height_effect effect)
{
    const struct owner_sight sight = {.is_turn_running = true};
    if (effect == HEIGHT_NOTE || effect == HEIGHT_PASS) {
        w->has_info_file = effect == HEIGHT_NOTE;
        (void)pass_crash_point(w);
    } else if (effect != HEIGHT_NOTHING) {
        assert_int_equal(effect, HEIGHT_SWITCH);
        owner_ask(&w->owner, CAUSE_HEIGHT, WANT_SWITCH);
    }
    while (owner_decide(&w->owner, &sight).verb == OWNER_BEGIN) {
        uint32_t crashes = w->crashes;
        if (pass_crash_point(w))
            return;
        bool good = perform_step(w);
        if (w->crashes != crashes || pass_crash_point(w))
            return;
        if (owner_end_step(&w->owner, good))
            height_end_change(&w->machine, (struct instant){w->now_ms}, good);
    }
}

/* Returns what the agent would observe of the world now, as input for the machine. */
static struct height_facts observe_world(const struct world *w)
{
    const struct height_plan plan = {"v2", PLAN};
    struct height_facts facts = {.now = {w->now_ms}, .stored = w->stored, .applied = w->applied};
    if (w->up)
        facts.node = HEIGHT_NODE_ANSWERS;
    else
        facts.node = w->exited ? HEIGHT_NODE_ENDS : HEIGHT_NODE_UNKNOWN;
    facts.head = w->killed ? PLAN : w->stored;
    facts.silent_ms = w->now_ms - w->answered_ms;
    facts.there = w->has_binary;
    facts.skipped = w->skips;
    if (w->has_info_file && !w->current_new)
        facts.asked = plan;
    facts.elsewhere = w->elsewhere;
    if (!w->current_new && (w->elsewhere ? w->stored : w->applied) < PLAN)
        facts.planned = plan;
    return facts;
}

/* Runs the node and the agent until five blocks after the upgrade's height, or for TICKS_MAX
 * ticks. */
static void run_past_upgrade(struct world *w)
{
    start_node(w);
    for (uint32_t tick = 0; tick < TICKS_MAX && w->applied < PLAN + 5; tick++) {
        w->now_ms += TICK_MS;
        w->has_binary = tick >= w->binary_tick;
        if (w->killed > 0 && w->stored == PLAN - 2) {
            w->up = --w->killed == 0;
            w->exited = !w->up;
        }
        if (w->up)
            w->answered_ms = w->now_ms;
        advance_node(w);
        struct height_facts facts = observe_world(w);
        perform_effects(w, height_decide(&w->machine, &facts));
        if (!w->up && !w->killed)
            start_node(w); /* the runtime keeps it running */
    }
}

static struct world make_world_at_height(uint64_t height)
{
    return (struct world){.stored = height, .applied = height, .now_ms = 1};
}

/* --- tests --- */

static void test_upgrade_survives_any_two_crashes(void **state)
{
    (void)state;
    for (uint32_t variant = 0; variant < 8; variant++)
        for (uint32_t first = 0; first < POINTS_MAX; first++)
            for (uint32_t second = first; second < POINTS_MAX; second++) {
                struct world w = make_world_at_height(PLAN - 3);
                w.crash_at[0] = first;
                w.crash_at[1] = second;
                w.binary_tick = variant & 1 ? 40 : 0;
                w.writes_no_info = variant & 6;
                w.elsewhere = variant & 4;
                run_past_upgrade(&w);
                if (!w.current_new || w.applied < PLAN + 5)
                    fail_msg("variant %u, deaths at %u and %u: height %u", variant, first, second,
                             (unsigned)w.applied);
                assert_true(w.has_backup);
                assert_int_equal(w.switches, 1);
            }
}

/* The upgrade still happens if upgrade-info.json was written long before, and the others reach the
 * height while the node is down. */
static void test_a_node_that_is_killed_before_the_height(void **state)
{
    struct world w = make_world_at_height(PLAN - 3);
    (void)state;
    w.has_info_file = w.elsewhere = true;
    w.killed = 5;
    run_past_upgrade(&w);
    assert_true(w.current_new && w.has_backup && w.applied == PLAN + 5);
}

static void test_failed_steps_are_tried_again(void **state)
{
    struct world w = make_world_at_height(PLAN - 3);
    (void)state;
    w.refusals = 4;
    run_past_upgrade(&w);
    assert_true(w.current_new && w.applied == PLAN + 5);
    assert_int_equal(w.machine.pause_ms, 0);
}

static void test_a_host_that_was_down_over_the_height(void **state)
{
    struct world w = make_world_at_height(PLAN - 1);
    (void)state;
    w.stored = PLAN; /* the old binary panics at each start, and never answers */
    run_past_upgrade(&w);
    assert_true(w.current_new && w.applied == PLAN + 5);
}

static void test_a_height_that_is_skipped(void **state)
{
    struct world w = make_world_at_height(PLAN - 3);
    (void)state;
    w.skips = w.has_info_file = true; /* as an earlier halt has left it */
    run_past_upgrade(&w);
    assert_true(!w.current_new && w.applied == PLAN + 5);
    assert_false(w.has_info_file); /* removed, so that a later exit causes no switch */
}

static void test_info_file_alone_makes_nothing_due(void **state)
{
    const struct height_plan plan = {"v2", PLAN};
    const struct height_facts
        early = {.asked = plan, .node = HEIGHT_NODE_ANSWERS, .stored = 20, .applied = 20},
        crash = {.asked = plan, .node = HEIGHT_NODE_ENDS, .head = PLAN - 2},
        by_hand = {.asked = plan, .head = PLAN},
        beyond = {.asked = plan, .node = HEIGHT_NODE_ANSWERS, .stored = 51, .applied = 50};
    (void)state;
    /* cosmovisor add-upgrade --upgrade-height */
    assert_int_equal(height_find_due_plan(&early).height, 0);
    assert_int_equal(height_find_due_plan(&crash).height, 0);
    assert_int_equal(height_find_due_plan(&by_hand).height, 0);
    assert_int_equal(height_find_due_plan(&beyond).height, 0);
}

/* After `cosmovisor add-upgrade --upgrade-height` no vote halts the old binary, so the agent must
 * switch once the height is reached. */
static void test_manual_upgrade_is_due_at_its_height(void **state)
{
    (void)state;
    struct height_machine machine = {.tells = true};
    struct height_facts facts = {
        .now = {1000}, .asked = {"v2", PLAN}, .by_hand = true, .there = true};
    facts.node = HEIGHT_NODE_ANSWERS;
    facts.stored = facts.applied = PLAN - 1;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.stored = facts.applied = PLAN + 3;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
    facts.there = false; /* it does not count as skipped while its binary is missing */
    machine = (struct height_machine){.pause_ms = 0};
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
}

/* Celestia's nodes write upgrade-info.json one block early, and already contain the next
 * version. */
static void test_node_that_upgrades_itself_is_left_alone(void **state)
{
    (void)state;
    struct height_machine machine = {.tells = true};
    struct height_facts facts = {
        .now = {1000}, .asked = {"v2", PLAN}, .node = HEIGHT_NODE_ANSWERS, .stored = PLAN - 1};
    assert_false(height_is_by_hand(&facts));
    facts.there = true; /* an agent that was started a moment before the height */
    assert_true(height_is_by_hand(&facts));
    facts.there = false;
    facts.stored = facts.applied = PLAN;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_PASS);
    facts.stored = PLAN - 2;
    assert_true(height_is_by_hand(&facts));
}

/* upgrade-info.json outlives a cancelled plan. Only a node that cannot execute the block still
 * needs the upgrade. */
static void test_cancelled_plan_is_due_only_if_node_is_stuck(void **state)
{
    struct height_facts facts = {.asked = {"v2", PLAN}, .off = true, .node = HEIGHT_NODE_ANSWERS};
    (void)state;
    facts.stored = PLAN;
    facts.applied = PLAN - 1; /* for a moment, as at every height */
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.rests_ms = 10000;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.off = false;
    facts.noted = true; /* cancelled at the last moment, and not yet known */
    facts.rests_ms = 1000;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.rests_ms = 2000;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.off = true;
    facts.applied = PLAN;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.node = HEIGHT_NODE_ENDS;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.silent_ms = 15000;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
}

/* A node that halt-height has stopped gets the new binary at once, whether it has exited or still
 * answers, but not the binary for a later height. */
static void test_a_node_that_its_settings_have_stopped(void **state)
{
    struct height_facts facts = {.asked = {"v2", PLAN}, .halted = true, .signed_to = PLAN};
    (void)state;
    assert_int_equal(height_find_due_plan(&facts).height, 0); /* by hand */
    facts.node = HEIGHT_NODE_ENDS;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.node = HEIGHT_NODE_ANSWERS;
    facts.signed_to = 0;
    facts.stored = facts.applied = PLAN - 1;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.stored = facts.applied = PLAN - 2;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
}

/* Starting the current version afresh takes the same steps as the upgrade itself, whatever the node
 * does. */
static void test_current_version_can_be_reinstalled(void **state)
{
    const struct height_plan trial = {"v2", PLAN};
    struct height_facts facts = {.now = {1000},
                                 .unfinished = trial,
                                 .node = HEIGHT_NODE_ENDS,
                                 .there = true,
                                 .was_polled = true};
    struct height_machine machine = {.pause_ms = 0};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
    assert_string_equal(height_find_due_plan(&facts).name, "v2");
}

/* A patch that was linked by hand exits once, long after the chain's latest upgrade. That does not
 * make the upgrade due again. */
static void test_exit_after_signing_later_blocks_is_no_upgrade(void **state)
{
    (void)state;
    struct height_facts facts = {.asked = {"v2", PLAN}, .node = HEIGHT_NODE_ENDS, .head = PLAN + 9};
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.signed_to = PLAN;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
    facts.signed_to = PLAN + 1;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
}

/* The agent crashed some blocks earlier, and the node exited before the next agent could ask it.
 * Its signing state shows how far it came. */
static void test_signing_previous_block_proves_height_reached(void **state)
{
    (void)state;
    struct height_facts facts = {.asked = {"v2", PLAN}, .node = HEIGHT_NODE_ENDS, .head = PLAN - 9};
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.signed_to = PLAN - 2;
    assert_int_equal(height_find_due_plan(&facts).height, 0);
    facts.signed_to = PLAN - 1;
    assert_int_equal(height_find_due_plan(&facts).height, PLAN);
}

/* Peers might need the node's data about the last block, so the stop waits 200 ms. It does not wait
 * for a node that is alone or has exited. */
static void test_stop_waits_briefly_for_peers(void **state)
{
    const struct height_plan plan = {"v2", PLAN};
    struct height_facts facts = {.now = {1000},
                                 .asked = plan,
                                 .node = HEIGHT_NODE_ANSWERS,
                                 .stored = PLAN,
                                 .applied = PLAN - 1,
                                 .there = true};
    struct height_machine machine = {.pause_ms = 0};
    (void)state;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    assert_int_equal(instant_since(machine.again, facts.now), 200);
    facts.now.ms += 199;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_NOTHING);
    facts.now.ms += 1;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
    machine = (struct height_machine){.pause_ms = 0};
    facts.alone = true;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
    machine = (struct height_machine){.pause_ms = 0};
    facts.alone = false;
    facts.node = HEIGHT_NODE_ENDS;
    assert_int_equal(height_decide(&machine, &facts), HEIGHT_SWITCH);
}

/* The plans of `cosmovisor add-batch-upgrade` come one after another, each when the previous one is
 * done. */
static void test_batch_of_plans_is_taken_in_order(void **state)
{
    static const char list[] = "[{\"name\":\"v4\",\"height\":90},{\"name\":\"v2\",\"height\":50},"
                               "{\"name\":\"v3\",\"height\":70,\"info\":\"x\"}]";
    static const struct {
        uint64_t stored, asked;
        const char *current;
        int left; /* in the list; a past one would block cosmovisor for ever */
    } steps[] = {{1, 50, "v1", 2},
                 {49, 50, "v1", 2},
                 {50, 0, "v2", 2},
                 {51, 70, "v2", 1},
                 {71, 90, "v3", 0}};
    struct cosmovisor tree = {.name = "noded", .recase = true};
    char path[200], folder[] = "/tmp/stagger-asked-XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(folder));
    snprintf(tree.home, sizeof tree.home, "%s", folder);
    snprintf(path, sizeof path, "cd %s && mkdir -p data cosmovisor/upgrades", folder);
    assert_int_equal(system(path), 0);
    snprintf(path, sizeof path, "%s/data/upgrade-info.json.batch", folder);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_true(fputs(list, file) >= 0 && fclose(file) == 0);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        snprintf(path, sizeof path,
                 "cd %s/cosmovisor && ln -sfn upgrades/%s current && mkdir -p upgrades/%s", folder,
                 steps[i].current, steps[i].current);
        assert_int_equal(system(path), 0);
        upgrade_info_advance_batch(&tree, steps[i].stored);
        assert_int_equal(upgrade_info_read_pending(&tree).height, steps[i].asked);
        snprintf(path, sizeof path,
                 "[ $(grep -o name %s/data/upgrade-info.json.batch | wc -l) = %d ]", folder,
                 steps[i].left);
        assert_int_equal(system(path), 0);
    }
    snprintf(path, sizeof path, "rm -r %s", folder);
    assert_int_equal(system(path), 0);
}

/* The history is v1, its patch v1.1, the upgrade v2 at block 50, and v2.1 by a turn; v2.2 was never
 * current. Only those before v2 count as past. */
static void test_versions_before_last_upgrade_are_past(void **state)
{
    static const char make[] =
        "cd %s && mkdir -p data cosmovisor/genesis/bin && for v in v1 v1.1 v2 v2.1 v2.2; do mkdir "
        "-p cosmovisor/upgrades/$v/bin; touch cosmovisor/upgrades/$v/bin/noded; done; touch "
        "cosmovisor/genesis/bin/noded; cd cosmovisor; for v in v1 v1.1; do echo "
        "'{\"name\":\"v1\",\"height\":9}' >upgrades/$v/upgrade-info.json; done; for v in v2 v2.1; "
        "do echo '{\"name\":\"v2\",\"height\":50}' >upgrades/$v/upgrade-info.json; done; ln -s "
        "upgrades/v2.1 current";
    static const struct {
        const char *version;
        bool past;
    } rows[] = {{"genesis", true}, {"v1", true},    {"v1.1", true}, {"v2", false},
                {"v2.1", false},   {"v2.2", false}, {"v9", false}};
    struct cosmovisor tree = {.name = "noded", .recase = true};
    struct height_plan since;
    char line[800], folder[] = "/tmp/stagger-asked-XXXXXX";
    (void)state;
    assert_non_null(mkdtemp(folder));
    snprintf(tree.home, sizeof tree.home, "%s", folder);
    snprintf(line, sizeof line, make, folder);
    assert_int_equal(system(line), 0);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        if (upgrade_info_is_version_outdated(&tree, rows[i].version, &since) != rows[i].past)
            fail_msg("%s", rows[i].version);
    snprintf(line, sizeof line, "rm %s/cosmovisor/upgrades/v2/upgrade-info.json", folder);
    assert_int_equal(system(line), 0); /* as if the node had skipped it */
    assert_false(upgrade_info_is_version_outdated(&tree, "v1", &since));
    snprintf(line, sizeof line, "rm -r %s", folder);
    assert_int_equal(system(line), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_upgrade_survives_any_two_crashes),
        cmocka_unit_test(test_a_node_that_is_killed_before_the_height),
        cmocka_unit_test(test_failed_steps_are_tried_again),
        cmocka_unit_test(test_a_host_that_was_down_over_the_height),
        cmocka_unit_test(test_a_height_that_is_skipped),
        cmocka_unit_test(test_info_file_alone_makes_nothing_due),
        cmocka_unit_test(test_manual_upgrade_is_due_at_its_height),
        cmocka_unit_test(test_node_that_upgrades_itself_is_left_alone),
        cmocka_unit_test(test_cancelled_plan_is_due_only_if_node_is_stuck),
        cmocka_unit_test(test_a_node_that_its_settings_have_stopped),
        cmocka_unit_test(test_current_version_can_be_reinstalled),
        cmocka_unit_test(test_exit_after_signing_later_blocks_is_no_upgrade),
        cmocka_unit_test(test_signing_previous_block_proves_height_reached),
        cmocka_unit_test(test_stop_waits_briefly_for_peers),
        cmocka_unit_test(test_batch_of_plans_is_taken_in_order),
        cmocka_unit_test(test_versions_before_last_upgrade_are_past),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
