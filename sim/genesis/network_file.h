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
 * "jailed". Validators that are jailed or not bonded are left out.
 *
 * Powers keep their proportions, not their unit: 6.02 % becomes 6,020,000.
 */
#ifndef STAGGER_SIM_NETWORK_FILE_H
#define STAGGER_SIM_NETWORK_FILE_H

#include "proto/base/input.h"
#include "proto/block/history.h"
#include "proto/genesis/genesis.h"

/* Reads a network from a file; "-" is standard input. If the file does not show the kind of chain
 * (`told` is false), it is guessed from the powers: all 1 is KIRA, all 10 is DCL. Returns false
 * with a line in `error`; otherwise the caller calls genesis_clear(). */
bool network_from_file(const char *path, struct genesis *genesis, char error[INPUT_ERROR_MAX]);

/* Reads a network like network_from_file(), but from the latest blocks of the node whose RPC is at
 * `url`. Also sets *block_ms to the mean block time. */
bool network_from_node(const char *url, history_reader *read, struct genesis *genesis,
                       int64_t *block_ms, char error[INPUT_ERROR_MAX]);

#endif
