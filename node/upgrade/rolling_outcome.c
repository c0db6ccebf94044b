/* Remembers whether a rolling plan's version has passed its trial on this host, or was undone. The
 * other agents hold their turns by that (coord/spread.h).
 *
 *     the turn stops the node --> the note "tried" --> its request ends --> the note "outcome"
 *
 * Both notes have the plan's fingerprint, so a turn that outlasts its plan is not taken for one of
 * the next. An outcome stands until a later turn has one. */
#include <string.h>

#include "coord/spread.h"
#include "node/base/json_value.h"
#include "node/guard/guard.h"
#include "node/guard/last_words.h"
#include "node/upgrade/host_failure.h"
#include "node/upgrade/internal.h"
#include "proto/base/encoding.h"

static const char TRIED[] = "tried", OUTCOME[] = "outcome", BINARY[] = "binary";

struct record_outcome rolling_outcome_get(const struct plan_notes *notes)
{
    const json_t *note = plan_notes_get(notes, OUTCOME);
    struct record_outcome outcome = {.plan = in_fingerprint(note, "plan"),
                                     .result =
                                         in_bool(note, "passed") ? SPREAD_PASSED : SPREAD_UNDONE};
    const char *code = in_text(note, "cause"); /* a note of 0.9.0 has only the words */
    host_cause_write_code(host_cause_read_code(*code ? code : in_text(note, "error")),
                          outcome.error);
    return note ? outcome : (struct record_outcome){};
}

const char *rolling_outcome_get_words(const struct plan_notes *notes)
{
    return in_text(plan_notes_get(notes, OUTCOME), "error");
}

/* Returns the note if it is about the rolling upgrade, or else nullptr. */
static const json_t *find_note(const struct agent *agent, const char *key)
{
    const struct upgrade_rolling *rolling = &agent->upgrade->rolling;
    const json_t *note = plan_notes_get(&agent->upgrade->notes, key);
    const bool is_present = in_fingerprint(note, "plan") == rolling_compute_fingerprint(rolling);
    return *rolling->name && is_present ? note : nullptr;
}

bool rolling_outcome_is_open(const struct agent *agent)
{
    return find_note(agent, TRIED) != nullptr;
}

bool rolling_outcome_is_undone(const struct agent *agent)
{
    const json_t *note = find_note(agent, OUTCOME);
    if (!note || in_bool(note, "passed") || !agent->runtime || rolling_outcome_is_open(agent))
        return false;
    const struct request *request = next_binary_find_request(agent);
    if (request && request->stage == REQUEST_WAITING)
        return false;
    const char *version = in_text(note, "version");
    const bool is_back_by_hand = *version && !life_is_changing(&agent->owner.life) &&
                                 runtime_is_installed(agent->runtime, version);
    return !is_back_by_hand;
}

enum spread_result rolling_outcome_find(const struct agent *agent, const char *name, int64_t time_s)
{
    static const char *const keys[] = {TRIED, OUTCOME};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const json_t *note = plan_notes_get(&agent->upgrade->notes, keys[i]);
        if (strcmp(in_text(note, "name"), name) != 0 || in_number(note, "time") != time_s)
            continue;
        if (keys[i] == TRIED)
            return SPREAD_TRYING;
        return in_bool(note, "passed") ? SPREAD_PASSED : SPREAD_UNDONE;
    }
    return SPREAD_UNTRIED;
}

void rolling_outcome_note_binary(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    const uint8_t *digest = ready_get_digest(upgrade->program.ready);
    const uint64_t plan = rolling_compute_fingerprint(&upgrade->rolling);
    if (digest && rolling_needs_binary(agent) && !rolling_is_overtaken(agent))
        plan_notes_put(&upgrade->notes, BINARY,
                       json_pack("{s:o, s:o}", "plan", json_fingerprint(plan), "sha256",
                                 json_hex(digest, RECORD_BINARY_SIZE)),
                       nullptr);
}

void rolling_outcome_recall_binary(const struct agent *agent, uint8_t binary[RECORD_BINARY_SIZE])
{
    const char *digits = in_text(find_note(agent, BINARY), "sha256");
    uint8_t bytes[RECORD_BINARY_SIZE];
    if (*digits && hex_decode(digits, strlen(digits), bytes, sizeof bytes))
        memcpy(binary, bytes, sizeof bytes);
}

/* Returns the latest request that waits for this version, or nullptr. */
static const struct request *find_waiting_request(const struct requests *requests,
                                                  const char *version)
{
    const struct request *request = requests_find_latest(requests, version);
    return request && request->stage == REQUEST_WAITING ? request : nullptr;
}

/* A restart with a version that has passed is no new trial of it. */
void rolling_outcome_note_stop(struct agent *agent)
{
    struct upgrade *upgrade = agent->upgrade;
    const uint64_t plan = rolling_compute_fingerprint(&upgrade->rolling);
    const struct record_outcome known = rolling_outcome_get(&upgrade->notes);
    const char *version = runtime_target(agent->runtime);
    const struct request *request = find_waiting_request(&agent->owner.requests, version);
    if (!*upgrade->rolling.name || *agent->node.missed || !request ||
        agent->core.memory.errand != ERRAND_REBOOT ||
        (known.plan == plan && known.result == SPREAD_PASSED))
        return;
    const bool is_named = upgrade->program.plan == plan && /* or its image is not known yet */
                          strcmp(version, next_binary_get_target(agent)) == 0;
    if (request->plan != plan && !is_named &&
        (!*version || strcmp(version, upgrade->rolling.name) != 0))
        return;
    if (known.plan == plan) /* a second try can have a different file */
        plan_notes_put(&upgrade->notes, BINARY, nullptr, nullptr);
    plan_notes_put(&upgrade->notes, TRIED,
                   json_pack("{s:o, s:o, s:I, s:o, s:o, s:o}", "plan", json_fingerprint(plan),
                             "name", json_text(upgrade->rolling.name), "time",
                             (json_int_t)upgrade->rolling.time_s, "request",
                             json_number(request->id), "version", json_text(version), "previous",
                             json_text(runtime_installed(agent->runtime))),
                   nullptr);
}

/* Saves the result of the turn that `tried` describes, which is not valid afterwards. Without a
 * failure, it has passed. */
static void save_outcome(struct agent *agent, const json_t *tried, struct host_failure failure)
{
    json_t *note = json_deep_copy(tried);
    json_set(note, "passed", json_boolean(failure.cause == HOST_CAUSE_NONE));
    json_set(note, "cause", json_text(host_cause_get_code(failure.cause)));
    json_set(note, "error", json_hide_secrets(failure.words));
    plan_notes_put(&agent->upgrade->notes, OUTCOME, note, nullptr);
    plan_notes_put(&agent->upgrade->notes, TRIED, nullptr, nullptr);
    agent->callbacks.announce(agent);
}

/* Returns whether the version from before that turn is installed again, under a different name. */
static bool is_previous_back(const struct agent *agent, const json_t *tried)
{
    const char *previous = in_text(tried, "previous"), *version = in_text(tried, "version");
    return *previous && *version && strcmp(runtime_installed(agent->runtime), previous) == 0 &&
           !runtime_is_installed(agent->runtime, version);
}

static struct host_failure blame_operator(void)
{
    return (struct host_failure){HOST_CAUSE_ROLLED_BACK,
                                 host_cause_describe(HOST_CAUSE_ROLLED_BACK)};
}

/* Returns the failure of the turn, in the node's own words or else the agent's. */
static struct host_failure explain_failure(const struct agent *agent)
{
    const struct guard_last_words *last = &agent->guard.last_words;
    const bool is_returning = *agent->node.cause && agent->core.memory.step == STEP_RESTORE;
    const char *quote = is_returning ? last->of_cause.quote : last->of_failure.quote;
    const char *sentence = is_returning ? agent->node.cause : agent->node.failure;
    if (*quote)
        return host_failure_read_quote(quote);
    return (struct host_failure){HOST_CAUSE_TURN, *sentence ? sentence : "it has failed its trial"};
}

/* Adds the driver's own name for what the turn has installed, such as an image's id, to the note
 * "tried". A version is given up under that name, which need not be the requested one. */
static void note_installed_name(struct agent *agent)
{
    const json_t *tried = plan_notes_get(&agent->upgrade->notes, TRIED);
    const char *installed = runtime_installed(agent->runtime);
    if (!tried || *in_text(tried, "installed") || !*installed ||
        strcmp(installed, in_text(tried, "previous")) == 0)
        return;
    json_t *note = json_deep_copy(tried);
    json_set(note, "installed", json_text(installed));
    plan_notes_put(&agent->upgrade->notes, TRIED, note, nullptr);
}

static bool is_given_up(const struct agent *agent, const json_t *tried)
{
    return guard_has_version_failed(agent, in_text(tried, "version")) ||
           guard_has_version_failed(agent, in_text(tried, "installed"));
}

/* A plan that leaves the node's version as it is has failed if its turn has. */
static void follow_trial(struct agent *agent, const json_t *tried)
{
    const char *version = in_text(tried, "version");
    const struct request *request =
        requests_find(&agent->owner.requests, (uint64_t)in_number(tried, "request"));
    if (request && request->stage < REQUEST_DONE)
        return;
    const bool has_failed = request && request->stage == REQUEST_FAILED;
    const enum spread_result result = spread_judge_trial(
        &(struct spread_trial){.stage = request ? request->stage : REQUEST_REPLACED,
                               .is_given_up = *version ? is_given_up(agent, tried) : has_failed,
                               .was_installed = *in_text(tried, "installed") != '\0',
                               .is_previous_back = is_previous_back(agent, tried)});
    if (result == SPREAD_UNTRIED && agent->core.memory.step == STEP_RESTORE)
        return; /* the version is given up when that step begins */
    if (result == SPREAD_PASSED)
        save_outcome(agent, tried, (struct host_failure){HOST_CAUSE_NONE, ""});
    else if (result == SPREAD_UNDONE)
        save_outcome(agent, tried, has_failed ? explain_failure(agent) : blame_operator());
    else
        plan_notes_put(&agent->upgrade->notes, TRIED, nullptr, nullptr);
}

/* A version that its operator takes back after the trial no longer vouches for the release. */
static void follow_passed_version(struct agent *agent, const json_t *outcome)
{
    const struct way_back *way = &agent->owner.life.way_back;
    const char *version = in_text(outcome, "version");
    const bool is_taken_back =
        *version && way->stage == WAY_BACK_USED && strcmp(way->patch, version) == 0;
    if (is_taken_back || is_previous_back(agent, outcome))
        save_outcome(agent, outcome, blame_operator());
}

void rolling_outcome_poll(struct agent *agent)
{
    if (!agent->turn.started || !agent->runtime)
        return;
    note_installed_name(agent);
    const json_t *tried = plan_notes_get(&agent->upgrade->notes, TRIED);
    const json_t *outcome = plan_notes_get(&agent->upgrade->notes, OUTCOME);
    if (tried)
        follow_trial(agent, tried);
    else if (in_bool(outcome, "passed"))
        follow_passed_version(agent, outcome);
}
