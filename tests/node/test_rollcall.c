/* Tests the roll call's parts that need no node: reading votes, counting them, and judging a halt.
 *
 * tests/data/roll_call has the answers of real nodes. Each network had five validators with powers
 * in the ratio 40, 25, 20, 10, 5, and the second, third and fifth were killed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/json_value.h"
#include "node/rollcall/internal.h"

#define MEMBERS 5
#define HEIGHT 101

static const int64_t powers[MEMBERS] = {40, 25, 20, 10, 5};
static const uint8_t nobody[ADDRESS_SIZE];

/* --- answers of real nodes --- */

/* Returns the saved answer, envelope included. */
static json_t *load_answer(const char *method, const char *version)
{
    char path[512];
    (void)snprintf(path, sizeof path, STAGGER_SOURCE_DIR "/tests/data/roll_call/%s-%s.json", method,
                   version);
    json_t *answer = json_load_file(path, 0, NULL);
    assert_non_null(answer);
    return answer;
}

static void saved_answers_of_each_version_are_counted(void **state)
{
    static const char *const versions[] = {"0.34", "0.37", "0.38", "1.0", "sei"};
    (void)state;
    for (size_t i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        json_t *votes_json = load_answer("consensus_state", versions[i]);
        json_t *set_json = load_answer("validators", versions[i]);
        struct reply_consensus votes;
        struct reply_validators set = {0};
        struct tally tally = {0};
        struct fault fault;
        if (!reply_consensus(json_object_get(votes_json, "result"), &votes, &fault) ||
            !reply_validators(json_object_get(set_json, "result"), &set, &fault) ||
            !tally_count_votes(&votes, set.members, set.count, &tally, &fault))
            fail_msg("%s: %s", versions[i], fault.text);
        int64_t unit = tally.total / 100;
        assert_int_equal(votes.height, set.height);
        assert_int_equal(votes.step, CONSENSUS_PREVOTE);
        assert_int_equal(tally.back, 50 * unit);
        for (uint32_t v = 0; v < tally.count; v++) {
            assert_int_equal(tally.entries[v].power, powers[v] * unit);
            assert_int_equal(tally.entries[v].is_back, v == 0 || v == 3);
        }
        tally_destroy(&tally);
        reply_validators_destroy(&set);
        reply_consensus_destroy(&votes);
        json_decref(votes_json);
        json_decref(set_json);
    }
}

static void a_vote_of_sei_is_read(void **state)
{
    json_t *answer = load_answer("consensus_state", "sei");
    struct reply_consensus votes;
    struct fault fault;
    (void)state;
    assert_true(reply_consensus(json_object_get(answer, "result"), &votes, &fault));
    const struct reply_vote *vote = &votes.current.prevotes[3];
    assert_memory_equal(vote->voter, "\x8E\x69\x52\x93\x22\xB7", REPLY_FINGERPRINT_SIZE);
    assert_memory_equal(vote->block, "\xC8\xE8\x3B\x8B\x23\xCF", REPLY_FINGERPRINT_SIZE);
    reply_consensus_destroy(&votes);
    json_decref(answer);
}

static json_t *load_peer_ids(const char *version)
{
    json_t *answer = load_answer("net_info", version);
    json_t *ids = reply_list_peer_ids(json_object_get(answer, "result"));
    assert_non_null(ids);
    json_decref(answer);
    return ids;
}

/* Both answers have all four other nodes in `peers` and `n_peers`, dead or not. */
static void only_connected_peers_of_sei_count(void **state)
{
    json_t *one = load_peer_ids("sei"), *none = load_peer_ids("sei-alone");
    (void)state;
    assert_int_equal(json_array_size(one), 1);
    assert_string_equal(json_string_value(json_array_get(one, 0)),
                        "46a8fe9bd6b998a5660c845f94a08d3eb9271c6d");
    assert_int_equal(json_array_size(none), 0);
    json_decref(one);
    json_decref(none);
}

static void the_status_and_version_of_sei_are_read(void **state)
{
    json_t *status_json = load_answer("status", "sei");
    json_t *info_json = load_answer("abci_info", "sei");
    struct reply_status status;
    struct reply_abci_info info;
    struct fault fault;
    (void)state;
    assert_true(reply_status(json_object_get(status_json, "result"), &status, &fault));
    assert_string_equal(status.node_id, "bd28b5520527c87cad0797e5cad5d0772a8cbec7");
    assert_int_equal(status.latest_height, 4);
    assert_int_equal(status.voting_power, powers[0]);
    assert_false(status.catching_up);
    assert_true(reply_abci_info(json_object_get(info_json, "result"), &info, &fault));
    assert_string_equal(info.version, "0.17.0");
    assert_int_equal(info.last_height, 4);
    json_decref(status_json);
    json_decref(info_json);
}

/* --- made-up rounds --- */

/* Fills a set whose validator i has the address i + 1, i + 1, ... */
static void make_set(struct member set[MEMBERS])
{
    for (int i = 0; i < MEMBERS; i++) {
        set[i] = (struct member){.power = powers[i]};
        memset(set[i].address, i + 1, ADDRESS_SIZE);
    }
}

/* Returns a list of votes from one letter each: '-' none, '0' for no block, or a hex digit that the
 * block's hash consists of. */
static json_t *make_votes(const char *letters)
{
    json_t *list = json_array();
    for (int i = 0; i < MEMBERS; i++) {
        char block[13] = "";
        int n = i + 1;
        memset(block, letters[i], 12);
        json_array_append_new(
            list, letters[i] == '-'
                      ? json_string("nil-Vote")
                      : json_sprintf("Vote{%d:0%d0%d0%d0%d0%d0%d %d/00/1(Prevote) %s AB @ now}", i,
                                     n, n, n, n, n, n, HEIGHT, block));
    }
    return list;
}

/* Returns an answer at this position. `rounds` has "PREVOTES/PRECOMMITS " for each from round 0. */
static json_t *make_answer(const char *position, const char *rounds)
{
    const size_t size = 2 * MEMBERS + 2;
    json_t *list = json_array();
    for (size_t r = 0; r * size < strlen(rounds); r++)
        json_array_append_new(list, json_pack("{s:i, s:o, s:o}", "round", (int)r, "prevotes",
                                              make_votes(rounds + r * size), "precommits",
                                              make_votes(rounds + r * size + MEMBERS + 1)));
    return json_pack("{s:{s:s, s:o}}", "round_state", "height/round/step", position,
                     "height_vote_set", list);
}

/* Reads and counts the answer, of which it takes ownership. */
static bool count_answer(json_t *answer, struct tally *tally, struct fault *fault)
{
    struct member set[MEMBERS];
    struct reply_consensus votes;
    make_set(set);
    bool good = reply_consensus(answer, &votes, fault) &&
                tally_count_votes(&votes, set, MEMBERS, tally, fault);
    reply_consensus_destroy(&votes);
    json_decref(answer);
    return good;
}

static void a_validators_latest_vote_is_found_in_any_round([[maybe_unused]] void **state)
{
    static const struct reply_step latest[MEMBERS] = {{0, 2}, {0, 3}, {3, 2}, {}, {}};
    json_t *answer = make_answer("101/3/4", "AAA--/-A0-- -----/----- -----/----- --0--/-----");
    struct member set[MEMBERS];
    struct reply_consensus votes;
    struct fault fault;
    make_set(set);
    assert_true(reply_consensus(answer, &votes, &fault));
    for (size_t i = 0; i < MEMBERS; i++) {
        const struct reply_step found = reply_find_latest_vote(answer, &votes, set[i].address);
        assert_memory_equal(&found, &latest[i], sizeof found);
    }
    reply_consensus_destroy(&votes);
    json_decref(answer);
}

static void only_votes_that_show_presence_now_are_counted(void **state)
{
    static const struct {
        const char *position, *rounds;
        int64_t back;
    } cases[] = {
        {"101/0/4", "A--0-/----- -----/-----", 50},             /* a vote for no block counts */
        {"101/1/4", "AAAAA/00000 -0-0-/----- -----/-----", 35}, /* an earlier round does not */
        {"101/1/3", "AAA--/000-- -----/----- -----/-----", 85}, /* unless this one is too young */
        {"101/0/6", "AAAAA/A---A -----/-----", 45},             /* stopped between their votes */
        {"101/0/6", "AAAAA/00--0 -----/-----", 100},            /* enough of both */
        {"101/0/4", "0----/----- ---0-/-----", 50},             /* one is a round ahead */
        {"101/0/4", "0----/--0--", 60},                         /* only its precommit has come */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct tally tally = {0};
        struct fault fault;
        if (!count_answer(make_answer(cases[i].position, cases[i].rounds), &tally, &fault))
            fail_msg("%s: %s", cases[i].rounds, fault.text);
        assert_int_equal(tally.back, cases[i].back);
        assert_int_equal(tally.needed, 67);
        tally_destroy(&tally);
    }
}

static void a_node_that_stays_in_the_prevote_step_is_noticed(void **state)
{
    static const struct {
        const char *position, *rounds;
        bool awaits;
    } cases[] = {{"101/0/4", "A0-0-/-0---", true},
                 {"101/0/4", "A0---/-----", false},  /* too few prevotes */
                 {"101/0/5", "A0-0-/-----", false},  /* its timeout runs */
                 {"101/0/3", "A0-0-/-----", false}}; /* it waits for the proposal */
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct tally tally = {0};
        struct fault fault;
        assert_true(count_answer(make_answer(cases[i].position, cases[i].rounds), &tally, &fault));
        assert_int_equal(tally.awaits_own_prevote, cases[i].awaits);
        tally_destroy(&tally);
    }
}

static void expect_refusal(json_t *answer, const char *words)
{
    struct tally tally;
    struct fault fault;
    assert_false(count_answer(answer, &tally, &fault));
    if (!strstr(fault.text, words))
        fail_msg("\"%s\" lacks \"%s\"", fault.text, words);
}

/* Returns a good answer in which the first prevote is replaced by this value, or removed for
 * NULL. */
static json_t *make_answer_with_vote(json_t *vote)
{
    json_t *answer = make_answer("101/0/4", "A--0-/-----");
    json_t *rounds = json_object_get(json_object_get(answer, "round_state"), "height_vote_set");
    json_t *prevotes = json_object_get(json_array_get(rounds, 0), "prevotes");
    assert_int_equal(vote ? json_array_set_new(prevotes, 0, vote) : json_array_remove(prevotes, 4),
                     0);
    return answer;
}

static void an_answer_that_cannot_be_read_gives_no_sums(void **state)
{
    static const char *const votes[] = {
        "",
        "Vote{0:010101010101 101/00/1(Prevote) AAAAAAAAAAAA",
        "Vote{0:010101010101 101/00/1(Prevote) AAAAAA AB}",
        "Vote{1:010101010101 101/00/1(Prevote) AAAAAAAAAAAA AB}",
        "Vote{0:010101010101 100/00/1(Prevote) AAAAAAAAAAAA AB}",
        "Vote{0:010101010101}",
    };
    (void)state;
    for (size_t i = 0; i < sizeof votes / sizeof votes[0]; i++)
        expect_refusal(make_answer_with_vote(json_string(votes[i])), "prevotes[0]");
    expect_refusal(make_answer_with_vote(json_object()), "prevotes[0]");
    expect_refusal(make_answer_with_vote(NULL), "another list has 4");
    expect_refusal(
        make_answer_with_vote(json_string("Vote{0:020202020202 101/00/1(Prevote) AAAAAAAAAAAA}")),
        "is not of validator 0");
    expect_refusal(make_answer("101/0", "A--0-/-----"), "height/round/step");
    expect_refusal(make_answer("101/0/9", "A--0-/-----"), "height/round/step");
    expect_refusal(make_answer("101/1/4", "A--0-/-----"), "lacks the node's own round");
    expect_refusal(json_object(), "round_state");
}

static void a_peer_that_is_being_dialed_does_not_count(void **state)
{
    json_t *answer = json_pack("{s:[{s:s}], s:[{s:s, s:s}, {s:s, s:s}]}", "peers", "node_id", "aa",
                               "peer_connections", "node_id", "aa", "state", "dialing", "node_id",
                               "bb", "state", "ready,connected");
    json_t *ids = reply_list_peer_ids(answer);
    (void)state;
    assert_int_equal(json_array_size(ids), 1);
    assert_string_equal(json_string_value(json_array_get(ids, 0)), "bb");
    json_decref(ids);
    json_decref(answer);
}

static void the_report_has_names_sums_and_the_split(void **state)
{
    struct query_record records[] = {{.moniker = "`bob`\033[2J; run a.b"}, {.moniker = "anna"}};
    const struct chain_facts facts = {
        .records_at = {.known = true, .read_ms = 1}, .records = records, .record_count = 2};
    struct look look = {.kind = LOOK_COUNTED, .height = HEIGHT};
    struct names names;
    struct fault fault;
    struct problem problem = problem_make(PROBLEM_NONE);
    (void)state;
    memset(records[0].consensus, 2, ADDRESS_SIZE);
    memset(records[1].consensus, 1, ADDRESS_SIZE);
    names_open(&names, NULL);
    assert_true(names_learn(&names, &facts));
    assert_true(count_answer(make_answer("101/0/4", "A--0B/-----"), &look.tally, &fault));
    json_t *report = rollcall_build_report(&look, "http://node", &names, nobody);
    assert_true(rollcall_add_to_problem(report, &problem));
    assert_string_equal(
        problem.votes,
        "55 % of the voting power is back, and 12 % is lacking for more than two thirds");
    assert_int_equal(problem.names[0].count, 2);
    assert_string_equal(problem.names[0].list[1], "03030303");
    assert_null(strpbrk(problem_describe(problem).text, "`\x1b"));
    const json_t *groups = json_object_get(report, "votes");
    assert_int_equal(json_array_size(groups), 3);
    assert_string_equal(in_text(json_array_get(groups, 0), "block"), "AAAAAAAAAAAA");
    assert_string_equal(in_text(json_array_get(groups, 1), "block"), "");
    assert_int_equal(in_number(json_array_get(groups, 2), "power"), 5);
    json_decref(report);
    tally_destroy(&look.tally);
    names_close(&names);
}

static void a_share_is_never_rounded_up_or_to_nothing(void **state)
{
    (void)state;
    assert_string_equal(rollcall_format_share(2, 3).text, "66.6 %");
    assert_string_equal(rollcall_format_share(58, 100).text, "58 %");
    assert_string_equal(rollcall_format_share(1, 5000).text, "<0.1 %");
    assert_string_equal(rollcall_format_share(0, 5).text, "0 %");
    assert_string_equal(rollcall_format_share(REPLY_POWER_MAX, REPLY_POWER_MAX).text, "100 %");
}

/* --- when a chain counts as halted --- */

static void a_halt_is_told_from_a_slow_or_idle_chain(void **state)
{
    enum { MAY_IDLE = 1, IS_EXPECTED = 2, WAS_HALTED = 4, RAISES_ALARM = 8, BY_HEADER = 16 };
    static const struct {
        int64_t age_s, step_s, back;
        enum look_kind kind;
        enum judgement expected;
        unsigned flags;
    } cases[] = {
        {5, 4, 50, LOOK_COUNTED, JUDGED_RUNNING, 0},
        {15, 0, 50, LOOK_COUNTED, JUDGED_UNSURE, 0},
        {15, 2, 50, LOOK_COUNTED, JUDGED_HALTED, 0},
        {1, 0, 10, LOOK_COUNTED, JUDGED_HALTED, IS_EXPECTED},
        {15, 0, 50, LOOK_COUNTED, JUDGED_HALTED, WAS_HALTED},
        {15, 2, 0, LOOK_NOT_EXECUTED, JUDGED_HALTED, 0},
        {9000, 9000, 0, LOOK_IDLE, JUDGED_RUNNING, 0},
        {9000, 9000, 0, LOOK_IDLE, JUDGED_RUNNING, MAY_IDLE | WAS_HALTED},
        {9000, 9000, 0, LOOK_WAITING, JUDGED_RUNNING, MAY_IDLE},
        {300, 200, 50, LOOK_COUNTED, JUDGED_HALTED, MAY_IDLE},
        {300, 200, 10, LOOK_COUNTED, JUDGED_HALTED, MAY_IDLE},
        {300, 200, 0, LOOK_COUNTED, JUDGED_RUNNING, MAY_IDLE}, /* it is set to make empty blocks */
        {300, 200, 10, LOOK_COUNTED, JUDGED_RUNNING, MAY_IDLE | RAISES_ALARM},
        {700, 200, 10, LOOK_COUNTED, JUDGED_HALTED, MAY_IDLE | RAISES_ALARM},
        {700, 0, 0, LOOK_UNREADABLE, JUDGED_RUNNING, MAY_IDLE | BY_HEADER},
        {1400, 0, 0, LOOK_UNREADABLE, JUDGED_HALTED, MAY_IDLE | BY_HEADER},
        {30, 0, 0, LOOK_UNREADABLE, JUDGED_RUNNING, 0},
        {90, 0, 0, LOOK_UNREADABLE, JUDGED_HALTED, 0},
        {90, 0, 0, LOOK_UNREADABLE, JUDGED_RUNNING, MAY_IDLE},
        {90, 0, 0, LOOK_NO_ANSWER, JUDGED_RUNNING, 0},
        {90, 0, 0, LOOK_NO_ANSWER, JUDGED_HALTED, WAS_HALTED},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct look look = {.kind = cases[i].kind,
                                  .last_block = HEIGHT - 1,
                                  .block_born_ms = -1000 * cases[i].age_s,
                                  .block_seen_ms =
                                      cases[i].flags & BY_HEADER ? 0 : -1000 * cases[i].age_s,
                                  .step = CONSENSUS_PREVOTE,
                                  .step_ms = -1000 * cases[i].step_s,
                                  .tally = {.total = 100, .back = cases[i].back}};
        const struct rollcall_hints hints = {.may_idle = (cases[i].flags & MAY_IDLE) != 0,
                                             .raises_alarm = (cases[i].flags & RAISES_ALARM) != 0,
                                             .halt_block =
                                                 cases[i].flags & IS_EXPECTED ? HEIGHT - 1 : 0};
        if (judge_look(&look, &hints, (cases[i].flags & WAS_HALTED) != 0) != cases[i].expected)
            fail_msg("case %zu is judged wrongly", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(saved_answers_of_each_version_are_counted),
        cmocka_unit_test(only_votes_that_show_presence_now_are_counted),
        cmocka_unit_test(a_node_that_stays_in_the_prevote_step_is_noticed),
        cmocka_unit_test(an_answer_that_cannot_be_read_gives_no_sums),
        cmocka_unit_test(a_validators_latest_vote_is_found_in_any_round),
        cmocka_unit_test(a_vote_of_sei_is_read),
        cmocka_unit_test(only_connected_peers_of_sei_count),
        cmocka_unit_test(the_status_and_version_of_sei_are_read),
        cmocka_unit_test(a_peer_that_is_being_dialed_does_not_count),
        cmocka_unit_test(the_report_has_names_sums_and_the_split),
        cmocka_unit_test(a_share_is_never_rounded_up_or_to_nothing),
        cmocka_unit_test(a_halt_is_told_from_a_slow_or_idle_chain),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
