/* Keeps the history's longest note for the next agent, in key-note.json. Otherwise an outage that
 * heals while no agent runs would hide the spare's signatures.
 *
 *     {"version":1,"key":"<40 hex digits>","chain_id":"a-1","boot":"<boot id>","height":812,"round":0,"step":3,
 *      "since_ms":...,"until_ms":...,"clock_offset_ms":...}
 *
 * The file exists only while the signing state stands still, and for a minute after that. Its times
 * are those of the steady clock, so they hold for one boot. A node that is down leaves no note,
 * since a failback could raise its state while no agent sees that. */
#include <string.h>

#include "node/base/file.h"
#include "node/base/identity.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/guard/key_internal.h"

#define NAME "key-note.json"
#define LEAST_MS 5000 /* of a note that is worth a write */
#define GROWTH 8      /* it is written again when it has grown by such a part */

static const struct key_note *find_note_to_keep(const struct guard_key *key)
{
    const struct key_note *note = key_find_longest_note(&key->history);
    bool is_worth = note && note->until_ms - note->since_ms >= LEAST_MS;
    return is_worth && key->is_local && key->history.latest.node != KEY_NODE_DOWN ? note : NULL;
}

static bool is_saved_well_enough(const struct key_note *saved, const struct key_note *note)
{
    int64_t grown_ms = note->until_ms - saved->until_ms;
    return memcmp(&saved->highest, &note->highest, sizeof note->highest) == 0 &&
           (grown_ms < LEAST_MS || grown_ms < (note->until_ms - note->since_ms) / GROWTH);
}

static void write_note(struct agent *agent, const struct key_note *note)
{
    struct guard_key *key = &agent->guard.key;
    char boot[BOOT_ID_MAX];
    boot_id_read(boot);
    json_t *object = json_pack(
        "{s:i, s:s, s:o, s:s, s:o, s:I, s:I, s:I, s:I, s:I}", "version", 1, "key", key->address,
        "chain_id", json_text(key->chain_id), "boot", boot, "height",
        json_number(note->highest.height), "round", (json_int_t)note->highest.round, "step",
        (json_int_t)note->highest.step, "since_ms", (json_int_t)note->since_ms, "until_ms",
        (json_int_t)note->until_ms, "clock_offset_ms", (json_int_t)note->clock_offset_ms);
    key->saved_note = *note;
    if (!light_save_json(agent_dir(agent), NAME, object, NULL)) /* no note outlasts a boot */
        file_remove(agent_dir(agent), NAME); /* the state in it might have been raised since */
}

void key_keep_note(struct agent *agent, bool is_last_chance)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_note *note = find_note_to_keep(key);
    bool is_saved = key->saved_note.until_ms != 0;
    bool is_usual =
        agent_may_idle(agent) && key->history.latest.node == KEY_NODE_VOTING && !is_saved;
    if (note && (is_last_chance || (!is_usual && !is_saved_well_enough(&key->saved_note, note)))) {
        write_note(agent, note);
    } else if (!note && is_saved) {
        file_remove(agent_dir(agent), NAME);
        key->saved_note = (struct key_note){.until_ms = 0};
    }
}

void key_load_note(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    char boot[BOOT_ID_MAX];
    json_t *kept = json_load(agent_dir(agent), NAME);
    const struct key_note note = {{(uint64_t)in_number(kept, "height"),
                                   (uint32_t)in_number(kept, "round"),
                                   (uint32_t)in_number(kept, "step")},
                                  in_number(kept, "since_ms"),
                                  in_number(kept, "until_ms"),
                                  in_number(kept, "clock_offset_ms")};
    boot_id_read(boot);
    if (*boot && strcmp(in_text(kept, "boot"), boot) == 0 &&
        strcmp(in_text(kept, "key"), key->address) == 0 &&
        strcmp(in_text(kept, "chain_id"), key->chain_id) == 0 && note.highest.height > 0 &&
        0 <= note.since_ms && note.since_ms < note.until_ms && note.until_ms <= zclock_mono()) {
        key_restore_note(&key->history, note, zclock_mono());
        key->saved_note = note;
    } else {
        file_remove(agent_dir(agent), NAME);
    }
    json_decref(kept);
}
