/* Saves and restores a node's settings, the files HOME/config/NAME.toml. They belong to a version,
 * which can rewrite them into a form that the previous one refuses.
 *
 * Some lines never return, because the old ones could do harm: `priv_validator_*` (the node would
 * sign by itself, next to its remote signer), `double_sign_check_height`, `halt-height` and
 * `halt-time`, and the size of the mempool, which an upgrade sets to 0 for a while.
 */
#ifndef STAGGER_NODE_BACKUP_CONFIG_COPY_H
#define STAGGER_NODE_BACKUP_CONFIG_COPY_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "proto/base/fault.h"

/* Returns whether a name in HOME/config is that of a settings file: NAME.toml, and not hidden. */
bool config_is_settings_file(const char *name);

/* Returns the text of a file, to be freed; NULL if it cannot be read. A link is followed. */
char *config_read(const char *folder, const char *name);

/* Returns whether the file exists, and config_read() cannot read it. A restore then cannot know
 * which of its lines to preserve. */
bool config_is_unreadable(const char *folder, const char *name);

/* Returns whether this is config.toml or app.toml, in which a restore keeps the present values of
 * some keys, such as the remote signer's. A restore never removes such a file. */
bool config_has_preserved_keys(const char *name);

/* Returns whether the node's config.toml and the one in the folder `saved_in` differ in the string
 * value of `key`. Returns false if the saved one cannot be read. */
bool config_is_value_different(const char *home, const char *saved_in, const char *key);

/* Copies the node's settings files into the open folder `to`. Those that this user cannot read are
 * left out. */
MUST_CHECK bool config_save(const char *home, int to, struct fault *fault);

/* Returns the text with which the settings file `name` is restored, to be freed: `saved`, but with
 * the signer's keys, the halt and the mempool's size as in `present`. In a rollback, a saved remote
 * signer returns if `present` names none, since the version that is given up can have emptied that
 * line. */
char *config_merge(const char *home, const char *name, const char *saved, const char *present,
                   bool is_rollback);

/* Does the same for a command that the operator types, and also leaves out such a line if he has
 * removed it. Only a file that is torn gets it back. Returns NULL if it is not known which signer is
 * meant: such a line of `present` is repeated or malformed, or is gone with most of the file. */
char *config_merge_as_it_is(const char *home, const char *name, const char *saved,
                            const char *present);

/* Keys whose values no merge changes. */
struct config_keys {
    char names[200]; /* joined by " and " */
    bool has_signer;
};

/* Adds those of the file `name` in which the two texts differ. */
void config_list_staying_differences(const char *name, const char *saved, const char *present,
                                     struct config_keys *keys);

/* Reads the remote signer's address from the node's config.toml; "" if its line is empty. Returns
 * false if there is no such line. */
bool config_read_signer(const char *home, char signer[PATH_MAX]);

/* Sets the remote signer's line, if there is one, of the config.toml in the folder `saved_in`. */
MUST_CHECK bool config_set_saved_signer(const char *saved_in, const char *signer,
                                        struct fault *fault);

/* Appends the first lines in which two texts differ to `out`, without the values of secrets. */
void config_describe_change(const char *present, const char *restored, char *out, size_t room);

/* Returns whether the text `restored` names a remote signer, and `present` names none. Each can be
 * NULL. */
bool config_brings_signer_back(const char *present, const char *restored);

#endif
