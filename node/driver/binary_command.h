/* Builds the command line that runs the node's binary separately from the node: for `version`, and
 * for `export` and `init` while the node is stopped.
 *
 *     process, systemd   HOME/cosmovisor/upgrades/v2/bin/sekaid                       by whom the data belong to
 *     docker             docker run --rm --network=none --volume=HOME:HOME ... IMAGE  with HOME where the host has it
 *     command            command.program, which is told the version
 *
 * Each is the start of a command line in the syntax of settings_words(). The caller appends the
 * binary's arguments, and need not know the driver. */
#ifndef STAGGER_NODE_DRIVER_BINARY_COMMAND_H
#define STAGGER_NODE_DRIVER_BINARY_COMMAND_H

#include "node/home/cosmovisor.h"
#include "node/runtime/runtime.h"

/* Appends one formatted argument to the command, in quotation marks. */
void binary_command_add_word(struct runtime_beside *line, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Appends text to the command without quoting it. */
void binary_command_add_text(struct runtime_beside *line, const char *text);

/* Checks that all arguments have fitted and could be quoted. */
MUST_CHECK bool binary_command_check(const struct runtime_beside *line, struct fault *fault);

/* Appends the binary of a version in cosmovisor's tree. Fails if it is missing or cannot run on
 * this machine. */
MUST_CHECK bool binary_command_add_version(struct runtime_beside *line,
                                           const struct cosmovisor *tree, const char *version,
                                           struct fault *fault);

/* Appends the binary of a version in cosmovisor's tree, like binary_command_add_version(). If this
 * process is root, the binary runs as the owner of the node's data. */
MUST_CHECK bool binary_command_add_version_as_owner(struct runtime_beside *line,
                                                    const struct cosmovisor *tree,
                                                    const char *version, struct fault *fault);

/* Builds the command that runs a version's binary through the driver's setting `program`. */
MUST_CHECK bool binary_command_run_program(struct runtime_beside *line,
                                           const struct settings *settings, const char *version,
                                           struct fault *fault);

/* Writes the name of the image that an upgrade will look for: docker.upgrades, with the plan's name
 * as the tag. */
void binary_command_name_upgrade_image(const struct settings *settings, const char *name,
                                       char *image, size_t room);

/* Returns "docker", or "podman" if only that is installed, or if `docker` only leads to it. */
const char *binary_command_find_engine(void);

/* Returns the option with which that command takes the Engine's address. podman before 4.2 lacks
 * Docker's. All other arguments are the same. */
const char *binary_command_find_host_option(void);

/* The fault, with the container's name, if it is not known which binary that starts. */
#define BINARY_COMMAND_NO_PROGRAM                                                                  \
    "the container %s is started by a script: set docker.program to the path of the node's "       \
    "binary in its image, such as /sekaid"

/* Describes how to run the node's binary in a separate container. */
struct binary_image {
    /* on this host; a NULL home or a program "" means that a setting is missing */
    const char *socket, *home;
    const char *container;              /* the node's, whose mounts it has too */
    const char *image, *program, *user; /* program: as the image has it; user: "" is the image's */
};

/* Builds the `docker run` command that runs the node's binary in a temporary container, with the
 * node's mounts, and line->confined, the same without them. It runs nothing. */
MUST_CHECK bool binary_command_run_image(struct runtime_beside *line,
                                         const struct binary_image *about, struct fault *fault);

/* Builds the command that pulls the image `url` and tags it as the image of the upgrade `name`. */
MUST_CHECK bool binary_command_pull_image(struct runtime_beside *line,
                                          const struct settings *settings, const char *name,
                                          const char *url, struct fault *fault);

#endif
