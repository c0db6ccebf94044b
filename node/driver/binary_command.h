/* Builds the command line that runs the node's binary separately from the node: for `version`, and for `export` and `init` while the
 * node is stopped.
 *
 *     process, systemd   HOME/cosmovisor/upgrades/v2/bin/sekaid                       by whom the data belong to
 *     docker             docker run --rm --network=none --volume=HOME:HOME ... IMAGE  with HOME where the host has it
 *     command            command.program, which is told the version
 *
 * Each is the start of a command line in the syntax of settings_words(). The caller appends the binary's arguments, and need not know
 * the driver. */
#ifndef STAGGER_NODE_DRIVER_BINARY_COMMAND_H
#define STAGGER_NODE_DRIVER_BINARY_COMMAND_H

#include "node/home/cosmovisor.h"
#include "node/runtime/runtime.h"

/* Appends one formatted argument to the command, in quotation marks. */
void beside_word(struct runtime_beside *beside, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Appends text to the command without quoting it. */
void beside_text(struct runtime_beside *beside, const char *text);

/* Checks that all arguments have fitted and could be quoted. */
MUST_CHECK bool beside_good(const struct runtime_beside *beside, struct fault *fault);

/* Appends the binary of a version in cosmovisor's tree. Fails if it is missing or cannot run on this machine. */
MUST_CHECK bool beside_tree(struct runtime_beside *beside, const struct cosmovisor *tree,
                            const char *version, struct fault *fault);

/* Does the same, but if this process is root, the binary runs as the owner of the node's data. */
MUST_CHECK bool beside_tree_of(struct runtime_beside *beside, const struct cosmovisor *tree,
                               const char *version, struct fault *fault);

/* Writes the name of the image that an upgrade will look for: docker.upgrades, with the plan's name as the tag. */
void beside_upgrade(const struct settings *settings, const char *name, char *image, size_t room);

/* Returns "docker", or "podman" if only that is installed; it takes the same arguments. */
const char *beside_engine(void);

/* A program in a container of its own. */
struct beside_image {
    const char *socket, *home;          /* on this host; NULL, or a program "": a setting lacks */
    const char *container;              /* the node's, whose mounts it has too */
    const char *image, *program, *user; /* program: as the image has it; user: "" is the image's */
};

/* Builds the command that runs the node's binary in a temporary container, with the node's mounts. */
MUST_CHECK bool beside_image(struct runtime_beside *beside, const struct beside_image *about,
                             struct fault *fault);

/* Builds the command that pulls the image `url` and tags it as the image of the upgrade `name`. */
MUST_CHECK bool beside_pull(struct runtime_beside *beside, const struct settings *settings,
                            const char *name, const char *url, struct fault *fault);

#endif
