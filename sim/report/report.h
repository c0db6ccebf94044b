/* What a run tells people and programs: the results row, the table, the page.
 *
 * One `struct result` a run is all that programs get, and the table and the page start from the
 * same rows, so the three cannot disagree:
 *
 *     result --+--> report_json()    one object a line, keys in the order of the results file
 *              +--> report_table()   a terminal of 100 columns, the verdict in words
 *              +--> report_html()    with the first run's points and bars too: page.html, whose script draws
 *              +--> summary.h        of many runs
 *
 * Everything is written to a FILE of the caller's, who checks ferror() and fclose(). The same values
 * give the same bytes on every machine, whatever the locale; the page leaves out wall_s for that
 * reason.
 *
 * Text from files (monikers, chain ids, reasons) is escaped for where it goes. In the table and on
 * the page control characters, bidirectional overrides and bytes that are no UTF-8 become U+FFFD,
 * so that a moniker can neither move a terminal's cursor nor turn a line around.
 */
#ifndef STAGGER_SIM_REPORT_H
#define STAGGER_SIM_REPORT_H

#include <stdio.h>

#include "coord/outlook.h"
#include "sim/model/model.h"
#include "sim/report/basis.h"
#include "sim/report/words.h"

#define VIOLATIONS_KEPT 20
#define REPORT_VERDICT_MAX 512
#define JAILED_NAMED_MAX 24
#define VARIED_MAX 160
#define REPORT_NEVER 1e18 /* seconds of what did not end; null in JSON */
#define REPORT_TOTAL_TIME "The total time is how long it takes until the last validator is back."
#define REPORT_CUT_SHORT "after end" /* instead of "never", if the simulation ended first */

struct violation {
    char invariant[32];
    uint64_t height;
    uint32_t validator; /* VALIDATOR_NONE: none in particular */
    char text[200];
};

/* why a validator is not where the others are after an upgrade */
enum report_why {
    WHY_LOST,
    WHY_ASLEEP,
    WHY_BY_HAND,
    WHY_DOWNLOAD,
    WHY_CHECKSUM,
    WHY_DISK,
    WHY_GENESIS,
    WHY_START,
    WHY_BLOCKS,
    WHY_SPLIT,
    WHY_BARRED,
    WHY_UNHEARD,
    WHY_WAITS,
    WHY_LIES,
    WHY_LATE,
    WHY_UNDER_WAY,
    WHY_ABSENT_WITHOUT_YES, /* these two stop KIRA for good */
    WHY_SET_WITHOUT_YES,
    WHY_COUNT,
};

struct report_upgrade {
    char kind[16];   /* "fork"; empty: the run was one of reboots */
    int32_t attempt; /* that is proven; -1: none */
    /* begun; ready at the halt; on the latest chain at the end; for a block */
    uint32_t attempts, ready, came, needed;
    uint32_t signed_twice; /* signatures that a validator should not have made */
    double standstill_s;   /* from the halt to the first block that stays; < 0: none came */
    double refused_s; /* from its first block until the last of its nodes took transactions again */
    bool too_late;    /* it stands behind the middle of a trial, where no agent may give up */
    struct outlook_tally tally; /* who was ready at the halt, as the agents count */
    uint32_t missing[WHY_COUNT];
    uint32_t reboots, rebooted; /* so many were to reboot afterwards, in turns; so many have */
    double reboots_s;           /* until the last of them was back; < 0: none was */
};

struct report_jail { /* who would be jailed: jail.h */
    bool known;      /* the chain's rule is */
    uint32_t count, by_chance;
    uint32_t power; /* thousandths */
    uint32_t named_count;
    struct report_name {
        uint32_t validator;
        char moniker[GENESIS_MONIKER_MAX];
    } named[JAILED_NAMED_MAX];
};

#define UNATTENDED_NEVER 1001

struct report_unattended { /* thousandths of the voting power in an upgrade */
    bool known;
    uint32_t power; /* which has not waited for a person */
    uint32_t
        needed; /* for a halt that is not long; UNATTENDED_NEVER: not even all of it is enough */
};

struct report_halt {        /* a time without a block that slow rounds do not explain */
    int64_t from_ms, to_ms; /* on the clock of the points */
    uint64_t height;        /* of a real chain: the last block before it */
    bool lasts;             /* it had not ended at to_ms */
};

struct result { /* keys and units as in the results file, one row a run */
    const char *strategy;
    uint64_t seed;
    uint32_t validators, members, agents;
    char chain[8];            /* "kira" */
    char vary[2][VARIED_MAX]; /* what --vary made of this run: "no-agent=20%" */
    double wait_s;            /* median of what agents waited for their turn; 0: not known */
    /* powers differ: floor, min_live and what a block needs are thousandths of the voting power */
    bool by_power;
    uint64_t floor, min_live, blocks, blocks_below_floor;
    double halted_s;
    bool chain_stopped_for_good;
    char stopped_why[200];
    uint32_t done, failed, left_paused;
    uint64_t missed_blocks_in_set, joins, permits, permits_unused, pauses;
    double makespan_s, lower_bound_s; /* makespan < 0: it did not finish, or nobody restarted */
    uint64_t messages, bytes, steps, events;
    double wall_s;
    char trace_sha256[65];    /* empty: none */
    uint32_t violation_count; /* may exceed VIOLATIONS_KEPT */
    struct violation violations[VIOLATIONS_KEPT];
    struct report_upgrade upgrade;
    bool undone; /* agents could have been done and are not */
    /* what most of those who are not done heard last from the core; empty: nothing */
    char undone_why[200];
    /* instead of what follows from the numbers; empty: that */
    char verdict[REPORT_VERDICT_MAX / 2];
    bool advises_until; /* the verdict is followed by advice on --until */
    bool cut_short; /* the simulation ended while more could still happen */
    struct report_jail jail;
    struct report_unattended unattended;
    const struct report_halt *real_halts; /* of a real chain; borrowed */
    uint32_t real_halt_count;
    const struct basis *basis; /* borrowed; NULL: not known */
    bool summarised;           /* a summary follows, which has the assumptions */
};

struct report_point { /* one a block, ascending by time */
    uint64_t height;
    int64_t time_ms;
    uint32_t live, floor, set; /* floor 0: none in force yet */
};

struct report_stage {                           /* how far an upgrade is, some seconds apart */
    int64_t time_ms;                            /* since the plan appeared */
    uint32_t ready, halted, launched, enrolled; /* so many are at least there */
    uint32_t attempt;
    bool blocks, proven; /* the chain makes some; the attempt is proven */
};

enum report_bar_kind {
    BAR_OUT,    /* of the set */
    BAR_DOWN,   /* the node, by choice */
    BAR_FAULT,  /* the node, by accident */
    BAR_SILENT, /* of a real chain: it did not sign, and nothing tells why */
};

struct report_bar { /* in any order; bars of one validator may overlap */
    uint32_t validator;
    enum report_bar_kind kind;
    int64_t from_ms, to_ms; /* to INT64_MAX: still so at the end of the run */
};

struct report_history { /* what the page draws of a run; its lists are owned */
    struct report_point *points;
    struct report_bar *bars;
    struct report_stage *stages;
    struct report_halt *halts;
    uint32_t point_count, bar_count, stage_count, halt_count;
    uint32_t point_room, bar_room, stage_room, halt_room;
};
void history_point(struct report_history *history, struct report_point point);
/* Returns its number, from 1. */
uint32_t history_bar(struct report_history *history, struct report_bar bar);
void history_stage(struct report_history *history, struct report_stage stage);
void history_halt(struct report_history *history, struct report_halt halt);
void history_clear(struct report_history *history);

struct answer;
struct report { /* everything borrowed */
    const char *chain_id;
    double long_s;       /* a longer halt is a long one; 0: none is */
    const char *source;  /* the genesis file's name, or what synthetic network it was */
    const char *command; /* that repeats the run, if there is no basis */
    const char *charter; /* in one line */
    const struct genesis_record *records;
    uint32_t record_count;
    const struct result *rows; /* the first is the run that is drawn; none for a grid */
    uint32_t row_count;
    struct report_history
        history; /* of an upgrade the points and bars are of the reboots that followed */
    /* the command behind a network that really ran, "stagger demo"; NULL: simulated */
    const char *ran;
    const char *failure; /* why that command has failed, in a sentence; NULL: it has not */
    const char *story;   /* what that command has shown, if it has succeeded; NULL: the verdict */
    const char *refusal; /* that an agent has refused to go down, in sentences; NULL: none has */
    const struct report *then; /* another upgrade of the same network, drawn below; NULL */
    const char *
        real; /* what real blocks say, in a sentence; then the rows behind the first are simulated; NULL */
    const struct answer
        *answer; /* about many runs, of which the one that is drawn is typical; NULL */
    const struct basis *basis; /* NULL: none */
    bool real_names;           /* its validators exist, so chance must not seem to rank them */
};

/* One JSON object and a newline: the keys of the results file in its order, then violation_count,
 * stopped_why (null: it did not stop), undone and undone_why. Null as well: a makespan below 0, no trace hash. */
void report_json(FILE *out, const struct result *row);

/* The keys of it that an expectation can name, one after the other from *next 0 on; NULL behind the last. And what such a key is
 * in this row; of "violations" how many there are. */
const char *report_judged(size_t *next);
double report_value(const struct result *row, const char *key);

/* The same as a line of a table, with the titles above it when `first`; lists stay JSON. */
void report_csv(FILE *out, const struct result *row, bool first);

/* Sets a key of the row from its value in a results file. Each does nothing if the key is unknown or of another type. */
void report_set_number(struct result *row, const char *key, double value);
void report_set_text(struct result *row, const char *key, const char *text);

/* Whether the chain runs, and everybody is back who was to restart and is not lost. */
bool report_is_finished(const struct result *row);

/* Why it is not, in words that go on after "since"; NULL: it is. Runs that fail alike get the same words. */
const char *report_explain_unfinished(const struct result *row);

/* Takes away the durations of what did not end, which only say when the simulation did. */
void report_drop_open_durations(struct result *row);

bool report_is_on_new_version(const struct result *row);

/* Returns whether simulated agents have returned to the old version on a chain where real ones
 * leave that to the operators. */
bool report_needs_return_by_hand(const struct result *row);

/* Says for how long a chain that does not come back stops: "for good", or "until a fix". */
const char *report_name_stop(const struct result *row);

/* Whether there was no block for more than `long_s`. A halt whose end is not known counts. */
bool report_has_long_halt(const struct result *row, double long_s);

/* The time without blocks as people are told it: whole halts where they are known, otherwise halted_s; or REPORT_NEVER. */
double report_get_shown_halt_s(const struct result *row);

/* A duration, "-" for one below 0, and a word for REPORT_NEVER. */
const char *report_write_time(char text[WORDS_MAX], double seconds, bool cut_short);

/* A part of the voting power in thousandths, rounded up, but 667 only if it is enough for a block. */
static inline uint32_t report_share(int64_t power, int64_t total)
{
    double share = (double)power * 1000 / (double)total;
    uint32_t up = (uint32_t)share + (share > (uint32_t)share);
    return up == 667 && 3 * power <= 2 * total ? 666 : up;
}

/* A number of validators, or where powers differ a part of the power: "90.2 %". */
const char *report_weight(char text[WORDS_MAX], bool by_power, uint64_t weight);

/* Why a validator is missing, as "17 " goes on with it, and what its operator can do. */
struct report_reason {
    const char *why, *remedy;
};
extern const struct report_reason report_reasons[WHY_COUNT];

/* Returns how missing votes have stopped the chain, in words that follow "since", or NULL. */
const char *report_explain_fatal_votes(const struct result *row);

/* Who is missing after an upgrade and what to do, in sentences; "" when nobody is. */
#define REPORT_MISSING_MAX 2048
const char *report_missing(const struct report_upgrade *upgrade, char text[REPORT_MISSING_MAX]);

/* Why nobody got done, in words that go on after "since"; NULL: somebody did, or nobody wanted to. */
const char *report_obstacle(const struct result *row);

/* Whether too few were live at some time. On a Cosmos chain no block shows that, since it halts at its floor. */
bool report_breaks_floor(const struct result *row);

/* The verdict in words, without a full stop: "floor held", "broke the floor in 31 blocks",
 * "chain stopped for good: ...", then what else went wrong, each after a semicolon. Returns it. */
const char *report_verdict(const struct result *row, char text[REPORT_VERDICT_MAX]);

/* The table for people: a line a row with its numbers, then a verdict a row, then the violations of
 * each row, at most VIOLATIONS_KEPT of them. The ratio is the total time's to the first row's.
 * Columns that have nothing but zeros are left out. */
void report_table(FILE *out, const struct result *rows, uint32_t count);

/* Adds the answer of one simulated run as one sentence, and then what else there is to say. A page leaves out
 * who is missing, since it has a section for them. */
void report_describe_run(const struct result *row, bool names_missing, struct sheet *sentences);

/* Adds the verdict as one sentence, without who is missing. It is for blocks that were really made. */
void report_describe_played_run(const struct result *row, struct sheet *sentences);

/* The same table for runs that have been described: a single row has no verdict. */
void report_figures(FILE *out, const struct result *rows, uint32_t count);

/* One HTML page for every kind of run, with its data and the script that draws them; it fetches nothing. */
void report_html(FILE *out, const struct report *report);

/* Writes text as a JSON string with its quotes; bytes that are no UTF-8 become U+FFFD. */
void report_json_string(FILE *out, const char *text);
/* Writes a comma and a member of an object; null if the text is NULL or empty. */
void report_json_member(FILE *out, const char *key, const char *text);

#endif
