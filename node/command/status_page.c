#include "node/command/status_page.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "node/command/control.h"
#include "node/feed/turns.h"

#define LINE_MAX_BYTES 1024
#define LABEL_COLUMNS 11
#define NAMED_MAX 12  /* validators of a list that are named; the others are counted */
#define ROWS_MAX 3    /* that a line may take in a window, */
#define ROWS_FIRST 10 /* and each of the first ones, which say what happens and why: whole */
#define LINES_FIRST 6

__attribute__((format(printf, 3, 4))) static void line(FILE *out, const char *label,
                                                       const char *format, ...)
{
    char text[LINE_MAX_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    print_line(out, "%-10s %s", label, text);
}

static void line_if(FILE *out, const char *label, const json_t *object, const char *key)
{
    if (*in_text(object, key))
        line(out, label, "%s", in_text(object, key));
}

static const char *name_of(const json_t *validator, char text[16])
{
    const char *moniker = in_text(validator, "moniker");
    snprintf(text, 16, "%.8s", in_text(validator, "address"));
    return *moniker ? moniker : text;
}

const char *status_clock(const char *time, char text[16])
{
    snprintf(text, 16, "%.8s", strlen(time) > 19 ? time + 11 : "");
    return text;
}

static bool is_reason(const json_t *s, const char *code)
{
    return strcmp(in_text(json_object_get(s, "why"), "code"), code) == 0;
}

static bool is_wanted(const json_t *s)
{
    const char *errand = in_text(s, "errand");
    return *errand && strcmp(errand, "none") != 0;
}

/* --- what to know first --- */

/* Of what only goes as planned the sentence is enough. */
static void print_concern(FILE *out, const json_t *concern, bool first)
{
    const char *level = in_text(concern, "level");
    bool planned = strcmp(level, "info") == 0;
    char clock[16];
    line(out, planned ? "note" : level, "%s%s%s",
         planned ? "" : status_clock(in_text(concern, "since"), clock), planned ? "" : " ",
         in_text(concern, "text"));
    if (first && !planned)
        line_if(out, "to type", concern, "remedy");
}

static void print_concerns(FILE *out, const json_t *s)
{
    const json_t *list = json_object_get(s, "concerns"), *past = json_object_get(s, "past");
    char clock[16];
    for (size_t i = 0; i < json_array_size(list); i++)
        print_concern(out, json_array_get(list, i), i == 0);
    for (size_t i = 0; i < json_array_size(past); i++) {
        const json_t *ended = json_array_get(past, i);
        line(out, "over", "%s %s: %s", status_clock(in_text(ended, "ended"), clock),
             in_text(ended, "headline"), in_text(ended, "text"));
    }
}

/* A concern has said it. */
static bool is_said(const json_t *s, const char *text)
{
    const json_t *list = json_object_get(s, "concerns");
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strstr(in_text(json_array_get(list, i), "text"), text))
            return true;
    return false;
}

/* --- what happens, and why --- */

static void print_place(FILE *out, const json_t *s)
{
    const json_t *draw = json_object_get(s, "draw");
    int64_t place = in_number(s, "place");
    if (place > 0 && json_is_object(draw) &&
        !json_object_get(s, "open_draw")) /* of the open draw the reason has it */
        line(out, "place", "%" PRId64 " of %" PRId64 " in the queue%s", place,
             in_number(draw, "candidates"), in_bool(s, "permit") ? ", with a permit" : "");
}

static void print_self(FILE *out, const json_t *s)
{
    const char *errand = in_text(s, "errand"), *state = in_text(s, "state");
    bool wanted = is_wanted(s);
    const json_t *why = json_object_get(s, "why");
    if (*in_text(s, "address"))
        line(out, "validator", "%s (%.8s) on %s", in_text(s, "moniker"), in_text(s, "address"),
             in_text(s, "chain_id"));
    print_concerns(out, s);
    line(out, "state", "%s%s%s%s%s%s", state, *state ? ": " : "", in_text(s, "state_sentence"),
         wanted ? " [" : "", wanted ? errand : "", wanted ? "]" : "");
    line_if(out, "reason", s, "operator_reason");
    if (json_is_object(why) && !is_said(s, in_text(why, "sentence")))
        line(out, "why", "%s [%s]", in_text(why, "sentence"), in_text(why, "code"));
    print_place(out, s);
    print_estimate(out, "when       ", s);
}

/* --- how things were left --- */

static void print_marks(FILE *out, const json_t *s)
{
    const json_t *journal = json_object_get(s, "journal");
    if (in_bool(s, "held") && !is_reason(s, "hold"))
        line(out, "hold", "turns are on hold until `stagger unhold`");
    if (!in_bool(s, "gave_up"))
        line_if(out, "failed", s, "failure");
    if (in_bool(s, "forced"))
        line(out, "forced", "this turn was taken without a permit");
    line_if(out, "journal", journal, "text");
    if (in_bool(journal, "gap"))
        line(out, "journal", "the disk was full: events until the next start are not saved");
}

/* --- the chain --- */

static void print_names(FILE *out, const char *label, const json_t *list, int64_t count,
                        void (*say)(const json_t *validator, char *text, size_t size))
{
    char text[LINE_MAX_BYTES] = "";
    size_t used = 0, shown = 0;
    for (; shown < json_array_size(list) && shown < NAMED_MAX; shown++) {
        char one[160];
        say(json_array_get(list, shown), one, sizeof one);
        if (used + strlen(one) + 40 > sizeof text)
            break;
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", shown ? ", " : "", one);
    }
    if (count > (int64_t)shown)
        snprintf(text + used, sizeof text - used, " and %" PRId64 " more", count - (int64_t)shown);
    line(out, label, "%s", count > 0 ? text : "nobody");
}

static void say_permit(const json_t *v, char *text, size_t size)
{
    char address[16];
    snprintf(text, size, "%s%s%s", name_of(v, address), in_bool(v, "me") ? " (this validator)" : "",
             in_bool(v, "used") ? " (paused)" : "");
}

/* What the draw still counts of a turn that was called off. */
static void say_unwanted(const json_t *v, char *text, size_t size)
{
    char address[16];
    if (in_bool(v, "me") && !in_bool(v, "used"))
        snprintf(text, size, "%s (this validator, which needs none)", name_of(v, address));
    else
        say_permit(v, text, size);
}

static void say_down(const json_t *v, char *text, size_t size)
{
    char address[16], clock[16], since[48] = "";
    if (json_is_integer(json_object_get(v, "since")))
        snprintf(since, sizeof since, " since block %" PRId64 "%s%s", in_number(v, "since"),
                 *in_text(v, "since_time") ? " " : "",
                 status_clock(in_text(v, "since_time"), clock));
    snprintf(text, size, "%s%s %s%s%s", name_of(v, address),
             in_bool(v, "me") ? " (this validator)" : "", in_text(v, "why"), since,
             in_bool(v, "turn") ? " on a turn" : "");
}

static void print_draw(FILE *out, const json_t *d, bool wanted)
{
    if (!json_is_object(d)) {
        line(out, "draw", "none yet");
        return;
    }
    line(out, "draw",
         "epoch %" PRId64 " (blocks %" PRId64 " to %" PRId64 "): budget %" PRId64 ", floor %" PRId64
         ", reserve %" PRId64 "; %" PRId64 " in the queue, %" PRId64 " with a permit%s%s",
         in_number(d, "epoch"), in_number(d, "boundary") + 1, in_number(d, "next_boundary"),
         in_number(d, "budget"), in_number(d, "floor"), in_number(d, "reserve"),
         in_number(d, "candidates"), in_number(d, "permit_count"),
         in_bool(d, "by_power") ? "; in voting power" : "",
         in_bool(d, "complete") ? "" : "; NOT COMPLETE: blocks are missing");
    if (in_number(d, "permit_count") > 0)
        print_names(out, "turn of", json_object_get(d, "permits"), in_number(d, "permit_count"),
                    wanted ? say_permit : say_unwanted);
}

static void print_upgrade(FILE *out, const json_t *s)
{
    const json_t *plan = json_object_get(s, "plan"), *upgrade = json_object_get(s, "upgrade");
    const char *time = in_text(plan, "upgrade_time"); /* such texts stand in the order of time */
    const char *behind = strstr(in_text(upgrade, "text"), ": ");
    if (json_is_object(upgrade) && !(behind && is_said(s, behind)))
        line(out, "upgrade", "%s", in_text(upgrade, "text"));
    else if (!json_is_object(upgrade) && json_is_object(plan))
        line(out, "upgrade", "pending%s%s; %s",
             !*time                                      ? ""
             : strcmp(time, in_text(s, "head_time")) > 0 ? ", at "
                                                         : ", due since ",
             time,
             in_bool(plan, "voted_yes")
                 ? "voted YES"
                 : "this validator has NOT voted YES and takes no turn until it has");
    line_if(out, "doubt", upgrade, "doubt");
}

static void print_chain(FILE *out, const json_t *s)
{
    char clock[16], pace[64] = "none since";
    bool still = in_bool(s, "still"); /* then nobody can be seen to have gone down since */
    if (!json_is_integer(json_object_get(s, "head")))
        return;
    if (!still)
        snprintf(pace, sizeof pace, "a block every %.1f s",
                 (double)in_number(s, "block_ms") / 1000);
    line(out, "chain",
         "block %" PRId64 " of %s, %s; %" PRId64 " of %" PRId64 " validators %s live%s",
         in_number(s, "head"), status_clock(in_text(s, "head_time"), clock), pace,
         in_number(s, "live"), in_number(s, "members"), still ? "were" : "are",
         in_bool(s, "in_set") ? "" : "; this validator is not in the set");
    if (!still || in_number(s, "down_count") > 0)
        print_names(out, "down", json_object_get(s, "down"), in_number(s, "down_count"), say_down);
    const json_t *open = json_object_get(s, "open_draw");
    char text[TURNS_OPEN_MAX];
    if (json_is_object(open))
        line(out, "draw", "%s", turns_open_line(open, text));
    else
        print_draw(out, open ? NULL : json_object_get(s, "draw"), is_wanted(s));
}

/* --- our node, the others --- */

static void print_runtime(FILE *out, const json_t *r, const json_t *node)
{
    char percent[16] = "";
    bool by_hand = strcmp(in_text(r, "driver"), "none") == 0;
    if (by_hand)
        line(out, "node", "run by hand (no runtime.driver)%s",
             in_bool(node, "answers") ? "; it answers" : "");
    else if (json_is_object(r))
        line(out, "node", "%s, %s%s%s%s%s", in_text(r, "driver"), in_text(r, "health"),
             *in_text(r, "installed") ? ", version " : "", in_text(r, "installed"),
             *in_text(r, "target") ? ", to install " : "", in_text(r, "target"));
    if (json_is_integer(json_object_get(r, "percent")))
        snprintf(percent, sizeof percent, " %" PRId64 " %%", in_number(r, "percent"));
    if (json_is_object(r) && strcmp(in_text(r, "step"), "none") != 0)
        line(out, "step", "%s%s%s%s, attempt %" PRId64, in_text(r, "step"), percent,
             *in_text(r, "text") ? ": " : "", in_text(r, "text"), in_number(r, "attempts") + 1);
    line_if(out, "rpc", node, "text");
}

static void print_trial(FILE *out, const json_t *trial)
{
    char budget[100] = "";
    if (!json_is_object(trial))
        return;
    if (json_is_integer(json_object_get(trial, "budget")))
        snprintf(budget, sizeof budget, "; %" PRId64 " blocks missed, of a budget of %" PRId64,
                 in_number(trial, "missed"), in_number(trial, "budget"));
    line(out, "trial", "%s is on trial: %s%s%s",
         *in_text(trial, "version") ? in_text(trial, "version") : "the new version",
         in_text(trial, "needs"), budget,
         in_bool(trial, "can_return")
             ? ""
             : "; after an upgrade's height the previous one does not return");
}

static void say_validator(const json_t *v, char *text, size_t size)
{
    char address[16];
    snprintf(text, size, "%s", name_of(v, address));
}

static void print_gossip(FILE *out, const json_t *g)
{
    const json_t *void_ones = json_object_get(g, "equivocators");
    const json_t *others = json_object_get(g, "other_charters");
    if (strcmp(in_text(g, "level"), "off") == 0) {
        line(out, "gossip", "off");
        return;
    }
    line(out, "gossip",
         "%s: connected to %" PRId64 ", news from %" PRId64 " of %" PRId64 " validators",
         in_text(g, "level"), in_number(g, "bound"), in_number(g, "heard"),
         in_number(g, "members"));
    if (json_array_size(void_ones) > 0)
        print_names(out, "conflicting", void_ones, (int64_t)json_array_size(void_ones),
                    say_validator);
    if (json_array_size(others) > 0)
        print_names(out, "charters", others, (int64_t)json_array_size(others), say_validator);
    if (strcmp(in_text(g, "double"), "void") == 0)
        line(out, "double",
             "a second agent uses this agent's gossip key: stop it, then create a new key");
}

void status_page(FILE *out, const json_t *status)
{
    print_self(out, status);
    print_marks(out, status);
    print_upgrade(out, status);
    print_chain(out, status);
    print_runtime(out, json_object_get(status, "runtime"), json_object_get(status, "node"));
    print_trial(out, json_object_get(status, "trial"));
    print_gossip(out, json_object_get(status, "gossip"));
}

/* --- in a window --- */

/* One line in at most so many rows; returns how many it took. */
static int print_wrapped(FILE *out, const char *text, int length, int columns, int rows)
{
    int shown = 0, row = 0;
    for (; row < rows && (row == 0 || shown < length); row++) {
        int indent = row ? LABEL_COLUMNS : 0, room = columns - indent, part = length - shown;
        bool cut = part > room && row + 1 == rows;
        if (cut)
            room -= 4;
        if (part > room)
            for (part = room; part > room / 2 && text[shown + part] != ' ';)
                part--;
        fprintf(out, "%*s%.*s%s\n", indent, "", part, text + shown, cut ? " ..." : "");
        shown += part;
        while (shown < length && text[shown] == ' ')
            shown++;
    }
    return row;
}

bool status_fit(FILE *out, const char *text, int columns, int rows)
{
    for (int count = 0; *text && rows > 0; count++) {
        int length = (int)strcspn(text, "\n"), most = count < LINES_FIRST ? ROWS_FIRST : ROWS_MAX;
        rows -= print_wrapped(out, text, length, columns, rows < most ? rows : most);
        text += length + (text[length] == '\n');
    }
    return *text == '\0';
}
