/* Writes an upgrade's report as JSON, and reads what an agent of an earlier release has written
 * (report.h). */
#include <string.h>

#include "node/base/json_value.h"
#include "node/upgrade/report.h"
#include "proto/base/shown.h"

#define READ_TEXT(to, object, key) text_fit(to, sizeof(to), "%s", in_text(object, key))

static const char *const turn_names[REPORT_TURN_COUNT] = {
    [REPORT_TURN_ABSENT] = "",       [REPORT_TURN_WAITS] = "waits",
    [REPORT_TURN_MISSED] = "missed", [REPORT_TURN_REQUESTED] = "requested",
    [REPORT_TURN_FAILED] = "failed", [REPORT_TURN_DONE] = "done",
    [REPORT_TURN_NEEDLESS] = "none"};

static const char *const arming_names[ARMING_COUNT] = {[ARMING_ABSENT] = "",
                                                       [ARMING_WAITS] = "arming",
                                                       [ARMING_MOVES] = "moving",
                                                       [ARMING_DONE] = "armed",
                                                       [ARMING_BLOCKED] = "blocked",
                                                       [ARMING_HALTED] = "halted",
                                                       [ARMING_INSTALLED] = "installed",
                                                       [ARMING_MISSED] = "missed",
                                                       [ARMING_CANCELLED] = "cancelled"};

/* --- writing --- */

static json_t *write_height(uint64_t height)
{
    return height > 0 ? json_number(height) : json_null();
}

/* Returns a new reference to the list, or an empty one for NULL. */
static json_t *write_list(json_t *list)
{
    return list ? json_incref(list) : json_array();
}

static json_t *write_power(const struct report_power *power)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "total",
                     (json_int_t)power->total, "needed", (json_int_t)power->needed, "agents",
                     (json_int_t)power->heard, "ready", (json_int_t)power->ready, "halted",
                     (json_int_t)power->halted, "genesis", (json_int_t)power->genesis, "launched",
                     (json_int_t)power->launched, "enrolled", (json_int_t)power->enrolled,
                     "remote_signers", (json_int_t)power->remote_signers, "failed_returns",
                     (json_int_t)power->failed_returns, "returning", (json_int_t)power->returning);
}

static json_t *write_checksums(const struct rollback_checksums *checksums)
{
    bool is_compared = *checksums->named && *checksums->ours;
    return json_pack("{s:o, s:o, s:o, s:o}", "named", json_some(checksums->named), "ours",
                     json_some(checksums->ours), "agrees",
                     is_compared ? json_boolean(checksums->agrees) : json_null(), "text",
                     json_text(checksums->text));
}

static void add_ladder(const struct upgrade_report *report, json_t *object)
{
    const struct report_ladder *ladder = &report->ladder;
    json_set(object, "asks", json_boolean(report->asks));
    json_set(object, "attempt", json_integer(ladder->attempt));
    json_set(object, "first", write_height(ladder->first));
    json_set(object, "seen", write_height(ladder->seen));
    json_set(object, "proof", write_height(ladder->proof));
    json_set(object, "power", write_power(&ladder->power));
    json_set(object, "missing", write_list(ladder->missing));
    json_set(object, "genesis", json_some(ladder->genesis));
    json_set(object, "genesis_sha256", json_some(ladder->genesis_file));
    json_set(object, "transactions", json_some(ladder->transactions));
    json_set(object, "remote_signer", json_boolean(ladder->has_remote_signer));
    json_set(object, "needs", json_some(report->needs));
    json_set(object, "sha256", json_some(ladder->sha256));
    json_set(object, "verified", json_boolean(ladder->has_checksum));
    json_set(object, "services", json_some(report->own_services));
    json_set(object, "rehearsal", json_some(ladder->rehearsal_summary.text));
    json_set(object, "rehearsed",
             ladder->has_rehearsal ? rehearsal_to_json(&ladder->rehearsal) : json_null());
    json_set(object, "left_ms", json_integer(report->left_ms));
    json_set(object, "programs", write_list(report->binaries));
    json_set(object, "rollback",
             ladder->has_checksums ? write_checksums(&ladder->checksums) : json_null());
    json_set(object, "waits_until", json_some(ladder->waits_until));
    json_set(object, "waits_ms",
             *ladder->waits_until ? json_integer(ladder->waits_ms) : json_null());
}

/* Adds the keys that depend on what the report is about. */
static void add_subject(const struct upgrade_report *report, json_t *object)
{
    enum report_subject subject = report->subject;
    if (report->kind && !report->announced.is_shown)
        json_set(object, "kind", json_string(report->kind));
    if (report->turn != REPORT_TURN_ABSENT)
        json_set(object, "turn", json_string(turn_names[report->turn]));
    if (subject == REPORT_PROPOSAL)
        json_set(object, "asks", json_boolean(report->asks));
    if (*report->time)
        json_set(object, "time", json_string(report->time));
    if (subject == REPORT_LADDER || subject == REPORT_JOURNAL)
        json_set(object, "state", json_string(ladder_state_name(report->ladder.state)));
    if (subject == REPORT_LADDER)
        add_ladder(report, object);
    if (subject == REPORT_ROLLING) {
        json_set(object, "left_ms", json_integer(report->left_ms));
        json_set(object, "asks", json_boolean(report->asks));
    }
    if (report->tells_needs)
        json_set(object, "needs", json_some(report->needs));
    if (subject == REPORT_SETTLED)
        json_set(object, "services", json_some(report->own_services));
    if (subject == REPORT_HEIGHT)
        json_set(object, "risks_jail", json_boolean(report->risks_jail));
}

static void add_announced(const struct report_announced *announced, json_t *object)
{
    if (announced->is_shown) {
        json_set(object, "kind", json_string("agreed"));
        json_set(object, "armed", json_boolean(announced->is_armed));
    }
    json_set(object, "agreed",
             json_pack("{s:o, s:o, s:s, s:b, s:o, s:s?, s:o}", "name", json_text(announced->name),
                       "height", json_number(announced->height), "state",
                       arming_names[announced->arming], "armed", announced->is_armed,
                       "armed_height",
                       announced->is_armed ? json_number(announced->armed_height) : json_null(),
                       "proof", announced->proof, "text", json_text(announced->text)));
}

static json_t *write_hindrances(const struct upgrade_report *report)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < report->hindrance_count; i++)
        (void)json_array_append_new(list, json_text(report->hindrances[i]));
    return list;
}

static json_t *write_readiness(const struct report_readiness *sums)
{
    return json_pack("{s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:o}", "text",
                     json_text(sums->text), "total", (json_int_t)sums->total, "needed",
                     (json_int_t)sums->needed, "ready", (json_int_t)sums->ready, "not_ready",
                     (json_int_t)sums->not_ready.power, "unknown", (json_int_t)sums->unknown.power,
                     "not_ready_count", (json_int_t)sums->not_ready.count, "unknown_count",
                     (json_int_t)sums->unknown.count, "not_ready_validators",
                     write_list(sums->not_ready.validators), "unknown_validators",
                     write_list(sums->unknown.validators));
}

json_t *report_to_json(const struct upgrade_report *report)
{
    if (report->subject == REPORT_NOTHING || report->subject == REPORT_UNMANAGED)
        return json_null();
    json_t *object =
        json_pack("{s:o, s:o, s:s, s:b, s:o}", "name", json_text(report->name), "height",
                  write_height(report->height), "program", ready_state_name(report->binary),
                  "stands", report->has_halted, "text", json_text(report->text));
    add_subject(report, object);
    if (report->announced.arming != ARMING_ABSENT)
        add_announced(&report->announced, object);
    if (report->has_read_chain)
        json_set(object, "doubt", json_some(report->doubt));
    json_set(object, "lacks_binary", json_boolean(report->lacks_binary));
    json_set(object, "beside", write_list(report->services));
    if (report->subject == REPORT_LADDER)
        json_set(object, "checked", json_boolean(report->ladder.is_checked));
    if (*report->warning)
        json_set(object, "warning", json_text(report->warning));
    if (report->has_name_check)
        json_set(object, "name_check", rehearsal_result_to_json(&report->name_check));
    if (report->hindrance_count > 0)
        json_set(object, "hindrances", write_hindrances(report));
    if (report->readiness.is_known) {
        json_set(object, "readiness", write_readiness(&report->readiness));
        json_set(object, "programs", write_list(report->binaries));
    }
    return object;
}

/* --- reading: only what a checklist shows --- */

/* Returns the index of the name, or 0 if the list does not have it. */
static unsigned find_name(const char *const *names, unsigned count, const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return 0;
}

static json_t *read_list(const json_t *object, const char *key)
{
    return json_incref(json_object_get(object, key));
}

static uint64_t read_height(const json_t *object, const char *key)
{
    return in_number(object, key) > 0 ? (uint64_t)in_number(object, key) : 0;
}

static enum report_subject read_subject(const json_t *object)
{
    if (!json_object_get(object, "program"))
        return REPORT_NOTHING;
    if (json_object_get(object, "state"))
        return json_object_get(object, "power") ? REPORT_LADDER : REPORT_JOURNAL;
    if (json_object_get(object, "turn"))
        return json_object_get(object, "left_ms") ? REPORT_ROLLING : REPORT_SETTLED;
    if (read_height(object, "height") > 0)
        return REPORT_HEIGHT;
    return *in_text(object, "time") ? REPORT_PROPOSAL : REPORT_MEMPOOL;
}

static enum ready_state read_binary_state(const json_t *object)
{
    for (enum ready_state state = READY_ABSENT; state <= READY_OK; state++)
        if (strcmp(in_text(object, "program"), ready_state_name(state)) == 0)
            return state;
    return READY_NOTHING;
}

/* An agent that does not report the power that can return has counted only remote signers. */
static struct report_power read_power(const json_t *power)
{
    return (struct report_power){.total = in_number(power, "total"),
                                 .needed = in_number(power, "needed"),
                                 .heard = in_number(power, "agents"),
                                 .ready = in_number(power, "ready"),
                                 .halted = in_number(power, "halted"),
                                 .genesis = in_number(power, "genesis"),
                                 .launched = in_number(power, "launched"),
                                 .enrolled = in_number(power, "enrolled"),
                                 .remote_signers = in_number(power, "remote_signers"),
                                 .failed_returns = in_number(power, "failed_returns"),
                                 .returning = json_object_get(power, "returning")
                                                  ? in_number(power, "returning")
                                                  : in_number(power, "agents") -
                                                        in_number(power, "remote_signers")};
}

static void read_ladder(const json_t *object, struct report_ladder *ladder)
{
    const json_t *rehearsed = json_object_get(object, "rehearsed");
    const json_t *checksums = json_object_get(object, "rollback");
    for (enum ladder_state state = LADDER_NONE; state < LADDER_STATE_COUNT; state++)
        if (strcmp(in_text(object, "state"), ladder_state_name(state)) == 0)
            ladder->state = state;
    ladder->power = read_power(json_object_get(object, "power"));
    ladder->missing = read_list(object, "missing");
    READ_TEXT(ladder->genesis_file, object, "genesis_sha256");
    READ_TEXT(ladder->transactions, object, "transactions");
    READ_TEXT(ladder->sha256, object, "sha256");
    READ_TEXT(ladder->rehearsal_summary.text, object, "rehearsal");
    READ_TEXT(ladder->checksums.named, checksums, "named");
    READ_TEXT(ladder->checksums.text, checksums, "text");
    ladder->checksums.agrees = in_bool(checksums, "agrees");
    ladder->has_remote_signer = in_bool(object, "remote_signer");
    ladder->has_checksum = in_bool(object, "verified");
    ladder->has_rehearsal = json_is_object(rehearsed);
    ladder->rehearsal = rehearsal_from_json(rehearsed);
}

static void read_readiness(const json_t *sums, struct report_readiness *readiness)
{
    *readiness = (struct report_readiness){
        .is_known = json_is_object(sums),
        .total = in_number(sums, "total"),
        .needed = in_number(sums, "needed"),
        .ready = in_number(sums, "ready"),
        .not_ready = {in_number(sums, "not_ready"), in_number(sums, "not_ready_count"),
                      read_list(sums, "not_ready_validators")},
        .unknown = {in_number(sums, "unknown"), in_number(sums, "unknown_count"),
                    read_list(sums, "unknown_validators")}};
    READ_TEXT(readiness->text, sums, "text");
}

void report_from_json(const json_t *object, struct upgrade_report *report)
{
    const json_t *agreed = json_object_get(object, "agreed");
    const json_t *name_check = json_object_get(object, "name_check");
    const json_t *hindrances = json_object_get(object, "hindrances");
    const char *kind = in_text(object, "kind");
    *report = (struct upgrade_report){
        .subject = read_subject(object),
        .is_proposed = strcmp(kind, "proposed") == 0,
        .height = read_height(object, "height"),
        .has_halted = in_bool(object, "stands"),
        .binary = read_binary_state(object),
        .asks = in_bool(object, "asks"),
        .services = read_list(object, "beside"),
        .binaries = read_list(object, "programs"),
        .turn = find_name(turn_names, REPORT_TURN_COUNT, in_text(object, "turn")),
        .has_name_check = json_is_object(name_check),
        .name_check = rehearsal_result_from_json(name_check),
        .announced = {.arming = find_name(arming_names, ARMING_COUNT, in_text(agreed, "state")),
                      .is_shown = strcmp(kind, "agreed") == 0}};
    if (report->announced.is_shown)
        report->kind = "agreed";
    else if (strcmp(kind, "rolling") == 0)
        report->kind = "rolling";
    READ_TEXT(report->name, object, "name");
    READ_TEXT(report->time, object, "time");
    READ_TEXT(report->text, object, "text");
    READ_TEXT(report->needs, object, "needs");
    READ_TEXT(report->warning, object, "warning");
    READ_TEXT(report->doubt, object, "doubt");
    READ_TEXT(report->own_services, object, "services");
    READ_TEXT(report->announced.text, agreed, "text");
    for (size_t i = 0; i < json_array_size(hindrances) && i < REPORT_HINDRANCES_MAX; i++)
        text_fit(report->hindrances[report->hindrance_count++], sizeof *report->hindrances, "%s",
                 in_list(hindrances, i));
    read_ladder(object, &report->ladder);
    read_readiness(json_object_get(object, "readiness"), &report->readiness);
}
