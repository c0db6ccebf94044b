/* Keeps the assumptions of a result, and writes them for a terminal or as JSON. */
#include "sim/report/basis.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/shown.h"
#include "sim/base/common.h"
#include "sim/report/report.h"

#define VALUE_MAX 200
#define INDENT 12 /* of the assumptions, after their origin */

/* The cells of one assumption. */
enum { CELL_KEY, CELL_VALUE, CELL_ORIGIN, CELL_REMARK, CELL_ABOUT, CELL_COUNT };

const char *const origin_names[ORIGIN_COUNT] = {"given", "measured", "default"};

void basis_assume(struct basis *basis, struct assumption assumption)
{
    const char *const cells[CELL_COUNT] = {assumption.key, assumption.value,
                                           origin_names[assumption.origin], assumption.remark,
                                           assumption.about};
    for (int i = 0; i < CELL_COUNT; i++)
        sheet_add(&basis->assumed, "%s", cells[i] ? cells[i] : "");
}

bool basis_get_assumption(const struct basis *basis, uint32_t i, struct assumption *assumption)
{
    if (i >= basis->assumed.count / CELL_COUNT)
        return false;
    char *const *cells = basis->assumed.cells + (size_t)i * CELL_COUNT;
    *assumption = (struct assumption){cells[CELL_KEY], cells[CELL_VALUE], ORIGIN_GIVEN,
                                      cells[CELL_REMARK], cells[CELL_ABOUT]};
    for (int origin = 0; origin < ORIGIN_COUNT; origin++)
        if (strcmp(origin_names[origin], cells[CELL_ORIGIN]) == 0)
            assumption->origin = (enum origin)origin;
    return true;
}

bool basis_find_assumption(const struct basis *basis, const char *key,
                           struct assumption *assumption)
{
    for (uint32_t i = 0; basis && basis_get_assumption(basis, i, assumption); i++)
        if (strcmp(assumption->key, key) == 0)
            return true;
    return false;
}

/* Returns the value as people read it: "lognormal:2h16m,0.5" for the default "lognormal:136m,0.5",
 * and "stagger" for "draw". Both are valid values of their options. */
static const char *reword_value(const struct assumption *one, char text[VALUE_MAX])
{
    static const char ours[] = "draw";
    const char *digits = one->value + strcspn(one->value, "0123456789");
    char *unit = NULL;
    unsigned long minutes = strtoul(digits, &unit, 10);
    bool is_minutes = unit[0] == 'm' && (!unit[1] || unit[1] == ',');
    if (strcmp(one->key, "strategy") == 0 && strncmp(one->value, ours, strlen(ours)) == 0)
        (void)snprintf(text, VALUE_MAX, "%s%s", words_strategy(ours), one->value + strlen(ours));
    else if (one->origin == ORIGIN_DEFAULT && is_minutes && minutes > 60)
        (void)snprintf(text, VALUE_MAX, "%.*s%luh%lu%s", (int)(digits - one->value), one->value,
                       minutes / 60, minutes % 60, unit);
    else
        return one->value;
    return text;
}

void basis_copy_for_people(struct basis *shown, const struct basis *basis)
{
    char text[VALUE_MAX];
    struct assumption one;
    for (uint32_t i = 0; basis && basis_get_assumption(basis, i, &one); i++) {
        bool is_zero = strcmp(one.value, "0") == 0 || strcmp(one.value, "0ms") == 0;
        if (is_zero && one.origin == ORIGIN_DEFAULT && !*one.remark)
            continue;
        one.value = reword_value(&one, text);
        basis_assume(shown, one);
    }
}

void basis_set_command(struct basis *basis, const char *text, const char *more)
{
    size_t length = strlen(text) + strlen(more);
    char *command = array_new(length, 1);
    (void)snprintf(command, length + 1, "%s%s", text, more);
    free(basis->command);
    basis->command = command;
}

/* Prints the assumptions of one origin, with as many on a line as fit. */
static void print_assumptions_of(FILE *out, const struct basis *basis, enum origin origin)
{
    struct assumption one;
    size_t at = 0;
    for (uint32_t i = 0; basis_get_assumption(basis, i, &one); i++) {
        if (one.origin != origin)
            continue;
        size_t width =
            strlen(one.key) + 1 + strlen(one.value) + (*one.remark ? strlen(one.remark) + 3 : 0);
        if (at == 0) {
            fprintf(out, "  %-*s", INDENT - 2, origin_names[origin]);
            at = INDENT;
        } else if (at + 2 + width >= WORDS_COLUMNS) {
            fprintf(out, ";\n%*s", INDENT, "");
            at = INDENT;
        } else {
            fputs("; ", out);
            at += 2;
        }
        fprintf(out, "%s %s", one.key, one.value);
        if (*one.remark)
            fprintf(out, " (%s)", one.remark);
        at += width;
    }
    if (at)
        fputc('\n', out);
}

void basis_print(FILE *out, const struct basis *basis)
{
    size_t size = strlen(basis->command) + 16;
    char *shown = array_new(size, 1);
    fputs(basis->assumed.count ? "\nAssumptions:\n" : "\n", out);
    struct basis plain = {.command = NULL};
    basis_copy_for_people(&plain, basis);
    for (int origin = 0; origin < ORIGIN_COUNT; origin++)
        print_assumptions_of(out, &plain, (enum origin)origin);
    basis_clear(&plain);
    fprintf(out, "Repeat this: %s\n", text_shown(basis->command, shown, size));
    free(shown);
}

void basis_print_notes(const struct basis *basis)
{
    for (uint32_t i = 0; i < basis->notes.count; i++)
        fprintf(stderr, "stagger sim: note: %s\n", basis->notes.cells[i]);
}

void basis_write_json(FILE *out, const struct basis *basis, bool explained)
{
    struct assumption one;
    if (!basis) {
        fputs(",\"network\":null,\"assumptions\":null", out);
        return;
    }
    fputs(",\"network\":", out);
    sheet_write_json(out, &basis->network);
    fputs(",\"assumptions\":[", out);
    for (uint32_t i = 0; basis_get_assumption(basis, i, &one); i++) {
        fputs(i ? ",{\"key\":" : "{\"key\":", out);
        report_json_string(out, one.key);
        report_json_member(out, "value", one.value);
        report_json_member(out, "origin", origin_names[one.origin]);
        report_json_member(out, "remark", one.remark);
        if (explained)
            report_json_member(out, "about", one.about);
        fputc('}', out);
    }
    fputc(']', out);
}

void basis_clear(struct basis *basis)
{
    free(basis->command);
    free(basis->run_command);
    sheet_clear(&basis->network);
    sheet_clear(&basis->notes);
    sheet_clear(&basis->assumed);
    *basis = (struct basis){.command = NULL};
}
