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
#define COMMAND_BYTES 400
#define ROWS_MAX 16   /* of a checklist */
#define DETAILS_MAX 4 /* of one of those */

/* --- reading --- */

/* Copies at most `size` bytes of the text. A cut within a command leaves all of that out, since a
 * part of one must not be typed. Returns `cut`. */
static const char *cut_outside_commands(char *cut, size_t size, const char *text)
{
    char *opened = NULL;
    text_fit(cut, size, "%s", text);
    for (char *at = strchr(cut, '`'); at; at = strchr(at + 1, '`'))
        opened = opened ? NULL : at;
    if (opened && strlen(text) >= size)
        snprintf(opened, size - (size_t)(opened - cut), "...");
    return cut;
}

/* Sets a key to the text, cut to `size` bytes. An empty text sets nothing. */
static void set_text(json_t *object, const char *key, const char *text, size_t size)
{
    char cut[CHECKLIST_REASON_MAX];
    assert(size <= sizeof cut);
    if (*text)
        json_set(object, key, json_text(cut_outside_commands(cut, size, text)));
}

static void copy_name(json_t *object, const json_t *from, const char *key)
{
    set_text(object, key, in_text(from, key), NAME_BYTES);
}

/* Sets the row's worst concern and their number. A remedy that is too long is left out, since a
 * part of a command must not be typed. */
static void set_worst_concern(json_t *row, const json_t *worst, size_t count)
{
    json_t *list = json_array();
    json_set(row, "concerns", list);
    json_set(row, "concern_count", json_number(count));
    json_set(row, "level",
             json_string(message_level_name(message_parse_level(in_text(worst, "level")))));
    if (!worst)
        return;
    json_t *concern = json_object();
    copy_name(concern, worst, "kind");
    copy_name(concern, worst, "whose");
    copy_name(concern, worst, "level");
    copy_name(concern, worst, "since");
    copy_name(concern, worst, "code");
    set_text(concern, "summary", in_text(worst, "summary"), MESSAGE_TEXT_MAX);
    set_text(concern, "text", in_text(worst, "text"), MESSAGE_TEXT_MAX);
    if (strlen(in_text(worst, "remedy")) < MESSAGE_TEXT_MAX)
        set_text(concern, "remedy", in_text(worst, "remedy"), MESSAGE_TEXT_MAX);
    json_array_append_new(list, concern);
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
    set_text(upgrade, "text", in_text(from, "text"), MESSAGE_TEXT_MAX);
    if (in_number(from, "height") > 0)
        json_set(upgrade, "height", json_integer(in_number(from, "height")));
    return upgrade;
}

bool watch_row_is_plain_call(const char *text)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789 ._+-/";
    return strncmp(text, "stagger ", strlen("stagger ")) == 0 && text[strspn(text, plain)] == '\0';
}

/* A sentence has as much room as an agent gives it, since its last words can be the needed step. A
 * command is copied whole, and only if a shell would see nothing but words in it. */
static json_t *copy_checklist_row(const json_t *from)
{
    const char *command = in_text(from, "command");
    const json_t *details = json_object_get(from, "details");
    json_t *row = json_pack("{s:[]}", "details");
    char cut[CHECKLIST_REASON_MAX];
    copy_name(row, from, "name");
    copy_name(row, from, "state");
    copy_name(row, from, "level");
    copy_name(row, from, "problem");
    set_text(row, "reason", in_text(from, "reason"), CHECKLIST_REASON_MAX);
    if (watch_row_is_plain_call(command) && strlen(command) < COMMAND_BYTES)
        set_text(row, "command", command, COMMAND_BYTES);
    for (size_t i = 0; i < json_array_size(details) && i < DETAILS_MAX; i++)
        json_array_append_new(
            json_object_get(row, "details"),
            json_text(cut_outside_commands(cut, sizeof cut, in_list(details, i))));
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
    set_text(verdict, "sentence", in_text(from, "sentence"), MESSAGE_TEXT_MAX);
    set_text(verdict, "refusal", in_text(from, "refusal"), MESSAGE_TEXT_MAX);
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
    copy_name(row, answer, "signs");
    set_text(row, "headline", in_text(answer, "headline"), MESSAGE_TEXT_MAX);
    if (json_is_object(json_object_get(answer, "verdict")))
        json_set(row, "verdict", copy_verdict(json_object_get(answer, "verdict")));
    set_worst_concern(row, json_array_get(concerns, 0), json_array_size(concerns));
    if (rollcall_is_counted(json_object_get(answer, ROLLCALL_KEY)))
        json_set(row, ROLLCALL_KEY, rollcall_copy_sums(json_object_get(answer, ROLLCALL_KEY)));
    if (json_is_object(json_object_get(answer, "trial")))
        json_set(row, "on_trial", json_true());
    if (json_is_object(told))
        json_set(row, "upgrade", copy_upgrade(told));
    else
        set_text(row, "proposed", in_text(json_object_get(answer, "proposed"), "name"), NAME_BYTES);
    copy_checklist(row, json_object_get(answer, CHECKLIST_KEY));
    return row;
}

/* --- the order --- */

bool watch_row_is_unready(const json_t *row)
{
    const json_t *upgrade = json_object_get(row, "upgrade");
    return upgrade && !in_bool(upgrade, "ready");
}

int64_t watch_row_get_due_ms(const json_t *row)
{
    const json_t *upgrade = json_object_get(row, "upgrade");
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
        rank.due_ms = watch_row_get_due_ms(row);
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
