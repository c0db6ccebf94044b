/* Tests KIP_54's low-validator state: a network with fewer validators than min_validators, which
 * sekaid calls poor. */
#include "tests/sim/app_world.h"

#define POOR(what) what " on poor network: invalid request"
#define ENACTED_BLOCKS 9 /* 5 s of votes, 2 s to the enactment, and the vote's own */

/* Starts a KIRA chain in which the first `seats` of `count` validators are in the set, and the
 * others have yet to claim a seat. */
static void start_kira_chain(struct app_world *w, uint32_t seats, uint32_t count,
                             uint64_t min_validators)
{
    app_world_start(w, CHAIN_KIRA, count, min_validators);
    for (uint32_t v = seats; v < count; v++)
        w->validators[v].waits = true;
    app_world_begin(w);
}

/* Submits the proposal, which gets the number `id`, lets the first `voters` validators vote yes,
 * and runs blocks until it is enacted. */
static void pass_proposal(struct app_world *w, struct world_tx proposal, uint64_t id,
                          uint32_t voters)
{
    assert_int_equal(world_do(w, proposal), 0);
    for (uint32_t v = 0; v < voters; v++)
        world_add(w, tx_vote(w, v, id, 1));
    app_world_run(w, ENACTED_BLOCKS);
}

/* A poor network accepts only small transfers of its own coin and the allowed message types. */
static void test_what_is_taken(void **state)
{
    struct app_world w;
    struct world_tx tx, other;
    (void)state;
    start_kira_chain(&w, 4, 4, 5);
    assert_int_equal(world_check(&w, tx_send(&w, 0, 0, "1000000")), 0);
    world_check(&w, tx_send(&w, 1, 1, "1000001"));
    assert_refused(w.check, 18, "sdk", POOR("only restricted amount send is allowed"));
    tx = tx_send(&w, 1, 1, "1");
    memcpy(strstr((char *)tx.messages[0].value + 50, "ukex"), "gold", 4);
    world_check(&w, tx);
    assert_refused(w.check, 18, "sdk", POOR("only bond denom is allowed"));
    assert_int_equal(world_check(&w, tx_vote(&w, 3, 1, 1)), 0);
    assert_int_equal(world_do(&w, tx_unpause(&w, 2)), 7);
    assert_int_equal(world_do(&w, tx_activate(&w, 2)), 6);
    assert_int_equal(world_do(&w, tx_set_properties(&w, 2)), 5);
    assert_refused(w.results[0], 5, "customgov",
                   world_failed(0, "PermChangeTxFee: not enough permissions"));
    assert_int_equal(world_do(&w, tx_pause(&w, 2)), 11);
    /* The check ends at the first message that is allowed. */
    tx = tx_send(&w, 1, 1, "1");
    other = tx_send(&w, 1, 1, "1000001");
    tx_also(&tx, &other);
    assert_int_equal(world_do(&w, tx), 0);
    app_world_end(&w);
}

static void test_limits_end_when_enough_have_joined(void **state)
{
    struct app_world w;
    (void)state;
    start_kira_chain(&w, 2, 5, 3);
    app_world_run(&w, 2);
    assert_string_equal(w.sets[3], "01");
    assert_int_equal(world_check(&w, tx_send(&w, 0, 0, "1000001")), 18);
    assert_int_equal(world_do(&w, tx_pause(&w, 3)), 11);
    assert_int_equal(world_do(&w, tx_claim(&w, 3)), 0);
    assert_int_equal(w.update_count, 1);
    assert_int_equal(world_check(&w, tx_send(&w, 1, 1, "1000001")), 0);
    assert_int_equal(world_do(&w, tx_pause(&w, 0)), 11); /* only min_validators are in the set */
    assert_int_equal(world_do(&w, tx_claim(&w, 4)), 0);
    assert_int_equal(world_do(&w, tx_pause(&w, 0)), 0);
    app_world_run(&w, 2);
    assert_string_equal(w.sets[w.height + 1], "134");
    app_world_end(&w);
}

static void test_invalid_seat_claims_are_refused(void **state)
{
    struct app_world w;
    struct world_tx tx;
    (void)state;
    start_kira_chain(&w, 2, 3, 1);
    assert_int_equal(world_do(&w, tx_claim(&w, 1)), 4);
    assert_refused(w.results[0], 4, "customstaking", world_failed(0, "validator already claimed"));
    tx = tx_claim(&w, 2);
    tx.messages[0].value[tx.messages[0].size - 1] ^= 1;
    assert_int_equal(world_check(&w, tx), 8);
    assert_int_equal(world_do(&w, tx_send(&w, 0, 50, "1000")), 0);
    tx = tx_claim(&w, 50);
    tx.account_number = 3;
    assert_int_equal(world_do(&w, tx), 5);
    assert_string_equal(w.results[0].log,
                        world_failed(0, "PermClaimValidator: not enough permissions"));
    app_world_end(&w);
}

static void test_governance_changes_the_limits(void **state)
{
    static const char *const names[] = {"unpause", "vote_proposal", "submit_proposal", NULL};
    struct app_world w;
    (void)state;
    start_kira_chain(&w, 4, 4, 5);
    pass_proposal(&w, tx_set_property(&w, 0, 12, 7), 1, 4);
    assert_int_equal(world_check(&w, tx_send(&w, 3, 3, "7")), 0);
    assert_int_equal(world_check(&w, tx_send(&w, 1, 1, "8")), 18);
    pass_proposal(&w, tx_set_messages(&w, 0, names), 2, 4);
    world_check(&w, tx_pause(&w, 0));
    assert_refused(w.check, 18, "sdk", POOR("invalid transaction type"));
    assert_int_equal(world_do(&w, tx_unpause(&w, 1)), 7);
    pass_proposal(&w, tx_set_property(&w, 0, 13, 3), 3, 4);
    assert_int_equal(world_do(&w, tx_pause(&w, 0)), 0);
    app_world_end(&w);
}

static void test_invalid_property_proposals_are_refused(void **state)
{
    static const struct {
        uint64_t property, value;
        const char *words;
    } cases[] = {
        {13, 5, "network property already set as proposed value: invalid request"},
        {13, 0, "min_validators should not be zero: invalid request"},
        {12, 0, "poor_network_bank_send should not be zero: invalid request"},
        {9, 5,
         "a devnet changes min_validators and poor_network_max_bank_send only: invalid request"},
    };
    struct app_world w;
    (void)state;
    start_kira_chain(&w, 4, 4, 5);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(world_do(&w, tx_set_property(&w, 0, cases[i].property, cases[i].value)),
                         18);
        assert_refused(w.results[0], 18, "sdk", world_failed(0, cases[i].words));
    }
    app_world_end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_taken),
        cmocka_unit_test(test_limits_end_when_enough_have_joined),
        cmocka_unit_test(test_invalid_seat_claims_are_refused),
        cmocka_unit_test(test_governance_changes_the_limits),
        cmocka_unit_test(test_invalid_property_proposals_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
