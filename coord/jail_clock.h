/* The clock that pages before jail (invariant `paged-before-jail`). The last alarm accepts excuses
 * that last for minutes or an hour, and the chain does not. So this clock counts the time since the
 * validator's latest signature in which the chain might have made blocks, whatever explains it.
 *
 *   J1 it runs while the validator is in the set, unless the chain is known to stand.
 *   J2 a page is due when half of the time is used that the validator had at that signature.
 *      Planned work within its time is paged when a quarter of what the chain forgives is left.
 *   J3 a time of doubt counts as what follows it. That is the time in which no agent has run, and
 *      a short lapse of the proof of a halt.
 *   J4 if the chain changes its rule, the time to jail changes by the difference.
 *
 * Example: the chain forgives 50 blocks of 2 s. The validator last signs at 12:00:00, and strangers
 * prove a halt from 12:00:10 to 12:05:00. The page is out by 12:05:40. */
#ifndef STAGGER_COORD_JAIL_CLOCK_H
#define STAGGER_COORD_JAIL_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

enum jail_membership { MEMBERSHIP_UNKNOWN, MEMBERSHIP_IN_SET, MEMBERSHIP_OUT_OF_SET };

struct jail_facts {
    int64_t now_ms;
    int64_t signed_ms; /* the time of the latest signature; 0: none is known */
    int64_t pace_ms;   /* the usual time between two blocks */
    int64_t limit_ms;  /* the chain forgives so long; 0: there is no limit, or none is known */
    int64_t left_ms;   /* of that, after the blocks that were missed earlier */
    int64_t limit;     /* the same limit in blocks; 0: it is not known now */
    enum jail_membership membership;
    bool does_chain_stand; /* it is known to make no blocks */
    bool is_work_on_time;  /* planned work explains the silence */
};

/* It starts as zero. Times are on the clock of facts->now_ms. */
struct jail_clock {
    bool has_begun;
    bool is_out_of_set;
    bool is_running;    /* otherwise it stands, or is in doubt (J3) */
    int64_t signed_ms;  /* the latest signature, or the latest moment out of the set; 0: none */
    int64_t allowed_ms; /* the time to jail then; 0: it is not known */
    int64_t limit;      /* in blocks, by which that was counted; 0: it is not known */
    int64_t used_ms;    /* of that time, */
    int64_t counted_ms; /* until this time */
    int64_t doubted_ms; /* since when it has been in doubt; 0: it is not */
};

enum jail_answer {
    JAIL_FAR,
    JAIL_HALF_USED,
    JAIL_NEAR_IN_WORK,
};

/* Brings the clock up to date, and returns whether a page is due. Call it each second. */
enum jail_answer jail_clock_advance(struct jail_clock *clock, const struct jail_facts *facts);

/* Returns the time that the validator has left if the clock keeps running. */
int64_t jail_clock_measure_left_ms(const struct jail_clock *clock);

/* Returns whether the clock has just been set by a signature, so that it has nothing to keep. */
bool jail_clock_is_at_start(const struct jail_clock *clock);

#endif
