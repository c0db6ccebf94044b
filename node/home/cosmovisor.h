/* The tree in which cosmovisor keeps the versions of a node, read and switched the way that it does.
 *
 *     HOME/cosmovisor/genesis/bin/NAME
 *     HOME/cosmovisor/upgrades/v1.6.0/bin/NAME     and upgrade-info.json, once it is or was current
 *     HOME/cosmovisor/current -> HOME/cosmovisor/upgrades/v1.6.0
 *     HOME/data/upgrade-info.json                  what the chain asked for last
 *
 * A version is called by the name of its upgrade as the chain has it, or "genesis". Its folder is that name percent-encoded
 * (Go's url.PathEscape), in lower case since cosmovisor 1.5 unless the environment says COSMOVISOR_DISABLE_RECASE=true:
 * "V2 beta" is upgrades/v2%20beta. Where there is no such folder, one of the name as it is written will do. What is current
 * is what the link says, however that folder is spelled.
 *
 * The link is absolute, since cosmovisor up to 1.6 needs that; one that is relative (1.7) stays so. It is replaced in one
 * step: at every instant it leads to the old version or to the new one. Without a link the version is genesis.
 *
 * When cosmovisor starts it compares upgrade-info.json of the current version with that of data/, and switches when they
 * name different upgrades; without the former it would go back to the chain's last upgrade from anything installed
 * since. So each version that we make current gets one when it has none: the chain's if that names this version, else
 * that of the version before.
 */
#ifndef STAGGER_NODE_COSMOVISOR_H
#define STAGGER_NODE_COSMOVISOR_H

#include "node/home/version_name.h"
#include "node/settings/settings.h"

#define COSMOVISOR_PATH_MAX 4096
#define COSMOVISOR_FOLDER_MAX (RUNTIME_TARGET_MAX * 3 + 16)
#define COSMOVISOR_GENESIS "genesis"

struct cosmovisor {
    char home[2048]; /* absolute */
    char name[65];   /* of the binary */
    bool recase;
};

/* A variable of cosmovisor's that is true or false, as it understands them; unset is false. */
MUST_CHECK bool cosmovisor_flag(const char *variable, bool *flag, struct fault *fault);

/* A variable that is a time as Go writes them ("1m30s", "500ms", "0"); unset leaves *ms as it is. More than a day is a day. */
MUST_CHECK bool cosmovisor_time(const char *variable, int64_t *ms, struct fault *fault);

/* The tree that the settings name, or cosmovisor's variables in their place. False with a fault without either, when home or name cannot be,
 * or the environment says what is no yes or no. */
MUST_CHECK bool cosmovisor_find(struct cosmovisor *tree, const struct settings *settings,
                                struct fault *fault);

/* Finds the tree in which this binary lies, if any. */
bool cosmovisor_find_around(struct cosmovisor *tree, const char *binary);

/* Finds the tree in this home, which can be NULL, by the name of its first version's binary. */
bool cosmovisor_find_in_home(struct cosmovisor *tree, const char *home);

/* Where a version lies in HOME/cosmovisor, or would: "upgrades/v1.6.0". False: it is none. */
MUST_CHECK bool cosmovisor_folder(const struct cosmovisor *tree, const char *version,
                                  char out[COSMOVISOR_FOLDER_MAX]);

/* The same for a name that cosmovisor_current() has given: its own spelling comes first. */
MUST_CHECK bool cosmovisor_folder_as_named(const struct cosmovisor *tree, const char *version,
                                           char out[COSMOVISOR_FOLDER_MAX]);

/* Writes the version that a folder in upgrades/ has by its name. A name that is not encoded stays as it is. */
MUST_CHECK bool cosmovisor_decode_name(const char *folder, char out[RUNTIME_TARGET_MAX]);

/* What the link `current` has to hold for a version of such a name. */
MUST_CHECK bool cosmovisor_link_text(const struct cosmovisor *tree, const char *version,
                                     char text[COSMOVISOR_PATH_MAX], struct fault *fault);

/* The version that is current. */
MUST_CHECK bool cosmovisor_current(const struct cosmovisor *tree, char version[RUNTIME_TARGET_MAX],
                                   struct fault *fault);

/* Whether `current` leads anywhere; without it genesis is what runs. */
bool cosmovisor_is_led(const struct cosmovisor *tree);

/* Whether this version is current, in whichever case its name is written. */
bool cosmovisor_is_current(const struct cosmovisor *tree, const char *version);

/* The binary of a version, NULL for the current one: there, and it may be executed, or can be made so. */
MUST_CHECK bool cosmovisor_binary(const struct cosmovisor *tree, const char *version,
                                  char path[COSMOVISOR_PATH_MAX], struct fault *fault);

/* Does the same for the target of a restart, which is "" for the current version. A missing binary
 * is brought with `reboot --file` there. */
MUST_CHECK bool cosmovisor_find_target(const struct cosmovisor *tree, const char *target,
                                       char path[COSMOVISOR_PATH_MAX], struct fault *fault);

/* The same, and it is executable now. */
MUST_CHECK bool cosmovisor_executable(const struct cosmovisor *tree, const char *version,
                                      char path[COSMOVISOR_PATH_MAX], struct fault *fault);

/* Whether this user could make another version current. Fault: what root has made there is the usual reason. */
MUST_CHECK bool cosmovisor_is_ours(const struct cosmovisor *tree, struct fault *fault);

/* Makes it current, durably; may be repeated after a crash anywhere in it. `back`: it is a return to what was there
 * before, which changes no upgrade-info.json. */
MUST_CHECK bool cosmovisor_switch(const struct cosmovisor *tree, const char *version, bool back,
                                  struct fault *fault);

#endif
