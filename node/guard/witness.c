/* Gathers the facts for coord/witness.h, and stores its stage (witness.h). */
#include "node/guard/witness.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node/base/file.h"
#include "node/guard/key_internal.h"
#include "node/guard/key_scan.h"
#include "node/guard/stored.h"
#include "node/home/places.h"
#include "node/state/pace.h"
#include "proto/base/encoding.h"

#define NAME "awaits-witness"
#define WAYS_OUT                                                                                   \
    "name one with `stagger setup --others URL`, or promise to stop any spare yourself "           \
    "with `stagger setup --others none`"

/* A witness is asked about itself after so long: */
constexpr int64_t ASK_IN_WAIT_MS = 2000;
constexpr int64_t ASK_UNHEARD_MS = 5000; /* while none answers */
constexpr int64_t ASK_MS = 60'000;
constexpr int64_t RENEW_MS = 20'000; /* evidence begins the two minutes again, at most so often */

/* --- the record --- */

static const char *const stage_names[WITNESS_STAGE_COUNT] = {
    "free", "held", "waiting", "cleared", "ended", "paged", "inherited"};

static struct key_wait load_wait(const char *dir)
{
    char text[80] = "";
    size_t size = 0;
    bool is_missing = false;
    if (!file_load(dir, NAME, text, sizeof text - 1, &size, &is_missing, nullptr))
        return (struct key_wait){.stage = is_missing ? WITNESS_FREE : WITNESS_HELD};
    char *rest = text;
    const char *name = strsep(&rest, " ");
    struct key_wait wait = {.stage = WITNESS_HELD};
    for (enum witness_stage stage = WITNESS_HELD; rest && stage < WITNESS_STAGE_COUNT; stage++)
        if (strcmp(name, stage_names[stage]) == 0) {
            wait.stage = stage;
            wait.stopped.ms = strtoll(rest, &rest, 10);
            wait.since.ms = strtoll(rest, nullptr, 10) & INT64_MAX;
        }
    return wait;
}

static void save_wait(struct agent *agent)
{
    struct key_wait *wait = &agent->guard.key.wait;
    char text[80];
    text_fit(text, sizeof text, "%s %" PRId64 " %" PRId64 "\n", stage_names[wait->stage],
             wait->stopped.ms, wait->since.ms);
    if (wait->stage == WITNESS_FREE)
        wait->is_unsaved = !file_remove(agent_dir(agent), NAME) &&
                           load_wait(agent_dir(agent)).stage != WITNESS_FREE;
    else
        wait->is_unsaved = !file_save(agent_dir(agent), NAME, text, strlen(text), nullptr);
}

static void note_request(struct key_wait *wait)
{
    wait->asked = agent_now();
    wait->asked_ms = zclock_mono();
}

void key_load_wait(struct agent *agent)
{
    agent->guard.key.wait = load_wait(agent_dir(agent));
    note_request(&agent->guard.key.wait);
}

void stored_add_wait_facts(const char *dir, struct start_facts *facts)
{
    const enum witness_stage stage = load_wait(dir).stage;
    facts->is_in_maintenance |= stage != WITNESS_FREE && stage != WITNESS_CLEARED;
}

void key_enter_stage(struct agent *agent, enum witness_stage stage)
{
    struct key_wait *wait = &agent->guard.key.wait;
    if (stage == wait->stage)
        return;
    if (stage == WITNESS_HELD && wait->stage == WITNESS_FREE)
        wait->stopped = agent_now();
    if (stage == WITNESS_WAITING) {
        note_request(wait);
        wait->since = wait->asked;
    }
    wait->stage = stage;
    save_wait(agent);
}

/* --- the facts --- */

/* Returns the highest point that the node is known to have signed. */
static struct signing_point read_signing_state(const struct agent *agent)
{
    const struct key_reading now = key_begin_reading(agent);
    return signing_is_lower(now.file, now.copy) ? now.copy : now.file;
}

/* A node that is not a validator has no spare, unless its key has signed. */
static bool has_key_to_guard(const struct agent *agent)
{
    return agent->guard.key.is_local && runtime_driver(agent->settings)->starts &&
           (!agent_is_follower(agent) || read_signing_state(agent).height > 0);
}

/* Returns what the witnesses have shown. Only for a request that waits is that ever evidence. */
static enum witness_finding weigh_witnesses(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    struct key_testimony shown;
    key_scan_gather_testimony(key->scan, key->wait.asked_ms, &shown);
    struct witness_sight sight = {.reports = shown.reports,
                                  .count = shown.count,
                                  .now = agent_now(),
                                  .asked = key->wait.asked,
                                  .pace_ms = agent_pace_ms(agent),
                                  .busy_ms = pace_measure(agent).busy_ms,
                                  .signed_at = shown.signature.point.height,
                                  .has_twin = shown.has_twin,
                                  .voted = shown.voted};
    if (key_knows_state(&key->history))
        sight.own = read_signing_state(agent);
    else if (shown.signature.time.ms <= key->wait.stopped.ms)
        sight.own = shown.signature.point; /* its date has to stand in for the state */
    return witness_weigh(&sight);
}

static enum witness_node judge_node(const struct agent *agent)
{
    const struct vitals_run *run = &agent->vitals.run;
    if (!guard_is_node_seen_running(agent))
        return WITNESS_NODE_DOWN;
    if (!run->answers)
        return agent->runtime && runtime_sees_node(agent->runtime) ? WITNESS_NODE_SILENT
                                                                   : WITNESS_NODE_DOWN;
    return agent_is_own_validator(agent, run->status.address) ? WITNESS_NODE_BACK
                                                              : WITNESS_NODE_OTHER_KEY;
}

/* The core returns without a node in step only if the chain would otherwise stop for good. */
static bool is_upgrade_due(const struct agent *agent)
{
    if (agent->instance.suspended)
        return true;
    return settings_chain(agent->settings)->plans_have_time && agent->turn.started &&
           coord_may_return(&agent->core, &(struct coord_node){}, agent_view(agent),
                            agent_clock(agent));
}

static struct witness_facts gather_facts(const struct agent *agent)
{
    const bool has_turn = agent_find_turn_memory(agent) != nullptr;
    return (struct witness_facts){
        .node = judge_node(agent),
        .is_in_maintenance =
            has_turn ? agent_is_in_maintenance(agent) : agent->turn.kept.is_in_maintenance,
        .ends_with_boot = *agent->turn.until_boot != '\0' || !has_turn,
        .has_key = has_key_to_guard(agent),
        .is_upgrade_due = is_upgrade_due(agent),
        .signs_elsewhere = guard_signs_elsewhere(agent),
        .has_standing_word = settings_has_no_witness(agent->settings),
        .waited_ms = instant_since(agent_now(), agent->guard.key.wait.since),
        .finding = weigh_witnesses(agent)};
}

/* --- the stage --- */

bool key_follow_wait(struct agent *agent)
{
    struct key_wait *wait = &agent->guard.key.wait;
    if (!agent->guard.key.scan || (wait->stage == WITNESS_FREE && !agent_is_in_maintenance(agent)))
        return true;
    const struct witness_facts facts = gather_facts(agent);
    const struct witness_verdict verdict = witness_decide(wait->stage, &facts);
    if (verdict.stage == WITNESS_ENDED && wait->stage != WITNESS_ENDED) {
        wait->last_finding = facts.signs_elsewhere ? WITNESS_SEES_KEY : facts.finding;
        agent->log.urgent++;
    }
    key_enter_stage(agent, verdict.stage);
    if (verdict.has_evidence && facts.waited_ms >= RENEW_MS) { /* something else delays the start */
        wait->since = agent_now();
        save_wait(agent);
    }
    return verdict.lets_start;
}

void guard_follow_maintenance(struct agent *agent)
{
    (void)key_follow_wait(agent);
}

void guard_take_witness_event(struct agent *agent, enum witness_event event)
{
    struct key_wait *wait = &agent->guard.key.wait;
    if (event == WITNESS_ON_UNPAUSE && wait->stage == WITNESS_WAITING) {
        wait->since = agent_now();
        save_wait(agent);
    }
    key_enter_stage(agent, witness_take_event(wait->stage, event));
    guard_follow_maintenance(agent);
}

/* Returns whether the node would sign as the validator. One without a key file creates a new key. */
static bool has_validator_key(const struct agent *agent)
{
    const char *home = place_home(agent->settings);
    char validator[sizeof agent->guard.key.address];
    if (!agent->guard.key.is_local)
        return (home && place_signs_remotely(home)) ||
               settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON);
    hex_encode_upper(agent->self.validator, ADDRESS_SIZE, validator);
    return strcmp(validator, agent->guard.key.address) == 0;
}

void key_note_witnessed_start(struct agent *agent)
{
    const bool has_other_key =
        agent->self.known && !agent_is_follower(agent) && !has_validator_key(agent);
    const enum witness_event event =
        has_other_key ? WITNESS_ON_START_WITH_OTHER_KEY : WITNESS_ON_START;
    key_enter_stage(agent, witness_take_event(agent->guard.key.wait.stage, event));
}

void key_poll_wait(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (key->wait.stage == WITNESS_INHERITED)
        key_clear_leftovers(agent);
    guard_follow_maintenance(agent);
    if (key->wait.is_unsaved)
        save_wait(agent);
    if (!key->is_local || !runtime_driver(agent->settings)->starts ||
        (agent_is_follower(agent) && key->wait.stage != WITNESS_WAITING))
        return;
    int64_t interval_ms =
        key_scan_measure_unheard_ms(key->scan) > 2 * ASK_MS ? ASK_UNHEARD_MS : ASK_MS;
    if (key->wait.stage == WITNESS_WAITING) {
        interval_ms = ASK_IN_WAIT_MS;
        key_hasten(agent);
    }
    const int64_t still_ms = witness_get_still_ms(pace_measure(agent).busy_ms);
    key_scan_probe(key->scan, interval_ms, key->wait.stage == WITNESS_FREE ? INT64_MAX : still_ms);
}

/* --- in words --- */

const char *guard_explain_missing_witness(const struct agent *agent)
{
    const struct runtime_driver *driver = runtime_driver(agent->settings);
    const struct guard_key *key = &agent->guard.key;
    const bool is_validator = key->is_local && !agent_is_follower(agent);
    const struct witness_pause pause = {
        .stops_validator = is_validator && driver->starts && !driver->runs_commands,
        .has_standing_word = settings_has_no_witness(agent->settings),
        .unheard_ms = key->scan ? key_scan_measure_unheard_ms(key->scan) : INT64_MAX};
    if (!witness_refuses_pause(pause))
        return nullptr;
    return guard_get_key_sight(agent).has_sources
               ? "no witness answers, so nothing could show after a maintenance that no spare "
                 "signs: " WAYS_OUT
               : "there is no witness, a different node that shows after a maintenance that no "
                 "spare signs: " WAYS_OUT;
}

static const char *describe_finding(enum witness_finding finding)
{
    switch (finding) {
    case WITNESS_NOT_SET:
        return "chain.others has no witness";
    case WITNESS_SILENT:
        return "no witness answers for this chain";
    case WITNESS_BEHIND:
        return "the witness is behind the chain, or this host's clock is ahead";
    case WITNESS_HIDES_VOTES:
        return "the witness stands still, and does not show the votes for the next block";
    case WITNESS_STANDS_ALONE:
        return "the witness stands still, and no two further nodes confirm that the chain does";
    case WITNESS_HAS_KEY:
        return "a node of chain.others or of the group runs with this validator's key";
    case WITNESS_SEES_KEY:
        return "one of the latest blocks has a signature that this node might not have made";
    case WITNESS_SEES_VOTE:
        return "the key has cast a vote that this node's signing state does not show";
    default:
        return "no witness has shown in time that the key is silent";
    }
}

const char *guard_explain_missing_evidence(const struct agent *agent)
{
    const struct key_wait *wait = &agent->guard.key.wait;
    if (wait->stage == WITNESS_FREE || wait->stage == WITNESS_CLEARED ||
        guard_awaits_key_release(agent))
        return nullptr;
    const struct witness_facts facts = gather_facts(agent);
    if (!facts.has_key || facts.is_upgrade_due || facts.has_standing_word)
        return nullptr;
    if (facts.node != WITNESS_NODE_DOWN || witness_is_promising(facts.finding))
        return nullptr;
    return describe_finding(facts.finding);
}

const char *guard_explain_ended_request(const struct agent *agent)
{
    const struct key_wait *wait = &agent->guard.key.wait;
    const bool is_remembered = wait->last_finding != WITNESS_NOT_SET;
    return describe_finding(is_remembered ? wait->last_finding : weigh_witnesses(agent));
}
