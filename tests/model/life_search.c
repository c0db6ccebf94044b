/* Searches every order of events in the life of a version (coord/life.h) for a step of the node's
 * owner that breaks an invariant. Any step can fail, and the agent can be killed before it, or
 * after its work and before that is recorded. From each state the search also lets the accidents
 * stop, and checks that the node comes to run a proven version.
 *
 * Each world has a part of the events, and is searched with a host for each of the four drivers.
 * The search also fails if no world reaches a row of the table. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/model/life_world.h"

#define ACCIDENTS_MAX 3
#define MOVES_MAX 100
#define SEEN_BITS 21

static const char *const event_names[EVENT_COUNT] = {
    [STEP_SUCCEEDS] = "the step succeeds",
    [PARTS_ASK] = "each part asks again",
    [DRIVER_STARTS_NODE] = "the driver starts the node by itself",
    [TURN_COMES] = "the plan's turn comes",
    [TRIAL_PASSES] = "the trial passes",
    [UPGRADE_WORKS] = "the upgrade's version signs",
    [NODE_HALTS_AGAIN] = "the earlier version halts for the upgrade",
    [PLACING_CONTINUES] = "the next step of the placing is done",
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
    [FILE_IS_BROUGHT] = "a patch is requested with its file",
    [BROKEN_FILE_IS_BROUGHT] = "a patch is requested with a broken file",
    [SOURCE_GETS_STUCK] = "the node in chain.others gets stuck",
    [MAINTENANCE_BEGINS] = "a maintenance begins",
    [PERSON_RESTORES] = "a person restores the previous version",
    [PERSON_REPLACES_FAILED] = "a person replaces the version that is given up",
    [PERSON_REPLACES_PATCH] = "a person replaces the version on trial, and starts his own",
    [FIX_REPLACES_ROLLBACK] = "a further version is requested during the rollback",
    [TURN_DROPS_ROLLBACK] = "the turn drops its rollback, since the node runs",
    [TURN_IS_REQUESTED] = "a restart in a turn is requested",
    [SNAPSHOT_IS_REQUESTED] = "a snapshot is requested",
    [HALT_COMES] = "the ladder takes the node for a halt",
    [NODE_LOGS_UPGRADE] = "only the node's log shows that it needs the upgrade",
    [NEXT_UPGRADE_IS_NEEDED] = "the upgrade's version halts for the next one",
    [UPGRADE_IS_SKIPPED] = "the network skips the upgrade",
    [SUPERVISOR_SWITCHES] = "cosmovisor installs the upgrade's version",
    [NODE_IS_FOUND_PAST_HEIGHT] = "the node has passed the height without the agent",
    [MAINTENANCE_ENDS] = "the maintenance ends",
    [TRIAL_FAILS] = "the version on trial hangs, and is judged",
    [TURN_FORGETS_ROLLBACK] = "the turn asks for a start in place of its rollback",
    [STEP_FAILS] = "the step fails",
    [AGENT_IS_KILLED] = "the agent is killed",
    [AGENT_IS_KILLED_AFTER_WORK] = "the step does its work, and the agent is killed",
    [RENAME_FAILS] = "the file cannot be renamed",
    [PLACER_IS_KILLED] = "the process with the file is killed",
    [PLACER_IS_KILLED_AFTER_WORK] = "that process does its step, and is killed",
    [COMMAND_IS_KILLED] = "the command is killed"};

#define ALWAYS ((BIT(CALM_COUNT) - 1) | ~(BIT(TRIAL_FAILS) - 1))

static const uint64_t worlds[] = {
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
    /* A patch comes with its file, and is tried next to a source that is stuck. */
    ALWAYS | BIT(FILE_IS_BROUGHT) | BIT(BROKEN_FILE_IS_BROUGHT) | BIT(SOURCE_GETS_STUCK) |
        BIT(HEIGHT_COMES),
    /* A maintenance interrupts a patch, and a person changes the version. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(MAINTENANCE_BEGINS) | BIT(PERSON_RESTORES) |
        BIT(PERSON_REPLACES_FAILED) | BIT(PERSON_REPLACES_PATCH),
    /* A version follows a restart, and its rollback is dropped. */
    ALWAYS | BIT(TURN_IS_REQUESTED) | BIT(FIX_IS_REQUESTED) | BIT(TURN_DROPS_ROLLBACK),
    /* A further version or the ladder overtakes a patch. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(FIX_REPLACES_ROLLBACK) | BIT(HALT_COMES),
    /* A switch is dropped, or is not the agent's. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(HEIGHT_COMES) | BIT(UPGRADE_IS_SKIPPED) |
        BIT(SUPERVISOR_SWITCHES) | BIT(NODE_IS_FOUND_PAST_HEIGHT),
    /* A restart or the next upgrade comes before an upgrade's version has signed. */
    ALWAYS | BIT(HEIGHT_COMES) | BIT(NODE_LOGS_UPGRADE) | BIT(TURN_IS_REQUESTED) |
        BIT(NEXT_UPGRADE_IS_NEEDED),
    /* A snapshot follows a patch, or its rollback. */
    ALWAYS | BIT(PATCH_IS_REQUESTED) | BIT(SNAPSHOT_IS_REQUESTED),
};

static const struct driver drivers[] = {{"process", true, false, true},
                                        {"docker", true, false, false},
                                        {"systemd", false, false, false},
                                        {"command", false, true, false}};

static enum event path[MOVES_MAX * 2];
static uint32_t depth;
static const char *driver_name;

void require(bool holds, const char *invariant)
{
    if (holds)
        return;
    printf("VIOLATION of %s: with the driver %s, after these events", invariant, driver_name);
    for (uint32_t i = 0; i < depth; i++)
        printf("\n    %s", event_names[path[i]]);
    printf("\n");
    exit(1);
}

/* --- the rows of the table --- */

static uint32_t reached_stages[LIFE_EVENT_COUNT]; /* a bit for each */

void note_row(enum life_stage stage, enum life_event event)
{
    reached_stages[event] |= 1U << stage;
}

/* Prints each row that was never reached or has no reason, and returns whether there is none. */
static bool check_rows(void)
{
    unsigned rows = 0, good = 0;
    for (const struct life_row *row = life_table; row->event != LIFE_NO_EVENT; row++) {
        rows++;
        if (!row->reason)
            printf("row %u has no reason\n", rows);
        else if (!(reached_stages[row->event] & row->stages))
            printf("row %u is never reached: %s\n", rows, row->reason);
        else
            good++;
    }
    printf("%u of %u rows\n", good, rows);
    return good == rows;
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
    return host->turn_step != STEP_NONE || find_upgrade_goal(host) != WANT_NOTHING ||
           repeats_start || host->ladder_goal != WANT_NOTHING;
}

static bool is_node_idle(const struct host *host)
{
    return host->record.doing.step == OWNER_NO_STEP && host->turn_step == STEP_NONE && host->runs &&
           host->ladder_goal == WANT_NOTHING;
}

bool can_take_request(const struct host *host)
{
    return is_node_idle(host) && !has_happened(host, HEIGHT_COMES) &&
           !has_happened(host, HALT_COMES);
}

static bool is_possible(const struct host *host, enum event event)
{
    if (is_detour(event))
        return is_detour_possible(host, event);
    const struct life *life = &host->record.life;
    bool is_busy = host->record.doing.step != OWNER_NO_STEP;
    const struct placer *placer = &host->placer;
    bool is_idle = is_node_idle(host), takes_requests = can_take_request(host);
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
        [PLACING_CONTINUES] = placer->is_at_work,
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
        [FILE_IS_BROUGHT] = !has_happened(host, BROKEN_FILE_IS_BROUGHT),
        [BROKEN_FILE_IS_BROUGHT] = !has_happened(host, FILE_IS_BROUGHT),
        [SOURCE_GETS_STUCK] = true,
        [TRIAL_FAILS] = is_idle && is_on_trial,
        [TURN_FORGETS_ROLLBACK] =
            !is_busy && host->turn_step == STEP_RESTORE && life->stage == LIFE_RETURNING,
        [STEP_FAILS] = is_busy,
        [AGENT_IS_KILLED] = true,
        [AGENT_IS_KILLED_AFTER_WORK] = is_busy,
        [RENAME_FAILS] = placer->is_at_work && placer->step == PLACING_RENAME,
        [PLACER_IS_KILLED] = placer->is_at_work,
        [PLACER_IS_KILLED_AFTER_WORK] = placer->is_at_work,
        [COMMAND_IS_KILLED] = placer->is_at_work && placer->has_command};
    if (event >= TRIAL_FAILS)
        return possible[event] && host->accidents < ACCIDENTS_MAX;
    return possible[event] && !has_happened(host, event);
}

void request_turn(struct host *host, enum version target, bool takes_way_back, bool is_return)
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
    host->happened |= (uint64_t)(event >= CALM_COUNT && event < TRIAL_FAILS) << event;
    host->accidents += event >= TRIAL_FAILS;
    if (event == AGENT_IS_KILLED_AFTER_WORK)
        run_step(host);
    if (event == TRIAL_FAILS)
        check_that_hang_is_not_excused(host);
    if (is_placing_event(event)) {
        apply_placing_event(host, event);
    } else if (is_detour(event)) {
        apply_detour(host, event);
    } else if (event == STEP_SUCCEEDS || event == STEP_FAILS) {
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
    bool needs_upgrade =
        has_happened(&host, HALT_COMES) ||
        (has_happened(&host, HEIGHT_COMES) && !has_happened(&host, UPGRADE_IS_SKIPPED));
    require(host.is_upgraded == needs_upgrade, "requests-end");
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
                               life->subject,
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
                               record->is_stopped,
                               record->wanted[CAUSE_LADDER],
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
                               host->snapshot,
                               host->turn_step,
                               host->runs,
                               host->is_kept_up,
                               host->is_reboot,
                               host->has_turn_failed,
                               host->has_begun_install,
                               host->is_upgraded,
                               host->is_overruled,
                               host->placer.is_at_work,
                               host->placer.has_command,
                               host->placer.step,
                               host->placer.is_placed,
                               host->placer.is_accepted,
                               host->upgrade_backups,
                               host->is_in_maintenance,
                               host->ladder_goal,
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
    check_that_key_is_watched(host);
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
    return check_rows() ? 0 : 1;
}
