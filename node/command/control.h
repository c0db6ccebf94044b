/* Commands to the running agent: what their files share. Each asks over the control socket (control.h), prints what it
 * hears, and ends with the status that the answer names; 3 when no agent can be asked.
 */
#ifndef STAGGER_NODE_COMMAND_CONTROL_H
#define STAGGER_NODE_COMMAND_CONTROL_H

#include <jansson.h>

#include "node/base/json_value.h"
#include "node/command/commands.h"
#include "node/control/control_wait.h"

#define CONTROL_WITHDRAWN "; the agent ends this pause, unless it was requested earlier"

/* What every one of them takes: agent.dir and agent.control. */
extern const enum setting control_settings[];

struct control_talk {
    const char *command;
    const struct settings *settings;
    bool json;           /* print what comes instead of telling it */
    int64_t timeout_ms;  /* 0: as long as it takes */
    int64_t silence_ms;  /* how long the agent can be silent; 0: as timeout_ms or the request say */
    bool names;          /* say which validator has answered */
    bool awaits_reading; /* wait a while for an agent that is only reading blocks */
    bool only_restarts;  /* which need not wait for that if the node is silent */
    bool is_provisional; /* the agent withdraws the request unless the command succeeds */
    json_t **kept;       /* receives a successful answer, which is not printed then; can be NULL */
    json_t **before;     /* receives the agent's status from before the request; can be NULL */
    /* Unless NULL, this is set, and nothing is printed, if the agent is still asking the chain and
     * might soon answer the same request differently. */
    bool *is_asking;
    void *owner;
    void (*more)(void *owner, const json_t *object); /* news, unless json */
    void (*answer)(void *owner, const json_t *object);
    void (*failure)(void *owner,
                    const json_t *object); /* before its text is printed; can be NULL */
    void (*taken)(void); /* the agent has accepted the request, or might have; can be NULL */
};

/* Takes the request. A refusal is told on standard error, with json on standard output too. Nothing is asked of the agent
 * of another validator than the settings name. */
enum command_status control_talk(const struct control_talk *talk, json_t *request);

/* Returns how long a question waits for a silent agent. */
int64_t control_choose_question_patience_ms(void);

/* What the agent of these settings says of itself (json_decref). The fault says what to type; CONTROL_TIMEOUT: it hangs.
 * It waits for a slow agent, and says so. */
enum control_heard control_status(const struct settings *settings, const char *command,
                                  json_t **status, struct fault *fault);

/* Does the same for monitoring, which has to end: it waits for CONTROL_ANSWER_MS, and prints nothing. */
enum control_heard control_check_status(const struct settings *settings, const char *command,
                                        json_t **status, struct fault *fault);

/* Has the agent read the plan and look for its version again, and waits a moment for that. Whatever
 * fails is left to the question that follows. */
void control_refresh_upgrade(const struct settings *settings);

/* `stagger turns --agent` */
int control_turns(struct command_call *call, bool json);

/* --- for people; texts are made harmless --- */

#define ABOUT_MAX 32
const char *about_ms(int64_t ms, char text[ABOUT_MAX]); /* "about 4 min" */

/* "in about 4 min: ..." of an "estimate", unless it is null. */
void print_estimate(FILE *out, const char *label, const json_t *object);

/* Adds who has called sudo to a request, for the agent's history. */
void control_add_sudo_user(json_t *request);
/* Adds to a request, for the agent's history, that root has started this command, if it connects to
 * this socket as a different user. */
void control_add_root(json_t *request, const char *path);

#endif
