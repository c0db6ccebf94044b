/* Tests that final statements about an upgrade reach every agent that can use them: with up to
 * 400 agents, half of them of a release without statements, a fifth of the frames lost, or one
 * agent that floods the others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "proto/gossip/internal.h"
#include "proto/gossip/statement.h"
#include "tests/support/effort.h"
#include "tests/proto/gossip_world.h"

#define MANY 400
#define HIDDEN 5
#define RECORDS 0x12

static const uint8_t plan[HASH_SIZE] = {1, 2, 3}, other_plan[HASH_SIZE] = {4};

/* A gossip network, and the roll that the latest question was counted in. */
struct test_network {
    struct world w;
    struct roll_voice voices[MANY];
    uint8_t who[MANY][ADDRESS_SIZE];
    struct roll roll;
};

/* Fills h->roll with what this node has heard. */
static void load_roll_of_node(struct test_network *h, uint32_t node)
{
    for (uint32_t i = 0; i < h->w.count; i++)
        h->voices[i].power = 1;
    assert_true(roll_init(&h->roll, h->voices, h->w.count));
    gossip_roll(h->w.nodes[node].gossip, h->who, sizeof *h->who, &(struct statement){.left = 0},
                &h->roll);
}

/* Returns the power for which `what` holds in this attempt, as far as this node has heard. */
static int64_t power_known_to_node(struct test_network *h, uint32_t node, enum roll_ask what,
                                   uint32_t attempt)
{
    load_roll_of_node(h, node);
    return roll_power(&h->roll, (struct roll_question){
                                    .ask = what, .attempt = attempt, .except = VALIDATOR_NONE});
}

/* Lets the node publish a new record with this statement. */
static void publish_statement(struct test_network *h, uint32_t node, enum roll_word word,
                              uint32_t attempt, uint32_t left)
{
    struct statement s = {.words = {.word = word, .attempt = attempt}, .left = left};
    memcpy(s.plan, plan, sizeof s.plan);
    statement_write(&s, &h->w.nodes[node].fields);
    assert_int_not_equal(world_say(&h->w, node), 0);
}

/* Creates a connected network of agents. Every `planless`-th one follows no plan, and so ignores
 * the frames with final records; 0 means none. */
static struct test_network *create_network(uint32_t count, uint32_t planless, uint64_t seed)
{
    struct test_network *h = calloc(1, sizeof *h);
    assert_non_null(h);
    world_begin(&h->w, count, HIDDEN, 0, seed);
    for (uint32_t i = 0; i < count; i++) {
        memcpy(h->who[i], h->w.members[i].address, ADDRESS_SIZE);
        if (!planless || i % planless)
            gossip_follow(h->w.nodes[i].gossip, plan);
    }
    world_run(&h->w, 10000);
    return h;
}

static void destroy_network(struct test_network *h)
{
    world_end(&h->w);
    free(h);
}

/* Runs the network until every agent that follows the plan counts the `wanted` power. Returns
 * the milliseconds that it took. */
static int64_t run_until_all_count(struct test_network *h, uint32_t planless, enum roll_ask what,
                                   uint32_t attempt, int64_t wanted)
{
    int64_t begun_ms = h->w.now_ms;
    for (uint32_t i = 0; i < h->w.count; i++)
        while ((!planless || i % planless) && power_known_to_node(h, i, what, attempt) < wanted) {
            assert_true(h->w.now_ms - begun_ms < 60000);
            world_run(&h->w, 100);
        }
    return h->w.now_ms - begun_ms;
}

/* All report STALLED, and agent 1 leaves because of it. Then blocks come and the others withdraw
 * their claim, which must still become final for everyone. */
static void leave_and_recover(uint32_t count, uint32_t planless, uint32_t loss_percent)
{
    struct test_network *h = create_network(count, planless, 7);
    h->w.loss_percent = loss_percent;
    for (uint32_t i = 0; i < count; i++)
        publish_statement(h, i, ROLL_STALLED, 0, 0);
    run_until_all_count(h, planless, ROLL_STOPPED, 0, count);
    assert_int_equal(power_known_to_node(h, 1, ROLL_AGAINST, 0), 0);
    gossip_keep(h->w.nodes[1].gossip, 0);
    assert_int_equal(power_known_to_node(h, 1, ROLL_AGAINST, 0), count);
    publish_statement(h, 1, ROLL_GIVEN_UP, 0, 1);
    for (uint32_t i = 0; i < count; i++)
        if (i != 1)
            publish_statement(h, i, ROLL_ENROLLED, 0, 0);
    int64_t took_ms = run_until_all_count(h, planless, ROLL_AGAINST, 0, count);
    print_message("%u agents, %u %% lost: final for all after %d ms\n", count, loss_percent,
                  (int)took_ms);
    assert_true(took_ms < 15000);
    assert_int_equal(power_known_to_node(h, 2 % count, ROLL_LEFT, 0), planless == 2 ? 0 : 1);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(gossip_stats(h->w.nodes[i].gossip).frames_bad, 0);
    destroy_network(h);
}

/* Final statements reach all agents of a large network that loses a fifth of its frames. */
static void test_everybody(void **state)
{
    (void)state;
    leave_and_recover(MANY / ONE_IN(4), 0, 20);
}

/* They also do if every second agent has not seen the plan. */
static void test_half_of_them_planless(void **state)
{
    (void)state;
    leave_and_recover(100, 2, 20);
}

/* --- statements that outlive their record --- */

/* Returns what `node` has stored about validator `about`. */
static struct gossip_entry entry_known_to_node(const struct test_network *h, uint32_t node,
                                               uint32_t about)
{
    const struct gossip *g = h->w.nodes[node].gossip;
    return gossip_entry(g, gossip_find(g, h->who[about]));
}

/* A validator that has left an attempt still counts as such if its next record no longer says
 * so. The two records prove it. */
static void test_what_is_taken_back(void **state)
{
    (void)state;
    struct test_network *h = create_network(8, 0, 3);
    publish_statement(h, 3, ROLL_GIVEN_UP, 0, 1);
    run_until_all_count(h, 0, ROLL_LEFT, 0, 1);
    assert_null(entry_known_to_node(h, 0, 3).final); /* the newest record says it */
    publish_statement(h, 3, ROLL_LAUNCHED, 0, 0);
    world_run(&h->w, 5000);
    for (uint32_t i = 0; i < 8; i++) {
        struct gossip_entry entry = entry_known_to_node(h, i, 3);
        assert_int_equal(power_known_to_node(h, i, ROLL_LEFT, 0), 1);
        assert_int_equal(h->voices[3].record.word, ROLL_LAUNCHED);
        assert_int_equal(entry.standing, 2);
        assert_true(record_verify(&h->w.network, entry.final, entry.final_size));
    }
    world_restart(&h->w, 0); /* it now hears it only from the others */
    gossip_follow(h->w.nodes[0].gossip, plan);
    world_run(&h->w, 10000);
    assert_int_equal(power_known_to_node(h, 0, ROLL_LEFT, 0), 1);
    publish_statement(h, 3, ROLL_LAUNCHED, 1, 1); /* its newest record has caught up */
    world_run(&h->w, 5000);
    for (uint32_t i = 0; i < 8; i++)
        assert_null(entry_known_to_node(h, i, 3).final);
    destroy_network(h);
}

/* A final statement still counts after its author has bound new keys. */
static void test_new_keys(void **state)
{
    (void)state;
    struct test_network *h = create_network(8, 0, 4);
    publish_statement(h, 3, ROLL_GIVEN_UP, 0, 1);
    run_until_all_count(h, 0, ROLL_LEFT, 0, 1);
    world_keys_make(&h->w.network, 3, WORLD_SERIAL + 1, &h->w.nodes[3].keys);
    world_restart(&h->w, 3);
    gossip_follow(h->w.nodes[3].gossip, plan);
    publish_statement(h, 3, ROLL_PREPARING, 0, 0);
    world_run(&h->w, 10000);
    for (uint32_t i = 0; i < 8; i++) {
        assert_int_equal(power_known_to_node(h, i, ROLL_LEFT, 0), 1);
        assert_int_equal(h->voices[3].record.word, ROLL_PREPARING);
    }
    destroy_network(h);
}

/* A final record can be restored from the journal, but only for the followed plan and with its
 * true standing. */
static void test_journal(void **state)
{
    (void)state;
    struct test_network *h = create_network(4, 0, 5);
    publish_statement(h, 3, ROLL_STALLED, 0, 0);
    run_until_all_count(h, 0, ROLL_STOPPED, 0, 1);
    gossip_keep(h->w.nodes[1].gossip, 0);
    struct gossip_entry entry = entry_known_to_node(h, 1, 3);
    uint8_t bytes[RECORD_MAX];
    size_t size = entry.final_size;
    memcpy(bytes, entry.final, size);
    world_restart(&h->w, 1);
    struct gossip *g = h->w.nodes[1].gossip;
    assert_false(gossip_recall(g, 1, bytes, size)); /* it follows no plan yet */
    gossip_follow(g, other_plan);
    assert_false(gossip_recall(g, 1, bytes, size));
    gossip_follow(g, plan);
    assert_false(gossip_recall(g, 2, bytes, size)); /* it says STALLED, not that it has left */
    assert_false(gossip_recall(g, 1, bytes, size - 1));
    assert_true(gossip_recall(g, 1, bytes, size));
    assert_true(gossip_recall(g, 1, bytes, size));
    assert_int_equal(power_known_to_node(h, 1, ROLL_AGAINST, 0), 1);
    gossip_follow(g, other_plan);
    assert_null(entry_known_to_node(h, 1, 3).final);
    gossip_follow(g, NULL);
    destroy_network(h);
}

/* --- a liar --- */

/* Returns the index under which `node` knows `other` as a peer, or GOSSIP_PEER_NONE. */
static uint32_t find_peer_index(const struct world *w, uint32_t node, uint32_t other)
{
    struct gossip_peer about;
    for (uint32_t i = 0; i < GOSSIP_PEERS_MAX; i++)
        if (gossip_peer(w->nodes[node].gossip, i, &about) && about.bound &&
            memcmp(about.validator, w->members[other].address, ADDRESS_SIZE) == 0)
            return i;
    return GOSSIP_PEER_NONE;
}

/* Sends all of the liar's peers a new signed record, whose statement changes with `step`. */
static void send_flood_record(struct test_network *h, uint32_t liar, uint32_t step)
{
    const struct world_keys *keys = &h->w.nodes[liar].keys;
    struct statement s = {.words = {.word = step % 2 ? ROLL_STALLED : ROLL_GIVEN_UP,
                                    .attempt = step / 2 % ROLL_ATTEMPTS_MAX}};
    struct record r = {.binding = keys->binding, .sequence = 1 + step};
    struct fault fault;
    uint8_t frame[3 + RECORD_MAX] = {GOSSIP_VERSION, RECORDS};
    s.left = s.words.attempt + !(step % 2);
    memcpy(s.plan, plan, sizeof s.plan);
    statement_write(&s, &r);
    frame[2] = (uint8_t)statement_most(&s);
    size_t size = 3 + record_seal(&h->w.network, &r, keys->identity, frame + 3, &fault);
    for (uint32_t i = 0; i < h->w.count; i++) {
        uint32_t peer = i == liar ? GOSSIP_PEER_NONE : find_peer_index(&h->w, i, liar);
        if (peer != GOSSIP_PEER_NONE)
            gossip_receive(h->w.nodes[i].gossip, peer, frame, size, (struct instant){h->w.now_ms});
    }
}

/* Returns how many verifications all agents have done together. */
static uint64_t count_verified_records(const struct test_network *h)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < h->w.count; i++)
        sum += gossip_stats(h->w.nodes[i].gossip).verified;
    return sum;
}

/* However many final statements a validator makes, it counts once, takes one slot, and changes
 * that at most 128 times. */
static void test_flood(void **state)
{
    (void)state;
    struct test_network *h = create_network(30, 0, 6);
    uint64_t before = count_verified_records(h), sent = h->w.sent_bytes;
    for (uint32_t step = 0; step < 4000; step++) {
        send_flood_record(h, 7, step);
        if (step % 10 == 0)
            world_run(&h->w, 50);
    }
    assert_true(count_verified_records(h) - before < 30 * 2 * 130);
    print_message("%d bytes a second and agent in the flood\n",
                  (int)((h->w.sent_bytes - sent) / 20 / 30));
    publish_statement(h, 3, ROLL_GIVEN_UP, 0, 1);
    assert_true(run_until_all_count(h, 0, ROLL_LEFT, 0, 2) < 2000);
    for (uint32_t i = 0; i < 30; i++)
        assert_int_equal(power_known_to_node(h, i, ROLL_LEFT, 0), 2);
    assert_true(h->w.pool->used <= 3 * 30);
    destroy_network(h);
}

/* A frame that claims a higher standing than its record has counts as bad, and has no effect. */
static void test_more_than_was_said(void **state)
{
    (void)state;
    struct test_network *h = create_network(4, 0, 8);
    publish_statement(h, 3, ROLL_ENROLLED, 0, 0);
    run_until_all_count(h, 0, ROLL_HEARD, 0, 1);
    struct gossip_entry entry = entry_known_to_node(h, 0, 3);
    uint8_t frame[3 + RECORD_MAX] = {GOSSIP_VERSION, RECORDS, 1};
    memcpy(frame + 3, entry.record, entry.record_size);
    gossip_receive(h->w.nodes[0].gossip, find_peer_index(&h->w, 0, 2), frame, 3 + entry.record_size,
                   (struct instant){h->w.now_ms});
    assert_int_equal(gossip_stats(h->w.nodes[0].gossip).frames_bad, 1);
    assert_int_equal(power_known_to_node(h, 0, ROLL_AGAINST, 0), 0);
    destroy_network(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_everybody),
        cmocka_unit_test(test_half_of_them_planless),
        cmocka_unit_test(test_what_is_taken_back),
        cmocka_unit_test(test_new_keys),
        cmocka_unit_test(test_journal),
        cmocka_unit_test(test_flood),
        cmocka_unit_test(test_more_than_was_said),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
