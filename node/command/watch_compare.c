/* Compares the nodes of one chain (watch_compare.h). */
#include "node/command/watch_compare.h"

#include <assert.h>
#include <czmq.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/base/shell.h"
#include "node/command/watch_row.h"
#include "node/notify/message.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"

#define IMAGE_MARK "sha256:"

/* An upgrade that a node knows of. */
struct plan {
    const json_t *json; /* NULL: there is none */
    const char *name;
    int64_t height; /* 0: it has only a time */
    bool is_announced;
    bool is_due_later; /* its time is known, and is still to come */
};

/* An agent tells of its next upgrade, and of an announced one that comes after that. */
enum { PLAN_NEXT, PLAN_LATER, PLAN_COUNT };

/* What is compared of a row. A text is "" if it is not known. */
struct node {
    json_t *row;
    const char *chain_id, *platform;
    const char *version, *sha256;          /* of what runs */
    const char *prepared, *prepared_image; /* for the next upgrade */
    const char *proposal;                  /* the name of that, while it is being voted on */
    struct plan plans[PLAN_COUNT];
};

/* --- reading --- */

/* No node lacks a proposal, as that might never pass, nor an upgrade that is called off. */
static struct plan read_plan(const json_t *upgrade)
{
    const char *kind = in_text(upgrade, "kind");
    int64_t due_ms = watch_row_get_upgrade_due_ms(upgrade);
    if (!upgrade || strcmp(kind, "proposed") == 0 || in_bool(upgrade, "cancelled"))
        return (struct plan){.name = ""};
    return (struct plan){.json = upgrade,
                         .name = in_text(upgrade, "name"),
                         .height = in_number(upgrade, "height"),
                         .is_announced = strcmp(kind, "agreed") == 0,
                         .is_due_later = due_ms != WATCH_TIME_UNKNOWN && due_ms > zclock_time()};
}

static struct node read_node(json_t *row)
{
    const json_t *upgrade = json_object_get(row, "upgrade");
    return (struct node){
        .row = row,
        .chain_id = in_text(row, "chain_id"),
        .platform = in_text(row, "platform"),
        .version = in_bool(row, "version_is_name") ? "" : in_text(row, "version"),
        .sha256 = in_text(row, "sha256"),
        .prepared = in_text(upgrade, "sha256"),
        .prepared_image = in_text(upgrade, "image_id"),
        .proposal =
            strcmp(in_text(upgrade, "kind"), "proposed") == 0 ? in_text(upgrade, "name") : "",
        .plans = {read_plan(upgrade), read_plan(json_object_get(row, "later_upgrade"))}};
}

static bool is_same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static bool is_known_to_differ(const char *a, const char *b)
{
    return *a && *b && !is_same(a, b);
}

/* The height decides, since each operator names an announced upgrade as he likes. */
static bool is_same_upgrade(const struct plan *a, const struct plan *b)
{
    if (!a->json || !b->json)
        return false;
    return a->height > 0 && b->height > 0 ? a->height == b->height : is_same(a->name, b->name);
}

/* Returns whether any node would compare with both in the same way. */
static bool are_alike(const struct node *a, const struct node *b)
{
    if (!is_same(a->chain_id, b->chain_id))
        return false;
    for (int i = 0; i < PLAN_COUNT; i++) {
        const struct plan *x = &a->plans[i], *y = &b->plans[i];
        if (!x->json != !y->json || !is_same(x->name, y->name) || x->height != y->height ||
            x->is_announced != y->is_announced || x->is_due_later != y->is_due_later)
            return false;
    }
    return is_same(a->platform, b->platform) && is_same(a->version, b->version) &&
           is_same(a->sha256, b->sha256) && is_same(a->prepared, b->prepared) &&
           is_same(a->prepared_image, b->prepared_image) && is_same(a->proposal, b->proposal);
}

/* --- marking --- */

/* Adds a difference to the row and returns it, or NULL if the row has one with this code. */
static json_t *add_difference(json_t *row, const char *code, enum message_level level,
                              const char *text)
{
    if (!json_object_get(row, "differences"))
        json_set(row, "differences", json_array());
    if (watch_row_has_difference(row, code))
        return NULL;
    json_t *difference = json_pack("{s:s, s:s, s:o}", "code", code, "level",
                                   message_level_name(level), "text", json_text(text));
    json_array_append_new(json_object_get(row, "differences"), difference);
    if (level > message_parse_level(in_text(row, "level")))
        json_set(row, "level", json_string(message_level_name(level)));
    return difference;
}

static struct name_text show_node(const struct node *node)
{
    const char *moniker = in_text(node->row, "moniker");
    return name_shorten(*moniker ? moniker : in_text(node->row, "url"));
}

/* Makes this plan the row's upgrade, for which it is not ready. The agent's checklist is left out,
 * as that would say otherwise. */
static void set_unready_upgrade(json_t *row, const struct plan *plan, bool is_lacking)
{
    static const char *const keys[] = {"name", "kind", "height", "time", "estimated"};
    json_t *upgrade = json_pack("{s:b, s:b}", "stands", false, "ready", false);
    if (is_lacking) {
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
            if (json_object_get(plan->json, keys[i]))
                (void)json_object_set(upgrade, keys[i], json_object_get(plan->json, keys[i]));
        json_set(upgrade, "lacking", json_true());
        (void)json_object_del(row, "proposed");
    } else {
        (void)json_object_update_missing(upgrade, json_object_get(row, "upgrade"));
        json_set(upgrade, "stands", json_boolean(in_bool(plan->json, "stands")));
    }
    json_set(row, "upgrade", upgrade);
    (void)json_object_del(row, CHECKLIST_KEY);
}

/* --- upgrades --- */

/* Returns whether the node has yet to reach the upgrade. One that is beyond it has finished it,
 * while the other node is late. The time decides if one of the heights is not known. */
static bool is_ahead_of(const struct plan *plan, const struct node *node)
{
    int64_t head = in_number(node->row, "head");
    if (head == 0 || plan->height == 0)
        return plan->is_due_later;
    /* A voted upgrade's height is the first block of its version, and an announced one the last of
     * the previous version. */
    return plan->is_announced ? head <= plan->height : head < plan->height;
}

static bool lacks_plan(const struct node *node, const struct plan *plan)
{
    const struct plan *next = &node->plans[PLAN_NEXT];
    if (!plan->json || is_same_upgrade(plan, next) ||
        is_same_upgrade(plan, &node->plans[PLAN_LATER]) || !is_ahead_of(plan, node))
        return false;
    if (plan->is_announced)
        return true;
    /* An agent reads the chain's plans itself, and tells only of the first. One that is a moment
     * behind has the plan as a proposal, or has not looked since it was scheduled. */
    return !json_object_get(node->row, "upgrade") && !in_bool(plan->json, "new") &&
           !is_same(in_text(plan->json, "kind"), "rolling") && /* it might have had its turn */
           !is_same(in_text(node->row, "proposed"), plan->name);
}

/* Returns the node's own announced upgrade, or NULL. */
static const struct plan *find_announced(const struct node *node)
{
    for (const struct plan *plan = node->plans; plan < node->plans + PLAN_COUNT; plan++)
        if (plan->is_announced)
            return plan;
    return NULL;
}

static void report_other_height(const struct node *node, const struct plan *own,
                                const struct node *other, const struct plan *plan)
{
    char text[MESSAGE_TEXT_MAX];
    text_fit(text, sizeof text,
             "it has upgrade %s at height %" PRId64 ", and %s has it at %" PRId64
             ": check the announced height, and prepare the upgrade again where it is wrong",
             name_shorten(own->name).text, own->height, show_node(other).text, plan->height);
    if (add_difference(node->row, WATCH_HEIGHTS_DIFFER, MESSAGE_WARNING, text) &&
        own == &node->plans[PLAN_NEXT] &&
        !watch_row_has_difference(node->row, WATCH_UPGRADE_LACKING))
        set_unready_upgrade(node->row, own, false);
}

static void report_lacking(const struct node *node, const struct node *other,
                           const struct plan *plan)
{
    const struct plan *next = &node->plans[PLAN_NEXT];
    char text[MESSAGE_TEXT_MAX], at[48] = "";
    char height[24], line[SHELL_TEXT_MAX];
    text_fit(height, sizeof height, "%" PRId64, plan->height);
    if (plan->height > 0)
        text_fit(at, sizeof at, " at height %s", height);
    text_fit(text, sizeof text, "it lacks upgrade %s%s, which %s has%s",
             name_shorten(plan->name).text, at, show_node(other).text,
             plan->is_announced ? "" : ": check that its agent follows the chain");
    json_t *difference = add_difference(node->row, WATCH_UPGRADE_LACKING, MESSAGE_WARNING, text);
    if (!difference)
        return;
    const struct shell_line prepare = SHELL_LINE(
        "stagger", "upgrade", "prepare", "--name", plan->name, "--height", height,
        *other->prepared_image ? "--image" : "--file", *other->prepared_image ? "IMAGE" : "FILE");
    if (plan->is_announced && watch_row_is_plain_call(shell_write_line(&prepare, line)))
        json_set(difference, "command", json_string(line));
    if (!next->json || next->height > plan->height)
        set_unready_upgrade(node->row, plan, true);
}

static void compare_plans(const struct node *node, const struct node *other)
{
    const struct plan *own = find_announced(node);
    for (const struct plan *plan = other->plans; plan < other->plans + PLAN_COUNT; plan++) {
        if (own && plan->is_announced && is_same(own->name, plan->name) &&
            own->height != plan->height)
            report_other_height(node, own, other, plan);
        else if (lacks_plan(node, plan))
            report_lacking(node, other, plan);
    }
}

/* --- builds --- */

static const char *skip_image_mark(const char *id)
{
    return strncmp(id, IMAGE_MARK, strlen(IMAGE_MARK)) == 0 ? id + strlen(IMAGE_MARK) : id;
}

static bool have_same_processor(const struct node *a, const struct node *b)
{
    return *a->platform && is_same(a->platform, b->platform);
}

static void compare_prepared(const struct node *node, const struct node *other)
{
    char text[MESSAGE_TEXT_MAX];
    bool is_image = is_known_to_differ(node->prepared_image, other->prepared_image);
    bool is_one_proposal = *node->proposal && is_same(node->proposal, other->proposal);
    const char *name = is_one_proposal ? node->proposal : node->plans[PLAN_NEXT].name;
    if (!have_same_processor(node, other) ||
        (!is_one_proposal && !is_same_upgrade(&node->plans[PLAN_NEXT], &other->plans[PLAN_NEXT])) ||
        (!is_image && !is_known_to_differ(node->prepared, other->prepared)))
        return;
    text_fit(text, sizeof text,
             "its %s for upgrade %s differs from that of %s (sha256 %.12s... and %.12s...): check "
             "both against the release",
             is_image ? "image" : "binary", name_shorten(name).text, show_node(other).text,
             is_image ? skip_image_mark(node->prepared_image) : node->prepared,
             is_image ? skip_image_mark(other->prepared_image) : other->prepared);
    (void)add_difference(node->row, WATCH_BINARIES_DIFFER, MESSAGE_WARNING, text);
}

static void compare_running(const struct node *node, const struct node *other)
{
    char text[MESSAGE_TEXT_MAX];
    if (is_known_to_differ(node->version, other->version))
        text_fit(text, sizeof text, "it runs %s, and %s runs %s", name_shorten(node->version).text,
                 show_node(other).text, name_shorten(other->version).text);
    else if (have_same_processor(node, other) && is_known_to_differ(node->sha256, other->sha256))
        text_fit(text, sizeof text,
                 "it runs a different binary than %s (sha256 %.12s... and %.12s...)",
                 show_node(other).text, node->sha256, other->sha256);
    else
        return;
    (void)add_difference(node->row, WATCH_VERSIONS_DIFFER, MESSAGE_INFO, text);
}

/* --- all rows --- */

/* Reads the rows that can be compared, and returns their number. Those at the start, as many as
 * `*sorts`, have one of each sort, so that a thousand equal nodes cost no million comparisons. */
static size_t read_nodes(json_t *rows, struct node *nodes, size_t *sorts)
{
    size_t count = 0;
    *sorts = 0;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const struct node node = read_node(json_array_get(rows, i));
        size_t sort = 0;
        if (!in_bool(node.row, "answers") || !*node.chain_id)
            continue;
        while (sort < *sorts && !are_alike(&nodes[sort], &node))
            sort++;
        nodes[count++] = node;
        if (sort == *sorts) {
            nodes[count - 1] = nodes[sort];
            nodes[(*sorts)++] = node;
        }
    }
    return count;
}

void watch_compare_rows(json_t *rows)
{
    static void (*const comparisons[])(const struct node *, const struct node *) = {
        compare_plans, compare_prepared, compare_running};
    struct node *nodes = calloc(json_array_size(rows) + 1, sizeof *nodes);
    size_t sorts;
    assert(nodes);
    size_t count = read_nodes(rows, nodes, &sorts);
    /* A row's upgrade can be replaced while others are still compared with it. */
    json_t *kept = json_array();
    for (const struct node *node = nodes; node < nodes + count; node++)
        (void)json_array_append(kept, json_object_get(node->row, "upgrade"));
    for (size_t i = 0; i < sizeof comparisons / sizeof *comparisons; i++)
        for (const struct node *node = nodes; node < nodes + count; node++)
            for (const struct node *other = nodes; other < nodes + sorts; other++)
                if (is_same(node->chain_id, other->chain_id))
                    comparisons[i](node, other);
    json_decref(kept);
    free(nodes);
}
