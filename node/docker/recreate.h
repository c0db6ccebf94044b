/* Creates a container that replaces an existing one with a new image. It inspects the old image for
 * its defaults, and asks Docker Compose for its hash, because the next `up` would recreate a
 * container that does not match its file.
 *
 *     GET /images/OLD/json --> `docker compose ... config --hash SERVICE`, once as the file is, and once with the new image in it
 *                                              |
 *                              POST /containers/create, with the label that `up` will look for once the file names that image
 *
 * If the first hash is not the old container's, the file has changed in other ways or cannot be
 * read here, and the label stays as it is. */
#ifndef STAGGER_NODE_DOCKER_RECREATE_H
#define STAGGER_NODE_DOCKER_RECREATE_H

#include "node/docker/look.h"
#include "node/base/errand.h"

struct recreate {
    /* the caller's */
    zloop_t *loop;
    struct docker *docker;
    const char *socket, *folder; /* the agent's */
    void *owner;
    void (*say)(void *owner, const char *text);
    void (*done)(void *owner, const struct docker_reply *reply); /* of the last request */

    const struct docker_look *look;
    struct docker_call *call;
    struct errand *errand;
    json_t *image; /* the old one, as inspected; NULL: it is gone */
    char hash[ERRAND_LINE_MAX], manifest[DOCKER_ID_MAX];
};

/* Starts creating a container like the old one in `look`, with the new image. `look` must stay
 * valid until done(), which is never called from within this call. */
void recreate(struct recreate *recreate, const struct docker_look *look);
/* Cancels what is in progress, and frees what `recreate` holds. */
void recreate_end(struct recreate *recreate);

#endif
