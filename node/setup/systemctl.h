/* Runs systemctl and the other commands of a take-over, and reads the state of a service. */
#ifndef STAGGER_NODE_SETUP_SYSTEMCTL_H
#define STAGGER_NODE_SETUP_SYSTEMCTL_H

#include "node/base/shell.h"
#include "node/setup/host.h"

/* Runs a command to its end. It has no terminal, so it outlasts ours. The fault quotes the command
 * and its last line. */
MUST_CHECK bool systemctl_run_command(const struct shell_line *command, struct fault *fault);

/* Does the same, and returns what the command has printed, or the end of it if that is long. The
 * caller frees it. Returns NULL if the command fails. */
char *systemctl_read_output(const struct shell_line *command, struct fault *fault);

struct systemctl_state {
    bool is_loaded;
    bool is_active; /* or it is about to start, or waits for a retry */
    bool refuses_start, refuses_stop, needs_reload;
    uint32_t restarts; /* by systemd itself */
    pid_t main_pid;    /* 0: it has none */
};

/* Asks the running systemd about a service. */
MUST_CHECK bool systemctl_read_state(const char *unit, struct systemctl_state *state,
                                     struct fault *fault);

/* Returns a new list of the active units, other than targets, that systemd would stop with those in
 * `stopped`, even by way of others. A unit that is inactive passes no stop on. */
json_t *systemctl_list_dependants(const json_t *stopped);

/* Returns a new list of the links in /etc by which a boot starts this unit. */
json_t *systemctl_list_boot_links(const struct host *host, const char *unit);

/* Returns whether the unit's file is a link, which `systemctl disable` would remove too. */
bool systemctl_is_linked(const struct host *host, const char *unit);

/* Returns whether the unit's file has no line by which `systemctl enable` could work. */
bool systemctl_is_static(const struct host *host, const char *unit);

#endif
