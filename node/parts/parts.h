/* The agent as its parts see it: one struct that holds them, and nothing else.
 *
 *     self      who we are                              parts/self.c
 *     follow    blocks into the view and the journal    agent/blocks.c, agent/blind.c
 *     turn      the core, and its transactions          agent/step.c, agent/send.c
 *     node      our node, and who has it                agent/runtime.c
 * guard     what keeps the validator safe           guard/guard.h
 *     asks      what the chain is asked now and then    agent/chain.c
 *     peers     gossip                                  agent/peers.c
 *     upgrade   whatever a plan wants                   upgrade/upgrade.h
 *     voice     the log, the clock                      parts/voice.c
 *
 * Each part writes its own state only, but for the upgrade: what it makes of the chain and of our node stands where others look for it
 * (follow.halted, node.holder), and they need not know why it is so. Who needs to know may read; what several ask is answered by
 * parts/state.c; what every part may call stands at the end.
 * Calls go down: agent.c stands above all, and lets each part have its turn. What a part has to say to those above it
 * goes through `ways`.
 */
#ifndef STAGGER_NODE_PARTS_PARTS_H
#define STAGGER_NODE_PARTS_PARTS_H

#include "coord/change.h"
#include "node/base/identity.h"
#include "node/base/wake.h"
#include "node/chain/chain.h"
#include "coord/boundary.h"
#include "node/feed/feed.h"
#include "node/journal/journal.h"
#include "node/parts/config.h"
#include "node/runtime/errand.h"
#include "node/runtime/runtime.h"
#include "node/runtime/works.h"
#include "proto/gossip/gossip.h"
#include "proto/base/shown.h"
#include "node/parts/guarded.h"
#include "node/base/shell.h"

#define AGENT_SAID_MAX 256 /* sentences kept for `explain` */
#define AGENT_TX_MAX 4096  /* bytes; ours are a few hundred */
#define AGENT_WARNED_MAX 16

struct agent;

/* --- who we are --- */

struct agent_self {
    bool known; /* false before the chain or agent.json has told */
    char chain_id[CHAIN_ID_MAX];
    char before[CHAIN_ID_MAX];     /* the chain that an upgrade has made ours from; "": none */
    char configured[CHAIN_ID_MAX]; /* what the settings called it then, maybe after an older one */
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    uint8_t validator[ADDRESS_SIZE];
    char moniker[80];
    struct signer *signer;
};

/* --- blocks --- */

/* How far the agent has come since its start. */
enum agent_stage {
    AGENT_CONNECTING, /* the chain has not answered yet, or not with what we need */
    AGENT_READING,    /* blocks are read */
    AGENT_RUNNING,    /* the core runs */
};

struct agent_follow {
    enum agent_stage stage;
    struct wake *again;            /* what failed is tried again */
    bool ready;                    /* the feed's range has been read */
    bool has_history;              /* the journal can give back the blocks */
    struct view *blind;            /* the core runs without blocks, on this view that has none */
    struct boundaries *boundaries; /* the feed's; NULL where validators can be paused */
    int64_t unheard_ms;            /* zclock_mono() since when no core sees blocks */
    int64_t read_ms;               /* of the latest block of the range, 0: none */
    int64_t ready_ms;              /* since when it follows the chain, after that */
    int64_t block_seen_ms;         /* of the latest block that came while we followed, 0: none */
    int64_t clock_off_ms; /* our clock less the chain's, if block times do not explain it */
    bool clock_odd;       /* the latest block alone says that a clock is off */
    /* The chain makes no blocks, as planned: neither our node nor its peers are to blame. */
    bool halted;
    struct height own_tx; /* the latest block, if it has a transaction of ours without its result */
    uint64_t blind_ticket; /* chain_compare() under way */
    int64_t blind_asked_ms;
    uint64_t records_ticket;
    int64_t records_asked_ms;
};

/* --- turns --- */

struct agent_turn {
    bool started; /* EVENT_START has been given */

    bool stepping; /* within coord_step() and its effects */
    bool hasty;    /* a block may matter at once */
    struct coord_policy policy;
    struct wake *wake;            /* at coord_deadline()'s instant */
    struct coord_effect unsent;   /* a SEND that waits for the journal; PERSIST: none */
    char reason[200];             /* the operator's, of the present pause */
    int64_t asked_ms;             /* zclock_mono() when the operator has asked for work last */
    char until_boot[BOOT_ID_MAX]; /* of the host, that it is to end with, "": of itself not */
};

/* The transaction that is on its way. */
struct agent_send {
    uint64_t ticket; /* chain_submit() under way */
    int64_t sent_ms; /* zclock_mono() of its beginning */
    enum tx_kind kind;
    struct height timeout; /* as the core knows it */
    struct tx_request request;
    uint8_t consensus_key[ED25519_KEY_SIZE]; /* which DCL's join repeats */
    struct chain_sent flight; /* what was last kept of it, size 0: nothing; its bytes: */
    uint8_t flight_bytes[AGENT_TX_MAX];
    char trouble[FAULT_MAX]; /* what became of the latest one, "" when it went well */
    struct height opens;     /* our node takes none before this block; HEIGHT_NONE: it takes them */
};

/* --- what the chain is asked now and then --- */

struct agent_asks {
    uint64_t self_ticket, plan_ticket;
    bool self_again;
    bool self_wanted; /* by the core; otherwise it hears of it only when it has changed */
    int64_t self_wanted_ms, self_asked_ms; /* zclock_mono(), as all of these */
    struct height node_since; /* what our node showed first after its start, HEIGHT_NONE: not yet */
    int64_t node_started_ms;  /* of that start, 0: before ours */
    int64_t node_asked_ms;    /* of a question that is not yet answered, 0: none */
    int64_t plan_asked_ms;
};

/* --- our node --- */

/* Who has it. Only that one starts, stops or changes it. */
enum node_holder {
    HELD_BY_TURN, /* the core, or the operator behind a pause; between turns it is kept running */
    HELD_FOR_UPGRADE, /* a program that a height asks for has failed here, and is tried again soon */
    HELD_BY_UPGRADE,  /* an upgrade's steps are in progress */
};

struct agent_node {
    enum node_holder holder;
    struct runtime_facts facts;
    char kept[RUNTIME_KEPT_MAX], text[RUNTIME_TEXT_MAX];
    char failure[RUNTIME_TEXT_MAX]; /* of the latest step that failed, for our record */
    char cause[RUNTIME_TEXT_MAX];   /* likewise, for which the previous version is restored */
    char trouble[RUNTIME_TEXT_MAX]; /* why it is down, "" when it is not */
    int percent;
    enum coord_step_kind step;         /* under way, */
    int64_t step_ms;                   /* zclock_mono() since when */
    enum coord_step_kind waits;        /* a turn's, until an upgrade is over */
    uint64_t falls;                    /* of runtime_falls(), that the core has heard of */
    bool answered;                     /* to the latest look */
    enum coord_step_kind carried_step; /* what the runtime does for `step`: guard_begin_step() */
    bool halted;                       /* its own settings have stopped it */
    bool fails; /* a program that it cannot do without, and which is tried again */
    /* The version with which the others go on without it, "": none. */
    char missed[RUNTIME_TARGET_MAX];
    int64_t gone_ms; /* since when it is meant to answer and does not, 0: it does */
    int64_t
        stopped_ms; /* zclock_mono() of a STOP that went well, while it is seen whether the node is silent; 0: none */
    struct services *services; /* what a plan names beside it: runtime/services.h */
    int64_t
        lapsed_ms; /* a STOP waits for the next permit, since its hook took longer; 0: it does not */
    /* A STOP is held back for the block that holds our last signature, or until: */
    bool held;
    struct wake *wake;
    uint64_t early_blocks; /* which it is kept from starting for, 0: it is not; */
    int64_t early_end_ms;  /* zclock_mono() until when, if none of them comes */
};

/* --- what is said --- */

struct agent_said {
    struct instant at;
    uint64_t height;
    enum coord_level level;
    char text[RUNTIME_TEXT_MAX];
};

struct agent_voice {
    struct agent_said said[AGENT_SAID_MAX]; /* a ring */
    uint64_t said_count;
    char waiting_for[FAULT_MAX];  /* a sentence with a remedy; "" when it runs and all is well */
    bool progresses;              /* it says how far a good beginning is */
    int64_t waits_ms;             /* zclock_mono() of its latest change */
    char unheard[FAULT_MAX];      /* who takes no messages, and why; "" for nobody */
    char host_trouble[FAULT_MAX]; /* why this host is not booted, "" for nothing */
    uint32_t urgent; /* grows when something has to be told at once, or would never be; */
    uint32_t told;   /* as it was at the latest look at what to tell, */
    int64_t told_ms; /* and zclock_mono() then */
    uint32_t warned[AGENT_WARNED_MAX]; /* text_gist() of the warnings in the log, a ring */
    uint32_t warned_count;
    int64_t warned_ms;     /* zclock_mono() of the latest look at them */
    int64_t clock_base_ms; /* less zclock_mono(): agent_clock() */
    bool unwritten;        /* journal_sync() has failed: again each second, then the core is told */
    uint64_t die_at;       /* a hook for tests: at which agent_point() from now on, 0: never */
};

/* --- life --- */

struct agent_life {
    struct wake *beat;
    bool anew;    /* another agent follows at once, in this process, */
    bool forgets; /* without the journal and agent.json of this one */
    bool rests;   /* no turn begins and no chain is read until another agent follows */
    bool told_ready;
    char notified[200]; /* the latest STATUS= */
};

/* What an upgrade asks of our node. */
struct node_step {
    enum coord_step_kind kind;
    const char *version; /* to be installed, or to run behind the step */
    bool plain;          /* it is known to have no command `pre-upgrade` */
    bool back;           /* it is the one of before */
};

/* The ways upward, set by agent.c. False with a fault: it cannot be begun. */
struct agent_ways {
    void (*step)(struct agent *agent, struct coord_event *event); /* agent_event() */
    void (*changed)(struct agent *agent);                         /* agent_changed() */
    void (*block)(struct agent *agent);                           /* the feed's view has one more */

    /* Whether this command of stagger's would be obeyed if it were typed now. */
    bool (*accepts)(const struct agent *agent, const struct shell_line *command);

    /* for upgrades; upgrade_ended() tells how the node's step went */
    bool (*node)(struct agent *agent, const struct node_step *step, struct fault *fault);
    /* A reboot that installs this version; NULL: it is wanted no more. */
    bool (*turn)(struct agent *agent, const char *version, struct fault *fault);
    bool (*talk)(struct agent *agent, struct fault *fault); /* also where no chain answers */
    void (*announce)(struct agent *agent);                  /* our record has changed */
    void (*rest)(struct agent *agent); /* no turns and blocks until the agent begins anew */
};

struct agent {
    const struct settings *settings;
    zloop_t *loop;
    struct agent_config config;
    struct agent_ways ways;
    struct agent_life life;
    struct agent_voice voice;
    struct agent_self self;

    struct rpc *rpc; /* endpoint 0 is our node */
    struct chain *chain;
    struct agent_asks asks;
    struct journal *journal;    /* NULL before it could be opened */
    struct journal_found found; /* its pointers are void by now */
    struct feed *feed;
    struct agent_follow follow;

    struct charter charter;
    struct coord core;
    struct agent_turn turn;
    struct agent_send send;
    struct alerts *alerts; /* surface/alerts.h; NULL: none keeps us from anything */

    struct runtime *runtime;
    struct agent_node node;
    struct guarded guard;    /* guard/guard.h */
    struct upgrade *upgrade; /* upgrade/upgrade.h */
    struct gossip *gossip;   /* NULL: off, or not yet */
    struct agent_peers *peers;

    struct agent_desk *desk; /* agent/desk.h: who waits for what */
    struct agent_host *host; /* agent/host.h: who wants to boot this host */
    struct web *web;         /* NULL: nobody listens */
    struct agent_page *page;
    struct messages *messages;       /* surface/messages.h; NULL: nobody is told anything */
    struct concern_memory *concerns; /* stand/concern.h */
};

/* Where it keeps its files. */
static inline const char *agent_dir(const struct agent *agent)
{
    return settings_text(agent->settings, SETTING_AGENT_DIR);
}

/* --- voice.c: the log, the clock, the journal made durable --- */

struct instant agent_now(void); /* Unix time */
/* The core's clock: Unix time as it was when we started, and then without the jumps of a clock that is set. */
struct instant agent_clock(const struct agent *agent);
const struct view *agent_view(const struct agent *agent); /* NULL before there is one */

/* The ways upward: one event through the core, its effects carried out (nothing before EVENT_START); and something that others can
 * see has changed. */
void agent_event(struct agent *agent, struct coord_event *event);
void agent_changed(struct agent *agent);
/* Another agent follows at once, in this process. */
void agent_anew(struct agent *agent);

/* A sentence for the operator: log, `explain`. */
__attribute__((format(printf, 3, 4))) void agent_say(struct agent *agent, enum coord_level level,
                                                     const char *format, ...);
/* What stands between us and work, "" for nothing; said once when it changes. */
__attribute__((format(printf, 2, 3))) void agent_wait_for(struct agent *agent, const char *format,
                                                          ...);

/* The same, where that is how far a good beginning has come. */
__attribute__((format(printf, 2, 3))) void agent_progress(struct agent *agent, const char *format,
                                                          ...);

/* A program of ours beside the loop, which is filled in. What it prints goes to this file of agent.dir, where its mark is too. */
MUST_CHECK struct errand *agent_errand(struct agent *agent, struct errand_config config,
                                       const char *output, struct fault *fault);
/* journal_sync(), tried again each second if it fails: agent_sync_beat(). */
MUST_CHECK bool agent_sync(struct agent *agent);
/* A hook for tests, $STAGGER_TEST_DIE_AT=N: at the N-th of these points the process dies as by kill -9. */
void agent_point(struct agent *agent);

/* --- state.c: questions that several parts have --- */

/* What the chain has told, and how the feed sees our node; all zero before there is either. */
const struct chain_facts *agent_facts(const struct agent *agent);
const struct feed_own *agent_own(const struct agent *agent);
/* The core runs, and the view knows the core's head. */
bool agent_is_ready(const struct agent *agent);
bool agent_follows(const struct agent *agent);            /* the chain, and nothing is waited for */
const struct draw *agent_draw(const struct agent *agent); /* the present one; NULL: none */
bool agent_in_set(const struct agent *agent);             /* V(head + 1); needs agent_is_ready() */
/* In a turn, and its node may be worked on: where nobody can be paused it is stopped by now, or its operator's to stop. */
bool agent_is_away(const struct agent *agent);
/* Whether the node that shows this address signs for us. One that tells no status shows none. */
bool agent_is_ours(const struct agent *agent, const uint8_t address[ADDRESS_SIZE]);
/* It is meant to run, as far as anybody knows: a turn may have taken it down. */
bool agent_node_is_wanted(const struct agent *agent);
/* It is stopped for work by hand, by the core or by the journal that the core will start from. */
bool agent_is_in_maintenance(const struct agent *agent);
/* A turn has failed to start it, and will try again. */
bool agent_turn_cannot_start(const struct agent *agent);
/* It is wanted, and nobody is at work with it. */
bool agent_node_is_free(const struct agent *agent);

/* How many blocks it may still miss before the chain jails it; INT64_MAX: any number, -1: nobody has told yet. */
int64_t agent_misses_left(const struct agent *agent);

/* The chain's time and its rhythm. */

/* When a core wants to be called again, by agent_clock(); INSTANT_NEVER: not by itself. */
void agent_wake_at(const struct agent *agent, struct wake *wake, struct instant at);
struct instant agent_chain_time(const struct agent *agent); /* the chain's clock, now */
int64_t agent_block_ms(const struct agent *agent);          /* 0: unknown */
int64_t agent_pace_ms(const struct agent *agent); /* the charter's before two blocks are known */
/* How long no block has come, if that is longer than `least_ms` and than this chain's rhythm explains; 0: it goes on. */
int64_t agent_silent_ms(const struct agent *agent, int64_t least_ms);
/* From when on that is a halt. A validator that signs nothing proposes nothing either, so that a fast chain waits each time its turn
 * comes. */
#define HALTED_MS 30000
/* The chain makes blocks only when there are transactions. */
bool agent_may_idle(const struct agent *agent);

/* --- self.c --- */

/* Who we are, in agent.json: so that a later start can open the journal before the chain answers.
 *
 *     {"version":1,"chain_id":"localnet-1","account":"<40 hex digits>","validator":"<40 hex digits>"}
 *
 * and, behind an upgrade with a new chain id, "before": the old one, and "configured": what the settings say, which may be older still.
 */
MUST_CHECK bool agent_file_read(struct agent *agent, struct fault *fault); /* fills self.known */
MUST_CHECK bool agent_file_write(struct agent *agent, struct fault *fault);
MUST_CHECK bool agent_file_remove(struct agent *agent, struct fault *fault);
/* Whose journal it is, while we are on this chain; returns it. */
const char *agent_owner(const struct agent *agent, const char *chain_id,
                        char owner[JOURNAL_OWNER_MAX]);
/* That journal is put aside, if there is one. */
MUST_CHECK bool agent_journal_leave(const struct agent *agent, const char *chain_id,
                                    struct fault *fault);
/* We belong to this chain from the next start on; the journal of before is no longer ours. */
MUST_CHECK bool agent_file_renew(struct agent *agent, const char *chain_id, struct fault *fault);

#endif
