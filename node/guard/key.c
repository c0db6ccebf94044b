/* Watches whether the node's key signs on a different host: gathers the facts for coord/key.h, and remembers what they prove.
 *
 * The blocks are searched (key_scan.h) only while the node is not at work: it is down, hangs, catches up or has just been started. */
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "node/guard/guard.h"
#include "node/guard/key_scan.h"
#include "node/home/places.h"
#include "proto/base/encoding.h"

#define TICK_MS 100
#define ASK_MS 1000
#define IDENTIFY_MS 10000
#define CHECK_MS 5000
#define GATE_GAP_MS 1500 /* a start that waits asks more often than this */
#define SAME_START_MS 30000
#define AFTER_START_MS 120000
#define UNUSED_BLOCKS 3 /* a file that is so far behind the node's signatures is not its own */

/* --- the key --- */

/* Finds which key the node has, and for which chain. If the home does not tell, it is taken to be the validator's, unless the agent runs
 * the node there: such a node would create a new one. Returns false if there is none, or a remote signer has it. */
static bool find_target(const struct agent *agent, struct key_target *target)
{
    const char *home = place_home(agent->settings);
    const struct signing_owner owner =
        home ? signing_owner_read(home) : (struct signing_owner){.key = ""};
    *target = (struct key_target){.is_other_kind = owner.is_key_of_other_kind};
    signing_owner_get_chain_id(&owner, target->chain_id);
    if (!*target->chain_id)
        snprintf(target->chain_id, sizeof target->chain_id, "%s", agent->self.chain_id);
    if (home && place_signs_remotely(home))
        return false;
    if (settings_bool(agent->settings, SETTING_RUNTIME_SIGNS_ON) &&
        (!*owner.key || agent->guard.key.is_state_unused))
        return false; /* the operator's word for a remote signer that the home does not show */
    if (hex_decode(owner.key, strlen(owner.key), target->address, ADDRESS_SIZE))
        return true;
    memcpy(target->address, agent->self.validator, ADDRESS_SIZE);
    return agent->self.known && !agent_is_follower(agent) &&
           !runtime_driver(agent->settings)->is_parent;
}

/* Reads the node's key and chain again, and aims the search at them if they have changed. Returns whether they have. */
static bool identify_key(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_target target;
    char address[sizeof key->address];
    key->is_local = find_target(agent, &target);
    key->identified_ms = zclock_mono();
    hex_encode_upper(target.address, ADDRESS_SIZE, address);
    if (strcmp(address, key->address) == 0 && strcmp(target.chain_id, key->chain_id) == 0)
        return false;
    memcpy(key->address, address, sizeof address);
    snprintf(key->chain_id, sizeof key->chain_id, "%s", target.chain_id);
    key->started_ms = key->gate_since_ms = 0;
    key->state_at_work = (struct signing_point){0, 0, 0};
    key_scan_aim(key->scan, &target);
    return true;
}

bool guard_signs_elsewhere(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    return key->evidence.is_open && key->is_local &&
           (!*key->evidence.key || strcmp(key->evidence.key, key->address) == 0);
}

struct key_sight guard_get_key_sight(const struct agent *agent)
{
    const struct key_scan *scan = agent->guard.key.scan;
    return scan ? key_scan_summarize(scan) : (struct key_sight){.has_sources = false};
}

/* --- what this node can have signed --- */

/* Converts a time of zclock_mono() to the present Unix clock, which can have been set since. */
static struct instant convert_to_unix_time(int64_t mono_ms)
{
    return (struct instant){agent_now().ms - (zclock_mono() - mono_ms)};
}

struct instant guard_get_down_since(const struct agent *agent)
{
    return convert_to_unix_time(agent->guard.key.ran_ms + ASK_MS);
}

/* Reads the node's signing state into `own`. Returns false if the agent cannot see it. */
static bool read_state_file(const struct agent *agent, struct key_own *own)
{
    struct stat about;
    const char *home = place_home(agent->settings);
    char path[PLACE_MAX];
    struct signing_state file;
    if (!home)
        return false;
    place_signed(home, path);
    bool is_read = signing_state_read(path, &file);
    own->state = file.point;
    own->is_state_exact =
        stat(path, &about) != 0 || about.st_mtime >= convert_to_unix_time(0).ms / 1000;
    bool is_there = file.content != NULL;
    signing_state_clear(&file);
    /* The home of a container or a command need not have it, and an upgrade with a halt hides it. */
    return is_read && (is_there || agent->guard.signing.copy.content ||
                       (runtime_driver(agent->settings)->is_parent && !agent->life.suspended));
}

/* Returns whether the node is down, also if it only waits for its supervisor to start it again. In a maintenance it is, unless something
 * shows that it runs: not every driver can tell. */
static bool is_node_down(const struct agent *agent)
{
    if (agent->runtime && runtime_has_exited(agent->runtime) && !guard_is_node_seen_running(agent))
        return true;
    return agent_is_in_maintenance(agent) && agent->node.step == STEP_NONE
               ? !guard_is_node_seen_running(agent)
               : guard_is_node_down(agent);
}

/* Returns what the node can have signed, from its file and the agent's copy of that. `is_down` is left to the caller. */
static struct key_own read_own_signing(const struct agent *agent)
{
    const struct guard_key *key = &agent->guard.key;
    const struct guard_signing *signing = &agent->guard.signing;
    struct key_own own = {.down_since = guard_get_down_since(agent),
                          .settled_until = key->settled_until,
                          .state_at_start = key->state_at_start};
    own.is_state_known = read_state_file(agent, &own) && !key->is_state_unused;
    if (signing_is_lower(own.state, signing->copy.point)) {
        own.state = signing->copy.point;
        own.is_state_known &= signing->is_final;
    }
    if (!signing->path && signing_is_lower(own.state, key->state_at_work))
        own.is_state_known = false; /* it was replaced, and without a driver there is no copy */
    if (key->started_ms != 0 && key->is_start_state_known)
        own.started = convert_to_unix_time(key->started_ms);
    return own;
}

/* Notices that the node signs although the file in its home stays behind, as when process.home is a different folder, or a container has a
 * remote signer. The node's own signatures would look foreign then. */
static void check_state_is_used(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    struct key_own file;
    key->checked_ms = zclock_mono();
    if (!agent_is_ready(agent) || agent_is_follower(agent) || !guard_is_node_in_sync(agent))
        return;
    const struct view *view = agent_view(agent);
    const struct feed_own *own = agent_get_own_node(agent);
    struct height signed_at = height_before(view_head(view), 1);
    if (own->latest.n < signed_at.n || !agent_is_own_validator(agent, own->address) ||
        !view_pulse(view, signed_at) || !view_signed(view, agent->core.self, signed_at) ||
        !read_state_file(agent, &file))
        return;
    key->state_at_work = file.state;
    bool is_unused = file.state.height + UNUSED_BLOCKS < signed_at.n;
    if (is_unused != key->is_state_unused) {
        key->is_state_unused = is_unused;
        guard_save_key_record(agent);
    }
}

/* --- evidence --- */

/* Opens the record of evidence for the node's present key. Returns false if it is open already. */
static bool open_evidence(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (guard_signs_elsewhere(agent))
        return false;
    key->evidence = (struct key_evidence){.is_open = true};
    memcpy(key->evidence.key, key->address, sizeof key->address);
    agent->log.urgent++;
    wake_set(key->wake, 0);
    return true;
}

/* Returns whether the signature has nothing to do with the home as it is now: its key or chain id has changed during the search, or the
 * signature is older than its genesis. */
static bool is_of_other_owner(const struct agent *agent, struct key_signature signature)
{
    const struct guard_key *key = &agent->guard.key;
    const char *home = place_home(agent->settings);
    char chain_id[CHAIN_ID_MAX];
    if (!home)
        return false;
    const struct signing_owner owner = signing_owner_read(home);
    struct instant genesis = signing_owner_get_genesis_time(&owner);
    signing_owner_get_chain_id(&owner, chain_id);
    return (*owner.key && strcasecmp(owner.key, key->address) != 0) ||
           (*chain_id && strcmp(chain_id, key->chain_id) != 0) ||
           (signature.time.ms < genesis.ms && genesis.ms <= agent_now().ms);
}

static bool judge_signature(void *owner, struct key_signature signature,
                            const struct reply_status *status)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    struct key_own own = read_own_signing(agent);
    if (status && !status->catching_up)
        own.voting_at = (uint64_t)status->latest_height + 1;
    own.is_down = status ? status->catching_up : is_node_down(agent);
    if (!key->is_local || !key_is_foreign(&own, signature) || is_of_other_owner(agent, signature))
        return false;
    bool is_new = open_evidence(agent);
    if (signature.time.ms >= key->evidence.signature.time.ms)
        key->evidence.signature = signature;
    if (is_new) {
        guard_save_key_record(agent);
        agent_say(agent, LEVEL_UNUSUAL,
                  "a different host signs with this validator's key: block %" PRIu64
                  " has a signature that this node has not made",
                  signature.point.height);
    }
    return true;
}

/* Returns whether the node follows the chain, so that it makes the key's signatures itself. In an upgrade with a halt, that it runs has to
 * do. */
static bool is_node_at_work(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    if (agent->life.suspended)
        return !guard_is_node_down(agent);
    return progress->answers && !progress->catches_up && !guard_is_left_behind(agent) &&
           progress->rose_ms >= agent->guard.key.started_ms;
}

/* Sentries from one image can share a key that signs nothing. A node that is at work stays so: it is the newcomer's agent that stops its
 * node. */
static bool judge_twin(void *owner, const struct key_twin *twin)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    bool can_sign = twin->has_power || (agent->self.known && !agent_is_follower(agent)) ||
                    read_own_signing(agent).state.height > 0;
    if (!key->is_local || !can_sign ||
        (!twin->does_own_answer && guard_is_node_seen_running(agent)))
        return false;
    if (is_node_at_work(agent) && !guard_signs_elsewhere(agent))
        return true;
    bool is_new = open_evidence(agent);
    snprintf(key->evidence.member, sizeof key->evidence.member, "%s", twin->url);
    if (is_new) {
        guard_save_key_record(agent);
        agent_say(agent, LEVEL_UNUSUAL,
                  "a different host signs with this validator's key: %.200s runs with it",
                  twin->url);
    }
    return true;
}

/* --- the search --- */

static bool is_start_waiting(const struct guard_key *key)
{
    return key->gate_asked_ms != 0 && zclock_mono() - key->gate_asked_ms < GATE_GAP_MS;
}

static void on_round_ended(void *owner)
{
    struct agent *agent = owner;
    if (agent->runtime && agent->guard.answer == START_NOT_BEFORE_EVIDENCE)
        runtime_ask_gate_again(agent->runtime);
}

/* Begins the rounds that are due. While no start is near, one for each block is enough. */
static void ask_sources(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_own own = read_own_signing(agent);
    const struct signing_point low = own.started.ms != 0 ? own.state_at_start : own.state;
    bool is_open = guard_signs_elsewhere(agent);
    bool hastes = is_open || is_start_waiting(key) || key->started_ms != 0;
    int64_t pace_ms = agent_pace_ms(agent);
    const struct key_scan_wish wish = {
        .above = is_open ? 0 : height_before(height_at(low.height), 1).n,
        .pace_ms = pace_ms,
        .interval_ms = hastes || pace_ms < ASK_MS ? ASK_MS : pace_ms,
        .asks_own = key->started_ms != 0 || agent->guard.progress.answers};
    key_scan_ask(key->scan, &wish);
}

/* Asks the sources, and lets the agent act on evidence. After a start it does so several times a second. */
static void on_tick(void *owner)
{
    struct agent *agent = owner;
    struct guard_key *key = &agent->guard.key;
    if (key->is_local)
        ask_sources(agent);
    if (key->is_local && key->is_searching &&
        (key->started_ms != 0 || agent->guard.progress.catches_up))
        wake_set(key->wake, TICK_MS);
    if (guard_signs_elsewhere(agent))
        key->on_evidence(agent);
}

void guard_poll_key(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    bool was_searching = key->is_searching, is_at_work = is_node_at_work(agent);
    if (key->is_unsaved)
        guard_save_key_record(agent);
    key->is_searching = !is_at_work || key->evidence.is_open;
    bool answers = agent->guard.progress.answers && !agent->life.suspended;
    if (answers ? !agent->guard.progress.catches_up : !is_node_down(agent))
        key->ran_ms = now_ms;
    key->has_seen_node_run |= is_at_work;
    if (is_at_work && !agent->life.suspended && now_ms - key->checked_ms >= CHECK_MS)
        check_state_is_used(agent);
    if (key->is_searching && (!was_searching || now_ms - key->identified_ms >= IDENTIFY_MS))
        identify_key(agent);
    /* A node can catch up between two rounds, so a last one follows. */
    if (key->is_searching || was_searching)
        wake_set(key->wake, 0);
    else
        key->started_ms = 0;
    if (now_ms - key->started_ms >= AFTER_START_MS)
        key->started_ms = 0;
}

/* --- starts --- */

/* Returns whether a step starts a node that had new blocks a moment ago. It has made the key's signatures itself, so no one need be asked. */
static bool is_quick_restart(const struct agent *agent)
{
    const struct guard_progress *progress = &agent->guard.progress;
    return agent->node.step != STEP_NONE && !progress->catches_up && progress->rose_ms != 0 &&
           zclock_mono() - progress->rose_ms < agent_pace_ms(agent) + KEY_WAIT_MS &&
           !guard_is_far_behind(agent);
}

/* Returns for how long the agent has been unable to tell whose the key's latest signatures are, or -1 if it can tell. In an upgrade the
 * other nodes are down too, and nothing is gained by waiting for them. */
static int64_t measure_doubt_ms(const struct agent *agent, const struct key_sight *sight)
{
    const struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    if (agent_is_upgrading(agent))
        return -1;
    if (!key->has_seen_node_run && now_ms - key->opened_ms < KEY_FIRST_WAIT_MS)
        return now_ms - key->opened_ms;
    return sight->is_signing_now && !read_own_signing(agent).is_state_known
               ? now_ms - key->gate_since_ms
               : -1;
}

void guard_add_key_facts(struct agent *agent, struct start_facts *facts)
{
    struct guard_key *key = &agent->guard.key;
    int64_t now_ms = zclock_mono();
    bool is_new_key = identify_key(agent);
    enum start_answer before = agent->guard.answer;
    /* One start asks several times, before and after its hooks, and waits only once. */
    bool is_same_start = key->gate_since_ms != 0 && now_ms - key->gate_asked_ms < SAME_START_MS &&
                         (start_is_allowed(before) || start_is_delayed(before));
    if (!is_same_start)
        key->gate_since_ms = now_ms;
    key->gate_asked_ms = now_ms;
    facts->signs_elsewhere = guard_signs_elsewhere(agent);
    if (!key->is_local ||
        (!is_new_key && is_quick_restart(agent) && before != START_NOT_BEFORE_EVIDENCE))
        return;
    ask_sources(agent);
    const struct key_sight sight = key_scan_summarize(key->scan);
    facts->awaits_evidence =
        key_delays_start(&sight, now_ms - key->gate_since_ms, measure_doubt_ms(agent, &sight));
}

void guard_note_key_start(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_own own = read_own_signing(agent);
    key->state_at_start = own.state;
    if (!own.is_state_exact)
        key->state_at_start = (struct signing_point){own.state.height + 1, UINT32_MAX, UINT32_MAX};
    key->is_start_state_known = own.is_state_known;
    key->started_ms = key->ran_ms = zclock_mono();
    key->gate_since_ms = 0;
    key->has_seen_node_run = key->is_searching = true;
    wake_set(key->wake, TICK_MS);
}

/* --- opening and closing --- */

bool guard_open_key(struct agent *agent, void (*on_evidence)(struct agent *agent),
                    struct fault *fault)
{
    struct guard_key *key = &agent->guard.key;
    const struct key_scan_config config = {.loop = agent->loop,
                                           .rpc = agent->rpc,
                                           .settings = agent->settings,
                                           .owner = agent,
                                           .judge = judge_signature,
                                           .found_twin = judge_twin,
                                           .round_ended = on_round_ended};
    guard_load_key_record(agent);
    key->on_evidence = on_evidence;
    key->opened_ms = key->ran_ms = zclock_mono();
    key->scan = key_scan_create(&config);
    identify_key(agent);
    return wake_open(&key->wake, agent->loop, on_tick, agent, fault);
}

void guard_close_key(struct agent *agent)
{
    struct guard_key *key = &agent->guard.key;
    if (key->evidence.is_open || key->is_unsaved)
        guard_save_key_record(agent);
    wake_destroy(&key->wake);
    key_scan_destroy(&key->scan);
}
