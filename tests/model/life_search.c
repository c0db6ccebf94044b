/* Searches every order of events in the life of a version (coord/life.h) for a step of the node's owner that breaks an invariant. The
 * agent can be killed at any moment, and any step can fail. From each state it also lets the accidents stop, and checks that the node
 * comes to run a proven version. One host's driver sees versions. On the other, only the operator's commands know them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "coord/change.h"
#include "coord/owner.h"

#define ACCIDENTS_MAX 3
#define MOVES_MAX 100
#define SEEN_SIZE (1u << 18)

enum event {
    /* These happen on a calm host too, in this order of preference. */
    STEP_SUCCEEDS,
    PARTS_ASK,
    TRIAL_PASSES,
    CALM_COUNT,
    /* These happen once. */
    PATCH_IS_REQUESTED = CALM_COUNT,
    FIX_IS_REQUESTED,
    ROLLBACK_IS_REQUESTED,
    HEIGHT_COMES,
    /* These are accidents. */
    TRIAL_FAILS,
    TURN_FORGETS_ROLLBACK,
    STEP_FAILS,
    AGENT_IS_KILLED,
    EVENT_COUNT,
};

static const char *const event_names[EVENT_COUNT] = {
    [STEP_SUCCEEDS] = "the step succeeds",
    [PARTS_ASK] = "each part asks again",
    [TRIAL_PASSES] = "the trial passes",
    [PATCH_IS_REQUESTED] = "a patch is requested",
    [FIX_IS_REQUESTED] = "a further version is requested",
    [ROLLBACK_IS_REQUESTED] = "the previous version is requested with its data",
    [HEIGHT_COMES] = "an upgrade's height comes",
    [TRIAL_FAILS] = "the trial fails",
    [TURN_FORGETS_ROLLBACK] = "the turn asks for a start in place of its rollback",
    [STEP_FAILS] = "the step fails",
    [AGENT_IS_KILLED] = "the agent is killed"};

enum version { NO_VERSION, FIRST_VERSION, PATCH, FIX, UPGRADE };
static const char *const names[] = {"", "v1", "v2", "v3", "v4"};

struct host {
    struct owner_record record;
    bool runs_commands;
    enum version installed, previous, target;
    enum version data, backup; /* the version that has last written them */
    enum version given_up;     /* its rollback has begun */
    enum coord_step_kind turn_step;
    bool runs, is_reboot, has_turn_failed, is_switch_due, is_upgraded;
    uint32_t happened, accidents;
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

/* --- the agent --- */

static struct life_sight look(const struct host *host)
{
    const char *installed = names[host->runs_commands ? NO_VERSION : host->installed];
    const char *previous = names[host->runs_commands ? NO_VERSION : host->previous];
    return (struct life_sight){
        .installed = installed,
        .previous = previous,
        .target = names[host->target],
        .backup = host->backup ? "backup" : "",
        .leads_back = *previous && host->previous != host->installed,
        .runs_commands = host->runs_commands,
        .has_restore_command = host->runs_commands,
        .is_previous_installed = !*previous || host->previous == host->installed,
        .is_version_installed = strcmp(host->record.life.version, installed) == 0,
        .is_reboot = host->is_reboot,
        .has_turn_failed = host->has_turn_failed,
        .is_turn_offline = host->turn_step != STEP_NONE,
        .works = host->runs,
        .has_passed = true,
        .has_reached_upgrade = host->is_switch_due,
        .upgrade.plan = {"v4", 100}};
}

static void take_event(struct host *host, enum life_event event)
{
    const struct life_sight sight = look(host);
    life_take_event(&host->record.life, &sight, event);
}

/* Records the step that begins, as the agent and its runtime do. */
static void begin_step(struct host *host)
{
    const struct owner_change *doing = &host->record.doing;
    const struct life *life = &host->record.life;
    bool was_on_trial = life->stage == LIFE_ON_TRIAL;
    take_event(host, doing->event);
    if (doing->cause ==
        CAUSE_HEIGHT) /* its data have reached the height, and the upgrade needs them */
        host->given_up = NO_VERSION;
    if (life->stage == LIFE_RETURNING && host->installed != host->previous &&
        (was_on_trial || life_takes_way_back(doing->event)))
        host->given_up = host->installed;
}

static void decide(struct host *host)
{
    const struct owner_sight sight = {.runs = host->runs,
                                      .is_turn_running = true,
                                      .is_turn_away = host->turn_step != STEP_NONE,
                                      .turn_step = host->turn_step,
                                      .versions = look(host)};
    if (owner_decide(&host->record, &sight).verb == OWNER_BEGIN)
        begin_step(host);
}

static void ask_again(struct host *host)
{
    if (host->turn_step != STEP_NONE)
        owner_ask(&host->record, CAUSE_TURN, owner_goal_for_step(host->turn_step));
    if (host->is_switch_due)
        owner_ask(&host->record, CAUSE_HEIGHT, WANT_SWITCH);
}

/* --- the driver --- */

static void start_node(struct host *host)
{
    require(host->installed != host->given_up, "whole");
    require(host->data != host->given_up, "whole");
    require(!host->is_upgraded || host->installed == UPGRADE, "same-era");
    host->data = host->installed;
    host->runs = true;
}

static void install_version(struct host *host, enum version version)
{
    const struct life *life = &host->record.life;
    if (life->stage == LIFE_RETURNING && host->backup)
        host->data = host->backup;
    if (!host->previous || life->stage == LIFE_PROVEN) {
        host->previous = host->installed;
        host->backup = host->data;
    }
    host->installed = version;
}

static void run_step(struct host *host, const struct owner_change *done)
{
    const struct life *life = &host->record.life;
    bool is_switch = done->cause == CAUSE_HEIGHT;
    host->runs &= done->step != OWNER_STOP;
    if (done->step == OWNER_STOP && !is_switch && life->stage == LIFE_REQUESTED &&
        !life->wants_return)
        host->previous = host->backup = NO_VERSION;
    if (done->step == OWNER_INSTALL)
        install_version(host, is_switch ? UPGRADE : host->target);
    if (done->step == OWNER_RESTORE && host->previous)
        install_version(host, host->previous);
    host->is_upgraded |= done->step == OWNER_INSTALL && is_switch;
    if (done->step == OWNER_RESTORE || done->step == OWNER_START)
        start_node(host);
}

static void end_step(struct host *host, bool ok)
{
    const struct owner_change done = host->record.doing;
    struct change change = {.step = host->turn_step};
    if (ok) {
        run_step(host, &done);
        const struct life_sight sight = look(host);
        take_event(
            host, life_judge_success(&host->record.life, &sight, owner_get_driver_step(done.step)));
    }
    if (!owner_end_step(&host->record, ok) || !ok)
        return;
    host->is_switch_due &= done.cause != CAUSE_HEIGHT;
    if (done.cause == CAUSE_HEIGHT)
        take_event(host, LIFE_UPGRADE_IS_OVER);
    if (done.cause != CAUSE_TURN)
        return;
    (void)change_ended(&change, true, CHANGE_NO_WAY_BACK);
    host->turn_step = change.step;
    host->is_reboot &= done.goal != WANT_INSTALL;
    if (done.event == LIFE_GIVE_UP_TOO_LATE && life_is_changing(&host->record.life))
        take_event(host, LIFE_OVERTAKEN);
}

/* --- events --- */

static bool is_possible(const struct host *host, enum event event)
{
    const struct life *life = &host->record.life;
    bool is_busy = host->record.doing.step != OWNER_NO_STEP;
    bool is_idle = !is_busy && host->turn_step == STEP_NONE;
    bool takes_requests = is_idle && !(host->happened & 1U << HEIGHT_COMES);
    bool is_on_trial = life->stage == LIFE_ON_TRIAL;
    const bool possible[EVENT_COUNT] = {
        [STEP_SUCCEEDS] = is_busy,
        [PARTS_ASK] = !is_busy && (host->turn_step != STEP_NONE || host->is_switch_due),
        [TRIAL_PASSES] = is_idle && is_on_trial,
        [PATCH_IS_REQUESTED] = takes_requests && host->happened == 0,
        [FIX_IS_REQUESTED] = takes_requests && host->happened != 0,
        [ROLLBACK_IS_REQUESTED] =
            takes_requests && (is_on_trial || life->way_back.stage == WAY_BACK_OPEN),
        [HEIGHT_COMES] = !host->is_reboot, /* a queued request ends with its era (owner_search.c) */
        [TRIAL_FAILS] = is_idle && is_on_trial,
        [TURN_FORGETS_ROLLBACK] =
            !is_busy && host->turn_step == STEP_RESTORE && life->stage == LIFE_RETURNING,
        [STEP_FAILS] = is_busy,
        [AGENT_IS_KILLED] = true};
    if (event >= TRIAL_FAILS)
        return possible[event] && host->accidents < ACCIDENTS_MAX;
    return possible[event] && !(host->happened & 1U << event);
}

static void request_turn(struct host *host, enum version target, bool is_return)
{
    struct life *life = &host->record.life;
    (void)life_note_request(life, is_return && life->stage == LIFE_PROVEN, target != NO_VERSION,
                            is_return);
    host->target = target;
    host->turn_step = STEP_STOP;
    host->is_reboot = true;
    host->has_turn_failed = false;
}

/* The operator's commands can name the previous version only if they have installed it for the agent. */
static void request_rollback(struct host *host)
{
    const struct life *life = &host->record.life;
    bool is_named =
        !host->runs_commands || (life->stage == LIFE_PROVEN && *life->way_back.previous);
    request_turn(host, is_named ? host->previous : NO_VERSION, true);
}

static void apply_event(struct host *host, enum event event)
{
    const struct life_sight sight = look(host);
    path[depth++] = event;
    host->happened |= (uint32_t)(event >= CALM_COUNT && event < TRIAL_FAILS) << event;
    host->accidents += event >= TRIAL_FAILS;
    host->is_switch_due |= event == HEIGHT_COMES;
    host->has_turn_failed |= event == TRIAL_FAILS;
    if (event == STEP_SUCCEEDS || event == STEP_FAILS) {
        end_step(host, event == STEP_SUCCEEDS);
    } else if (event == TRIAL_PASSES) {
        take_event(host, life_judge_rest(&host->record.life, &sight));
    } else if (event == PATCH_IS_REQUESTED || event == FIX_IS_REQUESTED) {
        request_turn(host, event == PATCH_IS_REQUESTED ? PATCH : FIX, false);
    } else if (event == ROLLBACK_IS_REQUESTED) {
        request_rollback(host);
    } else if (event == TRIAL_FAILS || event == TURN_FORGETS_ROLLBACK) {
        host->turn_step = event == TRIAL_FAILS ? STEP_RESTORE : STEP_START;
    } else if (event == AGENT_IS_KILLED) {
        memset(host->record.wanted, 0, sizeof host->record.wanted);
        host->record.doing = (struct owner_change){.cause = CAUSE_NONE};
    } else if (event == PARTS_ASK) {
        ask_again(host);
    }
    decide(host);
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
    require(host.runs && host.record.life.stage == LIFE_PROVEN, "requests-end");
    depth = depth_before;
}

/* Returns whether the state is new. It is known by a hash of its fields; the second letter tells the versions apart. */
static bool remember(const struct host *host, uint32_t *count)
{
    static uint64_t seen[SEEN_SIZE];
    const struct life *life = &host->record.life;
    const struct owner_change *doing = &host->record.doing;
    const uint64_t fields[] = {life->stage,
                               life->has_started,
                               life->wants_return,
                               life->has_switched,
                               life->owed,
                               life->is_upgraded,
                               *life->version ? (uint8_t)life->version[1] : 0,
                               life->way_back.stage,
                               (uint8_t)life->way_back.patch[1],
                               (uint8_t)life->way_back.previous[1],
                               host->record.wanted[CAUSE_TURN],
                               doing->cause,
                               doing->goal,
                               doing->step,
                               doing->event,
                               host->runs_commands,
                               host->installed,
                               host->previous,
                               host->target,
                               host->data,
                               host->backup,
                               host->given_up,
                               host->turn_step,
                               host->runs,
                               host->is_reboot,
                               host->has_turn_failed,
                               host->is_switch_due,
                               host->is_upgraded,
                               host->happened,
                               host->accidents};
    uint64_t hash = 1;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        hash = ((hash ^ hash >> 29) + fields[i]) * UINT64_C(0x9e3779b97f4a7c15);
    size_t slot = (size_t)(hash >> 46);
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
    check_that_life_ends(*host);
    for (enum event event = 0; event < EVENT_COUNT; event++) {
        if (!is_possible(host, event))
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
    for (int runs_commands = 0; runs_commands <= 1; runs_commands++) {
        const struct host host = {.runs_commands = runs_commands == 1,
                                  .installed = FIRST_VERSION,
                                  .data = FIRST_VERSION,
                                  .runs = true};
        explore(&host, &count);
    }
    printf("%u states\n", (unsigned)count);
    return 0;
}
