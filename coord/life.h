/* The life of a version that a turn installs. One table decides each of its steps, and each rollback; HOST.md prints that table.
 *
 *              stop               install              give up
 *     PROVEN --------> REQUESTED ---------> ON_TRIAL ----------> RETURNING
 *        ^                                     | it passes           | the previous version is back
 *        +-------------------------------------+---------------------+
 *
 * A life_judge_*() function turns what is asked for or seen into an event. The table has the next stage for that event, and the step
 * that the driver runs. The owner of the node (owner.h) runs that step and no other. The caller then passes the event to
 * life_take_event(), and stores the record before the step begins.
 *
 * Example: a turn asks for a START after a kill of the agent, but its version was given up before. The table answers with RESTORE.
 *
 *   L1 a turn's START does not start a version that is returning.
 *   L2 no rollback leads back over a switch at a height.
 *
 * Nothing here reads a clock or a file. */
#ifndef STAGGER_COORD_LIFE_H
#define STAGGER_COORD_LIFE_H

#include "coord/request.h"

#define LIFE_BACKUP_MAX 80 /* of a backup's name, with its terminator */

enum life_stage {
    LIFE_PROVEN,    /* no change is in progress */
    LIFE_REQUESTED, /* the node is stopped for a change */
    LIFE_ON_TRIAL,  /* the new version is there, or a part of it */
    LIFE_RETURNING, /* it is given up, and the previous one is not back yet */
    LIFE_STAGE_COUNT,
};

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
    uint64_t era;
};

/* The record. It outlasts turns, maintenances and the agent. All zero is a node that the agent has never changed. */
struct life {
    enum life_stage stage;
    char version[REQUEST_VERSION_MAX]; /* "" for a plain restart */
    bool has_started;                  /* the node has been started since the change began */
    bool wants_return; /* the operator has asked for the previous version, with its data */
    bool has_switched; /* the latest version that the agent knows of was installed at a height */
    struct way_back way_back;
};

struct life_sight {
    /* The versions. A name is "" if there is none, or if the driver cannot tell. */
    const char *installed, *previous, *target;
    bool leads_back;    /* the previous one differs from the installed one, by name or files */
    bool runs_commands; /* the operator's commands install versions */
    bool has_restore_command;
    bool is_version_of_switch; /* the record's version is the one of the latest switch */
    /* Only life_judge_request(), life_judge_rest() and their events read the rest. For the others it can be zero. */
    const char *backup; /* of the previous version's data */
    /* A driver can have several names for one version, so it answers these two. */
    bool is_previous_installed, is_version_installed;
    /* The turn. */
    bool is_reboot, has_turn_failed, is_turn_offline, is_in_maintenance;
    /* The record's version. */
    bool is_planned;     /* the chain's plan has asked for it */
    bool works;          /* the validator signs with it, or the sentry is in sync */
    bool has_fixed_node; /* it works, and the previous one was stuck */
    bool has_passed;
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
    LIFE_STOP_FOR_REPLACEMENT, /* a further version takes its place, and its predecessor stays the previous one */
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
    /* An upgrade comes. */
    LIFE_SWITCH,
    LIFE_OVERTAKEN, /* after LIFE_GIVE_UP_TOO_LATE, the node has been started as it is */
    LIFE_EVENT_COUNT,
};

struct life_row {
    uint32_t stages; /* a bit for each stage in which it applies */
    enum life_event event;
    enum life_stage next; /* LIFE_STAGE_COUNT: the stage stays */
    enum coord_step_kind step;
    /* Makes the other changes to the record. It can be NULL. */
    void (*note)(struct life *life, const struct life_sight *sight);
};

/* The table. It ends with a row for LIFE_NO_EVENT, which changes nothing. */
extern const struct life_row life_table[];

/* Returns the row for this event, which must be possible in this stage. Its `next` is a real stage. */
struct life_row life_find_row(enum life_stage stage, enum life_event event);

/* Returns what it means that a turn asks for this step. */
enum life_event life_judge_request(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind asked);
/* Returns what it means that the driver's step has succeeded. */
enum life_event life_judge_success(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind step);
/* Returns what has happened while no step was in progress. */
enum life_event life_judge_rest(const struct life *life, const struct life_sight *sight);

/* Moves the record to the event's next stage. For an event that takes the way back, `sight` has that as the previous version. */
void life_take_event(struct life *life, const struct life_sight *sight, enum life_event event);

/* Notes the operator's latest request for a turn, and returns whether that has changed the record. One for a further version takes
 * back a `stagger rollback`. */
bool life_note_request(struct life *life, bool takes_way_back, bool has_target, bool wants_return);

static inline bool life_takes_way_back(enum life_event event)
{
    return event == LIFE_TAKE_WAY_BACK || event == LIFE_TAKE_UNNAMED_WAY_BACK;
}

/* Returns whether the event begins a change, which gets a budget of its own. */
bool life_begins_change(const struct life *life, enum life_event event);

/* Returns whether the change installs a different version, and is not only a restart. Where the agent cannot see what is installed,
 * a named version counts as different. With a restore command any change does, except after a switch at a height. */
bool life_has_other_version(const struct life *life, const struct life_sight *sight);
/* Returns whether a version is on trial, and not a restart that the restore command could undo. */
bool life_is_patch_on_trial(const struct life *life, const struct life_sight *sight);
/* Returns whether the turn is the one that `stagger rollback` has asked for after a trial. */
bool life_is_way_back_queued(const struct life *life, const char *target, bool is_reboot);
bool life_is_way_back_on_trial(const struct life *life);

/* Returns whether installing the target needs no backup, since that of the trial in progress stays good. */
bool life_keeps_backup(const struct life *life, const struct life_sight *sight);
/* Returns whether the target would get the data from before the version on trial, which is given up for it. */
bool life_restores_before(const struct life *life, const struct life_sight *sight);

#endif
