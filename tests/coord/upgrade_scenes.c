/* Scripted scenes of an upgrade. Each plays one situation, usually for agent 0, and returns
 * whether the rule that it is named after held. */
#include "tests/coord/upgrade_scenes.h"

#include <stdio.h>
#include <string.h>

#include "tests/coord/upgrade_world.h"

#define MINUTE_MS INT64_C(60000)

static struct world w;

static enum ladder_state upgrade_state_of(uint32_t who)
{
    return w.hosts[who].ladder.memory.state;
}

/* Gives agent 0 this final statement from each of the validators `from` to `to`. */
static void deliver_statements(uint32_t from, uint32_t to, uint32_t left, uint32_t against)
{
    struct roll roll = {w.hosts[0].voices, w.setup->count, w.setup->count, NULL};
    for (uint32_t i = from; i <= to; i++)
        roll_claim(&roll, i, left, against);
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_HEARD});
}

/* Gives agent 0 a record of validator `from`. */
static void deliver_record(uint32_t from, const struct roll_record *record)
{
    struct roll roll = {w.hosts[0].voices, w.setup->count, w.setup->count, NULL};
    roll_hear(&roll, from, record);
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_HEARD});
}

/* Lets the host carry out everything that its agent requests. */
static void finish_host_work(uint32_t who)
{
    while (world_work(&w, who))
        ;
}

/* Exports take 15 to 60 minutes, and the plan specifies 60 s. Attempt 0 is proven all the same. */
static bool slow_exports_are_waited_for(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK,
                                             .count = 4,
                                             .trial = 8,
                                             .works = ~UINT64_C(0),
                                             .enrolment_ms = MINUTE_MS};
    bool good = true;
    world_plan(&w, &setup);
    for (int minute = 0; minute < 120; minute++) {
        w.now.ms += MINUTE_MS;
        for (uint32_t i = 0; i < setup.count; i++)
            while ((!w.hosts[i].build || minute >= 15 * (int)(i + 1)) && world_work(&w, i))
                ;
        world_gossip(&w);
        world_blocks(&w);
        for (uint32_t i = 0; i < setup.count; i++)
            world_step(&w, i, (struct ladder_event){.kind = LADDER_TIME});
    }
    for (uint32_t i = 0; i < setup.count; i++)
        good &= upgrade_state_of(i) == LADDER_PROVEN && w.hosts[i].ladder.memory.attempt == 0;
    return good;
}

/* Agent 0 stays in the attempt when four of seven have left it, and follows when five have. */
static bool more_than_half_is_not_enough(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 7, .trial = 8};
    world_begin(&w, &setup);
    deliver_statements(1, 4, 1, 0);
    bool stays = upgrade_state_of(0) == LADDER_LAUNCHED;
    deliver_statements(5, 5, 1, 0);
    return stays && upgrade_state_of(0) == LADDER_STOPPING;
}

/* Validators without an agent count towards the total: four of five agents in a set of seven are
 * no certificate. */
static bool agents_are_not_all(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 7, .trial = 8};
    world_begin(&w, &setup);
    w.hosts[0].voices[5].record.word = w.hosts[0].voices[6].record.word = ROLL_SILENT;
    w.hosts[0].ladder.memory.agents = 5;
    deliver_statements(1, 4, 1, 0);
    return upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* A validator that has left an attempt still counts as such if its next record says that all is
 * well. */
static bool what_is_final_stays(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    struct roll_record well = ladder_record(&w.hosts[1].ladder);
    deliver_statements(1, 1, 1, 0);
    deliver_record(1, &well);
    deliver_statements(2, 3, 1, 0);
    return upgrade_state_of(0) == LADDER_STOPPING;
}

/* Halts `count` hosts for a fork, and lets host 0 build its genesis. */
static void begin_fork_until_genesis(uint32_t count)
{
    static struct world_setup setup = {.kind = LADDER_FORK, .trial = 8};
    setup.count = count;
    world_plan(&w, &setup);
    w.now.ms += MINUTE_MS;
    for (uint32_t i = 0; i < setup.count; i++)
        world_step(&w, i, (struct ladder_event){.kind = LADDER_TIME});
    world_gossip(&w);
    finish_host_work(0);
}

/* Returns whether agent 0 waits while two of four report its genesis, and launches when three
 * do. */
static bool launches_only_with_two_thirds(void)
{
    struct roll_record ours = ladder_record(&w.hosts[0].ladder), other = ours;
    memset(other.genesis, 9, HASH_SIZE);
    deliver_record(1, &other);
    deliver_record(2, &ours);
    bool waits = upgrade_state_of(0) == LADDER_AGREEING;
    deliver_record(3, &ours);
    return waits && upgrade_state_of(0) == LADDER_LAUNCHED;
}

static bool a_genesis_needs_two_thirds(void)
{
    begin_fork_until_genesis(4);
    return launches_only_with_two_thirds();
}

/* Three of seven have proven the attempt with a different genesis. Agent 0 does not launch its
 * own, although the rest report it too. */
static bool a_proven_genesis_is_the_right_one(void)
{
    begin_fork_until_genesis(7);
    struct roll_record ours = ladder_record(&w.hosts[0].ladder), proven = ours;
    proven.word = ROLL_PROVEN;
    proven.seen = height_at(LAST_BLOCK + 1 + w.setup->trial);
    struct roll_record other = proven;
    memset(other.genesis, 9, HASH_SIZE);
    for (uint32_t i = 1; i <= 3; i++)
        deliver_record(i, &other);
    for (uint32_t i = 4; i <= 6; i++)
        deliver_record(i, &ours);
    bool waits = w.hosts[0].ladder.memory.over && upgrade_state_of(0) == LADDER_AGREEING;
    for (uint32_t i = 1; i <= 3; i++)
        deliver_record(i, &proven);
    return waits && upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* After the middle of the trial the agent reports no STALLED, and once the attempt is proven it
 * ignores statements against it. */
static bool what_is_proven_stays(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    for (int block = 0; block < 5; block++)
        world_blocks(&w);
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
    bool silent = !w.hosts[0].ladder.memory.stalled;
    struct roll_record proven = ladder_record(&w.hosts[1].ladder);
    proven.seen = height_at(LAST_BLOCK + 1 + setup.trial);
    deliver_record(1, &proven);
    deliver_record(2, &proven);
    deliver_statements(1, 3, 1, 1);
    return silent && upgrade_state_of(0) == LADDER_ENROLLED;
}

/* A restarted agent that has heard no one yet does not conclude that agents are few and launch
 * alone. */
static bool a_restart_makes_nobody_few(void)
{
    begin_fork_until_genesis(4);
    world_act(&w, &(struct world_action){.act = ACT_CRASH, .who = 0});
    world_act(&w, &(struct world_action){.act = ACT_TIME, .who = 0});
    return upgrade_state_of(0) == LADDER_AGREEING;
}

/* When final statements make agent 0 leave, it stops its node first, so that nothing is signed
 * after its own statement. */
static bool a_node_stops_before_it_is_judged(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    deliver_statements(1, 3, 0, 1);
    bool stops = upgrade_state_of(0) == LADDER_STOPPING;
    world_act(&w, &(struct world_action){.act = ACT_WORK, .who = 0});
    return stops && !w.hosts[0].up;
}

/* The old binary skips the plan at heights where agent 0 has signed with the new one, so agent 0
 * must not join. */
static bool who_has_signed_is_barred(void)
{
    static const struct world_setup setup = {.kind = LADDER_SWITCH_SKIP, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    world_act(&w, &(struct world_action){.act = ACT_VOTE, .who = 0});
    deliver_statements(1, 3, 1, 0);
    finish_host_work(0);
    return upgrade_state_of(0) == LADDER_BARRED && w.hosts[0].ladder.memory.attempt == 1;
}

/* --- attempts --- */

/* After leaving, agent 0 begins the next attempt only when two thirds have left too, and builds
 * its own data for it. */
static bool the_next_needs_a_certificate(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    deliver_statements(1, 3, 0, 1);
    finish_host_work(0);
    bool waits = upgrade_state_of(0) == LADDER_FAILED;
    deliver_statements(1, 2, 1, 0);
    return waits && upgrade_state_of(0) == LADDER_BUILDING && w.hosts[0].build;
}

/* The genesis of a rollback needs two thirds, as the new one did. */
static bool a_genesis_of_before_needs_two_thirds(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    deliver_statements(1, 3, 1, 0);
    finish_host_work(0);
    return w.hosts[0].ladder.memory.attempt == 1 && launches_only_with_two_thirds();
}

static bool half_a_trial_proves_nothing(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    for (int block = 0; block < 6; block++)
        world_blocks(&w);
    world_gossip(&w);
    return upgrade_state_of(0) == LADDER_ENROLLED && !w.hosts[0].ladder.memory.over;
}

/* --- launch --- */

/* Returns the record of a validator that has begun an attempt after a different last block than
 * the hosts have. */
static struct roll_record record_with_other_last_block(void)
{
    struct roll_record record = {.word = ROLL_BUILDING, .last = {LAST_BLOCK}};
    memset(record.last_hash, 9, HASH_SIZE);
    return record;
}

/* Advances the clock, and sends LADDER_TIME to one agent. */
static void advance_time(uint32_t who, int64_t ms)
{
    w.now.ms += ms;
    world_step(&w, who, (struct ladder_event){.kind = LADDER_TIME});
}

/* A block that the old binary executes slowly is not taken for the halt. */
static bool a_slow_block_is_no_halt(void)
{
    static const struct world_setup setup = {.kind = LADDER_SWITCH, .count = 4, .trial = 8};
    world_plan(&w, &setup);
    world_step(&w, 0,
               (struct ladder_event){.kind = LADDER_NODE,
                                     .node = {.stored = {LAST_BLOCK - 1},
                                              .applied = {LAST_BLOCK - 2},
                                              .time = {DUE_MS - 1},
                                              .hash = {6}}});
    advance_time(0, MINUTE_MS);
    return upgrade_state_of(0) == LADDER_READY;
}

static bool a_last_block_needs_two_thirds(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    struct roll_record other = record_with_other_last_block();
    world_plan(&w, &setup);
    world_gossip(&w);
    advance_time(0, MINUTE_MS);
    other.word = ROLL_HALTED;
    deliver_record(1, &other);
    struct roll_record ours = ladder_record(&w.hosts[0].ladder);
    deliver_record(2, &ours);
    deliver_record(3, &other);
    return upgrade_state_of(0) == LADDER_HALTED;
}

/* Agent 0 lacks the block from which the others continue. It borrows their data once more than a
 * third report that block, but not on one report. */
static bool who_is_behind_borrows(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    struct roll_record other = record_with_other_last_block();
    world_plan(&w, &setup);
    world_step(&w, 0,
               (struct ladder_event){.kind = LADDER_NODE,
                                     .node = {.stored = {LAST_BLOCK - 9},
                                              .applied = {LAST_BLOCK - 9},
                                              .time = {0},
                                              .hash = {7}}});
    deliver_record(1, &other);
    advance_time(0, 2 * MINUTE_MS);
    bool alone = upgrade_state_of(0) == LADDER_READY;
    deliver_record(2, &other);
    deliver_record(3, &other);
    advance_time(0, 2 * MINUTE_MS);
    return alone && upgrade_state_of(0) == LADDER_STOPPING && w.hosts[0].ladder.memory.borrow;
}

/* Agent 0 has lost its journal while its node makes the blocks of an attempt. It leaves the node
 * running if that attempt is proven. */
static bool who_forgets_what_is_proven_runs_on(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK_ID, .count = 4, .trial = 8};
    struct roll_record proven = record_with_other_last_block();
    proven.word = ROLL_PROVEN;
    proven.seen = height_at(1 + setup.trial);
    world_plan(&w, &setup);
    world_step(
        &w, 0,
        (struct ladder_event){.kind = LADDER_NODE,
                              .node = {.stored = {5}, .applied = {5}, .time = {0}, .hash = {7}}});
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_BLOCK, .block = {0, {5}}});
    deliver_record(1, &proven);
    deliver_record(2, &proven);
    advance_time(0, 2 * MINUTE_MS);
    advance_time(0, 2 * MINUTE_MS);
    bool alone = upgrade_state_of(0) == LADDER_READY;
    /* This must not carry over to the next upgrade. */
    struct ladder_plan next = w.hosts[0].ladder.memory.plan;
    next.id[0]++;
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_PLAN, .plan = {true, next}});
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_PREPARED, .ok = true});
    advance_time(0, 2 * MINUTE_MS);
    advance_time(0, 2 * MINUTE_MS);
    return alone && upgrade_state_of(0) == LADDER_STOPPING;
}

/* Halts four validators of which two agents are heard, and lets agent 0 build its genesis. */
static void begin_fork_with_two_agents(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_plan(&w, &setup);
    w.now.ms += MINUTE_MS;
    world_step(&w, 1, (struct ladder_event){.kind = LADDER_TIME});
    struct roll_record halted = ladder_record(&w.hosts[1].ladder);
    deliver_record(1, &halted);
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_TIME});
    finish_host_work(0);
}

/* If agents hold too little power, agent 0 launches its genesis after waiting for the others for
 * a minute. */
static bool few_agents_wait_a_minute(void)
{
    begin_fork_with_two_agents();
    bool waits = upgrade_state_of(0) == LADDER_AGREEING;
    advance_time(0, 2 * MINUTE_MS);
    return waits && upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* If two genesis hashes have equal power, agent 0 launches only after the operator's trust
 * command. */
static bool a_tie_is_for_the_operator(void)
{
    begin_fork_with_two_agents();
    struct roll_record other = ladder_record(&w.hosts[0].ladder);
    memset(other.genesis, 9, HASH_SIZE);
    deliver_record(1, &other);
    advance_time(0, 2 * MINUTE_MS);
    bool waits = upgrade_state_of(0) == LADDER_AGREEING;
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_TRUST});
    return waits && upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* An upgrade that keeps its data launches without an agreement on a genesis. */
static bool a_switch_waits_for_nobody(void)
{
    static const struct world_setup setup = {.kind = LADDER_SWITCH, .count = 4, .trial = 8};
    world_plan(&w, &setup);
    w.now.ms += MINUTE_MS;
    for (uint32_t i = 0; i < setup.count; i++)
        world_step(&w, i, (struct ladder_event){.kind = LADDER_TIME});
    world_gossip(&w);
    finish_host_work(0);
    return upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* Signatures under the old chain ID do not bar a validator under a new one. */
static bool a_new_id_was_never_signed(void)
{
    static const struct world_setup setup = {.kind = LADDER_FORK_ID, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    return upgrade_state_of(0) == LADDER_LAUNCHED && w.hosts[0].ladder.memory.attempt == 0;
}

/* A barred validator joins once more than a third have the block that it signed last. */
static bool the_barred_join(void)
{
    bool barred = who_has_signed_is_barred();
    struct roll_record past = ladder_record(&w.hosts[0].ladder);
    past.word = ROLL_ENROLLED;
    past.seen = height_at(LAST_BLOCK + 1);
    deliver_record(1, &past);
    deliver_record(2, &past);
    return barred && upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* Returns whether agent 0 reports STALLED. */
static bool reports_stalled(void)
{
    return w.hosts[0].ladder.memory.stalled;
}

/* Agent 0 reports STALLED at once if more than a third are barred. */
static bool a_third_that_is_barred_is_enough(void)
{
    static const struct world_setup setup = {.kind = LADDER_SWITCH, .count = 4, .trial = 8};
    world_begin(&w, &setup);
    struct roll_record barred = ladder_record(&w.hosts[0].ladder);
    barred.word = ROLL_BARRED;
    deliver_record(1, &barred);
    bool before = reports_stalled();
    deliver_record(2, &barred);
    return !before && reports_stalled();
}

/* --- verdict --- */

static const struct world_setup hasty = {
    .kind = LADDER_FORK, .count = 4, .trial = 8, .enrolment_ms = MINUTE_MS};

/* The wait for a block starts at the node's first answer and lasts at least five minutes. A
 * block withdraws STALLED. */
static bool a_start_takes_its_time(void)
{
    world_begin(&w, &hasty);
    w.hosts[0].ladder.memory.answered = false; /* the node is still replaying */
    w.now.ms += 4 * MINUTE_MS;
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_ANSWERED});
    advance_time(0, 4 * MINUTE_MS);
    bool early = reports_stalled();
    advance_time(0, 2 * MINUTE_MS);
    bool due = reports_stalled();
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_BLOCK, .block = {0, {LAST_BLOCK + 1}}});
    return !early && due && !reports_stalled();
}

/* Agent 0 reports STALLED at the third exit of its node in a row. */
static bool three_ends_are_enough(void)
{
    world_begin(&w, &hasty);
    for (int end = 1; end < 3; end++)
        world_step(&w, 0, (struct ladder_event){.kind = LADDER_ENDED});
    bool early = reports_stalled();
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_ENDED});
    return !early && reports_stalled();
}

/* No time makes an agent call for a return that would lose funds, but its operator's consent does
 * at once. After a fork, those funds are gone in any case. */
static bool funds_need_consent(void)
{
    static const struct world_setup of_switch = {.kind = LADDER_SWITCH, .count = 4, .trial = 8};
    static const struct world_setup of_fork = {.kind = LADDER_FORK, .count = 4, .trial = 8};
    world_begin(&w, &of_switch);
    w.policy.guards_funds = true;
    advance_time(0, 600 * MINUTE_MS);
    bool waits = !reports_stalled();
    w.policy.guards_funds = false;
    advance_time(0, 1);
    bool calls = reports_stalled();
    world_begin(&w, &of_fork);
    w.policy.guards_funds = true;
    advance_time(0, 600 * MINUTE_MS);
    return waits && calls && reports_stalled();
}

/* An agent that cannot read its signing state never reports STALLED. */
static bool the_blind_say_nothing(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .blind = 1};
    world_begin(&w, &setup);
    advance_time(0, 60 * MINUTE_MS);
    return upgrade_state_of(0) == LADDER_LAUNCHED && !reports_stalled();
}

/* The operator's give-up makes the agent report STALLED, but does not stop its node. */
static bool an_operator_is_one_voice(void)
{
    world_begin(&w, &hasty);
    world_step(&w, 0, (struct ladder_event){.kind = LADDER_OPERATOR, .command = LADDER_GIVE_UP});
    return reports_stalled() && upgrade_state_of(0) == LADDER_LAUNCHED;
}

/* After a lost journal, agent 0 learns its own final statement back from the others. */
static bool a_lost_journal_takes_nothing_back(void)
{
    world_begin(&w, &hasty);
    world_act(&w, &(struct world_action){.act = ACT_FORGET, .who = 0});
    deliver_statements(0, 0, 1, 0);
    return w.hosts[0].ladder.memory.left == 1;
}

/* Agent 0's node has helped to prove the attempt while the journal was lost, so the agent must
 * not leave that attempt. */
static bool what_is_signed_meanwhile_counts(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    struct roll_record launched = ladder_record(&w.hosts[1].ladder);
    world_act(&w, &(struct world_action){.act = ACT_FORGET, .who = 0});
    for (uint32_t place = 0; place <= setup.trial; place++)
        world_blocks(&w);
    for (uint32_t i = 1; i < setup.count; i++)
        deliver_record(i, &launched);
    advance_time(0, 2 * MINUTE_MS);
    while (upgrade_state_of(0) == LADDER_STOPPING)
        world_work(&w, 0);
    bool finds_back = upgrade_state_of(0) == LADDER_BUILDING;
    deliver_statements(1, 3, 0, 1);
    finish_host_work(0);
    return finds_back && w.hosts[0].ladder.memory.left == 0;
}

/* An agent that has seen blocks of the attempt still follows a certificate against it. */
static bool who_has_enrolled_follows(void)
{
    static const struct world_setup setup = {
        .kind = LADDER_FORK, .count = 4, .trial = 8, .works = ~UINT64_C(0)};
    world_begin(&w, &setup);
    world_blocks(&w);
    bool enrolled = upgrade_state_of(0) == LADDER_ENROLLED;
    deliver_statements(1, 3, 1, 0);
    return enrolled && upgrade_state_of(0) == LADDER_STOPPING;
}

/* One validator's claim to have the proving block does not make the attempt final. */
static bool one_proves_nothing(void)
{
    world_begin(&w, &hasty);
    struct roll_record proven = ladder_record(&w.hosts[1].ladder);
    proven.seen = height_at(UINT64_MAX);
    deliver_record(1, &proven);
    return !w.hosts[0].ladder.memory.over;
}

bool scenes_hold(void)
{
    static const struct {
        const char *name;
        bool (*play)(void);
    } scenes[] = {
        {"slow exports are waited for", slow_exports_are_waited_for},
        {"more than half is not enough", more_than_half_is_not_enough},
        {"agents are not all", agents_are_not_all},
        {"what is final stays", what_is_final_stays},
        {"a genesis needs two thirds", a_genesis_needs_two_thirds},
        {"a proven genesis is the right one", a_proven_genesis_is_the_right_one},
        {"what is proven stays", what_is_proven_stays},
        {"a restart makes nobody few", a_restart_makes_nobody_few},
        {"a node stops before it is judged", a_node_stops_before_it_is_judged},
        {"who has signed is barred", who_has_signed_is_barred},
        {"the next needs a certificate", the_next_needs_a_certificate},
        {"a genesis of before needs two thirds", a_genesis_of_before_needs_two_thirds},
        {"half a trial proves nothing", half_a_trial_proves_nothing},
        {"a slow block is no halt", a_slow_block_is_no_halt},
        {"a last block needs two thirds", a_last_block_needs_two_thirds},
        {"who is behind borrows", who_is_behind_borrows},
        {"who forgets what is proven runs on", who_forgets_what_is_proven_runs_on},
        {"few agents wait a minute", few_agents_wait_a_minute},
        {"a tie is for the operator", a_tie_is_for_the_operator},
        {"a switch waits for nobody", a_switch_waits_for_nobody},
        {"a new id was never signed", a_new_id_was_never_signed},
        {"the barred join", the_barred_join},
        {"a third that is barred is enough", a_third_that_is_barred_is_enough},
        {"a start takes its time", a_start_takes_its_time},
        {"three ends are enough", three_ends_are_enough},
        {"funds need consent", funds_need_consent},
        {"the blind say nothing", the_blind_say_nothing},
        {"an operator is one voice", an_operator_is_one_voice},
        {"a lost journal takes nothing back", a_lost_journal_takes_nothing_back},
        {"what is signed meanwhile counts", what_is_signed_meanwhile_counts},
        {"who has enrolled follows", who_has_enrolled_follows},
        {"one proves nothing", one_proves_nothing},
    };
    bool good = true;
    for (size_t i = 0; i < 2 * (sizeof scenes / sizeof *scenes); i++) {
        w.by_time = i % 2; /* each runs with a plan by height and by time */
        bool holds = scenes[i / 2].play() && !w.broken;
        if (!holds)
            printf("VIOLATION in the scene: %s\n", scenes[i / 2].name);
        good &= holds;
    }
    return good;
}
