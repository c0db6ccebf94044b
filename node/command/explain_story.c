/* Chooses and rewords the lines of the agent's log that tell a story (explain_story.h). */
#include "node/command/explain_story.h"

#include <ctype.h>
#include <string.h>

#include "node/command/control.h"
#include "node/command/status_problems.h"
#include "node/command/status_page.h"
#include "node/state/request_line.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LINE_BYTES 2048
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

/* Returns the upgrade's name like find_halted_upgrade(), but also from the other lines that only an
 * upgrade's halt or its end brings. A line about its preparation gives NULL. */
static const char *find_running_upgrade(const char *line)
{
    static const char *const leads[] = {"its node is stuck in upgrade ",
                                        "the chain continues without this node after upgrade ",
                                        "the validators disagree after upgrade ",
                                        "this validator cannot vote after upgrade ",
                                        "this node is cut off after upgrade ",
                                        "the agent cannot tell why upgrade "};
    static const char *const sequels[] = {
        " has succeeded",  " has failed",           " does not work here",
        " is tried again", " waits for more",       " takes long",
        " is over for",    ": the node has halted", ": its binary was replaced",
        ": attempt ",      ": the upgrade is over"};
    for (size_t i = 0; i < COUNT_OF(leads); i++)
        if (text_starts_with(line, leads[i]))
            return line + strlen(leads[i]);
    if (!text_starts_with(line, "upgrade "))
        return find_halted_upgrade(line);
    const char *name = line + strlen("upgrade ");
    for (size_t i = 0; i < COUNT_OF(sequels); i++)
        if (text_starts_with(name + strcspn(name, " :"), sequels[i]))
            return name;
    return find_halted_upgrade(line);
}

static bool is_same_name(const char *one, const char *other)
{
    size_t length = strcspn(one, " :");
    return length == strcspn(other, " :") && memcmp(one, other, length) == 0;
}

struct story {
    size_t first;          /* index of its first line */
    const json_t *opening; /* that line; NULL if the log begins in its middle, or has no story */
    const char *upgrade;   /* its name, up to a blank or a colon; NULL: it is no upgrade */
};

/* Finds the last story. It begins with a request, with a halt, or else with the first sign of an
 * upgrade that is running. A later sign returns to the story of that upgrade. */
static struct story find_last_story(const json_t *said)
{
    struct story last = {0}, of_upgrade = {0};
    for (size_t i = 0; i < json_array_size(said); i++) {
        const char *line = get_line(said, i), *name = find_running_upgrade(line);
        const struct story here = {i, json_array_get(said, i), name};
        if (text_starts_with(line, REQUEST_LINE))
            last = here;
        else if (find_halted_upgrade(line))
            last = of_upgrade = here;
        else if (name && of_upgrade.upgrade && is_same_name(name, of_upgrade.upgrade))
            last = of_upgrade;
        else if (name)
            last = of_upgrade =
                last.opening || last.upgrade ? here : (struct story){.upgrade = name};
    }
    return last;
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
static void name_attempts(const char *line, char text[LINE_BYTES])
{
    const char *at = strstr(line, "attempt ");
    const char *number = at ? at + strlen("attempt ") : "";
    if (isdigit((unsigned char)*number))
        text_fit(text, LINE_BYTES, "%.*s%s%s", (int)(at - line), line,
                 *number == '0' ? "the new version" : "the return to the old version",
                 number + strspn(number, "0123456789"));
    else
        text_fit(text, LINE_BYTES, "%s", line);
}

/* Writes a line of the log in the operator's words, or "" if the story does without it. */
static void reword_line(const json_t *entry, char text[LINE_BYTES])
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
            text_fit(text, LINE_BYTES, "%s", wordings[i][1]);
            return;
        }
    if (text_starts_with(line, "current is ")) {
        text_fit(text, LINE_BYTES, "the version is %s", line + strlen("current is "));
        return;
    }
    bool is_of_upgrade = text_starts_with(line, "upgrade ") && after_name &&
                         strchr(line + strlen("upgrade "), ' ') == after_name + 1;
    if (is_of_upgrade)
        name_attempts(after_name + strlen(": "), text);
    else
        text_fit(text, LINE_BYTES, "%s", line);
}

/* Returns whether the line has the cause, or begins with it at a different time of the node's. */
static bool has_cause(const char *line, const char *cause)
{
    char front[LINE_BYTES];
    text_fit(front, sizeof front, "%.*s", (int)strlen(cause), line);
    return *cause && (strstr(line, cause) || text_gist(front) == text_gist(cause));
}

/* Returns the next word that can be the name of a version, like "v2-rc" or "0.50.9", or the end of
 * the text. A count, a duration or a time is none. */
static const char *find_version_name(const char *at)
{
    for (size_t length; *at; at += length + strspn(at + length, " ")) {
        length = strcspn(at, " ");
        size_t dots = 0;
        for (size_t i = 0; i < length; i++)
            dots += at[i] == '.';
        if (strcspn(at, "0123456789") < length && (isalpha((unsigned char)*at) || dots > 1))
            break;
    }
    return at;
}

/* Returns whether the lines differ only in numbers, and not in the name of a version. */
static bool is_alike(const char *one, const char *other)
{
    if (text_gist(one) != text_gist(other))
        return false;
    for (;; one += strcspn(one, " "), other += strcspn(other, " ")) {
        one = find_version_name(one);
        other = find_version_name(other);
        if (!*one || !*other || !is_same_name(one, other))
            return !*one && !*other;
    }
}

/* Returns the lines from `first` on as an array of {time, text, count}, reworded. A line that
 * repeats an earlier one with other numbers only counts, unless the node has changed its version
 * since. A line that quotes the `cause` is left out. */
static json_t *list_steps(const json_t *said, size_t first, const char *cause)
{
    json_t *steps = json_array();
    size_t since = 0;
    char text[LINE_BYTES];
    for (size_t i = first; i < json_array_size(said); i++) {
        const json_t *entry = json_array_get(said, i);
        size_t same = since;
        reword_line(entry, text);
        if (has_cause(text, cause))
            continue;
        while (same < json_array_size(steps) && !is_alike(get_line(steps, same), text))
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
static void print_steps(FILE *out, const json_t *steps, const char *day)
{
    size_t count = json_array_size(steps);
    char clock[16], text[LINE_BYTES];
    for (size_t i = 0; i < count; i++) {
        if (i == STEPS_FIRST && count > STEPS_FIRST + STEPS_LAST + 1) {
            i = count - STEPS_LAST;
            status_print_line(out, "", "(%zu more lines with --json)", i - STEPS_FIRST);
        }
        const json_t *step = json_array_get(steps, i);
        const char *line = in_text(step, "text");
        if (in_number(step, "count") > 1)
            line = text_fit(text, sizeof text, "%s (and %d more like it)", line,
                            (int)in_number(step, "count") - 1);
        if (strncmp(in_text(step, "time"), day, DAY_CHARS) != 0) {
            day = in_text(step, "time");
            status_print_line(out, "on", "%.*s", DAY_CHARS, day);
        }
        status_page_format_clock(in_text(step, "time"), clock);
        clock[strcspn(clock, " ")] = '\0';
        status_print_line(out, clock, "%s", line);
    }
}

/* Prints what the story is about, and when it began. */
static void print_request(FILE *out, struct story story)
{
    const char *line = in_text(story.opening, "text"), *time = in_text(story.opening, "time");
    const char *upgrade = story.upgrade;
    if (text_starts_with(line, REQUEST_LINE))
        status_print_line(out, "asked", "%s", line + strlen(REQUEST_LINE));
    else if (upgrade)
        status_print_line(out, "asked", "upgrade %.*s", (int)strcspn(upgrade, " :"), upgrade);
    else
        status_print_line(out, "asked", "no turn or upgrade that the agent still remembers");
    if (story.opening)
        status_print_line(out, "when", "%.10s %.8s UTC", time, strlen(time) > 11 ? time + 11 : "");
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

/* Returns how a story has ended, or NULL if the log does not show its end. A turn that was
 * cancelled, or had a failure on its way, is only "over". */
static const char *describe_result(const json_t *said, struct story story)
{
    bool is_rollback = text_starts_with(in_text(story.opening, "text"), REQUEST_LINE "a rollback");
    const char *done = is_rollback ? "the rollback is done" : "the turn is done";
    bool is_smooth = true;
    for (size_t i = story.first; i < json_array_size(said); i++) {
        const char *line = skip_position(get_line(said, i)), *name = find_running_upgrade(line);
        const char *rest = name && story.upgrade && is_same_name(name, story.upgrade)
                               ? name + strcspn(name, " :")
                               : "";
        if (text_starts_with(rest, " has succeeded"))
            return "the upgrade has succeeded";
        if (text_starts_with(rest, ": the upgrade is over"))
            return strstr(rest, "attempt 0") ? "the upgrade has succeeded"
                                             : "the upgrade has failed, and the old version runs";
        is_smooth &= !text_starts_with(line, "the operator's command: cancel") &&
                     !text_starts_with(line, "step failed: ") &&
                     (is_rollback || !text_starts_with(line, "restoring the previous version"));
        if (story.opening && !story.upgrade && text_starts_with(line, "done, "))
            return is_smooth ? done : "the turn is over";
    }
    return NULL;
}

void explain_print_story(FILE *out, const json_t *answer)
{
    const json_t *said = json_object_get(answer, "said");
    const char *failure = in_text(answer, "failure"), *state = in_text(answer, "state_sentence");
    const char *why = in_text(json_object_get(answer, "why"), "sentence");
    const struct story story = find_last_story(said);
    const char *day = in_text(story.opening, "time"), *result = describe_result(said, story);
    print_request(out, story);
    if (story.upgrade || !has_failed_step(said, story.first))
        failure = ""; /* it is that of an earlier turn */
    if (*failure) {
        status_print_line(out, "result", "the turn has failed");
        status_print_line(out, "why", "%s", failure);
    } else if (result) {
        status_print_line(out, "result", "%s", result);
    }
    json_t *steps = list_steps(said, story.first, failure);
    print_steps(out, steps, day);
    json_decref(steps);
    status_print_line(out, "now", "%s", state);
    status_print_line(out, "", "%s", why);
}
