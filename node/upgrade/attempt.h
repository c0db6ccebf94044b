/* What an attempt of an upgrade stands on, as files (coord/UPGRADE.md, "The ladder"). Both functions may be called again after a
 * crash anywhere in them, and take as long as they take: they are for a process of its own, `stagger upgrade step`.
 *
 *     HOME/data                  the node's. A file in it says for which attempt it was made; without one it is the chain's own
 *     HOME/data-upgrade/
 *         plan                   which upgrade this folder is of, and the version that ran before it
 *         genesis.json           the chain's own
 *         halt/                  the data of the halt, once an attempt has taken their place; never written to
 *         0/data, genesis.json   made for attempt 0, and `export`, the state that it was made from
 *
 *     attempt_make()      the data of the halt, copied --> N/data
 *                         or exported by the old program --> as the next genesis, or the returned one --> N/genesis.json
 *                         or, where those data end too early, the genesis of nodes that run it already
 *     attempt_install()   HOME/data --> halt;  N/data --> HOME/data;  the genesis
 *
 * The program is for the runtime to exchange (node/runtime/runtime.h), which also says how the old and the new one are run beside
 * the node: so this is the same for all drivers. What root makes belongs to whom the data belong.
 *
 *   A1 the data of the halt stay as they are until the next upgrade takes this folder.
 *   A2 data never come without a signing state, and never with one below `own`. Those that are put aside have none, so that
 *      nobody signs with them again.
 *   A3 nothing is touched while the node runs.
 *   A4 from its stop to its start the node's signing state has another name, without which no node starts: whatever else would
 *      start one, as a boot of the host does with units and containers, signs nothing.
 */
#ifndef STAGGER_NODE_UPGRADE_ATTEMPT_H
#define STAGGER_NODE_UPGRADE_ATTEMPT_H

#include <sys/types.h>

#include "coord/upgrade.h"
#include "node/home/cosmovisor.h"
#include "node/settings/settings.h"

#define ATTEMPT_PLAN_MAX 65 /* with its terminator */

struct attempt {
    char home[2048];
    char plan[ATTEMPT_PLAN_MAX];     /* the plan's id in hex */
    char before[RUNTIME_TARGET_MAX]; /* the previous version, saved at the first attempt */
    char chain_id[CHAIN_ID_MAX];     /* of the chain that it makes */
    char **program, **next;          /* commands of the old and new binary, to make a genesis */
    bool programs_need_root;         /* as in struct runtime_beside */
    struct ladder_rung rung;
    struct height last; /* the block at which the old chain has halted */
    uint64_t time;      /* of the plan, Unix */
    struct ladder_signed own;
    /* chain.node and chain.others: nodes of others, of which one runs the attempt's genesis when our own data do not reach to that block. */
    const struct settings *settings;
};

/* Checks before the halt that the home has the rights, layout and disk space for an attempt. The
 * fault gives the obstacle and its remedy. */
MUST_CHECK bool attempt_fits(const char *home, struct fault *fault);

/* Reads the version that ran before this plan's first attempt. Returns false if there was no
 * attempt yet. */
bool attempt_before(const char *home, const char *plan, char before[RUNTIME_TARGET_MAX]);

/* Builds the attempt's data, and its genesis if it needs one, next to the node's data. `genesis`
 * receives its SHA-256, or zeros if there is none. `scratch` is a working folder for the
 * binaries (node/genesis/scratch.h). */
MUST_CHECK bool attempt_make(const struct attempt *attempt, const char *scratch,
                             uint8_t genesis[HASH_SIZE], struct fault *fault);

/* Makes the attempt's data and genesis the node's own. Does nothing if the node already runs on
 * them. */
MUST_CHECK bool attempt_install(const struct attempt *attempt, struct fault *fault);

/* Reads from HOME/data what the node's key has signed last, and for which attempt these data
 * were made (-1 for the chain's original data). Fails if the signing state cannot be read, above
 * all with a remote signer. */
MUST_CHECK bool attempt_signed(const char *home, const char *plan, int *attempt,
                               struct ladder_signed *own, struct fault *fault);

/* attempt_hold() renames the signing state of the stopped node, so that nothing can start it
 * (A4); attempt_release() restores the name before the start. Both can be repeated. */
MUST_CHECK bool attempt_hold(const char *home, struct fault *fault);
MUST_CHECK bool attempt_release(const char *home, struct fault *fault);

/* --- attempt_genesis.c --- */

struct attempt_work {
    const struct attempt *attempt;
    const char *scratch;
    char data[2100];  /* HOME/data without links */
    char store[2140]; /* HOME/data-upgrade */
    char halt[2160];  /* where the data of the halt are now */
    uid_t uid;        /* the owner of the node's data */
    gid_t gid;
    struct fault *fault;
};

/* Gives `path` to the owner of the node's data, if this process runs as root. */
MUST_CHECK bool attempt_give(const struct attempt_work *work, const char *path);

/* Writes FOLDER/genesis.json from the state at the halt, or downloads it from a node that runs
 * it. `genesis` receives its SHA-256. */
MUST_CHECK bool attempt_genesis(const struct attempt_work *work, const char *folder,
                                uint8_t genesis[HASH_SIZE]);

#endif
