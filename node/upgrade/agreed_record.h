/* Records an upgrade at an agreed height (agreed.h) as a part of owner.json, and
 * decides from it what the node's halt-height has to be. The rules here read no clock and open
 * nothing.
 *
 *     PLANNED --the node stands at H--> HALTED --the version is installed--> INSTALLED --it signs--> (gone)
 *        |  \--it runs past H--> MISSED    |      /--the old version is back--/
 *        +--------- cancelled ------+------+--> CANCELLED --the node runs without the height--> (gone)
 *
 * The record has two further stages: that of the setting in app.toml, and that of the node's run.
 * One table in agreed_rules.c moves all three, and nothing else does.
 *
 * The node reads its settings only at its start, so there are three heights, and a restart is owed
 * while the last two differ:
 *
 *     plan.height   what the operator wants
 *     written       what the agent has put into app.toml
 *     loaded        what the running node has
 *
 *     {"version":1,"name":"v2","height":500,"stage":"planned","written":500,"loaded":500,"proof":"query",...}
 *
 *   A1 the plan is armed only if the node has reported the height, or was started after the edit.
 *   A2 app.toml keeps the height from the first edit until the version is installed, or the plan
 *      ends.
 *   A3 the old version is not started where that could execute a block after the height
 *      (coord/announced.h).
 *   A4 the new version is installed only on a node that has stopped at the height. */
#ifndef STAGGER_NODE_UPGRADE_AGREED_RECORD_H
#define STAGGER_NODE_UPGRADE_AGREED_RECORD_H

#include "coord/announced.h"
#include "node/driver/keeper.h"
#include "node/home/upgrade_info.h"

enum agreed_stage {
    AGREED_NONE,
    AGREED_PLANNED,
    AGREED_HALTED,
    AGREED_INSTALLED,
    AGREED_MISSED,
    AGREED_CANCELLED,
};

/* Whether the node has read the height that was written. */
enum agreed_setting {
    SETTING_IS_READ,
    /* app.toml was changed after the last start that the agent knows of. Someone else might have
     * restarted the node since, unless its process is still `pid`. */
    SETTING_IS_EDITED,
    SETTING_IS_LOADING,   /* the node was started after the edit, and has not answered yet */
    SETTING_IS_OVERRULED, /* it has then reported a different height, so a restart is no use */
};

enum agreed_run {
    RUN_OPEN,    /* the node runs, or nothing says where it has ended */
    RUN_HELD,    /* it should be started, and that waits for evidence */
    RUN_CLEARED, /* it is down, and can be started */
    RUN_STUCK,   /* it takes no blocks, and the agent restarts it without a turn */
};

enum agreed_event {
    AGREED_IS_PLANNED, /* with a new name or height */
    AGREED_IS_PLANNED_AGAIN,
    AGREED_IS_CANCELLED,
    AGREED_NODE_HALTS,
    AGREED_NODE_RUNS_PAST,
    AGREED_DATA_ARE_OLDER, /* someone has started a halted node on data from before the height */
    AGREED_VERSION_IS_INSTALLED,
    AGREED_FILE_IS_EDITED,
    AGREED_FILE_IS_LOADED, /* by a start of the agent's */
    AGREED_HEIGHT_IS_REPORTED,
    AGREED_OTHER_HEIGHT_IS_REPORTED,
    AGREED_NO_HEIGHT_IS_REPORTED,
    AGREED_EDIT_IS_PAST, /* the node is beyond a height that was removed */
    AGREED_NODE_RUNS,
    AGREED_NODE_GETS_STUCK, /* at a height that is no longer wanted */
    AGREED_START_IS_WANTED, /* after a crash while restarts are off, or by one that was refused */
    AGREED_EVIDENCE_COMES,
    AGREED_START_IS_ALLOWED, /* and someone is about to make it */
    AGREED_EVENT_COUNT,
};

/* What the node does at its halt height, as far as its answer to the query Config tells. */
enum agreed_sdk {
    SDK_NOT_ASKED,
    SDK_UNKNOWN, /* it does not have that query */
    SDK_EXITS,   /* up to 0.47: it executes the block and exits, and one more at each start */
    SDK_STAYS,   /* from 0.50: it refuses that block or the next, and keeps answering */
};

enum agreed_proof { PROOF_NONE, PROOF_START, PROOF_QUERY };

struct agreed_record {
    enum agreed_stage stage;
    enum agreed_setting setting;
    enum agreed_run run;
    struct height_plan plan;
    bool stays_down; /* the operator says that nothing restarts the node when it exits */
    /* The node has crossed the height before, and a backup has taken it back. Its signing state and
     * its earlier output then say nothing about its data. */
    bool is_repeated;
    enum agreed_sdk sdk;
    uint64_t written, loaded;
    enum agreed_proof proof; /* of `loaded` */
    int pid;
    int64_t cleared_ns;             /* when the data of a cleared node were last written */
    struct announced_block last;    /* as evidence after a power cut */
    char policy[KEEPER_POLICY_MAX]; /* of the container, as earlier releases have kept it */
};

/* What is known of the node at this moment. */
struct agreed_sight {
    bool answers;
    uint64_t stored, applied; /* its blocks, at its latest answer */
    int64_t rests_ms;         /* from the first answer with these heights to the latest */
    bool is_down;             /* no process of it runs */
    bool is_run_unknown;  /* anyone can have started its last run, which the agent did not stop */
    bool has_just_exited; /* by itself, within seconds of that answer */
    int64_t silent_ms;    /* how long it has not answered */
    uint64_t signed_to;   /* the latest block in its signing state; 0: none */
    uint64_t logged;      /* the halt height at which its output says it has stopped; 0: none */
};

/* --- the file --- */

/* Reads the record; its stage is AGREED_NONE if there is none. Fails if the file is damaged. */
MUST_CHECK bool agreed_record_load(const char *dir, struct agreed_record *record,
                                   struct fault *fault);
/* Saves the record durably, or removes it if its stage is AGREED_NONE. */
MUST_CHECK bool agreed_record_save(const char *dir, const struct agreed_record *record,
                                   struct fault *fault);
bool agreed_record_equals(const struct agreed_record *one, const struct agreed_record *other);
const char *agreed_name_stage(enum agreed_stage stage);
const char *agreed_name_proof(enum agreed_proof proof);

/* --- the rules --- */

/* Moves the three stages. */
void agreed_take_event(struct agreed_record *record, enum agreed_event event);

/* Returns whether the record has this plan, and it is not cancelled. */
bool agreed_is_plan(const struct agreed_record *record, const struct height_plan *plan);

/* Takes a new plan, or moves the present one. */
void agreed_set_plan(struct agreed_record *record, const struct height_plan *plan, bool stays_down);
void agreed_cancel_plan(struct agreed_record *record);

/* Returns the halt-height that app.toml should have; 0 for none. */
uint64_t agreed_find_wanted_height(const struct agreed_record *record);

/* Notes that app.toml is about to get this height. `pid` is the node's process, or 0. */
void agreed_note_edit(struct agreed_record *record, uint64_t height, int pid);
/* Notes that the node is being started, with the height that was written. */
void agreed_note_start(struct agreed_record *record);
/* Notes the halt height that the running node reports. */
void agreed_note_report(struct agreed_record *record, uint64_t height, int pid);
/* Notes that the node runs, and cannot report its halt height. */
void agreed_note_no_report(struct agreed_record *record);

/* Returns whether app.toml has changed since the last start that is known to have read it. */
bool agreed_is_setting_unread(const struct agreed_record *record);
/* Returns whether the node, whose process is `pid`, might not have the height that was written. */
bool agreed_owes_restart(const struct agreed_record *record, int pid);
/* Returns whether the running node is proven to halt, at `loaded` (A1). */
bool agreed_is_armed(const struct agreed_record *record);

/* Advances the stage by what the node has done: it has halted, or has run past the height. */
void agreed_judge_node(struct agreed_record *record, const struct agreed_sight *seen);

#endif
