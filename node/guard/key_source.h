/* The sources of a scan, which key_scan.c and key_probe.c share. */
#ifndef STAGGER_NODE_GUARD_KEY_SOURCE_H
#define STAGGER_NODE_GUARD_KEY_SOURCE_H

#include "node/guard/key_scan.h"

enum source_kind { SOURCE_OWN, SOURCE_OTHER, SOURCE_MEMBER };

/* What a source has shown about the present target. Times are from zclock_mono(). */
struct source_memory {
    int64_t asked_ms;    /* when its latest round began, */
    int64_t finished_ms; /* and when the latest one ended */
    bool has_answered;   /* in that one */
    int64_t answered_ms; /* when the latest round began that it has answered */
    bool is_twin;
    uint64_t head;
    struct instant head_time;
    int64_t rose_ms;
    int64_t head_seen_ms;        /* when it has first shown that block */
    uint64_t read_from, read_to; /* the first and the latest complete commit that was searched */
    uint64_t searched_to;        /* that latest one, when a round last ended */
    uint64_t signed_at;          /* the latest commit with the key's address */
    struct instant signed_time;  /* of that signature */
    int64_t signed_ms;           /* when it last rose in a recent block */
    /* It was one of the last two when a round last ended. In a round, the head is known before the
     * commits below it. */
    bool was_signing;
    bool has_backlog; /* the latest round has ended before its last commit */
    /* the latest round that has searched all commits below its head */
    struct {
        uint64_t head;
        struct instant head_time;
        int64_t asked_ms;
    } whole;
};

/* What a witness has answered in one probe. Nodes are named by hashes of their ids. */
struct probe_finding {
    int64_t asked_ms;
    bool hides_status; /* as some providers do */
    uint64_t id;
    bool has_key, is_stranger;
    uint64_t head;   /* at which its commits stood still; 0: they did not */
    bool is_at_head; /* its status agrees */
    bool has_votes, rests, is_overtaken;
    struct signing_point voted; /* by the key */
    uint64_t level[WITNESS_LEVEL_NODES];
    uint32_t level_count;
};

struct source_probe {
    uint64_t ticket;
    struct probe_finding finding, found; /* of the latest probe, and of the latest that has ended */
    int64_t heard_ms;
};

struct source {
    struct key_scan *scan;
    enum source_kind kind;
    char *url;       /* of the own node or a member */
    struct rpc *rpc; /* for that URL, from its first use; or the agent's */
    uint32_t endpoint;
    bool has_no_commits;  /* it refuses them, and gives blocks */
    bool is_listed_twice; /* this member is in chain.others too, and must not confirm itself */
    struct source_memory seen;
    struct source_probe probe;
    /* These serve the round in progress. */
    struct rpc *called; /* NULL: there is no round */
    uint64_t ticket;
    uint64_t height;      /* of the commit that is asked for; 0: the latest */
    struct commit commit; /* owned */
    uint32_t index;       /* of the key in it */
    bool is_provisional;
    int64_t head_age_ms; /* the latest commit was fetched so long before the round began */
    char node_id[sizeof((struct reply_status *)NULL)->node_id];
    bool has_power;
    bool was_own_silent; /* after this member had shown the key */
};

struct key_scan {
    struct key_scan_config config;
    char *ca_file;
    int64_t timeout_ms;
    struct key_target target;
    struct key_scan_wish wish;
    int64_t still_ms; /* of the latest key_scan_probe() */
    bool has_public_key;
    uint8_t public_key[ED25519_KEY_SIZE];
    uint32_t count;
    struct source sources[]; /* the own node is the first */
};

/* Returns the source's client, or NULL if its URL is not valid. */
struct rpc *key_scan_connect(struct source *source);

/* Begins a round with the source, unless one runs or has begun within `interval_ms`. */
void key_scan_begin_round(struct source *source, int64_t interval_ms);

#endif
