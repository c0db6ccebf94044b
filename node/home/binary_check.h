/* Checks a node's binary days before it is needed, to catch a saved web page, a partial download or
 * a build for a different processor. */
#ifndef STAGGER_NODE_HOME_BINARY_CHECK_H
#define STAGGER_NODE_HOME_BINARY_CHECK_H

#include <stdint.h>

#include "proto/base/fault.h"

/* Checks by its first bytes that a file is a script, or an ELF binary for this machine. */
MUST_CHECK bool binary_check_format(const char *path, struct fault *fault);
/* Does the same for a temporary file, which the fault does not name. */
MUST_CHECK bool binary_check_draft_format(const char *path, struct fault *fault);

/* Returns whether an ELF binary ends before the parts that it would load, as after an interrupted
 * copy. */
bool binary_is_cut_short(const char *path);

/* Returns true only if the binary certainly lacks a subcommand: it contains a message of cobra, so
 * it is not packed or a script, but it does not contain `command`. Reads the whole file. */
bool binary_lacks_command(const char *path, const char *command);

/* Checks that the binary runs here, knows the command and flags in `args`, and would use this home.
 * It asks only for help, which starts nothing. A binary that does not answer within ten seconds
 * passes. */
MUST_CHECK bool binary_check_start_args(const char *path, const char *home, const char *args,
                                        struct fault *fault);

/* Does the same without looking at the home, and waits at most `timeout_ms` for each answer. */
MUST_CHECK bool binary_check_runs(const char *path, const char *home, const char *args,
                                  int64_t timeout_ms, struct fault *fault);

#define BINARY_ERROR_MAX 170

/* Checks that the binary accepts the settings in this home, which it decodes before every command.
 * It fails only if the binary also refuses a scratch home with copies of them, and accepts an empty
 * one. A binary that does not answer within three seconds passes. `error` receives the words of
 * one that fails, and otherwise "". */
MUST_CHECK bool binary_check_settings(const char *path, const char *home, const char *args,
                                      char error[BINARY_ERROR_MAX], struct fault *fault);

/* Lets these checks share the binary's first answer from now on, since a node's binary is slow to
 * start. That is for a command which changes no file. */
void binary_check_share_help(void);

#endif
