/* Watches what the node says of itself: its version, and the blocks that it has stored and
 * executed. The upgrades, the guard and the page all read this one answer, and ask when they need a
 * newer one.
 *
 * The alarm asks for /status by itself, since /abci_info can hang for as long as a migration
 * lasts. */
#ifndef STAGGER_NODE_STATE_SIGHT_H
#define STAGGER_NODE_STATE_SIGHT_H

#include "node/rpc/reply.h"

#define SIGHT_FRESH_MS 5000 /* how long an answer counts as current */

struct agent;

/* What a question to the node has shown. */
enum sight_news {
    SIGHT_NOTHING,
    SIGHT_FELL_SILENT,
    SIGHT_APPLIED,
    SIGHT_STORED,
    SIGHT_STORED_ANEW, /* the previous answer was no longer current */
};

struct node_sight {
    uint64_t ticket;
    uint64_t applied, stored; /* the heights of its application and of its block store */
    int64_t stored_ms;        /* the time in the header of the latest stored block */
    int64_t answered_ms;      /* zclock_mono() when it last told that block; 0: not in this run */
    bool is_silent;           /* the latest question has failed */
    bool is_catching_up;
    char version[64];        /* the latest that it has reported, or "" */
    uint64_t app_version;    /* of that answer */
    bool is_version_current; /* its present run has answered that question */
    int64_t version_due_ms;
    /* This hears the end of each question. `status` is NULL unless the news are of the store. */
    void (*listener)(struct agent *agent, enum sight_news news, const struct reply_status *status);
};

/* Asks the node for all of that, unless a question is open. */
void sight_request(struct agent *agent);
/* Asks only for its block store. */
void sight_request_stored(struct agent *agent);
/* Asks a node that `answers` for its version: each run once if the operator's commands install it,
 * and now and then for the page, which also shows a change by hand. */
void sight_poll_version(struct agent *agent, bool answers);
/* Drops any open question, and counts the latest answer as one of an earlier run. */
void sight_forget(struct agent *agent);

/* Returns whether the chain has an open proposal about an upgrade. */
bool sight_is_upgrade_in_vote(const struct agent *agent);
bool sight_is_fresh(const struct agent *agent);
/* Returns the version that the node's present run has reported, or "". */
const char *sight_get_version(const struct agent *agent);

#endif
