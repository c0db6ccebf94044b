/* The first half of `stagger reboot --to NAME --file FILE`, which is the work of `stagger upgrade
 * prepare`. */
#ifndef STAGGER_NODE_COMMAND_PATCH_H
#define STAGGER_NODE_COMMAND_PATCH_H

#include "node/command/commands.h"

struct patch_file {
    const char *name, *file;
    const char *checksum; /* NULL: not given */
    bool dry_run;
};

/* `stagger upgrade prepare` under the name of `reboot`. Its dry run only checks, and prints no steps. */
extern const struct command patch_placing;

/* Puts the file in place, with the call's configuration. Returns the exit status. */
int patch_prepare_file(const struct command_call *call, const struct patch_file *patch);

/* Runs work that gives up root for good, which the agent's socket can need afterwards. Returns its
 * exit status. */
int patch_run_in_child(struct command_call *call, int (*work)(struct command_call *call));

/* Checks that the value of --file is a URL or can be read. */
MUST_CHECK bool patch_check_file(const char *file, struct fault *fault);

#endif
