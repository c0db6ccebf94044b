/* Chooses and checks the chain id, initial height and time of a new genesis. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/field.h"
#include "node/genesis/text.h"
#include "node/genesis/update.h"
#include "proto/base/input.h"
#include "proto/base/utc.h"
#include "proto/base/shown.h"

#define SMALL ((size_t)1 << 20)

/* Copies the JSON text of a top-level member into `out`, or "" if it is missing or null. Fails if
 * it does not fit. */
static bool read_top_level_value(struct state *state, const char *name, char *out, size_t room,
                                 struct fault *fault)
{
    const struct state_part *part = state_find(state_root(state), name);
    size_t size;
    out[0] = '\0';
    if (!part || part->kind == 'n')
        return true;
    char *text = state_text(state, part, SMALL, &size, fault);
    bool fits = text && size < room;
    if (fits)
        memcpy(out, text, size + 1);
    else if (text)
        (void)fault_set(fault, "%s: its %s is too long", text_brief(state_name(state)).text, name);
    free(text);
    return fits;
}

bool update_check_chain_id(const char *id, struct fault *fault)
{
    size_t size = strlen(id);
    for (const char *c = id; *c; c++)
        if (!isprint((unsigned char)*c) || *c == '"' || *c == '\\')
            return fault_set(
                fault, "a chain id has letters, digits and signs, but no \" and \\: %.60s", id);
    return (size > 0 && size <= UPDATE_ID_MAX) ||
           fault_set(fault, "a chain id has 1 to 50 characters");
}

bool update_allow_drop(struct update_options *options, const char *place, struct fault *fault)
{
    if (options->drop_count == UPDATE_DROPS_MAX || !*place)
        return fault_set(fault, "expected a place such as claims.records, at most %d times",
                         UPDATE_DROPS_MAX);
    options->drops[options->drop_count++] = place;
    return true;
}

bool update_read_pending_plan(struct state *state, struct genesis_plan_file *plan,
                              struct fault *fault)
{
    const struct state_part *upgrade =
        state_find(state_find(state_root(state), "app_state"), "upgrade");
    const struct state_part *next = state_find(upgrade, "next_plan");
    size_t size;
    *plan = (struct genesis_plan_file){0};
    if (!next || next->kind != '{')
        return true;
    char *text = state_text(state, next, SMALL, &size, fault);
    if (text)
        genesis_plan_parse(text, plan);
    free(text);
    return text != NULL;
}

bool update_check_plan_chain(struct state *state, const struct genesis_plan_file *plan,
                             const char *id, struct fault *fault)
{
    struct genesis_plan_file own;
    if (!*plan->old_chain_id || strcmp(plan->old_chain_id, id) == 0)
        return true;
    if (!update_read_pending_plan(state, &own, fault))
        return false;
    return (own.known && own.time == plan->time && strcmp(own.name, plan->name) == 0) ||
           fault_set(
               fault,
               "the plan %.60s is for the chain %.50s, but the chain of this state, %.50s, did not "
               "halt for it; use the state that the old chain had when it halted",
               plan->name, plan->old_chain_id, id);
}

/* Sets chain->id to the requested id, else the plan's new id, else the old id. Fails if it is not
 * valid, or the plan is for a different chain. */
static bool choose_chain_id(struct state *export, const struct update_options *options,
                            struct update_chain *chain, struct fault *fault)
{
    struct genesis_plan_file own = {0};
    if (!options->plan && !options->chain_id && !update_read_pending_plan(export, &own, fault))
        return false;
    const struct genesis_plan_file *plan = options->plan ? options->plan : &own;
    const char *id = options->chain_id;
    if (!id)
        id = *plan->new_chain_id ? plan->new_chain_id : chain->old_id;
    if (!options->chain_id && !update_check_plan_chain(export, plan, chain->old_id, fault))
        return false;
    if (!update_check_chain_id(id, fault))
        return false;
    snprintf(chain->id, sizeof chain->id, "%.50s", id);
    return true;
}

/* Rewrites a quoted timestamp in place to the form that nodes read: UTC, with a Z. Returns false if
 * it is not a time, or has no time zone. */
static bool normalize_genesis_time(char text[UPDATE_TIME_MAX])
{
    struct time_stamp exact;
    struct utc_time time;
    char clean[UTC_TEXT_MAX];
    size_t size = strlen(text);
    if (size < 2 || *text != '"')
        return false;
    if (field_parse_time(text + 1, size - 2, &exact))
        return true; /* unchanged, since every validator must write the same genesis */
    if (!utc_read(text + 1, size - 2, &time) || !time.zoned)
        return false;
    snprintf(text, UPDATE_TIME_MAX, "\"%s\"", utc_text_exact(&time, clean));
    return true;
}

/* Returns a description of the first top-level field that is missing or not valid in an export, or
 * NULL if all are fine. Normalizes `time` on the way. */
static const char *find_missing_export_field(struct state *export, const char *id,
                                             char time[UPDATE_TIME_MAX])
{
    const struct state_part *modules = state_find(state_root(export), "app_state");
    if (*id != '"')
        return "chain_id";
    if (!normalize_genesis_time(time))
        return "genesis_time such as 2026-01-02T03:04:05Z, with its Z";
    return modules && modules->first ? NULL : "app_state with modules";
}

/* Parses a height that is written as "41" or as 41. An empty text and 0 both give 1. */
static bool parse_initial_height(const char *text, uint64_t *height)
{
    char digits[32];
    snprintf(digits, sizeof digits, "%.*s", (int)strcspn(text + (*text == '"'), "\""),
             text + (*text == '"'));
    *height = 0;
    bool ok = !*digits || (input_whole(digits, height) && *height < INT64_MAX);
    *height += *height == 0;
    return ok;
}

bool update_choose_chain(struct state *export, const struct update_options *options,
                         struct update_chain *chain, struct fault *fault)
{
    char id[UPDATE_ID_MAX + 3], height[32];
    *chain = (struct update_chain){.old_height = 1};
    if (!read_top_level_value(export, "chain_id", id, sizeof id, fault) ||
        !read_top_level_value(export, "initial_height", height, sizeof height, fault) ||
        !read_top_level_value(export, "genesis_time", chain->time, sizeof chain->time, fault))
        return false;
    const char *wrong = find_missing_export_field(export, id, chain->time);
    if (!wrong && !parse_initial_height(height, &chain->old_height))
        wrong = "initial_height that is one";
    if (wrong)
        return fault_set(
            fault,
            "%.200s: it has no %s, so it is not an exported state; `export` of the node's program "
            "writes one",
            state_name(export), wrong);
    snprintf(chain->old_id, sizeof chain->old_id, "%.*s", (int)strlen(id) - 2, id + 1);
    if (!choose_chain_id(export, options, chain, fault))
        return false;
    bool same = strcmp(chain->id, chain->old_id) == 0;
    if (options->initial_height)
        chain->height = options->initial_height;
    else
        chain->height = same ? chain->old_height + 1 : 1;
    return true;
}
