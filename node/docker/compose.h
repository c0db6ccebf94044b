/* Runs a Docker Compose service from a different image than its file specifies. Compose itself does
 * that, with an override file after the operator's, so `docker compose up` changes nothing once the
 * operator's file specifies that image too.
 *
 *     the container's labels --> docker compose -p PROJECT -f FILE -f OURS up --detach --no-deps SERVICE
 *
 * For node/runtime/services.c, where the way is "container NAME".
 */
#ifndef STAGGER_NODE_DOCKER_COMPOSE_H
#define STAGGER_NODE_DOCKER_COMPOSE_H

#include "node/base/argv.h"
#include "proto/base/fault.h"

#define COMPOSE_PATH_MAX 4500

struct compose {
    const char *way, *image, *version; /* image "": the present one, with the version as its tag */
    const char *dir;                   /* the agent's */
    /* the command that builds the image, without the image's name; NULL: it is pulled */
    char *const *build;
};

/* Returns whether a service's install method, `way`, has the form "container NAME". */
bool compose_is_install_method(const char *way);

/* Appends to `words` a shell command that runs a Compose service with its new image (`step`
 * "reinit") or its previous one ("restore"). "look" only pulls or builds the image and checks that
 * Compose can read its files; "find" only checks that the container belongs to Compose. */
void compose_add_command(const struct compose *service, const char *step, struct argv *words);

/* Checks that the container exists and belongs to Compose, and that we are allowed to ask. Blocks
 * until the Docker Engine answers. */
MUST_CHECK bool compose_check_container(const char *way, const char *socket, struct fault *fault);

/* Removes the file that records the service's previous image, so that the rollback of a new plan
 * returns to the present one. */
void compose_forget_previous_image(const struct compose *service);

#endif
