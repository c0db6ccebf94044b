/* Prints a roll call (node/rollcall/rollcall.h) for `stagger status` and `stagger upgrade status`:
 *
 *     roll call  50 % of the voting power is back (50 of 100); 17 % (17) is lacking for more ...
 *     missing      25 %  bob (7A3F0122)
 *                  20 %  carol (0C41D9E7)
 *
 * Each validator has its own line, so that no moniker can pose as several. */
#ifndef STAGGER_NODE_COMMAND_ROLLCALL_PRINT_H
#define STAGGER_NODE_COMMAND_ROLLCALL_PRINT_H

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>

/* Prints the roll call, with `indent` before each line and at most `rows` missing validators.
 * Prints nothing if `report` is not an object. */
void rollcall_print(FILE *out, const char *indent, const json_t *report, size_t rows);

/* Prints only the last lines of a counted roll call: that its node might be cut off, after `label`,
 * and the votes if they are split. */
void rollcall_print_doubts(FILE *out, const char *indent, const char *label, const json_t *report);

/* Prints the first `rows` validators of a list that has `count` in all, each with its share of the
 * `total` voting power. `label` stands before the first. */
void rollcall_print_validators(FILE *out, const char *indent, const char *label, const json_t *list,
                               int64_t count, int64_t total, size_t rows);

#endif
