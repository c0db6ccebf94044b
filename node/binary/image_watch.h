/* Checks, long before an upgrade, whether its image is on this host and the node's
 * container can be created from it.
 *
 *     the tag upgrade:NAME --missing--> the plan's image --missing--> pulled, with process.download
 *             |                               |
 *             +-------------------------------+--> the container is checked (docker/ready.h)
 *                                                  --> `BINARY version`, once for each image, or until it ends in time
 *
 * The operator's tag comes first, so it can replace the plan's image. That `version` fails proves
 * little, as it runs without mounts and network; only an image that cannot run on this machine is
 * unfit. Nothing here stops or starts a node. */
#ifndef STAGGER_NODE_BINARY_IMAGE_WATCH_H
#define STAGGER_NODE_BINARY_IMAGE_WATCH_H

#include "node/binary/ready.h"
#include "node/docker/pair.h"

/* What the latest check has found. */
struct upgrade_image {
    char upgrade[RUNTIME_TARGET_MAX];
    enum ready_state state; /* READY_NOTHING before the first answer */
    char text[READY_TEXT_MAX];
    char reason[READY_TEXT_MAX];   /* the same without the command that brings a different image */
    char name[RUNTIME_TARGET_MAX]; /* the tag, or the plan's image */
    char planned[RUNTIME_TARGET_MAX]; /* the plan's image; "": it specifies none */
    bool is_tag;                      /* `name` is the tag */
    char id[DOCKER_ID_MAX];           /* "": it is not here, or the Engine does not answer */
    bool is_container_fit;
};

struct image_watch;

/* Creates the watch, with the loop, settings and callbacks of `config`. Its driver_command() gets
 * an image's id. Returns NULL with a fault if a setting is wrong. */
struct image_watch *image_watch_create(const struct ready_config *config, struct fault *fault);
void image_watch_destroy(struct image_watch **watch);

/* Advances the checks for upgrade `name` ("" for none), whose plan has this `info`. Call it about
 * once a second. `is_urgent` means that the node waits: it checks more often, and runs nothing. */
void image_watch_poll(struct image_watch *watch, const char *name, const char *info,
                      bool is_urgent);

/* Does the same for a plan that names the image `planned`, or none with "". */
void image_watch_poll_image(struct image_watch *watch, const char *name, const char *planned,
                            bool is_urgent);

/* Looks for a missing image now, unless it has just done so. Returns whether that is in progress. */
bool image_watch_look_again(struct image_watch *watch);

/* Lets the tag count as missing while it is on the image with this id, or on none with "". */
void image_watch_disregard_tag(struct image_watch *watch, const char *id);

const struct upgrade_image *image_watch_get(const struct image_watch *watch);

#endif
