/* The summary of many runs. Every figure in it follows from their rows, in any order:
 *
 *     rows --> tally_add() --> tally_summarise() --> summary --+--> report_json_summary()
 *                                                              +--> answer.h --> terminal, page
 *
 * A run that did not finish has no duration. It counts as longer than all others, so a median or a
 * percentile that falls on it is REPORT_NEVER. A probability has its number of runs and Wilson's
 * 95 % interval.
 */
#ifndef STAGGER_SIM_REPORT_SUMMARY_H
#define STAGGER_SIM_REPORT_SUMMARY_H

#include "sim/report/report.h"

#define PERCENTILES 100
#define RARE_IN 20 /* what happens in fewer than one of so many runs is rare */

struct report_spread { /* all -1 if no run has this figure */
    double min, median, most /* in 95 of 100 runs no more */, max;
    double median_low, median_high; /* the 95 % interval of the median */
    uint64_t count;                 /* of the runs that have it, REPORT_NEVER included */
    double most_low, most_high;     /* the same interval of `most` */
};

enum report_figure { /* times are seconds */
                     SPREAD_MAKESPAN,
                     SPREAD_LIVE,
                     SPREAD_WALL,
                     SPREAD_HALTED,
                     SPREAD_STANDSTILL,
                     SPREAD_WAIT,
                     SPREAD_JAILED,
                     SPREAD_UNATTENDED, /* thousandths of the voting power, as is the next */
                     SPREAD_NEEDED,
                     SPREAD_COUNT,
};

struct report_chance {
    uint64_t count, runs;
    double share, low, high; /* from 0 to 1 */
};

struct report_missed { /* blocks without the signature of one validator */
    uint32_t median, most;
};

struct report_count { /* in how many runs a validator was jailed, or a reason applied */
    uint32_t validator;
    char text[200];
    uint64_t runs;
};

struct report_counts {
    struct report_count *list;
    uint32_t count, room;
};

struct summary { /* summary_clear() frees what it owns */
    const char *strategy;
    bool upgrade, by_power;
    uint64_t runs, violations;
    uint64_t finished, cut_short;
    /* runs in which the chain halted; of an upgrade, those that did not end on the new version */
    uint64_t halts;
    uint64_t floor_breaks; /* runs with a block below the floor */
    uint64_t stops;        /* runs in which the chain stopped for good, not only until their end */
    uint64_t stops_by_absent;    /* those in which a paused or jailed validator had not voted YES */
    uint64_t missing[WHY_COUNT]; /* the validators of all runs that are missing after an upgrade */
    bool is_kira;
    const char *stop;   /* report_name_stop() of the rows */
    uint32_t most_left; /* the highest `came` of the rows that have lost hosts; 0: none has */
    bool needs_return_by_hand; /* report_needs_return_by_hand() holds for a run */
    double long_s;
    uint64_t long_halts; /* runs without a block for more than `long_s` */
    /* Thousandths of the power that have to upgrade unattended for those to be rare;
     * UNATTENDED_NEVER; or -1 unless all runs tell. */
    double needed;
    uint64_t jails;          /* runs in which a validator would be jailed */
    uint64_t jail_lists_cut; /* runs that jail more validators by name than a row lists */
    struct report_spread spreads[SPREAD_COUNT];
    double percentiles[PERCENTILES];   /* 1 to 100 of summary_get_main_figure() */
    uint64_t typical_seed;             /* of a run in which that figure is the median */
    struct report_counts jailed;       /* the validators that rows name, in their order */
    struct report_counts stop_reasons; /* the same as the next, only for `stops` */
    struct report_counts reasons;      /* why runs did not finish, the most frequent first */

    /* The caller adds these. */
    struct report_missed *missed; /* [missed_count] by validator; owned, NULL: not known */
    uint32_t missed_count;
    const struct genesis_record *records;
    const struct basis *basis;
    char vary[2][VARIED_MAX];
    bool enrolment;        /* standstills say how long an enrolment has to be */
    struct summary_shard { /* what --merge wants to know; shards 0: all seeds are there */
        uint32_t shard, shards;
        uint64_t seed_first, seed_last; /* of all shards together */
        int status;                     /* the exit status */
        char world[17];                 /* names the world, all but its seeds */
    } part;
};

struct tally_sample;
struct tally { /* starts as zeros */
    struct summary counted;
    struct tally_sample *samples;
    uint32_t room;
};

void tally_add(struct tally *tally, const struct result *row);

/* Returns the summary of the rows, and leaves the tally empty. */
struct summary tally_summarise(struct tally *tally, double long_s);

/* Returns whether each probability is known to five points up or down, that of a halt of over
 * `long_s` included. */
bool tally_is_precise(const struct tally *tally, double long_s);

bool summary_is_long_halt_rare(const struct summary *summary);

/* Returns whether there are enough runs to speak of 1 run in RARE_IN. */
bool summary_has_bad_case(const struct summary *summary);

void summary_clear(struct summary *summary);

/* Returns the figure that planners ask for: the time without a block, or the makespan. */
enum report_figure summary_get_main_figure(const struct summary *summary);

struct report_chance summary_estimate_chance(uint64_t count, uint64_t runs);

/* Sets the summary's `missed` from missed[runs][count]. */
void summary_add_missed(struct summary *summary, const uint32_t *missed, uint64_t runs,
                        uint32_t count);

/* Returns what max_enrolment_duration has to be at least, in seconds; below 0: no run tells. */
double summary_advise_enrolment_s(const struct summary *summary);

void report_json_summary(FILE *out, const struct summary *summary);

#endif
