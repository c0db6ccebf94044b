/* Finds an upgrade plan in JSON and computes the initial height of each attempt. */
#include "node/genesis/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/genesis/text.h"
#include "proto/base/json_file.h"
#include "proto/base/shown.h"
#include "proto/base/utc.h"
#include "proto/base/value.h"

#define FILE_MAX ((size_t)4 << 20)
#define DEPTH 6 /* levels of objects that are searched for a plan */

/* Copies the value of the member `name` into `word`, without quotes. A value that is too long
 * becomes "". Returns false if there is no such member. */
static bool read_scalar_member(const char *object, const char *name,
                               char word[GENESIS_PLAN_TEXT_MAX])
{
    struct text_member member;
    if (!text_find_member(object, name, &member))
        return false;
    bool quoted = *member.value == '"';
    size_t size = member.size - (quoted ? 2 : 0);
    (void)snprintf(word, GENESIS_PLAN_TEXT_MAX, "%.*s",
                   (int)(size < GENESIS_PLAN_TEXT_MAX ? size : 0), member.value + quoted);
    return true;
}

static bool is_member_true(const char *object, const char *name)
{
    char word[GENESIS_PLAN_TEXT_MAX];
    uint64_t yes[2] = {0};
    return read_scalar_member(object, name, word) &&
           value_read(&(struct value_rule){.kind = VALUE_BOOL}, word, yes) && yes[0];
}

/* Returns the first object that looks like an upgrade plan, searching `depth` levels of `text` and
 * the usual member names first. Returns NULL if there is none. */
static const char *find_plan_object(const char *text, unsigned depth)
{
    struct text_member member;
    if (*text != '{' || depth == 0)
        return NULL;
    if (text_find_member(text, "name", &member) &&
        (text_find_member(text, "new_chain_id", &member) ||
         text_find_member(text, "upgrade_time", &member) ||
         text_find_member(text, "height", &member)))
        return text;
    if (text_find_member(text, "min_halt_time", &member))
        return text;
    static const char *const likely[] = {"next_plan", "next", "plan", "current_plan", "current"};
    const char *found = NULL;
    for (size_t i = 0; i < sizeof likely / sizeof *likely && !found; i++)
        if (text_find_member(text, likely[i], &member))
            found = find_plan_object(member.value, depth - 1);
    while (!found && (*text == '{' || *text == ',') && text_next_member(&text, &member))
        found = find_plan_object(member.value, depth - 1);
    return found;
}

void genesis_plan_parse(const char *text, struct genesis_plan_file *plan)
{
    static const char *const times[] = {"upgrade_time", "min_halt_time", "min_upgrade_time"};
    *plan = (struct genesis_plan_file){0};
    const char *object = find_plan_object(text, DEPTH);
    if (!object)
        return;
    plan->known = true;
    (void)text_copy_string(object, "name", plan->name, sizeof plan->name);
    (void)text_copy_string(object, "old_chain_id", plan->old_chain_id, sizeof plan->old_chain_id);
    (void)text_copy_string(object, "new_chain_id", plan->new_chain_id, sizeof plan->new_chain_id);
    (void)text_copy_string(object, "rollback_checksum", plan->rollback_checksum,
                           sizeof plan->rollback_checksum);
    for (size_t i = 0; i < sizeof times / sizeof *times && !plan->time; i++) {
        char word[GENESIS_PLAN_TEXT_MAX];
        int64_t seconds = 0;
        bool there = read_scalar_member(object, times[i], word);
        plan->has_invalid_time |= there && *word && !utc_seconds(word, &seconds);
        plan->time = seconds > 0 ? (uint64_t)seconds : 0;
    }
    plan->same_chain = is_member_true(object, "instate_upgrade") ||
                       is_member_true(object, "instate") || !*plan->new_chain_id;
    plan->is_rolling = plan->same_chain && is_member_true(object, "skip_handler");
}

bool genesis_plan_read_file(const char *path, struct genesis_plan_file *plan, struct fault *fault)
{
    char error[INPUT_ERROR_MAX];
    json_t *json = json_file_read(path, FILE_MAX, error);
    if (!json)
        return fault_set(fault,
                         "%s: %s; expected the output of `query upgrade next-plan --output json`",
                         text_brief(path).text, error);
    char *text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
    if (!text)
        return fault_set(fault, "out of memory");
    genesis_plan_parse(text, plan);
    free(text);
    if (plan->has_invalid_time)
        return fault_set(
            fault,
            "%s: its time cannot be read; expected whole Unix seconds, or a time such as "
            "2026-12-24T18:00:00Z",
            text_brief(path).text);
    return plan->known ||
           fault_set(
               fault,
               "%s: it has no plan with a name and a time or a height; expected the output of "
               "`query upgrade next-plan --output json`",
               text_brief(path).text);
}

uint64_t genesis_plan_compute_initial_height(const struct genesis_plan_file *plan,
                                             const char *old_id, uint64_t stored, uint32_t attempt)
{
    bool other = *plan->new_chain_id && strcmp(old_id, plan->new_chain_id) != 0;
    uint64_t rungs = plan->same_chain || other ? attempt - 1 : attempt;
    if (plan->same_chain && attempt < 2)
        return 0;
    return stored + rungs * (GENESIS_PLAN_TRIAL_BLOCKS + 1) + 1;
}
