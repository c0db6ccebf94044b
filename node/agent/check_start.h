/* Finds out what runs when the node starts: which binary, and what else. A script, a wrapper or a
 * container can repair or bring what a check of the home finds wrong or missing. */
#ifndef STAGGER_NODE_AGENT_CHECK_START_H
#define STAGGER_NODE_AGENT_CHECK_START_H

#include <limits.h>

#include "node/agent/check_finding.h"
#include "node/home/binary_check.h"

/* Returns whether the node might get files at its start that are not in its home now: from a hook,
 * a wrapper, or a mount of its container or unit. */
bool check_might_bring_files(const struct settings *settings);

/* Writes the path of the binary with which the node would start, in this version or, for NULL, in
 * its present one. Returns false if that is not known, or asking it for help could start a node. */
bool check_find_binary(const struct settings *settings, const char *version, char path[PATH_MAX]);

/* Returns whether the file is a script that does not pass its arguments on. Asked for its help, it
 * would start a second node. */
bool check_ignores_arguments(const char *path);

/* --- check_files.c: the two parts of check_node_toml() --- */

void check_node_syntax(struct finding *finding, const struct settings *settings);

/* Checks as the node's user that this binary accepts the node's settings. If it does not,
 * `error` has its own words. */
MUST_CHECK bool check_node_values(const struct settings *settings, const char *binary,
                                  char error[BINARY_ERROR_MAX], struct fault *fault);

#endif
