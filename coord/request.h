/* Requests to restart the node, each with its owner and its outcome. A part that waits for one, or
 * withdraws one, reads it here, because the turn's memory has only the latest of them.
 *
 *     WAITING --> CARRIED_OUT --> DONE
 *        +------------+---------> FAILED, CANCELLED, REPLACED, OUTDATED
 *
 *   R1 requests that wait for a turn share it. A version that the turn will no longer install is
 *      replaced, but never by a restart.
 *   R2 a request is done when it was carried out, and the trial after it is over.
 *   R3 a version that is rolled back, or replaced in its trial, is not done. A restart stays one,
 *      unless the node fails.
 *   R4 an owner withdraws only its own request. The turn is cancelled once no one waits for it.
 *   R5 an outcome never changes.
 *   R6 a version is installed in the era in which it was asked for, or not at all (HOST.md).
 *   R7 a request that a plan has made ends when no plan with that fingerprint stands any more.
 */
#ifndef STAGGER_COORD_REQUEST_H
#define STAGGER_COORD_REQUEST_H

#include "coord/coord.h"

#define REQUEST_VERSION_MAX 200 /* with its terminator */
#define REQUESTS_MAX 16
#define REQUEST_ANY_ERA UINT64_MAX /* of a request from an earlier release */

enum request_owner {
    REQUEST_OF_OPERATOR,
    REQUEST_OF_PLAN,          /* a rolling upgrade, or one whose halt the node has missed */
    REQUEST_OF_SERVICES,      /* the other parts of a plan that halts */
    REQUEST_OF_AGREED_HEIGHT, /* the node has to load halt-height */
    REQUEST_OF_SIGNING_STATE, /* the node has to load its signing state */
    REQUEST_OWNER_COUNT,
};

enum request_kind {
    REQUEST_RESTART,
    REQUEST_INSTALL,
    REQUEST_RETURN, /* to the previous version, which has no name with some drivers */
    REQUEST_LOAD,   /* of a snapshot (snapshot.h); it names no version */
    REQUEST_KIND_COUNT,
};

enum request_stage {
    REQUEST_WAITING,
    REQUEST_CARRIED_OUT,
    REQUEST_DONE,
    REQUEST_FAILED,
    REQUEST_CANCELLED,
    REQUEST_REPLACED,
    REQUEST_OUTDATED, /* an upgrade has come before its turn */
    REQUEST_STAGE_COUNT,
};

struct request {
    uint64_t id; /* from 1, in the order of acceptance */
    enum request_owner owner;
    enum request_kind kind;
    char version[REQUEST_VERSION_MAX]; /* "": it names none */
    bool needs_turn; /* otherwise a rollback or an upgrade that is in progress carries it out */
    bool is_forced;  /* the operator overrules `same-era` and `runs-installed` for this version */
    uint64_t era;
    enum request_stage stage;
    uint64_t plan; /* the fingerprint of the plan that has made it, or 0 */
};

/* The fingerprints of the plans that stand. A missing one is 0. */
struct request_plans {
    uint64_t scheduled;
    uint64_t current; /* it has taken effect */
    uint64_t missed;  /* the node has halted for it, and the others have continued */
};

/* The latest requests, the oldest first. All zero is an empty list. */
struct requests {
    uint64_t era; /* the height or the time of the latest upgrade that the node has reached, or 0 */
    uint32_t count;
    struct request list[REQUESTS_MAX];
    bool has_changed; /* since the caller has stored the list and cleared this */
};

/* Adds a request that waits, and returns its id. An equal one that still waits is not added again.
 * A full list loses its oldest request, if possible one that has ended. */
uint64_t requests_accept(struct requests *requests, const struct request *wanted);

/* Cancels the owner's requests that wait for a turn. Returns whether that turn has lost its last
 * request by this, so that the caller has to cancel it. */
bool requests_withdraw(struct requests *requests, enum request_owner owner);

/* Takes note that the node has reached this upgrade. An era of 0 is ignored. */
void requests_enter_era(struct requests *requests, uint64_t era);

/* Returns whether a request to change the version has waited since an earlier era. */
bool requests_have_outdated(const struct requests *requests);
/* Returns that request, or NULL. */
const struct request *requests_find_outdated(const struct requests *requests);

/* Ends those requests. Returns what requests_withdraw() does. */
bool requests_end_outdated(struct requests *requests);

/* Returns whether a plan with this fingerprint stands. */
bool request_plans_include(const struct request_plans *plans, uint64_t plan);

/* Gives this plan the waiting requests whose plan is not recorded: those of REQUEST_OF_PLAN from an
 * earlier release, and one for `version` that only the journal had. */
void requests_assign_plan(struct requests *requests, const char *version, uint64_t plan);

/* Returns a request that waits for a turn although its plan does not stand, or NULL. */
const struct request *requests_find_withdrawn(const struct requests *requests,
                                              const struct request_plans *plans);

/* Returns whether any other request waits for the turn's version. */
bool requests_keep_version(const struct requests *requests, const struct request_plans *plans);

/* Cancels the requests whose plan does not stand. Returns what requests_withdraw() does. Do not
 * call it during an installation, which is finished or rolled back. */
bool requests_end_withdrawn(struct requests *requests, const struct request_plans *plans);

/* Takes note of one step of the core, which has changed its memory from `before` to `after`.
 * `target` is the version that its turn is to install. */
void requests_follow_turn(struct requests *requests, const struct coord_event *event,
                          const struct coord_memory *before, const struct coord_memory *after,
                          const char *target);

/* Takes note that an upgrade begins a step on the node, for `version`. */
void requests_follow_upgrade(struct requests *requests, enum coord_step_kind step,
                             const char *version);

/* Takes note that no turn, trial or upgrade is in progress, so that nothing can happen to a request
 * any more unless it waits for a turn. */
void requests_settle(struct requests *requests);

/* Returns the request with this id, or NULL if the list has lost it. */
const struct request *requests_find(const struct requests *requests, uint64_t id);

/* Returns the latest request that names this version, or NULL. */
const struct request *requests_find_latest(const struct requests *requests, const char *version);

/* Returns the version that waits for a turn to be installed, or "". */
const char *requests_get_waiting_patch(const struct requests *requests);

bool requests_has_waiting_load(const struct requests *requests);

/* Returns whether the latest request for this version is forced. */
bool requests_is_forced(const struct requests *requests, const char *version);

/* Returns whether the request has ended without a verdict on its version, which its owner can
 * therefore ask for again. */
bool request_can_be_repeated(const struct request *request);

/* Returns whether the request was carried out, and nothing has undone that so far. */
static inline bool request_has_succeeded(const struct request *request)
{
    return request->stage == REQUEST_CARRIED_OUT || request->stage == REQUEST_DONE;
}

#endif
