/* The agent's shell over a journal that cannot be written for a while, at each write of a whole turn: the turn goes on by itself
 * as soon as there is room, no step counts as failed, and nothing is done that the journal does not know. And over hosts on which steps
 * fail, hang, lie and come late, by chance: whatever stands still says why.
 *
 *     member_world.h --- coord_step(), wrapped by the linker ---> the agent: voice.c, step.c, runtime.c
 *           ^                                                          |
 *           +-------- what the stand-ins below were asked for ---------+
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
#include "node/upgrade/upgrade.h"
#include "tests/coord/member_world.h"
#include "tests/node/journal_sim.h"
#include "node/guard/guard.h"

#define BLOCKS_MAX 150
#define WRITES 34 /* of a turn, at least */
#define EPOCH_BLOCKS 3
#define FULL_BLOCKS 7
#define OWNER "story-1 0101010101010101010101010101010101010101"

static struct member_world world;
static struct sim sim;
static struct agent *agent;
static int64_t writes_left; /* of the disk, until it is full; negative: there is room */
static bool is_full;

/* What the agent has asked for since the world heard of it last. */
static struct coord_effects asked;
static bool within;                 /* the agent's own step */
static enum coord_step_kind unkept; /* a step that could not be noted */
static struct runtime_config runtime;

/* --- the disk --- */

static int64_t (*disk_write)(const struct journal_disk *, int, const void *, size_t, uint64_t);

static int64_t scarce_write(const struct journal_disk *disk, int file, const void *bytes,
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

static void ask(struct coord_effect effect)
{
    assert_true(asked.count + 1 < COORD_EFFECTS_MAX);
    asked.list[asked.count++] = effect;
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
    ask(*effect);
}

void agent_send_resume(struct agent *a)
{
    (void)a;
}

void agent_ask_self(struct agent *a)
{
    (void)a;
    ask((struct coord_effect){.kind = EFFECT_ASK_SELF});
}

void agent_ask_node(struct agent *a)
{
    (void)a;
    ask((struct coord_effect){.kind = EFFECT_ASK_NODE});
}

void agent_node_restarted(struct agent *a)
{
    (void)a;
}

void agent_peers_announce(struct agent *a)
{
    (void)a;
}

static bool accept_all(const struct agent *a, const struct shell_line *command)
{
    (void)a, (void)command;
    return true;
}

/* The guard has tests of its own, and no part in these. */
enum coord_step_kind guard_begin_step(struct agent *a, enum coord_step_kind step)
{
    (void)a;
    return step;
}

void guard_end_step(struct agent *a, enum coord_step_kind step, bool ok)
{
    (void)a, (void)step, (void)ok;
}

void guard_look_at_signing(struct agent *a, bool at_once)
{
    (void)a, (void)at_once;
}

void guard_add_start_facts(void *a, struct start_facts *facts)
{
    (void)a, (void)facts;
}

enum start_answer guard_take_start_answer(void *a, enum start_answer answer, struct fault *why)
{
    (void)a, (void)why;
    return answer;
}

void guard_drop_trial(struct agent *a)
{
    (void)a;
}

bool guard_has_failed(const struct agent *a, const char *version)
{
    (void)a, (void)version;
    return false;
}

bool guard_can_return(const struct agent *a)
{
    (void)a;
    return false;
}

bool runtime_has_backup(const struct runtime *r)
{
    (void)r;
    return false;
}

void upgrade_ended(struct agent *a, enum coord_step_kind step, bool ok, bool late, const char *text)
{
    (void)a, (void)step, (void)ok, (void)late, (void)text;
}

bool target_is_early(const struct agent *a, const char *target, char *text, size_t size)
{
    (void)a, (void)target, (void)text, (void)size;
    return false;
}

/* Each step notes first what it is about to do, as the drivers do, and fails if it cannot. */
struct runtime *runtime_create(const struct runtime_config *config, struct fault *fault)
{
    (void)fault;
    runtime = *config;
    return (struct runtime *)&runtime;
}

void runtime_step(struct runtime *r, enum coord_step_kind step)
{
    char line[20];
    (void)r;
    snprintf(line, sizeof line, "step %d", (int)step);
    if (runtime.keep(runtime.owner, line))
        ask((struct coord_effect){.kind = EFFECT_RUNTIME, .step = step});
    else
        unkept = step;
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

bool runtime_aim_instead(struct runtime *r, const char *target, struct fault *fault)
{
    return runtime_aim(r, target, fault);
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

/* What `status` asks beside the core. */
const struct feed_own *__wrap_feed_own(const struct feed *feed);
const struct feed_own *__wrap_feed_own(const struct feed *feed)
{
    static struct feed_own own;
    (void)feed;
    own.answers = own.ours = world.node.up;
    own.seen_ms = world.now.ms;
    return &own;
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

bool runtime_sees_node(const struct runtime *r)
{
    (void)r;
    return false;
}

/* --- the world's steps are the agent's --- */

void __real_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects);
void __wrap_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects);

static void give(const struct coord_event *event)
{
    struct coord_event copy = *event;
    if (event->kind == EVENT_RUNTIME)
        runtime.ended(runtime.owner, event->runtime.step, event->runtime.ok, "it has ended");
    else
        agent_event(agent, &copy);
    if (unkept == STEP_NONE)
        return;
    enum coord_step_kind step = unkept;
    unkept = STEP_NONE;
    runtime.ended(runtime.owner, step, false, "nothing was done: it cannot be noted");
}

void __wrap_coord_step(struct coord *core, const struct coord_event *event,
                       struct coord_effects *effects)
{
    if (within || !agent) {
        __real_coord_step(core, event, effects);
        return;
    }
    within = true;
    give(event);
    within = false;
    *core = agent->core;
    effects->count = 1;
    effects->list[0] = (struct coord_effect){.kind = EFFECT_PERSIST};
    for (uint32_t i = 0; i < asked.count; i++)
        effects->list[effects->count++] = asked.list[i];
    asked.count = 0;
}

static void beat(void)
{
    within = true;
    agent_sync_beat(agent);
    agent_runtime_block(agent);
    within = false;
    world_event(&world, (struct coord_event){.kind = EVENT_TIME});
}

/* --- beginning and end --- */

/* A step that fails once is given up. */
static void begin(void)
{
    struct fault fault;
    struct world_setup setup = world_usual();
    setup.policy.attempts_max = 1;
    world_begin(&world, &setup);
    sim_open(&sim, 1);
    free_disk();
    struct journal_disk disk = sim_disk(&sim);
    disk_write = disk.write;
    disk.write = scarce_write;
    agent = calloc(1, sizeof *agent);
    assert_non_null(agent);
    agent->settings = settings_create();
    agent->loop = zloop_new();
    agent->turn.wake = wake_create(agent->loop, agent_time, agent);
    agent->ways.step = agent_step;
    agent->ways.accepts = accept_all;
    agent->ways.changed =
        agent_runtime_block; /* nobody watches; a STOP that is held back is looked at */
    agent->feed = (struct feed *)&world;
    agent->core = world.core;
    agent->turn.started = true;
    assert_true(journal_open_on(&disk, OWNER, world.now, &agent->journal, &agent->found, &fault));
    assert_true(agent_runtime_start(agent, &fault));
}

static void end(void)
{
    struct settings *settings = (struct settings *)agent->settings;
    wake_destroy(&agent->turn.wake);
    wake_destroy(&agent->node.wake);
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

static bool is_over(void)
{
    return world_state(&world) == COORD_DONE && world.node.up && world_in_set(&world, US) &&
           !is_full;
}

/* The disk is full after so many writes, for so many blocks. Returns how many the turn took. */
static uint32_t turn(int64_t after, uint32_t full_blocks)
{
    uint32_t blocks = 0, full = 0;
    begin();
    writes_left = after;
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    for (; blocks < BLOCKS_MAX && !is_over(); blocks++) {
        world_block(&world);
        world_wait(&world, 0);
        full += is_full;
        if (full == full_blocks)
            free_disk();
        beat();
    }
    if (!is_over() || world.reinits != 1 || world.restores > 0)
        fail_msg("full after write %lld for %u blocks: %s after %u blocks, %u reinits\n%s",
                 (long long)after, full_blocks, coord_state_name(world_state(&world)), blocks,
                 world.reinits, world.story);
    assert_null(journal_trouble(agent->journal));
    end();
    return blocks;
}

static void a_turn_goes_on_when_there_is_room(void **state)
{
    (void)state;
    uint32_t usual = turn(-1, 0);
    for (uint32_t full = 1; full <= FULL_BLOCKS; full += 3)
        for (int64_t after = 0; after < WRITES; after++)
            assert_in_range(turn(after, full), usual, usual + full + EPOCH_BLOCKS);
}

/* Somebody has brought the validator back by hand while the STOP of its turn waited. */
static void no_node_is_stopped_that_signs_again(void **state)
{
    (void)state;
    begin();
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
    beat();
    assert_false(agent->core.store_broken);
    assert_false(world_told(&world, "run stop"));
    end();
}

/* The journal syncs by itself when much has been appended, and nothing may have to be kept for days behind that. */
static void what_the_journal_could_not_write_by_itself_is_tried_again(void **state)
{
    (void)state;
    begin();
    is_full = true;
    while (!journal_trouble(agent->journal))
        journal_append_core(agent->journal, &agent->core);
    beat();
    assert_true(agent->core.store_broken);
    assert_non_null(journal_trouble(agent->journal));
    free_disk();
    beat();
    assert_false(agent->core.store_broken);
    assert_null(journal_trouble(agent->journal));
    end();
}

static int leave(zloop_t *loop, int timer, void *owner)
{
    (void)loop, (void)timer, (void)owner;
    return -1;
}

/* A unit has left its node behind: nothing is installed beneath it, and no second one is started beside it. */
static void who_still_answers_was_not_stopped(void **state)
{
    (void)state;
    begin();
    world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
    while (world_state(&world) != COORD_PAUSED)
        world_block(&world);
    world.manual = true;
    world_block(&world);
    beat();
    while (world.ended != STEP_STOP)
        world_block(&world);
    world.node.up = true;
    world_answer(&world);
    assert_false(agent->core.memory.failed);
    world.now.ms += MINUTE_MS;
    within = true;
    zloop_timer(agent->loop, 100, 1, leave, NULL);
    (void)zloop_start(agent->loop);
    within = false;
    assert_true(agent->core.memory.failed);
    assert_int_equal(world.reinits, 0);
    assert_non_null(strstr(agent->node.failure, "still answers"));
    end();
}

/* --- whatever fails, hangs, lies or comes late --- */

#define SEEDS 100
#define EVENTS 500
#define PATIENCE_BLOCKS 12 /* a transaction of ours that stands in none by then is sent again */

/* What changes when the turn goes on. */
struct progress {
    enum coord_state state;
    enum coord_step_kind step;
    uint32_t attempts;
    enum tx_kind flight;
    uint64_t timeout;
};

static struct progress progress_now(void)
{
    const struct coord_memory *m = &agent->core.memory;
    return (struct progress){m->state, m->step, m->attempts, m->flight.kind, m->flight.timeout.n};
}

static uint64_t chance(uint64_t *seed, uint64_t below)
{
    *seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (*seed >> 33) % below;
}

/* One thing that may go wrong, or right again. */
static void strike(uint64_t *seed)
{
    static const enum coord_step_kind steps[] = {STEP_STOP, STEP_REINIT, STEP_START, STEP_RESTORE};
    static const enum tx_kind txs[] = {TX_JOIN, TX_PAUSE, TX_UNPAUSE};
    switch (chance(seed, 9)) {
    case 0:
        world_fail_step(&world, steps[chance(seed, 4)], (uint32_t)chance(seed, 6));
        return;
    case 1:
        world_fate(&world, txs[chance(seed, 3)], (enum world_fate)chance(seed, 4), 2);
        return;
    case 2: /* it hangs, */
        world.manual = true;
        return;
    case 3: /* and ends late */
    case 4:
        world.manual = false;
        world_answer(&world);
        return;
    case 5: /* whoever started it has lied, or it has ended since */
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

/* Under way with an end of its own, or tried again at a time, or there is a reason. */
static void check_reason(uint64_t seed, int event, uint32_t blocks)
{
    const struct agent_stand stand = agent_stand(agent);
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
        begin();
        struct progress before = progress_now();
        for (int event = 0; event < EVENTS; event++) {
            if (agent->core.memory.errand == ERRAND_NONE && chance(&dice, 20) == 0)
                world_command(&world, COMMAND_REBOOT, WORLD_WORK_MS);
            if (chance(&dice, 6) == 0)
                strike(&dice);
            world_block(&world);
            world_wait(&world, 0);
            beat();
            agent_down_beat(agent);
            struct progress now = progress_now();
            blocks = memcmp(&now, &before, sizeof now) == 0 ? blocks + 1 : 0;
            before = now;
            check_reason(seed, event, blocks);
        }
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_turn_goes_on_when_there_is_room),
        cmocka_unit_test(no_node_is_stopped_that_signs_again),
        cmocka_unit_test(what_the_journal_could_not_write_by_itself_is_tried_again),
        cmocka_unit_test(who_still_answers_was_not_stopped),
        cmocka_unit_test(no_turn_stands_still_without_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
