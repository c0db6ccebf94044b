/* Keeps the requests (coord/request.h) in agent.dir, as requests.json:
 *
 *     {"version":1,"requests":[{"id":7,"owner":"operator","kind":"install","target":"v2","turn":true,"stage":"done"}]} */
#include <assert.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/state/state.h"

#define NAME "requests.json"

static_assert(REQUEST_VERSION_MAX == RUNTIME_TARGET_MAX, "a request holds any version's name");

static const char *const owners[REQUEST_OWNER_COUNT] = {"operator", "plan", "services",
                                                        "agreed-height", "signing-state"};
static const char *const kinds[REQUEST_KIND_COUNT] = {"restart", "install", "return"};
static const char *const stages[REQUEST_STAGE_COUNT] = {"waiting", "carried-out", "done",
                                                        "failed",  "cancelled",   "replaced"};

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
    *request =
        (struct request){.id = (uint64_t)id,
                         .owner = find_word(in_text(entry, "owner"), owners, REQUEST_OWNER_COUNT),
                         .kind = find_word(in_text(entry, "kind"), kinds, REQUEST_KIND_COUNT),
                         .needs_turn = in_bool(entry, "turn"),
                         .stage = find_word(in_text(entry, "stage"), stages, REQUEST_STAGE_COUNT)};
    text_fit(request->version, sizeof request->version, "%s", in_text(entry, "target"));
    return id > 0 && request->owner < REQUEST_OWNER_COUNT && request->kind < REQUEST_KIND_COUNT &&
           request->stage < REQUEST_STAGE_COUNT;
}

void agent_load_requests(struct agent *agent)
{
    struct requests *requests = &agent->requests;
    json_t *file = json_load(agent_dir(agent), NAME);
    const json_t *list = json_object_get(file, "requests");
    uint64_t latest_id = 0;
    *requests = (struct requests){.count = 0};
    for (size_t i = 0; i < json_array_size(list) && requests->count < REQUESTS_MAX; i++) {
        struct request request;
        if (!parse_request(json_array_get(list, i), &request) || request.id <= latest_id)
            continue;
        requests->list[requests->count++] = request;
        latest_id = request.id;
    }
    json_decref(file);
}

void agent_save_requests(struct agent *agent)
{
    struct requests *requests = &agent->requests;
    if (!requests->has_changed)
        return;
    json_t *list = json_array();
    for (uint32_t i = 0; i < requests->count; i++) {
        const struct request *request = &requests->list[i];
        json_array_append_new(
            list, json_pack("{s:o, s:s, s:s, s:o, s:b, s:s}", "id", json_number(request->id),
                            "owner", owners[request->owner], "kind", kinds[request->kind], "target",
                            json_text(request->version), "turn", request->needs_turn, "stage",
                            stages[request->stage]));
    }
    requests->has_changed = !json_save(
        agent_dir(agent), NAME, json_pack("{s:i, s:o}", "version", 1, "requests", list), NULL);
}

uint64_t agent_accept_request(struct agent *agent, enum request_owner owner, enum request_kind kind,
                              const char *version, bool needs_turn)
{
    struct request wanted = {.owner = owner, .kind = kind, .needs_turn = needs_turn};
    text_fit(wanted.version, sizeof wanted.version, "%s", version);
    uint64_t id = requests_accept(&agent->requests, &wanted);
    agent_save_requests(agent);
    return id;
}
