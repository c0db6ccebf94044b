/* Declarations shared by the files that implement state.h. */
#ifndef STAGGER_PROTO_STATE_INTERNAL_H
#define STAGGER_PROTO_STATE_INTERNAL_H

#include "proto/genesis/canon.h"
#include "proto/genesis/state.h"
#include "proto/genesis/window.h"

#define STATE_NAME_MAX 4096 /* bytes of a member's name */

struct state {
    char *path;
    int fd;
    uint64_t begin; /* offset of the genesis in the file */
    struct window window;
    struct canon canon;
    char *out; /* what canon writes into */
    size_t out_room;
    struct state_part *root;
};

/* Takes ownership of `fd`, converts the file to plain JSON if needed, and sets state->fd, window
 * and begin. */
MUST_CHECK bool state_source(struct state *state, int fd, struct fault *fault);

/* Checks that only log lines follow the JSON, which ended at `at`. */
MUST_CHECK bool state_ends(struct state *state, uint64_t at, struct fault *fault);

void state_index_free(struct state_part *part);

/* Sets a fault with the line and column of offset `at`, and the JSON path of `part` and `index`
 * (-1: none). Returns false. */
bool state_fail(struct state *state, uint64_t at, const struct state_part *part, int64_t index,
                const char *what, struct fault *fault);

/* Sets the fault for a failed read or allocation of the window. Returns false. */
bool state_unread(struct state *state, struct fault *fault);

/* Grows state->out to hold the canonical form of `size` bytes of input. */
MUST_CHECK bool state_room(struct state *state, size_t size, struct fault *fault);

/* Reads the member name at *at and its colon, and moves *at to the value. Returns the name
 * without quotes, at most STATE_NAME_MAX bytes, or NULL with a fault. */
const char *state_member(struct state *state, uint64_t *at, const struct state_part *part,
                         size_t *size, struct fault *fault);

/* Skips whitespace and returns the next character. Returns 0 with a fault if there is none. */
char state_next(struct state *state, uint64_t *at, const struct state_part *part,
                struct fault *fault);

#endif
