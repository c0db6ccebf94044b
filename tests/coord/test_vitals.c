/* Tells stories of a node as tables of moves and expected stages, and compares the vitals' tables
 * with coord/VITALS.md. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/vitals_internal.h"
#include "coord/vitals_judge.h"
#include "tests/coord/vitals_world.h"

static constexpr size_t PAGE_MAX = 16384;
static constexpr size_t ROW_MAX = 256;

/* What else is true after a move. */
enum finding : unsigned {
    FINE = 0,
    OUTAGE = 1,
    HALT = 2,
    SIGNER_AWAY = 4,
    FAILURE = 8,
    CRASHING = 16,
};

struct row {
    enum vitals_move move;
    enum vitals_stage stage;
    unsigned findings;
};

static struct vitals_world world;

static unsigned list_findings(const struct vitals *vitals)
{
    return (vitals->outage.since_ms != 0 ? OUTAGE : FINE) |
           (vitals_does_halt_stand(vitals) ? HALT : FINE) |
           (vitals_is_signer_away(vitals) ? SIGNER_AWAY : FINE) |
           (vitals_get_failure_kind(vitals) != FAILURE_NONE ? FAILURE : FINE) |
           (vitals_is_crashing(vitals) ? CRASHING : FINE);
}

static void play_rows(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        vitals_world_play(&world, rows[i].move);
        if (world.vitals.run.stage != rows[i].stage ||
            list_findings(&world.vitals) != rows[i].findings)
            fail_msg("row %zu, %s: the stage is %s, and the findings are %u", i + 1,
                     vitals_world_name_move(rows[i].move),
                     vitals_name_stage(world.vitals.run.stage), list_findings(&world.vitals));
    }
}

#define PLAY(...)                                                                                  \
    play_rows((const struct row[]){__VA_ARGS__},                                                   \
              sizeof(const struct row[]){__VA_ARGS__} / sizeof(struct row))

static void settle(enum vitals_role role, bool may_rest)
{
    vitals_world_begin(&world, role, may_rest);
    vitals_world_settle(&world);
    assert_int_equal(list_findings(&world.vitals), FINE);
}

/* --- stages --- */

static void a_restart_passes_each_stage(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_STOP, VITALS_STOPPED, OUTAGE}, {MOVE_MISSED, VITALS_STOPPED, OUTAGE},
         {MOVE_START, VITALS_OPENING, OUTAGE}, {MOVE_CLOSED_PORT, VITALS_OPENING, OUTAGE},
         {MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE}, {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE},
         {MOVE_SIGNED, VITALS_FOLLOWING, FINE}, {MOVE_TIMEOUT, VITALS_UNANSWERED, FINE},
         {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, FINE});
}

static void a_start_has_a_limit_that_repeating_it_does_not_renew(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_STOP, VITALS_STOPPED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE});
    const int64_t end_ms = world.now_ms + vitals_get_limit_ms(&world.vitals, VITALS_START_LIMIT);
    while (world.now_ms < end_ms) {
        assert_true(vitals_is_starting(&world.vitals));
        PLAY({MOVE_START, VITALS_OPENING, OUTAGE});
    }
    assert_false(vitals_is_starting(&world.vitals));
}

static void a_slow_start_leaves_the_run_its_whole_chance(void **)
{
    constexpr int64_t USUAL_MS = 30000;
    settle(VITALS_VALIDATOR, false);
    assert_int_equal(vitals_measure_chance_ms(&world.vitals), VITALS_NEVER);
    PLAY({MOVE_STOP, VITALS_STOPPED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE},
         {MOVE_WAIT, VITALS_OPENING, OUTAGE}, {MOVE_WAIT, VITALS_OPENING, OUTAGE});
    assert_true(vitals_measure_opening_ms(&world.vitals) < USUAL_MS);
    PLAY({MOVE_WAIT, VITALS_OPENING, OUTAGE});
    assert_false(vitals_measure_opening_ms(&world.vitals) < USUAL_MS);
    assert_true(vitals_measure_chance_ms(&world.vitals) > USUAL_MS);
    PLAY({MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE});
    assert_int_equal(vitals_measure_chance_ms(&world.vitals), 0);
    /* Its chance begins once it has caught up, and a lost answer gives it no further one. */
    PLAY({MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE});
    assert_int_equal(vitals_measure_chance_ms(&world.vitals), 0);
    PLAY({MOVE_TIMEOUT, VITALS_UNANSWERED, OUTAGE}, {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE});
    assert_int_equal(vitals_measure_chance_ms(&world.vitals), 2000);
    assert_false(vitals_measure_opening_ms(&world.vitals) < INT64_MAX);
}

static void a_node_is_stuck_only_if_others_continue(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_WAIT, VITALS_FOLLOWING, FINE}, {MOVE_SAME_BLOCK, VITALS_FOLLOWING, FINE},
         {MOVE_OTHERS_STAND, VITALS_FOLLOWING, HALT}, {MOVE_OTHERS_RISE, VITALS_STUCK, OUTAGE},
         {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE}, {MOVE_SIGNED, VITALS_FOLLOWING, FINE});
}

static void a_stall_makes_only_a_running_node_unseen(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_STALL, VITALS_UNSEEN, FINE}, {MOVE_SIGNED, VITALS_UNSEEN, FINE},
         {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, FINE}, {MOVE_EXIT, VITALS_EXITED, OUTAGE},
         {MOVE_STALL, VITALS_EXITED, OUTAGE});
}

/* A new agent finds a process of this age, which gives no answer. */
static void find_silent_process(int64_t age_ms, enum vitals_move silence)
{
    vitals_world_begin(&world, VITALS_VALIDATOR, false);
    vitals_world_play(&world, MOVE_SUPERVISOR_START);
    vitals_world_pass_event(&world,
                            (struct vitals_event){.kind = VITALS_PROCESS_AGE, .age_ms = age_ms});
    vitals_world_play(&world, silence);
}

static void a_process_that_is_found_has_only_the_rest_of_its_start(void **)
{
    constexpr int64_t USUAL_MS = 300000;
    find_silent_process(100000, MOVE_TIMEOUT);
    assert_int_equal(world.vitals.run.stage, VITALS_UNANSWERED);
    assert_false(vitals_measure_opening_ms(&world.vitals) < USUAL_MS);

    find_silent_process(100000, MOVE_CLOSED_PORT);
    assert_false(vitals_is_starting(&world.vitals));
    assert_true(vitals_measure_opening_ms(&world.vitals) < USUAL_MS);
    find_silent_process(USUAL_MS, MOVE_CLOSED_PORT);
    assert_false(vitals_measure_opening_ms(&world.vitals) < USUAL_MS);

    find_silent_process(50000, MOVE_TIMEOUT);
    assert_true(vitals_is_starting(&world.vitals));
    PLAY({MOVE_WAIT, VITALS_UNANSWERED, OUTAGE});
}

/* --- a block in place of the status --- */

static void show_only_block(int64_t age_ms)
{
    const struct vitals_answer block = {
        .block = {.height = ++world.node_height, .time = {world.vitals.now.ms - age_ms}}};
    vitals_world_pass_event(
        &world, (struct vitals_event){.kind = VITALS_BLOCK_FOR_STATUS, .answer = &block});
}

static void a_block_in_place_of_the_status_erases_no_key(void **)
{
    settle(VITALS_VALIDATOR, false);
    const struct vitals_answer status = {
        .block = world.vitals.run.answer.block, .address = {7}, .voting_power = 10};
    vitals_world_pass_event(&world,
                            (struct vitals_event){.kind = VITALS_ANSWER, .answer = &status});
    show_only_block(0);
    assert_int_equal(vitals_get_height(&world.vitals), world.node_height);
    assert_int_equal(world.vitals.run.status.address[0], 7);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE});
    show_only_block(0);
    assert_int_equal(world.vitals.run.stage, VITALS_FOLLOWING);
    assert_int_equal(world.vitals.run.status.address[0], 0);
    assert_int_equal(vitals_get_status(&world.vitals)->voting_power, 10);
}

static void restart_sentry_behind_proxy(void)
{
    settle(VITALS_FOLLOWER, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE});
    show_only_block(60000);
    show_only_block(50000);
    PLAY({MOVE_NONE, VITALS_SYNCING, OUTAGE});
}

static void an_old_block_in_place_of_the_status_ends_no_sync(void **)
{
    restart_sentry_behind_proxy();
    show_only_block(1000);
    PLAY({MOVE_NONE, VITALS_FOLLOWING, FINE});
    show_only_block(60000);
    PLAY({MOVE_NONE, VITALS_FOLLOWING, FINE});

    /* In a halt no block is recent. */
    restart_sentry_behind_proxy();
    world.chain_height = world.node_height--;
    vitals_world_play(&world, MOVE_OTHERS_STAND);
    vitals_world_play(&world, MOVE_WAIT);
    show_only_block(60000);
    assert_int_equal(world.vitals.run.stage, VITALS_FOLLOWING);

    /* Nor is any by a clock that is ahead. */
    restart_sentry_behind_proxy();
    for (int i = 0; i < 10; i++)
        vitals_world_play(&world, MOVE_WAIT);
    show_only_block(60000);
    PLAY({MOVE_NONE, VITALS_FOLLOWING, FINE});
}

/* --- runs --- */

static void an_answer_from_before_an_exit_is_dropped(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_ASK, VITALS_FOLLOWING, FINE}, {MOVE_EXIT, VITALS_EXITED, OUTAGE},
         {MOVE_LATE_ANSWER, VITALS_EXITED, OUTAGE}, {MOVE_SUPERVISOR_START, VITALS_OPENING, OUTAGE},
         {MOVE_LATE_ANSWER, VITALS_OPENING, OUTAGE});
}

static void a_node_that_answers_after_its_end_is_a_new_run(void **)
{
    settle(VITALS_VALIDATOR, false);
    const uint64_t number = world.vitals.run.number;
    PLAY({MOVE_STOP, VITALS_STOPPED, OUTAGE}, {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE});
    assert_int_equal(world.vitals.run.number, number + 1);
    assert_int_equal(world.vitals.run.origin, VITALS_INFERRED);
}

static void an_earlier_runs_log_counts_until_the_next_answers(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_COMPLAINT, VITALS_EXITED, OUTAGE | SIGNER_AWAY},
         {MOVE_PANIC, VITALS_EXITED, OUTAGE | SIGNER_AWAY | FAILURE},
         {MOVE_START, VITALS_OPENING, OUTAGE | SIGNER_AWAY | FAILURE},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE});
}

static void only_a_block_ends_a_series_of_exits(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_SUPERVISOR_START, VITALS_OPENING, OUTAGE},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE}, {MOVE_EXIT, VITALS_EXITED, OUTAGE | CRASHING},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE | CRASHING},
         {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE});
}

/* --- evidence --- */

static void a_vote_from_before_the_exit_ends_no_outage(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_SIGNED, VITALS_EXITED, OUTAGE},
         {MOVE_AGENT_RESTART, VITALS_UNSEEN, OUTAGE}, {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE},
         {MOVE_SIGNED, VITALS_FOLLOWING, FINE});
}

static void a_signature_shows_a_silent_node_up_but_no_ended_one(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_CLOSED_PORT, VITALS_UNANSWERED, FINE});
    assert_false(vitals_is_node_up(&world.vitals));
    for (int i = 0; i < 3; i++)
        vitals_world_play(&world, MOVE_SIGNED);
    assert_true(vitals_is_node_up(&world.vitals));
    vitals_world_play(&world, MOVE_EXIT);
    for (int i = 0; i < 3; i++)
        vitals_world_play(&world, MOVE_SIGNED);
    assert_int_equal(world.vitals.outage.since_ms, 0);
    assert_false(vitals_is_node_up(&world.vitals));
}

/* The agent reads a signed block, which a clock has dated so long ago. */
static void read_signed_block(int64_t age_ms)
{
    const struct instant time = {world.vitals.now.ms - age_ms};
    vitals_world_pass_event(
        &world, (struct vitals_event){
                    .kind = VITALS_BLOCK,
                    .block = {{.height = ++world.chain_height, .time = time}, time, true, true}});
}

/* The node has signed on, and then died, while the agent was frozen. */
static void find_exit_after_stall(void)
{
    settle(VITALS_VALIDATOR, false);
    world.now_ms += 70000;
    PLAY({MOVE_STALL, VITALS_UNSEEN, OUTAGE}, {MOVE_EXIT, VITALS_EXITED, OUTAGE},
         {MOVE_PAGE, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE});
    for (int64_t age_ms = 70000; age_ms > 50000; age_ms -= 1000)
        read_signed_block(age_ms);
    assert_true(world.vitals.outage.was_critical);
}

static void the_signatures_of_a_stall_end_no_later_outage(void **)
{
    find_exit_after_stall();
    PLAY({MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE});
    read_signed_block(0);
    assert_int_equal(list_findings(&world.vitals), FINE);

    /* By a clock that is ahead, only the heights show which signature is new. */
    find_exit_after_stall();
    PLAY({MOVE_WAIT, VITALS_OPENING, OUTAGE}, {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE},
         {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE});
    for (int i = 0; i < 3; i++) {
        assert_int_equal(list_findings(&world.vitals), OUTAGE);
        read_signed_block(40000);
    }
    assert_int_equal(list_findings(&world.vitals), FINE);
}

/* The node is the only source of blocks. It has signed on without its RPC, and then died. */
static void the_signatures_of_unseen_blocks_end_no_later_outage(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_TIMEOUT, VITALS_UNANSWERED, FINE}, {MOVE_WAIT, VITALS_UNANSWERED, OUTAGE},
         {MOVE_WAIT, VITALS_UNANSWERED, OUTAGE}, {MOVE_EXIT, VITALS_EXITED, OUTAGE},
         {MOVE_PAGE, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE});
    for (int64_t age_ms = 25000; age_ms > 5000; age_ms -= 1000)
        read_signed_block(age_ms);
    assert_true(world.vitals.outage.was_critical);
    PLAY({MOVE_NEXT_BLOCK, VITALS_FOLLOWING, OUTAGE});
    read_signed_block(0);
    assert_int_equal(list_findings(&world.vitals), FINE);
}

/* A new agent reads the blocks from before the outage, while the node keeps exiting. */
static void the_signatures_of_earlier_blocks_end_no_stored_outage(void **)
{
    constexpr uint64_t EARLIER_BLOCKS = 30;
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_PAGE, VITALS_EXITED, OUTAGE},
         {MOVE_AGENT_RESTART, VITALS_UNSEEN, OUTAGE});
    for (uint64_t back = EARLIER_BLOCKS; back > 0; back--) {
        const struct instant time = {world.block_time.ms - (1000 * (int64_t)back)};
        vitals_world_pass_event(
            &world, (struct vitals_event){
                        .kind = VITALS_BLOCK,
                        .block = {.dated = {.height = world.chain_height - back, .time = time},
                                  .has_vote = true}});
        if (back == EARLIER_BLOCKS / 2)
            vitals_world_play(&world, MOVE_EXIT);
    }
    assert_true(world.vitals.outage.was_critical);
}

static void a_wrong_hash_is_the_nodes_own_only_once_it_is_left_behind(void **)
{
    const struct vitals_failure wrong = {.line.kind = FAILURE_WRONG_HASH};
    const enum vitals_move sequels[] = {MOVE_OTHERS_RISE, MOVE_EXIT};
    for (size_t i = 0; i < sizeof sequels / sizeof *sequels; i++) {
        settle(VITALS_VALIDATOR, false);
        vitals_world_pass_event(&world,
                                (struct vitals_event){.kind = VITALS_FAILURE, .failure = &wrong});
        for (int second = 0; second < 4; second++) {
            vitals_world_play(&world, MOVE_OTHERS_STAND);
            assert_false(vitals_has_own_wrong_hash(&world.vitals));
        }
        vitals_world_play(&world, sequels[i]);
        assert_true(vitals_has_own_wrong_hash(&world.vitals));
        vitals_world_play(&world, MOVE_PANIC);
        assert_false(vitals_has_own_wrong_hash(&world.vitals));
    }
}

static void a_node_without_peers_is_level_with_no_one(void **)
{
    settle(VITALS_VALIDATOR, true);
    world.facts.needs_peers = true;
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE});
    vitals_world_pass_event(&world, (struct vitals_event){.kind = VITALS_PEER_COUNT});
    PLAY({MOVE_NONE, VITALS_FOLLOWING, OUTAGE}, {MOVE_OTHERS_STAND, VITALS_FOLLOWING, OUTAGE},
         {MOVE_WAIT, VITALS_FOLLOWING, OUTAGE});
    vitals_world_pass_event(&world,
                            (struct vitals_event){.kind = VITALS_PEER_COUNT, .peer_count = 1});
    assert_int_equal(list_findings(&world.vitals), FINE);
}

static void a_vote_ends_an_outage_in_a_halt_and_a_block_ends_the_halt(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_WAIT, VITALS_EXITED, OUTAGE},
         {MOVE_OTHERS_STAND, VITALS_EXITED, OUTAGE | HALT},
         {MOVE_START, VITALS_OPENING, OUTAGE | HALT}, {MOVE_WAIT, VITALS_OPENING, OUTAGE | HALT},
         {MOVE_WAIT, VITALS_OPENING, OUTAGE | HALT},
         {MOVE_AGENT_RESTART, VITALS_UNSEEN, OUTAGE | HALT},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE | HALT},
         {MOVE_VOTE_IN_HALT, VITALS_FOLLOWING, HALT}, {MOVE_SIGNED, VITALS_FOLLOWING, FINE});
}

static void report_rise_to(enum vitals_source source, uint64_t height)
{
    for (uint64_t shown = height - 1; shown <= height; shown++)
        vitals_world_pass_event(&world, (struct vitals_event){.kind = VITALS_REPORT,
                                                              .report = {source, shown, 1, false}});
}

/* The own node is down, so a new agent knows no height of it. Peers report their next block. */
static void nodes_that_catch_up_to_a_halt_do_not_end_it(void **)
{
    for (enum vitals_source source = VITALS_PEERS; source <= VITALS_OUTSIDE; source++) {
        const bool is_of_peers = source == VITALS_PEERS || source == VITALS_OUTSIDE;
        settle(VITALS_VALIDATOR, false);
        PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_WAIT, VITALS_EXITED, OUTAGE},
             {MOVE_OTHERS_STAND, VITALS_EXITED, OUTAGE | HALT},
             {MOVE_AGENT_RESTART, VITALS_UNSEEN, OUTAGE | HALT});
        report_rise_to(source, world.chain_height + is_of_peers);
        assert_int_equal(list_findings(&world.vitals), OUTAGE | HALT);
        report_rise_to(source, world.chain_height + is_of_peers + 1);
        assert_int_equal(list_findings(&world.vitals), OUTAGE);
    }
}

/* A node whose packets vanish keeps its peers for a minute, with what they have last said. */
static void peers_on_their_way_to_a_block_confirm_no_halt(void **)
{
    for (int is_under_way = 0; is_under_way <= 1; is_under_way++) {
        settle(VITALS_VALIDATOR, false);
        for (int i = 0; i < 3; i++) {
            vitals_world_play(&world, MOVE_WAIT);
            vitals_world_play(&world, MOVE_SAME_BLOCK);
        }
        vitals_world_pass_event(
            &world, (struct vitals_event){
                        .kind = VITALS_REPORT,
                        .report = {VITALS_OUTSIDE, world.chain_height + 1, 3, is_under_way}});
        assert_int_equal(vitals_does_halt_stand(&world.vitals), !is_under_way);
    }
}

static void on_a_resting_chain_the_others_have_to_be_asked(void **)
{
    settle(VITALS_VALIDATOR, true);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE}, {MOVE_WAIT, VITALS_FOLLOWING, OUTAGE},
         {MOVE_OTHERS_STAND, VITALS_FOLLOWING, OUTAGE}, {MOVE_WAIT, VITALS_FOLLOWING, FINE},
         {MOVE_COMPLAINT, VITALS_FOLLOWING, OUTAGE | SIGNER_AWAY},
         {MOVE_OTHERS_STAND, VITALS_FOLLOWING, OUTAGE | SIGNER_AWAY});
}

/* A node casts no vote while it is catching up. */
static void on_a_resting_chain_a_sync_ends_no_outage(void **)
{
    settle(VITALS_VALIDATOR, true);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE},
         {MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE}, {MOVE_OTHERS_STAND, VITALS_SYNCING, OUTAGE},
         {MOVE_WAIT, VITALS_SYNCING, OUTAGE}, {MOVE_SAME_BLOCK, VITALS_FOLLOWING, FINE});
}

static void on_a_resting_chain_a_stall_ends_no_outage(void **)
{
    settle(VITALS_VALIDATOR, true);
    PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE},
         {MOVE_SAME_BLOCK, VITALS_FOLLOWING, OUTAGE}, {MOVE_WAIT, VITALS_FOLLOWING, OUTAGE},
         {MOVE_OTHERS_STAND, VITALS_FOLLOWING, OUTAGE});
    world.now_ms += 70000;
    PLAY({MOVE_STALL, VITALS_UNSEEN, OUTAGE}, {MOVE_SAME_BLOCK, VITALS_FOLLOWING, FINE});
}

static void without_its_own_signature_a_node_needs_a_block_in_sync(void **)
{
    for (enum vitals_role role = VITALS_SHARES_SIGNER; role <= VITALS_FOLLOWER; role++) {
        settle(role, false);
        PLAY({MOVE_EXIT, VITALS_EXITED, OUTAGE}, {MOVE_MISSED, VITALS_EXITED, OUTAGE},
             {role == VITALS_SHARES_SIGNER ? MOVE_SIGNED : MOVE_MISSED, VITALS_EXITED, OUTAGE},
             {MOVE_START, VITALS_OPENING, OUTAGE}, {MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE},
             {MOVE_NEXT_BLOCK, VITALS_FOLLOWING, FINE});
    }
}

static void evidence_is_late_after_two_misses_or_three_blocks(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_SIGNED, VITALS_FOLLOWING, FINE}, {MOVE_MISSED, VITALS_FOLLOWING, FINE});
    assert_false(vitals_is_evidence_late(&world.vitals));
    PLAY({MOVE_MISSED, VITALS_FOLLOWING, FINE});
    assert_true(vitals_is_evidence_late(&world.vitals));
    PLAY({MOVE_SIGNED, VITALS_FOLLOWING, FINE});
    for (int i = 0; i < 6; i++) {
        assert_false(vitals_is_evidence_late(&world.vitals));
        PLAY({MOVE_NONE, VITALS_FOLLOWING, FINE});
    }
    assert_true(vitals_is_evidence_late(&world.vitals));
}

/* --- what decisions get --- */

static void health_follows_the_run(void **)
{
    static const struct {
        enum vitals_move move;
        enum health_state state;
    } rows[] = {{MOVE_SIGNED, HEALTH_WORKS},      {MOVE_TIMEOUT, HEALTH_WORKS},
                {MOVE_EXIT, HEALTH_UNHEARD},      {MOVE_WAIT, HEALTH_BROKEN},
                {MOVE_START, HEALTH_BROKEN},      {MOVE_WAIT, HEALTH_BROKEN},
                {MOVE_NEXT_BLOCK, HEALTH_SILENT}, {MOVE_SIGNED, HEALTH_WORKS},
                {MOVE_COMPLAINT, HEALTH_BROKEN},  {MOVE_NEXT_BLOCK, HEALTH_WORKS},
                {MOVE_PANIC, HEALTH_BROKEN}};
    settle(VITALS_VALIDATOR, false);
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        vitals_world_play(&world, rows[i].move);
        if (vitals_judge_health(&world.vitals, (struct health_facts){}).state != rows[i].state)
            fail_msg("row %zu", i + 1);
    }
}

static struct node_health judge_health(bool is_halt_planned)
{
    return vitals_judge_health(&world.vitals,
                               (struct health_facts){.is_halt_planned = is_halt_planned});
}

static void a_planned_halt_excuses_a_failure_but_no_lost_signer(void **)
{
    settle(VITALS_VALIDATOR, false);
    vitals_world_play(&world, MOVE_PANIC);
    assert_int_equal(judge_health(true).state, HEALTH_HALTED);
    assert_true(health_is_ready(judge_health(true)));
    vitals_world_play(&world, MOVE_COMPLAINT);
    assert_int_equal(judge_health(true).state, HEALTH_BROKEN);
}

static void a_node_without_peers_runs_but_is_not_ready(void **)
{
    settle(VITALS_VALIDATOR, false);
    world.facts.needs_peers = true;
    vitals_step(&world.vitals,
                &(struct vitals_event){.kind = VITALS_PEER_COUNT,
                                       .now_ms = world.now_ms,
                                       .now = world.vitals.now,
                                       .question.mark = vitals_mark_question(&world.vitals)});
    for (int i = 0; i < 5; i++) {
        assert_true(health_is_ready(judge_health(false)));
        vitals_world_play(&world, MOVE_WAIT);
    }
    assert_false(health_is_ready(judge_health(false)));
    assert_true(health_is_running(judge_health(false)));
    vitals_world_play(&world, MOVE_SIGNED);
    vitals_world_play(&world, MOVE_NEXT_BLOCK);
    assert_true(health_is_ready(judge_health(false)));
}

static void a_node_is_in_sync_only_after_a_recent_block(void **)
{
    settle(VITALS_VALIDATOR, false);
    assert_true(vitals_is_node_in_sync(&world.vitals));
    vitals_world_play(&world, MOVE_OLD_BLOCK);
    assert_false(vitals_is_node_in_sync(&world.vitals));
    vitals_world_play(&world, MOVE_NEXT_BLOCK);
    for (int i = 0; i < 10; i++)
        vitals_world_play(&world, MOVE_WAIT);
    assert_false(vitals_is_node_in_sync(&world.vitals));
    world.facts.pace.empty_ms = 600000; /* empty blocks are that rare */
    vitals_world_play(&world, MOVE_NONE);
    assert_true(vitals_is_node_in_sync(&world.vitals));
    world.facts.pace.empty_ms = INT64_MAX; /* the chain makes none */
    vitals_world_play(&world, MOVE_NONE);
    assert_false(vitals_is_node_in_sync(&world.vitals));
}

/* At the level warn, the node does not log that its signer has returned. */
static void only_a_newer_vote_ends_a_complaint_about_the_signer(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_COMPLAINT, VITALS_FOLLOWING, SIGNER_AWAY},
         {MOVE_VOTE_IN_HALT, VITALS_FOLLOWING, FINE},
         {MOVE_COMPLAINT, VITALS_FOLLOWING, SIGNER_AWAY},
         {MOVE_VOTE_IN_HALT, VITALS_FOLLOWING, OUTAGE | SIGNER_AWAY});
}

static struct coord_node describe_for_core(enum node_patience patience)
{
    return vitals_describe_for_core(
        &world.vitals, (struct node_state_facts){
                           .head = world.chain_height, .has_own_key = true, .patience = patience});
}

static void the_core_gets_the_present_run(void **)
{
    settle(VITALS_VALIDATOR, false);
    PLAY({MOVE_SIGNED, VITALS_FOLLOWING, FINE});
    struct coord_node node = describe_for_core(PATIENCE_NONE);
    assert_true(node.known && node.reachable && node.key_matches && !node.catching_up);
    assert_true(node.lag == 1 && node.new_blocks == 2);
    PLAY({MOVE_STOP, VITALS_STOPPED, OUTAGE}, {MOVE_START, VITALS_OPENING, OUTAGE});
    assert_false(describe_for_core(PATIENCE_NONE).reachable);
    node = describe_for_core(PATIENCE_UNSEEN);
    assert_true(node.reachable && node.catching_up && !node.key_matches);
    node = describe_for_core(PATIENCE_SLOW);
    assert_true(node.reachable && node.catching_up && node.key_matches);
    node = describe_for_core(PATIENCE_REPAIRED);
    assert_true(node.reachable && !node.catching_up && node.might_be_repaired);
    PLAY({MOVE_OLD_BLOCK, VITALS_SYNCING, OUTAGE});
    node = describe_for_core(PATIENCE_NONE);
    assert_true(node.reachable && node.catching_up && node.new_blocks == 0);
}

/* --- the page --- */

static void expect_on_page(const char *row)
{
    static char page[PAGE_MAX];
    FILE *in = fopen(STAGGER_SOURCE_DIR "/coord/VITALS.md", "r");
    assert_true(in && fread(page, 1, sizeof page - 1, in) > 0 && fclose(in) == 0);
    if (!strstr(page, row))
        fail_msg("coord/VITALS.md lacks %s", row);
}

static void the_page_has_each_change_of_stage(void **)
{
    static const char *const signs[VITALS_SIGN_COUNT] = {
        [VITALS_SIGN_START] = "the node is started",
        [VITALS_SIGN_EXIT] = "it exits",
        [VITALS_SIGN_STOP] = "it is stopped",
        [VITALS_SIGN_STALL] = "the agent has stalled",
        [VITALS_SIGN_NOT_OPEN] = "a run that was started has yet to answer",
        [VITALS_SIGN_NO_ANSWER] = "any other run gives no answer",
        [VITALS_SIGN_CATCHES_UP] = "it says that it is catching up",
        [VITALS_SIGN_KEEPS_UP] = "it says that it is not",
        [VITALS_SIGN_LEFT_BEHIND] = "it stands still, and others continue"};
    for (enum vitals_sign sign = 0; sign < VITALS_SIGN_COUNT; sign++) {
        const enum vitals_stage next = vitals_find_next_stage(VITALS_FOLLOWING, sign);
        const bool is_any = vitals_find_next_stage(VITALS_EXITED, sign) == next;
        char row[ROW_MAX];
        for (enum vitals_stage stage = 0; stage < VITALS_STAGE_COUNT; stage++)
            assert_int_equal(vitals_find_next_stage(stage, sign),
                             is_any || stage < VITALS_EXITED ? next : stage);
        (void)snprintf(row, sizeof row, "| %s | %s | %s |\n", signs[sign],
                       is_any ? "any" : "any but exited and stopped", vitals_name_stage(next));
        expect_on_page(row);
    }
}

static void the_page_has_each_limit(void **)
{
    static const char *const names[VITALS_LIMIT_COUNT] = {[VITALS_START_LIMIT] = "start",
                                                          [VITALS_LATE_LIMIT] = "late",
                                                          [VITALS_STILL_LIMIT] = "still",
                                                          [VITALS_SYNC_LIMIT] = "sync",
                                                          [VITALS_STATE_SYNC_LIMIT] = "state sync",
                                                          [VITALS_BROKEN_LIMIT] = "broken",
                                                          [VITALS_DOWN_LIMIT] = "down"};
    constexpr int64_t LONG_BLOCK_MS = 86'400'000;
    const struct vitals fast = {}, slow = {.facts.pace.busy_ms = LONG_BLOCK_MS};
    for (enum vitals_limit limit = 0; limit < VITALS_LIMIT_COUNT; limit++) {
        char row[ROW_MAX];
        (void)snprintf(row, sizeof row, "| %s | %d | %d |", names[limit],
                       (int)(vitals_get_limit_ms(&fast, limit) / 1000),
                       (int)(vitals_get_limit_ms(&slow, limit) / LONG_BLOCK_MS));
        expect_on_page(row);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restart_passes_each_stage),
        cmocka_unit_test(a_start_has_a_limit_that_repeating_it_does_not_renew),
        cmocka_unit_test(a_slow_start_leaves_the_run_its_whole_chance),
        cmocka_unit_test(a_node_is_stuck_only_if_others_continue),
        cmocka_unit_test(a_stall_makes_only_a_running_node_unseen),
        cmocka_unit_test(a_process_that_is_found_has_only_the_rest_of_its_start),
        cmocka_unit_test(a_block_in_place_of_the_status_erases_no_key),
        cmocka_unit_test(an_old_block_in_place_of_the_status_ends_no_sync),
        cmocka_unit_test(an_answer_from_before_an_exit_is_dropped),
        cmocka_unit_test(a_node_that_answers_after_its_end_is_a_new_run),
        cmocka_unit_test(an_earlier_runs_log_counts_until_the_next_answers),
        cmocka_unit_test(only_a_block_ends_a_series_of_exits),
        cmocka_unit_test(a_vote_from_before_the_exit_ends_no_outage),
        cmocka_unit_test(a_signature_shows_a_silent_node_up_but_no_ended_one),
        cmocka_unit_test(the_signatures_of_a_stall_end_no_later_outage),
        cmocka_unit_test(the_signatures_of_unseen_blocks_end_no_later_outage),
        cmocka_unit_test(the_signatures_of_earlier_blocks_end_no_stored_outage),
        cmocka_unit_test(a_wrong_hash_is_the_nodes_own_only_once_it_is_left_behind),
        cmocka_unit_test(a_node_without_peers_is_level_with_no_one),
        cmocka_unit_test(a_vote_ends_an_outage_in_a_halt_and_a_block_ends_the_halt),
        cmocka_unit_test(nodes_that_catch_up_to_a_halt_do_not_end_it),
        cmocka_unit_test(peers_on_their_way_to_a_block_confirm_no_halt),
        cmocka_unit_test(on_a_resting_chain_the_others_have_to_be_asked),
        cmocka_unit_test(on_a_resting_chain_a_sync_ends_no_outage),
        cmocka_unit_test(on_a_resting_chain_a_stall_ends_no_outage),
        cmocka_unit_test(without_its_own_signature_a_node_needs_a_block_in_sync),
        cmocka_unit_test(evidence_is_late_after_two_misses_or_three_blocks),
        cmocka_unit_test(health_follows_the_run),
        cmocka_unit_test(a_planned_halt_excuses_a_failure_but_no_lost_signer),
        cmocka_unit_test(a_node_without_peers_runs_but_is_not_ready),
        cmocka_unit_test(a_node_is_in_sync_only_after_a_recent_block),
        cmocka_unit_test(only_a_newer_vote_ends_a_complaint_about_the_signer),
        cmocka_unit_test(the_core_gets_the_present_run),
        cmocka_unit_test(the_page_has_each_change_of_stage),
        cmocka_unit_test(the_page_has_each_limit),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
