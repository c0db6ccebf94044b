/* Decides what follows for an upgrade at an agreed height from what the operator and the node do
 * (agreed_record.h). */
#include <assert.h>
#include <string.h>

#include "node/upgrade/agreed_record.h"

#define STANDS_MS 10000 /* a node that still works on its last block has moved by then */
#define FAILS_MS 15000  /* one that can be started at all is back by then, or at least running */

/* --- the stages --- */

/* A cell has the first letter of the next stage, or a dot if the stage stays.
 *
 *                                        the plan            the setting     the run
 *
 *                                        None
 *                                        | Planned
 *                                        | | Halted          Read            Open
 *                                        | | | Installed     | Edited        | Held
 *                                        | | | | Missed      | | Loading     | | Cleared
 *                                        | | | | | Cancelled | | | Overruled | | | Stuck */
/* clang-format off */
static const struct { const char *plan, *setting, *run; } moves[AGREED_EVENT_COUNT] = {
    [AGREED_IS_PLANNED] =               {"P P P P P P",      ". . . E",      ". . . ."},
    [AGREED_IS_PLANNED_AGAIN] =         {". . . . . .",      ". . . E",      ". . . ."},
    [AGREED_IS_CANCELLED] =             {"C C C C C C",      ". . . .",      ". . . ."},
    [AGREED_NODE_HALTS] =               {". H . . . .",      ". . . .",      ". O O O"},
    [AGREED_NODE_RUNS_PAST] =           {". M . . . .",      ". . . .",      ". . . ."},
    [AGREED_DATA_ARE_OLDER] =           {". . P . . .",      ". . . .",      ". . . ."},
    [AGREED_VERSION_IS_INSTALLED] =     {". . I . . .",      ". . . .",      ". . . ."},
    [AGREED_FILE_IS_EDITED] =           {". . . . . .",      "E . E E",      ". . . ."},
    [AGREED_FILE_IS_LOADED] =           {". . . . . .",      "L L . L",      ". . . ."},
    [AGREED_HEIGHT_IS_REPORTED] =       {". . . . . .",      ". R R R",      ". . . ."},
    [AGREED_OTHER_HEIGHT_IS_REPORTED] = {". . . . . .",      "E . O .",      ". . . ."},
    [AGREED_NO_HEIGHT_IS_REPORTED] =    {". . . . . .",      ". . R .",      ". . . ."},
    [AGREED_EDIT_IS_PAST] =             {". . . . . .",      ". R . R",      ". . . ."},
    [AGREED_NODE_RUNS] =                {". . . . . .",      ". . . .",      ". O O O"},
    [AGREED_NODE_GETS_STUCK] =          {". . . . . .",      ". . . .",      "S S S ."},
    [AGREED_START_IS_WANTED] =          {". . . . . .",      ". . . .",      "H . S ."},
    [AGREED_EVIDENCE_COMES] =           {". . . . . .",      ". . . .",      "C S . ."},
    [AGREED_START_IS_ALLOWED] =         {". . . . . .",      ". . . .",      "C C . C"},
};
/* clang-format on */

/* Returns the next stage by these cells. `letters` has the first letter of each stage. */
static unsigned move_stage(const char *cells, const char *letters, size_t stage)
{
    assert(stage < strlen(letters));
    const char *next = strchr(letters, cells[2 * stage]);
    return (unsigned)(next ? (size_t)(next - letters) : stage);
}

void agreed_take_event(struct agreed_record *record, enum agreed_event event)
{
    record->stage = move_stage(moves[event].plan, "NPHIMC", record->stage);
    record->setting = move_stage(moves[event].setting, "RELO", record->setting);
    record->run = move_stage(moves[event].run, "OHCS", record->run);
}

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
    if (!keeps_stage && record->stage == AGREED_HALTED)
        agreed_take_event(record, AGREED_NODE_GETS_STUCK);
    agreed_take_event(record, keeps_stage ? AGREED_IS_PLANNED_AGAIN : AGREED_IS_PLANNED);
    record->plan = *plan;
    record->is_repeated &= keeps_stage;
    record->stays_down |= stays_down;
}

void agreed_cancel_plan(struct agreed_record *record)
{
    if (record->stage == AGREED_HALTED)
        agreed_take_event(record, AGREED_NODE_GETS_STUCK);
    agreed_take_event(record, AGREED_IS_CANCELLED);
}

uint64_t agreed_find_wanted_height(const struct agreed_record *record)
{
    bool is_ahead = record->stage == AGREED_PLANNED || record->stage == AGREED_HALTED;
    return is_ahead ? record->plan.height : 0;
}

/* --- which height the node has --- */

bool agreed_is_setting_unread(const struct agreed_record *record)
{
    return record->setting == SETTING_IS_EDITED || record->setting == SETTING_IS_OVERRULED;
}

void agreed_note_edit(struct agreed_record *record, uint64_t height, int pid)
{
    if (!agreed_is_setting_unread(record))
        record->pid = pid;
    record->written = height;
    agreed_take_event(record, AGREED_FILE_IS_EDITED);
}

void agreed_note_start(struct agreed_record *record)
{
    if (record->loaded != record->written)
        record->proof = PROOF_NONE;
    record->loaded = record->written;
    agreed_take_event(record, AGREED_FILE_IS_LOADED);
}

void agreed_note_report(struct agreed_record *record, uint64_t height, int pid)
{
    bool differs = height != record->written;
    agreed_take_event(record,
                      differs ? AGREED_OTHER_HEIGHT_IS_REPORTED : AGREED_HEIGHT_IS_REPORTED);
    if (height == 0)
        agreed_take_event(record, AGREED_NODE_RUNS);
    record->pid = differs ? pid : 0;
    record->loaded = height;
    record->proof = PROOF_QUERY;
}

void agreed_note_no_report(struct agreed_record *record)
{
    if (record->setting == SETTING_IS_LOADING)
        record->proof = PROOF_START;
    agreed_take_event(record, AGREED_NO_HEIGHT_IS_REPORTED);
}

bool agreed_owes_restart(const struct agreed_record *record, int pid)
{
    bool is_same_process = pid != 0 && pid == record->pid;
    return record->loaded != record->written ||
           (agreed_is_setting_unread(record) && !is_same_process);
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

/* Returns whether someone else can have started the node since the height was written, and nothing
 * shows that it has run past that height. */
static bool might_be_armed_unseen(const struct agreed_record *record,
                                  const struct agreed_sight *sight)
{
    if (record->stage != AGREED_PLANNED || record->sdk == SDK_STAYS || record->loaded != 0)
        return false;
    if (record->setting != SETTING_IS_EDITED || record->written != record->plan.height)
        return false;
    return sight->is_down && sight->is_run_unknown && find_last_block(sight) <= record->written;
}

void agreed_judge_node(struct agreed_record *record, const struct agreed_sight *seen)
{
    struct agreed_sight telling = *seen;
    const struct agreed_sight *sight = &telling;
    if (record->is_repeated)
        telling.signed_to = 0;
    if (might_be_armed_unseen(record, sight)) {
        record->loaded = record->written;
        record->proof = PROOF_NONE;
    }
    uint64_t wanted = agreed_find_wanted_height(record);
    if (record->stage == AGREED_PLANNED && has_halted_at(record, sight, wanted)) {
        agreed_take_event(record, AGREED_NODE_HALTS);
        record->loaded = wanted;
    } else if (record->stage == AGREED_PLANNED && has_run_past(record, sight)) {
        agreed_take_event(record, AGREED_NODE_RUNS_PAST);
    } else if (record->stage == AGREED_HALTED && sight->answers && sight->applied + 1 < wanted) {
        agreed_take_event(record, AGREED_DATA_ARE_OLDER);
    } else if (record->stage != AGREED_INSTALLED && record->loaded != wanted &&
               has_halted_at(record, sight, record->loaded)) {
        /* No turn came in time to move or cancel the height. */
        agreed_take_event(record, AGREED_NODE_GETS_STUCK);
    }
    if (sight->answers && record->written == 0 && sight->applied > record->plan.height)
        /* it has not halted, so no one has restarted it with the height */
        agreed_take_event(record, AGREED_EDIT_IS_PAST);
    if (sight->answers && record->loaded > 0 && sight->applied > record->loaded) {
        /* Started beyond its halt height, it takes no block. Otherwise it never had that height. */
        const bool is_stuck = sight->logged == record->loaded;
        agreed_take_event(record, is_stuck ? AGREED_NODE_GETS_STUCK : AGREED_NODE_RUNS);
        if (!is_stuck && record->proof != PROOF_QUERY)
            record->loaded = 0;
    }
}
