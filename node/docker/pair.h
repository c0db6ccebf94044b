/* The node's container and the one whose place it took: what they are, and what is to be done next about them.
 *
 *     NAME                    the node
 *     NAME.stagger-previous   what was the node before the last reinitialisation; never running, never restarted
 *
 * Nothing is remembered but the id of the container that the turn replaces (docker_seen.replaced); everything else is
 * seen. A step looks at both containers, does the one thing that docker_next() names, and looks again, until it says
 * PAIR_DONE or PAIR_FAILED. So it does not matter at which point an agent died, or who else had a hand in it.
 *
 *     REINIT  NAME is the one to be replaced   stop it; remove the previous one of the turn before; note its id; rename it
 *             NAME is missing                  create it from the previous one
 *             NAME is new                      connect its other networks; switch the previous one's restarts off
 *             NAME is new, of a former target  remove it as RESTORE does
 *     START   stop the previous one, if it runs; start NAME; wait until it is up
 *     RESTORE NAME is new                      stop it, switch its restarts off; give the previous one its restart policy
 *                                              back; remove NAME; rename the previous one back
 *             the previous one is gone         create it again from its image; NAME takes its place as the previous one
 *             NAME is the one of before        start it
 *
 * What only tidies up is given up when the Engine refuses it: a container that cannot be removed is renamed out of the way. podman before
 * 5.1 cannot change a restart policy: a previous container that could start by itself is removed there, and RESTORE creates it again.
 *
 * A node may have been started inside its container (node/docker/inside.h). Then it is ended before the container is stopped, and
 * started again as soon as that runs.
 *
 * Invariants:
 *   P1 docker_next() starts nothing while the other one runs, or could be started by the Engine itself.
 *   P2 a container is removed only when it is new and to be restored from, or is the previous one of the turn before, or
 *      the previous one after a successful start where Docker Compose would start both, or one whose restarts cannot be switched off.
 *      The last one is never removed.
 *   P3 it names each action until what it is for is seen.
 */
#ifndef STAGGER_NODE_DOCKER_PAIR_H
#define STAGGER_NODE_DOCKER_PAIR_H

#include <jansson.h>

#include "coord/coord.h"
#include "node/base/node_words.h"
#include "proto/base/fault.h"

#define DOCKER_PREVIOUS ".stagger-previous"
#define DOCKER_MOUNTS_MAX 32
#define DOCKER_ID_MAX 80 /* "sha256:" and 64 digits, with the terminator */
#define DOCKER_IMAGE_MAX 256
#define DOCKER_NAME_MAX 160

enum docker_health { DOCKER_NO_CHECK, DOCKER_CHECKING, DOCKER_HEALTHY, DOCKER_UNHEALTHY };

/* What the processes of a container say of the node. */
enum docker_process {
    DOCKER_NO_PROCESS,
    DOCKER_PROCESS_BEGINS, /* somebody is there who starts it */
    DOCKER_PROCESS_RUNS,
};

struct docker_container {
    bool exists;
    bool running; /* also when paused or restarting */
    bool paused, restarting;
    enum docker_health health;
    bool auto_remove;        /* --rm: gone once it is stopped */
    bool swarm;              /* a service's: others decide about it */
    bool compose;            /* Docker Compose's */
    char hash[80];           /* of its file's part for the container, as a label says; "" */
    bool has_data;           /* has a volume or a directory of the host */
    bool has_all_mounts;     /* `mounts` lists each one */
    int32_t exit_code;       /* of its last run, */
    bool stopped;            /* which somebody has ended, as events tell */
    struct node_words words; /* about why it has ended; empty where nobody has asked */
    int32_t restarts;        /* by the Engine */
    int64_t stop_s;          /* its own time to stop; 0: it has none; negative: no limit */
    int32_t pid;             /* of its first process on the Engine's host; 0: none */
    char id[DOCKER_ID_MAX], image[DOCKER_ID_MAX];
    char image_name[DOCKER_IMAGE_MAX]; /* as it was asked for */
    char started_at[40];               /* when it last was; year 1: never */
    char restart[32];                  /* "no", "always", "unless-stopped", "on-failure:3" */
    char error[120];                   /* why it could not be started, "" */
    char replaces[DOCKER_ID_MAX], replaced_restart[32]; /* labels, "" */
    char program[200]; /* what it is told to `start`, "" where a script does that */
    char user[80];     /* as whom; "": the image says */
    char skips[200];   /* the heights of its --unsafe-skip-upgrades; "" */
    char home[128];    /* the node's --home; "": its arguments do not tell */

    char arguments[2048]; /* one in each line, as far as they fit */
    struct docker_mount {
        char inside[128], outside[256];
    } mounts[DOCKER_MOUNTS_MAX + 1]; /* ends with an empty one */
};

/* What GET /containers/ID/json says. False: it is not what the Engine says. */
MUST_CHECK bool docker_container_read(const json_t *body, struct docker_container *out,
                                      struct fault *fault);

/* Returns whether the container was ever started. */
bool docker_container_has_run(const struct docker_container *container);

struct docker_seen {
    struct docker_container node, previous;
    const char *name;
    const char *replaced;  /* id of the container that this turn replaces, "": not known */
    const char *image;     /* id of what REINIT installs; "": not here; NULL: what is installed */
    bool networks_missing; /* the node is not in all networks that the previous one was in */
    bool started;          /* this step has started it */
    bool stuck;            /* a container could not be removed in this step */
    bool fixed;            /* the Engine changes no restart policy */
    bool settled;          /* and it has run without a break for a while */
    bool has_image_hook;   /* the operator's hook tells Compose of a new image */
    /* of a node that is started inside its container */
    bool inside;                 /* it is one, and it is known how */
    bool lost;                   /* it is one, and nobody knows how */
    enum docker_process process; /* of the node's container */
    bool ended, begun;           /* this step has said so, */
    bool late;                   /* and nothing has come of it */
};

enum docker_action {
    PAIR_DONE,
    PAIR_FAILED,  /* `fault` says why */
    PAIR_WAIT,    /* look again later */
    PAIR_STOP,    /* `which` */
    PAIR_UNPAUSE, /* the node */
    PAIR_PULL,    /* the image */
    PAIR_NOTE,    /* that `which` is replaced */
    PAIR_RENAME,  /* the node to previous */
    PAIR_RENAME_BACK,
    PAIR_REMOVE, /* `which` */
    PAIR_ASIDE,  /* rename `which` to a name that nobody needs */
    PAIR_CREATE, /* the node from the previous one */
    PAIR_CONNECT,
    PAIR_RESTART, /* give `which` the policy `restart` */
    PAIR_START,   /* the node */
    PAIR_END,     /* the node inside its container, */
    PAIR_BEGIN,   /* and again */
};

struct docker_next {
    enum docker_action action;
    bool previous;       /* which: the previous one, else the node */
    const char *restart; /* borrowed from what was seen */
};

/* fault: filled with PAIR_FAILED, and with PAIR_DONE (what was done). */
struct docker_next docker_next(enum coord_step_kind step, const struct docker_seen *seen,
                               struct fault *fault);

/* Whether the container can be taken through a turn at all. */
MUST_CHECK bool docker_check(const struct docker_seen *seen, struct fault *fault);

/* Whether the node would run again in a container that was stopped or made anew. */
MUST_CHECK bool docker_check_inside(const struct docker_seen *seen, struct fault *fault);

/* Whether no container of the list (GET /containers/json) has its network from the node: it would have none when the node is
 * created anew. The fault names them. */
MUST_CHECK bool docker_is_alone(const json_t *list, const struct docker_seen *seen,
                                struct fault *fault);

#endif
