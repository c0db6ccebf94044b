/* Counts the account addresses and amounts of money in a part of a state, to show what would be
 * lost if it were dropped. */
#ifndef STAGGER_NODE_GENESIS_HOLDINGS_H
#define STAGGER_NODE_GENESIS_HOLDINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct holdings {
    uint64_t addresses; /* of accounts and operators; each occurrence counts */
    uint64_t amounts;   /* that are not zero */
    uint64_t size;      /* bytes scanned */
};

/* Adds the addresses and amounts in a piece of canonical JSON to a struct holdings. Always returns
 * true, so that it can serve as a state_sink. */
bool holdings_scan_text(void *holdings, const char *text, size_t size);

#endif
