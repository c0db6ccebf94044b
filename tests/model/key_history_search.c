/* Plays every short history of a validator's host next to a spare, and checks `key-watched` and
 * `own-is-own` (coord/key_history.h). The world knows who has made each signature. The rule gets
 * what an agent would read, after every block and every event. Each world has a part of the events,
 * since all of them together have too many orders. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/key_history.h"
#include "coord/source.h"
#include "tests/model/key_search.h"

#define BLOCK_MS 6000
#define EPOCH_MS INT64_C(1000000000) /* the true time when the steady clock showed 0 */
#define STEP_MS 600000
#define FIRST_HEIGHT 20
#define HEIGHTS 96
#define READ_BLOCKS 24 /* that a source is asked for */
#define PRECOMMIT 3

enum event {
    ONE_BLOCK,
    FIVE_BLOCKS,
    SPARE_TOGGLES,
    OUTAGE_TOGGLES,
    FREEZE_TOGGLES,
    NODE_CRASHES,
    NODE_STARTS,
    POWER_FAILS,
    FAILBACK,
    OPERATOR_RELEASES,
    CHAIN_RESTARTS,
    CHAIN_WAITS,
    HOME_MOVES,
    RPC_TOGGLES,
    SET_TOGGLES,
    SNAPSHOT,
    CLOCK_STEPS_FORWARD,
    CLOCK_STEPS_BACK,
    SOURCE_LIES,
    EVENT_COUNT
};

static const char *const event_names[EVENT_COUNT] = {"a block",
                                                     "five blocks",
                                                     "the spare starts or stops",
                                                     "the outage begins or heals",
                                                     "the node freezes or thaws",
                                                     "the node crashes",
                                                     "the node starts",
                                                     "a power cut",
                                                     "the spare's state is copied back",
                                                     "the operator releases the key",
                                                     "the chain restarts",
                                                     "no block comes for a while",
                                                     "the home moves",
                                                     "the RPC closes or opens",
                                                     "the validator leaves or enters the set",
                                                     "an old state is unpacked",
                                                     "the clock steps forward",
                                                     "the clock steps back",
                                                     "a source invents a signature"};

#define BIT(event) (1U << (event))
#define ALWAYS (BIT(ONE_BLOCK) | BIT(FIVE_BLOCKS))
#define RESTARTS (BIT(NODE_CRASHES) | BIT(NODE_STARTS))
#define CLOCKS (BIT(CLOCK_STEPS_FORWARD) | BIT(CLOCK_STEPS_BACK))

static const uint32_t worlds[] = {
    ALWAYS | BIT(SPARE_TOGGLES) | BIT(OUTAGE_TOGGLES) | BIT(FREEZE_TOGGLES) | BIT(SOURCE_LIES) |
        BIT(OPERATOR_RELEASES),
    BIT(FIVE_BLOCKS) | BIT(SPARE_TOGGLES) | RESTARTS | BIT(OUTAGE_TOGGLES) | BIT(FAILBACK) |
        BIT(OPERATOR_RELEASES),
    ALWAYS | BIT(SPARE_TOGGLES) | RESTARTS | BIT(POWER_FAILS) | BIT(SNAPSHOT),
    ALWAYS | BIT(RPC_TOGGLES) | RESTARTS | BIT(SNAPSHOT),
    ALWAYS | BIT(OUTAGE_TOGGLES) | BIT(FREEZE_TOGGLES) | BIT(CHAIN_WAITS) | CLOCKS,
    BIT(FIVE_BLOCKS) | BIT(SPARE_TOGGLES) | RESTARTS | BIT(CHAIN_RESTARTS) | BIT(SNAPSHOT) | CLOCKS,
    ALWAYS | BIT(HOME_MOVES) | BIT(RPC_TOGGLES) | BIT(SET_TOGGLES) | RESTARTS | BIT(SPARE_TOGGLES),
};

enum outlook { SEES_OWN_NODE, SEES_OTHERS, SEES_STUCK_OTHER, OUTLOOK_COUNT };
enum signer { NO_ONE, OWN_NODE, SPARE, ACCOUNTED }; /* the last is the spare, settled or covered */
enum process { RUNS, FROZEN, EXITED };

struct block {
    uint8_t signer;
    int64_t time_ms;  /* in its header */
    int64_t dated_ms; /* in the key's vote */
};

struct world {
    uint32_t events;
    enum outlook outlook;
    int64_t node_offset_ms; /* by which the node's clock differs from the host's */
    /* What is true. */
    struct block blocks[HEIGHTS];
    uint64_t head;
    int64_t now_ms, voted_ms, genesis_ms, clock_offset_ms;
    enum process process;
    bool is_cut_off, spare_runs, has_home_moved, is_rpc_closed, is_out_of_set, is_file_exact;
    uint64_t node_height, signed_height, file_height, spare_height;
    int64_t in_flight_ms; /* the date of a vote for the next height that is not in the file; or 0 */
    /* a vote at FIRST_HEIGHT from before a restart, which a source still has */
    struct block old_chain;
    /* What the agent knows, and what it has had the means to know. */
    struct key_history history;
    uint64_t read_to[2]; /* of its node, of the other source */
    bool has_evidence, has_clock_stepped_back;
    /* that the spare has signed while the agent read a state that stood still */
    uint32_t spare_blocks_watched;
    /* that the node has signed since its home moved, in the agent's sight */
    uint32_t blocks_unfollowed;
};

static char story[600];
static uint64_t story_count;

static void require_invariant(bool holds, const char *invariant, const char *sentence)
{
    if (holds)
        return;
    printf("VIOLATION of %s: %s\n%s\n", invariant, sentence, story);
    exit(1);
}

static int64_t get_true_time_ms(const struct world *world)
{
    return EPOCH_MS + world->now_ms;
}

/* A node dates a vote by its clock, but never before the block. */
static int64_t date_own_vote(const struct world *world, int64_t block_ms)
{
    int64_t clock_ms = get_true_time_ms(world) + world->clock_offset_ms + world->node_offset_ms;
    return clock_ms > block_ms ? clock_ms : block_ms + 1;
}

/* --- the agent --- */

static bool does_node_answer(const struct world *world)
{
    return world->process == RUNS && !world->is_rpc_closed;
}

static void read_node(struct world *world)
{
    struct key_reading reading = {.votes_taken = world->history.votes_taken,
                                  .at_ms = world->now_ms,
                                  .at = {get_true_time_ms(world) + world->clock_offset_ms},
                                  .pace_ms = BLOCK_MS,
                                  .begun = {world->genesis_ms},
                                  .has_file = true,
                                  .file = {world->file_height, 0, PRECOMMIT},
                                  .is_file_exact = world->is_file_exact,
                                  .is_running = world->process != EXITED,
                                  .node =
                                      world->process == EXITED ? KEY_NODE_DOWN : KEY_NODE_SILENT};
    if (does_node_answer(world)) {
        reading.node = KEY_NODE_VOTING;
        reading.height = world->node_height;
        reading.block_time.ms = world->blocks[world->node_height].time_ms;
    }
    key_take_reading(&world->history, &reading);
}

static void show_vote(struct world *world, uint64_t height, int64_t dated_ms, bool is_final)
{
    key_take_vote(&world->history,
                  (struct key_vote){{{height, 0, PRECOMMIT}, {dated_ms}}, is_final, true, 0});
}

/* Reads the commits of a source that are new. Returns the height of the spare's latest signature
 * among them, or 0. */
static uint64_t read_source(struct world *world, uint32_t source, uint64_t head)
{
    uint64_t height = world->read_to[source] + 1, spare_height = 0;
    if (height + READ_BLOCKS < head)
        height = head - READ_BLOCKS;
    key_take_block_time(&world->history, (struct instant){world->blocks[head].time_ms},
                        world->now_ms);
    for (; height <= head; height++) {
        const struct block *block = &world->blocks[height];
        if (block->signer != NO_ONE)
            show_vote(world, height, block->dated_ms, height < head);
        if (block->signer == SPARE)
            spare_height = height;
    }
    world->read_to[source] = head - 1;
    return spare_height;
}

/* Returns whether the file shows how far the node has signed, and the agent has had no reason to
 * doubt it. */
static bool is_file_true(const struct world *world)
{
    return !world->has_home_moved && !world->history.is_file_unused &&
           world->file_height + !world->is_file_exact >= world->signed_height;
}

static void check_verdict(struct world *world, uint64_t spare_height)
{
    struct key_signature found;
    bool is_foreign = key_judge(&world->history, &found);
    require_invariant(!is_foreign || world->has_evidence ||
                          (found.point.height <= world->head &&
                           world->blocks[found.point.height].signer == SPARE),
                      "own-is-own",
                      "a signature that is the node's, or settled, is called foreign");
    world->has_evidence |= is_foreign;
    bool has_left_set = world->file_height + 3 < world->history.voting_at;
    bool is_beyond_node = spare_height > world->node_height + 2 && is_file_true(world) &&
                          (does_node_answer(world) || world->process == EXITED || !has_left_set) &&
                          spare_height > world->history.voting_at;
    bool is_after_exit = spare_height > 0 && world->process == EXITED &&
                         world->spare_blocks_watched > 1 && spare_height > world->node_height + 1 &&
                         world->clock_offset_ms <= 0 &&
                         world->history.settled_until.ms < world->blocks[spare_height].dated_ms;
    bool is_caught_up = world->spare_blocks_watched >= 5 && !world->has_clock_stepped_back &&
                        does_node_answer(world) && world->node_height == world->head;
    require_invariant(world->has_evidence || !is_beyond_node, "key-watched",
                      "a signature above the signing state is overlooked");
    require_invariant(world->has_evidence || !is_after_exit, "key-watched",
                      "a signature from after the node's exit is overlooked");
    require_invariant(world->has_evidence || !is_caught_up, "key-watched",
                      "the node has caught up past the spare's signatures, and signs on");
    require_invariant(world->blocks_unfollowed < 5 || world->history.is_file_unused, "key-watched",
                      "the file stands still while the key signs, and no one is told");
    if (world->has_evidence)
        world->process = EXITED;
}

static void look_around(struct world *world)
{
    uint64_t spare_height = 0;
    world->now_ms += 100;
    if (does_node_answer(world))
        spare_height = read_source(world, 0, world->node_height);
    if (world->outlook == SEES_OTHERS && !world->is_cut_off)
        spare_height = read_source(world, 1, world->head);
    if (world->outlook == SEES_STUCK_OTHER && world->old_chain.signer != NO_ONE)
        show_vote(world, FIRST_HEIGHT, world->old_chain.dated_ms, true);
    struct key_signature found;
    require_invariant(world->has_evidence || !key_judge(&world->history, &found) ||
                          world->blocks[found.point.height].signer == SPARE,
                      "own-is-own", "a signature is judged by a state that was read before it");
    read_node(world);
    check_verdict(world, spare_height);
}

/* --- the node and the chain --- */

static void sign(struct world *world, uint64_t height)
{
    world->signed_height = height;
    if (world->has_home_moved)
        return;
    world->file_height = height;
    world->is_file_exact = true;
}

static bool is_node_connected(const struct world *world)
{
    return world->process == RUNS && !world->is_cut_off;
}

/* The node takes the blocks that it has missed between two looks, and votes on each. Its late votes
 * are in no block, but the commits that it has collected itself have them. */
static void catch_up(struct world *world)
{
    if (!is_node_connected(world) || world->node_height == world->head)
        return;
    world->now_ms += 100;
    for (uint64_t height = world->node_height + 1; height <= world->head; height++) {
        if (world->is_out_of_set || height <= world->signed_height)
            continue;
        sign(world, height);
        if (world->blocks[height].signer == NO_ONE)
            show_vote(world, height, date_own_vote(world, world->blocks[height].time_ms), false);
    }
    world->node_height = world->head;
    world->in_flight_ms = 0;
}

static void make_block(struct world *world)
{
    struct block *block = &world->blocks[++world->head];
    world->now_ms += BLOCK_MS;
    *block = (struct block){NO_ONE, world->voted_ms, get_true_time_ms(world)};
    world->voted_ms = get_true_time_ms(world);
    if (is_node_connected(world))
        world->node_height = world->head;
    if (world->is_out_of_set) {
        look_around(world);
        return;
    }
    if (is_node_connected(world) && world->head > world->signed_height) {
        block->signer = OWN_NODE;
        block->dated_ms =
            world->in_flight_ms != 0 ? world->in_flight_ms : date_own_vote(world, block->time_ms);
        world->in_flight_ms = 0;
        world->blocks_unfollowed += world->has_home_moved && does_node_answer(world);
        sign(world, world->head);
    } else if (world->spare_runs) {
        block->signer = SPARE;
        world->spare_height = world->head;
        bool is_watched = is_file_true(world) && key_knows_state(&world->history);
        world->spare_blocks_watched +=
            (is_watched ||
             (world->process == EXITED && world->outlook == SEES_OTHERS && !world->is_cut_off)) &&
            world->history.settled_until.ms < block->dated_ms;
    }
    look_around(world);
}

static void account_for_spare(struct world *world)
{
    for (uint64_t height = 1; height <= world->head; height++)
        if (world->blocks[height].signer == SPARE)
            world->blocks[height].signer = ACCOUNTED;
    world->spare_blocks_watched = 0;
}

static void cut_power(struct world *world)
{
    world->process = EXITED;
    world->file_height -= world->is_file_exact && world->file_height == world->head;
    world->signed_height = world->file_height;
    world->is_file_exact = false;
    world->history = (struct key_history){.settled_until = world->history.settled_until};
    world->read_to[0] = world->read_to[1] = 0;
    world->spare_blocks_watched = 0;
}

/* All validators start from a new genesis under the same id, with blank signing states. */
static void restart_chain(struct world *world)
{
    world->old_chain = world->blocks[FIRST_HEIGHT];
    world->now_ms += BLOCK_MS;
    world->genesis_ms = world->voted_ms = get_true_time_ms(world);
    world->head = world->node_height = 1;
    world->blocks[1] = (struct block){NO_ONE, world->genesis_ms, 0};
    world->signed_height = world->file_height = world->spare_height = 0;
    world->history = (struct key_history){.settled_until = world->history.settled_until};
    world->read_to[0] = world->read_to[1] = 0;
    world->spare_blocks_watched = 0;
}

static void release_key(struct world *world)
{
    int64_t clock_ms = get_true_time_ms(world) + world->clock_offset_ms;
    int64_t last_ms = world->blocks[world->spare_height].dated_ms;
    account_for_spare(world);
    world->has_evidence = false;
    key_settle(&world->history, (struct instant){clock_ms > last_ms ? clock_ms : last_ms});
    world->read_to[0] = world->read_to[1] = 0;
}

/* --- events --- */

/* The rule knows that a home has moved only once the key has signed without the file, or the node
 * has gone on without it. Until then, a node that the agent cannot ask looks like one next to a
 * spare: MOVE.md says so. */
static bool is_moved_home_known(const struct world *world)
{
    return !world->has_home_moved || world->history.is_file_unused ||
           world->file_height + 3 < world->history.voting_at;
}

static bool is_possible(const struct world *world, enum event event)
{
    bool is_down = world->process == EXITED, is_at_work = is_node_connected(world);
    bool is_unflagged = world->has_home_moved && !world->history.is_file_unused;
    const bool possible[EVENT_COUNT] = {
        [ONE_BLOCK] = true,
        [FIVE_BLOCKS] = true,
        [SPARE_TOGGLES] = world->spare_runs || !is_at_work,
        [OUTAGE_TOGGLES] = true,
        [FREEZE_TOGGLES] = !is_down,
        [NODE_CRASHES] = !is_down && !(is_unflagged && world->is_rpc_closed),
        [NODE_STARTS] = is_down && !world->has_evidence,
        [POWER_FAILS] = !is_down && is_file_true(world),
        [FAILBACK] = is_down && !world->spare_runs && world->spare_height > world->file_height,
        [OPERATOR_RELEASES] = world->has_evidence && !world->spare_runs,
        [CHAIN_RESTARTS] = is_down && world->genesis_ms == 0 && !world->has_evidence,
        [CHAIN_WAITS] = true,
        [HOME_MOVES] = does_node_answer(world),
        [RPC_TOGGLES] = !is_down && is_moved_home_known(world),
        [SET_TOGGLES] = true,
        [SNAPSHOT] = is_down && world->file_height > 5 && world->is_file_exact &&
                     world->history.highest_own.height + 5 > world->file_height,
        [CLOCK_STEPS_FORWARD] = world->clock_offset_ms <= 0,
        [CLOCK_STEPS_BACK] = world->clock_offset_ms >= 0,
        [SOURCE_LIES] = is_at_work && world->signed_height == world->head &&
                        world->now_ms - world->history.rose_ms < BLOCK_MS};
    return (world->events & BIT(event)) && possible[event];
}

static void change_host(struct world *world, enum event event)
{
    if (event == FREEZE_TOGGLES && world->process == RUNS && world->node_height == world->head)
        world->in_flight_ms = date_own_vote(world, world->voted_ms);
    if (event == FREEZE_TOGGLES)
        world->process = world->process == RUNS ? FROZEN : RUNS;
    if (event == NODE_CRASHES)
        world->process = EXITED;
    if (event == NODE_STARTS) {
        key_note_start(&world->history);
        world->process = RUNS;
        world->in_flight_ms = 0;
        world->spare_blocks_watched *= is_file_true(world);
    }
    if (event == FAILBACK) {
        sign(world, world->spare_height);
        account_for_spare(world);
    }
    if (event == SNAPSHOT)
        world->file_height -= 5;
    if (event == HOME_MOVES) {
        world->has_home_moved = !world->has_home_moved;
        world->blocks_unfollowed = 0;
        sign(world, world->signed_height);
    }
    if (event == CLOCK_STEPS_FORWARD || event == CLOCK_STEPS_BACK)
        world->clock_offset_ms += event == CLOCK_STEPS_BACK ? -STEP_MS : STEP_MS;
    world->has_clock_stepped_back |= event == CLOCK_STEPS_BACK;
}

static void apply_event(struct world *world, enum event event)
{
    const struct key_vote invented = {
        .signature = {{world->head + 9, 0, PRECOMMIT}, {get_true_time_ms(world) + BLOCK_MS}}};
    if (event == ONE_BLOCK || event == FIVE_BLOCKS) {
        for (int left = event == ONE_BLOCK ? 1 : 5; left > 0; left--)
            make_block(world);
        return;
    }
    world->spare_runs ^= event == SPARE_TOGGLES;
    world->is_cut_off ^= event == OUTAGE_TOGGLES;
    world->is_rpc_closed ^= event == RPC_TOGGLES;
    world->is_out_of_set ^= event == SET_TOGGLES;
    if (event == CHAIN_WAITS)
        world->now_ms += 10 * (int64_t)BLOCK_MS;
    if (event == POWER_FAILS)
        cut_power(world);
    if (event == OPERATOR_RELEASES)
        release_key(world);
    if (event == CHAIN_RESTARTS)
        restart_chain(world);
    if (event == SOURCE_LIES)
        key_take_vote(&world->history, invented);
    change_host(world, event);
    catch_up(world);
    look_around(world);
}

/* NOLINTNEXTLINE(misc-no-recursion): it is as deep as there are events. */
static void search_events(const struct world *world, int events)
{
    size_t told = strlen(story);
    for (enum event event = ONE_BLOCK; events > 0 && event < EVENT_COUNT; event++) {
        if (!is_possible(world, event))
            continue;
        struct world next = *world;
        story[told] = ';';
        story[told + 1] = ' ';
        memcpy(story + told + 2, event_names[event], strlen(event_names[event]) + 1);
        apply_event(&next, event);
        story_count++;
        search_events(&next, events - 1);
    }
}

/* --- sources --- */

/* Checks that of three sources only those count as witnesses that show the chain as it is, or as a
 * second one confirms it. */
static void search_sources(void)
{
    static const int64_t ages_ms[] = {-STEP_MS, 0, BLOCK_MS, STEP_MS, 2 * STEP_MS, EPOCH_MS};
    const uint32_t kinds = sizeof ages_ms / sizeof *ages_ms;
    for (uint32_t drawn = 0; drawn < kinds * kinds * kinds; drawn++) {
        const int64_t age[] = {ages_ms[drawn % kinds], ages_ms[drawn / kinds % kinds],
                               ages_ms[drawn / kinds / kinds]};
        const struct instant shown[] = {
            {EPOCH_MS - age[0]}, {EPOCH_MS - age[1]}, {EPOCH_MS - age[2]}};
        const struct sources all = {shown, 3, {EPOCH_MS}, BLOCK_MS};
        int64_t youngest_ms = age[1] < age[2] ? age[1] : age[2];
        bool is_recent = age[0] <= BLOCK_MS,
             is_confirmed = shown[0].ms != 0 && age[0] == youngest_ms;
        snprintf(story, sizeof story, "blocks of %ld, %ld and %ld ms ago", (long)age[0],
                 (long)age[1], (long)age[2]);
        require_invariant(source_is_witness(&all, 0) == (is_recent || is_confirmed),
                          "fresh-evidence", "the first source is misjudged");
    }
}

uint64_t key_history_search_run(int events)
{
    search_sources();
    for (uint32_t drawn = 0; drawn < 2 * OUTLOOK_COUNT * sizeof worlds / sizeof *worlds; drawn++) {
        struct world world = {.events = worlds[drawn / 2 / OUTLOOK_COUNT],
                              .outlook = (enum outlook)(drawn / 2 % OUTLOOK_COUNT),
                              .node_offset_ms = drawn % 2 ? -STEP_MS : 0,
                              .now_ms = BLOCK_MS,
                              .voted_ms = EPOCH_MS,
                              .is_file_exact = true};
        bool has_old_chain = world.events & BIT(CHAIN_RESTARTS);
        if ((world.outlook == SEES_STUCK_OTHER && !has_old_chain) ||
            (world.node_offset_ms != 0 && !(world.events & BIT(CHAIN_WAITS))))
            continue;
        snprintf(story, sizeof story, "world %u, outlook %d, the node's clock is %s",
                 drawn / 2 / OUTLOOK_COUNT, (int)world.outlook,
                 drawn % 2 ? "behind" : "the host's");
        while (world.head < FIRST_HEIGHT)
            make_block(&world);
        search_events(&world, events);
    }
    return story_count;
}
