/* The incidents around an upgrade: what is missing days before, the halt, and how it ends. */
#include "tests/node/incidents.h"

#include <stdlib.h>
#include <string.h>

#define DAY_MS (24 * 60 * MINUTE_MS)

static struct chain_ballot ballot;

/* Opens a vote, which we have not cast, on an upgrade that is due in three days. */
static void open_upgrade_vote(void)
{
    ballot.plan = (struct query_plan){.present = true, .name = "v2", .proposal = 7};
    ballot.plan.upgrade_time_s = (night.chain.now.ms + 3 * DAY_MS) / 1000;
    struct chain_ballot *list = calloc(1, sizeof *list);
    *list = ballot;
    night.facts->ballots = list;
    night.facts->ballot_count = 1;
}

/* Opens a vote on a proposal to cancel an upgrade that has been accepted. */
static void open_cancellation_vote(void)
{
    open_upgrade_vote();
    night.facts->ballot_count = 0;
    night.facts->cancel_count = 1;
}

/* Removes the open votes, as if our validator had voted. */
static void clear_open_votes(void)
{
    free(night.facts->ballots);
    night.facts->ballots = NULL;
    night.facts->ballot_count = night.facts->cancel_count = 0;
}

/* Sets what the fake check of the upgrade's binary reports. */
static void set_binary_readiness(enum ready_state state, const char *text)
{
    night.ready = state;
    night.ready_text = text;
}

static void plan_upgrade_without_backup_space(void)
{
    set_binary_readiness(READY_UNFIT,
                         "there is no room for the backup in /backup: 12 GB are free, and 40 "
                         "GB are needed");
    night_set_upgrade(LADDER_PREPARING, 3 * DAY_MS);
}

/* Sets the upgrade state that every validator announces. */
static void set_all_announcements(enum roll_word word)
{
    struct halt_voters *voices = &night.agent->upgrade->halt.voters;
    for (uint32_t i = 0; i < voices->roll.count; i++)
        voices->voices[i].record.word = word;
}

static void make_all_announce_ready(void)
{
    set_all_announcements(ROLL_READY);
}

static void plan_near_upgrade_without_binary(void)
{
    make_all_announce_ready();
    set_binary_readiness(READY_ABSENT, "no program is there for it");
    night_set_upgrade(LADDER_PREPARING, 50 * MINUTE_MS);
}

static void halt_without_binary(void)
{
    set_all_announcements(ROLL_HALTED);
    stop_chain_for_all();
    set_binary_readiness(READY_ABSENT, "no program is there for it");
    night_set_upgrade(LADDER_HALTED, 0);
}

static void make_upgrade_ready(void)
{
    set_binary_readiness(READY_OK, "");
    night_set_upgrade(LADDER_READY, 0);
}

/* Plans an upgrade for which all are ready, and lets the time pass until it is due. */
static void advance_to_planned_upgrade(void)
{
    make_all_announce_ready();
    night_set_upgrade(LADDER_READY, 6 * MINUTE_MS);
    night_advance(6 * MINUTE_MS);
}

static void plan_upgrade_with_others_unready(void)
{
    night_set_upgrade(LADDER_READY, 3 * 60 * MINUTE_MS);
}

static void plan_upgrade_needing_confirmation(void)
{
    make_all_announce_ready();
    night.agent->upgrade->halt.asks = true;
    night_set_upgrade(LADDER_READY, 3 * DAY_MS);
}

static void confirm_upgrade(void)
{
    night.agent->upgrade->halt.asks = false;
}

/* Lets the validators from `from` announce a genesis hash whose bytes are all `theirs`. */
static void announce_genesis_of_others(uint32_t from, uint8_t theirs)
{
    struct halt *halt = &night.agent->upgrade->halt;
    struct roll_record record = {.word = ROLL_WAITING, .attempt = halt->core.memory.attempt};
    memset(record.genesis, theirs, sizeof record.genesis);
    for (uint32_t i = from; i < halt->voters.roll.count; i++)
        halt->voters.voices[i].record = record;
}

/* Halts the chain for the upgrade, with all others announcing a different genesis from ours. */
static void halt_with_different_genesis(void)
{
    stop_chain_for_all();
    night_set_upgrade(LADDER_AGREEING, 0);
    memset(night.agent->upgrade->halt.core.memory.genesis, 1, HASH_SIZE);
    announce_genesis_of_others(1, 2);
}

/* Halts our node at an upgrade's height, as on DCL, while the new binary is missing. */
static void halt_node_at_height_without_binary(void)
{
    struct upgrade_at_height *at_height = &night.agent->upgrade->at_height;
    set_binary_readiness(READY_ABSENT, "noded: there is no such file; put the binary there");
    at_height->manages = true;
    at_height->plan.height = night.chain.height;
    snprintf(at_height->plan.name, sizeof at_height->plan.name, "%s", "v2");
    at_height->machine.stands = night.chain.now;
    hang_our_node();
}

/* Ends the upgrade at a height, and lets our node continue. */
static void finish_upgrade_at_height(void)
{
    night.agent->upgrade->at_height.machine.stands.ms = 0;
    night.agent->upgrade->at_height.plan.height = 0;
    night.agent->node.step = STEP_NONE;
    unhang_our_node();
}

/* Halts the chain for the upgrade, while no other agent announces anything. */
static void halt_with_others_silent(void)
{
    set_all_announcements(ROLL_SILENT);
    stop_chain_for_all();
    night_set_upgrade(LADDER_HALTED, 0);
}

/* Halts the chain for the upgrade. All agents announce that, and ours builds the new data. */
static void halt_for_upgrade(void)
{
    halt_with_others_silent();
    set_all_announcements(ROLL_HALTED);
    night_set_upgrade(LADDER_BUILDING, 0);
}

static void provide_binary(void)
{
    set_binary_readiness(READY_OK, "");
    night_set_upgrade(LADDER_BUILDING, 0);
}

static void make_others_announce_our_genesis(void)
{
    announce_genesis_of_others(1, 1);
    night_set_upgrade(LADDER_BUILDING, 0);
}

/* Halts the chain, and starts the new version on every host. */
static void launch_everywhere(enum ladder_state state)
{
    halt_for_upgrade();
    set_all_announcements(ROLL_LAUNCHED);
    night_set_upgrade(state, 0);
    night.agent->upgrade->halt.kept.placed = 1;
}

static void halt_with_others_silent_for_minutes(void)
{
    halt_with_others_silent();
    night_advance(6 * MINUTE_MS);
}

static void launch_version_without_blocks(void)
{
    launch_everywhere(LADDER_LAUNCHED);
    night_advance(6 * MINUTE_MS);
}

static void stop_after_first_blocks(void)
{
    launch_everywhere(LADDER_ENROLLED);
    night_advance(6 * MINUTE_MS);
}

/* Lets another validator's agent report that it has given the new version up. */
static void let_another_give_up(void)
{
    launch_version_without_blocks();
    night.agent->upgrade->halt.voters.voices[US + 1].record.word = ROLL_STALLED;
}

static void halt_for_half_an_hour(void)
{
    halt_for_upgrade();
    night_advance(30 * MINUTE_MS);
}

static void halt_for_an_hour(void)
{
    halt_for_upgrade();
    night_advance(60 * MINUTE_MS);
}

/* Resumes the chain on the new version, and makes the upgrade final. */
static void complete_upgrade(void)
{
    night.installed = "v2";
    resume_chain_for_all();
    night_set_upgrade(LADDER_ENROLLED, 0);
    night_advance(WORLD_BLOCK_MS);
    night_set_upgrade(LADDER_PROVEN, 0);
}

/* Halts the chain and moves to attempt 1, which is the rollback to the old version. */
static void start_rollback(void)
{
    struct ladder_memory *m = &night.agent->upgrade->halt.core.memory;
    halt_for_upgrade();
    m->attempt = 1;
    night_set_upgrade(LADDER_BUILDING, 0);
}

static void cancel_upgrade(void)
{
    night_set_upgrade(LADDER_NONE, 0);
}

/* Halts the chain at an upgrade's height, where our agent installs the new version. */
static void halt_chain_at_height_with_binary(void)
{
    struct upgrade_at_height *at_height = &night.agent->upgrade->at_height;
    at_height->manages = true;
    at_height->plan.height = night.chain.height;
    snprintf(at_height->plan.name, sizeof at_height->plan.name, "%s", "v2");
    at_height->machine.stands = night.chain.now;
    night.agent->node.step = STEP_REINIT;
    stop_chain_for_all();
}

static void finish_upgrade_at_height_and_resume(void)
{
    finish_upgrade_at_height();
    resume_chain_for_all();
}

static void halt_and_stop_our_node(void)
{
    halt_for_upgrade();
    stop_our_node();
}

static void start_our_node_and_complete_upgrade(void)
{
    start_our_node();
    complete_upgrade();
}

/* --- the table --- */

const struct night nights_of_upgrade[] = {
    {"a vote is missing", .begins = open_upgrade_vote, .ends = clear_open_votes,
     .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_VOTE, .level = MESSAGE_WARNING,
     .says = {"has not voted YES"}, .remedy = "stagger tx vote --proposal 7 --option yes"},
    {"no room for the backup, three days before", .begins = plan_upgrade_without_backup_space,
     .ends = make_upgrade_ready, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_WARNING, .says = {"no room for the backup", "40 GB are needed"}},
    {"an upgrade waits for our word", .begins = plan_upgrade_needing_confirmation,
     .ends = confirm_upgrade, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_WARNING, .says = {"comes in 3d", "will not start here until you confirm it"},
     .remedy = "stagger upgrade go"},
    {"few others are ready", .begins = plan_upgrade_with_others_unready,
     .ends = make_all_announce_ready, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_FEW_READY,
     .level = MESSAGE_WARNING,
     .says = {"it is not known whether", "1 of 10 validators is ready, and 7 are needed"},
     .remedy = "stagger upgrade status"},
    {"our program is missing, and the others go on", .begins = halt_node_at_height_without_binary,
     .ends = finish_upgrade_at_height, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_CRITICAL,
     .says = {"its node is stuck in upgrade v2", "there is no such file"},
     .remedy = "stagger upgrade prepare --name v2 --file", .never = "the chain stands"},
    {"others have a different genesis", .before = advance_to_planned_upgrade,
     .begins = halt_with_different_genesis, .ends = make_others_announce_our_genesis,
     .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_DIGEST, .level = MESSAGE_CRITICAL,
     .says = {"the validators disagree after upgrade v2", "a different genesis was built by 9"},
     .remedy = "stagger upgrade retry", .then = "upgrade v2 goes as planned"},
    {"too few go over the halt", .before = advance_to_planned_upgrade,
     .begins = halt_with_others_silent_for_minutes, .ends = complete_upgrade,
     .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_FEW_READY, .level = MESSAGE_CRITICAL,
     .says = {"upgrade v2 waits for more validators", "only 1 of 10", "call "},
     .remedy = "stagger upgrade status", .never = "goes as planned",
     .then = "You need to do nothing"},
    {"a halt that goes well", .before = advance_to_planned_upgrade, .begins = halt_for_upgrade,
     .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_HALTED,
     .level = MESSAGE_INFO, .says = {"upgrade v2 goes as planned"},
     .then = "You need to do nothing"},
    {"the new version makes no blocks", .before = advance_to_planned_upgrade,
     .begins = launch_version_without_blocks, .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL,
     .says = {"the agent cannot tell why upgrade v2 has no new block"}, .remedy = "journalctl",
     .never = "give-up", .then = "You need to do nothing", .allows_more = true},
    {"another agent gives the new version up", .before = advance_to_planned_upgrade,
     .begins = let_another_give_up, .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL, .says = {"other agents report the same"},
     .remedy = "stagger upgrade give-up", .then = "You need to do nothing", .allows_more = true},
    {"the new version stops after its first blocks", .before = advance_to_planned_upgrade,
     .begins = stop_after_first_blocks, .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL,
     .says = {"the agent cannot tell why upgrade v2 has no new block"}, .remedy = "journalctl",
     .then = "You need to do nothing", .allows_more = true},
    {"a halt that takes an hour", .before = advance_to_planned_upgrade, .begins = halt_for_an_hour,
     .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_HALTED,
     .level = MESSAGE_CRITICAL, .says = {"upgrade v2 takes long"}, .then = "You need to do nothing",
     .allows_more = true},
    {"a halt that takes half an hour", .before = advance_to_planned_upgrade,
     .begins = halt_for_half_an_hour, .ends = complete_upgrade, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_HALTED, .level = MESSAGE_WARNING, .says = {"upgrade v2 takes long"},
     .then = "You need to do nothing", .allows_more = true},
    {"the node is stopped for the halt", .before = advance_to_planned_upgrade,
     .begins = halt_and_stop_our_node, .ends = start_our_node_and_complete_upgrade,
     .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_HALTED, .level = MESSAGE_INFO,
     .says = {"upgrade v2"}, .never = "does not answer", .then = "You need to do nothing"},
    {"a vote would call the upgrade off", .begins = open_cancellation_vote,
     .ends = clear_open_votes, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_VOTE,
     .level = MESSAGE_WARNING, .says = {"would cancel the upgrade v2"},
     .remedy = "stagger tx vote --proposal 7 --option yes"},
    {"the program is missing an hour before", .begins = plan_near_upgrade_without_binary,
     .ends = make_upgrade_ready, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_CRITICAL, .says = {"not ready for upgrade v2", "no program"},
     .remedy = "stagger upgrade prepare --name v2 --file"},
    {"the chain stands for it, and our program is missing", .before = advance_to_planned_upgrade,
     .begins = halt_without_binary, .ends = provide_binary, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_UNREADY, .level = MESSAGE_CRITICAL,
     .says = {"its node is stuck in upgrade v2", "no program"},
     .remedy = "stagger upgrade prepare --name v2 --file", .then = "upgrade v2 goes as planned"},
    {"the new version fails, and the old one is tried", .before = advance_to_planned_upgrade,
     .begins = start_rollback, .whose = PROBLEM_OF_UPGRADE, .kind = MESSAGE_VERDICT,
     .level = MESSAGE_ERROR, .says = {"upgrade v2 has failed", "returns to the old version"},
     .never = "as planned"},
    {"an upgrade is called off", .before = make_all_announce_ready, .begins = cancel_upgrade,
     .kind = NOTHING},
    {"our node is switched at a height", .begins = halt_chain_at_height_with_binary,
     .ends = finish_upgrade_at_height_and_resume, .whose = PROBLEM_OF_UPGRADE,
     .kind = MESSAGE_HALTED, .level = MESSAGE_INFO, .says = {"upgrade v2 goes as planned"}},
    {.name = NULL},
};
