/* Builds and installs the files on which an attempt of an upgrade runs (coord/UPGRADE.md, "The
 * ladder"). Both functions can be called again after a crash anywhere in them. They can take
 * long, so they run in a separate process, `stagger upgrade step`.
 *
 *     HOME/data                  the node's data. A file in them says for which attempt they were
 *                                made; without one they are the chain's original data
 *     HOME/data-upgrade/
 *         plan                   the upgrade of this folder, and the version that ran before it
 *         genesis.json           the chain's original genesis
 *         halt/                  the data of the halt, once an attempt has replaced them; read only
 *         0/data, genesis.json   made for attempt 0, with `export`, the state that it was made from
 *         1/digests              of a returned genesis: with the version that it names, and without
 *
 *     attempt_make()      copies the data of the halt --> N/data
 *                         or converts the old binary's export into the next genesis or the
 *                         rollback genesis --> N/genesis.json
 *                         or, if those data end too early, downloads the genesis from other nodes
 *     attempt_install()   HOME/data --> halt;  N/data --> HOME/data;  the genesis: one change
 *                         of node/backup/swap.h, like a restore
 *
 * The runtime exchanges the binary (node/runtime/runtime.h), and says how to run the old and the
 * new one next to the node. So this is the same for all drivers. What root creates is given to
 * the owner of the data.
 *
 *   A1 the data of the halt stay as they are until the next upgrade takes this folder.
 *   A2 data never come without a signing state, and never with one below `own`. Those that are put
 *      aside have none, so that no node signs with them again.
 *   A3 nothing is touched while the node runs.
 *   A4 from its stop to its start the node's signing state has a different name, and no node starts
 *      without it. So whatever else would start one, as a boot of the host does with units and
 *      containers, signs nothing. */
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
    bool is_fresh; /* attempt_install() replaces the data even if they are the attempt's already */
    struct ladder_rung rung;
    struct height last; /* the block at which the old chain has halted */
    uint64_t time;      /* of the plan, Unix */
    struct ladder_signed own;
    /* For chain.node and chain.others: one of these nodes provides the attempt's genesis if this
     * node's data do not reach that block. */
    const struct settings *settings;
};

/* Checks that the node's home has the rights, layout and disk space to build new data next to
 * HOME/data and to exchange the two. Call it before the halt too. The fault gives the obstacle and
 * its remedy. */
MUST_CHECK bool attempt_fits(const char *home, struct fault *fault);

/* Reads the version that ran before this plan's first attempt. Returns false if there was no
 * attempt yet. */
bool attempt_read_previous_version(const char *home, const char *plan,
                                   char before[RUNTIME_TARGET_MAX]);

/* Builds the attempt's data, and its genesis if it needs one, next to the node's data. `genesis`
 * receives its SHA-256, or zeros if there is none. `scratch` is a working folder for the
 * binaries (node/genesis/scratch.h). */
MUST_CHECK bool attempt_make(const struct attempt *attempt, const char *scratch,
                             uint8_t genesis[HASH_SIZE], struct fault *fault);

/* Replaces HOME/data and config/genesis.json by what attempt_make() has built. Does nothing if the
 * node already runs on them, and fails if it runs on other data. */
MUST_CHECK bool attempt_install(const struct attempt *attempt, struct fault *fault);

/* Reads from HOME/data what the node's key has signed last, and for which attempt these data
 * were made (-1 for the chain's original data). Fails if the signing state cannot be read, above
 * all with a remote signer. */
MUST_CHECK bool attempt_read_signing_state(const char *home, const char *plan, int *attempt,
                                           struct ladder_signed *own, struct fault *fault);

/* Returns whether what the node's key has signed last is of this chain. */
bool attempt_has_signed_on(const char *home, const char *chain_id);

/* Renames priv_validator_state.json of the stopped node, so that nothing can start the node (A4).
 * It can be repeated. */
MUST_CHECK bool attempt_hide_signing_state(const char *home, struct fault *fault);
/* Gives the signing state its normal name again, before the node is started. It can be repeated. */
MUST_CHECK bool attempt_unhide_signing_state(const char *home, struct fault *fault);

/* Reads the SHA-256 that the attempt's returned genesis has without its version. It is all zero for
 * any other genesis, and for one that an earlier release has built. */
void attempt_read_state_digest(const char *home, uint32_t attempt, const uint8_t genesis[HASH_SIZE],
                               uint8_t state[HASH_SIZE]);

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
MUST_CHECK bool attempt_set_owner(const struct attempt_work *work, const char *path);

/* Runs the old binary's `export` on the data at the halt, and converts the result into
 * FOLDER/genesis.json. If the export fails or is not of the last block, it downloads the genesis
 * from a node that runs it. `genesis` receives its SHA-256. */
MUST_CHECK bool attempt_write_genesis(const struct attempt_work *work, const char *folder,
                                      uint8_t genesis[HASH_SIZE]);

/* Computes the SHA-256 of FOLDER/genesis.json without app_state.upgrade.version. */
MUST_CHECK bool attempt_hash_state(const struct attempt_work *work, const char *folder,
                                   uint8_t state[HASH_SIZE]);

#endif
