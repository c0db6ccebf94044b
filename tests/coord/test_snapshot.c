/* Checks when a snapshot is loaded, when it has failed, and when the replaced data can go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "coord/snapshot.h"

static constexpr enum stop_obstacle NOTHING = STOP_OBSTACLE_COUNT;

static enum stop_obstacle find_obstacle(struct snapshot_chain chain)
{
    const struct stop_facts facts = snapshot_weigh_chain(&chain);
    return stop_decide((struct stop_wish){STOP_FOR_SNAPSHOT, false}, &facts).obstacle;
}

static struct snapshot_chain describe_signer(int64_t others_power)
{
    return (struct snapshot_chain){.might_vote = true,
                                   .is_live = true,
                                   .head = 100,
                                   .own_height = 100,
                                   .signed_height = 101,
                                   .others_power = others_power,
                                   .total_power = 99};
}

static void a_commit_needs_over_two_thirds_without_the_validator(void **)
{
    assert_int_equal(find_obstacle(describe_signer(67)), NOTHING);
    assert_int_equal(find_obstacle(describe_signer(66)), STOP_NEEDED_NOW);
    struct snapshot_chain unknown = describe_signer(0);
    unknown.total_power = 0;
    assert_int_equal(find_obstacle(unknown), STOP_NEEDED_NOW);
    unknown.might_vote = false;
    assert_int_equal(find_obstacle(unknown), NOTHING);
}

static void no_force_stops_a_validator_whose_votes_are_needed(void **)
{
    static const enum stop_cause causes[] = {STOP_FOR_SNAPSHOT, STOP_FOR_SNAPSHOT_NOW};
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        const struct stop_wish forced = {causes[i], true};
        assert_int_equal(stop_judge_obstacle(forced, STOP_NEEDED_NOW), STOP_WAIT);
        assert_int_equal(stop_judge_obstacle(forced, STOP_CHAIN_HALTED), STOP_REFUSE);
        assert_int_equal(stop_judge_obstacle(forced, STOP_CHAIN_UNSEEN), STOP_GO);
    }
}

static void a_broken_node_needs_a_block_beyond_its_votes(void **)
{
    struct snapshot_chain chain = describe_signer(99);
    chain.is_node_broken = true;
    assert_int_equal(find_obstacle(chain), STOP_CHAIN_UNSEEN);
    chain.head = 101;
    assert_int_equal(find_obstacle(chain), NOTHING);
    chain.signed_height = 102;
    assert_int_equal(find_obstacle(chain), STOP_CHAIN_UNSEEN);
    chain.head = 200;
    chain.is_live = false;
    assert_int_equal(find_obstacle(chain), STOP_CHAIN_UNSEEN);
    chain.has_halted = true;
    assert_int_equal(find_obstacle(chain), STOP_CHAIN_HALTED);
}

static void a_halt_fails_the_trial_only_if_the_replaced_votes_would_help(void **)
{
    for (unsigned set = 0; set < 1U << SNAPSHOT_SIGN_COUNT; set++) {
        struct snapshot_signs signs = {};
        for (enum snapshot_sign sign = 0; sign < SNAPSHOT_SIGN_COUNT; sign++)
            signs.has[sign] = set >> sign & 1;
        const bool *has = signs.has;
        assert_int_equal(snapshot_judge_trial(&signs).has_failed,
                         has[SNAPSHOT_OTHER_CHAIN] || has[SNAPSHOT_BEFORE_UPGRADE] ||
                             (has[SNAPSHOT_CHAIN_HALTED] && !has[SNAPSHOT_HAS_SIGNED] &&
                              !has[SNAPSHOT_NO_VOTES_BEFORE]));
    }
}

static void the_replaced_data_stay_until_the_node_has_worked(void **)
{
    const struct snapshot_use over = {SNAPSHOT_LOADED, LIFE_PROVEN, .does_node_work = true};
    assert_true(snapshot_is_spent(&over));
    const struct snapshot_use needed[] = {{SNAPSHOT_LOADED, LIFE_PROVEN, .does_node_work = false},
                                          {SNAPSHOT_LOADED, LIFE_ON_TRIAL, .does_node_work = true},
                                          {SNAPSHOT_LOADED, LIFE_RETURNING, .does_node_work = true},
                                          {SNAPSHOT_READY, LIFE_PROVEN, .is_requested = true},
                                          {SNAPSHOT_RETURNED, LIFE_RETURNING, .is_swapping = true}};
    for (size_t i = 0; i < sizeof needed / sizeof *needed; i++)
        assert_false(snapshot_is_spent(&needed[i]));
    assert_true(snapshot_is_spent(&(struct snapshot_use){.stage = SNAPSHOT_ARRIVING}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_commit_needs_over_two_thirds_without_the_validator),
        cmocka_unit_test(no_force_stops_a_validator_whose_votes_are_needed),
        cmocka_unit_test(a_broken_node_needs_a_block_beyond_its_votes),
        cmocka_unit_test(a_halt_fails_the_trial_only_if_the_replaced_votes_would_help),
        cmocka_unit_test(the_replaced_data_stay_until_the_node_has_worked)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
