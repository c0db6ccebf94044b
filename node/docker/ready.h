/* Checks, before anything is changed, whether the node's container can go through a turn.
 *
 *     docker/look.h     the containers, and the image that is wanted
 *     docker/inside.h   whether the node would run again in them
 *     GET /containers/json   whether other containers share its network
 *
 * For node/driver/docker.c.
 */
#ifndef STAGGER_NODE_DOCKER_READY_H
#define STAGGER_NODE_DOCKER_READY_H

#include "node/docker/inside.h"
#include "node/docker/look.h"

struct docker_ready {
    /* The caller sets these. */
    struct docker *docker;
    const char *name;            /* docker.container */
    struct docker_inside inside; /* with the configured or saved start command */
    bool is_waived;              /* the node need not run again in the container */
    void *owner;
    void (*done)(void *owner, bool ok, const char *text);

    char target[DOCKER_IMAGE_MAX];
    bool lacks_command; /* the latest check has found no command that starts the node */
    struct docker_look look;
    struct docker_call *others;
};

/* Starts checking whether the node's container can be recreated with the image `target`, which is
 * copied. Cancels a check in progress. done() is called once, never from within this call. */
void docker_ready(struct docker_ready *ready, const char *target);
/* Cancels a check in progress, without calling done(). */
void docker_ready_end(struct docker_ready *ready);

#endif
