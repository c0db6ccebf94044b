/* The agent's desk: what operators may ask over the control socket, and who waits for what.
 *
 *     control.h --> agent_request_read() --> status, ok-to-stop, turns, explain    one answer           agent/status*.c
 *                                       |--> pause, reboot, unpause, hold ...      EVENT_OPERATOR       agent/operator.c
 *                                       +--> wait, or --wait behind one of them    a waiter, judged     agent/wait.c
 *                                                                                  at every change
 *
 * A command is rehearsed before it is given: coord_step() is a pure function, so a copy of the core tells whether it
 * would be refused and why; the real step then says the same. Nothing else outside agent/step.c calls it. A remedy
 * passes the same check before it is shown (agent/refusal.c).
 *
 * An answer is {"ok":true,...} or {"ok":false,"status":S,"code":C,"text":T}, S being the exit status of the command that
 * asked (exit_status.h). News before it hold "more":true. The keys are promises: JSON.md.
 */
#ifndef STAGGER_NODE_AGENT_DESK_H
#define STAGGER_NODE_AGENT_DESK_H

#include "node/base/exit_status.h"
#include "node/state/state.h"
#include "node/status/status.h"
#include "node/control/control.h"
#include "node/group/group.h"

enum agent_question {
    ASK_STATUS,
    ASK_OK_TO_STOP,
    ASK_TURNS,
    ASK_EXPLAIN,
    ASK_CHECK,
    ASK_WAIT,
    ASK_PAUSE,
    ASK_UNPAUSE,
    ASK_HOLD,
    ASK_UNHOLD,
    ASK_UNFREEZE,
    ASK_REBOOT,
    ASK_CANCEL,
    ASK_FORGET,
    ASK_UPGRADE,
    ASK_SIGNING_STATE,
    ASK_AGREE,
    ASK_ROLLBACK,
    ASK_PREPARE, /* only as a dry run */
};

/* What somebody waits for. */
enum agent_goal {
    GOAL_NONE,
    GOAL_OUT,  /* out of the set, the node may be or is being worked on */
    GOAL_BACK, /* in the set and between turns */
    GOAL_DONE, /* nothing is wanted or under way; it fails when the last work was given up */
    GOAL_IDLE, /* the same, whatever became of it */
};

enum signing_choice { CHOICE_NONE, CHOICE_RESTORE, CHOICE_RESET };

#define EXPECTED_UNSAID (-1)
/* The code of a refusal that the command can turn into a question. */
#define SNAPSHOT_CHAIN_UNSEEN_CODE "chain-unseen"

/* Who has sent a request. All zero: the agent has made it itself. */
struct agent_caller {
    uint64_t serial; /* control_get_serial() */
    uid_t uid;       /* by the kernel */
    bool was_root;   /* as a command reports it that has dropped its rights */
    const char *command;              /* as it was sent, whatever it is turned into */
    char sudo_user[CONTROL_USER_MAX]; /* as the command reports it */
};

struct agent_request {
    enum agent_question question;
    struct agent_caller caller;
    bool watch, wait, force, until_boot;
    bool restore, end_maintenance, no_budget, now, stop;
    enum request_owner owner;
    uint64_t plan;       /* the fingerprint of the plan that asks; 0: none does */
    uint64_t id;         /* of a reboot that was accepted (coord/request.h); 0: none */
    int64_t epoch;       /* 0: the present one */
    int64_t expected_ms; /* EXPECTED_UNSAID: the settings' */
    char reason[200];
    char target[RUNTIME_TARGET_MAX];
    char snapshot[200];   /* from where its command has it, without secrets; "": it loads none */
    enum agent_goal goal; /* of who waits */
    unsigned upgrade;     /* in agent_upgrade_words, 0: none */
    enum signing_choice choice;
    int64_t height; /* of an agreed upgrade, whose name is `target` */
    bool stays_down, check;
    bool dry_run;
    bool is_preliminary; /* a dry run that the real request follows, unless it is refused */
    bool brings_file;    /* in a dry run: the target's binary would be put in place first */
    bool takes_way_back; /* it undoes a patch after its trial */
    bool keeps_key;      /* an unpause that is about the host, and says nothing about the key */
};

extern const char *const agent_upgrade_words[]; /* for upgrade_command() */

/* False with a fault that names the key, what was expected and what to do. */
MUST_CHECK bool agent_request_read(const json_t *object, struct agent_request *request,
                                   struct fault *fault);
/* Reads a command line of stagger's as its command would send it. Returns false if it sends nothing that the agent could refuse. */
MUST_CHECK bool agent_request_from_words(const struct shell_line *command,
                                         struct agent_request *request);
const char *agent_request_name(const struct agent_request *request); /* "reboot" */
enum coord_command agent_request_command(const struct agent_request *request);
/* Returns whether it is a `reboot` that asks for no version and no other data. */
static inline bool agent_request_only_restarts(const struct agent_request *request)
{
    return request->question == ASK_REBOOT && !*request->target && !request->restore &&
           !*request->snapshot;
}
/* Returns whether it is `pause --force`, or a patch, a snapshot or a rollback with --now. */
bool agent_request_skips_turn(const struct agent_request *request);
/* Returns whether it is one of those, or a plain `reboot --now`. */
bool agent_request_has_no_turn(const struct agent_request *request);
/* Returns whether it is a `reboot --force`, which accepts a version that the agent would refuse.
 * What that option means for the stop is for stop_gate.h to say. */
bool agent_request_accepts_version(const struct agent_request *request);
/* Returns whether it is an `unpause --force`, which needs no blocks as evidence about the key. */
bool agent_request_vouches_for_key(const struct agent_request *request);

/* What a watcher has been told; it hears again when one of these has changed. */
struct agent_shown {
    uint64_t said_count, event_count, head, rollcall_changes;
    char line[FAULT_MAX + 80]; /* state, step, and why nothing happens */
    int64_t due_ms; /* when its turn or its return is expected, Unix time; 0: not known */
};

struct agent_waiter {
    struct control_client *client; /* NULL: nobody */
    bool watch;                    /* the whole status at every change */
    enum agent_goal goal;
    bool commanded;         /* after a command of its own, */
    enum coord_command own; /* this one */
    bool awaits_restart;    /* that was carried out without a turn (restart.h) */
    struct request request; /* of its `reboot`, as last seen; id 0: none */
    /* Of an `unpause` that waits for quiet blocks before it releases the key: when it came; otherwise 0. */
    struct instant releases_since;
    bool is_forced;
    bool until_boot; /* its success makes the maintenance end with the boot (boot_pause.h) */
    uint64_t run;    /* of the node, when it began to wait */
    struct agent_shown shown;
};

/* A request that waits for the fresh look after a stall (state/look.h). */
struct held_request {
    struct control_client *client;
    json_t *object;
};

struct agent_desk {
    struct control *control;
    struct held_request held[CONTROL_CLIENTS_MAX]; /* in their order */
    uint32_t held_count;
    struct agent_waiter waiters[CONTROL_CLIENTS_MAX];
    bool is_pause_provisional; /* boot_pause.h */
    /* a reboot whose target is being looked at */
    struct control_client *checking; /* NULL: none, or it has gone */
    bool check_open;
    bool check_own; /* for the agent itself */
    struct agent_request reboot;
    bool is_taking_reboot; /* the core is getting it, and the record does not have it yet */
    /* The request that waits for that check to end, since one of the two is a dry run. */
    struct control_client *next_client; /* NULL: none */
    struct agent_request next;
    /* A request that skips its turn, or an order about an upgrade, while its facts are read. */
    struct {
        struct control_client *client; /* NULL: none */
        struct agent_request request;
        int64_t since_ms;
        struct wake *wake;
    } urgent;
    /* A typed restart without a turn, from its request until its stop is decided (restart.h). */
    struct {
        enum { RESTART_NOT_TYPED, RESTART_TYPED, RESTART_NEEDS_TURN } stage;
        struct agent_request request;
        void (*ask_for_turn)(struct agent *agent);
    } restart;
    struct wake *naming; /* while its binary is asked for its version */
    enum group_telling telling;
    struct backup_run *measuring; /* the room, for a dry run */
};

/* --- control.c --- */

MUST_CHECK bool agent_control_start(struct agent *agent, struct fault *fault);
void agent_control_stop(struct agent *agent);
/* Carries out the requests that have come after a stall, once the agent has looked again. */
void agent_take_held_requests(struct agent *agent);

/* --- rehearsal.c --- */

/* Returns why the core would refuse a command; REASON_NONE if it would not. */
enum coord_reason agent_rehearse(const struct agent *agent, enum coord_command command);

/* The core hears commands as soon as it runs, also while the chain is out of sight. */
bool agent_hears_commands(const struct agent *agent);

/* --- refusal.c --- */

/* Returns the answer that refuses a command before the core hears it, or NULL. Changes nothing. */
json_t *agent_refusal(const struct agent *agent, const struct agent_request *request);
bool agent_accepts(const struct agent *agent, const struct shell_line *command); /* ways.accepts */

/* The request is a release for which the node has stopped. Where all have, nobody tells anything of the chain. */
bool agent_needs_no_chain(const struct agent *agent, const struct agent_request *request);

/* The request is a `cancel` that takes a turn of its own to bring the previous version back. */
bool agent_cancels_version(const struct agent *agent, const struct agent_request *request);

/* Returns the request for the turn that cancels a version after its own. It names the previous version where the driver has a name for it. */
struct agent_request agent_make_return(const struct agent *agent,
                                       const struct agent_request *cancel);
int64_t agent_expected_ms(const struct agent *agent, const struct agent_request *request);

/* --- signing.c --- */

json_t *agent_refuse_choice(const struct agent *agent, enum signing_choice choice);
json_t *agent_choose_signing_state(struct agent *agent, enum signing_choice choice);

/* --- key.c: while the node's key signs elsewhere --- */

/* Returns whether the request, if an operator types it, asks that the node can start again. */
bool agent_is_key_release(const struct agent *agent, const struct agent_request *request);
/* Returns the JSON refusal of such a request, or NULL. */
json_t *agent_refuse_key_release(const struct agent *agent, const struct agent_request *request);
/* Returns the JSON refusal of any other request of the operator's that would start the node, or NULL. */
json_t *agent_refuse_while_key_is_held(const struct agent *agent,
                                       const struct agent_request *request);
/* Returns whether a release that was asked for at this time only lacks quiet blocks, and no foreign signature is dated after it. */
bool agent_waits_for_quiet_key(const struct agent *agent, bool is_forced, struct instant since);
/* Returns whether the node's start is all that a release needs, so that the core need not hear of it. */
bool agent_is_release_enough(const struct agent *agent);
/* Lets the node start again, if its key has kept it down. */
void agent_release_key(struct agent *agent);
/* Tells the wait for a witness (node/guard/witness.h) of a typed command that was accepted. */
void agent_tell_witness_wait(struct agent *agent, const struct agent_request *request);
/* Continues the maintenance if its end has got no evidence. Call it each second. */
void agent_continue_maintenance(struct agent *agent);

/* --- operator.c --- */

/* Answers the client, or keeps it as a waiter. */
void agent_operator(struct agent *agent, struct control_client *client,
                    const struct agent_request *request);

/* Carries out or refuses each `unpause --wait` that no longer waits for quiet blocks. Call it each second. */
void agent_resume_key_releases(struct agent *agent);

/* Returns the answer. NULL: it is a reboot or a dry run, whose target is looked at first; then the client is answered. Without one it is a part of the
 * agent that speaks for the operator, and what stands against the reboot goes to the log. */
json_t *agent_order(struct agent *agent, struct control_client *client,
                    const struct agent_request *request);

void agent_await_version_name(void *agent); /* for the timer desk->naming */

/* Takes the place for the one request that is being checked. If it is taken, returns false and sets
 * *busy to a JSON refusal, or to NULL if the request is kept for agent_resume_check(). */
bool agent_open_check(struct agent *agent, struct control_client *client,
                      const struct agent_request *request, json_t **busy);
/* Returns what a pause by force puts at risk beyond what a permit would, as a JSON array; or NULL. */
json_t *agent_list_force_risks(const struct agent *agent, const struct agent_request *request);
/* Goes on with the request that has waited for the end of a check, if there is one. */
void agent_resume_check(struct agent *agent);
/* Has the driver check the request's target, and calls done() with the result. */
void agent_check_target(struct agent *agent, const struct agent_request *request,
                        void (*done)(void *agent, bool ok, const char *text));
/* Returns the answer to a reboot whose target has passed its check, if it is refused or covered by an
 * earlier request; or NULL. A dry run changes nothing by it. */
json_t *agent_judge_checked_reboot(struct agent *agent, const struct agent_request *request);

/* --- undo.c --- */

/* Returns whether the request would install the version that ran before the one on trial. */
bool agent_names_previous_version(const struct agent *agent, const struct agent_request *request);
/* Returns whether it names that version while the turn still lasts, which is then cancelled. */
bool agent_undoes_own_turn(const struct agent *agent, const struct agent_request *request);
/* Changes a `rollback` into the request that carries it out. Returns NULL then, or else its answer. */
json_t *undo_resolve_request(const struct agent *agent, struct agent_request *request);
/* Makes a `reboot --to` the rollback that waits already, if it names that version. */
void undo_join_queued_rollback(const struct agent *agent, struct agent_request *request);
/* Returns the name of the backup that this request would restore, or "". */
const char *undo_get_backup_name(const struct agent *agent, const struct agent_request *request);
/* Returns what it would cost, as a JSON array of sentences. */
json_t *undo_list_losses(const struct agent *agent, const struct agent_request *request);

/* --- mended_version.c --- */

/* Returns whether the request names a version for an export that fails during a halt. */
bool agent_brings_mended_version(const struct agent *agent, const struct agent_request *request);
/* Returns the answer to such a request, or NULL if it answers the client after a check. */
json_t *agent_take_mended_version(struct agent *agent, struct control_client *client,
                                  const struct agent_request *request);

/* --- dry_run.c --- */

/* Continues a dry run where agent_order() would begin to act. Returns the answer, or NULL if it
 * answers the client itself. */
json_t *agent_begin_dry_run(struct agent *agent, struct control_client *client,
                            const struct agent_request *request);

/* --- forget.c --- */

json_t *agent_refuse_forget(const struct agent *agent);
json_t *agent_ask_forget(struct agent *agent);

/* --- wait.c --- */

void agent_wait(struct agent *agent, struct agent_waiter waiter);
void agent_control_changed(
    struct agent *agent);                 /* whose time has come, and who is to be told news */
void agent_wait_end(struct agent *agent); /* the agent stops: everybody is told */

/* --- as JSON: status*.c. New references; null where there is none --- */

json_t *agent_status(const struct agent *agent);
json_t *agent_ok_to_stop(const struct agent *agent, const struct agent_request *request);
json_t *agent_turns(const struct agent *agent);
json_t *agent_explain(const struct agent *agent, uint64_t epoch); /* 0: the present one */

/* What was said behind the first `count` sentences, at heights from `from` to those below `below`. */
json_t *agent_said_since(const struct agent *agent, uint64_t count, enum coord_level least,
                         uint64_t from, uint64_t below);
json_t *agent_validator_json(const struct agent *agent, uint32_t validator);
/* A draw and its terms, as the rule in coord/PROTOCOL.md names them; NULL for none. */
json_t *agent_draw_json(const struct agent *agent, const struct draw *draw);

#endif
