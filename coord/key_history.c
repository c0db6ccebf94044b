/* Judges the signatures of the validator's key by the history of its signing state; key_history.h
 * has the rules. */
#include "coord/key_history.h"

#include <assert.h>
#include <string.h>

#include "coord/source.h"

#define UNUSED_BLOCKS 3     /* a file that is so far behind the node is not following it */
#define IDLE_MARGIN_MS 1000 /* from the beginning of a reading until the node has answered */
#define NOTE_KEPT_MS 60000  /* after the node's blocks have passed its end */

static struct signing_point get_end_of_height(uint64_t height)
{
    return (struct signing_point){height, UINT32_MAX, UINT32_MAX};
}

static void raise_point(struct signing_point *point, struct signing_point to)
{
    if (signing_is_lower(*point, to))
        *point = to;
}

static int64_t get_clock_offset_ms(const struct key_reading *reading)
{
    return reading->at.ms - reading->at_ms;
}

static bool is_idle(enum key_node node)
{
    return node == KEY_NODE_DOWN || node == KEY_NODE_SYNCING;
}

/* --- the present state --- */

static struct signing_point find_state(const struct key_history *history)
{
    struct signing_point state = history->latest.file;
    raise_point(&state, history->latest.copy);
    return state;
}

bool key_knows_state(const struct key_history *history)
{
    const struct key_reading *latest = &history->latest;
    struct signing_point state = find_state(history);
    bool is_replaced = (signing_is_lower(latest->file, latest->copy) && !latest->is_copy_final) ||
                       signing_is_lower(state, history->highest_own);
    bool might_sign_unseen =
        latest->node == KEY_NODE_SILENT && state.height + UNUSED_BLOCKS < history->voting_at;
    return latest->has_file && !history->is_file_unused && !is_replaced && !might_sign_unseen;
}

/* A clock that is behind the chain's would make the node's last signatures look later than its
 * exit. */
struct instant key_date_moment(const struct key_history *history, int64_t at_ms)
{
    int64_t offset_ms = get_clock_offset_ms(&history->latest);
    if (history->has_chain_offset && history->chain_offset_ms > offset_ms)
        offset_ms = history->chain_offset_ms;
    return (struct instant){at_ms + offset_ms};
}

struct instant key_find_idle_since(const struct key_history *history)
{
    int64_t since_ms = history->idle_since_ms != 0 ? history->idle_since_ms : history->latest.at_ms;
    return key_date_moment(history, since_ms + IDLE_MARGIN_MS);
}

static bool is_judged(const struct key_history *history, const struct key_vote *vote)
{
    return vote->number <= history->latest.votes_taken;
}

static bool is_above_present_state(const struct key_history *history, const struct key_vote *vote)
{
    const struct key_own own = {.is_state_known = key_knows_state(history),
                                .state = find_state(history),
                                .is_state_exact = history->latest.is_file_exact,
                                .voting_at = history->voting_at,
                                .is_down = history->idle_since_ms != 0,
                                .down_since = key_find_idle_since(history),
                                .settled_until = history->settled_until};
    return is_judged(history, vote) && key_is_foreign(&own, vote->signature);
}

/* --- the notes --- */

/* Returns whether the signature is above the note, and dated before its end by a clock with this
 * offset. */
static bool contradicts_note(const struct key_note *note, struct key_signature signature,
                             int64_t offset_ms)
{
    return signing_is_lower(note->highest, signature.point) &&
           signature.time.ms < note->until_ms + offset_ms;
}

static bool might_contradict_a_note(const struct key_history *history,
                                    struct key_signature signature)
{
    for (uint32_t i = 0; i < history->note_count; i++)
        if (contradicts_note(&history->notes[i], signature, history->notes[i].clock_offset_ms))
            return true;
    return false;
}

/* Returns whether the vote is the later one of two that the node cannot both have made. */
static bool is_second_against_note(const struct key_history *history, const struct key_note *note,
                                   const struct key_vote *vote)
{
    int64_t offset_ms = note->clock_offset_ms;
    if (history->chain_offset_ms < offset_ms)
        offset_ms = history->chain_offset_ms;
    if (!vote->is_final || !contradicts_note(note, vote->signature, offset_ms))
        return false;
    for (uint32_t i = 0; i < history->vote_count; i++) {
        const struct key_vote *first = &history->votes[i];
        if (first->is_final && first->signature.point.height < vote->signature.point.height &&
            is_judged(history, first) && contradicts_note(note, first->signature, offset_ms))
            return true;
    }
    return false;
}

static bool is_above_earlier_state(const struct key_history *history, const struct key_vote *vote)
{
    for (uint32_t i = 0; history->has_chain_offset && i < history->note_count; i++)
        if (is_judged(history, vote) && is_second_against_note(history, &history->notes[i], vote))
            return true;
    return false;
}

static void remove_note(struct key_history *history, uint32_t at)
{
    history->note_count--;
    memmove(&history->notes[at], &history->notes[at + 1],
            (history->note_count - at) * sizeof *history->notes);
}

/* Returns the note that has lasted for the least time, and the latest of those. A spare needs time
 * to take over. */
static uint32_t find_shortest_note(const struct key_history *history)
{
    uint32_t shortest = 0;
    for (uint32_t i = 1; i < history->note_count; i++) {
        const struct key_note *note = &history->notes[i], *least = &history->notes[shortest];
        if (note->until_ms - note->since_ms <= least->until_ms - least->since_ms)
            shortest = i;
    }
    return shortest;
}

/* Dates the notes by the clock as it is now if that has stepped back, and removes those whose
 * blocks the node has long passed. */
static void age_notes(struct key_history *history)
{
    const struct key_reading *latest = &history->latest;
    for (uint32_t i = history->note_count; i-- > 0;) {
        struct key_note *note = &history->notes[i];
        if (get_clock_offset_ms(latest) < note->clock_offset_ms)
            note->clock_offset_ms = get_clock_offset_ms(latest);
        if (latest->block_time.ms > note->until_ms + note->clock_offset_ms + NOTE_KEPT_MS &&
            latest->at_ms >= history->keeps_notes_until_ms)
            remove_note(history, i);
    }
}

/* Notes that the node has signed nothing above its state so far. */
static void write_note(struct key_history *history)
{
    const struct key_reading *latest = &history->latest;
    struct key_note note = {find_state(history), latest->at_ms, latest->at_ms,
                            get_clock_offset_ms(latest)};
    if (!latest->is_file_exact)
        note.highest = get_end_of_height(note.highest.height + 1);
    if (history->voting_at > 0)
        raise_point(&note.highest, get_end_of_height(history->voting_at));
    if (history->note_count > 0) {
        const struct key_note *last = &history->notes[history->note_count - 1];
        if (memcmp(&last->highest, &note.highest, sizeof note.highest) == 0) {
            note.since_ms = last->since_ms;
            history->note_count--;
        }
    }
    if (history->note_count == KEY_NOTES_MAX)
        remove_note(history, find_shortest_note(history));
    history->notes[history->note_count++] = note;
}

const struct key_note *key_find_longest_note(const struct key_history *history)
{
    const struct key_note *longest = NULL;
    for (const struct key_note *note = history->notes; note < history->notes + history->note_count;
         note++)
        if (!longest || note->until_ms - note->since_ms > longest->until_ms - longest->since_ms)
            longest = note;
    return longest;
}

void key_restore_note(struct key_history *history, struct key_note note, int64_t now_ms)
{
    assert(history->note_count == 0 && note.until_ms <= now_ms);
    history->notes[history->note_count++] = note;
    history->keeps_notes_until_ms = now_ms + NOTE_KEPT_MS;
}

/* --- votes --- */

void key_take_block_time(struct key_history *history, struct instant time, int64_t now_ms)
{
    if (!history->has_chain_offset || time.ms - now_ms > history->chain_offset_ms)
        history->chain_offset_ms = time.ms - now_ms;
    history->has_chain_offset = true;
}

static bool is_settled(const struct key_history *history, struct key_signature signature)
{
    return signature.time.ms <= history->settled_until.ms;
}

bool key_is_in_question(const struct key_history *history, struct key_signature signature)
{
    if (is_settled(history, signature))
        return false;
    return signing_is_lower(history->latest.file, signature.point) || history->is_file_unused ||
           might_contradict_a_note(history, signature);
}

/* Returns the vote that can be spared best. A note needs the earliest votes that contradict it, and
 * the present state only the highest. */
static uint32_t find_spare_vote(const struct key_history *history)
{
    for (uint32_t i = 0; i < history->vote_count; i++)
        if (!might_contradict_a_note(history, history->votes[i].signature))
            return i;
    return history->vote_count - 1;
}

void key_take_vote(struct key_history *history, struct key_vote vote)
{
    if (!key_is_in_question(history, vote.signature))
        return;
    for (uint32_t i = 0; i < history->vote_count; i++) {
        struct key_vote *known = &history->votes[i];
        if (known->signature.point.height == vote.signature.point.height &&
            known->signature.time.ms == vote.signature.time.ms &&
            known->is_proven >= vote.is_proven) {
            known->is_final |= vote.is_final;
            return;
        }
    }
    if (history->vote_count == KEY_VOTES_MAX) {
        uint32_t at = find_spare_vote(history);
        struct key_vote *spare = &history->votes[at];
        if (!is_judged(history, spare) && !might_contradict_a_note(history, vote.signature) &&
            signing_is_lower(vote.signature.point, spare->signature.point))
            return;
        history->vote_count--;
        memmove(spare, spare + 1, (history->vote_count - at) * sizeof *spare);
    }
    vote.number = ++history->votes_taken;
    history->votes[history->vote_count++] = vote;
}

bool key_awaits_reading(const struct key_history *history)
{
    return history->votes_taken > history->latest.votes_taken;
}

static bool is_node_signing(const struct key_history *history)
{
    const struct key_reading *latest = &history->latest;
    return !is_idle(latest->node) &&
           source_is_block_recent((struct instant){history->rose_ms},
                                  (struct instant){latest->at_ms}, latest->pace_ms);
}

/* Removes the votes that the latest reading has accounted for, and those that do not count (H3). */
static void remove_explained_votes(struct key_history *history)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < history->vote_count; i++) {
        const struct key_vote *vote = &history->votes[i];
        bool counts = vote->is_proven || !is_node_signing(history);
        bool is_open = is_above_present_state(history, vote) ||
                       might_contradict_a_note(history, vote->signature);
        if (!is_settled(history, vote->signature) &&
            (!is_judged(history, vote) || (counts && is_open)))
            history->votes[kept++] = *vote;
    }
    history->vote_count = kept;
}

/* --- readings --- */

/* Returns whether the node cannot have brought the file to where this reading shows it (H1). */
static bool is_raised_by_another(const struct key_reading *before, const struct key_reading *now)
{
    bool answers = now->node == KEY_NODE_SYNCING || now->node == KEY_NODE_VOTING;
    bool is_busy = now->node == KEY_NODE_SILENT && now->is_running;
    bool has_voted = (now->node == KEY_NODE_VOTING || is_busy) && before->node != KEY_NODE_DOWN;
    /* a loaded note is of a node that ran */
    bool can_compare = before->at_ms != 0 || now->node == KEY_NODE_DOWN;
    return (answers && now->file.height > now->height + 1) ||
           (can_compare && signing_is_lower(before->file, now->file) && !has_voted);
}

/* Returns whether the key signs the node's latest blocks, while the file stays far below them
 * (H4). */
static bool does_file_stand_still(const struct key_history *history)
{
    const struct key_reading *latest = &history->latest;
    for (uint32_t i = 0; i < history->vote_count; i++) {
        const struct key_vote *vote = &history->votes[i];
        uint64_t height = vote->signature.point.height;
        if (vote->is_proven && is_judged(history, vote) &&
            latest->file.height + UNUSED_BLOCKS < height && height <= latest->height + 1 &&
            latest->height <= height + UNUSED_BLOCKS)
            return true;
    }
    return false;
}

/* Follows the file from the previous reading to the latest one. */
static void follow_file(struct key_history *history, const struct key_reading *before)
{
    const struct key_reading *latest = &history->latest;
    bool has_risen = before->has_file && signing_is_lower(before->file, latest->file);
    if (has_risen || !before->has_file)
        history->rose_ms = latest->at_ms;
    if (is_raised_by_another(before, latest)) {
        for (uint32_t i = 0; i < history->note_count; i++)
            raise_point(&history->notes[i].highest, latest->file);
    } else if (latest->node == KEY_NODE_VOTING) {
        raise_point(&history->highest_own, latest->file);
        if (has_risen && latest->file.height + UNUSED_BLOCKS >= latest->height)
            history->is_file_unused = false;
    }
    if (latest->node == KEY_NODE_VOTING && does_file_stand_still(history))
        history->is_file_unused = true;
}

void key_take_reading(struct key_history *history, const struct key_reading *reading)
{
    const struct key_reading before = history->latest;
    assert(reading->at_ms >= before.at_ms && reading->votes_taken <= history->votes_taken);
    history->latest = *reading;
    if (reading->begun.ms > history->settled_until.ms)
        history->settled_until = reading->begun;
    if (reading->node == KEY_NODE_VOTING && reading->height + 1 > history->voting_at)
        history->voting_at = reading->height + 1;
    if (!is_idle(reading->node))
        history->idle_since_ms = 0;
    else if (history->idle_since_ms == 0)
        history->idle_since_ms = reading->at_ms;
    if (reading->has_file)
        follow_file(history, &before);
    age_notes(history);
    if (key_knows_state(history))
        write_note(history);
    remove_explained_votes(history);
}

void key_note_start(struct key_history *history)
{
    history->latest.node = KEY_NODE_SILENT;
    history->idle_since_ms = 0;
}

void key_settle(struct key_history *history, struct instant until)
{
    if (until.ms > history->settled_until.ms)
        history->settled_until = until;
    history->highest_own = (struct signing_point){0, 0, 0};
    history->voting_at = 0;
    history->note_count = history->vote_count = 0;
}

/* --- the verdict --- */

bool key_judge(const struct key_history *history, struct key_signature *foreign)
{
    bool is_found = false;
    for (uint32_t i = 0; i < history->vote_count; i++) {
        const struct key_vote *vote = &history->votes[i];
        if (!is_above_present_state(history, vote) && !is_above_earlier_state(history, vote))
            continue;
        if (!is_found || signing_is_lower(foreign->point, vote->signature.point))
            *foreign = vote->signature;
        is_found = true;
    }
    return is_found;
}

uint64_t key_find_covered_height(const struct key_history *history)
{
    uint64_t height = history->is_file_unused ? 0 : history->latest.file.height;
    for (uint32_t i = 0; i < history->note_count; i++)
        if (history->notes[i].highest.height < height)
            height = history->notes[i].highest.height;
    return height_before(height_at(height), 1).n;
}

uint64_t key_find_noted_height(const struct key_history *history, int64_t now_ms)
{
    bool has_restored_note = now_ms < history->keeps_notes_until_ms && history->note_count > 0;
    return has_restored_note ? history->notes[0].highest.height : 0;
}
