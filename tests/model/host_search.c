/* Searches every history of a small host for a violation of what start_decide(), coord/key.h and
 * verdict_judge() promise. The worlds here know the truth, such as what the validator has really
 * signed, and give the functions only what an agent could see of it.
 *
 * usage: host_search [PHASES]     how many phases a version's behaviour has; 3 by default
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/start.h"
#include "coord/verdict.h"
#include "tests/model/key_search.h"

#define KEY_EVENTS_MORE 4 /* than there are phases */
#define KEY_HISTORY_EVENTS_MORE 4

static char history[400]; /* of the trial that is being played */

/* Unless `holds`, prints the violation with the history that led to it, and exits with status 1. */
static void require_invariant(bool holds, const char *invariant, const char *sentence)
{
    if (holds)
        return;
    printf("VIOLATION of %s: %s\n%s\n", invariant, sentence, history);
    exit(1);
}

/* --- the search of starts --- */

#define POINTS 5

/* Signing states, in the order in which a validator reaches them. */
static const struct signing_point points[POINTS] = {
    {0, 0, 0}, {7, 0, 2}, {7, 0, 3}, {7, 1, 2}, {8, 0, 2}};

enum host_flag {
    RUNS,
    OTHER_RUNS,
    MAINTENANCE,
    MIXED,
    FINAL,
    HALTED,
    PASSED,
    RESTARTED,
    FLAG_COUNT
};

struct host {
    uint8_t signed_to, file, copy; /* places in `points` */
    uint8_t flags;
};

#define HOSTS ((POINTS * POINTS * POINTS) << FLAG_COUNT)

static struct host queue[HOSTS];
static bool is_queued[HOSTS];
static size_t host_count;

static bool has_flag(struct host host, enum host_flag flag)
{
    return host.flags >> flag & 1;
}

/* Returns a copy of the host with the flag set or cleared. */
static struct host with_flag(struct host host, enum host_flag flag, bool is_set)
{
    host.flags = (uint8_t)((host.flags & ~(1u << flag)) | (unsigned)is_set << flag);
    return host;
}

/* Adds a host state to the search's queue, unless it has been there before. */
static void enqueue_if_new(struct host host)
{
    size_t index = (size_t)((host.signed_to * POINTS + host.file) * POINTS + host.copy)
                       << FLAG_COUNT |
                   host.flags;
    if (!is_queued[index])
        queue[host_count++] = host;
    is_queued[index] = true;
}

/* Checks the answer of start_decide() against the true state of the host. */
static void check_start(struct host host, enum start_answer answer)
{
    bool is_blocked =
        has_flag(host, OTHER_RUNS) || has_flag(host, MAINTENANCE) || has_flag(host, MIXED);
    bool is_lower = host.file < host.copy && !has_flag(host, RESTARTED);
    bool is_copy_safe =
        !has_flag(host, HALTED) && (has_flag(host, FINAL) || has_flag(host, PASSED));
    if (!start_is_allowed(answer)) {
        require_invariant(is_blocked || (is_lower && !is_copy_safe), "never-jailed",
                          "a node that could start stays down");
        return;
    }
    require_invariant(!has_flag(host, OTHER_RUNS), "one-signer", "a second node is started");
    require_invariant(!has_flag(host, MAINTENANCE), "held-down",
                      "the node is started during a maintenance");
    require_invariant(!has_flag(host, MIXED), "whole", "the node is started on a mixture");
    require_invariant(!is_lower || answer == START_WITH_COPY, "state-rises",
                      "the node is started on a lower signing state");
    if (answer != START_WITH_COPY)
        return;
    require_invariant(is_lower, "state-rises", "the copy replaces a file that counts");
    require_invariant(host.copy == host.signed_to || has_flag(host, PASSED), "state-rises",
                      "the copy is put back although the node has signed more");
    require_invariant(!has_flag(host, HALTED), "state-rises",
                      "the copy replaces a file that was reset during a halt");
}

/* Asks start_decide() about a stopped host, checks the answer, and queues the running host if
 * the start is allowed. */
static void try_start(struct host host)
{
    const struct start_facts facts = {
        .is_in_maintenance = has_flag(host, MAINTENANCE),
        .is_data_in_use = has_flag(host, OTHER_RUNS),
        .is_change_unfinished = has_flag(host, MIXED),
        .signing = {.is_guarded = true,
                    .file = points[host.file],
                    .copy = points[host.copy],
                    .is_copy_final = has_flag(host, FINAL),
                    .has_chain_halted = has_flag(host, HALTED),
                    .has_chain_passed = has_flag(host, PASSED),
                    .has_network_restarted = has_flag(host, RESTARTED)}};
    enum start_answer answer = start_decide(&facts);
    check_start(host, answer);
    if (!start_is_allowed(answer))
        return;
    if (answer == START_WITH_COPY)
        host.file = host.copy;
    if (answer == START_WITHOUT_COPY)
        host.copy = 0;
    host.signed_to = host.file; /* the node knows no more than its file */
    host.flags = 0;
    enqueue_if_new(with_flag(host, RUNS, true));
}

/* Queues what can happen to a running node: it signs, the agent copies its signing state, or it
 * exits. */
static void enqueue_successors_of_running(struct host host)
{
    struct host next = host;
    next.file = ++next.signed_to;
    if (next.signed_to < POINTS)
        enqueue_if_new(next);
    next = host;
    next.copy = host.file > host.copy ? host.file : host.copy;
    enqueue_if_new(next);
    enqueue_if_new(with_flag(host, RUNS, false)); /* it exits, and no agent sees that */
    /* the agent reads the file after the exit */
    enqueue_if_new(with_flag(with_flag(next, RUNS, false), FINAL, true));
}

/* Queues what can happen to a stopped node: its signing state is replaced, a flag changes, or it
 * is started. */
static void enqueue_successors_of_stopped(struct host host)
{
    struct host next = host;
    for (next.file = 0; next.file <= host.signed_to; next.file++)
        enqueue_if_new(next); /* restored from a snapshot */
    for (enum host_flag flag = OTHER_RUNS; flag <= MIXED; flag++)
        enqueue_if_new(with_flag(host, flag, !has_flag(host, flag)));
    for (enum host_flag flag = HALTED; flag <= RESTARTED; flag++)
        enqueue_if_new(with_flag(host, flag, true));
    try_start(host);
}

/* Visits every reachable state of a host, breadth first. */
static void search_starts(void)
{
    enqueue_if_new((struct host){.flags = 1u << RUNS});
    for (size_t i = 0; i < host_count; i++)
        (has_flag(queue[i], RUNS) ? enqueue_successors_of_running
                                  : enqueue_successors_of_stopped)(queue[i]);
}

/* --- the search of verdicts --- */

#define BLOCK_S 2
#define LIMIT_S 120
#define PERIOD_S (VERDICT_PERIOD_MS / 1000)
#define SLACK_S 20

enum behaviour {
    SIGNS,
    MIGRATES,
    CATCHES_UP,
    HALTS,
    HANGS,
    IS_STUCK_AND_BUSY,
    HAS_WRONG_HASH,
    SIGNS_A_THIRD,
    SIGNS_NOTHING,
    BEHAVIOUR_COUNT
};

static const char *const behaviours[] = {
    "signs",        "migrates",          "catches up",       "chain halts",
    "hangs",        "is stuck and busy", "has a wrong hash", "signs a third",
    "signs nothing"};
static const int64_t phase_seconds[] = {10, 70, 330};

struct trial_world {
    /* The parameters of the world. */
    bool sees_blocks; /* from another node, while its own shows none */
    bool others_sign, has_backup;
    /* What is true. */
    int64_t second, stalled_s, signing_s, in_sync_s, out_of_sync_s;
    uint64_t height, missed, unseen;
    /* since it last was out of sync, or failed to sign for a whole phase */
    uint32_t lately_signed, lately_blocks;
    uint32_t outages; /* since it first was in sync; one can be the fault of its host */
    bool has_opened, was_in_sync, was_bad;
    /* What the agent knows. */
    struct verdict_account account;
    struct verdict_evidence evidence;
};

static uint64_t trial_count, passed_count, failed_count;

static bool is_in_sync(enum behaviour behaviour)
{
    return behaviour == SIGNS || behaviour == HALTS || behaviour == SIGNS_A_THIRD ||
           behaviour == SIGNS_NOTHING;
}

/* Produces a block if one is due in this second, and counts it if the agent sees it. Returns
 * whether the validator missed it. */
static bool make_block(struct trial_world *world, enum behaviour behaviour)
{
    if (behaviour == HALTS || world->second % BLOCK_S != 0)
        return false;
    bool signs = world->others_sign || behaviour == SIGNS ||
                 (behaviour == SIGNS_A_THIRD && world->second / BLOCK_S % 3 == 0);
    world->missed += !signs;
    if (!world->sees_blocks && !is_in_sync(behaviour)) {
        world->unseen++;
        return !signs;
    }
    for (; world->unseen > 0; world->unseen--)
        verdict_count_block(&world->account, &world->evidence, world->others_sign);
    verdict_count_block(&world->account, &world->evidence, signs);
    return !signs;
}

/* Advances the true state by one second of this behaviour, and returns what the agent sees of
 * it. */
static struct verdict_sight observe_second(struct trial_world *world, enum behaviour behaviour)
{
    bool answers = behaviour != MIGRATES && behaviour != HANGS;
    bool rises = behaviour == CATCHES_UP || (is_in_sync(behaviour) && behaviour != HALTS);
    bool is_known = world->sees_blocks || answers; /* the node's peers tell */
    bool progresses = rises || behaviour == HALTS ||
                      (behaviour == MIGRATES && !world->has_opened) ||
                      (answers && !world->has_opened);
    world->height += rises;
    world->stalled_s = progresses ? 0 : world->stalled_s + 1;
    world->has_opened |= answers;
    world->outages += world->was_in_sync && !is_in_sync(behaviour);
    world->was_in_sync = is_in_sync(behaviour);
    world->was_bad |=
        behaviour >= HANGS || world->outages > 1 || (behaviour == MIGRATES && world->has_opened);
    world->signing_s = behaviour == SIGNS ? world->signing_s + 1 : 0;
    world->out_of_sync_s =
        is_in_sync(behaviour) && behaviour != HALTS ? 0 : world->out_of_sync_s + 1;
    world->in_sync_s =
        world->out_of_sync_s > SLACK_S || !world->has_opened ? 0 : world->in_sync_s + 1;
    enum verdict_chain chain = is_known ? VERDICT_CHAIN_MOVES : VERDICT_CHAIN_UNKNOWN;
    return (struct verdict_sight){.now = {world->second * 1000},
                                  .limit_ms = LIMIT_S * 1000,
                                  .chain = behaviour == HALTS ? VERDICT_CHAIN_HALTED : chain,
                                  .unseen = world->unseen,
                                  .answers = answers,
                                  .is_in_sync = is_in_sync(behaviour),
                                  .height = world->height,
                                  .works = behaviour != HANGS,
                                  .has_wrong_hash = behaviour == HAS_WRONG_HASH,
                                  .is_in_set = true,
                                  .others_sign = world->others_sign,
                                  .has_backup = world->has_backup};
}

/* Checks a verdict against the true state of the world. */
static void check_verdict(const struct trial_world *world, enum behaviour behaviour, bool misses,
                          enum verdict verdict)
{
    uint64_t budget = world->account.budget;
    bool fails = verdict_has_failed(verdict), is_spared = verdict == VERDICT_IN_DANGER;
    require_invariant(fails || is_spared || !misses || world->missed < budget, "never-jailed",
                      "the budget is used up, and the version stays");
    require_invariant(!is_spared || !world->has_backup, "never-jailed",
                      "a version is spared that could be undone");
    require_invariant(fails || world->stalled_s <= LIMIT_S + 1, "never-jailed",
                      "a version stays without progress");
    require_invariant(fails || behaviour != HAS_WRONG_HASH, "never-jailed",
                      "a version stays with a wrong app hash");
    require_invariant(!fails || world->was_bad || world->missed + world->unseen >= budget,
                      "good-stays", "a version that works is given up");
    require_invariant(!fails || world->was_bad || behaviour != HALTS, "good-stays",
                      "a version is given up because the chain has halted");
    require_invariant(!fails || world->was_bad || world->has_backup, "nothing-lost",
                      "time undoes a version without a backup");
    require_invariant(verdict == VERDICT_PASSED || fails ||
                          world->signing_s <= 2 * PERIOD_S + SLACK_S,
                      "good-stays", "a version that works never passes");
    if (verdict != VERDICT_PASSED)
        return;
    require_invariant(world->in_sync_s >= PERIOD_S && world->out_of_sync_s == 0, "true-status",
                      "a version passes without five minutes in sync");
    require_invariant(world->lately_signed * 2 > world->lately_blocks, "true-status",
                      "a version passes that signs a part");
}

/* Plays one behaviour for this many seconds, and checks the verdict in each. Returns whether the
 * trial is still open. */
static bool play_phase(struct trial_world *world, enum behaviour behaviour, int64_t seconds)
{
    for (int64_t left = seconds; left > 0; left--) {
        world->second++;
        bool misses = make_block(world, behaviour);
        const struct verdict_sight sight = observe_second(world, behaviour);
        bool counts = world->in_sync_s > 0 && world->second % BLOCK_S == 0 && behaviour != HALTS;
        world->lately_blocks = world->in_sync_s > 0 ? world->lately_blocks + counts : 0;
        world->lately_signed =
            world->in_sync_s > 0 ? world->lately_signed + (counts && !misses) : 0;
        enum verdict verdict = verdict_judge(&world->account, &world->evidence, &sight);
        check_verdict(world, behaviour, misses, verdict);
        passed_count += verdict == VERDICT_PASSED;
        failed_count += verdict_has_failed(verdict);
        if (verdict == VERDICT_PASSED || verdict_has_failed(verdict))
            return false;
    }
    return true;
}

/* Plays every sequence of up to `phases` further behaviours and durations from this world. */
/* NOLINTNEXTLINE(misc-no-recursion): it is as deep as there are phases. */
static void search_phases(const struct trial_world *world, int phases)
{
    size_t told = strlen(history);
    for (enum behaviour behaviour = SIGNS; phases > 0 && behaviour < BEHAVIOUR_COUNT; behaviour++)
        for (size_t i = 0; i < sizeof phase_seconds / sizeof *phase_seconds; i++) {
            struct trial_world next = *world;
            trial_count++;
            snprintf(history + told, sizeof history - told, "; %s for %" PRId64 " s",
                     behaviours[behaviour], phase_seconds[i]);
            if (play_phase(&next, behaviour, phase_seconds[i]))
                search_phases(&next, phases - 1);
        }
}

/* Searches the trials of every combination of the world's parameters and budgets. */
static void search_verdicts(int phases)
{
    static const uint64_t forgiven[] = {40, 200, VERDICT_NO_BUDGET};
    for (unsigned drawn = 0; drawn < 8; drawn++)
        for (size_t i = 0; i < sizeof forgiven / sizeof *forgiven; i++) {
            uint64_t budget = verdict_budget(forgiven[i], true);
            const struct trial_world world = {
                .sees_blocks = drawn & 1,
                .others_sign = drawn >> 1 & 1,
                .has_backup = drawn >> 2 & 1,
                .account = {.budget = budget, .share_before = VERDICT_ALL}};
            require_invariant(forgiven[i] == VERDICT_NO_BUDGET || 2 * budget <= forgiven[i],
                              "never-jailed",
                              "the budget leaves the previous version no time to return");
            snprintf(history, sizeof history,
                     "sees blocks %d, others sign %d, backup %d, budget %" PRId64,
                     world.sees_blocks, world.others_sign, world.has_backup, (int64_t)budget);
            search_phases(&world, phases);
        }
}

int main(int argc, char **argv)
{
    int phases = argc > 1 ? (int)strtol(argv[1], NULL, 10) : 3;
    search_starts();
    uint64_t key_count = key_search_run(phases + KEY_EVENTS_MORE);
    key_count += key_history_search_run(phases + KEY_HISTORY_EVENTS_MORE);
    search_verdicts(phases);
    printf("%zu hosts; %" PRIu64 " histories with a spare; %" PRIu64 " trials, of which %" PRIu64
           " pass and %" PRIu64 " fail\n",
           host_count, key_count, trial_count, passed_count, failed_count);
    return passed_count > 0 && failed_count > 0 ? 0 : 1;
}
