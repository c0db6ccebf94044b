/* Tests the agent with a journal that cannot be written for a while, at each write of a whole turn.
 * The turn must continue by itself once there is room, no step counts as failed, and nothing is
 * done that the journal does not record. Also tests steps that fail, hang, lie and end late at
 * random: a turn that is stuck must give a reason.
 *
 *     member_world.h --- coord_step(), wrapped by the linker ---> the agent
 *           ^                                                         |
 *           +-------- what the stand-ins below were asked for --------+
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/agent/desk.h"
#include "node/agent/internal.h"
#include "node/agent/peers.h"
#include "node/runtime/services.h"
#include "node/upgrade/target.h"
#include "node/upgrade/agreed.h"
#include "node/upgrade/upgrade.h"
#include "tests/coord/member_world.h"
#include "tests/node/journal_sim.h"
#include "node/guard/guard.h"
#include "tests/node/told_node.h"

#define BLOCKS_MAX 150
#define WRITES 34 /* a turn makes at least so many */
#define EPOCH_BLOCKS 3
#define FULL_BLOCKS 7
#define OWNER "story-1 0101010101010101010101010101010101010101"

static struct member_world world;
static struct sim sim;
static struct agent *agent;
static int64_t writes_left; /* until the disk is full; negative: no limit */
static bool is_full;

/* The effects that the agent has requested and the world has not received yet. */
static struct coord_effects pending_effects;
static bool in_agent_step;                   /* the agent itself is stepping the core */
static enum coord_step_kind unrecorded_step; /* a step that the journal could not record */
static struct runtime_config runtime;

/* --- the disk --- */

static int64_t (*disk_write)(const struct journal_disk *, int, const void *, size_t, uint64_t);

/* Writes to the simulated disk, but fails with ENOSPC once writes_left is used up or the disk is
 * full. */
static int64_t write_until_full(const struct journal_disk *disk, int file, const void *bytes,
                                size_t size, uint64_t offset)
{
    is_full |= writes_left == 0;
    writes_left -= writes_left > 0;
    return is_full ? -ENOSPC : disk_write(disk, file, bytes, size, offset);
}

static void free_disk(void)
{
    is_full = false;
    writes_left = -1;
}

/* --- stand-ins --- */

/* Queues an effect for the simulated world. */
static void queue_effect(struct coord_effect effect)
{
    assert_true(pending_effects.count + 1 < COORD_EFFECTS_MAX);
    pending_effects.list[pending_effects.count++] = effect;
}

int64_t __wrap_zclock_mono(void);
int64_t __wrap_zclock_mono(void)
{
    return world.now.ms;
}

const struct view *__wrap_feed_view(const struct feed *feed);
const struct view *__wrap_feed_view(const struct feed *feed)
{
    (void)feed;
    return world.view;
}

void __wrap_feed_pace(struct feed *feed, int64_t poll_ms);
void __wrap_feed_pace(struct feed *feed, int64_t poll_ms)
{
    (void)feed, (void)poll_ms;
}

void __wrap_feed_look(struct feed *feed);
void __wrap_feed_look(struct feed *feed)
{
    (void)feed;
}

void agent_send(struct agent *a, const struct coord_effect *effect)
{
    assert_null(journal_trouble(a->journal));
    queue_effect(*effect);
}

void agent_send_resume(struct agent *a)
{
    (void)a;
}

void agent_ask_self(struct agent *a)
{
    (void)a;
    queue_effect((struct coord_effect){.kind = EFFECT_ASK_SELF});
}

void agent_ask_node(struct agent *a)
{
    (void)a;
    queue_effect((struct coord_effect){.kind = EFFECT_ASK_NODE});
}

void agent_node_restarted(struct agent *a)
{
    (void)a;
}

void agent_peers_announce(struct agent *a)
{
    (void)a;
}

static bool accept_every_command(const struct agent *a, const struct shell_line *command)
{
    (void)a, (void)command;
    return true;
}

/* Remembers the runtime's configuration, so that the stand-ins can call the agent back. */
struct runtime *runtime_create(const struct runtime_config *config, struct fault *fault)
{
    (void)fault;
    runtime = *config;
    return (struct runtime *)&runtime;
}

/* Records the step in the journal first, as the drivers do, and passes it to the world. The step
 * fails if it cannot be recorded. */
void runtime_step(struct runtime *r, enum coord_step_kind step)
{
    char line[20];
    (void)r;
    snprintf(line, sizeof line, "step %d", (int)step);
    if (runtime.keep(runtime.owner, line))
        queue_effect((struct coord_effect){.kind = EFFECT_RUNTIME, .step = step});
    else
        unrecorded_step = step;
}

void runtime_kill(struct runtime *r)
{
    runtime_step(r, STEP_STOP);
}

bool runtime_is_starting(const struct runtime *r)
{
    (void)r;
    return false;
}

bool runtime_waits_at_gate(const struct runtime *r)
{
    (void)r;
    return false;
}

bool runtime_forget_way_back(struct runtime *r, struct fault *fault)
{
    (void)r, (void)fault;
    return true;
}

void runtime_upgrade(struct runtime *r, enum coord_step_kind step, const char *version, bool back)
{
    (void)r, (void)step, (void)version, (void)back;
}

const struct runtime_driver *runtime_driver(const struct settings *settings)
{
    static const struct runtime_driver process = {
        .starts = true, .is_parent = true, .keeps_tree = true, .uses_tree = true};
    (void)settings;
    return &process;
}

const struct runtime_driver *runtime_traits(const struct runtime *r)
{
    (void)r;
    return runtime_driver(NULL);
}

void runtime_supervise(struct runtime *r)
{
    (void)r;
}

void runtime_rest(struct runtime *r)
{
    (void)r;
}

const char *runtime_target(const struct runtime *r)
{
    (void)r;
    return "";
}

const char *runtime_installed(const struct runtime *r)
{
    (void)r;
    return "";
}

bool runtime_aim(struct runtime *r, const char *target, struct fault *fault)
{
    (void)r, (void)target, (void)fault;
    return true;
}

const char *runtime_previous(const struct runtime *r)
{
    (void)r;
    return "";
}

int runtime_pid(const struct runtime *r)
{
    (void)r;
    return 0;
}

void runtime_hurry(struct runtime *r)
{
    (void)r;
}

uint64_t runtime_falls(const struct runtime *r)
{
    (void)r;
    return 0;
}

/* What `status` needs in addition to the core. */
const struct feed_own *__wrap_feed_own(const struct feed *feed);
const struct feed_own *__wrap_feed_own(const struct feed *feed)
{
    static struct feed_own own;
    (void)feed;
    own.answers = own.ours = world.node.up;
    own.seen_ms = world.now.ms;
    return &own;
}

/* run_agent_tick() gives the node's answers. */
uint64_t __wrap_rpc_call(struct rpc *rpc, const char *method, json_t *params, uint32_t endpoint,
                         rpc_done *done, void *owner);
uint64_t __wrap_rpc_call(struct rpc *, const char *, json_t *params, uint32_t, rpc_done *, void *)
{
    json_decref(params);
    return 0;
}

struct height __wrap_feed_head(const struct feed *feed);
struct height __wrap_feed_head(const struct feed *feed)
{
    (void)feed;
    return height_at(world.height);
}

struct feed_validator __wrap_feed_validator(const struct feed *feed, uint32_t validator);
struct feed_validator __wrap_feed_validator(const struct feed *feed, uint32_t validator)
{
    (void)feed;
    return (struct feed_validator){.member = world_in_set(&world, validator)};
}

enum runtime_health runtime_health(const struct runtime *r)
{
    (void)r;
    return RUNTIME_UNKNOWN;
}

bool runtime_has_exited(const struct runtime *r)
{
    return runtime_health(r) == RUNTIME_DOWN;
}

bool runtime_sees_node(const struct runtime *r)
{
    (void)r;
    return false;
}

/* --- routing the world's events through the agent --- */

void __real_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects);
void __wrap_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects);

/* Passes an event of the world to the agent. Then fails any step that the agent began and could not
 * record. */
static void deliver_event_to_agent(const struct coord_event *event)
{
    struct coord_event copy = *event;
    if (event->kind == EVENT_RUNTIME)
        runtime.ended(runtime.owner, event->runtime.step, event->runtime.ok, "it has ended");
    else
        agent_event(agent, &copy);
    if (unrecorded_step == STEP_NONE)
        return;
    enum coord_step_kind step = unrecorded_step;
    unrecorded_step = STEP_NONE;
    runtime.ended(runtime.owner, step, false, "nothing was done: it cannot be noted");
}

/* Routes the world's calls of coord_step() through the real agent, and returns the effects that it
 * has requested. The agent's own calls go to the real core. */
void __wrap_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects)
{
    if (in_agent_step || !agent) {
        __real_coord_step(core, event, effects);
        return;
    }
    in_agent_step = true;
    deliver_event_to_agent(event);
    in_agent_step = false;
    *core = agent->core;
    effects->count = 1;
    effects->list[0] = (struct coord_effect){.kind = EFFECT_PERSIST};
    for (uint32_t i = 0; i < pending_effects.count; i++)
        effects->list[effects->count++] = pending_effects.list[i];
    pending_effects.count = 0;
}

/* Runs the agent's periodic work, such as retrying the journal, and passes its effects to the
 * world. */
static void run_agent_tick(void)
{
    const struct vitals_facts facts = {.is_wanted = agent_node_is_meant_to_run(agent)};
    tell_event(agent, (struct vitals_event){.kind = VITALS_FACTS, .facts = &facts});
    if (world.node.up)
        tell_height(agent, world.height);
    else
        tell_silence(agent, VITALS_SILENCE_CLOSED);
    in_agent_step = true;
    agent_sync_beat(agent);
    agent_runtime_block(agent);
    in_agent_step = false;
    world_event(&world, (struct coord_event){.kind = EVENT_TIME});
}

/* --- setup and teardown --- */

/* Creates the simulated world, and an agent with a journal on a disk that can fill up. A step that
 * fails is not retried. */
static void set_up_agent(void)
{
    struct fault fault;
    struct world_setup setup = world_usual();
    setup.policy.attempts_max = 1;
    world_begin(&world, &setup);
    sim_open(&sim, 1);
    free_disk();
    struct journal_disk disk = sim_disk(&sim);
    disk_write = disk.write;
    disk.write = write_until_full;
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings_create();
    agent->loop = zloop_new();
    agent->turn.wake = wake_create(agent->loop, agent_time, agent);
    agent->callbacks.step = agent_step;
    agent->callbacks.accepts = accept_every_command;
    /* There are no observers, so a change only rechecks a STOP that is held back. */
    agent->callbacks.changed = agent_runtime_block;
    agent->feed = (struct feed *)&world;
    agent->core = world.core;
    agent->turn.started = true;
    assert_true(journal_open_on(&disk, OWNER, world.now, &agent->journal, &agent->found, &fault));
    assert_true(agent_runtime_start(agent, &fault));
}

static void tear_down_agent(void)
{
    struct settings *settings = (struct settings *)agent->settings;
    wake_destroy(&agent->turn.wake);
    wake_destroy(&agent->node.wake);
    wake_destroy(&agent->node.decision);
    services_destroy(&agent->node.services);
    zloop_destroy(&agent->loop);
    journal_close(&agent->journal);
    settings_destroy(&settings);
    free(agent);
    agent = NULL;
    sim_close(&sim);
    world_close(&world);
}

/* --- tests --- */

/* Returns whether the turn is done, the validator is back and the disk has room. */
static bool is_turn_complete(void)
{
    return world_state(&world) == COORD_DONE && world.node.up && world_in_set(&world, US) &&
           !is_full;
}

/* Runs a restart in which the disk fills after `after` writes and stays full for full_blocks.
 * Asserts that it succeeds without a rollback, and returns how many blocks it took. */
static uint32_t run_turn_with_full_disk(int64_t after, uint32_t full_blocks)
{
    uint32_t blocks = 0, full = 0;
    set_up_agent();
    writes_left = after;
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    for (; blocks < BLOCKS_MAX && !is_turn_complete(); blocks++) {
        world_block(&world);
        world_wait(&world, 0);
        full += is_full;
        if (full == full_blocks)
            free_disk();
        run_agent_tick();
    }
    if (!is_turn_complete() || world.reinits != 1 || world.restores > 0)
        fail_msg("full after write %lld for %u blocks: %s after %u blocks, %u reinits\n%s",
                 (long long)after, full_blocks, coord_state_name(world_state(&world)), blocks,
                 world.reinits, world.story);
    assert_null(journal_trouble(agent->journal));
    tear_down_agent();
    return blocks;
}

static void a_turn_goes_on_when_there_is_room(void **state)
{
    (void)state;
    uint32_t usual = run_turn_with_full_disk(-1, 0);
    for (uint32_t full = 1; full <= FULL_BLOCKS; full += 3)
        for (int64_t after = 0; after < WRITES; after++)
            assert_in_range(run_turn_with_full_disk(after, full), usual,
                            usual + full + EPOCH_BLOCKS);
}

/* The validator is unpaused by hand while the STOP of its turn waits for the disk. The STOP must
 * not run afterwards. */
static void no_node_is_stopped_that_signs_again(void **state)
{
    (void)state;
    set_up_agent();
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    while (world_state(&world) != COORD_PAUSED)
        world_block(&world);
    is_full = true;
    world_block(&world);
    assert_int_equal(world_state(&world), COORD_OFFLINE);
    world_tx(&world, US, TX_UNPAUSE, 0);
    world_blocks(&world, 5);
    assert_true(world_in_set(&world, US));
    free_disk();
    run_agent_tick();
    assert_false(agent->core.store_broken);
    assert_false(world_told(&world, "run stop"));
    tear_down_agent();
}

/* The journal syncs by itself after many appends. If that fails the agent must retry, because the
 * next required sync might be days away. */
static void failed_automatic_sync_is_retried(void **state)
{
    (void)state;
    set_up_agent();
    is_full = true;
    while (!journal_trouble(agent->journal))
        journal_append_core(agent->journal, &agent->core);
    run_agent_tick();
    assert_true(agent->core.store_broken);
    assert_non_null(journal_trouble(agent->journal));
    free_disk();
    run_agent_tick();
    assert_false(agent->core.store_broken);
    assert_null(journal_trouble(agent->journal));
    tear_down_agent();
}

/* Ends the event loop. */
static int on_timer_expired(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    return -1;
}

/* A systemd unit has stopped but left its node running. Nothing must be installed under it, and no
 * second node started. */
static void stop_fails_if_node_still_answers(void **state)
{
    (void)state;
    set_up_agent();
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    while (world_state(&world) != COORD_PAUSED)
        world_block(&world);
    world.manual = true;
    world_block(&world);
    run_agent_tick();
    while (world.ended != STEP_STOP)
        world_block(&world);
    world.node.up = true;
    world_answer(&world);
    assert_false(agent->core.memory.failed);
    world.now.ms += MINUTE_MS;
    in_agent_step = true;
    for (int i = 0; i < 600 && !agent->core.memory.failed; i++) {
        zloop_timer(agent->loop, 100, 1, on_timer_expired, NULL);
        (void)zloop_start(agent->loop);
    }
    in_agent_step = false;
    assert_true(agent->core.memory.failed);
    assert_int_equal(world.reinits, 0);
    assert_non_null(strstr(agent->node.failure, "still answers"));
    tear_down_agent();
}

/* --- random faults --- */

#define SEEDS 100
#define EVENTS 500
#define PATIENCE_BLOCKS 12 /* by then a transaction that is in no block is sent again */

/* The values that change when a turn makes progress. */
struct progress {
    enum coord_state state;
    enum coord_step_kind step;
    uint32_t attempts;
    enum tx_kind flight;
    uint64_t timeout;
};

static struct progress snapshot_progress(void)
{
    const struct coord_memory *m = &agent->core.memory;
    return (struct progress){m->state, m->step, m->attempts, m->flight.kind, m->flight.timeout.n};
}

/* Advances the seed, and returns a pseudo-random number from 0 to below - 1. */
static uint64_t draw_below(uint64_t *seed, uint64_t below)
{
    *seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*seed >> 33) % below;
}

/* Causes or ends one random fault of a step, a transaction, the node or the disk. */
static void apply_random_fault(uint64_t *seed)
{
    static const enum coord_step_kind steps[] = {STEP_STOP, STEP_REINIT, STEP_START, STEP_RESTORE};
    static const enum tx_kind txs[] = {TX_JOIN, TX_PAUSE, TX_UNPAUSE};
    switch (draw_below(seed, 9)) {
    case 0:
        world_fail_step(&world, steps[draw_below(seed, 4)], (uint32_t)draw_below(seed, 6));
        return;
    case 1:
        world_fate(&world, txs[draw_below(seed, 3)], (enum world_fate)draw_below(seed, 4), 2);
        return;
    case 2: /* a step hangs */
        world.manual = true;
        return;
    case 3: /* a step ends late */
    case 4:
        world.manual = false;
        world_answer(&world);
        return;
    case 5: /* the start was falsely reported, or the node has exited since */
        world.node.up = false;
        world_tell_node(&world);
        return;
    case 6:
        world.node = (struct world_node){.up = true, .new_blocks = 1};
        world_tell_node(&world);
        return;
    case 7:
        is_full = true;
        return;
    default:
        free_disk();
        return;
    }
}

/* Asserts that a turn without progress for `blocks` blocks is within a step's timeout or shows a
 * reason, and that a failed step shows when it is retried. */
static void assert_stuck_turn_has_reason(uint64_t seed, int event, uint32_t blocks)
{
    const struct validator_status stand = status_compute(agent);
    const struct coord_memory *m = &agent->core.memory;
    bool works = m->step != STEP_NONE && agent->core.again.ms == INSTANT_NEVER.ms;
    bool in_time = works && world.now.ms - agent->node.step_ms <
                                settings_ms(agent->settings, SETTING_HOOKS_TIMEOUT);
    bool resting = m->errand == ERRAND_NONE && (m->state == COORD_IDLE || m->state == COORD_DONE);
    if (blocks > PATIENCE_BLOCKS && !resting && !in_time && !stand.why.code)
        fail_msg("seed %llu, event %d: %s, step %d, for %u blocks, and nobody says why",
                 (unsigned long long)seed, event, coord_state_name(m->state), (int)m->step, blocks);
    bool failed = m->state == COORD_OFFLINE && m->step != STEP_NONE && !works;
    if (failed && strcmp(stand.why.code, "step") == 0 &&
        !strstr(stand.why.sentence, "; tried again at "))
        fail_msg("seed %llu, event %d: no next try in \"%s\"", (unsigned long long)seed, event,
                 stand.why.sentence);
}

static void no_turn_stands_still_without_a_reason(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        uint64_t dice = seed;
        uint32_t blocks = 0;
        set_up_agent();
        struct progress before = snapshot_progress();
        for (int event = 0; event < EVENTS; event++) {
            if (agent->core.memory.errand == ERRAND_NONE && draw_below(&dice, 20) == 0)
                world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
            if (draw_below(&dice, 6) == 0)
                apply_random_fault(&dice);
            world_block(&world);
            world_wait(&world, 0);
            run_agent_tick();
            struct progress now = snapshot_progress();
            blocks = memcmp(&now, &before, sizeof now) == 0 ? blocks + 1 : 0;
            before = now;
            assert_stuck_turn_has_reason(seed, event, blocks);
        }
        tear_down_agent();
    }
}

/* At the idle pace, a chain with a block each second would have made the next one before the join
 * is sent. */
static void an_agent_that_stands_back_sees_blocks_at_once(void **state)
{
    (void)state;
    set_up_agent();
    world_block(&world);
    assert_false(agent->turn.hasty);
    agent->core.stood = agent->core.head;
    world_command(&world, COMMAND_REBOOT, 1000);
    assert_int_equal(agent->core.told, REASON_STAND_BACK);
    assert_true(agent->turn.hasty);
    world_command(&world, COMMAND_CANCEL, 0);
    assert_false(agent->turn.hasty);
    tear_down_agent();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_turn_goes_on_when_there_is_room),
        cmocka_unit_test(no_node_is_stopped_that_signs_again),
        cmocka_unit_test(failed_automatic_sync_is_retried),
        cmocka_unit_test(stop_fails_if_node_still_answers),
        cmocka_unit_test(no_turn_stands_still_without_a_reason),
        cmocka_unit_test(an_agent_that_stands_back_sees_blocks_at_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
