/* Reads an exported state of any size: finds its modules and their fields in the file, and returns
 * their contents as canonical JSON (canon.h).
 *
 *     state_open()    one quick pass over the file notes three levels of names; nothing of the contents is kept
 *
 *         (root) -- chain_id
 *                -- app_state -- auth -- accounts     parts know where in the file their value is
 *                                     -- params
 *                             -- bank -- ...
 *
 *     state_write()   the value of a part as a stream: in memory is one record at a time, never more than 8 MB
 *     state_text()    the same as a text in memory, for what is small
 *
 * The parts of an object are sorted by name, whatever their order in the file.
 *
 * All usual forms of the file are accepted: pretty-printed or not, gzip, UTF-16, a byte-order mark,
 * log lines around the JSON, the reply of a node's /genesis, and the concatenated replies of
 * /genesis_chunked. Forms that need converting go through an unnamed temporary file in $TMPDIR or
 * /var/tmp.
 *
 * A fault is one line:
 * "FILE: line 7, column 3 (app_state.auth.accounts[17]): what is wrong; what to do".
 */
#ifndef STAGGER_PROTO_STATE_H
#define STAGGER_PROTO_STATE_H

#include <stddef.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define STATE_TEXT_MAX ((size_t)1 << 30)

struct state;

struct state_part {
    const char *name;                               /* as in JSON, without quotes; NULL: the root */
    uint64_t at, size;                              /* of the value, in the converted file */
    char kind;                                      /* its first character */
    const struct state_part *parent, *first, *next; /* sorted by name */
    bool whole; /* an object with too many members to index: it has no `first` */
};

struct state_sink {
    bool (*write)(void *owner, const char *text, size_t size); /* false: stop */
    void *owner;
};

/* Opens the file and builds its index. Returns NULL with a fault. */
struct state *state_open(const char *path, struct fault *fault);

/* The two steps of state_open(), for callers that also need the file's bytes. state_file()
 * returns a seekable descriptor: a pipe ("-" is standard input) is copied to a temporary file. */
int state_file(const char *path, struct fault *fault);                        /* -1 with a fault */
struct state *state_open_file(const char *path, int fd, struct fault *fault); /* owns fd */
void state_close(struct state **state);

/* Creates an unnamed temporary file. `name` is the input that needs it, for the error message.
 * Returns -1 with a fault. */
int state_temporary(const char *name, struct fault *fault);

const struct state_part *state_root(const struct state *state);
const char *state_name(const struct state *state);

/* state_place() writes the JSON path of a part, "app_state.auth.accounts[17]". An index of -1
 * means the part itself. */
#define STATE_PLACE_MAX 160
void state_place(const struct state_part *part, int64_t index, char place[STATE_PLACE_MAX]);

/* Returns the member with this name, or NULL if there is none or `part` is NULL. */
const struct state_part *state_find(const struct state_part *part, const char *name);

/* Streams a part to the sink as canonical JSON. Without a sink it only checks the syntax.
 * Returns false with a fault; if the sink stopped, the fault is the sink's and can be empty. */
MUST_CHECK bool state_write(struct state *state, const struct state_part *part,
                            const struct state_sink *sink, struct fault *fault);

/* state_records() calls `take` with each element of an array, as a separate canonical text. */
struct state_records {
    bool (*take)(void *owner, uint64_t index, const char *text, size_t size);
    void *owner;
};
MUST_CHECK bool state_records(struct state *state, const struct state_part *part,
                              const struct state_records *records, struct fault *fault);

/* Returns a part as a zero-terminated canonical text of at most `max` bytes, which the caller
 * frees. Returns NULL with a fault. */
char *state_text(struct state *state, const struct state_part *part, size_t max, size_t *size,
                 struct fault *fault);

#endif
