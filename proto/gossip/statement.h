/* A statement is what a validator's gossip record says about an upgrade. coord/roll.h defines its
 * values.
 *
 *     struct ladder ---> statement ---> record.verdict ---> gossip ---> statement ---> struct roll
 *
 * Each record replaces its author's previous one, but two things are final: that the author has
 * left an attempt, and a STALLED that made another validator leave. They need no second kind of
 * signed message. The record that said them is kept in addition to its successors and passed on
 * (gossip.h). It holds the binding and both signatures, so anyone can check it later, even if its
 * author has bound new keys since.
 *
 * One number, the record's standing, expresses how much of it is final:
 *
 *     2 * left            it has left the attempts below `left`
 *     2 * attempt + 1     the same, and its STALLED in this attempt counts for good
 *
 * Of two records of one author, the one with the higher standing implies the other, so one is
 * enough. If an author's newest record says less than an earlier one, the two prove that it has
 * retracted something final. That changes no sum of voting power.
 */
#ifndef STAGGER_PROTO_STATEMENT_H
#define STAGGER_PROTO_STATEMENT_H

#include "coord/upgrade.h"
#include "proto/gossip/record.h"

#define STATEMENT_PLAN_SIZE 8     /* the first bytes of the plan's id */
#define STATEMENT_PROGRAM_SIZE 16 /* the first bytes of the binary's SHA-256 */

/* What a validator still lacks before the halt, one bit each. */
enum statement_missing {
    STATEMENT_NO_PROGRAM = 1, /* the binary is not there yet */
    STATEMENT_UNFIT = 2,      /* the binary does not run on this machine */
    /* The cause of STATEMENT_NO_RETURN is a failed rehearsal. */
    STATEMENT_RETURN_FAILED = 4,
    STATEMENT_UNVERIFIED = 8, /* the binary has no checksum; only a warning */
    STATEMENT_UNDECIDED = 16, /* the operator must identify a resource of the plan */
    STATEMENT_NO_RETURN = 32, /* it cannot return, as with a remote signer; only a warning */
};

/* The two highest bits of `missing` say whether a KIRA host would act without a person. */
#define STATEMENT_INTENT_MASK 192
enum statement_intent {
    STATEMENT_CONFIRMED = 64,
    STATEMENT_UNCONFIRMED = 128,
    STATEMENT_REHEARSAL_FAILED = 192,
};

struct statement {
    uint8_t plan[STATEMENT_PLAN_SIZE];
    struct roll_record words;
    uint32_t left;   /* the attempts below it are left for good */
    uint8_t missing; /* enum statement_missing */
    /* The hash of the binary for this attempt; all zero if there is none yet. */
    uint8_t program[STATEMENT_PROGRAM_SIZE];
    /* The hash of a returned genesis, or of one that was adapted to a fixed binary, without the
     * version that it names; or all zero. Each release of sekaid demands its own there, and stores
     * none. */
    uint8_t state[HASH_SIZE];
};

/* Builds an agent's statement from its upgrade state. The caller adds `missing` and `program`. */
struct statement statement_of(const struct ladder *ladder);

/* Encodes the statement into a record. Writes nothing if its word is ROLL_SILENT. */
void statement_write(const struct statement *statement, struct record *record);

/* Decodes a record's statement. Returns false, with zeros, if the record has none that this
 * version understands. */
bool statement_read(const struct record *record, struct statement *statement);

/* Returns what the statement counts as for an agent that says `own`: a genesis of the same attempt
 * and state is that agent's. */
struct roll_record statement_count_words(const struct statement *statement,
                                         const struct statement *own);

/* Returns the standing that the statement has by itself, from the attempts that it has left, or
 * 0. */
uint32_t statement_left(const struct statement *statement);
/* Returns the standing that the statement has if its STALLED or BARRED is made final too, or 0. */
uint32_t statement_most(const struct statement *statement);

/* Enters the standing of validator `who` into the roll. */
void statement_claim(struct roll *roll, uint32_t who, uint32_t standing);

#endif
