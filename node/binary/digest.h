/* Finds the SHA-256 of a binary without keeping the agent's loop waiting (node/base/aside.h). */
#ifndef STAGGER_NODE_BINARY_DIGEST_H
#define STAGGER_NODE_BINARY_DIGEST_H

#include <stdbool.h>
#include <stdint.h>

#define DIGEST_TEXT_MAX 65

struct digest {
    uint64_t stamp;               /* of the file: its place, size and times */
    char sha256[DIGEST_TEXT_MAX]; /* in lower case; "": not known, or not yet */
};

/* Brings the digest up to date with the file at `path`. It reads the file only if that has changed.
 * A large one takes several calls. */
void digest_update(struct digest *digest, const char *path);

#endif
