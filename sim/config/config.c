#include "sim/config/config.h"

#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "proto/base/value.h"
#include "proto/chain/chain.h"
#include "sim/config/values.h"

#define FIELD(field)                                                                               \
    .offset = offsetof(struct sim_config, field), .size = sizeof(((struct sim_config *)0)->field)
#define WORDS(...)                                                                                 \
    (const char *const[])                                                                          \
    {                                                                                              \
        __VA_ARGS__, NULL                                                                          \
    }
#define DAY_MS 86400000
#define AMOUNT_MAX 1000000 /* of validators or power in one vote or cap */

static_assert(sizeof(enum strategy) == sizeof(uint32_t), "words are stored as 32 bits");
static_assert(sizeof(enum chain_kind) == sizeof(uint32_t), "words are stored as 32 bits");
static_assert(sizeof(enum upgrade_kind) == sizeof(uint32_t), "words are stored as 32 bits");
static_assert(sizeof(enum draw_order) == sizeof(uint32_t), "words are stored as 32 bits");

/* Kinds beside those of proto/base/value.h. */
enum {
    KIND_FILE = VALUE_KIND_COUNT, /* a name that fits into its array */
    KIND_SPREAD,                  /* a duration of each host */
    KIND_OTHER,                   /* `set` reads it, `expected` says what it reads */
};

/* Restarts by agents on a chain with pauses, and their charter, which a central coordinator uses too. */
#define OF_CHARTER (OF_TURNS | OF_PAUSES | NOT_COSMOS_TURNS)
#define OF_CORE (OF_CHARTER | OF_AGENTS)

struct entry {
    struct config_key key;
    uint32_t of;   /* bits of enum config_scope */
    uint32_t list; /* its bit of enum config_list, if it also takes names */
    uint32_t kind;
    size_t offset, size;      /* of its field */
    uint64_t low, high;       /* inclusive */
    const char *const *words; /* of a choice; beside numbers, what stands for those of `meant` */
    int64_t meant[2];
    bool (*set)(struct sim_config *config, const char *value, char error[CONFIG_ERROR_MAX]);
    const char *expected;
};

static const char *const strategy_words[] = {"draw",     "all-at-once", "random-delay",
                                             "one-lock", "central",     "omniscient",
                                             "chat",     "cosmovisor",  NULL};
static const char *const upgrade_words[] = {"off",     "switch", "switch-skip", "fork",
                                            "fork-id", "any",    NULL};

/* clang-format off */
static const struct entry table[] = {
    {.key = {"genesis", "FILE", "genesis.json", SECTION_WORLD, PAIR_NETWORK, false,
             "simulate this network: a genesis, an answer of /validators or `query staking "
             "validators`, or a table of voting powers; synthetic: an invented one with 400 "
             "records, 263 of them active"},
     .kind = KIND_FILE, FIELD(genesis)},
    {.key = {"power-column", "TITLE|N", "Stake", SECTION_WORLD, PAIR_NONE, false,
             "the table's column with the voting power, by its title or its number from 1 "
             "(default: what the titles suggest)"},
     .kind = KIND_FILE, FIELD(power_column), .of = OF_TABLES},
    {.key = {"decimal-mark", "point|comma", "point", SECTION_WORLD, PAIR_NONE, false,
             "what comes before the decimals in the table: with point, 950.125 is less than "
             "1200 (default: what its numbers show)"},
     .kind = VALUE_CHOICE, FIELD(decimal_mark), .words = WORDS("auto", "point", "comma"),
     .of = OF_TABLES},
    {.key = {"node", "URL", "http://localhost:26657", SECTION_WORLD, PAIR_NETWORK, true,
             "simulate the network of this node, as it is now"},
     .kind = KIND_OTHER, .set = config_set_node, .expected = "the address of an RPC with its port"},
    {.key = {"network", "NAME", "hub", SECTION_WORLD, PAIR_NETWORK, false,
             "a network with the voting powers of a known Cosmos chain: hub, osmosis, "
             "celestia, dydx or sei; equal gives all validators the same power"},
     .kind = VALUE_CHOICE, FIELD(network),
     .words = WORDS("hub", "osmosis", "celestia", "dydx", "sei", "equal")},
    {.key = {"validators", "N", "100", SECTION_WORLD, PAIR_NETWORK, false,
             "if no other network is given: an invented one with N validators in the set (default 100)"},
     .kind = VALUE_WHOLE, FIELD(validators), .low = 1, .high = VIEW_VALIDATORS_MAX},
    {.key = {"chain", CHAIN_CHOICE, "cosmos", SECTION_WORLD, PAIR_NONE, false,
             "whose rules to use (default: those that the genesis or the powers suggest, or "
             "kira)"},
     .kind = VALUE_CHOICE, FIELD(chain), .words = chain_names},
    {.key = {"slashing", "WINDOW,SHARE", "10000,5%", SECTION_WORLD, PAIR_NONE, false,
             "a Cosmos chain jails a validator that signs less than this share of so many "
             "blocks (default: from the node, the genesis or the known chain)"},
     .kind = KIND_OTHER, .set = config_set_slashing, .of = OF_COSMOS,
     .expected = "the chain's signed_blocks_window and min_signed_per_window, with a comma between them"},
    {.key = {"min-validators", "M", "67", SECTION_WORLD, PAIR_NONE, false,
             "the chain's min_validators (default: from the genesis, or 2/3 + 1)"},
     .kind = VALUE_WHOLE, FIELD(min_validators), .low = 1, .high = AMOUNT_MAX, .of = OF_CHARTER,
     .words = WORDS("default")},
    {.key = {"seats", "N|all", "60", SECTION_WORLD, PAIR_NONE, false,
             "KIRA: validators that have a seat at the start; the others have to `claim` "
             "theirs (default all)"},
     .kind = VALUE_WHOLE, FIELD(seats), .low = 1, .high = VIEW_VALIDATORS_MAX, .of = OF_KIRA | NOT_COSMOS_TURNS,
     .words = WORDS("all")},
    {.key = {"floor-fraction", "2/3", "2/3", SECTION_WORLD, PAIR_NONE, false,
             "phi of the charter: this part of the network must stay live (default 2/3)"},
     .kind = VALUE_FRACTION, FIELD(phi_num), .low = 2, .high = 3, .of = OF_CHARTER},
    {.key = {"block-time", "6s", "6s", SECTION_WORLD, PAIR_NONE, false,
             "time between blocks (default: from the node or the known chain, otherwise 6s)"},
     .kind = VALUE_DURATION, FIELD(block_time_ms), .low = 100, .high = 600000},
    {.key = {"empty-blocks", "600s|always", "600s", SECTION_WORLD, PAIR_NONE, false,
             "time between empty blocks (default always: at every block time)"},
     .kind = VALUE_DURATION, FIELD(empty_block_ms), .low = 1000, .high = DAY_MS,
     .words = WORDS("always"),
     .of = OF_CHARTER},
    {.key = {"epoch-blocks", "3", "3", SECTION_WORLD, PAIR_NONE, false,
             "W of the charter: blocks of an epoch (default 3, more with a high latency)"},
     .kind = VALUE_WHOLE, FIELD(epoch_blocks), .low = 2, .high = 114, .of = OF_CHARTER},
    {.key = {"live-blocks", "3", "3", SECTION_WORLD, PAIR_NONE, false,
             "k of the charter: a validator is live if it signed one of the last k blocks "
             "(default 3)"},
     .kind = VALUE_WHOLE, FIELD(live_blocks), .low = 1, .high = 10, .of = OF_CHARTER,
     .words = WORDS("default")},
    {.key = {"round-blocks", "1200", "1200", SECTION_WORLD, PAIR_NONE, false,
             "L of the charter: blocks of a round (default 1200)"},
     .kind = VALUE_WHOLE, FIELD(round_blocks), .low = 40, .high = FOREIGN_BLOCKS - 2,
     .words = WORDS("default"),
     .of = OF_CHARTER},
    {.key = {"joins-max", "8", "8", SECTION_WORLD, PAIR_NONE, false,
             "J of the charter: how often one validator can join in a round (default 8)"},
     .kind = VALUE_WHOLE, FIELD(joins_max), .low = 3, .high = 20, .words = WORDS("default"),
     .of = OF_CORE},
    {.key = {"reference-blocks", "7200", "7200", SECTION_WORLD, PAIR_NONE, false,
             "M of the charter: how many blocks the reference size looks back (default 7200, "
             "or 12 hours)"},
     .kind = VALUE_WHOLE, FIELD(reference_blocks), .low = 80, .high = 1000000,
     .words = WORDS("default"),
     .of = OF_CHARTER},
    {.key = {"reserve", "R", "4", SECTION_WORLD, PAIR_NONE, false,
             "sudden failures to allow for in one epoch (default: a 25th of the set)"},
     .kind = VALUE_WHOLE, FIELD(reserve), .low = 0, .high = AMOUNT_MAX, .of = OF_CHARTER,
     .words = WORDS("default"), .meant = {RESERVE_DEFAULT}},
    {.key = {"order", "long-first|plain", "plain", SECTION_WORLD, PAIR_NONE, false,
             "who is first in the draw (default long-first)"},
     .kind = VALUE_CHOICE, FIELD(order), .words = WORDS("long-first", "plain"),
     .of = OF_CORE},
    {.key = {"ramp", "A,B", "1,2", SECTION_WORLD, PAIR_NONE, false,
             "start with few: A turns at first, and B more for each validator that has "
             "returned (default off)"},
     .kind = KIND_OTHER, .set = config_set_ramp, .of = OF_CORE,
     .expected = "two whole numbers A,B with A from 1 and B from 0 to 131072, or off"},
    {.key = {"guard", NULL, NULL, SECTION_WORLD, PAIR_NONE, false,
             "KIRA: the guard counts active validators, as KIP_54 says, not records"},
     .kind = VALUE_BOOL, FIELD(guard), .of = OF_CHARTER | OF_KIRA},

    {.key = {"agents", "N|all", "50", SECTION_PEOPLE, PAIR_AGENTS, false,
             "validators with an agent that wants a turn (default all)"},
     .kind = VALUE_WHOLE, FIELD(agents), .low = 0, .high = VIEW_VALIDATORS_MAX,
     .words = WORDS("all"), .meant = {-1}},
    {.key = {"no-agent", "SHARE|NAMES|FILE", "0.1", SECTION_PEOPLE, PAIR_AGENTS, false,
             "validators without an agent; a fraction, names with commas between them, or a file "
             "of names (default 0)"},
     .kind = VALUE_PART, FIELD(no_agent), .list = LIST_NO_AGENT,
     .of = OF_SOMEBODY},
    {.key = {"want", "N", "20", SECTION_PEOPLE, PAIR_AGENTS, false, "the same as --agents"},
     .kind = VALUE_WHOLE, FIELD(agents), .low = 1, .high = VIEW_VALIDATORS_MAX},
    {.key = {"people", "TIME|within:TIME|night|day|never", "lognormal:2h,0.5", SECTION_PEOPLE, PAIR_NONE, false,
             "how long an operator without an agent takes to restart or upgrade by hand; night"
             " and day are those of the operator's time zone (default never; in an upgrade "
             "lognormal:2h16m,0.5)"},
     .kind = KIND_OTHER, .set = config_set_people,
     .expected = "a duration from 1s to 7d, lognormal:MEDIAN,SIGMA, within:TIME, night, day or never",
     .of = OF_BY_HAND},
    {.key = {"hours", "FROM-TO|any", "22-6", SECTION_PEOPLE, PAIR_NONE, false,
             "maintenance hours, in each operator's time zone: agents take turns only then "
             "(default any)"},
     .kind = KIND_OTHER, .set = config_set_hours, .expected = "hours of the day such as 22-6 or 22:30-6:00, or any",
     .of = OF_TURNS},
    {.key = {"zones", "ZONE=SHARE,...", "UTC+1=50%,UTC-5=30%,UTC+8", SECTION_PEOPLE, PAIR_NONE, false,
             "the operators' time zones; NAME@ZONE is that of one validator (default: from a "
             "table's column \"time zone\", or evenly around the world)"},
     .kind = KIND_OTHER, .set = config_set_zones, .of = OF_CLOCK,
     .expected = "time zones such as UTC+1, CET or Europe/Berlin, each alone, as ZONE=SHARE or as NAME@ZONE"},
    {.key = {"utc-hour", "HOUR|best", "14:00", SECTION_PEOPLE, PAIR_NONE, false,
             "the time of day in UTC at which the chain halts or the restarts begin; best: try "
             "every hour (default any)"},
     .kind = KIND_OTHER, .set = config_set_utc_hour, .of = OF_CLOCK | OF_ZONES,
     .expected = "a time of day such as 14 or 14:30, best or any"},
    {.key = {"sleep", "FROM-TO|never", "23-7", SECTION_PEOPLE, PAIR_NONE, false,
             "hours of their own day in which operators do nothing by hand (default 23-7 if "
             "their time zones are known, otherwise never)"},
     .kind = KIND_OTHER, .set = config_set_sleep, .of = OF_BY_HAND,
     .expected = "hours of the day such as 23-7 or 22:30-6:00, or never"},
    {.key = {"late", "WHO:TIME", "top1:24h", SECTION_PEOPLE, PAIR_NONE, false,
             "these validators start later than the others; WHO is a name, several with "
             "commas, 3, 3,5,7, top2 (the two heaviest), 2nd (by power) or 10%"},
     .kind = KIND_OTHER, .set = config_set_late, .expected = "WHO:TIME with a time from 1s to 7d"},
    {.key = {"lost", "N|NAMES|FILE", "5", SECTION_PEOPLE, PAIR_NONE, false,
             "validators that are down from the start and never return; a number, names with "
             "commas between them, or a file of names (default 0)"},
     .kind = VALUE_WHOLE, FIELD(lost), .list = LIST_LOST, .low = 0, .high = VIEW_VALIDATORS_MAX},
    {.key = {"reboot", "300s|lognormal:300s,0.4|list:300s,200s|list:@FILE",
             "lognormal:300s,0.4", SECTION_PEOPLE, PAIR_NONE, false,
             "how long a restart takes; on a Cosmos chain a single time is the median of a spread, "
             "and lognormal:300s,0 is exact (default 300s)"},
     .kind = KIND_OTHER, .set = config_set_reboot, .of = OF_TURNS,
     .expected = "a duration from 1s to 7d, lognormal:MEDIAN,SIGMA with a sigma from 0 to 2, "
                 "list:D,D,... or list:@FILE"},
    {.key = {"forecast", "0.2", "0.2", SECTION_PEOPLE, PAIR_NONE, false,
             "relative error of the downtime that agents expect (default 0)"},
     .kind = VALUE_PART, FIELD(forecast), .of = OF_CORE},
    {.key = {"fail", "0.02", "0.02", SECTION_PEOPLE, PAIR_NONE, false,
             "fraction of the restarts that fail (default 0)"},
     .kind = VALUE_PART, FIELD(fail), .of = OF_TURNS},
    {.key = {"bad-version", "0.1", "0.1", SECTION_PEOPLE, PAIR_NONE, false,
             "fraction of the restarts, or of the validators in an upgrade, whose new version exits, "
             "hangs or does not sign; 100% is a broken release; with --then-reboot it is about "
             "the restarts (default 0)"},
     .kind = VALUE_PART, FIELD(bad_version), .of = OF_CHARTER | OR_OF_UPGRADES},
    {.key = {"hostile", "0.05", "0.05", SECTION_PEOPLE, PAIR_NONE, false,
             "fraction of the validators that are hostile (default 0)"},
     .kind = VALUE_PART, FIELD(hostile), .of = OF_MESSAGES | OF_SOMEBODY | NOT_COSMOS_TURNS},
    {.key = {"hostile-kinds", "A,B", "pause,greedy", SECTION_PEOPLE, PAIR_NONE, false,
             "what they do: pause, charter, class, no-show, greedy, gossip, proposer "
             "or all (default all)"},
     .kind = KIND_OTHER, .set = config_set_hostile_kinds,
     .expected = "a list, with commas, of pause, charter, class, no-show, greedy, gossip, "
                 "proposer, or all",
     .of = OF_TURNS | OF_PAUSES | OF_HOSTILE},
    {.key = {"other-charter", "0.1", "0.1", SECTION_PEOPLE, PAIR_NONE, false,
             "fraction of the agents that start with a different charter (default 0)"},
     .kind = VALUE_PART, FIELD(other_charter), .of = OF_CORE},
    {.key = {"freeze", "Z|off|default", "2", SECTION_PEOPLE, PAIR_NONE, false,
             "with so many validators overdue, agents start no turns (default max(2, n/20))"},
     .kind = VALUE_WHOLE, FIELD(freeze), .low = 1, .high = VIEW_VALIDATORS_MAX,
     .words = WORDS("off", "default"), .meant = {COORD_FREEZE_OFF, COORD_FREEZE_DEFAULT},
     .of = OF_CORE},
    {.key = {"max-offline", "K|off", "10", SECTION_PEOPLE, PAIR_NONE, false,
             "each operator's own limit for validators that are out (default off)"},
     .kind = VALUE_WHOLE, FIELD(max_offline), .low = 1, .high = AMOUNT_MAX,
     .words = WORDS("off"),
     .of = OF_CORE},
    {.key = {"own-floor", "F|off", "80", SECTION_PEOPLE, PAIR_NONE, false,
             "each operator's own, higher floor (default off)"},
     .kind = VALUE_WHOLE, FIELD(own_floor), .low = 1, .high = AMOUNT_MAX,
     .words = WORDS("off"),
     .of = OF_CORE},

    {.key = {"loss", "0.1", "0.1", SECTION_NETWORK, PAIR_NONE, false,
             "fraction of the gossip that is lost; 1: all of it (default 0)"},
     .kind = VALUE_PART, FIELD(loss), .of = OF_MESSAGES | NOT_COSMOS_TURNS},
    {.key = {"missing", "N", "10", SECTION_NETWORK, PAIR_NONE, false,
             "cosmos: how many of 1,000 signatures are missing from the commits (default 10)"},
     .kind = VALUE_WHOLE, FIELD(missing), .low = 0, .high = 500, .of = OF_TURNS | OF_COSMOS | OF_AGENTS},
    {.key = {"latency", "80ms", "80ms", SECTION_NETWORK, PAIR_NONE, false,
             "median latency between two hosts, one way (default 80ms)"},
     .kind = VALUE_DURATION, FIELD(latency_ms), .low = 0, .high = 60000, .of = OF_TURNS | OF_PAUSES},
    {.key = {"gossip", "N", "100", SECTION_NETWORK, PAIR_NONE, false,
             "agents whose gossip is simulated frame by frame (default 8); the others hear no "
             "one"},
     .kind = VALUE_WHOLE, FIELD(gossip), .low = 0, .high = GOSSIP_SPEAKERS_MAX,
     .of = OF_CORE},
    {.key = {"faults", "NAME", "mixed", SECTION_NETWORK, PAIR_NONE, false,
             "random faults from a named set; see --list-faults (default none)"},
     .kind = VALUE_CHOICE, FIELD(fault_set), .words = fault_set_names, .of = OF_MESSAGES | NOT_COSMOS_TURNS},

    {.key = {"upgrade", "KIND", "fork", SECTION_UPGRADE, PAIR_NONE, false,
             "simulate an upgrade instead of restarts: switch (a new version continues the "
             "chain), switch-skip (the old version can skip the plan), fork (a new genesis), "
             "fork-id (also a new chain id), any (chosen by the seed)"},
     .kind = VALUE_CHOICE, FIELD(upgrade.kind), .words = upgrade_words},
    {.key = {"halt", "TIME", "1h", SECTION_UPGRADE, PAIR_NONE, false,
             "from the time when the plan appears to the halt (default 1h)"},
     .kind = VALUE_DURATION, FIELD(upgrade.halt_ms), .low = 60000, .high = 7 * (uint64_t)DAY_MS,
     .of = OF_UPGRADES},
    {.key = {"enrolment", "TIME|default|advise", "10m", SECTION_UPGRADE, PAIR_NONE, false,
             "the plan's max_enrolment_duration (default 30m); advise: recommend one, from "
             "many runs"},
     .kind = VALUE_DURATION, FIELD(upgrade.enrolment_ms), .low = 1000, .high = DAY_MS,
     .words = WORDS("default", "advise"), .meant = {0, ENROLMENT_ADVISE},
     .of = OF_UPGRADES | OF_PAUSES | OF_AGENTS},
    {.key = {"no-vote", "SHARE|NAMES|FILE", "0.1", SECTION_UPGRADE, PAIR_NONE, false,
             "validators that have not voted YES, which KIRA pauses at the halt; if one is paused "
             "or jailed already, the chain stops for good; a fraction, names or a file of names "
             "(default: the votes on a genesis's pending plan, or 0)"},
     .kind = VALUE_PART, FIELD(upgrade.no_vote), .list = LIST_NO_VOTE,
     .of = OF_UPGRADES | OF_KIRA | OF_SOMEBODY},
    {.key = {"prepare", "TIME", "lognormal:5m,0.5", SECTION_UPGRADE, PAIR_NONE, false,
             "time to download and verify the new binary (default lognormal:5m,0.5)"},
     .kind = KIND_SPREAD, FIELD(upgrade.prepare), .of = OF_UPGRADES},
    {.key = {"backup", "TIME", "30s", SECTION_UPGRADE, PAIR_NONE, false,
             "time to copy the data at the halt (default lognormal:1m,0.4)"},
     .kind = KIND_SPREAD, FIELD(upgrade.backup), .of = OF_UPGRADES},
    {.key = {"export", "TIME", "lognormal:10m,0.4", SECTION_UPGRADE, PAIR_NONE, false,
             "time to create the genesis (default lognormal:4m,0.4)"},
     .kind = KIND_SPREAD, FIELD(upgrade.export), .of = OF_UPGRADES | OF_FORKS},
    {.key = {"start", "TIME", "10s", SECTION_UPGRADE, PAIR_NONE, false,
             "time until a started node answers (default lognormal:20s,0.3)"},
     .kind = KIND_SPREAD, FIELD(upgrade.start), .of = OF_UPGRADES},
    {.key = {"then-reboot", NULL, NULL, SECTION_UPGRADE, PAIR_NONE, false,
             "after the upgrade, all nodes restart in turns"},
     .kind = VALUE_BOOL, FIELD(upgrade.then_reboot), .of = OF_UPGRADES | OF_AGENTS},

    {.key = {"scenario", "NAME|FILE", "lossy", SECTION_RUN, PAIR_NONE, true,
             "a scenario file, or a built-in scenario from --list-scenarios"},
     .kind = KIND_FILE, FIELD(scenario)},
    {.key = {"seed", "S", "7", SECTION_RUN, PAIR_SEED, false,
             "start of the random numbers; the same seed gives the same run (default 1)"},
     .kind = VALUE_WHOLE, FIELD(seed_first), .low = 0, .high = UINT64_MAX},
    {.key = {"seeds", "A..B", "1..50", SECTION_RUN, PAIR_SEED, true,
             "one run for each of these seeds"},
     .kind = KIND_OTHER, .set = config_set_seeds,
     .expected = "a range A..B of at most 10000000 seeds"},
    {.key = {"runs", "N", "100", SECTION_RUN, PAIR_NONE, true,
             "N runs with consecutive seeds, to see how likely each result is"},
     .kind = VALUE_WHOLE, FIELD(runs), .low = 1, .high = SEEDS_MAX},
    {.key = {"vary", "KEY=A,B,C", "no-agent=0,20%,40%", SECTION_RUN, PAIR_NONE, true,
             "repeat the runs for each of these values; passed twice, for each pair of values; "
             "without --runs, 100 to 400 runs each; put semicolons between values that contain "
             "commas"},
     .kind = KIND_OTHER, .set = config_set_vary, .expected = "KEY=VALUE,VALUE,... with a key of this list"},
    {.key = {"shard", "I/N", "1/8", SECTION_RUN, PAIR_NONE, true,
             "run only every N-th of these seeds, starting with the I-th; --merge combines the"
             " N results"},
     .kind = KIND_OTHER, .set = config_set_shard,
     .expected = "a part I/N with I from 1 to N and N to 10000000"},
    {.key = {"mpi", NULL, NULL, SECTION_RUN, PAIR_NONE, true,
             "distribute these seeds over the processes that mpirun starts"},
     .kind = VALUE_BOOL, FIELD(mpi)},
    {.key = {"jobs", "J", "4", SECTION_RUN, PAIR_NONE, true,
             "how many runs at the same time (default: one for each core)"},
     .kind = VALUE_WHOLE, FIELD(jobs), .low = 1, .high = 1024,
     .of = OF_SEEDS},
    {.key = {"merge", "FILE", "s1.json s2.json", SECTION_RUN, PAIR_NONE, true,
             "instead of a run: combine the results of shards, in this file and all files "
             "after it"},
     .kind = KIND_OTHER, .set = config_set_merge, .expected = "the name of a file of results"},
    {.key = {"strategy", "NAME", "central", SECTION_RUN, PAIR_STRATEGY, false,
             "stagger, all-at-once, random-delay, one-lock, central or omniscient; in an upgrade "
             "stagger, omniscient, chat or cosmovisor; draw is the same as stagger, and is its "
             "name in JSON and CSV (default stagger)"},
     .kind = VALUE_CHOICE, FIELD(strategy), .words = strategy_words},
    {.key = {"compare", NULL, NULL, SECTION_RUN, PAIR_STRATEGY, true,
             "run every strategy on the same network with the same faults; the default for "
             "restarts on an invented Cosmos network"},
     .kind = VALUE_BOOL, FIELD(compare)},
    {.key = {"open", "TIME", "10m", SECTION_RUN, PAIR_NONE, false,
             "agents can act from this time (default: from the first block)"},
     .kind = VALUE_DURATION, FIELD(open_ms), .low = 0, .high = 30 * (uint64_t)DAY_MS,
     .of = OF_TURNS},
    {.key = {"until", "TIME|done", "2h", SECTION_RUN, PAIR_NONE, false,
             "end of the run (default: when all is done)"},
     .kind = VALUE_DURATION, FIELD(until_ms), .low = 1000, .high = 30 * (uint64_t)DAY_MS,
     .words = WORDS("done")},
    {.key = {"long", "TIME", "30m", SECTION_RUN, PAIR_NONE, true,
             "the headline gives the chance of a halt that is longer than this (default 30m)"},
     .kind = VALUE_DURATION, FIELD(long_ms), .low = 1000, .high = 30 * (uint64_t)DAY_MS},
    {.key = {"name", "TEXT", "Osmosis", SECTION_RUN, PAIR_NONE, true,
             "the chain's name on the page (default: its id, or the name of the table's file)"},
     .kind = KIND_FILE, FIELD(name)},

    {.key = {"replay", "URL|FILE", "http://localhost:26657", SECTION_REPLAY, PAIR_NONE, true,
             "a node of the chain, or a file or folder of saved answers; --reboot (default: as on "
             "the chain), --slashing, --seed, --json, --trace, --html and --quiet can be added; "
             "Ctrl-C ends the reading and shows what has been read"},
     .kind = KIND_FILE, FIELD(replay)},
    {.key = {"from", "HEIGHT", "1000", SECTION_REPLAY, PAIR_NONE, true,
             "the first block (default: 1000 before the last one, or all that were saved)"},
     .kind = VALUE_WHOLE, FIELD(from), .low = 1, .high = INT64_MAX},
    {.key = {"to", "HEIGHT", "1600", SECTION_REPLAY, PAIR_NONE, true,
             "the last block (default: the chain's latest, or all that were saved)"},
     .kind = VALUE_WHOLE, FIELD(to), .low = 1, .high = INT64_MAX},
    {.key = {"save", "FILE", "upgrade.json", SECTION_REPLAY, PAIR_NONE, true,
             "save the node's answers, for --replay FILE"},
     .kind = KIND_FILE, FIELD(save)},

    {.key = {"json", "FILE", "results.json", SECTION_OUTPUT, PAIR_NONE, true,
             "write the results to this file, one object on each line; - is standard output"},
     .kind = KIND_FILE, FIELD(json)},
    {.key = {"csv", "FILE", "results.csv", SECTION_OUTPUT, PAIR_NONE, true,
             "write the results as a table for a spreadsheet"},
     .kind = KIND_FILE, FIELD(csv)},
    {.key = {"shrink", "FILE", "small.scn", SECTION_OUTPUT, PAIR_NONE, true,
             "write a small scenario that fails like the first run that fails"},
     .kind = KIND_FILE, FIELD(shrink)},
    {.key = {"trace", "FILE", "trace.jsonl", SECTION_OUTPUT, PAIR_NONE, true,
             "write every event, one object on each line; - is standard output"},
     .kind = KIND_FILE, FIELD(trace)},
    {.key = {"digest", NULL, NULL, SECTION_OUTPUT, PAIR_NONE, true,
             "compute the trace's SHA-256 without writing it"},
     .kind = VALUE_BOOL, FIELD(digest),
     .of = OF_ROWS},
    {.key = {"html", "FILE", "reboot.html", SECTION_OUTPUT, PAIR_NONE, true,
             "write a page with pictures: who was live, who was down and when, the comparison"},
     .kind = KIND_FILE, FIELD(html)},
    {.key = {"quiet", NULL, NULL, SECTION_OUTPUT, PAIR_NONE, true,
             "no progress bar, no table"},
     .kind = VALUE_BOOL, FIELD(quiet)},
};
/* clang-format on */

#define TABLE_COUNT (sizeof table / sizeof table[0])
static_assert(TABLE_COUNT <= KEYS_MAX, "which are given is noted");

void config_default(struct sim_config *config)
{
    *config = (struct sim_config){
        .chain = CHAIN_KIRA,
        .validators = 100,
        .phi_num = 2,
        .phi_den = 3,
        .block_time_ms = 6000,
        .epoch_blocks = 3,
        .reserve = RESERVE_DEFAULT,
        .order = ORDER_LONG_FIRST,
        .agents = -1,
        .reboot = {.kind = DURATION_CONSTANT, .median_ms = 300000},
        .hostile_kinds = HOSTILE_ALL,
        .freeze = COORD_FREEZE_DEFAULT,
        .latency_ms = 80,
        .gossip = GOSSIP_SPEAKERS,
        .upgrade = {.halt_ms = 3600000,
                    .prepare = {DURATION_LOGNORMAL, 300000, 0.5, NULL, 0},
                    .backup = {DURATION_LOGNORMAL, 60000, 0.4, NULL, 0},
                    .export = {DURATION_LOGNORMAL, 240000, 0.4, NULL, 0},
                    .start = {DURATION_LOGNORMAL, 20000, 0.3, NULL, 0}},
        .people = {DURATION_LOGNORMAL, 8160000, 0.5, NULL, 0},
        .missing = 10,
        .long_ms = 1800000,
        .utc_minute = UTC_HOUR_ANY,
        .strategy = STRATEGY_DRAW,
        .seed_first = 1,
    };
}

void config_clear(struct sim_config *config)
{
    free(config->reboot.list_ms);
    free(config->faults);
    free(config->expectations);
    free(config->versions);
    free(config->merge);
    free(config->operators);
    for (size_t i = 0; i < KEYS_MAX; i++)
        free(config->given[i]);
    *config = (struct sim_config){0};
}

const char *upgrade_name(enum upgrade_kind kind)
{
    return upgrade_words[kind];
}

const char *strategy_name(enum strategy strategy)
{
    assert(strategy < STRATEGY_COUNT);
    return strategy_words[strategy];
}

/* Returns the name that results files have for a strategy, which people can also call by the name
 * that they are shown. */
static const char *get_stored_strategy(const char *name)
{
    const char *ours = strategy_words[STRATEGY_DRAW];
    return strcasecmp(name, words_strategy(ours)) == 0 ? ours : name;
}

bool strategy_find(const char *name, enum strategy *strategy)
{
    name = get_stored_strategy(name);
    for (uint32_t i = 0; strategy_words[i]; i++) {
        if (strcmp(strategy_words[i], name) != 0)
            continue;
        *strategy = (enum strategy)i;
        return true;
    }
    return false;
}

const struct config_key *config_key(uint32_t i)
{
    return i < TABLE_COUNT ? &table[i].key : NULL;
}

static const struct entry *entry_find(const char *name)
{
    for (size_t i = 0; i < TABLE_COUNT; i++)
        if (strcasecmp(table[i].key.name, name) == 0)
            return &table[i];
    return NULL;
}

const struct config_key *config_key_find(const char *name)
{
    const struct entry *entry = entry_find(name);
    return entry ? &entry->key : NULL;
}

const char *config_given(const struct sim_config *config, const char *key)
{
    const struct entry *entry = entry_find(key);
    assert(entry);
    return config->given[entry - table];
}

void config_mark_measured(struct sim_config *config, const char *key)
{
    const struct entry *entry = entry_find(key);
    assert(entry);
    config->measured[entry - table] = !config->given[entry - table];
}

uint32_t config_get_scope(const struct config_key *key)
{
    return entry_find(key->name)->of;
}

uint32_t config_get_list(const struct config_key *key)
{
    return entry_find(key->name)->list;
}

const char *config_foreign(const struct sim_config *config)
{
    for (size_t i = 0; i < TABLE_COUNT; i++)
        if (config->given[i] && (table[i].of & NOT_COSMOS_TURNS))
            return table[i].key.name;
    return NULL;
}

static struct value_rule rule_of(const struct entry *entry)
{
    return (struct value_rule){(enum value_kind)entry->kind, entry->low, entry->high, entry->words};
}

void config_expected(const struct config_key *key, char expected[CONFIG_ERROR_MAX])
{
    const struct entry *entry = entry_find(key->name);
    assert(entry);
    const struct value_rule rule = rule_of(entry);
    if (entry->kind < VALUE_KIND_COUNT)
        value_expected(&rule, expected);
    else if (entry->kind == KIND_FILE)
        snprintf(expected, CONFIG_ERROR_MAX, "a name of 1 to %zu characters", entry->size - 1);
    else
        snprintf(expected, CONFIG_ERROR_MAX, "%s",
                 entry->expected ? entry->expected
                                 : "a duration from 1s to 7d, or lognormal:MEDIAN,SIGMA");
    if (entry->list)
        snprintf(expected + strlen(expected), CONFIG_ERROR_MAX - strlen(expected),
                 ", or names of validators");
}

/* A number in a field of 32 or 64 bits; a fraction as one number, or as its parts; a truth. */
static void number_store(void *field, const struct entry *entry, const uint64_t number[2])
{
    bool special = entry->kind <= VALUE_SECONDS && number[1];
    uint64_t wide = special ? (uint64_t)entry->meant[number[0]] : number[0];
    uint32_t narrow[2] = {(uint32_t)wide, (uint32_t)number[1]};
    double part = number[1] ? (double)number[0] / (double)number[1] : 0;
    bool on = wide != 0;
    if (entry->kind == VALUE_PART)
        memcpy(field, &part, sizeof part);
    else if (entry->kind == VALUE_FRACTION)
        memcpy(field, narrow, sizeof narrow);
    else if (entry->kind == VALUE_BOOL)
        memcpy(field, &on, sizeof on);
    else
        memcpy(field, entry->size == sizeof wide ? (void *)&wide : narrow, entry->size);
}

static bool entry_set(struct sim_config *config, const struct entry *entry, const char *value,
                      char error[CONFIG_ERROR_MAX])
{
    char *field = (char *)config + entry->offset;
    const struct value_rule rule = rule_of(entry);
    uint64_t number[2];
    if (entry->kind == KIND_OTHER)
        return entry->set(config, value, error);
    if (entry->kind == KIND_SPREAD)
        return config_duration_read(value, (struct duration *)(void *)field);
    if (entry->kind == KIND_FILE) {
        bool fits = *value && strlen(value) < entry->size;
        if (fits)
            strcpy(field, value);
        return fits;
    }
    if (entry->words == strategy_words)
        value = get_stored_strategy(value);
    bool is_number = value_read(&rule, entry->key.argument || *value ? value : "on", number);
    if (!is_number && (!entry->list || words_is_amount(value)))
        return false;
    /* Whether validators have these names is known only with the network. */
    config->lists = is_number ? config->lists & ~entry->list : config->lists | entry->list;
    if (!is_number)
        number[0] = number[1] = 0;
    if (entry->words == chain_names) /* its rules are simulated */
        number[0] = chain_drivers[number[0]]->kind;
    number_store(field, entry, number);
    return true;
}

bool config_set(struct sim_config *config, const char *where, const char *key, const char *value,
                char error[CONFIG_ERROR_MAX])
{
    const struct entry *entry = entry_find(key);
    char expected[CONFIG_ERROR_MAX], wrong[CONFIG_ERROR_MAX] = "";
    assert(entry); /* callers look the key up first, to say where it stands */
    uint32_t earlier_list = config->lists & entry->list;
    if (entry_set(config, entry, value, wrong)) {
        char **given = &config->given[entry - table], *text = strdup(value);
        assert(text);
        if (*given && strcmp(*given, text) != 0)
            config->replaced_lists |= earlier_list | (config->lists & entry->list);
        for (char *at = text; entry->kind == VALUE_CHOICE && *at; at++)
            *at = (char)tolower((unsigned char)*at); /* results repeat it */
        free(*given);
        *given = text;
        return true;
    }
    config_expected(&entry->key, expected);
    if (!wrong[0])
        value_refuse(value, expected, entry->words, entry->key.example, wrong);
    return input_fail(error, "%.160s: %.340s", where, wrong);
}

/* --- and back --- */

static void number_text(const struct entry *entry, const void *field, char text[CONFIG_TEXT_MAX])
{
    uint64_t wide =
        entry->size == sizeof wide ? *(const uint64_t *)field : *(const uint32_t *)field;
    const char *word = entry->words == chain_names ? chain_driver_ruled((enum chain_kind)wide)->name
                       : entry->kind == VALUE_CHOICE ? entry->words[wide]
                                                     : NULL;
    for (size_t i = 0; !word && entry->words && entry->words[i]; i++)
        if (wide == (uint64_t)entry->meant[i])
            word = entry->words[i];
    if (word)
        snprintf(text, CONFIG_TEXT_MAX, "%s", word);
    else if (entry->kind == VALUE_DURATION)
        input_duration_text((int64_t)wide, text);
    else
        snprintf(text, CONFIG_TEXT_MAX, "%" PRIu64, wide);
}

static void entry_text(const struct sim_config *config, const struct entry *entry,
                       char text[CONFIG_TEXT_MAX])
{
    const void *field = (const char *)config + entry->offset;
    if (config->lists & entry->list)
        snprintf(text, CONFIG_TEXT_MAX, "listed");
    else if (entry->kind == VALUE_PART)
        config_fraction_text(*(const double *)field, text);
    else if (entry->kind == VALUE_FRACTION)
        snprintf(text, CONFIG_TEXT_MAX, "%" PRIu32 "/%" PRIu32, config->phi_num, config->phi_den);
    else if (entry->kind == VALUE_BOOL)
        snprintf(text, CONFIG_TEXT_MAX, "%s", *(const bool *)field ? "on" : "off");
    else if (entry->kind == KIND_FILE)
        snprintf(text, CONFIG_TEXT_MAX, "%s", (const char *)field);
    else if (entry->kind == KIND_SPREAD)
        config_duration_text(field, text);
    else if (entry->kind == KIND_OTHER)
        config_value_text(config, entry->key.name, text);
    else
        number_text(entry, field, text);
}

bool config_text(const struct sim_config *config, const struct config_key *key,
                 char text[CONFIG_TEXT_MAX])
{
    const struct entry *entry = entry_find(key->name);
    char usual[CONFIG_TEXT_MAX];
    struct sim_config unset;
    config_default(&unset);
    entry_text(config, entry, text);
    entry_text(&unset, entry, usual);
    return strcmp(text, usual) != 0;
}
