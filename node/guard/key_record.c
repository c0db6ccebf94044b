/* Stores in key.json what the agent has seen of its key signing elsewhere, so that it lasts until the operator acts.
 *
 *     {"version":1,"settled_ms":0,"state_unused":false,"elsewhere":{"key":"<40 hex digits>","height":812,"time_ms":...,"member":""}}
 */
#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"

#define NAME "key.json"
#define EARLIER_MARK                                                                               \
    "signs-elsewhere" /* an empty file, with which release 0.2.0 records the same */

void guard_save_key_record(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_evidence *seen = &key->evidence;
    json_t *evidence = NULL;
    if (seen->is_open)
        evidence =
            json_pack("{s:s, s:o, s:I, s:o}", "key", seen->key, "height",
                      json_number(seen->signature.point.height), "time_ms",
                      (json_int_t)seen->signature.time.ms, "member", json_text(seen->member));
    json_t *object = json_pack("{s:i, s:I, s:b, s:o?}", "version", 1, "settled_ms",
                               (json_int_t)key->settled_until.ms, "state_unused",
                               key->is_state_unused, "elsewhere", evidence);
    key->is_unsaved = !json_save(agent_dir(agent), NAME, object, NULL);
    if (!key->is_unsaved)
        file_remove(agent_dir(agent), EARLIER_MARK);
}

static bool has_file(const struct agent *agent, const char *name)
{
    char text[2];
    size_t size;
    bool is_missing = false;
    return file_load(agent_dir(agent), name, text, sizeof text, &size, &is_missing, NULL) ||
           !is_missing;
}

/* A record that cannot be read might have held evidence, but missing evidence keeps no node down: the blocks are searched again. */
void guard_load_key_record(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_evidence *seen = &key->evidence;
    json_t *kept = json_load(agent_dir(agent), NAME),
           *evidence = json_object_get(kept, "elsewhere");
    key->settled_until.ms = in_number(kept, "settled_ms");
    key->is_state_unused = in_bool(kept, "state_unused");
    seen->is_open = json_is_object(evidence) || has_file(agent, EARLIER_MARK);
    snprintf(seen->key, sizeof seen->key, "%s", in_text(evidence, "key"));
    snprintf(seen->member, sizeof seen->member, "%s", in_text(evidence, "member"));
    seen->signature.point.height = (uint64_t)in_number(evidence, "height");
    seen->signature.time.ms = in_number(evidence, "time_ms");
    json_decref(kept);
}

void guard_settle_signatures(struct agent *agent, struct instant until)
{
    struct guard_key *key = &agent->guard.key;
    if (until.ms > key->settled_until.ms)
        key->settled_until = until;
    guard_save_key_record(agent);
}

void guard_release_key(struct agent *agent)
{
    /* The other host's clock can be ahead. */
    struct guard_key *key = &agent->guard.key;
    struct instant last = key->evidence.signature.time;
    key->evidence = (struct key_evidence){.is_open = false};
    key->started_ms = 0;
    guard_settle_signatures(agent, last.ms > agent_now().ms ? last : agent_now());
}
