/* The life of a version. One table decides each of its steps; HOST.md prints it. Whether a version
 * has failed is decided in verdict.h and change.h. The turn (turn_change.c) then asks for a
 * rollback, and the table says which step it gets.
 *
 *              stop               install              give up
 *     PROVEN --------> REQUESTED ---------> ON_TRIAL ----------> RETURNING
 *      ^  ^                                    | it passes           | the previous version is back
 *      |  +------------------------------------+---------------------+
 *      +-- it works -- FINAL <-- an upgrade's height comes, in any stage
 *
 * A life_judge_*() function turns what is asked for or seen into an event. The table has the next
 * stage for that event, and the step that the driver runs. The owner of the node (owner.h) runs
 * that step and no other. The caller then passes the event to life_take_event(), and stores the
 * record before the step begins.
 *
 * Example: a turn asks for a START after a kill of the agent, but its version was given up before.
 * The table answers with RESTORE.
 *
 *   L1 a turn's START does not start a version that is returning.
 *   L2 no rollback leads back over a switch at a height.
 *   L3 a switch that has stopped the node owes it an installation and a start, however often the
 *      agent is killed.
 *   L4 an upgrade gets one backup: a later one could hold data that its version has touched, and
 *      push the first one out.
 *
 * Nothing here reads a clock or a file. */
#ifndef STAGGER_COORD_LIFE_H
#define STAGGER_COORD_LIFE_H

#include "coord/era.h"
#include "coord/request.h"

#define LIFE_BACKUP_MAX 80 /* of a backup's name, with its terminator */

enum life_stage {
    LIFE_PROVEN,    /* no change is in progress */
    LIFE_FINAL,     /* an upgrade at a height has the node, and its version has not worked yet */
    LIFE_REQUESTED, /* a turn has stopped the node for a change */
    LIFE_ON_TRIAL,  /* the new version is there, or a part of it */
    LIFE_RETURNING, /* it is given up, and the previous one is not back yet */
    LIFE_STAGE_COUNT,
};

/* What is on trial, or is given up. A snapshot is a patch of the data (snapshot.h). */
enum life_subject { LIFE_OF_VERSION, LIFE_OF_DATA };

/* What the latest patch has replaced, for a `stagger rollback` after its trial. */
struct way_back {
    enum way_back_stage {
        WAY_BACK_NONE,
        WAY_BACK_OPEN,      /* the patch has passed */
        WAY_BACK_TAKEN,     /* the operator has asked for the previous version */
        WAY_BACK_RESTORING, /* and for its data, which are being restored */
        WAY_BACK_USED,      /* the patch is undone, so a late `rollback` goes no further */
        WAY_BACK_CLOSED,    /* by an upgrade */
    } stage;
    char patch[REQUEST_VERSION_MAX];
    char previous[REQUEST_VERSION_MAX]; /* "": only the operator's commands know it */
    char backup[LIFE_BACKUP_MAX];
    uint64_t content; /* of the previous version, when it last ran; 0: unknown */
    uint64_t era;
    bool is_by_hand; /* a person has installed the patch, outside a turn */
};

/* The proven version, as it was last seen to run. Of a version on trial it has the name with which
 * that was last started. */
struct life_seen {
    char name[REQUEST_VERSION_MAX];
    uint64_t content; /* 0: it has not been seen since the agent has installed it */
    uint64_t era;     /* in which it was first seen */
};

/* The record. It outlasts turns, maintenances and the agent. All zero is a node that the agent has
 * never changed. */
struct life {
    enum life_stage stage;
    enum life_subject subject;
    char version[REQUEST_VERSION_MAX]; /* "": a restart, or the upgrade's own version */
    bool has_started;                  /* the node has been started since the change began */
    bool wants_return; /* the operator has asked for the previous version, with its data */
    bool has_switched; /* the latest version that the agent knows of was installed at a height */
    struct way_back way_back;
    struct life_seen seen;
    /* that of the proven version, while a turn's version takes its place */
    uint64_t replaced_content;
    /* The latest upgrade at a height that the node has needed. */
    struct height_plan upgrade;
    bool is_upgraded;          /* a version is installed for it, or the node has passed it */
    enum coord_step_kind owed; /* STEP_STOP, then STEP_REINIT, then nothing but a start */
    uint64_t fingerprint;      /* of the upgrade's own version, when it was last installed */
    int64_t past_ns;           /* for era_is_upgrade_repeated() */
};

/* The upgrade that an event is about. */
struct life_upgrade {
    struct height_plan plan;
    uint64_t fingerprint; /* of its version; 0: unknown */
    int64_t asked_ns;     /* when the node's upgrade-info.json was written */
    const char *named;    /* the version that the operator wants in its place */
};

struct life_sight {
    /* The versions. A name is "" if there is none, or if the driver cannot tell. */
    const char *installed, *previous, *target;
    bool leads_back;    /* the previous one differs from the installed one, by name or files */
    bool runs_commands; /* the operator's commands install versions */
    bool has_restore_command;
    bool is_version_of_switch; /* the record's version is the one of the latest switch */
    struct life_upgrade upgrade;
    /* Only the judges of requests and of a rest read the following, and their events. For the
     * others it can be zero. */
    const char *backup; /* of the previous version's data */
    /* A driver can have several names for one version, so it answers these two. */
    bool is_previous_installed, is_version_installed;
    /* The turn. */
    bool is_reboot, has_turn_failed, is_turn_offline, is_in_maintenance;
    bool loads_snapshot;
    /* The record's version. */
    bool is_planned;     /* the chain's plan has asked for it */
    bool works;          /* the validator signs with it, or the sentry is in sync */
    bool has_fixed_node; /* it works, and the previous one was stuck */
    bool has_passed;
    uint64_t content; /* a fingerprint of what the node was last started with; 0: unknown */
    bool runs;
    /* The chain. */
    uint64_t era;
    bool has_chain_halted;
    bool has_reached_upgrade; /* the chain is at an upgrade's height, or beyond it */
    bool was_upgrade_due; /* its plan still stood at that height, or the node has halted there */
};

enum life_event {
    LIFE_NO_EVENT,
    /* A turn asks for a step. */
    LIFE_STOP_FOR_WORK,
    LIFE_STOP_FOR_CHANGE,
    LIFE_STOP_FOR_SUCCESSOR, /* the version on trial becomes the previous one */
    /* a further version takes its place, and its predecessor stays the previous one */
    LIFE_STOP_FOR_REPLACEMENT,
    LIFE_STOP_FOR_SNAPSHOT,
    LIFE_INSTALL,
    LIFE_INSTALL_ON_OLDER_DATA,
    LIFE_TAKE_WAY_BACK, /* with its data */
    LIFE_TAKE_UNNAMED_WAY_BACK,
    LIFE_GIVE_UP,
    LIFE_GIVE_UP_TOO_LATE,
    LIFE_REPLACED_BY_HAND,
    LIFE_START,
    /* A step has succeeded. */
    LIFE_IS_INSTALLED,
    LIFE_PREVIOUS_IS_BACK,
    /* No step is in progress. */
    LIFE_TURN_ENDS,
    LIFE_PASSES,
    LIFE_RESTORED_BY_HAND,
    LIFE_ROLLBACK_IS_DROPPED,
    LIFE_IS_SEEN,
    LIFE_INSTALLED_BY_HAND,
    LIFE_OVERTAKEN, /* after LIFE_GIVE_UP_TOO_LATE, the node has been started as it is */
    /* An upgrade comes. */
    LIFE_UPGRADE_IS_NEEDED, /* and the node's upgrade-info.json does not say so */
    LIFE_VERSION_IS_BROUGHT,
    LIFE_STOP_FOR_UPGRADE,
    LIFE_SWITCH,
    LIFE_UPGRADE_IS_INSTALLED,
    LIFE_UPGRADE_IS_FOUND, /* its version is installed, and the record does not say so */
    LIFE_HAS_STARTED,
    LIFE_UPGRADE_IS_OVER,
    LIFE_SWITCH_IS_DROPPED,
    LIFE_LAUNCH, /* the version for KIRA's halt is installed */
    LIFE_EVENT_COUNT,
};

/* What `stagger rollback` leads to. */
enum life_undo {
    UNDO_TRIAL, /* the version on trial is given up */
    UNDO_PATCH, /* a turn takes the way back */
    UNDO_FILES, /* it restores the files that a person has replaced */
    UNDO_IS_UNDER_WAY,
    UNDO_NOT_ACROSS_UPGRADE,
    UNDO_NOT_BEFORE_REQUEST, /* a different version waits for its turn */
    UNDO_NOT_TWICE,
    UNDO_NOT_WITHOUT_PATCH,
    UNDO_NOT_IN_PLACE,       /* the patch has replaced the previous version's files */
    UNDO_NOT_TO_OTHER_FILES, /* a person has replaced them since */
    UNDO_NOT_WITHOUT_NAME,
    UNDO_NOT_WITHOUT_BACKUP,
};

struct life_wish {
    bool wants_data;
    bool is_at_upgrade, is_in_turn;
    bool is_other_queued;
    /* These are about the way back. */
    bool is_obsolete; /* an upgrade has replaced its version */
    bool has_backup, can_restore;
    uint64_t content; /* of the files that have its version's name now; 0: unknown */
    bool has_files;   /* the agent has a copy of the folder, and that differs from it */
};

struct life_row {
    uint32_t stages; /* a bit for each stage in which it applies */
    enum life_event event;
    enum life_stage next; /* LIFE_STAGE_COUNT: the stage stays */
    enum coord_step_kind step;
    /* Makes the other changes to the record. It can be NULL. */
    void (*note)(struct life *life, const struct life_sight *sight);
    const char *reason; /* why the event leads there */
};

/* The table. It ends with a row for LIFE_NO_EVENT, which changes nothing. */
extern const struct life_row life_table[];

/* Returns the row for this event, which must be possible in this stage. Its `next` is a real
 * stage. */
struct life_row life_find_row(enum life_stage stage, enum life_event event);

/* Returns what it means that a turn asks for this step. */
enum life_event life_judge_request(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind asked);
/* Returns what it means that the driver's step has succeeded. */
enum life_event life_judge_success(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind step);
/* Returns what becomes of the operator's wish to undo the latest patch. */
enum life_undo life_judge_undo(const struct life *life, const struct life_sight *sight,
                               const struct life_wish *wish);
/* Returns what has happened while no step was in progress. */
enum life_event life_judge_rest(const struct life *life, const struct life_sight *sight);

/* Moves the record to the event's next stage. For an event that takes the way back, `sight` has
 * that as the previous version. */
void life_take_event(struct life *life, const struct life_sight *sight, enum life_event event);

/* Notes the operator's latest request for a turn, and returns whether that has changed the record.
 * One for a further version takes back a `stagger rollback`. */
bool life_note_request(struct life *life, bool takes_way_back, bool has_target, bool wants_return);

/* Returns whether a turn's change has begun, and has neither passed nor been undone. */
static inline bool life_is_changing(const struct life *life)
{
    return life->stage >= LIFE_REQUESTED;
}

/* Returns whether a turn's version is there, and its predecessor is kept for a rollback. */
static inline bool life_keeps_previous(const struct life *life)
{
    return life->stage >= LIFE_ON_TRIAL;
}

/* Returns whether an upgrade's version is installed, and has not worked yet. */
static inline bool life_awaits_upgrade(const struct life *life)
{
    return life->stage == LIFE_FINAL && life->is_upgraded;
}

static inline bool life_owes_install(const struct life *life)
{
    return life->stage == LIFE_FINAL && life->owed != STEP_NONE;
}

/* Returns whether what the change has saved of the previous version stays, even if the node is
 * stopped again (L4). */
static inline bool life_keeps_copies(const struct life *life)
{
    return life_keeps_previous(life) || (life->stage == LIFE_FINAL && life->owed == STEP_REINIT);
}

bool life_is_about(const struct life *life, const struct height_plan *plan);
/* Returns the backup that a `stagger rollback` after the trial is waiting for, or "". */
const char *life_get_older_backup(const struct life *life);

static inline bool life_takes_way_back(enum life_event event)
{
    return event == LIFE_TAKE_WAY_BACK || event == LIFE_TAKE_UNNAMED_WAY_BACK;
}

/* Returns whether the event begins a change, which gets a budget of its own. */
bool life_begins_change(const struct life *life, enum life_event event);

/* Returns whether the change installs a different version or data, and is not only a restart. Where the
 * agent cannot see what is installed, a named version counts as different. With a restore command
 * any change does, except after a switch at a height. */
bool life_has_other_version(const struct life *life, const struct life_sight *sight);
/* Returns whether a version is on trial, and not a restart that the restore command could undo. */
bool life_is_patch_on_trial(const struct life *life, const struct life_sight *sight);
/* Returns whether the present version is one that a person has installed in this era. */
bool life_runs_own_version(const struct life *life, uint64_t era);
/* Returns whether the way back leads to earlier files of the same folder. */
bool life_returns_in_place(const struct life *life);
/* Returns whether the turn is the one that `stagger rollback` has asked for after a trial. */
bool life_is_way_back_queued(const struct life *life, const char *target, bool is_reboot);

/* Returns whether installing the target needs no backup, since that of the trial in progress stays
 * good. */
bool life_keeps_backup(const struct life *life, const struct life_sight *sight);
/* Returns whether the target would get the data from before the version on trial, which is given up
 * for it. */
bool life_restores_before(const struct life *life, const struct life_sight *sight);

#endif
