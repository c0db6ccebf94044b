/* Chooses and prints the events that tell the last story (explain_story.h). */
#include "node/command/explain_story.h"

#include <string.h>

#include "node/base/json_value.h"
#include "node/command/status_problems.h"
#include "node/events/events.h"

#define LINES_FIRST 16 /* of a long story, these are printed, */
#define LINES_LAST 12  /* and these */
#define STORY_MAX 1000 /* events */
#define DAY_CHARS 10   /* "2027-01-31" */

/* --- finding it --- */

struct search {
    int64_t begun;   /* the latest work with a step, or with a result after it began */
    int64_t waiting; /* a later one that has neither begun nor ended; 0: none */
    int64_t dropped; /* the latest one that has ended before it began */
    int64_t sequel;  /* the latest restart that has only completed an upgrade */
    int64_t chosen;
    json_t *story;
    bool has_result;
};

static bool is_of_type(const json_t *event, const char *type)
{
    return events_has_text(event, "type", type);
}

/* Returns whether the event begins a restart that a plan has needed, and that no request precedes.
 * KIRA's upgrade ends with one, which must not take its place as the last story. */
static bool begins_sequel(const struct search *search, const json_t *event, int64_t work)
{
    return is_of_type(event, "step") && events_has_text(event, "kind", "restart") &&
           events_has_text(event, "asked_by", "plan") && search->begun != 0 &&
           work != search->begun && work != search->waiting;
}

static void weigh_event(void *owner, json_t *event)
{
    struct search *search = owner;
    int64_t work = in_number(event, "work");
    if (begins_sequel(search, event, work))
        search->sequel = work;
    if (work == 0 || work == search->sequel)
        return;
    if (is_of_type(event, "request")) {
        if (work != search->begun)
            search->waiting = work;
        return;
    }
    if (is_of_type(event, "result") && !json_object_get(event, "began"))
        search->dropped = work;
    else
        search->begun = work;
    if (work == search->waiting)
        search->waiting = 0;
}

static void collect_event(void *owner, json_t *event)
{
    struct search *search = owner;
    bool is_own = in_number(event, "work") == search->chosen;
    bool has_begun = json_array_size(search->story) > 0;
    bool is_about_request = is_of_type(event, "request") || is_of_type(event, "result");
    bool is_wanted = !search->has_result || is_about_request;
    if (is_own || (has_begun && is_wanted && json_array_size(search->story) < STORY_MAX))
        json_array_append(search->story, event);
    if (is_own)
        search->has_result = is_of_type(event, "result");
}

static void read_events(const char *dir, const json_t *unwritten,
                        void (*take)(void *owner, json_t *event), struct search *search,
                        struct fault *fault)
{
    uint64_t skipped = 0;
    if (events_read(dir, take, search, &skipped, fault))
        fault->text[0] = '\0';
    for (size_t i = 0; i < json_array_size(unwritten); i++)
        take(search, json_array_get(unwritten, i));
}

json_t *explain_find_story(const char *dir, const json_t *unwritten, struct fault *fault)
{
    struct search search = {.story = json_array()};
    read_events(dir, unwritten, weigh_event, &search, fault);
    search.chosen = search.waiting != 0 ? search.waiting : search.begun;
    if (search.chosen == 0)
        search.chosen = search.dropped;
    if (search.chosen != 0)
        read_events(dir, unwritten, collect_event, &search, fault);
    return search.story;
}

/* --- printing it --- */

/* Returns the result of the story's own work, unless that work has continued since; or NULL. */
static const json_t *find_result(const json_t *story)
{
    const int64_t work = in_number(json_array_get(story, 0), "work");
    for (size_t i = json_array_size(story); i-- > 0;) {
        const json_t *event = json_array_get(story, i);
        if (in_number(event, "work") == work && !is_of_type(event, "request"))
            return is_of_type(event, "result") ? event : NULL;
    }
    return NULL;
}

static void print_request(FILE *out, const json_t *first, const json_t *result)
{
    const json_t *asked = result ? result : first;
    const char *time = in_text(first, "time");
    status_print_line(out, "asked", "%s", events_describe_work(asked).text);
    status_print_line(out, "by", "%s", events_describe_caller(asked).text);
    status_print_line(out, "reason", "%s", in_text(asked, "reason"));
    status_print_line(out, "when", "%.10s %.8s UTC", time, time + DAY_CHARS + 1);
}

static void print_version(FILE *out, const char *label, const json_t *result, const char *key)
{
    status_print_line(out, label, "%s",
                      events_describe_version(json_object_get(result, key), true).text);
}

static void print_result(FILE *out, const json_t *result)
{
    bool has_begun = json_object_get(result, "began") != NULL;
    status_print_line(out, "result", "the %s %s%s%s", in_text(result, "kind"),
                      events_describe_outcome(result), has_begun ? ": " : "",
                      has_begun ? events_describe_cost(result).text : "");
    status_print_line(out, "why", "%s", events_get_quote(result));
    if (!json_equal(json_object_get(result, "from"), json_object_get(result, "to")))
        print_version(out, "before", result, "from");
    print_version(out, "tried", result, "tried");
    print_version(out, "after", result, "to");
    status_print_line(out, "backup", "%s", in_text(result, "backup"));
}

/* Prints an event after its time, and after its date if that differs from *day. A problem's quote
 * is left to `status` and `history`, and the result's is printed already. */
static void print_event(FILE *out, const json_t *event, const json_t *result, const char **day)
{
    const char *time = in_text(event, "time"), *quote = events_get_quote(event);
    char clock[sizeof "00:00:00"];
    if (strncmp(time, *day, DAY_CHARS) != 0)
        status_print_line(out, "on", "%.*s", DAY_CHARS, time);
    *day = time;
    (void)snprintf(clock, sizeof clock, "%.8s", time + DAY_CHARS + 1);
    if (is_of_type(event, "problem") || strcmp(quote, events_get_quote(result)) == 0)
        quote = "";
    status_print_line(out, clock, "%s%s%s", events_describe(event).text, *quote ? ": " : "", quote);
}

void explain_print_story(FILE *out, const json_t *story)
{
    const json_t *first = json_array_get(story, 0), *result = find_result(story);
    const char *day = in_text(first, "time");
    const size_t count = json_array_size(story);
    if (!first) {
        status_print_line(out, "asked", "no turn or upgrade is recorded");
        return;
    }
    print_request(out, first, result);
    if (result)
        print_result(out, result);
    for (size_t i = is_of_type(first, "request"); i < count; i++) {
        if (i == LINES_FIRST && count > LINES_FIRST + LINES_LAST + 1) {
            i = count - LINES_LAST;
            status_print_line(out, "", "(%zu more in `stagger history`)", i - LINES_FIRST);
        }
        if (json_array_get(story, i) != result)
            print_event(out, json_array_get(story, i), result, &day);
    }
}
