/* Handles a node that is started by `docker exec` in a container whose own command only waits. In
 * KIRA's stack that is `docker exec NAME /scaller start`. After such a container is stopped or
 * recreated, the node must be started in it again.
 *
 *     docker_inside_inspect()      GET /containers/ID/top   the node's process, and its first ancestor
 *                                  GET /exec/ID/json        the exec that started it: command and user
 *     docker_inside_stop_node()    POST /containers/ID/exec, /exec/ID/start
 *                                  SIGTERM to the node: a container's stop would kill it
 *     docker_inside_start_node()   the same, with the observed, saved or configured command
 *
 * N1 If the container's own command runs the node, none of this applies, and the saved command is
 *    erased.
 * N2 The start command is durable before the node is stopped, so an agent that crashes in between
 *    finds it.
 * N3 An observed or saved command is repeated only if it does nothing but start the node
 *    (start_command.h). A saved one is erased when a script is seen to have started the node,
 *    since that can have passed other options.
 * N4 A configured command is checked while the node runs: `sh` looks for its program. It is never
 *    run for that, since it would start a second node.
 */
#ifndef STAGGER_NODE_DOCKER_INSIDE_H
#define STAGGER_NODE_DOCKER_INSIDE_H

#include "node/docker/docker.h"
#include "node/docker/pair.h"

struct docker_inside {
    /* The caller sets these. done() is called once for each inspection, stop or start, never from
     * within the call, and not if it is cancelled. */
    struct docker *docker;
    const char *name;   /* docker.container */
    const char *folder; /* the agent's, where `how` is saved; NULL: nothing is saved */
    int64_t grace_ms;   /* how long the node gets to exit */
    /* fingerprints of a run of the node, and of its file when that was first seen */
    uint64_t seen_run, seen_binary;
    bool is_binary_copied; /* an entry point was seen to write that file at the container's start */
    void *owner;
    void (*done)(void *owner, bool ok, const char *text);
    void (*sight)(void *owner, bool ok, const char *text); /* the same for docker_inside_runs() */

    struct docker_call *call;
    json_t *container; /* as inspected; NULL if it was not */
    size_t exec;       /* index of the next exec to inspect */
    bool has_guess;    /* an earlier one of those execs might have started the node */
    int64_t root;      /* the process that the exec started; 0: none */

    enum docker_process process; /* of the node */
    int64_t pid;                 /* of the node; 0: none */
    int64_t inspected_ms;
    bool container_idles;   /* the container's own command only waits */
    bool own;               /* the container's own command runs the node */
    bool has_exec;          /* an exec that still runs has started the node */
    bool given;             /* `how` comes from the setting docker.start */
    json_t *how;            /* the body of POST /containers/ID/exec that starts the node */
    char name_in_list[200]; /* the first word of the node's latest command line; "": not seen */
    char program[200];      /* the node's binary, as an entry point would name it; "": not known */
    bool program_unsaved;   /* `program` has changed and is not saved yet */

    struct {              /* of the configured command (N4) */
        bool is_wrong;    /* it cannot start the node */
        int64_t again_ms; /* when its program is looked for next, by zclock_mono() */
        char exec[DOCKER_ID_MAX];
        int looks; /* at that exec */
    } probe;

    bool ended, begun; /* a stop or a start was sent since docker_inside_reset() */
    int64_t sent_ms;
};

/* Sets the command that starts the node: `words` from the setting docker.start, or the saved
 * command if `words` is NULL. */
void docker_inside_load_command(struct docker_inside *inside, char *const words[]);
/* Cancels the call in progress and forgets that a stop or start was sent, for the next step. */
void docker_inside_reset(struct docker_inside *inside);

/* Starts finding the node's process in the container and the exec that started it, which it saves.
 * `container` is the inspected container, or NULL to check only the processes. */
void docker_inside_inspect(struct docker_inside *inside, json_t *container);
/* Sends SIGTERM, through an exec, to each process in the container with "start" in its command
 * line, other than pid 1. It signals nothing if the container shares its pid namespace. */
void docker_inside_stop_node(struct docker_inside *inside);
/* Starts the node through an exec in its container, with the saved or configured command
 * inside->how, which must not be NULL. */
void docker_inside_start_node(struct docker_inside *inside);

/* Returns whether the node would stay down in a restarted container, since an exec has to start it
 * and no command for that is known, or the configured one is wrong. */
bool docker_inside_lacks_command(const struct docker_inside *inside);
/* Copies what is known about the node's process into `seen`, for the driver's next decision. */
void docker_inside_copy_state(const struct docker_inside *inside, struct docker_seen *seen);
/* Returns whether the node's process was seen recently. If that is getting old, it also starts a
 * new inspection for the next call. */
bool docker_inside_runs(struct docker_inside *inside);

/* Returns the last seen pid of a node that an exec started. Returns 0 if there is none, or the
 * container's own command runs the node. */
int64_t docker_inside_pid(const struct docker_inside *inside);

/* Cancels the call in progress and frees what the struct holds. */
void docker_inside_clear(struct docker_inside *inside);

#endif
