/* Detects whether a node that a supervisor restarts (the Docker Engine, systemd) has exited since
 * the last check.
 *
 * Both count their restarts, and begin again at 0 when someone starts the node by hand. The number
 * of exits is the number of restarts, plus one if the node is down now:
 *
 *     runs, 0 restarts: 0    has exited: 1    runs, 1 restart: 1    has exited: 2    started by hand: 0
 *
 * `docker stop` and `systemctl stop` do not count as exits.
 *
 * For a version on trial all restarts count, even those while no agent ran, because the count began
 * with our START. */
#ifndef STAGGER_NODE_DRIVER_EXIT_COUNT_H
#define STAGGER_NODE_DRIVER_EXIT_COUNT_H

#include <stdbool.h>
#include <stdint.h>

#include "node/runtime/runtime.h"

struct exit_count {
    bool known; /* `exits` is from an earlier check */
    int64_t exits;
};

/* Returns the initial count of a node's exits when the agent starts. For a new version on trial (it
 * can still be rolled back) it resumes from the exits in facts->attempt. Otherwise the count is
 * unknown, and the first check only sets the baseline. */
struct exit_count exit_count_init(const struct runtime_facts *facts);

/* Returns whether the node has exited since the last call. `restarts` is the supervisor's count.
 * `down` means that it has exited by itself, and `restarts` does not include that yet. `looping`
 * means that an exit is certain even on the first call. */
bool exit_count_update(struct exit_count *count, int64_t restarts, bool down, bool looping);

#endif
