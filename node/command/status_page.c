/* Formats the agent's JSON status as the text of `stagger status`. */
#include "node/command/status_page.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "node/command/checklist_print.h"
#include "node/command/control.h"
#include "node/command/rollcall_print.h"
#include "node/command/status_verdict.h"
#include "node/feed/turns.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/checklist.h"

#define LINE_MAX_BYTES 2048
#define NAMED_MAX 12 /* validators of a list that are named; the others are counted */
#define MOMENT_MAX 32
#define DAY_CHARS 10 /* "2026-11-21" */

/* Prints a formatted line after a label in a column of fixed width. */
__attribute__((format(printf, 3, 4))) static void print_labeled_line(FILE *out, const char *label,
                                                                     const char *format, ...)
{
    char text[LINE_MAX_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    print_line(out, "%-10s %s", label, text);
}

/* Prints the string `object[key]` as a labeled line, unless it is empty. */
static void print_field_if_set(FILE *out, const char *label, const json_t *object, const char *key)
{
    if (*in_text(object, key))
        print_labeled_line(out, label, "%s", in_text(object, key));
}

/* Returns the validator's moniker, or else the start of its address, in `text`. */
static const char *get_validator_name(const json_t *validator, char text[16])
{
    const char *moniker = in_text(validator, "moniker");
    snprintf(text, 16, "%.8s", in_text(validator, "address"));
    return *moniker ? moniker : text;
}

const char *status_page_format_clock(const char *time, char text[16])
{
    bool is_known = strlen(time) > 19;
    snprintf(text, 16, "%.8s%s", is_known ? time + 11 : "", is_known ? " UTC" : "");
    return text;
}

/* Writes the time of day of a timestamp, after its date unless that is the day of the status. */
static const char *format_moment(const json_t *status_json, const char *time, char text[MOMENT_MAX])
{
    char clock[16];
    bool is_today = !*time || strncmp(time, in_text(status_json, "time"), DAY_CHARS) == 0;
    snprintf(text, MOMENT_MAX, "%.10s%s%s", is_today ? "" : time, is_today ? "" : " ",
             status_page_format_clock(time, clock));
    return text;
}

/* Returns the plain words for a value of the JSON, from pairs of value and words that end with
 * NULL. A value that is not among them stays as it is. */
static const char *translate_value(const char *value, const char *const *pairs)
{
    for (; *pairs; pairs += 2)
        if (strcmp(value, pairs[0]) == 0)
            return pairs[1];
    return value;
}

/* Returns whether the status gives `code` as the reason for the agent's state. */
static bool has_reason_code(const json_t *status_json, const char *code)
{
    return strcmp(in_text(json_object_get(status_json, "why"), "code"), code) == 0;
}

/* Returns whether the status shows a request for a turn, that is, for planned downtime. */
static bool is_turn_requested(const json_t *status_json)
{
    const char *errand = in_text(status_json, "errand");
    return *errand && strcmp(errand, "none") != 0;
}

/* Returns whether the status is that of a node that is not a validator. */
static bool is_follower(const json_t *status_json)
{
    return json_is_false(json_object_get(status_json, "validator"));
}

/* Returns whether the node is known not to run or not to answer. */
static bool is_node_down(const json_t *status_json)
{
    const json_t *node = json_object_get(status_json, "node");
    return *in_text(node, "down") || json_is_false(json_object_get(node, "answers")) ||
           strcmp(in_text(json_object_get(status_json, "runtime"), "health"), "down") == 0;
}

/* --- current and past problems --- */

static void print_verdict(FILE *out, const json_t *status_json)
{
    char verdict[LINE_MAX_BYTES];
    status_verdict_write(status_json, verdict, sizeof verdict);
    print_labeled_line(out, "verdict", "%s", verdict);
}

/* Prints one problem with its level and start time, and the command that fixes it if it is the
 * `first`. One of level info, an expected event, is printed as a note without either. */
static void print_concern(FILE *out, const json_t *status_json, const json_t *concern, bool first)
{
    const char *level = in_text(concern, "level");
    bool planned = strcmp(level, "info") == 0;
    char since[MOMENT_MAX];
    if (planned)
        print_labeled_line(out, "note", "%s", in_text(concern, "text"));
    else
        print_labeled_line(out, level, "since %s: %s",
                           format_moment(status_json, in_text(concern, "since"), since),
                           in_text(concern, "text"));
    if (first && !planned)
        print_field_if_set(out, "to type", concern, "remedy");
}

static void print_concerns(FILE *out, const json_t *status_json)
{
    const json_t *list = json_object_get(status_json, "concerns");
    for (size_t i = 0; i < json_array_size(list); i++)
        print_concern(out, status_json, json_array_get(list, i), i == 0);
}

static void print_past_concerns(FILE *out, const json_t *status_json)
{
    const json_t *past = json_object_get(status_json, "past");
    char moment[MOMENT_MAX];
    for (size_t i = 0; i < json_array_size(past); i++) {
        const json_t *ended = json_array_get(past, i);
        print_labeled_line(out, "over", "%s %s: %s",
                           format_moment(status_json, in_text(ended, "ended"), moment),
                           in_text(ended, "headline"), in_text(ended, "text"));
    }
}

/* Returns whether each clause of `part` is in the text, which can have them in a different
 * order. */
static bool has_all_clauses(const char *text, const char *part)
{
    char clause[LINE_MAX_BYTES];
    for (size_t length; *part; part += length + strspn(part + length, ":;. ")) {
        length = strcspn(part, ":;.");
        snprintf(clause, sizeof clause, "%.*s", (int)length, part);
        if (!strstr(text, clause))
            return false;
    }
    return true;
}

/* Returns whether the text is part of a current problem's text, and so has been printed already. */
static bool is_in_concerns(const json_t *status_json, const char *text)
{
    const json_t *list = json_object_get(status_json, "concerns");
    for (size_t i = 0; i < json_array_size(list); i++)
        if (has_all_clauses(in_text(json_array_get(list, i), "text"), text))
            return true;
    return false;
}

/* Returns whether a current problem is about this subject. */
static bool has_concern_about(const json_t *status_json, const char *about)
{
    const json_t *list = json_object_get(status_json, "concerns");
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcmp(in_text(json_array_get(list, i), "about"), about) == 0)
            return true;
    return false;
}

/* Prints `object[key]` as a labeled line, unless a problem or the reason for the state has said
 * it. */
static void print_field_once(FILE *out, const char *label, const json_t *status_json,
                             const json_t *object, const char *key)
{
    const char *text = in_text(object, key);
    if (!is_in_concerns(status_json, text) &&
        !strstr(in_text(json_object_get(status_json, "why"), "sentence"), text))
        print_labeled_line(out, label, "%s", text);
}

/* --- this validator's state and its reason --- */

/* Prints this validator's position in the queue for planned downtime, if it has one. It prints
 * nothing on an ordinary Cosmos SDK chain, where the reason for the state gives the position. */
static void print_queue_position(FILE *out, const json_t *status_json)
{
    const json_t *draw = json_object_get(status_json, "draw");
    int64_t place = in_number(status_json, "place");
    /* for an open draw it is in the reason */
    if (place > 0 && json_is_object(draw) && !json_object_get(status_json, "open_draw"))
        print_labeled_line(out, "place", "%" PRId64 " of %" PRId64 " in the queue%s", place,
                           in_number(draw, "candidates"),
                           in_bool(status_json, "permit") ? ", with a permit" : "");
}

/* Prints this validator's name, problems, state and its reason, queue position and estimated
 * wait. */
static void print_validator_state(FILE *out, const json_t *status_json)
{
    const char *purpose =
        strcmp(in_text(status_json, "errand"), "reboot") == 0 ? " (a restart)" : " (a maintenance)";
    const json_t *why = json_object_get(status_json, "why");
    if (is_follower(status_json))
        print_labeled_line(out, "role", "%s on %s is not a validator",
                           *in_text(status_json, "moniker") ? in_text(status_json, "moniker")
                                                            : "this node",
                           in_text(status_json, "chain_id"));
    else if (*in_text(status_json, "address"))
        print_labeled_line(out, "validator", "%s (%.8s) on %s", in_text(status_json, "moniker"),
                           in_text(status_json, "address"), in_text(status_json, "chain_id"));
    print_concerns(out, status_json);
    print_labeled_line(out, "state", "%s%s", in_text(status_json, "state_sentence"),
                       is_turn_requested(status_json) ? purpose : "");
    print_field_if_set(out, "reason", status_json, "operator_reason");
    if (json_is_object(why) && !is_in_concerns(status_json, in_text(why, "sentence")) &&
        strcmp(in_text(why, "sentence"), in_text(status_json, "state_sentence")) != 0)
        print_labeled_line(out, "why", "%s", in_text(why, "sentence"));
    print_queue_position(out, status_json);
    print_estimate(out, "when       ", status_json);
}

/* --- holds, failures and the journal --- */

/* Prints a line for each of these that applies: the operator has put planned downtime on hold, the
 * last one failed, the present one was forced, or the agent's journal cannot be written. */
static void print_holds_and_failures(FILE *out, const json_t *status_json)
{
    const json_t *journal = json_object_get(status_json, "journal");
    if (in_bool(status_json, "held") && !has_reason_code(status_json, "hold"))
        print_labeled_line(out, "hold", "turns are on hold until `stagger unhold`");
    if (in_bool(status_json, "failure_past"))
        print_labeled_line(out, "earlier", "a turn has failed, and was undone%s%s",
                           *in_text(status_json, "failure") ? ": " : "",
                           in_text(status_json, "failure"));
    if (!in_bool(status_json, "gave_up"))
        print_field_once(out, "failed", status_json, status_json, "failure");
    if (in_bool(status_json, "forced"))
        print_labeled_line(out, "forced", "the operator has forced this turn, without a wait");
    print_field_if_set(out, "journal", journal, "text");
    if (in_bool(journal, "gap"))
        print_labeled_line(out, "journal",
                           "the disk was full: events until the next start are not saved");
}

/* --- the chain --- */

/* Prints a labeled line with the first validators of `list`, each formatted by `format_one`, and
 * how many more of `count` there are. */
static void print_validator_list(FILE *out, const char *label, const json_t *list, int64_t count,
                                 void (*format_one)(const json_t *validator, char *text,
                                                    size_t size))
{
    char text[LINE_MAX_BYTES] = "";
    size_t used = 0, shown = 0;
    for (; shown < json_array_size(list) && shown < NAMED_MAX; shown++) {
        char one[160];
        format_one(json_array_get(list, shown), one, sizeof one);
        if (used + strlen(one) + 40 > sizeof text)
            break;
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", shown ? ", " : "", one);
    }
    if (count > (int64_t)shown)
        snprintf(text + used, sizeof text - used, " and %" PRId64 " more", count - (int64_t)shown);
    print_labeled_line(out, label, "%s", count > 0 ? text : "nobody");
}

/* Writes the name of a validator that is permitted to pause, and whether it is this one or has
 * paused. */
static void format_permit_holder(const json_t *v, char *text, size_t size)
{
    char address[16];
    snprintf(text, size, "%s%s%s", get_validator_name(v, address),
             in_bool(v, "me") ? " (this validator)" : "", in_bool(v, "used") ? " (paused)" : "");
}

/* Like format_permit_holder(), but marks this validator's unused permission to pause as not needed.
 * It gets one even after it has cancelled its request. */
static void format_unneeded_permit(const json_t *v, char *text, size_t size)
{
    char address[16];
    if (in_bool(v, "me") && !in_bool(v, "used"))
        snprintf(text, size, "%s (this validator, which needs none)",
                 get_validator_name(v, address));
    else
        format_permit_holder(v, text, size);
}

/* Writes the name of a validator that is down, why, since when, and whether that is planned. */
static void format_down_validator(const json_t *v, char *text, size_t size)
{
    static const char *const reasons[] = {"silent", "not signing",    "going", "leaving the set",
                                          "left",   "out of the set", NULL};
    char address[16], clock[16], since[64] = "";
    if (json_is_integer(json_object_get(v, "since")))
        snprintf(since, sizeof since, " since block %" PRId64 "%s%s", in_number(v, "since"),
                 *in_text(v, "since_time") ? " at " : "",
                 status_page_format_clock(in_text(v, "since_time"), clock));
    snprintf(text, size, "%s%s %s%s%s", get_validator_name(v, address),
             in_bool(v, "me") ? " (this validator)" : "",
             translate_value(in_text(v, "why"), reasons), since,
             in_bool(v, "turn") ? " on a turn" : "");
}

/* Prints the current epoch's draw, which selects the validators that can go down: its limits and
 * who is permitted to. `wanted` means that this validator requests downtime. */
static void print_draw(FILE *out, const json_t *d, bool wanted)
{
    if (!json_is_object(d)) {
        print_labeled_line(out, "draw", "none yet");
        return;
    }
    print_labeled_line(
        out, "draw",
        "epoch %" PRId64 " (blocks %" PRId64 " to %" PRId64 "): budget %" PRId64 ", floor %" PRId64
        ", reserve %" PRId64 "; %" PRId64 " in the queue, %" PRId64 " with a permit%s%s",
        in_number(d, "epoch"), in_number(d, "boundary") + 1, in_number(d, "next_boundary"),
        in_number(d, "budget"), in_number(d, "floor"), in_number(d, "reserve"),
        in_number(d, "candidates"), in_number(d, "permit_count"),
        in_bool(d, "by_power") ? "; in voting power" : "",
        in_bool(d, "complete") ? "" : "; NOT COMPLETE: blocks are missing");
    print_labeled_line(out, "",
                       "the budget is how many more can go down now, the floor how many must stay "
                       "live, and the reserve covers sudden failures");
    if (in_number(d, "permit_count") > 0)
        print_validator_list(out, "turn of", json_object_get(d, "permits"),
                             in_number(d, "permit_count"),
                             wanted ? format_permit_holder : format_unneeded_permit);
}

/* Returns whether the first problem's line "to type" has this command. */
static bool is_command_printed(const json_t *status_json, const char *command)
{
    const json_t *first = json_array_get(json_object_get(status_json, "concerns"), 0);
    return strcmp(in_text(first, "level"), "info") != 0 &&
           strcmp(in_text(first, "remedy"), command) == 0;
}

/* Prints the checklist's first row that needs the operator, without what a problem has said. */
static void print_task(FILE *out, const json_t *status_json, const json_t *task)
{
    const char *command = in_text(task, "command");
    bool is_told = is_in_concerns(status_json, in_text(task, "reason"));
    print_labeled_line(out, "to do", "%s %s%s%s", in_text(task, "name"), in_text(task, "state"),
                       is_told ? "" : ": ", is_told ? "" : in_text(task, "reason"));
    if (*command && !is_command_printed(status_json, command))
        print_labeled_line(out, "", "`%s`", command);
}

/* Prints the upgrade's title, the first row that needs the operator, and the few rows that tell
 * what happens without one. */
static void print_checklist(FILE *out, const json_t *status_json, const json_t *checklist)
{
    static const char *const names[] = {"host", "arming", "vote", "install", "network"};
    const json_t *task = checklist_find_task(checklist);
    bool is_ready = in_bool(checklist, "ready") && strcmp(in_text(checklist, "phase"), "over") != 0;
    char title[CHECKLIST_TITLE_MAX];
    print_labeled_line(out, "upgrade", "%s%s", checklist_format_title(checklist, title),
                       is_ready ? ": the node is ready for it" : "");
    if (task)
        print_task(out, status_json, task);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const json_t *row = checklist_find_row(checklist, names[i]);
        bool is_ok = strcmp(in_text(row, "level"), "ok") == 0;
        if (row && row != task)
            print_labeled_line(out, names[i], "%s%s%s", is_ok ? "" : in_text(row, "state"),
                               is_ok ? "" : ": ", in_text(row, "reason"));
    }
}

/* Prints the upgrade in progress, or the pending plan with this validator's vote, and any warning
 * about it. */
static void print_upgrade(FILE *out, const json_t *status_json)
{
    const json_t *plan = json_object_get(status_json, "plan"),
                 *upgrade = json_object_get(status_json, "upgrade");
    const char *time = in_text(plan, "upgrade_time"); /* these strings sort by time */
    const char *detail = strstr(in_text(upgrade, "text"), ": ");
    const char *due = "", *proposed = in_text(json_object_get(status_json, "proposed"), "name");
    const json_t *checklist = json_object_get(status_json, CHECKLIST_KEY);
    /* A checklist that begins with the progress has the upgrade's sentence as its reason. */
    const json_t *first = json_array_get(json_object_get(checklist, "rows"), 0);
    bool has_rows = first && first != checklist_find_row(checklist, "progress");
    /* Only KIRA's plans have a time, and only there does the agent know of a validator's vote. */
    bool has_vote = *time && !is_follower(status_json) &&
                    !json_is_null(json_object_get(status_json, "account"));
    if (*time)
        due = strcmp(time, in_text(status_json, "head_time")) > 0 ? ", at " : ", due since ";
    if (has_rows)
        print_checklist(out, status_json, checklist);
    else if (json_is_object(upgrade) && !(detail && is_in_concerns(status_json, detail)))
        print_labeled_line(out, "upgrade", "%s", in_text(upgrade, "text"));
    else if (!json_is_object(upgrade) && json_is_object(plan) && !*time && *proposed)
        print_labeled_line(out, "upgrade",
                           "pending: %s is being voted on; `stagger chain plan` shows it",
                           proposed);
    else if (!json_is_object(upgrade) && json_is_object(plan) && !has_vote)
        print_labeled_line(out, "upgrade", "pending%s%s; `stagger chain plan` shows it", due, time);
    else if (!json_is_object(upgrade) && json_is_object(plan))
        print_labeled_line(out, "upgrade", "pending%s%s; %s", due, time,
                           in_bool(plan, "voted_yes")
                               ? "voted YES"
                               : "this validator has NOT voted YES and takes no turn until it has");
    if (!has_rows)
        print_field_if_set(out, "network", json_object_get(upgrade, "readiness"), "text");
    print_field_if_set(out, "doubt", upgrade, "doubt");
    static const char *const keys[] = {"outlook", "loss"};
    for (size_t i = has_rows ? 1 : 0; i < sizeof keys / sizeof *keys; i++)
        if (!is_in_concerns(status_json, in_text(json_object_get(status_json, keys[i]), "text")))
            print_field_if_set(out, keys[i], json_object_get(status_json, keys[i]), "text");
    const json_t *lost = json_object_get(status_json, "lost");
    for (size_t i = 0; i < json_array_size(lost); i++)
        print_field_if_set(out, "lost", json_array_get(lost, i), "text");
}

/* Prints the latest block, how many validators are live, and which are down. Prints nothing before
 * the agent knows a block. */
static void print_chain(FILE *out, const json_t *status_json)
{
    char time[MOMENT_MAX], pace[64] = "none since";
    /* The latest blocks still count this validator as live for a moment after its node has
     * stopped. */
    bool is_outdated = in_bool(status_json, "signing") && is_node_down(status_json);
    bool still = in_bool(status_json, "still"); /* no blocks, so later outages do not show */
    if (!json_is_integer(json_object_get(status_json, "head")))
        return;
    if (!still && in_number(status_json, "idle_block_ms") > 0)
        snprintf(pace, sizeof pace, "a block every %.0f min while idle",
                 (double)in_number(status_json, "idle_block_ms") / 60000);
    else if (!still)
        snprintf(pace, sizeof pace, "a block every %.1f s",
                 (double)in_number(status_json, "block_ms") / 1000);
    print_labeled_line(out, "chain",
                       "block %" PRId64 " of %s, %s; %" PRId64 " of %" PRId64
                       " validators %s live%s",
                       in_number(status_json, "head"),
                       format_moment(status_json, in_text(status_json, "head_time"), time), pace,
                       in_number(status_json, "live"), in_number(status_json, "members"),
                       still || is_outdated ? "were" : "are",
                       in_bool(status_json, "in_set") || is_follower(status_json)
                           ? ""
                           : "; this validator is not in the set");
    bool has_roll_call = rollcall_is_counted(json_object_get(status_json, ROLLCALL_KEY));
    if (in_number(status_json, "down_count") > 0 ? !still || !has_roll_call
                                                 : !still && !is_outdated)
        print_validator_list(out, "down", json_object_get(status_json, "down"),
                             in_number(status_json, "down_count"), format_down_validator);
}

/* Returns whether a request waits because of the draw, and not for a hold, an alert or the like. */
static bool is_draw_the_reason(const json_t *status_json)
{
    static const char *const codes[] = {"beyond-budget", "in-line", "others-away", "too-few",
                                        "too-heavy"};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (has_reason_code(status_json, codes[i]))
            return is_turn_requested(status_json);
    return false;
}

/* Prints how many validators can go down now, by the draw that this chain uses. */
static void print_chain_draw(FILE *out, const json_t *status_json)
{
    const json_t *open = json_object_get(status_json, "open_draw");
    char text[TURNS_OPEN_MAX];
    if (is_follower(status_json) || !json_is_integer(json_object_get(status_json, "head")))
        return;
    if (json_is_object(open))
        print_labeled_line(out, "draw", "%s", turns_open_line(open, text));
    else
        print_draw(out, open ? NULL : json_object_get(status_json, "draw"),
                   is_turn_requested(status_json));
}

/* --- this node and the other agents --- */

/* Returns the node's health in plain words. Where the driver has not seen the node come up, an
 * answer of its RPC says more than the driver's doubt. */
static const char *describe_health(const json_t *status_json)
{
    static const char *const silent[] = {"starting", "not up yet", "unknown", "not known to be up",
                                         NULL};
    static const char *const answering[] = {"starting", "answering", "unknown", "answering", NULL};
    bool answers = in_bool(json_object_get(status_json, "node"), "answers");
    return translate_value(in_text(json_object_get(status_json, "runtime"), "health"),
                           answers ? answering : silent);
}

/* Prints how the node is run, its health and version, the step in progress, and any trouble with
 * its RPC. A node that does not run has neither that trouble nor peers. */
static void print_runtime(FILE *out, const json_t *status_json)
{
    static const char *const steps[] = {"reinitialise", "install", NULL};
    const json_t *r = json_object_get(status_json, "runtime"),
                 *node = json_object_get(status_json, "node");
    char percent[16] = "", retry[40] = "";
    bool by_hand = strcmp(in_text(r, "driver"), "none") == 0;
    if (by_hand)
        print_labeled_line(out, "node", "run by hand (no runtime.driver)%s",
                           in_bool(node, "answers") ? "; it answers" : "");
    else if (json_is_object(r))
        print_labeled_line(out, "node", "%s, %s%s%s%s%s", in_text(r, "driver"),
                           describe_health(status_json),
                           *in_text(r, "installed") ? ", version " : "", in_text(r, "installed"),
                           *in_text(r, "target") ? ", to install " : "", in_text(r, "target"));
    if (json_is_integer(json_object_get(r, "percent")))
        snprintf(percent, sizeof percent, " %" PRId64 " %%", in_number(r, "percent"));
    if (in_number(r, "attempts") > 0)
        snprintf(retry, sizeof retry, ", try %" PRId64, in_number(r, "attempts") + 1);
    if (json_is_object(r) && strcmp(in_text(r, "step"), "none") != 0)
        print_labeled_line(out, "step", "%s%s%s%s%s", translate_value(in_text(r, "step"), steps),
                           percent, *in_text(r, "text") ? ": " : "", in_text(r, "text"), retry);
    if (strcmp(in_text(r, "health"), "down") != 0)
        print_field_once(out, "rpc", status_json, node, "text");
    if (json_is_integer(json_object_get(node, "peers")) && !is_node_down(status_json))
        print_labeled_line(out, "peers", "%" PRId64, in_number(node, "peers"));
}

static void print_own_version(FILE *out, const json_t *runtime)
{
    const char *installed = in_text(runtime, "installed"), *replaced = in_text(runtime, "replaced");
    if (!in_bool(runtime, "by_hand"))
        return;
    if (*replaced && strcmp(installed, replaced) == 0)
        print_labeled_line(out, "by hand", "the binary of %s was replaced outside a turn",
                           installed);
    else
        print_labeled_line(out, "by hand", "%s was installed outside a turn%s%s",
                           *installed ? installed : "the version that runs",
                           *replaced ? ", in place of " : "", replaced);
}

/* Prints what a newly installed version still has to do before it is final. Prints nothing if
 * `trial` is no object, because no version is on probation. */
static void print_trial(FILE *out, const json_t *trial)
{
    char budget[100] = "";
    if (!json_is_object(trial))
        return;
    if (json_is_integer(json_object_get(trial, "budget")))
        snprintf(budget, sizeof budget,
                 "; it has missed %" PRId64 " of its budget of %" PRId64 " blocks",
                 in_number(trial, "missed"), in_number(trial, "budget"));
    print_labeled_line(out, "trial", "%s is on trial: %s%s%s",
                       *in_text(trial, "version") ? in_text(trial, "version") : "the new version",
                       in_text(trial, "needs"), budget,
                       in_bool(trial, "can_return")
                           ? ""
                           : "; after an upgrade's height the previous one does not return");
}

static void format_validator_name(const json_t *v, char *text, size_t size)
{
    char address[16];
    snprintf(text, size, "%s", get_validator_name(v, address));
}

/* Prints how many members of the node's group are healthy, and a line for each that is not, unless
 * `why` has said that. */
static void print_group(FILE *out, const json_t *group, const char *why)
{
    const json_t *members = json_object_get(group, "members"), *member;
    size_t index;
    if (!json_is_object(group))
        return;
    print_labeled_line(out, "group", "%" PRId64 " of %zu members are healthy; it keeps %" PRId64,
                       in_number(group, "healthy"), json_array_size(members),
                       in_number(group, "keep"));
    json_array_foreach(members, index, member)
    {
        bool is_reason = strcmp(in_text(member, "url"), in_text(group, "waits_for")) == 0 &&
                         strstr(why, in_text(member, "text"));
        if (strcmp(in_text(member, "state"), "healthy") != 0 && !is_reason)
            print_labeled_line(
                out, "", "%s%s %s", in_text(member, *in_text(member, "name") ? "name" : "url"),
                in_bool(member, "me") ? ", this node," : "", in_text(member, "text"));
    }
    if (in_bool(group, "versions_alike"))
        print_labeled_line(out, "",
                           "the new version cannot be told from the old one over RPC, "
                           "so a rollback on a different member can go unnoticed");
}

/* Returns whether gossip explains something: the agents wait for each other in a halt, their news
 * keeps a turn from starting, or something is wrong with it. */
static bool is_gossip_the_reason(const json_t *status_json)
{
    const json_t *g = json_object_get(status_json, "gossip");
    const char *code = in_text(json_object_get(status_json, "why"), "code");
    if (strcmp(in_text(g, "level"), "off") == 0)
        return false;
    return in_bool(json_object_get(status_json, "upgrade"), "stands") ||
           strncmp(code, "peers-", strlen("peers-")) == 0 ||
           has_concern_about(status_json, "gossip") ||
           json_array_size(json_object_get(g, "equivocators")) > 0 ||
           json_array_size(json_object_get(g, "other_charters")) > 0 ||
           strcmp(in_text(g, "double"), "void") == 0;
}

/* Prints the state of the connections to other agents, and the validators whose messages or shared
 * settings conflict. */
static void print_gossip(FILE *out, const json_t *g)
{
    const json_t *void_ones = json_object_get(g, "equivocators");
    const json_t *others = json_object_get(g, "other_charters");
    if (strcmp(in_text(g, "level"), "off") == 0) {
        print_labeled_line(out, "gossip", "off");
        return;
    }
    print_labeled_line(out, "gossip",
                       "connections to other agents: %" PRId64 "; news from %" PRId64 " of %" PRId64
                       " validators",
                       in_number(g, "bound"), in_number(g, "heard"), in_number(g, "members"));
    if (json_array_size(void_ones) > 0)
        print_validator_list(out, "conflicting", void_ones, (int64_t)json_array_size(void_ones),
                             format_validator_name);
    if (json_array_size(others) > 0)
        print_validator_list(out, "charters", others, (int64_t)json_array_size(others),
                             format_validator_name);
    if (strcmp(in_text(g, "double"), "void") == 0)
        print_labeled_line(
            out, "double",
            "a second agent uses this agent's gossip key: stop it, then create a new key");
}

static void print_page(FILE *out, const json_t *status, bool wants_details)
{
    print_verdict(out, status);
    print_validator_state(out, status);
    print_holds_and_failures(out, status);
    print_upgrade(out, status);
    rollcall_print(out, "", json_object_get(status, ROLLCALL_KEY), NAMED_MAX);
    print_chain(out, status);
    if (wants_details || is_draw_the_reason(status))
        print_chain_draw(out, status);
    print_runtime(out, status);
    print_own_version(out, json_object_get(status, "runtime"));
    print_trial(out, json_object_get(status, "trial"));
    print_group(out, json_object_get(status, "group"),
                in_text(json_object_get(status, "why"), "sentence"));
    if (!is_follower(status) && (wants_details || is_gossip_the_reason(status)))
        print_gossip(out, json_object_get(status, "gossip"));
    print_past_concerns(out, status);
}

void status_page(FILE *out, const json_t *status)
{
    print_page(out, status, false);
}

void status_page_print_details(FILE *out, const json_t *status)
{
    print_page(out, status, true);
}
