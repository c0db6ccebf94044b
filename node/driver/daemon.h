/* A process that outlives us, and that whoever comes after us takes over. One for each lock.
 *
 *     LOCK           a file that says who it is (node/base/identity.h), written before it is executed; locked (flock) for as
 *                    long as it or a child of its runs: the lock belongs to a descriptor that they inherit, number 3
 *     LOG            what it prints (node/driver/node_output.h)
 *
 * The lock is the proof: without it nobody is started here, so there are never two, whenever we die. Who holds it is
 * told by the file; should its text be damaged, or that process be gone and a child of its be left, the holder is looked
 * for in /proc. A process that has closed the descriptor is still known by its identity.
 *
 * It has a session of its own, so nothing that ends a terminal or our group ends it, and no pipe to us.
 *
 * The end: SIGTERM to the process, SIGKILL after the grace; children that still hold the lock when it is gone get the same.
 * ended() comes when nobody holds the lock any more.
 *
 * The lock must be on a local file system: elsewhere it is not inherited.
 */
#ifndef STAGGER_NODE_DAEMON_H
#define STAGGER_NODE_DAEMON_H

#include <czmq.h>

#include "node/base/node_words.h"
#include "proto/base/fault.h"

#define DAEMON_TEXT_MAX 400

struct daemon;

struct daemon_config {
    zloop_t *loop;
    const char *home, *dir; /* the node's, for the lock stagger.pid; the agent's, for node.log */
    int64_t grace_ms;       /* from SIGTERM to SIGKILL; 0: SIGKILL at once */
    void *owner;
    /* It is gone. text: "ended with status 1", "ended" when it was not our child. */
    void (*ended)(void *owner, const char *text);
};

/* Takes over one that runs. NULL with a fault when the lock cannot be used. */
struct daemon *daemon_create(const struct daemon_config *config, struct fault *fault);

/* It goes on running. */
void daemon_destroy(struct daemon **daemon);

bool daemon_runs(const struct daemon *daemon);
int daemon_pid(const struct daemon *daemon); /* 0: none, or not known */

/* argv[0] is the path of the binary; environment: "NAME=value" beside our own, ends with NULL. One that another agent has started is taken
 * over. False with a fault when it cannot be executed. ended() never comes from within the call. */
MUST_CHECK bool daemon_start(struct daemon *daemon, char *const *argv, char *const *environment,
                             struct fault *fault);

/* ended() follows. Nothing happens when none runs, or when it is being stopped already. */
void daemon_stop(struct daemon *daemon);

/* Sends SIGKILL to it and all of its group, without waking any of them, even if it is being stopped already. ended() follows. */
void daemon_kill(struct daemon *daemon);

/* Stops it at once, for our own end: waits, no longer than the grace and a moment, and calls nothing. */
void daemon_stop_waiting(struct daemon *daemon);

/* Returns the words that say why it has ended. They have no quotation if a signal has ended it. */
struct node_words daemon_find_last_words(const struct daemon *daemon);

/* Returns why the output of its latest start goes to no log, or "" if it does. */
const char *daemon_explain_lost_output(const struct daemon *daemon);

/* Returns the process of the node that an agent has started in this home, which can be NULL; 0 if none runs. */
int daemon_find(const char *home);

#endif
