/* Inspects a host for `stagger setup`: finds the nodes of Cosmos SDK chains, and what runs each
 * of them.
 *
 *     units of systemd   --> unit.h  --+                              +--> home, config.toml, genesis.json
 *     processes          ---------------> words of a command line --> | program.h, node.c
 *     containers         --> docker.h -+                              +--> where its RPC listens
 *
 * A node is known by its home. What several find is one node: a unit, its process, and cosmovisor
 * between them. Who can stop it and start it again counts: a container before a unit before a
 * process.
 *
 * The host may be a tree of files, such as an image that is being built (`--root`): then every path
 * is looked up in it, links included, nothing is executed, and systemd is not asked.
 *
 * Nothing here changes anything. Files are used as far as they can be understood. A caller that
 * finds nothing reports what was searched.
 */
#ifndef STAGGER_NODE_SETUP_HOST_H
#define STAGGER_NODE_SETUP_HOST_H

#include <jansson.h>
#include <stdint.h>
#include <sys/types.h>

#include "node/base/rights.h"
#include "node/runtime/runtime.h"
#include "proto/base/fault.h"
#include "proto/base/node_config.h"

#define HOST_PATH_MAX 4096
#define HOST_WORD_MAX 256
#define HOST_NODES_MAX 32

struct host {
    char root[HOST_PATH_MAX]; /* "": this very host */
    int root_fd;              /* -1 without a root */
    /* A container on it: what is mounted there ({"Source":..., "Destination":...}), and nothing
     * else can be seen. */
    const struct host *outside;
    const json_t *mounts;
    /* The user who has named the paths that are looked up, and whose rights count; root: none has
     * (access.h). */
    struct rights_owner reader;
};

/* Initialises `host` for this machine, or for the tree of files at `root` if that is not NULL. */
MUST_CHECK bool host_open(struct host *host, const char *root, struct fault *fault);

/* Writes the path at which this process reaches a path of the host. The last part need not
 * exist. */
void host_resolve_path(const struct host *host, const char *path, char out[HOST_PATH_MAX]);

/* Writes the folder in which a path lies, and returns the name in it. */
const char *host_split_path(const char *path, char folder[HOST_PATH_MAX]);

bool host_has_path(const struct host *host, const char *path);

/* Returns whether systemd runs on this host. It never does in a --root tree. */
bool host_has_systemd(const struct host *host);

#define HOST_TEXT_MAX NODE_CONFIG_BYTES_MAX /* those are the largest files that it reads */

/* Returns the text of a file of the host, to be freed. Returns NULL if it is missing or larger than
 * HOST_TEXT_MAX, or the user who controls the path cannot read it. */
char *host_read_text(const struct host *host, const char *path);

/* Returns a new object {PATH: TEXT} of all files of the host that match a glob pattern, in the
 * order of their paths. PATH is where this process reaches the file. */
json_t *host_read_matching_files(const struct host *host, const char *pattern);

struct host_user {
    char name[65], home[HOST_PATH_MAX];
    uid_t uid;
    gid_t gid;
};

/* Looks up a user by name or decimal uid. Returns false if there is none. */
bool host_user(const struct host *host, const char *name, struct host_user *user);
/* Looks up the owner of a file or folder. Returns false if that is unknown. */
bool host_owner(const struct host *host, const char *path, struct host_user *user);
/* Returns whether this user's primary group has no other user in it, and is not root's. */
bool host_has_own_group(const struct host *host, const struct host_user *user);

/* Looks up a group's id by its name. Returns false if there is none. */
bool host_find_group(const struct host *host, const char *name, gid_t *gid);
/* Returns whether /etc/group lists the user as a member of this group. */
bool host_is_in_group(const struct host *host, const char *user, const char *group);

struct host_node {
    enum runtime_keeper keeper; /* none of KEEPER_COMMANDS */
    bool cosmovisor;            /* it runs between the supervisor and the node */
    bool runs, by_agent;        /* by_agent: an agent has started it (driver process) */
    bool has_open_databases;
    bool is_agent;              /* what was looked at runs an agent, and is no node */
    bool is_known_by_variables; /* only cosmovisor's variables point to it, and no command does */
    unsigned likeness;        /* of a container to one in which the node runs, and not a sidecar */
    pid_t pid;                /* 0: not known */
    char unit[HOST_WORD_MAX]; /* "dcld.service" */
    /* The service in whose control group it runs, if that is not known to be its unit. With
     * `is_unit_in_doubt` that service might still restart it (node_unit.h). */
    char seen_unit[HOST_WORD_MAX];
    bool is_unit_in_doubt;
    char container[HOST_WORD_MAX]; /* its name */
    char service[HOST_WORD_MAX];   /* of Docker Compose; "" for none */
    const char *engine;            /* its socket, where that is none of Docker's; NULL */
    /* commands of whatever else keeps it alive, such as supervisord; "" */
    char stop[HOST_WORD_MAX], start[HOST_WORD_MAX], health[HOST_WORD_MAX];
    uid_t supervisor;                      /* the user that runs that supervisor */
    char user[65];                         /* "" is root */
    char name[65], program[HOST_PATH_MAX]; /* of the binary, and where it lies */
    char home[HOST_PATH_MAX];              /* on the host; "": not known */
    char log[HOST_PATH_MAX]; /* the file that it prints to; "": journal, engine, nothing */
    char listens[HOST_WORD_MAX], rpc[HOST_WORD_MAX]; /* as in config.toml; a URL, "" for none */
    char chain_id[64];                               /* of genesis.json; "": not known */
    json_t *args;                                    /* of the binary; owned */
    json_t *environment;                             /* NAME: value; owned */
};

struct host_nodes {
    struct host_node list[HOST_NODES_MAX];
    uint32_t count;
    /* why the Docker Engine could not be asked; "": it was, or is not here */
    char docker[FAULT_MAX];
};

/* Discovers the host's nodes in containers, processes and systemd units, or if there are none, by
 * their home folders. `socket` is the Docker Engine's. Free them with host_nodes_clear(). */
void host_find_nodes(const struct host *host, const char *socket, struct host_nodes *nodes);
void host_nodes_clear(struct host_nodes *nodes);

/* Returns whether both paths are the same folder, even through a link. */
bool host_is_same_folder(const struct host *host, const char *one, const char *other);

/* Fills in the node of this home, with the binary in cosmovisor's folders, if any. Returns false if
 * it is not a node's home. */
bool host_read_node_at_home(const struct host *host, const char *home, struct host_node *node);

/* Returns the pid of the shell script that has started this process, and might do so again; 0 if
 * none has. */
pid_t host_find_parent_script(const struct host *host, pid_t pid);

/* --- for the files that discover nodes --- */

/* Clears the node's strings that cannot be written or shown safely: the node's user has chosen
 * them. */
void host_node_sanitize(struct host_node *node);

/* Adds the node to the list, or merges it with the same node there. Takes ownership of its
 * contents. */
void host_nodes_add(const struct host *host, struct host_nodes *nodes, struct host_node *node);
/* Frees the node's arguments and environment. */
void host_node_clear(struct host_node *node);

#define HOST_PODMAN "/run/podman/podman.sock" /* `systemctl enable --now podman.socket` */

/* Adds the nodes in the containers of the Engine at `socket` to the list. */
void host_add_container_nodes(const struct host *host, const char *socket,
                              struct host_nodes *nodes);

/* Returns the NUL-separated strings of a file in a process's /proc folder as a new list. */
json_t *process_read_strings(const char *folder, const char *name);

/* Adds the nodes among the host's running processes to the list. */
void host_add_process_nodes(const struct host *host, struct host_nodes *nodes);

/* Fills in the node that this unit starts, for host_node_clear(). Returns false if it starts none.
 * With `guesses` it finds only a node with an unusual subcommand. */
bool host_read_unit_node(const struct host *host, const char *name, bool guesses,
                         struct host_node *out);

/* Adds the nodes that the host's systemd services start to the list. */
void host_add_unit_nodes(const struct host *host, struct host_nodes *nodes);
/* The usual places of a node's home. */
#define HOST_HOMES                                                                                 \
    "/root/.*", "/home/*/.*", "/home/*", "/var/lib/*", "/var/lib/*/.*", "/opt/*", "/srv/*",        \
        "/data/*"

/* Adds a node for each home found in HOST_HOMES to the list, whether it runs or not. */
void host_add_home_nodes(const struct host *host, struct host_nodes *nodes);

#endif
