/* Upgrades: what is missing days before, the halt, and how it ends. */
#include "tests/node/nights.h"

#include <stdlib.h>
#include <string.h>

#define DAY_MS (24 * 60 * MINUTE_MS)

static struct chain_ballot ballot;

static void a_vote_is_open(void)
{
    ballot.plan = (struct query_plan){.present = true, .name = "v2", .proposal = 7};
    ballot.plan.upgrade_time_s = (night.chain.now.ms + 3 * DAY_MS) / 1000;
    struct chain_ballot *list = calloc(1, sizeof *list);
    *list = ballot;
    night.facts->ballots = list;
    night.facts->ballot_count = 1;
}

/* The upgrade has been voted for, and somebody proposes to call it off. */
static void it_may_be_called_off(void)
{
    a_vote_is_open();
    night.facts->ballot_count = 0;
    night.facts->cancel_count = 1;
}

static void we_vote(void)
{
    free(night.facts->ballots);
    night.facts->ballots = NULL;
    night.facts->ballot_count = night.facts->cancel_count = 0;
}

static void ready_says(enum ready_state state, const char *text)
{
    night.ready = state;
    night.ready_text = text;
}

static void no_room_for_the_backup(void)
{
    ready_says(READY_UNFIT, "there is no room for the backup in /backup: 12 GB are free, and 40 "
                            "GB are needed");
    night_plan(LADDER_PREPARING, 3 * DAY_MS);
}

static void everybody_says(enum roll_word word)
{
    struct halt_voices *voices = &night.agent->upgrade->halt.voices;
    for (uint32_t i = 0; i < voices->roll.count; i++)
        voices->voices[i].record.word = word;
}

static void everybody_is_ready(void)
{
    everybody_says(ROLL_READY);
}

static void the_program_is_missing_an_hour_before(void)
{
    everybody_is_ready();
    ready_says(READY_ABSENT, "no program is there for it: `stagger upgrade prepare --file PATH`");
    night_plan(LADDER_PREPARING, 50 * MINUTE_MS);
}

static void the_halt_finds_no_program(void)
{
    everybody_says(ROLL_HALTED);
    chain_stands();
    ready_says(READY_ABSENT, "no program is there for it: `stagger upgrade prepare --file PATH`");
    night_plan(LADDER_HALTED, 0);
}

static void the_program_comes(void)
{
    ready_says(READY_THERE, "");
}

static void somebody_makes_room(void)
{
    ready_says(READY_THERE, "");
    night_plan(LADDER_READY, 0);
}

static void an_upgrade_is_near(void)
{
    everybody_is_ready();
    night_plan(LADDER_READY, 6 * MINUTE_MS);
    night_pass(6 * MINUTE_MS);
}

static void only_we_are_ready(void)
{
    night_plan(LADDER_READY, 3 * 60 * MINUTE_MS);
}

static void it_waits_for_our_word(void)
{
    everybody_is_ready();
    night.agent->upgrade->halt.asks = true;
    night_plan(LADDER_READY, 3 * DAY_MS);
}

static void we_say_go(void)
{
    night.agent->upgrade->halt.asks = false;
}

static void name_genesis(uint32_t from, uint8_t theirs)
{
    struct halt *halt = &night.agent->upgrade->halt;
    struct roll_record record = {.word = ROLL_WAITING, .attempt = halt->core.memory.attempt};
    memset(record.genesis, theirs, sizeof record.genesis);
    for (uint32_t i = from; i < halt->voices.roll.count; i++)
        halt->voices.voices[i].record = record;
}

static void others_have_another_genesis(void)
{
    chain_stands();
    night_plan(LADDER_AGREEING, 0);
    memset(night.agent->upgrade->halt.core.memory.genesis, 1, HASH_SIZE);
    name_genesis(1, 2);
}

static void they_have_ours(void)
{
    name_genesis(1, 1);
}

/* At a height, as on DCL: the node stands at it, and the program that would go on is not there. */
static void our_program_is_missing(void)
{
    struct upgrade_alone *alone = &night.agent->upgrade->alone;
    ready_says(READY_ABSENT, "noded: there is no such file; put the binary there");
    alone->manages = true;
    alone->plan.height = night.chain.height;
    snprintf(alone->plan.name, sizeof alone->plan.name, "%s", "v2");
    alone->machine.stands = night.chain.now;
    node_hangs();
}

static void it_is_put_there(void)
{
    night.agent->upgrade->alone.machine.stands.ms = 0;
    night.agent->upgrade->alone.plan.height = 0;
    node_goes_on();
}

static void the_halt_finds_few_ready(void)
{
    everybody_says(ROLL_SILENT);
    chain_stands();
    night_plan(LADDER_HALTED, 0);
}

static void the_halt(void)
{
    the_halt_finds_few_ready();
    everybody_says(ROLL_HALTED);
}

static void few_go_for_minutes(void)
{
    the_halt_finds_few_ready();
    night_pass(6 * MINUTE_MS);
}

static void the_new_version_makes_no_blocks(void)
{
    the_halt();
    everybody_says(ROLL_LAUNCHED);
    night_plan(LADDER_LAUNCHED, 0);
    night_pass(MINUTE_MS);
}

static void the_halt_takes_an_hour(void)
{
    the_halt();
    night_pass(60 * MINUTE_MS);
}

static void the_new_chain_is_proven(void)
{
    night.installed = "v2";
    chain_goes_on();
    night_plan(LADDER_ENROLLED, 0);
    night_pass(WORLD_BLOCK_MS);
    night_plan(LADDER_PROVEN, 0);
}

/* Back to the old version, which attempt 1 stands for. */
static void it_is_given_up(void)
{
    struct ladder_memory *m = &night.agent->upgrade->halt.core.memory;
    the_halt();
    m->attempt = 1;
    night_plan(LADDER_BUILDING, 0);
}

static void it_is_called_off(void)
{
    night_plan(LADDER_NONE, 0);
}

/* At a height, with all that it needs. */
static void our_node_is_switched(void)
{
    struct upgrade_alone *alone = &night.agent->upgrade->alone;
    alone->manages = true;
    alone->plan.height = night.chain.height;
    snprintf(alone->plan.name, sizeof alone->plan.name, "%s", "v2");
    alone->machine.stands = night.chain.now;
    chain_stands();
}

static void it_is_switched(void)
{
    it_is_put_there();
    chain_goes_on();
}

static void our_node_ends_at_the_halt(void)
{
    the_halt();
    node_ends();
}

static void it_is_proven_with_our_node(void)
{
    node_returns();
    the_new_chain_is_proven();
}

/* --- the table --- */

const struct night nights_of_upgrade[] = {
    {"a vote is missing", .begins = a_vote_is_open, .ends = we_vote, .whose = CONCERN_UPGRADE,
     .kind = MESSAGE_VOTE, .level = MESSAGE_WARNING, .says = {"has not voted YES"},
     .type = "stagger tx vote --proposal 7 --option yes"},
    {"no room for the backup, three days before", .begins = no_room_for_the_backup,
     .ends = somebody_makes_room, .whose = CONCERN_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_WARNING, .says = {"no room for the backup", "40 GB are needed"}},
    {"an upgrade waits for our word", .begins = it_waits_for_our_word, .ends = we_say_go,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_UNREADY, .level = MESSAGE_WARNING,
     .says = {"upgrade v2 comes in 3d", "will not start here until you confirm it"},
     .type = "stagger upgrade go"},
    {"few others are ready", .begins = only_we_are_ready, .ends = everybody_is_ready,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_FEW_READY, .level = MESSAGE_WARNING,
     .says = {"only 1 of 10 voting power", "with less than 7 the chain will not restart"},
     .type = "stagger upgrade status"},
    {"our program is missing, and the others go on", .begins = our_program_is_missing,
     .ends = it_is_put_there, .whose = CONCERN_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_CRITICAL,
     .says = {"its node is stuck in upgrade v2", "there is no such file"},
     .type = "stagger upgrade prepare --name v2 --file", .never = "the chain stands"},
    {"others have a different genesis", .before = an_upgrade_is_near,
     .begins = others_have_another_genesis, .ends = they_have_ours, .whose = CONCERN_UPGRADE,
     .kind = MESSAGE_DIGEST, .level = MESSAGE_CRITICAL,
     .says = {"has a different genesis for upgrade v2"}, .type = "stagger upgrade retry",
     .then = "upgrade v2 goes as planned"},
    {"too few go over the halt", .before = an_upgrade_is_near, .begins = few_go_for_minutes,
     .ends = the_new_chain_is_proven, .whose = CONCERN_UPGRADE, .kind = MESSAGE_FEW_READY,
     .level = MESSAGE_CRITICAL,
     .says = {"the chain has halted for upgrade v2 as planned, but only 1 of 10", "call "},
     .type = "stagger upgrade status", .never = "goes as planned",
     .then = "You need to do nothing"},
    {"a halt that goes well", .before = an_upgrade_is_near, .begins = the_halt,
     .ends = the_new_chain_is_proven, .whose = CONCERN_UPGRADE, .kind = MESSAGE_HALTED,
     .level = MESSAGE_INFO, .says = {"upgrade v2 goes as planned"},
     .then = "You need to do nothing"},
    {"the new version makes no blocks", .before = an_upgrade_is_near,
     .begins = the_new_version_makes_no_blocks, .ends = the_new_chain_is_proven,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_HALTED, .level = MESSAGE_CRITICAL,
     .says = {"upgrade v2 is stuck", "makes no blocks", "call "}, .type = "stagger upgrade give-up",
     .then = "You need to do nothing", .also = true},
    {"a halt that takes an hour", .before = an_upgrade_is_near, .begins = the_halt_takes_an_hour,
     .ends = the_new_chain_is_proven, .whose = CONCERN_UPGRADE, .kind = MESSAGE_HALTED,
     .level = MESSAGE_WARNING, .says = {"upgrade v2"}, .then = "You need to do nothing",
     .also = true},
    {"the node is stopped for the halt", .before = an_upgrade_is_near,
     .begins = our_node_ends_at_the_halt, .ends = it_is_proven_with_our_node,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_HALTED, .level = MESSAGE_INFO,
     .says = {"upgrade v2"}, .never = "does not answer", .then = "You need to do nothing"},
    {"a vote would call the upgrade off", .begins = it_may_be_called_off, .ends = we_vote,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_VOTE, .level = MESSAGE_WARNING,
     .says = {"would cancel the upgrade v2"}, .type = "stagger tx vote --proposal 7 --option yes"},
    {"the program is missing an hour before", .begins = the_program_is_missing_an_hour_before,
     .ends = somebody_makes_room, .whose = CONCERN_UPGRADE, .kind = MESSAGE_UNREADY,
     .level = MESSAGE_CRITICAL, .says = {"not ready for upgrade v2", "no program"},
     .type = "stagger upgrade prepare --name v2 --file"},
    {"the chain stands for it, and our program is missing", .before = an_upgrade_is_near,
     .begins = the_halt_finds_no_program, .ends = the_program_comes, .whose = CONCERN_UPGRADE,
     .kind = MESSAGE_UNREADY, .level = MESSAGE_CRITICAL,
     .says = {"its node is stuck in upgrade v2", "no program"},
     .type = "stagger upgrade prepare --name v2 --file", .then = "upgrade v2 goes as planned"},
    {"the new version fails, and the old one is tried", .before = an_upgrade_is_near,
     .begins = it_is_given_up, .whose = CONCERN_UPGRADE, .kind = MESSAGE_VERDICT,
     .level = MESSAGE_ERROR, .says = {"upgrade v2 has failed", "returns to the old version"},
     .never = "as planned"},
    {"an upgrade is called off", .before = everybody_is_ready, .begins = it_is_called_off,
     .kind = NOTHING},
    {"our node is switched at a height", .begins = our_node_is_switched, .ends = it_is_switched,
     .whose = CONCERN_UPGRADE, .kind = MESSAGE_HALTED, .level = MESSAGE_INFO,
     .says = {"upgrade v2 goes as planned"}},
    {.name = NULL},
};
