/* Pauses all agents of a host, or none, with the requests that `stagger pause` and `unpause` send.
 *
 *     all answer? --> pause a wave --> it is out --> pause the next one ... --> all are out
 *                          |   a refusal, a signal, the patience, the timeout   |
 *                          +-----------------> end our pauses <-----------------+
 *
 *   H1 nothing is paused unless every agent has answered, and no group rules it out.
 *   H2 a node is down for another chain's sake for at most the patience, and its agent has checked
 *      that time against jail and upgrades when it accepted the pause.
 *   H3 only pauses that this command has asked for are ended. Someone else's maintenance is waited
 *      for, and left as it is.
 *   H4 "all are out" is what every agent has said in one round, each with its permit still
 *      valid. */
#ifndef STAGGER_NODE_COMMAND_HOST_PAUSE_H
#define STAGGER_NODE_COMMAND_HOST_PAUSE_H

#include "node/command/commands.h"

#define HOST_AGENTS_MAX COMMAND_WORDS_MAX
#define HOST_REASON_MAX 180 /* bytes; with its prefix, the agent keeps all of it */

/* When a member is asked: only after all of the earlier waves are out. */
enum host_wave {
    HOST_WAVE_HINDERED,  /* something prevents its turn for now */
    HOST_WAVE_VALIDATOR, /* its turn comes with a draw, usually within minutes */
    HOST_WAVE_FOLLOWER,  /* it can stop at once, and might be the sentry of a validator here */
};

struct host_member {
    char config[SETTINGS_PATH_MAX];
    char name[200];  /* "anna on gaia-1", or the configuration until the agent has answered */
    bool is_foreign; /* it was in a maintenance that is not this command's */
    bool is_asked;   /* this command has sent it a pause */
    enum host_wave wave;
    bool is_out;
    bool holds_up_others;
    int64_t until_ms; /* when --timeout ends the wait for its agent, by zclock_mono(); 0: never */
    char told[2 * FAULT_MAX]; /* its latest line, so that none is printed twice in a row */
};

struct host_pause {
    const char *command, *reason;
    int64_t expected_ms; /* 0: each agent's own */
    int64_t patience_ms; /* 0: host_pause_take_all_out() chooses it */
    int64_t timeout_ms;  /* 0: none */
    bool until_boot;
    uint32_t count;
    struct host_member members[HOST_AGENTS_MAX];
};

/* Holds back SIGINT, SIGTERM and SIGHUP, for this process and the children that ask the agents, so
 * that no request is cut off. Call it first. */
void host_pause_hold_signals(void);
/* Sleeps, and returns the number of a held signal as soon as one comes, or 0. */
int host_pause_await_signal(int64_t ms);

/* Returns COMMAND_DONE when all are out. Otherwise it has said why, and ended its pauses. */
enum command_status host_pause_take_all_out(struct host_pause *pause);
/* Ends the pauses that host_pause_take_all_out() has asked for. */
void host_pause_undo(struct host_pause *pause);

/* Ends every maintenance on the host, and with `waits` waits until all are back. An agent that
 * fails does not keep the others out. */
enum command_status host_pause_return_all(struct host_pause *pause, bool waits);

#endif
