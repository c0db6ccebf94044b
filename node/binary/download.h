/* Offers the download of fetch.h, and its rule for names in archives, to what is no binary. */
#ifndef STAGGER_NODE_BINARY_DOWNLOAD_H
#define STAGGER_NODE_BINARY_DOWNLOAD_H

#include <stddef.h>
#include <stdint.h>

#include "node/binary/plan_info.h"

#define UNPACK_PATH_MAX 1024

struct download_stream {
    const char *address;  /* a URL, a file, or "-" for standard input */
    const char *checksum; /* as --checksum has it; NULL: not given */
    const char *ca_file;
    /* Gets the next bytes, and the size of all of them, or -1. It is also called each second with
     * none. Returns false to end the download. */
    bool (*take)(void *owner, const char *bytes, size_t size, int64_t total);
    void (*say)(const char *line);
    void *owner;
};

/* Checks that a URL can be fetched. Plain http needs a checksum, or "none" in its place, unless the
 * server is on this host. */
MUST_CHECK bool download_check_address(const char *address, const char *checksum,
                                       struct fault *fault);

/* Passes all bytes to take(), without a limit of size or time, and then verifies the checksum. A
 * broken connection continues by a range, if the server shows that it has the same file. */
MUST_CHECK bool download_stream(const struct download_stream *stream, struct fault *fault);

/* Turns "./a//b/" and "/a/b" into "a/b"; "" is the folder itself. Returns false if the path has
 * ".." or is too long. */
bool unpack_normalize_path(const char *name, char out[UNPACK_PATH_MAX]);

#endif
