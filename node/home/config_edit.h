/* Changes one place in a node's settings file. The rest stays as it is, byte for byte, as do the
 * file's owner and mode. A crash leaves the old file or the new one. */
#ifndef STAGGER_NODE_HOME_CONFIG_EDIT_H
#define STAGGER_NODE_HOME_CONFIG_EDIT_H

#include <limits.h>
#include <stddef.h>

#include "proto/base/fault.h"

struct config_file {
    char path[PATH_MAX]; /* without links */
    char *text;          /* the caller frees it, even after a failure */
    size_t size;
};

/* Reads HOME/config/NAME. */
MUST_CHECK bool config_file_read(const char *home, const char *name, struct config_file *file,
                                 struct fault *fault);

/* Rewrites the file durably, with `text` in place of the bytes from `from` to `to`. */
MUST_CHECK bool config_file_replace(const struct config_file *file, size_t from, size_t to,
                                    const char *text, struct fault *fault);

/* Checks that this user could rewrite the file: it and its folder are writable, and the new
 * file can get the same owner. */
MUST_CHECK bool config_file_check_writable(const struct config_file *file, struct fault *fault);

#endif
