/* Turns what an agent answers into its row of `stagger watch --agent`, and orders rows. */
#include "node/command/watch_row.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/field.h"
#include "node/base/json_value.h"
#include "node/notify/message.h"
#include "proto/base/shown.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/checklist.h"

#define NAME_BYTES 256
#define SENTENCE_BYTES CHECKLIST_REASON_MAX /* no agent writes a longer one */
#define COMMAND_BYTES 400
#define ROWS_MAX 16   /* of a checklist */
#define DETAILS_MAX 4 /* of one of those */

/* --- reading --- */

/* Returns the sentence whole or not at all, since a part of its advice can mislead. */
static json_t *make_sentence(const char *text)
{
    return json_text(strlen(text) < SENTENCE_BYTES ? text : "(its text is too long to be shown)");
}

/* These copy a key, unless its text is empty. */

static void copy_sentence(json_t *object, const json_t *from, const char *key)
{
    if (*in_text(from, key))
        json_set(object, key, make_sentence(in_text(from, key)));
}

static void set_name(json_t *object, const char *key, const char *name)
{
    char cut[NAME_BYTES];
    if (*name)
        json_set(object, key, json_text(text_fit(cut, sizeof cut, "%s", name)));
}

static void copy_name(json_t *object, const json_t *from, const char *key)
{
    set_name(object, key, in_text(from, key));
}

/* A command is copied whole, and only if a shell would see nothing but words in it. Of any other,
 * the object only says that there is one. */
static void copy_command(json_t *object, const json_t *from)
{
    const char *command = in_text(from, "command");
    if (watch_row_is_plain_call(command) && strlen(command) < COMMAND_BYTES)
        json_set(object, "command", json_string(command));
    else if (*command)
        json_set(object, "has_command_on_host", json_true());
}

static void copy_if_true(json_t *object, const json_t *from, const char *key)
{
    if (in_bool(from, key))
        json_set(object, key, json_true());
}

static void copy_if_positive(json_t *object, const json_t *from, const char *key)
{
    if (in_number(from, key) > 0)
        json_set(object, key, json_integer(in_number(from, key)));
}

static json_t *copy_steps(const json_t *from)
{
    json_t *steps = json_array();
    for (size_t i = 0; i < json_array_size(from) && i < PROBLEM_STEPS_MAX; i++) {
        json_t *step = json_object();
        copy_sentence(step, json_array_get(from, i), "text");
        copy_command(step, json_array_get(from, i));
        json_array_append_new(steps, step);
    }
    return steps;
}

static json_t *copy_groups_of_names(const json_t *from)
{
    json_t *groups = json_array();
    char cut[NAME_BYTES];
    for (size_t i = 0; i < json_array_size(from) && i < PROBLEM_GROUPS_MAX; i++) {
        const json_t *told = json_array_get(from, i), *names = json_object_get(told, "list");
        json_t *list = json_array();
        for (size_t n = 0; n < json_array_size(names) && n < PROBLEM_NAMES_MAX; n++)
            json_array_append_new(list,
                                  json_text(text_fit(cut, sizeof cut, "%s", in_list(names, n))));
        json_t *group =
            json_pack("{s:o, s:I}", "list", list, "count", (json_int_t)in_number(told, "count"));
        copy_name(group, told, "role");
        json_array_append_new(groups, group);
    }
    return groups;
}

/* A remedy that is too long is left out, since a part of a command must not be typed. */
static json_t *copy_concern(const json_t *from)
{
    static const char *const names[] = {"kind", "whose", "level", "since", "code", "manual"};
    static const char *const sentences[] = {"headline", "why", "votes", "risk", "summary", "text"};
    const json_t *quote = json_object_get(from, "quote");
    json_t *concern = json_object();
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        copy_name(concern, from, names[i]);
    for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++)
        copy_sentence(concern, from, sentences[i]);
    if (strlen(in_text(from, "remedy")) < MESSAGE_TEXT_MAX)
        copy_sentence(concern, from, "remedy");
    copy_if_true(concern, from, "in_repair");
    if (*in_text(quote, "text")) {
        json_set(concern, "quote", json_object());
        copy_name(json_object_get(concern, "quote"), quote, "from");
        copy_sentence(json_object_get(concern, "quote"), quote, "text");
    }
    if (json_is_array(json_object_get(from, "steps")))
        json_set(concern, "steps", copy_steps(json_object_get(from, "steps")));
    if (json_is_array(json_object_get(from, "names")))
        json_set(concern, "names", copy_groups_of_names(json_object_get(from, "names")));
    return concern;
}

/* Sets the row's worst concern, their number, and the level. */
static void set_worst_concern(json_t *row, const json_t *worst, size_t count)
{
    json_set(row, "concerns", worst ? json_pack("[o]", copy_concern(worst)) : json_array());
    json_set(row, "concern_count", json_number(count));
    json_set(row, "level",
             json_string(message_level_name(message_parse_level(in_text(worst, "level")))));
}

/* Returns a row's upgrade, which lacks `ready` if the agent does not know that. */
static json_t *copy_upgrade(const json_t *from)
{
    json_t *upgrade = json_pack("{s:b, s:b}", "stands", in_bool(from, "stands"), "estimated",
                                in_bool(from, "estimated"));
    if (!json_is_null(json_object_get(from, "ready")))
        json_set(upgrade, "ready", json_boolean(in_bool(from, "ready")));
    copy_name(upgrade, from, "name");
    copy_name(upgrade, from, "kind");
    copy_name(upgrade, from, "time");
    copy_name(upgrade, from, "sha256");
    copy_name(upgrade, from, "image_id");
    copy_sentence(upgrade, from, "text");
    copy_if_positive(upgrade, from, "height");
    copy_if_true(upgrade, from, "cancelled");
    copy_if_true(upgrade, from, "new");
    return upgrade;
}

bool watch_row_is_plain_call(const char *text)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 ._+-/";
    return strncmp(text, "stagger ", strlen("stagger ")) == 0 && text[strspn(text, plain)] == '\0';
}

static json_t *copy_checklist_row(const json_t *from)
{
    const json_t *details = json_object_get(from, "details");
    json_t *row = json_pack("{s:[]}", "details");
    copy_name(row, from, "name");
    copy_name(row, from, "state");
    copy_name(row, from, "level");
    copy_name(row, from, "problem");
    copy_sentence(row, from, "reason");
    copy_command(row, from);
    for (size_t i = 0; i < json_array_size(details) && i < DETAILS_MAX; i++)
        json_array_append_new(json_object_get(row, "details"), make_sentence(in_list(details, i)));
    return row;
}

/* Gives the row the rows of the agent's checklist and their result, if it has one. */
static void copy_checklist(json_t *row, const json_t *checklist)
{
    const json_t *from = json_object_get(checklist, "rows");
    if (json_array_size(from) == 0)
        return;
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(from) && i < ROWS_MAX; i++)
        json_array_append_new(rows, copy_checklist_row(json_array_get(from, i)));
    json_t *ready = json_object_get(checklist, "ready");
    json_set(row, CHECKLIST_KEY,
             json_pack("{s:o, s:O*}", "rows", rows, "ready",
                       json_is_boolean(ready) || json_is_null(ready) ? ready : NULL));
}

static json_t *copy_verdict(const json_t *from)
{
    json_t *verdict = json_pack("{s:b}", "refused", in_bool(from, "refused"));
    copy_name(verdict, from, "word");
    copy_name(verdict, from, "problem");
    copy_name(verdict, from, "work");
    copy_sentence(verdict, from, "sentence");
    copy_sentence(verdict, from, "refusal");
    return verdict;
}

json_t *watch_row_read_concerns(const json_t *answer)
{
    const json_t *concerns = json_object_get(answer, "concerns");
    const json_t *told = json_object_get(answer, "upgrade");
    json_t *row = json_object();
    copy_name(row, answer, "moniker");
    copy_name(row, answer, "chain_id");
    copy_name(row, answer, "version");
    copy_if_true(row, answer, "version_is_name");
    copy_name(row, answer, "sha256");
    copy_name(row, answer, "platform");
    copy_if_positive(row, answer, "head");
    copy_name(row, answer, "signs");
    copy_if_true(row, answer, "signs_are_old");
    copy_sentence(row, answer, "headline");
    json_set(row, "verdict", copy_verdict(json_object_get(answer, "verdict")));
    set_worst_concern(row, json_array_get(concerns, 0), json_array_size(concerns));
    if (rollcall_is_counted(json_object_get(answer, ROLLCALL_KEY)))
        json_set(row, ROLLCALL_KEY, rollcall_copy_sums(json_object_get(answer, ROLLCALL_KEY)));
    if (json_is_object(json_object_get(answer, "trial")))
        json_set(row, "on_trial", json_true());
    if (json_is_object(told))
        json_set(row, "upgrade", copy_upgrade(told));
    else
        set_name(row, "proposed", in_text(json_object_get(answer, "proposed"), "name"));
    if (json_is_object(json_object_get(answer, "later_upgrade")))
        json_set(row, "later_upgrade", copy_upgrade(json_object_get(answer, "later_upgrade")));
    copy_checklist(row, json_object_get(answer, CHECKLIST_KEY));
    return row;
}

/* --- the order --- */

bool watch_row_is_unready(const json_t *row)
{
    const json_t *upgrade = json_object_get(row, "upgrade");
    return upgrade && !in_bool(upgrade, "ready");
}

bool watch_row_has_difference(const json_t *row, const char *code)
{
    const json_t *differences = json_object_get(row, "differences");
    for (size_t i = 0; i < json_array_size(differences); i++)
        if (strcmp(in_text(json_array_get(differences, i), "code"), code) == 0)
            return true;
    return false;
}

int64_t watch_row_get_upgrade_due_ms(const json_t *upgrade)
{
    const char *text = in_text(upgrade, "time");
    struct time_stamp time;
    if (in_bool(upgrade, "stands"))
        return 0;
    return field_parse_time(text, strlen(text), &time) ? time.seconds * 1000 : WATCH_TIME_UNKNOWN;
}

struct ranked_row {
    json_t *row;
    bool is_unready;
    int64_t due_ms; /* only if is_unready */
    int64_t height; /* from which that was estimated; 0: it was not */
    enum message_level level;
    const char *chain_id, *url;
};

static struct ranked_row rank_row(json_t *row)
{
    const json_t *upgrade = json_object_get(row, "upgrade");
    struct ranked_row rank = {.row = row,
                              .is_unready = watch_row_is_unready(row),
                              .level = message_parse_level(in_text(row, "level")),
                              .chain_id = in_text(row, "chain_id"),
                              .url = in_text(row, "url")};
    if (rank.is_unready)
        rank.due_ms = watch_row_get_upgrade_due_ms(upgrade);
    if (rank.due_ms > 0 && in_bool(upgrade, "estimated"))
        rank.height = in_number(upgrade, "height");
    return rank;
}

/* Gives the row at `last` the time of the first one that waits for the same block. Each agent
 * estimates a slightly different time, and rows would swap places with every answer. */
static void share_estimate(struct ranked_row *ranks, size_t last)
{
    struct ranked_row *rank = &ranks[last];
    for (size_t i = 0; rank->height > 0 && i < last; i++)
        if (ranks[i].height == rank->height && strcmp(ranks[i].chain_id, rank->chain_id) == 0) {
            rank->due_ms = ranks[i].due_ms;
            return;
        }
}

static int compare_ranks(const void *a, const void *b)
{
    const struct ranked_row *x = a, *y = b;
    if (x->is_unready != y->is_unready)
        return x->is_unready ? -1 : 1;
    if (x->due_ms != y->due_ms)
        return x->due_ms < y->due_ms ? -1 : 1;
    if (x->level != y->level)
        return x->level > y->level ? -1 : 1;
    return strcmp(x->url, y->url);
}

json_t *watch_row_sort(json_t *rows)
{
    size_t count = json_array_size(rows);
    struct ranked_row *ranks = calloc(count + 1, sizeof *ranks);
    json_t *sorted = json_array();
    assert(ranks);
    for (size_t i = 0; i < count; i++) {
        ranks[i] = rank_row(json_array_get(rows, i));
        share_estimate(ranks, i);
    }
    qsort(ranks, count, sizeof *ranks, compare_ranks);
    for (size_t i = 0; i < count; i++)
        json_array_append(sorted, ranks[i].row);
    free(ranks);
    json_decref(rows);
    return sorted;
}
