/* Stores in key.json what the agent has seen of its key signing elsewhere, so that it lasts until
 * the operator acts.
 *
 *     {"version":1,"settled_ms":0,"state_unused":false,"in_doubt":false,"unused_accepted":false,
 *      "elsewhere":{"key":"<40 hex digits>","height":812,"time_ms":...,"member":""}}
 *
 * While it has evidence, the empty file `signs-elsewhere` lies next to it. Either of the two bars
 * the node, so the bar outlasts the loss of one, which is then written again. Release 0.2.0 had
 * only the empty file. */
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/key_internal.h"
#include "node/guard/stored.h"

#define NAME "key.json"
#define MARK "signs-elsewhere"

static bool has_mark(const char *dir)
{
    char text[2];
    size_t size;
    bool is_missing = false;
    return file_load(dir, MARK, text, sizeof text, &size, &is_missing, NULL) || !is_missing;
}

void key_keep_mark(struct agent *agent)
{
    if (agent->guard.key.evidence.is_open && !has_mark(agent_dir(agent)))
        (void)!file_save(agent_dir(agent), MARK, "", 0, NULL);
}

/* The mark is written and removed first. A kill in between then leaves the node held. */
void key_save_record(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_evidence *seen = &key->evidence;
    json_t *evidence = NULL;
    if (!seen->is_open)
        file_remove(agent_dir(agent), MARK);
    key_keep_mark(agent);
    if (seen->is_open)
        evidence =
            json_pack("{s:s, s:o, s:I, s:o}", "key", seen->key, "height",
                      json_number(seen->signature.point.height), "time_ms",
                      (json_int_t)seen->signature.time.ms, "member", json_text(seen->member));
    json_t *object =
        json_pack("{s:i, s:I, s:b, s:b, s:o?}", "version", 1, "settled_ms",
                  (json_int_t)key->history.settled_until.ms, "state_unused",
                  key->history.is_file_unused, "in_doubt", key->is_in_doubt, "elsewhere", evidence);
    json_set(object, "unused_accepted", json_boolean(key->is_unused_file_accepted));
    key->is_unsaved = !json_save(agent_dir(agent), NAME, object, NULL);
}

/* Releases 0.8.0 and 0.9.0 have stored that the node has to look for a spare, or might listen. */
static enum key_old_debt read_old_debt(const json_t *kept)
{
    if (!json_is_object(kept))
        return KEY_DEBT_NOT_KNOWN;
    return in_number(kept, "check_due_ms") != 0 || in_bool(kept, "might_listen") ? KEY_DEBT_STORED
                                                                                 : KEY_DEBT_NONE;
}

/* A record that cannot be read might have held evidence, and then the mark is there. Without
 * either, the blocks are searched again. */
enum key_old_debt key_load_record(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_evidence *seen = &key->evidence;
    json_t *kept = json_load(agent_dir(agent), NAME),
           *evidence = json_object_get(kept, "elsewhere");
    key->history.settled_until.ms = in_number(kept, "settled_ms");
    key->history.is_file_unused = in_bool(kept, "state_unused");
    key->is_in_doubt = in_bool(kept, "in_doubt");
    key->is_unused_file_accepted = in_bool(kept, "unused_accepted");
    seen->is_open = json_is_object(evidence) || has_mark(agent_dir(agent));
    snprintf(seen->key, sizeof seen->key, "%s", in_text(evidence, "key"));
    snprintf(seen->member, sizeof seen->member, "%s", in_text(evidence, "member"));
    seen->signature.point.height = (uint64_t)in_number(evidence, "height");
    seen->signature.time.ms = in_number(evidence, "time_ms");
    key->is_unsaved = seen->is_open && !json_is_object(evidence);
    const enum key_old_debt debt = read_old_debt(kept);
    json_decref(kept);
    return debt;
}

void stored_add_key_facts(const char *dir, struct start_facts *facts)
{
    json_t *kept = json_load(dir, NAME), *evidence = json_object_get(kept, "elsewhere");
    facts->signs_elsewhere |= has_mark(dir) || json_is_object(evidence);
    facts->has_left_its_state |= in_bool(kept, "in_doubt");
    facts->is_in_maintenance |= read_old_debt(kept) == KEY_DEBT_STORED;
    json_decref(kept);
}

void guard_settle_signatures(struct agent *agent, struct instant until)
{
    key_settle(&agent->guard.key.history, until);
    key_save_record(agent);
}

void guard_release_key(struct agent *agent)
{
    /* The other host's clock can be ahead. */
    struct guard_key *key = &agent->guard.key;
    struct instant last = key->evidence.signature.time;
    key->evidence = (struct key_evidence){.is_open = false};
    key->released_ms = zclock_mono();
    key->released_height = agent->vitals.course.head.height;
    key->is_in_doubt = false;
    key->is_unused_file_accepted = key->history.is_file_unused;
    guard_settle_signatures(agent, last.ms > agent_now().ms ? last : agent_now());
}
