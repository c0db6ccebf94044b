/* Stores the agent's copies of the signing state: one for each key and chain id. That of the node's
 * present key and chain is in signing-state.json. Each other one is set aside as
 * signing-state-HASH.json, until the node has its key and chain again. */
#include <ctype.h>
#include <openssl/sha.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"
#include "node/guard/guard.h"
#include "node/guard/refresh.h"
#include "node/guard/stored.h"
#include "node/home/places.h"
#include "node/base/rights.h"
#include "node/state/damage.h"
#include "proto/base/encoding.h"

#define NAME "signing-state.json"
#define NAME_HASH_BYTES 8
#define ASIDE_NAME_MAX 40

static json_t *build_copy_json(const struct guard_signing *s)
{
    return json_pack("{s:i, s:O?, s:o, s:o, s:b, s:b, s:o, s:I, s:b, s:O?, s:b, s:b, s:o*}",
                     "version", 1, "state", s->copy.content, "key", json_text(s->owner.key),
                     "network", json_text(s->owner.network), "final", s->is_final, "halted",
                     s->has_chain_halted, "block", json_number(s->seen_block.n), "block_ms",
                     (json_int_t)s->seen_time.ms, "put_back", s->is_put_back, "replaced",
                     s->replaced, "restart", s->needs_restart, "risen", s->has_risen, "inherited",
                     s->is_file_inherited ? json_number(s->inherited_height) : NULL);
}

/* Reads the copy and what belongs to it, wherever it was stored. `kept` can be NULL. */
static void read_copy_json(struct guard_signing *s, json_t *kept)
{
    s->copy = signing_state_from_json(json_incref(json_object_get(kept, "state")));
    snprintf(s->owner.key, sizeof s->owner.key, "%s", in_text(kept, "key"));
    snprintf(s->owner.network, sizeof s->owner.network, "%s", in_text(kept, "network"));
    s->has_chain_halted = in_bool(kept, "halted");
    s->has_risen = in_bool(kept, "risen");
    s->seen_block = height_at((uint64_t)in_number(kept, "block"));
    s->seen_time.ms = in_number(kept, "block_ms");
}

static bool save_present_copy(struct agent *agent)
{
    light_save_cancel(agent_dir(agent), NAME);
    return json_save(agent_dir(agent), NAME, build_copy_json(&agent->guard.signing), NULL);
}

void guard_refresh_saved_signing_copy(struct agent *agent)
{
    light_save_refresh(agent_dir(agent), NAME, build_copy_json(&agent->guard.signing));
}

void guard_save_signing_copy(struct agent *agent)
{
    const struct guard_signing *s = &agent->guard.signing;
    if (save_present_copy(agent))
        return;
    json_t *kept = json_load(agent_dir(agent), NAME);
    if (!s->copy.content || (in_bool(kept, "final") && !s->is_final))
        file_remove(agent_dir(agent), NAME);
    json_decref(kept);
}

void guard_load_signing_copy(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    json_t *kept = json_load(agent_dir(agent), NAME), *replaced = json_object_get(kept, "replaced");
    read_copy_json(s, kept);
    s->is_final = s->has_seen_last_run = in_bool(kept, "final");
    s->is_put_back = in_bool(kept, "put_back");
    s->replaced = json_is_object(replaced) ? json_incref(replaced) : NULL;
    s->needs_restart = in_bool(kept, "restart");
    s->is_file_inherited = json_object_get(kept, "inherited") != NULL;
    s->inherited_height = (uint64_t)in_number(kept, "inherited");
    json_decref(kept);
}

void guard_forget_restoration(struct guard_signing *s)
{
    json_decref(s->replaced);
    s->replaced = NULL;
    s->is_put_back = false;
}

void guard_drop_signing_copy(struct agent *agent)
{
    struct guard_signing *s = &agent->guard.signing;
    if (!s->copy.content)
        return;
    guard_settle_signatures(agent, agent_now());
    guard_forget_restoration(s);
    signing_state_clear(&s->copy);
    s->is_final = s->has_chain_halted = false;
    s->seen_block = HEIGHT_NONE;
    guard_save_signing_copy(agent);
}

/* Writes the name under which this owner's copy is set aside. A chain id can have any characters,
 * so the name has a hash. */
static void name_copy_aside(const struct signing_owner *owner, char name[ASIDE_NAME_MAX])
{
    char chain_id[CHAIN_ID_MAX], text[sizeof owner->key + CHAIN_ID_MAX],
        digits[HEX_TEXT(NAME_HASH_BYTES)];
    uint8_t hash[HASH_SIZE];
    signing_owner_get_chain_id(owner, chain_id);
    snprintf(text, sizeof text, "%s %s", owner->key, chain_id);
    for (size_t i = 0; owner->key[i]; i++)
        text[i] = (char)toupper((unsigned char)text[i]);
    SHA256((const uint8_t *)text, strlen(text), hash);
    hex_encode(hash, NAME_HASH_BYTES, digits);
    snprintf(name, ASIDE_NAME_MAX, "signing-state-%s.json", digits);
}

/* Reads the copy of this owner's signing state, wherever it is stored. */
static struct guard_signing read_copy_of(const char *dir, const struct signing_owner *owner)
{
    RIGHTS_OF_AGENT(dir);
    struct guard_signing s = {.path = NULL};
    char name[ASIDE_NAME_MAX];
    json_t *kept = json_load(dir, NAME);
    read_copy_json(&s, kept);
    json_decref(kept);
    if (signing_compare_owners(owner, &s.owner) != OWNER_OTHER)
        return s;
    signing_state_clear(&s.copy);
    name_copy_aside(owner, name);
    kept = json_load(dir, name);
    read_copy_json(&s, kept);
    json_decref(kept);
    return s;
}

struct signing_facts stored_gather_signing_facts(const char *dir, const char *home)
{
    const struct signing_owner owner = signing_owner_read(home);
    struct guard_signing s = read_copy_of(dir, &owner);
    struct signing_state file = {.content = NULL};
    char path[PLACE_MAX];
    place_signed(home, path);
    bool is_guarded = !place_signs_remotely(home) && signing_state_read(path, &file);
    const struct signing_facts facts = {
        .is_guarded = is_guarded,
        .file = file.point,
        .copy = s.copy.point,
        .has_chain_halted = s.has_chain_halted,
        .has_network_restarted = signing_compare_owners(&owner, &s.owner) == OWNER_NEW_GENESIS};
    signing_state_clear(&file);
    signing_state_clear(&s.copy);
    return facts;
}

void guard_exchange_signing_copy(struct agent *agent, const struct signing_owner *owner,
                                 uint64_t file_height)
{
    struct guard_signing *s = &agent->guard.signing;
    char name[ASIDE_NAME_MAX];
    struct fault fault;
    name_copy_aside(&s->owner, name);
    if (s->copy.content && !json_save(agent_dir(agent), name, build_copy_json(s), &fault))
        agent_say(agent, LEVEL_BROKEN, "the signing state of the previous key or chain is lost: %s",
                  fault.text);
    guard_forget_restoration(s);
    signing_state_clear(&s->copy);
    name_copy_aside(owner, name);
    damage_check_file(agent, name, "the highest signing state of this key and chain");
    json_t *kept = json_load(agent_dir(agent), name);
    read_copy_json(s, kept);
    if (!kept)
        s->owner = *owner;
    json_decref(kept);
    s->is_final = s->has_seen_last_run = s->needs_restart = false;
    s->is_file_inherited = true;
    s->inherited_height = file_height;
    if (save_present_copy(agent))
        file_remove(agent_dir(agent), name);
}
