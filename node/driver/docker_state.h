/* The state of the docker driver (docker.c). */
#ifndef STAGGER_NODE_DRIVER_DOCKER_STATE_H
#define STAGGER_NODE_DRIVER_DOCKER_STATE_H

#include "node/base/wake.h"
#include "node/docker/exit_reason.h"
#include "node/docker/inside.h"
#include "node/docker/look.h"
#include "node/docker/pull.h"
#include "node/docker/ready.h"
#include "node/docker/recreate.h"
#include "node/docker/watch.h"
#include "node/driver/container.h"

struct driver {
    struct runtime *runtime;
    struct docker *docker;
    char name[DOCKER_NAME_MAX]; /* docker.container, or what Compose has made of it */
    int64_t settle_ms;

    /* the step */
    const struct runtime_job *job; /* NULL: none */
    struct docker_look look;
    struct docker_call *call;
    struct docker_call *killing; /* a step does nothing until that has ended */
    struct wake *wake;
    struct docker_next next;
    uint32_t rounds, conflicts;
    bool pulled;
    struct docker_pull pull;
    struct recreate recreate;
    struct exit_reason words;
    char running_since[64]; /* the Engine's time of the run that is being waited for, */
    int64_t running_ms;     /* and ours when it was first seen */

    struct docker_inside inside; /* the node, when it is started in its container */
    struct docker_ready ready;

    struct docker_watch watch;
    struct container node;
    int64_t pid; /* of the node that was started inside, when last seen; 0: none */

    /* upgrades */
    const struct settings *settings;
    bool upgrade;                  /* the latest step was a part of one */
    char wanted[DOCKER_IMAGE_MAX]; /* its image */
};

#endif
