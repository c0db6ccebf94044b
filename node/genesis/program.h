/* A chain's program that is tried out: in a folder of its own, with nothing of the operator's around it.
 *
 * It gets PATH, language and that folder as its home, none of our other variables, which could name a home, keys or peers. All of
 * this is for a worker (scratch.h), with which programs end.
 */
#ifndef STAGGER_NODE_GENESIS_PROGRAM_H
#define STAGGER_NODE_GENESIS_PROGRAM_H

#include <sys/types.h>

#include "proto/base/fault.h"

#define PROGRAM_PATH_MAX 4096

/* The program that is meant by a name, as an absolute path. */
MUST_CHECK bool program_find(const char *name, char path[PROGRAM_PATH_MAX], struct fault *fault);

/* argv ends with NULL. Output is added to the file `log`. -1 with a fault. */
pid_t program_start(const char *const *argv, const char *home, const char *log,
                    struct fault *fault);

/* Waits for at most so long. True: it has ended, with a *status as wait(2) has it. */
bool program_ended(pid_t pid, int ms, int *status);

/* Runs it to its end. A fault has its last words. */
MUST_CHECK bool program_run(const char *const *argv, const char *home, int ms, struct fault *fault);

/* The same, with its output in this file. */
MUST_CHECK bool program_run_to(const char *const *argv, const char *home, const char *log, int ms,
                               struct fault *fault);

/* Runs `program` with `words` behind it. Both end with NULL. */
MUST_CHECK bool program_run_with(char *const *program, const char *const *words, const char *home,
                                 const char *log, int ms, struct fault *fault);

/* Writes the default genesis of the program, for this chain, into the scratch folder. */
MUST_CHECK bool program_example(char *const *program, const char *chain_id, const char *scratch,
                                char path[PROGRAM_PATH_MAX], struct fault *fault);

/* Lets the programs of this process run as root, if it was started so: they are a driver's commands, and not the node's binaries. */
void program_keep_root(void);

#endif
