/* Chooses and rewords the lines of the agent's log that tell a story (explain_story.h). */
#include "node/command/explain_story.h"

#include <ctype.h>
#include <string.h>

#include "node/command/control.h"
#include "node/command/once.h"
#include "node/command/status_page.h"
#include "node/state/request_line.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define STEPS_FIRST 12 /* of a long story, these are told, */
#define STEPS_LAST 12  /* and these */
#define DAY_CHARS 10   /* "2026-11-21" */
#define COUNT_OF(list) (sizeof(list) / sizeof *(list))

static const char *get_line(const json_t *said, size_t index)
{
    return in_text(json_array_get(said, index), "text");
}

/* Returns the upgrade's name, up to a blank or a colon, if the line says that its halt has come.
 * Otherwise it returns NULL. */
static const char *find_halted_upgrade(const char *line)
{
    static const char at_height[] = " has come, and upgrade ";
    if (text_starts_with(line, "height ") && strstr(line, at_height))
        return strstr(line, at_height) + strlen(at_height);
    bool is_halt =
        text_starts_with(line, "upgrade ") && (strstr(line, ": the chain has halted for the") ||
                                               strstr(line, ": stopping the node, to install "));
    return is_halt ? line + strlen("upgrade ") : NULL;
}

/* Returns the index of the line with which the last story begins, or the number of lines if the log
 * has none. */
static size_t find_beginning(const json_t *said)
{
    for (size_t i = json_array_size(said); i-- > 0;)
        if (text_starts_with(get_line(said, i), REQUEST_LINE) ||
            find_halted_upgrade(get_line(said, i)))
            return i;
    return json_array_size(said);
}

/* Returns the line without a beginning like "block 12: " or "epoch 4: ". */
static const char *skip_position(const char *line)
{
    if (!text_starts_with(line, "block ") && !text_starts_with(line, "epoch "))
        return line;
    const char *end = line + strlen("block ") + strspn(line + strlen("block "), "0123456789");
    return text_starts_with(end, ": ") ? end + strlen(": ") : line;
}

/* Copies a line of an upgrade with the version that it means in place of "attempt N". */
static void name_attempts(const char *line, char text[ONCE_LINE_MAX])
{
    const char *at = strstr(line, "attempt ");
    const char *number = at ? at + strlen("attempt ") : "";
    if (isdigit((unsigned char)*number))
        text_fit(text, ONCE_LINE_MAX, "%.*s%s%s", (int)(at - line), line,
                 *number == '0' ? "the new version" : "the return to the old version",
                 number + strspn(number, "0123456789"));
    else
        text_fit(text, ONCE_LINE_MAX, "%s", line);
}

/* Writes a line of the log in the operator's words, or "" if the story does without it. */
static void reword_line(const json_t *entry, char text[ONCE_LINE_MAX])
{
    static const char *const wordings[][2] = {
        {"step done: ", ""}, /* the driver has said what it has done */
        {"step failed: ", ""},
        {"the operator's command: reboot", ""},
        {"the operator's command: pause", ""},
        {"joining the queue ", "waiting for a turn"},
        {"number ", "the turn has come"},
        {"it is this validator's turn", "the turn has come"},
        {"stopping the node, for about ", "stopping the node"},
        {"out of the set; ", "out of the set"},
        {"paused in block ", "paused"}};
    const char *line = skip_position(in_text(entry, "text"));
    const char *after_name = strstr(line, ": ");
    *text = '\0';
    if (strcmp(in_text(entry, "level"), "debug") == 0 || control_is_internal(line))
        return;
    if (text_starts_with(line, "http") && (control_is_routine(entry) || strstr(line, ": status: ")))
        return; /* a node that is stopped does not answer */
    for (size_t i = 0; i < COUNT_OF(wordings); i++)
        if (text_starts_with(line, wordings[i][0])) {
            text_fit(text, ONCE_LINE_MAX, "%s", wordings[i][1]);
            return;
        }
    if (text_starts_with(line, "current is ")) {
        text_fit(text, ONCE_LINE_MAX, "the version is %s", line + strlen("current is "));
        return;
    }
    bool is_of_upgrade = text_starts_with(line, "upgrade ") && after_name &&
                         strchr(line + strlen("upgrade "), ' ') == after_name + 1;
    if (is_of_upgrade)
        name_attempts(after_name + strlen(": "), text);
    else
        text_fit(text, ONCE_LINE_MAX, "%s", line);
}

/* Returns whether the line has the cause, or begins with it at a different time of the node's. */
static bool has_cause(const char *line, const char *cause)
{
    char front[ONCE_LINE_MAX];
    text_fit(front, sizeof front, "%.*s", (int)strlen(cause), line);
    return *cause && (strstr(line, cause) || text_gist(front) == text_gist(cause));
}

/* Returns the lines from `first` on as an array of {time, text, count}, reworded. A line that
 * repeats an earlier one with other numbers only counts, unless the node has changed its version
 * since. A line that quotes the `cause` is left out. */
static json_t *list_steps(const json_t *said, size_t first, const char *cause)
{
    json_t *steps = json_array();
    size_t since = 0;
    char text[ONCE_LINE_MAX];
    for (size_t i = first; i < json_array_size(said); i++) {
        const json_t *entry = json_array_get(said, i);
        size_t same = since;
        reword_line(entry, text);
        if (has_cause(text, cause))
            continue;
        while (same < json_array_size(steps) && text_gist(get_line(steps, same)) != text_gist(text))
            same++;
        json_t *step = json_array_get(steps, same);
        if (step) {
            json_set(step, "count", json_integer(in_number(step, "count") + 1));
        } else if (*text) {
            since = text_starts_with(text, "restoring ") ? json_array_size(steps) : since;
            json_array_append_new(steps,
                                  json_pack("{s:s, s:o, s:i}", "time", in_text(entry, "time"),
                                            "text", json_text(text), "count", 1));
        }
    }
    return steps;
}

/* Prints the steps with their times, and with their date if that is not the one of `day`. */
static void print_steps(struct once *once, const json_t *steps, const char *day)
{
    size_t count = json_array_size(steps);
    char clock[16], text[ONCE_LINE_MAX];
    for (size_t i = 0; i < count; i++) {
        if (i == STEPS_FIRST && count > STEPS_FIRST + STEPS_LAST + 1) {
            i = count - STEPS_LAST;
            once_print_fact(once, "", "(%zu more lines with --json)", i - STEPS_FIRST);
        }
        const json_t *step = json_array_get(steps, i);
        const char *line = in_text(step, "text");
        if (in_number(step, "count") > 1)
            line = text_fit(text, sizeof text, "%s (and %d more like it)", line,
                            (int)in_number(step, "count") - 1);
        if (strncmp(in_text(step, "time"), day, DAY_CHARS) != 0) {
            day = in_text(step, "time");
            once_print_fact(once, "on", "%.*s", DAY_CHARS, day);
        }
        status_page_format_clock(in_text(step, "time"), clock);
        clock[strcspn(clock, " ")] = '\0';
        once_print_clauses(once, clock, line);
    }
}

/* Prints what the story is about, and when it began. */
static void print_request(struct once *once, const json_t *entry)
{
    const char *line = in_text(entry, "text"), *time = in_text(entry, "time");
    const char *upgrade = find_halted_upgrade(line);
    if (text_starts_with(line, REQUEST_LINE))
        once_print_quote(once, "asked", line + strlen(REQUEST_LINE));
    else if (upgrade)
        once_print_fact(once, "asked", "upgrade %.*s", (int)strcspn(upgrade, " :"), upgrade);
    else
        once_print_fact(once, "asked", "no turn or upgrade that the agent still remembers");
    if (entry)
        once_print_fact(once, "when", "%.10s %.8s UTC", time, strlen(time) > 11 ? time + 11 : "");
}

/* Returns whether a step or a version has failed from line `first` on. */
static bool has_failed_step(const json_t *said, size_t first)
{
    static const char *const openings[] = {"step failed: ", "restoring the previous version",
                                           "the restart has failed"};
    for (size_t i = first; i < json_array_size(said); i++)
        for (size_t k = 0; k < COUNT_OF(openings); k++)
            if (text_starts_with(get_line(said, i), openings[k]))
                return true;
    return false;
}

void explain_print_story(FILE *out, const json_t *answer)
{
    struct once once = {.out = out};
    const json_t *said = json_object_get(answer, "said");
    const char *failure = in_text(answer, "failure"), *state = in_text(answer, "state_sentence");
    const char *why = in_text(json_object_get(answer, "why"), "sentence");
    size_t first = find_beginning(said);
    bool is_upgrade = find_halted_upgrade(get_line(said, first)) != NULL;
    const char *day = in_text(json_array_get(said, first), "time");
    print_request(&once, json_array_get(said, first));
    first = first < json_array_size(said) ? first : 0;
    if (is_upgrade || !has_failed_step(said, first))
        failure = ""; /* it is that of an earlier turn */
    if (*failure) {
        once_print_fact(&once, "result", "the turn has failed");
        once_print_clauses(&once, "why", failure);
    }
    json_t *steps = list_steps(said, first, failure);
    once.tells_events = true;
    print_steps(&once, steps, day);
    once.tells_events = false;
    json_decref(steps);
    once_print_fact(&once, "now", "%s", state);
    once_print_clauses(&once, "", why);
}
