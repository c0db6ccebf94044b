/* Searches every order of events in the life of a version (coord/life.h) for a step of the node's owner that breaks an invariant. Any
 * step can fail, and the agent can be killed before it, or after its work and before that is recorded. From each state the search also
 * lets the accidents stop, and checks that the node comes to run a proven version.
 *
 * Each world has a part of the events, and is searched with a host for each of the four drivers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/change.h"
#include "coord/owner.h"

#define ACCIDENTS_MAX 3
#define MOVES_MAX 100
#define SEEN_BITS 21
#define PLAN 7 /* its fingerprint */
#define HEIGHT 100

enum event {
    /* These happen on a calm host too, in this order of preference. */
    STEP_SUCCEEDS,
    PARTS_ASK,
    DRIVER_STARTS_NODE,
    TURN_COMES,
    TRIAL_PASSES,
    UPGRADE_WORKS,
    NODE_HALTS_AGAIN,
    CALM_COUNT,
    /* These happen once. */
    PATCH_IS_REQUESTED = CALM_COUNT,
    FIX_IS_REQUESTED,
    ROLLBACK_IS_REQUESTED,
    RESTART_IS_REQUESTED,
    PERSON_INSTALLS,
    PLAN_ASKS,
    PLAN_IS_WITHDRAWN,
    HEIGHT_COMES,
    EARLIER_VERSION_IS_FORCED,
    RESTART_FOLLOWS_UPGRADE,
    /* These are accidents. */
    TRIAL_FAILS,
    TURN_FORGETS_ROLLBACK,
    STEP_FAILS,
    AGENT_IS_KILLED,
    AGENT_IS_KILLED_AFTER_WORK,
    EVENT_COUNT,
};

static const char *const event_names[EVENT_COUNT] = {
    [STEP_SUCCEEDS] = "the step succeeds",
    [PARTS_ASK] = "each part asks again",
    [DRIVER_STARTS_NODE] = "the driver starts the node by itself",
    [TURN_COMES] = "the plan's turn comes",
    [TRIAL_PASSES] = "the trial passes",
    [UPGRADE_WORKS] = "the upgrade's version signs",
    [NODE_HALTS_AGAIN] = "the earlier version halts for the upgrade",
    [PATCH_IS_REQUESTED] = "a patch is requested",
    [FIX_IS_REQUESTED] = "a further version is requested",
    [ROLLBACK_IS_REQUESTED] = "`stagger rollback` is typed",
    [RESTART_IS_REQUESTED] = "a restart without a turn is requested",
    [PERSON_INSTALLS] = "a person installs a version, and starts it",
    [PLAN_ASKS] = "a plan requests the patch",
    [PLAN_IS_WITHDRAWN] = "that plan is withdrawn",
    [HEIGHT_COMES] = "an upgrade's height comes",
    [EARLIER_VERSION_IS_FORCED] = "the upgrade fails, and the first version is forced",
    [RESTART_FOLLOWS_UPGRADE] = "a restart in a turn is requested after the upgrade",
    [TRIAL_FAILS] = "the trial fails",
    [TURN_FORGETS_ROLLBACK] = "the turn asks for a start in place of its rollback",
    [STEP_FAILS] = "the step fails",
    [AGENT_IS_KILLED] = "the agent is killed",
    [AGENT_IS_KILLED_AFTER_WORK] = "the step does its work, and the agent is killed"};

#define BIT(event) (1U << (event))
#define ALWAYS ((BIT(CALM_COUNT) - 1) | ~(BIT(TRIAL_FAILS) - 1))

static const uint32_t worlds[] = {
    /* Patches meet an upgrade. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(FIX_IS_REQUESTED) | BIT(ROLLBACK_IS_REQUESTED) |
        BIT(HEIGHT_COMES),
    /* A person installs a version. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(PERSON_INSTALLS) | BIT(ROLLBACK_IS_REQUESTED) |
        BIT(RESTART_IS_REQUESTED),
    /* A plan is withdrawn. */
    ALWAYS | BIT(PLAN_ASKS) | BIT(PLAN_IS_WITHDRAWN) | BIT(RESTART_IS_REQUESTED),
    /* An upgrade is overruled, or a restart follows it. */
    ALWAYS | BIT(HEIGHT_COMES) | BIT(EARLIER_VERSION_IS_FORCED) | BIT(RESTART_IS_REQUESTED) |
        BIT(RESTART_FOLLOWS_UPGRADE),
};

static const struct driver {
    const char *name;
    bool sees_versions; /* otherwise only the process that runs shows what is installed */
    bool runs_commands;
    bool keeps_node_up; /* and its link shows whether a switch has installed its version */
} drivers[] = {{"process", true, false, true},
               {"docker", true, false, false},
               {"systemd", false, false, false},
               {"command", false, true, false}};

enum version { NO_VERSION, FIRST_VERSION, PATCH, FIX, UPGRADE, OWN_VERSION, VERSION_COUNT };
static const char *const names[VERSION_COUNT] = {"", "v1", "v2", "v3", "v4", "v5"};

struct host {
    const struct driver *driver;
    uint32_t world;
    struct owner_record record;
    enum version installed, previous, target;
    enum version data, backup; /* the version that has last written them */
    enum version given_up;     /* its rollback has begun */
    enum version before_own;   /* what a person has replaced */
    enum version expected;     /* the operator has decided that it starts next */
    enum coord_step_kind turn_step;
    bool runs, is_kept_up, is_reboot, has_turn_failed, has_begun_install;
    bool is_upgraded, is_overruled;
    uint32_t upgrade_backups;
    uint32_t happened, accidents;
};

static enum event path[MOVES_MAX * 2];
static uint32_t depth;
static const char *driver_name;

static void require(bool holds, const char *invariant)
{
    if (holds)
        return;
    printf("VIOLATION of %s: with the driver %s, after these events", invariant, driver_name);
    for (uint32_t i = 0; i < depth; i++)
        printf("\n    %s", event_names[path[i]]);
    printf("\n");
    exit(1);
}

static bool has_happened(const struct host *host, enum event event)
{
    return (host->happened & BIT(event)) != 0;
}

static enum version find_version(const char *name)
{
    enum version version = NO_VERSION;
    while (strcmp(names[version], name) != 0)
        version++;
    return version;
}

/* --- the agent --- */

static struct life_sight look(const struct host *host)
{
    const struct driver *driver = host->driver;
    const char *installed = names[driver->sees_versions ? host->installed : NO_VERSION];
    const char *previous = names[driver->sees_versions ? host->previous : NO_VERSION];
    return (struct life_sight){
        .installed = installed,
        .previous = previous,
        .target = names[host->target],
        .backup = host->backup ? "backup" : "",
        .leads_back = *previous && host->previous != host->installed,
        .runs_commands = driver->runs_commands,
        .has_restore_command = driver->runs_commands,
        .upgrade.plan = {"v4", HEIGHT},
        .is_previous_installed = !*previous || host->previous == host->installed,
        .is_version_installed = strcmp(host->record.life.version, installed) == 0,
        .is_reboot = host->is_reboot,
        .has_turn_failed = host->has_turn_failed,
        .is_turn_offline = host->turn_step != STEP_NONE,
        .works = host->runs,
        .has_passed = true,
        .content = host->runs ? host->installed : 0,
        .era = host->record.requests.era,
        .has_reached_upgrade =
            has_happened(host, HEIGHT_COMES) && !has_happened(host, RESTART_FOLLOWS_UPGRADE)};
}

static void take_event(struct host *host, enum life_event event)
{
    const struct life_sight sight = look(host);
    life_take_event(&host->record.life, &sight, event);
}

static void take_rest(struct host *host)
{
    const struct life_sight sight = look(host);
    take_event(host, life_judge_rest(&host->record.life, &sight));
}

static void bring_version(struct host *host, enum version named)
{
    struct life_sight sight = look(host);
    sight.upgrade.named = names[named];
    life_take_event(&host->record.life, &sight, LIFE_VERSION_IS_BROUGHT);
}

/* Ends the request of a plan that no longer stands. A turn that has stopped the node only starts it again. */
static void end_withdrawn_request(struct host *host)
{
    const struct request_plans plans = {.scheduled =
                                            has_happened(host, PLAN_IS_WITHDRAWN) ? 0 : PLAN};
    if (!host->has_begun_install && requests_end_withdrawn(&host->record.requests, &plans))
        host->target = NO_VERSION;
}

/* Gives the driver the version of a switch. A further try keeps what the first one has saved. */
static void aim_at_upgrade(struct host *host)
{
    const struct life *life = &host->record.life;
    host->target = *life->version ? find_version(life->version) : UPGRADE;
    require(!host->is_overruled || host->target == FIRST_VERSION, "can-overrule");
    if (!life_keeps_copies(life))
        host->previous = host->backup = NO_VERSION;
}

/* Records the step that begins, as the agent and its runtime do. */
static void begin_step(struct host *host)
{
    const struct owner_change *doing = &host->record.doing;
    const struct life *life = &host->record.life;
    bool was_on_trial = life->stage == LIFE_ON_TRIAL, installs = doing->step == OWNER_INSTALL;
    if (installs && doing->cause == CAUSE_HEIGHT)
        aim_at_upgrade(host);
    require(!installs || host->target != PATCH || host->has_begun_install ||
                !has_happened(host, PLAN_IS_WITHDRAWN),
            "plan-owns-request");
    host->has_begun_install |= installs;
    take_event(host, doing->event);
    /* Data that have reached the height are needed by the upgrade. */
    if (doing->cause == CAUSE_HEIGHT)
        host->given_up = NO_VERSION;
    if (life->stage == LIFE_RETURNING && host->previous && host->installed != host->previous &&
        (was_on_trial || life_takes_way_back(doing->event)))
        host->given_up = host->installed;
}

static void decide(struct host *host, bool is_retry_due)
{
    const struct life *life = &host->record.life;
    if (life->stage == LIFE_PROVEN && host->record.doing.step == OWNER_NO_STEP)
        take_rest(host);
    end_withdrawn_request(host);
    const struct owner_sight sight = {.runs = host->runs,
                                      .is_back = host->runs,
                                      .is_retry_due = is_retry_due && !host->driver->keeps_node_up,
                                      .is_turn_running = true,
                                      .is_turn_away = host->turn_step != STEP_NONE,
                                      .turn_step = host->turn_step,
                                      .versions = look(host)};
    enum owner_verb verb = owner_decide(&host->record, &sight).verb;
    host->is_kept_up = verb == OWNER_KEEP_UP && host->driver->keeps_node_up;
    if (verb == OWNER_BEGIN)
        begin_step(host);
}

/* Returns what the upgrade at the height wants. A node that the agent has stopped for it shows nothing, so the record has to. */
static enum owner_goal find_upgrade_goal(const struct host *host)
{
    const struct life *life = &host->record.life;
    bool stands = has_happened(host, HEIGHT_COMES) && !life->is_upgraded &&
                  (host->runs || host->turn_step != STEP_NONE);
    if (stands || life_owes_install(life))
        return WANT_SWITCH;
    return life_awaits_upgrade(life) && !life->has_started && !host->driver->keeps_node_up
               ? WANT_START
               : WANT_NOTHING;
}

static void ask_again(struct host *host)
{
    const struct life *life = &host->record.life;
    if (host->driver->keeps_node_up && life->stage == LIFE_FINAL && !life->is_upgraded &&
        host->installed == UPGRADE)
        take_event(host, LIFE_UPGRADE_IS_FOUND);
    if (host->turn_step != STEP_NONE)
        owner_ask(&host->record, CAUSE_TURN, owner_goal_for_step(host->turn_step));
    owner_ask(&host->record, CAUSE_HEIGHT, find_upgrade_goal(host));
}

/* --- the driver --- */

static void start_node(struct host *host)
{
    require(host->installed != host->given_up && host->data != host->given_up, "whole");
    require(!host->is_upgraded || host->installed == UPGRADE ||
                has_happened(host, EARLIER_VERSION_IS_FORCED),
            "same-era");
    require(!host->expected || host->installed == host->expected, "version-is-content");
    host->data = host->installed;
    host->runs = true;
}

static void install_version(struct host *host, enum version version, bool is_switch)
{
    const struct life *life = &host->record.life;
    if (life->stage == LIFE_RETURNING && host->backup)
        host->data = host->backup;
    if (version == NO_VERSION)
        return;
    if (!host->previous && !life_awaits_upgrade(life)) {
        host->previous = host->installed;
        host->backup = host->data;
        host->upgrade_backups += is_switch;
    }
    require(host->upgrade_backups <= 1, "nothing-lost");
    host->installed = version;
    host->is_upgraded |= is_switch;
}

static void run_step(struct host *host)
{
    const struct owner_change *doing = &host->record.doing;
    const struct life *life = &host->record.life;
    host->runs &= doing->step != OWNER_STOP;
    if (doing->step == OWNER_STOP && doing->cause != CAUSE_RESTART && !life_keeps_copies(life) &&
        !life->wants_return)
        host->previous = host->backup = NO_VERSION;
    if (doing->step == OWNER_INSTALL)
        install_version(host, host->target, doing->cause == CAUSE_HEIGHT);
    if (doing->step == OWNER_RESTORE && host->previous)
        install_version(host, host->previous, false);
    /* The operator's command undoes the latest installation, whatever the agent remembers. */
    else if (doing->step == OWNER_RESTORE && host->driver->runs_commands && host->is_upgraded)
        host->installed = FIRST_VERSION;
    if (doing->step == OWNER_RESTORE || doing->step == OWNER_START)
        start_node(host);
}

static void end_step(struct host *host, bool ok)
{
    const struct owner_change done = host->record.doing;
    struct change change = {.step = host->turn_step};
    if (ok) {
        run_step(host);
        const struct life_sight sight = look(host);
        take_event(
            host, life_judge_success(&host->record.life, &sight, owner_get_driver_step(done.step)));
    }
    if (!owner_end_step(&host->record, ok) || !ok || done.cause != CAUSE_TURN)
        return;
    (void)change_ended(&change, true, CHANGE_NO_WAY_BACK);
    host->turn_step = change.step;
    host->is_reboot &= done.goal != WANT_INSTALL;
    if (done.event == LIFE_GIVE_UP_TOO_LATE && life_is_changing(&host->record.life))
        take_event(host, LIFE_OVERTAKEN);
}

static void kill_agent(struct host *host)
{
    memset(host->record.wanted, 0, sizeof host->record.wanted);
    host->record.doing = (struct owner_change){.cause = CAUSE_NONE};
    host->record.failed_starts = 0;
}

/* --- events --- */

static bool is_plan_queued(const struct host *host)
{
    const struct requests *requests = &host->record.requests;
    return requests->count > 0 && requests->list[0].stage == REQUEST_WAITING &&
           !host->has_begun_install;
}

static bool has_work(const struct host *host)
{
    bool repeats_start = host->record.owes_start && !host->driver->keeps_node_up;
    return host->turn_step != STEP_NONE || find_upgrade_goal(host) != WANT_NOTHING || repeats_start;
}

static bool is_possible(const struct host *host, enum event event)
{
    const struct life *life = &host->record.life;
    bool is_busy = host->record.doing.step != OWNER_NO_STEP;
    bool is_idle = !is_busy && host->turn_step == STEP_NONE && host->runs;
    bool takes_requests = is_idle && !has_happened(host, HEIGHT_COMES);
    bool is_on_trial = life->stage == LIFE_ON_TRIAL;
    bool is_installed = is_idle && life_awaits_upgrade(life) && !life_owes_install(life);
    const bool possible[EVENT_COUNT] = {
        [STEP_SUCCEEDS] = is_busy,
        [PARTS_ASK] = !is_busy && has_work(host),
        [DRIVER_STARTS_NODE] = host->is_kept_up && !host->runs,
        [TURN_COMES] = is_idle && is_plan_queued(host),
        [TRIAL_PASSES] = is_idle && is_on_trial,
        [UPGRADE_WORKS] = is_installed && host->installed == UPGRADE && !host->is_overruled,
        [NODE_HALTS_AGAIN] = is_installed && host->installed == FIRST_VERSION,
        [PATCH_IS_REQUESTED] = takes_requests && (host->happened & ~BIT(RESTART_IS_REQUESTED)) == 0,
        [FIX_IS_REQUESTED] = takes_requests && host->happened != 0,
        [ROLLBACK_IS_REQUESTED] = takes_requests,
        [RESTART_IS_REQUESTED] = is_idle,
        [PERSON_INSTALLS] = is_idle && life->stage == LIFE_PROVEN,
        [PLAN_ASKS] = true,
        [PLAN_IS_WITHDRAWN] = has_happened(host, PLAN_ASKS),
        [HEIGHT_COMES] = !host->is_reboot, /* a queued request ends with its era (owner_search.c) */
        [EARLIER_VERSION_IS_FORCED] = !is_busy && life_awaits_upgrade(life),
        [RESTART_FOLLOWS_UPGRADE] = is_idle && host->is_upgraded && life->stage == LIFE_PROVEN,
        [TRIAL_FAILS] = is_idle && is_on_trial,
        [TURN_FORGETS_ROLLBACK] =
            !is_busy && host->turn_step == STEP_RESTORE && life->stage == LIFE_RETURNING,
        [STEP_FAILS] = is_busy,
        [AGENT_IS_KILLED] = true,
        [AGENT_IS_KILLED_AFTER_WORK] = is_busy};
    if (event >= TRIAL_FAILS)
        return possible[event] && host->accidents < ACCIDENTS_MAX;
    return possible[event] && !has_happened(host, event);
}

static void request_turn(struct host *host, enum version target, bool takes_way_back,
                         bool is_return)
{
    (void)life_note_request(&host->record.life, takes_way_back, target != NO_VERSION, is_return);
    host->target = target;
    host->turn_step = STEP_STOP;
    host->is_reboot = true;
    host->has_turn_failed = false;
    host->expected = NO_VERSION;
}

/* Asks for the previous version, with its data if there is a backup. A refusal changes nothing. */
static void request_rollback(struct host *host)
{
    const struct life *life = &host->record.life;
    const struct life_sight sight = look(host);
    bool has_backup = *life->way_back.backup != '\0';
    const struct life_wish wish = {
        .wants_data = has_backup, .has_backup = has_backup, .can_restore = has_backup};
    enum life_undo answer = life_judge_undo(life, &sight, &wish);
    if (answer == UNDO_TRIAL)
        request_turn(host, find_version(sight.previous), false, true);
    else if (answer == UNDO_PATCH)
        request_turn(host, find_version(life->way_back.previous), true, has_backup);
    if (answer == UNDO_PATCH && host->installed == OWN_VERSION)
        host->expected = host->before_own;
}

/* Takes what a person or the chain does, if the event is one of those. */
static void apply_command(struct host *host, enum event event)
{
    const struct request of_plan = {.owner = REQUEST_OF_PLAN,
                                    .kind = REQUEST_INSTALL,
                                    .version = "v2",
                                    .needs_turn = true,
                                    .plan = PLAN};
    if (event == PATCH_IS_REQUESTED || event == TURN_COMES || event == FIX_IS_REQUESTED) {
        request_turn(host, event == FIX_IS_REQUESTED ? FIX : PATCH, false, false);
    } else if (event == RESTART_FOLLOWS_UPGRADE) {
        request_turn(host, NO_VERSION, false, false);
    } else if (event == ROLLBACK_IS_REQUESTED) {
        request_rollback(host);
    } else if (event == RESTART_IS_REQUESTED) {
        owner_ask(&host->record, CAUSE_RESTART, WANT_STOP);
    } else if (event == PERSON_INSTALLS) {
        host->before_own = host->installed;
        host->installed = host->data = host->expected = OWN_VERSION;
        host->given_up = NO_VERSION;
    } else if (event == PLAN_ASKS) {
        (void)requests_accept(&host->record.requests, &of_plan);
    } else if (event == HEIGHT_COMES) {
        requests_enter_era(&host->record.requests, HEIGHT);
    } else if (event == EARLIER_VERSION_IS_FORCED || event == NODE_HALTS_AGAIN) {
        host->is_overruled = event == EARLIER_VERSION_IS_FORCED;
        bring_version(host, host->is_overruled ? FIRST_VERSION : NO_VERSION);
    }
}

static void apply_event(struct host *host, enum event event)
{
    path[depth++] = event;
    host->happened |= (uint32_t)(event >= CALM_COUNT && event < TRIAL_FAILS) << event;
    host->accidents += event >= TRIAL_FAILS;
    if (event == AGENT_IS_KILLED_AFTER_WORK)
        run_step(host);
    if (event == STEP_SUCCEEDS || event == STEP_FAILS) {
        end_step(host, event == STEP_SUCCEEDS);
    } else if (event == PARTS_ASK) {
        ask_again(host);
    } else if (event == DRIVER_STARTS_NODE) {
        start_node(host);
    } else if (event == TRIAL_PASSES) {
        take_rest(host);
    } else if (event == UPGRADE_WORKS) {
        take_event(host, LIFE_UPGRADE_IS_OVER);
    } else if (event == TRIAL_FAILS || event == TURN_FORGETS_ROLLBACK) {
        host->turn_step = event == TRIAL_FAILS ? STEP_RESTORE : STEP_START;
        host->has_turn_failed = true;
        host->expected = NO_VERSION;
    } else if (event == AGENT_IS_KILLED || event == AGENT_IS_KILLED_AFTER_WORK) {
        kill_agent(host);
    } else {
        apply_command(host, event);
    }
    decide(host, event == PARTS_ASK);
}

/* --- the search --- */

/* Runs a copy of the host without further accidents, and checks how it comes to rest. */
static void check_that_life_ends(struct host host)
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
    require(host.runs, "converges");
    require(!host.is_overruled, "can-overrule");
    require(host.record.life.stage == LIFE_PROVEN, "requests-end");
    require(host.is_upgraded == has_happened(&host, HEIGHT_COMES), "requests-end");
    depth = depth_before;
}

static uint64_t hash_fields(const uint64_t *fields, size_t count)
{
    uint64_t hash = 1;
    for (size_t i = 0; i < count; i++)
        hash = ((hash ^ hash >> 29) + fields[i]) * UINT64_C(0x9e3779b97f4a7c15);
    return hash;
}

static uint64_t hash_record(const struct owner_record *record)
{
    const struct life *life = &record->life;
    const struct way_back *way = &life->way_back;
    const struct owner_change *doing = &record->doing;
    const uint64_t fields[] = {life->stage,
                               life->has_started,
                               life->wants_return,
                               life->has_switched,
                               life->owed,
                               life->is_upgraded,
                               life->seen.content,
                               find_version(life->version),
                               way->stage,
                               way->is_by_hand,
                               find_version(way->patch),
                               find_version(way->previous),
                               *way->backup != '\0',
                               record->requests.list[0].stage,
                               record->owes_start,
                               record->failed_starts,
                               record->wanted[CAUSE_TURN],
                               record->wanted[CAUSE_RESTART],
                               doing->cause,
                               doing->goal,
                               doing->step,
                               doing->event};
    return hash_fields(fields, sizeof fields / sizeof *fields);
}

/* Returns whether the state is new. It is known by a hash of its fields. */
static bool remember(const struct host *host, uint32_t *count)
{
    static uint64_t seen[1U << SEEN_BITS];
    const uint64_t fields[] = {hash_record(&host->record),
                               (uint64_t)(host->driver - drivers),
                               host->world,
                               host->installed,
                               host->previous,
                               host->target,
                               host->data,
                               host->backup,
                               host->given_up,
                               host->before_own,
                               host->expected,
                               host->turn_step,
                               host->runs,
                               host->is_kept_up,
                               host->is_reboot,
                               host->has_turn_failed,
                               host->has_begun_install,
                               host->is_upgraded,
                               host->is_overruled,
                               host->upgrade_backups,
                               host->happened,
                               host->accidents};
    uint64_t hash = hash_fields(fields, sizeof fields / sizeof *fields);
    size_t slot = (size_t)(hash >> (64 - SEEN_BITS));
    while (seen[slot] != 0 && seen[slot] != (hash | 1))
        slot = (slot + 1) % (1U << SEEN_BITS);
    if (seen[slot] != 0)
        return false;
    seen[slot] = hash | 1;
    require(++*count < 1U << (SEEN_BITS - 1), "search-size");
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth is checked. */
static void explore(const struct host *host, uint32_t *count)
{
    if (!remember(host, count))
        return;
    require(depth < MOVES_MAX - 1, "search-depth");
    check_that_life_ends(*host);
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
    for (size_t driver = 0; driver < sizeof drivers / sizeof *drivers; driver++) {
        for (size_t world = 0; world < sizeof worlds / sizeof *worlds; world++) {
            struct host host = {.driver = &drivers[driver],
                                .world = worlds[world],
                                .installed = FIRST_VERSION,
                                .data = FIRST_VERSION,
                                .runs = true};
            driver_name = drivers[driver].name;
            decide(&host, false);
            explore(&host, &count);
        }
    }
    printf("%u states\n", (unsigned)count);
    return 0;
}
