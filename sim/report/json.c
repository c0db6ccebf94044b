#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/text.h"
#include "proto/base/utc.h"
#include "sim/base/common.h"
#include "sim/report/summary.h"

void report_json_string(FILE *out, const char *text)
{
    fputc('"', out);
    for (size_t length; *text; text += length ? length : 1) {
        uint32_t point;
        length = text_character(text, strnlen(text, 4), &point);
        if (length == 0)
            fputs("\xEF\xBF\xBD", out); /* U+FFFD */
        else if (point == '"' || point == '\\')
            fprintf(out, "\\%c", (int)point);
        else if (point == '\n' || point == '\t')
            fputs(point == '\n' ? "\\n" : "\\t", out);
        else if (point < 0x20 || point == 0x7F)
            fprintf(out, "\\u%04x", (unsigned)point);
        else
            fwrite(text, 1, length, out);
    }
    fputc('"', out);
}

void report_json_member(FILE *out, const char *key, const char *text)
{
    fprintf(out, ",\"%s\":", key);
    if (text && text[0])
        report_json_string(out, text);
    else
        fputs("null", out);
}

static void put_count(FILE *out, const char *key, uint64_t value)
{
    fprintf(out, ",\"%s\":%" PRIu64, key, value);
}

/* Null below 0, and for REPORT_NEVER. */
static const char *number_text(char text[WORDS_MAX], double value, unsigned decimals)
{
    bool whole = decimals == 1 && value < 1e12 && (double)(int64_t)value == value;
    const char *fixed = value < 0 ? NULL : words_fixed(text, value, whole ? 0 : decimals);
    return fixed ? fixed : "null";
}

static void put_number(FILE *out, const char *key, double value, unsigned decimals)
{
    char text[WORDS_MAX];
    fprintf(out, ",\"%s\":%s", key, number_text(text, value, decimals));
}

/* --- rows --- */

enum kind {
    KIND_COUNT,
    KIND_SIGNED,
    KIND_BOOL,
    KIND_SECONDS,
    KIND_TEXT,
    KIND_VIOLATIONS,
    KIND_MISSING
};

#define FIELD(kind, field) kind, offsetof(struct result, field), sizeof((struct result *)0)->field

/* The results file, in its order. */
static const struct field {
    const char *key;
    enum kind kind;
    size_t offset, size;
    bool judged; /* an expectation may speak of it */
} fields[] = {
    {"seed", FIELD(KIND_COUNT, seed), false},
    {"validators", FIELD(KIND_COUNT, validators), true},
    {"members", FIELD(KIND_COUNT, members), true},
    {"agents", FIELD(KIND_COUNT, agents), true},
    {"floor", FIELD(KIND_COUNT, floor), true},
    {"min_live", FIELD(KIND_COUNT, min_live), true},
    {"blocks", FIELD(KIND_COUNT, blocks), true},
    {"blocks_below_floor", FIELD(KIND_COUNT, blocks_below_floor), true},
    {"halted_s", FIELD(KIND_SECONDS, halted_s), true},
    {"chain_stopped_for_good", FIELD(KIND_BOOL, chain_stopped_for_good), true},
    {"done", FIELD(KIND_COUNT, done), true},
    {"failed", FIELD(KIND_COUNT, failed), true},
    {"left_paused", FIELD(KIND_COUNT, left_paused), true},
    {"missed_blocks_in_set", FIELD(KIND_COUNT, missed_blocks_in_set), true},
    {"joins", FIELD(KIND_COUNT, joins), true},
    {"permits", FIELD(KIND_COUNT, permits), true},
    {"permits_unused", FIELD(KIND_COUNT, permits_unused), true},
    {"pauses", FIELD(KIND_COUNT, pauses), true},
    {"makespan_s", FIELD(KIND_SECONDS, makespan_s), true},
    {"lower_bound_s", FIELD(KIND_SECONDS, lower_bound_s), true},
    {"messages", FIELD(KIND_COUNT, messages), true},
    {"bytes", FIELD(KIND_COUNT, bytes), true},
    {"steps", FIELD(KIND_COUNT, steps), true},
    {"events", FIELD(KIND_COUNT, events), true},
    {"wall_s", FIELD(KIND_SECONDS, wall_s), false},
    {"trace_sha256", FIELD(KIND_TEXT, trace_sha256), false},
    {"violations", FIELD(KIND_VIOLATIONS, violation_count), true},
    {"violation_count", FIELD(KIND_COUNT, violation_count), false},
    {"stopped_why", FIELD(KIND_TEXT, stopped_why), false},
    {"undone", FIELD(KIND_BOOL, undone), false},
    {"undone_why", FIELD(KIND_TEXT, undone_why), false},
    {"upgrade", FIELD(KIND_TEXT, upgrade.kind), false},
    {"attempt", FIELD(KIND_SIGNED, upgrade.attempt), true},
    {"attempts", FIELD(KIND_COUNT, upgrade.attempts), true},
    {"ready", FIELD(KIND_COUNT, upgrade.ready), true},
    {"came", FIELD(KIND_COUNT, upgrade.came), true},
    {"needed", FIELD(KIND_COUNT, upgrade.needed), true},
    {"signed_twice", FIELD(KIND_COUNT, upgrade.signed_twice), true},
    {"standstill_s", FIELD(KIND_SECONDS, upgrade.standstill_s), true},
    {"refused_s", FIELD(KIND_SECONDS, upgrade.refused_s), true},
    {"too_late", FIELD(KIND_BOOL, upgrade.too_late), false},
    {"reboots", FIELD(KIND_COUNT, upgrade.reboots), true},
    {"rebooted", FIELD(KIND_COUNT, upgrade.rebooted), true},
    {"reboots_s", FIELD(KIND_SECONDS, upgrade.reboots_s), true},
    {"missing", FIELD(KIND_MISSING, upgrade.missing), false},
    {"chain", FIELD(KIND_TEXT, chain), false},
    {"by_power", FIELD(KIND_BOOL, by_power), false},
    {"wait_s", FIELD(KIND_SECONDS, wait_s), false},
    {"vary_1", FIELD(KIND_TEXT, vary[0]), false},
    {"vary_2", FIELD(KIND_TEXT, vary[1]), false},
    {"cut_short", FIELD(KIND_BOOL, cut_short), false},
    {"jailed", FIELD(KIND_COUNT, jail.count), true},
    {"jailed_power", FIELD(KIND_COUNT, jail.power), true},
    {"jailed_by_chance", FIELD(KIND_COUNT, jail.by_chance), false},
};

#define FIELD_COUNT (sizeof fields / sizeof *fields)

static double value_of(const struct result *row, const struct field *f)
{
    const void *at = (const char *)row + f->offset;
    switch (f->kind) {
    case KIND_SECONDS:
        return *(const double *)at;
    case KIND_BOOL:
        return *(const bool *)at;
    case KIND_SIGNED:
        return *(const int32_t *)at;
    default:
        return f->size == sizeof(uint64_t) ? (double)*(const uint64_t *)at : *(const uint32_t *)at;
    }
}

const char *report_judged(size_t *next)
{
    while (*next < FIELD_COUNT && !fields[*next].judged)
        ++*next;
    return *next < FIELD_COUNT ? fields[(*next)++].key : NULL;
}

double report_value(const struct result *row, const char *key)
{
    size_t i = 0;
    while (strcmp(fields[i].key, key) != 0)
        i++;
    double value = value_of(row, &fields[i]);
    return fields[i].kind == KIND_SECONDS && value < 0 ? REPORT_NEVER : value;
}

static const struct field *find_field(const char *key)
{
    for (size_t i = 0; i < FIELD_COUNT; i++)
        if (strcmp(fields[i].key, key) == 0)
            return &fields[i];
    return NULL;
}

void report_set_number(struct result *row, const char *key, double value)
{
    const struct field *f = find_field(key);
    if (!f)
        return;
    void *at = (char *)row + f->offset;
    if (f->kind == KIND_SECONDS)
        *(double *)at = value;
    else if (f->kind == KIND_BOOL)
        *(bool *)at = value > 0;
    else if (f->kind == KIND_SIGNED && value >= INT32_MIN && value <= INT32_MAX)
        *(int32_t *)at = (int32_t)value;
    else if (f->kind == KIND_COUNT && f->size == sizeof(uint64_t) && value >= 0 && value < 1e19)
        *(uint64_t *)at = (uint64_t)value;
    else if (f->kind == KIND_COUNT && f->size == sizeof(uint32_t) && value >= 0)
        *(uint32_t *)at = value < UINT32_MAX ? (uint32_t)value : UINT32_MAX;
}

void report_set_text(struct result *row, const char *key, const char *text)
{
    const struct field *f = find_field(key);
    if (f && f->kind == KIND_TEXT)
        snprintf((char *)row + f->offset, f->size, "%s", text);
}

static void put_violations(FILE *out, const struct result *row)
{
    fputs(",\"violations\":[", out);
    for (uint32_t i = 0; i < row->violation_count && i < VIOLATIONS_KEPT; i++) {
        const struct violation *v = &row->violations[i];
        fputs(i > 0 ? ",{\"invariant\":" : "{\"invariant\":", out);
        report_json_string(out, v->invariant);
        put_count(out, "height", v->height);
        if (v->validator == VALIDATOR_NONE)
            fputs(",\"validator\":null", out);
        else
            put_count(out, "validator", v->validator);
        fputs(",\"text\":", out);
        report_json_string(out, v->text);
        fputc('}', out);
    }
    fputc(']', out);
}

static void put_remedies(FILE *out, const struct report_upgrade *u)
{
    const char *between = "";
    fputs(",\"missing\":[", out);
    for (int why = 0; why < WHY_COUNT; why++) {
        if (!u->missing[why])
            continue;
        fprintf(out, "%s{\"validators\":%" PRIu32 ",\"why\":", between, u->missing[why]);
        report_json_string(out, report_reasons[why].why);
        fputs(",\"remedy\":", out);
        report_json_string(out, report_reasons[why].remedy);
        fputc('}', out);
        between = ",";
    }
    fputc(']', out);
}

/* What only upgrades have is null elsewhere. But a chain that really went on may have stood still, too. */
static bool is_null(const struct result *row, const struct field *f)
{
    bool upgrade = row->upgrade.kind[0] != '\0';
    if (f->offset >= offsetof(struct result, jail))
        return !row->jail.known;
    if (f->offset == offsetof(struct result, wait_s) ||
        (f->offset == offsetof(struct result, upgrade.standstill_s) && !upgrade))
        return value_of(row, f) <= 0;
    return !upgrade && f->offset > offsetof(struct result, upgrade) &&
           f->offset < offsetof(struct result, upgrade) + sizeof row->upgrade;
}

static void put_field(FILE *out, const struct result *row, const struct field *f)
{
    const char *text = (const char *)row + f->offset;
    if (is_null(row, f))
        report_json_member(out, f->key, NULL);
    else if (f->kind == KIND_VIOLATIONS)
        put_violations(out, row);
    else if (f->kind == KIND_MISSING)
        put_remedies(out, &row->upgrade);
    else if (f->kind == KIND_TEXT)
        report_json_member(out, f->key, text);
    else if (f->kind == KIND_BOOL)
        fprintf(out, ",\"%s\":%s", f->key, *(const bool *)text ? "true" : "false");
    else if (f->kind == KIND_SECONDS)
        put_number(out, f->key, value_of(row, f), strcmp(f->key, "wall_s") == 0 ? 6 : 3);
    else if (f->size == sizeof(uint64_t))
        put_count(out, f->key, *(const uint64_t *)(const void *)text);
    else
        fprintf(out, ",\"%s\":%.0f", f->key, value_of(row, f));
}

static void put_name(FILE *out, bool first, uint32_t validator, const char *moniker)
{
    fprintf(out, "%s{\"validator\":%" PRIu32 ",\"moniker\":", first ? "" : ",", validator);
    report_json_string(out, moniker);
}

static void put_jailed_names(FILE *out, const struct report_jail *jail)
{
    fputs(jail->known ? ",\"jailed_named\":[" : ",\"jailed_named\":null", out);
    for (uint32_t i = 0; i < jail->named_count; i++) {
        put_name(out, i == 0, jail->named[i].validator, jail->named[i].moniker);
        fputc('}', out);
    }
    fputs(jail->known ? "]" : "", out);
}

static void put_real_halts(FILE *out, const struct result *row)
{
    char time[UTC_TEXT_MAX];
    bool real = strcmp(row->strategy, "real") == 0;
    fputs(real ? ",\"real_halts\":[" : ",\"real_halts\":null", out);
    for (uint32_t i = 0; i < row->real_halt_count; i++) {
        const struct report_halt *halt = &row->real_halts[i];
        fprintf(out, "%s{\"after\":%" PRIu64, i ? "," : "", halt->height);
        report_json_member(out, "since", utc_text_whole(halt->from_ms, time));
        put_number(out, "seconds", (double)(halt->to_ms - halt->from_ms) / 1000, 3);
        fprintf(out, ",\"lasts\":%s}", halt->lasts ? "true" : "false");
    }
    fputs(real ? "]" : "", out);
}

static void put_command(FILE *out, const struct result *row)
{
    const struct basis *basis = row->basis;
    if (!basis || !basis->run_command) {
        report_json_member(out, "command", basis ? basis->command : NULL);
        return;
    }
    size_t size = strlen(basis->run_command) + 32;
    char *command = array_new(size, 1);
    snprintf(command, size, "%s --seed %" PRIu64, basis->run_command, row->seed);
    report_json_member(out, "command", command);
    free(command);
}

static void put_needed(FILE *out, double needed)
{
    put_number(out, "unattended_needed", needed < UNATTENDED_NEVER ? needed : -1, 0);
}

void report_json(FILE *out, const struct result *row)
{
    fputs("{\"strategy\":", out);
    report_json_string(out, row->strategy);
    for (size_t i = 0; i < FIELD_COUNT; i++)
        put_field(out, row, &fields[i]);
    put_jailed_names(out, &row->jail);
    fprintf(out, ",\"finished\":%s", report_is_finished(row) ? "true" : "false");
    report_json_member(out, "unfinished_why", report_explain_unfinished(row));
    put_real_halts(out, row);
    put_command(out, row);
    basis_write_json(out, row->summarised ? NULL : row->basis, false);
    put_number(out, "unattended_power", row->unattended.known ? (double)row->unattended.power : -1,
               0);
    put_needed(out, row->unattended.known ? (double)row->unattended.needed : -1);
    fputs("}\n", out);
}

/* --- the summary --- */

static void put_spread(FILE *out, const char *key, const struct report_spread *spread,
                       unsigned decimals)
{
    char min[WORDS_MAX], median[WORDS_MAX], max[WORDS_MAX];
    fprintf(out, ",\"%s\":{\"min\":%s,\"median\":%s,\"max\":%s}", key,
            number_text(min, spread->min, decimals), number_text(median, spread->median, decimals),
            number_text(max, spread->max, decimals));
}

static void put_missed(FILE *out, const struct summary *s)
{
    fputs(",\"missed_blocks\":[", out);
    for (uint32_t v = 0; v < s->missed_count; v++) {
        put_name(out, v == 0, v, s->records[v].moniker);
        fprintf(out, ",\"power\":%" PRId64 ",\"median\":%" PRIu32 ",\"p95\":%" PRIu32 "}",
                s->records[v].power, s->missed[v].median, s->missed[v].most);
    }
    fputc(']', out);
}

/* NAME_probability and NAME_interval. */
static void put_chance(FILE *out, const char *name, uint64_t count, uint64_t runs)
{
    char share[WORDS_MAX], low[WORDS_MAX], high[WORDS_MAX];
    struct report_chance c = summary_estimate_chance(count, runs);
    fprintf(out, ",\"%s_probability\":%s,\"%s_interval\":[%s,%s]", name,
            number_text(share, runs ? c.share : -1, 6), name, number_text(low, c.low, 6),
            number_text(high, c.high, 6));
}

static void put_jails(FILE *out, const struct summary *s)
{
    put_count(out, "jails", s->jails);
    put_chance(out, "jail", s->jails, s->runs);
    put_spread(out, "jailed", &s->spreads[SPREAD_JAILED], 1);
    put_number(out, "jailed_p95", s->spreads[SPREAD_JAILED].most, 1);
    fputs(",\"jailed_named\":[", out);
    for (uint32_t i = 0; i < s->jailed.count; i++) {
        put_name(out, i == 0, s->jailed.list[i].validator, s->jailed.list[i].text);
        put_count(out, "runs", s->jailed.list[i].runs);
        fputc('}', out);
    }
    fputc(']', out);
}

static void put_reasons(FILE *out, const struct summary *s)
{
    fputs(",\"unfinished_why\":[", out);
    for (uint32_t i = 0; i < s->reasons.count; i++) {
        fprintf(out, "%s{\"runs\":%" PRIu64, i ? "," : "", s->reasons.list[i].runs);
        report_json_member(out, "why", s->reasons.list[i].text);
        fputc('}', out);
    }
    fputc(']', out);
}

static void put_shard(FILE *out, const struct summary_shard *part)
{
    fprintf(out, ",\"shard\":{\"number\":%" PRIu32, part->shard);
    put_count(out, "of", part->shards);
    put_count(out, "seed_first", part->seed_first);
    put_count(out, "seed_last", part->seed_last);
    report_json_member(out, "world", part->world);
    put_count(out, "exit", (uint64_t)part->status);
    fputc('}', out);
}

void report_json_summary(FILE *out, const struct summary *s)
{
    static const char *const later[SPREAD_COUNT][2] = {
        [SPREAD_HALTED] = {"halted_s", "halted_p95_s"},
        [SPREAD_STANDSTILL] = {"standstill_s", "standstill_p95_s"},
        [SPREAD_WAIT] = {"wait_s", "wait_p95_s"}};
    fputs("{\"summary\":true", out);
    put_count(out, "runs", s->runs);
    put_count(out, "violations", s->violations);
    put_spread(out, "makespan_s", &s->spreads[SPREAD_MAKESPAN], 3);
    put_spread(out, "min_live", &s->spreads[SPREAD_LIVE], 1);
    put_spread(out, "wall_s", &s->spreads[SPREAD_WALL], 6);
    put_count(out, "finished", s->finished);
    put_count(out, "halts", s->halts);
    put_chance(out, "halt", s->halts, s->runs);
    put_chance(out, "finish", s->finished, s->runs);
    put_count(out, "cut_short", s->cut_short);
    put_reasons(out, s);
    put_number(out, "makespan_p95_s", s->spreads[SPREAD_MAKESPAN].most, 3);
    for (int i = SPREAD_HALTED; i <= SPREAD_WAIT; i++)
        if (i == SPREAD_HALTED || s->spreads[i].count) {
            put_spread(out, later[i][0], &s->spreads[i], 3);
            put_number(out, later[i][1], s->spreads[i].most, 3);
        }
    if (s->spreads[SPREAD_JAILED].count)
        put_jails(out, s);
    if (s->enrolment)
        put_number(out, "max_enrolment_duration_s", summary_advise_enrolment_s(s), 0);
    if (s->missed)
        put_missed(out, s);
    if (s->vary[0][0]) {
        report_json_member(out, "vary_1", s->vary[0]);
        report_json_member(out, "vary_2", s->vary[1]);
    }
    if (s->part.shards)
        put_shard(out, &s->part);
    report_json_member(out, "command", s->basis ? s->basis->command : NULL);
    basis_write_json(out, s->basis, false);
    put_number(out, "long_s", s->long_s, 3);
    put_count(out, "long_halts", s->long_halts);
    put_chance(out, "long_halt", s->long_halts, s->runs);
    if (s->runs > 0 && s->needed >= 0) {
        put_spread(out, "unattended_power", &s->spreads[SPREAD_UNATTENDED], 1);
        put_needed(out, s->needed);
    }
    fputs("}\n", out);
}
