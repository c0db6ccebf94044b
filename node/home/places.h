/* Finds the files of a node's state. Some can be outside of HOME/data, and restoring a backup
 * without those would mix two states.
 *
 *     config/config.toml   db_dir                      state.db, blockstore.db, ... of CometBFT
 *                          wal_file                    the log of consensus
 *                          priv_validator_state_file   what was signed last; an old one must never come back
 *     HOME/data/NAME -> elsewhere   a database on a disk of its own
 *     HOME/wasm            the contracts of CosmWasm; also what its light clients and Secret's contracts are in
 */
#ifndef STAGGER_NODE_HOME_PLACES_H
#define STAGGER_NODE_HOME_PLACES_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "node/settings/settings.h"
#include "proto/base/fault.h"

#define PLACE_MAX 8192
#define PLACE_STATE "priv_validator_state.json"
/* what was signed last, in HOME/data, while an upgrade lets nobody sign */
#define PLACE_HELD ".stagger-signed"

/* Returns the node's home on this host, from process.home or $DAEMON_HOME; NULL if neither is
 * set. */
const char *place_home(const struct settings *settings);

/* A part of the state that is not in HOME/data. */
struct place_outside {
    unsigned index;
    const char *name;     /* "wasm", "db_dir", ... */
    bool has_contracts;   /* named after their hashes, so further ones are in nobody's way */
    bool is_setting;      /* config.toml says where it is */
    char path[PLACE_MAX]; /* of its folder, without links */
    char wal[2][NAME_MAX + 8];
    const char *only[3]; /* patterns of what belongs to it there; only[0] NULL: everything */
};
#define PLACES_OUTSIDE 11
#define PLACES_OF_CONTRACTS 3 /* the first ones, which are folders of the home */

/* The entries of HOME/data that operators move to a different disk and link to: parts of the state,
 * and snapshots. */
extern const char *const place_links[];

/* Returns the name of a part of the node's state that can lie outside of data/, such as "wasm" or
 * "db_dir", by its index (0 to PLACES_OUTSIDE - 1). */
const char *place_name(unsigned index);

/* Sets place->path and the patterns of its files, according to place->index. `path` is as in the
 * node's setting: a folder, or for wal_file a file, whose folder is taken. */
void place_set_path(struct place_outside *place, const char *path);

/* Creates the folder of the part place_name(index): in the home, or where db_dir or wal_file
 * specifies; nothing if that setting is unset. Fails if its disk might not be mounted. The part
 * must not be a link in data/. */
MUST_CHECK bool place_create(const char *home, unsigned index, struct fault *fault);

/* Finds the folder of CometBFT's databases, without links. Returns false if db_dir is the usual
 * "data", or does not exist. */
bool place_find_db_dir(const char *home, char folder[PATH_MAX]);

/* Writes the path of the newest file of the node's WAL, as its settings have it. */
void place_find_wal_file(const char *home, char path[PLACE_MAX]);

/* Finds the folder of the node's WAL, without links. Returns false if there is none. */
bool place_find_wal(const char *home, char folder[PATH_MAX]);

/* Checks that the paths in the node's db_dir and wal_file exist, or would be created within the
 * home. Any other missing path might be on a disk that is not mounted. */
MUST_CHECK bool places_are_reachable(const char *home, struct fault *fault);

/* Returns whether an entry can be renamed from one of these folders to the other. */
bool place_is_same_mount(const char *path, const char *other_path);

/* Opens the list of mount points for place_next_mount(). Returns NULL if that fails. */
FILE *place_open_mounts(void);

/* Reads the next mount point's path. Returns false at the end, or if `mounts` is NULL. */
bool place_next_mount(FILE *mounts, char path[PATH_MAX]);

/* Fills in `out` for the part place_name(index) of the node's state, such as wasm, db_dir or a
 * linked database. Returns whether it exists outside of `data`, the resolved path of HOME/data. */
bool place_outside(const char *home, const char *data, unsigned index, struct place_outside *out);

/* Checks that db_dir and wal_file are reachable, that no essential database is a dangling link, and
 * that no backup would include the signing state. The fault gives the path and the remedy. */
MUST_CHECK bool places_check(const char *home, const char *data, struct fault *fault);

/* Writes the path of HOME/data, or its target if it is a link, even if that does not exist. */
MUST_CHECK bool place_data(const char *home, char *data, size_t room, struct fault *fault);

/* Writes the path of a working folder next to the data: DATA with this ending. It uses the hidden
 * .stagger-NAME with this ending instead if that exists, or if the former is a folder that stagger
 * has not made for this node. */
void place_next_to_data(const char *data, const char *ending, char *path, size_t room);

/* Returns whether another program signs for the node (priv_validator_laddr). Its signing state file
 * then means nothing. */
bool place_signs_remotely(const char *home);

/* Writes the path of the validator's key file (priv_validator_key_file), as the node finds it. */
void place_find_key_file(const char *home, char path[PLACE_MAX]);

/* Returns whether `path` is HOME/FOLDER/NAME. The folder can be a link, or missing for a moment. */
bool place_is_usual_path(const char *home, const char *path, const char *folder, const char *name);

/* Writes the path of the genesis (genesis_file), as the node finds it. */
void place_find_genesis_file(const char *home, char path[PLACE_MAX]);

/* Replaces the path of a symbolic link by that of its target, which need not exist. Returns false
 * if it is not a link. */
bool place_follow_link(char path[PLACE_MAX]);

/* Writes the path of the signing state (priv_validator_state_file), as the node finds it. */
void place_signed(const char *home, char path[PLACE_MAX]);

/* Returns the height in the signing state; 0 if it is unknown, as with a remote signer. */
uint64_t place_signed_height(const char *home);

/* Checks that the signing state has its default path. An upgrade replaces HOME/data together with
 * the signing state of that chain; a file elsewhere would stay, and belong to a different chain. */
MUST_CHECK bool place_check_signing_state_path(const char *home, struct fault *fault);

/* Returns whether a folder cannot be renamed or replaced: it is a mount point or a subvolume, or
 * its owner cannot write to its parent. */
bool place_is_unmovable(const char *folder);

/* Checks that HOME/data can be replaced as a whole: places_check() passes, no part is outside of
 * it, and it can be renamed. */
MUST_CHECK bool places_check_data_replaceable(const char *home, const char *data,
                                              struct fault *fault);

/* Returns whether the path is the folder or lies below it. Both must be resolved. */
bool place_is_within(const char *path, const char *folder);

#endif
