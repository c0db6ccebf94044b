/* Tries a real binary in folders that are thrown away, and judges what it does
 * (rehearsal_result.h). A throwaway chain has one node with new keys and settings (trial.h).
 *
 *     throwaway_try() --+--> a fresh folder --> the work --> passed, or not tried
 *                       +--> after a failure, once more --> failed
 *
 * The chain's progress is read from the signing state of its node, which signs for a height only
 * once it has executed the previous one. RPC shows a block before that, and cannot be reached in a
 * container. Call these functions in a worker (scratch.h). */
#ifndef STAGGER_NODE_GENESIS_THROWAWAY_H
#define STAGGER_NODE_GENESIS_THROWAWAY_H

#include "node/genesis/rehearsal_result.h"
#include "node/genesis/trial.h"

/* Does the work in a new folder within the worker's `scratch`, which it removes afterwards. It
 * repeats that after one failure, and a few times after REHEARSAL_BAD_COPY. Sets took_ms. */
struct rehearsal_result throwaway_try(const char *scratch,
                                      struct rehearsal_result (*work)(void *owner,
                                                                      const char *folder),
                                      void *owner);

/* Returns the most that `scratch` has held at the end of a try, without links to the node's
 * data. */
uint64_t throwaway_get_peak_bytes(void);

/* Runs `argv` in `folder` for at most `ms`, with its output appended to the file `log`. It has
 * passed if it exits with status 0. `reads_copy` means that it opens a copy of live data. */
struct rehearsal_result throwaway_run_command(const char *const *argv, const char *folder,
                                              const char *log, int ms, bool reads_copy);

/* Returns the result for a step of stagger's own in `folder` that has ended with this fault. */
struct rehearsal_result throwaway_blame_host(const char *folder, const struct fault *fault);

struct throwaway {
    struct trial trial;
    uint64_t executed; /* the last block that its node has executed */
    bool has_halted;   /* its binary has refused a block because of an upgrade plan */
};

/* Creates the chain in `folder`, and runs the binary until it has executed `blocks` blocks. That
 * passes; a halt fails. The node is stopped afterwards, whatever the result. */
struct rehearsal_result throwaway_begin_chain(struct throwaway *chain, const char *folder,
                                              struct state *genesis, const char *program,
                                              uint64_t blocks);

/* Does the same for so many further blocks, with this binary on the chain's data. */
struct rehearsal_result throwaway_continue_chain(struct throwaway *chain, const char *program,
                                                 uint64_t blocks);

#endif
