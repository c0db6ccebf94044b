/* The runtime: what stops, reinitialises and starts one's own node. (For operators: node/guide/RUNTIME.md.)
 *
 *     agent -- runtime_step(STOP | REINIT | START | RESTORE) --> pre hook --> driver --> post hook --> ended()
 *                                                                   |            |           |
 *                                                                   +------- progress() -----+
 *
 * Four drivers behind struct runtime_driver, each with its word in SETTINGS_RUNTIMES:
 *
 *     process   a supervised process; the tree, links and variables of cosmovisor    node/driver/process.c
 *     docker    a container, through the Docker Engine's socket                      node/driver/docker.c
 *     systemd   a unit, over D-Bus                                                   node/driver/systemd.c
 *     command   whatever the operator's commands do                                  node/driver/command.c
 *
 * and "none": the operator runs the node himself. Pauses for maintenance need no more; a reboot is refused, with a
 * sentence that says which setting is missing.
 *
 * A step may be asked for again after the agent died in the middle of it, or when all of it is done already: it then
 * does what is left. What the node is to become is the target: the name of an upgrade (process), an image (docker), a word
 * for the commands. "" is no target: the node comes back as it was (a plain reboot).
 *
 * What must be known again after a crash (target, what stood there before, whether the host was told to reboot) is one
 * line of text, which the agent keeps in its journal: config.keep() makes it durable, config.kept gives it back. What
 * stood there before, and the driver's own word, are of one turn: runtime_aim() and the step STOP forget them, REINIT
 * notes them before the driver is asked, RESTORE goes back to them.
 *
 * The node outlives the agent: an agent that dies or is stopped leaves it running, and the next one takes it over.
 * Nothing but a step ever stops the node, but for runtime_kill() and process.on_stop = stop.
 *
 * Invariants:
 *   U1 each runtime_step() ends in exactly one ended(), never from within the call.
 *   U2 one step at a time; a driver never acts but in a step, except that it starts again what ended by itself
 *      (process), and not while the node is meant to be down.
 *   U3 nothing here waits: children, sockets and timers belong to the zloop; backups have a thread (node/backup/backup_run.h).
 *   U4 two nodes of one validator never run at once by this agent, however often it dies.
 *   U5 nothing is done to a node on which another agent of this host works (node/runtime/host_lock.h).
 *   U6 no node is started unless start_decide() allows it (coord/start.h).
 *
 * Hooks and commands run without a shell, in a process group of their own, with our environment and these:
 *
 *     STAGGER_TURN_STEP      stop, export, reinit, start, restore, health
 *     STAGGER_TURN_HOOK      pre, post, or nothing for the driver's own command
 *     STAGGER_TURN_TARGET    what the node is to become, STAGGER_TURN_PREVIOUS what it was; may be empty
 *     STAGGER_TURN_ATTEMPT   1, 2, ...
 *     STAGGER_TURN_CHAIN     chain id, STAGGER_TURN_VALIDATOR consensus address (40 hex digits)
 *     STAGGER_TURN_HEIGHT    latest block that the agent has seen
 *
 * Their output goes to DIR/commands.log and is ours, line by line (progress). Status 0 is success; another status, a signal or hooks.timeout
 * fails the step, and the core decides (tries again after limits.retry, restores, gives up). A hook that must run once
 * must make sure of that itself: it may be asked for again. One that an agent left behind when it died is waited for
 * before the next one runs, so two of them never run at once.
 *
 * STOP, REINIT and START have hooks. Those of START also surround the start within a RESTORE, and a start that the driver makes between
 * steps. There they get half a minute, and a failure is only reported: RESTORE is the way out when they fail, and no one would repeat the
 * other. A START that is asked for again while the node runs is no start, and has none.
 *
 * An upgrade that stops the chain takes the same steps (runtime_upgrade()), but brings its own data: REINIT then puts another
 * program in the node's place, or the old one back, and leaves the data alone. It calls programs by their version: the plan's name,
 * or what runtime_version() said of the one before. runtime_beside() tells how one is run while the node rests.
 */
#ifndef STAGGER_NODE_RUNTIME_H
#define STAGGER_NODE_RUNTIME_H

#include <czmq.h>

#include "coord/life.h"
#include "node/settings/settings.h"
#include "coord/start.h"
#include "node/backup/node_health.h"
#include "node/base/node_words.h"
#include "node/driver/driver.h"
#include "node/home/version_name.h"

#define RUNTIME_KEPT_MAX 500 /* with its terminator; fits JOURNAL_NOTE_MAX */
#define RUNTIME_TEXT_MAX 900 /* of a line */
#define RUNTIME_WORD_MAX 80
#define RUNTIME_COMMAND_MAX 12000 /* a few paths */

#define RUNTIME_NO_BACKUP                                                                          \
    "nothing is installed without a backup of the data (process.backups = 0: none is made): %s"

/* What hooks and commands are told; the agent keeps it up to date. */
struct runtime_facts {
    char chain_id[64];
    char validator[41];
    uint64_t height;
    uint64_t shown;   /* our node's latest block, for the driver alone; 0: not known */
    uint32_t attempt; /* from 1: failures so far and one, with a version on trial its exits */
    bool plain; /* the program that is installed next is known to have no command `pre-upgrade` */
    const struct life *life; /* of the version */
    bool at_height;          /* the steps are an upgrade's, from which nothing returns by itself */
    enum backup_health health;     /* of the node, before it was stopped */
    bool is_switch;                /* the step is one of the switch at a height */
    char plan[RUNTIME_TARGET_MAX]; /* that upgrade, or the one to undo; "" for a restart */
    bool is_restart;   /* the step only restarts the node: it has no target, and forgets nothing */
    bool is_migrating; /* the version on trial is busy, and has not opened its RPC yet */
    bool keeps_wal;    /* a rollback keeps the WAL aside, since a halt might need its votes */
    bool is_in_sync;   /* the node follows the chain now */
    int64_t followed_ms; /* when it last took a block while in sync, by zclock_mono(); 0: never */
    bool has_logged_failure; /* since its latest block */
    bool is_silent;          /* it does not answer, and its log shows no failure */
    bool must_not_sign; /* its key signs elsewhere, so a STOP waits for no hook and no permit */
};

struct runtime_job;
typedef void runtime_run_done(void *owner, bool ok, const char *text);

struct runtime_config {
    zloop_t *loop; /* borrowed, as are settings and facts */
    /* [runtime], [process], [docker], [systemd], [command], [hooks] */
    const struct settings *settings;
    const struct runtime_facts *facts;
    const char *dir;  /* the agent's own, for logs and marks; copied */
    const char *kept; /* what an earlier run kept, "" for nothing */
    /* For tests, 0 is what the driver thinks right: how long a node has to run until its start has succeeded, and how
     * long Docker and systemd may be silent. */
    int64_t stay_ms, answer_ms;

    void *owner; /* of all that follow */
    /* A step ended; text: one line, what was done or what went wrong and what to do. */
    void (*ended)(void *owner, enum coord_step_kind step, bool ok, const char *text);
    /* Something to see meanwhile; percent -1: unknown. */
    void (*progress)(void *owner, int percent, const char *text);
    /* The node's state has changed, even without a step. A node that exits by itself between steps is told once for each exit, with
     * another health than RUNTIME_UP, even if something has started it again since then. */
    void (*changed)(void *owner, enum runtime_health health, const char *text);
    /* Makes the line durable; false: it could not, and nothing may be done that rests on it. */
    bool (*keep)(void *owner, const char *kept);
    /* What else belongs to a step that the driver has done well, before its post hook (node/runtime/services.h). done() once, maybe
     * from within the call. NULL: nothing. */
    void (*also)(void *owner, const struct runtime_job *job, runtime_run_done *done, void *driver);
    /* Something that says nothing of the node's state. */
    void (*note)(void *owner, const char *text);
    /* The runtime asks whether the node can start: the owner adds what it knows, and is told the answer, which it carries out as far as the
     * signing state is concerned. It returns the answer, or a refusal with `why` if that has failed. Both may be NULL. */
    void (*add_start_facts)(void *owner, struct start_facts *facts);
    enum start_answer (*take_start_answer)(void *owner, enum start_answer answer,
                                           struct fault *why);
    /* The last of those questions has allowed the start, which follows at once. It can be NULL. */
    void (*note_start)(void *owner);
    /* A turn is about to stop the node. 0: it may; negative: the step ends; else when to ask again. Asked after the pre hook. */
    int64_t (*stays_ms)(void *owner);
};

struct runtime;

/* False with a fault when a setting is wrong, or a variable that stands in for it: which, what was expected, what to do. */
MUST_CHECK bool runtime_settings_good(const struct settings *settings, struct fault *fault);

/* NULL with a fault when a setting is wrong, as above, or the system has no more to give. Nothing is started. */
struct runtime *runtime_create(const struct runtime_config *config, struct fault *fault);

/* The node goes on running, unless `stop_node` and the driver says so (process.on_stop). Calls no callback. */
void runtime_destroy(struct runtime **runtime, bool stop_node);

/* The driver that it runs with, for its traits: runtime_traits(agent->runtime)->takes_image. Never NULL. */
const struct runtime_driver *runtime_traits(const struct runtime *runtime);
const char *runtime_name(const struct runtime *runtime); /* "process" */

/* Between turns: the node is meant to be up. Starts it if it is down, takes over one that runs. That is no step. */
void runtime_supervise(struct runtime *runtime);

/* The operator works on the node by hand (a maintenance): what ends is left as it is, until runtime_supervise() or
 * a START. */
void runtime_rest(struct runtime *runtime);

/* Tells a driver that does not see exits by itself that the node has exited (guard_shows_exit()). */
void runtime_closed(struct runtime *runtime, const char *why);

/* Whether the target can be installed: its directory and binary, its image, are there. checked() once, never from within
 * the call. A second call replaces the first. A version that `returns` with its data needs no room for a backup. */
void runtime_check(struct runtime *runtime, const char *target, bool returns,
                   void (*checked)(void *owner, bool ok, const char *text));

/* It is about to be installed while others wait: what can be done for that beside the running node is done. Again and again for one
 * target is once. */
void runtime_ahead(struct runtime *runtime, const char *target);

/* From now on REINIT installs this; kept. False with a fault when it is no target or cannot be kept. What stood
 * there before is forgotten, unless the life of the version keeps it. */
MUST_CHECK bool runtime_aim(struct runtime *runtime, const char *target, struct fault *fault);

const char *runtime_target(const struct runtime *runtime);
const char *runtime_previous(const struct runtime *runtime); /* "" for none */

/* Carries out a step; STEP_NONE is none. A step under way must have ended. */
void runtime_step(struct runtime *runtime, enum coord_step_kind step);

/* Ends the node now, as far as the driver can, whatever step is in progress. The node is not asked and not woken, since it would sign once
 * more. A STOP in progress no longer waits for its hook or permit. Otherwise one has to follow. */
void runtime_kill(struct runtime *runtime);

/* Forgets the previous version, with its settings and the name of its backup. The target stays. */
MUST_CHECK bool runtime_forget_way_back(struct runtime *runtime, struct fault *fault);
/* Removes the agent's copy of the installed version, if the node was last started with different
 * files under that name. The next copy is made of those. */
void runtime_forget_replaced_files(struct runtime *runtime);
/* Makes this version and this backup the way back again. Returns false if that cannot be noted. */
MUST_CHECK bool runtime_recall_way_back(struct runtime *runtime, const char *previous,
                                        const char *backup);
/* Returns the name of the backup to return to, or "". */
const char *runtime_get_backup_name(const struct runtime *runtime);
bool runtime_makes_backups(const struct runtime *runtime);
bool runtime_changes_version(const struct runtime *runtime, const char *target);
/* Returns the previous version, or else the present one, as runtime_upgrade() takes it. */
const char *runtime_way_back(const struct runtime *runtime);

/* Returns whether the step in progress starts the node, and has nothing else left to change. */
bool runtime_is_starting(const struct runtime *runtime);
/* Returns whether the step in progress waits for the start gate, or for the host's lock. */
bool runtime_waits_at_gate(const struct runtime *runtime);

/* Has a step that waits for the start gate ask it now. */
void runtime_ask_gate_again(struct runtime *runtime);

/* Carries out a step as a part of an upgrade: of the program `version`, which is the one of before it if `back`. */
void runtime_upgrade(struct runtime *runtime, enum coord_step_kind step, const char *version,
                     bool back);

/* Something else is wanted of the node: a hook, command or backup under way is ended, a START that waits ends soon. */
void runtime_hurry(struct runtime *runtime);

/* Runs hooks.pre_export, or hooks.post_export, of an upgrade's own step: the data of the halt become those of an attempt. Between
 * steps; done() once, never from within the call, also when there is no such hook. */
void runtime_export_hook(struct runtime *runtime, bool post, const char *version,
                         runtime_run_done *done, void *owner);

/* What an upgrade calls the program that is installed; "" where only the operator's commands know. Borrowed. */
const char *runtime_version(const struct runtime *runtime);
/* Returns the same of the target that runtime_check() has just accepted: for a tag, its image's id. */
const char *runtime_checked_version(const struct runtime *runtime, const char *target);
/* Checks that an installation would keep the node's data, which a new container does only if they are on a volume. */
MUST_CHECK bool runtime_check_keeps_data(const struct runtime *runtime, struct fault *fault);
/* Returns the binary on a volume from which a container's node runs, or has last run. */
struct volume_binary runtime_find_volume_binary(const struct runtime *runtime);

/* How a program is run beside the node: the beginning of a command line (settings_words()), behind which come the program's own
 * words. It sees the node's home by its path on this host. */
struct runtime_beside {
    char command[RUNTIME_COMMAND_MAX];
    /* The same without the node's files; "" if the driver has no such way. */
    char confined[RUNTIME_COMMAND_MAX];
    char name[300]; /* what people call it: its path, its image */
    bool bad;       /* the command did not fit */
    bool
        needs_root; /* it is the operator's or the Engine's command, which an agent that is root runs as root */
};

/* False with a fault: what is missing, and what to do. */
MUST_CHECK bool runtime_beside(const struct runtime *runtime, const char *version,
                               struct runtime_beside *beside, struct fault *fault);

enum runtime_health runtime_health(const struct runtime *runtime);

/* How often a started node has exited by itself, or could not be started again, since runtime_create(). What a step itself sees is not
 * counted: the step fails then. */
uint64_t runtime_falls(const struct runtime *runtime);

/* What a driver knows about an exit, besides its own sentence. */
struct runtime_exit {
    bool has_words; /* it has looked, so the node's log would tell no more */
    struct node_words words;
    int64_t pause_ms; /* until the driver starts the node again; 0: it does not */
};

struct runtime_text {
    char text[RUNTIME_TEXT_MAX];
};

/* Returns what belongs to the text of the present changed() or ended(), and forgets it. */
struct runtime_exit runtime_take_exit(struct runtime *runtime);

/* Joins a sentence and the node's words. */
struct runtime_text runtime_describe_failure(const char *sentence, const struct node_words *words);

/* Joins a sentence, the node's words if it `quotes_node`, and when the node is started again. */
struct runtime_text runtime_describe_exit(const char *sentence, const struct runtime_exit *exit,
                                          bool quotes_node);

/* Returns whether the node is down, or waits for its restart, because it has exited by itself. It
 * is false if someone has stopped it, and where the driver cannot tell. */
bool runtime_has_exited(const struct runtime *runtime);

/* Checks that nothing in the way the node is run prevents a switch at a height. */
MUST_CHECK bool runtime_can_switch(const struct runtime *runtime, struct fault *fault);

/* Whether a process of the node itself was seen a moment ago. That a container runs or a unit is active is no proof of one: both
 * may hold something that only waits. False where nobody can tell. */
bool runtime_sees_node(const struct runtime *runtime);

/* Returns whether a lock on the databases is that of the driver's own node, although the driver
 * reports it as down: its container is paused, or command.health does not know it yet. */
bool runtime_holds_databases(const struct runtime *runtime);

/* Returns the boot bar's file as a condition of the node's unit names it, or "". Borrowed. */
const char *runtime_get_bar_file(const struct runtime *runtime);

/* Its first process on this host; 0: none, or not known. */
int runtime_pid(const struct runtime *runtime);

/* What is installed: "v2", "sha256:...", "" when the driver cannot know. Borrowed. */
const char *runtime_installed(const struct runtime *runtime);

/* Whether installing this target leaves the version's name as it is. */
bool runtime_is_installed(const struct runtime *runtime, const char *target);

/* The previous version is another one than that, by its name or by what is in its folder. */
bool runtime_leads_back(const struct runtime *runtime);

/* Returns whether the operator's command that installs a version has failed at its latest run. */
bool runtime_has_reinit_failed(const struct runtime *runtime);

/* There is a backup of the previous version's data. */
bool runtime_has_backup(const struct runtime *runtime);

/* --- for drivers --- */

struct runtime_job {
    enum coord_step_kind step;
    const char *target, *previous; /* "" for none */
    bool upgrade, back;            /* runtime_upgrade(): target is a version */
    bool is_switch;                /* at an upgrade's height */
    bool is_urgent;                /* it stops a node that must not sign */
    bool only_starts;              /* the driver has done the rest of the step */
};

__attribute__((format(printf, 3, 4))) void runtime_ended(struct runtime *runtime, bool ok,
                                                         const char *format, ...);
__attribute__((format(printf, 3, 4))) void runtime_checked(struct runtime *runtime, bool ok,
                                                           const char *format, ...);
__attribute__((format(printf, 3, 4))) void runtime_progress(struct runtime *runtime, int percent,
                                                            const char *format, ...);
/* The driver's health() is now what it says there; a repetition is not told again. */
__attribute__((format(printf, 2, 3))) void runtime_changed(struct runtime *runtime,
                                                           const char *format, ...);

/* A node that is meant to run has exited by itself. Told each time; if it already runs again, runtime_changed() follows. */
__attribute__((format(printf, 2, 3))) void runtime_fell(struct runtime *runtime, const char *format,
                                                        ...);

/* Adds what the driver knows about an exit to its next runtime_fell(), runtime_changed() or
 * runtime_ended(). The node's words never go into the driver's sentence. */
void runtime_note_exit(struct runtime *runtime, const struct runtime_exit *exit);

/* config.note() */
__attribute__((format(printf, 2, 3))) void runtime_note(struct runtime *runtime, const char *format,
                                                        ...);

/* A driver calls one of the next two functions just before it starts the node (node/runtime/start_gate.h). The question at the beginning of
 * a step is not enough: a maintenance can begin during it, and the operator's commands can replace the signing state.
 *
 * This one is for a driver that also starts the node between steps, and handles a refusal itself. The answer is START_NOT_YET until
 * hooks.pre_start has run. */
#define RUNTIME_NOT_STARTED "it is not started: "
enum start_answer runtime_may_start(struct runtime *runtime, struct fault *why);

/* Returns whether the step can start the node now. If not, the driver forgets its job without runtime_ended(). It gets the job again, with
 * `only_starts`, when the node can start. */
MUST_CHECK bool runtime_confirm_start(struct runtime *runtime);

/* The driver's part of the step follows; if that starts the node, as soon as it may. */
void runtime_drive(struct runtime *runtime);

/* A node that the driver has started between steps has stayed up for a moment: hooks.post_start follows. */
void runtime_end_own_start(struct runtime *runtime);

/* Runs the command that a setting holds, as described above; nothing to do when it is not given. Lines are progress.
 * done() once, never from within the call; text is a sentence that names the setting: "hooks.pre_stop: ended with
 * status 3". One at a time for steps, and one for STEP_NONE, which is "health". `job` may be NULL. */
void runtime_run(struct runtime *runtime, enum setting setting, const struct runtime_job *job,
                 runtime_run_done *done, void *driver);
/* False with a fault when the setting's words cannot be taken apart; for create(). */
MUST_CHECK bool runtime_run_check(const struct settings *settings, enum setting setting,
                                  struct fault *fault);

/* RESTORE runs a command of the operator's, and that has failed. Once more may do. After that the node is started as it is: one that is
 * down helps nobody, and the command may only have failed to tidy up. True: start it. */
bool runtime_starts_anyway(struct runtime *runtime, const char *text);

/* Does the same if the failed command is the one that brings the previous version back. From then
 * until the next step, runtime_is_unrestored() is true. */
bool runtime_starts_unrestored(struct runtime *runtime, const char *text);
bool runtime_is_unrestored(const struct runtime *runtime);

/* One word of the driver's own that is kept with the target ("" for none), until the next STOP or target; false: not
 * durable, and nothing may be done that rests on it. RUNTIME_WORD_MAX with its terminator, no blanks. */
MUST_CHECK bool runtime_keep(struct runtime *runtime, const char *word);
const char *runtime_kept(const struct runtime *runtime);

#endif
