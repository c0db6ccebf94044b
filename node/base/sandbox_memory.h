/* Limits the memory of sandboxed binaries, so that they cannot make the kernel kill the node next
 * to them.
 *
 * sandbox_enter() limits what each process can allocate. That does not count children or shared
 * memory, so the parent also measures all processes of its sandboxes together while it waits for
 * them, and kills them above the limit. If the host runs out of memory between two measurements,
 * the kernel kills them before any other process.
 */
#ifndef STAGGER_NODE_BASE_SANDBOX_MEMORY_H
#define STAGGER_NODE_BASE_SANDBOX_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define SANDBOX_MEMORY_LEAST ((uint64_t)768 << 20) /* enough for a binary that loads no state */
#define SANDBOX_MEMORY_CHECK_MS 20

/* Returns the limit for a binary that loads a chain's state: three quarters of the host's available
 * memory, and at least SANDBOX_MEMORY_LEAST. */
uint64_t sandbox_memory_choose_limit(void);

/* Measures the processes of these process groups, and marks them as the first that the kernel
 * kills. If they use more than `limit` bytes together, it kills them all and returns false. */
bool sandbox_memory_enforce(const pid_t *groups, size_t count, uint64_t limit);

#endif
