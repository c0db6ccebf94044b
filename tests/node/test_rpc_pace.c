/* Tests the pacing of RPC calls against nodes with rate limits, in simulated time: the allowed rate
 * is used, and few calls are refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/rpc/pace.h"

#define SECOND_US INT64_C(1000000)
#define IN_FLIGHT 8
#define LOG_MAX 512

enum { BLOCK = 0x10001, COMMIT = 0x20001, QUERY = 0x30000 }; /* kinds of calls */

/* The ways in which public nodes and their proxies limit calls. */
enum kind {
    ANY_SECOND,   /* so many within any second */
    EACH_SECOND,  /* so many from one full second to the next */
    TOKEN_BUCKET, /* so many a second, and up to `burst` saved up */
};

struct node {
    enum kind kind;
    int64_t rate, burst, after_s;
    int64_t log[LOG_MAX]; /* for ANY_SECOND: the times of recent calls */
    int64_t count, tokens, last_us;
};

/* Counts and admits a call if fewer than `rate` were admitted in the last second. */
static bool admit_by_sliding_window(struct node *n, int64_t now_us)
{
    int64_t kept = 0;
    for (int64_t i = 0; i < n->count; i++)
        if (n->log[i] > now_us - SECOND_US)
            n->log[kept++] = n->log[i];
    n->count = kept;
    if (kept >= n->rate)
        return false;
    n->log[n->count++] = now_us;
    return true;
}

/* Counts a call, and admits it if it is among the first `rate` of this clock second. */
static bool admit_by_fixed_window(struct node *n, int64_t now_us)
{
    if (now_us / SECOND_US != n->last_us / SECOND_US)
        n->count = 0;
    n->last_us = now_us;
    return n->count++ < n->rate;
}

/* Refills the bucket for the time that has passed, and admits the call if a token is left. */
static bool admit_by_token_bucket(struct node *n, int64_t now_us)
{
    int64_t most = n->burst * SECOND_US; /* a token is SECOND_US */
    n->tokens += (now_us - n->last_us) * n->rate;
    n->last_us = now_us;
    if (n->tokens > most)
        n->tokens = most;
    if (n->tokens < SECOND_US)
        return false;
    n->tokens -= SECOND_US;
    return true;
}

/* Returns whether the node's rate limit admits a call at this time. */
static bool admit_call(struct node *n, int64_t now_us)
{
    if (n->kind == ANY_SECOND)
        return admit_by_sliding_window(n, now_us);
    if (n->kind == EACH_SECOND)
        return admit_by_fixed_window(n, now_us);
    return admit_by_token_bucket(n, now_us);
}

struct caller {
    struct pace pace;
    int64_t now_us, sent_us[IN_FLIGHT], done_us[IN_FLIGHT];
    bool good[IN_FLIGHT];
    uint32_t flying, wanted, refused;
};

/* Sends as many wanted calls as the pace and the limit of calls in flight allow now. */
static void send_due_calls(struct caller *c, struct node *node)
{
    while (c->flying < IN_FLIGHT && c->wanted > 0 && c->now_us >= c->pace.next_us) {
        c->sent_us[c->flying] = c->now_us;
        c->done_us[c->flying] = c->now_us + 4000;
        c->good[c->flying++] = admit_call(node, c->now_us + 1000);
        c->wanted--;
        pace_record_sent(&c->pace, c->now_us);
    }
}

/* Reports each answer that has arrived to the pace. A refused call is wanted again. */
static void receive_due_answers(struct caller *c, const struct node *node)
{
    uint32_t left = 0;
    for (uint32_t i = 0; i < c->flying; i++) {
        if (c->done_us[i] > c->now_us) {
            c->sent_us[left] = c->sent_us[i];
            c->done_us[left] = c->done_us[i];
            c->good[left++] = c->good[i];
        } else if (c->good[i]) {
            pace_record_answer(&c->pace, BLOCK, c->now_us);
        } else {
            assert_true(
                pace_record_refusal(&c->pace, BLOCK, c->sent_us[i], node->after_s, c->now_us));
            c->refused++;
            c->wanted++;
        }
    }
    c->flying = left;
}

/* Makes `count` calls, with retries, and returns the simulated milliseconds until all are
 * answered. */
static int64_t run_calls(struct caller *c, struct node *node, uint32_t count)
{
    int64_t begin_us = c->now_us;
    for (c->wanted = count; c->wanted > 0 || c->flying > 0; c->now_us += 1000) {
        send_due_calls(c, node);
        receive_due_answers(c, node);
    }
    return (c->now_us - begin_us) / 1000;
}

static const struct node nodes[] = {
    {ANY_SECOND, .rate = 5, .after_s = 1},    {ANY_SECOND, .rate = 20, .after_s = 1},
    {ANY_SECOND, .rate = 100, .after_s = 1},  {ANY_SECOND, .rate = 20},
    {EACH_SECOND, .rate = 20, .after_s = 1},  {EACH_SECOND, .rate = 100},
    {TOKEN_BUCKET, .rate = 20, .burst = 1},   {TOKEN_BUCKET, .rate = 20, .burst = 20, .after_s = 1},
    {TOKEN_BUCKET, .rate = 10, .burst = 100},
};

static void allowed_rate_is_used_with_few_refusals(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
        struct node node = nodes[i];
        struct caller caller = {.now_us = 1000 * SECOND_US};
        uint32_t count = (uint32_t)node.rate * 100;
        int64_t took_ms = run_calls(&caller, &node, count);
        if (took_ms > 115000 || caller.refused > count / 25 + 15)
            fail_msg("node %zu: %u calls in %lld ms instead of 100 s, %u refused", i, count,
                     (long long)took_ms, caller.refused);
    }
}

/* A limit that is lifted, or that a different caller has caused, does not slow the calls for
 * long. */
static void pace_recovers_when_limit_is_lifted(void **state)
{
    (void)state;
    struct node node = {ANY_SECOND, .rate = 20, .after_s = 1};
    struct caller caller = {.now_us = 1000 * SECOND_US};
    (void)run_calls(&caller, &node, 400);
    node.rate = 400;
    (void)run_calls(&caller, &node, 4000);
    assert_in_range(run_calls(&caller, &node, 4000), 10000, 13000);
}

/* A node that refuses everything is asked less and less often. */
static void constant_refusals_back_off_to_limit(void **state)
{
    (void)state;
    struct pace pace = {.gap_us = 0};
    int64_t now_us = 1000 * SECOND_US, waits_us = 0;
    for (int i = 0; i < 12; i++) {
        (void)pace_record_refusal(&pace, BLOCK, now_us, 0, now_us + 1);
        assert_true(pace.next_us - now_us >= waits_us);
        waits_us = pace.next_us - now_us - 1;
        now_us = pace.next_us;
    }
    assert_int_equal(waits_us, PACE_HOLD_MAX_US);
}

/* A gateway that never serves one kind of call does not slow the other kinds. */
static void refused_kind_does_not_slow_others(void **state)
{
    (void)state;
    struct pace pace = {.gap_us = 0};
    int64_t now_us = 1000 * SECOND_US;
    uint32_t waited = 0;
    for (int i = 0; i < 100; i++, now_us += SECOND_US) {
        waited += pace_record_refusal(&pace, COMMIT, now_us, 0, now_us + 1);
        pace_record_answer(&pace, BLOCK, now_us + 2);
    }
    assert_in_range(waited, 1, 4);
    assert_true(pace.next_us <= now_us && pace.gap_us == 0);
    pace_record_answer(&pace, COMMIT, now_us);
    assert_true(pace_record_refusal(&pace, COMMIT, now_us + 1, 0, now_us + 2));
}

/* A gateway that refuses one method, with whatever parameters, does not slow the other methods. */
static void refused_method_does_not_slow_others(void **state)
{
    (void)state;
    struct pace pace = {.gap_us = 0};
    int64_t now_us = 1000 * SECOND_US;
    uint32_t waited = 0;
    for (uint32_t i = 0; i < 100; i++, now_us += SECOND_US) {
        waited += pace_record_refusal(&pace, QUERY + i % 20, now_us, 0, now_us + 1);
        pace_record_answer(&pace, BLOCK, now_us + 2);
    }
    assert_in_range(waited, 1, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(allowed_rate_is_used_with_few_refusals),
        cmocka_unit_test(pace_recovers_when_limit_is_lifted),
        cmocka_unit_test(constant_refusals_back_off_to_limit),
        cmocka_unit_test(refused_kind_does_not_slow_others),
        cmocka_unit_test(refused_method_does_not_slow_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
