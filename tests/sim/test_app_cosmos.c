/* Tests the devnet's application as a plain Cosmos SDK chain, by reading its answers with the
 * agent's own parsers. */
#include "proto/base/bech32.h"
#include "proto/query/query.h"
#include "tests/sim/app_world.h"

#define WINDOW 10000

/* Sends the query to the application. The caller clears the result. */
static struct app_result send_query(const struct app_world *w, const struct query *query)
{
    return world_ask(w, query->path, query->request, query->size);
}

/* Returns the application's count of validator v's missed blocks, and asserts that it is not
 * jailed. */
static uint64_t query_missed_blocks(const struct app_world *w, uint32_t v)
{
    char address[BECH32_TEXT_MAX];
    uint8_t consensus[ADDRESS_SIZE];
    struct query_missed missed;
    struct query query;
    struct fault fault;
    member_address(w->validators[v].consensus_key, consensus);
    assert_true(bech32_encode("cosmosvalcons", consensus, ADDRESS_SIZE, address));
    query_missed(address, &query);
    struct app_result answer = send_query(w, &query);
    assert_true(query_missed_read(answer.data, answer.data_size, &missed, &fault));
    app_result_clear(&answer);
    assert_int_equal(missed.jailed_until_ms, 0);
    assert_false(missed.for_good);
    return missed.missed;
}

static void test_missed_blocks_are_counted(void **state)
{
    struct app_world w;
    (void)state;
    app_world_start(&w, CHAIN_OPEN, 4, 1);
    app_world_run(&w, 5);
    w.missing[w.missing_count++] = 2;
    app_world_run(&w, 3);
    w.missing_count = 0;
    app_world_run(&w, 5);
    assert_int_equal(query_missed_blocks(&w, 2), 3);
    assert_int_equal(query_missed_blocks(&w, 1), 0);
    assert_string_equal(w.sets[w.height], "0123");
    for (uint32_t i = 0; i < WINDOW; i++) { /* by hand: the fixture cannot keep so many sets */
        w.time_ms += w.step_ms;
        app_begin(w.app, height_at(++w.height), w.time_ms, NULL, 0);
        assert_true(app_end(w.app, w.updates, &w.update_count));
    }
    assert_int_equal(query_missed_blocks(&w, 2), 0);
    app_world_end(&w);
}

static void test_default_slashing_parameters_are_reported(void **state)
{
    struct app_world w;
    struct query query;
    struct query_slashing slashing;
    char prefix[BECH32_TEXT_MAX];
    struct fault fault;
    (void)state;
    app_world_start(&w, CHAIN_OPEN, 4, 1);
    app_world_run(&w, 1);
    query_slashing(&query);
    struct app_result answer = send_query(&w, &query);
    assert_true(query_slashing_read(answer.data, answer.data_size, &slashing, &fault));
    app_result_clear(&answer);
    assert_int_equal(slashing.window, WINDOW);
    assert_int_equal(slashing.must, 500);
    query_missed_any(&query);
    answer = send_query(&w, &query);
    assert_true(query_missed_prefix(answer.data, answer.data_size, prefix, &fault));
    app_result_clear(&answer);
    assert_string_equal(prefix, "cosmosvalcons");
    app_world_end(&w);
}

static void test_operator_is_found_by_consensus_key(void **state)
{
    struct app_world w;
    struct query query;
    struct query_operators who;
    struct fault fault;
    char operator_address[BECH32_TEXT_MAX];
    uint8_t consensus[ADDRESS_SIZE];
    (void)state;
    app_world_start(&w, CHAIN_OPEN, 4, 1);
    app_world_run(&w, 1);
    member_address(w.validators[3].consensus_key, consensus);
    query_operators(NULL, 0, &query);
    struct app_result answer = send_query(&w, &query);
    assert_true(
        query_operators_read(answer.data, answer.data_size, consensus, NULL, NULL, &who, &fault));
    app_result_clear(&answer);
    world_address(&w, 3, "valoper", operator_address);
    assert_true(who.found && !who.jailed);
    assert_string_equal(who.address, operator_address);
    assert_string_equal(who.moniker, "v3");
    app_world_end(&w);
}

/* A validator can neither pause itself nor be disabled by others, but an upgrade can be
 * scheduled. */
static void test_pauses_are_refused_and_upgrades_accepted(void **state)
{
    struct app_world w;
    (void)state;
    app_world_start(&w, CHAIN_OPEN, 4, 1);
    app_world_run(&w, 1);
    assert_int_equal(world_check(&w, tx_pause(&w, 0)), 2);
    assert_int_equal(world_check(&w, tx_disable_act(&w, 0, "Propose", 1)), 2);
    assert_int_equal(world_do(&w, tx_upgrade_act(&w, 0, "Propose", "v2", 99)), 0);
    assert_int_equal(world_do(&w, tx_upgrade_act(&w, 1, "Approve", "v2", 0)), 0);
    struct query query;
    struct query_plan plan;
    struct fault fault;
    assert_true(query_plan(&query_cosmos, true, &query));
    struct app_result answer = send_query(&w, &query);
    assert_true(query_plan_read(&query_cosmos, answer.data, answer.data_size, &plan, &fault));
    app_result_clear(&answer);
    assert_true(plan.present);
    assert_int_equal(plan.height, 99);
    app_world_end(&w);
}

/* --- a chain that jails --- */

/* Starts a chain of four validators with a signing window of 10 blocks and a jail time of 20 s. */
static void start_jailing_chain(struct app_world *w)
{
    app_world_start(w, CHAIN_OPEN, 4, 1);
    app_destroy(&w->app);
    w->genesis.signed_blocks_window = 10;
    w->genesis.jail_s = 20;
    app_world_begin(w);
    w->step_ms = 1000;
    app_world_run(w, 2);
}

static struct query_missed ask_signing_info(const struct app_world *w, uint32_t v)
{
    char address[BECH32_TEXT_MAX];
    uint8_t consensus[ADDRESS_SIZE];
    struct query_missed missed;
    struct query query;
    struct fault fault;
    member_address(w->validators[v].consensus_key, consensus);
    assert_true(bech32_encode("cosmosvalcons", consensus, ADDRESS_SIZE, address));
    query_missed(address, &query);
    struct app_result answer = send_query(w, &query);
    assert_true(query_missed_read(answer.data, answer.data_size, &missed, &fault));
    app_result_clear(&answer);
    return missed;
}

static bool staking_says_jailed(const struct app_world *w, uint32_t v)
{
    struct query query;
    struct query_operators who;
    struct fault fault;
    uint8_t consensus[ADDRESS_SIZE];
    member_address(w->validators[v].consensus_key, consensus);
    query_operators(NULL, 0, &query);
    struct app_result answer = send_query(w, &query);
    assert_true(
        query_operators_read(answer.data, answer.data_size, consensus, NULL, NULL, &who, &fault));
    app_result_clear(&answer);
    assert_true(who.found);
    return who.jailed;
}

/* Produces so many blocks without the signature of validator v. */
static void miss_blocks(struct app_world *w, uint32_t v, uint32_t blocks)
{
    w->missing[0] = v;
    w->missing_count = 1;
    app_world_run(w, blocks);
    w->missing_count = 0;
}

static void test_the_window_is_reported(void **state)
{
    struct app_world w;
    struct query query;
    struct query_slashing slashing;
    struct fault fault;
    (void)state;
    start_jailing_chain(&w);
    query_slashing(&query);
    struct app_result answer = send_query(&w, &query);
    assert_true(query_slashing_read(answer.data, answer.data_size, &slashing, &fault));
    app_result_clear(&answer);
    assert_int_equal(slashing.window, 10);
    assert_int_equal(slashing.must, 5);
    app_world_end(&w);
}

static void test_more_than_half_of_the_window_jails(void **state)
{
    struct app_world w;
    (void)state;
    start_jailing_chain(&w);
    miss_blocks(&w, 2, 5);
    app_world_run(&w, 5);
    miss_blocks(&w, 2, 5); /* as many leave the window as enter it */
    assert_false(staking_says_jailed(&w, 2));
    assert_int_equal(ask_signing_info(&w, 2).missed, 5);
    miss_blocks(&w, 2, 1);
    assert_true(staking_says_jailed(&w, 2));
    assert_false(staking_says_jailed(&w, 1));
    assert_int_equal(ask_signing_info(&w, 2).jailed_until_ms / 1000, w.time_ms / 1000 + 20);
    miss_blocks(&w, 2, 2);
    assert_int_equal(ask_signing_info(&w, 2).missed, 0);
    assert_string_equal(w.sets[w.height], "013");
    app_world_end(&w);
}

static void test_a_validator_returns_after_its_time(void **state)
{
    struct app_world w;
    (void)state;
    start_jailing_chain(&w);
    world_check(&w, tx_unpause(&w, 1));
    assert_refused(w.check, 5, "slashing", "validator not jailed; cannot be unjailed");
    assert_int_equal(world_do(&w, tx_pause(&w, 1)), 0);
    assert_true(staking_says_jailed(&w, 1));
    app_world_run(&w, 19);
    world_check(&w, tx_unpause(&w, 1));
    assert_refused(w.check, 4, "slashing", "validator still jailed; cannot be unjailed");
    app_world_run(&w, 1);
    assert_int_equal(world_do(&w, tx_unpause(&w, 1)), 0);
    app_world_run(&w, 2);
    assert_false(staking_says_jailed(&w, 1));
    assert_string_equal(w.sets[w.height], "0123");
    app_world_end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_missed_blocks_are_counted),
        cmocka_unit_test(test_default_slashing_parameters_are_reported),
        cmocka_unit_test(test_operator_is_found_by_consensus_key),
        cmocka_unit_test(test_pauses_are_refused_and_upgrades_accepted),
        cmocka_unit_test(test_the_window_is_reported),
        cmocka_unit_test(test_more_than_half_of_the_window_jails),
        cmocka_unit_test(test_a_validator_returns_after_its_time),
    };
    return cmocka_run_group_tests_name("app_cosmos", tests, NULL, NULL);
}
