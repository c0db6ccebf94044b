/* What to simulate: one struct that the command line and scenario files fill through one table of
 * keys.
 *
 * Every world key is a long option of `stagger sim` and a line of a scenario file:
 *
 *     --reboot lognormal:300s,0.4          reboot lognormal:300s,0.4
 *     --min-validators 67                  min-validators 67
 *
 * Durations are written 300s, 5m, 2h, 250ms; fractions 0.1, 10% or 2/3. Options given on the
 * command line win over those of the scenario file.
 */
#ifndef STAGGER_SIM_CONFIG_H
#define STAGGER_SIM_CONFIG_H

#include <stddef.h>

#include "coord/coord.h"
#include "proto/base/input.h"
#include "sim/model/model.h"
#include "sim/report/report.h"

#define CONFIG_ERROR_MAX INPUT_ERROR_MAX
#define CONFIG_COMMAND_MAX 8192
#define FAULT_WHO_MAX 16
#define KEYS_MAX 96
#define GOSSIP_SPEAKERS 8
#define ENROLMENT_ADVISE (-1) /* as long as it takes, to learn how long that is */
#define GOSSIP_SPEAKERS_MAX 1024
#define ZONES_MAX 40
#define UTC_HOUR_ANY (-1)
#define UTC_HOUR_BEST (-2)
/* Without --runs, --vary plays so many runs for each value, and as many again until each probability is known to five points. */
#define RUNS_STEP 100
#define RUNS_ENOUGH 400

enum strategy {
    STRATEGY_DRAW,
    STRATEGY_ALL_AT_ONCE,
    STRATEGY_RANDOM_DELAY,
    STRATEGY_ONE_LOCK,
    STRATEGY_CENTRAL,
    STRATEGY_OMNISCIENT,
    STRATEGY_CHAT, /* of an upgrade: people who are told on chat what to do */
    STRATEGY_COSMOVISOR, /* of an upgrade: a supervisor on each host that changes the program, and people */
    STRATEGY_COUNT,
};

struct duration { /* how long a reboot takes */
    enum {
        DURATION_CONSTANT,
        DURATION_LOGNORMAL,
        DURATION_LIST,
        DURATION_WITHIN, /* from here on of people only: people.h */
        DURATION_NIGHT,
        DURATION_DAY,
        DURATION_NEVER,
    } kind;
    int64_t median_ms;
    double sigma;
    int64_t *list_ms; /* owned by the config; validator i takes entry i modulo the count */
    uint32_t list_count;
};

/* What hostile validators do; bits. */
enum hostile_kind {
    HOSTILE_PAUSE = 1,     /* pause without a permit, come back some minutes later */
    HOSTILE_CHARTER = 2,   /* join with another charter */
    HOSTILE_CLASS = 4,     /* join with a false class */
    HOSTILE_NO_SHOW = 8,   /* join and never go */
    HOSTILE_GREEDY = 16,   /* take turn after turn */
    HOSTILE_GOSSIP = 32,   /* forge and contradict gossip records, or flood */
    HOSTILE_PROPOSER = 64, /* put unsigned transactions in others' names into blocks */
    HOSTILE_ALL = 127,
};
extern const char *const hostile_words[]; /* in the order of the bits; NULL behind the last */

/* A new one needs its words in scenario_fault.c, and in sim/world/faults.c its deed (hit_one) and how it comes by chance
 * (add_fault_set, with the numbers of fault_sets.c); of an upgrade both are in sim/upgrade/faults.c. */
enum fault_kind {
    FAULT_CRASH_AGENT,    /* agents die and start again `for` later; default 5 s */
    FAULT_CRASH_HOST,     /* host and agent go down by accident for `for` */
    FAULT_LOSE_HOST,      /* ... for good */
    FAULT_LOSE_JOURNAL,   /* the agent dies, its journal is gone, it starts again after `for` */
    FAULT_DAMAGE_JOURNAL, /* as above, but the journal is there and damaged */
    FAULT_PARTITION,      /* `who` against the rest, both ways, for `for` */
    FAULT_DEAF,           /* `who` hears nobody, but is heard */
    FAULT_MUTE,           /* `who` is heard by nobody, but hears */
    FAULT_SLOW,           /* links of `who` take `by` longer, for `for` */
    FAULT_CATCH_UP,       /* the nodes of `who` take `by` longer to get in step, for `for` */
    FAULT_PRUNED,         /* the agents of `who` lose every block and set from before now */
    FAULT_LAG,            /* the RPC of `who` shows blocks `count` blocks late, for `for` */
    FAULT_SKEW,           /* the clocks of `who` are `by` wrong from now on; may be negative */
    FAULT_LOSS,           /* gossip loses `fraction` of its frames, for `for` */
    FAULT_OPERATOR_PAUSE, /* the operators of `who` pause by hand and unpause `for` later */
    FAULT_MAINTENANCE,    /* the operators of `who` ask their agents for maintenance of `for` */
    FAULT_HOLD,           /* the operators of `who` hold their agents for `for` */
    FAULT_UNFREEZE,       /* the operators of `who` end a freeze */
    FAULT_MIN_VALIDATORS, /* a vote sets min_validators to `count` */
    FAULT_UPGRADE,        /* a soft upgrade is set for `for` from now; `fraction` vote YES */
    FAULT_VOTE,           /* `who` vote YES on it */
    FAULT_BAD_IMAGE,      /* from now on a `fraction` of the reboots never come back */
    FAULT_TRUSTEES,       /* DCL: the trustees disable `who` */
    FAULT_FATAL_PAIR,     /* `who`, paused, unpauses and pauses in one block: KIRA dies */
    FAULT_AGREE,          /* all agents adopt the common charter */
    /* from here on of upgrades only; `for` until then, or for good */
    FAULT_NO_DOWNLOAD,   /* `who` cannot fetch the new program */
    FAULT_BAD_CHECKSUM,  /* what they fetch is not what the plan names */
    FAULT_FULL_DISK,     /* their disks have no room for backup and export */
    FAULT_OTHER_GENESIS, /* they make another genesis than the others */
    FAULT_NO_START,      /* the new program ends by itself on these */
    FAULT_NO_BLOCKS,     /* ... runs, and signs nothing after `count` blocks */
    FAULT_SPLIT,         /* ... computes another state than the others' after `count` blocks */
    FAULT_ASLEEP,        /* the operators of `who` do nothing by hand */
    FAULT_LOSE_SIGNING,  /* the data of `who` are restored without their signing state */
    FAULT_PATCH,         /* `who` get a new program that is repaired */
    FAULT_GIVE_UP,       /* the operators of `who` give the attempt up */
    FAULT_GO_BACK,       /* people agree on chat to return to the old program */
    /* and one of reboots: what is left to chance in the others follows from their numbers */
    FAULT_CLAIM, /* `who` claim their seats */
    FAULT_KIND_COUNT,
};

struct sim_fault {
    enum fault_kind kind;
    int64_t at_ms; /* after the first block */
    /* "3", "3,5,7", "top3" (the heaviest), "2nd" (by power), "10%", "half", "out" (whoever is out), "no-agent", "all" */
    char who[FAULT_WHO_MAX * 6];
    int64_t for_ms; /* 0: not given, to the end of the run; of an upgrade: from at_ms on */
    int64_t by_ms;
    int64_t count;
    double fraction;
    uint32_t line; /* of the scenario file */
};

enum expect_op { EXPECT_EQ, EXPECT_LE, EXPECT_GE };

struct expectation {        /* "expect done all", "expect chat min_live >= 67", "expect exit 4" */
    enum strategy strategy; /* whose row it is about */
    const char *key;        /* a key of the results file, or "exit"; static */
    enum expect_op op;
    double value;
    bool all; /* "all": the number of agents */
    uint32_t line;
};

/* A whole upgrade instead of staggered reboots: sim/upgrade/. */
/* as enum ladder_kind, from UPGRADE_SWITCH on */
enum upgrade_kind {
    UPGRADE_NONE,
    UPGRADE_SWITCH,
    UPGRADE_SWITCH_SKIP,
    UPGRADE_FORK,
    UPGRADE_FORK_ID,
    UPGRADE_ANY, /* drawn from the seed */
};

struct upgrade_config {
    enum upgrade_kind kind;
    int64_t halt_ms;      /* the plan appears at 0, and is due then */
    int64_t enrolment_ms; /* max_enrolment_duration of the plan; 0: the agents' own */
    /* fraction of the members that are paused at the halt, since they did not vote */
    double no_vote;
    struct duration prepare, backup, export, start; /* of one host */
    bool then_reboot;                               /* afterwards all reboot in turns */
};

/* of a record at the start; ABSENT: no member */
enum role { ROLE_ABSENT, ROLE_BYSTANDER, ROLE_AGENT, ROLE_HOSTILE };

/* One that a network tries, as another scenario plays it. */
struct config_version {
    char network[32], from[32], to[32], scenario[96];
};

/* The options that can list validators by name instead of saying how many; bits. */
enum config_list { LIST_NO_AGENT = 1, LIST_LOST = 2, LIST_NO_VOTE = 4 };

/* What is known about the operator of one validator. */
struct config_operator {
    uint32_t lists; /* the bits of enum config_list whose options name it */
    bool has_zone;
    int32_t zone_minutes; /* east of UTC */
    bool singled_out;     /* an option, a fault or the node names it: its fate is not chance */
};

struct sim_config {
    /* world */
    char genesis[512];     /* file; empty: a synthetic network */
    char node[512];        /* URL of one that tells the network; empty: none */
    char power_column[64]; /* of a table: its title or number; empty: by the titles */
    uint32_t decimal_mark; /* of a table: 0 as its numbers show, 1 a point, 2 a comma */
    /* a Cosmos chain jails a validator that signs fewer than `must` of `window` blocks; window 0: not known */
    struct {
        uint64_t window, must;
    } slashing;
    uint32_t members;        /* of the network, once it is chosen */
    bool from_table;         /* it was read from a table */
    bool table_has_marks;    /* its powers have points or commas */
    bool chain_is_overruled; /* by --network */
    bool takes_pauses; /* KIRA's rules apply to a Cosmos genesis, since the options need them */
    uint32_t
        network; /* of cosmos_networks: the one that is made up where the chain is a Cosmos chain */
    enum chain_kind chain;
    uint32_t validators;     /* synthetic, all ACTIVE members; default 100 */
    uint64_t min_validators; /* 0: as the chain has it; synthetic: floor(2/3 of the set) + 1 */
    uint64_t seats;          /* members at the start, the others claim theirs; 0: all */
    uint32_t phi_num, phi_den;
    int64_t block_time_ms;  /* default 6000 */
    int64_t empty_block_ms; /* 0: empty blocks at once; else the interval of chains without them */
    uint32_t epoch_blocks;  /* W; default 3 */
    uint32_t live_blocks, round_blocks, joins_max; /* k, L, J; 0: the charter's default */
    uint64_t reference_blocks;                     /* M; 0: default */
    int64_t reserve;                               /* RESERVE_DEFAULT or a number */
    enum draw_order order;
    bool ramp;
    uint32_t ramp_a, ramp_b;
    bool guard; /* KIRA's records guard in KIP_54's own wording */

    /* people and hosts */
    /* an enum role for each record, borrowed; NULL: drawn, by the fractions below */
    const uint8_t *roles;
    int64_t agents; /* -1: all members but no_agent */
    struct duration
        people; /* until an operator does by hand what is due; of reboots if it is given */
    int32_t hours
        [2]; /* minutes of the operator's day in which agents may begin; both the same: always */
    struct { /* these come so much later; who is empty: nobody does */
        char who[512];                   /* as in a fault, or names with commas between them */
        char numbers[FAULT_WHO_MAX * 6]; /* the same as in a fault, once the network is known */
        int64_t ms;
        bool is_repeated; /* the command line has it more than once */
    } late;
    struct config_zones { /* where operators live; what the shares leave is spread evenly */
        uint32_t count;
        int32_t minutes[ZONES_MAX];
        double shares[ZONES_MAX];
    } zones;
    struct config_operator *operators; /* owned, one for each record; NULL: nothing is known */
    uint32_t operator_count;
    /* Bits of enum config_list. Once the network is chosen, the field of each such option has the
     * number or the fraction that its names amount to. */
    uint32_t lists;
    uint32_t replaced_lists; /* those given twice, with names in at least one of the values */
    struct { /* KIRA's validators outside the set whose vote can stop the chain at an upgrade */
        uint32_t paused, jailed;
        uint32_t without_yes; /* those of them that LIST_NO_VOTE names */
    } absent;
    bool has_own_zones;      /* some of them have a zone */
    int32_t utc_minute;      /* of the day, at clock_origin_ms; or UTC_HOUR_* */
    int64_t clock_origin_ms; /* the halt, or the start of restarts, on the run's clock */
    int32_t sleep[2];        /* like `hours`, when operators do nothing by hand */
    uint32_t lost;           /* are down from the beginning, and stay so */
    uint32_t
        missing; /* on chains without pauses: of 1,000 signatures, those that commits leave out */
    double no_agent;
    struct duration reboot;
    double forecast;    /* relative error of an agent's own expectation */
    double fail;        /* a reboot fails: half of these lose the host, half need a second try */
    double bad_version; /* a new version does not work: the previous one returns */
    double hostile;     /* fraction of the members */
    uint32_t hostile_kinds; /* HOSTILE_* bits */
    double other_charter;   /* fraction of the agents that start with another charter */
    int64_t freeze;         /* z, COORD_FREEZE_DEFAULT or COORD_FREEZE_OFF */
    int64_t max_offline;    /* each operator's own cap; 0: none */
    int64_t own_floor;      /* each operator's own stricter floor; 0: none */

    /* network */
    double loss;        /* of gossip frames */
    int64_t latency_ms; /* median one way; default 80 */
    uint32_t gossip;    /* agents whose gossip is simulated; default GOSSIP_SPEAKERS */

    struct upgrade_config upgrade;

    /* run */
    enum strategy strategy;
    bool compare;
    uint64_t seed_first, seed_last;
    bool many_seeds;      /* --seeds was given; otherwise the first is the only one */
    uint64_t runs;        /* so many from the first seed on; 0: as --seeds says */
    bool runs_as_needed;  /* `runs` is a limit: see RUNS_STEP */
    bool runs_by_default; /* the same options give several runs, unless --runs is passed */
    struct config_vary {
        char key[32], values[1024]; /* "no-agent", "0,10%,20%" */
    } vary[2];                      /* the first is empty: none */
    uint32_t shard, shards;         /* of the seeds, part `shard` of `shards`, from 1; 0: all */
    bool mpi;
    /* results to put together instead of a run; an owned list of borrowed names */
    const char **merge;
    uint32_t merge_count;
    uint32_t jobs;            /* 0: as many as there are cores */
    int64_t long_ms;          /* a longer halt is a long one */
    char name[128];           /* of the chain, for the page */
    int64_t until_ms;         /* 0: until all is done, with a generous bound */
    int64_t open_ms;          /* agents may act from here on; 0: from the first block */
    uint32_t fault_set;       /* of fault_sets; 0: nothing goes wrong */
    struct sim_fault *faults; /* owned, ascending by at_ms */
    uint32_t fault_count;
    struct expectation *expectations; /* owned */
    uint32_t expectation_count;
    struct config_version *versions; /* owned; of a scenario that leads through several */
    uint32_t version_count;
    char scenario[512]; /* name or file it came from; empty: none */

    char command[CONFIG_COMMAND_MAX]; /* that repeats the run, without its seeds and files */
    char varied[2][VARIED_MAX];       /* this run's values of those: "no-agent=20%" */
    char
        *given[KEYS_MAX]; /* by number, the text that the key was set to; owned, NULL: it was not */
    bool in_scenario[KEYS_MAX]; /* it was given by a line of the scenario */
    bool measured[KEYS_MAX];    /* its value was read from the network */

    /* files; empty: none, "-": standard output */
    char json[512], csv[512], trace[512], html[512], shrink[512];
    /* a real chain's past instead of a run: where it is read from, and where the answers are saved */
    char replay[2048], save[512];
    int64_t from, to; /* heights; 0: as the source has them */
    bool digest;
    bool quiet; /* no progress bar, no table */
};

void config_default(struct sim_config *config);
void config_clear(struct sim_config *config);

/* Sets one world key from its text. Returns false with a sentence that names the key, what it was
 * given, what was expected and an example. `where` begins the sentence: "--reboot" or "file.scn:7:
 * reboot". */
bool config_set(struct sim_config *config, const char *where, const char *key, const char *value,
                char error[CONFIG_ERROR_MAX]);

/* So many of `count`, to the nearest. */
static inline uint32_t config_part(double fraction, uint32_t count)
{
    return (uint32_t)(fraction * count + 0.5);
}

/* Returns whether the option of this list names the validator. */
static inline bool config_lists(const struct sim_config *config, enum config_list list,
                                uint32_t validator)
{
    return (config->lists & list) && (config->operators[validator].lists & list);
}

/* Returns whether --bad-version is about the upgrade. With --then-reboot it is about the restarts
 * that follow. */
static inline bool config_has_bad_upgrade(const struct sim_config *config)
{
    return config->upgrade.kind && !config->upgrade.then_reboot && config->bad_version > 0;
}

/* The text that this key was set to; NULL: it was not. */
const char *config_given(const struct sim_config *config, const char *key);

/* Notes that the key's value was read from the network, unless it was given. */
void config_mark_measured(struct sim_config *config, const char *key);

/* The table of keys, which the command line, scenario files and the usage text share. A section is
 * a heading of the usage text; of the keys of one pair only one is given. */
enum config_section {
    SECTION_WORLD,
    SECTION_PEOPLE,
    SECTION_NETWORK,
    SECTION_UPGRADE,
    SECTION_RUN,
    SECTION_REPLAY,
    SECTION_OUTPUT,
    SECTION_COUNT,
};

enum config_pair {
    PAIR_NONE,
    PAIR_NETWORK,
    PAIR_SEED,
    PAIR_STRATEGY,
    PAIR_AGENTS,
};

struct config_key {
    const char *name;     /* without the dashes */
    const char *argument; /* as the usage text shows it; NULL: a flag without a value */
    const char *example;  /* a good value; NULL for a flag */
    enum config_section section;
    enum config_pair pair;
    bool command_line; /* an option only, no line of a scenario */
    const char *about;
};

/* What a key needs to have an effect; bits, all of which must hold. effect.c explains each. */
enum config_scope {
    OF_TURNS = 1 << 0,          /* restarts, also those after an upgrade */
    OF_UPGRADES = 1 << 1,       /* an upgrade with a halt */
    OF_PAUSES = 1 << 2,         /* a chain that can pause a validator */
    OF_KIRA = 1 << 3,           /* KIRA's rules */
    OF_COSMOS = 1 << 4,         /* a Cosmos chain */
    OF_AGENTS = 1 << 5,         /* the strategy `draw` */
    OF_FORKS = 1 << 6,          /* an upgrade with a new genesis */
    OF_BY_HAND = 1 << 7,        /* operators who work by hand */
    OF_CLOCK = 1 << 8,          /* those, or maintenance hours */
    OF_ZONES = 1 << 9,          /* operators' time zones that are known */
    OF_HOSTILE = 1 << 10,       /* hostile validators */
    OF_TABLES = 1 << 11,        /* a network from a table */
    OF_SEEDS = 1 << 12,         /* several runs */
    OF_ROWS = 1 << 13,          /* --json or --csv */
    OF_MESSAGES = 1 << 14,      /* simulated messages: all but restarts on a Cosmos chain */
    OF_SOMEBODY = 1 << 15,      /* a fraction that amounts to at least one validator */
    NOT_COSMOS_TURNS = 1 << 16, /* restarts on a Cosmos chain refuse it, instead of a note */
    OR_OF_UPGRADES = 1 << 17,   /* in an upgrade without restarts, only OF_SOMEBODY has to hold */
};

/* Returns the bits of enum config_scope that the key has. */
uint32_t config_get_scope(const struct config_key *key);

/* Returns the key's bit of enum config_list, or 0 if it takes no names. */
uint32_t config_get_list(const struct config_key *key);

/* Whether only one of them can be given, or both are one. */
static inline bool config_excludes(const struct config_key *a, const struct config_key *b)
{
    return a == b || (a->pair != PAIR_NONE && a->pair == b->pair);
}

/* Key number i in the order of the usage text; NULL behind the last. */
const struct config_key *config_key(uint32_t i);
const struct config_key *config_key_find(const char *name);

/* Writes what the key accepts: "a whole number from 1 to 131072". */
void config_expected(const struct config_key *key, char expected[CONFIG_ERROR_MAX]);

/* Writes the value of a key that a scenario can have. Returns whether it differs from the default. */
#define CONFIG_TEXT_MAX 960
bool config_text(const struct sim_config *config, const struct config_key *key,
                 char text[CONFIG_TEXT_MAX]);

/* Contradictions between keys. Same contract. What depends on the network is left out when a genesis
 * names it; config_check_network() is due once that is read, with its records and active members. */
bool config_check(const struct sim_config *config, char error[CONFIG_ERROR_MAX]);
bool config_check_network(const struct sim_config *config, uint32_t records, uint32_t members,
                          char error[CONFIG_ERROR_MAX]);
bool config_check_late(const struct sim_config *config, uint32_t records,
                       char error[CONFIG_ERROR_MAX]);
/* Returns why the key changes nothing in this run, in words that go on after "without effect"; NULL if it can. It is
 * due once the network is chosen. */
const char *config_explain_no_effect(const struct sim_config *config, const struct config_key *key);
/* The same, but only for a key of restarts in an upgrade, and one of upgrades where there is none. */
const char *config_explain_wrong_kind(const struct sim_config *config,
                                      const struct config_key *key);
/* The first given key that a chain without pauses has no use for; NULL: there is none. */
const char *config_foreign(const struct sim_config *config);

/* The named fault sets of --faults: random faults drawn from the seed. */
struct fault_set {
    const char *about;
    double crash_agent, crash_host, lose_journal, partition, lag, slow, skew, operator_pause, loss;
    /* expected number of faults per agent and hour of the kind; loss is a fraction of frames */
    bool fate; /* an upgrade's new program, its genesis or its download may be bad */
};
extern const struct fault_set fault_sets[];
extern const char *const fault_set_names[]; /* theirs; NULL behind the last */

/* The faults of scenario files, in the order of enum fault_kind. */
struct fault_form {
    const char *name;
    const char *form;    /* what stands behind the name: "WHO for DURATION" */
    const char *example; /* a whole line */
    const char *about;
};
const struct fault_form *fault_forms(uint32_t *count); /* FAULT_KIND_COUNT of them */
bool fault_names(const char *who, uint32_t validator); /* by its number: "3,5,7" */
uint32_t fault_percent(const char *who);               /* of "half" and "10%"; 0: it is no part */
bool config_who_is_good(const char *who);              /* as struct sim_fault has it */
/* what can happen in an upgrade, or in reboots */
bool fault_fits(enum fault_kind kind, bool upgrade);

/* Reads a scenario: a shipped one by name, else a file. Keys that were given before (on the command
 * line) keep their value, and so do those that they exclude. Bounded: 1 MB, 10,000 lines of 1,000 characters, 1,000 faults, 200 expectations, 64 versions.
 * Replaces the faults and expectations of `config`, which is only good for config_clear() after a
 * failure. The language: SCENARIOS.md. */
#define SCENARIO_SIZE_MAX 1048576
#define SCENARIO_LINES_MAX 10000
#define SCENARIO_LINE_MAX 1000
#define FAULTS_MAX 1000
#define EXPECTATIONS_MAX 200
#define VERSION_LINES_MAX 64
bool scenario_read(struct sim_config *config, const char *name_or_path,
                   char error[CONFIG_ERROR_MAX]);

/* The same from memory; `name` is what error lines call it. */
bool scenario_read_text(struct sim_config *config, const char *name, const char *text, size_t size,
                        char error[CONFIG_ERROR_MAX]);

struct scenario {
    const char *name, *text;
};
const struct scenario *scenarios(uint32_t *count); /* those of sim/scenarios */
/* Returns the first sentence of the comment that a shipped scenario begins with. */
const char *scenario_format_about(const struct scenario *scenario, char about[SCENARIO_LINE_MAX]);

const char *upgrade_name(enum upgrade_kind kind);
const char *strategy_name(enum strategy strategy);
bool strategy_find(const char *name, enum strategy *strategy);

#endif
