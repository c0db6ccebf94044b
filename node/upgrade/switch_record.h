/* Records how far the switch at a height has come, as a part of owner.json. The
 * driver `process` needs no record: its link `current` says what is installed, and it starts any
 * node that is down. The other drivers start nothing outside of a step, and some cannot see what
 * is installed.
 *
 *              before STOP          before REINIT             after REINIT           it has signed
 *     NONE ---------------> STOPPING -----------> INSTALLING ------------> INSTALLED -------------> DONE
 *                              ^                                               |
 *                              +------ the operator brings another version ----+
 *
 *     {"name":"v2","height":500,"stage":"installing","owes_start":true,
 *      "replaces":false,"is_requested":false,"target":"","fingerprint":"0"}
 *
 *   R1 a node that the agent has stopped is started again, by this agent or the next.
 *   R2 one backup is made for an upgrade, however often its steps are repeated: a later one could
 *      hold data that the new version has touched, and push the first one out.
 *   R3 once the version is installed, only the operator causes another installation. */
#ifndef STAGGER_NODE_UPGRADE_SWITCH_RECORD_H
#define STAGGER_NODE_UPGRADE_SWITCH_RECORD_H

#include "node/home/upgrade_info.h"

enum switch_stage {
    SWITCH_NONE,
    SWITCH_STOPPING,
    SWITCH_INSTALLING,
    SWITCH_INSTALLED,
    SWITCH_DONE, /* also if the node has passed the height without this agent */
};

struct switch_record {
    struct height_plan plan;
    enum switch_stage stage;
    bool owes_start;   /* the agent has begun to stop the node, and has not started it since */
    bool replaces;     /* a version was installed for this plan before */
    bool is_requested; /* the operator has asked for `target`, and it is not installed yet */
    char target[RUNTIME_TARGET_MAX]; /* of `stagger reboot --to`; "": the plan's version */
    uint64_t fingerprint;            /* of the plan's version at the latest installation */
    int64_t past_ns;                 /* for era_is_upgrade_repeated(), once it is done */
};

/* Returns the record in the agent's folder; its stage is SWITCH_NONE if there is none. */
struct switch_record switch_record_load(const char *dir);
MUST_CHECK bool switch_record_save(const char *dir, const struct switch_record *record,
                                   struct fault *fault);

/* Returns when the upgrade-info.json in `home` was written, or 0 if there is none. */
int64_t switch_record_read_request_ns(const char *home);

bool switch_record_is_about(const struct switch_record *record, const struct height_plan *plan);

/* Returns whether an installation has begun or is requested, and has not succeeded yet. */
bool switch_record_is_unfinished(const struct switch_record *record);

/* Notes that the node is about to be stopped, to install a version for `plan`. */
void switch_record_begin(struct switch_record *record, const struct height_plan *plan);

/* Notes that the installation is about to run. If the plan's version has a new `fingerprint`, the
 * operator has brought it after his own target, which is forgotten. */
void switch_record_begin_install(struct switch_record *record, uint64_t fingerprint);

#endif
