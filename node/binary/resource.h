/* Finds the node's binary and other services in the `resources` of a KIRA plan, by the
 * operator's settings.
 *
 *     {id, url, version, checksum}, one a resource --+
 *                                                    +--> resource_find_binary() --> a file, sources or an image, with its checksum
 *     [upgrade] resources, checksum, build ----------+                    --> or a sentence with the remedy
 *
 * Real plans are careless. They list the binary among other services, with empty checksums and
 * branch names, with the address of a repository instead of a file, or with no binary at all:
 *
 *     {"id": "sekai",  "url": "https://github.com/KiraCore/sekai", "version": "testnet-9", "checksum": ""}
 *     {"id": "interx", "url": "https://github.com/KiraCore/sekai", "version": "testnet-9", "checksum": ""}
 *     {"id": "kira-base", "url": "ghcr.io/kiracore/docker/kira-base:v0.11.4"}
 *
 * A resource that cannot be verified is not used, unless the operator allows it. Nothing here
 * downloads anything.
 */
#ifndef STAGGER_NODE_BINARY_RESOURCE_H
#define STAGGER_NODE_BINARY_RESOURCE_H

#include "node/settings/settings.h"
#include "node/binary/plan_info.h"
#include "node/binary/ready.h"
#include "node/runtime/services.h"
#include "proto/query/query.h"

#define RESOURCE_CHECKSUM_MAX (PLAN_INFO_CHECKSUM_MAX + 8) /* with its kind: "sha256:..." */

/* upgrade.build starts with this if it builds images */
#define RESOURCE_DOCKER_BUILD "docker build"

enum resource_use {
    RESOURCE_PROGRAM, /* the node's */
    RESOURCE_SERVICE, /* runs next to the node; the operator upgrades it */
    RESOURCE_IGNORED,
    /* likewise, but the agent installs it as the operator has configured */
    RESOURCE_MANAGED_SERVICE,
    RESOURCE_UNKNOWN,
};

enum resource_form {
    RESOURCE_NOWHERE,
    RESOURCE_FILE,    /* a binary, or an archive with it */
    RESOURCE_SOURCES, /* a repository, at `version` */
    RESOURCE_IMAGE,   /* of a container */
};

struct resource {
    enum resource_form form;
    char url[512], version[64];
    char checksum[RESOURCE_CHECKSUM_MAX]; /* or commit; "" when the operator wants none */
    bool has_advice;                      /* the fault that refuses it says what to type */
};

/* Validates upgrade.resources and upgrade.checksum. The fault names the setting. */
MUST_CHECK bool resource_settings_good(const struct settings *settings, struct fault *fault);

/* Checks that each command or container that upgrade.resources uses to install a service exists.
 * Waits for the Docker Engine. */
MUST_CHECK bool resource_check_install_methods(const struct settings *settings,
                                               struct fault *fault);

/* Tells from its form whether a URL refers to a file, a repository or an image. */
enum resource_form resource_classify_url(const char *url);
/* Returns whether the plan's resource `id` is the node's binary, another service, ignored or
 * unknown, by upgrade.resources or else by the well-known ids. */
enum resource_use resource_use(const struct settings *settings, const char *id);

/* Finds the plan's resource for the node's binary. Fails if there is none or it must not be
 * used; *found then holds what is known of it. */
MUST_CHECK bool resource_find_binary(const struct query_plan *plan, const struct settings *settings,
                                     struct resource *found, struct fault *fault);
/* Returns in few words, and without a command, why that has failed. */
const char *resource_explain_lack(const struct resource *found, const struct settings *settings);

/* Converts the resource into a source for ready_poll_binary(), which borrows its strings. `trouble`
 * is why it must not be used, or "". */
struct fetch_source resource_to_fetch_source(const struct resource *program, const char *trouble);

/* Fills the count and list of `found` with the other services that the agent installs for
 * `plan`. `current` is the chain's current plan, which shows what runs now. Borrows both plans. */
void resource_list_managed_services(const struct query_plan *plan, const struct query_plan *current,
                                    const struct settings *settings, struct services_plan *found);

/* Lists the ids of the plan's resources with this use, as in "interx, frontend". Returns "" if
 * there are none. */
const char *resource_list_ids(const struct query_plan *plan, const struct settings *settings,
                              enum resource_use use, char text[FAULT_MAX]);

#endif
