/* Keeps what the owner of the node has to know again after a kill (coord/owner.h), as a part of
 * owner.json. It outlasts the journal, which starts afresh after a fork to a new chain id.
 *
 *     {"era":500,"versions":[{"fingerprint":"18f2c4","era":500}],"owes_start":false,"lent":false,"held":false,
 *      "watch":{"since":20,"height":504,"app_version":"2","early":0,"executed":500},
 *      "maintenance":{"reason":"a new disk","expected_ms":600000},
 *      "requests":[{"id":7,"owner":"operator","kind":"install","target":"v2","turn":true,"era":500,"stage":"done"},
 *                  {"id":8,"owner":"plan","kind":"install","target":"v3","turn":true,"era":500,"stage":"waiting","plan":"9c41e0"}]} */
#include <assert.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/state/state.h"
#include "node/base/record_file.h"

static_assert(REQUEST_VERSION_MAX == RUNTIME_TARGET_MAX, "a request holds any version's name");

static const char *const owners[REQUEST_OWNER_COUNT] = {"operator", "plan", "services",
                                                        "agreed-height", "signing-state"};
static const char *const kinds[REQUEST_KIND_COUNT] = {"restart", "install", "return", "load"};
static const char *const stages[REQUEST_STAGE_COUNT] = {
    "waiting", "carried-out", "done", "failed", "cancelled", "replaced", "outdated"};

/* Returns the index of `word`, or `count` if it is not in the list. */
static unsigned find_word(const char *word, const char *const *words, unsigned count)
{
    unsigned i = 0;
    while (i < count && strcmp(word, words[i]) != 0)
        i++;
    return i;
}

/* Reads one entry of the file. Returns false if this release does not understand it. */
static bool parse_request(const json_t *entry, struct request *request)
{
    int64_t id = in_number(entry, "id");
    const json_t *era = json_object_get(entry, "era");
    *request = (struct request){
        .id = (uint64_t)id,
        .owner = find_word(in_text(entry, "owner"), owners, REQUEST_OWNER_COUNT),
        .kind = find_word(in_text(entry, "kind"), kinds, REQUEST_KIND_COUNT),
        .needs_turn = in_bool(entry, "turn"),
        .is_forced = in_bool(entry, "forced"),
        .era = json_is_integer(era) ? (uint64_t)json_integer_value(era) : REQUEST_ANY_ERA,
        .plan = in_fingerprint(entry, "plan"),
        .stage = find_word(in_text(entry, "stage"), stages, REQUEST_STAGE_COUNT)};
    text_fit(request->version, sizeof request->version, "%s", in_text(entry, "target"));
    return id > 0 && request->owner < REQUEST_OWNER_COUNT && request->kind < REQUEST_KIND_COUNT &&
           request->stage < REQUEST_STAGE_COUNT;
}

static void parse_requests(const json_t *file, struct requests *requests)
{
    const json_t *list = json_object_get(file, "requests");
    uint64_t latest_id = 0;
    *requests = (struct requests){.era = (uint64_t)in_number(file, "era")};
    for (size_t i = 0; i < json_array_size(list) && requests->count < REQUESTS_MAX; i++) {
        struct request request;
        if (!parse_request(json_array_get(list, i), &request) || request.id <= latest_id)
            continue;
        requests->list[requests->count++] = request;
        latest_id = request.id;
    }
}

static void parse_versions(const json_t *list, struct era_versions *versions)
{
    for (size_t i = 0; i < ERA_VERSIONS_MAX; i++) {
        const json_t *entry = json_array_get(list, i);
        versions->list[i] = (struct era_version){in_fingerprint(entry, "fingerprint"),
                                                 (uint64_t)in_number(entry, "era")};
    }
}

static struct era_watch parse_watch(const json_t *kept)
{
    return (struct era_watch){.since = (uint64_t)in_number(kept, "since"),
                              .height = (uint64_t)in_number(kept, "height"),
                              .app_version = in_fingerprint(kept, "app_version"),
                              .early = (uint64_t)in_number(kept, "early"),
                              .executed = (uint64_t)in_number(kept, "executed")};
}

/* Returns a number that changes with each flag of the record. */
static uint32_t combine_flags(const struct agent *agent)
{
    return (uint32_t)agent->owner.owes_start | (uint32_t)agent->owner.is_lent << 1 |
           (uint32_t)agent->turn.kept.is_in_maintenance << 2 |
           (uint32_t)agent->turn.kept.is_held << 3 | (uint32_t)agent->turn.kept.stops_node << 4 |
           (uint32_t)agent->turn.kept.is_returning << 5 | agent->node.held_back_by << 6;
}

void agent_load_record(struct agent *agent)
{
    struct agent_node *node = &agent->node;
    json_t *file = record_load_part(agent_dir(agent), RECORD_OWNER);
    const json_t *maintenance = json_object_get(file, "maintenance");
    parse_requests(file, &agent->owner.requests);
    agent->owner.owes_start = in_bool(file, "owes_start");
    agent->owner.is_lent = in_bool(file, "lent");
    agent->turn.kept.is_held = in_bool(file, "held");
    agent->turn.kept.is_returning = in_bool(file, "returning");
    agent->turn.kept.stops_node = in_bool(file, "stops_node");
    node->held_back_by = (uint32_t)in_number(file, "held_back_by");
    agent->turn.kept.is_in_maintenance = json_is_object(maintenance);
    agent->turn.kept.expected_ms = in_number(maintenance, "expected_ms");
    text_fit(agent->turn.reason, sizeof agent->turn.reason, "%s", in_text(maintenance, "reason"));
    parse_versions(json_object_get(file, "versions"), &agent->owner.versions);
    agent->owner.versions.watch = parse_watch(json_object_get(file, "watch"));
    node->saved_flags = combine_flags(agent);
    json_decref(file);
}

static json_t *build_requests_json(const struct requests *requests)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < requests->count; i++) {
        const struct request *request = &requests->list[i];
        json_array_append_new(
            list, json_pack("{s:o, s:s, s:s, s:o, s:b, s:o?, s:s, s:b, s:o*}", "id",
                            json_number(request->id), "owner", owners[request->owner], "kind",
                            kinds[request->kind], "target", json_text(request->version), "turn",
                            request->needs_turn, "era",
                            request->era == REQUEST_ANY_ERA ? NULL : json_number(request->era),
                            "stage", stages[request->stage], "forced", request->is_forced, "plan",
                            request->plan ? json_fingerprint(request->plan) : NULL));
    }
    return list;
}

static json_t *build_versions_json(const struct era_versions *versions)
{
    json_t *list = json_array();
    for (size_t i = 0; i < ERA_VERSIONS_MAX; i++) {
        const struct era_version *version = &versions->list[i];
        if (version->fingerprint != 0 || version->era != 0)
            json_array_append_new(list, json_pack("{s:o, s:o}", "fingerprint",
                                                  json_fingerprint(version->fingerprint), "era",
                                                  json_number(version->era)));
    }
    return list;
}

/* An app version can be too large for a JSON number, so it is written in hex. */
static json_t *build_watch_json(const struct era_watch *watch)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "since", json_number(watch->since), "height",
                     json_number(watch->height), "app_version",
                     json_fingerprint(watch->app_version), "early", json_number(watch->early),
                     "executed", json_number(watch->executed));
}

static json_t *build_record_json(const struct agent *agent)
{
    const struct owner_record *owner = &agent->owner;
    json_t *maintenance = agent->turn.kept.is_in_maintenance
                              ? json_pack("{s:o, s:I}", "reason", json_text(agent->turn.reason),
                                          "expected_ms", (json_int_t)agent->turn.kept.expected_ms)
                              : NULL;
    return json_pack("{s:o, s:o, s:o, s:b, s:b, s:b, s:o?, s:i, s:o, s:o*, s:o*}", "era",
                     json_number(owner->requests.era), "versions",
                     build_versions_json(&owner->versions), "watch",
                     build_watch_json(&owner->versions.watch), "owes_start", owner->owes_start,
                     "lent", owner->is_lent, "held", agent->turn.kept.is_held, "maintenance",
                     maintenance, "held_back_by", (int)agent->node.held_back_by, "requests",
                     build_requests_json(&owner->requests), "stops_node",
                     agent->turn.kept.stops_node ? json_true() : NULL, "returning",
                     agent->turn.kept.is_returning ? json_true() : NULL);
}

/* Returns whether the agent has paused its validator, or was told to unpause it, and no maintenance
 * keeps it out. Only KIRA's forks leave a journal behind. */
static bool is_return_owed(const struct agent *agent)
{
    const struct coord_memory *m = &agent->core.memory;
    bool stays_out = m->errand == ERRAND_MAINTENANCE && m->state <= COORD_OFFLINE;
    return settings_chain(agent->settings)->plans_have_time && !agent_is_follower(agent) &&
           m->state >= COORD_PAUSING && m->state <= COORD_SETTLING && !stays_out;
}

void agent_save_record(struct agent *agent)
{
    bool *has_changed = &agent->owner.requests.has_changed;
    if (agent->turn.started) {
        agent->turn.kept.is_in_maintenance = agent_is_in_maintenance(agent);
        agent->turn.kept.is_held = agent->core.memory.held;
        agent->turn.kept.is_returning = is_return_owed(agent);
        agent->turn.kept.expected_ms = agent->core.memory.expected_ms;
    }
    *has_changed |= combine_flags(agent) != agent->node.saved_flags;
    agent->node.saved_flags = combine_flags(agent);
    *has_changed |= agent->owner.versions.watch.has_changed;
    agent->owner.versions.watch.has_changed = false;
    if (*has_changed)
        *has_changed =
            !record_save_part(agent_dir(agent), RECORD_OWNER, build_record_json(agent), NULL);
}
