/* Turns what is known about an upgrade into its checklist. `upgrade status`, `status`, the live
 * page and the fleet show these rows, and add no judgement of their own.
 *
 *     the report ---------> checklist_derive_facts() --+
 *     the agent's state --> checklist_add_own_facts() -+--> facts --> checklist_build() --> rows
 *     the concerns -------> status_add_upgrade() ------+
 *
 * Example:
 *
 *     upgrade v0.4.14, a fork, in about 19 min (12:43 UTC)
 *       binary        missing    the plan has no URL for it
 *                     to type    stagger upgrade prepare --name v0.4.14 --file FILE
 *       vote          ok         YES
 *       fallback      none       a return to the old version needs agents for 3 more ...
 *
 *   K1 a row's state and command follow from values. A sentence is only passed on, whole.
 *   K2 a row has at most one command, which the agent would accept now.
 *   K3 a host that is not ready has a row that is not ok.
 *   K4 what is over has no row. */
#ifndef STAGGER_NODE_UPGRADE_CHECKLIST_H
#define STAGGER_NODE_UPGRADE_CHECKLIST_H

#include <jansson.h>

#include "node/base/shell.h"
#include "node/binary/ready.h"
#include "node/upgrade/prospect.h"

#define CHECKLIST_KEY "checklist"
#define CHECKLIST_REASON_MAX 3200 /* bytes of a row's reason, and of each detail */

enum checklist_phase {
    CHECKLIST_NONE, /* there is no upgrade, or the agent does not know its state yet */
    CHECKLIST_PROPOSED,
    CHECKLIST_AHEAD,
    CHECKLIST_RUNNING, /* from the halt until the result is final */
    CHECKLIST_OVER,    /* it is final or cancelled, and something of it remains */
};

enum checklist_vote {
    CHECKLIST_NO_VOTE, /* this node has none, or the votes are not known */
    CHECKLIST_VOTED_YES,
    CHECKLIST_VOTE_OPEN,
    CHECKLIST_VOTE_MISSED,
};

/* A cause, and the command that removes it. Either can be empty. */
struct checklist_finding {
    char reason[PROSPECT_TEXT_MAX];
    struct shell_line command;
};

struct checklist_facts {
    const struct upgrade_report *upgrade; /* borrowed */
    enum checklist_phase phase;
    const char *kind;    /* as chain_upgrade_kind() has it, or "agreed"; NULL: not known */
    int64_t blocks_left; /* until the plan's height; 0: it has none, or they are not known */
    bool is_follower;
    bool is_left_behind; /* the network has forked without this node */
    bool is_ready;       /* the upgrade would succeed here if it came now */

    bool needs_no_binary; /* the plan leaves the node as it is, or its driver brings the binary */
    enum ready_state binary_state;
    struct checklist_finding binary;
    struct shell_line replacement; /* brings a different binary */
    char by_hand[FAULT_MAX];       /* why the agent does not install the version; "": it does */
    char obstacle[READY_TEXT_MAX]; /* what this host lacks apart from the binary, or "" */
    char unvoted[FAULT_MAX];       /* who asks for an upgrade that no plan has, or "" */
    bool needs_confirmation;       /* this kind of plan and upgrade.mode ask for one at all */
    bool can_confirm_early;        /* the plan is still in its vote, and is not confirmed */
    struct shell_line confirmation;
    enum checklist_vote vote;
    const struct query_plan *proposal; /* that the vote is about */
    struct shell_line vote_command;
    struct checklist_finding arming;     /* of an agreed height */
    char late_arming[PROSPECT_TEXT_MAX]; /* why it needs the operator, and at which risk; or "" */

    bool has_outlook;
    enum outlook_answer outlook;
    bool is_below_minimum; /* of validators, after the upgrade */
    bool awaits_tries;     /* only those keep the network's answer from being known */
    uint32_t sentries;     /* on which this node depends, and of which nothing is known */
    bool is_hidden;        /* its agent gossips only with its seeds, */
    uint32_t seeds;        /* of which so many answer */
    struct checklist_finding network;
    json_t *causes; /* sentences that name the validators to call; owned, or NULL */

    char loss[UPGRADE_TEXT_MAX]; /* what an export would lose, or "" */
    bool is_loss_known;
    struct advice loss_step;

    bool is_stuck;         /* after the halt, a concern says that it does not go as planned */
    bool waits_for_binary; /* the node has halted at the height, and nothing was tried yet */
    bool is_return;        /* the present attempt is with the old version */
    bool takes_transfers;  /* although the upgrade is not final */
    bool node_answers;     /* otherwise it takes none, whatever its settings say */
    struct shell_line remedy;
};

/* --- checklist.c, checklist_network.c --- */

/* Returns the key checklist as a new value (JSON.md), which is null in CHECKLIST_NONE. */
json_t *checklist_build(const struct checklist_facts *facts);

/* Returns whether the row needs the operator. */
bool checklist_is_task(const json_t *row);

/* Returns the first row that needs the operator, or the row with this name; or else NULL. */
const json_t *checklist_find_task(const json_t *checklist);
const json_t *checklist_find_row(const json_t *checklist, const char *name);

/* --- checklist_facts.c --- */

/* Returns the facts that follow from the report, which they borrow. `head` is the latest block, or
 * 0. */
struct checklist_facts checklist_derive_facts(const struct upgrade_report *upgrade, uint64_t head,
                                              bool is_follower);

/* --- checklist_own.c --- */

/* Adds what only the agent knows about this host. */
void checklist_add_host_facts(const struct agent *agent, struct checklist_facts *facts);
/* Adds that, the vote, the network and the loss. The caller releases facts->causes. */
void checklist_add_own_facts(const struct agent *agent, struct checklist_facts *facts);

#endif
