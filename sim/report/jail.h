/* Finds the validators that a Cosmos chain would jail: those that miss more than window - must of
 * any `window` consecutive blocks. A halt makes no blocks, so it jails nobody.
 *
 * Counters begin at zero, and votes that are only late are not counted. The simulation keeps a
 * jailed validator in the set. Every function takes a NULL watch, and does nothing then. */
#ifndef STAGGER_SIM_REPORT_JAIL_H
#define STAGGER_SIM_REPORT_JAIL_H

#include "sim/report/report.h"

struct jail_watch;

/* Returns a watch for `count` validators, or NULL if `window` is 0. */
struct jail_watch *jail_create(uint64_t window, uint64_t must, uint32_t count);
void jail_destroy(struct jail_watch **watch);

/* Records that the validator has missed `count` blocks in a row, from `first`. Its blocks must come
 * in ascending order. */
void jail_note_misses(struct jail_watch *watch, uint32_t validator, uint64_t first, uint64_t count);

/* Records that the validator never signs again while the chain continues. */
void jail_note_lost(struct jail_watch *watch, uint32_t validator);

/* Returns an absence that is jailed whoever proposes: even if each block waits for a failed
 * round. */
double jail_compute_sure_ms(uint64_t forgiven, int64_t block_ms, int64_t round_ms);

/* Writes the jailed validators to `jail`. One is listed by name only if singled_out[validator] is
 * true, because for the others it is chance. */
void jail_fill_result(const struct jail_watch *watch, const struct genesis_record *records,
                      const bool *singled_out, struct report_jail *jail);

/* Appends a sentence about the jailed validators of one run, if the chain's rule is known.
 * `cut_short` says that the simulation ended while more blocks could be missed. */
void jail_describe(const struct report_jail *jail, bool cut_short, struct sheet *sentences);

#endif
