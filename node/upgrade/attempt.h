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
 *         by-hand-1/             data that the operator had put in place of an attempt's
 *         0/data, genesis.json   made for attempt 0, with `export`, the state that it was made from
 *         0/digests              of that genesis as it was built: with the version that it names, and without
 *         0/fix                  the version that it names instead, since a fixed binary has come
 *         0/fixed                its SHA-256 with that version
 *         0/exported             the modules of chain/unexported.h whose records the export has
 *         export-failed          the old version's latest export has failed
 *         keep                   an attempt has a genesis, so only halt/ has the earlier blocks
 *
 *     attempt_make()      copies the data of the halt --> N/data
 *                         or converts the old binary's export into the next genesis or the
 *                         rollback genesis --> N/genesis.json
 *                         or, if those data end too early, downloads the genesis from other nodes
 *     attempt_install()   HOME/data --> halt;  N/data --> HOME/data;  the genesis: one change
 *                         of node/backup/swap.h, like a restore
 *                         before that, for a fixed binary: its version --> N/genesis.json
 *
 * The runtime exchanges the binary (node/runtime/runtime.h), and says how to run the old and the
 * new one next to the node. So this is the same for all drivers. What root creates is given to
 * the owner of the data.
 *
 *   A1 the data of the halt stay as they are until the next upgrade takes this folder. With `keep`,
 *      that upgrade renames the folder to data-upgrade-ID, and only the operator removes it. That
 *      mark is there before the node has a genesis in their place.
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

#define ATTEMPT_EXPORT_FAILED "export-failed"
#define ATTEMPT_PLAN_MAX 65     /* with its terminator */
#define ATTEMPT_VERSION_MAX 128 /* of a genesis, likewise */

struct attempt {
    char home[2048];
    char plan[ATTEMPT_PLAN_MAX];     /* the plan's id in hex */
    char before[RUNTIME_TARGET_MAX]; /* the previous version, saved at the first attempt */
    char chain_id[CHAIN_ID_MAX];     /* of the chain that it makes */
    char **program, **next;          /* commands of the old and new binary, to make a genesis */
    bool programs_need_root;         /* as in struct runtime_beside */
    bool is_fresh; /* attempt_install() replaces the data even if they are the attempt's already */
    /* The SHA-256 on which the agents have agreed, if `next` might be a fix to which that genesis
     * is to be adapted; otherwise zeros. */
    uint8_t agreed[HASH_SIZE];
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
 * node already runs on them, and fails if it runs on other data. With attempt->agreed, the genesis
 * first gets the version of the new binary, which is run in `scratch`; otherwise that can be
 * NULL. */
MUST_CHECK bool attempt_install(const struct attempt *attempt, const char *scratch,
                                struct fault *fault);

/* Returns whether an attempt of this plan has replaced the node's data. */
bool attempt_was_installed(const char *home, const char *plan);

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

/* What is known about an attempt's genesis, in addition to the SHA-256 with which it was built. */
struct attempt_genesis {
    uint8_t state[HASH_SIZE];      /* its SHA-256 without the version; zeros if none was computed */
    char fix[ATTEMPT_VERSION_MAX]; /* the version that a fixed binary has given it, or "" */
    uint8_t fixed[HASH_SIZE];      /* its SHA-256 with that version, or zeros */
};

/* Reads that for the attempt's genesis which was built with this SHA-256. */
struct attempt_genesis attempt_read_genesis(const char *home, uint32_t attempt,
                                            const uint8_t genesis[HASH_SIZE]);

/* Returns the modules of chain/unexported.h whose records were in the export for this attempt. */
uint32_t attempt_read_exported(const char *home, const char *plan, uint32_t attempt);
/* Returns whether the old version's latest export for this plan has failed. */
bool attempt_has_export_failed(const char *home, const char *plan);
/* Writes where the data of this plan's halt are, or "" if they are gone. Returns `path`. */
const char *attempt_find_halt_data(const char *home, const char *plan,
                                   char path[COSMOVISOR_PATH_MAX]);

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
 * from a node that runs it. `genesis` receives its SHA-256, and `exported` the result of
 * unexported_find_in_export(). */
MUST_CHECK bool attempt_write_genesis(const struct attempt_work *work, const char *folder,
                                      uint8_t genesis[HASH_SIZE], uint32_t *exported);

/* Computes the SHA-256 of FOLDER/genesis.json with this app_state.upgrade.version, or with none. */
MUST_CHECK bool attempt_hash_state(const struct attempt_work *work, const char *folder,
                                   const char *version, uint8_t state[HASH_SIZE]);

/* Returns whether the new binary demands a different version than FOLDER/genesis.json names, and
 * writes that to `version`. A binary that does not tell demands none. */
bool attempt_needs_other_version(const struct attempt_work *work, const char *folder,
                                 char version[ATTEMPT_VERSION_MAX]);

/* Replaces FOLDER/genesis.json by a file that differs only in naming this version. */
MUST_CHECK bool attempt_replace_version(const struct attempt_work *work, const char *folder,
                                        const char *version);

#endif
