/* Prints the rows of `stagger watch --agent` for people. */
#include "node/command/watch_print.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/command/checklist_print.h"
#include "node/command/commands.h"
#include "node/command/status_check.h"
#include "node/command/watch_row.h"
#include "node/status/concern.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"

#define CELL_BYTES 600
#define LINE_BYTES 8192
#define INDENT "          " /* below the column of names */
#define GAP 2
#define CELL_COLUMNS_MIN 5

enum column { STATE, NODE, CHAIN, VERSION, UPGRADE, WHEN, READY, COLUMN_COUNT };

struct cells {
    char text[COLUMN_COUNT][CELL_BYTES];
};

/* --- the words of a row --- */

static enum message_level get_level(const json_t *row)
{
    return message_parse_level(in_text(row, "level"));
}

static const json_t *get_worst_concern(const json_t *row)
{
    return json_array_get(json_object_get(row, "concerns"), 0);
}

/* Returns the level that the agent itself gives. One that does not answer is critical. */
static enum message_level get_agents_level(const json_t *row)
{
    return in_bool(row, "answers") ? message_parse_level(in_text(get_worst_concern(row), "level"))
                                   : get_level(row);
}

/* Returns the agent's verdict, or NULL if it does not answer now. */
static const json_t *get_verdict(const json_t *row)
{
    return json_object_get(row, "verdict");
}

static const char *name_level(enum message_level level)
{
    static const char *const words[] = {"NO ALARM", "WARNING", "ERROR", "CRITICAL"};
    return words[level];
}

static const char *get_agents_word(const json_t *row)
{
    const char *word = in_text(get_verdict(row), "word");
    return *word ? word : name_level(get_agents_level(row));
}

/* Returns whether the comparison with other nodes has found something worse than the agent has. */
static bool is_difference_worst(const json_t *row)
{
    return get_level(row) > get_agents_level(row);
}

static const char *name_state(const json_t *row)
{
    if (!json_object_get(row, "answers"))
        return "asked";
    return is_difference_worst(row) ? name_level(get_level(row)) : get_agents_word(row);
}

/* Returns the concern that the verdict is about, or NULL if all goes as planned. */
static const json_t *find_problem(const json_t *row)
{
    bool is_named = *in_text(get_verdict(row), "problem");
    return is_named || get_agents_level(row) > MESSAGE_INFO ? get_worst_concern(row) : NULL;
}

/* Writes the verdict's sentence, and after it the fields of its problem apart from the command to
 * type, or why a turn is refused. An agent that does not answer has only a headline. */
static const char *describe_state(const json_t *row, char line[LINE_BYTES])
{
    const json_t *problem = find_problem(row), *verdict = get_verdict(row);
    const char *more = problem ? in_text(problem, "summary") : in_text(verdict, "refusal");
    if (!verdict)
        return text_fit(line, LINE_BYTES, "%s", in_text(row, "headline"));
    return text_fit(line, LINE_BYTES, "%s%s%s", in_text(verdict, "sentence"), *more ? ": " : "",
                    more);
}

/* Writes why a turn is refused if describe_state() does not, and otherwise "". */
static const char *describe_refusal(const json_t *row, char line[LINE_BYTES])
{
    const char *refusal = find_problem(row) ? in_text(get_verdict(row), "refusal") : "";
    return text_fit(line, LINE_BYTES, "%s%s", *refusal ? "its turn is refused: " : "", refusal);
}

/* Writes the agent's own verdict, for a row whose state is that of a difference. */
static const char *describe_agents_verdict(const json_t *row, char line[LINE_BYTES])
{
    char state[LINE_BYTES];
    return text_fit(line, LINE_BYTES, "its agent says %s: %s", get_agents_word(row),
                    describe_state(row, state));
}

static const json_t *get_difference(const json_t *row, size_t index)
{
    return json_array_get(json_object_get(row, "differences"), index);
}

static const char *describe_difference(const json_t *difference, char line[LINE_BYTES])
{
    bool is_note = message_parse_level(in_text(difference, "level")) == MESSAGE_INFO;
    return text_fit(line, LINE_BYTES, "%s: %s", is_note ? "note" : "warning",
                    in_text(difference, "text"));
}

/* Writes what explains the row's state: the agent's verdict, or else the first difference. */
static const char *describe_lead(const json_t *row, char line[LINE_BYTES])
{
    return is_difference_worst(row)
               ? text_fit(line, LINE_BYTES, "%s", in_text(get_difference(row, 0), "text"))
               : describe_state(row, line);
}

/* Returns the command that belongs to describe_lead(), or "". */
static const char *get_leading_remedy(const json_t *row)
{
    return is_difference_worst(row) ? in_text(get_difference(row, 0), "command")
                                    : in_text(find_problem(row), "remedy");
}

/* Returns whether a text is one of the commands that agents advise, and that take nothing from it:
 * no name, file or flag. */
static bool is_fixed_command(const char *text)
{
    static const char *const commands[] = {
        "stagger backup list", "stagger cancel",  "stagger explain",    "stagger reboot",
        "stagger unhold",      "stagger unpause", "stagger upgrade go", "stagger upgrade status"};
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++)
        if (strcmp(text, commands[i]) == 0)
            return true;
    return false;
}

/* Writes the line about a remedy, or "" if that is empty or the line does not fit into `columns`.
 * The remedy comes from another host, or from anyone on the way there, so only a fixed command is
 * offered as the one to type. */
static const char *describe_remedy(const char *remedy, size_t columns, char line[LINE_BYTES])
{
    if (is_fixed_command(remedy))
        snprintf(line, LINE_BYTES, "%s", remedy);
    else if (watch_row_is_plain_call(remedy))
        snprintf(line, LINE_BYTES, "it suggests \"%s\" (check on its host)", remedy);
    else
        snprintf(line, LINE_BYTES, "`stagger status` on its host shows what to do");
    return *remedy && strlen(line) <= columns ? line : "";
}

/* Returns the remedy of the row's problem if describe_remedy() shows it, and otherwise "". */
static const char *get_shown_remedy(const json_t *row)
{
    const char *remedy = get_leading_remedy(row);
    return watch_row_is_plain_call(remedy) ? remedy : "";
}

static const json_t *get_checklist_rows(const json_t *row)
{
    return json_object_get(json_object_get(row, CHECKLIST_KEY), "rows");
}

/* Writes the states of the row's checklist, such as "binary missing, vote ok"; "" without one. */
static const char *summarize_checklist(const json_t *row, char line[LINE_BYTES])
{
    const json_t *items = get_checklist_rows(row);
    size_t used = 0;
    *line = '\0';
    for (size_t i = 0; i < json_array_size(items); i++)
        used += strlen(text_fit(line + used, LINE_BYTES / 16, "%s%s %s", i > 0 ? ", " : "",
                                in_text(json_array_get(items, i), "name"),
                                in_text(json_array_get(items, i), "state")));
    return text_shown(line, line, LINE_BYTES);
}

static const char *get_text_or(const json_t *object, const char *key, const char *fallback)
{
    return *in_text(object, key) ? in_text(object, key) : fallback;
}

/* Returns one of four words for the row's upgrade: ready, not ready, not known, or ready with a
 * binary that differs. */
static const char *name_readiness(const json_t *row, const char *const words[4])
{
    const json_t *ready = json_object_get(json_object_get(row, "upgrade"), "ready");
    if (!ready || json_is_null(json_object_get(json_object_get(row, CHECKLIST_KEY), "ready")))
        return words[2];
    if (!json_is_true(ready))
        return words[1];
    return watch_row_has_difference(row, WATCH_BINARIES_DIFFER) ? words[3] : words[0];
}

/* Writes how soon the row's upgrade is due: "in 3h", "in ~3h" for an estimate, "5m ago", "now". */
static void describe_due_time(const json_t *row, char text[CELL_BYTES])
{
    const json_t *upgrade = json_object_get(row, "upgrade");
    const char *about = in_bool(upgrade, "estimated") ? "~" : "";
    int64_t due_ms = watch_row_get_upgrade_due_ms(upgrade), now_ms = zclock_time();
    char span[INPUT_DURATION_MAX];
    if (due_ms == WATCH_TIME_UNKNOWN)
        snprintf(text, CELL_BYTES, "time unknown");
    else if (due_ms <= 0 || (due_ms < now_ms + 1000 && due_ms > now_ms - 1000))
        snprintf(text, CELL_BYTES, "now");
    else if (due_ms > now_ms)
        snprintf(text, CELL_BYTES, "in %s%s", about,
                 concern_format_duration(due_ms - now_ms, span));
    else
        snprintf(text, CELL_BYTES, "%s ago", concern_format_duration(now_ms - due_ms, span));
}

/* --- lines --- */

/* Writes "upgrade v2 at height 500, in ~3h (2026-11-21 19:15 UTC): ready", or that none comes. */
static void describe_upgrade(const json_t *row, char text[LINE_BYTES])
{
    static const char *const words[] = {"ready", "NOT READY", "not known to be ready",
                                        "its binary differs"};
    const json_t *upgrade = json_object_get(row, "upgrade");
    const char *time = in_text(upgrade, "time");
    char height[48] = "", due[CELL_BYTES], clock[48] = "";
    if (!upgrade && *in_text(row, "proposed")) {
        snprintf(text, LINE_BYTES, "upgrade %s is being voted on", in_text(row, "proposed"));
        return;
    }
    if (!upgrade) {
        snprintf(text, LINE_BYTES, "no upgrade known");
        return;
    }
    if (in_number(upgrade, "height") > 0)
        snprintf(height, sizeof height, " at height %" PRId64, in_number(upgrade, "height"));
    if (strlen(time) > 16)
        snprintf(clock, sizeof clock, " (%.10s %.5s UTC)", time, time + 11);
    describe_due_time(row, due);
    snprintf(text, LINE_BYTES, "upgrade %s%s, %s%s: %s", get_text_or(upgrade, "name", "?"), height,
             in_bool(upgrade, "stands") ? "in progress" : due, clock, name_readiness(row, words));
}

/* Prints the checklist, without the problem and the command that stand above it. */
static void print_checklist_lines(const json_t *row, FILE *out)
{
    const json_t *items = get_checklist_rows(row);
    const char *told = in_text(find_problem(row), "code");
    char line[LINE_BYTES];
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *command = in_text(item, "command");
        bool is_told = *told && strcmp(in_text(item, "problem"), told) == 0;
        if (strcmp(command, get_shown_remedy(row)) == 0)
            command = "";
        print_line(out, "%-8s   %-12s  %-9s  %s", "", in_text(item, "name"), in_text(item, "state"),
                   is_told ? "see above" : in_text(item, "reason"));
        if (*describe_remedy(command, LINE_BYTES, line))
            print_line(out, "%-8s   %-12s  %-9s  %s", "", "", "", line);
    }
}

/* Prints what is known of a row besides its first line and the command for that. */
static void print_further_lines(const json_t *row, FILE *out)
{
    char line[LINE_BYTES];
    const json_t *difference;
    if (is_difference_worst(row))
        print_line(out, "%-8s %s", "", describe_agents_verdict(row, line));
    if (*describe_refusal(row, line))
        print_line(out, "%-8s %s", "", line);
    for (size_t i = is_difference_worst(row); (difference = get_difference(row, i)) != NULL; i++) {
        print_line(out, "%-8s %s", "", describe_difference(difference, line));
        if (*describe_remedy(in_text(difference, "command"), LINE_BYTES, line))
            print_line(out, "%-8s %s", "", line);
    }
}

void watch_print_lines(const json_t *rows, FILE *out)
{
    char upgrade[LINE_BYTES], line[LINE_BYTES], state[LINE_BYTES];
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *url = in_text(row, "url"), *chain = in_text(row, "chain_id");
        const char *remedy = describe_remedy(get_leading_remedy(row), LINE_BYTES, line);
        describe_upgrade(row, upgrade);
        describe_lead(row, state);
        print_line(out, "%-8s %s%s%s: %s [%s; version %s%s; %s]", name_state(row),
                   get_text_or(row, "moniker", url), *chain ? " on " : "", chain, state, url,
                   get_text_or(row, "version", "unknown"),
                   in_bool(row, "on_trial") ? ", on trial" : "", upgrade);
        if (*remedy)
            print_line(out, "%-8s %s", "", remedy);
        print_further_lines(row, out);
        print_checklist_lines(row, out);
    }
}

int watch_print_get_status(const json_t *rows)
{
    enum message_level worst = MESSAGE_INFO;
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (get_level(json_array_get(rows, i)) > worst)
            worst = get_level(json_array_get(rows, i));
    return (int)status_check_convert_level(worst);
}

/* --- the page --- */

/* Returns whether the upgrade needs this node's operator. A node that is not ready can also wait
 * for its agent, which only a checklist tells. */
static bool has_upgrade_task(const json_t *row)
{
    const json_t *items = get_checklist_rows(row);
    for (size_t i = 0; i < json_array_size(items); i++)
        if (strcmp(in_text(json_array_get(items, i), "level"), "task") == 0)
            return true;
    return json_array_size(items) == 0 && watch_row_is_unready(row);
}

void watch_print_add_words(json_t *rows)
{
    static const char *const words[] = {"ready", "not ready", "not known to be ready",
                                        "its binary differs"};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        json_set(row, "word", json_string(name_state(row)));
        json_set(row, "leads_with_difference", json_boolean(is_difference_worst(row)));
        json_set(row, "has_upgrade_task", json_boolean(has_upgrade_task(row)));
        if (json_object_get(row, "upgrade"))
            json_set(row, "readiness", json_string(name_readiness(row, words)));
        if (*get_shown_remedy(row))
            json_set(row, "command", json_string(get_shown_remedy(row)));
        else if (*get_leading_remedy(row))
            json_set(row, "has_command_on_host", json_true());
    }
}

/* --- the screen --- */

static uint32_t measure_columns(const char *text)
{
    char unused[LINE_BYTES];
    return text_columns(text, LINE_BYTES, unused, sizeof unused);
}

/* Prints harmless text in at most `columns`, with "..." if it is cut. Returns its width. */
static uint32_t print_cut(FILE *out, const char *text, uint32_t columns)
{
    char shown[LINE_BYTES];
    bool is_cut = measure_columns(text) > columns && columns > 3;
    uint32_t width = text_columns(text, is_cut ? columns - 3 : columns, shown, sizeof shown);
    fprintf(out, "%s%s", shown, is_cut ? "..." : "");
    return is_cut ? width + 3 : width;
}

/* Prints harmless text below a row, indented. It wraps between words into at most `more` further
 * lines, and is cut in the last. Returns how many further lines it took. */
static uint32_t print_detail(FILE *out, const char *text, uint32_t columns, uint32_t more)
{
    const uint32_t room = columns - (uint32_t)strlen(INDENT);
    char part[LINE_BYTES];
    uint32_t taken = 0;
    for (; taken < more && measure_columns(text) > room; taken++) {
        (void)text_columns(text, room, part, sizeof part);
        const char *blank = strrchr(part, ' ');
        size_t length = blank ? (size_t)(blank - part) : strlen(part);
        fprintf(out, INDENT "%.*s\n", (int)length, part);
        text += strnlen(text, length);
        text += strspn(text, " ");
    }
    fputs(INDENT, out);
    print_cut(out, text, room);
    fputc('\n', out);
    return taken;
}

static void fill_cells(const json_t *row, struct cells *cells)
{
    static const char *const words[] = {"yes", "NO", "?", "differs"};
    const json_t *upgrade = json_object_get(row, "upgrade");
    const char *host = strstr(in_text(row, "url"), "://");
    const char *const texts[COLUMN_COUNT] = {
        [STATE] = name_state(row),
        [NODE] = get_text_or(row, "moniker", host ? host + strlen("://") : ""),
        [CHAIN] = get_text_or(row, "chain_id", "-"),
        [VERSION] = get_text_or(row, "version", "-"),
        [UPGRADE] = get_text_or(upgrade, "name", get_text_or(row, "proposed", "-")),
        [WHEN] = *in_text(row, "proposed") ? "in its vote" : "-",
        [READY] = upgrade ? name_readiness(row, words) : "-"};
    for (int c = 0; c < COLUMN_COUNT; c++)
        text_fit(cells->text[c], CELL_BYTES, "%s", texts[c]);
    if (in_bool(row, "on_trial"))
        text_fit(cells->text[VERSION], CELL_BYTES, "%s (trial)", texts[VERSION]);
    if (upgrade)
        describe_due_time(row, cells->text[WHEN]);
}

static void widen_columns(const struct cells *cells, uint32_t widths[COLUMN_COUNT])
{
    for (int c = 0; c < COLUMN_COUNT; c++)
        if (measure_columns(cells->text[c]) > widths[c])
            widths[c] = measure_columns(cells->text[c]);
}

/* Narrows the widest of the columns with names until the table fits, or all are at their least. */
static void narrow_columns(uint32_t widths[COLUMN_COUNT], uint32_t columns)
{
    uint32_t total = widths[STATE];
    for (int c = NODE; c < COLUMN_COUNT && widths[c] > 0; c++)
        total += GAP + widths[c];
    for (; total > columns; total--) {
        int widest = NODE;
        for (int c = NODE; c <= UPGRADE; c++)
            widest = widths[c] >= widths[widest] ? c : widest;
        if (widths[widest] <= CELL_COLUMNS_MIN)
            return;
        widths[widest]--;
    }
}

/* Prints a line of the table. Columns without a width, or for which a very narrow terminal has no
 * room, are left out. */
static void print_cells(FILE *out, const struct cells *cells, const uint32_t widths[COLUMN_COUNT],
                        uint32_t columns)
{
    uint32_t start = 0, written = 0;
    for (int c = 0; c < COLUMN_COUNT && widths[c] > 0 && start + widths[c] <= columns; c++) {
        fprintf(out, "%*s", (int)(start - written), "");
        written = start + print_cut(out, cells->text[c], widths[c]);
        start += widths[c] + GAP;
    }
    fputc('\n', out);
}

/* Returns the line about the remedy of the row's problem, or else of its checklist's first task,
 * if that fits below the row. Otherwise returns "". */
static const char *find_fitting_remedy(const json_t *row, uint32_t columns, char line[LINE_BYTES])
{
    const char *remedy =
        find_problem(row) || is_difference_worst(row)
            ? get_leading_remedy(row)
            : in_text(checklist_find_task(json_object_get(row, CHECKLIST_KEY)), "command");
    return describe_remedy(remedy, columns > strlen(INDENT) ? columns - strlen(INDENT) : 0, line);
}

/* Returns whether the table's cells do not tell the row's state, as they do for a node that simply
 * works. */
static bool needs_sentence(const json_t *row)
{
    const json_t *verdict = get_verdict(row);
    return get_level(row) > MESSAGE_INFO || *in_text(verdict, "work") ||
           in_bool(verdict, "refused") || (verdict && strcmp(get_agents_word(row), "OK") != 0);
}

/* Prints a text below a row if lines are left, and takes those that it needs. */
static void print_if_room(FILE *out, const char *text, uint32_t columns, uint32_t *spare_lines)
{
    char shown[LINE_BYTES];
    if (*text && *spare_lines > 0)
        *spare_lines -=
            1 + print_detail(out, text_shown(text, shown, sizeof shown), columns, *spare_lines - 1);
}

/* Prints the lines below a row. Its sentence and its command have one each for certain. */
static void print_details(FILE *out, const json_t *row, uint32_t columns, uint32_t *spare_lines)
{
    char line[LINE_BYTES], shown[LINE_BYTES];
    const json_t *difference;
    if (needs_sentence(row))
        *spare_lines -= print_detail(out, text_shown(describe_lead(row, line), shown, sizeof shown),
                                     columns, *spare_lines);
    print_if_room(out, summarize_checklist(row, line), columns, spare_lines);
    if (*find_fitting_remedy(row, columns, line))
        (void)print_detail(out, line, columns, 0);
    if (is_difference_worst(row))
        print_if_room(out, describe_agents_verdict(row, line), columns, spare_lines);
    print_if_room(out, describe_refusal(row, line), columns, spare_lines);
    for (size_t i = is_difference_worst(row); (difference = get_difference(row, i)) != NULL; i++)
        print_if_room(out, describe_difference(difference, line), columns, spare_lines);
}

/* Returns how many rows fit into `lines`, with one line for each problem, and takes theirs from
 * it. */
static size_t count_fitting_rows(const json_t *rows, uint32_t columns, uint32_t *lines)
{
    char line[LINE_BYTES];
    size_t count = 0;
    for (; count < json_array_size(rows); count++) {
        const json_t *row = json_array_get(rows, count);
        uint32_t needed = needs_sentence(row) ? 2 : 1;
        needed += *find_fitting_remedy(row, columns, line) ? 1 : 0;
        if (needed > *lines)
            break;
        *lines -= needed;
    }
    return count;
}

/* Prints "TITLE: 2 not ready, 1 critical, 997 well" for the rows from `first` on. */
static void print_tally(FILE *out, const char *title, const json_t *rows, size_t first,
                        uint32_t columns)
{
    static const char *const words[] = {"not ready",      "critical", "with an error",
                                        "with a warning", "well",     "asked"};
    enum { UNREADY, WELL = 4, ASKED, KIND_COUNT };
    size_t counts[KIND_COUNT] = {0};
    char line[CELL_BYTES];
    for (size_t i = first; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        counts[UNREADY] += watch_row_is_unready(row);
        counts[json_object_get(row, "answers") ? WELL - (int)get_level(row) : ASKED]++;
    }
    int used = snprintf(line, sizeof line, "%zu %s:", json_array_size(rows) - first, title);
    for (int kind = 0, listed = 0; kind < KIND_COUNT; kind++)
        if (counts[kind] > 0)
            used += snprintf(line + used, sizeof line - (size_t)used, "%s %zu %s",
                             listed++ ? "," : "", counts[kind], words[kind]);
    print_cut(out, line, columns);
    fputc('\n', out);
}

void watch_print_screen(const json_t *rows, uint32_t columns, uint32_t lines, FILE *out)
{
    static const struct cells headings = {
        {"VERDICT ", "NODE", "CHAIN", "VERSION", "UPGRADE", "WHEN", "READY"}};
    const uint32_t other_lines = 3; /* two tallies and the headings */
    uint32_t spare_lines = lines - other_lines;
    size_t count = count_fitting_rows(rows, columns, &spare_lines);
    bool has_upgrade = false;
    uint32_t widths[COLUMN_COUNT] = {0};
    struct cells cells;
    widen_columns(&headings, widths);
    for (size_t i = 0; i < count; i++) {
        fill_cells(json_array_get(rows, i), &cells);
        widen_columns(&cells, widths);
        has_upgrade |= json_object_get(json_array_get(rows, i), "upgrade") ||
                       json_object_get(json_array_get(rows, i), "proposed");
    }
    if (!has_upgrade)
        widths[UPGRADE] = widths[WHEN] = widths[READY] = 0;
    narrow_columns(widths, columns);
    print_tally(out, json_array_size(rows) == 1 ? "agent" : "agents", rows, 0, columns);
    print_cells(out, &headings, widths, columns);
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(rows, i);
        fill_cells(row, &cells);
        print_cells(out, &cells, widths, columns);
        print_details(out, row, columns, &spare_lines);
    }
    if (count < json_array_size(rows))
        print_tally(out, "more, which `| less` shows", rows, count, columns);
}
