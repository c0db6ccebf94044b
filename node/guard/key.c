/* Watches whether the node's key signs on a different host: feeds coord/key_history.h, and keeps
 * its verdict.
 *
 * Every commit that the agent reads is judged. While the node shows the chain's latest blocks, the
 * feed's are all there are. Otherwise the node is read each second, and every source is asked
 * (key_scan.h). That is also done while old blocks are searched for the previous agent's note. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "coord/source.h"
#include "node/base/json_value.h"
#include "node/guard/key_internal.h"
#include "node/guard/key_scan.h"
#include "node/home/holder.h"
#include "node/home/places.h"
#include "node/state/pace.h"
#include "node/vitals/witness.h"
#include "proto/base/encoding.h"

#define READ_MS 1000
#define READ_IDLE_CHAIN_MS 5000
/* from its last block to its first vote, a node that catches up takes about a second */
#define HASTE_MS 100
#define HASTE_NEAR_MS 3600000 /* a node that is further behind is read without haste */
#define ANSWER_MS 2000        /* after so long, the node counts as silent in this reading */
#define IDENTIFY_MS 10000

/* --- the key --- */

/* Finds which key the node has, and for which chain. If the home does not tell, it is taken to be
 * the validator's, unless the agent runs the node there: such a node would create a new one.
 * Returns false if there is none, or a remote signer has it. */
static bool find_target(const struct agent *agent, const struct signing_owner *owner,
                        struct key_target *target)
{
    const char *home = place_home(agent->settings);
    *target = (struct key_target){.is_other_kind = owner->is_key_of_other_kind};
    signing_owner_get_chain_id(owner, target->chain_id);
    if (!*target->chain_id)
        snprintf(target->chain_id, sizeof target->chain_id, "%s", agent->self.chain_id);
    if (home && place_signs_remotely(home))
        return false;
    bool has_key = hex_decode(owner->key, strlen(owner->key), target->address, ADDRESS_SIZE);
    if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
        (!has_key || agent->guard.key.history.is_file_unused))
        return false; /* the operator's word for a remote signer that the home does not show */
    if (has_key)
        return true;
    memcpy(target->address, agent->self.validator, ADDRESS_SIZE);
    return agent->self.known && !agent_is_follower(agent) &&
           !runtime_driver(agent->settings)->is_parent;
}

static void cancel_reading(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (key->ticket != 0)
        rpc_cancel(agent->rpc, key->ticket);
    key->ticket = 0;
}

bool key_identify(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const char *home = place_home(agent->settings);
    const struct signing_owner owner =
        home ? signing_owner_read(home) : (struct signing_owner){.key = ""};
    struct key_target target;
    char address[sizeof key->address];
    key->is_local = find_target(agent, &owner, &target);
    key->genesis = signing_owner_get_genesis_time(&owner);
    key->identified_ms = zclock_mono();
    key_locate_state_file(agent);
    hex_encode_upper(target.address, ADDRESS_SIZE, address);
    if (strcmp(address, key->address) == 0 && strcmp(target.chain_id, key->chain_id) == 0)
        return false;
    memcpy(key->address, address, sizeof address);
    snprintf(key->chain_id, sizeof key->chain_id, "%s", target.chain_id);
    key->history = (struct key_history){.settled_until = key->history.settled_until,
                                        .is_file_unused = key->history.is_file_unused};
    key->current_ms = key->gate_since_ms = 0;
    cancel_reading(agent);
    key_scan_aim(key->scan, &target);
    return true;
}

/* --- the verdict --- */

bool guard_signs_elsewhere(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    return key->evidence.is_open && key->is_local &&
           (!*key->evidence.key || strcmp(key->evidence.key, key->address) == 0);
}

bool guard_awaits_key_release(const struct agent *agent)
{
    return guard_signs_elsewhere(agent) ||
           (agent->guard.key.is_in_doubt && agent->guard.key.is_local);
}

bool guard_suspects_spare(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    return key->is_local && key->history.is_file_unused && key->history.latest.has_file &&
           !key->is_path_new && !key->is_unused_file_accepted && !guard_awaits_key_release(agent) &&
           (agent->vitals.run.answers || guard_is_node_seen_running(agent));
}

/* Returns whether the operator waits for a turn, and no upgrade or setting needs that turn too. */
static bool is_only_operator_waiting(const struct requests *requests)
{
    bool waits = false;
    for (uint32_t i = 0; i < requests->count; i++) {
        if (requests->list[i].stage != REQUEST_WAITING)
            continue;
        if (requests->list[i].owner != REQUEST_OF_OPERATOR)
            return false;
        waits = true;
    }
    return waits;
}

bool guard_bars_restart(const struct agent *agent)
{
    return (guard_awaits_key_release(agent) && !guard_signs_elsewhere(agent)) ||
           (guard_suspects_spare(agent) && is_only_operator_waiting(&agent->owner.requests));
}

bool guard_does_second_signer_run(const struct agent *agent)
{
    enum key_node node = agent->guard.key.history.latest.node;
    if (!guard_signs_elsewhere(agent))
        return false;
    return node == KEY_NODE_SYNCING || node == KEY_NODE_VOTING ||
           guard_is_node_seen_running(agent) || (agent->runtime && runtime_pid(agent->runtime) > 0);
}

/* Opens the record of evidence for the node's present key. Returns false if it is open already. */
static bool open_evidence(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (guard_signs_elsewhere(agent))
        return false;
    key->evidence = (struct key_evidence){.is_open = true};
    memcpy(key->evidence.key, key->address, sizeof key->address);
    key->is_unsaved = true; /* the node is ended first */
    agent->log.urgent++;
    return true;
}

/* Has the owner of the node decide as soon as the caller has returned. */
static void alert_owner(const struct agent *agent)
{
    if (agent->runtime)
        wake_set(agent->node.decision, 0);
}

/* Records this signature as one of a different host, and has the node ended. */
static void take_foreign_signature(struct agent *agent, struct key_signature foreign)
{
    struct key_evidence *evidence = &agent->guard.key.evidence;
    if (open_evidence(agent))
        agent_say(agent, LEVEL_UNUSUAL,
                  "a different host signs with this validator's key: block %" PRIu64
                  " has a signature that this node has not made",
                  foreign.point.height);
    if (foreign.time.ms >= evidence->signature.time.ms)
        evidence->signature = foreign;
    alert_owner(agent);
}

/* Returns whether an unexplained signature might be older than this process. The folder in /proc is
 * never older than its process, so a mistake leads to a yes. */
static bool has_signature_before_process(struct key_history history, int pid)
{
    char path[32];
    struct stat about;
    struct key_signature unused;
    if (stat(text_fit(path, sizeof path, "/proc/%d", pid), &about) != 0)
        return true;
    int64_t started_ms = about.st_ctim.tv_sec * 1000 + about.st_ctim.tv_nsec / 1000000;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < history.vote_count; i++)
        if (history.votes[i].signature.time.ms < started_ms)
            history.votes[kept++] = history.votes[i];
    history.vote_count = kept;
    return key_judge(&history, &unused);
}

/* Returns whether the driver's node runs in a different home, whose signing state has come as far
 * as this signature (invariant `own-is-own`). Any other process could be a second signer. That
 * state also covers what a spare has signed during the move, so it explains nothing from before the
 * start. */
static bool is_signed_in_moved_home(const struct agent *agent, struct key_signature signature)
{
    const char *home = place_home(agent->settings);
    char data[PATH_MAX], path[PATH_MAX];
    struct signing_state state;
    if (!home || !agent->runtime ||
        !holder_find_moved_data(runtime_pid(agent->runtime), home, data) ||
        has_signature_before_process(agent->guard.key.history, runtime_pid(agent->runtime)))
        return false;
    text_fit(path, sizeof path, "%s/" PLACE_STATE, data);
    bool is_own =
        signing_state_read(path, &state) && !signing_is_lower(state.point, signature.point);
    signing_state_clear(&state);
    return is_own;
}

/* Keeps the history's verdict. Before the first one the home is read again: the signature might be
 * of its previous key or genesis. */
static void judge_history(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_signature foreign;
    if (!key->is_local || !key_judge(&key->history, &foreign))
        return;
    if (!guard_signs_elsewhere(agent) &&
        (key_identify(agent) || !key->is_local ||
         (foreign.time.ms < key->genesis.ms && key->genesis.ms <= agent_now().ms)))
        return;
    if (!guard_signs_elsewhere(agent) && !key->history.is_file_unused &&
        is_signed_in_moved_home(agent, foreign)) {
        key_settle(&key->history, foreign.time);
        key->history.is_file_unused = true;
        return;
    }
    take_foreign_signature(agent, foreign);
}

void key_bar_starts(struct agent *agent)
{
    agent->guard.key.is_in_doubt = agent->guard.key.is_unsaved = true;
    agent->log.urgent++;
}

/* Bars the next start if the node that the agent runs has left its signing state, which it used
 * before. Either it has a different home now, or a different host makes its signatures. */
static void judge_unused_file(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    key_identify(agent);
    if (key->is_local && runtime_driver(agent->settings)->is_parent &&
        agent->guard.signing.has_risen && !key->is_path_new)
        key_bar_starts(agent);
}

void key_end_reading(struct agent *agent, const struct key_reading *reading)
{
    struct guard_key *key = &agent->guard.key;
    bool was_unused = key->history.is_file_unused;
    cancel_reading(agent);
    if (key->history.latest.has_file && signing_is_lower(key->history.latest.file, reading->file)) {
        key->has_seen_file_rise = true;
        key->is_path_new = false;
    }
    key_take_reading(&key->history, reading);
    judge_history(agent);
    if (key->history.is_file_unused != was_unused) {
        key->is_unused_file_accepted = false;
        if (!was_unused)
            judge_unused_file(agent);
        key_save_record(agent);
    }
    if (guard_signs_elsewhere(agent))
        alert_owner(agent);
}

/* Sentries from one image can share a key that signs nothing. A node that votes keeps running: it
 * is the newcomer's agent that stops its node. */
static bool judge_twin(void *owner, const struct key_twin *twin)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    const struct key_reading *latest = &key->history.latest;
    bool can_sign = twin->has_power || (agent->self.known && !agent_is_follower(agent)) ||
                    latest->file.height > 0 || latest->copy.height > 0;
    if (!key->is_local || !can_sign ||
        (!twin->does_own_answer && guard_is_node_seen_running(agent)))
        return false;
    if (latest->node == KEY_NODE_VOTING && !vitals_is_left_behind(&agent->vitals) &&
        !guard_signs_elsewhere(agent))
        return true;
    if (open_evidence(agent))
        agent_say(agent, LEVEL_UNUSUAL,
                  "a different host signs with this validator's key: %.200s runs with it",
                  twin->url);
    snprintf(key->evidence.member, sizeof key->evidence.member, "%s", twin->url);
    alert_owner(agent);
    return true;
}

/* --- when the node is read, and the sources are asked --- */

bool key_is_node_current(const struct agent *agent)
{
    int64_t current_ms = agent->guard.key.current_ms, pace_ms = pace_measure(agent).busy_ms;
    return current_ms != 0 &&
           zclock_mono() - current_ms < pace_ms + (pace_ms > KEY_WAIT_MS ? pace_ms : KEY_WAIT_MS);
}

void key_ask_sources(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_reading *latest = &key->history.latest;
    bool is_open = guard_signs_elsewhere(agent);
    int64_t pace_ms = agent_pace_ms(agent), now_ms = zclock_mono();
    bool hastes = is_open || now_ms < key->hastes_until_ms || pace_ms < READ_MS;
    const struct key_scan_wish wish = {
        .above = is_open ? 0 : key_find_covered_height(&key->history),
        .noted = is_open ? 0 : key_find_noted_height(&key->history, now_ms),
        .pace_ms = pace_ms,
        .interval_ms = hastes ? READ_MS : pace_measure(agent).busy_ms,
        .own_height = latest->height,
        .own_time = latest->block_time,
        .is_idle = latest->height == 0 && now_ms >= key->hastes_until_ms,
        .awaits_quiet = guard_awaits_key_release(agent)};
    key_scan_ask(key->scan, &wish);
}

struct key_sight guard_get_key_sight(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    if (!key->scan)
        return (struct key_sight){.has_sources = false};
    struct key_sight sight = key_scan_summarize(key->scan, key->evidence.signature.point.height);
    if (key_awaits_reading(&key->history)) {
        sight.is_answer_due = true;
        sight.quiet = 0;
    }
    return sight;
}

/* Hastens the next readings while the node gains on the chain, as its first vote there is near. */
static void follow_catching_up(struct guard_key *key, const struct key_reading *reading)
{
    const struct key_reading *before = &key->history.latest;
    bool rises = before->height > 0 && reading->height > before->height;
    bool is_recent = source_is_block_recent(reading->block_time, reading->at, reading->pace_ms);
    if (reading->height == 0)
        return;
    if (instant_since(reading->at, reading->block_time) < HASTE_NEAR_MS &&
        (reading->node == KEY_NODE_SYNCING || (rises && !is_recent)))
        key->hastes_until_ms = reading->at_ms + KEY_WAIT_MS;
    else if (key->hastes_until_ms > reading->at_ms + KEY_WAIT_MS)
        key->hastes_until_ms = reading->at_ms + KEY_WAIT_MS;
}

static void ask_gate_again(void *owner)
{
    struct agent *agent = owner;
    if (agent->runtime && agent->guard.answer == START_NOT_BEFORE_EVIDENCE)
        runtime_ask_gate_again(agent->runtime);
}

/* Ends the reading in progress with the node's answer, which can be NULL, and goes on to the
 * sources. */
static void on_node_answered(void *owner, const struct rpc_answer *answer)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    struct key_reading reading = key->reading;
    if (answer)
        key->ticket = 0;
    if (answer && answer->outcome == RPC_OK) /* a witness can still list it as a peer later */
        witness_note_own_node(agent, in_text(json_object_get(answer->result, "node_info"), "id"));
    key_complete_reading(agent, &reading, answer);
    follow_catching_up(key, &reading);
    if (reading.height > 0)
        key_take_block_time(&key->history, reading.block_time, zclock_mono());
    key_end_reading(agent, &reading);
    if (key->is_local)
        key_ask_sources(agent);
    if (key_awaits_reading(&key->history))
        wake_set(key->wake, 0);
    else if (zclock_mono() < key->hastes_until_ms)
        wake_set(key->wake, HASTE_MS);
    ask_gate_again(agent);
}

static void begin_reading(void *owner)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    if (key->ticket != 0 || !key->is_local)
        return;
    key->reading = key_begin_reading(agent);
    key->reading.node = key_judge_unheard_node(agent);
    key->ticket = rpc_call(agent->rpc, "status", NULL, 0, on_node_answered, agent);
}

void guard_poll_key(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    bool is_current = key_is_node_current(agent);
    bool idles = agent_may_idle(agent) && key->history.latest.node == KEY_NODE_VOTING;
    key_poll_wait(agent);
    if (key->is_unsaved)
        key_save_record(agent);
    key_keep_mark(agent);
    key_keep_note(agent, false);
    if (!is_current || now_ms - key->identified_ms >= IDENTIFY_MS)
        key_identify(agent);
    if (key->ticket != 0 && now_ms - key->reading.at_ms >= ANSWER_MS)
        on_node_answered(agent, NULL);
    if (guard_signs_elsewhere(agent) || key_awaits_reading(&key->history) ||
        key_find_noted_height(&key->history, now_ms) > 0 ||
        (!is_current && (!idles || now_ms - key->reading.at_ms >= READ_IDLE_CHAIN_MS)))
        begin_reading(agent);
}

/* --- commits --- */

static void on_vote_found(void *owner)
{
    wake_set(((struct agent *)owner)->guard.key.wake, 0);
}

/* Returns whether a node with this latest block might be about to reach the chain, and to vote
 * there. One that is hours behind is not, and the feed's commits are enough until it comes near. */
static bool is_near_but_behind(const struct agent *agent, struct instant time)
{
    return !source_is_block_recent(time, agent_now(), agent_pace_ms(agent)) &&
           instant_since(agent_now(), time) < HASTE_NEAR_MS;
}

bool guard_questions_commit(const struct agent *agent, const struct commit *commit)
{
    const struct guard_key *key = &agent->guard.key;
    return guard_awaits_key_release(agent) ||
           (key->is_local && key_scan_questions_commit(key->scan, commit));
}

void guard_take_commit(struct agent *agent, const struct feed_commit *shown)
{
    struct guard_key *key = &agent->guard.key;
    struct instant time = {time_stamp_ms(&shown->header->time)};
    if (strcmp(shown->header->chain_id, key->chain_id) != 0)
        return;
    if (key->is_local)
        key_scan_take_commit(key->scan, shown);
    if (!shown->is_own_latest || is_near_but_behind(agent, time) || key_is_answer_foreign(agent))
        return;
    if (shown->is_without_status && key_awaits_reading(&key->history)) {
        wake_set(key->wake, 0); /* whether the node is catching up decides about that signature */
        return;
    }
    /* The node has just answered with this block, so it need not be asked. */
    struct key_reading reading = key_begin_reading(agent);
    reading.node = KEY_NODE_VOTING;
    reading.height = (uint64_t)shown->header->height;
    reading.block_time = time;
    key->current_ms = reading.at_ms;
    key->hastes_until_ms = 0;
    key->has_seen_node_run = true;
    /* The file was read after that answer. If the node has gone on since, it would seem that
     * someone else has raised the file (H1). */
    if (reading.file.height > reading.height + 1) {
        feed_shift_looks(agent->feed);
        wake_set(key->wake, 0);
        return;
    }
    wake_stop(key->wake);
    key_end_reading(agent, &reading);
}

/* --- opening and closing --- */

static bool is_own_node(void *owner, const char *node_id)
{
    return witness_is_own_node(owner, node_id);
}

bool guard_open_key(struct agent *agent, struct fault *fault)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_scan_config config = {.loop = agent->loop,
                                           .rpc = agent->rpc,
                                           .settings = agent->settings,
                                           .history = &key->history,
                                           .owner = agent,
                                           .found_vote = on_vote_found,
                                           .found_twin = judge_twin,
                                           .is_own_node = is_own_node,
                                           .round_ended = ask_gate_again};
    key_load_wait(agent);
    key_inherit_look(agent, key_load_record(agent));
    key->opened_ms = zclock_mono();
    key->hastes_until_ms = key->opened_ms + KEY_FIRST_WAIT_MS;
    key->scan = key_scan_create(&config);
    key_identify(agent);
    key_load_note(agent);
    if (!wake_open(&key->wake, agent->loop, begin_reading, agent, fault))
        return false;
    wake_set(key->wake, 0);
    return true;
}

void guard_close_key(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (key->evidence.is_open || key->is_unsaved)
        key_save_record(agent);
    if (key->scan)
        key_keep_note(agent, true);
    cancel_reading(agent);
    wake_destroy(&key->wake);
    key_scan_destroy(&key->scan);
    free(key->state_path);
    key->state_path = NULL;
}
