/* Notices when the operator changes the remote signer's line in config.toml while a version is on
 * trial.
 *
 * A rollback returns the signer of the saved settings if the present line is empty, because a
 * version that writes config.toml from its template empties it, and the node would then sign with
 * an old key file. A version does that as it starts. So a change counts as the operator's only if
 * the same process has taken blocks before it and still runs after it. It is then made in the saved
 * settings too.
 */
#ifndef STAGGER_NODE_RUNTIME_SIGNER_WATCH_H
#define STAGGER_NODE_RUNTIME_SIGNER_WATCH_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

/* One run of the node, from a start until it exits. */
struct signer_sight {
    bool is_up;
    int pid;         /* 0: not known */
    uint64_t exits;  /* so far */
    uint64_t height; /* of its latest block; 0: not known */
};

/* It starts as all zeros, and is set to that again whenever the agent stops the node. */
struct signer_watch {
    struct signer_sight first; /* of this run */
    bool has_started; /* the node has taken a block in this run, and `signer` is from after that */
    char signer[PATH_MAX];
};

/* Compares the signer in the home with the one of the previous call, and returns whether the
 * operator has changed it since. */
bool signer_watch_sees_change(struct signer_watch *watch, const char *home,
                              struct signer_sight now);

#endif
