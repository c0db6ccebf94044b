/* Draws for people. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/base/table.h"
#include "node/feed/turns.h"

/* As many digits as a person can compare. */
#define HASH_DIGITS 16
#define ADDRESS_DIGITS 8

static const char *first_digits(const json_t *object, const char *key, size_t count,
                                char out[HASH_DIGITS + 1])
{
    snprintf(out, count + 1, "%s", in_text(object, key));
    for (char *c = out; *c; c++)
        *c = (char)toupper((unsigned char)*c);
    return out;
}

static void print_heading(const json_t *t, struct height known, FILE *out)
{
    const json_t *charter = json_object_get(t, "charter");
    int64_t boundary = in_number(t, "boundary"), width = in_number(charter, "epoch_blocks");
    int64_t complete_from = in_number(t, "complete_from");
    char hash[HASH_DIGITS + 1];
    fprintf(out, "epoch %" PRId64 " of %s, charter %s\n", in_number(t, "epoch"),
            in_text(t, "chain_id"), in_text(charter, "hash"));
    fprintf(out, "boundary block %" PRId64 ", %s, hash %s...\n", boundary, in_text(t, "time"),
            first_digits(t, "hash", HASH_DIGITS, hash));
    fprintf(out, "a permit is good for one pause in blocks %" PRId64 " to %" PRId64 "\n",
            boundary + 1, boundary + width);
    if (!in_bool(t, "complete"))
        fprintf(out,
                "NOT COMPLETE: the nodes have %s from %" PRIu64
                " on only; draws are complete from epoch %" PRId64 " (block %" PRId64 ") on\n",
                (int64_t)known.n > in_number(t, "first_block") ? "all results" : "blocks", known.n,
                complete_from / width, complete_from);
}

static void print_budget(const json_t *t, FILE *out)
{
    const json_t *charter = json_object_get(t, "charter"), *terms = json_object_get(t, "terms");
    const json_t *ramp = json_object_get(charter, "ramp");
    const char *smallest = in_text(terms, "smallest");
    int64_t budget = in_number(t, "budget");
    fprintf(out, "\nbudget %" PRId64 ": %s%s\n", budget,
            strcmp(smallest, "two-thirds") == 0 ? "two thirds decide"
            : strcmp(smallest, "ramp") == 0     ? "the ramp decides"
                                                : "the floor decides",
            in_bool(t, "by_power") ? "; all weights are sums of power" : "");
    fprintf(out,
            "  members n %" PRId64 ", live l %" PRId64 ", silent or going f %" PRId64
            ", foreign charters x %" PRId64 "\n",
            in_number(t, "members"), in_number(t, "live"), in_number(terms, "away"),
            in_number(t, "foreign"));
    fprintf(out,
            "  floor F %" PRId64 " = max(min_validators %" PRId64 ", %s of reference size %" PRId64
            " rounded down + 1); reserve r %" PRId64 "\n",
            in_number(t, "floor"), in_number(charter, "min_validators"), in_text(charter, "phi"),
            in_number(t, "reference"), in_number(terms, "reserve"));
    fprintf(out, "  l - F - r           %" PRId64 "\n", in_number(terms, "floor"));
    fprintf(out, "  n - 3 * (f + r) - 1 %" PRId64 "\n", in_number(terms, "two_thirds"));
    if (json_is_array(ramp))
        fprintf(out,
                "  ramp %" PRId64 " + %" PRId64 " * back %" PRId64 " - out %" PRId64 ": %" PRId64
                "\n",
                (int64_t)json_integer_value(json_array_get(ramp, 0)),
                (int64_t)json_integer_value(json_array_get(ramp, 1)),
                in_number(terms, "back_this_round"), in_number(terms, "out_this_round"),
                in_number(terms, "ramp"));
    fprintf(out, "  the smallest of these less x, at least 0: %" PRId64 "\n", budget);
    if (in_bool(t, "by_power"))
        fprintf(out, "  and at most %" PRId64 " validators\n", in_number(t, "budget_count"));
    if (in_number(t, "overdue") > 0)
        fprintf(out, "  %" PRId64 " overdue since a pause in block %" PRId64 "\n",
                in_number(t, "overdue"), in_number(t, "overdue_since"));
}

static const json_t *validator_at(const json_t *t, int64_t number)
{
    return json_array_get(json_object_get(t, "validators"), (size_t)number);
}

static void name_cells(const json_t *validator, struct table *table)
{
    char moniker[64], address[HASH_DIGITS + 1];
    text_shown(in_text(validator, "moniker"), moniker, sizeof moniker);
    table_cell(table, "%s", *moniker ? moniker : "-");
    table_cell(table, "%s", first_digits(validator, "address", ADDRESS_DIGITS, address));
}

static void print_line(const json_t *t, FILE *out)
{
    const json_t *order = json_object_get(t, "order"), *number;
    size_t permits = json_array_size(json_object_get(t, "permits")), r;
    fprintf(out, "\nin line: %zu, with a permit: %zu\n", json_array_size(order), permits);
    if (json_array_size(order) == 0)
        return;
    struct table *table =
        table_create("PLACE> PERMIT MONIKER ADDRESS ACCOUNT CLASS> TURNS> JOINED>");
    json_array_foreach(order, r, number)
    {
        const json_t *one = validator_at(t, json_integer_value(number));
        table_cell(table, "%zu", r + 1);
        table_cell(table, "%s", r < permits ? "yes" : "-");
        name_cells(one, table);
        table_values(table, one, "account");
        table_cell(table, "%" PRId64 "m", in_number(one, "class"));
        table_values(table, one, "turns joined");
    }
    table_print(table, out);
    table_destroy(&table);
}

static void print_others(const json_t *t, FILE *out)
{
    struct table *table = table_create("MONIKER ADDRESS ACCOUNT WHY");
    const json_t *one;
    uint32_t others = 0;
    size_t i;
    json_array_foreach(json_object_get(t, "validators"), i, one)
    {
        if (!in_bool(one, "member") || json_is_integer(json_object_get(one, "rank")))
            continue;
        others++;
        name_cells(one, table);
        table_values(table, one, "account sentence");
    }
    fprintf(out, "\nmembers that are not in line: %u\n", others);
    if (others > 0)
        table_print(table, out);
    table_destroy(&table);
}

/* Validators that were in no set as far back as was read, and never joined, are many on old networks. */
static bool is_long_gone(const json_t *t, const json_t *absent)
{
    const json_t *one = validator_at(t, in_number(absent, "validator"));
    return !in_bool(one, "member") && in_number(absent, "since") == 0 &&
           in_number(one, "joined") == 0 && in_number(one, "paused") == 0;
}

static void print_out(const json_t *t, FILE *out)
{
    struct table *table = table_create("MONIKER ADDRESS WHY SINCE TIME");
    int64_t since, first = in_number(t, "first_block");
    const json_t *one;
    uint32_t away = 0, long_gone = 0;
    size_t i;
    json_array_foreach(json_object_get(t, "out"), i, one)
    {
        if (is_long_gone(t, one)) {
            long_gone++;
            continue;
        }
        away++;
        since = in_number(one, "since");
        name_cells(one, table);
        table_values(table, one, "why");
        table_cell(table, "%sblock %" PRId64, since ? "" : "before ", since ? since : first);
        table_values(table, one, "since_time");
    }
    fprintf(out, "\nout or silent: %u\n", away);
    if (away > 0)
        table_print(table, out);
    if (long_gone > 0)
        fprintf(out, "and %u registered that were in no set since block %" PRId64 "\n", long_gone,
                first);
    table_destroy(&table);
}

void turns_print(const json_t *turns, struct height known, FILE *out)
{
    print_heading(turns, known, out);
    print_budget(turns, out);
    print_line(turns, out);
    print_others(turns, out);
    print_out(turns, out);
}

void turns_print_short(const struct draw *draw, FILE *out)
{
    if (!draw) {
        fprintf(out, "%9s %10s %9s %9s %8s %8s %9s %10s %9s %8s %8s\n", "EPOCH", "BLOCK", "MEMBERS",
                "LIVE", "IN LINE", "USED UP", "FOREIGN", "REFERENCE", "FLOOR", "BUDGET", "PERMITS");
        return;
    }
    fprintf(out,
            "%9" PRIu64 " %10" PRIu64 " %9" PRId64 " %9" PRId64 " %8u %8u %9" PRId64 " %10" PRId64
            " %9" PRId64 " %8" PRId64 " %8u%s\n",
            draw->epoch.n, draw->boundary.n, draw->members, draw->live, draw->candidates,
            draw->used_up, draw->foreign, draw->reference, draw->floor, draw->budget, draw->permits,
            draw->complete ? "" : "  not complete");
}
