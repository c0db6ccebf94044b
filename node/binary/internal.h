/* Declares the parts of fetch_install_binary(). They work in a draft, a folder that nothing else
 * uses. */
#ifndef STAGGER_NODE_BINARY_INTERNAL_H
#define STAGGER_NODE_BINARY_INTERNAL_H

#include "node/base/disk.h"
#include "node/binary/fetch.h"
#include "node/binary/plan_info.h"

/* --- download.c: a fault names the URL without user and password --- */

/* Downloads and verifies the source into the empty file `fd`. A source without "://" is a local
 * path: it needs no checksum, but one that is given must match. */
MUST_CHECK bool download_file(const struct fetch *fetch, const struct plan_info_source *source,
                              int64_t max_bytes, int fd, struct fault *fault);

/* Downloads a small file as text, which the caller frees. Returns NULL with a fault. */
char *download_text(const struct fetch *fetch, const struct plan_info_source *source,
                    struct fault *fault);

/* --- unpack.c --- */

/* Extracts the binary from FOLDER/FILE, which stays, to FOLDER/bin/PROGRAM, executable and
 * synced. */
MUST_CHECK bool unpack_binary(int folder, const char *file, const char *program,
                              const struct plan_info_source *source, struct fault *fault);

/* --- sources.c --- */

/* Fetches and builds the sources in `folder`, the absolute path of a new, empty folder. `path`
 * receives the path of the binary. */
MUST_CHECK bool sources_build(const struct fetch *fetch, const char *folder,
                              char path[COSMOVISOR_PATH_MAX], struct fault *fault);

#endif
