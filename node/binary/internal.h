/* Declares the parts of fetch.h. They work in a draft, a folder that nothing else
 * uses:
 *
 *     download.c --> DRAFT_DOWNLOAD -- unpack.c --> DRAFT_UNPACKED -- layout.c --+
 *     sources.c ---> DRAFT_BUILD ------------------------------------------------+--> DRAFT_VERSION -- install.c
 */
#ifndef STAGGER_NODE_BINARY_INTERNAL_H
#define STAGGER_NODE_BINARY_INTERNAL_H

#include <jansson.h>

#include "node/base/disk.h"
#include "node/binary/download.h"
#include "node/binary/fetch.h"
#include "node/binary/plan_info.h"

#define DRAFT_DOWNLOAD "download"
#define DRAFT_UNPACKED "unpacked"
#define DRAFT_BUILD "build"
#define DRAFT_VERSION "version"
#define DRAFT_BUSY "another `stagger upgrade prepare` is running here"

/* --- draft.c --- */

/* Creates, opens and locks a new folder in draft->tree, and sets the draft's name, path and fd. */
MUST_CHECK bool draft_create(struct fetch_draft *draft, struct fault *fault);

void draft_remove_folder(int tree, const char *name);

/* Removes the drafts that dead processes have left in the open tree. */
void draft_remove_abandoned(int tree);

/* --- download.c: a fault names the URL without user and password --- */

/* Downloads and verifies the source into the empty file `fd`. A source without "://" is a local
 * path: it needs no checksum, but one that is given must match. It sets *is_whole once all of it has
 * come, so that only its checksum can still fail. */
MUST_CHECK bool download_file(const struct fetch *fetch, const struct plan_info_source *source,
                              int64_t max_bytes, int fd, bool *is_whole, struct fault *fault);

/* Remembers that the open file `fd` has come for the draft's plan, and lacks the checksum of
 * `source` (refused.c). */
void refused_note_download(const struct fetch_draft *draft, int fd,
                           const struct plan_info_source *source);
/* Checks that the operator's file `fd` is not that download, unless a checksum or --force vouches for
 * it. */
MUST_CHECK bool refused_check_file(const struct fetch_draft *draft, int fd,
                                   const struct plan_info_source *source, struct fault *fault);

/* Downloads a small file as text, which the caller frees. Returns NULL with a fault. */
char *download_text(const struct fetch *fetch, const struct plan_info_source *source,
                    struct fault *fault);

/* If the source's checksum is in a list, downloads that and puts the checksum in its place. */
MUST_CHECK bool download_listed_checksum(const struct fetch *fetch, struct plan_info_source *source,
                                         struct fault *fault);

/* Sets *text to the certificates of fetch->ca_file followed by the system's, which the caller
 * frees, or to NULL if there is no such setting. A private RPC does not make public releases
 * untrusted. */
MUST_CHECK bool download_read_certificates(const struct fetch *fetch, char **text,
                                           struct fault *fault);

/* --- unpack.c and layout.c --- */

/* What lies in DRAFT_UNPACKED. */
struct unpacked {
    /* By path: null for a file, or the target of a symbolic link, which is not made yet. */
    json_t *entries;
    bool is_package;
};

/* Makes DRAFT_VERSION from DRAFT_DOWNLOAD, with bin/PROGRAM executable and all files synced. */
MUST_CHECK bool unpack_version(const struct fetch *fetch, int draft,
                               const struct plan_info_source *source, struct fault *fault);

/* Creates the folders above a relative path. */
MUST_CHECK bool unpack_create_parents(int folder, const char *path, struct fault *fault);

/* Makes DRAFT_VERSION from DRAFT_UNPACKED. */
MUST_CHECK bool layout_make_version(const struct fetch *fetch, int draft,
                                    const struct unpacked *unpacked, struct fault *fault);

/* --- sources.c --- */

/* Fetches and builds the sources in `folder`, the absolute path of a new, empty folder, and moves
 * the binary into the open folder `bin`, with whatever else the build has left in $GOBIN. */
MUST_CHECK bool sources_build(const struct fetch *fetch, const char *folder, int bin,
                              struct fault *fault);

/* --- install.c --- */

#define INSTALL_NOTE "bin/.plan"
#define INSTALL_FILE_LIST "bin/.files"

/* Creates one of these two files in DRAFT_VERSION. */
MUST_CHECK bool install_write_note(int draft, const char *path, const char *text,
                                   struct fault *fault);

/* Checks that the version's `folder` in the open tree is missing, or a real folder. */
MUST_CHECK bool install_check_place(int tree, const char *folder, struct fault *fault);

/* Lists what has come with the binary of DRAFT_VERSION, and sets draft->binary for the try. That
 * lies in a folder of links to the new files, and to those of the version's present folder that
 * would stay. */
MUST_CHECK bool install_stage(struct fetch_draft *draft, struct fault *fault);

/* Returns the size of all files in the open draft. */
uint64_t install_measure_draft(int draft);

/* Makes DRAFT_VERSION the version's folder, and sets draft->way. What it replaces is left in the
 * draft. After a fault the tree is as it was. */
MUST_CHECK bool install_version(struct fetch_draft *draft, struct fault *fault);

/* Undoes install_version(). */
MUST_CHECK bool install_undo(struct fetch_draft *draft, struct fault *fault);

#endif
