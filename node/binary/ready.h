/* Checks, long before it is needed, whether the binary of an upgrade is in place and can run
 * here.
 *
 *     ABSENT --process.download--> FETCHING (`stagger upgrade prepare`, beside the loop) --+
 *        ^                                                                                 v
 *        +------- the file is gone ------- READY or UNFIT <-- `NAME version` -- LOOKING <--+-- a file is there
 *
 * A binary that the operator has not accepted is tried in a sandbox. If that proves nothing, it is UNTRIED until it is accepted.
 *
 * A file that changes is looked at anew. What is no file of a tree, such as an image, is run once in a while instead. Nothing here stops
 * or starts a node.
 */
#ifndef STAGGER_NODE_BINARY_READY_H
#define STAGGER_NODE_BINARY_READY_H

#include <czmq.h>

#include "node/binary/fetch.h"
#include "node/runtime/runtime.h"

/* Lines of `stagger upgrade prepare` begin with these. */
#define READY_PLAIN "it has no command pre-upgrade"
#define READY_RUNS "it runs here"
#define READY_NOT_TRIED "it is not tried yet: "

#define READY_TEXT_MAX (2 * FAULT_MAX) /* what is missing, and why the plan does not help */

enum ready_state {
    READY_NOTHING, /* no upgrade is wanted */
    READY_ABSENT,
    READY_FETCHING,
    READY_LOOKING,
    READY_UNFIT,   /* it is there and does not run */
    READY_UNTRIED, /* it is there, and only a run outside the sandbox can show more */
    READY_THERE,
};

struct ready_config {
    /* Borrowed, all three. What the children print goes into agent.dir. */
    zloop_t *loop;
    const struct settings *settings;
    const struct cosmovisor *tree; /* NULL with `beside`, if the node has none */
    /* NULL: the program is the tree's. Else how it is run, as runtime_beside() tells. */
    bool (*beside)(void *owner, const char *name, struct runtime_beside *beside,
                   struct fault *fault);
    void *owner;
    void (*changed)(void *owner, bool well, const char *text); /* called once for each new text */
    bool asks;     /* `stagger upgrade go` confirms this chain's plans */
    bool download; /* the default for whether binaries may be downloaded */
};

struct ready;

/* Sets *download from process.download or else from cosmovisor's variable, and leaves it if
 * neither is set. Fails if the variable is not a valid boolean. */
MUST_CHECK bool ready_may_fetch(const struct settings *settings, bool *download,
                                struct fault *fault);

/* Returns NULL with a fault if cosmovisor's variable for downloads is not a valid boolean. */
struct ready *ready_create(const struct ready_config *config, struct fault *fault);
void ready_destroy(struct ready **ready);

/* Advances the download and the test of the binary of upgrade `name` ("" for none). Call it
 * about once a second. `is_confirmed` means that the operator accepts whatever binary the plan
 * has. */
void ready_look(struct ready *ready, const char *name, const struct fetch_source *source,
                bool is_confirmed);

/* Brings the retry of a failed download forward, because the chain has halted. */
void ready_hurry(struct ready *ready);

/* These three report what is known about the binary. `ready` can be NULL. */

enum ready_state ready_state(const struct ready *ready);
const char *ready_state_name(enum ready_state state); /* "absent", for JSON */
const char *ready_text(const struct ready *ready); /* a sentence with what to do; "" for nothing */
/* SHA-256 of the program; NULL unless READY_THERE, and where it is no file. */
const uint8_t *ready_digest(const struct ready *ready);

/* Whether it is known to have no command `pre-upgrade`, which need not be tried then. */
bool ready_is_plain(const struct ready *ready);

/* Returns whether the binary exists and fits this machine, which is enough once the chain has
 * halted. */
bool ready_to_switch(const struct cosmovisor *tree, const char *name);

#endif
