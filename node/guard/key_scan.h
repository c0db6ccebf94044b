/* Finds the signatures of one key in commits, and adds them to its history (coord/key_history.h).
 * It takes the feed's commits, and can read the latest ones by itself. For that it needs neither
 * the feed nor the journal, so it works before a node's first start.
 *
 * A source is the agent's own node, a node of chain.others, or a member of the group. Each is asked
 * by itself, so that none can hide what another one shows. One round with a source:
 *
 *     status (members) --> latest commit --> the commits before it that are new, ten at most
 *         |                      |
 *         | has the key          | has the key's address --> the public key, once --> verified? --> found_vote()
 *         v
 *     status of the own node --> found_twin()
 *
 * A provisional commit can show a signature, but only a final one shows that there is none. Commits
 * of chain.others are shared with the feed (node/rpc/spare.h).
 */
#ifndef STAGGER_NODE_GUARD_KEY_SCAN_H
#define STAGGER_NODE_GUARD_KEY_SCAN_H

#include "coord/key_history.h"
#include "coord/witness.h"
#include "node/feed/feed.h"
#include "node/rpc/reply.h"
#include "node/rpc/rpc.h"
#include "node/settings/settings.h"

#define KEY_SOURCES_MAX (RPC_ENDPOINTS_MAX + SETTINGS_LIST_MAX)

struct key_scan;

/* The key and the chain that are searched. */
struct key_target {
    uint8_t address[ADDRESS_SIZE];
    bool is_other_kind; /* not ed25519: its signatures cannot be verified */
    char chain_id[HEADER_CHAIN_ID_MAX];
};

/* A member of the group that runs with the key. */
struct key_twin {
    const char *url;
    bool has_power;
    bool does_own_answer; /* if not, the member might be the own node */
};

struct key_scan_config {
    zloop_t *loop;                   /* borrowed, as is rpc */
    struct rpc *rpc;                 /* its endpoints from 1 are chain.others */
    const struct settings *settings; /* only read in key_scan_create() */
    struct key_history *history;     /* borrowed */
    void *owner;
    void (*found_vote)(void *owner); /* the history has one more */
    /* Returns whether the member counts as a second signer. */
    bool (*found_twin)(void *owner, const struct key_twin *twin);
    bool (*is_own_node)(void *owner, const char *node_id); /* one of the operator's */
    void (*round_ended)(void *owner);
};

/* What a round is asked for. */
struct key_scan_wish {
    uint64_t above;      /* signatures up to this height need no judging */
    uint64_t noted;      /* old blocks from this height on are searched too; 0: none */
    int64_t pace_ms;     /* between two blocks */
    int64_t interval_ms; /* a source whose latest round began within this time is left alone */
    uint64_t own_height; /* the own node's latest block; 0: it does not answer */
    struct instant own_time;
    bool is_idle;      /* the own node does not answer, and no start waits or has just happened */
    bool awaits_quiet; /* the key has signed elsewhere, and the operator can release it */
};

struct key_scan *key_scan_create(const struct key_scan_config *config);
/* Drops the calls in progress. Do not call it from the loop, and call it before config.rpc is
 * destroyed. */
void key_scan_destroy(struct key_scan **scan);

/* Forgets all that was seen, and searches for this target from now on. */
void key_scan_aim(struct key_scan *scan, const struct key_target *target);

/* Begins a round with each source for which one is due. */
void key_scan_ask(struct key_scan *scan, const struct key_scan_wish *wish);

/* Makes a round due with each source whose latest one has failed, even if it rests. */
void key_scan_retry_sources(struct key_scan *scan);

/* Returns whether the commit has a signature of the key that is not known as the node's own. */
bool key_scan_questions_commit(const struct key_scan *scan, const struct commit *commit);
/* Takes a commit that the feed has read. */
void key_scan_take_commit(struct key_scan *scan, const struct feed_commit *shown);

/* Returns what the witnesses among the sources other than the own node have shown. Quiet blocks
 * count from `foreign_at`. */
struct key_sight key_scan_summarize(const struct key_scan *scan, uint64_t foreign_at);

/* --- key_probe.c: the sources other than the own node, as witnesses (coord/witness.h) --- */

struct key_testimony {
    struct witness_report reports[KEY_SOURCES_MAX];
    size_t count;
    struct key_signature signature; /* the key's latest in a commit; only its height and time */
    struct signing_point voted;
    bool has_twin;
};

/* Asks each witness who it is, unless that was done within `interval_ms`. One that has shown the
 * same block for `still_ms` is also asked for its votes and its peers. */
void key_scan_probe(struct key_scan *scan, int64_t interval_ms, int64_t still_ms);

/* Returns how long ago any witness has answered, or INT64_MAX. */
int64_t key_scan_measure_unheard_ms(const struct key_scan *scan);

/* Writes what the witnesses have shown, for a request that was made at this zclock_mono(). */
void key_scan_gather_testimony(const struct key_scan *scan, int64_t asked_ms,
                               struct key_testimony *shown);

#endif
