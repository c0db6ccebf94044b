/* Runs a chain's binary for a test, isolated from the operator's home and settings.
 *
 * The binary gets PATH, the locale and a scratch folder as its home. It gets none of the other
 * variables, which could point to a home, keys or peers. Call these functions in a worker
 * (scratch.h), so that the processes end with it. */
#ifndef STAGGER_NODE_GENESIS_PROGRAM_H
#define STAGGER_NODE_GENESIS_PROGRAM_H

#include <limits.h>
#include <sys/types.h>

#include "node/base/sandbox.h"
#include "proto/base/fault.h"

#define PROGRAM_PATH_MAX 4096

/* Resolves a command name or a path to the absolute path of an executable file. The name of an
 * image (program_image.h) stays as it is. */
MUST_CHECK bool program_find(const char *name, char path[PROGRAM_PATH_MAX], struct fault *fault);

/* Makes this process run the binary at `path` only in a sandbox (node/base/sandbox.h) from now on.
 * The `home` of each run is the sandbox's scratch folder. */
void program_confine_binary(const char *path);

/* Returns whether this host has a sandbox that hides the keys in `node_home` from the binary;
 * otherwise the fault gives the reason. `listens` means that it is to be started as a node, which
 * needs ports. */
MUST_CHECK bool program_can_be_confined(const char *path, const char *node_home, bool listens,
                                        struct fault *fault);

/* Starts `argv`, which ends with NULL, in the folder `home`, and appends its output to the file
 * `log`. In a sandbox it can listen on `ports`. Returns its pid, or -1 with a fault and errno. */
pid_t program_start_node(const char *const *argv, const char *home, const char *log,
                         const uint16_t ports[SANDBOX_PORTS], struct fault *fault);

/* Waits at most `ms` for the child to exit. Returns true if it has, with *status as from wait(2).
 * In the meantime it kills the runs in a sandbox if they use too much memory
 * (node/base/sandbox_memory.h). */
bool program_wait_for_exit(pid_t pid, int ms, int *status);

/* Ends a child that has not exited, by force if it ignores SIGTERM, and waits for that. */
void program_stop_node(pid_t pid);

/* Runs `argv` in the folder `home`, with its output appended to run.log there, and waits at most
 * `ms`. Returns true if it exits with status 0; otherwise the fault quotes its error message. After
 * a timeout only a sandboxed binary is killed here. */
MUST_CHECK bool program_run(const char *const *argv, const char *home, int ms, struct fault *fault);

/* Does what program_run() does, with the output appended to the file `log`. */
MUST_CHECK bool program_run_logged(const char *const *argv, const char *home, const char *log,
                                   int ms, struct fault *fault);

/* The status of a program that has not exited in time. */
#define PROGRAM_TIMED_OUT INT_MIN
/* Does what program_run_logged() does, and sets *status: as from wait(2), PROGRAM_TIMED_OUT, or
 * minus errno if the binary was not executed. */
MUST_CHECK bool program_run_for_status(const char *const *argv, const char *home, const char *log,
                                       int ms, int *status, struct fault *fault);

/* The status of a program that was stopped because the disk had no room. */
#define PROGRAM_NO_ROOM (INT_MIN + 1)
/* Does what program_run_for_status() does, but stops the program after a timeout, and as soon as
 * the disk of `home` has only the node's spare room left (disk_has_room()). */
MUST_CHECK bool program_run_while_room(const char *const *argv, const char *home, const char *log,
                                       int ms, int *status, struct fault *fault);

/* Does what program_run_logged() does for the command `program` followed by the arguments `words`.
 * Both lists end with NULL. */
MUST_CHECK bool program_run_with_arguments(char *const *program, const char *const *words,
                                           const char *home, const char *log, int ms,
                                           struct fault *fault);

/* Runs the binary's `init` for `chain_id` in the scratch folder, and sets `path` to the default
 * genesis that it writes. */
MUST_CHECK bool program_generate_default_genesis(char *const *program, const char *chain_id,
                                                 const char *scratch, char path[PROGRAM_PATH_MAX],
                                                 struct fault *fault);

/* Lets later programs run as root if this process was started as root. This is for a driver's
 * commands, not for the node's binaries. */
void program_keep_root(void);

#endif
