/* Builds the genesis for a rollback: the old chain's state under its old id, without the plan that
 * halted it.
 *
 * KIP_65 requires the times of abandoned plans in the genesis, in an array `rollback_times` that
 * sekaid ignores. A plan's rollback_checksum is known before the vote: it is the hash of the old
 * chain's own genesis with this array. */
#ifndef STAGGER_NODE_GENESIS_ROLLBACK_H
#define STAGGER_NODE_GENESIS_ROLLBACK_H

#include <jansson.h>

#include "coord/units.h"
#include "node/genesis/plan.h"
#include "proto/base/encoding.h"
#include "proto/genesis/state.h"

struct rollback {
    const struct genesis_plan_file *plan;
    uint64_t height;     /* the initial height; 0: that of the attempt */
    uint32_t attempt;    /* 0: the first that has a genesis */
    const char *version; /* of the old binary; NULL: see rollback_write_genesis() */
};

/* Writes the export to `sink` as a genesis for the old binary: without the plan, with the plan's
 * time in rollback_times, a new initial height (kept in rollback->height), and a previous_proposer
 * if that is empty. The version becomes rollback->version; with NULL, the v0.1.22.11 that KIRA
 * always exports and its own binary refuses becomes the newest known one. */
MUST_CHECK bool rollback_write_genesis(struct state *export, struct rollback *rollback,
                                       const struct state_sink *sink, struct fault *fault);

/* Writes the old chain's own genesis with the plan's time added to rollback_times. A plan's
 * rollback_checksum is the hash of this text. */
MUST_CHECK bool rollback_write_checksum_input(struct state *genesis,
                                              const struct genesis_plan_file *plan,
                                              const struct state_sink *sink, struct fault *fault);

/* Computes a plan's rollback_checksum, in hex, from the old chain's genesis file. Also writes the
 * hashed text to the path `out`, unless that is NULL. */
MUST_CHECK bool rollback_compute_checksum(const char *genesis, const struct genesis_plan_file *plan,
                                          const char *out, char digits[HEX_TEXT(HASH_SIZE)],
                                          struct fault *fault);

/* Returns whether the checksum in a plan (`named`) equals the computed one (`ours`). It ignores
 * case, blanks and a leading "sha256:" or "0x". */
bool rollback_checksums_match(const char *named, const char *ours);

/* The plan's checksum, the computed one, and a sentence on whether they agree. */
struct rollback_checksums {
    char named[FAULT_MAX], ours[2 * HASH_SIZE + 1]; /* "": there is none */
    bool agrees;
    char text[FAULT_MAX + 80];
};

/* Compares the two. `ours` is the hex digits, or why they could not be computed, or "" while that
 * is in progress. */
struct rollback_checksums rollback_compare_checksums(const char *named, const char *ours);

#endif
