/* Tests a member that sees no blocks: whatever state its journal has, and whatever happens to
 * its queries, transactions and steps, its validator does not stay paused. Each seed has a phase
 * of refused, lost and late answers and then a calm one, and the status on the chain decides.
 * Also tests that a node that the network does not need gets its version without a turn. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <cmocka.h>

#include "tests/coord/member_world.h"

#define SEEDS 400
#define TROUBLE_STEPS 60
#define STEPS_MAX 200
#define STEP_MS 5000

static struct member_world world;

struct blind {
    uint64_t random_state;
    bool calm; /* the faults have ended */
    struct view *view;
    struct coord_policy policy;
    struct coord core;
    struct instant now;
    enum coord_status status; /* the validator's status on the chain */
    bool up;                  /* the node runs */
    enum coord_step_kind step;
    enum tx_kind sent;
};

static uint32_t random_below(struct blind *b, uint32_t sides)
{
    b->random_state =
        b->random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(b->random_state >> 33) % sides;
}

/* Returns true two times in three, until the faults have ended. */
static bool should_inject_fault(struct blind *b)
{
    return !b->calm && random_below(b, 3) > 0;
}

/* Passes an event to the member and records the transaction or step that it requests. Asserts
 * that it never joins or pauses. */
static void send_event(struct blind *b, struct coord_event event)
{
    struct coord_effects effects;
    event.now = b->now;
    event.view = b->view;
    coord_step(&b->core, &event, &effects);
    assert_true(coord_memory_valid(&b->core.memory));
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct coord_effect *effect = &effects.list[i];
        if (effect->kind == EFFECT_SEND)
            b->sent = effect->send.tx;
        if (effect->kind == EFFECT_RUNTIME)
            b->step = effect->step;
        assert_false(effect->kind == EFFECT_SEND &&
                     (effect->send.tx == TX_PAUSE || effect->send.tx == TX_JOIN));
    }
}

/* Lets the pending transaction be refused, succeed without a report, or succeed with one. */
static void resolve_sent_transaction(struct blind *b)
{
    enum tx_kind tx = b->sent;
    if (tx == TX_OTHER)
        return;
    b->sent = TX_OTHER;
    if (should_inject_fault(b)) {
        struct coord_event event = {.kind = EVENT_REFUSED, .refused = {.tx = tx, .code = 4}};
        send_event(b, event);
        return;
    }
    b->status = COORD_ACTIVE;
    if (should_inject_fault(b))
        return; /* it succeeded, but the member is not told */
    struct coord_event event = {.kind = EVENT_INCLUDED};
    event.included.tx = tx;
    event.included.height = height_at(500);
    event.included.happened = true;
    send_event(b, event);
}

/* Lets the pending runtime step succeed or fail, and reports that to the member. */
static void resolve_runtime_step(struct blind *b)
{
    enum coord_step_kind step = b->step;
    if (step == STEP_NONE)
        return;
    bool ok = !should_inject_fault(b);
    b->step = STEP_NONE;
    b->up = ok && (step == STEP_START || step == STEP_RESTORE);
    struct coord_event event = {.kind = EVENT_RUNTIME, .runtime = {.step = step, .ok = ok}};
    send_event(b, event);
}

/* Advances the clock by STEP_MS, resolves what is pending, and reports the validator's and
 * node's status. */
static void run_one_round(struct blind *b)
{
    b->now.ms += STEP_MS;
    resolve_sent_transaction(b);
    resolve_runtime_step(b);
    if (!should_inject_fault(b))
        send_event(
            b, (struct coord_event){.kind = EVENT_SELF, .own = {true, b->status, .funded = true}});
    struct coord_node node = {.known = true, .reachable = b->up && !should_inject_fault(b)};
    node.key_matches = node.reachable;
    node.new_blocks = node.reachable;
    send_event(b, (struct coord_event){.kind = EVENT_NODE, .node = node});
    if (coord_deadline(&b->core, b->view).at.ms <= b->now.ms)
        send_event(b, (struct coord_event){.kind = EVENT_TIME});
}

/* Returns a memory from the middle of a turn, as a crashed agent could have left it. */
static struct coord_memory random_journal_memory(struct blind *b)
{
    static const enum coord_state states[] = {COORD_PAUSING, COORD_PAUSED, COORD_OFFLINE,
                                              COORD_SYNCING, COORD_UNPAUSING};
    struct coord_memory m = {.state = states[random_below(b, 5)], .expected_ms = WORLD_WORK_MS};
    bool working = m.state == COORD_OFFLINE || random_below(b, 2) > 0;
    m.errand = working && m.state <= COORD_OFFLINE ? ERRAND_REBOOT : ERRAND_NONE;
    m.pause = m.state == COORD_PAUSING ? HEIGHT_NONE : height_at(400);
    m.step = m.state == COORD_OFFLINE ? STEP_STOP + random_below(b, 3) : STEP_NONE;
    if (m.state == COORD_PAUSING)
        m.flight = (struct coord_flight){.kind = TX_PAUSE, .timeout = height_at(403)};
    if (m.state == COORD_UNPAUSING && random_below(b, 2) > 0) /* recorded, and perhaps never sent */
        m.flight = (struct coord_flight){.kind = TX_UNPAUSE, .timeout = HEIGHT_NEVER};
    if (m.state == COORD_OFFLINE && m.step == STEP_START)
        m.errand = ERRAND_NONE;
    return m;
}

/* Creates a member with a paused validator and a view without blocks. */
static void create_blind_member(struct blind *b, uint64_t seed, struct charter *charter)
{
    static const uint8_t address[ADDRESS_SIZE] = {7};
    *b = (struct blind){.random_state = seed, .now = {WORLD_START_MS}, .status = COORD_IS_PAUSED};
    const struct view_config config = {
        .charter = *charter, .chain = CHAIN_KIRA, .empty_blocks = true, .capacity = 1};
    b->policy = coord_policy_default();
    b->view = view_create(&config);
    assert_non_null(b->view);
    b->up = random_below(b, 2) > 0;
    coord_init(&b->core, &b->policy, view_enrol(b->view, address));
}

/* From any journal and after any faults, a member without blocks gets its validator active
 * again. */
static void nobody_stays_paused(void **state)
{
    (void)state;
    world_open(&world, NULL);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct blind b;
        uint32_t rounds = 0;
        create_blind_member(&b, seed, &world.charter);
        struct coord_event event = {.kind = EVENT_START};
        event.start.journal = JOURNAL_KEPT;
        event.start.memory = random_journal_memory(&b);
        enum coord_state began = event.start.memory.state;
        send_event(&b, event);
        while (rounds++ < TROUBLE_STEPS)
            run_one_round(&b);
        b.calm = true;
        while (b.status != COORD_ACTIVE && rounds++ < STEPS_MAX)
            run_one_round(&b);
        if (b.status != COORD_ACTIVE)
            fail_msg("seed %llu: left paused in %s, begun in %s", (unsigned long long)seed,
                     coord_state_name(b.core.memory.state), coord_state_name(began));
        view_destroy(&b.view);
    }
    world_close(&world);
}

/* --- a node that the network does not need --- */

static void a_silent_node_is_rebooted_at_once(void **state)
{
    (void)state;
    world_begin(&world, NULL);
    world.silent[US] = true;
    world.node.up = false;
    world_tell_node(&world);
    world_blocks(&world, 4);
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world_sent(&world, TX_JOIN), 0);
    assert_int_equal(world_sent(&world, TX_PAUSE), 0);
    assert_int_equal(world.reinits, 1);
    world.silent[US] = false;
    world_until(&world, COORD_DONE);
    world_close(&world);
}

/* A node that runs but does not sign is restarted at once too, because the draw would never give
 * it a permit. */
static void one_that_runs_and_signs_nothing_too(void **state)
{
    (void)state;
    world_begin(&world, NULL);
    world.silent[US] = true;
    world_blocks(&world, 12);
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world_sent(&world, TX_JOIN), 0);
    assert_int_equal(world.reinits, 1);
    world.silent[US] = false;
    world_until(&world, COORD_DONE);
    world_close(&world);
}

/* A node that was cut off for a minute gets all blocks of that time at once, none with its
 * signature. It still needs a turn, because it signs the next one. */
static void one_that_was_cut_off_is_missed(void **state)
{
    (void)state;
    world_begin(&world, NULL);
    world.silent[US] = true;
    for (int i = 0; i < 12; i++)
        world_commit(&world);
    world.silent[US] = false;
    world_show(&world);
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    assert_int_equal(world.reinits, 0);
    world_until(&world, COORD_DONE);
    assert_int_equal(world_sent(&world, TX_PAUSE), 1);
    world_close(&world);
}

static void one_that_signs_takes_its_turn(void **state)
{
    (void)state;
    world_begin(&world, NULL);
    world.manual = true;
    struct coord_event silent = {.kind = EVENT_NODE, .node = {.known = true}};
    world_event(&world, silent); /* only its RPC is down; it still signs */
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    world_blocks(&world, 4);
    assert_int_equal(world_state(&world), COORD_IDLE);
    assert_int_equal(world.reinits, 0);
    world_close(&world);
}

/* Someone paused the validator after its turn, and an upgrade approaches without its YES. It
 * must return to the set, and start no work in the meantime. */
static void no_work_alone_while_an_upgrade_calls_back(void **state)
{
    (void)state;
    world_begin_turn(&world, COORD_DONE);
    world_tx(&world, US, TX_PAUSE, 0);
    world_blocks(&world, 4);
    world_command(&world, COMMAND_PAUSE, WORLD_WORK_MS);
    assert_int_equal(world_state(&world), COORD_OFFLINE);
    world_plan(&world, MINUTE_MS, false);
    world_until(&world, COORD_SETTLING);
    assert_int_equal(world_sent(&world, TX_UNPAUSE), 2);
    world_close(&world);
}

/* On a chain with rare blocks, a turn does not end by time alone while the node is out of sync,
 * and the member does not request deadlines in a loop. */
static void a_return_on_a_resting_chain_waits_for_its_node(void **state)
{
    (void)state;
    struct world_setup setup = world_usual();
    setup.chain = CHAIN_DCL;
    setup.rare_blocks = true;
    world_begin(&world, &setup);
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    world_until(&world, COORD_SETTLING);
    world.silent[US] = world.node.catching_up = true;
    world_blocks(&world, 2);
    world_tell_node(&world);
    world_wait(&world, 60 * MINUTE_MS);
    assert_int_equal(world_state(&world), COORD_SETTLING);
    world.node.catching_up = false;
    world_tell_node(&world);
    world_wait(&world, MINUTE_MS);
    assert_int_equal(world_state(&world), COORD_DONE);
    world_close(&world);
}

/* Returns the state of a member without blocks, after a node at this height has called it active.
 * Its pause is at 400, and its latest transaction that is known to have happened at `latest`. */
static enum coord_state hear_active_at(uint64_t height, uint64_t latest)
{
    struct blind b;
    struct coord_event start = {.kind = EVENT_START, .start.journal = JOURNAL_KEPT};
    const struct coord_self active = {.known = true, .status = COORD_ACTIVE, .funded = true};
    create_blind_member(&b, 1, &world.charter);
    start.start.memory = (struct coord_memory){.state = COORD_SYNCING,
                                               .expected_ms = WORLD_WORK_MS,
                                               .pause = height_at(400),
                                               .membership = height_at(latest)};
    send_event(&b, start);
    const struct coord_self own = coord_weigh_self(&b.core.memory, active, height_at(height));
    send_event(&b, (struct coord_event){.kind = EVENT_SELF, .own = own});
    view_destroy(&b.view);
    return b.core.memory.state;
}

static void an_answer_from_before_the_pause_ends_no_turn(void **state)
{
    (void)state;
    world_open(&world, NULL);
    assert_int_equal(hear_active_at(399, 400), COORD_SYNCING);
    assert_int_equal(hear_active_at(401, 400), COORD_SETTLING); /* someone has unpaused it */
    assert_int_equal(hear_active_at(399, 405), COORD_SETTLING); /* the agent has */
    assert_int_equal(hear_active_at(399, 100), COORD_SETTLING); /* 400 is only a guess */
    assert_int_equal(hear_active_at(0, 400), COORD_SETTLING);
    world_close(&world);
}

/* Restarts the agent with the journal of a turn that has believed a node's outdated "active". */
static void believe_outdated_status(bool is_paused_again)
{
    world_begin_offline(&world);
    world_kill(&world);
    if (is_paused_again) {
        world_tx(&world, US, TX_UNPAUSE, 0);
        world_commit(&world);
        world_tx(&world, US, TX_PAUSE, 0);
        world_commit(&world);
    }
    world.journal.state = COORD_SETTLING;
    world.journal.step = STEP_NONE;
    world.journal.errand = ERRAND_NONE;
    world.journal.entered = world.journal.pause;
    world.node.up = true;
    world.manual = false;
    world_start(&world, JOURNAL_KEPT);
    world_blocks(&world, 20);
}

static void an_outdated_status_leaves_no_validator_paused(void **state)
{
    (void)state;
    believe_outdated_status(false);
    assert_int_equal(world.self.status, COORD_ACTIVE);
    assert_int_equal(world_state(&world), COORD_DONE);
    world_close(&world);
}

static void a_later_pause_by_hand_still_stands(void **state)
{
    (void)state;
    believe_outdated_status(true);
    assert_int_equal(world_sent(&world, TX_UNPAUSE), 0);
    assert_int_equal(world_state(&world), COORD_IDLE);
    world_close(&world);
}

/* --- cancelling a queued request --- */

static void a_queued_reboot_is_called_off(void **state)
{
    (void)state;
    world_begin(&world, NULL);
    world_command(&world, COMMAND_HOLD, 0);
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    world_command(&world, COMMAND_CANCEL, 0);
    assert_int_equal(world.core.memory.errand, ERRAND_NONE);
    world_command(&world, COMMAND_UNHOLD, 0);
    world_blocks(&world, 8);
    assert_int_equal(world_sent(&world, TX_JOIN), 0);
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_stays_paused),
        cmocka_unit_test(a_silent_node_is_rebooted_at_once),
        cmocka_unit_test(one_that_runs_and_signs_nothing_too),
        cmocka_unit_test(one_that_was_cut_off_is_missed),
        cmocka_unit_test(one_that_signs_takes_its_turn),
        cmocka_unit_test(no_work_alone_while_an_upgrade_calls_back),
        cmocka_unit_test(a_return_on_a_resting_chain_waits_for_its_node),
        cmocka_unit_test(an_answer_from_before_the_pause_ends_no_turn),
        cmocka_unit_test(an_outdated_status_leaves_no_validator_paused),
        cmocka_unit_test(a_later_pause_by_hand_still_stands),
        cmocka_unit_test(a_queued_reboot_is_called_off),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
