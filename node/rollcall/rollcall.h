/* The roll call: while a chain is halted, how much voting power is back, how much is lacking, and
 * whom to call. One node's RPC knows that, without any agent.
 *
 *     status, consensus_state, validators --> probe.c --> tally.c --+
 *         of each node, about once a second                         +--> rollcall.c --> report.c
 *     monikers, whenever the owner has some --> names.c ------------+    with judge.c    JSON, text
 *
 * Example: of the powers 40, 25, 20, 10 and 5, a node has seen votes of 40 and 10 for block 101.
 * Then 50 is back, 67 is needed, 17 is lacking, and the list reads 25, 20, 5.
 *
 *   R1 It only informs. Votes are not verified, so nothing starts or stops a node because of it.
 *   R2 It never queries the application, and has its own connections, because such queries can hang
 *      during a halt. Names come from before, or the address stands in.
 *   R3 It gives sums only from a node that works on the missing block. Otherwise it says why it has
 *      none: the votes that a node has seen before an upgrade would show everyone as present.
 *   R4 A chain that waits for transactions is not halted.
 */
#ifndef STAGGER_NODE_ROLLCALL_ROLLCALL_H
#define STAGGER_NODE_ROLLCALL_ROLLCALL_H

#include <czmq.h>
#include <jansson.h>

#include "node/problem/problem.h"
#include "node/chain/chain.h"
#include "node/settings/settings.h"

#define ROLLCALL_KEY "roll_call" /* in a status, and in the page's state */

struct rollcall;

struct rollcall_config {
    zloop_t *loop;                   /* borrowed */
    const struct settings *settings; /* name the nodes; only read by rollcall_create() */
    struct rpc *rpc;    /* borrowed, with these nodes; NULL: it makes a client of its own */
    bool has_own_node;  /* the others are asked only if the first has no sums */
    const char *folder; /* where names are kept for the next start; NULL: nowhere */
    void (*changed)(void *owner); /* rollcall_get() has a different result; can be NULL */
    void *owner;
};

/* What the owner knows about the chain. Zeros mean that it does not know. */
struct rollcall_hints {
    char chain_id[CHAIN_ID_MAX]; /* other chains' nodes are ignored, except the own one */
    uint8_t self[ADDRESS_SIZE];  /* the own validator */
    bool may_idle;               /* the chain makes blocks only for transactions */
    bool raises_alarm;           /* a halt wakes someone, so one node's setting must not fake it */
    int64_t block_seen_ms;       /* zclock_mono() when the latest block arrived */
    int64_t halt_block;          /* the chain halts after this block, or has */
    bool has_halted;             /* it has, even if no node answers */
};

/* Creates a roll call that asks nothing yet. Returns NULL with a fault if a URL is not valid. */
struct rollcall *rollcall_create(const struct rollcall_config *config, struct fault *fault);
void rollcall_destroy(struct rollcall **rollcall);

/* Starts asking the nodes, or continues with new hints. */
void rollcall_run(struct rollcall *rollcall, const struct rollcall_hints *hints);
/* Stops asking, and forgets the answers. Call it while the owner sees blocks itself. */
void rollcall_stop(struct rollcall *rollcall);

/* Remembers the monikers of the validators' records, in addition to the known ones. */
void rollcall_learn_names(struct rollcall *rollcall, const struct chain_facts *facts);

/* Runs the loop until all nodes were asked and it is clear whether the chain has halted, but only
 * for a few seconds. It is for commands. */
void rollcall_wait_until_settled(struct rollcall *rollcall);

/* Returns the roll call as JSON.md describes it, or NULL if the chain is not known to have halted.
 * It is borrowed until the loop continues, and contains no null. `rollcall` can be NULL. */
json_t *rollcall_get(const struct rollcall *rollcall);
/* Returns why the votes for a block that is late cannot be read, while that is not yet known to be
 * a halt. Returns "" otherwise. */
const char *rollcall_explain_unreadable(const struct rollcall *rollcall);
/* Returns whether the own node has enough prevotes, and has not left their step. CometBFT leaves it
 * only when a vote is added, so this lasts if peers have sent it a prevote that its key cannot
 * sign again. `rollcall` can be NULL. */
bool rollcall_awaits_own_prevote(const struct rollcall *rollcall);
/* Returns how often the result of rollcall_get() has changed. `rollcall` can be NULL. */
uint64_t rollcall_count_changes(const struct rollcall *rollcall);
/* Returns for how long it has had a result, or 0 if it has none. `rollcall` can be NULL. */
int64_t rollcall_get_halt_ms(const struct rollcall *rollcall);

/* --- report.c: for those who show a result of rollcall_get(), which can be NULL --- */

/* Returns whether it has sums. */
bool rollcall_is_counted(const json_t *report);
/* Returns whether its node works on the missing block, and has seen no vote for it. */
bool rollcall_has_no_votes(const json_t *report);
/* Returns a new object with a report's sums and its first missing validators, for the view of many
 * agents. */
json_t *rollcall_copy_sums(const json_t *report);
/* Gives a problem the sums of the roll call, and the missing validators. Returns false, and adds
 * nothing, if the votes are not counted. */
bool rollcall_add_to_problem(const json_t *report, struct problem *problem);

/* A share of the voting power such as "66.6 %", returned by value. */
struct rollcall_share {
    char text[16];
};
/* Formats `power` as a share of `total`. It is rounded down, so that less than two thirds never
 * looks like enough, but it is not 0 unless `power` is. */
struct rollcall_share rollcall_format_share(int64_t power, int64_t total);

#endif
