/* Formats, compares and writes the configuration of `stagger setup`. The file's previous text stays
 * next to it as NAME.before-2026-12-18T150402Z. */
#ifndef STAGGER_NODE_SETUP_CONF_H
#define STAGGER_NODE_SETUP_CONF_H

#include "node/setup/host.h"
#include "node/settings/settings.h"

/* Who owns a file, and who may read it. */
struct conf_owner {
    uid_t uid;
    gid_t gid;
    mode_t mode;
    uid_t reader; /* a user who has what the mode gives the group, in any group; 0: none */
};

/* Returns the owner and mode with which a file is root's and this user can read it: `mode` is 0640
 * or 0750. If that user is root, or this process is not, the file is private to this process's
 * user. */
struct conf_owner conf_share_with(const struct host *host, const struct host_user *user,
                                  mode_t mode);

/* Gives an open file this mode and access list, and this owner if we are root. Returns false with
 * errno. */
bool conf_set_rights(int fd, const struct conf_owner *owner);

/* Returns the text of a configuration file with these settings, which the caller frees. Returns
 * NULL with a fault if a value would not be read back the same. */
char *conf_format_settings(const struct settings *settings, const char *path, struct fault *fault);

/* Returns whether the settings hold something that only the agent should read: a password in a URL,
 * or the arguments of a command. */
bool conf_has_secrets(const struct settings *settings);

/* Reads a configuration. Returns NULL if it is missing (`missing` is set) or unreadable. The
 * installed example counts as missing. */
struct settings *conf_read(const struct host *host, const char *name, bool *missing,
                           struct fault *fault);

/* Adds a line for each setting that differs: "- " what was, "+ " what is. `before` may be NULL. */
void conf_list_differences(const struct settings *before, const struct settings *after,
                           json_t *lines);

/* Replaces a file atomically. Unless `backup` (HOST_PATH_MAX) is NULL, the old file is kept, and
 * `backup` gets its name, or "" if there was none. */
MUST_CHECK bool conf_replace_file(const struct host *host, const char *path, const char *text,
                                  const struct conf_owner *owner, char *backup,
                                  struct fault *fault);

#endif
