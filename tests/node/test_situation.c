/* Tests how the agent's state becomes the diagnosis of a halt at a height, for what the devnet's
 * nodes cannot show (node/upgrade/situation.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/vitals/witness.h"
#include "node/rollcall/rollcall.h"
#include "node/status/concern_halt.h"
#include "node/upgrade/situation.h"
#include "tests/node/incident_world.h"
#include "tests/node/lines.h"

#define STAND_IN(type, name, ...)                                                                  \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

#define VALIDATORS 10
#define NEEDED 7
#define WRONG_HASH "wrong Block.Header.AppHash.  Expected AAAA, got BBBB"

static json_t *roll_call;
static bool awaits_own_prevote;
static char sentence[REPORT_TEXT_MAX];
static enum problem_code code;

STAND_IN(json_t *, rollcall_get, const struct rollcall *rollcall)
{
    (void)rollcall;
    return roll_call;
}

STAND_IN(bool, rollcall_awaits_own_prevote, const struct rollcall *rollcall)
{
    (void)rollcall;
    return awaits_own_prevote;
}

STAND_IN(int, runtime_pid, const struct runtime *runtime)
{
    (void)runtime;
    return 0;
}

/* Lets the node show its own vote, and those of so many others. */
static void count_votes(int others)
{
    int back = others + 1;
    json_decref(roll_call);
    roll_call = json_pack("{s:s, s:i, s:i, s:i, s:i, s:i, s:i, s:b}", "state", "counted", "members",
                          VALIDATORS, "total", VALIDATORS, "needed", NEEDED, "back", back,
                          "lacking", back < NEEDED ? NEEDED - back : 0, "missing_count",
                          VALIDATORS - back, "own_vote", true);
}

/* The new version has run for a minute, and has one peer. No other node answers. */
static int begin_test(void **state)
{
    (void)state;
    night_begin();
    awaits_own_prevote = false;
    night.reachable = false;
    night.chain_stopped = true;
    night_advance(MINUTE_MS);
    struct agent *agent = night.agent;
    const struct height_plan plan = {.name = "v2", .height = night.chain.height};
    agent->upgrade->timed = false;
    agent->upgrade->at_height.manages = true;
    agent->upgrade->at_height.plan = plan;
    agent->owner.life = (struct life){.stage = LIFE_FINAL, .is_upgraded = true, .upgrade = plan};
    tell_peer_count(agent, 1);
    return 0;
}

static int end_test(void **state)
{
    (void)state;
    json_decref(roll_call);
    roll_call = NULL;
    night_end();
    return 0;
}

/* Returns the situation, and keeps its sentence. */
static enum situation diagnose(void)
{
    struct upgrade_report report;
    report_collect(night.agent, &report);
    enum situation situation = report.diagnosis.situation;
    memcpy(sentence, report.text, sizeof sentence);
    code = report.problem.code;
    report_release(&report);
    return situation;
}

#define assert_says(part) assert_non_null(strstr(sentence, part))

static void log_failure(enum failure_kind kind, const char *text, int64_t ago_ms)
{
    tell_failure(night.agent, kind, text, ago_ms);
}

/* Watches the halt for so long, in which every so many seconds a roll call gets no answer. */
static enum diagnosis_level watch_with_lost_answers(int others, int64_t ms, int every_s)
{
    night.agent->follow.halted = true;
    for (int second = 1; second <= ms / 1000; second++) {
        count_votes(others);
        if (second % every_s == 0)
            json_object_clear(roll_call);
        night.chain.now.ms += 1000;
        tell_peer_count(night.agent, night.agent->vitals.run.peer_count);
        situation_watch_halt(night.agent);
    }
    struct upgrade_report report;
    count_votes(others);
    report_collect(night.agent, &report);
    enum diagnosis_level level = report.diagnosis.level;
    report_release(&report);
    return level;
}

static void a_lost_answer_does_not_put_off_the_page_for_an_unknown_cause(void **state)
{
    (void)state;
    assert_int_equal(watch_with_lost_answers(0, 4 * MINUTE_MS, 50), DIAGNOSIS_INFO);
    assert_int_equal(watch_with_lost_answers(0, 2 * MINUTE_MS, 50), DIAGNOSIS_CRITICAL);
}

static void lost_answers_do_not_put_off_the_page_for_too_few_votes(void **state)
{
    (void)state;
    assert_int_equal(watch_with_lost_answers(3, 29 * MINUTE_MS, 10), DIAGNOSIS_WARNING);
    assert_int_equal(watch_with_lost_answers(3, 2 * MINUTE_MS, 10), DIAGNOSIS_CRITICAL);
}

/* Lets a stranger in chain.others stand at this height. */
static void show_provider_at(uint64_t height)
{
    tell_standing_source(night.agent, VITALS_STRANGERS, height, MINUTE_MS);
    assert_true(vitals_is_halt_proven(&night.agent->vitals));
}

static void a_provider_stops_the_time_to_jail_only_with_the_new_version(void **state)
{
    (void)state;
    count_votes(3);
    show_provider_at(night.chain.height);
    assert_false(situation_is_chain_halted(night.agent, HALT_PROVEN));
    night.agent->upgrade->situation.upgraded.shown_ms = agent_clock(night.agent).ms;
    assert_true(situation_is_chain_halted(night.agent, HALT_PROVEN));

    night.chain.now.ms += MINUTE_MS;
    show_provider_at(night.chain.height);
    assert_false(situation_is_chain_halted(night.agent, HALT_PROVEN));
    show_provider_at(night.chain.height + 1);
    assert_true(situation_is_chain_halted(night.agent, HALT_PROVEN));
}

static void assert_waits_calmly(void)
{
    assert_int_equal(code, PROBLEM_TOO_FEW_BACK);
    assert_null(strstr(sentence, "check its peers"));
}

/* A sentry with the old version relays nothing, and the chain can continue behind it. */
static void a_node_that_sees_only_its_own_vote_cannot_tell(void **state)
{
    (void)state;
    count_votes(0);
    assert_int_equal(diagnose(), SITUATION_UNKNOWN);
    assert_waits_calmly();
    assert_int_equal(watch_with_lost_answers(0, 310000, 1000), DIAGNOSIS_CRITICAL);
    assert_int_equal(diagnose(), SITUATION_UNKNOWN);
    assert_int_equal(code, PROBLEM_HALT_UNEXPLAINED);
    assert_says("its sentries have upgraded");
}

static void the_first_node_in_a_proven_halt_waits_calmly(void **state)
{
    (void)state;
    count_votes(0);
    witness_take_height(night.agent, VITALS_STRANGERS, night.chain.height);
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);
    assert_waits_calmly();
}

static void votes_of_others_show_that_too_few_are_back(void **state)
{
    (void)state;
    count_votes(1);
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);
    assert_says("leave this node as it is");
}

static void lose_peers(void)
{
    tell_past_event(night.agent, 1000, (struct vitals_event){.kind = VITALS_PEER_COUNT});
}

static void a_node_without_peers_does_not_count_who_is_back(void **state)
{
    (void)state;
    lose_peers();
    for (int others = 0; others <= 1; others++) {
        count_votes(others);
        assert_int_equal(diagnose(), SITUATION_UNKNOWN);
        assert_waits_calmly();
    }
}

static void a_lack_of_votes_outlasts_the_peers_for_five_minutes(void **state)
{
    (void)state;
    (void)watch_with_lost_answers(1, 30000, 1000);
    lose_peers();
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);
    assert_waits_calmly();
    assert_int_equal(watch_with_lost_answers(0, 310000, 1000), DIAGNOSIS_CRITICAL);
    assert_int_equal(diagnose(), SITUATION_CANNOT_VOTE);
    assert_int_equal(code, PROBLEM_CANNOT_VOTE);
    assert_says("check its peers");
}

static void a_node_without_peers_lacks_blocks_unless_others_prove_a_halt(void **state)
{
    (void)state;
    night.agent->guard.signing.copy.point.height = night.chain.height + 20;
    assert_true(situation_is_signing_state_ahead(night.agent));
    lose_peers();
    assert_false(situation_is_signing_state_ahead(night.agent));
    show_provider_at(night.chain.height);
    assert_true(situation_is_signing_state_ahead(night.agent));
}

/* Returns the advice while the others have five blocks more. */
static enum diagnosis_advice advise_node_behind(void)
{
    struct upgrade_report report;
    night.agent->node.awaits_upgrade = true;
    witness_take_height(night.agent, VITALS_OTHERS, night.chain.height + 4);
    witness_take_height(night.agent, VITALS_OTHERS, night.chain.height + 5);
    report_collect(night.agent, &report);
    const struct diagnosis found = report.diagnosis;
    report_release(&report);
    assert_int_equal(found.situation, SITUATION_BEHIND);
    return found.advice;
}

static void a_node_is_sent_to_its_peers_only_while_they_stand(void **state)
{
    (void)state;
    witness_take_height(night.agent, VITALS_PEERS, night.chain.height + 1);
    assert_int_equal(advise_node_behind(), ADVISE_CHECK_PEERS);
    witness_take_height(night.agent, VITALS_PEERS, night.chain.height + 5);
    assert_int_equal(advise_node_behind(), ADVISE_RESTART);
}

static void a_node_that_freezes_after_its_first_blocks_is_restarted(void **state)
{
    (void)state;
    night.agent->upgrade->at_height.plan.height -= 2;
    night.agent->owner.life.upgrade.height -= 2;
    assert_int_equal(advise_node_behind(), ADVISE_RESTART);
    lose_peers();
    assert_int_equal(advise_node_behind(), ADVISE_CHECK_PEERS);
}

/* The node has not got past the height, so only its own problem advises a restart. */
static void the_situation_keeps_the_command_of_the_nodes_own_problem(void **state)
{
    (void)state;
    struct concerns *all = concerns_create();
    struct problem stuck = problem_make(PROBLEM_NODE_STUCK);
    char line[SHELL_TEXT_MAX];
    problem_advise(&stuck, advice_offer(SHELL_LINE("systemctl", "restart", "node"), "restart it"));
    concern_add(night.agent, all, MESSAGE_CRITICAL, stuck);
    assert_int_equal(advise_node_behind(), ADVISE_CHECK_PEERS);
    concerns_check_halt(night.agent, all);
    const struct shell_line remedy = problem_get_remedy(&all->list[0].problem);
    assert_int_equal(all->count, 1);
    assert_int_equal(all->list[0].problem.code, PROBLEM_UPGRADE_BEHIND);
    assert_string_equal(shell_write_line(&remedy, line), "systemctl restart node");
    free(all);
}

static void a_node_gets_a_moment_to_show_the_first_block(void **state)
{
    (void)state;
    struct situation_watch *watch = &night.agent->upgrade->situation;
    count_votes(2);
    witness_take_height(night.agent, VITALS_OTHERS, night.chain.height + 1);
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);
    watch->others_height = night.chain.height + 1;
    watch->rose_ms = agent_clock(night.agent).ms - 12000;
    assert_int_equal(diagnose(), SITUATION_BEHIND);
}

/* Lets the agent find a signing state that is far ahead of its node, and this old. */
static enum situation diagnose_signing_state_of(int64_t ago_ms)
{
    struct agent *agent = night.agent;
    count_votes(2);
    json_object_set_new(roll_call, "own_vote", json_false());
    agent->follow.halted = true;
    agent->guard.signing.copy.point.height = night.chain.height + 20;
    agent->guard.signing.raised_ms = night.chain.now.ms - ago_ms;
    situation_watch_halt(agent);
    return diagnose();
}

static void an_old_signing_state_is_named_at_once_if_the_peers_wait_too(void **state)
{
    (void)state;
    witness_take_height(night.agent, VITALS_PEERS, night.chain.height);
    assert_int_equal(diagnose_signing_state_of(MINUTE_MS), SITUATION_CANNOT_VOTE);
    assert_says("signing-state reset");
}

/* Lets the node show enough votes in round 7, for which its key has signed. */
static enum situation diagnose_round_after(int64_t waited_ms)
{
    struct agent *agent = night.agent;
    count_votes(NEEDED);
    json_object_set_new(roll_call, "round", json_integer(7));
    agent->follow.halted = true;
    agent->guard.signing.copy.point =
        (struct signing_point){.height = night.chain.height + 1, .round = 7};
    situation_watch_halt(agent);
    agent->upgrade->situation.mute_ms -= waited_ms;
    return diagnose();
}

static void a_node_that_stays_in_the_prevote_step_cannot_vote(void **state)
{
    (void)state;
    awaits_own_prevote = true;
    assert_int_equal(diagnose_round_after(MINUTE_MS), SITUATION_CANNOT_VOTE);
    assert_says("put back the WAL");
}

static void a_consensus_that_stands_in_round_0_shows_no_lost_wal(void **state)
{
    (void)state;
    awaits_own_prevote = true;
    assert_int_equal(diagnose_round_after(MINUTE_MS), SITUATION_CANNOT_VOTE);
    night.agent->guard.signing.copy.point.round = 0;
    json_object_set_new(roll_call, "round", json_integer(0));
    assert_int_equal(diagnose(), SITUATION_UNKNOWN);
}

/* No peer can send the old votes if all have restored their backups. */
static void a_node_without_any_vote_lacks_its_wal_only_if_its_key_has_signed(void **state)
{
    (void)state;
    struct agent *agent = night.agent;
    json_decref(roll_call);
    roll_call = json_pack("{s:s}", "state", "no_votes");
    agent->follow.halted = true;
    for (uint64_t ahead = 0; ahead <= 1; ahead++) {
        agent->guard.signing.copy.point =
            (struct signing_point){.height = night.chain.height + ahead, .round = 7};
        situation_watch_halt(agent);
        agent->upgrade->situation.mute_ms -= MINUTE_MS;
        assert_int_equal(diagnose() == SITUATION_CANNOT_VOTE, ahead == 1);
    }
}

static void a_proposal_of_an_old_round_shows_no_dispute(void **state)
{
    static const char *const lines[] = {
        "INF Replay: Done module=consensus",
        "ERR failed signing vote err=\"error signing vote: conflicting data\" height=134",
        "ERR failed signing vote err=\"error signing vote: round regression at height 134\""};
    (void)state;
    struct failure_line *rejection = &night.agent->guard.cause.rejection;
    count_votes(1);
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        failure_update_from_rejection(rejection, read_line("ERR prevoting nil err=" WRONG_HASH));
        failure_update_from_rejection(rejection, read_line("ERR failed signing vote err=\"EOF\""));
        assert_int_equal(diagnose(), SITUATION_DISAGREEMENT);
        failure_update_from_rejection(rejection, read_line(lines[i]));
        assert_int_equal(diagnose(), SITUATION_TOO_FEW);
    }
}

/* A node can be seen in that step just before it adds its own prevote. */
static void a_node_that_passes_the_prevote_step_can_vote(void **state)
{
    (void)state;
    assert_int_equal(diagnose_round_after(MINUTE_MS), SITUATION_UNKNOWN);
    awaits_own_prevote = true;
    assert_int_equal(diagnose_round_after(0), SITUATION_UNKNOWN);
}

/* At the first block after a halt, the state can be read before the node's height. */
static void a_signing_state_that_has_just_risen_is_not_named(void **state)
{
    (void)state;
    witness_take_height(night.agent, VITALS_PEERS, night.chain.height);
    assert_int_not_equal(diagnose_signing_state_of(0), SITUATION_CANNOT_VOTE);
}

/* A node that catches up shows no heights of its peers at first, or in a slow block. */
static void a_signing_state_is_not_named_at_once_without_the_peers_heights(void **state)
{
    (void)state;
    assert_int_not_equal(diagnose_signing_state_of(MINUTE_MS), SITUATION_CANNOT_VOTE);
}

static void a_full_disk_is_past_once_a_later_start_votes(void **state)
{
    (void)state;
    count_votes(2);
    log_failure(FAILURE_DISK_FULL, "no space left on device", 1000);
    assert_int_equal(diagnose(), SITUATION_LACKING);
    log_failure(FAILURE_DISK_FULL, "no space left on device", 2 * MINUTE_MS);
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);
}

/* Such a node keeps answering, and shows the votes of that moment. */
static void a_vote_does_not_excuse_a_later_failure_of_consensus(void **state)
{
    (void)state;
    count_votes(2);
    log_failure(FAILURE_CONSENSUS, "CONSENSUS FAILURE!!! err=nil map", 1000);
    assert_int_equal(diagnose(), SITUATION_VERSION_FAILS);
    log_failure(FAILURE_CONSENSUS, "CONSENSUS FAILURE!!! err=nil map", 2 * MINUTE_MS);
    assert_int_equal(diagnose(), SITUATION_TOO_FEW);

    night.agent->guard.cause.rejection =
        (struct failure_line){.kind = FAILURE_WRONG_HASH, .text = WRONG_HASH};
    assert_int_equal(diagnose(), SITUATION_DISAGREEMENT);
}

static void an_unknown_error_is_quoted_and_blames_nothing(void **state)
{
    (void)state;
    struct upgrade_report report;
    log_failure(FAILURE_CONSENSUS, "CONSENSUS FAILURE!!! err=nil map", 1000);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(diagnose(), i == 0 ? SITUATION_VERSION_FAILS : SITUATION_BEHIND);
        report_collect(night.agent, &report);
        assert_int_equal(report.diagnosis.advice, ADVISE_FIND_CAUSE);
        assert_int_equal(report.problem.quoted, QUOTE_NODE);
        assert_string_equal(report.problem.quote, "CONSENSUS FAILURE!!! err=nil map");
        const struct shell_line remedy = problem_get_remedy(&report.problem);
        assert_string_not_equal(shell_word_at(&remedy, 1), "upgrade"); /* a restart can be */
        report_release(&report);
        witness_take_height(night.agent, VITALS_OTHERS, night.chain.height + 5);
    }
}

static void a_wrong_state_is_not_cured_by_a_binary_alone(void **state)
{
    (void)state;
    witness_take_height(night.agent, VITALS_OTHERS, night.chain.height + 5);
    log_failure(FAILURE_WRONG_HASH, WRONG_HASH, 1000);
    assert_int_equal(diagnose(), SITUATION_BEHIND);
    assert_says("the binary that the others run");
    assert_says("its data have the wrong state");
}

static void a_migration_that_keeps_crashing_does_not_go_as_planned(void **state)
{
    (void)state;
    struct agent *agent = night.agent;
    tell_start(agent, 0);
    tell_event(agent, (struct vitals_event){.kind = VITALS_BUSY});
    assert_int_equal(diagnose(), SITUATION_WORKING);
    assert_says("goes as planned");

    for (int i = 0; i < 3; i++)
        tell_past_event(agent, 2 * MINUTE_MS, (struct vitals_event){.kind = VITALS_EXIT});
    tell_start(agent, 2 * MINUTE_MS);
    tell_event(agent, (struct vitals_event){.kind = VITALS_BUSY});
    text_fit(agent->guard.cause.last_exit, sizeof agent->guard.cause.last_exit, "it has exited");
    agent->guard.last_words.words = node_words_find_in_text("panic: nil map");
    agent->guard.last_words.is_current = true;
    assert_int_equal(diagnose(), SITUATION_WORKING);
    assert_null(strstr(sentence, "goes as planned"));
    assert_says("panic: nil map");

    tell_exit(agent);
    tell_start(agent, 0);
    assert_int_equal(diagnose(), SITUATION_VERSION_FAILS);
}

static void the_failure_of_a_replaced_version_is_not_that_of_a_step(void **state)
{
    (void)state;
    struct upgrade_at_height *at_height = &night.agent->upgrade->at_height;
    night.agent->owner.life.owed = STEP_REINIT;
    (void)fault_set(&at_height->failure, "it hung");
    assert_int_equal(diagnose(), SITUATION_WORKING);
    height_end_change(&at_height->machine, night.chain.now, false);
    assert_int_equal(diagnose(), SITUATION_LACKING);
}

static void a_node_that_no_one_starts_is_called_stopped(void **state)
{
    (void)state;
    night.agent->upgrade->at_height.is_supervised = true;
    (void)fault_set(&night.agent->upgrade->at_height.failure, "it has exited");
    night.chain.node.up = false;
    writer_follow_driver(night.agent);
    assert_int_equal(diagnose(), SITUATION_VERSION_FAILS);
    assert_says("`stagger reboot`");
}

static void each_error_has_its_cause(void **state)
{
    (void)state;
    static const struct {
        const char *error;
        enum halt_defect defect;
    } cases[] = {
        {"Error: failed to load latest version: version of store wasm mismatch root store's "
         "version; expected 120 got 0; new stores should be added using StoreUpgrades",
         DEFECT_BINARY},
        {"failed to load latest version: failed to load store: initial version set to 121, but "
         "found earlier version 1",
         DEFECT_BINARY},
        {"failed to load latest version: version does not exist", DEFECT_UNKNOWN},
        {"wrong Block.Header.AppHash.  Expected AAAA, got BBBB", DEFECT_STATE},
        {"simd: error while loading shared libraries: libwasmvm.so", DEFECT_BINARY},
        {"panic: wrong app version 0, upgrade handler is missing for v2 upgrade plan",
         DEFECT_BINARY},
        {"non-recoverable error when signing vote: extensions are disabled", DEFECT_UNKNOWN},
        {"", DEFECT_UNKNOWN}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(situation_classify_failure(node_words_find_cause(cases[i].error)),
                         cases[i].defect);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)
    const struct CMUnitTest tests[] = {
        TEST(a_lost_answer_does_not_put_off_the_page_for_an_unknown_cause),
        TEST(lost_answers_do_not_put_off_the_page_for_too_few_votes),
        TEST(a_provider_stops_the_time_to_jail_only_with_the_new_version),
        TEST(a_node_that_sees_only_its_own_vote_cannot_tell),
        TEST(the_first_node_in_a_proven_halt_waits_calmly),
        TEST(votes_of_others_show_that_too_few_are_back),
        TEST(a_node_without_peers_does_not_count_who_is_back),
        TEST(a_lack_of_votes_outlasts_the_peers_for_five_minutes),
        TEST(a_node_without_peers_lacks_blocks_unless_others_prove_a_halt),
        TEST(a_node_is_sent_to_its_peers_only_while_they_stand),
        TEST(a_node_that_freezes_after_its_first_blocks_is_restarted),
        TEST(the_situation_keeps_the_command_of_the_nodes_own_problem),
        TEST(a_node_gets_a_moment_to_show_the_first_block),
        TEST(an_old_signing_state_is_named_at_once_if_the_peers_wait_too),
        TEST(a_node_that_stays_in_the_prevote_step_cannot_vote),
        TEST(a_consensus_that_stands_in_round_0_shows_no_lost_wal),
        TEST(a_node_without_any_vote_lacks_its_wal_only_if_its_key_has_signed),
        TEST(a_proposal_of_an_old_round_shows_no_dispute),
        TEST(a_node_that_passes_the_prevote_step_can_vote),
        TEST(a_signing_state_that_has_just_risen_is_not_named),
        TEST(a_signing_state_is_not_named_at_once_without_the_peers_heights),
        TEST(a_full_disk_is_past_once_a_later_start_votes),
        TEST(a_vote_does_not_excuse_a_later_failure_of_consensus),
        TEST(an_unknown_error_is_quoted_and_blames_nothing),
        TEST(a_wrong_state_is_not_cured_by_a_binary_alone),
        TEST(a_migration_that_keeps_crashing_does_not_go_as_planned),
        TEST(the_failure_of_a_replaced_version_is_not_that_of_a_step),
        TEST(a_node_that_no_one_starts_is_called_stopped),
        cmocka_unit_test(each_error_has_its_cause)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
