/* Decides where each entry of a stranger's archive belongs in the node's folders, and whether the
 * archive is a whole snapshot. Providers pack these shapes:
 *
 *     data/blockstore.db/...         wasm/... or data/wasm/...      also with "./" in front
 *     NAME/data/blockstore.db/...    NAME/wasm/...
 *     NAME/blockstore.db/...         NAME/wasm/...
 *     blockstore.db/...              wasm/...
 *
 * The **root** is the archive's folder with the databases. Entries come in any order, so the root
 * is known only with the first database. Whatever comes before that has to be held. */
#ifndef STAGGER_NODE_SNAPSHOT_SHAPE_H
#define STAGGER_NODE_SNAPSHOT_SHAPE_H

#include "node/backup/snapshot_store.h"
#include "node/binary/download.h"

constexpr size_t SHAPE_PATH_MAX = UNPACK_PATH_MAX;

struct shape {
    const struct backup *backup;
    struct snapshot_sites *sites;
    char db_dir[PATH_MAX];    /* the node's; "": the usual one */
    bool has_other_databases; /* the node has none by the usual names */
    bool has_root;
    char root[SHAPE_PATH_MAX]; /* "", or it ends with a slash */
    bool has_contracts;        /* the archive has */
};

enum shape_answer { SHAPE_TAKE, SHAPE_LEAVE_OUT, SHAPE_HOLD, SHAPE_FAULT };

struct shape shape_begin(const struct backup *backup, struct snapshot_sites *sites);

/* Writes an entry's name without "./" and double slashes. Returns false if it is left out wherever
 * the root is: it is absolute or has "..", or is a key, a setting or a signing state. */
bool shape_accept_name(const char *name, char path[SHAPE_PATH_MAX]);

/* Judges an accepted path, and notes the root if the path shows it. For SHAPE_TAKE it writes the
 * place among the snapshot's folders. It creates HOME/wasm if that is needed and missing. */
enum shape_answer shape_place_entry(struct shape *shape, const char *path, bool is_folder,
                                    char staged[PATH_MAX], struct fault *fault);

/* Checks that the node's databases have arrived, and contracts if it has some. */
MUST_CHECK bool shape_check_whole(const struct shape *shape, struct fault *fault);

#endif
