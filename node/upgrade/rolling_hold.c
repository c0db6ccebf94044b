/* Counts the validators' reports about a rolling plan, and withholds its turn (rolling_hold.h). */
#include "node/upgrade/rolling_hold.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "coord/source.h"
#include "node/base/json_value.h"
#include "node/base/name_text.h"
#include "node/guard/guard.h"
#include "node/upgrade/host_failure.h"
#include "node/upgrade/internal.h"

static const char NOTE[] = "heard", SPENT_NOTE[] = "spent";
constexpr int64_t SAVE_MS = 60'000;
constexpr int64_t STEP_MAX_MS = 5000; /* an agent that has stalled has not listened */
constexpr int64_t MINUTE_MS = 60'000;
constexpr int64_t TURN_MS = 90'000; /* of most installations */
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

/* Returns the validator's report with this outcome, and what the order needs to know of it. */
static struct spread_report describe_report(const struct agent *agent, struct digest *digest,
                                            uint32_t validator, struct record_outcome outcome)
{
    const struct view *view = agent_view(agent);
    const uint8_t *address = view_validator(view, validator)->address;
    const uint32_t member = agent->gossip ? gossip_find(agent->gossip, address) : VALIDATOR_NONE;
    const bool is_other = validator != agent->core.self && member != VALIDATOR_NONE;
    char key[HEX_TEXT(ADDRESS_SIZE)];
    hex_encode_upper(address, ADDRESS_SIZE, key);
    return (struct spread_report){
        .plan = outcome.plan,
        .result = (enum spread_result)outcome.result,
        .presence = spread_find_presence(view, validator),
        .is_stale = is_other && source_is_silent(gossip_entry(agent->gossip, member).heard_ms),
        .validator = validator,
        .lot = spread_compute_lot(digest, outcome.plan, address),
        .spent_ms = in_number(agent->upgrade->rolling.wait.spent, key)};
}

/* Counts the validator's report, and returns it if it counts as a success or a failure. */
static struct record_outcome count_report(const struct agent *agent, struct digest *digest,
                                          uint32_t validator, struct spread_tally *tally)
{
    struct record_outcome outcome =
        rolling_hold_find_outcome(agent, view_validator(agent_view(agent), validator)->address);
    if (validator == agent->core.self && outcome.result == SPREAD_UNTRIED)
        outcome = (struct record_outcome){
            .plan = tally->plan,
            .result = (uint8_t)spread_choose_report(&agent->upgrade->rolling.wait.turn)};
    if (outcome.result == SPREAD_UNTRIED)
        return outcome;
    const struct spread_report report = describe_report(agent, digest, validator, outcome);
    return spread_count(tally, &report) ? outcome : (struct record_outcome){};
}

/* Counts all reports, and saves the successes and failures. One success is enough, so the note does
 * not grow while a good release goes round. */
static struct spread_tally count_and_save_reports(struct agent *agent)
{
    const struct view *view = agent_view(agent);
    struct spread_tally tally = {.plan = rolling_compute_fingerprint(&agent->upgrade->rolling)};
    struct digest *digest = digest_create();
    json_t *reports = json_object();
    char key[HEX_TEXT(ADDRESS_SIZE)];
    assert(digest);
    for (uint32_t i = 0; i < view_count(view) && tally.passed == 0; i++) {
        const struct record_outcome outcome = count_report(agent, digest, i, &tally);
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
    digest_destroy(&digest);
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

/* --- the decision --- */

static bool is_request_waiting(const struct requests *requests, uint64_t plan)
{
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].plan == plan && requests->list[i].stage == REQUEST_WAITING)
            return true;
    return false;
}

static struct spread_turn describe_turn(const struct agent *agent)
{
    const uint64_t plan = rolling_compute_fingerprint(&agent->upgrade->rolling);
    struct spread_turn turn = spread_describe_turn(&agent->owner.requests, &agent->core, plan,
                                                   next_binary_get_target(agent));
    turn.has_begun |= rolling_outcome_is_open(agent);
    turn.has_missed_halt = *agent->node.missed || plan == agent->upgrade->standing.plans.missed;
    return turn;
}

/* Returns whether this agent hears others, and has a turn for the rolling upgrade ahead of it or in
 * progress. */
static bool has_decision_to_make(const struct agent *agent, const struct spread_turn *turn)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    if (!*rolling->name || settings_bool(agent->settings, SETTING_GOSSIP_OFF) ||
        !agent->self.signer || agent_is_follower(agent))
        return false;
    return rolling_is_pending(agent) || turn->is_typed || turn->has_begun ||
           is_request_waiting(&agent->owner.requests, rolling_compute_fingerprint(rolling));
}

/* Adds what only the host knows to what the chain would make of the turn. */
static struct spread_prospect judge_prospect(const struct agent *agent,
                                             const struct spread_turn *turn)
{
    const char *needs;
    if (!agent_is_ready(agent))
        return (struct spread_prospect){.ability = SPREAD_UNABLE, .obstacle = REASON_HISTORY};
    const int64_t expected_ms = turn->is_requested
                                    ? agent->core.memory.expected_ms
                                    : settings_ms(agent->settings, SETTING_AGENT_EXPECTED);
    struct spread_prospect prospect =
        spread_judge_prospect(&agent->core, agent_view(agent), turn, expected_ms);
    const bool is_wanted =
        turn->is_requested ||
        (rolling_is_pending(agent) && rolling_is_allowed(agent) && rolling_is_ready(agent, &needs));
    const bool is_hindered = *rolling_get_lasting_refusal(agent) || guard_bars_restart(agent) ||
                             agent->node.findings.holds_turn;
    if (!is_wanted)
        prospect.ability = SPREAD_UNABLE;
    else if (is_hindered && prospect.ability == SPREAD_ABLE)
        prospect.ability = SPREAD_HINDERED;
    return prospect;
}

/* Begins the wait for this plan, with the times that an earlier agent has saved. 0 ends it. */
static void begin_wait(struct upgrade *upgrade, uint64_t plan)
{
    const json_t *note = plan_notes_get(&upgrade->notes, SPENT_NOTE);
    const json_t *saved =
        in_fingerprint(note, "plan") == plan ? json_object_get(note, "ms") : nullptr;
    json_decref(upgrade->rolling.wait.spent);
    upgrade->rolling.wait = (struct rolling_wait){
        .tally = {.plan = plan},
        .spent = json_is_object(saved) ? json_deep_copy(saved) : json_object(),
        .decided_ms = zclock_mono()};
}

/* Adds to the time of the validator that comes first, and saves all times once a minute. */
static void charge_first(struct agent *agent, int64_t delay_ms)
{
    struct rolling_wait *wait = &agent->upgrade->rolling.wait;
    char key[HEX_TEXT(ADDRESS_SIZE)];
    if (delay_ms == 0)
        return;
    hex_encode_upper(wait->first, ADDRESS_SIZE, key);
    json_set(wait->spent, key, json_integer(in_number(wait->spent, key) + delay_ms));
    wait->unsaved_ms += delay_ms;
    if (wait->unsaved_ms < SAVE_MS)
        return;
    wait->unsaved_ms = 0;
    plan_notes_put(&agent->upgrade->notes, SPENT_NOTE,
                   json_pack("{s:o, s:o}", "plan", json_fingerprint(wait->tally.plan), "ms",
                             json_deep_copy(wait->spent)),
                   nullptr);
}

/* A new agent decides before it has blocks, since a node that is down would need no permit. */
static void decide(struct agent *agent, struct spread_turn turn)
{
    struct rolling_wait *wait = &agent->upgrade->rolling.wait;
    const struct spread_prospect prospect = judge_prospect(agent, &turn);
    const int64_t elapsed_ms = zclock_mono() - wait->decided_ms;
    turn.ability = prospect.ability;
    turn.first_ms = wait->turn.first_ms;
    wait->turn = turn;
    wait->obstacle = prospect.obstacle;
    wait->decided_ms += elapsed_ms;
    wait->tally =
        agent_is_ready(agent) ? count_and_save_reports(agent) : count_saved_reports(agent->upgrade);
    if (wait->tally.first.result != SPREAD_UNTRIED)
        memcpy(wait->first, view_validator(agent_view(agent), wait->tally.first.validator)->address,
               ADDRESS_SIZE);
    wait->answer = spread_decide(&wait->tally, &wait->turn);
    charge_first(agent, spread_pass_time(&wait->tally, &wait->turn, prospect.has_room,
                                         elapsed_ms < STEP_MAX_MS ? elapsed_ms : STEP_MAX_MS));
}

static void announce_change(struct agent *agent, enum spread_answer before)
{
    const char *name = agent->upgrade->rolling.name;
    const struct rolling_wait *wait = &agent->upgrade->rolling.wait;
    const bool has_passed = wait->tally.passed > 0;
    struct report_first_trial described = {};
    if (wait->answer == SPREAD_HOLDS)
        agent_say_of_upgrade(agent, LEVEL_INFO, name, "no turn starts for it any more");
    else if (before == SPREAD_HOLDS && *name)
        agent_say_of_upgrade(agent, LEVEL_INFO, name, "it is no longer held%s",
                             has_passed ? ", since it works on a different host" : "");
    else if (has_passed && spread_withholds(before))
        agent_say_of_upgrade(agent, LEVEL_INFO, name,
                             "it has passed its trial on a different host");
    else if (wait->turn.ability != SPREAD_UNABLE && rolling_hold_describe_wait(agent, &described))
        agent_say_of_upgrade(agent, LEVEL_INFO, name, "%s", described.text);
    agent_changed(agent);
}

void rolling_hold_poll(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    const struct rolling_wait *wait = &upgrade->rolling.wait;
    if (!agent->turn.started || !agent->runtime || agent->turn.stepping)
        return;
    const struct rolling_wait before = *wait;
    const struct spread_turn turn = describe_turn(agent);
    const uint64_t plan =
        has_decision_to_make(agent, &turn) ? rolling_compute_fingerprint(&upgrade->rolling) : 0;
    if (plan != wait->tally.plan)
        begin_wait(upgrade, plan);
    if (plan != 0)
        decide(agent, turn);
    const bool has_other_first =
        wait->answer == SPREAD_AWAITS_FIRST && memcmp(wait->first, before.first, ADDRESS_SIZE) != 0;
    if (wait->answer != before.answer || has_other_first)
        announce_change(agent, before.answer);
    if (spread_choose_report(&wait->turn) != spread_choose_report(&before.turn))
        agent->callbacks.announce(agent);
    if (rolling_hold_withholds_turn(agent) && upgrade->standing.is_known)
        plan_requests_put_off(agent);
}

/* Returns whether the latest decision is about the present rolling upgrade. */
static bool is_decided(const struct upgrade_rolling *rolling)
{
    return *rolling->name && rolling->wait.tally.plan == rolling_compute_fingerprint(rolling);
}

bool rolling_hold_is_on(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return is_decided(rolling) && rolling->wait.answer == SPREAD_HOLDS;
}

bool rolling_hold_withholds_turn(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    return is_decided(rolling) && spread_withholds(rolling->wait.answer);
}

/* A trial is told from the note, since a new agent gossips before it decides. A second try hides no
 * failure by which the release is held. */
struct record_outcome rolling_hold_describe_own(const struct agent *agent)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const struct record_outcome known = rolling_outcome_get(&agent->upgrade->notes);
    const uint64_t plan = rolling_compute_fingerprint(rolling);
    const bool is_open = is_decided(rolling) && rolling->wait.tally.passed == 0;
    enum spread_result result =
        is_open ? spread_choose_report(&rolling->wait.turn) : SPREAD_UNTRIED;
    if (rolling_outcome_is_open(agent) && known.plan != plan)
        result = SPREAD_TRYING;
    const bool tries_again = known.result == SPREAD_UNDONE && result == SPREAD_TRYING &&
                             rolling->wait.tally.undone < SPREAD_UNDONE_MIN;
    if (result == SPREAD_UNTRIED || (known.plan == plan && !tries_again))
        return known;
    return (struct record_outcome){.plan = plan, .result = (uint8_t)result};
}

/* --- the wait for the first trial --- */

/* Returns the time until the first validator is back from its turn, or minus the time since then. */
static int64_t estimate_turn_of_first_ms(const struct agent *agent)
{
    const struct spread_report *first = &agent->upgrade->rolling.wait.tally.first;
    const uint32_t validator =
        agent_is_ready(agent) ? view_find(agent_view(agent), agent->upgrade->rolling.wait.first)
                              : VALIDATOR_NONE;
    if (validator == VALIDATOR_NONE || first->result != SPREAD_TRYING)
        return TURN_MS;
    const struct view *view = agent_view(agent);
    const struct height pause = view_validator(view, validator)->pause;
    const struct height back = feed_validator(agent->feed, validator).since;
    const int64_t back_ms =
        (int64_t)height_before(view_head(view), back.n).n * agent_block_ms(agent);
    const bool is_back = pause.n > 0 && back.n > pause.n && back_ms < SPREAD_DELAY_MS &&
                         view_in_set(view, validator, height_after(view_head(view), 1));
    return is_back ? -back_ms : TURN_MS;
}

static void describe_first(const struct agent *agent, struct report_first_trial *described)
{
    const struct rolling_wait *wait = &agent->upgrade->rolling.wait;
    const struct query_record *record = chain_record_at(agent_facts(agent), wait->first);
    const char *doing = "tries it first";
    if (wait->tally.first.result == SPREAD_TRYING)
        doing = "has it in its turn or on trial";
    else if (wait->tally.first.result == SPREAD_UNDONE)
        doing = "has undone it, and is not back in the set";
    hex_encode_upper(wait->first, ADDRESS_SIZE, described->address);
    text_fit(described->moniker, sizeof described->moniker, "%s", record ? record->moniker : "");
    described->left_ms = spread_estimate_wait_ms(&wait->tally, estimate_turn_of_first_ms(agent));
    const bool is_limit = described->left_ms == SPREAD_DELAY_MS - wait->tally.first.spent_ms;
    text_fit(
        described->text, sizeof described->text,
        "this node waits for %s, which %s: %s %" PRId64 " min",
        name_show(*described->moniker ? described->moniker : described->address, QUOTED_NAME_BYTES)
            .text,
        doing, is_limit ? "at most" : "about", (described->left_ms + MINUTE_MS - 1) / MINUTE_MS);
}

bool rolling_hold_describe_wait(const struct agent *agent, struct report_first_trial *described)
{
    const struct rolling_wait *wait = &agent->upgrade->rolling.wait;
    if (!rolling_hold_withholds_turn(agent) || wait->answer == SPREAD_HOLDS)
        return false;
    if (wait->answer == SPREAD_AWAITS_FIRST) {
        describe_first(agent, described);
    } else if (wait->answer == SPREAD_CANNOT_GO && wait->obstacle != REASON_NONE) {
        text_fit(described->text, sizeof described->text,
                 "it has passed no trial yet, and this node can take no turn now: %s",
                 coord_reason_sentence(wait->obstacle));
    } else {
        const int64_t left_ms = SPREAD_LISTEN_MS - wait->turn.first_ms;
        described->left_ms = left_ms > 0 ? left_ms : 0;
        text_fit(described->text, sizeof described->text,
                 "this node tries it first, unless it hears of a validator ahead of it within half "
                 "a minute");
    }
    return true;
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
