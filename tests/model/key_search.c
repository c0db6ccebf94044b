/* Plays every short history of a host and a spare with its key. The world knows who has made each
 * signature; the rules get what an agent could see. A block takes one second, and its votes have
 * its height as their time. */
#include "tests/model/key_search.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/key.h"

#define FIRST_HEIGHT 20
#define HEIGHTS 128
#define PRECOMMIT 3

enum signer { NO_ONE, OWN_NODE, SPARE };

enum event {
    ONE_BLOCK,
    NINE_BLOCKS,
    CHAIN_HALTS,
    SPARE_STARTS,
    SPARE_STOPS,
    NODE_EXITS,
    POWER_FAILS,
    SNAPSHOT,
    AGENT_STARTS_NODE,
    UNPAUSE,
    UNPAUSE_BY_FORCE,
    EVENT_COUNT
};

static const char *const event_names[] = {
    "a block",   "nine blocks", "the chain halts",  "the spare starts", "the spare stops", "exit",
    "power cut", "a snapshot",  "the agent starts", "unpause",          "unpause --force"};

enum outlook { SEES_OWN_NODE, SEES_OTHERS, SEES_SPARE_IN_GROUP, OUTLOOK_COUNT };

struct key_world {
    enum outlook outlook;
    bool is_file_unused; /* the node keeps its state elsewhere */
    /* What is true. */
    uint8_t signers[HEIGHTS];
    uint64_t head;
    bool has_halted, node_runs, spare_runs;
    /* that the spare has signed since the node's exit, a power cut or a release */
    uint32_t spare_blocks;
    bool owes_release; /* the agent could know of the spare, and no one has released the node */
    uint32_t quiet;    /* blocks since the spare last ran */
    /* What the agent knows. */
    struct key_own own;
    bool is_new; /* it has not seen the node run */
    bool remembers;
};

static char history[400];
static uint64_t history_count;

static void require_invariant(bool holds, const char *invariant, const char *sentence)
{
    if (holds)
        return;
    printf("VIOLATION of %s: %s\n%s\n", invariant, sentence, history);
    exit(1);
}

static struct instant get_time_after(uint64_t height)
{
    return (struct instant){(int64_t)height * 1000 + 500};
}

/* Judges the key's signatures in the last blocks, and returns how many of the latest have no
 * foreign one. */
static uint32_t search_last_blocks(struct key_world *world)
{
    uint32_t quiet = 0;
    world->own.is_down = !world->node_runs;
    world->own.voting_at = world->node_runs ? world->head + 1 : 0;
    for (uint64_t height = world->head - KEY_QUIET_BLOCKS + 1; height <= world->head; height++) {
        const struct key_signature signature = {{height, 0, PRECOMMIT}, {(int64_t)height * 1000}};
        bool is_foreign =
            world->signers[height] != NO_ONE && key_is_foreign(&world->own, signature);
        require_invariant(!is_foreign || world->signers[height] == SPARE, "never-jailed",
                          "the node's own signature is taken for a foreign one");
        world->remembers |= is_foreign;
        quiet = is_foreign ? 0 : quiet + 1;
    }
    return quiet;
}

/* Lets the agent ask the nodes that it has, and returns what they show. */
static struct key_sight look_around(struct key_world *world)
{
    if (world->outlook == SEES_OWN_NODE)
        return (struct key_sight){.has_sources = false};
    const struct key_sight sight = {
        .has_sources = true,
        .has_answer = true,
        .is_signing_now = !world->has_halted && world->signers[world->head] != NO_ONE,
        .has_twin = world->outlook == SEES_SPARE_IN_GROUP && world->spare_runs && !world->node_runs,
        .sees_new_blocks = !world->has_halted,
        .quiet = search_last_blocks(world)};
    world->remembers |= sight.has_twin;
    /* After a power cut, one signature can be the node's own. */
    world->owes_release |= sight.has_twin || world->spare_blocks > !world->own.is_state_exact;
    return sight;
}

static void make_block(struct key_world *world)
{
    world->head++;
    world->quiet = world->spare_runs ? 0 : world->quiet + 1;
    if (world->node_runs) {
        world->signers[world->head] = OWN_NODE;
        world->own.is_state_exact = true;
        if (!world->is_file_unused)
            world->own.state = (struct signing_point){world->head, 0, PRECOMMIT};
    } else if (world->spare_runs) {
        world->signers[world->head] = SPARE;
        world->spare_blocks++;
    }
    (void)look_around(world);
}

static void end_node(struct key_world *world, bool is_seen)
{
    world->node_runs = false;
    world->spare_blocks = 0;
    world->own.down_since = get_time_after(world->head);
    world->own.started.ms = 0;
    world->own.is_state_exact &= is_seen;
    world->own.is_state_known &= !world->is_file_unused;
    world->is_new = !is_seen;
}

/* Checks for how long a start waits for evidence, if the others answer as in `sight` or not at
 * all. */
static void check_delays(const struct key_world *world, const struct key_sight *sight)
{
    const struct key_sight silence = {.has_sources = sight->has_sources,
                                      .is_answer_due = sight->has_sources};
    int64_t age_ms = world->is_new ? KEY_WAIT_MS : -1,
            late_ms = world->is_new ? KEY_FIRST_WAIT_MS : -1;
    bool is_first = world->is_new && sight->has_sources;
    require_invariant(key_delays_start(&silence, 0, -1) == sight->has_sources, "one-signer",
                      "a start does not wait for an answer that is on its way");
    require_invariant(key_delays_start(&silence, KEY_WAIT_MS, age_ms) == is_first, "one-signer",
                      "only the first start waits longer for the other nodes");
    require_invariant(!key_delays_start(&silence, KEY_FIRST_WAIT_MS, late_ms), "never-jailed",
                      "missing evidence keeps the node down");
    if (is_first && !world->has_halted && world->signers[world->head] == SPARE)
        require_invariant(key_delays_start(sight, KEY_WAIT_MS, age_ms), "one-signer",
                          "a copy of the host starts before its original has signed again");
}

/* Plays a start that waits without a signing state, while a signature is seen each second up to
 * `last_ms`, and one answer in three is lost. Returns when the wait ends, or -1 if the start is
 * barred. */
static int64_t wait_without_state(int64_t last_ms)
{
    const int64_t since_ms = 1;
    for (int64_t now_ms = 1000;; now_ms += 1000) {
        bool has_answer = now_ms % 3000 != 0;
        const struct key_sight sight = {.has_sources = true,
                                        .has_answer = has_answer,
                                        .is_signing_now = has_answer,
                                        .signed_ms = now_ms < last_ms ? now_ms : last_ms};
        if (key_keeps_signing(&sight, since_ms))
            return -1;
        if (!key_delays_start(&sight, now_ms - since_ms,
                              key_measure_doubt_ms(&sight, since_ms, now_ms)))
            return now_ms;
    }
}

static void check_waits_without_state(void)
{
    require_invariant(wait_without_state(3 * KEY_FIRST_WAIT_MS) == -1, "one-signer",
                      "a start outwaits a spare that keeps signing");
    require_invariant(wait_without_state(KEY_FIRST_WAIT_MS) == 2 * KEY_FIRST_WAIT_MS,
                      "never-jailed", "the node's own last vote before a halt keeps it down");
}

/* Asks the start gate. A node that starts catches up and signs a block before the agent reads the
 * last blocks from it. */
static void try_start(struct key_world *world)
{
    const struct key_sight sight = look_around(world);
    struct start_facts facts = {.signs_elsewhere = world->remembers, .awaits_evidence = true};
    require_invariant(!start_is_allowed(start_decide(&facts)), "one-signer",
                      "the node starts while evidence is awaited");
    check_delays(world, &sight);
    facts.awaits_evidence = false;
    bool starts = start_is_allowed(start_decide(&facts));
    require_invariant(!starts || !world->owes_release, "one-signer",
                      "the node starts although its key has signed elsewhere");
    require_invariant(starts || world->remembers, "never-jailed",
                      "a node stays down without evidence");
    if (!starts)
        return;
    bool can_know = world->own.is_state_known && world->signers[world->head] == SPARE &&
                    world->spare_blocks > !world->own.is_state_exact;
    world->own.state_at_start = world->own.state;
    world->own.state_at_start.height += !world->own.is_state_exact;
    world->own.started =
        world->own.is_state_known ? get_time_after(world->head) : (struct instant){0};
    if (!world->own.is_state_known) /* the agent's copy is put back */
        world->own.settled_until = world->own.down_since;
    world->node_runs = world->own.is_state_known = true;
    world->is_new = false;
    world->spare_blocks = 0;
    if (!world->has_halted)
        make_block(world);
    (void)search_last_blocks(world);
    require_invariant(world->remembers || !can_know, "one-signer",
                      "the node runs on after its own blocks have shown a foreign signature");
    if (world->remembers)
        end_node(world, true);
}

static void try_release(struct key_world *world, bool is_forced)
{
    const struct key_sight sight = look_around(world);
    bool sees_blocks = world->outlook != SEES_OWN_NODE && !world->has_halted;
    bool has_twin = world->outlook == SEES_SPARE_IN_GROUP && world->spare_runs;
    bool has_signed_lately = false;
    for (uint64_t back = 0; back < KEY_QUIET_BLOCKS && world->spare_blocks > 1; back++)
        has_signed_lately |=
            world->signers[world->head - back] == SPARE && back < world->spare_blocks - 1;
    if (key_judge_release(&sight, is_forced) != KEY_RELEASED) {
        require_invariant(has_twin || (sees_blocks ? world->quiet < KEY_QUIET_BLOCKS : !is_forced),
                          "can-restart", "the operator cannot release the node");
        return;
    }
    require_invariant(!has_twin, "one-signer", "the node is released while a member has its key");
    require_invariant(sees_blocks || is_forced, "one-signer",
                      "the node is released although no blocks show that the spare is gone");
    require_invariant(!sees_blocks || !has_signed_lately, "one-signer",
                      "the node is released within ten blocks of a foreign signature");
    world->remembers = world->owes_release = false;
    world->spare_blocks = 0;
    world->own.settled_until = get_time_after(world->head);
    (void)search_last_blocks(world);
    require_invariant(!world->remembers, "can-restart", "a released node is held again at once");
}

/* Applies the event. Returns false if it cannot happen now. */
static bool apply_event(struct key_world *world, enum event event)
{
    bool is_down = !world->node_runs;
    switch (event) {
    case ONE_BLOCK:
    case NINE_BLOCKS:
        for (int left = event == ONE_BLOCK ? 1 : 9; left > 0 && !world->has_halted; left--)
            make_block(world);
        return !world->has_halted;
    case CHAIN_HALTS:
        world->has_halted = !world->has_halted;
        return true;
    case SPARE_STARTS:
    case SPARE_STOPS:
        if (world->spare_runs == (event == SPARE_STARTS) || (event == SPARE_STARTS && !is_down))
            return false;
        world->spare_runs = event == SPARE_STARTS;
        return true;
    case NODE_EXITS:
    case POWER_FAILS:
        end_node(world, event == NODE_EXITS);
        if (event == POWER_FAILS && world->own.state.height == world->head)
            world->own.state.height--; /* the last rename was not durable */
        return !is_down;
    case SNAPSHOT: /* replaces the file, and the agent's copy is an older one */
        if (!is_down || world->own.is_state_exact || !world->own.is_state_known)
            return false;
        world->own.is_state_known = false;
        world->own.state.height -= 5;
        return true;
    case AGENT_STARTS_NODE:
        if (is_down)
            try_start(world);
        return is_down;
    default:
        if (!world->remembers)
            return false;
        try_release(world, event == UNPAUSE_BY_FORCE);
        return true;
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): it is as deep as there are events. */
static void search_events(const struct key_world *world, int events)
{
    size_t told = strlen(history);
    for (enum event event = ONE_BLOCK; events > 0 && event < EVENT_COUNT; event++) {
        struct key_world next = *world;
        snprintf(history + told, sizeof history - told, "; %s", event_names[event]);
        if (!apply_event(&next, event))
            continue;
        history_count++;
        search_events(&next, events - 1);
    }
}

uint64_t key_search_run(int events)
{
    check_waits_without_state();
    for (unsigned drawn = 0; drawn < 2 * OUTLOOK_COUNT; drawn++) {
        struct key_world world = {.outlook = (enum outlook)(drawn / 2),
                                  .is_file_unused = drawn % 2,
                                  .head = FIRST_HEIGHT,
                                  .node_runs = true,
                                  .quiet = KEY_QUIET_BLOCKS,
                                  .own = {.is_state_known = true,
                                          .is_state_exact = true,
                                          .state = {FIRST_HEIGHT, 0, PRECOMMIT}}};
        memset(world.signers, OWN_NODE, FIRST_HEIGHT + 1);
        snprintf(history, sizeof history, "outlook %u, file unused %u", drawn / 2, drawn % 2);
        search_events(&world, events);
    }
    return history_count;
}
