/* Counts the validators' reports about a rolling plan, and holds its turn (rolling_hold.h). */
#include "node/upgrade/rolling_hold.h"

#include <string.h>

#include "coord/spread.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/upgrade/host_failure.h"
#include "node/upgrade/internal.h"

static const char NOTE[] = "heard";
constexpr size_t QUOTED_NAME_BYTES = 24;

/* --- the reports --- */

/* Returns the saved reports about the rolling upgrade, by their validators' addresses, or nullptr. */
static json_t *get_reports(const struct upgrade *upgrade)
{
    const json_t *note = plan_notes_get(&upgrade->notes, NOTE);
    return in_fingerprint(note, "plan") == rolling_compute_fingerprint(&upgrade->rolling)
               ? json_object_get(note, "reports")
               : nullptr;
}

static struct record_outcome read_saved_outcome(const json_t *report, uint64_t plan)
{
    struct record_outcome outcome = {.plan = plan, .result = (uint8_t)in_number(report, "result")};
    host_cause_write_code(host_cause_read_code(in_text(report, "error")), outcome.error);
    return outcome;
}

/* Reads what the validator says now, of whichever plan. Returns false if it has no record. */
static bool read_present_outcome(const struct agent *agent, const uint8_t address[ADDRESS_SIZE],
                                 struct record_outcome *outcome)
{
    const uint32_t member = agent->gossip ? gossip_find(agent->gossip, address) : VALIDATOR_NONE;
    struct record record = {};
    if (memcmp(address, agent->self.validator, ADDRESS_SIZE) == 0)
        record.outcome = rolling_outcome_get(&agent->upgrade->notes);
    else if (member == VALIDATOR_NONE || !gossip_entry(agent->gossip, member).known)
        return false;
    else if (!gossip_record(agent->gossip, member, &record))
        record = (struct record){}; /* it has contradicted itself */
    *outcome = record.outcome;
    host_cause_write_code(host_cause_read_code(record.outcome.error), outcome->error);
    return true;
}

struct record_outcome rolling_hold_find_outcome(const struct agent *agent,
                                                const uint8_t address[ADDRESS_SIZE])
{
    const uint64_t plan = rolling_compute_fingerprint(&agent->upgrade->rolling);
    struct record_outcome outcome;
    char key[HEX_TEXT(ADDRESS_SIZE)];
    if (read_present_outcome(agent, address, &outcome))
        return outcome.plan == plan ? outcome : (struct record_outcome){};
    hex_encode_upper(address, ADDRESS_SIZE, key);
    return read_saved_outcome(json_object_get(get_reports(agent->upgrade), key), plan);
}

/* Counts the validator's report, and returns it if it counts. */
static struct record_outcome count_report(const struct agent *agent, uint32_t validator,
                                          struct spread_tally *tally)
{
    const struct view *view = agent_view(agent);
    const struct record_outcome outcome =
        rolling_hold_find_outcome(agent, view_validator(view, validator)->address);
    const struct spread_report report = {.plan = outcome.plan,
                                         .result = (enum spread_result)outcome.result,
                                         .has_left = spread_has_validator_left(view, validator)};
    return spread_count(tally, &report) ? outcome : (struct record_outcome){};
}

/* Counts all reports, and saves those that count. One success is enough, so the note does not grow
 * while a good release goes round. */
static struct spread_tally count_and_save_reports(struct agent *agent)
{
    const struct view *view = agent_view(agent);
    struct spread_tally tally = {.plan = rolling_compute_fingerprint(&agent->upgrade->rolling)};
    json_t *reports = json_object();
    char key[HEX_TEXT(ADDRESS_SIZE)];
    for (uint32_t i = 0; i < view_count(view) && tally.passed == 0; i++) {
        const struct record_outcome outcome = count_report(agent, i, &tally);
        if (outcome.result == SPREAD_UNTRIED)
            continue;
        hex_encode_upper(view_validator(view, i)->address, ADDRESS_SIZE, key);
        json_set(reports, key,
                 json_pack("{s:i, s:s}", "result", outcome.result, "error", outcome.error));
    }
    if (json_object_size(reports) > 0 || get_reports(agent->upgrade))
        plan_notes_put(
            &agent->upgrade->notes, NOTE,
            json_pack("{s:o, s:O}", "plan", json_fingerprint(tally.plan), "reports", reports),
            nullptr);
    json_decref(reports);
    return tally;
}

/* Counts the reports that were last saved. Without blocks, it is not known who has left since. */
static struct spread_tally count_saved_reports(const struct upgrade *upgrade)
{
    struct spread_tally tally = {.plan = rolling_compute_fingerprint(&upgrade->rolling)};
    json_t *reports = get_reports(upgrade);
    const char *key;
    const json_t *saved;
    json_object_foreach(reports, key, saved)
    {
        const struct spread_report report = {
            .plan = tally.plan, .result = (enum spread_result)in_number(saved, "result")};
        (void)spread_count(&tally, &report);
    }
    return tally;
}

/* --- the hold --- */

static bool is_request_waiting(const struct requests *requests, uint64_t plan)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].plan == plan && requests->list[i].stage == REQUEST_WAITING)
            return true;
    return false;
}

static struct spread_turn describe_turn(const struct agent *agent, uint64_t plan)
{
    const struct request_plans *plans = &agent->upgrade->standing.plans;
    struct spread_turn turn = spread_describe_turn(&agent->owner.requests, &agent->core.memory,
                                                   plan, next_binary_get_target(agent));
    turn.is_paused_for_plan = plan == plans->current && agent->core.told == REASON_BY_UPGRADE &&
                              agent->core.own.status == COORD_IS_PAUSED;
    turn.has_missed_halt = *agent->node.missed || plan == plans->missed;
    return turn;
}

static void announce_change(struct agent *agent, enum spread_answer answer)
{
    const char *name = agent->upgrade->rolling.name;
    if (answer == SPREAD_HOLDS)
        agent_say_of_upgrade(agent, LEVEL_INFO, name, "no turn starts for it any more");
    else if (answer == SPREAD_WORKS_ELSEWHERE)
        agent_say_of_upgrade(agent, LEVEL_INFO, name,
                             "it is no longer held, since it works on a different host");
    else if (*name)
        agent_say_of_upgrade(agent, LEVEL_INFO, name, "it is no longer held");
    agent_changed(agent);
}

/* A new agent decides before it has blocks, since a node that is down would need no permit. */
void rolling_hold_poll(struct agent *agent)
{
    struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (!agent->turn.started || !agent->runtime || agent->turn.stepping)
        return;
    const uint64_t plan = rolling_compute_fingerprint(rolling);
    const bool is_ahead = rolling_is_pending(agent) ||
                          (*rolling->name && is_request_waiting(&agent->owner.requests, plan));
    enum spread_answer answer = SPREAD_TOO_FEW_FAILED;
    if (is_ahead && !settings_bool(agent->settings, SETTING_GOSSIP_OFF)) {
        const struct spread_tally tally = agent_is_ready(agent)
                                              ? count_and_save_reports(agent)
                                              : count_saved_reports(agent->upgrade);
        const struct spread_turn turn = describe_turn(agent, plan);
        answer = spread_decide(&tally, &turn);
    }
    const bool was_held = rolling->is_held;
    rolling->is_held = answer == SPREAD_HOLDS;
    if (rolling->is_held != was_held)
        announce_change(agent, answer);
    if (rolling->is_held && agent->upgrade->standing.is_known)
        plan_requests_put_off(agent);
}

bool rolling_hold_is_on(const struct agent *agent)
{
    return agent->upgrade->rolling.is_held && *agent->upgrade->rolling.name;
}

/* --- the warning --- */

/* Returns whether a typed request would get a turn before the plan's time, which needs a YES. */
static bool can_try_here(const struct agent *agent)
{
    return !agent->core.plan.pending || agent->core.plan.voted_yes;
}

struct shell_line rolling_hold_build_override(const struct agent *agent)
{
    if (!can_try_here(agent))
        return (struct shell_line){};
    const char *target = next_binary_get_target(agent);
    return *target ? SHELL_LINE("stagger", "reboot", "--to", target)
                   : SHELL_LINE("stagger", "reboot");
}

static struct name_text name_validator(const struct agent *agent, const char *key)
{
    uint8_t address[ADDRESS_SIZE];
    const struct query_record *record = hex_decode(key, strlen(key), address, sizeof address)
                                            ? chain_record_at(agent_facts(agent), address)
                                            : nullptr;
    return name_cut(record && *record->moniker ? record->moniker : key, PROBLEM_NAME_MAX - 1);
}

/* A quotation mark in a validator's name would seem to end the quotation. */
struct problem rolling_hold_make_problem(const struct agent *agent)
{
    struct problem problem = problem_make_about(PROBLEM_RELEASE_HELD, agent->upgrade->rolling.name);
    json_t *reports = get_reports(agent->upgrade);
    char errors[2 * PROBLEM_QUOTE_MAX] = "";
    const char *key;
    const json_t *report;
    json_object_foreach(reports, key, report)
    {
        const struct name_text name = name_validator(agent, key);
        const char *error = host_cause_describe(host_cause_read_code(in_text(report, "error")));
        const size_t used = strlen(errors);
        problem_add_name(&problem, "undone by", name.text);
        if (used < PROBLEM_QUOTE_MAX)
            text_fit(errors + used, sizeof errors - used, "%s%s: %s", used > 0 ? " | " : "",
                     name_cut(name.text, QUOTED_NAME_BYTES).text, error);
    }
    for (char *mark = errors; (mark = strchr(mark, '"')) != nullptr;)
        *mark = '\'';
    problem_explain(&problem,
                    "%zu validators have undone its version, and none reports that it works, so "
                    "this node gets no turn for it",
                    json_object_size(reports));
    problem_quote(&problem, QUOTE_VALIDATORS, errors);
    problem_advise(&problem, advice_offer(SHELL_LINE("stagger", "upgrade", "status"),
                                          "see the causes, and wait for a fixed plan"));
    problem_advise(
        &problem, can_try_here(agent)
                      ? advice_mention(rolling_hold_build_override(agent), "or try it all the same")
                      : advice_say("or ask a validator that has voted YES to try it"));
    return problem;
}
