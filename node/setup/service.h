/* Builds the files that the agent's service needs in addition to its configuration:
 *
 *     the node is           the agent runs as    and gets
 *     a unit                stagger              right to stop and start that unit      50-stagger.rules, where the installed
 *                                                                                       rules cannot read it from agent.conf
 *       with polkit before 0.106                         that for all units, if confirmed 50-stagger.pkla
 *       that logs to the journal                       a socket with its lines                journal_socket.h
 *     a container           stagger              the group of the Engine's socket       stagger.service.d/setup.conf
 *     the agent's process   the node's user      limits and variables of the old unit   stagger.service.d/setup.conf
 *     any of them           --user NAME          User=                                  stagger.service.d/setup.conf
 *     a new installation                         its confinement (confine.h)            stagger.service.d/setup.conf
 *     behind a proxy                             its variables                          stagger.service.d/proxy.conf
 *
 * Secret variables are in setup.env and proxy.env next to these (environment.h).
 *
 * Without systemd, or with a configuration elsewhere than a service reads it, the agent is started
 * by hand as who runs `stagger setup`, and nothing of this is written.
 */
#ifndef STAGGER_NODE_SETUP_SERVICE_H
#define STAGGER_NODE_SETUP_SERVICE_H

#include <stdio.h>

#include "node/setup/conf.h"
#include "node/setup/unit.h"

#define SERVICE_STATE "/var/lib/stagger"
#define SERVICE_USER "stagger"
#define SERVICE_MARK "Written by `stagger setup`" /* in what it may change and remove */
#define SERVICE_DROPINS "/etc/systemd/system/%s.service.d"
#define SERVICE_INSTALLED_RULES                                                                    \
    "/usr/share/polkit-1/rules.d/stagger.rules", "/usr/local/share/polkit-1/rules.d/stagger.rules"

/* A host with several validators has an agent for each, and nothing of one is another's:
 *
 *     stagger         /etc/stagger/agent.conf    /var/lib/stagger         stagger.service.d         50-stagger.rules
 *     stagger@gaia    /etc/stagger/gaia.conf     /var/lib/stagger-gaia    stagger@gaia.service.d    50-stagger-gaia.rules
 *
 * These are the files other than the configuration, for this service, node and user. */
enum {
    SERVICE_VARIABLES, /* before the drop-in that needs it */
    SERVICE_UNIT,
    SERVICE_POLKIT_RULES,
    SERVICE_POLKIT_PKLA,
    SERVICE_PROXY_VARIABLES,
    SERVICE_PROXY,
    SERVICE_JOURNAL_READER,
    SERVICE_JOURNAL_SOCKET,
    SERVICE_JOURNAL,
    SERVICE_FILES
};
struct service_file {
    char path[SETTINGS_SERVICE_MAX + 60];
    char *text; /* what it is to hold (free); NULL: it is not needed */
    mode_t mode;
};

struct service_plan {
    const struct host *host;
    const char *service, *config, *user;
    const struct settings *settings;
    const struct host_node *node; /* can be NULL */
    /* node and driver stay the same, so the files that are there are the operator's */
    bool continues;
    bool names_user; /* the operator has named the user */
    bool confines;   /* the installation is new or confined, or is to be tightened */
    bool tightens;
    json_t *notes; /* a list that gains what the operator must know */
};

/* Computes the path, mode and text of each of the service's files. Writes nothing. */
void service_build_files(const struct service_plan *plan, struct service_file files[SERVICE_FILES]);

/* Returns whether writing the file would drop a line from one that `setup` has not written. */
bool service_replaces_operators_file(const struct service_plan *plan,
                                     const struct service_file *file);

/* Returns whether this .pkla file gives its user control of all units, and the one that is there
 * does not. */
bool service_newly_grants_all_units(const struct host *host, const struct service_file *file);

/* Sets `file->path` to this service's .pkla file, the kind of rule that polkit before 0.106
 * reads. */
void service_set_pkla_path(const char *service, struct service_file *file);

/* Adds a variable to the drop-in's `lines` or to `secrets`, and a note for the operator if its
 * value cannot be written. */
void service_add_variable(const struct service_plan *plan, const char *name, const char *value,
                          json_t *lines, json_t *secrets);

/* Writes the name of the group that can use the container engine's socket, or else "docker" if that
 * group exists. Writes "" if there is neither, or the driver uses no engine. */
void service_find_engine_group(const struct host *host, const struct settings *settings,
                               char group[65]);

/* Returns whether the agent must run as root because only root can use the Engine's socket, as with
 * podman. */
bool service_needs_root(const struct host *host, const struct settings *settings);

#endif
