/* Numbers, durations and foreign text as words, for the three kinds of report.
 *
 * Nothing here asks the locale: a decimal point is a point and a thousands separator a comma
 * everywhere. Functions that fill `text` return it, so that they can stand in an argument list.
 */
#ifndef STAGGER_SIM_REPORT_WORDS_H
#define STAGGER_SIM_REPORT_WORDS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define WORDS_MAX 32
#define WORDS_COLUMNS 100 /* of a terminal */

/* Seconds as milliseconds, rounded; clamped to +-9e12 s, 0 for what is no number. */
int64_t words_ms(double seconds);

/* "0s", "4.2s" below ten seconds, "48s", "22m48s", "1h02m10s", "120h05m"; rounded. Negative ones
 * are "-". */
const char *words_duration(char text[WORDS_MAX], int64_t ms);

/* "400", "10,000". */
const char *words_number(char text[WORDS_MAX], uint64_t n);

/* A fixed number of decimals, 0 to 6, rounded half away from zero; NULL when the value is no number
 * or beyond +-9e12. */
const char *words_fixed(char text[WORDS_MAX], double value, unsigned decimals);

/* Returns the "s" of a plural, or "". */
const char *words_plural(uint64_t n);

/* Returns the name under which people are shown a strategy: "stagger" for "draw". */
const char *words_strategy(const char *strategy);

/* Returns whether an option's value is meant as a number or a fraction, and not as names. */
bool words_is_amount(const char *value);

/* Prints a safe text and a line end from column `at`. Breaks lines between words, and indents the next ones. */
void words_wrap(FILE *out, const char *text, int at, int indent);

/* Text that people wrote, as proto/base/shown.h has it for a terminal. */
void words_plain(FILE *out, const char *text);

/* Writes a blank and a word as a shell takes it; returns how much was used, which may be all of the room. */
size_t words_shell(char *out, size_t room, const char *word);

#endif
