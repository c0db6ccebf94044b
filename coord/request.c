/* Keeps the owner and the outcome of each request (request.h). */
#include "coord/request.h"

#include <assert.h>
#include <string.h>

static bool has_ended(const struct request *request)
{
    return request->stage >= REQUEST_DONE;
}

static bool waits_for_turn(const struct request *request)
{
    return request->stage == REQUEST_WAITING && request->needs_turn;
}

static bool has_waiting_turn(const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (waits_for_turn(&requests->list[i]))
            return true;
    return false;
}

static bool is_outdated(const struct requests *requests, const struct request *request)
{
    return waits_for_turn(request) && request->kind != REQUEST_RESTART &&
           request->era != REQUEST_ANY_ERA && request->era != requests->era;
}

static void set_stage(struct requests *requests, struct request *request, enum request_stage stage)
{
    assert(stage == REQUEST_WAITING || !has_ended(request)); /* R5 */
    request->stage = stage;
    requests->has_changed = true;
}

/* Moves the requests that wait for a turn, or those that need none, to `stage`. */
static void move_waiting(struct requests *requests, bool needs_turn, enum request_stage stage)
{
    assert(stage != REQUEST_WAITING);
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        if (request->stage == REQUEST_WAITING && request->needs_turn == needs_turn)
            set_stage(requests, request, stage);
    }
}

/* Replaces the requests of a turn that are at `stage`, and are for a version other than this
 * one. */
static void replace_other_versions(struct requests *requests, enum request_stage stage,
                                   const char *version)
{
    assert(stage == REQUEST_WAITING || stage == REQUEST_CARRIED_OUT);
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        if (request->stage == stage && request->needs_turn && request->kind != REQUEST_RESTART &&
            strcmp(request->version, version) != 0)
            set_stage(requests, request, REQUEST_REPLACED);
    }
}

/* --- what owners do --- */

static void make_room(struct requests *requests)
{
    uint32_t oldest = 0;
    if (requests->count < REQUESTS_MAX)
        return;
    while (oldest < REQUESTS_MAX && !has_ended(&requests->list[oldest]))
        oldest++;
    if (oldest == REQUESTS_MAX)
        oldest = 0;
    requests->count--;
    memmove(&requests->list[oldest], &requests->list[oldest + 1],
            (requests->count - oldest) * sizeof *requests->list);
}

uint64_t requests_accept(struct requests *requests, const struct request *wanted)
{
    uint64_t latest_id = 0;
    if (wanted->needs_turn && wanted->kind != REQUEST_RESTART)
        replace_other_versions(requests, REQUEST_WAITING, wanted->version);
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *known = &requests->list[i];
        if (wanted->kind == REQUEST_RETURN && known->kind == REQUEST_LOAD && waits_for_turn(known))
            set_stage(requests, known, REQUEST_REPLACED); /* neither might name a version */
        if (known->stage == REQUEST_WAITING && known->owner == wanted->owner &&
            known->kind == wanted->kind && known->needs_turn == wanted->needs_turn &&
            known->is_forced == wanted->is_forced && known->plan == wanted->plan &&
            strcmp(known->version, wanted->version) == 0)
            return known->id;
        latest_id = known->id;
    }
    make_room(requests);
    assert(requests->count < REQUESTS_MAX);
    struct request *added = &requests->list[requests->count++];
    *added = *wanted;
    added->id = latest_id + 1;
    added->era = wanted->era == REQUEST_ANY_ERA ? REQUEST_ANY_ERA : requests->era;
    set_stage(requests, added, REQUEST_WAITING);
    return added->id;
}

bool requests_withdraw(struct requests *requests, enum request_owner owner)
{
    bool has_withdrawn = false;
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        if (waits_for_turn(request) && request->owner == owner) {
            set_stage(requests, request, REQUEST_CANCELLED);
            has_withdrawn = true;
        }
    }
    return has_withdrawn && !has_waiting_turn(requests);
}

/* --- eras --- */

void requests_enter_era(struct requests *requests, uint64_t era)
{
    if (era == 0 || era == requests->era)
        return;
    requests->era = era;
    requests->has_changed = true;
}

const struct request *requests_find_outdated(const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (is_outdated(requests, &requests->list[i]))
            return &requests->list[i];
    return NULL;
}

bool requests_have_outdated(const struct requests *requests)
{
    return requests_find_outdated(requests) != NULL;
}

bool requests_end_outdated(struct requests *requests)
{
    bool had_some = requests_have_outdated(requests);
    for (uint32_t i = 0; i < requests->count; i++)
        if (is_outdated(requests, &requests->list[i]))
            set_stage(requests, &requests->list[i], REQUEST_OUTDATED);
    return had_some && !has_waiting_turn(requests);
}

/* --- plans --- */

bool request_plans_include(const struct request_plans *plans, uint64_t plan)
{
    return plan != 0 &&
           (plan == plans->scheduled || plan == plans->current || plan == plans->missed);
}

static bool is_withdrawn(const struct request *request, const struct request_plans *plans)
{
    return waits_for_turn(request) && request->plan != 0 &&
           !request_plans_include(plans, request->plan);
}

void requests_assign_plan(struct requests *requests, const char *version, uint64_t plan)
{
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        bool is_adopted =
            request->era == REQUEST_ANY_ERA && *version && strcmp(request->version, version) == 0;
        if (waits_for_turn(request) && request->plan == 0 &&
            (request->owner == REQUEST_OF_PLAN || is_adopted)) {
            request->owner = REQUEST_OF_PLAN;
            request->plan = plan;
            requests->has_changed = true;
        }
    }
}

const struct request *requests_find_withdrawn(const struct requests *requests,
                                              const struct request_plans *plans)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (is_withdrawn(&requests->list[i], plans))
            return &requests->list[i];
    return NULL;
}

bool requests_keep_version(const struct requests *requests, const struct request_plans *plans)
{
    for (uint32_t i = 0; i < requests->count; i++) {
        const struct request *request = &requests->list[i];
        if (waits_for_turn(request) && request->kind != REQUEST_RESTART &&
            !is_withdrawn(request, plans))
            return true;
    }
    return false;
}

bool requests_end_withdrawn(struct requests *requests, const struct request_plans *plans)
{
    bool had_some = requests_find_withdrawn(requests, plans) != NULL;
    for (uint32_t i = 0; i < requests->count; i++)
        if (is_withdrawn(&requests->list[i], plans))
            set_stage(requests, &requests->list[i], REQUEST_CANCELLED);
    return had_some && !has_waiting_turn(requests);
}

/* --- what happens to the node --- */

/* Ends the request of a snapshot that is on trial. A rollback undoes that, and a later version
 * starts on it. Its request names no version, so replace_other_versions() cannot tell the two apart. */
static void end_loaded_snapshot(struct requests *requests, enum request_stage outcome)
{
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        if (request->stage == REQUEST_CARRIED_OUT && request->kind == REQUEST_LOAD)
            set_stage(requests, request, outcome);
    }
}

/* Carries out the requests of the turn. If one of them changes the version, it replaces the version
 * on trial. */
static void carry_out_turn(struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++) {
        const struct request *request = &requests->list[i];
        if (!waits_for_turn(request) || request->kind == REQUEST_RESTART)
            continue;
        end_loaded_snapshot(requests,
                            request->kind == REQUEST_RETURN ? REQUEST_CANCELLED : REQUEST_DONE);
        replace_other_versions(requests, REQUEST_CARRIED_OUT, request->version);
    }
    move_waiting(requests, true, REQUEST_CARRIED_OUT);
}

/* Ends the requests whose work a rollback undoes. */
static void end_rolled_back(struct requests *requests, enum request_stage outcome)
{
    assert(outcome == REQUEST_CANCELLED || outcome == REQUEST_FAILED);
    for (uint32_t i = 0; i < requests->count; i++) {
        struct request *request = &requests->list[i];
        if (request->stage == REQUEST_CARRIED_OUT &&
            (request->kind != REQUEST_RESTART || outcome == REQUEST_FAILED))
            set_stage(requests, request, outcome);
    }
}

/* Adds the request that the journal has and the list lacks, as after a kill between their two
 * writes, or from an earlier release. It counts as the operator's, so no other part withdraws
 * it. */
static void adopt_turn(struct requests *requests, const char *target)
{
    struct request found = {.owner = REQUEST_OF_OPERATOR,
                            .kind = *target ? REQUEST_INSTALL : REQUEST_RESTART,
                            .needs_turn = true,
                            .era = REQUEST_ANY_ERA};
    size_t length = strlen(target);
    memcpy(found.version, target,
           length < sizeof found.version ? length : sizeof found.version - 1);
    (void)requests_accept(requests, &found);
}

static bool has_step_succeeded(const struct coord_event *event, const struct coord_memory *before,
                               enum coord_step_kind step)
{
    return event->kind == EVENT_RUNTIME && event->runtime.ok && event->runtime.step == step &&
           before->step == step;
}

void requests_follow_turn(struct requests *requests, const struct coord_event *event,
                          const struct coord_memory *before, const struct coord_memory *after,
                          const char *target)
{
    /* At a start, a request that the journal lacks was never confirmed, or is lost with it. */
    bool is_start = event->kind == EVENT_START;
    enum request_stage outcome =
        is_start || event->kind == EVENT_OPERATOR ? REQUEST_CANCELLED : REQUEST_FAILED;
    if (has_step_succeeded(event, before, STEP_REINIT))
        carry_out_turn(requests);
    if (has_step_succeeded(event, before, STEP_RESTORE))
        move_waiting(requests, false, REQUEST_CARRIED_OUT);
    if (!is_start && after->step == STEP_RESTORE && before->step != STEP_RESTORE)
        end_rolled_back(requests, outcome);
    if (after->errand != ERRAND_REBOOT && after->later_ms == 0) {
        (void)requests_end_outdated(requests);
        move_waiting(requests, true, outcome);
        return;
    }
    replace_other_versions(requests, REQUEST_WAITING, target);
    if (is_start && !has_waiting_turn(requests))
        adopt_turn(requests, target);
}

void requests_follow_upgrade(struct requests *requests, enum coord_step_kind step,
                             const char *version)
{
    if (step == STEP_REINIT) {
        end_loaded_snapshot(requests, REQUEST_DONE);
        replace_other_versions(requests, REQUEST_CARRIED_OUT, version);
    } else if (step == STEP_START) {
        move_waiting(requests, false, REQUEST_CARRIED_OUT);
    }
}

void requests_settle(struct requests *requests)
{
    move_waiting(requests, false, REQUEST_CANCELLED);
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].stage == REQUEST_CARRIED_OUT)
            set_stage(requests, &requests->list[i], REQUEST_DONE);
}

/* --- what others read --- */

const struct request *requests_find(const struct requests *requests, uint64_t id)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].id == id)
            return &requests->list[i];
    return NULL;
}

const struct request *requests_find_latest(const struct requests *requests, const char *version)
{
    for (uint32_t i = requests->count; i > 0; i--)
        if (strcmp(requests->list[i - 1].version, version) == 0)
            return &requests->list[i - 1];
    return NULL;
}

const char *requests_get_waiting_patch(const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (waits_for_turn(&requests->list[i]) && requests->list[i].kind != REQUEST_RESTART)
            return requests->list[i].version;
    return "";
}

bool requests_has_waiting_load(const struct requests *requests)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (waits_for_turn(&requests->list[i]) && requests->list[i].kind == REQUEST_LOAD)
            return true;
    return false;
}

bool requests_is_forced(const struct requests *requests, const char *version)
{
    const struct request *request = requests_find_latest(requests, version);
    return request && request->is_forced;
}

bool request_can_be_repeated(const struct request *request)
{
    return request->stage == REQUEST_CANCELLED || request->stage == REQUEST_REPLACED;
}
