/* What the files of the demo share. Nobody else includes this.
 *
 *     demo.c            the command; from one phase to the next, and the end
 *     demo/options.c    the command line
 *     demo/place.c      the directory: nodes' trees, agents' settings
 *     demo/child.c      processes: started, followed, ended to the last one
 *     demo/watch.c      what can be seen: blocks, nodes
 *     demo/judge.c      what the blocks say (demo/judge.h)
 *     demo/table.c      the table in a terminal, or lines
 *     demo/upgrade.c    --upgrade: two upgrades for which the chain stops
 *     demo/emergency.c  --emergency: an upgrade at an agreed height, with its roll call
 *     demo/page.c       the page that tells the story while it runs
 *     demo/end.c        the summary and the saved page
 *
 *     DIR/net/            the devnet's own directory
 *     DIR/agent/N/        agent.conf, log, what the agent keeps
 *     DIR/net/node/N/     the node's home, with its programs in cosmovisor/{genesis,upgrades/v2}/bin/node
 */
#ifndef STAGGER_SIM_DEMO_INTERNAL_H
#define STAGGER_SIM_DEMO_INTERNAL_H

#include "sim/demo/judge.h"
#include "sim/devnet/app/store.h"
#include "sim/devnet/internal.h"

#define DEMO_VALIDATORS_MIN 4 /* fewer have no budget at all */
#define DEMO_VALIDATORS_MAX 40
#define DEMO_VERSION_NEW "v2"
#define DEMO_DOING_MAX 96
#define DEMO_HEADLINE_MAX 160
#define DEMO_UPGRADES 2   /* with --upgrade, one after the other */
#define DEMO_CHAINS_MAX 8 /* that nodes have been on */

enum demo_option {
    DEMO_CHAIN,
    DEMO_VALIDATORS,
    DEMO_BLOCK_TIME,
    DEMO_REBOOT,
    DEMO_CRASH,
    DEMO_UPGRADE,
    DEMO_EMERGENCY,
    DEMO_DIR,
    DEMO_KEEP,
    DEMO_HTML,
    DEMO_HELP,
    DEMO_OPTION_COUNT,
};

struct demo_options {
    bool given[DEMO_OPTION_COUNT];
    uint64_t number[DEMO_OPTION_COUNT]; /* durations in ms */
    const char *text[DEMO_OPTION_COUNT];
};

MUST_CHECK bool demo_options_read(int argc, char **argv, struct demo_options *options,
                                  struct fault *fault);
void demo_usage(FILE *out);

/* --- processes --- */

struct demo_child {
    pid_t pid; /* 0: none; stays once it has ended */
    bool runs;
    int status; /* waitpid()'s, once it has ended */
    char log[DEVNET_PATH_MAX];
};

/* Takes away what is meant for other agents of this machine. */
void demo_environment_clean(void);

/* Starts this program with these words behind its name, in a session of its own; what it says goes to the log. */
MUST_CHECK bool demo_child_start(struct demo_child *child, char *const *words, const char *log,
                                 struct fault *fault);

/* Until a child ended, a signal for us came (demo->signal), or so long. */
struct demo;
void demo_wait(struct demo *demo, int64_t timeout_ms);

/* Ends the children first, in order, then whatever of theirs is left: nothing runs when this returns. */
void demo_children_end(struct demo *demo);

/* --- the demo --- */

enum demo_phase {
    DEMO_BEGINNING,
    DEMO_NETWORK,    /* the chain process is starting */
    DEMO_AGENTS,     /* agents start their nodes; until everybody signs */
    DEMO_ASKING,     /* each agent is told to reboot its node */
    DEMO_TURNS,      /* they go, and come back */
    DEMO_CRASHING,   /* with --crash, before the turns: a host is down, which no block shows yet */
    DEMO_CRASHED,    /* the blocks show that, and the next refuses */
    DEMO_RECOVERING, /* that host boots, and the next takes its turn */
    DEMO_AGREEING,   /* with --emergency: each agent arms its node in a turn */
    DEMO_CALLING,    /* the chain has halted, and the missing operators are called */
    DEMO_VOTING,     /* with --upgrade: a plan is submitted and voted upon */
    DEMO_CROSSING,   /* its time comes, and the network is on another chain, or back */
    DEMO_OVER,
};

struct demo_node { /* of one validator, as one sees it from outside */
    struct demo_child agent, key, ask;
    int64_t ask_again_ms;             /* monotonic */
    bool asked;                       /* its agent has taken the order */
    pid_t pid;                        /* of the node; 0: it is down */
    char version[DEVNET_VERSION_MAX]; /* that it shows; "": not asked yet */
    int64_t height;                   /* likewise; 0 */
    int64_t down_ms;                  /* Unix: since when it is down */
    char said[DEMO_DOING_MAX];        /* in the lines, last */
    const char *crossing;             /* with --upgrade: how far it is; static, NULL */
    bool has_crashed;                 /* with --crash: it has not signed since */
    bool has_failed; /* with --upgrade: the plan's version has exited at its start */
};

struct demo_chain { /* with --upgrade: one of those that followed each other */
    uint8_t name[HASH_SIZE];
    struct devnet_dir view;
    struct store *store;
    int64_t first, head; /* 0: no block yet */
    bool halted;         /* its last block is stored and was never executed */
};

extern const struct demo_plan { /* what each of them is */
    const char *version, *old_id, *new_id, *title;
} demo_plans[DEMO_UPGRADES];

struct demo_upgrade {
    int64_t begun_ms, due_s; /* monotonic; Unix */
    bool submitted;
    uint32_t closed_votes; /* that have ended before enough votes were in */
    uint32_t failed_nodes; /* on which its version has exited at its start */
    uint32_t from, to;     /* of demo->chains: where it began, where the latest of the nodes went */
    /* the latest is kept also when it is no point of the picture */
    struct report_stage *stages, stage;
    uint32_t stage_count, stage_room;
};

struct demo_emergency {
    int64_t height; /* that is agreed; 0: not yet */
    bool has_binary[DEMO_VALIDATORS_MAX];
    struct demo_child onlooker; /* `stagger upgrade status --watch` */
    long read_bytes;            /* of its output */
    json_t *roll_call;          /* its latest; NULL: that has no sums */
    int64_t call_ms;            /* monotonic: when the next operator answers; 0: none is called */
    uint32_t calls;
    uint32_t resumed_with; /* validators that had the binary at the first block after the halt */
};

struct demo_crash {
    struct demo_child status;     /* `stagger status --json` */
    int64_t asked_at, refused_at; /* blocks; 0: not yet */
    char refusal[FAULT_MAX];      /* in the agent's words */
    bool is_refusal_printed;
    json_t *verdict; /* the latest of the validator that is asked first, until its turn comes */
};

struct demo_page {
    struct MHD_Daemon *daemon;
    uint32_t stream_count;
    json_t *event;             /* a string: the latest state, as a stream sends it */
    json_t *events, *findings; /* arrays of what the terminal has been told */
    json_t *saved, *result;    /* NULL: not yet */
};

struct demo_row { /* of a validator, in the table and on the page */
    bool is_out;
    const char *version;
    char doing[DEMO_DOING_MAX];
};

struct demo {
    struct demo_options options;
    uint32_t count;
    enum demo_phase phase, phase_said;
    char *dir;          /* absolute */
    bool remove;        /* at the end */
    uint16_t base_port; /* nodes, the agents' gossip, an agent's live page, the demo's */
    struct charter charter;

    int signals; /* signalfd */
    int signal;  /* that ended us; 0 */
    bool failed;
    struct fault fault; /* why it has failed, or has run out of time */

    struct demo_child devnet;
    struct devnet_dir net;
    bool net_open;
    struct store *store;
    struct judge *judge;
    struct demo_node nodes[DEMO_VALIDATORS_MAX];
    struct demo_crash crash;
    struct demo_page page;
    struct demo_emergency emergency;
    struct demo_chain chains[DEMO_CHAINS_MAX];
    struct demo_upgrade upgrades[DEMO_UPGRADES];
    uint32_t chain_count, upgrade; /* the one that is under way */
    uint32_t proposals;            /* that were submitted; the latest has this id */
    char said[DEMO_DOING_MAX];     /* of it, in the lines */
    struct report_bar *downs;      /* times in which a node was down */
    uint32_t down_count, down_room;

    int64_t start_ms, limit_ms; /* monotonic */
    int64_t said_ms;            /* monotonic: when the latest line was printed */
    bool terminal;
    uint32_t lines; /* of the table that stands in the terminal */
};

bool demo_fail(struct demo *demo); /* with demo->fault; returns false */

/* Runs a command for this validator's agent, again and again until it succeeds once: then true, until node->asked is taken back.
 * The words end with NULL. */
bool demo_order(struct demo *demo, uint32_t validator, const char *const *words);

/* Lets each agent take a new order. The result of one that is still running is ignored. */
void demo_forget_orders(struct demo *demo);

/* Starts this validator's agent. Returns false if the demo has failed by that. */
bool demo_start_agent(struct demo *demo, uint32_t validator);

/* --- crash.c --- */

uint32_t demo_crash_get_victim(const struct demo *demo);
void demo_crash_begin(struct demo *demo);         /* into DEMO_CRASHING */
void demo_crash_await_miss(struct demo *demo);    /* into DEMO_CRASHED */
void demo_crash_await_refusal(struct demo *demo); /* into DEMO_RECOVERING */
void demo_crash_await_turn(struct demo *demo);    /* into DEMO_ASKING */
/* Returns the validator's part in the crash and the refusal, or NULL if it has none now. */
const char *demo_crash_describe_node(const struct demo *demo, uint32_t validator);
/* Returns whether the next validator has refused, and paused only after the first was back. */
bool demo_crash_was_refused(const struct demo *demo);
void demo_crash_print_finding(const struct demo *demo);
/* Writes the refusal for the page. Returns `text`, or NULL if no agent has refused. */
const char *demo_crash_tell_refusal(const struct demo *demo, char text[2 * FAULT_MAX]);

/* --- upgrade.c --- */

/* Returns for how many seconds the vote on a plan is open. */
int64_t demo_upgrade_get_vote_s(const struct demo *demo);
bool demo_upgrade_begin(struct demo *demo); /* the next one: into DEMO_VOTING */
void demo_upgrade_vote(struct demo *demo);
void demo_upgrade_cross(struct demo *demo); /* into DEMO_OVER behind the last one */
void demo_upgrade_set_hurry(struct demo *demo, bool hurries);
void demo_upgrade_clear(struct demo *demo);

/* "kira-demo-2 block 45", and how far everybody is: "7 have stopped, 5 run again, 5 see blocks"; "" while the chain runs. */
void demo_upgrade_head(const struct demo *demo, char text[DEMO_DOING_MAX]);
void demo_upgrade_news(const struct demo *demo, char text[DEMO_DOING_MAX]);
/* Writes which part of the story is being played, such as that a version has failed. */
void demo_upgrade_write_headline(const struct demo *demo, char text[DEMO_HEADLINE_MAX]);
/* Returns whether a version has failed, and not all nodes see blocks again yet. */
bool demo_upgrade_is_returning(const struct demo *demo);
extern const char demo_upgrade_success[]; /* the whole story, once it has come true */
/* Writes what the upgrade is waiting for: the votes, the plan's time, the nodes or the trial's end. */
void demo_upgrade_describe_wait(const struct demo *demo, char text[DEMO_DOING_MAX]);

/* What the blocks say of each: whether all is as it should be. Then the same in words. */
bool demo_upgrade_judge(const struct demo *demo, struct result rows[DEMO_UPGRADES]);
void demo_upgrade_findings(const struct demo *demo, const struct result rows[DEMO_UPGRADES]);

/* --- emergency.c --- */

void demo_emergency_begin(struct demo *demo); /* into DEMO_AGREEING */
void demo_emergency_agree(struct demo *demo);
void demo_emergency_call(struct demo *demo); /* into DEMO_OVER when all sign again */

/* Writes the agreed height, or the roll call as a bar; "" if there is nothing to tell. */
void demo_emergency_describe(const struct demo *demo, char text[DEMO_DOING_MAX]);
void demo_emergency_describe_node(const struct demo *demo, uint32_t validator,
                                  char text[DEMO_DOING_MAX]);
/* Prints the summary, and returns whether all is as it should be. */
bool demo_emergency_end(struct demo *demo);

/* --- the directory --- */

MUST_CHECK bool demo_place_make(struct demo *demo); /* dir, and what the devnet does not make */
#define DEMO_WEB_MAX 40
/* Writes the address of validator 0's live page, and returns `text`. */
const char *demo_format_agent_page(const struct demo *demo, char text[DEMO_WEB_MAX]);
uint16_t demo_get_page_port(const struct demo *demo); /* of the demo's own page */
MUST_CHECK bool demo_place_agents(struct demo *demo); /* settings; the devnet is up */
/* Puts DEMO_VERSION_NEW where this validator's agent finds it. */
MUST_CHECK bool demo_place_new_version(struct demo *demo, uint32_t validator);
void demo_place_remove(struct demo *demo); /* when it is ours to remove */

MUST_CHECK bool demo_keys_make(struct demo *demo); /* of gossip: starts who makes them */
bool demo_keys_ready(const struct demo *demo);

/* "DIR/NAME/N/FILE"; returns path. */
const char *demo_file(const struct demo *demo, const char *name, uint32_t validator,
                      const char *file, char path[DEVNET_PATH_MAX]);

/* --- what can be seen --- */

void demo_watch(struct demo *demo); /* new blocks, nodes that come and go */
/* how many nodes show the new version on their RPC, asked now */
uint32_t demo_versions_new(struct demo *demo);

/* What a validator is doing, from the blocks and its node alone. */
void demo_doing(const struct demo *demo, uint32_t validator, char text[DEMO_DOING_MAX]);

/* --- page.c --- */

MUST_CHECK bool demo_page_open(struct demo *demo);
void demo_page_serve(struct demo *demo); /* call it in each tick */
/* Sends the result to the open pages, and stops the server. */
void demo_page_close(struct demo *demo, bool is_good);

/* --- words --- */

/* Returns the floor of the latest draw, or before the first one the least that the charter allows. */
uint32_t demo_get_floor(const struct demo *demo);
struct demo_row demo_describe_row(const struct demo *demo, uint32_t validator);

void demo_table(struct demo *demo);       /* now: the table anew, or the lines that are new */
void demo_table_clear(struct demo *demo); /* nothing of it is in the way of what follows */
bool demo_end(struct demo *demo);         /* summary and page; whether all is true */
void demo_write_failure_page(struct demo *demo); /* with demo->fault as its headline */
const char *demo_describe_phase(const struct demo *demo);
/* Writes what is happening now, which can change within a phase. Returns `text`. */
const char *demo_write_headline(const struct demo *demo, char text[DEMO_HEADLINE_MAX]);

/* A line of the summary: "  ok  floor        never fewer than ..." */
void demo_finding(const struct demo *demo, bool good, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

#endif
