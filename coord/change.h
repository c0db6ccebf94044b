/* A change of the node consists of the steps that install a version, the trial that shows whether
 * it works, and the rollback to the previous one. A plain restart is a change too.
 *
 *     STOP --> REINIT --> START --> on trial --> the validator signs with it, or, out of the set, its node is in step --> done
 *              back up,              |
 *              install               +-- exits, stalls, or signs nothing: again, and after `attempts` RESTORE:
 *                                                                         the previous version and its data
 *
 * All changes follow this: that of a turn, an upgrade at a height, and a restart with new settings.
 * They differ only in when they start and whether they can be rolled back. After an upgrade's
 * height they cannot, because the chain has the new rules. Then the new version is retried until it
 * works, or until the operator provides one that does.
 *
 * A running process proves nothing: it might exit a moment later, hang, or follow the chain without
 * signing. A version is proved only by the validator's signature or, while the validator is out of
 * the set, by a node that is in sync. After a turn the node must also have followed the chain for
 * TRIAL_YOUNG_MS without a break, since it might sign a few blocks and exit after each start, and
 * for TRIAL_EXITS_MS without an exit, since some exit as late as that.
 *
 *     the node                                          is it stalled?
 *     signs                                             no
 *     is in step, and no signature is expected          no: out of the set, or the chain has halted
 *     answers nothing or catches up, and makes progress no, however long that takes: it migrates its stores, or replays blocks
 *     none of these                                     after `limit_ms`, or half of the time after which the chain jails
 *     is in step, in the set, and does not sign         likewise, and after TRIAL_MUTE_MS at the latest
 */
#ifndef STAGGER_COORD_CHANGE_H
#define STAGGER_COORD_CHANGE_H

#include "coord/coord.h"

#define CHANGE_NO_WAY_BACK UINT32_MAX

/* All zero if no change is in progress. */
struct change {
    enum coord_step_kind step; /* in progress */
    uint32_t attempts;         /* failures of this step in a row, or exits of a version on trial */
    bool trial;                /* a version was installed, and is not proved yet */
};

enum change_next {
    CHANGE_RESTS,   /* no step is left */
    CHANGE_STEPS,   /* run `step` next */
    CHANGE_REPEATS, /* retry `step` after a delay */
    CHANGE_LEAVES,  /* the node cannot be stopped, and stays as it was */
    CHANGE_RETURNS, /* roll back to the previous version */
};

/* Records that the current step has ended, and returns what to do next. The change is rolled
 * back after `attempts` failures, or never with CHANGE_NO_WAY_BACK. */
enum change_next change_ended(struct change *change, bool ok, uint32_t attempts);

/* Records that the node has exited with a version on trial, and returns whether to retry or roll
 * back. */
enum change_next change_exited(struct change *change, uint32_t attempts);

/* --- the trial --- */

#define TRIAL_LIMIT_MS 600000 /* the default limit */
#define TRIAL_MUTE_MS 60000
#define TRIAL_YOUNG_MS 60000
#define TRIAL_EXITS_MS 300000

struct trial_facts {
    struct instant now;
    bool in_step;        /* the node answers, and is in sync */
    bool expected;       /* the validator is in the set, and blocks are made */
    bool signs;          /* the latest block has its signature */
    bool progresses;     /* its process works, or its height rises */
    int64_t limit_ms;    /* set by the operator */
    int64_t patience_ms; /* until the chain punishes missed blocks; INT64_MAX: never */
};

/* Set to zeros at first, and whenever the node is started. */
struct trial {
    struct instant since; /* of the latest sign of life */
};

/* Returns whether the version on trial has shown no sign of life for too long, by the table
 * above. Call it every few seconds. */
bool trial_is_stalled(struct trial *trial, const struct trial_facts *facts);

#endif
