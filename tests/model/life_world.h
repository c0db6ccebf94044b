/* What the files of the search of a version's life share:
 *
 *     life_search.c     the events, and the search
 *     life_host.c       the agent and the driver
 *     life_detours.c    maintenances, the ladder, and what others do to a version
 *     life_placing.c    a command that places the patch's file
 */
#ifndef STAGGER_TESTS_MODEL_LIFE_WORLD_H
#define STAGGER_TESTS_MODEL_LIFE_WORLD_H

#include "coord/owner.h"
#include "coord/placing.h"
#include "coord/snapshot.h"

#define PLAN 7 /* its fingerprint */
#define HEIGHT 100

enum event {
    /* These happen on a calm host too, in this order of preference. */
    STEP_SUCCEEDS,
    PARTS_ASK,
    DRIVER_STARTS_NODE,
    TURN_COMES,
    TRIAL_PASSES,
    UPGRADE_WORKS,
    NODE_HALTS_AGAIN,
    PLACING_CONTINUES,
    MAINTENANCE_ENDS,
    CALM_COUNT,
    /* These happen once. */
    PATCH_IS_REQUESTED = CALM_COUNT,
    FIX_IS_REQUESTED,
    ROLLBACK_IS_REQUESTED,
    RESTART_IS_REQUESTED,
    PERSON_INSTALLS,
    PLAN_ASKS,
    PLAN_IS_WITHDRAWN,
    HEIGHT_COMES,
    EARLIER_VERSION_IS_FORCED,
    RESTART_FOLLOWS_UPGRADE,
    FILE_IS_BROUGHT,
    BROKEN_FILE_IS_BROUGHT,
    SOURCE_GETS_STUCK,
    /* So do these detours. */
    MAINTENANCE_BEGINS,
    PERSON_RESTORES,
    PERSON_REPLACES_FAILED,
    PERSON_REPLACES_PATCH,
    FIX_REPLACES_ROLLBACK,
    TURN_DROPS_ROLLBACK,
    TURN_IS_REQUESTED,
    SNAPSHOT_IS_REQUESTED,
    HALT_COMES,
    NODE_LOGS_UPGRADE,
    NEXT_UPGRADE_IS_NEEDED,
    UPGRADE_IS_SKIPPED,
    SUPERVISOR_SWITCHES,
    NODE_IS_FOUND_PAST_HEIGHT,
    /* These are accidents. */
    TRIAL_FAILS,
    TURN_FORGETS_ROLLBACK,
    STEP_FAILS,
    AGENT_IS_KILLED,
    AGENT_IS_KILLED_AFTER_WORK,
    RENAME_FAILS,
    PLACER_IS_KILLED,
    PLACER_IS_KILLED_AFTER_WORK,
    COMMAND_IS_KILLED,
    EVENT_COUNT,
};

#define BIT(event) (UINT64_C(1) << (event))

struct driver {
    const char *name;
    bool sees_versions; /* otherwise only the process that runs shows what is installed */
    bool runs_commands;
    bool keeps_node_up; /* and its link shows whether a switch has installed its version */
};

enum version { NO_VERSION, FIRST_VERSION, PATCH, FIX, UPGRADE, OWN_VERSION, VERSION_COUNT };

/* A command such as `stagger reboot --file`, and its child that has the file. */
struct placer {
    bool is_at_work, has_command;
    enum placing_step step;
    bool is_placed, is_accepted;
};

struct host {
    const struct driver *driver;
    uint64_t world;
    struct owner_record record;
    enum version installed, previous, target;
    enum version data, backup; /* the version that has last written them */
    enum version given_up;     /* its rollback has begun */
    enum version before_own;   /* what a person has replaced */
    enum version expected;     /* the operator has decided that it starts next */
    enum snapshot_stage snapshot;
    enum coord_step_kind turn_step;
    bool runs, is_kept_up, is_reboot, has_turn_failed, has_begun_install;
    bool is_upgraded, is_overruled;
    struct placer placer;
    uint32_t upgrade_backups;
    bool is_in_maintenance;
    enum owner_goal ladder_goal;
    uint64_t happened;
    uint32_t accidents;
};

static inline bool has_happened(const struct host *host, enum event event)
{
    return (host->happened & BIT(event)) != 0;
}

/* --- life_search.c --- */

/* Prints the events so far and exits, unless the invariant holds. */
void require(bool holds, const char *invariant);
/* Notes that the search has reached the table's row for this event. */
void note_row(enum life_stage stage, enum life_event event);
bool can_take_request(const struct host *host);
void request_turn(struct host *host, enum version target, bool takes_way_back, bool is_return);

/* --- life_host.c --- */

enum version find_version(const char *name);
struct life_sight look(const struct host *host);
void take_event(struct host *host, enum life_event event);
void take_rest(struct host *host);
void bring_version(struct host *host, enum version named);
void decide(struct host *host, bool is_retry_due);
enum owner_goal find_upgrade_goal(const struct host *host);
void ask_again(struct host *host);
void start_node(struct host *host);
void run_step(struct host *host);
void end_step(struct host *host, bool ok);
void kill_agent(struct host *host);
/* Lets the version on trial hang while the chain continues, and checks that the trial fails. */
void check_that_hang_is_not_excused(const struct host *host);
/* Checks that a foreign signature would end the node in this state, and that nothing else does. */
void check_that_key_is_watched(const struct host *host);

/* --- life_detours.c --- */

bool is_detour(enum event event);
bool is_detour_possible(const struct host *host, enum event event);
void apply_detour(struct host *host, enum event event);

/* --- life_placing.c --- */

bool is_placing_event(enum event event);
void apply_placing_event(struct host *host, enum event event);

#endif
