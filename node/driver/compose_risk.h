/* Finds out whether `docker compose up` would undo what the agent installs. */
#ifndef STAGGER_NODE_DRIVER_COMPOSE_RISK_H
#define STAGGER_NODE_DRIVER_COMPOSE_RISK_H

#include "node/docker/compose_override.h"
#include "node/settings/settings.h"

enum compose_risk {
    COMPOSE_NO_RISK,
    COMPOSE_RESTARTS,  /* it keeps the image, but might replace the container */
    COMPOSE_GOES_BACK, /* it brings the old image back, now or after the next new version */
};

/* Judges the node's container with the rights of the calling user, which should be the agent's.
 * Explains any risk in `why`. */
enum compose_risk compose_judge_risk(const struct settings *settings, struct fault *why);

/* Checks that `docker compose up` would keep this image once the agent has installed it. It waits
 * briefly for the Engine, and for Compose if that depends on a hook. */
MUST_CHECK bool compose_check_patch(const struct settings *settings, const char *image,
                                    struct fault *why);

/* Returns whether `post_start` reads as if it told Compose of a new image, in any way. */
bool compose_does_hook_write_image(const struct settings *settings);

/* Returns whether `post_start` writes the image into a project's .env among its arguments, like the
 * guide's hook. It asks neither Compose nor the Engine. */
bool compose_has_image_hook(const struct settings *settings);

/* What `setup` needs to know of a project's override file. */
struct compose_draft {
    bool exists; /* and `setup` has written it */
    char path[PATH_MAX];
    char text[COMPOSE_OVERRIDE_TEXT_MAX]; /* to create it with; "": none is to be created */
};

/* Drafts the override file for this container. It overrules nothing yet if Compose's files are
 * known to have the image that runs. `root` is that of a tree of files, or "". */
struct compose_draft compose_draft_override(const char *socket, const char *name, const char *root);

/* Does compose_override_name_service() for the container with this name. */
bool compose_repair_override(const char *socket, const char *name, const char *root);

#endif
