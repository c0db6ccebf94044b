/* Checks, long before it is needed, whether the binary of an upgrade is in place and can run
 * here.
 *
 *     ABSENT --process.download--> FETCHING (`stagger upgrade prepare`, a child process) --+
 *        ^                                                                                 v
 *        +----- the file is missing ----- OK or UNFIT <-- `NAME version` -- TESTING <-- a file exists
 *
 * A binary that the operator has not accepted is tested in a sandbox. If that proves nothing, it is
 * UNTRIED until it is accepted.
 *
 * If the plan points to a list that can change, that is read again, more often as the upgrade comes
 * nearer. A binary that it has withdrawn is ABSENT again.
 *
 * A try that has timed out is repeated, and a binary is tested again when it or a library changes.
 * A file of the operator's ends a download at once. A binary that is not a file in the tree, such
 * as an image, is tested periodically instead. Nothing here stops or starts a node.
 */
#ifndef STAGGER_NODE_BINARY_READY_H
#define STAGGER_NODE_BINARY_READY_H

#include <czmq.h>

#include "node/binary/fetch.h"
#include "node/runtime/runtime.h"

/* Lines of `stagger upgrade prepare` begin with these. */
#define READY_NO_PREUPGRADE "it has no command pre-upgrade"
#define READY_RUNS "it runs here"
#define READY_DOES_NOT_RUN "does not run here"
#define READY_DIGEST "sha256 "
#define READY_NOT_TRIED "it is not tried yet: "
#define READY_TIMED_OUT "warning: " READY_NOT_TRIED "the host might be busy; "

#define READY_TEXT_MAX (2 * FAULT_MAX) /* what is missing, and why it cannot be downloaded */

enum ready_state {
    READY_NOTHING, /* no upgrade is wanted */
    READY_ABSENT,
    READY_FETCHING,
    READY_TESTING,
    READY_UNFIT,   /* it is there and does not run */
    READY_UNTRIED, /* it is there, and only a run outside the sandbox can show more */
    READY_OK,
};

struct ready_config {
    /* Borrowed, all three. What the children print goes into agent.dir. */
    zloop_t *loop;
    const struct settings *settings;
    const struct cosmovisor *tree; /* NULL with `driver_command`, if the node has none */
    /* Writes the command with which the driver runs the binary of upgrade `name`. If this is NULL,
     * the binary is a file in the tree. */
    bool (*driver_command)(void *owner, const char *name, struct runtime_beside *beside,
                           struct fault *fault);
    void *owner;
    void (*changed)(void *owner, bool well, const char *text); /* called once for each new text */
    bool asks;     /* `stagger upgrade go` confirms this chain's plans */
    bool download; /* the default for whether binaries may be downloaded */
};

struct ready;

/* Sets *download from process.download or else from cosmovisor's variable, and leaves it if
 * neither is set. Fails if the variable is not a valid boolean. */
MUST_CHECK bool ready_read_download_setting(const struct settings *settings, bool *download,
                                            struct fault *fault);

/* Creates the tracker that downloads and tests upgrade binaries. Returns NULL with a fault if
 * cosmovisor's variable for downloads is not a valid boolean. */
struct ready *ready_create(const struct ready_config *config, struct fault *fault);
void ready_destroy(struct ready **ready);

/* Advances the download and the test of the binary of upgrade `name` ("" for none). Call it
 * about once a second. `is_confirmed` means that the operator accepts whatever binary the plan
 * has. */
void ready_poll_binary(struct ready *ready, const char *name, const struct fetch_source *source,
                       bool is_confirmed);

/* Tells how long it is until the upgrade, for the pace at which its list is read again; 0 if that
 * is not known, or the time has come. */
void ready_set_time_left(struct ready *ready, int64_t left_ms);

/* Brings the retry of a failed download, or of a failed test through the driver, forward. */
void ready_retry_download_soon(struct ready *ready);

/* Has the next poll test an image or command that was not ready, as the operator might just have
 * provided it. Each poll notices a new file anyway. `ready` can be NULL. */
void ready_test_again(struct ready *ready);

/* Lets the image count as missing until the plan's has been fetched, or ready_test_again() is
 * called. Returns false if the plan's cannot be fetched, or has been already. */
bool ready_replace_image(struct ready *ready);

/* These report what is known about the binary. `ready` can be NULL. */

enum ready_state ready_get_state(const struct ready *ready);
const char *ready_state_name(enum ready_state state); /* "absent", for JSON */
/* a sentence with what to do; "" for nothing */
const char *ready_get_text(const struct ready *ready);
/* Returns the same without the command that brings or accepts a binary. */
const char *ready_get_reason(const struct ready *ready);
/* Returns whether the binary of upgrade `name` is missing, and its plan has a download that the
 * agent is not allowed to make. */
bool ready_awaits_download(const struct ready *ready, const char *name);
/* Returns whether the binary is on its way and has not failed so far: it is yet to be looked for,
 * is being downloaded, or has not ended its first try. */
bool ready_is_trying(const struct ready *ready);
/* Returns whether the text of a binary that is ready has a warning. */
bool ready_has_caveat(const struct ready *ready);
/* Returns what the binary's command `version` has printed, or "" unless it is ready. */
const char *ready_get_version(const struct ready *ready);
/* Returns the binary's SHA-256, or NULL if it is not ready or is not a file. */
const uint8_t *ready_get_digest(const struct ready *ready);

/* Returns whether the binary is known to have no `pre-upgrade` command, so that running it can be
 * skipped. */
bool ready_lacks_preupgrade(const struct ready *ready);

/* Returns whether the binary of version `name` exists, and is a script or an ELF file for this
 * machine. It is not run: this is enough once the chain has halted. */
bool ready_is_binary_installed(const struct cosmovisor *tree, const char *name);

/* Returns whether a binary that is in place has been replaced since it was prepared. */
enum fetch_change ready_get_change(const struct ready *ready);

#endif
