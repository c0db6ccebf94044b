/* Writes a command's output and computes its SHA-256. It goes to standard output, or to a file that
 * appears complete or not at all.
 *
 *     output_begin --> NAME's folder/.draft-... --> write ... --> output_end: fsync, rename, fsync of the folder,
 *                                                                 or nothing is left
 *
 * A separate thread hashes and writes, because hashing takes longer than reading. */
#ifndef STAGGER_NODE_GENESIS_OUTPUT_H
#define STAGGER_NODE_GENESIS_OUTPUT_H

#include <stdint.h>

#include "coord/units.h"
#include "proto/genesis/state.h"

struct output;

/* Opens an output to `path`. "-" is standard output; with NULL, only the hash is computed. Returns
 * NULL with a fault. */
struct output *output_begin(const char *path, struct fault *fault);

/* Returns a sink for state_write(). `output` can be NULL, but then nothing must be written to the
 * sink. */
struct state_sink output_get_sink(struct output *output);
/* Appends a string to the output. Returns false if writing has failed. */
bool output_write_text(struct output *output, const char *text);

/* Finishes and frees the output. If the caller has `written` everything, it puts the file in place,
 * and sets `hash` and, unless it is NULL, `size`. Otherwise no file is left, and an empty `fault`
 * is set to the write error. Returns false on any failure, and if *output is NULL. */
MUST_CHECK bool output_end(struct output **output, bool written, uint8_t hash[HASH_SIZE],
                           uint64_t *size, struct fault *fault);

#endif
