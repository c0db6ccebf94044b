/* Validators as rows of named cells, the common form of all node answers and tables. Only
 * sim/genesis/ includes this. */
#ifndef STAGGER_SIM_ROWS_H
#define STAGGER_SIM_ROWS_H

#include <jansson.h>

#include "proto/base/input.h"
#include "proto/genesis/genesis.h"

#define ROWS_NO_POWER 100

/* Rates how surely a column with this name holds the voting power: 0 is best, and ROWS_NO_POWER
 * means that it does not. */
uint32_t rows_rank_power_column(const char *name);

/* Parses YAML into a JSON array of its documents. Returns NULL with the problem and advice in
 * `error`. */
json_t *rows_parse_yaml(const char *text, size_t size, char error[INPUT_ERROR_MAX]);

/* Parses a table into a JSON array of rows, and modifies the text. Returns NULL with the problem
 * and advice in `error`. */
json_t *rows_parse_table(char *text, char error[INPUT_ERROR_MAX]);

/* Builds a network from the arrays in `documents` whose rows have powers. `people` means that
 * numbers are written as people do, such as 1,234.5 or 1.234,5. Returns false with a line in
 * `error`. */
bool rows_read(json_t *documents, bool people, struct genesis *genesis,
               char error[INPUT_ERROR_MAX]);

/* Sets the kind of chain from the powers, unless the source has specified it. KIRA gives every
 * validator the power 1, and DCL 10. */
void rows_guess_chain_kind(struct genesis *genesis);

#endif
