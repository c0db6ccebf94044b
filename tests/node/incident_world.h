/* A fixture that runs one validator's agent through hours of simulated time within milliseconds, to
 * test what its operator is told. A night is one incident. The list of concerns, its five outputs
 * and the upgrade's messages are the product's own. The clock, the feed, the node, gossip and the
 * receiver of messages are fakes that a test controls, on top of member_world.h.
 *
 *     night_begin();                  ten validators, a block every 6 s, an agent that has settled
 *     night.chain.silent[US] = true;  something happens
 *     night_advance(MINUTE_MS);
 *     night_read_outputs(&outputs);   what each output shows now
 */
#ifndef STAGGER_TESTS_NODE_INCIDENT_WORLD_H
#define STAGGER_TESTS_NODE_INCIDENT_WORLD_H

#include <jansson.h>

#include "node/chain/chain.h"
#include "node/state/state.h"
#include "node/notify/message.h"
#include "node/upgrade/internal.h"
#include "tests/coord/member_world.h"
#include "tests/node/told_node.h"

#define NIGHT_SENT_MAX 64

struct night_world {
    struct member_world chain;
    struct agent *agent;

    /* What a test changes. */
    bool chain_stopped;         /* for all validators */
    bool process_runs;          /* our node's process exists, even if it does not answer */
    bool is_answer_awaited;     /* the request for our node's status has not ended yet */
    bool are_signatures_unread; /* the vitals are not told of the blocks */
    bool cut_off;               /* no block reaches us, while the others continue */
    uint32_t miss_every;        /* every so many blocks one lacks our signature; 0: none */
    struct feed_own own;        /* a test sets `conflict` and `address` */
    struct chain_facts *facts;  /* what the chain has reported */
    bool reachable;             /* the other node in chain.others answers */
    struct gossip_stats gossip;
    uint32_t other_charters;   /* how many members have a different charter */
    bool disk_full;            /* the disk with the agent's files */
    const char *full_folder;   /* part of the path of one further folder whose disk is full */
    const char *journal_error; /* why the journal cannot be written; "": it can */
    enum ready_state ready;    /* the state of the next upgrade's binary */
    const char *ready_text;
    const char *installed; /* our node's version */
    const char *target;    /* the version of the latest turn; "": a plain restart */
    bool receiver_refuses; /* the receiver of messages answers with an error */

    /* The messages that were sent, in order. */
    struct message sent[NIGHT_SENT_MAX];
    uint32_t sent_count;
    /* The same for PagerDuty, if a test has configured it. */
    struct message paged[NIGHT_SENT_MAX];
    uint32_t paged_count;
};

extern struct night_world night;

/* Sets up the fixture, and lets five calm minutes pass. */
void night_begin(void);

/* Frees the fixture and removes its folder. */
void night_end(void);

/* Replaces the agent with a new one, as after a restart. The messages that it has sent are in its
 * file. */
void night_restart_agent(void);

/* Advances the simulated time by `ms`, in ticks of 3 s. Blocks are produced and the agent runs. */
void night_advance(int64_t ms);
/* Lets the last alarm judge what the agent has seen. */
void night_poll_alarm(void);

/* Puts the agent's upgrade "v2", which halts the chain, into this state. Unless in_ms is 0, the
 * plan is due so long from now. */
void night_set_upgrade(enum ladder_state state, int64_t in_ms);

/* What the outputs show at one moment. The fifth output, the messages, is in night.sent. */
struct night_outputs {
    json_t *status, *page; /* `status --json`, the page's state */
    char *text;            /* `status` */
    char *check;           /* the line of `status --check`, */
    int level;             /* and its exit status */
    char *metrics;
};

/* Captures `status`, `status --json`, `status --check`, the page and the metrics. Free them with
 * night_free_outputs(). */
void night_read_outputs(struct night_outputs *outputs);
void night_free_outputs(struct night_outputs *outputs);

#endif
