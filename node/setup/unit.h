/* Reads a systemd service from its files: the unit, then its drop-ins in the order of their names.
 *
 *     /etc/systemd/system/dcld.service         the first of UNIT_FOLDERS that has it
 *     .../dcld.service.d/10-limits.conf        from all of them; of two with one name the first counts
 *     EnvironmentFile=-/etc/default/dcld       read as well
 *
 * Specifiers (%h, %i, ...) and variables are replaced. In a unit of the system %h is the home of
 * root, whatever User= says. If there is nothing of the unit in that, who wrote "%h" meant the
 * user's home, and it is read so, but for what systemd opens itself.
 */
#ifndef STAGGER_NODE_SETUP_UNIT_H
#define STAGGER_NODE_SETUP_UNIT_H

#include "node/setup/host.h"

#define UNIT_FOLDERS                                                                               \
    "/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system",                 \
        "/usr/lib/systemd/system", "/lib/systemd/system"

struct unit {
    char name[HOST_WORD_MAX]; /* "dcld.service" */
    json_t *lines;            /* of [Service], as they count: "User=dcl"; all three are owned */
    json_t *words;            /* of the first ExecStart, without what systemd means for itself */
    json_t *environment;
};

/* Reads the service and its drop-ins. Returns false if it is missing, is masked, or starts
 * nothing. */
bool unit_read(const struct host *host, const char *name, struct unit *unit);
void unit_clear(struct unit *unit);

/* Returns the last value of a key in the unit's [Service] section, or "". */
const char *unit_value(const struct unit *unit, const char *key);

/* Returns a new list of the "Key=value" lines in one section, such as "[Unit]", of any kind of unit
 * and its drop-ins. It is empty if the unit is missing or masked. */
json_t *unit_read_section(const struct host *host, const char *name, const char *section);

/* Returns how long systemd lets this service take to stop, by its own lines or else by default;
 * INT64_MAX for ever. */
int64_t unit_find_stop_timeout_ms(const struct host *host, const char *name);

/* Returns whether `systemd-run` has created this service, whose name can lack ".service". It can be
 * read like any other, but is gone after its first stop. */
bool unit_is_transient(const struct host *host, const char *name);

/* Returns whether systemd accepts this as the name of a service. */
bool unit_is_name(const char *name);

/* Adds the lines of [Service] in a file's text to a list, also those without a value. */
void unit_add_service_lines(const char *text, json_t *lines);

/* Returns whether `text` names this unit, with or without ".service". */
bool unit_matches_name(const char *text, const char *unit);

/* Returns a new object with the variables that the unit's command gets, including its user's
 * HOME. */
json_t *unit_build_environment(const struct host *host, const struct unit *unit);

/* Returns whether systemd's DefaultEnvironment gives this variable to all services, so that it says
 * nothing about any one. */
bool unit_is_default_variable(const struct host *host, const char *variable);

/* Returns a new sorted list of all lasting services: unit files, and enabled instances of
 * templates. */
json_t *unit_list_services(const struct host *host);

#endif
