/* The state that the files of `stagger setup` share:
 *
 *     setup.c        the options, and the order of the steps
 *     setup_ask.c    questions to the person at the terminal
 *     setup_node.c   chooses the node and its configuration (coord/home.h)
 *     setup_follow.c gives a configuration the new home of its node
 *     setup_witness.c   lets a running agent load its new witnesses
 *     setup_unit.c   settles which unit is the node's
 *     setup_obstacle.c  what prevents the set-up, or --start
 *     setup_write.c  writes the files, and checks them as the agent's user
 *     setup_compose.c   keeps Docker Compose at the image that the agent installs
 *     setup_output.c the output, as text or JSON, and the next commands to run
 *     setup_takeover.c  --start and --give-back (takeover.h)
 */
#ifndef STAGGER_NODE_COMMAND_SETUP_H
#define STAGGER_NODE_COMMAND_SETUP_H

#include "coord/home.h"
#include "node/base/exit_status.h"
#include "node/setup/answers.h"
#include "node/setup/key.h"
#include "node/setup/host.h"
#include "node/setup/move.h"
#include "node/setup/role.h"
#include "node/setup/service.h"

#define SETUP "setup"
#define SETUP_ANSWER_MAX 512
static constexpr size_t SETUP_ADVICE_MAX = 1500;

struct setup {
    /* options; NULL: not given */
    bool yes, dry_run, json, tighten, protects_config, starts, gives_back, allows_all_units;
    bool accepts_jobs; /* by --yes itself: --json asks nothing, but is no yes to those */
    const char *root, *node_home, *user_name, *import;
    const char *config; /* its path on the host, without --root */
    bool config_is_named;
    char chosen[HOST_PATH_MAX]; /* storage for `config` */
    struct settings *given;

    struct host host;
    struct host_nodes nodes;
    struct host_node named;       /* the node of --node-home, if it was not discovered */
    const struct host_node *node; /* NULL: none, only an RPC was named */
    struct home_facts facts;
    struct network network;
    struct found_role role;
    struct settings *before, *after;
    struct home_move move;
    struct settings *before_move;            /* as in the file, if `before` has the new home */
    bool missing;                            /* there is no configuration yet */
    char *text;                              /* of the new configuration */
    bool service;                            /* a systemd service reads this configuration */
    char service_name[SETTINGS_SERVICE_MAX]; /* settings_service() */
    bool same_node;                          /* the old configuration was for this node */
    struct host_user user;                   /* as whom the agent runs */
    bool user_is_missing;
    struct rights_owner config_user; /* who can write the configuration and keeps it; root: none */
    char answer[SETUP_ANSWER_MAX];   /* storage for `import` */
    /* The agent's paths on the host, without --root. */
    char folder[HOST_PATH_MAX], state[HOST_PATH_MAX], keys[HOST_PATH_MAX],
        passphrase[HOST_PATH_MAX];

    /* results */
    bool key_missing;
    uint32_t faults;
    struct fault obstacle; /* why --start is refused; "": it is not */
    bool is_start_harmful; /* and so would be the single commands that do the same */
    bool is_in_force;      /* the running agent has loaded all that was changed */
    bool accepts_halt;     /* of the chain, while the node restarts */
    json_t *changes;       /* lines: what was written, made, or would be */
    json_t *differences, *notes, *next;
    json_t *steps;              /* of --start or --give-back */
    enum command_status status; /* of those steps */
};

/* Reads `setup->config`, if it exists, into `setup->before`. Fails if it is not valid, so that a
 * typo does not cost the operator the file. */
MUST_CHECK bool setup_read_config(struct setup *setup, struct fault *fault);

/* --- setup_ask.c: --yes asks nothing; false means no terminal, or a wrong answer --- */

/* Asks which of several nodes to set up. */
MUST_CHECK bool setup_ask_node(struct setup *setup, struct fault *fault);
/* Asks for the unit of a node that runs inside a service which might not be its own. With --yes it
 * fails, and says what was seen. */
MUST_CHECK bool setup_ask_unit(struct setup *setup, struct fault *fault);
/* Asks for the settings that are not set yet: whether the agent replaces cosmovisor, its
 * witnesses, and the hours in which the node can go down. With --yes it asks nothing. */
MUST_CHECK bool setup_ask_settings(struct setup *setup, struct fault *fault);
/* Asks whether the agent's user is to control all units, and sets `setup->allows_all_units`. With
 * --yes, --dry-run or no terminal it asks nothing. */
void setup_ask_all_units(struct setup *setup);
/* Asks where to import the account's key from, if it is missing, and sets `setup->import` unless
 * the answer is "later". With --yes, --dry-run or --import it asks nothing. */
MUST_CHECK bool setup_ask_key(struct setup *setup, struct fault *fault);
/* Asks whether to write the configuration, and stores the answer in *go. With --yes, or if nothing
 * but --others differs, it leaves *go as it is. Returns false if there is no terminal. */
MUST_CHECK bool setup_ask_to_write(struct setup *setup, bool *go, struct fault *fault);

/* --- setup_node.c --- */

/* Sets `setup->node`, and makes `setup->config` and `setup->before` those of its agent. The node is
 * NULL if only its RPC is known. */
MUST_CHECK bool setup_choose_node(struct setup *setup, struct fault *fault);
/* Sets `setup->node` to that of --node-home. A home with config/config.toml is enough. */
MUST_CHECK bool setup_select_named_home(struct setup *setup, struct fault *fault);
/* Switches to the configuration that has the node, its node key or its unit, unless the operator
 * has named one. */
MUST_CHECK bool setup_select_config(struct setup *setup, struct fault *fault);
/* Checks that `setup->network`, the answer at `url`, is that of the configured node. A different
 * node's answer fails the check with --node, and is otherwise noted and forgotten. */
MUST_CHECK bool setup_check_address(struct setup *setup, const char *url, struct fault *fault);

/* --- setup_follow.c --- */

/* Gives `setup->before` the home of `setup->node`, and notes what still has the old one. */
MUST_CHECK bool setup_follow_home(struct setup *setup, struct fault *fault);
/* Writes what lets the agent of `config` follow from one home to another, and returns it. */
const char *setup_advise_move(const struct setup *setup, const char *config, const char *from,
                              const char *to, char text[SETUP_ADVICE_MAX]);

/* --- setup_witness.c --- */

/* Writes the node's `[statesync] rpc_servers` as a value for chain.others; "" if it has none. */
void setup_offer_witnesses(const struct setup *setup, char urls[SETUP_ANSWER_MAX]);
/* Returns whether the operator has passed --others for an existing configuration, and the new one
 * differs in nothing else. */
bool setup_changes_only_witnesses(const struct setup *setup);
/* Lets a running agent load the written chain.others, if it has a different value, and waits for
 * that. Sets `setup->is_in_force`. */
void setup_load_witnesses(struct setup *setup);

/* --- setup_obstacle.c: both need `setup->after`, and come before anything is written --- */

/* Checks that an agent that takes the node over starts the same binary. */
MUST_CHECK bool setup_check_binary(struct setup *setup, struct fault *fault);
/* Checks that the driver could start the node again, that no second agent gets a validator's key,
 * and that the service's files take nothing from the operator. Then sets `setup->obstacle`, which
 * fails the check with --start, and is a warning without it. */
MUST_CHECK bool setup_check_obstacles(struct setup *setup, struct fault *fault);

/* --- setup_compose.c --- */

/* Creates the override file of the node's Compose project, or without `writes` only names it. Where
 * such a file would not help, it notes the hook that does. */
MUST_CHECK bool setup_keep_compose_image(struct setup *setup, bool writes, struct fault *fault);

/* --- setup_role.c --- */

/* Finds out whether the node is a validator. The agent's paths must be chosen. */
void setup_find_role(struct setup *setup);
/* Returns whether the configuration gets no account unless the operator names one: the node is not
 * a validator, and no key is imported or stored under the name `key`. */
bool setup_expects_no_key(const struct setup *setup, const char *key);
/* Adds a note if the node is not a validator, might be none, or is not what it should be. */
void setup_note_role(struct setup *setup);

/* --- setup_unit.c --- */

/* Gives each node the service in which it runs as its unit, if an option or a configuration names
 * that service. Call it before a node is chosen. */
void setup_recall_units(struct setup *setup);
/* Asks for the chosen node's unit if that is in doubt, or notes that it has none. */
MUST_CHECK bool setup_settle_unit(struct setup *setup, struct fault *fault);
/* Adds a warning if the unit that the agent replaces runs more than the node. */
void setup_note_sidecar(struct setup *setup);

/* --- setup_takeover.c --- */

/* Checks, before anything is written, that --start or --give-back can work on this host. */
MUST_CHECK bool setup_check_can_hand_over(const struct setup *setup, struct fault *fault);
/* Checks, before anything is written, that --start takes the node from no driver that is at
 * work. */
MUST_CHECK bool setup_check_driver_can_change(const struct setup *setup, struct fault *fault);
/* Checks, before anything is written, that the chain can spare the node, if --start would stop
 * it. */
MUST_CHECK bool setup_check_chain_can_spare(struct setup *setup, struct fault *fault);
/* These carry out the steps, or list them in a dry run. The first needs `setup->after`, and the
 * second `setup->before`. */
enum command_status setup_start(struct setup *setup, struct fault *fault);
enum command_status setup_give_back(struct setup *setup, struct fault *fault);

/* --- setup_write.c --- */

/* Decides whether a systemd service runs the agent, and sets the default paths of the agent's
 * folder, key store and passphrase file. */
void setup_choose_paths(struct setup *setup);
/* Chooses the user that runs the agent, once its settings are known. Creates no user yet. */
MUST_CHECK bool setup_choose_user(struct setup *setup, struct fault *fault);
/* Returns whether the key store lacks the key that the new settings specify. */
bool setup_lacks_key(const struct setup *setup);
/* Creates the agent's user, folders, key, configuration and service files, and cosmovisor's
 * folders. */
MUST_CHECK bool setup_write_files(struct setup *setup, struct fault *fault);
/* Makes the checks of setup_write_files() that need no written file, and notes which it leaves out.
 * It is for a dry run. */
MUST_CHECK bool setup_rehearse_writing(struct setup *setup, struct fault *fault);
/* Returns the inputs from which the files of the agent's systemd service are generated. */
struct service_plan setup_plan_service(const struct setup *setup);
/* Adds the notes that writing the files would add, and names each file that would be written or
 * removed next to the configuration. It is for a dry run. */
void setup_preview_files(struct setup *setup);
/* Checks the written configuration in a child process with the rights of the agent's user, and adds
 * its faults and notes to `setup`. */
void setup_check_config(struct setup *setup);

/* --- setup_output.c --- */

/* Prints one line on the node: its binary, what runs it, its home and its chain. */
void setup_print_node(const struct host_node *node, FILE *out);
/* Prints which node `stagger setup` has found on this host, and the chain and validator status that
 * the node's RPC reports. With --json it prints only a note if Docker could not be checked. */
void setup_print_detected_node(const struct setup *setup);
/* Prints the new configuration and how it differs from the old one. */
void setup_print_config(const struct setup *setup);
/* Prints the changes, the notes and the commands to run next, as text or JSON. */
void setup_print_result(struct setup *setup);
/* Returns whether the configuration is written and complete, or would be after a dry run. */
bool setup_is_ready(const struct setup *setup);
/* Explains why no node was chosen: lists the candidates, or the places that were searched. */
void setup_print_search_notes(const struct setup *setup);
/* Formats a line, makes it safe to print, and appends it to the JSON array. */
__attribute__((format(printf, 2, 3))) void setup_add_line(json_t *list, const char *format, ...);

#endif
