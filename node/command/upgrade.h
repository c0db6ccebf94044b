/* The subcommands of `stagger upgrade`, and what they share. */
#ifndef STAGGER_NODE_COMMAND_UPGRADE_H
#define STAGGER_NODE_COMMAND_UPGRADE_H

#include <jansson.h>

#include "node/command/commands.h"
#include "node/rollcall/rollcall.h"

extern const struct command upgrade_cancel, upgrade_give_up, upgrade_go, upgrade_history,
    upgrade_prepare, upgrade_rehearse, upgrade_retry, upgrade_run, upgrade_status, upgrade_step,
    upgrade_trust;

/* --- upgrade_agree.c: `upgrade prepare --height` --- */

struct upgrade_agreement {
    const char *name; /* NULL: not given */
    uint64_t height;
    bool stays_down, is_dry_run;
    int (*install)(struct command_call *call); /* for patch_stage(); NULL: no version is given */
    json_t **refusal;                          /* receives the agent's, if there is one */
};

/* Has the plan checked, the version installed and the plan recorded. Returns the exit status. */
int upgrade_agree(struct command_call *call, const struct upgrade_agreement *wish);
/* Checks beforehand that the plan would be taken. Returns the exit status. */
int upgrade_check_agreement(struct command_call *call, const struct upgrade_agreement *wish);

/* --- upgrade_watch.c: an upgrade's status and the roll call, without an agent --- */

struct upgrade_observer_config {
    const struct settings *settings; /* give the kind of chain and the timeout */
    const char *const *urls;
    uint32_t count;
    bool watches;
    /* Gets the status in the format of the agent's, as far as nodes know it. Its `ok` is false if
     * no node answers. Returns false to end the watch. */
    bool (*show)(void *owner, json_t *status);
    void *owner;
};

/* Shows the status once or, with `watches`, repeatedly. Returns false with a fault if a URL is not
 * valid. */
MUST_CHECK bool upgrade_observe_nodes(const struct upgrade_observer_config *config,
                                      struct fault *fault);

/* --- upgrade_observer.c: the queries for that --- */

/* What one query needs, and what it keeps for the next. */
struct upgrade_query {
    const struct upgrade_observer_config *config;
    zloop_t *loop;
    struct rollcall *rollcall;
    const struct chain_driver *driver; /* NULL: no node has told the kind of chain yet */
    bool has_latest;
    struct reply_status latest; /* of the node with the newest block */
    int64_t rose_ms;            /* zclock_mono() when that block was seen to change; 0: never */
    struct query_plan plan;     /* a node that has upgraded no longer reports it */
};

/* Returns new settings with the chain's options from `settings` and these URLs as the only nodes,
 * or NULL with a fault. */
struct settings *upgrade_make_node_settings(const struct settings *settings,
                                            const char *const *urls, uint32_t count,
                                            struct fault *fault);
/* Queries all the nodes at once, and then the one with the latest block for the upgrade's status.
 * Returns a new object, or NULL with a fault if a URL is not valid. */
json_t *upgrade_query_nodes(struct upgrade_query *query, struct fault *fault);
/* Updates a status, even one of a query that has failed, for a chain that has halted after this
 * block: with the upgrade that is due there, if one is known. */
void upgrade_query_add_halt(const struct upgrade_query *query, int64_t last_block, json_t *status);

#endif
