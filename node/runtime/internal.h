/* Declares the runtime's private state, which the files of this folder share. */
#ifndef STAGGER_NODE_RUNTIME_INTERNAL_H
#define STAGGER_NODE_RUNTIME_INTERNAL_H

#include "node/base/errand.h"
#include "node/home/signing_state.h"
#include "node/runtime/host_lock.h"
#include "node/runtime/runtime.h"

enum phase {
    PHASE_IDLE,
    PHASE_EARLY,
    PHASE_PRE,
    PHASE_STAYS, /* the node keeps running for a moment */
    PHASE_DRIVER,
    PHASE_GATE, /* the driver waits until the node may start */
    PHASE_ALSO,
    PHASE_POST,
    PHASE_ENDED
};

/* How far hooks.pre_start is for the node's next start, whether a step or the driver makes that. */
enum pre_start {
    PRE_START_DUE,
    PRE_START_TRIED, /* it runs, or has failed */
    PRE_START_DONE,
    PRE_START_USED, /* the driver has started the node between steps, and post_start is to follow */
};

/* A hook or command in progress. One can run for the step, and one for the health check. */
struct run {
    struct runtime *runtime;
    struct errand *errand;
    enum setting setting;
    runtime_run_done *done;
    void *driver;
    bool due, ok; /* `due`: it has ended, and done() is called in the loop's next round */
    char line[ERRAND_LINE_MAX]; /* the last one that it printed, which says best why it failed */
    char text[RUNTIME_TEXT_MAX];
};

struct runtime {
    struct runtime_config config;
    bool has_reinit_failed;
    bool are_files_back; /* the present rollback has restored the previous version's folder */
    char *dir;
    const struct runtime_driver *driver;
    void *state;
    struct wake *wake;
    struct rollback *rollback; /* NULL: no node is started */
    struct host_lock hold;     /* from a step, or work by hand, until it is meant to run again */
    int64_t home_free_ms;      /* zclock_mono() when that lock was last found free; 0: it was not */
    char target[RUNTIME_TARGET_MAX], previous[RUNTIME_TARGET_MAX], word[RUNTIME_WORD_MAX];
    char version[RUNTIME_TARGET_MAX]; /* of an upgrade's step */

    enum phase phase;
    struct runtime_job job;
    bool begun;        /* a step has started the node, and none has touched it since; */
    bool again;        /* the present one is to start it once more */
    bool has_started;  /* the gate has let this step start the node */
    bool is_hurried;   /* this step was told to end */
    bool has_own_hook; /* runs[0] has a hook of a start that the driver makes between steps */
    enum pre_start pre_start;
    struct { /* as it was before a pre_start that follows no post_stop */
        struct signing_state state;
        struct signing_owner owner;
    } signing;
    bool is_unrestored; /* the operator's restore command has failed in this step */
    int64_t refused_ms; /* since when it waits for another node to leave the data; 0: it does not */
    bool ended_ok;
    uint64_t sync_ticket; /* of the step that has ended */
    char ended_text[RUNTIME_TEXT_MAX];

    void (*checked)(void *owner, bool ok, const char *text);
    bool checked_due, checked_ok;
    char checked_target[RUNTIME_TARGET_MAX];
    char checked_text[RUNTIME_TEXT_MAX];

    struct fault start_obstacle; /* start_obstacle.h, as are the next three */
    bool is_next_waived, is_check_waived, is_step_waived;

    struct run runs[3]; /* of the step, of health, of a stop that cannot wait for the step */
    enum runtime_health told;
    char told_text[RUNTIME_TEXT_MAX];
    struct runtime_exit exit; /* runtime_note_exit() */
    uint64_t falls;
};

struct hooks {
    const char *name;
    enum setting pre, post;
};

extern const struct hooks runtime_step_hooks[], runtime_export_hooks;

/* Calls the done() of a hook or command that has ended, with its stored result. */
void runtime_tell_run(struct run *run);

static inline bool runtime_step_starts(enum coord_step_kind step)
{
    return step == STEP_START || step == STEP_RESTORE;
}

/* Ends the step. Its owner is told in the loop's next round. */
void runtime_end_step(struct runtime *runtime, bool ok, const char *text);

/* Returns whether this hook is set, and is to run. A START that is asked for again while the node
 * runs has none. */
bool runtime_has_hook(const struct runtime *runtime, enum setting setting);

/* Takes the host's lock, and asks the start gate if `asks`. Returns false if the step has ended, or
 * waits in the phase `waiting`. While it waits for people, they can work on the node's data. */
bool runtime_pass_gate(struct runtime *runtime, enum phase waiting, bool asks);

/* Makes the three durable, and then takes them. Returns false if the journal cannot be written. */
MUST_CHECK bool runtime_save_note(struct runtime *runtime, const char *target, const char *previous,
                                  const char *word);
/* Takes them from the note of an earlier agent. */
void runtime_read_note(struct runtime *runtime, const char *line);

/* Runs command.stop next to an installation or its hook, which is not interrupted. Does nothing
 * while an earlier one is running. */
void runtime_run_stop_during_step(struct runtime *runtime);

struct cosmovisor;
/* Finds cosmovisor's tree. Returns false if the driver uses none. */
bool runtime_find_tree(const struct runtime *runtime, struct cosmovisor *tree);

/* Load and save `are_files_back`. It is in the record, since the operator can stop the agent to
 * replace a previous version that does not start. If it cannot be saved, this agent still knows. */
void runtime_load_files_back(struct runtime *runtime);
void runtime_save_files_back(struct runtime *runtime, bool are_back);

#endif
