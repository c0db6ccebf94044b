/* The configuration that `stagger setup` writes: its text, how it differs from the one that is there, and its way into the
 * file, whose former text stays beside it as NAME.before-2026-12-18T150402Z. */
#ifndef STAGGER_NODE_SETUP_CONF_H
#define STAGGER_NODE_SETUP_CONF_H

#include "node/setup/host.h"
#include "node/settings/settings.h"

/* Who owns a file, and who may read it. */
struct conf_owner {
    uid_t uid;
    gid_t gid;
    mode_t mode;
    uid_t
        reader; /* a user who has what the mode gives the group, whatever his groups are; 0: none */
};

/* Returns rights that let root keep a file and this user read it: `mode` is 0640 or 0750. */
struct conf_owner conf_share_with(const struct host *host, const struct host_user *user,
                                  mode_t mode);

/* Gives an open file these rights; its owner changes only if we are root. False with errno. */
bool conf_set_rights(int fd, const struct conf_owner *owner);

/* Returns the text of a file with these settings (free), or NULL with a fault if a value cannot be
 * written. */
char *conf_text(const struct settings *settings, const char *path, struct fault *fault);

/* Whether nobody but the agent should read the file: a password in a URL, the arguments of a command. */
bool conf_is_secret(const struct settings *settings);

/* Reads a configuration. Returns NULL if it is missing (`missing` is set) or unreadable. The
 * installed example counts as missing. */
struct settings *conf_read(const struct host *host, const char *name, bool *missing,
                           struct fault *fault);

/* Adds a line for each setting that differs: "- " what was, "+ " what is. `before` may be NULL. */
void conf_difference(const struct settings *before, const struct settings *after, json_t *lines);

/* Replaces a file atomically. Unless `backup` (HOST_PATH_MAX) is NULL, the old file is kept, and
 * `backup` gets its name, or "" if there was none. */
MUST_CHECK bool conf_put(const struct host *host, const char *path, const char *text,
                         const struct conf_owner *owner, char *backup, struct fault *fault);

#endif
