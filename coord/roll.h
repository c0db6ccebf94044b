/* The roll tallies what the validators of U say about an upgrade, by voting power (UPGRADE.md).
 *
 *     records, the newest of each ----> roll_hear() ---+
 *                                                      +--> roll_power(): "who names this genesis?"
 *     statements, whoever passes on --> roll_claim() --+
 *
 * A record is what a validator's agent says now, and its next one replaces it. A statement is
 * final:
 *
 *     left = n      the signer has left the attempts below n and signs nothing in them
 *     against = n   the signer has said STALLED in attempt n - 1, and somebody's leaving rests on that
 *
 * Both numbers only grow, so statements can arrive late, twice, in parts and from anyone, and two
 * rolls that have heard the same are equal. The caller has already verified every signature.
 *
 * Worked example: four validators of power 1. Numbers 0 and 1 have left = 1, number 2 says STALLED
 * in attempt 0. Then ROLL_LEFT of attempt 0 is 2, no certificate; ROLL_STALLED is 3, more than two
 * thirds.
 *
 * Invariants:
 *   R1 left, against, and the attempt of a record never go down.
 *   R2 nothing that was said, in whatever order, changes what a statement adds to a sum.
 *
 * A roll is for one plan. The next plan needs a new one.
 *
 * Memory: the voices, one for each validator, belong to the caller and outlive the roll. It does
 * not know which validator is asking, so observers and agents that have heard the same can share
 * it. A caller that asks often can lend it `sums`, a cache of the latest answers.
 */
#ifndef STAGGER_COORD_ROLL_H
#define STAGGER_COORD_ROLL_H

#include "coord/units.h"

#define ROLL_POWER_MAX (INT64_C(1) << 60) /* of the whole set, as in CometBFT */
#define ROLL_ATTEMPTS_MAX 64              /* after that, the operators must decide */

/* The phase that an agent reports. The numbers are on the wire and in journals, so new ones go
 * at the end, and must be phases of an attempt. */
enum roll_word {
    ROLL_SILENT,
    ROLL_PREPARING, /* the plan is known, and something is still missing */
    ROLL_READY,
    ROLL_HALTED,   /* reports the last block */
    ROLL_BUILDING, /* data or genesis of this attempt are being made */
    ROLL_WAITING,  /* reports its genesis and waits for the others */
    ROLL_LAUNCHED, /* no block yet */
    ROLL_ENROLLED, /* has seen a block of this attempt */
    ROLL_STALLED,  /* no block for too long */
    ROLL_BARRED,   /* the same, since its validator has signed at these heights before */
    ROLL_GIVEN_UP, /* has left this attempt */
    ROLL_PROVEN,   /* has seen the block that ends the trial */
    ROLL_WORD_COUNT,
};

struct roll_record {
    enum roll_word word;
    uint32_t attempt;
    struct height seen;           /* latest block of this attempt; 0: none */
    struct height last;           /* s, the last block before the halt */
    uint8_t last_hash[HASH_SIZE]; /* all zero: not known yet */
    uint8_t genesis[HASH_SIZE];   /* its hash for this attempt; all zero: none reported */
};

struct roll_voice {
    int64_t power;
    uint32_t left, against;
    struct roll_record record;
};

enum roll_ask {
    ROLL_HEARD,    /* who says anything */
    ROLL_LEFT,     /* who has left this attempt */
    ROLL_STOPPED,  /* who says STALLED in it, or has left it */
    ROLL_AGAINST,  /* who has said so for good, or has left it */
    ROLL_HINDERED, /* who says BARRED in it */
    ROLL_SEEN,     /* who has seen block `height` of this attempt, with genesis `hash`; NULL: any */
    ROLL_LAST,     /* who reports `hash` for the last block; NULL: any */
    ROLL_GENESIS,  /* who reports genesis `hash` for this attempt; NULL: any */
};

struct roll_question {
    enum roll_ask ask;
    uint32_t attempt;
    struct height height;
    const uint8_t *hash;
    uint32_t except; /* left out, as the asker knows its own state better; or VALIDATOR_NONE */
};

#define ROLL_SUMS 16 /* a step asks about ten different questions */

struct roll_sums {
    struct {
        struct roll_question question;
        uint8_t hash[HASH_SIZE];
        int64_t power;
    } sum[ROLL_SUMS];
    uint32_t count;   /* questions cached so far; the oldest are overwritten */
    uint32_t changes; /* of voices since the last question */
    bool asked;       /* anything was asked since the cache was dropped */
    bool last_known;
    const struct roll_record *last;
};

struct roll {
    struct roll_voice *voices;
    uint32_t count;
    int64_t total;
    struct roll_sums *sums; /* NULL: no cache */
};

/* Initializes a roll from voices whose powers are set, and clears their other fields. Returns
 * false if a power is not positive or the sum exceeds ROLL_POWER_MAX. */
bool roll_init(struct roll *roll, struct roll_voice *voices, uint32_t count);

/* Stores a validator's newest record. Pass its records in the order in which it signed them. */
void roll_hear(struct roll *roll, uint32_t who, const struct roll_record *record);

/* Stores a validator's final statement. Pass 0 for a number that it does not state. */
void roll_claim(struct roll *roll, uint32_t who, uint32_t left, uint32_t against);

/* Makes the STALLED of this attempt final for `self` and for all that say it now, because this
 * validator leaves the attempt on their word. */
void roll_keep(struct roll *roll, uint32_t attempt, uint32_t self);

/* Returns whether validator `who` matches the question. */
bool roll_says(const struct roll *roll, uint32_t who, const struct roll_question *question);

/* Returns the voting power of the validators that match the question. */
int64_t roll_power(const struct roll *roll, struct roll_question question);

/* Returns the greatest power that agrees on one hash other than `question.hash`. Only for
 * ROLL_LAST and ROLL_GENESIS. */
int64_t roll_rival(const struct roll *roll, struct roll_question question);

/* Returns a record with the last block that more than a third report among those that have begun
 * an attempt, or NULL. One of them is honest, and has heard it from two thirds. */
const struct roll_record *roll_last(const struct roll *roll);

/* Returns whether `power` is more than two thirds of the total. */
static inline bool roll_two_thirds(const struct roll *roll, int64_t power)
{
    return 3 * power > 2 * roll->total;
}

/* Returns whether `power` is more than a third of the total, so that it includes an honest
 * validator. */
static inline bool roll_third(const struct roll *roll, int64_t power)
{
    return 3 * power > roll->total;
}

/* Returns whether the hash is not all zeros. */
static inline bool roll_hash_set(const uint8_t hash[HASH_SIZE])
{
    uint8_t any = 0;
    for (int i = 0; i < HASH_SIZE; i++)
        any |= hash[i];
    return any != 0;
}

#endif
