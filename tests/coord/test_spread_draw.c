/* Plays the rule for a rolling plan (coord/spread.h) on whole networks, with the real draw and
 * seeded chance. Agents learn of the plan at different times, and hear each other late.
 *
 * It prints how long a good release takes with the rule, and with agents that all join at once. */
#include <assert.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/change.h"
#include "coord/spread.h"

constexpr uint32_t HOSTS_MAX = 263;
constexpr int64_t SECOND_MS = 1000;
constexpr int64_t MINUTE_MS = 60'000;
constexpr int64_t BLOCK_MS = 6000;
constexpr int64_t STEP_MS = 2000;
constexpr int64_t WORK_MS = MINUTE_MS;
constexpr int64_t TURN_MS = WORK_MS + 10 * BLOCK_MS;
constexpr int64_t LEARNS_MS = 30'000; /* in which each agent reads the plan */
constexpr uint32_t LAGS = 4;          /* a report is heard within so many steps */
constexpr int64_t END_MS = 180 * MINUTE_MS;
constexpr uint32_t NO_ONE = UINT32_MAX;

enum stage { WAITS, QUEUED, OUT, ON_TRIAL, PASSED, UNDONE };

struct host {
    enum stage stage;
    int64_t learns_ms, until_ms; /* when it reads the plan; when its work or trial ends */
    bool has_join;               /* that no permit has used up */
    uint32_t lag;                /* steps by which it hears the others late */
    uint64_t lot;
    struct spread_turn turn;
    int64_t spent_ms[HOSTS_MAX];
};

enum trouble {
    NO_TROUBLE,
    FIRST_DIES,    /* in its trial, with its agent and its last report */
    OFFERS_ALWAYS, /* the validator with the lowest lot says so, and never goes */
    FLICKERS,      /* a validator claims a trial for a moment, again and again */
};

struct story {
    uint32_t hosts;
    uint64_t seed;
    bool ignores_rule;
    bool is_bad; /* the release fails everywhere, at some time in its trial */
    enum trouble trouble;
};

struct result {
    int64_t first_pause_ms, last_return_ms;
    uint32_t joins, reached, most_at_once; /* the last is counted until a success */
};

struct network {
    struct story story;
    uint64_t chance;
    struct view *view;
    int64_t now_ms;
    uint32_t troubled;
    struct host hosts[HOSTS_MAX];
    enum spread_result said[LAGS][HOSTS_MAX]; /* the newest first */
    struct view_tx txs[2 * HOSTS_MAX];
    struct view_change changes[HOSTS_MAX];
    uint32_t tx_count, change_count;
    struct result result;
};

static uint64_t draw_below(struct network *net, uint64_t limit)
{
    net->chance = net->chance * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (net->chance >> 33) % limit;
}

static void send_tx(struct network *net, uint32_t host, enum tx_kind kind)
{
    net->txs[net->tx_count] = (struct view_tx){.validator = host,
                                               .kind = kind,
                                               .index = net->tx_count,
                                               .codespace = "",
                                               .class_minutes = 2,
                                               .charter = view_charter(net->view)->id};
    net->tx_count++;
    net->result.joins += kind == TX_JOIN;
}

static void use_permits(struct network *net, const struct draw *draw)
{
    for (uint32_t i = 0; i < draw->permits; i++) {
        struct host *host = &net->hosts[draw->order[i]];
        host->has_join = false;
        if (host->stage != QUEUED)
            continue;
        host->stage = OUT;
        host->until_ms = net->now_ms + 3 * BLOCK_MS + WORK_MS;
        send_tx(net, draw->order[i], TX_PAUSE);
        if (net->result.reached++ == 0)
            net->result.first_pause_ms = net->now_ms;
    }
}

/* A pause or an unpause changes the set that the next block announces. */
static void commit_block(struct network *net)
{
    uint8_t hash[HASH_SIZE];
    for (size_t i = 0; i < sizeof hash; i++)
        hash[i] = (uint8_t)draw_below(net, UINT8_MAX + 1);
    const struct view_block block = {.height = height_at((uint64_t)(net->now_ms / BLOCK_MS)),
                                     .time = {net->now_ms},
                                     .hash = hash,
                                     .txs = net->txs,
                                     .tx_count = net->tx_count,
                                     .changes = net->changes,
                                     .change_count = net->change_count};
    const struct draw *draw = view_block(net->view, &block);
    view_results(net->view, net->txs, net->tx_count);
    net->change_count = 0;
    for (const struct view_tx *tx = net->txs; tx < net->txs + net->tx_count; tx++)
        if (tx->kind != TX_JOIN)
            net->changes[net->change_count++] =
                (struct view_change){tx->validator, tx->kind == TX_UNPAUSE};
    net->tx_count = 0;
    if (draw)
        use_permits(net, draw);
}

static enum spread_result choose_report(const struct network *net, uint32_t number)
{
    const struct host *host = &net->hosts[number];
    if (number == net->troubled && net->story.trouble == OFFERS_ALWAYS)
        return SPREAD_OFFERED;
    if (number == net->troubled && net->story.trouble == FLICKERS)
        return net->now_ms % (20 * SECOND_MS) == 0 ? SPREAD_TRYING : SPREAD_UNTRIED;
    if (host->stage >= PASSED)
        return host->stage == PASSED ? SPREAD_PASSED : SPREAD_UNDONE;
    return spread_choose_report(&host->turn);
}

static bool is_withheld(struct network *net, uint32_t number)
{
    struct host *host = &net->hosts[number];
    struct spread_tally tally = {.plan = net->story.seed};
    for (uint32_t i = 0; i < net->story.hosts && tally.passed == 0; i++) {
        const struct spread_report report = {.plan = tally.plan,
                                             .result = i == number ? choose_report(net, i)
                                                                   : net->said[host->lag][i],
                                             .validator = i,
                                             .lot = net->hosts[i].lot,
                                             .spent_ms = host->spent_ms[i]};
        (void)spread_count(&tally, &report);
    }
    const enum spread_answer answer = spread_decide(&tally, &host->turn);
    host->spent_ms[tally.first.validator] += spread_pass_time(&tally, &host->turn, true, STEP_MS);
    return spread_withholds(answer);
}

static void decide(struct network *net, uint32_t number)
{
    struct host *host = &net->hosts[number];
    host->turn.ability = SPREAD_ABLE;
    host->stage = net->story.ignores_rule || !is_withheld(net, number) ? QUEUED : WAITS;
    host->turn.is_requested = host->stage == QUEUED;
    if (host->stage == QUEUED && !host->has_join)
        send_tx(net, number, TX_JOIN);
    host->has_join |= host->stage == QUEUED;
}

static void step_host(struct network *net, uint32_t number)
{
    struct host *host = &net->hosts[number];
    host->turn.has_begun = host->stage >= OUT;
    if (number == net->troubled || net->now_ms < host->learns_ms)
        return;
    if (host->stage <= QUEUED) {
        decide(net, number);
    } else if (host->stage == OUT && net->now_ms >= host->until_ms) {
        const int64_t failure_ms = (int64_t)draw_below(net, TRIAL_EXITS_MS);
        host->stage = ON_TRIAL;
        host->until_ms = net->now_ms + (net->story.is_bad ? failure_ms : TRIAL_EXITS_MS);
        net->result.last_return_ms = net->now_ms;
        send_tx(net, number, TX_UNPAUSE);
        if (net->story.trouble == FIRST_DIES && net->troubled == NO_ONE)
            net->troubled = number;
    } else if (host->stage == ON_TRIAL && net->now_ms >= host->until_ms) {
        host->stage = net->story.is_bad ? UNDONE : PASSED;
    }
}

/* Returns whether nothing is left to happen. */
static bool take_stock(struct network *net)
{
    uint32_t counts[UNDONE + 1] = {};
    for (uint32_t i = 0; i < net->story.hosts; i++)
        counts[net->hosts[i].stage] += i != net->troubled;
    const uint32_t trying = counts[OUT] + counts[ON_TRIAL];
    if (counts[PASSED] == 0 && trying > net->result.most_at_once)
        net->result.most_at_once = trying;
    const bool is_held = counts[UNDONE] >= SPREAD_UNDONE_MIN && trying == 0 &&
                         net->now_ms > net->result.last_return_ms + 2 * TRIAL_EXITS_MS;
    return is_held || counts[WAITS] + counts[QUEUED] + counts[OUT] == 0;
}

static void open_network(struct network *net, struct story story)
{
    const struct view_config config = {.charter = charter_default("spread-1", 1, BLOCK_MS),
                                       .empty_blocks = true,
                                       .capacity = story.hosts};
    struct digest *digest = digest_create();
    uint32_t lowest = 0;
    memset(net, 0, sizeof *net);
    net->story = story;
    net->chance = story.seed;
    net->view = view_create(&config);
    for (uint32_t i = 0; i < story.hosts; i++) {
        const uint8_t address[ADDRESS_SIZE] = {(uint8_t)i, (uint8_t)(i >> 8)};
        struct host *host = &net->hosts[i];
        net->changes[i] = (struct view_change){view_enrol(net->view, address), 1};
        host->learns_ms = MINUTE_MS + (int64_t)draw_below(net, LEARNS_MS);
        host->lag = (uint32_t)draw_below(net, LAGS);
        host->lot = spread_compute_lot(digest, story.seed, address);
        host->turn.self = i;
        lowest = host->lot < net->hosts[lowest].lot ? i : lowest;
    }
    net->troubled = story.trouble >= OFFERS_ALWAYS ? lowest : NO_ONE;
    view_begin(net->view, height_at(1), height_at(1), net->changes, story.hosts);
    digest_destroy(&digest);
}

static struct result play(struct story story)
{
    static struct network net;
    open_network(&net, story);
    do {
        net.now_ms += STEP_MS;
        assert_true(net.now_ms < END_MS);
        if (net.now_ms % BLOCK_MS == 0)
            commit_block(&net);
        for (uint32_t i = 0; i < story.hosts; i++)
            step_host(&net, i);
        memmove(net.said[1], net.said[0], (LAGS - 1) * sizeof net.said[0]);
        for (uint32_t i = 0; i < story.hosts; i++)
            net.said[0][i] = choose_report(&net, i);
    } while (!take_stock(&net));
    view_destroy(&net.view);
    return net.result;
}

static const struct {
    uint32_t hosts, seeds;
} sizes[] = {{4, 100}, {7, 100}, {HOSTS_MAX, 2}};

static void test_a_good_release_takes_one_turn_and_one_trial_longer(void **)
{
    constexpr int64_t EXTRA_MS = SPREAD_LISTEN_MS + TURN_MS + TRIAL_EXITS_MS;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        int64_t before_ms = 0, after_ms = 0;
        assert(sizes[i].seeds > 0);
        for (uint64_t seed = 1; seed <= sizes[i].seeds; seed++) {
            const struct result before =
                play((struct story){sizes[i].hosts, seed, .ignores_rule = true});
            const struct result after = play((struct story){.hosts = sizes[i].hosts, .seed = seed});
            assert_in_range(after.last_return_ms - before.last_return_ms, TRIAL_EXITS_MS - TURN_MS,
                            EXTRA_MS + LEARNS_MS);
            assert_int_equal(after.joins, sizes[i].hosts);
            assert_int_equal(before.joins, sizes[i].hosts);
            assert_int_equal(after.most_at_once, 1);
            before_ms += before.last_return_ms - MINUTE_MS;
            after_ms += after.last_return_ms - MINUTE_MS;
        }
        printf("%u validators: %lld s at once, %lld s with a first trial\n", sizes[i].hosts,
               (long long)(before_ms / sizes[i].seeds / SECOND_MS),
               (long long)(after_ms / sizes[i].seeds / SECOND_MS));
    }
}

static void test_a_bad_release_reaches_two(void **)
{
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        for (uint64_t seed = 1; seed <= sizes[i].seeds; seed++) {
            const struct result result = play((struct story){sizes[i].hosts, seed, .is_bad = true});
            assert_int_equal(result.reached, 2);
            assert_int_equal(result.joins, 2);
            assert_int_equal(result.most_at_once, 1);
        }
}

static void test_no_validator_delays_the_others_beyond_the_limit(void **)
{
    constexpr int64_t LATEST_MS = MINUTE_MS + LEARNS_MS + SPREAD_DELAY_MS + TURN_MS;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        const struct result offered = play((struct story){7, seed, .trouble = OFFERS_ALWAYS});
        const struct result flickered = play((struct story){7, seed, .trouble = FLICKERS});
        const struct result died = play((struct story){7, seed, .trouble = FIRST_DIES});
        assert_in_range(offered.first_pause_ms, SPREAD_DELAY_MS, LATEST_MS);
        assert_in_range(flickered.first_pause_ms, MINUTE_MS, LATEST_MS);
        assert_int_equal(offered.most_at_once, 1);
        assert_int_equal(died.most_at_once, 1);
        assert_int_equal(died.reached, 7);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_good_release_takes_one_turn_and_one_trial_longer),
        cmocka_unit_test(test_a_bad_release_reaches_two),
        cmocka_unit_test(test_no_validator_delays_the_others_beyond_the_limit),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
