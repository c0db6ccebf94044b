/* Builds the checklist's rows about this host, and the whole list (checklist.h). */
#include <stdarg.h>
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/checklist_row.h"
#include "proto/base/shown.h"

static const char *const level_names[] = {
    [ROW_OK] = "ok", [ROW_OPEN] = "open", [ROW_TASK] = "task"};

/* --- rows --- */

__attribute__((format(printf, 1, 0))) static json_t *format_sentence(const char *format,
                                                                     va_list arguments)
{
    char text[CHECKLIST_REASON_MAX];
    if (vsnprintf(text, sizeof text, format, arguments) >= (int)sizeof text)
        text_mark_cut(text, sizeof text);
    return json_hide_secrets(text);
}

json_t *row_add(json_t *rows, const char *name, enum row_level level, const char *state,
                const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *row = json_pack("{s:s, s:s, s:s, s:o, s:n, s:[]}", "name", name, "state", state,
                            "level", level_names[level], "reason",
                            format_sentence(format, arguments), "command", "details");
    va_end(arguments);
    (void)json_array_append_new(rows, row);
    return row;
}

void row_set_level(json_t *row, enum row_level level)
{
    (void)json_object_set_new(row, "level", json_string(level_names[level]));
}

void row_add_detail(json_t *row, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *detail = format_sentence(format, arguments);
    va_end(arguments);
    if (json_string_length(detail) > 0)
        (void)json_array_append(json_object_get(row, "details"), detail);
    json_decref(detail);
}

void row_set_command(json_t *row, const struct shell_line *command)
{
    char line[SHELL_TEXT_MAX];
    if (*shell_write_line(command, line))
        json_set(row, "command", json_text(line));
}

static const json_t *find_row_with(const json_t *rows, const char *key, const char *value)
{
    for (size_t i = 0; i < json_array_size(rows); i++)
        if (strcmp(in_text(json_array_get(rows, i), key), value) == 0)
            return json_array_get(rows, i);
    return NULL;
}

bool checklist_is_task(const json_t *row)
{
    return strcmp(in_text(row, "level"), level_names[ROW_TASK]) == 0;
}

const json_t *checklist_find_task(const json_t *checklist)
{
    return find_row_with(json_object_get(checklist, "rows"), "level", level_names[ROW_TASK]);
}

const json_t *checklist_find_row(const json_t *checklist, const char *name)
{
    return find_row_with(json_object_get(checklist, "rows"), "name", name);
}

/* How a value of the report is shown. One without a state has no row. */
struct wording {
    enum row_level level;
    const char *state, *reason;
};

/* --- the binary --- */

static bool is_binary_lacking(const struct checklist_facts *facts)
{
    return facts->binary_state == READY_ABSENT || facts->binary_state == READY_UNFIT;
}

static void add_binary_row(const struct checklist_facts *facts, json_t *rows)
{
    static const char *const states[] = {[READY_NOTHING] = "not known",
                                         [READY_ABSENT] = "missing",
                                         [READY_FETCHING] = "fetching",
                                         [READY_TESTING] = "testing",
                                         [READY_UNFIT] = "unfit",
                                         [READY_UNTRIED] = "not tried",
                                         [READY_OK] = "ok"};
    const struct upgrade_report *upgrade = facts->upgrade;
    if (facts->needs_no_binary || (facts->binary_state == READY_NOTHING && *facts->by_hand))
        return;
    enum row_level level = facts->binary_state == READY_OK ? ROW_OK : ROW_OPEN;
    if (is_binary_lacking(facts) || shell_has_command(&facts->binary.command))
        level = ROW_TASK;
    json_t *row = row_add(rows, "binary", level, states[facts->binary_state], "%s",
                          *facts->binary.reason ? facts->binary.reason : "the agent looks for it");
    row_set_command(row, &facts->binary.command);
    if (*upgrade->ladder.sha256)
        row_add_detail(row, "sha256 %s", upgrade->ladder.sha256);
    if (*upgrade->ladder.sha256 && !upgrade->ladder.has_checksum)
        row_add_detail(row, "no checksum, in the plan or in your settings, confirms it");
    checklist_add_differing_binaries(upgrade, row);
}

/* Adds who installs the version, unless that is the agent at the halt. */
static void add_install_row(const struct checklist_facts *facts, json_t *rows)
{
    static const struct wording turns[REPORT_TURN_COUNT] = {
        [REPORT_TURN_WAITS] = {ROW_OPEN, "waits",
                               "the node gets it in a turn, once nothing else is missing"},
        [REPORT_TURN_HELD] = {ROW_OPEN, "held",
                              "other validators have undone this version, and none reports that "
                              "it works"},
        [REPORT_TURN_REQUESTED] = {ROW_OPEN, "requested", "its turn is requested, or in progress"},
        [REPORT_TURN_MISSED] =
            {ROW_OPEN, "late",
             "the chain has halted for it, and the others have continued without this node"},
        [REPORT_TURN_FAILED] =
            {ROW_TASK, "failed",
             "its turn failed or was undone; a new one needs a version that works"},
        [REPORT_TURN_DONE] = {ROW_OK, "ok", "it was installed here in its turn"},
        [REPORT_TURN_NEEDLESS] = {ROW_OK, "ok", "the node does not change"}};
    const struct wording *turn = &turns[facts->upgrade->turn];
    const struct shell_line explain = SHELL_LINE("stagger", "explain");
    bool is_unchecked =
        !facts->is_ready && facts->binary_state == READY_NOTHING && facts->upgrade->height > 0;
    if (*facts->by_hand) {
        row_add(rows, "install", is_unchecked ? ROW_TASK : ROW_OPEN, "by hand", "%s",
                facts->by_hand);
    } else if (facts->upgrade->turn == REPORT_TURN_AWAITS_TRIAL) {
        row_add(rows, "install", ROW_OPEN, "waits", "%s", facts->upgrade->first_trial.text);
    } else if (turn->state) {
        char line[SHELL_TEXT_MAX];
        bool has_way = turn->level == ROW_TASK && *shell_write_line(&facts->remedy, line);
        json_t *row = row_add(rows, "install", turn->level, turn->state, "%s%s%s%s", turn->reason,
                              has_way ? "; once that is prepared, `" : "", has_way ? line : "",
                              has_way ? "` requests it" : "");
        if (turn->level == ROW_TASK)
            row_set_command(row, &explain);
        if (facts->upgrade->turn == REPORT_TURN_HELD && *shell_write_line(&facts->remedy, line))
            row_add_detail(row, "wait for a fixed plan; `%s` tries it here all the same", line);
    }
}

/* --- the host --- */

/* Adds a row if the host lacks something apart from the binary, or seems to. */
static void add_host_row(const struct checklist_facts *facts, json_t *rows)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    const char *warning = upgrade->warning;
    const struct report_hindrance *next = upgrade->hindrances,
                                  *end = next + upgrade->hindrance_count;
    char text[UPGRADE_TEXT_MAX];
    if (!*facts->obstacle && next == end) {
        if (*warning)
            row_add(rows, "host", ROW_OPEN, "warning", "%s", warning);
        return;
    }
    json_t *row =
        row_add(rows, "host", ROW_TASK, "not ready", "%s",
                *facts->obstacle ? facts->obstacle : report_describe_hindrance(next++, text));
    for (; next < end; next++)
        row_add_detail(row, "%s", report_describe_hindrance(next, text));
    row_add_detail(row, "%s", warning);
}

/* Adds the plan's other services: those that the agent installs, and those that it does not. */
static void add_services_row(const struct checklist_facts *facts, json_t *rows)
{
    const json_t *list = facts->upgrade->services;
    const char *own = facts->upgrade->own_services;
    if (!*own && json_array_size(list) == 0)
        return;
    json_t *row =
        *own ? row_add(rows, "services", ROW_OPEN, "by hand", "you install these yourself: %s", own)
             : row_add(rows, "services", ROW_OK, "planned", "the agent installs them");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *service = json_array_get(list, i);
        const char *text = in_text(service, "text");
        if (!*text)
            text = strcmp(in_text(service, "state"), "installed") == 0
                       ? "installed"
                       : "is installed with the node, or in a turn before";
        row_add_detail(row, "%s %s, by %s: %s", in_text(service, "id"), in_text(service, "version"),
                       in_text(service, "way"), text);
    }
}

static void add_arming_row(const struct checklist_facts *facts, json_t *rows)
{
    static const struct wording states[ARMING_COUNT] = {
        [ARMING_DONE] = {ROW_OK, "ok", NULL},
        [ARMING_WAITS] = {ROW_OPEN, "waits", NULL},
        [ARMING_MOVES] = {ROW_OPEN, "waits", NULL},
        [ARMING_BLOCKED] = {ROW_TASK, "blocked", NULL},
        [ARMING_MISSED] = {ROW_TASK, "missed", NULL},
        [ARMING_CANCELLED] = {ROW_OPEN, "cancelled", NULL}};
    const struct wording *wording = &states[facts->upgrade->announced.arming];
    if (!wording->state)
        return;
    json_t *row = row_add(rows, "arming", *facts->late_arming ? ROW_TASK : wording->level,
                          wording->state, "%s", facts->arming.reason);
    row_add_detail(row, "%s", facts->late_arming);
    row_set_command(row, &facts->arming.command);
}

/* --- the operator's consent --- */

static void add_confirmation_row(const struct checklist_facts *facts, json_t *rows)
{
    if (facts->upgrade->turn == REPORT_TURN_HELD)
        return;
    if (facts->upgrade->asks)
        row_set_command(row_add(rows, "confirmation", ROW_TASK, "missing",
                                "the upgrade does not start here without it"),
                        &facts->confirmation);
    else if (facts->can_confirm_early)
        row_set_command(row_add(rows, "confirmation", ROW_OPEN, "missing",
                                "it is needed once the vote has passed, and you can give it now"),
                        &facts->confirmation);
    else if (facts->needs_confirmation)
        row_add(rows, "confirmation", ROW_OK, "ok", "you have confirmed it");
}

static void add_vote_row(const struct checklist_facts *facts, json_t *rows)
{
    if (facts->vote == CHECKLIST_VOTED_YES)
        row_add(rows, "vote", ROW_OK, "ok", "YES");
    else if (facts->vote == CHECKLIST_VOTE_OPEN)
        row_set_command(
            row_add(rows, "vote", ROW_TASK, "missing",
                    "this validator has NOT voted YES, so the chain would pause it at the upgrade"),
            &facts->vote_command);
    else if (facts->vote == CHECKLIST_VOTE_MISSED)
        row_add(rows, "vote", ROW_OPEN, "not YES",
                "this validator has NOT voted YES in time, so the chain pauses it at the upgrade");
}

static void add_loss_row(const struct checklist_facts *facts, json_t *rows)
{
    json_t *row = row_add(rows, "loss", ROW_OPEN, facts->is_loss_known ? "at stake" : "not known",
                          "%s", facts->loss);
    row_add_detail(row, "%s", advice_describe(facts->loss_step).text);
}

/* --- what was tried --- */

/* Returns the part that decides the rehearsal's state: one that keeps this host from being ready,
 * or else the first that has not passed. Returns REHEARSAL_PART_COUNT if all have passed. */
static enum rehearsal_part find_deciding_part(const struct rehearsal *rehearsal)
{
    static const enum rehearsal_state worst_first[] = {REHEARSAL_FAILED, REHEARSAL_RUNNING,
                                                       REHEARSAL_NOT_TRIED};
    if (rehearsal_find_blocker(rehearsal) != REHEARSAL_PART_COUNT)
        return rehearsal_find_blocker(rehearsal);
    for (size_t i = 0; i < sizeof worst_first / sizeof *worst_first; i++)
        for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++)
            if (rehearsal->parts[part].state == worst_first[i])
                return part;
    return REHEARSAL_PART_COUNT;
}

static const char *explain_result(const struct rehearsal_result *result)
{
    return result->state == REHEARSAL_RUNNING ? "it has not ended yet" : result->text;
}

static void advise_rehearsing_again(const struct checklist_facts *facts, json_t *row)
{
    const struct shell_line again =
        SHELL_LINE("stagger", "upgrade", "rehearse", "--name", facts->upgrade->name);
    row_add_detail(row, "make room, and then try it again");
    row_set_command(row, &again);
}

static void add_rehearsal_row(const struct checklist_facts *facts, json_t *rows)
{
    const struct rehearsal rehearsal = facts->upgrade->ladder.rehearsal;
    enum rehearsal_part worst = find_deciding_part(&rehearsal);
    bool blocks = rehearsal_find_blocker(&rehearsal) != REHEARSAL_PART_COUNT;
    if (worst == REHEARSAL_PART_COUNT) {
        row_add(rows, "rehearsal", ROW_OK, "passed", "the export, the new version and the return");
        return;
    }
    const struct rehearsal_result *result = &rehearsal.parts[worst];
    bool is_whole = worst == REHEARSAL_EXPORT && result->state != REHEARSAL_FAILED;
    json_t *row = row_add(rows, "rehearsal", blocks ? ROW_TASK : ROW_OPEN,
                          rehearsal_name_state(result->state), "%s%s%s",
                          is_whole ? "" : rehearsal_name_part(worst), is_whole ? "" : ": ",
                          explain_result(result));
    if (blocks && worst == REHEARSAL_NEW_VERSION)
        row_set_command(row, &facts->replacement);
    else if (blocks)
        row_add_detail(row, "a fork needs the export of the running version, so install a fixed "
                            "build of that, or cancel the plan");
    else if (result->obstacle == REHEARSAL_UNACCEPTED)
        row_add_detail(row, "the agent rehearses it once you have confirmed the upgrade");
    else if (result->obstacle == REHEARSAL_NO_ROOM)
        advise_rehearsing_again(facts, row);
    for (enum rehearsal_part part = 0; part < REHEARSAL_PART_COUNT; part++) {
        const struct rehearsal_result *other = &rehearsal.parts[part];
        if (other->state == REHEARSAL_PASSED)
            row_add_detail(row, "%s: passed", rehearsal_name_part(part));
        else if (other->state != REHEARSAL_RUNNING &&
                 (other->state != result->state || strcmp(other->text, result->text) != 0))
            row_add_detail(row, "%s: %s: %s", rehearsal_name_part(part),
                           rehearsal_name_state(other->state), other->text);
    }
}

/* Adds whether DCL's binary knows the plan's name, which is the rehearsal there. */
static void add_name_check_row(const struct checklist_facts *facts, json_t *rows)
{
    static const enum row_level levels[REHEARSAL_STATE_COUNT] = {[REHEARSAL_NOT_TRIED] = ROW_OPEN,
                                                                 [REHEARSAL_RUNNING] = ROW_OPEN,
                                                                 [REHEARSAL_PASSED] = ROW_OK,
                                                                 [REHEARSAL_FAILED] = ROW_TASK};
    const struct rehearsal_result result = facts->upgrade->name_check;
    json_t *row = row_add(rows, "rehearsal", levels[result.state],
                          rehearsal_name_state(result.state), "%s", explain_result(&result));
    if (result.state != REHEARSAL_FAILED)
        return;
    row_add_detail(row, "bring the release of dcld that was made for this name");
    row_set_command(row, &facts->replacement);
}

/* --- from the halt on --- */

static struct wording name_progress(const struct checklist_facts *facts)
{
    enum ladder_state state = facts->upgrade->ladder.state;
    if (facts->is_stuck || facts->is_left_behind)
        return (struct wording){.level = ROW_TASK, .state = "stuck"};
    if (facts->phase == CHECKLIST_OVER)
        return (struct wording){.level = ROW_OK, .state = "over"};
    if (state == LADDER_ENROLLED)
        return (struct wording){.level = ROW_OPEN, .state = "on trial"};
    return (struct wording){.level = ROW_OPEN,
                            .state = state == LADDER_FAILED ? "abandoned" : "running"};
}

static void add_progress_rows(const struct checklist_facts *facts, json_t *rows)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    const struct wording progress = name_progress(facts);
    if (facts->is_stuck && facts->binary_state == READY_ABSENT && facts->waits_for_binary) {
        add_binary_row(facts, rows);
        row_add(rows, "progress", ROW_OPEN, "waits",
                "the node has halted, and cannot continue without the new version");
        return;
    }
    json_t *row =
        row_add(rows, "progress", progress.level, progress.state, "%s",
                upgrade->tells_halt ? problem_summarize(upgrade->problem).text : upgrade->text);
    row_set_command(row, &facts->remedy);
    if (facts->is_return)
        row_add_detail(row, "the new version was given up: this is the return to the old one");
    if (*upgrade->ladder.genesis_file)
        row_add_detail(row, "the genesis has sha256 %s", upgrade->ladder.genesis_file);
    checklist_add_differing_binaries(upgrade, row);
    if (*upgrade->ladder.transactions && (facts->node_answers || !facts->takes_transfers))
        row_add(rows, "transfers", ROW_OPEN, facts->takes_transfers ? "accepted" : "closed", "%s",
                upgrade->ladder.transactions);
}

/* --- the list --- */

/* Returns whether this node has not begun the upgrade, although the chain might have halted. */
static bool is_still_preparing(const struct checklist_facts *facts)
{
    if (facts->phase == CHECKLIST_RUNNING)
        return facts->upgrade->subject == REPORT_LADDER && !facts->upgrade->has_halted &&
               !facts->is_left_behind;
    return facts->phase != CHECKLIST_OVER && !facts->is_left_behind;
}

static void add_preparation_rows(const struct checklist_facts *facts, json_t *rows)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    add_binary_row(facts, rows);
    add_host_row(facts, rows);
    add_arming_row(facts, rows);
    add_confirmation_row(facts, rows);
    add_vote_row(facts, rows);
    if (upgrade->ladder.has_rehearsal)
        add_rehearsal_row(facts, rows);
    else if (upgrade->has_name_check)
        add_name_check_row(facts, rows);
    else if (facts->phase == CHECKLIST_AHEAD && *upgrade->ladder.rehearsal_summary.text)
        row_add(rows, "rehearsal", ROW_OPEN, "reported", "%s",
                upgrade->ladder.rehearsal_summary.text);
    add_install_row(facts, rows);
    add_services_row(facts, rows);
}

/* An agreed height that was missed or cancelled is told by its own row alone. */
static json_t *build_rows(const struct checklist_facts *facts)
{
    const struct upgrade_report *upgrade = facts->upgrade;
    enum report_arming arming = upgrade->announced.arming;
    json_t *rows = json_array();
    if (upgrade->announced.is_shown && !upgrade->has_halted &&
        (arming == ARMING_MISSED || arming == ARMING_CANCELLED)) {
        add_arming_row(facts, rows);
        return rows;
    }
    if (is_still_preparing(facts)) {
        add_preparation_rows(facts, rows);
    } else {
        add_progress_rows(facts, rows);
        add_services_row(facts, rows);
    }
    checklist_add_network_rows(facts, rows);
    if (*facts->loss)
        add_loss_row(facts, rows);
    if (*upgrade->doubt)
        row_add(rows, "plan", ROW_OPEN, "doubtful", "%s", upgrade->doubt);
    else if (*facts->unvoted && facts->phase == CHECKLIST_AHEAD)
        row_add(rows, "plan", ROW_OPEN, "not voted", "%s", facts->unvoted);
    return rows;
}

json_t *checklist_build(const struct checklist_facts *facts)
{
    static const char *const phases[] = {[CHECKLIST_PROPOSED] = "proposed",
                                         [CHECKLIST_AHEAD] = "ahead",
                                         [CHECKLIST_RUNNING] = "running",
                                         [CHECKLIST_OVER] = "over"};
    const struct upgrade_report *upgrade = facts->upgrade;
    bool has_height = report_is_at_height(upgrade);
    if (facts->phase == CHECKLIST_NONE)
        return json_null();
    json_t *rows = build_rows(facts);
    /* Nothing is tried before a plan is scheduled, so until then only a task is known to fail. */
    bool is_untried = facts->phase == CHECKLIST_PROPOSED && !facts->is_ready &&
                      !find_row_with(rows, "level", level_names[ROW_TASK]);
    bool is_known = (!*facts->by_hand || has_height) && !is_untried;
    return json_pack("{s:o, s:s?, s:s, s:o, s:o?, s:o?, s:o?, s:o}", "name",
                     json_text(upgrade->name), "kind", facts->kind, "phase", phases[facts->phase],
                     "time", json_some(upgrade->time), "height",
                     has_height ? json_number(upgrade->height) : NULL, "blocks_left",
                     facts->blocks_left > 0 ? json_integer(facts->blocks_left) : NULL, "ready",
                     is_known ? json_boolean(facts->is_ready) : NULL, "rows", rows);
}
