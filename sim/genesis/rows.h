/* Validators as rows of cells, the common form of all node answers and tables. Only sim/genesis/
 * includes this.
 *
 *     JSON, YAML --> answers.c --+
 *                                +--> struct validator_rows --> rows.c --> genesis, reading
 *     a table ----> table.c -----+
 *                     columns.c  chooses its columns, numbers.c reads what people write
 *                     totals.c   finds the rows that only add up others
 */
#ifndef STAGGER_SIM_ROWS_H
#define STAGGER_SIM_ROWS_H

#include <jansson.h>

#include "sim/genesis/network_file.h"

#define ROWS_TITLE_MAX 64
/* What the values of a JSON or YAML list can take in memory, estimated with these costs. */
#define ROWS_MEMORY_MAX ((size_t)120 << 20)
#define ROWS_OBJECT_COST 260
#define ROWS_VALUE_COST 140
#define ROWS_TOO_MANY_VALUES                                                                       \
    "it has too many values to be a list of validators; keep only names and voting powers"

/* One row. Its texts are borrowed, and "" where it has no such cell. */
struct validator_row {
    uint32_t line; /* of a table; 0: it is from a list */
    const char *name, *address, *key, *status, *jailed, *active, *zone;
    const char *owner; /* the operator's address */
    const char *label; /* the first cell of its line that is not empty */
    const char *power_text;
    double power;         /* below 0: its cell has no valid number */
    const char *left_out; /* why it is no validator, if that is known already; or NULL */
};

struct validator_rows {
    struct validator_row *list; /* owned */
    uint32_t count, room;
    bool is_kira;    /* every validator has the power 1 */
    bool is_staked;  /* the powers are the Cosmos SDK's tokens */
    bool is_percent; /* the title of the powers has a percent sign */
};

/* --- rows.c --- */

/* Appends an empty row and returns it. */
struct validator_row *rows_append(struct validator_rows *rows);

/* Builds a network from the rows that are active validators, and adds the others to the reading.
 * Returns false with a line in `error`. */
bool rows_build_network(struct validator_rows *rows, struct genesis *genesis,
                        struct network_reading *reading, char error[INPUT_ERROR_MAX]);

/* Fails with the message for a list that has more rows than a network can have. */
bool rows_refuse_count(char error[INPUT_ERROR_MAX]);

/* Sets the kind of chain from the powers, unless the source has specified it. KIRA gives every
 * validator the power 1, and DCL 10. */
void rows_guess_chain_kind(struct genesis *genesis);

/* Copies only the letters of a name, in lower case: "Voting Power (%)" becomes "votingpower". */
void rows_normalize_name(const char *name, char plain[ROWS_TITLE_MAX]);

/* Returns whether the text is one of the words in the NULL-terminated list, in any letter case. */
bool rows_is_one_of(const char *text, const char *const *words);

/* --- totals.c --- */

/* The powers of the rows that count, and of all that have one but are no totals. */
struct power_sums {
    double active, all;
    uint32_t count, last;
};

struct power_sums totals_sum_powers(const struct validator_rows *rows);

/* Leaves out the rows that are totals, subtotals or statistics of the others. */
void totals_leave_out(struct validator_rows *rows);

/* Adds doubts about rows that count and might be totals, and about shares that are not the
 * whole. */
void totals_add_doubts(const struct validator_rows *rows, struct network_reading *reading);

/* --- answers.c, yaml.c --- */

/* Collects the rows of all lists of validators in the documents, from which they borrow. */
bool rows_read_answers(json_t *documents, struct validator_rows *rows,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX]);

/* Parses YAML into a JSON array of its documents. Returns NULL with the problem and advice in
 * `error`. */
json_t *rows_parse_yaml(const char *text, size_t size, char error[INPUT_ERROR_MAX]);

/* --- table.c, columns.c --- */

#define TABLE_COLUMNS_MAX 256

/* One line of a table: its cells follow each other in memory, each ended by a zero byte. */
struct table_line {
    const char *cells;
    uint32_t count, number;
};

struct table {
    const struct table_line *titles; /* NULL: it has none */
    const struct table_line *lines;  /* those below the titles */
    uint32_t count;
};

/* Reads a table into rows, which borrow from the text and modify it. */
bool rows_read_table(char *text, const struct table_hints *hints, struct validator_rows *rows,
                     struct network_reading *reading, char error[INPUT_ERROR_MAX]);

/* Splits the text in place into the lines that are not blank. *lines starts as NULL and *count as
 * 0, and the caller frees *lines in any case. */
bool table_split_lines(char *text, struct table_line **lines, uint32_t *count,
                       char error[INPUT_ERROR_MAX]);

/* Returns the line's cell in this column, or "" if the line is NULL or has none there. */
const char *table_get_cell(const struct table_line *line, uint32_t column);

/* How surely a title names the voting power, the surest first. */
enum title_rank { TITLE_POWER, TITLE_STAKE, TITLE_VAGUE, TITLE_UNKNOWN, TITLE_OTHER };
enum title_rank columns_rank_title(const char *title);

/* Chooses the column with the voting power. Fails if none can have it, or if two can and differ. */
bool columns_find_power(const struct table *table, const struct table_hints *hints,
                        uint32_t *column, char error[INPUT_ERROR_MAX]);

/* Sets *mark to the column's decimal mark. Fails if its numbers can be read in two ways. *open is
 * set if they can, but give the same shares. */
bool columns_find_decimal_mark(const struct table *table, uint32_t column, char *mark, bool *open,
                               char error[INPUT_ERROR_MAX]);

/* --- numbers.c --- */

/* Parses the number at the start of a cell, with `mark` before the decimals. It accepts a currency
 * sign, grouped digits, an exponent and a suffix such as k. Returns -1 if there is no number or it
 * is negative. */
double numbers_parse(const char *text, char mark);

#define MARK_NONE '\0' /* the number has no point and no comma */
#define MARK_OPEN '?'  /* it has one, which can also group thousands: 950.125 */

/* Returns '.' or ',' if only that can be the decimal mark of this number, or one of the above. */
char numbers_infer_mark(const char *text);

/* Copies the word that follows the number and its suffix, in lower case: "atom" of "1.2M ATOM". */
#define NUMBERS_UNIT_MAX 24
void numbers_copy_unit(const char *text, char unit[NUMBERS_UNIT_MAX]);

/* Returns whether the number at the start of the cell is followed by a percent sign. */
bool numbers_is_percent(const char *text);

#endif
