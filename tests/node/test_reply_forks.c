/* Tests the answers in which Sei and CometBFT's libp2p differ from the usual ones
 * (node/ANSWERS.md). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "node/rpc/refusal.h"
#include "node/rpc/reply.h"
#include "node/rpc/reply_peers.h"

/* The two ids of the public key with the bytes 0 to 31. */
#define ID "630dcd2966c4336691125448bbb25b4ff412a49c"
#define LIBP2P_ID "12D3KooW9pP4Seg3kZYhySpuVjn1RPdQBsUFZKiFxGMGQN5MeL6A"

static json_t *parse_json(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);
    assert_non_null(value);
    return value;
}

static void each_spelling_of_a_peer_has_the_same_id(void **state)
{
    static const char *const spellings[] = {ID,
                                            ID "@10.0.0.2:26656",
                                            "mconn://" ID "@10.0.0.2:26656",
                                            ID ",tcp://other@host:1",
                                            LIBP2P_ID,
                                            LIBP2P_ID "@10.0.0.2:26656"};
    (void)state;
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++) {
        const struct peer_id id = reply_parse_peer_id(spellings[i]);
        assert_string_equal(id.text, ID);
    }
    json_t *answer = parse_json("{\"peers\":[{\"node_info\":{\"id\":\"" LIBP2P_ID "\"}},"
                                "{\"node_info\":{\"id\":\"" LIBP2P_ID "z\"}},{}]}");
    json_t *ids = reply_list_peer_ids(answer);
    assert_string_equal(json_string_value(json_array_get(ids, 0)), ID);
    assert_string_equal(json_string_value(json_array_get(ids, 1)), LIBP2P_ID "z");
    assert_string_equal(json_string_value(json_array_get(ids, 2)), "");
    json_decref(ids);
    json_decref(answer);
}

static void the_height_of_a_peer_is_read_in_both_forms(void **state)
{
    json_t *peers = parse_json("[{\"peer_state\":{\"round_state\":{\"height\":\"7\"}}},"
                               "{\"peer_state\":{\"PRS\":{\"Height\":8,\"Round\":0}}},"
                               "{\"peer_state\":{\"PRS\":{\"Height\":-1}}}]");
    (void)state;
    assert_int_equal(reply_read_peer_height(json_array_get(peers, 0)), 7);
    assert_int_equal(reply_read_peer_height(json_array_get(peers, 1)), 8);
    assert_int_equal(reply_read_peer_height(json_array_get(peers, 2)), 0);
    json_decref(peers);
}

static void a_peer_that_waits_for_votes_or_has_failed_is_in_no_timed_step(void **)
{
    for (int step = 1; step <= 8; step++) {
        json_t *peer = json_pack("{s:{s:{s:i}}}", "peer_state", "round_state", "step", step);
        assert_int_equal(reply_is_peer_in_timed_step(peer), step == 1 || step == 3);
        json_decref(peer);
    }
    /* Rounds keep turning in a halt whose proposals are rejected. */
    json_auto_t *later =
        json_pack("{s:{s:{s:i, s:i}}}", "peer_state", "round_state", "round", 1, "step", 3);
    assert_false(reply_is_peer_in_timed_step(later));
}

static void the_errors_of_sei_are_understood(void **state)
{
    struct rpc_answer answer = {.outcome = RPC_REFUSED};
    (void)state;
    answer.error_data = "height is not available (requested height: 5, base height: 9)";
    assert_int_equal(rpc_refusal(&answer), RPC_SAYS_PRUNED);
    answer.error_data = "height must be less than or equal to the head of the node's blockchain "
                        "(requested height: 9, blockchain height: 5)";
    assert_int_equal(rpc_refusal(&answer), RPC_SAYS_AHEAD);
}

static void a_fork_can_add_members_to_abci_info(void **state)
{
    struct reply_abci_info info;
    struct fault fault;
    json_t *answer = parse_json("{\"response\":{\"data\":\"sei\",\"last_block_height\":\"4\","
                                "\"minimum_gas_prices\":\"0.01usei\",\"lanes\":{}}}");
    (void)state;
    assert_true(reply_abci_info(answer, &info, &fault));
    assert_string_equal(info.data, "sei");
    assert_int_equal(info.last_height, 4);
    json_object_set_new(json_object_get(answer, "response"), "app_vrsion", json_string("3"));
    assert_false(reply_abci_info(answer, &info, &fault));
    json_decref(answer);
}

static void the_evidence_of_a_block_can_be_a_plain_list(void **state)
{
    struct reply_block block;
    struct fault fault;
    json_t *answer =
        json_load_file(STAGGER_SOURCE_DIR "/tests/data/replies/block-0.34.json", 0, NULL);
    json_t *result = json_object_get(answer, "result") ? json_object_get(answer, "result") : answer;
    (void)state;
    json_object_set_new(json_object_get(result, "block"), "evidence", parse_json("[{}]"));
    assert_true(reply_block(result, &block, &fault));
    assert_int_equal(block.evidence_count, 1);
    reply_block_destroy(&block);
    json_decref(answer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_spelling_of_a_peer_has_the_same_id),
        cmocka_unit_test(the_height_of_a_peer_is_read_in_both_forms),
        cmocka_unit_test(a_peer_that_waits_for_votes_or_has_failed_is_in_no_timed_step),
        cmocka_unit_test(the_errors_of_sei_are_understood),
        cmocka_unit_test(a_fork_can_add_members_to_abci_info),
        cmocka_unit_test(the_evidence_of_a_block_can_be_a_plain_list),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
