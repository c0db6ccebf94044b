/* Decides what follows for an upgrade at an agreed height from what the operator and the node do
 * (agreed_record.h). */
#include <string.h>

#include "node/upgrade/agreed_record.h"

#define STANDS_MS 10000 /* a node that still works on its last block has moved by then */
#define FAILS_MS 15000  /* one that can be started at all is back by then, or at least running */

/* --- the operator --- */

bool agreed_is_plan(const struct agreed_record *record, const struct height_plan *plan)
{
    return record->stage != AGREED_NONE && record->stage != AGREED_CANCELLED &&
           record->plan.height == plan->height && strcmp(record->plan.name, plan->name) == 0;
}

void agreed_set_plan(struct agreed_record *record, const struct height_plan *plan, bool stays_down)
{
    bool keeps_stage = agreed_is_plan(record, plan) ||
                       (record->stage == AGREED_HALTED && record->plan.height == plan->height);
    if (!keeps_stage) {
        record->is_stuck |= record->stage == AGREED_HALTED;
        record->stage = AGREED_PLANNED;
        record->is_repeated = false;
    }
    record->plan = *plan;
    record->stays_down |= stays_down;
    record->is_overruled = false; /* the operator might have removed the cause */
}

void agreed_cancel_plan(struct agreed_record *record)
{
    record->is_stuck |= record->stage == AGREED_HALTED;
    record->stage = AGREED_CANCELLED;
}

uint64_t agreed_find_wanted_height(const struct agreed_record *record)
{
    bool is_ahead = record->stage == AGREED_PLANNED || record->stage == AGREED_HALTED;
    return is_ahead ? record->plan.height : 0;
}

/* --- which height the node has --- */

void agreed_note_edit(struct agreed_record *record, uint64_t height, int pid)
{
    if (!record->is_stale)
        record->pid = pid;
    record->written = height;
    record->is_stale = true;
    record->has_restarted = record->is_overruled = false;
}

void agreed_note_start(struct agreed_record *record)
{
    if (record->loaded != record->written)
        record->proof = PROOF_NONE;
    record->loaded = record->written;
    record->has_restarted = true;
    record->is_stale = record->is_stuck = false;
}

void agreed_note_report(struct agreed_record *record, uint64_t height, int pid)
{
    bool differs = height != record->written;
    record->is_overruled = differs && (record->is_overruled || record->has_restarted);
    record->has_restarted = false;
    record->is_stuck &= height > 0;
    record->is_stale = differs;
    record->pid = differs ? pid : 0;
    record->loaded = height;
    record->proof = PROOF_QUERY;
}

void agreed_note_no_report(struct agreed_record *record)
{
    if (record->has_restarted)
        record->proof = PROOF_START;
    record->has_restarted = false;
}

bool agreed_owes_restart(const struct agreed_record *record, int pid)
{
    bool is_same_process = pid != 0 && pid == record->pid;
    return record->loaded != record->written || (record->is_stale && !is_same_process);
}

bool agreed_is_armed(const struct agreed_record *record)
{
    return record->loaded > 0 && record->proof != PROOF_NONE;
}

/* --- the halt --- */

/* Returns whether a node that answers has stopped at `height`. One that has stored that block and
 * not executed it either refuses it, or is slow with it. */
static bool is_standing_at(const struct agreed_record *record, const struct agreed_sight *sight,
                           uint64_t height)
{
    bool is_loaded = record->loaded == height, rests = sight->rests_ms >= STANDS_MS;
    if (sight->stored < height || sight->applied + 1 < height || sight->applied > height)
        return false;
    if (sight->logged == height)
        return true;
    if (sight->applied < height)
        return is_loaded && rests && record->sdk != SDK_EXITS;
    if (sight->stored > height)
        return is_loaded || rests;
    return is_loaded && (rests || record->sdk == SDK_EXITS);
}

static uint64_t find_last_block(const struct agreed_sight *sight)
{
    return sight->signed_to > sight->stored ? sight->signed_to : sight->stored;
}

/* Returns whether a node that is down has stopped at `height`. A validator signs a block before it
 * executes it, so a kill in between looks the same. Where a start does no harm, the old version
 * gets the time to finish the block; elsewhere A3 comes first. */
static bool has_exited_at(const struct agreed_record *record, const struct agreed_sight *sight,
                          uint64_t height)
{
    if (sight->logged == height)
        return true;
    if (record->loaded != height)
        return false;
    if (record->sdk == SDK_STAYS)
        return find_last_block(sight) >= height && sight->silent_ms >= FAILS_MS;
    /* A node that signs nothing can exit before anyone has seen its last block. */
    bool signs = sight->signed_to + 2 >= height;
    return find_last_block(sight) >= height ||
           (!signs && sight->has_just_exited && sight->stored + 1 >= height);
}

static bool has_halted_at(const struct agreed_record *record, const struct agreed_sight *sight,
                          uint64_t height)
{
    if (height == 0)
        return false;
    if (sight->answers)
        return is_standing_at(record, sight, height);
    return sight->is_down && has_exited_at(record, sight, height);
}

/* Returns whether the old version has run past the plan's height, or has come to it without the
 * setting. */
static bool has_run_past(const struct agreed_record *record, const struct agreed_sight *sight)
{
    uint64_t height = record->plan.height;
    bool is_loaded = record->loaded == height;
    if (sight->answers)
        return sight->applied > height ||
               (sight->applied == height && !is_loaded && sight->rests_ms >= STANDS_MS);
    return sight->is_down && !is_loaded &&
           find_last_block(sight) >= height + (record->sdk == SDK_STAYS);
}

void agreed_judge_node(struct agreed_record *record, const struct agreed_sight *seen)
{
    struct agreed_sight telling = *seen;
    const struct agreed_sight *sight = &telling;
    if (record->is_repeated)
        telling.signed_to = 0;
    uint64_t wanted = agreed_find_wanted_height(record);
    if (record->stage == AGREED_PLANNED && has_halted_at(record, sight, wanted)) {
        record->stage = AGREED_HALTED;
        record->loaded = wanted;
        record->is_stuck = false;
    } else if (record->stage == AGREED_PLANNED && has_run_past(record, sight)) {
        record->stage = AGREED_MISSED;
    } else if (record->stage == AGREED_HALTED && sight->answers && sight->applied + 1 < wanted) {
        record->stage = AGREED_PLANNED; /* someone has started it on older data */
    } else if (record->stage != AGREED_INSTALLED && record->loaded != wanted &&
               has_halted_at(record, sight, record->loaded)) {
        record->is_stuck = true; /* no turn came in time to move or cancel the height */
    }
    if (sight->answers && record->written == 0 && sight->applied > record->plan.height)
        /* it has not halted, so no one has restarted it with the height */
        record->is_stale = false;
    if (sight->answers && record->loaded > 0 && sight->applied > record->loaded) {
        /* Started beyond its halt height, it takes no block. Otherwise it never had that height. */
        record->is_stuck = sight->logged == record->loaded;
        if (!record->is_stuck && record->proof != PROOF_QUERY)
            record->loaded = 0;
    }
}
