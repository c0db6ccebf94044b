/* Tells one node from another by its files, and gives settings the new path of a home that has
 * moved, as to a larger disk. coord/home.h decides whether a configuration follows.
 *
 * The old home is often gone by then, so `stagger setup` keeps a hash of its node key in
 * agent.dir. */
#ifndef STAGGER_NODE_SETUP_MOVE_H
#define STAGGER_NODE_SETUP_MOVE_H

#include "node/setup/conf.h"
#include "node/setup/network.h"

/* Where an agent's node key is. */
struct move_keys {
    bool is_in_old_home;
    /* A node key is easily copied with the other settings, so this is false if the chain or the
     * validator is known to differ. */
    bool is_in_new_home;
};

/* Looks for the node key of the agent with these settings in its configured home and in a new one.
 * If it was never recorded and the configured home has lost its settings, the validator's key stands
 * in for it, or `is_meant`: the operator has named both this agent and the home. */
struct move_keys move_find_keys(const struct host *host, const struct settings *settings,
                                const char *new_home, bool is_meant);

/* Writes the path of a home's node key, and returns it. */
const char *move_name_node_key(const struct host *host, const char *home, char path[HOST_PATH_MAX]);

/* Returns whether the home, which can be "", has a node key that gives a peer id. */
bool move_has_node_id(const struct host *host, const char *home);

/* Returns whether the node that has answered has a different peer id than the home. If
 * `is_strict`, a different validator's key or chain counts too. */
bool move_is_stranger_to_home(const struct host *host, const char *home,
                              const struct network *answer, bool is_strict);

/* Returns whether it has a different validator's key or chain than the agent remembers. */
bool move_is_stranger_to_agent(const struct host *host, const struct settings *settings,
                               const struct network *answer);

/* Returns whether a home has neither a node's settings nor its versions any more. */
bool move_is_home_gone(const struct host *host, const char *home);

/* Returns whether a node runs in this home: it is among `nodes`, or has locked its databases. */
bool move_does_node_run_in(const struct host *host, const struct host_nodes *nodes,
                           const char *home);

enum move_shared_key {
    MOVE_SHARES_NO_KEY,
    MOVE_SHARES_VALIDATOR_KEY, /* but not the node key */
    MOVE_SHARES_NODE_KEY,      /* and the validator's key is not known to differ */
};

/* Returns what the nodes of two homes would both use. On different chains that is nothing. */
enum move_shared_key move_find_shared_key(const struct host *host, const char *home,
                                          const char *other_home);

/* Returns whether the nodes of two homes would sign with the same key, on chains that are not known
 * to differ. */
bool move_have_same_signer(const struct host *host, const char *home, const char *other_home);

/* Keeps the hash of the node key in agent.dir, if both exist. */
MUST_CHECK bool move_record_node_key(const struct host *host, const struct settings *settings,
                                     const struct conf_owner *owner, struct fault *fault);

struct home_move {
    char from[HOST_PATH_MAX], to[HOST_PATH_MAX]; /* `from` is "" if nothing has moved */
};

enum move_old_key {
    MOVE_OLD_KEY_NONE,
    MOVE_OLD_KEY_COPIED,  /* the new home has the same key in a file of its own */
    MOVE_OLD_KEY_IN_USE,  /* the new home leads to this very file */
    MOVE_OLD_KEY_DIFFERS, /* the new home has a different key, or none */
};

/* Compares the validator's key in the old home with that of the new one, and writes its path. */
enum move_old_key move_compare_old_key(const struct host *host, const struct home_move *move,
                                       char path[HOST_PATH_MAX]);

/* Returns new settings whose paths and commands have the new home in place of the old one. A path
 * that exists only in the old home stays. Returns NULL with a fault. */
struct settings *move_update_settings(const struct host *host, const struct home_move *move,
                                      const struct settings *settings, struct fault *fault);

/* Does the same to a file of the agent's service. Frees `text`, and returns the new one. */
char *move_update_service_text(const struct host *host, const struct home_move *move, char *text);

/* Returns whether a text has a path within the old home. */
bool move_is_old_home_in(const struct home_move *move, const char *text);

/* Which absolute links cosmovisor/current are known to be wrong. A path that this host lacks is no
 * evidence by itself, since a container or a unit can have the home mounted there. */
enum move_link_repair {
    MOVE_LINK_NONE,
    MOVE_LINK_INTO_OLD_HOME,
    MOVE_LINK_DANGLING, /* the agent follows the link, and its tree is gone */
    MOVE_LINK_FOREIGN,  /* the agent follows the link, and it leaves the home */
};

/* Points the home's link cosmovisor/current to the version of the same name in its own folders, if
 * it is such a link. Adds a line to `changes` then. If the binaries `name` of the two versions
 * differ, the link stays, and `notes` gets a warning. If `changes` is NULL, it only notes what it
 * would do. */
MUST_CHECK bool move_repair_current_link(const struct host *host, const struct home_move *move,
                                         const char *home, const char *name,
                                         enum move_link_repair repair, json_t *changes,
                                         json_t *notes, struct fault *fault);

#endif
