/* Writes an upgrade's report as JSON (report.h). */
#include "node/base/json_value.h"
#include "node/upgrade/report.h"

static const char *const turn_names[REPORT_TURN_COUNT] = {
    [REPORT_TURN_ABSENT] = "",           [REPORT_TURN_WAITS] = "waits",
    [REPORT_TURN_MISSED] = "missed",     [REPORT_TURN_REQUESTED] = "requested",
    [REPORT_TURN_FAILED] = "failed",     [REPORT_TURN_DONE] = "done",
    [REPORT_TURN_NEEDLESS] = "none",     [REPORT_TURN_HELD] = "waits",
    [REPORT_TURN_AWAITS_TRIAL] = "waits"};

static const char *const arming_names[ARMING_COUNT] = {[ARMING_ABSENT] = "",
                                                       [ARMING_WAITS] = "arming",
                                                       [ARMING_MOVES] = "moving",
                                                       [ARMING_DONE] = "armed",
                                                       [ARMING_BLOCKED] = "blocked",
                                                       [ARMING_HALTED] = "halted",
                                                       [ARMING_INSTALLED] = "installed",
                                                       [ARMING_MISSED] = "missed",
                                                       [ARMING_CANCELLED] = "cancelled"};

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
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "total",
                     (json_int_t)power->total, "needed", (json_int_t)power->needed, "agents",
                     (json_int_t)power->heard, "ready", (json_int_t)power->ready, "halted",
                     (json_int_t)power->halted, "genesis", (json_int_t)power->genesis, "launched",
                     (json_int_t)power->launched, "enrolled", (json_int_t)power->enrolled,
                     "remote_signers", (json_int_t)power->remote_signers, "failed_returns",
                     (json_int_t)power->failed_returns, "unaccepted_losses",
                     (json_int_t)power->unaccepted_losses, "returning",
                     (json_int_t)power->returning);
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
    json_set(object, "awaits_consent", json_boolean(ladder->awaits_consent));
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

static json_t *write_first_trial(const struct report_first_trial *wait)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "moniker", json_some(wait->moniker), "address",
                     json_some(wait->address), "left_ms",
                     wait->left_ms > 0 ? json_integer(wait->left_ms) : json_null(), "text",
                     json_text(wait->text));
}

/* Adds the keys that depend on what the report is about. */
static void add_subject(const struct upgrade_report *report, json_t *object)
{
    enum report_subject subject = report->subject;
    if (report->kind && !report->announced.is_shown)
        json_set(object, "kind", json_string(report->kind));
    if (report->turn != REPORT_TURN_ABSENT)
        json_set(object, "turn", json_string(turn_names[report->turn]));
    if (report->turn == REPORT_TURN_AWAITS_TRIAL)
        json_set(object, "first_trial", write_first_trial(&report->first_trial));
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
    char text[UPGRADE_TEXT_MAX];
    json_t *list = json_array();
    for (uint32_t i = 0; i < report->hindrance_count; i++)
        (void)json_array_append_new(
            list, json_text(report_describe_hindrance(&report->hindrances[i], text)));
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
