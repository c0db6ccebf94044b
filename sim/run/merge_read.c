#include "sim/run/merge_read.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <yajl/yajl_tree.h>

#include "proto/base/text.h"
#include "proto/base/input.h"

#define LINE_ROOM                                                                                  \
    65536 /* a row with all its violations has less; a summary lists every validator */
#define SUMMARY_START "{\"summary\":"
#define NAME_SHOWN 160 /* of a file's name in error lines */
#define SHARD_REMEDY "run that shard again"

struct reader {
    struct merge_file *file;
    struct merge_rows *rows;
    uint32_t number;
    uint64_t line;
    uint64_t counts[STRATEGY_COUNT];
    bool ended; /* by its summary */
    yajl_val value;
    char *error;
};

static const char *name_end(const char *name)
{
    size_t length = strlen(name);
    return length > NAME_SHOWN ? name + length - NAME_SHOWN : name;
}

static bool wrong(struct reader *r, const char *what, const char *key)
{
    return input_fail(r->error,
                      "--merge: %s:%" PRIu64 ": %s%s%s; expected a row of results as --json writes "
                      "it; " SHARD_REMEDY,
                      name_end(r->file->name), r->line, what, key ? ": " : "", key ? key : "");
}

/* --- values of a line --- */

static yajl_val value_of(struct reader *r, const char *key, yajl_type type)
{
    const char *path[] = {key, NULL};
    return yajl_tree_get(r->value, path, type);
}

static bool take_whole(struct reader *r, const char *key, uint64_t *whole)
{
    yajl_val v = value_of(r, key, yajl_t_number);
    return (v && input_whole(YAJL_GET_NUMBER(v), whole)) || wrong(r, "no whole number", key);
}

static bool take_bool(struct reader *r, const char *key, bool *flag)
{
    yajl_val v = value_of(r, key, yajl_t_any);
    *flag = v && YAJL_IS_TRUE(v);
    return (v && (YAJL_IS_TRUE(v) || YAJL_IS_FALSE(v))) || wrong(r, "neither true nor false", key);
}

/* Seconds, or null for never. */
static bool take_seconds(struct reader *r, const char *key, double *seconds)
{
    yajl_val v = value_of(r, key, yajl_t_any);
    *seconds = -1;
    if (v && YAJL_IS_NULL(v))
        return true;
    if (v && YAJL_IS_NUMBER(v) && input_number(YAJL_GET_NUMBER(v), seconds))
        return true;
    /* A tool that has saved the row again can write a short time as 9e-05. */
    *seconds = v && YAJL_IS_DOUBLE(v) ? YAJL_GET_DOUBLE(v) : -1;
    return *seconds >= 0 || wrong(r, "no seconds", key);
}

static bool take_strategy(struct reader *r, enum strategy *strategy)
{
    yajl_val v = value_of(r, "strategy", yajl_t_string);
    return (v && strategy_find(v->u.string, strategy)) ||
           wrong(r, "no name of a strategy", "strategy");
}

/* --- rows --- */

static struct merge_row *row_add(struct merge_rows *rows)
{
    if (rows->count == rows->room) {
        uint64_t room = rows->room ? 2 * rows->room : 1024;
        struct merge_row *list = realloc(rows->list, room * sizeof *list);
        if (!list)
            return NULL;
        rows->list = list;
        rows->room = room;
    }
    rows->list[rows->count] = (struct merge_row){0};
    return &rows->list[rows->count++];
}

static void note_strategy(struct merge_rows *rows, enum strategy strategy)
{
    for (uint32_t i = 0; i < rows->strategy_count; i++)
        if (rows->strategies[i] == strategy)
            return;
    rows->strategies[rows->strategy_count++] = strategy;
}

static bool check_world(struct reader *r)
{
    uint64_t validators, members;
    if (!take_whole(r, "validators", &validators) || !take_whole(r, "members", &members))
        return false;
    if (r->rows->count == 1) {
        r->rows->validators = validators;
        r->rows->members = members;
    }
    if (validators == r->rows->validators && members == r->rows->members)
        return true;
    return input_fail(r->error,
                      "--merge: %s:%" PRIu64 ": a network of %" PRIu64 " validators, %" PRIu64
                      " of them members; the first row has %" PRIu64 " and %" PRIu64
                      "; merge only results of one command",
                      name_end(r->file->name), r->line, validators, members, r->rows->validators,
                      r->rows->members);
}

static const char *text_in(yajl_val object, const char *key)
{
    yajl_val v = yajl_tree_get(object, (const char *[]){key, NULL}, yajl_t_string);
    return v ? v->u.string : "";
}

static uint32_t count_in(yajl_val object, const char *key)
{
    yajl_val v = yajl_tree_get(object, (const char *[]){key, NULL}, yajl_t_number);
    return YAJL_IS_INTEGER(v) ? (uint32_t)YAJL_GET_INTEGER(v) : 0;
}

/* Every key that the line has, whichever version wrote it. */
static void take_fields(const struct reader *r, struct result *result)
{
    for (size_t i = 0; i < r->value->u.object.len; i++) {
        const char *key = r->value->u.object.keys[i];
        yajl_val v = r->value->u.object.values[i];
        if (YAJL_IS_STRING(v))
            report_set_text(result, key, v->u.string);
        else if (YAJL_IS_DOUBLE(v))
            report_set_number(result, key, YAJL_GET_DOUBLE(v));
        else if (YAJL_IS_TRUE(v))
            report_set_number(result, key, 1);
    }
}

/* Who is missing after an upgrade, and who would be jailed. */
static void take_lists(struct reader *r, struct result *result)
{
    yajl_val missing = value_of(r, "missing", yajl_t_array);
    yajl_val named = value_of(r, "jailed_named", yajl_t_array);
    struct report_jail *jail = &result->jail;
    for (size_t i = 0; missing && i < missing->u.array.len; i++)
        for (int why = 0; why < WHY_COUNT; why++)
            if (strcmp(text_in(missing->u.array.values[i], "why"), report_reasons[why].why) == 0)
                result->upgrade.missing[why] = count_in(missing->u.array.values[i], "validators");
    jail->known = named != NULL;
    for (size_t i = 0; named && i < named->u.array.len && i < JAILED_NAMED_MAX; i++) {
        struct report_name *name = &jail->named[jail->named_count++];
        name->validator = count_in(named->u.array.values[i], "validator");
        snprintf(name->moniker, sizeof name->moniker, "%s",
                 text_in(named->u.array.values[i], "moniker"));
    }
}

/* Returns the key's number if it is from 0 to `most`, or else `otherwise`. */
static double read_bounded(struct reader *r, const char *key, double most, double otherwise)
{
    yajl_val value = value_of(r, key, yajl_t_number);
    return value && YAJL_GET_DOUBLE(value) >= 0 && YAJL_GET_DOUBLE(value) <= most
               ? YAJL_GET_DOUBLE(value)
               : otherwise;
}

/* As run_status() judges the run, and as the summary counts it. */
static bool take_status(struct reader *r, struct merge_row *row)
{
    struct result result = {.strategy = strategy_name(row->strategy)};
    uint64_t whole;
    take_fields(r, &result);
    take_lists(r, &result);
    result.seed = row->seed;
    result.unattended = (struct report_unattended){
        value_of(r, "unattended_power", yajl_t_number) != NULL,
        (uint32_t)read_bounded(r, "unattended_power", UNATTENDED_NEVER, 0),
        (uint32_t)read_bounded(r, "unattended_needed", UNATTENDED_NEVER, UNATTENDED_NEVER)};
    if (!take_whole(r, "violation_count", &whole) || !take_bool(r, "undone", &result.undone) ||
        !take_bool(r, "chain_stopped_for_good", &result.chain_stopped_for_good))
        return false;
    if (!take_whole(r, "min_live", &whole) || !take_seconds(r, "makespan_s", &result.makespan_s) ||
        !take_seconds(r, "wall_s", &result.wall_s) ||
        !take_seconds(r, "halted_s", &result.halted_s))
        return false;
    tally_add(&r->rows->tallies[row->strategy], &result);
    row->status = run_status(&result);
    return true;
}

static bool take_row(struct reader *r, const char *text, size_t length)
{
    struct merge_row *row = row_add(r->rows);
    if (!row)
        return input_fail(r->error, "--merge: not enough memory for %" PRIu64 " rows; merge less",
                          r->rows->count + 1);
    row->text = text;
    row->length = (uint32_t)length;
    row->file = r->number;
    if (!take_strategy(r, &row->strategy) || !take_whole(r, "seed", &row->seed) ||
        !take_status(r, row) || !check_world(r))
        return false;
    r->counts[row->strategy]++;
    note_strategy(r->rows, row->strategy);
    return true;
}

/* --- the summary --- */

static bool shard_whole(struct reader *r, const char *key, uint64_t most, uint64_t *whole)
{
    const char *path[] = {"shard", key, NULL};
    yajl_val v = yajl_tree_get(r->value, path, yajl_t_number);
    return (v && input_whole(YAJL_GET_NUMBER(v), whole) && *whole <= most) ||
           wrong(r, "the summary's shard lacks a number", key);
}

static bool take_shard(struct reader *r)
{
    const char *path[] = {"shard", "world", NULL};
    struct summary_shard *shard = &r->file->shard;
    yajl_val world = yajl_tree_get(r->value, path, yajl_t_string);
    uint64_t number, of, status;
    if (!value_of(r, "shard", yajl_t_object))
        return true;
    if (!world || strlen(world->u.string) >= sizeof shard->world)
        return wrong(r, "the summary's shard lacks its name", "world");
    strcpy(shard->world, world->u.string);
    if (!shard_whole(r, "number", UINT32_MAX, &number) || !shard_whole(r, "of", UINT32_MAX, &of) ||
        !shard_whole(r, "exit", RUN_STOPPED, &status) ||
        !shard_whole(r, "seed_first", UINT64_MAX, &shard->seed_first) ||
        !shard_whole(r, "seed_last", UINT64_MAX, &shard->seed_last))
        return false;
    if (number < 1 || number > of || shard->seed_first > shard->seed_last)
        return wrong(r, "the summary's shard is not valid", NULL);
    shard->shard = (uint32_t)number;
    shard->shards = (uint32_t)of;
    shard->status = (int)status;
    return true;
}

static void take_basis(struct reader *r)
{
    struct basis *basis = &r->file->basis;
    yajl_val network = value_of(r, "network", yajl_t_array);
    yajl_val list = value_of(r, "assumptions", yajl_t_array);
    if (*text_in(r->value, "command"))
        basis_set_command(basis, text_in(r->value, "command"), "");
    for (size_t i = 0; network && i < network->u.array.len; i++)
        if (YAJL_IS_STRING(network->u.array.values[i]))
            sheet_add(&basis->network, "%s", network->u.array.values[i]->u.string);
    for (size_t i = 0; list && i < list->u.array.len; i++) {
        yajl_val one = list->u.array.values[i];
        for (int origin = 0; origin < ORIGIN_COUNT; origin++)
            if (strcmp(text_in(one, "origin"), origin_names[origin]) == 0)
                basis_assume(basis, (struct assumption){text_in(one, "key"), text_in(one, "value"),
                                                        (enum origin)origin, text_in(one, "remark"),
                                                        NULL});
    }
}

static bool take_summary(struct reader *r)
{
    uint64_t runs;
    r->ended = true;
    if (!take_whole(r, "runs", &runs) || !take_shard(r))
        return false;
    for (uint32_t i = 0; i < STRATEGY_COUNT; i++)
        if (r->counts[i] && r->counts[i] != runs)
            return input_fail(r->error,
                              "--merge: %s: %" PRIu64 " rows of %s, but its summary speaks of "
                              "%" PRIu64 " runs; lines are missing or doubled; " SHARD_REMEDY,
                              name_end(r->file->name), r->counts[i],
                              strategy_name((enum strategy)i), runs);
    r->file->rows = runs;
    r->file->long_s = read_bounded(r, "long_s", INT32_MAX, 0);
    r->file->enrolment = value_of(r, "max_enrolment_duration_s", yajl_t_any) != NULL;
    take_basis(r);
    return true;
}

/* --- lines --- */

static bool take_line(struct reader *r, const char *text, size_t length)
{
    char reason[120];
    r->line++;
    while (length > 0 && memchr(" \t\r", text[length - 1], 3))
        length--;
    if (length == 0)
        return true;
    if (r->ended)
        return wrong(r, "a line after the summary, which ends a file", NULL);
    if (length >= LINE_ROOM && memcmp(text, SUMMARY_START, strlen(SUMMARY_START)) != 0)
        return wrong(r, "the line is too long", NULL);
    char *line = memcpy(array_new(length, 1), text, length);
    r->value = strlen(line) == length ? yajl_tree_parse(line, reason, sizeof reason) : NULL;
    free(line);
    if (!r->value || !YAJL_IS_OBJECT(r->value))
        return wrong(r, "the line is not a valid JSON object, or was cut off", NULL);
    return value_of(r, "summary", yajl_t_true) ? take_summary(r) : take_row(r, text, length);
}

/* Behind the byte-order mark. NULL: it is something else than lines of text in UTF-8. */
static const char *text_begin(struct reader *r)
{
    size_t mark;
    const char *text = r->file->map, *what = text_foreign(text, r->file->size);
    if (!what && text_mark(text, r->file->size, &mark) != TEXT_UTF8)
        what = "it is UTF-16; save the file as UTF-8";
    if (!what)
        return text + mark;
    input_fail(r->error, "--merge: %s: %s", name_end(r->file->name), what);
    return NULL;
}

static bool take_lines(struct reader *r)
{
    const char *text = text_begin(r), *end = r->file->map + r->file->size;
    if (!text)
        return false;
    while (text < end) {
        const char *newline = memchr(text, '\n', (size_t)(end - text));
        const char *stop = newline ? newline : end;
        bool good = take_line(r, text, (size_t)(stop - text));
        yajl_tree_free(r->value);
        r->value = NULL;
        if (!good)
            return false;
        text = stop + 1;
    }
    if (r->ended)
        return true;
    return input_fail(r->error,
                      "--merge: %s: it ends without a summary, so its run was cut short or was not "
                      "one of --seeds; " SHARD_REMEDY,
                      name_end(r->file->name));
}

static bool open_map(struct merge_file *file, char error[CONFIG_ERROR_MAX])
{
    struct stat status;
    int fd = open(file->name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const char *reason = fd < 0 || fstat(fd, &status) != 0 ? strerror(errno)
                         : !S_ISREG(status.st_mode)        ? "it is not a regular file"
                         : status.st_size == 0             ? "it is empty"
                                                           : NULL;
    if (!reason) {
        file->size = (size_t)status.st_size;
        file->map = mmap(NULL, file->size, PROT_READ, MAP_PRIVATE, fd, 0);
        reason = file->map == MAP_FAILED ? strerror(errno) : NULL;
        file->map = reason ? NULL : file->map;
    }
    if (fd >= 0)
        close(fd);
    return !reason ||
           input_fail(error, "--merge: %s: cannot be read: %s; name files that --json wrote",
                      name_end(file->name), reason);
}

bool merge_read(struct merge_file *file, const char *name, uint32_t number, struct merge_rows *rows,
                char error[CONFIG_ERROR_MAX])
{
    *file = (struct merge_file){.name = name};
    if (!open_map(file, error))
        return false;
    struct reader *r = array_new(1, sizeof *r);
    r->file = file;
    r->rows = rows;
    r->number = number;
    r->error = error;
    bool good = take_lines(r);
    free(r);
    return good;
}

void merge_close(struct merge_file *file)
{
    if (file->map)
        munmap(file->map, file->size);
    file->map = NULL;
    basis_clear(&file->basis);
}
