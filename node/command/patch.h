/* Places a file together with a request to the agent, for `stagger reboot --file` and
 * `stagger upgrade prepare --height`. A child does the work on the files, because it gives up root
 * for good, which the agent's socket can need.
 *
 *     the command                          its child
 *     patch_stage() ---------------------> stages and tries the file, and waits in patch_await_placing()
 *     asks whether it would be refused
 *     patch_place() ---------------------> renames it, and waits in patch_await_acceptance()
 *     sends the request
 *     patch_settle() --------------------> leaves it there or takes it back, and says so by patch_report_settled()
 *
 * The two are one command (coord/placing.h). If the child is killed from its rename until that
 * report, the command ends by the same signal, since it cannot say that nothing has changed.
 *
 * A process has one such child at most. */
#ifndef STAGGER_NODE_COMMAND_PATCH_H
#define STAGGER_NODE_COMMAND_PATCH_H

#include "coord/placing.h"
#include "node/command/commands.h"

struct patch_file {
    const char *name, *file;
    const char *checksum; /* NULL: not given */
    bool dry_run, force;
};

/* `stagger upgrade prepare` under the name of `reboot`. Its dry run only checks, and prints no
 * steps. */
extern const struct command patch_placing;

/* Puts the file in place, with the call's configuration. Returns the exit status. */
int patch_prepare_file(const struct command_call *call, const struct patch_file *patch);

/* Runs work that gives up root for good, which the agent's socket can need afterwards. Returns its
 * exit status. */
int patch_run_in_child(struct command_call *call, int (*work)(struct command_call *call));

/* Starts `work` in the child, and waits until it has staged its file or has ended. Returns the exit
 * status. */
int patch_stage(struct command_call *call, int (*work)(struct command_call *call));

/* Has the child place its file, if it has staged one. Returns the exit status. */
int patch_place(void);

/* Has the child keep what it has placed, or undo all, and waits for its end. Returns its exit
 * status, or COMMAND_DONE if it has ended before, or has reported that the file is settled. */
int patch_settle(bool keeps);

/* Returns whether this process is the child of patch_stage(). */
bool patch_is_child(void);

/* Both return whether the command wants the work to continue, and no answer if it has died. They
 * say yes at once if this process is no such child. */
enum placing_answer patch_await_placing(void);
enum placing_answer patch_await_acceptance(void);

/* Tells the command that the file is where it stays, so that only tidying up is left. */
void patch_report_settled(void);

/* Checks that the value of --file is a URL or can be read. It opens nothing, since the command can
 * still be root. */
MUST_CHECK bool patch_check_file(const char *file, struct fault *fault);

#endif
