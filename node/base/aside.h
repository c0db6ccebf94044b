/* Keeps the agent's event loop from waiting for work that a busy host can make slow, such as
 * reading /proc/locks, or syncing a disk.
 *
 *     aside_ask() --> a thread works --+-- in time --> the answer, as if there were no thread
 *                                      +-- late ----> the previous answer to this question, or none
 *
 * Late work continues, and a later call with the same question gets its answer. So the caller has
 * to ask again, and in the meantime to treat the fact as not known.
 *
 *   A1 The loop waits for at most ASIDE_WAIT_MS at a time, and for a fifth of its time in all.
 *   A2 One thread works on one question, with the rights of the thread that has asked it.
 *   A3 An answer is forgotten if no one has asked for a minute.
 *   A4 Any thread but the loop's does the work itself, and so gets only fresh answers.
 */
#ifndef STAGGER_NODE_BASE_ASIDE_H
#define STAGGER_NODE_BASE_ASIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ASIDE_WAIT_MS 200

/* The work can outlive the caller, so its question holds all that it needs, and no pointer. Two
 * questions are the same if all their bytes are. The work gets an answer of zeros to fill in. */
struct aside_job {
    void (*work)(const void *question, void *answer);
    const void *question;
    size_t question_size;
    void *answer; /* is left alone if none is known */
    size_t answer_size;
    bool is_lasting; /* the answer cannot change, so the work is done once, and stays fresh */
};

struct aside_reply {
    bool is_known;
    bool is_fresh;              /* the work has begun after this call did */
    int64_t began_ms, ended_ms; /* of that work, by zclock_mono() */
};

/* Declares that the calling thread runs the agent's loop from now on, or no longer does. */
void aside_mark_loop(bool is_loop);

bool aside_is_in_loop(void);

struct aside_reply aside_ask(struct aside_job job);

/* Gets the latest answer, and starts no work. Returns whether work on this question continues. */
bool aside_peek(struct aside_job job);

#endif
