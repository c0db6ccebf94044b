/* The directory of a devnet: what lies where, who runs, and what everybody of it has to know.
 *
 *     DIR/                      0700
 *       settings.json           the devnet's own parameters; written last, so DIR is whole when it is there
 *       genesis.json            in the chain's own shape, readable by genesis_read()
 *       devnet.json             for programs: accounts, addresses, URLs, process ids; there while the devnet is up
 *       lock                    the supervisor's
 *       agents/N.conf           settings for `stagger ... --config`
 *       chain/                  blocks.log  lock  log  chain.sock; NAME/ of each chain that followed, see below
 *       node/N/                 account.key  lock  log; config/ and data/ as CometBFT has them, see devnet/home.h
 *
 * Whether a process runs is never guessed from a process id that somebody wrote down: each process holds its
 * lock file by flock() from before it does anything until it is gone, however it goes, and hands the lock to no
 * child. The lock's text is "PID START\n", START being the kernel's start time of that process, so that the id
 * is known to be the holder's and no later process's.
 *
 * The chain process and the nodes are entered through devnet.c, which opens DIR, takes the lock, and calls
 *
 *     devnet_chain_main(dir)      devnet_node_main(node)
 *
 * What they print on standard output and error lands in their log; the last line of an error ends up in front of
 * the user. A node that finds its port taken returns DEVNET_PORT_TAKEN. SIGTERM ends either cleanly, status 0.
 *
 * The socket of the chain process is DIR/chain/chain.sock, or a short name in $XDG_RUNTIME_DIR or /tmp when that
 * is too long for a Unix socket; settings.json says which. Names may hold blanks and any other byte: build
 * endpoints with "ipc://%s".
 */
#ifndef STAGGER_SIM_DEVNET_DIR_H
#define STAGGER_SIM_DEVNET_DIR_H

#include <limits.h>
#include <stdarg.h>
#include <sys/types.h>

#include "proto/chain/chain.h"
#include "sim/devnet/app/app.h"

#define DEVNET_HURRY_FILE "chain/hurry" /* while it is there, blocks come faster */
#define DEVNET_PATH_MAX PATH_MAX
#define DEVNET_DIR_MAX 800    /* bytes of DIR: a line of the agents' settings holds a name in it */
#define DEVNET_SOCKET_MAX 100 /* with "ipc://" and what ZeroMQ adds; the kernel takes 108 */
#define DEVNET_NODES_MAX 200
#define DEVNET_NODE_ID_TEXT 41 /* CometBFT's node id: 40 digits, lower case */
#define DEVNET_TEXT_MAX 16
#define DEVNET_PORT_TAKEN 98 /* EADDRINUSE; programs rely on it */

/* A node that is not a validator. Sentries are numbered after the validators' nodes. */
struct devnet_sentry {
    uint8_t consensus_key[ED25519_KEY_SIZE];
};

struct devnet_dir {
    char *path;                        /* absolute */
    const struct chain_driver *driver; /* the chain that it is */
    struct app_genesis genesis;        /* of genesis.json and settings.json; owns its validators */
    uint16_t base_port;                /* node N serves 127.0.0.1:base_port + N */
    int64_t block_time_ms;
    int64_t timeout_propose_ms;
    /* from a block to the next one without transactions; >= block_time_ms */
    int64_t empty_blocks_ms;
    uint64_t min_validators; /* as asked for; on DCL it is the agents' only, the chain has none */
    bool seeded;
    uint64_t seed; /* of the keys, when `seeded` */
    char socket[DEVNET_SOCKET_MAX];
    char (*node_ids)[DEVNET_NODE_ID_TEXT]; /* of each node */
    uint32_t sentry_count;
    struct devnet_sentry sentries[DEVNET_NODES_MAX];
    /* Whose genesis this is, see devnet_chain_open(); zeros: the devnet's own. */
    uint8_t chain[HASH_SIZE];
    uint8_t parent[HASH_SIZE]; /* of a chain that parted from another, see devnet_chain_skip() */
};

/* Returns the number of the validators' nodes and the sentries together. */
static inline uint32_t devnet_count_nodes(const struct devnet_dir *dir)
{
    return dir->genesis.count + dir->sentry_count;
}

/* Opens a devnet's directory that is whole. False with a line about what is missing or wrong. */
MUST_CHECK bool devnet_dir_open(const char *path, struct devnet_dir *dir, struct fault *fault);
void devnet_dir_close(struct devnet_dir *dir);

/* Names of files; all absolute. Return `path`. */
const char *devnet_dir_file(const struct devnet_dir *dir, const char *name,
                            char path[DEVNET_PATH_MAX]); /* "genesis.json", "chain/blocks.log" */
const char *devnet_node_file(const struct devnet_dir *dir, uint32_t node, const char *name,
                             char path[DEVNET_PATH_MAX]); /* "account.key"; "": its home */

/* --- chains ---
 *
 * The devnet's own chain begins with DIR/genesis.json. Another begins with whatever genesis a node was started with, as after
 * a fork, and is called by the SHA-256 of what that says:
 *
 *     DIR/chain/         blocks.log  proposal.json                  the devnet's own
 *     DIR/chain/NAME/    genesis.json  blocks.log  proposal.json    another
 */

struct devnet_data;

/* The name of the chain that begins with this genesis, which is kept when it is new. */
MUST_CHECK bool devnet_chain_add(const struct devnet_dir *dir, const json_t *genesis,
                                 uint8_t name[HASH_SIZE], struct fault *fault);

/* The devnet as this chain sees it: with its genesis and its files. devnet_dir_close() is due when this is true. */
MUST_CHECK bool devnet_chain_open(const struct devnet_dir *dir, const uint8_t name[HASH_SIZE],
                                  struct devnet_dir *view, struct fault *fault);

/* Data that are empty begin on this chain. Where no other node's data belong to it, nobody has its blocks: it begins anew, but
 * for the devnet's own. */
MUST_CHECK bool devnet_chain_hold(const struct devnet_dir *dir, const char *home,
                                  struct devnet_data *data, struct fault *fault);

/* DCL: a program that is told to skip the upgrade at this height. Where the data stand there and have not executed it, they
 * belong from now on to a chain that has the same blocks up to it and passes it over. */
MUST_CHECK bool devnet_chain_skip(const struct devnet_dir *dir, struct devnet_data *data,
                                  int64_t height, struct fault *fault);

/* "genesis.json", "blocks.log", "proposal.json" of dir->chain. */
const char *devnet_chain_file(const struct devnet_dir *dir, const char *name,
                              char path[DEVNET_PATH_MAX]);

uint16_t devnet_node_port(const struct devnet_dir *dir, uint32_t node);

/* A socket that listens on this port, of this host or for all that reach it; -1 with errno. */
int devnet_listen(bool to_all, uint16_t port);

/* --- keys --- */

struct devnet_key { /* ed25519, as OpenSSL's raw keys have it */
    uint8_t seed[ED25519_KEY_SIZE];
    uint8_t public_key[ED25519_KEY_SIZE];
};

/* A priv_validator_key.json. */
MUST_CHECK bool devnet_key_read(const char *path, struct devnet_key *key, struct fault *fault);

/* --- processes --- */

#define DEVNET_CHAIN DEVNET_NODES_MAX /* behind nodes 0, 1, ... */
#define DEVNET_SUPERVISOR (DEVNET_CHAIN + 1)

/* Takes the lock of a process for this one, for as long as it lives; *held: somebody else has it. The
 * descriptor is nobody's to close. False with a fault when the file cannot be made, too. */
MUST_CHECK bool devnet_lock_take(const struct devnet_dir *dir, uint32_t process, bool *held,
                                 struct fault *fault);

/* Takes the lock of an open file, within two seconds. */
bool devnet_lock_wait(int descriptor);

/* The process id of who holds the lock, 0 when nobody does. */
pid_t devnet_lock_holder(const struct devnet_dir *dir, uint32_t process);
/* Returns at once whether the process runs, even in a container whose process ids mean nothing here. */
bool devnet_lock_is_held(const struct devnet_dir *dir, uint32_t process);
/* The process id of who had the lock last, alive or not; 0 when nobody had it. */
pid_t devnet_lock_last(const struct devnet_dir *dir, uint32_t process);

/* A line in the log of this process, with the time. */
__attribute__((format(printf, 2, 0))) void devnet_say(const char *who, const char *format,
                                                      va_list arguments);

/* Holds these signals, behind the last a 0, from before any thread is made; gives a descriptor that tells of them. */
int devnet_signals(const int *signals);

/* The processes themselves; return the exit status. In sim/devnet/chain/chain.c and sim/devnet/node/node.c. */
int devnet_chain_main(const struct devnet_dir *dir);

struct devnet_node {              /* what a node is started with; all borrowed */
    const struct devnet_dir *dir; /* as its chain sees it */
    uint32_t number; /* whose key it has: a validator of that chain's genesis, or a sentry */
    struct devnet_key key;
    uint16_t port;
    const char *home; /* holds data/, see devnet/home.h */
    const char *info; /* the home whose data/ gets upgrade-info.json */
    /* the application's version, as the RPC shows it; NULL: the chain's own */
    const char *software;
    const char *halt_height; /* the value of --halt-height; NULL: not given */
};
int devnet_node_main(const struct devnet_node *node);

/* Returns whether `software` is this version, or a build of it that is broken on purpose (node/fault.h). */
bool devnet_is_build_of(const char *software, const char *version);
/* Returns the message with which the export of such a build panics, or NULL if it works. */
const char *devnet_find_export_panic(const char *software);
/* Returns the message with which such a build panics at its start, or NULL if it starts. */
const char *devnet_find_start_panic(const char *software);

/* Prints what `export` does: the state behind this height; 0: behind the last block that was executed on the home's data. */
int devnet_node_export(const struct devnet_dir *dir, const char *home, int64_t height);

#endif
