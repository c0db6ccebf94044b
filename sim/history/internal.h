/* What the files of `stagger sim --replay` share. No other module includes this. */
#ifndef STAGGER_SIM_HISTORY_INTERNAL_H
#define STAGGER_SIM_HISTORY_INTERNAL_H

#include "sim/report/jail.h"
#include "sim/history/history.h"

#define REPLAY_ROWS 3
#define RESTART_LOST (-1)
#define REPLAY_MISSING 10 /* of 1,000 signatures, those that simulated commits leave out */

/* A period in which a validator did not sign, or was out of the set. */
struct absence {
    uint32_t validator;
    bool out;               /* out of the set, and not only down */
    bool before;            /* it began before the first block */
    int64_t from_ms, to_ms; /* INT64_MAX: to the end */
    uint64_t missed;
};

/* What the real blocks show. */
struct replay_analysis {
    int64_t block_ms, slow_ms; /* the median time between blocks; one that few exceed */
    uint32_t halt; /* the index of the first block after the longest halt that has ended; 0: none */
    int64_t lasting_ms;   /* how long there has been no block after the last; 0: no halt */
    uint32_t provisional; /* blocks whose commit is not the canonical one */
    uint64_t late_votes;  /* missing signatures that are not part of an absence */
    struct absence *absences;
    uint32_t absence_count, absence_room;
    int64_t *restart_ms; /* by validator; 0: it did not restart, RESTART_LOST: it never signed */
    uint32_t restarted, back; /* how many went down, and how many of them returned */
    struct result row;
    struct report_history history;
};

struct simulated_run {
    struct result row;
    struct report_history history;
};

/* Returns the kind of chain that the blocks are from, or CHAIN_OPEN if that is not known. */
enum chain_kind history_find_chain_kind(const struct block_history *history);

/* Analyses the blocks: the block time, the halt, the absences and the restart times. Free the
 * analysis with history_clear_analysis(). */
void history_analyse_blocks(const struct block_history *history, struct replay_analysis *analysis);
void history_clear_analysis(struct replay_analysis *analysis);

/* Returns a chart point with the live, the required and the total amount: in members, or with
 * by_power in thousandths of the power. */
struct report_point history_make_chart_point(bool by_power, uint32_t members, uint32_t live,
                                             int64_t live_power, int64_t power);

/* Returns the mean time that a failed round has cost on this chain, or 0 if there was none. */
int64_t history_measure_round_ms(const struct block_history *history,
                                 const struct replay_analysis *analysis);

/* Simulates the same network with agents. If `together`, all stop at one block, as for an upgrade
 * at a height; otherwise they take turns. With restart_ms 0, each restart takes as long as it
 * really did. Returns NULL, or the reason why the network cannot be simulated. */
const char *history_simulate_restarts(const struct block_history *history,
                                      const struct replay_analysis *analysis, bool together,
                                      int64_t restart_ms, uint64_t seed,
                                      struct simulated_run *played);

/* Fills in the record's address, power and name. One without a name gets the start of its
 * address. */
void history_describe_validator(const struct block_history *history, uint32_t v,
                                struct genesis_record *record);

/* Writes the real blocks as a trace in the simulator's format. Returns false if writing fails. */
bool history_write_trace(const struct block_history *history,
                         const struct replay_analysis *analysis, FILE *out);

/* Prints every halt, and the longest absences. */
void history_print_absences(FILE *out, const struct block_history *history,
                            const struct replay_analysis *analysis);

#endif
