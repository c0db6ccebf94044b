/* Searches every order of events on a small simulated host for a step of the node's owner that
 * breaks an invariant (coord/HOST.md). The agent can be killed at any moment, and any step can
 * fail. From each state it also lets the accidents stop, and checks that all that was asked for
 * ends. Each world has a part of the events, since all of them together have too many orders. It is
 * searched with a driver that keeps the node up, and with one that starts it only in a step. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/owner.h"

#define ACCIDENTS_MAX 2
#define MOVES_MAX 200 /* in which a calm host has to come to rest */
#define SEEN_SIZE (1u << 22)

enum event {
    /* These happen on a calm host too, in this order of preference. */
    STEP_SUCCEEDS,
    OPERATOR_RELEASES_KEY,
    OPERATOR_UNPAUSES,
    PARTS_ASK,
    TURN_COMES,
    DRIVER_STARTS_NODE,
    PAUSE_ENDS, /* after a start that has failed */
    CALM_COUNT,
    /* These happen once. */
    PATCH_IS_REQUESTED = CALM_COUNT,
    RESTART_IS_REQUESTED,
    SETTING_IS_DUE,
    HEIGHT_COMES,
    CHAIN_HALTS,
    ATTEMPT_IS_ABANDONED,
    OPERATOR_PAUSES,
    OPERATOR_STOPS_NODE,
    OPERATOR_LENDS_NODE,
    NODE_CRASHES, /* while an agreed height has switched its supervisor's restarts off */
    RETURN_IS_REQUESTED,
    TIMER_RESTARTS,
    TIMER_PAUSES,
    OPERATOR_CANCELS,
    OPERATOR_CONFIRMS,
    UPGRADE_INFO_IS_RESTORED,
    OLD_VERSION_IS_REQUESTED,
    SPARE_SIGNS,
    /* These are accidents. */
    STEP_FAILS,
    AGENT_IS_KILLED,
    HOST_BOOTS,
    EVENT_COUNT,
};

static const char *const event_names[EVENT_COUNT] = {"the step succeeds",
                                                     "the operator releases the key",
                                                     "the operator unpauses",
                                                     "each part asks again",
                                                     "the turn comes",
                                                     "the driver starts the node",
                                                     "the pause before the next start ends",
                                                     "a patch is requested",
                                                     "a restart without a turn is requested",
                                                     "a setting is due",
                                                     "an upgrade's height comes",
                                                     "the chain halts",
                                                     "the attempt is abandoned",
                                                     "the operator pauses",
                                                     "the operator stops the node",
                                                     "the operator lends the node",
                                                     "the node crashes",
                                                     "the previous version is requested",
                                                     "a timer requests a restart",
                                                     "a timer pauses until the boot",
                                                     "the operator cancels",
                                                     "the operator confirms the version again",
                                                     "a restore renews upgrade-info.json",
                                                     "the first version is requested",
                                                     "a spare signs",
                                                     "the step fails",
                                                     "the agent is killed",
                                                     "the host boots"};

#define BIT(event) (1U << (event))
#define ALWAYS                                                                                     \
    ((BIT(CALM_COUNT) - 1) | BIT(PATCH_IS_REQUESTED) | BIT(STEP_FAILS) | BIT(AGENT_IS_KILLED) |    \
     BIT(HOST_BOOTS))

static const uint32_t worlds[] = {
    /* Every part wants the node. */
    ALWAYS | (BIT(NODE_CRASHES) - 1),
    /* Versions meet an upgrade. */
    ALWAYS | BIT(HEIGHT_COMES) | BIT(NODE_CRASHES) | BIT(RESTART_IS_REQUESTED) |
        BIT(RETURN_IS_REQUESTED) | BIT(UPGRADE_INFO_IS_RESTORED) | BIT(OLD_VERSION_IS_REQUESTED),
    /* Later commands meet earlier ones. */
    ALWAYS | BIT(OPERATOR_PAUSES) | BIT(OPERATOR_STOPS_NODE) | BIT(NODE_CRASHES) |
        BIT(RETURN_IS_REQUESTED) | BIT(TIMER_RESTARTS) | BIT(TIMER_PAUSES) | BIT(OPERATOR_CANCELS) |
        BIT(OPERATOR_CONFIRMS),
    /* A spare signs in the middle of every change. */
    ALWAYS | BIT(SPARE_SIGNS) | BIT(RESTART_IS_REQUESTED) | BIT(HEIGHT_COMES) | BIT(CHAIN_HALTS) |
        BIT(OPERATOR_PAUSES),
};

enum version {
    FIRST_VERSION = 1,
    FIRST_PATCH,
    UPGRADED_VERSION,
    UPGRADED_PATCH
}; /* as fingerprints */

struct host {
    uint32_t world;
    struct owner_record record;
    enum coord_step_kind turn_step;
    enum owner_goal ladder_goal; /* that the ladder's state needs */
    uint32_t happened;           /* a bit for each event */
    uint32_t accidents;
    bool runs, is_in_maintenance, is_switch_due, is_setting_due;
    enum version version;
    bool has_way_back, is_stuck, is_upgraded;
    bool ends_with_boot, is_work_unfinished; /* of the maintenance */
    int64_t written_ns, past_ns;             /* of upgrade-info.json */
    bool is_suspended, is_launch_done, is_return, has_attempts_version;
    bool is_parent;  /* the driver keeps the node up when the owner says so */
    bool is_kept_up; /* the owner has said so */
    bool is_retry_due;
    bool is_left_stopped; /* by a restart or a setting, and no one has taken it since */
    bool signs_elsewhere;
    bool is_revived; /* it was killed, and its supervisor has not been told to leave it down */
};

static enum event path[MOVES_MAX * 2];
static uint32_t depth;

static void require(bool holds, const char *invariant)
{
    if (holds)
        return;
    printf("VIOLATION of %s: after these events", invariant);
    for (uint32_t i = 0; i < depth; i++)
        printf("\n    %s", event_names[path[i]]);
    printf("\n");
    exit(1);
}

static bool has_happened(const struct host *host, enum event event)
{
    return host->happened >> event & 1;
}

/* --- the agent --- */

/* Returns the oldest request that waits for its turn, or NULL. */
static const struct request *find_queued(const struct host *host)
{
    const struct requests *requests = &host->record.requests;
    for (uint32_t i = 0; i < requests->count; i++)
        if (requests->list[i].stage == REQUEST_WAITING)
            return &requests->list[i];
    return NULL;
}

static bool is_queued(const struct host *host, enum request_kind kind)
{
    const struct request *queued = find_queued(host);
    return queued && queued->kind == kind;
}

/* Tells the requests that this event has ended the work of their turn. */
static void end_errand(struct host *host, struct coord_event event)
{
    const struct coord_memory before = {.errand = ERRAND_REBOOT, .step = host->turn_step};
    requests_follow_turn(&host->record.requests, &event, &before,
                         &(struct coord_memory){.errand = ERRAND_NONE}, "");
}

/* Does what the agent does each second. The node's log still has the line of its halt. */
static void watch_node(struct host *host)
{
    const struct era_sight sight = {
        .is_past = host->runs, .says_needed = !host->runs, .written_ns = host->written_ns};
    if (host->runs && !host->is_switch_due)
        (void)era_note_version(&host->record.versions, host->version, host->record.requests.era);
    if (host->is_upgraded)
        host->is_switch_due |= era_is_upgrade_repeated(&host->past_ns, &sight);
}

static struct owner_sight look(const struct host *host)
{
    enum coord_step_kind turn_step = host->is_suspended ? STEP_NONE : host->turn_step;
    struct owner_sight sight = {.runs = host->runs,
                                .is_stuck = host->is_stuck,
                                .is_back = host->runs,
                                .is_retry_due = host->is_retry_due,
                                .ends_with_boot = host->ends_with_boot,
                                .is_return_queued = is_queued(host, REQUEST_RETURN),
                                .is_starting = host->record.doing.step == OWNER_START,
                                .is_turn_running = !host->is_suspended,
                                .is_in_maintenance = host->is_in_maintenance,
                                .is_turn_away = turn_step != STEP_NONE,
                                .turn_step = turn_step,
                                .is_return = host->is_return,
                                .has_attempts_version = host->has_attempts_version,
                                .signs_elsewhere = host->signs_elsewhere,
                                .is_second_signer = host->signs_elsewhere && host->runs};
    sight.waits_at_gate = sight.is_starting && host->signs_elsewhere;
    if (host->is_suspended)
        sight.ladder =
            host->ladder_goal == WANT_LAUNCH ? OWNER_LADDER_LAUNCHED : OWNER_LADDER_HOLDS;
    return sight;
}

/* Checks the step that begins. `was_held` says that a maintenance had the node down before it. */
static void check_step(const struct host *host, bool was_held)
{
    const struct owner_change *doing = &host->record.doing;
    enum owner_step step = doing->step;
    bool changes_files = step != OWNER_STOP && step != OWNER_START &&
                         !(step == OWNER_PUT_DATA && host->has_attempts_version);
    /* its driver stops a node that a boot has started */
    bool is_turns = doing->cause == CAUSE_TURN;
    require(!changes_files || is_turns || !host->runs, "whole");
    require(!was_held, "held-down");
    require(!host->is_suspended || doing->cause == CAUSE_LADDER || step == OWNER_STOP, "one-chain");
    require(!host->is_suspended || step != OWNER_START || host->has_attempts_version, "same-era");
    require(step != OWNER_BUILD || !host->is_return || host->has_attempts_version, "same-era");
    const struct request *queued = find_queued(host);
    require(!is_turns || step != OWNER_INSTALL || !queued ||
                queued->era == host->record.requests.era,
            "same-era");
    require(doing->cause != CAUSE_HEIGHT || step != OWNER_INSTALL || !host->is_upgraded,
            "same-era");
    require(!owner_is_upgrade(doing) || !host->has_way_back || host->is_switch_due ||
                host->is_suspended,
            "never-jailed");
}

static void decide(struct host *host)
{
    struct owner_action action;
    bool was_held = host->is_in_maintenance && !host->runs && !host->record.is_lent;
    bool was_busy = host->record.doing.step != OWNER_NO_STEP;
    do {
        const struct owner_sight sight = look(host);
        action = owner_decide(&host->record, &sight);
        if (action.verb == OWNER_END_REQUESTS)
            (void)requests_end_outdated(&host->record.requests);
        if (action.verb == OWNER_KILL) {
            host->runs = false;
            host->is_revived = true;
            /* In a maintenance the node is the operator's to start. */
            host->happened |= host->is_in_maintenance ? BIT(OPERATOR_STOPS_NODE) : 0;
        }
    } while (action.verb == OWNER_END_REQUESTS || action.verb == OWNER_KILL);
    host->is_revived &= host->signs_elsewhere && host->record.doing.step != OWNER_STOP;
    require(!host->signs_elsewhere || !host->runs, "key-watched");
    require(!host->is_revived || host->record.wanted[CAUSE_RESTART] == WANT_STOP, "key-watched");
    host->is_kept_up = action.verb == OWNER_KEEP_UP;
    require(!host->is_kept_up || !(host->is_in_maintenance || host->is_suspended), "held-down");
    require(!was_busy || action.verb == OWNER_WAIT || action.verb == OWNER_INTERRUPT, "whole");
    if (action.verb != OWNER_BEGIN)
        return;
    require(action.reason != BECAUSE_START_IS_OWED || host->record.failed_starts == 0 ||
                (host->is_retry_due && !host->runs),
            "converges");
    host->is_suspended |= host->record.doing.cause == CAUSE_LADDER;
    /* A change that has begun before a kill goes on. Its start waits at the gate. */
    check_step(host, was_held && !has_happened(host, SPARE_SIGNS));
}

/* Lets each part ask for what it still lacks, as it does after a failure or a kill. */
static void ask_again(struct host *host)
{
    struct owner_record *record = &host->record;
    if (host->turn_step != STEP_NONE && !host->is_suspended)
        owner_ask(record, CAUSE_TURN, owner_goal_for_step(host->turn_step));
    if (host->ladder_goal != WANT_NOTHING && !host->is_launch_done)
        owner_ask(record, CAUSE_LADDER, host->ladder_goal);
    if (host->is_switch_due)
        owner_ask(record, CAUSE_HEIGHT, WANT_SWITCH);
    if (host->is_setting_due)
        owner_ask(record, CAUSE_SETTING, WANT_RELOAD);
}

static void install_version(struct host *host, const struct owner_change *done)
{
    bool is_later = owner_is_upgrade(done) || host->version >= UPGRADED_VERSION;
    if (owner_is_upgrade(done) || is_queued(host, REQUEST_RETURN)) {
        host->version = is_later ? UPGRADED_VERSION : FIRST_VERSION;
        host->has_way_back = false;
    } else if (is_queued(host, REQUEST_INSTALL)) {
        host->version = is_later ? UPGRADED_PATCH : FIRST_PATCH;
        host->has_way_back = true;
    }
    if (done->cause == CAUSE_TURN)
        end_errand(host,
                   (struct coord_event){.kind = EVENT_RUNTIME, .runtime = {STEP_REINIT, true}});
}

static void apply_step(struct host *host, const struct owner_change *done)
{
    if (done->step == OWNER_STOP || done->step == OWNER_START) {
        host->runs = done->step == OWNER_START;
        host->is_left_stopped = !host->runs && !host->is_in_maintenance &&
                                (done->cause == CAUSE_RESTART || done->cause == CAUSE_SETTING);
    }
    host->is_setting_due &= done->step != OWNER_WRITE_SETTING;
    host->has_attempts_version |= done->step == OWNER_INSTALL && done->cause == CAUSE_LADDER;
    if (done->step == OWNER_INSTALL)
        install_version(host, done);
}

/* Tells a part that its change has succeeded, and lets it ask for the next one. */
static void report_success(struct host *host, const struct owner_change *done)
{
    static const enum coord_step_kind next[] = {
        [STEP_STOP] = STEP_REINIT, [STEP_REINIT] = STEP_START, [STEP_START] = STEP_NONE};
    host->is_upgraded |= host->is_switch_due && done->cause == CAUSE_HEIGHT;
    host->is_switch_due &= done->cause != CAUSE_HEIGHT;
    if (done->cause == CAUSE_TURN)
        host->turn_step = next[host->turn_step];
    if (done->cause == CAUSE_LADDER) {
        host->is_launch_done = done->goal == WANT_LAUNCH;
        host->ladder_goal = done->goal == WANT_STOP ? WANT_BUILD : WANT_LAUNCH;
    }
    if (done->cause == CAUSE_TURN || done->cause == CAUSE_LADDER)
        ask_again(host);
}

static void end_step(struct host *host, bool ok)
{
    const struct owner_change done = host->record.doing;
    if (ok)
        apply_step(host, &done);
    host->is_stuck &= !ok || done.step != OWNER_START;
    host->is_retry_due = false;
    host->is_launch_done &= done.cause != CAUSE_LADDER;
    if (owner_end_step(&host->record, ok) && ok)
        report_success(host, &done);
}

static void kill_agent(struct host *host)
{
    struct owner_record *record = &host->record;
    memset(record->wanted, 0, sizeof record->wanted);
    memset(&record->doing, 0, sizeof record->doing);
    record->failed_starts = 0;
    record->is_stopped = host->is_launch_done = host->is_revived = false;
    host->is_suspended = host->ladder_goal != WANT_NOTHING;
    ask_again(host);
}

/* --- events --- */

static bool has_work(const struct host *host)
{
    if (host->ladder_goal != WANT_NOTHING)
        return !host->is_launch_done;
    return host->turn_step != STEP_NONE || host->is_switch_due || host->is_setting_due;
}

static bool is_possible(const struct host *host, enum event event)
{
    bool is_busy = host->record.doing.step != OWNER_NO_STEP;
    bool has_halted = host->ladder_goal != WANT_NOTHING;
    bool is_free = !has_halted && !host->is_in_maintenance && host->turn_step == STEP_NONE;
    const bool possible[EVENT_COUNT] = {
        [STEP_SUCCEEDS] = is_busy && !look(host).waits_at_gate,
        [OPERATOR_RELEASES_KEY] = host->signs_elsewhere,
        [OPERATOR_UNPAUSES] = host->is_in_maintenance,
        [PARTS_ASK] = !is_busy && has_work(host),
        [TURN_COMES] = is_free && find_queued(host),
        [DRIVER_STARTS_NODE] =
            host->is_parent && host->is_kept_up && !host->runs && !host->signs_elsewhere,
        [PAUSE_ENDS] = !host->is_parent && !is_busy && !host->is_retry_due &&
                       owner_repeats_start(&host->record),
        [PATCH_IS_REQUESTED] = !has_halted,
        [RESTART_IS_REQUESTED] = !host->is_in_maintenance && (!has_halted || host->is_launch_done),
        [SETTING_IS_DUE] = !has_halted,
        [HEIGHT_COMES] = !has_halted,
        [CHAIN_HALTS] = !has_happened(host, HEIGHT_COMES),
        [ATTEMPT_IS_ABANDONED] = host->is_suspended && host->ladder_goal != WANT_STOP,
        [OPERATOR_PAUSES] = is_free && !is_busy,
        [OPERATOR_STOPS_NODE] = host->is_in_maintenance && !is_busy,
        [OPERATOR_LENDS_NODE] = host->is_in_maintenance && has_halted,
        [NODE_CRASHES] = host->runs && !is_busy,
        [RETURN_IS_REQUESTED] = is_free && host->has_way_back,
        [TIMER_RESTARTS] = is_free,
        [TIMER_PAUSES] = host->is_in_maintenance,
        [OPERATOR_CANCELS] = is_free && is_queued(host, REQUEST_INSTALL),
        [OPERATOR_CONFIRMS] = is_free && has_happened(host, OPERATOR_CANCELS),
        [UPGRADE_INFO_IS_RESTORED] = host->is_upgraded && host->runs,
        [OLD_VERSION_IS_REQUESTED] = host->is_upgraded,
        [SPARE_SIGNS] = true,
        [STEP_FAILS] = is_busy,
        [AGENT_IS_KILLED] = true,
        [HOST_BOOTS] = !host->runs};
    if (event >= STEP_FAILS)
        return possible[event] && host->accidents < ACCIDENTS_MAX;
    return possible[event] && (event < CALM_COUNT || !has_happened(host, event));
}

static void apply_ladder_event(struct host *host, enum event event)
{
    host->is_return = event == ATTEMPT_IS_ABANDONED;
    host->has_attempts_version = host->is_launch_done = false;
    host->ladder_goal = WANT_STOP;
    owner_ask(&host->record, CAUSE_LADDER, WANT_STOP);
}

static void request_turn(struct host *host, enum request_kind kind, const char *version)
{
    struct request wanted = {.kind = kind, .needs_turn = true};
    snprintf(wanted.version, sizeof wanted.version, "%s", version);
    (void)requests_accept(&host->record.requests, &wanted);
}

/* Takes a command of the operator or of a timer, if the event is one. */
static void apply_command(struct host *host, enum event event)
{
    const struct owner_sight sight = look(host);
    if (event == OPERATOR_CONFIRMS)
        require(request_can_be_repeated(requests_find_latest(&host->record.requests, "patch")),
                "requests-end");
    if (event == PATCH_IS_REQUESTED || event == OPERATOR_CONFIRMS) {
        request_turn(host, REQUEST_INSTALL, "patch");
    } else if (event == RETURN_IS_REQUESTED) {
        request_turn(host, REQUEST_RETURN, "previous");
    } else if (event == TIMER_RESTARTS) {
        request_turn(host, REQUEST_RESTART,
                     owner_covers_routine(&sight, ROUTINE_RESTART) ? "previous" : "");
        require(!sight.is_return_queued || is_queued(host, REQUEST_RETURN), "requests-end");
    } else if (event == TIMER_PAUSES) {
        host->ends_with_boot = !owner_covers_routine(&sight, ROUTINE_PAUSE_UNTIL_BOOT);
        host->is_work_unfinished = !host->runs;
    } else if (event == OPERATOR_CANCELS) {
        end_errand(host, (struct coord_event){.kind = EVENT_OPERATOR});
    } else if (event == OLD_VERSION_IS_REQUESTED) {
        require(era_has_ended_for(&host->record.versions, FIRST_VERSION), "same-era");
    }
}

static void apply_event(struct host *host, enum event event)
{
    struct owner_record *record = &host->record;
    path[depth++] = event;
    host->happened |= (uint32_t)(event >= CALM_COUNT && event < STEP_FAILS) << event;
    host->accidents += event >= STEP_FAILS;
    host->is_setting_due |= event == SETTING_IS_DUE;
    host->is_switch_due |= event == HEIGHT_COMES;
    host->written_ns += event == UPGRADE_INFO_IS_RESTORED;
    if (event == HOST_BOOTS && host->is_in_maintenance && host->ends_with_boot) {
        require(!host->is_work_unfinished, "held-down");
        host->is_in_maintenance = false;
    }
    host->is_in_maintenance ^= event == OPERATOR_PAUSES || event == OPERATOR_UNPAUSES;
    host->is_retry_due |= event == PAUSE_ENDS;
    host->runs = event == HOST_BOOTS || event == DRIVER_STARTS_NODE ||
                 (host->runs && event != OPERATOR_STOPS_NODE && event != NODE_CRASHES);
    host->is_stuck = event == NODE_CRASHES || (host->is_stuck && event != DRIVER_STARTS_NODE);
    host->signs_elsewhere ^= event == SPARE_SIGNS || event == OPERATOR_RELEASES_KEY;
    host->is_left_stopped &= !host->runs && event != OPERATOR_PAUSES;
    record->is_lent |= event == OPERATOR_LENDS_NODE;
    if (event == TURN_COMES)
        host->turn_step = STEP_STOP;
    if (event == STEP_SUCCEEDS || event == STEP_FAILS)
        end_step(host, event == STEP_SUCCEEDS);
    else if (event == PARTS_ASK || event == TURN_COMES)
        ask_again(host);
    else if (event == RESTART_IS_REQUESTED)
        owner_ask(record, CAUSE_RESTART, WANT_STOP);
    else if (event == HEIGHT_COMES)
        requests_enter_era(&record->requests, 500);
    else if (event == CHAIN_HALTS || event == ATTEMPT_IS_ABANDONED)
        apply_ladder_event(host, event);
    else if (event == AGENT_IS_KILLED || event == HOST_BOOTS)
        kill_agent(host);
    else
        apply_command(host, event);
    watch_node(host);
    decide(host);
}

/* --- the search --- */

/* Runs a copy of the host without further accidents, and checks how it comes to rest. */
static void check_that_requests_end(struct host host)
{
    uint32_t depth_before = depth;
    for (enum event event = 0; event < CALM_COUNT;) {
        require(depth < depth_before + MOVES_MAX, "requests-end");
        if (is_possible(&host, event)) {
            apply_event(&host, event);
            event = 0;
        } else {
            event++;
        }
    }
    require(!host.record.owes_start && !host.is_left_stopped, "converges");
    require(!owner_is_restarting(&host.record) && !host.is_stuck, "requests-end");
    /* After a maintenance it is the turn that starts the node, which this host leaves out. */
    require(host.runs || (!host.is_parent && has_happened(&host, OPERATOR_PAUSES)) ||
                has_happened(&host, OPERATOR_STOPS_NODE),
            "requests-end");
    depth = depth_before;
}

/* Returns whether the state is new. It is known by a hash of its fields. */
static bool remember(const struct host *host, uint32_t *count)
{
    static uint64_t seen[SEEN_SIZE];
    const struct owner_record *record = &host->record;
    const struct owner_change *doing = &record->doing;
    uint64_t requests = 0;
    for (const struct request *one = record->requests.list; one->id != 0; one++)
        requests =
            requests << 8 | 1U << 7 | (uint32_t)(one->era > 0) << 6 | one->kind << 3 | one->stage;
    const uint64_t fields[] = {requests,
                               host->world,
                               host->version,
                               host->has_way_back,
                               host->is_stuck,
                               host->is_upgraded,
                               host->ends_with_boot,
                               host->is_work_unfinished,
                               (uint64_t)host->past_ns,
                               record->versions.list[0].fingerprint,
                               record->owes_start,
                               record->failed_starts > 0,
                               host->is_parent,
                               host->is_kept_up,
                               host->is_retry_due,
                               record->is_lent,
                               record->is_stopped,
                               record->wanted[CAUSE_LADDER],
                               record->wanted[CAUSE_RESTART],
                               record->wanted[CAUSE_TURN],
                               doing->cause,
                               doing->goal,
                               doing->step,
                               doing->steps_left,
                               doing->is_interrupted,
                               host->turn_step,
                               host->ladder_goal,
                               host->happened,
                               host->accidents,
                               host->runs,
                               host->is_in_maintenance,
                               host->is_switch_due,
                               host->is_setting_due,
                               host->is_suspended,
                               host->is_launch_done,
                               host->has_attempts_version,
                               host->signs_elsewhere,
                               host->is_revived,
                               host->is_left_stopped};
    uint64_t hash = 1;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        hash = ((hash ^ hash >> 29) + fields[i]) * UINT64_C(0x9e3779b97f4a7c15);
    size_t slot = (size_t)(hash >> 42);
    while (seen[slot] != 0 && seen[slot] != (hash | 1))
        slot = (slot + 1) % SEEN_SIZE;
    if (seen[slot] != 0)
        return false;
    seen[slot] = hash | 1;
    require(++*count < SEEN_SIZE / 2, "search-size");
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is checked. */
static void explore(const struct host *host, uint32_t *count)
{
    if (!remember(host, count))
        return;
    require(depth < MOVES_MAX - 1, "search-depth");
    check_that_requests_end(*host);
    for (enum event event = 0; event < EVENT_COUNT; event++) {
        if (!(host->world & BIT(event)) || !is_possible(host, event))
            continue;
        struct host next = *host;
        apply_event(&next, event);
        explore(&next, count);
        depth--;
    }
}

int main(void)
{
    uint32_t count = 0;
    for (size_t i = 0; i < 2 * sizeof worlds / sizeof *worlds; i++) {
        struct host host = {.world = worlds[i / 2],
                            .runs = true,
                            .is_parent = i % 2,
                            .is_kept_up = true,
                            .version = FIRST_VERSION};
        watch_node(&host);
        explore(&host, &count);
    }
    printf("%u states\n", (unsigned)count);
    return 0;
}
