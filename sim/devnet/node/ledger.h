/* What a node knows of its chain: the block log, its own replica of the application, and where transactions lie.
 *
 *     blocks.log --devnet_ledger_follow()--> every new block, in order
 *                                               |-- into the replica (app.h), its hash compared with the next header
 *                                               |-- its hash and its transactions' into the index
 *                                               '-- taken(block), for whoever wants to know
 *
 * The log is written by the chain process; it need not be there yet. Of blocks and transactions nothing is kept but their
 * places and the first bytes of their hashes; of the first and the last block the header.
 */
#ifndef STAGGER_SIM_DEVNET_NODE_LEDGER_H
#define STAGGER_SIM_DEVNET_NODE_LEDGER_H

#include "sim/devnet/app/store.h"

typedef void devnet_ledger_taken(void *context, const struct stored_block *block);

struct devnet_ledger_mark { /* of one block */
    struct header header;
    struct block_id id;
};

#define LEDGER_BLOCK UINT32_MAX
struct devnet_ledger_place { /* where something lies whose hash is asked for */
    uint64_t key;            /* the first bytes of the hash */
    uint32_t block;          /* counted from the first */
    uint32_t index;          /* of a transaction in it; LEDGER_BLOCK: the block itself */
};

struct devnet_ledger { /* everybody may read the first part; it changes in ledger.c only */
    struct app *app;
    int64_t first, head;                  /* 0: no block yet */
    struct devnet_ledger_mark begin, end; /* the first and the last block; without one: no hashes */
    /* Whether the last block could be applied; it could not where a chain has died or halted by plan, or goes on with another
     * program only. */
    bool applied;
    int64_t refuses_after; /* its owner sets this: later blocks are stored and not applied */

    char *path;
    struct store *store; /* NULL: not there yet */
    devnet_ledger_taken *taken;
    void *context;
    uint8_t app_hash[HASH_SIZE];     /* behind the last block */
    uint32_t *members, member_count; /* whose V(head) is, in its order */
    struct devnet_ledger_place *places;
    uint32_t place_count, place_room;
};

/* The application becomes the ledger's. */
struct devnet_ledger *devnet_ledger_create(const char *path, struct app *app,
                                           devnet_ledger_taken *taken, void *context);
void devnet_ledger_destroy(struct devnet_ledger **ledger);

/* Takes in what was appended, but at most `limit` blocks, and none behind one that this program could not apply;
 * devnet_ledger_behind() says whether there are more. False with
 * a fault when the log cannot be read, or when it is another chain's: its blocks do not give the hashes that it says. */
MUST_CHECK bool devnet_ledger_follow(struct devnet_ledger *ledger, uint32_t limit,
                                     struct fault *fault);
bool devnet_ledger_behind(const struct devnet_ledger *ledger);

/* False when there is no such block. */
MUST_CHECK bool devnet_ledger_read(const struct devnet_ledger *ledger, int64_t height,
                                   struct stored_block *block);

/* V(height) as /validators shows it, also of the two heights behind the last block; *members is owned by the caller
 * (free). False when it is not known. */
MUST_CHECK bool devnet_ledger_members(const struct devnet_ledger *ledger, int64_t height,
                                      struct stored_member **members, uint32_t *count);

/* What this address has in V(height); false: it is not in it. */
MUST_CHECK bool devnet_ledger_member(const struct devnet_ledger *ledger, int64_t height,
                                     const uint8_t address[ADDRESS_SIZE], struct member *member);

/* The block that has this hash, or holds the transaction with it, at *index; to be cleared. False when there is none. */
MUST_CHECK bool devnet_ledger_find(const struct devnet_ledger *ledger,
                                   const uint8_t hash[HASH_SIZE], bool tx,
                                   struct stored_block *block, uint32_t *index);

#endif
