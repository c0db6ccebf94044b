/* What the files of gossip share: the instance, its slots and its peers.
 *
 *     gossip.c  life, time, members
 *     ask.c     questions
 *     pool.c    verifies a record once, and keeps one copy of it and of the roster for all instances
 *     merge.c   a record or a proof against its slot
 *     own.c     our own record
 *     peer.c    connections: greeting, limits, whom to dial and to drop
 *     take.c    frames in
 *     give.c    frames out
 *     beat.c    what is done in time: news, digests, housekeeping
 *     final.c   what counts for good in an upgrade
 *
 * clock_ms is time as gossip counts it: it follows the caller's clock forwards, by at most an hour at once, and
 * stands still while that steps back.
 */
#ifndef STAGGER_PROTO_GOSSIP_INTERNAL_H
#define STAGGER_PROTO_GOSSIP_INTERNAL_H

#include <string.h>

#include "coord/digest.h"
#include "proto/gossip/gossip.h"
#include "proto/gossip/record_internal.h"
#include "proto/gossip/statement.h"

#define BUCKETS 64 /* by the first six bits of the address */
#define BUCKET_HASH_SIZE 8
#define ENTRY_SIZE (ADDRESS_SIZE + 8 + 8 + 1 + BUCKET_HASH_SIZE)
#define FRAME_HEAD 2
#define HELLO_SIZE (FRAME_HEAD + 1 + HASH_SIZE + 4 + RECORD_BINDING_SIZE)
#define DIGEST_FRAME_SIZE (FRAME_HEAD + BUCKETS * BUCKET_HASH_SIZE)
#define REFUSE_SIZE (FRAME_HEAD + 3)
#define RECORDS_BYTES 16384 /* of a frame of records: a lost one costs little */
#define BARRED 32
#define HURRY_MAX 8 /* digests that may follow one another at once */
#define BOUND_KEPT 1024
#define SLOT_SETS (2 + GOSSIP_ROUNDS)

enum frame_kind {
    FRAME_HELLO = 1,
    FRAME_RECORDS,
    FRAME_DIGEST,
    FRAME_LIST,
    FRAME_WANT,
    FRAME_PROOF,
    FRAME_BYE,
    FRAME_FINAL = 16,   /* with RECORDS to WANT: the same of the second table */
    FRAME_REFUSE = 127, /* its layout is that of all versions */
};

enum refusal { REFUSAL_VERSION = 1, REFUSAL_NETWORK };

/* Flags of a HELLO. */
#define HELLO_ASK 1  /* "and who are you?" */
#define HELLO_TIE 2  /* "I have chosen you for a tie" */
#define HELLO_PLAN 4 /* "I follow an upgrade": the frames of the second table */

/* What is compared and passed on: of each member the newest record, and an earlier one that says more for good. */
enum table { TABLE_NEWEST, TABLE_FINAL, TABLES };

/* --- records --- */

/* What questions need without decoding. */
struct gist {
    uint64_t serial, sequence;
    struct height head;
    uint8_t head_hash[HASH_SIZE];
    enum coord_state phase;
    uint64_t domain; /* of its name, 0: none */
    bool failed, quiet, reachable;
    struct statement statement;
};

struct kept { /* a verified record */
    uint32_t users;
    uint16_t size, signed_size;
    uint8_t digest[HASH_SIZE]; /* of the signed part: two signatures make no two records */
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    struct gist gist;
    uint8_t bytes[];
};

/* Two signatures make no two records. */
static inline bool kept_is(const struct kept *kept, const uint8_t *bytes, size_t signed_size)
{
    return kept->signed_size == signed_size && memcmp(kept->bytes, bytes, signed_size) == 0;
}

/* The members, by address. It never changes, and instances that were told the same have the same one. */
struct roster {
    uint32_t users, count;
    uint32_t bucket_first[BUCKETS + 1];
    struct gossip_member members[];
};

struct gossip_pool {
    struct record_network network;
    struct digest *sha256;
    struct roster *roster; /* the latest */
    struct kept **table;   /* open addressing, a power of two */
    uint32_t room, used;
    uint32_t instances;
    uint8_t bound[BOUND_KEPT][HASH_SIZE]; /* of verified bindings, each where its hash says */
};

enum verdict {
    VERDICT_GOOD,
    VERDICT_FORGED,
    VERDICT_ALIEN,  /* another account's */
    VERDICT_UNREAD, /* signed by its author, but with values that we do not know */
    VERDICT_SHORT,  /* of memory */
};

struct claim { /* that these bytes are a record of the validator that this account owns */
    const uint8_t *bytes;
    size_t size;
    const uint8_t *account; /* ACCOUNT_ADDRESS_SIZE bytes */
    /* a record of the same validator whose binding has been verified, or NULL */
    const struct kept *bound;
    bool own; /* signed by ourselves this moment, under a verified binding */
};

/* The kept copy of a record, verified unless it was before; one user more. *verified counts signatures checked. */
enum verdict pool_take(struct gossip_pool *pool, const struct claim *claim, struct kept **kept,
                       uint64_t *verified);
void pool_drop(struct gossip_pool *pool, struct kept **kept); /* one user less */

/* Whether its account has signed this binding: as a record of the same validator has it (NULL: none), or as it was verified
 * before, or is now. */
bool pool_binds(struct gossip_pool *pool, const struct kept *record,
                const uint8_t bytes[RECORD_BINDING_SIZE], uint64_t *verified);
void pool_hash(struct gossip_pool *pool, const void *bytes, size_t size, uint8_t hash[HASH_SIZE]);

/* The roster of these members, in any order; one user more. NULL: memory is short. */
struct roster *pool_roster(struct gossip_pool *pool, const struct gossip_member *members,
                           uint32_t count);
void roster_drop(struct roster **roster); /* one user less */
bool roster_same(const struct roster *a, const struct roster *b);

/* --- the instance --- */

struct slot {            /* what is known of a member */
    struct kept *record; /* NULL: not heard */
    struct kept *other;  /* the version before it; of a void slot the contradiction */
    struct kept *final;  /* says more for good than `record` does; mostly there is none */
    uint32_t standing;   /* so much of it counts (statement.h) */
    int64_t heard_ms;    /* when record came */
    int64_t limit_us;    /* of new versions */
    int64_t dial_ms;     /* not to be dialled before */
    uint8_t dial_fails;
    bool is_void, asked; /* asked: a WANT is under way, so the answer is old news to others */
};

/* What a peer is to be sent of one table. */
struct due {
    bool digest, list;
    bool owes, wants; /* whether the bits below hold any */
    uint64_t list_mask;
    uint32_t place;       /* where the next frame of records begins */
    uint64_t *owe, *want; /* one bit a member */
};

struct peer {
    bool used, outbound, bound, drop;
    bool hello, refuse, bye; /* frames due; after a BYE it is dropped */
    bool held;               /* some of what it is owed is to wait for the next push */
    bool chosen, chooses;    /* a tie: by us, by the other end */
    bool follows;            /* an upgrade: wants to hear of the second table */
    uint8_t curve[RECORD_KEY_SIZE];
    uint32_t slot;     /* of a bound peer, or the member that we dial; VALIDATOR_NONE */
    struct seed *seed; /* that it is, or NULL */
    uint32_t charter;
    int64_t up_ms, heard_ms, hello_ms;
    int64_t frames_us, bytes_us, out_us; /* limits */
    uint8_t unanswered, greetings, refusal;
    struct due due[TABLES];
};

static inline bool table_due(const struct due *due)
{
    return due->owes || due->list || due->wants || due->digest;
}

/* Whether there is something to send. A stranger is owed one record at most: the binding that has replaced its own. */
static inline bool peer_due(const struct peer *p)
{
    return p->used && !p->drop &&
           (p->hello || p->refuse || p->bye || p->due[TABLE_NEWEST].owes ||
            (p->bound && (table_due(&p->due[TABLE_NEWEST]) || table_due(&p->due[TABLE_FINAL]))));
}

struct seed {
    struct gossip_seed at;
    int64_t dial_ms;
    uint8_t dial_fails;
    bool linked;
};

struct barred {
    uint8_t curve[RECORD_KEY_SIZE];
    int64_t until_ms;
};

/* What every frame looks at comes first: of hundreds of instances little stays in a cache. */
struct gossip {
    struct instant now; /* the caller's, latest */
    int64_t clock_ms;
    int64_t push_at, beat_at, digest_at, keep_at, replace_at, retie_at;
    int64_t heard_ms; /* any bound peer */
    uint64_t random;
    struct peer *peers;
    uint64_t stirred[GOSSIP_PEERS_MAX / 64];  /* one bit a peer: it may be due or to be dropped */
    uint32_t peers_max, peers_end, peer_next; /* end: none from there on was ever used */
    uint32_t dial_count;
    struct roster *roster;
    struct slot *slots; /* of its members */
    uint32_t count, words;
    uint32_t own;        /* slot, VALIDATOR_NONE when we are no member */
    uint32_t finals;     /* records in the second table */
    uint8_t finals_news; /* beats for which its digest is pushed */
    uint8_t hurry;       /* digests that may follow at once */
    bool follows;        /* an upgrade, whose plan is below */
    bool holds;          /* any peer is held something */

    /* Sets of slots, one bit each. */
    uint64_t *known;               /* it has a record */
    uint64_t *linked;              /* scratch of the housekeeping */
    uint64_t *news[GOSSIP_ROUNDS]; /* its record is pushed in the next beat, the one after, ... */

    struct gossip_stats stats;
    uint64_t bucket_hash[TABLES][BUCKETS], bucket_stale[TABLES]; /* stale: one bit a bucket */

    struct record_network network;
    struct gossip_pool *pool;
    bool own_pool;
    uint32_t charter;
    struct record_binding binding;
    uint8_t identity[RECORD_KEY_SIZE];
    int64_t beat_ms, digest_ms;
    uint8_t plan[STATEMENT_PLAN_SIZE]; /* whose statements count */

    struct record own_fields; /* as last said */
    uint64_t own_sequence;    /* highest used or heard of us */
    int64_t own_ms;           /* when last said */
    bool own_said, own_foreign;

    uint64_t *bits;  /* the sets of slots, and those of all peers */
    int64_t room_us; /* limit of newcomers that displace others */
    struct seed seeds[GOSSIP_SEEDS_MAX];
    uint32_t seed_count;
    bool is_hidden;
    struct gossip_seed dials[8]; /* to be dialled */
    struct barred barred[BARRED];
    uint32_t barred_next;
};

/* --- time and chance --- */

void clock_advance(struct gossip *g, struct instant now);
uint32_t random_under(struct gossip *g, uint32_t bound); /* 0 .. bound - 1; bound > 0 */
int64_t jittered(struct gossip *g, int64_t ms);          /* half of it to one and a half */

/* A leaky bucket in one number: whether `cost_us` fit when `burst_us` may be taken at once. */
bool limit_take(int64_t *limit_us, int64_t clock_ms, int64_t cost_us, int64_t burst_us);

static inline void bit_set(uint64_t *bits, uint32_t i)
{
    bits[i / 64] |= UINT64_C(1) << (i % 64);
}

static inline void bit_clear(uint64_t *bits, uint32_t i)
{
    bits[i / 64] &= ~(UINT64_C(1) << (i % 64));
}

static inline bool bit_get(const uint64_t *bits, uint32_t i)
{
    return bits[i / 64] >> (i % 64) & 1;
}

/* The first bit that is set at or behind `from`, VALIDATOR_NONE without one. */
static inline uint32_t bit_next(const uint64_t *bits, uint32_t words, uint32_t from)
{
    for (uint32_t i = from / 64; i < words; i++, from = i * 64) {
        uint64_t rest = bits[i] >> from % 64;
        if (rest)
            return from + (uint32_t)__builtin_ctzll(rest);
    }
    return VALIDATOR_NONE;
}

/* The next peer at or behind `from` that was stirred, VALIDATOR_NONE without one. */
static inline uint32_t stirred_next(const struct gossip *g, uint32_t from)
{
    return bit_next(g->stirred, (g->peers_end + 63) / 64, from);
}

static inline uint32_t bucket_of(const uint8_t address[ADDRESS_SIZE])
{
    return address[0] >> 2;
}

static inline const struct gossip_member *member_of(const struct gossip *g, const struct slot *slot)
{
    return &g->roster->members[slot - g->slots];
}

/* The first slot at or behind `from` with a record, VALIDATOR_NONE without one. Of thousands of members perhaps few are heard. */
static inline uint32_t known_next(const struct gossip *g, uint32_t from)
{
    return bit_next(g->known, g->words, from);
}

/* --- merging --- */

struct rank {
    uint64_t serial, sequence; /* of a proof the sequence is 0 */
    bool is_void;
};

struct rank slot_rank(const struct slot *slot); /* serial 0: nothing known */
struct rank table_rank(const struct slot *slot, enum table table);
int rank_compare(struct rank a, struct rank b);
void slot_clear(struct gossip *g, struct slot *slot);

/* What a record or a proof did. */
enum merge {
    MERGE_NEW,
    MERGE_OLD,      /* nothing that we do not know */
    MERGE_STRANGER, /* not of a member, or of a later version */
    MERGE_LIMITED,
    MERGE_BAD, /* no honest peer sends it */
};
/* from: NULL for one of ours, signed this moment. */
enum merge merge_record(struct gossip *g, struct peer *from, const uint8_t *bytes, size_t size);
enum merge merge_proof(struct gossip *g, const uint8_t *a, size_t a_size, const uint8_t *b,
                       size_t b_size);

/* --- what counts for good --- */

/* Whether a record is about the plan that we follow; what it says for good then, by itself and at most, else 0. */
bool final_about(const struct gossip *g, const struct kept *record);
uint32_t final_left(const struct gossip *g, const struct kept *record);
uint32_t final_most(const struct gossip *g, const struct kept *record);

/* The standing that is known of a member, from whichever record. */
uint32_t final_known(const struct gossip *g, const struct slot *slot);

/* The record counts for good from now on, unless the slot's others say as much. */
void final_raise(struct gossip *g, uint32_t index, struct kept *record, uint32_t standing);

/* Before `next` becomes the slot's newest record, NULL: none does; what it does not repeat of the last one stays. */
void final_outlive(struct gossip *g, uint32_t index, const struct kept *next);
void final_drop(struct gossip *g, struct slot *slot);

/* A record that a peer shows for what it says for good. */
enum merge merge_final(struct gossip *g, struct peer *from, uint32_t standing, const uint8_t *bytes,
                       size_t size);

/* --- news --- */

void news_tie(struct gossip *g, uint32_t slot); /* along the ties, soon */
void news_beat(struct gossip *g, uint32_t slot, uint8_t rounds);
void news_final(struct gossip *g);

/* --- peers --- */

/* To be said whenever a frame for a peer or its end may have become due: nobody else is looked at. */
void peer_stir(struct gossip *g, const struct peer *peer);
void peers_stir(struct gossip *g);

void peer_bar(struct gossip *g, struct peer *peer); /* its key, for a while, and drops it */
void due_owe(struct due *due, uint32_t slot);
void due_want(struct due *due, uint32_t slot);
void peer_greeted(struct gossip *g, struct peer *peer, uint32_t slot);
uint32_t peers_bound(const struct gossip *g, uint32_t found[GOSSIP_PEERS_MAX]);
void peers_keep(struct gossip *g);      /* the housekeeping */
bool is_silent(const struct gossip *g); /* nobody is heard: it is probably we who are cut off */

/* Bucket's hash over what its slots hold. */
uint64_t bucket_digest(struct gossip *g, enum table table, uint32_t bucket);
void entry_write(const struct gossip *g, const struct slot *slot, enum table table,
                 uint8_t out[ENTRY_SIZE]);

#endif
