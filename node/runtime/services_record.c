#include "node/runtime/services_record.h"

#include <string.h>

#include "node/base/identity.h"
#include "node/base/json_value.h"

bool services_record_has_state(const json_t *service, const char *state)
{
    return strcmp(in_text(service, "state"), state) == 0;
}

json_t *services_record_get_list(const json_t *kept)
{
    return json_object_get(kept, "services");
}

static json_t *resource_to_json(const struct query_resource *resource)
{
    return json_pack("{s:o, s:o, s:o}", "url", json_text(resource->url), "version",
                     json_text(resource->version), "checksum", json_text(resource->checksum));
}

static json_t *find_service(const json_t *kept, const char *id)
{
    json_t *service;
    size_t i;
    json_array_foreach(services_record_get_list(kept), i, service)
    {
        if (strcmp(in_text(service, "id"), id) == 0)
            return service;
    }
    return NULL;
}

/* Returns a new record of one service of a plan. It keeps the progress in `kept` if the plan and
 * the service are unchanged. Otherwise the service waits, or counts as begun if a turn whose
 * version is on `trial` has changed it, since a rollback must still restore it. */
static json_t *build_service_record(const json_t *kept, const struct service *service,
                                    bool same_plan, bool trial)
{
    json_t *wanted = resource_to_json(service->wanted),
           *known = find_service(kept, service->wanted->id);
    bool back = trial && known && in_bool(known, "turn") &&
                !services_record_has_state(known, SERVICE_WAITS);
    json_t *latest = NULL;
    if (known)
        latest = json_object_get(
            known, services_record_has_state(known, SERVICE_INSTALLED) && !back ? "new" : "old");
    bool same = same_plan && known && json_equal(wanted, json_object_get(known, "new")) &&
                strcmp(in_text(known, "way"), service->way) == 0;
    json_t *commit = service->built ? json_string(service->commit) : json_null();
    if (same) {
        json_decref(wanted);
        known = json_copy(known);
        json_object_set_new(known, "commit", commit);
        return known;
    }
    json_t *old = json_incref(latest);
    if (!latest)
        old = service->before ? resource_to_json(service->before) : json_object();
    return json_pack("{s:o, s:o, s:s, s:o, s:o, s:o, s:s, s:b, s:s}", "id",
                     json_text(service->wanted->id), "way", json_text(service->way), "image",
                     service->image, "commit", commit, "new", wanted, "old", old, "state",
                     back ? SERVICE_BEGUN : SERVICE_WAITS, "turn", back, "text", "");
}

/* Adds to `list` the services in `kept` that the latest turn has changed and that `list` lacks.
 * That turn's version is on trial, so a rollback must still restore them. */
static void add_trial_leftovers(const json_t *kept, json_t *list)
{
    json_t *service, *other;
    size_t i, k;
    json_array_foreach(services_record_get_list(kept), i, service)
    {
        bool named = !in_bool(service, "turn") || services_record_has_state(service, SERVICE_WAITS);
        json_array_foreach(list, k, other)
        {
            named |= strcmp(in_text(other, "id"), in_text(service, "id")) == 0;
        }
        if (!named)
            json_array_append(list, service);
    }
}

json_t *services_record_build(const json_t *kept, const struct services_plan *plan)
{
    bool same = strcmp(in_text(kept, "plan"), plan->name) == 0;
    bool now = plan->boots && plan->count == 0 && (!plan->target || !*plan->target);
    char boot[BOOT_ID_MAX] = "";
    json_t *list = json_array();
    if (now)
        boot_id_read(boot);
    for (uint32_t i = 0; i < plan->count; i++)
        json_array_append_new(list, build_service_record(kept, &plan->list[i], same, plan->trial));
    if (plan->trial)
        add_trial_leftovers(kept, list);
    return json_pack("{s:o, s:b, s:o, s:b, s:b, s:s, s:o}", "plan", json_text(plan->name), "over",
                     0, "target", plan->target ? json_text(plan->target) : json_null(), "asked",
                     same && in_bool(kept, "asked"), "boots", plan->boots, "boot",
                     same && *in_text(kept, "boot") ? in_text(kept, "boot") : boot, "services",
                     list);
}
