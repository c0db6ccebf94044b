/* Works out from the agents' statuses what their groups mean for a pause of the whole host. */
#include "node/command/host_group.h"

#include <string.h>

#include "coord/group.h"
#include "node/base/json_value.h"

static const json_t *get_members(const json_t *status)
{
    return json_object_get(json_object_get(status, "group"), "members");
}

/* Returns the agent's own node among the members of its group, or NULL. */
static const json_t *find_own_member(const json_t *status)
{
    const json_t *member;
    size_t i;
    json_array_foreach(get_members(status), i, member)
    {
        if (in_bool(member, "me"))
            return member;
    }
    return NULL;
}

static bool is_on_host(const json_t *member, const json_t *statuses)
{
    const json_t *status;
    size_t i;
    json_array_foreach(statuses, i, status)
    {
        if (strcmp(in_text(find_own_member(status), "url"), in_text(member, "url")) == 0)
            return true;
    }
    return false;
}

static bool is_in_sync(const json_t *member)
{
    const char *state = in_text(member, "state");
    return strcmp(state, "healthy") == 0 || strcmp(state, "trial") == 0;
}

/* Each node here waits for its slot, and each but the first until the previous one is lost. */
struct host_group_needs host_group_judge(const json_t *status, const json_t *statuses)
{
    const json_t *group = json_object_get(status, "group"), *own = find_own_member(status), *member;
    uint32_t here = 0, helpers = 0;
    size_t i;
    if (!is_in_sync(own))
        return (struct host_group_needs){.keeps_too_few = false};
    json_array_foreach(get_members(status), i, member)
    {
        if (is_on_host(member, statuses))
            here += is_in_sync(member);
        else
            helpers += in_bool(own, "validator") || !in_bool(member, "validator");
    }
    const struct group_terms terms = group_make_terms(
        (uint32_t)json_array_size(get_members(status)), (uint32_t)in_number(group, "keep"),
        in_number(group, "slot_ms"), in_number(group, "trial_ms"));
    int64_t rotation_ms = terms.count * terms.slot_ms;
    return (struct host_group_needs){.keeps_too_few = helpers < terms.keep,
                                     .least_ms = (here - 1) * (terms.lost_ms - terms.slot_ms),
                                     .most_ms = (here - 1) * terms.lost_ms + here * rotation_ms};
}
