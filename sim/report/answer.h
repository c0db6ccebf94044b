/* The answer to a planner's question, in words: what summaries say, as the terminal and the page
 * show it. No other code turns a summary into text. */
#ifndef STAGGER_SIM_REPORT_ANSWER_H
#define STAGGER_SIM_REPORT_ANSWER_H

#include "sim/report/summary.h"

#define ANSWER_HEADLINE_MAX 2400
#define ANSWER_TEXT_MAX 300

struct answer {                         /* starts as zeros */
    char headline[ANSWER_HEADLINE_MAX]; /* one sentence about all runs */
    bool is_rare;                       /* a long halt is, which gives the headline its colour */
    bool breaks_floor;                  /* in any run, which makes the headline red too */
    bool good;                          /* nothing went wrong in any of them */
    bool leads_with_failure;            /* the headline is about what has gone wrong */
    bool is_for_page;                   /* it has "restarts of 1m" for "reboot=1m" */
    struct sheet findings;              /* sentences, with the probabilities */
    struct sheet figures;               /* the spreads of one summary; empty for a grid */
    struct sheet compared;           /* a row for each strategy or cell of a grid; can be empty */
    uint32_t labels;                 /* the columns of `compared` that name its rows */
    struct sheet remarks;            /* sentences below the tables */
    const struct summary *summaries; /* borrowed, for the charts */
    uint32_t count;
};

/* Describes the runs of the first summary. Any others are strategies to compare it with. */
void answer_describe_runs(struct answer *answer, const struct summary *summaries, uint32_t count);

/* Describes the cells of a grid. Each has its `vary`, and no runs if it was not played.
 * `basis` is that of the whole grid. */
void answer_describe_grid(struct answer *answer, const struct summary *cells, uint32_t count,
                          const struct basis *basis);

/* Describes the cells of `grid` once more, for readers who do not type options. */
void answer_describe_grid_for_page(struct answer *answer, const struct answer *grid,
                                   const struct basis *basis);

void answer_print(FILE *out, const struct answer *answer);
void answer_clear(struct answer *answer);

/* --- for the files that word an answer --- */

/* Adds a sentence. The first one is the headline, and all others are findings. */
__attribute__((format(printf, 2, 3))) void answer_say(struct answer *answer, const char *format,
                                                      ...);

/* Adds to a complete answer about an upgrade what its figures do not show: that DCL returns only by
 * hand, and KIRA's risk of paused and jailed validators. If the result depends on their votes, the
 * headline says so, and the answer is not good. */
void answer_add_chain_risks(struct answer *answer, const struct basis *basis);

/* Writes one of the summary's durations, or the word for one that did not end. */
const char *answer_write_time(char text[WORDS_MAX], const struct summary *summary, double seconds);

/* Writes "16 of 100 runs (16.0 %; 95 % interval 10.1 to 24.4 %)". */
const char *answer_write_chance(char text[ANSWER_TEXT_MAX], uint64_t count, uint64_t runs);

/* Writes "16 of 100 runs", or "none of 100 runs". */
const char *answer_write_runs(char text[ANSWER_TEXT_MAX], uint64_t count, uint64_t runs);

/* Says in the headline that the floor is broken in `extent`, such as "3 of 20 runs". If something
 * worse is there already, the sentence names both. */
void answer_say_broken_floor(struct answer *answer, const char *extent);

/* Writes the length of a long halt: "over 30m". */
const char *answer_write_long(char text[ANSWER_TEXT_MAX], const struct summary *summary);

/* Writes what would make a long halt rare, as a sentence that begins in lower case. Returns NULL if
 * no run tells. */
const char *answer_write_help(char text[ANSWER_TEXT_MAX], const struct summary *summary);

/* Adds a finding after that sentence if it names a share of the voting power. The options count
 * validators, so the finding says how to try it. */
void answer_explain_power(struct sheet *findings, const struct summary *summary);

/* Returns the start of a sentence about the runs that did not end on the new version. */
const char *answer_name_failed_upgrade(const struct summary *summaries, uint32_t count);

/* Adds the columns of figures to `compared`, after those that name the rows, and then the figures
 * of one summary, after its labels. */
void answer_add_columns(struct answer *answer);
void answer_add_figures(struct answer *answer, const struct summary *summary);

/* Adds the remarks that explain the words in the tables. */
void answer_explain_words(struct answer *answer);

#endif
