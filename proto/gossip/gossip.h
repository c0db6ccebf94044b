/* The state of gossip: what one agent knows of all others (GOSSIP.md). Records and peers in, frames
 * out; no sockets, no clock (time is given), no entropy (a seed is given). The daemon and the simulator run it.
 *
 *                 gossip_peer_up/down   gossip_receive   gossip_tick        gossip_own
 *                          |                  |               |                  |
 *     sockets  ------------+------------------+---------------+                  +---- the agent
 *        ^                                    v
 *        |      one slot a validator: the record of the highest rank, or a proof against it
 *        |                                    |
 *        +---- gossip_next_send, _next_dial, _next_drop           gossip_record, gossip_opinion ---> the agent
 *
 * Terms
 *   member     a validator of the chain's recent sets, with its account: gossip_allow(). Nobody else is heard.
 *   rank       (serial of the binding, void, sequence) in this order; a slot keeps what ranks highest.
 *   void       two different records of one rank prove that their author equivocates. Both are kept as the
 *              proof and ignored; it is void until the membership forgets it, or its account signs a new binding.
 *   tie        a connection along which both ends push. Each agent chooses GOSSIP_TIES by chance, more while it has not
 *              GOSSIP_TIED with those that others have chosen, and tells whom it has chosen. Seeds, which everybody knows, are
 *              chosen only when there is nobody else.
 *   news       what is pushed: along the ties within GOSSIP_HOLD_MS, but not to who has shown it meanwhile; then to
 *              GOSSIP_FANOUT random peers a beat, for GOSSIP_ROUNDS beats.
 *   quiet      a record that differs from its predecessor in the blocks that it has seen only. It is not pushed; digests carry it.
 *   stranger   a connection whose CURVE key has not yet been bound by a HELLO. Nothing else of it is heard.
 *   level      two agents whose digests are equal.
 *   final      what a record says for good of an upgrade (statement.h), its author's or its readers' later words aside.
 *
 * Repair. Every two seconds or so an agent sends one peer 64 hashes, one for each range of addresses. The peer
 * answers with the ranks in those that differ (or that they are level); what is newer on one side is asked for,
 * what is newer on the other side is sent. An agent that hears nobody asks five times as often, so one that was
 * cut off is level soon after the cut ends, and one that finds a difference asks again at once.
 *
 * What is final. Mostly the newest records say it themselves. Where one does not, because its author has taken something
 * back, has bound new keys, or has said STALLED and then seen a block, the earlier record is kept as well, in a second
 * table with digests, lists and records of its own. A change of it goes along the ties as a digest, since most of the others
 * know the same already. A record there gives way only to one that says more for good, so each author can fill its place
 * 128 times at most in an upgrade, and an honest one's is empty again when its newest record has caught up.
 *
 * Worked example, 100 agents: each has 6 ties or a few more, so all are reached in three or four hops of some 10 ms.
 * Nearly every tie carries the record once: 4 frames an agent, and 3 of the beats. With 20 % of the frames lost one
 * agent in 40,000 does not hear of it along its ties; beats and digests are for that one, and for who is tied to
 * enemies.
 *
 * Peers. Up to GOSSIP_MESH other agents everybody is connected with everybody: of two agents that can both be
 * dialled the one with the lower address dials, the other after a while. Above, each dials members at random until
 * it has GOSSIP_PARTIAL connections, those that came in counted too, and replaces one of them every minute; who
 * cannot be dialled dials more, and hears as much. Seeds are never forgotten: they are dialled until they answer,
 * also when no record names them. A peer is answered on the connection on
 * which it came, so an agent that nobody can dial takes part fully. A hidden agent dials all its seeds and no one
 * else, since whomever it dials learns its address.
 *
 * Whom to believe. Signed records are all that is ever taken over, so a peer can only withhold. A frame that no
 * honest peer sends (malformed, forged, too long) ends the connection and bars its CURVE key for a minute; frames
 * of a later version are answered with what we speak. Frames, bytes, connections, and new versions of one
 * record have rates; what exceeds them is dropped and repaired later.
 *
 * Memory: all of it is taken by gossip_create(), gossip_allow() and gossip_pool_create(), but for records
 * (one allocation each, RECORD_MAX and some 300 bytes at most). Whatever arrives, n members and p peers take no
 * more than
 *
 *     fixed              48 KB
 *     n * 2 records      the newest and the one before it, or the two of a proof; a third that is final, in an upgrade
 *     n * 180 bytes      slots, and the index of the records
 *     p * (300 + n / 2)  peers_max peers: what each is owed and is to be asked for, one bit a member and table
 *
 * With a shared pool one copy of a record serves all instances, verified once: 1,000 instances of 1,000
 * members take some 170 MB. No queue of frames is kept: what is owed is a bit, its frame is made when
 * it can be sent, and holds what is newest then. So a slow reader costs nothing.
 *
 *   G1 a slot's rank never falls while its member stays allowed.
 *   G2 nothing of a stranger changes a slot, and no slot changes without a verified signature.
 *   G3 own records go up in sequence, also over a lost journal (time-based) and a clock that steps back.
 *   G4 every frame given to gossip_receive() leaves at most one bounded answer behind.
 */
#ifndef STAGGER_PROTO_GOSSIP_H
#define STAGGER_PROTO_GOSSIP_H

#include "coord/coord.h"
#include "coord/roll.h"
#include "proto/gossip/record.h"
#include "proto/gossip/statement.h"

#define GOSSIP_VERSION 1
#define GOSSIP_FRAME_MAX 32768 /* longer frames are refused unread */
#define GOSSIP_MEMBERS_MAX VIEW_VALIDATORS_MAX
#define GOSSIP_PEERS_MAX 256 /* of config.peers_max */
#define GOSSIP_PEERS_DEFAULT 128
#define GOSSIP_PEER_NONE UINT32_MAX
#define GOSSIP_STRANGERS 32 /* connections without a binding */
#define GOSSIP_SEEDS_MAX 16
#define GOSSIP_MESH 64    /* other agents up to which everybody knows everybody */
#define GOSSIP_PARTIAL 24 /* connections that each sees to above that */
#define GOSSIP_TIES 3
#define GOSSIP_TIED 6
#define GOSSIP_HOLD_MS 15
#define GOSSIP_FANOUT 1
#define GOSSIP_ROUNDS 3
#define GOSSIP_BEAT_MS 300 /* jittered by half of it either way, as all beats are */
#define GOSSIP_DIGEST_MS 2000
#define GOSSIP_HEAD_MS 30000    /* a record whose head alone has changed is made no more often */
#define GOSSIP_REFRESH_MS 60000 /* a record is made anew when nothing has changed */
#define GOSSIP_FRESH_MS 300000  /* a record that is older has no opinion of heads */

struct gossip;

/* Verified records, one copy each, that instances of one chain in one process share. Not for threads. */
struct gossip_pool;
struct gossip_pool *gossip_pool_create(const struct record_network *network); /* NULL: memory */
void gossip_pool_destroy(struct gossip_pool **pool); /* after all instances that use it */

struct gossip_seed {
    char endpoint[RECORD_ENDPOINT_MAX + 1];
    uint8_t curve[RECORD_KEY_SIZE];
};

struct gossip_config {
    struct record_network network;
    uint32_t charter;
    struct record_binding binding;     /* ours, signed by our account */
    uint8_t identity[RECORD_KEY_SIZE]; /* the seed that signs our records */
    uint64_t sequence;                 /* highest that we know to have used, 0 after a loss */
    const struct gossip_seed *seeds;   /* copied */
    uint32_t seed_count;
    uint64_t random_seed;
    struct gossip_pool *pool;   /* NULL: one of its own; else of the same network */
    uint32_t peers_max;         /* 0: GOSSIP_PEERS_DEFAULT */
    int64_t beat_ms, digest_ms; /* 0: the defaults above */
};

struct gossip_member {
    uint8_t address[ADDRESS_SIZE];         /* consensus address */
    uint8_t account[ACCOUNT_ADDRESS_SIZE]; /* of the account that owns the validator */
};

/* NULL with a fault when the binding is not ours (identity, signature), a seed is malformed or memory is
 * short. Everything in the configuration is copied, the pool aside. */
struct gossip *gossip_create(const struct gossip_config *config, struct instant now,
                             struct fault *fault);
void gossip_destroy(struct gossip **gossip);

/* Who may be heard from now on: the validators of the sets of the last M blocks, ourselves among them. Records
 * of those who are gone, or whose account has changed, are forgotten and their connections dropped. False when
 * there are more than GOSSIP_MEMBERS_MAX or memory is short; then nothing has changed. */
MUST_CHECK bool gossip_allow(struct gossip *gossip, const struct gossip_member *members,
                             uint32_t count, struct instant now);

/* --- our own record --- */

enum gossip_own { GOSSIP_OWN_SAME, GOSSIP_OWN_QUIET, GOSSIP_OWN_NEWS, GOSSIP_OWN_FAILED };

/* Makes a new version of our record when the fields (binding, sequence and quiet aside) have changed, or when it
 * is time to: to be called at every change, with every block and at least every GOSSIP_REFRESH_MS. *sequence is
 * then the number used, which the caller should store: it is at least one more than any that we used or that
 * was heard of us, and at least `now`. GOSSIP_OWN_FAILED with a fault when a field is out of bounds, or we are no
 * member: then nothing is said. */
enum gossip_own gossip_own(struct gossip *gossip, const struct record *fields, struct instant now,
                           uint64_t *sequence, struct fault *fault);

/* Whether somebody else writes records with our identity key: our record is void, or a version that we do not
 * know was heard. The second is what a restart without a journal looks like, and heals by itself. */
enum gossip_double { GOSSIP_DOUBLE_NO, GOSSIP_DOUBLE_HEARD, GOSSIP_DOUBLE_VOID };
enum gossip_double gossip_double(const struct gossip *gossip);

/* --- an upgrade --- */

/* The plan whose statements count from now on, NULL: none; to be said before connections are made, when the agent knows it
 * already. What was final in another one is forgotten. */
void gossip_follow(struct gossip *gossip, const uint8_t plan[HASH_SIZE]);

/* LADDER_PERSIST with `keep`: who says STALLED in this attempt has said so for good. To be called in the same turn as the
 * step, before records change; what is final is then in gossip_entry(), for the journal. */
void gossip_keep(struct gossip *gossip, uint32_t attempt);

/* A final record from the journal, checked as if a peer had sent it. False: it is none, or not of this plan. */
MUST_CHECK bool gossip_recall(struct gossip *gossip, uint32_t standing, const uint8_t *bytes,
                              size_t size);

/* All that is known, into the roll. Of voice i the address is at the beginning of the entry i of `who`, each of `size` bytes.
 * `own` is as in statement_count_words(). */
void gossip_roll(const struct gossip *gossip, const void *who, size_t size,
                 const struct statement *own, struct roll *roll);

/* --- connections --- */

/* What the transport's authentication should do with a key: only a bound key is known to be a member's. */
enum gossip_admission { GOSSIP_BOUND, GOSSIP_STRANGER, GOSSIP_BARRED };
enum gossip_admission gossip_admits(const struct gossip *gossip,
                                    const uint8_t curve[RECORD_KEY_SIZE], struct instant now);

/* A connection with the holder of this CURVE key (which the transport has proven): one that came in, with its first
 * frame, or one that we dial, as soon as dialling begins. Returns the peer's number, which is the caller's until
 * gossip_peer_down(), or GOSSIP_PEER_NONE: refused, close it. */
uint32_t gossip_peer_up(struct gossip *gossip, const uint8_t curve[RECORD_KEY_SIZE], bool outbound,
                        struct instant now);
void gossip_peer_down(struct gossip *gossip, uint32_t peer, struct instant now);

void gossip_receive(struct gossip *gossip, uint32_t peer, const uint8_t *bytes, size_t size,
                    struct instant now);
void gossip_tick(struct gossip *gossip, struct instant now);

/* The next instant at which gossip_tick() has something to do. */
struct instant gossip_deadline(const struct gossip *gossip);

/* Whether news is held until the next tick or a later one: frames that come until then may be read just before it. They are
 * pushed as soon, and who has shown the news meanwhile is not sent it. */
bool gossip_gathers(const struct gossip *gossip);

/* Says whether this agent is hidden from now on. It is not at first. */
void gossip_set_hidden(struct gossip *gossip, bool is_hidden);

/* What is to be done now; to be asked after each of the calls above until it returns false. A frame that cannot
 * be sent at once is to be thrown away: what it said is said again. */
MUST_CHECK bool gossip_next_send(struct gossip *gossip, uint32_t *peer,
                                 uint8_t frame[GOSSIP_FRAME_MAX], size_t *size);
MUST_CHECK bool gossip_next_dial(struct gossip *gossip, struct gossip_seed *dial);
/* then gossip_peer_down() */
MUST_CHECK bool gossip_next_drop(struct gossip *gossip, uint32_t *peer);

/* --- questions --- */

/* Index of a member, VALIDATOR_NONE; indices change with gossip_allow(). */
uint32_t gossip_find(const struct gossip *gossip, const uint8_t address[ADDRESS_SIZE]);
uint32_t gossip_count(const struct gossip *gossip);

struct gossip_entry {
    const uint8_t *address;
    bool known;                    /* it has a record, perhaps a void one */
    bool is_void;                  /* proven to equivocate */
    int64_t heard_ms;              /* since this version came */
    const uint8_t *record, *other; /* bytes of the record, or of both of the proof; borrowed */
    size_t record_size, other_size;
    const uint8_t *final; /* an earlier record that says more for good, NULL: none */
    size_t final_size;
    uint32_t standing; /* so much of it counts */
};
struct gossip_entry gossip_entry(const struct gossip *gossip, uint32_t member);

/* The member's record, decoded; false when there is none or it is void. */
MUST_CHECK bool gossip_record(const struct gossip *gossip, uint32_t member, struct record *record);

/* What the others say, for EVENT_PEERS. hash_at() gives our own node's hash at a height, false when it knows
 * none; NULL leaves conflicts out. Heads and conflicts are those of fresh records; failures and members out of
 * our domain are counted however old they are, since a host that is down says nothing new. */
struct coord_peers gossip_opinion(const struct gossip *gossip,
                                  bool (*hash_at)(void *context, struct height height,
                                                  uint8_t hash[HASH_SIZE]),
                                  void *context);

struct gossip_peer {
    bool outbound, bound;
    const uint8_t *validator; /* of a bound peer, borrowed */
    uint32_t charter;         /* as its HELLO said */
    int64_t silent_ms;        /* since its last frame */
};
MUST_CHECK bool gossip_peer(const struct gossip *gossip, uint32_t peer, struct gossip_peer *about);

/* Counters since the start; records_* are outcomes of records that arrived. */
struct gossip_stats {
    uint64_t frames_in, frames_out, bytes_in, bytes_out;
    /* over the rate; barred; other version or chain */
    uint64_t frames_limited, frames_bad, frames_foreign;
    uint64_t records_new, records_old, records_stranger, records_limited, records_forged;
    uint64_t verified;     /* signatures that had to be checked */
    uint64_t proofs;       /* equivocations, found or heard */
    uint32_t peers, bound; /* now */
    uint32_t members, known, voids;
    int64_t silent_ms; /* since any bound peer was heard */
    bool is_hidden;
    uint32_t seeds_bound; /* among `bound`; 0 while no one is heard */
};
struct gossip_stats gossip_stats(const struct gossip *gossip);

#endif
