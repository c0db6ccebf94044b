/* A command of the operator's, run beside the loop: hooks, and the steps of the command driver.
 *
 *     errand_run() --> child in a process group of its own, stdin /dev/null, stdout and stderr appended to a file
 *                        |            |                |
 *                     line()       timeout: TERM, then KILL      done() once the child has ended
 *
 * Never waits. What a child of the child holds open is not waited for. The end is seen through a pidfd, so no
 * SIGCHLD handler is needed. (node/base/filter.h is the waiting relative, for short commands with an answer.)
 *
 * The output goes to a file, and lines are read from there, for two reasons: a command that outlives us is not ended by a
 * pipe without a reader, and neither is the node that a `start` command leaves in the background.
 * If that file cannot be written, one in memory stands in until the errand ends: no command fails for the lack of its log.
 *
 * The mark is a file that tells who runs. When we die in the middle of an errand, the next one with that mark first
 * waits for the one that was left behind, and ends it when it exceeds the time. So two of them never run at once.
 */
#ifndef STAGGER_NODE_ERRAND_H
#define STAGGER_NODE_ERRAND_H

#include <czmq.h>

#include "proto/base/fault.h"

#define ERRAND_LINE_MAX 500  /* longer lines are cut; control characters become '?' */
#define ERRAND_GRACE_MS 5000 /* from SIGTERM to SIGKILL */
#define ERRAND_TEXT_MAX 160
#define ERRAND_OUTPUT_MAX                                                                          \
    ((int64_t)4 << 20) /* of the file, before it is moved to its name and ".1" */

struct errand;

enum errand_end_kind {
    ERRAND_NOT_RUN, /* it could not be started, or its end was not seen */
    ERRAND_EXITED,  /* by itself, with the status `number` */
    ERRAND_KILLED,  /* by the signal `number`, which the errand has not sent */
    ERRAND_TIMED_OUT,
    ERRAND_CANCELLED, /* by errand_end() */
};

/* How a command has ended. Decisions read this, and never the text that done() gets. */
struct errand_result {
    enum errand_end_kind kind;
    int number;
};

static inline bool errand_has_exited_with(struct errand_result result, int status)
{
    return result.kind == ERRAND_EXITED && result.number == status;
}

struct errand_config {
    zloop_t *loop;
    char *const *argv;        /* ends with NULL; argv[0] is looked for in PATH; copied */
    char *const *environment; /* "NAME=value" beside our own, ends with NULL; copied; may be NULL */
    int64_t timeout_ms;
    const char *dir;    /* of the next two; copied, as they are. NULL: they are whole paths */
    const char *output; /* the file */
    const char *mark;   /* NULL: none */
    bool is_mark_optional; /* it also runs if the mark cannot be written */
    const int *held;    /* a descriptor that it gets as its number 3, or NULL; not with a mark */
    bool tied;          /* it does not outlive us: SIGTERM, however we end */
    /* It has the rights that the agent was started with, and not those of the node's user: it is a command of the operator's, a driver's
     * tool, or stagger itself. */
    bool as_agent;
    void *owner;
    void (*line)(void *owner, const char *text); /* may be NULL */
    char *
        last; /* ERRAND_LINE_MAX bytes for its last line, or what reason.h makes of all; "" before; may be NULL */
    struct errand_result *result; /* is written before done(); may be NULL */
    /* ok: it ended with status 0. text: "ended with status 3", "was ended by signal 9 (Killed)", "took longer than 10m". */
    void (*done)(void *owner, bool ok, const char *text);
};

/* NULL with a fault when it cannot be started. done() never comes from within the call, and the errand destroys
 * itself before it. line() may not end the errand. */
struct errand *errand_run(const struct errand_config *config, struct fault *fault);

/* As if its time were over: it gets the signals of the end, and done() comes with ok = false. */
void errand_end(struct errand *errand);

/* Kills the group; done() is not called. */
void errand_cancel(struct errand **errand);

/* Lets it run on without us; done() is not called. */
void errand_leave(struct errand **errand);

#endif
