/* A simulated network in the middle of an upgrade: hosts that run the real state machine, nodes
 * that sign, gossip and liars.
 *
 *     ladder_step() -- effects --> host: journal, work under way, node
 *          ^                                     |
 *          +------------- events ----------------+        votes of all nodes --> blocks of each attempt
 *
 * Nothing happens by itself. A test picks one of the possible actions, and after each the world
 * checks these invariants:
 *
 *     one-verdict    no attempt has both the block that proves it and a certificate against it
 *     one-proven     no two attempts have the block that proves them
 *     one-block      no two attempts have a block of one height under one chain id
 *     signs-once     nobody honest signs twice for one chain id, height and round
 *     data-kept      the data of the halt are there when an attempt is made from them
 *     durable-first  PERSIST is the first effect, and a node starts only when the journal knows its attempt
 *     legal-memory   the journal holds what it would take back
 *
 * A node signs the block after its latest one if its signing state allows it, and uses the
 * attempt's number as the round. Liars sign anything, and tell anyone anything.
 *
 * The world is a plain value. It can be copied, and after world_settle() a copy is independent.
 */
#ifndef STAGGER_TESTS_UPGRADE_WORLD_H
#define STAGGER_TESTS_UPGRADE_WORLD_H

#include "coord/upgrade.h"

#ifndef HOSTS_MAX
#define HOSTS_MAX 10
#endif
#define ATTEMPTS_SEEN 12 /* attempts whose blocks are tracked */
#define TRIAL_MAX 8
#define LAST_BLOCK 100 /* s */
#define DUE_MS 7000    /* the header time of the block before s */

struct world_setup {
    enum ladder_kind kind;
    uint32_t count, liars; /* the last `liars` validators lie */
    uint32_t trial;
    /* The first validators have no agent: their nodes run, and no one stops them. */
    uint32_t without_agent;
    uint32_t blind;       /* the next ones have a remote signer */
    int64_t enrolment_ms; /* as the plan specifies it; 0: it does not */
    uint64_t works;       /* bit k: the binary of attempt k makes blocks */
};

struct host {
    struct ladder ladder;
    struct ladder_memory journal;
    struct roll_voice kept[HOSTS_MAX]; /* statements in the journal */
    struct roll_voice voices[HOSTS_MAX];
    bool noted; /* the journal holds a memory */
    /* Work that the agent has requested, and that is not done yet. */
    bool stop, read, build, launch;
    struct ladder_effect order; /* the latest BUILD or LAUNCH */
    /* The state of the node. */
    bool up, boots; /* boots: a reboot of the host starts it */
    bool copy;      /* a copy of the data of the halt exists */
    uint32_t data;  /* the attempt that its data are for */
    struct height head, first;
    struct ladder_signed file; /* the signing state, of the chain id that the data are for */
    bool new_id;
};

struct world {
    const struct world_setup *setup;
    bool by_time; /* the plan specifies a time and no height; kept by world_plan() */
    struct ladder_policy policy;
    /* Every agent's clock between two actions. It advances only if a test moves it. */
    struct instant now;
    struct host hosts[HOSTS_MAX];
    /* Bit masks of the signers, by attempt and position in the trial. */
    uint32_t votes[ATTEMPTS_SEEN][TRIAL_MAX + 2];
    uint32_t crashes, lies; /* counted so far */
    /* A proving block was signed while an agent was stopping, had left, or was half a trial
     * behind. */
    bool late;
    const char *broken, *detail; /* the first violated invariant */
};

enum world_act {
    ACT_WORK,   /* a host does what its agent has requested */
    ACT_VOTE,   /* a node signs the next block */
    ACT_BLOCK,  /* a node gets the next block, with signatures of liars if need be */
    ACT_GOSSIP, /* `from` tells `who` all that it knows */
    ACT_LIE,    /* liar `from` tells `who` something: `what` */
    ACT_TIME,   /* much time passes for one agent */
    ACT_CRASH,  /* a host goes down and comes back */
    ACT_FORGET, /* the same, and its journal is lost */
    ACT_GIVE_UP,
    ACT_COUNT,
};

enum world_lie { LIE_STALLED, LIE_LEFT, LIE_RUNS, LIE_PROVEN, LIE_BARRED, LIE_COUNT };

struct world_action {
    enum world_act act;
    uint32_t who, from, what;
};
#define ACTIONS_MAX 256

/* Passes an event to one agent and applies its effects. An event without a time gets the
 * world's. */
void world_step(struct world *world, uint32_t who, struct ladder_event event);

/* Resets the world: every node has halted at the same block, and the agents have just seen that. */
void world_plan(struct world *world, const struct world_setup *setup);

/* Like world_plan(), and then lets all agents agree on, build and launch attempt 0, as far as
 * that needs no waiting. */
void world_begin(struct world *world, const struct world_setup *setup);

/* Lists the actions that are possible now. Returns how many there are. */
uint32_t world_actions(const struct world *world, struct world_action actions[ACTIONS_MAX]);
/* Carries out one action, and checks the invariants. */
void world_act(struct world *world, const struct world_action *action);

/* Plays to the end without faults or lies. Returns whether all honest agents reach one proven
 * attempt. */
bool world_drain(struct world *world);

/* Lets one host do the next thing that its agent has requested. Returns whether there was one. */
bool world_work(struct world *world, uint32_t who);
/* Lets every agent hear every other one. */
void world_gossip(struct world *world);
/* Lets every working node sign, and get the blocks that have a quorum. Returns whether any did. */
bool world_blocks(struct world *world);

/* Normalizes instants and counters, of which only the order matters here, so that equivalent
 * worlds are equal. */
void world_settle(struct world *world);

/* Returns the number of honest validators, which come first. */
uint32_t world_honest(const struct world *world);
/* Returns whether this block of an attempt has a quorum, if the liars sign too. */
bool world_committed(const struct world *world, uint32_t attempt, uint64_t place);
/* Returns whether this node's next block has a quorum already, without further signatures of
 * liars. */
bool world_signed(const struct world *world, uint32_t who);
/* Prints the action and every host's state on one line. */
void world_tell(const struct world *world, const struct world_action *action);

#endif
