/* Confines a binary that the operator has not accepted. It runs as our user, and cannot reach a
 * key.
 *
 *     reads and executes   the system's programs and libraries, a few files about the host, and `readable`
 *     writes               `scratch`: files and folders, but no link, since we read there afterwards
 *     sockets              none. With `ports` it can listen on those, and still connects nowhere
 *     other processes      it cannot signal them, trace them or read their folders in /proc
 *     memory               `memory_max` for each process; sandbox_memory.h limits them together
 *     its children         stay in its process group, so one signal ends them all
 *
 * Landlock guards the files and the ports. A seccomp filter lists the system calls that it can
 * make: Docker's socket, the control socket and signers give keys away too, and Landlock does not
 * guard a file's mode. Neither needs a privilege or a namespace.
 *
 * It can still learn whether a path exists, and use processor time and the room in `scratch` until
 * it is ended.
 */
#ifndef STAGGER_NODE_BASE_SANDBOX_H
#define STAGGER_NODE_BASE_SANDBOX_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/fault.h"

#define SANDBOX_PORTS 2
#define SANDBOX_LANDLOCK_FILES 1 /* the version of Landlock in Linux 5.13 */
#define SANDBOX_LANDLOCK_PORTS 4 /* in Linux 6.7 */

struct sandbox {
    int landlock;                  /* the version to use: sandbox_find_landlock(), or less */
    const char *readable;          /* the version's folder, or only the binary */
    const char *scratch;           /* a folder that no other user can enter */
    uint16_t ports[SANDBOX_PORTS]; /* of TCP; 0: none */
    uint64_t memory_max;           /* bytes that a process can allocate; 0: any */
};

/* Returns the version of Landlock that this process can use; 0 if there is none, or no filter for
 * this processor. */
int sandbox_find_landlock(void);

/* Returns whether a sandboxed binary cannot read the file or folder `secret`: it is missing, or
 * lies outside of `readable` and of the system's folders. Links are followed. */
bool sandbox_hides_path(const char *readable, const char *secret);

/* Confines this process for good. It is safe between fork and exec. Returns false with errno; then
 * nothing must be executed. */
MUST_CHECK bool sandbox_enter(const struct sandbox *sandbox);

#endif
