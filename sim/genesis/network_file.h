/* Reads a network's validators from whatever its operators have at hand:
 *
 *     a genesis                                  proto/genesis/genesis.h; also with gen_txs
 *     `curl NODE/validators?per_page=100`        every page, one after another in one file
 *     `gaiad query staking validators`           as JSON or YAML
 *     a table of an explorer or a spreadsheet    one line for each validator, a column for power
 *     a node                                     its current set, and who is not signing
 *
 * All but the genesis are read as rows of named cells. A cell's name shows what it is:
 * "voting_power", "Voting Power (%)", "tokens", "stake"; "moniker", "Validator"; "status",
 * "jailed". Validators that are jailed or not bonded are left out, and the reading lists them.
 *
 * Powers keep their proportions, not their unit: 6.02 % becomes 6,020,000.
 */
#ifndef STAGGER_SIM_NETWORK_FILE_H
#define STAGGER_SIM_NETWORK_FILE_H

#include "proto/base/input.h"
#include "proto/block/history.h"
#include "proto/genesis/genesis.h"

/* What decides how a table is read. Zeros leave it to the table. */
struct table_hints {
    const char *power_column; /* its title, or its number from 1 */
    char decimal_mark;        /* '.' or ',' */
};

struct left_out_row {
    uint32_t line;   /* of a table; 0: it is from a list */
    const char *why; /* static: "jailed" */
    char name[GENESIS_MONIKER_MAX];
};

struct known_zone {
    bool known;
    int32_t minutes; /* east of UTC */
};

#define READING_DOUBTS_MAX 8

/* How a network was read, and what else its source shows. It starts as zeros. */
struct network_reading {
    bool is_genesis, is_table;
    uint32_t column;   /* of a table: the one with the power, from 1 */
    char title[64];    /* its title, or the key in a list; can be empty */
    char decimal_mark; /* of a table; 0: its powers have no point and no comma */
    bool mark_is_open; /* the other mark gives the same shares */
    /* validators with the name of an earlier one, and no address to tell them apart */
    uint32_t repeats;
    char repeated[INPUT_QUOTE_MAX]; /* one such name */
    bool has_zone_column, has_status_column, has_several_dates;
    struct {
        uint32_t zones, states, jailed, names;
    } known;                                          /* for so many validators */
    char doubts[READING_DOUBTS_MAX][INPUT_ERROR_MAX]; /* what might have been misread */
    uint32_t doubt_count;
    struct left_out_row *left_out;
    uint32_t left_out_count, left_out_room;
    struct known_zone *zones;           /* one for each record; NULL: none is known */
    uint32_t unknown_zones;             /* cells that are no time zone */
    char unknown_zone[INPUT_QUOTE_MAX]; /* the first of them */
    /* Only of a node. */
    uint64_t min_validators; /* KIRA's property; 0: not known */
    int64_t block_ms;        /* the median time between blocks; 0: not known */
    int64_t halted_ms;       /* how long there has been no block; 0: the chain runs */
};

/* Reads a network from a file; "-" is standard input. If the file does not show the kind of chain
 * (`told` is false), it is guessed from the powers: all 1 is KIRA, all 10 is DCL. Returns false
 * with a line in `error`; otherwise the caller calls genesis_clear(). reading_clear() is due in
 * either case. */
bool network_from_file(const char *path, const struct table_hints *hints, struct genesis *genesis,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX]);

/* Reads a network like network_from_file(), but from the latest blocks of the node whose RPC is at
 * `url`. */
bool network_from_node(const char *url, history_reader *read, struct genesis *genesis,
                       struct network_reading *reading, char error[INPUT_ERROR_MAX]);

/* Adds a row that is no validator of the set. `why` must be static. */
void reading_leave_out(struct network_reading *reading, uint32_t line, const char *name,
                       const char *why);

/* Adds a sentence about something that might have been misread, if there is room for it. */
__attribute__((format(printf, 2, 3))) void reading_add_doubt(struct network_reading *reading,
                                                             const char *format, ...);
void reading_clear(struct network_reading *reading);

#endif
