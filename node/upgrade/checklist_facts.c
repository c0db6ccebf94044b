/* Reads the checklist's facts from a status (checklist.h). That is all that a command learns from
 * an agent of an earlier release, so reasons are its sentences here, which hold their commands. */
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"

static bool has_value(const json_t *object, const char *key, const char *value)
{
    return strcmp(in_text(object, key), value) == 0;
}

static enum checklist_phase read_phase(const json_t *upgrade, int64_t head)
{
    int64_t height = in_number(upgrade, "height");
    bool is_cancelled = has_value(upgrade, "kind", "agreed") &&
                        has_value(json_object_get(upgrade, "agreed"), "state", "cancelled");
    bool is_starting = json_object_get(upgrade, "state") && !json_object_get(upgrade, "power");
    if (!json_object_get(upgrade, "program") || is_starting)
        return CHECKLIST_NONE;
    if (has_value(upgrade, "kind", "proposed"))
        return CHECKLIST_PROPOSED;
    if (has_value(upgrade, "state", "PROVEN") || is_cancelled)
        return CHECKLIST_OVER;
    if (in_bool(upgrade, "stands") || (height > 0 && head > height))
        return CHECKLIST_RUNNING;
    return height > 0 || *in_text(upgrade, "time") ? CHECKLIST_AHEAD : CHECKLIST_OVER;
}

static enum ready_state read_binary_state(const json_t *upgrade)
{
    for (enum ready_state state = READY_ABSENT; state <= READY_OK; state++)
        if (has_value(upgrade, "program", ready_state_name(state)))
            return state;
    return READY_NOTHING;
}

/* An upgrade without the key `needs` has only its sentence to say what it lacks. */
static void read_needs(const json_t *upgrade, struct checklist_facts *facts)
{
    const char *needs = in_text(upgrade, "needs");
    bool is_in_place = facts->binary_state == READY_OK;
    const char *reason = *needs ? needs : in_text(upgrade, "text");
    text_fit(facts->binary.reason, sizeof facts->binary.reason, "%s",
             is_in_place ? "it is in place, and runs here" : reason);
    text_fit(facts->obstacle, sizeof facts->obstacle, "%s", is_in_place ? needs : "");
    facts->is_ready = is_in_place && !*needs && !in_bool(upgrade, "asks");
}

struct checklist_facts checklist_read_facts(const json_t *status)
{
    const json_t *upgrade = json_object_get(status, "upgrade");
    const json_t *plan = json_object_get(status, "plan");
    int64_t head = in_number(status, "head"), height = in_number(upgrade, "height");
    struct checklist_facts facts = {
        .upgrade = upgrade,
        .outlook = json_object_get(status, "outlook"),
        .loss = json_object_get(status, "loss"),
        .phase = read_phase(upgrade, head),
        .kind = *in_text(upgrade, "kind") ? in_text(upgrade, "kind") : NULL,
        .blocks_left = head > 0 && height > head && !*in_text(upgrade, "time") ? height - head : 0,
        .is_follower = json_is_false(json_object_get(status, "validator")),
        .binary_state = read_binary_state(upgrade),
        .confirmation = SHELL_LINE("stagger", "upgrade", "go")};
    if (facts.phase == CHECKLIST_PROPOSED)
        facts.kind = NULL;
    if (*in_text(plan, "upgrade_time") && !facts.is_follower && facts.phase == CHECKLIST_AHEAD)
        facts.vote = in_bool(plan, "voted_yes") ? CHECKLIST_VOTED_YES : CHECKLIST_VOTE_MISSED;
    read_needs(upgrade, &facts);
    text_fit(facts.arming.reason, sizeof facts.arming.reason, "%s",
             in_text(json_object_get(upgrade, "agreed"), "text"));
    text_fit(facts.network.reason, sizeof facts.network.reason, "%s",
             in_text(facts.outlook, "text"));
    return facts;
}
