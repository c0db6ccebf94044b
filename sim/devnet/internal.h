/* What the supervisor's side of a devnet shares; the chain process and the nodes need devnet/dir.h only.
 *
 *     devnet.c             which action; runs a chain process or a node
 *     devnet/options.c     the command line
 *     devnet/dir.c         opens DIR: settings.json, genesis.json
 *     devnet/make.c        makes DIR, changes its settings, writes agents/N.conf
 *     devnet/genesis.c     writes and reads geneses    devnet/keys.c   makes and reads keys
 *     devnet/chains.c      chains that follow others   devnet/home.c   homes of nodes
 *     devnet/program.c     what sekaid and dcld answer to those who run them
 *     devnet/lock.c        who runs; ends a process    devnet/file.c   files, whole or not at all
 *     devnet/port.c        free ports                  devnet/ask.c    asks a node, or whether the chain listens
 *     devnet/supervisor.c  starts everything, stays with it, stops everything
 *     devnet/spawn.c       starts one process          devnet/hand.c   start, stop, kill, status, stop of the whole
 *     devnet/public.c      devnet.json, the summary    devnet/watch.c  nodes that others start
 */
#ifndef STAGGER_SIM_DEVNET_INTERNAL_H
#define STAGGER_SIM_DEVNET_INTERNAL_H

#include <jansson.h>

#include "sim/devnet/dir.h"
#include "sim/devnet/file.h"
#include "sim/devnet/home.h"
#include "sim/devnet/options.h"

/* --- devnet/keys.c --- */

struct devnet_seat { /* a validator that is being made */
    char moniker[GENESIS_MONIKER_MAX];
    uint8_t account[ACCOUNT_KEY_SIZE], account_public[ACCOUNT_PUBLIC_SIZE];
    struct devnet_key consensus, node;
};
MUST_CHECK bool devnet_seat_make(struct devnet_seat *seat, uint32_t index, bool seeded,
                                 uint64_t seed, struct fault *fault);
void devnet_seat_clear(struct devnet_seat *seat);

/* CometBFT's three files: validator's key, node's key, signing state; and the account's key, if it is to be there. */
MUST_CHECK bool devnet_seat_write(const struct devnet_seat *seat, const char *home, bool account,
                                  struct fault *fault);
void devnet_node_id(const struct devnet_seat *seat, char text[DEVNET_NODE_ID_TEXT]);

/* The signing state of a validator that has never signed. */
MUST_CHECK bool devnet_state_reset(const char *path, struct fault *fault);

/* --- devnet/claim.c --- */

/* The node's validator claims its seat; returns when it is in the set. */
MUST_CHECK bool devnet_claim(const struct devnet_dir *dir, uint32_t node, struct fault *fault);

/* Sends a transaction of the node's account through the node `through`; returns when that has accepted it. */
MUST_CHECK bool devnet_send(const struct devnet_dir *dir, uint32_t node, uint32_t through,
                            enum tx_action action, struct fault *fault);

/* --- devnet/jail.c --- */

/* Jails the node's validator, or returns it from jail; returns when the set has changed. */
MUST_CHECK bool devnet_jail_set(const struct devnet_dir *dir, uint32_t node, bool jailed,
                                struct fault *fault);

/* --- devnet/program.c --- */

/* Writes the chain's program of this version, a script; returns the exit status. NULL: the version that a node has without. */
int devnet_program_write(const struct devnet_dir *dir, const char *path, const char *version);

/* What that script calls: DIR VERSION and the words that it was given. */
int devnet_program_main(int argc, char **argv);

/* Is the node of this home until it ends. dir: the devnet's own; node->number: whose key has to be in the home, VALIDATOR_NONE
 * for somebody else's. The other fields that a chain decides are found here. */
int devnet_node_start(const struct devnet_dir *dir, const struct devnet_node *node);

/* --- devnet/genesis.c --- */

#define DEVNET_DCL_POWER 10
#define DEVNET_BALANCE 150000000000000u
#define DEVNET_PLAIN "slashing" /* a module that tells a plain chain of Cosmos SDK from DCL */

struct devnet_plan { /* of a genesis */
    const struct chain_driver *driver;
    const char *chain_id;
    int64_t time_ms;
    uint64_t initial_height;
    uint64_t min_validators, proposal_s, enactment_s;
    uint64_t signed_blocks_window, jail_s; /* a plain chain; window 0: it jails nobody */
    uint64_t poor_send;                    /* 0: as usual */
    const char *poor_messages;             /* NULL: as usual */
    const struct devnet_seat *seats;
    uint32_t count, trustees;
    uint32_t waiting; /* KIRA: the last so many claim their seats later */
};
json_t *devnet_genesis_make(const struct devnet_plan *plan);
json_t *devnet_json_at(const json_t *json, const char *a, const char *b); /* borrowed; NULL: none */

/* Fills what the file says; the rest stays. whole: also its records and state, of a chain that has lived before. Whatever it
 * returns, devnet_genesis_clear() is due. */
MUST_CHECK bool devnet_genesis_read(const char *path, bool whole, struct app_genesis *genesis,
                                    struct fault *fault);
void devnet_genesis_clear(struct app_genesis *genesis);

void devnet_account_text(const struct app_genesis *genesis, uint32_t node,
                         char text[BECH32_TEXT_MAX]);

/* --- devnet/make.c --- */

/* Makes what is missing in DIR, which is empty or half made and locked. */
MUST_CHECK bool devnet_make(const char *path, const struct devnet_options *options,
                            uint16_t base_port, struct fault *fault);

/* Whether DIR, that exists, may be made into a devnet: nothing in it is anybody else's. */
MUST_CHECK bool devnet_may_make(const char *path, struct fault *fault);

/* What the options ask for against what DIR is; changes what may change. */
MUST_CHECK bool devnet_settings_merge(struct devnet_dir *dir, const struct devnet_options *options,
                                      struct fault *fault);
MUST_CHECK bool devnet_settings_write(const struct devnet_dir *dir, struct fault *fault);
MUST_CHECK bool devnet_agents_write(const struct devnet_dir *dir, struct fault *fault);

/* --- devnet/lock.c --- */

const char *devnet_process_name(uint32_t process, char text[DEVNET_TEXT_MAX]); /* "node 3" */
const char *devnet_process_file(const struct devnet_dir *dir, uint32_t process, const char *name,
                                char path[DEVNET_PATH_MAX]);

/* Sends the signal to who holds the lock and waits until it is gone; false when nobody holds it, or it is still
 * there after that time. */
bool devnet_process_end(const struct devnet_dir *dir, uint32_t process, int signal,
                        int64_t timeout_ms);

/* Ends nodes, if they are meant too, and the chain process, whoever started them, killing who takes long; returns
 * how many there were. */
uint32_t devnet_processes_end(const struct devnet_dir *dir, bool nodes);

/* --- devnet/watch.c: nodes that others start and end --- */

struct devnet_watch {
    int descriptor; /* to be polled; -1: nobody is watched */
    bool again;     /* look once more soon: who ends says so a moment before its lock is free */
    pid_t pids[DEVNET_NODES_MAX];
};
MUST_CHECK bool devnet_watch_open(const struct devnet_dir *dir, struct devnet_watch *watch,
                                  struct fault *fault);
void devnet_watch_close(struct devnet_watch *watch);

/* Whether somebody has come or gone since; pids are as they are now. */
bool devnet_watch_look(const struct devnet_dir *dir, struct devnet_watch *watch);

/* --- devnet/port.c --- */

MUST_CHECK bool devnet_port_choose(uint32_t count, uint16_t *base, struct fault *fault);
MUST_CHECK bool devnet_ports_check(const struct devnet_dir *dir, struct fault *fault);
MUST_CHECK bool devnet_port_check(const struct devnet_dir *dir, uint32_t node, struct fault *fault);

/* --- devnet/ask.c --- */

struct devnet_state {
    int64_t height;
    bool catching_up;
    int64_t power;
};
bool devnet_ask(const struct devnet_dir *dir, uint32_t node, int64_t timeout_ms,
                struct devnet_state *state);

/* What it answers to a call such as "abci_info" or "tx?hash=0x12..."; NULL: no result. */
#define DEVNET_CALL_MAX 4096
json_t *devnet_ask_json(const struct devnet_dir *dir, uint32_t node, int64_t timeout_ms,
                        const char *call);

/* The application's version, as the node's RPC shows it. */
#define DEVNET_VERSION_MAX 48
bool devnet_ask_version(const struct devnet_dir *dir, uint32_t node, int64_t timeout_ms,
                        char version[DEVNET_VERSION_MAX]);
bool devnet_chain_listens(const struct devnet_dir *dir);
bool devnet_process_up(const struct devnet_dir *dir, uint32_t process);

/* --- devnet/spawn.c --- */

/* The name of this program. */
bool devnet_self(char path[DEVNET_PATH_MAX], struct fault *fault);

/* Starts this program with these words behind its name, in a session of its own: Ctrl-C at the terminal is ours alone. What it says
 * goes to the log. 0 with a line when that cannot be. */
pid_t devnet_start(char *const *words, const char *log, bool dies_with_us, struct fault *fault);

/* Likewise a process of the devnet. */
pid_t devnet_spawn(const struct devnet_dir *dir, uint32_t process, struct fault *fault);
int devnet_log_open(const char *path, struct fault *fault); /* -1 with a line */

/* The last line that is not empty in the log, "" when there is none. */
#define DEVNET_LINE_MAX 280
void devnet_log_tail(const char *path, char line[DEVNET_LINE_MAX]);

/* "node 3 has exited with status 1: LINE" of its log, from what waitpid() says. */
void devnet_ended_text(const char *name, const char *log, int status, struct fault *fault);

/* --- devnet/public.c --- */

/* Writes devnet.json with the processes as they are now; `first`: also when there is none. */
MUST_CHECK bool devnet_public_write(const struct devnet_dir *dir, bool first, struct fault *fault);
void devnet_public_remove(const struct devnet_dir *dir);
void devnet_summary_print(const struct devnet_dir *dir, bool detached, bool external,
                          int64_t height);
void devnet_quote_print(
    const char *path,
    FILE *out); /* as a word of the shell, and of a command in the agent's settings */

/* --- devnet/supervisor.c, devnet/hand.c; exit statuses --- */

/* The signal by which another command asks the supervisor to start a process: its value is the number. */
#define DEVNET_SIGNAL_START (SIGRTMIN + 1)
#define DEVNET_UP_TIMEOUT_MS 120000
#define DEVNET_STOP_TIMEOUT_MS 30000

int devnet_supervise(const struct devnet_options *options);
int devnet_hand(const struct devnet_options *options, const struct devnet_dir *dir);
int devnet_fail(const struct fault *fault); /* the line; returns 1 */

#endif
