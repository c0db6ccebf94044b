/* Writes what a real chain's blocks show: as a trace in the simulator's format, and as a list of
 * absences for people. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/encoding.h"
#include "proto/base/shown.h"
#include "proto/base/utc.h"
#include "sim/base/common.h"
#include "sim/report/trace.h"
#include "sim/report/words.h"
#include "sim/history/internal.h"

#define LISTED_MAX 12 /* absences in the text report */
#define NAME_COLUMNS 24
#define ADDRESS_SHOWN 6 /* bytes */

void history_describe_validator(const struct block_history *history, uint32_t v,
                                struct genesis_record *record)
{
    const struct history_validator *validator = &history->validators[v];
    *record = (struct genesis_record){.power = validator->power};
    memcpy(record->address, validator->address, ADDRESS_SIZE);
    hex_encode_upper(validator->address, ADDRESS_SHOWN, record->moniker);
    if (validator->name[0])
        memcpy(record->moniker, validator->name, sizeof record->moniker);
}

/* --- the trace --- */

/* Writes the chain and its validators to the trace. */
static void write_trace_header(struct trace *trace, const struct block_history *history)
{
    trace_chain(trace, history_find_chain_kind(history), history->chain_id, NULL);
    for (uint32_t v = 0; v < history->validator_count; v++) {
        struct genesis_record record = {0};
        memcpy(record.address, history->validators[v].address, ADDRESS_SIZE);
        memcpy(record.moniker, history->validators[v].name, sizeof record.moniker);
        trace_member(trace, v, &record,
                     history_get_participation(&history->blocks[0], v) != HISTORY_NOT_IN_SET,
                     false);
    }
    trace_members_end(trace);
}

/* Writes blocks[i] and its changes of the validator set to the trace. Its missing signatures are
 * those of the previous block, whose commit it carries. `missing` is scratch space. */
static void write_trace_block(struct trace *trace, const struct block_history *history, uint32_t i,
                              uint32_t *missing)
{
    const struct history_block *b = &history->blocks[i];
    uint32_t count = 0;
    for (uint32_t v = 0; i > 0 && v < history->validator_count; v++)
        if (history_get_participation(&b[-1], v) == HISTORY_MISSED)
            missing[count++] = v;
    trace_block(trace,
                &(struct view_block){.height = height_at((uint64_t)b->height),
                                     .time = {b->header_ms},
                                     .hash = b->hash,
                                     .missing = missing,
                                     .missing_count = count},
                b->members, b->members);
    for (uint32_t v = 0; i > 0 && v < history->validator_count; v++) {
        bool was = history_get_participation(&b[-1], v) != HISTORY_NOT_IN_SET,
             is = history_get_participation(b, v) != HISTORY_NOT_IN_SET;
        if (was != is)
            trace_set(trace, (uint64_t)b->height,
                      &(struct model_change){.validator = v, .enters = is, .why = "chain"});
    }
}

/* A node went down or came up. */
struct node_change {
    int64_t time_ms;
    uint32_t validator;
    bool up;
};

static int compare_changes_by_time(const void *a, const void *b)
{
    const struct node_change *x = a, *y = b;
    int by = (x->time_ms > y->time_ms) - (x->time_ms < y->time_ms);
    return by ? by : (x->validator > y->validator) - (x->validator < y->validator);
}

/* Returns the times at which nodes went down or came back, in order. The caller frees the list. */
static struct node_change *list_node_changes(const struct replay_analysis *analysis,
                                             uint32_t *count)
{
    struct node_change *list = array_new(2 * (size_t)analysis->absence_count, sizeof *list);
    *count = 0;
    for (uint32_t i = 0; i < analysis->absence_count; i++) {
        const struct absence *a = &analysis->absences[i];
        if (a->out)
            continue;
        list[(*count)++] = (struct node_change){a->from_ms, a->validator, false};
        if (a->to_ms != INT64_MAX)
            list[(*count)++] = (struct node_change){a->to_ms, a->validator, true};
    }
    qsort(list, *count, sizeof *list, compare_changes_by_time);
    return list;
}

bool history_write_trace(const struct block_history *history,
                         const struct replay_analysis *analysis, FILE *out)
{
    char ignored[65];
    uint32_t count, written = 0;
    struct trace *trace = trace_create(out);
    uint32_t *missing = array_new(history->validator_count, sizeof *missing);
    struct node_change *changes = list_node_changes(analysis, &count);
    write_trace_header(trace, history);
    for (uint32_t i = 0; i < history->block_count; i++) {
        write_trace_block(trace, history, i, missing);
        for (; written < count && (changes[written].time_ms <= history->blocks[i].made_ms ||
                                   i + 1 == history->block_count);
             written++)
            trace_host(trace, changes[written].time_ms, changes[written].validator,
                       changes[written].up, false);
    }
    free(changes);
    free(missing);
    return trace_destroy(&trace, ignored);
}

/* --- the text report --- */

static int compare_absences_longest_first(const void *a, const void *b)
{
    const struct absence *x = a, *y = b;
    int64_t p = x->to_ms == INT64_MAX ? INT64_MAX : x->to_ms - x->from_ms;
    int64_t q = y->to_ms == INT64_MAX ? INT64_MAX : y->to_ms - y->from_ms;
    int by = (p < q) - (p > q);
    by = by ? by : (x->missed < y->missed) - (x->missed > y->missed);
    return by ? by : (x->validator > y->validator) - (x->validator < y->validator);
}

/* Prints the validator's name, or else the start of its address, in a column of fixed width. */
static void print_validator_name(FILE *out, const struct block_history *history, uint32_t v)
{
    char name[4 * NAME_COLUMNS + 1];
    struct genesis_record record;
    history_describe_validator(history, v, &record);
    int width = (int)text_columns(record.moniker, NAME_COLUMNS, name, sizeof name);
    fprintf(out, "%s%*s", name, NAME_COLUMNS - width, "");
}

/* Prints one line: who was absent, since when, for how long, and how many blocks it missed. */
static void print_absence(FILE *out, const struct block_history *history, const struct absence *a)
{
    char from[UTC_TEXT_MAX], length[WORDS_MAX], missed[WORDS_MAX];
    bool open = a->to_ms == INT64_MAX;
    fputs("  ", out);
    print_validator_name(out, history, a->validator);
    fprintf(out, "  %-22s  %-9s  ",
            a->before ? "before the first block" : utc_text_whole(a->from_ms, from),
            open ? "not back" : words_duration(length, a->to_ms - a->from_ms));
    if (a->out)
        fputs("out of the set\n", out);
    else
        fprintf(out, "%s missed\n", words_number(missed, a->missed));
}

static void print_halt(FILE *out, const struct report_halt *halt)
{
    char time[UTC_TEXT_MAX], length[WORDS_MAX];
    words_duration(length, halt->to_ms - halt->from_ms);
    utc_text_whole(halt->from_ms, time);
    if (halt->lasts)
        fprintf(out,
                "No block has come in the %s since block %" PRIu64 ", of %s.\n"
                "Blocks cannot show who is down now, or whether only this node is cut off.\n",
                length, halt->height, time);
    else
        fprintf(out, "Block %" PRIu64 " came %s after block %" PRIu64 ", of %s.\n",
                halt->height + 1, length, halt->height, time);
}

void history_print_absences(FILE *out, const struct block_history *history,
                            const struct replay_analysis *analysis)
{
    char count[WORDS_MAX];
    struct absence *list = array_new(analysis->absence_count, sizeof *list);
    fputs(analysis->history.halt_count ? "\n" : "", out);
    for (uint32_t i = 0; i < analysis->history.halt_count; i++)
        print_halt(out, &analysis->history.halts[i]);
    if (analysis->absence_count > 0)
        memcpy(list, analysis->absences, analysis->absence_count * sizeof *list);
    qsort(list, analysis->absence_count, sizeof *list, compare_absences_longest_first);
    if (analysis->absence_count)
        fputs("\nDown or out of the set, the longest first:\n", out);
    else if (analysis->lasting_ms)
        fputs("\nUntil then, no validator was down while blocks came.\n", out);
    else if (analysis->halt)
        fputs("\nNo validator was down for longer.\n", out);
    else
        fputs("\nNo validator was down.\n", out);
    for (uint32_t i = 0; i < analysis->absence_count && i < LISTED_MAX; i++)
        print_absence(out, history, &list[i]);
    if (analysis->absence_count > LISTED_MAX)
        fprintf(out, "  and %s more; --html and --trace have all\n",
                words_number(count, analysis->absence_count - LISTED_MAX));
    free(list);
}
