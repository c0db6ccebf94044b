/* Tries every short sequence of moves (tests/coord/vitals_world.h) from several situations, and
 * checks the rules of coord/VITALS.md after each move.
 *
 * usage: vitals_search [DEPTH] */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/coord/vitals_world.h"

static constexpr int DEFAULT_DEPTH = 4;
static constexpr int DEPTH_MAX = 8;
static constexpr size_t LEAD_MAX = 8;

static const struct situation {
    const char *name;
    enum vitals_role role;
    bool may_rest;
    enum vitals_move lead[LEAD_MAX]; /* after the node has settled */
} situations[] = {
    {"a validator that works", VITALS_VALIDATOR, false, {MOVE_ASK}},
    {"a validator that has crashed",
     VITALS_VALIDATOR,
     false,
     {MOVE_COMPLAINT, MOVE_ASK, MOVE_EXIT}},
    {"a halt",
     VITALS_VALIDATOR,
     false,
     {MOVE_WAIT, MOVE_WAIT, MOVE_SAME_BLOCK, MOVE_OTHERS_STAND, MOVE_EXIT, MOVE_START}},
    {"a chain that rests", VITALS_VALIDATOR, true, {MOVE_EXIT, MOVE_START, MOVE_SAME_BLOCK}},
    {"a shared signer", VITALS_SHARES_SIGNER, false, {MOVE_EXIT, MOVE_START}},
    {"a sentry", VITALS_FOLLOWER, false, {MOVE_EXIT, MOVE_START}},
};

static const struct situation *situation;
static enum vitals_move path[DEPTH_MAX];
static int length;
static unsigned long moves, ended_outages, ended_halts, starts;

static void require(bool holds, const char *rule)
{
    if (holds)
        return;
    printf("VIOLATION of %s: %s;", rule, situation->name);
    for (int i = 0; i < length; i++)
        printf(" %s", vitals_world_name_move(path[i]));
    printf("\n");
    exit(1);
}

/* --- rule 1 --- */

static bool is_run_blank(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    const bool has_spoken = run->answers || run->answered_ms != 0 || run->heard_ms != 0 ||
                            run->answer.block.height != 0 || run->silence != VITALS_SILENCE_NONE;
    const bool has_worked = run->rose_ms != 0 || run->height_ms != 0 || run->vote.height != 0;
    return !has_spoken && !has_worked && run->failure.line.kind == FAILURE_NONE &&
           *run->complaint.line == '\0' && run->stage == VITALS_OPENING;
}

static void check_run(const struct vitals_world *before, const struct vitals *after,
                      enum vitals_move move)
{
    const struct vitals_run *old = &before->vitals.run, *run = &after->run;
    const bool has_ended = vitals_has_run_ended(&before->vitals);
    const bool is_repeated = old->origin == VITALS_BY_AGENT && old->answered_ms == 0 && !has_ended;
    if ((move == MOVE_START && !is_repeated) || (move == MOVE_SUPERVISOR_START && has_ended)) {
        starts++;
        require(run->number > old->number && is_run_blank(after), "start-erases");
    }
    if (move == MOVE_LATE_ANSWER && before->question.mark / 2 < old->number)
        require(run->number == old->number && run->answered_ms == old->answered_ms,
                "old-answer-dropped");
    if (run->answered_ms != 0 && *run->complaint.line == '\0')
        require(!vitals_is_signer_away(after), "start-erases");
    if (run->answered_ms != 0 && run->failure.line.kind == FAILURE_NONE)
        require(vitals_get_failure_kind(after) == FAILURE_NONE, "start-erases");
}

/* --- rule 3 --- */

static void check_stage(const struct vitals *before, const struct vitals *after,
                        enum vitals_move move)
{
    const bool has_ended = vitals_has_run_ended(before);
    if (has_ended && after->run.number == before->run.number)
        require(vitals_has_run_ended(after), "ended-stays");
    if (move == MOVE_EXIT || move == MOVE_STOP)
        require(after->run.stage == (move == MOVE_EXIT ? VITALS_EXITED : VITALS_STOPPED),
                "ended-stays");
    if (move != MOVE_STALL)
        return;
    require(after->run.stage == (has_ended ? before->run.stage : VITALS_UNSEEN), "stall-unsees");
    require(after->exits.count == before->exits.count &&
                after->exits.without_block == before->exits.without_block &&
                after->exits.times_ms[0] == before->exits.times_ms[0],
            "stall-unsees");
}

/* --- rule 4 --- */

/* Returns whether the node is at the others' block by their word from after its own, and nothing
 * speaks against it. */
static bool is_node_level(const struct vitals *vitals)
{
    const struct vitals_run *run = &vitals->run;
    return run->answers && vitals->course.first_asked_ms > run->height_ms &&
           vitals->course.first_asked_ms < vitals->now_ms &&
           run->failure.line.kind == FAILURE_NONE && *run->complaint.line == '\0';
}

static bool is_evidence(const struct vitals_world *before, const struct vitals *after,
                        enum vitals_move move)
{
    if (situation->role != VITALS_VALIDATOR) {
        const bool has_answered = move >= MOVE_LATE_ANSWER && move <= MOVE_NEXT_BLOCK;
        return (has_answered && vitals_get_height(after) > vitals_get_height(&before->vitals)) ||
               (vitals_does_halt_stand(after) && is_node_level(after));
    }
    /* The first block after an exit can have a vote from before it. */
    const struct vitals_outage *outage = &before->vitals.outage;
    const int64_t ended_ms = before->vitals.run.ended_ms;
    const int64_t voted_ms = before->now_ms - instant_since(before->vitals.now, before->block_time);
    const bool is_later = before->block_time.ms > outage->since.ms && voted_ms > ended_ms;
    const bool is_higher = outage->height > 0 && before->chain_height >= outage->height + 2;
    if (move == MOVE_SIGNED && (is_later || is_higher))
        return true;
    if (move == MOVE_VOTE_IN_HALT && vitals_does_halt_stand(after))
        return after->run.answers;
    return situation->may_rest && is_node_level(after);
}

static void check_outage(const struct vitals_world *before, const struct vitals_world *world,
                         enum vitals_move move)
{
    const struct vitals *after = &world->vitals;
    const struct vitals_outage *old = &before->vitals.outage;
    const struct vitals_halt *halt = &before->vitals.course.halt;
    if (old->since.ms != 0 && after->outage.since.ms != old->since.ms) {
        ended_outages++;
        require(is_evidence(before, after, move), "evidence-ends-outage");
    } else if (old->was_critical) {
        require(after->outage.was_critical, "evidence-ends-outage");
    }
    if (after->outage.was_critical && !old->was_critical)
        require(move == MOVE_PAGE, "evidence-ends-outage");
    if (halt->height > 0 && after->course.halt.height != halt->height) {
        ended_halts++;
        require(world->chain_height > halt->height, "block-ends-halt");
    }
}

/* --- the search --- */

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it. */
static void explore(const struct vitals_world *before, int depth)
{
    for (enum vitals_move move = MOVE_WAIT; length < depth && move < MOVE_COUNT; move++) {
        struct vitals_world world = *before;
        path[length++] = move;
        moves++;
        vitals_world_play(&world, move);
        if (move != MOVE_AGENT_RESTART) {
            check_run(before, &world.vitals, move);
            check_stage(&before->vitals, &world.vitals, move);
        }
        check_outage(before, &world, move);
        explore(&world, depth);
        length--;
    }
}

int main(int argc, char **argv)
{
    const long depth = argc > 1 ? strtol(argv[1], nullptr, 10) : DEFAULT_DEPTH;
    if (depth < 3 || depth > DEPTH_MAX) {
        (void)fprintf(stderr, "usage: vitals_search [DEPTH from 3 to %d]\n", DEPTH_MAX);
        return 2;
    }
    for (size_t i = 0; i < sizeof situations / sizeof *situations; i++) {
        struct vitals_world world;
        situation = &situations[i];
        vitals_world_begin(&world, situation->role, situation->may_rest);
        vitals_world_settle(&world);
        for (size_t k = 0; k < LEAD_MAX && situation->lead[k] != MOVE_NONE; k++)
            vitals_world_play(&world, situation->lead[k]);
        explore(&world, (int)depth);
    }
    require(starts > 0 && ended_outages > 0 && ended_halts > 0, "search-reaches-rules");
    printf("%lu moves, %lu starts, %lu ends of an outage, %lu ends of a halt\n", moves, starts,
           ended_outages, ended_halts);
    return 0;
}
