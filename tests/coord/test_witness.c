/* Tests when a node can start after a maintenance (coord/witness.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/witness.h"

constexpr uint64_t OWN = 100; /* the height of the node's signing state */
constexpr int64_t PACE_MS = 1000;
constexpr int64_t ASKED_MS = 1'000'000;
constexpr int64_t NOW_MS = ASKED_MS + 10'000;

/* --- before the stop --- */

static void a_pause_needs_a_witness_or_the_word([[maybe_unused]] void **state)
{
    assert_true(witness_refuses_pause((struct witness_pause){true, false, INT64_MAX}));
    assert_true(witness_refuses_pause((struct witness_pause){true, false, WITNESS_HEARD_MS + 1}));
    assert_false(witness_refuses_pause((struct witness_pause){true, false, WITNESS_HEARD_MS}));
    assert_false(witness_refuses_pause((struct witness_pause){true, true, INT64_MAX}));
    assert_false(witness_refuses_pause((struct witness_pause){false, false, INT64_MAX}));
}

/* --- the evidence --- */

static const struct witness_report moving = {
    .answers = true, .is_fresh = true, .head = OWN + 5, .head_time = {NOW_MS}, .has_risen = true};
static const struct witness_report halted = {.answers = true,
                                             .is_fresh = true,
                                             .head = OWN - 1,
                                             .head_time = {ASKED_MS - 60'000},
                                             .still_ms = 60'000,
                                             .was_asked_for_votes = true,
                                             .has_shown_votes = true,
                                             .level_nodes = WITNESS_LEVEL_NODES};

static struct witness_sight make_sight(const struct witness_report *reports, size_t count)
{
    return (struct witness_sight){.reports = reports,
                                  .count = count,
                                  .now = {NOW_MS},
                                  .asked = {ASKED_MS},
                                  .pace_ms = PACE_MS,
                                  .busy_ms = PACE_MS,
                                  .own = {OWN, 0, 2}};
}

/* Expects this finding after a statement has changed `one` or `sight`. */
#define EXPECT(finding, report, ...)                                                               \
    do {                                                                                           \
        struct witness_report one = (report);                                                      \
        struct witness_sight sight = make_sight(&one, 1);                                          \
        __VA_ARGS__;                                                                               \
        assert_int_equal(witness_weigh(&sight), (finding));                                        \
    } while (false)

static void new_blocks_without_the_key_are_evidence([[maybe_unused]] void **state)
{
    EXPECT(WITNESS_SEES_BLOCKS, moving, sight.signed_at = OWN);
    EXPECT(WITNESS_SEES_BLOCKS, moving, one.head = OWN + 2);
    EXPECT(WITNESS_AWAITED, moving, one.head = OWN + 1); /* no commit is from after the stop */
    EXPECT(WITNESS_HAS_KEY, moving, sight.has_twin = true);
    EXPECT(WITNESS_SEES_KEY, moving, sight.signed_at = OWN + 1);
    EXPECT(WITNESS_SEES_KEY, moving, sight.signed_at = OWN + 1, one.head = OWN + 11);
    EXPECT(WITNESS_SEES_BLOCKS, moving, sight.signed_at = OWN + 1, one.head = OWN + 12);
}

static void a_witness_that_fails_or_lags_shows_nothing([[maybe_unused]] void **state)
{
    EXPECT(WITNESS_NOT_SET, moving, sight.count = 0);
    EXPECT(WITNESS_SILENT, moving, one.answers = false);
    EXPECT(WITNESS_AWAITED, moving, one.is_fresh = false);
    EXPECT(WITNESS_AWAITED, moving, one.has_risen = false); /* the host's clock might be behind */
    EXPECT(WITNESS_AWAITED, moving, one.head_time.ms = ASKED_MS);
    EXPECT(WITNESS_BEHIND, moving, sight.now.ms = NOW_MS + 60'000);
}

static void a_halt_is_evidence_only_if_others_confirm_it([[maybe_unused]] void **state)
{
    EXPECT(WITNESS_SEES_HALT, halted, sight.signed_at = OWN - 1);
    EXPECT(WITNESS_SEES_HALT, halted, one.head = OWN + 500); /* the validator is out of the set */
    EXPECT(WITNESS_STANDS_ALONE, halted, one.level_nodes = 1);
    EXPECT(WITNESS_HIDES_VOTES, halted, one.has_shown_votes = false);
    EXPECT(WITNESS_BEHIND, halted, one.is_overtaken = true);
    EXPECT(WITNESS_BEHIND, halted, one.head = OWN - 2);
    EXPECT(WITNESS_AWAITED, halted, one.was_asked_for_votes = false);
    EXPECT(WITNESS_AWAITED, halted, one.is_fresh = false);
    EXPECT(WITNESS_AWAITED, halted, one.still_ms = witness_get_still_ms(PACE_MS) - 1);
    EXPECT(WITNESS_SEES_KEY, halted, one.head = OWN + 3, sight.signed_at = OWN + 1);
    assert_true(witness_get_still_ms(600'000) < WITNESS_WAIT_MS);
}

static void only_a_vote_above_the_signing_state_counts([[maybe_unused]] void **state)
{
    EXPECT(WITNESS_SEES_HALT, halted, sight.voted = sight.own);
    EXPECT(WITNESS_SEES_VOTE, halted, sight.voted = sight.own, sight.voted.step++);
    EXPECT(WITNESS_SEES_VOTE, halted, sight.voted = sight.own, sight.voted.round++);
    EXPECT(WITNESS_SEES_VOTE, moving, sight.voted.height = OWN + 6);
}

static void one_good_witness_is_enough([[maybe_unused]] void **state)
{
    struct witness_report reports[] = {{}, moving, halted};
    reports[2].is_overtaken = true;
    const struct witness_sight sight = make_sight(reports, 3);
    assert_int_equal(witness_weigh(&sight), WITNESS_SEES_BLOCKS);
}

/* --- the end of a maintenance --- */

static void expect_verdict(enum witness_stage from, struct witness_facts facts,
                           struct witness_verdict expected)
{
    const struct witness_verdict verdict = witness_decide(from, &facts);
    assert_int_equal(verdict.stage, expected.stage);
    assert_int_equal(verdict.reason, expected.reason);
    assert_int_equal(verdict.lets_start, expected.lets_start);
}

#define DECIDE(from, to, why, starts, ...)                                                         \
    expect_verdict(                                                                                \
        WITNESS_##from, (struct witness_facts){.has_key = true, __VA_ARGS__},                      \
        (struct witness_verdict){WITNESS_##to, WITNESS_FOR_##why, .lets_start = (starts)})

static void only_a_maintenance_until_unpause_holds_the_node([[maybe_unused]] void **state)
{
    DECIDE(FREE, HELD, MAINTENANCE, false, .is_in_maintenance = true);
    DECIDE(FREE, FREE, OTHER_PAUSE, true, .is_in_maintenance = true, .ends_with_boot = true);
    DECIDE(FREE, FREE, NODE_BACK, true, .is_in_maintenance = true, .node = WITNESS_NODE_BACK);
    DECIDE(FREE, FREE, REQUEST, true);
    DECIDE(WAITING, HELD, OTHER_PAUSE, false, .is_in_maintenance = true, .ends_with_boot = true);
    DECIDE(CLEARED, HELD, MAINTENANCE, false, .is_in_maintenance = true);
}

static void the_node_starts_on_evidence_or_on_the_word([[maybe_unused]] void **state)
{
    DECIDE(HELD, WAITING, REQUEST, false, .finding = WITNESS_SEES_BLOCKS);
    DECIDE(HELD, WAITING, TIME, false, .waited_ms = INT64_MAX);
    DECIDE(WAITING, WAITING, REQUEST, false, .finding = WITNESS_AWAITED);
    DECIDE(WAITING, WAITING, REQUEST, true, .finding = WITNESS_SEES_BLOCKS);
    DECIDE(WAITING, WAITING, REQUEST, true, .finding = WITNESS_SEES_HALT);
    DECIDE(HELD, CLEARED, WORD, true, .has_standing_word = true);
    DECIDE(CLEARED, CLEARED, TIME, true, .waited_ms = INT64_MAX);
    assert_int_equal(witness_take_event(WITNESS_PAGED, WITNESS_ON_WORD), WITNESS_CLEARED);
    assert_int_equal(witness_take_event(WITNESS_FREE, WITNESS_ON_WORD), WITNESS_FREE);
}

static void a_request_ends_for_good([[maybe_unused]] void **state)
{
    DECIDE(WAITING, WAITING, REQUEST, false, .waited_ms = WITNESS_WAIT_MS - 1);
    DECIDE(WAITING, ENDED, TIME, false, .waited_ms = WITNESS_WAIT_MS,
           .finding = WITNESS_SEES_BLOCKS);
    DECIDE(WAITING, ENDED, TIME, false, .waited_ms = -2 * WITNESS_WAIT_MS);
    DECIDE(WAITING, ENDED, VOTE, false, .finding = WITNESS_SEES_VOTE);
    DECIDE(WAITING, ENDED, SIGNATURE, false, .signs_elsewhere = true);
    DECIDE(CLEARED, ENDED, SIGNATURE, false, .signs_elsewhere = true, .has_standing_word = true);
    DECIDE(ENDED, ENDED, REQUEST, false, .finding = WITNESS_SEES_BLOCKS);
    DECIDE(ENDED, PAGED, MAINTENANCE, false, .is_in_maintenance = true);
    DECIDE(PAGED, PAGED, MAINTENANCE, false, .is_in_maintenance = true,
           .finding = WITNESS_SEES_BLOCKS);
    assert_int_equal(witness_take_event(WITNESS_PAGED, WITNESS_ON_PAUSE), WITNESS_HELD);
}

static void kiras_upgrades_wait_for_no_evidence([[maybe_unused]] void **state)
{
    DECIDE(HELD, CLEARED, UPGRADE, true, .is_upgrade_due = true);
    DECIDE(PAGED, PAGED, MAINTENANCE, true, .is_upgrade_due = true, .is_in_maintenance = true);
}

static void a_different_key_leaves_the_validators_held([[maybe_unused]] void **state)
{
    assert_int_equal(witness_take_event(WITNESS_CLEARED, WITNESS_ON_START), WITNESS_FREE);
    assert_int_equal(witness_take_event(WITNESS_CLEARED, WITNESS_ON_START_WITH_OTHER_KEY),
                     WITNESS_HELD);
    DECIDE(HELD, HELD, OTHER_NODE, false, .node = WITNESS_NODE_OTHER_KEY);
    DECIDE(HELD, FREE, NODE_BACK, true, .node = WITNESS_NODE_BACK);
    DECIDE(INHERITED, INHERITED, NODE_BACK, false, .node = WITNESS_NODE_BACK);
    expect_verdict(WITNESS_HELD, (struct witness_facts){},
                   (struct witness_verdict){WITNESS_HELD, WITNESS_FOR_NO_KEY, .lets_start = true});
}

/* --- all sequences ---
 *
 * The world keeps its own account of what the operator has asked, and of when. */

struct world {
    enum witness_stage stage;
    bool is_in_maintenance;
    bool has_word; /* since the latest pause */
    int64_t waited_ms;
};

enum move { PAUSE, UNPAUSE, FORCE, MINUTE, SILENCE, EVIDENCE, CONTINUE, MOVE_COUNT };

static enum witness_finding make_move(struct world *world, enum move move)
{
    if (move == PAUSE) {
        *world = (struct world){.stage = witness_take_event(world->stage, WITNESS_ON_PAUSE),
                                .is_in_maintenance = true};
    } else if (move == UNPAUSE || move == FORCE) {
        const enum witness_event event = move == FORCE ? WITNESS_ON_WORD : WITNESS_ON_UNPAUSE;
        *world = (struct world){.stage = witness_take_event(world->stage, event),
                                .has_word = world->has_word || move == FORCE};
    } else if (move == MINUTE) {
        world->waited_ms += WITNESS_WAIT_MS / 2;
    } else if (move == CONTINUE) {
        world->is_in_maintenance |= world->stage == WITNESS_ENDED;
    }
    return move == EVIDENCE ? WITNESS_SEES_BLOCKS : WITNESS_SILENT;
}

/* The node starts exactly if it is wanted, and has the word or evidence in time. */
static void each_sequence_starts_the_node_when_it_is_safe([[maybe_unused]] void **state)
{
    constexpr int DEPTH = 6;
    int sequences = 1;
    for (int i = 0; i < DEPTH; i++)
        sequences *= MOVE_COUNT;
    for (int sequence = 0; sequence < sequences; sequence++) {
        struct world world = {.stage = WITNESS_HELD, .is_in_maintenance = true};
        for (int left = sequence, i = 0; i < DEPTH; i++, left /= MOVE_COUNT) {
            const enum move move = (enum move)(left % MOVE_COUNT);
            struct witness_facts facts = {.has_key = true, .finding = make_move(&world, move)};
            facts.is_in_maintenance = world.is_in_maintenance;
            facts.waited_ms = world.waited_ms;
            const struct witness_verdict verdict = witness_decide(world.stage, &facts);
            const bool is_shown = move == EVIDENCE && world.waited_ms < WITNESS_WAIT_MS;
            assert_int_equal(verdict.lets_start,
                             !world.is_in_maintenance && (world.has_word || is_shown));
            world.stage = verdict.stage;
        }
    }
}

int main()
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pause_needs_a_witness_or_the_word),
        cmocka_unit_test(new_blocks_without_the_key_are_evidence),
        cmocka_unit_test(a_witness_that_fails_or_lags_shows_nothing),
        cmocka_unit_test(a_halt_is_evidence_only_if_others_confirm_it),
        cmocka_unit_test(only_a_vote_above_the_signing_state_counts),
        cmocka_unit_test(one_good_witness_is_enough),
        cmocka_unit_test(only_a_maintenance_until_unpause_holds_the_node),
        cmocka_unit_test(the_node_starts_on_evidence_or_on_the_word),
        cmocka_unit_test(a_request_ends_for_good),
        cmocka_unit_test(kiras_upgrades_wait_for_no_evidence),
        cmocka_unit_test(a_different_key_leaves_the_validators_held),
        cmocka_unit_test(each_sequence_starts_the_node_when_it_is_safe),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
