/* Formats the agent's JSON status as the text of `stagger status`. */
#include "node/command/status_page.h"

#include <inttypes.h>
#include <string.h>

#include "node/base/name_text.h"
#include "node/command/checklist_print.h"
#include "node/command/control.h"
#include "node/command/rollcall_print.h"
#include "node/command/status_problems.h"
#include "node/events/events.h"
#include "node/feed/turns.h"
#include "node/rollcall/rollcall.h"
#include "node/upgrade/checklist.h"
#include "proto/base/shown.h"
#include "proto/base/text.h"

#define LINE_MAX_BYTES 2048
#define NAMED_MAX 12 /* validators of a list that are named; the others are counted */

/* Prints the string `object[key]` as a labeled line, unless it is empty. */
static void print_field_if_set(FILE *out, const char *label, const json_t *object, const char *key)
{
    status_print_line(out, label, "%s", in_text(object, key));
}

/* Returns the validator's moniker, or else the start of its address. */
static struct name_text get_validator_name(const json_t *validator)
{
    char address[16];
    const char *moniker = in_text(validator, "moniker");
    snprintf(address, sizeof address, "%.8s", in_text(validator, "address"));
    return name_shorten(*moniker ? moniker : address);
}

const char *status_page_format_clock(const char *time, char text[16])
{
    bool is_known = strlen(time) > 19;
    snprintf(text, 16, "%.8s%s", is_known ? time + 11 : "", is_known ? " UTC" : "");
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

/* Returns whether the code of that reason is of the family that begins with `prefix`. */
static bool has_reason_family(const json_t *status_json, const char *prefix)
{
    const char *code = in_text(json_object_get(status_json, "why"), "code");
    return strncmp(code, prefix, strlen(prefix)) == 0;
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

/* --- this validator's state and its reason --- */

/* Prints this validator's position in the queue for planned downtime, if it has one. It prints
 * nothing on an ordinary Cosmos SDK chain, where the reason for the state gives the position. */
static void print_queue_position(FILE *out, const json_t *status_json)
{
    const json_t *draw = json_object_get(status_json, "draw");
    int64_t place = in_number(status_json, "place");
    /* for an open draw it is in the reason */
    if (place > 0 && json_is_object(draw) && !json_object_get(status_json, "open_draw"))
        status_print_line(out, "place", "%" PRId64 " of %" PRId64 " in the queue%s", place,
                          in_number(draw, "candidates"),
                          in_bool(status_json, "permit") ? ", with a permit" : "");
}

/* Prints when the turn or the return is expected. */
static void print_when(FILE *out, const json_t *status_json)
{
    char text[LINE_MAX_BYTES] = "";
    FILE *line = fmemopen(text, sizeof text - 1, "w");
    if (!line)
        return;
    print_estimate(line, "", status_json);
    (void)fclose(line);
    if (*text)
        status_print_line(out, "when", "%.*s", (int)strcspn(text, "\n"), text);
}

/* Returns whether a problem says the same as the reason for the state, or why the node is not up
 * while that reason is only that it is down. Its advice to start the node could contradict the
 * problem's. */
static bool is_reason_told(const json_t *status_json)
{
    const char *health = in_text(json_object_get(status_json, "runtime"), "health");
    const json_t *worst = json_array_get(json_object_get(status_json, "concerns"), 0);
    bool is_about_node =
        strcmp(in_text(worst, "kind"), "node") == 0 && !is_turn_requested(status_json);
    bool is_up_without_answer = strcmp(health, "up") == 0 && is_node_down(status_json);
    if (status_has_code(status_json, in_text(json_object_get(status_json, "why"), "problem")))
        return true;
    return (strcmp(health, "down") == 0 || strcmp(health, "starting") == 0 ||
            is_up_without_answer) &&
           strcmp(in_text(worst, "level"), "critical") == 0 &&
           (is_about_node || has_reason_code(status_json, "agent"));
}

/* Prints this validator's name, state and its reason, queue position and estimated wait. */
static void print_validator_state(FILE *out, const json_t *status_json)
{
    const char *purpose =
        strcmp(in_text(status_json, "errand"), "reboot") == 0 ? " (a restart)" : " (a maintenance)";
    const json_t *why = json_object_get(status_json, "why");
    if (is_follower(status_json))
        status_print_line(out, "role", "%s on %s is not a validator",
                          *in_text(status_json, "moniker") ? in_text(status_json, "moniker")
                                                           : "this node",
                          in_text(status_json, "chain_id"));
    else if (*in_text(status_json, "address") && !*in_text(status_json, "moniker"))
        status_print_line(out, "validator", "%.8s on %s", in_text(status_json, "address"),
                          in_text(status_json, "chain_id"));
    else if (*in_text(status_json, "address"))
        status_print_line(out, "validator", "%s (%.8s) on %s", in_text(status_json, "moniker"),
                          in_text(status_json, "address"), in_text(status_json, "chain_id"));
    const json_t *verdict = json_object_get(status_json, "verdict");
    const char *state = in_text(status_json, "state_sentence");
    const json_t *request = json_object_get(status_json, "request");
    if (!is_turn_requested(status_json) || strcmp(in_text(verdict, "work"), "rollback") == 0 ||
        json_is_object(request))
        purpose = "";
    if (*purpose || strcmp(state, in_text(verdict, "sentence")) != 0)
        status_print_line(out, "state", "%s%s", state, purpose);
    if (json_is_object(request))
        status_print_line(out, "request", "%s, by %s%s%s", events_describe_work(request).text,
                          events_describe_caller(request).text,
                          *in_text(request, "reason") ? ": " : "", in_text(request, "reason"));
    bool is_overdue = status_has_problem(status_json, PROBLEM_MAINTENANCE_OVERDUE);
    if (!is_overdue) /* that problem has the reason and the times */
        status_print_line(out, "reason", "%s", in_text(status_json, "operator_reason"));
    if (strcmp(in_text(why, "sentence"), in_text(status_json, "state_sentence")) != 0 &&
        !is_reason_told(status_json) &&
        (!in_bool(verdict, "refused") || *in_text(verdict, "problem")))
        print_field_if_set(out, "why", why, "sentence");
    print_queue_position(out, status_json);
    if (!is_overdue)
        print_when(out, status_json);
}

/* --- holds, failures and the journal --- */

/* Prints a line for each of these that applies: the operator has put planned downtime on hold, the
 * last one failed, the present one was forced, or the agent's journal cannot be written. */
static void print_holds_and_failures(FILE *out, const json_t *status_json)
{
    const json_t *journal = json_object_get(status_json, "journal");
    if (in_bool(status_json, "held") && !has_reason_code(status_json, "hold"))
        status_print_line(out, "hold", "turns are on hold until `stagger unhold`");
    if (!in_bool(status_json, "gave_up") && !in_bool(status_json, "failure_past") &&
        !status_has_problem(status_json, PROBLEM_STEP_FAILED) &&
        !status_has_problem(status_json, PROBLEM_TURN_FAILED))
        status_print_line(out, "failed", "%s", in_text(status_json, "failure"));
    if (in_bool(status_json, "forced"))
        status_print_line(out, "forced", "the operator has forced this turn, without a wait");
    print_field_if_set(out, "journal", journal, "text");
    if (in_bool(journal, "gap"))
        status_print_line(out, "journal",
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
    status_print_line(out, label, "%s", count > 0 ? text : "nobody");
}

/* Writes the name of a validator that is permitted to pause, and whether it is this one or has
 * paused. */
static void format_permit_holder(const json_t *v, char *text, size_t size)
{
    snprintf(text, size, "%s%s%s", get_validator_name(v).text,
             in_bool(v, "me") ? " (this validator)" : "", in_bool(v, "used") ? " (paused)" : "");
}

/* Like format_permit_holder(), but marks this validator's unused permission to pause as not needed.
 * It gets one even after it has cancelled its request. */
static void format_unneeded_permit(const json_t *v, char *text, size_t size)
{
    if (in_bool(v, "me") && !in_bool(v, "used"))
        snprintf(text, size, "%s (this validator, which needs none)", get_validator_name(v).text);
    else
        format_permit_holder(v, text, size);
}

/* Writes the name of a validator that is down, why, since when, and whether that is planned. */
static void format_down_validator(const json_t *v, char *text, size_t size)
{
    static const char *const reasons[] = {"silent", "not signing",    "going", "leaving the set",
                                          "left",   "out of the set", NULL};
    char clock[16], since[64] = "";
    if (json_is_integer(json_object_get(v, "since")))
        snprintf(since, sizeof since, " since block %" PRId64 "%s%s", in_number(v, "since"),
                 *in_text(v, "since_time") ? " at " : "",
                 status_page_format_clock(in_text(v, "since_time"), clock));
    snprintf(text, size, "%s%s %s%s%s", get_validator_name(v).text,
             in_bool(v, "me") ? " (this validator)" : "",
             translate_value(in_text(v, "why"), reasons), since,
             in_bool(v, "turn") ? " on a turn" : "");
}

/* Prints the current epoch's draw, which selects the validators that can go down: its limits and
 * who is permitted to. `wanted` means that this validator requests downtime. */
static void print_draw(FILE *out, const json_t *d, bool wanted)
{
    if (!json_is_object(d)) {
        status_print_line(out, "draw", "none yet");
        return;
    }
    status_print_line(
        out, "draw",
        "epoch %" PRId64 " (blocks %" PRId64 " to %" PRId64 "): budget %" PRId64 ", floor %" PRId64
        ", reserve %" PRId64 "; %" PRId64 " in the queue, %" PRId64 " with a permit%s%s",
        in_number(d, "epoch"), in_number(d, "boundary") + 1, in_number(d, "next_boundary"),
        in_number(d, "budget"), in_number(d, "floor"), in_number(d, "reserve"),
        in_number(d, "candidates"), in_number(d, "permit_count"),
        in_bool(d, "by_power") ? "; in voting power" : "",
        in_bool(d, "complete") ? "" : "; NOT COMPLETE: blocks are missing");
    status_print_line(out, "",
                      "the budget is how many more can go down now, the floor how many must stay "
                      "live, and the reserve covers sudden failures");
    if (in_number(d, "permit_count") > 0)
        print_validator_list(out, "turn of", json_object_get(d, "permits"),
                             in_number(d, "permit_count"),
                             wanted ? format_permit_holder : format_unneeded_permit);
}

/* Returns whether a problem has told what this row of the checklist is about. */
static bool is_row_told(const json_t *status_json, const json_t *row)
{
    return status_has_code(status_json, in_text(row, "problem"));
}

/* Prints a row that needs the operator, unless a problem has told of it. */
static void print_task(struct status_printer *printer, const json_t *task)
{
    if (!is_row_told(printer->status, task))
        status_print_line(printer->out, "to do", "%s %s: %s", in_text(task, "name"),
                          in_text(task, "state"), in_text(task, "reason"));
    if (status_take_command(printer, in_text(task, "command")))
        status_print_line(printer->out, is_row_told(printer->status, task) ? "to do" : "", "`%s`",
                          in_text(task, "command"));
}

/* Prints a row that needs nothing from the operator now. */
static void print_row(FILE *out, const json_t *status_json, const json_t *row)
{
    bool needs_state = strcmp(in_text(row, "level"), "ok") != 0;
    if (!is_row_told(status_json, row))
        status_print_line(out, in_text(row, "name"), "%s%s%s",
                          needs_state ? in_text(row, "state") : "", needs_state ? ": " : "",
                          in_text(row, "reason"));
}

/* Prints the upgrade's title, each row that needs the operator, and the few rows that tell what
 * happens without one. */
static void print_checklist(struct status_printer *printer)
{
    FILE *out = printer->out;
    const json_t *status_json = printer->status;
    static const char *const names[] = {"host", "arming", "vote", "install", "network"};
    const json_t *checklist = json_object_get(status_json, CHECKLIST_KEY),
                 *rows = json_object_get(checklist, "rows");
    const char *install = in_text(checklist_find_row(checklist, "install"), "state");
    bool is_ready = in_bool(checklist, "ready") && strcmp(install, "failed") != 0 &&
                    strcmp(install, "held") != 0 &&
                    strcmp(in_text(checklist, "phase"), "over") != 0;
    char title[CHECKLIST_TITLE_MAX];
    status_print_line(out, "upgrade", "%s%s", checklist_format_title(checklist, title),
                      is_ready ? ": the node is ready for it" : "");
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (checklist_is_task(json_array_get(rows, i)))
            print_task(printer, json_array_get(rows, i));
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const json_t *row = checklist_find_row(checklist, names[i]);
        if (row && !checklist_is_task(row))
            print_row(out, status_json, row);
    }
    const char *proposed = in_text(json_object_get(status_json, "proposed"), "name");
    if (*proposed && *in_text(checklist, "time") &&
        strcmp(in_text(checklist, "phase"), "ahead") == 0)
        status_print_line(out, "proposed", "%s is being voted on; `stagger chain plan` shows it",
                          name_shorten(proposed).text);
}

/* Prints the upgrade in progress, or the pending plan with this validator's vote, and any warning
 * about it. */
static void print_upgrade(struct status_printer *printer)
{
    FILE *out = printer->out;
    const json_t *status_json = printer->status;
    const json_t *plan = json_object_get(status_json, "plan"),
                 *upgrade = json_object_get(status_json, "upgrade");
    const char *time = in_text(plan, "upgrade_time"); /* these strings sort by time */
    const char *due = "", *proposed = in_text(json_object_get(status_json, "proposed"), "name");
    const json_t *checklist = json_object_get(status_json, CHECKLIST_KEY);
    /* A checklist that begins with the progress has the upgrade's sentence as its reason. */
    const json_t *first = json_array_get(json_object_get(checklist, "rows"), 0);
    bool has_rows = first && first != checklist_find_row(checklist, "progress");
    char title[CHECKLIST_TITLE_MAX];
    /* Only KIRA's plans have a time, and only there does the agent know of a validator's vote. */
    bool has_vote = *time && !is_follower(status_json) &&
                    !json_is_null(json_object_get(status_json, "account"));
    if (*time)
        due = strcmp(time, in_text(status_json, "head_time")) > 0 ? ", at " : ", due since ";
    if (has_rows)
        print_checklist(printer);
    else if (is_row_told(status_json, first))
        status_print_line(out, "upgrade", "%s", checklist_format_title(checklist, title));
    else if (json_is_object(upgrade))
        status_print_line(out, "upgrade", "%s", in_text(upgrade, "text"));
    else if (json_is_object(plan) && !*time && *proposed)
        status_print_line(out, "upgrade",
                          "pending: %s is being voted on; `stagger chain plan` shows it", proposed);
    else if (json_is_object(plan) && !has_vote)
        status_print_line(out, "upgrade", "pending%s%s; `stagger chain plan` shows it", due, time);
    else if (json_is_object(plan))
        status_print_line(out, "upgrade", "pending%s%s; %s", due, time,
                          in_bool(plan, "voted_yes")
                              ? "voted YES"
                              : "this validator has NOT voted YES and takes no turn until it has");
    if (!has_rows)
        print_field_if_set(out, "network", json_object_get(upgrade, "readiness"), "text");
    print_field_if_set(out, "doubt", upgrade, "doubt");
    if (!has_rows)
        print_field_if_set(out, "outlook", json_object_get(status_json, "outlook"), "text");
    if (!status_has_problem(status_json, PROBLEM_LOSS_AHEAD) &&
        !status_has_problem(status_json, PROBLEM_RETURN_WOULD_LOSE))
        print_field_if_set(out, "loss", json_object_get(status_json, "loss"), "text");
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
    if (still &&
        in_number(json_object_get(status_json, "node"), "head") > in_number(status_json, "head"))
        snprintf(pace, sizeof pace, "the latest that the agent has read");
    else if (!still && in_number(status_json, "idle_block_ms") > 0)
        snprintf(pace, sizeof pace, "a block every %.0fm while idle",
                 (double)in_number(status_json, "idle_block_ms") / 60000);
    else if (!still)
        snprintf(pace, sizeof pace, "a block every %.1fs",
                 (double)in_number(status_json, "block_ms") / 1000);
    status_print_line(out, "chain",
                      "block %" PRId64 " of %s, %s; %" PRId64 " of %" PRId64
                      " validators %s live%s",
                      in_number(status_json, "head"),
                      status_format_moment(status_json, in_text(status_json, "head_time"), time),
                      pace, in_number(status_json, "live"), in_number(status_json, "members"),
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
        status_print_line(out, "draw", "%s", turns_open_line(open, text));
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
 * its RPC. A node that is not up has neither that trouble nor peers. */
static void print_runtime(FILE *out, const json_t *status_json)
{
    static const char *const steps[] = {"reinitialise", "install", NULL};
    const json_t *r = json_object_get(status_json, "runtime"),
                 *node = json_object_get(status_json, "node");
    char percent[16] = "", retry[40] = "";
    bool by_hand = strcmp(in_text(r, "driver"), "none") == 0;
    if (by_hand)
        status_print_line(out, "node", "run by hand (no runtime.driver)%s",
                          in_bool(node, "answers") ? "; it answers" : "");
    else if (json_is_object(r))
        status_print_line(out, "node", "%s, %s%s%s%s%s", in_text(r, "driver"),
                          describe_health(status_json),
                          *in_text(r, "installed") ? ", version " : "", in_text(r, "installed"),
                          *in_text(r, "target") ? ", to install " : "", in_text(r, "target"));
    if (*in_text(r, "lift_boot_bar"))
        status_print_line(out, "boot", "does not start the node; without an agent, `%s` does",
                          in_text(r, "lift_boot_bar"));
    if (json_is_integer(json_object_get(r, "percent")))
        snprintf(percent, sizeof percent, " %" PRId64 " %%", in_number(r, "percent"));
    if (in_number(r, "attempts") > 0)
        snprintf(retry, sizeof retry, ", try %" PRId64, in_number(r, "attempts") + 1);
    if (json_is_object(r) && strcmp(in_text(r, "step"), "none") != 0) {
        status_print_line(out, "step", "%s%s%s", translate_value(in_text(r, "step"), steps),
                          percent, retry);
        print_field_if_set(out, "", r, "text");
    }
    if (strcmp(in_text(r, "health"), "down") != 0 &&
        strcmp(in_text(r, "health"), "starting") != 0 &&
        !status_has_problem(status_json, PROBLEM_RPC_SILENT)) /* that problem quotes it */
        print_field_if_set(out, "rpc", node, "text");
    if (json_is_integer(json_object_get(node, "peers")) && !is_node_down(status_json))
        status_print_line(out, "peers", "%" PRId64, in_number(node, "peers"));
}

static void print_own_version(FILE *out, const json_t *runtime)
{
    const char *installed = in_text(runtime, "installed"), *replaced = in_text(runtime, "replaced");
    if (!in_bool(runtime, "by_hand"))
        return;
    if (*replaced && strcmp(installed, replaced) == 0)
        status_print_line(out, "by hand", "the binary of %s was replaced outside a turn",
                          installed);
    else
        status_print_line(out, "by hand", "%s was installed outside a turn%s%s",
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
    const bool is_snapshot = strcmp(in_text(trial, "subject"), "snapshot") == 0;
    const char *name = is_snapshot ? "the snapshot" : in_text(trial, "version");
    status_print_line(out, "trial", "%s is on trial: %s%s%s", *name ? name : "the new version",
                      in_text(trial, "needs"), budget,
                      in_bool(trial, "can_return")
                          ? ""
                          : "; after an upgrade's height the previous one does not return");
}

static void format_validator_name(const json_t *v, char *text, size_t size)
{
    snprintf(text, size, "%s", get_validator_name(v).text);
}

/* Prints how many members of the node's group are healthy, and a line for each that is not, unless
 * it `is_the_reason` of a wait, whose line has said that. */
static void print_group(FILE *out, const json_t *group, bool is_the_reason)
{
    const json_t *members = json_object_get(group, "members"), *member;
    size_t index;
    if (!json_is_object(group))
        return;
    status_print_line(out, "group", "%" PRId64 " of %zu members are healthy; it keeps %" PRId64,
                      in_number(group, "healthy"), json_array_size(members),
                      in_number(group, "keep"));
    json_array_foreach(members, index, member)
    {
        bool is_reason =
            strcmp(in_text(member, "url"), in_text(group, "waits_for")) == 0 && is_the_reason;
        if (strcmp(in_text(member, "state"), "healthy") != 0 && !is_reason)
            status_print_line(out, "", "%s%s %s",
                              in_text(member, *in_text(member, "name") ? "name" : "url"),
                              in_bool(member, "me") ? ", this node," : "", in_text(member, "text"));
    }
    if (in_bool(group, "versions_alike"))
        status_print_line(out, "",
                          "the new version cannot be told from the old one over RPC, "
                          "so a rollback on a different member can go unnoticed");
}

/* Returns whether gossip explains something: the agents wait for each other in a halt, their news
 * keeps a turn from starting, or something is wrong with it. */
static bool is_gossip_the_reason(const json_t *status_json)
{
    const json_t *g = json_object_get(status_json, "gossip");
    if (strcmp(in_text(g, "level"), "off") == 0)
        return false;
    return in_bool(json_object_get(status_json, "upgrade"), "stands") ||
           has_reason_family(status_json, "peers-") ||
           status_has_problem(status_json, PROBLEM_GOSSIP_ALONE) ||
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
        status_print_line(out, "gossip", "off");
        return;
    }
    status_print_line(out, "gossip",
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
        status_print_line(
            out, "double",
            "a second agent uses this agent's gossip key: stop it, then create a new key");
}

/* Returns whether a problem has the sums of the roll call, and who is missing. */
static bool are_votes_told(const json_t *status_json)
{
    const json_t *concerns = json_object_get(status_json, "concerns");
    for (size_t i = 0; i < json_array_size(concerns); i++)
        if (*in_text(json_array_get(concerns, i), "votes"))
            return true;
    return false;
}

static void print_page(FILE *out, const json_t *status, bool wants_details)
{
    struct status_printer printer = {out, status, json_object()};
    status_print_problems(&printer);
    print_validator_state(out, status);
    status_print_notes(&printer);
    print_holds_and_failures(out, status);
    print_upgrade(&printer);
    if (wants_details || !are_votes_told(status))
        rollcall_print(out, "", json_object_get(status, ROLLCALL_KEY), NAMED_MAX);
    print_chain(out, status);
    if (wants_details || is_draw_the_reason(status))
        print_chain_draw(out, status);
    print_runtime(out, status);
    if (wants_details)
        print_field_if_set(out, "log", json_object_get(status, "runtime"), "log_command");
    print_own_version(out, json_object_get(status, "runtime"));
    print_trial(out, json_object_get(status, "trial"));
    print_group(out, json_object_get(status, "group"), has_reason_family(status, "group-"));
    if (!is_follower(status) && (wants_details || is_gossip_the_reason(status)))
        print_gossip(out, json_object_get(status, "gossip"));
    status_print_past(out, status, wants_details);
    json_decref(printer.commands);
}

void status_page(FILE *out, const json_t *status)
{
    print_page(out, status, false);
}

void status_page_print_details(FILE *out, const json_t *status)
{
    print_page(out, status, true);
}
