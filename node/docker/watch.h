/* A container watched from afar: the Engine's events say when to look at it, and a timer when they are silent; for
 * node/driver/docker.c.
 *
 *     GET /events -- a line --> GET /containers/NAME/json --> seen()
 *         |                            ^            |
 *         +-- ends: once more, 5 s on  +-- 30 s ----+-- fails --> lost(), 5 s on once more
 */
#ifndef STAGGER_NODE_DOCKER_WATCH_H
#define STAGGER_NODE_DOCKER_WATCH_H

#include "node/base/wake.h"
#include "node/docker/docker.h"
#include "node/docker/pair.h"
#include "node/docker/exit_reason.h"

struct docker_watch {
    /* the caller's */
    struct docker *docker;
    const char *name;  /* as it is called now, */
    const char *given; /* and as the operator calls it */
    void *owner;
    void (*event)(void *owner); /* something happened to it; sends nothing */
    void (*seen)(void *owner, const struct docker_container *container);
    void (*found)(void *owner, const json_t *container); /* before the first seen() that has one */
    void (*lost)(void *owner, const char *text);         /* nothing is known: one line why */
    /* Docker Compose puts the short id before the name of a container that it is about to replace, and may leave it at that. `name` is to
     * be this one from now on. */
    void (*renamed)(void *owner, const char *name);

    struct docker_call *events, *call;
    struct exit_reason words;
    struct docker_container ended; /* whose words are asked for, or known */
    struct wake *wake;
    bool was_found;
    bool ordered; /* somebody has told it to end */
};

/* The first look is at the loop's next round. */
void docker_watch_begin(struct docker_watch *watch, zloop_t *loop);
void docker_watch_end(struct docker_watch *watch);

/* Looks at once; a look that is under way is too old. */
void docker_watch_now(struct docker_watch *watch);

#endif
