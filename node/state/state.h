/* The agent's state: one struct that holds the state of each of its parts, and nothing else.
 *
 *     self      this validator's identity               state/self.c
 *     role      whether the node should validate        agent/role.c
 *     follow    blocks into the view and the journal    agent/blocks.c, agent/blind.c
 *     turn      the core, and its transactions          agent/step.c, agent/send.c
 *     owner     the requests, and the node's next step  agent/owner.c, state/record.c
 *     node      what the driver does and sees           agent/runtime.c
 *     look      the fresh look after a stall            agent/look.c
 *     vitals    the one picture of the node             vitals/writer.h
 *     guard     what keeps the validator safe           guard/guard.h
 *     excuses   why evidence can be missing             alarm/excuses.h
 *     alarm     what the operator is told of that       status/alarm.h
 *     group     the operator's other nodes              group/group.h
 *     queries   periodic queries of the chain           agent/chain.c
 *     peers     gossip                                  agent/peers.c
 *     upgrade   the work for an upgrade plan            upgrade/upgrade.h
 *     log       the log, the clock                      state/log.c
 *
 * Each part writes only its own state. The exception is the upgrade, which sets follow.halted and
 * node.awaits_upgrade so that the other parts need not know the reason. Any part can read any
 * state. state/queries.c answers the questions that several parts have, and the functions that all
 * can call are at the end of this file. Calls go downward from agent.c, which runs each part. A
 * part calls upward only through `callbacks`. */
#ifndef STAGGER_NODE_STATE_STATE_H
#define STAGGER_NODE_STATE_STATE_H

#include "coord/arming.h"
#include "coord/change.h"
#include "coord/owner.h"
#include "coord/snapshot.h"
#include "coord/stop.h"
#include "coord/vitals_read.h"
#include "node/backup/held_room.h"
#include "node/base/identity.h"
#include "node/base/wake.h"
#include "node/chain/chain.h"
#include "coord/boundary.h"
#include "node/feed/feed.h"
#include "node/home/binary_check.h"
#include "node/journal/journal.h"
#include "node/problem/advice.h"
#include "node/state/config.h"
#include "node/base/errand.h"
#include "node/runtime/runtime.h"
#include "node/runtime/node_progress.h"
#include "proto/gossip/gossip.h"
#include "proto/base/shown.h"
#include "node/state/alarm_state.h"
#include "node/state/guard_state.h"
#include "node/state/look.h"
#include "node/state/writer_state.h"
#include "node/base/shell.h"

#define AGENT_LOG_LINES_MAX 256 /* log lines kept for the key `said` */
#define AGENT_LOG_REPEATS_MAX 8 /* of one sentence among them, while the node is down */
#define AGENT_TX_MAX 4096       /* bytes; the agent's own take a few hundred */
#define AGENT_WARNED_MAX 16

struct agent;

/* --- this validator's identity --- */

struct agent_self {
    bool known; /* false until the chain or agent.json has given it */
    char chain_id[CHAIN_ID_MAX];
    char before[CHAIN_ID_MAX];     /* the chain id before the last upgrade; "": none */
    char configured[CHAIN_ID_MAX]; /* chain.id at that time, which can be older still */
    uint8_t account[ACCOUNT_ADDRESS_SIZE];
    uint8_t validator[ADDRESS_SIZE];
    char moniker[80];
    struct signer *signer;
    bool is_follower;       /* the node is not a validator (role.h); `validator` is all zero */
    bool has_seen_namesake; /* a validator with a follower's moniker has signed elsewhere */
    /* `validator` in hex as it was before the role first changed; "": it has not. */
    char journal_name[2 * ADDRESS_SIZE + 1];
};

/* Why a follower's node should probably be a validator. */
enum role_doubt {
    DOUBT_NONE,
    DOUBT_SETTING,
    DOUBT_HAS_SIGNED,
    DOUBT_REMOTE_SIGNER,
    DOUBT_NAMESAKE
};

/* What is watched of a follower. Times are from zclock_mono(). */
struct agent_role {
    enum role_doubt doubt;
    int64_t checked_ms;
    uint8_t searched[ADDRESS_SIZE]; /* the key for which the staking module was asked last */
    int64_t searched_ms;
    uint64_t ticket;
    int64_t turn_ms; /* since when its turn has lasted; 0: there is none */
};

/* --- blocks --- */

/* How far the agent has come since its start. */
enum agent_stage {
    AGENT_CONNECTING, /* the chain has not answered yet, or not with all that is needed */
    AGENT_READING,    /* blocks are read */
    AGENT_RUNNING,    /* the core runs */
};

struct agent_follow {
    enum agent_stage stage;
    struct wake *again;            /* the timer for retrying what failed */
    bool ready;                    /* the feed's range has been read */
    bool has_history;              /* the journal can give back the blocks */
    struct view *blind;            /* an empty view for the core while no blocks can be read */
    struct boundaries *boundaries; /* the feed's; NULL where validators can be paused */
    int64_t unheard_ms;            /* zclock_mono() since when the core has had no blocks */
    int64_t read_ms;               /* when the latest block of the range was read; 0: none */
    int64_t ready_ms;              /* since when it follows the chain, after that */
    int64_t block_seen_ms;         /* when the latest block came while following; 0: none */
    int64_t all_read_ms;           /* when it last knew of no block that it had not read */
    int64_t clock_off_ms;          /* this host's clock minus the chain's, beyond block times */
    int64_t clock_odd_ms;          /* the same by the latest block alone, if that is too much */
    bool is_clock_known;           /* blocks have shown whether this host's clock is right */
    /* The chain has halted as planned, so neither this node nor its peers are at fault. */
    bool halted;
    /* Earlier blocks were read as headers alone, and the view takes them for signed by all. */
    struct height signatures_from;
    struct height own_tx;  /* the latest block, if it has an own transaction without a result */
    uint64_t blind_ticket; /* of a chain_compare() in progress */
    int64_t blind_asked_ms;
    uint64_t records_ticket;
    int64_t records_asked_ms;
};

/* --- turns --- */

/* What has kept a request from its turn in an open draw (status/draw_wait.h). */
enum draw_obstacle {
    HELD_BY_QUEUE,
    HELD_BY_CLOCK,
    HELD_BY_AWAY,     /* others are down */
    HELD_BY_THIN,     /* commits have little more than two thirds */
    HELD_BY_HEAVY,    /* this validator's power */
    HELD_BY_UNSIGNED, /* the quarter's commits lack it */
    HELD_BY_LATE,     /* the boundary's block came after the permit's end */
    HELD_BY_PACE,
    HELD_BY_COUNT,
};

struct draw_wait {
    int64_t held_ms;
    int64_t block_ms;      /* zclock_mono() of the latest block that counted for it, or 0 */
    struct height weighed; /* the latest boundary among: */
    uint32_t weights[HELD_BY_COUNT];
    /* These are only shown. Each is of the latest draw with its obstacle. */
    int64_t clock_ms;
    double signed_percent, away_percent;
};

struct agent_turn {
    struct draw_wait draw_wait;
    bool started; /* EVENT_START has been given */

    bool stepping; /* within coord_step() and its effects */
    bool hasty;    /* the next block might need an immediate reaction */
    struct coord_policy policy;
    struct wake *wake;            /* at coord_deadline()'s instant */
    struct coord_effect unsent;   /* a SEND that waits for the journal; PERSIST: none */
    char reason[200];             /* the operator's reason for the current pause */
    int64_t asked_ms;             /* zclock_mono() of the operator's latest request for work */
    int64_t obeyed_ms;            /* the same of the latest one that was not refused */
    char until_boot[BOOT_ID_MAX]; /* the boot id whose end finishes the pause; "": none */
    struct {                      /* as owner.json has them, for a journal that is lost or left */
        bool is_in_maintenance, is_held;
        bool is_returning; /* the validator is out of the set, or about to be, and is to return */
        bool stops_node;   /* the requested maintenance is one of `pause --stop` */
        int64_t expected_ms;
    } kept;
};

/* The transaction that is in flight. */
struct agent_send {
    uint64_t ticket; /* of a chain_submit() in progress */
    int64_t sent_ms; /* zclock_mono() of its beginning */
    enum tx_kind kind;
    struct height timeout; /* as the core knows it */
    struct tx_request request;
    uint8_t consensus_key[ED25519_KEY_SIZE]; /* which DCL's join repeats */
    struct chain_sent flight;                /* as last stored; size 0: nothing. Its bytes follow */
    uint8_t flight_bytes[AGENT_TX_MAX];
    char trouble[FAULT_MAX]; /* why the latest one failed; "" if it succeeded */
    struct height opens;     /* the node accepts none before this block; HEIGHT_NONE: no limit */
};

/* --- periodic queries of the chain --- */

struct agent_queries {
    uint64_t self_ticket, plan_ticket;
    bool self_again;
    bool self_wanted; /* the core waits for it; otherwise it gets only changes */
    int64_t self_wanted_ms, self_asked_ms; /* zclock_mono(), as all of these */
    int64_t node_asked_ms;                 /* of a query that is not answered yet; 0: none */
    int64_t plan_asked_ms;
    bool has_read_plan;
    char plan_name[sizeof(struct query_plan){0}
                       .name]; /* of the scheduled one at the latest answer */
    int64_t plan_changed_ms;   /* when an answer last had a different plan from the one before it */
};

/* --- the node --- */

/* The latest restart without a turn (agent/restart.h). */
struct node_restart {
    uint64_t height;                /* the latest block before its START */
    char failure[RUNTIME_TEXT_MAX]; /* of one of its steps; "": none */
    int64_t failed_ms;   /* zclock_mono() at the end of its latest START, if that failed */
    int64_t up_ms;       /* since when the node is seen to run after that, or 0 */
    bool is_for_setting; /* which makes it planned work, until the node is back */
};

/* What the agent's latest checks have found against the node's next start (agent/precheck.h). */
struct start_findings {
    char of_host[2 * FAULT_MAX]; /* it holds for any version; "": nothing */
    struct fault of_binary;      /* it holds for the installed version */
    /* These are parts of those two, for the fields of a problem. */
    char host_cause[2 * FAULT_MAX];      /* `of_host` without the command for its repair */
    struct shell_line host_repair;       /* that command; it can be empty */
    char binary_error[BINARY_ERROR_MAX]; /* the binary's words, if it refuses the settings; or "" */
    bool can_be_repaired; /* a hook or script runs before the start, so neither is a proof */
    bool holds_turn;      /* the requested restart or patch waits for the repair */
    int64_t checked_ms, all_checked_ms; /* zclock_mono() of the latest check, and of a full one */
    uint64_t binary;                    /* identifies the file that was tried last */
};

/* What backups and versions hold on a disk that is filling up (backup/held_room.h). */
struct held_room {
    struct backup_run *run;
    int64_t looked_ms; /* zclock_mono() from which the pause until the next look counts */
    dev_t disk;
    struct room_advice advice;
};

/* What the agent knows of a snapshot's folders and its request (agent/snapshot.h). */
struct node_snapshot {
    bool is_being_requested;     /* the core is getting it, and the requests lack it so far */
    struct stop_verdict verdict; /* on its stop */
    enum snapshot_stage stage;   /* at the latest look; it stays during the removal */
    int64_t looked_ms;
    struct backup_run *removal;
    int lock; /* during the removal */
    /* These are of the latest removal. */
    struct room_advice room;
    struct fault failure;
};

/* The restart for an announced height that needs no turn (agent/arming.h). All zero: none is due. */
struct node_arming {
    uint64_t height;
    int64_t since_ms; /* zclock_mono() since when the node needs a restart for it */
    enum arming_moment moment;
    struct stop_verdict verdict;
};

struct agent_node {
    struct node_arming arming;
    struct held_room held_room;
    struct node_snapshot snapshot;
    struct start_findings findings;
    struct wake *decision; /* for agent_decide() */
    struct node_restart restart;
    bool awaits_upgrade;  /* one at a height is due, has failed here, or has not succeeded yet */
    uint32_t saved_flags; /* of owner.json */
    struct runtime_facts facts;
    char kept[RUNTIME_KEPT_MAX], text[RUNTIME_TEXT_MAX];
    char failure[RUNTIME_TEXT_MAX]; /* of the latest failed step, for the gossip record */
    char cause[RUNTIME_TEXT_MAX];   /* the failure that made the agent roll back */
    char trouble[RUNTIME_TEXT_MAX]; /* why it is down, "" when it is not */
    int percent;
    enum coord_step_kind step; /* the step in progress */
    int64_t step_ms;           /* zclock_mono() since when */
    uint32_t untold_exits;     /* of which the core has yet to hear */
    bool halted;               /* its own settings have stopped it */
    bool fails;                /* a binary that it needs fails, and is being retried */
    /* The version of an upgrade that this node has missed; "": none. */
    char missed[RUNTIME_TARGET_MAX];
    /* Since when this sentry lacks the link to its validator that it had before its turn; or 0. */
    int64_t unlinked_ms;
    /* the group's member, from 1, that has given the requested version up; 0: none */
    uint32_t held_back_by;
    /* zclock_mono() of a successful STOP, while it is checked that the node is down; 0: none. */
    int64_t stopped_ms;
    int64_t killed_ms; /* the same of its latest kill as a second signer, while it still runs */
    struct boot_bar *boot_bar; /* guard/boot_bar.h */
    struct services *services; /* the other services that a plan lists: runtime/services.h */
    /* Set while a STOP waits for the next permit because its hook took too long; otherwise 0. */
    int64_t lapsed_ms;
    bool is_stop_withdrawn; /* by the last look of the step in progress */
    /* A STOP waits for the block with this validator's last signature, or for `wake`. */
    bool held;
    struct wake *wake;
    uint64_t early_blocks; /* blocks for which its start is delayed; 0: no delay */
    struct {               /* the latest count of those, even after the delay has run out */
        uint64_t blocks;
        int64_t since_ms; /* zclock_mono() */
    } early_wait;
    struct {                  /* an upgrade at an agreed height (upgrade/agreed.h); 0: none */
        uint64_t height;      /* at which the node is to halt */
        uint64_t written;     /* the halt-height that the agent has put into app.toml */
        uint64_t restart_by;  /* before which it needs a restart, to be armed or disarmed */
        bool is_start_unsafe; /* it might have halted there unseen */
        bool has_halted;      /* there, and the new version is not installed yet */
        bool fears_restarts;  /* it might halt, and a restart could then take it past the height */
    } agreed;
};

/* --- the log and the status --- */

/* One line of the log. */
struct agent_log_line {
    struct instant at;
    uint64_t height;
    enum coord_level level;
    char text[RUNTIME_TEXT_MAX];
};

struct agent_log {
    struct agent_log_line lines[AGENT_LOG_LINES_MAX]; /* a ring */
    uint64_t line_count;
    char waiting_for[FAULT_MAX]; /* a sentence with a remedy; "" when it runs and all is well */
    bool progresses;             /* `waiting_for` reports normal progress, not a problem */
    /* The latest problem in `waiting_for`, and since when one has kept returning; 0: none has. */
    char trouble[FAULT_MAX];
    struct advice trouble_step; /* if there is one, `trouble` has only the cause */
    int64_t trouble_ms, trouble_since_ms;
    uint32_t kept_aside;               /* the records that could not be read (damage.h) */
    char notify_trouble[FAULT_MAX];    /* which receiver accepts no messages, and why; "": none */
    char host_trouble[FAULT_MAX];      /* why this host is not rebooted; "": no reason */
    uint32_t urgent;                   /* is incremented when something must be reported at once */
    uint32_t urgent_seen;              /* `urgent` at the latest check for notifications */
    int64_t notified_ms;               /* zclock_mono() of that check */
    uint32_t warned[AGENT_WARNED_MAX]; /* text_gist() of the warnings in the log, a ring */
    uint32_t warned_count;
    int64_t warned_ms;     /* zclock_mono() of the latest check for warnings */
    int64_t clock_base_ms; /* agent_clock() minus zclock_mono() */
    bool journal_unsynced; /* journal_sync() has failed, and is retried each second */
    uint64_t die_at; /* for tests: agent_mark_crash_point() calls left until the kill; 0: never */
};

/* --- this instance of the agent, which a new one can replace within the process --- */

struct agent_instance {
    struct wake *beat;
    bool restarts;  /* a new agent replaces this one at once, in this process */
    bool forgets;   /* the new one starts without this journal and agent.json */
    bool suspended; /* no turn starts and no block is read until it is replaced */
    bool told_ready;
    char notified[200]; /* the latest STATUS= */
};

/* The callbacks into the upper layer, set by agent.c. One that returns false with a fault could not
 * start its work. */
struct agent_callbacks {
    void (*step)(struct agent *agent, struct coord_event *event); /* agent_event() */
    void (*changed)(struct agent *agent);                         /* agent_changed() */
    void (*block)(struct agent *agent);                           /* the feed's view has one more */

    /* Returns whether this stagger command would be accepted if it were run now. */
    bool (*accepts)(const struct agent *agent, const struct shell_line *command);

    /* Tells the owner of the node what a part wants of it (coord/owner.h). */
    void (*ask)(struct agent *agent, enum owner_cause cause, enum owner_goal goal);
    /* Ends the owner's step in progress, if the driver has no part in it. */
    void (*ended)(struct agent *agent, bool ok, const char *text);
    /* Requests a turn that installs this version, or with "" only restarts the node. `plan` is the
     * fingerprint of the plan that asks, or 0. */
    bool (*turn)(struct agent *agent, enum request_owner owner, uint64_t plan, const char *version,
                 struct fault *fault);
    /* Withdraws the owner's request, and cancels its turn unless another one waits for it too. */
    void (*withdraw)(struct agent *agent, enum request_owner owner);
    /* starts gossip, even if no chain answers */
    bool (*talk)(struct agent *agent, struct fault *fault);
    void (*announce)(struct agent *agent); /* the gossip record has changed */
    void (*rest)(struct agent *agent);     /* stops turns and blocks until the agent is replaced */
};

struct agent {
    const struct settings *settings;
    zloop_t *loop;
    struct agent_config config;
    struct agent_callbacks callbacks;
    struct agent_instance instance;
    struct agent_log log;
    struct agent_self self;
    struct agent_role role;

    struct rpc *rpc; /* endpoint 0 is this validator's node */
    struct chain *chain;
    struct agent_queries queries;
    struct journal *journal;    /* NULL before it could be opened */
    struct journal_found found; /* its pointers are no longer valid */
    struct feed *feed;
    struct agent_follow follow;

    struct charter charter;
    struct coord core;
    struct agent_turn turn;
    struct owner_record owner;
    struct agent_send send;
    struct alerts *alerts; /* notify/alerts.h; NULL: none are watched */

    struct runtime *runtime;
    struct agent_node node;
    struct vitals vitals;
    struct vitals_writer writer;
    struct look look;
    struct guard_state guard; /* guard/guard.h */
    struct agent_excuses excuses;
    struct agent_alarm alarm;
    struct upgrade *upgrade;   /* upgrade/upgrade.h */
    struct agent_group *group; /* group/group.h; NULL: the node is in none */
    struct gossip *gossip;     /* NULL: off, or not yet */
    struct agent_peers *peers;
    struct rollcall *rollcall; /* rollcall/rollcall.h: who is back during a halt */

    struct agent_desk *desk; /* agent/desk.h: the operators' pending requests */
    struct agent_host *host; /* agent/host.h: requests to reboot this host */
    struct web *web;         /* NULL: no listener is configured */
    struct agent_page *page;
    struct recorder *recorder;       /* agent/recorder.h: the events */
    struct open_alerts *open_alerts; /* notify/open_alerts.h */
    struct message_queue *messages;  /* notify/queue.h; NULL: no receiver is configured */
    struct concern_memory *concerns; /* status/concern.h */
};

/* Returns the folder of the agent's files. */
static inline const char *agent_dir(const struct agent *agent)
{
    return settings_text(agent->settings, SETTING_AGENT_DIR);
}

/* Returns whether the node is known not to be a validator (role.h). */
static inline bool agent_is_follower(const struct agent *agent)
{
    return agent->self.is_follower;
}

/* --- log.c: the log, the clock, and syncing the journal --- */

/* Returns the current Unix time. */
struct instant agent_now(void);
/* Returns the core's clock: the Unix time of the agent's start plus the monotonic time since, so
 * that it does not jump when the system clock is set. */
struct instant agent_clock(const struct agent *agent);
/* Returns the core's view of the chain, which is empty while no blocks can be read, or NULL if
 * there is none yet. */
const struct view *agent_view(const struct agent *agent);

/* Passes one event to the core and carries out its effects. It does nothing before EVENT_START. */
void agent_event(struct agent *agent, struct coord_event *event);
/* Announces that the agent's status has changed: updates waiting commands, notifications and
 * systemd's status line. */
void agent_changed(struct agent *agent);
/* Asks for this agent to be replaced by a new one at once, in this process. */
void agent_request_restart(struct agent *agent);

/* Logs a sentence for the operator, and keeps it for the key `said`. */
__attribute__((format(printf, 3, 4))) void agent_say(struct agent *agent, enum coord_level level,
                                                     const char *format, ...);
/* Does the same for a sentence about the upgrade of this name, which is put in front of it. The
 * name is NULL if the sentence has it already. */
__attribute__((format(printf, 4, 5))) void agent_say_of_upgrade(struct agent *agent,
                                                                enum coord_level level,
                                                                const char *name,
                                                                const char *format, ...);
/* Sets what keeps the agent from working, or "" for nothing. It is logged when it changes. */
__attribute__((format(printf, 2, 3))) void agent_wait_for(struct agent *agent, const char *format,
                                                          ...);

/* Does the same for a trouble that the operator ends with this step. */
void agent_wait_for_step(struct agent *agent, const char *cause, struct advice step);

/* Does what agent_wait_for() does, for the normal progress of a start. */
__attribute__((format(printf, 2, 3))) void agent_report_progress(struct agent *agent,
                                                                 const char *format, ...);

/* Returns for how long a problem has kept the agent from working, even if it has made some progress
 * between the tries; or 0. */
int64_t agent_measure_trouble_ms(const struct agent *agent);

/* Starts a child process on the agent's loop, with the agent's rights. Its output goes to the file
 * `output` in agent.dir. The file config.mark, which identifies the process after a crash, is kept
 * there too. */
MUST_CHECK struct errand *agent_start_child(struct agent *agent, struct errand_config config,
                                            const char *output, struct fault *fault);
/* Makes the journal durable. A failure is logged once, and agent_sync_beat() retries it each
 * second. */
MUST_CHECK bool agent_sync(struct agent *agent);
/* Marks a crash point for tests: with $STAGGER_TEST_DIE_AT=N, the N-th call kills the process with
 * SIGKILL. */
void agent_mark_crash_point(struct agent *agent);

/* --- queries.c: questions that several parts have --- */

/* Returns what is known from queries of the chain. It is empty before there is a connection. */
const struct chain_facts *agent_facts(const struct agent *agent);
/* Returns whether the chain has an open proposal about an upgrade. */
bool agent_is_upgrade_in_vote(const struct agent *agent);
/* Returns whether the core runs and the view has the latest block. */
bool agent_is_ready(const struct agent *agent);
/* Returns whether the feed or the node shows a block that the agent has not read. It needs a feed. */
bool agent_has_unread_blocks(const struct agent *agent);
/* Returns whether the agent follows the chain's blocks and waits for nothing. */
bool agent_is_following(const struct agent *agent);
/* Returns the current epoch's draw, which decides who in the queue may pause. Returns NULL before
 * the first draw, or if the agent is not ready. */
const struct draw *agent_draw(const struct agent *agent);
/* Returns whether this validator is in the set of the next block. It needs agent_is_ready(). */
bool agent_in_set(const struct agent *agent);
/* Returns whether the validator's turn has reached the work on its node (COORD_OFFLINE). On an
 * ordinary Cosmos SDK chain, where it stays in the set, this is false while the agent is still
 * stopping the node. */
bool agent_is_away(const struct agent *agent);
/* Returns whether a node that reports this consensus address signs for this validator. An all-zero
 * address, from a node that reports no status, counts too. A follower's node can have any. */
bool agent_is_own_validator(const struct agent *agent, const uint8_t address[ADDRESS_SIZE]);
/* Returns the core's stored state of turns, or the journal's before the core has started. Returns
 * NULL if there is neither. */
const struct coord_memory *agent_find_turn_memory(const struct agent *agent);
/* Returns whether the node should be running, which it should unless a turn has taken it down. */
bool agent_node_is_wanted(const struct agent *agent);
/* Returns whether the node should be running now. It need not during an upgrade's halt, nor while a
 * turn or a maintenance has it down, unless that turn has failed to start it again. */
bool agent_node_is_meant_to_run(const struct agent *agent);
/* Returns whether the node is stopped for manual work, according to the core, or to the journal if
 * the core has not started. */
bool agent_is_in_maintenance(const struct agent *agent);
/* Returns whether a turn has failed to start the node, and will try again. */
bool agent_turn_cannot_start(const struct agent *agent);
/* Returns whether the node is starting, or its driver or such a turn will start it again. */
bool agent_node_is_between_starts(const struct agent *agent);
/* Returns whether nothing is requested or in progress: no turn, maintenance or restart. */
bool agent_is_idle(const struct agent *agent);
/* Returns whether an upgrade is stopping, changing or starting the node, or an attempt has it. */
bool agent_upgrade_has_node(const struct agent *agent);
/* Returns whether an upgrade has the node, or the node has yet to finish one at a height. */
bool agent_node_is_upgrading(const struct agent *agent);
/* Returns whether the node is upgrading, or the chain has halted for an upgrade. */
bool agent_node_or_chain_is_upgrading(const struct agent *agent);
/* Returns whether an upgrade can work on the node now: it should be running, and no step or
 * maintenance is in progress or waits. */
bool agent_node_is_free(const struct agent *agent);

/* Returns how many more blocks the validator can miss before the chain jails it: INT64_MAX for no
 * limit, or -1 if that is not known yet. */
int64_t agent_misses_left(const struct agent *agent);
/* Returns the time until the chain jails the validator if it signs nothing from now on: INT64_MAX
 * for never, or 0 if that is not known. */
int64_t agent_tolerated_downtime_ms(const struct agent *agent);

/* --- queries.c: the chain's time and block interval --- */

/* Sets the timer to fire at an instant of agent_clock(), or stops it for INSTANT_NEVER. */
void agent_wake_at(const struct agent *agent, struct wake *wake, struct instant at);
/* Returns the chain's current time: that of the latest block plus the time since it was seen. */
struct instant agent_chain_time(const struct agent *agent);
/* Returns the median time between the latest blocks, or 0 if it is not known. */
int64_t agent_block_ms(const struct agent *agent);
/* Returns the time between two blocks: the measured median, or what the signing state shows while
 * no blocks can be read. Before either is known, it is the setting charter.block_time. */
int64_t agent_pace_ms(const struct agent *agent);
/* Returns the first block of the app version that the validators have signalled, or 0. */
uint64_t agent_find_signalled_height(const struct agent *agent);
/* Returns how long no block has come, if that is longer than `least_ms` and than is normal for this
 * chain. Otherwise it returns 0. */
int64_t agent_silent_ms(const struct agent *agent, int64_t least_ms);
/* The chain counts as stopped after this long without a block. A validator that does not sign does
 * not propose either, so even a fast chain waits whenever that one should propose. */
#define HALTED_MS 30000
/* Returns the longest time between two of the view's blocks, apart from a few slow ones, or -1 if
 * it has too few. */
int64_t agent_measure_usual_gap_ms(const struct agent *agent);
/* Returns whether that time is short. Most applications change their state in every block, which
 * forces the next one whatever config.toml says. */
bool agent_has_regular_blocks(const struct agent *agent);
/* Returns whether the chain produces blocks only when there are transactions. */
bool agent_may_idle(const struct agent *agent);
/* Returns the longest time without a block that is normal on such a chain, or 0 on any other.
 * Without blocks, that follows from the kind of chain and the node's config.toml. */
int64_t agent_get_idle_gap_ms(const struct agent *agent);

/* --- record.c --- */

/* Reads owner.json. What is missing or damaged there is left out. */
void agent_load_record(struct agent *agent);
/* Writes owner.json if it has changed. After a failure the next call tries again. */
void agent_save_record(struct agent *agent);

/* --- self.c --- */

/* agent.json stores the validator's identity, so that a later start can open the journal before
 * the chain answers.
 *
 *     {"version":1,"chain_id":"localnet-1","account":"<40 hex digits>","validator":"<40 hex digits>"}
 *
 * After an upgrade to a new chain id it also has "before", the old id, and "configured", the id
 * in the settings, which can be older still. "follower", "namesake" and "journal" are there only
 * if the members of struct agent_self for a follower are set. */
MUST_CHECK bool agent_file_read(struct agent *agent, struct fault *fault); /* fills self.known */
/* Writes the validator's identity to agent.json. */
MUST_CHECK bool agent_file_write(struct agent *agent, struct fault *fault);
/* Removes agent.json. */
MUST_CHECK bool agent_file_remove(struct agent *agent, struct fault *fault);
/* Writes the owner name of this validator's journal on the given chain into `owner`, and returns
 * it. */
const char *agent_owner(const struct agent *agent, const char *chain_id,
                        char owner[JOURNAL_OWNER_MAX]);
/* Moves this validator's journal for the given chain aside, if there is one. */
MUST_CHECK bool agent_journal_leave(const struct agent *agent, const char *chain_id,
                                    struct fault *fault);
/* Records in agent.json that the agent belongs to this chain from its next start, and no longer
 * uses the previous journal. */
MUST_CHECK bool agent_file_renew(struct agent *agent, const char *chain_id, struct fault *fault);

#endif
